#include "raft/replication/snapshot_transfer.hpp"

#include <algorithm>
#include <utility>

#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/net/loop.hpp>

#include "raft/replication/node.hpp"

namespace bookstore::replication {
namespace {

constexpr base::Duration chunk_timeout = base::seconds(5);
constexpr base::Duration progress_timeout = base::seconds(60);  ///< for a receiver that makes no progress
constexpr base::Duration ask_interval = base::milliseconds(50); ///< while the receiver installs
constexpr base::Duration retry_pause = base::milliseconds(500);
constexpr base::Duration keep_time = base::seconds(60);
constexpr std::uint64_t make_step_bytes = 16u << 20; ///< more than the worker writes between two checks

} // namespace

SnapshotTransfer::SnapshotTransfer(Node& node)
    : node_(node),
      space_{node.env.space, node.options.reserve_bytes},
      receiver_(node.machine,
                {node.env.state, node.env.state_worker, node.env.snapshots, node.env.snapshot_worker}, space_,
                node.env.scheduler, *this) {}

void SnapshotTransfer::listen() {
    node_.serve(GroupMethod::snapshot, *this, &SnapshotTransfer::serve);
    drop(); // a killed process may have left its snapshot
}

void SnapshotTransfer::close() {
    receiver_.close();
    if (std::exchange(closed_, true)) return;
    if (making_) *making_ = false;
    if (making_ || made_) drop();
    keep_timer_.reset();
    transfers_.clear();
}

void SnapshotTransfer::send(consensus::NodeId to) {
    if (closed_ || node_.raft() == nullptr || transfers_.contains(to)) return;
    const auto first_index = number(node_.raft()->first_index());
    if (made_ && (!obsolete_.empty() || made_->position.index + 1 < first_index)) {
        if (any_running()) return failed(to, "the snapshot that others receive is too old for it");
        drop();
    }
    transfers_[to];
    if (made_) return start_transfer(to);
    if (making_) return;
    position_ = std::max(first_index - 1, node_.applier.durable());
    make();
}

std::uint64_t SnapshotTransfer::limit_compaction(std::uint64_t index, std::uint64_t required) {
    if ((!making_ && !made_) || !obsolete_.empty()) return index;
    if (making_ && !header())
        give_up("this replica does not lead any more");
    else if (position_ >= required)
        return std::min(index, position_);
    else
        give_up("more was written meanwhile than the log keeps for it");
    return index;
}

void SnapshotTransfer::give_up(std::string cause) {
    obsolete_ = std::move(cause);
    if (making_) *making_ = false;
    if (made_ && !any_running()) drop();
}

void SnapshotTransfer::make() {
    making_ = std::make_shared<std::atomic<bool>>(true);
    const auto summary = std::make_shared<std::optional<storage::SnapshotSummary>>();
    node_.env.snapshot_worker.submit(
        [&store = node_.env.snapshots, space = space_, making = making_, summary] {
            space.require(store.bytes_to_make() + make_step_bytes);
            *summary = store.make([&] {
                space.require(make_step_bytes);
                return making->load();
            });
        },
        guard_.wrap([this, summary](const std::exception_ptr& failure) {
            if (!closed_) made(*summary, failure);
        }));
}

void SnapshotTransfer::made(const std::optional<storage::SnapshotSummary>& summary,
                            const std::exception_ptr& failure) {
    making_.reset();
    if (failure) {
        if (is_damage(failure)) node_.health.state_scrubber.set_damage(base::describe(failure));
        return all_failed(base::describe(failure));
    }
    if (!obsolete_.empty()) return all_failed(std::string(obsolete_));
    if (!header()) return all_failed("this replica does not lead any more");
    made_ = summary;
    position_ = made_->position.index;
    base::log::info("made a snapshot",
                    {{"version", made_->position.index}, {"rows", made_->rows}, {"bytes", made_->bytes}});
    for (const auto& [to, transfer] : transfers_)
        if (!transfer.running && !transfer.pause) start_transfer(to);
}

void SnapshotTransfer::all_failed(const std::string& cause) {
    drop();
    for (const auto& [to, transfer] : transfers_)
        if (!transfer.pause) failed(to, cause);
}

void SnapshotTransfer::start_transfer(consensus::NodeId to) {
    transfers_[to].running = true;
    keep_timer_.reset();
    auto task = [node = node_.shared_from_this(), to] { return node->snapshots.transfer(to); };
    net::spawn(node_.env.executor, "snapshot transfer", std::move(task));
}

boost::asio::awaitable<void> SnapshotTransfer::transfer(consensus::NodeId to) {
    std::uint64_t sent_bytes = 0;
    const auto end = co_await send_chunks(to, sent_bytes);
    if (closed_) co_return;
    transfers_[to].running = false;
    if (end.has_value() && *end == Stage::installed) co_return succeeded(to, sent_bytes);
    if (!obsolete_.empty()) co_return failed(to, std::string(obsolete_));
    if (end.has_error()) co_return failed(to, end.error().message());
    if (!any_running()) drop(); // the next snapshot will be later
    failed(to, "it needs a later version");
}

/// Returns `installed` or `outdated`, or why the transfer ended.
boost::asio::awaitable<base::result<SnapshotTransfer::Stage>>
SnapshotTransfer::send_chunks(consensus::NodeId to, std::uint64_t& sent_bytes) {
    const auto whole = made_->bytes;
    SnapshotProgress last;
    std::string data; // empty at first, to ask how much has arrived already
    auto give_up_at = node_.env.scheduler.now() + progress_timeout;
    while (!closed_ && obsolete_.empty()) {
        const bool asked_only = data.empty();
        sent_bytes += data.size();
        const auto offset = last.stage == Stage::receiving ? std::min(last.done, whole) : whole;
        const auto answer = co_await send_chunk(to, offset, std::move(data));
        if (answer.has_error()) co_return answer.error();
        if (answer->stage == Stage::installed || answer->stage == Stage::outdated) co_return answer->stage;
        const bool progress = *answer != last;
        last = *answer;
        const auto now = node_.env.scheduler.now();
        if (progress) give_up_at = now + progress_timeout;
        if (now >= give_up_at) co_return base::Errc::timed_out;
        data.clear();
        const bool wants_more = last.stage == Stage::receiving && last.done < whole;
        if (!wants_more || (!progress && !asked_only))
            co_await net::sleep_until(node_.env.scheduler, now + ask_interval);
        if (!wants_more || closed_) continue;
        auto chunk = co_await read_chunk(last.done);
        if (chunk.has_error()) co_return chunk.error();
        data = std::move(*chunk);
    }
    co_return base::Errc::stopping;
}

boost::asio::awaitable<base::result<std::string>> SnapshotTransfer::read_chunk(std::uint64_t offset) {
    net::Promise<base::result<std::string>> promise;
    const auto data = std::make_shared<std::string>();
    node_.env.snapshot_worker.submit(
        [&store = node_.env.snapshots, data, offset, bytes = node_.options.snapshot_piece_bytes] {
            *data = store.read_made(offset, bytes);
        },
        [promise, data](const std::exception_ptr& failure) {
            if (failure || data->empty())
                promise.set(base::Errc::storage_failed);
            else
                promise.set(std::move(*data));
        });
    co_return co_await std::move(promise).wait();
}

boost::asio::awaitable<SnapshotTransfer::Progress>
SnapshotTransfer::send_chunk(consensus::NodeId to, std::uint64_t offset, std::string data) {
    auto filled = header();
    if (!filled) co_return base::Errc::not_leader;
    filled->to = to;
    const SnapshotChunk chunk{*filled, offset, data};
    auto request = encode(chunk);
    const auto answer =
        co_await node_.peers.call(node_.peers.slot_of(to), GroupMethod::snapshot, std::move(request),
                                  node_.env.scheduler.now() + chunk_timeout);
    if (answer.has_error()) co_return answer.error();
    co_return decode_snapshot_progress(*answer);
}

/// Nothing unless this replica leads and its contents are right. Without a complete snapshot only the
/// sender's part is filled in.
std::optional<SnapshotHeader> SnapshotTransfer::header() const {
    if (!node_.is_leader() || node_.contents.quarantined()) return std::nullopt;
    SnapshotHeader header;
    header.from = node_.identity.node;
    header.term = node_.raft()->term();
    if (!made_) return header;
    header.last_index = consensus::LogIndex{made_->position.index};
    header.last_term = consensus::Term{made_->position.term};
    header.configuration = node_.raft()->configuration_at(header.last_index);
    header.bytes = made_->bytes;
    header.checksum = made_->checksum;
    return header;
}

void SnapshotTransfer::succeeded(consensus::NodeId to, std::uint64_t sent_bytes) {
    base::log::info("sent a snapshot", {{"to", node_.peers.name_of(to)},
                                        {"version", made_->position.index},
                                        {"bytes", made_->bytes},
                                        {"sent_bytes", sent_bytes}});
    const consensus::LogIndex last_index{made_->position.index};
    transfers_.erase(to);
    last_cause_.erase(to);
    drop_or_keep();
    node_.driver.step(consensus::SnapshotSent{to, last_index, true});
}

void SnapshotTransfer::failed(consensus::NodeId to, const std::string& cause) {
    if (std::exchange(last_cause_[to], cause) != cause)
        base::log::warning("could not send a snapshot", {{"to", node_.peers.name_of(to)}, {"cause", cause}});
    transfers_[to].pause = node_.env.scheduler.after(retry_pause, [this, to] {
        const auto ended = transfers_.extract(to); // keeps the timer that runs this
        node_.driver.step(consensus::SnapshotSent{to, {}, false});
    });
    drop_or_keep();
}

bool SnapshotTransfer::any_running() const {
    return std::any_of(transfers_.begin(), transfers_.end(), [](const auto& t) { return t.second.running; });
}

void SnapshotTransfer::drop_or_keep() {
    if (!made_ || any_running()) return;
    if (transfers_.empty() || !obsolete_.empty() || !header()) return drop();
    keep_timer_ = node_.env.scheduler.after(keep_time, [this] { drop(); });
}

void SnapshotTransfer::drop() {
    keep_timer_.reset();
    made_.reset();
    obsolete_.clear();
    node_.env.snapshot_worker.submit([&store = node_.env.snapshots] { store.drop_made(); },
                                     [](const std::exception_ptr& failure) {
                                         if (failure)
                                             base::log::warning("could not remove a snapshot",
                                                                {{"cause", base::describe(failure)}});
                                     });
}

boost::asio::awaitable<base::result<std::string>> SnapshotTransfer::serve(std::string request,
                                                                          base::TimePoint) {
    if (const auto refusal = node_.absence()) co_return *refusal;
    const auto chunk = decode_snapshot_chunk(request);
    if (chunk.has_error()) co_return chunk.error();
    if (!node_.require_feature_level(chunk->header.configuration)) co_return base::Errc::not_ready;
    auto data = std::string(chunk->data);
    const auto answer = co_await receiver_.receive(chunk->header, chunk->offset, std::move(data));
    if (answer.has_error()) co_return answer.error();
    co_return encode(*answer);
}

/// A log that contains the snapshot's last entry contains all of it, and perhaps later entries that were
/// acknowledged: it must not be discarded. A log that does not contain it has no acknowledged entries behind
/// it, because everything in a snapshot is committed.
std::optional<SnapshotReceiver::Answer>
SnapshotTransfer::reject_snapshot(const SnapshotHeader& header) const {
    const auto* raft = node_.raft();
    if (raft == nullptr || header.to != node_.identity.node || !node_.peers.slot_of(header.from))
        return base::Errc::not_ready;
    if (header.term < raft->term() || node_.is_leader()) return base::Errc::not_leader;
    if (header.term > raft->term()) return base::Errc::not_ready; // until the leader's next heartbeat
    if (raft->wants_snapshot(header.last_index, header.last_term)) return std::nullopt;
    const bool durable = header.last_index <= raft->durable_index();
    if (node_.contents.quarantined()) { // the log is fine, but the contents have to be replaced
        if (number(header.last_index) < node_.applier.applied()) return SnapshotProgress{Stage::outdated, 0};
        if (!durable || header.last_index > raft->commit_index()) return base::Errc::not_ready; // soon
        return std::nullopt;
    }
    if (!durable) return base::Errc::not_ready;
    return SnapshotProgress{Stage::installed, header.bytes};
}

/// First writes a mark that an installation is in progress. If a crash follows after the state was replaced
/// and before the log is restarted, the next start completes the installation with it.
void SnapshotTransfer::begin_install(const SnapshotHeader& header, std::function<void()> done) {
    node_.applier.pause();
    only_contents_ = !node_.raft()->wants_snapshot(header.last_index, header.last_term);
    if (only_contents_) return done();
    replaces_log_ = true;
    node_.identity.installing = {{number(header.last_index), number(header.last_term)},
                                 header.configuration,
                                 node_.membership.removed_by(header.configuration)};
    node_.log.write_metadata(encode(node_.identity), std::move(done));
}

/// The log continues behind the snapshot at once, and the replica votes and acknowledges. Committed entries
/// wait until the machine is loaded.
void SnapshotTransfer::restart_log(const SnapshotHeader& header, std::function<void()> done) {
    node_.contents.loading_snapshot();
    if (only_contents_) return done();
    node_.driver.pause();
    const auto base = finish_installation(node_.identity);
    node_.log.reset({base.index, base.term}, encode(node_.identity), [this, header, done = std::move(done)] {
        node_.applier.log_restarted();
        replaces_log_ = false;
        node_.driver.resume(
            {header.from, header.term, header.last_index, header.last_term, header.configuration});
        done();
    });
}

void SnapshotTransfer::install_abandoned() {
    replaces_log_ = false;
    if (std::exchange(node_.identity.installing, std::nullopt))
        node_.log.write_metadata(encode(node_.identity), {});
    if (!node_.contents.quarantined()) node_.applier.resume();
}

void SnapshotTransfer::installed(const SnapshotHeader& header) {
    const auto version = number(header.last_index);
    base::log::info("installed a snapshot",
                    {{"group", node_.options.group}, {"version", version}, {"bytes", header.bytes}});
    node_.contents.loaded_snapshot(version);
    node_.health.state_scrubber.set_damage({});
    node_.applier.continue_at({version, number(header.last_term)});
    node_.driver.step(consensus::Tick{}); // on_idle() starts leading, if this replica was elected meanwhile
}

void SnapshotTransfer::install_failed(const std::string& cause) {
    node_.fail(cause);
}

} // namespace bookstore::replication
