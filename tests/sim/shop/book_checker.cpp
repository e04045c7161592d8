// Replays the journal to get the books after each decision, and compares changes and reads with them.

#include <algorithm>
#include <functional>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include <bookstore/platform/record/json.hpp>

#include "sim/shop/catalog_model.hpp"
#include "sim/shop/journal_checker.hpp"
#include "sim/simulator.hpp"

namespace bookstore::shopsim {
namespace {

namespace json = boost::json;

std::string text_of_change(const SentChange& change) {
    return "the change " + change.key + " " + json::serialize(change.body) +
           (change.returned
                ? ", answered " + std::to_string(change.status) + " " + json::serialize(change.answer)
                : "");
}

std::string text_of_read(const BookRead& read) {
    std::string text = "GET " + read.path;
    for (const auto& [name, value] : read.query)
        text.append(" ").append(name).append("=").append(value);
    return text + ", answered " + (read.answer ? json::serialize(*read.answer) : "404");
}

/// An entry has the description only if it is new.
json::object book_after(const shop::Entry& entry, const shop::Book& entered, const json::object* old) {
    json::object book = std::move(json::parse(record::to_json(entered)).as_object());
    book.erase("version");
    if (book.contains("description")) return book;
    if (entry.type == shop::entry_type::stock_opened)
        book["description"] = nullptr; // from before the journal, or from entries that it has lost
    else if (old != nullptr && old->contains("description") &&
             std::ranges::count(entry.changed, "description") == 0)
        book["description"] = old->at("description");
    return book;
}

/// A sale or a reservation, unless it continues an earlier reservation.
bool takes_new_copies(const shop::Entry& entry) {
    return entry.reservation == entry.number ||
           (entry.type == shop::entry_type::order_placed && entry.reservation == shop::EntryNumber{});
}

/// Gives the books the copies that are held after `entry`.
void hold_copies(const Ledger& ledger, const shop::Entry& entry, BookSet& books) {
    for (const auto& [item, timeline] : ledger.copies) {
        const Ledger::Copies* copies = timeline.at(number(entry.number));
        if (copies == nullptr) continue;
        for (const auto& [name, count] : {std::pair("reserved", copies->reserved),
                                          {"unshipped", copies->unshipped},
                                          {"waiting", copies->waiting},
                                          {"awaited", copies->awaited}}) {
            const json::object& old = *books.at(number(item));
            if (old.contains(name) ? old.at(name) == count : count == 0) continue;
            json::object book = old;
            book[name] = count;
            if (count == 0) book.erase(name);
            put_book(books, std::move(book));
        }
    }
}

void check_prices(const shop::Entry& entry, const BookSet& books, bool tax_on_top) {
    for (const shop::SoldLine& line : entry.lines)
        require(books.at(number(line.item))->at("cost") == line.cost, entry,
                "has another price than the book");
    const std::int64_t shipping = entry.checkout ? entry.checkout->shipping : 0;
    require(entry.total == total_for(books, shop::lines_asked(entry.lines), shipping, tax_on_top), entry,
            "adds a wrong tax");
}

void replay_entry(const shop::Entry& entry, BookSet& books) {
    if (entry.book) {
        const json::object* old = find_book(books, number(entry.book->id));
        json::object book = book_after(entry, *entry.book, old);
        if (old != nullptr && entry.type == shop::entry_type::book_changed)
            book["stock"] = old->at("stock").to_number<std::int64_t>() + net_deltas(entry)[entry.book->id];
        return put_book(books, std::move(book));
    }
    for (const auto& [item, delta] : net_deltas(entry)) {
        json::object book = *books.at(number(item));
        if (takes_new_copies(entry) && book.contains("listed"))
            throw sim::Failure("an unlisted book was sold: " + record::to_json(entry));
        book["stock"] = book.at("stock").to_number<std::int64_t>() + delta;
        put_book(books, std::move(book));
    }
}

/// The shop shows a stock of 0 until the steps of a shortfall have ended, and until a queue has its copies.
BookSet as_shown(BookSet books) {
    for (std::size_t item = 0; item < books.size(); ++item) {
        if (!books[item]) continue;
        const auto stock = books[item]->at("stock").to_number<std::int64_t>();
        if (stock == 0 || (stock > 0 && !books[item]->contains("waiting"))) continue;
        json::object book = *books[item];
        book["stock"] = 0;
        put_book(books, std::move(book));
    }
    return books;
}

bool same_books(const BookSet& predicted, const BookSet& replayed) {
    return std::ranges::equal(predicted, replayed, [](const auto& one, const auto& other) {
        if (one == other || !one || !other) return one == other;
        json::object book = *other;
        // The removal of a description that is not known may have changed nothing.
        if (!one->contains("description") && book["description"].is_null()) book.erase("description");
        return *one == book;
    });
}

class BookChecker {
public:
    BookChecker(const Observations& seen, const cluster::Timings& timings, const Ledger* ledger,
                std::vector<Claim> claims)
        : seen_(seen), ledger_(ledger), answers_(std::move(claims)) {
        // The journal does not tell the books before its start, although it has entries for sales of that
        // time.
        compared_from_ = seen.journal_started.value();
        // A frontend shows the books of a lost catalog until its lease has expired.
        if (seen.catalog_recovered)
            compared_from_ = *seen.catalog_recovered + (timings.lease + timings.drift_margin).count();
    }

