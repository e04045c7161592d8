#include "sim/shop/window.hpp"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include <bookstore/platform/base/hash.hpp>

namespace bookstore::shopsim {
namespace {

using boost::asio::awaitable;

constexpr sim::DurationRange window_pause{base::milliseconds(10), base::milliseconds(300)};
constexpr std::array page_pool{"about", "terms"};

/// Each text between `before` and the next `after`.
std::set<std::string> texts_between(const std::string& html, std::string_view before,
                                    std::string_view after) {
    std::set<std::string> found;
    for (auto at = html.find(before); at != std::string::npos; at = html.find(before, at)) {
        at += before.size();
        found.insert(html.substr(at, html.find(after, at) - at));
    }
    return found;
}

std::set<std::string> linked_books(const std::string& html) {
    return texts_between(html, "href=\"?book=", "\"");
}

/// The shops' currencies have two decimals.
bool fits_json_ld(const boost::json::object& book, const boost::json::value& data) {
    std::string price(data.at_pointer("/offers/price").as_string());
    std::erase(price, '.');
    return book.at("title") == data.at("name") && book.at("cost") == std::stoll(price) &&
           book.at("stock") == data.at_pointer("/offers/inventoryLevel/value");
}

const boost::json::object* listed_book(const BookSet& books, std::uint64_t item) {
    const boost::json::object* book = find_book(books, item);
    return book == nullptr || book->contains("listed") ? nullptr : book;
}

bool shows_title(const std::string& html, const boost::json::object* book) {
    return book != nullptr && html.find(std::string_view(book->at("title").as_string())) != std::string::npos;
}

bool shows_offer(const std::string& html, const boost::json::object& book) {
    std::string attributes;
    for (const char* name : {"id", "cost", "stock"}) {
        const std::string value = book.at(name) == 0 ? "" : boost::json::serialize(book.at(name));
        attributes.append(" data-").append(name).append("=\"").append(value).append("\"");
    }
    return html.find(attributes) != std::string::npos;
}

} // namespace

awaitable<void> WindowClient::run_visitor(const bool& stopped) {
    while (!stopped) {
        co_await pause(window_pause);
        const HostId frontend = random_frontend();
        const auto kind = context_.random.below(10);
        auto visit = kind < page_pool.size() ? view_page(frontend, page_pool.at(kind))
                     : kind < 4              ? view_list(frontend)
                                             : view_book(frontend, random_item());
        co_await std::move(visit);
    }
}

awaitable<void> WindowClient::run_fan(const bool& stopped) {
    constexpr sim::DurationRange reload_pause{base::milliseconds(1), base::milliseconds(80)};
    while (!stopped) {
        co_await pause(reload_pause);
        const HostId frontend = context_.frontends.front();
        auto visit = sim::one_in(context_.random, 4) ? view_list(frontend) : view_book(frontend, 1);
        co_await std::move(visit);
    }
}

awaitable<void> WindowClient::run_owner(const bool& stopped) {
    constexpr sim::DurationRange rest{base::milliseconds(50),
                                      base::milliseconds(1'500)}; // a change outdates all pages
    while (!stopped) {
        const auto kind = context_.random.below(4);
        const std::string name = page_pool.at(context_.random.below(page_pool.size()));
        const std::string text = kind == 1 ? "" : "Edition " + std::to_string(++keys_) + ".";
        if (kind == 0)
            co_await change_images();
        else
            co_await change_page(name, text);
        co_await pause(rest);
    }
}

awaitable<void> WindowClient::view_book(HostId frontend, std::uint64_t item) {
    http::Request read = make_request(http::Verb::get, "/", http::Headers(1, {"book", std::to_string(item)}));
    const Answer page = co_await send(std::move(read), frontend);
    const auto scripts = texts_between(page.body, "application/ld+json\">", "</script>");
    const std::string shown = scripts.empty() ? "null" : *scripts.begin();
    claim(
        page, shown,
        [item, status = page.status, data = boost::json::parse(shown)](const BookSet& books, std::uint64_t) {
            const boost::json::object* book = listed_book(books, item);
            return book == nullptr ? status == 404 : status == 200 && fits_json_ld(*book, data);
        });
    const auto html = std::make_shared<const std::string>(page.body);
    const auto variants =
        texts_between(page.body, "class=\"card\" href=\"?book=", "\""); // shown without titles
    for (const std::string& other : linked_books(page.body))
        claim(page, "a link to book " + other,
              [html, id = std::stoull(other), is_variant = variants.contains(other)](const BookSet& books,
                                                                                     std::uint64_t) {
                  const boost::json::object* book = listed_book(books, id);
                  return is_variant ? book != nullptr : shows_title(*html, book);
              });
}

awaitable<void> WindowClient::view_list(HostId frontend) {
    const bool by_author = sim::one_in(context_.random, 3);
    const std::string name =
        by_author ? author_pool.front() : topic_pool.at(context_.random.below(topic_pool.size()));
    http::Headers parameters(1, {by_author ? "author" : "topic", name});
    const bool in_stock = sim::one_in(context_.random, 2); // such a list is never cached
    if (in_stock) parameters.emplace_back("in_stock", "true");
    http::Request read = make_request(http::Verb::get, "/", std::move(parameters));
    const Answer page = co_await send(std::move(read), frontend);
    const auto links = linked_books(page.body);
    claim(page, std::to_string(links.size()) + " books", [=](const BookSet& books, std::uint64_t) {
        constexpr std::size_t page_books = 48;
        std::set<std::string> expected;
        for (std::uint64_t id = 1; id < books.size() && expected.size() < page_books; ++id) {
            const boost::json::object* book = listed_book(books, id);
            const boost::json::value* member =
                book == nullptr ? nullptr : book->if_contains(by_author ? "authors" : "topic");
            if (member == nullptr || (by_author ? member->at(0) : *member).as_string() != name) continue;
            if (in_stock && book->at("stock") == 0) continue;
            if (!shows_title(page.body, book) || !shows_offer(page.body, *book)) return false;
            expected.insert(std::to_string(id));
        }
        return links == expected && page.status == (links.empty() && !in_stock ? 404 : 200);
    });
}

awaitable<void> WindowClient::view_page(HostId frontend, std::string name) {
    http::Request read = make_request(http::Verb::get, "/", http::Headers(1, {"page", name}));
    const Answer page = co_await send(read, frontend);
    const auto editions = texts_between(page.body, "Edition ", ".");
    const std::string shown = editions.empty() ? "" : "Edition " + *editions.begin() + ".";
    claim(page, shown, [this, name, shown, status = page.status](const BookSet&, std::uint64_t entry) {
        const std::string text = text_at(entry, name);
        return text.empty() ? status == 404 : !shown.empty() && text.starts_with(shown);
    });
    read = make_request(http::Verb::get, "/v1/pages");
    const Answer all = co_await send(read, frontend);
    claim(all, all.body, [this, name, all](const BookSet&, std::uint64_t entry) {
        return text_at(entry, name).empty() == (all.body.find(name) == std::string::npos);
    });
}

awaitable<bool> WindowClient::change_page(std::string name, std::string text) {
    http::Request change = text.empty() ? make_request(http::Verb::delete_, "/v1/pages/" + name)
                                        : make_request(http::Verb::put, "/v1/pages/" + name, {},
                                                       R"({"title":"A page","markdown":")" + text + R"("})");
    const Answer changed = co_await send(std::move(change));
    claim(changed, text,
          [this, name, text](const BookSet&, std::uint64_t entry) { return text_at(entry, name) == text; });
    const std::function<awaitable<void>(HostId)> read = [this, name](HostId at) {
        return view_page(at, name);
    };
    co_await read_back(read);
    co_return changed.status != 0;
}

/// A page names the first image, so that one must outlast every removal of the others.
awaitable<void> WindowClient::change_images() {
    const std::string used = "\xff\xd8\xff", file = has_used_image_ ? used + std::to_string(++keys_) : used;
    if (!has_used_image_) {
        const std::string name = "gallery", text = "Edition 0. ![](images/" + base::sha256_hex(used) + ")";
        const bool is_named = co_await change_page(name, text);
        if (!is_named) co_return;
    }
    http::Request change = make_request(http::Verb::post, "/v1/images", {}, file);
    const Answer stored = co_await send(change);
    if (stored.status == 0) co_return;
    has_used_image_ = true;
    std::function<awaitable<void>(HostId)> read = [this, file](HostId at) {
        return view_image(at, file, !may_be_pruning_);
    };
    co_await read_back(read);

    change = make_request(http::Verb::delete_, "/v1/images/unused", http::Headers(1, {"min_age_s", "0"}));
    const Answer pruned = co_await send(change, random_frontend());
    if (pruned.status == 0) may_be_pruning_ = true;
    read = [this, used](HostId at) { return view_image(at, used, true); };
    co_await read_back(read);
}

awaitable<void> WindowClient::view_image(HostId frontend, std::string file, bool must_exist) {
    http::Request read = make_request(http::Verb::get, "/images/" + base::sha256_hex(file));
    const Answer image = co_await send(std::move(read), frontend);
    if (image.status == 200 && image.body != file) context_.fail("wrong bytes for " + image.request);
    // A recovery may lose the image, or the page that names it.
    if (image.status == 404 && must_exist && !context_.seen.orders_recovered &&
        !context_.seen.catalog_recovered)
        context_.fail("an image is lost: " + image.request);
}

awaitable<WindowClient::Answer> WindowClient::send(http::Request sent, std::optional<HostId> frontend) {
    Answer answer{std::string(to_string(sent.verb)) + " " + sent.path, now()};
    for (const auto& parameter : sent.query)
        answer.request.append(" ").append(parameter.first).append("=").append(parameter.second);
    const bool changes = sent.verb != http::Verb::get;
    if (changes) sent.headers.emplace_back("Idempotency-Key", "window-" + std::to_string(++keys_));
    for (unsigned attempts = 0; attempts < context_.scenario.attempts_max; ++attempts) {
        const HostId server = frontend ? *frontend : random_frontend();
        const auto response = co_await request(server, sent, changes);
        if (response && response->status != 503)
            answer = {answer.request, answer.call, now(), response->status, response->body};
        if (answer.status != 0 || frontend) break;
        co_await pause(retry_pause);
    }
    if (answer.status >= 300 && answer.status != 404)
        context_.fail("status " + std::to_string(answer.status) + " for " + answer.request + ": " +
                      answer.body);
    co_return answer;
}

void WindowClient::claim(const Answer& answer, const std::string& shown, decltype(Claim::fits) fits) {
    std::string text = answer.request + ", answered " + std::to_string(answer.status) + " with " + shown;
    if (answer.status != 0)
        claims_.push_back({answer.call, answer.returned, std::move(fits), [text] { return text; }});
}

void WindowClient::add_claims(const CheckedJournal& journal, std::vector<Claim>& claims) {
    Texts texts;
    texts_[0] = texts;
    for (const Decision& decision : journal.decisions) {
        const shop::Entry& entry = decision.entries.front();
        if (!entry.page) continue;
        // The entries after a gap restate all pages.
        if (entry.key.empty() && !texts_.contains(number(entry.number) - 1)) texts.clear();
        texts[entry.page->name] = entry.type == shop::entry_type::page_removed ? "" : entry.page->markdown;
        texts_[number(entry.number)] = texts;
    }
    claims.insert(claims.end(), claims_.begin(), claims_.end());
}

std::string WindowClient::text_at(std::uint64_t entry, const std::string& name) const {
    const Texts& texts = texts_.lower_bound(entry)->second;
    const auto found = texts.find(name);
    return found == texts.end() ? "" : found->second;
}

} // namespace bookstore::shopsim
