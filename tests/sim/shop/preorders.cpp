// Shops whose books have not arrived. They have clients of their own, for promises 1, 5, 10 and 14.

#include <numeric>
#include <ranges>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include <bookstore/platform/record/json_reader.hpp>
#include <bookstore/shop/ledger.hpp>

#include "sim/shop/payment_checker.hpp"
#include "sim/shop/simulation.hpp"

namespace bookstore::shopsim {
namespace {

using boost::asio::awaitable;
using std::to_string;

class PreorderClient : private Caller {
public:
    static constexpr std::int64_t books = 3;

    PreorderClient(ClientContext& context, SimStripe& stripe, std::uint64_t number)
        : Caller(context, number), stripe_(stripe) {}

    awaitable<void> announce() {
        for (std::int64_t item = 1; item <= books; ++item)
            co_await edit(to_string(item),
                          R"({"stock":1,"arrives":"2-4","orderable":)" + to_string(item == 1 ? 60 : 8) + "}");
    }

    awaitable<void> check_out(std::string lines, bool by_card) {
        const SentChange made = co_await send("/v1/checkouts", checkout_of(lines, by_card));
        if (const auto* url = made.answer.if_contains("payment_url"))
            stripe_.pay_after(base::milliseconds(random_number(1, 1'500)), std::string(url->as_string()),
                              false);
    }

    awaitable<void> run(const bool& stopped, bool is_staff) {
        constexpr sim::DurationRange think_time{base::milliseconds(5), base::milliseconds(200)};
        while (!stopped) {
            auto step = is_staff ? work() : visit();
            co_await std::move(step);
            co_await pause(think_time);
        }
    }

    /// A read shows no copy on sale beside a queue, and no version below one that was shown before.
    awaitable<void> read_book(HostId frontend, std::uint64_t item) {
        const std::uint64_t known = context_.seen.newest[item];
        http::Request read = make_request(http::Verb::get, "/v1/books/" + to_string(item));
        const auto response = co_await request(frontend, std::move(read));
        if (!response || response->status != 200) co_return;
        const boost::json::object book = boost::json::parse(response->body).as_object();
        const auto version = book.at("version").to_number<std::uint64_t>();
        if (book.contains("waiting") && book.at("stock") != 0)
            context_.fail("a copy is on sale while an order waits: " + response->body);
        if (version < known && !context_.seen.may_forget())
            context_.fail("a read is stale: " + response->body);
        context_.seen.newest[item] = std::max(context_.seen.newest[item], version);
    }

private:
    static constexpr sim::DurationRange time_to_notice{base::milliseconds(1), base::milliseconds(600)};

    static std::string checkout_of(const std::string& lines, bool by_card) {
        return R"({"delivery":"pickup","customer":{"name":"A Reader","email":"reader@mail.example"},"lines":[)" +
               lines + R"(],"payment":")" + (by_card ? "stripe" : "later") + R"("})";
    }

    awaitable<void> visit() {
        const std::int64_t item = random_number(1, books), kind = random_number(1, 7);
        const std::string line =
            R"({"item":)" + to_string(item) + R"(,"quantity":)" + to_string(random_number(1, 3));
        const std::string second =
            kind == 1 ? R"(,{"wait":true,"item":)" + to_string(item % books + 1) + "}" : "";
        if (kind <= 2) return check_out(line + R"(,"wait":true})" + second, sim::one_in(context_.random, 3));
        if (kind == 3) return post("/v1/orders", R"({"lines":[)" + line + "}]}");
        if (kind == 4) return reserve(line + "}");
        if (kind == 7) return reserve(R"({"item":)" + to_string(books + 2) + "}");
        return read_book(random_frontend(), static_cast<std::uint64_t>(item));
    }

    awaitable<void> reserve(std::string line) {
        const SentChange made =
            co_await send("/v1/reservations", R"({"expires_in":1,"lines":[)" + line + "]}");
        if (!made.answer.contains("reservation") || sim::one_in(context_.random, 2)) co_return;
        co_await pause(time_to_notice);
        co_await post("/v1/orders", R"({"reservation":)" + serialize(made.answer.at("reservation")) + "}");
    }

    awaitable<void> work() {
        const std::string item = to_string(random_number(1, books));
        const std::int64_t copies = sim::one_in(context_.random, 5) ? 45 : random_number(1, 4);
        if (sim::one_in(context_.random, 15)) stripe_.refund_in_dashboard();
        if (sim::one_in(context_.random, 40)) stripe_.dispute();
        const std::int64_t percent = random_number(0, 99);
        if (percent < 30) {
            const std::string change = (percent < 15   ? R"("delta":)"
                                        : percent < 22 ? R"("delta":-)"
                                                       : R"("counted":)") +
                                       to_string(copies);
            const bool takes = percent >= 15 && !sim::one_in(context_.random, 3);
            return post("/v1/stock-changes", R"({"changes":[{"item":)" + item + "," + change +
                                                 (takes ? R"(}],"take_from_orders":true})" : "}]}"));
        }
        if (percent < 40) return deliver_and_correct(item, copies, false);
        if (percent < 45) return deliver_and_correct(to_string(books + 2), random_number(2, 4), true);
        if (percent < 55)
            return edit(item, R"({"stock":0,"orderable":9,"arrives":")" + to_string(copies) + R"("})");
        if (percent < 58) return edit(item, R"({"arrives":"never"})");
        if (percent < 70) return serve_school();
        if (percent < 75)
            return edit(to_string(random_number(1, books + 1)),
                        R"({"published":")" +
                            std::string(sim::pick(context_.random,
                                                  {"2025-12-01", "2026-01-02", "2026-06-01", "2026-09-15"})) +
                            R"("})");
        const auto& known = context_.seen.order_numbers;
        const std::uint64_t last = known.empty() ? 1 : *known.rbegin();
        return work_on(last - context_.random.below(std::min<std::uint64_t>(last, 30)), item,
                       random_number(1, 2));
    }

