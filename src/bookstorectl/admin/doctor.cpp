#include <boost/asio/this_coro.hpp>
#include <boost/json/object.hpp>

#include "bookstorectl/hosts/entrance_check.hpp"
#include "bookstorectl/replicas.hpp"
#include "bookstorectl/shop_api.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;
using findings::Process;
using findings::Severity;
namespace json = boost::json;

/// Frontends send neither of these headers. A proxy that adds none cannot be seen.
awaitable<void> look_for_proxy(Context& context, findings::ClientEndpoint& client) {
    const auto answer = co_await send_to(context, client.endpoint, "", http::Verb::get, "/healthz");
    if (!answer) co_return;
    for (const char* header : {"Via", "Server"})
        if (const auto value = answer->header(header)) client.proxy = *value;
}

/// The package's folder belongs to the package's shop, and most users cannot read it.
void look_at_backups(const Options& options, findings::Facts& facts) {
    const auto named = options.setting("backups");
    if (!named && options.config != "/etc/bookstored/bookstored.conf") return;
    std::error_code error;
    for (const auto& entry :
         std::filesystem::directory_iterator(named.value_or("/var/backups/bookstored"), error))
        if (entry.path().filename().string().starts_with("daily-") && entry.path().extension() == ".shop")
            facts.backups[entry.path()] = offline::shop_id_of_backup(entry.path());
    if (named && error) throw UsageError("--backups=" + *named + ": " + error.message());
}

// Output

void print_text(const std::vector<findings::Check>& checks, Context& context) {
    TextTable table({{"RESULT", Align::left}, {"CHECK", Align::left}, {"FOUND", Align::left}});
    std::size_t count = 0;
    for (const findings::Check& check : checks) {
        if (check.findings.empty())
            table.add({context.style.green("ok"), check.name, printable(check.summary)});
        for (const findings::Finding& finding : check.findings) {
            const std::string severity(to_string(finding.severity));
            table.add({finding.severity == Severity::error ? context.style.red(severity)
                                                           : context.style.yellow(severity),
                       check.name, printable(finding.where + ": " + finding.problem)});
            table.add({"", "", "-> " + printable(finding.remedy)});
            ++count;
        }
        if (!check.hint.empty()) table.add({"hint", check.name, check.hint});
    }
    context.out << table.text(context.style)
                << context.style.bold(count == 0   ? "healthy"
                                      : count == 1 ? "1 finding"
                                                   : std::to_string(count) + " findings")
                << "\n";
}

json::object to_json(const findings::Check& check, findings::Effect effect) {
    json::array found;
    for (const findings::Finding& finding : check.findings)
        found.push_back(findings::to_json(finding, effect));
    return {{"check", check.name},
            {"summary", check.findings.empty() ? json::value(check.summary) : json::value(nullptr)},
            {"hint", check.hint.empty() ? json::value(nullptr) : json::value(check.hint)},
            {"findings", std::move(found)}};
}

void print_json(const std::vector<findings::Check>& checks, const findings::Facts& facts,
                findings::Effect effect, const std::map<std::string, std::string>& metrics,
                Context& context) {
    json::array checked, endpoints, processes;
    for (const findings::Check& check : checks)
        checked.push_back(to_json(check, effect));
    for (const auto& [endpoint, proxy] : facts.client_endpoints)
        endpoints.push_back(json::object{{"address", net::to_string(endpoint)}, {"proxy", proxy}});
    for (const Process& process : facts.processes)
        processes.push_back(json::object{{"name", process.name},
                                         {"address", net::to_string(process.endpoint)},
                                         {"failure", process.failure},
                                         {"unready", process.unready},
                                         {"clock_ahead_s", process.ahead},
                                         {"status", process.status},
                                         {"metrics", metrics.at(process.name)}});
    context.print_json({{"at", base::to_iso8601(context.scheduler.wall_now())},
                        {"checks", std::move(checked)},
                        {"endpoints", std::move(endpoints)},
                        {"processes", std::move(processes)}});
}

awaitable<int> examine_shop(Context& context) {
    findings::Facts facts;
    look_at_backups(context.options, facts);
    facts.now = base::unix_seconds(context.scheduler.wall_now());
    const auto processes = co_await find_processes(context);
    for (const auto& [role, id, endpoint] : processes)
        facts.processes.push_back({role + "-" + std::to_string(id), endpoint});
    for (const net::Endpoint& endpoint : context.options.endpoints)
        facts.client_endpoints.push_back({endpoint});
    TaskGroup questions(co_await boost::asio::this_coro::executor);
    std::map<std::string, std::string> metrics; // by process
    for (Process& process : facts.processes)
        questions.start([&]() -> awaitable<void> {
            std::string text = co_await ask_process(context, process, context.options.timeout);
            metrics[process.name] = std::move(text);
        });
    for (findings::ClientEndpoint& client : facts.client_endpoints)
        questions.start([&] { return look_for_proxy(context, client); });
    co_await questions.wait();

    std::vector<findings::Check> checks = findings::examine(facts);
    findings::Visit visit;
    const auto entrance = co_await doctor::examine_entrance(context, facts, visit);
    if (entrance) checks.push_back(*entrance);
    const auto effect = visit.effect == findings::Effect::closed ? visit.effect : findings::effect_of(facts);
    context.json() ? print_json(checks, facts, effect, metrics, context) : print_text(checks, context);
    int status = 0;
    for (const findings::Check& check : checks)
        for (const findings::Finding& finding : check.findings)
            if (status != 1) status = finding.severity == Severity::unknown ? 3 : 1;
    co_return status;
}

constexpr CommandOption doctor_options[] = {
    {"backups", "DIR", "The daily backups on this host: /var/backups/bookstored."},
};

} // namespace

const Command doctor_command{
    .name = "doctor",
    .synopsis = "",
    .summary = "Looks for what is wrong with a shop, and names the remedies.",
    .details =
        "Asks every process, and checks: whether it answers and can serve, the round trips and losses\n"
        "between hosts, configuration, versions, clocks, disks, open files, certificates, votes, the last\n"
        "backup, stuck mail, webhooks and payments, data and backups of another shop, the idle time-out\n"
        "of a proxy, whether the shop answers at its public address, and whether the domain depends on\n"
        "one of three or more hosts.\n"
        "With --config, all processes in the file are asked; with --endpoints alone, those that a frontend\n"
        "names. To check a proxy, give its address as --endpoints beside --config.\n"
        "--output=json adds the metrics, settings and status of all processes, as a support file. It has\n"
        "addresses and settings, but no secrets, books or orders.\n"
        "\nExit status: 0 nothing to do; 1 something was found; 3 a process answers others, but not this "
        "host.\n",
    .options = doctor_options,
    .run = &examine_shop,
};

} // namespace bookstore::ctl
