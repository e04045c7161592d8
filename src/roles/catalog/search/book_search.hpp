#pragma once
/// \file
/// The pages of GET /v1/books: search, filters and orders. docs/design/books.md explains the methods.
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include <bookstore/protocol/protocol.hpp>

#include "roles/catalog/search/book_index.hpp"
#include <bookstore/protocol/page_position.hpp>

namespace bookstore::roles::catalog {

/// The JSON of a page's books takes at most this much.
inline constexpr std::size_t page_bytes_max = 4'000'000;
/// A page examines at most this many books; a tenth of them when the text index names them, and a twentieth
/// when their texts have to be read.
inline constexpr std::size_t books_examined_max = 100'000;
/// A search or topic with at most this many books is sorted whole.
inline constexpr std::size_t books_sorted_max = 10'000;
/// Relevance ranks this many matches, and the titles that begin with the query. The others follow by id.
inline constexpr std::size_t books_ranked_max = 1'000;

struct FoundPage {
    std::vector<const shop::StoredBook*> books;
    std::optional<PagePosition> next;    ///< a page that reached a limit has one, even without books
    std::string corrected;               ///< the words that were searched instead of the given ones
    std::vector<std::string> words_used; ///< empty unless other words were dropped
};

/// Whether the parts of `index` that `query` needs are built. A list by id needs none.
bool can_find_page(const Query& query, const BookIndex& index);

/// The page of `query` behind `after`. Depends only on the present books of `state`, which `index` follows;
/// on their stock and cost only when the query asks for those. Requires can_find_page().
FoundPage find_page(const Query& query, const PagePosition& after, const shop::CatalogState& state,
                    const BookIndex& index);

} // namespace bookstore::roles::catalog
