#include <bookstore/protocol/order_queries.hpp>

#include <algorithm>
#include <set>

#include <boost/algorithm/string/case_conv.hpp>

#include <bookstore/platform/base/text.hpp>
#include <bookstore/shop/outbox.hpp>

#include "roles/order/orders/ledger_cache.hpp"
#include "roles/order/orders/search_texts.hpp"

namespace bookstore::roles::order {
namespace {

/// To limit the work in one turn of the loop, searching this many bytes in memory counts as reading one
/// order.
constexpr std::size_t searched_bytes_like_one_read = 500;

bool passes_filters(const shop::OrderView& order, bool has_unsent_mails, const ListOrders& wanted,
                    base::WallTime now) {
    const bool flagged = has_unsent_mails || !flags_at(order, now).empty();
    return (wanted.status.empty() || order.status == wanted.status) &&
           (wanted.payment.empty() || order.payment == wanted.payment) && (flagged || !wanted.flagged);
}

/// The smallest index that has all wanted orders, except for those that only a mail flags.
std::optional<OrderIndex> index_for(const ListOrders& wanted) {
    if (wanted.flagged) return OrderIndex::flagged;
    if (wanted.needs == "overdue") return OrderIndex::overdue;
    if (wanted.needs == "packing") return OrderIndex::needs_packing;
    const bool unpaid = wanted.payment == shop::payment_status::unpaid;
    if (wanted.status == shop::order_status::cancelled) return OrderIndex::cancelled;
    if (wanted.needs == "payment" || (unpaid && !wanted.status.empty())) return OrderIndex::needs_payment;
    return unpaid ? std::optional(OrderIndex::unpaid) : std::nullopt;
}

class OrderQueries final : public Service {
public:
    OrderQueries(const ServiceContext& context, GroupDisk& disk, shop::OrderState& state)
        : context_(context),
          state_(state),
          orders_(context.replica, context.journal),
          ledger_(context, orders_, disk) {
        state_.watch_customers([this](std::uint64_t id) {
            blocks_.drop(id);
            ++customer_changes_;
        });
    }
    ~OrderQueries() override { state_.watch_customers({}); }

    void start() override {
        rpc::Transport& transport = context_.node.transport;
        serve(transport, method::read_order, std::bind_front(&OrderReader::read, &orders_));
        serve(transport, method::recall_reservation, std::bind_front(&OrderReader::recall, &orders_));
        serve(transport, method::list_orders, std::bind_front(&OrderQueries::page, this));
        serve(transport, method::read_sales, std::bind_front(&LedgerCache::sales, &ledger_));
        serve(transport, method::read_ledger, std::bind_front(&LedgerCache::ledger, &ledger_));
        serve(transport, method::read_invoices, std::bind_front(&LedgerCache::invoices, &ledger_));
        serve_supply(ledger_);
        serve_tills(ledger_);
        serve_gift_cards(ledger_);
        ledger_.start();
    }
    void stop() override { ledger_.stop(); }

private:
    using Numbers = std::vector<shop::OrderNumber>;

    Call<OrderList> page(ListOrders wanted, base::TimePoint deadline);
    Call<Numbers> candidates(ListOrders wanted, std::size_t limit, base::TimePoint deadline);
    /// The candidates for ListOrders::sought. Sets `page.next` if it ends before the last order.
    Call<Numbers> search(ListOrders wanted, OrderList& page, base::TimePoint deadline);
    /// The recorded orders of a SearchBlock, in rising order.
    Numbers orders_in_block(std::uint64_t index) const;
    /// Reads the SearchBlock that contains `numbers` from disk, searches it, and caches it for the next
    /// search.
    Call<std::set<shop::OrderNumber>> search_on_disk(Numbers numbers, const NamePattern& pattern,
                                                     base::TimePoint deadline);
    void add_orders_with_mails(Numbers& numbers, const ListOrders& wanted, std::size_t limit) const;
    Call<Numbers> newest_of_customer(ListOrders wanted, std::size_t limit, base::TimePoint deadline);
    /// Nothing when the filters leave the order out.
    Call<std::optional<ShownOrder>> select(const ListOrders& wanted, shop::OrderView order,
                                           base::TimePoint deadline);

