#pragma once
/// \file
/// The calling side: one stream to each peer, and the calls that wait for their answers on it.
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>

#include "platform/rpc/connection.hpp"
#include <bookstore/platform/net/promise.hpp>

namespace bookstore::rpc {

/// Calls that wait for their answers, with one timer for all deadlines. Loop thread only. Sets every promise
/// in the end: at the latest in its destructor.
class PendingCalls {
public:
    using Answer = net::Promise<base::result<std::string>>;

    /// `scheduler` outlives it.
    explicit PendingCalls(base::Scheduler& scheduler);
    ~PendingCalls();
    PendingCalls(const PendingCalls&) = delete;
    PendingCalls& operator=(const PendingCalls&) = delete;

    /// `frame_end`: where the call's frame ends in its stream.
    void add(std::uint64_t id, Answer answer, base::TimePoint deadline, std::uint64_t frame_end);
    /// Ignores calls that are not, or no longer, waiting.
    void complete(std::uint64_t id, base::result<std::string> answer);
    /// The stream has ended. Calls whose frame ends behind `started_bytes` get unreachable, the others
    /// connection_lost.
    void fail_all(std::uint64_t started_bytes);

    std::size_t size() const { return calls_.size(); }

private:
    struct Call {
        Answer answer;
        base::TimePoint deadline;
        std::uint64_t frame_end;
    };

    void start_timer();
    void expire();

    base::Scheduler& scheduler_;
    std::unordered_map<std::uint64_t, Call> calls_;
    std::set<std::pair<base::TimePoint, std::uint64_t>> deadlines_;
    std::unique_ptr<base::Timer> timer_;
    base::TimePoint timer_due_;
};

/// Loop thread only. Connects when first used. Reconnects at once when the stream breaks, unless it was
/// short-lived or idle. Frames queue while a connection is being made; they fail at once between a failed
/// attempt and the next, and when an attempt has outlasted Limits::connect_time.
class Client : public std::enable_shared_from_this<Client> {
public:
    /// The stream for urgent methods leaves the log and the state handlers to the other one.
    Client(std::shared_ptr<TransportContext> context, net::Endpoint peer, bool is_urgent);

    void notify(Method method, std::string_view message);
    void call(Method method, std::string_view request, base::TimePoint deadline, PendingCalls::Answer answer);

    /// Connects now if it is waiting to retry a failed attempt. A broken stream keeps its back-off; otherwise
    /// two peers that close each other's streams would reconnect without a pause.
    void skip_back_off();

    /// Ends the stream, if it is up, as if it had broken.
    void disconnect();
    /// Ends the stream and every call, for good.
    void close();

private:
    enum class State { unused, connecting, connecting_longer, up, backing_off, closed };

    std::optional<std::uint64_t> send(const Frame& frame);
    std::optional<std::uint64_t> append(const Frame& frame);
    void begin_queue();
    void connect();
    static asio::awaitable<void> open(std::shared_ptr<Client> self);
    void on_opened(OpenedStream stream);
    void watch_address(const asio::ip::address& address);
    void on_refused(error_code why);
    void on_broken();
    void retry_later();
    bool on_frame(const Frame& frame);
    void report_state(bool connected);

    std::shared_ptr<TransportContext> context_;
    net::Endpoint peer_;
    bool is_urgent_;
    State state_ = State::unused;
    std::shared_ptr<Connection> connection_;
    std::string queued_; ///< frames sent before the stream is up
    PendingCalls pending_;
    std::uint64_t next_id_ = 1;
    std::uint64_t greeted_ = 0; ///< the last greeting on the present stream
    base::Duration back_off_;
    int connect_factor_ = 1; ///< of Limits::connect_time
    base::TimePoint last_used_, opened_at_;
    std::unique_ptr<base::Timer> retry_timer_, queue_timer_;
    std::unique_ptr<base::Timer> address_timer_; ///< while the stream is up
    bool last_connect_failed_ = false;
};

} // namespace bookstore::rpc
