#pragma once
/// \file
/// Text for people: aligned columns, colours, amounts. UTF-8 in and out. Characters that could control the
/// terminal are replaced.
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <bookstore/platform/base/time.hpp>

namespace bookstore::ctl {

enum class Align { left, right };

struct TextColumn {
    std::string title;
    Align align = Align::left;
};

/// ANSI colours, if wanted.
class Style {
public:
    explicit Style(bool colours) : colours_(colours) {}

    std::string bold(std::string_view text) const { return in("1", text); }
    std::string dim(std::string_view text) const { return in("2", text); }
    std::string red(std::string_view text) const { return in("31", text); }
    std::string green(std::string_view text) const { return in("32", text); }
    std::string yellow(std::string_view text) const { return in("33", text); }
    std::string cyan(std::string_view text) const { return in("36", text); }

private:
    std::string in(std::string_view code, std::string_view text) const;
    bool colours_;
};

class TextTable {
public:
    explicit TextTable(std::vector<TextColumn> columns);

    /// As many cells as columns. Cells may contain colours from Style, which do not count as width.
    void add(std::vector<std::string> cells);
    /// A horizontal line, e.g. above a total.
    void rule();
    /// A line per row, each ending in a newline; no trailing spaces.
    std::string text(const Style& style) const;

private:
    std::vector<TextColumn> columns_;
    std::vector<std::vector<std::string>> rows_; ///< an empty one is a rule
};

/// Number of columns that `text` takes on a terminal.
std::size_t display_width(std::string_view text);
/// `text` with spaces up to a display width.
std::string padded(std::string_view text, std::size_t width, Align align = Align::left);
/// Replaces characters that could control the terminal, or are invisible, by "?".
std::string printable(std::string_view text);
/// The same, but keeps line breaks.
std::string printable_lines(std::string_view text);

/// 1234567 -> "12,345.67" with two `decimals`
std::string amount(std::int64_t smallest_units, int decimals);
/// "3.141", in milliseconds.
std::string milliseconds(base::Duration duration, int decimals = 3);
/// "2026-01-31 12:00:00 UTC"
std::string utc_text(base::WallTime time);

} // namespace bookstore::ctl
