#pragma once
/// \file
/// A whole shop of the first release, and the readers of its backups and data directories. The readers
/// change nothing, and throw std::runtime_error (or derived) that names the file and the cause.
#include <filesystem>
#include <string>
#include <vector>

#include <bookstore/bookstorectl/legacy/upgrade.hpp>

#include "bookstorectl/legacy/old_state.hpp"

namespace bookstore::legacy {

struct OldShop {
    OldCatalog catalog;
    OldOrders orders;
    GroupOrigin catalog_origin, order_origin;
    base::WallTime at{};
    std::vector<std::string> doubts;   ///< reasons for IncompleteSources
    std::vector<std::string> warnings; ///< that are no reason to refuse
};

OldShop read_old_backup(const std::filesystem::path& file);

/// Reads what the shop would have if the replicas in `folders` were started. Refuses folders that a process
/// uses. `scratch`: a folder for copies of a `state.db`.
OldShop read_old_directories(const std::vector<std::filesystem::path>& folders,
                             const std::filesystem::path& scratch);

} // namespace bookstore::legacy
