#pragma once
/// \file
/// The wire format of streams between processes, see bookstore/platform/rpc/tcp_transport.hpp.
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/rpc/transport.hpp>

namespace bookstore::rpc {

/// Of the message with the sender's configuration fingerprint.
inline constexpr Method fingerprint_method{0};
/// Of the message with Gate::greeting() in hexadecimal digits. It holds for the later frames of its stream.
inline constexpr Method greeting_method{0x3020};

enum class FrameKind : std::uint8_t { message = 1, call = 2, answer = 3 };

struct Frame {
    FrameKind kind = FrameKind::message;
    Method method{};           ///< of a message or call
    std::uint64_t id = 0;      ///< of a call or its answer
    std::uint64_t left_ms = 0; ///< of a call: until its deadline
    std::uint64_t error = 0;   ///< of an answer: base::Errc, or 0
    std::string_view payload{};
};

/// Ahead of what the length counts: the length itself and the checksum.
inline constexpr std::size_t frame_head_bytes = 8;

/// Whether a payload of that size fits a frame of limits::frame_bytes_max with any head.
bool fits_frame(std::size_t payload_bytes);

void append_frame(std::string& out, const Frame& frame);

/// Frames out of a stream's bytes. Takes memory for a frame only after its length was found to be allowed.
class FrameReader {
public:
    /// `read_ahead`: bytes that came before the reader was made.
    explicit FrameReader(std::string read_ahead = {});

    struct Space {
        char* data;
        std::size_t size;
    };
    /// Where the next bytes go; invalidates every payload returned so far. Call it only after next() has
    /// returned no frame: then it is never empty.
    Space space();
    void commit(std::size_t bytes) { filled_ += bytes; }

    /// The next whole frame, or none before more bytes come. Its payload lives until space() is called.
    /// Errc::too_large, corrupt (checksum) or protocol_error: the stream is beyond repair.
    base::result<std::optional<Frame>> next();

private:
    std::string buffer_;
    std::size_t used_ = 0;
    std::size_t filled_ = 0;
    std::size_t wanted_ = 0; ///< bytes of the frame at used_, when its head is known
};

} // namespace bookstore::rpc
