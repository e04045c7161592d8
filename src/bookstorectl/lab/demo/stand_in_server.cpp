#include "bookstorectl/lab/demo/stand_in_server.hpp"

#include <algorithm>

#include <boost/algorithm/string/case_conv.hpp>
#include <boost/algorithm/string/split.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include <bookstore/platform/base/text.hpp>
#include <bookstore/platform/http/other_sites.hpp>
#include <bookstore/platform/http/problem.hpp>
#include <bookstore/services/outside/stripe.hpp>

#include "bookstorectl/lab/demo/demo_network.hpp"
#include "shop/files/book_csv.hpp"

namespace bookstore::ctl {
namespace demo {

using boost::asio::awaitable;
using outside::StripeStandIn;

// The payment page

namespace {

constexpr std::string_view payment_page_head = R"(<!doctype html>
<html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
<title>Test payment</title><link rel="icon" href="data:,">
<style>
body { margin: 0; font: 1rem/1.5 system-ui, sans-serif; color: #1d2330; background: #f3f4f7 }
header { padding: .7rem 1rem; text-align: center; background: #ffe08a }
main { max-width: 28rem; margin: 2rem auto; padding: 1.5rem; background: #fff; border-radius: .6rem }
h1 { margin: 0 0 1rem; font-size: 1.4rem }
table { width: 100%; margin-bottom: 1.5rem; border-collapse: collapse }
th, td { padding: .5rem 0; text-align: left; vertical-align: top; overflow-wrap: anywhere }
td { padding-left: 1rem; text-align: right; white-space: nowrap }
tbody th { font-weight: normal }
tfoot { font-weight: bold; border-top: 1px solid #c9cdd8 }
form { display: flex; gap: .8rem }
button { flex: 1; padding: .7rem; font: inherit; color: #2b3f9e; background: #fff; cursor: pointer;
         border: 1px solid #2b3f9e; border-radius: .4rem }
button:first-child { flex: 2; color: #fff; background: #2b3f9e }
</style>
<header><strong>No money moves.</strong> This page stands in for Stripe, and asks for no card.</header>
<main><h1>Test payment</h1>
)";

/// "12.50 EUR".
std::string stripe_amount_text(std::int64_t amount, const std::string& currency) {
    const std::string code = boost::to_upper_copy(currency);
    return shop::csv_price(amount, outside::stripe::decimals_of(code)) + " " + base::escape_markup(code);
}

std::string payment_page(const StripeStandIn::Session& session) {
    std::string page = std::string(payment_page_head) + "<table><tbody>\n";
    for (const StripeStandIn::Line& line : session.lines) {
        page += "<tr><th scope=\"row\">";
        if (line.quantity > 1) page += std::to_string(line.quantity) + " × ";
        page += base::escape_markup(line.name) + "<td>";
        page += stripe_amount_text(line.quantity * line.unit_amount, session.currency) + "\n";
    }
    page += "<tfoot><tr><th scope=\"row\">Total<td>" + stripe_amount_text(session.amount, session.currency) +
            "</table>\n";
    if (session.status == "open")
        return page + R"(<form method="post"><button name="choice" value="pay">Pay</button>)"
                      R"(<button name="choice" value="cancel">Cancel</button></form></main></html>)";
    const bool expired = session.status == "expired";
    return page + (expired ? "<p>This payment has expired." : "<p>This payment is complete.") +
           " <a href=\"" + base::escape_markup(expired ? session.cancel_url : session.success_url) +
           "\">Back to the shop</a></main></html>";
}

http::Response set_behaviour(StripeStandIn& stripe, const http::Request& request) {
    constexpr std::size_t evidence_bytes = 150'000;
    stripe.behaviour() = {
        std::string(request.parameter("refusal").value_or("")),
        std::string(request.parameter("forbidden").value_or("")), request.parameter("thin").has_value(),
        request.parameter("evidence") ? evidence_bytes : 0, request.parameter("managed").has_value()};
    return http::json_response(R"({"reads":)" + std::to_string(stripe.reads()) + "}");
}

http::Response unknown_session() {
    return http::problem(404, "There is no such session.");
}

} // namespace

// The server

StandInServer::StandInServer(Context& context, const net::Endpoint& address, std::vector<Receiver> receivers,
                             std::int64_t requests_per_second, bool in_lab)
    : context_(context),
      receivers_(std::move(receivers)),
      router_(in_lab ? http::closed_to_other_sites(routes()) : routes(), {}),
      server_(context.loop, context.scheduler, router_, {.body_bytes_max = 1u << 20}, metrics_),
      options_{.secret_key = context.options.has("live") ? "sk_live_stand_in" : "sk_test_stand_in",
               .url = "http://" + net::to_string(reached_at(server_.listen(address))),
               .requests_per_second = requests_per_second,
               .id_prefix = base::hex(context.random.next()) + "_"},
      stripe_(options_) {}

std::vector<http::Route> StandInServer::routes() {
    using enum http::Verb;
    const auto api = [this](const http::Request& request) { return call_api(request); };
    const std::string filters = "?limit&starting_after&payment_intent&created[gte]";
    std::vector<http::Route> all{
        {post, "/v1/checkout/sessions", api},
        {get, "/v1/checkout/sessions" + filters + "&status", api},
        {get, "/v1/checkout/sessions/{id}?expand[0]", api},
        {post, "/v1/checkout/sessions/{id}/expire", api},
        {post, "/v1/refunds", api},
        {get, "/v1/refunds" + filters, api},
        {get, "/v1/disputes" + filters, api},
        {get, "/v1/refunds/{id}", api},
        {get, "/v1/disputes/{id}", api},
        {post, "/account", [this](const http::Request& request) { return set_behaviour(stripe_, request); }},
        {get, "/pay/{id}", [this](const http::Request& request) { return show_page(request); }},
        {post, "/pay/{id}", [this](const http::Request& request) { return pay(request); }},
        {get, "/sessions", [this](const http::Request&) { return list_sessions(); }},
        {post, "/sessions/{id}/{action}", [this](const http::Request& request) { return act(request); }}};
    for (http::Route& route : all)
        route.in_api = route.pattern.starts_with("/v1/");
    return all;
}

http::Response StandInServer::call_api(const http::Request& request) {
    const outside::HttpCall call{request.verb, request.target, request.headers, request.body};
    outside::Reply reply = stripe_.answer(call, context_.scheduler.wall_now());
    return http::json_response(std::move(reply.body), reply.status);
}

http::Response StandInServer::show_page(const http::Request& request) const {
    const auto session = stripe_.find(request.captures.at(0));
    if (!session) return unknown_session();
    http::Response response{200, "text/html; charset=utf-8", {}, payment_page(*session)};
    return std::move(response)
        .with("Cache-Control", "no-store")
        .with("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'; img-src data:");
}

http::Response StandInServer::pay(const http::Request& request) {
    const auto session = stripe_.find(request.captures.at(0));
    if (!session) return unknown_session();
    std::string next = session->cancel_url;
    if (request.body != "choice=cancel")
        next = stripe_.pay(session->id, context_.scheduler.wall_now()) ? session->success_url : session->url;
    if (std::ranges::any_of(next, [](unsigned char c) { return c <= ' '; }))
        return http::problem(400, "The session's address for the way back is not a URL.");
    return http::text_response("", 303).with("Location", next.empty() ? session->url : next);
}

http::Response StandInServer::list_sessions() const {
    boost::json::array sessions;
    for (const StripeStandIn::Session& one : stripe_.sessions()) {
        boost::json::array refunds;
        for (const StripeStandIn::Refund& refund : one.refunds)
            refunds.push_back(boost::json::object{{"id", refund.id},
                                                  {"ours", refund.ours},
                                                  {"amount", refund.amount},
                                                  {"status", refund.status}});
        sessions.push_back(boost::json::object{{"id", one.id},
                                               {"url", one.url},
                                               {"checkout", one.checkout},
                                               {"status", one.status},
                                               {"paid", one.paid},
                                               {"payment_id", one.payment_id},
                                               {"currency", one.currency},
                                               {"amount", one.amount},
                                               {"refunds", std::move(refunds)}});
    }
    return http::json_response(boost::json::serialize(sessions));
}

http::Response StandInServer::act(const http::Request& request) {
    const std::string &id = request.captures.at(0), &action = request.captures.at(1);
    const std::string value(request.parameter("value").value_or(""));
    const base::WallTime now = context_.scheduler.wall_now();
    if (!stripe_.find(id)) return unknown_session();
    queue_events();
    bool done = false;
    if (action == "pay")
        done = stripe_.pay(id, now, value == "delayed");
    else if (action == "settle")
        done = stripe_.settle(id, value != "failed", now);
    else if (action == "refund")
        done = stripe_.refund(id, static_cast<std::int64_t>(base::parse_unsigned(value).value_or(0)), now);
    else if (action == "fail-refund")
        done = stripe_.fail_refund(id, value, now);
    else if (action == "dispute")
        done = stripe_.dispute(id, value, now);
    else
        return http::problem(404, "The actions are pay, settle, refund, fail-refund and dispute.");
    if (request.parameter("quiet")) stripe_.take_events(now);
    return done ? http::json_response("{}") : http::problem(409, "The session's state does not allow this.");
}

// Events

void StandInServer::queue_events() {
    for (std::string& event : stripe_.take_events(context_.scheduler.wall_now()))
        if (!receivers_.empty()) deliveries_.push_back({std::move(event)});
}

void StandInServer::start(TaskGroup& tasks) {
    const auto task = [this, &tasks] { return deliver_events(tasks); };
    tasks.start(task);
}

awaitable<void> StandInServer::deliver_events(TaskGroup& tasks) {
    constexpr std::size_t sending_max = 16;
    while (!stopped_) {
        queue_events();
        for (std::size_t left = deliveries_.size(); left > 0 && sending_ < sending_max; --left) {
            Delivery delivery = std::move(deliveries_.front());
            deliveries_.pop_front();
            if (delivery.due > context_.scheduler.now()) {
                deliveries_.push_back(std::move(delivery));
                continue;
            }
            ++sending_;
            const auto task = [this, delivery] { return deliver(delivery); };
            tasks.start(task);
        }
        co_await context_.pause(base::milliseconds(25));
    }
}

awaitable<void> StandInServer::deliver(Delivery delivery) {
    constexpr unsigned attempts_max = 100;
    const Receiver& receiver = receivers_[next_receiver_++ % receivers_.size()];
    http::ClientRequest request{http::Verb::post, receiver.target, {}, delivery.event};
    request.headers.emplace_back("Stripe-Signature",
                                 stripe_.signature(delivery.event, context_.scheduler.wall_now()));
    const auto response = co_await context_.send(receiver.endpoint, std::move(request), base::seconds(5));
    --sending_;
    if ((response && response->status / 100 == 2) || ++delivery.attempts == attempts_max) co_return;
    delivery.due = context_.scheduler.now() + delivery.attempts * base::milliseconds(200);
    deliveries_.push_back(std::move(delivery));
}

// The command

namespace {

net::Endpoint loopback_address(const std::string& option, const std::string& text) {
    const bool any_port = option == "listen" && text.ends_with(":0");
    auto address = net::parse_endpoint(any_port ? text.substr(0, text.size() - 1) + "1" : text);
    if (!address || !net::is_loopback(*address))
        throw UsageError("--" + option + ": '" + text +
                         "' is not a loopback address with a port; allowed is e.g. 127.0.0.1:3290");
    if (any_port) address->port = 0;
    return *address;
}

std::vector<StandInServer::Receiver> parse_receivers(const std::string& text) {
    constexpr std::string_view scheme = "http://";
    std::vector<std::string> urls;
    if (!text.empty()) boost::split(urls, text, [](char c) { return c == ','; });
    std::vector<StandInServer::Receiver> receivers;
    for (const std::string& url : urls) {
        const std::size_t path = url.find('/', scheme.size());
        if (!url.starts_with(scheme) || path == std::string::npos)
            throw UsageError("--events=" + url + ": allowed is e.g. http://127.0.0.1:3213/v1/stripe/events");
        receivers.push_back(
            {loopback_address("events", url.substr(scheme.size(), path - scheme.size())), url.substr(path)});
    }
    return receivers;
}

awaitable<int> serve_stand_in(Context& context) {
    const Options& options = context.options;
    const net::Endpoint address =
        loopback_address("listen", options.setting("listen").value_or("127.0.0.1:3290"));
    auto receivers = parse_receivers(options.setting("events").value_or(""));
    const std::int64_t rate = options.number("rate", 25, 0, 1'000'000);
    StandInServer server(context, address, std::move(receivers), rate);
    context.out << "A stand-in for Stripe, which moves no money: " << server.options().url << '\n'
                << std::flush;
    TaskGroup tasks(context.loop.get_executor());
    server.start(tasks);
    while (!context.interruption.happened())
        static_cast<void>(co_await context.interruption.sleep(base::seconds(3'600)));
    server.stop();
    co_await tasks.wait();
    co_return 0;
}

constexpr CommandOption stand_in_options[] = {
    {"listen", "ADDRESS", "On loopback: 127.0.0.1:3290. Port 0 takes a free one."},
    {"events", "URL,...", "The frontends' /v1/stripe/events, on loopback."},
    {"rate", "N", "Requests a second for each endpoint: 25. 0: no limit."},
    {"live", "", "Takes the key sk_live_stand_in, so that orders are no tests."},
};

} // namespace
} // namespace demo

extern const Command stripe_stand_in_command{
    .name = "stripe-stand-in",
    .synopsis = "[--events=URL]",
    .summary = "Stands in for Stripe in tests; moves no money.",
    .details =
        "Serves the part of Stripe's API that the shop uses, and a page for each test payment. It keeps\n"
        "nothing on disk. Set [stripe] api-url to its address; the secret key is sk_test_stand_in, and the\n"
        "webhook's secret is whsec_test_stand_in.\n"
        "\nGET /sessions lists the sessions. POST /sessions/ID/ACTION acts as a customer, a bank or the\n"
        "dashboard; with the parameter quiet, the event is lost:\n"
        "  pay[?value=delayed]      delayed: as a direct debit, which settle ends\n"
        "  settle[?value=failed]\n"
        "  refund?value=AMOUNT\n"
        "  fail-refund?value=ID\n"
        "  dispute?value=STATUS\n"
        "\nPOST /account replaces the account's behaviour by its parameters, and shows the number of reads:\n"
        "  refusal=CODE             refuses new sessions, e.g. with testmode_charges_only\n"
        "  forbidden=ENDPOINT       answers 403, e.g. to GET /v1/disputes\n"
        "  managed                  has Managed Payments on by default\n"
        "  thin                     sends thin events\n"
        "  evidence                 gives each dispute 150 KB of evidence\n",
    .options = demo::stand_in_options,
    .run = &demo::serve_stand_in,
};

} // namespace bookstore::ctl
