#pragma once
/// \file
/// The system calls by which the log reaches the disk. Tests replace them to make calls fail and to simulate
/// power cuts.
#include <cstddef>
#include <cstdio>
#include <functional>
#include <future>
#include <utility>

#include <fcntl.h>
#include <sys/types.h>
#include <unistd.h>

namespace bookstore::storage {

/// Thread: any. The calls behave as the system's do: they return -1 and set errno.
class Env {
public:
    virtual ~Env() = default;

    virtual ssize_t write_at(int fd, const void* bytes, std::size_t count, off_t offset) {
        return ::pwrite(fd, bytes, count, offset);
    }
    virtual int sync_data(int fd) { return ::fdatasync(fd); }
    /// Called for new files and for directories.
    virtual int sync(int fd) { return ::fsync(fd); }
    virtual int allocate(int fd, off_t bytes) { return ::fallocate(fd, 0, 0, bytes); }
    virtual int rename(const char* from, const char* to) { return std::rename(from, to); }
    virtual int unlink(const char* path) { return ::unlink(path); }
    /// Runs `work` on a thread of its own. Throws std::system_error when no thread can be started.
    virtual std::future<bool> run_async(std::function<bool()> work) {
        return std::async(std::launch::async, std::move(work));
    }

    static Env& posix() {
        static Env env;
        return env;
    }
};

} // namespace bookstore::storage
