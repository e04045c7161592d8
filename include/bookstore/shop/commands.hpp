#pragma once
/// \file
/// Commands and outcomes of the catalog and the order group, with their binary encoding. A command contains
/// everything that applying it needs, e.g. the time.
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <bookstore/base/error.hpp>
#include <bookstore/base/time.hpp>
#include <bookstore/shop/order.hpp>

namespace bookstore::shop {

/// The highest feature level of this program: a version of the messages between processes and of the commands
/// in the log. A group uses the highest level that all its members support, so hosts can be upgraded one by
/// one. docs/architecture/replication.md says what a higher level needs.
///   2: the catalog can be asked for its topics
///   3: the command KeyAge
///   4: the command HashKeys
///   5: the commands SellAtTotal and MatchQuotedKeys; purchases with an expected total
inline constexpr std::uint64_t feature_level = 5;

// ---- Commands of the catalog group ----

/// One part of the first catalogue. The last part opens the shop. Parts out of sequence, and parts for an
/// open shop, are ignored, so a new leader may repeat what its predecessor did.
struct LoadCatalog {
    std::uint64_t part = 0; ///< 0, 1, 2, ...
    bool last = false;
    std::vector<Book> books; ///< with their ids
    /// The open shop sells nothing until ContinueOrders: an order group may exist already, and use numbers.
    bool waits_for_order_number = false;

    bool operator==(const LoadCatalog&) const = default;
};

/// Takes all lines from stock, or none. The outcome is remembered under `key`, with the prices.
struct Sell {
    std::string key;
    std::vector<Line> lines;
    base::WallTime at{};

    bool operator==(const Sell&) const = default;
};

/// Sells only if the lines cost exactly `total`.
struct SellAtTotal {
    static constexpr std::uint64_t feature_level = 5;

    Sell sell;
    std::int64_t total = 0;

    bool operator==(const SellAtTotal&) const = default;
};

/// Idempotency key and precondition of a change to a book.
struct ChangeTerms {
    /// The change is made once per key. Empty: no key.
    std::string key = {};
    base::WallTime at{}; ///< when the change was requested, for operators; only with a key
    /// If set, the change is made only when the book's change number is in this list.
    std::optional<std::vector<std::uint64_t>> expected = {};

    bool operator==(const ChangeTerms&) const = default;
};

/// Adds `delta` to the stock, sets `cost`, or both.
struct Update {
    ItemId item{};
    std::optional<std::int64_t> delta;
    std::optional<std::int64_t> cost;
    ChangeTerms terms = {};

    bool operator==(const Update&) const = default;
};

/// Adds a book. Id 0 selects the next free id. `terms.expected` is not used.
struct AddBook {
    Book book;
    ChangeTerms terms = {};

    bool operator==(const AddBook&) const = default;
};

/// The order group has recorded the orders with these numbers.
struct ConfirmSales {
    std::vector<OrderRange> recorded;

    bool operator==(const ConfirmSales&) const = default;
};

/// Forgets the outcomes numbered up to these values, so that their keys can be used again. The key of a sale
/// stays until its order is recorded, and those of later sales stay with it.
struct ForgetKeys {
    OrderNumber sales{};
    std::uint64_t refusals = 0;
    std::uint64_t changes = 0;

    bool operator==(const ForgetKeys&) const = default;
};

/// States that the sales and other outcomes up to these numbers are at least `seconds` old. The catalog keeps
/// the last such statement, so that keys expire although processes restart. A late or repeated one can only
/// delay expiry.
struct KeyAge {
    static constexpr std::uint64_t feature_level = 3;

    OrderNumber sales{};
    std::uint64_t outcomes = 0;
    std::uint64_t seconds = 0;

    bool operator==(const KeyAge&) const = default;
};

/// From now on, refusals and changes are remembered under a hash of their key, as sales are, which takes less
/// memory. Keys that are remembered already stay whole until they are forgotten.
struct HashKeys {
    static constexpr std::uint64_t feature_level = 4;

    bool operator==(const HashKeys&) const = default;
};

/// From now on, an idempotency key in quotes and the same key without them are one key. A key is remembered
/// as it was first sent.
struct MatchQuotedKeys {
    static constexpr std::uint64_t feature_level = 5;

    bool operator==(const MatchQuotedKeys&) const = default;
};

/// Limits the memory for remembered outcomes. See CatalogState::memory_max().
struct LimitMemory {
    std::uint64_t bytes = 0;

    bool operator==(const LimitMemory&) const = default;
};

/// The first command of a restored or recovered group. The former group may have used change numbers above
/// `last_known` for changes that were lost. So numbering continues at `next`, which is above all of them, and
/// books with a number above `last_known` get new numbers. Order numbers may be in use, too: nothing is sold
/// until ContinueOrders.
struct RenumberChanges {
    std::uint64_t last_known = 0;
    std::uint64_t next = 1;

