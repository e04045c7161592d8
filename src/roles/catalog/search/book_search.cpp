#include "roles/catalog/search/book_search.hpp"

#include <algorithm>
#include <limits>
#include <map>
#include <string_view>
#include <utility>

#include <boost/algorithm/string.hpp>

#include <bookstore/platform/base/text.hpp>
#include <bookstore/platform/record/json.hpp>

#include "roles/catalog/search/relevance.hpp"

namespace bookstore::roles::catalog {
namespace {

using shop::StoredBook;
using storage::TextIndex;
using storage::TextQuery;
using Sort = Query::Sort;

/// Of books that are not ranked.
bool has_rising_ids(Sort sort) {
    return sort == Sort::id || sort == Sort::relevance;
}

/// One entry of `authors` may name several people: "Ann Example, Bo Sample and Cy Test".
bool names_author(std::string entry, const std::string& key) {
    const auto is_author = [&](const std::string& name) { return shop::author_key(name) == key; };
    if (is_author(entry)) return true;
    for (const char* joint : {" and ", " & ", " und ", " et ", " with ", "/"})
        boost::replace_all(entry, joint, ";");
    std::vector<std::string> names, listed;
    boost::split(names, entry, [](char c) { return c == ';'; });
    boost::split(listed, entry, [](char c) { return c == ';' || c == ','; });
    return std::ranges::any_of(names, is_author) ||
           (key.contains(' ') && std::ranges::any_of(listed, is_author));
}

/// Parses the book's details only if they have the name's last ASCII letters somewhere, in any case.
bool has_author(const StoredBook& book, const std::string& name) {
    constexpr std::string_view letters = "abcdefghijklmnopqrstuvwxyz";
    const std::string key = shop::author_key(name);
    std::string_view run = std::string_view(key).substr(0, key.find_last_of(letters) + 1);
    run.remove_prefix(run.find_last_not_of(letters) + 1);
    const auto same = [](char stored, char sought) { return (stored | 0x20) == sought; };
    return std::ranges::search(book.details, run, same).size() == run.size() &&
           std::ranges::any_of(book.book().authors,
                               [&](const auto& entry) { return names_author(entry, key); });
}

/// Compares supplier names as the reports do, ignoring differences in spelling. For speed, reads only the
/// `supplier` member of the book's JSON.
bool has_supplier(const StoredBook& book, const std::string& name) {
    constexpr std::string_view member = R"("supplier":)";
    const std::size_t begin = book.details.find(member);
    if (begin == std::string::npos) return false;
    std::size_t end = begin + member.size() + 1;
    while (end < book.details.size() && book.details[end] != '"')
        end += book.details[end] == '\\' ? 2u : 1u;
    const std::string_view stored =
        std::string_view(book.details).substr(0, end + 1).substr(begin + member.size());
    return shop::spelling_key(stored) == shop::spelling_key(record::to_json(name));
}

bool passes_filters(const Query& query, const StoredBook& book) {
    return (book.unlisted == query.unlisted || query.waiting) &&
           (!query.untracked || (book.untracked && book.at_counter)) &&
           (!query.topic || book.topic == *query.topic) && (!query.in_stock || book.on_sale() > 0) &&
           (!query.stock_max || book.on_sale() <= *query.stock_max) &&
           (query.supplier.empty() || has_supplier(book, query.supplier)) &&
           (query.author.empty() || has_author(book, query.author));
}

/// Also with the two or five digits of the second barcode, which some scanners append.
std::optional<std::string> scanned_isbn(std::string_view text) {
    std::string code(text);
    std::erase_if(code, [](char c) { return c == '-' || c == ' '; });
    if ((code.size() == 15 || code.size() == 18) && base::parse_unsigned(code)) code.resize(13);
    return shop::parse_isbn(code);
}

/// "ISBN-13: 978-0-14-143958-7", or an ISBN among other words.
std::optional<std::string> isbn_among(std::string_view words) {
    for (std::size_t at = 0; at < words.size(); ++at) {
        if (at > 0 && words[at - 1] >= '0' && words[at - 1] <= '9') continue;
        const std::string_view rest = words.substr(at);
        for (const std::string_view part : {rest, rest.substr(0, rest.find_first_not_of("0123456789-xX"))})
            if (auto isbn = scanned_isbn(part)) return isbn;
    }
    return std::nullopt;
}

/// A book that may belong on a page.
struct Candidate {
    const StoredBook* book = nullptr;
    bool certain = true;    ///< it has the words of the query
    std::uint64_t rank = 0; ///< for relevance
};

/// Fills a page from candidates in the order of the list, until the page is full or has taken too much work.
class PageFiller {
public:
    /// Units of work, in proportion to their time.
    static constexpr std::size_t walk_work = 1, supplier_work = 10, index_work = 10, text_work = 20;

