#include <bookstore/bookstorectl/offline/verify.hpp>

#include <algorithm>
#include <iterator>
#include <optional>
#include <stdexcept>
#include <utility>

#include <bookstore/platform/base/text.hpp>
#include <bookstore/raft/replication/identity.hpp>
#include <bookstore/raft/storage/log_store.hpp>
#include <bookstore/raft/storage/state_store.hpp>

#include "bookstorectl/offline/group_folder.hpp"

namespace bookstore::offline {
namespace {

using Result = Finding::Result;
using Position = storage::StateStore::Position;

constexpr const char* log_lost = " Votes and acknowledged entries may be lost with it, so the replica must "
                                 "not continue under its node id. "
                                 "Remove nothing: if a majority of its group is sound, it can join again as "
                                 "a new node; otherwise this data "
                                 "is needed (bookstorectl recover, or a backup).";
constexpr const char* log_refused =
    " The replica refuses to start with it. Rename the data directory and keep it: if a majority of its "
    "group "
    "is sound, the replica can join again with an empty one and --first-start=0.";
constexpr const char* state_replaced =
    " At its next start the replica keeps the damaged file under another name and copies the state from the "
    "others; a group of one needs a backup.";

/// Collects the findings for one group.
class GroupVerifier {
public:
    explicit GroupVerifier(const GroupFolder& folder) : folder_(folder) {}

    VerifiedGroup run() {
        const auto log = verify_log();
        if (log) verify_identity(*log);
        auto machine = make_machine(folder_.group);
        const auto state = verify_state(*machine);
        if (log && state) verify_positions(*log, *state);
        return {std::move(findings_), std::move(machine), state};
    }

private:
    void add(const char* file, Result result, std::string text) {
        findings_.push_back({(folder_.path / file).string(), result, std::move(text)});
    }
    std::optional<storage::LoadedLog> verify_log();
    void verify_identity(const storage::LoadedLog& log);
    std::optional<Position> verify_state(base::StateMachine& machine);
    void verify_positions(const storage::LoadedLog& log, Position state);

    const GroupFolder& folder_;
    std::vector<Finding> findings_;
};

std::optional<storage::LoadedLog> GroupVerifier::verify_log() {
    if (!std::filesystem::exists(folder_.path / "log")) {
        add("log", Result::damaged, std::string("is missing.") + log_lost);
        return std::nullopt;
    }
    try {
        auto log = storage::inspect_log(folder_.path.string());
        const auto count = log.entries.size();
        const auto first = std::to_string(log.base_index + 1);
        add("log", Result::sound,
            count == 0 ? "no entries behind " + std::to_string(log.base_index)
                       : std::to_string(count) + (count == 1 ? " entry, " : " entries, ") + first + " to " +
                             std::to_string(log.entries.back().index) + ", all checksums match");
        return log;
    } catch (const storage::CorruptionError& damage) {
        add("log", Result::damaged, std::string(damage.what()) + "." + log_lost);
        return std::nullopt;
    }
}

void GroupVerifier::verify_identity(const storage::LoadedLog& log) {
    if (log.metadata.empty())
        return add("log", Result::noted, "no identity yet: this replica has never been started");
    const auto identity = replication::decode_identity(log.metadata);
    if (identity.has_error() && identity.error() == base::Errc::protocol_error)
        throw std::runtime_error(
            folder_.path.string() +
            ": another version of this program wrote it; it is not damaged: use that version");
    if (!identity)
        return add("log", Result::damaged, std::string("its identity cannot be read.") + log_refused);
    std::string text = "node " + base::hex(consensus::number(identity->node)) + " of slot " +
                       std::to_string(replication::slot_in(identity->node));
    if (!identity->formed()) return add("log", Result::noted, text + ", of no group yet");
    if (identity->removed) return add("log", Result::noted, text + ", removed from its group");
    if (identity->provisional) text += ", whose group has not started with a majority yet";
    add("log", Result::sound, text);
}

std::optional<Position> GroupVerifier::verify_state(base::StateMachine& machine) {
    try {
        const auto position = storage::check_sqlite_state(folder_.path.string(), machine);
        add("state.db", Result::sound,
            "version " + std::to_string(position.index) + ", digest " + base::hex(machine.digest()) +
                ", matches its rows");
        return position;
    } catch (const storage::CorruptionError& damage) {
        add("state.db", Result::damaged, std::string(damage.what()) + "." + state_replaced);
        return std::nullopt;
    }
}

/// Makes the comparison that a start makes.
void GroupVerifier::verify_positions(const storage::LoadedLog& log, Position state) {
    const auto identity = replication::decode_identity(log.metadata);
    if (!identity) return; // reported already, or there is none yet
    const auto at = "version " + std::to_string(state.index);
    using replication::Continuity;
    switch (replication::continuity(log, state, *identity)) {
    case Continuity::whole:
        return add("state.db", Result::sound, at + " is in the log, or where it begins");
    case Continuity::gap:
        return add("state.db", Result::damaged,
                   at + ", and the log begins behind " + std::to_string(log.base_index) + "." +
                       state_replaced);
    case Continuity::interrupted:
        return add("log", Result::noted,
                   "a crash interrupted the installation of a snapshot of " + at +
                       ": the next start completes it");
    case Continuity::lost_entries:
        return add("log", Result::damaged,
                   "does not hold the entry of " + at + ", which the state has applied." + log_lost);
    }
}

} // namespace

VerifiedGroup verify_group(const GroupFolder& folder) {
    return GroupVerifier(folder).run();
}

Finding::Result Verification::result() const {
    return findings.empty() ? Result::sound
                            : std::ranges::max_element(findings, {}, &Finding::result)->result;
}

Verification verify_directory(const std::filesystem::path& directory) {
    const GroupFolders folders(directory);
    Verification verification;
    for (const GroupFolder& folder : folders.all())
        std::ranges::move(verify_group(folder).findings, std::back_inserter(verification.findings));
    return verification;
}

} // namespace bookstore::offline
