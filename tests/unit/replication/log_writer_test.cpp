// Writes to the log, the messages that wait for them, and the disk's latency.
#include "raft/replication/log_writer.hpp"
#include "support/catch_result.hpp"
#include "support/replica_group.hpp"

namespace log_writer_test {

using namespace bookstore;
using namespace bookstore::test;
using base::milliseconds;
using consensus::LogIndex;
using consensus::Term;

namespace {

struct LogStory final : replication::LogWriter::Client {
    void persisted(std::uint64_t sequence) override { durable.push_back(sequence); }
    void send(const consensus::Message& message) override { sent.push_back(number(message.term)); }
    void log_failed(const std::string& cause) override { failure = cause; }

    void append(std::uint64_t sequence, std::uint64_t index) {
        consensus::Persist step;
        step.sequence = sequence;
        step.append.push_back({LogIndex{index}, Term{1}, consensus::EntryKind::command,
                               std::make_shared<const std::string>("x")});
        log.persist(step);
    }
    void defer(std::uint64_t after, std::uint64_t term) {
        consensus::Message message;
        message.term = Term{term};
        log.defer({after, message});
    }

    LogDisk disk;
    VirtualScheduler scheduler;
    base::Metrics metrics;
    MemoryLog store{disk};
    VirtualWorker worker{scheduler, base::milliseconds(10)};
    std::vector<std::uint64_t> durable;
    std::vector<std::uint64_t> sent; ///< terms of messages
    std::string failure;
    replication::LogWriter log{"test",  store,
                               worker,  scheduler,
                               metrics, replication::DiskLatency{milliseconds(150), milliseconds(300)},
                               *this};
};

} // namespace

TEST_CASE("a message is sent when the write that it depends on is durable") {
    LogStory story;
    story.append(1, 1);
    story.defer(1, 1);
    story.scheduler.run_for(base::milliseconds(9));
    CHECK(story.sent.empty());
    story.scheduler.run_for(base::milliseconds(2));
    CHECK(story.sent == std::vector<std::uint64_t>{1});
    CHECK(story.durable == std::vector<std::uint64_t>{1});
    story.defer(1, 2); // durable already
    CHECK(story.sent == std::vector<std::uint64_t>{1, 2});
}

TEST_CASE("appends during a write share the next one; a truncation starts a new one") {
    LogStory story;
    for (std::uint64_t n = 1; n <= 5; ++n)
        story.append(n, n);
    consensus::Persist cut;
    cut.sequence = 6;
    cut.truncate_from = LogIndex{3};
    story.log.persist(cut);
    story.append(7, 3);
    story.scheduler.run_for(base::seconds(1));
    CHECK(story.disk.writes == 3); // 1; 2 to 5; 6 and 7
    CHECK(story.durable == std::vector<std::uint64_t>{1, 5, 7});
    CHECK(story.disk.last_index() == 3);
}

TEST_CASE("metadata and resets are written in order") {
    LogStory story;
    std::string order;
    story.append(1, 1);
    story.log.write_metadata("me", [&] { order += story.disk.last_index() == 1 ? 'm' : '?'; });
    story.log.reset({10, 2}, "me, later", [&] { order += story.disk.content.base_index == 10 ? 'r' : '?'; });
    story.append(2, 11);
    story.scheduler.run_for(base::seconds(1));
    CHECK(order == "mr");
    CHECK(story.disk.content.metadata == "me, later");
    CHECK(story.disk.last_index() == 11);
}

TEST_CASE("after a failed write nothing is written, reported or sent") {
    LogStory story;
    story.disk.writes_left = 1;
    story.append(1, 1);
    story.scheduler.run_for(base::milliseconds(5));
    story.append(2, 2);
    story.defer(2, 7);
    story.scheduler.run_for(base::seconds(1));
    CHECK_THAT(story.failure, Catch::Contains("disk I/O error"));
    CHECK(story.durable == std::vector<std::uint64_t>{1});
    story.disk.writes_left.reset();
    story.append(3, 2);
    story.scheduler.run_for(base::seconds(1));
    CHECK(story.disk.writes == 1);
    CHECK(story.sent.empty());
}

namespace {

/// A threshold of 150 ms and a time-out of 300.
struct MeasuredDisk {
    void write(milliseconds takes) {
        latency.write_started(now);
        now += takes;
        latency.write_ended(now);
    }
    void write(int times, milliseconds takes) {
        for (int i = 0; i < times; ++i)
            write(takes);
    }
    bool slow() const { return latency.slow(now); }

    replication::DiskLatency latency{milliseconds(150), milliseconds(300)};
    base::TimePoint now{base::seconds(1'000)};
};

} // namespace

TEST_CASE("one slow write does not make a disk slow, three in a row do") {
    MeasuredDisk disk;
    disk.write(10, milliseconds(2));
    disk.write(milliseconds(5'000));
    CHECK_FALSE(disk.slow());
    disk.write(2, milliseconds(5'000));
    CHECK(disk.slow());
}

TEST_CASE("a disk is slow when its average write exceeds the threshold") {
    MeasuredDisk disk;
    disk.write(100, milliseconds(140));
    CHECK_FALSE(disk.slow());
    disk.write(20, milliseconds(160));
    CHECK(disk.slow());
    CHECK(disk.latency.typical(disk.now) > milliseconds(150));
}

TEST_CASE("a disk stays slow until its writes are well below the threshold") {
    MeasuredDisk disk;
    disk.write(20, milliseconds(200));
    disk.write(100, milliseconds(100));
    CHECK(disk.slow());
    disk.write(20, milliseconds(60));
    CHECK_FALSE(disk.slow());
}

TEST_CASE("a write in progress makes a disk slow after the time-out") {
    MeasuredDisk disk;
    disk.write(10, milliseconds(2));
    disk.latency.write_started(disk.now);
    CHECK_FALSE(disk.latency.slow(disk.now + milliseconds(299)));
    CHECK(disk.latency.slow(disk.now + milliseconds(300)));
    CHECK(disk.latency.typical(disk.now + milliseconds(700)) == milliseconds(700));
    disk.latency.write_ended(disk.now + milliseconds(700));
    CHECK_FALSE(disk.latency.slow(disk.now + milliseconds(700)));
}

TEST_CASE("latencies older than a minute are ignored") {
    MeasuredDisk disk;
    disk.write(20, milliseconds(500));
    CHECK(disk.latency.slow(disk.now + base::seconds(59)));
    CHECK_FALSE(disk.latency.slow(disk.now + base::seconds(61)));
    disk.now += base::seconds(61);
    disk.write(milliseconds(5'000));
    CHECK_FALSE(disk.slow()); // it counts as the first write
}

} // namespace log_writer_test
