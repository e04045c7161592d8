#include "sim/shop/mail_server.hpp"

#include <ranges>

#include <bookstore/services/outside/notifications.hpp>

#include "support/mail_text.hpp"

namespace bookstore::shopsim {
namespace {

/// The orders of checkouts whose personal data cannot have been erased.
std::set<shop::OrderNumber> orders_with_customer(const Entries& entries, const Observations& seen) {
    std::map<shop::OrderNumber, std::uint64_t> customers;
    for (const shop::Entry& entry : entries | std::views::values)
        if (entry.type == shop::entry_type::order_placed && entry.checkout)
            customers[entry.order] = entry.checkout->customer;
    std::set<std::uint64_t> erased;
    for (const Exchange& sent : seen.exchanges)
        if (sent.kind == Exchange::Kind::erase_customer) erased.insert(customers[shop::OrderNumber{sent.id}]);
    std::set<shop::OrderNumber> orders;
    for (const auto& [order, customer] : customers)
        if (!erased.contains(customer) && !seen.may_lose_customers()) orders.insert(order);
    return orders;
}

} // namespace

void SimMailServer::send(const outside::Mail& mail, const std::function<void(outside::Reply)>& answer) {
    if (mail.to.ends_with("@staff.example")) {
        const std::string text = outside::mail_text(mail.message), link = "#/join/";
        codes_[mail.to] = text.substr(text.find(link) + link.size(), 40);
        schedule_.after(base::milliseconds(1), [answer] { answer({250}); });
        return;
    }
    constexpr std::string_view header = "Message-ID: <";
    const std::uint64_t entry = std::stoull(mail.message.substr(mail.message.find(header) + header.size()));
    const outside::Reply reply = reply_to({entry, !mail.to.starts_with("staff@")});
    const base::milliseconds time(sim::one_in(random_, 150) ? 4'000 : 1 + random_.below(10));
    schedule_.after(time, [answer, reply] { answer(reply); });
}

/// The quota grows each time, so that all mails can leave soon after the faults.
bool SimMailServer::is_over_quota() {
    if (is_faulty_ && taken_.size() >= quota_) {
        quota_ *= 4;
        refuses_until_ = schedule_.now() + base::milliseconds(random_.below(2'000));
    }
    return schedule_.now() < refuses_until_;
}

outside::Reply SimMailServer::reply_to(const Key& key) {
    if (is_over_quota()) {
        const int status = sim::pick(random_, {450, 550});
        return {status, std::to_string(status)};
    }
    const Fate drawn =
        sim::one_in(random_, 4) ? sim::pick(random_, {Fate::refused, Fate::deferred}) : Fate::taken;
    const auto [fate, is_first] = fates_.try_emplace(key, drawn);
    if (fate->second == Fate::refused) return {556, "556 domain does not accept mail"};
    if (fate->second == Fate::deferred) return {450, "450 4.1.2 Domain not found"};
    const bool may_fail = is_faulty_ && is_first;
    if (may_fail && sim::one_in(random_, 20)) return {550, "550 5.1.0 Sender address rejected"};
    if (may_fail && sim::one_in(random_, 20)) return {.problem = "cannot connect", .cannot_connect = true};
    taken_.insert(key);
    return {may_fail && sim::one_in(random_, 20) ? 0 : 250};
}

std::optional<std::string> SimMailServer::find_missing(const Entries& entries,
                                                       const std::vector<shop::UnsentMail>& outbox,
                                                       const Observations& seen) const {
    std::set<Key> known = taken_;
    std::set<std::pair<shop::OrderNumber, std::string>> deferred;
    for (const shop::UnsentMail& mail : outbox) {
        const Key key{number(mail.entry), !mail.is_for_staff()};
        known.insert(key);
        if (!mail.is_waiting() && mail.reason.starts_with("the mail server") &&
            (!fates_.contains(key) || fates_.at(key) != Fate::refused))
            return "a mail of entry " + std::to_string(key.first) + " has failed, but its mailbox is good";
        if (!mail.is_waiting() || deferred.contains({mail.order, mail.recipient})) continue;
        if (mail.reason.empty() || !fates_.contains(key) || fates_.at(key) != Fate::deferred)
            return "a mail of entry " + std::to_string(key.first) + " waits without a cause";
        deferred.emplace(mail.order, mail.recipient);
    }
    // Mail begins when a leader has stored its cursor, which a recovery may lose.
    const auto first = fates_.lower_bound({1, false});
    if (first == fates_.end() || seen.orders_recovered || seen.catalog_recovered) return std::nullopt;
    const Ledger ledger(entries);
    const std::set<shop::OrderNumber> with_customer = orders_with_customer(entries, seen);
    for (const shop::Entry& entry : entries | std::views::values) {
        const std::uint64_t id = number(entry.number);
        if (id < first->first.first || dismissed_.contains(number(entry.order))) continue;
        const auto leaves_no_debt = [&] {
            const Ledger::OrderState& state = *ledger.orders.at(number(entry.order)).states.at(id);
            return state.payment == "paid" || state.status == "cancelled";
        };
        const bool pays_all = entry.type == shop::entry_type::order_paid && leaves_no_debt();
        const bool undoes_in_silence =
            entry.undone && !entry.queue &&
            !outside::may_concern_customer(entries.at(number(entry.undone->entry)));
        // A former address gets no notice if its confirmation has failed to reach it. It is kept for a day.
        const auto is_unreachable = [&] {
            const Key key{number(ledger.orders.at(number(entry.order)).placed->number), true};
            return fates_.contains(key) && fates_.at(key) != Fate::taken;
        };
        const bool is_excused_notice = entry.type == shop::entry_type::customer_changed &&
                                       (seen.day_passed || seen.clocks_jump || is_unreachable());
        // Another book of the order may come out later, and a waiting order has no day yet.
        const auto has_new_day = [&] {
            const Ledger::Order& order = ledger.orders.at(number(entry.order));
            const Ledger::OrderState& state = *order.states.at(id);
            return order.placed->lines.size() == 1 && !entry.booking->embargo->day.empty() &&
                   !state.waits() && !state.withdrawn;
        };
        // The customer was told only of a payment that left a debt.
        const auto was_part_payment = [&] {
            const Ledger::OrderState& state = *ledger.orders.at(number(entry.order)).states.at(id);
            return state.status != "cancelled" && state.balance() > entry.total;
        };
        const bool may_be_no_news = (entry.type == shop::entry_type::embargo_changed && !has_new_day()) ||
                                    (entry.type == shop::entry_type::order_unpaid && !was_part_payment());
        const bool tells_customer = !pays_all && !undoes_in_silence && !is_excused_notice &&
                                    !may_be_no_news && outside::may_concern_customer(entry) &&
                                    with_customer.contains(entry.order);
        if ((outside::concerns_staff(entry) && !known.contains({id, false})) ||
            (tells_customer && !known.contains({id, true})))
            return "a mail of entry " + std::to_string(id) + " is neither sent nor shown to the staff";
    }
    return std::nullopt;
}

} // namespace bookstore::shopsim
