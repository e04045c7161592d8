#pragma once
/// \file
/// The parameters in the path and the query of a request. A record names each of them once, in the order in
/// which error messages list them:
///
///     struct Page {
///         std::uint64_t limit = 100;
///         void read(Parameters& given) { given.number("limit", limit, {.max = 1'000}); }
///     };
///
/// The same function reads a request, and tells the router and docs/openapi.json which parameters exist.

#include <cstdint>
#include <span>

#include <bookstore/platform/http/message.hpp>

namespace bookstore::http {

struct Parameter {
    std::string name;
    std::string_view type = "string"; ///< string, integer, boolean, or "integer string" for either
    bool in_path = false, required = false;
    std::optional<std::uint64_t> min = {}, max = {}; ///< of a number, or of the bytes of a text
    std::vector<std::string> choices = {};
    std::string initial = {}; ///< the default; empty: none
};

struct NumberRules {
    std::uint64_t min = 1, max = INT64_MAX;
    std::string_view must = {};    ///< completes 'The parameter "NAME" must be '; empty: the bounds
    std::string_view example = {}; ///< makes the parameter required, and is shown when it is missing
};

/// Keeps the first problem. A parameter that is absent or invalid leaves its variable as it is.
class Parameters {
public:
    /// The arguments outlive this.
    explicit Parameters(std::span<const Headers::value_type> query,
                        std::span<const std::string> captures = {})
        : query_(query), captures_(captures) {}
    /// Reads nothing, and appends each parameter to `listed`.
    explicit Parameters(std::vector<Parameter>& listed) : listed_(&listed) {}

    // Each of these two takes the next {name} of the path.

    std::string segment(std::string_view name);
    /// A positive integer. `subject` begins the error message, such as "A book's id".
    std::uint64_t id(std::string_view name, std::string_view subject);

    template <typename T>
    void number(std::string_view name, T& into, const NumberRules& rules = {}) {
        if (const auto value = read_number(name, rules, static_cast<std::uint64_t>(into)))
            into = static_cast<T>(*value);
    }
    template <typename T>
    void number(std::string_view name, std::optional<T>& into, const NumberRules& rules = {}) {
        if (const auto value = read_number(name, rules, std::nullopt)) into = static_cast<T>(*value);
    }
    void flag(std::string_view name, bool& into);
    void choice(std::string_view name, std::string& into, std::span<const std::string_view> choices);
    void choice(std::string_view name, std::string& into, std::initializer_list<std::string_view> choices) {
        choice(name, into, std::span(choices.begin(), choices.size()));
    }
    /// The caller checks the value, and whether a required one is there.
    std::optional<std::string_view> text(const Parameter& parameter);

    /// Looks at a parameter without naming it as one of the route's.
    std::optional<std::string_view> peek(std::string_view name) const;
    std::size_t count() const { return query_.size(); }

    /// `problem` is a sentence for the client.
    void refuse(std::string problem);
    /// 'The parameter "NAME" ', then `fault` and a full stop.
    void refuse(std::string_view name, std::string_view fault);
    const std::string& problem() const { return problem_; } ///< empty: none

private:
    std::optional<std::uint64_t> read_number(std::string_view name, const NumberRules& rules,
                                             std::optional<std::uint64_t> initial);

    std::span<const Headers::value_type> query_;
    std::span<const std::string> captures_;
    std::vector<Parameter>* listed_ = nullptr;
    std::string problem_;
};

} // namespace bookstore::http
