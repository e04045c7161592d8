#pragma once
/// \file
/// Reads the body of a mail of the shop.
#include <string>

#include "services/outside/encodings.hpp"

namespace bookstore::outside {

/// With '\n' between the lines.
inline std::string mail_text(const std::string& message) {
    std::string encoded = message.substr(message.find("\r\n\r\n"));
    std::erase_if(encoded, [](char c) { return c == '\r' || c == '\n'; });
    std::string text = from_base64(encoded).value_or("");
    std::erase(text, '\r');
    return text;
}

} // namespace bookstore::outside
