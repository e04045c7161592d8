#pragma once

/// \file
/// The order group's tables for personal data (docs/design/personal-data.md).

#include <absl/container/btree_set.h>

#include <bookstore/platform/record/table.hpp>
#include <bookstore/shop/order_state.hpp>

namespace bookstore::shop {

/// One version of a customer's data. A correction empties the row and adds another. An erasure empties the
/// row, and clears `customer`, too.
struct CustomerRow {
    std::uint64_t row = 0;      ///< rises with the time, so it does not recur after a restore or a recovery
    std::uint64_t customer = 0; ///< the customer's id: the number of the first row
    std::uint64_t email_hash = 0;
    base::WallTime at{}; ///< of the checkout
    std::optional<Customer> data = {};
    static constexpr auto fields() {
        using R = CustomerRow;
        return list(field("id", &R::row, {.min = 1}), field("customer", &R::customer, {.indexed = true}),
                    field("email_hash", &R::email_hash, {.indexed = true}), field("at", &R::at),
                    field("data", &R::data));
    }

    /// Throws std::runtime_error when the row is invalid.
    static CustomerRow of(const base::Row& stored);
};

/// A recent checkout, or an open one. It has only hashes of personal data.
struct CustomerKey {
    /// A refused checkout frees its key and does not count for its e-mail address. Its data is erased by
    /// time.
    enum class Use : std::uint8_t { none, open_checkout, order, refused };
    /// A checkout that is open for longer has lost an entry in a recovery.
    static constexpr std::int64_t open_seconds_max = std::int64_t{60} * 86'400;

    std::uint64_t id = 0; ///< of the customer
    std::uint64_t key_hash = 0, data_hash = 0, email_hash = 0;
    std::uint64_t row = 0, row_hash = 0; ///< of the row with the data; 0: it is erased
    base::WallTime at{};
    Use use = Use::none;
    base::WallTime since{};        ///< of `use`
    std::uint64_t repetitions = 0; ///< further requests that got this id, less the refused requests
    static constexpr auto fields() {
        using K = CustomerKey;
        return list(field("id", &K::id, {.min = 1}), field("key_hash", &K::key_hash),
                    field("data_hash", &K::data_hash), field("email_hash", &K::email_hash),
                    field("row", &K::row), field("row_hash", &K::row_hash), field("at", &K::at),
                    field("use", &K::use, {.min = 0, .max = 3}), field("since", &K::since),
                    field("repetitions", &K::repetitions, {.since = 12}));
    }

    base::WallTime needed_until() const {
        return use == Use::open_checkout ? later_by(since, open_seconds_max) : since;
    }
};

struct CustomerOrder {
    OrderNumber order{};
    std::uint64_t customer = 0;
    static constexpr auto fields() {
        return list(field("order_number", &CustomerOrder::order),
                    field("customer", &CustomerOrder::customer, {.indexed = true}));
    }
};

struct CustomerCounters {
    std::uint64_t last_row = 0, changes = 0;
    OrderNumber last_order{};
    std::uint64_t customers_digest = 0, orders_digest = 0; ///< the sums of the archived rows' hashes
    static constexpr auto fields() {
        using C = CustomerCounters;
        return list(field("last_row", &C::last_row), field("changes", &C::changes),
                    field("last_order", &C::last_order), field("customers_digest", &C::customers_digest),
                    field("orders_digest", &C::orders_digest));
    }
};

/// The part of OrderState with the tables `customers` (CustomerRow) and `customer_orders`, which are
/// archived, and `customer_keys` and `customer_counters`. Thread: the event loop.
class Customers {
public:
    static constexpr std::size_t keys_max = 500'000;            ///< unless StoreCustomer allows more
    static constexpr std::size_t key_bytes = 256;               ///< in memory, with the indexes
    static constexpr std::size_t forgotten_at_once_max = 1'000; ///< by one ForgetCustomers

    explicit Customers(record::Tables& tables);

    OrderOutcome apply(const StoreCustomer& command);
    OrderOutcome apply(const ChangeCustomers& command);
    OrderOutcome apply(const ForgetCustomers& command);
    /// For each entry that the group stores.
    void follow(const Entry& entry);

    /// No customer has ever checked out. Neither an erasure nor a restore makes it true again.
    bool empty() const { return counters_.last_row == 0; }
    /// Rises with every correction and erasure.
    std::uint64_t changes() const { return counters_.changes; }
    std::size_t key_count() const { return keys_.size(); }
    /// Whether a ForgetCustomers with this time would change anything.
    bool has_keys_before(base::WallTime time) const;
    bool has_open_checkout(std::uint64_t id) const;
    /// The id of the data that was stored under this StoreCustomer::key_hash; 0: unknown or forgotten.
    std::uint64_t id_of(std::uint64_t key_hash) const;
    /// The key_hash of the e-mail address that the entry customer.changed with this key has replaced.
    static std::uint64_t former_email_key(const std::string& entry_key);
    /// The sorted keys of the emptied rows whose data a selection may still return, from memory or disk.
    std::vector<std::uint64_t> emptied_rows() const { return rows_.emptied(); }

    /// Rows of `customers`.
    static base::Selection select_rows(std::uint64_t after, std::size_t limit);
    static base::Selection select_customer(std::uint64_t id);
    /// Ignores case. The caller compares the addresses of the rows.
    static base::Selection select_email(std::string_view email, std::uint64_t after, std::size_t limit);
    /// Rows of `customer_orders`, whose keys are orders.
    static base::Selection select_orders(std::uint64_t id, OrderNumber after, std::size_t limit);

private:
    using Key = CustomerKey;
    using Use = CustomerKey::Use;

    class Rows final : public record::AnyArchive {
    public:
        Rows(record::Tables& tables, std::uint64_t& digest);
        /// Adds a row with a higher key, or empties one that has `old_hash`. Returns the new hash.
        std::uint64_t put(const CustomerRow& row, std::uint64_t old_hash = 0);
        std::vector<std::uint64_t> emptied() const;
    };

    static Use use_after(const Entry& entry, Use before);
    std::uint64_t next_row(base::WallTime now);
    bool reaches_limit(const StoreCustomer& command) const;
    void set_use(const Key& key, Use use, base::WallTime at);
    void index(const Key& key);
    void unindex(const Key& key);
    void forget(std::uint64_t id);

    CustomerCounters counters_;
    record::Numbers<CustomerCounters> counter_rows_;
    Rows rows_;
    record::Archive<CustomerOrder> orders_;
    record::Table<Key> keys_; ///< not a hash table, whose growth would stop the loop

    // These lead to the ids in keys_. Not hash tables: clients choose the hashes.
    absl::btree_set<std::pair<std::uint64_t, std::uint64_t>> by_key_; ///< the oldest id of a hash counts
    absl::btree_set<std::tuple<std::uint64_t, base::WallTime, std::uint64_t>> by_email_; ///< and by Key::at
    absl::btree_set<std::pair<base::WallTime, std::uint64_t>> by_need_; ///< Key::needed_until()
};

} // namespace bookstore::shop