    /// Many steps in one order of several copies, which need not wait.
    awaitable<void> serve_school() {
        const std::string item = to_string(books + 1);
        co_await post("/v1/stock-changes", R"({"changes":[{"delta":4,"item":)" + item + "}]}");
        const SentChange made =
            co_await send("/v1/checkouts", checkout_of(R"({"quantity":4,"item":)" + item + "}", false));
        if (!made.answer.contains("order")) co_return;
        const auto order = made.answer.at("order").to_number<std::uint64_t>();
        if (sim::one_in(context_.random, 3)) { // random steps seldom begin with a refund
            const std::string path = "/v1/orders/" + to_string(order);
            co_await post(path + "/payment", "{}");
            co_await post(path + "/returns", R"({"refund":300,"lines":[{"item":)" + item + "}]}");
        }
        co_await work_on(order, item, 8);
    }

    awaitable<void> work_on(std::uint64_t order, std::string item, std::int64_t steps) {
        const std::string path = "/v1/orders/" + to_string(order);
        for (; steps > 0; --steps) {
            const std::pair<std::string, std::string> step = random_step(item, steps <= 2);
            SentChange made = co_await send(path + step.first, step.second);
            if (made.answer.contains("questions") && !sim::one_in(context_.random, 4))
                made = co_await send(path + step.first, step.second, http::Verb::post, true);
            if (made.status == 0) co_return;
            if (!made.answer.contains("undoes") || !sim::one_in(context_.random, 3)) continue;
            co_await pause(time_to_notice);
            co_await post(path + "/undo", "{}");
        }
    }

    /// The end of its path, and its body.
    std::pair<std::string, std::string> random_step(const std::string& item, bool may_end) {
        if (may_end && sim::one_in(context_.random, 2)) {
            if (sim::one_in(context_.random, 6)) return {"/cancellation", R"({"restock":false})"};
            return {sim::pick(context_.random,
                              {"/cancellation", "/cancellation", "/withdrawal", "/shipment", "/undo"}),
                    "{}"};
        }
        const std::string amount = to_string(random_number(20, 900)),
                          copy = R"({"lines":[{"item":)" + item + "}]";
        return sim::pick<std::pair<std::string, std::string>>(
            context_.random, {{"/payment", "{}"},
                              {"/payment", "{}"},
                              {"/payment", R"({"amount":)" + amount + "}"},
                              {"/shipment", "{}"},
                              {"/returns", copy + "}"},
                              {"/returns", copy + R"(,"restock":false})"},
                              {"/returns", copy + R"(,"refund":)" + amount + "}"},
                              {"/adjustments", R"({"item":)" + item + R"(,"amount":-)" + amount + "}"},
                              {"/adjustments", R"({"item":)" + item + R"(,"amount":-25})"},
                              {"/adjustments", R"({"item":)" + item + R"(,"amount":-75,"refund":{}})"},
                              {"/adjustments", R"({"write_off":true})"}});
    }

