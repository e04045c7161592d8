#include <bookstore/shop/outbox.hpp>

#include <bookstore/shop/order_state.hpp>

namespace bookstore::shop {

UnsentMail UnsentMail::of(EntryNumber entry, OrderNumber order, std::string about, std::string_view recipient,
                          base::WallTime at) {
    const std::uint64_t id = 2 * number(entry) + (recipient == mail_recipient::staff ? 1 : 2);
    return {id, entry, order, std::move(about), std::string(recipient), std::string(mail_status::waiting),
            at};
}

Outbox::Outbox(record::Tables& tables)
    : mails_(tables, {OrderState::outbox_table, "outbox", 10},
             [this](const UnsentMail& mail) { index(mail); }),
      account_(tables, {OrderState::stripe_account_table, "stripe_account", 10}),
      keys_(tables, {OrderState::outbox_keys_table, "outbox_keys", 10}) {}

OrderOutcome Outbox::apply(const ChangeMails& command) {
    using Action = ChangeMails::Action;
    const Action action = command.action;
    const bool adds = action == Action::add || action == Action::confirm;
    if (record::check(command) || (adds && is_full())) return InvalidCommand{};
    if (action == Action::confirm) {
        if (const auto outcome = remember(command)) return *outcome;
        for (const UnsentMail& mail : command.mails)
            put(mail);
        return Done{};
    }
    for (const UnsentMail& mail : command.mails) {
        const UnsentMail* known = find(mail.id);
        if (known != nullptr && known->since != mail.since) continue; // started again during the attempt
        if (action == Action::remove)
            erase(mail.id);
        else if (known == nullptr ? action == Action::add : action == Action::update && known->is_waiting())
            put(mail);
    }
    if (action != Action::retry && action != Action::dismiss) return Done{};
    if (const auto outcome = remember(command)) return *outcome;
    for (const UnsentMail& mail : problems(command.order)) {
        if (action == Action::retry && !mail.is_waiting())
            put(UnsentMail::of(mail.entry, mail.order, mail.about, mail.recipient, command.at));
        if (action == Action::dismiss && (!mail.is_waiting() || command.order != OrderNumber{}))
            erase(mail.id);
    }
    return Done{};
}

std::optional<OrderOutcome> Outbox::remember(const ChangeMails& command) {
    if (command.key_hash == 0) return std::nullopt;
    const bool retries = command.action == ChangeMails::Action::retry;
    const bool confirms = command.action == ChangeMails::Action::confirm;
    for (const OutboxKey& key : keys_.rows()) {
        if (key.key_hash != command.key_hash) continue;
        if (key.retries != retries || key.confirms != confirms || key.order != command.order)
            return KeyReused{};
        return Done{};
    }
    keys_.put({keys_.empty() ? 1 : keys_.back().id + 1, command.key_hash, retries, command.order, confirms});
    if (keys_.size() > keys_max) keys_.erase(keys_.front().id);
    return std::nullopt;
}

OrderOutcome Outbox::apply(const NoteStripeAccount& command) {
    if (record::check(command)) return InvalidCommand{};
    StripeAccountRow account = account_.empty() ? StripeAccountRow() : account_.front();
    if (account.refusal.empty() && !command.refusal.empty() &&
        (command.at < account.mailed_at ||
         command.at >= later_by(account.mailed_at, account_mail_seconds_min))) {
        account.mailed_at = command.at;
        put(UnsentMail::of({}, {}, "stripe.refused", mail_recipient::staff, command.at));
    }
    account.refusal = command.refusal;
    account_.put(std::move(account));
    return Done{};
}

bool Outbox::follows_another(const UnsentMail& mail) const {
    const auto stands_alone = [](const UnsentMail& one) {
        return one.order == OrderNumber{} || one.about == entry_type::customer_changed; // to a former address
    };
    if (stands_alone(mail)) return false;
    return std::any_of(by_order_.lower_bound({mail.order, 0}), by_order_.lower_bound({mail.order, mail.id}),
                       [&](const auto& key) {
                           const UnsentMail* other = find(key.second);
                           return other != nullptr && other->is_waiting() &&
                                  other->recipient == mail.recipient && !stands_alone(*other);
                       });
}

std::vector<UnsentMail> Outbox::problems(OrderNumber order) const {
    std::vector<UnsentMail> found;
    const auto end = order == OrderNumber{} ? by_order_.end() : by_order_.upper_bound({order, UINT64_MAX});
    for (auto key = by_order_.lower_bound({order, 0}); key != end; ++key)
        if (const UnsentMail* mail = find(key->second); mail != nullptr && !mail->reason.empty())
            found.push_back(*mail);
    std::ranges::sort(found, {}, &UnsentMail::id);
    return found;
}

void Outbox::index(const UnsentMail& mail) {
    by_order_.emplace(mail.order, mail.id);
    if (!mail.is_waiting()) failed_.insert(mail.id);
}

void Outbox::put(const UnsentMail& mail) {
    if (const UnsentMail* known = find(mail.id)) by_order_.erase({known->order, mail.id});
    failed_.erase(mail.id);
    if (!mail.is_waiting() && failed_.size() >= failed_max) erase(*failed_.begin());
    index(mails_.put(mail));
}

void Outbox::erase(std::uint64_t id) {
    if (find(id) == nullptr) return;
    by_order_.erase({mails_.erase(id).order, id});
    failed_.erase(id);
}

} // namespace bookstore::shop
