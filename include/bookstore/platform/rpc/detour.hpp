#pragma once
/// \file
/// A transport that goes around a cut or slow link. If process A cannot reach B, and C reaches both, A sends
/// its calls and messages for B to C, the *relay*, which passes them on. A detour has one hop. The layers
/// above do not know of it.
///
/// A process probes each peer while it sends something there, and so measures the link. After a failed probe,
/// or if the measures show a clearly quicker way, it asks other processes to relay one, and takes the first
/// that succeeds. It returns to the direct way when that has been as good for several probes in a row. A peer
/// that is silent on all ways counts as unreachable until it answers a probe again, even if it would answer
/// small messages. Messages may be lost or overtake each other when the way changes.
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/any_io_executor.hpp>

#include <bookstore/platform/base/metrics.hpp>
#include <bookstore/platform/base/scheduler.hpp>
#include <bookstore/platform/rpc/transport.hpp>

namespace bookstore::rpc {

/// A call whose answer is its request. Any answer or refusal shows that the peer can be reached. A peer with
/// slow links appends a name and milliseconds for each; releases before 0.5.0 neither write nor read these.
inline constexpr Method probe_method{0x3040};
/// A call or message with an Envelope, from its sender to the relay.
inline constexpr Method relay_method{0x3041};
/// The same Envelope, from the relay to its receiver. The answer is that of the enclosed call.
inline constexpr Method relayed_method{0x3042};

struct Envelope {
    std::string from, to; ///< names of processes, because each host may use other addresses
    Method method{};
    std::uint64_t greeting = 0; ///< of the sender; see Gate
    std::string payload;
};

std::string encode(const Envelope& envelope);
/// Errc::protocol_error for anything that encode() did not write.
base::result<Envelope> decode_envelope(std::string_view bytes);

/// Loop thread only.
class Detour : public Transport {
public:
    /// Of the processes that one search asks to relay. The next search asks others.
    static constexpr std::size_t relays_asked_max = 8;
    /// Good probes in a row that end a detour, so that a link which comes and goes is avoided.
    static constexpr unsigned probes_to_return = 4;

    struct Peer {
        std::string name;
        net::Endpoint address;
    };

    /// A probe may take `probe_time`, and the next one begins half of that later. `name` is this process's.
    /// The handlers of `direct` keep the result alive; the other references outlive `direct`.
    static Detour& over(Transport& direct, const boost::asio::any_io_executor& executor,
                        base::Scheduler& scheduler, base::Metrics& metrics, std::string name,
                        base::Duration probe_time);

    /// The other processes. Only these get a detour, serve as relays, and may use this process as one.
    virtual void set_peers(const std::vector<Peer>& peers) = 0;
    /// The debug log gets a line for each answered call of `method`. Before on_call(); `name` is a literal.
    virtual void log_as(Method method, std::string_view name) = 0;
};

} // namespace bookstore::rpc
