#include <sstream>

#include <catch2/catch.hpp>

#include <bookstore/cluster/config.hpp>

#include "cluster/config_sources.hpp"
#include "unit/cluster/config_fixture.hpp"

namespace bookstore::cluster::config_test {
namespace {

using base::milliseconds;

TEST_CASE("a configuration file is enough; all other keys have defaults", "[cluster][config]") {
    const TemporaryFile file(one_host);
    const Config config = read({"--role=order", "--id=1", "--config=" + file.name()});

    CHECK(config.name() == "order-1");
    CHECK(net::to_string(config.self()) == "127.0.0.1:3215");
    CHECK(config.of(Role::catalog).size() == 2);
    CHECK(config.data_dir == "/var/lib/bookstored/order-1");
    CHECK(config.file == file.name());
    CHECK_FALSE(config.first_start.has_value());
    CHECK(config.credentials.cluster.empty());
    CHECK(config.credentials.administrators.empty());
    CHECK_FALSE(config.check_only);
}

TEST_CASE("the table's defaults are those of the structures", "[cluster][config]") {
    const TemporaryFile file(one_host);
    const Config read_in = read({"--role=frontend", "--id=0", "--config=" + file.name()});
    const Config built_in;

    CHECK(read_in.log_level == built_in.log_level);
    CHECK(read_in.drain_time == built_in.drain_time);
    CHECK(read_in.timings.election == built_in.timings.election);
    CHECK(read_in.timings.peer_heartbeat == built_in.timings.peer_heartbeat);
    CHECK(read_in.timings.drift_margin == built_in.timings.drift_margin);
    CHECK(read_in.timings.lease == built_in.timings.lease);
    CHECK(read_in.timings.lease_renewal == built_in.timings.lease_renewal);
    CHECK(read_in.cache_bytes_max == built_in.cache_bytes_max);
    CHECK(read_in.cache_entries_max == built_in.cache_entries_max);
    CHECK(read_in.health.interval == built_in.health.interval);
    CHECK(read_in.health.timeout == built_in.health.timeout);
    CHECK(read_in.health.rise == built_in.health.rise);
    CHECK(read_in.health.fall == built_in.health.fall);
    CHECK(read_in.http.header_bytes_max == built_in.http.header_bytes_max);
    CHECK(read_in.http.body_bytes_max == built_in.http.body_bytes_max);
    CHECK(read_in.http.connections_max == built_in.http.connections_max);
    CHECK(read_in.http.pipelined_max == built_in.http.pipelined_max);
    CHECK(read_in.http.header_time == built_in.http.header_time);
    CHECK(read_in.http.body_time == built_in.http.body_time);
    CHECK(read_in.http.idle_time == built_in.http.idle_time);
    CHECK(read_in.http.request_time == built_in.http.request_time);
    CHECK(read_in.http.write_time == built_in.http.write_time);
    CHECK(read_in.storage.log_keep_bytes == built_in.storage.log_keep_bytes);
    CHECK(read_in.storage.checkpoint_bytes == built_in.storage.checkpoint_bytes);
    CHECK(read_in.storage.reserve_bytes == built_in.storage.reserve_bytes);
    CHECK(read_in.storage.scrub_bytes_per_second == built_in.storage.scrub_bytes_per_second);
    CHECK(read_in.storage.scrub_every == built_in.storage.scrub_every);
    CHECK(read_in.sale_retention == built_in.sale_retention);
    CHECK(read_in.settings.name == built_in.settings.name);
    CHECK(read_in.currency == built_in.currency);
    CHECK(read_in.settings.locale == built_in.settings.locale);
    CHECK(read_in.empty_catalog == built_in.empty_catalog);
    CHECK(read_in.public_office == built_in.public_office);
    CHECK(read_in.images_bytes_max == built_in.images_bytes_max);
    CHECK(read_in.upload_bytes_max == built_in.upload_bytes_max);
}

TEST_CASE("the command line wins over the environment, and that over the file", "[cluster][config]") {
    const TemporaryFile file(one_host + "[http]\nidle-ms = 1001\nwrite-ms = 1002\nbody-ms = 1003\n");
    const Config config =
        read({"--role=catalog", "--id=0", "--config", file.name(), "--http.idle-ms=3001"},
             {"BOOKSTORED_HTTP_IDLE_MS=2001", "BOOKSTORED_HTTP_WRITE_MS=2002", "PATH=/bin"});
    CHECK(config.http.idle_time == milliseconds(3001));
    CHECK(config.http.write_time == milliseconds(2002));
    CHECK(config.http.body_time == milliseconds(1003));
}

TEST_CASE("role, id and the file itself may come from the environment", "[cluster][config]") {
    const TemporaryFile file(one_host);
    const Config config = read({}, {"BOOKSTORED_CONFIG=" + file.name(), "BOOKSTORED_ROLE=catalog",
                                    "BOOKSTORED_ID=1", "BOOKSTORED_DATA_DIR=/tmp/there",
                                    "BOOKSTORED_FIRST_START=0", "BOOKSTORED_LOG_LEVEL=debug"});
    CHECK(config.name() == "catalog-1");
    CHECK(config.data_dir == "/tmp/there");
    CHECK(config.first_start == false);
    CHECK(config.log_level == base::log::Level::debug);
}

TEST_CASE("an instance is a role and an id", "[cluster][config]") {
    const TemporaryFile file(one_host);
    CHECK(read({"--instance=order-1", "--config=" + file.name()}).name() == "order-1");
    CHECK_THROWS_WITH(read({"--instance=order", "--config=" + file.name()}),
                      Catch::Contains("--instance=order: allowed is ROLE-N"));
    CHECK_THROWS_WITH(read({"--instance=order-x", "--config=" + file.name()}),
                      Catch::Contains("--instance=order-x"));
    CHECK_THROWS_WITH(read({"--instance=order-1", "--id=0", "--config=" + file.name()}),
                      Catch::Contains("given before"));
}

TEST_CASE("a source that lists replicas replaces the whole list", "[cluster][config]") {
    const TemporaryFile file(one_host);
    const Config config = read({"--role=order", "--id=2", "--config=" + file.name(),
                                "--order.replica=[::1]:1", "--order.replica=localhost:2, 127.0.0.9:3"},
                               {"BOOKSTORED_CATALOG_REPLICA=127.0.0.1:4,127.0.0.1:5,127.0.0.1:6"});
    CHECK(config.of(Role::catalog).size() == 3);
    REQUIRE(config.of(Role::order).size() == 3);
    CHECK(net::to_string(config.of(Role::order)[0]) == "[::1]:1");
    CHECK(net::to_string(config.self()) == "127.0.0.9:3");
}

TEST_CASE("units are applied", "[cluster][config]") {
    const TemporaryFile file(one_host);
    const Config config = read({"--role=catalog", "--id=0", "--config=" + file.name(), "--cache.size-mb=3",
                                "--storage.log-keep-mb=5", "--shop.sale-retention-hours=48"});
    CHECK(config.cache_bytes_max == 3u << 20);
    CHECK(config.storage.log_keep_bytes == 5u << 20);
    CHECK(config.sale_retention == std::chrono::hours(48));
}

TEST_CASE("with both secret files, other hosts may reach the process", "[cluster][config]") {
    const TemporaryFile secret("0123456789abcdef"), admin("alice: fedcba9876543210");
    const TemporaryFile file(one_host + "[cluster]\nsecret-file = " + secret.name() +
                             "\nadmin-secret-file = " + admin.name() + "\n");
    const Config config =
        read({"--role=frontend", "--id=0", "--config=" + file.name(), "--frontend.replica=books.example:80"});
    CHECK(net::to_string(config.self()) == "books.example:80");
    CHECK(config.credentials.cluster == "0123456789abcdef");
    CHECK(config.credentials.administrators ==
          std::vector<http::Administrator>{{"alice", "fedcba9876543210"}});
}

TEST_CASE("a process listens where its replica line says, or where --listen says", "[cluster][config]") {
    const TemporaryFile secret("0123456789abcdef"), admin("fedcba9876543210");
    const TemporaryFile file(one_host);
    const auto config = [&](std::vector<std::string> more) {
        more.insert(more.end(), {"--role=catalog", "--id=1", "--config=" + file.name(),
                                 "--cluster.secret-file=" + secret.name(),
                                 "--cluster.admin-secret-file=" + admin.name()});
        return read(more);
    };
    CHECK(net::to_string(config({}).listens_on()) == "127.0.0.1:3214");
    CHECK(net::to_string(config({"--listen=0.0.0.0"}).listens_on()) == "0.0.0.0:3214");
    CHECK(net::to_string(config({"--listen=::"}).listens_on()) == "[::]:3214");
    CHECK(net::to_string(config({"--listen=[::]:80"}).listens_on()) == "[::]:80");
    CHECK(net::to_string(config({"--listen=[::]:80"}).self()) == "127.0.0.1:3214"); // others use this
}

TEST_CASE("variables that container platforms set are no error", "[cluster][config]") {
    const TemporaryFile file(one_host);
    // Kubernetes for a service, Docker for a link, both named "bookstored".
    const std::vector<std::string> foreign{"BOOKSTORED_SERVICE_HOST=10.96.12.7",
                                           "BOOKSTORED_SERVICE_PORT=3213",
                                           "BOOKSTORED_PORT=tcp://10.96.12.7:3213",
                                           "BOOKSTORED_PORT_3213_TCP=tcp://10.96.12.7:3213",
                                           "BOOKSTORED_PORT_3213_TCP_PROTO=tcp",
                                           "BOOKSTORED_NAME=/web/bookstored",
                                           "BOOKSTORED_ENV_PATH=/bin"};
    CHECK(read({"--role=catalog", "--id=0", "--config=" + file.name()}, foreign).name() == "catalog-0");
    for (const std::string& variable : settings_of_environment(foreign).unknown)
        CHECK_THAT(variable, !Catch::Contains("did you mean"));
}

TEST_CASE("a misspelt variable is named with the key that was probably meant", "[cluster][config]") {
    const auto unknown =
        settings_of_environment({"BOOKSTORED_HTTP_IDEL_MS=secret", "BOOKSTORED_HEALTH_RIZE=1",
                                 "BOOKSTORED_PROCESS_LOG_LEVEL=debug"})
            .unknown;
    CHECK(unknown ==
          std::vector<std::string>{"BOOKSTORED_HTTP_IDEL_MS (did you mean BOOKSTORED_HTTP_IDLE_MS?)",
                                   "BOOKSTORED_HEALTH_RIZE (did you mean BOOKSTORED_HEALTH_RISE?)",
                                   "BOOKSTORED_PROCESS_LOG_LEVEL (did you mean BOOKSTORED_LOG_LEVEL?)"});
}

TEST_CASE("a file can be checked and shown without a role", "[cluster][config]") {
    const TemporaryFile file(one_host);
    CHECK(read({"--check-config", "--config=" + file.name()}).check_only);
    CHECK(read({"--print-config", "--config=" + file.name()}).print);
}

TEST_CASE("--print-config says where each value comes from, and can be read in again", "[cluster][config]") {
    const TemporaryFile file(one_host + "[health]\nfall = 4\n");
    std::ostringstream printed;
    read({"--role=order", "--id=1", "--config=" + file.name(), "--health.rise=3"},
         {"BOOKSTORED_HTTP_IDLE_MS=5000"}, &printed);
    const auto line_with = [&](const std::string& start) {
        std::istringstream lines(printed.str());
        for (std::string line; std::getline(lines, line);)
            if (line.starts_with(start))
                return line.substr(0, line.find(' ', start.size())) + line.substr(line.find(" # "));
        return "no line with " + start;
    };
    CHECK(line_with("role = ") == "role = order # command line");
    CHECK(line_with("fall = ") == "fall = 4 # " + file.name() + ":9");
    CHECK(line_with("rise = ") == "rise = 3 # command line");
    CHECK(line_with("idle-ms = ") == "idle-ms = 5000 # environment");
    CHECK(line_with("election-ms = ") == "election-ms = 300 # default");
    CHECK(line_with("replica = 127.0.0.1:3214") == "replica = 127.0.0.1:3214 # " + file.name() + ":3");
    CHECK(line_with("data-dir = ") == "data-dir = /var/lib/bookstored/order-1 # default");

    const TemporaryFile again(printed.str());
    const Config config = read({"--config=" + again.name()});
    CHECK(config.name() == "order-1");
    CHECK(config.health.fall == 4);
    CHECK(config.http.idle_time == milliseconds(5000));
}

TEST_CASE("--help and --version answer whatever else is asked", "[cluster][config]") {
    CHECK_THROWS_AS(read({"--help", "--role=catalog"}), HelpAsked);
    CHECK_THROWS_AS(read({"-h"}), HelpAsked);
    try {
        read({"--version"});
        FAIL("no answer");
    } catch (const HelpAsked& asked) {
        CHECK(asked.text == "bookstored 1.2.3\n");
    }
}

TEST_CASE("a client finds the replicas without having to read the rest", "[cluster][config]") {
    const TemporaryFile file(
        "[cluster]\nsecret-file = /nonexistent/secret\n[frontend]\nreplica = a.example:1\n"
        "replica = b.example:2\nget-buy = perhaps\n[order]\nreplica = a.example:3\n");
    const Config config = read_for_client(file.name());
    REQUIRE(config.of(Role::frontend).size() == 2);
    CHECK(net::to_string(config.of(Role::frontend)[1]) == "b.example:2");
    CHECK(config.of(Role::order).size() == 1);
    CHECK(config.secret_file == "/nonexistent/secret");
}

/// The one line that tells the operator what is wrong.
std::string complaint(std::vector<std::string> arguments, const std::vector<std::string>& environment = {}) {
    try {
        read(arguments, environment);
    } catch (const ConfigError& e) {
        return e.what();
    }
    return "no complaint";
}

/// Of an otherwise good configuration.
std::string complaint_with(std::vector<std::string> arguments,
                           const std::vector<std::string>& environment = {}) {
    static const TemporaryFile file(one_host);
    arguments.insert(arguments.begin(), {"--role=catalog", "--id=0", "--config=" + file.name()});
    return complaint(std::move(arguments), environment);
}

TEST_CASE("an error names the option, its value and the allowed values", "[cluster][config]") {
    CHECK(complaint_with({}) == "no complaint");
    CHECK(complaint_with({"--http.idle-ms=5"}) ==
          "--http.idle-ms=5: allowed is a whole number from 10 to 3600000 (ms)");
    CHECK(complaint_with({"--health.rise=-1"}) ==
          "--health.rise=-1: allowed is a whole number from 1 to 100");
    CHECK(complaint_with({"--health.rise=1.5"}) ==
          "--health.rise=1.5: allowed is a whole number from 1 to 100");
    CHECK(complaint_with({"--health.rise", ""}) == "--health.rise=: allowed is a whole number from 1 to 100");
    CHECK(complaint_with({"--health.rise=99999999999999999999"}) ==
          "--health.rise=99999999999999999999: allowed is a whole number from 1 to 100");
    CHECK(complaint_with({"--log-level=loud"}) ==
          "--log-level=loud: allowed is trace, debug, info, warning, error or off");
    CHECK(complaint_with({"--first-start=yes"}) == "--first-start=yes: allowed is 0 or 1");
    CHECK(complaint_with({}, {"BOOKSTORED_HEALTH_RISE=x"}) ==
          "BOOKSTORED_HEALTH_RISE=x: allowed is a whole number from 1 to 100");
    CHECK(complaint({"--role=baker"}) == "--role=baker: allowed is catalog, order or frontend");
}

TEST_CASE("allowed origins are written as browsers send them", "[cluster][config]") {
    const auto origins = [](const std::string& value) {
        static const TemporaryFile file(one_host);
        return read({"--role=catalog", "--id=0", "--config=" + file.name()},
                    {"BOOKSTORED_FRONTEND_ALLOWED_ORIGINS=" + value})
            .allowed_origins;
    };
    using Origins = std::vector<std::string>;
    CHECK(origins("") == Origins{});
    CHECK(origins("*") == Origins{"*"});
    CHECK(origins("https://a.example, *") == Origins{"*"});
    CHECK(origins("https://Shop.example:443, http://localhost:5173") ==
          Origins{"https://shop.example", "http://localhost:5173"});
    CHECK(origins("http://[::1]:80,https://a:80,capacitor://localhost") ==
          Origins{"http://[::1]", "https://a:80", "capacitor://localhost"});
    for (const std::string wrong : {"shop.example", "https://shop.example/", "https://", "://a", "http://a b",
                                    "http://*.example", "http://a,", "null"})
        CHECK_THAT(complaint_with({"--frontend.allowed-origins=" + wrong}),
                   Catch::Contains("allowed is * or at most 100 origins"));
    std::string many = "http://a";
    for (int n = 0; n < 100; ++n)
        many += ",http://a:" + std::to_string(n + 1);
    CHECK_THAT(complaint_with({"--frontend.allowed-origins=" + many}),
               Catch::Contains("at most 100 origins"));
}

TEST_CASE("origins of covers cannot add anything else to a content security policy", "[cluster][config]") {
    const TemporaryFile file(one_host +
                             "[frontend]\ncover-origins = https://Covers.example:443, http://a:81\n");
    CHECK(read({"--role=frontend", "--id=0", "--config=" + file.name()}).cover_origins ==
          std::vector<std::string>{"https://covers.example", "http://a:81"});
    std::string many = "http://a";
    for (int n = 0; n < 20; ++n)
        many += ",http://a:" + std::to_string(n + 1);
    for (const std::string& wrong :
         std::vector<std::string>{"*", "https://a;script-src", "https://a'", "data://a", "https://a/b",
                                  "https://" + std::string(100, 'a'), many})
        CHECK_THAT(complaint_with({"--frontend.cover-origins=" + wrong}),
                   Catch::Contains("at most 20 origins"));
}

TEST_CASE("a public back office needs an administrator", "[cluster][config]") {
    CHECK_THAT(complaint_with({"--frontend.public-office=yes"}),
               Catch::Contains("allowed is no without cluster.admin-secret-file"));
}

TEST_CASE("the shop's page has a name, a currency and a language", "[cluster][config]") {
    const TemporaryFile file(one_host +
                             "[shop]\nname = Bücher, Karten & Meer\ncurrency = EUR\nlocale = de-DE\n");
    const Config config = read({"--role=frontend", "--id=0", "--config=" + file.name()});
    CHECK(config.settings.name == "Bücher, Karten & Meer");
    CHECK(config.currency == "EUR");
    CHECK(config.settings.locale == "de-DE");
    for (const std::string wrong : {"name=\xff", "name=a\x1b[0m", "currency=€", "currency=EURO", "locale=d",
                                    "locale=de_DE", "locale=\"><script>"})
        CHECK_THAT(complaint_with({"--shop." + wrong}), Catch::Contains("allowed is a"));
    CHECK(complaint_with({"--shop.name=" + std::string(200, 'n')}) == "no complaint");
    CHECK_THAT(complaint_with({"--shop.name=" + std::string(201, 'n')}),
               Catch::Contains("at most 200 bytes"));
}

TEST_CASE("unsafe keys need their long value", "[cluster][config]") {
    for (const std::string key : {"no-cache", "no-invalidation"}) {
        for (const std::string value : {"1", "yes", "true"})
            CHECK(complaint_with({"--unsafe." + key + "=" + value}) ==
                  "--unsafe." + key + "=" + value + ": allowed is for-measurement-only");
        CHECK(complaint_with({"--unsafe." + key + "=for-measurement-only"}) == "no complaint");
    }
}

TEST_CASE("a value in the file is named with its line", "[cluster][config]") {
    const TemporaryFile file(one_host + "\n[health]\n# fall = 1\nfall = 0 # never\n");
    CHECK(complaint({"--role=order", "--id=0", "--config=" + file.name()}) ==
          file.name() + ":11: health.fall = 0: allowed is a whole number from 1 to 100");
}

TEST_CASE("an unknown key is an error in every source", "[cluster][config]") {
    const TemporaryFile key("[health]\nrize = 1\n"), section("[healthy]\nrise = 1\n"), bare("rise = 1\n");
    CHECK(complaint({"--config=" + key.name()}) ==
          key.name() +
              ":2: unknown key health.rize; allowed in [health]: interval-ms, timeout-ms, rise, fall");
    CHECK_THAT(complaint({"--config=" + section.name()}),
               Catch::StartsWith(section.name() +
                                 ":2: unknown key healthy.rise; allowed are the sections process, "));
    CHECK_THAT(complaint({"--config=" + bare.name()}),
               Catch::StartsWith(bare.name() + ":1: unknown key rise"));
    CHECK_THAT(complaint_with({"--health.rize=1"}),
               Catch::Contains("--health.rize=1") && Catch::Contains("--help"));
    CHECK_THAT(complaint_with({"--rol=order"}), Catch::Contains("--rol")); // nothing is guessed
    CHECK(complaint_with({"--%canonical_option%=1"}) ==
          "'--%canonical_option%=1': unknown option; allowed is what --help lists");
    CHECK(complaint_with({"catalog"}) == "'catalog': not an option; allowed is what --help lists");
}

TEST_CASE("a key given twice by one source is an error", "[cluster][config]") {
    const TemporaryFile file("[health]\nrise = 1\nrise = 2\n");
    CHECK(complaint({"--config=" + file.name()}) == file.name() + ":3: health.rise = 2: given before as " +
                                                        file.name() + ":2: health.rise = 1; allowed is once");
    CHECK(complaint_with({"--health.rise=1", "--health.rise=1"}) ==
          "--health.rise=1: given before as --health.rise=1; allowed is once");
    CHECK_THAT(complaint_with({"--config=/another"}), Catch::Contains("given before"));
}

TEST_CASE("a missing file and a file that is not INI are errors", "[cluster][config]") {
    const TemporaryFile file("[http]\nidle-ms %invalid_line%\n"); // Boost's own message about it never ends
    CHECK(complaint({"--config=" + file.name()}) ==
          file.name() + ":2: 'idle-ms %invalid_line%' is not a setting; allowed is INI: [section], key = "
                        "value, # comment");
    CHECK(complaint({"--config=/nonexistent/x.conf"}) ==
          "--config=/nonexistent/x.conf: cannot be read; allowed is a readable file");
    CHECK(complaint({"--config=/tmp"}) == "--config=/tmp: is a directory; allowed is a file");
    CHECK(complaint({"--config", ""}) == "--config=: allowed is the name of a file");
    const TemporaryFile empty("");
    CHECK_THAT(complaint({"--check-config", "--config=" + empty.name()}),
               Catch::StartsWith("catalog.replica: none is given"));
}

TEST_CASE("role and id are required", "[cluster][config]") {
    const TemporaryFile file(one_host);
    CHECK(complaint({"--id=0", "--config=" + file.name()}) ==
          "--role: not given; allowed is catalog, order or frontend; try: bookstored --role=frontend --id=0 "
          "--config='" +
              file.name() + "' --data-dir='frontend-0'");
    CHECK(complaint({"--role=order", "--config=" + file.name()}) ==
          "--id: not given; allowed is a whole number from 0 to 1000; try: bookstored --role=order --id=0 "
          "--config='" +
              file.name() + "' --data-dir='order-0'");
    CHECK(complaint({"--role=order", "--id=2", "--config=" + file.name()}) ==
          "--id=2: allowed is 0 to 1, for section [order] names 2 replicas");
}

TEST_CASE("a role alone is a part of the sample shop, with its data in the user's home",
          "[cluster][config]") {
    const auto sample = read({"--role=order"}, {"HOME=/home/a", "XDG_STATE_HOME=relative"});
    CHECK(sample.is_sample);
    CHECK(to_string(sample.self()) == "127.0.0.1:3212");
    CHECK(sample.data_dir == "/home/a/.local/state/bookstored/order-0");
    CHECK(read({"--role=catalog"}, {"HOME=/home/a", "XDG_STATE_HOME=/s"}).data_dir ==
          "/s/bookstored/catalog-0");
    CHECK_THAT(complaint({"--role=order"}),
               Catch::EndsWith("try: bookstored --role=order --data-dir=order-data"));
    CHECK_THAT(complaint({}), Catch::EndsWith("try: bookstored --role=frontend"));
    CHECK_THAT(complaint({"--role=order", "--order.replica=127.0.0.1:1"}),
               Catch::StartsWith("catalog.replica: none"));

    const TemporaryFile file(one_host);
    const auto configured = read({"--role=frontend", "--config=" + file.name()}, {"HOME=/home/a"});
    CHECK_FALSE(configured.is_sample);
    CHECK(configured.data_dir == "/var/lib/bookstored/frontend-0");
}

TEST_CASE("every replica needs its own address", "[cluster][config]") {
    const std::string allowed =
        "allowed is HOST:PORT, e.g. 127.0.0.1:3211, [::1]:3211 or books.example:3211; or retired";
    CHECK(complaint_with({"--order.replica=127.0.0.1"}) == "--order.replica=127.0.0.1: " + allowed);
    CHECK(complaint_with({"--order.replica=127.0.0.1:0"}) == "--order.replica=127.0.0.1:0: " + allowed);
    CHECK(complaint_with({"--order.replica=127.0.0.1:1,"}) == "--order.replica=127.0.0.1:1,: " + allowed);
    CHECK(complaint_with({"--order.replica=127.0.0.1:3211"}) ==
          "--order.replica=127.0.0.1:3211: 127.0.0.1:3211 is taken already by [catalog]; allowed is an "
          "address of "
          "its own for each replica");
}

TEST_CASE("a retired line keeps the ids of the others", "[cluster][config]") {
    const Config config =
        read({"--instance=frontend-1", "--catalog.replica=retired, 127.0.0.1:1, 127.0.0.1:2",
              "--order.replica=retired, retired, 127.0.0.1:3",
              "--frontend.replica=retired, 127.0.0.1:4, 127.0.0.1:5"});
    CHECK(config.ids(Role::catalog) == std::vector{1u, 2u});
    CHECK(config.addresses(Role::order) == std::vector<net::Endpoint>{{"127.0.0.1", 3}});
    CHECK(complaint_with({"--order.replica=retired"}) ==
          "--order.replica=retired: all are retired; allowed is one HOST:PORT or more");
}

TEST_CASE("the lines of a group, and those before a tie-breaker, are limited", "[cluster][config]") {
    std::string retired;
    for (std::size_t line = 1; line < group_lines_max; ++line)
        retired += "retired, ";
    CHECK(complaint_with({"--order.replica=" + retired + "127.0.0.1:1"}) == "no complaint");
    CHECK(complaint_with({"--order.replica=" + retired + "127.0.0.1:1, retired"}) ==
          "order.replica: too many lines; allowed are 128");
    CHECK(complaint_with({"--frontend.replica=" + retired + "127.0.0.1:1, 127.0.0.1:2"}) == "no complaint");
    CHECK(complaint_with({"--frontend.replica=" + retired + "retired, 127.0.0.1:1"}) ==
          "frontend.replica: too many lines; allowed are 128 up to the first that is not retired");
}

TEST_CASE("an address that other hosts can reach needs both secret files", "[cluster][config]") {
    const TemporaryFile secret("0123456789abcdef"), admin("alice: fedcba9876543210");
    const std::string with_secret = "--cluster.secret-file=" + secret.name(),
                      with_admin = "--cluster.admin-secret-file=" + admin.name();
    const std::string reachable = "--frontend.replica=0.0.0.0:3213";
    const std::string rest =
        ": not given, but other hosts can reach [frontend] 0.0.0.0:3213; name a file that holds a "
        "token, or listen on loopback only";
    CHECK(complaint_with({reachable}) == "cluster.secret-file and cluster.admin-secret-file" + rest);
    CHECK(complaint_with({reachable, with_secret}) == "cluster.admin-secret-file" + rest);
    CHECK(complaint_with({reachable, with_admin}) == "cluster.secret-file" + rest);
    CHECK_THAT(complaint_with({"--order.replica=books.example:3213", with_secret}),
               Catch::StartsWith("cluster.admin-secret-file"));
}

TEST_CASE("the public listener has local addresses and ports of its own", "[cluster][config]") {
    const TemporaryFile file(one_host);
    const Config config = read({"--role=frontend", "--id=0", "--config=" + file.name(),
                                "--frontend.public=127.0.0.1:8080, [::1]:8080"});
    REQUIRE(config.public_addresses.size() == 2);
    CHECK(net::to_string(config.public_addresses[1]) == "[::1]:8080");
    for (const std::string value : {"books.example:8080", "127.0.0.1", "127.0.0.1:0"})
        CHECK_THAT(complaint_with({"--frontend.public=" + value}),
                   Catch::StartsWith("--frontend.public=" + value + ": allowed is a local IP address"));
    CHECK_THAT(complaint_with({"--frontend.public=0.0.0.0:8080"}),
               Catch::Contains("other hosts can reach frontend.public = 0.0.0.0:8080"));
    CHECK_THAT(complaint({"--role=frontend", "--id=0", "--config=" + file.name(),
                          "--frontend.public=127.0.0.1:3213"}),
               Catch::Contains("port 3213 is that of the cluster's own listener"));
}

TEST_CASE("the public listener's certificate and key come together", "[cluster][config]") {
    const std::string cert = "--frontend.public-cert-file=c.pem", key = "--frontend.public-key-file=k.pem";
    CHECK_THAT(complaint_with({cert}), Catch::StartsWith("frontend.public-key-file: not given"));
    CHECK_THAT(complaint_with({key}), Catch::StartsWith("frontend.public-cert-file: not given"));
    CHECK_THAT(complaint_with({cert, key, "--frontend.public-tls=no"}),
               Catch::StartsWith("--frontend.public-tls=no: allowed is yes"));
}

TEST_CASE("a reload may rename the public certificate, but not remove it", "[cluster][config]") {
    const TemporaryFile file(one_host + "public-cert-file = a.pem\npublic-key-file = a.key\n");
    const char* const argv[] = {"bookstored", "--instance=frontend-0", "--config", file.name().c_str()};
    ConfigReader reader;
    const Config running = reader.read(4, argv, {});
    std::ofstream(file.name()) << one_host << "public-cert-file = b.pem\npublic-key-file = b.key\n";
    CHECK(reader.reread(running).public_cert_file == "b.pem");
    CHECK(reader.reread(running).public_key_file == "b.key");
    std::ofstream(file.name()) << one_host;
    CHECK_THROWS_WITH(reader.reread(running), Catch::Contains("added or removed; restart"));
}

TEST_CASE("an administrator's token must differ from the cluster's", "[cluster][config]") {
    const TemporaryFile secret("0123456789abcdef"), admin("alice: 0123456789abcdef");
    const std::string option = "--cluster.admin-secret-file=" + admin.name();
    CHECK(complaint_with({"--cluster.secret-file=" + secret.name(), option}) ==
          option + ": the token of alice is the cluster's, too; allowed is a token of its own");
}

TEST_CASE("--listen is a local address, and needs the secret files when others can reach it",
          "[cluster][config]") {
    for (const std::string value : {"books.example:3211", "books.example", "127.0.0.1:0", "127.0.0.1:x"})
        CHECK_THAT(complaint_with({"--listen=" + value}),
                   Catch::StartsWith("--listen=" + value + ": allowed is a local IP address"));
    CHECK(complaint_with({"--listen=[::1]"}) == "no complaint");
    CHECK(complaint_with({"--listen=::1"}) == "no complaint");
    CHECK_THAT(complaint_with({"--listen=0.0.0.0"}),
               Catch::StartsWith("cluster.secret-file and cluster.admin-secret-file: not given, but other "
                                 "hosts can reach process.listen = 0.0.0.0"));
}

TEST_CASE("contradictory times are refused", "[cluster][config]") {
    CHECK(complaint_with({"--consensus.election-ms=100"}) ==
          "--consensus.election-ms=100: allowed is more than twice consensus.heartbeat-ms (100 ms)");
    CHECK(
        complaint_with({"--consensus.drift-margin-ms=300"}) ==
        "consensus.election-ms = 300 (the default): allowed is more than consensus.drift-margin-ms (300 ms)");
    CHECK(complaint_with({"--cache.lease-ms=250"}) ==
          "--cache.lease-ms=250: allowed is more than cache.lease-renewal-ms (250 ms)");
    CHECK(complaint_with({"--consensus.election-ms=1500"}) ==
          "http.request-ms = 3000 (the default): allowed is more than twice consensus.election-ms (3000 ms)");
    CHECK(complaint_with({"--http.request-ms=1030"}) ==
          "--http.request-ms=1030: allowed is more than cache.lease-ms "
          "and consensus.drift-margin-ms together (1030 ms)");
    CHECK(complaint_with({"--health.timeout-ms=1001"}) ==
          "--health.timeout-ms=1001: allowed is at most health.interval-ms (1000 ms)");
}

TEST_CASE("an unusable secret file is named with its option", "[cluster][config]") {
    CHECK(complaint_with({"--cluster.admin-secret-file=/nonexistent"}) ==
          "--cluster.admin-secret-file=/nonexistent: there is no such file");
    CHECK(complaint_with({"--cluster.secret-file=/tmp"}) == "--cluster.secret-file=/tmp: it is not a file");
}

} // namespace
} // namespace bookstore::cluster::config_test
