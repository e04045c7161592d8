#pragma once

/// \file
/// The messages between roles for checkouts and orders. They need level 8.

#include <numeric>

#include <bookstore/platform/base/money.hpp>
#include <bookstore/protocol/protocol.hpp>
#include <bookstore/shop/ledger.hpp>

namespace bookstore::roles {

/// One reservation by `id` or by `key`. With neither: the open ones that have a session, by id.
struct FindReservations {
    static constexpr std::size_t count_max = 100;

    shop::EntryNumber id{};
    std::string key = {};
    shop::EntryNumber after{};
    static constexpr auto fields() {
        return list(&FindReservations::id, &FindReservations::key, &FindReservations::after);
    }
};
struct FoundReservations {
    std::vector<shop::Reservation> reservations;
    bool forgets_ordered = false; ///< a missing one may have become an order: see shop::SwitchRules
    shop::OrderNumber order{};    ///< that the missing one with the key has become
    static constexpr auto fields() {
        using F = FoundReservations;
        constexpr record::Rules added{.since = 11};
        return list(&F::reservations, field(&F::forgets_ordered, added), field(&F::order, added));
    }
};

/// A reservation from the journal: as it was made by the entry `id`, or else as it became `order`.
struct RecallReservation {
    shop::EntryNumber id{};
    shop::OrderNumber order{};
    static constexpr auto fields() { return list(&RecallReservation::id, &RecallReservation::order); }
};

struct QuoteRequest {
    std::vector<shop::Line> lines;
    shop::Tariff tariff;
    shop::EntryNumber settings{}; ///< the outcome is NotReady unless the catalog has this version
    shop::Waits waits = {};
    std::vector<shop::AgreedCost> costs = {};
    record::Boxed<shop::AskedTerms> terms = {};
    shop::ShopDay day{};
    std::uint32_t rest_min = 0; ///< see shop::NewCheckout
    static constexpr auto fields() {
        return list(&QuoteRequest::lines, &QuoteRequest::tariff,
                    field(&QuoteRequest::settings, {.since = 10}),
                    field(&QuoteRequest::waits, record::optional_since(11)),
                    field(&QuoteRequest::costs, {.since = 14}), field(&QuoteRequest::terms, {.since = 14}),
                    field(&QuoteRequest::day, {.since = 14}), field(&QuoteRequest::rest_min, {.since = 15}));
    }
};

/// By id.
struct FindStrayPayments {
    static constexpr std::size_t count_max = 1'000;

    shop::EntryNumber after{};
    static constexpr auto fields() { return list(&FindStrayPayments::after); }
};
struct FoundStrayPayments {
    std::vector<shop::StrayPayment> payments;
    static constexpr auto fields() { return list(field("payments", &FoundStrayPayments::payments)); }
};

/// Whether cancellations and erasures by age wait, and the unpaid orders that are past their deadline.
struct Overdue {
    base::WallTime at{};
    bool clocks_agree = false;
    std::int64_t pause_seconds = 0;             ///< of running time
    std::vector<shop::OrderNumber> orders = {}; ///< the first 500, by deadline
    static constexpr auto fields() {
        return list(field("at", &Overdue::at), field("clocks_agree", &Overdue::clocks_agree),
                    field("pause_seconds", &Overdue::pause_seconds), field("orders", &Overdue::orders));
    }

