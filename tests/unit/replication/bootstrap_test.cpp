// From what the disk holds to a member of a group.
#include "raft/replication/bootstrap.hpp"
#include "support/catch_result.hpp"
#include "support/replica_group.hpp"

namespace bootstrap_test {

using namespace bookstore;
using namespace bookstore::test;
using Catch::Contains;
using replication::Phase;

namespace {

/// A stopped group of one that has counted `a` five times.
struct Stopped {
    Stopped() {
        group.start(0);
        REQUIRE(group.run_until_leader());
        for (unsigned i = 0; i < 5; ++i)
            REQUIRE(group.add(0, "a"));
        REQUIRE(group.run_until_stored());
        group.crash(0);
    }
    LogDisk& log() { return group[0].disks.log; }
    StateDisk& state() { return group[0].disks.state; }

    ReplicaGroup group{1};
};

} // namespace

TEST_CASE("the log restores what the state lost in a power cut") {
    Stopped story;
    story.state().cut_power();
    REQUIRE(story.state().written.position.index == 0);
    story.group.start(0);
    REQUIRE(story.group.run_until_leader());
    CHECK(story.group.machine(0).value("a") == 5);
}

TEST_CASE("a log that lacks applied entries is damaged") {
    Stopped story;
    const auto position = story.state().written.position;
    auto& log = story.log().content;
    SECTION("it ends before") {
        log.entries.resize(2);
    }
    SECTION("it has another entry there") {
        log.entries.back().term += 7;
    }
    SECTION("it begins there, with another term") {
        log.entries.clear();
        log.base_index = position.index;
        log.base_term = position.term + 1;
    }
    const auto kept = log.entries.size();
    CHECK_THROWS_WITH(story.group.start(0),
                      Contains("does not hold entry " + std::to_string(position.index)) &&
                          Contains("restore a backup"));
    CHECK(log.entries.size() == kept); // nothing was moved
}

TEST_CASE("a state without a log is refused if there is no other member") {
    Stopped story;
    story.log() = {};
    CHECK_THROWS_WITH(story.group.start(0), Contains("the log is lost") && Contains("restore a backup"));
}

TEST_CASE("damaged metadata is refused") {
    Stopped story;
    auto& metadata = story.log().content.metadata;
    SECTION("cut off") {
        metadata.pop_back();
    }
    SECTION("too long") {
        metadata.push_back('x');
    }
    SECTION("gone") {
        metadata.clear();
    }
    CHECK_THROWS_WITH(story.group.start(0), Contains("metadata is damaged"));
}

TEST_CASE("metadata of another version is refused") {
    Stopped story;
    story.log().content.metadata[0] = 99;
    CHECK_THROWS_WITH(story.group.start(0), Contains("another version of this program wrote"));
}

TEST_CASE("a power cut of all replicas loses no acknowledged command") {
    ReplicaGroup group(3);
    group.start_all();
    REQUIRE(group.run_until_all_serve());
    for (unsigned i = 0; i < 10; ++i)
        REQUIRE(group.add(*group.leader(), "a"));
    for (unsigned slot = 0; slot < 3; ++slot)
        group.crash(slot, Crash::power_cut);
    group.start_all();
    REQUIRE(group.run_until_all_serve());
    const auto added = group.add(*group.leader(), "a");
    REQUIRE(added);
    CHECK(added->outcome == "11");
}

TEST_CASE("a restarted replica catches up before it serves") {
    ReplicaGroup group(3);
    group.start_all();
    REQUIRE(group.run_until_all_serve());
    const auto leader = *group.leader();
    const auto away = (leader + 1) % 3;
    group.crash(away);
    for (unsigned i = 0; i < 50; ++i)
        REQUIRE(group.add(leader, "a"));
    const auto version = group.replica(leader).applied();
    group.start(away);
    CHECK(group.replica(away).status().phase == Phase::resyncing);
    CHECK(group.replica(away).status().reason == "no leader");
    REQUIRE(group.run_until_serving(away));
    CHECK(group.replica(away).applied() >= version);
    CHECK(group[away].disks.state.installs == 0);
}

TEST_CASE("a group forms only when every member has answered") {
    ReplicaGroup group(3);
    group.start(0);
    group.start(1);
    group.scheduler.run_for(base::seconds(10));
    CHECK(group.replica(0).status().phase == Phase::forming);
    CHECK_THAT(group.replica(0).status().reason, Contains("10.0.0.3:3211"));
    CHECK(group.add(0, "a").error() == base::Errc::not_ready);

    group.start(2);
    REQUIRE(group.run_until_all_serve());
    CHECK(group.add(*group.leader(), "a"));
}

TEST_CASE("members with and without --first-start=1 form one group") {
    ReplicaGroup group(3);
    group.start(0, true);
    group.start(1);
    group.start(2, true);
    REQUIRE(group.run_until_all_serve());
}

TEST_CASE("--first-start=1 is refused where there is data, and changes nothing") {
    ReplicaGroup group(1);
    group.start(0, true);
    REQUIRE(group.run_until_leader());
    REQUIRE(group.add(0, "a"));
    group.crash(0);
    const auto writes = group[0].disks.log.writes;
    CHECK_THROWS_WITH(group.start(0, true), Contains("holds data already"));
    CHECK(group[0].disks.log.writes == writes);

    group.start(0);
    REQUIRE(group.run_until_leader());
    CHECK(group.machine(0).value("a") == 1);
}

TEST_CASE("--first-start=0 on an empty directory never forms a group") {
    ReplicaGroup group(3);
    group.start(0);
    group.start(1, false);
    group.start(2);
    group.scheduler.run_for(base::seconds(20));
    CHECK(group.replica(1).status().phase == Phase::joining);
    CHECK_THAT(group.replica(1).status().reason, Contains("--first-start=0"));
    CHECK(group.replica(0).status().phase == Phase::forming);
    CHECK_FALSE(group.leader());

    SECTION("and forms one when it is started without it") {
        group.crash(1);
        group.start(1);
        CHECK(group.run_until_all_serve());
    }
    SECTION("alone neither") {
        ReplicaGroup one(1);
        one.start(0, false);
        one.scheduler.run_for(base::seconds(20));
        CHECK_FALSE(one.leader());
    }
}

TEST_CASE("--first-start=0 where there is data resumes") {
    ReplicaGroup group(1);
    group.start(0);
    REQUIRE(group.run_until_leader());
    REQUIRE(group.add(0, "a"));
    group.crash(0);
    group.start(0, false);
    REQUIRE(group.run_until_leader());
    CHECK(group.machine(0).value("a") == 1);
}

TEST_CASE("crashes while a group forms leave one group") {
    for (std::uint64_t seed = 1; seed <= 100; ++seed) {
        CAPTURE(seed);
        ReplicaGroup group(3, seed);
        base::Random rng(seed);
        group.start_all();
        for (unsigned crashes = 0; crashes < 6; ++crashes) {
            const auto slot = static_cast<unsigned>(rng.below(3));
            group.crash(slot, Crash::power_cut);
            group.scheduler.run_for(base::milliseconds(rng.below(12)));
            group.start(slot);
            group.scheduler.run_for(base::milliseconds(rng.below(12)));
        }
        REQUIRE(group.run_until_all_serve());
        for (unsigned slot = 0; slot < 3; ++slot)
            CHECK(group.replica(slot).status().voter);
        CHECK(group.add(*group.leader(), "a"));
    }
}

TEST_CASE("an outdated answer does not let a group form") {
    ReplicaGroup group(3);
    group.start(0);
    group.start(2);
    group.scheduler.run_for(base::seconds(1));
    group.isolate(2);
    group.start(1);
    group.scheduler.run_for(base::seconds(5));
    CHECK(group.replica(0).status().phase == Phase::forming);
    CHECK(group.replica(1).status().phase == Phase::forming);

    group.crash(1); // with its disk: the others must not rely on its old answers
    group.lose_disk(1);
    group.start(1);
    group.network.mend_all();
    REQUIRE(group.run_until_all_serve());
    for (unsigned slot = 0; slot < 3; ++slot)
        CHECK(group.replica(slot).status().voter);
}

TEST_CASE("--first-start=1 on an empty directory is fatal where the group exists") {
    ReplicaGroup group(3);
    group.start_all();
    REQUIRE(group.run_until_all_serve());
    const auto lost = (*group.leader() + 1) % 3;
    group.crash(lost);
    group.lose_disk(lost);
    group.start(lost, true);
    REQUIRE(group.run([&] { return group[lost].fatal.has_value(); }));
    CHECK_THAT(*group[lost].fatal, Contains("--first-start=0"));
    CHECK(group.replica(lost).status().phase == Phase::failed);
    CHECK(group.add(*group.leader(), "a"));

    // The disk is unchanged: with the right flag the replica joins.
    group.crash(lost);
    group.start(lost, false);
    CHECK(group.run_until_serving(lost));
}

TEST_CASE("replicas that are configured differently do not form a group") {
    ReplicaGroup group(2);
    group.start(0);
    SECTION("another group") {
        group.options.group = "others";
    }
    SECTION("another number of members") {
        group.options.members.push_back({{"10.0.0.9", 3211}, false});
    }
    group.start(1);
    group.scheduler.run_for(base::seconds(5));
    CHECK(group.replica(0).status().phase == Phase::forming);
    CHECK(group.replica(1).status().phase == Phase::forming);
}

TEST_CASE("a formed group's replica refuses another number of members") {
    ReplicaGroup group(1);
    group.start(0);
    REQUIRE(group.run_until_leader());
    group.crash(0);
    group.options.members.push_back({{"10.0.0.9", 3211}, false});
    CHECK_THROWS_WITH(group.start(0), Contains("names 2 members"));
}

TEST_CASE("a data directory of another slot is refused") {
    ReplicaGroup group(2);
    group.start_all();
    REQUIRE(group.run_until_all_serve());
    group.crash(0);
    group.crash(1);
    std::swap(group[0].disks, group[1].disks);
    CHECK_THROWS_WITH(group.start(0), Contains("that of replica 1"));
}

namespace {

struct Rejoining : ReplicaGroup {
    explicit Rejoining(unsigned count = 3) : ReplicaGroup(count) {
        start_all();
        REQUIRE(run_until_all_serve());
        for (int i = 0; i < 10; ++i)
            REQUIRE(add(*leader(), "a"));
        REQUIRE(run_until_stored());
    }
    void damage(unsigned slot) {
        crash(slot);
        (*this)[slot].disks.log.damage = "step 7 is not what was written";
    }
    std::vector<replication::MemberStatus> members() {
        return *wait(begin(scheduler, replica(*leader()).members(in(base::seconds(5)))));
    }
    consensus::NodeId node_in(unsigned slot) {
        for (const auto& member : members())
            if (member.slot == slot && member.standing == replication::MemberStatus::Standing::voter)
                return member.node;
        return consensus::no_node;
    }
    bool run_until_voter(unsigned slot) {
        return run([this, slot] { return replica(slot).status().voter; });
    }
    void check_equal(unsigned slot) {
        const auto added = add(*leader(), "a");
        REQUIRE(added);
        REQUIRE(run_until_applied(slot, added->version));
        CHECK(machine(slot).digest() == machine(*leader()).digest());
        CHECK(machine(slot).value("a") == 11);
    }
    unsigned a_follower() { return (*leader() + 1) % static_cast<unsigned>(options.members.size()); }
};

} // namespace

TEST_CASE("a voter with a damaged log rejoins under a new node id and becomes a voter again") {
    Rejoining group;
    const auto slot = group.a_follower();
    const auto former = group.node_in(slot);
    group.damage(slot);
    group.start(slot);
    CHECK(group.replica(slot).status().phase == Phase::joining);
    CHECK(group.machine(slot).value("a") == 0); // nothing of the old state is shown
    REQUIRE(group.run_until_serving(slot));
    REQUIRE(group.run_until_voter(slot));
    REQUIRE(group.run([&] { return group.members().size() == 3; }));
    CHECK(group.node_in(slot) != consensus::no_node);
    CHECK(group.node_in(slot) != former);
    group.check_equal(slot);

    group.crash(slot); // it keeps its new id after a restart
    const auto now = group.node_in(slot);
    group.start(slot);
    REQUIRE(group.run_until_serving(slot));
    CHECK(group.node_in(slot) == now);
}

TEST_CASE("a crash while a damaged log is replaced does no harm") {
    Rejoining group;
    const auto slot = group.a_follower();
    group.damage(slot);
    auto& disks = group[slot].disks;
    MemoryLog(disks.log).preserve_corrupt();
    SECTION("before the state was") {
        CHECK(disks.state.written.position.index > 0);
    }
    SECTION("after it was, and before there was a name") {
        MemoryState(disks.state).preserve_corrupt();
    }
    group.start(slot);
    CHECK(group.replica(slot).status().phase == Phase::joining);
    REQUIRE(group.run_until_voter(slot));
    REQUIRE(group.run_until_serving(slot));
    group.check_equal(slot);
}

TEST_CASE("a replica whose log lost its end does not vote") {
    Rejoining group;
    const auto first = *group.leader();
    const auto damaged = (first + 1) % 3;
    const auto behind = (first + 2) % 3;
    group.crash(behind);
    for (int i = 0; i < 5; ++i)
        REQUIRE(group.add(first, "a"));
    group.scheduler.run_for(base::milliseconds(200)); // the follower learns the commit index
    group.crash(first);
    group.crash(damaged);
    const auto& state = group[damaged].disks.state.written.position;
    auto& log = group[damaged].disks.log;
    REQUIRE(state.index < log.last_index()); // the state does not have the last purchases
    log.content.entries.resize(state.index - log.content.base_index - 1);

    // These two are a majority, but neither has every acknowledged command.
    group.start(damaged);
    group.start(behind);
    group.scheduler.run_for(base::seconds(10));
    CHECK_FALSE(group.leader());
    CHECK(group.replica(damaged).status().phase == Phase::joining);

    group.start(first);
    REQUIRE(group.run_until_leader());
    const auto added = group.add(*group.leader(), "a");
    REQUIRE(added);
    CHECK(added->outcome == "16");
    REQUIRE(group.run_until_voter(damaged));
    REQUIRE(group.run_until_applied(damaged, added->version));
    CHECK(group.machine(damaged).value("a") == 16);
}

TEST_CASE("a follower whose disk went back to an older copy joins anew") {
    Rejoining group;
    const auto slot = group.a_follower();
    const auto former = group.node_in(slot);
    group.crash(slot);
    const auto copy = group[slot].disks;
    group.start(slot);
    REQUIRE(group.run_until_serving(slot));
    for (int i = 0; i < 5; ++i)
        REQUIRE(group.add(*group.leader(), "a"));
    REQUIRE(group.run_until_applied(slot, group.replica(*group.leader()).applied()));
    group.crash(slot);
    group[slot].disks = copy;

    group.start(slot);
    REQUIRE(group.run([&] { return group[slot].fatal.has_value(); }));
    CHECK_THAT(*group[slot].fatal, Contains("its log lacks entries that it had acknowledged"));
    CHECK(group.replica(slot).status().phase == Phase::failed);
    group.crash(slot);

    group.start(slot);
    CHECK(group.replica(slot).status().phase == Phase::joining);
    REQUIRE(group.run_until_serving(slot));
    REQUIRE(group.run_until_voter(slot));
    CHECK(group.node_in(slot) != former);
    REQUIRE(group.run_until_applied(slot, group.replica(*group.leader()).applied()));
    CHECK(group.machine(slot).value("a") == 15);
}

TEST_CASE(
    "a leader that returns to a majority with older disks gives up its log, and the majority does not") {
    Rejoining group;
    const unsigned former = *group.leader(), behind = (former + 1) % 3, older = (former + 2) % 3;
    const auto copy = group[older].disks;
    group.crash(behind);
    group.replica(former).skip_terms(5); // so it wins elections after its return
    REQUIRE(group.run_until_leader());
    for (int i = 0; i < 5; ++i)
        REQUIRE(group.add(former, "lost"));
    REQUIRE(group.run_until_stored());
    group.crash(former);
    group.crash(older);
    group[older].disks = copy;
    group.start(behind);
    group.start(older);
    REQUIRE(group.run_until_leader());
    REQUIRE(group.add(*group.leader(), "b"));
    REQUIRE(group.run_until_stored());

    group.start(former);
    REQUIRE(group.run([&] { return group[former].fatal.has_value(); }));
    CHECK_THAT(*group[former].fatal, Contains("its log has entries that its group has lost"));
    CHECK_FALSE(group[behind].fatal);
    CHECK_FALSE(group[older].fatal);
    group.crash(former);
    group.start(former);
    REQUIRE(group.run_until_voter(former));
    group.check_equal(former);
    CHECK(group.machine(former).value("b") == 1);
}

TEST_CASE("a state whose log is lost is not used") {
    Rejoining group;
    const auto slot = group.a_follower();
    group.crash(slot);
    group[slot].disks.log = {};
    group.start(slot);
    CHECK(group.replica(slot).status().phase == Phase::joining);
    REQUIRE(group.run_until_voter(slot));
    group.check_equal(slot);
}

TEST_CASE("replicas whose logs are all damaged do not form a new group") {
    Rejoining group;
    for (unsigned slot = 0; slot < 3; ++slot)
        group.damage(slot);
    for (int life = 0; life < 2; ++life) {
        group.start_all();
        group.scheduler.run_for(base::seconds(30));
        for (unsigned slot = 0; slot < 3; ++slot) {
            CHECK(group.replica(slot).status().phase == Phase::joining);
            CHECK_THAT(group.replica(slot).status().reason, Contains("damaged files that were kept"));
            group.crash(slot);
        }
    }
}

TEST_CASE("a minority does not continue when the logs of the majority are damaged") {
    Rejoining group;
    const auto left = *group.leader();
    for (unsigned slot = 0; slot < 3; ++slot) {
        if (slot == left) continue;
        group.damage(slot);
        group.start(slot);
    }
    group.scheduler.run_for(base::seconds(30));
    CHECK_FALSE(group.leader());
    CHECK(group.machine(left).value("a") == 10); // an administrator can recover the group from it
    CHECK(group.replica(left).status().phase == Phase::resyncing);
}

TEST_CASE("a group of one refuses to start without its log and leaves the disk unchanged") {
    Rejoining group(1);
    SECTION("damaged") {
        group.damage(0);
        CHECK_THROWS_WITH(group.start(0), Contains("step 7") && Contains("restore a backup"));
        CHECK_FALSE(group[0].disks.log.damage.empty());
    }
    SECTION("gone") {
        group.crash(0);
        group[0].disks.log = {};
        CHECK_THROWS_WITH(group.start(0), Contains("the log is lost") && Contains("restore a backup"));
    }
    CHECK(group[0].disks.state.written.position.index > 0);
}

TEST_CASE("--first-start=1 is refused where the log is damaged") {
    Rejoining group;
    const auto slot = group.a_follower();
    group.damage(slot);
    CHECK_THROWS_WITH(group.start(slot, true), Contains("--first-start=1"));
    CHECK_FALSE(group[slot].disks.log.damage.empty());
}

TEST_CASE("identity and peer info survive encoding") {
    using namespace replication;
    using consensus::NodeId;
    const InstallingSnapshot installing{{7, 2}, {{NodeId{3}}, {}, 2}, true};
    const Identity identity{
        NodeId{~0ULL}, {NodeId{1}, NodeId{2}}, 3, {{NodeId{1}}, {NodeId{2}}}, true, 4, true, installing};
    const auto same = decode_identity(encode(identity));
    REQUIRE(same);
    CHECK(same->node == identity.node);
    CHECK(same->initial_members == identity.initial_members);
    CHECK(same->generation == 3);
    CHECK(same->superseded_by == 4);
    CHECK(same->configuration == identity.configuration);
    CHECK(same->removed);
    CHECK(same->must_join);
    REQUIRE(same->installing);
    CHECK(same->installing->position.index == 7);
    CHECK(same->installing->position.term == 2);
    CHECK(same->installing->configuration == installing.configuration);
    CHECK(same->installing->removes_node);

    const PeerInfo info{"catalog", 3,
                        2,         NodeId{9},
                        true,      {NodeId{1}, NodeId{2}, NodeId{9}},
                        5,         {NodeId{1}, NodeId{0}, NodeId{9}},
                        true};
    const auto bytes = encode(info);
    const auto back = decode_peer_info(bytes);
    REQUIRE(back);
    CHECK(back->group == "catalog");
    CHECK(back->slot == 2);
    CHECK(back->may_form);
    CHECK(back->initial_members == info.initial_members);
    CHECK(back->generation == 5);
    CHECK(back->candidates == info.candidates);
    CHECK(back->has_leader);
    for (std::size_t size = 0; size < bytes.size(); ++size)
        CHECK_FALSE(decode_peer_info(std::string_view(bytes).substr(0, size)));
}

TEST_CASE("a node id contains its slot and is unique") {
    using namespace replication;
    base::Random random(1);
    for (unsigned slot : {0U, 2U, 255U}) {
        const auto node = make_node_id(slot, random);
        CHECK(slot_in(node) == slot);
        CHECK(node != make_node_id(slot, random));
    }
}

} // namespace bootstrap_test
