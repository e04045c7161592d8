// Receiving and installing a snapshot.
#include "raft/replication/snapshot_receiver.hpp"
#include "support/catch_result.hpp"
#include "support/replica_group.hpp"

namespace snapshot_receiver_test {

using namespace bookstore;
using namespace bookstore::test;
using namespace bookstore::replication;
using Catch::Contains;
using Stage = SnapshotProgress::Stage;

namespace {

constexpr int counters = 600; // more than one turn of the loop loads at once

/// A snapshot and its header.
struct Source {
    Source() {
        StateContent content;
        content.position = {40, 3};
        for (int i = 0; i < counters; ++i) {
            const base::Row row{"counter " + std::to_string(i), std::int64_t{i}};
            content.rows[{0, row[0]}] = row;
            content.digest += base::row_hash(0, row);
        }
        bytes = encode_snapshot(content);
        header.from = consensus::NodeId{1};
        header.to = consensus::NodeId{2};
        header.last_index = consensus::LogIndex{40};
        header.last_term = consensus::Term{3};
        header.bytes = bytes.size();
        header.checksum = base::hash64(bytes);
    }
    std::string bytes;
    SnapshotHeader header;
};

struct WatchedMachine : CounterMachine {
    void load(std::uint8_t table, const base::Row& row) override {
        if (loaded++ == 0 && on_first) on_first();
        CounterMachine::load(table, row);
    }
    int loaded = 0;
    std::function<void()> on_first;
};

struct Story final : Source, SnapshotReceiver::Client {
    explicit Story(StateDisk& on) : disk(on) {}

    std::optional<SnapshotReceiver::Answer> reject_snapshot(const SnapshotHeader&) const override {
        return rejection;
    }
    void begin_install(const SnapshotHeader&, std::function<void()> done) override {
        calls += 'b';
        done();
    }
    void restart_log(const SnapshotHeader&, std::function<void()> done) override {
        calls += 'l';
        done();
    }
    void installed(const SnapshotHeader&) override { calls += 'i'; }
    void install_abandoned() override { calls += 'a'; }
    void install_failed(const std::string&) override { calls += 'f'; }