    std::uint64_t run(const CheckedJournal& journal) {
        for (const Decision& decision : journal.decisions)
            replay(decision);
        for (const SentChange& change : seen_.changes)
            add_answer(change);
        for (const UnknownItemAnswer& answer : seen_.unknown_items)
            add_answer(answer);
        for (const BookRead& read : seen_.book_reads)
            answers_.push_back(
                {read.call, read.returned,
                 [&read](const BookSet& books, std::uint64_t) { return explains(books, read); },
                 [&read] { return text_of_read(read); }, true});
        return check_answers(journal.known);
    }

private:
    /// The books after a decision.
    struct Step {
        std::uint64_t number = 0;     ///< of its last entry
        verify::Instant earliest = 0; ///< no answer can show it before this time
        BookSet books;
        std::set<std::uint64_t> withdrawn; ///< see ImportRules
        std::map<std::uint64_t, std::int64_t> sold, staying;
        std::map<std::uint64_t, std::uint64_t> counts; ///< the entry of each book's last one
        /// The entry of the last undone step that a count of the book has corrected.
        std::map<std::uint64_t, std::uint64_t> corrected;
        bool has_rules_11 = false; ///< an entry has shown these rules; they may have begun earlier
    };

    /// `step` has the books after `entry`.
    void follow_imports(const shop::Entry& entry, Step& step) {
        if (entry.book && entry.book->listed) step.withdrawn.erase(number(entry.book->id));
        // If no correction has unlisted the book, an undoing has, whose entry lay in a gap of the journal.
        if (entry.type == shop::entry_type::stock_opened && entry.book && !entry.book->listed &&
            std::ranges::none_of(seen_.changes, [item = number(entry.book->id)](const SentChange& change) {
                return change.item == item && change.body.contains("listed");
            }))
            step.withdrawn.insert(number(entry.book->id));
        if (entry.order != shop::OrderNumber{} || entry.reservation != shop::EntryNumber{})
            for (const auto& [item, delta] : net_deltas(entry))
                step.sold[number(item)] -= delta;
        const std::uint64_t former_count = entry.import ? step.counts[number(entry.items().at(0))] : 0;
        for (const shop::ItemId item : entry.count.value_or(shop::Count()).items)
            step.counts[number(item)] = number(entry.number);
        // A count that has corrected an undone step stays, as if another had followed it at once.
        const shop::Undone wrong = entry.undone.value_or(shop::Undone());
        for (const shop::StepLine& line : wrong.lines)
            if (line.shelf != 0 && step.counts[number(line.item)] > number(wrong.entry)) {
                ++step.counts[number(line.item)];
                step.corrected[number(line.item)] = number(entry.number);
            }
        if (entry.count && !entry.import) step.has_rules_11 = true;
        if (entry.type == shop::entry_type::shop_restored) step.has_rules_11 = false;
        if (!entry.import) return;
        const std::uint64_t item = number(entry.items().at(0));
        Step& former = steps_.back();
        if (entry.import->undoes != shop::EntryNumber{}) {
            if (entry.import->added) step.withdrawn.insert(item);
            if (entry.import->added) step.staying.erase(item);
            if (entry.import->staying) step.staying[item] = *entry.import->staying;
            for (ImportedRow& row : imports_[number(entry.import->id)])
                for (const shop::EntryNumber kept : entry.import->completes)
                    if (row.entry == number(entry.import->undoes)) row.completes.push_back(number(kept));
            const std::uint64_t earlier = number(entry.import->former_count);
            if (former_count == number(entry.import->undoes))
                step.counts[item] = earlier != 0 && earlier < step.corrected[item] ? earlier + 1 : earlier;
            return;
        }
        auto before = item < former.books.size() ? former.books[item] : nullptr;
        for (const ImportedRow& earlier : imports_[number(entry.import->id)])
            if (earlier.after->at("id") == item) before = earlier.after;
        imports_[number(entry.import->id)].push_back(
            {before, step.books.at(item), entry.import->added, number(entry.number), former_count});
        // A recovery may have lost the entry that unlisted the book.
        if (seen_.may_forget() && entry.import->added && before && before->contains("listed"))
            former.withdrawn.insert(item);
    }

