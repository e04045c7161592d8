#include <bookstore/protocol/shop_gate.hpp>

#include <bookstore/platform/base/mutant.hpp>
#include <bookstore/platform/base/text.hpp>
#include <bookstore/protocol/directory.hpp>
#include <bookstore/protocol/methods.hpp>
#include <bookstore/raft/replication/protocol.hpp>

namespace bookstore::roles {
namespace {

bool is_group_method(rpc::Method method, replication::GroupMethod wanted) {
    const int first = static_cast<int>(method) - static_cast<int>(wanted);
    return first == catalog_group_methods || first == order_group_methods;
}

} // namespace

/// A frontend whose two tie-breakers come from different shops belongs to neither.
std::uint64_t ShopGate::stored() const {
    return stored_[0] == stored_[1] ? stored_[0] : stored_[0] ^ stored_[1];
}

std::uint64_t ShopGate::greeting() const {
    return stored() != 0 || clock_.now() < heard_until_ ? shop_id() : 0;
}

std::optional<base::Errc> ShopGate::refusal(std::uint64_t theirs, rpc::Method method) {
    if (theirs == 0 || MUTANT("admits-other-shop")) return std::nullopt;
    const std::uint64_t ours = greeting();
    if (ours == 0 || ours == theirs) {
        if (method == announcement_method || method == method::invalidate) { // only leaders send these
            heard_ = theirs;
            heard_until_ = clock_.now() + Directory::announcement_lifetime;
        }
        return std::nullopt;
    }
    const base::TimePoint until = clock_.now() + Directory::announcement_lifetime;
    if (method == announcement_method) other_leader_until_ = until;
    if (is_group_method(method, replication::GroupMethod::raft)) other_raft_until_ = until;
    if (log_limit_.pass(clock_.now()))
        base::log::error("ignoring peer: it belongs to another shop",
                         {{"there", base::hex(theirs)}, {"here", base::hex(ours)}});
    // A replica that looks for its group learns the reason. Any other caller tries the next process.
    const bool seeks_group = is_group_method(method, replication::GroupMethod::peer_info);
    return seeks_group ? base::Errc::unauthorized : base::Errc::not_ready;
}

} // namespace bookstore::roles
