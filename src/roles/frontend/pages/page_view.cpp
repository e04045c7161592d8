#include "roles/frontend/pages/page_view.hpp"

#include <algorithm>

#include <boost/algorithm/string/predicate.hpp>
#include <boost/algorithm/string/replace.hpp>
#include <boost/algorithm/string/split.hpp>
#include <boost/json/serialize.hpp>

#include <bookstore/base/money.hpp>
#include <bookstore/base/text.hpp>
#include <bookstore/http/static_files.hpp>
#include <bookstore/protocol/json.hpp>
#include <bookstore/shop/images.hpp>

#include "import/book_csv.hpp"
#include "roles/frontend/pages/owners_style.hpp"

namespace bookstore::roles::frontend {

extern const std::span<const http::StaticFile> web_files;

namespace {

using ViewObject = boost::json::object;
using ViewList = boost::json::array;

/// Ends before invalid UTF-8, too.
std::string_view first_characters(std::string_view text, std::size_t count_max) {
    std::string_view rest = text;
    while (count_max > 0 && !rest.empty() && base::take_code_point(rest))
        --count_max;
    return text.substr(0, text.size() - rest.size());
}

ViewList text_as_lines(const std::string& text) {
    std::vector<std::string> lines;
    boost::algorithm::split(lines, text, [](char c) { return c == '\n' || c == '\r'; });
    std::erase(lines, "");
    return ViewList(lines.begin(), lines.end());
}

/// Mustache cannot ask whether a list is empty without repeating the section.
void set_list(ViewObject& view, const std::string& name, ViewList elements) {
    view["has_" + name] = !elements.empty();
    view[name] = std::move(elements);
}

/// "shop_js": "web/shop-7KWJSPND.js"
ViewObject web_file_addresses() {
    ViewObject files;
    for (const http::StaticFile& file : web_files)
        if (const std::string name(file.name); std::ranges::count(name, '-') == 1)
            files[name.substr(0, name.find('-')) + "_" + name.substr(name.rfind('.') + 1)] = "web/" + name;
    return files;
}

/// The class that fits a title onto a drawn cover.
const char* cover_title_size(std::string_view title) {
    std::size_t length = 0, word = 0, longest = 0;
    for (; !title.empty(); ++length) {
        const auto c = base::take_code_point(title);
        if (!c) break;
        word = *c == ' ' || *c == '-' ? 0 : word + 1;
        longest = std::max(longest, word);
    }
    return length < 16 && longest < 11 ? "short" : length < 36 && longest < 15 ? "medium" : "long";
}

/// The beginning of the description; without one, the title and the authors.
std::string preview_text(const ViewObject& book) {
    const std::string description = text_in(book, "description");
    if (const std::string start(first_characters(description, 200)); !start.empty())
        return start == description ? start : start + "…";
    std::string text = text_in(book, "title");
    const char* separator = " – ";
    for (const auto& author : array_in(book, "authors"))
        text.append(std::exchange(separator, ", ")).append(author.as_string());
    return text;
}

bool is_listed_book(const ViewObject& book) {
    return text_in(book, "listed") != "false";
}

struct PageViewBuilder {
    const cluster::Config& config;
    const shop::Settings& settings;
    const PageAddress& address;
    const PageContents& contents;

    /// Stays relative without a configured address: a cached page must not depend on a request's Host.
    std::string absolute(const std::string& href) const {
        if (config.checkout.url.empty()) return href;
        return config.checkout.url + "/" + (href == "./" ? "" : href);
    }

    /// Empty if the content security policy would block the image.
    std::string allowed_image(const std::string& url) const {
        const auto serves = [&](const std::string& origin) { return boost::istarts_with(url, origin + "/"); };
        return shop::is_image_url(url) || std::ranges::any_of(config.cover_origins, serves) ? url : "";
    }

    std::string absolute_image(const std::string& url) const {
        return shop::is_image_url(url) ? absolute(url) : allowed_image(url);
    }

    ViewObject card(const ViewObject& book) const {
        constexpr std::int64_t few_max = 5;
        const std::int64_t id = book.at("id").as_int64(), stock = book.at("stock").as_int64();
        const std::string title = text_in(book, "title"), variant = text_in(book, "variant");
        const ViewList& names = array_in(book, "authors");
        ViewList authors;
        for (const auto& name : names)
            authors.push_back(
                ViewObject{{"name", name},
                           {"href", PageAddress{.author = std::string(name.as_string())}.href()},
                           {"last", &name == &names.back()}});
        return {{"id", id},
                {"href", "?book=" + std::to_string(id)},
                {"title", title},
                {"variant", variant},
                {"full_title", variant.empty() ? title : title + " (" + variant + ")"},
                {"topic", book.at("topic")},
                {"topic_href", PageAddress{.topic = text_in(book, "topic")}.href()},
                {"authors", authors},
                {"has_byline", !names.empty() || !variant.empty()},
                {"cost", book.at("cost")},
                {"stock", stock},
                {"count", stock},
                {"sold_out", stock == 0},
                {"few", stock > 0 && stock <= few_max},
                {"listed", is_listed_book(book)},
                {"cover", allowed_image(text_in(book, "cover"))},
                {"scheme", std::to_string(id % 8)},
                {"pattern", std::to_string((id % 8 + id / 8) % 6)},
                {"size", cover_title_size(title)}};
    }

