#include <bookstore/protocol/cache.hpp>

#include <algorithm>
#include <array>
#include <functional>
#include <iterator>
#include <list>
#include <unordered_map>
#include <utility>

#include <boost/intrusive/list.hpp>

#include <bookstore/platform/base/hash.hpp>
#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/base/mutant.hpp>
#include <bookstore/platform/base/text.hpp>

namespace bookstore::roles {
namespace {

namespace intrusive = boost::intrusive;

template <typename T>
using StringMap = std::unordered_map<std::string, T, base::TableHash, std::equal_to<>>;
/// The keys point into the entries.
template <typename T>
using StringViewMap = std::unordered_map<std::string_view, T, base::TableHash>;

template <typename T>
void remove_duplicates(std::vector<T>& values) {
    std::ranges::sort(values);
    const auto duplicates = std::ranges::unique(values);
    values.erase(duplicates.begin(), duplicates.end());
}

/// The lowest version at which a response may be read, for every tag.
class Fences {
public:
    explicit Fences(std::size_t tags_max) : tags_max_(tags_max) {}

    /// May lower fences: an index that was announced and never proposed does not count under the next leader.
    void reset(std::uint64_t fence) {
        own_.clear();
        base_ = highest_ = fence;
    }

    void raise(std::string_view tag, std::uint64_t index) {
        if (index <= base_) return;
        highest_ = std::max(highest_, index);
        const auto found = own_.find(tag);
        if (found != own_.end())
            found->second = std::max(found->second, index);
        else if (own_.size() < tags_max_)
            own_.emplace(tag, index);
        else // Too high a fence is safe: it rejects some valid responses, and the log soon reaches it.
            raise_all(highest_);
    }

    void raise_all(std::uint64_t index) {
        base_ = std::max(base_, index);
        highest_ = std::max(highest_, base_);
        if (base_ == highest_) own_.clear();
    }

    std::uint64_t highest() const { return highest_; }
    std::uint64_t highest(const std::vector<Tag>& tags) const {
        std::uint64_t fence = base_;
        for (const Tag& tag : tags) {
            const auto found = own_.find(tag);
            if (found != own_.end()) fence = std::max(fence, found->second);
        }
        return fence;
    }

private:
    std::size_t tags_max_;
    std::uint64_t base_ = 0;    ///< of tags that are not in own_
    std::uint64_t highest_ = 0; ///< of all tags
    StringMap<std::uint64_t> own_;
};

struct Entry;
struct DependentList;

/// One tag of one entry. Leaves the tag's list when destroyed.
struct Dependency : intrusive::list_base_hook<intrusive::link_mode<intrusive::auto_unlink>> {
    Entry* entry = nullptr;
    std::pair<const Tag, DependentList>* tag = nullptr; ///< in Impl::by_tag
};

struct DependentList : intrusive::list<Dependency, intrusive::constant_time_size<false>> {};

struct Entry {
    std::string key;
    CachedResponse response;
    std::size_t bytes = 0;
    std::vector<Dependency> dependencies; ///< never grows: the lists point into it
    std::list<std::string> aliases;       ///< oldest first
    bool had_hit = false;
};

// Memory that the containers need for each entry, tag and alias, measured with glibc.
constexpr std::size_t entry_overhead_bytes = 352;
constexpr std::size_t tag_overhead_bytes = 176;
constexpr std::size_t alias_overhead_bytes = 96;

std::size_t bytes_of(std::string_view key, const CachedResponse& response) {
    std::size_t bytes = entry_overhead_bytes + key.size() + response.body.size() + response.head.size() +
                        response.gzip_body.size() + response.gzip_head.size();
    for (const Tag& tag : response.tags)
        bytes += tag_overhead_bytes + tag.size();
    return bytes;
}

/// `bookstorectl demo` shows the cache from these lines.
void trace_cache(std::string_view message, std::string_view key) {
    constexpr auto level = base::log::Level::trace;
    if (base::log::enabled(level)) base::log::write(level, message, {{"key", key}});
}

} // namespace

struct Cache::Impl {
    using Entries = std::list<Entry>; ///< most recently used first

    explicit Impl(CacheLimits l) : limits(l), fences(l.fences_max) {}

    bool is_stale(const Ticket& ticket, const CachedResponse& response) const;
    bool store(std::string_view key, CachedResponse response);
    void insert(std::string_view key, CachedResponse response, std::size_t bytes);
    void erase(const Entry& entry);
    void erase_all();
    std::size_t erase_dependents(std::string_view tag);
    void resize(Entry& entry, std::size_t bytes);
    void drop_oldest_alias(Entry& entry);
    void evict_to(std::size_t entries_max, std::size_t bytes_max);
    const CachedResponse* hit(Entries::iterator entry);

