#include <bookstore/shop/customers.hpp>

#include <bookstore/platform/base/hash.hpp>
#include <bookstore/platform/base/text.hpp>
#include <bookstore/platform/record/codec.hpp>

namespace bookstore::shop {
namespace {

// Indexed columns
constexpr std::size_t customer_id_column = 1, email_hash_column = 2;

constexpr std::int64_t customer_rows_per_ms = 1'000;
/// In the year 2223. Ids stay below 2^53, where JSON numbers are exact.
constexpr std::int64_t customer_id_ms_max = 8'000'000'000'000;
/// A greater id in an entry is ignored, so that later ones have room below 2^53.
constexpr std::uint64_t customer_id_max = 8'500'000'000'000'000;
/// Ids that are further ahead of the clock than this second take random steps of up to this size.
constexpr std::uint64_t customer_id_step_max = 1'000 * customer_rows_per_ms;
/// An id and its StoreCustomer::series leave the same remainder.
constexpr std::uint64_t customer_series_count = 64;
constexpr std::int64_t address_limit_seconds = 86'400;

/// Never 0, which is not indexed. Leaves out a subaddress ("+tag"), which reaches the same mailbox.
std::uint64_t hash_of_email(std::string_view email) {
    std::string mailbox = base::lower_ascii(email);
    if (const auto plus = mailbox.find('+'), at = mailbox.find('@'); plus < at)
        mailbox.erase(plus, at - plus);
    return base::hash64(mailbox) | 1U;
}

std::uint64_t first_row_at(base::WallTime time) {
    const std::int64_t ms = std::clamp(static_cast<std::int64_t>(time), std::int64_t{0}, customer_id_ms_max);
    return static_cast<std::uint64_t>(ms * customer_rows_per_ms);
}

/// The id of the personal data that the entry uses, or 0.
std::uint64_t customer_named_by(const Entry& entry) {
    if (entry.invoice) return entry.invoice->billing;
    return entry.checkout ? entry.checkout->customer : 0;
}

} // namespace

CustomerRow CustomerRow::of(const base::Row& stored) {
    const base::Table table{"customers", record::columns_of<CustomerRow>};
    return record::RowReader(table, stored).record<CustomerRow>();
}

Customers::Rows::Rows(record::Tables& tables, std::uint64_t& digest)
    : AnyArchive(tables, {OrderState::customers_table, "customers", 8}, record::columns_of<CustomerRow>,
                 &digest) {
    layout_.erasable = true;
}

std::uint64_t Customers::Rows::put(const CustomerRow& row, std::uint64_t old_hash) {
    record::write_row(changed_.rows, index_, row);
    changed_.note(static_cast<std::int64_t>(row.row));
    const std::uint64_t hash = base::row_hash(changed_.rows[changed_.rows.size() - 1]);
    *digest_ += hash - old_hash;
    return hash;
}

std::vector<std::uint64_t> Customers::Rows::emptied() const {
    std::vector<std::uint64_t> keys;
    for (const base::RowChanges* rows : {&in_store_.rows, &changed_.rows}) {
        for (std::size_t at = 0; at < rows->size(); ++at) {
            const auto row = (*rows)[at];
            if (std::get<std::int64_t>(row[email_hash_column]) == 0)
                keys.push_back(static_cast<std::uint64_t>(std::get<std::int64_t>(row[0])));
        }
    }
    std::ranges::sort(keys);
    return keys;
}

Customers::Customers(record::Tables& tables)
    : counter_rows_(tables, {OrderState::customer_counters_table, "customer_counters", 8}, counters_),
      rows_(tables, counters_.customers_digest),
      orders_(tables, {OrderState::customer_orders_table, "customer_orders", 8}, &counters_.orders_digest),
      keys_(tables, {OrderState::customer_keys_table, "customer_keys", 8},
            [this](const Key& key) { index(key); }) {}

OrderOutcome Customers::apply(const StoreCustomer& command) {
    const Customer& given = command.customer;
    if (record::check(command) || (given.name.empty() && !given.has_remarks() && !given.billing))
        return InvalidCommand{};
    if (command.refused != 0) {
        const Key* key = keys_.find(command.refused);
        if (key != nullptr && key->repetitions > 0)
            keys_.change(key->id, [](Key& changed) { --changed.repetitions; });
        else if (key != nullptr && key->use == Use::none)
            set_use(*key, Use::refused, command.at);
        return CustomerStored{};
    }
    const std::uint64_t data_hash = base::hash64(record::encode(command.customer));
    if (const Key* key = keys_.find(id_of(command.key_hash))) {
        if (key->data_hash != data_hash) return KeyReused{};
        if (command.compare_only) return CustomerStored{key->id};
        // A checkout follows, so the row must not be erased now.
        if (key->use == Use::none) set_use(*key, Use::none, command.at);
        if (command.notes_repetition) keys_.change(key->id, [](Key& changed) { ++changed.repetitions; });
        return CustomerStored{key->id};
    }
    if (command.compare_only) return CustomerStored{};
    if (reaches_limit(command)) return Refused{Refused::Reason::address_limit};
    if (keys_.size() >= std::max<std::uint64_t>(keys_max, command.keys_max)) return MemoryFull{};

    // After a clock was ahead, plain counting would repeat the ids that a recovery has lost.
    if (counters_.last_row > first_row_at(command.at) + customer_id_step_max)
        counters_.last_row += command.key_hash % customer_id_step_max;
    std::uint64_t id = next_row(command.at);
    if (command.series != 0) counters_.last_row = id += (command.series - id) % customer_series_count;
    const std::uint64_t email_hash = hash_of_email(command.customer.email);
    const std::uint64_t row_hash = rows_.put({id, id, email_hash, command.at, command.customer});
    index(keys_.put(
        {id, command.key_hash, data_hash, email_hash, id, row_hash, command.at, Use::none, command.at}));
    return CustomerStored{id};
}

bool Customers::reaches_limit(const StoreCustomer& command) const {
    if (command.per_address_max <= 0) return false;
    const std::uint64_t email_hash = hash_of_email(command.customer.email);
    auto key = by_email_.lower_bound({email_hash, later_by(command.at, -address_limit_seconds), 0});
    for (std::int64_t count = 0; count < command.per_address_max; ++count, ++key)
        if (key == by_email_.end() || std::get<0>(*key) != email_hash) return false;
    return true;
}

std::uint64_t Customers::next_row(base::WallTime now) {
    counters_.last_row = std::max(counters_.last_row + 1, first_row_at(now));
    return counters_.last_row;
}

OrderOutcome Customers::apply(const ChangeCustomers& command) {
    if (record::check(command)) return InvalidCommand{};
    if (command.seen != counters_.changes) return Outdated{};
    std::uint64_t previous = 0;
    for (const CustomerChange& change : command.changes)
        if (change.row <= std::exchange(previous, change.row) || change.row > counters_.last_row)
            return InvalidCommand{};

    for (const CustomerChange& change : command.changes) {
        std::uint64_t row = 0;
        std::uint64_t row_hash = 0;
        if (change.replacement) {
            rows_.put({change.row, change.id, 0, change.stored_at}, change.row_hash);
            row = next_row(command.at);
            row_hash = rows_.put({row, change.id, hash_of_email(change.replacement->email), change.stored_at,
                                  change.replacement});
        } else {
            rows_.put({change.row}, change.row_hash);
        }
        ++counters_.changes;
        if (keys_.find(change.id) == nullptr) continue;
        keys_.change(change.id, [&](Key& key) {
            key.row = row;
            key.row_hash = row_hash;
        });
    }
    return Done{};
}

OrderOutcome Customers::apply(const ForgetCustomers& command) {
    for (std::size_t count = 0; count < forgotten_at_once_max && has_keys_before(command.before); ++count)
        forget(by_need_.begin()->second);
    return Done{};
}

void Customers::forget(std::uint64_t id) {
    const Key key = keys_.erase(id);
    unindex(key);
    if (key.use == Use::order || key.row == 0) return;
    rows_.put({key.row}, key.row_hash);
    ++counters_.changes;
}

void Customers::index(const Key& key) {
    by_need_.emplace(key.needed_until(), key.id);
    if (key.use == Use::refused) return;
    by_key_.emplace(key.key_hash, key.id);
    by_email_.emplace(key.email_hash, key.at, key.id);
}

void Customers::unindex(const Key& key) {
    by_need_.erase({key.needed_until(), key.id});
    by_key_.erase({key.key_hash, key.id});
    by_email_.erase({key.email_hash, key.at, key.id});
}

void Customers::set_use(const Key& key, Use use, base::WallTime at) {
    const bool changes_all_indexes = use == Use::refused || key.use == Use::refused;
    changes_all_indexes ? unindex(key) : void(by_need_.erase({key.needed_until(), key.id}));
    keys_.change(key.id, [&](Key& changed) {
        changed.use = use;
        changed.since = std::max(changed.since, at);
    });
    changes_all_indexes ? index(key) : void(by_need_.emplace(key.needed_until(), key.id));
}

Customers::Use Customers::use_after(const Entry& entry, Use before) {
    if (before == Use::order || entry.type == entry_type::order_placed || entry.invoice) return Use::order;
    if (entry.type == entry_type::reservation_created) return Use::open_checkout;
    return entry.type == entry_type::reservation_released ? Use::none : before;
}

void Customers::follow(const Entry& entry) {
    const std::uint64_t id = customer_named_by(entry);
    if (id == 0) return;
    // A recovery may have lost the row.
    if (id <= customer_id_max) counters_.last_row = std::max(counters_.last_row, id);
    // Numbers rise. A second row with one key would spoil the digest at every replica.
    if (entry.type == entry_type::order_placed && entry.order > counters_.last_order) {
        orders_.put({entry.order, id});
        counters_.last_order = entry.order;
    }
    if (const Key* key = keys_.find(id)) set_use(*key, use_after(entry, key->use), entry.at);
}

bool Customers::has_keys_before(base::WallTime time) const {
    return !by_need_.empty() && by_need_.begin()->first < time;
}

bool Customers::has_open_checkout(std::uint64_t id) const {
    const Key* key = keys_.find(id);
    return key != nullptr && key->use == Use::open_checkout;
}

std::uint64_t Customers::id_of(std::uint64_t key_hash) const {
    const auto known = by_key_.lower_bound({key_hash, 0});
    return known == by_key_.end() || known->first != key_hash ? 0 : known->second;
}

std::uint64_t Customers::former_email_key(const std::string& entry_key) {
    return base::hash64("\n" + entry_key); // no checkout's key has a line break
}

base::Selection Customers::select_rows(std::uint64_t after, std::size_t limit) {
    return {OrderState::customers_table, static_cast<std::int64_t>(after), limit};
}

base::Selection Customers::select_customer(std::uint64_t id) {
    return {OrderState::customers_table, 0, INT32_MAX, customer_id_column, static_cast<std::int64_t>(id)};
}

base::Selection Customers::select_email(std::string_view email, std::uint64_t after, std::size_t limit) {
    return {OrderState::customers_table, static_cast<std::int64_t>(after), limit, email_hash_column,
            static_cast<std::int64_t>(hash_of_email(email))};
}

base::Selection Customers::select_orders(std::uint64_t id, OrderNumber after, std::size_t limit) {
    return {OrderState::customer_orders_table, static_cast<std::int64_t>(after), limit, customer_id_column,
            static_cast<std::int64_t>(id)};
}

} // namespace bookstore::shop