    bool waits() const { return !clocks_agree || pause_seconds > 0; }
};

/// An order by its number, or else by its payment. Linearizable.
struct ReadOrder {
    shop::OrderNumber number{};
    std::string payment_id = {};
    shop::EntryNumber until{}; ///< leaves out later entries; 0: none
    bool with_customer = false;
    bool with_mails = false;   ///< only with `with_customer`
    bool with_account = false; ///< only release 0.6.0 reads this; ShopLink::read() sets it
    bool with_shipment = false;
    bool with_erasure = false; ///< only with `with_customer`
    static constexpr auto fields() {
        using R = ReadOrder;
        return list(&R::number, &R::payment_id, &R::until, &R::with_customer,
                    field(&R::with_mails, {.since = 10}), field(&R::with_account, {.since = 10}),
                    field(&R::with_shipment, record::optional_since(11)),
                    field(&R::with_erasure, record::optional_since(12)));
    }
};
struct ReadOrderAnswer {
    std::optional<shop::OrderView> order = {};
    std::optional<shop::Customer> customer = {}; ///< nothing when it is erased, or was not asked for
    bool payment_known = false; ///< an entry has the payment; without `order` it is a stray one
    shop::EntryNumber seen{};   ///< the answer has all entries up to here
    std::vector<shop::UnsentMail> unsent_mails = {};
    std::optional<base::WallTime> shipped_at = {};
    bool erased = false; ///< also if `customer` remains as the recipient of an invoice
    static constexpr auto fields() {
        using A = ReadOrderAnswer;
        return list(&A::order, &A::customer, &A::payment_known, &A::seen,
                    field(&A::unsent_mails, {.since = 10}), field(&A::shipped_at, record::optional_since(11)),
                    field(&A::erased, record::optional_since(12)));
    }
};

/// shop::flags_of(), and the flag that depends on `now`. That flag is needed because an unpaid order whose
/// time to pay has not begun could keep books from sale for months.
inline std::vector<std::string> flags_at(const shop::OrderView& order, base::WallTime now) {
    std::vector<std::string> flags = shop::flags_of(order);
    if (order.is_early() && order.is_unpaid() && order.due_days == 0 &&
        now > shop::later_by(order.at, order.pay_seconds) &&
        std::ranges::any_of(order.lines, &shop::OrderLine::on_shelf))
        flags.emplace_back("holds_copies");
    return flags;
}

/// An order as the API shows it.
struct ShownOrder : shop::OrderView {
    std::optional<shop::Customer> person = {};
    /// For a receipt with several rates: the part of the total for each element of `tax`.
    std::vector<std::int64_t> gross_by_rate = {};
    std::vector<shop::UnsentMail> unsent_mails = {};
    // Frontends set the rest.
    std::optional<std::int64_t> decimals = {}, paid = {}, refund_max = {};
    std::optional<std::vector<std::string>> actions = {};
    std::vector<std::string> flags = {};
    std::vector<std::string> address_lines = {};
    std::string tracking_url = {}, delivery_label = {};
    std::optional<std::int64_t> reduced_total = {}; ///< the sum of the charges, unless that is `total`
    std::string undoes = {};                        ///< the shop::step_kind that an undo would take back
    std::optional<std::int64_t> written_off = {};   ///< shop::forgiven_debt()
    std::vector<shop::PutAside> put_aside = {}, taken = {}; ///< of other orders, in the answer to an undo
    std::string out_on = {};                                ///< OrderView::embargo()
    std::optional<std::int64_t> due = {};                   ///< shop::amount_due(), unless that is 0
    /// For the staff: shop::adjustable_amounts() and shop::repayable_amounts().
    std::vector<std::int64_t> adjustable = {}, repayable = {};
    bool overdue = false;                        ///< for the staff: see is_overdue()
    std::vector<shop::Payment> refunded_to = {}; ///< shop::refunds_by_way()
    /// For the staff: the money to give back if the sale is voided (shop::payouts_of_void()). It is set while
    /// the action "undo" would void the sale, and in the answer to that action.
    std::vector<shop::Payment> give_back = {};
    std::vector<std::string> undoable_refunds = {}; ///< for the staff: shop::undoable_refunds()
    static constexpr auto fields() {
        using S = ShownOrder;
        constexpr std::size_t original = record::original_count<OrderView>;
        constexpr record::Rules added = record::optional_since(10);
        return record::slice<0, 1>(OrderView::fields()) + list(field("key", &S::key, {.optional = true})) +
               record::slice<2>(record::slice<0, original>(OrderView::fields())) +
               list(field("customer", &S::person, {.optional = true}),
                    field("gross_by_rate", &S::gross_by_rate, {.optional = true}),
                    field("unsent_mails", &S::unsent_mails, {.since = 10, .optional = true})) +
               record::slice<original>(OrderView::fields()) +
               list(field("decimals", &S::decimals, added), field("paid", &S::paid, added),
                    field("refundable", &S::refund_max, added), field("actions", &S::actions, added),
                    field("flags", &S::flags, added), field("address_lines", &S::address_lines, added),
                    field("tracking_url", &S::tracking_url, added),
                    field("delivery_label", &S::delivery_label, added),
                    field("reduced_total", &S::reduced_total, added),
                    field("undoes", &S::undoes, record::optional_since(12)),
                    field("written_off", &S::written_off, record::optional_since(12)),
                    field("put_aside", &S::put_aside, record::optional_since(12)),
                    field("taken_from_orders", &S::taken, record::optional_since(12)),
                    field("embargo", &S::out_on, record::optional_since(14)),
                    field("due", &S::due, record::optional_since(14)),
                    field("adjustable", &S::adjustable, record::optional_since(14)),
                    field("repayable", &S::repayable, record::optional_since(14)),
                    field("overdue", &S::overdue, record::optional_since(14)),
                    field("refunded_to", &S::refunded_to, record::optional_since(15)),
                    field("give_back", &S::give_back, record::optional_since(15)),
                    field("undoable_refunds", &S::undoable_refunds, record::optional_since(15)));
    }

