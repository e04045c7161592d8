#include <bookstore/protocol/directory.hpp>

#include <algorithm>
#include <utility>

#include <bookstore/platform/base/bytes.hpp>
#include <bookstore/raft/consensus/message.hpp>
#include <bookstore/raft/replication/replica.hpp>

namespace bookstore::roles {

using cluster::Role;
using replication::first_frontend_slot;
using replication::Roster;
using replication::Seat;

static_assert(cluster::group_lines_max == first_frontend_slot);

namespace {

constexpr std::size_t role_index(Role role) {
    return static_cast<std::size_t>(role);
}

net::Endpoint line_or_none(const std::vector<net::Endpoint>& lines, std::size_t id) {
    return id < lines.size() ? lines[id] : net::Endpoint{};
}

std::vector<Seat> seats_of_lines(const std::vector<net::Endpoint>& lines) {
    std::vector<Seat> seats;
    seats.reserve(lines.size());
    for (const net::Endpoint& line : lines)
        seats.push_back({line, cluster::is_retired(line) ? Seat::Standing::retired : Seat::Standing::member});
    return seats;
}

/// Seats are only appended, and their standings only advance.
bool is_earlier(const std::vector<Seat>& seats, const std::vector<Seat>& others) {
    return std::ranges::lexicographical_compare(seats, others, {}, &Seat::standing, &Seat::standing);
}

/// A connection that breaks may still deliver an announcement after the next one has brought a later one.
bool is_outdated(const Announcement& announcement, const Announcement& last) {
    const auto leader = [](const Announcement& a) { return std::pair(a.generation, a.term); };
    if (leader(announcement) != leader(last)) return leader(announcement) < leader(last);
    return is_earlier(announcement.roster.replicas, last.roster.replicas) ||
           is_earlier(announcement.roster.frontends, last.roster.frontends);
}

} // namespace

base::Duration announcement_interval(const cluster::Timings& timings) {
    return std::min<base::Duration>(2 * timings.election, base::milliseconds(500));
}

std::string process_name(Role role, std::size_t id) {
    return std::string(to_string(role)) + "-" + std::to_string(id);
}

Roster lines_for(const cluster::Replicas& file, Role group) {
    return {seats_of_lines(file[role_index(group)]), seats_of_lines(file[role_index(Role::frontend)])};
}

// ---- Messages ----

std::string encode(const Announcement& announcement) {
    base::ByteWriter out;
    out.boolean(announcement.group == Role::order);
    out.u64(announcement.lineage);
    out.varint(announcement.generation);
    out.varint(announcement.term);
    out.u8(static_cast<std::uint8_t>(announcement.leader_slot));
    out.string(replication::encode(announcement.roster));
    consensus::write_nodes(out, announcement.nodes);
    out.u8(static_cast<std::uint8_t>(announcement.change.state));
    out.string(announcement.change.detail);
    out.varint(announcement.change.files_differ.size());
    for (const std::string& process : announcement.change.files_differ)
        out.string(process);
    return out.take();
}

base::result<Announcement> decode_announcement(std::string_view bytes) {
    base::ByteReader in(bytes);
    Announcement announcement;
    announcement.group = in.boolean() ? Role::order : Role::catalog;
    announcement.lineage = in.u64();
    announcement.generation = in.varint();
    announcement.term = in.varint();
    announcement.leader_slot = in.u8();
    auto roster = replication::decode_roster(in.string());
    announcement.nodes = consensus::read_nodes(in);
    const std::uint8_t state = in.u8();
    announcement.change.detail = in.string();
    announcement.change.files_differ.resize(in.count(1));
    for (std::string& process : announcement.change.files_differ)
        process = in.string();
    if (!in.complete() || !roster || roster->empty() ||
        state > static_cast<std::uint8_t>(ChangeStatus::State::refused))
        return base::Errc::protocol_error;
    announcement.roster = std::move(*roster);
    announcement.change.state = static_cast<ChangeStatus::State>(state);
    return announcement;
}

std::string encode(const FileReport& report) {
    base::ByteWriter out;
    out.string(report.process);
    out.string(replication::encode(report.lines));
    return out.take();
}

base::result<FileReport> decode_file_report(std::string_view bytes) {
    base::ByteReader in(bytes);
    std::string process(in.string());
    auto lines = replication::decode_roster(in.string());
    if (!in.complete() || !lines || lines->empty()) return base::Errc::protocol_error;
    return FileReport{std::move(process), std::move(*lines)};
}

// ---- Directory ----

Directory::Directory(const cluster::Replicas& file) : first_file_(file), file_(file) {
    update();
}

void Directory::reload(const cluster::Replicas& file) {
    if (std::exchange(file_, file) != file) update();
}

void Directory::learn(Announcement announcement, base::TimePoint now) {
    const Announcement* last = current(announcement.group, now);
    if (last != nullptr && is_outdated(announcement, *last)) return;
    Known& group = groups_.at(role_index(announcement.group));
    const bool changed = !group.announced || group.announced->roster != announcement.roster ||
                         group.announced->leader_slot != announcement.leader_slot;
    group.announced = std::move(announcement);
    group.announced_at = now;
    if (changed) update();
}

const Directory::Known& Directory::known(Role group) const {
    return groups_.at(role_index(group));
}

const Announcement* Directory::announced(Role group) const {
    const auto& announcement = known(group).announced;
    return announcement ? &*announcement : nullptr;
}

const Announcement* Directory::current(Role group, base::TimePoint now) const {
    return now < known(group).announced_at + announcement_lifetime ? announced(group) : nullptr;
}

const std::vector<net::Endpoint>& Directory::of(Role role) const {
    return replicas_[role_index(role)];
}

const net::Endpoint& Directory::address(Role role, unsigned id) const {
    return addresses_[role_index(role)].at(id);
}

net::Endpoint Directory::address_of_slot(Role group, unsigned slot) const {
    if (slot >= first_frontend_slot) return line_or_none(of(Role::frontend), slot - first_frontend_slot);
    if (announced(group) != nullptr) return line_or_none(of(group), slot);
    const auto members = first_layout(group).members;
    return slot < members.size() ? members[slot].endpoint : line_or_none(of(group), slot);
}

/// The seat of a process in each group that has one for it. Of two rosters of one group, the later counts.
std::vector<const Seat*> Directory::seats(Role role, std::size_t id) const {
    std::vector<const Seat*> found;
    for (const Role group : {Role::catalog, Role::order}) {
        if (role != group && role != Role::frontend) continue;
        const Seat* latest = nullptr;
        const auto consider = [&](const Roster& roster) {
            const auto& list = role == group ? roster.replicas : roster.frontends;
            if (id < list.size() && (latest == nullptr || list[id].standing > latest->standing))
                latest = &list[id];
        };
        if (const Announcement* announcement = announced(group)) consider(announcement->roster);
        if (const auto& logged = known(group).logged) consider(*logged);
        if (latest != nullptr) found.push_back(latest);
    }
    return found;
}

net::Endpoint Directory::find_address(Role role, std::size_t id) const {
    net::Endpoint line = line_or_none(file_[role_index(role)], id);
    const auto found = seats(role, id);
    // Each host may reach a process its own way, so a line that is retired keeps the address in use.
    const bool is_retired_here = id < file_[role_index(role)].size() && cluster::is_retired(line);
    const net::Endpoint own = is_retired_here ? line_or_none(of(role), id) : line;
    for (const Seat* seat : found)
        if (seat->standing != Seat::Standing::retired) return cluster::is_retired(own) ? seat->address : own;
    if (!found.empty()) return {};
    // Without a roster, the processes of the start remain, whatever a reload says.
    const bool had_line = !cluster::is_retired(line_or_none(first_file_[role_index(role)], id));
    if (cluster::is_retired(line) && had_line && seats(role, 0).empty()) return line_or_none(of(role), id);
    return line;
}

void Directory::update() {
    for (const Role role : {Role::catalog, Role::order, Role::frontend}) {
        auto& lines = replicas_[role_index(role)];
        auto& addresses = addresses_[role_index(role)];
        for (std::size_t id = 0;
             id < std::max(lines.size(), file_[role_index(role)].size()) || !seats(role, id).empty(); ++id) {
            const net::Endpoint found = find_address(role, id);
            if (id == lines.size()) {
                lines.emplace_back();
                addresses.emplace_back();
            }
            lines[id] = found;
            if (!cluster::is_retired(found)) addresses[id] = found;
        }
    }
    for (const auto& handler : handlers_)
        handler();
}

cluster::Group Directory::group(Role group) const {
    cluster::Group found{group, {}};
    for (const net::Endpoint& replica : of(group))
        found.slots.push_back({replica, false});
    const auto add_frontend = [&](std::size_t id) {
        found.slots.push_back({line_or_none(of(Role::frontend), id), true});
    };
    if (const Announcement* announcement = announced(group)) {
        const auto tie_breaker = announcement->roster.tie_breaker();
        if (tie_breaker) add_frontend(*tie_breaker);
        const unsigned leader = announcement->leader_slot;
        if (leader >= first_frontend_slot && tie_breaker != leader - first_frontend_slot)
            add_frontend(leader - first_frontend_slot);
    } else if (const auto id = lines_for(first_file_, group).tie_breaker()) {
        add_frontend(*id);
    }
    return found;
}

/// The replicas of the first file, and behind them its tie-breaker.
replication::Layout Directory::first_layout(Role group) const {
    const Roster lines = lines_for(first_file_, group);
    replication::Layout layout;
    for (unsigned id = 0; id < lines.replicas.size(); ++id) {
        const bool stays = lines.replicas[id].stays();
        layout.members.push_back({stays ? address(group, id) : net::Endpoint{}, false, stays});
    }
    if (const auto id = lines.tie_breaker()) layout.members.push_back({address(Role::frontend, *id), true});
    return layout;
}

std::string Directory::name_of(const net::Endpoint& address) const {
    for (const Role role : {Role::catalog, Role::order, Role::frontend})
        if (const auto found = std::ranges::find(of(role), address); found != of(role).end())
            return process_name(role, static_cast<std::size_t>(found - of(role).begin()));
    return to_string(address);
}

replication::Layout Directory::layout(Role group, const Roster& logged) {
    if (auto& stored = groups_.at(role_index(group)).logged; stored != logged) {
        stored = logged;
        update();
    }
    const Announcement* announcement = announced(group);
    const Roster& roster = logged.empty() && announcement != nullptr ? announcement->roster : logged;
    if (roster.empty()) return first_layout(group);
    replication::Layout layout{.members = {}, .has_roster = true};
    const auto place = [&](Role role, const std::vector<Seat>& list, unsigned first_slot) {
        for (unsigned id = 0; id < std::min<std::size_t>(of(role).size(), first_frontend_slot); ++id) {
            layout.members.resize(first_slot + id, {.endpoint = {}, .wanted = false});
            net::Endpoint endpoint = of(role)[id];
            // A replica that is behind still needs the members of its own configuration.
            if (cluster::is_retired(endpoint) && id < list.size()) endpoint = list[id].address;
            layout.members.push_back({std::move(endpoint), role == Role::frontend, false});
            if (id < list.size() && list[id].first_node != consensus::no_node)
                layout.moved = {list[id].first_node, first_slot + id};
        }
    };
    place(group, roster.replicas, 0);
    place(Role::frontend, roster.frontends, first_frontend_slot);
    for (const unsigned slot : roster.voter_slots())
        layout.members.at(slot).wanted = true;
    return layout;
}

std::vector<net::Endpoint> Directory::origins(Role group) const {
    const auto& roster = known(group).logged;
    if (!roster || roster->empty()) return {};
    auto found = roster->origins;
    if (const net::Endpoint& first = of(group).front();
        !cluster::is_retired(first) && std::ranges::count(found, first) == 0)
        found.push_back(first);
    return found;
}

bool Directory::needs_equal_files() const {
    return std::ranges::any_of(groups_, [](const Known& group) {
        return group.logged && group.logged->empty() && !group.announced;
    });
}

} // namespace bookstore::roles
