#include "roles/order/orders/ledger_store.hpp"

#include <filesystem>

#include <boost/icl/interval_set.hpp>

#include <bookstore/platform/base/money.hpp>
#include <bookstore/platform/base/time_zone.hpp>
#include <bookstore/shop/order_state.hpp>

#include "roles/order/gift_cards/gift_card_tables.hpp"
#include "roles/order/journal_reader.hpp"
#include "roles/order/supply/stock_value.hpp"
#include "roles/order/tills/tills.hpp"

namespace bookstore::roles::order {
namespace {

using SalesParts = std::vector<SalesPart>;
using OrderSet = boost::icl::interval_set<std::uint64_t>;
using storage::sqlite::Statement;

constexpr const char* ledger_schema = R"(
    PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL;
    BEGIN;
    CREATE TABLE IF NOT EXISTS position(id INTEGER PRIMARY KEY, value);
    CREATE TABLE IF NOT EXISTS orders(number INTEGER PRIMARY KEY, state, shipped_at);
    CREATE TABLE IF NOT EXISTS indexes(kind, number, PRIMARY KEY(kind, number)) WITHOUT ROWID;
    CREATE TABLE IF NOT EXISTS deadlines(number INTEGER PRIMARY KEY, at);
    CREATE INDEX IF NOT EXISTS deadlines_by_time ON deadlines(at);
    CREATE TABLE IF NOT EXISTS refund_rows(number, kind, value, PRIMARY KEY(number, kind)) WITHOUT ROWID;
    CREATE TABLE IF NOT EXISTS dated_payments(number, place, entry, PRIMARY KEY(number, place)) WITHOUT ROWID;
    CREATE TABLE IF NOT EXISTS strays(payment_id PRIMARY KEY) WITHOUT ROWID;
    CREATE TABLE IF NOT EXISTS entries(id INTEGER PRIMARY KEY, at, postings, sales0, sales1, sales2, sales3);
    CREATE INDEX IF NOT EXISTS entries_by_time ON entries(at);
    CREATE TABLE IF NOT EXISTS sums(id INTEGER PRIMARY KEY, kind, until, since, parts,
                                    UNIQUE(kind, until, since));
    CREATE TABLE IF NOT EXISTS invoices(id INTEGER PRIMARY KEY, at, number, order_number, cause, value);
    CREATE INDEX IF NOT EXISTS invoices_by_number ON invoices(number);
    CREATE INDEX IF NOT EXISTS invoices_by_order ON invoices(order_number, cause);
    COMMIT)";

/// The sales of an entry: by rate and by book, and then both by supply. The last two are missing if they are
/// the same as the first two.
using SalesKinds = std::array<std::optional<SalesParts>, 4>;

std::size_t kind_of(const ReadSales& wanted) {
    return (wanted.scope.by_book ? 1U : 0U) + (wanted.by_supply ? 2U : 0U);
}

SalesKinds supplies_of(const shop::OrderView& before, const shop::Entry& entry,
                       const shop::OrderView& after) {
    return {SalesParts(), SalesParts(), sales_of(before, entry, after, false, shop::Basis::supplied),
            sales_of(before, entry, after, true, shop::Basis::supplied)};
}

/// The id of a further row, which moves the sales of an entry to another day. No page of the ledger has it.
std::int64_t further_id(std::int64_t entry, std::int64_t row) {
    constexpr std::int64_t rows_max = 5;
    return LedgerTransaction::before_all - rows_max * entry + row;
}

/// `row` has the columns of all SalesKinds.
SalesParts sales_in(const Statement& row, std::size_t kind) {
    const auto column = static_cast<int>(kind);
    return unsealed<SalesParts>(row.text(row.text(column).empty() ? column % 2 : column));
}

OrderSet set_of_orders(const std::vector<shop::OrderRange>& ranges) {
    OrderSet set;
    for (const auto& [first, last] : ranges)
        set.add(OrderSet::interval_type::closed(number(first), number(last)));
    return set;
}

/// By OrderIndex. The flagged orders include those that will get a flag in time.
std::array<bool, 5> indexes_of(const shop::OrderView& order) {
    return {!flags_at(order, base::WallTime{INT64_MAX}).empty(), order.is_unpaid() && !order.is_cancelled(),
            has_need(order, {}, "packing", true), order.is_unpaid(), order.is_cancelled()};
}

/// The order is not overdue before this time. Nothing: it needs no payment, or has no deadline.
std::optional<base::WallTime> earliest_deadline(const shop::OrderView& order) {
    if (!order.is_unpaid() || order.is_cancelled()) return std::nullopt;
    const shop::Invoice* invoice = order.invoice();
    if (invoice == nullptr || !invoice->due_at) return order.pay_by;
    return std::min(*invoice->due_at, order.pay_by.value_or(*invoice->due_at));
}

/// Clears the keys that the report does not divide by.
SalesPart reduced_for(const ReadSales& wanted, SalesPart part, std::size_t day) {
    if (!wanted.scope.by_book && (wanted.by.empty() || wanted.by == "day"))
        part.day = static_cast<std::uint32_t>(day);
    if (wanted.by != "country" && !wanted.with_country) part.country.clear();
    if (wanted.by != "method" && wanted.by != "gift-cards") part.method.clear();
    if (!wanted.by.empty()) return part;
    part.currency.clear();
    part.test = false;
    if (part.item == SalesPart::no_order) part = {.figures = part.figures};
    return part;
}

/// The day after the span that begins at `day`. The books of single days would be about as many rows as their
/// orders, so their spans end at fixed days, 32 apart.
std::size_t end_of_span(const SalesScope& scope, std::size_t day) {
    constexpr std::int64_t span_ms = std::int64_t{32} * 86'400'000;
    const auto span_of = [&](std::size_t at) {
        return static_cast<std::int64_t>(scope.day_starts[at]) / span_ms;
    };
    std::size_t end = day + 1;
    while (scope.by_book && end + 1 < scope.day_starts.size() && span_of(end) == span_of(day))
        ++end;
    return end;
}

/// Keeps the books that fit on one page. SalesPage::next is then the first of the others.
void cut_to_page(SalesPage& page) {
    if (page.parts.size() <= SalesPage::books_max) return;
    const shop::ItemId next = page.parts[SalesPage::books_max].item;
    std::erase_if(page.parts, [next](const SalesPart& part) { return part.item >= next; });
    page.next = next;
}

} // namespace

