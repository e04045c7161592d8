#pragma once
/// \file
/// Replaces the contents of several data directories: all of them, or none.
#include <filesystem>
#include <list>
#include <string>
#include <vector>

#include <bookstore/raft/storage/file.hpp>

namespace bookstore::offline {

/// The former data moves to DIRECTORY.before-TIME. A mount point cannot move, so its data moves to
/// before-TIME in it. A symbolic link stays, and its target is replaced. Blocks; failures throw
/// std::runtime_error.
class Replacement {
public:
    explicit Replacement(std::string time) : time_(std::move(time)) {}
    /// Removes the new data unless it was committed.
    ~Replacement();
    Replacement(const Replacement&) = delete;
    Replacement& operator=(const Replacement&) = delete;

    /// Locks `directory`, which may be missing. Returns an empty folder for its new contents, on the same
    /// file system and with the same owner. If `directory` is missing, so is that folder.
    std::filesystem::path add(const std::filesystem::path& directory);
    /// Unlocks the directories, and returns the folders with their former data. After a failure, all data is
    /// where it was. A crash may leave some directories empty, but never former data beside new data.
    std::vector<std::string> commit();

private:
    struct Part {
        std::filesystem::path directory, staged, former;
        bool is_mount_point = false;
    };
    std::string time_;
    std::vector<Part> parts_;
    std::list<storage::DataDirectory> locks_;
};

} // namespace bookstore::offline
