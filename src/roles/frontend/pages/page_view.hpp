#pragma once

/// \file
/// The addresses of the shop's pages, and the JSON that fills src/services/papers/templates/shop.html. Pure.

#include <boost/json/value.hpp>

#include <bookstore/protocol/json.hpp>

#include "roles/frontend/settings/settings_cache.hpp"

namespace bookstore::roles::frontend {

inline constexpr std::size_t list_page_books = 48, related_books = 6;
/// The limit of sitemaps.org for one file. The index has the same parts.
inline constexpr std::size_t sitemap_addresses_max = 50'000;

struct PageAddress {
    /// `index` links to all pages of the list of all books. Scripts fill an `app`, such as the cart.
    /// `unknown` is any other path than that of the shop.
    enum class Kind { list, book, page, index, app, unknown };

    Kind kind = Kind::list;
    std::uint64_t number = 0; ///< of a book, or of a part of the index; 0: invalid
    std::string name = {};    ///< of a page of the owner; for `unknown`, the way up to the shop: "./../"
    std::string topic = {}, author = {}, words = {}, sort = {}, after = {}, topics_after = {};
    bool in_stock = false;

    /// Ignores unknown and empty parameters.
    static PageAddress of(const http::Request& request);
    /// Such as "?book=3"; empty for the home page. Equal for equal pages.
    std::string query() const;
    /// Relative, so that a proxy can serve the shop under any path.
    std::string href() const;
    /// Whether a redirect may replace this address of `request`. Books, lists and the cart stay reachable.
    bool may_redirect(const http::Request& request) const {
        return kind == Kind::unknown || kind == Kind::page || (request.target.size() > 2 && query().empty());
    }
};

/// The last segment of a path, without an ending such as ".html", in lower case.
std::string last_name_in(std::string_view path);

/// In lower case, and without a slash at its end.
std::string comparable_path(std::string_view path);

/// Takes a percent sign that begins no sequence as itself. Newsletters add such parameters to their links.
http::Request readable_request(std::string_view target);

/// The catalog's answers for one page. Those that the page lacks are empty.
struct PageContents {
    int status = 200;      ///< or 404 or 503
    bool has_main = false; ///< one of the next four is there
    shop::Book book = {};
    json::SortedPage list = {};
    shop::OwnerPage page = {};
    json::ListedIds listed = {};
    json::PageTitles pages = {};
    json::TopicPage topics = {}, menu = {};
    json::FoundBooks picks = {}, arrivals = {}, variants = {}, related = {};
};

/// `today` is the shop's day, such as "2027-04-15".
boost::json::object page_view(const cluster::Config& config, const shop::Settings& settings, Selling selling,
                              const PageAddress& address, const PageContents& contents,
                              std::string_view today);

} // namespace bookstore::roles::frontend
