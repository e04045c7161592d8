#pragma once
/// \file
/// A table of names in place of the system's resolver.
#include <condition_variable>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include <netdb.h>

#include "platform/net/resolver.hpp"

namespace bookstore::net::test {

/// Answers the look-ups of one loop. A name without addresses fails.
class NameTable {
public:
    explicit NameTable(asio::io_context& loop) : resolver(asio::use_service<Resolver>(loop)) {
        resolver.look_up_with(
            [shared = shared_](const std::string& host) -> base::result<Resolver::Addresses> {
                std::unique_lock lock(shared->mutex);
                Entry& entry = shared->entries[host];
                ++entry.lookups;
                shared->changed.wait(lock, [&] { return !entry.hangs || shared->ended; });
                if (entry.addresses.empty()) return error_code(EAI_NONAME, lookup_category());
                return entry.addresses;
            });
    }
    ~NameTable() {
        const std::lock_guard lock(shared_->mutex);
        shared_->ended = true;
        shared_->changed.notify_all();
    }
    NameTable(const NameTable&) = delete;
    NameTable& operator=(const NameTable&) = delete;

    /// Also ends the look-ups of `host` that hang.
    void set(const std::string& host, const std::string& first, const std::string& second = "",
             const std::string& third = "") {
        const std::lock_guard lock(shared_->mutex);
        Entry& entry = shared_->entries[host];
        entry.hangs = false;
        entry.addresses.clear();
        for (const std::string& address : {first, second, third})
            if (!address.empty()) entry.addresses.push_back(asio::ip::make_address(address));
        shared_->changed.notify_all();
    }
    void hang(const std::string& host) {
        const std::lock_guard lock(shared_->mutex);
        shared_->entries[host].hangs = true;
    }
    /// How many have begun.
    std::size_t lookups(const std::string& host) const {
        const std::lock_guard lock(shared_->mutex);
        return shared_->entries[host].lookups;
    }

    Resolver& resolver;

private:
    struct Entry {
        Resolver::Addresses addresses;
        bool hangs = false;
        std::size_t lookups = 0;
    };
    struct Shared {
        std::mutex mutex;
        std::condition_variable changed;
        std::map<std::string, Entry> entries;
        bool ended = false;
    };
    std::shared_ptr<Shared> shared_ = std::make_shared<Shared>();
};

} // namespace bookstore::net::test
