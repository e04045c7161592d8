#pragma once
/// \file
/// The frontends' cache of complete responses, and the tags that catalog and frontends use to invalidate it.
///
/// Before the catalog's leader proposes a change, it invalidates the affected tags at every frontend with a
/// lease. Each frontend drops the responses that depend on them, and raises the tags' fences: the lowest log
/// index at which a replacement may be read. So a response read before the change is never cached after it.
/// docs/design/cache.md explains the protocol, tests/model/sharing.pml proves it.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <bookstore/shop/catalog_state.hpp>

namespace bookstore::roles {

/// "item/3": the book with id 3. "topic/ds": the books of a topic. "new": the set of books, and so of topics.
/// A response depends on the tags of all books in it, and on "topic/..." or "new" if a new book could have
/// been in it. For example, the response "there is no item 8" depends on "item/8" and on "new", because a new
/// book gets its id only when the command is applied.
using Tag = std::string;

Tag item_tag(shop::ItemId item);
Tag topic_tag(std::string_view topic);
Tag new_books_tag();
/// "joins/ds", "title/emma", "isbn/978...": the books that get into a topic, or get or lose a title or an
/// ISBN. The parts of a book's page depend on these, and so outlast sales and corrections of the books that
/// they do not show.
Tag joins_topic_tag(std::string_view topic);
Tag title_tag(std::string_view title);
Tag isbn_tag(std::string_view isbn);
/// "all": every response depends on it without naming it. For changes whose books are not known in advance.
Tag all_tag();
/// "settings": the settings, the staff and the owner's pages. No other tag stands for it.
Tag settings_tag();

/// Collects the tags that commands may affect, before they are proposed: those of every item and book in
/// them. `state` may be behind the log. A command for an unknown item therefore affects "new" besides the
/// item's own tag, and so does any change behind an unapplied one that may give a book another topic: "new"
/// raises the fence of every topic.
class AffectedTags {
public:
    /// `state` outlives this object and does not change meanwhile.
    /// `topics_current`: the log has no unapplied command for which places_books() was true.
    explicit AffectedTags(const shop::CatalogState& state, bool topics_current = true)
        : state_(state), topics_current_(topics_current) {}

    void add(const shop::CatalogCommand& command);
    /// A command may add a book, or change where it is found.
    bool places_books() const { return places_books_; }
    /// Returns each tag once. Empty when readers cannot see a difference. Call it last.
    std::vector<Tag> take();

private:
    struct Visitor;
    const shop::CatalogState& state_;
    const bool topics_current_;
    bool places_books_ = false;
    bool changes_settings_ = false;
    std::vector<shop::ItemId> items_;
    std::vector<std::string_view> topics_; ///< of existing books
    std::vector<Tag> others_;
};

struct CacheLimits {
    std::size_t bytes_max = 64u << 20; ///< including the cache's own data structures
    std::size_t entries_max = 100'000;
    std::size_t fences_max = 100'000; ///< tags with their own fence
};

struct CachedResponse {
    int status = 200;
    std::string body;
    std::uint64_t version = 0;            ///< log index at which it was read
    std::vector<Tag> tags;                ///< dependencies
    std::string head{};                   ///< prepared HTTP headers; may be empty
    std::uint64_t change_number = 0;      ///< of the book, if the response is one book; else 0
    std::string gzip_head{}, gzip_body{}; ///< for clients that accept gzip; may be empty
    std::uint64_t parts_hash = 0;         ///< of a page: a hash of the parts that it was rendered from
};

/// A response that another one is made from.
struct CachedPart {
    std::string key, body;
};

struct CacheStats {
    std::uint64_t hits = 0;
    std::uint64_t misses = 0;
    std::uint64_t fills = 0;          ///< responses stored
    std::uint64_t fills_rejected = 0; ///< responses that may be stale, or older than the stored one
    std::uint64_t invalidations = 0;  ///< entries removed by invalidate()
    std::uint64_t evictions = 0;      ///< entries removed to stay within the limits
    std::uint64_t drops = 0;          ///< entries removed by drop() and reset()
    std::size_t entries = 0;          ///< current
    std::size_t bytes = 0;            ///< current
};

/// A segmented LRU cache: entries that had a hit may keep four fifths of it, however many others are stored
/// once and never read, as by a crawler. Does not know about leases: callers check theirs before every
/// find(). Thread: the event loop. find() takes O(1) time, fill() O(tags of the response), invalidate() and
/// drop() O(dependent entries and their tags).
class Cache {
public:
    /// Taken when a miss is sent; fill() needs it to detect changes that were made meanwhile.
    struct Ticket {
        std::uint64_t registration = 0;
        std::uint64_t fence = 0; ///< lowest version at which the response may be read
    };

    explicit Cache(CacheLimits limits);
    ~Cache();

    /// The frontend got a new lease registration: removes all entries and sets the fence of every tag.
    void reset(std::uint64_t fence);

    /// Returns the response stored for `key`, which identifies a request, e.g. "lookup/3". Marks it as most
    /// recently used. Valid until the next call of a non-const function.
    const CachedResponse* find(std::string_view key);

    /// Adds an alias for a stored key, such as a request's raw target, so that repeated requests need no
    /// parsing. An alias always stands for the same key. An entry keeps its latest `aliases_max` aliases;
    /// longer ones than `alias_bytes_max` are ignored. May evict entries, including this one.
    void add_alias(std::string_view key, std::string_view alias);
    static constexpr std::size_t aliases_max = 4;
    static constexpr std::size_t alias_bytes_max = 512;

    /// Like find(), by alias. Does not count misses: the caller then tries find().
    const CachedResponse* find_alias(std::string_view alias);

    /// For a miss. `tags` are the dependencies known before the response is; its fence is their highest one.
    /// With "new" among them the response may contain any book, and the fence is the highest of all tags.
    Ticket ticket(const std::vector<Tag>& tags) const;

    /// Stores a response and returns true, unless it may be stale: after a reset(), or when its version is
    /// below the ticket's fence or the fence of one of its tags. Also ignores responses that are older than
    /// the stored one or larger than an eighth of bytes_max. Evicts the least recently used entries.
    bool fill(std::string_view key, const Ticket& ticket, CachedResponse response);
    /// Stores a response that was made from `parts`, if each of them is stored now with the same body. Adds
    /// their tags to those of the response, so that it is removed with the first of them.
    bool fill_from(std::string_view key, const std::vector<CachedPart>& parts, CachedResponse response);
    /// Like find(), but counts neither as a hit or miss nor as a use.
    const CachedResponse* peek(std::string_view key) const;

    /// A change to `tag` is about to be proposed at log index `index`: removes dependent entries and raises
    /// the tag's fence. "new" raises the fences of all tags, since a new book can appear in any response.
    void invalidate(std::string_view tag, std::uint64_t index);
    /// Removes dependent entries; fences stay.
    void drop(std::string_view tag);

    const CacheStats& stats() const;

private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

} // namespace bookstore::roles
