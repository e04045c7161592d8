// Asks Open Library, or a server like it, for the details of an ISBN.

#include <bookstore/platform/base/feature_level.hpp>
#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/net/loop.hpp>
#include <bookstore/protocol/images.hpp>
#include <bookstore/services/outside/network.hpp>

#include "roles/frontend/books/book_data.hpp"
#include "roles/frontend/images/image_metadata.hpp"
#include "roles/frontend/routes.hpp"

namespace bookstore::roles::frontend {
namespace {

struct WantedIsbn {
    std::string isbn;
    static constexpr auto fields() {
        return record::list(record::field("isbn", &WantedIsbn::isbn, {.max = 32}));
    }
};

class BookLookups {
public:
    static constexpr base::Duration lookup_time = base::seconds(8);

    explicit BookLookups(const RouteContext& context) : context_(context) {}

    Handling look_up(http::Request& request, WantedIsbn wanted);

private:
    static constexpr base::Duration request_pause = base::seconds(1), first_wait_max = base::seconds(3),
                                    retry_wait_max = base::seconds(60), cover_time = base::seconds(4);
    static constexpr std::size_t record_bytes_max = 512u << 10, redirects_max = 4, authors_max = 5;

    std::string user_agent() const;
    /// Follows redirects. A refused one counts as no answer.
    boost::asio::awaitable<outside::Reply> download(std::string url, std::size_t bytes_max,
                                                    base::TimePoint deadline);
    /// Waits for its turn.
    Checking<SourceRecord> request_record(std::string key, base::TimePoint deadline);
    /// Reads the record `key`, or the record into which it was merged.
    Checking<SourceRecord> read_record(std::string key, base::TimePoint deadline);
    boost::asio::awaitable<void> add_cover(LookedUpBook& book, std::string path, base::TimePoint deadline);
    boost::asio::awaitable<void> add_work_and_authors(SourceRecord& edition, base::TimePoint deadline);

