#include "roles/frontend/pages/web_pages.hpp"

#include <chrono>
#include <memory>
#include <span>
#include <string>
#include <utility>

#include <bookstore/base/money.hpp>
#include <bookstore/http/static_files.hpp>

namespace bookstore::roles::frontend {

extern const std::span<const http::StaticFile> web_files; ///< src/web/dist/bookstored; see CMakeLists.txt

namespace {

struct WebFilePath {
    static void read(http::Parameters& given) { given.segment("file"); }
};

using PageValues = std::vector<std::pair<std::string, std::string>>;

PageValues page_values(const cluster::Config& config, const SettingsCache& cache) {
    const shop::Settings& settings = cache.last()->settings;
    const auto retention = std::chrono::duration_cast<std::chrono::hours>(config.sale_retention);
    return {{"name", config.name_prefix + settings.name},
            {"currency", config.currency},
            {"decimals", std::to_string(base::decimals_of(config.currency))},
            {"locale", settings.locale},
            {"retention-hours", std::to_string(retention.count())},
            {"checkout", checkout_attribute(cache.selling())},
            {"upload-bytes", std::to_string(config.upload_bytes_max)}};
}

/// A page that is filled in again when the settings have changed.
class FilledPage {
public:
    FilledPage(const cluster::Config& config, SettingsCache& settings, std::string_view file)
        : config_(config),
          settings_(settings),
          html_(http::content_of(web_files, file)),
          values_(page_values(config, settings)),
          page_(html_, values_, config.cover_origins) {}

    http::Response respond_now(const http::Request& request) {
        if (PageValues values = page_values(config_, settings_); values != values_) {
            values_ = std::move(values);
            page_ = http::HtmlPage(html_, values_, config_.cover_origins);
        }
        return page_.respond(request);
    }

    Handling respond(const http::Request& request) {
        co_await settings_.read_or_last();
        co_return respond_now(request);
    }

private:
    const cluster::Config& config_;
    SettingsCache& settings_;
    std::string html_;
    PageValues values_;
    http::HtmlPage page_;
};

} // namespace

void web_routes(Routes& routes, const NodeContext& context, SettingsCache& settings) {
    using enum http::Verb;
    using enum http::Access;
    const cluster::Config& config = context.config;
    // Other sites add parameters to their links.
    const auto rules = [](http::Access access) { return RouteRules{.access = access, .any_query = true}; };
    const auto page = [&](const char* file) {
        return routes.of(std::make_shared<FilledPage>(config, settings, file));
    };
    page("office.html")(get, "/office", rules(config.public_office ? open : internal), &FilledPage::respond);
    page("console.html")(get, "/ui", rules(internal), &FilledPage::respond_now);
    routes.of(config)(get, "/web/{file}", rules(open), [](const http::Request& request, WebFilePath) {
        return http::static_file_response(web_files, request);
    });
}

} // namespace bookstore::roles::frontend
