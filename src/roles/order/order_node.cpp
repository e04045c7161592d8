#include <algorithm>
#include <functional>
#include <iterator>

#include <prometheus/gauge.h>

#include <bookstore/platform/base/limits.hpp>
#include <bookstore/platform/base/mutant.hpp>
#include <bookstore/platform/base/time_zone.hpp>
#include <bookstore/platform/http/problem.hpp>
#include <bookstore/platform/net/loop.hpp>
#include <bookstore/protocol/heartbeat.hpp>
#include <bookstore/protocol/http_api.hpp>
#include <bookstore/protocol/json.hpp>
#include <bookstore/roles/group/node.hpp>
#include <bookstore/shop/customers.hpp>

#include "roles/group/backup_source.hpp"
#include "roles/group/group_member.hpp"
#include "roles/group/roster_keeper.hpp"
#include "roles/order/journal_copier.hpp"
#include "roles/order/order_service.hpp"
#include "roles/order/orders/order_reader.hpp"
#include "roles/order/orders/watched_network.hpp"
#include "roles/order/services.hpp"

namespace bookstore::roles {
namespace {

using boost::asio::awaitable;

struct ReplicaOrderPage : json::OrderPage {
    std::vector<shop::OrderNumber> lost_customers = {}; ///< open orders, for `audit`
    std::vector<std::uint64_t> versions = {}; ///< of the orders, in a shop with checkouts or returns
    static constexpr auto fields() {
        return OrderPage::fields() +
               record::list(
                   record::field("lost_customers", &ReplicaOrderPage::lost_customers, {.optional = true}),
                   record::field("versions", &ReplicaOrderPage::versions, {.optional = true}));
    }
};

struct OrdersAfter {
    shop::OrderNumber after{};
    std::size_t limit = base::limits::page_orders_max;
    shop::EntryNumber until{shop::entry_number_max}; ///< show the orders as of this entry
    void read(http::Parameters& given) {
        read_after(given, after, "an order number");
        given.number("until", until);
        given.number("limit", limit, {.max = base::limits::page_orders_max});
    }
};

struct EntriesAfter : ReadJournal {
    void read(http::Parameters& given) {
        read_after(given, after, "the number of an entry");
        limit = limit_max;
        given.number("limit", limit, {.max = limit_max});
    }
};

class OrderNode final : public GroupNode {
public:
    OrderNode(const NodeContext& context, const OpenDisk& open_disk);

    std::vector<http::Route> routes() override;
    void start() override;
    Readiness readiness() const override { return keeper_.readiness(); }
    awaitable<void> stop(base::TimePoint deadline) override;
    replication::Status status() const override { return replica_.status(); }
    const shop::Settings* saved_settings() const override { return state_.settings(); }
    GroupDisk release() override {
        replica_.discard();
        return std::move(disk_);
    }

private:
    /// The parts of a replica that the tie-breaker does not have.
    struct Serving {
        Serving(const NodeContext& context, OrderReplica& replica, cluster::LeaderClient& catalog,
                order::JournalReader& journal)
            : orders(context, replica, catalog, journal),
              backups(context, replica, context.config.data_dir / "order", replica.state().tables()) {
            backups.use_barrier(std::bind_front(&order::JournalReader::catch_up_with_customers, &journal));
        }

        order::OrderService orders;
        BackupSource backups;
    };

    void follow_directory(cluster::LeaderClient& client, cluster::Role group) const;

    /// Executes the purchase that an HTTP client sent to this replica.
    Handling purchase(const http::Request& request, Purchase wanted,
                      http::Response (*to_response)(const base::result<PurchaseAnswer>&));
    Handling find_order(const http::Request& request, OrderPath path);
    Handling list_orders(const http::Request& request, OrdersAfter page);
    Handling list_entries(const http::Request& request, EntriesAfter wanted);

