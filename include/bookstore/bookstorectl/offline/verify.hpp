#pragma once
/// \file
/// Verifies a data directory that no process uses.
#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

namespace bookstore::offline {

struct Finding {
    enum class Result : std::uint8_t {
        sound,
        noted,       ///< no damage; the next start deals with it
        not_checked, ///< could not be read, and may well be intact
        damaged,     ///< or inconsistent with the other files
    };
    std::string file;
    Result result = Result::sound;
    std::string text; ///< of damage, also what to do about it
};

struct Verification {
    std::vector<Finding> findings;

    /// The worst result of the findings.
    Finding::Result result() const;
    bool damaged() const { return result() == Finding::Result::damaged; }
};

/// Verifies every group in `directory`, which is a data directory or the folder of one group in it: SQLite's
/// own check, every row and their digest, every record of the log, and whether log and state belong together.
/// Changes nothing, except that it finishes an interrupted installation, as a start would. Blocks; needs
/// memory for the state of one group.
///
/// Throws std::runtime_error when a process uses the directory, it holds no group, a file cannot be read, or
/// another version of the program wrote it.
Verification verify_directory(const std::filesystem::path& directory);

/// Replays every set of a following backup (following.hpp), also while its follower runs. No findings:
/// `folder` has no set. Blocks; needs memory for the state of both groups.
Verification verify_sets(const std::filesystem::path& folder);

} // namespace bookstore::offline
