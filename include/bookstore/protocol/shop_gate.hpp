#pragma once
/// \file
/// The shop that a process belongs to. docs/design/membership.md has the rules.
#include <array>

#include <bookstore/cluster/config.hpp>
#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/base/scheduler.hpp>
#include <bookstore/platform/rpc/transport.hpp>

namespace bookstore::roles {

/// A process belongs to the shop of its data. Without such data it belongs to the shop whose leaders call it,
/// until they are silent for Directory::announcement_lifetime. Thread: the loop.
class ShopGate final : public rpc::Gate {
public:
    explicit ShopGate(base::Scheduler& clock) : clock_(clock) {}

    /// Sets the id in this process's replica of `group`; 0: none.
    void set_stored(cluster::Role group, std::uint64_t id) {
        stored_.at(static_cast<std::size_t>(group)) = id;
    }
    /// The latest id that the process has known; 0: none.
    std::uint64_t shop_id() const { return stored() != 0 ? stored() : heard_; }

    /// A leader of another shop has announced its group to this process in the last seconds.
    bool hears_other_shop() const { return clock_.now() < other_leader_until_; }
    /// Besides, that shop has sent Raft messages: it has a member at this address.
    bool is_claimed() const { return hears_other_shop() && clock_.now() < other_raft_until_; }

    std::uint64_t greeting() const override;
    std::optional<base::Errc> refusal(std::uint64_t theirs, rpc::Method method) override;

private:
    std::uint64_t stored() const;

    base::Scheduler& clock_;
    std::array<std::uint64_t, 2> stored_{}; ///< by Role
    std::uint64_t heard_ = 0;
    base::TimePoint heard_until_{}, other_leader_until_{}, other_raft_until_{};
    base::LogLimit log_limit_{base::seconds(60)};
};

} // namespace bookstore::roles