    /// `words` is null for a list without a search.
    PageFiller(const Query& query, const TextQuery* words, std::size_t books_max, std::size_t bytes_max)
        : query_(query), words_(words), books_max_(books_max), bytes_left_(bytes_max) {}

    /// `work` is that of finding the candidate. Returns false when the page has ended before it.
    bool offer(const Candidate& candidate, std::size_t work) {
        if (work_ >= books_examined_max) return end_at(last_examined_);
        last_examined_ = candidate;
        work_ +=
            work + (query_.author.empty() ? 0 : text_work) + (query_.supplier.empty() ? 0 : supplier_work);
        const StoredBook& book = *candidate.book;
        if (!passes_filters(query_, book)) return true;
        if (words_ != nullptr && !candidate.certain) {
            work_ += text_work - work;
            if (!book_matches(*words_, book)) return true;
        }
        const std::size_t bytes = json_bytes_max(book);
        if (page_.books.size() == books_max_ || bytes > bytes_left_) return end_at(last_taken_);
        bytes_left_ -= bytes;
        last_taken_ = candidate;
        page_.books.push_back(&book);
        return true;
    }

    bool has_ended() const { return page_.next.has_value(); }
    FoundPage take() { return std::move(page_); }

    PagePosition position(const Candidate& candidate) const {
        PagePosition position = position_of(*candidate.book, query_.sort);
        if (query_.sort == Sort::relevance) position.number = candidate.rank;
        return position;
    }

private:
    /// An escaped byte takes up to six. `details` is JSON already.
    static std::size_t json_bytes_max(const StoredBook& book) {
        constexpr std::size_t names_and_numbers = 200;
        return names_and_numbers + 6 * (book.title.size() + book.topic.size()) + book.details.size();
    }

    bool end_at(const Candidate& last) {
        page_.next = position(last);
        return false;
    }

    const Query& query_;
    const TextQuery* words_;
    std::size_t books_max_, bytes_left_, work_ = 0;
    Candidate last_examined_, last_taken_;
    FoundPage page_;
};

/// Chooses the cheapest source of candidates for one page.
class PageSearch {
public:
    PageSearch(const Query& query, const PagePosition& after, const shop::CatalogState& state,
               const BookIndex& index)
        : query_(query),
          after_(after),
          state_(state),
          books_(index.books(query.unlisted)),
          words_(query.words ? TextQuery(*query.words)
                             : TextQuery(shop::author_key(query.author)).completed()),
          uses_text_(query.words || words_.matches(query.author)),
          page_(query, query.words ? &words_ : nullptr, static_cast<std::size_t>(query.limit),
                page_bytes_max) {}

    FoundPage run() && {
        if (const auto with_isbn = books_with_isbn(); !with_isbn.empty())
            offer_sorted(with_isbn);
        else if (query_.words && query_.sort == Sort::relevance)
            return ranked_page();
        else
            offer_unranked();
        return page_.take();
    }

private:
    using Candidates = std::vector<Candidate>;

    /// The text index has its books in the order of ids, both ways, and the state's topics in rising order.
    void offer_unranked() {
        const bool rising = has_rising_ids(query_.sort);
        const bool falling = query_.sort == Sort::newest;
        const StoredBook* coded = book_with_sku();
        const bool may_sort = !rising && (!falling || query_.topic);
        if (auto few = may_sort || coded != nullptr ? few_candidates() : std::nullopt) {
            if (coded != nullptr) {
                std::erase_if(*few, [&](const Candidate& other) { return other.book == coded; });
                few->push_back({coded});
            }
            offer_sorted(*few);
        } else if (uses_text_ && (rising || falling))
            offer_matches(after_.id);
        else if (rising)
            offer_from_state();
        else
            books_.walk(query_.sort, after_, [&](const StoredBook& book) {
                return page_.offer({&book, false}, PageFiller::walk_work);
            });
    }

