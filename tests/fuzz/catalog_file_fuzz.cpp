// Files of books, in any state: whatever is read as a book may be in the catalogue, and every row has an end.
#include <algorithm>

#include <bookstore/platform/base/text.hpp>
#include <bookstore/shop/files/catalog_file.hpp>

#include "fuzz/target.hpp"

namespace {

bookstore::shop::ByteSource source_of(std::string_view input, std::size_t piece) {
    return [input, piece](char* buffer, std::size_t size) mutable {
        const std::size_t count = std::min({size, piece, input.size()});
        std::copy_n(input.data(), count, buffer);
        input.remove_prefix(count);
        return count;
    };
}

bool reads_back(const bookstore::shop::Book& book) {
    using namespace bookstore::shop;
    const std::string exported = book_csv_header() + book_csv_line(book, 2);
    const auto row = CatalogFile(source_of(exported, exported.size()), {}).next();
    return row && row->problems.empty() && row->book == book;
}

} // namespace

void fuzz_one(std::string_view input) {
    using namespace bookstore;
    const auto choice = fuzz::take_choice(input);
    shop::CatalogFileOptions options;
    if ((choice & 1) != 0) options.first_id = 1;
    if ((choice & 2) != 0) options.encoding = "windows-1252";
    if ((choice & 4) != 0) options.columns = {{"title", "Name"}, {"price", "Cost"}};
    if ((choice & 8) != 0) options.defaults = {{"topic", "t"}, {"price", "1.50"}, {"stock", "1"}};
    if ((choice & 32) != 0) options.currency = "EUR";
    options.partial = (choice & 64) != 0;
    options.merges_repeats = (choice & 128) != 0;
    if (options.partial)
        options.purpose = static_cast<shop::Purpose>(input.size() % shop::purpose_names.size());
    const std::size_t piece = (choice & 16) != 0 ? 1 : input.size();
    try {
        shop::CatalogFile rows(source_of(input, piece), options);
        std::uint64_t number = 0;
        while (const auto row = rows.next()) {
            INVARIANT(row->number == ++number && row->line > 0);
            for (const shop::RowProblem& problem : row->problems)
                INVARIANT(base::normalise(problem.reason).has_value());
            if (!row->problems.empty()) continue;
            INVARIANT(!record::check(shop::to_patch(*row)));
            INVARIANT(!options.first_id || shop::number(row->book.id) > 0);
            if (!options.partial) INVARIANT(!record::check(row->book) && reads_back(row->book));
        }
        INVARIANT(!rows.next());
        for (const std::string& note : rows.notes())
            INVARIANT(base::normalise(note).has_value());
    } catch (const shop::CatalogFileError&) { // said what it is
    }
}
