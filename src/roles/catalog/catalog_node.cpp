#include <algorithm>
#include <functional>
#include <utility>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include <bookstore/platform/base/mutant.hpp>
#include <bookstore/platform/http/problem.hpp>
#include <bookstore/platform/net/loop.hpp>
#include <bookstore/protocol/heartbeat.hpp>
#include <bookstore/protocol/http_api.hpp>
#include <bookstore/protocol/json.hpp>
#include <bookstore/protocol/settings.hpp>
#include <bookstore/roles/group/node.hpp>

#include "roles/catalog/checkout/reservation_service.hpp"
#include "roles/catalog/invalidation_barrier.hpp"
#include "roles/catalog/journal_source.hpp"
#include "roles/catalog/maintenance.hpp"
#include "roles/catalog/query_service.hpp"
#include "roles/catalog/services.hpp"
#include "roles/group/backup_source.hpp"
#include "roles/group/debug_log.hpp"
#include "roles/group/group_member.hpp"
#include "roles/group/roster_keeper.hpp"
#include "roles/link/change_route.hpp"

namespace bookstore::roles {
namespace {

using base::Errc;
using boost::asio::awaitable;

/// A catalog that waits after a restore or a recovery may have entries that the order group will replace.
awaitable<base::result<std::uint64_t>> barrier_unless_waiting(CatalogReplica& replica,
                                                              base::TimePoint deadline) {
    const auto reached = co_await replica.read_barrier(deadline);
    if (reached && replica.state().may_be_outdated()) co_return Errc::not_ready;
    co_return reached;
}

/// A linearizable read.
template <auto Read, typename Request, typename Answer>
awaitable<base::result<Answer>> read_latest(CatalogReplica& replica, Request wanted,
                                            base::TimePoint deadline) {
    const auto reached = co_await barrier_unless_waiting(replica, deadline);
    if (!reached) co_return reached.error();
    if (!replica.state().open() || !replica.status().contents_whole) co_return Errc::not_ready;
    co_return Read(wanted, replica.state());
}

awaitable<base::result<FoundPerson>> find_person(CatalogReplica& replica, FindPerson wanted,
                                                 base::TimePoint deadline) {
    CO_CHECK(co_await barrier_unless_waiting(replica, deadline));
    const shop::Staff staff = replica.state().staff();
    const shop::Employee* employee = shop::find_by_token(staff, wanted.token);
    co_return employee == nullptr ? FoundPerson() : FoundPerson{employee->name, employee->role};
}

struct ItemOrTopic : Query {
    void read(http::Parameters& given) {
        const bool by_item = given.peek("item").has_value();
        if (by_item == given.peek("topic").has_value())
            given.refuse("Give either \"item\" or \"topic\": /query?item=N, /query?topic=T.");
        shape = by_item ? Shape::lookup : Shape::search;
        read_topic(given, "topic", *this);
        given.number("item", item);
    }
};

struct UpdatedItem {
    shop::ItemId item{};
    void read(http::Parameters& given) { given.number("item", item, {.example = "/update?item=N"}); }
};

class CatalogNode final : public GroupNode {
public:
    CatalogNode(const NodeContext& context, const OpenDisk& open_disk);

    std::vector<http::Route> routes() override;
    void start() override;
    Readiness readiness() const override;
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
        Serving(const NodeContext& context, CatalogReplica& replica, catalog::BookIndex& index)
            : queries(context, replica, index),
              maintenance(context, replica),
              backups(context, replica, context.config.data_dir / "catalog", replica.state().tables()) {
            backups.use_barrier(std::bind_front(&barrier_unless_waiting, std::ref(replica)));
        }

        catalog::QueryService queries;
        catalog::CatalogMaintenance maintenance;
        BackupSource backups;
    };

    replication::ReplicaOptions options();

    // Internal protocol.
    awaitable<base::result<shop::ShopId>> offer_shop_id(shop::ShopId offered, base::TimePoint deadline);
    awaitable<base::result<LeaseAnswer>> grant_lease(LeaseRequest request, base::TimePoint);
    awaitable<base::result<SavedSettings>> read_settings(ReadSettings wanted, base::TimePoint deadline);

    // HTTP.
    Handling query(const http::Request& request, ItemOrTopic wanted);
    Handling update(http::Request& request, UpdatedItem wanted);
    Reply resync(const http::Request& request, const catalog::ResyncPage& page) const;

