#pragma once

/// \file
/// A process's calls to both groups. Every change that a client or Stripe asks for is proposed here, except
/// purchases, which go in batches.

#include <functional>

#include <bookstore/protocol/methods.hpp>
#include <bookstore/raft/replication/replica.hpp>
#include <bookstore/roles/group/node.hpp>

#include "roles/link/call_batcher.hpp"

namespace bookstore::roles {

/// Thread: the loop. References outlive this, and this its calls. Calls are repeated until their deadline.
class ShopLink {
public:
    using Ask = std::function<Call<std::string>(MethodId, std::string request, base::TimePoint)>;
    using Send = std::function<Call<replication::CommandResult>(std::string command, base::TimePoint,
                                                                cluster::Repeat)>;
    using Level = std::function<std::uint64_t()>;

    ShopLink(const NodeContext& context, cluster::LeaderClient& catalog, Ask orders, Level level);
    /// For a catalog replica, which only proposes.
    ShopLink(const NodeContext& context, Send send, Level level)
        : feature_level(std::move(level)), context_(context), send_(std::move(send)) {}

    ShopLink(const ShopLink&) = delete;
    ShopLink& operator=(const ShopLink&) = delete;

    const NodeContext& context() const { return context_; }

    const Level feature_level; ///< that the shop uses; 0: unknown

    /// Calls the group that serves `method`. Encodes the request before it returns.
    template <typename M>
    Call<typename M::Answer> ask(M method, const typename M::Request& request, base::TimePoint deadline) {
        INVARIANT(method.callee != Callee::process);
        const Ask& group = method.callee == Callee::catalog ? ask_catalog_ : ask_orders_;
        return M::answer_to(group(method, M::encode(request), deadline));
    }

    /// The feature level that the encoded `command` needs, if the shop is known to use a lower one.
    std::optional<std::uint64_t> missing_level(std::string_view command) const;
    /// Returns today's date in `time_zone`, in the form that commands use.
    shop::ShopDay today(const std::string& time_zone) const;
    struct Decision {
        shop::Outcome outcome;
        std::uint64_t version = 0; ///< of the catalog, with the command applied
    };
    /// Proposes an encoded command. not_ready while its level is missing.
    Call<Decision> decide(std::string command, base::TimePoint deadline, cluster::Repeat repeat);
    /// The same. NotReady, MemoryFull and InvalidCommand become the errors not_ready, overloaded and
    /// invalid_argument.
    Call<shop::Outcome> propose(shop::EncodedCommand command, base::TimePoint deadline,
                                cluster::Repeat repeat = cluster::Repeat::always);

    /// The outcome of a quote or a checkout, whose prices come from one version of the settings.
    struct PricedOutcome {
        shop::Outcome outcome;
        /// The catalog has other settings. One that is not ready looks the same, so try again only with newer
        /// ones.
        bool other_settings = false;
    };
    Call<PricedOutcome> quote(QuoteRequest wanted, base::TimePoint deadline);
    /// Errors as propose(), except for NotReady. The outcome is never AlreadySold. `command` outlives the
    /// call.
    Call<PricedOutcome> reserve(const shop::Reserve& command, base::TimePoint deadline);
    Call<shop::OrderOutcome> store(const shop::StoreCustomer& command, base::TimePoint deadline);
    /// So many more checkouts may store their customer before the catalog has agreed. Only a checkout that is
    /// made adds to it, so that refused ones cannot fill the order group.
    std::uint64_t unasked_allowance = 0;

    Call<std::vector<shop::Reservation>> find(FindReservations wanted, base::TimePoint deadline);
    /// Returns the reservation as it is afterwards; not_found when the catalog has forgotten it.
    Call<shop::Reservation> change(shop::ChangeReservation command, base::TimePoint deadline);

    Call<ReadOrderAnswer> read(ReadOrder wanted, base::TimePoint deadline);
    /// `current` with the seller of the time when the order was placed, and with its delivery of that time.
    /// Bank details and all else stay current.
    Call<shop::Settings> settings_for(shop::OrderView order, shop::Settings current,
                                      base::TimePoint deadline);
    /// Reads the order into the command and proposes it. not_found: there is no such order.
    Call<shop::Outcome> change(shop::ChangeOrder command, base::TimePoint deadline);

    /// Sets `items`, `seen` and `at`, and proposes the command unless the payment is known. Afterwards the
    /// payment is an order or a stray payment. Also sets `hold` unless the journal has the checkout, which
    /// expires in the second `expires_at`: an earlier shop with this URL may have delivered the books.
    Call<void> confirm(shop::ConfirmPayment payment, base::WallTime expires_at, base::TimePoint deadline);

private:
    /// The `expires_at` of an entry; 0 when it has none, or does not exist.
    Call<base::WallTime> expiry_of(shop::EntryNumber id, base::TimePoint deadline);

    NodeContext context_;
    Ask ask_catalog_, ask_orders_;
    Send send_;
    // The three steps of a checkout.
    CallBatcher trials_{context_.scheduler, [this](const Encoded& commands, base::TimePoint deadline) {
                            return ask(method::try_checkouts, commands, deadline);
                        }};
    CallBatcher customers_{context_.scheduler, [this](const Encoded& commands, base::TimePoint deadline) {
                               return ask(method::store_customers, commands, deadline);
                           }};
    CallBatcher reserves_{context_.scheduler, {}};
};

} // namespace bookstore::roles
