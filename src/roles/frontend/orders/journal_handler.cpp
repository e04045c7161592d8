#include "roles/frontend/orders/journal_handler.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include <prometheus/gauge.h>

#include <bookstore/platform/http/problem.hpp>
#include <bookstore/platform/net/loop.hpp>
#include <bookstore/protocol/http_api.hpp>
#include <bookstore/protocol/json.hpp>

namespace bookstore::roles::frontend {

using boost::asio::awaitable;

namespace {

constexpr std::uint64_t journal_limit_default = 100;
constexpr std::uint64_t journal_wait_seconds_max = 60;
/// A replica that hangs delays the readers by about twice this time.
constexpr std::uint32_t journal_poll_ms = 1'000;
constexpr base::Duration journal_pause = base::milliseconds(50);

/// A replica asks the catalog's leader and reads up to a thousand entries from its disk. On a narrow
/// link such a page takes over a second, and ever shorter attempts would only add to the link's load.
constexpr cluster::RetryPolicy journal_retries{.attempt_min = base::milliseconds(1'500),
                                               .attempt_max = base::seconds(2),
                                               .pause_max = base::milliseconds(100)};

http::Response journal_response(const ReadJournal& wanted, const base::result<ReadJournalAnswer>& answer) {
    if (!answer) return http::problem_from(answer.error());
    if (wanted.after > answer->last) {
        const std::string last = std::to_string(number(answer->last));
        return http::problem(410,
                             "The journal ends at entry " + last +
                                 ". \"after\" is from another shop, or from before a restore; start again "
                                 "with after=0.",
                             "beyond-journal", R"("last":)" + last);
    }
    return journal_page(*answer);
}

} // namespace

void JournalQuery::read(http::Parameters& given) {
    read_after(given, wanted.after, "the number of an entry");
    wanted.limit = journal_limit_default;
    given.number("limit", wanted.limit, {.max = ReadJournal::limit_max});
    given.number("wait", wait_seconds, {0, journal_wait_seconds_max, "0 to 60 seconds"});
    given.number("item", wanted.item);
    given.number("order", wanted.order);
}

bool JournalWindow::append(const ShownEntry& entry) {
    if (entry.kept && *entry.kept != last()) return false;
    entries_.push_back(entry);
    bytes_ += entry.json.size();
    while (entries_.size() > entries_max || bytes_ > bytes_max) {
        after_ = entries_.front().number;
        bytes_ -= entries_.front().json.size();
        entries_.pop_front();
    }
    return true;
}

ReadJournalAnswer JournalWindow::read(const ReadJournal& wanted) const {
    ReadJournalAnswer answer;
    answer.next = answer.last = last();
    std::size_t bytes = 0;
    for (auto entry = std::ranges::upper_bound(entries_, wanted.after, {}, &ShownEntry::number);
         entry != entries_.end(); ++entry) {
        if (!wanted.selects(*entry)) continue;
        answer.entries.push_back(*entry);
        bytes += entry->json.size();
        if (answer.entries.size() < wanted.limit && bytes < shop::JournalPage::bytes_max) continue;
        answer.next = entry->number;
        break;
    }
    return answer;
}

JournalHandler::JournalHandler(const NodeContext& context, ReplicaSelector& selector)
    : context_(context),
      selector_(selector),
      long_polls_(
          context.metrics.gauge("bookstored_journal_readers", "Requests that wait for the journal.")) {}

void JournalHandler::answer(const http::Request& request, http::Responder responder,
                            Checked<JournalQuery> query) {
    // The whole journal is an export of all sales.
    if (!request.parameter("item") && !request.parameter("order") &&
        !http::is_owner(context_.config.credentials, request))
        return std::move(responder).send(http::owners_only());
    if (!query) return std::move(responder).send(query.error());
    const base::Duration wait = base::seconds(query->wait_seconds);
    const std::uint64_t id = ++last_id_;
    Reader& reader = readers_.emplace(id, Reader{id, query->wanted, std::move(responder)}).first->second;
    if (wait > base::Duration::zero() && !stopping_) {
        const auto end = [this, id] { end_wait(id); };
        // A read may begin just before the wait ends.
        if (!reader.responder.park(request.deadline + wait, end))
            return finish(reader, http::problem(503,
                                                "Too many readers wait for the journal at this frontend "
                                                "(frontend.journal-readers); try again later, or without "
                                                "\"wait\".",
                                                "too-many-readers")
                                      .with("Retry-After", "1"));
        reader.long_poll = true;
        reader.wait = context_.scheduler.after(wait, end);
        long_polls_.Increment();
    }
    advance(reader);
}

void JournalHandler::stop() {
    stopping_ = true;
    for (const auto& [id, reader] : readers_)
        end_wait(id);
}

// The steps of one reader

void JournalHandler::advance(Reader& reader) {
    if (advance_without_read(reader)) return;
    reader.read_deadline = context_.scheduler.now() + context_.config.http.request_time;
    queued_.push_back(&reader);
    start_reads();
}

/// Answers or parks the reader. False when that takes a read.
bool JournalHandler::advance_without_read(Reader& reader) {
    if (reader.failure) {
        finish(reader, http::problem_from(reader.failure));
    } else if (reader.long_poll && window_ && window_->covers(reader.wanted.after)) {
        window_used_ = context_.scheduler.now();
        const ReadJournalAnswer page = window_->read(reader.wanted);
        if (page.entries.empty()) {
            reader.wanted.after = page.next;
            wait_or_finish(reader);
        } else {
            finish(reader, journal_response(reader.wanted, page));
        }
    } else if (reader.checked && !reader.wait) {
        wait_or_finish(reader);
    } else {
        return false;
    }
    return true;
}

/// No entry is known for the reader, and the window has none after its `after`.
void JournalHandler::wait_or_finish(Reader& reader) {
    const ReadJournal& wanted = reader.wanted;
    reader.checked = true;
    if (reader.wait)
        parked_.insert({wanted.order, wanted.item, reader.id});
    else
        finish(reader, journal_response(wanted, ReadJournalAnswer{{}, wanted.after, wanted.after}));
}

void JournalHandler::finish(Reader& reader, http::Response response) {
    auto finished = readers_.extract(reader.id);
    if (finished.mapped().long_poll) long_polls_.Decrement();
    slice_bytes_ += response.body.size();
    std::move(finished.mapped().responder).send(std::move(response));
}

/// A reader that is not parked finishes its step first.
void JournalHandler::end_wait(std::uint64_t id) {
    Reader& reader = readers_.at(id);
    reader.wait.reset();
    if (parked_.erase({reader.wanted.order, reader.wanted.item, id}) == 1) wake(reader, window_->last());
}

// Reads at a replica

void JournalHandler::start_reads() {
    while (reads_ < reads_max && !queued_.empty()) {
        ++reads_;
        const auto task = [this, reader = queued_.front()]() -> awaitable<void> {
            if (!advance_without_read(*reader)) co_await read(*reader); // there may be a window by now
            context_.scheduler.post([this] { // lets others run between thousands of queued readers
                --reads_;
                start_reads();
            });
        };
        queued_.pop_front();
        net::spawn(context_.executor, "journal read", task);
    }
}

awaitable<void> JournalHandler::read(Reader& reader) {
    const shop::EntryNumber seen = window_ ? window_->last() : shop::EntryNumber{};
    const auto page = co_await ask(reader.wanted, reader.read_deadline);
    if (page && page->last < seen) drop_window(); // the journal was set back
    if (!page || !page->entries.empty() || page->last < reader.wanted.after || !reader.wait)
        co_return finish(reader, journal_response(reader.wanted, page));

    // The window has, or will get, every entry after `next`; or it begins later, and the reader reads again.
    reader.wanted.after = page->next;
    reader.checked = true;
    if (!window_) open_window(page->last);
    if (page->next > window_->last())
        wait_or_finish(reader);
    else
        advance(reader);
}

awaitable<base::result<ReadJournalAnswer>> JournalHandler::ask(ReadJournal wanted, base::TimePoint deadline) {
    ReplicaAttempts attempts(context_, selector_, budget_, cluster::Role::order, deadline, journal_retries);
    cluster::OverlappingAttempts calls(context_.transport, context_.scheduler, deadline);
    for (auto attempt = co_await attempts.next(); attempt; attempt = co_await attempts.next()) {
        auto bytes = co_await calls.call(*attempt->endpoint, method::read_journal,
                                         method::read_journal.encode(wanted), attempt->deadline);
        auto answer = method::read_journal.decode(std::move(bytes));
        if (answer) {
            attempts.answered(*attempt);
            co_return answer;
        }
        if (!attempts.failed(*attempt, answer.error())) break;
    }
    co_return attempts.failure();
}

// The window

void JournalHandler::open_window(shop::EntryNumber last) {
    window_ = std::make_shared<JournalWindow>(last);
    window_used_ = context_.scheduler.now();
    net::spawn(context_.executor, "journal window", [this, window = window_] { return follow(window); });
}

/// Fills `window` until it is dropped.
awaitable<void> JournalHandler::follow(std::shared_ptr<JournalWindow> window) {
    base::Scheduler& scheduler = context_.scheduler;
    ReadJournal wanted;
    wanted.limit = ReadJournal::limit_max;
    wanted.wait_ms = journal_poll_ms;
    for (base::TimePoint answered = scheduler.now(); window_ == window;) {
        if (!parked_.empty()) window_used_ = scheduler.now();
        if (stopping_ || scheduler.now() >= window_used_ + linger_time) co_return drop_window();
        wanted.after = window->last();
        const base::TimePoint deadline = answered + context_.config.http.request_time;
        const auto page = co_await ask(wanted, deadline);
        if (!page) co_await net::sleep_until(scheduler, std::min(deadline, scheduler.now() + journal_pause));
        if (window_ != window) break;
        if (!page) {
            if (scheduler.now() >= deadline) drop_window(page.error());
            continue;
        }
        answered = scheduler.now();
        const auto appended = [this](const ShownEntry& entry) { return append(entry); };
        if (page->last < wanted.after || !std::ranges::all_of(page->entries, appended)) drop_window();
    }
}

/// Wakes the readers that select the entry. False when it does not continue the window.
bool JournalHandler::append(const ShownEntry& entry) {
    const shop::EntryNumber before = window_->last();
    if (!window_->append(entry)) return false;
    const auto wake_with_filter = [&](shop::OrderNumber order, shop::ItemId item) {
        auto at = parked_.lower_bound({order, item, 0});
        while (at != parked_.end() && at->order == order && at->item == item) {
            Reader& reader = readers_.at(at->id);
            if (reader.wanted.after >= entry.number) { // its read was ahead of the window
                ++at;
                continue;
            }
            at = parked_.erase(at);
            wake(reader, before);
        }
    };
    for (const shop::OrderNumber order : {shop::OrderNumber{}, entry.order}) {
        wake_with_filter(order, shop::ItemId{});
        for (const shop::ItemId item : entry.items)
            wake_with_filter(order, item);
    }
    return true;
}

/// The parked readers get `failure`; without one they read at a replica.
void JournalHandler::drop_window(boost::system::error_code failure) {
    window_.reset();
    for (const Parked& parked : std::exchange(parked_, {})) {
        Reader& reader = readers_.at(parked.id);
        reader.checked = false;
        reader.failure = failure;
        wake(reader, shop::EntryNumber{});
    }
}

/// The reader has left `parked_`, and selects no entry up to `passed`.
void JournalHandler::wake(Reader& reader, shop::EntryNumber passed) {
    reader.wanted.after = std::max(reader.wanted.after, passed);
    if (ready_.empty()) context_.scheduler.post([this] { run_slice(); });
    ready_.push_back(&reader);
}

void JournalHandler::run_slice() {
    slice_bytes_ = 0;
    for (std::size_t count = 0; !ready_.empty(); ++count) {
        if (count == slice_readers_max || slice_bytes_ >= slice_bytes_max)
            return context_.scheduler.post([this] { run_slice(); });
        advance(*ready_.front());
        ready_.pop_front();
    }
}

} // namespace bookstore::roles::frontend
