// Promises 1 and 14: follows the copies of each book between the stock, reservations and open orders.

#include <ranges>

#include <boost/json/value.hpp>

#include <bookstore/platform/record/json.hpp>

#include "sim/shop/payment_checker.hpp"

namespace bookstore::shopsim {
namespace {

class ShelfModel {
public:
    ShelfModel(const Ledger& ledger, const Observations& seen) : ledger_(ledger) {
        for (const SentChange& sent : seen.changes)
            requests_[sent.key] = &sent.body;
    }

    void add(const shop::Entry& entry) {
        using namespace shop::entry_type;
        const Ledger::ByItem moved = net_deltas(entry);
        if (entry.type == stock_changed) check_request(entry, moved.begin()->first, moved.begin()->second);
        for (const auto& [item, delta] : moved)
            books_[item].stock += delta;
        for (const shop::ItemId item : entry.count.value_or(shop::Count()).items)
            books_[item].counted = entry.number;
        if (entry.book) correct(entry, *entry.book);
        if (entry.type == reservation_created) holds_[entry.number] = take(entry, moved);
        if (entry.type == reservation_released) {
            for (const auto& [item, lacking] : holds_.at(entry.reservation))
                books_[item].orderable += books_[item].never ? 0 : lacking;
            holds_.erase(entry.reservation);
        }
        if (entry.type == order_placed && holds_.erase(entry.reservation) == 0) take(entry, moved);
        if (entry.order != shop::OrderNumber{}) change_order(entry, moved);
        for (const shop::ItemId item : entry.items())
            require(books_[item].within_reach({}) + reserved(item, entry) >= 0, entry,
                    "takes copies that are gone");
    }

    /// `last` is the journal's last entry. Only reservations may have copies that the shelf lacks.
    void compare(const shop::StoredBook& stored, const shop::Entry& last) {
        const Title& book = books_[stored.id];
        const std::int64_t waiting = book.lacking_before(last_order);
        if (stored.stock != std::max<std::int64_t>(book.stock, 0) ||
            book.stock + reserved(stored.id, last) < 0 || stored.orderable != book.orderable ||
            stored.waiting != waiting || (waiting > 0 && (book.stock > 0 || book.never)))
            throw sim::Failure("the model has " + std::to_string(book.stock) + " free, " +
                               std::to_string(book.orderable) + " orderable and " + std::to_string(waiting) +
                               " waiting copies of " + record::to_json(stored.book()));
    }

private:
    static constexpr shop::OrderNumber last_order{UINT64_MAX};

    struct Share {
        std::int64_t has = 0, lacks = 0;
        std::int64_t resold =
            0;                 ///< of its claim to `orderable`: others have ordered these after a wrong step
        bool has_lost = false; ///< a copy that it had
    };
    struct Title {
        std::int64_t stock = 0; ///< below 0: open orders and reservations have more copies than the shelf
        std::int64_t orderable = 0;
        bool never = false;
        shop::EntryNumber counted{};
        std::map<shop::OrderNumber, Share> orders;
        std::map<shop::EntryNumber, std::int64_t> given_back; ///< to `orderable`, by entry
        std::map<shop::EntryNumber, std::int64_t> delivered;  ///< by entry
        std::map<shop::EntryNumber, std::int64_t> booked; ///< by delivery, with its corrections and undoings

        std::int64_t lacking_before(shop::OrderNumber order) const {
            std::int64_t sum = 0;
            for (const auto& [older, share] : orders)
                sum += older < order ? share.lacks : 0;
            return sum;
        }
        /// The stock, and the copies of the orders after `order`.
        std::int64_t within_reach(shop::OrderNumber order) const {
            std::int64_t sum = stock;
            for (const auto& [newer, share] : orders)
                sum += newer > order ? share.has : 0;
            return sum;
        }
    };

    std::int64_t reserved(shop::ItemId item, const shop::Entry& entry) const {
        const Ledger::Copies* held =
            ledger_.copies.contains(item) ? ledger_.copies.at(item).at(number(entry.number)) : nullptr;
        return held == nullptr ? 0 : held->reserved;
    }