    /// Leaves out unlisted books, and the book whose page this is.
    ViewList cards(const ViewObject& answer, std::size_t count_max = SIZE_MAX) const {
        ViewList all;
        for (const auto& book : array_in(answer, "books"))
            if (all.size() < count_max && is_listed_book(book.as_object()) &&
                book.at("id") != address.number && (!address.in_stock || book.at("stock") != 0))
                all.push_back(card(book.as_object()));
        return all;
    }

    std::string link_to_page(const char* name, const std::string& configured = "") const {
        const auto has_name = [&](const auto& page) { return page.at("name") == name; };
        if (!configured.empty() || std::ranges::none_of(array_in(contents.pages, "pages"), has_name))
            return configured;
        return std::string("?page=") + name;
    }

    ViewObject seller() const {
        bool has_shipping = false;
        std::string days;
        for (const shop::Delivery& delivery : settings.deliveries) {
            if (delivery.countries.empty()) continue;
            has_shipping = has_shipping || delivery.price > 0 || delivery.per_further_copy > 0;
            if (days.empty()) days = delivery.days;
        }
        const auto is_charged = [](const shop::Tax& tax) {
            return tax.rate.find_first_of("123456789") != std::string::npos;
        };
        ViewObject view{{"name", config.name_prefix + settings.name},
                        {"logo", allowed_image(settings.logo)},
                        {"seller", ViewList(settings.seller.begin(), settings.seller.end())},
                        {"email", settings.email},
                        {"phone", settings.phone},
                        {"tax_number", settings.tax_number},
                        {"terms_url", link_to_page("terms", settings.terms_url)},
                        {"privacy_url", link_to_page("privacy", settings.privacy_url)},
                        {"withdrawal_url", link_to_page("withdrawal")},
                        {"shipping_url", link_to_page("shipping")},
                        {"has_tax", std::ranges::any_of(settings.taxes, is_charged)},
                        {"has_shipping", has_shipping},
                        {"terms_are_elsewhere", !settings.terms_url.empty()},
                        {"privacy_is_elsewhere", !settings.privacy_url.empty()},
                        {"days_are_numbers", days.find_first_not_of("0123456789 -–") == std::string::npos},
                        {"is_one_day", days == "1"},
                        {"days", days}};
        set_list(view, "notice", text_as_lines(settings.notice));
        return view;
    }

    ViewObject frame(bool is_closed) const {
        static const ViewObject files = web_file_addresses();
        ViewList pages;
        for (const auto& page : array_in(contents.pages, "pages")) {
            const PageAddress to{.kind = PageAddress::Kind::page, .name = text_in(page.as_object(), "name")};
            pages.push_back(ViewObject{
                {"title", page.at("title")}, {"href", to.href()}, {"current", to.name == address.name}});
        }
        const bool is_indexed = contents.status == 200 && address.kind != PageAddress::Kind::app &&
                                address.words.empty() && address.sort.empty() && !address.in_stock &&
                                address.topics_after.empty();
        const char* without_payment = is_closed ? "closed" : "false";
        return {{"locale", settings.locale},
                {"currency", config.currency},
                {"decimals", std::to_string(base::decimals_of(config.currency))},
                {"retention_hours", std::to_string(config.sale_retention / std::chrono::hours(1))},
                {"checkout", settings.has_checkout() ? "true" : without_payment},
                {"closed", is_closed || settings.paused},
                {"may_withdraw", settings.has_checkout() || is_closed},
                {"files", files},
                {"shop", seller()},
                {"pages", pages},
                {"words", address.words},
                {"canonical", is_indexed ? absolute(address.href()) : ""},
                {"noindex", !is_indexed},
                {"image", absolute_image(settings.logo)},
                {"theme", theme_css(settings.colour)}};
    }