std::vector<shop::OrderNumber> orders_without(const std::vector<shop::OrderRange>& all,
                                              const std::vector<shop::OrderRange>& some, std::size_t limit) {
    std::vector<shop::OrderNumber> found;
    for (const auto& range : set_of_orders(all) - set_of_orders(some))
        for (auto n = boost::icl::first(range); n <= boost::icl::last(range) && found.size() < limit; ++n)
            found.push_back(shop::OrderNumber{n});
    return found;
}

class LedgerStore::File : public LedgerTables {
public:
    explicit File(const std::string& path) : LedgerTables(path) {
        database.execute("open", ledger_schema);
        database.execute("open", value_schema);
        database.execute("open", till_schema);
        database.execute("open", gift_card_schema);
    }

    void post_order(std::int64_t id, const shop::Entry& entry, const shop::Order& row);
    void post_stray(const shop::Entry& entry);
    /// See count_money().
    void post_money(const shop::Entry& entry);
    /// Adds the sales that were posted since the last call to the stored sums.
    void update_sums(std::size_t kind);
    /// Stores the sum if it is missing, and counts the entries that this reads. Nothing: it is too large.
    std::optional<SalesParts> sum(std::size_t kind, base::WallTime since, base::WallTime until,
                                  std::uint64_t& rows);
    /// Calls `take` with each part of a span's entries while it returns true. Returns the number of entries.
    std::uint64_t each_sale(std::size_t kind, base::WallTime since, base::WallTime until,
                            const std::function<bool(SalesPart)>& take);
    void commit(storage::sqlite::Transaction& transaction);

private:
    void post(std::int64_t id, const shop::OrderView& before, const shop::Entry& entry,
              const shop::OrderView& after, bool first = true);
    void post_refunds(SalesKinds& sales, std::size_t kind, const shop::OrderView& before,
                      const shop::Entry& entry, const shop::OrderView& after);
    void insert(const LedgerTransaction& posted, SalesKinds sales);
    void post_invoice(const shop::Entry& entry, const shop::Invoice& invoice, const shop::OrderView& order);
    void post_dated(const shop::Entry& entry, shop::OrderView before, shop::OrderView after);
    void clear_day(const shop::Entry& undoing, std::int64_t payment, base::WallTime supplied_at);

    std::array<std::multimap<base::WallTime, SalesPart>, 4> unsummed_; ///< as SalesKinds
};