    /// The state has an index of topics for listed books.
    bool state_has_topic() const { return query_.topic && !query_.unlisted; }

    Candidates books_with_isbn() const {
        Candidates found;
        if (!query_.words) return found;
        // The SKU of a used copy often contains its ISBN.
        const bool has_other_words = query_.sort == Sort::relevance && book_with_sku() == nullptr;
        if (const auto isbn = has_other_words ? isbn_among(*query_.words) : scanned_isbn(*query_.words))
            for (const StoredBook* book : state_.with_isbn(*isbn))
                if (book->unlisted == query_.unlisted) found.push_back({book});
        return found;
    }

    /// A SKU may be a word or a year, too, so its book does not replace the other matches.
    const StoredBook* book_with_sku() const {
        const StoredBook* book = query_.words ? state_.with_sku(boost::trim_copy(*query_.words)) : nullptr;
        return book != nullptr && passes_filters(query_, *book) ? book : nullptr;
    }

    /// All books of the search or of the topic, if either has at most books_sorted_max.
    std::optional<Candidates> few_candidates() const {
        Candidates found;
        if (uses_text_) {
            std::vector<std::pair<std::uint64_t, bool>> ids;
            books_.text().find(words_, 0, TextIndex::Direction::rising, [&](std::uint64_t id, bool certain) {
                ids.emplace_back(id, certain);
                return ids.size() <= books_sorted_max;
            });
            if (ids.size() <= books_sorted_max) {
                for (const auto& [id, certain] : ids)
                    found.push_back({&books_.at(id), certain});
                return found;
            }
        }
        if (!state_has_topic()) return std::nullopt;
        for (const StoredBook* book : state_.page(query_.topic, shop::ItemId{0}, books_sorted_max + 1))
            found.push_back({book, false});
        if (found.size() > books_sorted_max) return std::nullopt;
        return found;
    }

    void offer_sorted(const Candidates& candidates) {
        const auto before = [&](const PagePosition& a, const PagePosition& b) {
            return query_.sort == Sort::newest ? b < a : a < b;
        };
        std::vector<std::pair<PagePosition, const Candidate*>> rest;
        for (const Candidate& candidate : candidates) {
            if (!passes_filters(query_, *candidate.book)) continue;
            PagePosition position = page_.position(candidate);
            if (after_.id == 0 || before(after_, position))
                rest.emplace_back(std::move(position), &candidate);
        }
        // A heap, because most pages need few of them.
        const auto later = [&](const auto& a, const auto& b) { return before(b.first, a.first); };
        std::make_heap(rest.begin(), rest.end(), later);
        for (; !rest.empty() && page_.offer(*rest.front().second, PageFiller::walk_work); rest.pop_back())
            std::pop_heap(rest.begin(), rest.end(), later);
    }

    void offer_from_state() {
        shop::ItemId after{after_.id};
        for (std::size_t wanted = query_.limit + 1;; wanted *= 2) {
            const auto books = query_.waiting    ? state_.awaited(after, wanted)
                               : query_.unlisted ? state_.unlisted(after, wanted)
                                                 : state_.page(query_.topic, after, wanted);
            for (const StoredBook* book : books)
                if (!page_.offer({book}, PageFiller::walk_work)) return;
            if (books.size() < wanted) return;
            after = books.back()->id;
        }
    }

    /// Offers the matches in the order of their ids, skipping those in `ranked`.
    void offer_matches(std::uint64_t after, const std::vector<std::uint64_t>& ranked = {}) {
        const auto direction =
            query_.sort == Sort::newest ? TextIndex::Direction::falling : TextIndex::Direction::rising;
        books_.text().find(words_, after, direction, [&](std::uint64_t id, bool certain) {
            return std::ranges::binary_search(ranked, id) ||
                   page_.offer({&books_.at(id), certain, Relevance::unranked}, PageFiller::index_work);
        });
    }

    /// The matches with the lowest ids.
    FoundPage first_matches(const TextQuery& words) const {
        PageFiller first(query_, &words, books_ranked_max, std::numeric_limits<std::size_t>::max());
        books_.text().find(words, 0, TextIndex::Direction::rising, [&](std::uint64_t id, bool certain) {
            return first.offer({&books_.at(id), certain}, PageFiller::index_work);
        });
        return first.take();
    }

