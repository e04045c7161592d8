#pragma once
/// \file
/// Reads the sheets of an xlsx workbook (ECMA-376) row by row. Memory: the packed file, whose directory is at
/// its end, and the workbook's table of texts.
#include <bitset>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "shop/files/rows/number_format.hpp"
#include "shop/files/rows/text_records.hpp"
#include "shop/files/rows/xml_reader.hpp"

struct zip;

namespace bookstore::shop::files {

/// All functions throw CatalogFileError.
class Workbook {
public:
    static constexpr std::size_t file_bytes_max = 128u << 20;
    static constexpr std::uint64_t unpacked_bytes_max = std::uint64_t{2} << 30;
    /// Unpacked bytes for each byte of the file, beyond the first 16 MiB. Real workbooks have 5 to 30.
    static constexpr std::uint64_t expansion_max = 200;
    static constexpr std::size_t texts_bytes_max = 256u << 20;
    static constexpr std::size_t sheets_max = 1'000;
    static constexpr std::size_t styles_max = 100'000; ///< with the number formats and fonts
    static constexpr std::size_t merges_max = 200'000; ///< in one sheet

    explicit Workbook(const ByteSource& source);
    ~Workbook();
    Workbook(const Workbook&) = delete;
    Workbook& operator=(const Workbook&) = delete;

    /// The names of the visible sheets; at least one.
    const std::vector<std::string>& sheets() const { return names_; }
    void open_sheet(std::size_t index, std::uint64_t lines_before);
    std::uint64_t last_line() const { return lines_before_ + row_; }
    /// The next row of the open sheet that is not empty. Its `line` is `lines_before` plus its number.
    std::optional<TextRecord> next();

private:
    /// Cells of several rows that are shown as one.
    struct Merge {
        std::uint64_t first_row = 0, last_row = 0;
        std::size_t column = 0;
    };

    struct Style {
        const NumberFormat* format;
        bool is_struck = false;
    };

    /// The name of a part in the archive; empty if it has none.
    std::string stored_name(const std::string& name) const;
    void read_layout(const std::string& name);
    void continue_merges(TextRecord& record);
    void open_archive(const ByteSource& source);
    ByteSource part(const std::string& name);
    void charge(std::uint64_t bytes);
    void read_directory(const std::string& main);
    void read_texts(const std::string& name);
    void read_styles(const std::string& name);
    Style style_of(const XmlElement& cell) const;
    Cell cell_of(const XmlElement& cell);
    Cell number_of(std::string_view text, const NumberFormat& format) const;

    std::string file_;
    std::unique_ptr<zip, void (*)(zip*)> archive_;
    std::uint64_t bytes_left_ = 0; ///< of all parts and the texts that cells refer to
    std::vector<std::string> names_, parts_;
    std::string texts_;
    std::vector<std::uint32_t> text_ends_;
    std::vector<bool> struck_texts_;
    std::map<int, NumberFormat> formats_; ///< by id
    std::vector<Style> styles_;
    std::bitset<columns_max> hidden_columns_;
    std::uint64_t merge_bytes_left_ = 0; ///< as bytes_left_, for read_layout()
    std::vector<Merge> merges_;          ///< those that have not begun, the next one last
    std::map<std::size_t, std::pair<std::uint64_t, Cell>> open_merges_; ///< last row and value, by column
    /// Each sheet is read twice, for its merged cells and for its rows. Each pass has its own limit.
    EmptyRows empty_, empty_in_rows_;
    bool from_1904_ = false;
    std::optional<XmlReader> rows_; ///< refers to archive_
    std::uint64_t row_ = 0, lines_before_ = 0;
};

} // namespace bookstore::shop::files
