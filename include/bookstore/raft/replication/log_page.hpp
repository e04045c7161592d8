#pragma once
/// \file
/// A group's applied commands, for a reader outside the group: the following backup. Its files have these
/// bytes, so the encoding must not change.
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <bookstore/raft/replication/packed_strings.hpp>

namespace bookstore::replication {

/// A version of a group's state.
struct LogPoint {
    std::uint64_t lineage = 0; ///< see Status::lineage; a restore or a recovery changes it
    std::uint64_t index = 0, term = 0;
    std::uint64_t digest = 0; ///< 0: unknown, because a replica remembers only the latest digests

    /// The index alone is not enough: a group's only replica may be started on an older copy of its disk.
    bool matches(const LogPoint& other) const;
};

struct LogPage {
    // A page has at least one entry, whatever its size.
    static constexpr std::size_t bytes_max = 1u << 20;
    static constexpr std::uint64_t entries_max = 4'096;

    LogPoint from, to;
    PackedStrings commands{}; ///< lead from one state to the other
    /// The replica had every change that the shop had answered before the request.
    bool current = false;
    bool more = false; ///< the replica has applied entries after `to`
};

std::string encode(const LogPage& page);
/// Nothing unless encode() wrote `bytes`.
std::optional<LogPage> decode_log_page(std::string_view bytes);

} // namespace bookstore::replication
