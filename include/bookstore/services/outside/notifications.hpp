#pragma once

/// \file
/// The mails and webhooks for an entry of the journal (docs/use/notifications.md). Pure: the same arguments
/// give the same bytes.

#include <optional>

#include <bookstore/cluster/config.hpp>
#include <bookstore/services/outside/network.hpp>
#include <bookstore/shop/customer.hpp>
#include <bookstore/shop/journal.hpp>

namespace bookstore::outside {

/// Plain text in UTF-8. Lines end with '\n'.
struct Letter {
    std::string subject, body;
};

/// Whether the entry is worth a mail to the customer. Only the order can tell whether a
/// later entry belongs to a plain purchase.
bool may_concern_customer(const shop::Entry& entry);
/// Whether the entry is a new order of a checkout, a withdrawal, a stray payment, a failed refund or a
/// dispute. A sale at the counter, which has no customer, is no news.
bool concerns_staff(const shop::Entry& entry);

/// Replaces line breaks, other control characters, overrides of the direction and invalid UTF-8 by spaces.
std::string to_one_line(std::string_view text);

struct Envelope {
    std::string from, from_name, to, to_name;
    base::WallTime at{};
    std::string id; ///< the Message-ID before the sender's domain
    std::string reply_to = {};
};
Mail make_mail(const Envelope& envelope, const Letter& letter);
/// Addresses the letter to the customer, or else to the staff. Date and Message-ID come from the entry.
Mail make_mail(const cluster::Config& config, const std::string& shop_name, const shop::Entry& entry,
               const Letter& letter, const std::optional<shop::Customer>& customer,
               const std::string& reply_to = "");

enum class MailResult {
    sent,
    refused,  ///< the answer names a bad mailbox
    deferred, ///< the same, but for now; some servers say this of a misspelt domain
    failed,   ///< for any other reason, which all mails may share: a quota, no connection, a wrong password
};
MailResult result_of_mail(const Reply& reply);
/// For the staff and the log. It has the codes of the server, but not its words, which may name the customer.
std::string describe_mail_failure(const Reply& reply);

/// One attempt to deliver the entry, signed as Standard Webhooks 1.0 specifies. Throws std::invalid_argument
/// when the secret is not "whsec_" and base64. `shop_id` is 0 for an entry that is older than the id.
HttpCall make_webhook(const cluster::WebhookEndpoint& endpoint, const shop::Entry& entry, base::WallTime now,
                      std::uint64_t shop_id = 0);
/// "webhook HOST HASH": names the endpoint without the rest of its URL, which may be secret.
std::string name_of(const cluster::WebhookEndpoint& endpoint);

} // namespace bookstore::outside
