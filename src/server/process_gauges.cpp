#include "server/process_gauges.hpp"

#include <algorithm>
#include <filesystem>
#include <string>

#include <sys/stat.h>

#include <prometheus/gauge.h>

#include <bookstore/storage/corruption.hpp>

#include "replication/disk_monitor.hpp"

namespace bookstore::roles {
namespace {

constexpr base::Duration gauge_interval = base::milliseconds(500);

class ProcessGauges final : public Node {
public:
    ProcessGauges(const NodeContext& context, const Node& own)
        : context_(context),
          own_(own),
          ready_(context.metrics.gauge("bookstored_ready", "1 while this process can serve, as /readyz says",
                                       {{"role", std::string(to_string(context.config.role))}})) {}

    std::vector<http::Route> routes() override { return {}; }
    Readiness readiness() const override { return own_.readiness(); }

    /// The work begins in the loop, when the other nodes have loaded their disks.
    void start() override {
        timer_ = context_.scheduler.after({}, [this] {
            show_kept_damage("catalog");
            show_kept_damage("order");
            show_readiness();
        });
    }
    boost::asio::awaitable<void> stop(base::TimePoint /*deadline*/) override {
        timer_.reset();
        ready_.Set(0);
        co_return;
    }

private:
    void show_readiness() {
        ready_.Set(readiness().ready ? 1 : 0);
        timer_ = context_.scheduler.after(gauge_interval, [this] { show_readiness(); });
    }

    /// A start renames damaged files and keeps them. The time of that change outlasts further restarts.
    void show_kept_damage(const std::string& group) const {
        const std::filesystem::path folder = context_.config.data_dir / group;
        std::error_code ignored;
        if (!std::filesystem::is_directory(folder, ignored)) return;
        prometheus::Gauge& found_at = replication::damage_time_gauge(context_.metrics, group);
        for (const char* file : {"log", "state.db"}) {
            const auto copy = storage::corrupt_copy_of(folder / file);
            struct stat status{};
            if (copy && ::stat(copy->c_str(), &status) == 0)
                found_at.Set(std::max(found_at.Value(), static_cast<double>(status.st_ctim.tv_sec)));
        }
    }

    NodeContext context_;
    const Node& own_;
    prometheus::Gauge& ready_;
    std::unique_ptr<base::Timer> timer_;
};

} // namespace

std::unique_ptr<Node> make_process_gauges(const NodeContext& context, const Node& own) {
    return std::make_unique<ProcessGauges>(context, own);
}

} // namespace bookstore::roles
