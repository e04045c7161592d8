#pragma once

/// \file
/// The decisions about an order that exists (docs/design/checkout.md). order_view.cpp makes their changes.
/// Logs have commands of earlier releases. So an order without an account keeps the rules from below level
/// 10, and one without OrderView::by_totals keeps the charges from below level 11.

#include "shop/catalog/catalog.hpp"
#include "shop/money/arithmetic.hpp"

namespace bookstore::shop {

using Reason = Refused::Reason;
using OrderAction = ChangeOrder::Action;

// ---- order_conditions.cpp ----

/// The last refund is kept for a cancellation.
bool has_room_for_refund(const OrderView& order);
std::optional<Reason> refuse_if(bool condition, Reason reason);
bool has_card_payment(const OrderView& order); ///< whether a gift card has paid any part
/// Whether the settings let the staff take money in this way.
bool takes_method(const Catalog& catalog, std::string_view method);

/// The debt that a write-off can end, or 0. The shop still has to send a refund that failed.
std::int64_t keepable_surplus(const OrderView& order);

/// Whether the last step has kept a surplus, and a refund at Stripe has then sent back more than the rest.
bool has_refunded_surplus(const OrderView& order);

/// The refunds that the action `undo` would take back now.
std::vector<Refund> refunds_in_undo(const OrderView& order);

/// The money that the customer owes, apart from lost refunds.
std::int64_t customer_debt(const OrderView& order);
/// `names_amount`: money that has really arrived is booked even when the order is paid, and with
/// `in_any_state` also when it is cancelled or was paid at Stripe.
std::optional<Reason> obstacle_to(OrderAction action, const OrderView& order, bool names_amount = false,
                                  bool in_any_state = false);

inline OrderView without_charges(OrderView order) {
    order.status = order_status::cancelled;
    std::ranges::fill(order.charges, 0);
    return order;
}

/// Decides one command. It may publish several entries, but none before a refusal.
class OrderDecision {
public:
    /// `terms` has the author and the key for all entries.
    OrderDecision(Catalog& catalog, OrderView order, Entry terms, bool opens_account);

    CatalogOutcome decide(const ChangeOrder& command);
    /// See serve_order().
    CatalogOutcome serve(const StoredBook& book);
    /// The order's papers add up to 0. Without a `day`, the invoice has that of the command.
    CatalogOutcome invoice(const Issuer& issuer, std::uint64_t billing, ShopDay day = {});

    void change_embargo(ItemId item, const std::string& day);

    /// Pays a new order at the counter, and hands it over.
    OrderView complete_sale(const std::vector<Payment>& payments, const std::optional<Issuer>& issuer);

    /// See pay_new_order().
    void pay_share(const CardShare& share, bool is_debited);

private:
    CatalogOutcome done() const { return outcome_; }

    bool by_purposes() const { return by_totals_ && (catalog_.rules_level() >= 12 || order_.purposes); }

    // ---- counter_rules.cpp ----

    /// Undoes the handover and the payments, and cancels the order. No step can bring it back.
    CatalogOutcome void_sale(const StaffStep& handover);

    // ---- embargo_rules.cpp ----

    /// The questions to confirm before the order is shipped or marked ready; none if it may leave.
    NeedsConfirmation questions_of_handover(const ChangeTerms& terms) const;

    // ---- gift_card_rules.cpp ----

    /// Checks the gift card that the command pays or credits, and enters it into `payment`.
    std::optional<CatalogOutcome> take_card(const ChangeOrder& command, Payment& payment);
    /// Records in `made` that the card's balance changes by `amount`. Does nothing if `card` is 0.
    void move_card(Entry& made, CardNumber card, std::int64_t amount) const;
    /// Refuses to undo `refunds` if one went to a gift card that no longer has that amount.
    std::optional<CatalogOutcome> refuse_removal(const std::vector<Refund>& refunds) const;

    // ---- order_rules.cpp ----

    CatalogOutcome with_credit_note(const auto& action);
    CatalogOutcome act(const ChangeOrder& command, const Payment& payment);
    /// An order that becomes unpaid near or after its deadline gets a day, so that the staff can correct it.
    std::optional<base::WallTime> later_deadline() const;
    /// Completes an entry that opens the order again, and returns its Booking::former.
    std::string describe_reopening(Entry& made) const;
    /// Changes nothing when copies are missing.
    OutOfStock reopen();
    CatalogOutcome track(std::string_view type, const std::string& tracking);
    CatalogOutcome cancel(const std::string& reason, bool restock, std::int64_t refund, bool later,
                          Boxed<CardChange> voided = {});
    /// Enters the copies of a return into `made`.
    std::optional<Reason> take_copies_back(const Return& wanted, Entry& made) const;
    /// With a `method` the staff has paid the money back, so Stripe is not asked.
    CatalogOutcome take_back(const Return& wanted, const std::string& method, bool unavailable = false);
    /// The shipping that the customer gets back when `returned` are the last copies of a withdrawn order.
    std::int64_t shipping_of_withdrawal(const std::vector<ReturnedLine>& returned) const;
    /// The refund of a cancellation that the staff has not asked for. Kept money stays a debt, for them to
    /// decide.
    std::int64_t unasked_refund() const;

