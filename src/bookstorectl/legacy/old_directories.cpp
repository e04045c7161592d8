// The data directories of the first release. They have today's layout, and today's records in their logs.
//
// A log does not say how much of it is committed. So this does what an election does (Ongaro, 3.6.1): among a
// majority of the voters, the most up-to-date log has every committed entry. All of that log is applied, as a
// new leader would apply it.
#include <algorithm>
#include <cerrno>
#include <memory>
#include <optional>
#include <set>
#include <stdexcept>
#include <system_error>
#include <tuple>
#include <utility>

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include "bookstorectl/legacy/old_shop.hpp"
#include "raft/storage/log_recovery.hpp"
#include "raft/storage/state_schema.hpp"

namespace bookstore::legacy {
namespace {

namespace fs = std::filesystem;
using Nodes = std::vector<std::uint64_t>;
using Position = storage::StateStore::Position;

constexpr std::uint8_t identity_format = 4;
constexpr std::uint8_t entry_of_commands = 1, entry_of_configuration = 2;

// ---- Folders ----

/// Keeps processes out of the folder of a group, without writing to it: they lock it for their log.
class SharedLock {
public:
    explicit SharedLock(const fs::path& folder) : fd_(::open(folder.c_str(), O_RDONLY | O_CLOEXEC)) {
        if (fd_ >= 0 && ::flock(fd_, LOCK_SH | LOCK_NB) == 0) return;
        const int error = errno;
        if (fd_ >= 0) ::close(fd_);
        if (error == EWOULDBLOCK)
            throw std::runtime_error(folder.string() +
                                     ": a process uses it; stop all processes of the old shop first");
        throw std::system_error(error, std::generic_category(), folder.string());
    }
    ~SharedLock() { ::close(fd_); }
    SharedLock(const SharedLock&) = delete;
    SharedLock& operator=(const SharedLock&) = delete;

private:
    int fd_;
};

/// Adds the folders of `group` at most `depth` levels below `folder`.
void find_folders(const fs::path& folder, const std::string& group, int depth, std::set<fs::path>& found) {
    if (folder.filename() == group && (fs::exists(folder / "log") || fs::exists(folder / "state.db"))) {
        found.insert(folder);
    } else if (depth > 0 && folder.filename() != "lost+found") {
        for (const auto& entry : fs::directory_iterator(folder))
            if (entry.is_directory()) find_folders(entry.path(), group, depth - 1, found);
    }
}

// ---- Logs ----

struct Replica {
    fs::path folder;
    storage::LoadedLog log;
    std::uint64_t node = 0;
    Nodes founders; ///< with `generation`, they identify the group
    std::uint64_t generation = 0;
    Nodes voters;            ///< of the last configuration
    bool superseded = false; ///< `recover` or `restore` has continued the group without this replica

