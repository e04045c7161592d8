// The bytes of every message of ce5ceac between the replicas of a group.
#include "support/pinned_bytes.hpp"

#include <bookstore/raft/replication/protocol.hpp>

#include "raft/replication/bootstrap.hpp"
#include "raft/replication/membership.hpp"
#include "raft/replication/peers.hpp"
#include "raft/replication/snapshot_receiver.hpp"

namespace bookstore::replication::pinned_bytes_test {
namespace {

constexpr consensus::NodeId pinned_a{0x1100}, pinned_b{0x2201}, pinned_c{0x3302};

TEST_CASE("the methods of a group keep their numbers", "[replication][pinned]") {
    using enum GroupMethod;
    int expected = 0;
    for (const GroupMethod method : {raft, peer_info, propose, read_index, snapshot, members, change, digest,
                                     majority_digest, rebuild, slow_disk, request_offline, commit_update})
        CHECK(static_cast<int>(method) == expected++);
}

TEST_CASE("proposals and their results keep their bytes", "[replication][pinned]") {
    const std::string commands = encode_commands({"ab", "", "c"});
    CHECK(test::hex_of(commands) == "03026162000163");
    CHECK(decode_commands(commands).value() == PackedStrings{"ab", "", "c"});
    test::check_pinned(BatchResult{{"ab", "c"}, 300, base::milliseconds(2)}, decode_batch_result,
                       "ac0280897a020261620163");
}

TEST_CASE("a Raft message follows the generation of its group", "[replication][pinned]") {
    const consensus::Message message{pinned_a, pinned_b, consensus::Term{9}, consensus::TimeoutNow{}};
    const Peers::Incoming incoming = Peers::decode("\xac\x02" + encode(message)).value();
    CHECK(incoming.generation == 300);
    CHECK(encode(incoming.message) == encode(message));
}

TEST_CASE("the messages that form a group, and the small ones, keep their bytes", "[replication][pinned]") {
    const PeerInfo formed{"catalog", 3, 1, pinned_b, false, {pinned_a, pinned_b, pinned_c}, 2, {}, true};
    test::check_pinned(
        formed, decode_peer_info,
        "0407636174616c6f670301012200000000000000030011000000000000012200000000000002330000000000"
        "00020001");
    const PeerInfo forming{"order", 2, 1, pinned_b, true, {}, 0, {consensus::no_node, pinned_b}, false};
    test::check_pinned(forming, decode_peer_info,
                       "04056f7264657202010122000000000000010000020000000000000000012200000000000000");
    test::check_pinned(NumberPair{0x1100, 300}, decode_numbers, "00110000000000002c01000000000000");
}

TEST_CASE("the messages about members keep their bytes", "[replication][pinned]") {
    const auto pin_change = [](const consensus::Change& change, std::string_view hex) {
        const std::string bytes = replication::encode(change);
        CHECK(test::hex_of(bytes) == std::string(hex));
        CHECK(decode_change(bytes).value() == change);
    };
    using Kind = consensus::Change::Kind;
    pin_change({Kind::add_learner, pinned_c}, "01000233000000000000");
    pin_change({Kind::promote, pinned_c}, "01010233000000000000");
    pin_change({Kind::remove, pinned_c}, "01020233000000000000");

    test::check_pinned(ChangeOutcome{}, decode_change_outcome, "0100");
    std::string refusals;
    using enum consensus::ChangeError;
    for (const auto error : {not_leader, transferring_leadership, leader_not_ready, change_in_progress,
                             unknown_node, no_effect, learner_not_ready, last_voter, unhealthy}) {
        refusals += encode(ChangeOutcome{error});
        CHECK(decode_change_outcome(encode(ChangeOutcome{error})).value().error == error);
    }
    CHECK(test::hex_of(refusals) == "010101020103010401050106010701080109");

    using Standing = MemberStatus::Standing;
    const std::vector<MemberStatus> members{{pinned_a, 0, Standing::voter, true, true, 300},
                                            {pinned_b, 1, Standing::learner, false, true, 299},
                                            {pinned_c, 2, Standing::joining, false, false, 0}};
    test::check_pinned(
        members, decode_members,
        "0103001100000000000000000101ac02012200000000000001010001ab0202330000000000000202000000");
}

TEST_CASE("the messages that carry a snapshot keep their bytes", "[replication][pinned]") {
    const SnapshotHeader header{pinned_a,
                                pinned_b,
                                consensus::Term{9},
                                consensus::LogIndex{300},
                                consensus::Term{8},
                                {{pinned_a}, {pinned_b}, 4},
                                5'000,
                                0x0123456789abcdef};
    test::check_pinned(
        SnapshotChunk{header, 4'096, "ab"}, decode_snapshot_chunk,
        "020011000000000000012200000000000009ac020813010011000000000000010122000000000000048827ef"
        "cdab89674523018020026162");
    using enum SnapshotProgress::Stage;
    test::check_pinned(SnapshotProgress{receiving, 4'096}, decode_snapshot_progress, "02008020");
    test::check_pinned(SnapshotProgress{installing, 5}, decode_snapshot_progress, "020105");
    test::check_pinned(SnapshotProgress{installed, 0}, decode_snapshot_progress, "020200");
    test::check_pinned(SnapshotProgress{outdated, 0}, decode_snapshot_progress, "020300");
}

} // namespace
} // namespace bookstore::replication::pinned_bytes_test
