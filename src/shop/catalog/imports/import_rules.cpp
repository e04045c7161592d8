// Plans a batch of an import. The preview shows the plan, and the command publishes it.

#include <algorithm>
#include <functional>
#include <map>
#include <set>

#include <boost/algorithm/string/join.hpp>

#include <bookstore/platform/base/text.hpp>

#include "shop/catalog/book_edits.hpp"
#include "shop/catalog/imports/import_matching.hpp"
#include "shop/former/former.hpp"

namespace bookstore::shop {
namespace {

using ImportRow = record::Patch<ImportedBook>;

/// The decision about one row.
struct RowDecision {
    ImportResult result;
    Edited edit = {};                ///< of a book that is added or updated
    bool counts = false;             ///< it sets the stock of a known book, perhaps to the same number
    bool has_purchase_price = false; ///< the row gives a purchase price or discount
    bool revalues = false;           ///< a catalogue replaces a known book's stock and its purchase price
    std::optional<std::int64_t> given_price = {}; ///< the row's purchase price, even if it is 0
    std::optional<LineTotal> line = {};           ///< if set, gives the value of the row's copies

    bool writes() const {
        return counts || result.result == import_result::added || result.result == import_result::updated;
    }
};

bool gives_purchase_price(const ImportRow& row) {
    return row.values.purchase_price || !row.values.purchase_discount.empty() || row.values.purchase_total;
}

RowDecision refuse_row(std::string reason, std::string problem, ItemId item = {}) {
    return {{std::string(import_result::refused), item, {}, std::move(problem), std::move(reason)}};
}

RowDecision refuse_repeated_row() {
    return refuse_row("repeated", "another row is about the same book");
}

Purpose purpose_of(const ImportBooks& import) {
    return parse_purpose(import.purpose).value_or(Purpose::catalogue);
}

bool is_correction(const ImportBooks& import) {
    return import.replaces != EntryNumber{};
}

/// Whether the client of a correction has summed up all entries of the delivery and its other corrections.
bool knows_replaced(const Catalog& catalog, const ImportBooks& import) {
    std::int64_t entries = 0;
    for (const ImportRecord& one : catalog.imports.rows_from(import.replaces))
        if (one.original() == import.replaces && one.id != import.import) entries += one.entries();
    return entries == import.replaced_entries;
}

/// Sales or deliveries lower these members, and a file does not know of them.
bool counts_copies(std::string_view member) {
    return member == "stock" || member == "orderable" || member == "on_order";
}

/// As tills write titles.
bool is_in_capitals(std::string_view text) {
    const auto has = [&](char from, char to) {
        return std::ranges::any_of(text, [&](char c) { return c >= from && c <= to; });
    };
    return has('A', 'Z') && !has('a', 'z');
}

record::Patch<Book> former_values(const StoredBook& book, bool with_stock) {
    record::Patch<Book> former{{{}, book.title, {}, book.cost, with_stock ? book.stock : 0},
                               {"title", "cost"}};
    if (with_stock) former.members.emplace_back("stock");
    return former;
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

/// As far as further decisions depend on it.
StoredBook stored_after(const StoredBook& before, const Edited& edit) {
    StoredBook after = StoredBook::of(edit.book);
    after.reserved = before.reserved;
    const bool described = edit.changes("description") || !edit.book.description.empty();
    after.description_hash = described ? description_hash(edit.book.description) : before.description_hash;
    return after;
}

/// Returns a copy of the import in which `former_sku` replaces `sku` wherever the shop knows only the former
/// SKU. Returns nothing if no row needs that.
std::optional<ImportBooks> with_known_skus(const Catalog& catalog, const ImportBooks& import) {
    std::optional<ImportBooks> changed;
    for (std::size_t i = 0; i < import.books.size(); ++i) {
        const ImportedBook& row = import.books[i].values;
        if (catalog.inventory.with_sku(row.former_sku) == nullptr ||
            catalog.inventory.with_sku(row.sku) != nullptr)
            continue;
        if (!changed) changed = import;
        changed->books[i].values.sku = row.former_sku;
    }
    return changed;
}

/// Decides rows while the catalog stays as it is. References outlive it.
class ImportPlanner {
public:
    ImportPlanner(const Catalog& catalog, const ImportBooks& import)
        : catalog_(catalog),
          renamed_(with_known_skus(catalog, import)),
          import_(renamed_ ? *renamed_ : import),
          purpose_(purpose_of(import)),
          only_(import.only) {
        if (lists_quantities(purpose_)) only_ = {"stock"};
        if (purpose_ == Purpose::delivery) only_.emplace_back("purchase_price");
        if (purpose_ == Purpose::prices && only_.empty()) only_ = {"cost", "purchase_price"};
    }

