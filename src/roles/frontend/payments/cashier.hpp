#pragma once

/// \file
/// The steps between a checkout and Stripe (docs/design/payments.md). Each can be repeated, by any
/// process and at the same time.

#include <bookstore/protocol/route.hpp>

#include <bookstore/services/outside/stripe.hpp>

#include "roles/link/shop_link.hpp"

namespace bookstore::roles::payments {

/// Thread: the loop. `link` outlives this, and this its calls.
class Cashier {
public:
    explicit Cashier(ShopLink& link);
    ~Cashier();

    /// Creates the session of an open checkout that has none, and commits it. Returns the checkout as it is
    /// then. invalid_argument: Stripe refuses it for good, e.g. below its minimum amount; its copies are
    /// released.
    Call<shop::Reservation> open(shop::Reservation checkout, std::string email, base::TimePoint deadline,
                                 outside::stripe::Labels labels = {});
    /// Whether Stripe has refused the last new session because of the shop's account.
    bool account_is_refused() const;

    /// Asks Stripe about an open checkout that has a session, and commits a payment or a release. Returns the
    /// checkout as it is then. `give_up`: expires the session first.
    Call<shop::Reservation> check(shop::Reservation checkout, bool give_up, base::TimePoint deadline);

    /// POST /v1/stripe/events.
    Handling receive(const http::Request& request);

private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

} // namespace bookstore::roles::payments
