#include "sim/shop/payment_checker.hpp"

#include <ranges>

#include <boost/json/value.hpp>

#include "sim/shop/checkout_clients.hpp"

namespace bookstore::shopsim {
namespace {

using Kind = Exchange::Kind;
using Session = SimStripe::Session;
using shop::Entry;
using std::to_string;
using Problem = std::optional<std::string>;

// ---- Money ----

/// By the entry that asked for each, or by Stripe's id for one from the dashboard or from a lost entry,
/// and for one that is `known` by it. Without those that have failed.
std::multimap<std::string, std::int64_t>
refunds_at_stripe(const Session& session, const Ledger& ledger,
                  const std::map<std::string, std::int64_t>& known = {}) {
    std::multimap<std::string, std::int64_t> refunds;
    for (const auto& refund : session.refunds)
        if (refund.status != "failed")
            refunds.emplace(ledger.asked_refunds.contains(refund.ours) && !known.contains(refund.id)
                                ? refund.ours
                                : refund.id,
                            refund.amount);
    return refunds;
}

std::string text_of_refunds(const auto& refunds) {
    std::string text;
    for (const auto& [id, amount] : refunds)
        text += (text.empty() ? "" : ", ") + id + ": " + to_string(amount);
    return "{" + text + "}";
}

Problem compare_order(const Session& session, const Ledger& ledger, const Ledger::Order& order) {
    if (order.placed->total != session.amount) return "is an order with another total";
    auto known = order.states.last().refunds;
    for (const std::string& id : order.states.last().staff_refunds)
        known.erase(id);
    const auto made = refunds_at_stripe(session, ledger, known);
    if (std::ranges::equal(made, known)) return std::nullopt;
    return "has the refunds " + text_of_refunds(made) + ", but its order has " + text_of_refunds(known);
}

Problem compare_stray(const Session& session, const Ledger& ledger, const Ledger::Stray& stray,
                      const Observations& seen) {
    if (stray.amount != session.amount) return "is a stray payment with another amount";
    std::int64_t refunded = 0;
    bool was_disturbed = false; // the shop's refund of the whole amount cannot succeed
    for (const auto& refund : session.refunds) {
        refunded += refund.status == "failed" ? 0 : refund.amount;
        was_disturbed = was_disturbed || refund.status == "failed" || refund.ours.empty();
    }
    if (stray.status == "refunded") {
        if (refunded == session.amount) return std::nullopt;
        return "counts as refunded, but has the refunds " +
               text_of_refunds(refunds_at_stripe(session, ledger));
    }
    if (stray.gone != (session.dispute == "lost" ? session.amount : refunded))
        return "has lost " + to_string(stray.gone) + " in the ledger, and another amount at Stripe";
    const bool refund_failed = stray.reason == "refund_failed";
    if (refund_failed ? was_disturbed || !session.dispute.empty() : seen.catalog_recovered.has_value())
        return std::nullopt;
    return "was left to the staff without need: " + stray.reason;
}

/// Whether the entry that ended a checkout or a reservation may be in neither group.
bool may_end_in_gap(std::uint64_t hold, const Ledger& ledger, const Observations& seen) {
    return seen.may_have_gap() && ledger.lacks_end(hold);
}

Problem compare_session(const Session& session, const Ledger& ledger, const Observations& seen) {
    std::set<std::string> ours;
    for (const auto& refund : session.refunds) {
        if (refund.ours.empty()) continue;
        if (!ours.insert(refund.ours).second) return "has the refund " + refund.ours + " twice";
        if (!ledger.asked_refunds.contains(refund.ours) && !seen.may_have_gap())
            return "has the refund " + refund.ours + ", which no entry asks for";
    }
    if (const auto order = ledger.paid.find(session.payment_id); order != ledger.paid.end())
        return compare_order(session, ledger, ledger.orders.at(order->second));
    if (const auto stray = ledger.strays.find(session.payment_id); stray != ledger.strays.end())
        return compare_stray(session, ledger, stray->second.last(), seen);
    if (may_end_in_gap(std::stoull(session.checkout), ledger, seen)) return std::nullopt; // audit reports it
    return "is neither an order nor refunded";
}

// ---- Decisions ----

class DecisionChecker {
public:
    DecisionChecker(const Entries& entries, const Ledger& ledger, const SimStripe& stripe,
                    const Observations& seen)
        : entries_(entries), ledger_(ledger), stripe_(stripe), seen_(seen), sessions_(stripe.sessions()) {
        for (const Exchange& exchange : seen.exchanges)
            if (exchange.kind == Kind::checkout || exchange.kind == Kind::reserve || exchange.changes_order())
                by_key_.emplace(exchange.key, &exchange);
    }

