#include "raft/storage/log_segment.hpp"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <chrono>
#include <exception>
#include <stdexcept>
#include <string_view>
#include <system_error>
#include <utility>

#include <bookstore/platform/base/bytes.hpp>
#include <bookstore/platform/base/hash.hpp>
#include <bookstore/platform/base/log.hpp>
#include <bookstore/raft/storage/corruption.hpp>

namespace bookstore::storage {
namespace {

constexpr std::string_view segment_magic = "BKS";
constexpr std::size_t hashed_bytes = segment_header_bytes - sizeof(std::uint64_t);
constexpr std::size_t digits = 10;
constexpr std::string_view extension = ".log";
constexpr std::string_view unfinished = ".new";
constexpr std::size_t fill_bytes = 256u << 10;

[[noreturn]] void fail(const std::filesystem::path& path, const std::string& operation) {
    throw std::system_error(errno, std::generic_category(), path.string() + ": " + operation);
}

void fill(const std::filesystem::path& path, const std::string& header, std::size_t bytes, Env& env) {
    File file(path, File::Mode::truncate, env);
    file.allocate(bytes);
    // Allocated but unwritten blocks would cost a metadata update with each sync.
    const std::string filling(std::min(bytes, fill_bytes), unwritten);
    for (std::size_t at = 0; at < bytes; at += filling.size())
        file.write_at(at, std::string_view(filling).substr(0, bytes - at));
    file.write_at(0, header);
    file.sync();
}

void remove_file(const std::filesystem::path& path, Env& env) {
    if (env.unlink(path.c_str()) != 0 && errno != ENOENT) fail(path, "remove");
}

} // namespace

std::filesystem::path segment_path(const std::filesystem::path& folder, std::uint64_t number) {
    const std::string text = std::to_string(number);
    const std::string zeros(text.size() < digits ? digits - text.size() : 0, '0');
    return folder / (zeros + text + std::string(extension));
}

std::vector<std::uint64_t> list_segments(const std::filesystem::path& folder) {
    std::vector<std::uint64_t> numbers;
    for (const auto& entry : std::filesystem::directory_iterator(folder)) {
        const auto name = entry.path().filename().string();
        std::uint64_t number = 0;
        std::from_chars(name.data(), name.data() + name.size(), number);
        if (number > 0 && name == segment_path({}, number).string()) numbers.push_back(number);
    }
    std::sort(numbers.begin(), numbers.end());
    return numbers;
}

std::string encode_segment_header(std::uint64_t number, std::uint64_t original_bytes) {
    base::ByteWriter out;
    out.raw(segment_magic);
    out.u8(static_cast<std::uint8_t>(segment_format));
    out.u32(0);
    out.u64(number);
    out.u64(original_bytes);
    out.u64(base::hash64(out.view()));
    return out.take();
}

SegmentHeader read_segment_header(const File& file, std::uint64_t number) {
    const auto damaged = [&](const std::string& what) {
        throw CorruptionError(file.path().string() + ": damaged: " + what);
    };
    const auto header = file.read_at(0, segment_header_bytes);
    base::ByteReader in(header);
    const bool has_magic = header.starts_with(segment_magic);
    in.u32(); // magic and format
    in.u32();
    const auto found_number = in.u64();
    const auto original_bytes = in.u64();
    if (!has_magic || in.u64() != base::hash64(header.substr(0, hashed_bytes)) || in.failed())
        damaged("at offset 0 there is no header of a segment");
    const char format = header[segment_magic.size()];
    if (format != segment_format && format != first_segment_format)
        throw std::runtime_error(file.path().string() +
                                 ": a newer program wrote this log; it is not damaged: run the program that "
                                 "wrote it");
    if (found_number != number) damaged("it is segment " + std::to_string(found_number));
    if (const auto bytes = file.size(); bytes < original_bytes)
        damaged("cut short: it was created with " + std::to_string(original_bytes) + " bytes and has " +
                std::to_string(bytes));
    return {format, original_bytes};
}

std::uint64_t verify_segment_header(const File& file, std::uint64_t number) {
    const SegmentHeader header = read_segment_header(file, number);
    if (header.format == first_segment_format)
        throw std::runtime_error(file.path().string() +
                                 ": the first release wrote this log; it is not damaged: convert the data "
                                 "directories of all processes with `bookstorectl upgrade --to=FILE DIR...`, "
                                 "and restore FILE");
    return header.original_bytes;
}

void create_segment(const std::filesystem::path& folder, std::uint64_t number, std::size_t bytes, Env& env) {
    const auto path = segment_path(folder, number);
    const auto temporary = std::filesystem::path(path.string() + std::string(unfinished));
    try {
        fill(temporary, encode_segment_header(number, bytes), bytes, env);
        if (env.rename(temporary.c_str(), path.c_str()) != 0) fail(temporary, "rename");
        sync_directory(folder, env);
    } catch (...) {
        env.unlink(temporary.c_str());
        env.unlink(path.c_str());
        throw;
    }
}

void remove_segments(const std::filesystem::path& folder, const std::vector<std::uint64_t>& numbers,
                     Env& env) {
    if (numbers.empty()) return;
    for (const auto number : numbers)
        remove_file(segment_path(folder, number), env);
    sync_directory(folder, env);
}

void remove_unfinished_segments(const std::filesystem::path& folder, Env& env) {
    std::vector<std::filesystem::path> found;
    for (const auto& entry : std::filesystem::directory_iterator(folder))
        if (entry.path().extension() == unfinished) found.push_back(entry.path());
    for (const auto& path : found)
        remove_file(path, env);
}

SegmentAllocator::SegmentAllocator(std::filesystem::path folder, std::size_t segment_bytes, Env& env)
    : folder_(std::move(folder)), segment_bytes_(segment_bytes), env_(env) {}

SegmentAllocator::~SegmentAllocator() {
    wait();
}

bool SegmentAllocator::start(std::optional<std::uint64_t> next, std::vector<std::uint64_t> obsolete) {
    auto work = [this, next, obsolete = std::move(obsolete)] {
        try {
            remove_segments(folder_, obsolete, env_);
        } catch (const std::exception& failure) {
            base::log::warning("cannot remove obsolete log segments", {{"cause", failure.what()}});
        }
        if (!next) return false;
        try {
            create_segment(folder_, *next, segment_bytes_, env_);
            return true;
        } catch (const std::exception& failure) {
            base::log::warning("cannot create the next log segment; the log continues in the current one",
                               {{"cause", failure.what()}});
            return false;
        }
    };
    try {
        created_ = env_.run_async(std::move(work));
    } catch (const std::system_error& failure) {
        base::log::warning("cannot start a thread to create the next log segment; the log continues in the "
                           "current one",
                           {{"cause", failure.what()}});
        return false;
    }
    creating_ = next;
    return true;
}

bool SegmentAllocator::busy() {
    if (!created_.valid()) return false;
    if (created_.wait_for(std::chrono::seconds(0)) != std::future_status::ready) return true;
    wait();
    return false;
}

void SegmentAllocator::wait() {
    if (created_.valid() && created_.get()) ready_ = creating_;
}

} // namespace bookstore::storage
