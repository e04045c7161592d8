#pragma once
/// \file
/// The rows that both groups store, and the text form of a purchase's lines, of a remembered change, of a set
/// of orders and of a hashed key. CatalogState and OrderState document the tables.

#include <bookstore/platform/record/table.hpp>
#include <bookstore/shop/commands.hpp>

namespace bookstore::shop {

/// A sale in the catalog, or an order.
struct SaleRow {
    OrderNumber number{};
    std::string key;
    base::WallTime at{};
    std::int64_t total = 0;
    std::string lines;
    std::int64_t shipping = 0, tax_on_top = 0;
    static constexpr auto fields() {
        return list(field("number", &SaleRow::number, {.min = 1}), field("key", &SaleRow::key),
                    field("at", &SaleRow::at), field("total", &SaleRow::total),
                    field("lines", &SaleRow::lines, {.free_text = true}),
                    field("shipping", &SaleRow::shipping, {.since = 8}),
                    field("tax_on_top", &SaleRow::tax_on_top, {.since = 11}));
    }

    static SaleRow of(const Order& order);
    /// Throws std::runtime_error when the row is invalid.
    Order order() const;
};

/// The catalog's table `shop`.
struct ShopRow {
    enum class Open : std::uint8_t { no, yes, waiting };

    std::uint64_t parts = 0;
    Open open = Open::no;
    OrderNumber orders{};
    std::uint64_t outcomes = 0;
    std::uint64_t changes = 0;
    std::uint64_t memory = 0;
    bool hash_keys = false;
    bool quoted_keys = false;
    std::uint64_t shop_id = 0;
    EntryNumber shop_id_after{};
    std::optional<OrderNumber> age_sales;
    std::optional<std::uint64_t> age_outcomes, age_seconds;
    EntryNumber age_entries{};
    std::int64_t noted_ms = 0, pause_seconds = 0;
    EntryNumber noted_restore{};
    bool journal = false;
    EntryNumber confirmed{}, forgotten{}, restored{};
    std::uint64_t confirmed_hash = 0;
    ItemId opening{};
    std::uint64_t opening_change = 0;
    std::uint64_t descriptions_digest = 0;
    EntryNumber dropped{};
    EntryNumber invoice_restore{};
    std::int64_t invoice_year = 0, invoice_count = 0;
    bool invoices_by_year = false;
    EntryNumber packed_from{};
    ItemId conditions_from{};
    bool level_12 = false, knows_awaited = false, level_13 = false, level_14 = false, level_15 = false;
    EntryNumber cards_held{}; ///< the number of the entry gift_cards.held; 0: no card is held

    static constexpr std::int64_t age_seconds_max = 1ll << 32; ///< 136 years; fits into a base::Duration

    static constexpr auto fields() {
        using S = ShopRow;
        constexpr record::Rules counter{.min = 1, .max = change_number_max}, flag{.min = 1, .max = 1};
        constexpr record::Rules aged{.min = 0, .max = change_number_max};
        return list(
            field("parts", &S::parts, counter), field("open", &S::open, {.min = 1, .max = 2}),
            field("orders", &S::orders, counter), field("outcomes", &S::outcomes, counter),
            field("changes", &S::changes, counter), field("memory", &S::memory, {.min = 1}),
            field("hash_keys", &S::hash_keys, flag), field("quoted_keys", &S::quoted_keys, flag),
            field("shop_id", &S::shop_id), field("shop_id_after", &S::shop_id_after),
            field("age_sales", &S::age_sales, aged), field("age_outcomes", &S::age_outcomes, aged),
            field("age_seconds", &S::age_seconds, {.min = 0, .max = age_seconds_max}),
            field("noted_ms", &S::noted_ms, counter), field("noted_restore", &S::noted_restore, counter),
            field("pause_seconds", &S::pause_seconds, {.min = 1, .max = age_seconds_max}),
            field("age_entries", &S::age_entries, counter), field("journal", &S::journal, flag),
            field("confirmed", &S::confirmed, counter), field("confirmed_hash", &S::confirmed_hash),
            field("forgotten", &S::forgotten, counter), field("restored", &S::restored, counter),
            field("opening", &S::opening, item_rules), field("opening_change", &S::opening_change, counter),
            field("descriptions_digest", &S::descriptions_digest), field("dropped", &S::dropped, counter),
            field("invoice_restore", &S::invoice_restore, counter),
            field("invoice_year", &S::invoice_year, counter),
            field("invoice_count", &S::invoice_count, counter),
            field("invoices_by_year", &S::invoices_by_year, flag),
            field("packed_from", &S::packed_from, counter),
            field("conditions_from", &S::conditions_from, item_rules),
            field("release_0_4", &S::level_12, flag), field("knows_awaited", &S::knows_awaited, flag),
            field("level_13", &S::level_13, flag), field("level_14", &S::level_14, flag),
            field("level_15", &S::level_15, flag), field("cards_held", &S::cards_held, counter));
    }

