#include <bookstore/services/findings/alarm.hpp>

#include "unit/findings/healthy.hpp"

#include "support/mail_text.hpp"

namespace bookstore::findings::alarm_test {
namespace {

using namespace healthy;
using healthy::findings, healthy::shop;

using std::chrono::minutes, std::chrono::hours;

Finding found(const std::string& code, const std::string& where = "shop",
              Severity severity = Severity::error) {
    return {code, severity, where, "its problem", "its remedy"};
}

/// Observes every 15 s, and notes each mail as "SECONDS: CODE...".
struct Owner {
    Alarm alarm{};
    base::TimePoint time{};
    Texts mails{}, ends{};
    bool has_mail_server = true;

    void pass(base::Duration how_long, const std::vector<Finding>& all = {}) {
        for (const base::TimePoint end = time + how_long; time < end; time += base::seconds(15)) {
            const auto seconds = time.time_since_epoch() / base::seconds(1);
            alarm.observe(all, time, base::WallTime{1'800'000'000'000 + seconds * 1'000});
            const auto mail = alarm.due(time);
            if (mail && !has_mail_server) alarm.mail_failed(time, false);
            if (!mail || !has_mail_server) continue;
            std::string& note = mails.emplace_back(std::to_string(seconds) + ":");
            for (const Finding& finding : *mail)
                note += " " + finding.code;
            for (const Finding& finding : alarm.ended(*mail))
                ends.push_back(finding.code + " at " + finding.where);
            alarm.mailed(*mail, time);
        }
    }
};

TEST_CASE("a finding is mailed after a minute, each day, and when it has ended", "[findings][alarm]") {
    Owner owner;
    owner.pass(hours(49), {found("replica-down")});
    owner.pass(hours(49));
    CHECK(owner.mails == Texts{"60: replica-down", "86460: replica-down", "172860: replica-down", "176505:"});
}

TEST_CASE("short faults of one process after another cause no mail", "[findings][alarm]") {
    Owner owner;
    for (const char* where : {"catalog-0", "catalog-1", "catalog-2", "order-0"})
        owner.pass(base::seconds(60), {found("replica-down", where), found("versions-differ")});
    owner.pass(hours(1));
    CHECK(owner.mails.empty());
}

TEST_CASE("a fault that comes and goes is mailed, but seldom", "[findings][alarm]") {
    const auto [on, off] = GENERATE(table<int, int>({{15, 15}, {75, 135}, {75, 900}}));
    const std::vector standing(GENERATE(0u, 1u), found("disk-low", "shop", Severity::warning));
    std::vector both = standing;
    both.push_back(found("replica-down"));
    Owner owner;
    while (owner.time < base::TimePoint(hours(24))) {
        owner.pass(base::seconds(on), both);
        owner.pass(base::seconds(off), standing);
    }
    CHECK(!owner.mails.empty());
    CHECK(owner.mails.size() <= 8);
}

TEST_CASE("the findings of one fault share a mail, and a second fault gets its own", "[findings][alarm]") {
    Owner owner;
    owner.pass(base::seconds(30), {found("replica-down")});
    owner.pass(base::seconds(45), {found("replica-down"), found("order-no-leader")});
    owner.pass(minutes(9), {found("replica-down"), found("order-no-leader"), found("disk-full")});
    CHECK(owner.mails ==
          Texts{"60: order-no-leader replica-down", "180: disk-full order-no-leader replica-down"});
}

TEST_CASE("the owner hears that an error has ended, although a warning stays", "[findings][alarm]") {
    Owner owner;
    const Finding warning = found("disk-low", "shop", Severity::warning);
    owner.pass(minutes(5), {found("replica-down"), warning});
    owner.pass(hours(5), {warning});
    CHECK(owner.mails == Texts{"60: replica-down disk-low", "405: disk-low"});
    CHECK(owner.ends == Texts{"replica-down at shop"});
    owner.pass(hours(1));
    CHECK(owner.ends == Texts{"replica-down at shop", "disk-low at shop"});
}

TEST_CASE("a restart neither repeats a mail nor loses the last one", "[findings][alarm]") {
    Owner owner;
    owner.pass(minutes(5), {found("shop-closed")});
    owner.alarm = Alarm(owner.alarm.memo());
    owner.pass(minutes(5), {found("shop-closed")});
    owner.alarm = Alarm(owner.alarm.memo());
    owner.pass(minutes(5));
    CHECK(owner.mails == Texts{"60: shop-closed", "720:"});
    CHECK(owner.ends == Texts{"shop-closed at shop"});
    CHECK(owner.alarm.memo().empty());
}

TEST_CASE("a fault that ends while no mail can be sent is mailed afterwards", "[findings][alarm]") {
    Owner owner;
    owner.has_mail_server = false;
    owner.pass(minutes(2), {found("catalog-no-leader")});
    owner.pass(minutes(8));
    owner.has_mail_server = true;
    owner.pass(minutes(10));
    CHECK(owner.mails == Texts{"600: catalog-no-leader", "720:"});
}

TEST_CASE("a finding that an error may hide is not said to have ended", "[findings][alarm]") {
    Owner owner;
    std::vector<Finding> full;
    for (int host = 0; full.size() < 50; ++host)
        full.push_back(found("disk-full", "shop-" + std::to_string(host)));
    owner.pass(minutes(5), full);
    owner.pass(hours(25), {found("replica-down")});
    CHECK(owner.ends.empty());
    owner.alarm = Alarm(owner.alarm.memo());
    owner.pass(hours(1));
    CHECK(owner.ends.size() == 40);
}

TEST_CASE("a mail server that refuses is asked less and less often", "[findings][alarm]") {
    Alarm alarm;
    std::vector<int> attempts;
    for (int second = 0; second < 900; second += 15) {
        const base::TimePoint time{base::seconds(second)};
        alarm.observe({found("mail-stuck")}, time, {});
        if (!alarm.due(time)) continue;
        attempts.push_back(second);
        alarm.mail_failed(time, true);
    }
    CHECK(attempts == std::vector{60, 90, 150, 270, 510, 750});
}

TEST_CASE("a shop that is not open yet is shown, but not mailed", "[findings][alarm]") {
    Owner owner;
    owner.pass(hours(30), {found("shop-not-open")});
    CHECK(owner.mails.empty());
    CHECK(owner.alarm.lasting().size() == 1);
}

TEST_CASE("every code and every effect has its text for the owner", "[findings][alarm]") {
    const papers::Texts& english = papers::languages().at("en");
    for (const Kind& kind : all_kinds()) {
        INFO(kind.code);
        CHECK(std::ranges::count(all_kinds(), kind.code, &Kind::code) == 1);
        CHECK(english.contains("office.findings.codes." + std::string(kind.code) + ".problem"));
    }
    for (int effect = 0; effect <= static_cast<int>(Effect::unchecked); ++effect)
        CHECK(english.contains("office.findings.effects." +
                               std::string(to_string(static_cast<Effect>(effect)))));
}

TEST_CASE("a mail has a limited number of details, and no text can add a header", "[findings][alarm]") {
    cluster::MailSettings settings;
    settings.from = "shop@shop.example";
    settings.alerts = "owner@shop.example";
    papers::Shop seller;
    seller.locale = "en";
    seller.name = "Books\r\nBcc: x@y.example";
    const std::string mail =
        alarm_mail(settings, seller,
                   {std::vector(100, found("replica-down")), {}, Effect::none, "frontend-0", "shop-1"}, {})
            .message;
    CHECK(mail.find("\nBcc:") == std::string::npos);
    const std::string text = outside::mail_text(mail);
    std::size_t details = 0;
    for (auto at = text.find("its remedy"); at != std::string::npos; at = text.find("its remedy", at + 1))
        ++details;
    CHECK(details == 40);
}

} // namespace
} // namespace bookstore::findings::alarm_test
