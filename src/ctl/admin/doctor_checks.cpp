#include "ctl/admin/doctor_checks.hpp"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdlib>
#include <optional>
#include <set>

#include <boost/algorithm/string/join.hpp>

#include <bookstore/base/text.hpp>
#include <bookstore/base/time.hpp>
#include <bookstore/protocol/heartbeat.hpp>
#include <bookstore/shop/commands.hpp>

#include "ctl/output.hpp"

namespace bookstore::ctl::doctor {
namespace {

namespace json = boost::json;

constexpr double day = 86'400;
constexpr double clock_difference_max = 1;
constexpr double certificate_left_min = 14 * day;
constexpr double backup_age_max = 1.5 * day;
constexpr double following_delay_max = 60;
constexpr std::string_view groups[] = {"catalog", "order"};

// Prometheus' text format

/// The value of a label, up to its closing quote. Removes both from `text`.
std::string take_quoted(std::string_view& text) {
    std::string value;
    while (!text.empty()) {
        char c = text.front();
        text.remove_prefix(1);
        if (c == '"') break;
        if (c == '\\' && !text.empty()) {
            c = text.front() == 'n' ? '\n' : text.front();
            text.remove_prefix(1);
        }
        value += c;
    }
    return value;
}

std::string take_until(std::string_view& text, std::string_view ends) {
    const auto end = std::min(text.find_first_of(ends), text.size());
    const std::string taken(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
    return taken;
}

std::optional<Sample> parse_sample(std::string_view line) {
    if (line.starts_with('#')) return std::nullopt;
    Sample sample;
    const bool has_labels = line.find('{') < line.find(' ');
    sample.name = take_until(line, "{ ");
    while (has_labels && !line.empty() && !line.starts_with('}')) {
        const std::string label = take_until(line, "=");
        if (!line.starts_with('"')) return std::nullopt;
        line.remove_prefix(1);
        sample.labels[label] = take_quoted(line);
        if (line.starts_with(',')) line.remove_prefix(1);
    }
    line.remove_prefix(std::min(line.find_first_not_of("} "), line.size()));
    const auto [end, failure] = std::from_chars(line.data(), line.data() + line.size(), sample.value);
    return failure == std::errc{} ? std::optional(std::move(sample)) : std::nullopt;
}

// Facts

/// Calls `use` for each sample of that name.
template <typename Use>
void for_each(const Process& process, std::string_view name, Use use) {
    for (const Sample& sample : process.samples)
        if (sample.name == name) use(sample);
}

/// The sum over all labels; 0 when there is none.
double total(const Process& process, std::string_view name) {
    double sum = 0;
    for_each(process, name, [&](const Sample& sample) { sum += sample.value; });
    return sum;
}

std::string label(const Sample& sample, std::string_view name) {
    const auto found = sample.labels.find(name);
    return found == sample.labels.end() ? "" : found->second;
}

std::string place_of(const Process& process) {
    return process.name + " (" + net::to_string(process.endpoint) + ")";
}

std::string unit_of(const Process& process) {
    return "bookstored@" + process.name;
}

std::string text(const json::value& object, std::string_view member) {
    return roles::member_or_default<std::string>(object, member);
}

json::array list(const json::value& object, std::string_view member) {
    return roles::member_or_default<json::array>(object, member);
}

std::string whole(double number) {
    return std::to_string(std::llround(number));
}

std::string date(double seconds) {
    return base::to_iso8601(base::WallTime{std::llround(seconds * 1'000)}).substr(0, 10);
}

std::string mebibytes(double bytes) {
    return whole(bytes / (1 << 20)) + " MiB";
}

// Checks

/// The frontends that see `process` in `state`.
std::string seen_by(const Facts& facts, const Process& process, std::string_view state) {
    const std::string address = net::to_string(process.endpoint);
    std::string names;
    for (const Process& frontend : facts.processes)
        for (const json::value& replica : list(frontend.status, "replicas"))
            if (text(replica, "address") == address && text(replica, "state") == state)
                names += (names.empty() ? "" : ", ") + frontend.name;
    return names;
}

/// Calls `use(text, where)` once for each value of the label, with all processes that report it.
template <typename Use>
void for_each_text(const Facts& facts, std::string_view metric, std::string_view name, Use use) {
    std::map<std::string, std::string> places; // by text
    for (const Process& process : facts.processes)
        for_each(process, metric, [&](const Sample& sample) {
            std::string& where = places[label(sample, name)];
            where += (where.empty() ? "" : ", ") + process.name;
        });
    for (const auto& [said, where] : places)
        use(said, where);
}

/// A process whose handshake fails does run, and its open connections go on. `reachable`: from a frontend.
std::optional<Finding> failed_handshake(const Process& process, bool reachable) {
    const std::string& failure = process.failure;
    if (!failure.starts_with("certificate refused") && !failure.starts_with("TLS failed"))
        return std::nullopt;
    Finding finding{Severity::error, place_of(process), "runs, but the TLS handshake fails: " + failure, ""};
    if (failure.ends_with("certificate has expired")) {
        finding.remedy = "bookstorectl init --renew HOST..., and copy the files to the hosts";
    } else if (failure.ends_with("certificate is not yet valid")) {
        finding.remedy = "compare the clocks of the hosts with the dates of its certificate";
    } else {
        if (reachable) finding.severity = Severity::unknown;
        finding.remedy =
            "compare --cacert and --cert with [tls] of its host; bookstored --instance=" + process.name +
            " --config=FILE --check-config checks its files";
    }
    return finding;
}

void check_processes(const Facts& facts, Check& check) {
    using enum Severity;
    for (const Process& process : facts.processes) {
        const std::string where = place_of(process);
        const std::string reachable = seen_by(facts, process, "up"), down = seen_by(facts, process, "down");
        if (const auto finding = failed_handshake(process, !reachable.empty()))
            check.findings.push_back(*finding);
        else if (!process.failure.empty() && !reachable.empty())
            check.findings.push_back({unknown, where,
                                      "answers " + reachable + ", but not this host: " + process.failure,
                                      "run this command on a host of the shop"});
        else if (!process.failure.empty())
            check.findings.push_back({error, where, "does not answer: " + process.failure,
                                      "on its host, systemctl start " + unit_of(process)});
        else if (!down.empty())
            check.findings.push_back({error, where, "cannot be reached by " + down,
                                      "compare the secret-file of both hosts, and check their network"});
        else if (!process.unready.empty())
            check.findings.push_back({error, where, "cannot serve: " + process.unready,
                                      "on its host, journalctl -u " + unit_of(process) + " says more"});
    }
    check.summary = "all " + std::to_string(facts.processes.size()) + " are ready";
}

/// The value that most processes have; in a tie, the first one.
std::string most_common(const std::map<std::string, std::string>& value_by_process) {
    std::map<std::string, int> counts;
    for (const auto& [process, value] : value_by_process)
        ++counts[value];
    return std::ranges::max_element(counts, {}, [](const auto& entry) { return entry.second; })->first;
}

/// What the processes themselves say about their configuration.
void check_reloads_and_warnings(const Facts& facts, Check& check) {
    for (const Process& process : facts.processes)
        for_each(process, "bookstored_config_last_reload_successful", [&](const Sample& sample) {
            if (sample.value != 0) return;
            check.findings.push_back({Severity::error, place_of(process),
                                      "has refused its last reload, and keeps its former settings and tokens",
                                      "on its host, journalctl -u " + unit_of(process) +
                                          " says why; correct that, and reload again"});
        });
    for_each_text(facts, "bookstored_config_warning_info", "warning",
                  [&](const std::string& warning, const std::string& where) {
                      check.findings.push_back({Severity::warning, where, warning,
                                                "change the configuration, and restart these processes"});
                  });
}

/// The keys in the frontends' files that saved settings override.
std::set<std::string> ignored_file_keys(const Facts& facts) {
    std::set<std::string> keys;
    for (const Process& frontend : facts.processes)
        for (std::string& key :
             roles::member_or_default<std::vector<std::string>>(frontend.status, "ignored_keys"))
            keys.insert(std::move(key));
    return keys;
}

void check_saved_settings(const Facts& facts, Check& check) {
    for (const std::string& key : ignored_file_keys(facts))
        check.summary +=
            (check.summary.empty() ? "saved in the shop, so these keys of the file are ignored: " : ", ") +
            key;
}

/// Differences that the command line or the environment causes are intended.
void check_configuration(const Facts& facts, Check& check) {
    std::map<std::string, std::map<std::string, std::string>> values; // by key and process
    for (const Process& process : facts.processes)
        for_each(process, "bookstored_config_info", [&](const Sample& sample) {
            const std::string key = label(sample, "key"), value = label(sample, "value");
            // On one host, as in the lab, each process may reach the others through relays of its own.
            const bool is_local =
                key.ends_with(".replica") && (" " + value).find(" 127.") != std::string::npos;
            if (label(sample, "source") == "file" && !is_local) values[key][process.name] = value;
            if (key.starts_with("unsafe.") && !value.empty())
                check.findings.push_back({Severity::error, place_of(process), "has an unsafe setting: " + key,
                                          "remove this key, and restart all processes"});
            if (key == "consensus.feature-level-max" &&
                std::strtoull(value.c_str(), nullptr, 10) < shop::feature_level)
                check.findings.push_back(
                    {Severity::warning, place_of(process), key + " = " + value + " keeps new features off",
                     "if you will not undo the upgrade, remove this key and restart the process"});
        });
    for (const std::string& key : ignored_file_keys(facts))
        values.erase(key);
    std::map<std::string, std::string> differences;
    for (const auto& [key, by_process] : values) {
        const std::string usual = most_common(by_process);
        for (const auto& [process, value] : by_process)
            if (value != usual)
                differences[process] += (differences[process].empty() ? "" : "; ") + key + " is " +
                                        (value.empty() ? "not set" : value) + ", elsewhere " +
                                        (usual.empty() ? "not set" : usual);
    }
    for (const Process& process : facts.processes)
        if (differences.contains(process.name))
            check.findings.push_back(
                {Severity::warning, place_of(process), differences[process.name],
                 "use the same configuration file on all hosts, then systemctl restart " + unit_of(process)});
    for (const Process& frontend : facts.processes)
        if (roles::member_or_default<bool>(frontend.status, "closed"))
            check.findings.push_back(
                {Severity::warning, place_of(frontend),
                 "is closed to customers: the shop has had a checkout, but checkout.payment is not set",
                 "choose a payment in the back office's settings; checkout.sell-without-payment = yes gives "
                 "copies away instead"});
    for (const Process& frontend : facts.processes)
        if (roles::member_or_default<bool>(frontend.status, "lacks_stripe"))
            check.findings.push_back(
                {Severity::warning, place_of(frontend),
                 "offers no cards: the settings have the payment stripe, but its file lacks [stripe] or "
                 "checkout.url",
                 "add them and restart, or remove the payment in the back office's settings"});
    check_reloads_and_warnings(facts, check);
    check.summary = "the same in all processes";
}

/// Uses the status of the first frontend that answers.
void check_versions(const Facts& facts, Check& check) {
    std::map<std::string, std::string> processes; // by version
    for (const Process& frontend : facts.processes) {
        if (!processes.empty()) break;
        for (const json::value& replica : list(frontend.status, "replicas")) {
            const std::string version = text(replica, "program"), address = text(replica, "address");
            const auto process = std::ranges::find(
                facts.processes, address, [](const Process& one) { return net::to_string(one.endpoint); });
            if (version.empty() || text(replica, "state") == "down" || process == facts.processes.end())
                continue;
            processes[version] += (processes[version].empty() ? "" : ", ") + process->name;
        }
    }
    check.summary =
        processes.empty() ? "unknown, no frontend reports them" : "all run " + processes.begin()->first;
    if (processes.size() < 2) return;
    std::string all;
    for (const auto& [version, names] : processes)
        all += (all.empty() ? "" : "; ") + version + " at " + names;
    check.findings.push_back({Severity::warning, "shop", "processes run different versions: " + all,
                              "finish the upgrade: install the newest package on every host"});
}

void check_trusted_time(const Facts& facts, Check& check) {
    double pause = 0, orders = 0, customers = 0;
    std::string doubting;
    for (const Process& process : facts.processes) {
        pause = std::max(pause, total(process, "bookstored_deadline_pause_seconds"));
        orders = std::max(orders, total(process, "bookstored_overdue_orders"));
        customers = std::max(customers, total(process, "bookstored_overdue_customers"));
        for_each(process, "bookstored_clock_majority", [&](const Sample& sample) {
            if (sample.value == 0) doubting += (doubting.empty() ? "" : ", ") + process.name;
        });
    }
    if (!doubting.empty())
        check.findings.push_back({Severity::warning, doubting,
                                  "no majority agrees on the time, so cancellations and erasures by age wait",
                                  "start and upgrade all hosts, and on each run timedatectl set-ntp true"});
    if (pause > 0)
        check.findings.push_back(
            {Severity::warning, "shop",
             "after a jump in time, a long stop or a restore, cancellations and erasures by age pause for " +
                 whole(std::ceil(pause / 3'600)) + " h; unpaid orders due: " + whole(orders) +
                 ", customers due: " + whole(customers),
             "check the date, and mark paid orders as paid; the back office lists the due ones"});
}

void check_clocks(const Facts& facts, Check& check) {
    std::vector<double> ahead;
    for (const Process& process : facts.processes)
        if (process.failure.empty()) ahead.push_back(process.ahead);
    std::ranges::sort(ahead);
    const double median = ahead[ahead.size() / 2];
    for (const Process& process : facts.processes) {
        // The shop counts hosts, not processes, so its own result is the better one.
        const bool has_majority = total(process, "bookstored_clock_majority") > 0;
        const double error = total(process, "bookstored_clock_error_seconds");
        const double difference = has_majority && std::abs(error) > 2 ? error : process.ahead - median;
        if (!process.failure.empty() || std::abs(difference) < clock_difference_max + process.ahead_error)
            continue;
        check.findings.push_back({Severity::warning, place_of(process),
                                  "its clock is " + whole(std::abs(difference)) + " s " +
                                      (difference > 0 ? "ahead of" : "behind") + " most others",
                                  "on its host, timedatectl set-ntp true"});
    }
    check_trusted_time(facts, check);
    check.summary =
        "differ by less than " + whole(std::max(1.0, std::ceil(ahead.back() - ahead.front()))) + " s";
}

void check_disks(const Facts& facts, Check& check) {
    double least = INFINITY;
    for (const Process& process : facts.processes) {
        const auto add = [&](Severity severity, std::string problem, std::string remedy) {
            check.findings.push_back({severity, place_of(process), std::move(problem), std::move(remedy)});
        };
        double free = INFINITY, reserve = 0; // a tie-breaker may have two groups on one disk
        for_each(process, "bookstored_disk_free_bytes",
                 [&](const Sample& sample) { free = std::min(free, sample.value); });
        for_each(process, "bookstored_disk_reserve_bytes",
                 [&](const Sample& sample) { reserve = std::max(reserve, sample.value); });
        least = std::min(least, free);
        if (free < 2 * reserve)
            add(free < reserve ? Severity::error : Severity::warning,
                mebibytes(free) + " are free; below " + mebibytes(reserve) + " it refuses writes",
                "free disk space");
        if (total(process, "bookstored_log_slow") > 0)
            add(Severity::warning, "its disk is slow", "look at the other load and the health of the disk");
        if (total(process, "bookstored_scrub_damaged") +
                total(process, "bookstored_raft_contents_undecided") >
            0)
            add(Severity::error, "has found damaged or differing data",
                "check disk and memory of its host; it repairs itself from the others");
    }
    check.summary =
        std::isinf(least) ? "no replica answers" : "at least " + mebibytes(least) + " free, no damage found";
}

void check_files(const Facts& facts, Check& check) {
    double most = 0;
    for (const Process& process : facts.processes) {
        const double served = total(process, "bookstored_http_connections_limit");
        most = std::max(most, total(process, "bookstored_http_connections"));
        const double wanted = std::strtod(key_in_force(process, "http.connections").c_str(), nullptr);
        if (served >= wanted) continue;
        check.findings.push_back({Severity::warning, place_of(process),
                                  "serves " + whole(served) + " connections instead of " + whole(wanted) +
                                      ", because it may open only " +
                                      whole(total(process, "process_max_fds")) + " files",
                                  "raise LimitNOFILE= of its unit to " + whole(2 * wanted + 1'024)});
    }
    check.summary = "enough for all connections; the busiest process has " + whole(most);
}

void check_certificates(const Facts& facts, Check& check) {
    double first = INFINITY;
    for (const Process& process : facts.processes)
        for_each(process, "bookstored_certificate_expires_timestamp_seconds", [&](const Sample& sample) {
            first = std::min(first, sample.value);
            const double left = sample.value - facts.now;
            if (left > certificate_left_min) return;
            const std::string file = label(sample, "file");
            std::string subject = "its certificate";
            std::string remedy = "bookstorectl init --renew HOST..., and copy the files to the hosts";
            if (file == "public-cert-file") {
                subject = "its public certificate";
                remedy = "get a new one from its authority, and replace public-cert-file and public-key-file";
            } else if (file != "cert-file") {
                subject = "the authority of its certificate";
                remedy = "replace the authority, see docs/operate/credentials.md#tls";
            }
            check.findings.push_back(
                {left > 0 ? Severity::warning : Severity::error, place_of(process),
                 subject + (left > 0 ? " expires on " : " has expired on ") + date(sample.value), remedy});
        });
    for_each_text(facts, "bookstored_certificate_refused_info", "reason",
                  [&](const std::string& reason, const std::string& where) {
                      check.findings.push_back({Severity::warning, where,
                                                "the old certificate stays in use: " + reason,
                                                "replace the files before the next restart"});
                  });
    check.summary = first == INFINITY ? "TLS is off" : "valid until " + date(first);
}

/// Their addresses, from the first frontend that reports any.
std::string slots_without_voter(const Facts& facts, std::string_view group) {
    for (const Process& frontend : facts.processes)
        for (const json::value& shown : list(frontend.status, "groups")) {
            if (text(shown, "group") != group) continue;
            std::string addresses;
            for (const json::value& slot : list(shown, "without_voter"))
                addresses += (addresses.empty() ? "" : ", ") + text(slot, "address");
            if (!addresses.empty()) return addresses;
        }
    return "some processes";
}

/// From the first frontend that knows the roster of `group`.
void check_roster(const Facts& facts, std::string_view group, Check& check) {
    const std::string where = std::string(group) + " group";
    for (const Process& frontend : facts.processes)
        for (const json::value& shown : list(frontend.status, "groups")) {
            if (text(shown, "group") != group || list(shown, "members").empty()) continue;
            const auto change = roles::member_or_default<json::value>(shown, "change");
            if (change.is_object() && text(change, "state") == "refused")
                check.findings.push_back({Severity::warning, where,
                                          "refuses a change of its members: " + text(change, "detail"),
                                          "remove that cause, or correct the replica lines and reload"});
            else if (change.is_object())
                check.findings.push_back(
                    {Severity::warning, where, "is changing its members: " + text(change, "detail"),
                     "start the new processes, and stop no other until the change is done"});
            const auto names = roles::member_or_default<std::vector<std::string>>(shown, "files_differ");
            const std::string processes = printable(boost::join(names, ", "));
            if (!processes.empty())
                check.findings.push_back({Severity::warning, where,
                                          "has other members than the replica lines of " + processes,
                                          "give all hosts the same file, and reload"});
            return;
        }
}

void check_votes(const Facts& facts, Check& check) {
    for (const std::string_view group : groups) {
        double leaders = 0, missing = 0;
        for (const Process& process : facts.processes) {
            for_each(process, "bookstored_raft_leader", [&](const Sample& sample) {
                if (label(sample, "group") == group) leaders += sample.value;
            });
            for_each(process, "bookstored_raft_slots_without_voter", [&](const Sample& sample) {
                if (label(sample, "group") == group) missing = std::max(missing, sample.value);
            });
        }
        for (const Process& frontend : facts.processes) // they may reach a leader that this host does not
            for (const json::value& replica : list(frontend.status, "replicas"))
                if (text(replica, "role") == group && text(replica, "state") != "down" &&
                    replica.at("leader") == json::value(true))
                    ++leaders;
        const std::string where = std::string(group) + " group";
        if (leaders == 0)
            check.findings.push_back({Severity::error, where, "has no leader, so it accepts no writes",
                                      "start more of its processes: it needs a majority"});
        if (missing > 0)
            check.findings.push_back(
                {Severity::warning, where,
                 "tolerates fewer failures: votes are missing at " + slots_without_voter(facts, group),
                 "start them; bookstorectl member list " + std::string(group) + " shows when they vote"});
        check_roster(facts, group, check);
    }
    const bool all_answer = std::ranges::all_of(facts.processes, &std::string::empty, &Process::failure);
    check.summary = all_answer ? "both groups have a leader and all their voters"
                               : "both groups have a leader; processes that are down do not vote";
}

void check_shop_id(const Facts& facts, Check& check) {
    const std::uint64_t id = usual_shop_id(facts.processes);
    check.summary = id == 0 ? "no process knows one" : base::hex(id);
    std::vector<std::string> shops;
    for_each_text(
        facts, "bookstored_shop_info", "shop",
        [&](const std::string& shop, const std::string& where) { shops.push_back(shop + " at " + where); });
    if (shops.size() > 1)
        check.findings.push_back(
            {Severity::error, "shop", "has data of another shop: " + boost::join(shops, "; "),
             "stop the processes with the wrong data, and move their data directories away"});
    std::map<std::uint64_t, std::string> newest;
    for (const auto& [file, shop] : facts.backups)
        if (id != 0 && shop != 0 && shop != id) newest[shop] = file;
    for (const auto& [shop, file] : newest)
        check.findings.push_back({Severity::warning, file,
                                  "is the last backup of another shop (" + base::hex(shop) +
                                      ") than this one (" + base::hex(id) + ")",
                                  "if this shop has lost its data and opened empty, restore that backup; "
                                  "otherwise move that shop's backups away"});
}

void check_backup(const Facts& facts, Check& check) {
    double last = INFINITY; // a backup needs both groups
    for (const std::string_view group : groups) {
        double newest = 0;
        for (const Process& process : facts.processes)
            for_each(process, "bookstored_backup_timestamp_seconds", [&](const Sample& sample) {
                if (label(sample, "group") == group) newest = std::max(newest, sample.value);
            });
        last = std::min(last, newest);
    }
    check.summary = "the last backup was made on " + date(last);
    if (facts.now - last < backup_age_max) return;
    check.findings.push_back(
        {Severity::warning, "shop", last == 0 ? "no replica knows of a backup" : check.summary,
         "bookstorectl backup FILE now; journalctl -u bookstored-backup says why the daily one is missing"});
}

void check_backups(const Facts& facts, Check& check) {
    double delay = INFINITY;
    for (const Process& process : facts.processes) {
        if (total(process, "bookstored_rehearsal") > 0)
            return check.findings.push_back(
                {Severity::warning, "shop",
                 "is a rehearsal: it sends no mail and no webhook, and never calls Stripe",
                 "to open it for customers, restore again without --rehearsal"});
        if (const double at = total(process, "bookstored_backup_followed_timestamp_seconds"); at > 0)
            delay = std::min(delay, facts.now + process.ahead - at);
    }
    check_backup(facts, check);
    if (std::isinf(delay)) return;
    const std::string behind =
        "the following backup is up to " + whole(std::max(delay, 0.0) + 1) + " s behind";
    check.summary += "; " + behind;
    if (delay > following_delay_max)
        check.findings.push_back(
            {Severity::warning, "shop", behind, "on its machine, journalctl -u bookstored-follow says why"});
}

/// Mail, webhooks, refunds and open checkouts. Each frontend repeats what the order group's leader says.
void check_stuck_work(const Facts& facts, Check& check) {
    check.summary = "nothing is stuck";
    for (const Process& frontend : facts.processes) {
        for (const json::value& replica : list(frontend.status, "replicas")) {
            const std::string name =
                "order-" + std::to_string(roles::member_or_default<unsigned>(replica, "id"));
            for (const auto& stuck : roles::member_or_default<std::vector<std::string>>(replica, "stuck"))
                check.findings.push_back({Severity::error, name + " (" + text(replica, "address") + ")",
                                          stuck,
                                          "remove the cause; the shop keeps trying. See "
                                          "docs/operate/monitor.md#stuck-work"});
        }
        if (!check.findings.empty()) break;
    }
    for (const Process& process : facts.processes)
        if (const double unsent = total(process, "bookstored_unsent_mails"); unsent > 0)
            check.findings.push_back({Severity::warning, "shop",
                                      "mails that were not sent: " + std::to_string(std::llround(unsent)),
                                      "bookstorectl mails names their orders and the reasons"});
}

/// If a frontend closes an idle connection just as the proxy sends a purchase on it, the purchase fails with
/// 502.
void check_proxies(const Facts& facts, Check& check) {
    std::set<std::string> proxies;
    for (const auto& [endpoint, proxy] : facts.client_endpoints)
        if (!proxy.empty()) proxies.insert(proxy + " at " + net::to_string(endpoint));
    check.summary = "none seen";
    if (proxies.empty()) return;
    check.summary = *proxies.begin() + ": closes idle connections in time";
    for (const Process& process : facts.processes) {
        const double closed = total(process, "bookstored_http_closed_idle_total");
        if (closed == 0 || !process.name.starts_with("frontend")) continue;
        check.findings.push_back({Severity::warning, place_of(process),
                                  "has closed " + whole(closed) +
                                      " idle connections since its start; if they came from " +
                                      *proxies.begin() + ", requests may fail with 502",
                                  "reduce the proxy's idle time-out for servers below http.idle-ms = " +
                                      key_in_force(process, "http.idle-ms")});
    }
}

} // namespace

std::string_view to_string(Severity severity) {
    switch (severity) {
    case Severity::error:
        return "error";
    case Severity::warning:
        return "warning";
    case Severity::unknown:
        break;
    }
    return "unknown";
}

std::string key_in_force(const Process& process, std::string_view key) {
    std::string value;
    for_each(process, "bookstored_config_info", [&](const Sample& sample) {
        if (label(sample, "key") == key) value = label(sample, "value");
    });
    return value;
}

std::vector<Sample> parse_metrics(std::string_view text) {
    std::vector<Sample> samples;
    while (!text.empty())
        if (auto sample = parse_sample(take_until(text, "\n"))) samples.push_back(std::move(*sample));
    return samples;
}

std::uint64_t usual_shop_id(const std::vector<Process>& processes) {
    std::map<std::uint64_t, int> counts{{0, 0}};
    for (const Process& process : processes)
        for_each(process, "bookstored_shop_info", [&](const Sample& sample) {
            ++counts[base::parse_unsigned(label(sample, "shop"), 16).value_or(0)];
        });
    return std::ranges::max_element(counts, {}, [](const auto& count) { return count.second; })->first;
}

std::vector<Check> examine(const Facts& facts) {
    constexpr std::pair<const char*, void (*)(const Facts&, Check&)> all[] = {
        {"processes", check_processes},
        {"configuration", check_configuration},
        {"versions", check_versions},
        {"clocks", check_clocks},
        {"disks", check_disks},
        {"open files", check_files},
        {"certificates", check_certificates},
        {"votes", check_votes},
        {"shop id", check_shop_id},
        {"backup", check_backups},
        {"proxies", check_proxies},
        {"stuck work", check_stuck_work}};
    const bool any_answers = std::ranges::any_of(facts.processes, &std::string::empty, &Process::failure);
    std::vector<Check> checks;
    for (const auto& [name, run] : all) {
        run(facts, checks.emplace_back(Check{name, ""}));
        if (!any_answers) break;
    }
    if (!ignored_file_keys(facts).empty())
        check_saved_settings(facts, checks.emplace_back(Check{"settings", ""}));
    return checks;
}

} // namespace bookstore::ctl::doctor
