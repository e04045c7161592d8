// The answers that the HTTP interface promises to checkouts, reservations and orders after a given entry.

#include <numeric>
#include <ranges>

#include <boost/json/value.hpp>

#include <boost/json/serialize.hpp>

#include "sim/shop/checkout_clients.hpp"
#include "sim/shop/payment_checker.hpp"

namespace bookstore::shopsim {
namespace {

namespace json = boost::json;

/// Whether the member is `value`. An absent member counts as zero or as empty.
template <typename T>
bool member_is(const json::object& object, std::string_view name, const T& value) {
    const json::value* found = object.if_contains(name);
    return found == nullptr ? value == T{} : *found == json::value(value);
}

/// Decides whether one answer fits the shop after one entry.
class AnswerModel {
public:
    AnswerModel(const Ledger& ledger, const SimStripe& stripe, const Observations& seen, const Exchange& sent,
                const BookSet& books, std::uint64_t entry)
        : ledger_(ledger), stripe_(stripe), seen_(seen), sent_(sent), books_(books), entry_(entry) {}

    bool fits() const {
        using enum Exchange::Kind;
        switch (sent_.kind) {
        case quote:
            return sent_.status == 200 ? is_available() && sent_.answer.at("total") == total()
                                       : refuses_lines();
        case checkout:
        case reserve:
            return fits_new_hold();
        case read_checkout:
        case give_up:
        case force_release:
            return fits_checkout();
        case release:
        case buy:
            return fits_reservation();
        case list_orders:
        case find_orders:
            return sent_.status == 200; // check_customers() examines the orders
        case list_payments:
            return sent_.status == 200 && lists_strays();
        case read_report:
        case read_ledger:
        case list_debts:
            return sent_.status == 200 && (seen_.may_have_gap() || fits_accounts());
        case refund_payment:
        case settle_payment:
            return fits_stray();
        default:
            return fits_order();
        }
    }

private:
    using Hold = Ledger::Hold;

    // ---- Books ----

    std::int64_t book_number(const shop::Line& line, std::string_view member) const {
        return find_book(books_, number(line.item))->at(member).to_number<std::int64_t>();
    }

    bool is_for_sale() const {
        return std::ranges::all_of(lines_in(sent_.body), [this](const shop::Line& line) {
            const json::object* book = find_book(books_, number(line.item));
            return book != nullptr && !book->contains("listed");
        });
    }

    json::array shortages() const {
        json::array lacking;
        for (const shop::Line& line : lines_in(sent_.body))
            if (const std::int64_t stock = book_number(line, "stock"); stock < line.quantity)
                lacking.push_back(json::object{{"item", number(line.item)}, {"stock", stock}});
        return lacking;
    }

    bool is_available() const { return is_for_sale() && shortages().empty(); }

    std::int64_t total() const {
        return total_for(books_, lines_in(sent_.body), shipping_for(sent_.body, ledger_.postage(entry_)),
                         seen_.tax_on_top);
    }

    /// Whether a refusal names the total with this postage, and the tax classes of now or of a later time.
    bool names_total_with(std::int64_t postage) const {
        const std::vector<shop::Line> lines = lines_in(sent_.body);
        const std::int64_t shipping = shipping_for(sent_.body, postage);
        if (member_is(sent_.answer, "total", total_for(books_, lines, shipping, seen_.tax_on_top)))
            return true;
        std::map<shop::ItemId, bool> is_gift;
        for (const shop::Line& line : lines)
            is_gift[line.item] = find_book(books_, number(line.item))->contains("tax_class");
        for (const auto& [edited, book] : ledger_.edited_books) {
            if (edited <= entry_ || !seen_.tax_on_top) continue;
            is_gift[book->id] = !book->tax_class.empty();
            std::int64_t plain = 0, gifts = 0;
            for (const shop::Line& line : lines)
                (is_gift[line.item] ? gifts : plain) += line.quantity * book_number(line, "cost");
            if (member_is(sent_.answer, "total", total_with_tax(plain, gifts, shipping))) return true;
        }
        return false;
    }