    std::vector<RowDecision> plan() {
        if (is_correction(import_) && !knows_replaced(catalog_, import_))
            return std::vector(
                import_.books.size(),
                refuse_row("delivery_changed", "the delivery was corrected or undone meanwhile; try again"));
        for (const ImportRow& row : import_.books)
            named_ids_.insert(row.values.id);
        const std::vector<RowMatch> matches = match_rows(catalog_, import_, lists_quantities(purpose_));
        std::vector<RowDecision> decisions(matches.size());
        for (std::size_t i = 0; i < matches.size(); ++i) {
            if (matches[i].repeats) continue;
            RowDecision& decision = decisions[i] =
                decide(row_at(i), matches[i], choice_for(i).item != ItemId{});
            if (decision.writes()) reserve_codes(decision);
            if (decision.writes()) add_surprises(import_.books[i], decision);
        }
        for (std::size_t i = 0; i < matches.size(); ++i)
            if (const auto first = matches[i].repeats)
                decisions[i] = decide_repeated(row_at(i), import_.books[*first], decisions[*first]);
        if (purpose_ == Purpose::prices && catalog_.rules_level() >= 12) refuse_two_prices(decisions);
        for (std::size_t i = 0; i < decisions.size() && catalog_.rules_level() >= 15; ++i)
            follow_price(import_.books[i].values, decisions[i]);
        return decisions;
    }

    /// Below level 10 each row is published before the next one is decided.
    RowDecision decide_alone(const ImportRow& row) {
        RowDecision decision =
            decide(row, match_at_level_9(catalog_.inventory, with_defaults(import_, row)), false);
        decision.result.reason.clear();
        decision.result.candidates.clear();
        return decision;
    }

private:
    ChosenMatch choice_for(std::size_t index) const {
        const auto found = std::ranges::lower_bound(import_.matches, index, {}, &ChosenMatch::row);
        return found != import_.matches.end() && found->row == index ? *found : ChosenMatch();
    }

    /// In a correction, its stock is the difference, which may be negative.
    ImportRow row_at(std::size_t index) const {
        ImportRow row = import_.books[index];
        if (purpose_ == Purpose::delivery && (row.values.stock == 0 || !gives_purchase_price(row))) {
            std::erase(row.members, "purchase_price");
            row.values.purchase_price.reset();
            row.values.purchase_discount.clear();
            row.values.purchase_total.reset();
        }
        if (const auto total = row.values.purchase_total;
            total && row.values.stock > 0 && (total == 0 || !row.values.purchase_price)) {
            row.values.purchase_price = LineTotal{row.values.stock, *total}.price();
            if (!row.has("purchase_price")) row.members.emplace_back("purchase_price");
        }
        row.values.stock -= choice_for(index).booked;
        return row;
    }

    /// Turns the row's discount into a purchase price. `known` is null for a new book.
    void apply_discount(ImportRow& row, const StoredBook* known) const {
        ImportedBook& given = row.values;
        if (given.purchase_price || given.purchase_discount.empty()) return;
        Book listed = known == nullptr ? with_defaults(import_, row) : known->book();
        if (row.has("cost") && !given.keeps_cost) listed.cost = given.cost;
        given.purchase_price = price_after_discount(catalog_, listed, given.purchase_discount);
        if (!row.has("purchase_price")) row.members.emplace_back("purchase_price");
    }

    /// Returns the row's purchase price. Removes a price of 0 from the row, so that it is not stored in the
    /// book.
    std::optional<std::int64_t> take_price(ImportRow& row, const StoredBook* known) const {
        apply_discount(row, known);
        const std::optional<std::int64_t> price = row.values.purchase_price;
        if (price == 0 && catalog_.rules_level() >= 15) {
            std::erase(row.members, "purchase_price");
            row.values.purchase_price.reset();
        }
        return price;
    }

    /// Notes the value of the row's copies, and a price that needs the staff's confirmation.
    void follow_price(const ImportedBook& row, RowDecision& decision) const {
        if (!decision.given_price) return;
        const std::int64_t price = *decision.given_price;
        const bool corrects = is_correction(import_) && row.stock > 0 && price <= amount_max / row.stock;
        if (row.stock > 0 && (row.purchase_total || price == 0 || corrects))
            decision.line =
                LineTotal{row.stock, row.purchase_total ? *row.purchase_total : price * row.stock};

        // Only the ledger knows the original prices of a corrected delivery, so treat every price as changed.
        ImportResult& result = decision.result;
        if (is_correction(import_) && result.result == import_result::same) {
            result.result = import_result::updated;
            result.changed = {"purchase_price"};
        }

        const bool uses_price = purpose_ == Purpose::delivery || result.result == import_result::added ||
                                decision.edit.changes("purchase_price");
        if (decision.writes() && uses_price && is_implausible(catalog_, price, decision.edit.book.cost))
            result.surprises.emplace_back(surprise::purchase_price);
    }

    RowDecision decide(const ImportRow& row, const RowMatch& match, bool chosen) {
        if (lists_quantities(purpose_) && !row.has("stock"))
            return refuse_row("invalid", "the quantity is missing");
        if (purpose_ == Purpose::delivery && row.values.stock == 0 &&
            !gives_purchase_price(row)) // it did not come
            return {{std::string(import_result::same),
                     match.books.size() == 1 && !match.doubtful ? match.books.front()->id : ItemId{}}};
        if (match.books.empty() && !adds_books())
            return refuse_row("unknown", "the shop does not have this book");
        if (match.books.empty()) return decide_new(row, nullptr);
        if (match.books.size() > 1 || match.doubtful) return ask_which_book(match.books);
        const StoredBook& book = *match.books.front();
        // The corrected file after an undoing. A book that has orders must not turn into another one.
        const bool returns =
            import_.planned && adds_books() && catalog_.withdrawn_books.find(book.id) != nullptr &&
            row.values.listed && row.values.stock >= 0 &&
            (book.sold + book.reserved == 0 || row.values.id != book.id || row.values.title == book.title);
        return returns ? decide_new(row, &book) : decide_known(row, book, chosen);
    }

