#pragma once

/// \file
/// The tables of a state machine. Declaring one as a member is enough for its columns, its part of the
/// digest, its changed rows and its loading. Thread: the event loop.

#include <map>
#include <ranges>

#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/base/mutant.hpp>
#include <bookstore/platform/record/machine.hpp>
#include <bookstore/platform/record/row.hpp>

namespace bookstore::record {

struct TableName {
    std::uint8_t index; ///< among the tables of its machine; part of each row's hash
    std::string_view name;
    std::uint64_t since = 0; ///< the feature level that added the table
};

/// One table, for its machine. See base::StateMachine for the functions.
class AnyTable {
public:
    virtual ~AnyTable() = default;
    AnyTable(const AnyTable&) = delete;
    AnyTable& operator=(const AnyTable&) = delete;

    virtual void load(RowReader& row) = 0;
    virtual void take_changes(base::RowChanges& into) = 0;
    virtual std::size_t changed_rows() const { return 0; }
    virtual void changes_stored() {}
    virtual std::uint64_t digest() const = 0;
    virtual std::uint64_t recompute_digest() const { return digest(); }
    virtual std::vector<base::Row> not_stored(const base::Selection&) const { return {}; }

    const base::Table& layout() const { return layout_; }

protected:
    /// Enters the table into `tables`.
    AnyTable(Tables& tables, TableName name, std::span<const base::Column> columns);

    std::uint64_t hash_of(const Record auto& row) const {
        write_row(hasher_, index_, row);
        return hasher_.end();
    }

    const std::uint8_t index_;
    base::Table layout_;

private:
    mutable base::RowHasher hasher_;
};

/// Rows in memory, by their first field. References are valid until their row is erased.
template <Record Row, template <typename...> typename Map = std::map>
class Table final : public AnyTable {
public:
    using Key = FieldOf<Row, 0>::Type;
    using OnLoad = std::function<void(const Row& row)>;

    /// `on_load` sees each loaded row, to build what is derived from the table. It throws std::runtime_error
    /// to refuse one.
    Table(Tables& tables, TableName name, OnLoad on_load = {})
        : AnyTable(tables, name, columns_of<Row>), on_load_(std::move(on_load)) {}

    std::size_t size() const { return slots_.size(); }
    bool empty() const { return slots_.empty(); }

    const Row* find(Key key) const {
        const auto found = slots_.find(key);
        return found == slots_.end() ? nullptr : &found->second.row;
    }

    /// In the order of the map.
    auto rows() const { return slots_ | std::views::transform(row_in); }
    auto rows_from(Key first) const {
        return std::ranges::subrange(slots_.lower_bound(first), slots_.end()) | std::views::transform(row_in);
    }
    auto rows_before(Key end) const {
        return std::ranges::subrange(slots_.begin(), slots_.lower_bound(end)) | std::views::transform(row_in);
    }
    const Row& front() const { return slots_.begin()->second.row; }
    const Row& back() const { return slots_.rbegin()->second.row; }

    /// Adds the row, or replaces the one with its key.
    const Row& put(Row row) {
        Slot& slot = slots_.try_emplace(slots_.end(), FieldOf<Row, 0>::of(row))->second;
        slot.row = std::move(row);
        rehash(slot);
        return note_change(slot);
    }

    /// Calls `edit` with the row, which exists and keeps its key.
    const Row& change(Key key, auto edit) {
        const auto found = slots_.find(key);
        INVARIANT(found != slots_.end());
        edit(found->second.row);
        if (!MUTANT("forgets-digest")) rehash(found->second);
        return note_change(found->second);
    }

    /// Removes the row, which exists, and returns it.
    Row erase(Key key) {
        auto node = slots_.extract(key);
        INVARIANT(!node.empty());
        Slot& slot = node.mapped();
        digest_ -= slot.hash;
        if (slot.stored) erased_.push_back(key);
        if (slot.place != unchanged) {
            changed_.back()->place = slot.place;
            changed_[slot.place] = changed_.back();
            changed_.pop_back();
        }
        return std::move(slot.row);
    }

    void load(RowReader& in) override {
        Row row = in.record<Row>();
        const std::size_t before = size();
        Slot& slot = slots_.try_emplace(slots_.end(), FieldOf<Row, 0>::of(row))->second;
        if (size() == before) in.reject_row("is a duplicate");
        slot.row = std::move(row);
        slot.stored = true;
        try {
            if (on_load_) on_load_(slot.row);
        } catch (const std::runtime_error& refusal) {
            slots_.erase(Key(FieldOf<Row, 0>::of(slot.row)));
            in.reject_row(refusal.what());
        }
        rehash(slot);
    }

    void take_changes(base::RowChanges& into) override {
        for (const Key key : std::exchange(erased_, {}))
            if (!slots_.contains(key)) into.erase(index_, static_cast<std::int64_t>(key));
        for (Slot* slot : changed_) {
            slot->place = unchanged;
            slot->stored = true;
            write_row(into, index_, slot->row);
        }
        changed_.clear();
    }

    std::size_t changed_rows() const override { return changed_.size() + erased_.size(); }
    std::uint64_t digest() const override { return digest_; }

