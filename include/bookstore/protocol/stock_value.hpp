#pragma once

/// \file
/// The messages and documents about the value of the stock, margins, and returns to suppliers. They need
/// level 14 (docs/use/stock-value.md).

#include <bookstore/protocol/methods.hpp>

namespace bookstore::roles {

/// Values and their sums stop at this amount, which JSON readers still represent exactly.
inline constexpr std::int64_t value_max = (std::int64_t{1} << 53) - 1;

/// Sums over copies in stock, or sold. `copies`, `value` and `sales` omit copies without a known value.
struct ValueFigures {
    std::int64_t copies = 0, value = 0, sales = 0, copies_without_value = 0;
    static constexpr auto fields() {
        using F = ValueFigures;
        return list(&F::copies, &F::value, &F::sales, &F::copies_without_value);
    }
    bool operator==(const ValueFigures&) const = default;

    void add(const ValueFigures& more) {
        for (const auto figure : {&ValueFigures::copies, &ValueFigures::value, &ValueFigures::sales,
                                  &ValueFigures::copies_without_value})
            this->*figure = std::clamp(this->*figure + more.*figure, -value_max, value_max);
    }
};

/// The sort key of a report's row. A page continues after such a position.
struct RowPosition {
    std::int64_t rank = 0; ///< the value or the margin, negated; 0 unless ReadValues::ranked
    std::int64_t key = 0;  ///< the item, the lowest item of a topic or supplier, or the index of a day
    static constexpr auto fields() { return list(&RowPosition::rank, &RowPosition::key); }
    auto operator<=>(const RowPosition&) const = default;
};

/// Asks for a page of the stock report or the margin report. Linearizable.
struct ReadValues {
    static constexpr std::size_t rows_max = 20'000, text_bytes_max = 4'000'000; ///< of a page
    /// Of a page in JSON. It is large, because each page reads all books for its total.
    static constexpr std::size_t shown_rows_max = 10'000;

    std::string by = {}; ///< groups margins by book, topic, supplier or day; empty: the stock report
    std::vector<base::WallTime> day_starts = {}; ///< margins: each day's start, then the last day's end
    bool with_tests = false;                     ///< margins: include test orders
    base::WallTime until{INT64_MAX}, unsold_since{INT64_MAX}; ///< stock report only
    std::optional<std::string> topic = {}, supplier = {};     ///< stock report only
    bool ranked = false;                                      ///< the largest value or margin comes first
    bool with_total = true;                                   ///< false saves time unless `ranked` is set
    RowPosition after = {INT64_MIN, 0};
    std::uint64_t limit = rows_max;
    static constexpr auto fields() {
        using R = ReadValues;
        return list(&R::by, &R::day_starts, &R::with_tests, &R::until, &R::unsold_since, &R::topic,
                    &R::supplier, &R::ranked, &R::with_total, &R::after, &R::limit);
    }
    bool decodable() const {
        return limit >= 1 && limit <= rows_max && (by.empty() || day_starts.size() >= 2) &&
               std::ranges::is_sorted(day_starts);
    }
};

struct ValueRow {
    RowPosition position;
    ValueFigures figures;
    base::WallTime last_sale{}, last_delivery{};                  ///< stock report only; 0: none
    std::string title = {}, isbn = {}, topic = {}, supplier = {}; ///< of the item in `position`, as it is now
    static constexpr auto fields() {
        using R = ValueRow;
        return list(&R::position, &R::figures, &R::last_sale, &R::last_delivery, &R::title, &R::isbn,
                    &R::topic, &R::supplier);
    }
};

struct ValuePage {
    std::vector<ValueRow> rows = {};
    ValueFigures total = {};
    bool has_more = false;
    static constexpr auto fields() { return list(&ValuePage::rows, &ValuePage::total, &ValuePage::has_more); }
};

/// The changes of the stock's value, each with its sign.
struct StockMovements {
    using Kind = std::int64_t StockMovements::*;

    std::int64_t bought = 0, sold = 0, sent_back = 0, counted = 0, revalued = 0;
    static constexpr auto fields() {
        using M = StockMovements;
        return list(field("bought", &M::bought), field("sold", &M::sold), field("sent_back", &M::sent_back),
                    field("counted", &M::counted), field("revalued", &M::revalued));
    }
    bool operator==(const StockMovements&) const = default;

