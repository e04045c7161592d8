#pragma once
/// \file
/// Leases of frontends on cached answers, pure: the leader's table and the frontend's own lease.
/// tests/model/leases.pml and takeover.pml model this protocol and use the same names. Each end uses its own
/// monotonic clock; only durations are sent.
///
/// Invariants, whatever messages are lost, delayed or repeated:
///   1. A frontend never uses a lease for longer than the table keeps it. The frontend counts from before its
///      request, the table from after its grant, plus a margin for clock drift.
///   2. Before a write is proposed, every frontend with a live lease, of this leader or an earlier one, has
///      acknowledged that it dropped the keys of the write.
///   3. A new lease starts with a fence that is not below any write that the frontend has acknowledged in
///      that term: grants and invalidations may overtake each other.
///   4. A grant has the epoch of the grant before it only if the table has kept the lease in between. So a
///      frontend whose clock was stopped learns that it has missed invalidations.
///   5. A deposed leader may go on renewing for a while, but only for sessions that it had admitted before.
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include <bookstore/platform/base/time.hpp>

namespace bookstore::cluster {

/// One run of a frontend process: its configured id, and a random number chosen at its start.
struct FrontendSession {
    unsigned frontend = 0;
    std::uint64_t session = 0;
    auto operator<=>(const FrontendSession&) const = default;
};

struct LeaseGrant {
    std::uint64_t term = 0;
    std::uint64_t fence = 0;   ///< lowest version the frontend may show from now on
    base::Duration duration{}; ///< counts from before the frontend asked
    std::uint64_t epoch = 0;   ///< within the term; a later one is a new registration
};

/// Frontends that delay writes: one that has missed an invalidation, or confirms them much later than most
/// others. Such a frontend gets no lease until the leader has reached it. If that repeats, one run of its
/// process must stay reachable for a while, which a process that keeps crashing never does.
class Probation {
public:
    /// The longest wait, and the time after which an offence is forgotten; both in leases. The wait begins
    /// when the fault has ended, so it must be well below the 5 s of promise 12.
    static constexpr int wait_leases_max = 2, memory_leases = 60;

    explicit Probation(base::Duration lease) : lease_(lease) {}

    void begin(unsigned frontend, base::TimePoint now);
    /// The leader has called `who`. `is_needed`: no other frontend has a lease, so `who` need not wait.
    void probed(FrontendSession who, bool reached, bool is_needed, base::TimePoint now);
    bool has(unsigned frontend) const;

private:
    struct Record {
        bool active = false;
        base::TimePoint began{};
        base::Duration wait{};
        std::optional<std::pair<std::uint64_t, base::TimePoint>> reached{}; ///< the session, and since when
    };

    base::Duration lease_;
    std::map<unsigned, Record> records_;
};

/// The leader's side. One writer batch at a time goes through begin() ... may_propose() ... end().
class LeaseTable {
public:
    /// A frontend that is slow to confirm so many batches in a row is put on probation.
    static constexpr unsigned slow_batches_max = 3;

    /// `lease`: what a grant lasts, the same at every replica. `margin`: added at this end for clock drift.
    /// `frontends`: the ids below it may hold a lease, until set_frontends().
    /// `slow`: see Timings::slow(). `overlap`: for how long a deposed leader may still renew leases.
    LeaseTable(unsigned frontends, base::Duration lease, base::Duration margin,
               base::Duration slow = base::Duration::max(), base::Duration overlap = {});

    /// The frontends that may hold a lease, of this leader or an earlier one. Others get none.
    void set_frontends(std::set<unsigned> ids) { frontends_ = std::move(ids); }

    /// Became leader of `term`. may_propose() is false until each of these frontends has registered, or the
    /// longest lease of a predecessor has expired.
    void lead(std::uint64_t term, base::TimePoint now);
    void step_down();
    bool leading() const;
    std::uint64_t term() const;
    /// Cached answers may be wrong, whatever their version: every frontend registers anew with its next
    /// renewal, and so drops its cache. Leases stay valid, so no write waits for this.
    void bump_epoch();

    /// Makes `who` the only admitted session of its frontend until the term ends. Call this only if, after a
    /// request of `who` arrived, a majority has confirmed this leader in `term` and `who` has answered at its
    /// frontend's address.
    void admit(FrontendSession who, std::uint64_t term);
    bool is_admitted(FrontendSession who) const;
    /// The kernel has reported the end of `who`'s process. Its lease ends at once, and it gets no other.
    void died(FrontendSession who);

