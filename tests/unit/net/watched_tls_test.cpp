#include <bookstore/platform/net/watched_tls.hpp>

#include <catch2/catch.hpp>

#include "support/certificates.hpp"

namespace bookstore::net::watched_tls_test {
namespace {

constexpr int host_days = 825;

base::WallTime days_after(base::WallTime time, std::int64_t days) {
    return base::WallTime{static_cast<std::int64_t>(time) + days * 86'400'000};
}

struct Watched {
    void replace(int days) const { write_certificates(certificates.folder, {"127.0.0.1"}, days); }
    base::WallTime expires() const { return tls.current().certificate_expires(); }

    bookstore::test::Certificates certificates;
    WatchedTls tls = [this] {
        replace(host_days);
        return WatchedTls{certificates.files(), "127.0.0.1"};
    }();
    base::WallTime first_expiry = expires(), today = days_after(first_expiry, -host_days);
};

TEST_CASE_METHOD(Watched, "a certificate that is refused for its dates is tried again", "[net][tls]") {
    replace(10);
    tls.renew(days_after(today, 11));
    CHECK_THAT(tls.refusal(), Catch::Contains("cert.pem: it has expired"));
    CHECK(expires() == first_expiry);

    tls.renew(today);
    CHECK(tls.refusal().empty());
    CHECK(expires() < first_expiry);
}

TEST_CASE_METHOD(Watched, "an expired certificate is replaced by any other", "[net][tls]") {
    replace(10);
    tls.renew(days_after(today, host_days + 1));
    CHECK(expires() < first_expiry);
}

TEST_CASE_METHOD(Watched, "a refusal ends when the former files are back", "[net][tls]") {
    const auto key = certificates.files().key, aside = certificates.folder / "aside";
    std::filesystem::rename(key, aside);
    tls.renew(today);
    CHECK_THAT(tls.refusal(), Catch::Contains("key.pem: it cannot be read"));
    std::filesystem::rename(aside, key);
    tls.renew(today);
    CHECK(tls.refusal().empty());
}

TEST_CASE_METHOD(Watched, "a successor must be for the host if the current certificate is", "[net][tls]") {
    const TlsFiles files = certificates.files();
    for (const char* host : {"localhost", "::1", "::1%lo", ""})
        CHECK_NOTHROW(tls.successor(files, host, today));
    for (const char* host : {"shop-2", "10.0.0.2", "fd00::2"})
        CHECK_THROWS_WITH(tls.successor(files, host, today),
                          Catch::EndsWith(std::string("for the host ") + host));
    CHECK_NOTHROW(WatchedTls(files, "shop-2").successor(files, "shop-2", today));
}

TEST_CASE_METHOD(Watched, "a certificate is valid only between its dates", "[net][tls]") {
    CHECK(why_invalid_at(tls.current(), today).empty());
    CHECK_THAT(why_invalid_at(tls.current(), base::WallTime{-1'000}), Catch::Contains("it is not yet valid"));
    CHECK_THAT(why_invalid_at(tls.current(), first_expiry), Catch::Contains("it has expired"));
}

} // namespace
} // namespace bookstore::net::watched_tls_test
