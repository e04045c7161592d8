#include "roles/group/roster_plan.hpp"

#include <algorithm>
#include <array>
#include <iterator>
#include <ranges>
#include <set>
#include <utility>

#include <boost/algorithm/string/join.hpp>

namespace bookstore::roles {
namespace {

using cluster::Role;
using replication::first_frontend_slot;
using replication::MemberStatus;
using replication::Roster;
using replication::Seat;
using SeatList = std::vector<Seat> Roster::*;

constexpr std::array<SeatList, 2> seat_lists{&Roster::replicas, &Roster::frontends};

/// Addresses do not count: each host may reach the others its own way.
bool has_same_lines(const Roster& one, const Roster& other) {
    return std::ranges::all_of(seat_lists, [&](SeatList list) {
        return std::ranges::equal(one.*list, other.*list, {}, &Seat::stays, &Seat::stays);
    });
}

/// The address of replica 0, if its host has all replicas and other hosts can reach it. With the file of that
/// time and an empty disk, the host would open a shop.
std::optional<net::Endpoint> origin_of(const Roster& roster) {
    const net::Endpoint& first = roster.replicas.front().address;
    const auto is_there = [&](const Seat& seat) {
        return seat.address.host == first.host || net::is_loopback(seat.address);
    };
    if (cluster::is_retired(first) || net::is_loopback(first) ||
        !std::ranges::all_of(roster.replicas, is_there))
        return std::nullopt;
    return first;
}

void note_origin(const Roster& roster, Roster& next) {
    const auto origin = origin_of(roster);
    if (!origin || origin == origin_of(next)) return;
    std::erase(next.origins, *origin);
    if (next.origins.size() == Roster::origins_max) next.origins.erase(next.origins.begin());
    next.origins.push_back(*origin);
}

class RosterPlanner {
public:
    explicit RosterPlanner(const RosterFacts& facts) : facts_(facts), roster_(facts.roster) {
        for (const MemberStatus& member : facts.members) {
            if (member.standing != MemberStatus::Standing::joining) member_slots_.insert(member.slot);
            if (member.standing == MemberStatus::Standing::voter) voter_slots_.insert(member.slot);
        }
        std::ranges::copy_if(member_slots_, std::back_inserter(deciding_slots_),
                             [this](unsigned slot) { return decides(slot); });
    }

    RosterPlan plan() const {
        RosterPlan plan{roster_, {}};
        for (const auto& [process, lines] : facts_.files)
            if (!has_same_lines(lines, roster_)) plan.status.files_differ.push_back(process);
        std::string refusal;
        if (const auto files = agreeing_files(); !files.empty()) {
            refusal = why_not_a_successor(*files.front());
            Roster wanted = refusal.empty() ? successor(files) : roster_;
            if (!has_same_lines(wanted, roster_)) refusal = why_unsafe(wanted);
            if (refusal.empty()) plan.next = std::move(wanted);
        }
        if (plan.next == roster_) plan.next = advanced();
        note_origin(roster_, plan.next);
        if (!refusal.empty()) {
            plan.status.state = ChangeStatus::State::refused;
            plan.status.detail = std::move(refusal);
        } else if (has_unfinished_seats()) {
            plan.status.state = ChangeStatus::State::in_progress;
            plan.status.detail = pending_step();
            if (plan.status.detail.empty()) plan.status.detail = "finishes when the leases have expired";
        }
        return plan;
    }

private:
    std::string name(SeatList list, std::size_t id) const {
        return process_name(list == &Roster::replicas ? facts_.group : Role::frontend, id);
    }
    std::string process_in(unsigned slot) const {
        return slot < first_frontend_slot ? name(&Roster::replicas, slot)
                                          : name(&Roster::frontends, slot - first_frontend_slot);
    }
    std::string member_in(unsigned slot) const {
        return (slot < first_frontend_slot ? "" : "the tie-breaker on ") + process_in(slot);
    }
    std::string host_of(unsigned slot) const {
        const auto& seats = slot < first_frontend_slot ? roster_.replicas : roster_.frontends;
        const unsigned id = slot % first_frontend_slot;
        return id < seats.size() ? seats[id].address.host : "";
    }

