#include <bookstore/services/findings/alarm.hpp>

#include <algorithm>
#include <sstream>

#include <boost/algorithm/string/join.hpp>

#include <bookstore/platform/base/hash.hpp>

#include "services/findings/rules.hpp"

namespace bookstore::findings {
namespace {

/// Limits the size of a mail.
constexpr std::size_t details_max = 40;
/// A finding with more patience may be part of a planned task, so it joins no mail early.
constexpr base::Duration joining_patience_max = std::chrono::minutes(3);

std::string key_of(const Finding& finding) {
    return std::string(to_string(finding.severity)) + " " + finding.code + " " +
           outside::to_one_line(finding.where);
}

bool is_error(const std::string& key) {
    return key.starts_with("error ");
}

/// A text of the section "office.findings", or else the English one, or else `fallback`.
std::string owners_text(const std::string& locale, const std::string& name,
                        const std::string& fallback = "") {
    for (const std::string& language : {locale.substr(0, locale.find('-')), std::string("en")})
        if (const auto texts = papers::languages().find(language); texts != papers::languages().end())
            if (const auto found = texts->second.find("office.findings." + name);
                found != texts->second.end())
                return found->second;
    return fallback;
}

/// The machine that a finding is about; empty if it names no process.
std::string host_of(const Finding& finding, const std::string& own_host) {
    const std::string& where = finding.where;
    const std::size_t start = where.find('(') + 1;
    const auto address = net::parse_endpoint(where.substr(start, where.find(')') - start));
    if (start == 0 || !address) return "";
    return net::is_loopback(*address) ? own_host : address->host;
}

/// Findings with one code share a paragraph. Sorts `found`: errors come first, and among them the causes.
boost::json::array paragraphs_about(std::vector<Finding>& found, const std::string& locale,
                                    const std::string& own_host) {
    std::ranges::stable_sort(found, {}, [](const Finding& one) {
        return std::tuple(one.severity,
                          std::ranges::find(all_kinds(), one.code, &Kind::code) - all_kinds().begin());
    });
    boost::json::array paragraphs;
    for (auto next = found.begin(); next != found.end();) {
        const Finding& first = *next;
        std::set<std::string> hosts;
        for (; next != found.end() && next->code == first.code; ++next)
            hosts.insert(host_of(*next, own_host));
        hosts.erase("");
        const std::string name = "codes." + first.code;
        paragraphs.push_back(boost::json::object{
            {"problem", owners_text(locale, name + ".problem", first.code)},
            {"hosts", boost::join(hosts, ", ")},
            {"remedy", owners_text(locale, name + ".remedy", owners_text(locale, "ask_operator"))}});
    }
    return paragraphs;
}

/// The values for the template.
boost::json::object letter_values(const papers::Shop& shop, AlarmReport report) {
    boost::json::object values{
        {"name", shop.name}, {"url", shop.url}, {"sender", report.sender + " (" + report.host + ")"}};
    values["has_ended"] = !report.ended.empty();
    values["ended"] = paragraphs_about(report.ended, shop.locale, report.host);
    if (report.found.empty()) return values;
    const boost::json::array paragraphs = paragraphs_about(report.found, shop.locale, report.host);
    const std::string effect(to_string(report.effect)), first = text(paragraphs.front(), "problem");
    const bool has_error = report.found.front().severity == Severity::error;
    values["title"] = has_error ? owners_text(shop.locale, "subjects." + effect, first) : first;
    values["since"] = base::to_iso8601(std::ranges::min(report.found, {}, &Finding::since).since);
    values["effect"] = owners_text(shop.locale, "effects." + effect);
    values["from_inside"] = report.effect == Effect::none;
    values["from_outside"] = report.effect == Effect::closed &&
                             std::ranges::count(report.found, "shop-unreachable", &Finding::code) > 0;
    values["paragraphs"] = paragraphs;
    boost::json::array& details = values["details"].emplace_array();
    for (const Finding& finding : report.found)
        if (details.size() < details_max) details.push_back(to_json(finding, report.effect));
    return values;
}

} // namespace

Alarm::Alarm(std::string_view memo) {
    std::istringstream lines{std::string(memo)};
    for (std::string key; std::getline(lines, key);) {
        tracked_[key].is_told = is_open_ = true;
        told_error_ = told_error_ || is_error(key);
    }
}

void Alarm::observe(std::vector<Finding> found, base::TimePoint now, base::WallTime wall) {
    if (!observed_at_) mailed_at_ = now;
    // Nothing is known about a time in which this process stood still.
    const base::Duration step =
        std::min<base::Duration>(now - observed_at_.value_or(now), Kind::usual_patience / 2);
    observed_at_ = now;
    if (now - calm_grew_at_ > reminder_interval) calm_ = calm_min;
    for (auto& [key, one] : tracked_) {
        one.is_present = false;
        one.absent_for += step;
    }
    for (Finding& finding : found) {
        Tracked& one = tracked_[key_of(finding)];
        if (one.is_present) continue;
        const bool is_new = one.finding.code.empty();
        finding.since = is_new ? wall : one.finding.since;
        one = {std::move(finding), true, one.is_told, is_new ? base::Duration() : one.present_for + step};
    }
    std::erase_if(tracked_, [&](const auto& one) {
        const bool is_over = one.second.absent_for >= (one.second.is_told ? calm_ : calm_min);
        if (is_over && one.second.is_told) has_ended_ = true;
        if (is_over && one.second.is_told && ended_.size() < details_max) ended_.insert(one.first);
        return is_over;
    });
}

std::optional<base::WallTime> Alarm::since(const Finding& finding) const {
    const auto one = tracked_.find(key_of(finding));
    if (one == tracked_.end() || one->second.finding.code.empty()) return std::nullopt;
    return one->second.finding.since;
}

std::vector<Finding> Alarm::lasting() const {
    std::vector<Finding> all;
    for (const auto& [key, one] : tracked_)
        if (one.has_lasted()) all.push_back(one.finding);
    return all;
}

std::optional<std::vector<Finding>> Alarm::due(base::TimePoint now) const {
    if (now < not_before_) return std::nullopt;
    std::vector<Finding> mail;
    bool has_news = false, any_told = false, any_error = false;
    for (const auto& [key, one] : tracked_) {
        any_told = any_told || one.is_told;
        any_error = any_error || (one.is_told && is_error(key));
        const Kind kind = kind_of(one.finding.code);
        if (!one.is_present || !kind.is_mailed) continue;
        has_news = has_news || (one.has_lasted() && !one.is_told);
        // One fault often has several findings. They go into one mail, although some are younger.
        if (one.is_told || one.has_lasted() || kind.patience <= joining_patience_max)
            mail.push_back(one.finding);
    }
    for (const Finding& finding : owed_)
        if (std::ranges::count(mail, key_of(finding), key_of) == 0) mail.push_back(finding);
    if (has_news || !owed_.empty()) return mail;
    if (!is_open_) return std::nullopt;
    if (!any_told) return mail.empty() ? std::optional(mail) : std::nullopt;
    const bool is_due = (told_error_ && !any_error) || now - mailed_at_ >= reminder_interval;
    return is_due && !mail.empty() ? std::optional(mail) : std::nullopt;
}

std::vector<Finding> Alarm::ended(const std::vector<Finding>& mail) const {
    std::vector<Finding> all;
    if (std::ranges::count(mail, Severity::error, &Finding::severity) > 0) return all;
    for (const std::string& key : ended_) {
        const std::size_t code = key.find(' ') + 1, place = key.find(' ', code) + 1;
        Finding one{key.substr(code, place - 1 - code), is_error(key) ? Severity::error : Severity::warning,
                    key.substr(place), "", ""};
        if (std::ranges::count(mail, one.code, &Finding::code) == 0) all.push_back(std::move(one));
    }
    return all;
}

void Alarm::mailed(const std::vector<Finding>& mail, base::TimePoint now) {
    for (const Finding& finding : ended(mail))
        ended_.erase(key_of(finding));
    retry_pause_ = retry_pause;
    for (const Finding& finding : mail)
        tracked_[key_of(finding)].is_told = true;
    told_error_ = std::ranges::any_of(
        tracked_, [](const auto& one) { return one.second.is_told && is_error(one.first); });
    is_open_ = !mail.empty();
    owed_.clear();
    if (std::exchange(has_ended_, false)) {
        calm_ = std::min(2 * calm_, calm_max);
        calm_grew_at_ = now;
    }
    mailed_at_ = now;
    not_before_ = now + mail_gap_min;
}

void Alarm::mail_failed(base::TimePoint now, bool is_refused) {
    owed_ = due(now).value_or(owed_);
    not_before_ = now + retry_pause_;
    if (is_refused) retry_pause_ = std::min(2 * retry_pause_, retry_pause_max);
}

void Alarm::hand_over() {
    if (told_error_) return;
    for (auto& [key, one] : tracked_)
        one.is_told = false;
    ended_.clear();
    is_open_ = false;
}

std::string Alarm::memo() const {
    std::string keys;
    for (const auto& [key, one] : tracked_)
        if (one.is_told) keys += key + "\n";
    for (const std::string& key : ended_)
        keys += key + "\n";
    return keys;
}

outside::Mail alarm_mail(const cluster::MailSettings& settings, const papers::Shop& shop, AlarmReport report,
                         base::WallTime now) {
    const std::string sender = report.sender + report.host;
    const boost::json::object values = letter_values(shop, std::move(report));
    const outside::Letter letter = papers::write_letter(shop, "mail_about_findings.txt", values);
    return outside::make_mail(
        {settings.from, shop.name, settings.alerts, "", now,
         std::to_string(static_cast<std::int64_t>(now)) + ".alarm." + std::to_string(base::hash64(sender))},
        letter);
}

} // namespace bookstore::findings
