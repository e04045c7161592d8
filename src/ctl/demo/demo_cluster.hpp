#pragma once
/// \file
/// The processes of `demo`: a real cluster on this host, and the faults that people cause in it.
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>

#include <bookstore/cluster/config.hpp>

#include "ctl/command.hpp"
#include "ctl/demo/demo_network.hpp"
#include "ctl/demo/stand_in_server.hpp"

namespace bookstore::ctl::demo {

struct Layout {
    static constexpr unsigned processes_max = 7; ///< of each role

    unsigned catalogs = 3, orders = 3, frontends = 2;

    std::size_t size() const { return catalogs + orders + frontends; }
    /// Role and id of each process, by its number: the frontends first, as purchases meet them.
    std::vector<std::pair<cluster::Role, unsigned>> processes() const;
};

/// "3+3+2": catalogs, orders, frontends. Throws UsageError.
Layout parse_layout(const std::string& text);

/// The books of the demo's shop: the seven of the lab, or those of etc/classics.csv with a checkout.
enum class DemoCatalog { lab, classics };

/// Throws UsageError.
DemoCatalog parse_catalog(const std::string& text);

/// A line of a process's log, without its time. Views point into the line.
struct LogLine {
    std::string_view level; ///< "info"
    std::string_view text;  ///< "elected leader group=catalog term=7"

    /// The value of a `key=value` without spaces; empty when there is none.
    std::string_view field(std::string_view key) const;
};
/// A line that bookstored did not write, such as a message of the C library, is all text.
LogLine parse_log_line(std::string_view line);

/// What is known about a process.
struct ProcessView {
    cluster::Role role = cluster::Role::catalog;
    unsigned id = 0;
    bool running = false;
    bool paused = false;
    bool ready = false;                           ///< it says that it can serve
    std::map<std::string, std::uint64_t> leads{}; ///< groups that it leads, and the terms
    std::uint64_t version = 0;                    ///< of a replica's data
    std::int64_t lease_ms = 0;                    ///< a frontend's: time left
    std::uint64_t cache_hits = 0, cache_misses = 0;

    std::string name() const { return std::string(to_string(role)) + "-" + std::to_string(id); }
};

/// Loop thread only. All data is in a temporary folder, which is removed in the end.
class Cluster {
public:
    struct Watchers {
        /// `process`: its number. `level`: as in a log.
        std::function<void(std::size_t process, std::string_view level, std::string_view text)> on_event;
        Network::Watcher on_message;
    };

    /// Process N listens on port `first_port` + N. `context` and `loop` outlive the cluster. Throws
    /// CommandFailed when a port is in use.
    Cluster(Context& context, boost::asio::io_context& loop, Layout layout, DemoCatalog catalog,
            std::uint16_t first_port, Watchers watchers);
    ~Cluster();

    /// Starts every process. `tasks` then watch them until stop().
    void start(TaskGroup& tasks);
    /// Until a process of each role can serve, or somebody interrupts it. Throws CommandFailed when that
    /// takes too long.
    boost::asio::awaitable<void> wait_until_open();
    /// Writes a backup into the temporary folder, so that the shop is one that `doctor` calls healthy. A
    /// failure is an event.
    boost::asio::awaitable<void> back_up();
    /// Ends every process.
    boost::asio::awaitable<void> stop();

    /// The words of a person: "kill catalog-1". Throws UsageError, which says what is allowed.
    void execute(std::span<const std::string> words);

    const std::vector<ProcessView>& processes() const { return views_; }
    const Network& network() const { return network_; }
    /// The frontends, as customers reach them.
    std::vector<net::Endpoint> frontends() const;
    /// Where a process listens.
    net::Endpoint address(std::size_t process) const { return network_.address(process, process); }

private:
    class Child;
    struct Running {
        std::shared_ptr<Child> child; ///< null: it does not run
        bool end_expected = false;    ///< somebody asked for it
        bool restarts = false;        ///< starts again as soon as it has ended
    };
    struct Word;
    static std::span<const Word> words();

    void write_files(DemoCatalog catalog);
    void write_checkout(std::ostream& config) const;
    std::filesystem::path config_file() const { return folder_ / "bookstored.conf"; }
    bool can_sell() const;
    void start(std::size_t process);
    void on_line(std::size_t process, const std::string& line);
    std::string with_names(std::string text) const;
    void on_end(std::size_t process, const std::string& how);
    boost::asio::awaitable<void> watch(std::size_t process);
    boost::asio::awaitable<void> read_status(std::size_t process);

    std::size_t find(const std::string& name) const;
    void require_running(std::size_t process) const;
    void kill(std::size_t process);
    void restart(std::size_t process);
    void pause(std::size_t process);
    void resume(std::size_t process);
    void disconnect(std::size_t process);
    void slow(std::size_t process);

    Context& context_;
    boost::asio::io_context& loop_;
    Watchers watchers_;
    Network network_;
    std::filesystem::path program_, folder_;
    std::vector<ProcessView> views_;
    std::vector<Running> running_;
    std::unique_ptr<StandInServer> stripe_; ///< null without a checkout
    bool stopping_ = false;
};

} // namespace bookstore::ctl::demo
