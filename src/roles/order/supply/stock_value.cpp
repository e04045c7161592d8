// Follows the journal with the value of each book's copies, and with the margins of their sales.

#include "roles/order/supply/stock_value.hpp"

#include <bookstore/shop/ledger.hpp>

namespace bookstore::roles::order {
namespace {

using shop::EntryNumber;
using shop::ItemId;

Lot lot_of(const BookValue& book) {
    return {book.copies(), book.value};
}

/// The value per copy: the average of the book's copies, or its purchase price if it has none.
Lot usual_rate(const BookValue& book) {
    return book.copies() > 0 ? lot_of(book) : Lot{1, book.price.value_or(0)};
}

/// Adds `copies` and `value`, which may be negative.
void shift_value(BookValue& book, std::int64_t copies, std::int64_t value) {
    book.balance += copies;
    book.free = std::min(book.free, book.copies());
    const bool has_value = book.price && book.copies() > 0;
    book.value = has_value ? std::clamp<std::int64_t>(book.value + value, 0, value_max) : 0;
}

/// Adds or removes `copies` at the book's average value. Returns their absolute value.
std::int64_t move_at_average(BookValue& book, std::int64_t copies) {
    const std::int64_t value = usual_rate(book).worth(copies);
    shift_value(book, copies, value);
    return std::abs(value);
}

/// Attributes the changes of a book's value to kinds of stock movement. The book must outlive this object.
class Causes {
public:
    explicit Causes(const BookValue& book) : book_(book), explained_(book.value) {}

    void add(StockMovements::Kind kind, std::int64_t value) {
        movements.add(kind, value);
        explained_ += value;
    }
    /// Attributes to `kind` the part of the change that is not explained yet.
    void add_rest(StockMovements::Kind kind) { add(kind, book_.value - explained_); }

    StockMovements movements;

private:
    const BookValue& book_;
    std::int64_t explained_;
};

/// Calls `change` with the book and its Causes, and stores the result. Any change of value that remains
/// unexplained is booked as StockMovements::counted.
void change_value(LedgerTables& tables, ItemId item, base::WallTime at, const auto& change) {
    const BookValue before = find_value(tables, item);
    BookValue book = before;
    Causes causes(book);
    change(book, causes);
    causes.add_rest(&StockMovements::counted);

    const std::int64_t quarter =
        std::max(book.quarter, quarter_of(at)); // never go back: frontends' clocks differ
    if (StockMovements& sums = causes.movements; sums != StockMovements()) {
        sums.add(tables.find<StockMovements>("SELECT value FROM movements WHERE quarter = ?", quarter)
                     .value_or(StockMovements()));
        tables.sql("REPLACE INTO movements VALUES(?, ?)", quarter, sealed(sums)).run();
    }
    if (book == before) return;
    book.quarter = quarter;
    tables.sql("REPLACE INTO stock VALUES(?, ?, ?)", item, book.quarter, sealed(book)).run();
}

// ---- Deliveries ----

StockMovements::Kind kind_of(const DeliveredLot& lot) {
    return lot.is_bought ? &StockMovements::bought : &StockMovements::counted;
}

/// Applies an entry without an order to one of its books. References outlive it.
class StockStep {
public:
    StockStep(LedgerTables& tables, const shop::Entry& entry, ItemId item, BookValue& book, Causes& causes)
        : tables_(tables),
          entry_(entry),
          mark_(entry.import.value_or({})),
          item_(item),
          book_(book),
          causes_(causes) {}