    bool refuses_lines() const {
        if (!is_for_sale()) return sent_.status == 404;
        if (sent_.status != 409) return false;
        if (!shortages().empty()) return member_is(sent_.answer, "short", shortages());
        // A repeated refusal has the first prices of the books, and the postage and tax of its own time.
        const auto has_later_postage = [this](std::uint64_t saved) {
            return saved > entry_ && names_total_with(ledger_.postage(saved));
        };
        return sent_.body.contains("expected_total") && sent_.body.at("expected_total") != total() &&
               (names_total_with(ledger_.postage(entry_)) ||
                std::ranges::any_of(ledger_.settings | std::views::keys, has_later_postage));
    }

    // ---- Reservations and checkouts ----

    /// A key has several only when the shop has forgotten one.
    bool any_hold_with_key(const auto& wanted) const {
        return std::ranges::any_of(ledger_.holds | std::views::values, [&](const Hold& hold) {
            return hold.made->key == sent_.key && !hold.status_at(entry_).empty() && wanted(hold);
        });
    }

    bool is_remembered(const Hold& hold) const {
        return hold.status_at(entry_) == "open" ||
               (!hold.status_at(entry_).empty() && !seen_.may_forget_keys());
    }

    bool shows_checkout(const Hold& hold) const {
        const json::object& shown = sent_.answer;
        const std::string_view status = hold.status_at(entry_);
        const bool payable =
            status == "open" && hold.opened != nullptr && number(hold.opened->number) <= entry_;
        return shown.at("checkout") == number(hold.made->number) &&
               shown.at("status").as_string() == status && shown.at("total") == *hold.made->total &&
               member_is(shown, "order", status == "ordered" ? number(hold.ordered->order) : 0) &&
               member_is(shown, "payment_url", json::string(payable ? hold.opened->payment_url.text() : ""));
    }

    bool fits_new_hold() const {
        static constexpr std::int64_t stripe_amount_min = 50;
        if (sent_.status == 201)
            return any_hold_with_key([this](const Hold& hold) {
                return hold.made->checkout ? shows_checkout(hold)
                                           : sent_.answer.at("total") == *hold.made->total;
            });
        if (sent_.status == 429) return seen_.has_quota && sent_.kind == Exchange::Kind::checkout;
        // Stripe also refuses a session whose end, by the shop's clock, is too near or too far.
        if (sent_.status == 422)
            return any_hold_with_key([this](const Hold& hold) {
                return hold.made->checkout && hold.status_at(entry_) != "open" &&
                       (hold.made->total < stripe_amount_min || seen_.clocks_jump || seen_.day_passed);
            });
        return refuses_lines();
    }

    bool fits_checkout() const {
        const auto found = ledger_.holds.find(sent_.id);
        if (found == ledger_.holds.end()) return sent_.status == 404;
        const Hold& hold = found->second;
        const std::string_view status = hold.status_at(entry_);
        if (sent_.status == 404) return !is_remembered(hold);
        if (sent_.kind == Exchange::Kind::read_checkout) return sent_.status == 200 && shows_checkout(hold);
        if (sent_.status == 204) return status == "expired";
        const bool is_being_paid = sent_.kind == Exchange::Kind::give_up && status == "open" &&
                                   hold.opened != nullptr &&
                                   stripe_.was_submitted(hold.opened->session.text());
        return sent_.status == 409 && (status == "ordered" || is_being_paid);
    }

    bool fits_reservation() const {
        const bool buys = sent_.kind == Exchange::Kind::buy;
        if (sent_.status == 404)
            return !any_hold_with_key([this](const Hold& hold) { return is_remembered(hold); });
        return any_hold_with_key([&](const Hold& hold) {
            if (hold.status_at(entry_) == "expired") return sent_.status == (buys ? 410 : 204);
            if (hold.status_at(entry_) != "ordered") return false;
            if (!buys) return sent_.status == 409;
            return sent_.status == 201 && sent_.answer.at("order") == number(hold.ordered->order) &&
                   sent_.answer.at("total") == *hold.made->total;
        });
    }

    // ---- Orders ----

