#pragma once
/// \file
/// POST /v1/book-files: reads an uploaded file with the readers of `bookstorectl import` and answers with its
/// books. It changes nothing.
#include <atomic>
#include <cstddef>
#include <list>
#include <memory>
#include <optional>
#include <string_view>

#include <bookstore/platform/base/scheduler.hpp>
#include <bookstore/platform/base/worker.hpp>
#include <bookstore/platform/http/handler.hpp>
#include <bookstore/platform/http/parameters.hpp>
#include <bookstore/shop/files/catalog_file.hpp>

namespace bookstore::roles::frontend {

struct BookFileLimits {
    std::size_t rows_max = 200'000;           ///< 413 beyond
    std::size_t answer_bytes_max = 64u << 20; ///< 413 beyond
    std::size_t problems_max = 1'000;         ///< further ones are only counted
    std::size_t files_max = 2;                ///< one is read, the others wait; 503 beyond
    base::Duration time = base::seconds(60);  ///< from the end of the upload; 503 beyond
};

/// The options in the request's query.
struct BookFileOptions : shop::CatalogFileOptions {
    void read(http::Parameters& given);
};

/// The answer for `file`. Any thread. Ends early, with 503, when `cancelled` is set.
http::Response read_book_file(std::string_view file, const shop::CatalogFileOptions& options,
                              const BookFileLimits& limits, const std::atomic<bool>& cancelled);

/// Thread: the loop. Reads files on a thread of its own, which starts with the first upload.
class BookFileHandler {
public:
    /// `scheduler` outlives this, and this its loop's handlers.
    BookFileHandler(base::Scheduler& scheduler, std::string currency, BookFileLimits limits = {});
    ~BookFileHandler();
    BookFileHandler(const BookFileHandler&) = delete;
    BookFileHandler& operator=(const BookFileHandler&) = delete;

    /// Adds the currency and the day to `options`.
    void answer(http::Request& request, http::Responder responder, BookFileOptions options = {});
    /// Answers pending and later requests with 503.
    void stop();

private:
    struct Upload {
        std::optional<http::Responder> responder; ///< empty once answered
        std::unique_ptr<base::Timer> timer;
        // The thread uses the following until its job ends.
        std::string file;
        shop::CatalogFileOptions options;
        std::atomic<bool> cancelled = false;
        http::Response response;
    };

    static void finish(Upload& upload, http::Response response);

    base::Scheduler& scheduler_;
    std::string currency_;
    BookFileLimits limits_;
    bool stopped_ = false;
    std::list<Upload> uploads_;            ///< in the order of their jobs
    std::unique_ptr<base::Worker> worker_; ///< destroyed first: its jobs use `uploads_`
};

} // namespace bookstore::roles::frontend
