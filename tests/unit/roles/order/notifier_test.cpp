#include "unit/roles/shop_cluster.hpp"

#include <prometheus/counter.h>
#include <prometheus/gauge.h>

#include <bookstore/platform/net/promise.hpp>
#include <bookstore/protocol/checkout.hpp>
#include <bookstore/services/outside/notifications.hpp>
#include <bookstore/services/outside/stand_in.hpp>

#include "roles/order/orders/journal_consumer.hpp"
#include "support/catch_result.hpp"

namespace bookstore::roles::notifier_test {
namespace {

using boost::asio::awaitable;
using cluster::Role;
using order::JournalConsumer;
using Numbers = std::vector<std::uint64_t>;
using Texts = std::vector<std::string>;

const cluster::WebhookEndpoint first_hook{.url = "http://127.0.0.1:1/first", .secret = "whsec_c2VjcmV0"};
const cluster::WebhookEndpoint second_hook{.url = "http://127.0.0.1:1/second", .secret = "whsec_c2VjcmV0"};

/// Records each attempt, and succeeds unless `refusals` has its URL or recipient.
struct Receivers : outside::Network {
    awaitable<outside::Reply> call(outside::HttpCall request, base::TimePoint /*deadline*/) override {
        if (request.url.find("/v1/") != std::string::npos) co_return stripe.answer(request, {});
        const std::string id(http::find_header(request.headers, "webhook-id").value_or(""));
        hooks[request.url].push_back(std::stoull(id.substr(id.find('_') + 1)));
        co_return reply_for(request.url, 204);
    }
    awaitable<outside::Reply> send(cluster::MailSettings /*server*/, outside::Mail mail,
                                   base::TimePoint /*deadline*/) override {
        mails.push_back(mail.to);
        if (auto hold = std::exchange(next_mail_ends, std::nullopt)) co_await std::move(*hold).wait();
        co_return reply_for(mail.to, 250);
    }
    outside::Reply reply_for(const std::string& receiver, int success) {
        return refusals.contains(receiver) ? refusals.at(receiver) : outside::Reply{.status = success};
    }

    std::map<std::string, Numbers> hooks;
    outside::StripeStandIn stripe{{.requests_per_second = 0}};
    Texts mails;
    std::optional<net::Promise<bool>> next_mail_ends;
    std::map<std::string, outside::Reply> refusals;
};

cluster::Config with_hooks(std::vector<cluster::WebhookEndpoint> endpoints) {
    cluster::Config config;
    config.webhooks = std::move(endpoints);
    return config;
}

cluster::Config with_mail() {
    cluster::Config config;
    config.mail.server = "smtp://127.0.0.1:1";
    config.mail.from = "shop@books.example";
    config.mail.staff = "staff@books.example";
    return config;
}

/// Its journal begins with seven entries, one for each book.
struct NotifyingShop : Receivers, ShopCluster {
    explicit NotifyingShop(cluster::Config settings, unsigned orders = 1)
        : ShopCluster(1, orders, std::chrono::hours(24), shop::feature_level, std::move(settings), this) {
        REQUIRE(run_until_ready());
        settle();
    }

