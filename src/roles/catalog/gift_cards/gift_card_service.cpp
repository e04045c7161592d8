// Answers queries about gift cards at the catalog's leader.

#include <bookstore/protocol/gift_cards.hpp>

#include "roles/catalog/leader_reads.hpp"
#include "roles/catalog/services.hpp"

namespace bookstore::roles::catalog {
namespace {

Call<CardPage> find_cards(CatalogReplica& replica, FindCards wanted, base::TimePoint deadline) {
    CO_CHECK(co_await confirm_leadership(replica, deadline));
    const shop::CatalogState& state = replica.state();
    CardPage page;
    if (!wanted.code.empty()) {
        if (const auto card = state.find_card(wanted.code)) page.gift_cards.push_back(*card);
        co_return page;
    }
    page = {state.gift_cards(wanted.after, wanted.last4, wanted.limit + 1), state.outstanding()};
    if (page.gift_cards.size() > wanted.limit) {
        page.gift_cards.pop_back();
        page.next = page.gift_cards.back().card;
    }
    co_return page;
}

Call<BookCodes> find_book_codes(CatalogReplica& replica, BookCodes wanted, base::TimePoint deadline) {
    CO_CHECK(co_await confirm_leadership(replica, deadline));
    const shop::CatalogState& state = replica.state();
    std::erase_if(wanted.codes, [&](const std::string& code) {
        return state.with_sku(code) == nullptr &&
               (shop::parse_isbn(code) != code || state.with_isbn(code).empty());
    });
    co_return wanted;
}

} // namespace

void serve_gift_cards(rpc::Transport& transport, CatalogReplica& replica) {
    serve(transport, method::find_cards, std::bind_front(&find_cards, std::ref(replica)));
    serve(transport, method::find_book_codes, std::bind_front(&find_book_codes, std::ref(replica)));
}

Call<shop::CardNumber> first_gift_card(rpc::Transport& transport, net::Endpoint leader,
                                       base::TimePoint deadline) {
    const FindCards any_card{.limit = 1};
    CO_TRY(page, co_await call_process(transport, std::move(leader), method::find_cards, any_card, deadline));
    co_return page.gift_cards.empty() ? shop::CardNumber{} : page.gift_cards.front().card;
}

} // namespace bookstore::roles::catalog
