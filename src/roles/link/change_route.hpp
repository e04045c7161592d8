#pragma once

/// \file
/// The way of a change to books from HTTP to the catalog's log and back: Idempotency-Key, If-Match, feature
/// level, proposal and response.

#include <functional>

#include <bookstore/protocol/http_api.hpp>

#include "roles/link/shop_link.hpp"

namespace bookstore::roles {

/// The parts of a process that a change to books needs. Thread: the loop.
struct ChangeContext {
    ShopLink& link;
    std::function<std::string()> full_disks; ///< why writes are refused; empty: they are not
    /// Reads the description of a changed book; empty after a failure.
    std::function<boost::asio::awaitable<std::string>(shop::ItemId, base::TimePoint deadline)> description =
        {};
    std::function<std::string()> time_zone = {}; ///< of the shop
};

using BookChange =
    std::variant<shop::Update, shop::AddBook, shop::EditBook, shop::ChangeStock, shop::ImportBooks,
                 shop::UndoImport, shop::OrderFromSupplier, shop::ReturnToSupplier, shop::ImportGiftCards>;

/// Gives `command` the terms of the request, and proposes it. Without a key, a change is repeated only when
/// it certainly had no effect. `dry_run`: only previews an import.
Handling propose_change(const ChangeContext& context, http::Request& request, BookChange command,
                        bool dry_run = false, shop::Questions confirmed = {});

} // namespace bookstore::roles