    void settle() { scheduler.run_for(base::seconds(2)); }
    void restock(int times = 1) {
        while (times > 0) {
            replication::PackedStrings commands;
            for (int i = 0; i < 1'000 && times > 0; ++i, --times)
                commands.add(encode(shop::CatalogCommand{shop::Update{shop::ItemId{2}, 1, std::nullopt}}));
            REQUIRE(propose_to_catalog(commands));
        }
        settle();
    }
    /// Returns the id of the customer.
    std::uint64_t check_out(const std::string& email) {
        const shop::StoreCustomer store{++checkouts, {"A Reader", email}, scheduler.wall_now()};
        const auto stored = propose(Role::order, order_group_methods, {encode(shop::OrderCommand{store})});
        const auto outcome = decode<shop::OrderOutcome>(*stored.value().outcomes.begin()).value();
        shop::Reserve reserve{.key = "checkout-" + std::to_string(checkouts),
                              .lines = {{shop::ItemId{1}, 1}}};
        reserve.checkout = {.method = "later",
                            .delivery = "pickup",
                            .currency = "USD",
                            .customer = std::get<shop::CustomerStored>(outcome).id,
                            .seconds = std::int64_t{30} * 86'400};
        reserve.author.at = scheduler.wall_now();
        REQUIRE(propose_to_catalog({encode(shop::CatalogCommand{reserve})}));
        settle();
        return reserve.checkout->customer;
    }
    double stuck_seconds(const std::string& work) {
        return stuck_gauge(metrics(Role::order, 0), work).Value();
    }
    double mails_that_were(const std::string& outcome) {
        return metrics(Role::order, 0).counter("bookstored_mails_total", "", {{"outcome", outcome}}).Value();
    }
    std::uint64_t stored_cursor() {
        for (const auto& [key, row] : stored_orders(0).written.rows)
            if (key.first == shop::OrderState::followers_table)
                return static_cast<std::uint64_t>(std::get<std::int64_t>(row.back()));
        return UINT64_MAX;
    }

    std::uint64_t checkouts = 0;
};

TEST_CASE("a failing endpoint gets its entry again, ever more rarely, and delays no other",
          "[roles][notifier]") {
    NotifyingShop shop(with_hooks({first_hook, second_hook}));
    CHECK(std::exchange(shop.hooks, {})[first_hook.url] == Numbers{1, 2, 3, 4, 5, 6, 7});
    shop.refusals[first_hook.url] = {.status = GENERATE(0, 302, 500)};
    shop.restock(2);
    CHECK(shop.hooks[second_hook.url] == Numbers{8, 9});
    shop.scheduler.run_for(base::seconds(38));
    CHECK(shop.hooks[first_hook.url] == Numbers(6, 8)); // after 0, 1, 3, 7, 15 and 31 s, less the jitter
    CHECK(shop.stuck_seconds(outside::name_of(first_hook)) == Approx(40).margin(1));
    CHECK(shop.stuck_seconds(outside::name_of(second_hook)) == 0);
    shop.refusals.clear();
    shop.scheduler.run_for(base::seconds(30));
    CHECK(shop.hooks[first_hook.url] == Numbers{8, 8, 8, 8, 8, 8, 8, 9});
    CHECK(shop.stuck_seconds(outside::name_of(first_hook)) == 0);
}

TEST_CASE("receivers can ask for a pause, or for the end", "[roles][notifier][limits]") {
    NotifyingShop shop(with_hooks({first_hook, second_hook}));
    shop.hooks.clear();
    shop.refusals[first_hook.url] = {.status = 429, .retry_after = std::chrono::hours(5)};
    shop.refusals[second_hook.url] = {.status = 410};
    shop.restock();
    shop.refusals.clear();
    for (int minute = 1; minute < 57; ++minute) {
        shop.scheduler.pause_for(Backoff::pause_max);
        shop.scheduler.run_for(base::milliseconds(200));
    }
    CHECK(shop.hooks[first_hook.url] == Numbers{8});
    shop.scheduler.pause_for(std::chrono::minutes(4));
    shop.settle();
    CHECK(shop.hooks[first_hook.url] == Numbers{8, 8});
    CHECK(shop.hooks[second_hook.url] == Numbers{8});
}

TEST_CASE("a new follower begins with its process, and a known one at its cursor", "[roles][notifier]") {
    NotifyingShop shop(with_hooks({first_hook}));
    shop.refusals[first_hook.url] = {.status = 500};
    shop.restock(3);
    shop.config(Role::order, 0).webhooks.push_back(second_hook);
    shop.restart(Role::order, 0);
    shop.refusals.clear();
    shop.hooks.clear();
    shop.restock();
    CHECK(shop.hooks[first_hook.url] == Numbers{8, 9, 10, 11});
    CHECK(shop.hooks[second_hook.url] == Numbers{11});
}

TEST_CASE("the next leader continues where the last one has stopped", "[roles][notifier]") {
    NotifyingShop shop(with_hooks({first_hook}), 3);
    for (unsigned id = 0; id < 3; ++id) {
        shop.cut_off(Role::order, id);
        shop.restock();
        shop.reconnect(Role::order, id);
        shop.settle();
    }
    CHECK(shop.hooks[first_hook.url] == Numbers{1, 2, 3, 4, 5, 6, 7, 8, 9, 10});
}

TEST_CASE("a follower passes the jump after a restore", "[roles][notifier]") {
    NotifyingShop shop(with_hooks({first_hook}));
    const auto earlier = shop.disks_of(Role::catalog, 0);
    shop.restock();
    shop.cut_off(Role::order, 0);
    shop.restart(Role::catalog, 0, &earlier);
    REQUIRE(shop.propose_to_catalog({encode(shop::CatalogCommand{shop::RenumberChanges{7, 100'000}})}));
    shop.reconnect(Role::order, 0);
    REQUIRE(shop.run_until_ready());
    shop.restock();
    const Numbers& sent = shop.hooks[first_hook.url];
    REQUIRE(sent.size() == 10);
    CHECK(sent[7] == 8);
    CHECK(sent[8] > 1'000'000);
    CHECK(sent[9] == sent[8] + 1);
}

TEST_CASE("a follower waits for an entry that the disk has lost", "[roles][notifier]") {
    NotifyingShop shop(with_hooks({first_hook}));
    shop.refusals[first_hook.url] = {.status = 500};
    shop.restock(3);
    shop.scheduler.run_for(base::seconds(3));
    const std::int64_t lost = GENERATE(9, 10);
    auto row = shop.stored_orders(0).written.rows.extract({shop::OrderState::journal_table, lost});
    REQUIRE_FALSE(row.empty());
    shop.refusals.clear();
    shop.hooks.clear();
    shop.scheduler.run_for(base::seconds(10));
    CHECK(shop.hooks[first_hook.url] == (lost == 9 ? Numbers{8} : Numbers{8, 9}));
    CHECK(shop.stuck_seconds(outside::name_of(first_hook)) > 0);
    shop.stored_orders(0).written.rows.insert(std::move(row));
    shop.scheduler.run_for(base::seconds(20));
    CHECK(shop.hooks[first_hook.url] == Numbers{8, 9, 10});
}

TEST_CASE("the cursor is rarely stored for entries that need no mail", "[roles][notifier][limits]") {
    NotifyingShop shop(with_mail());
    REQUIRE(shop.buy(0, "plain", {{shop::ItemId{1}, 1}}));
    shop.restock(JournalConsumer::passed_entries_max - 9);
    CHECK(shop.stored_cursor() == 0);
    shop.restock(2);
    CHECK(shop.stored_cursor() == JournalConsumer::passed_entries_max + 1); // the end of that page
    CHECK(shop.mails.empty());
}

TEST_CASE("a shop without the settings has no follower", "[roles][notifier]") {
    NotifyingShop shop({});
    shop.restock();
    CHECK(shop.stored_cursor() == UINT64_MAX);
}

TEST_CASE("mails wait for their server for a week", "[roles][notifier][limits]") {
    NotifyingShop shop(with_mail());
    for (const char* to : {"staff@books.example", "old@mail.example", "newer@mail.example"})
        shop.refusals[to] = {};
    shop.check_out("old@mail.example");
    shop.scheduler.pause_for(std::chrono::days(1));
    shop.settle();
    shop.check_out("newer@mail.example");
    shop.scheduler.pause_for(std::chrono::days(6));
    shop.refusals.clear();
    shop.mails.clear();
    shop.settle();
    CHECK(std::ranges::is_permutation(shop.mails, Texts{"staff@books.example", "newer@mail.example"}));
    CHECK(shop.mails_that_were("expired") == 2);
}

TEST_CASE("a mail follows a correction or an erasure during the note to the staff", "[roles][notifier]") {
    NotifyingShop shop(with_mail());
    const net::Promise<bool> note_ends;
    shop.next_mail_ends = note_ends;
    EditCustomer edit{shop.check_out("wrong@mail.example")};
    Texts expected{"staff@books.example"};
    REQUIRE(shop.mails == expected);
    if (GENERATE(false, true)) {
        edit.patch = R"({"email": "right@mail.example"})";
        expected.emplace_back("right@mail.example");
    }
    REQUIRE(shop.ShopCluster::call(shop.endpoint(Role::order, 0), method::edit_customer, edit));
    note_ends.set(true);
    shop.settle();
    CHECK(shop.mails == expected);
}

TEST_CASE("an idle shop needs less than half of Stripe's 10,000 reads a month", "[roles][stripe][limits]") {
    cluster::Config config;
    config.stripe.api_url = "http://127.0.0.1:1";
    config.stripe.secret_key = outside::StripeStandIn::Options().secret_key;
    config.checkout.hold = base::seconds(60);
    NotifyingShop shop(config);
    shop.stripe.behaviour().forbidden = GENERATE("", "GET /v1/disputes");
    const auto reads_in_six_hours = [&] {
        const std::uint64_t before = shop.stripe.reads();
        for (int step = 0; step < 72; ++step) {
            shop.scheduler.pause_for(base::seconds(299));
            shop.scheduler.run_for(base::seconds(1));
        }
        return shop.stripe.reads() - before;
    };
    reads_in_six_hours(); // a failing sweep slows down meanwhile
    const std::uint64_t monthly = reads_in_six_hours() * 4 * 31;
    CHECK(monthly > 3'000);
    CHECK(monthly < 5'000);
}

} // namespace
} // namespace bookstore::roles::notifier_test
