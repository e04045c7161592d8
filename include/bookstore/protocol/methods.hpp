#pragma once

/// \file
/// The calls between roles. Each method has a number, a callee and two types. Images, imports, supply, stock
/// value, tills and gift cards declare their methods in their own headers. So do the replicas of a group
/// (bookstore/raft/replication/protocol.hpp) and the directory.

#include <bookstore/cluster/leader_client.hpp>
#include <bookstore/protocol/order_queries.hpp>
#include <bookstore/protocol/settings.hpp>

namespace bookstore::roles {

template <typename T>
using Call = boost::asio::awaitable<base::result<T>>;

enum class Callee : std::uint8_t {
    catalog,      ///< the first member that answers; most methods need the leader
    orders,       ///< any replica
    order_leader, ///< the same, but another replica would forward each request in a call of its own
    process,      ///< one that the caller chooses
};

/// The part of a method that does not depend on its types.
struct MethodId {
    std::uint16_t number = 0; ///< never reused
    Callee callee = Callee::process;

    constexpr operator rpc::Method() const { return rpc::Method{number}; }
};

/// The bytes of a request or an answer. A std::string travels as it is.
template <typename Message>
std::string to_wire(const Message& message) {
    if constexpr (std::is_same_v<Message, std::string>)
        return message;
    else if constexpr (std::is_same_v<Message, shop::Outcome>)
        return shop::encode(message.variant());
    else if constexpr (requires { std::variant_size<Message>::value; })
        return shop::encode(message);
    else
        return record::encode(message);
}

template <typename RequestType, typename AnswerType>
struct Method : MethodId {
    using Request = RequestType;
    using Answer = AnswerType;

    constexpr Method(std::uint16_t given_number, Callee given_callee)
        : MethodId{given_number, given_callee} {}

    // Purchases and lookups use these two around Transport::call(), which saves a coroutine's frame.
    static std::string encode(const Request& request) { return to_wire(request); }
    /// Errc::corrupt for bytes that are no Answer.
    static base::result<Answer> decode(base::result<std::string> bytes) {
        if (!bytes) return bytes.error();
        if constexpr (std::is_same_v<Answer, std::string>)
            return bytes;
        else if constexpr (std::is_same_v<Answer, shop::Outcome>) // these two are compiled only once
            return shop::Outcome::decode(*bytes);
        else if constexpr (std::is_same_v<Answer, shop::OrderOutcome>)
            return shop::decode_order_outcome(*bytes);
        else
            return record::decode<Answer>(*bytes);
    }

