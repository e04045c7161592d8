#pragma once
/// \file
/// Reads the gift cards of a former system from CSV, xlsx or JSON. card_names.txt lists the known column
/// names. Error messages show at most the last four characters of a code.
#include <bookstore/shop/files/catalog_file.hpp>

namespace bookstore::shop {

struct CardRow {
    std::uint64_t line = 0;
    std::string code = {}, last4 = {}; ///< empty if a row that is left out has no usable code
    std::int64_t balance = 0;          ///< 0 if the row is left out
    /// Why the row is left out: "disabled", "expired", "spent", "currency", "sum" or "text". Else empty.
    std::string_view left_out = {};
};

struct CardFile {
    static constexpr std::size_t other_rows_max = 10'000; ///< headers, sums and lines of text

    std::vector<CardRow> rows;
    std::string code_column, balance_column; ///< their names in the last header
};

/// Reads the whole file, which may have GiftCard::count_max cards. Uses the encoding, the columns, the
/// currency, the decimals and the day of `options`. Throws CatalogFileError at the first wrong or doubtful
/// row, and std::invalid_argument for wrong options.
CardFile read_card_file(ByteSource source, const CatalogFileOptions& options);

} // namespace bookstore::shop
