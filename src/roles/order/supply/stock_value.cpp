// Follows the journal with the value of each book's copies, and with the margins of their sales.

#include "roles/order/supply/stock_value.hpp"

#include <bookstore/shop/ledger.hpp>

namespace bookstore::roles::order {
namespace {

using shop::EntryNumber;
using shop::ItemId;

/// Copies with their value.
struct Lot {
    std::int64_t copies = 0, value = 0;
    static constexpr auto fields() { return list(&Lot::copies, &Lot::value); }
    bool operator==(const Lot&) const = default;

    /// The value of `count` such copies, rounded half away from 0.
    std::int64_t worth(std::int64_t count) const {
        __extension__ using Wide = __int128;
        if (copies <= 0) return 0;
        const Wide exact = (2 * Wide{value} * std::abs(count) + copies) / (2 * Wide{copies});
        return static_cast<std::int64_t>(std::min<Wide>(exact, value_max)) * (count < 0 ? -1 : 1);
    }
    void add(const Lot& more) { *this = {copies + more.copies, std::min(value + more.value, value_max)}; }
    /// Removes at most `count` copies.
    Lot take(std::int64_t count) {
        const Lot part{std::min(count, copies), worth(std::min(count, copies))};
        *this = {copies - part.copies, value - part.value};
        return part;
    }
};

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
    const bool has_value = book.price && book.copies() > 0;
    book.value = has_value ? std::clamp<std::int64_t>(book.value + value, 0, value_max) : 0;
}

/// Adds or removes `copies` at the book's average value. Returns their absolute value.
std::int64_t move_at_average(BookValue& book, std::int64_t copies) {
    const std::int64_t value = usual_rate(book).worth(copies);
    shift_value(book, copies, value);
    return std::abs(value);
}

/// Calls `change` with the book, and stores the result.
void change_value(LedgerTables& tables, ItemId item, base::WallTime at, const auto& change) {
    const BookValue before =
        tables.find<BookValue>("SELECT value FROM stock WHERE item = ? ORDER BY quarter DESC LIMIT 1", item)
            .value_or(BookValue());
    BookValue book = before;
    change(book);
    if (book == before) return;
    book.quarter = std::max(book.quarter, quarter_of(at)); // never go back: frontends' clocks differ
    tables.sql("REPLACE INTO stock VALUES(?, ?, ?)", item, book.quarter, sealed(book)).run();
}

// ---- Deliveries ----

struct DeliveredLot {
    /// The terms that a correction has replaced.
    struct Former {
        EntryNumber correction{};
        Lot rate;
        std::optional<std::int64_t> price;
        static constexpr auto fields() { return list(&Former::correction, &Former::rate, &Former::price); }
    };

    EntryNumber entry{}, import{};
    base::WallTime at{};
    std::string reason;
    std::int64_t copies = 0;
    std::optional<std::int64_t> price; ///< the purchase price, if the delivery stated one
    Lot rate;                          ///< the value per copy at which this delivery was booked
    Lot before;                        ///< the book's other copies at that time
    bool is_addition = false;          ///< not from a supplier: no price, though the book has one
    std::vector<Former> former = {};
    static constexpr auto fields() {
        using D = DeliveredLot;
        return list(&D::entry, &D::import, &D::at, &D::reason, &D::copies, &D::price, &D::rate, &D::before,
                    &D::is_addition, &D::former);
    }
};

/// Applies an entry without an order to one of its books. References outlive it.
class StockStep {
public:
    StockStep(LedgerTables& tables, const shop::Entry& entry, ItemId item, BookValue& book)
        : tables_(tables), entry_(entry), mark_(entry.import.value_or({})), item_(item), book_(book) {}

    /// `copies` is the book's part of Entry::net_stock().
    void apply(std::int64_t copies) {
        if (entry_.type == shop::entry_type::stock_opened && entry_.book) return open(*entry_.book, copies);
        if (entry_.subject() == shop::Subject::reservation && entry_.order == shop::OrderNumber{}) {
            book_.reserved -= copies;
            return;
        }
        if (entry_.book && entry_.book->purchase_price) set_price(*entry_.book->purchase_price);
        if (mark_.undoes != EntryNumber{}) return undo(copies);
        for (const shop::PurchasedCopies& line : entry_.purchased()) {
            if (line.item != item_) continue;
            set_price(line.price);
            deliver(line.quantity, line.price);
            copies -= line.quantity;
        }
        const bool is_found = entry_.order != shop::OrderNumber{} ||
                              (entry_.count && std::ranges::count(entry_.count->items, item_) > 0);
        if (is_found || copies == 0)
            move_at_average(book_, copies);
        else
            deliver(copies, entry_.type == shop::entry_type::book_added ? book_.price : std::nullopt);
        if (entry_.purchase && entry_.purchase->revalues) revalue();
    }