    void check(const Entry& entry) {
        namespace type = shop::entry_type;
        if (ledger_.reserved_in_gap.contains(entry.number)) return;
        if (entry.reservation == entry.number) check_new_hold(entry);
        if (entry.type == type::reservation_released) check_release(entry);
        if (entry.type == type::checkout_opened) check_session(entry);
        if (!entry.payment_id.empty()) check_payment(entry);
        if (entry.type == type::order_placed && entry.reservation != shop::EntryNumber{} && !entry.checkout) {
            require(was_sent(Kind::buy, entry.key), entry, "buys a reservation without a request");
            require(entry.at < *made_by(entry).expires_at, entry, "buys an expired reservation");
        }
        if (entry.type == type::order_paid) check_booked_payment(entry);
        if (entry.type == type::order_unpaid) request_of(entry, Kind::undo_payment);
        if (entry.type == type::order_ready) request_of(entry, Kind::ready);
        if (entry.type == type::tracking_changed)
            require(request_of(entry, Kind::correct_tracking).key == entry.tracking, entry,
                    "has another tracking number");
        if (entry.type == type::order_withdrawn)
            require(was_sent(Kind::withdraw, ledger_.orders.at(number(entry.order)).placed->key), entry,
                    "belongs to no request");
        if (entry.type == type::order_shipped)
            require(request_of(entry, Kind::ship).key == entry.tracking, entry,
                    "has another tracking number");
        if (entry.type == type::order_cancelled) check_cancellation(entry);
        if (entry.type == type::order_returned && number(entry.number) > last_refund_) check_return(entry);
        if (entry.undone) request_of(entry, Kind::undo);
        // The ledger allows the rules of earlier levels until an entry shows those of today.
        if (entry.type == type::order_disputed)
            require(entry.booking->charges.empty(), entry, "changes the charges");
        if (entry.type == type::refund_undone && !was_sent(Kind::undo, entry.key))
            require(request_of(entry, Kind::undo_refund).refund == entry.refund_id, entry,
                    "differs from its request");
        if (entry.adjustment) {
            const boost::json::object& body = request_of(entry, Kind::adjust).body;
            require(entry.adjustment->write_off ? body.contains("write_off")
                                                : body.at("amount") == entry.adjustment->amount,
                    entry, "differs from its request");
        }
        if (entry.type == type::payment_settled)
            require(was_sent(Kind::settle_payment, entry.payment_id), entry, "belongs to no request");
    }

private:
    const Entry& made_by(const Entry& entry) const {
        return *ledger_.holds.at(number(entry.reservation)).made;
    }

    bool was_sent(Kind kind, const std::string& key) const {
        return std::ranges::any_of(
            seen_.exchanges, [&](const Exchange& sent) { return sent.kind == kind && sent.key == key; });
    }
    bool was_sent(Kind kind, shop::EntryNumber id) const {
        return std::ranges::any_of(seen_.exchanges, [&](const Exchange& sent) {
            return sent.kind == kind && sent.id == number(id);
        });
    }

    /// The request with the entry's key. It has no other entry, and was not refused.
    const Exchange& request_of(const Entry& entry, Kind kind) {
        const auto [first, last] = by_key_.equal_range(entry.key);
        require(first != last && first->second->kind == kind, entry, "belongs to no request");
        const Exchange& request = *first->second;
        require(request.id == 0 || request.id == number(entry.order), entry, "changes another order");
        if (kind == Kind::ship || kind == Kind::cancel || kind == Kind::take_back || kind == Kind::adjust)
            require(entry.step.has_value(), entry, "cannot be undone");
        if (seen_.may_forget_keys()) return request;
        require(used_keys_.insert(entry.key).second, entry, "uses a key again");
        for (auto sent = first; sent != last; ++sent) {
            const bool refused = sent->second->status == 404 || sent->second->status == 409;
            require(!refused || seen_.may_be_lost(sent->second->call), entry, "follows a refusal");
        }
        return request;
    }

    void check_new_hold(const Entry& entry) {
        const Exchange& request = request_of(entry, entry.checkout ? Kind::checkout : Kind::reserve);
        require(shop::lines_asked(entry.lines) == lines_in(request.body), entry,
                "has other lines than its request");
        if (!entry.checkout) return;
        require(request.body.at("expected_total") == *entry.total, entry,
                "has another total than the customer accepted");
        require(request.body.at("payment").as_string() == entry.checkout->method &&
                    entry.checkout->shipping ==
                        shipping_for(request.body, ledger_.postage(number(entry.number))),
                entry, "has other terms than its request");
        require(number(entry.checkout->settings.version) == ledger_.settings_version(number(entry.number)),
                entry, "is placed under outdated settings");
        if (entry.type == shop::entry_type::order_placed && !seen_.clocks_jump) check_deadline(entry);
    }

