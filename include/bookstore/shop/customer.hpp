#pragma once

/// \file
/// Personal data, and the order group's commands for it. The catalog, the journal and logs never see it.

#include <bookstore/shop/mail.hpp>

namespace bookstore::shop {

struct Address {
    std::string line1, line2, city, postal_code, state;
    std::string country; ///< ISO 3166-1, two capital letters
    static constexpr auto fields() {
        constexpr record::Rules needed{.min = 1, .max = 200}, optional{.max = 200, .optional = true};
        return list(field("line1", &Address::line1, needed), field("line2", &Address::line2, optional),
                    field("city", &Address::city, needed),
                    field("postal_code", &Address::postal_code, {.max = 20, .optional = true}),
                    field("state", &Address::state, optional),
                    field("country", &Address::country, {.min = 2, .max = 2}));
    }
    bool operator==(const Address&) const = default;
    void tidy(); ///< capital letters for the country
    record::Problem problem() const;
};

/// The rules of `tax_exempt` (the exemption's reason) and `reference` (the customer's own order number).
inline constexpr record::Rules remark_rules{.max = 200, .since = 14, .optional = true};

/// An empty name needs level 14, where an anonymous order may still store `tax_exempt` or `reference`.
inline std::uint64_t level_of_name(std::string_view text) {
    return text.empty() ? 14 : 1;
}
inline constexpr record::Rules person_rules{
    .min = 1, .max = 200, .optional = true, .level_of = level_of_name};

/// The recipient of an invoice and its credit notes.
struct Billing {
    std::string name;
    std::optional<Address> address = {};
    std::string tax_number = {};
    record::BoxedText tax_exempt = {}, reference = {}; ///< copied from the customer for the invoice
    static constexpr auto fields() {
        return list(field("name", &Billing::name, person_rules),
                    field("address", &Billing::address, {.optional = true}),
                    field("tax_number", &Billing::tax_number, {.max = 40, .optional = true}),
                    field("tax_exempt", &Billing::tax_exempt, remark_rules),
                    field("reference", &Billing::reference, remark_rules));
    }
    bool operator==(const Billing&) const = default;
    bool has_remarks() const { return !tax_exempt.empty() || !reference.empty(); }
    record::Problem problem() const {
        return name.empty() && !has_remarks() ? "name is missing" : record::Problem();
    }
};

/// Writes a domain such as bücher.example as DNS has it (IDNA), and leaves other text as it is. Depends on
/// the version of ICU, so state machines must not call it.
std::string ascii_email(std::string email);

struct Customer {
    std::string name, email; ///< only the staff may leave out `email`
    std::optional<Address> address = {};
    std::string phone = {}, note = {};
    record::Boxed<Billing> billing = {}; ///< never corrected, because an invoice may name this customer's id
    record::BoxedText corrections = {};  ///< the correction_mark() of each recent correction
    record::BoxedText tax_exempt = {}, reference = {}; ///< see remark_rules