    std::optional<DeliveredLot> last_delivery() const {
        return tables_.find<DeliveredLot>(
            "SELECT value FROM deliveries WHERE item = ? AND copies > 0 ORDER BY entry DESC LIMIT 1", item_);
    }

private:
    using Lots = std::vector<DeliveredLot>;

    void revalue() {
        book_.value = Lot{1, book_.price.value_or(0)}.worth(book_.copies());
        book_.valued_by = entry_.number;
    }

    void set_price(std::int64_t price) {
        if (!std::exchange(book_.price, price)) revalue();
    }

    /// Applies stock.opened. If the book has changed during a gap in the journal, values it at its price.
    void open(const shop::Book& opened, std::int64_t copies) {
        copies += opened.reserved - std::exchange(book_.reserved, opened.reserved);
        move_at_average(book_, copies);
        if (!opened.purchase_price || (copies == 0 && opened.purchase_price == book_.price)) return;
        book_.price = opened.purchase_price;
        revalue();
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
        const auto last = last_delivery();
        book_.last_delivery = last ? last->at : base::WallTime{};
    }

    void deliver(std::int64_t copies, std::optional<std::int64_t> price) {
        const bool corrects = mark_.replaces != EntryNumber{};
        Lots all = corrects ? all_deliveries() : Lots();
        if (const auto lot = std::ranges::find(all, mark_.replaces, &DeliveredLot::import);
            lot != all.end()) {
            lot->former.push_back({entry_.number, lot->rate, lot->price});
            if (price) lot->price = price;
            return correct({lot, all.end()}, copies, price ? Lot{1, *price} : lot->rate);
        }
        const Lot rate = price && copies > 0 ? Lot{1, *price} : usual_rate(book_);
        if (copies > 0) {
            const bool is_addition = book_.price && !price && mark_.purpose != "delivery";
            store({entry_.number, corrects ? mark_.replaces : mark_.id, entry_.at, entry_.reason, copies,
                   price, rate, lot_of(book_), is_addition});
            if (!is_addition) book_.last_delivery = entry_.at;
        }
        shift_value(book_, copies, rate.worth(copies));
    }

    /// Gives the first of `lots` more or fewer copies, and another rate. Later sales have already removed a
    /// part of its value, so the remaining copies are valued at no less than the lowest of their rates.
    void correct(std::span<DeliveredLot> lots, std::int64_t copies, Lot rate) {
        DeliveredLot& lot = lots.front();
        const Lot former = std::exchange(lot.rate, rate);
        lot.copies = std::max<std::int64_t>(lot.copies + copies, 0);
        store(lot);
        note_last_delivery();
        if (lot.entry < book_.valued_by) return void(move_at_average(book_, copies));
        const std::int64_t staying = std::max<std::int64_t>(book_.balance + copies, 0);
        if (lot.entry == book_.valued_by && lots.size() == 1 && rate != former) // this lot priced all copies
            return shift_value(book_, copies, rate.worth(staying) - book_.value);
        const std::int64_t own = std::min(lot.copies, staying);
        std::vector<std::int64_t> floors;
        if (lot.before.copies > 0) floors.push_back(lot.before.worth(staying));
        for (const DeliveredLot& later : lots)
            if (later.copies > 0) floors.push_back(later.rate.worth(staying));
        const std::int64_t least = floors.empty() ? rate.worth(staying) : std::ranges::min(floors);
        const std::int64_t change = former.worth(copies) + rate.worth(own) - former.worth(own);
        shift_value(book_, copies, std::max(change, std::min<std::int64_t>(least - book_.value, 0)));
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
        } else if (lot->entry == mark_.undoes) {
            lot->copies = 0;
            correct({lot, all.end()}, std::min<std::int64_t>(copies, 0), lot->rate);
            move_at_average(book_, std::max<std::int64_t>(copies, 0));
        } else {
            lot->price = correction_of(*lot)->price;
            correct({lot, all.end()}, copies, correction_of(*lot)->rate);
        }
        // Remove the book's price if the undone import set it and no remaining delivery has a price.
        const auto has_price = [](const DeliveredLot& one) { return one.price && one.copies > 0; };
        if (entry_.book && !entry_.book->purchase_price && book_.valued_by == mark_.undoes &&
            std::ranges::none_of(all, has_price)) {
            book_.price.reset();
            book_.value = 0;
        }
    }

