#pragma once
/// \file
/// Converts the data of the first release (commit c3dabca) into a backup. Only `bookstorectl upgrade` uses
/// this layer, and no other layer reads that release's formats.
#include <cstdint>
#include <filesystem>
#include <stdexcept>
#include <string>
#include <vector>

#include <bookstore/platform/base/time.hpp>

namespace bookstore::legacy {

struct UpgradeRequest {
    /// One backup, or folders: data directories, the folders of groups in them, or folders of data
    /// directories.
    std::vector<std::filesystem::path> sources;
    std::filesystem::path to;
    base::WallTime now{}; ///< the time of a backup that is made from folders
    bool force = false;   ///< see IncompleteSources
};

/// The state of a group as the old shop had it. Its `bookstorectl status` shows the same digest.
struct GroupOrigin {
    std::filesystem::path source;
    std::uint64_t generation = 0;
    std::uint64_t version = 0;
    std::uint64_t term = 0;
    std::uint64_t digest = 0;
};

struct Upgraded {
    GroupOrigin catalog, order;
    std::uint64_t books = 0;
    std::uint64_t orders = 0;
    std::uint64_t added_orders = 0; ///< the last of `orders`: their sales had no order yet
    std::uint64_t refusals = 0;     ///< keys of refused purchases
    std::vector<std::string> warnings;
};

/// The sources may lack answered orders, or books and orders disagree. With UpgradeRequest::force these are
/// warnings.
class IncompleteSources : public std::runtime_error {
public:
    using std::runtime_error::runtime_error;
};

/// Writes and verifies the backup `request.to`, which must not exist. Changes no source. Throws
/// std::runtime_error (or derived) that names the file and the cause, and leaves no file then. Blocks; needs
/// about as much memory as a catalog and an order server of the old shop together.
Upgraded upgrade(const UpgradeRequest& request);

} // namespace bookstore::legacy