    bool shows_order(const Ledger::Order& order, const Ledger::OrderState& state) const {
        const json::object& shown = sent_.answer;
        std::map<shop::ItemId, std::int64_t> left;
        for (std::int64_t position = 0; const json::value& line : shown.at("lines").as_array()) {
            // These clients name no price of their own.
            if (!member_is(line.as_object(), "line", order.placed->checkout ? ++position : 0) ||
                line.as_object().contains("list_cost"))
                return false;
            if (!member_is(
                    line.as_object(), "waiting",
                    copies_of(state.waiting, shop::ItemId{line.at("item").to_number<std::uint64_t>()})))
                return false;
            const json::value* returned = line.as_object().if_contains("returned");
            left[shop::ItemId{line.at("item").to_number<std::uint64_t>()}] =
                line.at("quantity").as_int64() - (returned == nullptr ? 0 : returned->as_int64());
        }
        const auto text_is = [&](std::string_view name, const std::string& text) {
            return member_is(shown, name, json::string(text));
        };
        return text_is("key", order.placed->key) && shown.at("total") == *order.placed->total &&
               text_is("status", state.status) && text_is("payment", state.payment) &&
               text_is("tracking", state.tracking) && text_is("dispute", state.dispute) &&
               member_is(shown, "refunded", state.refunded()) && left == order.left(state) &&
               (order.placed->checkout ? shown.at("balance") == state.balance() &&
                                             shown.at("invoices").as_array().size() == state.invoices.size()
                                       : !shown.contains("customer")) &&
               shown.contains("ready_at") == state.ready && shown.contains("withdrawn_at") == state.withdrawn;
    }

    bool allows_return(const Ledger::Order& order, const Ledger::OrderState& state) const {
        auto left = order.left(state);
        const auto refund = sent_.body.at("refund").to_number<std::int64_t>();
        const bool money_only = sent_.body.contains("lines") && lines_in(sent_.body).empty();
        if (state.status == "cancelled" && !money_only) return false;
        if (refund > std::max<std::int64_t>(state.money() + state.unexplained, 0)) return false;
        if (!state.has_account && (state.status == "open" || state.dispute == "lost")) return false;
        if (state.status == "open" && !money_only) { // clients return one copy, or all
            const auto copies = left | std::views::values;
            if (!sent_.body.contains("lines") || std::reduce(copies.begin(), copies.end()) <= 1) return false;
        }
        if (!sent_.body.contains("lines"))
            return refund > 0 || std::ranges::any_of(left, [](const auto& item) { return item.second > 0; });
        return std::ranges::all_of(lines_in(sent_.body),
                                   [&](const shop::Line& line) { return line.quantity <= left[line.item]; });
    }

    bool allows_payment(const Ledger::Order& order, const Ledger::OrderState& state) const {
        if (state.by_totals && sent_.body.contains("amount")) return true;
        if (state.status != "cancelled")
            return state.payment == "unpaid" ||
                   (!sent_.body.empty() && order.placed->checkout && order.placed->payment_id.empty());
        return state.lapsed && state.has_account &&
               std::ranges::all_of(order.left(state), [this](const auto& line) {
                   return book_number({line.first}, "stock") >= line.second;
               });
    }

    /// Money beyond the balance may replace lost money for returned copies, so the shop asks what it is for.
    bool is_unclear_payment(const Ledger::OrderState& state) const {
        if (sent_.kind != Exchange::Kind::pay || !sent_.body.contains("amount")) return false;
        const bool has_lost_money = state.has_undone_payment || state.charged_back > 0 || state.is_repriced;
        const bool has_returns =
            std::ranges::any_of(state.returned, [](const auto& item) { return item.second > 0; });
        return has_lost_money && has_returns && sent_.body.at("amount").as_int64() > state.balance();
    }

    bool allows_adjustment(const Ledger::Order& order, const Ledger::OrderState& state) const {
        if (sent_.body.contains("write_off") && state.by_totals && state.balance() < 0)
            return state.unexplained == 0 && state.unsent == 0; // the shop keeps the surplus
        if (!state.by_totals || state.status == "cancelled") return false;
        if (sent_.body.contains("write_off")) return state.balance() > state.unexplained && state.charged > 0;
        const std::vector<shop::SoldLine>& lines = order.placed->lines;
        const bool is_line = sent_.body.contains("item"); // clients name the last one
        const std::size_t i = lines.size() - (is_line ? 1 : 0);
        const std::int64_t price =
            is_line ? lines[i].quantity * lines[i].cost : order.placed->checkout->shipping;
        const std::int64_t amount = -sent_.body.at("amount").as_int64(),
                           gone = is_line ? copies_of(state.returned, lines[i].item) * lines[i].cost : 0;
        return state.named.at(i) + amount <= price && state.discounts.at(i) + amount <= price - gone;
    }