void LedgerStore::File::post_order(std::int64_t id, const shop::Entry& entry, const shop::Order& row) {
    const bool places = entry.type == shop::entry_type::order_placed;
    auto stored = places ? std::nullopt
                         : find<shop::OrderView>("SELECT state FROM orders WHERE number = ?", row.number);
    const shop::OrderView before = stored ? std::move(*stored) : shop::OrderView::of(row);
    shop::OrderView after = before;
    shop::advance(after, entry);
    shop::note_repetition(before, entry, after);
    post(id, before, entry, after);
    value_order(*this, entry, before, after);
    count_order(*this, entry, before, after);
    if (places && !entry.checkout && !entry.taxed) return; // its row says it all
    if (entry.invoice) post_invoice(entry, *entry.invoice, after);
    if (entry.booked_at() != entry.at) post_dated(entry, before, after);

    after.key.clear(); // it opens personal data
    sql("INSERT INTO orders VALUES(?1, ?2, 0) ON CONFLICT DO UPDATE SET state = ?2", row.number,
        sealed(after))
        .run();
    if (entry.type == shop::entry_type::order_shipped)
        sql("UPDATE orders SET shipped_at = ? WHERE number = ?", entry.at, row.number).run();
    if (entry.reopens()) sql("UPDATE orders SET shipped_at = 0 WHERE number = ?", row.number).run();
    if (const auto deadline = earliest_deadline(after))
        sql("REPLACE INTO deadlines VALUES(?, ?)", row.number, *deadline).run();
    else if (before.is_unpaid())
        sql("DELETE FROM deadlines WHERE number = ?", row.number).run();
    const auto was = indexes_of(before), is = indexes_of(after);
    for (std::size_t kind = 0; kind < is.size(); ++kind) {
        if (is[kind] && !was[kind]) sql("INSERT INTO indexes VALUES(?, ?)", kind, row.number).run();
        if (was[kind] && !is[kind])
            sql("DELETE FROM indexes WHERE kind = ? AND number = ?", kind, row.number).run();
    }
}

/// `cause` is the transaction of the same command; 0: there is none; -1: the ledger does not name the paper,
/// because it is from a release whose ledger did not.
void LedgerStore::File::post_invoice(const shop::Entry& entry, const shop::Invoice& invoice,
                                     const shop::OrderView& order) {
    const auto last = find<LedgerTransaction>("SELECT postings FROM entries ORDER BY id DESC LIMIT 1");
    const bool follows =
        last && last->order == order.number && last->at == entry.at && order.issued().size() > 1;
    ListedInvoice listed{static_cast<std::int64_t>(entry.number),
                         invoice.number,
                         invoice.corrects,
                         invoice.at,
                         order.number,
                         invoice.place.empty() ? order.tax_place().value_or("") : invoice.place,
                         order.currency,
                         invoice.tax,
                         invoice.total,
                         order.test.value_or(false),
                         invoice.billing};
    listed.day = base::local_day(invoice.at, invoice.issuer.time_zone);
    listed.decimals = base::decimals_of(order.currency);
    sql("INSERT INTO invoices VALUES(?, ?, ?, ?, ?, ?)", listed.id, listed.at, listed.number, listed.order,
        !invoice.whole ? -1
        : follows      ? last->id
                       : 0,
        sealed(listed))
        .run();
}

/// Follows post() for a payment with its own day, or for its undoing.
void LedgerStore::File::post_dated(const shop::Entry& entry, shop::OrderView before, shop::OrderView after) {
    const auto id = static_cast<std::int64_t>(entry.number);
    const std::size_t place = std::min(before.payments.size(), after.payments.size());
    base::WallTime shipped_at{};
    sql("SELECT shipped_at FROM orders WHERE number = ?", entry.order).each([&](const Statement& row) {
        shipped_at = base::WallTime{row.integer(0)};
    });
    // Money from before the shipment may be entered after it. Its part of the supply then moves to its own
    // day.
    const bool is_early = entry.booked_at() < shipped_at;
    if (is_early) {
        before.status = after.status = shop::order_status::open;
        insert({further_id(id, 0), entry.booked_at()}, supplies_of(before, entry, after));
        std::swap(before, after);
        insert({further_id(id, 1), shipped_at}, supplies_of(before, entry, after));
    }
    if (entry.type == shop::entry_type::order_paid)
        return sql("REPLACE INTO dated_payments VALUES(?, ?, ?)", entry.order, place, id).run();
    std::int64_t payment = 0;
    sql("DELETE FROM dated_payments WHERE number = ? AND place = ? RETURNING entry", entry.order, place)
        .each([&](const Statement& row) { payment = row.integer(0); });
    if (payment != 0) clear_day(entry, payment, is_early ? shipped_at : entry.at);
}

