#include "server/currency_watch.hpp"

#include <fstream>

#include <bookstore/base/log.hpp>
#include <bookstore/net/loop.hpp>
#include <bookstore/protocol/methods.hpp>

namespace bookstore::server {
namespace {

/// Returns the currency stored in the data directory; empty before the first sale.
std::string stored_currency(const cluster::Config& config) {
    std::string code;
    std::ifstream(config.data_dir / storage::currency_file) >> code;
    return code;
}

} // namespace

void require_stored_currency(const cluster::Config& config) {
    const std::string stored = stored_currency(config);
    if (stored.empty() || stored == config.currency) return;
    throw cluster::ConfigError(
        "shop.currency = " + config.currency + ": this shop has sold in " + stored +
        ", and converts no amount; write " + stored + ", or open a new shop. If " + stored +
        " was a mistake, stop all processes, and remove " +
        (config.data_dir / storage::currency_file).string() +
        " and the same file of the others: all prices and plain purchases then count in " + config.currency);
}

CurrencyWatch::CurrencyWatch(roles::NodeContext context)
    : context_(std::move(context)), is_stored_(!stored_currency(context_.config).empty()) {}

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
    auto job = [folder = context_.config.data_dir, code = context_.config.currency] {
        storage::File file(folder / storage::currency_file, storage::File::Mode::truncate);
        file.append(code + "\n");
        file.sync_data();
        storage::sync_directory(folder);
    };
    writer_->submit(std::move(job), [](const std::exception_ptr& failure) {
        if (failure)
            base::log::warning("cannot store the shop's currency", {{"reason", base::describe(failure)}});
    });
}

} // namespace bookstore::server
