#include "raft/replication/contents.hpp"

#include <algorithm>
#include <map>
#include <utility>

#include <prometheus/gauge.h>

#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/net/loop.hpp>

#include "raft/replication/node.hpp"

namespace bookstore::replication {
namespace {

constexpr base::Duration compare_interval = base::seconds(1);
constexpr base::Duration first_compare_interval =
    base::milliseconds(250); ///< until the contents are confirmed
constexpr base::Duration digest_timeout = base::seconds(1);
constexpr base::Duration rebuild_interval = base::milliseconds(500); ///< between two requests for a snapshot
/// After this time a replica that could serve does so without confirmation: without a majority that could
/// confirm it, a serving replica is better than none.
constexpr base::Duration confirmation_timeout = base::seconds(5);

} // namespace

void RecentDigests::add(std::uint64_t version, std::uint64_t digest) {
    if (digests_.empty() || version != first_ + digests_.size()) {
        digests_.clear();
        first_ = version;
    }
    digests_.push_back(digest);
    if (digests_.size() <= versions_max) return;
    digests_.pop_front();
    ++first_;
}

std::optional<std::uint64_t> RecentDigests::at(std::uint64_t version) const {
    if (version < first_ || version - first_ >= digests_.size()) return std::nullopt;
    return digests_[static_cast<std::size_t>(version - first_)];
}

Contents::Contents(Node& node)
    : node_(node),
      undecided_(
          node.env.metrics.gauge("bookstored_raft_contents_undecided",
                                 "1 when contents differed when last compared here and no majority was right",
                                 {{"group", node.options.group}})) {}

void Contents::listen() {
    node_.serve(GroupMethod::digest, *this, &Contents::serve_digest);
    node_.receive(GroupMethod::majority_digest, *this, &Contents::majority_digest_received);
    node_.receive(GroupMethod::rebuild, *this, &Contents::rebuild_requested);
}

void Contents::start(std::uint64_t version, bool lost) {
    if (lost) return quarantine("its contents were damaged or lost");
    digests_.add(version, node_.machine.digest());
    state_ = version == 0 ? State::confirmed : State::unconfirmed;
}

std::uint64_t Contents::digest() const {
    return consistent() ? node_.machine.digest() : digests_.at(node_.applier.applied()).value_or(0);
}

void Contents::applied(std::uint64_t version) {
    digests_.add(version, node_.machine.digest());
}

void Contents::check() {
    const auto now = node_.env.scheduler.now();
    if (quarantined()) {
        if (!node_.snapshots.installing()) node_.notify_leader(GroupMethod::rebuild, rebuild_interval);
        return;
    }
    if (!confirmed()) wait_for_confirmation();
    if (!node_.leader_ready() || now < next_comparison_at_) return;
    next_comparison_at_ = now + (confirmed() ? compare_interval : first_compare_interval);
    compare();
}

void Contents::wait_for_confirmation() {
    const auto now = node_.env.scheduler.now();
    if (!node_.leader_ready() && node_.health.readiness.not_ready_reason(node_.applier.applied(), now))
        return;
    if (!confirm_at_) confirm_at_ = now + confirmation_timeout;
    if (now < *confirm_at_) return;
    base::log::warning("serving contents that no majority has confirmed",
                       {{"group", node_.options.group}, {"version", node_.applier.applied()}});
    confirm();
}

void Contents::confirm() {
    if (confirmed()) return;
    state_ = State::confirmed;
    node_.driver.step(consensus::Tick{}); // on_idle() starts leading, if this replica is the leader
}

void Contents::quarantine(std::string cause) {
    state_ = State::quarantined;
    cause_ = std::move(cause);
    damage_time_gauge(node_.env.metrics, node_.options.group)
        .Set(base::unix_seconds(node_.env.scheduler.wall_now()));
    base::log::error("replica quarantined", {{"group", node_.options.group}, {"cause", quarantine_reason()}});
    node_.applier.pause();
    node_.stop_leading();
    node_.reads.quarantined();
    node_.driver.step(consensus::Tick{}); // on_idle() requests a snapshot or transfers leadership
}

std::string Contents::quarantine_reason() const {
    if (const auto progress = node_.snapshots.status_text(); !progress.empty())
        return cause_ + ": " + progress;
    if (node_.membership.alone())
        return cause_ + ", and there is no other replica to take a snapshot from: restore a backup";
    if (!node_.leader_slot() || node_.is_leader())
        return cause_ + ": waiting for a snapshot from another replica when one leads";
    return cause_ + ": waiting for a snapshot from the leader";
}

void Contents::loading_snapshot() {
    if (!quarantined()) cause_ = "its contents are being replaced";
    state_ = State::loading;
}

void Contents::loaded_snapshot(std::uint64_t version) {
    digests_ = {};
    applied(version);
    state_ = State::confirmed; // they are the leader's
}

/// Digests of one version.
struct Contents::Comparison {
    std::uint64_t version = 0;
    std::map<consensus::NodeId, std::uint64_t> digests;
    std::set<consensus::NodeId> informed; ///< know the majority's digest
    std::size_t voters = 0;
    std::size_t unanswered = 0;
};

void Contents::compare() {
    const auto comparison = std::make_shared<Comparison>();
    comparison->version = node_.applier.applied();
    const auto own = digests_.at(comparison->version);
    if (!own) return;
    const auto self = node_.identity.node;
    comparison->digests[self] = *own;
    const auto voters = node_.raft()->configuration().voters;
    comparison->voters = voters.size();
    comparison->unanswered = voters.size() - static_cast<std::size_t>(std::ranges::count(voters, self));
    for (const auto voter : voters) {
        if (voter == self) continue;
        auto task = [node = node_.shared_from_this(), voter, comparison] {
            return node->contents.ask_digest(voter, comparison);
        };
        net::spawn(node_.env.executor, "digest", std::move(task));
    }
    evaluate(*comparison); // a single voter is the majority
}

boost::asio::awaitable<void> Contents::ask_digest(consensus::NodeId voter,
                                                  std::shared_ptr<Comparison> comparison) {
    if (node_.ended()) co_return;
    auto request = encode(NumberPair{number(voter), comparison->version});
    const auto deadline = node_.env.scheduler.now() + digest_timeout;
    const auto answer = co_await node_.peers.call(node_.peers.slot_of(voter), GroupMethod::digest,
                                                  std::move(request), deadline);
    if (node_.ended()) co_return;
    if (answer.has_value())
        if (const auto numbers = decode_numbers(*answer)) comparison->digests[voter] = numbers->second;
    --comparison->unanswered;
    evaluate(*comparison);
}

boost::asio::awaitable<base::result<std::string>> Contents::serve_digest(std::string request,
                                                                         base::TimePoint deadline) {
    const auto asked = decode_numbers(request);
    if (!asked) co_return base::Errc::protocol_error;
    if (consensus::NodeId{asked->first} != node_.identity.node) co_return base::Errc::not_found;
    if (const auto refusal = node_.absence()) co_return *refusal;
    if (quarantined()) co_return base::Errc::not_ready;
    const auto version = asked->second;
    if (node_.applier.applied() < version) {
        auto applied = node_.reads.waiters().add(version, deadline);
        const auto reached = co_await std::move(applied).wait();
        if (reached.has_error()) co_return reached.error();
    }
    const auto digest = digests_.at(version);
    if (!digest) co_return base::Errc::not_found;
    co_return encode(NumberPair{version, *digest});
}

/// After every answer, so that an unconfirmed replica does not wait for the slowest. Without a majority
/// nobody knows which digest is right: the difference is logged, and nothing else happens.
void Contents::evaluate(Comparison& comparison) {
    std::map<std::uint64_t, std::size_t> votes;
    for (const auto& [node, digest] : comparison.digests)
        ++votes[digest];
    const auto majority = std::find_if(votes.begin(), votes.end(), [&](const auto& vote) {
        return vote.second >= comparison.voters / 2 + 1;
    });
    const bool decided = majority != votes.end();
    if (comparison.unanswered == 0) {
        undecided_.Set(votes.size() > 1 && !decided ? 1 : 0);
        for (const auto& [node, digest] : comparison.digests) {
            if (votes.size() > 1)
                base::log::error("replicas differ", {{"group", node_.options.group},
                                                     {"version", comparison.version},
                                                     {"replica", node_.peers.name_of(node)},
                                                     {"digest", digest}});
        }
    }
    if (!decided) return;
    for (const auto& [node, digest] : comparison.digests) {
        if (!comparison.informed.insert(node).second) continue;
        if (node == node_.identity.node) {
            compare_with_majority(comparison.version, majority->first);
            continue;
        }
        if (digest != majority->first) mark_divergent(node);
        node_.peers.notify(node_.peers.slot_of(node), GroupMethod::majority_digest,
                           encode(NumberPair{comparison.version, majority->first}));
    }
}

/// Readers may have cached wrong responses of that replica. Notifies the hook now, and again when the replica
/// asks for a snapshot, because it serves nothing from then on.
void Contents::mark_divergent(consensus::NodeId node) {
    divergent_.insert(node);
    notify_hook();
}

void Contents::notify_hook() const {
    if (node_.batcher.leads() && node_.hook != nullptr) node_.hook->contents_differed();
}

void Contents::majority_digest_received(const std::string& message) {
    if (node_.absence()) return;
    if (const auto numbers = decode_numbers(message)) compare_with_majority(numbers->first, numbers->second);
}

void Contents::compare_with_majority(std::uint64_t version, std::uint64_t digest) {
    const auto own = digests_.at(version);
    if (quarantined() || !own) return;
    if (*own == digest) return confirm();
    quarantine("its contents differ from the group's at version " + std::to_string(version));
}

void Contents::rebuild_requested(const std::string& message) {
    const auto sender = decode_numbers(message);
    if (!sender || node_.refusal() || !node_.leading()) return;
    const consensus::NodeId node{sender->first};
    node_.health.replica_went_offline();
    if (divergent_.erase(node) > 0) notify_hook();
    if (node_.raft()->configuration().contains(node)) node_.snapshots.send(node);
}

} // namespace bookstore::replication
