#pragma once
/// \file
/// The one way to write a route of a role:
///
///     Handling list_payments(const RouteContext& context, http::Request& request, PaymentsAfter wanted,
///                            Answers<FoundPayments> reply);
///     ...
///     const auto route = routes.of(context);
///     route(get, "/v1/payments", {.access = administrator, .level = 8}, &list_payments);
///
/// The handler's arguments after the request are its inputs. The route checks the type of the body (415) and
/// the feature level (503), and then reads the inputs from left to right (400):
///
///     a record with read(http::Parameters&)    the parameters of the path and the query
///     any other record, or OrEmpty<record>     the body, as JSON
///     shop::ChangeTerms                        Idempotency-Key, If-Match, If-None-Match and Bookstore-Till
///     Checked<input>                           any of these; the handler decides when to refuse it
///     Answers<record, status>                  no input; declares the answer's type and builds the reply
///
/// docs/openapi.json takes the parameters, the body and the answer from these arguments.
///
/// A handler is a function of the context, a member function of the context, or a lambda without the context.
/// It returns a Reply, or as a coroutine Handling. A handler whose second argument is an http::Responder
/// answers through that, and checks the feature level itself.

#include <bookstore/platform/base/scheduler.hpp>
#include <bookstore/platform/http/problem.hpp>
#include <bookstore/platform/http/router.hpp>
#include <bookstore/platform/record/json_reader.hpp>
#include <bookstore/platform/record/shape.hpp>
#include <bookstore/shop/change_terms.hpp>

namespace bookstore::roles {

/// The response that ends a request early. An error converts to its problem document.
struct Rejection : http::Response {
    Rejection() = default;
    Rejection(http::Response response) : Response(std::move(response)) {}
    Rejection(boost::system::error_code failure) : Response(http::problem_from(failure)) {}
    Rejection(base::Errc failure) : Response(http::problem_from(failure)) {}
};

/// Boost calls this when a handler takes the value of a result that has none.
[[noreturn]] inline void throw_exception_from_error(const Rejection& why, const boost::source_location&) {
    throw std::logic_error("a rejection with status " + std::to_string(why.status) + " was ignored");
}

/// CO_TRY and CO_CHECK pass the rejection on.
template <typename T>
using Checked = boost::system::result<T, Rejection>;
template <typename T>
using Checking = boost::asio::awaitable<Checked<T>>;

/// The result of a handler: a response, an error, or a record, which is sent as JSON.
struct Reply : Rejection {
    using Rejection::Rejection;
    template <record::Record Document>
    Reply(const Document& document, int code = 200)
        : Rejection(http::json_response(record::to_json(document), code)) {}
};
using Handling = boost::asio::awaitable<Reply>;

/// Declares the JSON of a handler's successful answer; the handler calls it to build that answer. A handler
/// that only forwards JSON from elsewhere leaves this parameter unnamed.
template <record::Record Document, int Status = 200>
struct Answers {
    static void declare(http::Documents& documents) {
        documents.answer = &record::shape_of<Document>;
        documents.status = Status;
    }
    Reply operator()(const Document& document) const { return Reply(document, Status); }
};

/// A body that the client may leave out instead of sending {}.
template <record::Record Body>
struct OrEmpty : Body {
    using Given = Body;
};

enum class BodyType : std::uint8_t {
    json_if_sent, ///< only for a POST, PUT or PATCH that has a body
    json,
    merge_patch, ///< or JSON
    any,
};

struct RouteRules {
    http::Access access;
    std::uint64_t level = 0; ///< the feature level that the shop must use; only for coroutines at frontends
    BodyType body = BodyType::json_if_sent; ///< a missing Content-Type is always accepted
    std::size_t body_bytes_max = 0;         ///< see http::Route for this and the next three
    bool safe = true, in_reserve = false, any_query = false;
    base::Duration time = {}; ///< replaces the usual deadline, unless too many requests take long already
};

inline constexpr RouteRules for_cluster{.access = http::Access::cluster, .body = BodyType::any};
inline constexpr RouteRules for_heartbeat{.access = http::Access::cluster, .in_reserve = true};

/// Idempotency-Key, If-Match, If-None-Match and Bookstore-Till of a request that changes something. A command
/// can only list the versions that it accepts, so a request that only excludes some takes two attempts.
Checked<shop::ChangeTerms> read_change_terms(const http::Request& request);

template <typename Input>
Checked<Input> read_parameters(http::Parameters given) {
    Input input{};
    input.read(given);
    if (!given.problem().empty()) return http::problem(400, given.problem());
    return input;
}

template <typename Input>
Checked<Input> read_input(const http::Request& request) {
    if constexpr (std::is_same_v<Input, shop::ChangeTerms>) {
        return read_change_terms(request);
    } else if constexpr (requires { typename Input::error_type; }) {
        return Checked<Input>(boost::system::in_place_value, read_input<typename Input::value_type>(request));
    } else if constexpr (requires { &Input::declare; }) {
        return Input();
    } else if constexpr (requires { &Input::read; }) {
        return read_parameters<Input>(http::Parameters(request.query, request.captures));
    } else if constexpr (requires { typename Input::Given; }) {
        auto body = record::parse_json<typename Input::Given>(request.body.empty() ? "{}" : request.body);
        if (!body.value) return http::problem(400, body.problem);
        return Input{std::move(*body.value)};
    } else {
        auto body = record::parse_json<Input>(request.body);
        if (!body.value) return http::problem(400, body.problem);
        return std::move(*body.value);
    }
}

/// 415 unless the request's Content-Type fits.
std::optional<http::Response> refuse_body_type(const http::Request& request, BodyType type);

// NOLINTBEGIN(clang-analyzer-cplusplus.NewDeleteLeaks): it loses track of a std::function that is moved
/// Collects the routes of a node. Thread: the loop.
class Routes {
public:
    /// Waits a moment for a feature level.
    using RequireLevel = std::function<Checking<void>(std::uint64_t level, base::TimePoint deadline)>;
    /// Returns the time to add to the deadline of a request that a coroutine handles.
    using ExtraTime = std::function<base::Duration()>;