    /// For a book that never arrives. Money that the staff has to send stays a debt. Here and in take_away(),
    /// `line` has all copies of its item.
    CatalogOutcome remove_waiting(const OrderLine& line);
    CatalogOutcome take_away(const OrderLine& line, const StoredBook& book, const ShortBook& missing);
    /// Such an order must not get copies before one that is paid. Returns `outcome` if the order stays.
    CatalogOutcome cancel_without_money(CatalogOutcome outcome);
    /// Each refund of the step has its own method, and so its own entry.
    CatalogOutcome undo();
    CatalogOutcome note_correction(const std::string& members);

    // ---- order_money_rules.cpp ----

    std::pair<Entry, Booking> payment_entry(Payment payment) const;
    /// The debt that `payment` would add while money for owed returns is missing; else 0.
    std::int64_t unclear_part(const Payment& payment);
    CatalogOutcome pay(Payment payment, std::optional<bool> for_returns = std::nullopt);
    /// Copies that came back without a refund leave the debt, as in an order that was never paid.
    CatalogOutcome undo_payment();
    /// With `refund_method`, also refunds the amount. An empty text means the methods by which it was paid.
    CatalogOutcome adjust(Adjustment adjustment, const std::optional<std::string>& refund_method = {});
    /// Publishes `adjusted` and its refund as one step.
    CatalogOutcome refund_adjustment(Entry adjusted, Booking booking, const std::string& method);
    CatalogOutcome undo_refund(const std::string& id, bool customer_erased);
    CatalogOutcome remove_refund(const Refund& refund, std::string_view reason);
    Entry refund_entry(std::string_view type, const std::string& id, std::int64_t amount) const;
    /// A refund that is new and has failed gets order.refunded first, so that a late event cannot add it.
    CatalogOutcome note_refund(const Refund& refund);
    CatalogOutcome cover_refund(const std::string& id);
    CatalogOutcome note_dispute(const std::string& status, const std::optional<Dispute>& dispute);
    /// The order keeps the way in which it was priced. So only tax on top changes its charges.
    CatalogOutcome change_tax(const ChangeOrder& command);
    CatalogOutcome correct_tax_class(const ChangeOrder& command);
    /// Publishes tax.changed, and replaces the invoice.
    CatalogOutcome replace_taxation(Taxation taxation);

    // ---- order_entries.cpp ----

    Entry entry(std::string_view type) const;
    /// The change from the present charges.
    Charges change_to(const Charges& charges) const;
    void book_purposes(Booking& booking, const std::optional<Purposes>& purposes) const;
    /// Replaces the change of the charges in `booking` by the one that the order's rule gives.
    void book_charges(const Entry& made, Booking& booking, OrderView& after);
    /// Sets Booking::owed and `unfunded`, and notes which owed returns a refund pays. Call it when
    /// Booking::charges is final.
    void book_owed(const Entry& made, Booking& booking, OrderView& after) const;
    /// Completes `step`, which begins with `made`.
    StaffStep recorded(StaffStep step, const Entry& made, const Booking& booking,
                       const OrderView& after) const;
    /// Adds all that follows from the order's state after `made`, and returns that state's money
    /// and charges.
    OrderView complete(Entry& made, Booking& booking);
    /// Publishes the entry. Below level 11, its credit note follows at once.
    CatalogOutcome commit(Entry made, Booking booking = {});
    /// Makes one entry for each method of the refund of `made`. With `only_automatic`, only Stripe and gift
    /// cards get money back, and the rest stays a debt.
    CatalogOutcome commit_refund(Entry made, Booking booking, bool only_automatic = false);
    void issue(Invoice paper, const Issuer& issuer, std::uint64_t billing);
    void credit(Invoice note);
    /// Issues a new invoice after a credit note has cancelled the whole previous one.
    void invoice_again();

    /// A refund by several methods. After each of its entries, the charges are those that a single entry
    /// would give, so that the methods do not change what the customer owes.
    struct SplitRefund {
        OrderView before;
        Entry whole; ///< the first entry, with the refunds of all entries so far
    };

    Catalog& catalog_;
    OrderView order_; ///< after the entries that are published so far
    const Entry terms_;
    std::optional<OrderView> without_account_; ///< the order as it is, until an entry has opened its account
    std::optional<Issuer> issuer_;             ///< of a new invoice
    std::uint64_t billing_ = 0;                ///< the recipient's id for a replacement invoice; 0: unchanged
    std::optional<base::WallTime> shipped_at_;
    ShopDay day_{};
    bool has_rules_11_ = false;     ///< the rules of level 11 apply
    bool by_totals_ = false;        ///< the order has OrderView::by_totals, or gets it with the next entry
    std::optional<StaffStep> step_; ///< that the next entry begins
    Charges returned_;              ///< see purposes_after()
    std::optional<SplitRefund> split_;
    CardCode credited_; ///< the card that receives a refund by gift_card
    Questions confirmed_{};
    bool by_staff_ = false; ///< see CardChange::unattended
    OrderChanged outcome_;
};

} // namespace bookstore::shop
