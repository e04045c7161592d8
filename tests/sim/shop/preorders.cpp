// Shops whose books have not arrived. They have clients and a model of their own, for promises 1, 5 and 14.

#include <ranges>

#include <boost/json/parse.hpp>

#include <bookstore/record/json.hpp>

#include "sim/shop/ledger.hpp"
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
        const std::string body =
            R"({"delivery":"pickup","customer":{"name":"A Reader","email":"reader@mail.example"},"lines":[)" +
            lines + R"(],"payment":")" + (by_card ? "stripe" : "later") + R"("})";
        const SentChange made = co_await send("/v1/checkouts", body);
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
    awaitable<void> visit() {
        const std::int64_t item = random_number(1, books), kind = random_number(1, 6);
        const std::string line =
            R"({"item":)" + to_string(item) + R"(,"quantity":)" + to_string(random_number(1, 3));
        const std::string second =
            kind == 1 ? R"(,{"wait":true,"item":)" + to_string(item % books + 1) + "}" : "";
        if (kind <= 2) return check_out(line + R"(,"wait":true})" + second, sim::one_in(context_.random, 3));
        if (kind == 3) return post("/v1/orders", R"({"lines":[)" + line + "}]}");
        if (kind == 4) return post("/v1/reservations", R"({"expires_in":1,"lines":[)" + line + "}]}");
        return read_book(random_frontend(), static_cast<std::uint64_t>(item));
    }

    awaitable<void> work() {
        const std::string item = to_string(random_number(1, books));
        const std::string copies = to_string(sim::one_in(context_.random, 5) ? 45 : random_number(1, 4));
        const std::int64_t percent = random_number(0, 99);
        if (percent < 30)
            return post("/v1/stock-changes", R"({"changes":[{"item":)" + item +
                                                 (percent < 20 ? R"(,"delta":)" : R"(,"counted":)") + copies +
                                                 "}]}");
        if (percent < 42)
            return deliver_and_undo(R"({"purpose":"delivery","books":[{"id":)" + item + R"(,"stock":)" +
                                    copies + "}]}");
        if (percent < 56) return edit(item, R"({"stock":0,"orderable":9,"arrives":")" + copies + R"("})");
        if (percent < 60) return edit(item, R"({"arrives":"never"})");
        const auto& known = context_.seen.order_numbers;
        const std::uint64_t last = known.empty() ? 1 : *known.rbegin();
        const std::string order =
            "/v1/orders/" + to_string(last - context_.random.below(std::min<std::uint64_t>(last, 30)));
        if (percent < 70) return post(order + "/returns", R"({"lines":[{"item":)" + item + "}]}");
        return post(order +
                        sim::pick(context_.random, {"/cancellation", "/withdrawal", "/payment", "/shipment"}),
                    "{}");
    }

    awaitable<void> deliver_and_undo(std::string file) {
        const SentChange made = co_await send("/v1/book-batches", std::move(file));
        const auto* import = made.answer.if_contains("import");
        if (import == nullptr) co_return;
        const SentChange undo{SentChange::Kind::undo, import->to_number<std::uint64_t>()};
        context_.seen.changes.push_back(undo);
        co_await post("/v1/imports/" + to_string(undo.item) + "/undo", "{}");
    }

    awaitable<void> post(std::string path, std::string body) {
        co_await send(std::move(path), std::move(body));
    }
    awaitable<void> edit(std::string item, std::string patch) {
        co_await send("/v1/books/" + item, std::move(patch), http::Verb::patch);
    }

    awaitable<SentChange> send(std::string path, std::string body, http::Verb verb = http::Verb::post) {
        SentChange sent{.body = boost::json::parse(body).as_object(),
                        .key = "key-of-a-waiting-client-" + to_string(number_) + "-" + to_string(++keys_),
                        .call = now()};
        http::Request wanted = make_request(verb, path, {}, std::move(body));
        wanted.headers.emplace_back("Idempotency-Key", sent.key);
        for (unsigned attempts = 0; sent.status == 0 && attempts < context_.scenario.attempts_max;
             ++attempts) {
            if (attempts > 0) co_await pause(retry_pause);
            const auto response = co_await request(random_frontend(), wanted);
            if (!response || response->status == 503) continue;
            sent.status = response->status;
            sent.answer = boost::json::parse(response->body).as_object();
            if (sent.status == 500 || (sent.status == 400 && !path.ends_with("/returns")))
                context_.fail(path + " got " + response->body);
        }
        if (const auto* order = sent.answer.if_contains("order"))
            context_.seen.order_numbers.insert(order->to_number<std::uint64_t>());
        context_.seen.changes.push_back(sent);
        co_return sent;
    }

    SimStripe& stripe_;
};

