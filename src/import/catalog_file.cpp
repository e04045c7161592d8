#include <bookstore/import/catalog_file.hpp>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <system_error>
#include <unordered_map>

#include <boost/icl/interval_set.hpp>
#include <boost/json/parse.hpp>
#include <unicode/unistr.h>

#include <bookstore/base/money.hpp>
#include <bookstore/base/text.hpp>

#include "import/text_records.hpp"

namespace bookstore::shop {
namespace {

/// Visits the fields of a book that a cell can give.
constexpr void for_each_column(auto visit) {
    record::for_each_field<Book>([&]<typename F>(F field) {
        if constexpr (!F::rules.read_only && !F::rules.hidden && !record::is_list<typename F::Type>)
            visit(field);
    });
}

/// The name of such a field, or "price". Empty for a column that is ignored.
using Field = std::string_view;
constexpr Field id = "id", cost = "cost", price = "price", no_field;

constexpr const char* not_utf8 =
    " is not UTF-8; save the file as UTF-8, or convert it from its encoding, e.g. with "
    "`iconv -f WINDOWS-1252 -t UTF-8`. `bookstorectl import` takes "
    "--encoding=windows-1252";

Field field_named(std::string_view name) {
    Field found = name == price ? price : no_field;
    for_each_column([&]<typename F>(F) { found = F::name == name ? F::name : found; });
    return found;
}

/// A column name for comparison: case-folded, without surrounding blanks.
std::string folded(std::string_view name) {
    std::string text;
    icu::UnicodeString::fromUTF8(base::normalise(name).value_or(std::string(name)))
        .foldCase()
        .toUTF8String(text);
    return text;
}

/// Removes ="...", which spreadsheets write around text such as ="0012".
std::string_view without_formula(std::string_view text) {
    if (text.size() > 3 && text.starts_with("=\"") && text.ends_with('"'))
        return text.substr(2, text.size() - 3);
    return text;
}

/// Whether a whole number is written like a price. Only 1500.0 is not: pandas writes integers that way.
bool looks_like_price(std::string_view whole_number) {
    const std::size_t point = whole_number.find_first_of(".,");
    return point != std::string_view::npos && whole_number.substr(point) != ".0";
}

/// "an amount such as 12.50 or 12,50"
std::string allowed_price(int decimals) {
    if (decimals == 0) return "a whole amount such as 1250";
    const std::string fraction = "5" + std::string(static_cast<std::size_t>(decimals - 1), '0');
    return "an amount such as 12." + fraction + " or 12," + fraction;
}

/// The number of a member as the JSON text has it, if it has a fraction and no exponent. The parsed value
/// does not tell 15.00 from 15.0.
std::optional<std::string> written_fraction(std::string_view json, const std::string& member) {
    const std::string name = '"' + member + '"';
    const auto skip_blanks = [&] {
        json.remove_prefix(std::min(json.find_first_not_of(" \t\r\n"), json.size()));
    };
    do { // a value may have the same text
        const std::size_t at = json.find(name);
        if (at == std::string_view::npos) return std::nullopt;
        json.remove_prefix(at + name.size());
        skip_blanks();
    } while (!json.starts_with(':'));
    json.remove_prefix(1);
    skip_blanks();
    const std::string_view number = json.substr(0, json.find_first_not_of("0123456789.eE+-"));
    if (number.find('.') == std::string_view::npos || number.find_first_of("eE") != std::string_view::npos)
        return std::nullopt;
    return std::string(number);
}

/// Converts a JSON value to the text of a cell. Nothing for arrays and objects.
std::optional<std::string> cell_of(const boost::json::value& value) {
    if (const auto* text = value.if_string()) return std::string(*text);
    if (value.is_null()) return "";
    if (value.is_bool()) return value.get_bool() ? "true" : "false";
    if (value.is_int64()) return std::to_string(value.get_int64());
    if (value.is_uint64()) return std::to_string(value.get_uint64());
    if (!value.is_double()) return std::nullopt;
    std::array<char, 400> digits{}; // the largest double has 309
    const auto [end, failure] =
        std::to_chars(digits.begin(), digits.end(), value.get_double(), std::chars_format::fixed);
    return std::string(digits.begin(), end);
}

} // namespace

std::string allowed_columns() {
    std::string names;
    for_each_column([&]<typename F>(F) { (names += ", ") += F::name == cost ? "cost or price" : F::name; });
    return names.insert(names.rfind(',') + 1, " and").substr(2);
}

ByteSource open_file(const std::filesystem::path& file) {
    struct Descriptor {
        int number;
        ~Descriptor() { ::close(number); }
    };
    const auto reason = [] { return std::generic_category().message(errno); };
    const int number = ::open(file.c_str(), O_RDONLY | O_CLOEXEC);
    if (number < 0) throw CatalogFileError("cannot be opened: " + reason());
    const auto descriptor = std::make_shared<Descriptor>(number);
    struct stat about{};
    if (::fstat(number, &about) == 0 && S_ISDIR(about.st_mode))
        throw CatalogFileError("is a folder; name a file in it");
    return [descriptor, reason](char* buffer, std::size_t size) {
        ssize_t bytes = 0;
        do
            bytes = ::read(descriptor->number, buffer, size);
        while (bytes < 0 && errno == EINTR);
        if (bytes < 0) throw CatalogFileError("cannot be read: " + reason());
        return static_cast<std::size_t>(bytes);
    };
}

std::string to_string(const RowProblem& problem) {
    return "line " + std::to_string(problem.line) + ": " + problem.reason;
}

class CatalogFile::Reader {
public:
    Reader(ByteSource source, CatalogFileOptions options);