/// The day of a payment that is taken back keeps none of its sales, even if the order has changed since. The
/// difference counts on the day of the undoing, and by supply at `supplied_at`.
void LedgerStore::File::clear_day(const shop::Entry& undoing, std::int64_t payment,
                                  base::WallTime supplied_at) {
    const auto id = static_cast<std::int64_t>(undoing.number);
    std::array<SalesSum, 4> left, cleared;
    sql("SELECT sales0, sales1, sales2, sales3 FROM entries WHERE id IN (?, ?, ?, ?)", payment,
        further_id(payment, 0), id, further_id(id, 0))
        .each([&](const Statement& row) {
            for (std::size_t kind = 0; kind < left.size(); ++kind) {
                for (SalesPart& part : sales_in(row, kind)) {
                    left[kind].add(part);
                    const auto [copies, takings, refunds, tax] = part.figures;
                    part.figures = {-copies, -takings, -refunds, -tax};
                    part.orders = -part.orders;
                    cleared[kind].add(std::move(part));
                }
            }
        });
    insert({further_id(id, 2), undoing.booked_at()},
           {cleared[0].parts(), cleared[1].parts(), cleared[2].parts(), cleared[3].parts()});
    insert({further_id(id, 3), undoing.at}, {left[0].parts(), left[1].parts(), SalesParts(), SalesParts()});
    insert({further_id(id, 4), supplied_at}, {SalesParts(), SalesParts(), left[2].parts(), left[3].parts()});
}

void LedgerStore::File::post_stray(const shop::Entry& entry) {
    bool first = false;
    sql("INSERT OR IGNORE INTO strays VALUES(?) RETURNING 1", entry.payment_id).each([&](const Statement&) {
        first = true;
    });
    post(static_cast<std::int64_t>(entry.number), {}, entry, {}, first);
}

void LedgerStore::File::post_money(const shop::Entry& entry) {
    LedgerTransaction posted{.id = static_cast<std::int64_t>(entry.number), .at = entry.at};
    for (shop::Posting& posting : count_money(*this, entry))
        posted.postings.push_back({std::move(posting)});
    if (posted.postings.empty()) return;
    posted.type = entry.type;
    insert(posted, {card_sales(entry, ""), SalesParts()});
}

void LedgerStore::File::post(std::int64_t id, const shop::OrderView& before, const shop::Entry& entry,
                             const shop::OrderView& after, bool first) {
    LedgerTransaction posted{.id = id,
                             .at = entry.booked_at(),
                             .type = entry.type,
                             .order = entry.order,
                             .payment_id = entry.payment_id,
                             .currency = after.currency.empty() ? entry.currency.text() : after.currency,
                             .test = after.is_test() || entry.is_test()};
    for (shop::Posting& posting : shop::postings(before, entry, first))
        posted.postings.push_back({std::move(posting)});
    SalesKinds sales =
        entry.type == shop::entry_type::order_placed ? SalesKinds() : supplies_of(before, entry, after);
    sales[0] = sales_of(before, entry, after, false);
    sales[1] = sales_of(before, entry, after, true);
    for (std::size_t kind = 0; kind < sales.size() && after.is_checkout(); kind += 2)
        post_refunds(sales, kind, before, entry, after);
    if (auto& by_rate = sales[0])
        std::ranges::move(card_sales(entry, after.currency), std::back_inserter(*by_rate));
    insert(posted, std::move(sales));
}