    const RouteContext& context_;
    base::Scheduler& clock_ = context_.node.scheduler;
    base::TimePoint next_turn_ = clock_.now();
};

/// Open Library asks its clients for a name and a contact.
std::string BookLookups::user_agent() const {
    const shop::Settings& settings = context_.settings.last()->settings;
    std::string agent = "bookstored (" + settings.name;
    for (const std::string& contact : {context_.config.checkout.url, settings.email})
        if (!contact.empty()) agent.append("; ").append(contact);
    std::erase_if(agent, [](unsigned char c) { return c < ' ' || c > '~'; });
    return agent + ")";
}

boost::asio::awaitable<outside::Reply> BookLookups::download(std::string url, std::size_t bytes_max,
                                                             base::TimePoint deadline) {
    outside::HttpCall call{http::Verb::get, url};
    call.headers.emplace_back("User-Agent", user_agent());
    call.answer_bytes_max = bytes_max;
    outside::Reply refused;
    refused.problem = "it redirects too often";
    for (std::size_t redirects = 0; redirects <= redirects_max; ++redirects) {
        outside::Reply reply = co_await context_.node.outside->call(call, deadline);
        if (reply.location.empty()) co_return reply;
        const RedirectRule rule = redirect_rule(url, call.url, reply.location);
        if (rule == RedirectRule::refused) {
            refused.problem = "it redirects to an address without https";
            break;
        }
        call.url = reply.location;
        call.public_only = rule == RedirectRule::public_only;
    }
    co_return refused;
}

Checking<SourceRecord> BookLookups::request_record(std::string key, base::TimePoint deadline) {
    const base::TimePoint turn = std::max(next_turn_, clock_.now());
    std::string why = "no time is left";
    if (turn < deadline) {
        next_turn_ = turn + request_pause;
        co_await net::sleep_until(clock_, turn);
        std::string url = context_.config.book_data_url + key + ".json";
        const outside::Reply reply = co_await download(std::move(url), record_bytes_max, deadline);
        next_turn_ = std::max(next_turn_, clock_.now() + std::min(reply.retry_after, retry_wait_max));
        if (reply.status == 404)
            co_return Rejection(
                http::problem(404, "The source of book data does not know this ISBN.", "unknown-isbn"));
        std::optional<SourceRecord> found =
            reply.status == 200 ? read_source_record(reply.body) : std::nullopt;
        if (found) co_return std::move(*found);
        why = reply.status == 200 ? "its answer is no record" : "it answers " + std::to_string(reply.status);
        if (reply.status == 0) why = reply.problem;
    }
    base::log::warning("a look-up at [book-data] url has failed", {{"record", key}, {"problem", why}});
    co_return Rejection(http::problem(
        502, "The source of book data has failed: " + why + ". Try again later, or type the details.",
        "source-failed"));
}

Checking<SourceRecord> BookLookups::read_record(std::string key, base::TimePoint deadline) {
    for (std::size_t merges = 0; merges <= redirects_max; ++merges) {
        auto record = co_await request_record(key, deadline);
        if (!record || record->merged_into.empty()) co_return record;
        key = record->merged_into;
    }
    co_return Rejection(http::problem(502, "The source of book data redirects too often. Type the details.",
                                      "source-failed"));
}

/// The large size comes from an archive, which may fail, and may be more than the shop takes.
boost::asio::awaitable<void> BookLookups::add_cover(LookedUpBook& book, std::string path,
                                                    base::TimePoint deadline) {
    const base::TimePoint end = std::min(deadline, clock_.now() + cover_time);
    outside::Reply reply;
    for (const char size : std::string_view("LM")) {
        std::string url = context_.config.covers_url + path + '-' + size + ".jpg?default=false";
        const base::TimePoint until = size == 'L' ? end - cover_time / 4 : end;
        reply = co_await download(std::move(url), shop::image_bytes_max, until);
        if (reply.status == 200 || reply.status == 404 || reply.status == 429) break;
    }
    if (reply.status == 404 || (reply.status == 200 && !is_real_cover(reply.body))) co_return;
    if (auto file = without_metadata(reply.body); reply.status == 200 && file) {
        const std::string url = std::string(shop::image_url_prefix) + shop::image_hash(*file);
        const shop::OrderCommand command =
            shop::StoreImage{std::move(*file), context_.config.images_bytes_max, clock_.wall_now()};
        const auto outcome = co_await context_.link.ask(method::change_images, command, deadline);
        if (outcome && std::holds_alternative<shop::Done>(*outcome)) {
            book.cover = url;
            co_return;
        }
        reply.problem = outcome ? "the shop has no room for it" : outcome.error().message();
    }
    book.incomplete = true;
    base::log::warning("a look-up has no cover", {{"status", reply.status}, {"problem", reply.problem}});
}

/// Many editions leave their description and their authors to the work.
boost::asio::awaitable<void> BookLookups::add_work_and_authors(SourceRecord& edition,
                                                               base::TimePoint deadline) {
    LookedUpBook& book = edition.book;
    if (!edition.work_key.empty() && (book.description.empty() || edition.author_keys.empty())) {
        const auto work = co_await read_record(edition.work_key, deadline);
        if (work && book.description.empty()) book.description = work->book.description;
        if (work && edition.author_keys.empty()) edition.author_keys = work->author_keys;
        if (!work && work.error().status != 404) book.incomplete = true;
    }
    if (edition.author_keys.size() > authors_max) book.incomplete = true;
    for (std::size_t i = 0; i < std::min(edition.author_keys.size(), authors_max); ++i) {
        const auto author = co_await read_record(edition.author_keys[i], deadline);
        if (!author && author.error().status != 404) {
            book.incomplete = true;
            break;
        }
        if (author && !author->name.empty() && std::ranges::count(book.authors, author->name) == 0)
            book.authors.push_back(author->name);
    }
}

Handling BookLookups::look_up(http::Request& request, WantedIsbn wanted) {
    const auto isbn = shop::parse_isbn(wanted.isbn);
    if (!isbn) co_return http::problem(400, "isbn must have 10 or 13 digits, with the right check digit");
    if (context_.config.book_data_url.empty() || context_.node.outside == nullptr)
        co_return http::problem(501, "The shop has no source of book data; set [book-data] url.",
                                "no-source");
    if (next_turn_ > clock_.now() + first_wait_max)
        co_return http::problem_from(base::Errc::overloaded,
                                     "The source of book data takes no more requests now; try again later.");
    std::string key = "/isbn/" + *isbn;
    CO_TRY(edition, co_await read_record(key, request.deadline));
    // A record without a valid ISBN contradicts nothing.
    if (!edition.isbns.empty() && std::ranges::count(edition.isbns, *isbn) == 0)
        co_return http::problem(404, "The source of book data answers with a book that has another ISBN.",
                                "unknown-isbn");
    if (edition.cover_id != 0) key = "/id/" + std::to_string(edition.cover_id);
    key.insert(0, "/b");
    if (!context_.config.covers_url.empty()) co_await add_cover(edition.book, key, request.deadline);
    co_await add_work_and_authors(edition, request.deadline);
    co_return edition.book;
}

} // namespace

void lookup_routes(Routes& routes, const RouteContext& context) {
    constexpr RouteRules rules{.access = http::Access::administrator,
                               .level = base::feature_floor,
                               .time = BookLookups::lookup_time};
    routes.of(std::make_shared<BookLookups>(context))(http::Verb::post, "/v1/book-lookups", rules,
                                                      &BookLookups::look_up);
}

} // namespace bookstore::roles::frontend
