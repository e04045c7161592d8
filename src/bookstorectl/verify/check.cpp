#include <bookstore/bookstorectl/verify/check.hpp>

#include <algorithm>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "bookstorectl/verify/describe.hpp"
#include "bookstorectl/verify/item_history.hpp"
#include "bookstorectl/verify/search.hpp"

namespace bookstore::verify {
namespace {

// Orders

/// Proof that an order exists: an answer to a purchase, or a read that found the order.
struct Evidence {
    std::uint64_t number = 0;
    std::string_view key;
    std::size_t origin = 0;
    Instant call = 0;
    Instant returned = never;
};

/// Checks order numbers and keys without an order book.
class OrderCheck {
public:
    explicit OrderCheck(const History& history) : history_(history) {
        std::vector<std::string> ignored; // the split by item reports contradictory answers
        purchases_ = merge_attempts(history, ignored);
        for (const auto& [key, purchase] : purchases_)
            if (purchase.buy.outcome == Buy::Outcome::bought && purchase.buy.order != 0)
                bought_.push_back(
                    {purchase.buy.order, key, purchase.origin, purchase.call, purchase.returned});
        seen_ = bought_;
        for (std::size_t at = 0; at < history.size(); ++at)
            if (const auto* read = std::get_if<ReadOrder>(&history[at].what); read != nullptr && read->found)
                seen_.push_back(
                    {read->order, read->key, at, history[at].call, history[at].returned.value_or(never)});
        std::ranges::stable_sort(bought_, {}, &Evidence::number);
        std::ranges::stable_sort(seen_, {}, &Evidence::number);
    }

    std::vector<std::string> run() {
        check_names();
        check_real_time();
        check_seen_before_requested();
        check_lost();
        return std::move(problems_);
    }

private:
    void report(const std::string& what, std::size_t one, std::size_t other) {
        problems_.push_back(what + "\n  " + describe(history_, one) + "\n  " + describe(history_, other));
    }

    /// One key has one number, and one number one key.
    void check_names() {
        std::map<std::string_view, const Evidence*> by_key;
        for (std::size_t i = 0; i < seen_.size(); ++i) {
            const Evidence& evidence = seen_[i];
            if (i > 0 && seen_[i - 1].number == evidence.number && seen_[i - 1].key != evidence.key)
                report("order " + std::to_string(evidence.number) + ": two different keys",
                       seen_[i - 1].origin, evidence.origin);
            const auto [other, is_first] = by_key.emplace(evidence.key, &evidence);
            if (!is_first && other->second->number != evidence.number)
                report("key " + std::string(evidence.key) + ": two different orders", other->second->origin,
                       evidence.origin);
        }
    }

    void check_real_time() {
        const Evidence* earliest = nullptr; // to return, of the orders with larger numbers
        for (auto evidence = bought_.rbegin(); evidence != bought_.rend(); ++evidence) {
            if (earliest != nullptr && earliest->returned < evidence->call)
                report("order " + std::to_string(earliest->number) + " was answered before order " +
                           std::to_string(evidence->number) + " was requested",
                       earliest->origin, evidence->origin);
            if (earliest == nullptr || evidence->returned < earliest->returned) earliest = &*evidence;
        }
    }

    void check_seen_before_requested() {
        for (const Evidence& evidence : seen_) {
            const auto purchase = purchases_.find(evidence.key);
            if (purchase != purchases_.end() && evidence.returned < purchase->second.call)
                report("order " + std::to_string(evidence.number) + " was seen before it was requested",
                       evidence.origin, purchase->second.origin);
        }
    }

    /// An order that has been seen can be read ever after.
    void check_lost() {
        for (std::size_t at = 0; at < history_.size(); ++at) {
            const auto* read = std::get_if<ReadOrder>(&history_[at].what);
            if (read == nullptr || read->found) continue;
            for (const Evidence& proof : std::ranges::equal_range(seen_, read->order, {}, &Evidence::number))
                if (proof.returned < history_[at].call)
                    return report("order " + std::to_string(read->order) + " is lost", proof.origin, at);
        }
    }

    const History& history_;
    std::map<std::string_view, Purchase> purchases_;
    std::vector<Evidence> bought_, seen_; ///< by number
    std::vector<std::string> problems_;
};

/// The book has no gaps and no duplicates, and agrees with the answers.
class BookCheck {
public:
    BookCheck(const History& history, const OrderBook& book) : history_(history), book_(book) {}

    std::vector<std::string> run() {
        check_keys();
        check_numbers();
        check_purchases();
        check_reads();
        return std::move(problems_);
    }

private:
    void check_keys() {
        for (const BookedOrder& order : book_) {
            const auto [other, is_first] = by_key_.emplace(order.key, &order);
            if (!is_first)
                problems_.push_back("the book has key " + order.key + " twice: orders " +
                                    std::to_string(other->second->number) + " and " +
                                    std::to_string(order.number));
        }
    }

    void check_numbers() {
        std::vector<std::uint64_t> numbers;
        for (const BookedOrder& order : book_)
            numbers.push_back(order.number);
        std::ranges::sort(numbers);
        std::uint64_t expected = 1;
        for (const std::uint64_t number : numbers) {
            if (number != expected)
                problems_.push_back("the book has order " + std::to_string(number) + " where order " +
                                    std::to_string(expected) + " should be");
            expected = number + 1;
        }
    }

