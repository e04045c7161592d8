#include "roles/group/clock_exchange.hpp"

#include <map>

#include <prometheus/gauge.h>

#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/net/loop.hpp>
#include <bookstore/protocol/methods.hpp>

namespace bookstore::roles {
namespace {

class ClockExchange final : public Node {
public:
    explicit ClockExchange(const NodeContext& context)
        : context_(context),
          error_(context.metrics.gauge("bookstored_clock_error_seconds",
                                       "How far the clock of this host is ahead of the shop's time")),
          agreed_(context.metrics.gauge("bookstored_clock_majority",
                                        "1 while a majority of the hosts agrees on the time")) {
        count();
    }

    std::vector<http::Route> routes() override { return {}; }
    Readiness readiness() const override { return {true, ""}; }

    void start() override {
        auto tell = [&host = context_.scheduler,
                     time = context_.time](NoRequest, base::TimePoint) -> Call<ClockReading> {
            const ClockReading reading{
                static_cast<std::uint64_t>(host.wall_now()),
                time->holds_agreed_time() ? static_cast<std::uint64_t>(time->wall_now()) : 0};
            co_return reading;
        };
        serve(context_.transport, method::read_clock, std::move(tell));
        tick();
    }

    boost::asio::awaitable<void> stop(base::TimePoint) override {
        timer_.reset();
        co_return;
    }

private:
    static constexpr base::Duration tick_interval = base::milliseconds(100);
    // Ticks, not times: a process that loads its disk or is paused hears nobody.
    static constexpr std::uint64_t ticks_per_round = 10, listening_ticks = 30;
    /// A vote is wrong by at most half of this.
    static constexpr base::Duration round_trip_max = base::seconds(2);
    static constexpr base::Duration vote_lifetime = base::seconds(5);
    static constexpr std::uint64_t clock_ms_max = std::uint64_t{1} << 48;

    struct Peer {
        ClockVote vote;
        base::TimePoint valid_until{};
        bool asking = false;
    };

    base::TimePoint now() const { return context_.scheduler.now(); }
    ClockOffset own_offset() const { return clock_offset(context_.scheduler.wall_now(), now()); }

    template <typename Use>
    void for_each_peer(Use use) {
        using enum cluster::Role;
        for (const cluster::Role role : {catalog, order, frontend}) {
            const auto& addresses = context_.directory->of(role);
            for (unsigned id = 0; id < addresses.size(); ++id)
                if (!cluster::is_retired(addresses[id]) &&
                    (role != context_.config.role || id != context_.config.id))
                    use(addresses[id], peers_[{role, id}]);
        }
    }

    void tick() {
        timer_ = context_.scheduler.after(tick_interval, [this] { tick(); });
        const ClockOffset own = own_offset();
        const bool was_set = abs(own - std::exchange(last_own_, own)) > TrustedTime::error_max;
        if (++ticks_ % ticks_per_round != 0 && !was_set && context_.time->is_known()) return;
        count();
        if (!was_set) report(); // the other clocks may have been set, too
        for_each_peer([this](const net::Endpoint& address, Peer& peer) {
            if (!std::exchange(peer.asking, true))
                net::spawn(context_.executor, "clock", [this, address, &peer] { return ask(address, peer); });
        });
    }

    boost::asio::awaitable<void> ask(net::Endpoint address, Peer& peer) {
        const base::TimePoint asked = now();
        const auto answer = co_await call_process(context_.transport, address, method::read_clock, no_request,
                                                  asked + round_trip_max);
        peer.asking = false;
        const base::Duration took = now() - asked;
        if (!answer) co_return;
        const auto [clock_ms, held_ms] = *answer;
        if (std::max(clock_ms, held_ms) > clock_ms_max || took > round_trip_max) co_return;
        ClockVote vote;
        vote.offset = clock_offset(static_cast<base::WallTime>(clock_ms), asked + took / 2);
        if (held_ms != 0) vote.held = clock_offset(static_cast<base::WallTime>(held_ms), asked + took / 2);
        peer.vote = std::move(vote);
        peer.valid_until = now() + vote_lifetime;
        count();
    }

    void count() {
        const net::Endpoint& self = context_.config.self();
        std::vector<ClockVote> votes{{self.host, own_offset()}};
        bool heard_all = true;
        for_each_peer([&](const net::Endpoint& address, const Peer& peer) {
            const bool heard = now() < peer.valid_until;
            heard_all = heard_all && heard;
            votes.push_back(heard ? peer.vote : ClockVote{});
            votes.back().host =
                net::is_loopback(address) && !net::is_loopback(self) ? self.host : address.host;
        });
        TrustedTime& time = *context_.time;
        time.count(votes, !heard_all && ticks_ < listening_ticks);
        error_.Set(std::chrono::duration<double>(time.host_error()).count());
        agreed_.Set(time.is_agreed() ? 1 : 0);
    }

    void report() {
        const ClockOffset error = context_.time->host_error();
        if (abs(error) > TrustedTime::error_max && log_limit_.pass(now()))
            base::log::warning("the clock of this host differs from the others: using their time",
                               {{"ahead_seconds", error / base::seconds(1)}});
    }

    NodeContext context_;
    prometheus::Gauge& error_;
    prometheus::Gauge& agreed_;
    std::map<std::pair<cluster::Role, unsigned>, Peer> peers_; ///< never erased: calls refer to them
    ClockOffset last_own_ = own_offset();
    std::uint64_t ticks_ = 0;
    base::LogLimit log_limit_{base::seconds(600)};
    std::unique_ptr<base::Timer> timer_;
};

/// 0: the command has no time.
template <typename Command>
base::WallTime stamp_of(const Command& command) {
    if constexpr (requires { command.sell; })
        return command.sell.at;
    else if constexpr (requires { command.terms; })
        return command.terms.author.at;
    else if constexpr (requires { command.author; })
        return command.author.at;
    else if constexpr (requires { command.at; })
        return command.at;
    else
        return {};
}

template <typename Command>
constexpr bool decides_by_time =
    std::is_same_v<Command, shop::Reserve> || std::is_same_v<Command, shop::ChangeReservation> ||
    std::is_same_v<Command, shop::ConfirmPayment> || std::is_same_v<Command, shop::StoreCustomer> ||
    std::is_same_v<Command, shop::ChangeOrder> || std::is_same_v<Command, shop::ChangeStrayPayment> ||
    std::is_same_v<Command, shop::ResumeJournal> || std::is_same_v<Command, shop::SellAtCounter>;

} // namespace

std::unique_ptr<Node> make_clock_exchange(const NodeContext& context) {
    return std::make_unique<ClockExchange>(context);
}

bool is_timely(const TrustedTime& time, cluster::Role group, std::string_view command) {
    const auto fits = [&]<typename Command>(const Command& decoded) {
        if (decides_by_time<Command> && !time.is_known()) return false;
        const base::WallTime stamp = stamp_of(decoded);
        return stamp == base::WallTime{} || time.accepts(stamp);
    };
    // The leader has another error for a command that cannot be decoded.
    const auto check = [&](const auto& decoded) { return !decoded || std::visit(fits, *decoded); };
    return group == cluster::Role::catalog ? check(shop::decode_catalog_command(command))
                                           : check(shop::decode_order_command(command));
}

} // namespace bookstore::roles