/// Applies follow_refunds() to the `sales` of `kind`, which is by rate, and of the next kind, which is by
/// book.
void LedgerStore::File::post_refunds(SalesKinds& sales, std::size_t kind, const shop::OrderView& before,
                                     const shop::Entry& entry, const shop::OrderView& after) {
    const shop::Basis basis = kind == 0 ? shop::Basis::paid : shop::Basis::supplied;
    std::optional<SalesParts>&by_rate = sales[kind], &by_book = sales[kind + 1];
    if (!by_rate || !by_book || entry.type == shop::entry_type::order_placed) return;
    if (!entry.tax_change && !counts_as_refund(before, entry, after, basis)) return;
    auto rows = find<shop::RefundRows>("SELECT value FROM refund_rows WHERE number = ? AND kind = ?",
                                       entry.order, kind)
                    .value_or(shop::RefundRows());
    const std::string former = sealed(rows);
    follow_refunds(rows, *by_rate, *by_book, before, entry, after, basis);
    if (const std::string value = sealed(rows); value != former)
        sql("REPLACE INTO refund_rows VALUES(?, ?, ?)", entry.order, kind, value).run();
}

void LedgerStore::File::insert(const LedgerTransaction& posted, SalesKinds sales) {
    const auto has_parts = [](const auto& parts) { return parts && !parts->empty(); };
    if (posted.postings.empty() && std::ranges::none_of(sales, has_parts)) return;
    const auto stored = [&](std::size_t kind) {
        return sales[kind] ? sealed(sales[kind].value_or(SalesParts())) : "";
    };
    sql("INSERT INTO entries VALUES(?, ?, ?, ?, ?, ?, ?)", posted.id, posted.at, sealed(posted), stored(0),
        stored(1), stored(2), stored(3))
        .run();
    for (std::size_t kind = 0; kind < sales.size(); ++kind)
        for (SalesPart& part : sales[sales[kind] ? kind : kind - 2].value_or(SalesParts()))
            unsummed_[kind].emplace(posted.at, std::move(part));
}

void LedgerStore::File::update_sums(std::size_t kind) {
    constexpr std::size_t added_books_max = 100;
    const auto added = std::exchange(unsummed_[kind], {});
    if (added.empty()) return;
    // A sum by book can have megabytes. After many sales, computing it when a report needs it is cheaper than
    // rewriting it for each batch of entries.
    const bool is_by_book = kind % 2 == 1, drops_sums = is_by_book && added.size() > added_books_max;
    std::vector<std::array<std::int64_t, 3>> spans;
    sql("SELECT id, since, until FROM sums WHERE kind = ? AND until > ? AND since <= ?", kind,
        added.begin()->first, added.rbegin()->first)
        .each(
            [&](const Statement& row) { spans.push_back({row.integer(0), row.integer(1), row.integer(2)}); });
    for (const auto& [id, since, until] : spans) {
        const std::ranges::subrange within(added.lower_bound(base::WallTime{since}),
                                           added.lower_bound(base::WallTime{until}));
        if (within.empty()) continue;
        if (drops_sums) {
            sql("DELETE FROM sums WHERE id = ?", id).run();
            continue;
        }
        SalesSum total;
        for (SalesPart& part :
             find<SalesParts>("SELECT parts FROM sums WHERE id = ?", id).value_or(SalesParts()))
            total.add(std::move(part));
        for (const auto& [at, part] : within)
            total.add(part);
        if (total.size() > SalesSum::parts_max)
            sql("DELETE FROM sums WHERE id = ?", id).run();
        else
            sql("UPDATE sums SET parts = ? WHERE id = ?", sealed(total.parts()), id).run();
    }
}

std::optional<SalesParts> LedgerStore::File::sum(std::size_t kind, base::WallTime since, base::WallTime until,
                                                 std::uint64_t& rows) {
    if (auto stored = find<SalesParts>("SELECT parts FROM sums WHERE kind = ? AND until = ? AND since = ?",
                                       kind, until, since))
        return stored;
    SalesSum total;
    const std::uint64_t read = each_sale(kind, since, until, [&](SalesPart part) {
        total.add(std::move(part));
        return total.size() <= SalesSum::parts_max;
    });
    if (total.size() > SalesSum::parts_max) return std::nullopt;
    SalesParts parts = total.parts();
    rows += read;
    if (read > 0) sql("INSERT INTO sums VALUES(NULL, ?, ?, ?, ?)", kind, until, since, sealed(parts)).run();
    return parts;
}

std::uint64_t LedgerStore::File::each_sale(std::size_t kind, base::WallTime since, base::WallTime until,
                                           const std::function<bool(SalesPart)>& take) {
    Statement& rows =
        sql("SELECT sales0, sales1, sales2, sales3 FROM entries WHERE at >= ? AND at < ? ORDER BY at, id",
            since, until);
    std::uint64_t count = 0;
    for (bool more = true; more && rows.next(); ++count)
        for (SalesPart& part : sales_in(rows, kind))
            more = take(std::move(part));
    rows.rewind();
    return count;
}

