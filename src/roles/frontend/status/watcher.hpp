#pragma once
/// \file
/// Gathers the facts for the findings from all processes, and mails the owner (docs/operate/monitor.md).
#include <deque>

#include <bookstore/services/findings/alarm.hpp>

#include "roles/frontend/settings/settings_cache.hpp"
#include "roles/frontend/status/status.hpp"

namespace bookstore::roles::frontend {

/// Sends the mails of an Alarm. Thread: the loop. Outlives its loop's tasks.
class AlarmMailer {
public:
    AlarmMailer(const NodeContext& context, Memo memo);

    const bool can_mail;
    findings::Alarm alarm;

    /// Does nothing if no mail is due, or while another one is on its way. Reads `settings` before it waits.
    boost::asio::awaitable<void> send_due(const shop::Settings& settings, findings::Effect effect);
    /// Stores what `alarm` has mailed, if that has changed.
    void remember();
    bool is_failing() const;

private:
    NodeContext context_;
    Memo memo_; ///< `at_start` is the text that was kept last
    bool is_sending_ = false;
    prometheus::Gauge& open_;
    prometheus::Gauge& failing_;
};

/// Needs neither a lease nor a majority. Thread: the loop. References outlive this, and this its loop's
/// tasks.
class Watcher {
public:
    static constexpr base::Duration interval = base::seconds(15); ///< between two rounds that may mail
    static constexpr base::Duration call_time = base::seconds(3);
    /// Limits concurrent no-cache requests, because each of them calls every process.
    static constexpr std::size_t fresh_requests_max = 8;

    /// `status` returns GET /v1/status without its findings.
    Watcher(const NodeContext& context, cluster::HealthMonitor& monitor, const SettingsCache& settings,
            const FrontendMetrics& metrics, std::function<boost::json::object()> status, Memo memo);

    void start();
    void stop();

    /// GET /v1/status. Answers from the last poll, and starts a new one if that is stale. With Cache-Control:
    /// no-cache, it first polls all processes, so that `whole` and `missing` are current.
    Handling status_page(http::Request& request);
    /// GET /v1/findings.
    Handling answer(http::Request& request);
    /// Lets the watcher see how the checkouts of `route` end.
    void count_checkouts(http::Route& route);
    /// Whether another frontend has reported that the shop has retired this one.
    bool is_retired() const { return is_retired_; }

private:
    void follow_members();
    void note_change(const cluster::ReplicaView& replica);
    boost::asio::awaitable<findings::Process> report_of(std::string name, net::Endpoint endpoint,
                                                        base::Duration time);
    boost::asio::awaitable<findings::Facts> fresh_facts();
    boost::asio::awaitable<void> ask(std::string name, net::Endpoint endpoint);
    void ask_all();
    boost::asio::awaitable<void> wait_for_answers();
    std::vector<findings::Finding> examine(boost::json::object status);
    boost::json::array shown_findings(boost::json::object status);

    void schedule_round();
    boost::asio::awaitable<void> round();
    void note_restarts();
    void count_recent_events();
    void show_lasting();
    bool is_responsible();
    boost::asio::awaitable<void> ping(bool sells);

    NodeContext context_;
    cluster::HealthMonitor& monitor_;
    const SettingsCache& settings_;
    const FrontendMetrics& metrics_;
    const std::function<boost::json::object()> status_;
    AlarmMailer mailer_;
    findings::Facts facts_;
    base::TimePoint outage_remembered_until_{};

    std::unique_ptr<base::Timer> timer_;
    bool is_stopped_ = false, is_retired_ = false;
    std::size_t calls_ = 0;                   ///< that are pending
    std::vector<net::Promise<bool>> waiters_; ///< for their end
    base::TimePoint ask_again_at_{};
    std::size_t fresh_requests_ = 0;
    base::TimePoint relieved_until_{}; ///< a frontend with a lower id has mailed lately, or would have

    unsigned rounds_until_ping_ = 0;

    struct Sales : SalesCount {
        double served = 0, refused = 0; ///< neither has the customers' own mistakes
    };
    Sales checkouts_;
    std::deque<Sales> sales_; ///< of the last rounds
    struct Starts {
        double last = 0;
        std::deque<base::TimePoint> seen_at;
    };
    std::map<std::string, Starts> starts_; ///< by process
    std::vector<prometheus::Gauge*> raised_;
};

} // namespace bookstore::roles::frontend
