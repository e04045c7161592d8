#include <bookstore/cluster/secret_file.hpp>

#include <catch2/catch.hpp>

#include "unit/cluster/config_fixture.hpp"

namespace bookstore::cluster::secret_file_test {
namespace {

const std::string first = "0123456789abcdef", second = "ABCDEFGHIJ-._~+/=", third = "third-token-third";

std::string complaint_about(const std::string& content) {
    const TemporaryFile file(content);
    try {
        read_administrators(file.name());
    } catch (const std::invalid_argument& e) {
        return e.what();
    }
    return "none";
}

TEST_CASE("a secret file names its administrators", "[cluster][config]") {
    const TemporaryFile file("# Administrators\r\n\n  alice :  " + first + "  # since May\r\n" + second +
                             "\nAnna M\xc3\xbcller: " + third);
    CHECK(
        read_administrators(file.name()) ==
        std::vector<http::Administrator>{{"alice", first}, {"admin", second}, {"Anna M\xc3\xbcller", third}});
}

TEST_CASE("a wrong line of a secret file is named, and its token is not", "[cluster][config]") {
    using Catch::StartsWith;
    CHECK_THAT(complaint_about("alice: " + first + "\n\nbob: short\n"),
               StartsWith("line 3: the token is shorter than 16"));
    CHECK_THAT(complaint_about("bob:\n"), StartsWith("line 1: the token is shorter than 16"));
    CHECK_THAT(complaint_about(": " + first), StartsWith("line 1: there is no name"));
    CHECK_THAT(complaint_about("bob: " + std::string(513, 'x')),
               StartsWith("line 1: the token is longer than 512"));
    for (const std::string& wrong : {"bob " + first, "bob: " + first + " " + second, first + "\"",
                                     "bob: a: " + first, first + "\u200b" + first, first + "\xc3\xa4"}) {
        INFO(wrong);
        CHECK_THAT(complaint_about(wrong), StartsWith("line 1: allowed in a token are letters, digits and"));
    }
    CHECK_THAT(complaint_about(std::string(65, 'n') + ": " + first),
               StartsWith("line 1: a name has at most 64"));
    CHECK_THAT(complaint_about("b\tb: " + first), StartsWith("line 1: a name has at most 64"));
    CHECK(complaint_about("a: " + first + "\na: " + second) == "line 2: an earlier line has the name a, too");
    CHECK(complaint_about(first + "\nadmin: " + second) == "line 2: an earlier line has the name admin, too");
    CHECK(complaint_about("a: " + first + "\nb: " + first) == "line 2: an earlier line has the same token");
    CHECK_THAT(complaint_about("# nothing\n\n"), StartsWith("it holds no token"));
    CHECK_THAT(complaint_about(""), StartsWith("it holds no token"));
    CHECK(complaint_about(std::string(65'537, '\n')) == "it is longer than 65536 bytes");
}

TEST_CASE("a secret file may come from Notepad, PowerShell or a chat", "[cluster][config]") {
    for (const std::string& content :
         {"\ufeff" + first + "\r\n", "\ufeff# ours\r\n" + first, first + "\u00a0\n", "\"" + first + "\" \r\n",
          "alice:\u00a0“" + first + "”\u200b"}) {
        INFO(content);
        CHECK(read_secret(TemporaryFile(content).name()) == first);
    }
    CHECK(read_administrators(TemporaryFile("\ufeffalice: " + first).name()).at(0).name == "alice");
    CHECK_THAT(complaint_about("\xff\xfe" + first), Catch::Contains("UTF-16") && !Catch::Contains(first));
}

TEST_CASE("a hundred administrators are enough", "[cluster][config]") {
    std::string content;
    for (int i = 100; i < 200; ++i)
        content += std::to_string(i) + ": " + first + std::to_string(i) + "\n";
    CHECK(complaint_about(content) == "none");
    CHECK(complaint_about(content + third) == "line 101: allowed are 100 tokens");
}

TEST_CASE("a secret that every user can read or change is refused", "[cluster][config]") {
    using std::filesystem::perms;
    const TemporaryFile file(first);
    for (const auto allowed : {perms::owner_read, perms::owner_all | perms::group_read}) {
        std::filesystem::permissions(file.name(), allowed);
        CHECK(read_secret(file.name()) == first);
    }
    for (const auto refused : {perms::others_read, perms::others_write}) {
        std::filesystem::permissions(file.name(), perms::owner_read | refused);
        CHECK_THROWS_WITH(read_secret(file.name()), Catch::Contains("every user of this host"));
    }
}

TEST_CASE("a secret is the only token of its file", "[cluster][config]") {
    CHECK(read_secret(TemporaryFile(first).name()) == first);
    CHECK(read_secret(TemporaryFile("# of the cluster\n" + first + "\r\n").name()) == first);
    CHECK(read_secret(TemporaryFile("alice: " + first + "\n").name()) == first);
    CHECK_THROWS_WITH(read_secret(TemporaryFile("a: " + first + "\nb: " + second).name()),
                      Catch::StartsWith("it holds 2 tokens; "));
    CHECK_THROWS_WITH(read_secret("/nonexistent"), "there is no such file");
    CHECK_THROWS_WITH(read_secret("/tmp"), "it is not a file");
}

} // namespace
} // namespace bookstore::cluster::secret_file_test