    bool operator==(const RenumberChanges&) const = default;
};

/// Opens the sale: the order group has used no number from `next` on.
struct ContinueOrders {
    OrderNumber next{};

    bool operator==(const ContinueOrders&) const = default;
};

using CatalogCommand =
    std::variant<LoadCatalog, Sell, Update, AddBook, ConfirmSales, ForgetKeys, LimitMemory, RenumberChanges,
                 ContinueOrders, KeyAge, HashKeys, SellAtTotal, MatchQuotedKeys>;

// ---- Commands of the order group ----

/// Records a sale under the number that the catalog group gave it. Repetitions change nothing.
struct RecordOrder {
    Order order;

    bool operator==(const RecordOrder&) const = default;
};

using OrderCommand = std::variant<RecordOrder>;

// ---- Outcomes ----

struct Done {
    bool operator==(const Done&) const = default;
};
/// An unknown command, or one that its proposer should have refused. Nothing changed.
struct InvalidCommand {
    bool operator==(const InvalidCommand&) const = default;
};
/// The key belongs to another purchase or change.
struct KeyReused {
    bool operator==(const KeyReused&) const = default;
};

/// All lines were taken. Repetitions with the same key return the same outcome, until the order is recorded.
struct Sold {
    OrderNumber number{}; ///< of the order that this becomes
    std::vector<SoldLine> lines;
    std::int64_t total = 0;
    base::WallTime at{};

    bool operator==(const Sold&) const = default;
};
/// The key was used for a sale whose order is recorded, or that has the key in its other form. The caller has
/// to compare key, lines and total with the order.
struct AlreadySold {
    OrderNumber number{};

    bool operator==(const AlreadySold&) const = default;
};
struct Shortage {
    ItemId item{};
    std::int64_t stock = 0;
    auto operator<=>(const Shortage&) const = default;
};
/// Nothing was taken. Lists the items with insufficient stock, in the order of the lines. Repetitions with
/// the same key return the same outcome, even after a delivery.
struct OutOfStock {
    std::vector<Shortage> items;

    bool operator==(const OutOfStock&) const = default;
};
/// Names the first such line. Remembered like OutOfStock: otherwise an earlier attempt that arrives late
/// could still sell to a buyer who was told that the item does not exist.
struct UnknownItem {
    ItemId item{};

    bool operator==(const UnknownItem&) const = default;
};
/// Nothing was taken: the lines cost another total than SellAtTotal named. Remembered like OutOfStock,
/// because the price may change back before a late attempt arrives.
struct TotalChanged {
    std::vector<SoldLine> lines; ///< with the prices at that time

    bool operator==(const TotalChanged&) const = default;
};
/// The book after the change.
struct Updated {
    Book book;

    bool operator==(const Updated&) const = default;
};
/// Nothing changed: the stock would become negative, or an amount too large.
struct UpdateRefused {
    Book book;

    bool operator==(const UpdateRefused&) const = default;
};
/// The id of a new book is in use.
struct IdTaken {
    bool operator==(const IdTaken&) const = default;
};
/// The first catalogue is not loaded completely, or a recovered group waits for ContinueOrders.
struct NotReady {
    bool operator==(const NotReady&) const = default;
};
/// The memory for remembered outcomes is full, so the request was not decided.
struct MemoryFull {
    bool operator==(const MemoryFull&) const = default;
};
/// The book's change number is not an expected one. Nothing changed; the key can be used again.
struct ConditionFailed {
    std::uint64_t change_number = 0; ///< the book's current one

    bool operator==(const ConditionFailed&) const = default;
};

using CatalogOutcome =
    std::variant<Done, Sold, AlreadySold, OutOfStock, UnknownItem, KeyReused, Updated, UpdateRefused, IdTaken,
                 InvalidCommand, NotReady, MemoryFull, ConditionFailed, TotalChanged>;
using OrderOutcome = std::variant<Done, InvalidCommand>;

// ---- Encoding ----

std::string encode(const CatalogCommand& command);
std::string encode(const CatalogOutcome& outcome);
std::string encode(const OrderCommand& command);
std::string encode(const OrderOutcome& outcome);

/// Errc::corrupt for bytes that encode() does not produce. Uses at most a small multiple of the input's size
/// in memory, whatever lengths the input claims.
base::result<CatalogCommand> decode_catalog_command(std::string_view bytes);
base::result<CatalogOutcome> decode_catalog_outcome(std::string_view bytes);
base::result<OrderCommand> decode_order_command(std::string_view bytes);
base::result<OrderOutcome> decode_order_outcome(std::string_view bytes);

} // namespace bookstore::shop
