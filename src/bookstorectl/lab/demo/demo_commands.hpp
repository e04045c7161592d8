#pragma once
/// \file
/// The commands that people type or click in `demo`: faults, repairs, changes of members, and single
/// requests.
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "bookstorectl/lab/demo/demo_cluster.hpp"
#include "bookstorectl/lab/demo/demo_customers.hpp"
#include "bookstorectl/lab/demo/demo_requests.hpp"

namespace bookstore::ctl::demo {

/// Loop thread only. A command has an effect, or is refused.
class Commands {
public:
    /// Gets a command's effect on a process, or else on the customers. The level is "action" for a fault,
    /// "repair", "members", or "note".
    using Watcher = std::function<void(std::optional<std::size_t> process, std::string_view level,
                                       std::string_view text)>;

    /// All arguments outlive this.
    Commands(Cluster& cluster, Customers& customers, SingleRequests& requests, Watcher watcher)
        : cluster_(cluster), customers_(customers), requests_(requests), watcher_(std::move(watcher)) {}

    /// The words of a person: "kill catalog-1". Returns what has happened: "catalog-1 was killed". Throws
    /// UsageError, which says what is allowed.
    std::string execute(std::span<const std::string> words);

private:
    using Words = std::span<const std::string>; ///< those after the first
    struct Form;
    static std::span<const Form> forms();

    void kill(Words words);
    void restart(Words words);
    void pause(Words words);
    void disconnect(Words words);
    void slow(Words words);
    void resume(Words words);
    void wipe(Words words);
    void split(Words words);
    void cut(Words words);
    void heal(Words words);
    void add(Words words);
    void retire(Words words);
    void stop_customers(Words words);
    void start_customers(Words words);
    void lookup(Words words);
    void buy(Words words);
    void repeat(Words words);
    void stock(Words words);
    void invalidation(Words words);
    void recover(Words words);
    void reset(Words words);

    std::size_t find(const std::string& name) const;
    std::size_t find_running(const std::string& name) const;
    /// For a repair, "catalog-leader" is a process that a fault has hit under this name, while it `needs`
    /// one.
    std::size_t find_broken(const std::string& name, const std::function<bool(std::size_t)>& needs) const;
    net::Endpoint find_frontend(const std::string& name) const;
    bool is_disturbed(std::size_t process) const;
    void require_spare_disk(std::size_t process) const;
    void require_rosters() const;
    std::size_t replicas_of(cluster::Role group) const;
    void split_off(const std::vector<std::size_t>& side);
    Network::Trap trap_named(const std::string& name);
    void send(SingleRequest request, const std::string& text);
    void report_fault(const std::string& name, std::size_t process, const std::string& text);
    void report(std::optional<std::size_t> process, std::string_view level, const std::string& text);
    std::string name_of(std::size_t process) const { return cluster_.processes()[process].name(); }

    Cluster& cluster_;
    Customers& customers_;
    SingleRequests& requests_;
    Watcher watcher_;
    std::map<std::string, std::vector<std::size_t>> hit_; ///< by the name in the command; the latest first
    std::string done_;                                    ///< the reports of the latest command
};

} // namespace bookstore::ctl::demo
