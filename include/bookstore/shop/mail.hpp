#pragma once

/// \file
/// Mails that are not sent yet, and the order group's commands for them. They have no personal data: each
/// attempt writes the mail from its entry and its order.

#include <bookstore/shop/checkout.hpp>

namespace bookstore::shop {

namespace mail_recipient {
inline constexpr std::array words{Word("staff", 10), Word("customer", 10)};
inline constexpr std::string_view staff = word(words, "staff");
inline constexpr std::string_view customer = word(words, "customer");
} // namespace mail_recipient

namespace mail_status {
inline constexpr std::array words{Word("waiting", 10), Word("failed", 10)};
inline constexpr std::string_view waiting = word(words, "waiting");
inline constexpr std::string_view failed = word(words, "failed"); ///< only the staff can start it again
} // namespace mail_status

inline constexpr std::int64_t failure_bytes_max = 400;

/// UnsentMail::about of the confirmation for a corrected e-mail address. Its entry is order.placed.
inline constexpr std::string_view email_corrected = "customer.corrected";
/// The same for one that the staff has asked for.
inline constexpr std::string_view confirmation_repeated = "confirmation.repeated";

struct UnsentMail {
    std::uint64_t id = 0; ///< rises with the entry
    EntryNumber entry{};  ///< 0: the note that Stripe refuses the account
    OrderNumber order{};
    std::string about = {}; ///< the type of the entry
    std::string recipient = {}, status = {};
    base::WallTime since{};  ///< its age counts from here
    std::string reason = {}; ///< of its last failure; the staff sees only mails that have one
    static constexpr auto fields() {
        using M = UnsentMail;
        return list(field("id", &M::id, {.min = 1}), field("entry", &M::entry, {.optional = true}),
                    field("order_number", &M::order, {.optional = true}),
                    field("about", &M::about, {.max = 100}),
                    field("recipient", &M::recipient, {.level_of = record::level_in<mail_recipient::words>}),
                    field("status", &M::status, {.level_of = record::level_in<mail_status::words>}),
                    field("since", &M::since),
                    field("reason", &M::reason, {.max = failure_bytes_max, .free_text = true}));
    }
    bool operator==(const UnsentMail&) const = default;

    static UnsentMail of(EntryNumber entry, OrderNumber order, std::string about, std::string_view recipient,
                         base::WallTime at);
    bool is_waiting() const { return status == mail_status::waiting; }
    bool is_for_staff() const { return recipient == mail_recipient::staff; }
};

/// A repetition changes nothing; that of a retry or a dismissal needs a key. KeyReused for another request.
struct ChangeMails {
    static constexpr std::uint64_t feature_level = 10;
    enum class Action : std::uint8_t {
        add,     ///< the new ones of `mails`; InvalidCommand while the outbox is full
        update,  ///< those of `mails` that still wait
        remove,  ///< `mails`, unless they were started again
        retry,   ///< the failed mails of `order` wait again, since `at`
        dismiss, ///< removes the mails of `order` that have a reason; without an order, the failed ones
        confirm, ///< adds or restarts `mails` of `order`, once for each key; otherwise as `add`
    };
    friend constexpr auto levels_of(Action) { return std::array{10u, 10u, 10u, 10u, 10u, 11u}; }

    Action action = Action::add;
    std::vector<UnsentMail> mails = {};
    OrderNumber order{}; ///< 0: all mails
    base::WallTime at{};
    std::uint64_t key_hash = 0; ///< of the idempotency key of the last three actions; 0: none
    static constexpr auto fields() {
        using C = ChangeMails;
        return list(&C::action, field("mails", &C::mails, {.max = 2}), &C::order, &C::at, &C::key_hash);
    }
    bool operator==(const ChangeMails&) const = default;
};

/// Stripe's answer to the last new session. The first refusal adds a mail to the staff.
struct NoteStripeAccount {
    static constexpr std::uint64_t feature_level = 10;

    std::string refusal; ///< empty: the account works
    base::WallTime at{};
    static constexpr auto fields() {
        return list(
            field("refusal", &NoteStripeAccount::refusal, {.max = failure_bytes_max, .free_text = true}),
            &NoteStripeAccount::at);
    }
    bool operator==(const NoteStripeAccount&) const = default;
};

} // namespace bookstore::shop
