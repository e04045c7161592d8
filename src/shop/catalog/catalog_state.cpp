#include <bookstore/shop/catalog_state.hpp>

#include <algorithm>
#include <map>
#include <unordered_set>
#include <utility>

#include <bookstore/platform/record/codec.hpp>

#include "shop/catalog/catalog.hpp"

namespace bookstore::shop {

CatalogState::CatalogState(InventoryObserver* observer) : impl_(std::make_unique<Catalog>(observer)) {}
CatalogState::~CatalogState() = default;

std::string CatalogState::apply(std::string_view command) {
    const auto decoded = decode_catalog_command(command);
    if (!decoded) throw base::UnknownCommand(command);
    return encode(apply(*decoded));
}

void CatalogState::apply_without_result(std::string_view command) {
    const auto decoded = decode_catalog_command(command);
    if (!decoded) throw base::UnknownCommand(command);
    apply(*decoded);
}

CatalogOutcome CatalogState::apply(const CatalogCommand& command) {
    return apply_command(*impl_, command);
}

std::optional<std::uint64_t> CatalogState::feature_level_of(std::string_view command) const {
    return level_of_catalog_command(command);
}

std::shared_ptr<void> CatalogState::clear() {
    struct OldContents {
        std::unique_ptr<Catalog> state;
        std::shared_ptr<void> of_observer;
    };
    InventoryObserver* observer = impl_->inventory.observer();
    auto old = std::make_shared<OldContents>();
    old->state = std::exchange(impl_, std::make_unique<Catalog>(observer));
    if (observer != nullptr) old->of_observer = observer->inventory_cleared();
    return old;
}

std::span<const base::Table> CatalogState::tables() const {
    static const std::vector<base::Table> layouts = record::layouts_of(contents());
    return layouts;
}

const record::Tables& CatalogState::contents() const {
    return impl_->tables;
}

// ---- Queries ----

bool CatalogState::open() const {
    return impl_->is_open();
}

std::uint64_t CatalogState::next_part() const {
    return impl_->shop.parts;
}

std::size_t CatalogState::size() const {
    return impl_->inventory.size();
}

const StoredBook* CatalogState::find(ItemId item) const {
    return impl_->inventory.find(item);
}

std::vector<const StoredBook*> CatalogState::with_isbn(std::string_view isbn) const {
    return impl_->inventory.with_isbn(isbn);
}

const StoredBook* CatalogState::with_sku(std::string_view sku) const {
    return impl_->inventory.with_sku(sku);
}

std::vector<const StoredBook*> CatalogState::variants_of(const StoredBook& book) const {
    return impl_->inventory.variants_of(book.book());
}

std::size_t CatalogState::listed_count() const {
    return impl_->inventory.listed_count();
}

std::vector<ItemId> CatalogState::listed_ids(std::size_t skipped, std::size_t limit) const {
    return impl_->inventory.listed_ids(skipped, limit);
}

base::Selection CatalogState::select_description(const StoredBook& book) {
    const auto key = static_cast<std::int64_t>(book.description_key);
    return {.table = descriptions_table, .after = key - 1, .limit = 1, .keys = {key}};
}

CatalogOutcome CatalogState::preview(const ImportBooks& import) const {
    return shop::preview(*impl_, import);
}

CatalogOutcome CatalogState::preview(const ImportGiftCards& import) const {
    return shop::preview(*impl_, import);
}

std::vector<ImportRecord> CatalogState::imports() const {
    auto rows = impl_->imports.rows() | std::views::reverse;
    return {rows.begin(), rows.end()};
}

std::vector<const StoredBook*> CatalogState::unlisted(ItemId after, std::size_t limit) const {
    return impl_->inventory.unlisted(after, limit);
}

std::vector<const StoredBook*> CatalogState::all(ItemId after, std::size_t limit) const {
    return impl_->inventory.all(after, limit);
}

std::uint64_t CatalogState::last_change() const {
    return impl_->shop.changes;
}

std::int64_t CatalogState::sold(ItemId item) const {
    const StoredBook* book = impl_->inventory.find(item);
    return book == nullptr ? 0 : book->sold;
}

std::vector<const StoredBook*> CatalogState::page(std::optional<std::string_view> topic, ItemId after,
                                                  std::size_t limit) const {
    return impl_->inventory.page(topic, after, limit);
}

std::vector<std::string_view> CatalogState::topics(std::string_view after, std::size_t limit) const {
    return impl_->inventory.topics(after, limit);
}

std::vector<Order> CatalogState::unconfirmed(OrderNumber until, std::size_t limit) const {
    std::vector<Order> found;
    for (const SaleRow& sale : impl_->sales.unconfirmed().rows()) {
        if (sale.number > until || found.size() == limit) break;
        found.push_back(sale.order());
    }
    return found;
}

std::size_t CatalogState::unconfirmed_count() const {
    return impl_->sales.unconfirmed().size() + impl_->journal.waiting_count();
}

OrderNumber CatalogState::first_unconfirmed() const {
    return impl_->sales.unconfirmed().empty() ? OrderNumber{} : impl_->sales.unconfirmed().front().number;
}

OrderNumber CatalogState::last_order() const {
    return impl_->shop.orders;
}

bool CatalogState::waits_for_order_number() const {
    return impl_->is_waiting();
}

bool CatalogState::may_be_outdated() const {
    return impl_->may_be_outdated();
}

CatalogOutcome CatalogState::quote(const std::vector<Line>& lines, const Tariff& tariff,
                                   const Waits& waits) const {
    return quote_checkout(lines, {.method = "", .delivery = "", .tariff = tariff, .waits = waits});
}

CatalogOutcome CatalogState::quote_checkout(const std::vector<Line>& lines,
                                            const NewCheckout& checkout) const {
    if (!impl_->is_open() || impl_->may_be_outdated()) return NotReady{};
    return shop::preview(*impl_, lines, checkout);
}

CatalogOutcome CatalogState::quote(const SellAtCounter& sale) const {
    return shop::preview(*impl_, sale);
}

std::vector<const StoredBook*> CatalogState::awaited(ItemId after, std::size_t limit) const {
    std::vector<const StoredBook*> books;
    const auto& queues = impl_->holdings.queues();
    for (auto one = queues.upper_bound(after); one != queues.end() && books.size() < limit; ++one)
        if (const StoredBook* book = find(one->first)) books.push_back(book);
    for (const ShortBook& row :
         impl_->shortfalls.rows_from(ItemId{number(after) + 1}) | std::views::take(std::min(limit, size())))
        if (const StoredBook* book = find(row.id); book != nullptr && !queues.contains(row.id))
            books.push_back(book);
    std::ranges::sort(books, {}, &StoredBook::id);
    books.resize(std::min(books.size(), limit));
    return books;
}

bool CatalogState::needs_serving(const StoredBook& book) const {
    return shop::needs_serving(*impl_, book.id);
}

std::vector<ItemId> CatalogState::ordered_items(ItemId after, std::size_t limit) const {
    return impl_->holdings.ordered_items(after, limit);
}

bool CatalogState::has_outdated_embargo(ItemId item, ShopDay day) const {
    return outdated_embargo(*impl_, item, day).has_value();
}

const Reservation* CatalogState::find_reservation(EntryNumber id) const {
    return impl_->holdings.reservation(id);
}

const Reservation* CatalogState::find_reservation(std::string_view key) const {
    return impl_->holdings.reservation(key);
}

OrderNumber CatalogState::order_of_reservation(std::string_view key) const {
    return impl_->order_of_reservation(key);
}

bool CatalogState::needs_only_customer(const Reserve& command) const {
    return shop::needs_only_customer(*impl_, command);
}

std::vector<Reservation> CatalogState::payable(EntryNumber after, std::size_t limit) const {
    return impl_->holdings.payable(after, limit);
}

std::vector<StrayPayment> CatalogState::stray_payments(EntryNumber after, std::size_t limit) const {
    return impl_->holdings.payments(after, limit);
}

std::vector<CatalogCommand> CatalogState::expiries(base::WallTime now, std::size_t limit) const {
    return impl_->is_waiting() ? std::vector<CatalogCommand>() : impl_->holdings.expiries(now, limit);
}

std::optional<CardStatus> CatalogState::find_card(const CardCode& code) const {
    const GiftCard* card = shop::find_card(*impl_, code);
    if (card == nullptr) return std::nullopt;
    return CardStatus{*card, is_card_held(*impl_, card->card)};
}

bool CatalogState::holds_cards() const {
    return impl_->shop.cards_held != EntryNumber{};
}

std::vector<CardStatus> CatalogState::gift_cards(CardNumber after, std::string_view last4,
                                                 std::size_t limit) const {
    std::vector<CardStatus> found;
    for (const GiftCard& card : impl_->gift_cards.rows_from(CardNumber{number(after) + 1})) {
        if (found.size() == limit) break;
        if (last4.empty() || card.last4 == last4) found.push_back({card, is_card_held(*impl_, card.card)});
    }
    return found;
}

std::int64_t CatalogState::outstanding() const {
    return impl_->card_balances;
}

const Settings* CatalogState::settings() const {
    return impl_->settings();
}

Staff CatalogState::staff() const {
    return impl_->staff();
}

std::vector<const OwnerPage*> CatalogState::owner_pages() const {
    return shop::owner_pages(*impl_);
}

const OwnerPage* CatalogState::owner_page(std::string_view name) const {
    return find_owner_page(*impl_, name);
}

ShopId CatalogState::shop_id() const {
    return {impl_->shop.shop_id, impl_->shop.shop_id_after};
}

NoteTime CatalogState::time_note() const {
    return {base::WallTime{impl_->shop.noted_ms}, impl_->shop.pause_seconds, impl_->shop.noted_restore};
}

JournalStatus CatalogState::journal() const {
    const ShopRow& shop = impl_->shop;
    return {shop.journal, shop.opening != ItemId{}, impl_->journal.confirmed(), impl_->journal.head(),
            shop.restored};
}

std::size_t CatalogState::journal_bytes() const {
    return impl_->journal.waiting_bytes();
}

JournalPage CatalogState::waiting_entries(EntryNumber after) const {
    return entries_after(after, {});
}

JournalPage CatalogState::entries_after(EntryNumber after, const std::vector<base::Row>& stored) const {
    return impl_->journal.entries_after(after, stored);
}

bool CatalogState::keeps_entries() const {
    return impl_->shop.forgotten < impl_->shop.confirmed;
}

std::size_t CatalogState::outcome_count() const {
    return impl_->sales.count() + impl_->outcomes.count();
}

std::uint64_t CatalogState::last_outcome() const {
    return impl_->shop.outcomes;
}

std::uint64_t CatalogState::memory_max() const {
    return impl_->shop.memory_max();
}

std::uint64_t CatalogState::sales_bytes() const {
    return impl_->sales.bytes();
}

std::optional<KeyAge> CatalogState::key_age() const {
    const ShopRow& shop = impl_->shop;
    if (!shop.age_seconds) return std::nullopt;
    return KeyAge{shop.age_sales.value_or(OrderNumber{}), shop.age_outcomes.value_or(0), *shop.age_seconds,
                  shop.age_entries};
}

bool CatalogState::hashes_keys() const {
    return impl_->shop.hash_keys;
}

bool CatalogState::matches_quoted_keys() const {
    return impl_->shop.quoted_keys;
}

bool CatalogState::counts_invoices_by_year() const {
    return impl_->shop.invoices_by_year;
}

bool CatalogState::has_invoices() const {
    const auto& counts = impl_->invoice_counts;
    return impl_->shop.invoice_count > 0 ||
           (!counts.empty() && counts.front().year < InvoiceCount::test_offset);
}

std::uint64_t CatalogState::rules_level() const {
    return impl_->rules_level();
}

std::vector<LimitUse> CatalogState::limits(const Settings& in_force) const {
    using Kind = RememberedOutcomes::Kind;
    const Holdings& held = impl_->holdings;
    const auto quota = [&](std::string_view name, std::string_view payment, auto used, auto max) {
        const bool is_offered = std::ranges::count(in_force.payments, payment) > 0;
        return LimitUse{name, static_cast<std::uint64_t>(used),
                        is_offered ? static_cast<std::uint64_t>(max) : 0};
    };
    return {quota("unpaid_orders", payment_method::later, held.unpaid_orders().all, in_force.unpaid_max),
            quota("open_checkouts", payment_method::stripe, held.open_checkouts().all, in_force.open_max),
            {"held_orders", static_cast<std::uint64_t>(held.needed_bytes()), held.bytes_max()},
            {"purchase_keys", sales_bytes(), memory_max()},
            {"refusal_keys", impl_->outcomes.bytes(Kind::refusal), impl_->refusals_bytes_max()},
            {"change_keys", impl_->outcomes.bytes(Kind::change), impl_->changes_bytes_max()},
            {"journal_backlog", journal_bytes(), journal_bytes_max}};
}

bool CatalogState::crowded_by_refusals() const {
    return impl_->outcomes.bytes(RememberedOutcomes::Kind::refusal) > impl_->refusals_bytes_max() / 2;
}

ForgetKeys CatalogState::forgettable(const ForgetKeys& until, std::size_t limit) const {
    const EntryNumber entries = std::min(until.entries, impl_->shop.confirmed);
    return {impl_->sales.forgettable(until.sales, limit),
            impl_->outcomes.forgettable(RememberedOutcomes::Kind::refusal, until.refusals, limit),
            impl_->outcomes.forgettable(RememberedOutcomes::Kind::change, until.changes, limit),
            entries > impl_->shop.forgotten ? entries : EntryNumber{}};
}

void CatalogState::check_tables() const {
    impl_->inventory.check_invariants();
    impl_->sales.check_invariants();
    impl_->outcomes.check_invariants();
    std::int64_t balances = 0;
    for (const GiftCard& card : impl_->gift_cards.rows())
        balances += card.balance;
    INVARIANT(balances == outstanding());
    INVARIANT(digest() == recompute_digest());
}

void CatalogState::check_invariants() const {
    check_tables();
    // Confirmed sales count only in the inventory.
    std::map<ItemId, std::int64_t> copies;
    for (const SaleRow& sale : impl_->sales.unconfirmed().rows()) {
        INVARIANT(impl_->sales.find(sale.key) == sale.number);
        for (const Order order = sale.order(); const SoldLine& line : order.lines)
            copies[line.item] += line.quantity;
    }
    for (const auto& [item, unconfirmed] : copies)
        INVARIANT(find(item) != nullptr && unconfirmed <= sold(item));
    std::unordered_set<std::uint64_t> change_numbers;
    for (const StoredBook* book : all({}, size())) {
        INVARIANT(change_numbers.insert(book->change_number).second);
        INVARIANT(book->waiting == impl_->holdings.queue(book->id).copies);
    }
}

} // namespace bookstore::shop
