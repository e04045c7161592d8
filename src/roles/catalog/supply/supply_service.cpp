// Answers queries about the books to reorder at the catalog's leader.

#include <bookstore/protocol/supply.hpp>

#include "roles/catalog/leader_reads.hpp"
#include "roles/catalog/services.hpp"

namespace bookstore::roles::catalog {
namespace {

ReorderPage reorder_page(const FindSupplies& wanted, const shop::CatalogState& state) {
    ReorderPage page;
    const auto books = state.all(wanted.after, wanted.all ? wanted.limit + 1 : FindSupplies::examined_max);
    for (const shop::StoredBook* stored : books) {
        const std::int64_t stock = stored->on_sale();
        const bool is_for_sale = !stored->unlisted || stored->at_counter;
        const std::int64_t suggested = std::max<std::int64_t>(
            stored->waiting + (is_for_sale ? stored->minimum : 0) - stock - stored->on_order, 0);
        const bool is_sold_out = stock == 0 && is_for_sale && !stored->untracked &&
                                 std::ranges::binary_search(wanted.sold, stored->id);
        if (!wanted.all && suggested == 0 && stored->on_order == 0 && !is_sold_out) continue;
        if (page.books.size() == wanted.limit) {
            page.next = page.books.back().item;
            return page;
        }
        const shop::Book book = stored->book();
        page.books.push_back({{book.supplier, book.minimum, book.on_order, book.purchase_price},
                              book.id,
                              book.title,
                              book.isbn,
                              book.sku,
                              edition_label(book),
                              stock,
                              book.waiting,
                              suggested,
                              0,
                              book.change_number});
    }
    if (books.size() == FindSupplies::examined_max) page.next = books.back()->id;
    return page;
}

Call<ReorderPage> find_supplies(CatalogReplica& replica, FindSupplies wanted, base::TimePoint deadline) {
    if (wanted.limit == 0 || wanted.limit > base::limits::page_books_max)
        co_return base::Errc::invalid_argument;
    CO_CHECK(co_await confirm_leadership(replica, deadline));
    co_return reorder_page(wanted, replica.state());
}

} // namespace

void serve_supply(rpc::Transport& transport, CatalogReplica& replica) {
    serve(transport, method::find_supplies, std::bind_front(&find_supplies, std::ref(replica)));
}

} // namespace bookstore::roles::catalog