    /// The ids above `after` of the first matches whose title begins with `key`, perhaps after an
    /// article. Equal titles come first in the order of titles.
    std::vector<std::uint64_t> titles_beginning_with(const std::string& key, std::uint64_t after) const {
        std::vector<std::uint64_t> ids;
        const auto add = [&](const std::string& beginning, std::size_t examined_max) {
            books_.walk(Sort::title, {0, beginning, 0}, [&](const StoredBook& book) {
                if (!title_key(book.title).starts_with(beginning)) return false;
                if (shop::number(book.id) > after && passes_filters(query_, book) &&
                    book_matches(words_, book))
                    ids.push_back(shop::number(book.id));
                return --examined_max > 0;
            });
        };
        add(key, books_ranked_max / 2);
        for (const std::string_view article : articles)
            add(std::string(article) + key, books_ranked_max / 2 / articles.size());
        return ids;
    }

    /// The rising ids above `after` that are ranked, too. A large topic must not hide titles with its name.
    std::vector<std::uint64_t> further_ranked(const Relevance& relevance, const FoundPage& first,
                                              std::uint64_t after) const {
        std::vector<std::uint64_t> ids = titles_beginning_with(relevance.key(), after);
        const auto is_literal = [&](const StoredBook* book) {
            return book_matches(relevance.words(), *book);
        };
        if (!std::ranges::all_of(first.books, is_literal))
            for (const StoredBook* book : first_matches(relevance.words()).books)
                if (shop::number(book->id) > after && book_matches(words_, *book))
                    ids.push_back(shop::number(book->id));
        std::ranges::sort(ids);
        ids.erase(std::unique(ids.begin(), ids.end()), ids.end());
        return ids;
    }

    /// The correction with the best-ranked book; among equals the one with the most books. Empty: none.
    std::string best_correction(const TextQuery& typed) const {
        const auto text_of = [&](std::uint64_t id) {
            const StoredBook& book = books_.at(id);
            return passes_filters(query_, book) ? std::optional(searched_text(book)) : std::nullopt;
        };
        std::map<std::string, std::vector<std::uint64_t>> ids_by_words;
        for (const TextIndex::Correction& correction : books_.text().corrections(typed, text_of))
            ids_by_words[correction.words].push_back(correction.id);
        std::string best;
        std::pair<std::uint64_t, std::ptrdiff_t> best_score{Relevance::unranked, 0};
        for (const auto& [words, ids] : ids_by_words) {
            const Relevance relevance(words);
            for (const std::uint64_t id : ids) {
                const std::pair score{Relevance::kind_of(relevance.rank(books_.at(id))), -std::ssize(ids)};
                if (score >= best_score) continue;
                best_score = score;
                best = words;
            }
        }
        return best;
    }

    /// Adds the first books whose title begins with the query but for its first or last words. Their words
    /// may be too frequent for a sample of the text index.
    void add_titles_within(const TextQuery& typed, std::vector<const StoredBook*>& sample) const {
        constexpr std::ptrdiff_t dropped_max = 3;
        constexpr std::size_t examined_max = 20;
        for (std::ptrdiff_t dropped = 1; dropped <= dropped_max && dropped < std::ssize(typed.terms);
             ++dropped) {
            for (const std::ptrdiff_t before : {std::ptrdiff_t{0}, dropped}) {
                TextQuery part("");
                part.terms.assign(typed.terms.begin() + before, typed.terms.end() - (dropped - before));
                const std::string key = title_key(part.text());
                std::size_t examined = 0;
                books_.walk(Sort::title, {0, key, 0}, [&](const StoredBook& book) {
                    if (!title_key(book.title).starts_with(key)) return false;
                    if (passes_filters(query_, book)) sample.push_back(&book);
                    return ++examined < examined_max;
                });
            }
        }
    }

    std::vector<const StoredBook*> partial_matches(const TextQuery& words) const {
        const auto is_wanted = [&](std::uint64_t id) { return passes_filters(query_, books_.at(id)); };
        std::vector<const StoredBook*> sample;
        for (const std::uint64_t id : books_.text().partial_matches(words, is_wanted))
            sample.push_back(&books_.at(id));
        return sample;
    }