    Position last() const {
        if (log.entries.empty()) return {log.base_index, log.base_term};
        return {log.entries.back().index, log.entries.back().term};
    }
    /// Requires position.index >= log.base_index.
    bool has(Position position) const {
        if (position.index == log.base_index) return position.term == log.base_term;
        return position.index <= last().index &&
               log.entries[position.index - log.base_index - 1].term == position.term;
    }
};

/// All unused space of an old segment holds zeros. Today's segments have them behind their original size.
std::uint64_t verify_old_header(const storage::File& file, std::uint64_t number) {
    const storage::SegmentHeader header = storage::read_segment_header(file, number);
    if (header.format != storage::first_segment_format)
        throw std::runtime_error(file.path().string() + ": is not in the format of the first release; this "
                                                        "data directory needs no upgrade");
    return storage::segment_header_bytes;
}

Nodes read_nodes(base::ByteReader& in) {
    Nodes nodes(in.count(sizeof(std::uint64_t)));
    for (std::uint64_t& node : nodes)
        node = in.u64();
    return nodes;
}

Nodes voters_in(std::string_view configuration) {
    base::ByteReader in(configuration);
    return read_nodes(in);
}

/// Nothing if the replica has not joined a group yet.
std::optional<Replica> read_replica(const fs::path& folder) {
    if (!fs::exists(folder / "log"))
        throw storage::CorruptionError((folder / "log").string() + ": is missing");
    Replica replica;
    replica.folder = folder;
    replica.log = storage::read_log(folder / "log", &verify_old_header).content;
    if (replica.log.metadata.empty()) return std::nullopt;
    base::ByteReader in(replica.log.metadata);
    const std::uint8_t format = in.u8();
    replica.node = in.u64();
    replica.founders = read_nodes(in);
    replica.generation = in.varint();
    replica.voters = voters_in(in.string());
    in.boolean(); // removed: then it is no voter of the latest configuration
    replica.superseded = in.varint() != 0;
    in.boolean(); // must join
    if (format != identity_format || !in.complete())
        throw std::runtime_error(folder.string() +
                                 ": the identity in its log is not one of the first release");
    if (replica.founders.empty()) return std::nullopt;
    for (const storage::LogEntry& entry : replica.log.entries)
        if (entry.kind == entry_of_configuration) replica.voters = voters_in(*entry.payload);
    return replica;
}

// ---- States ----

/// Reads a copy, because SQLite cannot read the write-ahead log of a killed process without writing.
Position load_state(const fs::path& folder, const fs::path& scratch, OldState& state) {
    const storage::StateFiles files(folder), copy(scratch);
    const bool replaced = fs::exists(files.next); // by a snapshot, and the write-ahead log is obsolete
    for (const std::string suffix : {"", "-wal", "-shm"})
        fs::remove(copy.current.string() + suffix);
    const auto copy_file = [](const fs::path& from, const fs::path& to) {
        fs::copy_file(from, to);
        fs::permissions(to, fs::perms::owner_read | fs::perms::owner_write);
    };
    copy_file(replaced ? files.next : files.current, copy.current);
    if (const fs::path wal = files.current.string() + "-wal"; !replaced && fs::exists(wal))
        copy_file(wal, copy.current.string() + "-wal");

    storage::sqlite::Database database(copy.current.string());
    const storage::StoredPosition stored = storage::read_position(database);
    for (storage::RowReader rows(database, state.tables()); rows.next();)
        state.load(rows.table(), rows.row());
    if (state.digest() != stored.digest)
        throw storage::CorruptionError("its rows do not add up to the digest stored with them");
    return stored.position;
}

// ---- Groups ----

class GroupReader {
public:
    GroupReader(std::string group, const std::vector<fs::path>& sources, OldShop& shop)
        : group_(std::move(group)), shop_(shop) {
        constexpr int depth_max = 2; // /var/lib/bookstored/catalog-0/catalog
        for (const fs::path& source : sources)
            find_folders(fs::canonical(source), group_, depth_max, folders_);
        for (const fs::path& folder : folders_)
            locks_.push_back(std::make_unique<SharedLock>(folder));
    }

    GroupOrigin read(OldState& state, const fs::path& scratch) {
        read_logs();
        check_completeness();
        const Replica& newest = replicas_.front();
        Position position = load_any_state(state, scratch);
        // A state holds only committed entries, so a log without its last one has nothing to add.
        if (newest.has(position)) {
            replay(state, position.index);
            position = newest.last();
        }
        return {newest.folder, newest.generation, position.index, position.term, state.digest()};
    }

private:
    void read_logs();
    void check_completeness();
    Position load_any_state(OldState& state, const fs::path& scratch);
    void replay(OldState& state, std::uint64_t after) const;
    [[noreturn]] void refuse(std::string reason) const;

