#include <bookstore/protocol/order_queries.hpp>

#include "roles/order/orders/ledger_store.hpp"
#include "support/catch_result.hpp"
#include "unit/roles/shop_cluster.hpp"

namespace bookstore::roles::order_queries_test {
namespace {

using OrderAction = shop::ChangeOrder::Action;
using OrderNumbers = std::vector<std::uint64_t>;

constexpr shop::ItemId plenty{8};
constexpr base::Duration ample_time = base::seconds(20);

/// Has a book with plenty of copies at 100.
struct QueriedShop : ShopCluster {
    QueriedShop() : ShopCluster(1, 1) {
        REQUIRE(run_until_ready());
        decide(shop::AddBook{{plenty, std::string(500, 't'), "ds", 100, 1'000'000}});
    }

    template <typename M>
    base::result<typename M::Answer> ask(M method, const typename M::Request& request,
                                         base::Duration time = ample_time) {
        return call(endpoint(cluster::Role::order, 0), method, request, time);
    }
    base::result<ReadOrderAnswer> read(const ReadOrder& wanted) { return ask(method::read_order, wanted); }

    shop::CatalogOutcome decide(const shop::CatalogCommand& command) {
        replication::PackedStrings commands;
        commands.add(encode(command));
        const auto applied = propose_to_catalog(commands).value();
        return shop::decode_catalog_outcome(*applied.outcomes.begin()).value();
    }

    /// One plain purchase at each of these hours from now.
    void sell_at(const std::vector<std::int64_t>& hours) {
        replication::PackedStrings sales;
        for (const std::int64_t hour : hours)
            sales.add(encode(shop::CatalogCommand{shop::Sell{next_key(), {{plenty}}, at_hour(hour)}}));
        REQUIRE(propose_to_catalog(sales));
    }

