#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <boost/algorithm/string/case_conv.hpp>
#include <boost/algorithm/string/join.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/json/serialize.hpp>
#include <sys/poll.h>
#include <unistd.h>

#include <bookstore/platform/base/money.hpp>
#include <bookstore/platform/net/loop.hpp>

#include "bookstorectl/shop_api.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;
using shop::EntryNumber;

/// Of one long poll. A frontend that hangs is left after this time and --timeout.
constexpr int journal_wait_seconds = 10;

/// The members of an entry about a reservation, a checkout or money.
void add_checkout_parts(const shop::Entry& entry, int decimals, std::vector<std::string>& parts) {
    if (entry.reservation != EntryNumber{}) parts.push_back("reservation " + decimal(entry.reservation));
    if (entry.checkout && entry.checkout->sale && entry.checkout->sale->counter)
        parts.emplace_back("at the counter");
    else if (entry.checkout)
        parts.push_back("payment " + entry.checkout->method + ", " + entry.checkout->delivery);
    if (entry.expires_at) parts.push_back("until " + utc_text(*entry.expires_at));
    for (const auto& [item, quantity, line] : entry.returned)
        parts.push_back(std::to_string(quantity) + " of item " + decimal(item) +
                        (line == 0 ? "" : " in line " + std::to_string(line)) + " returned");
    if (entry.refund > 0) parts.push_back("refund " + amount(entry.refund, decimals));
    if (!entry.payment_id.empty()) parts.push_back(entry.payment_id);
    if (!entry.tracking.empty()) parts.push_back("tracking \"" + entry.tracking.text() + "\"");
    if (entry.booking && !entry.booking->method.empty()) parts.push_back(entry.booking->method);
    if (const auto& one = entry.adjustment)
        parts.push_back((one->surplus > 0 ? "keeps " : "by ") + amount(one->amount + one->surplus, decimals));
    if (entry.undone) parts.push_back(entry.undone->step + " of entry " + decimal(entry.undone->entry));
    if (entry.invoice) parts.push_back("number " + entry.invoice->number);
    if (const auto& change = entry.tax_change)
        parts.push_back(change->to.country == change->from.country && !change->to.classes.empty()
                            ? "rates " + boost::join(change->to.rates, " and ")
                            : "country " + change->to.country);
    if (!entry.dispute.empty()) parts.push_back("dispute " + entry.dispute.text());
    for (const shop::CardMovement& moved : entry.gift_cards.value_or(shop::CardChange()).movements)
        parts.push_back("gift card " + decimal(moved.card) + (moved.amount < 0 ? " " : " +") +
                        amount(moved.amount, decimals));
    const shop::TillFacts till = entry.till.value_or(shop::TillFacts());
    if (!till.name.empty()) parts.push_back("till " + till.name);
    if (till.amount != 0) parts.push_back("cash " + amount(till.amount, decimals));
    if (till.counted) parts.push_back("counted " + amount(*till.counted, decimals));
}

