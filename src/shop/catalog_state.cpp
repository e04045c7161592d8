#include <bookstore/shop/catalog_state.hpp>

#include <algorithm>
#include <limits>
#include <set>
#include <stdexcept>
#include <utility>

#include <bookstore/base/error.hpp>
#include <bookstore/base/mutant.hpp>
#include <bookstore/shop/quoted_key.hpp>

#include "shop/inventory.hpp"
#include "shop/remembered_outcomes.hpp"
#include "shop/rows.hpp"
#include "shop/sales.hpp"

namespace bookstore::shop {
namespace {

// Rows of the table `shop`.
constexpr std::string_view parts_name = "parts";
constexpr std::string_view open_name = "open";
constexpr std::string_view orders_name = "orders";
constexpr std::string_view outcomes_name = "outcomes";
constexpr std::string_view changes_name = "changes";
constexpr std::string_view memory_name = "memory";
constexpr std::string_view hash_keys_name = "hash_keys";
constexpr std::string_view quoted_keys_name = "quoted_keys";
constexpr std::string_view age_sales_name = "age_sales";
constexpr std::string_view age_outcomes_name = "age_outcomes";
constexpr std::string_view age_seconds_name = "age_seconds";

constexpr std::uint64_t memory_default = 1u << 30;
constexpr std::uint64_t refusals_part = 16; ///< of the limit
constexpr std::uint64_t changes_part = 8;
constexpr std::uint64_t age_seconds_max = 1ull << 32; ///< 136 years; fits into a base::Duration

bool is_valid_with_id(const Book& book) {
    return number(book.id) >= 1 && number(book.id) <= item_number_max && !problem_with(book);
}

bool is_amount(std::int64_t amount) {
    return amount >= 0 && amount <= amount_max;
}

/// `refusal` lists items of `lines` in the same order.
std::vector<RefusedLine> refused_lines(const std::vector<Line>& lines, const OutOfStock& refusal) {
    std::vector<RefusedLine> refused;
    auto shortage = refusal.items.begin();
    for (const Line& line : lines) {
        refused.push_back({line});
        if (shortage != refusal.items.end() && shortage->item == line.item)
            refused.back().left = shortage++->stock;
    }
    return refused;
}

std::vector<RefusedLine> refused_lines(const std::vector<Line>& lines, const UnknownItem& unknown) {
    std::vector<RefusedLine> refused;
    for (const Line& line : lines)
        refused.push_back({line, std::nullopt, line.item == unknown.item});
    return refused;
}

std::vector<RefusedLine> refused_lines(const std::vector<Line>& /*lines*/, const TotalChanged& changed) {
    std::vector<RefusedLine> refused;
    for (const SoldLine& line : changed.lines)
        refused.push_back({{line.item, line.quantity}, std::nullopt, false, line.cost});
    return refused;
}

} // namespace

struct CatalogState::Impl {
    using Kind = RememberedOutcomes::Kind;
    using ExpectedTotal = std::optional<std::int64_t>;

    explicit Impl(InventoryObserver* observer) : inventory(observer) {}

    CatalogOutcome apply(const LoadCatalog& load);
    CatalogOutcome apply(const Sell& sell, ExpectedTotal total = {});
    CatalogOutcome apply(const SellAtTotal& sale) { return apply(sale.sell, sale.total); }
    CatalogOutcome apply(const Update& update);
    CatalogOutcome apply(const AddBook& add);
    CatalogOutcome apply(const ConfirmSales& confirm);
    CatalogOutcome apply(const ForgetKeys& forget);
    CatalogOutcome apply(const KeyAge& age);
    CatalogOutcome apply(const HashKeys& hash);
    CatalogOutcome apply(const MatchQuotedKeys& match);
    CatalogOutcome apply(const LimitMemory& limit);
    CatalogOutcome apply(const RenumberChanges& renumber);
    CatalogOutcome apply(const ContinueOrders& orders);

