#pragma once

/// \file
/// Everything that the simulated clients requested and saw. The checkers examine it in the end.

#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <boost/json/object.hpp>

#include <bookstore/bookstorectl/verify/history.hpp>
#include <bookstore/cluster/config.hpp>
#include <bookstore/platform/http/message.hpp>
#include <bookstore/shop/order.hpp>

namespace bookstore::shopsim {

/// The parts of a request that choose its route.
struct SentRequest {
    cluster::Role role{}; ///< of the server
    http::Verb verb{};
    std::string path;
};

/// An answered GET /v1/journal.
struct JournalRead {
    verify::Instant call = 0, returned = 0;
    std::uint64_t after = 0, limit = 0;
    std::uint64_t item = 0, order = 0; ///< 0: any
    bool waits = false;
    std::map<std::uint64_t, std::string> entries; ///< JSON, by number
    std::uint64_t next = 0;
};

/// An answered read of books or topics.
struct BookRead {
    verify::Instant call = 0, returned = 0;
    std::string path;
    std::map<std::string, std::string> query;
    std::optional<boost::json::object> answer; ///< none: 404
};

/// A request of the staff, with all attempts under its key.
struct SentChange {
    enum class Kind { edit, add, stock, import, undo };

    Kind kind = Kind::edit;
    std::uint64_t item = 0; ///< of an edit; of an undoing, the import
    boost::json::object body = {};
    /// The client has recorded its effect in the history. The effect of other changes depends on the state,
    /// and is taken from the journal.
    bool in_history = false;
    std::string key = {};
    verify::Instant call = 0, last_call = 0;      ///< of the first and the last attempt
    std::optional<verify::Instant> returned = {}; ///< none: the outcome is unknown
    int status = 0;
    boost::json::object answer = {};
    bool confirms = false; ///< it has the answer to a question of the shop
};

/// A purchase that was answered with 404.
struct UnknownItemAnswer {
    verify::Instant call = 0, returned = 0; ///< `call`: of the key's first attempt
    std::vector<shop::Line> lines;
};

/// A request that concerns a checkout, with its attempts.
struct Exchange {
    enum class Kind : std::uint8_t {
        quote,
        checkout,
        read_checkout,
        give_up,
        force_release,
        reserve,
        release,
        buy,
        read_order,
        pay,
        ship,
        cancel,
        undo_payment,
        correct_tracking,
        ready,
        invoice,
        adjust,
        undo_refund,
        undo,
        take_back,
        withdraw, ///< has the order's key
        correct_customer,
        erase_customer,
        list_orders, ///< those from `id` on
        find_orders, ///< by the e-mail address in `key`, which order `id` has or had
        list_payments,
        refund_payment,
        settle_payment,
        read_report,
        read_ledger,
        list_debts, ///< only while no order changes
    };

    bool changes_order() const { return kind >= Kind::pay && kind <= Kind::take_back; }

    Kind kind = Kind::quote;
    std::uint64_t id = 0; ///< of the checkout or the order in its path
    std::string key = {}; ///< its own, or that of its subject; the id of a stray payment
    bool by_staff = false;
    boost::json::object body = {};
    verify::Instant call = 0, last_call = 0;      ///< of the first attempt with its key, and of the last
    std::optional<verify::Instant> returned = {}; ///< none: the outcome is unknown
    int status = 0;
    boost::json::object answer = {};
    std::string refund = {}; ///< the id in the path of undo_refund
};

/// One request to a frontend, as its client has felt it.
struct Visit {
    unsigned frontend = 0; ///< its HostId
    std::string request;
    base::TimePoint began{};
    std::optional<base::Duration> took{}; ///< nothing: it is still waiting
    bool failed = false;                  ///< no answer, or an error of the server
    bool is_plain_checkout = false;       ///< it has placed an order without Stripe
    bool needs_only_catalog = false;      ///< a page, or a read of books
    bool may_wait = false;                ///< for an entry of the journal, or for Stripe
};

struct Ledger;

/// An answer about the settings or the staff.
struct OwnerAnswer {
    /// Whether the shop may give the answer after `entry`.
    using Fits = std::function<bool(const OwnerAnswer&, const Ledger&, std::uint64_t entry)>;

