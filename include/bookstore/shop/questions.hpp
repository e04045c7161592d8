#pragma once

/// \file
/// The questions that the shop asks before a step that is often a mistake and hard to undo. A request
/// answers them in ?confirm=.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace bookstore::shop {

/// Commands store a set of these as bits, so values are only appended.
enum class Question : std::uint8_t {
    embargo,
    test_order,
    open_order,
    repeated_delivery,
    large_amount,
    incomplete_invoice,
    restored_card,
    purchase_price
};

/// A set of questions.
enum class Questions : std::uint32_t {};

constexpr Questions operator|(Questions set, Question one) {
    return Questions{static_cast<std::uint32_t>(set) | 1U << static_cast<unsigned>(one)};
}
constexpr bool has_question(Questions set, Question one) {
    return (set | one) == set;
}

/// Reads a list such as "embargo,test-order". Nothing if it has an unknown name.
std::optional<Questions> parse_questions(std::string_view text);
/// The names of all questions, for an error message.
std::string question_names();

} // namespace bookstore::shop
