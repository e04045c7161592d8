// Configurations as editors, word processors and earlier releases leave them.
#include <sstream>

#include <catch2/catch.hpp>

#include <bookstore/cluster/config.hpp>

#include "unit/cluster/config_fixture.hpp"

namespace bookstore::cluster::config_text_test {
namespace {

using Catch::Contains;

Config checked(const std::string& content, std::vector<std::string> arguments = {},
               const std::vector<std::string>& environment = {}) {
    const TemporaryFile file(content);
    arguments.insert(arguments.end(), {"--check-config", "--config=" + file.name()});
    return read(arguments, environment);
}

Config with_shop(const std::string& line) {
    return checked(one_host + "[shop]\n" + line + "\n");
}

/// `one_host` with other line ends.
std::string ending_in(const std::string& line_end) {
    std::string content;
    for (const char c : "# ours\n" + one_host)
        content += c == '\n' ? line_end : std::string(1, c);
    return content;
}

TEST_CASE("a byte order mark and the line ends of any system change nothing", "[cluster][config]") {
    const auto expected = checked(one_host).replicas;
    for (const std::string& content :
         {"\ufeff" + one_host, "\ufeff" + ending_in("\r\n"), ending_in("\r"), ending_in("\u00a0\n\ufeff")}) {
        INFO(content);
        CHECK(checked(content).replicas == expected);
        CHECK(read_for_client(TemporaryFile(content).name()).replicas == expected);
    }
}

TEST_CASE("a file in UTF-16 is refused with the cause", "[cluster][config]") {
    std::string little, big;
    for (const char c : one_host) {
        little += {c, '\0'};
        big += {'\0', c};
    }
    for (const std::string& content : {"\xff\xfe" + little, "\xfe\xff" + big, little, big})
        CHECK_THROWS_WITH(checked(content), Contains("UTF-16") && Contains("save it as UTF-8"));
}

TEST_CASE("quotes around a whole value are not part of it", "[cluster][config]") {
    for (const std::string name : {"\"Harbour Books\"", "'Harbour Books' # it's ours", "“Harbour Books”",
                                   "„Harbour Books“", "«\u00a0Harbour Books\u00a0»"})
        CHECK(with_shop("name = " + name).settings.name == "Harbour Books");
    for (const std::string name :
         {"\"Pen\" and \"Ink\"", "'Tis Books", "Readers'", "12\" Records", "Books ❤️"})
        CHECK(with_shop("name = " + name + " # it's ours").settings.name == name);
    CHECK(with_shop("name = \"Books #1\" # ours").settings.name == "Books #1");
    CHECK(with_shop("name = '\"Books\"'").settings.name == "\"Books\"");
    CHECK(with_shop("name = ''").settings.name == "Bookshop");
    CHECK_THAT(with_shop("name = ''").warnings.at(0), Contains("the name is empty"));
    CHECK(with_shop("remembered-mb = \"16\"").remembered_bytes_max == 16u << 20);
    for (const std::string list : {"\"[::1]:1, [::1]:2\"", "\"[::1]:1\", '[::1]:2'", "[::1]:1,\u00a0[::1]:2"})
        CHECK(checked(one_host + "public = " + list).public_addresses.size() == 2);
}

TEST_CASE("--print-config quotes what would be read differently", "[cluster][config]") {
    for (const std::string name : {"Books #1", "\"Books\"", "It's \"#1\""}) {
        std::ostringstream printed;
        print(with_shop("name = «" + name + "»"), printed);
        CHECK(checked(printed.str()).settings.name == name);
    }
}

TEST_CASE("invisible characters around sections, keys and values are ignored", "[cluster][config]") {
    const std::string blank = GENERATE("\u00a0", "\u200b", "\u202f", "\u3000", "\u200e", "\ufeff", "\t");
    std::string content = one_host;
    for (const char* part : {"[", "health", "]", "\n", "rise", "=", "7", "# seven"})
        content.append(blank).append(part);
    CHECK(checked(content).health.rise == 7);
}

TEST_CASE("a message names the character that a reader would miss", "[cluster][config]") {
    CHECK_THROWS_WITH(with_shop("remembered–mb = 16"),
                      Contains("unknown key shop.remembered<U+2013 EN DASH>mb"));
    CHECK_THROWS_WITH(with_shop("na\u200bme = x"), Contains("shop.na<U+200B ZERO WIDTH SPACE>me"));
    CHECK_THROWS_WITH(with_shop("remembered-mb = 1\u00a0024"),
                      Contains("= 1<U+00A0 NO-BREAK SPACE>024: allowed"));
    CHECK_THROWS_WITH(with_shop("name ＝ x"), Contains("<U+FF1D FULLWIDTH EQUALS SIGN> x' is not a setting"));
    CHECK_THROWS_WITH(with_shop("name = B\xfc"
                                "cher"),
                      Contains("B<byte 0xFC, which is not UTF-8>cher"));
    CHECK_THROWS_WITH(checked(one_host, {"–-id=0"}), Contains("'<U+2013 EN DASH>-id=0': not an option"));
    CHECK_THROWS_WITH(checked(one_host, {"--log‑level=info"}), Contains("<U+2011 NON-BREAKING HYPHEN>"));
    CHECK_THROWS_WITH(checked(one_host, {"--cluster.secret-file=/bücher/a\u00a0b"}),
                      Contains("/bücher/a<U+00A0 NO-BREAK SPACE>b: there is no such file"));
}

TEST_CASE("variables and options are read like the file", "[cluster][config]") {
    const TemporaryFile file(one_host);
    // Docker's --env-file keeps quotes, and a shell keeps typographic ones and CR.
    const Config config =
        read({"--shop.locale=“de-DE”", "--instance=order-1\r"},
             {"\ufeffBOOKSTORED_CONFIG=\"" + file.name() + "\"\r", "BOOKSTORED_HEALTH_RISE=7\r",
              "BOOKSTORED_SHOP_NAME=\"Harbour Books\"", "BOOKSTORED_SHOP_CURRENCY=eur"});
    CHECK(config.name() == "order-1");
    CHECK(config.settings.locale == "de-DE");
    CHECK(config.health.rise == 7);
    CHECK(config.settings.name == "Harbour Books");
    CHECK(config.currency == "EUR");
}

TEST_CASE("a directory that has an invisible character in its name is still found", "[cluster][config]") {
    const TemporaryFile plain("");
    const std::string odd = plain.name() + "\u00a0",
                      content = one_host + "[process]\ndata-dir = " + odd + "\n";
    CHECK(checked(content).data_dir == plain.name());
    std::filesystem::create_directory(odd);
    CHECK(checked(content).data_dir == odd);
    std::filesystem::remove(odd);
}

TEST_CASE("a currency may be in lower case; an unknown one gets a warning", "[cluster][config]") {
    const Config dollars = with_shop("currency = usd"), pounds = with_shop("currency = UKP");
    CHECK(dollars.currency == "USD");
    CHECK(dollars.warnings.empty());
    CHECK(pounds.currency == "UKP");
    CHECK_THAT(pounds.warnings.at(0), Contains(":9: shop.currency = UKP: not a currency of ISO 4217") &&
                                          Catch::EndsWith("write GBP"));
    CHECK_THAT(with_shop("currency = QQQ").warnings.at(0), Contains("such as USD"));
}

TEST_CASE("a feature level below the floor is refused with its remedy", "[cluster][config]") {
    CHECK(checked(one_host, {"--consensus.feature-level-max=14"}).feature_level_max == 14);
    CHECK_THROWS_WITH(checked(one_host, {"--consensus.feature-level-max=13"}),
                      Contains("at least 14; remove the key"));
}

TEST_CASE("every key of release c3dabca but threads is accepted", "[cluster][config]") {
    const TemporaryFile secret("0123456789abcdef"), admin("fedcba9876543210");
    const Config config = checked(one_host + R"(
[process]
role = catalog
id = 0
data-dir = /var/lib/bookstored/catalog-0
first-start = 1
catalog-file = books.jsonl
log-level = info
drain-ms = 8000
[consensus]
election-ms = 300
heartbeat-ms = 50
drift-margin-ms = 30
[cache]
lease-ms = 1000
lease-renewal-ms = 250
size-mb = 64
entries = 100000
[health]
interval-ms = 1000
timeout-ms = 500
rise = 1
fall = 2
[http]
header-bytes = 8192
body-bytes = 65536
connections = 1024
pipelined = 64
header-ms = 10000
body-ms = 30000
idle-ms = 75000
request-ms = 3000
write-ms = 30000
[storage]
log-keep-mb = 64
checkpoint-mb = 16
reserve-mb = 64
scrub-kb-s = 1024
scrub-every-s = 86400
[shop]
sale-retention-hours = 24
[unsafe]
no-cache = for-measurement-only
no-invalidation = for-measurement-only
[cluster]
secret-file = )" + secret.name() +
                                  "\nadmin-secret-file = " + admin.name());
    CHECK(config.warnings.empty());
    CHECK(config.http.idle_time == base::seconds(75));
}

TEST_CASE("a comment that may be a part of its value gives a warning", "[cluster][config]") {
    for (const std::string name : {"Pier #9", "Pier # 9", "C# Books"})
        CHECK_THAT(with_shop("name = " + name).warnings.at(0),
                   Contains("shop.name") && Contains("in quotes"));
    for (const std::string name : {"\"Pier #9\"", "\"Pier\" #ours", "Pier # ours", "Pier ## ours"})
        CHECK(with_shop("name = " + name).warnings.empty());
}

} // namespace
} // namespace bookstore::cluster::config_text_test