    static constexpr std::array<Kind, 5> kinds() {
        using M = StockMovements;
        return {&M::bought, &M::sold, &M::sent_back, &M::counted, &M::revalued};
    }
    void add(Kind kind, std::int64_t value) {
        this->*kind = std::clamp(this->*kind + value, -value_max, value_max);
    }
    void add(const StockMovements& more) {
        for (const Kind kind : kinds())
            add(kind, more.*kind);
    }
    std::int64_t sum() const { return bought + sold + sent_back + counted + revalued; }
};

/// Asks for the stock movements of a period, which includes `from` and excludes `until`. Linearizable.
struct ReadMovements {
    base::WallTime from{}, until{};
    static constexpr auto fields() { return list(&ReadMovements::from, &ReadMovements::until); }
};

/// Asks for a page of returns, newest first.
struct ReadReturns {
    shop::EntryNumber after{}; ///< 0: from the newest one on
    std::uint64_t limit = base::limits::page_books_default;
    static constexpr auto fields() { return list(&ReadReturns::after, &ReadReturns::limit); }
    bool decodable() const { return limit >= 1 && limit <= base::limits::page_books_max; }
};

/// The answer of find_unknown_deliveries keeps only the lines whose `delivery` did not deliver their book.
struct SentBackLines {
    std::vector<shop::SentBackLine> lines;
    static constexpr auto fields() { return list(&SentBackLines::lines); }
};

// ---- Documents ----

/// GET /v1/reports/stock-movements. The frontend sets the days and the currency.
struct MovementReport : StockMovements {
    std::string from = {}, to = {}, currency = {};
    std::int64_t decimals = 0, opening = 0, closing = 0;
    static constexpr auto fields() {
        using R = MovementReport;
        return list(field("from", &R::from), field("to", &R::to), field("currency", &R::currency),
                    field("decimals", &R::decimals), field("opening", &R::opening)) +
               StockMovements::fields() + list(field("closing", &R::closing));
    }
};

struct BookDelivery {
    shop::EntryNumber delivery{};
    base::WallTime at{};
    std::int64_t copies = 0;
    std::optional<std::int64_t> price = {}, total = {}; ///< per copy, and for all copies
    std::string reason = {}, day = {};
    static constexpr auto fields() {
        using D = BookDelivery;
        return list(field("delivery", &D::delivery), &D::at, field("day", &D::day),
                    field("copies", &D::copies), field("price", &D::price, may_be_absent),
                    field("total", &D::total, may_be_absent), field("reason", &D::reason, may_be_absent));
    }
};

/// GET /v1/books/{id}/deliveries, newest first. The frontend sets the days and the currency.
struct BookDeliveries {
    static constexpr std::size_t count_max = 20;

