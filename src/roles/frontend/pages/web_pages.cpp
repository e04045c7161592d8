#include "roles/frontend/pages/web_pages.hpp"

#include <chrono>
#include <span>
#include <string>

#include <bookstore/platform/base/money.hpp>
#include <bookstore/platform/http/static_files.hpp>

namespace bookstore::roles::frontend {

extern const std::span<const http::StaticFile> web_files; ///< src/web/dist/bookstored; see CMakeLists.txt

namespace {

struct WebFilePath {
    static void read(http::Parameters& given) { given.segment("file"); }
};

http::Response filled_page(std::string_view file, const cluster::Config& config, const SettingsCache& cache,
                           const http::Request& request) {
    const shop::Settings& settings = cache.last()->settings;
    const auto retention = std::chrono::duration_cast<std::chrono::hours>(config.sale_retention);
    const http::HtmlPage page(http::content_of(web_files, file),
                              {{"name", config.name_prefix + settings.name},
                               {"currency", config.currency},
                               {"decimals", std::to_string(base::decimals_of(config.currency))},
                               {"locale", settings.locale},
                               {"retention-hours", std::to_string(retention.count())},
                               {"checkout", checkout_attribute(cache.selling())},
                               {"upload-bytes", std::to_string(config.upload_bytes_max)}},
                              cover_origins(config, settings));
    return page.respond(request);
}

Handling office_page(const cluster::Config& config, SettingsCache& cache, const http::Request& request) {
    co_await cache.read_or_last();
    co_return filled_page("office.html", config, cache, request);
}

} // namespace

void web_routes(Routes& routes, const NodeContext& context, SettingsCache& settings) {
    using enum http::Verb;
    using enum http::Access;
    const cluster::Config& config = context.config;
    // Other sites add parameters to their links.
    const auto rules = [](http::Access access) { return RouteRules{.access = access, .any_query = true}; };
    const auto route = routes.of(config);
    route(get, "/office", rules(config.public_office ? open : internal),
          [&](const http::Request& request) { return office_page(config, settings, request); });
    route(get, "/ui", rules(internal), [&](const http::Request& request) {
        return filled_page("console.html", config, settings, request);
    });
    route(get, "/web/{file}", rules(open), [](const http::Request& request, WebFilePath) {
        return http::static_file_response(web_files, request);
    });
}

} // namespace bookstore::roles::frontend
