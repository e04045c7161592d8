#include "bookstorectl/legacy/old_state.hpp"

#include <algorithm>
#include <array>
#include <stdexcept>
#include <utility>

#include <bookstore/shop/order_state.hpp>

#include "shop/rows.hpp"

namespace bookstore::legacy {
namespace {

using base::ByteReader;
using base::Column;

constexpr auto integer = base::ColumnType::integer, text = base::ColumnType::text;

constexpr std::array books_columns{
    Column{"id", integer},    Column{"title", text},   Column{"topic", text},      Column{"cost", integer},
    Column{"stock", integer}, Column{"sold", integer}, Column{"received", integer}};
constexpr std::array sales_columns{Column{"number", integer}, Column{"key", text},
                                   Column{"at", integer},     Column{"state", text},
                                   Column{"total", integer},  Column{"lines", text}};
constexpr std::array counters_columns{Column{"name", text}, Column{"value", integer}};
constexpr std::array orders_columns{Column{"number", integer},  Column{"key", text},
                                    Column{"at", integer},      Column{"total", integer},
                                    Column{"settled", integer}, Column{"lines", text}};

constexpr std::array catalog_tables{base::Table{"books", books_columns}, base::Table{"sales", sales_columns},
                                    base::Table{"shop", counters_columns}};
constexpr std::array order_tables{base::Table{"orders", orders_columns}};
constexpr std::uint8_t books_table = 0, sales_table = 1, counters_table = 2, orders_table = 0;

/// The first byte of a command.
constexpr std::uint8_t stock_command = 1, sell_command = 2, update_command = 3, add_book_command = 4,
                       settle_command = 5, forget_sales_command = 7;
constexpr std::uint8_t record_command = 1, settled_command = 2; ///< of the order group

constexpr std::int64_t counter_max = std::int64_t{1} << 62; ///< no log makes such a counter overflow

shop::Book read_book(ByteReader& in) {
    return {shop::ItemId{in.varint()}, std::string(in.string()), std::string(in.string()), in.zigzag(),
            in.zigzag()};
}

std::vector<std::string> read_keys(ByteReader& in) {
    std::vector<std::string> keys(in.count());
    for (std::string& key : keys)
        key = in.string();
    return keys;
}

bool is_amount(std::int64_t amount) {
    return amount >= 0 && amount <= shop::amount_max;
}

/// Throws unless `sale` can be an order.
void check_sale(const std::string& key, const OldPurchase& sale) {
    shop::OrderState::order_of({sale.number, key, sale.at, sale.total, sale.lines});
}

bool is_refusal(std::string_view stored) {
    const auto lines = shop::parse_refused_lines(stored);
    if (!lines) return false;
    std::vector<shop::Line> asked;
    asked.reserve(lines->size());
    for (const shop::RefusedLine& refused : *lines)
        asked.push_back(refused.line);
    const auto is_reason = [](const shop::RefusedLine& line) { return line.unknown || line.left; };
    return !shop::problem_with(asked) && std::ranges::any_of(*lines, is_reason);
}

std::string_view state_of(const OldPurchase& sale) {
    if (sale.refused) return "refused";
    return sale.settled ? "settled" : "sold";
}

} // namespace

void OldState::apply_entry(std::string_view payload) {
    ByteReader in(payload);
    for (std::size_t left = in.count(); left > 0; --left) {
        ByteReader command(in.string());
        apply(command);
        if (!command.complete()) throw std::runtime_error("a command is unknown or invalid");
    }
    if (!in.complete()) throw std::runtime_error("it is not a list of commands");
}

std::vector<const OldPurchases::value_type*> by_number(const OldPurchases& purchases) {
    std::vector<const OldPurchases::value_type*> sorted;
    sorted.reserve(purchases.size());
    for (const auto& purchase : purchases)
        sorted.push_back(&purchase);
    std::ranges::sort(sorted, {}, [](const auto* purchase) { return purchase->second.number; });
    return sorted;
}

// ---- The catalog's commands ----

void OldCatalog::apply(ByteReader& command) {
    switch (command.u8()) {
    case stock_command:
        return stock(command);
    case sell_command:
        return sell(command);
    case update_command:
        return update(command);
    case add_book_command:
        return add_book(command);
    case settle_command:
        for (const std::string& key : read_keys(command))
            if (const auto sale = sales_.find(key); sale != sales_.end() && !sale->second.refused)
                sale->second.settled = true;
        return;
    case forget_sales_command:
        for (const std::string& key : read_keys(command))
            if (const auto sale = sales_.find(key); sale != sales_.end() && state_of(sale->second) != "sold")
                sales_.erase(sale);
        return;
    default:
        command.fail();
    }
}

bool OldCatalog::can_add(const shop::Book& book) const {
    return number(book.id) >= 1 && number(book.id) <= shop::item_number_max && !record::check(book) &&
           !books_.contains(book.id);
}

void OldCatalog::stock(ByteReader& command) {
    constexpr std::size_t book_bytes_min = 5;
    const std::uint64_t part = command.varint();
    const bool last = command.boolean();
    std::map<shop::ItemId, OldBook> added;
    bool valid = true;
    for (std::size_t left = command.count(book_bytes_min); left > 0; --left) {
        const shop::Book book = read_book(command);
        valid = valid && can_add(book) && added.emplace(book.id, OldBook{book}).second;
    }
    if (open_ || part != static_cast<std::uint64_t>(parts_) || !valid) return;
    books_.merge(added);
    ++parts_;
    open_ = last;
}

void OldCatalog::sell(ByteReader& command) {
    const std::string key(command.string());
    std::vector<shop::Line> lines(command.count(2));
    for (shop::Line& line : lines)
        line = {shop::ItemId{command.varint()}, command.zigzag()};
    const std::int64_t at = command.zigzag();
    if (!open_ || !shop::is_idempotency_key(key) || problem_with(lines) || sales_.contains(key)) return;
    OldPurchase sale = decide(lines);
    sale.number = ++last_sale_;
    sale.at = at;
    sales_.emplace(key, std::move(sale));
}

/// Takes all lines from stock, or none. A refusal names the first unknown item, or else all short ones.
OldPurchase OldCatalog::decide(const std::vector<shop::Line>& lines) {
    const auto unknown =
        std::ranges::find_if(lines, [this](const shop::Line& line) { return !books_.contains(line.item); });
    OldPurchase sale;
    std::vector<shop::RefusedLine> reasons;
    for (const shop::Line& line : lines) {
        shop::RefusedLine& reason = reasons.emplace_back(shop::RefusedLine{line});
        if (unknown != lines.end())
            reason.unknown = line.item == unknown->item;
        else if (const std::int64_t left = books_.at(line.item).book.stock; left < line.quantity)
            reason.left = left;
        sale.refused = sale.refused || reason.unknown || reason.left;
    }
    if (sale.refused) {
        sale.lines = to_text(reasons);
        return sale;
    }
    std::vector<shop::SoldLine> sold;
    for (const shop::Line& line : lines) {
        OldBook& from = books_.at(line.item);
        from.book.stock -= line.quantity;
        from.sold += line.quantity;
        sold.push_back({line.item, from.book.title, line.quantity, from.book.cost});
    }
    sale.total = total_of(sold);
    sale.lines = to_text(sold);
    return sale;
}

void OldCatalog::update(ByteReader& command) {
    constexpr unsigned has_delta = 1, has_cost = 2;
    const auto found = books_.find(shop::ItemId{command.varint()});
    const unsigned present = command.u8();
    if (present > (has_delta | has_cost)) command.fail();
    const std::int64_t delta = (present & has_delta) != 0 ? command.zigzag() : 0;
    const std::int64_t cost = (present & has_cost) != 0 ? command.zigzag() : 0;
    if (!open_ || found == books_.end()) return;
    shop::Book& book = found->second.book;
    if (delta < -book.stock || delta > shop::amount_max - book.stock || !is_amount(cost)) return;
    book.stock += delta;
    if ((present & has_cost) != 0) book.cost = cost;
}

void OldCatalog::add_book(ByteReader& command) {
    shop::Book book = read_book(command);
    if (number(book.id) == 0) book.id = shop::ItemId{books_.empty() ? 1 : number(books_.rbegin()->first) + 1};
    if (open_ && can_add(book)) books_.emplace(book.id, OldBook{book});
}

// ---- The catalog's rows ----

std::span<const base::Table> OldCatalog::tables() const {
    return catalog_tables;
}

void OldCatalog::load(std::uint8_t table, const base::Row& row) {
    if (table == books_table) return load_book(row);
    if (table == sales_table) return load_sale(row);
    load_counter(row);
}

void OldCatalog::load_book(const base::Row& row) {
    record::RowReader in(catalog_tables[books_table], row);
    OldBook loaded{{shop::ItemId{in.number()}, in.text(), in.text(), in.integer(), in.integer()}};
    if (!can_add(loaded.book)) in.reject("or another column is invalid");
    loaded.sold = in.integer(0, counter_max);
    if (in.integer() != loaded.book.stock + loaded.sold) in.reject("is not stock + sold");
    books_.emplace_hint(books_.end(), loaded.book.id, loaded);
}

void OldCatalog::load_sale(const base::Row& row) {
    record::RowReader in(catalog_tables[sales_table], row);
    OldPurchase sale;
    last_sale_ = sale.number = in.integer(last_sale_ + 1, counter_max);
    const std::string& key = in.text();
    if (!shop::is_idempotency_key(key) || sales_.contains(key)) in.reject("is invalid or a duplicate");
    sale.at = in.integer();
    const std::string& state = in.text();
    sale.refused = state == "refused";
    sale.settled = state == "settled";
    if (state != state_of(sale)) in.reject("is not the state of a sale");
    sale.total = in.integer();
    sale.lines = in.text();
    if (!sale.refused)
        check_sale(key, sale);
    else if (!is_refusal(sale.lines))
        in.reject("is not a list of refused lines");
    sales_.emplace(key, std::move(sale));
}

void OldCatalog::load_counter(const base::Row& row) {
    record::RowReader in(catalog_tables[counters_table], row);
    const std::string& name = in.text();
    if (name == "parts")
        parts_ = in.integer(1, counter_max);
    else if (name == "open")
        open_ = in.integer(1, 1) == 1;
    else if (name == "sales")
        last_sale_ = in.integer(last_sale_, counter_max);
    else
        in.reject("is unknown");
}

std::uint64_t OldCatalog::digest() const {
    base::RowHasher hash;
    std::uint64_t sum = 0;
    for (const auto& [id, entry] : books_) {
        const shop::Book& book = entry.book;
        sum += hash(books_table, static_cast<std::int64_t>(number(id)), book.title, book.topic, book.cost,
                    book.stock, entry.sold, book.stock + entry.sold);
    }
    for (const auto& [key, sale] : sales_)
        sum += hash(sales_table, sale.number, key, sale.at, state_of(sale), sale.total, sale.lines);
    using Counter = std::pair<std::string_view, std::int64_t>;
    for (const auto& [name, value] :
         {Counter("parts", parts_), Counter("open", open_ ? 1 : 0), Counter("sales", last_sale_)})
        if (value > 0) sum += hash(counters_table, name, value);
    return sum;
}

// ---- Orders ----

bool OldOrders::record(const std::string& key, OldPurchase sale) {
    sale.number = static_cast<std::int64_t>(orders_.size()) + 1;
    check_sale(key, sale);
    return orders_.emplace(key, std::move(sale)).second;
}

void OldOrders::apply(ByteReader& command) {
    constexpr std::size_t line_bytes_min = 4;
    switch (command.u8()) {
    case record_command: {
        const std::string key(command.string());
        const std::int64_t at = command.zigzag();
        std::vector<shop::SoldLine> lines(command.count(line_bytes_min));
        for (shop::SoldLine& line : lines)
            line = {shop::ItemId{command.varint()}, std::string(command.string()), command.zigzag(),
                    command.zigzag()};
        record(key, {.at = at, .total = command.zigzag(), .lines = to_text(lines)});
        return;
    }
    case settled_command:
        for (const std::string& key : read_keys(command))
            if (const auto order = orders_.find(key); order != orders_.end()) order->second.settled = true;
        return;
    default:
        command.fail();
    }
}

std::span<const base::Table> OldOrders::tables() const {
    return order_tables;
}

void OldOrders::load(std::uint8_t /*table*/, const base::Row& row) {
    record::RowReader in(order_tables[orders_table], row);
    if (in.number() != orders_.size() + 1) in.reject("is not the next one");
    const std::string& key = in.text();
    OldPurchase order;
    order.at = in.integer();
    order.total = in.integer();
    order.settled = in.integer(0, 1) == 1;
    order.lines = in.text();
    if (!record(key, std::move(order))) in.reject("belongs to a key that has another order");
}

std::uint64_t OldOrders::digest() const {
    base::RowHasher hash;
    std::uint64_t sum = 0;
    for (const auto& [key, order] : orders_)
        sum += hash(orders_table, order.number, key, order.at, order.total, std::int64_t{order.settled},
                    order.lines);
    return sum;
}

} // namespace bookstore::legacy
