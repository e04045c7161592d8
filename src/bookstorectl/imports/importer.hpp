#pragma once
/// \file
/// Sends the rows of a file to the shop in batches. Loop thread only.
#include <deque>
#include <set>
#include <span>

#include <boost/unordered/unordered_flat_map.hpp>

#include <bookstore/protocol/imports.hpp>

#include "bookstorectl/books/books.hpp"
#include "bookstorectl/imports/import_report.hpp"
#include "bookstorectl/imports/row_spool.hpp"

namespace bookstore::ctl {

/// Rows to read between two checks for a signal. They take a few milliseconds.
inline constexpr std::uint64_t rows_between_signals = 250;

/// Whether the options let a catalogue file change the books that the shop already has.
bool takes_values(const Options& options);
/// Whether --confirm names the question.
bool confirms(const Options& options, std::string_view question);
Progress progress_of(Context& context);

/// Previews all rows of a file, and then sends those that change something, each with the book that the
/// preview has found. Only one batch is under way, so new books get their ids in the order of the file.
/// References outlive it.
class Importer {
public:
    /// Throws UsageError.
    Importer(Context& context, ImportReport& report);

    // preview() and save() count refused rows and go on. They throw CommandFailed and
    // CatalogFileError for problems that every row would have.

    /// Before the preview: leaves out each row with BookRow::if_known whose book the shop does not have.
    boost::asio::awaitable<void> leave_out_unknown(const RowSpool& rows);

    /// Previews all rows. ImportBooks describes `defaults` (here as JSON) and `counted`.
    boost::asio::awaitable<void> preview(const RowSpool& rows, std::string defaults, bool counted);

    /// True if rows of different batches have found the same book. The preview then has to be repeated with a
    /// new report. It sends these rows together, so that the shop decides between them.
    bool forget_contested_preview();
    bool corrects() const { return replaced_.id != shop::EntryNumber{}; }

    /// After the preview of a corrected note, which has found its books: plans one row for each book whose
    /// copies differ from the booked ones or have a purchase price, and previews those. It needs a new
    /// report.
    boost::asio::awaitable<void> preview_differences();

    /// Fetches the earlier imports, to detect a reused key or a repeated delivery. Call it after the preview.
    boost::asio::awaitable<void> read_earlier();

    /// Warns if an earlier delivery has booked the same copies of the same books.
    void warn_of_same_delivery() const;

    /// Warns if the last delivery was undone but has sold or shipped copies, which this one may book again.
    void warn_of_undone_delivery() const;

    /// Saves the rows that the preview has planned.
    boost::asio::awaitable<void> save(const RowSpool& rows);

    /// Returns advice for after a failed save(). `is_open`: the outcome of the last batch is unknown.
    std::string remedy(bool is_open) const;

    /// Completes ImportReport::booked.
    boost::asio::awaitable<void> read_booked();

private:
    static constexpr std::size_t match_bytes_max = 40,
                                 closing_bytes_max =
                                     100 + 11 * shop::ImportBooks::checksums_max; ///< in a request
    static constexpr std::size_t sharing_rows_max = 1'000; ///< further repeats are refused

    struct Waiting {
        shop::BookRow row;
        std::string json;
        std::optional<ItemId> match;
        std::int64_t booked = 0; ///< see shop::ChosenMatch
    };
    /// A row that changes something.
    struct Planned {
        std::uint64_t number = 0;
        ItemId item{};
    };

    bool is_dry() const { return report_.kind != ImportReport::Kind::import; }

    /// Finds out which books of `batch` the shop has, by previewing the rows as a price list.
    boost::asio::awaitable<void> look_up(std::vector<shop::BookRow> batch);
    boost::asio::awaitable<void> send_differences();
    boost::asio::awaitable<void> run(const RowSpool& rows);
    std::optional<Waiting> select_valid(shop::BookRow row);
    std::optional<Waiting> select_planned(shop::BookRow row);
    Waiting waiting_for(shop::BookRow row) const;
    boost::asio::awaitable<void> take(Waiting one);
    boost::asio::awaitable<void> flush();
    http::ClientRequest request_for(std::span<const Waiting> batch);

    /// Returns nothing when a dry run has to go on without the shop.
    boost::asio::awaitable<std::optional<http::Response>> post(std::span<const Waiting> batch);
    boost::asio::awaitable<void> send(std::span<const Waiting> batch);

    /// Notes the rows that share a book. True if the first of them was in another batch.
    bool repeats_other_batch(const shop::BookRow& row, const shop::ImportResult& result);
    boost::asio::awaitable<void> count(const Waiting& one, shop::ImportResult result);

    Context& context_;
    ImportReport& report_;
    std::uint64_t skip_;
    std::size_t batch_books_;
    std::map<std::uint64_t, std::optional<ItemId>> chosen_;
    std::set<std::uint64_t> unknown_lines_; ///< see leave_out_unknown()
    std::string purpose_members_;
    bool quantities_;
    std::string key_;     ///< of a delivery or a count; a correction can be repeated without one
    bool needs_shop_;     ///< a dry run cannot go on without its preview
    std::string opening_; ///< of each request's body, up to its first book
    std::vector<Waiting> batch_;
    std::size_t batch_bytes_ = 0;
    /// For each known book, the numbers of its first row and of the answer about that row.
    boost::unordered_flat_map<std::uint64_t, std::pair<std::uint64_t, std::uint64_t>> first_rows_;
    std::map<std::uint64_t, ItemId> sharing_rows_; ///< the book of each row that shares one, by row number
    std::uint64_t answers_ = 0;
    std::uint64_t first_saved_ = 0;        ///< the number of the row whose batch has key_ itself
    std::vector<std::uint32_t> checksums_; ///< ImportBooks::checksums
    std::deque<Planned> plan_;
    std::vector<shop::ImportRecord> earlier_;
    BookedDelivery replaced_;
    std::vector<Waiting> corrected_; ///< the rows of a corrected note, and then its differences
    bool has_differences_ = false;
    bool counted_ = false, saving_ = false;
    bool has_split_group_ = false, groups_rows_ = false;
};

} // namespace bookstore::ctl