    /// `scheduler` outlives the routes.
    explicit Routes(const base::Scheduler& scheduler, RequireLevel require_level = {},
                    ExtraTime extra_time = {})
        : scheduler_(scheduler),
          require_level_(std::move(require_level)),
          extra_time_(std::move(extra_time)) {}

    /// The function that adds a route. `context` outlives the routes.
    template <typename Context>
    auto of(Context& context) {
        return adder(&context);
    }
    /// The same for a context that the routes keep.
    template <typename Context>
    auto of(std::shared_ptr<Context>&& context) {
        return adder(std::move(context));
    }

    /// The handler of a route that is not added. `context` is a pointer.
    template <typename Handler>
    http::Handler bind(const auto& context, const RouteRules& rules, Handler handler) const {
        if constexpr (std::is_class_v<Handler>) {
            return bind_inputs(rules, handler, arguments_of(handler));
        } else {
            const auto call = [context, handler]<typename... Rest>(Rest&&... rest) {
                return std::invoke(handler, *context, std::forward<Rest>(rest)...);
            };
            return bind_inputs(rules, call, arguments_of(handler));
        }
    }

    std::vector<http::Route> all;

private:
    /// Reads the inputs, and creates the handler's coroutine.
    using Start = std::function<Checked<Handling>(http::Request&)>;

    auto adder(auto context) {
        return [this, context = std::move(context)](http::Verb verb, std::string pattern,
                                                    const RouteRules& rules, auto handler) {
            all.push_back({verb, std::move(pattern), bind(context, rules, handler), rules.access, rules.safe,
                           rules.in_reserve, rules.body_bytes_max});
            describe(all.back(), arguments_of(handler));
            all.back().any_query = rules.any_query;
            all.back().in_api = all.back().pattern.starts_with("/v1/");
        };
    }