    bool is_undone(const SentChange& change, const Step& before, const BookSet& after) {
        UndoneRows undone;
        for (const SentChange& other : seen_.changes) {
            if (other.kind != SentChange::Kind::undo || other.item == change.item ||
                (change.returned && other.call > *change.returned))
                continue;
            const bool is_done =
                other.status == 200 && other.returned && *other.returned < change.call && !seen_.may_forget();
            for (const ImportedRow& row : imports_[other.item])
                undone[row.entry] = {
                    row,
                    is_done && std::ranges::lower_bound(steps_, row.entry, {}, &Step::number)->has_rules_11};
        }
        return (!change.returned || seen_.may_forget() ||
                (change.status == 200 && change.answer.at("undone") == true)) &&
               is_undoing(before.books, imports_[change.item], after, !seen_.catalog_recovered, before.counts,
                          undone, ledger_ != nullptr && before.number >= ledger_->level_12_from);
    }

    void replay(const Decision& decision) {
        Step step = steps_.empty() ? Step{} : steps_.back();
        for (const shop::Entry& entry : decision.entries) {
            replay_entry(entry, step.books);
            follow_imports(entry, step);
        }
        const shop::Entry& last = decision.entries.back();
        if (ledger_ != nullptr) hold_copies(*ledger_, last, step.books);
        if (ledger_ != nullptr && takes_new_copies(last)) check_prices(last, step.books, seen_.tax_on_top);
        step.number = number(last.number);
        if (decision.change != nullptr) {
            step.earliest = std::max(step.earliest, decision.change->call);
            check_change(*decision.change, last, step.books);
        }
        if (last.type == shop::entry_type::shop_restored) first_ = step.number;
        // All books are opened at once, because they are few.
        if (last.type == shop::entry_type::stock_opened && !steps_.empty()) steps_.pop_back();
        steps_.push_back(std::move(step));
    }

    void check_change(const SentChange& change, const shop::Entry& entry, const BookSet& after) {
        made_.insert(&change);
        // The order group may store its first entry much later.
        if (change.returned && !seen_.catalog_recovered)
            compared_from_ = std::min(compared_from_, *change.returned);
        if (change.kind == SentChange::Kind::undo) {
            if (is_undone(change, steps_.back(), after)) return;
            throw sim::Failure("an undoing differs from " + text_of_change(change) + ": " +
                               record::to_json(entry));
        }
        const Prediction prediction =
            predict(steps_.back().books, change,
                    {entry.import.has_value(), steps_.back().withdrawn, steps_.back().sold,
                     seen_.may_have_gap() ? &after : nullptr, steps_.back().staying});
        const std::string sent = json::serialize(change.body);
        const bool counts = change.kind == SentChange::Kind::edit
                                ? change.body.contains("stock")
                                : sent.find(R"("counted":)") != std::string::npos ||
                                      sent.find(R"("count")") != std::string::npos;
        if (counts && steps_.back().has_rules_11)
            require(entry.count.has_value(), entry, "is not noted as a count");
        const json::value* reason = change.body.if_contains("reason");
        if (prediction.status >= 400 || !same_books(prediction.books, after) ||
            (reason != nullptr && *reason != json::value(entry.reason)))
            throw sim::Failure("an entry differs from " + text_of_change(change) + ": " +
                               record::to_json(entry));
        // A shop that forgets keys may have made the change twice.
        if (!change.returned || seen_.may_forget_keys() || seen_.may_be_lost(change.last_call)) return;
        if (explains(prediction, change)) return;

        // The journal lacks the key of a catalogue import, so a recovered catalog runs a retry anew.
        // Then a later entry must explain the answer, or add_answer() must find books that do.
        const bool is_catalogue = change.kind == SentChange::Kind::import && !change.body.contains("purpose");
        if (!is_catalogue || !seen_.may_be_lost(change.call))
            throw sim::Failure("an answer differs from its entry: " + text_of_change(change) + ": " +
                               record::to_json(entry));
        made_.erase(&change);
        run_anew_.insert(&change);
    }

