// Makes the data directories of a shop with many orders, each with its entry in the journal: one catalog and
// one order replica.
// Usage: make_orders CATALOG-DIR ORDER-DIR ORDERS REMEMBERED-KEYS REFUSALS REMEMBERED-MB SLOTS
//        make_orders CATALOG-DIR ORDER-DIR CHECKOUTS [BOOKS FIRST-SECOND [SEED]]
#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <memory>
#include <string>

#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/base/random.hpp>
#include <bookstore/raft/replication/identity.hpp>
#include <bookstore/raft/storage/log_store.hpp>
#include <bookstore/raft/storage/state_store.hpp>
#include <bookstore/shop/catalog_state.hpp>
#include <bookstore/shop/order_state.hpp>

namespace {

using namespace bookstore;

constexpr std::size_t rows_at_once = 10'000;
constexpr std::uint64_t orders_at_once = 1'000; ///< confirmed and forgotten by one command
constexpr base::WallTime at{1'700'000'000'000};

/// A group's state, written as it changes.
template <typename State>
class Group {
public:
    Group(std::filesystem::path folder, std::size_t slots) : folder_(std::move(folder)), slots_(slots) {
        std::filesystem::create_directories(folder_);
        store_ = storage::open_sqlite_state(folder_.string(), state.tables());
    }
    void write() {
        store_->apply(state.take_changes(), {1, 1}, state.digest());
        state.changes_stored();
    }
    void finish() {
        write();
        store_->checkpoint();
        base::Random random(base::random_seed());
        const auto log = storage::open_log(folder_.string());
        log->load();
        auto cluster = replication::new_cluster_from_state({1, 1}, 0, 0, slots_, base::feature_level, random);
        cluster.identity.provisional = false; // it serves before the other replicas start
        cluster.write.metadata = encode(cluster.identity);
        log->write(cluster.write);
    }

