#pragma once
/// \file
/// Data on disk that is not what was written: how it is reported, searched for and kept for inspection.
#include <cstddef>
#include <filesystem>
#include <optional>
#include <stdexcept>

namespace bookstore::storage {

/// A file's bytes have changed, or some are missing. The message names the file and the damage.
/// Other failures are not corruption: a full disk, a read error, a file that a newer program wrote.
class CorruptionError : public std::runtime_error {
public:
    using std::runtime_error::runtime_error;
};

/// The result of one step of a scrub, which reads stored data back to verify it.
struct ScrubProgress {
    std::size_t bytes = 0;      ///< verified in this step
    bool pass_complete = false; ///< everything has been verified; the next step begins another pass
};

/// Renames a corrupt file or directory to `path`.damaged-<time>, durably, so that an operator can inspect it,
/// and returns the new name. Removes older copies afterwards. The write-ahead log of a SQLite database, which
/// must be closed, moves with it. Throws std::system_error.
std::filesystem::path preserve_corrupt(const std::filesystem::path& path);

/// The copy that preserve_corrupt() has kept of `path`.
std::optional<std::filesystem::path> corrupt_copy_of(const std::filesystem::path& path);

} // namespace bookstore::storage
