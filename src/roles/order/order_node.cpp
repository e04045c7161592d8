#include <algorithm>
#include <functional>
#include <iterator>
#include <variant>

#include <bookstore/base/limits.hpp>
#include <bookstore/base/mutant.hpp>
#include <bookstore/http/problem.hpp>
#include <bookstore/protocol/heartbeat.hpp>
#include <bookstore/protocol/http_api.hpp>
#include <bookstore/protocol/json.hpp>
#include <bookstore/roles/group/node.hpp>
#include <bookstore/shop/customers.hpp>

#include "roles/group/backup_source.hpp"
#include "roles/group/group_member.hpp"
#include "roles/group/roster_keeper.hpp"
#include "roles/order/follower.hpp"
#include "roles/order/order_reader.hpp"
#include "roles/order/order_service.hpp"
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

class OrderNode final : public GroupNode {
public:
    OrderNode(const NodeContext& context, const OpenDisk& open_disk);

    std::vector<http::Route> routes() override;
    void start() override;
    Readiness readiness() const override { return keeper_.readiness(); }
    awaitable<void> stop(base::TimePoint deadline) override;
    replication::Status status() const override { return replica_.status(); }
    GroupDisk release() override {
        replica_.discard();
        return std::move(disk_);
    }

private:
    /// The parts of a replica that the tie-breaker does not have.
    struct Serving {
        Serving(const NodeContext& context, OrderReplica& replica, cluster::LeaderClient& catalog)
            : orders(context, replica, catalog),
              backups(context, replica, context.config.data_dir / "order", replica.state().tables()) {
            backups.use_barrier(
                std::bind_front(&order::JournalReader::catch_up_with_customers, &orders.journal()));
        }

        order::OrderService orders;
        BackupSource backups;
    };

    void follow_directory(cluster::LeaderClient& client, cluster::Role group) const;

    /// Executes the purchase that an HTTP client sent to this replica.
    awaitable<http::Response> purchase(PurchaseRequest parsed, http::Request request,
                                       http::Response (*to_response)(const base::result<PurchaseAnswer>&));
    awaitable<http::Response> find_order(http::Request request);
    awaitable<http::Response> list_orders(http::Request request);
    awaitable<http::Response> list_entries(http::Request request);

    NodeContext context_;
    shop::OrderState state_;
    GroupDisk disk_;
    OrderReplica replica_;
    cluster::LeaderClient catalog_;
    order::Reconciler reconciler_{{context_.scheduler, replica_, catalog_}};
    order::Follower follower_;
    std::unique_ptr<Serving> serving_;
    cluster::LeaderClient own_group_;
    order::JournalReader journal_{context_, replica_, catalog_};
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
      follower_(context, replica_, catalog_, [this] { return reconciler_.reconcile(); }),
      own_group_(context.transport, context.scheduler, context.directory->group(cluster::Role::order)),
      link_(
          context, catalog_,
          [this](rpc::Method method, std::string request, base::TimePoint deadline) {
              return own_group_.call(method, std::move(request), deadline, cluster::Repeat::always);
          },
          [this] { return replica_.feature_level(); }) {
    services_.push_back(order::make_order_queries({context_, replica_, journal_, link_}, disk_));
    for (const auto make : {&order::make_customer_service, &order::make_notifier, &order::make_mailer,
                            &order::make_payment_service, &order::make_image_service})
        services_.push_back(make({context_, replica_, journal_, link_}));
    if (context.config.role == cluster::Role::order)
        serving_ = std::make_unique<Serving>(context_, replica_, catalog_);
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
              std::bind_front(&order::JournalReader::read, &serving_->orders.journal()));
    }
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
    follower_.start(); // the tie-breaker's too: while it leads, no other member can follow the catalog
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
    follower_.stop();
    for (const auto& service : services_)
        service->stop();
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
    constexpr auto access = http::Access::cluster;
    const auto buy = [this](Request r) {
        auto parsed = parse_buy(r, context_.random);
        return purchase(std::move(parsed), std::move(r), &buy_response);
    };
    const auto create_order = [this](Request r) {
        auto parsed = parse_order(r, context_.random);
        return purchase(std::move(parsed), std::move(r), &order_response);
    };
    std::vector<http::Route> routes{
        {get, "/buy", buy, access, false},
        {post, "/buy", buy, access},
        {post, "/v1/orders", create_order, access},
        {get, "/v1/orders?after&limit", [this](Request r) { return list_orders(std::move(r)); }, access},
        {get, "/v1/orders/{number}", [this](Request r) { return find_order(std::move(r)); }, access},
        {get, "/v1/journal?after&limit", [this](Request r) { return list_entries(std::move(r)); }, access},
        {get, "/heartbeat",
         [this](Request) {
             std::vector<std::string> stuck;
             for (const auto& service : services_)
                 std::ranges::move(service->stuck(), std::back_inserter(stuck));
             const shop::Settings* saved = state_.settings();
             return heartbeat_response(context_.config, replica_.status(), readiness().ready, stuck,
                                       !state_.customers().empty() ||
                                           (saved != nullptr && !saved->deliveries.empty()));
         },
         access, true, true},
    };
    std::ranges::move(member_routes(replica_, cluster::Role::order), std::back_inserter(routes));
    std::ranges::move(backup_routes(serving_->backups), std::back_inserter(routes));
    std::ranges::move(following_backup_routes(serving_->backups), std::back_inserter(routes));
    return routes;
}