    /// `copies` is the book's part of Entry::net_stock().
    void apply(std::int64_t copies) {
        if (entry_.type == shop::entry_type::stock_opened && entry_.book) return open(*entry_.book, copies);
        if (entry_.subject() == shop::Subject::reservation && entry_.order == shop::OrderNumber{}) {
            book_.reserved -= copies;
            return;
        }
        const bool revalues = entry_.purchase && entry_.purchase->revalues;
        if (revalues && entry_.import && book_.price) keep_value_for_undoing();
        if (entry_.book && entry_.book->purchase_price) set_price(*entry_.book->purchase_price);
        if (mark_.undoes != EntryNumber{}) return undo(copies);

        for (const shop::PurchasedCopies& line : entry_.purchased()) {
            if (line.item != item_) continue;
            if (!line.is_free()) set_price(line.price);
            deliver(line.quantity, line.price, line.line);
            copies -= line.quantity;
        }
        const bool is_sold = entry_.order != shop::OrderNumber{};
        const bool is_found = is_sold || (entry_.count && std::ranges::count(entry_.count->items, item_) > 0);
        if (is_found || copies == 0)
            move_at_average(book_, copies);
        else
            deliver(copies, entry_.type == shop::entry_type::book_added ? book_.price : std::nullopt);
        if (is_sold) causes_.add_rest(&StockMovements::sold);
        if (entry_.type == shop::entry_type::supplier_returned) causes_.add_rest(&StockMovements::sent_back);
        // If the entry also has a purchase line, the copies count as free and get no value.
        if (revalues) revalue(entry_.purchased().empty() ? 0 : book_.copies());
    }

private:
    using Lots = std::vector<DeliveredLot>;

    /// Values all copies at the book's purchase price, except for `free` copies, which get no value.
    void revalue(std::int64_t free) {
        causes_.add_rest(&StockMovements::counted);
        book_.free = free;
        book_.value = Lot{1, book_.price.value_or(0)}.worth(book_.copies() - free);
        book_.valued_by = entry_.number;
        causes_.add_rest(&StockMovements::revalued);
    }

    void set_price(std::int64_t price) {
        // The book's first price values its existing copies. Free copies stay free, unless this entry
        // corrects a delivery, which may be giving them their price.
        if (!std::exchange(book_.price, price)) revalue(mark_.replaces == EntryNumber{} ? book_.free : 0);
    }

    void keep_value_for_undoing() {
        store({.entry = entry_.number,
               .reason = {},
               .price = {},
               .rate = {1, entry_.book ? entry_.book->purchase_price.value_or(0) : 0},
               .before = lot_of(book_),
               .is_addition = true,
               .valued_by = book_.valued_by});
    }

    /// Applies stock.opened. If the book has changed during a gap in the journal, values it at its price.
    void open(const shop::Book& opened, std::int64_t copies) {
        copies += opened.reserved - std::exchange(book_.reserved, opened.reserved);
        move_at_average(book_, copies);
        if (!opened.purchase_price || (copies == 0 && opened.purchase_price == book_.price)) return;
        book_.price = opened.purchase_price;
        revalue(0);
    }

    Lots all_deliveries() const {
        Lots all;
        tables_.sql("SELECT value FROM deliveries WHERE item = ? ORDER BY entry", item_)
            .each([&](const auto& row) { all.push_back(unsealed<DeliveredLot>(row.text(0))); });
        return all;
    }

    void store(const DeliveredLot& lot) {
        const std::int64_t supplied = lot.is_addition ? 0 : lot.copies;
        tables_.sql("REPLACE INTO deliveries VALUES(?, ?, ?, ?)", item_, lot.entry, supplied, sealed(lot))
            .run();
    }

    void note_last_delivery() {
        const Lots last = last_deliveries(tables_, item_, 1);
        book_.last_delivery = last.empty() ? base::WallTime{} : last.front().at;
    }