    NodeContext context_;
    shop::OrderState state_;
    GroupDisk disk_;
    OrderReplica replica_;
    order::WatchedNetwork outside_{context_, replica_};
    cluster::LeaderClient catalog_;
    order::JournalCopier copier_;
    order::JournalReader journal_{context_, replica_, catalog_};
    std::unique_ptr<Serving> serving_;
    cluster::LeaderClient own_group_;
    order::OrderReader reader_{replica_, journal_};
    ShopLink link_;
    RosterKeeper keeper_{context_, cluster::Role::order, replica_, [this] { return state_.shop_id().value; }};
    std::vector<std::unique_ptr<order::Service>> services_;
};

OrderNode::OrderNode(const NodeContext& context, const OpenDisk& open_disk)
    : context_(context),
      disk_(open_disk("order", state_.tables())),
      replica_(replica_options(context, cluster::Role::order, order_group_methods),
               environment_of(context, disk_), state_),
      catalog_(context.transport, context.scheduler, context.directory->group(cluster::Role::catalog)),
      copier_(context, replica_, catalog_),
      own_group_(context.transport, context.scheduler, context.directory->group(cluster::Role::order)),
      link_(
          context_, catalog_,
          [this](rpc::Method method, std::string request, base::TimePoint deadline) {
              return own_group_.call(method, std::move(request), deadline, cluster::Repeat::always);
          },
          [this] { return replica_.feature_level(); }) {
    const order::ServiceContext shared{context_, replica_, journal_, link_};
    services_.push_back(order::make_order_queries(shared, disk_, state_));
    services_.push_back(order::make_customer_service(shared));
    for (const cluster::WebhookEndpoint& endpoint : context.config.webhooks)
        services_.push_back(order::make_notifier(shared, endpoint));
    for (const auto make : {&order::make_mailer, &order::make_payment_service, &order::make_image_service})
        services_.push_back(make(shared));
    std::erase(services_, nullptr);
    if (context.config.role != cluster::Role::order) return;
    serving_ = std::make_unique<Serving>(context_, replica_, catalog_, journal_);
    serving_->backups.serve_follower(state_, own_group_);
}

void OrderNode::start() {
    if (serving_) {
        serve(context_.transport, method::purchase,
              [&orders = serving_->orders](Purchases batch, base::TimePoint deadline) {
                  return orders.purchase(std::move(batch), deadline);
              });
        serve(context_.transport, method::find_order,
              std::bind_front(&order::OrderService::find_order, &serving_->orders));
        serve(context_.transport, method::read_journal,
              std::bind_front(&order::JournalReader::read, &journal_));
    }
    if (serving_) // a tie-breaker leaves this message to the frontend that hosts it
        context_.transport.on_message(method::new_leader, [this](const std::string& message) {
            if (const auto leader = decode<NewLeader>(message))
                catalog_.set_leader(
                    context_.directory->address_of_slot(cluster::Role::catalog, leader->slot));
        });
    if (context_.fatal) replica_.on_fatal(context_.fatal);
    context_.directory->on_change([this] {
        follow_directory(catalog_, cluster::Role::catalog);
        follow_directory(own_group_, cluster::Role::order);
    });
    replica_.start();
    keeper_.start();
    for (const auto& service : services_)
        service->start();
    if (MUTANT("never-reconciles")) return;
    copier_.start(); // the tie-breaker's too: while it leads, no other member can follow the catalog
}

/// Without the announced leader, a client that has been idle would first wait for a former one that hangs.
void OrderNode::follow_directory(cluster::LeaderClient& client, cluster::Role group) const {
    const Directory& directory = *context_.directory;
    client.set_group(directory.group(group));
    if (const Announcement* announced = directory.current(group, context_.scheduler.now()))
        client.set_leader(directory.address_of_slot(group, announced->leader_slot));
}

awaitable<void> OrderNode::stop(base::TimePoint deadline) {
    keeper_.stop();
    copier_.stop();
    for (const auto& service : services_)
        service->stop();
    co_await net::sleep_until(context_.scheduler, context_.scheduler.now()); // for their last commands
    if (serving_) {
        // Pending purchases get their answers. Without a journal they also need this replica for their
        // orders.
        const base::TimePoint now = context_.scheduler.now();
        co_await serving_->orders.drain(now + (deadline - now) / 2);
    }
    co_await replica_.stop(deadline);
}

std::vector<http::Route> OrderNode::routes() {
    if (!serving_) return {};
    using enum http::Verb;
    using http::Request;
    Routes routes(context_.scheduler);
    const auto route = routes.of(*this);
    const auto buy = [this](Request& r, OneCopy wanted) {
        return purchase(r, std::move(wanted), &buy_response);
    };
    route(get, "/buy", {.access = http::Access::cluster, .safe = false}, buy);
    route(post, "/buy", for_cluster, buy);
    route(post, "/v1/orders", for_cluster,
          [this](Request& r, Purchase wanted) { return purchase(r, std::move(wanted), &order_response); });
    route(get, "/v1/orders", for_cluster, &OrderNode::list_orders);
    route(get, "/v1/orders/{number}", for_cluster, &OrderNode::find_order);
    route(get, "/v1/journal", for_cluster, &OrderNode::list_entries);
    route(get, "/heartbeat", for_heartbeat, [this](Request&) {
        std::vector<std::string> stuck;
        for (const auto& service : services_)
            std::ranges::move(service->stuck(), std::back_inserter(stuck));
        const shop::Settings* saved = state_.settings();
        if (saved != nullptr)
            context_.metrics
                .gauge("bookstored_time_zone_unknown", "1 if this host lacks the shop's time zone.")
                .Set(base::is_time_zone(saved->time_zone) ? 0 : 1);
        context_.metrics.gauge("bookstored_never_had_checkout", "1 until the shop's first checkout.")
            .Set(state_.customers().empty() ? 1 : 0);
        return heartbeat_response(context_.config, replica_.status(), readiness().is_up(), stuck,
                                  !state_.customers().empty() ||
                                      (saved != nullptr && !saved->deliveries.empty()));
    });
    member_routes(routes, replica_, cluster::Role::order);
    backup_routes(routes, serving_->backups, cluster::Role::order);
    return std::move(routes.all);
}

Handling OrderNode::purchase(const http::Request& request, Purchase wanted,
                             http::Response (*to_response)(const base::result<PurchaseAnswer>&)) {
    if (auto refusal = set_key(wanted, request, context_.random)) co_return std::move(*refusal);
    if (wanted.expected_total)
        co_return http::problem(400, "Only frontends take \"expected_total\"; send the purchase to one.");
    const auto answer = co_await serving_->orders.purchase(std::move(wanted), request.deadline);
    TierTimes below; // the route adds the time of this tier
    if (answer) below.catalog = answer->times.catalog;
    co_return with_times(to_response(answer), request, below);
}

Handling OrderNode::find_order(const http::Request& request, OrderPath path) {
    const ReadOrder wanted{path.order};
    CO_TRY(answer, co_await reader_.read(wanted, request.deadline));
    co_return answer.order ? Reply(*answer.order) : Reply(unknown_order());
}

/// Read at this replica, so that replicas can be compared.
Handling OrderNode::list_orders(const http::Request& request, OrdersAfter page) {
    CO_CHECK(co_await journal_.catch_up(request.deadline));
    const std::uint64_t version = replica_.applied();
    if (!replica_.status().contents_whole) co_return base::Errc::not_ready;
    CO_TRY(orders, co_await serving_->orders.list(page.after, page.limit + 1, request.deadline));
    ReplicaOrderPage found;
    const base::TimePoint stop = request.deadline - (request.deadline - context_.scheduler.now()) / 2;
    constexpr std::size_t at_once = order::OrderReader::histories_max;
    std::vector<std::vector<shop::Entry>> histories;
    for (std::size_t at = 0; at < orders.size(); ++at) {
        if (found.orders.size() == page.limit ||
            (!found.orders.empty() && context_.scheduler.now() >= stop)) {
            found.next = found.orders.back().number;
            break;
        }
        if (at % at_once == 0) {
            const auto some = std::span(orders).subspan(at, std::min(at_once, orders.size() - at));
            std::vector<shop::Order> rows(some.begin(), some.end());
            CO_TRY(read, co_await reader_.histories(std::move(rows), request.deadline));
            histories = std::move(read);
        }
        shop::OrderView state = order::state_after(orders[at], histories[at % at_once], page.until);
        if (state.is_open() && state.customer != 0) {
            // An erasure leaves an empty row. Only a restore or a recovery leaves none.
            const auto first = shop::Customers::select_rows(state.customer - 1, 1);
            CO_TRY(rows, co_await read_archive(replica_, state_, first, request.deadline));
            if (rows.empty() || shop::CustomerRow::of(rows.front()).row != state.customer)
                found.lost_customers.push_back(state.number);
        }
        if (state_.first_checkout() != shop::EntryNumber{}) found.versions.push_back(state.version);
        found.orders.push_back(std::move(state));
    }
    co_return read_at(Reply(found), context_.config.id, version);
}

/// As list_orders().
Handling OrderNode::list_entries(const http::Request& request, EntriesAfter wanted) {
    CO_TRY(found, co_await journal_.read(wanted, request.deadline));
    co_return read_at(journal_page(found), context_.config.id, replica_.applied());
}

} // namespace

std::unique_ptr<GroupNode> make_order_node(const NodeContext& context, const OpenDisk& open_disk) {
    return std::make_unique<OrderNode>(context, open_disk);
}

} // namespace bookstore::roles