    /// ask() refuses such a frontend. Probation outlasts a term.
    bool on_probation(unsigned frontend) const { return probation_.has(frontend); }
    /// The leader has called `who`, which is on probation. `took`: until the answer; nothing: there was none.
    void probed(FrontendSession who, std::optional<base::Duration> took, base::TimePoint now);

    /// Registers `who`, or renews its lease if that has not lapsed in this term. The caller checks
    /// is_admitted() first.
    /// - `known_term`: the term of its current registration. A later term than ours means that we are
    ///   deposed.
    /// - `fence`: the last index proposed or announced.
    /// - `authority`: the end of this leader's own lease (Raft::lease_until()). Nothing is granted from then
    ///   on.
    /// - `now`: must be read before the grant is sent.
    std::optional<LeaseGrant> ask(FrontendSession who, std::uint64_t known_term, std::uint64_t fence,
                                  base::TimePoint now, base::TimePoint authority);

    /// Before a batch is proposed at `index`: the sessions that must acknowledge it, because their lease may
    /// still be live. Expired leases are removed.
    std::vector<FrontendSession> begin(std::uint64_t index, base::TimePoint now);
    /// Sessions that have not acknowledged yet, including those registered after begin(). A session that is
    /// never told delays the batch by one lease.
    std::vector<FrontendSession> waiting(base::TimePoint now) const;
    /// `who` has dropped the keys of the batch announced at `index` in `term`. Acknowledgements of other
    /// terms are ignored. `took`: from sending the invalidation until its answer.
    void acknowledge(FrontendSession who, std::uint64_t term, std::uint64_t index, base::Duration took = {});
    /// All leases have acknowledged begin()'s index or expired, and no predecessor's lease is left.
    bool may_propose(base::TimePoint now) const;
    /// When may_propose() becomes true without further messages. Only while leading.
    base::TimePoint latest_wait(base::TimePoint now) const;
    /// The batch has been proposed at the announced index.
    void end();

private:
    struct Lease {
        base::TimePoint until;          ///< its holder stops using it earlier
        std::uint64_t acknowledged = 0; ///< announced_, or less
        std::uint64_t epoch = 0;
        std::optional<base::Duration> took{}; ///< its last acknowledgement
        unsigned slow_batches = 0;            ///< in a row
    };
    /// Whether `frontend` is slow compared with the median frontend. One of two never is.
    bool is_slow(unsigned frontend, base::Duration took) const;
    bool predecessors_gone(base::TimePoint now) const;
    void forget_expired(base::TimePoint now);

    std::set<unsigned> frontends_;
    unsigned first_frontends_; ///< their number at the start
    base::Duration lease_, margin_, slow_, overlap_;
    Probation probation_{lease_};
    bool leading_ = false;
    std::uint64_t term_ = 0;
    std::uint64_t epoch_ = 0; ///< of the latest registration
    base::TimePoint announced_at_{};
    std::uint64_t announced_ = 0; ///< index of the pending batch, or 0
    base::TimePoint predecessor_until_{};
    std::set<unsigned> registered_;              ///< frontends that have registered in this term
    std::map<unsigned, std::uint64_t> admitted_; ///< the session of each frontend, in this term
    std::map<unsigned, std::uint64_t> dead_;     ///< for each frontend, the last session that died
    std::map<FrontendSession, Lease> leases_;
};

/// The frontend's side.
class ClientLease {
public:
    /// For the next request.
    std::uint64_t known_term() const { return term_; }

    /// The answer to a request that was sent at `asked_at`. True when this is a new registration: another
    /// term, a later epoch of this one, or the old lease had expired before the answer came. The cache must
    /// then be reset to the grant's fence or, if that is higher, to the last index that was acknowledged in
    /// the grant's term. Expired grants and those of a deposed leader change nothing.
    bool granted(const LeaseGrant& grant, base::TimePoint asked_at, base::TimePoint now);
    /// The leader refuses this frontend: nothing may be served.
    void lost();
    /// The lease has long expired. The next grant counts whatever its term, because a group whose disks go
    /// back in time continues in an earlier one.
    void forget_terms() { term_ = newest_term_ = 0; }
    bool live(base::TimePoint now) const;
    base::TimePoint until() const { return until_; }

private:
    std::uint64_t term_ = 0; ///< 0: not registered
    std::uint64_t epoch_ = 0;
    std::uint64_t newest_term_ = 0; ///< of any grant taken so far
    base::TimePoint until_{};       ///< end of the last lease taken
};

} // namespace bookstore::cluster
