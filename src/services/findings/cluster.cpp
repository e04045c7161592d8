// The rules about the processes as a whole: who answers, who leads, and what they must have in common.
#include <algorithm>
#include <cstdlib>
#include <format>
#include <set>

#include <boost/algorithm/string/join.hpp>

#include <bookstore/platform/base/text.hpp>
#include <bookstore/protocol/heartbeat.hpp>
#include <bookstore/shop/commands.hpp>

#include "services/findings/rules.hpp"

namespace bookstore::findings {
namespace {

namespace json = boost::json;

constexpr double restarts_min = 5; ///< an upgrade or a change to TLS needs fewer
constexpr double start_time_max = 10;
constexpr double failed_sales_min = 4;

/// The command that starts a process; empty if it is unknown. Returns nothing under systemd, which is also
/// assumed if no process answers.
std::optional<std::string> own_start_command(const Facts& facts) {
    for (const Process& process : facts.processes)
        for (const Sample& sample : samples_of(process, "bookstored_start_info"))
            return label(sample, "command");
    return std::nullopt;
}

/// Returns the shell command that starts or restarts `process`, as `verb` says.
std::string command_to(const std::string& verb, const Facts& facts, const Process& process) {
    const auto command = own_start_command(facts);
    if (!command) return "systemctl " + verb + " " + unit_of(process);
    return (command->empty() ? verb : *command) + " " + process.name;
}

std::string log_of(const Facts& facts, const Process& process) {
    return own_start_command(facts) ? "the log of " + process.name : "journalctl -u " + unit_of(process);
}

/// The frontends that see `process` in `state`. A cut link has its own finding.
std::string seen_by(const Facts& facts, const Process& process, std::string_view state,
                    const BadLinks& links) {
    const std::string address = net::to_string(process.endpoint);
    std::string names;
    for (const Process& frontend : facts.processes)
        for (const json::value& replica : list(frontend.status, "replicas"))
            if (text(replica, "address") == address && text(replica, "state") == state &&
                !links.cut.contains(std::minmax(frontend.endpoint.host, process.endpoint.host)))
                names += (names.empty() ? "" : ", ") + frontend.name;
    return names;
}

/// A process whose handshake fails does run, and its open connections go on. `reachable`: from a frontend.
std::optional<Finding> failed_handshake(const Process& process, bool reachable) {
    const std::string& failure = process.failure;
    if (!failure.starts_with("certificate refused") && !failure.starts_with("TLS failed"))
        return std::nullopt;
    Finding finding{"handshake-fails", Severity::error, place_of(process),
                    "runs, but the TLS handshake fails: " + failure, ""};
    if (failure.ends_with("certificate has expired")) {
        finding.remedy = "bookstorectl host tls --run";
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

/// An isolated host cannot tell whether the others are down, so it must not advise replacing them.
std::string remedy_for_silence(const Facts& facts, const Process& process, const BadLinks& links) {
    std::string start = "on its host, " + command_to("start", facts, process);
    if (net::is_loopback(process.endpoint))
        return "resume it if it is paused or disconnected; otherwise, " + start;
    for (const std::string& host : links.isolated) {
        const auto answers_elsewhere = [&](const Process& one) {
            return one.failure.empty() && one.endpoint.host != host;
        };
        if (host != process.endpoint.host && std::ranges::none_of(facts.processes, answers_elsewhere))
            return (host + " reaches no other host, so check its network first; otherwise, ").append(start);
    }
    return start + "; if it runs, open TCP port " + std::to_string(process.endpoint.port) +
           " in the firewall; if the host is lost or reinstalled, bookstorectl host replace " +
           process.endpoint.host + " [NEW] --run";
}

std::optional<Finding> state_of(const Facts& facts, const Process& process, const BadLinks& links) {
    using enum Severity;
    // It answers probes over a bad link, so it runs, and that link explains its time-outs.
    const bool is_distant = links.distant.contains(process.name);
    const std::string where = place_of(process),
                      log = "on its host, " + log_of(facts, process) + " says more";
    const std::string reachable = seen_by(facts, process, "up", links),
                      down = seen_by(facts, process, "down", links);
    const std::string repair_link =
        "check the network and the firewall between their hosts, and that both have the same secret-file";
    if (auto finding = failed_handshake(process, !reachable.empty())) return finding;
    if (!process.failure.empty() && is_distant) return std::nullopt;
    if (!process.failure.empty() && !reachable.empty() && facts.of_frontend)
        return Finding{"replica-unreachable", error, where,
                       "answers the heartbeats of " + reachable + ", but not its calls: " + process.failure,
                       repair_link};
    if (!process.failure.empty() && !reachable.empty())
        return Finding{"not-checked", unknown, where,
                       "answers " + reachable + ", but not this host: " + process.failure,
                       "run this command on a host of the shop that reaches it"};
    if (!process.failure.empty())
        return Finding{"replica-down", error, where, "does not answer: " + process.failure,
                       remedy_for_silence(facts, process, links)};
    // A frontend sees a process only at its next heartbeat.
    if (!down.empty() && !is_distant &&
        facts.now + process.ahead - total(process, "process_start_time_seconds") > start_time_max)
        return Finding{"replica-unreachable", error, where, "cannot be reached by " + down, repair_link};
    if (total(process, "bookstored_files_hidden") > 0)
        return Finding{
            "files-hidden", error, where,
            "has started before the volume of its data directory was mounted, and confirms no writes",
            "if that volume has the shop's data, " + command_to("restart", facts, process) +
                " on its host; otherwise unmount the volume first"};
    if (total(process, "bookstored_files_lost") > 0)
        return Finding{"files-lost", error, where,
                       "has lost files of its data directory, and confirms no writes",
                       "do not stop or restart it, because it may have the last copy; see "
                       "docs/operate/restore.md#files-were-removed-while-the-shop-ran"};
    if (total(process, "bookstored_raft_failed") > 0)
        return Finding{"replica-failed", error, where, "has failed: " + process.unready,
                       log + "; remove the cause, and restart it"};
    if (!process.unready.empty())
        return Finding{"replica-not-ready", error, where, "cannot serve: " + process.unready, log};
    return std::nullopt;
}

/// Faults that the shop works around. A process that does not answer would explain them.
/// `has_bad_link`: that link has its own finding, which explains detours.
void check_workarounds(const Facts& facts, bool has_bad_link, Check& check) {
    std::vector<std::string> detouring;
    for (const Process& process : facts.processes) {
        if (!process.failure.empty()) return;
        if (total(process, "bookstored_detours") > 0) detouring.push_back(process.name);
    }
    if (!detouring.empty() && !has_bad_link)
        check.warning("detour", "shop",
                      boost::join(detouring, ", ") + " reach other processes only through a third one",
                      "repair the network or the firewall between the hosts that their logs name");
    if (highest(facts, "bookstored_frontends_on_probation") > 0)
        check.warning("frontend-on-probation", "shop",
                      "a frontend has delayed writes, and serves no customers",
                      "the log of the catalog's leader names it; check its host, and that the "
                      "catalog servers can reach its port");
}

/// Reports a twin: a second process that claims this frontend's id. Ignores claims from the first second
/// after the frontend's start, which may be delayed requests of its previous run.
void check_twin(const Facts& facts, const Process& frontend, Check& check) {
    constexpr double memory_seconds = 5;
    const double started = total(frontend, "process_start_time_seconds") - frontend.ahead;
    for (const Process& process : facts.processes)
        for (const Sample& sample : samples_of(process, "bookstored_twin_timestamp_seconds")) {
            const double claimed = sample.value - process.ahead;
            if (label(sample, "frontend") == frontend.name &&
                claimed > std::max(facts.now - memory_seconds, started + 1))
                return check.warning("frontend-twin", place_of(frontend),
                                     "a second process claims its id, and gets no lease",
                                     "stop the process that does not listen at this address, or give it a "
                                     "replica line and an id of its own");
        }
}

/// Frontends derive these two metrics from what they have seen lately.
void check_recent_failures(const Facts& facts, const Process& process, Check& check) {
    double restarts = 0;
    for (const Process& frontend : facts.processes)
        for (const Sample& sample : samples_of(frontend, "bookstored_recent_restarts"))
            if (label(sample, "process") == process.name) restarts = std::max(restarts, sample.value);
    if (restarts >= restarts_min)
        check.warning("replica-restarts", place_of(process),
                      "has restarted " + whole(restarts) + " times in 15 minutes",
                      "on its host, " + log_of(facts, process) + " says why");
    const double failed = total(process, "bookstored_recent_failed_sales");
    if (failed >= failed_sales_min && failed > total(process, "bookstored_recent_sales") / 10)
        check.error("sales-fail", place_of(process),
                    "has answered " + whole(failed) + " purchases and checkouts with 503 in two minutes",
                    "mend the other findings first; on its host, " + log_of(facts, process) + " says more");
}

/// The value that most processes have; in a tie, the first one.
std::string most_common(const std::map<std::string, std::string>& value_by_process) {
    std::map<std::string, int> counts;
    for (const auto& [process, value] : value_by_process)
        ++counts[value];
    return std::ranges::max_element(counts, {}, [](const auto& entry) { return entry.second; })->first;
}

/// The processes report these faults of their configuration themselves.
void check_reloads_and_warnings(const Facts& facts, Check& check) {
    for (const Process& process : facts.processes)
        for (const Sample& sample : samples_of(process, "bookstored_config_last_reload_successful")) {
            if (sample.value != 0) continue;
            check.error("reload-refused", place_of(process),
                        "has refused its last reload, and keeps its former settings and tokens",
                        "on its host, " + log_of(facts, process) +
                            " says why; correct that, and reload again");
        }
    for (const char* metric : {"bookstored_config_warning_info", "bookstored_ignored_address_info"})
        for (const auto& [warning, where] : places_by_label(facts, metric, "warning"))
            check.warning("config-warning", where, warning,
                          "change the configuration, and restart these processes");
}

/// The configuration only names the files of these secrets.
void check_stripe_secrets(const Facts& facts, Check& check) {
    for (const char* metric : {"bookstored_stripe_key_info", "bookstored_stripe_webhook_info"}) {
        std::vector<std::string> secrets;
        for (const auto& [kind, where] : places_by_label(facts, metric, "kind"))
            secrets.push_back((kind + " at ").append(where));
        if (secrets.size() > 1)
            return check.error("stripe-keys-differ", "shop",
                               "has several secrets of Stripe: " + boost::join(secrets, "; "),
                               "on the host with the right ones, bookstorectl host configure --run");
    }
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

/// `last` is the result of last_with_data().
std::string remedy_without_leader(std::string_view group, const Process* last) {
    if (last == nullptr) return "start or repair more of its processes: it needs a majority";
    return std::format("a majority has no vote. If their data is lost, stop the {1} servers and {0}, which "
                       "has the newest data, and run "
                       "bookstorectl recover --group={1} --others-are-gone on the data directory of {0}; "
                       "see docs/operate/restore.md#recover-from-a-lost-majority",
                       last->name, group);
}

/// From the first frontend that knows the roster of `group`.
void check_roster(const Facts& facts, std::string_view group, Check& check) {
    const std::string where = std::string(group) + " group";
    for (const Process& frontend : facts.processes)
        for (const json::value& shown : list(frontend.status, "groups")) {
            if (text(shown, "group") != group || list(shown, "members").empty()) continue;
            const auto change = roles::member_or_default<json::value>(shown, "change");
            if (change.is_object() && text(change, "state") == "refused")
                check.warning("members-refused", where,
                              "refuses a change of its members: " + text(change, "detail"),
                              "remove that cause, or correct the replica lines and reload");
            else if (change.is_object())
                check.warning("members-changing", where, "is changing its members: " + text(change, "detail"),
                              "start the new processes, and stop no other until the change is done");
            const auto names = roles::member_or_default<std::vector<std::string>>(shown, "files_differ");
            const std::string processes = boost::join(names, ", ");
            if (!processes.empty())
                check.warning("members-differ", where,
                              "has other members than the replica lines of " + processes,
                              "give all hosts the same file, and reload");
            return;
        }
}

} // namespace

void check_processes(const Facts& facts, Check& check) {
    const BadLinks links = find_bad_links(facts);
    for (const Process& process : facts.processes) {
        if (auto finding = state_of(facts, process, links)) check.findings.push_back(std::move(*finding));
        check_recent_failures(facts, process, check);
        check_twin(facts, process, check);
    }
    check_workarounds(facts, !links.distant.empty(), check);
    const bool all_answer = std::ranges::all_of(facts.processes, &std::string::empty, &Process::failure);
    check.summary = all_answer ? "all " + std::to_string(facts.processes.size()) + " are ready"
                               : "some answer too late; see the links";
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
        for (const Sample& sample : samples_of(process, "bookstored_config_info")) {
            const std::string key = label(sample, "key"), value = label(sample, "value");
            // On one host, as in the lab, each process may reach the others through relays of its own.
            const bool is_local =
                key.ends_with(".replica") && (" " + value).find(" 127.") != std::string::npos;
            if (label(sample, "source") == "file" && !is_local) values[key][process.name] = value;
            if (key.starts_with("unsafe.") && !value.empty())
                check.error("config-unsafe", place_of(process), "has an unsafe setting: " + key,
                            "remove this key, and restart all processes");
            if (key == "consensus.feature-level-max" &&
                std::strtoull(value.c_str(), nullptr, 10) < shop::feature_level)
                check.warning("level-limited", place_of(process),
                              std::string(key).append(" = ").append(value).append(" keeps new features off"),
                              "if you will not undo the upgrade, remove this key and restart the process");
        }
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
            check.warning("config-differs", place_of(process), differences[process.name],
                          "use the same configuration file on all hosts, then " +
                              command_to("restart", facts, process));
    const bool is_new = highest(facts, "bookstored_never_had_checkout") > 0;
    for (const Process& frontend : facts.processes)
        if (roles::member_or_default<bool>(frontend.status, "closed"))
            check.warning(
                is_new ? "shop-not-open" : "shop-closed", place_of(frontend),
                is_new
                    ? "is closed to customers: no payment is chosen yet"
                    : "is closed to customers: the shop has had a checkout, but checkout.payment is not set",
                "choose a payment in the back office's settings; checkout.sell-without-payment = yes gives "
                "copies away instead");
    for (const Process& frontend : facts.processes)
        if (roles::member_or_default<bool>(frontend.status, "lacks_stripe"))
            check.warning(
                "stripe-missing", place_of(frontend),
                "offers no cards: the settings have the payment stripe, but its file lacks [stripe] or "
                "checkout.url",
                "add them and restart, or remove the payment in the back office's settings");
    check_stripe_secrets(facts, check);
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
        all.append(all.empty() ? "" : "; ").append(version).append(" at ").append(names);
    check.warning("versions-differ", "shop", "processes run different versions: " + all,
                  "finish the upgrade: install the newest package on every host");
}

void check_votes(const Facts& facts, Check& check) {
    for (const std::string_view group : groups) {
        double leaders = highest(facts, "bookstored_raft_leader", group);
        for (const Process& frontend : facts.processes) // they may reach a leader that this host does not
            for (const json::value& replica : list(frontend.status, "replicas"))
                if (text(replica, "role") == group && text(replica, "state") != "down" &&
                    replica.at("leader") == json::value(true))
                    ++leaders;
        const std::string where = std::string(group) + " group";
        const Process* last = leaders == 0 ? last_with_data(facts, group) : nullptr;
        if (leaders == 0)
            check.error(std::string(group) + "-no-leader", where, "has no leader, so it accepts no writes",
                        remedy_without_leader(group, last));
        if (last == nullptr && highest(facts, "bookstored_raft_slots_without_voter", group) > 0)
            check.warning(
                "votes-missing", where,
                "tolerates fewer failures: votes are missing at " + slots_without_voter(facts, group),
                "start them; bookstorectl member list " + std::string(group) + " shows when they vote");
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
    for (const auto& [shop, where] : places_by_label(facts, "bookstored_shop_info", "shop"))
        shops.push_back((shop + " at ").append(where));
    if (shops.size() > 1)
        check.error("foreign-data", "shop", "has data of another shop: " + boost::join(shops, "; "),
                    "stop the processes with the wrong data, and move their data directories away");
    std::map<std::uint64_t, std::string> newest;
    for (const auto& [file, shop] : facts.backups)
        if (id != 0 && shop != 0 && shop != id) newest[shop] = file;
    for (const auto& [shop, file] : newest)
        check.warning("foreign-backup", file,
                      "is the last backup of another shop (" + base::hex(shop) + ") than this one (" +
                          base::hex(id) + ")",
                      "if this shop has lost its data and opened empty, restore that backup; "
                      "otherwise move that shop's backups away");
}

/// Mail, webhooks, refunds and open checkouts. Each frontend repeats what the order group's leader says.
void check_stuck_work(const Facts& facts, Check& check) {
    check.summary = "nothing is stuck";
    for (const Process& frontend : facts.processes) {
        for (const json::value& replica : list(frontend.status, "replicas")) {
            const std::string name =
                "order-" + std::to_string(roles::member_or_default<unsigned>(replica, "id"));
            for (const auto& stuck : roles::member_or_default<std::vector<std::string>>(replica, "stuck"))
                check.error(stuck.starts_with("mail ")     ? "mail-stuck"
                            : stuck.starts_with("Stripe ") ? "stripe-refuses"
                                                           : "work-stuck",
                            "order group", (stuck + "; at ").append(name), // the leader may change meanwhile
                            "remove the cause; the shop keeps trying. See "
                            "docs/operate/monitor.md#stuck-work");
        }
        if (!check.findings.empty()) break;
    }
    for (const Process& process : facts.processes)
        if (total(process, "bookstored_stripe_failing") > 0)
            check.error(
                "stripe-unreachable", place_of(process),
                "its calls to Stripe fail, and no other frontend makes them, so online payments fail there",
                "see status.stripe.com, and check firewall and DNS of the hosts; " + log_of(facts, process) +
                    " has the reason");
    for (const Process& process : facts.processes)
        for (const Sample& sample : samples_of(process, "bookstored_unsent_mails"))
            if (const bool waits = label(sample, "status") == "waiting"; sample.value > 0)
                check.warning(
                    waits ? "mails-waiting" : "mails-unsent", "shop",
                    (waits ? "mails that wait for another attempt: " : "mails that were not sent: ") +
                        whole(sample.value),
                    "bookstorectl mails names their orders and the reasons");
}

void check_alarm(const Facts& facts, Check& check) {
    for (const Process& process : facts.processes)
        if (total(process, "bookstored_alarm_failing") > 0)
            check.warning("alarm-not-sent", place_of(process), "cannot mail the findings to the owner",
                          "check [mail] and the server; on its host, " + log_of(facts, process) +
                              " has the reason");
    for (const Process& process : facts.processes)
        if (total(process, "bookstored_ping_failing") > 0)
            check.warning("ping-fails", place_of(process), "cannot fetch [monitor] ping-url",
                          "check that address; on its host, " + log_of(facts, process) + " has the reason");
    check.summary = highest(facts, "bookstored_alarm_enabled") > 0
                        ? "findings go to the owner's mail address; the back office can send a test mail"
                        : "nobody gets a mail about findings; see docs/operate/monitor.md";
}

} // namespace bookstore::findings
