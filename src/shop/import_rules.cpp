// Plans a batch of an import. The preview shows the plan, and the command publishes it.

#include <algorithm>
#include <map>
#include <set>

#include <bookstore/base/text.hpp>

#include "shop/book_edits.hpp"
#include "shop/import_matching.hpp"

namespace bookstore::shop {
namespace {

using ImportRow = record::Patch<ImportedBook>;

/// The decision about one row.
struct RowDecision {
    ImportResult result;
    Edited edit = {}; ///< of a book that is added or updated

    bool writes() const {
        return result.result == import_result::added || result.result == import_result::updated;
    }
};

RowDecision refuse_row(std::string reason, std::string problem, ItemId item = {}) {
    return {{std::string(import_result::refused), item, {}, std::move(problem), std::move(reason)}};
}

RowDecision refuse_repeated_row() {
    return refuse_row("repeated", "another row is about the same book");
}

RowDecision ask_which_book(const Inventory::Books& books) {
    const std::string other = books.size() > 1 ? "item " + std::to_string(number(books[1]->id)) +
                                                     "; give its id, or its ISBN and variant"
                                               : "another edition; give its id, or a variant";
    RowDecision decision =
        refuse_row("ambiguous", "this may be item " + std::to_string(number(books[0]->id)) + " or " + other);
    for (const StoredBook* book : books | std::views::take(variants_max))
        decision.result.candidates.push_back(book->id);
    return decision;
}

std::int64_t held_copies(const Catalog& catalog, const StoredBook& book) {
    return book.reserved + catalog.holdings.ordered_copies(book.id);
}

/// As far as further decisions depend on it.
StoredBook stored_after(const StoredBook& before, const Edited& edit) {
    StoredBook after = StoredBook::of(edit.book);
    after.reserved = before.reserved;
    const bool described = edit.changes("description") || !edit.book.description.empty();
    after.description_hash = described ? description_hash(edit.book.description) : before.description_hash;
    return after;
}

/// Decides rows while the catalog stays as it is. References outlive it.
class ImportPlanner {
public:
    ImportPlanner(const Catalog& catalog, const ImportBooks& import) : catalog_(catalog), import_(import) {}

    std::vector<RowDecision> plan() {
        for (const ImportRow& row : import_.books)
            named_ids_.insert(row.values.id);
        const std::vector<RowMatch> matches = match_rows(catalog_, import_);
        std::vector<RowDecision> decisions(matches.size());
        for (std::size_t i = 0; i < matches.size(); ++i) {
            if (matches[i].repeats) continue;
            RowDecision& decision = decisions[i] = decide(import_.books[i], matches[i], is_chosen(i));
            if (decision.writes()) reserve_isbn(decision);
            if (decision.writes()) add_surprises(import_.books[i], decision);
        }
        for (std::size_t i = 0; i < matches.size(); ++i)
            if (const auto first = matches[i].repeats)
                decisions[i] = decide_repeated(import_.books[i], decisions[*first]);
        return decisions;
    }

    /// Below release_0_2_level each row is published before the next one is decided.
    RowDecision decide_alone(const ImportRow& row) {
        RowDecision decision =
            decide(row, match_before_release_0_2(catalog_.inventory, with_defaults(import_, row)), false);
        decision.result.reason.clear();
        decision.result.candidates.clear();
        return decision;
    }

private:
    bool is_chosen(std::size_t index) const {
        const auto found = std::ranges::lower_bound(import_.matches, index, {}, &ChosenMatch::row);
        return found != import_.matches.end() && found->row == index && found->item != ItemId{};
    }

    RowDecision decide(const ImportRow& row, const RowMatch& match, bool chosen) {
        if (match.books.empty()) return decide_new(row, nullptr);
        if (match.books.size() > 1 || match.doubtful) return ask_which_book(match.books);
        const StoredBook& book = *match.books.front();
        // The corrected file after an undoing. A book that has orders must not turn into another one.
        const bool returns =
            import_.planned && catalog_.withdrawn_books.find(book.id) != nullptr && row.values.listed &&
            (book.sold + book.reserved == 0 || row.values.id != book.id || row.values.title == book.title);
        return returns ? decide_new(row, &book) : decide_known(row, book, chosen);
    }

