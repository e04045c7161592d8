#pragma once

/// \file
/// The messages for lists of orders, sales reports and the ledger.
///
/// A call reads a bounded number of rows, and ends early when half of its time is over. Its answer says where
/// the next call continues, which may go to another replica.

#include <bookstore/protocol/checkout.hpp>

#include <bookstore/protocol/sales_figures.hpp>

namespace bookstore::roles {

/// An empty text selects all orders. Linearizable for each order.
struct ListOrders {
    static constexpr std::size_t examined_max = 2'000;      ///< orders in one call
    static constexpr std::size_t searched_max = 20'000;     ///< orders that one search reads
    static constexpr std::size_t page_bytes_max = 1u << 20; ///< a page ends with the order that exceeds it

    std::string status = {}, payment = {}, email = {};
    bool flagged = false;      ///< only orders with flags_at()
    bool newest = false;       ///< falling numbers
    shop::OrderNumber after{}; ///< 0: from the start
    std::uint64_t limit = 0;   ///< 1 to limits::page_orders_max
    bool with_mails = false;   ///< an unsent mail then flags its order, too
    std::string needs = {};    ///< payment, overdue, packing, books or embargo; frontends also know refund
    std::string sought = {};   ///< parts of a name or a reference, or the number of an invoice
    bool with_tests = false;   ///< "packing" also lists orders of Stripe's test mode
    static constexpr auto fields() {
        using L = ListOrders;
        return list(&L::status, &L::payment, &L::email, &L::flagged, &L::newest, &L::after, &L::limit,
                    field(&L::with_mails, {.since = 10}), field(&L::needs, record::optional_since(10)),
                    field(&L::sought, record::optional_since(11)),
                    field(&L::with_tests, record::optional_since(14)));
    }
};

/// The filter ListOrders::needs.
inline bool has_need(const shop::OrderView& order, const std::optional<shop::Customer>& customer,
                     std::string_view need, bool with_tests) {
    if (need.empty()) return true;
    if (need == "refund") return shop::balance_of(order) < 0;
    if (need == "books") return order.waits();
    if (order.waits()) return false;
    if (need == "embargo") return !order.embargo().empty();
    if (need == "payment" || need == "overdue")
        return order.is_unpaid() && !order.is_cancelled() && !order.is_withdrawn();
    const bool is_collected = order.country ? order.country->empty() : !customer || !customer->address;
    return order.is_open() && (is_collected ? !order.ready_at : !order.is_unpaid() || order.due_days > 0) &&
           !order.is_early() && (with_tests || !order.is_test()) && !shop::is_on_hold(order);
}

/// Also the document of GET /v1/orders.
struct OrderList {
    std::vector<ShownOrder> orders;
    std::optional<shop::OrderNumber> next = {};
    static constexpr auto fields() {
        return list(field("orders", &OrderList::orders), field("next", &OrderList::next));
    }
};

/// The keys of a table above `after`, up to and including `last`.
struct KeySpan {
    std::uint64_t after = 0, last = 0;
    static constexpr auto fields() { return list(&KeySpan::after, &KeySpan::last); }
    bool empty() const { return after >= last; }
};

/// Unused, but part of the bytes that release 0.5.0 sends and expects.
struct SalesSpans {
    KeySpan orders, entries;
    static constexpr auto fields() { return list(&SalesSpans::orders, &SalesSpans::entries); }
};

struct ReadSales {
    SalesScope scope;
    std::optional<SalesSpans> rest = {};
    /// day, book, tax, country or method. Empty: the answer has no field of level 10.
    std::string by = {};
    shop::ItemId first{};      ///< leaves out lower items
    bool by_supply = false;    ///< shop::Basis::supplied
    bool with_country = false; ///< also where `by` does not ask for it
    static constexpr auto fields() {
        return list(&ReadSales::scope, &ReadSales::rest, field(&ReadSales::by, record::optional_since(10)),
                    field(&ReadSales::first, record::optional_since(10)),
                    field(&ReadSales::by_supply, record::optional_since(11)),
                    field(&ReadSales::with_country, record::optional_since(11)));
    }
};

struct SalesPage {
    static constexpr std::size_t books_max = 10'000; ///< with the longest titles, less than a frame