void LedgerStore::File::commit(storage::sqlite::Transaction& transaction) {
    constexpr int wal_pages_max = 2'000;
    transaction.commit();
    if (database.wal_pages() > wal_pages_max) database.checkpoint();
}

LedgerStore::LedgerStore(std::string file) : path_(std::move(file)) {}
LedgerStore::~LedgerStore() = default;

LedgerStore::File& LedgerStore::file() {
    if (!file_) file_ = std::make_unique<File>(path_.empty() ? ":memory:" : path_);
    return *file_;
}

LedgerTables& LedgerStore::tables() {
    return file();
}

void LedgerStore::close() {
    file_.reset();
}

void LedgerStore::erase() {
    close();
    if (path_.empty()) return;
    std::error_code ignored; // the next use fails again
    std::filesystem::remove(path_, ignored);
    std::filesystem::remove(path_ + "-wal", ignored);
}

LedgerPosition LedgerStore::position() {
    return file().find<LedgerPosition>("SELECT value FROM position").value_or(LedgerPosition());
}

void LedgerStore::add(const std::vector<base::Row>& entries, const std::vector<shop::Order>& orders) {
    storage::sqlite::Transaction transaction(file().database, "add entries");
    LedgerPosition reached = position();
    OrderSet placed = set_of_orders(std::exchange(reached.orders, {}));
    const auto post = [&](std::int64_t id, const shop::Entry& entry, const shop::Order& row) {
        if (entry.type == shop::entry_type::order_placed) {
            if (boost::icl::contains(placed, number(row.number))) return false;
            placed.add(number(row.number));
        }
        file().post_order(id, entry, row);
        return true;
    };
    for (const base::Row& row : entries) {
        const auto [entry, hash] = shop::OrderState::entry_of(row);
        if (!is_next(entry, reached.cursor.number))
            throw std::runtime_error("the state lacks the entry before " +
                                     std::to_string(number(entry.number)));
        reached.cursor = {entry.number, hash};
        if (entry.subject() == shop::Subject::payment) file().post_stray(entry);
        // An order that a recovery has lost does not count, nor do its entries.
        const auto named = std::ranges::equal_range(orders, entry.order, {}, &shop::Order::number);
        if (!named.empty() && post(static_cast<std::int64_t>(entry.number), entry, named.front())) continue;
        value_stock(file(), entry);
        file().post_money(entry);
    }
    for (const shop::Order& order : std::span(orders).first(entries.empty() ? orders.size() : 0)) {
        shop::Entry entry{{}, {}, order.at, std::string(shop::entry_type::order_placed), order.number};
        entry.total = order.total;
        post(LedgerTransaction::before_all + static_cast<std::int64_t>(order.number), entry, order);
    }
    for (std::size_t kind = 0; kind < SalesKinds().size(); ++kind)
        file().update_sums(kind);
    for (const auto& range : placed)
        reached.orders.push_back(
            {shop::OrderNumber{boost::icl::first(range)}, shop::OrderNumber{boost::icl::last(range)}});
    file().sql("REPLACE INTO position VALUES(1, ?)", sealed(reached)).run();
    file().commit(transaction);
}

std::vector<shop::OrderNumber> LedgerStore::orders(OrderIndex index, shop::OrderNumber after,
                                                   std::size_t limit, bool falling, base::WallTime now) {
    std::vector<shop::OrderNumber> found;
    const char* select =
        falling ? "SELECT number FROM indexes WHERE kind = ? AND number < ? ORDER BY 1 DESC LIMIT ?"
                : "SELECT number FROM indexes WHERE kind = ? AND number > ? ORDER BY 1 LIMIT ?";
    const char* overdue = // `+number` keeps SQLite from scanning by number, so it uses deadlines_by_time
        falling ? "SELECT +number FROM deadlines WHERE at < ? AND +number < ? ORDER BY 1 DESC LIMIT ?"
                : "SELECT +number FROM deadlines WHERE at < ? AND +number > ? ORDER BY 1 LIMIT ?";
    Statement& rows = index == OrderIndex::overdue ? file().sql(overdue, now, after, limit)
                                                   : file().sql(select, index, after, limit);
    rows.each([&](const Statement& row) { found.push_back(static_cast<shop::OrderNumber>(row.integer(0))); });
    return found;
}