    /// Whether the file of a member counts. A replica that has lost its disk keeps its say while it is a
    /// learner. A tie-breaker on the host of a replica has none, because it reads the same file.
    bool decides(unsigned slot) const {
        if (slot < first_frontend_slot)
            return voter_slots_.contains(slot) || (slot < roster_.replicas.size() &&
                                                   roster_.replicas[slot].standing == Seat::Standing::member);
        return voter_slots_.contains(slot) && std::ranges::none_of(member_slots_, [&](unsigned other) {
                   return other < first_frontend_slot && host_of(other) == host_of(slot);
               });
    }
    const Roster* file_of(unsigned slot) const {
        const auto file = facts_.files.find(process_in(slot));
        return file == facts_.files.end() ? nullptr : &file->second;
    }

    /// The files of a majority of the deciding members that have the same lines, or none.
    std::vector<const Roster*> agreeing_files() const {
        std::vector<const Roster*> files;
        for (const unsigned slot : deciding_slots_)
            if (const Roster* file = file_of(slot)) files.push_back(file);
        for (const Roster* file : files) {
            auto same = files;
            std::erase_if(same, [&](const Roster* other) { return !has_same_lines(*file, *other); });
            if (is_majority(same.size())) return same;
        }
        return {};
    }
    bool is_majority(std::size_t files) const { return 2 * files > deciding_slots_.size(); }

    /// Several replicas on one host may be a majority, but they read one file.
    std::optional<std::string> only_host_that_asks_for(const Roster& next) const {
        std::set<std::string> all, asking;
        for (const unsigned slot : deciding_slots_) {
            all.insert(host_of(slot));
            if (const Roster* file = file_of(slot); file != nullptr && has_same_lines(*file, next))
                asking.insert(host_of(slot));
        }
        if (all.size() > 1 && asking.size() == 1) return *asking.begin();
        return std::nullopt;
    }

    std::string why_not_a_successor(const Roster& lines) const {
        for (const SeatList list : seat_lists)
            for (std::size_t id = 0; id < (roster_.*list).size(); ++id) {
                if (id >= (lines.*list).size())
                    return "the files have no line for " + name(list, id) +
                           "; lines are never deleted, only changed to \"replica = retired\"";
                if ((lines.*list)[id].stays() && !(roster_.*list)[id].stays())
                    return name(list, id) +
                           " is retired for good; keep its line \"replica = retired\", and append one";
            }
        return {};
    }

    /// The address that a majority gives a seat, if there is one.
    std::optional<net::Endpoint> agreed_address(const std::vector<const Roster*>& files, SeatList list,
                                                std::size_t id) const {
        const auto address = [&](const Roster* file) { return (file->*list)[id].address; };
        for (const Roster* file : files)
            if (is_majority(static_cast<std::size_t>(std::ranges::count(files, address(file), address))))
                return address(file);
        return std::nullopt;
    }

    Roster successor(const std::vector<const Roster*>& files) const {
        Roster next = roster_;
        for (const SeatList list : seat_lists) {
            auto& seats = next.*list;
            for (std::size_t id = 0; const Seat& line : files.front()->*list) {
                if (id == seats.size())
                    seats.push_back({line.address, line.stays() ? Seat::Standing::joining : line.standing});
                Seat& seat = seats[id];
                if (line.stays()) seat.address = agreed_address(files, list, id).value_or(seat.address);
                if (!line.stays() && seat.stays()) seat.standing = Seat::Standing::leaving;
                ++id;
            }
        }
        return next;
    }