    void check_purchases() {
        std::vector<std::string> ignored; // the split by item reports contradictory answers
        for (const auto& [key, purchase] : merge_attempts(history_, ignored))
            if (const std::string problem = compare(purchase.buy, find(key)); !problem.empty())
                problems_.push_back(problem + "\n  " + describe(history_, purchase.origin));
    }

    /// `booked`: null when the book does not have it.
    static std::string compare(const Buy& buy, const BookedOrder* booked) {
        const bool bought = buy.outcome == Buy::Outcome::bought;
        if (booked == nullptr) return bought ? "an answered order is not in the book" : "";
        if (buy.outcome == Buy::Outcome::out_of_stock)
            return "a refused purchase is in the book, as order " + std::to_string(booked->number);
        if (!have_same_copies(buy.lines, booked->lines))
            return "the book has another order under this key: " + describe(booked->lines, true);
        if (bought && (buy.lines != booked->lines || (buy.order != 0 && buy.order != booked->number)))
            return "the book has order " + std::to_string(booked->number) +
                   " differently: " + describe(booked->lines, true);
        return "";
    }

    void check_reads() {
        for (std::size_t at = 0; at < history_.size(); ++at) {
            const auto* read = std::get_if<ReadOrder>(&history_[at].what);
            if (read == nullptr || !read->found) continue;
            const BookedOrder* booked = find(read->key);
            if (booked == nullptr || booked->number != read->order)
                problems_.push_back("an order that was found is not in the book\n  " +
                                    describe(history_, at));
        }
    }

    const BookedOrder* find(std::string_view key) const {
        const auto found = by_key_.find(key);
        return found == by_key_.end() ? nullptr : found->second;
    }

    const History& history_;
    const OrderBook& book_;
    std::map<std::string_view, const BookedOrder*> by_key_;
    std::vector<std::string> problems_;
};

// The report

CounterExample counter_example(const ItemHistory& item, const SearchResult& failed) {
    const auto origins = [&](const std::vector<std::size_t>& operations) {
        std::vector<std::size_t> all;
        for (const std::size_t operation : operations)
            if (item.operations[operation].origin != no_position)
                all.push_back(item.operations[operation].origin);
        return all;
    };
    CounterExample example;
    example.item = item.item;
    if (item.folded > 0)
        example.start = CounterExample::Start{*item.operations.front().effect.result, item.folded};
    example.prefix = origins(failed.prefix);
    example.misfit = item.operations[failed.misfit].origin;
    example.open = origins(failed.open);
    return example;
}

} // namespace

Report check(const History& history, const std::optional<OrderBook>& book, const CheckLimits& limits) {
    const History resolved = book ? resolve(history, *book) : History();
    const History& checked = book ? resolved : history;
    std::vector<std::string> problems = OrderCheck(checked).run();
    if (book) std::ranges::move(BookCheck(history, *book).run(), std::back_inserter(problems));
    const auto items = split_by_item(checked, problems);

    Report report;
    report.operations = checked.size();
    report.items = items.size();
    const auto add = [&](Finding finding) {
        report.result = Result::violation;
        if (report.findings.size() < limits.findings_max)
            report.findings.push_back(std::move(finding));
        else
            ++report.findings_not_shown;
    };
    for (std::string& problem : problems)
        add({std::move(problem)});
    for (const ItemHistory& item : items) {
        const SearchResult result = search(item, limits.configurations_max);
        report.configurations += result.configurations;
        if (result.result == Result::undecided) report.undecided_items.push_back(item.item);
        if (result.result != Result::violation) continue;
        const Shrunk small = shrink(item, result);
        add({explain(checked, small.item, small.failed), counter_example(small.item, small.failed)});
    }
    if (report.result == Result::correct && !report.undecided_items.empty())
        report.result = Result::undecided;
    return report;
}

History resolve(History history, const OrderBook& book) {
    std::map<std::string_view, const BookedOrder*> by_key;
    for (const BookedOrder& order : book)
        by_key.emplace(order.key, &order);
    std::set<std::string_view> refused_keys;
    for (const Operation& operation : history) {
        const Buy* buy = std::get_if<Buy>(&operation.what);
        using enum Buy::Outcome;
        if (buy != nullptr && (buy->outcome == out_of_stock || buy->outcome == unknown_item))
            refused_keys.insert(buy->key);
    }
    for (Operation& operation : history) {
        Buy* buy = std::get_if<Buy>(&operation.what);
        if (buy == nullptr || buy->outcome != Buy::Outcome::unknown || refused_keys.contains(buy->key))
            continue;
        operation.returned.reset();
        const auto found = by_key.find(buy->key);
        if (found == by_key.end()) {
            buy->outcome = Buy::Outcome::refused;
            continue;
        }
        buy->outcome = Buy::Outcome::bought;
        buy->order = found->second->number;
        buy->lines = found->second->lines;
    }
    return history;
}

} // namespace bookstore::verify
