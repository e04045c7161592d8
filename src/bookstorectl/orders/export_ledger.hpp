#pragma once

/// \file
/// `bookstorectl export ledger` and `export invoices`.

#include <set>

#include <bookstore/protocol/order_queries.hpp>

#include "bookstorectl/command.hpp"

namespace bookstore::ctl {

/// Writes hledger's journal format. Pure.
class HledgerWriter {
public:
    /// First declares the currency and the accounts that are new.
    std::string text_of(const roles::LedgerTransaction& transaction);

private:
    std::set<std::string> declared_;
};

boost::asio::awaitable<int> export_ledger(Context& context);
boost::asio::awaitable<int> export_invoices(Context& context);

} // namespace bookstore::ctl