    NodeContext context_;
    std::unique_ptr<catalog::BookIndex> index_;
    shop::CatalogState state_;
    GroupDisk disk_;
    catalog::InvalidationBarrier barrier_;
    CatalogReplica replica_;
    catalog::JournalSource journal_{context_, replica_, [this] { barrier_.announce_leader(); }};
    catalog::ReservationService reservations_{context_, replica_};
    RosterKeeper keeper_{context_, cluster::Role::catalog, replica_,
                         [this] { return state_.shop_id().value; }};
    std::unique_ptr<Serving> serving_;
};

CatalogNode::CatalogNode(const NodeContext& context, const OpenDisk& open_disk)
    : context_(context),
      index_(context.config.role == cluster::Role::frontend ? nullptr
                                                            : std::make_unique<catalog::BookIndex>()),
      state_(index_.get()),
      disk_(open_disk("catalog", state_.tables())),
      barrier_(context, context.config.id, state_, [this] { return replica_.applied(); }),
      replica_(options(), environment_of(context, disk_), state_, &barrier_) {
    barrier_.follow(replica_);
    if (index_) serving_ = std::make_unique<Serving>(context_, replica_, *index_);
}

replication::ReplicaOptions CatalogNode::options() {
    auto options = replica_options(context_, cluster::Role::catalog, catalog_group_methods);
    options.admits = [this, is_timely = std::move(options.admits)](std::string_view command) {
        return is_timely(command) && journal_.admits(command);
    };
    if (index_)
        options.log_applied = [this, logged = shop::EntryNumber{}](std::string_view) mutable {
            log_entries(state_.waiting_entries(std::max(logged, state_.journal().confirmed.number)), logged);
        };
    return options;
}

void CatalogNode::start() {
    // The tie-breaker answers these as well: while it leads, no other member can.
    serve(context_.transport, method::offer_shop_id, std::bind_front(&CatalogNode::offer_shop_id, this));
    serve(context_.transport, method::lease, std::bind_front(&CatalogNode::grant_lease, this));
    context_.transport.on_message(method::frontend_died, [this](const std::string& message) {
        if (const auto run = decode<FrontendRun>(message)) barrier_.frontend_died(*run);
    });
    serve(context_.transport, method::read_settings, std::bind_front(&CatalogNode::read_settings, this));
    serve(context_.transport, method::find_person, std::bind_front(&find_person, std::ref(replica_)));
    serve(context_.transport, method::read_pages,
          std::bind_front(&read_latest<catalog::find_pages, ReadPages, FoundPages>, std::ref(replica_)));
    serve(context_.transport, method::find_used_images,
          std::bind_front(&read_latest<catalog::find_used_images, FindUsedImages, UsedImages>,
                          std::ref(replica_)));
    serve(context_.transport, method::fetch_journal,
          std::bind_front(&catalog::JournalSource::answer, &journal_));
    for (auto* serve_feature : {catalog::serve_imports, catalog::serve_gift_cards, catalog::serve_supply})
        serve_feature(context_.transport, replica_);
    if (serving_)
        serve(context_.transport, method::query,
              std::bind_front(&catalog::QueryService::answer, &serving_->queries));
    if (context_.fatal) replica_.on_fatal(context_.fatal);
    replica_.start();
    keeper_.start();
    reservations_.start();
    if (serving_) serving_->queries.start();
    if (serving_) serving_->maintenance.start();
}

Readiness CatalogNode::readiness() const {
    Readiness readiness = keeper_.readiness();
    if (!readiness.is_up()) return readiness;
    if (state_.waits_for_order_number())
        return {false, "waits for the order servers, to learn which order numbers are in use"};
    if (serving_ && serving_->queries.is_indexing()) readiness.reason += "; building its search index";
    if (state_.open()) return readiness;
    const std::string problem = serving_ ? serving_->maintenance.problem() : "";
    return {false, "the shop has no catalogue yet" + (problem.empty() ? "" : ": " + problem)};
}

awaitable<void> CatalogNode::stop(base::TimePoint deadline) {
    keeper_.stop();
    reservations_.stop();
    if (serving_) serving_->maintenance.stop();
    co_await replica_.stop(deadline);
}

awaitable<base::result<shop::ShopId>> CatalogNode::offer_shop_id(shop::ShopId offered,
                                                                 base::TimePoint deadline) {
    if (!replica_.leading()) co_return Errc::not_leader;
    if (state_.shop_id().value == 0) {
        std::string command = shop::EncodedCommand(shop::SetShopId{offered}).bytes;
        const auto applied = co_await replica_.propose(std::move(command), deadline);
        if (!applied) co_return applied.error();
        keeper_.note_shop_id();
    }
    co_return state_.shop_id();
}

awaitable<base::result<LeaseAnswer>> CatalogNode::grant_lease(LeaseRequest request,
                                                              base::TimePoint deadline) {
    if (!replica_.leading()) co_return Errc::not_leader;
    const cluster::FrontendSession who{request.frontend, request.session};
    const auto confirm = [this](base::TimePoint until) { return replica_.confirm_leader(until); };
    CO_CHECK(co_await barrier_.admit(who, confirm));

    // A distant leader's own lease has gaps. A refusal would cost the frontend more time than the gap lasts.
    base::Scheduler& clock = context_.scheduler;
    while (replica_.leading() && replica_.lease_until() <= clock.now() && clock.now() < deadline &&
           !MUTANT("refuses-in-lease-gap"))
        co_await net::sleep_until(clock, clock.now() + context_.config.timings.peer_heartbeat / 5);
    if (!replica_.leading()) co_return Errc::not_leader;
    if (keeper_.is_below_floor(request.frontend, request.session)) co_return Errc::not_ready;
    co_return barrier_.grant(request, replica_.announced_index(), replica_.lease_until());
}

/// Any member may answer, as for a book.
awaitable<base::result<SavedSettings>> CatalogNode::read_settings(ReadSettings wanted,
                                                                  base::TimePoint deadline) {
    const auto reached = co_await replica_.wait_applied(wanted.minimum_version, deadline);
    if (!reached || !state_.open() || state_.waits_for_order_number() || !replica_.status().contents_whole)
        co_return Errc::not_ready;
    SavedSettings saved{.staff = state_.staff(), .has_pages = !state_.owner_pages().empty()};
    if (const shop::Settings* settings = state_.settings()) saved.settings = *settings;
    co_return saved;
}

std::vector<http::Route> CatalogNode::routes() {
    if (!serving_) return {};
    using enum http::Verb;
    Routes routes(context_.scheduler);
    const auto route = routes.of(*this);
    route(get, "/query", for_cluster, &CatalogNode::query);
    route(post, "/update", {.access = http::Access::administrator, .body = BodyType::any},
          &CatalogNode::update);
    route(get, "/resync", for_cluster, &CatalogNode::resync);
    route(get, "/heartbeat", for_heartbeat, [this](http::Request&) {
        return heartbeat_response(context_.config, replica_.status(), readiness().is_up());
    });
    member_routes(routes, replica_, cluster::Role::catalog);
    backup_routes(routes, serving_->backups, cluster::Role::catalog);
    return std::move(routes.all);
}

Handling CatalogNode::query(const http::Request& request, ItemOrTopic wanted) {
    Query query = std::move(wanted);
    base::result<QueryAnswer> answer = Errc::not_ready;
    if (const auto version = request.header("Bookstore-Min-Version")) {
        const auto minimum = json::parse_positive(*version);
        if (!minimum) co_return http::problem(400, "Bookstore-Min-Version must be a positive integer.");
        query.minimum_version = *minimum;
        answer = co_await serving_->queries.answer(std::move(query), request.deadline);
    } else {
        answer = co_await serving_->queries.answer_latest(std::move(query), request.deadline);
    }
    if (!answer && answer.error() == Errc::too_large)
        co_return http::problem(
            422, "This topic has more books than one answer holds. Page by page: /v1/books?topic=.");
    if (!answer) co_return answer.error();
    http::Response response = http::json_response(answer->body, answer->status);
    if (answer->status != 200) response.content_type = "application/problem+json";
    co_return read_at(std::move(response), context_.config.id, answer->version);
}

/// The original system sends `order` as 0 or 1, but its report calls it a bool.
Checked<json::ForwardedUpdate> read_forwarded_update(http::Request& request) {
    boost::system::error_code ignored;
    boost::json::value body = boost::json::parse(request.body, ignored);
    if (auto* order = body.find_pointer("/order", ignored); order != nullptr && order->is_bool()) {
        *order = order->get_bool() ? 1 : 0;
        request.body = boost::json::serialize(body);
    }
    return read_input<json::ForwardedUpdate>(request);
}

Handling CatalogNode::update(http::Request& request, UpdatedItem wanted) {
    CO_TRY(body, read_forwarded_update(request));
    shop::Update& update = body;
    update.item = wanted.item;
    const auto propose = [this, forwarded = body.order == 0](std::string bytes, base::TimePoint deadline,
                                                             cluster::Repeat) {
        return forwarded ? replica_.propose(std::move(bytes), deadline)
                         : replica_.propose_anywhere(std::move(bytes), deadline);
    };
    ShopLink link(context_, propose, [this] { return replica_.feature_level(); });
    const ChangeContext changes{link, [this] { return replica_.status().shortage; }};
    Reply reply = co_await propose_change(changes, request, std::move(update));
    if (reply.status == 200)
        reply.body = record::to_json(json::Books{{record::own_json<shop::OriginalBook>(reply.body)}});
    co_return reply;
}

Reply CatalogNode::resync(const http::Request&, const catalog::ResyncPage& page) const {
    if (!replica_.status().contents_whole) return Errc::not_ready;
    auto response = catalog::resync_response(page, state_);
    if (response.status != 200) return response;
    return read_at(std::move(response), context_.config.id, replica_.applied());
}

} // namespace

std::unique_ptr<GroupNode> make_catalog_node(const NodeContext& context, const OpenDisk& open_disk) {
    return std::make_unique<CatalogNode>(context, open_disk);
}

} // namespace bookstore::roles
