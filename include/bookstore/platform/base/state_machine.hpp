#pragma once
/// \file
/// The interface between a replicated state machine and the layers that replicate and store it: commands in,
/// outcomes and changed rows out.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <stdexcept>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace bookstore::base {

using Value = std::variant<std::int64_t, std::string>;
/// The values of the columns, in order. Added columns at the end are left out while they are 0 or empty, so a
/// row keeps its hash when its table gets a column.
using Row = std::vector<Value>;

enum class ColumnType { integer, text, blob };

struct Column {
    std::string_view name;
    ColumnType type;
    std::uint64_t since = 0; ///< the feature level that added it; such columns come last
    bool indexed = false;    ///< for Selection::column; an integer
};

/// A table of a state machine. The first column is the primary key. Names are SQL identifiers.
struct Table {
    std::string_view name;
    std::span<const Column> columns;
    /// The state machine does not keep these rows in memory. The key is an integer. A row that is in the
    /// digest is never changed, unless the table is `erasable`. Removing one makes a scrub begin again.
    bool archived = false;
    bool in_digest = true;   ///< false: only archived rows can be
    std::uint64_t since = 0; ///< the feature level that added it
    /// An archived row may be replaced by a shorter one, and the store then overwrites the old bytes. The
    /// keys of new rows must rise, and no row is removed: SQLite leaves copies behind when it moves rows.
    bool erasable = false;
};

/// Rows that changed: each was put (inserted, or it replaces the row with the same key) or erased (then only
/// its key is kept). Thousands of rows share three allocations.
class RowChanges {
public:
    enum class Kind : std::uint8_t { put, erase, erase_until };
    using ValueView = std::variant<std::int64_t, std::string_view>;
    class Change;

    /// Reserves memory for `rows` rows of average size.
    void reserve(std::size_t rows);
    /// `table` is an index into the state machine's tables(). Values are integers and texts, in the order of
    /// the columns.
    template <typename... Values>
    void put(std::uint8_t table, const Values&... values) {
        begin(Kind::put, table);
        (add(values), ...);
    }
    void put(std::uint8_t table, const Row& row);
    /// `bytes`: of the row, for weight().
    void erase(std::uint8_t table, const Value& key, std::size_t bytes = 0) {
        weigh(bytes);
        begin(Kind::erase, table);
        add_copy(key);
    }
    /// Erases all rows with keys up to `last`.
    void erase_until(std::uint8_t table, std::int64_t last) {
        begin(Kind::erase_until, table);
        add(last);
    }

    /// Puts a row value by value: add() follows for each.
    void begin(std::uint8_t table, std::size_t /*values*/) { begin(Kind::put, table); }
    void add(std::int64_t value);
    void add(std::string_view value);

    void append(const RowChanges& more);
    void clear(); ///< keeps the allocated memory

    /// By table and key: SQLite writes neighbouring rows fastest. Changes of one row keep their order.
    void sort();

    std::size_t size() const { return entries_.size(); }
    /// As size(), but a large row counts as the many ordinary rows that have its bytes. So a limit on rows
    /// also limits memory and the time of a write.
    std::size_t weight() const { return size() + large_bytes_ / ordinary_row_bytes; }
    bool empty() const { return entries_.empty(); }
    Change operator[](std::size_t at) const;

private:
    static constexpr std::size_t ordinary_row_bytes = 128;
    static constexpr std::size_t large_bytes_min = 1'024;

    struct Cell {
        std::int64_t number = 0; ///< for a text: its offset in texts_
        std::uint32_t text_bytes = 0;
        bool is_text = false;
    };
    struct Entry {
        std::int64_t number_key = 0; ///< 0 when the key is a text
        std::uint32_t first = 0;     ///< index into cells_
        std::uint16_t cells = 0;
        std::uint8_t table = 0;
        Kind kind = Kind::put;
    };

    void begin(Kind kind, std::uint8_t table);
    void weigh(std::size_t bytes) { large_bytes_ += bytes >= large_bytes_min ? bytes : 0; }
    void add_copy(const Value& value);
    ValueView view(const Cell& cell) const;
    bool less(const Entry& a, const Entry& b) const;

    std::vector<Entry> entries_;
    std::vector<Cell> cells_;
    std::string texts_;
    std::size_t large_bytes_ = 0;
};

/// View of one change. Valid until its RowChanges is modified or destroyed.
class RowChanges::Change {
public:
    Kind kind() const { return entry_.kind; }
    std::uint8_t table() const { return entry_.table; }
    std::size_t size() const { return entry_.cells; }
    ValueView operator[](std::size_t column) const { return of_.view(of_.cells_[entry_.first + column]); }