    /// A further row about a book applies on top of `first`. Clients that import a file leave such rows out.
    RowDecision decide_repeated(const ImportRow& row, const RowDecision& first) {
        if (first.result.result == import_result::refused) return refuse_repeated_row();
        const auto [place, is_first] = repeated_books_.try_emplace(first.result.item);
        StoredBook& book = place->second;
        if (is_first) {
            if (const StoredBook* stored = catalog_.inventory.find(first.result.item)) book = *stored;
            if (first.writes()) book = stored_after(book, first.edit);
        }
        RowDecision decision = decide_known(row, book, false);
        if (decision.edit.changes("isbn") || decision.edit.changes("variant")) reserve_isbn(decision);
        if (decision.writes()) book = stored_after(book, decision.edit);
        if (decision.result.reason.empty()) decision.result.reason = "repeated";
        return decision;
    }

    /// 0: there is none.
    ItemId free_id(ItemId wished) const {
        const auto is_used = [&](ItemId id) { return named_ids_.contains(id) || new_ids_.contains(id); };
        if (wished != ItemId{} && catalog_.inventory.find(wished) == nullptr && !is_used(wished))
            return wished;
        std::uint64_t next = number(catalog_.inventory.next_free().value_or(ItemId{item_number_max + 1}));
        if (!new_ids_.empty()) next = std::max(next, number(*new_ids_.rbegin()) + 1);
        while (is_used(ItemId{next}))
            ++next;
        return ItemId{next > item_number_max ? 0 : next};
    }

    /// Reserved copies and those of open orders stand on the shelf, too.
    std::int64_t stock_for_sale(const StoredBook& book, std::int64_t copies) const {
        return import_.counted ? std::max<std::int64_t>(copies - held_copies(catalog_, book), 0) : copies;
    }

    /// `withdrawn`, if not null, becomes the new book, and keeps the details that the row lacks.
    RowDecision decide_new(const ImportRow& row, const StoredBook* withdrawn) {
        for (const auto& [member, name] :
             {std::pair("title", "title"), {"topic", "topic"}, {"cost", "price"}})
            if (!row.has(member) && !import_.defaults.has(member))
                return refuse_row("needs_" + std::string(name),
                                  "the shop does not have this book, and a new one needs a " +
                                      std::string(name));
        Book book = with_defaults(import_, row);
        if (book.variant.empty()) book.variant = row.values.new_variant;
        if (withdrawn != nullptr) return decide_withdrawn(row, std::move(book), *withdrawn);
        if (book.id == ItemId{}) book.id = free_id(row.values.new_id);
        if (book.id == ItemId{})
            return refuse_row("needs_id", "there is no id above the highest one; give the book an id");
        if (auto problem = record::check(book)) return refuse_row("invalid", std::move(*problem));
        if (const auto taken = isbn_conflict(catalog_, book))
            return refuse_row("isbn_taken", taken->refusal().detail);
        new_ids_.insert(book.id);
        return {{std::string(import_result::added), book.id}, {std::move(book), {}}};
    }

    RowDecision decide_withdrawn(const ImportRow& row, Book given, const StoredBook& book) const {
        record::Patch<Book> patch{std::move(given), {"listed", "stock"}};
        record::for_each_field<Book>([&]<typename F>(F) {
            if (!F::rules.read_only && (row.has(F::name) || import_.defaults.has(F::name)))
                patch.members.emplace_back(F::name);
        });
        // Deliveries since the undone import stay, and the file knows nothing of the sales.
        patch.values.stock = std::max(book.stock, patch.values.stock - book.sold - book.reserved);
        Edited edit = edited(book, patch);
        if (auto problem = record::check(edit.book)) return refuse_row("invalid", std::move(*problem));
        if (const auto taken = isbn_conflict(catalog_, edit.book))
            return refuse_row("isbn_taken", taken->refusal().detail);
        return {{std::string(import_result::added), book.id}, std::move(edit)};
    }

