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

struct Payment {
    std::optional<std::int64_t> amount;
    std::string method{shop::money_method::bank};
    std::string date = {};
    static constexpr auto fields() {
        return list(field("amount", &Payment::amount, {.min = 1, .optional = true}),
                    field("method", &Payment::method, {.optional = true}),
                    field("date", &Payment::date, {.min = 10, .max = 10, .optional = true}));
    }
    record::Problem problem() const {
        using namespace shop::money_method;
        return method == bank || method == cash || method == card ? record::Problem()
                                                                  : "method must be bank, cash or card";
    }
    void fill(shop::ChangeOrder& command) const {
        if (amount || method != shop::money_method::bank || !date.empty())
            command.payment = shop::Payment{amount, method, date};
    }
};

struct NewReturn : shop::Return {
    std::string method = {}; ///< by which the staff has paid the refund
    static constexpr auto fields() {
        return shop::Return::fields() + list(field("method", &NewReturn::method, {.optional = true}));
    }
    // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): readers know a record's exact type
    record::Problem problem() const {
        if (auto found = shop::Return::problem()) return found;
        return method.empty() ? record::Problem() : Payment{{}, method}.problem();
    }
    void fill(shop::ChangeOrder& command) const {
        command.returned = {lines, restock, refund};
        if (!method.empty()) command.payment = shop::Payment{{}, method};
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

struct NewAdjustment : shop::Adjustment {
    static constexpr auto fields() { return record::slice<0, 5>(Adjustment::fields()); }
    record::Problem problem() const {
        if (std::ranges::count(std::array{item != shop::ItemId{}, shipping, write_off}, true) != 1)
            return "exactly one of item, shipping and write_off must be given";
        if (write_off)
            return amount == 0 ? record::Problem()
                               : "write_off forgives the whole balance, and takes no amount";
        return amount < 0 ? record::Problem() : "amount must be given, and below 0";
    }
    void fill(shop::ChangeOrder& command) const {
        command.adjustment = static_cast<const Adjustment&>(*this);
    }
};

/// The path has its id.
struct OneRefund : NoMembers {};

struct Tracking {
    std::string tracking; ///< empty: none
    static constexpr auto fields() { return list(field("tracking", &Tracking::tracking, {.max = 200})); }
    void fill(shop::ChangeOrder& command) const { command.text = tracking; }
};

struct Shipment {
    std::string tracking;
    static constexpr auto fields() {
        return list(field("tracking", &Shipment::tracking, {.max = 200, .optional = true}));
    }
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
        command.opens_account = !restock;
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
}

} // namespace bookstore::roles
