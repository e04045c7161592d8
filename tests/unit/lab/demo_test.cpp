// The parts of `bookstorectl demo` that need no cluster. tests/system/demo_test.py has the rest.
#include <filesystem>
#include <fstream>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <catch2/catch.hpp>
#include <unistd.h>

#include <bookstore/platform/base/bytes.hpp>
#include <bookstore/platform/rpc/detour.hpp>
#include <bookstore/platform/rpc/tcp_transport.hpp>
#include <bookstore/protocol/directory.hpp>
#include <bookstore/protocol/methods.hpp>
#include <bookstore/raft/consensus/message.hpp>
#include <bookstore/raft/replication/protocol.hpp>

#include "bookstorectl/lab/demo/demo_cluster.hpp"
#include "bookstorectl/lab/demo/demo_messages.hpp"
#include "bookstorectl/lab/demo/demo_timeline.hpp"

namespace demo_test {

using namespace bookstore;
using namespace bookstore::ctl;
using namespace bookstore::ctl::demo;

TEST_CASE("a layout has one to seven processes of each role") {
    const Layout layout = parse_layout("7+1+3");
    CHECK(layout.catalogs == 7);
    CHECK(layout.orders == 1);
    CHECK(layout.frontends == 3);
    for (const char* wrong : {"", "3", "3+3", "3+3+", "0+3+1", "8+3+1", "3+3+1+1", "3-3-1", "33+1", "a+b+c"})
        CHECK_THROWS_AS(parse_layout(wrong), UsageError);
}

TEST_CASE("a line of a log has a level, a text and fields") {
    const LogLine line =
        parse_log_line("2026-01-31T12:00:00.000Z info  catalog-0: elected leader group=catalog term=7");
    CHECK(line.level == "info");
    CHECK(line.text == "elected leader group=catalog term=7");
    CHECK(line.field("group") == "catalog");
    CHECK(line.field("term") == "7");
    CHECK(line.field("leader").empty());
    CHECK(parse_log_line("terminate called").text == "terminate called");
}

namespace {

/// Collects what a reader recognises, as "> purchase" and "< purchase", with a ! for a refusal.
struct Seen {
    std::string all;
    boost::json::value contents; ///< of the last message
    MessageReader reader{[this](bool from_client, Recognized message) {
        contents = message.contents;
        all += from_client ? '>' : '<';
        all += message_kinds[static_cast<std::size_t>(message.kind)];
        if (message.part == MessagePart::refusal) all += '!';
        all += ' ';
    }};

