// The bytes of every Raft message of ce5ceac.
#include "support/pinned_bytes.hpp"

#include <bookstore/raft/consensus/message.hpp>

namespace bookstore::consensus::pinned_bytes_test {
namespace {

TEST_CASE("Raft messages keep their bytes", "[consensus][pinned]") {
    const auto pin = [](decltype(Message::body) body, std::string_view hex) {
        test::check_pinned(Message{NodeId{0x1100}, NodeId{0x2201}, Term{9}, std::move(body)}, decode_message,
                           hex);
    };
    const auto entry = [](std::uint64_t index, std::uint64_t term, EntryKind kind,
                          const std::string& payload) {
        return Entry{LogIndex{index}, Term{term}, kind, std::make_shared<const std::string>(payload)};
    };
    const base::TimePoint sent{base::milliseconds(1'234)};
    const std::vector entries{
        entry(301, 8, EntryKind::noop, ""), entry(302, 8, EntryKind::command, "\1\2ab"),
        entry(303, 9, EntryKind::configuration, encode(Configuration{{NodeId{0x1100}}, {}, 4}))};
    pin(VoteRequest{true, false, LogIndex{300}, Term{7}},
        "0100110000000000000122000000000000090100ac0207b635a94b");
    pin(VoteRequest{false, true, LogIndex{300}, Term{7}},
        "0100110000000000000122000000000000090001ac020797b4c9c0");
    pin(VoteReply{true, false}, "0200110000000000000122000000000000090100c3fe3957");
    pin(VoteReply{false, true}, "0200110000000000000122000000000000090001ace872da");
    pin(AppendRequest{LogIndex{300}, Term{7}, {}, LogIndex{299}, sent},
        "030011000000000000012200000000000009ac0207ab0280b1b5cc04007dc74a59");
    pin(AppendRequest{LogIndex{300}, Term{7}, entries, LogIndex{299}, sent},
        "030011000000000000012200000000000009ac0207ab0280b1b5cc04030800000801040102616209020b0100"
        "11000000000000000414cddbe4");
    pin(AppendReply{true, LogIndex{303}, {}, {}, sent, 4},
        "04001100000000000001220000000000000901af02000080b1b5cc040406399e4c");
    pin(AppendReply{false, {}, LogIndex{250}, Term{6}, sent, 3},
        "0400110000000000000122000000000000090000fa010680b1b5cc0403f62ab33e");
    pin(TimeoutNow{}, "0500110000000000000122000000000000092478b7aa");
    pin(JoinRequest{}, "060011000000000000012200000000000009c3b1365b");
    pin(LostEntries{}, "070011000000000000012200000000000009961c2496");
}

TEST_CASE("configurations keep their bytes", "[consensus][pinned]") {
    const Configuration configuration{{NodeId{0x1100}, NodeId{0x2201}}, {NodeId{0x3302}}, 4};
    test::check_pinned(configuration, decode_configuration,
                       "020011000000000000012200000000000001023300000000000004");
    test::check_pinned(Configuration{{NodeId{0x1100}}, {}, 9, "ab"}, decode_configuration,
                       "0100110000000000000009026162");
}

} // namespace
} // namespace bookstore::consensus::pinned_bytes_test
