#include "services/outside/encodings.hpp"

#include <algorithm>
#include <vector>

#include <boost/algorithm/string/replace.hpp>
#include <openssl/evp.h>

#include <bookstore/platform/base/text.hpp>
#include <bookstore/services/outside/notifications.hpp>

namespace bookstore::outside {

std::string to_base64(std::string_view bytes) {
    const std::vector<unsigned char> in(bytes.begin(), bytes.end());
    std::vector<unsigned char> out((in.size() + 2) / 3 * 4 + 1);
    return {out.begin(), out.begin() + EVP_EncodeBlock(out.data(), in.data(), static_cast<int>(in.size()))};
}

std::optional<std::string> from_base64(std::string_view text) {
    text = text.substr(0, text.find_last_not_of('=') + 1);
    std::vector<unsigned char> in(text.begin(), text.end());
    in.resize((in.size() + 3) / 4 * 4, '=');
    std::vector<unsigned char> out(in.size());
    const auto size = static_cast<int>(text.size() * 3 / 4);
    if (size == 0 || EVP_DecodeBlock(out.data(), in.data(), static_cast<int>(in.size())) < size)
        return std::nullopt;
    return std::string(out.begin(), out.begin() + size);
}

std::string to_one_line(std::string_view text) {
    const auto is_control = [](char32_t c) {
        return c < 0x20 || (c >= 0x7f && c < 0xa0) || (c >= 0x2028 && c <= 0x202e) ||
               (c >= 0x2066 && c <= 0x2069);
    };
    std::string line;
    while (!text.empty()) {
        const std::string_view before = text;
        const auto c = base::take_code_point(text);
        if (!c) text.remove_prefix(1);
        line += !c || is_control(*c) ? " " : before.substr(0, before.size() - text.size());
    }
    return line;
}

std::string to_header_text(std::string_view text) {
    constexpr std::size_t plain_bytes_max = 68;
    constexpr std::size_t word_bytes_max = 39; // "Subject: " and one word fit into 76 columns
    const auto is_plain = [](char c) {
        constexpr std::string_view signs = " !#&'()+,-./:;[]"; // none can make an address or an encoded word
        return signs.contains(c) || (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') ||
               (c >= 'A' && c <= 'Z');
    };
    std::string line = to_one_line(text);
    if (line.size() <= plain_bytes_max && std::ranges::all_of(line, is_plain)) return line;
    std::string words;
    for (std::string_view rest = line; !rest.empty();) {
        std::size_t size = std::min(word_bytes_max, rest.size());
        while (size < rest.size() && (rest[size] & 0xc0) == 0x80) // a word holds whole characters
            --size;
        words.append(words.empty() ? "" : "\r\n ").append("=?utf-8?B?");
        words.append(to_base64(rest.substr(0, size))).append("?=");
        rest.remove_prefix(size);
    }
    return words;
}

std::string to_mail_body(std::string_view text) {
    constexpr std::size_t columns_max = 76;
    const std::string encoded = to_base64(boost::replace_all_copy(std::string(text), "\n", "\r\n"));
    std::string lines;
    for (std::size_t at = 0; at < encoded.size(); at += columns_max)
        lines.append(encoded, at, columns_max).append("\r\n");
    return lines;
}

} // namespace bookstore::outside
