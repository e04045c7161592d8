#include "bookstorectl/admin/audit_check.hpp"

#include <algorithm>
#include <numeric>

#include <boost/json/object.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include <bookstore/shop/order.hpp>

namespace bookstore::ctl {
namespace {

constexpr std::size_t texts_max = FirstTexts::kept_max; ///< of each kind

using Replicas = std::vector<ReplicaFacts>;

/// The replica to compare the others with: newest version, most common digest, leader.
const ReplicaFacts* reference(const Replicas& replicas) {
    const ReplicaFacts* best = nullptr;
    const auto rank = [&](const ReplicaFacts& r) {
        const auto alike = std::count_if(replicas.begin(), replicas.end(), [&](const ReplicaFacts& other) {
            return other.version == r.version && other.digest == r.digest;
        });
        return std::tuple(r.at_entry, r.version, alike, r.leader);
    };
    for (const ReplicaFacts& replica : replicas)
        if (replica.failure.empty() && (best == nullptr || rank(replica) > rank(*best))) best = &replica;
    return best;
}

/// Of the replica, or of another one with the same version and digest.
const Contents* contents_of(const Replicas& replicas, const ReplicaFacts& replica) {
    if (replica.contents) return &*replica.contents;
    for (const ReplicaFacts& other : replicas)
        if (other.contents && other.version == replica.version && other.digest == replica.digest)
            return &*other.contents;
    return nullptr;
}

/// Null when no replica could be read.
const Contents* reference_contents(const Replicas& replicas) {
    const ReplicaFacts* replica = reference(replicas);
    return replica == nullptr ? nullptr : contents_of(replicas, *replica);
}

std::int64_t stock_in(const std::string& book) {
    return boost::json::parse(book).at("stock").to_number<std::int64_t>();
}

class Comparison {
public:
    /// With `at_entry` (see ReplicaFacts), purchases under way do not excuse a difference in copies.
    explicit Comparison(bool at_entry) : at_entry_(at_entry) {}

    /// `entry`: "item" or "order".
    void compare_replicas(const Replicas& replicas, const char* entry) {
        const ReplicaFacts* right = reference(replicas);
        for (const ReplicaFacts& replica : replicas) {
            if (!replica.failure.empty()) continue;
            if (!replica.recomputed.empty() && replica.recomputed != replica.digest)
                add(replica.name + ": its digest is " + replica.digest + ", but that of its data is " +
                        replica.recomputed,
                    true);
            if (replica.version != right->version && at_entry_) continue;
            if (replica.version != right->version)
                add(replica.name + " is at version " + std::to_string(replica.version) + ", " + right->name +
                        " at " + std::to_string(right->version),
                    false);
            else if (replica.digest != right->digest)
                add(replica.name + " differs from " + right->name + " at version " +
                        std::to_string(replica.version) + ": digest " + replica.digest + ", not " +
                        right->digest + differences(replicas, replica, *right, entry),
                    true);
        }
    }

    void check_unconfirmed(const ReplicaFacts& catalog) {
        if (catalog.unconfirmed > 0 && !at_entry_)
            add(std::to_string(catalog.unconfirmed) + " sales wait for the order book to confirm them",
                false);
    }

    /// Names each item with two different numbers. A missing item has 0. The texts surround the numbers.
    void compare_copies(StateAudit::Copies one, StateAudit::Copies other, const char* before,
                        const char* between, const char* after = "") {
        for (const auto& [item, copies] : other)
            one.try_emplace(item, 0);
        FirstTexts wrong;
        for (const auto& [item, copies] : one)
            if (copies != other[item])
                wrong.add("item " + std::to_string(item) + ": " + before + std::to_string(copies) + between +
                          std::to_string(other[item]) + after);
        add_some(wrong, at_entry_);
    }

    void check_stock(const Contents& books) {
        std::vector<std::string> all;
        for (const auto& [item, book] : books.entries)
            if (const auto stock = stock_in(book); stock < 0)
                all.push_back("item " + std::to_string(item) + ": stock " + std::to_string(stock));
        add_some(all, true);
    }

    void check_orders(const Contents& orders) {
        add_some(orders.gaps, true);
        add_some(orders.lost_customers, true);
    }