    // ---- The staff's changes of a book ----

    void correct(const shop::Entry& entry, const shop::Book& book) {
        Title& title = books_[book.id];
        require(entry.type != shop::entry_type::book_changed ||
                    std::ranges::count(entry.changed, "orderable") > 0 || title.orderable == book.orderable,
                entry, "has other orderable copies than the model");
        title.orderable = book.orderable;
        title.never = book.arrives == "never";
    }

    /// For the requests of preorders.cpp, which name one book and no reason. check_books() has the others.
    void check_request(const shop::Entry& entry, shop::ItemId item, std::int64_t moved) {
        Title& book = books_[item];
        if (entry.reason == "shortfall") return require(moved == 0, entry, "makes copies appear or vanish");
        if (entry.import && book.delivered.contains(entry.import->undoes))
            return check_delivery(entry, *entry.import, book, moved);
        if (entry.key.empty() || !requests_.contains(entry.key)) return;
        const boost::json::object& body = *requests_.at(entry.key);
        if (body.contains("reason")) return;
        if (entry.import && body.contains("purpose"))
            return check_delivery(entry, *entry.import, book, moved);
        if (!body.contains("changes")) return;
        require(!entry.shortfall || body.contains("take_from_orders"), entry, "takes from orders unasked");
        const boost::json::object& change = body.at("changes").at(0).as_object();
        require(moved >= std::min<std::int64_t>(-book.within_reach({}), 0), entry, "takes reserved copies");
        const std::int64_t shelf = book.within_reach({}) + moved + reserved(item, entry);
        require(change.contains("delta") ? change.at("delta") == moved : change.at("counted") == shelf, entry,
                "leaves other copies on the shelf than the staff has said");
    }

    /// A delivery, its correction, or the undoing of either. Only copies that are gone stay booked.
    void check_delivery(const shop::Entry& entry, const shop::ImportMark& mark, Title& book,
                        std::int64_t moved) {
        const bool undoes = mark.undoes != shop::EntryNumber{};
        const shop::EntryNumber original =
            originals_.try_emplace(mark.id, mark.replaces == shop::EntryNumber{} ? mark.id : mark.replaces)
                .first->second;
        const std::int64_t wanted =
            undoes
                ? -book.delivered.at(mark.undoes)
                : requests_.at(entry.key)->at("books").at(0).at("stock").as_int64() - book.booked[original];
        require(book.counted < (undoes ? mark.undoes : original), entry, "overrules a later count");
        // Below feature level 12, orders and reservations keep their copies.
        const std::int64_t reach = number(entry.number) < ledger_.level_12_from
                                       ? book.stock
                                       : book.within_reach({}) + reserved(entry.items().at(0), entry);
        require(moved == std::max(wanted, -reach), entry, "books other copies than have come");
        book.booked[original] += book.delivered[entry.number] = moved;
    }

    // ---- Orders ----

    /// For a new order or reservation. Returns the copies that it lacks.
    Ledger::ByItem take(const shop::Entry& entry, const Ledger::ByItem& moved) {
        Ledger::ByItem lacking;
        for (const shop::SoldLine& line : entry.lines) {
            Title& book = books_[line.item];
            const std::int64_t lacks = lacking[line.item] = line.quantity + copies_of(moved, line.item);
            const bool has_queue = book.lacking_before(last_order) > 0;
            book.orderable -= lacks;
            require(lacks == line.quantity || (!has_queue && book.stock >= 0), entry, "overtakes the queue");
            require(book.orderable >= 0 && (lacks == 0 || entry.checkout), entry,
                    "waits for copies that are not orderable");
            require(lacks == 0 || book.stock <= 0 || has_queue || !entry.payment_id.empty(), entry,
                    "waits for copies that are on sale");
        }
        return lacking;
    }