    static Call<Answer> answer_to(Call<std::string> call) {
        auto bytes = co_await std::move(call);
        co_return decode(std::move(bytes));
    }
};

struct NoRequest {
    static constexpr auto fields() { return list(); }
};
inline constexpr NoRequest no_request;

/// In milliseconds since the epoch.
struct ClockReading {
    std::uint64_t host_ms = 0;
    std::uint64_t agreed_ms = 0; ///< 0: the process holds no agreed time
    static constexpr auto fields() {
        return list(field(&ClockReading::host_ms, {.fixed = true}),
                    field(&ClockReading::agreed_ms, {.fixed = true}));
    }
};

/// The contents of a process's answers to GET /readyz, /metrics and /v1/status.
struct ProcessReport {
    std::string unready; ///< why it cannot serve; empty: it can
    std::string metrics;
    std::string status; ///< only of a frontend
    static constexpr auto fields() {
        return list(field(&ProcessReport::unready, {.binary = true}),
                    field(&ProcessReport::metrics, {.binary = true}),
                    field(&ProcessReport::status, {.binary = true}));
    }
};

/// A request that a frontend makes for another one. The callee adds Stripe's address and its own secret key.
struct StripeCall {
    bool is_post = false;
    std::string path, body, idempotency_key; ///< the path has the query
    static constexpr auto fields() {
        return list(&StripeCall::is_post, field(&StripeCall::path, {.binary = true}),
                    field(&StripeCall::body, {.binary = true}),
                    field(&StripeCall::idempotency_key, {.binary = true}));
    }
};

struct StripeAnswer {
    std::uint64_t status = 0; ///< of HTTP
    std::string body;
    static constexpr auto fields() {
        return list(&StripeAnswer::status, field(&StripeAnswer::body, {.binary = true}));
    }
};

/// Encoded commands, or their answers in the same order.
using Encoded = std::vector<std::string>;

/// Every call can be repeated. The previous release answers protocol_error to a method that it lacks.
/// Before you choose a number, search this folder for it.
namespace method {
inline constexpr Method<Query, QueryAnswer> query{0x1000, Callee::catalog};
// Releases up to 0.5.0 have 0x1001.
inline constexpr Method<LeaseRequest, LeaseAnswer> lease{0x1002, Callee::catalog};
inline constexpr Method<Invalidation, InvalidationAnswer> invalidate{0x1003, Callee::process};
/// One-way, from the catalog's leader to frontends and order servers: NewLeader.
inline constexpr rpc::Method new_leader{0x1004};
inline constexpr Method<FetchJournal, FetchJournalAnswer> fetch_journal{0x1005, Callee::catalog};
inline constexpr Method<FindReservations, FoundReservations> find_reservations{0x1007, Callee::catalog};
/// Answers shop::Quoted or a refusal.
inline constexpr Method<QuoteRequest, shop::Outcome> quote{0x1008, Callee::catalog};
inline constexpr Method<FindStrayPayments, FoundStrayPayments> find_stray_payments{0x1009, Callee::catalog};
/// Takes checkouts without a customer (shop::Reserve), and commits nothing. An empty answer means that only
/// the log can decide; any other is CustomerNeeded.
inline constexpr Method<Encoded, Encoded> try_checkouts{0x100a, Callee::catalog};
/// Answers shop::Quoted or a refusal.
inline constexpr Method<shop::SellAtCounter, shop::Outcome> quote_sale{0x100b, Callee::catalog};
inline constexpr Method<ReadSettings, SavedSettings> read_settings{0x1010, Callee::catalog};
inline constexpr Method<FindPerson, FoundPerson> find_person{0x1011, Callee::catalog};
/// Answers the JSON of the next books after this id, listed or not, with their descriptions.
inline constexpr Method<shop::ItemId, std::string> export_books{0x1032, Callee::catalog};
inline constexpr Method<ReadPages, FoundPages> read_pages{0x1040, Callee::catalog};
inline constexpr Method<FindUsedImages, UsedImages> find_used_images{0x1041, Callee::catalog};

inline constexpr Method<Purchases, PurchaseAnswers> purchase{0x2000, Callee::orders};
inline constexpr Method<FindOrderRequest, FindOrderAnswer> find_order{0x2001, Callee::orders};
inline constexpr Method<ReadJournal, ReadJournalAnswer> read_journal{0x2002, Callee::orders};
inline constexpr Method<ReadOrder, ReadOrderAnswer> read_order{0x2003, Callee::orders};
/// Takes shop::StoreCustomer.
inline constexpr Method<shop::OrderCommand, shop::OrderOutcome> store_customer{0x2004, Callee::order_leader};
/// Like store_customer, for several customers in one call.
inline constexpr Method<Encoded, Encoded> store_customers{0x2005, Callee::order_leader};
inline constexpr Method<RecallReservation, FoundReservations> recall_reservation{0x2006, Callee::orders};
inline constexpr Method<ListOrders, OrderList> list_orders{0x2010, Callee::orders};
inline constexpr Method<ReadSales, SalesPage> read_sales{0x2011, Callee::orders};
inline constexpr Method<EditCustomer, EditCustomerAnswer> edit_customer{0x2020, Callee::orders};
/// Like edit_customer, but applies the patch only if the customer still equals EditCustomer::seen.
inline constexpr Method<EditCustomer, EditCustomerAnswer> edit_seen_customer{0x2021, Callee::orders};
inline constexpr Method<MailsRequest, UnsentMails> unsent_mails{0x2040, Callee::orders};
inline constexpr Method<shop::NoteStripeAccount, shop::OrderOutcome> note_stripe_account{0x2041,
                                                                                         Callee::orders};
inline constexpr Method<ReadLedger, LedgerPage> read_ledger{0x2068, Callee::orders};
/// Takes a customer's id.
inline constexpr Method<std::uint64_t, std::optional<shop::Billing>> read_billing{0x206f, Callee::orders};
inline constexpr Method<ReadInvoices, InvoicePage> read_invoices{0x2069, Callee::orders};

// directory.hpp has 0x3000; the transport has 0x3020, and 0x3040 to 0x3042.
inline constexpr Method<NoRequest, ClockReading> read_clock{0x3010, Callee::process};
inline constexpr Method<NoRequest, Overdue> find_overdue{0x3011, Callee::catalog};
/// Offers an id to a catalog that has none. Answers the catalog's.
inline constexpr Method<shop::ShopId, shop::ShopId> offer_shop_id{0x3021, Callee::catalog};
/// Answers the highest feature level that the process supports.
inline constexpr Method<NoRequest, std::uint64_t> supported_level{0x3030, Callee::process};
inline constexpr Method<NoRequest, ProcessReport> report{0x3050, Callee::process};
/// Asks another frontend to call Stripe. Fails with Errc::unreachable if that one cannot connect either.
inline constexpr Method<StripeCall, StripeAnswer> call_stripe{0x3060, Callee::process};
/// One-way, from a frontend to all other processes. Sends its FrontendRun, so that the processes on the same
/// host can watch for its end.
inline constexpr rpc::Method frontend_runs{0x3070};
/// One-way, to the catalog's members from a witness (a process that watches a frontend on its own host).
/// Sends the FrontendRun whose process has ended.
inline constexpr rpc::Method frontend_died{0x3071};
} // namespace method

/// Whether the callee runs an earlier release, which does not have the method. The feature level cannot tell:
/// releases have added methods without raising it.
template <typename Answer>
bool lacks_method(const base::result<Answer>& answer) {
    return !answer && answer.error() == base::Errc::protocol_error;
}

// These encode the request before they return. ShopLink::ask() chooses the group, too.

/// One attempt. Errors as Transport::call().
template <typename M>
Call<typename M::Answer> call_process(rpc::Transport& transport, net::Endpoint to, M method,
                                      const typename M::Request& request, base::TimePoint deadline) {
    return M::answer_to(transport.call(std::move(to), method, M::encode(request), deadline));
}

/// Repeats the call until `deadline`.
template <typename M>
Call<typename M::Answer> call_leader(cluster::LeaderClient& group, M method,
                                     const typename M::Request& request, base::TimePoint deadline) {
    return M::answer_to(group.call(method, M::encode(request), deadline, cluster::Repeat::always));
}

/// Answers calls of `method` with the result of `handler(request, deadline)`, a coroutine. The handler of a
/// command takes and returns bytes, as the replicated log does.
template <typename Request, typename Answer, typename Handler>
void serve(rpc::Transport& transport, Method<Request, Answer> method, Handler handler) {
    if constexpr (std::is_same_v<Request, std::string> || std::is_same_v<Request, shop::OrderCommand>) {
        transport.on_call(method, std::move(handler));
    } else {
        transport.on_call(
            method,
            [handler = std::move(handler)](std::string bytes, base::TimePoint deadline) -> Call<std::string> {
                CO_TRY(request, decode<Request>(bytes));
                CO_TRY(answer, co_await handler(std::move(request), deadline));
                co_return to_wire<Answer>(answer);
            });
    }
}

} // namespace bookstore::roles
