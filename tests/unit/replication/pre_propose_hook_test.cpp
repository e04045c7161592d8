// Batches that wait for the pre-propose hook.
#include "support/catch_result.hpp"
#include "support/replica_group.hpp"

namespace pre_propose_hook_test {

using namespace bookstore;
using namespace bookstore::test;

namespace {

/// Records its calls; is ready when the test says so.
class SlowHook final : public replication::PreProposeHook {
public:
    void leading(std::uint64_t term, std::uint64_t last_index) override {
        leads = true;
        led_term = term;
        led_from = last_index;
    }
    void not_leading() override { leads = false; }
    void prepare(const std::vector<std::string_view>& commands, std::uint64_t index,
                 std::function<void()> ready) override {
        CHECK(leads);
        CHECK_FALSE(pass);
        ++prepared;
        announced = index;
        batch.assign(commands.begin(), commands.end());
        if (open)
            ready();
        else
            pass = std::move(ready);
    }
    void contents_differed() override { ++differed; }
    void let_pass() { std::exchange(pass, nullptr)(); }

    bool open = false;
    bool leads = false;
    std::uint64_t led_term = 0;
    std::uint64_t led_from = 0;
    unsigned prepared = 0;
    unsigned differed = 0;
    std::uint64_t announced = 0;
    std::vector<std::string> batch;
    std::function<void()> pass;
};

struct HookedGroup {
    explicit HookedGroup(unsigned count) : hooks(count), group(count) {
        for (unsigned slot = 0; slot < count; ++slot)
            group.start(slot, std::nullopt, &hooks[slot]);
        REQUIRE(group.run_until_all_serve());
        leader = *group.leader();
    }
    SlowHook& hook() { return hooks[leader]; }
    replication::RaftNode& replica() { return group.replica(leader); }

    std::vector<SlowHook> hooks; ///< outlive the replicas
    ReplicaGroup group;
    unsigned leader = 0;
};

} // namespace

TEST_CASE("a batch gets the announced index") {
    HookedGroup story(3);
    CHECK(story.hook().led_term == story.replica().status().term);
    CHECK(story.hook().led_from == story.replica().status().last_index);

    const auto first = story.group.propose(story.leader, "a");
    const auto with_it = story.group.propose(story.leader, "b");
    REQUIRE(story.group.run([&] { return story.hook().pass != nullptr; }));
    CHECK(story.hook().batch == std::vector<std::string>{"a", "b"});
    const auto last = story.replica().status().last_index;
    CHECK(story.hook().announced == last + 1);
    CHECK(story.replica().announced_index() == last + 1);

    // Later commands wait behind it, and nothing is appended.
    const auto later = story.group.propose(story.leader, "c");
    story.group.scheduler.run_for(base::seconds(1));
    CHECK(story.hook().prepared == 1);
    CHECK(story.replica().status().last_index == last);
    CHECK_FALSE(first->has_value());

    story.hook().let_pass();
    const auto outcome = story.group.wait(first);
    REQUIRE(outcome);
    CHECK(outcome->version == last + 1);
    CHECK(story.group.wait(with_it)->version == last + 1);
    REQUIRE(story.group.run([&] { return story.hook().pass != nullptr; }));
    story.hook().let_pass();
    CHECK(story.group.wait(later)->version == last + 2);
}

TEST_CASE("a hook may be ready at once") {
    HookedGroup story(1);
    story.hook().open = true;
    CHECK(story.group.add(0, "a"));
    CHECK(story.group.add(0, "a"));
    CHECK(story.hook().prepared == 2);
}

TEST_CASE("a pending batch is refused when leadership is lost") {
    HookedGroup story(3);
    const auto proposal = story.group.propose(story.leader, "a", base::seconds(30));
    REQUIRE(story.group.run([&] { return story.hook().pass != nullptr; }));
    story.group.isolate(story.leader);
    const auto outcome = story.group.wait(proposal);
    CHECK(outcome.error() == base::Errc::not_leader);
    CHECK_FALSE(story.hook().leads);
    CHECK(story.replica().announced_index() == story.replica().status().last_index);

    const auto last = story.replica().status().last_index;
    story.hook().let_pass();
    story.group.scheduler.run_for(base::milliseconds(100));
    CHECK(story.replica().status().last_index == last);

    // The next leader starts without that batch.
    REQUIRE(story.group.run_until_leader(story.leader));
    const auto next = *story.group.leader();
    CHECK(story.hooks[next].leads);
    story.hooks[next].open = true;
    const auto added = story.group.add(next, "a");
    REQUIRE(added);
    CHECK(added->outcome == "1");
}

TEST_CASE("a hook may be ready after the replica was destroyed") {
    HookedGroup story(1);
    const auto proposal = story.group.propose(0, "a");
    REQUIRE(story.group.run([&] { return story.hook().pass != nullptr; }));
    story.group.crash(0);
    story.hook().let_pass();
    const auto outcome = story.group.wait(proposal);
    CHECK(outcome.error() == base::Errc::stopping);
}

TEST_CASE("during a transfer of leadership a pending batch is either refused or applied") {
    HookedGroup story(3);
    auto& group = story.group;
    const auto proposal = group.propose(story.leader, "a", base::seconds(30));
    REQUIRE(group.run([&] { return story.hook().pass != nullptr; }));
    boost::asio::co_spawn(group.scheduler.executor(), story.replica().stop(group.in(base::milliseconds(100))),
                          boost::asio::detached);
    group.scheduler.run_for(base::milliseconds(60));
    story.hook().let_pass();
    const auto outcome = group.wait(proposal);
    CHECK((outcome.has_value() || outcome.error() == base::Errc::not_leader ||
           outcome.error() == base::Errc::stopping));
    REQUIRE(group.run_until_leader(story.leader));
    for (auto& hook : story.hooks)
        hook.open = true;
    const auto added = group.add(*group.leader(), "a");
    REQUIRE(added);
    CHECK(added->outcome == (outcome ? "2" : "1")); // a refusal has had no effect
}

TEST_CASE("the hook is told when another replica may have shown wrong contents") {
    HookedGroup story(3);
    const auto other = (story.leader + 1) % 3;
    story.group.scheduler.run_for(base::seconds(2));
    CHECK(story.hook().differed == 0);
    story.group[other].process->machine.load(0, {"wrong", std::int64_t{1}});
    story.hook().open = true;
    REQUIRE(story.group.add(story.leader, "a"));
    REQUIRE(story.group.run([&] { return story.hook().differed > 0; }));
    REQUIRE(story.group.run_until_serving(other));
    story.group.scheduler.run_for(base::seconds(5));
    CHECK(story.hook().differed == 2); // when the difference was found, and when the replica was quarantined
    CHECK(story.hooks[other].differed == 0);
}

} // namespace pre_propose_hook_test