    SnapshotReceiver::Answer send(std::size_t from, std::size_t size) {
        const auto answer = begin(scheduler, receiver.receive(header, from, bytes.substr(from, size)));
        if (!scheduler.run_until([&] { return answer->has_value(); }, base::seconds(60)))
            return base::Errc::timed_out;
        return **answer;
    }
    SnapshotReceiver::Answer ask() { return send(0, 0); }
    /// All pieces from `from` on.
    SnapshotReceiver::Answer send_rest(std::size_t from) {
        for (; from + 1'000 < bytes.size(); from += 1'000)
            CHECK(send(from, 1'000)->done == from + 1'000);
        return send(from, 1'000);
    }
    void run_until_idle() { scheduler.run_for(base::seconds(5)); }

    StateDisk& disk;
    VirtualScheduler scheduler;
    VirtualWorker state_worker{scheduler, base::milliseconds(10)};
    VirtualWorker snapshot_worker{scheduler, base::milliseconds(10)};
    storage::DiskSpace space{10u << 30, 100ull << 30};
    WatchedMachine machine;
    MemoryState state{disk};
    MemorySnapshots snapshots{disk, machine.tables()};
    std::function<void()> while_writing;
    std::string calls; ///< b: begin, l: restart the log, i: installed, a: abandoned, f: failed
    std::optional<SnapshotReceiver::Answer> rejection;
    SnapshotReceiver receiver{machine,
                              {state, state_worker, snapshots, snapshot_worker},
                              {[this] {
                                   if (while_writing) while_writing();
                                   return space;
                               },
                               64u << 20},
                              scheduler,
                              *this};
};

SnapshotProgress receiving(std::uint64_t done) {
    return {Stage::receiving, done};
}

} // namespace

TEST_CASE("a snapshot replaces the state, then the log, then the machine's contents") {
    StateDisk disk;
    Story story(disk);
    CHECK(*story.ask() == receiving(0));
    CHECK(*story.send(0, 10) == receiving(10));
    CHECK_THAT(story.receiver.status_text(), Contains("receives a snapshot of version 40"));
    CHECK(story.send_rest(10)->stage == Stage::installing);
    CHECK(story.receiver.installing());
    CHECK(story.calls == "b");
    CHECK(story.ask()->stage == Stage::installing);
    CHECK(story.machine.value("counter 7") == 0);
    CHECK_THAT(story.receiver.status_text(), Contains("installs a snapshot of version 40"));
    story.run_until_idle();
    CHECK(story.calls == "bli");
    CHECK_FALSE(story.receiver.installing());
    CHECK(story.receiver.status_text().empty());
    CHECK(story.machine.value("counter 7") == 7);
    CHECK(story.machine.value("counter 599") == 599);
    CHECK(story.disk.synced.position.index == 40);
    CHECK(story.disk.received.empty());
}

TEST_CASE("loading a snapshot does not block the loop") {
    StateDisk disk;
    Story story(disk);
    CHECK(*story.ask() == receiving(0));
    CHECK(story.send_rest(0)->stage == Stage::installing);
    int turns = 0;
    const std::function<void()> other = [&] {
        ++turns;
        if (story.machine.loaded < counters) story.scheduler.post(other);
    };
    story.machine.on_first = [&] { story.scheduler.post(other); };
    story.run_until_idle();
    CHECK(story.calls == "bli");
    CHECK(story.machine.loaded == counters);
    CHECK(turns == 3); // of at most 256 rows each
}

TEST_CASE("a chunk that is not the next one changes nothing") {
    StateDisk disk;
    Story story(disk);
    CHECK(*story.send(10, 5) == receiving(0)); // nothing has arrived yet
    CHECK(*story.send(0, 10) == receiving(10));
    CHECK(*story.send(11, 5) == receiving(10));  // a gap
    CHECK(*story.send(5, 5) == receiving(10));   // a repetition
    story.scheduler.run_for(base::seconds(120)); // a silent sender
    CHECK(story.receiver.status_text().empty());
    CHECK(*story.ask() == receiving(10));
    CHECK(story.send_rest(10)->stage == Stage::installing);
    story.run_until_idle();
    CHECK(story.calls == "bli");
    CHECK(story.disk.received_bytes == story.bytes.size()); // every byte was sent once
}

TEST_CASE("a restarted receiver continues where it was") {
    StateDisk disk;
    {
        Story story(disk);
        CHECK(*story.ask() == receiving(0));
        CHECK(*story.send(0, 5'000) == receiving(5'000));
    }
    Story story(disk);
    CHECK(*story.ask() == receiving(5'000));
    CHECK(story.send_rest(5'000)->stage == Stage::installing);
    story.run_until_idle();
    CHECK(story.calls == "bli");
    CHECK(disk.received_bytes == story.bytes.size());
}

TEST_CASE("another snapshot starts from the beginning") {
    StateDisk disk;
    Story story(disk);
    CHECK(*story.ask() == receiving(0));
    CHECK(*story.send(0, 5'000) == receiving(5'000));
    SECTION("of another sender") {
        story.header.from = consensus::NodeId{3};
    }
    SECTION("of a later version") {
        story.header.last_index = consensus::LogIndex{41};
    }
    CHECK(*story.ask() == receiving(0));
    CHECK(disk.received.empty());
}

TEST_CASE("a second sender has to wait") {
    StateDisk disk;
    Story story(disk);
    CHECK(*story.ask() == receiving(0));
    const auto first =
        begin(story.scheduler, story.receiver.receive(story.header, 0, story.bytes.substr(0, 10)));
    auto other = story.header;
    other.from = consensus::NodeId{3};
    const auto second = begin(story.scheduler, story.receiver.receive(other, 0, story.bytes.substr(0, 10)));
    REQUIRE(story.scheduler.run_until([&] { return first->has_value() && second->has_value(); },
                                      base::seconds(10)));
    CHECK(***first == receiving(10));
    CHECK((**second).error() == base::Errc::overloaded);
}

TEST_CASE("a snapshot that is forgotten during a write can be received again") {
    StateDisk disk;
    Story story(disk);
    CHECK(*story.ask() == receiving(0));
    CHECK(*story.send(0, 10) == receiving(10));
    const auto piece =
        begin(story.scheduler, story.receiver.receive(story.header, 10, story.bytes.substr(10, 10)));
    story.scheduler.run_for(base::milliseconds(5));
    story.receiver.forget();
    REQUIRE(story.scheduler.run_until([&] { return piece->has_value(); }, base::seconds(10)));
    CHECK((**piece).error() == base::Errc::not_ready);
    CHECK(*story.send(20, 10) == receiving(0));
    CHECK(story.send_rest(0)->stage == Stage::installing);
    story.run_until_idle();
    CHECK(story.calls == "bli");
}

TEST_CASE("two calls with the last chunk install the snapshot once") {
    StateDisk disk;
    Story story(disk);
    CHECK(*story.ask() == receiving(0));
    // The second call runs after the write and before the first call continues.
    std::shared_ptr<std::optional<SnapshotReceiver::Answer>> other;
    story.while_writing = [&] {
        other = begin(story.scheduler, story.receiver.receive(story.header, 0, std::string()));
        story.while_writing = nullptr;
    };
    const auto first = begin(story.scheduler, story.receiver.receive(story.header, 0, story.bytes));
    story.run_until_idle();
    CHECK((***first).stage == Stage::installing);
    CHECK((***other).stage == Stage::installing);
    CHECK(story.calls == "bli");
}

TEST_CASE("a snapshot that becomes unwanted during the last write is rejected") {
    StateDisk disk;
    Story story(disk);
    CHECK(*story.ask() == receiving(0));
    const auto last = begin(story.scheduler, story.receiver.receive(story.header, 0, story.bytes));
    story.scheduler.run_for(base::milliseconds(5));
    story.rejection = SnapshotReceiver::Answer(base::Errc::not_leader);
    REQUIRE(story.scheduler.run_until([&] { return last->has_value(); }, base::seconds(10)));
    CHECK((**last).error() == base::Errc::not_leader);
    CHECK(story.calls.empty());
}

TEST_CASE("a damaged snapshot is not installed") {
    StateDisk disk;
    Story story(disk);
    CHECK(*story.ask() == receiving(0));
    story.bytes[3'000] = static_cast<char>(story.bytes[3'000] ^ 1);
    CHECK(story.send_rest(0)->stage == Stage::installing);
    story.run_until_idle();
    CHECK(story.calls == "ba");
    CHECK(disk.written.position.index == 0);
    story.bytes[3'000] = static_cast<char>(story.bytes[3'000] ^ 1);
    CHECK(*story.ask() == receiving(0)); // the damaged file was removed
    CHECK(story.send_rest(0)->stage == Stage::installing);
    story.run_until_idle();
    CHECK(story.calls == "babli");
}

TEST_CASE("a snapshot of an unexpected version is not installed") {
    StateDisk disk;
    Story story(disk);
    story.header.last_index = consensus::LogIndex{41};
    CHECK(*story.ask() == receiving(0));
    CHECK(story.send_rest(0)->stage == Stage::installing);
    story.run_until_idle();
    CHECK(story.calls == "ba");
    CHECK(disk.written.position.index == 0);
}

TEST_CASE("a receiver does not fill its disk") {
    StateDisk disk;
    Story story(disk);
    SECTION("from the first") {
        story.header.bytes = 8ull << 30;
        story.space.free_bytes = 8ull << 30; // some of it is the reserve
        CHECK(story.ask().error() == base::Errc::not_ready);
    }
    SECTION("when others have filled the disk meanwhile") {
        CHECK(*story.ask() == receiving(0));
        CHECK(*story.send(0, 10) == receiving(10));
        story.space.free_bytes = 64u << 20; // the reserve
        CHECK(story.send(10, 10).error() == base::Errc::not_ready);
        CHECK(disk.received.size() == 10);
    }
    CHECK_THAT(story.receiver.status_text(),
               Contains("no room for a snapshot: it takes") && Contains("are kept in reserve"));
    story.header = Source().header;
    story.space.free_bytes = 10ull << 30;
    const auto there = story.ask();
    REQUIRE(there);
    CHECK(story.send_rest(there->done)->stage == Stage::installing);
    story.run_until_idle();
    CHECK(story.calls == "bli");
    CHECK(story.receiver.status_text().empty());
}

TEST_CASE("a failure to put the new state in place is final") {
    StateDisk disk;
    Story story(disk);
    CHECK(*story.ask() == receiving(0));
    CHECK(story.send_rest(0)->stage == Stage::installing);
    REQUIRE(story.scheduler.run_until([&] { return disk.verified.has_value(); }, base::seconds(10)));
    disk.broken = true;
    story.run_until_idle();
    CHECK(story.calls == "bf");
}

TEST_CASE("an installation ends with its replica") {
    StateDisk disk;
    Story story(disk);
    CHECK(*story.ask() == receiving(0));
    CHECK(story.send_rest(0)->stage == Stage::installing);
    story.receiver.close();
    story.run_until_idle();
    CHECK(story.calls == "b");
    CHECK(disk.written.position.index == 0);
    CHECK(story.ask().error() == base::Errc::stopping);
}

namespace {

SnapshotHeader header() {
    SnapshotHeader header;
    header.from = consensus::NodeId{7};
    header.to = consensus::NodeId{8};
    header.term = consensus::Term{3};
    header.last_index = consensus::LogIndex{1'000'000};
    header.last_term = consensus::Term{2};
    header.configuration.voters = {consensus::NodeId{7}, consensus::NodeId{8}};
    header.bytes = 10;
    header.checksum = 0xfeed;
    return header;
}

} // namespace

TEST_CASE("chunks survive encoding, and other bytes are rejected") {
    SnapshotChunk chunk{header(), 4, "abcdef"};
    const auto bytes = encode(chunk);
    const auto back = decode_snapshot_chunk(bytes);
    REQUIRE(back);
    CHECK(back->header.last_index == chunk.header.last_index);
    CHECK(back->header.configuration.voters == chunk.header.configuration.voters);
    CHECK(back->header.checksum == chunk.header.checksum);
    CHECK(back->offset == 4);
    CHECK(back->data == "abcdef");

    for (std::size_t size = 0; size < bytes.size(); ++size)
        CHECK_FALSE(decode_snapshot_chunk(std::string_view(bytes).substr(0, size)));
    CHECK_FALSE(decode_snapshot_chunk(bytes + "x"));
    chunk.offset = 5; // beyond the whole
    CHECK_FALSE(decode_snapshot_chunk(encode(chunk)));
}

TEST_CASE("chunks may lie beyond four gigabytes") {
    SnapshotChunk chunk{header(), (std::uint64_t{5} << 30) + 1, "abcdef"};
    chunk.header.bytes = (std::uint64_t{5} << 30) + 7;
    const auto bytes = encode(chunk);
    const auto back = decode_snapshot_chunk(bytes);
    REQUIRE(back);
    CHECK(back->header.bytes == chunk.header.bytes);
    CHECK(back->offset == chunk.offset);
    chunk.header.bytes -= 1;
    CHECK_FALSE(decode_snapshot_chunk(encode(chunk)));
    // The check does not overflow.
    chunk.offset = ~std::uint64_t{0};
    CHECK_FALSE(decode_snapshot_chunk(encode(chunk)));

    const SnapshotProgress progress{SnapshotProgress::Stage::receiving, (std::uint64_t{5} << 30) + 1};
    const auto same = decode_snapshot_progress(encode(progress));
    REQUIRE(same);
    CHECK(*same == progress);
}

TEST_CASE("a label identifies a snapshot in any term") {
    const auto label = label_of(header());
    auto other = header();
    SECTION("for any receiver and term") {
        other.to = consensus::NodeId{9};
        other.term = consensus::Term{4};
        CHECK(label_of(other) == label);
    }
    SECTION("another sender") {
        other.from = consensus::NodeId{9};
        CHECK(label_of(other) != label);
    }
    SECTION("another version") {
        other.last_index = consensus::LogIndex{1'000'001};
        CHECK(label_of(other) != label);
    }
    SECTION("other bytes") {
        other.checksum = 1;
        CHECK(label_of(other) != label);
    }
    SECTION("other members") {
        other.configuration.learners = {consensus::NodeId{9}};
        CHECK(label_of(other) != label);
    }
}

} // namespace snapshot_receiver_test
