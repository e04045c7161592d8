#pragma once

/// \file
/// Reads what one page or sitemap shows, through the cache, and notes each answer.

#include "roles/frontend/pages/page_view.hpp"
#include "roles/frontend/read_handler.hpp"

namespace bookstore::roles::frontend {

/// For one request. Thread: the loop. References, also those passed to its coroutines, outlive this.
class PageReader {
public:
    PageReader(ReadHandler& reads, base::Scheduler& clock, base::TimePoint deadline)
        : reads_(reads), clock_(clock), deadline_(deadline) {}

    boost::asio::awaitable<void> read_page(const PageAddress& address, const shop::Settings& settings);
    /// Reads the owner's pages, the topics, and the ids of this part.
    boost::asio::awaitable<void> read_sitemap(std::uint64_t part);

    const PageContents& contents() const { return contents_; }
    const std::vector<CachedPart>& parts() const { return parts_; }
    /// No read has failed.
    bool is_complete() const { return is_complete_; }

private:
    /// The main answer decides the status. The page is shown without any other that fails.
    enum class Part : bool { main, other };
    /// Returns the JSON of the answer, which is empty unless its status is 200.
    boost::asio::awaitable<std::string> read_json(Query query, Part part);
    template <typename Answer>
    boost::asio::awaitable<void> read(Query query, Answer& into, Part part = Part::other) {
        const std::string text = co_await read_json(std::move(query), part);
        if (!text.empty()) into = record::own_json<Answer>(text);
    }
    boost::asio::awaitable<void> read_book(std::uint64_t item);
    boost::asio::awaitable<void> read_list(const PageAddress& address);
    boost::asio::awaitable<void> read_home(const shop::Settings& settings);

    ReadHandler& reads_;
    base::Scheduler& clock_;
    base::TimePoint deadline_;
    PageContents contents_;
    std::vector<CachedPart> parts_;
    bool is_complete_ = true;
};

} // namespace bookstore::roles::frontend
