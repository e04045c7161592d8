// Followers that the log cannot bring up to date.
#include <algorithm>

#include "support/catch_result.hpp"
#include "support/replica_group.hpp"

namespace snapshot_test {

using namespace bookstore;
using namespace bookstore::test;
using replication::Phase;

namespace {

/// `away` is down while the others write so much that its next entry is compacted.
struct LeftBehind {
    explicit LeftBehind(unsigned commands = 60, std::size_t command_bytes = 1,
                        std::size_t log_keep_bytes = 200) {
        group.options.checkpoint_bytes = 20 * command_bytes;
        group.options.log_keep_bytes = log_keep_bytes;
        group.start_all();
        REQUIRE(group.run_until_all_serve());
        leader = *group.leader();
        away = (leader + 1) % 3;
        REQUIRE(group.add(leader, "before"));
        group.scheduler.run_for(base::seconds(1));
        group.crash(away);
        for (unsigned i = 0; i < commands; ++i)
            REQUIRE(group.add(leader, std::string(command_bytes, static_cast<char>('a' + i % 26))));
        group.scheduler.run_for(base::seconds(1));
        REQUIRE(group[leader].disks.log.content.base_index > group[away].disks.log.last_index());
    }

    void check_equal() {
        group[away].process->state_worker.set_latency(base::milliseconds(3));
        group[away].process->snapshot_worker.set_latency(base::milliseconds(1));
        const auto reference = *group.leader();
        const auto added = group.add(reference, "after");
        REQUIRE(added);
        for (unsigned slot = 0; slot < 3; ++slot) {
            CAPTURE(slot);
            REQUIRE(group.run_until_applied(slot, added->version));
            CHECK(group.replica(slot).status().digest == group.replica(reference).status().digest);
        }
        group.scheduler.run_for(base::seconds(5));
        CHECK(disks().state.written.rows == group[reference].disks.state.written.rows);
    }
    Replica::Disks& disks() { return group[away].disks; }

