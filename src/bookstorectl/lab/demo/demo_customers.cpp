#include "bookstorectl/lab/demo/demo_customers.hpp"

#include <algorithm>

#include "bookstorectl/shop_api.hpp"

namespace bookstore::ctl::demo {

using boost::asio::awaitable;

Customers::Customers(Context& context, std::vector<net::Endpoint> frontends,
                     std::vector<net::Endpoint> direct,
                     std::function<std::vector<net::Endpoint>(cluster::Role)> servers)
    : context_(context),
      frontends_(std::move(frontends)),
      servers_(std::move(servers)),
      reader_(context.http, context.scheduler, std::move(direct), check_time) {}

awaitable<void> Customers::enter() {
    ShopClient patient(context_.http, context_.scheduler, frontends_, base::seconds(60)); // on a busy host
    const http::Response response = co_await fetch(patient, "/v1/books?limit=1000");
    for (const Book& book : parse<Page>(response).books)
        items_.push_back(book.id);
    explained_ = context_.scheduler.now();
}

void Customers::start(TaskGroup& tasks, std::size_t count) {
    started_visits_ = true;
    for (std::size_t customer = 0; customer < count; ++customer) {
        const base::Random rng(context_.random.next());
        const auto task = [this, rng] { return visit(rng); };
        tasks.start(task);
    }
    const auto checks = [this] { return check_regularly(); };
    tasks.start(checks);
}

base::Duration Customers::longest_wait() const {
    return waiting_since_.empty() ? base::Duration{} : context_.scheduler.now() - *waiting_since_.begin();
}

bool Customers::is_watched(ItemId item) const {
    return std::ranges::binary_search(items_, item);
}

net::Endpoint Customers::choose_frontend() const {
    const std::vector<net::Endpoint> ready = servers_(cluster::Role::frontend);
    const std::vector<net::Endpoint>& choice = ready.empty() ? frontends_ : ready;
    return choice[context_.random.below(choice.size())];
}

awaitable<void> Customers::visit(base::Random rng) {
    constexpr std::uint64_t mean_pause_ms = 500;
    while (!stopped_) {
        co_await context_.pause(base::milliseconds(rng.below(2 * mean_pause_ms)));
        if (resting_) continue;
        ++active_;
        const ItemId seen = items_[rng.below(items_.size())], item = items_[rng.below(items_.size())];
        static_cast<void>(co_await look_up(choose_frontend(), seen, attempt_time));
        while (context_.scheduler.now() < hold_until_)
            co_await context_.pause(base::milliseconds(2));
        std::string key = rng.uuid();
        if (!stopped_ && !resting_) co_await buy(item, std::move(key));
        --active_;
    }
}

awaitable<base::result<http::Response>> Customers::look_up(net::Endpoint frontend, ItemId item,
                                                           base::Duration time) {
    const std::uint64_t due = answers_.version_due(number(item));
    auto answer = co_await context_.get(frontend, "/v1/books/" + decimal(item), time);
    if (answer && answer->status == 200) answers_.read(number(item), parse<Book>(*answer).change_number, due);
    co_return answer;
}

awaitable<void> Customers::buy(ItemId item, std::string key) {
    constexpr base::Duration timeout = base::seconds(15); // after the shop has closed
    count_purchase(key, item);
    const auto waiting = waiting_since_.insert(context_.scheduler.now());
    std::optional<base::TimePoint> leaves;
    bool sold_out = false;
    for (;;) {
        const base::TimePoint now = context_.scheduler.now();
        if (stopped_ && !leaves) leaves = now + timeout;
        if (leaves && now > *leaves) co_return; // and it stays under way
        http::ClientRequest request = purchase_request({Line{item}}, key);
        const auto answer = co_await context_.send(choose_frontend(), std::move(request), attempt_time);
        if (classify(answer, Repeat::always) == AttemptOutcome::answered) {
            confirmed(*answer, key);
            sold_out = answer->status == 409;
            break;
        }
        co_await context_.pause(base::milliseconds(50));
    }
    slowest_ = std::max(slowest_, context_.scheduler.now() - *waiting);
    waiting_since_.erase(waiting);
    if (sold_out) co_await deliver(item);
}

/// The shop's supplier. After a failure, the next customer who finds no copy causes another attempt.
awaitable<void> Customers::deliver(ItemId item) {
    auto request =
        request_to(http::Verb::post, "/v1/stock-changes",
                   R"({"reason": "delivery", "changes": [{"item": )" + decimal(item) + R"(, "delta": 20}]})");
    static_cast<void>(co_await context_.send(choose_frontend(), std::move(request), attempt_time));
}

void Customers::count_purchase(const std::string& name, ItemId item) {
    if (answers_.begin_purchase(name, number(item))) ++started_;
}

void Customers::follow(const std::string& name) {
    if (!followed_.empty() && followed_ != name) answers_.stop_waiting(followed_);
    followed_ = name;
}

void Customers::confirmed(const http::Response& response, const std::string& name) {
    if (response.status == 409 || response.status == 404) { // sold out, or unlisted in the back office
        --started_;
        return;
    }
    require_success(response);
    const auto made = parse<Order>(response);
    answers_.confirmed(name, number(made.number), made.key);
}

awaitable<void> Customers::check_regularly() {
    constexpr base::Duration interval = base::milliseconds(500);
    while (!stopped_) {
        co_await context_.pause(interval);
        static_cast<void>(co_await check());
    }
}

/// Customers hold back new purchases for a moment, so that nothing is under way, unless a fault delays a
/// purchase or an answer. Other people may buy, too: their copies are those on orders with unknown keys.
awaitable<bool> Customers::check() {
    constexpr base::Duration quiet_wait_max = base::milliseconds(100), hold_max = 2 * quiet_wait_max;
    const base::TimePoint began = context_.scheduler.now();
    hold_until_ = began + hold_max;
    while (!waiting_since_.empty() && context_.scheduler.now() < began + quiet_wait_max)
        co_await context_.pause(base::milliseconds(2));
    // The shop's number must contain everything that was confirmed or on order before it was read.
    const std::uint64_t bought = answers_.bought(), others_before = others_, doubled = answers_.doubled();
    const std::uint64_t due = bought + doubled + answers_.unheard() + others_before;
    const bool resets = resets_;
    std::uint64_t sold = 0;
    try {
        sold = co_await read_sold();
        sold += put_back_;
    } catch (const CommandFailed&) { // the shop cannot answer at the moment
        co_return false;
    }
    hold_until_ = {};
    const std::uint64_t started = started_;
    if (sold < due) { // the staff may have put copies back
        const std::uint64_t known = put_back_;
        const bool counted = co_await count_put_back();
        if (!counted || put_back_ != known) co_return false;
    }
    co_await compare_orders(counted_until_, true);
    co_await compare_orders(compared_until_, false);

    const auto excess = [](std::uint64_t more, std::uint64_t less) { return more > less ? more - less : 0; };
    Counts counts;
    counts.bought = bought;
    counts.sold = std::clamp(bought, excess(sold, others_), excess(sold, others_before));
    counts.under_way = excess(started, bought);
    counts.lost = std::max(excess(due, sold), answers_.replaced());
    counts.extra = lasting(excess(sold, started + answers_.doubled() + others_));
    counts.stale = answers_.stale();
    counts.doubled = doubled;
    counts.checked = context_.scheduler.now();
    counts_ = counts;
    if (resets && resets_) accept_damage();
    co_return true;
}

/// Resets the damage counts. From now on, lost purchases count as never made, and each duplicate order counts
/// as a separate purchase.
void Customers::accept_damage() {
    const std::uint64_t lost = std::min(counts_.lost, counts_.bought);
    started_ = started_ + answers_.doubled() - lost;
    counts_.bought = counts_.bought + counts_.doubled - lost;
    counts_.lost = counts_.stale = counts_.doubled = 0;
    answers_.reset(lost);
    damage_allowed_ = resets_ = false;
}

/// A sale gets its order a little later; after a fault, some seconds later.
std::uint64_t Customers::lasting(std::uint64_t unexplained) {
    constexpr base::Duration timeout = base::seconds(30);
    if (unexplained == 0) explained_ = context_.scheduler.now();
    return context_.scheduler.now() > explained_ + timeout ? unexplained : 0;
}

/// Only a frontend knows which version is the latest, and only catalog servers have the number.
awaitable<std::uint64_t> Customers::read_sold() {
    const http::Response latest = co_await fetch(reader_, "/v1/books?limit=1000");
    const std::uint64_t version = header_number(latest, "Bookstore-Version");
    for (const net::Endpoint& server : servers_(cluster::Role::catalog)) {
        if (damage_allowed_) { // `latest` may be stale; /query waits until the server is up to date
            const auto current = co_await get(server, "/query?item=1");
            if (!current || current->status >= 500) continue;
        }
        const auto response = co_await get(server, "/resync?limit=2000");
        if (!response || response->status != 200 || header_number(*response, "Bookstore-Version") < version)
            continue;
        std::int64_t sold = 0;
        for (const SoldBook& book : parse<std::vector<SoldBook>>(*response))
            if (is_watched(book.id)) sold += book.sold;
        co_return static_cast<std::uint64_t>(sold);
    }
    throw CommandFailed("no catalog server has the latest version");
}

/// The catalog's number of sold copies is without those that were put back. False when the journal could not
/// be read to its end.
awaitable<bool> Customers::count_put_back() {
    constexpr int pages_max = 20;
    for (int pages = 0; pages < pages_max; ++pages) {
        const auto response =
            co_await get(choose_frontend(), "/v1/journal?limit=1000&after=" + decimal(journal_until_));
        if (!response || response->status != 200) co_return false;
        const auto page = parse<EntryPage>(*response);
        for (const shop::Entry& entry : page.entries) {
            if (entry.number <= journal_until_) continue; // another check has counted it
            journal_until_ = entry.number;
            for (const auto& [item, delta] : entry.stock)
                if (entry.order != shop::OrderNumber{} && delta > 0 && is_watched(item))
                    put_back_ += static_cast<std::uint64_t>(delta);
        }
        if (page.entries.empty()) co_return true;
    }
    co_return false;
}

/// Compares one page of orders behind `after` with the customers' record, each time at another server.
/// `are_new`: they are read for the first time; else begins again after the last one.
awaitable<void> Customers::compare_orders(std::uint64_t& after, bool are_new) {
    const std::vector<net::Endpoint> servers = servers_(cluster::Role::order);
    if (servers.empty()) co_return;
    const auto response =
        co_await get(servers[order_server_++ % servers.size()], "/v1/orders?after=" + std::to_string(after));
    if (!response || response->status != 200 || keyless_ > 0) co_return;
    const auto page = parse<roles::json::OrderPage>(*response);
    for (const shop::OrderView& order : page.orders) {
        answers_.shown(number(order.number), order.key);
        if (are_new) after = number(order.number);
        if (!are_new || answers_.has_purchase(order.key) || answers_.has_order(number(order.number)))
            continue;
        for (const shop::SoldLine& line : order.lines)
            if (is_watched(line.item)) others_ += static_cast<std::uint64_t>(line.quantity);
    }
    if (!are_new) after = page.next ? number(*page.next) : 0;
}

} // namespace bookstore::ctl::demo
