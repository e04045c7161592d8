#include "roles/catalog/maintenance.hpp"

#include <algorithm>

#include <prometheus/gauge.h>

#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/base/mutant.hpp>
#include <bookstore/platform/base/text.hpp>
#include <bookstore/platform/net/loop.hpp>
#include <bookstore/platform/rpc/tcp_transport.hpp>

namespace bookstore::roles::catalog {
namespace {

constexpr base::Duration interval = base::seconds(1);
constexpr base::Duration interval_until_open = base::milliseconds(20);
constexpr base::Duration proposal_time = base::seconds(5);
constexpr base::Duration key_age_interval_min = base::seconds(10);
constexpr std::size_t keys_per_command = 1'000; ///< more would delay other commands
constexpr std::size_t books_per_check = 200;

/// A refusal must outlive the earlier attempts of its purchase, or a late one could still be executed after
/// the buyer was told that the book is sold out. An attempt passes the client, a frontend, an order replica
/// and the catalog: three processes work on it for request_time at most, and a stream between two of them
/// ends after dead_time without acknowledgement. Doubled for distant hosts, clock drift and pauses.
base::Duration refusal_age_min(const cluster::Config& config) {
    return 2 * (3 * config.http.request_time + 2 * rpc::Limits{}.dead_time);
}

} // namespace

CatalogMaintenance::CatalogMaintenance(const NodeContext& context, CatalogReplica& replica)
    : context_(context),
      replica_(replica),
      sale_clock_(context.config.sale_retention),
      outcome_clock_(context.config.sale_retention),
      entry_clock_(context.config.sale_retention),
      refusal_clock_(std::min(refusal_age_min(context.config), context.config.sale_retention)),
      key_age_seen_(context.scheduler.now()),
      key_memory_(context.metrics.gauge("bookstored_key_memory_ratio",
                                        "The used part of shop.remembered-mb; at 1, purchases are refused")),
      journal_backlog_(context.metrics.gauge("bookstored_journal_backlog_ratio",
                                             "The used part of the memory for entries that wait for the "
                                             "order servers; at 1, purchases and changes are refused")) {}

LeaderTask::Options CatalogMaintenance::task_options() {
    const auto pause = [this] {
        // The rules for keys should be in place before the first sale.
        const shop::CatalogState& state = replica_.state();
        const bool opening =
            state.open() ? state.waits_for_order_number() && !state.matches_quoted_keys() : problem_.empty();
        return opening ? interval_until_open : interval;
    };
    const auto report = [](const std::string& reason) {
        base::log::error("catalog maintenance failed", {{"reason", reason}});
    };
    return {.name = "catalog maintenance",
            .pause = pause,
            .observe = [this] { observe(); },
            .run = [this] { return replica_.state().open() ? maintain_keys() : load_catalog(); },
            .report = report};
}

void CatalogMaintenance::observe() {
    const auto now = context_.scheduler.now();
    const shop::CatalogState& state = replica_.state();
    sale_clock_.record(shop::number(state.last_order()), now);
    outcome_clock_.record(state.last_outcome(), now);
    refusal_clock_.record(state.last_outcome(), now);
    entry_clock_.record(number(state.journal().head.number), now);
    journal_backlog_.Set(static_cast<double>(state.journal_bytes()) / shop::CatalogState::journal_bytes_max);
    if (key_age_ != state.key_age()) {
        key_age_ = state.key_age();
        key_age_seen_ = now;
    }
    key_memory_.Set(static_cast<double>(state.sales_bytes()) / static_cast<double>(state.memory_max()));
    const shop::Settings& settings =
        state.settings() != nullptr ? *state.settings() : context_.config.settings;
    for (const shop::LimitUse& limit : state.limits(settings))
        limits_.measure(limit.name, limit.used, limit.max);
    check_tax_classes(settings.taxes);
    lacks_seller_.Set(settings.lacks_seller() && (settings.always_invoices() || state.has_invoices()) ? 1
                                                                                                      : 0);
}

/// The check stays at such a book until it is corrected. The gauge keeps its value until the round ends, so
/// that it does not fall to 0 between two such books.
void CatalogMaintenance::check_tax_classes(const std::vector<shop::Tax>& taxes) {
    const auto books =
        replica_.state().page(std::nullopt, checked_book_, taxes.empty() ? 0 : books_per_check);
    for (const shop::StoredBook* book : books) {
        const std::string name = base::lower_ascii(book->book().tax_class);
        const auto has_name = [&](const shop::Tax& tax) { return base::lower_ascii(tax.tax_class) == name; };
        if (!name.empty() && std::ranges::none_of(taxes, has_name))
            return unrated_book_.Set(static_cast<double>(number(book->id)));
        checked_book_ = book->id;
    }
    if (books.size() == books_per_check) return;
    unrated_book_.Set(0);
    checked_book_ = {};
}

/// An unusable catalogue file is tried again every second: an operator may repair it, or another replica with
/// the file may become the leader.
boost::asio::awaitable<void> CatalogMaintenance::load_catalog() {
    if (!loader_ && !context_.config.catalog_file.empty()) {
        const bool usable = co_await check_file();
        if (!usable) co_return;
    }
    while (active() && !replica_.state().open()) {
        shop::CatalogCommand command;
        bool last = false;
        try {
            shop::LoadCatalog part = read_part(replica_.state().next_part());
            last = part.last;
            command = std::move(part);
        } catch (const std::exception& failure) {
            loader_.reset();
            set_problem(failure.what());
            co_return;
        }
        set_problem("");
        const auto loaded =
            co_await replica_.propose(encode(command), context_.scheduler.now() + proposal_time);
        if (!loaded) co_return; // the next run continues, if this replica still leads
        if (last) base::log::info("the shop is open", {{"books", replica_.state().size()}});
    }
    loader_.reset();
}

/// Loaded parts cannot be taken back, and the correction of a later row could move books between parts.
boost::asio::awaitable<bool> CatalogMaintenance::check_file() {
    try {
        CatalogLoader loader(context_.config.catalog_file, context_.config.currency);
        for (auto part = loader.next(); part && active(); part = loader.next())
            co_await net::sleep_until(context_.scheduler, context_.scheduler.now());
    } catch (const std::exception& failure) {
        set_problem(failure.what());
        co_return false;
    }
    co_return true;
}

shop::LoadCatalog CatalogMaintenance::read_part(std::uint64_t number) {
    // A leader that was deposed and elected again may have read further than the shop has applied.
    if (!loader_ || loader_->next_number() > number)
        loader_ = std::make_unique<CatalogLoader>(context_.config.catalog_file, context_.config.currency,
                                                  context_.config.empty_catalog);
    for (auto part = loader_->next(); part; part = loader_->next())
        if (part->part == number) return std::move(*part);
    throw std::runtime_error(
        context_.config.catalog_file.string() +
        ": it is shorter than when this shop began to load it; put the former file back");
}

void CatalogMaintenance::set_problem(const std::string& problem) {
    if (problem != problem_ && !problem.empty())
        base::log::error("cannot load the first catalogue; will try again", {{"reason", problem}});
    problem_ = problem;
}

/// After a failed proposal, the next run tries again.
boost::asio::awaitable<void> CatalogMaintenance::maintain_keys() {
    const auto now = context_.scheduler.now();
    while (active()) {
        const auto command = next_key_command(now);
        if (!command) break;
        const auto applied =
            co_await replica_.propose(encode(*command), context_.scheduler.now() + proposal_time);
        // A KeyAge stays due until the next run has seen it.
        if (!applied || std::holds_alternative<shop::KeyAge>(*command)) break;
    }
}

std::optional<shop::CatalogCommand> CatalogMaintenance::next_key_command(base::TimePoint now) const {
    const shop::CatalogState& state = replica_.state();
    if (state.memory_max() != context_.config.remembered_bytes_max)
        return shop::LimitMemory{context_.config.remembered_bytes_max};
    if (!state.hashes_keys()) return shop::HashKeys{};
    if (!state.matches_quoted_keys()) return shop::MatchQuotedKeys{};
    if (!state.counts_invoices_by_year()) return shop::CountInvoicesByYear{};
    if (const auto old = state.forgettable(expired_keys(now), keys_per_command); old != shop::ForgetKeys{})
        return old;
    return next_key_age(now);
}

shop::ForgetKeys CatalogMaintenance::expired_keys(base::TimePoint now) const {
    const shop::CatalogState& state = replica_.state();
    const NumberClock& refusals = state.crowded_by_refusals() ? refusal_clock_ : outcome_clock_;
    const shop::KeyAge stored = key_age_expired() ? *key_age_ : shop::KeyAge{};
    shop::ForgetKeys until{std::max(stored.sales, shop::OrderNumber{sale_clock_.old_number(now)}),
                           std::max(stored.outcomes, refusals.old_number(now)),
                           std::max(stored.outcomes, outcome_clock_.old_number(now)),
                           std::max(stored.entries, shop::EntryNumber{entry_clock_.old_number(now)})};
    if (MUTANT("forgets-keys-early")) until.sales = state.last_order();
    return until;
}

bool CatalogMaintenance::key_age_expired() const {
    return key_age_ && base::seconds(key_age_->seconds) >= context_.config.sale_retention;
}

std::optional<shop::KeyAge> CatalogMaintenance::next_key_age(base::TimePoint now) const {
    const shop::CatalogState& state = replica_.state();
    const base::Duration passed = now - key_age_seen_;
    const bool due =
        passed >= std::max(key_age_interval_min, context_.config.sale_retention / NumberClock::marks_max);
    if (!due || (state.outcome_count() == 0 && !state.keeps_entries())) return std::nullopt;
    if (!key_age_ || key_age_expired())
        return shop::KeyAge{state.last_order(), state.last_outcome(), 0, state.journal().confirmed.number};
    shop::KeyAge older = *key_age_;
    older.seconds += static_cast<std::uint64_t>(passed / base::seconds(1));
    return older;
}

} // namespace bookstore::roles::catalog
