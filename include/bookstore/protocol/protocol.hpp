#pragma once
/// \file
/// The messages between roles. methods.hpp has the calls that carry them.
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <bookstore/platform/base/bytes.hpp>
#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/base/limits.hpp>
#include <bookstore/platform/base/time.hpp>
#include <bookstore/platform/record/codec.hpp>
#include <bookstore/protocol/cache.hpp>
#include <bookstore/shop/envelopes.hpp>
#include <bookstore/shop/order.hpp>

namespace bookstore::roles {

using record::decode;
using record::field;
using record::list;

inline constexpr record::Rules may_be_absent{.optional = true};

/// First method numbers of the two groups' own messages.
inline constexpr std::uint16_t catalog_group_methods = 0x0100;
inline constexpr std::uint16_t order_group_methods = 0x0200;

/// A read of the catalogue. Equal requests have the same cache_key().
struct Query {
    enum class Shape : std::uint8_t {
        lookup,      ///< {"books": [book]}          original surface; 404 when there is none
        search,      ///< {"books": [...]}           original surface, a whole topic
        book,        ///< the book itself            /v1/books/{id}; 404 when there is none
        page,        ///< {"books": [...], "next":}  /v1/books
        topics,      ///< {"topics": [...], "next":} /v1/topics
        books,       ///< {"books": [...]}           /v1/books?ids= and ?isbn=
        variants,    ///< {"books": [...]}           CatalogState::variants_of() `item`
        related,     ///< {"books": [...]}           the `limit` books after `item` in its topic, in a circle
        sitemap,     ///< {"ids": [...], "count":}   part `item` of the listed books, in parts of `limit`
        owner_page,  ///< the page named `topic`     /v1/pages/{name}; 404 when there is none
        owner_pages, ///< {"pages": [...]}           /v1/pages
    };
    friend constexpr auto levels_of(Shape) {
        return std::array{1u, 1u, 1u, 1u, 2u, 7u, 10u, 10u, 10u, 10u, 10u};
    }
    enum class Sort : std::uint8_t { id, relevance, title, price, newest };
    friend constexpr auto levels_of(Sort) { return std::array{1u, 7u, 7u, 7u, 7u}; }

    static constexpr std::size_t sitemap_books_max = 50'000;

    Shape shape = Shape::lookup;
    std::uint64_t item = 0;              ///< lookup, book
    std::optional<std::string> topic;    ///< search, page; topics: those behind this one
    std::optional<std::string> words;    ///< page: full-text search
    std::uint64_t after = 0;             ///< page: ids above this one
    std::uint64_t limit = 0;             ///< page: 1 to limits::page_books_max; topics: to page_topics_max
    std::uint64_t minimum_version = 0;   ///< the fence: do not answer from an older state; not in the key
    std::vector<std::uint64_t> ids = {}; ///< books
    std::vector<std::string> isbns = {}; ///< books: 13 digits each
    Sort sort = Sort::id;                ///< page
    std::string cursor = {};             ///< page: the `next` of the page before, unless sorted by id
    bool in_stock = false;               ///< page: only books with copies
    bool unlisted = false;               ///< page: the unlisted books instead of the listed ones
    std::optional<std::int64_t> stock_max = {}; ///< page: only books with at most this many copies
    std::string author = {};                    ///< page: only books with this author, in any spelling
    std::string sku = {};                       ///< books
    bool waiting = false;                       ///< page: the books that orders wait for, listed or not
    bool untracked = false;    ///< page: with `unlisted`, only the untracked items that the counter sells
    std::string supplier = {}; ///< page: only this supplier's books; for the staff

    static Query of(Shape shape, std::uint64_t item = 0, std::uint64_t limit = 0) {
        return {.shape = shape, .item = item, .topic = {}, .words = {}, .limit = limit};
    }

