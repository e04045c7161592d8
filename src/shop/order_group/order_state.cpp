#include <bookstore/shop/order_state.hpp>

#include <unordered_map>
#include <utility>

#include <boost/icl/interval_set.hpp>

#include <bookstore/platform/base/hash.hpp>
#include <bookstore/platform/record/codec.hpp>
#include <bookstore/shop/customers.hpp>
#include <bookstore/shop/image_store.hpp>
#include <bookstore/shop/outbox.hpp>

#include "shop/rows.hpp"

namespace bookstore::shop {
namespace {

struct RecordedRow {
    std::int64_t id = 1;
    std::string numbers;
    std::uint64_t digest = 0;
    static constexpr auto fields() {
        return list(field("id", &RecordedRow::id, {.min = 1, .max = 1}),
                    field("numbers", &RecordedRow::numbers), field("digest", &RecordedRow::digest));
    }
};

/// The table `recorded`. Its row is made only when it is needed, not for each order.
class RecordedNumbers final : record::AnyTable {
public:
    explicit RecordedNumbers(record::Tables& tables)
        : AnyTable(tables, {OrderState::recorded_table, "recorded"}, record::columns_of<RecordedRow>) {}

    std::uint64_t last() const { return numbers_.empty() ? 0 : boost::icl::last(numbers_); }
    bool contains(OrderNumber order) const { return boost::icl::contains(numbers_, number(order)); }

    void add(OrderNumber order) {
        numbers_.add(number(order));
        changed_ = true;
    }

    std::vector<OrderRange> ranges(OrderNumber first, std::size_t limit) const {
        std::vector<OrderRange> found;
        const auto begin = numbers_.lower_bound(NumberSet::interval_type(number(first)));
        for (auto range = begin; range != numbers_.end() && found.size() < limit; ++range)
            found.push_back({OrderNumber{boost::icl::first(*range)}, OrderNumber{boost::icl::last(*range)}});
        return found;
    }

    std::uint64_t orders_digest = 0;

private:
    using NumberSet = boost::icl::interval_set<std::uint64_t>;

    RecordedRow row() const { return {1, to_text(ranges({}, SIZE_MAX)), orders_digest}; }
    std::uint64_t digest() const override { return numbers_.empty() ? 0 : hash_of(row()); }

    void take_changes(base::RowChanges& into) override {
        if (std::exchange(changed_, false)) record::write_row(into, index_, row());
    }

    void load(record::RowReader& in) override {
        const auto loaded = in.record<RecordedRow>();
        const auto parsed = parse_ranges(loaded.numbers);
        if (!parsed) in.reject_row("numbers is not a list of ranges");
        for (const auto& [from, to] : *parsed) {
            if (number(from) <= last() + (last() > 0 ? 1 : 0) || to < from)
                in.reject_row("numbers is not in order");
            numbers_.add(NumberSet::interval_type::closed(number(from), number(to)));
        }
        orders_digest = loaded.digest;
    }

    NumberSet numbers_;
    bool changed_ = false;
};

struct EntryRow {
    static constexpr std::size_t order_column = 3;

    EntryNumber number{};
    base::WallTime at{};
    std::string_view type;
    OrderNumber order{};
    std::uint64_t hash = 0;
    std::string details;
    static constexpr auto fields() {
        using E = EntryRow;
        return list(field("number", &E::number, {.min = 1, .max = entry_number_max}), field("at", &E::at),
                    field("type", &E::type), field("order_number", &E::order, {.indexed = true}),
                    field("hash", &E::hash), field("details", &E::details, {.free_text = true}));
    }
};

struct Movement {
    static constexpr std::size_t item_column = 1;
    static constexpr std::int64_t per_entry = 1'024;