    std::optional<BookRow> next();
    std::uint64_t bytes_read() const { return text_.bytes_read(); }
    const std::vector<std::string>& ignored_columns() const { return ignored_; }

private:
    void check_options();
    void read_header();
    Field field_of(const std::string& column);
    void take_cells(const TextRecord& record, BookRow& row);
    void take_members(const TextRecord& record, BookRow& row);
    void fill_gaps();
    void fill_book(BookRow& row);
    std::string text_in(BookRow& row, Field field);
    std::int64_t number_in(BookRow& row, Field field);
    void give_id(BookRow& row);

    CatalogFileOptions options_;
    TextReader text_;
    std::optional<CsvReader> csv_; ///< one of csv_ and json_ is set
    std::optional<JsonReader> json_;
    std::vector<Field> columns_;                   ///< for CSV, in the file's order
    std::unordered_map<std::string, Field> known_; ///< column names seen so far
    std::vector<std::string> ignored_;
    std::map<Field, std::string> cells_; ///< of the current row
    Field money_ = price;                ///< the file's column: cost or price
    boost::icl::interval_set<std::uint64_t> ids_;
    std::uint64_t highest_id_ = 0, rows_ = 0;
};

CatalogFile::Reader::Reader(ByteSource source, CatalogFileOptions options)
    : options_(std::move(options)), text_(std::move(source), options_.encoding) {
    check_options();
    if (options_.first_id) highest_id_ = *options_.first_id - 1;
    const std::string_view beginning = text_.ahead();
    const std::size_t first = beginning.find_first_not_of(" \t\r\n");
    if (first != std::string_view::npos && (beginning[first] == '{' || beginning[first] == '['))
        json_.emplace(text_);
    else
        read_header();
}

void CatalogFile::Reader::check_options() {
    for (const auto* given : {&options_.columns, &options_.defaults})
        for (const auto& [field, value] : *given)
            if (field_named(field) == no_field)
                throw std::invalid_argument("'" + field + "' is no field of a book; allowed are " +
                                            allowed_columns());
    if (options_.defaults.contains("id") || options_.defaults.contains("title"))
        throw std::invalid_argument(
            "each book has an id and a title of its own; there is no default for them");
}

/// The field of a column. CatalogFileOptions::columns takes precedence over the column's own name. If it
/// names cost or price, both own names are ignored: a till's "Cost" can be what the shop paid.
Field CatalogFile::Reader::field_of(const std::string& column) {
    if (const auto known = known_.find(column); known != known_.end()) return known->second;
    const std::string name = folded(column);
    const auto is_given = [&](Field field) { return options_.columns.contains(std::string(field)); };
    Field field = field_named(name);
    const bool money = field == cost || field == price;
    if (is_given(name) || (money && (is_given(cost) || is_given(price)))) field = no_field;
    for (const auto& [given, theirs] : options_.columns)
        if (folded(theirs) == name) field = field_named(given);
    const bool is_version = name == "version"; // in responses of this shop
    if (field == no_field && !name.empty() && !is_version && ignored_.size() < ignored_columns_max)
        ignored_.push_back(column);
    constexpr std::size_t names_max = 10'000;
    if (field == cost || field == price) money_ = field;
    if (known_.size() < names_max) known_.emplace(column, field);
    return field;
}

void CatalogFile::Reader::read_header() {
    const auto header = csv_.emplace(text_).next();
    if (!header) return;
    const std::string where = "line " + std::to_string(header->line) + ": ";
    if (!header->problem.empty()) throw CatalogFileError(where + header->problem);
    std::string names;
    for (const std::string& name : header->cells) {
        if (!base::normalise(name)) throw CatalogFileError(where + "the name of a column" + not_utf8);
        columns_.push_back(field_of(name));
        const Field field = columns_.back();
        if (field != no_field && std::ranges::count(columns_, field) > 1)
            throw CatalogFileError(where + "two columns are named '" + name + "'");
        names += (names.empty() ? "'" : ", '") + name + "'";
    }
    // Spreadsheets leave unnamed columns at the end.
    while (!columns_.empty() && *base::normalise(header->cells[columns_.size() - 1]) == "")
        columns_.pop_back();

    const auto is_column = [&](Field field) { return std::ranges::find(columns_, field) != columns_.end(); };
    const auto there = [&](Field field) {
        return is_column(field) || options_.defaults.contains(std::string(field));
    };
    if (is_column(cost) && is_column(price))
        throw CatalogFileError(where + "there are columns for cost and for price; one of them is needed");
    std::string missing;
    const auto need = [&](Field field, bool is_there) {
        const auto theirs = options_.columns.find(std::string(field));
        if (theirs != options_.columns.end()) is_there = is_column(field);
        if (is_there) return;
        missing += missing.empty() ? "" : ", ";
        missing += theirs == options_.columns.end() ? field : std::string_view(theirs->second);
    };
    for_each_column([&]<typename F>(F) {
        if (F::name == cost)
            need(options_.columns.contains("cost") ? cost : price, there(cost) || there(price));
        else
            need(F::name,
                 there(F::name) || (F::name == id ? options_.first_id.has_value() : F::rules.optional));
    });
    if (!missing.empty())
        throw CatalogFileError(where + "no column is named " + missing + "; it names " +
                               names.substr(0, 1'000) +
                               ". `bookstorectl import --columns=title=NAME,...` takes other names");
}

std::optional<BookRow> CatalogFile::Reader::next() {
    const auto record = csv_ ? csv_->next() : json_->next();
    if (!record) return std::nullopt;
    BookRow row;
    row.number = ++rows_;
    row.line = record->line;
    for (auto& [field, cell] : cells_)
        cell.clear();
    if (!record->problem.empty())
        row.problems.push_back({row.line, "", record->problem});
    else if (csv_)
        take_cells(*record, row);
    else
        take_members(*record, row);
    if (row.problems.empty()) fill_book(row);
    give_id(row);
    return row;
}

void CatalogFile::Reader::take_cells(const TextRecord& record, BookRow& row) {
    for (std::size_t i = 0; i < record.cells.size(); ++i) {
        if (i < columns_.size()) {
            if (columns_[i] != no_field) cells_[columns_[i]] = record.cells[i];
        } else if (base::normalise(record.cells[i]) != "") {
            row.problems.push_back({row.line, "",
                                    "there are " + std::to_string(record.cells.size()) + " cells for " +
                                        std::to_string(columns_.size()) +
                                        " columns; a text with a separator in it needs quotes"});
            return;
        }
    }
}

void CatalogFile::Reader::take_members(const TextRecord& record, BookRow& row) {
    boost::json::parse_options lenient;
    lenient.allow_invalid_utf8 = true; // reported later, with the field's name
    boost::system::error_code failure;
    const auto value = boost::json::parse(record.json, failure, {}, lenient);
    if (failure) {
        row.problems.push_back({row.line, "", "is not JSON: " + failure.message()});
        return;
    }
    for (const auto& member : value.get_object()) {
        const std::string name(member.key());
        const Field field = field_of(name);
        if (field == no_field) continue;
        auto cell =
            field == cost && member.value().is_double() ? written_fraction(record.json, name) : std::nullopt;
        if (!cell) cell = cell_of(member.value());
        if (!cell)
            row.problems.push_back({row.line, std::string(field), name + " must be a text or a number"});
        else
            cells_[field] = std::move(*cell);
    }
}

void CatalogFile::Reader::fill_gaps() {
    const auto is_empty = [&](Field field) { return base::normalise(cells_[field]) == ""; };
    const bool no_money = is_empty(cost) && is_empty(price);
    for (const auto& [name, value] : options_.defaults) {
        const Field field = field_named(name);
        const bool is_gap = field == cost || field == price ? no_money : is_empty(field);
        if (is_gap) cells_[field] = value;
    }
}

void CatalogFile::Reader::fill_book(BookRow& row) {
    fill_gaps();
    const auto check = [&](Field field, std::optional<std::string> problem) {
        if (problem && std::ranges::count(row.problems, field, &RowProblem::field) == 0)
            row.problems.push_back({row.line, std::string(field), *problem});
    };
    const Field money = !cells_[price].empty() ? price : !cells_[cost].empty() ? cost : money_;
    for_each_column([&]<typename F>(F) {
        const Field field = F::name == cost ? money : F::name;
        if (field == id || (F::rules.optional && base::normalise(cells_[field]) == "")) return;
        if (field == price && !cells_[cost].empty())
            check(price, "there is a cost and a price; one of them is needed");
        auto& value = F::of(row.book);
        if constexpr (std::is_assignable_v<decltype(value), std::string>)
            value = text_in(row, field);
        else
            value = static_cast<F::Type>(number_in(row, field));
        check(field, record::check(value, field == price ? "price, in the smallest unit," : field, F::rules));
    });
    if (base::normalise(cells_[id]) != "") {
        const std::int64_t given = number_in(row, id);
        check(id, given > 0 ? std::nullopt : std::optional<std::string>("id must be a positive number"));
        row.book.id = ItemId{static_cast<std::uint64_t>(std::max<std::int64_t>(given, 0))};
    }
}

/// Replaces line ends and tabs by spaces: long titles are often broken to fit a column.
std::string CatalogFile::Reader::text_in(BookRow& row, Field field) {
    std::ranges::replace_if(cells_[field], [](char c) { return c == '\n' || c == '\t'; }, ' ');
    auto text = base::normalise(cells_[field]);
    const std::string name(field);
    if (!text) row.problems.push_back({row.line, name, name + not_utf8});
    return text ? std::move(*text) : std::string();
}

std::int64_t CatalogFile::Reader::number_in(BookRow& row, Field field) {
    const std::string name(field);
    const std::string text = base::normalise(cells_[field]).value_or("?");
    const auto refuse = [&](const std::string& reason) {
        row.problems.push_back({row.line, name, name + reason});
        return std::int64_t{0};
    };
    if (text.empty()) return refuse(" is missing");
    const std::string_view written = without_formula(text);
    const auto value = base::parse_amount(written, field == price ? options_.decimals : 0);
    const bool may_be_price = field == cost && options_.decimals > 0;
    if (value && !(may_be_price && looks_like_price(written))) return *value;
    const std::string allowed = " '" + text.substr(0, 40) + "': allowed is ";
    if (field == price)
        return refuse(allowed + allowed_price(options_.decimals) +
                      ", without currency and thousands separator");
    return refuse(allowed + "a whole number, without thousands separator" +
                  (may_be_price
                       ? ", of the smallest currency unit; amounts such as 12.50 need a column named price"
                       : ""));
}

/// Rows with problems also use up an id, so that later books keep theirs when the file is corrected.
void CatalogFile::Reader::give_id(BookRow& row) {
    const auto refuse = [&](std::string reason) {
        row.problems.push_back({row.line, "id", std::move(reason)});
    };
    std::uint64_t given = number(row.book.id);
    if (given == 0) {
        if (!row.problems.empty() && base::normalise(cells_[id]) != "") return;
        if (!options_.first_id) {
            if (row.problems.empty()) refuse("id is missing; --first-id=N numbers books that have none");
            return;
        }
        if (highest_id_ == item_number_max) return refuse("there is no id left for this book");
        given = highest_id_ + 1;
        row.book.id = ItemId{given};
    }
    if (boost::icl::contains(ids_, given))
        return refuse("the id " + std::to_string(given) + " was used before");
    ids_.insert(given);
    highest_id_ = std::max(highest_id_, given);
}

CatalogFile::CatalogFile(ByteSource source, CatalogFileOptions options)
    : reader_(std::make_unique<Reader>(std::move(source), std::move(options))) {}
CatalogFile::~CatalogFile() = default;
CatalogFile::CatalogFile(CatalogFile&&) noexcept = default;

std::optional<BookRow> CatalogFile::next() {
    return reader_->next();
}

std::uint64_t CatalogFile::bytes_read() const {
    return reader_->bytes_read();
}

const std::vector<std::string>& CatalogFile::ignored_columns() const {
    return reader_->ignored_columns();
}

} // namespace bookstore::shop
