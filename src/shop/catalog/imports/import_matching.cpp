#include "shop/catalog/imports/import_matching.hpp"

#include <algorithm>
#include <map>

#include <boost/algorithm/string/replace.hpp>

#include <bookstore/platform/base/text.hpp>

namespace bookstore::shop {
namespace {

/// How exactly a row names a book; the best comes first.
enum class Likeness : std::uint8_t {
    chosen,   ///< ImportBooks::matches
    id,       ///< or the SKU
    identity, ///< identity_of()
    isbn,     ///< the row has no variant
    name,     ///< title, authors and variant
    title,    ///< the authors or the variant are not given
    stripped, ///< the book may be the row without its condition or its volume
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

/// Compares texts. Below level 11, it ignores only the case of ASCII letters.
struct Spelling {
    bool is_any = true;
    bool knows_new = false; ///< from level 12 on

    /// Earlier releases stored the condition "New", which rows no longer have.
    Book compared(const StoredBook& stored) const {
        Book book = stored.book();
        if (knows_new && means_new(book.condition)) book.condition.clear();
        return book;
    }
    std::string of(std::string_view text) const {
        return is_any ? spelling_key(text) : base::lower_ascii(text);
    }
    std::string title(std::string_view text) const { return is_any ? title_spelling(text) : of(text); }
    std::string authors(const Book& book) const {
        std::string text;
        for (const std::string& author : book.authors)
            (text += '\t') += is_any ? author_key(author) : base::lower_ascii(author);
        // Earlier releases stored "Ann and Bo" as one name.
        for (const char* joint : {" and ", " & ", " und ", " et "})
            if (is_any) boost::replace_all(text, joint, "\t");
        return text;
    }
    /// An empty text is unknown, and contradicts nothing.
    bool contradicts(const std::string& one, const std::string& other) const {
        return !one.empty() && !other.empty() && title(one) != title(other);
    }
    std::string identity(const Book& book) const {
        if (!book.isbn.empty()) return book.isbn + (is_any ? of(edition_of(book)) : edition_of(book));
        if (!book.sku.empty()) return '\t' + of(book.sku);
        if (book.title.empty()) return {};
        return '\n' + title(book.title) + '\n' + of(edition_of(book)) + '\n' + title(book.publisher) + '\n' +
               year_of(book) + authors(book);
    }
    /// Used copies differ from new ones, and from each other by their condition or their SKU.
    bool is_other_copy(const Book& book, const Book& row) const {
        return of(book.condition) != of(row.condition) ||
               (!row.condition.empty() && contradicts(book.sku, row.sku));
    }
};

/// Compares a row with a book that has its title. `row` is `given` with the defaults.
std::optional<Candidate> compare_namesake(const record::Patch<ImportedBook>& given, const Book& row,
                                          const StoredBook& stored, Spelling spelling) {
    if (stored.isbn != 0 && !row.isbn.empty()) return std::nullopt; // two ISBNs are two editions
    const Book book = spelling.compared(stored);
    if (spelling.identity(book) == spelling.identity(row)) return Candidate{&stored, Likeness::identity};
    if (spelling.is_other_copy(book, row) || spelling.contradicts(book.sku, row.sku)) return std::nullopt;
    const bool same_variant = spelling.of(book.variant) == spelling.of(row.variant);
    if (!same_variant && (!row.variant.empty() || given.has("variant") ||
                          (spelling.is_any && row.condition.empty() && is_special_copy(book))))
        return std::nullopt;
    if (spelling.contradicts(spelling.authors(book), spelling.authors(row))) return std::nullopt;

    const bool one_has_isbn = book.isbn != row.isbn;
    const bool other_year = spelling.contradicts(year_of(book), year_of(given.values));
    const bool other_publisher = spelling.contradicts(book.publisher, given.values.publisher);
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
                                    const Book& row, Spelling spelling) {
    Inventory::Books books =
        spelling.is_any ? inventory.with_spelling(row.title) : inventory.with_title(row.title);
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
        auto candidate = compare_namesake(given, row, *book, spelling);
        // The row may mean one of the books that were not compared.
        if (!candidate && names_incomplete && row.isbn.empty() && row.sku.empty())
            candidate = Candidate{book, Likeness::title};
        if (!candidate) continue;
        if (candidate->likeness == Likeness::title && incomplete) candidate->doubtful = true;
        if (candidate->likeness == Likeness::name && names_incomplete) candidate->doubtful = true;
        candidate->hides_others = names_incomplete;
        found.push_back(*candidate);
    }
    return found;
}

bool has_other_isbn(const Inventory& inventory, const Book& book, const Book& row) {
    return !row.isbn.empty() && row.isbn != book.isbn &&
           (!book.isbn.empty() || !inventory.with_isbn(row.isbn).empty());
}

std::vector<Candidate> editions_for(const Inventory& inventory, const record::Patch<ImportedBook>& given,
                                    const Book& row, Spelling spelling) {
    if (const StoredBook* book = inventory.find(row.isbn, edition_of(row)))
        return {{book, Likeness::identity}};
    const bool any_variant = row.variant.empty() && !given.has("variant");
    if (const StoredBook* book = inventory.find(row.isbn, given.values.new_variant);
        book != nullptr && any_variant && row.condition.empty())
        return {{book, Likeness::identity}};
    std::vector<Candidate> found, special;
    for (const StoredBook* stored : inventory.with_isbn(row.isbn)) {
        const Book book = spelling.compared(*stored);
        const bool is_other = spelling.is_other_copy(book, row);
        if (spelling.is_any && !is_other && spelling.of(book.variant) == spelling.of(row.variant))
            return {{stored, Likeness::isbn}};
        if (any_variant && row.condition.empty() && spelling.is_any && is_special_copy(book))
            special.push_back({stored, Likeness::isbn, true});
        else if (any_variant && !is_other)
            found.push_back({stored, Likeness::isbn});
    }
    // A bare ISBN means a new copy. Without a title the row cannot add one, so the staff is asked.
    return found.empty() && row.title.empty() ? special : found;
}

/// The price tells such a book from a new copy beside a used one.
std::vector<Candidate> stripped_copies_of(const Catalog& catalog, const Book& row) {
    std::vector<Candidate> found;
    const Spelling spelling;
    for (const StoredBook* stored : row.isbn.empty() ? catalog.inventory.with_spelling(row.title)
                                                     : catalog.inventory.with_isbn(row.isbn)) {
        if (stored->id >= catalog.shop.conditions_from || stored->cost != row.cost) continue;
        const Book book = stored->book();
        const bool adds_volume =
            row.variant.starts_with(book.variant + (book.variant.empty() ? "Vol. " : ", Vol. "));
        // The book may be the first volume, or a pile of new copies.
        const bool doubtful = adds_volume ? !row.variant.ends_with("Vol. 1")
                                          : book.stock > std::max<std::int64_t>(row.stock, 1);
        if (book.condition.empty() && book.sku.empty() && book.isbn == row.isbn &&
            (adds_volume || book.variant == row.variant) &&
            !spelling.contradicts(year_of(book), year_of(row)) &&
            !spelling.contradicts(book.publisher, row.publisher) &&
            !spelling.contradicts(spelling.authors(book), spelling.authors(row)))
            found.push_back({stored, Likeness::stripped, doubtful});
    }
    return found;
}

/// The books that the row's ISBN names without its volume, and without a condition that names no used state.
/// Such a condition is a question, and so is a volume if others share the ISBN, as those of a set do.
std::vector<Candidate> plain_editions_for(const Inventory& inventory, const ImportBooks& import,
                                          const Book& row) {
    // On a sheet of quantities, "Good" may also say that new books are undamaged.
    const bool may_be_check = lists_quantities(parse_purpose(import.purpose).value_or(Purpose::catalogue)) &&
                              !import.add_new && row.sku.empty();
    const bool is_used = !row.condition.empty() && !may_be_check && names_used_state(row.condition);
    const std::string variant = spelling_key(without_volume(row.variant));
    if (row.condition.empty() ? variant == spelling_key(row.variant) : is_used) return {};
    const auto has_isbn = [&](const auto& other) { return other.values.isbn == row.isbn; };
    bool doubtful = !row.condition.empty() || std::ranges::count_if(import.books, has_isbn) > 1;
    std::vector<Candidate> found;
    for (const StoredBook* stored : inventory.with_isbn(row.isbn)) {
        const Book book = stored->book();
        const std::string plain = without_volume(book.variant);
        if (is_special_copy(book) || (!variant.empty() && variant != spelling_key(plain))) continue;
        doubtful = doubtful || plain != book.variant;
        found.push_back({stored, Likeness::stripped});
    }
    for (Candidate& one : found)
        one.doubtful = doubtful;
    return found;
}

std::vector<Candidate> candidates_for(const Catalog& catalog, const ImportBooks& import,
                                      const record::Patch<ImportedBook>& given, const Book& row,
                                      std::optional<ItemId> chosen) {
    const Inventory& inventory = catalog.inventory;
    if (const StoredBook* book = inventory.find(chosen.value_or(ItemId{}))) return {{book, Likeness::chosen}};
    if (const StoredBook* book = inventory.find(row.id)) return {{book, Likeness::id}};
    // A SKU that contradicts the ISBN may be a supplier's.
    if (const StoredBook* book = inventory.with_sku(row.sku);
        book != nullptr && !has_other_isbn(inventory, book->book(), row))
        return {{book, Likeness::id}};
    const Spelling spelling{catalog.rules_level() >= 11, catalog.rules_level() >= 12};
    std::vector<Candidate> found;
    if (!row.isbn.empty()) found = editions_for(inventory, given, row, spelling);
    // Beside used copies, an unknown SKU may be that of a further one.
    if (!row.sku.empty() && row.condition.empty() && !found.empty() &&
        std::ranges::any_of(inventory.with_isbn(row.isbn),
                            [](const StoredBook* book) { return !book->book().condition.empty(); }))
        found.front() = {found.front().book, Likeness::isbn, true};
    if (found.empty() && row.id == ItemId{} && !row.title.empty())
        found = namesakes_of(inventory, given, row, spelling);
    if (found.empty() && row.id == ItemId{} && !edition_of(row).empty())
        found = stripped_copies_of(catalog, row);
    if (found.empty() && !row.isbn.empty() && catalog.rules_level() >= 12 && row.id == ItemId{})
        found = plain_editions_for(inventory, import, row);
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

/// Whether a word of `title` begins like one of `other`. Tills and suppliers shorten titles.
bool shares_word(const std::string& title, const std::string& other) {
    constexpr std::size_t letters = 4;
    const std::string words = spelling_key(title), known = ' ' + spelling_key(other) + ' ';
    for (std::size_t at = 0; at < words.size(); at = std::min(words.find(' ', at), words.size()) + 1) {
        const std::string word = words.substr(at, words.find(' ', at) - at);
        if (word.size() >= letters - 1 && word != "the" &&
            known.find(word.substr(0, letters)) != std::string::npos)
            return true;
    }
    return known.starts_with(' ' + words) || (' ' + words + ' ').starts_with(known);
}

std::string digits_in(std::string title) {
    std::erase_if(title, [](char c) { return c < '0' || c > '9'; });
    return title;
}

/// The books that rows have got, each with how, and the row.
using ClaimedBooks = std::map<ItemId, std::pair<Likeness, std::size_t>>;

/// `adds_up`: rows may name one book in different ways, so a claim settles no doubt.
RowMatch claim_book(std::size_t row, const std::vector<Candidate>& candidates, Likeness likeness,
                    ClaimedBooks& claimed, bool adds_up, Likeness certain) {
    RowMatch match;
    const bool asks = adds_up && std::ranges::count(candidates, likeness, &Candidate::likeness) > 1;
    for (const Candidate& one : candidates) {
        if (one.likeness != likeness) continue;
        if (const auto claim = claimed.find(one.book->id); claim != claimed.end() && !asks) {
            const auto [how, holder] = claim->second;
            if (likeness == Likeness::stripped) continue; // a further copy or volume
            if (adds_up || how == likeness || likeness <= certain) match.repeats = holder;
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
    return Spelling().identity(book);
}

std::string without_volume(const std::string& variant) {
    const std::size_t comma = variant.rfind(", ");
    const std::string last = comma == std::string::npos ? variant : variant.substr(comma + 2),
                      key = spelling_key(last);
    constexpr std::array words{"vol.", "vol ",  "volume ", "book ", "part ", "no.",
                               "#",    "band ", "bd.",     "teil ", "tome "};
    const bool is_volume = last.find_first_not_of("IVX.") == std::string::npos ||
                           std::ranges::any_of(words, [&](const char* word) {
                               return key.starts_with(word) && !key.starts_with("book club");
                           });
    return is_volume ? variant.substr(0, comma == std::string::npos ? 0 : comma) : variant;
}

bool names_used_state(const std::string& condition) {
    Book copy;
    std::string& words = copy.variant = ' ' + spelling_key(condition) + ' ';
    std::ranges::replace_if(words, [](char c) { return c > ' ' && c < 'A'; }, ' ');
    constexpr std::array grades{" fine ", " good ",       " vg ",          " fair ",     " poor ",
                                " worn ", " acceptable ", " collectible ", " like new ", " as new ",
                                " gut",   " akzeptabel ", " wie neu ",     " bon ",      " comme neuf "};
    return is_special_copy(copy) ||
           std::ranges::any_of(grades, [&](const char* grade) { return words.contains(grade); });
}

bool names_other_book(const Catalog& catalog, const ImportedBook& row, const Book& book, bool takes_title) {
    if (catalog.rules_level() < 11) // old logs: only an id from another system counts
        return row.id == book.id && (book.isbn.empty() || row.isbn.empty()
                                         ? !row.title.empty() && row.title != book.title && !takes_title
                                         : row.isbn != book.isbn && row.title != book.title);
    const Spelling spelling;
    const bool by_id = row.id == book.id, renames = spelling.contradicts(book.title, row.title);
    const auto is_known = [&](const std::string& name) {
        return std::ranges::count(book.authors, author_key(name), author_key) > 0;
    };
    const bool same_author = std::ranges::any_of(row.authors, is_known);
    if (by_id && has_other_isbn(catalog.inventory, book, row))
        return renames || row.title.empty() || !takes_title;
    if (!by_id && !row.sku.empty() && spelling.of(row.sku) == spelling.of(book.sku) &&
        (row.isbn.empty() || book.isbn.empty())) {
        // Only the SKU agrees. It may be a supplier's, or that of a whole series.
        const bool is_unnamed = row.title.empty() && row.cost + row.stock > 0;
        if ((!row.isbn.empty() && (renames || is_unnamed)) ||
            spelling.contradicts(digits_in(book.title), digits_in(row.title)))
            return true;
    }
    if (!renames || (by_id && row.exported > 0)) return false;
    const bool same_code = (!row.isbn.empty() && row.isbn == book.isbn) ||
                           (!row.sku.empty() && spelling.of(row.sku) == spelling.of(book.sku));
    if (!same_code || same_author) return by_id && !same_code;
    return !shares_word(row.title, book.title) ||
           (takes_title && !row.authors.empty() && !book.authors.empty());
}

Book with_defaults(const ImportBooks& import, const record::Patch<ImportedBook>& row) {
    Book book;
    import.defaults.apply_to(book);
    row.apply_to(book);
    book.id = row.values.id;
    return book;
}

std::vector<RowMatch> match_rows(const Catalog& catalog, const ImportBooks& import, bool adds_up) {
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
        const std::string identity = Spelling{catalog.rules_level() >= 11}.identity(row);
        std::size_t first = identity.empty() ? i : identities.emplace(identity, i).first->second;
        if (row.id != ItemId{}) first = ids.emplace(row.id, i).first->second;
        if (first != i) matches[i].repeats = first;
        candidates[i] = candidates_for(catalog, import, import.books[i], row, chosen[i]);
    }
    ClaimedBooks claimed;
    // In a price list, a bare ISBN repeats a claimed book. In a catalogue it may add another variant.
    const Likeness certain =
        import.purpose == "prices" && catalog.rules_level() >= 12 ? Likeness::isbn : Likeness::identity;
    for (const Likeness likeness : {Likeness::chosen, Likeness::id, Likeness::identity, Likeness::isbn,
                                    Likeness::name, Likeness::title, Likeness::stripped})
        for (std::size_t i = 0; i < count; ++i)
            if (matches[i].books.empty() && !matches[i].repeats)
                matches[i] = claim_book(i, candidates[i], likeness, claimed, adds_up, certain);
    return matches;
}

} // namespace bookstore::shop