    State state;

private:
    std::filesystem::path folder_;
    std::size_t slots_;
    std::unique_ptr<storage::StateStore> store_;
};

std::string key_of(std::uint64_t number) {
    char text[48];
    std::snprintf(text, sizeof text, "%08x-0000-4000-8000-%012llx",
                  static_cast<unsigned>(number * 2'654'435'761u), static_cast<unsigned long long>(number));
    return text;
}

/// Does the follower's work: the order group stores the waiting entries, and the catalog confirms them.
void follow(shop::CatalogState& catalog, shop::OrderState& orders) {
    while (orders.cursor() != catalog.journal().head) {
        const auto outcome =
            orders.apply(shop::FollowJournal{catalog.waiting_entries(orders.cursor().number), at});
        INVARIANT(std::holds_alternative<shop::Done>(outcome));
    }
    catalog.apply(shop::ConfirmJournal{orders.cursor()});
}

/// Returns the id of a new customer. The number in the name has letters for digits: "Leser xbcx" is 12.
std::uint64_t add_customer(shop::OrderState& orders, std::uint64_t n, base::WallTime time) {
    std::string letters = std::to_string(n);
    for (char& digit : letters)
        digit = static_cast<char>(digit - '0' + 'a');
    const shop::Customer customer{(n % 5 == 0 ? "Bücherei x" : "Leser x") + letters + "x",
                                  letters + "@mail.example",
                                  shop::Address{"Marktstraße 1", "", "Köln", "50667", "", "DE"}};
    return std::get<shop::CustomerStored>(orders.apply(shop::StoreCustomer{n + 1, customer, time})).id;
}

/// Checkouts of two of `kinds` books, spread over the year from `new_year`. 20 are shipped unpaid, and 20 are
/// withdrawn.
void make_checkouts(Group<shop::CatalogState> catalog, Group<shop::OrderState> orders, std::uint64_t count,
                    std::uint64_t kinds, std::uint64_t new_year, std::uint64_t seed) {
    using enum shop::ChangeOrder::Action;
    constexpr std::uint64_t year_ms = 365 * std::uint64_t{86'400'000};
    std::vector<shop::Book> books;
    for (std::uint64_t id = 1; id <= kinds; ++id)
        books.push_back({shop::ItemId{id}, "Book " + std::to_string(id), "novels", 1'070, 10'000'000});
    catalog.state.apply(shop::LoadCatalog{0, true, std::move(books)});
    catalog.state.apply(shop::HashKeys{});
    catalog.state.apply(shop::MatchQuotedKeys{});
    catalog.state.apply(shop::StartJournal{at});
    base::Random random(seed);
    for (std::uint64_t n = 0; n < count; ++n) {
        const shop::Author author{"", static_cast<base::WallTime>(new_year + year_ms / count * n)};
        const shop::NewCheckout terms{.method = "later",
                                      .delivery = "post",
                                      .tariff = {390, {{"books", n % 5 == 0 ? 10'000 : 7'000}}},
                                      .currency = "EUR",
                                      .customer = add_customer(orders.state, n, author.at),
                                      .seconds = 86'400,
                                      .sale = shop::SaleFacts{.country = n % 5 == 0 ? "AT" : "DE"}};
        const std::vector<shop::Line> lines{{shop::ItemId{1 + random.below(kinds / 2)}},
                                            {shop::ItemId{kinds - random.below(kinds / 2)}}};
        const auto made = std::get<shop::Reserved>(
                              catalog.state.apply(shop::Reserve{key_of(n), lines, 900, {}, terms, author}))
                              .reservation;
        const std::uint64_t place = n % std::max<std::uint64_t>(count / 20, 2);
        for (const auto action : {pay, ship, withdraw}) {
            if ((action == pay && place == 0) || (action == withdraw && place != 1)) continue;
            shop::ChangeOrder change{.action = action, .order = made.order, .opens_account = true};
            change.known = shop::OrderView::of({made.order, made.key, made.at, made.lines, made.total, 390});
            change.terms.author = author;
            const auto outcome = catalog.state.apply(change);
            INVARIANT(std::holds_alternative<shop::OrderChanged>(outcome));
        }
        if (n % orders_at_once != 0 && n + 1 != count) continue;
        follow(catalog.state, orders.state);
        catalog.state.apply(shop::ForgetKeys{made.order, 0, 0, orders.state.cursor().number});
        orders.state.apply(shop::ForgetCustomers{shop::later_by(author.at, 1), author.at});
        orders.write();
        catalog.write();
    }
    orders.finish();
    catalog.finish();
}

} // namespace

int main(int argc, char** argv) {
    const auto number = [&](int i) { return std::strtoull(argv[i], nullptr, 10); };
    if (argc == 4 || argc == 6 || argc == 7) {
        constexpr std::uint64_t new_year_2025 = 1'735'689'600;
        make_checkouts({std::filesystem::path(argv[1]) / "catalog", 1},
                       {std::filesystem::path(argv[2]) / "order", 1}, number(3), argc >= 6 ? number(4) : 500,
                       1'000 * (argc >= 6 ? number(5) : new_year_2025), argc == 7 ? number(6) : 1);
        return 0;
    }
    if (argc != 8) {
        std::cerr
            << "usage: make_orders CATALOG-DIR ORDER-DIR ORDERS REMEMBERED-KEYS REFUSALS REMEMBERED-MB "
               "SLOTS\n       make_orders CATALOG-DIR ORDER-DIR CHECKOUTS [BOOKS FIRST-SECOND [SEED]]\n";
        return 2;
    }
    const std::uint64_t count = number(3), remembered = number(4), refusals = number(5);
    Group<shop::CatalogState> catalog(std::filesystem::path(argv[1]) / "catalog", number(7));
    Group<shop::OrderState> orders(std::filesystem::path(argv[2]) / "order", number(7));
    auto books = shop::default_catalog();
    for (shop::Book& book : books)
        book.stock = 1'000'000'000;
    const std::uint64_t kinds = books.size();
    catalog.state.apply(shop::LoadCatalog{0, true, std::move(books)});
    catalog.state.apply(shop::LimitMemory{number(6) << 20});
    catalog.state.apply(shop::HashKeys{});
    catalog.state.apply(shop::MatchQuotedKeys{});
    catalog.state.apply(shop::StartJournal{at});

    for (std::uint64_t n = 1; n <= count; ++n) {
        const shop::Sell sell{key_of(n), {{shop::ItemId{1 + n % kinds}, 1}}, at};
        const auto sold = std::get<shop::Sold>(catalog.state.apply(sell));
        if (n % orders_at_once == 0 || n == count) {
            follow(catalog.state, orders.state);
            const std::uint64_t kept = std::min(n, remembered);
            catalog.state.apply(shop::ForgetKeys{shop::OrderNumber{n - kept}, 0, 0,
                                                 shop::EntryNumber{shop::number(sold.entry) - kept}});
        }
        if (orders.state.changed_rows() >= rows_at_once) orders.write();
        if (catalog.state.changed_rows() >= rows_at_once) catalog.write();
    }
    for (std::uint64_t n = 1; n <= refusals; ++n) {
        catalog.state.apply(shop::Sell{"refused-" + key_of(n), {{shop::ItemId{kinds + 1}, 1}}, at});
        if (catalog.state.changed_rows() >= rows_at_once) catalog.write();
    }
    if (catalog.state.crowded_by_refusals()) {
        std::cerr << "make_orders: the shop would forget refusals early; raise REMEMBERED-MB\n";
        return 1;
    }
    orders.finish();
    catalog.finish();
}