/// Follows the copies through the journal. It does not read what the entries say about queues.
class QueueModel {
public:
    explicit QueueModel(const Observations& seen) {
        for (const SentChange& sent : seen.changes)
            requests_[sent.key] = &sent;
    }

    void add(const shop::Entry& entry) {
        using namespace shop::entry_type;
        moved_.clear();
        for (const auto& [item, delta] : entry.stock)
            books_[item].stock += moved_[item] = delta;
        if (entry.book) correct(entry, *entry.book);
        if (entry.count) check_count(entry);
        if (entry.type == reservation_created) holds_[entry.number] = take(entry);
        if (entry.type == reservation_released) {
            for (auto& [item, line] : holds_.at(entry.reservation))
                give_back(entry, item, line, line.has + line.lacks);
            holds_.erase(entry.reservation);
        }
        if (entry.type == order_placed) {
            auto held = holds_.extract(entry.reservation);
            orders_[entry.order] = {held ? held.mapped() : take(entry), entry.checkout.has_value()};
        } else if (entry.order != shop::OrderNumber{}) {
            change(entry, orders_.at(entry.order));
        }
    }

    void compare(const shop::StoredBook& stored) {
        const Title& book = books_[stored.id];
        std::int64_t waiting = 0;
        for (Placed& order : orders_ | std::views::values)
            waiting += order.lines[stored.id].lacks;
        if (stored.orderable != book.orderable || stored.waiting != waiting ||
            (waiting > 0 && (book.stock > 0 || book.never)))
            throw sim::Failure("the model has " + to_string(book.orderable) + " orderable and " +
                               to_string(waiting) + " waiting copies of " + record::to_json(stored.book()));
    }

private:
    struct Title {
        std::int64_t stock = 0, orderable = 0;
        bool never = false;
    };
    struct Share {
        std::int64_t has = 0, lacks = 0;
    };
    using Shares = std::map<shop::ItemId, Share>;
    struct Placed {
        Shares lines;
        bool is_open = false;
    };

    std::optional<shop::OrderNumber> head(shop::ItemId item) {
        for (auto& [number, order] : orders_)
            if (order.lines[item].lacks > 0) return number;
        return std::nullopt;
    }

    void correct(const shop::Entry& entry, const shop::Book& book) {
        Title& title = books_[book.id];
        require(entry.type != shop::entry_type::book_changed ||
                    std::ranges::count(entry.changed, "orderable") > 0 || title.orderable == book.orderable,
                entry, "has other orderable copies than the model");
        title.orderable = book.orderable;
        title.never = book.arrives == "never";
    }

    void check_count(const shop::Entry& entry) {
        const auto* changes = requests_.at(entry.key)->body.if_contains("changes");
        if (changes == nullptr) return;
        const shop::ItemId item = entry.stock.at(0).item;
        std::int64_t shelf = books_[item].stock;
        for (Shares& lines : holds_ | std::views::values)
            shelf += lines[item].has;
        for (Placed& order : orders_ | std::views::values)
            shelf += order.is_open ? order.lines[item].has : 0;
        require(changes->at(0).at("counted") == shelf, entry,
                "leaves other copies on the shelf than were counted");
    }

    Shares take(const shop::Entry& entry) {
        Shares lines;
        for (const shop::SoldLine& line : entry.lines) {
            const Share share = lines[line.item] = {-moved_[line.item], line.quantity + moved_[line.item]};
            Title& book = books_[line.item];
            book.orderable -= share.lacks;
            require(share.has == 0 || !head(line.item), entry, "overtakes the queue");
            require(book.orderable >= 0 && (share.lacks == 0 || entry.checkout), entry,
                    "waits for copies that are not orderable");
            require(share.lacks == 0 || book.stock == 0 || head(line.item) || !entry.payment_id.empty(),
                    entry, "waits for copies that are on sale");
        }
        return lines;
    }

    void give_back(const shop::Entry& entry, shop::ItemId item, Share& line, std::int64_t copies) {
        const std::int64_t lacking = std::min(copies, line.lacks);
        require(moved_[item] == copies - lacking, entry, "puts other copies back than it has");
        line = {line.has - moved_[item], line.lacks - lacking};
        if (!books_[item].never) books_[item].orderable += lacking;
    }

