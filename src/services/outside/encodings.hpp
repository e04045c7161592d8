#pragma once

/// \file
/// Text as mails and webhooks need it.

#include <optional>
#include <string>
#include <string_view>

namespace bookstore::outside {

std::string to_base64(std::string_view bytes);
/// The padding may be missing.
std::optional<std::string> from_base64(std::string_view text);

/// A subject or a display name: as it is when it is short and has only ASCII words and punctuation, else as
/// encoded words (RFC 2047) on folded lines.
std::string to_header_text(std::string_view text);
/// Base64 in lines (RFC 2045, section 6.8). Each '\n' of the text becomes CRLF.
std::string to_mail_body(std::string_view text);

} // namespace bookstore::outside