    CacheLimits limits;
    Fences fences;
    std::uint64_t registration = 0; ///< number of resets
    StringMap<DependentList> by_tag;
    Entries unread, popular; ///< without and with a hit
    std::size_t popular_bytes = 0;
    StringViewMap<Entries::iterator> by_key;
    StringViewMap<Entries::iterator> by_alias;
    CacheStats stats;
};

Cache::Cache(CacheLimits limits) : impl_(std::make_unique<Impl>(limits)) {}
Cache::~Cache() = default;

void Cache::reset(std::uint64_t fence) {
    Impl& cache = *impl_;
    ++cache.registration;
    cache.stats.drops += cache.stats.entries;
    cache.erase_all();
    cache.fences.reset(fence);
}

void Cache::Impl::erase_all() {
    trace_cache("cache emptied", "all");
    by_key.clear();
    by_alias.clear();
    unread.clear();
    popular.clear();
    popular_bytes = 0;
    by_tag.clear();
    stats.entries = 0;
    stats.bytes = 0;
}

const CachedResponse* Cache::find(std::string_view key) {
    const auto found = impl_->by_key.find(key);
    if (found != impl_->by_key.end()) return impl_->hit(found->second);
    ++impl_->stats.misses;
    return nullptr;
}

const CachedResponse* Cache::find_alias(std::string_view alias) {
    const auto found = impl_->by_alias.find(alias);
    return found == impl_->by_alias.end() ? nullptr : impl_->hit(found->second);
}

const CachedResponse* Cache::Impl::hit(Entries::iterator entry) {
    ++stats.hits;
    popular.splice(popular.begin(), entry->had_hit ? popular : unread, entry);
    if (!std::exchange(entry->had_hit, true)) popular_bytes += entry->bytes;
    return &entry->response;
}

const CachedResponse* Cache::peek(std::string_view key) const {
    const auto found = impl_->by_key.find(key);
    return found == impl_->by_key.end() ? nullptr : &found->second->response;
}

void Cache::Impl::resize(Entry& entry, std::size_t bytes) {
    stats.bytes = stats.bytes - entry.bytes + bytes;
    if (entry.had_hit) popular_bytes = popular_bytes - entry.bytes + bytes;
    entry.bytes = bytes;
}

void Cache::add_alias(std::string_view key, std::string_view alias) {
    Impl& cache = *impl_;
    const auto found = cache.by_key.find(key);
    if (found == cache.by_key.end() || alias.size() > alias_bytes_max || cache.by_alias.contains(alias))
        return;
    Entry& entry = *found->second;
    if (entry.aliases.size() == aliases_max) cache.drop_oldest_alias(entry);
    cache.by_alias.emplace(entry.aliases.emplace_back(alias), found->second);
    cache.resize(entry, entry.bytes + alias_overhead_bytes + alias.size());
    cache.evict_to(cache.limits.entries_max, cache.limits.bytes_max);
}

void Cache::Impl::drop_oldest_alias(Entry& entry) {
    const std::string& oldest = entry.aliases.front();
    const std::size_t bytes = alias_overhead_bytes + oldest.size();
    by_alias.erase(oldest);
    entry.aliases.pop_front();
    resize(entry, entry.bytes - bytes);
}

Cache::Ticket Cache::ticket(const std::vector<Tag>& tags) const {
    const Fences& fences = impl_->fences;
    const bool any_book = std::ranges::find(tags, new_books_tag()) != tags.end();
    return {impl_->registration, any_book ? fences.highest() : fences.highest(tags)};
}

bool Cache::fill(std::string_view key, const Ticket& ticket, CachedResponse response) {
    Impl& cache = *impl_;
    const auto stored = cache.by_key.find(key);
    const bool stored_is_newer =
        stored != cache.by_key.end() && stored->second->response.version > response.version;
    if (stored_is_newer || cache.is_stale(ticket, response)) {
        ++cache.stats.fills_rejected;
        return false;
    }
    return cache.store(key, std::move(response));
}

bool Cache::fill_from(std::string_view key, const std::vector<CachedPart>& parts, CachedResponse response) {
    for (const CachedPart& part : parts) {
        const CachedResponse* stored = peek(part.key);
        if (stored == nullptr || stored->body != part.body) {
            if (MUTANT("keeps-outdated-parts")) continue;
            return false;
        }
        response.version = std::max(response.version, stored->version);
        response.tags.insert(response.tags.end(), stored->tags.begin(), stored->tags.end());
    }
    return impl_->store(key, std::move(response));
}

bool Cache::Impl::store(std::string_view key, CachedResponse response) {
    if (const auto stored = by_key.find(key); stored != by_key.end()) erase(*stored->second);
    remove_duplicates(response.tags);
    const std::size_t bytes = bytes_of(key, response);
    if (bytes > limits.bytes_max / 8 || limits.entries_max == 0) return false;
    evict_to(limits.entries_max - 1, limits.bytes_max - bytes);
    insert(key, std::move(response), bytes);
    ++stats.fills;
    return true;
}

bool Cache::Impl::is_stale(const Ticket& ticket, const CachedResponse& response) const {
    if (ticket.registration != registration) return true;
    if (MUTANT("fills-despite-fence")) return false;
    // The ticket has the fences of the tags known before the request. Check those of the response's own tags,
    // too; they may also have risen meanwhile.
    return response.version < std::max(ticket.fence, fences.highest(response.tags));
}

void Cache::Impl::insert(std::string_view key, CachedResponse response, std::size_t bytes) {
    trace_cache("cache stored", key);
    unread.push_front({std::string(key), std::move(response), bytes, {}, {}});
    Entry& entry = unread.front();
    by_key.emplace(entry.key, unread.begin());
    entry.dependencies = std::vector<Dependency>(entry.response.tags.size());
    for (std::size_t i = 0; i < entry.dependencies.size(); ++i) {
        Dependency& dependency = entry.dependencies[i];
        dependency.entry = &entry;
        dependency.tag = &*by_tag.try_emplace(entry.response.tags[i]).first;
        dependency.tag->second.push_back(dependency);
    }
    stats.bytes += bytes;
    ++stats.entries;
}

void Cache::Impl::erase(const Entry& entry) {
    trace_cache("cache removed", entry.key);
    const auto found = by_key.find(entry.key);
    const auto erased = found->second;
    by_key.erase(found);
    for (const std::string& alias : erased->aliases)
        by_alias.erase(alias);
    for (Dependency& dependency : erased->dependencies) {
        dependency.unlink();
        if (dependency.tag->second.empty()) by_tag.erase(by_tag.find(dependency.tag->first));
    }
    resize(*erased, 0);
    (erased->had_hit ? popular : unread).erase(erased);
    --stats.entries;
}

void Cache::Impl::evict_to(std::size_t entries_max, std::size_t bytes_max) {
    while (stats.entries > entries_max || stats.bytes > bytes_max) {
        const bool exceeds_share =
            popular.size() * 5 > limits.entries_max * 4 || popular_bytes > limits.bytes_max / 5 * 4;
        erase((exceeds_share || unread.empty() ? popular : unread).back());
        ++stats.evictions;
    }
}

void Cache::invalidate(std::string_view tag, std::uint64_t index) {
    impl_->stats.invalidations += impl_->erase_dependents(tag);
    if (tag == new_books_tag() || tag == all_tag())
        impl_->fences.raise_all(index);
    else
        impl_->fences.raise(tag, index);
}

void Cache::drop(std::string_view tag) {
    impl_->stats.drops += impl_->erase_dependents(tag);
}

std::size_t Cache::Impl::erase_dependents(std::string_view tag) {
    std::size_t erased = 0;
    if (tag == all_tag()) {
        erased = stats.entries;
        erase_all();
    }
    // Erasing the last dependent entry erases the tag.
    for (auto found = by_tag.find(tag); found != by_tag.end(); found = by_tag.find(tag)) {
        erase(*found->second.front().entry);
        ++erased;
    }
    return erased;
}

const CacheStats& Cache::stats() const {
    return impl_->stats;
}

// ---- Tags ----

Tag item_tag(shop::ItemId item) {
    return "item/" + std::to_string(number(item));
}

Tag topic_tag(std::string_view topic) {
    return "topic/" + std::string(topic);
}

Tag new_books_tag() {
    return "new";
}

Tag joins_topic_tag(std::string_view topic) {
    return "joins/" + std::string(topic);
}

Tag title_tag(std::string_view title) {
    return "title/" + base::lower_ascii(title);
}

Tag isbn_tag(std::string_view isbn) {
    return "isbn/" + std::string(isbn);
}

Tag all_tag() {
    return "all";
}

Tag settings_tag() {
    return "settings";
}

/// These decide which lists, searches and look-ups find a book.
constexpr std::array placing_members{"title",     "topic", "listed",    "isbn",         "variant",  "authors",
                                     "publisher", "sku",   "condition", "counter_only", "untracked"};

struct AffectedTags::Visitor {
    AffectedTags& tags;
    bool is_first_catalogue;

