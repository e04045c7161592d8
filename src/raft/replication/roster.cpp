#include <bookstore/raft/replication/roster.hpp>

#include <algorithm>
#include <limits>
#include <utility>

#include <bookstore/platform/base/bytes.hpp>

namespace bookstore::replication {
namespace {

constexpr std::size_t seat_bytes_min = 4;

void write_address(base::ByteWriter& out, const net::Endpoint& address) {
    out.string(address.host);
    out.varint(address.port);
}

net::Endpoint read_address(base::ByteReader& in) {
    std::string host(in.string());
    const std::uint64_t port = in.varint();
    if (port > std::numeric_limits<std::uint16_t>::max()) in.fail();
    return {std::move(host), static_cast<std::uint16_t>(port)};
}

void write_seats(base::ByteWriter& out, const std::vector<Seat>& seats) {
    out.varint(seats.size());
    for (const Seat& seat : seats) {
        write_address(out, seat.address);
        out.u8(static_cast<std::uint8_t>(seat.standing));
        out.varint(number(seat.first_node));
    }
}

std::vector<Seat> read_seats(base::ByteReader& in) {
    std::vector<Seat> seats(in.count(seat_bytes_min));
    for (Seat& seat : seats) {
        seat.address = read_address(in);
        const std::uint8_t standing = in.u8();
        seat.first_node = consensus::NodeId{in.varint()};
        constexpr auto retired = static_cast<std::uint8_t>(Seat::Standing::retired);
        if (standing > retired || seat.address.host.empty() != (standing == retired)) {
            in.fail();
            break;
        }
        seat.standing = static_cast<Seat::Standing>(standing);
    }
    return seats;
}

} // namespace

std::optional<unsigned> Roster::tie_breaker() const {
    const auto first = std::ranges::find_if(frontends, &Seat::stays);
    if (std::ranges::count_if(replicas, &Seat::stays) % 2 != 0 || first == frontends.end())
        return std::nullopt;
    return static_cast<unsigned>(first - frontends.begin());
}

std::vector<unsigned> Roster::voter_slots() const {
    std::vector<unsigned> slots;
    for (unsigned id = 0; id < replicas.size(); ++id)
        if (replicas[id].stays()) slots.push_back(id);
    if (const auto frontend = tie_breaker()) slots.push_back(first_frontend_slot + *frontend);
    return slots;
}

std::string encode(const Roster& roster) {
    if (roster.empty()) return {};
    base::ByteWriter out;
    write_seats(out, roster.replicas);
    write_seats(out, roster.frontends);
    for (const net::Endpoint& origin : roster.origins)
        write_address(out, origin);
    return out.take();
}

base::result<Roster> decode_roster(std::string_view bytes) {
    Roster roster;
    if (bytes.empty()) return roster;
    base::ByteReader in(bytes);
    roster.replicas = read_seats(in);
    roster.frontends = read_seats(in);
    while (in.remaining() > 0 && roster.origins.size() < Roster::origins_max)
        roster.origins.push_back(read_address(in));
    if (!in.complete() || std::ranges::none_of(roster.replicas, &Seat::stays) ||
        roster.replicas.size() > first_frontend_slot || roster.voter_slots().back() >= slots_max)
        return base::Errc::corrupt;
    return roster;
}

Roster roster_in(const consensus::Configuration& configuration) {
    auto roster = decode_roster(configuration.roster);
    INVARIANT(roster.has_value());
    return std::move(*roster);
}

} // namespace bookstore::replication