/// "41  2026-01-31 12:00:00 UTC  order.placed   order 12, total 4.00, item 7 -2"
std::string show_entry(const shop::Entry& entry, int decimals, const Style& style) {
    constexpr std::size_t type_width = 13;
    const std::string currency = boost::to_upper_copy(entry.currency.text()); // of a payment without an order
    if (!currency.empty()) decimals = base::decimals_of(currency);
    std::vector<std::string> parts;
    if (entry.order != shop::OrderNumber{}) parts.push_back("order " + decimal(entry.order));
    if (entry.total)
        parts.push_back("total " + amount(*entry.total, decimals) + (currency.empty() ? "" : " " + currency));
    for (const auto& [item, delta] : entry.stock)
        if (entry.type != shop::entry_type::supplier_ordered)
            parts.push_back("item " + decimal(item) + (delta < 0 ? " " : " +") + std::to_string(delta));
    const shop::SupplyChange supply = entry.supply.value_or(shop::SupplyChange());
    for (const auto& [item, delta] : supply.lines)
        parts.push_back("item " + decimal(item) + " on order " + (delta < 0 ? "" : "+") +
                        std::to_string(delta));
    const shop::Purchasing purchase = entry.purchase.value_or(shop::Purchasing());
    for (const shop::PurchasedCopies& line : purchase.lines)
        parts.push_back("item " + decimal(line.item) + " bought at " + amount(line.price, decimals) +
                        (line.line ? ", " + amount(line.line->total, decimals) + " in all" : ""));
    if (purchase.revalues) parts.emplace_back("revalued");
    if (const std::string name = supply.supplier + purchase.supplier; !name.empty())
        parts.push_back("supplier \"" + name + "\"");
    for (const auto& [item, delta] : entry.shortfall_deltas())
        parts.push_back("item " + decimal(item) + " shortfall " + (delta < 0 ? "" : "+") +
                        std::to_string(delta));
    for (const shop::QueueDelta& change : entry.queue_deltas())
        for (const auto& [name, delta] :
             {std::pair(" waiting ", change.waiting), {" orderable ", change.orderable}})
            if (delta != 0)
                parts.push_back("item " + decimal(change.item) + name + (delta < 0 ? "" : "+") +
                                std::to_string(delta));
    if (const auto& book = entry.book) {
        if (entry.stock.empty()) parts.push_back("item " + decimal(book->id));
        parts.push_back("\"" + book->title + "\" (" + book->topic + ") at " + amount(book->cost, decimals));
    }
    std::vector<std::string> changed = entry.changed;
    if (entry.book && std::erase(changed, "listed") > 0)
        parts.emplace_back(entry.book->listed ? "listed again" : "unlisted");
    if (!changed.empty()) parts.push_back("new " + boost::join(changed, " and "));
    if (entry.staff && !entry.staff->name.empty())
        parts.push_back(entry.staff->name + " (" + entry.staff->role + ")");
    add_checkout_parts(entry, decimals, parts);
    if (!entry.reason.empty()) parts.push_back("reason \"" + entry.reason + "\"");
    if (const auto& import = entry.import)
        parts.push_back((import->undoes == EntryNumber{} ? "import " : "undoes import ") +
                        decimal(import->id));
    if (entry.kept) parts.push_back("continues after entry " + decimal(*entry.kept));
    if (!entry.by.empty()) parts.push_back("by " + entry.by);
    return decimal(entry.number) + "  " + style.dim(utc_text(entry.at)) + "  " +
           style.bold(padded(printable(entry.type), type_width)) + "  " + printable(boost::join(parts, ", "));
}

bool is_output_pipe_closed() {
    pollfd state{STDOUT_FILENO, 0, 0};
    return ::poll(&state, 1, 0) > 0 && (state.revents & POLLNVAL) == 0;
}

/// Prints the entries that the options select, each once. `context` outlives it.
class JournalPrinter {
public:
    /// Throws UsageError.
    explicit JournalPrinter(Context& context)
        : context_(context),
          after_(static_cast<EntryNumber>(context.options.number("after", 0, 0, shop::entry_number_max))) {
        for (const std::string name : {"item", "order"})
            if (context.options.has(name))
                filters_ += "&" + name + "=" + std::to_string(context.options.number(name, 0, 1, INT64_MAX));
    }

    /// Up to the entry that is the last one now, so that it ends in a busy shop, too.
    awaitable<void> print_all() {
        const EntryNumber last = co_await find_last();
        decimals_ = co_await shown_decimals(context_);
        for (bool more = true; more && context_.out;) {
            const EntryNumber before = after_;
            const http::Response response = co_await context_.shop.send(request(after_), Repeat::always);
            print(response);
            more = before < after_ && after_ < last;
        }
    }

    /// Until the output fails. Throws CommandFailed when a frontend refuses the request for good.
    awaitable<void> follow() {
        decimals_ = co_await shown_decimals(context_);
        while (context_.out) {
            const http::Response response = co_await wait_for_entries();
            print(response);
        }
    }

private:
    /// The problem that refuses an `after` beyond the journal.
    struct Beyond {
        EntryNumber last{};
        static constexpr auto fields() { return list(field("last", &Beyond::last)); }
    };

    http::ClientRequest request(EntryNumber after) const {
        return request_to(http::Verb::get, "/v1/journal?limit=1000&after=" + decimal(after) + filters_);
    }

    static void require_journal(const http::Response& response) {
        if (response.status == 404)
            throw CommandFailed("this frontend has no journal; upgrade all processes of the shop");
        require_success(response);
    }

