#pragma once
/// \file
/// One HTTP/1.1 connection: reads requests, has them answered one after the other, and enforces every limit.
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "platform/http/connection_manager.hpp"
#include "platform/http/parser.hpp"
#include "platform/net/asio.hpp"
#include <bookstore/platform/net/stream.hpp>

namespace bookstore::http {

/// Loop thread only. Kept alive by what it waits for: the operation on its socket, the request scheduler, or
/// the Responder of its request.
///
/// Cached responses to pipelined requests are collected and leave in one write. Everything else is handled
/// one by one: a request that arrives meanwhile stays in the buffer.
class Session final : public std::enable_shared_from_this<Session>, private ResponseWriter {
public:
    /// `in_reserve`: see Limits::reserve_max.
    Session(net::Stream stream, std::shared_ptr<ConnectionManager> manager, bool in_reserve);
    ~Session();
    Session(const Session&) = delete;
    Session& operator=(const Session&) = delete;

    /// Serves what is buffered, until something has to be waited for or the connection ends.
    void serve();

    /// Ends what has taken longer than its limit.
    void check_deadline(base::TimePoint now);
    /// The server drains: see Server::drain().
    void drain();
    /// Closes at once.
    void cut();
    /// Whether it is the client's turn to send or read, and since when.
    bool waits_for_client() const;
    base::TimePoint waits_since() const { return since_; }
    /// Closes, because another client needs the place or this one was idle for too long. Requests that an
    /// idle client has sent by now are answered.
    void evict();
    /// Closes at once, so that a new connection can use the descriptor. Sends 503 first, except during a TLS
    /// handshake or after a response has begun.
    void evict_from_reserve();
    bool in_reserve() const { return in_reserve_; }

private:
    /// `deadline_` belongs to it.
    enum class Phase { idle, header, body, queued, handling, parked, writing, draining_input };
    /// What the request says about the connection.
    struct ConnectionOptions {
        bool keep_alive = true;
        bool http_1_0 = false;
        bool upgrade = false;
    };

    void enter(Phase phase, base::Duration limit);
    base::Duration idle_time() const;
    bool stays_open() const;

    // Each returns whether serve() goes on: false when something is waited for, or the connection ends.
    bool serve_next();
    bool parse();
    bool begin_body();
    bool receive();
    bool receive_last();
    bool begin_request();
    bool dispatch();
    bool wait_for_turn();
    bool upgrade(const ConnectionManager::Upgrade& to);
    bool respond(Response response);
    bool flush();
    bool written();
    bool yield();
    bool reject(const Response& response, Rejection why);

    bool is_brief() const;
    bool answer_from_cache();
    void log_answer(int status);
    /// See RequestParser::BodyLimit.
    std::optional<std::size_t> limit_body(Request& head, std::optional<std::uint64_t> length);
    void name_client(Request& request);
    void on_received(error_code ec, std::size_t bytes);
    void on_expired();
    bool make_room();
    const ConnectionManager::Upgrade* wanted_upgrade() const;
    std::array<asio::const_buffer, 2> unsent() const;
    void write_rest();
    bool write_last(const Response& response);
    void answer_late();
    void drain_input();
    void discard_input(std::size_t bytes_max);
    void serve_soon();
    void watch_for_close();

    void write(Response response) override;
    void abandon() override;
    asio::any_io_executor executor() override { return stream_.get_executor(); }
    bool park(base::TimePoint deadline, const std::function<void()>& on_close) override;
    void prolong(base::Duration more) override { deadline_ += more; }

    std::shared_ptr<ConnectionManager> manager_;
    net::Stream stream_;
    const bool in_reserve_;

    std::string buffer_; ///< bytes received; [used_, filled_) are not parsed yet
    std::size_t used_ = 0;
    std::size_t filled_ = 0;
    RequestParser parser_;
    bool parsing_ = false;                 ///< `parser_` has the beginning of a request
    std::optional<Response> body_refusal_; ///< of limit_body()
    std::size_t upload_bytes_ = 0; ///< counted for Limits::uploads_bytes_max until the response is written
    bool may_upload_ = false;      ///< the request has the credential of a route with a body limit of its own

    Request& request_ = parser_.request(); ///< the one being parsed or handled
    std::string described_;                ///< request_ for the debug log; empty: it is not logged
    ConnectionOptions options_;
    std::size_t origin_ = 0;         ///< of request_: see CommonHeaders
    bool to_head_ = false;           ///< the request is a HEAD; known from its first bytes on
    bool has_request_ = false;       ///< request_ is complete and waits for its turn
    bool has_turn_ = false;          ///< the scheduler has admitted the next request
    bool overdue_ = false;           ///< it did so too late
    std::shared_ptr<Session> owned_; ///< this session, while a Responder refers to it
    bool serving_ = false;           ///< serve() is on the stack
    bool goes_on_ = false;           ///< the result of a response that was given within dispatch()
    bool answered_late_ = false;     ///< 503 was sent while the handler still runs
    bool long_poll_ = false;         ///< the request was parked; until its response has been written
    std::function<void()> on_close_; ///< see Responder::park()

    std::string out_;            ///< heads and small bodies to be sent; kept for its memory
    std::string body_;           ///< a larger body, behind out_
    std::size_t sent_ = 0;       ///< bytes of both
    int status_ = 0;             ///< of the response in out_; 0: cached ones
    std::shared_ptr<void> held_; ///< see Response
    bool closing_ = false;       ///< the response in out_ is the last
    std::optional<UnsentResponse> unsent_response_;

    Phase phase_ = Phase::idle;
    base::TimePoint deadline_;
    base::TimePoint since_;    ///< when the phase began, or the client last read something
    base::TimePoint arrived_;  ///< after all that is buffered had come; for the time that a request took
    bool expired_ = false;     ///< the deadline passed during a read
    bool evicted_ = false;     ///< see evict()
    std::size_t in_a_row_ = 0; ///< requests answered without letting other connections continue
};

} // namespace bookstore::http
