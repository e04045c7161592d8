// bookstorectl init: the files of a new shop, and the commands that install them.
#include <set>

#include <boost/asio/ip/host_name.hpp>

#include <bookstore/cluster/config.hpp>

#include "bookstorectl/hosts/safe_config.hpp"
#include "unit/ctl/fake_shop.hpp"

#include <catch2/catch.hpp>

namespace bookstore::ctl::init_test {
namespace {

namespace fs = std::filesystem;

/// A new working directory, until the end of the test.
class TemporaryFolder {
public:
    TemporaryFolder() {
        fs::create_directory(path_);
        fs::current_path(path_);
    }
    ~TemporaryFolder() {
        fs::current_path(before_);
        fs::remove_all(path_);
    }
    TemporaryFolder(const TemporaryFolder&) = delete;
    TemporaryFolder& operator=(const TemporaryFolder&) = delete;

private:
    fs::path before_ = fs::current_path();
    fs::path path_ = fs::temp_directory_path() / ("bookstorectl-init-" + base::Random::from_kernel().uuid());
};

Ran init(std::vector<std::string> hosts) {
    hosts.insert(hosts.begin(), "init");
    return at(nowhere, hosts);
}

std::string content_of(const fs::path& file) {
    std::ostringstream text;
    text << std::ifstream(file).rdbuf();
    return text.str();
}

/// How many catalogs, orders and frontends a shop on so many hosts has.
std::vector<std::size_t> layout(std::size_t hosts) {
    const TemporaryFolder folder;
    std::vector<std::string> names;
    for (std::size_t i = 0; i < hosts; ++i)
        names.push_back("h" + std::to_string(i));
    REQUIRE(init(names).status == 0);
    const auto config = cluster::read_for_client("bookstore/h0/bookstored.conf");
    std::vector<std::size_t> counts;
    for (const auto& replicas : config.replicas)
        counts.push_back(replicas.size());
    return counts;
}

TEST_CASE("init writes a configuration that bookstored accepts, with secrets of its own", "[ctl][init]") {
    const TemporaryFolder folder;
    const Ran ran = init({"--no-tls", "shop-1", "10.0.0.2", "fd00::3"});
    REQUIRE(ran.status == 0);
    CHECK_THAT(ran.out, Catch::Contains("\n    scp bookstore/shop-1/* root@shop-1:/etc/bookstored/\n"
                                        "    ssh root@shop-1 'systemctl enable --now bookstored@catalog-0 "
                                        "bookstored@order-0 bookstored@frontend-0 && sync -f /etc'\n"));
    CHECK_THAT(ran.out, Catch::Contains("scp bookstore/fd00::3/* root@[fd00::3]:/etc/bookstored/\n"));

    const std::vector<std::string> arguments{"bookstored", "--instance=catalog-2",
                                             "--config=bookstore/shop-1/bookstored.conf",
                                             "--cluster.secret-file=bookstore/shop-1/secret",
                                             "--cluster.admin-secret-file=bookstore/shop-1/admin-secret"};
    std::vector<const char*> argv;
    for (const std::string& argument : arguments)
        argv.push_back(argument.c_str());
    const auto config = cluster::ConfigReader().read(static_cast<int>(argv.size()), argv.data(), {});
    CHECK(net::to_string(config.self()) == "[fd00::3]:3211");
    CHECK(config.credentials.cluster.size() == 64);

    for (const char* file : {"bookstored.conf", "secret", "admin-secret"}) {
        CHECK(content_of(fs::path("bookstore/shop-1") / file) ==
              content_of(fs::path("bookstore/10.0.0.2") / file));
        const auto others =
            fs::status(fs::path("bookstore/shop-1") / file).permissions() & fs::perms::others_all;
        CHECK((others == fs::perms::none) == (std::string(file) != "bookstored.conf"));
    }
    CHECK((fs::status("bookstore").permissions() & (fs::perms::group_all | fs::perms::others_all)) ==
          fs::perms::none);

    const Ran again = init({"shop-1"});
    CHECK(again.status == 1);
    CHECK_THAT(again.err, Catch::Contains("exists already"));
    CHECK(fs::exists("bookstore/10.0.0.2/secret"));
}

TEST_CASE("init creates certificates that the hosts accept from each other", "[ctl][init]") {
    const TemporaryFolder folder;
    const Ran ran = init({"shop-1", "10.0.0.2"});
    REQUIRE(ran.status == 0);
    const auto config = cluster::read_for_client("bookstore/shop-1/bookstored.conf");
    CHECK(config.tls ==
          net::TlsFiles{"/etc/bookstored/cert.pem", "/etc/bookstored/key.pem", "/etc/bookstored/ca.pem"});
    const auto files_of = [](const fs::path& host) {
        return net::TlsFiles{host / "cert.pem", host / "key.pem", host / "ca.pem"};
    };
    const fs::path first = "bookstore/shop-1", second = "bookstore/10.0.0.2";
    const net::Tls before(files_of(first)); // throws unless the authority has signed them
    CHECK(content_of(first / "ca.pem") == content_of(second / "ca.pem"));
    CHECK(content_of(second / "ca-key.pem") == content_of("bookstore/ca-key.pem"));

    REQUIRE(init({"--renew", "shop-1", "shop-3"}).status == 0);
    CHECK(before.outdated());
    CHECK_NOTHROW(net::Tls(files_of("bookstore/shop-3")));
    CHECK(content_of("bookstore/shop-3/ca.pem") == content_of(second / "ca.pem"));
}

TEST_CASE("init refuses a host that has a shop", "[ctl][init]") {
    const TemporaryFolder folder;
    const auto init_beside = [](const std::string& config, const std::string& host) {
        return bookstorectl({"--config=" + config + "/bookstored.conf", "init", "--tls", host});
    };
    for (const std::string host : {"shop-1", "localhost"}) {
        REQUIRE(init({"--no-tls", host}).status == 0); // a TLS shop's files would be in /etc
        fs::rename("bookstore/" + host, host);
        fs::remove_all("bookstore");
    }
    CHECK_THAT(init_beside("shop-1", "SHOP-1").err,
               Catch::Contains("has a shop already") && Catch::Contains("host tls"));
    CHECK(init_beside("localhost", boost::asio::ip::host_name()).status == 1);
    CHECK_FALSE(fs::exists("bookstore"));
    CHECK(init_beside("shop-1", "shop-2").status == 0);
}

TEST_CASE("init --renew needs the authority's key", "[ctl][init]") {
    const TemporaryFolder folder;
    CHECK_THAT(init({"--renew", "shop-1"}).err, Catch::Contains("there is no bookstore/ca-key.pem"));
}

TEST_CASE("init gives each group an odd number of replicas, if it can", "[ctl][init]") {
    using Counts = std::vector<std::size_t>;
    CHECK(layout(1) == Counts{1, 1, 1});
    CHECK(layout(2) == Counts{2, 2, 2});
    CHECK(layout(3) == Counts{3, 3, 3});
    CHECK(layout(4) == Counts{3, 3, 4});
    CHECK(layout(5) == Counts{5, 5, 5});
    CHECK(layout(100) == Counts{5, 5, 100});
}

TEST_CASE("init on this host alone needs no ssh", "[ctl][init]") {
    const TemporaryFolder folder;
    CHECK_THAT(init({"localhost"}).out, Catch::Contains("\n    cp bookstore/localhost/* /etc/bookstored/\n"
                                                        "    systemctl enable --now bookstored@catalog-0 "));
}

TEST_CASE("init gives the permit for a new shop by a command, and in no file", "[ctl][init]") {
    const TemporaryFolder folder;
    CHECK_THAT(init({"a"}).out,
               Catch::Contains("ssh root@a 'install -d /var/lib/bookstored/catalog-0/new-shop "
                               "/var/lib/bookstored/order-0/new-shop'\n"));
    CHECK_THAT(content_of("bookstore/a/bookstored.conf"), Catch::Contains("new-shop-needs-permit = yes\n"));
}

TEST_CASE("a shop gets TLS when it leaves loopback or its only host", "[ctl][init]") {
    CHECK_FALSE(gets_tls({}, {"localhost"}));
    CHECK(gets_tls({}, {"a"}));
    CHECK(gets_tls({"localhost"}, {"a"}));
    CHECK(gets_tls({"a"}, {"a", "b"}));
    CHECK_FALSE(gets_tls({"a"}, {"b"}));
    CHECK_FALSE(gets_tls({"a", "b"}, {"a", "b", "c"}));
}

TEST_CASE("the safe defaults leave the operator's choices alone", "[ctl][init]") {
    const std::string chosen = "[cluster]\nnew-shop-needs-permit = no\n[tls]\ncert-file = /mine\n"
                               "[checkout]\nsell-without-payment = yes\n";
    CHECK(with_checkout(with_safe_keys(chosen, "/etc", true)) == chosen);
    CHECK_THAT(with_checkout("[checkout]\ncopies-max = 9\n"),
               Catch::Contains("delivery = pickup 0") && !Catch::Contains("copies-max = 50"));
}

TEST_CASE("init refuses names that no host can have, and writes nothing", "[ctl][init]") {
    const TemporaryFolder folder;
    for (const auto& wrong : std::vector<std::vector<std::string>>{{"a:3211"},
                                                                   {".."},
                                                                   {"a b"},
                                                                   {"a;reboot"},
                                                                   {""},
                                                                   {"a", "a"},
                                                                   {"a", "localhost"},
                                                                   {"a", "127.0.0.1"}}) {
        INFO(wrong.back());
        CHECK(init(wrong).status == 2);
    }
    CHECK(init(std::vector<std::string>(101, "a")).status == 2);
    CHECK_FALSE(fs::exists("bookstore"));
}

TEST_CASE("only init --empty leaves out the sample books", "[ctl][init]") {
    const bool empty = GENERATE(false, true);
    const TemporaryFolder folder;
    REQUIRE((empty ? init({"--empty", "h"}) : init({"h"})).status == 0);
    CHECK(content_of("bookstore/h/bookstored.conf").ends_with("[shop]\nstart-empty = yes\n") == empty);
}

} // namespace
} // namespace bookstore::ctl::init_test
