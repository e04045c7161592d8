#include <bookstore/protocol/checkout.hpp>

#include <algorithm>
#include <set>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include <prometheus/gauge.h>

#include <bookstore/platform/base/limit_gauges.hpp>
#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/base/text.hpp>
#include <bookstore/platform/record/json_reader.hpp>
#include <bookstore/protocol/customer_patch.hpp>
#include <bookstore/shop/customers.hpp>
#include <bookstore/shop/ledger.hpp>

#include "roles/group/clock_exchange.hpp"
#include "roles/order/orders/order_reader.hpp"
#include "roles/order/services.hpp"

namespace bookstore::roles::order {
namespace {

using base::Errc;
using boost::asio::awaitable;
using shop::Customers;

constexpr std::size_t customer_rows_at_once = 500;
constexpr base::Duration erasure_interval_max = base::seconds(60);
/// A new leader begins soon, so frequent changes of leader do not put off the work.
constexpr base::Duration leader_check_interval = base::seconds(2);
constexpr base::Duration erasure_step_time = base::seconds(10);
constexpr base::Duration invoice_address_time = std::chrono::days(3'653); ///< ten years

struct StoredCustomer : shop::CustomerRow {
    std::uint64_t hash = 0;

    shop::CustomerChange change(std::optional<shop::Customer> replacement) const {
        return {customer, hash, std::move(replacement), row, at};
    }
};

base::WallTime time_before(base::WallTime time, base::Duration span) {
    return base::WallTime{static_cast<std::int64_t>(time) -
                          std::chrono::duration_cast<base::milliseconds>(span).count()};
}

awaitable<base::result<std::vector<StoredCustomer>>>
read_customer_rows(OrderReplica& replica, base::Selection selection, base::TimePoint deadline) {
    const std::vector<std::uint64_t> emptied = replica.state().customers().emptied_rows();
    CO_TRY(rows, co_await read_archive(replica, replica.state(), selection, deadline));
    std::vector<StoredCustomer> found;
    for (const base::Row& row : rows) {
        found.push_back({shop::CustomerRow::of(row), base::row_hash(selection.table, row)});
        if (std::ranges::binary_search(emptied, found.back().row)) found.back().data.reset();
    }
    co_return found;
}

/// The row that has the customer's data, or a row without data.
awaitable<base::result<StoredCustomer>> read_current_row(OrderReplica& replica, std::uint64_t id,
                                                         base::TimePoint deadline) {
    StoredCustomer current;
    if (id == 0) co_return current;
    const base::Selection selection = Customers::select_customer(id);
    CO_TRY(rows, co_await read_customer_rows(replica, selection, deadline));
    if (!rows.empty()) current = std::move(rows.back());
    co_return current;
}

/// An erasure has left only the recipient of an invoice.
bool has_only_recipient(const shop::CustomerRow& row) {
    if (row.row == row.customer || !row.data) return false;
    const shop::Customer& data = *row.data;
    return data.billing && data == shop::Customer::of(*data.billing);
}

struct OrderOfCustomer {
    shop::EntryNumber placed{}; ///< 0: there is no order
    shop::OrderNumber number{};
    bool is_cancelled = false, has_balance = false;
    bool has_invoice = false; ///< that names this customer
    base::WallTime changed_at{};
};

class CustomerService final : public Service {
public:
    explicit CustomerService(const ServiceContext& context)
        : node_(context.node),
          replica_(context.replica),
          journal_(context.journal),
          link_(context.link),
          settings_(context.node.config.checkout),
          overdue_customers_(context.node.metrics.gauge(
              "bookstored_overdue_customers", "At the leader: customers whose erasure by age pauses")) {}

    void start() override;
    void stop() override { task_.stop(); }

private:
    const Customers& customers() const { return replica_.state().customers(); }
    base::TimePoint step_deadline() const { return node_.scheduler.now() + erasure_step_time; }

    /// Customers::keys_max, or more if the memory allows it.
    std::uint64_t keys_max() const {
        return std::max<std::uint64_t>(Customers::keys_max,
                                       node_.config.remembered_bytes_max / 2 / Customers::key_bytes);
    }

    Call<Encoded> store(Encoded commands, base::TimePoint deadline);
    Call<std::string> store_one(std::string command, base::TimePoint deadline);
    awaitable<base::result<EditCustomerAnswer>> edit(EditCustomer request, base::TimePoint deadline);
    Call<std::optional<shop::Billing>> read_billing(std::uint64_t id, base::TimePoint deadline);
    /// As far as this replica has applied the journal.
    awaitable<base::result<OrderOfCustomer>> order_of(std::uint64_t id, base::TimePoint deadline);
    bool needs_confirmation(const std::optional<shop::Customer>& before,
                            const std::optional<shop::Customer>& after) const {
        return before && after && !after->email.empty() && before->email != after->email &&
               !node_.config.mail.server.empty();
    }
    /// Returns Done or Outdated.
    awaitable<base::result<shop::OrderOutcome>> propose(shop::OrderCommand command, base::TimePoint deadline);

    LeaderTask::Options task_options();
    bool is_erasure_due();
    awaitable<void> erase();
    void report(const std::string& cause) const;
    void set_paused(bool paused) {
        paused_ = paused;
        if (!paused) overdue_customers_.Set(0);
    }
    awaitable<base::result<void>> erase_by_age();
    awaitable<base::result<void>> forget_keys(base::WallTime now);
    /// During a pause it only counts them.
    awaitable<base::result<void>> erase_old_rows(base::WallTime now);
    /// Adds the erasures for a page of rows to `command`. Returns the last row; 0: no later one is old.
    awaitable<base::result<std::uint64_t>> find_old_rows(std::uint64_t after, shop::ChangeCustomers& command);
    /// Spares orders that are open, have a balance or have changed lately, and leaves an invoice its address.
    /// `old` is by row.
    awaitable<base::result<void>> add_erasures(const std::map<std::uint64_t, StoredCustomer>& old,
                                               shop::ChangeCustomers& command);

    NodeContext node_;
    OrderReplica& replica_;
    JournalReader& journal_;
    ShopLink& link_;
    const cluster::CheckoutSettings& settings_;
    prometheus::Gauge& overdue_customers_;
    base::LimitGauges limits_{node_.metrics, node_.scheduler};
    std::uint64_t series_ = 0; ///< for StoreCustomer; 0 until the first one

    LeaderTask task_{node_, replica_, task_options()};
    bool leads_ = false; ///< at the last check, and with an agreed time
    bool purging_ = false;
    bool paused_ = false;
    base::TimePoint next_search_{};
    std::uint64_t erased_until_ = 0; ///< no row up to here has data
};

void CustomerService::start() {
    serve(node_.transport, method::store_customer, std::bind_front(&CustomerService::store_one, this));
    serve(node_.transport, method::store_customers, std::bind_front(&CustomerService::store, this));
    for (const auto call : {method::edit_customer, method::edit_seen_customer})
        serve(node_.transport, call, std::bind_front(&CustomerService::edit, this));
    serve(node_.transport, method::read_billing, std::bind_front(&CustomerService::read_billing, this));
    task_.start({});
}

Call<Encoded> CustomerService::store(Encoded commands, base::TimePoint deadline) {
    if (commands.empty()) co_return Errc::protocol_error;
    // All have their time from one clock.
    if (!is_timely(*node_.time, cluster::Role::order, commands.front())) co_return Errc::not_ready;
    if (series_ == 0) { // after a restore or a recovery, the missing entries name ids that are in use
        CO_CHECK(co_await journal_.catch_up(deadline));
        series_ = replica_.status().generation + 1;
    }
    replication::PackedStrings completed;
    for (const std::string& bytes : commands) {
        auto decoded = shop::decode_order_command(bytes);
        auto* command = decoded ? std::get_if<shop::StoreCustomer>(&*decoded) : nullptr;
        if (command == nullptr) co_return Errc::protocol_error;
        command->series = series_;
        if (keys_max() > Customers::keys_max) command->keys_max = keys_max();
        command->notes_repetition = true;
        completed.add(shop::encode(*decoded));
    }
    CO_TRY(applied, co_await replica_.propose_all_anywhere(std::move(completed), deadline));
    co_return Encoded(applied.outcomes.begin(), applied.outcomes.end());
}

Call<std::string> CustomerService::store_one(std::string command, base::TimePoint deadline) {
    Encoded commands(1, command);
    CO_TRY(outcomes, co_await store(std::move(commands), deadline));
    co_return std::move(outcomes.at(0));
}

awaitable<base::result<shop::OrderOutcome>> CustomerService::propose(shop::OrderCommand command,
                                                                     base::TimePoint deadline) {
    CO_TRY(applied, co_await replica_.propose_anywhere(shop::encode(command), deadline));
    const auto outcome = shop::decode_order_outcome(applied.outcome);
    if (!outcome || std::holds_alternative<shop::InvalidCommand>(*outcome)) co_return Errc::protocol_error;
    co_return outcome;
}

awaitable<base::result<EditCustomerAnswer>> CustomerService::edit(EditCustomer request,
                                                                  base::TimePoint deadline) {
    while (node_.scheduler.now() < deadline) {
        CO_CHECK(co_await replica_.read_barrier(deadline));
        shop::ChangeCustomers command{customers().changes(), {}, node_.scheduler.wall_now()};
        CO_TRY(current, co_await read_current_row(replica_, request.id, deadline));
        EditCustomerAnswer answer;
        if (current.data && request.patch) {
            // NOLINTNEXTLINE(bugprone-unchecked-optional-access): checked above
            auto patched = patched_customer(*current.data, *request.patch);
            if (patched.value) add_mark(*patched.value, request.mark);
            answer = {std::move(patched.value), std::move(patched.problem)};
        }
        if (!answer.problem.empty() || answer.customer == current.data) co_return answer;
        if (request.seen && request.seen != current.data) {
            answer = {current.data, "", true};
            co_return answer;
        }
        command.changes.push_back(current.change(answer.customer));
        if (needs_confirmation(current.data, answer.customer)) {
            CO_TRY(order, co_await order_of(request.id, deadline));
            if (order.placed != shop::EntryNumber{} && !order.is_cancelled)
                command.mail =
                    shop::UnsentMail::of(order.placed, order.number, std::string(shop::email_corrected),
                                         shop::mail_recipient::customer, command.at);
        }
        CO_TRY(done, co_await propose(std::move(command), deadline));
        if (std::holds_alternative<shop::Done>(done)) co_return answer;
    }
    co_return Errc::timed_out;
}

Call<std::optional<shop::Billing>> CustomerService::read_billing(std::uint64_t id, base::TimePoint deadline) {
    CO_CHECK(co_await replica_.read_barrier(deadline));
    CO_TRY(found, co_await read_customer(replica_, id, deadline));
    co_return found.value_or(shop::Customer()).billing.unboxed();
}

awaitable<base::result<OrderOfCustomer>> CustomerService::order_of(std::uint64_t id,
                                                                   base::TimePoint deadline) {
    const base::Selection selection = Customers::select_orders(id, {}, 1);
    CO_TRY(keys, co_await read_archive(replica_, replica_.state(), selection, deadline));
    OrderOfCustomer found;
    if (keys.empty()) co_return found;
    const std::vector numbers(1,
                              static_cast<shop::OrderNumber>(std::get<std::int64_t>(keys.front().front())));
    if (!replica_.state().is_recorded(numbers.front())) co_return found;
    OrderReader reader(replica_, journal_);
    CO_TRY(rows, co_await reader.rows(numbers, deadline));
    CO_TRY(history, co_await reader.history(rows.front(), deadline));
    const shop::OrderView order = state_after(rows.front(), history);
    if (!history.empty())
        found = {history.front().number,
                 order.number,
                 order.is_cancelled(),
                 shop::balance_of(order) != 0,
                 std::ranges::count(order.issued(), id, &shop::Invoice::billing) > 0,
                 history.back().at};
    co_return found;
}

LeaderTask::Options CustomerService::task_options() {
    return {.name = "erasure",
            .pause =
                [this] {
                    return std::min(settings_.erase_within / 4,
                                    leads_ ? erasure_interval_max : leader_check_interval);
                },
            .observe = [this] { limits_.measure("checkout_keys", customers().key_count(), keys_max()); },
            .is_due = [this] { return is_erasure_due(); },
            .run = [this] { return erase(); },
            .report = [this](const std::string& cause) { report(cause); }};
}

bool CustomerService::is_erasure_due() {
    // A shop that has given up its checkout may still have personal data.
    if ((node_.config.settings.has_checkout() || !customers().empty()) && !std::exchange(purging_, true))
        replica_.purge_within(settings_.erase_within);
    leads_ = task_.leads() && node_.time->is_agreed();
    if (!leads_) set_paused(false);
    return leads_ && !customers().empty();
}

awaitable<void> CustomerService::erase() {
    const auto done = co_await erase_by_age();
    if (!done) report(done.error().message());
}

void CustomerService::report(const std::string& cause) const {
    if (task_.leads())
        base::log::warning("cannot erase old personal data; will try again", {{"cause", cause}});
}

awaitable<base::result<void>> CustomerService::erase_by_age() {
    const auto catalog = co_await link_.ask(method::find_overdue, no_request, step_deadline());
    base::result<void> done;
    if (!catalog) co_return catalog.error();
    if (paused_ != catalog->waits()) next_search_ = {};
    set_paused(catalog->waits());
    // The catalog has checked this time for jumps. The clocks may jump again during the search.
    if (!paused_) done = co_await forget_keys(catalog->at);
    if (done) done = co_await erase_old_rows(catalog->at);
    co_return done;
}

awaitable<base::result<void>> CustomerService::forget_keys(base::WallTime now) {
    // A checkout that is being made has stored its data, but has no entry yet. It may take twice the usual
    // time.
    const base::Duration kept = std::max(settings_.erase_within, 3 * node_.config.http.request_time);
    const shop::ForgetCustomers command{time_before(now, kept), now};
    const base::result<void> done;
    if (!customers().has_keys_before(command.before)) co_return done;
    // The entries say which data is in use.
    CO_CHECK(co_await journal_.catch_up(step_deadline()));
    while (task_.leads() && customers().has_keys_before(command.before)) {
        CO_CHECK(co_await propose(command, step_deadline()));
    }
    co_return done;
}

awaitable<base::result<void>> CustomerService::erase_old_rows(base::WallTime now) {
    const base::result<void> done;
    if (settings_.keep_customers == base::Duration{} || node_.scheduler.now() < next_search_) co_return done;
    CO_CHECK(co_await journal_.catch_up(step_deadline()));
    std::size_t overdue = 0;
    for (std::uint64_t after = erased_until_; task_.leads();) {
        shop::ChangeCustomers command{customers().changes(), {}, now};
        CO_TRY(last, co_await find_old_rows(after, command));
        if (const std::size_t count = command.changes.size(); paused_) {
            overdue += count;
            overdue_customers_.Set(static_cast<double>(overdue));
        } else if (count > 0) {
            CO_TRY(applied, co_await propose(std::move(command), step_deadline()));
            if (std::holds_alternative<shop::Outdated>(applied)) continue;
            base::log::info("erased personal data after checkout.keep-customers-days",
                            {{"customers", count}});
        }
        after = last;
        if (after != 0) continue;
        next_search_ = node_.scheduler.now() + settings_.erase_within / 4;
        break;
    }
    co_return done;
}

awaitable<base::result<std::uint64_t>> CustomerService::find_old_rows(std::uint64_t after,
                                                                      shop::ChangeCustomers& command) {
    const base::WallTime before = time_before(command.at, settings_.keep_customers);
    const base::Selection page = Customers::select_rows(after, customer_rows_at_once);
    CO_TRY(rows, co_await read_customer_rows(replica_, page, step_deadline()));
    std::map<std::uint64_t, StoredCustomer> old; // by row
    std::uint64_t last = rows.size() < page.limit ? 0 : rows.back().row;
    for (const StoredCustomer& row : rows) {
        // A row from the future was stored with a wrong clock, and does not end the search.
        if (row.at >= before && row.at <= command.at) {
            last = 0;
            break;
        }
        base::result<StoredCustomer> current = row;
        if (!row.data) current = co_await read_current_row(replica_, row.customer, step_deadline());
        if (!current) co_return current.error();
        if (!current->data && after == erased_until_) erased_until_ = row.row;
        after = row.row;
        if (current->data && row.at < before) old.emplace(current->row, *current);
    }
    if (!old.empty()) CO_CHECK(co_await add_erasures(old, command));
    co_return last;
}

awaitable<base::result<void>>
CustomerService::add_erasures(const std::map<std::uint64_t, StoredCustomer>& old,
                              shop::ChangeCustomers& command) {
    const std::vector<std::uint64_t> open = replica_.state().open_customers();
    for (const StoredCustomer& row : old | std::views::values) {
        std::optional<shop::Customer> rest;
        const auto billing = row.data.value_or(shop::Customer()).billing;
        if (billing && row.at >= time_before(command.at, invoice_address_time))
            rest = shop::Customer::of(*billing);
        if (rest == row.data || std::ranges::binary_search(open, row.customer) ||
            customers().has_open_checkout(row.customer))
            continue;
        CO_TRY(order, co_await order_of(row.customer, step_deadline()));
        if (order.placed != shop::EntryNumber{} && !order.has_invoice) rest.reset();
        if (!order.has_balance && order.changed_at < time_before(command.at, settings_.keep_customers))
            command.changes.push_back(row.change(std::move(rest)));
    }
    co_return base::result<void>();
}

} // namespace

std::unique_ptr<Service> make_customer_service(const ServiceContext& context) {
    return std::make_unique<CustomerService>(context);
}

awaitable<base::result<std::optional<shop::Customer>>> read_customer(OrderReplica& replica, std::uint64_t id,
                                                                     base::TimePoint deadline) {
    CO_TRY(current, co_await read_current_row(replica, id, deadline));
    co_return std::move(current.data);
}

Call<std::optional<shop::Customer>> read_whole_customer(OrderReplica& replica, std::uint64_t id,
                                                        base::TimePoint deadline) {
    CO_TRY(current, co_await read_current_row(replica, id, deadline));
    if (has_only_recipient(current)) current.data.reset();
    co_return std::move(current.data);
}

awaitable<base::result<std::vector<shop::OrderNumber>>>
orders_of_customer(OrderReplica& replica, std::string email, shop::OrderNumber after, std::size_t limit,
                   base::TimePoint deadline) {
    email = base::lower_ascii(email);
    std::set<shop::OrderNumber> orders;
    for (base::Selection page = Customers::select_email(email, 0, customer_rows_at_once);;) {
        CO_TRY(rows, co_await read_customer_rows(replica, page, deadline));
        for (const StoredCustomer& row : rows) {
            if (!row.data || base::lower_ascii(row.data->email) != email) continue;
            const base::Selection selection = Customers::select_orders(row.customer, after, limit);
            CO_TRY(found, co_await read_archive(replica, replica.state(), selection, deadline));
            for (const base::Row& order : found)
                orders.insert(
                    shop::OrderNumber{static_cast<std::uint64_t>(std::get<std::int64_t>(order.front()))});
            while (orders.size() > limit)
                orders.erase(std::prev(orders.end()));
        }
        if (rows.size() < page.limit) break;
        page.after = static_cast<std::int64_t>(rows.back().row);
    }
    co_return std::vector(orders.begin(), orders.end());
}

Call<std::map<std::uint64_t, shop::Customer>>
read_whole_customers(OrderReplica& replica, std::vector<std::int64_t> ids, base::TimePoint deadline) {
    std::map<std::uint64_t, shop::Customer> found;
    if (ids.empty()) co_return found;
    base::Selection first_rows =
        Customers::select_rows(static_cast<std::uint64_t>(ids.front() - 1), ids.size());
    first_rows.keys = std::move(ids);
    CO_TRY(rows, co_await read_customer_rows(replica, first_rows, deadline));
    for (StoredCustomer& row : rows) {
        if (!row.data && row.customer != 0) { // it was corrected
            CO_TRY(current, co_await read_current_row(replica, row.customer, deadline));
            row = std::move(current);
        }
        if (has_only_recipient(row)) continue;
        if (std::optional<shop::Customer>& data = row.data) found.emplace(row.customer, std::move(*data));
    }
    co_return found;
}

} // namespace bookstore::roles::order
