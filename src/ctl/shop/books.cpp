#include "ctl/shop/books.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include <bookstore/base/limits.hpp>

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;

/// True when a frontend of an earlier release does not know the route, a parameter or a member.
bool is_too_new(const http::Response& response, bool is_post) {
    if (response.status == 404) return is_post && response.body.find("unknown-item") == std::string::npos;
    if (response.status != 400) return false;
    const std::string problem = problem_text(response);
    return problem.starts_with("There is no query parameter") || problem.starts_with("there is no member");
}

/// True for 10 or 13 digits with hyphens between them.
bool is_written_as_isbn(const std::string& text) {
    const auto hyphens = static_cast<std::size_t>(std::ranges::count(text, '-'));
    const std::size_t digits = text.size() - hyphens;
    return hyphens > 0 && (digits == 10 || digits == 13) && text.front() != '-' &&
           text.find_first_not_of("0123456789-Xx") == std::string::npos;
}

} // namespace

NotUpgraded::NotUpgraded()
    : CommandFailed("this needs feature level " + std::to_string(shop::details_level) +
                    ", which the shop does not use yet; finish the upgrade of all its processes, and try "
                    "again (`bookstorectl doctor` shows their versions)") {}

awaitable<http::Response> send_to_upgraded(ShopClient& shop, http::ClientRequest request) {
    const bool is_post = request.verb == http::Verb::post;
    try {
        http::Response response = co_await shop.send(std::move(request), Repeat::always);
        if (is_too_new(response, is_post)) throw NotUpgraded();
        co_return response;
    } catch (const CommandFailed& e) {
        // The client has repeated this 503 until its time was up: the level may rise at any moment.
        if (std::string_view(e.what()).find("needs feature level") == std::string_view::npos) throw;
        throw NotUpgraded();
    }
}

awaitable<http::Response> fetch_from_upgraded(ShopClient& shop, std::string target) {
    auto request = request_to(http::Verb::get, std::move(target));
    http::Response response = co_await send_to_upgraded(shop, std::move(request));
    require_success(response);
    co_return response;
}

awaitable<std::vector<Book>> find_by_isbn(ShopClient& shop, std::vector<std::string> isbns) {
    std::vector<Book> books;
    constexpr std::size_t step = base::limits::lookup_books_max;
    for (std::size_t first = 0; first < isbns.size(); first += step) {
        std::string target = "/v1/books?isbn=" + isbns[first];
        for (std::size_t i = first + 1; i < std::min(first + step, isbns.size()); ++i)
            target += "," + isbns[i];
        const http::Response response = co_await fetch_from_upgraded(shop, std::move(target));
        Page page = parse<Page>(response);
        std::ranges::move(page.books, std::back_inserter(books));
    }
    co_return books;
}

awaitable<ItemId> find_item(ShopClient& shop, std::string argument) {
    const auto isbn = shop::parse_isbn(argument);
    if (!isbn && is_written_as_isbn(argument))
        throw UsageError("ISBN '" + argument + "': its check digit is wrong; look for a typing error");
    if (!isbn) co_return parse_item(argument);
    if (argument.front() != '0' && argument.find_first_not_of("0123456789") == std::string::npos) {
        auto request = request_to(http::Verb::get, "/v1/books/" + argument);
        const http::Response response = co_await shop.send(std::move(request), Repeat::always);
        if (response.status != 404) co_return parse_item(argument);
    }
    std::vector<std::string> wanted(1, *isbn);
    const std::vector<Book> books = co_await find_by_isbn(shop, std::move(wanted));
    if (books.empty()) throw CommandFailed("no book has the ISBN " + *isbn);
    const auto chosen = choose_variant(books, "");
    if (!chosen)
        throw CommandFailed("several books have the ISBN " + *isbn + ": " + list_variants(books) +
                            "; name one by its number");
    co_return *chosen;
}

std::optional<ItemId> choose_variant(const std::vector<Book>& books, const std::string& variant) {
    const auto found = std::ranges::find(books, variant, &Book::variant);
    if (found != books.end()) return found->id;
    if (variant.empty() && books.size() == 1) return books.front().id;
    return std::nullopt;
}

std::string list_variants(const std::vector<Book>& books) {
    std::string text;
    for (const Book& book : books) {
        text += (text.empty() ? "item " : ", item ") + decimal(book.id);
        if (!book.variant.empty()) text += " (" + book.variant + ")";
    }
    return text;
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
