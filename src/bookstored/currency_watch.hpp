#pragma once
/// \file
/// Plain purchases record no currency, so changing the shop's currency would change their amounts' meaning.
/// From the first sale on, each process therefore stores the currency in its data directory. A process learns
/// of that sale with a delay. To cover the delay, each member of the catalog group also stores the currency
/// beside its log.
#include <bookstore/roles/group/node.hpp>

namespace bookstore::server {

/// Throws cluster::ConfigError if the data directory of `config` has another currency.
void require_stored_currency(const cluster::Config& config);

/// If the local catalog has a sale in a currency other than that of `config`, stores the sale's currency in
/// the data directory. Blocks. The caller must have locked the directory.
void recover_currency(const cluster::Config& config);

/// Wraps `disks` so that opening the catalog's disk also writes the currency beside its log, unless the data
/// directory already has one. `config` must outlive the result.
roles::Disks with_currency(roles::Disks disks, const cluster::Config& config);

/// Thread: the loop. Everything in `context` outlives it.
class CurrencyWatch {
public:
    explicit CurrencyWatch(roles::NodeContext context);

    /// Calls look() again and again while `is_ready` says so, until the currency is stored.
    boost::asio::awaitable<void> run(std::function<bool()> is_ready);
    /// Asks the catalog whether the shop has sold anything, and then stores the currency.
    boost::asio::awaitable<void> look();

private:
    static constexpr base::Duration interval = base::milliseconds(250), answer_time = base::seconds(1);

    void store();

    roles::NodeContext context_;
    bool is_stored_;
    std::size_t leader_ = 0;          ///< the id of the catalog replica that is asked first
    shop::EntryNumber no_cards_at_{}; ///< the shop had no gift card at this entry
    std::unique_ptr<base::Worker> writer_;
};

} // namespace bookstore::server
