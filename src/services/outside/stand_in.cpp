#include <bookstore/services/outside/stand_in.hpp>

#include <algorithm>
#include <deque>
#include <map>
#include <utility>

#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <boost/url/pct_string_view.hpp>

#include <bookstore/platform/base/text.hpp>
#include <bookstore/services/outside/stripe.hpp>

namespace bookstore::outside {
namespace {

namespace json = boost::json;

constexpr std::int64_t amount_min = 50, amount_max = 99'999'999; ///< Stripe's, for USD and EUR
constexpr std::int64_t session_seconds_min = 1'800;

/// An answer with an error, thrown while a request is handled.
struct Rejection {
    int status = 400;
    std::string code, message, param = {}, type = "invalid_request_error";
};

/// The parameters of a request. A handler takes those that it knows.
class Parameters {
public:
    explicit Parameters(std::string form) {
        std::ranges::replace(form, '+', ' ');
        for (std::string_view rest = form; !rest.empty();) {
            const std::string_view pair = rest.substr(0, rest.find('&'));
            rest.remove_prefix(std::min(rest.size(), pair.size() + 1));
            const std::string_view name = pair.substr(0, pair.find('='));
            values_[decoded(name)] = decoded(pair.substr(std::min(pair.size(), name.size() + 1)));
        }
    }
    bool operator==(const Parameters&) const = default;

    bool has(const std::string& name) const { return values_.contains(name); }
    std::string text(const std::string& name) {
        auto taken = values_.extract(name);
        return taken ? std::move(taken.mapped()) : std::string();
    }
    std::string required(const std::string& name) {
        std::string value = text(name);
        if (value.empty()) throw Rejection{400, "parameter_missing", "Missing " + name + ".", name};
        return value;
    }
    std::int64_t number(const std::string& name, std::int64_t min, std::int64_t max) {
        const auto value = base::parse_unsigned(required(name));
        if (!value || std::cmp_less(*value, min) || std::cmp_greater(*value, max))
            throw Rejection{400, "parameter_invalid_integer", name + " is out of range.", name};
        return static_cast<std::int64_t>(*value);
    }
    /// The members of "name[...]".
    json::object members(const std::string& name) {
        json::object all;
        const std::string prefix = name + "[";
        for (auto at = values_.lower_bound(prefix); at != values_.end() && at->first.starts_with(prefix);) {
            all[at->first.substr(prefix.size(), at->first.size() - prefix.size() - 1)] = at->second;
            at = values_.erase(at);
        }
        return all;
    }
    void refuse_others() const {
        if (values_.empty()) return;
        const std::string& name = values_.begin()->first;
        throw Rejection{400, "parameter_unknown", "The stand-in does not know " + name + ".", name};
    }

private:
    static std::string decoded(std::string_view text) {
        const auto valid = boost::urls::make_pct_string_view(text);
        if (!valid) throw Rejection{400, "", "The parameters are not percent-encoded."};
        return valid->decode();
    }

    std::map<std::string, std::string> values_;
};

/// An object of the API, as lists see it.
struct Listed {
    std::string id;
    std::int64_t created = 0;
    std::size_t session = 0, refund = 0; ///< indexes
    json::object metadata = {};
    std::string status = {}; ///< of a dispute, as is `amount`
    std::int64_t amount = 0;
};

struct StoredSession : StripeStandIn::Session {
    std::int64_t expires_at = 0;
    std::size_t dispute_index = 0; ///< once it has a dispute

