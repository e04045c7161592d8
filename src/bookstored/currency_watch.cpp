#include "bookstored/currency_watch.hpp"

#include <fstream>

#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/net/loop.hpp>
#include <bookstore/protocol/methods.hpp>
#include <bookstore/raft/consensus/types.hpp>
#include <bookstore/raft/replication/packed_strings.hpp>
#include <bookstore/shop/catalog_state.hpp>

#include "roles/catalog/services.hpp"

namespace bookstore::server {
namespace {

/// Returns the currency stored in `folder`, or an empty text.
std::string currency_in(const std::filesystem::path& folder) {
    std::string code;
    std::ifstream(folder / storage::currency_file) >> code;
    return code;
}

/// Stores the currency permanently in the data directory. Removes the catalog's copy, so that the owner has
/// only one file to delete if the currency was a mistake.
void fix_currency(const std::filesystem::path& data_dir, const std::string& code) {
    storage::write_currency(data_dir, code);
    std::filesystem::remove(data_dir / "catalog" / storage::currency_file);
}

/// Whether the catalog in `folder` has an order or a gift card. Replays the whole log, because an uncommitted
/// entry may still be committed later.
bool has_sale(const std::string& folder) {
    shop::CatalogState state;
    std::uint64_t applied = storage::check_sqlite_state(folder, state).index;
    for (const storage::LogEntry& entry : storage::inspect_log(folder).entries) {
        if (entry.index != applied + 1) continue;
        applied = entry.index;
        if (entry.kind != std::to_underlying(consensus::EntryKind::command)) continue;
        const auto commands =
            replication::read_views(*entry.payload).value_or(std::vector<std::string_view>());
        for (const std::string_view command : commands)
            state.apply_without_result(command);
    }
    return state.last_order() != shop::OrderNumber{} || !state.gift_cards({}, "", 1).empty();
}

} // namespace

void recover_currency(const cluster::Config& config) {
    const std::filesystem::path folder = config.data_dir / "catalog";
    const std::string former = currency_in(folder);
    if (!former.empty() && former != config.currency && has_sale(folder))
        fix_currency(config.data_dir, former);
}

roles::Disks with_currency(roles::Disks disks, const cluster::Config& config) {
    disks.open = [&config, open = std::move(disks.open)](const std::string& group,
                                                         std::span<const base::Table> tables) {
        roles::GroupDisk disk = open(group, tables);
        const std::filesystem::path folder = config.data_dir / group;
        if (group == "catalog" && currency_in(config.data_dir).empty() &&
            currency_in(folder) != config.currency)
            storage::write_currency(folder, config.currency);
        return disk;
    };
    return disks;
}

void require_stored_currency(const cluster::Config& config) {
    const std::string stored = currency_in(config.data_dir);
    if (stored.empty() || stored == config.currency) return;
    throw cluster::ConfigError(
        "shop.currency = " + config.currency + ": this shop has sold in " + stored +
        ", and converts no amount; write " + stored + ", or open a new shop. If " + stored +
        " was a mistake, stop all processes, and remove " +
        (config.data_dir / storage::currency_file).string() +
        " and the same file of the others: all prices and plain purchases then count in " + config.currency);
}

CurrencyWatch::CurrencyWatch(roles::NodeContext context)
    : context_(std::move(context)), is_stored_(!currency_in(context_.config.data_dir).empty()) {}

boost::asio::awaitable<void> CurrencyWatch::run(std::function<bool()> is_ready) {
    while (!is_stored_) {
        if (is_ready()) co_await look();
        co_await net::sleep_until(context_.scheduler, context_.scheduler.now() + interval);
    }
}

boost::asio::awaitable<void> CurrencyWatch::look() {
    const std::vector<net::Endpoint> catalogs = context_.directory->of(cluster::Role::catalog);
    const base::TimePoint deadline = context_.scheduler.now() + answer_time;
    const roles::FetchJournal head;
    for (std::size_t asked = 0; asked < catalogs.size() && !is_stored_; ++asked) {
        if (const net::Endpoint& catalog = catalogs[leader_ % catalogs.size()];
            !cluster::is_retired(catalog)) {
            const auto answer = co_await roles::call_process(context_.transport, catalog,
                                                             roles::method::fetch_journal, head, deadline);
            if (answer && answer->last_order != shop::OrderNumber{}) store();
            // A sale of only gift cards has no order number, so look for a gift card, too.
            if (answer && !is_stored_ && answer->journal.head.number != no_cards_at_) {
                const auto card =
                    co_await roles::catalog::first_gift_card(context_.transport, catalog, deadline);
                if (card && *card == shop::CardNumber{}) no_cards_at_ = answer->journal.head.number;
                if (card && *card != shop::CardNumber{}) store();
            }
            if (answer) break;
        }
        ++leader_;
        if (context_.scheduler.now() >= deadline) break;
    }
}

/// Writes the currency to the data directory. If that fails, the next start of the process tries again.
void CurrencyWatch::store() {
    if (std::exchange(is_stored_, true)) return;
    writer_ = base::make_thread_worker(context_.scheduler, "currency");
    auto job = std::bind_front(&fix_currency, context_.config.data_dir, context_.config.currency);
    writer_->submit(std::move(job), [](const std::exception_ptr& failure) {
        if (failure)
            base::log::warning("cannot store the shop's currency", {{"reason", base::describe(failure)}});
    });
}

} // namespace bookstore::server
