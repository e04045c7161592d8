#pragma once
/// \file
/// One real frontend node in a shop of three catalog and two order replicas that the test plays.
#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <catch2/catch.hpp>

#include <bookstore/platform/http/router.hpp>
#include <bookstore/platform/net/loop.hpp>
#include <bookstore/platform/net/promise.hpp>
#include <bookstore/protocol/cache.hpp>
#include <bookstore/protocol/methods.hpp>
#include <bookstore/protocol/settings.hpp>
#include <bookstore/roles/group/node.hpp>

#include "support/cached_response.hpp"
#include "support/virtual_scheduler.hpp"

namespace bookstore::roles::frontend::test {

using base::Errc;
using base::milliseconds;
using base::seconds;
using cluster::Role;
using http::Verb;

/// One call that the frontend made.
struct SentCall {
    net::Endpoint to;
    rpc::Method method{};
    std::string request;
    base::TimePoint deadline;
    net::Promise<base::result<std::string>> answer;

    template <typename Message>
    Message as() const {
        return decode<Message>(request).value();
    }
};

class FakeTransport final : public rpc::Transport {
public:
    /// The answer, or nothing to leave the call open until the test or the deadline ends it.
    using Answerer = std::function<std::optional<base::result<std::string>>(const SentCall&)>;

    explicit FakeTransport(base::Scheduler& scheduler) : scheduler_(scheduler) {}

    void on_call(rpc::Method method, CallHandler handler) override {
        call_handlers[method] = std::move(handler);
    }
    void on_message(rpc::Method method, MessageHandler handler) override {
        message_handlers[method] = std::move(handler);
    }
    void on_state(StateHandler) override {}
    void notify(const net::Endpoint&, rpc::Method, std::string) override {}

    boost::asio::awaitable<base::result<std::string>>
    call(net::Endpoint to, rpc::Method method, std::string request, base::TimePoint deadline) override {
        const auto made =
            std::make_shared<SentCall>(SentCall{std::move(to), method, std::move(request), deadline, {}});
        calls.push_back(made);
        if (closed_) made->answer.set(base::Errc::stopping);
        if (const auto found = answerers.find(method); found != answerers.end())
            if (const auto now = found->second(*made)) made->answer.set(*now);
        const auto late = scheduler_.at(deadline, [made] { made->answer.set(base::Errc::timed_out); });
        auto answer = made->answer;
        co_return co_await std::move(answer).wait();
    }

    std::vector<std::shared_ptr<SentCall>> made(rpc::Method method) const {
        std::vector<std::shared_ptr<SentCall>> some;
        for (const auto& call : calls)
            if (call->method == method) some.push_back(call);
        return some;
    }

    /// Ends every call, and those to come.
    void close() {
        closed_ = true;
        for (const auto& call : calls)
            call->answer.set(base::Errc::stopping);
    }

    std::vector<std::shared_ptr<SentCall>> calls;
    std::map<rpc::Method, Answerer> answerers;
    std::map<rpc::Method, CallHandler> call_handlers;
    std::map<rpc::Method, MessageHandler> message_handlers;

private:
    base::Scheduler& scheduler_;
    bool closed_ = false;
};

inline cluster::Config shop_config() {
    cluster::Config config;
    config.role = Role::frontend;
    const auto at = [](std::uint16_t port) { return net::Endpoint{"127.0.0.1", port}; };
    config.replicas[static_cast<std::size_t>(Role::catalog)] = {at(1), at(2), at(3)};
    config.replicas[static_cast<std::size_t>(Role::order)] = {at(11), at(12)};
    config.replicas[static_cast<std::size_t>(Role::frontend)] = {at(21)};
    config.credentials = {"cluster", {{"alice", "admin"}}};
    return config;
}

/// An answer that comes later.
using Pending = std::shared_ptr<std::optional<http::Response>>;

struct Shop {
    explicit Shop(cluster::Config with = shop_config(), std::uint64_t seed = 42)
        : random(seed), config(std::move(with)) {
        for (const auto role : {Role::catalog, Role::order, Role::frontend})
            for (const auto& endpoint : config.of(role))
                reports[endpoint] = cluster::Heartbeat{
                    .ready = true, .version = 7, .digest = 0xabc, .group_feature_level = shop::feature_level};
        transport.answerers[method::lease] = [this](const SentCall& call) { return lease(call); };
        transport.answerers[method::query] = [this](const SentCall& call) { return query(call); };
        transport.answerers[method::read_settings] = [](const SentCall&) {
            return std::optional<base::result<std::string>>(encode(SavedSettings()));
        };
        const auto probe = [this](net::Endpoint to, base::TimePoint) { return heartbeat(to); };
        node = make_frontend_node(
            NodeContext{config, scheduler.executor(), scheduler, random, metrics, transport}, probe);
        router.emplace(node->routes(), config.credentials);
    }

