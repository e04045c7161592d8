#pragma once
/// \file
/// The schedule and the text of the owner's mails about findings, and the look at the shop from outside.
#include <set>

#include <bookstore/services/findings/findings.hpp>
#include <bookstore/services/outside/network.hpp>
#include <bookstore/services/papers/papers.hpp>

namespace bookstore::findings {

/// Call observe() several times a minute, and then mail what due() returns. A mail is due for a finding that
/// has outlasted the patience of its kind, again each day, when the last error has ended, and when all is
/// well. Pure.
class Alarm {
public:
    /// A finding that returns within this time is the same one. So a crash loop counts as a lasting fault.
    static constexpr base::Duration calm_min = std::chrono::minutes(2);
    /// The calm doubles with each mail after the end of a finding, so a fault that comes and goes causes few.
    static constexpr base::Duration calm_max = std::chrono::hours(4);
    static constexpr base::Duration mail_gap_min = std::chrono::minutes(2);
    static constexpr base::Duration retry_pause = std::chrono::seconds(30);
    /// The pause doubles while the server refuses, because attempts may count against a quota.
    static constexpr base::Duration retry_pause_max = std::chrono::minutes(4);
    static constexpr base::Duration reminder_interval = std::chrono::hours(24);

    /// `memo`: from memo() before a restart.
    explicit Alarm(std::string_view memo = {});

    /// `found`: all findings of this moment.
    void observe(std::vector<Finding> found, base::TimePoint now, base::WallTime wall);
    /// When observe() first had the finding; nothing if it has not.
    std::optional<base::WallTime> since(const Finding& finding) const;
    /// The findings that have outlasted their patience, also those that are never mailed.
    std::vector<Finding> lasting() const;

    /// The findings for a mail that is due. An empty list says that all is well.
    std::optional<std::vector<Finding>> due(base::TimePoint now) const;
    /// The mailed findings whose end that mail reports; they have no texts. None while an error stands,
    /// which may hide them.
    std::vector<Finding> ended(const std::vector<Finding>& mail) const;
    void mailed(const std::vector<Finding>& mail, base::TimePoint now);
    /// The next mail has the findings of this one, even if they end meanwhile.
    void mail_failed(base::TimePoint now, bool is_refused);
    /// Whether the last mail had findings.
    bool is_open() const { return is_open_; }
    /// Forgets what was mailed, because another process reports to the owner now. An error stays until its
    /// end is mailed.
    void hand_over();
    /// The mailed findings, as a short text.
    std::string memo() const;

private:
    struct Tracked {
        Finding finding{};
        bool is_present = false, is_told = false;
        base::Duration present_for{}, absent_for{};

        bool has_lasted() const { return is_present && present_for >= kind_of(finding.code).patience; }
    };

    std::map<std::string, Tracked> tracked_; ///< by severity, code and place
    std::vector<Finding> owed_;              ///< of the mail that has failed
    std::set<std::string> ended_;            ///< mailed, unlike their end
    std::optional<base::TimePoint> observed_at_;
    base::TimePoint mailed_at_{}, not_before_{}, calm_grew_at_{};
    base::Duration calm_ = calm_min, retry_pause_ = retry_pause;
    bool is_open_ = false, told_error_ = false;
    bool has_ended_ = false; ///< a mailed finding, since the last mail
};

struct AlarmReport {
    std::vector<Finding> found, ended;
    Effect effect = Effect::unchecked; ///< at the time of sending
    std::string sender, host;          ///< the process, and the name of its machine
};
/// The mail to `settings.alerts`, in the shop's language.
outside::Mail alarm_mail(const cluster::MailSettings& settings, const papers::Shop& shop, AlarmReport report,
                         base::WallTime now);

struct Visit {
    static constexpr const char* remedy = "check the domain's DNS records, that firewalls let ports 80 and "
                                          "443 in, and that the proxy runs and passes /healthz on";

    Effect effect = Effect::unchecked;
    std::string failure{};   ///< empty: the shop has answered, or was not asked
    bool has_answer = false; ///< from the shop or another server
};
/// Asks the shop at its public address, as a customer would. Takes up to 24 s.
boost::asio::awaitable<Visit> visit_shop(outside::Network& network, std::string url, base::TimePoint now);

} // namespace bookstore::findings
