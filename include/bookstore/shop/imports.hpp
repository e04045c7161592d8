#pragma once

/// \file
/// The records that let the shop undo an import (docs/design/books.md).

#include <bookstore/shop/checkout.hpp>

namespace bookstore::shop {

/// The details of an entry that an import has made, or its undoing.
struct ImportMark {
    EntryNumber id{};                ///< of the import, which has no earlier entry
    bool added = false;              ///< the import has added the book; with `undoes`: it is unlisted now
    record::Patch<Book> former = {}; ///< the changed members, but for the stock and the description
    std::uint64_t description_version = 0; ///< StoredBook::description_key of a replaced description
    EntryNumber undoes{};
    static constexpr auto fields() {
        using M = ImportMark;
        constexpr record::Rules optional{.optional = true};
        return list(field("id", &M::id, {.min = 1}), field("added", &M::added, optional),
                    field("former", &M::former, optional),
                    field("description_version", &M::description_version, optional),
                    field("undoes", &M::undoes, optional));
    }
    bool operator==(const ImportMark&) const = default;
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
    static constexpr auto fields() {
        using R = ImportRecord;
        return list(field("id", &R::id, {.min = 1}), field("at", &R::at),
                    field("by", &R::by, {.optional = true, .free_text = true}), field("added", &R::added),
                    field("updated", &R::updated), field("reverted", &R::reverted), field("kept", &R::kept),
                    field("last", &R::last), field("pending", &R::pending), field("undone", &R::undone));
    }
    bool operator==(const ImportRecord&) const = default;
};

/// Equal for two rows of a file that name their book in the same way, apart from ids: by ISBN and variant,
/// else by title, variant, authors, publisher and year. Empty without an ISBN and a title.
std::string identity_of(const Book& book);

} // namespace bookstore::shop