    std::string take() { return std::exchange(all, {}); }
};

std::string frame(rpc::FrameKind kind, rpc::Method method, std::uint64_t id, std::string_view payload = {},
                  std::uint64_t error = 0) {
    std::string bytes;
    rpc::append_frame(bytes, {.kind = kind, .method = method, .id = id, .error = error, .payload = payload});
    return bytes;
}

std::string raft(decltype(consensus::Message::body) body,
                 replication::GroupMethod method = replication::GroupMethod::raft) {
    consensus::Message message;
    message.body = std::move(body);
    base::ByteWriter out;
    out.varint(0);
    consensus::encode(message, out);
    return frame(rpc::FrameKind::message,
                 static_cast<rpc::Method>(roles::catalog_group_methods + static_cast<int>(method)), 0,
                 out.view());
}

TEST_CASE("a poll of the journal is shown only when it brings entries") {
    Seen seen;
    seen.reader.read(true, "GET / HTTP/1.1\r\nUpgrade: " + std::string(rpc::upgrade_protocol) + "\r\n\r\n");
    seen.reader.read(false, "HTTP/1.1 101 Switching Protocols\r\n\r\n");
    const auto exchange = [&](rpc::Method method, const auto& request, const auto& answer) {
        seen.reader.read(true, frame(rpc::FrameKind::call, method, 1, roles::encode(request)));
        seen.reader.read(false, frame(rpc::FrameKind::answer, {}, 1, roles::encode(answer)));
        return seen.take();
    };
    using roles::method::fetch_journal, roles::method::read_journal;
    const roles::FetchJournal follower{shop::Cursor{}};
    roles::FetchJournalAnswer fetched;
    CHECK(exchange(fetch_journal, roles::FetchJournal{}, fetched) == ">read <read ");
    CHECK(exchange(fetch_journal, follower, fetched) == ">other <other ");
    fetched.page.entries = {"entry"};
    CHECK(exchange(fetch_journal, follower, fetched) == ">other <replication ");

    const roles::ReadJournal waiting{.wait_ms = 1'000};
    roles::ReadJournalAnswer read;
    CHECK(exchange(read_journal, roles::ReadJournal{}, read) == ">read <read ");
    CHECK(exchange(read_journal, waiting, read) == ">other <other ");
    read.entries.emplace_back();
    CHECK(exchange(read_journal, waiting, read) == ">other <read ");
}

} // namespace

TEST_CASE("messages are recognised on an HTTP connection") {
    Seen seen;
    seen.reader.read(true, "POST /v1/orders HTTP/1.1\r\n\r\n{}");
    seen.reader.read(false, "HTTP/1.1 201 Created\r\n\r\n");
    seen.reader.read(false, "the rest of the body");
    seen.reader.read(true, "GET /heartbeat HTTP/1.1\r\n\r\n");
    seen.reader.read(false, "HTTP/1.1 503 Service Unavailable\r\n\r\n");
    CHECK(seen.take() == ">purchase <purchase >health <health! ");
}

TEST_CASE("messages are recognised on a stream between processes") {
    Seen seen;
    seen.reader.read(true, "GET / HTTP/1.1\r\nUpgrade: " + std::string(rpc::upgrade_protocol) + "\r\n\r\n");
    seen.reader.read(false, "HTTP/1.1 101 Switching Protocols\r\n\r\n");
    const std::string call = frame(rpc::FrameKind::call, roles::method::lease, 5);
    seen.reader.read(true, call.substr(0, 3)); // frames may arrive in parts
    CHECK(seen.take().empty());
    seen.reader.read(true, call.substr(3) + frame(rpc::FrameKind::call, roles::method::purchase, 6));
    seen.reader.read(false,
                     frame(rpc::FrameKind::answer, {}, 6, "", 1) + frame(rpc::FrameKind::answer, {}, 5));
    CHECK(seen.take() == ">lease >purchase <purchase! <lease ");
    seen.reader.read(true, frame(rpc::FrameKind::call, roles::announcement_method, 7));
    seen.reader.read(false, frame(rpc::FrameKind::answer, {}, 7));
    CHECK(seen.take() == ">other <other "); // the page shows none of these

    seen.reader.read(true, raft(consensus::VoteRequest{}) + raft(consensus::VoteReply{}) +
                               raft(consensus::AppendRequest{}));
    CHECK(seen.take() == ">vote >vote! >heartbeat ");
    consensus::AppendReply stored;
    stored.success = true;
    stored.match = consensus::LogIndex{3};
    seen.reader.read(true, raft(stored) + raft(stored));
    CHECK(seen.take() == ">replication >heartbeat ");
    stored.match = consensus::LogIndex{4};
    seen.reader.read(true, raft(stored, replication::GroupMethod::keep_alive));
    CHECK(seen.take() == ">heartbeat ");

    seen.reader.read(true, std::string(64, 'x')); // unreadable: the reader gives up
    seen.reader.read(true, call);
    CHECK(seen.take().empty());
}

TEST_CASE("a message on a detour is shown as what it carries, and a probe as a check") {
    using boost::json::parse;
    Seen seen;
    seen.reader.read(true, "GET / HTTP/1.1\r\nUpgrade: " + std::string(rpc::upgrade_protocol) + "\r\n\r\n");
    seen.reader.read(false, "HTTP/1.1 101 Switching Protocols\r\n\r\n");
    const auto call = [&](rpc::Method hop, rpc::Method method) {
        const rpc::Envelope envelope{"frontend-0", "catalog-1", method, 0, ""};
        seen.reader.read(true, frame(rpc::FrameKind::call, hop, 1, rpc::encode(envelope)));
    };
    for (const rpc::Method hop : {rpc::relay_method, rpc::relayed_method}) {
        call(hop, roles::method::invalidate);
        seen.reader.read(false, frame(rpc::FrameKind::answer, {}, 1));
        CHECK(seen.contents == parse(R"({"is": "invalidated", "detour": ["catalog-1", "frontend-0"]})"));
        CHECK(seen.take() == ">invalidation <invalidation ");
    }
    call(rpc::relay_method, rpc::probe_method);
    CHECK(seen.contents == parse("{}"));
    seen.reader.read(true, frame(rpc::FrameKind::call, rpc::probe_method, 2));
    call(rpc::relay_method, roles::method::lease);
    CHECK(seen.contents == parse(R"({"is": "ask-lease", "detour": ["frontend-0", "catalog-1"]})"));
    seen.reader.read(true, frame(rpc::FrameKind::call, rpc::relay_method, 3, "no envelope"));
    CHECK(seen.take() == ">health >health >lease >other ");
}

TEST_CASE("a purchase shows its contents, but not its whole key") {
    using boost::json::parse;
    Seen seen;
    seen.reader.read(true, "POST /v1/orders HTTP/1.1\r\nIdempotency-Key: 0123456789abcdef\r\n\r\n"
                           R"({"lines":[{"item":3}]})");
    CHECK(seen.contents == parse(R"({"is": "buy", "key": "01234567", "book": 3})"));
    seen.reader.read(false, "HTTP/1.1 409 Conflict\r\n\r\n"
                            R"({"detail": "Sold out."})");
    CHECK(seen.contents == parse(R"({"is": "refused", "reason": "Sold out."})"));
    CHECK(seen.take() == ">purchase <purchase! ");

    seen.reader.read(true, "GET / HTTP/1.1\r\nUpgrade: " + std::string(rpc::upgrade_protocol) + "\r\n\r\n");
    seen.reader.read(false, "HTTP/1.1 101 Switching Protocols\r\n\r\n");
    const auto propose = [&](const shop::CatalogCommand& command) {
        const rpc::Method method{roles::catalog_group_methods +
                                 static_cast<int>(replication::GroupMethod::propose)};
        seen.reader.read(true, frame(rpc::FrameKind::call, method, 1,
                                     replication::encode_commands({shop::encode(command)})));
    };
    propose(shop::Sell{"0123456789abcdef", {{shop::ItemId{3}}}});
    CHECK(seen.contents == parse(R"({"is": "buy", "key": "01234567", "book": 3})"));
    const replication::BatchResult repeated{
        {shop::encode(shop::CatalogOutcome(shop::AlreadySold{shop::OrderNumber{7}}))}};
    seen.reader.read(false, frame(rpc::FrameKind::answer, {}, 1, replication::encode(repeated)));
    CHECK(seen.contents == parse(R"({"is": "bought", "order": 7, "before": true})"));
    propose(shop::HashKeys{});
    CHECK(seen.take() == ">purchase <purchase >other ");

    consensus::AppendRequest append{.prev_index = consensus::LogIndex{4}};
    for (std::uint64_t index = 5; index < 25; ++index)
        append.entries.push_back({consensus::LogIndex{index}, consensus::Term{2}, consensus::EntryKind::noop,
                                  std::make_shared<const std::string>()});
    seen.reader.read(true, raft(append));
    CHECK(seen.contents.at("first") == 5);
    CHECK(seen.contents.at("last") == 24);
    CHECK(seen.contents.at("entries").as_array().size() == 8);

    const auto entry_of = [&](std::string key) {
        const shop::CatalogCommand sell = shop::Sell{std::move(key), {{shop::ItemId{3}}}};
        append.entries = {
            {consensus::LogIndex{5}, consensus::Term{2}, consensus::EntryKind::command,
             std::make_shared<const std::string>(replication::encode_commands({shop::encode(sell)}))}};
        seen.reader.read(true, raft(append));
        return seen.contents.at("entries").at(0);
    };
    CHECK(entry_of("0123456789a").at(1) == "buy");
    CHECK(entry_of("0123456789a") == entry_of("0123456789a"));
    CHECK(entry_of("0123456789a") != entry_of("0123456789b"));
}

TEST_CASE("the trace of a process tells what it believes, also after its end") {
    using boost::json::parse;
    ProcessState state;
    const auto read = [&](const std::string& text) {
        const auto change = state.read({"trace", text}, 1'000);
        return change ? boost::json::value(change->members) : boost::json::value();
    };
    const auto replica = [&](const std::string& rest) {
        return read("raft state group=catalog slot=1 term=3 voter=true voters=3 last=9 durable=9 terms=2,3 " +
                    rest);
    };
    CHECK(
        replica("at_us=1500 role=follower leader=0 commit=8 timer_us=1900") ==
        parse(
            R"({"slot": 1, "role": "follower", "term": 3, "leader": 0, "voter": true, "voters": 3, "last": 9,
                    "durable": 9, "commit": 8, "terms": [2, 3], "timer": [500, 900]})"));
    CHECK(replica("at_us=1600 role=follower leader=0 commit=9 timer_us=1900") == parse(R"({"commit": 9})"));
    CHECK(replica("at_us=1700 role=follower leader=0 commit=9 timer_us=1900").is_null());
    replica("at_us=2000 role=leader leader=1 commit=9 timer_us=none");
    CHECK(state.leads("catalog") == std::uint64_t{3});

    for (const char* key : {"book/10", "lookup/10", "book/2", "search/ds"})
        read(std::string("cache stored key=") + key);
    CHECK(read("cache removed key=book/10").is_null());
    CHECK(read("cache removed key=book/2") == parse(R"({"books": [10]})"));
    for (std::size_t book = 1; book <= ProcessState::cached_books_max + 1; ++book)
        read("cache stored key=book/" + std::to_string(book));
    CHECK(state.parts().at("cache").at("books").as_array().size() == ProcessState::cached_books_max);
    CHECK(read("cache emptied key=all") == parse(R"({"books": []})"));

    state.end();
    CHECK_FALSE(state.leads("catalog"));
    CHECK(state.parts().at("catalog").at("last") == 9);
}

TEST_CASE("an erased tie-breaker is forgotten until the frontend starts another") {
    ProcessState state;
    const LogLine trace{"trace", "raft state group=order role=follower voter=true leader=0 timer_us=none"};
    state.read(trace, 0);
    CHECK(state.votes("order"));
    state.follow_tie_breaker({"info", "erasing the tie-breaker: the group does not need it group=order"});
    CHECK_FALSE(state.read(trace, 0));
    CHECK(state.parts().empty());
    state.follow_tie_breaker({"info", "starting a tie-breaker group=order"});
    state.read(trace, 0);
    CHECK(state.votes("order"));
}

TEST_CASE("a timeline forgets the oldest moments and answers in parts") {
    Timeline timeline({{"processes", boost::json::array()}}, {});
    for (std::size_t time = 0; time < Timeline::moments_max + 5; ++time)
        timeline.add({{"time_ms", time}});
    CHECK(timeline.after(-1).starts_with("{\"time_ms\":5}\n{\"time_ms\":6}\n"));
    CHECK(timeline.after(Timeline::moments_max + 3) == "{\"time_ms\":72004}\n");
    CHECK(timeline.after(Timeline::moments_max + 4).empty());

    timeline.add({{"time_ms", 80'000}, {"text", std::string(Timeline::response_bytes_max - 100, 'x')}});
    timeline.add({{"time_ms", 80'001}, {"text", std::string(200, 'x')}});
    const std::string first = timeline.after(79'999);
    CHECK(first.size() < Timeline::response_bytes_max);
    CHECK(first.find("80001") == std::string::npos);
    CHECK(timeline.after(80'000).find("80001") != std::string::npos);
}

TEST_CASE("a recording is read again, also when its end was cut off") {
    const auto file = std::filesystem::temp_directory_path() / ("demo-" + std::to_string(::getpid()));
    {
        Timeline timeline({{"processes", boost::json::array()}}, file);
        timeline.add({{"time_ms", 100}});
        timeline.add({{"time_ms", 200}});
    }
    std::ofstream(file, std::ios::app) << "{\"time_ms\":30";
    const Timeline again(file);
    CHECK(again.cluster() == "{\"processes\":[]}");
    CHECK(again.after(-1) == "{\"time_ms\":100}\n{\"time_ms\":200}\n");
    std::ofstream(file, std::ios::app) << "\n{}\n";
    CHECK_THROWS_AS(Timeline(file), UsageError);
    std::filesystem::remove(file);
    CHECK_THROWS_AS(Timeline(file), UsageError);
    CHECK_THROWS_AS(Timeline({}, "/nowhere/recording"), UsageError);
}

} // namespace demo_test