    void deliver(std::int64_t copies, std::optional<std::int64_t> price,
                 std::optional<shop::LineTotal> line = {}) {
        const Lot stated = line ? Lot{line->copies, line->total} : Lot{1, price.value_or(0)};
        const bool corrects = mark_.replaces != EntryNumber{};
        if (line && line->total == 0 && !book_.price)
            book_.free = std::max<std::int64_t>(book_.free + copies, 0);
        Lots all = corrects ? all_deliveries() : Lots();
        if (const auto lot = std::ranges::find(all, mark_.replaces, &DeliveredLot::import);
            lot != all.end()) {
            if (line) return correct_lots(all, copies, price, stated);
            lot->former.push_back({entry_.number, lot->rate, lot->price});
            if (price) lot->price = price;
            return correct({lot, all.end()}, copies, price ? stated : lot->rate);
        }
        if (copies <= 0) return void(move_at_average(book_, copies));

        const bool is_addition = book_.price && !price && mark_.purpose != "delivery";
        // Stock from a catalogue import has no supplier's invoice, so it does not count as bought.
        const bool moves_in = entry_.import && mark_.purpose != "delivery";
        const DeliveredLot lot{entry_.number,
                               corrects ? mark_.replaces : mark_.id,
                               entry_.at,
                               entry_.reason,
                               copies,
                               price,
                               price ? stated : usual_rate(book_),
                               lot_of(book_),
                               is_addition,
                               !is_addition && !moves_in,
                               line.has_value()};
        // The table has one row per entry and book. A later line replaces an earlier one, unless it has a
        // line total and a smaller value.
        if (const auto other = find_delivery(tables_, item_, lot.entry);
            !other || !lot.has_total || other->value() <= lot.value())
            store(lot);
        if (!is_addition) book_.last_delivery = entry_.at;
        shift_value(book_, copies, lot.value());
        causes_.add_rest(kind_of(lot));
    }

    /// Distributes a corrected line's copies and total over all lots of this book in the corrected delivery.
    void correct_lots(Lots& all, std::int64_t copies, std::optional<std::int64_t> price, Lot line) {
        std::int64_t done = 0;
        for (auto lot = all.begin(); lot != all.end(); ++lot) {
            if (lot->import != mark_.replaces) continue;
            const std::int64_t change = std::max(copies, -lot->copies), after = lot->copies + change;
            const Lot share{after, line.worth(done + after) - line.worth(done)};
            lot->former.push_back({entry_.number, lot->rate, lot->price, change});
            lot->price = price;
            lot->has_total = true;
            correct({lot, all.end()}, change, after > 0 ? share : lot->rate);
            copies -= change;
            done += after;
        }
        move_at_average(book_, copies);
    }

    /// Adds `copies`, which may be negative, to the first of `lots`, and sets its rate. The whole change in
    /// the lot's cost is booked as the lot's kind of movement. The share of copies that have already left the
    /// shop is then offset as `revalued`, or as `counted` if the lot was not bought.
    void correct(std::span<DeliveredLot> lots, std::int64_t copies, Lot rate) {
        DeliveredLot& lot = lots.front();
        const std::int64_t invoice = lot.value();
        const Lot former = std::exchange(lot.rate, rate);
        lot.copies = std::max<std::int64_t>(lot.copies + copies, 0);
        store(lot);
        note_last_delivery();
        correct_value(lots, copies, former);
        causes_.add(kind_of(lot), lot.value() - invoice);
        causes_.add_rest(lot.is_bought ? &StockMovements::revalued : &StockMovements::counted);
    }

    /// Later sales have already removed a part of the lot's value, so the remaining copies are valued at no
    /// less than the lowest of their rates.
    void correct_value(std::span<const DeliveredLot> lots, std::int64_t copies, Lot former) {
        const DeliveredLot& lot = lots.front();
        const Lot rate = lot.rate;
        const bool stayed_free = book_.free > 0 && lot.has_total && former.value == 0;
        if (lot.entry < book_.valued_by && !stayed_free) return void(move_at_average(book_, copies));
        const std::int64_t staying = std::max<std::int64_t>(book_.balance + copies, 0);
        if (lot.entry == book_.valued_by && lots.size() == 1 && rate != former) // this lot priced all copies
            return shift_value(book_, copies, rate.worth(staying - book_.free) - book_.value);

        const std::int64_t own = std::min(lot.copies, staying);
        std::vector<std::int64_t> floors;
        if (lot.before.copies > 0) floors.push_back(lot.before.worth(staying));
        for (const DeliveredLot& later : lots)
            if (later.copies > 0) floors.push_back(later.rate.worth(staying));
        const std::int64_t least = floors.empty() ? rate.worth(staying) : std::ranges::min(floors);
        // Shares of a line total are rounded, so subtract two shares instead of valuing `copies` directly.
        const std::int64_t moved = lot.has_total
                                       ? former.worth(lot.copies) - former.worth(lot.copies - copies)
                                       : former.worth(copies);
        const std::int64_t change = moved + rate.worth(own) - former.worth(own);
        shift_value(book_, copies, std::max(change, std::min<std::int64_t>(least - book_.value, 0)));
    }

