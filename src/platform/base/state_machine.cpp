#include <bookstore/platform/base/state_machine.hpp>

#include <limits>

#include <bookstore/platform/base/bytes.hpp>
#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/base/hash.hpp>

namespace bookstore::base {
namespace {

Value copy_of(const RowChanges::ValueView& view) {
    if (const auto* number = std::get_if<std::int64_t>(&view)) return *number;
    return std::string(std::get<std::string_view>(view));
}

// In a hashed row each value carries its type and each text its length, so two different rows never have the
// same bytes.
enum class ValueKind : std::uint8_t { integer, text };

char* put_kind(char* to, ValueKind kind) {
    *to = static_cast<char>(kind);
    return to + 1;
}

} // namespace

void RowChanges::reserve(std::size_t rows) {
    constexpr std::size_t average_cells = 7;
    constexpr std::size_t average_text_bytes = 64;
    entries_.reserve(rows);
    cells_.reserve(rows * average_cells);
    texts_.reserve(rows * average_text_bytes);
}

void RowChanges::put(std::uint8_t table, const Row& row) {
    begin(Kind::put, table);
    for (const Value& value : row)
        add_copy(value);
}

void RowChanges::begin(Kind kind, std::uint8_t table) {
    INVARIANT(cells_.size() <= std::numeric_limits<std::uint32_t>::max());
    entries_.push_back({0, static_cast<std::uint32_t>(cells_.size()), 0, table, kind});
}

void RowChanges::add(std::int64_t value) {
    Entry& entry = entries_.back();
    if (entry.cells++ == 0) entry.number_key = value;
    cells_.push_back({value, 0, false});
}

void RowChanges::add(std::string_view value) {
    ++entries_.back().cells;
    cells_.push_back(
        {static_cast<std::int64_t>(texts_.size()), static_cast<std::uint32_t>(value.size()), true});
    texts_.append(value);
    weigh(value.size());
}

void RowChanges::add_copy(const Value& value) {
    std::visit([this](const auto& held) { add(held); }, value);
}

RowChanges::ValueView RowChanges::view(const Cell& cell) const {
    if (!cell.is_text) return cell.number;
    return std::string_view(texts_).substr(static_cast<std::size_t>(cell.number), cell.text_bytes);
}

bool RowChanges::less(const Entry& a, const Entry& b) const {
    if (a.table != b.table) return a.table < b.table;
    if (a.number_key != b.number_key) return a.number_key < b.number_key;
    return std::pair(view(cells_[a.first]), a.first) < std::pair(view(cells_[b.first]), b.first);
}

void RowChanges::append(const RowChanges& more) {
    INVARIANT(cells_.size() + more.cells_.size() <= std::numeric_limits<std::uint32_t>::max());
    for (const Entry& entry : more.entries_)
        entries_.emplace_back(entry).first += static_cast<std::uint32_t>(cells_.size());
    for (const Cell& cell : more.cells_)
        cells_.emplace_back(cell).number += cell.is_text ? static_cast<std::int64_t>(texts_.size()) : 0;
    texts_ += more.texts_;
    large_bytes_ += more.large_bytes_;
}

void RowChanges::clear() {
    entries_.clear();
    cells_.clear();
    texts_.clear();
    large_bytes_ = 0;
}

/// The rows usually come table by table, and those of the large tables in order.
void RowChanges::sort() {
    const auto by_key = [this](const Entry& a, const Entry& b) { return less(a, b); };
    if (!std::ranges::is_sorted(entries_, {}, &Entry::table)) std::ranges::sort(entries_, by_key);
    for (auto first = entries_.begin(); first != entries_.end();) {
        const auto end = std::ranges::upper_bound(first, entries_.end(), first->table, {}, &Entry::table);
        if (!std::is_sorted(first, end, by_key)) std::sort(first, end, by_key);
        first = end;
    }
}

void Selection::sort_and_cut(std::vector<Row>& rows) const {
    const auto key = [](const Row& row) { return std::get<std::int64_t>(row.front()); };
    std::ranges::sort(rows, {}, key);
    rows.erase(std::ranges::unique(rows, {}, key).begin(), rows.end());
    if (rows.size() > limit) rows.resize(limit);
}

UnknownCommand::UnknownCommand(std::string_view command)
    : std::runtime_error("cannot decode a command of kind " +
                         std::to_string(command.empty() ? 0 : static_cast<unsigned char>(command.front())) +
                         " with " + std::to_string(command.size()) + " bytes") {}

Value RowChanges::Change::key() const {
    return copy_of((*this)[0]);
}

Row RowChanges::Change::row() const {
    Row row;
    row.reserve(size());
    for (std::size_t i = 0; i < size(); ++i)
        row.push_back(copy_of((*this)[i]));
    return row;
}

std::uint64_t row_hash(std::uint8_t table, const Row& row) {
    RowHasher hasher;
    hasher.begin(table, row.size());
    for (const Value& value : row)
        std::visit([&](const auto& held) { hasher.add(held); }, value);
    return hasher.end();
}

std::uint64_t row_hash(const RowChanges::Change& row) {
    thread_local RowHasher hasher; // keeps its buffer
    hasher.begin(row.table(), row.size());
    for (std::size_t i = 0; i < row.size(); ++i)
        std::visit([&](const auto& value) { hasher.add(value); }, row[i]);
    return hasher.end();
}

void RowHasher::begin(std::uint8_t table, std::size_t values) {
    used_ = 0;
    char* to = reserve(1 + varint_bytes_max);
    *to++ = static_cast<char>(table);
    set_end(put_varint(to, values));
}

void RowHasher::add(std::int64_t value) {
    char* to = reserve(1 + varint_bytes_max);
    set_end(put_varint(put_kind(to, ValueKind::integer), zigzag_of(value)));
}

void RowHasher::add(std::string_view value) {
    char* to = reserve(1 + varint_bytes_max + value.size());
    to = put_varint(put_kind(to, ValueKind::text), value.size());
    set_end(std::copy(value.begin(), value.end(), to));
}

std::uint64_t RowHasher::end() const {
    return hash64({buffer_.data(), used_});
}

/// Makes space for `bytes` more and returns its address.
char* RowHasher::reserve(std::size_t bytes) {
    constexpr std::size_t size_min = 256;
    if (buffer_.size() - used_ < bytes) buffer_.resize(std::max(size_min, 2 * (used_ + bytes)));
    return buffer_.data() + used_;
}

void RowHasher::set_end(const char* end) {
    used_ = static_cast<std::size_t>(end - buffer_.data());
}

} // namespace bookstore::base
