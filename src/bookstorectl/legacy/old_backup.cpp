// A backup of the first release:
//
//     "bkstbkup"
//     the snapshot of the orders, then that of the catalog
//     u8 format, u64 time; of each snapshot u64 generation, version, term, rows, digest and bytes; u64 hash
//
// A snapshot is "BKSTATE\n", u32 format, and blocks: u8 kind, u64 number, u32 size of the payload, u32
// checksum; the payload; its u64 hash. A payload of rows has, for each, u8 table and the values.
#include <algorithm>
#include <stdexcept>
#include <system_error>

#include <bookstore/platform/base/hash.hpp>
#include <bookstore/raft/storage/corruption.hpp>
#include <bookstore/raft/storage/file.hpp>

#include "bookstorectl/legacy/old_shop.hpp"

namespace bookstore::legacy {
namespace {

using namespace std::string_view_literals;

constexpr auto backup_magic = "bkstbkup"sv;
constexpr auto snapshot_magic = "BKSTATE\n\2\0\0\0"sv;
constexpr std::size_t hash_bytes = 8;
constexpr std::size_t summary_bytes = 113;
constexpr std::size_t block_head_bytes = 17;
constexpr std::size_t block_bytes_max = 16u << 20; ///< the writer's largest block had 8.25 MiB
constexpr std::uint8_t backup_format = 1, block_of_rows = 2;

struct Snapshot {
    GroupOrigin origin;
    std::uint64_t bytes = 0;
};

Snapshot read_description(const std::filesystem::path& file, base::ByteReader& in) {
    Snapshot snapshot{{file, in.u64(), in.u64(), in.u64()}};
    in.u64(); // the number of rows, which the digest implies
    snapshot.origin.digest = in.u64();
    snapshot.bytes = in.u64();
    return snapshot;
}

/// Whether `bytes` end with the hash of the bytes before it.
bool ends_with_hash(std::string_view bytes) {
    if (bytes.size() < hash_bytes) return false;
    const std::size_t size = bytes.size() - hash_bytes;
    return base::ByteReader(bytes.substr(size)).u64() == base::hash64(bytes.substr(0, size));
}

void load_rows(std::string_view payload, OldState& state) {
    for (base::ByteReader in(payload); in.remaining() > 0;) {
        const std::uint8_t table = in.u8();
        if (table >= state.tables().size()) throw std::runtime_error("a row belongs to no table");
        base::Row row;
        for (const base::Column& column : state.tables()[table].columns)
            row.push_back(column.type == base::ColumnType::integer ? base::Value(in.zigzag())
                                                                   : base::Value(std::string(in.string())));
        if (in.failed()) throw std::runtime_error("a row is incomplete");
        state.load(table, row);
    }
}

/// Returns the offset behind the snapshot.
std::uint64_t load_snapshot(const storage::File& file, std::uint64_t at, const Snapshot& snapshot,
                            OldState& state) {
    const std::uint64_t end = at + snapshot.bytes;
    if (file.read_at(at, snapshot_magic.size()) != snapshot_magic)
        throw std::runtime_error("at offset " + std::to_string(at) + " there is no snapshot");
    for (at += snapshot_magic.size(); at < end;) {
        const std::string head = file.read_at(at, block_head_bytes);
        base::ByteReader in(head);
        const std::uint8_t kind = in.u8();
        in.u64(); // its number: the digest shows whether a block is missing
        const std::size_t size = in.u32();
        const bool intact =
            in.u32() == base::checksum32(head.substr(0, block_head_bytes - 4)) && size <= block_bytes_max;
        const std::string block = intact ? file.read_at(at + head.size(), size + hash_bytes) : "";
        if (!ends_with_hash(block))
            throw std::runtime_error("the block at offset " + std::to_string(at) +
                                     " does not match its checksum");
        if (kind == block_of_rows) load_rows(std::string_view(block).substr(0, size), state);
        at += head.size() + block.size();
    }
    if (state.digest() != snapshot.origin.digest)
        throw std::runtime_error("its rows do not add up to the digest stored with them");
    return end;
}

void load_backup(const storage::File& file, OldShop& shop) {
    const std::uint64_t size = file.size();
    const std::string summary = size < summary_bytes ? "" : file.read_at(size - summary_bytes, summary_bytes);
    base::ByteReader in(summary);
    if (!ends_with_hash(summary) || in.u8() != backup_format)
        throw std::runtime_error("its end is missing or does not match its checksum");
    shop.at = base::WallTime{static_cast<std::int64_t>(in.u64())};
    const Snapshot orders = read_description(file.path(), in);
    const Snapshot catalog = read_description(file.path(), in);
    if (size != backup_magic.size() + orders.bytes + catalog.bytes + summary_bytes)
        throw std::runtime_error("it is not as long as its end says");
    const std::uint64_t middle = load_snapshot(file, backup_magic.size(), orders, shop.orders);
    load_snapshot(file, middle, catalog, shop.catalog);
    shop.order_origin = orders.origin;
    shop.catalog_origin = catalog.origin;
}

} // namespace

OldShop read_old_backup(const std::filesystem::path& file) {
    const storage::File backup(file, storage::File::Mode::read);
    const std::string beginning = backup.read_at(0, backup_magic.size());
    if (beginning.starts_with("SQLite"))
        throw std::runtime_error(file.string() + ": is an SQLite file, as today's backups are; they need no "
                                                 "upgrade: see bookstorectl restore --help");
    if (beginning != backup_magic)
        throw std::runtime_error(file.string() + ": is not a backup of the first release; if it is "
                                                 "compressed or an archive, unpack it");
    OldShop shop;
    try {
        load_backup(backup, shop);
    } catch (const std::system_error&) {
        throw; // a read error says nothing about the bytes
    } catch (const std::runtime_error& damage) {
        throw storage::CorruptionError(file.string() + ": damaged: " + damage.what());
    }
    const auto under_way = std::ranges::count_if(shop.catalog.sales(), [&](const auto& sale) {
        return !sale.second.refused && !shop.orders.orders().contains(sale.first);
    });
    if (under_way > 0)
        shop.warnings.push_back(std::to_string(under_way) + " purchases were made during this backup; their "
                                                            "buyers may have been told other order numbers");
    return shop;
}

} // namespace bookstore::legacy
