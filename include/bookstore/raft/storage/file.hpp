#pragma once
/// \file
/// Files and directories that survive a power cut, and the data directory of a process.
/// Failures throw std::system_error that names the file, unless a function says otherwise.
#include <cstdint>
#include <filesystem>
#include <functional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>

namespace bookstore::storage {

class Env;

/// An open file. Thread: any one at a time.
class File {
public:
    enum class Mode : std::uint8_t {
        read,
        update,   ///< read and write a file that exists
        create,   ///< as update; a missing file is created (0600)
        truncate, ///< as create, and emptied
    };
    File(std::filesystem::path path, Mode mode);
    /// `env` outlives the file.
    File(std::filesystem::path path, Mode mode, Env& env);
    ~File();
    File(File&& other) noexcept;
    File& operator=(File&& other) noexcept;
    File(const File&) = delete;
    File& operator=(const File&) = delete;

    const std::filesystem::path& path() const { return path_; }
    std::uint64_t size() const;

    /// Returns fewer bytes than asked for only at the end of the file.
    std::size_t read_at(std::uint64_t offset, char* to, std::size_t bytes) const;
    std::string read_at(std::uint64_t offset, std::size_t bytes) const;
    /// Makes the next read of this range come from the disk and not from the kernel's cache.
    void drop_cache(std::uint64_t offset, std::size_t bytes) const;

    /// Writes all bytes, in one call unless the system accepts fewer.
    void write_at(std::uint64_t offset, std::string_view bytes);
    void append(std::string_view bytes) { write_at(size(), bytes); }
    void resize(std::uint64_t bytes);
    /// Reserves space for an empty file, in one piece where the file system can.
    void allocate(std::uint64_t bytes);

    /// Makes the contents durable. The name of a new file needs sync_directory() as well.
    void sync_data();
    /// The same with all metadata.
    void sync();

    // For copies of a state, which may have gigabytes. While the kernel writes or frees much of one file at
    // once, syncs of other files, such as the log, wait. Freeing its cached pages can stall the disk of a
    // virtual machine, too. So these functions work in small steps, and keep the file out of the cache.

    /// Call it while the file grows. Syncs when a step has been added since the last time, and returns true.
    bool sync_stepwise();
    /// As read_at(), and drops the file from the cache up to the end of these bytes.
    std::string read_uncached(std::uint64_t offset, std::size_t bytes) const;
    /// Frees the space of a removed file. Does nothing while the file has another name or is open elsewhere.
    /// Ignores errors: the last close frees the rest.
    void free_stepwise() noexcept;

private:
    [[noreturn]] void fail(const std::string& operation) const;

    std::filesystem::path path_;
    Env* env_;
    int fd_ = -1;
    std::uint64_t synced_bytes_ = 0; ///< by sync_stepwise()
};

/// An empty file that the destructor removes in steps, unless it was renamed or kept.
class TemporaryFile : public File {
public:
    explicit TemporaryFile(std::filesystem::path path) : File(std::move(path), Mode::truncate) {}
    ~TemporaryFile();

    void keep() { kept_ = true; }

private:
    bool kept_ = false;
};

/// Removes a file, and frees its space as File::free_stepwise() does. A missing file is no error.
void remove_stepwise(const std::filesystem::path& path);
void remove_stepwise(const std::filesystem::path& path, Env& env);

class FileLost : public std::runtime_error {
public:
    using std::runtime_error::runtime_error;
};

/// Returns the inode number of `path`. Throws FileLost if there is no such file, or if it has another number
/// than `expected`. 0 accepts any.
std::uint64_t require_inode(const std::filesystem::path& path, std::uint64_t expected = 0);

/// Makes the names in `directory` durable.
void sync_directory(const std::filesystem::path& directory);
void sync_directory(const std::filesystem::path& directory, Env& env);

/// Creates `directory` (0700) and its missing parents, durably.
void create_directory_durably(const std::filesystem::path& directory);

/// Both names are in one directory. An existing file `to` is replaced atomically.
void rename_durably(const std::filesystem::path& from, const std::filesystem::path& to);

/// A data directory with a file of this name belongs to a copy of a shop: see `restore --rehearsal`.
inline constexpr std::string_view rehearsal_mark = "rehearsal";
/// This file of a data directory has the code of the currency in which the shop has sold.
inline constexpr std::string_view currency_file = "currency";
/// Durably writes `currency_file` into `folder`.
void write_currency(const std::filesystem::path& folder, const std::string& code);

/// The directory that a process writes to, locked against other processes. The kernel releases the lock
/// (flock) when the process ends.
class DataDirectory {
public:
    /// Creates the directory (0700) if it is missing. Throws std::runtime_error that names it and the reason:
    /// not a folder, not writable, used by process N. Blocks for up to 3 s while another process has the
    /// lock, because a killed one keeps it for a moment.
    explicit DataDirectory(std::filesystem::path path);
    ~DataDirectory();
    DataDirectory(const DataDirectory&) = delete;
    DataDirectory& operator=(const DataDirectory&) = delete;

    const std::filesystem::path& path() const { return path_; }
    /// Whether the last process that used the directory was killed, crashed or lost power.
    bool was_left_uncleanly() const { return was_left_uncleanly_; }
    /// True while it holds nothing but the lock file.
    bool empty() const;
    /// Creates it if it is missing.
    std::filesystem::path subfolder(const std::string& name) const;

private:
    std::filesystem::path path_;
    int lock_ = -1;
    bool was_left_uncleanly_ = false;
};

struct DiskSpace {
    std::uint64_t free_bytes = 0; ///< available to an unprivileged process
    std::uint64_t total_bytes = 0;
};

/// Measures a file system. Thread: any; may block.
using SpaceProbe = std::function<DiskSpace()>;

/// The space of the file system that holds `path`.
DiskSpace disk_space_at(const std::filesystem::path& path);

} // namespace bookstore::storage
