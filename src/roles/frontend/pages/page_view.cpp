#include "roles/frontend/pages/page_view.hpp"

#include <algorithm>

#include <boost/algorithm/string/join.hpp>
#include <boost/algorithm/string/predicate.hpp>
#include <boost/algorithm/string/replace.hpp>
#include <boost/algorithm/string/split.hpp>
#include <boost/json/monotonic_resource.hpp>
#include <boost/json/serialize.hpp>

#include <bookstore/platform/base/money.hpp>
#include <bookstore/platform/base/text.hpp>
#include <bookstore/platform/base/time_zone.hpp>
#include <bookstore/platform/http/static_files.hpp>
#include <bookstore/services/papers/papers.hpp>
#include <bookstore/shop/images.hpp>

#include "platform/http/parser.hpp"
#include "roles/frontend/pages/owners_style.hpp"
#include "services/papers/markdown.hpp"
#include "shop/files/book_csv.hpp"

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

std::string beginning_of(const std::string& text) {
    const std::string start(first_characters(text, 200));
    return start == text ? start : start + "…";
}

/// The beginning of the description; without one, the title and the authors.
std::string preview_text(const shop::Book& book) {
    if (!book.description.empty()) return beginning_of(book.description);
    return book.authors.empty() ? book.title : book.title + " – " + boost::join(book.authors, ", ");
}

struct PageViewBuilder {
    const cluster::Config& config;
    const shop::Settings& settings;
    Selling selling;
    const PageAddress& address;
    const PageContents& contents;
    std::string_view today;
    boost::json::storage_ptr memory; ///< a value in other memory is copied when it joins the view
    std::vector<std::string> origins = cover_origins(config, settings);
    bool is_closed = selling == Selling::closed || settings.paused;

    /// Stays relative without a configured address: a cached page must not depend on a request's Host.
    std::string absolute(const std::string& href) const {
        if (config.checkout.url.empty()) return href;
        return config.checkout.url + "/" + (href == "./" ? "" : href);
    }

    /// Empty if the content security policy would block the image.
    std::string allowed_image(const std::string& url) const {
        const auto serves = [&](const std::string& origin) { return boost::istarts_with(url, origin + "/"); };
        return shop::is_image_url(url) || std::ranges::any_of(origins, serves) ? url : "";
    }

    std::string absolute_image(const std::string& url) const {
        return shop::is_image_url(url) ? absolute(url) : allowed_image(url);
    }

    /// Only a checkout can wait for copies.
    std::int64_t orderable(const shop::Book& book) const {
        return selling == Selling::checkout ? book.orderable : 0;
    }

    /// The day of publication, if that is still to come.
    std::string embargo(const shop::Book& book) const {
        return book.published.size() == today.size() && book.published > today ? book.published : "";
    }

    /// Null unless a buyer of one copy has to wait for it.
    boost::json::value arrival(const shop::Book& book) const {
        if (book.stock > 0 ? embargo(book).empty() : orderable(book) == 0) return nullptr;
        return papers::arrival_values(book.stock > 0 ? "" : book.arrives, embargo(book), today);
    }

    /// A value of schema.org's ItemAvailability.
    std::string availability(const shop::Book& book) const {
        if (is_closed || book.stock + orderable(book) == 0) return "OutOfStock";
        if (arrival(book).is_null()) return "InStock";
        return arrival(book).as_object().contains("day") ? "PreOrder" : "BackOrder";
    }

    ViewObject card(const shop::Book& book) const {
        const std::uint64_t id = number(book.id);
        const std::string edition = shop::edition_label(book);
        ViewList authors(memory);
        for (const std::string& name : book.authors)
            authors.push_back(ViewObject({{"name", name},
                                          {"href", PageAddress{.author = name}.href()},
                                          {"last", &name == &book.authors.back()}},
                                         memory));
        return ViewObject({{"id", static_cast<std::int64_t>(id)},
                           {"href", "?book=" + std::to_string(id)},
                           {"title", book.title},
                           {"variant", edition},
                           {"topic", book.topic},
                           {"authors", std::move(authors)},
                           {"has_byline", !book.authors.empty() || !edition.empty()},
                           {"cost", book.cost},
                           {"stock", book.stock},
                           {"orderable", orderable(book)},
                           {"arrival", arrival(book)},
                           {"embargo", embargo(book)},
                           {"sold_out", book.stock + orderable(book) == 0},
                           {"cover", allowed_image(book.cover)},
                           {"scheme", std::to_string(id % 8)},
                           {"pattern", std::to_string((id % 8 + id / 8) % 6)},
                           {"size", cover_title_size(book.title)}},
                          memory);
    }