    void operator()(const std::same_as<shop::Book> auto& book) const {
        place(book, true);
        if (number(book.id) != 0) (*this)(book.id);
    }

    void operator()(shop::ItemId item) const {
        tags.items_.push_back(item);
        if (const shop::StoredBook* book = tags.state_.find(item))
            tags.topics_.push_back(book->topic);
        else
            tags.others_.push_back(new_books_tag());
    }

    void operator()(const std::same_as<shop::EditBook> auto& edit) const {
        (*this)(edit.item);
        const auto places = [&](std::string_view member) { return edit.patch.has(member); };
        if (std::ranges::none_of(placing_members, places) || MUTANT("keeps-corrected-lists")) return;
        if (is_behind()) return affect_all();
        const shop::StoredBook* stored = tags.state_.find(edit.item);
        if (stored == nullptr) return; // it will be refused
        shop::Book book = stored->book();
        place(book, false);
        edit.patch.apply_to(book);
        place(book, book.listed && (stored->unlisted || book.topic != stored->topic));
    }

    void operator()(const std::same_as<shop::ImportBooks> auto& /*import*/) const { affect_all(); }
    void operator()(const std::same_as<shop::UndoImport> auto& /*undo*/) const { affect_all(); }

    void operator()(const std::same_as<shop::StockChange> auto& change) const {
        if (change.isbn.empty() && change.sku.empty()) return (*this)(change.item);
        if (MUTANT("ignores-isbn-in-tags")) return;
        auto books = tags.state_.with_isbn(change.isbn);
        if (const shop::StoredBook* book = tags.state_.with_sku(change.sku)) books.push_back(book);
        // An unapplied command may give the ISBN or the SKU to another book.
        if (is_behind()) tags.others_.push_back(all_tag());
        for (const shop::StoredBook* book : books)
            (*this)(book->id);
    }