    void check_entries(const JournalAudit& journal) {
        add_some(journal.gaps, true);
        add_some(journal.mismatches, true);
        add_some(journal.unentered, at_entry_);
        add_some(journal.states().faults(), true);
    }

    /// The deltas of each item add up to its stock, and its open reservations to its reserved copies.
    void check_deltas(const ReplicaFacts& catalog, const Contents& books, const JournalAudit& journal) {
        const shop::EntryNumber head = catalog.journal_head.value_or(shop::EntryNumber{});
        if (head != journal.last())
            return add("the journal ends at entry " + std::to_string(number(head)) + " in the catalog, at " +
                           std::to_string(number(journal.last())) + " in the order book",
                       false);
        if (books.outstanding != journal.states().outstanding())
            add("the gift cards have " + std::to_string(books.outstanding) + " in the catalog, but " +
                    std::to_string(journal.states().outstanding()) + " by the journal",
                true);
        if (catalog.journal_opening)
            return add("the journal does not have the stock of every book yet", false);
        StateAudit::Copies stock, orderable, waiting;
        for (const auto& [item, book] : books.entries) {
            boost::json::object members = boost::json::parse(book).as_object();
            for (const auto& [name, copies] :
                 {std::pair("stock", &stock), {"orderable", &orderable}, {"waiting", &waiting}})
                if (const auto* value = members.if_contains(name))
                    (*copies)[item] = value->to_number<std::int64_t>();
            if (members.contains("waiting") && stock[item] > 0)
                add("item " + std::to_string(item) + ": orders wait although it has stock", false);
        }
        const auto waits_for_reservations = [&](std::uint64_t item, std::int64_t copies) {
            const auto reserved = books.reserved.find(item);
            return reserved != books.reserved.end() && copies > 0 && copies <= reserved->second &&
                   stock[item] == 0;
        };
        for (const auto& [item, copies] : journal.shortfalls())
            if (copies != 0 && !waits_for_reservations(item, copies))
                add("item " + std::to_string(item) + ": open orders have " + std::to_string(copies) +
                        " copies that the shelf lacks",
                    false);
        compare_copies(std::move(orderable), journal.orderable(), "orderable ",
                       ", but the journal explains ");
        compare_copies(std::move(waiting), journal.awaited(), "waiting ", ", but the journal explains ");
        compare_copies(std::move(stock), journal.stock(), "stock ", ", but the journal explains ");
        compare_copies(books.reserved, journal.states().reserved(), "",
                       " copies reserved, but open reservations have ");
    }

    std::vector<Disagreement> take() { return std::move(found_); }

private:
    void add(std::string text, bool lasting) { found_.push_back({std::move(text), lasting}); }

    void add_some(const std::vector<std::string>& all, bool lasting) {
        FirstTexts first;
        for (const std::string& text : all)
            first.add(text);
        add_some(first, lasting);
    }

    void add_some(const FirstTexts& texts, bool lasting) {
        for (const std::string& text : texts.kept)
            add(text, lasting);
        if (texts.count > texts_max)
            add("and " + std::to_string(texts.count - texts_max) + " more of that kind", lasting);
    }

    /// "\n  item 3: stock 4, not 5", one line for each entry that differs.
    static std::string differences(const Replicas& replicas, const ReplicaFacts& wrong,
                                   const ReplicaFacts& right, const char* entry) {
        const Contents* ours = contents_of(replicas, wrong);
        const Contents* theirs = contents_of(replicas, right);
        if (ours == nullptr || theirs == nullptr) return {};
        std::vector<std::string> all;
        const auto name = [&](std::uint64_t number) {
            return std::string(entry) + " " + std::to_string(number);
        };
        for (const auto& [number, shown] : ours->entries) {
            const auto other = theirs->entries.find(number);
            if (other == theirs->entries.end())
                all.push_back(name(number) + ": only here: " + shown);
            else if (other->second != shown)
                all.push_back(name(number) + ": " + members(shown, other->second));
        }
        for (const auto& [number, shown] : theirs->entries)
            if (!ours->entries.contains(number)) all.push_back(name(number) + ": missing here: " + shown);
        if (all.empty())
            return std::string("\n  every ") + entry + " is the same; other remembered data differs";
        std::string text;
        for (std::size_t i = 0; i < all.size() && i < texts_max; ++i)
            text += "\n  " + all[i];
        if (all.size() > texts_max) text += "\n  and " + std::to_string(all.size() - texts_max) + " more";
        return text;
    }