    std::uint64_t memory_max() const { return memory == 0 ? 1u << 30 : memory; }
    std::uint64_t rules_level() const {
        if (level_15) return 15;
        if (level_14) return 14;
        if (level_13) return 13;
        return level_12 ? 12 : packed_from != EntryNumber{} ? 11 : 10;
    }
    /// Whether the rules of level 11 apply to this entry.
    bool packs(EntryNumber entry) const { return packed_from != EntryNumber{} && entry >= packed_from; }
};

/// `book` with the copies, cost and version of `numbers`.
inline Book with_numbers_of(Book book, const Book& numbers) {
    book.stock = numbers.stock;
    book.reserved = numbers.reserved;
    book.orderable = numbers.orderable;
    book.waiting = numbers.waiting;
    book.cost = numbers.cost;
    book.change_number = numbers.change_number;
    return book;
}

// ---- Text forms ----
//
// A purchase has one line of text for each of its lines. Titles have no control characters, so nothing needs
// escaping:
//     sold       "<item> x <quantity> @ <cost> <title>"
//     refused    "<item> x <quantity>", then ", <stock> left" for an item with insufficient stock, or
//                ", unknown" for an item that does not exist; or in each line " @ <cost>" when the total had
//                changed, and from level 13 on " of <total>" at the end of the first line
// A change, or any other refusal of a checkout or a purchase, is one line. It begins with "request <hash>: "
// and continues with one of:
//     made       "<item> x <stock> @ <cost>, version <change number>", then perhaps ", reserved <copies>"
//     refused    the same with ", refused", or "<item> unknown", or "id taken"
//     any other  "bytes <its encoding in hexadecimal>"
// A set of orders is the list of its ranges, "1-1204 1207-1207".
// The hash of an idempotency key is "hash <number>". No idempotency key has a space.

struct KeyHash {
    std::uint64_t value = 0;
};

/// A line of a refused purchase, with the reason if this line caused the refusal.
struct RefusedLine {
    Line line;
    std::optional<std::int64_t> left = {};  ///< the stock, if it was insufficient
    bool unknown = false;                   ///< the item did not exist
    std::optional<std::int64_t> cost = {};  ///< of one copy, if the total was not the expected one
    std::optional<std::int64_t> total = {}; ///< TotalChanged::total, in the first line
};

/// Outcome of a change that had an idempotency key.
struct RememberedChange {
    std::uint64_t request = 0; ///< hash of the request
    CatalogOutcome outcome;    ///< of its books, only the numbers are kept
};

std::string to_text(const std::vector<SoldLine>& lines);
std::string to_text(const std::vector<RefusedLine>& lines);
std::string to_text(const RememberedChange& change);
std::string to_text(const std::vector<OrderRange>& ranges);
std::string to_text(KeyHash hash);

/// Return nothing when `text` is not exactly what to_text() produces.
std::optional<std::vector<SoldLine>> parse_sold_lines(std::string_view text);
std::optional<std::vector<RefusedLine>> parse_refused_lines(std::string_view text);
std::optional<RememberedChange> parse_change(std::string_view text);
std::optional<std::vector<OrderRange>> parse_ranges(std::string_view text);
std::optional<KeyHash> parse_key_hash(std::string_view text);

/// Settings or staff as an entry has left them.
template <typename T>
struct Versioned {
    EntryNumber entry{};
    T value{};
    static constexpr auto fields() {
        return list(field("entry", &Versioned::entry, {.min = 1}), field("value", &Versioned::value));
    }
};

} // namespace bookstore::shop
