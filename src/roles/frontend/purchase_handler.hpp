#pragma once
/// \file
/// Purchases: sent to an order replica, and with the same key to another one when that fails.
#include <memory>
#include <string>

#include <boost/asio/awaitable.hpp>

#include <bookstore/platform/http/handler.hpp>
#include <bookstore/platform/http/message.hpp>
#include <bookstore/protocol/http_api.hpp>

#include "roles/frontend/purchase_batcher.hpp"
#include "roles/frontend/replica_selector.hpp"
#include "roles/frontend/settings/settings_cache.hpp"
#include "roles/frontend/status/status.hpp"
#include "roles/link/shop_link.hpp"

namespace bookstore::roles::frontend {

/// Thread: the loop. References outlive this, and this its loop's tasks.
class PurchaseHandler {
public:
    /// A purchase takes a few kilobytes; one more is refused as overloaded.
    static constexpr std::size_t in_flight_max = 1'024;

    PurchaseHandler(ShopLink& link, ReplicaSelector& selector, cluster::RetryBudget& budget,
                    SettingsCache& settings, FrontendMetrics& metrics, EventFeed& events);

    void buy(const http::Request& request, http::Responder responder, OneCopy purchase,
             Confirmation answers) {
        start(&buy_response, std::move(purchase), answers, request, std::move(responder));
    }
    void create_order(const http::Request& request, http::Responder responder, Purchase purchase,
                      Confirmation answers) {
        start(&order_response, std::move(purchase), answers, request, std::move(responder));
    }

private:
    using Answer = base::result<PurchaseAnswer>;
    using ToResponse = http::Response (*)(const Answer&); ///< buy_response or order_response
    class PurchaseAttempt;

    void start(ToResponse to_response, Purchase purchase, Confirmation answers, const http::Request& request,
               http::Responder responder);
    http::Response response(ToResponse to_response, const Answer& answer, const std::string& key) const;

    NodeContext context_;
    ShopLink& link_;
    ReplicaSelector& selector_;
    cluster::RetryBudget& budget_;
    SettingsCache& settings_;
    FrontendMetrics& metrics_;
    EventFeed& events_;
    PurchaseBatcher batcher_;
    std::size_t in_flight_ = 0;
};

} // namespace bookstore::roles::frontend
