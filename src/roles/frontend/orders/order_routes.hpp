#pragma once

/// \file
/// The helpers that a frontend's routes for reservations, checkouts and orders share.

#include "roles/frontend/routes.hpp"

namespace bookstore::roles::frontend {

/// The answer to a quote, a checkout or a sale that the catalog has refused. Its text names amounts in the
/// shop's currency.
http::Response pricing_refusal(const RouteContext& context, const shop::Outcome& outcome,
                               const shop::Tariff& tariff = {});
inline shop::Destination destination_of(const shop::Customer& customer) {
    const shop::Address address = customer.address.value_or(shop::Address());
    return {address.country, address.state, address.postal_code};
}
/// The answer to a stranger who has tried too many wrong codes, and has to `wait`.
inline http::Response too_many_codes(base::Duration wait) {
    return http::problem(429, "Too many wrong codes were tried. Try again later.", "too-many-codes")
        .with("Retry-After", std::to_string(std::chrono::ceil<std::chrono::seconds>(wait).count()));
}
/// The gift card with this code. Limits the codes that strangers can try.
Checking<shop::CardStatus> look_up_card(const RouteContext& context, const http::Request& request,
                                        std::string code);
/// Sets `code.finds_book` if scanning `text`, the proposed code of a gift card, would find a book. The
/// frontend must check this, because the command has only the code's hash.
Checking<void> note_book(const RouteContext& context, std::string text, shop::CardCode& code,
                         base::TimePoint deadline);
/// Proposes a command about a till or gift cards, whose terms have a key. Every answer names that key.
Checking<shop::MoneyBooked> book_money(const RouteContext& context, shop::EncodedCommand command,
                                       std::string key, base::TimePoint deadline);
/// Adds the members that frontends derive. A person gets no key, which would outlive their removal.
void complete_order(const RouteContext& context, const shop::Settings& settings, ShownOrder& order,
                    const http::Request& request);
/// The number in an order's entity tag. A correction raises the version before it changes the customer, so
/// from then on the tag also has a hash of the customer, as a multiple of order_versions_max.
std::uint64_t tag_number(const ReadOrderAnswer& found);
inline constexpr std::uint64_t order_versions_max = 1'000'000;
/// The order that `found` has, with its entity tag.
http::Response shown_order(const RouteContext& context, ReadOrderAnswer found, const http::Request& request,
                           int status = 200, const shop::OrderChanged& change = {},
                           std::vector<shop::Payment> give_back = {});
/// Returns the response to an undo; `found` is the order after it. If the undo has voided a sale, the
/// response lists the money to give back.
Handling shown_undoing(const RouteContext& context, ReadOrderAnswer found, const http::Request& request,
                       shop::OrderChanged change);
/// Whether the day for the payment of an unpaid order has passed.
bool is_overdue(const shop::OrderView& order, base::WallTime now);
/// Completes `command` with the data that the request does not carry, or refuses the change.
Checking<void> complete_change(const RouteContext& context, const http::Request& request,
                               shop::ChangeOrder& command);
/// Returns the order as the command has left it.
Checking<ReadOrderAnswer> make_order_change(const RouteContext& context, shop::ChangeOrder command,
                                            base::TimePoint deadline, shop::OrderChanged* change = nullptr);
/// Gives the order in `found` the tax of its corrected customer's address. After a failure, the request can
/// be repeated.
Checking<void> follow_country(const RouteContext& context, const http::Request& request,
                              ReadOrderAnswer& found, shop::Address former);

} // namespace bookstore::roles::frontend