    std::int64_t id = 0;
    ItemId item{};
    std::int64_t delta = 0;
    static constexpr auto fields() {
        return list(field("id", &Movement::id), field("item", &Movement::item, {.indexed = true}),
                    field("delta", &Movement::delta));
    }
};
static_assert(EntryDetails::stock_max < Movement::per_entry &&
              entry_number_max <= INT64_MAX / Movement::per_entry);

struct StockRow {
    ItemId item{};
    std::int64_t copies = 0;
    static constexpr auto fields() {
        return list(field("item", &StockRow::item), field("copies", &StockRow::copies));
    }
};

struct CursorRow {
    EntryNumber number{};
    std::uint64_t hash = 0;
    std::uint64_t journal_digest = 0, movements_digest = 0, payments_digest = 0, changes_digest = 0;
    EntryNumber first_checkout{};
    std::uint64_t shop_id = 0;
    EntryNumber shop_id_after{};
    std::optional<std::uint64_t> followed;
    static constexpr auto fields() {
        return list(field("number", &CursorRow::number, {.min = 1, .max = entry_number_max}),
                    field("hash", &CursorRow::hash), field("journal_digest", &CursorRow::journal_digest),
                    field("movements_digest", &CursorRow::movements_digest),
                    field("payments_digest", &CursorRow::payments_digest),
                    field("changes_digest", &CursorRow::changes_digest),
                    field("first_checkout", &CursorRow::first_checkout),
                    field("shop_id", &CursorRow::shop_id), field("shop_id_after", &CursorRow::shop_id_after),
                    field("followed", &CursorRow::followed));
    }
};

struct OpenOrder {
    OrderNumber number{};
    std::uint64_t customer = 0;
    static constexpr auto fields() {
        return list(field("number", &OpenOrder::number), field("customer", &OpenOrder::customer));
    }
};

struct PaymentRow {
    static constexpr std::size_t hash_column = 1;

    EntryNumber entry{};
    std::int64_t hash = 0;
    static constexpr auto fields() {
        return list(field("entry", &PaymentRow::entry), field("hash", &PaymentRow::hash, {.indexed = true}));
    }
};

struct OrderChangeRow {
    static constexpr std::size_t order_column = 1;

    EntryNumber entry{};
    OrderNumber order{};
    static constexpr auto fields() {
        return list(field("entry", &OrderChangeRow::entry),
                    field("order_number", &OrderChangeRow::order, {.indexed = true}));
    }
};

struct FollowerRow {
    std::int64_t id = 0; ///< a hash of the name
    std::string name;
    EntryNumber entry{};
    static constexpr auto fields() {
        return list(field("id", &FollowerRow::id), field("name", &FollowerRow::name),
                    field("entry", &FollowerRow::entry));
    }
};

std::int64_t positive_hash(std::string_view text) {
    return static_cast<std::int64_t>(base::hash64(text) >> 1 | 1);
}

/// Wraps around instead of overflowing: only a damaged log has such deltas.
std::int64_t wrapping_sum(std::int64_t a, std::int64_t b, bool subtract = false) {
    const auto other = static_cast<std::uint64_t>(b);
    return static_cast<std::int64_t>(static_cast<std::uint64_t>(a) + (subtract ? 0 - other : other));
}

} // namespace

struct OrderState::Impl {
    OrderOutcome apply(const FollowJournal& command) {
        std::vector<StoredEntry> entries;
        entries.reserve(std::min(command.page.entries.size(), JournalPage::entries_max));
        Cursor end = command.page.after;
        for (const std::string& bytes : command.page.entries) {
            auto& [entry, hash] = entries.emplace_back();
            if (!record::Decoder().decode(bytes, entry)) throw base::UnknownCommand(encode(command));
            if (entry.number <= end.number || number(entry.number) > entry_number_max)
                return InvalidCommand{};
            end = end.next(bytes);
            hash = end.hash;
        }
        const bool follows = command.page.after == Cursor{cursor.number, cursor.hash};
        const bool restores = !entries.empty() && entries.front().entry.kept == cursor.number &&
                              entries.front().entry.number > cursor.number;
        if (!follows && !restores && !MUTANT("applies-entry-twice")) return InvalidCommand{};
        for (StoredEntry& stored : entries) {
            if (MUTANT("skips-entry") && number(stored.entry.number) % 16 == 0 && &stored != &entries.back())
                continue;
            complete(stored.entry, command.at);
            store(stored);
        }
        return Done{};
    }

