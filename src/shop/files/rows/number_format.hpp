#pragma once
/// \file
/// The number formats of workbooks (ECMA-376): how a sheet shows a stored number.
#include <cstddef>
#include <map>
#include <string>
#include <string_view>

#include "shop/files/rows/text_records.hpp"

namespace bookstore::shop::files {

/// Uses only the format's section for positive numbers, with a decimal point.
class NumberFormat {
public:
    explicit NumberFormat(std::string_view code);
    /// The code of a format that workbooks name only by its id. Empty for "General".
    static std::string_view built_in(int id);

    /// The length of the part of YYYY-MM-DD that the format shows; 0 if it is no date.
    std::size_t date_size() const;
    /// `digits` is `value` as Cell::text has it.
    Cell cell_of(double value, const std::string& digits) const;

private:
    bool has(const char* any) const { return letters_.find_first_of(any) != std::string::npos; }
    std::size_t decimals(std::string_view placeholders) const;
    std::string time_text(double days) const;
    std::string fraction_text(double value) const;
    std::string decimal_text(const std::string& digits) const;

    std::string letters_;                        ///< the placeholders, in lower case
    std::string prefix_, suffix_;                ///< literal text
    std::map<std::size_t, std::string> infixes_; ///< literal text between digits, by its place in letters_
    std::string currency_;
    bool counts_hours_ = false; ///< [h] goes beyond 23
};

} // namespace bookstore::shop::files
