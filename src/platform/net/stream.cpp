#include <bookstore/platform/net/stream.hpp>

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <boost/asio/post.hpp>

#include "platform/net/asio.hpp"

namespace bookstore::net {
namespace {

/// One call writes no more, so that a client that reads quickly does not keep the loop busy.
constexpr std::size_t written_at_once_max = 256u << 10;

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wnon-virtual-dtor" // see base/error.cpp
/// Values above 0 are OpenSSL's errors, those below 0 its reasons to refuse a certificate.
class TlsCategory final : public boost::system::error_category {
public:
    const char* name() const noexcept override { return "tls"; }

    std::string message(int value) const override {
        if (value < 0) return std::string("certificate refused: ") + X509_verify_cert_error_string(-value);
        const char* reason = ERR_reason_error_string(static_cast<unsigned long>(value));
        return std::string("TLS failed: ") + (reason == nullptr ? "unknown reason" : reason);
    }
};
#pragma GCC diagnostic pop

/// Why OpenSSL has returned `result`, which is no success.
error_code failure(SSL* tls, int result) {
    const int system_error = errno;
    const int kind = SSL_get_error(tls, result);
    if (kind == SSL_ERROR_WANT_READ || kind == SSL_ERROR_WANT_WRITE) return asio::error::would_block;
    if (kind == SSL_ERROR_ZERO_RETURN) return asio::error::eof;
    SSL_set_quiet_shutdown(tls, 1); // nothing more may be sent
    if (kind == SSL_ERROR_SYSCALL && system_error != 0)
        return {system_error, boost::system::system_category()};
    if (kind == SSL_ERROR_SYSCALL) return asio::error::connection_reset;
    if (const long refused = SSL_get_verify_result(tls); refused != X509_V_OK)
        return {-static_cast<int>(refused), tls_category()};
    return {static_cast<int>(ERR_peek_error()), tls_category()};
}

} // namespace

const boost::system::error_category& tls_category() noexcept {
    static const TlsCategory category;
    return category;
}

bool is_alert(error_code error) noexcept {
    return error.category() == tls_category() && error.value() > 0 &&
           ERR_GET_REASON(static_cast<unsigned long>(error.value())) > SSL_AD_REASON_OFFSET;
}

bool is_plain_http(error_code error) noexcept {
    return error.category() == tls_category() && error.value() > 0 &&
           ERR_GET_REASON(static_cast<unsigned long>(error.value())) == SSL_R_HTTP_REQUEST;
}

void Stream::FreeSsl::operator()(ssl_st* ssl) const {
    SSL_free(ssl);
}

// The handshake

void Stream::begin_tls(const Tls& tls) {
    error_code ignored; // a socket that is dead already fails its handshake
    socket_.non_blocking(true, ignored);
    tls_.reset(SSL_new(&tls.context()));
    if (!tls_ || SSL_set_fd(tls_.get(), socket_.native_handle()) != 1) throw std::bad_alloc();
}

void Stream::accept_tls(const Tls& tls, ClientCertificate wanted) {
    begin_tls(tls);
    SSL_set_accept_state(tls_.get());
    constexpr int required = SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
    SSL_set_verify(tls_.get(),
                   wanted == ClientCertificate::none       ? SSL_VERIFY_NONE
                   : wanted == ClientCertificate::optional ? SSL_VERIFY_PEER
                                                           : required,
                   nullptr);
}

asio::awaitable<error_code> Stream::connect_tls(const Tls& tls, std::string host) {
    begin_tls(tls);
    SSL_set_connect_state(tls_.get());
    SSL_set_verify(tls_.get(), SSL_VERIFY_PEER, nullptr);
    int checked = 0;
    if (is_numeric({host, 0})) {
        const std::string address = host.substr(0, host.find('%')); // without the zone of fe80::1%eth0
        checked = X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(tls_.get()), address.c_str());
    } else {
        checked = SSL_set1_host(tls_.get(), host.c_str());
        SSL_set_tlsext_host_name(tls_.get(), host.c_str());
    }
    if (checked != 1) co_return asio::error::invalid_argument;
    const auto begin = [this](auto handler) {
        start([this](error_code& ec) { return shake_hands(ec); }, Done(std::move(handler)));
    };
    const auto [ec, ignored] =
        co_await asio::async_initiate<decltype(as_result), void(error_code, std::size_t)>(begin, as_result);
    co_return ec;
}

