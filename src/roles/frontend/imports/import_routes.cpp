// The batches of an import, the list of imports, and their undoing.

#include <algorithm>

#include <bookstore/platform/base/text.hpp>
#include <bookstore/protocol/imports.hpp>

#include "roles/frontend/routes.hpp"

namespace bookstore::roles::frontend {
namespace {

struct ImportPath {
    shop::EntryNumber id{};
    void read(http::Parameters& given) { id = shop::EntryNumber{given.id("id", "An import's id")}; }
};

Handling import_books(const RouteContext& context, http::Request& request, shop::ImportBooks batch,
                      DryRun options, Confirmation answers, Answers<shop::Imported>) {
    const auto names_class = [](const auto& row) { return !row.values.tax_class.empty(); };
    if (names_class(batch.defaults) || std::ranges::any_of(batch.books, names_class)) {
        CO_TRY(view, co_await context.settings.read(request.deadline));
        for (const shop::Tax& tax : view->settings.taxes)
            if (std::ranges::count(batch.tax_classes, base::lower_ascii(tax.tax_class)) == 0)
                batch.tax_classes.push_back(base::lower_ascii(tax.tax_class));
    }
    co_return co_await propose_change(context.changes, request, std::move(batch), options.dry_run,
                                      answers.confirmed);
}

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
    constexpr std::uint64_t entries_max = 100; // small, because a step blocks each catalog's loop
    static_assert(entries_max <= shop::UndoImport::changes_max);
    const std::uint64_t last = number(step.pending);
    for (auto count = std::min(entries_max, last - number(step.import) + 1); count > 0;) {
        step.after = shop::EntryNumber{last - count};
        const ReadJournal wanted{step.after, count};
        CO_TRY(page, co_await link.ask(method::read_journal, wanted, deadline));
        if (page.next >= step.pending) co_return add_imported_changes(step, page);
        count = std::min<std::uint64_t>(count - 1, page.entries.size()); // large entries have filled the page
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
    CO_TRY(found, co_await link.ask(method::find_descriptions, wanted, deadline));
    if (found.texts.size() != wanted.versions.size()) co_return base::Errc::corrupt;
    auto text = found.texts.begin();
    for (shop::ImportedChange& made : step.changes) {
        if (made.mark.description_version == 0) continue;
        if (!text->empty()) made.restore_description(std::move(*text));
        ++text;
    }
    co_return done;
}

const FindImports all_imports{};

Handling list_imports(const RouteContext& context, http::Request& request, Answers<FoundImports> reply) {
    CO_TRY(found, co_await context.link.ask(method::find_imports, all_imports, request.deadline));
    co_return reply(found);
}

Handling undo_import(const RouteContext& context, http::Request& request, ImportPath path, OrEmpty<NoRequest>,
                     Answers<shop::ImportRecord> reply) {
    CO_TRY(found, co_await context.link.ask(method::find_imports, all_imports, request.deadline));
    const auto import = std::ranges::find(found.imports, path.id, &shop::ImportRecord::id);
    if (import == found.imports.end()) co_return refusal_response(shop::UnknownImport().refusal());
    if (import->undone) co_return reply(*import);

    const auto corrects = [&](const shop::ImportRecord& later) { return later.rests_on(*import); };
    const auto next = std::find_if(found.imports.begin(), import, corrects);
    shop::UndoImport step{.import = next->id, .pending = next->pending};
    CO_CHECK(co_await read_undo_step(context.link, step, request.deadline));
    CO_CHECK(co_await add_former_descriptions(context.link, step, request.deadline));
    Reply response = co_await propose_change(context.changes, request, std::move(step));
    if (next != import && response.status == 200) co_return reply(*import);
    co_return response;
}

} // namespace

void import_routes(Routes& routes, const RouteContext& context) {
    using enum http::Verb;
    using enum http::Access;
    const auto route = routes.of(context);
    route(post, "/v1/book-batches",
          {.access = administrator,
           .body = BodyType::json,
           .body_bytes_max = shop::ImportBooks::json_bytes_max},
          &import_books);
    route(get, "/v1/imports", {administrator}, &list_imports);
    route(post, "/v1/imports/{id}/undo", {.access = administrator, .body = BodyType::json}, &undo_import);
}

} // namespace bookstore::roles::frontend
