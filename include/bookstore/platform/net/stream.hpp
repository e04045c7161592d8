#pragma once
/// \file
/// A TCP connection, plain or with TLS.
#include <cstddef>
#include <memory>
#include <string>
#include <utility>

#include <boost/asio/any_completion_handler.hpp>
#include <boost/asio/async_result.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/buffer.hpp>
#include <boost/asio/ip/tcp.hpp>

#include <bookstore/platform/net/tls.hpp>

struct ssl_st; // OpenSSL's SSL

namespace bookstore::net {

/// The errors of TLS.
const boost::system::error_category& tls_category() noexcept;
/// The other side has ended TLS with an alert, for example because it refuses our certificate.
bool is_alert(boost::system::error_code error) noexcept;
/// The client has sent an HTTP request instead of a handshake.
bool is_plain_http(boost::system::error_code error) noexcept;

/// Whether a server asks its clients for a certificate. One that the authority has not signed ends the
/// handshake.
enum class ClientCertificate { none, optional, required };

/// Has the operations of Asio's sockets, with the same contracts; without TLS they are the socket's own.
/// Asio's own TLS stream cannot be used without blocking unless every operation is asynchronous, and the
/// server answers most requests with a single write that is not. Loop thread only. Moved only while no
/// operation is pending.
class Stream {
public:
    using Socket = boost::asio::ip::tcp::socket;
    using executor_type = Socket::executor_type;
    using error_code = boost::system::error_code;

    explicit Stream(Socket socket) : socket_(std::move(socket)) {}
    ~Stream() { close(); }
    Stream(Stream&&) = default;
    Stream& operator=(Stream&&) = delete;

    /// Everything that follows uses TLS, as a server: the handshake is part of the first read.
    void accept_tls(const Tls& tls, ClientCertificate wanted);
    /// Does the handshake of a client. The server's certificate must be for `host`, a name or an IP address.
    boost::asio::awaitable<error_code> connect_tls(const Tls& tls, std::string host);

    /// Goes on without TLS, after it has failed.
    void leave_tls() { tls_.reset(); }

    bool has_tls() const { return tls_ != nullptr; }
    /// TLS is used, and its handshake has not ended.
    bool in_handshake() const;
    /// The other side has shown a certificate of the authority.
    bool has_peer_certificate() const;

    template <typename Buffers>
    std::size_t read_some(const Buffers& into, error_code& ec) {
        return tls_ ? read_tls(first_of<boost::asio::mutable_buffer>(into), ec) : socket_.read_some(into, ec);
    }
    template <typename Buffers>
    std::size_t write_some(const Buffers& from, error_code& ec) {
        return tls_ ? write_tls(first_of<boost::asio::const_buffer>(from), ec) : socket_.write_some(from, ec);
    }
    template <typename Buffers, typename Token>
    auto async_read_some(const Buffers& into, Token&& token) {
        if (!tls_) return socket_.async_read_some(into, std::forward<Token>(token));
        const auto start = [this](auto handler, boost::asio::mutable_buffer buffer) {
            start_read(buffer, Done(std::move(handler)));
        };
        return boost::asio::async_initiate<Token, void(error_code, std::size_t)>(
            start, token, first_of<boost::asio::mutable_buffer>(into));
    }
    template <typename Buffers, typename Token>
    auto async_write_some(const Buffers& from, Token&& token) {
        if (!tls_) return socket_.async_write_some(from, std::forward<Token>(token));
        const auto start = [this](auto handler, boost::asio::const_buffer buffer) {
            start_write(buffer, Done(std::move(handler)));
        };
        return boost::asio::async_initiate<Token, void(error_code, std::size_t)>(
            start, token, first_of<boost::asio::const_buffer>(from));
    }

    /// Tells the other side that nothing more will be sent.
    void shutdown_send(error_code& ec);
    /// Ends the operations that wait for the other side.
    void cancel();
    void close();

    /// For its options and addresses.
    Socket& socket() { return socket_; }
    executor_type get_executor() { return socket_.get_executor(); }

private:
    using Done = boost::asio::any_completion_handler<void(error_code, std::size_t)>;
    struct FreeSsl {
        void operator()(ssl_st* ssl) const;
    };

    /// TLS transfers one buffer at a time.
    template <typename Buffer, typename Buffers>
    static Buffer first_of(const Buffers& buffers) {
        const auto end = boost::asio::buffer_sequence_end(buffers);
        for (auto at = boost::asio::buffer_sequence_begin(buffers); at != end; ++at)
            if (const Buffer buffer(*at); buffer.size() > 0) return buffer;
        return {};
    }

    void begin_tls(const Tls& tls);
    std::size_t read_tls(boost::asio::mutable_buffer into, error_code& ec);
    std::size_t write_tls(boost::asio::const_buffer from, error_code& ec);
    std::size_t shake_hands(error_code& ec);
    void start_read(boost::asio::mutable_buffer into, Done done);
    void start_write(boost::asio::const_buffer from, Done done);
    template <typename Transfer>
    void start(Transfer transfer, Done done);
    template <typename Transfer>
    void wait(Socket::wait_type ready, Transfer transfer, Done done);
    Socket::wait_type awaited() const;

    Socket socket_;
    std::unique_ptr<ssl_st, FreeSsl> tls_; ///< null: plain TCP
};

} // namespace bookstore::net
