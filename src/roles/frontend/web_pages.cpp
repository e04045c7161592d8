#include "roles/frontend/web_pages.hpp"

#include <chrono>
#include <span>
#include <string>
#include <utility>

#include <bookstore/base/money.hpp>
#include <bookstore/http/static_files.hpp>

namespace bookstore::roles::frontend {

extern const std::span<const http::StaticFile> web_files; ///< src/web/dist/bookstored; see CMakeLists.txt

std::vector<http::Route> web_routes(const cluster::Config& config) {
    const auto retention = std::chrono::duration_cast<std::chrono::hours>(config.sale_retention);
    const std::vector<std::pair<std::string, std::string>> values{
        {"name", config.shop_name},
        {"currency", config.currency},
        {"decimals", std::to_string(base::decimals_of(config.currency))},
        {"locale", config.locale},
        {"retention-hours", std::to_string(retention.count())}};
    const http::HtmlPage shop(http::content_of(web_files, "shop.html"), values);
    const http::HtmlPage console(http::content_of(web_files, "console.html"), values);
    const auto page = [](const http::HtmlPage& html) {
        return [html](const http::Request& request) { return html.respond(request); };
    };
    return {
        {http::Verb::get, "/", page(shop)},
        {http::Verb::get, "/ui", page(console), http::Access::internal},
        {http::Verb::get, "/web/{file}",
         [](const http::Request& request) { return http::static_file_response(web_files, request); }},
    };
}

} // namespace bookstore::roles::frontend