    /// Leaves out unlisted books, and the book whose page this is.
    ViewList cards(const std::vector<shop::Book>& books, std::size_t count_max = SIZE_MAX) const {
        ViewList all(memory);
        for (const shop::Book& book : books)
            if (all.size() < count_max && book.is_public() && number(book.id) != address.number &&
                (!address.in_stock || book.stock != 0))
                all.push_back(card(book));
        return all;
    }

    std::string link_to_page(const std::string& name, const std::string& configured = "") const {
        const bool is_written = std::ranges::count(contents.pages.pages, name, &json::PageTitle::name) > 0;
        return configured.empty() && is_written ? "?page=" + name : configured;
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
        // "+49 (0)30 123" is dialled without its 0.
        std::string dialled = settings.phone.starts_with('+')
                                  ? boost::replace_first_copy(settings.phone, "(0)", "")
                                  : settings.phone;
        std::erase_if(dialled,
                      [](char c) { return std::string_view(" -/.()").find(c) != std::string_view::npos; });
        if (dialled.find_first_not_of("+0123456789") != std::string::npos) dialled.clear();
        ViewObject view{
            {"name", config.name_prefix + settings.name},
            {"logo", allowed_image(settings.logo)},
            {"seller", ViewList(settings.seller.begin(), settings.seller.end())},
            {"email", settings.email},
            {"phone", settings.phone},
            {"dialled", dialled},
            {"has_contact", !settings.seller.empty() || !(settings.email + settings.phone).empty()},
            {"tax_number", settings.tax_number},
            {"terms_url", link_to_page("terms", settings.terms_url)},
            {"privacy_url", link_to_page("privacy", settings.privacy_url)},
            {"withdrawal_url", settings.offers_withdrawal() ? link_to_page("withdrawal") : std::string()},
            {"shipping_url", link_to_page("shipping")},
            {"has_tax", std::ranges::any_of(settings.taxes, is_charged)},
            {"adds_tax", settings.adds_tax()},
            {"has_shipping", has_shipping},
            {"terms_are_elsewhere", !settings.terms_url.empty()},
            {"privacy_is_elsewhere", !settings.privacy_url.empty()},
            {"days_are_numbers", days.find_first_not_of("0123456789 -–") == std::string::npos},
            {"is_one_day", days == "1"},
            {"days", days}};
        set_list(view, "hours", ViewList(settings.hours.begin(), settings.hours.end()));
        set_list(view, "notice", text_as_lines(settings.notice));
        return view;
    }

    /// Links to the list `to` with each of these topics, in the order of the alphabet.
    ViewList topic_links(const std::vector<std::string>& topics, PageAddress to) const {
        std::vector<std::pair<std::string, std::string>> names; // folded, and as written
        names.reserve(topics.size());
        for (const std::string& name : topics)
            names.emplace_back(base::fold(name, base::Umlauts::as_base_letter), name);
        std::ranges::sort(names);
        ViewList links(memory);
        for (const auto& name : names) {
            to.topic = name.second;
            links.push_back(ViewObject(
                {{"name", to.topic}, {"href", to.href()}, {"current", to.topic == address.topic}}, memory));
        }
        return links;
    }

    ViewObject frame() const {
        static const ViewObject files = web_file_addresses();
        ViewList pages;
        for (const json::PageTitle& page : contents.pages.pages) {
            const PageAddress to{.kind = PageAddress::Kind::page, .name = page.name};
            pages.push_back(
                ViewObject{{"title", page.title}, {"href", to.href()}, {"current", to.name == address.name}});
        }
        const bool is_indexed = contents.status == 200 && address.kind != PageAddress::Kind::app &&
                                address.words.empty() && address.sort.empty() && !address.in_stock &&
                                address.topics_after.empty();
        return ViewObject(
            {{"locale", settings.locale},
             {"currency", config.currency},
             {"decimals", std::to_string(base::decimals_of(config.currency))},
             {"retention_hours", std::to_string(config.sale_retention / std::chrono::hours(1))},
             {"checkout", checkout_attribute(selling)},
             {"closed", is_closed},
             {"sends_mail", configured_services(config).mail},
             {"base", address.kind == PageAddress::Kind::unknown ? address.name : ""},
             {"menu", topic_links(contents.menu.topics, {})},
             {"menu_is_cut", contents.menu.next.has_value()},
             {"may_withdraw", selling != Selling::without_payment && settings.offers_withdrawal()},
             {"no_withdrawal", !settings.offers_withdrawal()},
             {"time_zone", settings.time_zone},
             {"files", files},
             {"shop", seller()},
             {"pages", pages},
             {"words", address.words},
             {"canonical", is_indexed ? absolute(address.href()) : ""},
             {"noindex", !is_indexed},
             {"image", absolute_image(settings.logo)},
             {"theme", theme_css(settings.colour)}},
            memory);
    }