    /// Additions cost nothing: a new member votes only when it has caught up.
    std::string why_unsafe(const Roster& next) const {
        if (!facts_.obstacle.empty()) return facts_.obstacle;
        const auto retires = [&](SeatList list, std::size_t id) {
            return id < (roster_.*list).size() && (roster_.*list)[id].stays() && !(next.*list)[id].stays();
        };
        const auto retires_voter = [&](unsigned slot) {
            return retires(slot < first_frontend_slot ? &Roster::replicas : &Roster::frontends,
                           slot % first_frontend_slot);
        };
        const auto retires_any = [&](SeatList list) {
            return std::ranges::any_of(std::views::iota(std::size_t{0}, (next.*list).size()),
                                       [&](std::size_t id) { return retires(list, id); });
        };
        if (const auto host = only_host_that_asks_for(next);
            host && std::ranges::any_of(seat_lists, retires_any))
            return "only the file on " + *host +
                   " retires a process; reload another host with the same lines";
        std::vector<std::string> silent;
        const auto slots = next.voter_slots();
        for (const unsigned slot : slots)
            if (!facts_.files.contains(process_in(slot))) silent.push_back(process_in(slot));
        if (2 * silent.size() >= slots.size() && std::ranges::any_of(voter_slots_, retires_voter))
            return "the voters that would remain have no majority: no answer from " +
                   boost::join(silent, ", ");
        for (std::size_t id = 0; id < next.frontends.size(); ++id)
            if (next.frontends[id].stays() && facts_.files.contains(name(&Roster::frontends, id))) return {};
        return retires_any(&Roster::frontends) ? "none of the frontends that would remain answers" : "";
    }

    bool has_unfinished_seats() const {
        return std::ranges::any_of(seat_lists, [&](SeatList list) {
            return std::ranges::any_of(roster_.*list, [](const Seat& seat) {
                return seat.standing != Seat::Standing::member && seat.standing != Seat::Standing::retired;
            });
        });
    }

    /// The step that the Raft configuration still needs to match the roster; empty: none.
    std::string pending_step() const {
        const auto slots = roster_.voter_slots();
        std::vector<std::string> missing, surplus;
        for (const unsigned slot : slots)
            if (!voter_slots_.contains(slot)) missing.push_back(member_in(slot));
        if (!missing.empty()) return "waits for " + boost::join(missing, " and ") + " to join";
        for (const unsigned slot : member_slots_)
            if (std::ranges::count(slots, slot) == 0) surplus.push_back(member_in(slot));
        if (surplus.empty()) return {};
        return "removes " + boost::join(surplus, " and ") +
               " as soon as a majority of the other voters answers";
    }

    Roster advanced() const {
        using enum Seat::Standing;
        const bool matches = pending_step().empty();
        Roster next = roster_;
        for (const SeatList list : seat_lists)
            for (Seat& seat : next.*list) {
                // Without first_node, a late message of that node would count for the slot in its id.
                if (seat.standing == expiring && facts_.leases_expired) seat = {{}, retired, seat.first_node};
                if (seat.standing == leaving && matches) seat.standing = expiring;
                if (seat.standing == joining && matches) seat.standing = member;
            }
        return next;
    }

    const RosterFacts& facts_;
    const Roster& roster_;
    std::set<unsigned> voter_slots_, member_slots_; ///< members are voters and learners
    std::vector<unsigned> deciding_slots_;
};

} // namespace

RosterPlan plan_roster(const RosterFacts& facts) {
    return RosterPlanner(facts).plan();
}

std::optional<Roster> first_roster(Roster lines, const std::vector<MemberStatus>& members) {
    const auto frontend = lines.tie_breaker();
    if (!frontend) return lines;
    consensus::NodeId& node = lines.frontends[*frontend].first_node;
    for (const MemberStatus& member : members) {
        if (member.slot != lines.replicas.size() || member.standing == MemberStatus::Standing::joining)
            continue;
        if (std::exchange(node, member.node) != consensus::no_node) return std::nullopt;
    }
    return lines;
}

} // namespace bookstore::roles
