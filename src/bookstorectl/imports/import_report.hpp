#pragma once
/// \file
/// The outcome of an import or of its preview, as text and as JSON. No I/O. Only `booked`, `costs`
/// and `put_aside` grow with the rows.
#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <boost/json/object.hpp>

#include <bookstore/shop/files/catalog_file.hpp>
#include <bookstore/shop/outcomes.hpp>

#include "bookstorectl/output.hpp"

namespace bookstore::ctl {

/// For a question about columns: a line for each column that could be meant, with its first values and the
/// option that takes it. Else empty. `chosen` is the present --columns.
std::string show_choices(const shop::CatalogFileError& error, shop::Purpose purpose,
                         const std::map<std::string, std::string>& chosen);

/// Books that have other values in the shop than in the file.
struct ChangedBooks {
    std::uint64_t count = 0;
    std::map<std::string, std::uint64_t> members; ///< the number of books for each

    void add(const std::vector<std::string>& changed);
};

/// One of them.
struct BookDifference {
    std::uint64_t line = 0;
    shop::Book in_shop, in_file;
    std::vector<std::string> members;
    bool taken = false; ///< the import would take the file's values
};

/// The purchase cost of a delivery, summed over its rows.
struct DeliveryCosts {
    double sum = 0; ///< in the currency's smallest unit
    /// Covers the rows that give a discount off the shop's own price. Multiply each value by that book's
    /// price to get the cost.
    std::map<shop::ItemId, double> of_own_price;
    /// These count copies. `priced` includes `discounted`.
    std::uint64_t priced = 0, unpriced = 0, discounted = 0;

    void add(const shop::BookRow& row, shop::ItemId item);
};

struct ImportReport {
    static constexpr std::size_t problems_max = 1'000, books_max = 5, differences_max = 10;

    enum class Kind {
        import,
        preview, ///< the shop has said what an import would do
        check,   ///< only the file was read, so each book counts as new
    };
    Kind kind = Kind::import;
    shop::Purpose purpose = shop::Purpose::catalogue;
    int decimals = 2;
    std::vector<std::string> notes, ignored_columns;
    std::vector<shop::FileColumn> columns;
    std::vector<shop::RowRemark> remarks;

    std::uint64_t valid = 0; ///< rows in which the reader has found no problem
    std::uint64_t added = 0, same = 0, refused = 0;
    std::uint64_t repeated = 0;     ///< refused rows about the book of an earlier row
    std::uint64_t unknown = 0;      ///< books of a price list that the shop does not have
    std::uint64_t copies = 0;       ///< of a delivery or a count
    std::vector<shop::Book> booked; ///< its books, with their stock afterwards
    DeliveryCosts costs;
    std::uint64_t doubted_prices = 0; ///< rows that need --confirm=purchase-price
    std::vector<shop::PutAside> put_aside, taken;
    std::optional<std::string> corrections; ///< of a corrected delivery: a line for each book
    ChangedBooks updated, kept;
    std::uint64_t answered = 0; ///< all rows up to this one have an outcome
    std::uint64_t first_refused = std::numeric_limits<std::uint64_t>::max();

    std::vector<shop::RowProblem> problems; ///< the first ones
    std::uint64_t problems_not_shown = 0;
    std::vector<shop::Book> first_valid, first_added;
    std::vector<BookDifference> differences; ///< the first ones

    std::vector<shop::RowProblem> surprises; ///< the first ones; `field` is a shop::surprise
    std::uint64_t surprises_not_shown = 0;
    shop::EntryNumber import{}; ///< 0: there is nothing to undo
    bool repeats_key = false;   ///< an earlier run has booked some or all of the rows
    bool has_open_text = false; ///< a line without a book may concern all rows

    void note_surprises(const shop::BookRow& row, const shop::ImportResult& result);
    /// One line for each surprise.
    std::vector<std::string> warnings() const;
    void refuse(const shop::BookRow& row, std::vector<shop::RowProblem> reasons);
    /// Adds the option that helps to the shop's reason.
    void refuse(const shop::BookRow& row, const shop::ImportResult& result);
    /// For a row of a price list with BookRow::keeps_cost that would change a price.
    void refuse_price(const shop::BookRow& row);
    void count_new(const shop::BookRow& row);
    /// For a row of a delivery or a count that is not refused.
    void count_copies(const shop::BookRow& row, const shop::ImportResult& result);
    /// The same in a correction. `before`: the copies that were booked.
    void count_correction(const shop::BookRow& row, const shop::ImportResult& result, std::int64_t before);
    /// Whether a refused row keeps the whole file from being saved.
    bool stops() const;
    /// The number of rows, from the beginning of the file, that are all in the shop.
    std::uint64_t done() const;

    /// The file as it was read: the notes, the remarks, and in a dry run the columns.
    std::string reading(const Style& style) const;
    /// One line for each problem.
    std::string problems_text() const;
    /// Without the reading(), which is shown before the import begins. The last line has the counts.
    std::string text(const Style& style) const;
    boost::json::object json() const;
};

} // namespace bookstore::ctl