    /// Lets everything that is under way come to its end: a coroutine that waits for ever is a leak.
    ~Shop() {
        transport.close();
        net::spawn(scheduler.executor(), "stop", [this] { return node->stop(scheduler.now()); });
        scheduler.run_for(seconds(10));
    }
    Shop(const Shop&) = delete;
    Shop& operator=(const Shop&) = delete;

    /// Started, every replica up, registered.
    static std::unique_ptr<Shop> open() {
        auto shop = std::make_unique<Shop>();
        shop->node->start();
        shop->scheduler.run_for({});
        return shop;
    }

    // The frontend, from outside.
    Pending begin(Verb verb, std::string target, std::string payload = {}, http::Headers headers = {}) {
        auto answer = std::make_shared<std::optional<http::Response>>();
        http::Request request = parse(verb, std::move(target));
        request.body = std::move(payload);
        request.headers = std::move(headers);
        request.deadline = scheduler.now() + seconds(3);
        net::spawn(scheduler.executor(), "request",
                   [this, answer, request = std::move(request)] { return serve(answer, request); });
        scheduler.run_for({});
        return answer;
    }
    http::Response finish(const Pending& pending) {
        if (!scheduler.run_until([&] { return pending->has_value(); }, seconds(30)))
            throw std::runtime_error("no answer");
        return **pending;
    }
    http::Response send(Verb verb, std::string target, std::string payload = {}, http::Headers headers = {}) {
        return finish(begin(verb, std::move(target), std::move(payload), std::move(headers)));
    }
    http::Response get(std::string target) { return send(Verb::get, std::move(target)); }

    /// Leaves every query open; the test answers them.
    void hold_queries() {
        transport.answerers[method::query] = [](const SentCall&) {
            return std::optional<base::result<std::string>>();
        };
    }
    void answer(const SentCall& held, std::uint64_t read_at, std::string with) {
        held.answer.set(encode(QueryAnswer{200, std::move(with), read_at, held.as<Query>().tags()}));
        scheduler.run_for({});
    }

    /// The answer to the catalog's leader when it announces a write to `tags` at `index`.
    base::result<std::string> announce(std::uint64_t index, std::vector<roles::Tag> tags,
                                       std::optional<std::uint64_t> in_term = {}) {
        const Invalidation message{in_term.value_or(grant.term), index, session(), std::move(tags)};
        return deliver(method::invalidate, encode(message));
    }
    base::result<std::string> deliver(rpc::Method method, std::string message) {
        auto answer = std::make_shared<std::optional<base::result<std::string>>>();
        net::spawn(scheduler.executor(), "call", [this, method, answer, message = std::move(message)] {
            return receive(method, message, answer);
        });
        if (!scheduler.run_until([&] { return answer->has_value(); }, seconds(30)))
            throw std::runtime_error("no answer");
        return **answer;
    }

    std::uint64_t session() const {
        return transport.made(method::lease).front()->as<LeaseRequest>().session;
    }
    const net::Endpoint& at(Role role, unsigned id) const { return config.of(role).at(id); }
    std::size_t queries() const { return transport.made(method::query).size(); }
    /// The value of a counter in /metrics, with its labels if it has any.
    double metric(const std::string& name) const {
        const std::string text = "\n" + metrics.expose();
        const auto found = text.find("\n" + name + " ");
        if (found == std::string::npos) throw std::runtime_error("no metric " + name);
        return std::stod(text.substr(found + name.size() + 2));
    }

    bookstore::test::VirtualScheduler scheduler; ///< destroyed last: it owns coroutines that never ended
    base::Random random;
    base::Metrics metrics;
    FakeTransport transport{scheduler};
    cluster::Config config;

