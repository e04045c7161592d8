#pragma once

/// \file
/// The answers to the commands of commands.hpp. Alternatives of the variants are only ever appended.

#include <variant>

#include <bookstore/shop/journal.hpp>

namespace bookstore::shop {

/// How the API reports an outcome that changed nothing: see http::problem().
struct Refusal {
    int status = 0;
    std::string_view type;
    std::string detail;
};

struct Done {
    static constexpr auto fields() { return list(); }
    bool operator==(const Done&) const = default;
};
/// An unknown command, or one that its proposer should have refused. Nothing changed.
struct InvalidCommand {
    static constexpr auto fields() { return list(); }
    bool operator==(const InvalidCommand&) const = default;
};
/// The key belongs to another purchase or change.
struct KeyReused {
    static constexpr auto fields() { return list(); }
    bool operator==(const KeyReused&) const = default;
    Refusal refusal() const {
        return {422, "key-reused", "This Idempotency-Key was used for another request. Use a new key."};
    }
};

/// All lines were taken. Repetitions with the same key return the same outcome, until the order is recorded.
struct Sold {
    OrderNumber number{}; ///< of the order that this becomes
    std::vector<SoldLine> lines;
    std::int64_t total = 0;
    base::WallTime at{};
    EntryNumber entry{}; ///< 0: there is no journal yet, so the caller records the order
    static constexpr auto fields() {
        return list(&Sold::number, field(&Sold::lines, lines_rules), &Sold::total, &Sold::at,
                    field(&Sold::entry, {.since = journal_level}));
    }

    bool operator==(const Sold&) const = default;
};
/// The key was used for a sale whose order is recorded, or that has the key in its other form. The caller has
/// to compare key, lines and total with the order.
struct AlreadySold {
    OrderNumber number{};
    static constexpr auto fields() { return list(&AlreadySold::number); }

    bool operator==(const AlreadySold&) const = default;
};
struct Shortage {
    ItemId item{};
    std::int64_t stock = 0;
    static constexpr auto fields() {
        return list(field("item", &Shortage::item), field("stock", &Shortage::stock));
    }
    auto operator<=>(const Shortage&) const = default;
};
/// Nothing was taken. Lists the items with insufficient stock, in the order of the lines. Repetitions with
/// the same key return the same outcome, even after a delivery.
struct OutOfStock {
    std::vector<Shortage> items;
    static constexpr auto fields() { return list(field("short", &OutOfStock::items, lines_rules)); }

    bool operator==(const OutOfStock&) const = default;
    Refusal refusal() const {
        return {409, "out-of-stock", "Not enough copies in stock; nothing was taken."};
    }
};
/// Names the first such line. Remembered like OutOfStock: otherwise an earlier attempt that arrives late
/// could still sell to a buyer who was told that the item does not exist.
struct UnknownItem {
    ItemId item{};
    static constexpr auto fields() { return list(&UnknownItem::item); }

    bool operator==(const UnknownItem&) const = default;
    Refusal refusal() const {
        return {404, "unknown-item", "There is no item " + std::to_string(number(item)) + "."};
    }
};
/// Nothing was taken: the lines cost another total than SellAtTotal named. Remembered like OutOfStock,
/// because the price may change back before a late attempt arrives.
struct TotalChanged {
    std::vector<SoldLine> lines; ///< with the prices at that time
    static constexpr auto fields() { return list(field("lines", &TotalChanged::lines, lines_rules)); }

    bool operator==(const TotalChanged&) const = default;
    Refusal refusal() const {
        return {409, "total-changed",
                "The total is " + std::to_string(total_of(lines)) +
                    ", not the expected one; nothing was bought. To buy at this total, use a new "
                    "Idempotency-Key."};
    }
};
/// The book after the change.
struct Updated {
    Book book;
    static constexpr auto fields() { return list(&Updated::book); }

    bool operator==(const Updated&) const = default;
};
/// Nothing changed: the stock would become negative, or an amount too large.
struct UpdateRefused {
    Book book;
    static constexpr auto fields() { return list(&UpdateRefused::book); }

    bool operator==(const UpdateRefused&) const = default;
    Refusal refusal() const {
        return {409, "update-refused",
                "The stock, " + std::to_string(book.stock) + ", would fall below zero or grow beyond " +
                    std::to_string(amount_max) + "; nothing was changed."};
    }
};
/// The id of a new book is in use.
struct IdTaken {
    static constexpr auto fields() { return list(); }
    bool operator==(const IdTaken&) const = default;
    Refusal refusal() const {
        return {409, "id-taken", "There is a book with this id already. Without an id it gets the next one."};
    }
};
/// The first catalogue is not loaded completely, or a recovered group waits for the order group.
struct NotReady {
    static constexpr auto fields() { return list(); }
    bool operator==(const NotReady&) const = default;
    Refusal refusal() const { return {503, "", "The shop is not open yet."}; }
};
/// The memory for remembered outcomes or for waiting entries is full, so the request was not decided.
struct MemoryFull {
    static constexpr auto fields() { return list(); }
    bool operator==(const MemoryFull&) const = default;
    Refusal refusal() const {
        return {503, "",
                "Too many changes with an Idempotency-Key are remembered, or too many wait for the order "
                "servers; nothing was changed. Send it later."};
    }
};
/// The book's change number is not an expected one. Nothing changed; the key can be used again.
struct ConditionFailed {
    std::uint64_t change_number = 0; ///< the book's current one
    static constexpr auto fields() { return list(&ConditionFailed::change_number); }

    bool operator==(const ConditionFailed&) const = default;
    Refusal refusal() const {
        return {412, "version-mismatch",
                "The book is at version " + std::to_string(change_number) +
                    ", which If-Match or If-None-Match rules out; nothing was changed. Read the book again."};
    }
};

using CatalogOutcome =
    std::variant<Done, Sold, AlreadySold, OutOfStock, UnknownItem, KeyReused, Updated, UpdateRefused, IdTaken,
                 InvalidCommand, NotReady, MemoryFull, ConditionFailed, TotalChanged>;
using OrderOutcome = std::variant<Done, InvalidCommand>;

} // namespace bookstore::shop
