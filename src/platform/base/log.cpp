#include <bookstore/platform/base/log.hpp>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <condition_variable>
#include <cstdlib>
#include <memory>
#include <mutex>
#include <stdexcept>
#include <thread>
#include <vector>

#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <boost/algorithm/hex.hpp>
#include <spdlog/logger.h>
#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/base_sink.h>

#include <bookstore/platform/base/text.hpp>

namespace bookstore::base::log {
namespace {

constexpr std::array<std::string_view, 6> level_names{"trace", "debug", "info", "warning", "error", "off"};

spdlog::level::level_enum to_spdlog(Level level) {
    namespace to = spdlog::level;
    static constexpr std::array levels{to::trace, to::debug, to::info, to::warn, to::err, to::off};
    return levels[static_cast<std::size_t>(level)];
}

/// `<N>`, sd-daemon(3)'s priority prefix.
class JournalPriority final : public spdlog::custom_flag_formatter {
public:
    void format(const spdlog::details::log_msg& message, const std::tm&, spdlog::memory_buf_t& out) override {
        const char priority = message.level >= spdlog::level::err    ? '3'
                              : message.level == spdlog::level::warn ? '4'
                              : message.level == spdlog::level::info ? '6'
                                                                     : '7';
        out.push_back('<');
        out.push_back(priority);
        out.push_back('>');
    }
    std::unique_ptr<custom_flag_formatter> clone() const override {
        return std::make_unique<JournalPriority>();
    }
};

/// Compares stderr with the file that JOURNAL_STREAM names, as systemd.exec(5) requires: child processes
/// inherit the variable even when their stderr is redirected.
bool stderr_is_journal() {
    const char* stream = std::getenv("JOURNAL_STREAM");
    struct stat self{};
    if (stream == nullptr || ::fstat(STDERR_FILENO, &self) != 0) return false;
    return std::to_string(self.st_dev) + ":" + std::to_string(self.st_ino) == stream;
}

/// Whether a write of PIPE_BUF bytes would return without blocking. Waits up to `within_ms`; -1: no limit.
bool stderr_has_room(int within_ms = 0) {
    pollfd wanted{.fd = STDERR_FILENO, .events = POLLOUT, .revents = 0};
    return ::poll(&wanted, 1, within_ms) > 0;
}

/// Writes line by line, so that processes which share a pipe do not mix their lines.
void write_lines(std::string_view lines) {
    while (!lines.empty()) {
        const std::size_t size = std::min(lines.find('\n'), lines.size() - 1) + 1;
        const ssize_t written = ::write(STDERR_FILENO, lines.data(), size);
        if (written > 0)
            lines.remove_prefix(static_cast<std::size_t>(written));
        else if (written < 0 && (errno == EINTR || errno == EAGAIN))
            stderr_has_room(-1);
        else
            return;
    }
}

/// Writes a line at once if stderr has room, so that a crash does not lose it. Otherwise the line joins a
/// backlog, and a thread waits for the reader.
class StderrSink final : public spdlog::sinks::base_sink<std::mutex>,
                         public std::enable_shared_from_this<StderrSink> {
public:
    explicit StderrSink(std::string_view name) : name_(name) {}

private:
    void sink_it_(const spdlog::details::log_msg& message) override {
        if (backlog_.size() >= backlog_bytes_max) {
            ++dropped_;
            return;
        }
        const spdlog::memory_buf_t line = formatted(message);
        if (!is_draining_ && line.size() <= PIPE_BUF && stderr_has_room())
            return write_lines({line.data(), line.size()});
        backlog_.append(line.data(), line.size());
        if (is_draining_) return;
        std::thread([self = shared_from_this()] { self->drain(); }).detach();
        is_draining_ = true;
    }

    void flush_() override {
        drained_.wait_for(mutex_, seconds(1), [this] { return !is_draining_; });
    }

    spdlog::memory_buf_t formatted(const spdlog::details::log_msg& message) {
        spdlog::memory_buf_t line;
        formatter_->format(message, line);
        return line;
    }

    void drain() {
        std::unique_lock lock(mutex_);
        while (!backlog_.empty()) {
            std::string lines = std::exchange(backlog_, {});
            if (const std::uint64_t dropped = std::exchange(dropped_, 0); dropped > 0) {
                const std::string text =
                    "dropped log lines: nobody has read them in time lines=" + std::to_string(dropped);
                const spdlog::memory_buf_t line = formatted({name_, spdlog::level::warn, text});
                lines.append(line.data(), line.size());
            }
            lock.unlock();
            write_lines(lines);
            lock.lock();
        }
        is_draining_ = false;
        drained_.notify_all();
    }

    const std::string name_;
    std::string backlog_;
    std::uint64_t dropped_ = 0; ///< lines lost because the backlog was full
    bool is_draining_ = false;  ///< a thread is writing the backlog
    std::condition_variable_any drained_;
};

std::shared_ptr<spdlog::logger> make_logger(std::string_view name, Level level) {
    auto logger = std::make_shared<spdlog::logger>(std::string(name), std::make_shared<StderrSink>(name));
    auto formatter = std::make_unique<spdlog::pattern_formatter>(spdlog::pattern_time_type::utc);
    if (stderr_is_journal())
        formatter->add_flag<JournalPriority>('*').set_pattern("%*%n: %v");
    else
        formatter->set_pattern("%Y-%m-%dT%H:%M:%S.%eZ %-5l %n: %v");
    logger->set_formatter(std::move(formatter));
    logger->set_level(to_spdlog(level));
    return logger;
}

std::shared_ptr<spdlog::logger>& current() {
    static std::shared_ptr<spdlog::logger> logger = make_logger("bookstored", Level::info);
    return logger;
}

/// A terminal obeys these, or they break or reorder the line.
bool is_control(char32_t c) {
    return c < 0x20 || (c >= 0x7f && c < 0xa0) || (c >= 0x2028 && c <= 0x202e) ||
           (c >= 0x2066 && c <= 0x2069);
}

/// Writes control characters and invalid UTF-8 as their bytes. `marked` get a backslash before them.
void append_escaped(std::string& line, std::string_view text, std::string_view marked = "") {
    while (!text.empty()) {
        const std::string_view before = text;
        const auto code = take_code_point(text);
        if (!code) text.remove_prefix(1);
        const std::string_view bytes = before.substr(0, before.size() - text.size());
        if (const auto named = std::string_view("\n\r\t").find(bytes); named != std::string_view::npos)
            (line += '\\') += "nrt"[named];
        else if (code && !is_control(*code))
            line.append(marked.find(bytes) == std::string_view::npos ? "" : "\\").append(bytes);
        else
            for (const char byte : bytes)
                line += "\\x" + boost::algorithm::hex_lower(std::string(1, byte));
    }
}

void append_value(std::string& line, std::string_view value) {
    const std::size_t start = line.size();
    append_escaped(line, value, "\"\\");
    if (!value.empty() && line.find_first_of(" =\\", start) == std::string::npos) return;
    line.insert(start, 1, '"') += '"';
}

} // namespace

Field::Field(std::string_view k, Duration v)
    : key(k), value(fmt::format("{:.3f}", std::chrono::duration<double, std::milli>(v).count())) {}

void start(std::string_view name, Level level) {
    // If libspdlog drops the former sink's last reference, ThreadSanitizer reports a false race.
    const std::vector<spdlog::sink_ptr> former = current()->sinks();
    current() = make_logger(name, level);
}

void set_level(Level level) {
    current()->set_level(to_spdlog(level));
}

Level parse_level(std::string_view text) {
    const auto* const found = std::find(level_names.begin(), level_names.end(), text);
    if (found == level_names.end())
        throw std::invalid_argument("log level '" + std::string(text) +
                                    "': must be trace, debug, info, warning, error or off");
    return static_cast<Level>(found - level_names.begin());
}

bool enabled(Level level) {
    return level != Level::off && current()->should_log(to_spdlog(level));
}

void write(Level level, std::string_view message, Fields fields) {
    try {
        if (!enabled(level)) return;
        std::string line;
        line.reserve(256);
        append_escaped(line, message);
        for (const Field& field : fields) {
            line += ' ';
            line += field.key;
            line += '=';
            append_value(line, field.value);
        }
        current()->log(to_spdlog(level), spdlog::string_view_t(line.data(), line.size()));
    } catch (...) {
        // A failure to log must not end the process.
        if (stderr_has_room()) write_lines("bookstored: a log line was lost\n");
    }
}

bool flush() {
    current()->flush();
    return stderr_has_room();
}

} // namespace bookstore::base::log
