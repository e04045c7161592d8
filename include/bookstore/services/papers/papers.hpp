#pragma once

/// \file
/// Slips, receipts, invoices, credit notes and mails (docs/design/web.md). Pure: the same arguments
/// give the same bytes.

#include <span>

#include <bookstore/protocol/checkout.hpp>
#include <bookstore/services/outside/notifications.hpp>
#include <bookstore/services/papers/renderer.hpp>
#include <bookstore/shop/settings.hpp>

namespace bookstore::roles {
struct SupplierReturn;
struct TillClosing;
} // namespace bookstore::roles

namespace bookstore::papers {

/// Templates have the settings as `shop`.
struct Shop : shop::Settings {
    std::string currency = {}; ///< for orders that record none
    std::string url = {}, name_prefix = {};

    static Shop of(const cluster::Config& config, const shop::Settings& settings) {
        return {settings, config.currency, config.checkout.url, config.name_prefix};
    }
};

/// Sets the order's `address_lines`, `delivery_label` and `tracking_url`.
void describe_delivery(const shop::Settings& settings, roles::ShownOrder& order);

/// Converts a Book::arrives into template values: `day`, `days_min` and `days_max`, `days` and `count`, or
/// `unknown`. A day before `today` gives `unknown`. If `embargo` is not empty, that day replaces any
/// `arrives` but a later day.
boost::json::object arrival_values(std::string_view arrives, std::string_view embargo,
                                   std::string_view today);

enum class Format : bool { html, text };

/// Collects sheets for one document.
class Printer {
public:
    explicit Printer(Format format) : format_(format) {}

    /// It has no prices, because the parcel may be a gift.
    void add_slip(const Shop& settings, const roles::ShownOrder& order);
    void add_receipt(const Shop& settings, const roles::ShownOrder& sale);
    /// Also for a credit note. It shows nothing that can change, except that `billing` may be erased.
    void add_invoice(const Shop& settings, const roles::ShownOrder& order, const shop::Invoice& invoice,
                     const std::optional<shop::Billing>& billing);
    /// Adds a statement with one customer's open invoices, and the orders on which the shop owes them money.
    void add_statement(const Shop& settings, const shop::Billing& recipient,
                       const std::vector<roles::ShownOrder>& orders, base::WallTime now);
    /// Adds the note that goes to the supplier with a return. It shows purchase prices.
    void add_supplier_return(const Shop& settings, const roles::SupplierReturn& returned);
    void add_closing(const Shop& settings, const roles::TillClosing& closing);
    /// The shop stores no card's code, so the page has an empty element `code` for the back office to fill.
    void add_gift_card(const Shop& settings, const shop::GiftCard& card, base::WallTime now);

    /// An HTML page, or plain text with a form feed between two sheets.
    std::string document();

private:
    void add(const Shop& settings, const std::string& kind, boost::json::object values);

    Format format_;
    std::string locale_ = "en", time_zone_ = "UTC"; ///< of the first sheet
    boost::json::object first_;                     ///< its values, for the page's title
    std::string sheets_;
};

/// Fills a template of plain text, whose first paragraph is the subject.
outside::Letter write_letter(const Shop& settings, const std::string& name,
                             const boost::json::object& values);
/// For an entry that outside::may_concern_customer(). Nothing for a payment that leaves no debt.
/// `order` is the state after the whole change that the entry belongs to. `billing` is the recipient of the
/// entry's invoice.
std::optional<outside::Letter> letter_to_customer(const Shop& settings, const shop::Entry& entry,
                                                  const roles::ShownOrder& order,
                                                  std::span<const shop::OwnerPage> enclosures = {},
                                                  const std::optional<shop::Billing>& billing = {});
/// Tells the customer `name` that the slow payment of a checkout has failed. `entry` has released its copies.
outside::Letter letter_about_payment(const Shop& settings, const shop::Entry& entry, const std::string& name);
/// For an entry that outside::concerns_staff(); it has no personal data. A stray payment has no `order`.
outside::Letter letter_to_staff(const Shop& settings, const shop::Entry& entry,
                                const std::optional<shop::OrderView>& order);
/// Tells the staff that Stripe refuses the account.
outside::Letter letter_about_account(const Shop& settings, const std::string& refusal);
/// Shows the owner that mail works.
outside::Letter test_letter(const Shop& settings);

} // namespace bookstore::papers
