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

// ---- Documents ----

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
    // These describe the book's last delivery. The frontend derives `last_delivery` from `delivered_at`.
    base::WallTime delivered_at{};
    std::string last_delivery = {}, reason = {};
    std::optional<std::int64_t> purchase_price = {};
    static constexpr auto fields() {
        using L = SupplierReturnLine;
        return list(field("item", &L::item), field("title", &L::title),
                    field("isbn", &L::isbn, may_be_absent), field("quantity", &L::quantity), &L::delivered_at,
                    field("last_delivery", &L::last_delivery, may_be_absent),
                    field("reason", &L::reason, may_be_absent),
                    field("purchase_price", &L::purchase_price, may_be_absent));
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

/// GET /v1/suppliers.
struct Suppliers {
    static constexpr std::size_t count_max = 1'000;

    std::vector<std::string> names;
    static constexpr auto fields() { return list(field("suppliers", &Suppliers::names)); }
};

namespace method {
// Order servers answer nothing while `ledger.db` catches up; the caller asks again.
inline constexpr Method<ReadValues, std::optional<ValuePage>> read_values{0x206a, Callee::orders};
inline constexpr Method<shop::EntryNumber, std::optional<SupplierReturn>> read_supplier_return{
    0x206b, Callee::orders};
inline constexpr Method<NoRequest, std::optional<Suppliers>> read_suppliers{0x206c, Callee::orders};
} // namespace method

} // namespace bookstore::roles