    /// Undoes an import's revaluation. The copies from before the import get their former value back, if they
    /// are still in stock.
    void undo_revaluation(const DeliveredLot& kept, std::int64_t copies) {
        shift_value(book_, copies, (copies < 0 ? kept.rate : usual_rate(book_)).worth(copies));
        causes_.add_rest(&StockMovements::counted);
        if (book_.valued_by != kept.entry) return;

        const std::int64_t staying = std::min(book_.copies(), kept.before.copies);
        shift_value(book_, 0, kept.before.worth(staying) - kept.rate.worth(staying));
        book_.valued_by = kept.valued_by.value_or(EntryNumber{});
        causes_.add_rest(&StockMovements::revalued);
    }

    void undo(std::int64_t copies) {
        Lots all = all_deliveries();
        const auto correction_of = [&](const DeliveredLot& lot) {
            return std::ranges::find(lot.former, mark_.undoes, &DeliveredLot::Former::correction);
        };
        const auto lot = std::ranges::find_if(all, [&](const DeliveredLot& one) {
            return one.entry == mark_.undoes || correction_of(one) != one.former.end();
        });
        if (lot == all.end()) {
            move_at_average(book_, copies);
        } else if (lot->valued_by) {
            return undo_revaluation(*lot, copies);
        } else if (lot->entry == mark_.undoes) {
            if (lot->has_total && lot->rate.value == 0 && !book_.price)
                book_.free = std::max<std::int64_t>(book_.free - lot->copies, 0);
            causes_.add(kind_of(*lot), -lot->value());
            lot->copies = 0;
            correct({lot, all.end()}, std::min<std::int64_t>(copies, 0), lot->rate);
            move_at_average(book_, std::max<std::int64_t>(copies, 0));
        } else {
            for (auto one = all.end(); one != lot;) {
                --one;
                const auto former = correction_of(*one);
                if (former == one->former.end()) continue;
                const std::int64_t change = one == lot ? copies : -former->copies;
                one->price = former->price;
                correct({one, all.end()}, change, former->rate);
                copies -= change;
            }
        }
        causes_.add_rest(&StockMovements::counted);

        // Remove the book's price if the undone import set it and no remaining delivery has a price.
        const auto has_price = [](const DeliveredLot& one) {
            return one.price && one.copies > 0 && (!one.has_total || one.rate.value > 0);
        };
        if (entry_.book && !entry_.book->purchase_price && book_.valued_by == mark_.undoes &&
            std::ranges::none_of(all, has_price)) {
            book_.price.reset();
            book_.value = 0;
            causes_.add_rest(&StockMovements::revalued);
        }
    }

