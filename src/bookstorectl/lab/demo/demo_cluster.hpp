#pragma once
/// \file
/// The processes of `demo`: a real cluster on this host.
#include <cstdint>
#include <deque>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/json/object.hpp>

#include <bookstore/cluster/config.hpp>

#include "bookstorectl/command.hpp"
#include "bookstorectl/lab/demo/demo_network.hpp"
#include "bookstorectl/lab/demo/demo_state.hpp"
#include "bookstorectl/lab/demo/stand_in_server.hpp"

namespace bookstore::ctl::demo {

struct Layout {
    static constexpr unsigned processes_max = 7; ///< of each role, without the retired

    unsigned catalogs = 3, orders = 3, frontends = 2;

    std::size_t size() const { return catalogs + orders + frontends; }
    /// Role and id of each process, by its number: the frontends first, as purchases meet them.
    std::vector<std::pair<cluster::Role, unsigned>> processes() const;
};

static_assert(std::size_t{3} * Layout::processes_max <= Network::customers);

/// "3+3+2": catalogs, orders, frontends. Throws UsageError.
Layout parse_layout(const std::string& text);

/// The books of the demo's shop: the seven of the lab, or those of etc/classics.csv with a checkout.
enum class DemoCatalog { lab, classics };

/// Throws UsageError.
DemoCatalog parse_catalog(const std::string& text);

/// The book of single requests. Both catalogues have it.
inline constexpr std::uint64_t followed_book = 2;

/// What is known about a process.
struct ProcessView {
    /// `joining` and `leaving` begin with the line in the files, and end when the group has made the change.
    enum class Standing : std::uint8_t { joining, member, leaving, retired };

    cluster::Role role = cluster::Role::catalog;
    unsigned id = 0;
    Standing standing = Standing::member;
    bool running = false;
    bool ending = false;   ///< somebody has asked for its end
    bool restarts = false; ///< starts again as soon as it has ended
    bool wiped = false;    ///< its disk is empty, or will be as soon as it has ended
    bool paused = false;
    bool listens = false;      ///< and handles signals
    bool needs_reload = false; ///< its lines have changed while it started
    bool ready = false;        ///< it says that it can serve
    ProcessState state{};
    std::uint64_t version = 0;           ///< of a replica's data
    std::optional<std::int64_t> stock{}; ///< of `followed_book` in a catalog server's data; see watch_stock()
    std::uint64_t stock_version = 0;
    base::TimePoint lease_until{}; ///< a frontend's
    std::uint64_t cache_hits = 0, cache_misses = 0;

    /// It runs, and will continue or start again.
    bool stays() const { return running && (!ending || restarts); }
    /// The files have its address, and not `retired`.
    bool has_line() const { return standing <= Standing::member; }
    bool is_retired() const { return standing == Standing::retired; }
    std::string name() const { return std::string(to_string(role)) + "-" + std::to_string(id); }
};

/// Loop thread only. All data is in a temporary folder, which is removed in the end.
class Cluster {
public:
    struct Watchers {
        /// `process`: its number. `level`: as in a log.
        std::function<void(std::size_t process, std::string_view level, std::string_view text)> on_event;
        std::function<void(std::size_t process, StateChange change)> on_change;
        Network::Watcher on_message;
        base::TimePoint origin; ///< of the times in states and their changes
    };

    /// Process N listens on port `shop`.port + N of 127.0.0.1. If `shop` has another host, the first frontend
    /// and the test payments are served there on the first two ports, and the processes use the next ones.
    /// `context` outlives the cluster. Throws CommandFailed when a port is in use, or too few files may be
    /// open.
    Cluster(Context& context, Layout layout, DemoCatalog catalog, const net::Endpoint& shop,
            Watchers watchers);
    ~Cluster();

