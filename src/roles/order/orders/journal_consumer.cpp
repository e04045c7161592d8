#include "roles/order/orders/journal_consumer.hpp"

#include <algorithm>
#include <deque>
#include <map>

#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/net/loop.hpp>

namespace bookstore::roles::order {
namespace {

using boost::asio::awaitable;

struct ConsumerService final : Service {
    /// The reason why a step has to be repeated; nothing: it has succeeded.
    using Failure = std::optional<std::string>;

    static constexpr base::Duration poll_interval = base::milliseconds(100);
    static constexpr base::Duration group_call_time = base::seconds(5);
    static constexpr std::size_t page_entries = 256;

    /// An entry that has failed, and the later ones of its lane. Never empty.
    struct Lane {
        std::deque<shop::Entry> entries;
        Backoff backoff;
        std::string reason;

        shop::EntryNumber position() const { return shop::EntryNumber{number(entries.front().number) - 1}; }
    };

    ConsumerService(const ServiceContext& context, JournalConsumer given)
        : node(context.node),
          replica(context.replica),
          options(std::move(given)),
          task(node, replica,
               {.name = options.name,
                .pause = [] { return poll_interval; },
                .reset = [this] { forget(); },
                .is_due = [this] { return is_due(); },
                .run = [this] { return run(); },
                .report = [this](const std::string& why) { failed(why); },
                .failing_for = [this] { return failing_for(); }}) {}

    void start() override { task.start(); }
    void stop() override { task.stop(); }

    std::vector<std::string> stuck() const override {
        const auto stuck_after = [&](shop::EntryNumber entry, const std::string& why) {
            return options.name + " is stuck after entry " + std::to_string(number(entry)) + ": " + why;
        };
        if (!task.active()) return {};
        if (task.backoff.is_stuck()) return {stuck_after(position, reason)};
        for (const auto& [name, lane] : lanes)
            if (lane.backoff.is_stuck()) return {stuck_after(lane.position(), lane.reason)};
        return {};
    }

    void forget() {
        has_position = false;
        lanes.clear();
    }

    shop::EntryNumber head() const { return replica.state().cursor().number; }
    base::TimePoint deadline() const { return node.scheduler.now() + group_call_time; }

    bool is_due() const {
        return node.time->is_known() &&
               (task.backoff.failures > 0 || !has_position || position < head() || !lanes.empty());
    }

    base::Duration failing_for() const {
        const base::TimePoint now = node.scheduler.now();
        base::Duration longest = task.backoff.failing_for(now);
        if (options.queued != nullptr) longest = std::max(longest, options.queued->failing_for(now));
        for (const auto& [name, lane] : lanes)
            longest = std::max(longest, lane.backoff.failing_for(now));
        return longest;
    }

    awaitable<void> run() {
        Failure failure;
        if (!has_position) failure = co_await find_position();
        if (!lanes.empty()) co_await retry_lanes();
        if (!failure) failure = co_await store_if_due();
        // Entries that arrive meanwhile wait for the next check, so that they are read in pages.
        for (const shop::EntryNumber end = head(); !failure && task.active() && position < end;)
            failure = co_await follow_page();
        if (failure)
            failed(std::move(*failure));
        else if (task.active())
            succeeded();
    }

    awaitable<Failure> find_position() {
        const auto current = co_await replica.read_barrier(deadline()); // a new leader may still be applying
        if (!current) co_return "the order group does not answer: " + current.error().message();
        const auto stored = replica.state().follower(options.name);
        base::result<shop::EntryNumber> found = stored.value_or(shop::EntryNumber{});
        if (!stored) found = co_await first_position();
        if (!found) co_return unreadable(found.error());
        position = *found;
        has_position = true;
        store_due = !stored;
        co_return std::nullopt;
    }

    /// Finds the last entry before the start of this process by bisection.
    awaitable<base::result<shop::EntryNumber>> first_position() {
        if (options.first_cursor) co_return std::min(head(), options.first_cursor());
        std::uint64_t low = 0, high = number(head());
        // Counted back from now, because the wall clock may have been wrong at the start.
        const auto uptime = std::chrono::ceil<base::milliseconds>(node.scheduler.now() - started);
        const base::WallTime since{static_cast<std::int64_t>(node.scheduler.wall_now()) - uptime.count()};
        while (low < high) {
            const shop::EntryNumber middle{low + (high - low) / 2};
            const base::Selection next = shop::OrderState::select_entries(middle, 1);
            CO_TRY(found, co_await read_entries(replica, next, deadline()));
            if (found.entries.empty()) co_return base::Errc::storage_failed;
            const shop::Entry& entry = found.entries.front().entry;
            if (entry.at < since)
                low = number(entry.number);
            else
                high = number(middle);
        }
        co_return shop::EntryNumber{low};
    }

    awaitable<Failure> follow_page() {
        const base::Selection page = shop::OrderState::select_entries(position, page_entries);
        const auto found = co_await read_entries(replica, page, deadline());
        if (!found) co_return unreadable(found.error());
        if (found->entries.empty()) co_return unreadable(base::Errc::storage_failed);
        Failure failure;
        base::TimePoint store_at = node.scheduler.now() + JournalConsumer::unstored_time_max;
        for (const shop::StoredEntry& stored : found->entries) {
            if (failure || !task.active()) break;
            failure = co_await follow(stored.entry);
            if (failure || node.scheduler.now() < store_at) continue;
            failure = co_await store_if_due();
            if (failure) co_return failure;
            store_at = node.scheduler.now() + JournalConsumer::unstored_time_max;
        }
        Failure unstored = co_await store_if_due();
        co_await net::sleep_until(node.scheduler, node.scheduler.now()); // pages in memory never suspend
        co_return failure ? failure : unstored;
    }