    /// Changes words_, which find nothing: drops fillers, else corrects, else drops other words.
    void forgive() {
        const TextQuery typed = words_, telling = without_fillers(typed);
        const bool has_fillers = telling.terms.size() < typed.terms.size();
        std::vector<const StoredBook*> sample;
        if (has_fillers) sample = first_matches(telling).books;
        bool has_dropped = true;
        if (sample.empty()) {
            corrected_ = best_correction(typed);
            has_dropped = corrected_.empty();
            if (has_dropped && has_fillers) corrected_ = best_correction(telling);
        } else if (!Relevance(telling.text()).is_title_among(sample)) {
            // A slip can turn a word of a title into a filler: "black les".
            const std::string title = best_correction(typed);
            has_dropped = !Relevance(title).is_title_among(first_matches(TextQuery(title)).books);
            if (!has_dropped) corrected_ = title;
        }
        if (corrected_.empty()) {
            if (sample.empty()) sample = partial_matches(telling);
            add_titles_within(typed, sample);
            words_ = most_telling_part(typed, sample, books_.text());
        } else {
            words_ = TextQuery(corrected_).widened();
        }
        if (has_dropped)
            std::ranges::transform(words_.terms, std::back_inserter(words_used_), &TextQuery::Term::text);
    }

    /// The books that lack a word of the query and yet may be meant. `best` is the best rank of a match.
    Candidates near_matches(const Relevance& relevance, std::uint64_t best) const {
        Candidates found;
        if (!relevance.may_be_chance(best)) return found;
        std::vector<const StoredBook*> sample =
            partial_matches(without_fillers(relevance.words().completed()));
        add_titles_within(relevance.words(), sample);
        std::ranges::sort(sample);
        sample.erase(std::unique(sample.begin(), sample.end()), sample.end());
        for (const StoredBook* book : sample) {
            auto rank = relevance.names_volume() ? relevance.series_rank(*book) : std::nullopt;
            if (!rank && best != Relevance::unranked) rank = relevance.near_rank(*book); // else see forgive()
            if (rank && !book_matches(words_, *book)) found.push_back({book, true, *rank});
        }
        return found;
    }

    /// Each page ranks and corrects again, so its cursor needs only a rank and an id.
    FoundPage ranked_page() {
        words_ = words_.widened();
        FoundPage first = first_matches(words_);
        Relevance relevance(query_.words.value_or(""));
        const StoredBook* coded = book_with_sku();
        Candidates ranked;
        if (first.books.empty() && !first.next) ranked = near_matches(relevance, Relevance::unranked);
        if (first.books.empty() && !first.next && ranked.empty() && coded == nullptr) {
            forgive();
            first = first_matches(words_);
            relevance = Relevance(words_.text());
        }
        std::vector<std::uint64_t> further;
        if (first.next) further = further_ranked(relevance, first, first.next->id);
        if (after_.number < Relevance::unranked) {
            for (const std::uint64_t id : further)
                first.books.push_back(&books_.at(id));
            for (const StoredBook* book : first.books)
                ranked.push_back({book, true, relevance.rank(*book)});
            if (!first.books.empty() && words_used_.empty())
                std::ranges::copy(
                    near_matches(relevance, std::ranges::min(ranked, {}, &Candidate::rank).rank),
                    std::back_inserter(ranked));
            std::erase_if(ranked, [&](const Candidate& other) { return other.book == coded; });
            if (coded != nullptr) ranked.push_back({coded});
            offer_sorted(ranked);
        }
        if (coded != nullptr)
            further.insert(std::ranges::lower_bound(further, shop::number(coded->id)),
                           shop::number(coded->id));
        if (first.next && !page_.has_ended())
            offer_matches(after_.number < Relevance::unranked ? first.next->id : after_.id, further);
        FoundPage page = page_.take();
        page.corrected = corrected_;
        page.words_used = words_used_;
        return page;
    }

    const Query& query_;
    const PagePosition& after_;
    const shop::CatalogState& state_;
    const BookSet& books_;
    TextQuery words_; ///< of the search, or else of the author
    bool uses_text_;  ///< words_ find every book of the page
    PageFiller page_;
    std::string corrected_;
    std::vector<std::string> words_used_;
};

} // namespace

bool can_find_page(const Query& query, const BookIndex& index) {
    if (query.words || !query.author.empty()) return index.is_built(IndexPart::text);
    return has_rising_ids(query.sort) || index.is_built(IndexPart::orders);
}

FoundPage find_page(const Query& query, const PagePosition& after, const shop::CatalogState& state,
                    const BookIndex& index) {
    return PageSearch(query, after, state, index).run();
}

} // namespace bookstore::roles::catalog
