#include <bookstore/platform/base/log.hpp>

#include <array>
#include <regex>
#include <stdexcept>

#include <catch2/catch.hpp>

#include "support/captured_stderr.hpp"

namespace log_test {

using namespace bookstore::base;
using bookstore::test::CapturedStderr;

TEST_CASE("a line has time, level, name, message and fields", "[base][log]") {
    CapturedStderr captured;
    log::start("catalog-0", log::Level::info);
    log::info("elected leader", {{"term", 7}, {"votes", 2u}, {"lease", true}, {"peer", "catalog-1"}});
    const std::string line = captured.text();
    const std::regex shape(R"(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z info  catalog-0: )"
                           R"(elected leader term=7 votes=2 lease=true peer=catalog-1\n)");
    INFO(line);
    CHECK(std::regex_match(line, shape));
}

TEST_CASE("values with special characters are quoted and escaped", "[base][log]") {
    CapturedStderr captured;
    log::start("test", log::Level::info);
    log::info("one\nline",
              {{"title", "RPCs for \"Dummies\""}, {"path", "a\\b"}, {"text", "x\ny\x01"}, {"none", ""}});
    CHECK_THAT(
        captured.text(),
        Catch::EndsWith(R"(test: one\nline title="RPCs for \"Dummies\"" path="a\\b" text="x\ny\x01" none="")"
                        "\n"));
}

TEST_CASE("no control character and no invalid byte reaches the log", "[base][log]") {
    CapturedStderr captured;
    log::start("test", log::Level::info);
    log::info("\u009b",
              {{"topic", "Ü\u009b2J"}, {"bytes", "\x9b\xc2"}, {"line", "\u2028"}, {"plain", "Łódź"}});
    CHECK_THAT(
        captured.text(),
        Catch::EndsWith(R"(\xc2\x9b topic="Ü\xc2\x9b2J" bytes="\x9b\xc2" line="\xe2\x80\xa8" plain=Łódź)"
                        "\n"));
}

TEST_CASE("lines that nobody reads wait, and beyond the limit they are counted", "[base][log]") {
    constexpr std::size_t line_bytes = 2'000, lines = 3 * log::backlog_bytes_max / line_bytes;
    const CapturedStderr restores;
    std::array<int, 2> ends{};
    REQUIRE(::pipe(ends.data()) == 0);
    ::dup2(ends[1], STDERR_FILENO);
    log::start("test", log::Level::info);
    const std::string message(line_bytes, 'x');
    for (std::size_t line = 0; line < lines; ++line)
        log::info(message, {{"number", line}});

    // Each line arrives in order, or a notice of dropped lines in its place counts it.
    std::FILE* reader = ::fdopen(ends[0], "r");
    std::array<char, 2 * line_bytes> text{};
    std::size_t next = 0, dropped = 0, misplaced = 0;
    while (next < lines && std::fgets(text.data(), static_cast<int>(text.size()), reader) != nullptr) {
        const std::string line = text.data();
        const std::size_t number = std::stoul(line.substr(line.rfind('=') + 1));
        if (line.find("warning test: dropped log lines") != std::string::npos) {
            dropped += number;
            next += number;
        } else if (number != next++) {
            ++misplaced;
        }
    }
    CHECK(log::flush());
    CHECK(next == lines);
    CHECK(misplaced == 0);
    CHECK(dropped > 0);
    CHECK(dropped <= lines - log::backlog_bytes_max / (line_bytes + 100));
    CHECK(std::fclose(reader) == 0);
    ::close(ends[1]);
}

TEST_CASE("braces in a message are not format placeholders", "[base][log]") {
    CapturedStderr captured;
    log::start("test", log::Level::info);
    log::info("{} {0} %v", {{"json", "{\"a\":1}"}});
    CHECK_THAT(captured.text(), Catch::EndsWith("test: {} {0} %v json=\"{\\\"a\\\":1}\"\n"));
}

TEST_CASE("lines below the level are not written", "[base][log]") {
    CapturedStderr captured;
    log::start("test", log::Level::warning);
    CHECK_FALSE(log::enabled(log::Level::info));
    CHECK(log::enabled(log::Level::warning));
    log::debug("quiet");
    log::info("quiet");
    CHECK(captured.text().empty());
    log::start("test", log::Level::off);
    log::error("quiet");
    CHECK(captured.text().empty());
    CHECK_FALSE(log::enabled(log::Level::off));
}

TEST_CASE("under the journal a line carries its priority and no time", "[base][log]") {
    CapturedStderr captured;
    captured.pretend_journal();
    log::start("order-1", log::Level::debug);
    log::debug("a");
    log::info("b", {{"n", 1}});
    log::warning("c");
    log::error("d");
    CHECK(captured.text() == "<7>order-1: a\n<6>order-1: b n=1\n<4>order-1: c\n<3>order-1: d\n");
}

TEST_CASE("JOURNAL_STREAM is ignored when stderr is not the journal", "[base][log]") {
    CapturedStderr captured;
    ::setenv("JOURNAL_STREAM", "1:1", 1);
    log::start("order-1", log::Level::info);
    log::info("hello");
    CHECK_THAT(captured.text(), Catch::Contains("Z info  order-1: hello"));
}

TEST_CASE("an unknown level is refused with the list of levels", "[base][log]") {
    CHECK(log::parse_level("trace") == log::Level::trace);
    CHECK(log::parse_level("warning") == log::Level::warning);
    CHECK(log::parse_level("off") == log::Level::off);
    CHECK_THROWS_WITH(log::parse_level("verbose"),
                      "log level 'verbose': must be trace, debug, info, warning, error or off");
    CHECK_THROWS_AS(log::parse_level(""), std::invalid_argument);
}

TEST_CASE("a rate limit lets one line per period pass and counts the suppressed ones", "[base][log]") {
    LogLimit limit(seconds(1));
    const TimePoint start{seconds(3600)};
    CHECK(limit.pass(start) == 0);
    for (int n = 0; n < 500; ++n)
        CHECK(!limit.pass(start + milliseconds(n)));
    CHECK(limit.pass(start + seconds(1)) == 500);
    CHECK(!limit.pass(start + milliseconds(1'999)));
    CHECK(limit.pass(start + seconds(5)) == 1);
    CHECK(limit.pass(start + seconds(6)) == 0);
}

} // namespace log_test
