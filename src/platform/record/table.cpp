#include <bookstore/platform/record/table.hpp>

#include <algorithm>
#include <stdexcept>

namespace bookstore::record {

// ---- Rows ----

RowReader::RowReader(const base::Table& table, const base::Row& row) : table_(table), row_(row) {
    const auto original = std::ranges::count(table.columns, 0u, &base::Column::since);
    if (std::cmp_less(row.size(), original) || row.size() > table.columns.size())
        throw std::runtime_error("table " + std::string(table.name) + ": a row has " +
                                 std::to_string(row.size()) + " columns instead of " +
                                 std::to_string(table.columns.size()));
}

std::int64_t RowReader::integer() {
    const auto* value = std::get_if<std::int64_t>(&row_[next_++]);
    if (value == nullptr) reject("is not an integer");
    return *value;
}

std::int64_t RowReader::integer(std::int64_t min, std::int64_t max) {
    const std::int64_t value = integer();
    if (value < min || value > max) reject("is out of range");
    return value;
}

std::uint64_t RowReader::number() {
    return static_cast<std::uint64_t>(integer(1, std::numeric_limits<std::int64_t>::max()));
}

const std::string& RowReader::text() {
    const auto* value = std::get_if<std::string>(&row_[next_++]);
    if (value == nullptr) reject("is not a text");
    return *value;
}

void RowReader::reject(const char* reason) const {
    reject_row(std::string(table_.columns[next_ == 0 ? 0 : next_ - 1].name) + ' ' + reason);
}

void RowReader::reject_row(const std::string& problem) const {
    const auto* number = std::get_if<std::int64_t>(&row_.front());
    const std::string key =
        number != nullptr ? std::to_string(*number) : '"' + std::get<std::string>(row_.front()) + '"';
    throw std::runtime_error("table " + std::string(table_.name) + ", row " + key + ": " + problem);
}

// ---- Tables ----

AnyTable::AnyTable(Tables& tables, TableName name, std::span<const base::Column> columns)
    : index_(name.index), layout_{.name = name.name, .columns = columns, .since = name.since} {
    if (tables.size() <= index_) tables.resize(index_ + 1u);
    INVARIANT(std::exchange(tables[index_], this) == nullptr);
}

AnyArchive::AnyArchive(Tables& tables, TableName name, std::span<const base::Column> columns,
                       std::uint64_t* digest)
    : AnyTable(tables, name, columns), digest_(digest) {
    layout_.archived = true;
    layout_.in_digest = digest != nullptr;
}

void AnyArchive::erase(std::int64_t key, std::size_t bytes) {
    changed_.rows.erase(index_, key, bytes);
    changed_.note(key);
}

void AnyArchive::erase_until(std::int64_t last) {
    changed_.rows.erase_until(index_, last);
    changed_.note(last);
}

void AnyArchive::take_changes(base::RowChanges& into) {
    into.append(changed_.rows);
    in_store_.clear();
    std::swap(in_store_, changed_);
}

/// A busy table keeps its buffers, because the kernel clears each page of a new one. A quiet one frees them.
void AnyArchive::changes_stored() {
    if (!changed_.rows.empty()) return in_store_.clear();
    for (Changes* changes : {&in_store_, &changed_})
        std::exchange(*changes, {}); // an assignment would keep the memory of a string
}

std::vector<base::Row> AnyArchive::not_stored(const base::Selection& selection) const {
    std::vector<base::Row> found;
    for (const Changes* changes : {&in_store_, &changed_}) {
        const base::RowChanges& rows = changes->rows;
        const auto is_before = [&](std::size_t at) {
            return std::get<std::int64_t>(rows[at][0]) <= selection.after;
        };
        const auto places = std::views::iota(std::size_t{0}, rows.size());
        const auto first = changes->sorted ? std::ranges::partition_point(places, is_before) : places.begin();
        std::size_t count = 0;
        for (const std::size_t at : std::ranges::subrange(first, places.end())) {
            if (changes->sorted && count == selection.limit) break;
            if (rows[at].kind() != base::RowChanges::Kind::put || !selection.matches(rows[at])) continue;
            if (count == 0 || found.back().front() != rows[at].key()) ++count; // an emptied row comes twice
            found.push_back(rows[at].row());
        }
    }
    selection.sort_and_cut(found);
    return found;
}

// ---- Machine ----

std::vector<base::Table> layouts_of(const Tables& tables) {
    std::vector<base::Table> layouts;
    for (const AnyTable* table : tables) {
        INVARIANT(table != nullptr);
        layouts.push_back(table->layout());
    }
    return layouts;
}

namespace {

template <typename T>
T sum_of(const Tables& tables, T (AnyTable::*value)() const) {
    T sum = 0;
    for (const AnyTable* table : tables)
        sum += (table->*value)();
    return sum;
}

} // namespace

base::RowChanges Machine::take_changes() {
    base::RowChanges changes;
    changes.reserve(changed_rows());
    for (AnyTable* table : contents())
        table->take_changes(changes);
    return changes;
}

std::size_t Machine::changed_rows() const {
    return sum_of(contents(), &AnyTable::changed_rows);
}

void Machine::changes_stored() {
    for (AnyTable* table : contents())
        table->changes_stored();
}

void Machine::load(std::uint8_t table, const base::Row& row) {
    if (table >= contents().size()) throw std::runtime_error("there is no table " + std::to_string(table));
    RowReader in(contents()[table]->layout(), row);
    contents()[table]->load(in);
}

std::uint64_t Machine::digest() const {
    return sum_of(contents(), &AnyTable::digest);
}

std::uint64_t Machine::recompute_digest() const {
    return sum_of(contents(), &AnyTable::recompute_digest);
}

std::vector<base::Row> Machine::not_stored(const base::Selection& selection) const {
    return contents().at(selection.table)->not_stored(selection);
}

} // namespace bookstore::record