    void add_topics(ViewObject& view) const {
        std::vector<std::pair<std::string, std::string>> names; // folded, and as written
        for (const auto& name : array_in(contents.topics, "topics"))
            names.emplace_back(base::fold(name.as_string(), base::Umlauts::as_base_letter), name.as_string());
        if (!address.topic.empty() &&
            std::ranges::none_of(names, [&](const auto& name) { return name.second == address.topic; }))
            names.emplace_back("", address.topic);
        std::ranges::sort(names);
        PageAddress to{.sort = address.sort, .in_stock = address.in_stock};
        view["all_books"] = {
            {"href", to.href()},
            {"current", address.topic.empty() && address.author.empty() && address.words.empty()}};
        PageAddress more = to;
        more.topics_after = text_in(contents.topics, "next");
        view["more_topics"] = more.topics_after.empty() ? "" : more.href();
        ViewList topics;
        for (const auto& name : names) {
            to.topic = name.second;
            topics.push_back(
                ViewObject{{"name", to.topic}, {"href", to.href()}, {"current", to.topic == address.topic}});
        }
        view["has_topics"] = topics.size() > 1 || !address.topics_after.empty();
        view["topics"] = std::move(topics);
    }

    void add_home(ViewObject& view) const {
        ViewObject home;
        home["welcome"] = markdown_html(settings.welcome);
        set_list(home, "picks", cards(contents.picks));
        set_list(home, "arrivals", cards(contents.arrivals));
        if (!settings.welcome.empty() || home.at("has_picks").as_bool() || home.at("has_arrivals").as_bool())
            view["home"] = std::move(home);
    }

    ViewObject book_list() const {
        std::string used;
        for (const auto& word : array_in(contents.main, "words_used"))
            used.append(used.empty() ? "" : " ").append(word.as_string());
        const std::string found = used.empty() ? text_in(contents.main, "corrected") : used;
        PageAddress next = address;
        next.after = text_in(contents.main, "next");
        next.topics_after.clear();
        const bool is_plain = address.query() == PageAddress{.after = address.after}.query();
        ViewObject view{
            {"topic", address.topic},
            {"author", address.author},
            {"q", address.words},
            {"found", found.empty() ? address.words : found},
            {"corrected", used.empty() && !found.empty()},
            {"words_dropped", !used.empty()},
            {"unsorted", contents.unsorted && !address.sort.empty()},
            {"in_stock", address.in_stock},
            {"next", next.after.empty() ? "" : next.href()},
            {"all_pages", contents.has_index && is_plain && !next.after.empty() ? "?index=1" : ""}};
        view["sort"] = {{"title", address.sort == "title"},
                        {"price", address.sort == "price"},
                        {"newest", address.sort == "newest"}};
        set_list(view, "books", cards(contents.main));
        return view;
    }

    ViewObject index() const {
        constexpr std::size_t part_pages = (sitemap_addresses_max - 1) / list_page_books + 1;
        const ViewList& ids = array_in(contents.main, "ids");
        const auto count = contents.main.at("count").to_number<std::size_t>();
        ViewList links;
        for (std::size_t part = 0; part * sitemap_addresses_max < count; ++part) {
            const std::size_t first_page = part * part_pages + 1;
            if (part + 1 != address.number) {
                links.push_back(ViewObject{{"label", std::to_string(first_page) + "…"},
                                           {"href", "?index=" + std::to_string(part + 1)}});
                continue;
            }
            for (std::size_t at = 0; at < ids.size(); at += list_page_books) {
                const std::int64_t before = at == 0 ? ids[0].as_int64() - 1 : ids[at - 1].as_int64();
                const PageAddress to{.after = at == 0 && part == 0 ? "" : std::to_string(before)};
                links.push_back(ViewObject{{"label", std::to_string(first_page + at / list_page_books)},
                                           {"href", to.href()}});
            }
        }
        ViewObject view;
        view["links"] = std::move(links);
        return view;
    }

    /// In the vocabulary of schema.org. Has no "<", so no text can end its script element.
    std::string json_ld() const {
        const ViewObject& book = contents.main;
        const auto named = [](const char* type, const boost::json::value& name) {
            return ViewObject{{"@type", type}, {"name", name}};
        };
        ViewObject data{{"@context", "https://schema.org"},
                        {"@type", ViewList{"Book", "Product"}},
                        {"url", absolute(address.href())}};
        for (const auto& [ours, theirs] : {std::pair{"title", "name"},
                                           {"id", "sku"},
                                           {"isbn", "isbn"},
                                           {"isbn", "gtin13"},
                                           {"variant", "bookEdition"},
                                           {"published", "datePublished"}})
            if (const std::string text = text_in(book, ours); !text.empty()) data[theirs] = text;
        data["description"] = preview_text(book);
        if (const std::string image = absolute_image(text_in(book, "cover")); !image.empty())
            data["image"] = image;
        if (!text_in(book, "publisher").empty())
            data["publisher"] = named("Organization", book.at("publisher"));
        ViewList authors;
        for (const auto& name : array_in(book, "authors"))
            authors.push_back(named("Person", name));
        if (!authors.empty()) data["author"] = std::move(authors);
        const auto cost = book.at("cost").to_number<std::int64_t>();
        data["offers"] = {{"@type", "Offer"},
                          {"price", shop::csv_price(cost, base::decimals_of(config.currency))},
                          {"priceCurrency", config.currency},
                          {"availability", book.at("stock") == 0 ? "https://schema.org/OutOfStock"
                                                                 : "https://schema.org/InStock"},
                          {"inventoryLevel", {{"@type", "QuantitativeValue"}, {"value", book.at("stock")}}}};
        return boost::replace_all_copy(boost::json::serialize(data), "<", "\\u003c");
    }