    std::vector<SalesPart> parts;
    SalesSpans rest = {};
    std::uint64_t rows = 0;                ///< the number of orders and entries that were read
    std::optional<shop::ItemId> next = {}; ///< ReadSales::first; unchanged while the replica builds its sums
    static constexpr auto fields() {
        return list(&SalesPage::parts, &SalesPage::rest, &SalesPage::rows,
                    field(&SalesPage::next, record::optional_since(10)));
    }
};

struct LedgerPosting : shop::Posting {
    static constexpr auto fields() {
        return list(field("account", &Posting::account), field("amount", &Posting::amount));
    }
};

/// The postings of one entry. It has no personal data.
struct LedgerTransaction {
    static constexpr std::int64_t before_all = -static_cast<std::int64_t>(shop::order_number_max);

    std::int64_t id =
        0; ///< the entry's number; for an order from before the journal, before_all plus its own
    base::WallTime at{};
    std::string day =
        {}; ///< the frontend sets it, as it does `decimals` and the currency of a plain purchase
    std::string type = {};
    shop::OrderNumber order{};
    std::string payment_id = {}, currency = {};
    std::int64_t decimals = 0;
    bool test = false;
    std::vector<LedgerPosting> postings = {};
    /// The numbers of the papers that its change has caused, or else of those that the staff has asked for.
    std::vector<std::string> invoices = {};
    static constexpr auto fields() {
        using T = LedgerTransaction;
        constexpr record::Rules optional{.optional = true};
        return list(field("id", &T::id), field("at", &T::at), field("day", &T::day), field("type", &T::type),
                    field("order", &T::order, optional), field("payment_id", &T::payment_id, optional),
                    field("currency", &T::currency), field("decimals", &T::decimals),
                    field("test", &T::test, optional), field("postings", &T::postings),
                    field("invoices", &T::invoices, record::optional_since(11)));
    }
};

struct ReadLedger {
    static constexpr std::size_t examined_max = 20'000, postings_max = 4'000; ///< each ends a page

    std::int64_t after = LedgerTransaction::before_all;
    base::WallTime since{INT64_MIN}, until{INT64_MAX}; ///< excludes `until`
    static constexpr auto fields() {
        return list(&ReadLedger::after, &ReadLedger::since, &ReadLedger::until);
    }
};

/// Also the document of GET /v1/ledger.
struct LedgerPage {
    std::vector<LedgerTransaction> transactions;
    std::optional<std::int64_t> next =
        {}; ///< ReadLedger::after; unchanged while the replica builds its ledger
    static constexpr auto fields() {
        return list(field("transactions", &LedgerPage::transactions), field("next", &LedgerPage::next));
    }
};

struct ReadInvoices {
    ReadLedger span;         ///< `after` is a ListedInvoice::id
    std::string number = {}; ///< empty: all
    std::uint64_t limit = 0; ///< 1 to limits::page_orders_max
    static constexpr auto fields() {
        return list(&ReadInvoices::span, &ReadInvoices::number, &ReadInvoices::limit);
    }
};

/// An invoice or a credit note, without its lines.
struct ListedInvoice {
    std::int64_t id = 0; ///< the number of its entry
    std::string number = {}, corrects = {};
    base::WallTime at{};
    shop::OrderNumber order{};
    std::string country = {}, currency = {};
    std::vector<shop::InvoiceTax> tax = {};
    std::int64_t total = 0;
    bool test = false;
    std::uint64_t billing_id = 0;
    std::optional<shop::Billing> billing = {}; ///< not stored, because it may be erased
    std::string day = {};                      ///< as it is printed
    std::int64_t decimals = 0;
    static constexpr auto fields() {
        using L = ListedInvoice;
        constexpr record::Rules optional{.optional = true};
        return list(field("id", &L::id), field("number", &L::number),
                    field("corrects", &L::corrects, optional), field("at", &L::at), field("day", &L::day),
                    field("order", &L::order), field("billing", &L::billing, optional),
                    field("country", &L::country, optional), field("currency", &L::currency),
                    field("decimals", &L::decimals), field("tax", &L::tax), field("total", &L::total),
                    field("test", &L::test, optional), &L::billing_id);
    }
};

/// Also the document of GET /v1/invoices.
struct InvoicePage {
    std::vector<ListedInvoice> invoices;
    std::optional<std::int64_t> next = {}; ///< as in LedgerPage
    static constexpr auto fields() {
        return list(field("invoices", &InvoicePage::invoices), field("next", &InvoicePage::next));
    }
};

} // namespace bookstore::roles
