// GET /v1/journal at a frontend, with order replicas that the test plays.
#include "roles/frontend/orders/journal_handler.hpp"
#include "unit/roles/frontend/shop_fixture.hpp"

namespace bookstore::roles::frontend::test::journal_test {
namespace {

using shop::EntryNumber;

/// A shop whose journal begins with three entries of item 1. The JSON of an entry is its number.
struct JournalShop : Shop {
    JournalShop() {
        for (int count = 0; count < 3; ++count)
            add(1);
        transport.answerers[method::read_journal] = [this](const SentCall& call) -> Answer {
            const auto wanted = call.as<ReadJournal>();
            if (failure) return *failure;
            if (wanted.wait_ms == 0) return holds_reads ? Answer() : encode(select(wanted));
            if (wanted.after != last()) return encode(select(wanted));
            const auto answer = [this, to = call.answer, wanted] { to.set(encode(select(wanted))); };
            const base::Duration wait = milliseconds(wanted.wait_ms);
            timers.push_back(scheduler.after(std::min(wait, (call.deadline - scheduler.now()) / 2), answer));
            return std::nullopt;
        };
        node->start();
        scheduler.run_for({});
    }
    ~JournalShop() { transport.answerers.erase(method::read_journal); } // ~Shop() still runs the node

    EntryNumber last() const { return entries.empty() ? EntryNumber{} : entries.back().number; }
    void add(std::uint64_t item, std::uint64_t order = 0) {
        const std::uint64_t next = number(last()) + 1;
        entries.push_back(
            {EntryNumber{next}, shop::OrderNumber{order}, {shop::ItemId{item}}, {}, std::to_string(next)});
    }
    /// Continues after the entry `kept` with shop.restored as number 1000.
    void restore(std::size_t kept) {
        entries.resize(kept);
        entries.push_back({EntryNumber{1'000}, {}, {}, EntryNumber{kept}, "1000"});
    }
    ReadJournalAnswer select(const ReadJournal& wanted) const {
        ReadJournalAnswer page{{}, last(), last()};
        for (const ShownEntry& entry : entries) {
            if (entry.number <= wanted.after || !wanted.selects(entry)) continue;
            page.entries.push_back(entry);
            if (page.entries.size() == wanted.limit) return {page.entries, entry.number, last()};
        }
        return page;
    }
    /// Answers the long poll of the frontend.
    void publish() {
        for (const auto& call : calls(true))
            if (!call->answer.given()) call->answer.set(encode(select(call->as<ReadJournal>())));
        scheduler.run_for({});
    }

    std::vector<std::shared_ptr<SentCall>> calls(bool polls) const {
        auto made = transport.made(method::read_journal);
        std::erase_if(
            made, [&](const auto& call) { return (call->template as<ReadJournal>().wait_ms > 0) != polls; });
        return made;
    }
    std::size_t reads() const { return calls(false).size(); }
    double waiting() const { return metric("bookstored_journal_readers"); }

    Pending ask(const std::string& query) {
        return begin(Verb::get, "/v1/journal?" + query, {}, {{"Authorization", "Bearer admin"}});
    }
    /// The same through a responder of the test.
    void ask(const std::string& after, http::Responder responder) {
        http::Request request;
        request.target = request.path = "/v1/journal";
        request.query = {{"after", after}, {"wait", "30"}};
        request.headers = {{"Authorization", "Bearer admin"}};
        request.deadline = scheduler.now() + seconds(3);
        router->handle(request, std::move(responder));
        scheduler.run_for({});
    }

    std::vector<ShownEntry> entries;
    std::optional<Errc> failure;
    bool holds_reads = false;
    std::vector<std::unique_ptr<base::Timer>> timers;
};

/// Plays a session.
struct JournalConnection final : http::ResponseWriter {
    void write(http::Response written) override { *response = std::move(written); }
    void abandon() override {}
    boost::asio::any_io_executor executor() override { return {}; }
    bool park(base::TimePoint until, const std::function<void()>& on_close) override {
        deadline = until;
        close = on_close;
        return has_room;
    }

    bool has_room = true;
    Pending response = std::make_shared<std::optional<http::Response>>();
    base::TimePoint deadline;
    std::function<void()> close;
};

std::string page_of(const std::string& entries, std::uint64_t next) {
    return R"({"entries":[)" + entries + R"(],"next":)" + std::to_string(next) + "}";
}

/// The body of a page, or the status of a problem.
std::string shown(const Pending& pending) {
    if (!*pending) return "waits";
    return (*pending)->status == 200 ? (*pending)->body : std::to_string((*pending)->status);
}

} // namespace

TEST_CASE("the journal is read in pages, and bad parameters reach no replica", "[frontend][journal]") {
    JournalShop shop;
    for (const char* bad : {"after=-1", "after=x", "limit=0", "limit=1001", "wait=61", "wait=", "wait=0.5",
                            "item=0", "order=x", "since=1"})
        CHECK(shown(shop.ask(bad)) == "400");
    CHECK(shop.get("/v1/journal").status == 401);
    CHECK(shop.reads() == 0);

    CHECK(shown(shop.ask("")) == page_of("1,2,3", 3));
    CHECK(shop.calls(false).back()->as<ReadJournal>().limit == 100);
    CHECK(shown(shop.ask("after=1&limit=1")) == page_of("2", 2));
    CHECK(shown(shop.ask("after=3&wait=0")) == page_of("", 3));
    CHECK(shown(shop.ask("after=2&wait=60&limit=1000")) == page_of("3", 3));
    CHECK(shown(shop.ask("after=4")) == "410");
    CHECK(shown(shop.ask("after=4&wait=5")) == "410");
    CHECK(shop.calls(true).empty());
}

TEST_CASE("waiting readers share one long poll, which ends after them", "[frontend][journal]") {
    JournalShop shop;
    std::vector<Pending> readers(200);
    for (Pending& reader : readers)
        reader = shop.ask("after=3&wait=60");
    CHECK(shop.reads() == 1);
    CHECK(shop.calls(true).size() == 1);
    shop.scheduler.run_for(seconds(59));
    CHECK(shop.waiting() == 200);

    shop.add(1);
    shop.add(2);
    shop.publish();
    for (const Pending& reader : readers)
        CHECK(shown(reader) == page_of("4,5", 5));
    CHECK(shown(shop.ask("after=3&wait=1&limit=1")) == page_of("4", 4));
    CHECK(shop.reads() == 1);
    CHECK(shop.waiting() == 0);

    shop.scheduler.run_for(JournalHandler::linger_time + seconds(1));
    const std::size_t polls = shop.calls(true).size();
    shop.scheduler.run_for(seconds(10));
    CHECK(shop.calls(true).size() == polls);
}

TEST_CASE("a read without wait never uses the window", "[frontend][journal]") {
    JournalShop shop;
    const auto reader = shop.ask("after=3&wait=30");
    shop.add(1);
    CHECK(shown(shop.ask("after=3")) == page_of("4", 4));
    CHECK(shown(reader) == "waits");
}

TEST_CASE("a filtered reader wakes for its entries, and moves on at its time-out", "[frontend][journal]") {
    JournalShop shop;
    const auto item = shop.ask("wait=10&item=7"), order = shop.ask("wait=10&order=12"),
               both = shop.ask("wait=10&item=7&order=12"), neither = shop.ask("wait=10&item=8");
    shop.add(2, 11);
    shop.add(7);
    shop.publish();
    CHECK(shown(item) == page_of("5", 5));
    CHECK(shown(order) == "waits");
    shop.add(7, 12);
    shop.add(2);
    shop.publish();
    CHECK(shown(order) == page_of("6", 7));
    CHECK(shown(both) == page_of("6", 7));

    for (std::size_t count = 0; count <= JournalWindow::entries_max; ++count)
        shop.add(2);
    shop.publish();
    shop.scheduler.run_for(seconds(10) - milliseconds(1));
    CHECK(shown(neither) == "waits");
    shop.scheduler.run_for(milliseconds(1));
    CHECK(shown(neither) == page_of("", number(shop.last())));
    CHECK(shop.reads() == 4);
}

TEST_CASE("no entry is lost between a reader's first read and its wait", "[frontend][journal]") {
    JournalShop shop;
    shop.holds_reads = true;
    const auto slow = shop.ask("after=3&wait=30");
    const auto held = shop.calls(false).back();
    const std::string nothing_new = encode(shop.select(held->as<ReadJournal>()));
    shop.holds_reads = false;

    SECTION("the entry comes before there is a window") {
        shop.add(1);
    }
    SECTION("the window has the entry") {
        shop.ask("after=3&wait=30");
        shop.add(1);
        shop.publish();
    }
    SECTION("the window begins behind the entry") {
        shop.add(1);
        shop.ask("after=4&wait=30");
    }
    held->answer.set(nothing_new);
    shop.scheduler.run_for({});
    CHECK(shown(slow) == page_of("4", 4));
}

TEST_CASE("a reader that is ahead of the window waits for later entries", "[frontend][journal]") {
    JournalShop shop;
    shop.ask("after=3&wait=30");
    shop.add(1);
    const auto ahead = shop.ask("after=4&wait=30");
    shop.publish();
    CHECK(shown(ahead) == "waits");
    shop.add(1);
    shop.publish();
    CHECK(shown(ahead) == page_of("5", 5));
    CHECK(shop.reads() == 2);
}

TEST_CASE("the window does not outlive its history", "[frontend][journal]") {
    JournalShop shop;
    shop.ask("after=3&wait=30");
    shop.add(1);
    shop.publish();
    const auto reader = shop.ask("after=4&wait=30");

    SECTION("a restore that keeps everything continues it") {
        shop.restore(4);
        shop.publish();
        CHECK(shown(reader) == page_of("1000", 1'000));
        CHECK(shown(shop.ask("after=3&wait=30")) == page_of("4,1000", 1'000));
        CHECK(shop.reads() == 1);
    }
    SECTION("a restore that loses entries") {
        shop.restore(3);
        shop.publish();
        CHECK(shown(reader) == page_of("1000", 1'000));
        CHECK(shown(shop.ask("after=3&wait=30")) == page_of("1000", 1'000));
    }
    SECTION("a shorter journal that the long poll finds") {
        shop.entries.resize(2);
        shop.publish();
        CHECK(shown(reader) == "410");
    }
    SECTION("a shorter journal that a reader finds") {
        shop.entries.resize(2);
        CHECK(shown(shop.ask("after=2&wait=30")) == "waits");
        CHECK(shown(reader) == "410");
    }
}

TEST_CASE("waiting readers get 503 after a request's time without a replica", "[frontend][journal]") {
    JournalShop shop;
    const auto reader = shop.ask("after=3&wait=60");
    shop.failure = GENERATE(Errc::not_ready, Errc::unreachable, Errc::timed_out);
    shop.scheduler.run_for(shop.config.http.request_time / 2);
    CHECK(shown(reader) == "waits");

    SECTION("they stay away") {
        shop.scheduler.run_for(shop.config.http.request_time);
        CHECK(shown(reader) == "503");
    }
    SECTION("they return in time") {
        shop.failure.reset();
        shop.scheduler.run_for(seconds(10));
        shop.add(1);
        shop.publish();
        CHECK(shown(reader) == page_of("4", 4));
    }
}

TEST_CASE("a crowd of new readers makes few reads", "[frontend][journal]") {
    JournalShop shop;
    shop.holds_reads = true;
    for (int count = 0; count < 200; ++count)
        shop.ask("after=3&wait=30");
    for (const auto& call : shop.calls(false))
        call->answer.set(encode(shop.select(call->as<ReadJournal>())));
    shop.scheduler.run_for(seconds(5));
    CHECK(shop.reads() == JournalHandler::reads_max);
    CHECK(shop.waiting() == 200);
}

TEST_CASE("readers are answered in slices", "[frontend][journal]") {
    const std::size_t entry_bytes = GENERATE(std::size_t{1}, JournalHandler::slice_bytes_max / 2);
    std::size_t answered = 0, before_other_work = 0;
    JournalShop shop;
    const auto done = [&](const http::Response&) {
        if (++answered == 1) shop.scheduler.post([&] { before_other_work = answered; });
    };
    for (int count = 0; count < 100; ++count)
        shop.ask("3", http::Responder(shop.scheduler.executor(), done));
    shop.add(1);
    shop.entries.back().json.assign(entry_bytes, '4');
    shop.publish();
    CHECK(answered == 100);
    CHECK(before_other_work == (entry_bytes == 1 ? JournalHandler::slice_readers_max : 2));
}

TEST_CASE("the server's limit, a closed connection and a stop end a wait", "[frontend][journal]") {
    JournalConnection connection;
    JournalShop shop;
    SECTION("the limit") {
        connection.has_room = false;
        shop.ask("3", http::Responder(connection));
        CHECK(shown(connection.response) == "503");
        CHECK(shop.reads() == 0);
    }
    SECTION("a closed connection") {
        shop.ask("3", http::Responder(connection));
        CHECK(connection.deadline == shop.scheduler.now() + seconds(33));
        connection.close();
        shop.scheduler.run_for({});
        CHECK(shown(connection.response) == page_of("", 3));
    }
    SECTION("a stop") {
        const auto reader = shop.ask("after=3&wait=30");
        const auto stop = [&] { return shop.node->stop(shop.scheduler.now() + seconds(8)); };
        net::spawn(shop.scheduler.executor(), "stop", stop);
        shop.scheduler.run_for({});
        CHECK(shown(reader) == page_of("", 3));
        CHECK(shown(shop.ask("after=3&wait=30")) == page_of("", 3));
    }
    CHECK(shop.waiting() == 0);
}

TEST_CASE("the window and its pages are bounded", "[frontend][journal]") {
    const std::size_t entry_bytes = GENERATE(std::size_t{1}, shop::JournalPage::bytes_max / 2);
    const std::size_t fit = std::min(JournalWindow::entries_max, JournalWindow::bytes_max / entry_bytes);
    JournalWindow window(EntryNumber{10});
    const auto append = [&] {
        return window.append(
            {EntryNumber{number(window.last()) + 1}, {}, {}, {}, std::string(entry_bytes, '1')});
    };
    for (std::size_t count = 0; count < fit; ++count)
        REQUIRE(append());
    CHECK(window.covers(EntryNumber{10}));
    REQUIRE(append());
    CHECK_FALSE(window.covers(EntryNumber{10}));
    REQUIRE(window.covers(EntryNumber{11}));

    const auto page = window.read({EntryNumber{11}, 5});
    CHECK(page.entries.size() == (entry_bytes == 1 ? 5 : 2));
    CHECK(number(page.next) == 11 + page.entries.size());
}

} // namespace bookstore::roles::frontend::test::journal_test
