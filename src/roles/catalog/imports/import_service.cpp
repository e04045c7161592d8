// The leader's answers about imports: previews, the list, and the descriptions that imports have replaced.

#include <algorithm>
#include <functional>
#include <map>
#include <ranges>

#include <bookstore/protocol/imports.hpp>
#include <bookstore/protocol/json.hpp>

#include "roles/catalog/services.hpp"

namespace bookstore::roles::catalog {
namespace {

using base::Errc;
using boost::asio::awaitable;

awaitable<base::result<std::string>> preview_batch(CatalogReplica& replica, std::string command,
                                                   base::TimePoint deadline) {
    if (!replica.leading()) co_return Errc::not_leader;
    const auto decoded = shop::decode_catalog_command(command);
    const auto* import = decoded ? std::get_if<shop::ImportBooks>(&*decoded) : nullptr;
    const auto* cards = decoded ? std::get_if<shop::ImportGiftCards>(&*decoded) : nullptr;
    if (import == nullptr && cards == nullptr) co_return Errc::invalid_argument;
    CO_CHECK(co_await replica.read_barrier(deadline));
    co_return shop::encode(import != nullptr ? replica.state().preview(*import)
                                             : replica.state().preview(*cards));
}

awaitable<base::result<FoundImports>> find_imports(CatalogReplica& replica, FindImports wanted,
                                                   base::TimePoint deadline) {
    if (!replica.leading()) co_return Errc::not_leader;
    CO_CHECK(co_await replica.read_barrier(deadline));
    if (replica.state().may_be_outdated()) co_return Errc::not_ready;
    FoundImports found{replica.state().imports()};
    if (wanted.id != shop::EntryNumber{})
        std::erase_if(found.imports, [&](const shop::ImportRecord& one) { return one.id != wanted.id; });
    co_return found;
}

awaitable<base::result<FoundDescriptions>> find_descriptions(CatalogReplica& replica, FindDescriptions wanted,
                                                             base::TimePoint deadline) {
    if (!replica.leading()) co_return Errc::not_leader;
    if (wanted.versions.empty()) co_return Errc::invalid_argument;
    CO_CHECK(co_await replica.read_barrier(deadline));
    base::Selection selection{
        .table = shop::descriptions_table, .limit = wanted.versions.size(), .keys = wanted.versions};
    std::ranges::sort(selection.keys);
    CO_TRY(rows, co_await read_archive(replica, replica.state(), std::move(selection), deadline));
    FoundDescriptions found;
    for (const std::int64_t version : wanted.versions) {
        std::string& text = found.texts.emplace_back();
        for (const base::Row& row : rows)
            if (std::get<std::int64_t>(row.front()) == version) text = std::get<std::string>(row.back());
    }
    co_return found;
}

awaitable<base::result<std::string>> export_books(CatalogReplica& replica, shop::ItemId after,
                                                  base::TimePoint deadline) {
    constexpr std::size_t books_max = 200, description_bytes_max = 1u << 20; // limits of one page
    CO_CHECK(co_await replica.read_barrier(deadline));
    const shop::CatalogState& state = replica.state();
    if (!state.open() || state.may_be_outdated() || !replica.status().contents_whole)
        co_return Errc::not_ready;
    json::BookPage page;
    std::map<std::int64_t, std::size_t> described; // the book for each key of a description
    for (const shop::StoredBook* book : state.all(after, books_max)) {
        if (book->description_hash != 0)
            described[static_cast<std::int64_t>(book->description_key)] = page.books.size();
        page.books.push_back(book->shown());
    }
    bool has_more = page.books.size() == books_max;
    base::Selection selection{.table = shop::descriptions_table, .limit = described.size()};
    std::ranges::copy(described | std::views::keys, std::back_inserter(selection.keys));
    CO_TRY(rows, co_await read_archive(replica, state, std::move(selection), deadline));
    if (rows.size() != described.size()) co_return Errc::not_ready; // a description changed or is lost
    for (base::Row& row : rows)
        page.books[described.at(std::get<std::int64_t>(row.front()))].description =
            std::get<std::string>(std::move(row.back()));
    std::size_t count = 0;
    for (std::size_t bytes = 0; count < page.books.size() && bytes < description_bytes_max; ++count)
        bytes += page.books[count].description.size();
    has_more = has_more || count < page.books.size();
    page.books.resize(count);
    if (has_more) page.next = number(page.books.back().id);
    co_return record::to_json(page);
}

} // namespace

void serve_imports(rpc::Transport& transport, CatalogReplica& replica) {
    serve(transport, method::preview_import, std::bind_front(&preview_batch, std::ref(replica)));
    serve(transport, method::export_books, std::bind_front(&export_books, std::ref(replica)));
    serve(transport, method::find_imports, std::bind_front(&find_imports, std::ref(replica)));
    serve(transport, method::find_descriptions, std::bind_front(&find_descriptions, std::ref(replica)));
}

} // namespace bookstore::roles::catalog