    std::int64_t refundable() const {
        std::int64_t left = paid ? amount : 0;
        for (const StripeStandIn::Refund& refund : refunds)
            if (refund.status != "failed") left -= refund.amount;
        return left;
    }
};

json::value text_or_null(const std::string& text) {
    return text.empty() ? json::value() : json::value(text);
}

std::string metadata_text(const json::object& metadata, std::string_view name) {
    const json::value* value = metadata.if_contains(name);
    return value != nullptr ? std::string(value->as_string()) : std::string();
}

Reply reply_with(const Rejection& rejection) {
    json::object error{{"type", rejection.type}, {"message", rejection.message}};
    if (!rejection.code.empty()) error["code"] = rejection.code;
    if (!rejection.param.empty()) error["param"] = rejection.param;
    return {rejection.status, json::serialize(json::object{{"error", std::move(error)}})};
}

} // namespace

struct StripeStandIn::Impl {
    struct Remembered {
        std::string path;
        Parameters parameters;
        std::string answer;
    };
    using Show = json::object (Impl::*)(const Listed&) const;

    Options options;
    Behaviour behaviour;
    std::uint64_t reads = 0;
    std::int64_t now = 0; ///< seconds
    std::vector<StoredSession> sessions;
    std::vector<Listed> listed_sessions, refunds, disputes;
    std::map<std::string, std::size_t> indexes; ///< of sessions, by their ids and those of their payments
    std::multimap<std::int64_t, std::size_t> expiries;
    std::map<std::string, Remembered> keys;
    std::deque<std::pair<std::int64_t, std::string>> key_times;
    std::map<std::string, std::int64_t> requests; ///< in this second, by endpoint
    std::vector<std::string> events;
    std::size_t event_count = 0;

    /// The time never goes back.
    void advance(base::WallTime to) {
        const std::int64_t second = static_cast<std::int64_t>(to) / 1'000;
        if (second != now) requests.clear();
        now = std::max(now, second);
        while (!expiries.empty() && expiries.begin()->first <= now)
            expire(expiries.extract(expiries.begin()).mapped());
        const auto key_seconds = std::chrono::ceil<base::seconds>(options.key_time).count();
        for (; !key_times.empty() && key_times.front().first + key_seconds <= now; key_times.pop_front())
            keys.erase(key_times.front().second);
    }

    /// The session with this id, or with this payment, at `time`. Null when there is none.
    StoredSession* at(const std::string& id, base::WallTime time) {
        advance(time);
        const auto found = indexes.find(id);
        return found == indexes.end() ? nullptr : &sessions[found->second];
    }

    std::size_t existing(const std::string& id) const {
        const auto found = indexes.find(id);
        if (found == indexes.end()) throw Rejection{404, "resource_missing", "There is no such object."};
        return found->second;
    }

    std::string new_id(std::string_view kind, std::size_t index) const {
        return std::string(kind) + (is_live() ? "_live_" : "_test_") + options.id_prefix +
               std::to_string(index + 1);
    }

    bool is_live() const { return options.secret_key.contains("_live_"); }

    // Objects and events

    json::object show_session(const Listed& listed) const {
        const StoredSession& session = sessions[listed.session];
        return {{"id", session.id},
                {"object", "checkout.session"},
                {"created", listed.created},
                {"expires_at", session.expires_at},
                {"mode", "payment"},
                {"livemode", is_live()},
                {"status", session.status},
                {"payment_status", session.paid ? "paid" : "unpaid"},
                {"payment_intent", text_or_null(session.payment_id)},
                {"amount_total", session.amount},
                {"currency", session.currency},
                {"metadata", listed.metadata},
                {"url", text_or_null(session.status == "open" ? session.url : "")}};
    }

    json::object show_refund(const Listed& listed) const {
        const StoredSession& session = sessions[listed.session];
        const Refund& refund = session.refunds[listed.refund];
        return {{"id", refund.id},
                {"object", "refund"},
                {"created", listed.created},
                {"payment_intent", session.payment_id},
                {"amount", refund.amount},
                {"currency", session.currency},
                {"status", refund.status},
                {"metadata", listed.metadata},
                {"pending_reason", text_or_null(refund.status == "pending" ? "insufficient_funds" : "")}};
    }