    /// Records the order of an entry, and sets what the catalog could not know.
    void complete(Entry& entry, base::WallTime now) {
        if (entry.type == entry_type::order_placed) {
            apply(RecordOrder{Order::of(entry.order, std::exchange(entry.key, {}), entry.at,
                                        std::exchange(entry.lines, {}), entry.total.value_or(0),
                                        entry.checkout ? entry.checkout->shipping : 0)});
        } else if (entry.type == entry_type::stock_opened) {
            // After a gap the journal explains a part of the stock already.
            for (StockDelta& change : entry.stock)
                if (const StockRow* known = stock.find(change.item))
                    change.delta = wrapping_sum(change.delta, known->copies, true);
        }
        if (entry.at == base::WallTime{}) entry.at = now;
    }

    void store(const StoredEntry& stored) {
        const Entry& entry = stored.entry;
        std::string details =
            record::to_json(static_cast<const EntryDetails&>(entry), record::Hidden::written);
        journal.put({entry.number, entry.at, entry.type, entry.order, stored.hash, std::move(details)});
        std::int64_t id = static_cast<std::int64_t>(entry.number) * Movement::per_entry;
        for (const auto& [item, delta] : entry.stock) {
            movements.put({id++, item, delta});
            const StockRow* known = stock.find(item);
            stock.put({item, wrapping_sum(known == nullptr ? 0 : known->copies, delta)});
        }
        if (entry.book && entry.items().size() > entry.stock.size()) movements.put({id, entry.book->id, 0});
        cursor.number = entry.number;
        cursor.hash = stored.hash;
        note_checkout(entry);
        customers.follow(entry);
        if (entry.settings) {
            if (!settings.empty()) settings.erase(settings.front().entry);
            settings.put({entry.number, *entry.settings});
        }
    }

    void note_checkout(const Entry& entry) {
        const bool places = entry.type == entry_type::order_placed;
        const bool has_money = places ? !entry.payment_id.empty() : entry.subject() == Subject::payment;
        const bool changes = entry.subject() == Subject::order;
        if (changes) order_changes.put({entry.number, entry.order});
        if ((entry.checkout || entry.taxed || has_money || changes) && cursor.first_checkout == EntryNumber{})
            cursor.first_checkout = entry.number;
        if (has_money) payments.put({entry.number, positive_hash(entry.payment_id)});
        const bool opens = places || entry.reopens();
        if (opens && entry.checkout) open_orders.put({entry.order, entry.checkout->customer});
        const bool closes =
            entry.type == entry_type::order_shipped || entry.type == entry_type::order_cancelled;
        if (closes && open_orders.find(entry.order) != nullptr) open_orders.erase(entry.order);
    }

    OrderOutcome apply(const AdvanceFollower& command) {
        if (record::check(command) || command.entry > cursor.number) return InvalidCommand{};
        const std::int64_t id = positive_hash(command.name);
        const FollowerRow* known = followers.find(id);
        if (known == nullptr && followers.size() >= AdvanceFollower::followers_max)
            followers.erase(std::ranges::min(followers.rows(), {}, &FollowerRow::entry).id);
        if (known == nullptr || known->entry < command.entry)
            followers.put({id, command.name, command.entry});
        return Done{};
    }

    OrderOutcome apply(const StoreCustomer& command) { return customers.apply(command); }
    OrderOutcome apply(const ChangeCustomers& command) {
        OrderOutcome outcome = customers.apply(command);
        if (command.mail && std::holds_alternative<Done>(outcome)) outbox.put(*command.mail);
        return outcome;
    }
    OrderOutcome apply(const ForgetCustomers& command) { return customers.apply(command); }
    OrderOutcome apply(const ChangeMails& command) { return outbox.apply(command); }
    OrderOutcome apply(const NoteStripeAccount& command) { return outbox.apply(command); }
    OrderOutcome apply(const StoreImage& command) { return images.apply(command); }
    OrderOutcome apply(const RemoveImages& command) { return images.apply(command); }

