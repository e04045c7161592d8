#include "roles/frontend/pages/shop_pages.hpp"

#include <bit>

#include <boost/algorithm/string/replace.hpp>
#include <zlib.h>

#include <bookstore/platform/base/mutant.hpp>
#include <bookstore/platform/base/text.hpp>
#include <bookstore/platform/base/time_zone.hpp>
#include <bookstore/platform/http/static_files.hpp>
#include <bookstore/protocol/json.hpp>

#include "roles/frontend/pages/redirects.hpp"
#include "roles/group/debug_log.hpp"
#include "services/papers/markdown.hpp"

namespace bookstore::roles::frontend {
namespace {

/// At the fastest level, because it runs on the loop after each sale of a shown book.
std::string gzipped(std::string& text) {
    constexpr int gzip_window = 16 + MAX_WBITS, memory_level = 6;
    z_stream stream{};
    if (deflateInit2_(&stream, Z_BEST_SPEED, Z_DEFLATED, gzip_window, memory_level, Z_DEFAULT_STRATEGY,
                      ZLIB_VERSION, sizeof stream) != Z_OK)
        throw std::bad_alloc();
    const std::unique_ptr<z_stream, int (*)(z_stream*)> end(&stream, &deflateEnd);
    std::string out(deflateBound(&stream, text.size()), '\0');
    stream.next_in = reinterpret_cast<Bytef*>(text.data());
    stream.avail_in = static_cast<uInt>(text.size());
    stream.next_out = reinterpret_cast<Bytef*>(out.data());
    stream.avail_out = static_cast<uInt>(out.size());
    const int result = deflate(&stream, Z_FINISH);
    INVARIANT(result == Z_STREAM_END);
    return out.substr(0, stream.total_out);
}

/// Prepares both encodings. They share an ETag, which is therefore weak.
CachedResponse prepared_document(http::Response response) {
    const std::uint64_t hash = base::hash64(response.body) ^ base::hash64(http::prepare_head(response));
    if (response.status == 200) response.with("ETag", "W/\"" + base::hex(hash) + "\"");
    if (response.status == 503) response.with("Retry-After", "1");
    response.with("Cache-Control", "no-cache")
        .with("Vary", "Accept-Encoding")
        .with("X-Content-Type-Options", "nosniff");
    CachedResponse document{
        response.status, response.body, 0, {settings_tag()}, http::prepare_head(response)};
    document.gzip_body = response.body = gzipped(document.body);
    document.gzip_head = http::prepare_head(response.with("Content-Encoding", "gzip"));
    return document;
}

http::Response document_response(const CachedResponse& document, const http::Request& request) {
    const bool compressed = http::accepts_gzip(request.header("Accept-Encoding").value_or(""));
    http::Response response = http::from_prepared_head(compressed ? document.gzip_head : document.head);
    if (const auto tag = response.header("ETag"); tag && http::is_not_modified(request, tag->substr(2)))
        response.status = 304;
    else
        response.body = compressed ? document.gzip_body : document.body;
    return response;
}

/// Ends with a slash. Sitemaps need absolute addresses, so without a configured one the request's counts.
std::string shop_address(const cluster::Config& config, const http::Request& request) {
    if (!config.checkout.url.empty()) return config.checkout.url + "/";
    constexpr std::size_t host_bytes_max = 80;
    std::string host = base::lower_ascii(request.header("Host").value_or(""));
    if (host.empty() || host.size() > host_bytes_max ||
        host.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-_:[]") != std::string::npos)
        host = "localhost";
    return (request.header("X-Forwarded-Proto") == "https" ? "https://" : "http://") + host + "/";
}

std::string path_of_shop(const std::string& shop) {
    return shop.substr(shop.find('/', shop.find("//") + 2));
}

bool wants_page(const http::Request& request) {
    return request.header("Accept").value_or("").starts_with("text/html");
}

http::Response robots_response(const std::string& shop) {
    const std::string path = path_of_shop(shop);
    std::string text = "User-agent: *\n";
    for (const char* pattern :
         {"v1/", "buy", "office", "?cart", "?checkout", "?order", "?q=", "*sort=", "*in_stock="})
        text.append("Disallow: ").append(path).append(pattern).append("\n");
    return http::text_response(text + "\nSitemap: " + shop + "sitemap.xml\n");
}

std::string sitemap_xml(const std::string& shop, const std::string& part, const PageContents& contents) {
    std::vector<std::string> addresses;
    if (part.empty() || part == "pages") {
        addresses.emplace_back();
        for (const auto& page : contents.pages.pages)
            addresses.push_back("?page=" + http::percent_encode(page.name));
        for (const auto& topic : contents.topics.topics)
            addresses.push_back("?topic=" + http::percent_encode(topic));
    }
    const std::size_t books = contents.listed.count;
    const bool is_index = part.empty() && addresses.size() + books > sitemap_addresses_max;
    if (is_index) {
        addresses.assign(1, "sitemap.xml?part=pages");
        for (std::size_t n = 0; n * sitemap_addresses_max < books; ++n)
            addresses.push_back("sitemap.xml?part=" + std::to_string(n + 1));
    } else if (part != "pages") {
        for (const shop::ItemId id : contents.listed.ids)
            addresses.push_back("?book=" + std::to_string(number(id)));
    }
    const std::string root = is_index ? "sitemapindex" : "urlset", element = is_index ? "sitemap" : "url";
    const std::string before = "<" + element + "><loc>" + base::escape_markup(shop),
                      after = "</loc></" + element + ">\n";
    std::string xml = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<" + root +
                      " xmlns=\"http://www.sitemaps.org/schemas/sitemap/0.9\">\n";
    for (const std::string& address : addresses)
        xml.append(before).append(address).append(after);
    return std::move(xml) + "</" + root + ">\n";
}

/// While a page has waited longer for its turn, new ones are refused. Their readers would otherwise hold the
/// connections that buyers need, and keep the frontend busy after they have left.
constexpr base::Duration render_wait_max = base::milliseconds(300);

std::uint64_t hash_of_parts(const std::vector<CachedPart>& parts) {
    std::uint64_t hash = 0;
    for (const CachedPart& part : parts)
        hash = std::rotl(hash, 1) + base::hash64(MUTANT("reuses-outdated-page") ? part.key : part.body);
    return hash;
}

struct MarkdownPreview {
    std::string markdown;
    static constexpr auto fields() {
        return list(field("markdown", &MarkdownPreview::markdown, shop::OwnerPage::markdown_rules));
    }
};

} // namespace

void ShopPages::add_routes(Routes& routes) {
    using enum http::Verb;
    using enum http::Access;
    const auto route = routes.of(*this);
    route(get, "/", {.access = open, .any_query = true}, &ShopPages::page);
    routes.all.back().takes_unknown = true;
    route(get, "/sitemap.xml", {open}, &ShopPages::sitemap);
    route(get, "/robots.txt", {open}, [this](const http::Request& request) {
        return robots_response(shop_address(context_.config, request));
    });
    route(post, "/v1/page-previews",
          {.access = owner, .body = BodyType::any, .body_bytes_max = shop::OwnerPage::json_bytes_max},
          [](const http::Request&, const MarkdownPreview& body) {
              if (papers::is_too_complex(body.markdown))
                  return http::problem(400, std::string("markdown ") + papers::too_complex_advice,
                                       "too-complex");
              return http::json_response(
                  "{\"html\":" + record::to_json(papers::markdown_html(body.markdown)) + "}");
          });
}

void ShopPages::follow_heartbeats() {
    const Selling selling = settings_.selling();
    const bool is_same_day = !day_end_ || context_.scheduler.wall_now() < *day_end_;
    if (selling == selling_ && is_same_day) return;
    day_end_.reset();
    selling_ = selling;
    cache_.drop(settings_tag());
}

boost::asio::awaitable<SettingsCache::View> ShopPages::prepare(base::TimePoint deadline) {
    const bool has_lease = co_await lease_.wait_until_live(deadline);
    if (!has_lease) co_return nullptr;
    const auto settings = co_await settings_.read(deadline);
    if (!settings) co_return nullptr;
    follow_heartbeats();
    co_return *settings;
}

CachedResponse ShopPages::render(const shop::Settings& settings, const PageAddress& address,
                                 const PageContents& contents, bool is_complete) {
    const std::string today = base::local_day(context_.scheduler.wall_now(), settings.time_zone);
    if (const auto day = base::parse_day(today)) {
        const base::WallTime end = base::start_of_day(*day + std::chrono::days(1), settings.time_zone);
        day_end_ = std::min(day_end_.value_or(end), end);
    }
    boost::json::value view = page_view(context_.config, settings, selling_, address, contents, today);
    view.get_object()["partial"] = !is_complete;
    http::Response response;
    response.status = address.kind == PageAddress::Kind::app ? 200 : contents.status;
    response.content_type = "text/html; charset=utf-8";
    response.body = papers::render("shop.html", view, settings.locale, "UTC"); // pages show no times
    std::string policy = http::content_security_policy(cover_origins(context_.config, settings),
                                                       view.at("theme").as_string(), true);
    if (address.kind == PageAddress::Kind::unknown)
        boost::replace_first(policy, "base-uri 'none'", "base-uri 'self'");
    response.with("Content-Security-Policy", std::move(policy)).with("Referrer-Policy", "same-origin");
    return prepared_document(std::move(response));
}

boost::asio::awaitable<std::string> ShopPages::new_address(const http::Request& request,
                                                           const PageAddress& address) {
    const SettingsCache::View view = co_await settings_.read_or_last();
    const std::string& url = context_.config.checkout.url;
    if (std::string to = redirect_for(view->settings, url, request.target); !to.empty()) {
        if (!to.starts_with('/')) co_return to;
        co_return path_of_shop(shop_address(context_.config, request)) + to.substr(1);
    }
    if (address.kind != PageAddress::Kind::unknown || !wants_page(request)) co_return "";
    const std::string name = last_name_in(request.path);
    if (request.path == "/office/" || request.path == "/ui/")
        co_return address.name + name +
            request.target.substr(std::min(request.target.find('?'), request.target.size()));
    if (name == "cart" || name == "checkout") co_return address.name + "?cart";
    if (request.path.starts_with("/index.")) co_return address.name;
    if (!view->has_pages || !shop::is_page_name(name)) co_return "";
    if (!redirect_for(view->settings, url, "/?page=" + name).empty()) co_return ""; // it may lead back here
    Query query = Query::of(Query::Shape::owner_page);
    query.topic = name;
    const auto found = co_await reads_.find(query, request.deadline);
    if (!found || found->status != 200) co_return "";
    co_return address.name + "?page=" + name;
}

Handling ShopPages::page(const http::Request& request) {
    const PageAddress address = PageAddress::of(request);
    const std::string key = "html/" + address.query();
    const bool is_unknown = address.kind == PageAddress::Kind::unknown;
    if (address.may_redirect(request)) {
        std::string location = co_await new_address(request, address);
        if (!location.empty()) co_return http::text_response("", 301).with("Location", std::move(location));
        if (is_unknown && !wants_page(request)) co_return http::unknown_path(request);
    }
    follow_heartbeats();
    if (const CachedResponse* cached = lease_.live() ? cache_.find(key) : nullptr) {
        log_cache_hit(cached->tags);
        http::Response response = document_response(*cached, request);
        if (!is_unknown) cache_.name_target(key, request.target); // programs get another answer there
        co_return response;
    }
    auto build = builds_[key].lock();
    if (build && lease_.live() && (build->changes == cache_.changes() || MUTANT("joins-outdated-page"))) {
        net::Promise<Document> built = build->waiters.emplace_back();
        build.reset();
        const Document shared = co_await std::move(built).wait();
        if (shared->status != 503) co_return document_response(*shared, request); // else it has more time
    }
    builds_[key] = build = std::make_shared<Build>(Build{cache_.changes()});
    const Document document = co_await build_page(address, key, request.deadline);
    if (const auto latest = builds_.find(key); latest != builds_.end() && latest->second.lock() == build)
        builds_.erase(latest);
    for (const net::Promise<Document>& waiter : build->waiters)
        waiter.set(document);
    co_return document_response(*document, request);
}

CachedResponse ShopPages::refusal(const shop::Settings& settings) {
    selector_.note_refusal(base::Errc::overloaded);
    const std::string key = "refusal/";
    if (const CachedResponse* cached = cache_.peek(key)) return *cached;
    CachedResponse page = render(settings, {}, {.status = 503}, false);
    cache_.fill_from(key, {}, page);
    return page;
}

boost::asio::awaitable<ShopPages::Document>
ShopPages::build_page(const PageAddress& address, const std::string& key, base::TimePoint deadline) {
    const auto shared = [](CachedResponse page) {
        return std::make_shared<const CachedResponse>(std::move(page));
    };
    const SettingsCache::View view = co_await prepare(deadline);
    if (!view) {
        const PageContents nothing{.status = 503};
        co_return shared(render(settings_.last()->settings, address, nothing, false));
    }
    // Buyers need the other pages, so lists and searches have a queue of their own.
    using Urgency = http::RequestScheduler::Urgency;
    const bool can_wait =
        address.kind == PageAddress::Kind::list || address.kind == PageAddress::Kind::unknown;
    const Urgency urgency = can_wait ? Urgency::normal : Urgency::urgent;
    if (turns_.longest_wait(urgency) > render_wait_max) co_return shared(refusal(view->settings));
    PageReader reader(reads_, context_.scheduler, deadline);
    co_await reader.read_page(address, view->settings);
    // Without a deadline: a read that has timed out still gets the page for 503.
    const bool admitted = co_await turns_.admit(urgency, base::TimePoint::max());
    if (!admitted) co_return shared(refusal(view->settings));
    if (const CachedResponse* cached = lease_.live() ? cache_.peek(key) : nullptr) co_return shared(*cached);
    if (!reader.is_complete() || settings_.current() != view)
        co_return shared(render(view->settings, address, reader.contents(), reader.is_complete()));

    // A page whose parts are not cached is kept under another key, and is used only for the same parts.
    const std::string last_key = "last/" + key;
    const std::uint64_t parts_hash = hash_of_parts(reader.parts());
    const CachedResponse* last = cache_.peek(last_key);
    const bool is_same = last != nullptr && last->parts_hash == parts_hash;
    CachedResponse page = is_same ? *last : render(view->settings, address, reader.contents(), true);
    page.parts_hash = parts_hash;
    if (!cache_.fill_from(key, reader.parts(), page) && !is_same) cache_.fill_from(last_key, {}, page);
    co_return shared(std::move(page));
}

Handling ShopPages::sitemap(const http::Request& request, SitemapPart wanted) {
    const std::string shop = shop_address(context_.config, request), part = std::move(wanted.name);
    const bool has_pages = part.empty() || part == "pages";
    const std::uint64_t books_part = has_pages ? 1 : json::parse_positive(part).value_or(0);
    const char* const unknown = "The sitemap has no such part.";
    if (books_part == 0) co_return http::problem(404, unknown);
    const std::string key = "xml/" + shop + part;
    if (const CachedResponse* cached = lease_.live() ? cache_.find(key) : nullptr)
        co_return document_response(*cached, request);
    follow_heartbeats();
    PageReader reader(reads_, context_.scheduler, request.deadline);
    co_await reader.read_sitemap(books_part);
    const PageContents& contents = reader.contents();
    if (!reader.is_complete())
        co_return http::problem_from(base::Errc::not_ready, "No catalog replica could answer in time.");
    if (contents.status != 200 || (!has_pages && contents.listed.ids.empty()))
        co_return http::problem(404, unknown);
    const bool admitted = co_await turns_.admit(http::RequestScheduler::Urgency::normal, request.deadline);
    if (!admitted) co_return http::problem_from(base::Errc::overloaded);
    if (const CachedResponse* cached = lease_.live() ? cache_.peek(key) : nullptr)
        co_return document_response(*cached, request);
    http::Response xml = http::text_response(sitemap_xml(shop, part, contents));
    xml.content_type = "application/xml";
    CachedResponse document = prepared_document(std::move(xml));
    http::Response response = document_response(document, request);
    cache_.fill_from(key, reader.parts(), std::move(document));
    co_return response;
}

} // namespace bookstore::roles::frontend
