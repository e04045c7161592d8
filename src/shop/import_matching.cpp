#include "shop/import_matching.hpp"

#include <algorithm>
#include <map>

#include <bookstore/base/text.hpp>

namespace bookstore::shop {
namespace {

/// How exactly a row names a book; the best comes first.
enum class Likeness : std::uint8_t {
    chosen, ///< ImportBooks::matches
    id,
    identity, ///< identity_of()
    isbn,     ///< the row has no variant
    name,     ///< title, authors and variant
    title,    ///< the authors or the variant are not given
};

struct Candidate {
    const StoredBook* book;
    Likeness likeness;
    bool doubtful = false;
    bool hides_others = false; ///< further books with its name were not compared
};

constexpr std::string_view first_isbn_year = "1967";

std::string year_of(const Book& book) {
    return book.published.substr(0, 4);
}

std::string authors_text(const Book& book) {
    std::string text;
    for (const std::string& author : book.authors)
        (text += '\t') += author;
    return base::lower_ascii(text);
}

/// An empty text is unknown, and contradicts nothing.
bool contradicts(const std::string& one, const std::string& other) {
    return !one.empty() && !other.empty() && base::lower_ascii(one) != base::lower_ascii(other);
}

/// Compares a row with a book that has its title. `row` is `given` with the defaults.
std::optional<Candidate> compare_namesake(const record::Patch<ImportedBook>& given, const Book& row,
                                          const StoredBook& stored) {
    if (stored.isbn != 0 && !row.isbn.empty()) return std::nullopt; // two ISBNs are two editions
    const Book book = stored.book();
    if (identity_of(book) == identity_of(row)) return Candidate{&stored, Likeness::identity};
    const bool same_variant = base::lower_ascii(book.variant) == base::lower_ascii(row.variant);
    if (!same_variant && (!row.variant.empty() || given.has("variant"))) return std::nullopt;
    if (contradicts(authors_text(book), authors_text(row))) return std::nullopt;

    const bool one_has_isbn = book.isbn != row.isbn;
    const bool other_year = contradicts(year_of(book), year_of(given.values));
    const bool other_publisher = contradicts(book.publisher, given.values.publisher);
    if (other_year && (other_publisher || one_has_isbn)) return std::nullopt;

    const std::string year_without_isbn = year_of(row.isbn.empty() ? row : book);
    const bool predates_isbns =
        !year_without_isbn.empty() && year_without_isbn < first_isbn_year && year_of(book) != year_of(row);
    const bool identifies_anew =
        !row.isbn.empty() || other_publisher || (book.authors.empty() && !row.authors.empty());
    const bool doubtful = other_year || (one_has_isbn && (other_publisher || predates_isbns)) ||
                          (identifies_anew && given.has("cost") && price_jumps(book.cost, row.cost));
    const bool same_name = same_variant && book.authors.empty() == row.authors.empty();
    return Candidate{&stored, same_name ? Likeness::name : Likeness::title, doubtful};
}

std::vector<Candidate> namesakes_of(const Inventory& inventory, const record::Patch<ImportedBook>& given,
                                    const Book& row) {
    Inventory::Books books = inventory.with_title(row.title);
    const bool incomplete = books.size() == Inventory::namesakes_max;
    bool names_incomplete = false;
    for (const bool has_isbn : {false, true}) {
        if (!incomplete || (has_isbn && !row.isbn.empty())) break;
        const Inventory::Books named = inventory.with_name(row, has_isbn);
        names_incomplete = names_incomplete || named.size() == Inventory::namesakes_max;
        books.insert(books.end(), named.begin(), named.end());
    }
    std::ranges::sort(books, {}, &StoredBook::id);
    books.erase(std::unique(books.begin(), books.end()), books.end());

    std::vector<Candidate> found;
    for (const StoredBook* book : books) {
        auto candidate = compare_namesake(given, row, *book);
        // The row may mean one of the books that were not compared.
        if (!candidate && names_incomplete && row.isbn.empty()) candidate = Candidate{book, Likeness::title};
        if (!candidate) continue;
        if (candidate->likeness == Likeness::title && incomplete) candidate->doubtful = true;
        if (candidate->likeness == Likeness::name && names_incomplete) candidate->doubtful = true;
        candidate->hides_others = names_incomplete;
        found.push_back(*candidate);
    }
    return found;
}

std::vector<Candidate> candidates_for(const Catalog& catalog, const record::Patch<ImportedBook>& given,
                                      const Book& row, std::optional<ItemId> chosen) {
    const Inventory& inventory = catalog.inventory;
    if (const StoredBook* book = inventory.find(chosen.value_or(ItemId{}))) return {{book, Likeness::chosen}};
    if (const StoredBook* book = inventory.find(row.id)) return {{book, Likeness::id}};
    std::vector<Candidate> found;
    if (!row.isbn.empty()) {
        if (const StoredBook* book = inventory.find(row.isbn, row.variant))
            return {{book, Likeness::identity}};
        if (row.variant.empty() && !given.has("variant")) {
            if (const StoredBook* book = inventory.find(row.isbn, given.values.new_variant))
                return {{book, Likeness::identity}};
            for (const StoredBook* book : inventory.with_isbn(row.isbn))
                found.push_back({book, Likeness::isbn});
        }
    }
    if (found.empty() && row.id == ItemId{} && !row.title.empty())
        found = namesakes_of(inventory, given, row);
    // The staff may have completed a book before its import was undone.
    const bool names_edition = !row.isbn.empty() || !row.publisher.empty() || !row.published.empty();
    if (!names_edition && found.size() == 1 && found.front().likeness == Likeness::name &&
        !found.front().doubtful && catalog.withdrawn_books.find(found.front().book->id) != nullptr)
        return found;
    // A row that is said to be new still finds its identity, so two imports at once add the book once.
    std::erase_if(found, [&](const Candidate& one) {
        return one.likeness != Likeness::identity &&
               (chosen || (!one.hides_others && catalog.withdrawn_books.find(one.book->id) != nullptr));
    });
    return found;
}

/// The books that rows have got, each with how, and the row.
using ClaimedBooks = std::map<ItemId, std::pair<Likeness, std::size_t>>;

RowMatch claim_book(std::size_t row, const std::vector<Candidate>& candidates, Likeness likeness,
                    ClaimedBooks& claimed) {
    RowMatch match;
    for (const Candidate& one : candidates) {
        if (one.likeness != likeness) continue;
        if (const auto claim = claimed.find(one.book->id); claim != claimed.end()) {
            const auto [how, holder] = claim->second;
            if (how == likeness || likeness <= Likeness::identity) match.repeats = holder;
        } else {
            match.books.push_back(one.book);
            match.doubtful = match.doubtful || one.doubtful;
        }
    }
    if (!match.books.empty()) match.repeats.reset();
    if (match.books.size() == 1 && !match.doubtful)
        claimed.emplace(match.books.front()->id, std::pair(likeness, row));
    return match;
}

} // namespace

std::string identity_of(const Book& book) {
    if (!book.isbn.empty()) return book.isbn + book.variant;
    if (book.title.empty()) return {};
    return base::lower_ascii('\n' + book.title + '\n' + book.variant + '\n' + book.publisher + '\n') +
           year_of(book) + authors_text(book);
}

Book with_defaults(const ImportBooks& import, const record::Patch<ImportedBook>& row) {
    Book book;
    import.defaults.apply_to(book);
    row.apply_to(book);
    book.id = row.values.id;
    return book;
}

std::vector<RowMatch> match_rows(const Catalog& catalog, const ImportBooks& import) {
    const std::size_t count = import.books.size();
    std::vector<std::optional<ItemId>> chosen(count);
    for (const ChosenMatch& choice : import.matches)
        chosen.at(choice.row) = choice.item;

    std::vector<RowMatch> matches(count);
    std::vector<std::vector<Candidate>> candidates(count);
    std::map<std::string, std::size_t> identities;
    std::map<ItemId, std::size_t> ids;
    for (std::size_t i = 0; i < count; ++i) {
        const Book row = with_defaults(import, import.books[i]);
        const std::string identity = identity_of(row);
        std::size_t first = identity.empty() ? i : identities.emplace(identity, i).first->second;
        if (row.id != ItemId{}) first = ids.emplace(row.id, i).first->second;
        if (first != i) matches[i].repeats = first;
        candidates[i] = candidates_for(catalog, import.books[i], row, chosen[i]);
    }
    ClaimedBooks claimed;
    for (const Likeness likeness : {Likeness::chosen, Likeness::id, Likeness::identity, Likeness::isbn,
                                    Likeness::name, Likeness::title})
        for (std::size_t i = 0; i < count; ++i)
            if (matches[i].books.empty() && !matches[i].repeats)
                matches[i] = claim_book(i, candidates[i], likeness, claimed);
    return matches;
}

RowMatch match_before_release_0_2(const Inventory& inventory, const Book& row) {
    if (const StoredBook* book = inventory.find(row.id)) return {{book}};
    if (!row.isbn.empty()) {
        if (const StoredBook* book = inventory.find(row.isbn, row.variant)) return {{book}};
        if (row.title.empty() && row.variant.empty()) return {inventory.with_isbn(row.isbn)}; // a price list
    }
    if (row.id != ItemId{} || row.title.empty()) return {};
    // Two different ISBNs are two editions.
    auto books = inventory.with_name(row, false);
    if (books.empty() && row.isbn.empty()) books = inventory.with_name(row, true);
    if (!books.empty()) return {books};
    // The file or the shop may not know the authors.
    books = inventory.with_title(row.title);
    if (books.size() > 1 && (!row.authors.empty() || !row.isbn.empty())) return {};
    std::erase_if(books, [&](const StoredBook* stored) {
        const Book book = stored->book();
        return book.variant != row.variant || (!book.isbn.empty() && !row.isbn.empty()) ||
               (!book.authors.empty() && !row.authors.empty());
    });
    return {books};
}

} // namespace bookstore::shop
