#include <bookstore/platform/http/parameters.hpp>

#include <algorithm>

#include <bookstore/platform/base/text.hpp>

namespace bookstore::http {

std::string Parameters::segment(std::string_view name) {
    if (listed_ != nullptr) listed_->push_back({std::string(name), "string", true, true});
    if (captures_.empty()) return "";
    return std::exchange(captures_, captures_.subspan(1)).front();
}

std::uint64_t Parameters::id(std::string_view name, std::string_view subject) {
    const std::uint64_t value = base::parse_unsigned(segment(name)).value_or(0);
    if (listed_ != nullptr) listed_->back() = {std::string(name), "integer", true, true, 1};
    if (value == 0 || value > INT64_MAX) refuse(std::string(subject) + " is a positive integer.");
    return value;
}

std::optional<std::uint64_t> Parameters::read_number(std::string_view name, const NumberRules& rules,
                                                     std::optional<std::uint64_t> initial) {
    const auto fits = [&](std::optional<std::uint64_t> n) { return n && *n >= rules.min && *n <= rules.max; };
    const bool has_max = rules.max < INT64_MAX, required = !rules.example.empty();
    if (listed_ != nullptr) {
        listed_->push_back({std::string(name), "integer", false, required, rules.min});
        if (has_max) listed_->back().max = rules.max;
        if (initial && fits(initial)) listed_->back().initial = std::to_string(*initial);
    }
    const auto given = peek(name);
    if (!given && required) refuse(name, "is missing: " + std::string(rules.example));
    if (!given) return std::nullopt;
    if (const auto value = base::parse_unsigned(*given); fits(value)) return value;
    const std::string bounds =
        has_max ? std::to_string(rules.min) + " to " + std::to_string(rules.max) : "a positive integer";
    refuse(name, "must be " + (rules.must.empty() ? bounds : std::string(rules.must)));
    return std::nullopt;
}

void Parameters::flag(std::string_view name, bool& into) {
    const auto given =
        text({.name = std::string(name), .type = "boolean", .initial = into ? "true" : "false"});
    if (given == "true" || given == "false")
        into = given == "true";
    else if (given)
        refuse(name, "must be true or false");
}

void Parameters::choice(std::string_view name, std::string& into, std::span<const std::string_view> choices) {
    if (listed_ != nullptr)
        listed_->push_back(
            {.name = std::string(name), .choices = {choices.begin(), choices.end()}, .initial = into});
    const auto given = peek(name);
    if (!given) return;
    if (std::ranges::count(choices, *given) > 0) {
        into = *given;
        return;
    }
    std::string fault = "must be ";
    for (const std::string_view& one : choices)
        fault.append(&one == &choices.front() ? "" : &one == &choices.back() ? " or " : ", ").append(one);
    refuse(name, fault);
}

std::optional<std::string_view> Parameters::text(const Parameter& parameter) {
    if (listed_ != nullptr) listed_->push_back(parameter);
    return peek(parameter.name);
}

std::optional<std::string_view> Parameters::peek(std::string_view name) const {
    const auto found = std::ranges::find(query_, name, &Headers::value_type::first);
    return found == query_.end() ? std::nullopt : std::optional<std::string_view>(found->second);
}

void Parameters::refuse(std::string problem) {
    if (problem_.empty()) problem_ = std::move(problem);
}

void Parameters::refuse(std::string_view name, std::string_view fault) {
    refuse("The parameter \"" + std::string(name) + "\" " + std::string(fault) + ".");
}

} // namespace bookstore::http
