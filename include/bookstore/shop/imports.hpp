#pragma once

/// \file
/// The records that let the shop undo an import (docs/design/books.md).

#include <array>

#include <bookstore/shop/checkout.hpp>

namespace bookstore::shop {

/// The purpose of a file decides the meaning of its columns, and the members that it may change.
enum class Purpose : std::uint8_t { catalogue, prices, delivery, count };
/// The names of Purpose. In JSON, a catalogue has no `purpose`.
inline constexpr std::array<std::string_view, 4> purpose_names{"catalogue", "prices", "delivery", "count"};
/// Nothing for an unknown name. An empty one is a catalogue.
std::optional<Purpose> parse_purpose(std::string_view name);
constexpr bool lists_quantities(Purpose purpose) {
    return purpose == Purpose::delivery || purpose == Purpose::count;
}

/// The details of an entry that an import has made, or its undoing.
struct ImportMark {
    EntryNumber id{};                ///< of the import, which has no earlier entry
    bool added = false;              ///< the import has added the book; with `undoes`: it is unlisted now
    record::Patch<Book> former = {}; ///< the changed members, but for the stock and the description
    std::uint64_t description_version = 0; ///< StoredBook::description_key of a replaced description
    EntryNumber undoes{};
    std::string purpose = {};
    /// The book's last count before the import. With `undoes` it may be a later one, whose stock stays.
    EntryNumber former_count{};
    /// With `undoes` and `added`: the imported copies that were not taken away, being sold or counted.
    std::optional<std::int64_t> staying = {};
    /// With `undoes` of a count: undone entries whose copies had stayed because of that count, and go now.
    std::vector<EntryNumber> completes = {};
    EntryNumber replaces{}; ///< the delivery that this import corrects
    static constexpr auto fields() {
        using M = ImportMark;
        constexpr record::Rules optional{.optional = true};
        return list(field("id", &M::id, {.min = 1}), field("added", &M::added, optional),
                    field("former", &M::former, optional),
                    field("description_version", &M::description_version, optional),
                    field("undoes", &M::undoes, optional), field("purpose", &M::purpose, optional_since(11)),
                    field("former_count", &M::former_count, optional_since(11)),
                    field("staying", &M::staying, hidden_since(11)),
                    field("completes", &M::completes, optional_since(11)),
                    field("replaces", &M::replaces, optional_since(12)));
    }
    bool operator==(const ImportMark&) const = default;
};

/// Imported copies that an undoing could not take away, because they are shipped or reserved.
struct GoneCopies {
    static constexpr std::size_t count_max = 100; ///< books in one import

    ItemId item{};
    std::int64_t quantity = 0;
    static constexpr auto fields() {
        return list(field("item", &GoneCopies::item), field("quantity", &GoneCopies::quantity));
    }
    bool operator==(const GoneCopies&) const = default;
};

/// A row of the catalog's table `imports`.
struct ImportRecord {
    static constexpr std::size_t count_max = 1'000; ///< then the oldest import is forgotten

    EntryNumber id{};
    base::WallTime at{};
    std::string by = {};
    std::int64_t added = 0, updated = 0; ///< books
    std::int64_t reverted = 0;           ///< books that the undoing has changed
    std::int64_t kept = 0;               ///< books in which the undoing has left a member as it was
    EntryNumber last{};                  ///< its last entry
    EntryNumber pending{};               ///< the entries above this one are undone
    bool undone = false;                 ///< all of them
    std::string purpose = {};
    std::uint32_t checksum = 0;   ///< of a delivery: the sum of delivery_checksum() of its entries
    EntryNumber replaces{};       ///< ImportMark::replaces
    std::int64_t from_orders = 0; ///< copies that the undoing has taken from open orders
    std::vector<GoneCopies> gone = {};
    std::string key = {}; ///< the idempotency key of a delivery's first batch, kept to detect late retries
    static constexpr auto fields() {
        using R = ImportRecord;
        return list(field("id", &R::id, {.min = 1}), field("at", &R::at),
                    field("by", &R::by, {.optional = true, .free_text = true}), field("added", &R::added),
                    field("updated", &R::updated), field("reverted", &R::reverted), field("kept", &R::kept),
                    field("last", &R::last), field("pending", &R::pending), field("undone", &R::undone),
                    field("purpose", &R::purpose, optional_since(11)),
                    field("checksum", &R::checksum, optional_since(11)),
                    field("replaces", &R::replaces, optional_since(12)),
                    field("from_orders", &R::from_orders, optional_since(12)),
                    field("gone", &R::gone, optional_since(12)), field("key", &R::key, hidden_since(14)));
    }
    bool operator==(const ImportRecord&) const = default;

    /// Its own id, or that of the delivery that it corrects.
    EntryNumber original() const { return replaces == EntryNumber{} ? id : replaces; }
    /// A correction has only the differences from `earlier`, so it has to be undone first.
    bool rests_on(const ImportRecord& earlier) const {
        return !undone && id > earlier.id && replaces == earlier.original();
    }
    /// The number of its entries in the journal, with those of its undoing.
    std::int64_t entries() const { return added + updated + reverted; }
};

/// A delivery among `imports` that is not undone, and has one of the `checksums` as it was booked or as it
/// was corrected. Null if there is none.
const ImportRecord* same_delivery(const std::vector<ImportRecord>& imports,
                                  const std::vector<std::uint32_t>& checksums);

/// Equal for two rows of a file that name their book in the same way, apart from ids: by ISBN and edition,
/// else by SKU, else by title, edition, authors, publisher and year in any spelling. Empty without these.
std::string identity_of(const Book& book);

} // namespace bookstore::shop
