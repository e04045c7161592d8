#include "roles/order/journal_copier.hpp"

#include <algorithm>
#include <map>

#include <prometheus/counter.h>
#include <prometheus/gauge.h>

#include <bookstore/platform/base/hash.hpp>
#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/base/mutant.hpp>

#include "roles/order/journal_reader.hpp"

namespace bookstore::roles::order {
namespace {

using boost::asio::awaitable;

constexpr base::Duration copy_pause = base::milliseconds(25);
/// The time between confirmations in a quiet shop, and between attempts after a failure.
constexpr base::Duration copy_interval = base::milliseconds(500);
/// More in one confirmation would delay the catalog's loop.
constexpr std::uint64_t confirmed_at_once = 1'000;
constexpr std::size_t handed_over_max = 500, recalled_at_once = 50;

template <typename T>
bool is_outcome(std::string_view bytes) {
    const auto outcome = shop::Outcome::decode(bytes);
    return outcome && outcome->is<T>();
}

} // namespace

JournalCopier::JournalCopier(const NodeContext& context, OrderReplica& replica,
                             cluster::LeaderClient& catalog)
    : context_(context),
      replica_(replica),
      catalog_(catalog),
      numbers_{context.scheduler, replica, catalog},
      pause_(copy_pause),
      found_behind_(context.metrics.counter("bookstored_orders_behind_total",
                                            "Times that this leader found that its group had lost entries")),
      task_(context, replica,
            {.name = "follower",
             .pause = [this] { return std::exchange(pause_, copy_pause); },
             .run = [this] { return run(); },
             .report = [this](const std::string& reason) { report(reason); }}) {}

awaitable<void> JournalCopier::run() {
    if (applied_term_ != task_.term()) {
        // The catalog sells once it has the cursor, so a new leader must have applied all earlier pages.
        const auto applied = co_await replica_.read_barrier(deadline());
        if (!applied) co_return;
        applied_term_ = task_.term();
        shares_shop_id_ = false;
        rules_level_ = 0;
    }
    for (bool more = active(); more;) {
        more = co_await step();
        more = more && active();
    }
}

void JournalCopier::report(const std::string& reason) {
    pause_ = copy_interval;
    if (const auto others = log_limit_.pass(context_.scheduler.now()))
        base::log::warning("cannot follow the catalog's journal; will try again",
                           {{"reason", reason}, {"others", *others}});
}

awaitable<void> JournalCopier::note_loss(shop::Cursor confirmed) {
    if (is_behind_) co_return;
    const auto leads = co_await replica_.read_barrier(deadline()); // a deposed leader is behind, too
    if (!leads || replica_.state().cursor().number >= confirmed.number) co_return;
    is_behind_ = true;
    found_behind_.Increment();
    context_.metrics
        .gauge("bookstored_orders_behind_timestamp_seconds",
               "When this leader last found that its group had lost entries")
        .Set(base::unix_seconds(context_.scheduler.wall_now()));
    base::log::error("the order group has lost entries, by an older disk or a recovery; their orders "
                     "return, but their customers do not",
                     {{"orders_at", number(cursor_.number)}, {"confirmed", number(confirmed.number)}});
}

awaitable<bool> JournalCopier::step() {
    cursor_ = replica_.state().cursor();
    auto catalog = co_await fetch_journal(catalog_, cursor_, deadline());
    if (catalog && catalog->level < base::feature_floor) co_return false;
    if (catalog && cursor_.number < catalog->journal.confirmed.number)
        co_await note_loss(catalog->journal.confirmed);
    else if (catalog)
        is_behind_ = false;
    if (!catalog || !active()) co_return false;

    if (catalog->waiting) { // it is new, restored or recovered
        shares_shop_id_ = false;
        rules_level_ = 0;
    }
    const bool identified = co_await share_shop_id();
    // A running shop goes on without an id, for example while a full disk refuses the command.
    if (!identified && catalog->waiting) co_return false;
    // Both groups need the level: this one answers for the reservations that the catalog then forgets.
    const std::uint64_t level = std::min(catalog->level, replica_.feature_level());
    co_await set_rules(level, catalog->waiting);
    // After a restore, wait until the rules are upgraded. The older rules of a backup would reopen the shop
    // without putting its gift cards on hold.
    if (catalog->waiting && rules_level_ < level) co_return false;

    const bool linked = catalog->journal.started && catalog->page.after == cursor_;
    if (linked && (!catalog->page.entries.empty() || !catalog->waiting))
        co_return co_await keep_up(std::move(*catalog));

    // The next steps need the cursor. An earlier page may still be in the log, so commit something first.
    shop::JournalPage nothing{cursor_};
    const bool settled = co_await follow(std::move(nothing));
    if (!settled) co_return false;
    if (!catalog->journal.started) {
        // A recovered log may end with sales that were never committed, and whose numbers other orders have.
        const bool confirmed = co_await numbers_.confirm(shop::OrderNumber{1});
        if (!confirmed) co_return false;
        if (cursor_ == shop::Cursor{}) co_return co_await start_journal(std::move(*catalog));
    }
    if (linked) co_return co_await resume(std::move(*catalog)) != shop::EntryNumber{};
    if (catalog->waiting) {
        const auto handed = co_await hand_over(catalog->journal.confirmed);
        if (!handed && handed.error() == base::Errc::storage_failed)
            report("this replica cannot read its journal");
        if (handed || handed.error() != base::Errc::not_found) co_return handed.has_value();
    }
    co_return co_await close_gap(std::move(*catalog));
}

awaitable<void> JournalCopier::set_rules(std::uint64_t level, bool catalog_waits) {
    const bool is_new = level > rules_level_, recalls = !is_new && recalled_ && !catalog_waits;
    if (!is_new && !recalls) co_return;
    shop::SwitchRules change{shop::tariff_at_counter(context_.config.settings)};
    change.level_12 = change.level_13 = change.level_14 = true;
    change.level_15 = level >= 15;
    std::vector<shop::OrderNumber> orders;
    if (recalls)
        orders = replica_.state().open_orders(recalled_.value_or(shop::OrderNumber{}), recalled_at_once);
    for (const shop::OrderNumber order : orders) {
        const auto first =
            co_await read_entries(replica_, shop::OrderState::select_entries({}, 1, order), deadline());
        if (!first) co_return;
        if (first->entries.empty()) continue; // lost in a gap
        const auto sale = first->entries.front().entry.checkout.value_or(shop::CheckoutTerms()).sale;
        if (!sale || std::ranges::none_of(sale->lines, &shop::LineFacts::waiting)) continue;
        change.awaited.push_back({order});
        std::ranges::transform(sale->lines, std::back_inserter(change.awaited.back().copies),
                               &shop::LineFacts::waiting);
    }
    change.is_last_page = recalls && orders.size() < recalled_at_once;
    std::string command = shop::EncodedCommand(change).bytes;
    const auto applied = co_await numbers_.propose(std::move(command));
    if (!applied && applied.error() != base::Errc::overloaded) co_return;
    const bool wants_more = applied && is_outcome<shop::Outdated>(applied->outcome);
    if (!wants_more && (!applied || !is_outcome<shop::Done>(applied->outcome)))
        co_return report("the catalog refuses a command");
    rules_level_ = level;
    recalled_.reset();
    if (wants_more) recalled_ = orders.empty() ? shop::OrderNumber{} : orders.back();
}

awaitable<bool> JournalCopier::share_shop_id() {
    if (shares_shop_id_) co_return true;
    shop::ShopId offer = replica_.state().shop_id();
    // The lineage is random, and all leaders have the same. So late and repeated offers agree.
    if (offer.value == 0)
        offer = {base::hash64(std::to_string(replica_.status().lineage)) | 1U, cursor_.number};
    const auto agreed = co_await call_leader(catalog_, method::offer_shop_id, offer, deadline());
    if (!agreed || agreed->value == 0) co_return false;
    if (replica_.state().shop_id().value == 0) {
        std::string command = shop::encode(shop::OrderCommand{shop::SetShopId{*agreed}});
        co_await replica_.propose(std::move(command), deadline());
    }
    shares_shop_id_ = replica_.state().shop_id().value == agreed->value;
    co_return shares_shop_id_;
}

awaitable<bool> JournalCopier::keep_up(FetchJournalAnswer catalog) {
    if (!catalog.page.entries.empty()) {
        const bool followed = co_await follow(std::move(catalog.page));
        if (!followed) co_return false;
    }
    const shop::Cursor cursor = replica_.state().cursor();
    const std::uint64_t confirmed = number(catalog.journal.confirmed.number);
    const auto now = context_.scheduler.now();
    if (number(cursor.number) > confirmed &&
        (now >= next_confirmation_ || number(cursor.number) - confirmed >= confirmed_at_once)) {
        next_confirmation_ = now + copy_interval;
        const shop::ConfirmJournal confirm{cursor};
        co_await propose(confirm);
    }
    if (!catalog.journal.opening || catalog.waiting || cursor != catalog.journal.head) co_return true;
    const shop::OpenStock open{context_.scheduler.wall_now()};
    co_return co_await propose(open);
}

awaitable<bool> JournalCopier::start_journal(FetchJournalAnswer catalog) {
    if (catalog.waiting && !numbers_.is_new_shop(catalog.last_order))
        co_return co_await resume(std::move(catalog)) != shop::EntryNumber{};
    replication::PackedStrings commands;
    if (catalog.waiting) commands.add(shop::EncodedCommand(shop::ContinueOrders{shop::OrderNumber{1}}).bytes);
    commands.add(shop::EncodedCommand(shop::StartJournal{context_.scheduler.wall_now()}).bytes);
    const auto applied = co_await propose_all_to(catalog_, catalog_group_methods, std::move(commands),
                                                 deadline(), cluster::Repeat::if_refused);
    const bool started =
        applied && is_outcome<shop::Done>(*std::next(applied->outcomes.begin(), catalog.waiting ? 1 : 0));
    if (started) base::log::info("the journal has started");
    if (!applied && applied.error() == base::Errc::overloaded) report("the catalog refuses to start it");
    co_return started;
}

awaitable<shop::EntryNumber> JournalCopier::resume(FetchJournalAnswer catalog) {
    if (!context_.time->is_known()) co_return shop::EntryNumber{}; // the new numbers come from the time
    const shop::OrderNumber next_order = co_await numbers_.next_order(catalog.last_order);
    if (!active()) co_return shop::EntryNumber{};
    // The time in microseconds is above any number in use, because entries are rarer than that. The margin
    // is for a catalog that goes on selling.
    constexpr std::uint64_t margin = 1'000'000;
    const base::WallTime now = context_.scheduler.wall_now();
    const auto ms =
        std::clamp<std::int64_t>(static_cast<std::int64_t>(now), 0, shop::entry_number_max / 2'000);
    const shop::EntryNumber first{
        std::max(static_cast<std::uint64_t>(ms) * 1'000,
                 number(std::max(cursor_.number, catalog.journal.head.number)) + margin)};
    const shop::ResumeJournal command{cursor_, catalog.journal.restored, first, next_order, now};
    const bool resumed = co_await propose(command);
    if (!resumed) co_return shop::EntryNumber{};
    base::log::info("the journal continues after a restore or a recovery",
                    {{"kept", number(cursor_.number)}, {"next", number(first)}});
    co_return first;
}

awaitable<base::result<void>> JournalCopier::hand_over(shop::Cursor after) {
    if (after.number >= cursor_.number) co_return base::Errc::not_found;
    const base::Selection selection{shop::OrderState::journal_table,
                                    static_cast<std::int64_t>(after.number) - 1, handed_over_max};
    CO_TRY(found, co_await read_entries(replica_, selection, deadline()));
    auto& entries = found.entries;
    if (after != shop::Cursor{}) {
        if (entries.empty()) co_return base::Errc::storage_failed;
        const shop::Entry& first = entries.front().entry;
        if (first.number != after.number && !first.kept) co_return base::Errc::storage_failed;
        if (entries.front().cursor() != after) co_return base::Errc::not_found;
        entries.erase(entries.begin());
    }

    base::Selection placed{shop::OrderState::orders_table, 0, entries.size()};
    for (const shop::StoredEntry& stored : entries)
        if (stored.entry.type == shop::entry_type::order_placed)
            placed.keys.push_back(static_cast<std::int64_t>(stored.entry.order));
    std::ranges::sort(placed.keys);
    std::map<shop::OrderNumber, shop::Order> recorded;
    if (!placed.keys.empty()) {
        CO_TRY(orders, co_await read_archive(replica_, replica_.state(), placed, deadline()));
        for (const base::Row& row : orders) {
            shop::Order order = shop::OrderState::order_of(row);
            recorded[order.number] = std::move(order);
        }
    }
    // A disk that has lost rows must not make the catalog skip them. Scrubbing will repair it.
    shop::EntryNumber before = after.number;
    for (auto& [entry, hash] : entries) {
        if (entry.type == shop::entry_type::order_placed) {
            entry.key = recorded[entry.order].key;
            if (entry.reservation != shop::EntryNumber{}) entry.lines = recorded[entry.order].lines;
            if (entry.key.empty()) co_return base::Errc::storage_failed;
        }
        if (!is_next(entry, std::exchange(before, entry.number))) co_return base::Errc::storage_failed;
    }
    // With their lines, the entries may not fit one command any more.
    while (entries.size() > 1 && record::encode(entries).size() > 2 * shop::JournalPage::bytes_max)
        entries.resize(entries.size() / 2);
    const shop::TakeOver command{after, std::move(entries)};
    const bool taken = co_await propose(command);
    co_return taken ? base::result<void>() : base::Errc::outcome_unknown;
}

/// The entries before shop.restored cannot enter the journal, whose numbers rise by one, but their orders
/// count.
awaitable<bool> JournalCopier::close_gap(FetchJournalAnswer catalog) {
    base::log::warning(
        "the catalog's journal does not continue that of the orders; opening the stock again",
        {{"orders_at", number(cursor_.number)}, {"catalog_at", number(catalog.journal.head.number)}});
    const shop::EntryNumber restored = co_await resume(std::move(catalog));
    for (shop::Cursor after; after.number < restored && active();) {
        auto fetched = co_await fetch_journal(catalog_, after, deadline());
        if (!fetched || fetched->page.entries.empty()) co_return false;
        shop::JournalPage& page = fetched->page;
        after = page.end();
        std::vector<std::string> before = page.entries;
        page.drop_until(shop::EntryNumber{number(restored) - 1});
        before.resize(before.size() - page.entries.size());
        const bool recorded = co_await record_orders(std::move(before));
        if (!recorded) co_return false;
        if (!page.entries.empty()) co_return co_await follow(std::move(page));
    }
    co_return false;
}

awaitable<bool> JournalCopier::record_orders(std::vector<std::string> entries) {
    std::vector<shop::Order> orders;
    for (const std::string& bytes : entries)
        if (const auto entry = shop::decode_entry(bytes).value();
            entry.type == shop::entry_type::order_placed)
            orders.push_back(entry.placed());
    co_return co_await numbers_.record_missing(orders);
}

awaitable<bool> JournalCopier::follow(shop::JournalPage page) {
    if (!active()) co_return false;
    std::string command = shop::encode(shop::FollowJournal{std::move(page), context_.scheduler.wall_now()});
    // Otherwise a page reaches the log twice only after a time-out, which is rare.
    if (MUTANT("applies-entry-twice")) co_await replica_.propose(command, deadline());
    const auto applied = co_await replica_.propose(std::move(command), deadline());
    co_return applied && applied->outcome == shop::encode(shop::OrderOutcome{shop::Done{}});
}

awaitable<bool> JournalCopier::propose(shop::EncodedCommand command) {
    const auto applied = co_await numbers_.propose(std::move(command.bytes));
    const bool done = applied && is_outcome<shop::Done>(applied->outcome);
    // Without a leader, the next call waits for one anyway.
    if (!done && (applied || applied.error() == base::Errc::overloaded))
        report("the catalog refuses a command");
    co_return done;
}

} // namespace bookstore::roles::order