    // How the others behave.
    std::map<net::Endpoint, base::result<cluster::Heartbeat>> reports;
    std::optional<unsigned> leader = 0;
    LeaseAnswer grant{5, 7, 1'000'000};  ///< what the leader answers to who asks for a lease
    std::uint64_t version = 7;           ///< that every catalog replica has applied
    std::string body = "{\"books\":[]}"; ///< of every query's answer
    std::uint16_t status = 200;

    std::size_t cached_responses = 0;

    std::unique_ptr<Node> node;
    std::optional<http::Router> router;

private:
    static http::Request parse(Verb verb, std::string target) {
        http::Request request;
        request.verb = verb;
        request.target = target;
        const auto question = target.find('?');
        request.path = target.substr(0, question);
        std::string rest = question == std::string::npos ? std::string() : target.substr(question + 1);
        while (!rest.empty()) {
            const std::string pair = rest.substr(0, rest.find('&'));
            rest.erase(0, pair.size() + 1);
            const auto equals = std::min(pair.find('='), pair.size());
            request.query.emplace_back(pair.substr(0, equals),
                                       pair.substr(std::min(equals + 1, pair.size())));
        }
        return request;
    }

    boost::asio::awaitable<void> serve(Pending answer, http::Request request) {
        if (auto cached =
                bookstore::test::cached_response(node->cached_responder(), request, scheduler.now())) {
            ++cached_responses;
            *answer = std::move(*cached);
            co_return;
        }
        const auto done = [answer](http::Response response) { *answer = std::move(response); };
        router->handle(request, http::Responder(scheduler.executor(), done));
    }
    boost::asio::awaitable<void> receive(rpc::Method method, std::string message,
                                         std::shared_ptr<std::optional<base::result<std::string>>> answer) {
        *answer =
            co_await transport.call_handlers.at(method)(std::move(message), scheduler.now() + seconds(1));
    }
    boost::asio::awaitable<base::result<cluster::Heartbeat>> heartbeat(net::Endpoint to) {
        co_return reports.at(to);
    }

    std::optional<base::result<std::string>> lease(const SentCall& call) {
        if (!leader || call.to != at(Role::catalog, *leader)) return Errc::not_leader;
        return encode(grant);
    }
    std::optional<base::result<std::string>> query(const SentCall& call) {
        const auto asked = call.as<Query>();
        if (asked.minimum_version > version) return Errc::not_ready;
        return encode(QueryAnswer{status, body, version, asked.tags()});
    }
};

inline std::string header_of(const http::Response& response, std::string_view name) {
    return std::string(response.header(name).value_or("(none)"));
}

using Answer = std::optional<base::result<std::string>>;

/// An order replica's answer, to each purchase of a call alike.
struct Says {
    Says(PurchaseAnswer purchase) : answer(std::move(purchase)) {}
    Says(Errc failure) : answer(failure) {}
    Says(std::nullopt_t) {}
    std::optional<base::result<PurchaseAnswer>> answer; ///< of each; none: silence
};

inline PurchaseAnswer bought(std::string key = "k") {
    PurchaseAnswer answer;
    answer.order = {shop::OrderNumber{17},
                    std::move(key),
                    base::WallTime{0},
                    {{shop::ItemId{2}, "RPCs for Dummies", 1, 200}},
                    200};
    return answer;
}

/// Order replicas that say these to one call after the other.
inline void orders_say(Shop& shop, std::vector<Says> words) {
    shop.transport.answerers[method::purchase] =
        [words, next = std::size_t{0}](const SentCall& call) mutable -> Answer {
        const Says& said = words.at(std::min(next++, words.size() - 1));
        if (!said.answer) return std::nullopt;
        PurchaseAnswers answers;
        answers.answers.assign(call.as<Purchases>().purchases.size(), *said.answer);
        return encode(answers);
    };
}

/// Of all calls, one behind the other.
inline std::vector<Purchase> purchases_sent(const Shop& shop) {
    std::vector<Purchase> sent;
    for (const auto& call : shop.transport.made(method::purchase))
        for (Purchase& purchase : call->as<Purchases>().purchases)
            sent.push_back(std::move(purchase));
    return sent;
}

inline std::vector<std::string> keys_sent(const Shop& shop) {
    std::vector<std::string> keys;
    for (const Purchase& purchase : purchases_sent(shop))
        keys.push_back(purchase.key);
    return keys;
}

} // namespace bookstore::roles::frontend::test
