#include "unit/api/outside.hpp"

#include <sstream>

#include "support/mail_text.hpp"

namespace bookstore::api {
namespace {

/// Joins folded lines, and decodes encoded words (RFC 2047).
std::string mail_header(const std::string& message, const std::string& name) {
    constexpr std::string_view encoded = "=?utf-8?B?";
    std::istringstream lines(message.substr(message.find("\r\n" + name + ":") + name.size() + 3));
    std::string value;
    for (std::string line; std::getline(lines, line) && line.starts_with(' ');) {
        const std::string word = line.substr(1, line.size() - 2);
        value +=
            word.starts_with(encoded)
                ? outside::from_base64(word.substr(encoded.size(), word.size() - encoded.size() - 2)).value()
                : word;
    }
    return value;
}

} // namespace

ReceivedMail::ReceivedMail(const outside::Mail& mail)
    : to(mail.to),
      message(mail.message),
      id(mail_header(message, "Message-ID")),
      subject(mail_header(message, "Subject")),
      text(outside::mail_text(message)) {}

std::vector<ReceivedMail> Outside::mails_to(std::string_view address) const {
    std::vector<ReceivedMail> found;
    for (const ReceivedMail& mail : mails)
        if (mail.to == address) found.push_back(mail);
    return found;
}

outside::Reply Outside::answer(const outside::HttpCall& call, base::WallTime now) {
    if (call.url.starts_with(stripe_url) && stripe_failure) return *stripe_failure;
    if (call.url.starts_with(stripe_url)) return stripe.answer(stripe_calls.emplace_back(call), now);
    webhooks.push_back(call);
    outside::Reply reply{webhook_status};
    reply.body = webhook_answer;
    return reply;
}

std::optional<outside::Reply> Outside::answer(const outside::Mail& mail) {
    auto reply = mail_server(mail.to);
    if (!reply || reply->status == 250) mails.emplace_back(mail);
    return reply;
}

} // namespace bookstore::api
