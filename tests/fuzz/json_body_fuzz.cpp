// Bodies of requests, and lines of a catalogue file: what is accepted is written back and read again the
// same.
#include <bookstore/platform/record/json_reader.hpp>
#include <bookstore/protocol/heartbeat.hpp>
#include <bookstore/protocol/json.hpp>
#include <bookstore/protocol/protocol.hpp>

#include "fuzz/target.hpp"

namespace {

using namespace bookstore;
using namespace bookstore::roles;

void book(std::string_view body) {
    const auto parsed = record::parse_json<shop::Book>(body);
    INVARIANT(parsed.value.has_value() != !parsed.problem.empty());
    if (!parsed.value || number(parsed.value->id) == 0) return;
    INVARIANT(!record::check(*parsed.value));
    const auto again = record::parse_json<shop::Book>(record::to_json(*parsed.value));
    INVARIANT(again.value && *again.value == *parsed.value);
}

void order(std::string_view body) {
    const auto parsed = record::parse_json<Purchase>(body);
    INVARIANT(parsed.value.has_value() != !parsed.problem.empty());
    if (parsed.value) INVARIANT(!shop::problem_with(parsed.value->lines));
}

template <typename Body>
void change(std::string_view body) {
    const auto parsed = record::parse_json<Body>(body);
    INVARIANT(parsed.value.has_value() != !parsed.problem.empty());
    if (parsed.value) INVARIANT(parsed.value->delta || parsed.value->cost);
}

/// Its command survives the log.
template <typename Command>
void command(std::string_view body) {
    const auto parsed = record::parse_json<Command>(body);
    INVARIANT(parsed.value.has_value() != !parsed.problem.empty());
    if (parsed.value)
        INVARIANT(record::decode<Command>(record::encode(*parsed.value)).value() == *parsed.value);
}

} // namespace

void fuzz_one(std::string_view input) {
    switch (fuzz::take_choice(input) % 5) {
    case 0:
        command<shop::ImportBooks>(input);
        return book(input);
    case 1:
        return order(input);
    case 2:
        return change<json::ForwardedUpdate>(input);
    case 3:
        command<record::Patch<shop::BookEdit>>(input);
        command<shop::ChangeStock>(input);
        return change<shop::Update>(input);
    default:
        static_cast<void>(parse_heartbeat(input));
    }
}
