#pragma once
/// \file
/// Remembers the outcomes that the order group does not record: refused purchases, refused checkouts, and
/// changes made with an idempotency key.
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <tuple>
#include <vector>

#include <bookstore/shop/catalog_state.hpp>

#include "shop/catalog/tables/key_queue.hpp"
#include "shop/rows.hpp"

namespace bookstore::shop {

struct OutcomeRow {
    std::uint64_t number = 0;
    std::string key;
    base::WallTime at{};
    std::string_view kind, outcome;
    static constexpr auto fields() {
        return list(field("number", &OutcomeRow::number, {.min = 1}), field("key", &OutcomeRow::key),
                    field("at", &OutcomeRow::at), field("kind", &OutcomeRow::kind),
                    field("outcome", &OutcomeRow::outcome, {.free_text = true}));
    }
};

/// After HashKeys, each key takes 40 bytes and its outcome; equal outcomes are kept once.
/// Thread: the event loop. See CatalogState for its table `outcomes`.
class RememberedOutcomes final : record::AnyTable {
public:
    RememberedOutcomes(record::Tables& tables, ShopRow& shop);

    enum class Kind : std::uint8_t { refusal, change };
    struct Remembered {
        std::vector<Line> lines;                ///< as requested
        std::optional<std::uint64_t> request{}; ///< RememberedChange::request, in place of `lines`
        CatalogOutcome outcome;                 ///< without titles and topics
    };

    std::optional<Remembered> find(std::string_view key) const;
    std::size_t count() const { return refusals_.records.size() + changes_.records.size(); }
    /// Approximate memory; the same on every replica.
    std::size_t bytes(Kind kind) const { return of(kind).bytes; }
    /// See CatalogState::forgettable(); 0: none.
    std::uint64_t forgettable(Kind kind, std::uint64_t until, std::size_t limit) const {
        return of(kind).records.last_until(until, limit);
    }
    // The key of an added outcome is new.
    void add_refusal(std::string_view key, base::WallTime at, const std::vector<RefusedLine>& lines);
    void add_refusal(std::string_view key, base::WallTime at, const RememberedChange& refused);
    void add_change(std::string_view key, base::WallTime at, const RememberedChange& change);
    /// A refusal was repeated: it becomes as recent as a new one.
    void renew_refusal(std::string_view key);
    void forget(Kind kind, std::uint64_t until);
    void erase(std::string_view key); ///< if it is remembered

    /// Aborts when the outcomes are inconsistent.
    void check_invariants() const;

private:
    /// Keeps the stored text, which is parsed only when a key is used again.
    struct Outcome {
        base::WallTime at{};
        PackedKeyValue text; ///< the idempotency key unless it is hashed, and the outcome

        auto tie() const { return std::tuple(at, text.key(), text.value()); }
        bool operator<(const Outcome& other) const { return tie() < other.tie(); }
        std::size_t bytes() const;
    };
    using Outcomes = std::map<Outcome, std::size_t>; ///< with the number of keys that have it
    struct Record {
        std::uint64_t number = 0;
        std::uint64_t hash = 0;
        Outcomes::iterator outcome{};

        bool is_hashed() const { return outcome->first.text.key().empty(); }
        std::string_view key() const { return is_hashed() ? as_key(hash) : outcome->first.text.key(); }
    };
    struct Store {
        Kind kind;
        KeyQueue<Record> records{};
        Outcomes outcomes{};
        std::size_t bytes = 0;

        // Count one more or one less key with this outcome.
        Outcomes::iterator acquire(Outcome outcome);
        void release(Outcomes::iterator shared);
    };

    Store& of(Kind kind) { return kind == Kind::refusal ? refusals_ : changes_; }
    const Store& of(Kind kind) const { return kind == Kind::refusal ? refusals_ : changes_; }
    const Record* find(const Store& in, std::string_view key) const;
    void load(record::RowReader& in) override;
    void take_changes(base::RowChanges& into) override;
    std::size_t changed_rows() const override { return added_ + erased_.size(); }
    std::uint64_t digest() const override { return digest_; }
    std::uint64_t recompute_digest() const override;

    static OutcomeRow row_of(Kind kind, const Record& record);
    static Remembered recall(Kind kind, const Record& record);
    void add(Store& to, std::string_view key, base::WallTime at, std::string_view text);
    void insert(Store& into, const Record& record);
    void erase(Store& from, const Record& record); ///< pass a copy: the original is overwritten

    Store refusals_{Kind::refusal};
    Store changes_{Kind::change};
    ShopRow& shop_;
    std::uint64_t digest_ = 0;

    // Since take_changes().
    std::uint64_t reported_ = 0; ///< rows with higher numbers are new
    std::size_t added_ = 0;
    std::vector<std::uint64_t> erased_;
};

} // namespace bookstore::shop
