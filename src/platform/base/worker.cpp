#include <bookstore/platform/base/worker.hpp>

#include <condition_variable>
#include <deque>
#include <mutex>
#include <thread>
#include <utility>

#include <pthread.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <bookstore/platform/base/error.hpp>

namespace bookstore::base {
namespace {

constexpr std::size_t thread_name_chars_max = 15; // the kernel's limit

/// Gives the calling thread about a tenth of another thread's CPU share. Not the idle class of either
/// scheduler: on a busy host the thread would never finish, nor would threads that wait for its locks. Errors
/// are ignored; the priority is an optimisation.
void lower_priority() {
    constexpr int nice_value = 10;
    constexpr int io_who_process = 1;
    constexpr int io_best_effort_lowest = (2 << 13) | 7;
    const auto self = static_cast<id_t>(::syscall(SYS_gettid));
    ::setpriority(PRIO_PROCESS, self, nice_value);
    ::syscall(SYS_ioprio_set, io_who_process, self, io_best_effort_lowest);
}

class ThreadWorker final : public Worker {
public:
    ThreadWorker(Scheduler& scheduler, const std::string& name, Priority priority) : scheduler_(scheduler) {
        INVARIANT(name.size() <= thread_name_chars_max);
        thread_ = std::thread([this, name, priority] {
            pthread_setname_np(pthread_self(), name.c_str());
            if (priority == Priority::background) lower_priority();
            run();
        });
    }

    ~ThreadWorker() override {
        {
            const std::lock_guard lock(mutex_);
            stopping_ = true;
        }
        wake_.notify_one();
        thread_.join();
    }

    void submit(std::function<void()> job, Done done) override {
        {
            const std::lock_guard lock(mutex_);
            queue_.push_back({std::move(job), std::move(done)});
        }
        wake_.notify_one();
    }

private:
    struct Item {
        std::function<void()> job;
        Done done;
    };

    void run() {
        while (auto item = next()) {
            std::exception_ptr failure;
            try {
                item->job();
            } catch (...) {
                failure = std::current_exception();
            }
            // Destroy the job's captures before its completion can run.
            item->job = nullptr;
            scheduler_.post([done = std::move(item->done), failure = std::move(failure)] {
                if (done) done(failure);
            });
        }
    }

    /// Returns null when the worker stops and the queue is empty.
    std::unique_ptr<Item> next() {
        std::unique_lock lock(mutex_);
        wake_.wait(lock, [this] { return stopping_ || !queue_.empty(); });
        if (queue_.empty()) return nullptr;
        auto item = std::make_unique<Item>(std::move(queue_.front()));
        queue_.pop_front();
        return item;
    }

    Scheduler& scheduler_;
    std::mutex mutex_;
    std::condition_variable wake_;
    std::deque<Item> queue_; // guarded by mutex_
    bool stopping_ = false;  // guarded by mutex_
    std::thread thread_;     // last: it uses the members above
};

} // namespace

std::string describe(const std::exception_ptr& failure) {
    try {
        std::rethrow_exception(failure);
    } catch (const std::exception& e) {
        return e.what();
    } catch (...) {
        return "unknown failure";
    }
}

std::unique_ptr<Worker> make_thread_worker(Scheduler& scheduler, const std::string& name, Priority priority) {
    return std::make_unique<ThreadWorker>(scheduler, name, priority);
}

} // namespace bookstore::base