    void operator()(const std::same_as<shop::Settings> auto& /*settings*/) const {
        if (!MUTANT("keeps-old-settings")) tags.changes_settings_ = true;
    }

    void operator()(const std::same_as<shop::ChangeStaff> auto& change) const {
        if (change.action != shop::ChangeStaff::Action::remove || !MUTANT("keeps-old-staff"))
            tags.changes_settings_ = true;
    }

    void operator()(const std::same_as<shop::StaffEntry> auto& /*taken_over*/) const {
        tags.changes_settings_ = true;
    }

    void operator()(const std::same_as<shop::ChangePage> auto& /*change*/) const {
        if (!MUTANT("keeps-old-pages")) tags.changes_settings_ = true;
    }

    void operator()(const std::same_as<shop::PageEntry> auto& /*taken_over*/) const {
        tags.changes_settings_ = true;
    }

    /// An earlier command, which the state does not have yet, may add or move a book.
    bool is_behind() const { return !tags.topics_current_ || tags.places_books_; }

    /// Affects the answers that may find `book`. take() adds "new" for lists and searches.
    void place(const shop::Book& book, bool joins_topic) const {
        tags.places_books_ = true;
        tags.others_.push_back(topic_tag(book.topic));
        if (is_first_catalogue) return; // no answer is older than it
        if (joins_topic) tags.others_.push_back(joins_topic_tag(book.topic));
        tags.others_.push_back(title_tag(book.title));
        if (!book.isbn.empty()) tags.others_.push_back(isbn_tag(book.isbn));
    }

    void affect_all() const {
        tags.places_books_ = true;
        tags.others_.push_back(all_tag());
    }
};

void AffectedTags::add(const shop::CatalogCommand& command) {
    if (state_.open() && std::holds_alternative<shop::LoadCatalog>(command)) return; // it is ignored
    if (std::holds_alternative<shop::RenumberChanges>(command)) { // any cached answer may be outdated
        changes_settings_ = true;
        others_.push_back(all_tag());
    }
    if (std::holds_alternative<shop::ResumeJournal>(command)) changes_settings_ = true; // the staff returns
    if (const auto* reserve = std::get_if<shop::Reserve>(&command))
        if (const auto& checkout = reserve->checkout;
            checkout && checkout->customer == 0 && !checkout->anonymous)
            return; // it only asks
    const Visitor visitor{*this, std::holds_alternative<shop::LoadCatalog>(command)};
    std::visit([&](const auto& specific) { record::walk(specific, visitor); }, command);
}

std::vector<Tag> AffectedTags::take() {
    if (std::ranges::find(others_, all_tag()) != others_.end())
        return changes_settings_ ? std::vector{all_tag(), settings_tag()} : std::vector{all_tag()};
    if (changes_settings_) others_.push_back(settings_tag());
    if (places_books_ || (!topics_current_ && !items_.empty())) others_.push_back(new_books_tag());
    // A batch sells many books of few topics: remove duplicates before building strings.
    remove_duplicates(items_);
    remove_duplicates(topics_);
    for (const std::string_view topic : topics_)
        others_.push_back(topic_tag(topic));
    remove_duplicates(others_);
    std::vector<Tag> tags;
    tags.reserve(items_.size() + others_.size());
    for (const shop::ItemId item : items_)
        tags.push_back(item_tag(item));
    std::ranges::move(others_, std::back_inserter(tags));
    return tags;
}

} // namespace bookstore::roles