    ServiceContext context_;
    shop::OrderState& state_;
    OrderReader orders_;
    LedgerCache ledger_;
    SearchBlocks blocks_;
    std::uint64_t customer_changes_ = 0;
};

Call<OrderList> OrderQueries::page(ListOrders wanted, base::TimePoint deadline) {
    if (wanted.limit == 0 || wanted.limit > base::limits::page_orders_max)
        co_return base::Errc::invalid_argument;
    const base::Scheduler& clock = context_.node.scheduler;
    const base::TimePoint stop = deadline - (deadline - clock.now()) / 2;
    CO_CHECK(co_await context_.journal.catch_up_with_customers(deadline));

    constexpr shop::OrderNumber beyond_all{shop::order_number_max + 1};
    wanted.after = std::min(wanted.after, beyond_all);
    if (wanted.newest && wanted.after == shop::OrderNumber{}) wanted.after = beyond_all;
    OrderList found;
    auto finding = wanted.sought.empty() ? candidates(wanted, ListOrders::examined_max + 1, deadline)
                                         : search(wanted, found, deadline);
    CO_TRY(numbers, co_await std::move(finding));

    std::vector<shop::Order> rows;
    std::vector<std::vector<shop::Entry>> histories;
    std::size_t bytes = 0, first = 0; // rows[0] is the order numbers[first]
    for (std::size_t at = 0; at < numbers.size(); ++at) {
        if (found.orders.size() == wanted.limit || at == ListOrders::examined_max ||
            bytes > ListOrders::page_bytes_max || (at > 0 && clock.now() >= stop)) {
            found.next = numbers[at - 1];
            break;
        }
        if (at == first + rows.size()) {
            const std::size_t count = std::min(
                {OrderReader::histories_max, numbers.size() - at, std::max<std::size_t>(wanted.limit, at)});
            const auto some = std::span(numbers).subspan(at, count);
            const Numbers batch(some.begin(), some.end());
            CO_TRY(read, co_await orders_.rows(batch, deadline));
            CO_TRY(entries, co_await orders_.histories(read, deadline));
            first = at;
            rows = std::move(read);
            histories = std::move(entries);
        }
        shop::OrderView state = state_after(rows[at - first], histories[at - first]);
        CO_TRY(selected, co_await select(wanted, std::move(state), deadline));
        if (std::optional<ShownOrder>& order = selected) {
            bytes += record::encode(*order).size();
            found.orders.push_back(std::move(*order));
        }
    }
    co_return found;
}

Call<OrderQueries::Numbers> OrderQueries::candidates(ListOrders wanted, std::size_t limit,
                                                     base::TimePoint deadline) {
    if (!wanted.email.empty() && wanted.newest)
        co_return co_await newest_of_customer(wanted, limit, deadline);
    if (!wanted.email.empty())
        co_return co_await orders_of_customer(context_.replica, wanted.email, wanted.after, limit, deadline);
    if (const auto index = index_for(wanted)) {
        const base::TimePoint now = context_.node.scheduler.now();
        auto found =
            co_await ledger_.orders(*index, wanted.after, limit, wanted.newest, now + (deadline - now) / 2);
        if (found && wanted.flagged && wanted.with_mails) add_orders_with_mails(*found, wanted, limit);
        if (found) co_return found; // a scan stands in for an index that is being built
        if (context_.replica.phase() != replication::Phase::serving) co_return base::Errc::not_ready;
    }
    if (wanted.status == shop::order_status::open)
        co_return context_.replica.state().open_orders(wanted.after, limit, wanted.newest);
    co_return orders_.numbers(wanted.after, limit, wanted.newest);
}

/// Scans the names instead of using an index on disk, because erasing a customer could not remove every copy
/// of the name from such an index.
Call<OrderQueries::Numbers> OrderQueries::search(ListOrders wanted, OrderList& page,
                                                 base::TimePoint deadline) {
    Numbers found;
    if (wanted.sought.find_first_of("0123456789") != std::string::npos) {
        const ReadInvoices by_number{
            {}, boost::to_upper_copy(wanted.sought, std::locale::classic()), base::limits::page_orders_max};
        CO_TRY(issued, co_await ledger_.invoices(by_number, deadline));
        if (issued.next) co_return base::Errc::not_ready;
        std::set<shop::OrderNumber> orders; // a number can recur after a restore
        for (const ListedInvoice& invoice : issued.invoices)
            if (wanted.newest ? invoice.order < wanted.after : invoice.order > wanted.after)
                orders.insert(invoice.order);
        if (!issued.invoices.empty())
            co_return wanted.newest ? Numbers(orders.rbegin(), orders.rend())
                                    : Numbers(orders.begin(), orders.end());
    }
    const base::Scheduler& clock = context_.node.scheduler;
    const base::TimePoint stop = clock.now() + (deadline - clock.now()) / 4;
    const NamePattern pattern(wanted.sought);
    for (std::size_t searched = 0;;) {
        const Numbers next = orders_.numbers(wanted.after, 1, wanted.newest);
        if (next.empty()) co_return found;
        if (found.size() >= wanted.limit || searched >= ListOrders::searched_max ||
            (searched > 0 && clock.now() >= stop))
            break;
        const Numbers some = orders_in_block(SearchBlock::index_of(next.front()));
        std::set<shop::OrderNumber> named;
        const SearchBlock* block = blocks_.find(SearchBlock::index_of(next.front()));
        if (block != nullptr && block->order_count() == some.size()) {
            named = block->find(pattern);
            searched += 1 + block->bytes() / searched_bytes_like_one_read;
        } else {
            CO_TRY(read, co_await search_on_disk(some, pattern, deadline));
            named = std::move(read);
            searched += some.size();
        }
        if (wanted.newest)
            found.insert(found.end(), std::make_reverse_iterator(named.lower_bound(wanted.after)),
                         named.rend());
        else
            found.insert(found.end(), named.upper_bound(wanted.after), named.end());
        wanted.after = wanted.newest ? some.front() : some.back();
    }
    page.next = wanted.after;
    co_return found;
}

OrderQueries::Numbers OrderQueries::orders_in_block(std::uint64_t index) const {
    const shop::OrderNumber before{std::max<std::uint64_t>(index * SearchBlock::orders_max, 1) - 1};
    Numbers numbers = orders_.numbers(before, SearchBlock::orders_max);
    std::erase_if(numbers, [&](shop::OrderNumber order) { return SearchBlock::index_of(order) != index; });
    return numbers;
}

Call<std::set<shop::OrderNumber>> OrderQueries::search_on_disk(Numbers numbers, const NamePattern& pattern,
                                                               base::TimePoint deadline) {
    const std::uint64_t changes_before = customer_changes_;
    const base::Selection range{shop::OrderState::customer_orders_table,
                                static_cast<std::int64_t>(numbers.front()) - 1, numbers.size()};
    CO_TRY(pairs, co_await read_archive(context_.replica, context_.replica.state(), range, deadline));
    std::multimap<std::int64_t, shop::OrderNumber> by_customer;
    for (const base::Row& pair : pairs)
        if (const auto order = static_cast<shop::OrderNumber>(std::get<std::int64_t>(pair[0]));
            order <= numbers.back())
            by_customer.emplace(std::get<std::int64_t>(pair[1]), order);
    std::vector<std::int64_t> ids;
    std::ranges::unique_copy(by_customer | std::views::keys, std::back_inserter(ids));
    CO_TRY(customers, co_await read_whole_customers(context_.replica, ids, deadline));
    const base::Selection sold{shop::OrderState::orders_table, range.after, numbers.size()};
    CO_TRY(rows, co_await read_archive(context_.replica, context_.replica.state(), sold, deadline));

    SearchBlock block(SearchBlock::index_of(numbers.front()));
    for (const base::Row& row : rows)
        if (const shop::Order order = shop::OrderState::order_of(row); order.number <= numbers.back())
            block.add_order(order);
    for (const auto& [key, order] : by_customer) { // an erased customer may get a name again
        const auto id = static_cast<std::uint64_t>(key);
        block.add_customer(order, id, customers[id]);
    }
    block.finish();
    std::set<shop::OrderNumber> found = block.find(pattern);
    // Do not cache the block if a customer changed while it was read: it may hold an erased name.
    if (customer_changes_ == changes_before) blocks_.keep(std::move(block));
    co_return found;
}

void OrderQueries::add_orders_with_mails(Numbers& numbers, const ListOrders& wanted,
                                         std::size_t limit) const {
    const auto precedes = [&](shop::OrderNumber a, shop::OrderNumber b) {
        return wanted.newest ? b < a : a < b;
    };
    const shop::OrderState& state = context_.replica.state();
    for (const shop::UnsentMail& mail : state.outbox().problems({}))
        if (precedes(wanted.after, mail.order) && state.is_recorded(mail.order))
            numbers.push_back(mail.order);
    std::ranges::sort(numbers, precedes);
    numbers.erase(std::unique(numbers.begin(), numbers.end()), numbers.end());
    numbers.resize(std::min(numbers.size(), limit));
}

/// A customer's orders can only be read in rising order, so this reads all that are below `wanted.after`.
Call<OrderQueries::Numbers> OrderQueries::newest_of_customer(ListOrders wanted, std::size_t limit,
                                                             base::TimePoint deadline) {
    Numbers newest;
    for (shop::OrderNumber after{}; after < wanted.after;) {
        CO_TRY(some, co_await orders_of_customer(context_.replica, wanted.email, after, limit, deadline));
        newest.insert(newest.begin(),
                      std::make_reverse_iterator(std::ranges::lower_bound(some, wanted.after)), some.rend());
        newest.resize(std::min(newest.size(), limit));
        if (some.size() < limit) break;
        after = some.back();
    }
    co_return newest;
}

Call<std::optional<ShownOrder>> OrderQueries::select(const ListOrders& wanted, shop::OrderView order,
                                                     base::TimePoint deadline) {
    std::optional<ShownOrder> shown;
    std::vector<shop::UnsentMail> mails;
    if (wanted.with_mails) mails = context_.replica.state().outbox().problems(order.number);
    if (!passes_filters(order, !mails.empty(), wanted, context_.node.scheduler.wall_now())) co_return shown;
    CO_TRY(customer, co_await read_customer(context_.replica, order.customer, deadline));
    if (!has_need(order, customer, wanted.needs, wanted.with_tests)) co_return shown;
    if (!wanted.with_mails) order.strip_derived();
    // The address may have changed since the search found the order.
    const std::string email = base::lower_ascii(customer.value_or(shop::Customer()).email);
    if (wanted.email.empty() || base::lower_ascii(wanted.email) == email)
        shown = ShownOrder::of(std::move(order), std::move(customer), std::move(mails));
    co_return shown;
}

} // namespace

std::unique_ptr<Service> make_order_queries(const ServiceContext& context, GroupDisk& disk,
                                            shop::OrderState& state) {
    return std::make_unique<OrderQueries>(context, disk, state);
}

} // namespace bookstore::roles::order
