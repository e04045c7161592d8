// tests/system/dead_process_test.py has a process that ends.
#include <boost/asio/local/connect_pair.hpp>
#include <boost/asio/write.hpp>

#include <catch2/catch.hpp>

#include <bookstore/platform/net/loop.hpp>

#include "bookstored/kernel_runs.hpp"

namespace bookstore::server::kernel_runs_test {

struct Runs {
    boost::asio::io_context loop{1};
    const std::unique_ptr<base::Scheduler> scheduler = net::make_loop_scheduler(loop);
    KernelRuns runs{loop, *scheduler};
    const std::uint64_t session = static_cast<std::uint64_t>(::getpid());
};

TEST_CASE_METHOD(Runs, "a witness watches only runs of its host, and a limited number", "[witness]") {
    CHECK_FALSE(runs.watch(session, [] {}));
    runs.offer(session);
    for (std::size_t watched = 0; watched < KernelRuns::watched_max; ++watched)
        REQUIRE(runs.watch(session, [] {}));
    CHECK_FALSE(runs.watch(session, [] {}));
}

TEST_CASE_METHOD(Runs, "the late event of a closed socket is no death", "[witness]") {
    runs.offer(session);
    bool is_watching = false, has_ended = false;
    std::list<LocalSocket> readers, writers;
    for (int pair = 0; pair < 4; ++pair) {
        boost::asio::local::connect_pair(readers.emplace_back(loop), writers.emplace_back(loop));
        boost::asio::write(writers.back(), boost::asio::buffer("x"));
        readers.back().async_wait(LocalSocket::wait_read, [&](boost::system::error_code failure) {
            if (failure || is_watching) return;
            readers.clear();
            is_watching = runs.watch(session, [&] { has_ended = true; });
        });
    }
    loop.poll();
    REQUIRE(is_watching);
    CHECK_FALSE(has_ended);
}

} // namespace bookstore::server::kernel_runs_test