    json::object show_dispute(const Listed& listed) const {
        const StoredSession& session = sessions[listed.session];
        json::object evidence;
        evidence["uncategorized_text"] = std::string(behaviour.evidence_bytes, 'x');
        return {{"id", listed.id},           {"object", "dispute"},
                {"created", listed.created}, {"payment_intent", session.payment_id},
                {"amount", listed.amount},   {"currency", session.currency},
                {"status", listed.status},   {"evidence", std::move(evidence)}};
    }

    void announce(std::string_view type, json::object object) {
        json::object event{{"id", new_id("evt", event_count++)},
                           {"object", "event"},
                           {"api_version", stripe::api_version},
                           {"created", now},
                           {"livemode", is_live()},
                           {"type", type}};
        if (behaviour.thin_events) {
            const std::string kind(object.at("object").as_string()), id(object.at("id").as_string());
            std::string path = "/v1/" + kind + "s/";
            std::ranges::replace(path, '.', '/');
            event.erase("api_version");
            event["object"] = "v2.core.event";
            event["created"] = base::to_iso8601(base::WallTime{now * 1'000});
            event["type"] = "v1." + std::string(type);
            event["related_object"] = json::object{{"id", id}, {"type", kind}, {"url", path + id}};
        } else {
            event["data"].emplace_object()["object"] = std::move(object);
        }
        events.push_back(json::serialize(event));
    }

    void announce_session(std::string_view type, const StoredSession& session) {
        announce(type, show_session(listed_sessions[existing(session.id)]));
    }

    bool expire(std::size_t index) {
        if (sessions[index].status != "open") return false;
        sessions[index].status = "expired";
        announce_session("checkout.session.expired", sessions[index]);
        return true;
    }

    json::object add_refund(std::size_t index, std::int64_t amount, json::object metadata) {
        StoredSession& session = sessions[index];
        const std::string id = new_id("re", refunds.size());
        session.refunds.push_back(
            {id, metadata_text(metadata, "refund"), amount, behaviour.lacks_funds ? "pending" : "succeeded"});
        refunds.push_back({id, now, index, session.refunds.size() - 1, std::move(metadata)});
        announce("refund.created", show_refund(refunds.back()));
        return show_refund(refunds.back());
    }

    // The API. Its functions throw Rejection before they change anything.

    static void take_lines(Parameters& given, StoredSession& session) {
        for (std::size_t index = 0;; ++index) {
            const std::string item = "line_items[" + std::to_string(index) + "]";
            if (index > 0 && !given.has(item + "[quantity]")) return;
            if (index == stripe::line_items_max) throw Rejection{400, "", "Too many lines.", "line_items"};
            const Line line{given.required(item + "[price_data][product_data][name]"),
                            given.number(item + "[quantity]", 1, 999'999),
                            given.number(item + "[price_data][unit_amount]", 0, amount_max)};
            const std::string currency = given.required(item + "[price_data][currency]");
            if (index > 0 && currency != session.currency)
                throw Rejection{400, "", "All lines need one currency.", "line_items"};
            given.text(item + "[price_data][tax_behavior]");
            session.currency = currency;
            session.amount += line.quantity * line.unit_amount;
            session.lines.push_back(line);
        }
    }

    json::object create_session(Parameters given) {
        if (!behaviour.refusal.empty())
            throw Rejection{400, behaviour.refusal, "The account cannot take payments."};
        if (given.text("managed_payments[enabled]") != "false" && behaviour.managed_payments)
            throw Rejection{
                400, "", "Managed Payments is on by default, and needs the tax code of a digital product."};
        StoredSession session{};
        if (given.required("mode") != "payment")
            throw Rejection{400, "", "The mode must be payment.", "mode"};
        session.expires_at = now + stripe::session_seconds_max;
        if (given.has("expires_at"))
            session.expires_at = given.number("expires_at", now + session_seconds_min, session.expires_at);
        session.success_url = given.required("success_url");
        session.cancel_url = given.text("cancel_url");
        given.text("client_reference_id");
        given.text("customer_email");
        given.members("payment_intent_data[metadata]");
        json::object metadata = given.members("metadata");
        take_lines(given, session);
        given.refuse_others();
        if (session.amount < amount_min) throw Rejection{400, "amount_too_small", "The total is too small."};
        if (session.amount > amount_max) throw Rejection{400, "amount_too_large", "The total is too large."};

        const std::size_t index = sessions.size();
        session.id = new_id("cs", index);
        session.url = options.url + "/pay/" + session.id;
        session.checkout = metadata_text(metadata, "checkout");
        session.status = "open";
        indexes[session.id] = index;
        expiries.emplace(session.expires_at, index);
        listed_sessions.push_back({session.id, now, index, 0, std::move(metadata)});
        sessions.push_back(std::move(session));
        return show_session(listed_sessions.back());
    }

    json::object read_session(std::size_t index, Parameters given) const {
        const bool expanded = given.text("expand[0]") == "payment_intent";
        given.refuse_others();
        const StoredSession& session = sessions[index];
        json::object shown = show_session(listed_sessions[index]);
        if (!expanded || session.payment_id.empty()) return shown;
        const char* unpaid = session.failed ? "requires_payment_method" : "processing";
        shown["payment_intent"] = json::object{{"id", session.payment_id},
                                               {"object", "payment_intent"},
                                               {"status", session.paid ? "succeeded" : unpaid}};
        return shown;
    }

    json::object create_refund(Parameters given) {
        const std::size_t index = existing(given.required("payment_intent"));
        const StoredSession& session = sessions[index];
        if (std::ranges::contains(behaviour.broken_payments, session.payment_id))
            throw Rejection{500, "", "An unknown error has occurred.", "", "api_error"};
        const std::int64_t left = session.refundable();
        const std::int64_t amount = given.has("amount") ? given.number("amount", 1, amount_max) : left;
        json::object metadata = given.members("metadata");
        given.refuse_others();
        if (!session.dispute.empty() && session.dispute != "won" && !session.dispute.starts_with("warning"))
            throw Rejection{400, "charge_disputed", "The payment is disputed."};
        if (left == 0) throw Rejection{400, "charge_already_refunded", "Nothing is left to refund."};
        if (amount > left) throw Rejection{400, "", "The amount is more than is left.", "amount"};
        return add_refund(index, amount, std::move(metadata));
    }

    json::object list(const std::vector<Listed>& all, Show show, Parameters given) const {
        const std::int64_t limit = given.has("limit") ? given.number("limit", 1, 100) : 10;
        const std::int64_t since = given.has("created[gte]") ? given.number("created[gte]", 0, INT64_MAX) : 0;
        const std::string payment = given.text("payment_intent"), after = given.text("starting_after");
        const std::string status = &all == &listed_sessions ? given.text("status") : "";
        given.refuse_others();
        auto next = all.rbegin();
        if (!after.empty()) {
            next = std::find_if(next, all.rend(), [&](const Listed& one) { return one.id == after; });
            if (next == all.rend()) throw Rejection{400, "resource_missing", "No such id.", "starting_after"};
            ++next;
        }
        json::array data;
        bool more = false;
        for (; next != all.rend() && next->created >= since && !more; ++next) {
            const StoredSession& session = sessions[next->session];
            if (!payment.empty() && session.payment_id != payment) continue;
            if (!status.empty() && session.status != status) continue;
            more = std::cmp_equal(data.size(), limit);
            if (!more) data.emplace_back((this->*show)(*next));
        }
        return {{"object", "list"}, {"data", std::move(data)}, {"has_more", more}};
    }

    static const Listed& with_id(const std::vector<Listed>& all, const std::string& id) {
        const auto found = std::ranges::find(all, id, &Listed::id);
        if (found == all.end()) throw Rejection{404, "resource_missing", "There is no such object."};
        return *found;
    }

    /// `id`: that in the path.
    json::object dispatch(const std::string& endpoint, const std::string& id, Parameters given) {
        if (endpoint == "POST /v1/checkout/sessions") return create_session(std::move(given));
        if (endpoint == "POST /v1/refunds") return create_refund(std::move(given));
        if (endpoint == "GET /v1/checkout/sessions")
            return list(listed_sessions, &Impl::show_session, std::move(given));
        if (endpoint == "GET /v1/refunds") return list(refunds, &Impl::show_refund, std::move(given));
        if (endpoint == "GET /v1/disputes") return list(disputes, &Impl::show_dispute, std::move(given));
        if (endpoint == "GET /v1/refunds/{id}") return show_refund(with_id(refunds, id));
        if (endpoint == "GET /v1/disputes/{id}") return show_dispute(with_id(disputes, id));
        if (endpoint == "GET /v1/checkout/sessions/{id}") return read_session(existing(id), std::move(given));
        if (endpoint != "POST /v1/checkout/sessions/{id}/expire")
            throw Rejection{404, "", "The stand-in does not have this endpoint."};
        given.refuse_others();
        if (!expire(existing(id))) throw Rejection{400, "", "Only an open session can be expired."};
        return show_session(listed_sessions[existing(id)]);
    }

    std::string answer(const HttpCall& call) {
        if (http::find_header(call.headers, "Authorization") != "Bearer " + options.secret_key)
            throw Rejection{401, "", "The secret key is wrong."};
        const std::string target = call.url.substr(std::min(call.url.find("/v1/"), call.url.size()));
        const std::string path = target.substr(0, target.find('?'));
        const bool is_post = call.verb == http::Verb::post;
        const Parameters given(is_post ? call.body : target.substr(std::min(path.size() + 1, target.size())));

        std::string endpoint = path, id;
        for (const std::string_view folder : {"/v1/checkout/sessions/", "/v1/refunds/", "/v1/disputes/"}) {
            if (!path.starts_with(folder)) continue;
            id = path.substr(folder.size(), path.find('/', folder.size()) - folder.size());
            endpoint.replace(folder.size(), id.size(), "{id}");
        }
        endpoint = std::string(to_string(call.verb)) + " " + endpoint;
        if (!is_post) ++reads;
        if (endpoint == behaviour.forbidden) throw Rejection{403, "", "The key lacks the right to this."};
        if (options.requests_per_second > 0 && ++requests[endpoint] > options.requests_per_second)
            throw Rejection{429, "rate_limit", "Too many requests to this endpoint."};

        const std::string key(is_post ? http::find_header(call.headers, "Idempotency-Key").value_or("") : "");
        if (const auto known = keys.find(key); known != keys.end()) {
            if (known->second.path == path && known->second.parameters == given) return known->second.answer;
            throw Rejection{400, "", "This key was used with other parameters.", "", "idempotency_error"};
        }
        std::string body = json::serialize(dispatch(endpoint, id, given));
        if (key.empty()) return body;
        keys.emplace(key, Remembered{path, given, body});
        key_times.emplace_back(now, key);
        return body;
    }
};

StripeStandIn::StripeStandIn(Options options) : impl_(std::make_unique<Impl>()) {
    impl_->options = std::move(options);
}

StripeStandIn::~StripeStandIn() = default;

Reply StripeStandIn::answer(const HttpCall& call, base::WallTime now) {
    impl_->advance(now);
    try {
        return {200, impl_->answer(call)};
    } catch (const Rejection& rejection) {
        return reply_with(rejection);
    }
}

StripeStandIn::Behaviour& StripeStandIn::behaviour() {
    return impl_->behaviour;
}

std::uint64_t StripeStandIn::reads() const {
    return impl_->reads;
}

std::int64_t StripeStandIn::balance(const std::string& currency) const {
    std::int64_t sum = 0;
    for (const StoredSession& session : impl_->sessions)
        if (session.currency == currency) sum += session.refundable();
    for (const Listed& dispute : impl_->disputes)
        if (dispute.status == "lost" && impl_->sessions[dispute.session].currency == currency)
            sum -= dispute.amount;
    return sum;
}

bool StripeStandIn::pay(const std::string& id, base::WallTime now, bool delayed) {
    StoredSession* session = impl_->at(id, now);
    if (session == nullptr || session->status != "open") return false;
    const std::size_t index = impl_->existing(id);
    session->status = "complete";
    session->paid = !delayed;
    session->payment_id = impl_->new_id("pi", index);
    impl_->indexes[session->payment_id] = index;
    impl_->announce_session("checkout.session.completed", *session);
    return true;
}

bool StripeStandIn::settle(const std::string& id, bool succeeds, base::WallTime now) {
    StoredSession* session = impl_->at(id, now);
    if (session == nullptr || session->status != "complete" || session->paid || session->failed) return false;
    (succeeds ? session->paid : session->failed) = true;
    impl_->announce_session(succeeds ? "checkout.session.async_payment_succeeded"
                                     : "checkout.session.async_payment_failed",
                            *session);
    return true;
}

bool StripeStandIn::refund(const std::string& id, std::int64_t amount, base::WallTime now) {
    const StoredSession* session = impl_->at(id, now);
    if (session == nullptr || amount < 1 || amount > session->refundable()) return false;
    impl_->add_refund(impl_->existing(id), amount, {});
    return true;
}

bool StripeStandIn::fail_refund(const std::string& id, const std::string& refund, base::WallTime now) {
    StoredSession* session = impl_->at(id, now);
    if (session == nullptr) return false;
    const auto found = std::ranges::find(session->refunds, refund, &Refund::id);
    if (found == session->refunds.end() || found->status == "failed") return false;
    found->status = "failed";
    impl_->announce("refund.failed",
                    impl_->show_refund(*std::ranges::find(impl_->refunds, refund, &Listed::id)));
    return true;
}

bool StripeStandIn::finish_refund(const std::string& id, const std::string& refund, base::WallTime now) {
    StoredSession* session = impl_->at(id, now);
    if (session == nullptr) return false;
    const auto found = std::ranges::find(session->refunds, refund, &Refund::id);
    if (found == session->refunds.end() || found->status != "pending") return false;
    found->status = "succeeded";
    impl_->announce("refund.updated", impl_->show_refund(Impl::with_id(impl_->refunds, refund)));
    return true;
}

bool StripeStandIn::dispute(const std::string& id, const std::string& status, base::WallTime now,
                            std::int64_t amount) {
    StoredSession* session = impl_->at(id, now);
    if (session == nullptr || !session->paid || status.empty()) return false;
    std::vector<Listed>& disputes = impl_->disputes;
    const char* type =
        status == "won" || status == "lost" ? "charge.dispute.closed" : "charge.dispute.updated";
    if (session->dispute.empty() || amount > 0) {
        type = "charge.dispute.created";
        session->dispute_index = disputes.size();
        disputes.push_back({impl_->new_id("du", disputes.size()), impl_->now, impl_->existing(id)});
        disputes.back().amount = amount > 0 ? amount : session->amount;
    }
    session->dispute = disputes[session->dispute_index].status = status;
    impl_->announce(type, impl_->show_dispute(disputes[session->dispute_index]));
    return true;
}

std::vector<std::string> StripeStandIn::take_events(base::WallTime now) {
    impl_->advance(now);
    return std::exchange(impl_->events, {});
}

std::string StripeStandIn::signature(const std::string& event, base::WallTime now) const {
    return stripe::sign(event, impl_->options.webhook_secret, now);
}

std::vector<StripeStandIn::Session> StripeStandIn::sessions() const {
    return {impl_->sessions.begin(), impl_->sessions.end()};
}

std::optional<StripeStandIn::Session> StripeStandIn::find(const std::string& id) const {
    const auto found = impl_->indexes.find(id);
    if (found == impl_->indexes.end()) return std::nullopt;
    return static_cast<const Session&>(impl_->sessions[found->second]);
}

} // namespace bookstore::outside
