#pragma once

/// \file
/// The calls to both groups that checkouts, payments and changes to orders need. Frontends use them, and so
/// does the order group's leader.

#include <functional>

#include <bookstore/cluster/leader_client.hpp>
#include <bookstore/protocol/checkout_protocol.hpp>
#include <bookstore/roles/group/node.hpp>

namespace bookstore::roles {

/// Thread: the loop. References outlive this, and this its calls. Calls are repeated until their deadline.
class ShopLink {
public:
    template <typename T>
    using Call = boost::asio::awaitable<base::result<T>>;
    /// Calls a method that any order replica answers, and that can be repeated.
    using AskOrders = std::function<Call<std::string>(rpc::Method, std::string request, base::TimePoint)>;

    ShopLink(const NodeContext& context, cluster::LeaderClient& catalog, AskOrders ask_orders);

    const NodeContext& context() const { return context_; }

    Call<std::string> ask_catalog(rpc::Method method, std::string request, base::TimePoint deadline);
    Call<std::string> ask_orders(rpc::Method method, std::string request, base::TimePoint deadline);

    /// NotReady, MemoryFull and InvalidCommand become the errors not_ready, overloaded and invalid_argument.
    Call<shop::CatalogOutcome> propose(shop::CatalogCommand command, base::TimePoint deadline,
                                       cluster::Repeat repeat = cluster::Repeat::always);

    Call<std::vector<shop::Reservation>> find(FindReservations wanted, base::TimePoint deadline);
    /// Returns the reservation as it is afterwards; not_found when the catalog has forgotten it.
    Call<shop::Reservation> change(shop::ChangeReservation command, base::TimePoint deadline);

    Call<ReadOrderAnswer> read(ReadOrder wanted, base::TimePoint deadline);
    /// Reads the order into the command and proposes it. not_found: there is no such order.
    Call<shop::CatalogOutcome> change(shop::ChangeOrder command, base::TimePoint deadline);

    /// Sets `items`, `seen` and `at`, and proposes the command unless the payment is known. Afterwards the
    /// payment is an order or a stray payment. Also sets `hold` unless the journal has the checkout, which
    /// expires in the second `expires_at`: an earlier shop with this URL may have delivered the books.
    Call<void> confirm(shop::ConfirmPayment payment, base::WallTime expires_at, base::TimePoint deadline);

private:
    /// The `expires_at` of an entry; 0 when it has none, or does not exist.
    Call<base::WallTime> expiry_of(shop::EntryNumber id, base::TimePoint deadline);

    NodeContext context_;
    cluster::LeaderClient& catalog_;
    AskOrders ask_orders_;
};

} // namespace bookstore::roles
