#include "bookstorectl/books/books.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include <bookstore/platform/base/limits.hpp>

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;

/// True for 10 or 13 digits with hyphens between them.
bool is_written_as_isbn(const std::string& text) {
    const auto hyphens = static_cast<std::size_t>(std::ranges::count(text, '-'));
    const std::size_t digits = text.size() - hyphens;
    return hyphens > 0 && (digits == 10 || digits == 13) && text.front() != '-' &&
           text.find_first_not_of("0123456789-Xx") == std::string::npos;
}

} // namespace

awaitable<http::Response> send_with_key(Context& context, http::ClientRequest request) {
    const std::string key = purchase_key(context);
    request.headers.emplace_back("Idempotency-Key", key);
    try {
        http::Response response = co_await context.shop.send(std::move(request), Repeat::always);
        require_success(response);
        co_return response;
    } catch (const OutcomeUnknown& e) {
        throw OutcomeUnknown(std::string(e.what()) + "; repeat it with --key=" + key +
                             " to learn the outcome: it will not be done twice");
    }
}

awaitable<std::vector<Book>> find_by_code(ShopClient& shop, std::string code) {
    const auto isbn = shop::parse_isbn(code);
    if (!isbn && std::cmp_greater(code.size(), shop::sku_rules.max)) co_return std::vector<Book>();
    std::string target = isbn ? "/v1/books?isbn=" + *isbn : "/v1/books?sku=" + http::percent_encode(code);
    const http::Response response = co_await fetch(shop, std::move(target));
    co_return parse<Page>(response).books;
}

awaitable<ItemId> find_item(ShopClient& shop, std::string argument) {
    const auto isbn = shop::parse_isbn(argument);
    if (!isbn && is_written_as_isbn(argument))
        throw UsageError("ISBN '" + argument + "': its check digit is wrong; look for a typing error");
    const bool is_number =
        argument.find_first_not_of("0123456789", argument.starts_with('-') ? 1 : 0) == std::string::npos;
    constexpr std::size_t barcode_digits_min = 8, barcode_digits_max = 14;
    if (is_number && (argument.size() < barcode_digits_min || argument.size() > barcode_digits_max))
        co_return parse_item(argument);
    if (is_number && argument.front() != '0') {
        auto request = request_to(http::Verb::get, "/v1/books/" + argument);
        const http::Response response = co_await shop.send(std::move(request), Repeat::always);
        if (response.status != 404) co_return parse_item(argument);
    }
    const std::string code = argument.starts_with("sku:") ? argument.substr(4) : argument;
    const std::vector<Book> books = co_await find_by_code(shop, code);
    if (!isbn && books.empty() && !is_number)
        throw UsageError("item '" + argument +
                         "': no book has this SKU; allowed is a book's number, ISBN or SKU; `bookstorectl "
                         "search --query=WORDS` finds it by its title");
    if (!isbn) co_return books.empty() ? parse_item(argument) : books.front().id;
    if (books.empty()) throw CommandFailed("no book has the ISBN " + *isbn);
    if (const auto usual = shop::usual_edition(books)) co_return *usual;
    std::string names;
    for (const Book& book : books)
        names.append(names.empty() ? "item " : ", item ")
            .append(decimal(book.id))
            .append(" (")
            .append(edition_label(book)) += ')';
    throw CommandFailed("several books, or a special copy, have the ISBN " + *isbn + ": " + names +
                        "; name one by its number or its SKU");
}

awaitable<std::string> show_moved_copies(Context& context, std::vector<shop::PutAside> put_aside,
                                         std::vector<shop::PutAside> taken, const std::vector<Book>& books) {
    std::string text;
    bool has_names = true;
    for (std::size_t i = 0; i < put_aside.size() + taken.size(); ++i) {
        const bool gets = i < put_aside.size();
        const shop::PutAside& line = gets ? put_aside[i] : taken[i - put_aside.size()];
        if (context.options.has("dry-run")) text += "would ";
        const auto book = std::ranges::find(books, line.item, &Book::id);
        text += (gets ? "put aside " : "take back ") + std::to_string(line.quantity) + " of item " +
                decimal(line.item) + (book == books.end() ? "" : " \"" + printable(book->title) + '"') +
                (gets ? " for order " : " from order ") + decimal(line.order);
        try {
            if (has_names) {
                const http::Response order =
                    co_await fetch(context.shop, "/v1/orders/" + decimal(line.order));
                text += with_json(order, [](const boost::json::value& json) {
                    boost::system::error_code missing;
                    const auto* name = json.find_pointer("/customer/name", missing);
                    return name == nullptr ? "" : ", " + printable(std::string(name->as_string()));
                });
            }
        } catch (const CommandFailed&) {
            has_names = false; // the copies are booked, so the command must not fail
        }
        text += gets ? "\n" : "; it waits again\n";
    }
    if (std::max(put_aside.size(), taken.size()) >= shop::PutAside::count_max)
        text += "further orders may get or lose copies; see `bookstorectl journal`\n";
    co_return text;
}

std::string quantity_of(std::uint64_t number, std::string_view one, std::string_view many) {
    return std::to_string(number) + " " + std::string(number == 1 ? one : many);
}

Progress::~Progress() {
    if (visible_) out_ << "\r\x1b[K" << std::flush;
}

void Progress::show(base::TimePoint now, std::string_view what, std::uint64_t done, std::uint64_t total) {
    if (now - shown_ < (in_place_ ? period_in_place : period_of_lines)) return;
    shown_ = now;
    visible_ = in_place_;
    if (in_place_) out_ << "\r";
    if (total > 0) {
        constexpr std::uint64_t width = 30;
        const std::uint64_t full = width * std::min(done, total) / total;
        if (in_place_) out_ << "[" << std::string(full, '#') << std::string(width - full, '.') << "] ";
        out_ << 100 * done / total << " %: " << done << " of " << total;
    } else {
        out_ << done;
    }
    out_ << " " << what << (in_place_ ? "\x1b[K" : "\n") << std::flush;
}

} // namespace bookstore::ctl
