#include <bookstore/services/outside/notifications.hpp>

#include <algorithm>
#include <chrono>
#include <format>
#include <iomanip>
#include <numeric>
#include <sstream>
#include <stdexcept>

#include <openssl/hmac.h>

#include <bookstore/platform/base/hash.hpp>
#include <bookstore/platform/base/text.hpp>
#include <bookstore/platform/record/json.hpp>

#include "services/outside/encodings.hpp"

namespace bookstore::outside {
namespace {

std::string mail_date(base::WallTime time) {
    const std::chrono::sys_seconds at{std::chrono::seconds(static_cast<std::int64_t>(time) / 1'000)};
    return std::format("{:%a, %d %b %Y %H:%M:%S} +0000", at);
}

/// The address gets a line of its own after a name, which may have filled the first one.
std::string mailbox_of(std::string_view name, const std::string& address) {
    std::string shown = to_header_text(name);
    if (shown.find_first_of(".,:;()[]") != std::string::npos) shown = '"' + shown + '"'; // RFC 5322, 3.2.3
    return shown.find_first_not_of(' ') == std::string::npos ? address : shown + "\r\n <" + address + ">";
}

std::string sign_webhook(std::string_view secret, std::string_view content) {
    constexpr std::string_view prefix = "whsec_";
    const auto key = secret.starts_with(prefix) ? from_base64(secret.substr(prefix.size())) : std::nullopt;
    if (!key) throw std::invalid_argument("the secret is not \"whsec_\" and base64");
    const std::vector<unsigned char> bytes(content.begin(), content.end());
    std::array<unsigned char, 32> digest{};
    if (HMAC(EVP_sha256(), key->data(), static_cast<int>(key->size()), bytes.data(), bytes.size(),
             digest.data(), nullptr) == nullptr)
        throw std::runtime_error("cannot compute an HMAC");
    return "v1," + to_base64(std::string(digest.begin(), digest.end()));
}

/// "5.1.1" of "550 5.1.1 no such user" (RFC 3463); empty when the server sends none, or none with a meaning.
std::string enhanced_code(const Reply& reply) {
    std::string code = reply.body.substr(std::min<std::size_t>(4, reply.body.size()), 9);
    code.resize(std::min(code.size(), code.find_first_not_of("0123456789.")));
    return (code.starts_with("4.") || code.starts_with("5.")) && !code.ends_with(".0.0") ? code : "";
}

bool answer_has(const Reply& reply, std::initializer_list<std::string_view> phrases) {
    std::string text;
    std::istringstream words(base::lower_ascii(reply.body));
    for (std::string word; words >> word;)
        if (!word.contains('@')) text += word + " "; // customers choose their addresses
    return std::ranges::any_of(phrases, [&](auto phrase) { return text.contains(phrase); });
}

/// Servers often refuse the sender only when they see the recipient, and with the recipient's codes.
bool refuses_sender(const Reply& reply) {
    const std::string code = enhanced_code(reply);
    return code.ends_with(".1.7") || code.ends_with(".1.8") ||
           (code == "5.1.0" && !answer_has(reply, {"recipient"})) ||
           answer_has(reply, {"sender", "from address", "relay not", "relay access", "to relay", "relaying",
                              "authenticat", "helo ", "client host", "spf "});
}

/// A full mailbox (x.2.2) is over its own quota.
bool names_quota(const Reply& reply) {
    return !enhanced_code(reply).ends_with(".2.2") &&
           answer_has(reply, {"quota", "limit", " rate ", "too many", "too much", "exceeded"});
}

/// 550 and 450 alone do not, nor does their standard text "mailbox unavailable": quotas use them, too.
bool names_bad_mailbox(const Reply& reply) {
    if (reply.body.empty() || reply.status == 421 || refuses_sender(reply) || names_quota(reply))
        return false;
    const std::string code = enhanced_code(reply);
    if (code == "5.4.1") return answer_has(reply, {"recipient address rejected"}); // Exchange Online
    return code.find(".1.") == 1 || code.ends_with(".2.1") || code.ends_with(".2.2") || reply.status == 501 ||
           reply.status == 556 ||
           answer_has(reply, {"no such ", "user unknown", "unknown user", "unknown recipient", "not exist",
                              "not found", "invalid recipient", "unrouteable", "greylist"});
}

} // namespace

bool may_concern_customer(const shop::Entry& entry) {
    using namespace shop::entry_type;
    if (entry.type == order_placed) return entry.checkout.has_value();
    if (entry.type == reservation_released) return entry.reason == shop::entry_reason::payment_failed;
    if (entry.booking && entry.booking->continues) return false;
    if (entry.queue && entry.subject() == shop::Subject::order)
        return entry.type != order_allocated || entry.queue->complete;
    if (entry.type == order_paid && entry.gift_cards && entry.gift_cards->unattended)
        return false; // the order confirmation shows this payment
    if (entry.type == order_paid || entry.type == order_unpaid)
        return entry.booking.has_value(); // an entry without a booking covers the whole total
    if (entry.type == order_refunded) return entry.refund > 0;
    if (entry.type == order_returned)
        return entry.refund > 0 || (entry.booking && std::reduce(entry.booking->charges.begin(),
                                                                 entry.booking->charges.end()) < 0);
    if (entry.invoice) return entry.invoice->whole;
    if (entry.type == refund_undone) return entry.reason.empty(); // otherwise order.undone follows
    if (entry.undone) return entry.undone->step != shop::step_kind::write_off;
    if (entry.type == customer_changed) return std::ranges::count(entry.changed, "email") > 0;
    if (entry.adjustment) return !entry.adjustment->write_off;
    return std::ranges::count(std::array{order_shipped, order_cancelled, order_reopened, order_ready,
                                         order_withdrawn, tracking_changed, embargo_changed},
                              entry.type) > 0;
}

bool concerns_staff(const shop::Entry& entry) {
    using namespace shop::entry_type;
    if (entry.type == order_placed)
        return entry.checkout.has_value() && (entry.checkout->customer != 0 || !entry.payment_id.empty());
    if (entry.type == payment_refunded) return entry.by.empty(); // the staff knows its own refunds
    return std::ranges::count(std::array{payment_unmatched, refund_failed, order_disputed, order_withdrawn},
                              entry.type) > 0;
}

Mail make_mail(const cluster::Config& config, const std::string& shop_name, const shop::Entry& entry,
               const Letter& letter, const std::optional<shop::Customer>& customer,
               const std::string& reply_to) {
    // With the time, it differs from the ids of an earlier shop at this domain. Mailboxes drop known ids.
    const std::string id = std::to_string(number(entry.number)) + "." +
                           std::to_string(static_cast<std::int64_t>(entry.at)) +
                           (customer ? ".customer" : ".staff");
    return make_mail({config.mail.from, shop_name, customer ? customer->email : config.mail.staff,
                      customer ? customer->name : "", entry.at, id, reply_to},
                     letter);
}

Mail make_mail(const Envelope& envelope, const Letter& letter) {
    const std::string& from = envelope.from;
    Mail mail{envelope.to, ""};
    const auto header = [&](std::string_view name, std::string_view value) {
        mail.message.append(name).append(": ").append(value).append("\r\n");
    };
    header("From", mailbox_of(envelope.from_name, from));
    header("To", mailbox_of(envelope.to_name, to_one_line(mail.to)));
    if (!envelope.reply_to.empty()) header("Reply-To", to_one_line(envelope.reply_to));
    header("Subject", to_header_text(letter.subject));
    header("Date", mail_date(envelope.at));
    header("Message-ID", "<" + envelope.id + "@" + from.substr(from.rfind('@') + 1) + ">");
    header("Auto-Submitted", "auto-generated");
    header("MIME-Version", "1.0");
    header("Content-Type", "text/plain; charset=utf-8");
    header("Content-Transfer-Encoding", "base64");
    mail.message += "\r\n" + to_mail_body(letter.body);
    return mail;
}

MailResult result_of_mail(const Reply& reply) {
    if (reply.status == 250) return MailResult::sent;
    if (!names_bad_mailbox(reply)) return MailResult::failed;
    return reply.status < 500 ? MailResult::deferred : MailResult::refused;
}

std::string describe_mail_failure(const Reply& reply) {
    if (reply.status == 0) return reply.problem.empty() ? "the mail server does not answer" : reply.problem;
    std::string text = "the mail server answers " + std::to_string(reply.status);
    if (const std::string code = enhanced_code(reply); !code.empty()) text += " " + code;
    if (names_quota(reply)) return text + " and names a limit; check the quota at your provider";
    if (refuses_sender(reply)) return text + " to the sender; check that [mail] user may send as [mail] from";
    if (names_bad_mailbox(reply))
        return text + (text.ends_with(".2.2") ? " to the recipient, whose mailbox is full"
                                              : " to the recipient; check the address");
    if (!reply.body.empty()) return text + " to the recipient; check the address, and your provider's quota";
    if (reply.status == 534 || reply.status == 535)
        return text +
               " to the login; check [mail] user and password-file, and that the provider takes passwords";
    return reply.problem.empty() ? text : reply.problem;
}

namespace {

/// Hides purchase prices from a webhook, whose receiver may show the books to customers.
shop::Entry without_purchase_prices(shop::Entry entry) {
    if (entry.book) entry.book->purchase_price.reset();
    if (entry.purchase) entry.purchase->lines.clear();
    if (entry.import) std::erase(entry.import->former.members, "purchase_price");
    return entry;
}

} // namespace

HttpCall make_webhook(const cluster::WebhookEndpoint& endpoint, const shop::Entry& entry, base::WallTime now,
                      std::uint64_t shop_id) {
    const std::string id =
        "entry_" + std::to_string(number(entry.number)) + (shop_id == 0 ? "" : "_" + base::hex(shop_id));
    const std::string timestamp = std::to_string(static_cast<std::int64_t>(now) / 1'000);
    HttpCall call{.url = endpoint.url};
    call.body = R"({"type":)" + record::to_json(entry.type) + R"(,"timestamp":)" + record::to_json(entry.at) +
                R"(,"data":)" + record::to_json(without_purchase_prices(entry)) + "}";
    call.headers = {
        {"Content-Type", "application/json"},
        {"webhook-id", id},
        {"webhook-timestamp", timestamp},
        {"webhook-signature", sign_webhook(endpoint.secret, id + "." + timestamp + "." + call.body)}};
    return call;
}

std::string name_of(const cluster::WebhookEndpoint& endpoint) {
    constexpr std::size_t host_bytes_max = 80, hash_digits = 8;
    std::string_view host = endpoint.url;
    if (const auto scheme = host.find("://"); scheme != std::string_view::npos)
        host.remove_prefix(scheme + 3);
    host = host.substr(0, host.find_first_of("/?#"));
    host.remove_prefix(host.rfind('@') + 1);
    return "webhook " + std::string(host.substr(0, host_bytes_max)) + " " +
           base::hex(base::hash64(endpoint.url)).substr(0, hash_digits);
}

} // namespace bookstore::outside
