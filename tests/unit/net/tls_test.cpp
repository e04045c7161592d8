#include <bookstore/platform/net/tls.hpp>

#include <catch2/catch.hpp>

#include "support/certificates.hpp"

namespace tls_test {

using namespace bookstore;
using test::Certificates;

namespace {

std::string complaint(const net::TlsFiles& files) {
    try {
        const net::Tls tls(files);
    } catch (const std::invalid_argument& e) {
        return e.what();
    }
    return "no complaint";
}

} // namespace

TEST_CASE("unusable certificates are refused with their file and the reason", "[net][tls]") {
    const Certificates ours, foreign;
    CHECK(complaint(ours.files()) == "no complaint");
    CHECK(complaint(ours.authority_only()) == "no complaint");

    auto files = ours.files();
    files.certificate = ours.folder / "none.pem";
    CHECK_THAT(complaint(files), Catch::Contains("none.pem: it cannot be read"));
    files.certificate = files.key;
    CHECK_THAT(complaint(files), Catch::Contains("key.pem: it does not begin with a certificate"));

    files = ours.files();
    files.key = foreign.files().key;
    CHECK_THAT(complaint(files), Catch::Contains("key.pem: it is not the key of"));
    files.key = ours.folder;
    CHECK_THAT(complaint(files), Catch::Contains("it is not a file"));
    files.key = ours.files().key;
    files.authority = foreign.files().authority;
    CHECK_THAT(complaint(files), Catch::Contains("other processes would refuse it"));
    files.authority = files.key;
    CHECK_THAT(complaint(files), Catch::Contains("key.pem: it holds no certificate"));

    std::filesystem::permissions(ours.files().key, std::filesystem::perms::others_read,
                                 std::filesystem::perm_options::add);
    CHECK_THAT(complaint(ours.files()), Catch::Contains("every user of this host may read or change it"));
}

TEST_CASE("certificates say when they expire", "[net][tls]") {
    const Certificates certificates;
    const net::Tls tls(certificates.files());
    CHECK(tls.certificate_expires() == net::no_expiry);
    CHECK(tls.authority_expires() == net::no_expiry);
    CHECK(net::why_invalid_at(tls, base::WallTime{1}).empty());
    CHECK(net::Tls(certificates.authority_only()).certificate_expires() == base::WallTime{});
}

TEST_CASE("replaced certificates are noticed", "[net][tls]") {
    Certificates certificates;
    net::Tls tls(certificates.files());
    CHECK_FALSE(tls.outdated());
    certificates.renew();
    CHECK(tls.outdated());
    tls = net::Tls(tls.files());
    CHECK_FALSE(tls.outdated());
}

TEST_CASE("an authority is kept when hosts are added", "[net][tls]") {
    const Certificates certificates;
    net::write_certificates(certificates.folder, {"shop-2.example", "::1"});
    for (const std::string host : {"shop-2.example", "::1"}) {
        const auto folder = certificates.folder / host;
        CHECK(complaint({folder / "cert.pem", folder / "key.pem", certificates.files().authority}) ==
              "no complaint");
    }
    for (const std::string wrong : {"", "..", "a/b", "a:1", "[::1]", "a,DNS:b"})
        CHECK_THROWS_AS(net::write_certificates(certificates.folder, {wrong}), std::invalid_argument);
}

} // namespace tls_test