    bool adds_books() const { return purpose_ == Purpose::catalogue || import_.add_new; }
    bool is_counted() const {
        return purpose_ == Purpose::count || (import_.counted && purpose_ != Purpose::delivery);
    }
    bool takes(std::string_view member) const {
        if (!only_.empty()) return std::ranges::count(only_, member) > 0;
        return counts_copies(member) ? import_.update_stock : import_.update;
    }

    /// A further row about a book applies on top of `first`. Clients that import a file leave such rows out.
    RowDecision decide_repeated(ImportRow row, const ImportRow& first_row, const RowDecision& first) {
        if (first.result.result == import_result::refused || first.result.item == ItemId{} ||
            first.edit.book.stock < 0 || row.values.stock < 0)
            return refuse_repeated_row();
        const auto [place, is_first] = repeated_books_.try_emplace(first.result.item);
        StoredBook& book = place->second;
        if (is_first) {
            if (const StoredBook* stored = catalog_.inventory.find(first.result.item)) book = *stored;
            if (first.writes()) book = stored_after(book, first.edit);
        }
        if (purpose_ == Purpose::count)
            row.values.stock = counts_.try_emplace(book.id, first_row.values.stock).first->second +=
                row.values.stock;
        RowDecision decision = decide_known(std::move(row), book, false);
        if (lists_quantities(purpose_) && decision.writes()) decision.result.stock = decision.edit.book.stock;
        for (const char* member : {"isbn", "variant", "sku", "condition"})
            if (decision.edit.changes(member)) {
                reserve_codes(decision);
                break;
            }
        if (decision.writes()) book = stored_after(book, decision.edit);
        if (decision.result.reason.empty()) decision.result.reason = "repeated";
        return decision;
    }

