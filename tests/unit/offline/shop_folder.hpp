#pragma once
/// \file
/// Data directories as a process leaves them, made without one.
#include <filesystem>
#include <memory>
#include <string>

#include <bookstore/raft/replication/identity.hpp>
#include <bookstore/raft/storage/log_store.hpp>
#include <bookstore/raft/storage/state_store.hpp>
#include <bookstore/shop/catalog_state.hpp>

namespace bookstore::offline {

inline constexpr consensus::NodeId a{0x100}, b{0x201}, c{0x302}; ///< of slots 0, 1 and 2

/// One book in the catalogue; the state at version 3 of term 2, the log from 3 to 4, this replica in slot 0.
inline void fill_catalog(const std::filesystem::path& data) {
    const auto folder = data / "catalog";
    std::filesystem::create_directories(folder);
    shop::CatalogState catalog;
    shop::Book book{shop::ItemId{1}, "A title long enough to be found in a file", "ds", 100, 5};
    catalog.apply(shop::LoadCatalog{0, true, {book}});
    const auto state = storage::open_sqlite_state(folder.string(), catalog.tables());
    state->apply(catalog.take_changes(), {3, 2}, catalog.digest());
    state->checkpoint();

    const auto log = storage::open_log(folder.string());
    log->load();
    const auto payload = [](const char* text) { return std::make_shared<const std::string>(text); };
    replication::Identity identity;
    identity.node = a;
    identity.initial_members = {a, b, c};
    identity.configuration.voters = identity.initial_members;
    storage::LogWrite write;
    write.vote = storage::VoteRecord{2, consensus::number(b)};
    write.reset = storage::LogWrite::Reset{2, 1};
    write.metadata = replication::encode(identity);
    log->write(write);
    log->write({.append = {{3, 2, 0, payload("")}, {4, 2, 1, payload("the last entry")}}});
}

/// What a crash leaves of `data`, made by fill_catalog(), when a snapshot of version 9 has taken the place of
/// the state, and the log has not restarted behind it. Only two of the members were left by then.
inline void interrupt_installation(const std::filesystem::path& data) {
    const auto folder = (data / "catalog").string();
    const auto log = storage::open_log(folder);
    auto identity = *replication::decode_identity(log->load().metadata);
    identity.installing = {{9, 3}, {{a, b}, {}}};
    log->write({.metadata = replication::encode(identity)});
    shop::CatalogState catalog;
    const auto state = storage::open_sqlite_state(folder, catalog.tables());
    state->load(catalog);
    state->apply({}, {9, 3}, catalog.digest());
    state->checkpoint();
}

} // namespace bookstore::offline