    LedgerTables& tables_;
    const shop::Entry& entry_;
    const shop::ImportMark mark_;
    ItemId item_;
    BookValue& book_;
};

/// Adds a line to a supplier return. Credits the delivery's purchase price, or else the book's `price`.
void add_returned_line(LedgerTables& tables, SupplierReturn& returned, const shop::StockDelta& leaving,
                       const std::optional<DeliveredLot>& delivery, std::optional<std::int64_t> price) {
    SupplierReturnLine& line = returned.lines.emplace_back(SupplierReturnLine{leaving.item, -leaving.delta});
    tables.sql("SELECT title, isbn FROM titles WHERE item = ?", line.item).each([&](const auto& row) {
        line.title = row.text(0);
        line.isbn = row.text(1);
    });
    if (delivery) line.delivered_at = delivery->at;
    if (delivery && delivery->reason != "delivery")
        line.reason = delivery->reason; // only an unusual reason is shown
    line.purchase_price = delivery && delivery->price ? delivery->price : price;
    const std::int64_t credit = Lot{1, line.purchase_price.value_or(0)}.worth(line.quantity);
    returned.credit = std::min(returned.credit + credit, value_max);
    if (!line.purchase_price) returned.copies_without_price += line.quantity;
}

// ---- Orders ----

/// The copies of a book that have left the shop for one order, at the value with which they left.
struct Handover {
    Lot sold, lost; ///< `sold` keeps returned copies that were not restocked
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
    if (begins) handover.has_value = book.price.has_value(); // even with no copies: a fee may remain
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

void value_order(LedgerTables& tables, const shop::Entry& entry, const shop::OrderView& before,
                 const shop::OrderView& after) {
    const bool places = entry.type == shop::entry_type::order_placed;
    const bool was_sold = !places && is_handed_over(before), is_sold = is_handed_over(after);
    for (const auto& [key, value] : ordered_changes(entry, before, after)) {
        const ItemId item = key; // a lambda cannot capture a structured binding
        const OrderedChange& change = value;
        if (change.in_shop == 0 && change.reserved == 0 && change.sold == 0 && change.sales == 0) continue;
        ValueFigures margin{.copies_without_value = change.sold};
        const auto follow = [&](BookValue& book) {
            constexpr auto select = "SELECT value FROM handovers WHERE number = ? AND item = ?";
            Handover handover =
                places ? Handover() : tables.find<Handover>(select, after.number, item).value_or(Handover());
            book.reserved += change.reserved;
            if (was_sold || is_sold)
                margin = follow_sale(book, handover, change, !was_sold, !is_sold, entry.at);
            else if (change.in_shop != 0)
                exchange_copies(book, handover.lost, change.in_shop, handover.lost.value > 0);
            else
                return;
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
            .sql("REPLACE INTO titles VALUES(?, ?, ?, ?, ?)", book->id,
                 label.empty() ? book->title : book->title + " (" + label + ")", book->isbn, book->topic,
                 book->supplier)
            .run();
        if (changes.empty()) changes.push_back({book->id, 0});
    }
    const bool returns = entry.type == shop::entry_type::supplier_returned;
    SupplierReturn returned{entry.number, entry.at};
    for (const shop::StockDelta& change : changes)
        change_value(tables, change.item, entry.at, [&](BookValue& book) {
            StockStep step(tables, entry, change.item, book);
            step.apply(change.delta);
            if (returns) add_returned_line(tables, returned, change, step.last_delivery(), book.price);
        });
    if (!returns) return;
    returned.supplier = entry.purchase.value_or({}).supplier;
    returned.reason = entry.reason;
    returned.by = entry.by;
    tables.sql("INSERT INTO supplier_returns VALUES(?, ?)", entry.number, sealed(returned)).run();
}

} // namespace bookstore::roles::order