    Value key() const;
    Row row() const;

private:
    friend class RowChanges;
    Change(const RowChanges& of, const Entry& entry) : of_(of), entry_(entry) {}

    const RowChanges& of_;
    const Entry& entry_;
};

inline RowChanges::Change RowChanges::operator[](std::size_t at) const {
    return {*this, entries_[at]};
}

/// Asks for at most `limit` rows of an archived table with keys above `after`, by key.
struct Selection {
    std::uint8_t table = 0;
    std::int64_t after = 0;
    std::size_t limit = 0;
    /// Unless 0: only rows whose indexed column has `value`, which is not 0.
    std::size_t column = 0;
    std::int64_t value = 0;
    /// Unless empty: only rows with these keys, which are sorted.
    std::vector<std::int64_t> keys = {};
    /// Unless empty: the column must have one of these sorted values, and `value` is ignored.
    std::vector<std::int64_t> values = {};

    /// `row` is a Row or a RowChanges::Change.
    bool matches(const auto& row) const {
        const auto key = std::get<std::int64_t>(row[0]);
        return key > after && (keys.empty() || std::binary_search(keys.begin(), keys.end(), key)) &&
               (column == 0 || (column < row.size() && has_value(std::get<std::int64_t>(row[column]))));
    }
    bool has_value(std::int64_t one) const {
        return values.empty() ? one == value : std::binary_search(values.begin(), values.end(), one);
    }

    /// Makes the result from matching rows of several sources, which may overlap.
    void sort_and_cut(std::vector<Row>& rows) const;
};

/// A command in the log cannot be decoded. Skipping it would make this replica differ from those that can.
class UnknownCommand : public std::runtime_error {
public:
    explicit UnknownCommand(std::string_view command);
};

/// A deterministic machine: every replica applies the same commands in the same order and reaches the same
/// state. Implementations use no clock, no randomness and no I/O, and depend neither on addresses nor on the
/// order of a hash table. The proposer puts such values (a time, an id) into the command.
///
/// Thread: the event loop. The caller persists the state with take_changes() and load().
class StateMachine {
public:
    virtual ~StateMachine() = default;

    /// The feature level that a group needs for an encoded command; nothing when it cannot be decoded. The
    /// leader refuses such commands, so they never reach a log.
    virtual std::optional<std::uint64_t> feature_level_of(std::string_view /*command*/) const { return 1; }

    /// Applies one encoded command and returns the encoded outcome. Throws UnknownCommand and changes nothing
    /// when it cannot be decoded; the replica stops then.
    virtual std::string apply(std::string_view command) = 0;

    /// Like apply(), for callers that do not need the outcome.
    virtual void apply_without_result(std::string_view command) { (void)apply(command); }

    /// Rows changed since the last call, with their current contents.
    virtual RowChanges take_changes() = 0;
    /// A lower bound for the weight() of take_changes(). Untaken changes stay in memory.
    virtual std::size_t changed_rows() const = 0;
    /// The store now has the changes that take_changes() returned last: archived rows can be read from it.
    virtual void changes_stored() {}

    /// Empties the machine; load() fills it again. Returns the old contents: freeing a gigabyte takes more
    /// than a second, and any thread may do it.
    virtual std::shared_ptr<void> clear() = 0;
    /// Adds one stored row of tables()[table], which is not archived. Throws std::runtime_error when the row
    /// is invalid.
    virtual void load(std::uint8_t table, const Row& row) = 0;

    virtual std::span<const Table> tables() const = 0;

    /// Sum of row_hash() over all rows that are in_digest. Independent of their order; every command updates
    /// it.
    virtual std::uint64_t digest() const = 0;
};

/// Hash of one row, as digest() sums it.
std::uint64_t row_hash(std::uint8_t table, const Row& row);
std::uint64_t row_hash(const RowChanges::Change& row);

/// Computes row_hash() from the values of a row without building a Row. Reuses its buffer.
class RowHasher {
public:
    /// add() follows for each value, then end().
    void begin(std::uint8_t table, std::size_t values);
    void add(std::int64_t value);
    void add(std::string_view value);
    std::uint64_t end() const;

    template <typename... Values>
    std::uint64_t operator()(std::uint8_t table, const Values&... values) {
        begin(table, sizeof...(values));
        (add(values), ...);
        return end();
    }

private:
    char* reserve(std::size_t bytes);
    void set_end(const char* end);

    std::string buffer_; ///< longer than its used part
    std::size_t used_ = 0;
};

} // namespace bookstore::base