std::size_t Stream::shake_hands(error_code& ec) {
    ERR_clear_error();
    const int result = SSL_do_handshake(tls_.get());
    ec = result == 1 ? error_code() : failure(tls_.get(), result);
    return 0;
}

bool Stream::in_handshake() const {
    return tls_ && SSL_is_init_finished(tls_.get()) == 0;
}

bool Stream::has_peer_certificate() const {
    return tls_ && SSL_get0_peer_certificate(tls_.get()) != nullptr &&
           SSL_get_verify_result(tls_.get()) == X509_V_OK;
}

// Data. OpenSSL uses the descriptor itself, which another connection may have after close().

std::size_t Stream::read_tls(asio::mutable_buffer into, error_code& ec) {
    std::size_t bytes = 0;
    ec = asio::error::bad_descriptor;
    if (!socket_.is_open()) return 0;
    ERR_clear_error();
    const int result = SSL_read_ex(tls_.get(), into.data(), into.size(), &bytes);
    ec = result == 1 ? error_code() : failure(tls_.get(), result);
    return bytes;
}

std::size_t Stream::write_tls(asio::const_buffer from, error_code& ec) {
    std::size_t written = 0;
    ec = asio::error::bad_descriptor;
    if (!socket_.is_open()) return 0;
    ec = {};
    while (from.size() > 0 && written < written_at_once_max) {
        std::size_t bytes = 0;
        ERR_clear_error();
        const int result = SSL_write_ex(tls_.get(), from.data(), from.size(), &bytes);
        if (result != 1) {
            if (written == 0) ec = failure(tls_.get(), result); // else the next call fails in the same way
            break;
        }
        written += bytes;
        from += bytes;
    }
    return written;
}

Stream::Socket::wait_type Stream::awaited() const {
    return SSL_want_write(tls_.get()) ? Socket::wait_write : Socket::wait_read;
}

/// Repeats `transfer` whenever the socket is ready, until it has a result.
template <typename Transfer>
void Stream::wait(Socket::wait_type ready, Transfer transfer, Done done) {
    socket_.async_wait(ready, [this, transfer, d = std::move(done)](error_code ec) mutable {
        const std::size_t bytes = ec ? 0 : transfer(ec);
        if (ec == asio::error::would_block) return wait(awaited(), transfer, std::move(d));
        std::move(d)(ec, bytes);
    });
}

/// Never calls `done` from inside this call.
template <typename Transfer>
void Stream::start(Transfer transfer, Done done) {
    error_code ec;
    const std::size_t bytes = transfer(ec);
    if (ec == asio::error::would_block) return wait(awaited(), transfer, std::move(done));
    asio::post(socket_.get_executor(),
               [d = std::move(done), ec, bytes]() mutable { std::move(d)(ec, bytes); });
}

void Stream::start_read(asio::mutable_buffer into, Done done) {
    const auto transfer = [this, into](error_code& ec) { return read_tls(into, ec); };
    if (SSL_has_pending(tls_.get()) == 1) return start(transfer, std::move(done));
    wait(Socket::wait_read, transfer, std::move(done)); // trying first would cost a system call
}

void Stream::start_write(asio::const_buffer from, Done done) {
    start([this, from](error_code& ec) { return write_tls(from, ec); }, std::move(done));
}

// The end

void Stream::shutdown_send(error_code& ec) {
    if (tls_ && socket_.is_open() && !in_handshake()) SSL_shutdown(tls_.get());
    socket_.shutdown(Socket::shutdown_send, ec);
}

void Stream::cancel() {
    error_code ignored;
    socket_.cancel(ignored);
}

void Stream::close() {
    if (!socket_.is_open()) return;
    if (tls_ && !in_handshake()) SSL_shutdown(tls_.get());
    error_code ignored;
    socket_.close(ignored);
}

} // namespace bookstore::net
