#pragma once

/// \file
/// The order group's tables `outbox`, `outbox_keys` and `stripe_account` (docs/use/notifications.md).

#include <set>

#include <bookstore/platform/record/table.hpp>
#include <bookstore/shop/commands.hpp>

namespace bookstore::shop {

struct StripeAccountRow {
    std::int64_t id = 1;
    std::string refusal;
    base::WallTime mailed_at{};
    static constexpr auto fields() {
        return list(field("id", &StripeAccountRow::id, {.min = 1, .max = 1}),
                    field("refusal", &StripeAccountRow::refusal, {.free_text = true}),
                    field("mailed_at", &StripeAccountRow::mailed_at));
    }
};

/// A recent retry, dismissal or confirmation that had an idempotency key.
struct OutboxKey {
    std::uint64_t id = 0; ///< rises
    std::uint64_t key_hash = 0;
    bool retries = false;
    OrderNumber order{};
    bool confirms = false;
    static constexpr auto fields() {
        return list(field("id", &OutboxKey::id, {.min = 1}), field("key_hash", &OutboxKey::key_hash),
                    field("retries", &OutboxKey::retries), field("order_number", &OutboxKey::order),
                    field("confirms", &OutboxKey::confirms, optional_since(11)));
    }
};

/// Thread: the event loop.
class Outbox {
public:
    static constexpr std::size_t waiting_max = 10'000; ///< later mails wait in the journal
    static constexpr std::size_t failed_max = 1'000;   ///< then the oldest one is forgotten
    static constexpr std::size_t keys_max = 1'000;     ///< the same
    /// Between two mails about the account. Frontends with different keys may contradict each other.
    static constexpr std::int64_t account_mail_seconds_min = 3'600;

    explicit Outbox(record::Tables& tables);

    OrderOutcome apply(const ChangeMails& command);
    OrderOutcome apply(const NoteStripeAccount& command);
    /// Adds the mail, or replaces the one with its id.
    void put(const UnsentMail& mail);

    /// Changes with mails().
    std::uint64_t digest() const { return mails_.digest(); }
    /// By id.
    auto mails() const { return mails_.rows(); }
    const UnsentMail* find(std::uint64_t id) const { return mails_.find(id); }
    bool is_full() const { return mails_.size() - failed_.size() >= waiting_max; }
    /// Whether an earlier mail of this order waits for the same recipient.
    bool follows_another(const UnsentMail& mail) const;
    /// The mails that have a reason, by id: of one order, or with 0 all.
    std::vector<UnsentMail> problems(OrderNumber order) const;
    /// Empty while Stripe accepts the account.
    std::string stripe_refusal() const { return account_.empty() ? "" : account_.front().refusal; }

private:
    void index(const UnsentMail& mail);
    /// Returns the outcome if the key is known already.
    std::optional<OrderOutcome> remember(const ChangeMails& command);
    void erase(std::uint64_t id);

    record::Table<UnsentMail> mails_;
    record::Table<StripeAccountRow> account_;
    record::Table<OutboxKey> keys_;
    std::set<std::pair<OrderNumber, std::uint64_t>> by_order_;
    std::set<std::uint64_t> failed_;
};

} // namespace bookstore::shop