    void add_book(ViewObject& view) const {
        const ViewObject& book = contents.main;
        ViewObject shown = card(book);
        for (const char* detail : {"publisher", "published", "isbn"}) {
            shown[detail] = text_in(book, detail);
            if (shown[detail] != "") shown["has_details"] = true;
        }
        set_list(shown, "description", text_as_lines(text_in(book, "description")));
        set_list(shown, "variants", cards(contents.variants));
        set_list(shown, "related", cards(contents.related, related_books));
        if (is_listed_book(book)) shown["json_ld"] = json_ld();
        view["book"] = std::move(shown);
        view["preview"] = preview_text(book);
        view["image"] = absolute_image(text_in(book, "cover"));
    }
};

} // namespace

const boost::json::array& array_in(const boost::json::object& object, std::string_view member) {
    static const boost::json::array none;
    const auto* found = object.if_contains(member);
    return found != nullptr && found->is_array() ? found->get_array() : none;
}

std::string text_in(const boost::json::object& object, std::string_view member) {
    const auto* found = object.if_contains(member);
    if (found == nullptr || found->is_null()) return "";
    return found->is_string() ? std::string(found->get_string()) : boost::json::serialize(*found);
}

PageAddress PageAddress::of(const http::Request& request) {
    const auto text = [&](std::string_view parameter) {
        const std::string_view given = request.parameter(parameter).value_or("");
        return base::normalise(given).value_or("\uFFFD");
    };
    for (const char* app : {"cart", "checkout", "orders", "order", "withdraw"})
        if (request.parameter(app)) return {Kind::app};
    if (const auto id = request.parameter("book")) return {Kind::book, json::parse_positive(*id).value_or(0)};
    if (const auto part = request.parameter("index"))
        return {Kind::index, json::parse_positive(*part).value_or(0)};
    if (request.parameter("page")) return {.kind = Kind::page, .name = text("page")};
    PageAddress address{.topic = text("topic"),
                        .author = text("author"),
                        .after = std::string(request.parameter("after").value_or("")),
                        .topics_after = text("topics_after")};
    address.words = first_characters(text("q").substr(0, base::limits::query_bytes_max), SIZE_MAX);
    if (const std::string by = text("sort"); by == "title" || by == "price" || by == "newest")
        address.sort = by;
    address.in_stock = request.parameter("in_stock").value_or("false") != "false";
    return address;
}

std::string PageAddress::query() const {
    if (kind == Kind::app) return "?cart";
    if (kind == Kind::page) return "?page=" + http::percent_encode(name);
    if (kind != Kind::list) return (kind == Kind::book ? "?book=" : "?index=") + std::to_string(number);
    std::string text;
    const auto add = [&](const char* parameter, std::string_view value) {
        if (!value.empty())
            text.append(text.empty() ? "?" : "&").append(parameter).append(http::percent_encode(value));
    };
    add("topic=", topic);
    add("author=", author);
    add("q=", words);
    add("sort=", sort);
    add("in_stock=", in_stock ? "true" : "");
    add("after=", after);
    add("topics_after=", topics_after);
    return text;
}

std::string PageAddress::href() const {
    const std::string text = query();
    return text.empty() ? "./" : text;
}

boost::json::object page_view(const cluster::Config& config, const shop::Settings& settings, bool is_closed,
                              const PageAddress& address, const PageContents& contents) {
    using Kind = PageAddress::Kind;
    const PageViewBuilder builder{config, settings, address, contents};
    ViewObject view = builder.frame(is_closed);
    if (address.kind == Kind::app) return view;
    if (contents.status == 503) {
        view["unavailable"] = true;
    } else if (contents.main.empty()) {
        view["missing"].emplace_object()["is_book"] = address.kind == Kind::book;
    } else if (address.kind == Kind::book) {
        builder.add_book(view);
    } else if (address.kind == Kind::page) {
        view["page"] = {{"name", address.name},
                        {"title", contents.main.at("title")},
                        {"html", markdown_html(text_in(contents.main, "markdown"))}};
    } else if (address.kind == Kind::index) {
        view["index"] = builder.index();
    } else {
        view["list"] = builder.book_list();
        builder.add_topics(view);
        if (address.query().empty()) builder.add_home(view);
    }
    return view;
}

} // namespace bookstore::roles::frontend
