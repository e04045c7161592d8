// `import --list` and `import --undo`.

#include <bookstore/protocol/import_protocol.hpp>

#include "ctl/shop/book_file.hpp"
#include "ctl/shop/books.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;

std::string show_import(const shop::ImportRecord& import) {
    return (import.purpose.empty() ? "import" : import.purpose) + " " + decimal(import.id) + " of " +
           utc_text(import.at) + (import.by.empty() ? "" : " by " + printable(import.by)) + ": " +
           std::to_string(import.added) + " added, " + std::to_string(import.updated) + " updated" +
           (import.undone                  ? "; undone"
            : import.pending < import.last ? "; partly undone"
                                           : "") +
           "\n";
}

/// Without an argument the last one, even if it is undone: a repeated command must not undo another import.
awaitable<shop::ImportRecord> choose_import(Context& context) {
    const std::vector<std::string>& arguments = context.options.arguments;
    const auto id = static_cast<shop::EntryNumber>(
        arguments.empty() ? 0 : parse_integer("import", arguments.front(), 1, INT64_MAX));
    const http::Response response = co_await fetch(context.shop, "/v1/imports");
    const auto found = parse<roles::FoundImports>(response);
    for (const shop::ImportRecord& import : found.imports)
        if (arguments.empty() || import.id == id) co_return import;
    throw CommandFailed("the shop has no such import; `import --list` shows those that can be undone");
}

/// A file that changed nothing leaves no import, so the last one may be another than the user means. Throws
/// CommandFailed if its undoing would unlist books that have been on sale.
awaitable<void> require_recent(Context& context, const shop::ImportRecord& import) {
    if (import.added == 0 || import.pending < import.last) co_return;
    const http::Response response = co_await fetch(context.shop, "/v1/orders?sort=newest&limit=1");
    const bool has_sold = with_json(response, [&](const boost::json::value& page) {
        const boost::json::array& orders = page.at("orders").as_array();
        return !orders.empty() &&
               std::string_view(orders.front().at("at").as_string()) >= base::to_iso8601(import.at);
    });
    constexpr std::int64_t recent_seconds = 900;
    if (has_sold || shop::later_by(import.at, recent_seconds) < context.scheduler.wall_now())
        throw CommandFailed("the last file that changed anything is " + show_import(import) +
                            "To unlist its " +
                            quantity_of(static_cast<std::uint64_t>(import.added), "book", "books") +
                            ", name it: bookstorectl import --undo " + decimal(import.id));
}

} // namespace

awaitable<int> list_imports(Context& context) {
    const http::Response response = co_await fetch(context.shop, "/v1/imports");
    const auto found = parse<roles::FoundImports>(response);
    std::string text = found.imports.empty() ? "no imports\n" : "";
    for (const shop::ImportRecord& import : found.imports)
        text += show_import(import);
    context.out << (context.json() ? response.body + "\n" : text);
    co_return 0;
}

awaitable<int> undo_import(Context& context) {
    shop::ImportRecord import = co_await choose_import(context);
    const bool undoes = !import.undone && !context.options.has("dry-run");
    if (undoes && context.options.arguments.empty()) co_await require_recent(context, import);
    for (Progress progress(context.err, false, context.scheduler.now()); undoes && !import.undone;) {
        co_await check_interruption(context);
        auto request = request_to(http::Verb::post, "/v1/imports/" + decimal(import.id) + "/undo", "{}");
        const http::Response response = co_await context.shop.send(std::move(request), Repeat::always);
        require_success(response);
        import = parse<shop::ImportRecord>(response);
        progress.show(context.scheduler.now(), "books", static_cast<std::uint64_t>(import.reverted),
                      static_cast<std::uint64_t>(import.added + import.updated));
    }
    if (context.json()) {
        context.out << record::to_json(import) << "\n";
        co_return 0;
    }
    context.out << show_import(import);
    if (!undoes)
        context.out << "nothing was changed\n";
    else if (import.kept > 0)
        context.out << "not all of it could be taken back: later corrections, sales or counts stay in "
                    << quantity_of(static_cast<std::uint64_t>(import.kept), "book", "books") << "\n";
    co_return 0;
}

} // namespace bookstore::ctl
