#pragma once
/// \file
/// Request handlers. There is one type, which answers through a Responder: at once or later. Functions that
/// return a Response and coroutines convert to it.
#include <concepts>
#include <functional>
#include <memory>
#include <type_traits>
#include <utility>

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>

#include <bookstore/platform/http/message.hpp>
#include <bookstore/platform/http/problem.hpp>

namespace bookstore::http {

/// The receiver of one response: a session, or a test.
class ResponseWriter {
public:
    virtual void write(Response response) = 0;
    /// There will be no response.
    virtual void abandon() = 0;
    virtual boost::asio::any_io_executor executor() = 0;
    /// See Responder::park(). A writer without a connection has no limits to lift.
    virtual bool park(base::TimePoint /*deadline*/, const std::function<void()>& /*on_close*/) {
        return true;
    }
    virtual void prolong(base::Duration /*more*/) {}

protected:
    ~ResponseWriter() = default;
};

/// The duty to answer one request. Dropping it unused closes the client's connection. Loop thread only.
class Responder {
public:
    explicit Responder(ResponseWriter& writer) : writer_(&writer) {}
    /// Calls `done` with the response.
    Responder(boost::asio::any_io_executor executor, std::function<void(Response)> done);

    /// Once. Does not run other requests inside this call.
    void send(Response response) && {
        if (answers_change_) type_as_unknown(response);
        writer_.release()->write(std::move(response));
    }
    /// Marks the request as one that changes data: a 503 without a problem type gets the type
    /// outcome-unknown.
    void mark_as_change() { answers_change_ = true; }

    /// Makes the request a long poll; at most once. `deadline` replaces Request::deadline, the connection
    /// counts for Limits::long_polls_max instead of Limits::connections_max, and the request's time is not
    /// measured. False: too many long polls wait, and nothing has changed.
    ///
    /// The loop calls `on_close` if the client closes the connection before the response. The handler should
    /// answer soon then: the place stays taken until it does.
    [[nodiscard]] bool park(base::TimePoint deadline, const std::function<void()>& on_close) {
        return writer_->park(deadline, on_close);
    }

    /// The response may come this long after Request::deadline. Limits and metrics apply as usual.
    void prolong(base::Duration more) { writer_->prolong(more); }

    /// A responder that lets `edit` see and change the response before it is sent.
    Responder edited_by(std::function<void(Response&)> edit) &&;

    /// Where the request is handled.
    boost::asio::any_io_executor executor() const { return writer_->executor(); }

private:
    struct Abandon {
        void operator()(ResponseWriter* writer) const { writer->abandon(); }
    };
    std::unique_ptr<ResponseWriter, Abandon> writer_;
    bool answers_change_ = false;
};

/// Must answer before request.deadline, or park the request; the session sends 503 a little after the
/// deadline.
class Handler {
public:
    /// May move from the request, which is gone when the call returns.
    using Callback = std::function<void(Request& request, Responder responder)>;
    using Function = std::function<Response(Request request)>;
    using Coroutine = std::function<boost::asio::awaitable<Response>(Request request)>;

    template <std::invocable<Request&, Responder> F>
    Handler(F callback) : callback_(std::move(callback)) {}
    /// An exception that `f` throws is logged and answered with 500.
    template <typename F>
        requires(std::invocable<F&, Request> && !std::invocable<F&, Request&, Responder>)
    Handler(F f) {
        if constexpr (std::is_convertible_v<std::invoke_result_t<F&, Request>, Response>)
            callback_ = adapt(Function(std::move(f)));
        else
            callback_ = adapt(Coroutine(std::move(f)));
    }

    void operator()(Request& request, Responder responder) const { callback_(request, std::move(responder)); }

private:
    static Callback adapt(Function function);
    static Callback adapt(Coroutine coroutine);

    Callback callback_;
};

} // namespace bookstore::http
