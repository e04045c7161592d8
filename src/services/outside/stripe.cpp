#include <bookstore/services/outside/stripe.hpp>

#include <algorithm>
#include <array>
#include <limits>
#include <stdexcept>
#include <utility>

#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>
#include <openssl/hmac.h>
#include <openssl/sha.h>

#include <bookstore/platform/base/hash.hpp>
#include <bookstore/platform/base/money.hpp>
#include <bookstore/platform/base/text.hpp>
#include <bookstore/platform/http/router.hpp>

namespace bookstore::outside::stripe {

namespace json = boost::json;

// Amounts

int decimals_of(std::string_view currency) {
    // ISK and UGX have no decimals either, but Stripe wants two for them.
    constexpr auto none =
        std::to_array<std::string_view>({"BIF", "CLP", "DJF", "GNF", "JPY", "KMF", "KRW", "MGA", "PYG", "RWF",
                                         "VND", "VUV", "XAF", "XOF", "XPF"});
    constexpr auto three = std::to_array<std::string_view>({"BHD", "JOD", "KWD", "OMR", "TND"});
    if (std::ranges::count(none, currency) != 0) return 0;
    return std::ranges::count(three, currency) != 0 ? 3 : 2;
}

namespace {

/// Rounds down, and stops at the largest number.
std::int64_t rescale(std::int64_t amount, int from_decimals, int to_decimals) {
    constexpr std::int64_t largest = std::numeric_limits<std::int64_t>::max();
    for (; from_decimals < to_decimals; ++from_decimals)
        amount = amount > largest / 10 ? largest : amount * 10;
    for (; from_decimals > to_decimals; --from_decimals)
        amount /= 10;
    return amount;
}

std::int64_t whole_seconds(base::WallTime time) {
    return static_cast<std::int64_t>(time) / 1'000;
}

} // namespace

std::optional<std::int64_t> to_stripe_amount(std::int64_t amount, std::string_view currency) {
    const std::int64_t theirs = rescale(amount, base::decimals_of(currency), decimals_of(currency));
    return from_stripe_amount(theirs, currency) == amount ? std::optional(theirs) : std::nullopt;
}

std::int64_t minimum_charge(std::string_view currency) {
    constexpr auto hundredths = std::to_array<std::pair<std::string_view, std::int64_t>>({{"AED", 200},
                                                                                          {"BGN", 100},
                                                                                          {"CZK", 1'500},
                                                                                          {"DKK", 250},
                                                                                          {"GBP", 30},
                                                                                          {"HKD", 400},
                                                                                          {"HUF", 17'500},
                                                                                          {"JPY", 5'000},
                                                                                          {"KRW", 5'000},
                                                                                          {"MXN", 1'000},
                                                                                          {"MYR", 200},
                                                                                          {"NOK", 300},
                                                                                          {"PLN", 200},
                                                                                          {"RON", 200},
                                                                                          {"SEK", 300},
                                                                                          {"THB", 1'000}});
    const auto* listed =
        std::ranges::find_if(hundredths, [&](const auto& one) { return one.first == currency; });
    std::int64_t amount = listed == hundredths.end() ? 50 : listed->second;
    for (int digit = 0; digit < base::decimals_of(currency); ++digit)
        amount *= 10;
    return (amount + 99) / 100;
}

std::int64_t from_stripe_amount(std::int64_t amount, std::string_view currency) {
    return rescale(amount, decimals_of(currency), base::decimals_of(currency));
}

// Objects

namespace {

/// Null when `text` is not JSON.
json::value parse_json(std::string_view text) {
    json::parse_options options;
    options.max_depth = 64;
    boost::system::error_code ignored;
    return json::parse(text, ignored, {}, options);
}

/// Null when there is none.
const json::value& member(const json::value& object, std::string_view name) {
    static const json::value null;
    const json::value* found = object.is_object() ? object.get_object().if_contains(name) : nullptr;
    return found != nullptr ? *found : null;
}

std::string text_of(const json::value& object, std::string_view name) {
    const json::string* text = member(object, name).if_string();
    return text != nullptr ? std::string(*text) : std::string();
}

/// Stripe sends the PaymentIntent's id, or the whole object on request.
std::string payment_of(const json::value& object) {
    const json::value& payment = member(object, "payment_intent");
    return payment.is_object() ? text_of(payment, "id") : text_of(object, "payment_intent");
}

std::string currency_of(const json::value& object) {
    std::string code = text_of(object, "currency");
    for (char& letter : code)
        if (letter >= 'a' && letter <= 'z') letter = static_cast<char>(letter - 'a' + 'A');
    return code;
}

std::int64_t amount_of(const json::value& object, std::string_view name) {
    const std::int64_t* amount = member(object, name).if_int64();
    return amount != nullptr && *amount > 0 ? from_stripe_amount(*amount, currency_of(object)) : 0;
}

base::WallTime time_of(const json::value& object, std::string_view name) {
    const std::int64_t* seconds = member(object, name).if_int64();
    return shop::later_by(base::WallTime{}, seconds != nullptr ? *seconds : 0);
}

shop::EntryNumber entry_in_metadata(const json::value& object, std::string_view name) {
    return shop::EntryNumber{base::parse_unsigned(text_of(member(object, "metadata"), name)).value_or(0)};
}

/// An unknown status counts as processing, which neither sells nor releases.
Session::State state_of(const json::value& session) {
    using enum Session::State;
    const std::string status = text_of(session, "status");
    if (text_of(session, "payment_status") == "paid") return paid;
    if (status == "open") return open;
    if (status == "expired") return closed;
    const std::string payment = text_of(member(session, "payment_intent"), "status");
    const bool failed = payment == "requires_payment_method" || payment == "canceled";
    return status == "complete" && failed ? closed : processing;
}

bool read_object(const json::value& from, Session& into) {
    into.id = text_of(from, "id");
    into.created = time_of(from, "created");
    into.url = text_of(from, "url");
    into.state = state_of(from);
    into.has_failed = into.state == Session::State::closed && text_of(from, "status") == "complete";
    into.shop = text_of(member(from, "metadata"), "shop");
    into.shop_id = base::parse_unsigned(text_of(member(from, "metadata"), "shop_id"), 16).value_or(0);
    into.checkout = entry_in_metadata(from, "checkout");
    into.payment_id = payment_of(from);
    into.currency = currency_of(from);
    into.amount = amount_of(from, "amount_total");
    into.deadline = shop::later_by(time_of(from, "expires_at"), -session_margin_seconds);
    return !into.id.empty() && text_of(from, "object") == "checkout.session";
}

bool read_object(const json::value& from, Refund& into) {
    into.id = text_of(from, "id");
    into.created = time_of(from, "created");
    into.payment_id = payment_of(from);
    into.entry = entry_in_metadata(from, "refund");
    into.currency = currency_of(from);
    into.amount = amount_of(from, "amount");
    const std::string status = text_of(from, "status");
    into.failed = status == "failed" || status == "canceled";
    into.pending = status == "pending" || status == "requires_action";
    return !into.id.empty() && text_of(from, "object") == "refund";
}

bool read_object(const json::value& from, Dispute& into) {
    into = {text_of(from, "id"), payment_of(from), text_of(from, "status"), time_of(from, "created"),
            amount_of(from, "amount")};
    return !into.id.empty() && text_of(from, "object") == "dispute";
}

template <typename Object>
std::optional<Object> object_of(const json::value& value) {
    Object object;
    if (!read_object(value, object)) return std::nullopt;
    return object;
}

/// The path of the objects that events of this type are about; empty when the shop does not need them.
std::string_view path_of_event(std::string_view type) {
    if (type.starts_with("v1.")) type.remove_prefix(3); // thin
    if (type.starts_with("checkout.session.")) return Session::path;
    if (type.starts_with("refund.") || type.starts_with("charge.refund.")) return Refund::path;
    if (type.starts_with("charge.dispute.")) return Dispute::path;
    return type == "charge.refunded" ? "/v1/charges" : "";
}

Event event_about(const json::value& object) {
    Event event;
    event.session = object_of<Session>(object);
    if (!event.session) event.payment_id = payment_of(object);
    return event;
}

} // namespace

std::optional<Session> parse_session(std::string_view text) {
    return object_of<Session>(parse_json(text));
}

std::optional<Refund> parse_refund(std::string_view text) {
    return object_of<Refund>(parse_json(text));
}

template <typename Object>
std::optional<Page<Object>> parse_page(std::string_view text) {
    const json::value parsed = parse_json(text);
    const json::array* data = member(parsed, "data").if_array();
    const bool* more = member(parsed, "has_more").if_bool();
    if (data == nullptr || more == nullptr || (*more && data->empty())) return std::nullopt;
    Page<Object> page{{}, *more};
    for (const json::value& value : *data)
        if (!read_object(value, page.objects.emplace_back())) return std::nullopt;
    return page;
}
template std::optional<Page<Session>> parse_page(std::string_view);
template std::optional<Page<Refund>> parse_page(std::string_view);
template std::optional<Page<Dispute>> parse_page(std::string_view);

std::optional<Event> parse_event(std::string_view text) {
    const json::value parsed = parse_json(text);
    const std::string type = text_of(parsed, "type");
    if (type.empty()) return std::nullopt;
    const std::string_view path = path_of_event(type);
    if (path.empty()) return Event{};
    Event event = event_about(member(member(parsed, "data"), "object"));
    if (event.session && type == "checkout.session.async_payment_failed") {
        event.session->state = Session::State::closed;
        event.session->has_failed = true;
    }
    event.related_id = text_of(member(parsed, "related_object"), "id");
    if (!event.related_id.empty()) event.related_path = path;
    return event;
}

std::optional<Event> parse_related(std::string_view text) {
    const json::value object = parse_json(text);
    if (text_of(object, "id").empty()) return std::nullopt;
    return event_about(object);
}

/// Refusals of an account often have no code, so this lists the others.
bool Error::is_about_checkout() const {
    return code.starts_with("amount_") || code == "email_invalid" || param == "customer_email" ||
           param == "expires_at" || (param.starts_with("line_items") && !param.ends_with("[currency]"));
}

std::optional<Error> parse_error(std::string_view text) {
    const json::value parsed = parse_json(text);
    const json::value& error = member(parsed, "error");
    if (text_of(error, "type").empty()) return std::nullopt;
    return Error{text_of(error, "type"), text_of(error, "code"), text_of(error, "param")};
}

// Requests

namespace {

void add_field(std::string& form, std::string_view name, std::string_view value) {
    if (!form.empty()) form += '&';
    form.append(name).append("=").append(http::percent_encode(value));
}

std::string_view shortened(std::string_view name) {
    std::string_view rest = name;
    for (std::size_t count = 0; count < name_characters_max && !rest.empty(); ++count)
        if (!base::take_code_point(rest)) break;
    return name.substr(0, name.size() - rest.size());
}

/// The books, the shipping and the tax on top. Books beyond Stripe's limit share one line. Stripe takes no
/// negative line, so a checkout with a gift card has a single line with the amount left to pay.
std::vector<shop::SoldLine> line_items_of(std::vector<shop::SoldLine> lines, const shop::CheckoutTerms& terms,
                                          std::int64_t total, const Labels& labels) {
    if (terms.gift_card) return {{{}, labels.rest, 1, total - terms.paid_by_card()}};
    const std::vector<shop::OrderLine> facts = shop::lines_with_facts(lines, terms);
    for (std::size_t i = 0; i < lines.size(); ++i)
        if (!facts[i].variant.empty()) lines[i].title += " (" + facts[i].variant + ")";
    const std::int64_t tax = total - terms.shipping - shop::total_of(lines);
    const std::size_t books_max = line_items_max - (terms.shipping > 0 ? 1 : 0) - (tax > 0 ? 1 : 0);
    while (lines.size() > books_max) {
        const shop::SoldLine last = std::move(lines.back());
        lines.pop_back();
        shop::SoldLine& shared = lines.back();
        shared.title += "; " + last.title;
        shared.cost = shared.cost * shared.quantity + last.cost * last.quantity;
        shared.quantity = 1;
    }
    std::string label = terms.sale ? terms.sale->delivery_label : "";
    if (label.empty()) label = labels.delivery.empty() ? terms.delivery : labels.delivery;
    if (terms.shipping > 0) lines.push_back({{}, label, 1, terms.shipping});
    if (tax > 0) lines.push_back({{}, labels.tax, 1, tax});
    return lines;
}

Request session_request(http::Verb verb, std::string_view id, const std::string& action) {
    const std::string path(Session::path);
    return {verb, path + "/{id}" + action, path + "/" + http::percent_encode(id) + action};
}

} // namespace

std::optional<Request> create_session(const shop::Reservation& checkout, std::string_view email, int attempt,
                                      std::uint64_t shop_id, const Labels& labels) {
    if (!checkout.checkout || checkout.total == 0) return std::nullopt;
    const shop::CheckoutTerms& terms = *checkout.checkout;
    const std::string id = std::to_string(number(checkout.id));
    const std::string page = terms.url + "/#/checkout/" + id;
    Request request{http::Verb::post, std::string(Session::path), std::string(Session::path)};
    std::string& form = request.form;
    add_field(form, "mode", "payment");
    // Some accounts make Stripe the seller by default, which is only for digital goods.
    add_field(form, "managed_payments[enabled]", "false");
    add_field(form, "client_reference_id", id);
    if (!email.empty()) add_field(form, "customer_email", email);
    add_field(form, "expires_at",
              std::to_string(whole_seconds(checkout.expires_at) + session_margin_seconds));
    add_field(form, "success_url", page);
    add_field(form, "cancel_url", page + "/back");
    add_field(form, "metadata[shop]", terms.url);
    if (shop_id != 0) add_field(form, "metadata[shop_id]", base::hex(shop_id));
    add_field(form, "metadata[checkout]", id);
    add_field(form, "payment_intent_data[metadata][checkout]", id);
    std::size_t index = 0;
    for (const shop::SoldLine& line : line_items_of(checkout.lines, terms, checkout.total, labels)) {
        const auto amount = to_stripe_amount(line.cost, terms.currency);
        if (!amount) return std::nullopt;
        const std::string item = "line_items[" + std::to_string(index++) + "]";
        add_field(form, item + "[quantity]", std::to_string(line.quantity));
        add_field(form, item + "[price_data][currency]", base::lower_ascii(terms.currency));
        add_field(form, item + "[price_data][unit_amount]", std::to_string(*amount));
        add_field(form, item + "[price_data][tax_behavior]", "inclusive");
        add_field(form, item + "[price_data][product_data][name]", shortened(line.title));
    }
    // The url tells shops apart, and the time a shop that began again with the same numbers.
    // Stripe refuses a reused key with other fields, so the key covers those in which frontends may differ.
    request.idempotency_key =
        "session-" + base::hex(base::hash64(terms.url + labels.delivery + labels.tax) ^ shop_id) + "-" + id +
        "-" + std::to_string(static_cast<std::int64_t>(checkout.at)) + "-" + std::to_string(attempt);
    return request;
}

Request read_session(std::string_view id) {
    Request request = session_request(http::Verb::get, id, "");
    add_field(request.form, "expand[0]", "payment_intent"); // only it shows that a slow payment has failed
    return request;
}

Request read_related(const Event& thin) {
    if (thin.related_path == Session::path) return read_session(thin.related_id);
    return {http::Verb::get, thin.related_path + "/{id}",
            thin.related_path + "/" + http::percent_encode(thin.related_id)};
}

/// Has no idempotency key: a repetition does no harm, and Stripe would replay a failure.
Request expire_session(std::string_view id) {
    return session_request(http::Verb::post, id, "/expire");
}

std::optional<Request> create_refund(const Refund& refund) {
    const auto amount = to_stripe_amount(refund.amount, refund.currency);
    if (!amount) return std::nullopt;
    const std::string entry = std::to_string(number(refund.entry));
    Request request{http::Verb::post, std::string(Refund::path), std::string(Refund::path)};
    add_field(request.form, "payment_intent", refund.payment_id);
    add_field(request.form, "amount", std::to_string(*amount));
    add_field(request.form, "metadata[refund]", entry);
    request.idempotency_key = "refund-" + base::hex(base::hash64(refund.payment_id)) + "-" + entry;
    return request;
}

Request list(std::string_view path, const Filter& filter) {
    Request request{http::Verb::get, std::string(path), std::string(path)};
    // With their evidence, a hundred disputes can exceed Network::body_bytes_max.
    add_field(request.form, "limit", path == Dispute::path && filter.payment_id.empty() ? "10" : "100");
    if (!filter.payment_id.empty()) add_field(request.form, "payment_intent", filter.payment_id);
    if (filter.since)
        add_field(request.form, "created[gte]",
                  std::to_string(std::max<std::int64_t>(whole_seconds(*filter.since), 0)));
    if (!filter.status.empty()) add_field(request.form, "status", filter.status);
    if (!filter.after.empty()) add_field(request.form, "starting_after", filter.after);
    return request;
}

HttpCall to_call(const Request& request, const cluster::StripeSettings& settings) {
    HttpCall call{request.verb, settings.api_url + request.path};
    call.headers.emplace_back("Authorization", "Bearer " + settings.secret_key);
    call.headers.emplace_back("Stripe-Version", api_version);
    if (!request.idempotency_key.empty())
        call.headers.emplace_back("Idempotency-Key", request.idempotency_key);
    if (request.verb == http::Verb::post) {
        call.headers.emplace_back("Content-Type", "application/x-www-form-urlencoded");
        call.body = request.form;
    } else if (!request.form.empty()) {
        call.url += "?" + request.form;
    }
    return call;
}

// Signatures

namespace {

std::string signature_of(std::string_view time, std::string_view body, std::string_view secret) {
    std::vector<unsigned char> signed_bytes(time.begin(), time.end());
    signed_bytes.push_back('.');
    signed_bytes.insert(signed_bytes.end(), body.begin(), body.end());
    std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
    if (HMAC(EVP_sha256(), secret.data(), static_cast<int>(secret.size()), signed_bytes.data(),
             signed_bytes.size(), digest.data(), nullptr) == nullptr)
        throw std::runtime_error("cannot compute an HMAC");
    constexpr std::string_view digits = "0123456789abcdef";
    std::string text;
    for (const unsigned byte : digest)
        text.append({digits[byte / 16], digits[byte % 16]});
    return text;
}

} // namespace

std::string sign(std::string_view body, std::string_view secret, base::WallTime now) {
    const std::string time = std::to_string(whole_seconds(now));
    return "t=" + time + ",v1=" + signature_of(time, body, secret);
}

bool is_signed(std::string_view header, std::string_view body, std::string_view secret, base::WallTime now) {
    std::string_view time;
    std::vector<std::string_view> signatures; // several while a secret is being replaced
    while (!header.empty()) {
        const std::string_view part = header.substr(0, header.find(','));
        header.remove_prefix(std::min(header.size(), part.size() + 1));
        if (part.starts_with("t=")) time = part.substr(2);
        if (part.starts_with("v1=")) signatures.push_back(part.substr(3));
    }
    const auto seconds = base::parse_unsigned(time);
    if (secret.empty() || !seconds || std::cmp_less(*seconds, whole_seconds(now) - signature_seconds_max))
        return false;
    const std::string expected = signature_of(time, body, secret);
    return std::ranges::any_of(signatures,
                               [&](std::string_view given) { return http::same_secret(given, expected); });
}

} // namespace bookstore::outside::stripe
