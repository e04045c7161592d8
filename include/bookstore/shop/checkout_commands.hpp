#pragma once

/// \file
/// The catalog's commands for reservations, payments and orders. Each can be repeated without harm. A command
/// that may move copies lists their books, so that caches are told before it is applied.

#include <bookstore/shop/change_terms.hpp>

namespace bookstore::shop {

/// Limits for strangers. 0: none.
struct Quota {
    std::uint32_t client = 0;                 ///< a keyed hash of the address; 0: the staff
    std::int64_t client_max = 0, all_max = 0; ///< open checkouts, or unpaid orders for the method `later`
    static constexpr auto fields() { return list(&Quota::client, &Quota::client_max, &Quota::all_max); }
    bool operator==(const Quota&) const = default;
};

/// A price for one copy that the staff has given.
struct AgreedCost {
    ItemId item{};
    std::int64_t cost = 0;
    static constexpr auto fields() {
        return list(&AgreedCost::item, field("cost", &AgreedCost::cost, amount_rules));
    }
    bool operator==(const AgreedCost&) const = default;
};

/// Read-only members follow from the configuration, so they may differ when a request is repeated.
struct NewCheckout {
    static constexpr std::int64_t seconds_max = std::int64_t{366} * 86'400;

    std::string method, delivery;
    Tariff tariff = {};
    std::string currency = {}, url = {};
    /// 0: the checkout is not made yet. The outcome is CustomerNeeded if it could be, so that personal data
    /// is stored only then.
    std::uint64_t customer = 0;
    std::int64_t seconds = 0; ///< the time to pay
    Quota quota = {};
    std::optional<SaleFacts> sale = {}; ///< the order gets an account
    bool anonymous = false;             ///< it needs no `customer`
    /// The frontend has refused the request. The catalog only remembers the refusal under the key, unless the
    /// key already has a checkout.
    bool refused = false;
    /// After a gift card or a discount, the amount left to pay must be 0 or at least this much.
    std::uint32_t rest_min = 0;
    ShopDay day{};
    Questions confirmed{};
    PlacedUnder settings = {}; ///< the outcome is NotReady unless the catalog has this version
    std::vector<AgreedCost> costs = {};
    Waits waits = {};
    Boxed<OfferedCard> gift_card = {};
    Boxed<AskedTerms> terms = {}; ///< if these are tax-exempt, `tariff` has no rates
    static constexpr auto fields() {
        using C = NewCheckout;
        constexpr record::Rules own{.read_only = true};
        return list(
            field("payment", &C::method, {.level_of = record::level_in<payment_method::words>}),
            field("delivery", &C::delivery, {.min = 1, .max = 100}), field("tariff", &C::tariff, own),
            field("currency", &C::currency, own), field("url", &C::url, own), field(&C::customer, own),
            field("seconds", &C::seconds, {.min = 1, .max = seconds_max, .read_only = true}),
            field(&C::quota, own), field("sale", &C::sale, {.since = 10, .read_only = true}),
            field(&C::anonymous, {.since = 10}),
            field("settings", &C::settings, {.since = 10, .read_only = true}),
            field("costs", &C::costs, {.max = lines_rules.max, .since = 11}),
            field(&C::waits, optional_since(11)), field(&C::day, {.since = 14, .read_only = true}),
            field(&C::gift_card, optional_since(14)), field(&C::rest_min, {.since = 14, .read_only = true}),
            field("terms", &C::terms, optional_since(14)),
            field(&C::refused, {.since = 15, .read_only = true}),
            field(&C::confirmed, {.since = 15, .read_only = true}));
    }
    bool operator==(const NewCheckout&) const = default;
};

/// Holds all lines, or none. A checkout with the method `later` becomes an order at once. Outcome: Reserved,
/// or AlreadySold for a repetition whose reservation is forgotten. A refusal is remembered under `key`.
struct Reserve {
    static constexpr std::uint64_t feature_level = 8;

