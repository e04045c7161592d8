#include <algorithm>

#include <prometheus/counter.h>

#include <bookstore/services/outside/notifications.hpp>

#include "roles/order/orders/journal_consumer.hpp"

namespace bookstore::roles::order {
namespace {

using boost::asio::awaitable;
using NotifierFailure = std::optional<std::string>;

/// Delivers entries to one endpoint.
class WebhookSender {
public:
    static constexpr base::Duration retry_after_max = std::chrono::hours(1);

    WebhookSender(NodeContext node, const shop::OrderState& state, cluster::WebhookEndpoint endpoint)
        : node_(std::move(node)),
          state_(state),
          endpoint_(std::move(endpoint)),
          delivered_(node_.metrics.counter("bookstored_webhooks_total", "Webhooks that were delivered.",
                                           {{"work", outside::name_of(endpoint_)}})) {}

    awaitable<NotifierFailure> handle(shop::Entry entry, base::TimePoint deadline) {
        if (node_.scheduler.now() < not_before_) co_return failure_;
        const shop::ShopId id = state_.shop_id();
        outside::HttpCall call = outside::make_webhook(endpoint_, entry, node_.scheduler.wall_now(),
                                                       entry.number > id.after ? id.value : 0);
        const outside::Reply reply = co_await node_.outside->call(std::move(call), deadline);
        if (reply.status >= 200 && reply.status < 300) {
            delivered_.Increment();
            co_return std::nullopt;
        }
        failure_ = reply.status == 0 ? reply.problem : "the receiver answers " + std::to_string(reply.status);
        not_before_ = node_.scheduler.now() + std::min(reply.retry_after, retry_after_max);
        if (reply.status == 410) {
            failure_ += " and is not called again; remove the endpoint, or restart the order group's leader";
            not_before_ = base::TimePoint::max();
        }
        co_return failure_;
    }

private:
    NodeContext node_;
    const shop::OrderState& state_;
    cluster::WebhookEndpoint endpoint_;
    prometheus::Counter& delivered_;
    base::TimePoint not_before_{};
    std::string failure_; ///< the last one
};

} // namespace

std::unique_ptr<Service> make_notifier(const ServiceContext& context,
                                       const cluster::WebhookEndpoint& endpoint) {
    if (context.node.outside == nullptr) return nullptr;
    const auto sender = std::make_shared<WebhookSender>(context.node, context.replica.state(), endpoint);
    return make_service(context, {.name = outside::name_of(endpoint),
                                  .wants = [](const shop::Entry&) { return true; },
                                  .handle = std::bind_front(&WebhookSender::handle, sender)});
}

} // namespace bookstore::roles::order
