#pragma once

/// \file
/// Reads the answers of Open Library. Anybody can edit its records, so any member may be missing or have
/// another type. Pure.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <bookstore/platform/record/fields.hpp>

namespace bookstore::roles::frontend {

/// The answer of POST /v1/book-lookups. Each text is valid as that member of a shop::Book.
struct LookedUpBook {
    std::string title = {};
    std::vector<std::string> authors = {};
    std::string publisher = {}, published = {}, description = {}, cover = {};
    bool incomplete = false; ///< the source may know more, but a request for it has failed

    static constexpr auto fields() {
        using B = LookedUpBook;
        using record::field;
        constexpr record::Rules optional{.optional = true};
        return record::list(
            field("title", &B::title, optional), field("authors", &B::authors, optional),
            field("publisher", &B::publisher, optional), field("published", &B::published, optional),
            field("description", &B::description, {.optional = true, .lines = true}),
            field("cover", &B::cover, optional), field("incomplete", &B::incomplete, optional));
    }
};

/// An edition, a work or an author. A key, such as "/authors/OL1A", is safe as a part of a URL.
struct SourceRecord {
    LookedUpBook book = {}; ///< without authors and cover
    std::string name = {};  ///< of an author
    std::vector<std::string> author_keys = {};
    std::vector<std::string> isbns = {}; ///< the valid ones of an edition, with 13 digits
    std::string work_key = {};
    std::string merged_into = {}; ///< the key of the record that has replaced this one
    std::int64_t cover_id = 0;    ///< 0: none
};

/// Nothing unless `json` is an object.
std::optional<SourceRecord> read_source_record(std::string_view json);

/// Whether `file` is an image that the shop takes, and more than the dot that stands for a missing cover.
bool is_real_cover(std::string_view file);

enum class RedirectRule : std::uint8_t { refused, same_server, public_only };
/// For a redirect from `from` to `to`, in a chain that began at the configured address `first`.
RedirectRule redirect_rule(std::string_view first, std::string_view from, std::string_view to);

} // namespace bookstore::roles::frontend
