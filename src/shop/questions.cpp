// The names and the texts of the shop's questions.

#include <boost/algorithm/string/join.hpp>
#include <boost/algorithm/string/split.hpp>

#include <bookstore/shop/outcomes.hpp>

namespace bookstore::shop {
namespace {

struct QuestionText {
    std::string_view name, reason;
};

/// Indexed by Question.
constexpr auto question_texts = std::to_array<QuestionText>({
    {"embargo", "A book must not leave the shop before its day of publication"},
    {"test-order", "The order was paid in Stripe's test mode, so no money has come"},
    {"open-order", "The order is open or has a balance, and would no longer name its customer"},
    {"repeated-delivery", "A delivery with the same books and quantities is booked already"},
    {"large-amount", "The amount is unusually large, and may be mistyped"},
    {"incomplete-invoice",
     "The invoice would lack the seller, the tax number, or the recipient's name and address"},
    {"restored-card",
     "The gift card is held since a restore, which may have brought back money that was spent"},
    {"purchase-price", "The purchase price of one copy is above the book's selling price, and may be "
                       "mistyped or a line's total"},
});

} // namespace

std::optional<Questions> parse_questions(std::string_view text) {
    std::vector<std::string> names;
    boost::split(names, text, [](char c) { return c == ','; });
    Questions set{};
    for (const std::string& name : names) {
        const auto known = std::ranges::find(question_texts, name, &QuestionText::name);
        if (known == question_texts.end()) return std::nullopt;
        set = set | static_cast<Question>(known - question_texts.begin());
    }
    return set;
}

std::string question_names() {
    std::vector<std::string> names(question_texts.size());
    std::ranges::transform(question_texts, names.begin(), &QuestionText::name);
    return boost::join(names, ", ");
}

void NeedsConfirmation::ask(Question question, Questions confirmed) {
    if (!has_question(confirmed, question))
        questions.emplace_back(question_texts.at(static_cast<std::size_t>(question)).name);
}

Refusal NeedsConfirmation::refusal() const {
    std::string detail;
    for (const auto& [name, reason] : question_texts)
        if (std::ranges::count(questions, name) > 0)
            detail.append(reason).append(name == "embargo" ? ", " + embargo : "").append(". ");
    const std::string answer = boost::join(questions, ",");
    return {409, "needs-confirmation",
            detail + "Nothing was changed. To go ahead, repeat the request with a new key and ?confirm=" +
                answer + " (--confirm=" + answer + " in bookstorectl)."};
}

} // namespace bookstore::shop