    ReplicaGroup group{3};
    unsigned leader = 0;
    unsigned away = 0;
};

} // namespace

TEST_CASE("a replica that needs compacted entries receives a snapshot") {
    LeftBehind story;
    story.group.start(story.away);
    REQUIRE(story.group.run_until_serving(story.away));
    CHECK(story.disks().state.installs == 1);
    CHECK(story.disks().log.content.base_index > 0);
    CHECK(story.group.replica(story.away).status().voter);
    story.check_equal();
}

TEST_CASE("a replica serves while it removes the snapshot that a killed process has left") {
    ServingGroup group(1);
    group.crash(0);
    group[0].disks.state.made = "left over";
    group.start(0);
    CHECK(group[0].disks.state.made == "left over"); // not on the loop
    REQUIRE(group.run_until_serving(0));
    CHECK(group.run([&] { return group[0].disks.state.made.empty(); }));
}

TEST_CASE("a worker destroys the machine's former contents") {
    LeftBehind story;
    story.group.start(story.away);
    const auto& let_go = *story.group.machine(story.away).let_go;
    const int at_start = let_go.on_loop;
    REQUIRE(story.group.run_until_serving(story.away));
    CHECK(let_go.on_worker == 1);
    CHECK(let_go.on_loop == at_start);
}

TEST_CASE("a state of many chunks arrives whole") {
    LeftBehind story(30, 100'000);
    story.group.start(story.away);
    REQUIRE(story.group.run_until_serving(story.away));
    CHECK(story.disks().state.installs == 1);
    CHECK(story.disks().state.received_bytes > 4 * story.group.options.snapshot_piece_bytes);
    story.check_equal();
}

TEST_CASE("writes go on while a snapshot is sent and installed") {
    LeftBehind story;
    story.group.start(story.away);
    story.group[story.away].process->state_worker.set_latency(base::seconds(2));
    std::int64_t raised = 0;
    while (story.group.replica(story.away).status().phase != Phase::serving) {
        const auto added = story.group.add(story.leader, "meanwhile");
        REQUIRE(added);
        REQUIRE(++raised < 5'000);
    }
    CHECK(raised > 10);
    CHECK(story.group.leader() == story.leader);
    story.check_equal();
}

TEST_CASE("an installing follower still counts for the leader's majority") {
    LeftBehind story;
    story.group.start(story.away);
    story.group[story.away].process->state_worker.set_latency(base::seconds(3));
    REQUIRE(
        story.group.run([&] { return story.group.replica(story.away).status().leader_slot.has_value(); }));
    const auto term = story.group.replica(story.leader).status().term;
    story.group.crash(3 - story.leader - story.away);
    REQUIRE(story.group.run_until_serving(story.away));
    CHECK(story.group.leader() == story.leader);
    CHECK(story.group.replica(story.leader).status().term == term);
    CHECK(story.group.add(story.leader, "a"));
}

TEST_CASE("an installation survives a crash at any moment", "[heavy]") {
    const auto how = GENERATE(Crash::kill, Crash::power_cut);
    unsigned between = 0;
    for (std::int64_t after = 1; after <= 60; ++after) {
        CAPTURE(after);
        LeftBehind story;
        story.group.start(story.away);
        story.group.scheduler.run_for(base::milliseconds(after));
        story.group.crash(story.away, how);
        const auto& disks = story.disks();
        between += disks.log.content.base_index < disks.state.written.position.index &&
                   disks.log.last_index() < disks.state.written.position.index;
        story.group.start(story.away);
        REQUIRE(story.group.run_until_serving(story.away));
        story.check_equal();
    }
    CHECK(between > 0); // some crashes happened between state and log
}

TEST_CASE("an interrupted transfer is repeated") {
    LeftBehind story(30, 100'000);
    story.group.start(story.away);
    REQUIRE(
        story.group.run([&] { return story.group.replica(story.away).status().leader_slot.has_value(); }));
    story.group.scheduler.run_for(base::milliseconds(8));
    CHECK(story.disks().state.installs == 0);
    SECTION("because the cable is pulled") {
        story.group.isolate(story.away);
        story.group.scheduler.run_for(base::seconds(8));
        CHECK(story.disks().state.installs == 0);
        story.group.network.mend_all();
    }
    SECTION("because its sender dies") {
        story.group.crash(story.leader);
        REQUIRE(story.group.run_until_leader(story.leader));
        story.group.start(story.leader);
    }
    REQUIRE(story.group.run_until_serving(story.away));
    story.check_equal();
}

TEST_CASE("the log is kept while a snapshot is transferred") {
    LeftBehind story(30, 100'000, 1'000'000);
    REQUIRE(story.group.run_until_stored());
    story.group.start(story.away);
    story.group[story.away].process->state_worker.set_latency(base::seconds(2));
    REQUIRE(
        story.group.run([&] { return story.group.replica(story.away).status().leader_slot.has_value(); }));
    for (unsigned i = 0; i < 36; ++i) // between once and twice the log that is always kept
        REQUIRE(story.group.add(story.leader, std::string(50'000, 'z')));
    REQUIRE(story.group.run_until_serving(story.away));
    CHECK(story.disks().state.installs == 1);
    story.check_equal();
}

TEST_CASE("a voter whose disk was lost receives a snapshot") {
    LeftBehind story;
    story.group.lose_disk(story.away);
    story.group.start(story.away);
    REQUIRE(story.group.run_until_serving(story.away));
    CHECK(story.disks().state.installs == 1);
    CHECK(story.group.run([&] { return story.group.replica(story.away).status().voter; }));
    story.check_equal();
}

namespace {

/// Of `count` replicas `away` (and the one behind it, if there are more than three) are down while the others
/// write so much that the next entries are compacted. A snapshot has many small chunks.
struct Transfer : ReplicaGroup {
    explicit Transfer(unsigned count = 3) : ReplicaGroup(count) {
        options.checkpoint_bytes = 200;
        options.log_keep_bytes = 600;
        options.log_growth_max = 4;
        options.snapshot_piece_bytes = 256;
        start_all();
        REQUIRE(run_until_all_serve());
        sender = *leader();
        away = (sender + 1) % count;
        crash(away);
        if (count > 3) crash((away + 1) % count);
        std::shared_ptr<std::optional<Outcome>> last;
        for (int i = 0; i < counters; ++i)
            last = propose(sender, "counter " + std::to_string(i));
        REQUIRE(wait(last));
        for (int i = 0; i < 10; ++i)
            REQUIRE(add(sender, std::string(100, 'x')));
        scheduler.run_for(base::seconds(1));
        REQUIRE((*this)[sender].disks.log.content.base_index > disks().log.last_index());
    }

    Replica::Disks& disks() { return (*this)[away].disks; }
    std::string reason(unsigned slot) { return replica(slot).status().reason; }
    /// Until `away` has received a part of the snapshot.
    void run_until_half() {
        REQUIRE(run([&] { return disks().state.received.size() >= half; }));
        REQUIRE(disks().state.installs == 0);
    }
    void check_equal() {
        const auto reference = *leader();
        const auto added = add(reference, "after");
        REQUIRE(added);
        REQUIRE(run_until_applied(away, added->version));
        CHECK(replica(away).status().digest == replica(reference).status().digest);
    }

    static constexpr int counters = 1'000;
    static constexpr std::size_t half = 8'000; ///< of some 15,000 bytes
    unsigned sender = 0;
    unsigned away = 0;
};

} // namespace

TEST_CASE("a killed receiver continues where it was") {
    Transfer story;
    story.start(story.away);
    story.run_until_half();
    story.crash(story.away);
    const auto before = story.disks().state.received_bytes;
    story.start(story.away);
    REQUIRE(story.run_until_serving(story.away));
    CHECK(story.disks().state.installs == 1);
    CHECK(story.disks().state.received_bytes < before + 2 * story.half);
    CHECK(story.disks().state.received_bytes > before);
    story.check_equal();
    CHECK(story.disks().state.received.empty());
}

TEST_CASE("a partial snapshot that a power cut damaged is received again") {
    Transfer story;
    story.start(story.away);
    story.run_until_half();
    story.crash(story.away, Crash::power_cut);
    std::fill(story.disks().state.received.begin() + 5'000, story.disks().state.received.end(), '\0');
    story.start(story.away);
    REQUIRE(story.run_until_serving(story.away));
    CHECK(story.disks().state.installs == 1);
    story.check_equal();
}

TEST_CASE("a transfer continues after a network failure") {
    Transfer story;
    story.start(story.away);
    story.run_until_half();
    story.isolate(story.away);
    story.scheduler.run_for(base::seconds(8));
    story.network.mend_all();
    const auto before = story.disks().state.received_bytes;
    REQUIRE(story.run_until_serving(story.away));
    CHECK(story.disks().state.received_bytes < before + 2 * story.half);
    story.check_equal();
}

TEST_CASE("the next leader sends its own snapshot") {
    Transfer story;
    story.start(story.away);
    story.run_until_half();
    const auto label = story.disks().state.received_label;
    story.crash(story.sender);
    REQUIRE(story.run_until_leader(story.sender));
    REQUIRE(story.run([&] { return story.disks().state.received_label != label; }));
    story.start(story.sender);
    REQUIRE(story.run_until_serving(story.away));
    CHECK(story.disks().state.installs == 1);
    story.check_equal();
}

TEST_CASE("two receivers get the same snapshot") {
    Transfer story(5);
    const auto second = (story.away + 1) % 5;
    story.start(story.away);
    story.start(second);
    REQUIRE(story.run([&] {
        const auto& a = story.disks().state;
        const auto& b = story[second].disks.state;
        return !a.received.empty() && !b.received.empty() && a.received_label == b.received_label;
    }));
    REQUIRE(story.run_until_serving(story.away));
    REQUIRE(story.run_until_serving(second));
    CHECK(story.disks().state.installs == 1);
    CHECK(story[second].disks.state.installs == 1);
    story.check_equal();
}

TEST_CASE("a receiver without disk space waits for some") {
    Transfer story;
    story.disks().space.free_bytes = story.options.reserve_bytes + 1'000;
    story.start(story.away);
    REQUIRE(story.run(
        [&] { return story.reason(story.away).find("no room for a snapshot") != std::string::npos; }));
    story.scheduler.run_for(base::seconds(10));
    CHECK(story.disks().state.received.empty());
    CHECK(story.replica(story.away).status().phase == Phase::resyncing);
    story.disks().space.free_bytes = 100ull << 30;
    REQUIRE(story.run_until_serving(story.away));
    story.check_equal();
}

TEST_CASE("a leader does not fill its disk with a snapshot") {
    Transfer story;
    story[story.sender].disks.space.free_bytes = story.options.reserve_bytes - 1;
    story.start(story.away);
    REQUIRE(story.run_until_leader(story.sender));
    REQUIRE(story.run_until_serving(story.away));
    story.check_equal();
}

TEST_CASE("a leader does not begin a snapshot that cannot fit on its disk") {
    Transfer story;
    auto& disks = story[story.sender].disks;
    disks.space.free_bytes = story.options.reserve_bytes + (16u << 20) + 1'000; // enough to begin
    story.start(story.away);
    story.scheduler.run_for(base::seconds(10));
    CHECK(story.leader() == story.sender);
    CHECK(disks.state.snapshots_begun == 0);
    disks.space.free_bytes = 100ull << 30;
    REQUIRE(story.run_until_serving(story.away));
    story.check_equal();
}

TEST_CASE("log from before a snapshot does not count towards the log that is kept for it") {
    constexpr std::size_t command_bytes = 72; // 200 with the overhead of an entry
    LeftBehind story(150, command_bytes, 100 * 200);
    auto& sender = story.group[story.leader];
    sender.process->snapshot_worker.set_latency(base::seconds(10));
    story.group.start(story.away);
    story.group.scheduler.run_for(base::seconds(2));
    sender.process->snapshot_worker.set_latency(base::milliseconds(1)); // for later jobs
    for (int i = 0; i < 150; ++i)
        REQUIRE(story.group.add(story.leader, std::string(command_bytes, 'z')));
    REQUIRE(story.disks().state.installs == 0);
    REQUIRE(story.group.run_until_serving(story.away));
    CHECK(sender.disks.state.snapshots_begun == 1);
}

TEST_CASE("a slow receiver does not make the leader's log grow without limit", "[heavy]") {
    Transfer story;
    const auto log_bytes = [&] {
        std::size_t bytes = 0;
        for (const auto& record : story[story.sender].disks.log.content.entries)
            bytes += record.payload->size() + 128;
        return bytes;
    };
    story.start(story.away);
    SECTION("because it is slow") {
        story.run_until_half();
        story[story.away].process->snapshot_worker.set_latency(base::seconds(2));
    }
    SECTION("because the snapshot is not even made") {
        story[story.sender].process->snapshot_worker.set_latency(base::seconds(3'600));
    }
    std::size_t most = 0;
    for (int i = 0; i < 300; ++i) {
        REQUIRE(story.add(story.sender, std::string(50, static_cast<char>('a' + i % 26))));
        most = std::max(most, log_bytes());
    }
    CHECK(most > 2 * story.options.log_keep_bytes); // the log was kept for the receiver
    CHECK(most < 6 * story.options.log_keep_bytes);
    CHECK(story.leader() == story.sender);

    story[story.away].process->snapshot_worker.set_latency(base::milliseconds(1));
    story.crash(story.sender); // and with it the slow worker
    story.start(story.sender);
    REQUIRE(story.run_until_serving(story.away));
    story.check_equal();
}

TEST_CASE("a replica that loads a snapshot votes and acknowledges, but serves nothing") {
    Transfer story;
    story.start(story.away);
    REQUIRE(story.run([&] { return story.disks().state.installs == 1; }));
    story[story.away].process->snapshot_worker.set_latency(base::seconds(3)); // to read a block of rows
    REQUIRE(
        story.run([&] { return story.reason(story.away).find("loads a snapshot") != std::string::npos; }));
    CHECK_FALSE(story.replica(story.away).status().contents_whole);
    CHECK(story.replica(story.away).status().digest == 0); // it holds no version
    CHECK(story.read(story.away, base::milliseconds(500)).error() == base::Errc::not_ready);

    // Without the third replica, commits and elections need the loading one.
    story.crash(3 - story.sender - story.away);
    REQUIRE(story.add(story.sender, "a"));
    CHECK_FALSE(story.replica(story.away).status().contents_whole);
    story.start(3 - story.sender - story.away);
    story.crash(story.sender);
    REQUIRE(story.run_until_leader(story.sender));
    story.start(story.sender);
    REQUIRE(story.run_until_serving(story.away));
    CHECK(story.disks().state.installs == 1);
    story.check_equal();
}

TEST_CASE("a long installation survives a crash at any moment", "[heavy]") {
    const auto how = GENERATE(Crash::kill, Crash::power_cut);
    unsigned received = 0, verified = 0, installed = 0, filling = 0;
    for (int after = 0; after < 30; ++after) {
        CAPTURE(after);
        Transfer story;
        story.start(story.away);
        REQUIRE(story.run([&] { return story.disks().state.received.size() > 13'500; }));
        story[story.away].process->snapshot_worker.set_latency(base::milliseconds(4));
        story.scheduler.run_for(base::milliseconds(3 * after));
        const auto& state = story.disks().state;
        received += !state.received.empty() && !state.verified;
        verified += state.verified.has_value();
        installed += state.installs == 1;
        filling += !story.replica(story.away).status().contents_whole;
        story.crash(story.away, how);
        story.start(story.away);
        REQUIRE(story.run_until_serving(story.away));
        story.check_equal();
    }
    CHECK(received > 0);
    CHECK(verified > 0);
    CHECK(installed > 0);
    CHECK(filling > 0);
}

} // namespace snapshot_test
