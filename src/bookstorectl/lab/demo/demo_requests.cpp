#include "bookstorectl/lab/demo/demo_requests.hpp"

#include <utility>

#include "bookstorectl/lab/demo/demo_cluster.hpp"
#include "bookstorectl/shop_api.hpp"

namespace bookstore::ctl::demo {

void SingleRequests::send(SingleRequest request) {
    request.number = latest_.number + 1;
    if (request.kind == SingleRequest::Kind::buy) {
        if (request.key.empty()) request.key = "lab-" + std::to_string(request.number);
        purchase_ = request;
    }
    network_.set_trap({});
    latest_ = std::move(request);
    const auto task = [this, sent = latest_] { return run(sent); };
    tasks_.start(task);
}

bool SingleRequests::is_current(const SingleRequest& request) const {
    return request.number == latest_.number && customers_.is_open();
}

boost::asio::awaitable<base::result<http::Response>> SingleRequests::attempt(SingleRequest request) {
    constexpr base::Duration attempt_max = base::seconds(5);
    const ItemId book{followed_book};
    if (request.kind == SingleRequest::Kind::lookup)
        co_return co_await customers_.look_up(request.frontend, book, attempt_max);
    auto message = request.kind == SingleRequest::Kind::buy
                       ? purchase_request({Line{book}}, request.key)
                       : request_to(http::Verb::patch, "/v1/books/" + decimal(book),
                                    R"({"stock": )" + std::to_string(request.copies) + "}");
    if (request.keyless) message.headers.clear();
    co_return co_await context_.send(request.frontend, std::move(message), attempt_max);
}

boost::asio::awaitable<void> SingleRequests::run(SingleRequest request) {
    constexpr base::Duration quiet_wait_max = base::seconds(1);
    constexpr base::Duration between_attempts = base::milliseconds(250);
    base::Scheduler& scheduler = context_.scheduler;
    const base::TimePoint quiet_by = scheduler.now() + quiet_wait_max;
    while (customers_.active() && scheduler.now() < quiet_by)
        co_await context_.pause(base::milliseconds(5));
    if (!is_current(request)) co_return;

    const bool buys = request.kind == SingleRequest::Kind::buy;
    if (buys) customers_.count_purchase(request.key, ItemId{followed_book});
    if (request.kind != SingleRequest::Kind::lookup) customers_.follow(request.key);
    network_.set_trap(request.trap);
    latest_.began = scheduler.now();
    int status = 0;
    while (is_current(request)) {
        if (request.keyless) customers_.expect_unknown_key(true);
        const auto answer = co_await attempt(request);
        if (request.keyless) customers_.expect_unknown_key(false);
        status = answer ? answer->status : 0;
        const bool answered = classify(answer, Repeat::always) == AttemptOutcome::answered;
        if (answered && buys && answered_.insert(request.key).second)
            customers_.confirmed(*answer, request.key);
        else if (buys && status == 201)
            customers_.count_order(request.key, number(parse<Order>(*answer).number));
        if (answered || request.once || request.keyless) break;
        co_await context_.pause(between_attempts);
    }
    if (request.number != latest_.number) co_return;
    network_.set_trap({});
    latest_.status = status;
    latest_.ended = scheduler.now();
}

} // namespace bookstore::ctl::demo
