#pragma once

/// \file
/// The messages and documents about reordering. They need level 13.

#include <bookstore/protocol/methods.hpp>

namespace bookstore::roles {

/// The document of /v1/books/{id}/supply.
struct Supply {
    std::string supplier = {};
    std::int64_t minimum = 0, on_order = 0;
    std::optional<std::int64_t> purchase_price = {};

    static constexpr auto fields() {
        constexpr record::Rules copies{.min = 0, .max = shop::amount_max};
        return record::list(record::field("supplier", &Supply::supplier, {.max = shop::supplier_rules.max}),
                            record::field("minimum", &Supply::minimum, copies),
                            record::field("on_order", &Supply::on_order, copies),
                            record::field("purchase_price", &Supply::purchase_price, shop::purchase_rules));
    }
};

struct ReorderedBook : Supply {
    shop::ItemId item{};
    std::string title = {}, isbn = {}, sku = {}, variant = {};
    std::int64_t stock = 0, waiting = 0, suggested = 0;
    std::int64_t sold = 0; ///< in the last 30 days; the frontend sets it
    std::uint64_t version = 0;

    static constexpr auto fields() {
        using B = ReorderedBook;
        using record::field;
        constexpr record::Rules optional{.optional = true};
        return record::list(field("item", &B::item), field("title", &B::title), field("isbn", &B::isbn),
                            field("sku", &B::sku, optional), field("variant", &B::variant, optional),
                            field("stock", &B::stock), field("waiting", &B::waiting), field("sold", &B::sold),
                            field("suggested", &B::suggested), field("version", &B::version)) +
               Supply::fields();
    }
};

/// The books after `after` that have a suggestion or copies on order, or are in `sold` and sold out.
/// Linearizable.
struct FindSupplies {
    static constexpr std::size_t examined_max = 20'000; ///< books in one call

    shop::ItemId after{};
    std::uint64_t limit = 0;             ///< 1 to limits::page_books_max
    bool all = false;                    ///< every book instead
    std::vector<shop::ItemId> sold = {}; ///< rising

    static constexpr auto fields() {
        return record::list(&FindSupplies::after, &FindSupplies::limit, &FindSupplies::all,
                            &FindSupplies::sold);
    }
};

/// Also the document of GET /v1/reorder.
struct ReorderPage {
    std::vector<ReorderedBook> books;
    std::optional<shop::ItemId> next = {};

    static constexpr auto fields() {
        return record::list(record::field("books", &ReorderPage::books),
                            record::field("next", &ReorderPage::next));
    }
};

namespace method {
inline constexpr Method<FindSupplies, ReorderPage> find_supplies{0x100c, Callee::catalog};
} // namespace method

} // namespace bookstore::roles
