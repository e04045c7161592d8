// Keeps the table of imports in step with the journal, and undoes an import from its last entry backwards.

#include <algorithm>

#include <bookstore/platform/base/hash.hpp>

#include "shop/catalog/book_edits.hpp"

namespace bookstore::shop {
namespace {

EntryNumber entry_before(EntryNumber entry) {
    return EntryNumber{number(entry) - 1};
}

void set_pending(ImportRecord& import, EntryNumber pending) {
    import.pending = pending;
    import.undone = pending < import.id;
}

std::uint32_t checksum_of(const Entry& entry, const ImportMark& mark) {
    const bool delivers = parse_purpose(mark.purpose) == Purpose::delivery && !entry.stock.empty();
    return delivers ? delivery_checksum(entry.net_stock().front()) : 0;
}

/// The values before `made`, or before an earlier import that has set them and was undone since.
record::Patch<Book> values_before(const Catalog& catalog, const ImportedChange& made) {
    record::Patch<Book> former = made.mark.former;
    const KeptChanges* kept = catalog.kept_changes.find(made.stock.item);
    if (kept == nullptr) return former;
    for (KeptChanges::Change earlier : kept->changes) {
        if (earlier.entry >= made.entry || earlier.undone_after < made.entry) continue;
        for (const std::string& corrected : record::differences(earlier.imported.values, former.values))
            std::erase(earlier.former.members, corrected);
        earlier.former.apply_to(former.values);
    }
    return former;
}

/// Notes the members of `made` that are not `reverted`, if a later import may have replaced them.
void note_kept(Catalog& catalog, const ImportedChange& made, const record::Patch<Book>& reverted) {
    std::vector<std::string> members = made.mark.former.members;
    std::erase_if(members,
                  [&](const std::string& name) { return reverted.has(name) || name == "description"; });
    // A book that a catalogue has added keeps its copies, for the corrected file.
    const bool keeps_copies = (!made.mark.added || !made.mark.purpose.empty()) &&
                              catalog.counted(made.stock.item).entry > made.entry &&
                              (made.stock.delta != 0 || parse_purpose(made.mark.purpose) == Purpose::count);
    if ((members.empty() && !keeps_copies) || catalog.rules_level() < 11 ||
        catalog.imports.back().id == made.mark.id)
        return;
    const KeptChanges* known = catalog.kept_changes.find(made.stock.item);
    KeptChanges kept = known != nullptr ? *known : KeptChanges{made.stock.item};
    kept.changes.push_back(
        {made.entry, catalog.journal.head().number, patch_of(made.imported.values, members),
         patch_of(values_before(catalog, made).values, members),
         keeps_copies ? std::optional(made.stock.delta) : std::nullopt, made.mark.former_count});
    std::ranges::stable_sort(kept.changes, std::greater(), &KeptChanges::Change::entry);
    if (kept.changes.size() > KeptChanges::count_max) kept.changes.pop_back();
    catalog.kept_changes.put(std::move(kept));
}

/// Forgets the kept copies that the undo with this `mark` has released, so that no later undo releases them.
void forget_released_copies(Catalog& catalog, ItemId item, const ImportMark& mark) {
    const KeptChanges* known = catalog.kept_changes.find(item);
    const auto is_released = [&](const KeptChanges::Change& earlier) {
        return earlier.copies && std::ranges::contains(mark.completes, earlier.entry);
    };
    if (known == nullptr || std::ranges::none_of(known->changes, is_released)) return;

    KeptChanges kept = *known;
    for (KeptChanges::Change& earlier : kept.changes)
        if (is_released(earlier)) earlier.copies.reset();
    catalog.kept_changes.put(std::move(kept));
}

/// For the undoing of a book's last count: returns the copies of undone imports that only this count has
/// kept. Names their entries in `mark`, whose former count may be one of them.
std::int64_t release_kept_copies(Catalog& catalog, ItemId item, ImportMark& mark) {
    const KeptChanges* known = catalog.kept_changes.find(item);
    if (known == nullptr) return 0;
    std::int64_t copies = 0;
    for (const KeptChanges::Change& earlier : known->changes) {
        if (!earlier.copies || earlier.entry < mark.former_count) continue;
        if (earlier.entry == mark.former_count && earlier.entry < catalog.counted(item).relied_on) break;
        copies += std::clamp(*earlier.copies, -amount_max, amount_max);
        mark.completes.push_back(earlier.entry);
        if (earlier.entry == mark.former_count) mark.former_count = earlier.former_count;
    }
    forget_released_copies(catalog, item, mark);
    return copies;
}

/// The former values of those members that still have the imported ones.
record::Patch<Book> members_to_revert(const Catalog& catalog, const StoredBook& book,
                                      const ImportedChange& made) {
    if (made.mark.added) {
        record::Patch<Book> unlisting{{}, {"listed"}};
        unlisting.values.listed = false;
        return unlisting;
    }
    record::Patch<Book> patch = values_before(catalog, made);
    // Customers may have ordered some of the imported `orderable`, which is no correction.
    const Book now = book.book();
    const std::int64_t ordered = made.imported.values.orderable - now.orderable;
    patch.values.orderable = std::max<std::int64_t>(patch.values.orderable - ordered, 0);
    for (const std::string& corrected : edited(book, made.imported).changed)
        if (corrected != "orderable" || ordered < 0 || ordered > now.waiting)
            std::erase(patch.members, corrected);
    if (ends_waiting(now, patch.values)) std::erase(patch.members, "arrives");
    if (isbn_conflict(catalog, edited(book, patch).book))
        std::erase_if(patch.members, [](const std::string& name) {
            return name == "isbn" || name == "variant" || name == "sku" || name == "condition";
        });
    return patch;
}

/// Notes for the owner where the copies were that the stock lacked.
void note_lacking(Catalog& catalog, EntryNumber import, std::int64_t from_orders, GoneCopies gone) {
    if (gone.quantity > 0) note_gone(catalog, gone.item);
    catalog.imports.change(import, [&](ImportRecord& row) {
        row.from_orders += from_orders;
        if (const auto same = std::ranges::find(row.gone, gone.item, &GoneCopies::item);
            same != row.gone.end())
            same->quantity += gone.quantity;
        else if (gone.quantity > 0 && row.gone.size() < GoneCopies::count_max)
            row.gone.push_back(gone);
    });
}

/// Returns whether a member could not return to its former value.
bool revert_change(Catalog& catalog, const ImportedChange& made, Entry entry) {
    const StoredBook* book = catalog.inventory.find(made.stock.item);
    if (book == nullptr) return false; // lost in a recovery
    record::Patch<Book> patch = members_to_revert(catalog, *book, made);
    note_kept(catalog, made, patch);
    EntryNumber standing = catalog.counted(book->id).entry;
    if (standing == made.entry) standing = std::max(standing, catalog.counted(book->id).relied_on);
    const bool is_counted = standing > made.entry;
    const bool was_count = standing == made.entry; // its undoing needs an entry, too
    ImportMark& mark = entry.import.emplace(
        ImportMark{.id = made.mark.id, .undoes = made.entry, .former_count = made.mark.former_count});
    const std::int64_t delta = std::clamp(made.stock.delta, -amount_max, amount_max) +
                               (was_count ? release_kept_copies(catalog, book->id, mark) : 0);
    const std::int64_t wanted = is_counted ? book->stock : book->stock - delta,
                       least = stock_min(catalog, *book);
    const bool keeps = (!made.mark.added && patch.members.size() < made.imported.members.size()) ||
                       (is_counted && made.stock.delta != 0) ||
                       (!made.mark.added && wanted < least && catalog.rules_level() >= 11);
    patch.members.emplace_back("stock");
    patch.values.stock = std::clamp(wanted, least, amount_max);
    Edited edit = edited(*book, patch);
    if (check_edited(edit.book)) return true;
    if (wanted < 0 && catalog.rules_level() >= 12)
        note_lacking(catalog, made.mark.id, -edit.book.stock, {book->id, edit.book.stock - wanted});
    if (made.mark.replaces != EntryNumber{})
        note_delivery(catalog, entry, {book->id, -std::clamp(made.stock.delta, -amount_max, amount_max)},
                      made.mark.replaces);
    else if (parse_purpose(made.mark.purpose) == Purpose::delivery)
        note_delivery(catalog, entry, {book->id, -delivered_by(catalog, book->id, made.mark.id)},
                      made.mark.id);
    // Publish the undo of a correction even if the book is unchanged: the correction may have changed only
    // the copies' value, which the ledger must revert.
    const bool corrects = made.mark.replaces != EntryNumber{} && catalog.rules_level() >= 15;
    if (edit.changed.empty() && !was_count && !entry.supply && !corrects) return keeps;
    mark.added = made.mark.added && edit.changes("listed");
    if (is_counted) mark.former_count = standing;
    if (mark.added && catalog.rules_level() >= 11)
        mark.staying = is_counted ? amount_max : delta - (book->stock - edit.book.stock);
    const bool moves = was_count || entry.supply || edit.changes("stock");
    publish_edit(catalog, *book, std::move(edit), moves, std::move(entry));
    return keeps;
}

} // namespace

std::optional<ImportedChange> ImportedChange::of(const Entry& entry, EntryNumber import) {
    const std::vector<ItemId> items = entry.items();
    if (!entry.import || entry.import->id != import || entry.import->undoes != EntryNumber{} || items.empty())
        return std::nullopt;
    ImportedChange made{entry.number,
                        {items.front(), entry.stock.empty() ? 0 : entry.net_stock().front().delta},
                        *entry.import};
    if (entry.book && !made.mark.added) made.imported = {*entry.book, entry.changed};
    if (made.imported.has("description") && made.mark.description_version == 0) made.restore_description("");
    return made;
}

void ImportedChange::restore_description(std::string text) {
    mark.former.values.description = std::move(text);
    mark.former.members.emplace_back("description");
}

std::uint32_t delivery_checksum(const StockDelta& copies) {
    return static_cast<std::uint32_t>((base::hash64(std::to_string(number(copies.item))) | 1) *
                                      static_cast<std::uint64_t>(copies.delta));
}

const ImportRecord* same_delivery(const std::vector<ImportRecord>& imports,
                                  const std::vector<std::uint32_t>& checksums) {
    std::map<EntryNumber, std::uint32_t> corrected;
    for (const ImportRecord& one : imports)
        if (!one.undone) corrected[one.original()] += one.checksum;
    const auto is_wanted = [&](std::uint32_t sum) {
        return sum != 0 && std::ranges::count(checksums, sum) > 0;
    };
    const auto same = std::ranges::find_if(imports, [&](const ImportRecord& one) {
        return !one.undone && one.original() == one.id &&
               (is_wanted(one.checksum) || is_wanted(corrected[one.id]));
    });
    return same == imports.end() ? nullptr : &*same;
}

void enact_import(Catalog& catalog, const Entry& entry) {
    // Below level 12 a count matters only to earlier imports.
    if (entry.count && (!catalog.imports.empty() || catalog.rules_level() >= 12))
        for (const ItemId item : entry.count->items)
            catalog.note(item, &CountedBook::entry, entry.number);
    if (entry.book && entry.book->listed && catalog.withdrawn_books.find(entry.book->id) != nullptr)
        catalog.withdrawn_books.erase(entry.book->id);
    if (!entry.import) return;
    const ImportMark& mark = *entry.import;
    const bool undoes = mark.undoes != EntryNumber{};
    // This catalog may have taken the undo over from the order group, without deciding it.
    if (!mark.completes.empty() && catalog.rules_level() >= 15)
        for (const ItemId item : entry.items())
            forget_released_copies(catalog, item, mark);
    if (undoes && mark.added && entry.book) {
        const bool is_none = mark.staying == 0 && catalog.rules_level() >= 12;
        catalog.withdrawn_books.put(
            {entry.book->id, mark.id, is_none ? WithdrawnBook::none : mark.staying.value_or(-1)});
    }
    for (const ItemId item : undoes ? entry.items() : std::vector<ItemId>())
        if (catalog.counted(item).entry == mark.undoes && catalog.counted(item).relied_on < mark.undoes)
            catalog.note(item, &CountedBook::entry, mark.former_count);
    if (catalog.imports.find(mark.id) == nullptr) {
        if (undoes) return;
        if (catalog.imports.size() == ImportRecord::count_max)
            catalog.imports.erase(catalog.imports.front().id);
        const bool keeps_key = catalog.rules_level() >= 14 && mark.purpose == "delivery";
        catalog.imports.put({.id = mark.id,
                             .at = entry.at,
                             .by = entry.by,
                             .purpose = mark.purpose,
                             .replaces = mark.replaces,
                             .key = keeps_key ? entry.key : ""});
    }
    catalog.imports.change(mark.id, [&](ImportRecord& import) {
        ++(undoes ? import.reverted : mark.added ? import.added : import.updated);
        import.checksum += checksum_of(entry, mark);
        if (!undoes) import.last = entry.number;
        set_pending(import, undoes ? entry_before(mark.undoes) : entry.number);
    });
}

void take_back_import(Catalog& catalog, const Entry& entry) {
    if (!entry.import || catalog.imports.find(entry.import->id) == nullptr) return;
    const ImportMark& mark = *entry.import;
    const bool undoes = mark.undoes != EntryNumber{};
    const ImportRecord& left = catalog.imports.change(mark.id, [&](ImportRecord& import) {
        --(undoes ? import.reverted : mark.added ? import.added : import.updated);
        import.checksum -= checksum_of(entry, mark);
        if (!undoes) import.last = entry_before(entry.number);
        set_pending(import, undoes ? mark.undoes : import.last);
    });
    if (left.added + left.updated == 0) catalog.imports.erase(mark.id);
}

CatalogOutcome change(Catalog& catalog, const UndoImport& undo, const Entry& entry) {
    const ImportRecord* import = catalog.imports.find(undo.import);
    if (import == nullptr) return UnknownImport{};
    // A repeated or overtaken step changes nothing.
    if (import->undone || import->pending != undo.pending) return *import;
    for (const ImportRecord& later : catalog.imports.rows_from(import->id))
        if (later.rests_on(*import)) return *import;
    if (undo.after >= undo.pending) return InvalidCommand{};
    EntryNumber highest = undo.pending;
    for (const ImportedChange& made : undo.changes) {
        if (made.mark.id != undo.import || made.entry > highest || made.entry <= undo.after)
            return InvalidCommand{};
        highest = entry_before(made.entry);
    }
    std::int64_t kept = 0;
    for (const ImportedChange& made : undo.changes)
        kept += revert_change(catalog, made, entry) ? 1 : 0;
    return catalog.imports.change(undo.import, [&](ImportRecord& row) {
        row.kept += kept;
        set_pending(row, undo.after);
    });
}

} // namespace bookstore::shop