    LedgerTables& tables_;
    const shop::Entry& entry_;
    const shop::ImportMark mark_;
    ItemId item_;
    BookValue& book_;
    Causes& causes_;
};

// ---- Orders ----

/// Copies that a staff action has removed from an open order without returning them to stock.
struct LostCopies {
    EntryNumber entry{};
    Lot lot;
    static constexpr auto fields() { return list(&LostCopies::entry, &LostCopies::lot); }
};

/// The copies of a book that have left the shop for one order, at the value with which they left.
struct Handover {
    Lot sold;                     ///< still includes returned copies that were not restocked
    std::vector<LostCopies> lost; ///< the latest losses of copies that had a value
    bool has_value = false;
    base::WallTime at{}, former_sale{}; ///< BookValue::last_sale after and before it
    std::vector<Lot> restockings;       ///< the book before and after each return that may be undone
    static constexpr auto fields() {
        using H = Handover;
        return list(&H::sold, &H::lost, &H::has_value, &H::at, &H::former_sale, &H::restockings);
    }
};

/// The change that a journal entry makes to one book of an order.
struct OrderedChange {
    std::int64_t in_shop = 0, reserved = 0; ///< copies
    std::int64_t sold = 0, sales = 0;       ///< copies with the customer, and their price without tax
    std::int64_t sold_after = 0;
    bool untracked = false;
};

bool is_handed_over(const shop::OrderView& order) {
    return order.status == shop::order_status::completed;
}

void add_order_lines(std::map<ItemId, OrderedChange>& changes, const shop::OrderView& order,
                     std::int64_t sign) {
    const bool handed_over = is_handed_over(order);
    const auto shares = handed_over ? shop::by_line(order, shop::Basis::charged) : std::vector<shop::Share>();
    for (std::size_t i = 0; i < order.lines.size(); ++i) {
        const shop::OrderLine& line = order.lines[i];
        OrderedChange& change = changes[line.item];
        change.untracked = line.untracked;
        if (order.is_open()) change.in_shop += sign * line.on_shelf();
        if (!handed_over) continue;
        change.sold += sign * line.left();
        change.sales += sign * (shares[i].gross - shares[i].tax);
        if (sign > 0) change.sold_after += line.left();
    }
}

std::map<ItemId, OrderedChange> ordered_changes(const shop::Entry& entry, const shop::OrderView& before,
                                                const shop::OrderView& after) {
    const bool places = entry.type == shop::entry_type::order_placed;
    std::map<ItemId, OrderedChange> changes;
    if (!places) add_order_lines(changes, before, -1);
    add_order_lines(changes, after, 1);
    if (places && entry.stock.empty() && entry.reservation != EntryNumber{})
        for (auto& [item, change] : changes) {
            change.reserved = -change.in_shop - change.sold;
            change.in_shop += change.reserved;
        }
    for (const auto& [item, delta] : entry.net_stock())
        changes[item].in_shop += delta;
    return changes;
}

/// Moves copies between the shop and `out`.
void exchange_copies(BookValue& book, Lot& out, std::int64_t copies, bool has_value) {
    if (copies < 0) return out.add({-copies, move_at_average(book, copies)});
    const Lot back = out.take(copies);
    if (has_value) shift_value(book, back.copies, back.value);
    move_at_average(book, has_value ? copies - back.copies : copies);
}

/// Books a loss of copies, or its undoing. An undo restores the value that the same loss removed.
void exchange_lost(BookValue& book, std::vector<LostCopies>& lost, const shop::Entry& entry,
                   std::int64_t copies) {
    const auto undone =
        std::ranges::find(lost, entry.undone ? entry.undone->entry : EntryNumber{}, &LostCopies::entry);
    Lot lot = copies > 0 && undone != lost.end() ? undone->lot : Lot();
    const bool had_value = book.has_value();
    exchange_copies(book, lot, copies, true);
    if (copies > 0 || !had_value) return;
    if (lost.size() == shop::StaffStep::count_max) lost.erase(lost.begin());
    lost.push_back({entry.number, lot});
}

/// The undoing of a return takes out the value that it brought, unless the book has changed since.
void exchange_sold(BookValue& book, Handover& handover, std::int64_t copies) {
    std::vector<Lot>& states = handover.restockings;
    const Lot now = lot_of(book);
    if (copies < 0 && !states.empty()) {
        const Lot after = states.back(), before = states[states.size() - 2];
        states.resize(states.size() - 2);
        if (now == after && now.copies + copies == before.copies) {
            handover.sold.add({-copies, now.value - before.value});
            return shift_value(book, copies, before.value - now.value);
        }
    }
    exchange_copies(book, handover.sold, copies, handover.has_value);
    if (copies <= 0) return;
    if (states.size() == 2 * shop::StaffStep::count_max) states.erase(states.begin(), states.begin() + 2);
    states.insert(states.end(), {now, lot_of(book)});
}

/// For an order that is handed over before the entry, after it, or both. Returns the change of the margin.
ValueFigures follow_sale(BookValue& book, Handover& handover, const OrderedChange& change, bool begins,
                         bool ends, base::WallTime at) {
    const std::int64_t cost_before = handover.sold.value;
    if (begins) handover.has_value = book.has_value(); // even with no copies: a fee may remain
    if (begins && change.sold > 0) {
        handover.former_sale = std::exchange(book.last_sale, std::max(book.last_sale, at));
        handover.at = book.last_sale;
    }
    exchange_sold(book, handover, change.in_shop);
    if (change.untracked && change.sold < 0) handover.sold.take(-change.sold);
    // Value the sold copies that did not leave the stock: untracked ones, and those a count has removed.
    if (const std::int64_t further = change.sold_after - handover.sold.copies; further > 0)
        handover.sold.add({further, usual_rate(book).worth(further)});
    if (ends) {
        handover.sold = {};
        handover.restockings.clear();
        if (change.sold < 0 && book.last_sale == handover.at) book.last_sale = handover.former_sale;
    }
    if (!handover.has_value) return {.copies_without_value = change.sold};
    return {change.sold, handover.sold.value - cost_before, change.sales};
}

void add_margin(LedgerTables& tables, base::WallTime at, ItemId item, bool test, ValueFigures figures) {
    if (figures == ValueFigures()) return;
    figures.add(
        tables
            .find<ValueFigures>("SELECT value FROM margins WHERE quarter = ? AND item = ? AND test = ?",
                                quarter_of(at), item, test)
            .value_or(ValueFigures()));
    tables.sql("REPLACE INTO margins VALUES(?, ?, ?, ?)", quarter_of(at), item, test, sealed(figures)).run();
}

} // namespace

BookValue find_value(LedgerTables& tables, ItemId item) {
    return tables
        .find<BookValue>("SELECT value FROM stock WHERE item = ? ORDER BY quarter DESC LIMIT 1", item)
        .value_or(BookValue());
}

void value_order(LedgerTables& tables, const shop::Entry& entry, const shop::OrderView& before,
                 const shop::OrderView& after) {
    const bool places = entry.type == shop::entry_type::order_placed;
    const bool was_sold = !places && is_handed_over(before), is_sold = is_handed_over(after);
    for (const auto& [key, value] : ordered_changes(entry, before, after)) {
        const ItemId item = key; // a lambda cannot capture a structured binding
        const OrderedChange& change = value;
        if (change.in_shop == 0 && change.reserved == 0 && change.sold == 0 && change.sales == 0) continue;
        ValueFigures margin{.copies_without_value = change.sold};
        const auto follow = [&](BookValue& book, Causes& causes) {
            constexpr auto select = "SELECT value FROM handovers WHERE number = ? AND item = ?";
            Handover handover =
                places ? Handover() : tables.find<Handover>(select, after.number, item).value_or(Handover());
            book.reserved += change.reserved;
            if (was_sold || is_sold)
                margin = follow_sale(book, handover, change, !was_sold, !is_sold, entry.at);
            else if (change.in_shop != 0)
                exchange_lost(book, handover.lost, entry, change.in_shop);
            else
                return;
            // Book the same cost of sales as the margin report, if it has one. Any remaining change is booked
            // as `counted`, which offsets what an earlier stock count has booked.
            if (handover.has_value && !change.untracked && (was_sold || is_sold))
                causes.add(&StockMovements::sold, -margin.value);
            else if (was_sold || is_sold)
                causes.add_rest(&StockMovements::sold);
            tables.sql("REPLACE INTO handovers VALUES(?, ?, ?)", after.number, item, sealed(handover)).run();
        };
        if (entry.number != EntryNumber{}) change_value(tables, item, entry.at, follow);
        add_margin(tables, entry.at, item, after.is_test(), margin);
    }
}

void value_stock(LedgerTables& tables, const shop::Entry& entry) {
    std::vector<shop::StockDelta> changes = entry.net_stock();
    if (const auto& book = entry.book) {
        const std::string label = shop::edition_label(*book);
        tables
            .sql("REPLACE INTO titles VALUES(?, ?, ?, ?, ?, ?)", book->id,
                 label.empty() ? book->title : book->title + " (" + label + ")", book->isbn, book->topic,
                 book->supplier, shop::spelling_key(book->supplier))
            .run();
        if (changes.empty()) changes.push_back({book->id, 0});
    }
    for (const shop::StockDelta& change : changes)
        change_value(tables, change.item, entry.at, [&](BookValue& book, Causes& causes) {
            StockStep(tables, entry, change.item, book, causes).apply(change.delta);
        });
    if (entry.type == shop::entry_type::supplier_returned) add_supplier_return(tables, entry);
}

} // namespace bookstore::roles::order
