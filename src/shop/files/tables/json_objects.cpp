// Reads JSON with Boost.JSON's streaming parser. Each object is a table of one row.
#include "shop/files/tables/json_objects.hpp"

#include <array>
#include <charconv>
#include <unordered_map>

#include <boost/json/basic_parser_impl.hpp>

#include "shop/files/tables/table.hpp"

namespace bookstore::shop::files {
namespace {

struct JsonObject {
    std::vector<Cell> names;
    TextRecord row;
    std::size_t bytes = 0;
    bool is_frame = false; ///< the object wraps a list of books, and is not a book
};

/// The parser's handler. It collects top-level objects, and those in lists or in a member such as "books".
class JsonObjects {
public:
    using Text = boost::json::string_view;
    using Error = boost::system::error_code;
    static constexpr std::size_t max_object_size = SIZE_MAX, max_array_size = SIZE_MAX;
    // The parser needs no size limits, because next() limits the bytes of an object.
    static constexpr std::size_t max_key_size = SIZE_MAX, max_string_size = SIZE_MAX;

    std::deque<JsonObject> complete;
    std::uint64_t line = 0; ///< the line that is being parsed
    std::size_t depth = 0;

    static bool on_document_begin(Error&) { return true; }
    static bool on_document_end(Error&) { return true; }
    static bool on_comment_part(Text, Error&) { return true; }
    static bool on_comment(Text, Error&) { return true; }
    bool on_object_begin(Error&) { return begin(true); }
    bool on_array_begin(Error&) { return begin(false); }
    bool on_object_end(std::size_t, Error&) { return end(); }
    bool on_array_end(std::size_t, Error&) { return end(); }
    bool on_key_part(Text part, std::size_t, Error&) { return keep(part); }
    bool on_string_part(Text part, std::size_t, Error&) { return keep(part); }
    bool on_number_part(Text part, Error&) { return keep(part); }
    bool on_string(Text rest, std::size_t, Error&) { return add({whole(rest)}); }
    bool on_int64(std::int64_t, Text rest, Error&) { return add({whole(rest), Cell::Kind::number}); }
    bool on_uint64(std::uint64_t, Text rest, Error&) { return add({whole(rest), Cell::Kind::number}); }
    bool on_bool(bool value, Error&) { return add({value ? "true" : "false", Cell::Kind::truth}); }
    bool on_null(Error&) { return add({}); }
    bool on_key(Text rest, std::size_t, Error&) {
        key_ = whole(rest);
        return true;
    }
    bool on_double(double value, Text rest, Error&) {
        std::array<char, 400> digits{}; // the largest double has 309
        char* last = std::to_chars(digits.begin(), digits.end(), value, std::chars_format::fixed).ptr;
        return add({.text = {digits.data(), last}, .kind = Cell::Kind::number, .display = whole(rest)});
    }

private:
    bool keep(Text part) {
        text_.append(part.data(), part.size());
        return true;
    }
    std::string whole(Text rest) { return std::exchange(text_, {}).append(rest.data(), rest.size()); }

    bool begin(bool is_object) {
        const auto names_book = [](const Cell& name) {
            return is_among(key_of(name.text), "id title name isbn price");
        };
        if (!is_object && members_depth_ == 1 && depth == 1 && !open_.is_frame &&
            (is_among(key_of(key_), "books giftcards") ||
             (is_among(key_of(key_), "items products data results records rows") &&
              std::ranges::none_of(open_.names, names_book)))) {
            frame_ = std::exchange(open_, {});
            frame_.is_frame = true;
            members_depth_ = 0;
        } else if (members_depth_ > 0) {
            add({is_object ? "{...}" : "", is_object ? Cell::Kind::nested : Cell::Kind::list});
        } else if (is_object) {
            members_depth_ = depth + 1;
            open_.row.line = line;
        }
        ++depth;
        return true;
    }

    bool end() {
        if (depth == members_depth_) {
            complete.push_back(std::exchange(open_, {}));
            members_depth_ = 0;
        } else if (depth == 2 && frame_.is_frame) {
            open_ = std::exchange(frame_, {});
            members_depth_ = 1;
        }
        --depth;
        return true;
    }

    bool add(Cell cell) {
        TextRecord& row = members_depth_ == 0 ? complete.emplace_back().row : open_.row;
        if (members_depth_ == 0)
            std::tie(row.line, row.problem) = std::pair(line, "is not a JSON object");
        else if (open_.bytes += cell.text.size() + 1; open_.bytes > record_bytes_max)
            row.problem = "is longer than " + std::to_string(record_bytes_max) + " bytes";
        else if (depth == members_depth_ && row.cells.size() == columns_max)
            row.problem = "has more than " + std::to_string(columns_max) + " members";
        else if (depth == members_depth_) {
            open_.names.push_back({key_});
            row.cells.push_back(std::move(cell));
        } else if (Cell& outer = row.cells.back(); outer.kind == Cell::Kind::list)
            outer = cell.kind == Cell::Kind::text ? Cell{std::move(outer.text) + cell.text + '\n', outer.kind}
                                                  : Cell{"[...]", Cell::Kind::nested};
        return true;
    }