    awaitable<Failure> follow(const shop::Entry& entry) {
        // The cursor may be at any of the numbers that a shop.restored skips. Any other gap means that the
        // disk has lost rows, which scrubbing will repair.
        if (entry.kept ? *entry.kept > position : !is_next(entry, position))
            co_return unreadable(base::Errc::storage_failed);
        const bool wanted = options.wants(entry);
        if (wanted) {
            Failure failure = co_await handle_or_queue(entry);
            if (failure) co_return failure;
        }
        position = entry.number;
        store_due = store_due || wanted || ++passed_entries >= JournalConsumer::passed_entries_max;
        co_return std::nullopt;
    }

    awaitable<Failure> handle_or_queue(const shop::Entry& entry) {
        const std::string name = options.lane ? options.lane(entry) : "";
        if (const auto waiting = lanes.find(name); waiting != lanes.end()) {
            waiting->second.entries.push_back(entry);
            waiting->second.backoff.next_attempt = node.scheduler.now();
            co_return std::nullopt;
        }
        Failure failure = co_await options.handle(entry, node.scheduler.now() + JournalConsumer::handle_time);
        if (!failure || name.empty() || lanes.size() >= JournalConsumer::waiting_lanes_max) co_return failure;
        Lane& lane = lanes[name];
        lane.entries.push_back(entry);
        postpone(lane, std::move(*failure));
        co_return std::nullopt;
    }

    /// Retries the lanes that are due. Returns early when new entries wait, because each attempt can take up
    /// to handle_time.
    awaitable<void> retry_lanes() {
        for (auto next = lanes.begin(); next != lanes.end() && task.active();) {
            const auto current = next++;
            Lane& lane = current->second;
            if (lane.backoff.next_attempt > node.scheduler.now()) continue;
            Failure failure = co_await options.handle(lane.entries.front(),
                                                      node.scheduler.now() + JournalConsumer::handle_time);
            if (failure) {
                postpone(lane, std::move(*failure));
            } else {
                store_due = true;
                lane.backoff = {};
                lane.entries.pop_front();
                if (lane.entries.empty()) lanes.erase(current);
            }
            if (task.backoff.failures == 0 && position < head()) break;
        }
    }

    /// Schedules the lane's next attempt. A lane may fail for days, so the pause grows to an eighth of the
    /// time that it has been failing, up to lane_pause_max.
    void postpone(Lane& lane, std::string why) {
        const base::TimePoint now = node.scheduler.now();
        lane.backoff.fail(now, node.random);
        const base::Duration pause =
            std::min(lane.backoff.failing_for(now) / 8, JournalConsumer::lane_pause_max);
        lane.backoff.next_attempt = std::max(lane.backoff.next_attempt, now + pause);
        lane.reason = std::move(why);
        warn(lane.position(), lane.reason);
    }

    awaitable<Failure> store_if_due() {
        if (!store_due) co_return std::nullopt;
        if (options.commit) {
            Failure failure = co_await options.commit(deadline());
            if (failure) co_return failure;
        }
        shop::EntryNumber cursor = position;
        for (const auto& [name, lane] : lanes)
            cursor = std::min(cursor, lane.position());
        std::string command = shop::encode(shop::OrderCommand{shop::AdvanceFollower{options.name, cursor}});
        const auto applied = co_await replica.propose(std::move(command), deadline());
        if (!applied) co_return "cannot store the cursor: " + applied.error().message();
        if (applied->outcome != shop::encode(shop::OrderOutcome{shop::Done{}}))
            co_return "the order group refuses the cursor";
        store_due = false;
        passed_entries = 0;
        succeeded();
        co_return std::nullopt;
    }

    static std::string unreadable(const boost::system::error_code& error) {
        return "cannot read the journal: " + error.message();
    }

    void failed(std::string why) {
        if (!task.active()) return;
        task.backoff.fail(node.scheduler.now(), node.random);
        reason = std::move(why);
        warn(position, reason);
    }

    void warn(shop::EntryNumber after, const std::string& why) {
        if (log_limit.pass(node.scheduler.now()))
            base::log::warning("cannot handle an entry of the journal; will try again",
                               {{"work", options.name}, {"after", number(after)}, {"reason", why}});
    }

    void succeeded() {
        if (std::exchange(task.backoff, {}).is_stuck())
            base::log::info("stuck work continues", {{"work", options.name}});
    }

    NodeContext node;
    OrderReplica& replica;
    JournalConsumer options;
    LeaderTask task;
    const base::TimePoint started = node.scheduler.now();

    bool has_position = false;
    shop::EntryNumber position{}; ///< the last entry that was handled or passed; the cursor may be behind it
    bool store_due = false;
    std::uint64_t passed_entries = 0;  ///< since the cursor was stored
    std::map<std::string, Lane> lanes; ///< only the lanes that wait for a retry

    std::string reason; ///< of the last failure
    base::LogLimit log_limit{base::seconds(60)};
};

} // namespace

std::unique_ptr<Service> make_service(const ServiceContext& context, JournalConsumer consumer) {
    return std::make_unique<ConsumerService>(context, std::move(consumer));
}

} // namespace bookstore::roles::order