    /// Undoes the delivery, replaces it, or does both in either order. `reserves`: customers hold its copies.
    awaitable<void> deliver_and_correct(std::string item, std::int64_t booked, bool reserves) {
        const std::string note = R"({"purpose":"delivery","books":[{"id":)" + item + R"(,"stock":)";
        if (reserves) // customers must not find other copies
            co_await post("/v1/stock-changes",
                          R"({"take_from_orders":true,"changes":[{"counted":0,"item":)" + item + "}]}");
        const std::string delivery = note + to_string(booked) + "}]}";
        SentChange made = co_await send("/v1/book-batches", delivery);
        if (made.answer.contains("questions"))
            made = co_await send("/v1/book-batches", delivery, http::Verb::post, true);
        if (!made.answer.contains("import")) co_return;
        const auto import = made.answer.at("import").to_number<std::uint64_t>();
        if (reserves) co_await check_out(R"({"item":)" + item + "}", true);
        co_await pause(time_to_notice);
        if (sim::one_in(context_.random, 2)) {
            const bool is_undone = co_await undo_import(import);
            if (!is_undone || sim::one_in(context_.random, 2)) co_return;
        }
        const std::vector<std::int64_t> deltas = co_await read_delivery(item, import);
        if (deltas.empty()) co_return;
        booked = std::reduce(deltas.begin(), deltas.end());
        co_await post("/v1/book-batches", note + to_string(random_number(0, 6)) + R"(}],"replaces":)" +
                                              to_string(import) + R"(,"replaced_entries":)" +
                                              to_string(deltas.size()) + R"(,"matches":[{"row":0,"item":)" +
                                              item + R"(,"booked":)" + to_string(booked) + "}]}");
        if (sim::one_in(context_.random, 3)) co_await undo_import(import);
    }

    /// The copies that each entry of the delivery has booked. Like bookstorectl, it asks the journal.
    awaitable<std::vector<std::int64_t>> read_delivery(std::string item, std::uint64_t import) {
        http::Request read = make_request(http::Verb::get, "/v1/journal");
        read.query = {{"item", item}, {"after", to_string(import - 1)}, {"limit", "1000"}};
        const auto response = co_await request(random_frontend(), std::move(read));
        std::vector<std::int64_t> deltas;
        if (!response || response->status != 200) co_return deltas;
        const boost::json::value page = boost::json::parse(response->body);
        for (const boost::json::value& shown : page.at("entries").as_array()) {
            if (!shown.as_object().contains("import")) continue;
            const shop::Entry entry =
                record::parse_json<shop::Entry>(serialize(shown), record::Source::own).value.value();
            if (number(entry.import->id) == import) deltas.push_back(net_deltas(entry).begin()->second);
        }
        co_return deltas;
    }

    /// False: the import may not be undone yet.
    awaitable<bool> undo_import(std::uint64_t import) {
        const SentChange undo{SentChange::Kind::undo, import};
        context_.seen.changes.push_back(undo);
        for (int step = 0; step < 2; ++step) { // the first may undo a correction
            const SentChange made = co_await send("/v1/imports/" + to_string(import) + "/undo", "{}");
            if (made.status != 200) break;
            if (made.answer.at("undone") == true) co_return true;
        }
        co_return false;
    }

    awaitable<void> post(std::string path, std::string body) {
        co_await send(std::move(path), std::move(body));
    }
    awaitable<void> edit(std::string item, std::string patch) {
        co_await send("/v1/books/" + item, std::move(patch), http::Verb::patch);
    }

    awaitable<SentChange> send(std::string path, std::string body, http::Verb verb = http::Verb::post,
                               bool confirms = false) {
        SentChange sent{.body = boost::json::parse(body).as_object(),
                        .key = "key-of-a-waiting-client-" + to_string(number_) + "-" + to_string(++keys_),
                        .call = now(),
                        .confirms = confirms};
        http::Request wanted = make_request(verb, path, {}, std::move(body));
        if (confirms)
            wanted.query.emplace_back("confirm", "embargo,repeated-delivery,incomplete-invoice");
        else if (path == "/v1/checkouts" || path.starts_with("/v1/orders/")) // the shop has no seller
            wanted.query.emplace_back("confirm", "incomplete-invoice");
        wanted.headers.emplace_back("Idempotency-Key", sent.key);
        for (unsigned attempts = 0; sent.status == 0 && attempts < context_.scenario.attempts_max;
             ++attempts) {
            if (attempts > 0) co_await pause(retry_pause);
            const auto response = co_await request(random_frontend(), wanted);
            if (!response || response->status == 503) continue;
            sent.status = response->status;
            sent.answer = boost::json::parse(response->body).as_object();
            if (sent.status == 500 ||
                (sent.status == 400 && response->body.find("not-in-order") == std::string::npos))
                context_.fail(path + " got " + response->body);
        }
        if (const auto* order = sent.answer.if_contains("order"))
            context_.seen.order_numbers.insert(order->to_number<std::uint64_t>());
        context_.seen.changes.push_back(sent);
        co_return sent;
    }

