#include "roles/frontend/books/import_routes.hpp"

#include <algorithm>

#include <bookstore/protocol/import_protocol.hpp>

#include "roles/group/group_member.hpp"

namespace bookstore::roles::frontend {
namespace {

using boost::asio::awaitable;

struct UndoRequest {
    static constexpr auto fields() { return list(); }
};

/// Adds the import's entries in `page`, the newest first.
base::result<void> add_imported_changes(shop::UndoImport& step, const ReadJournalAnswer& page) {
    // The numbers before a shop.restored were skipped.
    if (!page.entries.empty())
        step.after = std::min(step.after, page.entries.front().kept.value_or(step.after));
    for (const ShownEntry& shown : page.entries) {
        if (shown.number > step.pending || shown.order != shop::OrderNumber{}) continue;
        const auto entry = record::parse_json<shop::Entry>(shown.json, record::Source::own);
        if (!entry.value) return base::Errc::corrupt;
        if (auto made = shop::ImportedChange::of(*entry.value, step.import))
            step.changes.push_back(std::move(*made));
    }
    std::ranges::reverse(step.changes);
    return {};
}

/// Reads one page of the journal that ends at `step.pending`.
Call<void> read_undo_step(ShopLink& link, shop::UndoImport& step, base::TimePoint deadline) {
    const std::uint64_t last = number(step.pending);
    for (auto count = std::min<std::uint64_t>(shop::UndoImport::changes_max, last - number(step.import) + 1);
         count > 0;) {
        step.after = shop::EntryNumber{last - count};
        const ReadJournal wanted{step.after, count};
        const auto page = co_await link.ask(method::read_journal, wanted, deadline);
        if (!page) co_return page.error();
        if (page->next >= step.pending) co_return add_imported_changes(step, *page);
        count =
            std::min<std::uint64_t>(count - 1, page->entries.size()); // large entries have filled the page
    }
    co_return base::Errc::not_ready;
}

/// Only the catalog's disk has replaced descriptions. Shortens a step that needs too many.
Call<void> add_former_descriptions(ShopLink& link, shop::UndoImport& step, base::TimePoint deadline) {
    FindDescriptions wanted;
    for (std::size_t i = 0; i < step.changes.size(); ++i) {
        const std::uint64_t version = step.changes[i].mark.description_version;
        if (version == 0) continue;
        if (std::ssize(wanted.versions) == FindDescriptions::count_max) {
            step.after = step.changes[i].entry;
            step.changes.resize(i);
        } else {
            wanted.versions.push_back(static_cast<std::int64_t>(version));
        }
    }
    const base::result<void> done;
    if (wanted.versions.empty()) co_return done;
    auto found = co_await link.ask(method::find_descriptions, wanted, deadline);
    if (!found) co_return found.error();
    if (found->texts.size() != wanted.versions.size()) co_return base::Errc::corrupt;
    auto text = found->texts.begin();
    for (shop::ImportedChange& made : step.changes) {
        if (made.mark.description_version == 0) continue;
        if (!text->empty()) made.restore_description(std::move(*text));
        ++text;
    }
    co_return done;
}

awaitable<http::Response> list_imports(const ChangeContext& context, http::Request request) {
    if (context.link.feature_level() < shop::imports_level)
        co_return feature_level_response(shop::imports_level);
    const FindImports all;
    const auto found = co_await context.link.ask(method::find_imports, all, request.deadline);
    co_return found ? http::json_response(record::to_json(*found)) : http::problem_from(found.error());
}

awaitable<http::Response> undo_import(const ChangeContext& context, http::Request request) {
    const shop::EntryNumber id{json::parse_positive(request.captures.at(0)).value_or(0)};
    if (id == shop::EntryNumber{}) co_return http::problem(400, "An import's id is a positive integer.");
    if (auto refusal = refuse_unless_json(request.header("Content-Type"))) co_return std::move(*refusal);
    const auto body = record::parse_json<UndoRequest>(request.body.empty() ? "{}" : request.body);
    if (!body.value) co_return http::problem(400, body.problem);
    if (context.link.feature_level() < shop::imports_level)
        co_return feature_level_response(shop::imports_level);

    const FindImports wanted{id};
    const auto found = co_await context.link.ask(method::find_imports, wanted, request.deadline);
    if (!found) co_return http::problem_from(found.error());
    if (found->imports.empty()) co_return refusal_response(shop::UnknownImport().refusal());
    if (found->imports.front().undone) co_return http::json_response(record::to_json(found->imports.front()));

    shop::UndoImport step{.import = id, .pending = found->imports.front().pending};
    auto read = co_await read_undo_step(context.link, step, request.deadline);
    if (read) read = co_await add_former_descriptions(context.link, step, request.deadline);
    if (!read) co_return http::problem_from(read.error());
    record::Parsed<shop::CatalogCommand> command{std::move(step), {}};
    co_return co_await propose_change(context, std::move(request), std::move(command));
}

} // namespace

std::vector<http::Route> import_routes(const ChangeContext& context) {
    return {{http::Verb::get, "/v1/imports",
             [&context](http::Request r) { return list_imports(context, std::move(r)); },
             http::Access::administrator},
            {http::Verb::post, "/v1/imports/{id}/undo",
             [&context](http::Request r) { return undo_import(context, std::move(r)); },
             http::Access::administrator}};
}

} // namespace bookstore::roles::frontend