    void add_answer(const SentChange& change) {
        if (!change.returned || made_.contains(&change)) return;
        // It has no entry, so it was refused or had nothing to change.
        const auto fits = [this, &change](const BookSet&, std::uint64_t entry) {
            const Step& step = *std::ranges::lower_bound(steps_, entry, {}, &Step::number);
            const BookSet& books = step.books;
            if (change.kind == SentChange::Kind::undo) return is_undone(change, step, books);

            const Prediction prediction = predict(
                books, change, {.planned = change.answer.contains("planned"), .withdrawn = step.withdrawn});
            return explains(prediction, change) && same_books(prediction.books, books);
        };
        const auto fits_after_recovery = [&](const Step& step) {
            return step.number >= first_ && fits(step.books, step.number);
        };
        if (run_anew_.contains(&change) && std::ranges::none_of(steps_, fits_after_recovery))
            throw sim::Failure("the recovered books do not explain " + text_of_change(change));
        answers_.push_back(
            {change.call, *change.returned, fits, [&change] { return text_of_change(change); }});
    }

    void add_answer(const UnknownItemAnswer& answer) {
        const auto fits = [&answer](const BookSet& books, std::uint64_t) {
            return std::ranges::any_of(answer.lines, [&](const shop::Line& line) {
                const json::object* book = find_book(books, number(line.item));
                return book == nullptr || book->contains("listed");
            });
        };
        answers_.push_back({answer.call, answer.returned, fits,
                            [] { return std::string("a purchase that was refused as an unknown item"); }});
    }

    /// Gives each answer the earliest step that fits. That leaves the most steps for the later answers.
    std::uint64_t check_answers(const std::vector<KnownEntry>& known) {
        std::ranges::sort(answers_, {}, &Claim::returned);
        std::vector<KnownEntry> shown{{0, 0}};
        std::uint64_t reads = 0;
        for (const Claim& answer : answers_) {
            const std::uint64_t least =
                std::max(known_before(known, answer.call), known_before(shown, answer.call));
            if (least < first_ || answer.call <= compared_from_) continue;
            auto step = std::ranges::lower_bound(steps_, least, {}, &Step::number);
            const auto may_show = [&] { return step != steps_.end() && step->earliest <= answer.returned; };
            while (may_show() && !answer.fits(as_shown(step->books), step->number))
                ++step;
            if (!may_show())
                throw sim::Failure("a stale or wrong answer: the books from entry " + std::to_string(least) +
                                   " on do not explain " + answer.describe() + ", called at " +
                                   std::to_string(answer.call));
            shown.push_back({answer.returned, std::max(shown.back().number, step->number)});
            reads += answer.is_read ? 1 : 0;
        }
        return reads;
    }

    const Observations& seen_;
    const Ledger* ledger_;
    verify::Instant compared_from_ = 0;
    std::uint64_t first_ = 1; ///< from this entry on, the journal lacks no decision
    std::vector<Step> steps_;
    std::map<std::uint64_t, std::vector<ImportedRow>> imports_;
    std::set<const SentChange*> made_;
    std::set<const SentChange*> run_anew_; ///< imports whose retry came after a recovery
    std::vector<Claim> answers_;
};

} // namespace

std::uint64_t check_books(const CheckedJournal& journal, const Observations& seen,
                          const cluster::Timings& timings, const Ledger* ledger, std::vector<Claim> claims) {
    return BookChecker(seen, timings, ledger, std::move(claims)).run(journal);
}

void complete_history(const CheckedJournal& journal, Observations& seen) {
    for (const auto& [entries, change] : journal.decisions) {
        if (change == nullptr || change->in_history) continue;
        const auto add = [&seen, sent = change](decltype(verify::Operation::what) what) {
            seen.history.push_back({0, sent->call, sent->returned, std::move(what)});
        };
        constexpr auto done = verify::Update::Outcome::done;
        for (const shop::Entry& entry : entries) {
            if (entry.book && entry.type == shop::entry_type::book_added) {
                add(verify::Add{number(entry.book->id),
                                {entry.book->stock, entry.book->cost},
                                verify::Add::Outcome::done});
            } else if (entry.book) {
                const std::int64_t delta = entry.stock.empty() ? 0 : entry.stock.front().delta;
                add(verify::Update{number(entry.book->id), delta, entry.book->cost, done,
                                   verify::BookState{entry.book->stock, entry.book->cost}});
            } else {
                for (const auto& [item, delta] : entry.stock)
                    add(verify::Update{number(item), delta, std::nullopt, done});
            }
        }
    }
}

} // namespace bookstore::shopsim
