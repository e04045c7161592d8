// The books to reorder, and orders to suppliers.

#include <bookstore/platform/base/limits.hpp>

#include "bookstorectl/books/books.hpp"
#include "shop/files/book_csv.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;

std::string show_reordered(const std::vector<roles::ReorderedBook>& books, const Style& style) {
    if (books.empty()) return "there is nothing to reorder\n";
    std::vector<TextColumn> columns{{"ID", Align::right}};
    for (const char* name : {"ISBN", "TITLE", "SUPPLIER"})
        columns.push_back({name, Align::left});
    for (const char* name : {"STOCK", "WAITING", "MINIMUM", "ON ORDER", "SOLD", "SUGGESTED"})
        columns.push_back({name, Align::right});
    TextTable table(std::move(columns));
    for (const roles::ReorderedBook& book : books) {
        std::vector<std::string> cells{decimal(book.item), printable(book.isbn), printable(book.title),
                                       printable(book.supplier)};
        for (const std::int64_t copies :
             {book.stock, book.waiting, book.minimum, book.on_order, book.sold, book.suggested})
            cells.push_back(std::to_string(copies));
        table.add(std::move(cells));
    }
    return table.text(style);
}

/// Prints the `suggested` copies as a file for the supplier, in the --format.
void print_order_file(Context& context, const std::vector<roles::ReorderedBook>& books) {
    const bool is_bare = context.options.setting("format") == "isbn";
    if (!is_bare) context.out << shop::csv_byte_order_mark << "isbn,quantity,title,variant,sku\r\n";
    for (const roles::ReorderedBook& book : books) {
        if (book.suggested <= 0) continue;
        if (!is_bare)
            context.out << shop::csv_isbn(book.isbn) << ',' << book.suggested << ','
                        << shop::csv_text(book.title) << ',' << shop::csv_text(book.variant) << ','
                        << shop::csv_text(book.sku) << "\r\n";
        else if (!book.isbn.empty())
            context.out << book.isbn << ',' << book.suggested << "\r\n";
        else
            context.warn("item " + decimal(book.item) + " has no ISBN, and is not in the list");
    }
}

awaitable<int> reorder_books(Context& context) {
    const std::optional<std::string> format = context.options.setting("format");
    if (format && ((*format != "csv" && *format != "isbn") || context.json()))
        throw UsageError("--format=" + *format + ": allowed is csv or isbn, without --output=json");
    const std::optional<std::string> supplier = context.options.setting("supplier");
    if (context.options.arguments.empty()) {
        roles::ReorderPage all = co_await fetch_supplies(context.shop, ItemId{}, std::nullopt);
        std::erase_if(all.books, [&](const roles::ReorderedBook& book) {
            return supplier && book.supplier != *supplier;
        });
        if (format)
            print_order_file(context, all.books);
        else
            context.out << (context.json() ? record::to_json(all) + "\n"
                                           : show_reordered(all.books, context.style));
        co_return 0;
    }
    shop::OrderFromSupplier order;
    order.supplier = supplier.value_or("");
    std::uint64_t copies = 0;
    std::vector<roles::ReorderedBook> books;
    for (const std::string& argument : context.options.arguments) {
        const Line line = co_await find_line(context.shop, argument);
        order.lines.push_back({line.item, line.quantity});
        copies += static_cast<std::uint64_t>(line.quantity);
        if (!format) continue;
        const http::Response found = co_await fetch(context.shop, "/v1/books/" + decimal(line.item));
        const auto book = parse<Book>(found);
        books.push_back({{}, book.id, book.title, book.isbn, book.sku, book.variant, 0, 0, line.quantity});
    }
    auto request = request_to(http::Verb::post, "/v1/supplier-orders", record::to_json(order));
    const http::Response response = co_await send_with_key(context, std::move(request));
    if (format) print_order_file(context, books);
    (format ? context.err : context.out)
        << (context.json() ? response.body : quantity_of(copies, "copy", "copies") + " put on order") << "\n";
    co_return 0;
}

constexpr CommandOption reorder_options[] = {
    {"supplier", "NAME", "Whose books to list, or who has got the order."},
    {"format", "csv|isbn",
     "Prints the order or the suggestions for the supplier:\nas a table, or as bare ISBN,quantity lines."},
    {"key", "K", "The same key again is the same order."},
};

} // namespace

awaitable<roles::ReorderPage> fetch_supplies(ShopClient& shop, ItemId after, std::optional<ItemId> last) {
    const std::uint64_t limit = std::min<std::uint64_t>(last ? number(*last) - number(after) : UINT64_MAX,
                                                        base::limits::page_books_max);
    const std::string path = "/v1/reorder?limit=" + std::to_string(limit) + (last ? "&all=true" : "");
    roles::ReorderPage all;
    while (!last || after < *last) {
        const std::string target = after == ItemId{} ? path : path + "&after=" + decimal(after);
        const http::Response response = co_await fetch(shop, target);
        const auto page = parse<roles::ReorderPage>(response);
        all.books.insert(all.books.end(), page.books.begin(), page.books.end());
        if (!page.next) break;
        if (*page.next <= after) fail_shape("the pages do not advance");
        after = *page.next;
    }
    co_return all;
}

const Command reorder_command{
    .name = "reorder",
    .synopsis = "[ITEM[xN]...]",
    .summary = "Lists what to reorder, or notes an order.",
    .details =
        "The suggestion is the waiting copies and the minimum, less the stock and the copies on order.\n"
        "SOLD counts 30 days. `reorder 3x5 7 --supplier=NAME` notes that you have ordered these copies; it\n"
        "sends nothing to the supplier. They stay on order until `restock` books them, or\n"
        "`set ITEM on_order=0` strikes them off. Needs the admin credential when the shop has one.\n",
    .options = reorder_options,
    .arguments_max = shop::ChangeStock::changes_max,
    .run = &reorder_books,
};

} // namespace bookstore::ctl