    shop::ItemId item{}; ///< 0: there is no such book
    std::string currency = {};
    std::int64_t decimals = 0;
    std::vector<BookDelivery> deliveries = {};
    static constexpr auto fields() {
        using D = BookDeliveries;
        return list(field("item", &D::item), field("currency", &D::currency), field("decimals", &D::decimals),
                    field("deliveries", &D::deliveries));
    }
};

struct StockRow {
    shop::ItemId item{};
    std::string title, isbn, topic, supplier;
    std::int64_t copies = 0;
    std::optional<std::int64_t> value;
    std::string last_sale, last_delivery; ///< calendar days
    static constexpr auto fields() {
        using R = StockRow;
        return list(field("item", &R::item), field("title", &R::title),
                    field("isbn", &R::isbn, may_be_absent), field("topic", &R::topic),
                    field("supplier", &R::supplier, may_be_absent), field("copies", &R::copies),
                    field("value", &R::value, may_be_absent),
                    field("last_sale", &R::last_sale, may_be_absent),
                    field("last_delivery", &R::last_delivery, may_be_absent));
    }
};

struct StockTotal {
    std::int64_t copies = 0, value = 0, copies_without_value = 0; ///< `copies` includes those without value
    static constexpr auto fields() {
        using T = StockTotal;
        return list(field("copies", &T::copies), field("value", &T::value),
                    field("copies_without_value", &T::copies_without_value));
    }
    bool operator==(const StockTotal&) const = default;
};

/// The members that both reports have.
template <typename Row, typename Total>
struct ReportPage {
    std::string currency = {};
    std::int64_t decimals = 0;
    std::vector<Row> rows = {};
    Total total = {};
    std::optional<std::string> next = {};
    static constexpr auto fields() {
        using R = ReportPage;
        return list(field("currency", &R::currency), field("decimals", &R::decimals), field("rows", &R::rows),
                    field("total", &R::total), field("next", &R::next));
    }
};

/// GET /v1/reports/stock.
struct StockReport : ReportPage<StockRow, StockTotal> {
    std::string at = {};
    static constexpr auto fields() { return list(field("at", &StockReport::at)) + ReportPage::fields(); }
};

struct Margin {
    std::int64_t copies = 0, sales = 0, purchase_value = 0, margin = 0, copies_without_value = 0;
    static constexpr auto fields() {
        using M = Margin;
        return list(field("copies", &M::copies), field("sales", &M::sales),
                    field("purchase_value", &M::purchase_value), field("margin", &M::margin),
                    field("copies_without_value", &M::copies_without_value));
    }
    bool operator==(const Margin&) const = default;
};

struct MarginRow : Margin {
    shop::ItemId item{};
    std::string title = {}, topic = {}, supplier = {}, day = {};
    static constexpr auto fields() {
        using R = MarginRow;
        return list(field("item", &R::item, may_be_absent), field("title", &R::title, may_be_absent),
                    field("topic", &R::topic, may_be_absent), field("supplier", &R::supplier, may_be_absent),
                    field("day", &R::day, may_be_absent)) +
               Margin::fields();
    }
    /// At most one of these four texts is set.
    std::string name() const { return title + topic + supplier + day; }
};

/// GET /v1/reports/margins.
struct MarginReport : ReportPage<MarginRow, Margin> {
    std::string from = {}, to = {}, by = {};
    static constexpr auto fields() {
        using R = MarginReport;
        return list(field("from", &R::from), field("to", &R::to), field("by", &R::by)) + ReportPage::fields();
    }
};

struct SupplierReturnLine {
    shop::ItemId item{};
    std::int64_t quantity = 0;
    std::string title = {}, isbn = {};
    // These describe the delivery that is credited. The frontend derives `last_delivery` from `delivered_at`.
    base::WallTime delivered_at{};
    std::string last_delivery = {}, reason = {};
    std::optional<std::int64_t> purchase_price = {};
    shop::EntryNumber delivery{};
    std::optional<std::int64_t> credit = {}; ///< only if the delivery has a line total
    static constexpr auto fields() {
        using L = SupplierReturnLine;
        return list(field("item", &L::item), field("title", &L::title),
                    field("isbn", &L::isbn, may_be_absent), field("quantity", &L::quantity), &L::delivered_at,
                    field("last_delivery", &L::last_delivery, may_be_absent),
                    field("reason", &L::reason, may_be_absent),
                    field("purchase_price", &L::purchase_price, may_be_absent),
                    field("delivery", &L::delivery, record::optional_since(15)),
                    field("credit", &L::credit, record::optional_since(15)));
    }
};

/// GET /v1/supplier-returns/{number}. The frontend sets `day`, `currency` and `decimals`.
struct SupplierReturn {
    shop::EntryNumber number{}; ///< 0: there is no such return
    base::WallTime at{};
    std::string supplier = {}, reason = {}, by = {}, day = {}, currency = {};
    std::int64_t decimals = 0;
    std::vector<SupplierReturnLine> lines = {};
    std::int64_t credit = 0, copies_without_price = 0;
    static constexpr auto fields() {
        using R = SupplierReturn;
        return list(field("number", &R::number), &R::at, field("day", &R::day),
                    field("supplier", &R::supplier, may_be_absent),
                    field("reason", &R::reason, may_be_absent), field("by", &R::by, may_be_absent),
                    field("currency", &R::currency), field("decimals", &R::decimals),
                    field("lines", &R::lines), field("credit", &R::credit),
                    field("copies_without_price", &R::copies_without_price));
    }
};

/// A return without its lines.
struct ListedReturn {
    shop::EntryNumber number{};
    base::WallTime at{};
    std::string supplier = {}, reason = {}, by = {};
    std::int64_t credit = 0, copies_without_price = 0, copies = 0;
    std::string day = {};
    static constexpr auto fields() {
        using R = ListedReturn;
        return list(field("number", &R::number), &R::at, field("day", &R::day),
                    field("supplier", &R::supplier, may_be_absent),
                    field("reason", &R::reason, may_be_absent), field("by", &R::by, may_be_absent),
                    field("copies", &R::copies), field("credit", &R::credit),
                    field("copies_without_price", &R::copies_without_price));
    }
};

/// GET /v1/supplier-returns. The frontend sets the days and the currency.
struct ReturnPage {
    std::string currency = {};
    std::int64_t decimals = 0;
    std::vector<ListedReturn> returns = {};
    std::optional<shop::EntryNumber> next = {};
    static constexpr auto fields() {
        using P = ReturnPage;
        return list(field("currency", &P::currency), field("decimals", &P::decimals),
                    field("supplier_returns", &P::returns), field("next", &P::next));
    }
};

/// GET /v1/suppliers.
struct Suppliers {
    static constexpr std::size_t count_max = 1'000;

    std::vector<std::string> names;
    static constexpr auto fields() { return list(field("suppliers", &Suppliers::names)); }
};

namespace method {
// Order servers return nullopt while `ledger.db` catches up; the caller asks again.
inline constexpr Method<ReadValues, std::optional<ValuePage>> read_values{0x206a, Callee::orders};
inline constexpr Method<shop::EntryNumber, std::optional<SupplierReturn>> read_supplier_return{
    0x206b, Callee::orders};
inline constexpr Method<NoRequest, std::optional<Suppliers>> read_suppliers{0x206c, Callee::orders};
// These need level 15.
inline constexpr Method<ReadMovements, std::optional<MovementReport>> read_movements{0x2073, Callee::orders};
inline constexpr Method<shop::ItemId, std::optional<BookDeliveries>> read_deliveries{0x2074, Callee::orders};
inline constexpr Method<ReadReturns, std::optional<ReturnPage>> read_returns{0x2075, Callee::orders};
inline constexpr Method<SentBackLines, std::optional<SentBackLines>> find_unknown_deliveries{0x2076,
                                                                                             Callee::orders};
} // namespace method

} // namespace bookstore::roles