    shop::Reservation check_out(const std::string& method) {
        shop::NewCheckout checkout{method, "pickup", {}, "USD", "", 1, 86'400};
        return std::get<shop::Reserved>(
                   decide(shop::Reserve{next_key(), {{plenty}}, 900, {}, checkout, now()}))
            .reservation;
    }

    shop::EntryNumber change(shop::ChangeOrder command, std::int64_t hour = 0) {
        const ReadOrderAnswer found = read({command.order}).value();
        command.known = found.order.value();
        command.seen = found.seen;
        command.terms.author.at = at_hour(hour);
        return std::get<shop::OrderChanged>(decide(command)).entry;
    }

    /// Follows `next` to the end.
    OrderNumbers listed(ListOrders wanted, base::Duration time = ample_time) {
        OrderNumbers numbers;
        for (pages = 1;; ++pages) {
            const OrderList page = ask(method::list_orders, wanted, time).value();
            for (const ShownOrder& order : page.orders)
                numbers.push_back(number(order.number));
            if (!page.next) return numbers;
            wanted.after = *page.next;
        }
    }

    base::result<SalesFigures> sales(std::int64_t from_hour, std::int64_t to_hour) {
        ReadSales wanted{{{at_hour(from_hour), at_hour(to_hour)}}};
        SalesFigures total;
        rows_read = pages = 0;
        for (bool more = true; more; ++pages) {
            const auto page = ask(method::read_sales, wanted);
            if (!page) return page.error();
            for (const SalesPart& part : page->parts)
                total.add(part.figures);
            rows_read += page->rows;
            more = page->next.has_value();
        }
        return total;
    }

    void lose_row(std::uint8_t table, auto key) {
        scheduler.run_for(base::seconds(5)); // until the disk has the row
        REQUIRE(stored_orders(0).written.rows.erase({table, static_cast<std::int64_t>(key)}) == 1);
    }

    shop::Author now() const { return {"", scheduler.wall_now()}; }

    std::uint64_t pages = 0, rows_read = 0; ///< of the last list or report

private:
    base::WallTime at_hour(std::int64_t hour) const { return shop::later_by(began_, hour * 3'600); }
    std::string next_key() { return "k" + std::to_string(++keys_); }

    base::WallTime began_ = scheduler.wall_now();
    std::uint64_t keys_ = 0;
};

TEST_CASE("an order is read as it is now, or as it was at an entry", "[roles][orders]") {
    QueriedShop shop;
    const shop::Reservation checkout = shop.check_out("later");
    const shop::EntryNumber paid = shop.change({OrderAction::pay, checkout.order});
    shop.scheduler.run_for(base::seconds(GENERATE(0, 5))); // in memory, or on the disk
    const shop::EntryNumber shipped = shop.change({OrderAction::ship, checkout.order, "RR1"});

    const ReadOrderAnswer latest = shop.read({checkout.order}).value();
    CHECK(latest.seen == shipped);
    CHECK(latest.order.value().tracking == "RR1");
    const ReadOrderAnswer earlier = shop.read({checkout.order, "", paid}).value();
    CHECK(earlier.seen == paid);
    CHECK(earlier.order.value().is_open());
    CHECK(earlier.order.value().payment == "paid");
    CHECK_FALSE(shop.read({checkout.order, "", shop::EntryNumber{1}}).value().order);
    CHECK_FALSE(shop.read({shop::OrderNumber{2}}).value().order);
    shop.cut_off(cluster::Role::catalog, 0); // it may have changed the order
    CHECK_FALSE(shop.read({checkout.order}));
}

TEST_CASE("an order is found by its payment, and flagged by a dispute", "[roles][orders]") {
    QueriedShop shop;
    shop.sell_at({0});
    auto opening = shop::ChangeReservation::of(shop::ChangeReservation::Action::open_session,
                                               shop.check_out("stripe"), shop.now());
    opening.session = "cs_1";
    shop.decide(opening);
    shop.decide(
        shop::ConfirmPayment{opening.id, {plenty}, "cs_1", "pi_1", 100, "USD", {}, false, shop.now().at});
    shop.decide(shop::ConfirmPayment{{}, {}, "cs_2", "pi_2", 100, "USD", {}, true, shop.now().at});

    CHECK(number(shop.read({{}, "pi_1"}).value().order.value().number) == 2);
    const ReadOrderAnswer stray = shop.read({{}, "pi_2"}).value();
    CHECK(stray.payment_known);
    CHECK_FALSE(stray.order);
    CHECK_FALSE(shop.read({{}, "pi_3"}).value().payment_known);
    CHECK(shop.sales(-1, 1).value() == SalesFigures{2, 200});

    CHECK(shop.listed({.flagged = true, .limit = 10}).empty());
    shop.change({OrderAction::note_dispute, shop::OrderNumber{2}, "needs_response"});
    CHECK(shop.listed({.flagged = true, .limit = 10}) == OrderNumbers{2});
}

TEST_CASE("a replica that has lost a row of an order refuses to show it", "[roles][orders]") {
    QueriedShop shop;
    const shop::Reservation checkout = shop.check_out("later");
    const shop::EntryNumber paid = shop.change({OrderAction::pay, checkout.order});
    const shop::EntryNumber shipped = shop.change({OrderAction::ship, checkout.order});
    if (const shop::EntryNumber entry = GENERATE_COPY(shop::EntryNumber{}, checkout.id, paid, shipped);
        entry != shop::EntryNumber{})
        shop.lose_row(shop::OrderState::journal_table, entry);
    else
        shop.lose_row(shop::OrderState::orders_table, checkout.order);
    CHECK(shop.read({checkout.order}).error() == base::Errc::storage_failed);
    CHECK(shop.ask(method::list_orders, ListOrders{.limit = 1}).error() == base::Errc::storage_failed);
    const auto sales = shop.sales(-1, 1); // the ledger may have read the row in time
    CHECK((sales ? *sales == SalesFigures{1, 100} : sales.error() == base::Errc::storage_failed));
}

TEST_CASE("a list is bounded by examined orders, bytes and time", "[roles][orders][limits]") {
    QueriedShop shop;
    shop.sell_at(std::vector<std::int64_t>(ListOrders::examined_max + 1, 0));
    CHECK(shop.listed({.status = "cancelled", .limit = 10}).empty());
    CHECK(shop.pages == 1); // it has an index
    CHECK(shop.listed({.payment = "paid", .limit = 10}).empty());
    CHECK(shop.pages == 2);
    CHECK(shop.listed({.newest = true, .after = shop::OrderNumber{4}, .limit = 2}) == OrderNumbers{3, 2, 1});

    // The entries of the orders now take reads of the disk.
    const std::uint64_t open = number(shop.check_out("later").order);
    CHECK(shop.listed({.status = "open", .limit = 10}) == OrderNumbers{open});
    CHECK(shop.listed({.after = shop::OrderNumber{open - 1000}, .limit = 1000}, base::milliseconds(100))
              .size() == 1000);
    CHECK(shop.pages > 1);

    std::vector<shop::Line> lines;
    for (std::uint64_t item = 100; item < 200; ++item) {
        shop.decide(shop::AddBook{{shop::ItemId{item}, std::string(500, 't'), "ds", 1, 100}});
        lines.push_back({shop::ItemId{item}});
    }
    for (int i = 0; i < 25; ++i)
        shop.decide(shop::Sell{"large" + std::to_string(i), lines, shop.now().at});
    CHECK(shop.listed({.after = shop::OrderNumber{open}, .limit = 100}).size() == 25);
    CHECK(shop.pages == 2);
    CHECK(shop.ask(method::list_orders, ListOrders{.limit = 1'001}).error() == base::Errc::invalid_argument);
}

TEST_CASE("a report reads only its days, also among rows from wrong clocks", "[roles][orders][sales]") {
    QueriedShop shop;
    std::vector<std::int64_t> hours;
    for (std::int64_t hour = -3'000; hour < 0; ++hour) {
        hours.push_back(hour);
        if (hour % 4 == 0) hours.push_back(hour % 8 == 0 ? -100'000 : 100'000);
    }
    std::swap(hours[1'000], hours[1'001]);
    shop.sell_at(hours);
    const std::int64_t from = GENERATE(-3'000, -2'200, -1'501, -24);
    CHECK(shop.sales(from, from + 24).value() == SalesFigures{24, 2'400});
    CHECK(shop.rows_read < 100);
    CHECK(shop.sales(-4'000, -3'990).value() == SalesFigures{});
    CHECK(shop.sales(10, 20).value() == SalesFigures{});
    CHECK(shop.rows_read < 100);
}

TEST_CASE("a report has the changes of its days to earlier orders", "[roles][orders][sales]") {
    QueriedShop shop;
    shop.sell_at({0});
    shop.change({OrderAction::take_back, shop::OrderNumber{1}, "", {{}, true, 30}}, 50);
    CHECK(shop.sales(0, 24).value() == SalesFigures{1, 100});
    CHECK(shop.sales(48, 72).value() == SalesFigures{-1, 0, 30});
}

TEST_CASE("a report reads the entries of a day once, and later sales join its sum",
          "[roles][orders][sales]") {
    QueriedShop shop;
    shop.sell_at(std::vector<std::int64_t>(600, 0));
    CHECK(shop.sales(0, 1).value() == SalesFigures{600, 60'000});
    CHECK(shop.rows_read == 600);
    shop.sell_at({-1, 0, 1});
    CHECK(shop.sales(0, 1).value() == SalesFigures{601, 60'100});
    CHECK(shop.rows_read == 0);
}

/// Orders from before the journal, one each millisecond. No book is in two of them.
void add_old_orders(order::LedgerStore& store, std::uint64_t first, std::uint64_t last, std::uint64_t books) {
    std::vector<shop::Order> orders;
    for (std::uint64_t n = first; n <= last; ++n) {
        shop::Order& order =
            orders.emplace_back(shop::Order{shop::OrderNumber{n}, "k", static_cast<base::WallTime>(n), {}});
        for (std::uint64_t i = 0; i < books; ++i, ++order.total)
            order.lines.push_back({shop::ItemId{n * books + i}, "t", 1, 1});
    }
    store.add({}, orders);
}

TEST_CASE("a report by book has pages, and a limit", "[roles][sales][limits][heavy]") {
    order::LedgerStore store("");
    add_old_orders(store, 1, 101, 100);
    ReadSales wanted{.scope = {{base::WallTime{0}, base::WallTime{1'000}}, true}, .by = "book"};
    const SalesPage first = store.sales(wanted).value();
    CHECK(first.parts.size() == SalesPage::books_max);
    wanted.first = first.next.value();
    CHECK(store.sales(wanted).value().parts.size() == 100);
    add_old_orders(store, 102, 501, 100);
    CHECK(store.sales(wanted).value().parts.size() == SalesPage::books_max);
    wanted.by.clear(); // such a request has no pages
    CHECK(store.sales(wanted).error() == base::Errc::too_large);
}

TEST_CASE("one call reads a bounded part of the ledger", "[roles][sales][limits][heavy]") {
    order::LedgerStore store("");
    add_old_orders(store, 1, 20'001, 1);
    CHECK(store.ledger({}).transactions.size() == ReadLedger::postings_max / 2);
    const base::WallTime last{20'001};
    const LedgerPage skipped = store.ledger({.since = last});
    CHECK(skipped.transactions.empty());
    CHECK(store.ledger({skipped.next.value(), last}).transactions.size() == 1);
    const ReadSales wanted{{{base::WallTime{0}, last, base::WallTime{30'000}}}};
    CHECK(store.sales(wanted).error() == base::Errc::not_ready);
    CHECK(store.sales(wanted).value().parts.at(0).figures == SalesFigures{20'000, 20'000});
}

} // namespace
} // namespace bookstore::roles::order_queries_test