    bool allows_undoing(const Ledger::Order& order, const Ledger::OrderState& state) const {
        const Ledger::Step* step = state.last_step();
        if (step == nullptr || order.is_final(*step, state) || ledger_.may_need_count(*step, entry_))
            return false;
        // A key that the shop has forgotten can give one customer several orders.
        const auto erases = [&](const Exchange& other) {
            return other.kind == Exchange::Kind::erase_customer && other.call <= sent_.returned &&
                   ledger_.orders.contains(other.id) &&
                   ledger_.orders.at(other.id).placed->key == order.placed->key;
        };
        if (order.placed->checkout &&
            (seen_.may_lose_customers() || std::ranges::any_of(seen_.exchanges, erases)))
            return false;
        return std::ranges::all_of(step->shelf, [this](const auto& added) {
            return added.second <=
                   book_number({added.first}, "stock") + ledger_.copies.at(added.first).at(entry_)->unshipped;
        });
    }

    bool allows_change(const Ledger::Order& order, const Ledger::OrderState& state) const {
        using enum Exchange::Kind;
        if (sent_.kind == undo) return allows_undoing(order, state);
        if (sent_.kind == take_back) return allows_return(order, state);
        if (sent_.kind == pay) return allows_payment(order, state);
        if (!order.placed->checkout) return false;
        if (sent_.kind == adjust) return allows_adjustment(order, state);
        if (sent_.kind == undo_refund)
            return state.staff_refunds.contains(sent_.refund) && !state.final_refunds.contains(sent_.refund);
        if (sent_.body.contains("replace")) return state.status != "cancelled";
        if (sent_.kind == undo_payment)
            return state.payments.size() > (order.placed->payment_id.empty() ? 0U : 1U) &&
                   state.payments.back() <= state.money() &&
                   (state.surplus == 0 || state.payments.back() <= -state.balance());
        if (sent_.kind == correct_tracking) return state.status == "completed";
        if (sent_.kind == invoice) return state.status != "cancelled" || !state.invoices.empty();
        if (sent_.kind == withdraw) return state.status != "cancelled" || state.withdrawn;
        if (sent_.kind == ready && (state.ready || order.placed->checkout->delivery == "post")) return false;
        return state.status == "open" && (sent_.kind == cancel || !state.waits());
    }

    bool fits_order() const {
        using enum Exchange::Kind;
        const auto found = ledger_.orders.find(sent_.id);
        const auto* state = found == ledger_.orders.end() ? nullptr : found->second.states.at(entry_);
        // A customer's key does not open the order that has got the number of a lost one.
        if (state == nullptr || (!sent_.by_staff && found->second.placed->key != sent_.key))
            return sent_.status == 404;
        const Ledger::Order& order = found->second;
        if (sent_.kind == read_order) return sent_.status == 200 && shows_order(order, *state);
        if (sent_.kind == erase_customer) return sent_.status == 204;
        if (sent_.kind == correct_customer)
            return sent_.status == 409 || (sent_.status == 200 && shows_order(order, *state));
        if (sent_.kind == undo_refund && sent_.status == 404) return !state->refunds.contains(sent_.refund);
        if (sent_.status == 409 &&
            member_is(sent_.answer, "type", json::string("urn:bookstored:unclear-payment")))
            return is_unclear_payment(*state);
        if (sent_.status == 409) return !allows_change(order, *state);
        if (sent_.kind == invoice)
            return sent_.status == 201 &&
                   std::ranges::count(state->invoices, std::string(sent_.answer.at("number").as_string())) ==
                       1;
        if (sent_.kind == withdraw)
            return sent_.status == 201 && state->withdrawn && shows_order(order, *state);
        return sent_.status == (sent_.kind == take_back || sent_.kind == adjust ? 201 : 200) &&
               state->keys.contains(sent_.key) && shows_order(order, *state);
    }

    // ---- Reports, the ledger and indexes ----