base::result<SalesPage> LedgerStore::sales(const ReadSales& wanted) {
    constexpr std::uint64_t rows_at_once = 20'000;
    constexpr int day_sums_max = 10'000, book_sums_max = 200;
    const SalesScope& scope = wanted.scope;
    storage::sqlite::Transaction transaction(file().database, "store sums");
    SalesSum total;
    SalesPage page;
    std::size_t day = 0;
    const bool has_pages = scope.by_book && !wanted.by.empty();
    const bool of_cards = wanted.by == "gift-cards";
    const auto take = [&](SalesPart part) {
        if ((part.item == gift_cards_item) != of_cards) return true;
        if (part.item >= wanted.first && (!page.next || part.item < *page.next))
            total.add(reduced_for(wanted, std::move(part), day));
        if (!has_pages || total.size() <= SalesSum::parts_max) return true;
        page.parts = std::exchange(total, {}).parts();
        cut_to_page(page);
        for (SalesPart& kept : page.parts)
            total.add(std::move(kept));
        return true;
    };
    while (day + 1 < scope.day_starts.size() && page.rows < rows_at_once) {
        const std::size_t end = end_of_span(scope, day);
        const base::WallTime since = scope.day_starts[day], until = scope.day_starts[end];
        if (auto parts = file().sum(kind_of(wanted), since, until, page.rows))
            for (SalesPart& part : *parts)
                take(std::move(part));
        else if (has_pages)
            file().each_sale(kind_of(wanted), since, until, take);
        else
            return base::Errc::too_large;
        if (total.size() > SalesSum::parts_max) return base::Errc::too_large;
        day = end;
    }
    if (page.rows > 0)
        file()
            .sql("DELETE FROM sums WHERE id IN (SELECT id FROM sums WHERE kind = ? ORDER BY 1 DESC LIMIT "
                 "-1 OFFSET ?)",
                 kind_of(wanted), scope.by_book ? book_sums_max : day_sums_max)
            .run();
    file().commit(transaction);
    if (day + 1 < scope.day_starts.size()) return base::Errc::not_ready;
    page.parts = total.parts();
    if (scope.by_book) cut_to_page(page);
    if (page.next && !has_pages) return base::Errc::too_large;
    return page;
}

LedgerPage LedgerStore::ledger(const ReadLedger& wanted) {
    LedgerPage page;
    Statement& rows = file().sql("SELECT id, at, postings FROM entries WHERE id > ? ORDER BY 1",
                                 std::max(wanted.after, LedgerTransaction::before_all));
    for (std::size_t examined = 1, postings = 0; !page.next && rows.next(); ++examined) {
        if (const base::WallTime at{rows.integer(1)}; at >= wanted.since && at < wanted.until) {
            auto posted = unsealed<LedgerTransaction>(rows.text(2));
            postings += posted.postings.size();
            if (!posted.postings.empty()) page.transactions.push_back(std::move(posted));
        }
        if (examined == ReadLedger::examined_max || postings >= ReadLedger::postings_max)
            page.next = rows.integer(0);
    }
    rows.rewind();
    for (LedgerTransaction& posted : page.transactions)
        for (const std::int64_t cause : {posted.id, std::int64_t{0}})
            if (posted.invoices.empty() && cause >= 0)
                file()
                    .sql("SELECT number FROM invoices WHERE order_number = ? AND cause = ? ORDER BY id",
                         posted.order, cause)
                    .each([&](const Statement& row) { posted.invoices.emplace_back(row.text(0)); });
    return page;
}

InvoicePage LedgerStore::invoices(const ReadInvoices& wanted) {
    InvoicePage page;
    const char* select =
        wanted.number.empty()
            ? "SELECT value FROM invoices WHERE id > ?1 AND at >= ?2 AND at < ?3 ORDER BY id LIMIT ?5"
            : "SELECT value FROM invoices WHERE id > ?1 AND at >= ?2 AND at < ?3 AND number = ?4 ORDER BY id "
              "LIMIT ?5";
    file()
        .sql(select, wanted.span.after, wanted.span.since, wanted.span.until, wanted.number, wanted.limit + 1)
        .each([&](const Statement& row) {
            if (page.invoices.size() < wanted.limit)
                page.invoices.push_back(unsealed<ListedInvoice>(row.text(0)));
            else
                page.next = page.invoices.back().id;
        });
    return page;
}

} // namespace bookstore::roles::order
