#pragma once

/// \file
/// The work of an order server for checkouts. Every member of the group has each service, the tie-breaker
/// too. Their background work is done by the leader.

#include "roles/group/leader_task.hpp"
#include "roles/link/shop_link.hpp"
#include "roles/order/journal_reader.hpp"

namespace bookstore::roles::order {

/// The references outlive a service, and the service its executor's handlers.
struct ServiceContext {
    NodeContext node;
    OrderReplica& replica;
    JournalReader& journal;
    ShopLink& link;
};

/// Thread: the loop.
class Service {
public:
    virtual ~Service() = default;
    /// Serves its methods and starts its timers.
    virtual void start() = 0;
    virtual void stop() {}
    /// See cluster::Condition::stuck.
    virtual std::vector<std::string> stuck() const { return {}; }
};

/// Orders with their state, lists of them, and reports.
std::unique_ptr<Service> make_order_queries(const ServiceContext& context, GroupDisk& disk,
                                            shop::OrderState& state);
/// Stores, corrects and erases personal data.
std::unique_ptr<Service> make_customer_service(const ServiceContext& context);
/// Sends mail, and keeps what is not sent.
std::unique_ptr<Service> make_mailer(const ServiceContext& context);
/// Stores, reads and removes images.
std::unique_ptr<Service> make_image_service(const ServiceContext& context);
/// Webhooks to one endpoint. Null in a process that calls no other servers.
std::unique_ptr<Service> make_notifier(const ServiceContext& context,
                                       const cluster::WebhookEndpoint& endpoint);
/// Asks Stripe about open checkouts, and makes refunds. Null in a shop without Stripe.
std::unique_ptr<Service> make_payment_service(const ServiceContext& context);

/// The personal data with this id, as far as this replica has applied it. Nothing when it is erased.
boost::asio::awaitable<base::result<std::optional<shop::Customer>>>
read_customer(OrderReplica& replica, std::uint64_t id, base::TimePoint deadline);
/// The same, but also nothing when an erasure has left the recipient of an invoice.
Call<std::optional<shop::Customer>> read_whole_customer(OrderReplica& replica, std::uint64_t id,
                                                        base::TimePoint deadline);
/// Like read_whole_customer(), for several customers. `ids` must be in ascending order.
Call<std::map<std::uint64_t, shop::Customer>>
read_whole_customers(OrderReplica& replica, std::vector<std::int64_t> ids, base::TimePoint deadline);
/// At most `limit` orders above `after` whose customer has this e-mail address, by number. Ignores case.
boost::asio::awaitable<base::result<std::vector<shop::OrderNumber>>>
orders_of_customer(OrderReplica& replica, std::string email, shop::OrderNumber after, std::size_t limit,
                   base::TimePoint deadline);

} // namespace bookstore::roles::order