    /// The customer has until the end of the next day. A checkout may have begun before midnight.
    static void check_deadline(const Entry& placed) {
        constexpr std::int64_t day_ms = 86'400'000, checkout_ms = 5'000;
        const auto at = static_cast<std::int64_t>(placed.at),
                   end = static_cast<std::int64_t>(*placed.expires_at);
        const auto ends_next_day = [end](std::int64_t begin) {
            return (end / 1'000 + 1) * 1'000 == (begin / day_ms + 2) * day_ms;
        };
        require(ends_next_day(at) || ends_next_day(at - checkout_ms), placed, "has a wrong deadline");
    }

    void check_session(const Entry& entry) const {
        const auto session = std::ranges::find(sessions_, entry.session.text(), &Session::id);
        require(session != sessions_.end() && session->amount == made_by(entry).total, entry,
                "names no session with the checkout's total");
    }

    /// A refund from the dashboard or from a lost entry may leave too little money.
    bool may_refuse_refunds(const Session& session) const {
        return !session.dispute.empty() || std::ranges::any_of(session.refunds, [&](const auto& refund) {
            return refund.status == "failed" || !ledger_.asked_refunds.contains(refund.ours);
        });
    }

    void check_payment(const Entry& entry) const {
        const auto session = std::ranges::find(sessions_, entry.payment_id, &Session::payment_id);
        require(session != sessions_.end() && session->paid, entry, "names money that nobody has paid");
        if (entry.type == shop::entry_type::refund_failed)
            require(may_refuse_refunds(*session), entry, "gives up a refund that Stripe would make");
        if (entry.type != shop::entry_type::order_placed) return;
        require(session->checkout == to_string(number(entry.reservation)), entry,
                "takes the payment of another checkout");
    }

    /// Whether, before `release`, the shelf has fewer copies of one of its books than are promised.
    bool lacks_copies(const Entry& release) const {
        Ledger::ByItem stock;
        for (const auto& [position, earlier] : entries_) {
            if (position >= number(release.number)) break;
            for (const auto& [item, delta] : net_deltas(earlier))
                stock[item] += delta;
        }
        return std::ranges::any_of(release.stock, [&](const auto& line) { return stock[line.item] < 0; });
    }

    void check_release(const Entry& entry) const {
        const Ledger::Hold& hold = ledger_.holds.at(number(entry.reservation));
        if (!hold.made->checkout) {
            const base::WallTime end = *hold.made->expires_at;
            require(entry.at >= end || was_sent(Kind::release, hold.made->key) ||
                        (was_sent(Kind::buy, hold.made->key) && lacks_copies(entry)),
                    entry, "releases a reservation early");
            require(seen_.clocks_jump || entry.at <= shop::later_by(std::max(end, seen_.calm_since), 3),
                    entry, "releases a reservation more than 3 s late");
        }
        if (hold.opened == nullptr) return; // nobody can pay
        if (entry.reason == "forced")
            return require(was_sent(Kind::force_release, entry.reservation), entry, "belongs to no request");
        const auto closed_after = stripe_.closed_after(hold.opened->session.text());
        require(closed_after && *closed_after < number(entry.number), entry,
                "releases copies that can still be paid");
    }

    void check_booked_payment(const Entry& entry) {
        const boost::json::object& body = request_of(entry, Kind::pay).body;
        const auto& states = ledger_.orders.at(number(entry.order)).states;
        const bool fits = body.empty() ? states.at(number(entry.number) - 1)->payment == "unpaid" &&
                                             states.at(number(entry.number))->balance() == 0
                                       : body.at("amount") == *entry.total &&
                                             body.at("method").as_string() == entry.booking->method;
        require(fits, entry, "differs from its request");
    }

    /// The sum with the refunds by further methods, whose entries follow at once.
    std::int64_t whole_refund(const Entry& first) {
        std::int64_t sum = first.refund;
        last_refund_ = number(first.number);
        for (auto next = entries_.upper_bound(last_refund_); next != entries_.end(); ++next) {
            const Entry& entry = next->second;
            if (entry.type != shop::entry_type::order_returned || entry.key != first.key ||
                entry.at != first.at || !entry.returned.empty() || !entry.booking ||
                entry.booking->method == first.booking.value_or(shop::Booking()).method)
                break;
            sum += entry.refund;
            last_refund_ = next->first;
        }
        return sum;
    }

    void check_cancellation(const Entry& entry) {
        if (entry.reason == "unpaid" || entry.reason == "refunded") return; // the ledger has checked these
        const auto& states = ledger_.orders.at(number(entry.order)).states;
        const Ledger::OrderState& before = *states.at(number(entry.number) - 1);
        if (entry.reason == "withdrawn")
            return require(before.withdrawn && before.waits(), entry, "belongs to no request");
        const boost::json::object& body = request_of(entry, Kind::cancel).body;
        require(body.contains("restock") == entry.stock.empty(), entry, "differs from its request");
        std::int64_t stays = 0;
        for (const auto& [method, money] : before.staff_money)
            stays += body.contains("refund") ? std::max<std::int64_t>(money, 0) : 0;
        const std::int64_t refund = whole_refund(entry);
        require(!before.has_account || refund >= before.money() - stays, entry, "refunds a wrong amount");
        require(!body.contains("refund") || states.at(last_refund_)->staff_refunds == before.staff_refunds,
                entry, "books a refund that the staff has not sent");
    }

    void check_return(const Entry& entry) {
        const boost::json::object& body = request_of(entry, Kind::take_back).body;
        const Ledger::Order& order = ledger_.orders.at(number(entry.order));
        const auto left = order.left(*order.states.at(number(entry.number))) | std::views::values;
        const bool has_lines =
            body.contains("lines")
                ? std::ranges::equal(entry.returned, lines_in(body),
                                     [](const shop::ReturnedLine& back, const shop::Line& sent) {
                                         return back == shop::ReturnedLine{sent.item, sent.quantity};
                                     })
                : std::ranges::all_of(left, [](std::int64_t copies) { return copies == 0; });
        const bool restocks = body.at("restock").as_bool() && !entry.returned.empty();
        require(has_lines &&
                    body.at("refund") ==
                        whole_refund(entry) - (entry.booking ? entry.booking->unexplained : 0) &&
                    restocks != entry.stock.empty(),
                entry, "differs from its request");
    }

    const Entries& entries_;
    std::uint64_t last_refund_ = 0; ///< of the last cancellation or return
    const Ledger& ledger_;
    const SimStripe& stripe_;
    const Observations& seen_;
    const std::vector<Session> sessions_;
    std::multimap<std::string, const Exchange*> by_key_;
    std::set<std::string> used_keys_;
};

} // namespace

std::optional<std::string> find_unsettled(const Ledger& ledger, const SimStripe& stripe,
                                          const Observations& seen, base::WallTime now) {
    for (const Session& session : stripe.sessions())
        if (const Problem problem = session.paid ? compare_session(session, ledger, seen) : std::nullopt)
            return "the payment of " + session.id + ", checkout " + session.checkout + ", " + *problem;
    // Only a wrong clock lets a reservation last longer.
    const base::WallTime horizon = shop::later_by(now, 30);
    const auto is_due = [&](const Entry& made) { return !seen.clocks_jump || *made.expires_at < horizon; };
    for (const auto& [id, hold] : ledger.holds)
        if (hold.is_open() && is_due(*hold.made) && !may_end_in_gap(id, ledger, seen))
            return "reservation " + to_string(id) + " is still open";
    for (const auto& [id, order] : ledger.orders) {
        const Ledger::OrderState& state = order.states.last();
        if (state.status == "open" && state.payment == "unpaid" && state.pay_by && *state.pay_by < horizon &&
            !seen.deadlines_pause)
            return "the unpaid order " + to_string(id) + " is still open";
        const auto is_from_dashboard = [](const auto& refund) { return refund.first.starts_with("re_"); };
        if (state.waits() && state.money() <= 0 && !seen.may_forget() && !seen.deadlines_pause &&
            (state.charged_back > 0 || std::ranges::any_of(state.refunds, is_from_dashboard)))
            return "order " + to_string(id) + " waits although its money is gone";
        if (state.by_purposes && !state.invoices.empty() && state.invoiced != state.charged)
            return "the papers of order " + to_string(id) + " do not add up to its charges";
    }
    return std::nullopt;
}

void check_decisions(const Entries& entries, const Ledger& ledger, const SimStripe& stripe,
                     const Observations& seen) {
    DecisionChecker checker(entries, ledger, stripe, seen);
    for (const Entry& entry : entries | std::views::values)
        checker.check(entry);
}

} // namespace bookstore::shopsim