    /// "stock 4, not 5"
    static std::string members(const std::string& one, const std::string& other) {
        const auto ours = boost::json::parse(one), theirs = boost::json::parse(other);
        std::string text;
        boost::json::object all = ours.as_object(); // a book leaves out the details that it lacks
        all.insert(theirs.as_object().begin(), theirs.as_object().end());
        for (const auto& member : all) {
            const auto shown = [&](const boost::json::value& in) {
                const auto* value = in.as_object().if_contains(member.key());
                return value == nullptr ? "absent" : boost::json::serialize(*value);
            };
            if (shown(ours) != shown(theirs))
                text += (text.empty() ? "" : "; ") + std::string(member.key()) + " " + shown(ours) +
                        ", not " + shown(theirs);
        }
        return text;
    }

    bool at_entry_;
    std::vector<Disagreement> found_;
};

std::int64_t total(const Contents& contents) {
    return std::accumulate(contents.copies.begin(), contents.copies.end(), std::int64_t{0},
                           [](std::int64_t sum, const auto& item) { return sum + item.second; });
}

} // namespace

std::vector<Disagreement> find_disagreements(const ShopFacts& facts) {
    Comparison comparison(std::ranges::any_of(facts.catalogs, &ReplicaFacts::at_entry));
    comparison.compare_replicas(facts.catalogs, "item");
    comparison.compare_replicas(facts.orders, "order");
    const ReplicaFacts* catalog = reference(facts.catalogs);
    const Contents* books = reference_contents(facts.catalogs);
    const Contents* orders = reference_contents(facts.orders);
    if (books != nullptr) comparison.check_stock(*books);
    if (orders != nullptr) comparison.check_orders(*orders);
    if (books != nullptr && orders != nullptr) {
        comparison.check_unconfirmed(*catalog);
        comparison.compare_copies(books->copies, orders->copies, "", " copies gone, ", " on order");
        if (orders->journal) {
            comparison.check_entries(*orders->journal);
            comparison.check_deltas(*catalog, *books, *orders->journal);
        }
    }
    return comparison.take();
}

void Contents::add_order(std::uint64_t number, std::string json) {
    if (gaps.size() < gaps_max &&
        !shop::are_consecutive(shop::OrderNumber{last}, shop::OrderNumber{number})) {
        const std::string first = std::to_string(last + 1);
        gaps.push_back(number == last + 2
                           ? "order " + first + " is missing"
                           : "orders " + first + " to " + std::to_string(number - 1) + " are missing");
    }
    last = number;
    ++count;
    entries.emplace_hint(entries.end(), number, std::move(json));
    if (entries.size() > orders_max) entries.erase(entries.begin());
}

std::string summary(const ShopFacts& facts) {
    const ReplicaFacts* catalog = reference(facts.catalogs);
    const ReplicaFacts* order = reference(facts.orders);
    const Contents* books = reference_contents(facts.catalogs);
    const Contents* orders = reference_contents(facts.orders);
    if (books == nullptr || orders == nullptr) return "no replica of a group could be read";
    const std::string journal =
        orders->journal ? "; journal up to entry " + std::to_string(number(orders->journal->last())) : "";
    const auto version = [](const ReplicaFacts& replica) {
        return replica.at_entry ? ", one of them read while the shop sells"
                                : " at version " + std::to_string(replica.version);
    };
    return std::to_string(books->count) + " books, " + std::to_string(total(*books)) + " copies gone; " +
           std::to_string(orders->count) + " orders, " + std::to_string(total(*orders)) +
           " copies on order; " + std::to_string(facts.catalogs.size()) + " catalog replicas" +
           version(*catalog) + ", " + std::to_string(facts.orders.size()) + " order replicas" +
           version(*order) + journal;
}

} // namespace bookstore::ctl