    /// Adds what follows from the account.
    void complete(const std::string& shop_currency, bool for_staff) {
        if (!is_checkout()) return;
        derive();
        if (currency.empty()) currency = shop_currency;
        decimals = base::decimals_of(currency);
        paid = received() + kept_surplus();
        for (std::size_t i = 0; i < lines.size(); ++i)
            lines[i].line = static_cast<std::int64_t>(i) + 1;
        const auto present = shop::charges_of(*this);
        if (const auto sum = std::reduce(present.begin(), present.end()); sum != total) reduced_total = sum;
        for (shop::Adjustment& one : adjustments)
            if (!for_staff) one.reason.clear();
        drop_outdated_change();
        out_on = embargo();
        if (const std::int64_t amount = shop::amount_due(*this); amount > 0) due = amount;
        refunded_to = shop::refunds_by_way(*this);
        if (!for_staff) {
            clerk = "";
            return;
        }
        refund_max = shop::refund_max(*this);
        if (!by_totals || is_cancelled()) return;
        adjustable = shop::adjustable_amounts(*this);
        repayable = shop::repayable_amounts(*this);
    }

    static ShownOrder of(shop::OrderView order, std::optional<shop::Customer> person,
                         std::vector<shop::UnsentMail> mails = {}) {
        ShownOrder shown{std::move(order), std::move(person), {}, std::move(mails)};
        if (shown.tax && shown.tax->size() > 1)
            for (const shop::TaxPart& part : *shown.tax)
                shown.gross_by_rate.push_back(part.gross);
        return shown;
    }
};

/// Linearizable.
struct MailsRequest {
    shop::OrderNumber order{};                            ///< 0: all mails
    std::optional<shop::ChangeMails::Action> action = {}; ///< retry, dismiss or confirm, before the read
    std::uint64_t key_hash = 0;
    static constexpr auto fields() {
        return list(&MailsRequest::order, &MailsRequest::action, &MailsRequest::key_hash);
    }
};
/// Also the document of GET /v1/mails.
struct UnsentMails {
    static constexpr std::size_t count_max = 1'000;

    std::vector<shop::UnsentMail> mails; ///< the oldest ones
    std::uint64_t total = 0;
    bool key_reused = false;
    static constexpr auto fields() {
        return list(field("mails", &UnsentMails::mails), field("total", &UnsentMails::total),
                    &UnsentMails::key_reused);
    }
};

struct EditCustomer {
    std::uint64_t id = 0;
    std::optional<std::string> patch = {}; ///< a JSON merge patch (RFC 7396); nothing: erases the data
    /// The patch applies only to this data, so a late copy of the call cannot undo a later correction.
    std::optional<shop::Customer> seen = {};
    std::string mark = {}; ///< stored with the customer to detect a retry: see correction_mark()
    static constexpr auto fields() {
        return list(&EditCustomer::id, field(&EditCustomer::patch, {.binary = true}),
                    field(&EditCustomer::seen, {.since = 8}), field(&EditCustomer::mark, {.since = 14}));
    }
};

struct EditCustomerAnswer {
    std::optional<shop::Customer> customer = {}; ///< afterwards; nothing: it is erased
    std::string problem = {};                    ///< why the patch was refused
    bool outdated = false;                       ///< nothing was changed, because `customer` is not `seen`
    static constexpr auto fields() {
        return list(&EditCustomerAnswer::customer, &EditCustomerAnswer::problem,
                    field(&EditCustomerAnswer::outdated, {.since = 8}));
    }
};

} // namespace bookstore::roles