    JsonObject open_, frame_;
    std::size_t members_depth_ = 0; ///< the depth of the members of `open_`; 0 outside an object
    std::string key_, text_;
};

/// Comments stay forbidden: Boost 1.81 reports a wrong length when a piece of input ends within one.
boost::json::parse_options as_people_write_it() {
    boost::json::parse_options options;
    options.allow_trailing_commas = true;
    return options;
}

class ObjectReader {
public:
    ObjectReader(TextReader& text, const CatalogFileOptions& options, Notes& notes)
        : text_(text), options_(options), notes_(notes) {
        notes_.add("format", "The file is JSON.", "JSON");
    }

    std::optional<JsonObject> next_object() {
        auto& complete = parser_.handler().complete;
        for (std::size_t bytes = 0; complete.empty() || complete.front().is_frame;) {
            if (!complete.empty()) {
                check_frame(complete.front());
                complete.pop_front();
            } else if (text_.peek() == TextReader::end) {
                if (parser_.handler().depth == 0) return std::nullopt;
                refuse("the JSON ends too early; the file is not complete");
            } else if (bytes += parse_line(); bytes > skipped_bytes_max) {
                refuse("the object does not end within " + std::to_string(skipped_bytes_max >> 20) + " MiB");
            }
        }
        JsonObject object = std::move(complete.front());
        complete.pop_front();
        return object;
    }

    std::optional<RawBook> next() {
        auto found = next_object();
        if (!found) return std::nullopt;
        JsonObject& object = *found;
        RawBook book;
        book.line = object.row.line = notes_.own_line(object.row.line);
        if (object.row.problem.empty()) take_members(object, book);
        if (!object.row.problem.empty()) book.refuse("unreadable-row", "", object.row.problem);
        return book;
    }

private:
    [[noreturn]] void refuse(const std::string& problem) const {
        throw CatalogFileError("line " + std::to_string(text_.line()) + ": " + problem);
    }

    /// Parses to the end of the line, of a top-level value, or of the buffer. Returns the bytes to count
    /// against the size limit.
    std::size_t parse_line() {
        const std::string_view ahead = text_.ahead(), rest = ahead.substr(0, ahead.find_first_of("\r\n"));
        parser_.handler().line = text_.line();
        boost::system::error_code failure;
        const std::size_t used = parser_.write_some(true, rest.empty() ? "\n" : rest.data(),
                                                    std::max<std::size_t>(rest.size(), 1), failure);
        if (failure == boost::json::error::too_deep)
            refuse("the JSON is nested deeper than " + std::to_string(as_people_write_it().max_depth) +
                   " levels");
        if (failure)
            refuse("is not JSON: " +
                   (rest.substr(used).starts_with('/') ? "delete the comment" : failure.message()));
        if (parser_.done()) parser_.reset();
        if (rest.empty())
            text_.get();
        else
            text_.skip(used);
        // A line end counts as several bytes, because it takes a whole call to the parser.
        return rest.empty() ? EmptyRows::row_bytes_min / 4 : used;
    }

    void check_frame(const JsonObject& frame) {
        for (std::size_t i = 0; i < frame.names.size(); ++i) {
            const std::string &name = frame.names[i].text, &value = frame.row.cells[i].text;
            if (value == "[...]")
                notes_.add("one-list", "Only the first list is read, and not " + shown(name) + ".", name);
            if (usual_field(name) == "currency" && !options_.currency.empty() &&
                !lists_quantities(options_.purpose) && is_currency_mark(value) &&
                !marks_currency(value, options_.currency))
                throw CatalogFileError("has prices in " + shown(value) + ", but the shop's currency is " +
                                       options_.currency);
        }
    }

