// The bytes of a log segment: load() refuses them, or the log continues and reads the same again.
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <optional>
#include <stdexcept>
#include <string>

#include <bookstore/platform/base/bytes.hpp>
#include <bookstore/platform/base/log.hpp>
#include <bookstore/raft/storage/log_store.hpp>

#include "fuzz/target.hpp"
#include "raft/storage/env.hpp"
#include "raft/storage/log_record.hpp"
#include "raft/storage/log_segment.hpp"

namespace {

using namespace bookstore;
using namespace bookstore::storage;

struct NoSync final : Env {
    int sync_data(int) override { return 0; }
    int sync(int) override { return 0; }
};

/// In memory where the system has such a place; gone at the end.
class Folder {
public:
    Folder() {
        const std::filesystem::path memory = "/dev/shm";
        const auto where = std::filesystem::exists(memory) ? memory : std::filesystem::temp_directory_path();
        std::string name = (where / "bookstored-fuzz-XXXXXX").string();
        INVARIANT(::mkdtemp(name.data()) != nullptr);
        path_ = name;
    }
    ~Folder() {
        std::error_code ignored;
        std::filesystem::remove_all(path_, ignored);
    }
    /// Leaves nothing but one segment.
    void hold(std::uint64_t number, const std::string& bytes) const {
        std::filesystem::remove_all(path_ / "log");
        std::filesystem::create_directory(path_ / "log");
        std::ofstream(segment_path(path_ / "log", number), std::ios::binary) << bytes;
    }
    const std::filesystem::path& path() const { return path_; }

private:
    std::filesystem::path path_;
};

/// libFuzzer cannot guess hashes. So the input has the bodies of records, each behind its index and length.
std::string framed(std::string_view input, std::uint64_t number) {
    base::ByteReader in(input);
    auto segment = encode_segment_header(number, segment_header_bytes);
    RecordLink link{number, 0};
    while (in.remaining() > 0 && !in.failed()) {
        const auto first_index = in.varint();
        const auto entries = in.varint();
        const auto body = in.string();
        if (in.failed()) break;
        auto record = frame_record(body, first_index, entries, {number, segment.size()}, link);
        segment += record.bytes;
        link = record.next;
    }
    return segment;
}

void check(const LoadedLog& log) {
    auto index = log.base_index;
    for (const LogEntry& entry : log.entries) {
        INVARIANT(entry.index == ++index);
        INVARIANT(entry.payload != nullptr);
    }
}

std::optional<LoadedLog> load(LogStore& log) try { return log.load(); } catch (const std::runtime_error&) {
    return std::nullopt;
}

void open_and_append(const std::filesystem::path& folder) {
    static NoSync env;
    const auto log = open_log(folder.string(), {.segment_bytes = 2'048, .env = &env});
    const auto found = load(*log);
    if (!found) return;
    check(*found);
    const auto last = found->base_index + found->entries.size();
    if (last + 1 > INT64_MAX) return;
    log->write({.append = {{last + 1, 7, 1, std::make_shared<const std::string>("next")}}});
    INVARIANT(log->scrub(1u << 20).bytes > 0);
    const auto after = load(*log);
    INVARIANT(after);
    check(*after);
    INVARIANT(after->base_index == found->base_index && after->base_term == found->base_term);
    INVARIANT(after->vote == found->vote && after->metadata == found->metadata);
    INVARIANT(after->entries.size() == found->entries.size() + 1);
    for (std::size_t i = 0; i < found->entries.size(); ++i)
        INVARIANT(*after->entries[i].payload == *found->entries[i].payload);
}

} // namespace

void fuzz_one(std::string_view input) {
    static const Folder folder;
    static const bool quiet = (base::log::start("fuzz", base::log::Level::off), true);
    INVARIANT(quiet);
    const auto choice = fuzz::take_choice(input);
    const std::uint64_t number = (choice & 2) != 0 ? 2 : 1;
    if ((choice & 1) != 0)
        folder.hold(number, framed(input, number));
    else
        folder.hold(number, encode_segment_header(number, segment_header_bytes).append(input));
    open_and_append(folder.path());
}