    template <typename Result, typename... Inputs>
    struct Arguments {
        static_assert(
            !std::is_same_v<Result, Handling> || (!std::is_reference_v<Inputs> && ...),
            "a coroutine outlives the variables that hold its inputs, so it must take them by value");
    };
    template <typename R, typename Context, typename Request, typename... I>
    static Arguments<R, I...> arguments_of(R (*)(Context&, Request&, I...)) {
        return {};
    }
    template <typename R, typename Context, typename Request, typename... I>
    static Arguments<R, I...> arguments_of(R (Context::*)(Request&, I...)) {
        return {};
    }
    template <typename R, typename Context, typename Request, typename... I>
    static Arguments<R, I...> arguments_of(R (Context::*)(Request&, I...) const) {
        return {};
    }

    template <typename Lambda>
        requires std::is_class_v<Lambda>
    static auto arguments_of(const Lambda&) {
        return arguments_of(&Lambda::operator());
    }

    template <typename Result, typename... Inputs>
    static void describe(http::Route& route, Arguments<Result, Inputs...>) {
        (describe_input<std::decay_t<Inputs>>(route), ...);
    }
    template <typename Input>
    static void describe_input(http::Route& route) {
        if constexpr (requires { typename Input::error_type; }) {
            describe_input<typename Input::value_type>(route);
        } else if constexpr (requires { &Input::declare; }) {
            Input::declare(route.documents);
        } else if constexpr (requires { &Input::read; }) {
            http::Parameters lister(route.parameters);
            Input().read(lister);
        } else if constexpr (requires { typename Input::Given; }) {
            describe_input<typename Input::Given>(route);
        } else if constexpr (record::Record<Input> && !std::is_same_v<Input, shop::ChangeTerms>) {
            route.documents.body = &record::shape_of<Input>;
        }
    }

    /// Returns `use(inputs...)`, or `reject(rejection)` for the first input that is invalid.
    static auto with_inputs(const http::Request&, const auto& use, const auto& /*reject*/) { return use(); }
    template <typename First, typename... Rest>
    static auto with_inputs(const http::Request& request, const auto& use, const auto& reject, First*,
                            Rest*... rest) {
        Checked<First> first = read_input<First>(request);
        if (!first) return reject(first.error());
        const auto use_rest = [&](Rest&&... inputs) { return use(std::move(*first), std::move(inputs)...); };
        return with_inputs(request, use_rest, reject, rest...);
    }
    template <typename Argument>
    static constexpr std::decay_t<Argument>* type_of = nullptr;

    template <typename Result, typename... Inputs>
    http::Handler bind_inputs(const RouteRules& rules, auto call, Arguments<Result, Inputs...>) const {
        constexpr bool waits = std::is_same_v<Result, Handling>;
        using Started = std::conditional_t<waits, Checked<Handling>, http::Response>;
        const auto start = [call = std::move(call)](http::Request& request) {
            const auto use = [&](std::decay_t<Inputs>&&... inputs) {
                return Started(call(request, std::move(inputs)...));
            };
            const auto reject = [](Rejection why) { return Started(std::move(why)); };
            return with_inputs(request, use, reject, type_of<Inputs>...);
        };
        if constexpr (waits)
            return handler_that_waits(rules, start);
        else
            return handler_that_returns(rules, start);
    }

    template <typename... Inputs>
    http::Handler bind_inputs(const RouteRules& rules, auto call,
                              Arguments<void, http::Responder, Inputs...>) const {
        INVARIANT(rules.level == 0);
        return
            [type = rules.body, call = std::move(call)](http::Request& request, http::Responder responder) {
                const auto reject = [&](Rejection why) { std::move(responder).send(std::move(why)); };
                if (auto refusal = refuse_body_type(request, type)) return reject(std::move(*refusal));
                const auto use = [&](std::decay_t<Inputs>&&... inputs) {
                    call(request, std::move(responder), std::move(inputs)...);
                };
                with_inputs(request, use, reject, type_of<Inputs>...);
            };
    }

    http::Handler handler_that_waits(const RouteRules& rules, Start start) const;
    static http::Handler handler_that_returns(const RouteRules& rules,
                                              std::function<http::Response(http::Request&)> answer);

    const base::Scheduler& scheduler_;
    RequireLevel require_level_;
    ExtraTime extra_time_;
};
// NOLINTEND(clang-analyzer-cplusplus.NewDeleteLeaks)

} // namespace bookstore::roles