awaitable<http::Response>
OrderNode::purchase(PurchaseRequest parsed, http::Request request,
                    http::Response (*to_response)(const base::result<PurchaseAnswer>&)) {
    if (auto* refusal = std::get_if<http::Response>(&parsed)) co_return std::move(*refusal);
    // Only frontends know the feature level of the catalog group.
    if (std::get<Purchase>(parsed).expected_total)
        co_return http::problem(400, "Only frontends take \"expected_total\"; send the purchase to one.");
    const auto answer =
        co_await serving_->orders.purchase(std::get<Purchase>(std::move(parsed)), request.deadline);
    TierTimes below; // the route adds the time of this tier
    if (answer) below.catalog = answer->times.catalog;
    co_return with_times(to_response(answer), request, below);
}

awaitable<http::Response> OrderNode::find_order(http::Request request) {
    auto parsed = parse_find_order(request);
    if (auto* refusal = std::get_if<http::Response>(&parsed)) co_return std::move(*refusal);
    const ReadOrder wanted{.number = shop::OrderNumber{std::get<FindOrderRequest>(parsed).number},
                           .with_account = true};
    const auto answer = co_await reader_.read(wanted, request.deadline);
    if (!answer) co_return http::problem_from(answer.error());
    if (!answer->order) co_return http::problem(404, "There is no order with this number.", "unknown-order");
    co_return http::json_response(record::to_json(*answer->order));
}

/// Read at this replica, so that replicas can be compared.
awaitable<http::Response> OrderNode::list_orders(http::Request request) {
    namespace limits = base::limits;
    const auto parsed = parse_page(request, "an order number", limits::page_orders_max);
    if (const auto* refusal = std::get_if<http::Response>(&parsed)) co_return *refusal;
    const auto& page = std::get<PageRequest>(parsed);
    const std::size_t limit = page.limit.value_or(limits::page_orders_max);
    const auto reached = co_await serving_->orders.journal().catch_up(request.deadline);
    if (!reached) co_return http::problem_from(reached.error());
    const std::uint64_t version = replica_.applied();
    if (!replica_.status().contents_whole) co_return http::problem_from(base::Errc::not_ready);
    auto orders = co_await serving_->orders.list(shop::OrderNumber{page.after}, limit + 1, request.deadline);
    if (!orders) co_return http::problem_from(orders.error());
    ReplicaOrderPage found;
    const base::TimePoint stop = request.deadline - (request.deadline - context_.scheduler.now()) / 2;
    for (shop::Order& row : *orders) {
        if (found.orders.size() == limit || (!found.orders.empty() && context_.scheduler.now() >= stop)) {
            found.next = found.orders.back().number;
            break;
        }
        auto state = co_await reader_.state(std::move(row), request.deadline);
        if (!state) co_return http::problem_from(state.error());
        if (state->is_open() && state->customer != 0) {
            // An erasure leaves an empty row. Only a restore or a recovery leaves none.
            const auto first = shop::Customers::select_rows(state->customer - 1, 1);
            const auto rows = co_await read_archive(replica_, state_, first, request.deadline);
            if (!rows) co_return http::problem_from(rows.error());
            if (rows->empty() || shop::CustomerRow::of(rows->front()).row != state->customer)
                found.lost_customers.push_back(state->number);
        }
        if (state_.first_checkout() != shop::EntryNumber{}) found.versions.push_back(state->version);
        found.orders.push_back(std::move(*state));
    }
    co_return http::json_response(record::to_json(found))
        .with("Bookstore-Version", std::to_string(version))
        .with("Bookstore-Source", "replica " + std::to_string(context_.config.id));
}

/// As list_orders().
awaitable<http::Response> OrderNode::list_entries(http::Request request) {
    const auto parsed = parse_page(request, "the number of an entry", ReadJournal::limit_max);
    if (const auto* refusal = std::get_if<http::Response>(&parsed)) co_return *refusal;
    if (replica_.feature_level() < shop::journal_level)
        co_return replica_.phase() == replication::Phase::serving
            ? feature_level_response(shop::journal_level)
            : http::problem_from(base::Errc::not_ready);
    const auto& page = std::get<PageRequest>(parsed);
    const ReadJournal wanted{shop::EntryNumber{page.after}, page.limit.value_or(ReadJournal::limit_max)};
    const auto found = co_await serving_->orders.journal().read(wanted, request.deadline);
    if (!found) co_return http::problem_from(found.error());
    std::string body = R"({"entries":[)";
    for (const ShownEntry& entry : found->entries)
        body.append(body.back() == '[' ? "" : ",").append(entry.json);
    co_return http::json_response(body + R"(],"next":)" + std::to_string(number(found->next)) + "}")
        .with("Bookstore-Version", std::to_string(replica_.applied()))
        .with("Bookstore-Source", "replica " + std::to_string(context_.config.id));
}

} // namespace

std::unique_ptr<GroupNode> make_order_node(const NodeContext& context, const OpenDisk& open_disk) {
    return std::make_unique<OrderNode>(context, open_disk);
}

} // namespace bookstore::roles