    const std::string group_;
    OldShop& shop_;
    std::set<fs::path> folders_;
    std::vector<std::unique_ptr<SharedLock>> locks_;
    std::vector<Replica> replicas_; ///< the most up-to-date one first
};

void GroupReader::refuse(std::string reason) const {
    for (const std::string& warning : shop_.warnings)
        reason += "\n" + warning;
    throw std::runtime_error(reason);
}

void GroupReader::read_logs() {
    for (const fs::path& folder : folders_) {
        try {
            if (auto replica = read_replica(folder)) replicas_.push_back(std::move(*replica));
        } catch (const storage::CorruptionError& damage) {
            shop_.warnings.push_back(std::string(damage.what()) + "; this replica does not count");
        }
    }
    if (replicas_.empty())
        refuse("the sources have no usable replica of the " + group_ +
               " group; name the data directories of all processes");
    for (const Replica& replica : replicas_)
        if (replica.founders != replicas_.front().founders)
            refuse(replicas_.front().folder.string() + " and " + replica.folder.string() +
                   " belong to different shops, or to one shop before and after a restore or recovery; name "
                   "only the data directories that were in use last");
    std::ranges::sort(replicas_, std::greater<>(), [](const Replica& replica) {
        return std::tuple(replica.last().term, replica.last().index, replica.folder);
    });
}

void GroupReader::check_completeness() {
    const Nodes& voters = replicas_.front().voters;
    const auto found = static_cast<std::size_t>(std::ranges::count_if(voters, [this](std::uint64_t voter) {
        return std::ranges::contains(replicas_, voter, &Replica::node);
    }));
    if (2 * found <= voters.size())
        shop_.doubts.push_back("the sources have " + std::to_string(found) + " of the " +
                               std::to_string(voters.size()) + " voters of the " + group_ +
                               " group, which is no majority; name the data directories of all processes, "
                               "frontends too");
    if (const auto former = std::ranges::find_if(replicas_, &Replica::superseded); former != replicas_.end())
        shop_.doubts.push_back(
            former->folder.string() +
            ": its group was restored or recovered, and has continued in other directories");
}

/// The state of any replica will do if the newest log continues it, and so will none if that log is whole.
Position GroupReader::load_any_state(OldState& state, const fs::path& scratch) {
    const std::uint64_t base = replicas_.front().log.base_index;
    for (const Replica& replica : replicas_) {
        try {
            const Position position = load_state(replica.folder, scratch, state);
            if (position.index >= base) return position;
        } catch (const std::runtime_error& failure) {
            shop_.warnings.push_back((replica.folder / "state.db").string() +
                                     ": is not used, because its copy cannot be read: " + failure.what());
        }
        state.clear();
    }
    if (base > 0)
        refuse("no replica of the " + group_ + " group has a usable state.db of version " +
               std::to_string(base) + " or later; upgrade a backup instead");
    return {};
}

void GroupReader::replay(OldState& state, std::uint64_t after) const {
    const Replica& newest = replicas_.front();
    for (const storage::LogEntry& entry : newest.log.entries) {
        try {
            if (entry.index > after && entry.kind == entry_of_commands) state.apply_entry(*entry.payload);
        } catch (const std::runtime_error& failure) {
            refuse((newest.folder / "log").string() + ": entry " + std::to_string(entry.index) + ": " +
                   failure.what());
        }
    }
}

} // namespace

OldShop read_old_directories(const std::vector<fs::path>& folders, const fs::path& scratch) {
    OldShop shop;
    GroupReader catalog("catalog", folders, shop), order("order", folders, shop);
    shop.catalog_origin = catalog.read(shop.catalog, scratch);
    shop.order_origin = order.read(shop.orders, scratch);
    // The catalog learns of an order only after it is committed.
    const auto lost = std::ranges::count_if(shop.catalog.sales(), [&](const auto& sale) {
        return sale.second.settled && !shop.orders.orders().contains(sale.first);
    });
    if (lost > 0)
        shop.doubts.push_back("the order group lacks the orders of " + std::to_string(lost) +
                              " sales that had one; they would get other numbers");
    return shop;
}

} // namespace bookstore::legacy