    awaitable<EntryNumber> find_last() {
        constexpr EntryNumber highest{shop::entry_number_max};
        const http::Response response = co_await context_.shop.send(request(highest), Repeat::always);
        if (response.status != 410) require_journal(response);
        co_return parse<Beyond>(response).last;
    }

    /// Asks the frontends in turn until one answers. ShopClient would give up, and would divide its time
    /// among the frontends.
    awaitable<http::Response> wait_for_entries() {
        constexpr base::Duration pause_between_rounds = base::milliseconds(200);
        const Options& options = context_.options;
        base::Scheduler& scheduler = context_.scheduler;
        http::ClientRequest poll = request(after_);
        poll.target += "&wait=" + std::to_string(journal_wait_seconds);
        if (!options.admin_secret.empty())
            poll.headers.emplace_back("Authorization", "Bearer " + options.admin_secret);
        for (std::size_t attempts = 1;; ++attempts) {
            const net::Endpoint& frontend = options.endpoints[frontend_];
            const auto deadline = scheduler.now() + base::seconds(journal_wait_seconds) + options.timeout;
            auto answer = co_await context_.http.send(frontend, poll, deadline);
            if (classify(answer, Repeat::always) == AttemptOutcome::answered) co_return std::move(*answer);
            frontend_ = (frontend_ + 1) % options.endpoints.size();
            if (attempts == options.endpoints.size())
                context_.warn("no frontend answers; trying again until one does (" +
                              net::to_string(frontend) + ": " +
                              (answer ? problem_text(*answer) : answer.error().message()) + ")");
            if (attempts % options.endpoints.size() == 0)
                co_await net::sleep_until(scheduler, scheduler.now() + pause_between_rounds);
        }
    }

    /// Flushes each page, so that a reader never waits for the rest of a line.
    void print(const http::Response& response) {
        require_journal(response);
        const auto page = parse<EntryPage>(response);
        if (context_.json()) {
            const auto sent = boost::json::parse(response.body); // with the members of later releases
            for (const auto& entry : sent.at("entries").as_array())
                context_.out << boost::json::serialize(entry) << "\n";
        } else {
            for (const shop::Entry& entry : page.entries)
                context_.out << show_entry(entry, decimals_, context_.style) << "\n";
        }
        context_.out << std::flush;
        after_ = std::max(after_, page.next);
    }

    Context& context_;
    EntryNumber after_; ///< all selected entries up to this one are printed
    std::string filters_;
    int decimals_ = 0;
    std::size_t frontend_ = 0; ///< index of the one to poll
};

awaitable<void> print_journal(Context& context) {
    JournalPrinter printer(context);
    if (context.options.has("follow"))
        co_await printer.follow();
    else
        co_await printer.print_all();
}

/// A request cannot be cancelled, so the printing is a task of its own. When the command ends first, the
/// event loop destroys that task.
awaitable<int> journal(Context& context) {
    TaskGroup printing(co_await boost::asio::this_coro::executor);
    const auto task = [&context] { return print_journal(context); };
    printing.start(task);
    for (bool done = false; !done;) {
        const bool interrupted = co_await context.interruption.sleep(base::milliseconds(50));
        if (is_output_pipe_closed()) throw PipeClosed();
        if (interrupted && context.options.has("follow")) co_return 0;
        if (interrupted) throw CommandFailed("interrupted");
        done = printing.idle();
    }
    co_await printing.wait();
    co_return 0;
}

constexpr CommandOption journal_options[] = {
    {"follow", "", "Then shows new entries as they come, until Ctrl-C."},
    {"item", "N", "Only entries about this book."},
    {"order", "N", "Only entries about this order."},
    {"after", "N", "Begins after this entry: 0."},
};

} // namespace

const Command journal_command{
    .name = "journal",
    .synopsis = "[--follow]",
    .summary = "Shows every change of books, stock and orders.",
    .details =
        "Shows a line for each entry of the journal, oldest first: its number, time and type, and what\n"
        "changed. With --output=json each line is an entry as GET /v1/journal has it. When a frontend "
        "fails,\n"
        "--follow goes on at another one, or waits until one answers; no entry is lost or shown twice.\n"
        "Needs the admin credential when the shop has one.\n",
    .options = journal_options,
    .run = &journal,
};

} // namespace bookstore::ctl
