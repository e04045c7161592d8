#include "roles/frontend/pages/web_pages.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <span>
#include <string>
#include <utility>

#include <boost/algorithm/string/join.hpp>
#include <boost/algorithm/string/predicate.hpp>
#include <boost/algorithm/string/replace.hpp>

#include <bookstore/base/money.hpp>
#include <bookstore/base/text.hpp>
#include <bookstore/http/static_files.hpp>
#include <bookstore/protocol/json.hpp>
#include <bookstore/record/json_reader.hpp>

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

/// The beginning of the description in one line; without a description, the title and the authors.
std::string preview_text(const shop::Book& book) {
    constexpr int characters_max = 200;
    if (book.description.empty())
        return book.authors.empty() ? book.title : book.title + " – " + boost::join(book.authors, ", ");
    std::string_view rest = book.description;
    for (int taken = 0; taken < characters_max && !rest.empty() && base::take_code_point(rest);)
        ++taken;
    std::string text = book.description.substr(0, book.description.size() - rest.size());
    std::ranges::replace_if(text, [](unsigned char c) { return c < ' '; }, ' ');
    return rest.empty() ? text : text + "…";
}

/// The web shop. A link to a book gets a head for search engines and previews, which run no scripts.
class ShopPage {
public:
    ShopPage(const NodeContext& context, ReadHandler& reads, SettingsCache& settings)
        : context_(context),
          reads_(reads),
          settings_(settings),
          html_(http::content_of(web_files, "shop.html")),
          plain_(context.config, settings, "shop.html") {}

    boost::asio::awaitable<http::Response> respond(http::Request request) {
        const base::TimePoint began = context_.scheduler.now();
        co_await settings_.read_or_last();
        const auto item = json::parse_positive(request.parameter("book").value_or(""));
        if (!item) co_return plain_.respond_now(request);
        // The cache remembers an answer under the target of its request, so this must be the book's own.
        http::Request read;
        read.captures = {std::to_string(*item)};
        read.target = read.path = "/v1/books/" + read.captures.front();
        read.deadline = std::min(request.deadline, began + book_time);
        ReadRequest query = parse_book(read);
        const http::Response found = co_await reads_.answer(std::move(query), std::move(read));
        if (found.status != 200) co_return plain_.respond_now(request);
        const auto book = record::parse_json<shop::Book>(found.body, record::Source::own).value;
        co_return book && book->listed ? page_of(*book).respond(request) : plain_.respond_now(request);
    }

private:
    /// After this time the page is sent without the book.
    static constexpr base::Duration book_time = base::seconds(1);

    http::HtmlPage page_of(const shop::Book& book) const {
        std::string head = R"(<title>{{title}} – {{name}}</title>
<meta name="description" content="{{preview}}">
<meta property="og:type" content="book">
<meta property="og:site_name" content="{{name}}">
<meta property="og:title" content="{{title}}">
<meta property="og:description" content="{{preview}}">)";
        const auto& origins = context_.config.cover_origins;
        const auto has_cover = [&](const std::string& origin) {
            return boost::istarts_with(book.cover, origin + "/");
        };
        if (std::ranges::any_of(origins, has_cover))
            head += "\n<meta property=\"og:image\" content=\"{{cover}}\">";
        PageValues values = page_values(context_.config, settings_);
        values.insert(values.end(),
                      {{"title", book.title}, {"preview", preview_text(book)}, {"cover", book.cover}});
        return {boost::replace_first_copy(html_, "<title>{{name}}</title>", head), values, origins};
    }

    NodeContext context_;
    ReadHandler& reads_;
    SettingsCache& settings_;
    std::string html_;
    FilledPage plain_;
};

} // namespace

std::vector<http::Route> web_routes(const NodeContext& context, ReadHandler& reads, SettingsCache& settings) {
    using http::Access;
    const cluster::Config& config = context.config;
    const auto shop = std::make_shared<ShopPage>(context, reads, settings);
    const auto office = std::make_shared<FilledPage>(config, settings, "office.html");
    const auto console = std::make_shared<FilledPage>(config, settings, "console.html");
    return {
        {http::Verb::get, "/", [shop](http::Request request) { return shop->respond(std::move(request)); }},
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