    RowDecision decide_known(ImportRow row, const StoredBook& book, bool chosen) const {
        if (!import_.update_stock) std::erase(row.members, "stock");
        if (row.values.keeps_cost) std::erase(row.members, "cost");
        row.values.stock = stock_for_sale(book, row.values.stock);
        Edited edit = edited(book, row);
        // An id from another system must not turn a book into another one.
        const bool both_have_isbns = book.isbn != 0 && !row.values.isbn.empty();
        const bool same_title = row.has("title") && !edit.changes("title");
        const bool other_book =
            both_have_isbns ? edit.changes("isbn") && !same_title : edit.changes("title") && !import_.update;
        if (row.values.id == book.id && other_book && !chosen)
            return refuse_row("other_book",
                              "the shop has another book with the id " + std::to_string(number(book.id)),
                              book.id);
        ImportResult result{std::string(edit.changed.empty() ? import_result::same : import_result::differs),
                            book.id, edit.changed};
        if (!import_.update) {
            std::erase_if(row.members, [](const std::string& name) { return name != "stock"; });
            edit = edited(book, row);
        }
        if (edit.changed.empty()) return {std::move(result)};
        if (auto problem = record::check(edit.book))
            return refuse_row("invalid", std::move(*problem), book.id);
        if (const auto taken = isbn_conflict(catalog_, edit.book))
            return refuse_row("isbn_taken", taken->refusal().detail, book.id);
        return {{std::string(import_result::updated), book.id, edit.changed}, std::move(edit)};
    }

    /// Refuses the row if earlier rows have taken its ISBN and variant, or the ISBN's last place.
    void reserve_isbn(RowDecision& decision) {
        const Book& book = decision.edit.book;
        if (book.isbn.empty()) return;
        const bool joins = catalog_.inventory.find(book.id) == nullptr || decision.edit.changes("isbn");
        if (!editions_.insert(identity_of(book)).second)
            decision = refuse_repeated_row();
        else if (joins &&
                 catalog_.inventory.with_isbn(book.isbn).size() + joined_[book.isbn]++ >= variants_max)
            decision = refuse_row("isbn_taken", IsbnTaken{.full = true}.refusal().detail);
    }

    void add_surprises(const ImportRow& row, RowDecision& decision) const {
        ImportResult& result = decision.result;
        const Edited& edit = decision.edit;
        const Book& book = edit.book;
        const auto note = [&](std::string_view surprise, bool applies) {
            if (applies) result.surprises.emplace_back(surprise);
        };
        const StoredBook* old = catalog_.inventory.find(book.id);
        if (old == nullptr || result.result == import_result::added) {
            note(surprise::price_zero, book.cost == 0 && row.has("cost"));
            note(surprise::held_copies, old != nullptr && old->sold + old->reserved > 0);
            note(surprise::other_variant,
                 old == nullptr && !book.isbn.empty() && !catalog_.inventory.with_isbn(book.isbn).empty());
            return;
        }
        const bool renames = base::lower_ascii(book.title) != base::lower_ascii(old->title);
        const bool same_isbn = !row.values.isbn.empty() && !edit.changes("isbn");
        note(surprise::other_title, renames && row.values.id == book.id && !same_isbn);
        note(surprise::price_zero, book.cost == 0 && old->cost > 0);
        note(surprise::price_jump, book.cost > 0 && price_jumps(old->cost, book.cost));
        const std::int64_t held = edit.changes("stock") ? held_copies(catalog_, *old) : 0;
        note(surprise::held_copies,
             import_.counted ? row.values.stock < held : held > 0 && book.stock > old->stock);
        if (edit.changes("stock") && book.stock != row.values.stock) result.stock = book.stock;
        if (!result.surprises.empty()) result.former = {{{}, old->title, {}, old->cost}, {"title", "cost"}};
    }

