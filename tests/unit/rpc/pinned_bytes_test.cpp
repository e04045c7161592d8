// The bytes of every kind of frame of ce5ceac.
#include "support/pinned_bytes.hpp"

#include <bookstore/platform/rpc/frame.hpp>
#include <bookstore/platform/rpc/tcp_transport.hpp>

namespace bookstore::rpc::pinned_bytes_test {
namespace {

TEST_CASE("frames keep their bytes", "[rpc][pinned]") {
    const auto pin = [](const Frame& frame, std::string_view hex) {
        std::string bytes, again;
        append_frame(bytes, frame);
        CHECK(bookstore::test::hex_of(bytes) == std::string(hex));
        FrameReader reader(bytes);
        append_frame(again, reader.next().value().value_or(Frame{}));
        CHECK(again == bytes);
    };
    pin({FrameKind::message, fingerprint_method, 0, 0, 0, "settings"},
        "0a00000066d14e28010073657474696e6773");
    pin({FrameKind::message, Method{0x1004}, 0, 0, 0, "ab"}, "050000005a30b89f0184206162");
    pin({FrameKind::call, Method{0x2000}, 300, 2'000, 0, "ab"}, "09000000e710dd90028040ac02d00f6162");
    pin({FrameKind::answer, {}, 300, 0, 0, "ab"}, "060000003747563903ac02006162");
    pin({FrameKind::answer, {}, 300, 0, 4, ""}, "04000000c20787f903ac0204");
    CHECK(std::string(upgrade_protocol) == "bookstored-peer/1");
}

TEST_CASE("errors keep the numbers that answers carry", "[rpc][pinned]") {
    using enum base::Errc;
    int expected = 0;
    for (const base::Errc error : {invalid_argument, not_found, unauthorized, not_leader, not_ready,
                                   overloaded, too_large, unreachable, timed_out, connection_lost,
                                   outcome_unknown, storage_failed, corrupt, protocol_error, stopping})
        CHECK(static_cast<int>(error) == ++expected);
}

} // namespace
} // namespace bookstore::rpc::pinned_bytes_test
