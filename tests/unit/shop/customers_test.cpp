#include <bookstore/shop/customers.hpp>

#include <catch2/catch.hpp>

#include <bookstore/platform/base/hash.hpp>
#include <bookstore/platform/record/codec.hpp>

#include "unit/shop/fixtures.hpp"

namespace bookstore::shop::customers_test {
namespace {

using test::noon;

const Customer reader{"A. Reader", "reader@example.org",
                      Address{"1 High Street", "", "Town", "12345", "", "DE"}};
const Customer buyer{"B. Buyer", "buyer@example.org"};

base::WallTime hours_later(std::int64_t hours) {
    return later_by(noon, hours * 3'600);
}

/// An order group's state with its store.
class StoredCustomers {
public:
    std::uint64_t add(std::uint64_t key, const Customer& customer, base::WallTime at = noon) {
        return std::get<CustomerStored>(state.apply(StoreCustomer{key, customer, at})).id;
    }

    void follow(std::string_view type, std::uint64_t customer, base::WallTime at = noon) {
        Entry entry;
        entry.number = EntryNumber{number(state.cursor().number) + 1};
        entry.at = at;
        entry.type = type;
        entry.checkout = CheckoutTerms{.method = "stripe", .delivery = "pickup", .customer = customer};
        if (type == entry_type::order_placed) {
            entry.order = OrderNumber{number(state.last_number()) + 1};
            entry.key = "key-" + std::to_string(number(entry.order));
            entry.lines = {{ItemId{1}, "Title", 1, 500}};
            entry.total = 500;
        }
        REQUIRE(state.apply(FollowJournal{{state.cursor(), {record::encode(entry)}}, at}) ==
                OrderOutcome{Done{}});
    }

    void forget(base::WallTime before) { state.apply(ForgetCustomers{before, before}); }

    ChangeCustomers change(std::uint64_t id, std::optional<Customer> replacement) {
        const base::Row stored = rows(Customers::select_customer(id)).back();
        const CustomerRow row = CustomerRow::of(stored);
        const std::uint64_t hash = base::row_hash(OrderState::customers_table, stored);
        return {state.customers().changes(), {{id, hash, std::move(replacement), row.row, row.at}}, noon};
    }

    std::optional<Customer> data(std::uint64_t id) {
        const auto found = rows(Customers::select_customer(id));
        return found.empty() ? std::nullopt : CustomerRow::of(found.back()).data;
    }

    /// Stores the changes, verifies the digest, and starts again from the store.
    std::vector<base::Row> rows(const base::Selection& selection) {
        const base::RowChanges changes = state.take_changes();
        for (std::size_t at = 0; at < changes.size(); ++at) {
            const std::pair key{changes[at].table(), changes[at].key()};
            if (changes[at].kind() == base::RowChanges::Kind::put)
                stored_[key] = changes[at].row();
            else
                stored_.erase(key);
        }
        const std::uint64_t digest = state.digest();
        state.clear();
        std::uint64_t sum = 0;
        std::vector<base::Row> found;
        for (const auto& [key, row] : stored_) {
            sum += base::row_hash(key.first, row);
            if (!state.tables()[key.first].archived) state.load(key.first, row);
            if (key.first == selection.table && selection.matches(row)) found.push_back(row);
        }
        REQUIRE(sum == digest);
        REQUIRE(state.digest() == digest);
        return found;
    }

    OrderState state;

private:
    std::map<std::pair<std::uint8_t, base::Value>, base::Row> stored_; ///< by table and key
};

TEST_CASE("an e-mail address is one plain mailbox", "[shop][customers]") {
    for (const char* email : {"a@b.de", "O'Neil+books@mail.example.org", "a.b_c-d@xn--bcher-kva.example"})
        CHECK_FALSE(record::check(Customer{"N", email}));
    CHECK_FALSE(record::check(Customer{"N", std::string(64, 'a') + "@b.de"}));
    CHECK(record::check(Customer{"N", std::string(65, 'a') + "@b.de"}));
    for (const char* email :
         {"abc", "@b.de", "a@", "a@b", "a@b.", "a@.de", "a..b@c.de", ".a@b.de", "a b@c.de", "a@b@c.de",
          "a,b@c.de", "a@b.de,c@d.de", "N <a@b.de>", "a@b.de\r\nBcc: c@d.de", "\"a\"@b.de", "a%c.de@b.de",
          "a@[127.0.0.1]", "=?utf-8?q?a?=@b.de", "ä@b.de"}) {
        CAPTURE(email);
        CHECK(record::check(Customer{"N", email}));
    }
    CHECK(record::check(Customer{"N\r\nBcc: c@d.de", "a@b.de"}));
}

TEST_CASE("a country is two letters, which become capitals", "[shop][customers]") {
    Address address{"1 High Street", "", "Town", "", "", "de"};
    address.tidy();
    CHECK(address.country == "DE");
    CHECK_FALSE(record::check(address));
    for (const char* country : {"", "D", "D1", "DEU", "ä"}) {
        address.country = country;
        CHECK(record::check(address));
    }
}

TEST_CASE("an id that a recovery loses is not given again, also after a wrong clock", "[shop][customers]") {
    StoredCustomers lost;
    StoredCustomers recovered;
    for (StoredCustomers* shop : {&lost, &recovered})
        shop->add(base::hash64("first"), buyer, hours_later(9'000));
    std::set<std::uint64_t> ids;
    for (int count = 0; count < 20; ++count) {
        ids.insert(lost.add(base::hash64("before-" + std::to_string(count)), reader));
        ids.insert(recovered.add(base::hash64("after-" + std::to_string(count)), buyer));
    }
    CHECK(ids.size() == 40);
}

TEST_CASE("generations share no id, even with the same clock and the same keys", "[shop][customers]") {
    const base::WallTime first_at = hours_later(GENERATE(0, 9'000));
    std::set<std::uint64_t> ids;
    for (std::uint64_t series = 1; series <= 64; ++series) {
        StoredCustomers shop;
        shop.add(1, buyer, first_at);
        for (std::uint64_t key = 2; key < 12; ++key) {
            const StoreCustomer command{.key_hash = key, .customer = reader, .at = noon, .series = series};
            ids.insert(std::get<CustomerStored>(shop.state.apply(command)).id);
        }
    }
    CHECK(ids.size() == 640);
}

TEST_CASE("a new id is above those that the journal names", "[shop][customers]") {
    const std::uint64_t lost = StoredCustomers().add(1, reader);
    StoredCustomers recovered;
    recovered.follow(entry_type::order_placed, lost);
    CHECK(recovered.add(2, buyer) > lost);
    CHECK_FALSE(recovered.data(lost));

    const std::uint64_t greatest = 8'500'000'000'000'000;
    recovered.follow(entry_type::order_placed, greatest + 1);
    CHECK(recovered.add(3, reader) < greatest);
    recovered.follow(entry_type::order_placed, greatest);
    CHECK(recovered.add(4, reader) > greatest);
}

TEST_CASE("ids that are more than a second ahead take a step from the key", "[shop][customers]") {
    const auto step_after = [](std::int64_t lead_ms) {
        StoredCustomers shop;
        const std::uint64_t first = shop.add(1, reader, base::WallTime{5'000 + lead_ms});
        return shop.add(7'654'321, buyer, base::WallTime{5'000}) - first;
    };
    CHECK(step_after(1'000) == 1);
    CHECK(step_after(1'001) == 654'322);
}

TEST_CASE("a key has one customer, also after a restart and an erasure", "[shop][customers]") {
    StoredCustomers shop;
    const std::uint64_t id = shop.add(1, reader);
    CHECK(shop.add(2, reader) == id + 1);
    CHECK(shop.data(id) == reader);
    CHECK(shop.add(1, reader) == id);
    CHECK(shop.state.apply(StoreCustomer{1, buyer, noon}) == OrderOutcome{KeyReused{}});
    CHECK(shop.state.apply(StoreCustomer{3, buyer, noon, 0, true}) == OrderOutcome{CustomerStored{0}});
    CHECK(shop.state.apply(StoreCustomer{3, {"", "a@b.de"}, noon}) == OrderOutcome{InvalidCommand{}});

    CHECK(shop.state.apply(shop.change(id, std::nullopt)) == OrderOutcome{Done{}});
    CHECK(shop.state.customers().emptied_rows() == std::vector{id});
    CHECK(shop.add(1, reader) == id);
    CHECK_FALSE(shop.data(id));
    CHECK(shop.rows(Customers::select_rows(0, 9)).size() == 2);
    shop.forget(hours_later(1));
    CHECK(shop.rows(Customers::select_email(reader.email, 0, 9)).empty());
}

TEST_CASE("ids rise whatever the clock says, and are exact in JSON", "[shop][customers]") {
    StoredCustomers shop;
    const std::uint64_t first = shop.add(1, reader);
    CHECK(shop.add(2, reader, base::WallTime{INT64_MIN}) > first);
    CHECK(shop.add(3, reader, base::WallTime{INT64_MAX}) < entry_number_max);
    CHECK(StoredCustomers().add(1, reader, later_by(noon, 1)) > first + 1);
}

TEST_CASE("a correction needs the row as it is now", "[shop][customers]") {
    StoredCustomers shop;
    const std::uint64_t id = shop.add(1, reader);
    const ChangeCustomers correction = shop.change(id, buyer);
    ChangeCustomers twice = correction;
    twice.changes.push_back(twice.changes.front());
    CHECK(shop.state.apply(twice) == OrderOutcome{InvalidCommand{}});
    CHECK(shop.state.apply(correction) == OrderOutcome{Done{}});
    CHECK(shop.state.apply(correction) == OrderOutcome{Outdated{}});
    CHECK(shop.data(id) == buyer);
    CHECK(shop.rows(Customers::select_email(reader.email, 0, 9)).empty());
    CHECK(shop.rows(Customers::select_email("Buyer@Example.ORG", 0, 9)).size() == 1);

    const ChangeCustomers late = shop.change(id, reader);
    shop.forget(hours_later(1));
    CHECK(shop.state.apply(late) == OrderOutcome{Outdated{}});
    CHECK_FALSE(shop.data(id));
}

TEST_CASE("data is erased unless an order or an open checkout has it", "[shop][customers]") {
    StoredCustomers shop;
    const std::uint64_t unused = shop.add(1, reader);
    const std::uint64_t repeated = shop.add(2, reader);
    const std::uint64_t open = shop.add(3, reader);
    const std::uint64_t released = shop.add(4, reader);
    const std::uint64_t paid_late = shop.add(5, reader);
    for (const std::uint64_t id : {open, released, paid_late})
        shop.follow(entry_type::reservation_created, id);
    shop.add(2, reader, hours_later(2));
    shop.follow(entry_type::reservation_released, released, hours_later(2));
    shop.follow(entry_type::reservation_released, paid_late, hours_later(2));
    const auto kept = [&] {
        std::vector<std::uint64_t> ids{unused, repeated, open, released, paid_late};
        std::erase_if(ids, [&](std::uint64_t id) { return !shop.data(id); });
        return ids;
    };

    CHECK_FALSE(shop.state.customers().has_keys_before(noon));
    shop.forget(hours_later(1));
    CHECK(kept() == std::vector{repeated, open, released, paid_late});
    shop.follow(entry_type::order_placed, paid_late, hours_later(3));
    shop.forget(hours_later(24));
    CHECK(kept() == std::vector{open, paid_late});
    CHECK(shop.rows(Customers::select_orders(paid_late, {}, 9)).size() == 1);
    CHECK(shop.state.open_customers() == std::vector{paid_late});
    shop.forget(later_by(noon, CustomerKey::open_seconds_max + 1));
    CHECK(kept() == std::vector{paid_late});
    CHECK_FALSE(shop.state.customers().has_keys_before(base::WallTime{INT64_MAX}));
}

TEST_CASE("one e-mail address has a limited number of checkouts in a day", "[shop][customers]") {
    StoredCustomers shop;
    const auto refused = [&](std::uint64_t key, const std::string& email, base::WallTime at) {
        return shop.state.apply(StoreCustomer{key, {"N", email}, at, 2}) ==
               OrderOutcome{Refused{Refused::Reason::address_limit}};
    };
    CHECK_FALSE(refused(1, "a@b.de", noon));
    CHECK_FALSE(refused(2, "A@B.de", hours_later(2)));
    shop.data(1);
    CHECK(refused(3, "a@b.DE", hours_later(23)));
    CHECK(refused(3, "a+tag@b.de", hours_later(23)));
    CHECK_FALSE(refused(2, "A@B.de", hours_later(23)));
    CHECK_FALSE(refused(4, "c@b.de", hours_later(23)));
    CHECK_FALSE(refused(3, "a@b.de", hours_later(25)));
}

TEST_CASE("a refused checkout frees its key and its e-mail address", "[shop][customers]") {
    StoredCustomers shop;
    const auto is_at_limit = [&] {
        return std::holds_alternative<Refused>(shop.state.apply(StoreCustomer{9, reader, noon, 1}));
    };
    const std::uint64_t id = shop.add(1, reader);
    const StoreCustomer refusal{.key_hash = 1, .customer = reader, .at = noon, .refused = id};
    CHECK(is_at_limit());
    SECTION("its data is erased, and the key's next use stays") {
        shop.state.apply(refusal);
        CHECK(shop.data(id) == reader);
        CHECK_FALSE(is_at_limit());
        const std::uint64_t next = shop.add(1, buyer, hours_later(2));
        shop.forget(hours_later(1));
        CHECK(shop.add(1, buyer) == next);
        CHECK_FALSE(shop.data(id).has_value());
    }
    SECTION("unless another request may have used the customer") {
        SECTION("as a repetition") {
            shop.state.apply(
                StoreCustomer{.key_hash = 1, .customer = reader, .at = noon, .notes_repetition = true});
        }
        SECTION("for an order") {
            shop.follow(entry_type::order_placed, id);
        }
        shop.state.apply(refusal);
        CHECK(is_at_limit());
        CHECK(shop.add(1, reader) == id);
    }
}

TEST_CASE("the number of keys has a limit, and they are forgotten in steps", "[shop][customers]") {
    OrderState state;
    base::Row row(record::field_count<CustomerKey>, std::int64_t{0});
    for (std::size_t key = 1; key <= Customers::keys_max; ++key) {
        row[0] = row[1] = static_cast<std::int64_t>(key);
        state.load(OrderState::customer_keys_table, row);
    }
    CHECK(state.apply(StoreCustomer{0, reader, noon}) == OrderOutcome{MemoryFull{}});
    CHECK(state.customers().key_count() == Customers::keys_max);
    StoreCustomer more{Customers::keys_max + 1, reader, later_by(noon, 1)};
    more.keys_max = Customers::keys_max + 1;
    CHECK(std::holds_alternative<CustomerStored>(state.apply(more)));
    ++more.key_hash;
    CHECK(state.apply(more) == OrderOutcome{MemoryFull{}});
    state.take_changes();
    state.apply(ForgetCustomers{noon, noon});
    CHECK(state.changed_rows() == Customers::forgotten_at_once_max);
    CHECK(std::holds_alternative<CustomerStored>(state.apply(StoreCustomer{0, reader, noon})));
}

TEST_CASE("a checkout is remembered after its data is erased", "[shop][customers]") {
    StoredCustomers shop;
    CHECK(shop.state.customers().empty());
    const std::uint64_t id = shop.add(1, reader);
    shop.follow(entry_type::order_placed, id);
    shop.state.apply(shop.change(id, std::nullopt));
    shop.forget(hours_later(100'000));
    CHECK_FALSE(shop.data(id));
    CHECK_FALSE(shop.state.customers().empty());
}

} // namespace
} // namespace bookstore::shop::customers_test