    /// Refuses all rows about a book whose prices differ. Clients join rows of other batches by the item.
    void refuse_two_prices(std::vector<RowDecision>& decisions) const {
        std::map<ItemId, std::set<std::int64_t>> prices;
        for (std::size_t i = 0; i < decisions.size(); ++i)
            if (decisions[i].result.result != import_result::refused && import_.books[i].has("cost"))
                prices[decisions[i].result.item].insert(import_.books[i].values.cost);
        for (RowDecision& one : decisions)
            if (prices[one.result.item].size() > 1)
                one = refuse_row("repeated", "another row has another price for this book", one.result.item);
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

    std::int64_t stock_for_sale(const StoredBook& book, const ImportedBook& row) const {
        if (import_.take_from_orders)
            return std::max(row.stock, reserved_on_shelf(catalog_, book)) - held_copies(catalog_, book);
        // The shop's own figure is no count.
        if (!is_counted() && book.waiting == 0 && (row.exported > 0 || row.stock == book.stock))
            return row.stock;
        return stock_set_to(catalog_, book, row.stock, is_counted());
    }

    std::int64_t stock_after_delivery(const StoredBook& book, std::int64_t copies,
                                      std::vector<std::string>& surprises) const {
        if (is_correction(import_) && catalog_.counted(book.id).entry > import_.replaces) {
            surprises.emplace_back(surprise::counted);
            return book.stock;
        }
        const std::int64_t least = stock_min(catalog_, book);
        if (book.stock + copies < least) surprises.emplace_back(surprise::gone);
        return std::max(book.stock + copies, least);
    }

    std::optional<RowDecision> refuse_count(const StoredBook& book, std::int64_t copies) const {
        const std::int64_t held = held_copies(catalog_, book);
        const bool orders_suffice =
            catalog_.rules_level() >= 12 && copies >= reserved_on_shelf(catalog_, book);
        if (copies >= held || (orders_suffice && import_.take_from_orders)) return std::nullopt;
        return refuse_row(orders_suffice ? "held" : "invalid",
                          "open orders and reservations hold " + std::to_string(held) +
                              " copies, which is more than the count" +
                              (orders_suffice ? "" : "; change them first"));
    }

    /// Whether an exported row would overwrite a later change. A sale outdates only the row's copies.
    static bool overwrites_later(const ImportRow& row, const StoredBook& book) {
        if (row.values.id != book.id || row.values.exported == 0) return false;
        return std::ranges::any_of(edited(book, row).changed, [&](const std::string& member) {
            return row.values.exported < (counts_copies(member) || book.details_version == 0
                                              ? book.change_number
                                              : book.details_version);
        });
    }

    /// The catalog remembers this text with the key, so old logs need the former one.
    std::string problem_text_of(const IsbnTaken& taken) const {
        return taken.full && catalog_.rules_level() < 12
                   ? "10 books have this ISBN already, which is the limit."
                   : taken.refusal().detail;
    }

    /// Whether the import gives `book` a tax class that the shop lacks. It would sell at the first rate.
    bool gets_unknown_tax_class(const Book& book) const {
        const StoredBook* known = catalog_.inventory.find(book.id);
        return !import_.tax_classes.empty() && !book.tax_class.empty() &&
               std::ranges::count(import_.tax_classes, base::lower_ascii(book.tax_class)) == 0 &&
               (known == nullptr || known->book().tax_class != book.tax_class);
    }

    std::optional<RowDecision> refuse_invalid(const Book& book, ItemId item = {}) const {
        if (auto problem = check_edited(book)) return refuse_row("invalid", std::move(*problem), item);
        if (const StoredBook* known = catalog_.inventory.find(book.id);
            known != nullptr && untracks_orders(catalog_, *known, book))
            return refuse_row("invalid", "an item cannot be untracked while it has open orders", item);
        if (gets_unknown_tax_class(book))
            return refuse_row("tax_class",
                              "the shop has no tax class '" + book.tax_class + "', only " +
                                  boost::join(import_.tax_classes, ", "),
                              item);
        const auto taken = isbn_conflict(catalog_, book);
        return taken ? std::optional(refuse_row("isbn_taken", problem_text_of(*taken), item)) : std::nullopt;
    }

    /// `withdrawn`, if not null, becomes the new book, and keeps the details that the row lacks.
    RowDecision decide_new(ImportRow row, const StoredBook* withdrawn) {
        const auto price = take_price(row, nullptr);
        for (const auto& [member, name] :
             {std::pair("title", "title"), {"topic", "topic"}, {"cost", "price"}})
            if (!row.has(member) && !import_.defaults.has(member))
                return refuse_row("needs_" + std::string(name),
                                  "the shop does not have this book, and a new one needs a " +
                                      std::string(name));
        Book book = with_defaults(import_, row);
        if (book.variant.empty()) book.variant = row.values.new_variant;
        if (withdrawn != nullptr) {
            RowDecision decision = decide_withdrawn(row, std::move(book), *withdrawn);
            decision.given_price = price;
            return decision;
        }
        if (book.id == ItemId{}) book.id = free_id(row.values.new_id);
        if (book.id == ItemId{})
            return refuse_row("needs_id", "there is no id above the highest one; give the book an id");
        if (auto refusal = refuse_invalid(book)) return std::move(*refusal);
        new_ids_.insert(book.id);
        return {.result = {std::string(import_result::added), book.id},
                .edit = {std::move(book), {}},
                .given_price = price};
    }

    RowDecision decide_withdrawn(const ImportRow& row, Book given, const StoredBook& book) const {
        record::Patch<Book> patch{std::move(given), {"listed", "stock"}};
        record::for_each_field<Book>([&]<typename F>(F) {
            if (!F::rules.read_only && (row.has(F::name) || import_.defaults.has(F::name)))
                patch.members.emplace_back(F::name);
        });
        if (ends_waiting(book.book(), patch.values))
            return refuse_row("invalid", "arrives cannot become never by a file while orders wait", book.id);
        // Deliveries since the undone import stay, and the file knows nothing of the sales.
        std::int64_t& stock = patch.values.stock;
        const WithdrawnBook& withdrawn = *catalog_.withdrawn_books.find(book.id);
        const ImportRecord* undone = catalog_.imports.find(withdrawn.import);
        const bool is_corrected_note =
            undone != nullptr && undone->purpose == import_.purpose && withdrawn.staying < amount_max;
        ImportResult result{std::string(import_result::added), book.id};
        if (purpose_ == Purpose::count)
            stock = stock_for_sale(book, row.values);
        else if (purpose_ == Purpose::delivery && (!is_corrected_note || is_correction(import_)))
            stock = stock_after_delivery(book, stock, result.surprises);
        else
            stock = std::max(book.stock, stock + (withdrawn.staying_copies() < 0
                                                      ? -book.sold - book.reserved
                                                      : book.stock - withdrawn.staying_copies()));
        Edited edit = edited(book, patch);
        if (auto refusal = refuse_invalid(edit.book)) return std::move(*refusal);
        return {std::move(result), std::move(edit)};
    }

    /// Takes the members out of `row` that would spoil the owner's work, and returns the surprises.
    std::vector<std::string> protect(ImportRow& row, const Book& book) const {
        const ImportedBook& given = row.values;
        const bool by_id = given.id == book.id;
        const auto keep = [&](const char* member, bool applies) {
            return applies && std::erase(row.members, member) > 0;
        };
        keep("cover", is_image_url(book.cover) && !is_image_url(given.cover));
        keep("sku", !by_id && (!book.sku.empty() || catalog_.inventory.with_sku(given.sku) != nullptr));
        if (catalog_.rules_level() >= 12 && !by_id) {
            keep("variant", !book.variant.empty() && without_volume(book.variant) == book.variant &&
                                !given.variant.empty() && without_volume(given.variant).empty());
            keep("condition", book.condition.empty() && !given.condition.empty() &&
                                  catalog_.inventory.with_sku(given.sku) == nullptr &&
                                  !names_used_state(given.condition));
        }
        bool has_capitals = false;
        for (const auto& [member, text] : {std::pair("title", &Book::title),
                                           {"topic", &Book::topic},
                                           {"publisher", &Book::publisher},
                                           {"variant", &Book::variant}}) {
            if (given.exported > 0 || !only_.empty() || !takes(member)) continue;
            // A row that has only a name has found the book in spite of its spelling.
            keep(member,
                 !by_id && given.isbn.empty() && title_spelling(given.*text) == title_spelling(book.*text));
            has_capitals |= keep(member, is_in_capitals(given.*text) && !is_in_capitals(book.*text) &&
                                             !(book.*text).empty());
        }
        keep("authors", !by_id && only_.empty() &&
                            std::ranges::equal(given.authors, book.authors, {}, author_key, author_key));
        // A book that arrives on its day of publication goes on doing so.
        if (book.arrives.size() == std::string_view("2027-04-15").size() && book.arrives == book.published &&
            !row.has("arrives") && given.published.size() == book.arrives.size()) {
            row.values.arrives = given.published;
            row.members.emplace_back("arrives");
        }
        std::vector<std::string> surprises;
        if (has_capitals) surprises.emplace_back(surprise::capitals);
        if (keep("arrives", takes("arrives") && ends_waiting(book, given)))
            surprises.emplace_back(surprise::awaited);
        if (!book.listed && !row.has("listed") &&
            (purpose_ == Purpose::catalogue || purpose_ == Purpose::delivery))
            surprises.emplace_back(surprise::unlisted);
        return surprises;
    }

    /// Clients save each row as `chosen` for the book of its preview, so that only lifts refusals.
    RowDecision decide_known(ImportRow row, const StoredBook& book, bool chosen) const {
        const bool adds = purpose_ == Purpose::delivery;
        const bool protects = catalog_.rules_level() >= 11 || !only_.empty();
        const bool takes_title = takes("title") || (protects && only_.empty() && row.values.id == book.id);
        const bool is_used_copy = purpose_ != Purpose::catalogue && !row.values.condition.empty() &&
                                  book.book().condition.empty() &&
                                  catalog_.inventory.with_sku(row.values.sku) == &book;
        if (!chosen && (is_used_copy || names_other_book(catalog_, row.values, book.book(), takes_title)))
            return refuse_row("other_book",
                              "the shop has another book with the id " + std::to_string(number(book.id)),
                              book.id);
        std::vector<std::string> surprises;
        if (protects) surprises = protect(row, book.book());
        const auto price = take_price(row, &book);
        if (row.values.keeps_cost) std::erase(row.members, "cost");
        std::erase_if(row.members, [&](const std::string& name) {
            return !takes(name) && (counts_copies(name) || !only_.empty());
        });
        const bool is_count = purpose_ == Purpose::count;
        // An export has the copies for sale, so a row that nobody has changed lacks the held ones.
        if (is_count && !import_.counted && row.values.exported > 0 && row.values.stock == book.stock)
            row.values.stock += held_copies(catalog_, book);
        if (auto refusal = is_count ? refuse_count(book, row.values.stock) : std::nullopt)
            return std::move(*refusal);
        row.values.stock =
            adds ? stock_after_delivery(book, row.values.stock, surprises) : stock_for_sale(book, row.values);
        const bool is_outdated = !adds && (import_.update || import_.update_stock || !only_.empty()) &&
                                 overwrites_later(row, book);
        if (is_outdated && (only_.empty() || is_count) && !chosen)
            return refuse_row("outdated",
                              "item " + std::to_string(number(book.id)) +
                                  " has changed since this row was exported",
                              book.id);
        if (is_outdated && !only_.empty() && !is_count) {
            std::erase_if(row.members, counts_copies);
            surprises.emplace_back(surprise::outdated);
        }
        // A catalogue from another system describes the whole stock, so its purchase price applies to all
        // copies.
        const bool values_stock = catalog_.rules_level() >= 15 && purpose_ == Purpose::catalogue &&
                                  row.has("stock") && row.values.exported == 0 && price > 0;
        RowDecision decision = decide_edit(row, book, values_stock);
        if (decision.result.result == import_result::refused) return decision;
        decision.counts =
            protects && !adds && row.has("stock") && (is_count || decision.edit.changes("stock"));
        decision.has_purchase_price = row.has("purchase_price");
        decision.given_price = price;
        decision.revalues = values_stock && decision.edit.changes("purchase_price");
        if (!surprises.empty()) decision.result.former = former_values(book, false);
        decision.result.surprises = std::move(surprises);
        return decision;
    }

    RowDecision decide_edit(ImportRow row, const StoredBook& book, bool values_stock) const {
        Edited edit = edited(book, row);
        ImportResult result{std::string(edit.changed.empty() ? import_result::same : import_result::differs),
                            book.id, edit.changed};
        if (!import_.update && only_.empty()) {
            std::erase_if(row.members, [&](const std::string& name) {
                return !counts_copies(name) && !(values_stock && name == "purchase_price");
            });
            edit = edited(book, row);
        }
        if (edit.changed.empty()) return {std::move(result), std::move(edit)};
        if (auto refusal = refuse_invalid(edit.book, book.id)) return std::move(*refusal);
        return {{std::string(import_result::updated), book.id, edit.changed}, std::move(edit)};
    }

    /// Refuses the row if earlier rows have taken its SKU, its ISBN and edition, or the ISBN's last place.
    void reserve_codes(RowDecision& decision) {
        const Book& book = decision.edit.book;
        using enum TakenCodes::Clash;
        const bool joins = catalog_.inventory.find(book.id) == nullptr || decision.edit.changes("isbn");
        const auto clash = codes_.take(
            book, joins ? std::optional(places_taken(catalog_, catalog_.inventory.with_isbn(book.isbn)))
                        : std::nullopt);
        if (clash == sku) decision = refuse_row("isbn_taken", "another row has this SKU");
        if (clash == edition) decision = refuse_repeated_row();
        if (clash == variants) decision = refuse_row("isbn_taken", problem_text_of(IsbnTaken{.full = true}));
    }

    /// An earlier release may have imported the same row without its condition or its volume.
    bool has_plain_namesake(const Book& book) const {
        return catalog_.rules_level() >= 11 && !edition_of(book).empty() &&
               std::ranges::any_of(catalog_.inventory.with_spelling(book.title),
                                   [](const StoredBook* known) { return edition_of(known->book()).empty(); });
    }

    void add_surprises(const ImportRow& row, RowDecision& decision) const {
        ImportResult& result = decision.result;
        const Edited& edit = decision.edit;
        const Book& book = edit.book;
        const auto note = [&](std::string_view surprise, bool applies) {
            if (applies) result.surprises.emplace_back(surprise);
        };
        const std::int64_t stock = std::max<std::int64_t>(book.stock, 0);
        const StoredBook* old = catalog_.inventory.find(book.id);
        if (old == nullptr || result.result == import_result::added) {
            note(surprise::price_zero, book.cost == 0 && row.has("cost"));
            note(surprise::held_copies,
                 old != nullptr && !is_correction(import_) && old->sold + old->reserved > 0);
            note(surprise::other_variant,
                 old == nullptr && (book.isbn.empty() ? has_plain_namesake(book)
                                                      : !catalog_.inventory.with_isbn(book.isbn).empty()));
            if (old != nullptr && purpose_ != Purpose::catalogue) result.stock = stock;
            return;
        }
        const bool renames = base::lower_ascii(book.title) != base::lower_ascii(old->title);
        const bool same_isbn = !row.values.isbn.empty() && !edit.changes("isbn");
        note(surprise::other_title, renames && row.values.id == book.id && !same_isbn);
        note(surprise::price_zero, book.cost == 0 && old->cost > 0);
        note(surprise::price_jump, book.cost > 0 && price_jumps(old->cost, book.cost));
        const std::int64_t held = (edit.changes("stock") || decision.counts) && purpose_ != Purpose::delivery
                                      ? held_copies(catalog_, *old)
                                      : 0;
        const bool may_lack_held = purpose_ == Purpose::count && held > 0 && row.values.stock == old->stock;
        const bool was_counted = is_counted() || (catalog_.rules_level() >= 12 && stock != row.values.stock);
        note(surprise::held_copies,
             was_counted ? (row.values.stock < held && !import_.take_from_orders) || may_lack_held
                         : held > 0 && book.stock > old->stock);
        note(surprise::sold_copies, purpose_ == Purpose::count && book.stock > old->stock && old->sold > 0);
        if (edit.changes("stock") && stock != row.values.stock) result.stock = stock;
        const bool has_purpose = purpose_ != Purpose::catalogue;
        if (has_purpose || !result.surprises.empty()) result.former = former_values(*old, has_purpose);
    }

    const Catalog& catalog_;
    const std::optional<ImportBooks> renamed_;
    const ImportBooks& import_;
    Purpose purpose_;
    std::vector<std::string> only_;         ///< ImportBooks::only, or the members of the purpose
    std::map<ItemId, std::int64_t> counts_; ///< of the books that several rows count
    std::set<ItemId> named_ids_, new_ids_;
    std::map<ItemId, StoredBook> repeated_books_;
    TakenCodes codes_;
};

/// Returns how the ledger values the row's copies. `old` is null for a new book.
std::optional<Purchasing> purchase_of_row(const RowDecision& decision, const StoredBook* old,
                                          const ImportMark& mark) {
    if (decision.revalues) return Purchasing{.revalues = true};
    if (old != nullptr && parse_purpose(mark.purpose) != Purpose::delivery) return std::nullopt;

    const Book& book = decision.edit.book;
    const std::int64_t copies = book.stock - (old == nullptr ? 0 : old->stock);
    if (decision.line)
        return Purchasing{{{book.id, copies, decision.given_price.value_or(0), decision.line}}};
    // A correction that gives no price keeps the original one.
    if (old == nullptr || !book.purchase_price ||
        (!decision.has_purchase_price && mark.replaces != EntryNumber{}))
        return std::nullopt;
    return Purchasing{{{book.id, copies, *book.purchase_price}}};
}

/// `entry` has the mark of the import, unless it cannot be undone.
void publish_row(Catalog& catalog, RowDecision& decision, Entry entry) {
    if (!decision.writes()) return;
    const StoredBook* old = catalog.inventory.find(decision.result.item);
    if (decision.counts) entry.count = Count{{decision.result.item}};
    if (entry.import) {
        ImportMark& mark = *entry.import;
        mark.added = decision.result.result == import_result::added;
        if (decision.counts) mark.former_count = catalog.counted(decision.result.item).entry;
        if (old != nullptr && !mark.added) {
            std::vector<std::string> members = decision.edit.changed;
            std::erase(members, "stock");
            if (std::erase(members, "description") > 0) mark.description_version = old->description_key;
            mark.former = patch_of(old->book(), std::move(members));
        }
        if (auto terms = purchase_of_row(decision, old, mark)) entry.purchase = std::move(*terms);
    }
    if (old == nullptr) return publish_addition(catalog, std::move(decision.edit.book), std::move(entry));
    const bool moves = decision.counts || decision.edit.changes("stock");
    publish_edit(catalog, *old, std::move(decision.edit), moves, std::move(entry));
}

/// A later count, or copies that have left, limit a correction of the stock, but not that of the copies on
/// order.
void correct_supply(Catalog& catalog, const ImportBooks& import, const std::vector<RowDecision>& plan,
                    const Entry& terms) {
    for (const ChosenMatch& match : import.matches) {
        if (match.booked == 0 || plan[match.row].result.result == import_result::refused) continue;
        std::int64_t copies =
            import.books[match.row].values.stock - delivered_by(catalog, match.item, import.replaces);
        for (std::size_t i = 0; i < plan.size(); ++i)
            copies += i != match.row && plan[i].result.item == match.item ? import.books[i].values.stock : 0;
        Entry entry;
        note_delivery(catalog, entry, {match.item, copies}, import.replaces);
        if (!entry.supply) continue;
        entry.at = terms.at;
        entry.by = terms.by;
        entry.reason = terms.reason;
        entry.type = entry_type::stock_changed;
        entry.stock = {{match.item, 0}};
        publish(catalog, entry);
    }
}

/// Whether the batch begins a delivery that is booked already, wholly or in its first batches.
bool repeats_delivery(const Catalog& catalog, const ImportBooks& import,
                      const std::vector<RowDecision>& plan) {
    if (catalog.rules_level() < 14 || purpose_of(import) != Purpose::delivery || is_correction(import) ||
        import.import != EntryNumber{})
        return false;
    std::vector<std::uint32_t> checksums = import.checksums;
    std::uint32_t& own = checksums.emplace_back();
    for (std::size_t i = 0; i < plan.size(); ++i)
        own += delivery_checksum({plan[i].result.item, import.books[i].values.stock});
    const auto imports = catalog.imports.rows();
    return same_delivery({imports.begin(), imports.end()}, checksums) != nullptr;
}

std::optional<CatalogOutcome> refuse_batch(const Catalog& catalog, const ImportBooks& import) {
    if (record::check(import)) return InvalidCommand{};
    if ((import.take_from_orders || is_correction(import)) && catalog.rules_level() < 12) return NotReady{};
    const auto has_total = [](const ImportRow& row) { return row.values.purchase_total.has_value(); };
    if (catalog.rules_level() < 15 && std::ranges::any_of(import.books, has_total)) return NotReady{};
    if (const ImportRecord* replaced = catalog.imports.find(import.replaces);
        is_correction(import) &&
        (replaced == nullptr || replaced->purpose != import.purpose || replaced->original() != replaced->id))
        return UnknownImport{};
    for (const ChosenMatch& match : import.matches)
        if (match.item != ItemId{} && catalog.inventory.find(match.item) == nullptr)
            return UnknownItem{match.item};
    return std::nullopt;
}

} // namespace

std::optional<Purpose> parse_purpose(std::string_view name) {
    const auto found = name.empty() ? purpose_names.begin() : std::ranges::find(purpose_names, name);
    if (found == purpose_names.end()) return std::nullopt;
    return static_cast<Purpose>(found - purpose_names.begin());
}

record::Problem ImportBooks::problem() const {
    if (!parse_purpose(purpose)) return "purpose must be catalogue, prices, delivery or count";
    if (take_from_orders && purpose_of(*this) != Purpose::count)
        return "take_from_orders needs the purpose count";
    if (is_correction(*this) && purpose_of(*this) != Purpose::delivery)
        return "replaces needs the purpose delivery";
    for (const ChosenMatch& match : matches)
        if (match.booked != 0 && (!is_correction(*this) || match.item == ItemId{}))
            return "booked needs an item, and a batch with replaces";
    for (const std::string& name : only) {
        bool is_member = false;
        record::for_each_field<Book>(
            [&]<typename F>(F) { is_member |= F::name == name && !F::rules.read_only && name != "id"; });
        if (!is_member)
            return "fields must name members of a book that can be changed, such as cost and stock";
    }
    const bool rise =
        std::ranges::adjacent_find(matches, std::greater_equal(), &ChosenMatch::row) == matches.end();
    if (rise && (matches.empty() || matches.back().row < books.size())) return std::nullopt;
    return "the rows in matches must be indexes of books, in rising order";
}

CatalogOutcome change(Catalog& catalog, const ImportBooks& import, Entry entry) {
    if (auto refusal = refuse_batch(catalog, import)) return std::move(*refusal);
    // A catalog that takes these entries over recognises the books. Only quantities need their key.
    const Purpose purpose = purpose_of(import);
    const auto forget_key = [&] {
        entry.key.clear();
        entry.request = 0;
    };
    if (!lists_quantities(purpose)) forget_key();
    entry.reason = import.reason.empty() && lists_quantities(purpose) ? import.purpose : import.reason;
    Imported imported{.results = {}, .planned = import.planned};
    if (!import.planned) {
        for (const ImportRow& row : import.books) {
            RowDecision decision = ImportPlanner(catalog, import).decide_alone(row);
            publish_row(catalog, decision, entry);
            imported.results.push_back(std::move(decision.result));
        }
        return imported;
    }
    const ImportRecord* begun = catalog.imports.find(import.import);
    const EntryNumber next{catalog.shop.journal ? number(catalog.journal.head().number) + 1 : 0};
    const EntryNumber id =
        begun != nullptr && begun->pending == begun->last && begun->replaces == import.replaces ? begun->id
                                                                                                : next;
    std::vector<RowDecision> plan = ImportPlanner(catalog, import).plan();
    const auto is_refused = [](const RowDecision& one) {
        return one.result.result == import_result::refused;
    };
    NeedsConfirmation asked;
    if (lists_quantities(purpose) && std::ranges::any_of(plan, is_refused))
        std::ranges::replace_if(plan, std::not_fn(is_refused),
                                refuse_row("other_row", "another row is refused"));
    else if (repeats_delivery(catalog, import, plan)) {
        // Only a request with a new key can confirm. With an old key it may be a retry whose outcome the shop
        // has forgotten.
        const bool is_old_key = std::ranges::any_of(catalog.imports.rows(), [&](const ImportRecord& one) {
            return !one.undone && !one.key.empty() && one.key == import.terms.key;
        });
        asked.ask(Question::repeated_delivery, is_old_key ? ChangeTerms().confirmed : import.terms.confirmed);
    }
    const auto doubts_price = [](const RowDecision& one) {
        return std::ranges::contains(one.result.surprises, surprise::purchase_price);
    };
    if (std::ranges::any_of(plan, doubts_price)) asked.ask(Question::purchase_price, import.terms.confirmed);
    if (!asked.questions.empty()) return asked;

    if (id != EntryNumber{})
        entry.import = ImportMark{.id = id,
                                  .purpose = purpose == Purpose::catalogue ? "" : import.purpose,
                                  .replaces = import.replaces};
    for (const bool repeated : {false, true})
        for (RowDecision& decision : plan) {
            if ((decision.result.reason == "repeated") != repeated || !decision.writes()) continue;
            publish_row(catalog, decision, entry);
            forget_key();
        }
    correct_supply(catalog, import, plan, entry);
    imported.results.reserve(plan.size());
    for (RowDecision& decision : plan) {
        if (std::ranges::count(decision.result.surprises, surprise::gone) > 0)
            note_gone(catalog, decision.result.item);
        imported.results.push_back(std::move(decision.result));
    }
    if (catalog.imports.find(id) != nullptr) imported.import = id;
    return imported;
}

CatalogOutcome preview(const Catalog& catalog, const ImportBooks& import) {
    if (!catalog.is_open() || catalog.may_be_outdated()) return NotReady{};
    if (auto refusal = refuse_batch(catalog, import)) return std::move(*refusal);
    Imported imported{.results = {}, .planned = import.planned};
    std::map<ItemId, std::int64_t> stocks;
    if (import.planned)
        for (RowDecision& decision : ImportPlanner(catalog, import).plan()) {
            if (decision.edit.changes("stock") &&
                (decision.result.reason == "repeated" || !stocks.contains(decision.result.item)))
                stocks[decision.result.item] = decision.edit.book.stock;
            imported.results.push_back(std::move(decision.result));
        }
    else
        for (const ImportRow& row : import.books)
            imported.results.push_back(ImportPlanner(catalog, import).decide_alone(row).result);
    for (const auto& [item, stock] : stocks)
        list_moves(catalog, item, stock, imported.put_aside, imported.taken);
    for (std::size_t i = 0; i < import.books.size() && purpose_of(import) == Purpose::delivery; ++i)
        if (imported.results[i].result != import_result::refused)
            imported.checksum += delivery_checksum({imported.results[i].item, import.books[i].values.stock});
    for (ImportResult& result : imported.results)
        if ((result.result == import_result::added && !is_correction(import)) ||
            catalog.inventory.find(result.item) == nullptr)
            result.item = {};
    return imported;
}

void fit_below_level_11(record::Patch<ImportedBook>& row) {
    for (const char* member : {"sku", "exported", "arrives"})
        std::erase(row.members, member);
    if (row.values.orderable == 0) std::erase(row.members, "orderable");
    row.values.sku = row.values.arrives = "";
    row.values.exported = 0;
}

void fit_below_level_10(record::Patch<ImportedBook>& row, bool update) {
    if (row.values.keeps_cost && update) std::erase(row.members, "cost");
    std::erase(row.members, "keeps_cost");
    std::erase(row.members, "new_variant"); // the former rules would not find a book with this variant again
    row.values.keeps_cost = false;
    row.values.new_variant.clear();
}

} // namespace bookstore::shop
