#pragma once
/// \file
/// The schedule and the text of the owner's mails about findings. Pure.
#include <bookstore/findings/findings.hpp>
#include <bookstore/outside/network.hpp>
#include <bookstore/papers/papers.hpp>

namespace bookstore::findings {

/// Call observe() several times a minute, and then mail what due() returns. A mail is due for a finding that
/// has outlasted the patience of its kind, again each day, when the last error has ended, and when all is
/// well.
class Alarm {
public:
    /// A finding that returns within this time is the same one. So a crash loop counts as a lasting fault.
    static constexpr base::Duration calm_min = std::chrono::minutes(2);
    /// The calm doubles with each mail after the end of a finding, so a fault that comes and goes causes few.
    static constexpr base::Duration calm_max = std::chrono::hours(4);
    static constexpr base::Duration mail_gap_min = std::chrono::minutes(2);
    static constexpr base::Duration retry_pause = std::chrono::seconds(30);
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
    void mailed(const std::vector<Finding>& mail, base::TimePoint now);
    /// The next mail has the findings of this one, even if they end meanwhile.
    void mail_failed(base::TimePoint now);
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
    std::optional<base::TimePoint> observed_at_;
    base::TimePoint mailed_at_{}, not_before_{}, calm_grew_at_{};
    base::Duration calm_ = calm_min;
    bool is_open_ = false, told_error_ = false;
    bool has_ended_ = false; ///< a mailed finding, since the last mail
};

/// The mail to `settings.alerts` with these findings, in the shop's language. `sender` names the process.
outside::Mail alarm_mail(const cluster::MailSettings& settings, const papers::Shop& shop,
                         const std::vector<Finding>& found, const std::string& sender, base::WallTime now);

} // namespace bookstore::findings
