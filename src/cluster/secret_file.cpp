#include <bookstore/cluster/secret_file.hpp>

#include <algorithm>
#include <fstream>
#include <span>
#include <stdexcept>
#include <system_error>

#include "cluster/config_text.hpp"

namespace bookstore::cluster {
namespace {

using http::Administrator;

constexpr std::size_t file_bytes_max = 65'536;
constexpr std::size_t entries_max = 100;
constexpr std::size_t token_bytes_min = 16, token_bytes_max = 512;
constexpr std::size_t name_bytes_max = 64;
constexpr std::string_view how_to_make_one = "openssl rand -hex 32 makes a good one";

std::string read_private_file(const std::filesystem::path& file) {
    using std::filesystem::perms;
    std::error_code failure;
    const auto status = std::filesystem::status(file, failure);
    if (status.type() == std::filesystem::file_type::not_found)
        throw std::invalid_argument("there is no such file");
    if (status.type() == std::filesystem::file_type::none)
        throw std::invalid_argument("it cannot be read: " + failure.message());
    if (!std::filesystem::is_regular_file(status)) throw std::invalid_argument("it is not a file");
    if ((status.permissions() & (perms::others_read | perms::others_write)) != perms::none)
        throw std::invalid_argument("every user of this host may read or change it; run chmod o= on it");
    std::ifstream stream(file, std::ios::binary);
    std::string content(file_bytes_max + 1, '\0');
    stream.read(content.data(), static_cast<std::streamsize>(content.size()));
    if (!stream.is_open() || stream.bad()) throw std::invalid_argument("it cannot be read");
    content.resize(static_cast<std::size_t>(stream.gcount()));
    if (content.size() > file_bytes_max)
        throw std::invalid_argument("it is longer than " + std::to_string(file_bytes_max) + " bytes");
    return content;
}

bool is_token_char(char c) {
    return (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') ||
           std::string_view("-._~+/=").find(c) != std::string_view::npos;
}

/// Throws what is wrong with it; nothing when all is well.
void check(const Administrator& entry) {
    if (entry.token.size() < token_bytes_min)
        throw std::invalid_argument("the token is shorter than " + std::to_string(token_bytes_min) +
                                    " characters; " + std::string(how_to_make_one));
    if (entry.token.size() > token_bytes_max)
        throw std::invalid_argument("the token is longer than " + std::to_string(token_bytes_max) +
                                    " characters");
    if (!std::ranges::all_of(entry.token, is_token_char))
        throw std::invalid_argument("allowed in a token are letters, digits and - . _ ~ + / =");
    const bool printable =
        std::ranges::none_of(entry.name, [](char c) { return (c >= 0 && c < ' ') || c == '\x7f'; });
    if (entry.name.size() > name_bytes_max || !printable)
        throw std::invalid_argument("a name has at most " + std::to_string(name_bytes_max) +
                                    " bytes and no control characters");
}

/// `line` has no comment any more.
Administrator parse_entry(std::string_view line) {
    Administrator entry{"admin", ""};
    const auto colon = line.find(':');
    if (colon != std::string_view::npos) {
        entry.name = trimmed(line.substr(0, colon));
        if (entry.name.empty()) throw std::invalid_argument("there is no name before the colon");
        line.remove_prefix(colon + 1);
    }
    entry.token = unquoted(line);
    check(entry);
    return entry;
}

} // namespace

std::vector<Administrator> read_administrators(const std::filesystem::path& file) {
    const std::string content = read_private_file(file);
    std::vector<Administrator> entries;
    std::size_t number = 0;
    for (std::string_view line : lines_of(content)) {
        ++number;
        line = trimmed(line.substr(0, line.find('#')));
        if (line.empty()) continue;
        try {
            entries.push_back(parse_entry(line));
            const auto earlier = std::span(entries).first(entries.size() - 1);
            if (std::ranges::find(earlier, entries.back().token, &Administrator::token) != earlier.end())
                throw std::invalid_argument("an earlier line has the same token");
            if (std::ranges::find(earlier, entries.back().name, &Administrator::name) != earlier.end())
                throw std::invalid_argument("an earlier line has the name " + entries.back().name + ", too");
            if (entries.size() > entries_max)
                throw std::invalid_argument("allowed are " + std::to_string(entries_max) + " tokens");
        } catch (const std::invalid_argument& e) {
            throw std::invalid_argument("line " + std::to_string(number) + ": " + e.what());
        }
    }
    if (entries.empty()) throw std::invalid_argument("it holds no token; " + std::string(how_to_make_one));
    return entries;
}

std::string read_one_secret(const std::filesystem::path& file) {
    const std::string content = read_private_file(file);
    const auto lines = lines_of(trimmed(content));
    if (lines.size() != 1) throw std::invalid_argument("allowed is one line that holds the secret");
    const auto is_control = [](unsigned char c) { return c < ' ' || c == 0x7f; };
    if (lines.front().size() > token_bytes_max || std::ranges::any_of(lines.front(), is_control))
        throw std::invalid_argument("allowed are " + std::to_string(token_bytes_max) +
                                    " bytes without control characters");
    return std::string(lines.front());
}

std::string read_secret(const std::filesystem::path& file) {
    auto entries = read_administrators(file);
    if (entries.size() > 1)
        throw std::invalid_argument("it holds " + std::to_string(entries.size()) +
                                    " tokens; copy the one to use into a file of its own");
    return std::move(entries.front().token);
}

} // namespace bookstore::cluster
