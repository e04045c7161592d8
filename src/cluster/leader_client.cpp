#include <bookstore/cluster/leader_client.hpp>

#include <algorithm>
#include <deque>
#include <utility>

#include <bookstore/platform/net/loop.hpp>
#include <bookstore/platform/net/promise.hpp>

namespace bookstore::cluster {
namespace {

/// The longest pause between two rounds of a search for the leader. set_leader() ends the pause early.
constexpr base::Duration pause_max = base::milliseconds(50);
/// After this time a waiting call checks whether it may start its own search.
constexpr base::Duration recheck_interval = base::milliseconds(200);
/// A committed write takes three round trips. Repeating it sooner would only load a distant leader.
constexpr base::Duration attempt_min = base::milliseconds(800);

/// A larger request gets all the time for one attempt. On a narrow link, a second copy would only delay both.
constexpr std::size_t resent_bytes_max = 64u << 10;

RetryPolicy policy_for(const Group& group, std::size_t request_bytes) {
    RetryPolicy policy;
    policy.attempts = request_bytes > resent_bytes_max ? 1 : static_cast<int>(group.slots.size());
    policy.attempt_min = attempt_min;
    policy.pause_max = pause_max;
    policy.leader_only = true;
    return policy;
}

} // namespace

/// Shared with the calls, which may be destroyed after the client when the loop is torn down.
struct LeaderClient::Search {
    bool no_leader = false;  ///< a whole round has found none
    std::size_t active = 0;  ///< calls that go round all members meanwhile
    std::uint64_t finds = 0; ///< how often a leader has answered or was named
    std::uint64_t names = 0; ///< how often a leader was named
    /// The pointers are weak to avoid a cycle: the calls own this object.
    using Calls = std::deque<std::weak_ptr<net::Promise<bool>>>;
    Calls waiting; ///< calls that wait for another call's search, for at most recheck_interval
    Calls pausing; ///< calls that pause between two rounds of their own search

    static boost::asio::awaitable<void> wait_in(Calls& calls, base::Scheduler& scheduler,
                                                base::TimePoint until) {
        net::Promise<bool> woken;
        auto held = std::make_shared<net::Promise<bool>>(woken);
        while (!calls.empty() && calls.front().expired())
            calls.pop_front();
        calls.push_back(held);
        const auto timer = scheduler.at(until, [own = std::move(held)] { own->set(false); });
        co_await std::move(woken).wait();
    }
    static void wake(Calls& calls) {
        for (const auto& one : std::exchange(calls, {}))
            if (const auto call = one.lock()) call->set(true);
    }

    bool is_full() const { return no_leader && active >= searches_max; }
    void found() {
        no_leader = false;
        ++finds;
        wake(waiting);
    }
};

/// Counts a call among the active ones.
class LeaderClient::Searching {
public:
    explicit Searching(std::shared_ptr<Search> search) : search_(std::move(search)) { ++search_->active; }
    ~Searching() { --search_->active; }
    Searching(const Searching&) = delete;
    Searching& operator=(const Searching&) = delete;

private:
    std::shared_ptr<Search> search_;
};

LeaderClient::LeaderClient(rpc::Transport& transport, base::Scheduler& scheduler, Group group)
    : transport_(transport), scheduler_(scheduler), search_(std::make_shared<Search>()) {
    set_group(std::move(group));
    INVARIANT(!group_.slots.empty());
}

void LeaderClient::set_group(Group group) {
    std::erase_if(group.slots, [](const Slot& slot) { return is_retired(slot.endpoint); });
    if (group.slots.empty()) return;
    const net::Endpoint leader = group_.slots.empty() ? net::Endpoint{} : group_.slots[leader_].endpoint;
    group_ = std::move(group);
    const auto found = std::ranges::find(group_.slots, leader, &Slot::endpoint);
    leader_ = found == group_.slots.end() ? 0 : static_cast<std::size_t>(found - group_.slots.begin());
}

boost::asio::awaitable<base::result<std::string>>
LeaderClient::call(rpc::Method method, std::string request, base::TimePoint deadline, Repeat repeat) {
    Retry retry(policy_for(group_, request.size()), deadline, repeat);
    OverlappingAttempts attempts(transport_, scheduler_, deadline);
    const base::TimePoint began = scheduler_.now();
    std::optional<Searching> searching;
    while (scheduler_.now() < deadline) {
        if (!searching && search_->is_full()) {
            co_await Search::wait_in(search_->waiting, scheduler_,
                                     std::min(deadline, scheduler_.now() + recheck_interval));
            continue;
        }
        const std::uint64_t names = search_->names;
        std::vector<bool> asked(group_.slots.size());
        for (auto member = next_member(asked); member; member = next_member(asked)) {
            const base::TimePoint now = scheduler_.now();
            if (now >= deadline) break;
            const bool tie_breaker = group_.slots[*member].tie_breaker;
            const std::uint64_t finds = search_->finds;
            auto answer = co_await attempts.call(group_.slots[*member].endpoint, method, request,
                                                 retry.attempt_deadline(now));
            if (answer) {
                // Followers answer some calls, too. A slow one must not replace a leader found meanwhile.
                if (search_->finds == finds) leader_ = *member % group_.slots.size();
                search_->found();
                co_return answer;
            }
            // A frontend knows the group's methods only while it runs the tie-breaker.
            if (tie_breaker && answer.error() == base::Errc::protocol_error) answer = base::Errc::not_leader;
            retry.record(answer.error());
            // An earlier release that does not know the method need not be the leader.
            if (answer.error() == base::Errc::protocol_error && leader_ == *member)
                leader_ = (*member + 1) % group_.slots.size();
            if (!retry.may_repeat(answer.error())) {
                if (!base::outcome_is_unknown(answer.error()))
                    search_->found(); // it was the leader's refusal
                co_return retry.failure();
            }
            // A distant leader cannot answer in the time that other members have left. It stays the first.
            if (scheduler_.now() >= deadline && deadline - now < now - began) break;
            // Later calls start with the next member, unless set_leader() has named one meanwhile.
            if (leader_ == *member) leader_ = (*member + 1) % group_.slots.size();
        }
        search_->no_leader = true;
        if (!searching && search_->is_full()) continue;
        if (!searching) searching.emplace(search_);
        if (search_->names == names)
            co_await Search::wait_in(search_->pausing, scheduler_, retry.next_round(scheduler_.now()));
    }
    co_return retry.failure();
}

/// The believed leader first, even if that changes during the round, then the members after it; each once.
std::optional<std::size_t> LeaderClient::next_member(std::vector<bool>& asked) const {
    asked.resize(group_.slots.size());
    for (std::size_t step = 0; step < asked.size(); ++step) {
        const std::size_t member = (leader_ + step) % asked.size();
        if (asked[member]) continue;
        asked[member] = true;
        return member;
    }
    return std::nullopt;
}

void LeaderClient::set_leader(const net::Endpoint& leader) {
    const auto found = std::find_if(group_.slots.begin(), group_.slots.end(),
                                    [&](const Slot& slot) { return slot.endpoint == leader; });
    if (found == group_.slots.end()) return;
    leader_ = static_cast<std::size_t>(found - group_.slots.begin());
    search_->found();
    ++search_->names;
    Search::wake(search_->pausing);
}

} // namespace bookstore::cluster
