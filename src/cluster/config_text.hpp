#pragma once
/// \file
/// Settings as people type, paste and save them: with byte order marks, quotes and invisible characters.
#include <string>
#include <string_view>
#include <vector>

namespace bookstore::cluster {

/// The lines of a file, which may end in LF, in CR LF or all in CR. Throws std::invalid_argument for UTF-16
/// and UTF-32.
std::vector<std::string_view> lines_of(std::string_view content);

/// `text` without white space and invisible characters, such as a byte order mark, at its ends.
std::string_view trimmed(std::string_view text);

/// The trimmed `text` without one pair of plain or typographic quotes around all of it.
std::string_view unquoted(std::string_view text);

/// The part of a line after its =, up to the comment. A # in a quoted value begins no comment.
std::string_view before_comment(std::string_view value);

/// `value` as a file must have it: in quotes if it would be read differently without them.
std::string quoted_if_needed(std::string_view value);

/// The characters that spelled_out() replaces.
enum class Spell { invisible, all_but_ascii };

/// `text` for a message, with characters that a reader would miss or mistake as "<U+00A0 NO-BREAK SPACE>".
std::string spelled_out(std::string_view text, Spell which = Spell::all_but_ascii);

} // namespace bookstore::cluster