    const Catalog& catalog_;
    const ImportBooks& import_;
    std::set<ItemId> named_ids_, new_ids_;
    std::map<ItemId, StoredBook> repeated_books_;
    std::set<std::string> editions_;            ///< identities of the planned books that have an ISBN
    std::map<std::string, std::size_t> joined_; ///< the number of books that get each ISBN
};

/// `import`: its id; 0: the entry cannot be undone.
void publish_row(Catalog& catalog, RowDecision& decision, EntryNumber import, Entry entry) {
    if (!decision.writes()) return;
    const StoredBook* old = catalog.inventory.find(decision.result.item);
    if (import != EntryNumber{}) {
        ImportMark& mark =
            entry.import.emplace(ImportMark{import, decision.result.result == import_result::added});
        if (old != nullptr && !mark.added) {
            record::Patch<Book> before{old->book(), decision.edit.changed};
            std::erase(before.members, "stock");
            if (std::erase(before.members, "description") > 0)
                mark.description_version = old->description_key;
            before.apply_to(mark.former.values);
            mark.former.members = std::move(before.members);
        }
    }
    if (old == nullptr) return publish_addition(catalog, std::move(decision.edit.book), std::move(entry));
    const bool moves = decision.edit.changes("stock");
    publish_edit(catalog, *old, std::move(decision.edit), moves, std::move(entry));
}

std::optional<CatalogOutcome> refuse_batch(const Catalog& catalog, const ImportBooks& import) {
    if (record::check(import)) return InvalidCommand{};
    for (const ChosenMatch& match : import.matches)
        if (match.item != ItemId{} && catalog.inventory.find(match.item) == nullptr)
            return UnknownItem{match.item};
    return std::nullopt;
}

} // namespace

record::Problem ImportBooks::problem() const {
    const bool rise =
        std::ranges::adjacent_find(matches, std::greater_equal(), &ChosenMatch::row) == matches.end();
    if (rise && (matches.empty() || matches.back().row < books.size())) return std::nullopt;
    return "the rows in matches must be indexes of books, in rising order";
}

CatalogOutcome change(Catalog& catalog, const ImportBooks& import, Entry entry) {
    if (auto refusal = refuse_batch(catalog, import)) return std::move(*refusal);
    // A catalog that takes these entries over does not know the key, and recognises the books instead.
    entry.key.clear();
    entry.request = 0;
    Imported imported{.results = {}, .planned = import.planned};
    if (!import.planned) {
        for (const ImportRow& row : import.books) {
            RowDecision decision = ImportPlanner(catalog, import).decide_alone(row);
            publish_row(catalog, decision, {}, entry);
            imported.results.push_back(std::move(decision.result));
        }
        return imported;
    }
    const ImportRecord* begun = catalog.imports.find(import.import);
    const EntryNumber next{catalog.shop.journal ? number(catalog.journal.head().number) + 1 : 0};
    const EntryNumber id = begun != nullptr && begun->pending == begun->last ? begun->id : next;
    std::vector<RowDecision> plan = ImportPlanner(catalog, import).plan();
    for (const bool repeated : {false, true})
        for (RowDecision& decision : plan)
            if ((decision.result.reason == "repeated") == repeated) publish_row(catalog, decision, id, entry);
    imported.results.reserve(plan.size());
    for (RowDecision& decision : plan)
        imported.results.push_back(std::move(decision.result));
    if (catalog.imports.find(id) != nullptr) imported.import = id;
    return imported;
}

CatalogOutcome preview(const Catalog& catalog, const ImportBooks& import) {
    if (!catalog.is_open() || catalog.may_be_outdated()) return NotReady{};
    if (auto refusal = refuse_batch(catalog, import)) return std::move(*refusal);
    Imported imported{.results = {}, .planned = import.planned};
    if (import.planned)
        for (RowDecision& decision : ImportPlanner(catalog, import).plan())
            imported.results.push_back(std::move(decision.result));
    else
        for (const ImportRow& row : import.books)
            imported.results.push_back(ImportPlanner(catalog, import).decide_alone(row).result);
    for (ImportResult& result : imported.results)
        if (result.result == import_result::added || catalog.inventory.find(result.item) == nullptr)
            result.item = {};
    return imported;
}

void fit_before_release_0_2(record::Patch<ImportedBook>& row, bool update) {
    if (row.values.keeps_cost && update) std::erase(row.members, "cost");
    std::erase(row.members, "keeps_cost");
    std::erase(row.members, "new_variant"); // the former rules would not find a book with this variant again
    row.values.keeps_cost = false;
    row.values.new_variant.clear();
}

} // namespace bookstore::shop
