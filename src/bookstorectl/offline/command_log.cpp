/// \file
/// A log is a signature and records. A record is the length of its body (4 bytes), the body's hash (8), the
/// hash of these 12 bytes (8), and the body: a time (8) and a replication::LogPage. Each record is synced
/// before the next is written, so only the last one can be torn.
#include <bookstore/bookstorectl/offline/following.hpp>

#include <bookstore/platform/base/hash.hpp>
#include <bookstore/shop/commands.hpp>

namespace bookstore::offline {
namespace {

using replication::LogPage;

constexpr std::string_view log_signature = "bookstored commands 1\n";
constexpr std::size_t record_head_bytes = 20, hashed_head_bytes = 12;
constexpr std::size_t record_body_bytes_max = 4 * LogPage::bytes_max;

struct RecordHead {
    std::uint32_t body_bytes = 0;
    std::uint64_t body_hash = 0;
};

std::optional<RecordHead> read_record_head(std::string_view bytes) {
    base::ByteReader in(bytes);
    const RecordHead head{in.u32(), in.u64()};
    const std::uint64_t hash = in.u64();
    if (in.failed() || head.body_bytes > record_body_bytes_max ||
        hash != base::hash64(bytes.substr(0, hashed_head_bytes)))
        return std::nullopt;
    return head;
}

std::string make_record(const LogPage& page, base::WallTime at) {
    base::ByteWriter body, out;
    body.u64(static_cast<std::uint64_t>(at));
    body.raw(replication::encode(page));
    if (body.size() > record_body_bytes_max) throw std::runtime_error("a page of commands is too large");
    out.u32(static_cast<std::uint32_t>(body.size()));
    out.u64(base::hash64(body.view()));
    out.u64(base::hash64(out.view()));
    out.raw(body.view());
    return out.take();
}

bool has_restored_entry(const LogPage& page) {
    for (const std::string_view bytes : page.commands) {
        const auto command = shop::decode_order_command(bytes);
        const auto* follow = command ? std::get_if<shop::FollowJournal>(&*command) : nullptr;
        if (follow == nullptr) continue;
        for (const std::string& encoded : follow->page.entries)
            if (const auto entry = shop::decode_entry(encoded);
                entry && entry->type == shop::entry_type::shop_restored)
                return true;
    }
    return false;
}

storage::File open_command_log(const std::filesystem::path& file, storage::File::Mode mode) {
    if (!std::filesystem::exists(file)) throw DamagedLog(file.string() + ": is missing");
    return {file, mode};
}

} // namespace

CommandLogReader::CommandLogReader(const std::filesystem::path& file)
    : file_(open_command_log(file, storage::File::Mode::read)), size_(file_.size()) {
    if (file_.read_at(0, log_signature.size()) != log_signature) fail("it does not begin like a log");
    end_.bytes = log_signature.size();
}

std::optional<LogPage> CommandLogReader::next() {
    const bool is_first = end_.bytes == log_signature.size(); // durable before its set had a name
    const auto head = read_record_head(file_.read_at(end_.bytes, record_head_bytes));
    const std::uint64_t record_end = end_.bytes + record_head_bytes + (head ? head->body_bytes : 0);
    const std::string body = head ? file_.read_at(end_.bytes + record_head_bytes, head->body_bytes) : "";
    if (!head || record_end > size_ || base::hash64(body) != head->body_hash) {
        if (is_first || (head && record_end < size_) || has_later_record())
            fail("a record does not match its checksum");
        end_.torn_bytes = size_ - end_.bytes;
        return std::nullopt;
    }
    base::ByteReader in(body);
    const base::WallTime at{static_cast<std::int64_t>(in.u64())};
    auto page = replication::decode_log_page(in.raw(in.remaining()));
    if (!page) fail("a record is not in its format");
    if (!is_first && !page->from.matches(end_.point)) fail("a record does not continue the one before it");
    end_ = {page->to, at, record_end};
    return page;
}

bool CommandLogReader::has_later_record() const {
    if (size_ - end_.bytes > record_head_bytes + record_body_bytes_max) return true;
    const std::string rest = file_.read_at(end_.bytes, size_ - end_.bytes);
    for (std::size_t at = 1; at < rest.size(); ++at)
        if (read_record_head(std::string_view(rest).substr(at))) return true;
    return false;
}

void CommandLogReader::fail(const std::string& problem) const {
    throw DamagedLog(file_.path().string() + ": damaged at byte " + std::to_string(end_.bytes) + " of " +
                     std::to_string(size_) + ": " + problem +
                     (end_.at == base::WallTime{} ? "" : "; intact until " + base::to_iso8601(end_.at)));
}

CommandLog::CommandLog(const std::filesystem::path& file, replication::LogPoint start, base::WallTime now)
    : file_(file, storage::File::Mode::truncate), end_(start), bytes_(log_signature.size()) {
    file_.append(log_signature);
    append({start, start}, now);
}

CommandLog::CommandLog(const std::filesystem::path& file)
    : file_(open_command_log(file, storage::File::Mode::update)) {
    CommandLogReader reader(file);
    while (const auto page = reader.next())
        spans_restore_ = spans_restore_ || has_restored_entry(*page);
    end_ = reader.end().point;
    bytes_ = reader.end().bytes;
    file_.resize(bytes_);
    file_.sync(); // a killed command may not have synced its last record
}

void CommandLog::append(const LogPage& page, base::WallTime now) {
    INVARIANT(page.from.matches(end_));
    if (file_.size() > bytes_) { // of a write that failed
        file_.resize(bytes_);
        file_.sync();
    }
    const std::string bytes = make_record(page, now);
    file_.write_at(bytes_, bytes);
    file_.sync_data();
    bytes_ += bytes.size();
    end_ = page.to;
    spans_restore_ = spans_restore_ || has_restored_entry(page);
}

} // namespace bookstore::offline
