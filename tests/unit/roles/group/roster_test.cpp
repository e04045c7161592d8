// The steps of a roster, the directory of processes, and the bytes of both.
#include <catch2/catch.hpp>

#include "roles/group/roster_plan.hpp"
#include "support/pinned_bytes.hpp"

namespace bookstore::roles::roster_test {
namespace {

using cluster::Role;
using consensus::NodeId;
using replication::MemberStatus;
using replication::Roster;
using replication::Seat;
using Names = std::vector<std::string>;

/// A letter for each seat: joining, member, leaving, expiring, or - for retired.
constexpr std::string_view standing_letters = "jmle-";

std::vector<Seat> seats_from(std::string_view letters, std::uint16_t port) {
    std::vector<Seat> seats;
    for (const char letter : letters) {
        const net::Endpoint address{"host-" + std::to_string(seats.size()), port};
        seats.push_back({letter == '-' ? net::Endpoint{} : address,
                         static_cast<Seat::Standing>(standing_letters.find(letter))});
    }
    return seats;
}

/// Replica N and frontend N share a host.
Roster roster_from(std::string_view replicas, std::string_view frontends) {
    return {seats_from(replicas, 1), seats_from(frontends, 3)};
}

cluster::Replicas file_from(std::string_view catalogs, std::string_view frontends) {
    cluster::Replicas file;
    for (const Seat& seat : seats_from(catalogs, 1))
        file[0].push_back(seat.address);
    file[1] = {{"host-0", 2}};
    for (const Seat& seat : seats_from(frontends, 3))
        file[2].push_back(seat.address);
    return file;
}

std::vector<MemberStatus> voters_in(const std::vector<unsigned>& slots) {
    std::vector<MemberStatus> members;
    members.reserve(slots.size());
    for (const unsigned slot : slots)
        members.push_back({.node = NodeId{0x100 + slot}, .slot = slot});
    return members;
}

/// The voters match `roster`, and the processes of `hosts` answer with `file`.
RosterFacts facts_with(const Roster& roster, const Roster& file, const std::vector<unsigned>& hosts) {
    RosterFacts facts{Role::catalog, roster, voters_in(roster.voter_slots())};
    for (const unsigned host : hosts)
        facts.files[process_name(Role::catalog, host)] = facts.files[process_name(Role::frontend, host)] =
            file;
    return facts;
}

std::string refusal_of(const RosterFacts& facts) {
    const RosterPlan plan = plan_roster(facts);
    if (plan.status.state != ChangeStatus::State::refused) return "none";
    CHECK(plan.next == facts.roster);
    return plan.status.detail;
}

TEST_CASE("the tie-breaker is on the first frontend that stays", "[roles][roster]") {
    CHECK(roster_from("mmm", "mm").voter_slots() == std::vector{0u, 1u, 2u});
    CHECK(roster_from("mj", "mm").voter_slots() == std::vector{0u, 1u, 128u});
    CHECK(roster_from("lmm-", "-lm").voter_slots() == std::vector{1u, 2u, 130u});
}

TEST_CASE("a change starts when the files of a majority agree", "[roles][roster]") {
    const Roster three = roster_from("mmm", "mmm"), file = roster_from("-mmmm", "-mmm");
    RosterFacts facts = facts_with(three, three, {1, 2});
    facts.files["catalog-0"] = file;
    CHECK(plan_roster(facts).next == three);
    CHECK(plan_roster(facts).status == ChangeStatus{.files_differ = {"catalog-0"}});

    facts.files["catalog-1"] = file;
    CHECK(plan_roster(facts).next == roster_from("lmmjj", "lmmj"));
}

TEST_CASE("a tie-breaker that shares a host with a replica has no file of its own", "[roles][roster]") {
    Roster pair = roster_from("mm", "m");
    const Roster file = roster_from("m-", "m");
    CHECK(plan_roster(facts_with(pair, file, {0})).next == pair);
    CHECK(plan_roster(facts_with(pair, file, {0, 1})).next == roster_from("ml", "m"));

    pair.frontends[0].address.host = "elsewhere";
    CHECK(plan_roster(facts_with(pair, file, {0})).next == roster_from("ml", "m"));
}

TEST_CASE("one file decides nothing while the other host's replica is a learner", "[roles][roster]") {
    const Roster pair = roster_from("mm", "m");
    RosterFacts facts = facts_with(pair, roster_from("m-", "m"), {0});
    facts.members[1].standing = MemberStatus::Standing::learner;
    CHECK(plan_roster(facts).next == pair);

    facts.roster = roster_from("mj", "m"); // an addition may be cancelled
    CHECK(plan_roster(facts).next == roster_from("ml", "m"));
}

TEST_CASE("the replicas of one host retire nobody, although they are a majority", "[roles][roster]") {
    Roster three = roster_from("mmm", "m"), file = roster_from("mm-", "m");
    three.replicas[1].address.host = file.replicas[1].address.host = "host-0";
    CHECK_THAT(refusal_of(facts_with(three, file, {0, 1})), Catch::StartsWith("only the file on host-0"));
    CHECK(refusal_of(facts_with(three, file, {0, 1, 2})) == "none");
}

TEST_CASE("an address changes when a majority has the same new one", "[roles][roster]") {
    const Roster three = roster_from("mmm", "m");
    Roster moved = three;
    moved.replicas[2].address.host = "elsewhere";
    RosterFacts facts = facts_with(three, three, {1});
    facts.files["catalog-0"] = moved;
    CHECK(plan_roster(facts).next == three);
    facts.files["catalog-2"] = moved;
    CHECK(plan_roster(facts).next == moved);
}

TEST_CASE("changes that undo one, or would stop the shop, are refused", "[roles][roster]") {
    const Roster roster = roster_from("-mmm", "mm");
    CHECK_THAT(refusal_of(facts_with(roster, roster_from("-mm", "mm"), {1, 2})),
               Catch::StartsWith("the files have no line for catalog-3"));
    CHECK_THAT(refusal_of(facts_with(roster, roster_from("mmmm", "mm"), {1, 2})),
               Catch::StartsWith("catalog-0 is retired for good"));
    CHECK(refusal_of(facts_with(roster, roster_from("---m", "mm"), {1, 2})) ==
          "the voters that would remain have no majority: no answer from catalog-3");
    CHECK(refusal_of(facts_with(roster, roster_from("-mmm", "m-"), {1, 2})) ==
          "none of the frontends that would remain answers");

    RosterFacts growing = facts_with(roster, roster_from("-mmmmmmm", "mm"), {1, 2});
    CHECK(refusal_of(growing) == "none");
    growing.obstacle = "an earlier release";
    CHECK(refusal_of(growing) == "an earlier release");
}

TEST_CASE("seats are retired when the voters match and the leases have expired", "[roles][roster]") {
    RosterFacts facts{Role::catalog, roster_from("lmj", "lm"), voters_in({0, 1, 128})};
    facts.leases_expired = true;
    CHECK(plan_roster(facts).status.detail ==
          "waits for catalog-2 and the tie-breaker on frontend-1 to join");
    CHECK(plan_roster(facts).next == facts.roster);

    facts.members = voters_in({1, 2, 128, 129});
    CHECK_THAT(plan_roster(facts).status.detail, Catch::StartsWith("removes the tie-breaker on frontend-0"));
    CHECK(plan_roster(facts).next == facts.roster);

    facts.members = voters_in({1, 2, 129});
    facts.roster = plan_roster(facts).next;
    CHECK(facts.roster == roster_from("emm", "em"));
    facts.leases_expired = false;
    CHECK(plan_roster(facts).next == facts.roster);
    CHECK(plan_roster(facts).status.state == ChangeStatus::State::in_progress);

    facts.leases_expired = true;
    facts.roster = plan_roster(facts).next;
    CHECK(facts.roster == roster_from("-mm", "-m"));
    CHECK(plan_roster(facts).status == ChangeStatus{});
}

TEST_CASE("the roster keeps the latest addresses at which one host had all replicas",
          "[roles][roster][limits]") {
    Roster roster = roster_from("m", "m");
    roster.replicas[0].address.host = "localhost";
    const auto change = [&](std::string_view replicas, const std::string& first_host) {
        Roster file = roster_from(replicas, "m");
        file.replicas[0].address.host = first_host;
        RosterFacts facts = facts_with(roster, file, {0, 1, 2});
        roster = plan_roster(facts).next;
        REQUIRE(roster.replicas[0].address.host == first_host);
        std::string hosts;
        for (const net::Endpoint& origin : roster.origins)
            hosts += origin.host;
        return hosts;
    };
    CHECK(change("m", "a").empty());
    CHECK(change("m", "a").empty());
    CHECK(change("m", "b") == "a");
    CHECK(change("m", "c") == "ab");
    CHECK(change("m", "d") == "abc");
    CHECK(change("m", "e") == "abcd");
    CHECK(change("mmm", "e") == "bcde");
    CHECK(change("mmm", "f") == "bcde");

    Directory directory(file_from("mmm", "m"));
    CHECK(directory.origins(Role::catalog).empty());
    directory.layout(Role::catalog, roster);
    roster.origins.push_back({"host-0", 1});
    CHECK(directory.origins(Role::catalog) == roster.origins);
    CHECK(replication::decode_roster(encode(roster)).has_error());
}

TEST_CASE("a retired replica 0 is no origin", "[roles][roster]") {
    const Roster file = roster_from("-m", "m");
    Roster roster = file;
    roster.replicas[1].address.host = "localhost";
    CHECK(plan_roster(facts_with(roster, file, {0, 1})).next == file);
}

TEST_CASE("the first tie-breaker never takes the slot of a later replica", "[roles][roster]") {
    RosterFacts facts{Role::catalog, roster_from("mmm", "em"), voters_in({0, 1, 2})};
    facts.roster.frontends[0].first_node = NodeId{0x202};
    facts.leases_expired = true;
    Directory directory(file_from("mmm", "-m"));
    const auto layout = directory.layout(Role::catalog, plan_roster(facts).next);
    CHECK(layout.moved == replication::MovedNode{NodeId{0x202}, 128});
    CHECK(layout.members.at(128).vacant());
}

TEST_CASE("an even number of replicas has a tie-breaker on the first frontend that stays",
          "[roles][roster]") {
    const auto slots = [](std::string_view catalogs, std::string_view frontends) {
        Names found;
        const Directory directory(file_from(catalogs, frontends));
        for (const cluster::Slot& slot : directory.group(Role::catalog).slots)
            found.push_back(slot.endpoint.host + (slot.tie_breaker ? " tie-breaker" : ""));
        return found;
    };
    CHECK(slots("m", "m") == Names{"host-0"});
    CHECK(slots("mm", "mm") == Names{"host-0", "host-1", "host-0 tie-breaker"});
    CHECK(slots("mmm", "mm") == Names{"host-0", "host-1", "host-2"});
    CHECK(slots("-mm", "-mm") == Names{"", "host-1", "host-2", "host-1 tie-breaker"});
}

TEST_CASE("the first roster moves the tie-breaker to the slot of its frontend", "[roles][roster]") {
    const Roster lines = roster_from("mm", "m");
    auto members = voters_in({0, 1, 2});
    const Roster first = first_roster(lines, members).value();
    Directory directory(file_from("mm", "m"));
    CHECK(directory.layout(Role::catalog, {}).members.at(2).tie_breaker);
    CHECK(directory.needs_equal_files());
    const auto layout = directory.layout(Role::catalog, first);
    CHECK(layout.moved == replication::MovedNode{members[2].node, 128});
    CHECK(layout.members.at(2).vacant());
    CHECK(layout.members.at(128) == replication::Member{{"host-0", 3}, true, true});
    CHECK_FALSE(directory.needs_equal_files());

    members.push_back({.node = NodeId{0x202}, .slot = 2, .standing = MemberStatus::Standing::learner});
    CHECK_FALSE(first_roster(lines, members).has_value());
}

TEST_CASE("a process exists until the roster retires it, whatever the own file says", "[roles][roster]") {
    const base::TimePoint now = base::TimePoint{} + base::seconds(100);
    const auto catalogs = [](std::string_view letters) { return file_from(letters, "m").front(); };
    Directory directory(file_from("mm", "m"));
    directory.reload(file_from("-m", "m"));
    CHECK(directory.of(Role::catalog) == catalogs("mm"));
    directory.learn({.term = 2, .roster = roster_from("lmj", "m")}, now);
    CHECK(directory.of(Role::catalog) == catalogs("mmm"));

    directory.reload(file_from("mm", "m"));
    directory.learn({.term = 3, .roster = roster_from("-mm", "m")}, now);
    CHECK(directory.of(Role::catalog) == catalogs("-mm"));
    CHECK(directory.address(Role::catalog, 0) == catalogs("m").front());

    directory.learn({.term = 3, .roster = roster_from("emm", "m")}, now);
    CHECK(directory.of(Role::catalog) == catalogs("-mm"));

    const Announcement earlier{.term = 2, .roster = roster_from("mm", "m")};
    directory.learn(earlier, now + Directory::announcement_lifetime / 2);
    CHECK(directory.of(Role::catalog) == catalogs("-mm"));
    directory.learn(earlier, now + Directory::announcement_lifetime);
    CHECK(directory.of(Role::catalog) == catalogs("mm-"));
}

TEST_CASE("a leaving replica keeps the address that the own file gave it", "[roles][roster]") {
    cluster::Replicas file = file_from("mm", "m");
    file[0][0].host = "proxy";
    Directory directory(file);
    directory.reload(file_from("-m", "m"));
    directory.learn({.term = 2, .roster = roster_from("lm", "m")}, {});
    CHECK(directory.of(Role::catalog) == file[0]);
}

TEST_CASE("rosters and their messages keep their bytes", "[roles][roster][pinned]") {
    const Roster roster{{{{}, Seat::Standing::retired}, {{"a", 3'211}, Seat::Standing::joining}},
                        {{{"b", 1}, Seat::Standing::member, NodeId{0x102}}}};
    const std::string bytes = "020000040001618b19000001016201018202";
    test::check_pinned(roster, replication::decode_roster, bytes);
    const Roster moved{roster.replicas, roster.frontends, {{"c", 2}}};
    CHECK(encode(moved) == encode(roster) + "\1c\2");
    CHECK(replication::decode_roster(encode(moved)).value() == moved);
    test::check_pinned(FileReport{"x", roster}, decode_file_report, "017812" + bytes);
    const Announcement announcement{
        Role::order, 7, 1, 2, 128, roster, {NodeId{0x101}}, {ChangeStatus::State::refused, "y", Names{"z"}}};
    test::check_pinned(announcement, decode_announcement,
                       "01070000000000000001028012" + bytes + "01010100000000000002017901017a");

    const std::string whole = encode(announcement);
    for (std::size_t size = 0; size < whole.size(); ++size)
        CHECK(decode_announcement(whole.substr(0, size)).has_error());
    CHECK(replication::decode_roster(encode(roster_from("l-", "m"))).has_error());
    CHECK(replication::decode_roster(encode(roster_from("mm", std::string(128, '-') + "m"))).has_error());
}

} // namespace
} // namespace bookstore::roles::roster_test
