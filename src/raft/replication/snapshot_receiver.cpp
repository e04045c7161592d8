#include "raft/replication/snapshot_receiver.hpp"

#include <algorithm>
#include <stdexcept>
#include <utility>

#include <bookstore/platform/base/bytes.hpp>
#include <bookstore/platform/base/log.hpp>
#include <bookstore/raft/consensus/message.hpp>

namespace bookstore::replication {
namespace {

using Stage = SnapshotProgress::Stage;

constexpr std::uint8_t snapshot_version = 2;
constexpr std::size_t header_bytes_about = 256;

constexpr base::Duration idle_timeout = base::seconds(30);
constexpr std::size_t turn_rows_max = 256; ///< then other work of the loop gets a turn

} // namespace

std::string label_of(const SnapshotHeader& header) {
    base::ByteWriter out;
    out.u8(snapshot_version);
    out.u64(number(header.from));
    out.varint(number(header.last_index));
    out.varint(number(header.last_term));
    out.string(consensus::encode(header.configuration));
    out.varint(header.bytes);
    out.u64(header.checksum);
    return out.take();
}

std::string encode(const SnapshotChunk& chunk) {
    base::ByteWriter out;
    out.reserve(chunk.data.size() + header_bytes_about);
    out.u8(snapshot_version);
    out.u64(number(chunk.header.from));
    out.u64(number(chunk.header.to));
    out.varint(number(chunk.header.term));
    out.varint(number(chunk.header.last_index));
    out.varint(number(chunk.header.last_term));
    out.string(consensus::encode(chunk.header.configuration));
    out.varint(chunk.header.bytes);
    out.u64(chunk.header.checksum);
    out.varint(chunk.offset);
    out.string(chunk.data);
    return out.take();
}

base::result<SnapshotChunk> decode_snapshot_chunk(std::string_view bytes) {
    base::ByteReader in(bytes);
    if (in.u8() != snapshot_version) return base::Errc::protocol_error;
    SnapshotChunk chunk;
    chunk.header.from = consensus::NodeId{in.u64()};
    chunk.header.to = consensus::NodeId{in.u64()};
    chunk.header.term = consensus::Term{in.varint()};
    chunk.header.last_index = consensus::LogIndex{in.varint()};
    chunk.header.last_term = consensus::Term{in.varint()};
    auto configuration = consensus::decode_configuration(in.string());
    chunk.header.bytes = in.varint();
    chunk.header.checksum = in.u64();
    chunk.offset = in.varint();
    chunk.data = in.string();
    if (!in.complete() || !configuration) return base::Errc::protocol_error;
    if (chunk.offset > chunk.header.bytes || chunk.data.size() > chunk.header.bytes - chunk.offset)
        return base::Errc::protocol_error;
    chunk.header.configuration = std::move(*configuration);
    return chunk;
}

std::string encode(SnapshotProgress progress) {
    base::ByteWriter out;
    out.u8(snapshot_version);
    out.u8(static_cast<std::uint8_t>(progress.stage));
    out.varint(progress.done);
    return out.take();
}

base::result<SnapshotProgress> decode_snapshot_progress(std::string_view bytes) {
    base::ByteReader in(bytes);
    if (in.u8() != snapshot_version) return base::Errc::protocol_error;
    const auto stage = in.u8();
    const auto done = in.varint();
    if (!in.complete() || stage > static_cast<std::uint8_t>(Stage::outdated))
        return base::Errc::protocol_error;
    return SnapshotProgress{static_cast<Stage>(stage), done};
}

boost::asio::awaitable<SnapshotReceiver::Answer>
SnapshotReceiver::receive(SnapshotHeader header, std::uint64_t offset, std::string data) {
    if (closed_) co_return base::Errc::stopping;
    if (installing()) co_return install_progress();
    if (const auto rejected = client_.reject_snapshot(header)) co_return *rejected;
    if (writing_) co_return base::Errc::overloaded;

    const auto is_current = [this, &header] { return current_ && label_of(*current_) == label_of(header); };
    const bool known = is_current();
    if (!known || (!data.empty() && offset == received_)) {
        auto job = known ? append_job(std::move(data)) : resume_job(header);
        const auto failure = co_await write(header, std::move(job));
        if (closed_) co_return base::Errc::stopping;
        if (failure) co_return *failure;
        // Other calls may have run since the write ended.
        if (installing()) co_return install_progress();
        if (!is_current()) co_return base::Errc::not_ready;
    }
    idle_timer_ = scheduler_.after(idle_timeout, [this] { current_.reset(); });
    if (received_ < header.bytes) co_return SnapshotProgress{Stage::receiving, received_};
    if (const auto rejected = client_.reject_snapshot(header)) co_return *rejected; // time has passed
    current_.reset();
    idle_timer_.reset();
    install_ = Install{};
    install_->header = header;
    client_.begin_install(header, install_guard_.wrap([this] { verify(); }));
    co_return install_progress();
}

/// `job` returns the size of the file. Returns the failure, if any. A failure is not final, because no
/// acknowledged write depends on this file.
boost::asio::awaitable<std::optional<base::Errc>>
SnapshotReceiver::write(SnapshotHeader header, std::function<std::uint64_t()> job) {
    writing_ = true;
    net::Promise<std::optional<base::Errc>> promise;
    const auto size = std::make_shared<std::uint64_t>(0);
    stores_.snapshot_worker.submit(
        [job = std::move(job), size] { *size = job(); },
        guard_.wrap([this, promise, header = std::move(header), size](const std::exception_ptr& failure) {
            writing_ = false;
            current_.reset(); // after a failure the file has to be resumed
            if (failure && std::exchange(problem_, base::describe(failure)) != base::describe(failure))
                base::log::error("could not receive a snapshot", {{"cause", problem_}});
            if (std::exchange(forgotten_, false) || failure) return promise.set(base::Errc::not_ready);
            problem_.clear();
            current_ = header;
            received_ = *size;
            promise.set(std::nullopt);
        }));
    co_return co_await std::move(promise).wait();
}

std::function<std::uint64_t()> SnapshotReceiver::resume_job(const SnapshotHeader& header) const {
    return [&store = stores_.snapshots, space = space_, label = label_of(header), bytes = header.bytes] {
        auto size = store.resume(label);
        if (size > bytes) {
            store.drop_received();
            size = store.resume(label);
        }
        space.require(bytes - size);
        return size;
    };
}

std::function<std::uint64_t()> SnapshotReceiver::append_job(std::string data) const {
    return [&store = stores_.snapshots, space = space_, data = std::move(data), before = received_] {
        space.require(data.size());
        store.append(data);
        return before + data.size();
    };
}

void SnapshotReceiver::verify() {
    const auto summary = std::make_shared<std::optional<storage::SnapshotSummary>>();
    stores_.snapshot_worker.submit([&store = stores_.snapshots, checksum = install_->header.checksum,
                                    summary] { *summary = store.verify(checksum); },
                                   install_guard_.wrap([this, summary](const std::exception_ptr& failure) {
                                       verified(*summary, failure);
                                   }));
}

void SnapshotReceiver::verified(const std::optional<storage::SnapshotSummary>& summary,
                                const std::exception_ptr& failure) {
    ++install_->steps;
    if (failure) return abandon(base::describe(failure));
    if (!summary) return verify();
    const auto& [index, term] = summary->position;
    if (index != number(install_->header.last_index) || term != number(install_->header.last_term))
        return abandon("it holds another version than its sender said");
    install_->digest = summary->digest;
    stores_.state_worker.submit(
        [&store = stores_.state] { store.install(); },
        install_guard_.wrap([this](const std::exception_ptr& error) { put_in_place(error); }));
}

void SnapshotReceiver::put_in_place(const std::exception_ptr& failure) {
    ++install_->steps;
    if (failure) return fail(base::describe(failure));
    client_.restart_log(install_->header, install_guard_.wrap([this] { start_loading(); }));
}

void SnapshotReceiver::start_loading() {
    install_->loading = true;
    // The worker destroys the former contents: a gigabyte takes more than a second.
    const auto former = std::make_shared<std::shared_ptr<void>>(machine_.clear());
    stores_.snapshot_worker.submit([former] { former->reset(); }, {});
    read_rows();
}

void SnapshotReceiver::read_rows() {
    const auto rows = std::make_shared<std::optional<Rows>>();
    stores_.snapshot_worker.submit([&store = stores_.snapshots, rows] { *rows = store.next_rows(); },
                                   install_guard_.wrap([this, rows](const std::exception_ptr& failure) {
                                       ++install_->steps;
                                       if (failure) return fail(base::describe(failure));
                                       if (!*rows) return loaded();
                                       load(std::make_shared<const Rows>(std::move(**rows)), 0);
                                   }));
}

void SnapshotReceiver::load(std::shared_ptr<const Rows> rows, std::size_t next) {
    const auto end = std::min(next + turn_rows_max, rows->size());
    try {
        for (; next < end; ++next)
            machine_.load((*rows)[next].first, (*rows)[next].second);
    } catch (const std::runtime_error& refusal) {
        return fail(refusal.what());
    }
    if (next == rows->size()) {
        install_->rows_loaded += next;
        return read_rows();
    }
    scheduler_.post(install_guard_.wrap([this, rows = std::move(rows), next] { load(rows, next); }));
}

void SnapshotReceiver::loaded() {
    if (machine_.digest() != install_->digest) return fail("the machine does not hold what was installed");
    const auto header = std::exchange(install_, std::nullopt)->header;
    stores_.snapshot_worker.submit([&store = stores_.snapshots] { store.drop_received(); }, {});
    client_.installed(header);
}

void SnapshotReceiver::abandon(const std::string& cause) {
    base::log::error("a snapshot could not be installed", {{"cause", cause}});
    install_.reset();
    stores_.snapshot_worker.submit([&store = stores_.snapshots] { store.drop_received(); }, {});
    client_.install_abandoned();
}

void SnapshotReceiver::fail(const std::string& cause) {
    install_->loading = false;
    client_.install_failed("a snapshot was installed, but " + cause);
}

std::string SnapshotReceiver::status_text() const {
    if (install_) {
        const auto version = std::to_string(number(install_->header.last_index));
        if (!install_->loading) return "installs a snapshot of version " + version;
        return "loads a snapshot of version " + version + ": " + std::to_string(install_->rows_loaded) +
               " rows so far";
    }
    if (!problem_.empty()) return problem_;
    if (!current_) return {};
    return "receives a snapshot of version " + std::to_string(number(current_->last_index)) + ": " +
           std::to_string(received_ >> 20) + " of " + std::to_string(current_->bytes >> 20) + " MiB";
}

void SnapshotReceiver::forget() {
    if (installing() || closed_) return;
    current_.reset();
    idle_timer_.reset();
    problem_.clear();
    forgotten_ = writing_;
    stores_.snapshot_worker.submit([&store = stores_.snapshots] { store.drop_received(); }, {});
}

void SnapshotReceiver::close() {
    closed_ = true;
    idle_timer_.reset();
    install_guard_.cancel();
}

} // namespace bookstore::replication
