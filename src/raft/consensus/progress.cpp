#include "raft/consensus/progress.hpp"

namespace bookstore::consensus {

bool Progress::can_send(std::size_t in_flight_max) const {
    switch (mode) {
    case Mode::probe:
        return !probe_sent;
    case Mode::replicate:
        return in_flight.size() < in_flight_max;
    case Mode::snapshot:
        return false;
    }
    return false;
}

void Progress::sent(LogIndex last) {
    if (mode == Mode::probe) {
        probe_sent = true; // `next` stays until the reply
        return;
    }
    in_flight.push_back(last);
    next = last + 1;
}

void Progress::matched(LogIndex index, base::TimePoint last_sent) {
    if (index <= match) return;
    match = index;
    match_known = last_sent;
}

void Progress::acknowledged(LogIndex index, bool current) {
    match = std::max(match, index);
    next = std::max(next, match + 1);
    std::erase_if(in_flight, [&](LogIndex last) { return last <= match; });
    if (mode == Mode::probe && current) {
        mode = Mode::replicate;
        probe_sent = false;
    }
}

void Progress::probe_from(LogIndex index, base::TimePoint last_sent) {
    mode = Mode::probe;
    next = std::max(index, match + 1);
    probe_sent = false;
    in_flight.clear();
    probe_start = last_sent;
}

void Progress::start_snapshot() {
    mode = Mode::snapshot;
    probe_sent = false;
    in_flight.clear();
}

} // namespace bookstore::consensus