    void add_topics(ViewObject& view) const {
        std::vector<std::string> topics = contents.topics.topics;
        if (!address.topic.empty() && std::ranges::count(topics, address.topic) == 0)
            topics.push_back(address.topic);
        const PageAddress to{.sort = address.sort, .in_stock = address.in_stock};
        view["all_books"] = {
            {"href", to.query().empty() ? "?sort=title" : to.href()}, // a full list, not the home page
            {"current", address.topic.empty() && address.author.empty() && address.words.empty()}};
        PageAddress more = to;
        more.topics_after = contents.topics.next.value_or("");
        view["more_topics"] = more.topics_after.empty() ? "" : more.href();
        view["has_topics"] = topics.size() > 1 || !address.topics_after.empty();
        view["topics"] = topic_links(topics, to);
    }

    void add_home(ViewObject& view) const {
        ViewObject home(memory);
        home["welcome"] = papers::markdown_html(settings.welcome);
        const std::string welcome = papers::plain_text_of(settings.welcome, "");
        view["preview"] = beginning_of(welcome.substr(0, welcome.find("\n\n")));
        set_list(home, "picks", cards(contents.picks.books));
        set_list(home, "arrivals", cards(contents.arrivals.books));
        if (!settings.welcome.empty() || home.at("has_picks").as_bool() || home.at("has_arrivals").as_bool())
            view["home"] = std::move(home);
    }

    ViewObject book_list() const {
        const std::string used = boost::join(contents.list.words_used, " ");
        const std::string found = used.empty() ? contents.list.corrected : used;
        PageAddress next = address;
        next.after = contents.list.next.value_or("");
        next.topics_after.clear();
        const bool is_plain = address.query() == PageAddress{.after = address.after}.query();
        ViewObject view({{"topic", address.topic},
                         {"author", address.author},
                         {"q", address.words},
                         {"wanted", http::percent_encode(address.words)},
                         {"is_home", address.query().empty()},
                         {"found", found.empty() ? address.words : found},
                         {"corrected", used.empty() && !found.empty()},
                         {"words_dropped", !used.empty()},
                         {"in_stock", address.in_stock},
                         {"next", next.after.empty() ? "" : next.href()},
                         {"all_pages", is_plain && !next.after.empty() ? "?index=1" : ""}},
                        memory);
        view["sort"] = {{"title", address.sort == "title"},
                        {"price", address.sort == "price"},
                        {"newest", address.sort == "newest"}};
        set_list(view, "books", cards(contents.list.books));
        return view;
    }