    SimStripe& stripe_;
};

/// An order that has never been complete is no income, and one that is complete is no prepayment.
void check_prepayments(const Entries& entries, const Ledger& ledger) {
    struct Account {
        shop::OrderView view;
        std::int64_t earned = 0, prepaid = 0, surplus = 0;
        bool was_complete = false;
    };
    std::map<shop::OrderNumber, Account> accounts;
    for (const auto& [id, entry] : entries) {
        if (entry.order == shop::OrderNumber{}) continue;
        const Ledger::OrderState& state = *ledger.orders.at(number(entry.order)).states.at(id);
        Account& account = accounts[entry.order];
        if (entry.type == shop::entry_type::order_placed)
            account = {.view = shop::OrderView::of(entry.placed())};
        for (const shop::Posting& posting : shop::postings(account.view, entry, false)) {
            if (posting.account == "income:surplus")
                account.surplus -= posting.amount;
            else if (posting.account.starts_with("income") || posting.account.starts_with("liabilities:tax"))
                account.earned -= posting.amount;
            if (posting.account == "liabilities:prepayments") account.prepaid -= posting.amount;
        }
        shop::advance(account.view, entry);
        require(account.surplus == state.surplus, entry, "posts a wrong surplus");
        const bool is_complete = state.status != "cancelled" && !state.waits();
        account.was_complete = account.was_complete || is_complete;
        if (is_complete)
            require(account.earned == state.charged && account.prepaid == 0, entry, "posts a wrong income");
        if (!account.was_complete)
            require(account.earned == 0 && (account.prepaid == state.money() || state.money() < 0), entry,
                    "posts a wrong prepayment");
    }
}

/// Feature level 13: by itself, the shop sends back all that it owes a customer of Stripe, and no money that
/// it has kept for returned copies.
void check_unasked_refunds(const Entries& entries, const Ledger& ledger) {
    for (const auto& [id, entry] : entries) {
        if (entry.order == shop::OrderNumber{} ||
            (entry.reason != "unavailable" && entry.reason != "withdrawn"))
            continue;
        const Ledger::Order& order = ledger.orders.at(number(entry.order));
        const Ledger::OrderState &before = order.before(entry), &state = *order.states.at(id);
        if (order.placed->payment_id.empty() || !state.staff_money.empty() || state.charged_back > 0 ||
            state.has_failed_refund)
            continue;
        const std::int64_t kept = std::min(order.kept(before), before.money());
        const std::int64_t stays = state.status == "cancelled" ? state.money() : order.kept(state);
        const std::int64_t rounding = std::ssize(tax_added_by(*order.placed)); // a cent for each charge
        require(std::abs(stays - kept) <= rounding && (state.status == "cancelled" || state.balance() == 0),
                entry, "sends other money back than the shop owes");
    }
}

} // namespace

void Simulation::start_preorder_clients() {
    std::uint64_t number = 0;
    const auto start_client = [&](auto task) {
        spawn_client([task, client = std::make_shared<PreorderClient>(*client_context_, *stripe_, ++number)] {
            return task(*client);
        });
    };
    const auto finish = [this] {
        run_until([this] { return clients_running_ == 0; }, base::seconds(60), "the first pre-orders");
    };
    start_client([](PreorderClient& client) { return client.announce(); });
    finish();
    for (int i = 0; i < 32; ++i) // a queue that takes several steps
        start_client(
            [](PreorderClient& client) { return client.check_out(R"({"item":1,"wait":true})", false); });
    finish();
    for (const bool is_staff : {true, true, true, false, false, false, false})
        start_client(
            [this, is_staff](PreorderClient& client) { return client.run(clients_stopped_, is_staff); });
}

Stats Simulation::check_preorders() {
    const bool has_gap = seen_.may_have_gap() && replica_checker_.was_restored();
    run_for(base::seconds(3)); // reservations end
    has_gap ? wait_until_converged() : wait_until_settled();
    const auto orders = replica_checker_.check(seen_).first;
    for (const SentChange& sent : seen_.changes) {
        const auto count = std::ranges::count(orders, sent.key, &verify::BookedOrder::key);
        if (count > 1 && !seen_.may_forget_keys()) fail("the key " + sent.key + " has two orders");
        if (count == 0 && sent.answer.contains("checkout") && sent.answer.contains("order") &&
            !seen_.may_be_lost(sent.call))
            fail("the order with the key " + sent.key + " was answered, and is lost");
    }
    Stats stats{.upgraded = scenario_.upgrade.has_value(),
                .recovered = seen_.catalog_recovered || seen_.orders_recovered,
                .gaps = has_gap};
    if (!has_gap) {
        const Entries entries = replica_checker_.entries();
        const Ledger ledger(entries);
        check_shelves(entries, ledger, seen_, replica_checker_.books());
        check_prepayments(entries, ledger);
        if (!seen_.may_forget()) check_unasked_refunds(entries, ledger);
        replica_checker_.compare_copies(ledger);
        if (!scenario_.upgrade) check_embargoes(entries, ledger, seen_);
        stats.count_steps(entries);
        replica_checker_.audit(stripe_.get());
    }
    if (failure_) throw_failure();
    return stats;
}

} // namespace bookstore::shopsim