    /// The sum of the postings to the accounts that begin with `prefix`.
    std::int64_t posted(std::string_view prefix) const {
        std::int64_t sum = 0;
        for (const json::value& transaction : sent_.answer.at("transactions").as_array())
            for (const json::value& posting : transaction.at("postings").as_array())
                if (posting.at("account").as_string().starts_with(prefix))
                    sum += posting.at("amount").as_int64();
        return sum;
    }

    bool fits_accounts() const {
        std::int64_t money = 0, charged = 0, receivable = 0, surplus = 0;
        std::vector<std::uint64_t> debts, listed;
        for (const auto& [id, order] : ledger_.orders) {
            const Ledger::OrderState* state = order.states.at(entry_);
            if (state == nullptr) continue;
            money += state->money() + state->surplus;
            surplus += state->surplus;
            charged += state->charged;
            receivable += state->balance();
            if (state->payment == "unpaid" && state->status != "cancelled" && !state->waits() &&
                !state->withdrawn)
                debts.push_back(id);
        }
        std::map<std::string, std::int64_t> strays; // by status
        for (const auto& states : ledger_.strays | std::views::values)
            if (const Ledger::Stray* stray = states.at(entry_))
                strays[stray->status] += stray->amount - stray->gone;

        if (sent_.kind == Exchange::Kind::read_report) {
            const json::value& total = sent_.answer.at("total");
            return total.at("takings").as_int64() - total.at("refunds").as_int64() ==
                   money + strays["settled"];
        }
        if (!sent_.answer.at("next").is_null()) return true; // the replica has run out of time
        if (sent_.kind == Exchange::Kind::read_ledger)
            return posted("") == 0 && posted("assets:receivable") == receivable &&
                   posted("assets") == receivable + money + strays["settled"] + strays["unmatched"] &&
                   posted("income:surplus") == -surplus &&
                   posted("income") + posted("liabilities:tax") == -charged - surplus - strays["settled"];
        for (const json::value& order : sent_.answer.at("orders").as_array())
            listed.push_back(order.at("order").to_number<std::uint64_t>());
        return listed == debts;
    }

    // ---- Payments without an order ----

    bool lists_strays() const {
        std::map<std::string, std::string> shown, expected;
        for (const json::value& payment : sent_.answer.at("payments").as_array())
            shown.emplace(payment.at("payment_id").as_string(), payment.at("status").as_string());
        for (const auto& [payment, states] : ledger_.strays)
            if (const Ledger::Stray* stray = states.at(entry_)) expected.emplace(payment, stray->status);
        return shown == expected;
    }

    bool fits_stray() const {
        const auto found = ledger_.strays.find(sent_.key);
        const Ledger::Stray* stray = found == ledger_.strays.end() ? nullptr : found->second.at(entry_);
        if (stray == nullptr) return sent_.status == 404;
        const std::string wanted = sent_.kind == Exchange::Kind::refund_payment ? "refunded" : "settled";
        return stray->status != "unmatched" && sent_.status == (stray->status == wanted ? 200 : 409);
    }

    const Ledger& ledger_;
    const SimStripe& stripe_;
    const Observations& seen_;
    const Exchange& sent_;
    const BookSet& books_;
    std::uint64_t entry_;
};

} // namespace

std::vector<Claim> claims_of(const Ledger& ledger, const SimStripe& stripe, const Observations& seen) {
    std::vector<Claim> claims;
    for (const Exchange& sent : seen.exchanges) {
        if (!sent.returned) continue;
        // A repetition gets the first answer to a change of an order, and a remembered refusal.
        const verify::Instant call = sent.status >= 400 || sent.changes_order() ? sent.call : sent.last_call;
        claims.push_back({call, *sent.returned,
                          [&](const BookSet& books, std::uint64_t entry) {
                              return AnswerModel(ledger, stripe, seen, sent, books, entry).fits();
                          },
                          [&sent] { return describe(sent); }});
    }
    for (const OwnerAnswer& answer : seen.owner_answers)
        claims.push_back(
            {answer.call, answer.returned,
             [&](const BookSet&, std::uint64_t entry) { return answer.fits(answer, ledger, entry); },
             [&answer] {
                 return answer.request + ", answered " + std::to_string(answer.status) + " " +
                        json::serialize(answer.body);
             }});
    return claims;
}

} // namespace bookstore::shopsim