    void change_order(const shop::Entry& entry, const Ledger::ByItem& moved) {
        const Ledger::Order& order = ledger_.orders.at(number(entry.order));
        const Ledger::OrderState& state = *order.states.at(number(entry.number));
        for (const auto& [item, has] : order.put_aside(state)) {
            Title& book = books_[item];
            Share& share = book.orders[entry.order];
            const std::int64_t more_lacking = copies_of(state.waiting, item) - share.lacks;
            if (entry.type != shop::entry_type::order_placed) {
                if (state.status == "open" || share.has > 0)
                    check_place(entry, book, -copies_of(moved, item), more_lacking);
                follow_orderable(entry, order, item, -more_lacking);
                share.has_lost = share.has_lost || more_lacking > 0;
            }
            share.has = has;
            share.lacks += more_lacking;
        }
    }

    /// The copies belong to the open orders in the order of their numbers. The order has `taken` from the
    /// stock.
    static void check_place(const shop::Entry& entry, const Title& book, std::int64_t taken,
                            std::int64_t more_lacking) {
        using namespace shop::entry_type;
        const std::int64_t ahead =
                               book.lacking_before(entry.type == order_reopened ? last_order : entry.order),
                           reach = book.within_reach(entry.order);
        if (entry.type == order_shipped) require(reach >= 0, entry, "ships a copy that is not on the shelf");
        if (entry.undone) {
            require(taken <= 0 || reach >= 0, entry, "takes the copy of an older order");
            require(more_lacking <= 0 || reach <= ahead, entry, "makes an order lose its place");
        } else if (taken > 0) {
            require(ahead == 0 && book.stock >= 0, entry, "overtakes the queue");
        } else if (more_lacking > 0) {
            require(book.stock <= 0 && reach == book.stock, entry,
                    "takes a copy that the stock or a newer order has");
        }
    }

    /// Waiting copies that leave an order can be ordered again, as far as the order took them from
    /// `orderable`.
    void follow_orderable(const shop::Entry& entry, const Ledger::Order& order, shop::ItemId item,
                          std::int64_t leaving) {
        Title& book = books_[item];
        Share& share = book.orders[entry.order];
        const auto claim_in = [&](const Ledger::OrderState& state) {
            return copies_of(order.states.at(number(order.placed->number))->waiting, item) -
                   copies_of(state.unsupplied, item) - share.resold;
        };
        const std::int64_t claim = claim_in(order.before(entry));
        if (entry.undone) {
            const std::int64_t given = book.given_back[entry.undone->entry],
                               taken = std::min(given, book.orderable);
            book.orderable -= taken;
            if (taken < given)
                share.resold += claim_in(*order.states.at(number(entry.number))) - taken -
                                std::clamp<std::int64_t>(claim, 0, share.lacks);
        }
        if (leaving <= 0 || book.never || entry.type == shop::entry_type::order_allocated) return;
        std::int64_t copies = std::clamp<std::int64_t>(claim, 0, leaving);
        // An order of feature level 11 does not remember how many copies it has waited for at first.
        if (number(order.placed->number) < ledger_.level_12_from && share.has_lost)
            for (const shop::QueueDelta& change : entry.queue_deltas())
                if (change.item == item) copies = std::min(copies, change.orderable);
        book.orderable += book.given_back[entry.number] = copies;
    }

    const Ledger& ledger_;
    std::map<std::string, const boost::json::object*> requests_; ///< by key
    std::map<shop::ItemId, Title> books_;
    std::map<shop::EntryNumber, Ledger::ByItem> holds_;        ///< the copies that each open one lacks
    std::map<shop::EntryNumber, shop::EntryNumber> originals_; ///< the delivery that an import is or corrects
};

} // namespace

void check_shelves(const Entries& entries, const Ledger& ledger, const Observations& seen,
                   const std::vector<shop::StoredBook>& books) {
    ShelfModel model(ledger, seen);
    for (const shop::Entry& entry : entries | std::views::values)
        model.add(entry);
    for (const shop::StoredBook& book : books)
        model.compare(book, entries.rbegin()->second);
}

} // namespace bookstore::shopsim
