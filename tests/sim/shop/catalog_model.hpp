#pragma once

/// \file
/// The answers that the HTTP interface promises for a given set of books. It shares no code with the shop,
/// and covers only the requests of the simulated clients.

#include <memory>
#include <vector>

#include "sim/shop/observations.hpp"

namespace bookstore::shopsim {

/// The books by id, as JSON without `version`; null where there is none. A `description` of null is not
/// known, and matches any. `unshipped` and `awaited` of Ledger::Copies are not shown. The stock is below 0
/// until orders have given up the copies that the shelf lacks.
using BookSet = std::vector<std::shared_ptr<const boost::json::object>>;

const boost::json::object* find_book(const BookSet& books, std::uint64_t id);
void put_book(BookSet& books, boost::json::object book);

/// Adds the tax of the shop's own country to the prices of its two tax classes.
std::int64_t total_with_tax(std::int64_t books, std::int64_t gifts, std::int64_t shipping);
/// The amount that a customer has to pay.
std::int64_t total_for(const BookSet& books, const std::vector<shop::Line>& lines, std::int64_t shipping,
                       bool tax_on_top);

/// Whether the answer has exactly the books or topics that the request selects, with all their members.
bool explains(const BookSet& books, const BookRead& read);

/// The outcome of a change.
struct Prediction {
    int status = 200;
    BookSet books = {};                    ///< afterwards
    std::vector<std::uint64_t> items = {}; ///< of the answer
    std::vector<std::string> results = {}; ///< of an import, for each item
};
/// The inputs of an import, besides the books.
struct ImportRules {
    bool planned = false;                            ///< the shop has level 10
    std::set<std::uint64_t> withdrawn;               ///< books that an undoing has unlisted
    std::map<std::uint64_t, std::int64_t> sold = {}; ///< or reserved, by id
    const BookSet* after_gap =
        nullptr; ///< `sold` may lack sales, so these books tell the stock of a withdrawn one
    std::map<std::uint64_t, std::int64_t> staying = {}; ///< copies that the undoing has left, by id
};
/// Not for an undoing.
Prediction predict(const BookSet& books, const SentChange& change, const ImportRules& rules);

/// A book before and after an entry of an import.
struct ImportedRow {
    BookSet::value_type before, after;
    bool added = false;
    std::uint64_t entry = 0, former_count = 0;
    std::vector<std::uint64_t> completes = {}; ///< earlier entries whose copies went with its undoing
};
/// The rows whose undoing was asked for, latest first; true if it is known to be done.
using UndoneRows = std::map<std::uint64_t, std::pair<ImportedRow, bool>, std::greater<>>;
/// Whether undoing `rows` turns `books` into `result`. `keeps_texts`: no former description can be lost,
/// and the journal has every count. `counts`: the entry of each book's last one. `takes_from_orders`:
/// the shop has feature level 12 for certain.
bool is_undoing(BookSet books, const std::vector<ImportedRow>& rows, const BookSet& result, bool keeps_texts,
                std::map<std::uint64_t, std::uint64_t> counts, const UndoneRows& undone,
                bool takes_from_orders);

/// Whether the change got the predicted answer.
bool explains(const Prediction& prediction, const SentChange& change);

} // namespace bookstore::shopsim