    /// The lowest feature level at which the catalog group can answer this query.
    std::uint64_t feature_level() const;
    /// False when a sale or a new price of a book that the answer does not show can change it, or when only
    /// the staff may see it. tags() must then be "new" alone, which has the highest fence.
    bool is_cacheable() const {
        return !in_stock && !unlisted && !waiting && !stock_max && supplier.empty() && sort != Sort::price;
    }
    std::string cache_key() const;
    /// The tags that are known before the answer is; they give a miss its fence. The answer also depends on
    /// the books that it shows. A write to one of those raises the fence of its topic too, or by "new" every
    /// fence, so an answer at these fences may be shown. Whether it may be cached depends on its own tags.
    std::vector<Tag> tags() const;
    static constexpr auto fields() {
        constexpr record::Rules added{.since = 7};
        constexpr record::Rules lookups{.max = base::limits::lookup_books_max, .since = 7};
        return list(&Query::shape, &Query::item, &Query::topic, &Query::words, &Query::after, &Query::limit,
                    &Query::minimum_version, field(&Query::ids, lookups), field(&Query::isbns, lookups),
                    field(&Query::sort, added), field(&Query::cursor, added), field(&Query::in_stock, added),
                    field(&Query::unlisted, added), field(&Query::stock_max, added),
                    field(&Query::author, {.since = 10}), field(&Query::sku, shop::sku_rules),
                    field(&Query::waiting, record::optional_since(11)),
                    field(&Query::untracked, record::optional_since(13)),
                    field(&Query::supplier, record::optional_since(14)));
    }
};

/// Time that each tier below a frontend took for one request, including the tiers below it. Empty for a tier
/// that was not called.
struct TierTimes {
    std::optional<base::Duration> order, catalog;
    static constexpr auto fields() { return list(&TierTimes::order, &TierTimes::catalog); }
};

struct QueryAnswer {
    std::uint16_t status = 200; ///< 200, or 404 with a problem+json body
    std::string body;           ///< ready to send
    std::uint64_t version = 0;  ///< commit index that it was read at
    std::vector<Tag> tags;      ///< everything that it depends on
    TierTimes times{};
    std::uint64_t change_number = 0; ///< the version of a single book or page of /v1; else 0
    static constexpr auto fields() {
        return list(&QueryAnswer::status, &QueryAnswer::body, &QueryAnswer::version, &QueryAnswer::tags,
                    &QueryAnswer::times, &QueryAnswer::change_number);
    }
    bool decodable() const { return status == 200 || status == 404; }
};

struct LeaseRequest {
    std::uint32_t frontend = 0;
    std::uint64_t session = 0;
    std::uint64_t known_term = 0; ///< of the current registration; 0: none
    static constexpr auto fields() {
        return list(&LeaseRequest::frontend, field(&LeaseRequest::session, {.fixed = true}),
                    &LeaseRequest::known_term);
    }
};
struct LeaseAnswer {
    std::uint64_t term = 0;
    std::uint64_t fence = 0;
    std::uint64_t duration_us = 0;
    std::uint64_t epoch = 0;
    static constexpr auto fields() {
        return list(&LeaseAnswer::term, &LeaseAnswer::fence, &LeaseAnswer::duration_us, &LeaseAnswer::epoch);
    }
};

/// The leader is about to write these tags.
struct Invalidation {
    std::uint64_t term = 0;
    std::uint64_t index = 0;   ///< of the write
    std::uint64_t session = 0; ///< of the lease; a frontend with another session answers not_ready
    std::vector<Tag> tags;
    /// `tags` has "all". This field makes the message undecodable for a frontend that does not know that tag,
    /// on purpose: such a frontend loses its lease, and with it its cache.
    bool has_all = false;
    static constexpr auto fields() {
        return list(&Invalidation::term, &Invalidation::index, field(&Invalidation::session, {.fixed = true}),
                    &Invalidation::tags, field(&Invalidation::has_all, {.since = 7}));
    }
};
struct InvalidationAnswer {
    std::uint64_t session = 0;
    static constexpr auto fields() { return list(field(&InvalidationAnswer::session, {.fixed = true})); }
};

/// Identifies a frontend's process from its start to its end.
struct FrontendRun {
    std::uint32_t frontend = 0;
    std::uint64_t session = 0;
    static constexpr auto fields() {
        return list(&FrontendRun::frontend, field(&FrontendRun::session, {.fixed = true}));
    }
};

/// Announces a new catalog leader. Frontends register with it at once, and calls that wait for a leader
/// continue.
struct NewLeader {
    std::uint64_t term = 0;
    std::uint32_t slot = 0; ///< in the catalog group
    static constexpr auto fields() { return list(&NewLeader::term, &NewLeader::slot); }
};

struct Purchase {
    std::string key;
    std::vector<shop::Line> lines;
    /// If set, the purchase is refused when its total differs.
    std::optional<std::int64_t> expected_total = {};
    static constexpr auto fields() {
        return list(&Purchase::key, field("lines", &Purchase::lines),
                    field("expected_total", &Purchase::expected_total,
                          {.min = 0, .since = shop::SellAtTotal::feature_level}));
    }
    record::Problem problem() const { return shop::problem_with(lines); }
};
/// The outcome of a purchase. An unknown outcome is an error instead.
struct PurchaseAnswer {
    enum class Result : std::uint8_t {
        bought,
        out_of_stock,
        unknown_item,
        key_reused,
        /// The key was used before; `order` has only its number. The caller reads the order and calls
        /// answer_repeated(). The order server does not read it here: a disk read would delay the whole
        /// batch.
        repeated,
        total_changed,
        /// A book may be under an embargo. The caller must send purchase_command() with the shop's day.
        needs_day,
    };
    friend constexpr auto levels_of(Result) { return std::array{1u, 1u, 1u, 1u, 1u, 5u, 15u}; }
    Result result = Result::bought;
    shop::Order order;                     ///< bought; repeated: the number; total_changed: lines and total
    std::vector<shop::Shortage> shortages; ///< out_of_stock
    std::uint64_t item = 0;                ///< unknown_item
    TierTimes times{};
    static constexpr auto fields() {
        return list(&PurchaseAnswer::result, &PurchaseAnswer::order, &PurchaseAnswer::shortages,
                    &PurchaseAnswer::item, &PurchaseAnswer::times);
    }
};

/// `day`: see shop::Sell.
shop::CatalogCommand purchase_command(const Purchase& purchase, base::WallTime at, shop::ShopDay day = {});
/// Builds the answer. If the purchase succeeded, moves the lines out of `outcome` and the key out of
/// `purchase`.
base::result<PurchaseAnswer> purchase_answer(Purchase& purchase, shop::CatalogOutcome& outcome);

/// A batch. Each purchase has its own outcome.
struct Purchases {
    static constexpr std::size_t count_max = 256;
    /// Of all purchases together: with the longest titles and keys, their outcomes fit in one command.
    static constexpr std::size_t lines_max = 512;

