#include "bookstored/kernel_runs.hpp"

#include <cerrno>
#include <system_error>
#include <utility>

#include <poll.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/base/text.hpp>

namespace bookstore::server {
namespace {

std::string name_of_run(std::uint64_t session) {
    return "run/" + base::hex(session);
}

} // namespace

void KernelRuns::offer(std::uint64_t session) {
    try {
        listener_.emplace(loop_, scheduler_, name_of_run(session), [](LocalSocket&) {});
    } catch (const boost::system::system_error& e) {
        base::log::warning("cannot listen for witnesses; if this process dies, writes wait for its lease",
                           {{"reason", e.code().message()}});
    }
}

bool KernelRuns::watch(std::uint64_t session, std::function<void()> on_end) {
    if (watched_.size() >= watched_max) return false;
    LocalSocket socket(loop_);
    const ucred run = connect_local(socket, name_of_run(session));
    if (run.pid == 0 || run.uid != ::geteuid()) return false;

    // The pid may have been reused by now, but only if the frontend has already ended. So a live frontend is
    // never reported as dead.
    const auto pidfd = static_cast<int>(::syscall(SYS_pidfd_open, run.pid, 0));
    if (pidfd < 0) {
        const std::error_code failure(errno, std::system_category());
        if (!std::exchange(has_warned_, true))
            base::log::warning("cannot watch a frontend's process; if it dies, writes may wait for its lease",
                               {{"reason", failure.message()}});
        return false;
    }
    wait_for_end(watched_.emplace(watched_.end(), loop_, pidfd), std::move(on_end));
    return true;
}

void KernelRuns::wait_for_end(Processes::iterator process, std::function<void()> on_end) {
    auto check = [this, process, report = std::move(on_end)](boost::system::error_code failure) mutable {
        if (failure) return;
        // Asio can wake this wait with a stale event of a closed descriptor that had the same number. So
        // check that the process has really ended.
        pollfd ended{.fd = process->native_handle(), .events = POLLIN, .revents = 0};
        if (::poll(&ended, 1, 0) != 1 || (ended.revents & POLLIN) == 0)
            return wait_for_end(process, std::move(report));
        watched_.erase(process);
        report();
    };
    process->async_wait(boost::asio::posix::descriptor_base::wait_read, std::move(check));
}

} // namespace bookstore::server
