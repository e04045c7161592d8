#pragma once

/// \file
/// Requests to the catalog's leader that list imports or undo one. They need level 10.

#include <bookstore/protocol/methods.hpp>

namespace bookstore::roles {

struct FindImports {
    shop::EntryNumber id{}; ///< 0: all
    static constexpr auto fields() { return list(&FindImports::id); }
};

struct FoundImports {
    std::vector<shop::ImportRecord> imports; ///< the newest first
    static constexpr auto fields() { return list(field("imports", &FoundImports::imports)); }
};

struct FindDescriptions {
    static constexpr std::int64_t count_max = 25; ///< they fit into a command, beside a page of the journal

    std::vector<std::int64_t> versions; ///< see shop::ImportMark
    static constexpr auto fields() { return list(field(&FindDescriptions::versions, {.max = count_max})); }
};

struct FoundDescriptions {
    std::vector<std::string> texts; ///< one for each version; empty: a recovery has lost it
    static constexpr auto fields() { return list(&FoundDescriptions::texts); }
};

namespace method {
/// Takes the encoded command shop::ImportBooks or shop::ImportGiftCards.
inline constexpr Method<std::string, shop::Outcome> preview_import{0x1006, Callee::catalog};
inline constexpr Method<FindImports, FoundImports> find_imports{0x1030, Callee::catalog};
inline constexpr Method<FindDescriptions, FoundDescriptions> find_descriptions{0x1031, Callee::catalog};
} // namespace method

} // namespace bookstore::roles