    OrderOutcome apply(const NoteFollowing& command) {
        cursor.followed = command.followed ? 1U : 0U;
        return Done{};
    }

    OrderOutcome apply(const SetShopId& command) {
        if (cursor.shop_id != 0) return Done{};
        cursor.shop_id = command.id.value;
        cursor.shop_id_after = std::max(command.id.after, cursor.number);
        return Done{};
    }

    OrderOutcome apply(const RecordOrder& command) {
        if (record::check(command.order)) return InvalidCommand{};
        const SaleRow row = SaleRow::of(command.order);
        if (recorded.contains(row.number)) return Done{};
        recorded.add(row.number);
        orders.put(row);
        return Done{};
    }

    record::Tables tables;
    RecordedNumbers recorded{tables};
    record::Archive<SaleRow> orders{tables, {orders_table, "orders"}, &recorded.orders_digest};
    CursorRow cursor;
    record::Numbers<CursorRow> cursor_rows{tables, {cursor_table, "cursor", 6}, cursor};
    record::Archive<EntryRow> journal{tables, {journal_table, "journal", 6}, &cursor.journal_digest};
    record::Archive<Movement> movements{tables, {movements_table, "movements", 6}, &cursor.movements_digest};
    record::Table<StockRow, std::unordered_map> stock{tables, {stock_table, "stock", 6}};
    record::Table<OpenOrder> open_orders{tables, {open_orders_table, "open_orders", 8}};
    record::Archive<PaymentRow> payments{tables, {payments_table, "payments", 8}, &cursor.payments_digest};
    record::Archive<OrderChangeRow> order_changes{
        tables, {order_changes_table, "order_changes", 8}, &cursor.changes_digest};
    record::Table<FollowerRow> followers{tables, {followers_table, "followers", 8}};
    Customers customers{tables};
    Outbox outbox{tables};
    ImageStore images{tables};
    record::Table<Versioned<Settings>> settings{tables, {settings_table, "latest_settings", 10}};
};

OrderState::OrderState() : impl_(std::make_unique<Impl>()) {}
OrderState::~OrderState() = default;

std::string OrderState::apply(std::string_view command) {
    const auto decoded = decode_order_command(command);
    if (!decoded) throw base::UnknownCommand(command);
    return encode(apply(*decoded));
}

OrderOutcome OrderState::apply(const OrderCommand& command) {
    if (const auto* changes = std::get_if<ChangeCustomers>(&command); changes != nullptr && watcher_)
        for (const CustomerChange& change : changes->changes)
            watcher_(change.id);
    return std::visit([this](const auto& specific) { return impl_->apply(specific); }, command);
}

std::optional<std::uint64_t> OrderState::feature_level_of(std::string_view command) const {
    OrderCommand decoded;
    record::Decoder decoder;
    if (!decoder.decode(command, decoded)) return std::nullopt;
    std::uint64_t level = decoder.feature_level();
    if (const auto* follow = std::get_if<FollowJournal>(&decoded)) {
        for (const std::string& entry : follow->page.entries) {
            const auto needed = record::feature_level_of<Entry>(entry);
            if (!needed) return std::nullopt;
            level = std::max(level, *needed);
        }
    }
    return level;
}

std::shared_ptr<void> OrderState::clear() {
    if (watcher_) watcher_(0);
    return std::exchange(impl_, std::make_unique<Impl>());
}

std::span<const base::Table> OrderState::tables() const {
    static const std::vector<base::Table> layouts = record::layouts_of(contents());
    return layouts;
}

const record::Tables& OrderState::contents() const {
    return impl_->tables;
}

OrderNumber OrderState::last_number() const {
    return OrderNumber{impl_->recorded.last()};
}

bool OrderState::is_recorded(OrderNumber number) const {
    return impl_->recorded.contains(number);
}

std::vector<OrderRange> OrderState::recorded(OrderNumber first, std::size_t limit) const {
    return impl_->recorded.ranges(first, limit);
}

Cursor OrderState::cursor() const {
    return {impl_->cursor.number, impl_->cursor.hash};
}

const Settings* OrderState::settings() const {
    return impl_->settings.empty() ? nullptr : &impl_->settings.back().value;
}

ShopId OrderState::shop_id() const {
    return {impl_->cursor.shop_id, impl_->cursor.shop_id_after};
}

std::optional<bool> OrderState::is_followed() const {
    return impl_->cursor.followed ? std::optional(impl_->cursor.followed != 0U) : std::nullopt;
}

std::vector<OrderNumber> OrderState::open_orders(OrderNumber after, std::size_t limit, bool falling) const {
    std::vector<OrderNumber> found;
    const auto take = [&](auto&& rows) {
        for (const OpenOrder& row : rows) {
            if (found.size() == limit) break;
            if (row.number != after) found.push_back(row.number);
        }
    };
    const auto& table = impl_->open_orders;
    falling ? take(table.rows_before(after) | std::views::reverse) : take(table.rows_from(after));
    return found;
}

bool OrderState::is_open(OrderNumber number) const {
    return impl_->open_orders.find(number) != nullptr;
}

EntryNumber OrderState::first_checkout() const {
    return impl_->cursor.first_checkout;
}

std::optional<EntryNumber> OrderState::follower(std::string_view name) const {
    const FollowerRow* row = impl_->followers.find(positive_hash(name));
    return row == nullptr ? std::nullopt : std::optional(row->entry);
}

base::Selection OrderState::select_changes(EntryNumber after, std::size_t limit, OrderNumber order) {
    return {order_changes_table, static_cast<std::int64_t>(after), limit, OrderChangeRow::order_column,
            static_cast<std::int64_t>(order)};
}

const Customers& OrderState::customers() const {
    return impl_->customers;
}

const Outbox& OrderState::outbox() const {
    return impl_->outbox;
}

const ImageStore& OrderState::images() const {
    return impl_->images;
}

std::vector<std::uint64_t> OrderState::open_customers() const {
    std::vector<std::uint64_t> ids;
    for (const OpenOrder& row : impl_->open_orders.rows())
        ids.push_back(row.customer);
    std::ranges::sort(ids);
    return ids;
}

base::Selection OrderState::select_payment(std::string_view payment_id) {
    constexpr std::size_t entries_max = 100; // one is enough; hashes hardly ever collide
    return {payments_table, 0, entries_max, PaymentRow::hash_column, positive_hash(payment_id)};
}

base::Selection OrderState::select_entries(EntryNumber after, std::size_t limit, OrderNumber order) {
    return {journal_table, static_cast<std::int64_t>(after), limit,
            order == OrderNumber{} ? 0 : EntryRow::order_column, static_cast<std::int64_t>(order)};
}

base::Selection OrderState::select_movements(EntryNumber after, std::size_t limit, ItemId item) {
    return {movements_table,
            static_cast<std::int64_t>(after) * Movement::per_entry + (Movement::per_entry - 1), limit,
            Movement::item_column, static_cast<std::int64_t>(item)};
}

StoredEntry OrderState::entry_of(const base::Row& row) {
    const base::Table table{"journal", record::columns_of<EntryRow>};
    record::RowReader in(table, row);
    const auto stored = in.record<EntryRow>();
    auto details = record::parse_json<EntryDetails>(stored.details, record::Source::own);
    if (!details.value || std::cmp_greater(details.value->stock.size(), EntryDetails::stock_max))
        in.reject("is not in its format");
    return {{std::move(*details.value), stored.number, stored.at, std::string(stored.type), stored.order},
            stored.hash};
}

EntryNumber OrderState::entry_of_movement(const base::Row& row) {
    return EntryNumber{static_cast<std::uint64_t>(std::get<std::int64_t>(row.front()) / Movement::per_entry)};
}

Order OrderState::order_of(const base::Row& row) {
    return record::RowReader({"orders", record::columns_of<SaleRow>}, row).record<SaleRow>().order();
}

} // namespace bookstore::shop
