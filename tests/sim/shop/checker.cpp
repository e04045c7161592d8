#include "sim/shop/checker.hpp"

#include <algorithm>
#include <limits>
#include <memory>
#include <set>
#include <sstream>
#include <stdexcept>
#include <type_traits>

#include <bookstore/shop/outbox.hpp>

namespace bookstore::shopsim {
namespace {

using cluster::Role;

template <typename State>
std::unique_ptr<State> load(GroupFiles& files) {
    auto state = std::make_unique<State>();
    test::MemoryState(files.state).load(*state);
    return state;
}

/// Also checks that the disk has the descriptions whose hashes the books have.
void check_catalog(const shop::CatalogState& catalog, GroupFiles& files) {
    catalog.check_invariants();
    for (const shop::StoredBook* book : catalog.all(shop::ItemId{0}, catalog.size())) {
        const auto& rows = files.state.written.rows;
        const auto row =
            rows.find({shop::descriptions_table, static_cast<std::int64_t>(book->description_key)});
        const std::string text = row == rows.end() ? "" : std::get<std::string>(row->second.back());
        if (shop::description_hash(text) != book->description_hash)
            throw sim::Failure("a replica's descriptions are not those of its books");
    }
}

} // namespace

// ---- Replicas ----

void ReplicaChecker::on_heartbeat(Role role, const std::string& host, const cluster::Heartbeat& report) {
    if (role == Role::frontend || report.term < first_terms_[role]) return;
    const auto [known, is_new] = digests_.try_emplace({role, report.version}, Digest{report.digest, host});
    if (!is_new && known->second.value != report.digest)
        fail_(host + " and " + known->second.host + " differ at version " + std::to_string(report.version));
}

void ReplicaChecker::on_recovery(Role role, std::uint64_t term) {
    first_terms_[role] = term;
    std::erase_if(digests_, [role](const auto& digest) { return digest.first.first == role; });
}

void ReplicaChecker::check_disk(HostDisk& disk) {
    for (auto& [group, files] : disk.files()) {
        if (group == "catalog")
            check_catalog(*load<shop::CatalogState>(files), files);
        else
            load<shop::OrderState>(files);
    }
}

bool ReplicaChecker::has_journal() {
    return std::ranges::any_of(replicas_, [](const Replica& replica) {
        auto& files = replica.disk->files();
        return files.contains("order") &&
               load<shop::OrderState>(files.at("order"))->cursor() != shop::Cursor{};
    });
}

std::uint64_t ReplicaChecker::last_entry() {
    std::int64_t last = 0;
    for (const Replica& replica : replicas_) {
        if (!replica.disk->files().contains("order")) continue;
        const auto& rows = replica.disk->files().at("order").state.written.rows;
        auto row = rows.upper_bound({shop::OrderState::journal_table, INT64_MAX});
        if (row != rows.begin() && (--row)->first.first == shop::OrderState::journal_table)
            last = std::max(last, std::get<std::int64_t>(row->first.second));
    }
    return static_cast<std::uint64_t>(last);
}

std::vector<shop::UnsentMail> ReplicaChecker::outbox() {
    const auto state = load<shop::OrderState>(files_of("order"));
    const auto mails = state->outbox().mails();
    return {mails.begin(), mails.end()};
}

bool ReplicaChecker::stores(std::string_view text) {
    for (const auto& [key, row] : files_of("order").state.written.rows)
        for (const base::Value& value : row)
            if (const auto* stored = std::get_if<std::string>(&value);
                stored && stored->find(text) != std::string::npos)
                return true;
    return false;
}

bool ReplicaChecker::was_restored() {
    return load<shop::CatalogState>(files_of("catalog"))->journal().restored != shop::EntryNumber{};
}

base::WallTime ReplicaChecker::noted_time() {
    base::WallTime latest{};
    for (const Replica& replica : replicas_)
        if (replica.disk->files().contains("catalog") && !replica.disk->failing())
            latest = std::max(latest,
                              load<shop::CatalogState>(replica.disk->files().at("catalog"))->time_note().at);
    return latest;
}

std::vector<shop::StoredBook> ReplicaChecker::books() {
    const auto catalog = load<shop::CatalogState>(files_of("catalog"));
    std::vector<shop::StoredBook> all;
    for (const shop::StoredBook* book : catalog->all({}, catalog->size()))
        all.push_back(*book);
    return all;
}

bool ReplicaChecker::converged() {
    if (!same_version("catalog", Role::catalog) || !same_version("order", Role::order)) return false;
    const auto catalog = load<shop::CatalogState>(files_of("catalog"));
    return catalog->journal().started && !catalog->waits_for_order_number() &&
           catalog->unconfirmed_count() == 0;
}

/// Stored states may be behind the replicas' memory, so reported versions count, too.
bool ReplicaChecker::same_version(const std::string& group, Role role) {
    std::set<std::uint64_t> versions;
    for (const Replica& replica : replicas_)
        if (replica.disk->files().contains(group))
            versions.insert(replica.disk->files().at(group).state.written.position.index);
    const auto newer = digests_.lower_bound({role, *versions.rbegin() + 1});
    const bool newer_reported = newer != digests_.end() && newer->first.first == role;
    return versions.size() == 1 && !newer_reported;
}

GroupFiles& ReplicaChecker::files_of(const std::string& group) {
    for (const Replica& replica : replicas_)
        if (replica.disk->files().contains(group)) return replica.disk->files().at(group);
    throw std::logic_error("the group " + group + " has no replica");
}

std::pair<verify::OrderBook, CheckedJournal> ReplicaChecker::check(const Observations& seen) {
    compare_replicas<shop::CatalogState>("catalog", Role::catalog);
    compare_replicas<shop::OrderState>("order", Role::order);
    const auto catalog = load<shop::CatalogState>(files_of("catalog"));
    auto orders = read_orders();
    auto journal = check_journal(*catalog, files_of("order").state, seen);
    if (!seen.may_have_gap() && !seen.has_checkout) compare_groups(*catalog, orders);
    return {std::move(orders), std::move(journal)};
}

template <typename State>
void ReplicaChecker::compare_replicas(const std::string& group, Role role) {
    std::map<std::uint64_t, Digest> stored;
    for (const Replica& replica : replicas_) {
        if (!replica.disk->files().contains(group)) continue;
        GroupFiles& files = replica.disk->files().at(group);
        const auto state = load<State>(files);
        if constexpr (std::is_same_v<State, shop::CatalogState>) check_catalog(*state, files);
        const auto version = files.state.written.position.index;
        const auto digest = state->digest();
        const auto reported = digests_.find({role, version});
        if (reported != digests_.end() && reported->second.value != digest)
            fail_(reported->second.host + " reported another digest at version " + std::to_string(version) +
                  " than " + replica.host + " has stored");
        const auto [other, is_new] = stored.try_emplace(version, Digest{digest, replica.host});
        if (!is_new && other->second.value != digest)
            fail_(replica.host + " and " + other->second.host + " stored different rows at version " +
                  std::to_string(version));
    }
}

void ReplicaChecker::compare_groups(const shop::CatalogState& catalog, const verify::OrderBook& orders) {
    std::map<std::uint64_t, std::int64_t> on_order;
    for (const verify::BookedOrder& order : orders)
        for (const verify::BuyLine& line : order.lines)
            on_order[line.item] += line.quantity;
    for (const auto* book : catalog.all(shop::ItemId{0}, catalog.size())) {
        const std::uint64_t item = shop::number(book->id);
        if (catalog.sold(book->id) != on_order[item])
            fail_(std::to_string(catalog.sold(book->id)) + " copies of item " + std::to_string(item) +
                  " were sold, but " + std::to_string(on_order[item]) + " are on order");
    }
}

void ReplicaChecker::compare_copies(const Ledger& ledger) {
    const auto catalog = load<shop::CatalogState>(files_of("catalog"));
    for (const shop::StoredBook* book : catalog->all(shop::ItemId{0}, catalog->size())) {
        const auto found = ledger.copies.find(book->id);
        const Ledger::Copies copies = found == ledger.copies.end() ? Ledger::Copies{} : found->second.last();
        if (book->reserved != copies.reserved || book->sold != copies.sold)
            fail_("item " + std::to_string(number(book->id)) + " has " + std::to_string(book->reserved) +
                  " reserved and " + std::to_string(book->sold) + " sold copies, but the journal has " +
                  std::to_string(copies.reserved) + " and " + std::to_string(copies.sold));
    }
}

verify::OrderBook ReplicaChecker::read_orders() {
    verify::OrderBook book;
    const auto limit = std::numeric_limits<std::size_t>::max();
    for (const base::Row& row :
         test::MemoryState(files_of("order").state).read({shop::OrderState::orders_table, 0, limit})) {
        const shop::Order order = shop::OrderState::order_of(row);
        verify::BookedOrder booked{shop::number(order.number), order.key, {}};
        for (const auto& line : order.lines)
            booked.lines.push_back({shop::number(line.item), line.quantity, line.cost});
        std::ranges::sort(booked.lines, {}, &verify::BuyLine::item);
        book.push_back(std::move(booked));
    }
    return book;
}

// ---- History ----

namespace {

/// Adds what the order tells about a purchase: the costs, which the plain-text interface does not return, and
/// that an attempt with other lines had no effect.
void complete(verify::Buy& buy, const verify::BookedOrder& order) {
    const bool same = same_lines(buy.lines, order.lines);
    if (buy.outcome == verify::Buy::Outcome::unknown && !same) buy.outcome = verify::Buy::Outcome::refused;
    if (buy.outcome != verify::Buy::Outcome::bought || !same) return;
    for (std::size_t i = 0; i < buy.lines.size(); ++i)
        if (buy.lines[i].cost == 0) buy.lines[i].cost = order.lines[i].cost;
}

using OrdersByKey = std::map<std::string, const verify::BookedOrder*>;

std::optional<std::string> check_totals(const Observations& seen, const OrdersByKey& orders) {
    for (const auto& [key, order] : orders) {
        const auto known = seen.keys.find(key);
        const auto has_key = [&wanted = key](const Exchange& sent) { return sent.key == wanted; };
        if (known == seen.keys.end() && std::ranges::any_of(seen.exchanges, has_key)) continue;
        if (known == seen.keys.end()) return "no client has used the key of an order, " + key;
        if (known->second.possible_sales == 0)
            return "the key " + key + " has an order, although each attempt got not-done";
        std::int64_t total = 0;
        for (const verify::BuyLine& line : order->lines)
            total += line.quantity * line.cost;
        // These orders lack their tax. The checker of the journal compares totals with tax on top.
        if (!seen.tax_on_top && total != known->second.expected_total.value_or(total))
            return "the order with the key " + key + " has another total than the expected one";
        if (known->second.refused && !seen.may_forget() && !seen.short_keys)
            return "the key " + key + " has an order, although its purchase was refused";
    }
    return std::nullopt;
}

/// For a shop that may forget. It keeps the orders that were read, unless there is a gap, and all orders from
/// after the recovery.
std::optional<std::string> check_orders_kept(const Observations& seen, const verify::OrderBook& orders) {
    const auto exists = [&](const std::string& key, std::uint64_t number) {
        const auto found = std::ranges::lower_bound(orders, number, {}, &verify::BookedOrder::number);
        return found != orders.end() && found->number == number && found->key == key;
    };
    for (const verify::Operation& operation : seen.history) {
        const auto* read = std::get_if<verify::ReadOrder>(&operation.what);
        const bool in_gap = seen.may_have_gap() && seen.may_be_lost(operation.call);
        if (read != nullptr && read->found && !in_gap && !exists(read->key, read->order))
            return "order " + std::to_string(read->order) + " was read, and is lost";
        const auto* buy = std::get_if<verify::Buy>(&operation.what);
        if (buy != nullptr && buy->outcome == verify::Buy::Outcome::bought &&
            !seen.may_be_lost(operation.call) && !exists(buy->key, buy->order))
            return "order " + std::to_string(buy->order) + " was answered, and is lost";
    }
    return std::nullopt;
}

} // namespace

HistoryResult check_history(const Observations& seen, const verify::OrderBook& orders) {
    OrdersByKey by_key;
    for (const auto& order : orders)
        if (!by_key.try_emplace(order.key, &order).second && !seen.may_forget_keys())
            return {"the key " + order.key + " has two orders"};
    if (auto problem = check_totals(seen, by_key)) return {problem};
    // The history lacks the copies of checkouts.
    if (seen.may_forget() || seen.has_checkout) return {check_orders_kept(seen, orders)};
    auto history = seen.history;
    for (auto& operation : history) {
        auto* buy = std::get_if<verify::Buy>(&operation.what);
        if (buy == nullptr) continue;
        const auto order = by_key.find(buy->key);
        if (order != by_key.end()) complete(*buy, *order->second);
    }
    verify::CheckLimits limits;
    limits.findings_max = 3;
    const auto report = verify::check(history, orders, limits);
    if (report.findings.empty()) return {std::nullopt, report.result};
    std::ostringstream text;
    for (const auto& finding : report.findings)
        text << finding.text << '\n';
    return {text.str(), report.result};
}

} // namespace bookstore::shopsim