    /// Sets the object's problem if it is no book.
    void take_members(JsonObject& object, RawBook& book) {
        TextRecord& row = object.row;
        row.is_object = true;
        std::vector<Cell> names, cells = std::exchange(row.cells, {});
        std::set<std::string_view> seen;
        for (std::size_t i = 0; i < cells.size(); ++i) {
            if (!seen.insert(object.names[i].text).second) row.problem = "has two members with the same name";
            // An empty "supplied" must not leave the quantity to another member.
            if (cells[i].text.empty() && !lists_quantities(options_.purpose)) continue;
            names.push_back(object.names[i]);
            row.cells.push_back(std::move(cells[i]));
        }
        if (!row.problem.empty()) return;
        Columns& columns = columns_of(names, row);
        compare_rivals(columns, row, options_, notes_);
        if (!columns.duplicate.empty()) row.problem = "two members are named " + shown(columns.duplicate);
        book = columns.empty_book(row);
        for (const Column& column : columns.taken)
            take_member(column, row.cells[column.index], book);
        columns.settle_purchase(row, options_, book);
        if (book.currency.empty()) book.currency = book.text("currency");
        // The shop's own JSON has `purchase_price` in the smallest unit. Without `cost` or `price`, the unit
        // of a whole number is unknown, so leave the number out.
        if (const Column* paid = columns.find("purchase_price");
            paid != nullptr && paid->name == "purchase_price" && options_.decimals > 0 && !book.has("cost") &&
            !book.has("price") && all_digits(book.text("purchase_price"))) {
            notes_.count("purchase-unit", book.line,
                         "purchase_price may be in the smallest unit, and is left out; write it like 12.00",
                         book.text("purchase_price"));
            book.cells.erase("purchase_price");
        }
    }

    void take_member(const Column& column, Cell cell, RawBook& book) {
        const Field field = column.field;
        const bool is_nested = cell.kind == Cell::Kind::list || cell.kind == Cell::Kind::nested;
        if (cell.kind == Cell::Kind::truth &&
            cell.text == "false" && // some programs write false for an empty text
            !is_among(field, "listed status available archived stock price cost"))
            return;
        if (field == "authors" && cell.kind == Cell::Kind::list) {
            for (const std::string_view name : split(cell.text, "\n"))
                book.add_author(name);
        } else if (is_nested && is_among(folded(column.name), "id title topic cost price stock isbn")) {
            book.refuse("invalid", field, folded(column.name) + " must be a text or a number");
        } else if (is_nested) {
            notes_.count("member-left-out", book.line, "a member that is a list or an object is left out",
                         column.name);
        } else if (field == "authors") {
            add_authors(book, cell.text, column.is_plural(), notes_);
        } else { // keep an amount as it was written: 15.00 looks like a price, and 15.0 does not
            if (is_among(field, "cost purchase_price") && !cell.display.empty() &&
                !has_any_part(cell.display, "e E"))
                cell.text = cell.display;
            if (field == "price") book.currency = column.currency;
            if (is_purchase_field(field)) cell.currency = column.currency;
            book.put(field, cell);
        }
    }

    Columns& columns_of(const std::vector<Cell>& names, const TextRecord& row) {
        constexpr std::size_t known_bytes_max = 256u << 10;
        std::string key;
        for (const Cell& name : names)
            (key += std::to_string(name.text.size()) + ':') += name.text;
        const bool is_known = known_.contains(key);
        if (++objects_read_ > sample_rows_max && is_known) return known_.at(key);
        if (known_bytes_ += key.size(); known_bytes_ > known_bytes_max) {
            known_.clear();
            known_bytes_ = key.size();
        }
        Columns& columns = known_[key] = Columns(names, options_, {&row});
        describe_columns(columns, {&row}, notes_);
        if (!is_known) ask_about_guesses(columns, {&row}, false, options_, notes_);
        note_columns(columns, notes_);
        // A purchase price or an ordered quantity must not stand in where an object lacks the better member.
        for (const FileColumn& column : notes_.columns)
            if (column.field == (lists_quantities(options_.purpose) ? "stock" : "cost") &&
                std::ranges::count(notes_.ignored_columns(), column.name) > 0)
                throw CatalogFileError("some objects have only " + shown(column.name) +
                                           ", and others a better member; choose one with --columns=" +
                                           (column.field == "cost" ? "price" : "stock") + "=NAME",
                                       "ambiguous-columns");
        return columns;
    }

    TextReader& text_;
    const CatalogFileOptions& options_;
    Notes& notes_;
    boost::json::basic_parser<JsonObjects> parser_{as_people_write_it()};
    std::unordered_map<std::string, Columns> known_; ///< by the names of an object's members
    std::size_t known_bytes_ = 0, objects_read_ = 0;
};

} // namespace

void for_each_object(TextReader& text, const CatalogFileOptions& options, const ObjectHandler& take) {
    Notes notes;
    ObjectReader reader(text, options, notes);
    while (const auto object = reader.next_object())
        take(object->names, object->row);
}

RawBooks read_json(TextReader& text, const CatalogFileOptions& options, Notes& notes) {
    return [reader = std::make_shared<ObjectReader>(text, options, notes)] { return reader->next(); };
}

} // namespace bookstore::shop::files
