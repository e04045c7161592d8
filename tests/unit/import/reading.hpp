#pragma once
/// \file
/// Reads a file of books from a string.
#include <algorithm>
#include <stdexcept>
#include <string>
#include <vector>

#include <bookstore/shop/files/catalog_file.hpp>

namespace bookstore::shop {

using Texts = std::vector<std::string>;

/// A source that returns at most `piece` bytes at a time, like a pipe.
inline ByteSource bytes(std::string content, std::size_t piece = 1u << 20) {
    return
        [content = std::move(content), piece, at = std::size_t{0}](char* buffer, std::size_t size) mutable {
            const std::size_t count = std::min({size, piece, content.size() - at});
            std::copy_n(content.data() + at, count, buffer);
            at += count;
            return count;
        };
}

struct Contents {
    std::vector<Book> books;
    /// The books as exported: id, title, topic, price, stock, listed, description, isbn, authors, variant,
    /// publisher, published, cover, tax_class.
    Texts lines;
    Texts problems;
    Texts ignored;
    std::string notes; ///< one to a line
};

inline Contents contents(const std::string& file, const CatalogFileOptions& options = {},
                         std::size_t piece = 1u << 20) {
    CatalogFile rows(bytes(file, piece), options);
    Contents all;
    while (auto row = rows.next()) {
        for (const RowProblem& problem : row->problems)
            all.problems.push_back(to_string(problem));
        if (!row->problems.empty()) continue;
        Book shown = without_supply(row->book);
        shown.counter_only = shown.untracked = false;
        shown.sku = shown.condition = shown.arrives = "";
        shown.orderable = 0;
        const std::string line = book_csv_line(shown, options.decimals);
        all.lines.push_back(
            line.substr(0, line.size() - std::string_view(",,,0,,0,0,,false,false,,\r\n").size()));
        all.books.push_back(std::move(row->book));
    }
    all.ignored = rows.ignored_columns();
    for (const std::string& note : rows.notes())
        (all.notes += note) += '\n';
    return all;
}

inline CatalogFileError error_of(const std::string& file, const CatalogFileOptions& options = {}) {
    try {
        contents(file, options);
    } catch (const CatalogFileError& e) {
        return e;
    }
    throw std::logic_error("the file was read");
}

/// A shop with this currency, and a default topic.
inline CatalogFileOptions shop_in(const std::string& currency, int decimals = 2) {
    CatalogFileOptions options;
    options.currency = currency;
    options.decimals = decimals;
    options.defaults = {{"topic", "books"}};
    return options;
}

inline std::string times(std::size_t count, const std::string& text) {
    std::string all;
    for (std::size_t i = 0; i < count; ++i)
        all += text;
    return all;
}

} // namespace bookstore::shop