    std::string request;
    verify::Instant call = 0, returned = 0;
    int status = 0;
    boost::json::object body = {};
    Fits fits = {};
};

struct Observations {
    /// Purchases attempted with one idempotency key.
    struct Key {
        base::TimePoint first_used{};
        std::optional<std::int64_t> expected_total; ///< of all attempts
        std::set<std::vector<shop::Line>> requested;
        std::optional<std::vector<shop::Line>> bought;
        bool refused = false;        ///< for its total, or for an unlisted book
        unsigned possible_sales = 0; ///< attempts, except those that got `not-done`
    };

    /// What the clerks' answered requests must have left.
    struct Till {
        std::map<std::uint64_t, std::int64_t> stock;  ///< by id
        std::map<std::string, std::int64_t> accounts; ///< of the ledger
        std::int64_t bought = 0;                      ///< the sum of the suppliers' invoices
    };

    /// Entries may be lost that readers have seen: neither group has had all of them.
    bool may_have_gap() const { return short_retention || (catalog_recovered && orders_recovered); }
    /// The shop may lose changes that it has answered, or their keys.
    bool may_forget() const { return short_retention || catalog_recovered; }
    /// Whether the shop may have lost what it answered to a request of that time.
    bool may_be_lost(verify::Instant call) const {
        return may_forget() && call <= std::max(catalog_recovered, orders_recovered).value_or(0);
    }

    /// A repeated request may be executed again.
    bool may_forget_keys() const { return may_have_gap() || short_keys; }
    /// Personal data is in the order group only, and is erased by the wall clock.
    bool may_lose_customers() const { return orders_recovered || (clocks_jump && !wrong_host); }

    verify::History history;
    std::map<std::string, Key> keys;
    std::map<std::uint64_t, std::string> topics;    ///< by id, of the books that exist for certain
    std::map<std::uint64_t, std::int64_t> costs;    ///< by id, as last shown
    std::set<std::uint64_t> order_numbers;          ///< of successful purchases
    std::map<std::uint64_t, verify::Read> versions; ///< by change number: the book as it was shown
    std::map<std::uint64_t, std::uint64_t> newest;  ///< by id: the highest change number that was shown
    std::set<std::uint64_t> corrected;              ///< books that may have moved between lists
    std::vector<SentChange> changes;
    std::vector<BookRead> book_reads;
    std::vector<UnknownItemAnswer> unknown_items;
    std::vector<JournalRead> journal_reads;
    std::vector<SentRequest> read_back; ///< successful changes with a checked read at another process
    std::optional<verify::Instant> journal_started; ///< when the order group was seen to have an entry
    /// When a group was recovered from one replica.
    std::optional<verify::Instant> catalog_recovered, orders_recovered;
    bool short_retention = false; ///< see Scenario
    std::uint64_t purchases = 0;  ///< successful ones
    std::uint64_t reads = 0;
    std::uint64_t corrections = 0; ///< successful corrections, stock changes and imports
    std::uint64_t unknown = 0;     ///< operations with an unknown outcome

    std::optional<Till> till; ///< of a shop with a counter

    // Shops with a lasting fault.
    std::deque<Visit> visits;
    /// The clocks of this frontend were stopped, so promise 4 lets it show old data until that time.
    std::optional<unsigned> stopped_frontend;
    base::TimePoint stopped_until{};
    base::TimePoint quiet_until{}; ///< clients hold their requests back

    // Shops with a checkout.
    bool has_checkout = false;
    std::vector<Exchange> exchanges;
    std::vector<OwnerAnswer> owner_answers;
    std::set<std::uint64_t> payable; ///< checkouts whose payment page a customer has got
    bool short_keys = false;         ///< see Payments
    bool day_passed = false;         ///< or a night; see Payments::Stops
    bool clocks_jump = false;
    bool tax_on_top = false;
    std::optional<unsigned> wrong_host; ///< only the processes with this id have a wrong clock
    bool deadlines_pause = false;       ///< after a long stop or shop.restored
    base::WallTime calm_since{};        ///< all processes are ready after the faults
    bool has_quota = false;             ///< for open checkouts and unpaid orders
};

} // namespace bookstore::shopsim