    static std::uint64_t level_of_email(std::string_view text) { return text.empty() ? 10 : 1; }
    static constexpr auto fields() {
        constexpr std::uint64_t added = 10;
        return list(
            field("name", &Customer::name, person_rules),
            field("email", &Customer::email,
                  {.min = 3, .max = 254, .optional = true, .level_of = level_of_email}),
            field("address", &Customer::address, {.optional = true}),
            field("phone", &Customer::phone, {.max = 40, .since = added, .optional = true}),
            field("note", &Customer::note, {.max = 1'000, .since = added, .optional = true, .lines = true}),
            field("billing", &Customer::billing, {.since = added, .optional = true}),
            field("corrections", &Customer::corrections, hidden_since(14)),
            field("tax_exempt", &Customer::tax_exempt, remark_rules),
            field("reference", &Customer::reference, remark_rules));
    }
    bool operator==(const Customer&) const = default;
    /// Has no more than an invoice needs.
    static Customer of(const Billing& billing) {
        return {.name = billing.name, .email = "", .billing = billing};
    }
    Billing own_billing() const { return {name, address, "", tax_exempt, reference}; }
    Billing as_billing() const { return billing.value_or(own_billing()); }
    /// `recipient` with this customer's `tax_exempt` and `reference`.
    Billing with_remarks(Billing recipient) const {
        recipient.tax_exempt = tax_exempt;
        recipient.reference = reference;
        return recipient;
    }
    bool has_remarks() const { return !tax_exempt.empty() || !reference.empty(); }
    void tidy() { email = ascii_email(std::move(email)); }
    /// The e-mail address is one plain mailbox, which is safe in a mail's header and envelope.
    record::Problem problem() const;
};

/// Precedes a checkout. Outcomes: CustomerStored, with the same id for a repetition, also after an erasure;
/// KeyReused for other data under the key; Refused; MemoryFull.
struct StoreCustomer {
    static constexpr std::uint64_t feature_level = 8;

    std::uint64_t key_hash = 0; ///< of the checkout's key without quotes
    Customer customer;
    base::WallTime at{};
    std::int64_t per_address_max = 0; ///< checkouts with one e-mail address in a day; 0: no limit
    bool compare_only = false;     ///< the checkout exists: store nothing, and answer id 0 for an unknown key
    bool notes_repetition = false; ///< in CustomerKey::repetitions
    /// The order group's generation plus 1; 0 in earlier commands. Consecutive series share no id, so a
    /// recovered group does not repeat the ids that it has lost.
    std::uint64_t series = 0;
    std::uint64_t keys_max = 0; ///< counts if it is above Customers::keys_max
    /// Unless 0, stores nothing: a request that got this id has made no checkout.
    std::uint64_t refused = 0;
    static constexpr auto fields() {
        using S = StoreCustomer;
        return list(field(&S::key_hash, {.fixed = true}), field("customer", &S::customer), &S::at,
                    &S::per_address_max, &S::compare_only, field(&S::series, {.since = 10}),
                    field(&S::keys_max, {.since = 11}), field(&S::refused, {.since = 12}),
                    field(&S::notes_repetition, {.since = 12}));
    }
    bool operator==(const StoreCustomer&) const = default;
};

struct CustomerChange {
    std::uint64_t id = 0;
    std::uint64_t row_hash = 0;               ///< of the row as the proposer has read it, for the digest
    std::optional<Customer> replacement = {}; ///< nothing: erases it
    std::uint64_t row = 0;                    ///< the key of that row; rises within a command
    base::WallTime stored_at{};               ///< of that row
    static constexpr auto fields() {
        using C = CustomerChange;
        return list(&C::id, field(&C::row_hash, {.fixed = true}), field("customer", &C::replacement), &C::row,
                    &C::stored_at);
    }
    bool operator==(const CustomerChange&) const = default;
};

/// Corrects or erases rows that are on disk only. Outdated unless `seen` is Customers::changes().
struct ChangeCustomers {
    static constexpr std::uint64_t feature_level = 8;

    std::uint64_t seen = 0;
    std::vector<CustomerChange> changes = {};
    base::WallTime at{};
    std::optional<UnsentMail> mail = {}; ///< enters the outbox if the changes are made
    static constexpr auto fields() {
        using C = ChangeCustomers;
        return list(&C::seen, field("changes", &C::changes, {.max = 1'000}), &C::at,
                    field("mail", &C::mail, {.since = 10}));
    }
    bool operator==(const ChangeCustomers&) const = default;
};

/// Forgets the keys from before `before`, and erases their data unless an order or an open checkout has it.
struct ForgetCustomers {
    static constexpr std::uint64_t feature_level = 8;

    base::WallTime before{}, at{};
    static constexpr auto fields() { return list(&ForgetCustomers::before, &ForgetCustomers::at); }
    bool operator==(const ForgetCustomers&) const = default;
};

} // namespace bookstore::shop
