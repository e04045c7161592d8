#pragma once
/// \file
/// Checks the shop's promises: replicas agree, copies sold are copies on order, and the clients' history is
/// linearizable.
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <bookstore/bookstorectl/verify/check.hpp>
#include <bookstore/cluster/health.hpp>
#include <bookstore/shop/catalog_state.hpp>
#include <bookstore/shop/order_state.hpp>

#include "sim/shop/client.hpp"
#include "sim/shop/host.hpp"
#include "sim/shop/journal_checker.hpp"

namespace bookstore::shopsim {

/// Examines the stored states of all replicas, and the digests that they report.
class ReplicaChecker {
public:
    using Fail = std::function<void(const std::string& reason)>;
    explicit ReplicaChecker(Fail fail) : fail_(std::move(fail)) {}

    /// `disk` outlives the checker.
    void add_disk(std::string host, HostDisk& disk) { replicas_.push_back({std::move(host), &disk}); }
    /// Compares a reported digest with those of the other replicas at the same version.
    void on_heartbeat(cluster::Role role, const std::string& host, const cluster::Heartbeat& report);
    /// The group continues from one replica in `term`, and uses versions again.
    void on_recovery(cluster::Role role, std::uint64_t term);

    /// Checks that the states on a disk are consistent in themselves.
    static void check_disk(HostDisk& disk);
    /// Some order replica has stored an entry.
    bool has_journal();
    /// The journal has the entry shop.restored. Only once the replicas have converged.
    bool was_restored();
    /// The latest time that a catalog replica has stored as the shop's.
    base::WallTime noted_time();
    std::vector<shop::StoredBook> books();
    /// All replicas have stored the same version, the journal has started, and nothing is unconfirmed.
    bool converged();
    /// The highest number in the journal of any order replica.
    std::uint64_t last_entry();
    /// The journal of the first order replica.
    Entries entries() { return read_entries(files_of("order").state); }
    /// The outbox of the first order replica.
    std::vector<shop::UnsentMail> outbox();
    /// Whether a row of the first order replica contains `text`.
    bool stores(std::string_view text);
    /// The catalog must count the same reserved and sold copies as the journal.
    void compare_copies(const Ledger& ledger);
    /// Compares all replicas, both groups and the journal once they have converged.
    std::pair<verify::OrderBook, CheckedJournal> check(const Observations& seen);
    /// Applies the rules of `bookstorectl audit` to the converged replicas. `stripe` may be null. In
    /// audit.cpp.
    void audit(const SimStripe* stripe);

private:
    struct Replica {
        std::string host;
        HostDisk* disk;
    };
    struct Digest {
        std::uint64_t value = 0;
        std::string host; ///< that reported it first
    };

    bool same_version(const std::string& group, cluster::Role role);
    template <typename State>
    void compare_replicas(const std::string& group, cluster::Role role);
    void compare_groups(const shop::CatalogState& catalog, const verify::OrderBook& orders);
    verify::OrderBook read_orders();
    /// Files of the first replica of `group`.
    GroupFiles& files_of(const std::string& group);

    Fail fail_;
    std::vector<Replica> replicas_;
    std::map<std::pair<cluster::Role, std::uint64_t>, Digest> digests_; ///< by version
    std::map<cluster::Role, std::uint64_t> first_terms_; ///< earlier reports are from before a recovery
};

struct HistoryResult {
    std::optional<std::string> violations;
    /// The result of the search for a linearization; nothing in a shop without such a search.
    std::optional<verify::Result> search{};
};

/// Checks what the clients saw against each other and against all recorded orders.
HistoryResult check_history(const Observations& seen, const verify::OrderBook& orders);

} // namespace bookstore::shopsim