    std::uint64_t recompute_digest() const override {
        std::uint64_t sum = 0;
        for (const auto& [key, slot] : slots_)
            sum += hash_of(slot.row);
        return sum;
    }

private:
    static constexpr std::uint32_t unchanged = UINT32_MAX;

    struct Slot {
        Row row{};
        std::uint64_t hash = 0;          ///< as included in digest_
        std::uint32_t place = unchanged; ///< in changed_
        bool stored = false;             ///< the store has a row with this key
    };

    static const Row& row_in(const std::pair<const Key, Slot>& entry) { return entry.second.row; }

    void rehash(Slot& slot) {
        digest_ -= slot.hash;
        slot.hash = hash_of(slot.row);
        digest_ += slot.hash;
    }

    const Row& note_change(Slot& slot) {
        if (slot.place != unchanged) return slot.row;
        slot.place = static_cast<std::uint32_t>(changed_.size());
        changed_.push_back(&slot);
        return slot.row;
    }

    Map<Key, Slot> slots_;
    OnLoad on_load_;
    std::uint64_t digest_ = 0;
    std::vector<Slot*> changed_; ///< since take_changes()
    std::vector<Key> erased_;
};

/// An archived table (base::Table::archived): rows stay in memory only until they are stored.
class AnyArchive : public AnyTable {
public:
    /// The caller takes the row out of the digest. `bytes`: see base::RowChanges::erase().
    void erase(std::int64_t key, std::size_t bytes = 0);
    /// Only for a table that is not in the digest.
    void erase_until(std::int64_t last);

    void load(RowReader& in) override { in.reject_row("is archived, and cannot be loaded"); }
    void take_changes(base::RowChanges& into) override;
    std::size_t changed_rows() const override { return changed_.rows.weight(); }
    void changes_stored() override;
    std::uint64_t digest() const override { return digest_ == nullptr ? 0 : *digest_; }
    std::vector<base::Row> not_stored(const base::Selection& selection) const override;

protected:
    AnyArchive(Tables& tables, TableName name, std::span<const base::Column> columns, std::uint64_t* digest);

    struct Changes {
        base::RowChanges rows;
        std::int64_t last = 0;
        bool sorted = true;

        void note(std::int64_t key) { sorted = std::exchange(last, key) <= key && sorted; }
        void clear() {
            rows.clear();
            last = 0;
            sorted = true;
        }
    };

    std::uint64_t* const digest_;
    Changes changed_, in_store_;
};

template <Record Row>
class Archive final : public AnyArchive {
public:
    /// `digest` is the sum of the rows' hashes, and belongs to a table that is loaded. Null: the table is not
    /// in the digest.
    Archive(Tables& tables, TableName name, std::uint64_t* digest)
        : AnyArchive(tables, name, columns_of<Row>, digest) {}

    /// The key is new.
    void put(const Row& row) {
        write_row(changed_.rows, index_, row);
        changed_.note(static_cast<std::int64_t>(FieldOf<Row, 0>::of(row)));
        if (digest_ != nullptr) *digest_ += hash_of(row);
    }
};

struct NamedNumber {
    std::string_view name;
    std::int64_t value = 0;
    static constexpr auto fields() {
        return list(field("name", &NamedNumber::name), field("value", &NamedNumber::value));
    }
};

/// One record of numbers, as a table with a row (name, value) for each field that does not have its default.
template <Record Values>
class Numbers final : public AnyTable {
public:
    /// `values` outlives the table, and is changed directly.
    Numbers(Tables& tables, TableName name, Values& values)
        : AnyTable(tables, name, columns_of<NamedNumber>), values_(values) {}

    /// Tables that were loaded before may have raised a counter already.
    void load(RowReader& in) override {
        const std::string& name = in.text();
        bool known = false;
        for_each_field<Values>([&]<typename F>(F) {
            if (F::name != name) return;
            known = true;
            const std::int64_t least = std::max(F::rules.min, number<F>(values_).value_or(F::rules.min));
            const std::int64_t value = in.integer(least, F::rules.max);
            if constexpr (is_optional<typename F::Type>)
                F::of(values_) = static_cast<F::Type::value_type>(value);
            else
                F::of(values_) = static_cast<F::Type>(value);
            F::of(stored_) = F::of(values_);
        });
        if (!known) in.reject("is unknown to this version");
    }

    void take_changes(base::RowChanges& into) override {
        for_each_field<Values>([&]<typename F>(F) {
            if (F::of(values_) == F::of(stored_)) return;
            const auto value = number<F>(values_);
            value ? into.put(index_, F::name, *value) : into.erase(index_, std::string(F::name));
        });
        stored_ = values_;
    }

    std::uint64_t digest() const override {
        std::uint64_t sum = 0;
        for_each_field<Values>([&]<typename F>(F) {
            if (const auto value = number<F>(values_)) sum += hash_of(NamedNumber{F::name, *value});
        });
        return sum;
    }

private:
    /// Nothing: the field has no row.
    template <typename F>
    static std::optional<std::int64_t> number(const Values& values) {
        if (F::is_default(values)) return std::nullopt;
        if constexpr (is_optional<typename F::Type>)
            return static_cast<std::int64_t>(F::of(values).value_or(typename F::Type::value_type()));
        else
            return static_cast<std::int64_t>(F::of(values));
    }

    Values& values_;
    Values stored_{};
};

} // namespace bookstore::record