    std::vector<Purchase> purchases;
    static constexpr auto fields() { return list(field(&Purchases::purchases, {.max = count_max})); }
    bool decodable() const;
};
static_assert(Purchases::lines_max >= base::limits::lines_per_order_max);
static_assert(Purchases::lines_max * (base::limits::title_bytes_max + 40) +
                  Purchases::count_max * (base::limits::idempotency_key_bytes_max + 40) <
              base::limits::command_bytes_max);
/// One answer for each purchase, in the same order. A failure is an Errc.
struct PurchaseAnswers {
    std::vector<base::result<PurchaseAnswer>> answers;
    static constexpr auto fields() {
        return list(field(&PurchaseAnswers::answers, {.max = Purchases::count_max}));
    }
};

struct FindOrderRequest {
    std::uint64_t number = 0;
    static constexpr auto fields() { return list(&FindOrderRequest::number); }
};
struct FindOrderAnswer {
    std::optional<shop::Order> order;
    static constexpr auto fields() { return list(&FindOrderAnswer::order); }
};

struct FetchJournal {
    /// The follower asks for the entries with higher numbers. Nothing: a reader asks for the head.
    std::optional<shop::Cursor> after;
    static constexpr auto fields() { return list(&FetchJournal::after); }
};

struct FetchJournalAnswer {
    std::uint64_t level = 0; ///< the feature level of the catalog group
    bool waiting = false;    ///< CatalogState::waits_for_order_number()
    shop::OrderNumber last_order{};
    shop::JournalStatus journal;
    shop::JournalPage page; ///< begins at another cursor than the one asked for if the catalog lacks that
    static constexpr auto fields() {
        using A = FetchJournalAnswer;
        return list(&A::level, &A::waiting, &A::last_order, &A::journal, &A::page);
    }
};

/// An entry for readers. Frontends pass its JSON on, so they need not know the fields of later releases.
struct ShownEntry {
    shop::EntryNumber number{};
    shop::OrderNumber order{};
    std::vector<shop::ItemId> items;
    std::optional<shop::EntryNumber> kept; ///< of shop.restored
    std::string json;
    static constexpr auto fields() {
        using E = ShownEntry;
        return list(&E::number, &E::order, &E::items, &E::kept, &E::json);
    }
};

struct ReadJournal {
    static constexpr std::uint64_t limit_max = 1'000;

    shop::EntryNumber after{};
    std::uint64_t limit = 0;
    shop::ItemId item{};       ///< 0: any
    shop::OrderNumber order{}; ///< 0: any
    /// Waits this long, and at most half the call's time, for any entry after `after`, selected or not.
    std::uint32_t wait_ms = 0;
    static constexpr auto fields() {
        using R = ReadJournal;
        return list(&R::after, &R::limit, &R::item, &R::order, &R::wait_ms);
    }

    /// By `item` and `order`.
    bool selects(const ShownEntry& entry) const;
};

struct ReadJournalAnswer {
    std::vector<ShownEntry> entries; ///< fewer than the limit when they are large
    shop::EntryNumber next{};        ///< all selected entries up to this one are in `entries`
    shop::EntryNumber last{};        ///< of the journal; it may be below `after`
    static constexpr auto fields() {
        return list(&ReadJournalAnswer::entries, &ReadJournalAnswer::next, &ReadJournalAnswer::last);
    }
};

/// The answer to `purchase` after the order server has answered `repeated`, and `found` is the order that it
/// named.
base::result<PurchaseAnswer> answer_repeated(const Purchase& purchase, const PurchaseAnswer& repeated,
                                             const base::result<FindOrderAnswer>& found);

/// Commands and outcomes have shop::encode(), which writes their kind, too.
template <record::Record Message>
    requires(!shop::AlternativeOf<Message, shop::CatalogCommand> &&
             !shop::AlternativeOf<Message, shop::CatalogOutcome> &&
             !shop::AlternativeOf<Message, shop::OrderCommand>)
std::string encode(const Message& message) {
    return record::encode(message);
}

} // namespace bookstore::roles
