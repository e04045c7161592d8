#pragma once
/// \file
/// Background work of the catalog's leader: loads the first catalogue of a new shop, and forgets old keys.
///
/// Keys are remembered for the retention time, by this process's monotonic clock. A new process counts from
/// its start. So that keys expire in a shop that restarts every night, too, the leader also writes the age of
/// one key to the state (shop::KeyAge), and its successors continue from there. Refusals, which any
/// client can cause, are forgotten earlier when they use more than half of their memory.
#include <memory>
#include <optional>
#include <string>

#include <boost/asio/awaitable.hpp>

#include <bookstore/platform/base/limit_gauges.hpp>

#include "roles/catalog/catalog_loader.hpp"
#include "roles/group/group_member.hpp"
#include "roles/group/leader_task.hpp"
#include "roles/group/number_clock.hpp"

namespace bookstore::roles::catalog {

/// Thread: the loop. Every replica has one; it acts while its replica leads.
class CatalogMaintenance {
public:
    /// References outlive this, and this its executor's handlers.
    CatalogMaintenance(const NodeContext& context, CatalogReplica& replica);

    void start() { task_.start(); }
    void stop() { task_.stop(); }

    /// Why the first catalogue cannot be loaded; empty when it can, or is loaded.
    const std::string& problem() const { return problem_; }

private:
    LeaderTask::Options task_options();
    /// Every replica notes how old its keys are, because it may become the leader.
    void observe();
    /// Looks for a listed book whose tax class has no rate, in one page of books at each call.
    void check_tax_classes(const std::vector<shop::Tax>& taxes);
    boost::asio::awaitable<void> load_catalog();
    /// Reads the whole catalogue file, a part in each turn of the loop. False when it cannot be used.
    boost::asio::awaitable<bool> check_file();
    boost::asio::awaitable<void> maintain_keys();
    /// The next command that is due: a setting, then expired keys, then the age of the remaining keys.
    std::optional<shop::CatalogCommand> next_key_command(base::TimePoint now) const;
    /// The last keys of each kind that are old enough to be forgotten.
    shop::ForgetKeys expired_keys(base::TimePoint now) const;
    bool key_age_expired() const;
    /// The statement to propose, if one is due. Call it when all expired keys are forgotten.
    std::optional<shop::KeyAge> next_key_age(base::TimePoint now) const;
    /// Throws std::runtime_error when the file cannot be used.
    shop::LoadCatalog read_part(std::uint64_t number);
    void set_problem(const std::string& problem);
    bool active() const { return task_.leads(); }

    NodeContext context_;
    CatalogReplica& replica_;
    NumberClock sale_clock_;              ///< sales older than the retention time
    NumberClock outcome_clock_;           ///< refusals and changes older than that
    NumberClock entry_clock_;             ///< entries of the journal older than that
    NumberClock refusal_clock_;           ///< refusals older than any pending attempt of their purchase
    std::optional<shop::KeyAge> key_age_; ///< copy of CatalogState::key_age() at the last run
    base::TimePoint key_age_seen_;        ///< when this process first saw key_age_
    prometheus::Gauge& key_memory_;
    prometheus::Gauge& journal_backlog_;
    base::LimitGauges limits_{context_.metrics, context_.scheduler};
    prometheus::Gauge& unrated_book_ = context_.metrics.gauge(
        "bookstored_book_without_tax_rate", "The id of a listed book whose tax class has no rate, or 0.");
    prometheus::Gauge& lacks_seller_ =
        context_.metrics.gauge("bookstored_invoices_lack_seller",
                               "1 if the shop issues invoices without its address or its tax number.");
    shop::ItemId checked_book_{}; ///< the last one
    std::unique_ptr<CatalogLoader> loader_;
    std::string problem_;
    LeaderTask task_{context_, replica_, task_options()};
};

} // namespace bookstore::roles::catalog