    std::optional<std::string> remembered_form(const std::string& key) const;
    CatalogOutcome sell_new(const Sell& sell, ExpectedTotal total);
    CatalogOutcome sell_again(const Sell& sell, ExpectedTotal total, OrderNumber number);
    CatalogOutcome refuse(const Sell& sell, const auto& refusal);
    CatalogOutcome change_once(const ChangeTerms& terms, std::uint64_t request, auto make_change);
    CatalogOutcome update_book(const Update& update);
    CatalogOutcome add_book(Book book);
    CatalogOutcome with_titles(CatalogOutcome outcome) const;

    std::uint64_t limit() const { return memory_max == 0 ? memory_default : memory_max; }
    void load_shop_row(const base::Row& row);
    void visit_shop_rows(auto visit) const;
    std::uint64_t shop_digest() const;

    Inventory inventory;
    Sales sales;
    RememberedOutcomes outcomes;
    std::optional<KeyAge> key_age;
    std::uint64_t parts = 0; ///< loaded parts of the first catalogue
    bool open = false;
    bool waiting = false;         ///< open, but waits for ContinueOrders
    bool quoted_keys = false;     ///< MatchQuotedKeys was applied
    std::uint64_t memory_max = 0; ///< 0: never set
    bool shop_changed = false;    ///< rows of the table `shop` changed since take_changes()
    base::RowHasher request_hasher;
};

// ---- Commands ----

CatalogOutcome CatalogState::Impl::apply(const LoadCatalog& load) {
    if (open || load.part != parts) return Done{};
    std::set<ItemId> ids;
    for (const Book& book : load.books) {
        const bool is_new = inventory.find(book.id) == nullptr && ids.insert(book.id).second;
        if (!is_new || !is_valid_with_id(book)) return InvalidCommand{};
    }
    for (const Book& book : load.books)
        inventory.add(book);
    ++parts;
    open = load.last;
    waiting = load.last && load.waits_for_order_number;
    shop_changed = true;
    return Done{};
}

/// The other form of `key`, if only that one is remembered.
std::optional<std::string> CatalogState::Impl::remembered_form(const std::string& key) const {
    if (!quoted_keys) return std::nullopt;
    const auto is_remembered = [this](std::string_view form) {
        return sales.find(form) || outcomes.find(form);
    };
    auto other = other_form(key);
    return other && is_remembered(*other) && !is_remembered(key) ? std::move(other) : std::nullopt;
}

CatalogOutcome CatalogState::Impl::apply(const Sell& sell, ExpectedTotal total) {
    if (!open || waiting) return NotReady{};
    if (!is_idempotency_key(sell.key) || problem_with(sell.lines)) return InvalidCommand{};
    const auto other = remembered_form(sell.key);
    const std::string& key = other ? *other : sell.key;
    // Sold would let the caller record the order under its own form of the key.
    if (const auto number = sales.find(key))
        return other ? AlreadySold{*number} : sell_again(sell, total, *number);
    auto remembered = outcomes.find(key);
    if (!remembered) return sell_new(sell, total);
    if (!same_lines(remembered->lines, sell.lines)) return KeyReused{};
    const auto* changed = std::get_if<TotalChanged>(&remembered->outcome);
    if (changed != nullptr && (!total || total == total_of(changed->lines))) return KeyReused{};
    // Another attempt may be as recent as this one, so keep the refusal as long as a new one.
    outcomes.renew_refusal(key);
    shop_changed = true;
    return with_titles(std::move(remembered->outcome));
}

CatalogOutcome CatalogState::Impl::sell_again(const Sell& sell, ExpectedTotal total, OrderNumber number) {
    if (MUTANT("takes-copies-again"))
        for (const Line& line : sell.lines)
            if (const Book* book = inventory.find(line.item); book != nullptr && book->stock >= line.quantity)
                inventory.sell(line.item, line.quantity);
    auto sale = sales.unconfirmed(number);
    if (!sale) return AlreadySold{number};
    if (sale->key != sell.key || !same_lines(lines_asked(sale->lines), sell.lines)) return KeyReused{};
    if (total && total != sale->total) return KeyReused{};
    return Sold{number, std::move(sale->lines), sale->total, sale->at};
}

CatalogOutcome CatalogState::Impl::sell_new(const Sell& sell, ExpectedTotal total) {
    OutOfStock refusal;
    Sold sold{{}, {}, 0, sell.at};
    sold.lines.reserve(sell.lines.size());
    for (const Line& line : sell.lines) {
        const Book* book = inventory.find(line.item);
        if (book == nullptr) return refuse(sell, UnknownItem{line.item});
        if (book->stock < line.quantity) refusal.items.push_back({line.item, book->stock});
        sold.lines.push_back({line.item, book->title, line.quantity, book->cost});
    }
    if (!refusal.items.empty()) return refuse(sell, refusal);
    sold.total = total_of(sold.lines);
    if (total && total != sold.total) return refuse(sell, TotalChanged{std::move(sold.lines)});
    if (sales.bytes() >= limit()) return MemoryFull{};
    for (const Line& line : sell.lines)
        inventory.sell(line.item, line.quantity);
    sold.number = sales.add(sell.key, sold);
    shop_changed = true;
    return sold;
}

CatalogOutcome CatalogState::Impl::refuse(const Sell& sell, const auto& refusal) {
    if (outcomes.bytes(Kind::refusal) >= limit() / refusals_part) return MemoryFull{};
    outcomes.add_refusal(sell.key, sell.at, refused_lines(sell.lines, refusal));
    shop_changed = true;
    return refusal;
}

/// Calls `make_change` unless the outcome for the key is remembered. `request` is a hash of the request.
CatalogOutcome CatalogState::Impl::change_once(const ChangeTerms& terms, std::uint64_t request,
                                               auto make_change) {
    if (!open) return NotReady{};
    if (terms.key.empty()) return make_change();
    if (!is_idempotency_key(terms.key)) return InvalidCommand{};
    const std::string key = remembered_form(terms.key).value_or(terms.key);
    if (sales.find(key)) return KeyReused{};
    if (auto remembered = outcomes.find(key)) {
        if (remembered->request != request) return KeyReused{};
        if (MUTANT("changes-again")) make_change();
        return with_titles(std::move(remembered->outcome));
    }
    if (outcomes.bytes(Kind::change) >= limit() / changes_part) return MemoryFull{};
    CatalogOutcome outcome = make_change();
    const bool decided =
        !std::holds_alternative<ConditionFailed>(outcome) && !std::holds_alternative<InvalidCommand>(outcome);
    if (decided) {
        outcomes.add_change(terms.key, terms.at, {request, outcome});
        shop_changed = true;
    }
    return outcome;
}

/// Remembered outcomes have no title and topic, because those never change.
CatalogOutcome CatalogState::Impl::with_titles(CatalogOutcome outcome) const {
    const auto complete = [this](Book& book) {
        const Book* current = inventory.find(book.id);
        INVARIANT(current != nullptr);
        book.title = current->title;
        book.topic = current->topic;
    };
    if (auto* updated = std::get_if<Updated>(&outcome)) complete(updated->book);
    if (auto* refused = std::get_if<UpdateRefused>(&outcome)) complete(refused->book);
    if (auto* changed = std::get_if<TotalChanged>(&outcome))
        for (SoldLine& line : changed->lines)
            if (const Book* book = inventory.find(line.item)) line.title = book->title;
    return outcome;
}

CatalogOutcome CatalogState::Impl::apply(const Update& update) {
    const std::uint64_t request = request_hasher(
        books_table, static_cast<std::int64_t>(number(update.item)), std::int64_t{update.delta.has_value()},
        update.delta.value_or(0), std::int64_t{update.cost.has_value()}, update.cost.value_or(0));
    return change_once(update.terms, request, [&] { return update_book(update); });
}

CatalogOutcome CatalogState::Impl::update_book(const Update& update) {
    const Book* book = inventory.find(update.item);
    if (book == nullptr) return UnknownItem{update.item};
    const auto& expected = update.terms.expected;
    if (expected && std::ranges::find(*expected, book->change_number) == expected->end())
        return ConditionFailed{book->change_number};
    const std::int64_t delta = update.delta.value_or(0);
    const std::int64_t cost = update.cost.value_or(book->cost);
    const bool delta_fits = delta >= -amount_max && delta <= amount_max; // the sum below cannot overflow
    if (!delta_fits || !is_amount(book->stock + delta) || !is_amount(cost)) return UpdateRefused{*book};
    if (update.delta || update.cost) {
        inventory.change(update.item, delta, cost);
        shop_changed = true;
    }
    return Updated{*book};
}

CatalogOutcome CatalogState::Impl::apply(const AddBook& add) {
    const Book& book = add.book;
    const std::uint64_t request = request_hasher(books_table, static_cast<std::int64_t>(number(book.id)),
                                                 book.title, book.topic, book.cost, book.stock);
    return change_once(add.terms, request, [&] { return add_book(book); });
}

CatalogOutcome CatalogState::Impl::add_book(Book book) {
    if (number(book.id) == 0) {
        const auto free = inventory.next_free();
        if (!free) return IdTaken{};
        book.id = *free;
    }
    if (!is_valid_with_id(book)) return InvalidCommand{};
    if (inventory.find(book.id) != nullptr) return IdTaken{};
    shop_changed = true;
    return Updated{inventory.add(std::move(book))};
}

CatalogOutcome CatalogState::Impl::apply(const ConfirmSales& confirm) {
    for (const OrderRange& range : confirm.recorded)
        if (range.first <= range.last) sales.confirm(range);
    return Done{};
}

CatalogOutcome CatalogState::Impl::apply(const ForgetKeys& forget) {
    sales.forget(forget.sales);
    outcomes.forget(Kind::refusal, forget.refusals);
    outcomes.forget(Kind::change, forget.changes);
    return Done{};
}

CatalogOutcome CatalogState::Impl::apply(const KeyAge& age) {
    if (age.sales > sales.last() || age.outcomes > outcomes.last() || age.seconds > age_seconds_max)
        return InvalidCommand{};
    key_age = age;
    shop_changed = true;
    return Done{};
}

CatalogOutcome CatalogState::Impl::apply(const HashKeys& /*hash*/) {
    outcomes.hash_keys();
    shop_changed = true;
    return Done{};
}

CatalogOutcome CatalogState::Impl::apply(const MatchQuotedKeys& /*match*/) {
    quoted_keys = shop_changed = true;
    return Done{};
}

CatalogOutcome CatalogState::Impl::apply(const LimitMemory& limit) {
    if (limit.bytes == 0 || limit.bytes > std::numeric_limits<std::int64_t>::max()) return InvalidCommand{};
    memory_max = limit.bytes;
    shop_changed = true;
    return Done{};
}

CatalogOutcome CatalogState::Impl::apply(const RenumberChanges& renumber) {
    if (renumber.next == 0 || renumber.next > change_number_max / 2) return InvalidCommand{}; // leaves room
    inventory.renumber_changes(renumber.last_known, renumber.next);
    waiting = open;
    shop_changed = true;
    return Done{};
}

CatalogOutcome CatalogState::Impl::apply(const ContinueOrders& orders) {
    if (orders.next <= sales.last() || orders.next > OrderNumber{order_number_max / 2})
        return InvalidCommand{};
    if (!std::exchange(waiting, false)) return Done{}; // repeated
    sales.skip_to(OrderNumber{number(orders.next) - 1});
    shop_changed = true;
    return Done{};
}

// ---- The table `shop` ----

void CatalogState::Impl::load_shop_row(const base::Row& row) {
    RowReader in(catalog_tables[shop_table], row);
    const std::string& name = in.text();
    const auto at_least = [&in](std::uint64_t min, std::uint64_t max) {
        const auto least = static_cast<std::int64_t>(std::max<std::uint64_t>(1, min));
        return static_cast<std::uint64_t>(in.integer(least, static_cast<std::int64_t>(max)));
    };
    const auto at_most = [&in](std::uint64_t max) {
        return static_cast<std::uint64_t>(in.integer(0, static_cast<std::int64_t>(max)));
    };
    const auto age = [this]() -> KeyAge& { return key_age ? *key_age : key_age.emplace(); };
    if (name == parts_name)
        parts = in.number();
    else if (name == open_name)
        waiting = in.integer(1, 2) == 2, open = true;
    else if (name == orders_name)
        sales.skip_to(OrderNumber{at_least(number(sales.last()), order_number_max)});
    else if (name == outcomes_name)
        outcomes.load_last(at_least(outcomes.last(), order_number_max));
    else if (name == changes_name)
        inventory.load_last_change(at_least(inventory.last_change(), change_number_max));
    else if (name == memory_name)
        memory_max = in.number();
    else if (name == hash_keys_name)
        in.integer(1, 1), outcomes.hash_keys();
    else if (name == quoted_keys_name)
        quoted_keys = in.integer(1, 1) == 1;
    else if (name == age_sales_name)
        age().sales = OrderNumber{at_most(order_number_max)};
    else if (name == age_outcomes_name)
        age().outcomes = at_most(order_number_max);
    else if (name == age_seconds_name)
        age().seconds = at_most(age_seconds_max);
    else
        in.reject("is unknown to this version");
}

void CatalogState::Impl::visit_shop_rows(auto visit) const {
    if (parts > 0) visit(parts_name, static_cast<std::int64_t>(parts));
    if (open) visit(open_name, std::int64_t{waiting ? 2 : 1});
    if (number(sales.last()) > 0) visit(orders_name, static_cast<std::int64_t>(number(sales.last())));
    if (outcomes.last() > 0) visit(outcomes_name, static_cast<std::int64_t>(outcomes.last()));
    if (inventory.last_change() > 0) visit(changes_name, static_cast<std::int64_t>(inventory.last_change()));
    if (memory_max != 0) visit(memory_name, static_cast<std::int64_t>(memory_max));
    if (outcomes.hashes_keys()) visit(hash_keys_name, std::int64_t{1});
    if (quoted_keys) visit(quoted_keys_name, std::int64_t{1});
    if (key_age) {
        visit(age_sales_name, static_cast<std::int64_t>(number(key_age->sales)));
        visit(age_outcomes_name, static_cast<std::int64_t>(key_age->outcomes));
        visit(age_seconds_name, static_cast<std::int64_t>(key_age->seconds));
    }
}

std::uint64_t CatalogState::Impl::shop_digest() const {
    base::RowHasher hasher;
    std::uint64_t sum = 0;
    visit_shop_rows(
        [&](std::string_view name, std::int64_t value) { sum += hasher(shop_table, name, value); });
    return sum;
}

// ---- StateMachine ----

CatalogState::CatalogState(InventoryObserver* observer) : impl_(std::make_unique<Impl>(observer)) {}
CatalogState::~CatalogState() = default;

std::string CatalogState::apply(std::string_view command) {
    const auto decoded = decode_catalog_command(command);
    return encode(decoded ? apply(*decoded) : CatalogOutcome{InvalidCommand{}});
}

void CatalogState::apply_without_result(std::string_view command) {
    const auto decoded = decode_catalog_command(command);
    if (decoded) apply(*decoded);
}

CatalogOutcome CatalogState::apply(const CatalogCommand& command) {
    return std::visit([this](const auto& specific) { return impl_->apply(specific); }, command);
}

base::RowChanges CatalogState::take_changes() {
    base::RowChanges changes;
    changes.reserve(changed_rows());
    impl_->inventory.take_changes(changes);
    impl_->sales.take_changes(changes);
    impl_->outcomes.take_changes(changes);
    if (std::exchange(impl_->shop_changed, false))
        impl_->visit_shop_rows(
            [&](std::string_view name, std::int64_t value) { changes.put(shop_table, name, value); });
    return changes;
}

std::size_t CatalogState::changed_rows() const {
    return impl_->inventory.changed_rows() + impl_->sales.changed_rows() + impl_->outcomes.changed_rows();
}

std::shared_ptr<void> CatalogState::clear() {
    struct OldContents {
        std::unique_ptr<Impl> state;
        std::shared_ptr<void> of_observer;
    };
    InventoryObserver* observer = impl_->inventory.observer();
    auto old = std::make_shared<OldContents>();
    old->state = std::exchange(impl_, std::make_unique<Impl>(observer));
    if (observer != nullptr) old->of_observer = observer->inventory_cleared();
    return old;
}

void CatalogState::load(std::uint8_t table, const base::Row& row) {
    switch (table) {
    case books_table:
        return impl_->inventory.load(row);
    case sales_table:
        return impl_->sales.load_sale(row);
    case sold_keys_table:
        return impl_->sales.load_key(row);
    case outcomes_table:
        return impl_->outcomes.load(row);
    case shop_table:
        return impl_->load_shop_row(row);
    default:
        throw std::runtime_error("the catalog has no table " + std::to_string(table));
    }
}

std::span<const base::Table> CatalogState::tables() const {
    return catalog_tables;
}

std::uint64_t CatalogState::digest() const {
    return impl_->inventory.digest() + impl_->sales.digest() + impl_->outcomes.digest() +
           impl_->shop_digest();
}

std::uint64_t CatalogState::recompute_digest() const {
    return impl_->inventory.recompute_digest() + impl_->sales.recompute_digest() +
           impl_->outcomes.recompute_digest() + impl_->shop_digest();
}

// ---- Queries ----

bool CatalogState::open() const {
    return impl_->open;
}

std::uint64_t CatalogState::next_part() const {
    return impl_->parts;
}

std::size_t CatalogState::size() const {
    return impl_->inventory.size();
}

const Book* CatalogState::find(ItemId item) const {
    return impl_->inventory.find(item);
}

std::uint64_t CatalogState::last_change() const {
    return impl_->inventory.last_change();
}

std::int64_t CatalogState::sold(ItemId item) const {
    return impl_->inventory.sold(item);
}

std::vector<const Book*> CatalogState::page(std::optional<std::string_view> topic, ItemId after,
                                            std::size_t limit) const {
    return impl_->inventory.page(topic, after, limit);
}

std::vector<std::string_view> CatalogState::topics(std::string_view after, std::size_t limit) const {
    return impl_->inventory.topics(after, limit);
}

std::vector<Order> CatalogState::unconfirmed(OrderNumber until, std::size_t limit) const {
    return impl_->sales.unconfirmed(until, limit);
}

std::size_t CatalogState::unconfirmed_count() const {
    return impl_->sales.unconfirmed_count();
}

OrderNumber CatalogState::first_unconfirmed() const {
    return impl_->sales.first_unconfirmed();
}

OrderNumber CatalogState::last_order() const {
    return impl_->sales.last();
}

bool CatalogState::waits_for_order_number() const {
    return impl_->waiting;
}

std::size_t CatalogState::outcome_count() const {
    return impl_->sales.count() + impl_->outcomes.count();
}

std::uint64_t CatalogState::last_outcome() const {
    return impl_->outcomes.last();
}

std::uint64_t CatalogState::memory_max() const {
    return impl_->limit();
}

std::uint64_t CatalogState::sales_bytes() const {
    return impl_->sales.bytes();
}

std::optional<KeyAge> CatalogState::key_age() const {
    return impl_->key_age;
}

bool CatalogState::hashes_keys() const {
    return impl_->outcomes.hashes_keys();
}

bool CatalogState::matches_quoted_keys() const {
    return impl_->quoted_keys;
}

bool CatalogState::crowded_by_refusals() const {
    return impl_->outcomes.bytes(Impl::Kind::refusal) > impl_->limit() / refusals_part / 2;
}

ForgetKeys CatalogState::forgettable(const ForgetKeys& until, std::size_t limit) const {
    return {impl_->sales.forgettable(until.sales, limit),
            impl_->outcomes.forgettable(Impl::Kind::refusal, until.refusals, limit),
            impl_->outcomes.forgettable(Impl::Kind::change, until.changes, limit)};
}

void CatalogState::check_invariants() const {
    impl_->inventory.check_invariants();
    // Confirmed sales count only in the inventory.
    for (const auto& [item, copies] : impl_->sales.check_invariants())
        INVARIANT(find(item) != nullptr && copies <= sold(item));
    impl_->outcomes.check_invariants();
    INVARIANT(digest() == recompute_digest());
}

} // namespace bookstore::shop
