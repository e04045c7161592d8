#include "platform/net/resolver.hpp"

#include <algorithm>
#include <cstring>
#include <system_error>
#include <thread>
#include <utility>

#include <netdb.h>

#include <boost/asio/post.hpp>

#include <bookstore/platform/base/log.hpp>

namespace bookstore::net {
namespace {

constexpr int unfinished_value = 1; ///< the errors of getaddrinfo() are negative

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wnon-virtual-dtor" // see base/error.cpp
// NOLINTNEXTLINE(cppcoreguidelines-virtual-class-destructor): categories are never deleted
class LookupCategory final : public boost::system::error_category {
public:
    const char* name() const noexcept override { return "lookup"; }

    std::string message(int value) const override {
        if (value == unfinished_value) return "name look-up timed out";
        return std::string("name look-up failed: ") + ::gai_strerror(value);
    }
};
#pragma GCC diagnostic pop

base::result<Resolver::Addresses> ask_the_system(const std::string& host) {
    addrinfo hints{};
    hints.ai_socktype = SOCK_STREAM;
    hints.ai_flags = AI_NUMERICSERV;
    addrinfo* first = nullptr;
    if (const int failure = ::getaddrinfo(host.c_str(), "0", &hints, &first); failure != 0)
        return error_code(failure, lookup_category());
    const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owner(first, &::freeaddrinfo);
    Resolver::Addresses addresses;
    for (const addrinfo* entry = first; entry != nullptr; entry = entry->ai_next) {
        tcp::endpoint endpoint;
        std::memcpy(endpoint.data(), entry->ai_addr,
                    std::min<std::size_t>(entry->ai_addrlen, endpoint.capacity()));
        addresses.push_back(endpoint.address());
    }
    return addresses;
}

/// The preferred address first; then IPv6 and IPv4 take turns (RFC 8305, section 4).
Resolver::Addresses in_order_of_attempts(Resolver::Addresses addresses,
                                         const std::optional<asio::ip::address>& preferred) {
    const auto move_to = [&addresses](auto place, auto from) {
        if (from != addresses.end()) std::rotate(place, from, from + 1);
    };
    move_to(addresses.begin(), std::find(addresses.begin(), addresses.end(), preferred));
    for (auto at = addresses.begin(); at != addresses.end(); ++at) {
        const auto is_other_family = [v6 = at->is_v6()](const auto& next) { return next.is_v6() != v6; };
        move_to(at + 1, std::find_if(at + 1, addresses.end(), is_other_family));
    }
    return addresses;
}

} // namespace

const boost::system::error_category& lookup_category() noexcept {
    static const LookupCategory category;
    return category;
}

error_code lookup_unfinished() noexcept {
    return {unfinished_value, lookup_category()};
}

Resolver::Resolver(asio::io_context& loop) : asio::io_context::service(loop), look_up_(&ask_the_system) {
    destination_->loop = &loop;
}

void Resolver::shutdown() {
    names_.clear();
    const std::lock_guard lock(destination_->mutex);
    destination_->loop = nullptr;
}

asio::awaitable<base::result<Resolver::Addresses>>
Resolver::resolve(base::Scheduler& scheduler, std::string host, base::TimePoint deadline) {
    Name& name = names_[host];
    name.needs_lookup = true;
    look_up_if_due(host, name, scheduler.now());
    if (name.addresses.empty()) {
        // A known failure passes through the loop, too: a caller that retries at once must not starve it.
        Promise<bool> ended;
        const auto timer =
            scheduler.at(name.failure ? scheduler.now() : deadline, [ended] { ended.set(false); });
        std::erase_if(name.waiting, [](const Promise<bool>& waiter) { return waiter.given(); });
        name.waiting.push_back(ended);
        co_await std::move(ended).wait();
    }
    if (name.addresses.empty()) co_return name.failure ? name.failure : lookup_unfinished();
    co_return in_order_of_attempts(name.addresses, name.preferred);
}

void Resolver::prefer(const std::string& host, const asio::ip::address& address) {
    names_[host].preferred = address;
}

bool Resolver::is_outdated(const std::string& host, const asio::ip::address& address, base::TimePoint now) {
    Name& name = names_[host];
    look_up_if_due(host, name, now);
    return !name.addresses.empty() && !std::ranges::contains(name.addresses, address);
}

void Resolver::look_up_if_due(const std::string& host, Name& name, base::TimePoint now) {
    if (!name.needs_lookup || name.running >= running_max) return;
    if (name.last_start && now - *name.last_start < (name.running > 0 ? stuck_after : interval_min)) return;
    name.needs_lookup = false;
    name.last_start = now;
    ++name.running;
    auto job = [this, destination = destination_, look_up = look_up_, host] {
        auto found = look_up(host);
        const std::lock_guard lock(destination->mutex);
        if (destination->loop == nullptr) return;
        asio::post(*destination->loop, [this, host, result = std::move(found)] { finished(host, result); });
    };
    try {
        std::thread(std::move(job)).detach();
    } catch (const std::system_error&) { // the process may start no more threads
        finished(host, error_code(EAI_AGAIN, lookup_category()));
    }
}

void Resolver::finished(const std::string& host, const base::result<Addresses>& found) {
    Name& name = names_[host];
    --name.running;
    if (found) {
        name.addresses = *found;
        name.failure = {};
    } else {
        if (!name.failure && !name.addresses.empty())
            base::log::warning("cannot look up a name; using its last known addresses",
                               {{"name", host}, {"reason", found.error().message()}});
        name.failure = found.error();
        name.needs_lookup = true;
    }
    for (const auto& waiter : std::exchange(name.waiting, {}))
        waiter.set(true);
}

} // namespace bookstore::net
