#pragma once

/// \file
/// The changes to an order that clients can ask for. Frontends make their routes from this table,
/// bookstorectl its requests, and the back office its buttons (through order_actions.json).

#include <bookstore/protocol/json.hpp>
#include <bookstore/protocol/route.hpp>

namespace bookstore::roles {

namespace json {

// The bodies. fill() enters one into its command.

struct NoMembers {
    static constexpr auto fields() { return list(); }
    void fill(shop::ChangeOrder& /*command*/) const {}
};

/// Checks that a valid `code` comes with the method gift_card, and with no other. Both may be empty.
inline record::Problem problem_with_way(const std::string& method, const std::string& code,
                                        std::optional<bool> is_new = {}) {
    if (is_new && code.empty()) return "new needs a code";
    if (method.empty() && code.empty()) return std::nullopt;
    const record::Problem found = shop::problem_with_tender(method, !code.empty());
    return found || code.empty() ? found : shop::problem_with_code(code);
}

struct Payment {
    std::optional<std::int64_t> amount;
    std::string method{shop::money_method::bank};
    std::string date = {};
    std::optional<bool> for_returns = {};
    std::string code = {};
    static constexpr auto fields() {
        return list(field("amount", &Payment::amount, {.min = 1, .optional = true}),
                    field("method", &Payment::method, {.optional = true}),
                    field("date", &Payment::date, {.min = 10, .max = 10, .optional = true}),
                    field("for_returns", &Payment::for_returns, {.optional = true}),
                    field("code", &Payment::code, {.optional = true}));
    }
    record::Problem problem() const {
        if (!code.empty() && !date.empty()) return "a gift card pays today, so it takes no date";
        return method.empty() ? shop::problem_with_method(method) : problem_with_way(method, code);
    }
    void fill(shop::ChangeOrder& command) const {
        if (amount || method != shop::money_method::bank || !date.empty())
            command.payment = shop::Payment{amount, method, date};
        command.for_returns = for_returns;
        command.gift_card = shop::CardCode::of(code);
    }
};

struct NewReturn : shop::Return {
    std::string method = {}; ///< by which the staff has paid the refund
    std::string code = {};
    std::optional<bool> is_new = {};
    static constexpr auto fields() {
        return record::slice<0, 2>(shop::Return::fields()) +
               list(field("refund", &NewReturn::refund, {.min = 0, .optional = true, .or_word = "later"}),
                    field("method", &NewReturn::method, {.optional = true}),
                    field("code", &NewReturn::code, {.optional = true}),
                    field("new", &NewReturn::is_new, {.optional = true}));
    }
    void tidy() { later = refund == record::word_number; }
    // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): readers know a record's exact type
    record::Problem problem() const {
        if (auto found = shop::Return::problem()) return found;
        if (later && !method.empty()) return "a refund that is sent later takes no method";
        return problem_with_way(method, code, is_new);
    }
    std::string credited_code() const { return code; }
    void fill(shop::ChangeOrder& command) const {
        const bool is_owed = refund == record::word_number;
        command.returned = {lines, restock, is_owed ? 0 : refund, is_owed};
        if (!method.empty()) command.payment = shop::Payment{{}, method};
        command.gift_card = shop::CardCode::of(code, is_new);
    }
};

struct NewInvoice {
    std::optional<shop::Billing> billing;
    bool replace = false;
    static constexpr auto fields() {
        return list(field("billing", &NewInvoice::billing, {.optional = true}),
                    field("replace", &NewInvoice::replace, {.optional = true}));
    }
};

struct RefundOfAdjustment {
    std::string method = {}; ///< how the staff paid the refund; empty: use the order's payment methods
    std::string code = {};
    std::optional<bool> is_new = {};
    static constexpr auto fields() {
        return list(field("method", &RefundOfAdjustment::method, {.optional = true}),
                    field("code", &RefundOfAdjustment::code, {.optional = true}),
                    field("new", &RefundOfAdjustment::is_new, {.optional = true}));
    }
    record::Problem problem() const { return problem_with_way(method, code, is_new); }
};

struct NewAdjustment : shop::Adjustment {
    std::optional<RefundOfAdjustment> refund = {};
    static constexpr auto fields() {
        return record::slice<0, 5>(Adjustment::fields()) + record::slice<6, 1>(Adjustment::fields()) +
               list(field("refund", &NewAdjustment::refund, {.optional = true}));
    }
    record::Problem problem() const {
        if (std::ranges::count(std::array{item != shop::ItemId{} || line != 0, shipping, write_off}, true) !=
            1)
            return "exactly one of item, shipping and write_off must be given";
        if (write_off && refund) return "write_off takes no refund";
        if (write_off)
            return amount == 0 ? record::Problem()
                               : "write_off forgives the whole balance, and takes no amount";
        return amount < 0 ? record::Problem() : "amount must be given, and below 0";
    }
    std::string credited_code() const { return refund ? refund->code : ""; }
    void fill(shop::ChangeOrder& command) const {
        command.adjustment = static_cast<const Adjustment&>(*this);
        command.refunds = refund.has_value();
        if (refund && !refund->method.empty()) command.payment = shop::Payment{{}, refund->method};
        if (refund) command.gift_card = shop::CardCode::of(refund->code, refund->is_new);
    }
};

struct NewTaxClass {
    shop::ItemId item{};
    std::int64_t line = 0;
    std::string tax_class = {};

