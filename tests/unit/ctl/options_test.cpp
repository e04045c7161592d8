
#include <filesystem>
#include <fstream>
#include <map>

#include <unistd.h>

#include <catch2/catch.hpp>

#include "bookstorectl/options.hpp"

#include "unit/ctl/fake_shop.hpp"

namespace bookstore::ctl::options_test {
namespace {

Options parse(const std::vector<std::string>& arguments, const std::vector<std::string>& environment = {},
              const std::string& host_config = "/nonexistent") {
    std::vector<const char*> argv{"bookstorectl"};
    for (const std::string& argument : arguments)
        argv.push_back(argument.c_str());
    return parse_options(all_commands(), static_cast<int>(argv.size()), argv.data(), environment, "1.2.3",
                         host_config);
}

std::string complaint(const std::vector<std::string>& arguments,
                      const std::vector<std::string>& environment = {}) {
    try {
        parse(arguments, environment);
    } catch (const UsageError& e) {
        return e.what();
    }
    return "no complaint";
}

std::string addresses(const Options& options) {
    std::string all;
    for (const auto& endpoint : options.endpoints)
        all += (all.empty() ? "" : " ") + net::to_string(endpoint);
    return all;
}

TEST_CASE("a command, its arguments and its options, in any order", "[ctl][options]") {
    const Options options = parse({"--timeout", "2.5", "buy", "3x2", "--key=abc", "5", "--output=json"});
    CHECK(options.command == "buy");
    CHECK(options.arguments == std::vector<std::string>{"3x2", "5"});
    CHECK(options.setting("key") == "abc");
    CHECK(options.settings.size() == 1); // the general ones are not the command's
    CHECK(options.timeout == base::milliseconds(2'500));
    CHECK(options.output == Output::json);
}

TEST_CASE("a negative number is an argument", "[ctl][options]") {
    CHECK(parse({"restock", "3", "-2"}).arguments == std::vector<std::string>{"3", "-2"});
}

TEST_CASE("the endpoints come from the option, the file, the environment, or are the default",
          "[ctl][options]") {
    const auto file =
        std::filesystem::temp_directory_path() / ("bookstorectl-test-" + std::to_string(::getpid()));
    std::ofstream(file) << "[frontend]\nreplica = a.example:1\nreplica = b.example:2\n";
    const std::string config = "--config=" + file.string();
    const std::vector<std::string> environment{"PATH=/bin", "BOOKSTORECTL_ENDPOINTS=e.example:5, [::1]"};

    CHECK(addresses(parse({"status"})) == "127.0.0.1:3213");
    CHECK(addresses(parse({"status"}, {}, file)) == "a.example:1 b.example:2");
    CHECK(addresses(parse({"status"}, environment, file)) == "e.example:5 [::1]:3213");
    CHECK(parse({"status", "--endpoints=c.example:3"}, {}, file).config.empty()); // perhaps another shop
    CHECK(addresses(parse({"status"}, environment)) == "e.example:5 [::1]:3213");
    CHECK(addresses(parse({"status", config}, environment)) == "a.example:1 b.example:2");
    CHECK(addresses(parse({"status", config, "--endpoints=c.example:3"}, environment)) == "c.example:3");
    std::filesystem::remove(file);
}

TEST_CASE("secrets are sent only to addresses that the user has named", "[ctl][options]") {
    const TempFile secret("0123456789abcdef"),
        config("[cluster]\nsecret-file = " + secret.path() + "\n[frontend]\nreplica = a.example:1\n");
    std::filesystem::permissions(secret.path(), std::filesystem::perms::owner_read);
    const std::string admin = "--admin-secret-file=" + secret.path();
    CHECK_THAT(complaint({"price", "1", "2", admin}), Catch::Contains("is sent only to"));
    CHECK(parse({"price", "1", "2", admin, "--endpoints=a.example"}).admin_secret == "0123456789abcdef");
    CHECK(parse({"price", "1", "2", admin}, {}, config.path()).admin_secret == "0123456789abcdef");
    CHECK(read_cluster_secret(parse({"audit"}, {}, config.path())) == "0123456789abcdef");
    CHECK(read_cluster_secret(parse({"audit", "--endpoints=a.example"}, {}, config.path())).empty());

    FakeShop shop([](const http::Request&) { return http::text_response("{}"); });
    const Ran ran = at(shop.address(), {"audit", "--secret-file=" + secret.path()});
    CHECK(ran.status == 2);
    CHECK_THAT(ran.err, Catch::Contains("only to replicas that --config names"));
    CHECK(shop.requests().empty());
}

TEST_CASE("bad usage is named with what is allowed", "[ctl][options]") {
    CHECK(complaint({}) == "no command is given; see bookstorectl --help");
    CHECK(
        complaint({"lend"}) ==
        "'lend': not a command; allowed are search, lookup, buy, order, orders, counter, sell, paid, ready, "
        "ship, cancel, return, adjust, undo, settle, slip, receipt, invoice, statement, "
        "customer, erase, sales, payments, mails, till, gift-cards, import, export, set, price, "
        "unlist, restock, count, reorder, supplier-return, stock, margins, images, journal, setup, settings, "
        "staff, init, host, "
        "status, doctor, audit, member, backup, verify, restore, recover, upgrade, demo, simulate, bench, "
        "torture, check-history, stripe-stand-in, help");
    CHECK(complaint({"lookup"}) == "lookup: an argument is missing; usage: bookstorectl lookup ITEM");
    CHECK(complaint({"lookup", "1", "2"}) == "'2': one argument too many; usage: bookstorectl lookup ITEM");
    CHECK(complaint({"lookup", "1", "--limit=5"}) ==
          "--limit: not an option of lookup; see bookstorectl lookup --help");
    CHECK(complaint({"lookup", "1", "--output=xml"}) == "--output=xml: allowed is table or json");
    CHECK(complaint({"lookup", "1", "--timeout=0"}) == "--timeout=0: allowed is 0.001 to 86400 (seconds)");
    CHECK(complaint({"lookup", "1", "--timeout=soon"}) ==
          "--timeout=soon: allowed is 0.001 to 86400 (seconds)");
    CHECK(complaint({"buy", "1", "--key=a", "--key=b"}) == "--key=b: given twice; allowed is once");
    CHECK(complaint({"lookup", "1", "--endpoints=a:b"}) ==
          "--endpoints=a:b: allowed is HOST:PORT[,HOST:PORT]..., e.g. 127.0.0.1:3213");
    CHECK(complaint({"lookup", "1"}, {"BOOKSTORECTL_ENDPOINTS="}) ==
          "BOOKSTORECTL_ENDPOINTS=: allowed is HOST:PORT[,HOST:PORT]..., e.g. 127.0.0.1:3213");
    CHECK(complaint({"lookup", "1", "--config=/nonexistent"}) ==
          "--config=/nonexistent: cannot be read; allowed is a readable file");
    CHECK_THAT(complaint({"lookup", "1", "--admin-secret-file=/nonexistent"}),
               Catch::StartsWith("--admin-secret-file=/nonexistent: there is no such file"));
    CHECK_THAT(complaint({"lookup", "1", "--frob"}), Catch::Contains("--frob") && Catch::Contains("--help"));
}

TEST_CASE("TLS needs an authority; the key may be in the certificate's file", "[ctl][options]") {
    CHECK(parse({"status"}).tls == net::TlsFiles{});
    CHECK(parse({"status", "--cacert=ca"}).tls == net::TlsFiles{"", "", "ca"});
    CHECK(parse({"status", "--cacert=ca", "--cert=c", "--key=k"}).tls == net::TlsFiles{"c", "k", "ca"});
    const Options buying = parse({"buy", "1", "--cacert=ca", "--cert=c", "--key=k"});
    CHECK(buying.tls == net::TlsFiles{"c", "c", "ca"});
    CHECK(buying.setting("key") == "k"); // the purchase's
    CHECK(parse({"restock", "1", "2", "--cacert=ca", "--cert=c", "--key=k"}).tls.key == "k");
    CHECK(parse({"restock", "--file=f", "--key=k"}).setting("key") == "k");
    CHECK(complaint({"status", "--cert=c"}) ==
          "--cacert is missing: with --cert it says which servers to trust");
    CHECK(complaint({"status", "--cacert=ca", "--key=k"}) ==
          "--cert is missing: --key=k belongs to a certificate");
}

TEST_CASE("help is general, or a command's", "[ctl][options]") {
    const auto answer = [](const std::vector<std::string>& arguments) {
        try {
            parse(arguments);
        } catch (const Answered& answered) {
            return answered.text;
        }
        return std::string("none");
    };
    CHECK(answer({"--version"}) == "bookstorectl 1.2.3\n");
    CHECK_THAT(answer({"--help"}), Catch::Contains("  simulate ") && Catch::Contains("  --endpoints="));
    CHECK_THAT(answer({"buy", "--help"}),
               Catch::StartsWith("Usage: bookstorectl buy ITEM[xN]... [--key=K]\n") &&
                   Catch::Contains("  --key=K"));
    CHECK_THAT(answer({"--help"}), Catch::Contains("\nCommands to find and buy books\n  search ") &&
                                       Catch::Contains("\nCommands to protect its data\n  backup "));

    using Words = std::vector<std::string>;
    for (const Words& words :
         {Words{"help"}, {"-h"}, {"-?"}, {"help", "help"}, {"help", "--config=/nonexistent"}})
        CHECK(answer(words) == answer({"--help"}));
    for (const Words& words :
         {Words{"help", "backup"}, {"backup", "-h"}, {"-h", "backup"}, {"backup", "file", "-h"}})
        CHECK(answer(words) == answer({"backup", "--help"}));
    for (const Words& words : {Words{"version"}, {"-V"}})
        CHECK(answer(words) == answer({"--version"}));
    CHECK_THAT(complaint({"help", "lend"}), Catch::StartsWith("'lend': not a command"));
    CHECK(parse({"search", "help"}).arguments == Words{"help"});
    CHECK(parse({"search", "--", "-h"}).arguments == Words{"-h"});
    CHECK(parse({"search", "--query=-h"}).setting("query") == "-h");
}

TEST_CASE("options of one name take a value in all commands, or in none", "[ctl][options]") {
    std::map<std::string_view, bool> is_switch; // one parser reads the options of all commands
    for (const CommandGroup& group : all_commands())
        for (const Command* command : group.commands)
            for (const CommandOption& option : command->options) {
                INFO(command->name << " --" << option.name);
                CHECK(is_switch.emplace(option.name, option.placeholder.empty()).first->second ==
                      option.placeholder.empty());
            }
}

TEST_CASE("an option of another command is refused", "[ctl][options]") {
    CHECK_THAT(complaint({"import", "books.csv", "--format=csv"}),
               Catch::StartsWith("--format: not an option of import"));
}

TEST_CASE("words of a title in the place of a topic or an item get a hint at --query", "[ctl][options]") {
    FakeShop shop([](const http::Request&) { return http::json_response(R"({"books":[],"next":null})"); });
    for (const std::vector<std::string>& words : {std::vector<std::string>{"search", "dummies"},
                                                  {"search", "dummies", "--output=json"},
                                                  {"search", "for", "dummies"},
                                                  {"lookup", "dummies"},
                                                  {"buy", "dummies"}})
        CHECK_THAT(at(shop.address(), words).err, Catch::Contains("--query=WORDS"));
    CHECK(at(shop.address(), {"search", "--query=dummies"}).err.empty());
    CHECK(at(shop.address(), {"search"}).err.empty());
    CHECK_THAT(at(shop.address(), {"lookup", "0"}).err, !Catch::Contains("--query"));
}

TEST_CASE("whole numbers, with a sign if need be", "[ctl][options]") {
    CHECK(parse_integer("n", "+7", 0, 9) == 7);
    CHECK(parse_integer("n", "-7", -9, 9) == -7);
    CHECK_THROWS_WITH(parse_integer("n", "7x", 0, 9), "n '7x': allowed is a whole number from 0 to 9");
    CHECK_THROWS_AS(parse_integer("n", "", 0, 9), UsageError);
    CHECK_THROWS_AS(parse_integer("n", "10", 0, 9), UsageError);
    CHECK(parse_seconds("t", "0.25s") == base::milliseconds(250));
}

} // namespace
} // namespace bookstore::ctl::options_test
