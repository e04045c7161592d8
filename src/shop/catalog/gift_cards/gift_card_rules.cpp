// The balances of gift cards, and their payments and refunds in orders (docs/use/gift-cards.md).

#include "shop/catalog/orders/order_decision.hpp"

namespace bookstore::shop {
namespace {

void erase_card(Catalog& catalog, CardNumber card) {
    if (catalog.gift_cards.find(card) == nullptr) return;
    const StoredCard erased = catalog.gift_cards.erase(card);
    catalog.card_balances -= erased.balance;
    for (const std::string& hash : erased.hashes())
        catalog.cards_by_hash.erase({hash, card});
}

/// `keeps_code`: the card's present code stays known as a replaced one.
void put_card(Catalog& catalog, const GiftCard& card, bool keeps_code) {
    const StoredCard* known = catalog.gift_cards.find(card.card);
    StoredCard row = known != nullptr ? *known : StoredCard{card, card.hash, {}, catalog.shop.cards_held};
    if (keeps_code && row.hash != row.first_hash) row.replaced.push_back(row.hash);
    std::erase(row.replaced, card.hash);
    if (row.replaced.size() > StoredCard::replaced_max) row.replaced.erase(row.replaced.begin());
    static_cast<GiftCard&>(row) = card;

    erase_card(catalog, card.card);
    catalog.gift_cards.put(row);
    catalog.card_balances += row.balance;
    for (std::string& hash : row.hashes())
        catalog.cards_by_hash.emplace(std::move(hash), row.card);
}

/// Returns the range of `cards_by_hash` for the cards that have or once had this code.
auto cards_with(const Catalog& catalog, const CardCode& code) {
    return std::ranges::subrange(catalog.cards_by_hash.lower_bound({code.hash, CardNumber{}}),
                                 catalog.cards_by_hash.upper_bound({code.hash, CardNumber{UINT64_MAX}}));
}

/// Whether a code that is not in use must not be given to a card. That applies to a replaced code, whose
/// former holder could spend the money, and to a book's code, which anyone could scan.
bool is_unfit(const Catalog& catalog, const CardCode& code) {
    return catalog.rules_level() >= 15 && (code.finds_book || !cards_with(catalog, code).empty());
}

/// Ignores an unknown card: after a recovery, an entry may name a card that this catalog lacks.
void set_balance(Catalog& catalog, CardNumber card, std::int64_t balance) {
    if (catalog.gift_cards.find(card) == nullptr) return;
    catalog.gift_cards.change(card, [&](GiftCard& row) {
        catalog.card_balances -= std::exchange(row.balance, std::max<std::int64_t>(balance, 0));
        catalog.card_balances += row.balance;
    });
}

/// Completes `entry` for a card that exists.
std::optional<CatalogOutcome> describe_card_change(const Catalog& catalog, const ChangeGiftCard& command,
                                                   Entry& entry) {
    const GiftCard* card = catalog.gift_cards.find(command.card);
    if (card == nullptr) return Refused{Reason::unknown_card};
    if (!command.method.empty() && !takes_method(catalog, command.method)) return Refused{Reason::method_off};
    if (auto refusal = refuse_taking(catalog, card->card, -command.amount, command.terms.confirmed))
        return refusal;
    if (!command.code.empty() && is_unfit(catalog, command.code)) return Refused{Reason::card_code};
    if (command.amount > 0 && card->balance + command.amount > amount_max) return Refused{Reason::card_full};
    entry.type = command.method.empty() ? entry_type::gift_card_corrected : entry_type::gift_card_paid_out;
    CardChange& change = entry.gift_cards.emplace({{movement_of(catalog, card->card, command.amount)}});
    if (!command.method.empty()) change.payments = {{-command.amount, command.method}};
    if (command.code.empty()) return std::nullopt;
    // The card keeps its number, so that later refunds do not go to the lost code.
    entry.type = entry_type::gift_card_replaced;
    change.former_hash = card->hash;
    change.former_last4 = card->last4;
    change.movements.front().hash = command.code.hash;
    change.movements.front().last4 = command.code.last4;
    return std::nullopt;
}

CardResult plan_card(const Catalog& catalog, const ImportedCard& given, bool update) {
    const auto known = cards_with(catalog, given.code);
    if (known.empty())
        return {std::string(given.balance == 0      ? card_result::empty
                            : given.code.finds_book ? card_result::unfit
                                                    : import_result::added)};

    const GiftCard* present = find_card(catalog, given.code);
    const StoredCard& card =
        *catalog.gift_cards.find(present != nullptr ? present->card : known.front().second);
    const auto result = [&](std::string_view word) {
        return CardResult{std::string(word), card.card, card.balance};
    };
    if (given.balance == card.imported.value_or(card.balance)) return result(import_result::same);
    // A held card may have been used in entries that a restore has lost.
    if (!card.imported || card.used || is_card_held(catalog, card.card)) return result(card_result::used);
    return result(update ? import_result::updated : import_result::differs);
}

/// Records the imported balance if `imports` is set. Otherwise marks an imported card as used.
void note_import(Catalog& catalog, const CardMovement& moved, bool imports) {
    const StoredCard* card = catalog.gift_cards.find(moved.card);
    if (card == nullptr || catalog.rules_level() < 15 || (!imports && !card->imported)) return;
    catalog.gift_cards.change(moved.card, [&](StoredCard& row) {
        if (imports)
            row.imported = row.balance;
        else
            row.used = true;
    });
}

} // namespace

const GiftCard* find_card(const Catalog& catalog, const CardCode& code) {
    for (const auto& [hash, number] : cards_with(catalog, code))
        if (const GiftCard* card = catalog.gift_cards.find(number); card->hash == hash) return card;
    return nullptr;
}

std::optional<CatalogOutcome> refuse_debit(const Catalog& catalog, CardNumber card, std::int64_t amount) {
    const CardMovement now = movement_of(catalog, card, 0);
    if (now.balance >= amount || MUTANT("overdraws-gift-card")) return std::nullopt;
    return CardBalance{{card, "", now.last4, now.balance}};
}

bool is_card_held(const Catalog& catalog, CardNumber card) {
    const StoredCard* row = catalog.gift_cards.find(card);
    return row != nullptr && catalog.shop.cards_held != EntryNumber{} &&
           row->trusted != catalog.shop.cards_held;
}

std::optional<CatalogOutcome> refuse_taking(const Catalog& catalog, CardNumber card, std::int64_t amount,
                                            Questions confirmed) {
    if (auto refusal = refuse_debit(catalog, card, amount)) return refusal;
    NeedsConfirmation asked;
    if (amount > 0 && is_card_held(catalog, card)) asked.ask(Question::restored_card, confirmed);
    if (asked.questions.empty()) return std::nullopt;
    return asked;
}

std::optional<CatalogOutcome> refuse_credits(const Catalog& catalog, const std::vector<CardSale>& credits) {
    std::size_t count = catalog.gift_cards.size();
    for (const auto& [code, amount] : credits) {
        const GiftCard* card = find_card(catalog, code);
        if (card == nullptr && is_unfit(catalog, code)) return Refused{Reason::card_code};
        if (code.is_new == (card != nullptr))
            return Refused{card != nullptr ? Reason::card_exists : Reason::unknown_card};
        if (card == nullptr && ++count > GiftCard::count_max) return Refused{Reason::too_many_cards};
        if (amount > amount_max - (card == nullptr ? 0 : card->balance)) return Refused{Reason::card_full};
    }
    return std::nullopt;
}

CardMovement movement_of(const Catalog& catalog, CardNumber card, std::int64_t amount) {
    const GiftCard* known = catalog.gift_cards.find(card);
    const GiftCard before = known != nullptr ? *known : GiftCard{card};
    return {{card, "", before.last4, std::max<std::int64_t>(before.balance + amount, 0)}, amount};
}

CardChange change_for(const Catalog& catalog, const std::vector<CardSale>& credits) {
    std::uint64_t last = catalog.gift_cards.empty() ? 0 : number(catalog.gift_cards.back().card);
    CardChange change;
    for (const auto& [code, amount] : credits) {
        const GiftCard* card = find_card(catalog, code);
        change.movements.push_back(
            card != nullptr ? movement_of(catalog, card->card, amount)
                            : CardMovement{{CardNumber{++last}, code.hash, code.last4, amount}, amount});
    }
    return change;
}

CatalogOutcome change(Catalog& catalog, const ChangeGiftCard& command, Entry entry) {
    if (!decides_checkouts(catalog) || catalog.rules_level() < 14) return NotReady{};
    if (record::check(command)) return InvalidCommand{};
    if (command.releases_all) {
        if (catalog.shop.cards_held == EntryNumber{}) return MoneyBooked{};
        entry.type = entry_type::gift_cards_released;
        publish(catalog, entry);
        return outcome_of(catalog, entry);
    }
    if (command.opening ? !cards_with(catalog, command.code).empty()
                        : find_card(catalog, command.code) != nullptr)
        return Refused{Reason::card_exists};
    if (command.card != CardNumber{}) {
        if (auto refusal = describe_card_change(catalog, command, entry)) return std::move(*refusal);
    } else {
        const std::vector<CardSale> made{{command.code, command.amount}};
        if (auto refusal = refuse_credits(catalog, made)) return std::move(*refusal);
        entry.type = entry_type::gift_card_issued;
        entry.gift_cards.emplace(change_for(catalog, made)).opening = command.opening;
    }
    entry.reason = command.reason;
    publish(catalog, entry);
    return outcome_of(catalog, entry);
}

// ---- Imports ----

CatalogOutcome preview(const Catalog& catalog, const ImportGiftCards& import) {
    if (!decides_checkouts(catalog) || catalog.rules_level() < 15) return NotReady{};
    if (record::check(import)) return InvalidCommand{};

    CardsImported planned;
    for (const ImportedCard& card : import.cards)
        planned.results.push_back(plan_card(catalog, card, import.update));
    const auto added = std::ranges::count(planned.results, import_result::added, &CardResult::result);
    if (catalog.gift_cards.size() + static_cast<std::size_t>(added) > GiftCard::count_max)
        return Refused{Reason::too_many_cards};
    return planned;
}

CatalogOutcome change(Catalog& catalog, const ImportGiftCards& import, Entry entry) {
    CatalogOutcome outcome = preview(catalog, import);
    auto* planned = std::get_if<CardsImported>(&outcome);
    if (planned == nullptr) return outcome;

    std::vector<CardSale> added;
    CardChange updates;
    for (const auto& [given, result] : std::views::zip(import.cards, planned->results)) {
        if (result.result == import_result::added) added.push_back({given.code, given.balance});
        if (result.result == import_result::updated)
            updates.movements.push_back(movement_of(catalog, result.card, given.balance - result.balance));
    }
    CardChange additions = change_for(catalog, added);
    auto made = additions.movements.begin();
    for (CardResult& result : planned->results)
        if (result.result == import_result::added) result.card = made++->card;

    // These entries need no idempotency key: a catalog that takes them over recognises the cards by their
    // codes.
    entry.key.clear();
    entry.request = 0;
    const auto book = [&](std::string_view type, CardChange change) {
        if (change.movements.empty()) return;
        Entry opening = entry;
        opening.type = type;
        opening.gift_cards.emplace(std::move(change)).opening = true;
        publish(catalog, opening);
    };
    book(entry_type::gift_card_issued, std::move(additions));
    book(entry_type::gift_card_corrected, std::move(updates));
    return outcome;
}

// ---- Orders ----

void pay_new_order(Catalog& catalog, const Entry& placed, bool is_debited) {
    if (!placed.checkout || !placed.checkout->gift_card) return;
    Entry terms;
    terms.at = placed.at;
    if (auto held = catalog.holdings.order(placed.order))
        OrderDecision(catalog, std::move(held->state), std::move(terms), false)
            .pay_share(*placed.checkout->gift_card, is_debited);
}

void OrderDecision::pay_share(const CardShare& share, bool is_debited) {
    auto [made, booking] = payment_entry({.amount = share.amount,
                                          .method = std::string(money_method::gift_card),
                                          .card = share.card,
                                          .last4 = share.last4});
    if (is_debited) made.gift_cards.reset();
    commit(std::move(made), std::move(booking));
}

std::optional<CatalogOutcome> OrderDecision::take_card(const ChangeOrder& command, Payment& payment) {
    if (payment.method != money_method::gift_card) return std::nullopt;
    if (command.gift_card.empty()) return InvalidCommand{};
    if (catalog_.rules_level() < 14) return NotReady{};
    if (!by_totals_) return Refused{Reason::old_account};
    credited_ = command.gift_card;
    if (command.action != OrderAction::pay)
        return refuse_credits(catalog_, {{credited_, command.returned.refund}});
    const GiftCard* card = find_card(catalog_, command.gift_card);
    if (card == nullptr) return Refused{Reason::unknown_card};
    payment.card = card->card;
    payment.last4 = card->last4;
    return refuse_taking(catalog_, card->card, payment.amount.value_or(1), confirmed_);
}

void OrderDecision::move_card(Entry& made, CardNumber card, std::int64_t amount) const {
    if (card == CardNumber{}) return;
    // A gift card payment made online belongs to no till, and neither does its refund.
    const auto is_share = [&](const Payment& one) { return one.card == card && one.at == order_.at; };
    const bool was_online = !order_.at_counter && std::ranges::any_of(order_.payments, is_share);
    made.gift_cards = CardChange{.movements = {movement_of(catalog_, card, amount)},
                                 .unattended = !by_staff_ || was_online};
}

std::optional<CatalogOutcome> OrderDecision::refuse_removal(const std::vector<Refund>& refunds) const {
    // A step has at most one refund for each card, so each refund can be checked alone.
    for (const Refund& refund : refunds)
        if (refund.card != CardNumber{})
            if (auto refusal = refuse_taking(catalog_, refund.card, refund.amount, confirmed_))
                return refusal;
    return std::nullopt;
}

// ---- Entries ----

void hold_cards(Catalog& catalog, base::WallTime at) {
    if (catalog.rules_level() < 15 || catalog.gift_cards.empty()) return;
    Entry entry;
    entry.number = coming_number(catalog, entry);
    entry.at = at;
    entry.type = entry_type::gift_cards_held;
    publish(catalog, entry);
}

void enact_cards(Catalog& catalog, const Entry& entry) {
    if (entry.type == entry_type::gift_cards_held) catalog.shop.cards_held = entry.number;
    if (entry.type == entry_type::gift_cards_released) catalog.shop.cards_held = {};
    if (!entry.gift_cards) return;

    for (const CardMovement& moved : entry.gift_cards->movements) {
        if (moved.hash.empty())
            set_balance(catalog, moved.card, moved.balance);
        else
            put_card(catalog, moved, catalog.rules_level() >= 15);
        if (entry.type != entry_type::gift_card_opened)
            note_import(catalog, moved, entry.gift_cards->opening);
        // A held card is debited only after the staff has confirmed the debit, so a debit releases the card.
        if (moved.amount < 0 && is_card_held(catalog, moved.card))
            catalog.gift_cards.change(moved.card,
                                      [&](StoredCard& row) { row.trusted = catalog.shop.cards_held; });
    }
}

void undo_cards(Catalog& catalog, const Entry& entry) {
    if (!entry.gift_cards || entry.type == entry_type::gift_card_opened) return;
    const CardChange& change = *entry.gift_cards;
    for (const CardMovement& moved : change.movements) {
        if (moved.hash.empty())
            set_balance(catalog, moved.card, moved.balance - moved.amount);
        else if (change.former_hash.empty())
            erase_card(catalog, moved.card);
        else
            put_card(catalog, {moved.card, change.former_hash, change.former_last4, moved.balance}, false);
        if (change.opening) note_import(catalog, moved, true);
    }
}

void restate_cards(Catalog& catalog, base::WallTime at) {
    CardChange page{.opening = true};
    for (const GiftCard& card : catalog.gift_cards.rows()) {
        page.movements.push_back({card});
        if (std::ssize(page.movements) < CardChange::movements_max && &card != &catalog.gift_cards.back())
            continue;
        Entry entry;
        entry.at = at;
        entry.type = entry_type::gift_card_opened;
        entry.gift_cards = std::exchange(page, {.opening = true});
        catalog.journal.append(entry);
    }
}

} // namespace bookstore::shop