    ViewObject index() const {
        constexpr std::size_t part_pages = (sitemap_addresses_max - 1) / list_page_books + 1;
        const auto& [ids, count] = contents.listed;
        ViewList links;
        for (std::size_t part = 0; part * sitemap_addresses_max < count; ++part) {
            const std::size_t first_page = part * part_pages + 1;
            if (part + 1 != address.number) {
                links.push_back(ViewObject{{"label", std::to_string(first_page) + "…"},
                                           {"href", "?index=" + std::to_string(part + 1)}});
                continue;
            }
            for (std::size_t at = 0; at < ids.size(); at += list_page_books) {
                const std::uint64_t before = at == 0 ? number(ids[0]) - 1 : number(ids[at - 1]);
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
        const shop::Book& book = contents.book;
        const auto named = [](const char* type, const std::string& name) {
            return ViewObject{{"@type", type}, {"name", name}};
        };
        ViewObject data{{"@context", "https://schema.org"},
                        {"@type", ViewList{"Book", "Product"}},
                        {"url", absolute(address.href())}};
        for (const auto& [name, text] :
             {std::pair{"name", book.title},
              {"sku", book.sku.empty() ? std::to_string(number(book.id)) : book.sku},
              {"isbn", book.isbn},
              {"gtin13", book.isbn},
              {"bookEdition", book.variant},
              {"datePublished", book.published},
              {"description", preview_text(book)},
              {"image", absolute_image(book.cover)}})
            if (!text.empty()) data[name] = text;
        if (!book.publisher.empty()) data["publisher"] = named("Organization", book.publisher);
        ViewList authors;
        for (const std::string& name : book.authors)
            authors.push_back(named("Person", name));
        if (!authors.empty()) data["author"] = std::move(authors);
        data["offers"] = {{"@type", "Offer"},
                          {"price", shop::csv_price(book.cost, base::decimals_of(config.currency))},
                          {"priceCurrency", config.currency},
                          {"itemCondition", book.condition.empty() ? "https://schema.org/NewCondition"
                                                                   : "https://schema.org/UsedCondition"},
                          {"availability", "https://schema.org/" + availability(book)},
                          {"inventoryLevel", {{"@type", "QuantitativeValue"}, {"value", book.stock}}}};
        if (availability(book) == "PreOrder")
            data["offers"].as_object()["availabilityStarts"] = arrival(book).at("day");
        return boost::replace_all_copy(boost::json::serialize(data), "<", "\\u003c");
    }

    void add_book(ViewObject& view) const {
        const shop::Book& book = contents.book;
        constexpr std::int64_t few_max = 5;
        const std::string edition = shop::edition_label(book);
        ViewObject shown = card(book);
        shown["full_title"] = edition.empty() ? book.title : book.title + " (" + edition + ")";
        shown["topic_href"] = PageAddress{.topic = book.topic}.href();
        shown["wanted"] =
            http::percent_encode(book.isbn.empty() ? book.title : book.title + ", " + book.isbn);
        shown["count"] = book.stock;
        shown["few"] = book.stock <= few_max;
        record::for_each_field<shop::Book>([&]<typename F>(F) { // the texts that a card lacks
            if constexpr (std::is_same_v<typename F::Type, std::string>) shown.emplace(F::name, F::of(book));
        });
        shown["has_details"] = !(book.publisher + book.published + book.isbn).empty();
        set_list(shown, "description", text_as_lines(book.description));
        set_list(shown, "variants", cards(contents.variants.books));
        set_list(shown, "related", cards(contents.related.books, related_books));
        shown["json_ld"] = json_ld();
        view["book"] = std::move(shown);
        view["preview"] = preview_text(book);
        view["image"] = absolute_image(book.cover);
    }
};

} // namespace

std::string last_name_in(std::string_view path) {
    std::string name = comparable_path(path);
    name.erase(0, name.rfind('/') + 1);
    return name.substr(0, name.rfind('.'));
}

std::string comparable_path(std::string_view path) {
    return base::lower_ascii(path.substr(0, path.find_last_not_of('/') + 1));
}

http::Request readable_request(std::string_view target) {
    http::Request whole, part;
    whole.target = target;
    if (!http::parse_target(target, whole)) whole.path = target.substr(0, target.find('?'));
    if (!http::has_malformed_query(whole)) return whole;
    std::vector<std::string> pairs;
    boost::algorithm::split(pairs, target.substr(target.find('?') + 1), [](char c) { return c == '&'; });
    for (const std::string& pair : pairs) {
        http::parse_target("/?" + pair, part);
        if (part.query.empty()) http::parse_target("/?" + boost::replace_all_copy(pair, "%", "%25"), part);
        whole.query.insert(whole.query.end(), part.query.begin(), part.query.end());
    }
    boost::replace_all(whole.target, "%", "%25");
    return whole;
}

PageAddress PageAddress::of(const http::Request& request) {
    if (request.path.size() > 1) {
        PageAddress unknown{.kind = Kind::unknown, .name = "./"};
        for (auto depth = std::ranges::count(request.path, '/'); depth > 1; --depth)
            unknown.name += "../";
        // Most shops name a book's page by its title.
        unknown.words = first_characters(last_name_in(request.path), 100);
        std::ranges::replace_if(unknown.words, [](char c) { return c == '-' || c == '_' || c == '+'; }, ' ');
        return unknown;
    }
    if (http::has_malformed_query(request)) return of(readable_request(request.target));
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
    if (kind == Kind::unknown) return name + http::percent_encode(words);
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

boost::json::object page_view(const cluster::Config& config, const shop::Settings& settings, Selling selling,
                              const PageAddress& address, const PageContents& contents,
                              std::string_view today) {
    using Kind = PageAddress::Kind;
    constexpr std::size_t first_block_bytes = 32'768;
    const PageViewBuilder builder{
        config,
        settings,
        selling,
        address,
        contents,
        today,
        boost::json::make_shared_resource<boost::json::monotonic_resource>(first_block_bytes)};
    ViewObject view = builder.frame();
    if (address.kind == Kind::app) return view;
    if (contents.status == 503) {
        view["unavailable"] = true;
    } else if (!contents.has_main) {
        view["missing"].emplace_object()["is_book"] = address.kind == Kind::book;
    } else if (address.kind == Kind::book) {
        builder.add_book(view);
    } else if (address.kind == Kind::page) {
        view["page"] = {{"name", address.name},
                        {"title", contents.page.title},
                        {"html", papers::markdown_html(contents.page.markdown)}};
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