    /// Starts every process. `tasks` then watch them until stop(), also those that are added.
    void start(TaskGroup& tasks);
    /// Waits until the shop can sell or the user interrupts. Throws CommandFailed if that takes too long.
    boost::asio::awaitable<void> wait_until_open();
    /// Gives the shop of the classics its logo, texts, pages and covers from etc/classics, through the routes
    /// that its owner would use. Throws CommandFailed.
    boost::asio::awaitable<void> set_up_classics();
    /// Writes a backup into the temporary folder, so that the shop is one that `doctor` calls healthy. A
    /// failure is an event.
    boost::asio::awaitable<void> back_up();
    /// Runs a program, and ends it when `is_obsolete`. Returns why it has failed; empty after status 0.
    boost::asio::awaitable<std::string> run(std::vector<std::string> command,
                                            std::function<bool()> is_obsolete);
    /// Ends every process.
    boost::asio::awaitable<void> stop();

    /// Ends a running process at once.
    void kill(std::size_t process);
    /// Starts the process, if need be after ending it in good order.
    void restart(std::size_t process);
    void pause(std::size_t process, bool paused);
    /// Kills the process if it runs, and removes its data.
    void wipe(std::size_t process);
    /// Switches the invalidation of caches. All processes must agree on that, so they are killed and started.
    void invalidate(bool on);
    bool invalidates() const { return invalidates_; }
    /// Runs `bookstorectl recover` on the disk of this replica, whose group is dead otherwise. Then starts
    /// the group, with empty disks for the others. A failure is an event.
    void recover(std::size_t process);
    /// Whether the shop is whole, according to the latest status of a ready frontend.
    bool is_whole() const { return is_whole_; }
    bool is_recovering() const { return recovering_; }
    /// Whether to ask each catalog server for its stock of `followed_book` after each change.
    void watch_stock(bool watches);

    /// Appends a `replica` line to all files, and starts its process. Returns the number of that process,
    /// which is below Network::customers. Throws std::system_error when its port is in use.
    std::size_t add(cluster::Role group);
    /// Changes the line of a replica to `retired` in all files. The process is stopped when its group has let
    /// it go.
    void retire(std::size_t process);
    /// For each group with a roster: the "change" in the latest status of a ready frontend.
    const boost::json::object& member_changes() const { return member_changes_; }

    const std::filesystem::path& folder() const { return folder_; }
    /// By number, with the retired.
    const std::deque<ProcessView>& processes() const { return views_; }
    const Network& network() const { return network_; }
    Network& network() { return network_; }
    /// The frontends, as customers reach them, or past the relays.
    std::vector<net::Endpoint> frontends(bool direct = false) const;
    /// Where a process listens.
    net::Endpoint address(std::size_t process) const { return network_.address(process, process); }

private:
    class Child;

    void write_books(DemoCatalog catalog) const;
    std::string checkout_sections(const net::Endpoint& shop) const;
    /// The file for the process `reader`, which names its relays; without one, the file for `bookstorectl`.
    std::filesystem::path write_config(std::optional<std::size_t> reader) const;
    void reload(std::size_t process);
    void read_members(const boost::json::value& status);
    void stop_retired(std::size_t process);

    void signal(std::size_t process, int number) const;
    void start_and_watch(std::size_t process);
    void start(std::size_t process);
    void on_line(std::size_t process, const std::string& line);
    std::string with_names(std::string text) const;
    void on_end(std::size_t process, const std::string& how);
    boost::asio::awaitable<void> watch(std::size_t process);
    boost::asio::awaitable<void> read_status(std::size_t process);
    boost::asio::awaitable<void> read_stock(std::size_t process);
    boost::asio::awaitable<void> recover_and_start(std::size_t process);
    void remove_data(std::size_t process);

    Context& context_;
    Watchers watchers_;
    Network network_;
    std::filesystem::path program_, folder_;
    std::deque<ProcessView> views_;                ///< coroutines refer to its elements while it grows
    std::vector<std::shared_ptr<Child>> children_; ///< by process; null: it does not run
    std::unique_ptr<StandInServer> stripe_;        ///< null without a checkout
    std::string checkout_;                         ///< its sections of the configuration
    boost::json::object member_changes_;
    TaskGroup* tasks_ = nullptr; ///< from start() on
    bool watches_stock_ = false;
    bool invalidates_ = true, recovering_ = false;
    bool is_whole_ = false, stopping_ = false;
};

} // namespace bookstore::ctl::demo