    std::string key;
    std::vector<Line> lines;
    std::int64_t expires_in = 900; ///< seconds; a checkout has its own
    std::optional<std::int64_t> expected_total = {};
    std::optional<NewCheckout> checkout = {};
    Author author = {};
    static constexpr auto fields() {
        using R = Reserve;
        return list(field(&R::key, {.read_only = true}), field("lines", &R::lines, lines_rules),
                    field("expires_in", &R::expires_in, {.min = 1, .max = 86'400, .optional = true}),
                    field("expected_total", &R::expected_total, {.min = 0, .optional = true}), &R::checkout,
                    field(&R::author, {.read_only = true}));
    }
    bool operator==(const Reserve&) const = default;
    /// Whether it repeats the request that made `reservation`. Only members that a client sends count.
    bool has_made(const Reservation& reservation) const;
    record::Problem problem() const { return problem_with(lines); }
};

/// Outcome: Reserved, with the reservation as it is afterwards. An action that its state does not allow
/// changes nothing.
struct ChangeReservation {
    static constexpr std::uint64_t feature_level = 8;

    enum class Action : std::uint8_t {
        buy,            ///< not a checkout; releases it instead when its time is over
        open_session,   ///< sets `session` and `payment_url`, once
        release,        ///< only while nobody can pay
        expire,         ///< the same, and only when its time is over
        session_closed, ///< Stripe says that `session` has expired
        force_release,  ///< by the staff; a later payment takes free copies or is refunded
        payment_failed, ///< like session_closed, but the customer gets a mail
    };
    friend constexpr auto levels_of(Action) { return std::array{8u, 8u, 8u, 8u, 8u, 8u, 14u}; }

    Action action = Action::release;
    EntryNumber id{};
    std::vector<ItemId> items = {}; ///< of its lines, unless the action is open_session
    std::string session = {}, payment_url = {};
    Author author = {};
    ShopDay day{}; ///< of `buy`; see Sell::day
    static constexpr auto fields() {
        using C = ChangeReservation;
        return list(&C::action, &C::id, &C::items, field("session", &C::session, stripe_id_rules),
                    field("payment_url", &C::payment_url, {.max = 4'096}), &C::author,
                    field(&C::day, {.since = 15}));
    }
    bool operator==(const ChangeReservation&) const = default;

    static ChangeReservation of(Action action, const Reservation& reservation, Author author);
};

/// Stripe has the money of a Checkout Session. Outcome: Reserved when it is an order, now or earlier, and
/// otherwise PaymentNoted.
struct ConfirmPayment {
    static constexpr std::uint64_t feature_level = 8;
    /// A payment takes free copies up to this long after the release. The customer's data is kept longer.
    static constexpr std::int64_t late_seconds_max = std::int64_t{12} * 3'600;

    EntryNumber reservation{};
    std::vector<ItemId> items = {}; ///< of its lines, if the catalog has the reservation
    std::string session = {}, payment_id = {};
    std::int64_t amount = 0;
    std::string currency = {}; ///< in capital letters
    /// The order group's journal up to here does not know the payment. The outcome is Outdated when the
    /// reservation is not open and the catalog has forgotten later entries.
    EntryNumber seen{};
    /// Without its reservation, the payment waits for the staff instead of being refunded: its order may have
    /// been delivered before a restore.
    bool hold = false;
    base::WallTime at{};
    static constexpr auto fields() {
        using C = ConfirmPayment;
        constexpr record::Rules id{.min = 1, .max = stripe_id_rules.max};
        return list(&C::reservation, &C::items, field("session", &C::session, id),
                    field("payment_id", &C::payment_id, id), field("amount", &C::amount, {.min = 1}),
                    field("currency", &C::currency, {.max = 3}), &C::seen, &C::hold, &C::at);
    }
    bool operator==(const ConfirmPayment&) const = default;
};

/// Outcome: PaymentNoted, with the payment as it is afterwards.
struct ChangeStrayPayment {
    static constexpr std::uint64_t feature_level = 8;

    enum class Action : std::uint8_t {
        refund,        ///< an unmatched one
        settle,        ///< an unmatched one
        refund_failed, ///< the refund of the entry `refund`, or with 0 any; the payment is unmatched again
        note_gone,     ///< sets `gone` of an unmatched or settled one
    };
    friend constexpr auto levels_of(Action) { return std::array{8u, 8u, 8u, 10u}; }

    Action action = Action::refund;
    std::string payment_id = {};
    EntryNumber refund{};
    Author author = {};
    std::int64_t gone = 0;
    static constexpr auto fields() {
        using C = ChangeStrayPayment;
        return list(&C::action, &C::payment_id, &C::refund, &C::author, field(&C::gone, optional_since(10)));
    }
    bool operator==(const ChangeStrayPayment&) const = default;
};

/// Does a bounded part of the work on these books' queues, and with a `day` on their embargoes. The state
/// alone determines which work is due.
struct ServeQueues {
    static constexpr std::uint64_t feature_level = 11;
    static constexpr std::int64_t items_max = 500;

    std::vector<ItemId> items;
    base::WallTime at{};
    ShopDay day{};
    static constexpr auto fields() {
        return list(field(&ServeQueues::items, {.max = items_max}), &ServeQueues::at,
                    field(&ServeQueues::day, {.since = 14}));
    }
    bool operator==(const ServeQueues&) const = default;
};

/// The body of POST /v1/orders/{number}/returns.
struct Return {
    std::optional<std::vector<ReturnedLine>> lines = {}; ///< nothing: all that are left
    bool restock = true;
    std::int64_t refund = 0;
    bool later = false; ///< the copies leave the bill, and the shop owes their price
    static constexpr auto fields() {
        return list(field("lines", &Return::lines, {.max = lines_rules.max, .optional = true}),
                    field("restock", &Return::restock, {.optional = true}),
                    field("refund", &Return::refund, {.min = 0, .optional = true}),
                    field(&Return::later, optional_since(13)));
    }
    bool operator==(const Return&) const = default;
    record::Problem problem() const;
};

/// Outcome: OrderChanged or Refused. The catalog holds only open and recently changed orders, so the proposer
/// reads the order first. The outcome is Outdated when the catalog has forgotten entries after `seen`.
struct ChangeOrder {
    static constexpr std::uint64_t feature_level = 8;

    enum class Action : std::uint8_t {
        pay,
        ship,
        cancel,
        take_back,
        expire,       ///< cancels it if it is still open and unpaid after OrderView::pay_by
        note_refund,  ///< Stripe has `refund`, or has refused it
        note_dispute, ///< `text` is its status; an account needs `dispute`
        undo_payment,
        correct_tracking,
        ready,
        withdraw,
        invoice,      ///< by `issuer`
        change_tax,   ///< `text` is the country; `tariff` or else `rates` has its rates
        cover_refund, ///< OrderView::unexplained replaces the refund with the id `text`, which is not paid
                      ///< out yet
        adjust,
        undo_refund,     ///< `text` is its id
        replace_invoice, ///< without `billing` the recipient stays
        undo,            ///< the last StaffStep
        note_correction, ///< `text` lists the customer's changed members; a `billing` outdates the invoice
        settle_withdrawal,
        correct_tax_class, ///< `text` is the class of `returned.lines`, which has one; `tariff` has the rates
    };
    friend constexpr auto levels_of(Action) {
        return std::array{8u,  8u,  8u,  8u,  8u,  8u,  8u,  10u, 10u, 10u, 10u,
                          10u, 10u, 10u, 11u, 11u, 11u, 12u, 12u, 13u, 13u};
    }

    Action action = Action::pay;
    OrderNumber order{};
    std::string text = {}; ///< the tracking number, the reason of a cancellation, or the dispute's status
    Return returned = {};  ///< a cancellation uses only `restock`
    std::optional<Refund> refund = {};
    OrderView known = {};
    EntryNumber seen{};
    ChangeTerms terms = {};
    /// Gives a checkout from below level 10 an account. Without one, the rules of that time apply.
    bool opens_account = false;
    std::optional<Payment> payment = {};
    std::optional<Dispute> dispute = {};
    Boxed<Issuer> issuer = {};
    std::vector<TaxRate> rates = {};
    std::uint64_t billing = 0; ///< see Invoice
    std::optional<Adjustment> adjustment = {};
    std::optional<base::WallTime> shipped_at = {}; ///< of `known`
    std::optional<Tariff> tariff = {};
    bool refunds_later = false;   ///< a cancellation leaves the money that the staff has to send as a debt
    bool refunds = false;         ///< also refunds the adjustment, by the method of `payment` if set
    bool unrated = false;         ///< see Taxation
    bool customer_erased = false; ///< refuses an undo
    /// Whether a payment beyond the balance pays for copies whose refund was owed, and whose money has gone.
    std::optional<bool> for_returns = {};
    CardCode gift_card = {}; ///< set if the method of `payment` is gift_card
    static constexpr auto fields() {
        using C = ChangeOrder;
        constexpr record::Rules read{.read_only = true}, own{.since = 10, .read_only = true};
        constexpr record::Rules own_11{.since = 11, .read_only = true};
        return list(&C::action, &C::order, field("text", &C::text, {.max = 200}),
                    field("returned", &C::returned), field("refund", &C::refund),
                    field("known", &C::known, read), field(&C::seen, read), &C::terms,
                    field(&C::opens_account, own), field("payment", &C::payment, optional_since(10)),
                    field("dispute", &C::dispute, optional_since(10)), field("issuer", &C::issuer, own),
                    field("rates", &C::rates, own), field(&C::billing, own),
                    field("adjustment", &C::adjustment, optional_since(11)),
                    field(&C::refunds_later, optional_since(11)), field(&C::shipped_at, own_11),
                    field("tariff", &C::tariff, own_11), field(&C::unrated, own_11),
                    field(&C::customer_erased, {.since = 12, .read_only = true}),
                    field("for_returns", &C::for_returns, optional_since(13)),
                    field(&C::refunds, optional_since(14)), field(&C::gift_card, optional_since(14)));
    }
    bool operator==(const ChangeOrder&) const = default;

    /// Whether a second copy of the command changes nothing.
    bool is_repeatable() const {
        using enum Action;
        constexpr std::array by_state{note_refund, note_dispute, withdraw,         invoice,
                                      change_tax,  cover_refund, settle_withdrawal};
        return !terms.key.empty() || std::ranges::count(by_state, action) > 0;
    }

    static void code(auto& codec, auto& self) {
        codec(self.action, self.order, self.text, self.returned, self.refund, self.known, self.seen,
              self.terms.expected, self.terms);
    }
};

} // namespace bookstore::shop
