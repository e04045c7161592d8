// The rows of a damaged disk or of another replica's snapshot: no impossible row is accepted.
// Valid rows may still contradict each other. Each loader finds such damage by the stored digest.
#include <stdexcept>
#include <type_traits>

#include <bookstore/shop/catalog_state.hpp>
#include <bookstore/shop/order_state.hpp>

#include "fuzz/target.hpp"
#include "support/row_bytes.hpp"

namespace {

using namespace bookstore;

template <typename State>
void check(std::string_view rows) {
    State state;
    try {
        const auto load = [&](std::uint8_t table, const base::Row& row) { state.load(table, row); };
        if (!test::read_rows(rows, state.tables(), load)) return;
    } catch (const std::runtime_error&) {
        return;
    }
    if constexpr (std::is_same_v<State, shop::CatalogState>) state.check_tables();
}

} // namespace

void fuzz_one(std::string_view input) {
    if ((fuzz::take_choice(input) & 1) != 0) return check<shop::CatalogState>(input);
    check<shop::OrderState>(input);
}
