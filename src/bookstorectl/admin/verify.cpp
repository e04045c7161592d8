#include <algorithm>
#include <filesystem>
#include <map>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

#include <bookstore/bookstorectl/offline/backup_file.hpp>
#include <bookstore/bookstorectl/offline/verify.hpp>
#include <bookstore/protocol/json.hpp>

#include "bookstorectl/admin/offsite.hpp"
#include "bookstorectl/replicas.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;
using offline::Finding;
using offline::Verification;

// A running shop

struct Snapshot {
    ReplicaSnapshot source;
    std::optional<offline::BackupPart> part;
    std::string failure; ///< why there is no part
    std::optional<base::TimePoint> begin_by{};

    bool pending() const { return !part && failure.empty(); }
};

/// Begins the snapshot, or asks whether it is complete. Waits up to --timeout for an unavailable replica.
awaitable<void> advance(Context& context, Snapshot& snapshot) {
    if (!snapshot.begin_by) snapshot.begin_by = context.scheduler.now() + context.options.timeout;
    try {
        if (snapshot.source.begun())
            snapshot.part = co_await snapshot.source.poll();
        else
            co_await snapshot.source.begin();
    } catch (const ReplicaUnavailable& failure) {
        // A frozen replica gets no second round: the snapshots of the others would expire meanwhile.
        if (snapshot.source.begun() || context.scheduler.now() >= *snapshot.begin_by)
            snapshot.failure = failure.what();
    } catch (const CommandFailed& failure) {
        snapshot.failure = failure.what();
    }
    if (snapshot.source.begun() && !snapshot.pending()) co_await snapshot.source.drop();
}

/// Number of replicas by (is catalog, version) and digest.
using Digests = std::map<std::pair<bool, std::uint64_t>, std::map<std::uint64_t, int>>;

/// Of replicas that differ all are reported, because it is unknown which is right.
Finding compare(const Snapshot& snapshot, const Digests& digests) {
    const ReplicaAddress& replica = snapshot.source.replica();
    if (!snapshot.part) {
        const bool has_failed_on_disk = snapshot.failure.contains("the state is damaged");
        return {replica.name(), has_failed_on_disk ? Finding::Result::damaged : Finding::Result::not_checked,
                snapshot.failure};
    }
    const std::string text = "version " + std::to_string(snapshot.part->version) + ", digest of its rows " +
                             roles::json::hex(snapshot.part->digest);
    const auto& at_version = digests.at({replica.catalog(), snapshot.part->version});
    if (at_version.size() > 1)
        return {replica.name(), Finding::Result::damaged,
                text + "; other replicas have another digest at this version"};
    const int same = at_version.begin()->second;
    if (same == 1)
        return {replica.name(), Finding::Result::noted, text + "; no other replica was at this version"};
    return {replica.name(), Finding::Result::sound,
            text + ", the same as " + std::to_string(same - 1) + " more"};
}

awaitable<Verification> verify_shop(Context& context) {
    const std::string secret = read_cluster_secret(context.options);
    const auto replicas = co_await find_replicas(context);
    std::vector<Snapshot> snapshots;
    for (const ReplicaAddress& replica : replicas)
        snapshots.push_back({ReplicaSnapshot(context, replica, secret), std::nullopt, {}});
    while (std::ranges::any_of(snapshots, &Snapshot::pending)) {
        for (Snapshot& snapshot : snapshots) // side by side, so that their versions are close
            if (snapshot.pending()) co_await advance(context, snapshot);
        co_await pause_between_polls(context);
    }
    Digests digests;
    for (const Snapshot& one : snapshots)
        if (one.part) ++digests[{one.source.replica().catalog(), one.part->version}][one.part->digest];
    Verification verification;
    for (const Snapshot& snapshot : snapshots)
        verification.findings.push_back(compare(snapshot, digests));
    co_return verification;
}

// Files

Verification verify_backup(const std::string& argument) {
    const offline::BackupInput input(argument);
    try {
        const auto contents = offline::verify_backup(input.file());
        return {{{input.name(), Finding::Result::sound,
                  std::to_string(contents.orders) + " orders, " + std::to_string(contents.books) +
                      " books; begun " + base::to_iso8601(contents.summary.at)}}};
    } catch (const offline::UnreadableBackup& failure) {
        throw CommandFailed(input.describe(failure));
    } catch (const std::runtime_error& failure) { // names the file
        return {
            {{input.name(), Finding::Result::damaged, input.describe(failure) + ". Take another backup."}}};
    }
}