    void change(const shop::Entry& entry, Placed& order) {
        using namespace shop::entry_type;
        for (const shop::Line& back : entry.returned)
            give_back(entry, back.item, order.lines[back.item], back.quantity);
        for (auto& [item, line] : order.lines) {
            require(line.lacks == 0 || (entry.type != order_shipped && entry.reason != "unpaid"), entry,
                    "ends an order that waits");
            if (entry.type == order_cancelled) give_back(entry, item, line, line.has + line.lacks);
            const std::int64_t taken = -moved_[item];
            if (taken <= 0) continue;
            const bool allocates = entry.type == order_allocated;
            require(allocates ? head(item) == entry.order : !head(item), entry, "overtakes the queue");
            line = {line.has + taken, line.lacks - (allocates ? taken : 0)};
            require(line.lacks >= 0, entry, "gives a copy twice");
        }
        if (entry.type == order_shipped || entry.type == order_cancelled || entry.type == order_reopened)
            order.is_open = entry.type == order_reopened;
    }

    std::map<std::string, const SentChange*> requests_;
    std::map<shop::ItemId, Title> books_;
    std::map<shop::ItemId, std::int64_t> moved_; ///< by the present entry
    std::map<shop::EntryNumber, Shares> holds_;
    std::map<shop::OrderNumber, Placed> orders_;
};

/// Each payment and each refund is known to both the shop and Stripe.
bool agrees_with_stripe(const Entries& entries, const SimStripe& stripe) {
    std::map<std::string, std::int64_t> kept;
    for (const shop::Entry& entry : entries | std::views::values)
        if (!entry.payment_id.empty())
            kept.try_emplace(entry.payment_id, entry.total.value_or(0)).first->second +=
                entry.type == shop::entry_type::refund_failed ||
                        entry.type == shop::entry_type::refund_covered
                    ? entry.refund
                    : -entry.refund;
    return stripe.idle() && std::ranges::all_of(stripe.sessions(), [&](const SimStripe::Session& session) {
               std::int64_t money = session.amount;
               for (const auto& refund : session.refunds)
                   money -= refund.status == "failed" ? 0 : refund.amount;
               return !session.paid ||
                      (kept.contains(session.payment_id) && kept[session.payment_id] == money);
           });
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
    if (!scenario_.upgrade) { // a queue that takes several steps
        start_client([](PreorderClient& client) { return client.announce(); });
        finish();
        for (int i = 0; i < 32; ++i)
            start_client(
                [](PreorderClient& client) { return client.check_out(R"({"item":1,"wait":true})", false); });
        finish();
    }
    for (const bool is_staff : {true, true, true, false, false, false, false})
        start_client(
            [this, is_staff](PreorderClient& client) { return client.run(clients_stopped_, is_staff); });
}

Stats Simulation::check_preorders() {
    const bool has_gap = seen_.may_have_gap() && replica_checker_.was_restored();
    run_for(base::seconds(3)); // reservations and unpaid orders end
    const auto end = schedule_.now() + base::seconds(90);
    for (wait_until_converged(); !has_gap && !agrees_with_stripe(replica_checker_.entries(), *stripe_);
         wait_until_converged())
        if (schedule_.now() >= end) throw sim::Failure("the shop and Stripe differ about a payment");
    const auto orders = replica_checker_.check(seen_).first;
    for (const SentChange& sent : seen_.changes) {
        const auto count = std::ranges::count(orders, sent.key, &verify::BookedOrder::key);
        if (count > 1 && !seen_.may_forget_keys()) fail("the key " + sent.key + " has two orders");
        if (count == 0 && sent.answer.contains("checkout") && sent.answer.contains("order") &&
            !seen_.may_be_lost(sent.call))
            fail("the order with the key " + sent.key + " was answered, and is lost");
    }
    Stats stats{.recovered = seen_.catalog_recovered || seen_.orders_recovered, .gaps = has_gap};
    if (!has_gap) {
        QueueModel model(seen_);
        const Entries entries = replica_checker_.entries();
        for (const shop::Entry& entry : entries | std::views::values) {
            model.add(entry);
            stats.allocations += entry.type == shop::entry_type::order_allocated ? 1U : 0U;
        }
        for (const shop::StoredBook& book : replica_checker_.books())
            model.compare(book);
        replica_checker_.audit(stripe_.get());
    }
    if (failure_) throw_failure();
    return stats;
}

} // namespace bookstore::shopsim
