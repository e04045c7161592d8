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

PageValues page_values(const cluster::Config& config, bool closed = false) {
    const char* without_payment = closed ? "closed" : "false";
    const auto retention = std::chrono::duration_cast<std::chrono::hours>(config.sale_retention);
    return {{"name", config.shop_name},
            {"currency", config.currency},
            {"decimals", std::to_string(base::decimals_of(config.currency))},
            {"locale", config.locale},
            {"retention-hours", std::to_string(retention.count())},
            {"checkout", config.checkout.enabled() ? "true" : without_payment},
            {"upload-bytes", std::to_string(config.upload_bytes_max)}};
}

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
    ShopPage(const NodeContext& context, ReadHandler& reads)
        : context_(context),
          reads_(reads),
          html_(http::content_of(web_files, "shop.html")),
          plain_(html_, page_values(context.config), context.config.cover_origins),
          closed_(html_, page_values(context.config, true), context.config.cover_origins) {}

    boost::asio::awaitable<http::Response> respond(http::Request request, bool closed) const {
        const http::HtmlPage& plain = closed ? closed_ : plain_;
        const auto item = json::parse_positive(request.parameter("book").value_or(""));
        if (!item) co_return plain.respond(request);
        // The cache remembers an answer under the target of its request, so this must be the book's own.
        http::Request read;
        read.captures = {std::to_string(*item)};
        read.target = read.path = "/v1/books/" + read.captures.front();
        read.deadline = std::min(request.deadline, context_.scheduler.now() + book_time);
        ReadRequest query = parse_book(read);
        const http::Response found = co_await reads_.answer(std::move(query), std::move(read));
        if (found.status != 200) co_return plain.respond(request);
        const auto book = record::parse_json<shop::Book>(found.body, record::Source::own).value;
        co_return book && book->listed ? page_of(*book, closed).respond(request) : plain.respond(request);
    }

private:
    /// After this time the page is sent without the book.
    static constexpr base::Duration book_time = base::seconds(1);

    http::HtmlPage page_of(const shop::Book& book, bool closed) const {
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
        PageValues values = page_values(context_.config, closed);
        values.insert(values.end(),
                      {{"title", book.title}, {"preview", preview_text(book)}, {"cover", book.cover}});
        return {boost::replace_first_copy(html_, "<title>{{name}}</title>", head), values, origins};
    }

    NodeContext context_;
    ReadHandler& reads_;
    std::string html_;
    http::HtmlPage plain_, closed_;
};

} // namespace

std::vector<http::Route> web_routes(const NodeContext& context, ReadHandler& reads,
                                    const cluster::HealthMonitor& monitor) {
    using http::Access;
    const cluster::Config& config = context.config;
    const auto page = [&](std::string_view file) {
        const http::HtmlPage html(http::content_of(web_files, file), page_values(config),
                                  config.cover_origins);
        return [html](const http::Request& request) { return html.respond(request); };
    };
    const auto shop = std::make_shared<const ShopPage>(context, reads);
    return {
        {http::Verb::get, "/",
         [shop, &monitor](http::Request request) {
             return shop->respond(std::move(request), monitor.shop_is_closed());
         }},
        {http::Verb::get, "/office", page("office.html"),
         config.public_office ? Access::open : Access::internal},
        {http::Verb::get, "/ui", page("console.html"), Access::internal},
        {http::Verb::get, "/web/{file}",
         [](const http::Request& request) { return http::static_file_response(web_files, request); }},
    };
}

} // namespace bookstore::roles::frontend
