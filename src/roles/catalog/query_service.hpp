#pragma once
/// \file
/// Reads of the catalogue at one replica.
#include <string>
#include <string_view>

#include <boost/asio/awaitable.hpp>

#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/http/message.hpp>
#include <bookstore/platform/http/request_scheduler.hpp>
#include <bookstore/protocol/settings.hpp>

#include "roles/catalog/search/book_index.hpp"
#include "roles/group/group_member.hpp"

namespace bookstore::roles::catalog {

/// The answer to `query` from `state`, read at `version`. Refused: invalid_argument for values that frontends
/// reject, not_ready before the shop is open and for a page whose index is being built, too_large for a topic
/// with more books than one message holds (clients can read them page by page). `description` is that of the
/// book in a query for Shape::book.
base::result<QueryAnswer> answer_query(const Query& query, const shop::CatalogState& state,
                                       const BookIndex& index, std::uint64_t version,
                                       std::string_view description = {});

FoundPages find_pages(const ReadPages& wanted, const shop::CatalogState& state);
UsedImages find_used_images(const FindUsedImages& wanted, const shop::CatalogState& state);

/// Executes queries in slices of the loop's time, because a search may take milliseconds: overloaded when too
/// many wait. Queries for a single book do not wait for searches. Thread: the loop. References outlive this.
class QueryService {
public:
    QueryService(const NodeContext& context, CatalogReplica& replica, BookIndex& index);

    /// From now on builds the missing parts of the index, in steps, whenever the replica serves.
    void start() { build_index(); }
    /// The index needs further steps.
    bool is_indexing() const { return indexing_; }

    /// Answers method::query. Waits a little for query.minimum_version. not_ready when this replica has not
    /// reached it, or does not serve.
    boost::asio::awaitable<base::result<QueryAnswer>> answer(Query query, base::TimePoint deadline);
    /// Linearizable: asks the leader for its version first.
    boost::asio::awaitable<base::result<QueryAnswer>> answer_latest(Query query, base::TimePoint deadline);

private:
    void build_index();
    boost::asio::awaitable<base::result<QueryAnswer>> answer_in_turn(const Query& query,
                                                                     base::TimePoint deadline);
    base::result<QueryAnswer> answer_now(const Query& query, std::string_view description = {}) const;

    base::Scheduler& scheduler_;
    CatalogReplica& replica_;
    BookIndex& index_;
    bool indexing_ = false;
    std::unique_ptr<base::Timer> index_timer_;
    http::RequestScheduler turns_;
};

struct ResyncPage {
    shop::ItemId after{};
    std::optional<std::size_t> limit;
    bool counts = false; ///< return only numbers of copies, so that all books fit in one answer
    void read(http::Parameters& given);
};

/// GET /resync: books with the copies sold of each, so that replicas can be compared. Pages have a limit of
/// resync_page_max. Without a limit, all books of a catalogue of at most resync_books_max, else 422.
/// Bookstore-Digest is recomputed from the rows; a larger state has none. With `counts`: up to
/// resync_counts_max books, with Bookstore-Last-Order and no digest.
http::Response resync_response(const ResyncPage& page, const shop::CatalogState& state);
inline constexpr std::size_t resync_page_max = 2'000;
inline constexpr std::size_t resync_books_max = 25'000;       ///< about 4 MB; 15 MB with the longest titles
inline constexpr std::size_t resync_counts_max = 150'000;     ///< replaces resync_books_max with `counts`
inline constexpr std::size_t resync_digest_rows_max = 50'000; ///< books and sales

} // namespace bookstore::roles::catalog
