#include "roles/catalog/query_service.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include <bookstore/platform/base/limits.hpp>
#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/base/mutant.hpp>
#include <bookstore/platform/http/problem.hpp>
#include <bookstore/platform/net/loop.hpp>
#include <bookstore/protocol/http_api.hpp>
#include <bookstore/protocol/json.hpp>

#include "roles/catalog/search/book_search.hpp"
#include "roles/group/debug_log.hpp"

namespace bookstore::roles::catalog {
namespace {

using base::Errc;
using Books = std::vector<const shop::StoredBook*>;
namespace limits = base::limits;

/// How long a query waits for its version; then the frontend asks another replica.
constexpr base::Duration catch_up_time = base::milliseconds(100);
/// A step takes about as long as a long slice of requests. The pause lets a purchase take several turns of
/// the loop.
constexpr std::size_t index_step_books = 64;
constexpr base::Duration index_step_pause = std::chrono::microseconds(100);
constexpr base::Duration index_check_interval = base::milliseconds(250);
/// A frame holds twice as much, so the rest of the message fits.
constexpr std::size_t body_bytes_max = limits::frame_bytes_max / 2;
static_assert(page_bytes_max + 100'000 < body_bytes_max, "a page has room for its cursor and correction");

std::vector<shop::Book> shown(const Books& books) {
    std::vector<shop::Book> all;
    all.reserve(books.size());
    for (const shop::StoredBook* book : books)
        all.push_back(book->shown());
    return all;
}

/// Does not parse the details, which the original routes leave out.
shop::OriginalBook original(const shop::StoredBook* book) {
    return {{book->id, book->title, book->topic, book->cost, book->on_sale(), book->change_number}};
}

std::string original_json(const Books& books) {
    json::Books list;
    list.books.reserve(books.size());
    std::ranges::transform(books, std::back_inserter(list.books), original);
    return record::to_json(list);
}

/// In the order of the query, each once.
Books looked_up(const Query& query, const shop::CatalogState& state) {
    Books books;
    const auto add = [&](const shop::StoredBook* book) {
        if (book != nullptr && std::ranges::find(books, book) == books.end()) books.push_back(book);
    };
    for (const std::uint64_t id : query.ids)
        add(state.find(shop::ItemId{id}));
    for (const std::string& isbn : query.isbns)
        std::ranges::for_each(state.with_isbn(isbn), add);
    add(state.with_sku(query.sku));
    return books;
}

bool is_valid(const Query& query) {
    if (query.topic && query.topic->size() > limits::topic_bytes_max) return false;
    if (query.words && query.words->size() > limits::query_bytes_max) return false;
    if (std::cmp_greater(query.author.size(), shop::author_rules.max)) return false;
    if (query.shape == Query::Shape::search) return query.topic.has_value();
    if (query.shape == Query::Shape::owner_page || query.shape == Query::Shape::owner_pages) return true;
    if (query.shape == Query::Shape::sitemap)
        return query.item >= 1 && query.limit >= 1 && query.limit <= Query::sitemap_books_max;
    if (query.shape == Query::Shape::page || query.shape == Query::Shape::related)
        return query.limit >= 1 && query.limit <= limits::page_books_max;
    if (query.shape == Query::Shape::topics)
        return query.limit >= 1 && query.limit <= limits::page_topics_max;
    return query.shape == Query::Shape::books || query.item >= 1;
}

std::string page_json(const FoundPage& page, Query::Sort sort) {
    auto books = shown(page.books);
    if (sort == Query::Sort::id)
        return record::to_json(
            json::BookPage{std::move(books), page.next ? std::optional(page.next->id) : std::nullopt});
    auto next = page.next ? std::optional(page.next->cursor(sort)) : std::nullopt;
    return record::to_json(
        json::SortedPage{std::move(books), std::move(next), page.corrected, page.words_used});
}

/// The topic's tag is not enough: a write that was proposed while a book was being added names the book only,
/// because its topic was still unknown.
void add_tags(QueryAnswer& answer, const Books& books) {
    for (const shop::StoredBook* book : books)
        answer.tags.push_back(item_tag(book->id));
}

/// The next books of the topic. With its first ones, one sale would outdate the pages of all its books.
Books related_to(const shop::StoredBook& book, const shop::CatalogState& state, std::size_t limit) {
    Books books = state.page(book.topic, book.id, limit);
    for (const shop::StoredBook* first : state.page(book.topic, shop::ItemId{}, limit - books.size()))
        if (first->id < book.id) books.push_back(first);
    return books;
}

void answer_one(const Query& query, const shop::CatalogState& state, std::string_view description,
                QueryAnswer& answer) {
    const shop::StoredBook* book = state.find(shop::ItemId{query.item});
    if (book == nullptr) {
        answer.status = 404;
        answer.body = refusal_response(shop::UnknownItem{shop::ItemId{query.item}}.refusal()).body;
        answer.tags = query.tags();
        return;
    }
    answer.tags = {item_tag(book->id)};
    const auto show = [&](const Books& books, Tag further) {
        answer.body = record::to_json(json::FoundBooks{shown(books)});
        answer.tags.push_back(std::move(further));
        add_tags(answer, books);
    };
    if (query.shape == Query::Shape::related) {
        show(related_to(*book, state, query.limit), joins_topic_tag(book->topic));
    } else if (query.shape == Query::Shape::variants) {
        show(state.variants_of(*book), title_tag(book->title));
        if (book->isbn != 0) answer.tags.push_back(isbn_tag(std::to_string(book->isbn)));
    } else if (query.shape == Query::Shape::book) {
        shop::Book whole = book->shown();
        whole.description = description;
        answer.body = record::to_json(whole);
        answer.change_number = book->change_number;
    } else {
        answer.body = original_json({book});
    }
}

void answer_owner_pages(const Query& query, const shop::CatalogState& state, QueryAnswer& answer) {
    answer.tags = query.tags();
    if (query.shape == Query::Shape::owner_pages) {
        json::PageTitles titles;
        for (const shop::OwnerPage* page : state.owner_pages())
            titles.pages.push_back({page->name, page->title});
        answer.body = record::to_json(titles);
    } else if (const shop::OwnerPage* page = state.owner_page(query.topic.value_or(""))) {
        answer.body = record::to_json(*page);
        answer.change_number = number(page->version);
    } else {
        answer.status = 404;
        answer.body = refusal_response(shop::PageRefused().refusal()).body;
    }
}

std::string sitemap_json(const Query& query, const shop::CatalogState& state) {
    const std::uint64_t count = state.listed_count(), skipped = std::min(query.item - 1, count) * query.limit;
    return record::to_json(json::ListedIds{state.listed_ids(skipped, query.limit), count});
}

} // namespace

base::result<QueryAnswer> answer_query(const Query& query, const shop::CatalogState& state,
                                       const BookIndex& index, std::uint64_t version,
                                       std::string_view description) {
    if (!is_valid(query)) return Errc::invalid_argument;
    if (!state.open() || state.may_be_outdated()) return Errc::not_ready;
    QueryAnswer answer;
    answer.version = version;
    if (query.shape == Query::Shape::search) {
        constexpr std::size_t book_bytes_min = 50;
        const Books books = state.page(*query.topic, shop::ItemId{0}, body_bytes_max / book_bytes_min);
        answer.body = original_json(books);
        answer.tags = query.tags();
        add_tags(answer, books);
    } else if (query.shape == Query::Shape::page) {
        const auto after = query.sort == Query::Sort::id ? PagePosition{.id = query.after}
                                                         : PagePosition::parse(query.cursor, query.sort);
        if (!after) return Errc::invalid_argument;
        if (!can_find_page(query, index)) return Errc::not_ready;
        const FoundPage page = find_page(query, *after, state, index);
        answer.body = page_json(page, query.sort);
        answer.tags = query.tags();
        add_tags(answer, page.books);
    } else if (query.shape == Query::Shape::books) {
        const Books books = looked_up(query, state);
        answer.body = record::to_json(json::FoundBooks{shown(books)});
        answer.tags = query.tags();
        add_tags(answer, books);
    } else if (query.shape == Query::Shape::topics) {
        const auto topics = state.topics(query.topic.value_or(""), query.limit + 1);
        json::TopicPage page{{topics.begin(), topics.end()}};
        if (page.topics.size() > query.limit) {
            page.topics.pop_back();
            page.next = page.topics.back();
        }
        answer.body = record::to_json(page);
        if (!MUTANT("keeps-topics")) answer.tags = query.tags();
    } else if (query.shape == Query::Shape::sitemap) {
        answer.body = sitemap_json(query, state);
        answer.tags = query.tags();
    } else if (query.shape == Query::Shape::owner_page || query.shape == Query::Shape::owner_pages) {
        answer_owner_pages(query, state, answer);
    } else {
        answer_one(query, state, description, answer);
    }
    if (answer.body.size() > body_bytes_max) return Errc::too_large;
    return answer;
}

QueryService::QueryService(const NodeContext& context, CatalogReplica& replica, BookIndex& index)
    : scheduler_(context.scheduler),
      replica_(replica),
      index_(index),
      turns_(context.executor, context.scheduler) {}

void QueryService::build_index() {
    const bool builds = !index_.is_built() && replica_.phase() == replication::Phase::serving;
    if (builds && !index_.update_text(0)) { // waits until the queued changes are applied
        index_.build(replica_.state(), index_step_books);
        if (std::exchange(indexing_, !index_.is_built()) && !indexing_)
            base::log::info("the search index is built", {{"books", replica_.state().size()}});
    }
    const bool has_more = index_.update_text(index_step_books) || builds;
    index_timer_ =
        scheduler_.after(has_more ? index_step_pause : index_check_interval, [this] { build_index(); });
}

boost::asio::awaitable<base::result<QueryAnswer>> QueryService::answer(Query query,
                                                                       base::TimePoint deadline) {
    const auto began = scheduler_.now();
    if (replica_.applied() < query.minimum_version) {
        const auto until = std::min(deadline, scheduler_.now() + catch_up_time);
        if (MUTANT("claims-unreached-version")) {
            auto answer = answer_now(query);
            if (answer) answer->version = query.minimum_version;
            co_return answer;
        }
        const auto reached = co_await replica_.wait_applied(query.minimum_version, until);
        if (!reached) co_return Errc::not_ready;
    }
    auto answer = co_await answer_in_turn(query, deadline);
    if (answer) answer->times.catalog = scheduler_.now() - began;
    log_query(query, answer);
    co_return answer;
}

boost::asio::awaitable<base::result<QueryAnswer>> QueryService::answer_latest(Query query,
                                                                              base::TimePoint deadline) {
    const auto reached = co_await replica_.read_barrier(deadline);
    if (!reached) co_return reached.error();
    co_return co_await answer_in_turn(query, deadline);
}

boost::asio::awaitable<base::result<QueryAnswer>> QueryService::answer_in_turn(const Query& query,
                                                                               base::TimePoint deadline) {
    using enum http::RequestScheduler::Urgency;
    const bool one_book = query.shape == Query::Shape::lookup || query.shape == Query::Shape::book;
    const bool admitted = co_await turns_.admit(one_book ? urgent : normal, deadline);
    if (!admitted) co_return Errc::overloaded;
    if (!index_.is_built() && !indexing_) build_index(); // a small catalogue needs only this step
    // Apply the queued changes before a search, in steps, so that the loop can serve other requests.
    while ((query.words || !query.author.empty()) && index_.update_text(index_step_books)) {
        co_await net::sleep_until(scheduler_, scheduler_.now());
        const bool has_turn = co_await turns_.admit(normal, deadline);
        if (!has_turn || scheduler_.now() >= deadline) co_return Errc::overloaded;
    }
    const shop::StoredBook* book = replica_.state().find(shop::ItemId{query.item});
    if (query.shape != Query::Shape::book || book == nullptr || book->description_hash == 0)
        co_return answer_now(query);
    const std::uint64_t hash = book->description_hash;
    auto selection = shop::CatalogState::select_description(*book);
    const auto rows = co_await read_archive(replica_, replica_.state(), std::move(selection), deadline);
    if (!rows) co_return rows.error();
    if (rows->empty()) co_return Errc::storage_failed; // the scrub finds this damage, and repairs it
    // The book may have got another description during the read. The frontend then asks again.
    book = replica_.state().find(shop::ItemId{query.item});
    if (book == nullptr || book->description_hash != hash) co_return Errc::not_ready;
    co_return answer_now(query, std::get<std::string>(rows->front().back()));
}

base::result<QueryAnswer> QueryService::answer_now(const Query& query, std::string_view description) const {
    // The contents of a quarantined replica may be wrong.
    if (replica_.phase() != replication::Phase::serving) return Errc::not_ready;
    return answer_query(query, replica_.state(), index_, replica_.applied(), description);
}

FoundPages find_pages(const ReadPages& wanted, const shop::CatalogState& state) {
    FoundPages found;
    for (const std::string& name : wanted.names)
        if (const shop::OwnerPage* page = state.owner_page(name)) found.pages.push_back(*page);
    return found;
}

UsedImages find_used_images(const FindUsedImages& wanted, const shop::CatalogState& state) {
    UsedImages used;
    // Also finds an image behind the shop's own address.
    const auto search = [&](std::string_view text) {
        constexpr std::string_view prefix = shop::image_url_prefix;
        for (auto at = text.find(prefix); at != std::string_view::npos; at = text.find(prefix, at + 1))
            if (const auto url = text.substr(at, prefix.size() + shop::image_hash_digits);
                shop::is_image_url(url))
                used.ids.push_back(shop::image_id(url.substr(prefix.size())));
    };
    const Books books = state.all(wanted.after, FindUsedImages::books_max);
    for (const shop::StoredBook* book : books)
        search(book->details);
    if (books.size() == FindUsedImages::books_max) {
        used.next = books.back()->id;
        return used;
    }
    if (const shop::Settings* settings = state.settings()) search(record::to_json(*settings));
    for (const shop::OwnerPage* page : state.owner_pages())
        search(page->markdown);
    return used;
}

void ResyncPage::read(http::Parameters& given) {
    read_after(given, after, "an item number");
    given.number("limit", limit, {.max = resync_page_max});
    given.flag("counts", counts);
}

http::Response resync_response(const ResyncPage& page, const shop::CatalogState& state) {
    const std::size_t limit = page.limit.value_or(page.counts ? resync_counts_max : resync_books_max);
    const Books books = state.all(page.after, limit + 1);
    if (!page.limit && books.size() > limit)
        return http::problem(422, "There are more than " + std::to_string(limit) +
                                      " books. Read them page by page: /resync?limit=" +
                                      std::to_string(resync_page_max) + "&after=0.");
    std::string body = "[";
    for (std::size_t i = 0; i < std::min(limit, books.size()); ++i) {
        if (i > 0) body += ',';
        if (page.counts) {
            body += R"({"id":)" + std::to_string(number(books[i]->id));
            body += R"(,"stock":)" + std::to_string(books[i]->stock);
        } else {
            shop::OriginalBook book = original(books[i]);
            book.stock = books[i]->stock; // as the journal explains it
            record::append_json(body, book);
            body.pop_back(); // "sold" becomes the book's last member
        }
        if (books[i]->reserved != 0) body += R"(,"reserved":)" + std::to_string(books[i]->reserved);
        if (books[i]->orderable != 0) body += R"(,"orderable":)" + std::to_string(books[i]->orderable);
        if (books[i]->waiting != 0) body += R"(,"waiting":)" + std::to_string(books[i]->waiting);
        body += R"(,"sold":)" + std::to_string(books[i]->sold) + "}";
    }
    auto response = http::json_response(body + "]");
    response.with("Bookstore-Unconfirmed", std::to_string(state.unconfirmed_count()));
    if (const std::int64_t outstanding = state.outstanding(); outstanding > 0)
        response.with("Bookstore-Gift-Cards", std::to_string(outstanding));
    if (const auto journal = state.journal(); journal.started)
        response.with("Bookstore-Journal",
                      std::to_string(number(journal.head.number)) + (journal.opening ? ", opening" : ""));
    if (page.counts && !state.may_be_outdated())
        response.with("Bookstore-Last-Order", std::to_string(number(state.last_order())));
    if (!page.counts && state.size() + state.outcome_count() <= resync_digest_rows_max)
        response.with("Bookstore-Digest", json::hex(state.recompute_digest()));
    return response;
}

} // namespace bookstore::roles::catalog