    static constexpr auto fields() {
        return list(
            field("item", &NewTaxClass::item, {.min = 1, .optional = true}),
            field("line", &NewTaxClass::line, {.min = 1, .max = shop::lines_rules.max, .optional = true}),
            field("tax_class", &NewTaxClass::tax_class, {.min = 1, .max = 50}));
    }
    record::Problem problem() const {
        return item != shop::ItemId{} || line != 0 ? record::Problem() : "item or line must be given";
    }
    void fill(shop::ChangeOrder& command) const {
        command.text = tax_class;
        command.returned.lines.emplace(1, shop::ReturnedLine{item, 1, line});
    }
};

/// Whether `text` is a 13-digit ISBN, optionally with an add-on of 2 or 5 digits. A 10-digit ISBN counts only
/// if it has hyphens, because some parcels and gift cards also have 10-digit numbers.
inline bool is_book_barcode(std::string_view text) {
    const bool has_digits_only = text.find_first_not_of("0123456789") == std::string_view::npos;
    if (has_digits_only && (text.size() == 15 || text.size() == 18)) text = text.substr(0, 13);
    return (text.size() >= 13 || text.contains('-')) && shop::parse_isbn(text);
}

inline record::Problem problem_with_tracking(std::string_view tracking) {
    return is_book_barcode(tracking) ? "tracking is a book's ISBN; scan the parcel's label"
                                     : record::Problem();
}

/// The path has its id.
struct OneRefund : NoMembers {};

struct Tracking {
    std::string tracking; ///< empty: none
    static constexpr auto fields() { return list(field("tracking", &Tracking::tracking, {.max = 200})); }
    record::Problem problem() const { return problem_with_tracking(tracking); }
    void fill(shop::ChangeOrder& command) const { command.text = tracking; }
};

struct Shipment {
    std::string tracking;
    static constexpr auto fields() {
        return list(field("tracking", &Shipment::tracking, {.max = 200, .optional = true}));
    }
    record::Problem problem() const { return problem_with_tracking(tracking); }
    void fill(shop::ChangeOrder& command) const { command.text = tracking; }
};

struct Cancellation {
    std::string reason;
    bool restock = true;
    std::string refund = {};
    static constexpr auto fields() {
        return list(field("reason", &Cancellation::reason, {.max = 200, .optional = true}),
                    field("restock", &Cancellation::restock, {.optional = true}),
                    field("refund", &Cancellation::refund, {.optional = true}));
    }
    record::Problem problem() const {
        return refund.empty() || refund == "later" ? record::Problem() : "refund must be later, or left out";
    }
    void fill(shop::ChangeOrder& command) const {
        command.text = reason;
        command.returned.restock = restock;
        command.refunds_later = !refund.empty();
    }
};

/// GET /v1/orders/{number}/suggested-refund.
struct SuggestedRefund {
    std::int64_t refund = 0;
    static constexpr auto fields() { return list(field("refund", &SuggestedRefund::refund)); }
};

} // namespace json

template <typename Body>
struct OrderRoute {
    shop::ChangeOrder::Action action;
    http::Verb verb;
    std::string_view part;    ///< of the path, after /v1/orders/{number}/
    std::string_view buttons; ///< its names in shop::actions_of() that the back office offers, between spaces
    int status = 200;
    http::Access access = http::Access::administrator;
};

void for_each_order_route(const auto& visit) {
    using enum shop::ChangeOrder::Action;
    using enum http::Verb;
    visit(OrderRoute<json::Payment>{pay, post, "payment", "pay pay_more"});
    visit(OrderRoute<json::NoMembers>{undo_payment, delete_, "payment", "undo_payment"});
    visit(OrderRoute<json::Shipment>{ship, post, "shipment", "ship"});
    visit(OrderRoute<json::Tracking>{correct_tracking, patch, "shipment", "correct_tracking"});
    visit(OrderRoute<json::Cancellation>{cancel, post, "cancellation", "cancel"});
    visit(OrderRoute<json::NewReturn>{take_back, post, "returns", "return refund", 201});
    visit(OrderRoute<json::NoMembers>{ready, post, "ready", "ready"});
    visit(OrderRoute<json::NoMembers>{withdraw, post, "withdrawal", "", 201, http::Access::open});
    visit(OrderRoute<json::NewInvoice>{invoice, post, "invoices", "invoice replace_invoice", 201});
    visit(OrderRoute<json::NewAdjustment>{adjust, post, "adjustments", "adjust write_off", 201});
    visit(OrderRoute<json::OneRefund>{undo_refund, delete_, "refunds/{id}", ""});
    visit(OrderRoute<json::NoMembers>{undo, post, "undo", "undo"});
    visit(OrderRoute<json::NoMembers>{settle_withdrawal, post, "withdrawal/settlement", "settle_withdrawal"});
    visit(OrderRoute<json::NewTaxClass>{correct_tax_class, post, "tax-class", "correct_tax_class"});
}

} // namespace bookstore::roles
