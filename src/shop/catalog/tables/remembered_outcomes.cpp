#include "shop/catalog/tables/remembered_outcomes.hpp"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/base/hash.hpp>

namespace bookstore::shop {
namespace {

/// As stored in the column `kind`.
constexpr std::array<std::string_view, 2> kind_names{"refusal", "change"};
constexpr std::int64_t hour_ms = 3'600'000;

/// Whether `text` holds a RememberedChange rather than a list of refused lines.
bool has_request(RememberedOutcomes::Kind kind, std::string_view text) {
    return kind == RememberedOutcomes::Kind::change || text.starts_with("request ");
}

} // namespace

RememberedOutcomes::RememberedOutcomes(record::Tables& tables, ShopRow& shop)
    : AnyTable(tables, {outcomes_table, "outcomes"}, record::columns_of<OutcomeRow>), shop_(shop) {}

OutcomeRow RememberedOutcomes::row_of(Kind kind, const Record& record) {
    const Outcome& outcome = record.outcome->first;
    return {record.number, record.is_hashed() ? to_text(KeyHash{record.hash}) : std::string(record.key()),
            outcome.at, kind_names[static_cast<std::size_t>(kind)], outcome.text.value()};
}

const RememberedOutcomes::Record* RememberedOutcomes::find(const Store& in, std::string_view key) const {
    // Keys from before HashKeys are whole. A key that equals the bytes of a hash is like a collision.
    const Record* found = in.records.find(key);
    return found == nullptr && shop_.hash_keys ? in.records.find(as_key(base::hash64(key))) : found;
}

std::optional<RememberedOutcomes::Remembered> RememberedOutcomes::find(std::string_view key) const {
    for (const Store* in : {&refusals_, &changes_})
        if (const Record* found = find(*in, key)) return recall(in->kind, *found);
    return std::nullopt;
}

RememberedOutcomes::Remembered RememberedOutcomes::recall(Kind kind, const Record& record) {
    const Outcome& outcome = record.outcome->first;
    Remembered remembered;
    if (has_request(kind, outcome.text.value())) {
        auto change = parse_change(outcome.text.value());
        INVARIANT(change.has_value());
        remembered.request = change->request;
        remembered.outcome = std::move(change->outcome);
        return remembered;
    }
    const auto lines = parse_refused_lines(outcome.text.value());
    INVARIANT(lines.has_value());
    OutOfStock out_of_stock;
    std::optional<UnknownItem> unknown;
    TotalChanged changed{{}, lines->front().total};
    for (const RefusedLine& refused : *lines) {
        remembered.lines.push_back(refused.line);
        if (refused.unknown) unknown = UnknownItem{refused.line.item};
        if (refused.left) out_of_stock.items.push_back({refused.line.item, *refused.left});
        if (refused.cost)
            changed.lines.push_back({refused.line.item, "", refused.line.quantity, *refused.cost});
    }
    if (unknown)
        remembered.outcome = *unknown;
    else if (!changed.lines.empty())
        remembered.outcome = std::move(changed);
    else
        remembered.outcome = std::move(out_of_stock);
    return remembered;
}

void RememberedOutcomes::add_refusal(std::string_view key, base::WallTime at,
                                     const std::vector<RefusedLine>& lines) {
    // With their exact times, hardly any two refusals would be equal.
    if (shop_.hash_keys) at = base::WallTime{static_cast<std::int64_t>(at) / hour_ms * hour_ms};
    add(refusals_, key, at, to_text(lines));
}

void RememberedOutcomes::add_refusal(std::string_view key, base::WallTime at,
                                     const RememberedChange& refused) {
    add(refusals_, key, at, to_text(refused));
}

void RememberedOutcomes::add_change(std::string_view key, base::WallTime at, const RememberedChange& change) {
    add(changes_, key, at, to_text(change));
}

void RememberedOutcomes::add(Store& to, std::string_view key, base::WallTime at, std::string_view text) {
    const auto outcome = to.acquire({at, {shop_.hash_keys ? std::string_view() : key, text}});
    insert(to, {++shop_.outcomes, base::hash64(key), outcome});
}

void RememberedOutcomes::renew_refusal(std::string_view key) {
    const Record* found = find(refusals_, key);
    if (found == nullptr) return; // the key may belong to a change with the same request hash
    const Record old = *found;
    erase(refusals_, old);
    insert(refusals_, {++shop_.outcomes, old.hash, old.outcome});
}

void RememberedOutcomes::forget(Kind kind, std::uint64_t until) {
    Store& from = of(kind);
    while (!from.records.empty() && from.records.front().number <= until) {
        const Record old = from.records.front();
        erase(from, old);
        from.release(old.outcome);
    }
}

void RememberedOutcomes::erase(std::string_view key) {
    for (Store* from : {&refusals_, &changes_}) {
        const Record* found = find(*from, key);
        if (found == nullptr) continue;
        const Record old = *found;
        erase(*from, old);
        from->release(old.outcome);
    }
}

void RememberedOutcomes::insert(Store& into, const Record& record) {
    into.records.push_back(record);
    if (record.number > reported_) ++added_;
    digest_ += hash_of(row_of(into.kind, record));
}

void RememberedOutcomes::erase(Store& from, const Record& record) {
    digest_ -= hash_of(row_of(from.kind, record));
    if (record.number <= reported_) erased_.push_back(record.number);
    from.records.erase(record.key());
}

auto RememberedOutcomes::Store::acquire(Outcome outcome) -> Outcomes::iterator {
    const auto shared = outcomes.try_emplace(std::move(outcome), 0).first;
    if (shared->second++ == 0) bytes += shared->first.bytes();
    bytes += remembered_key_bytes;
    return shared;
}

void RememberedOutcomes::Store::release(Outcomes::iterator shared) {
    bytes -= remembered_key_bytes;
    if (--shared->second > 0) return;
    bytes -= shared->first.bytes();
    outcomes.erase(shared);
}

void RememberedOutcomes::load(record::RowReader& in) {
    const auto [number, key, at, kind_name, text] = in.record<OutcomeRow>();
    if (number <= reported_) in.reject_row("number is not in order");
    const auto hash = parse_key_hash(key);
    if (!hash && !is_idempotency_key(key)) in.reject_row("key is not a valid key");
    for (const Store* known : {&refusals_, &changes_})
        if (known->records.find(hash ? as_key(hash->value) : key) != nullptr)
            in.reject_row("key is a duplicate");
    const auto name = std::ranges::find(kind_names, kind_name);
    if (name == kind_names.end()) in.reject_row("kind is neither \"refusal\" nor \"change\"");
    const auto kind = static_cast<Kind>(name - kind_names.begin());
    Outcome outcome{at, {hash ? std::string_view() : key, text}};
    // A known outcome was already validated.
    const bool valid =
        of(kind).outcomes.contains(outcome) ||
        (has_request(kind, text) ? parse_change(text).has_value() : parse_refused_lines(text).has_value());
    if (!valid) in.reject("is not in the format of its kind");
    shop_.outcomes = reported_ = number;
    insert(of(kind), {number, hash ? hash->value : 0, of(kind).acquire(std::move(outcome))});
}

void RememberedOutcomes::take_changes(base::RowChanges& into) {
    for (const std::uint64_t number : std::exchange(erased_, {}))
        into.erase(outcomes_table, static_cast<std::int64_t>(number));
    for (const Store* in : {&refusals_, &changes_})
        for (const Record& record : in->records.after(reported_))
            record::write_row(into, index_, row_of(in->kind, record));
    reported_ = shop_.outcomes;
    added_ = 0;
}

std::uint64_t RememberedOutcomes::recompute_digest() const {
    std::uint64_t sum = 0;
    for (const Store* in : {&refusals_, &changes_})
        for (const Record& record : in->records.all())
            sum += hash_of(row_of(in->kind, record));
    return sum;
}

void RememberedOutcomes::check_invariants() const {
    for (const Store* in : {&refusals_, &changes_}) {
        std::size_t bytes = in->records.size() * remembered_key_bytes;
        for (const auto& [outcome, keys] : in->outcomes)
            bytes += outcome.bytes();
        INVARIANT(bytes == in->bytes);
        INVARIANT(std::ranges::is_sorted(in->records.all(), {}, &Record::number));
        for (const Record& record : in->records.all()) {
            INVARIANT(record.number <= shop_.outcomes && in->records.find(record.key()) == &record);
            const auto [lines, request, remembered] = recall(in->kind, record);
            INVARIANT(request || !problem_with(lines));
            const auto* out_of_stock = std::get_if<OutOfStock>(&remembered);
            INVARIANT(out_of_stock == nullptr || !out_of_stock->items.empty());
        }
    }
}

std::size_t RememberedOutcomes::Outcome::bytes() const {
    constexpr std::size_t fixed_bytes = 120; // the node of the map, and the allocator's part
    return fixed_bytes + text.key().size() + text.value().size();
}

} // namespace bookstore::shop
