#include <bookstore/raft/storage/file.hpp>

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <chrono>
#include <csignal>
#include <cstring>
#include <optional>
#include <stdexcept>
#include <system_error>
#include <thread>

#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "raft/storage/env.hpp"

namespace bookstore::storage {
namespace {

constexpr const char* lock_name = "lock";
constexpr std::string_view mark_of_use = "in use\n"; ///< the lock file's line after the pid
constexpr std::chrono::seconds lock_wait_max{3};
constexpr std::uint64_t sync_step_bytes = 512u << 10;
constexpr off_t removal_step_bytes_min = 4u << 20;
constexpr off_t removal_steps_max = 2'048; ///< a stopping process waits for the removal

int flags_of(File::Mode mode) {
    using enum File::Mode;
    if (mode == read) return O_RDONLY | O_CLOEXEC;
    return O_RDWR | O_CLOEXEC | (mode == update ? 0 : O_CREAT) | (mode == truncate ? O_TRUNC : 0);
}

[[noreturn]] void throw_errno(int error, const std::filesystem::path& path, const std::string& operation) {
    throw std::system_error(error, std::generic_category(), path.string() + ": " + operation);
}

[[noreturn]] void refuse(const std::filesystem::path& directory, const std::string& reason) {
    throw std::runtime_error("data directory " + directory.string() + ": " + reason);
}

/// Whether the file has no name and no other descriptor, in any process. The kernel grants a write lease only
/// for the sole descriptor of a file; see fcntl(2). It signals a broken lease, by default with SIGIO, which
/// would end the process. SIGURG is ignored.
bool is_last_reference(int fd) {
    struct stat info{};
    return ::fstat(fd, &info) == 0 && info.st_nlink == 0 && ::fcntl(fd, F_SETSIG, SIGURG) == 0 &&
           ::fcntl(fd, F_SETLEASE, F_WRLCK) == 0 && ::fcntl(fd, F_SETLEASE, F_UNLCK) == 0;
}

/// Names the process that holds the lock. Its number may be missing if it took the lock this moment.
std::string lock_holder(int lock) {
    std::array<char, 32> text{};
    const ssize_t bytes = ::pread(lock, text.data(), text.size(), 0);
    long pid = 0;
    if (bytes <= 0 || std::from_chars(text.data(), text.data() + bytes, pid).ec != std::errc{})
        return "another process";
    return "process " + std::to_string(pid);
}

bool has_mark_of_use(int lock) {
    std::array<char, 32> text{};
    return ::pread(lock, text.data(), text.size() - 1, 0) > 0 &&
           std::string_view(text.data()).ends_with(mark_of_use);
}

/// The lock file's text is used only in messages, so write errors such as a full disk are ignored. Overwrites
/// before truncating, which needs no new disk space.
void write_own_pid(int lock, std::string_view mark) {
    const std::string text = std::to_string(::getpid()) + "\n" + std::string(mark);
    const auto written = ::pwrite(lock, text.data(), text.size(), 0);
    [[maybe_unused]] const int ignored = ::ftruncate(lock, std::max<ssize_t>(written, 0));
}

} // namespace

File::File(std::filesystem::path path, Mode mode) : File(std::move(path), mode, Env::posix()) {}

File::File(std::filesystem::path path, Mode mode, Env& env)
    : path_(std::move(path)), env_(&env), fd_(::open(path_.c_str(), flags_of(mode), 0600)) {
    if (fd_ < 0) fail("open");
}

File::~File() {
    if (fd_ >= 0) ::close(fd_);
}

File::File(File&& other) noexcept
    : path_(std::move(other.path_)),
      env_(other.env_),
      fd_(std::exchange(other.fd_, -1)),
      synced_bytes_(other.synced_bytes_) {}

File& File::operator=(File&& other) noexcept {
    std::swap(path_, other.path_);
    std::swap(env_, other.env_);
    std::swap(fd_, other.fd_);
    std::swap(synced_bytes_, other.synced_bytes_);
    return *this;
}

void File::fail(const std::string& operation) const {
    throw_errno(errno, path_, operation);
}

std::uint64_t File::size() const {
    struct stat info{};
    if (::fstat(fd_, &info) != 0) fail("stat");
    return static_cast<std::uint64_t>(info.st_size);
}

std::size_t File::read_at(std::uint64_t offset, char* to, std::size_t bytes) const {
    std::size_t done = 0;
    while (done < bytes) {
        const auto got = ::pread(fd_, to + done, bytes - done, static_cast<off_t>(offset + done));
        if (got < 0 && errno == EINTR) continue;
        if (got < 0) fail("read at offset " + std::to_string(offset + done));
        if (got == 0) break;
        done += static_cast<std::size_t>(got);
    }
    return done;
}

std::string File::read_at(std::uint64_t offset, std::size_t bytes) const {
    std::string content(bytes, '\0');
    content.resize(read_at(offset, content.data(), bytes));
    return content;
}

void File::drop_cache(std::uint64_t offset, std::size_t bytes) const {
    ::posix_fadvise(fd_, static_cast<off_t>(offset), static_cast<off_t>(bytes), POSIX_FADV_DONTNEED);
}

void File::write_at(std::uint64_t offset, std::string_view bytes) {
    while (!bytes.empty()) {
        const auto written = env_->write_at(fd_, bytes.data(), bytes.size(), static_cast<off_t>(offset));
        if (written < 0 && errno == EINTR) continue;
        if (written == 0) errno = ENOSPC;
        if (written <= 0) fail("write");
        offset += static_cast<std::uint64_t>(written);
        bytes.remove_prefix(static_cast<std::size_t>(written));
    }
}

void File::resize(std::uint64_t bytes) {
    if (::ftruncate(fd_, static_cast<off_t>(bytes)) != 0) fail("truncate");
}

void File::allocate(std::uint64_t bytes) {
    if (env_->allocate(fd_, static_cast<off_t>(bytes)) != 0 && errno != EOPNOTSUPP && errno != ENOSYS)
        fail("allocate");
}

void File::sync_data() {
    if (env_->sync_data(fd_) != 0) fail("sync");
}

void File::sync() {
    if (env_->sync(fd_) != 0) fail("sync");
}

bool File::sync_stepwise() {
    const auto bytes = size();
    if (bytes < synced_bytes_ + sync_step_bytes) return false;
    sync_data();
    drop_cache(0, bytes);
    synced_bytes_ = bytes;
    return true;
}

std::string File::read_uncached(std::uint64_t offset, std::size_t bytes) const {
    auto content = read_at(offset, bytes);
    drop_cache(0, offset + bytes);
    return content;
}

void File::free_stepwise() noexcept {
    if (!is_last_reference(fd_)) return;
    const auto bytes = ::lseek(fd_, 0, SEEK_END);
    const auto step = std::max(removal_step_bytes_min, bytes / removal_steps_max);
    for (auto left = bytes - step; left > 0; left -= step)
        if (::ftruncate(fd_, left) != 0 || env_->sync_data(fd_) != 0) return;
}

TemporaryFile::~TemporaryFile() {
    std::error_code ignored;
    if (!kept_ && std::filesystem::remove(path(), ignored)) free_stepwise();
}

void remove_stepwise(const std::filesystem::path& path) {
    remove_stepwise(path, Env::posix());
}

void remove_stepwise(const std::filesystem::path& path, Env& env) {
    std::optional<File> file;
    try {
        file.emplace(path, File::Mode::update, env);
    } catch (const std::system_error&) { // NOLINT(bugprone-empty-catch): missing, or freed at once
    }
    if (std::filesystem::remove(path) && file) file->free_stepwise();
}

std::uint64_t require_inode(const std::filesystem::path& path, std::uint64_t expected) {
    struct stat info{};
    const int error = ::stat(path.c_str(), &info) == 0 ? 0 : errno;
    if (error != 0 && error != ENOENT && error != ENOTDIR) throw_errno(error, path, "stat");
    if (error == 0 && (expected == 0 || info.st_ino == expected)) return info.st_ino;
    // The kernel names an open file by its present place. If that is still `path`, a mount covers it.
    std::error_code ignored;
    const auto name = std::filesystem::weakly_canonical(path, ignored);
    for (const auto& descriptor : std::filesystem::directory_iterator("/proc/self/fd", ignored))
        if (!name.empty() && std::filesystem::read_symlink(descriptor, ignored) == name &&
            ::stat(descriptor.path().c_str(), &info) == 0 && info.st_ino == expected)
            throw FileLost(path.string() + " is hidden by a volume that was mounted after the start");
    throw FileLost(path.string() + " was removed, moved or replaced");
}

void sync_directory(const std::filesystem::path& directory) {
    sync_directory(directory, Env::posix());
}

void sync_directory(const std::filesystem::path& directory, Env& env) {
    File(directory, File::Mode::read, env).sync();
}

void write_currency(const std::filesystem::path& folder, const std::string& code) {
    File file(folder / currency_file, File::Mode::truncate);
    file.append(code + "\n");
    file.sync_data();
    sync_directory(folder);
}

void create_directory_durably(const std::filesystem::path& directory) {
    if (std::filesystem::is_directory(directory)) return;
    const auto parent = std::filesystem::absolute(directory).parent_path();
    create_directory_durably(parent);
    if (::mkdir(directory.c_str(), 0700) != 0 && errno != EEXIST) throw_errno(errno, directory, "create");
    sync_directory(parent);
}

void rename_durably(const std::filesystem::path& from, const std::filesystem::path& to) {
    std::filesystem::rename(from, to);
    sync_directory(std::filesystem::absolute(to).parent_path());
}

DataDirectory::DataDirectory(std::filesystem::path path) : path_(std::move(path)) {
    std::error_code ignored;
    if (std::filesystem::exists(path_, ignored) && !std::filesystem::is_directory(path_, ignored))
        refuse(path_, "is not a folder");
    try {
        create_directory_durably(path_);
    } catch (const std::exception& failure) {
        refuse(path_, std::string(failure.what()) + "; name another folder with --data-dir");
    }
    lock_ = ::open((path_ / lock_name).c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (lock_ < 0) refuse(path_, std::string("not writable: ") + std::strerror(errno));
    try {
        const auto deadline = std::chrono::steady_clock::now() + lock_wait_max;
        while (::flock(lock_, LOCK_EX | LOCK_NB) != 0) {
            if (errno != EWOULDBLOCK) refuse(path_, std::string("cannot be locked: ") + std::strerror(errno));
            const std::string holder = lock_holder(lock_);
            if (holder == "process " + std::to_string(::getpid()) ||
                std::chrono::steady_clock::now() >= deadline)
                refuse(path_, "used by " + holder);
            std::this_thread::sleep_for(std::chrono::milliseconds(10));
        }
        was_left_uncleanly_ = has_mark_of_use(lock_);
        write_own_pid(lock_, mark_of_use);
    } catch (...) {
        ::close(lock_);
        throw;
    }
}

// The lock file stays: without it two processes could hold locks on two files of the same name.
DataDirectory::~DataDirectory() {
    write_own_pid(lock_, "");
    ::close(lock_);
}

bool DataDirectory::empty() const {
    const std::filesystem::directory_iterator entries{path_};
    return std::all_of(begin(entries), end(entries), [](const auto& entry) {
        const auto name = entry.path().filename();
        // "new-shop" is a permit, and "lost+found" exists in the root of a file system.
        return name == lock_name || name == currency_file || name == "new-shop" || name == "lost+found";
    });
}

std::filesystem::path DataDirectory::subfolder(const std::string& name) const {
    auto folder = path_ / name;
    create_directory_durably(folder);
    return folder;
}

DiskSpace disk_space_at(const std::filesystem::path& path) {
    struct statvfs info{};
    if (::statvfs(path.c_str(), &info) != 0) throw_errno(errno, path, "free space");
    const std::uint64_t block = info.f_frsize;
    return {info.f_bavail * block, info.f_blocks * block};
}

} // namespace bookstore::storage
