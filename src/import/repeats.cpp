#include "import/repeats.hpp"

#include <algorithm>

#include "import/cells.hpp"

namespace bookstore::shop::files {
namespace {

/// Empty unless the row itself gives an id.
std::string id_key(const BookRow& row) {
    return std::ranges::count(row.members, "id") == 0 ? "" : "\tid " + std::to_string(number(row.book.id));
}

/// An estimate, which adding copies does not change.
std::size_t waiting_bytes(const BookRow& row) {
    const Book& book = row.book;
    return 2 * sizeof(BookRow) + 2 * book.title.size() + book.description.size() + book.cover.size() +
           book.authors.size() * static_cast<std::size_t>(author_rules.max);
}

} // namespace

bool Repeats::was_seen(const std::string& key) {
    const std::size_t hash = std::hash<std::string>()(key);
    if (key.empty() || hashes_.size() < options_.repeats_max)
        return !key.empty() && !hashes_.insert(hash).second;
    notes_.add("repeats-unchecked",
               "The file is too long to find all repeated rows; the shop decides about the others.");
    return hashes_.contains(hash);
}

/// Some programs give all variants of a product one SKU.
void Repeats::drop_repeated_sku(BookRow& row) {
    Book& book = row.book;
    if (book.sku.empty() || (book.title.empty() && book.isbn.empty())) return;
    const std::string key = "\tsku " + lower_ascii(book.sku);
    const bool is_same = was_seen(join(
        {key, book.isbn.empty() ? lower_ascii(book.title) : book.isbn, book.variant, book.condition}, "\t"));
    if (!was_seen(key) || is_same) return;
    notes_.count("sku-repeated", row.line, "an earlier row has the SKU for another book, so it is left out",
                 book.sku);
    book.sku.clear();
    std::erase(row.members, "sku");
}

bool Repeats::add_to_earlier(const BookRow& row, const std::string& key) {
    const auto found = by_key_.find(key);
    if (found == by_key_.end()) return false;
    BookRow& first = *found->second;
    const auto agree = [](const std::string& a, const std::string& b) {
        return a.empty() || b.empty() || a == b;
    };
    if (!agree(id_key(first), id_key(row)) || !agree(first.book.isbn, row.book.isbn) ||
        (key == id_key(row) && !agree(lower_ascii(first.book.title), lower_ascii(row.book.title))) ||
        (!lists_quantities(options_.purpose) && first.book.cost != row.book.cost) ||
        first.book.stock + row.book.stock > amount_max)
        return false;
    first.book.stock += row.book.stock;
    if (row.book.stock > 0 && std::ranges::count(first.members, "stock") == 0)
        first.members.emplace_back("stock");
    notes_.count("rows-summed", row.line, "the copies are added to those of an earlier row about the book",
                 row.book.title);
    return true;
}

void Repeats::push(BookRow row) {
    if (row.problems.empty() && !lists_quantities(options_.purpose)) drop_repeated_sku(row);
    const bool is_compared = row.problems.empty() && options_.merges_repeats;
    const std::string id = is_compared && adds_up() ? id_key(row) : "",
                      identity = is_compared ? identity_of(row.book) : "";
    if (add_to_earlier(row, id) || add_to_earlier(row, identity)) return;
    const bool repeats =
        was_seen(identity) &&
        (id_key(row).empty() || (!row.book.isbn.empty() && !lists_quantities(options_.purpose)));
    if (was_seen(id) || repeats)
        row.problems.push_back(
            {row.line, "",
             std::string("repeats the book of an earlier row; if it is another book, give it ") +
                 (row.book.isbn.empty() ? "an id, an ISBN, authors or a variant" : "a variant"),
             "repeated"});
    bytes_ += waiting_bytes(row);
    BookRow& added = waiting_.emplace_back(std::move(row));
    for (const std::string* key : {&id, &identity})
        if (!key->empty() && added.problems.empty() && adds_up()) by_key_.emplace(*key, &added);
}

std::optional<BookRow> Repeats::pop() {
    if (waiting_.empty()) return std::nullopt;
    if (!by_key_.empty()) {
        by_key_.erase(id_key(waiting_.front()));
        by_key_.erase(identity_of(waiting_.front().book));
    }
    BookRow row = std::move(waiting_.front());
    waiting_.pop_front();
    bytes_ -= waiting_bytes(row);
    return row;
}

} // namespace bookstore::shop::files
