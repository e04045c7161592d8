#pragma once

/// \file
/// Slips, receipts, invoices, credit notes and mails (docs/architecture/papers.md). Pure: the same arguments
/// give the same bytes.

#include <bookstore/outside/notifications.hpp>
#include <bookstore/papers/renderer.hpp>
#include <bookstore/protocol/checkout_protocol.hpp>

namespace bookstore::papers {

/// The settings that papers and mails show. Templates have them as `shop`.
struct Shop {
    struct Delivery {
        std::string name, label, tracking_url;
        std::vector<std::string> countries = {}; ///< empty: a collection. A name may have several lines.
    };

    std::string name, locale, time_zone;
    std::string currency; ///< for orders that record none
    std::string url, email, phone, tax_number, terms_url, privacy_url;
    std::vector<std::string> seller, bank_details, pickup;
    std::vector<Delivery> deliveries;
    static constexpr auto fields() {
        using record::field, record::list;
        using S = Shop;
        return list(field("name", &S::name), field("locale", &S::locale), field("email", &S::email),
                    field("phone", &S::phone), field("tax_number", &S::tax_number),
                    field("terms_url", &S::terms_url), field("privacy_url", &S::privacy_url),
                    field("seller", &S::seller), field("bank_details", &S::bank_details),
                    field("pickup", &S::pickup));
    }

    static Shop of(const cluster::Config& config);
};

/// Sets the order's `address_lines`, `delivery_label` and `tracking_url`.
void describe_delivery(const Shop& settings, roles::ShownOrder& order);

enum class Format : bool { html, text };

/// Collects sheets for one document.
class Printer {
public:
    explicit Printer(Format format) : format_(format) {}

    /// It has no prices, because the parcel may be a gift.
    void add_slip(const Shop& settings, const roles::ShownOrder& order);
    void add_receipt(const Shop& settings, const roles::ShownOrder& order);
    /// Also for a credit note. It shows nothing that can change, except that `billing` may be erased.
    void add_invoice(const Shop& settings, const roles::ShownOrder& order, const shop::Invoice& invoice,
                     const std::optional<shop::Billing>& billing);

    /// An HTML page, or plain text with a form feed between two sheets.
    std::string document();

private:
    void add(const Shop& settings, const std::string& kind, boost::json::object values);

    Format format_;
    std::optional<Renderer> renderer_; ///< for the locale of the first sheet
    boost::json::object first_;        ///< its values, for the page's title
    std::string sheets_;
};

/// For an entry that outside::may_concern_customer(). Nothing for a payment that leaves no debt.
std::optional<outside::Letter> letter_to_customer(const Shop& settings, const shop::Entry& entry,
                                                  const roles::ShownOrder& order);
/// For an entry that outside::concerns_staff(); it has no personal data. A stray payment has no `order`.
outside::Letter letter_to_staff(const Shop& settings, const shop::Entry& entry,
                                const std::optional<shop::OrderView>& order);
/// Tells the staff that Stripe refuses the account.
outside::Letter letter_about_account(const Shop& settings, const std::string& refusal);

} // namespace bookstore::papers
