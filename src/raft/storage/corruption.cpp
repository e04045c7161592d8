#include <bookstore/raft/storage/corruption.hpp>

#include <algorithm>
#include <ctime>
#include <string>
#include <vector>

#include <absl/time/time.h>

#include <bookstore/raft/storage/file.hpp>

namespace bookstore::storage {
namespace {

std::string prefix_of(const std::filesystem::path& path) {
    return path.filename().string() + ".damaged-";
}

/// Oldest first.
std::vector<std::filesystem::path> copies_of(const std::filesystem::path& path) {
    std::vector<std::filesystem::path> found;
    for (const auto& entry : std::filesystem::directory_iterator(path.parent_path()))
        if (entry.path().filename().string().starts_with(prefix_of(path))) found.push_back(entry.path());
    std::sort(found.begin(), found.end());
    return found;
}

std::filesystem::path unused_name(const std::filesystem::path& path) {
    // The time is for people. A wrong clock or an equal time does no harm.
    const auto now =
        absl::FormatTime("%Y%m%dT%H%M%SZ", absl::FromTimeT(std::time(nullptr)), absl::UTCTimeZone());
    const auto name = path.parent_path() / (prefix_of(path) + now);
    auto unused = name;
    for (int n = 2; std::filesystem::exists(unused); ++n)
        unused = name.string() + "-" + std::to_string(n);
    return unused;
}

} // namespace

std::optional<std::filesystem::path> corrupt_copy_of(const std::filesystem::path& path) {
    const auto copies = copies_of(path);
    if (copies.empty()) return std::nullopt;
    return copies.back();
}

std::filesystem::path preserve_corrupt(const std::filesystem::path& path) {
    const auto older = copies_of(path);
    const auto name = unused_name(path);
    // SQLite's write-ahead log first: alone, it would be applied to the next database of this name.
    if (std::filesystem::exists(path.string() + "-wal"))
        std::filesystem::rename(path.string() + "-wal", name.string() + "-wal");
    std::filesystem::remove(path.string() + "-shm");
    std::filesystem::rename(path, name);
    sync_directory(path.parent_path());
    for (const auto& copy : older)
        std::filesystem::remove_all(copy);
    return name;
}

} // namespace bookstore::storage