Verification verify_folder(const std::string& argument) {
    const Verification sets = offline::verify_sets(argument);
    return sets.findings.empty() ? offline::verify_directory(argument) : sets;
}

awaitable<Verification> verify_offsite(Context& context) {
    if (!context.options.arguments.empty()) throw UsageError("--offsite: allowed only without DIR or FILE");
    OffsiteCopy copy;
    co_await fetch_offsite(context, copy);
    Verification verification = verify_backup(copy.backup);
    verification.findings.front().file = copy.backup.filename();
    verification.findings.front().text += "; snapshot " + copy.snapshot;
    co_return verification;
}

bool names_directory(const std::string& argument) {
    std::error_code ignored; // reading it as a backup reports the cause
    return argument != "-" && std::filesystem::is_directory(argument, ignored);
}

// Output

std::string_view name_of(Finding::Result result) {
    return std::array{"sound", "noted", "not checked", "damaged"}.at(static_cast<std::size_t>(result));
}

bool is_clean(const Verification& verification) {
    return verification.result() <= Finding::Result::noted;
}

std::string_view summary_of(const Verification& verification) {
    return is_clean(verification) ? "clean" : name_of(verification.result());
}

void print_text(const Verification& verification, Context& context) {
    TextTable table({{"file", Align::left}, {"result", Align::left}, {"what was found", Align::left}});
    for (const Finding& finding : verification.findings) {
        const std::string result(name_of(finding.result));
        const std::string coloured = finding.result == Finding::Result::damaged ? context.style.red(result)
                                     : finding.result != Finding::Result::sound ? context.style.yellow(result)
                                                                                : result;
        table.add({printable(finding.file), coloured, printable(finding.text)});
    }
    context.out << table.text(context.style) << context.style.bold(summary_of(verification)) << "\n";
}

void print_json(const Verification& verification, Context& context) {
    boost::json::array checked;
    for (const Finding& finding : verification.findings)
        checked.push_back(boost::json::object{
            {"file", finding.file}, {"result", name_of(finding.result)}, {"found", finding.text}});
    context.print_json({{"result", summary_of(verification)}, {"checked", std::move(checked)}});
}

awaitable<int> verify(Context& context) {
    const auto& arguments = context.options.arguments;
    if (context.options.has("snapshot") && !context.options.has("offsite"))
        throw UsageError("--snapshot: allowed only with --offsite");
    Verification verification;
    if (context.options.has("offsite"))
        verification = co_await verify_offsite(context);
    else if (arguments.empty())
        verification = co_await verify_shop(context);
    else if (!names_directory(arguments.front()))
        verification = verify_backup(arguments.front());
    else
        verification = verify_folder(arguments.front());
    context.json() ? print_json(verification, context) : print_text(verification, context);
    co_return is_clean(verification) ? 0 : 1;
}

constexpr CommandOption verify_options[] = {replica_call_options[0], offsite_source_option, snapshot_option};

} // namespace

const Command verify_command{
    .name = "verify",
    .synopsis = "[DIR|FILE]",
    .summary = "Checks the rows of a shop, a disk or a backup.",
    .details =
        "Without an argument, every catalog and order replica of the running shop reads all rows on its\n"
        "disk, beside its work, and computes their digest; those at the same version are compared. Each\n"
        "needs room for a copy of its state meanwhile.\n"
        "DIR is the data directory of a process, or the folder of one group in it. Everything in it is\n"
        "checked: SQLite's own check of the state, every row and their digest, every record of the log,\n"
        "the replica's identity, and whether log and state belong together. Changes nothing and sends\n"
        "nothing. Refused while a process uses the directory.\n"
        "DIR may also be the folder of backup --follow: every set in it is replayed.\n"
        "FILE is a backup, which is read as a whole; - is the standard input.\n"
        "Each damage is listed with its remedy.\n"
        "\nExit status: 0 clean; 1 damaged, or not checked; 2 bad usage.\n",
    .options = verify_options,
    .arguments_max = 1,
    .run = &verify,
};

} // namespace bookstore::ctl
