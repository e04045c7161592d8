// Files of books, in any state: whatever is read as a book may be in the catalogue, and every row has an end.
#include <algorithm>

#include <bookstore/import/catalog_file.hpp>

#include "fuzz/target.hpp"

void fuzz_one(std::string_view input) {
    using namespace bookstore;
    const auto choice = fuzz::take_choice(input);
    shop::CatalogFileOptions options;
    if ((choice & 1) != 0) options.first_id = 1;
    if ((choice & 2) != 0) options.encoding = "windows-1252";
    if ((choice & 4) != 0) options.columns = {{"title", "Name"}, {"price", "Cost"}};
    if ((choice & 8) != 0) options.defaults = {{"topic", "t"}, {"price", "1.50"}, {"stock", "1"}};
    const std::size_t piece = (choice & 16) != 0 ? 1 : input.size();
    const auto source = [input, piece](char* buffer, std::size_t size) mutable {
        const std::size_t count = std::min({size, piece, input.size()});
        std::copy_n(input.data(), count, buffer);
        input.remove_prefix(count);
        return count;
    };
    try {
        shop::CatalogFile rows(source, options);
        std::uint64_t number = 0;
        while (const auto row = rows.next()) {
            INVARIANT(row->number == ++number && row->line > 0);
            if (row->problems.empty()) INVARIANT(!record::check(row->book) && shop::number(row->book.id) > 0);
        }
        INVARIANT(!rows.next());
    } catch (const shop::CatalogFileError&) { // said what it is
    }
}
