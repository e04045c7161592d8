#pragma once
/// \file
/// A place in a sorted list of books, and its text in `next` and `after`. The text holds the values that the
/// list is sorted by, so it stays valid when its book changes.
#include <compare>
#include <cstdint>
#include <iterator>
#include <optional>
#include <string>
#include <string_view>

#include <boost/algorithm/hex.hpp>

#include <bookstore/platform/base/text.hpp>
#include <bookstore/protocol/protocol.hpp>

namespace bookstore::roles {

/// Lists rise by this order; only `newest` falls.
struct PagePosition {
    static constexpr std::size_t title_bytes_max = 200;

    std::uint64_t number = 0; ///< price: the cost; relevance: the rank
    std::string title = {};   ///< title: catalog::title_key()
    std::uint64_t id = 0;     ///< 0: the start of the list

    auto operator<=>(const PagePosition&) const = default;

    /// Needs no escaping in a URL.
    std::string cursor(Query::Sort sort) const {
        return std::to_string(static_cast<int>(sort)) + '-' + std::to_string(number) + '-' +
               std::to_string(id) + '-' + boost::algorithm::hex_lower(title);
    }

    /// The start for an empty text. Nothing unless cursor() makes this text for `sort`.
    static std::optional<PagePosition> parse(std::string_view text, Query::Sort sort) {
        PagePosition position;
        if (text.empty()) return position;
        std::string_view rest = text;
        std::uint64_t written_sort = 0;
        for (std::uint64_t* field : {&written_sort, &position.number, &position.id}) {
            const std::size_t end = rest.find('-');
            if (end == std::string_view::npos) return std::nullopt;
            *field =
                base::parse_unsigned(rest.substr(0, end)).value_or(0); // the comparison below finds errors
            rest.remove_prefix(end + 1);
        }
        if (rest.size() % 2 != 0 || rest.size() > 2 * title_bytes_max ||
            rest.find_first_not_of("0123456789abcdef") != std::string_view::npos)
            return std::nullopt;
        boost::algorithm::unhex(rest.begin(), rest.end(), std::back_inserter(position.title));
        const bool has_number = sort == Query::Sort::price || sort == Query::Sort::relevance;
        if (position.id == 0 || position.id > shop::item_number_max ||
            (position.number != 0 && !has_number) ||
            (!position.title.empty() && sort != Query::Sort::title) || position.cursor(sort) != text)
            return std::nullopt;
        return position;
    }
};

} // namespace bookstore::roles
