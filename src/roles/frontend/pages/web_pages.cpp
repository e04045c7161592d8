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

using PageValues = std::vector<std::pair<std::string, std::string>>;

PageValues page_values(const cluster::Config& config, const SettingsCache& cache) {
    const shop::Settings& settings = cache.last()->settings;
    const char* without_payment = cache.is_closed() ? "closed" : "false";
    const auto retention = std::chrono::duration_cast<std::chrono::hours>(config.sale_retention);
    return {{"name", config.name_prefix + settings.name},
            {"currency", config.currency},
            {"decimals", std::to_string(base::decimals_of(config.currency))},
            {"locale", settings.locale},
            {"retention-hours", std::to_string(retention.count())},
            {"checkout", settings.has_checkout() ? "true" : without_payment},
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

    boost::asio::awaitable<http::Response> respond(http::Request request) {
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

std::vector<http::Route> web_routes(const NodeContext& context, SettingsCache& settings) {
    using http::Access;
    const cluster::Config& config = context.config;
    const auto office = std::make_shared<FilledPage>(config, settings, "office.html");
    const auto console = std::make_shared<FilledPage>(config, settings, "console.html");
    return {
        {http::Verb::get, "/office",
         [office](http::Request request) { return office->respond(std::move(request)); },
         config.public_office ? Access::open : Access::internal},
        {http::Verb::get, "/ui",
         [console](const http::Request& request) { return console->respond_now(request); }, Access::internal},
        {http::Verb::get, "/web/{file}",
         [](const http::Request& request) { return http::static_file_response(web_files, request); }},
    };
}

} // namespace bookstore::roles::frontend
