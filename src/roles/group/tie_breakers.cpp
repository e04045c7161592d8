// The tie-breaker of one group on a frontend, which comes and goes while the process runs.
#include <algorithm>
#include <deque>
#include <map>
#include <utility>

#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/net/loop.hpp>
#include <bookstore/raft/replication/identity.hpp>

#include "roles/group/group_member.hpp"

namespace bookstore::roles {
namespace {

constexpr base::Duration tie_breaker_check_interval = base::milliseconds(100);
constexpr base::Duration tie_breaker_retry_pause = base::seconds(10);
constexpr base::Duration tie_breaker_retry_pause_max = base::seconds(600);
constexpr base::Duration tie_breaker_stop_time = base::seconds(2);

/// A transport takes one handler for each method. This one lets the next tie-breaker replace it.
class RebindableTransport final : public rpc::Transport {
public:
    explicit RebindableTransport(rpc::Transport& transport) : transport_(transport) {}

    void on_call(rpc::Method method, CallHandler handler) override {
        auto& handlers = calls_[method];
        handlers.push_back(std::move(handler));
        if (handlers.size() > 1) return;
        transport_.on_call(method, [&handlers](std::string request, base::TimePoint deadline) {
            return handlers.back()(std::move(request), deadline);
        });
    }
    void on_message(rpc::Method method, MessageHandler handler) override {
        const auto [entry, is_new] = messages_.insert_or_assign(method, std::move(handler));
        if (!is_new) return;
        transport_.on_message(method,
                              [&latest = entry->second](std::string message) { latest(std::move(message)); });
    }
    void on_state(StateHandler handler) override { transport_.on_state(std::move(handler)); }
    void notify(const net::Endpoint& to, rpc::Method method, std::string message) override {
        transport_.notify(to, method, std::move(message));
    }
    boost::asio::awaitable<base::result<std::string>>
    call(net::Endpoint to, rpc::Method method, std::string request, base::TimePoint deadline) override {
        return transport_.call(std::move(to), method, std::move(request), deadline);
    }
    base::Duration delay(const net::Endpoint& from, const net::Endpoint& to) const override {
        return transport_.delay(from, to);
    }

private:
    rpc::Transport& transport_;
    std::map<rpc::Method, std::deque<CallHandler>> calls_; ///< a running call refers to its handler
    std::map<rpc::Method, MessageHandler> messages_;
};

class TieBreakerHost final : public Node {
public:
    TieBreakerHost(const NodeContext& context, cluster::Role group, MakeGroupNode make, Disks disks)
        : transport_(context.transport),
          context_(context.with(context.scheduler, transport_)),
          role_(group),
          group_(to_string(group)),
          make_(make),
          disks_(std::move(disks)) {}

    std::vector<http::Route> routes() override { return {}; }
    Readiness readiness() const override { return {true, {}}; }

    void start() override {
        if (disks_.exists(group_) || is_wanted()) start_node();
        check_after(tie_breaker_check_interval);
    }

    boost::asio::awaitable<void> stop(base::TimePoint deadline) override {
        stopped_ = true;
        timer_.reset();
        if (running_ != nullptr) co_await running_->stop(deadline);
    }

private:
    bool is_wanted() const {
        const Announcement* announcement = context_.directory->announced(role_);
        if (announcement != nullptr) return announcement->roster.tie_breaker() == context_.config.id;
        return lines_for(context_.directory->first_file(), role_).tie_breaker() == context_.config.id;
    }

    /// The group has no use for the running node, and never will. An outdated announcement, or one of
    /// another group, proves nothing.
    bool is_obsolete() const {
        const Announcement* announcement = context_.directory->announced(role_);
        if (announcement == nullptr) return false;
        const replication::Status status = running_->status();
        if ((status.lineage != 0 && status.lineage != announcement->lineage) ||
            announcement->term < status.term || std::ranges::count(announcement->nodes, status.node) > 0)
            return false;
        return status.removed || !is_wanted() ||
               replication::slot_in(status.node) < replication::first_frontend_slot;
    }

    void start_node() {
        running_ = nodes_.emplace_back(make_(context_, disks_.open)).get();
        context_.metrics.set_hidden({"group", group_}, false);
        running_->start();
    }

    void check_after(base::Duration time) {
        if (!stopped_) timer_ = context_.scheduler.after(time, [this] { check(); });
    }

    void check() {
        if (running_ != nullptr && is_obsolete()) {
            base::log::info("erasing the tie-breaker: the group does not need it", {{"group", group_}});
            return discard_node(tie_breaker_check_interval);
        }
        if (running_ == nullptr && is_wanted()) {
            base::log::info("starting a tie-breaker", {{"group", group_}});
            try {
                start_node();
                start_pause_ = tie_breaker_retry_pause;
            } catch (const std::exception& problem) {
                base::log::error("cannot start the tie-breaker; will try again",
                                 {{"group", group_}, {"reason", problem.what()}});
                // Each attempt leaves an object behind, so the pause grows.
                const base::Duration pause =
                    std::exchange(start_pause_, std::min(2 * start_pause_, tie_breaker_retry_pause_max));
                return running_ == nullptr ? check_after(pause) : discard_node(pause);
            }
        }
        check_after(tie_breaker_check_interval);
    }

    void discard_node(base::Duration pause) {
        auto task = [this, node = std::exchange(running_, nullptr), pause]() -> boost::asio::awaitable<void> {
            co_await node->stop(context_.scheduler.now() + tie_breaker_stop_time);
            context_.metrics.set_hidden({"group", group_}, true);
            context_.gate->set_stored(role_, 0);
            disks_.erase(group_, node->release(), [this, pause](const std::exception_ptr& failure) {
                if (failure)
                    base::log::error("cannot erase the data of the tie-breaker",
                                     {{"group", group_}, {"reason", base::describe(failure)}});
                check_after(failure ? tie_breaker_retry_pause : pause);
            });
        };
        net::spawn(context_.executor, "tie-breaker", std::move(task));
    }

    RebindableTransport transport_;
    NodeContext context_;
    cluster::Role role_;
    std::string group_;
    MakeGroupNode make_;
    Disks disks_;
    /// Former ones stay, without their data: their tasks may still refer to them.
    std::vector<std::unique_ptr<GroupNode>> nodes_;
    GroupNode* running_ = nullptr;
    base::Duration start_pause_ = tie_breaker_retry_pause; ///< after the next start that fails
    bool stopped_ = false;
    std::unique_ptr<base::Timer> timer_;
};

} // namespace

std::unique_ptr<Node> make_tie_breaker_host(const NodeContext& context, cluster::Role group,
                                            MakeGroupNode make, Disks disks) {
    return std::make_unique<TieBreakerHost>(context, group, make, std::move(disks));
}

} // namespace bookstore::roles
