// Reads of the catalogue, and changes to books.

#include <bookstore/protocol/json.hpp>

#include "roles/frontend/routes.hpp"

namespace bookstore::roles::frontend {
namespace {

template <typename Wanted>
Handling read_books(const RouteContext& context, http::Request& request, Wanted query) {
    return context.reads.answer(request, std::move(query));
}

struct ScannedSku {
    std::string sku;
    static constexpr auto fields() {
        return record::list(record::field("sku", &ScannedSku::sku, {.min = 1, .max = shop::sku_rules.max}));
    }
};

/// Like GET /v1/books?sku=, but takes the scanned code in the body: it may be a gift card's code, and proxies
/// log URLs.
Handling look_up_sku(const RouteContext& context, http::Request& request, ScannedSku scanned) {
    Query query;
    query.shape = Query::Shape::books;
    query.sku = std::move(scanned.sku);
    http::Request read; // has no target, so the answer is not cached under a URL
    read.deadline = request.deadline;
    co_return co_await context.reads.answer(read, std::move(query));
}

Handling add_book(const RouteContext& context, http::Request& request, shop::Book book,
                  Confirmation answers) {
    return propose_change(context.changes, request, shop::AddBook{std::move(book)}, false, answers.confirmed);
}

Handling edit_book(const RouteContext& context, http::Request& request, BookQuery book,
                   record::Patch<shop::BookEdit> patch, Confirmation answers) {
    shop::EditBook edit{shop::ItemId{book.item}, std::move(patch)};
    if (const auto problem = edit.problem()) co_return http::problem(400, *problem);
    co_return co_await propose_change(context.changes, request, std::move(edit), false, answers.confirmed);
}

Handling change_stock(const RouteContext& context, http::Request& request, shop::ChangeStock change,
                      Confirmation answers, Answers<shop::StockChanged>) {
    co_return co_await propose_change(context.changes, request, std::move(change), false, answers.confirmed);
}

struct ExportPosition {
    shop::ItemId after{};
    void read(http::Parameters& given) { read_after(given, after, "an item number"); }
};

Handling export_books(const RouteContext& context, http::Request& request, ExportPosition position,
                      Answers<json::BookPage>) {
    CO_TRY(page, co_await context.link.ask(method::export_books, position.after, request.deadline));
    co_return http::json_response(std::move(page)).with("Cache-Control", "no-store");
}

} // namespace

void book_routes(Routes& routes, const RouteContext& context) {
    using enum http::Verb;
    using enum http::Access;
    constexpr RouteRules change{.access = administrator, .body = BodyType::json};
    const auto route = routes.of(context);
    route(get, "/v1/books", {open}, &read_books<BookListQuery>);
    route(get, "/v1/books/{id}", {open}, &read_books<BookQuery>);
    route(get, "/v1/topics", {open}, &read_books<TopicsQuery>);
    route(post, "/v1/sku-lookups", {administrator}, &look_up_sku);
    route(post, "/v1/books", change, &add_book);
    route(patch, "/v1/books/{id}", change, &edit_book);
    route(post, "/v1/stock-changes", change, &change_stock);
    route(get, "/v1/book-exports", {administrator, base::feature_floor}, &export_books);
}

} // namespace bookstore::roles::frontend
