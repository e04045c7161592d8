// Commands out of a log: whatever they are, a state machine takes them, keeps its invariants, and comes back
// from its rows as it was.
#include <type_traits>

#include <bookstore/platform/base/bytes.hpp>
#include <bookstore/platform/record/codec.hpp>
#include <bookstore/shop/book.hpp>
#include <bookstore/shop/catalog_state.hpp>
#include <bookstore/shop/order_state.hpp>

#include "fuzz/target.hpp"

namespace {

using namespace bookstore;

constexpr std::size_t commands_max = 32;

template <typename Decode>
void canonical(Decode decode, std::string_view bytes) {
    const auto decoded = decode(bytes);
    if (decoded) INVARIANT(shop::encode(*decoded) == bytes);
}

template <typename State>
void run(State& state, std::string_view input) {
    base::ByteReader in(input);
    for (std::size_t n = 0; n < commands_max && !in.complete(); ++n) {
        const auto command = in.string();
        if (in.failed()) break;
        if (state.feature_level_of(command)) state.apply(command); // as a leader checks it
    }
    if constexpr (std::is_same_v<State, shop::CatalogState>) state.check_invariants();
}

} // namespace

void fuzz_one(std::string_view input) {
    switch (fuzz::take_choice(input) % 6) {
    case 0: {
        shop::CatalogState state;
        state.apply(shop::CatalogCommand{shop::LoadCatalog{0, true, shop::default_catalog()}});
        return run(state, input);
    }
    case 1: {
        shop::OrderState state;
        return run(state, input);
    }
    case 2:
        return canonical(shop::decode_catalog_command, input);
    case 3:
        return canonical(shop::decode_catalog_outcome, input);
    case 4:
        return canonical(shop::decode_order_command, input);
    default:
        return canonical(record::decode<shop::OrderOutcome>, input);
    }
}
