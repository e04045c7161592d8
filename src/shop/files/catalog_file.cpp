#include <bookstore/shop/files/catalog_file.hpp>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <deque>
#include <system_error>
#include <utility>

#include <boost/icl/interval_set.hpp>
#include <boost/unordered/unordered_flat_set.hpp>

#include "shop/files/book_csv.hpp"
#include "shop/files/cells.hpp"
#include "shop/files/values/book_values.hpp"

namespace bookstore::shop {
namespace {

/// A file lacks a field if this many rows at its beginning do. As many are read ahead for the order of dates.
constexpr std::size_t rows_sampled_max = 100;
/// A file is refused if it has more records without a readable value, such as `null` or `<Product/>`.
constexpr std::size_t unreadable_rows_max = 100'000;

CatalogFileOptions checked(CatalogFileOptions options) {
    for (const auto* given : {&options.columns, &options.defaults})
        for (const auto& [field, value] : *given)
            if (files::field_named(field).empty())
                throw std::invalid_argument("'" + field + "' is no field of a book; allowed are " +
                                            allowed_columns());
    if (options.defaults.contains("id") || options.defaults.contains("title") ||
        options.defaults.contains("isbn") || options.defaults.contains("sku"))
        throw std::invalid_argument(
            "each book has an id, a title, an ISBN and a SKU of its own; there is no default for them");
    if (options.defaults.contains("purchase_discount") || options.defaults.contains("purchase_total"))
        throw std::invalid_argument("only a column can give purchase_discount and purchase_total");
    for (const auto& [line, answer] : options.rows) {
        const bool is_line = line.empty() || files::is_digit(line.front());
        if ((is_line && (!files::all_digits(line) || line[0] == '0')) ||
            !(files::is_among(answer, is_line         ? "take skip"
                                      : line == "all" ? "take skip ask"
                                                      : "take skip ignore") ||
              (is_line && files::all_digits(answer) && lists_quantities(options.purpose))))
            throw std::invalid_argument("rows: allowed are take and skip for a LINE, a COLUMN or all, and "
                                        "for quantities LINE=COPIES");
    }
    options.partial = options.partial || options.purpose != Purpose::catalogue;
    return options;
}

files::RawBooks read_any_format(files::TextReader& text, const CatalogFileOptions& options,
                                files::Notes& notes) {
    const std::string_view beginning = files::trimmed(text.ahead());
    if (text.is_zip()) return files::read_xlsx(text, options, notes);
    if (beginning.starts_with('<')) { // XML allows no blanks before it
        text.skip(static_cast<std::size_t>(beginning.data() - text.ahead().data()));
        return files::read_onix(text, options, notes);
    }
    if (beginning.find_first_of("{[") == 0 || beginning.starts_with("//"))
        return files::read_json(text, options, notes);
    return files::read_csv(text, options, notes);
}

/// Such a row takes its binding as its variant if nothing else tells it from a row nearby.
bool has_only_binding(const files::RawBook& book) {
    return book.codes.empty() && book.has("binding");
}

/// Empty unless the row itself gives an id.
std::string id_key(const BookRow& row) {
    return std::ranges::count(row.members, "id") == 0 ? "" : "\tid " + std::to_string(number(row.book.id));
}

/// Whether the row is a single used copy. Sellers of used books list each copy in a row of its own.
bool is_used_copy(const BookRow& row) {
    return !row.book.condition.empty() && row.book.stock <= 1 && id_key(row).empty();
}

void set_purchase_price(BookRow& row, std::optional<std::int64_t> price) {
    row.book.purchase_price = price;
    std::erase(row.members, "purchase_price");
    if (price) row.members.emplace_back("purchase_price");
}

/// Returns the purchase price of one copy, rounded, or 0 if the row has none.
std::int64_t unit_price(const BookRow& row) {
    const std::int64_t copies = std::max<std::int64_t>(row.book.stock, 1);
    return row.book.purchase_price.value_or((2 * row.purchase_total.value_or(0) + copies) / (2 * copies));
}

/// An estimate, which adding copies does not change.
std::size_t waiting_bytes(const BookRow& row) {
    const Book& book = row.book;
    return 2 * sizeof(BookRow) + 2 * book.title.size() + book.description.size() + book.cover.size() +
           book.authors.size() * static_cast<std::size_t>(author_rules.max);
}

/// A queue of rows. It adds a row to an earlier one that still waits, or refuses it. See
/// CatalogFileOptions::merges_repeats.
class Repeats {
public:
    /// Both must outlive this object.
    Repeats(const CatalogFileOptions& options, files::Notes& notes) : options_(options), notes_(notes) {}

    bool adds_up() const {
        return options_.merges_repeats && (lists_quantities(options_.purpose) || notes_.has_shelves);
    }
    bool wants_row() const {
        return waiting_.empty() ||
               ((holds_rows() || !by_key_.empty()) && bytes_ <= options_.waiting_bytes_max);
    }
    void push(BookRow row);
    std::optional<BookRow> pop();

private:
    bool holds_rows() const {
        return adds_up() || (options_.merges_repeats && options_.purpose == Purpose::prices);
    }
    void refuse_two_prices(BookRow& row);
    /// Remembers `key`.
    bool was_seen(const std::string& key);
    void drop_repeated_sku(BookRow& row);
    /// `apart`: the row repeats a book at another price or discount, so both rows are kept.
    enum class Joining { none, added, apart };
    Joining add_to_earlier(const BookRow& row, const std::string& key);

    const CatalogFileOptions& options_;
    files::Notes& notes_;
    std::deque<BookRow> waiting_;
    std::unordered_map<std::string, BookRow*> by_key_; ///< in waiting_, by id and by identity_of()
    std::size_t bytes_ = 0;
    boost::unordered_flat_set<std::size_t> hashes_;
};

bool Repeats::was_seen(const std::string& key) {
    const std::size_t hash = std::hash<std::string>()(key);
    if (key.empty() || hashes_.size() < options_.repeats_max)
        return !key.empty() && !hashes_.insert(hash).second;
    notes_.add("repeats-unchecked",
               "The file is too long to find all repeated rows; the shop decides about the others.");
    return hashes_.contains(hash);
}

/// Drops a SKU that an earlier row has used for another book: some programs give all variants of a product
/// one SKU. If the repeated SKU is a barcode, the row falls back to the file's own SKU.
void Repeats::drop_repeated_sku(BookRow& row) {
    Book& book = row.book;
    if (book.sku.empty() || (book.title.empty() && book.isbn.empty())) return;
    const std::string key = "\tsku " + base::lower_ascii(book.sku);
    const bool is_same = was_seen(files::join(
        {key, book.isbn.empty() ? base::lower_ascii(book.title) : book.isbn, book.variant, book.condition},
        "\t"));
    if (!was_seen(key) || is_same) return;
    notes_.count("sku-repeated", row.line, "an earlier row has the SKU for another book, so it is left out",
                 book.sku);
    book.sku = std::exchange(row.former_sku, {});
    if (book.sku.empty()) std::erase(row.members, "sku");
    drop_repeated_sku(row);
}

Repeats::Joining Repeats::add_to_earlier(const BookRow& row, const std::string& key) {
    const auto found = by_key_.find(key);
    if (found == by_key_.end()) return Joining::none;
    BookRow& first = *found->second;
    Book like_first = row.book;
    std::tie(like_first.id, like_first.stock, like_first.purchase_price) =
        std::tie(first.book.id, first.book.stock, first.book.purchase_price);
    if (!adds_up() &&
        !(options_.purpose == Purpose::catalogue && is_used_copy(row) && like_first == first.book))
        return Joining::none;
    const auto agree = [](const std::string& a, const std::string& b) {
        return a.empty() || b.empty() || a == b;
    };
    if (!agree(id_key(first), id_key(row)) || !agree(first.book.isbn, row.book.isbn) ||
        (key == id_key(row) &&
         !agree(base::lower_ascii(first.book.title), base::lower_ascii(row.book.title))) ||
        (!lists_quantities(options_.purpose) && first.book.cost != row.book.cost) ||
        first.book.stock + row.book.stock > amount_max)
        return Joining::none;
    if (lists_quantities(options_.purpose) || first.book.listed == row.book.listed) {
        if (!add_copies(first, row)) {
            if (options_.purpose == Purpose::delivery) return Joining::apart;
            if (const std::int64_t price = std::max(unit_price(first), unit_price(row)); price > 0)
                set_purchase_price(first, price); // only one of the rows has a price
            first.purchase_total.reset();
            first.book.stock += row.book.stock;
        }
    } else if (row.book.listed) { // only the copies that are for sale count
        first.book.stock = row.book.stock;
        first.book.listed = true;
        first.purchase_total = row.purchase_total;
    }
    if (row.book.stock > 0 && std::ranges::count(first.members, "stock") == 0)
        first.members.emplace_back("stock");
    notes_.count("rows-summed", row.line, "the copies are added to those of an earlier row about the book",
                 row.book.title);
    return Joining::added;
}

/// For a row that repeats a book in a price list: nothing tells which of two prices is right.
void Repeats::refuse_two_prices(BookRow& row) {
    auto found = by_key_.find(id_key(row));
    if (found == by_key_.end()) found = by_key_.find(identity_of(row.book));
    // The shop compares a row with a distant one, but never sees the rows that were refused here.
    const auto was_refused = [&](const std::string& key) {
        return hashes_.contains(std::hash<std::string>()("\tprices " + key));
    };
    if (found == by_key_.end() && !was_refused(id_key(row)) && !was_refused(identity_of(row.book)))
        row.problems.clear();
    if (found == by_key_.end() || found->second->book.cost == row.book.cost) return;
    BookRow& first = *found->second;
    if (std::ranges::count(row.members, "cost") == 0 || std::ranges::count(first.members, "cost") == 0)
        return;
    was_seen("\tprices " + found->first);
    for (const auto& [one, other] : {std::pair(&first, row.line), std::pair(&row, first.line)})
        one->problems = {{one->line, "price",
                          "line " + std::to_string(other) +
                              " has another price for this book; --rows=LINE=skip leaves the wrong one out",
                          "two-prices"}};
}

void Repeats::push(BookRow row) {
    if (row.problems.empty() && !lists_quantities(options_.purpose)) drop_repeated_sku(row);
    const bool is_compared = row.problems.empty() && options_.merges_repeats && !row.if_known;
    const std::string id = is_compared && holds_rows() ? id_key(row) : "",
                      identity = is_compared ? identity_of(row.book) : "";
    Joining joining = add_to_earlier(row, id);
    if (joining == Joining::none) joining = add_to_earlier(row, identity);
    if (joining == Joining::added) return;
    const bool repeats =
        was_seen(identity) &&
        (id_key(row).empty() || (!row.book.isbn.empty() && !lists_quantities(options_.purpose)));
    if ((was_seen(id) || repeats) && joining == Joining::none) row.problems.push_back(repetition_of(row));
    if (options_.purpose == Purpose::prices && row.problems.size() == 1 &&
        row.problems[0].code.starts_with("repeated"))
        refuse_two_prices(row);
    bytes_ += waiting_bytes(row);
    BookRow& added = waiting_.emplace_back(std::move(row));
    for (const std::string* key : {&id, &identity})
        if (!key->empty() && added.problems.empty() && (holds_rows() || is_used_copy(added)))
            by_key_.emplace(*key, &added);
}

std::optional<BookRow> Repeats::pop() {
    if (waiting_.empty()) return std::nullopt;
    if (!by_key_.empty()) {
        by_key_.erase(id_key(waiting_.front()));
        by_key_.erase(identity_of(waiting_.front().book));
    }
    BookRow row = std::move(waiting_.front());
    waiting_.pop_front();
    bytes_ -= waiting_bytes(row);
    return row;
}

} // namespace

std::string allowed_columns() {
    std::string names;
    files::for_each_column(
        [&]<typename F>(F) { (names += ", ") += F::name == "cost" ? "cost or price" : F::name; });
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

std::optional<std::int64_t> purchase_sum(const BookRow& row) {
    std::int64_t sum = 0;
    if (row.purchase_total || !row.book.purchase_price) return row.purchase_total;
    return __builtin_mul_overflow(*row.book.purchase_price, row.book.stock, &sum) || sum > amount_max
               ? std::nullopt
               : std::optional(sum);
}

bool add_copies(BookRow& first, const BookRow& row) {
    const auto one = purchase_sum(first), other = purchase_sum(row);
    const bool has_same_terms = !first.purchase_total && !row.purchase_total &&
                                first.book.purchase_price == row.book.purchase_price &&
                                first.purchase_discount == row.purchase_discount &&
                                (row.purchase_discount == 0 || first.book.cost == row.book.cost);
    if (first.book.stock == 0 && row.book.stock > 0) {
        set_purchase_price(first,
                           row.book.purchase_price ? row.book.purchase_price : first.book.purchase_price);
        first.purchase_total = row.purchase_total;
        first.purchase_discount = row.purchase_discount;
    } else if (row.book.stock > 0 && !has_same_terms) {
        if (!one || !other || *one + *other > amount_max) return false;
        // The book gets the price of the last copies that were not free.
        set_purchase_price(first, unit_price(*other > 0 ? row : first));
        first.purchase_total = *one + *other;
    }
    first.book.stock += row.book.stock;
    return true;
}

RowProblem repetition_of(const BookRow& row) {
    return {row.line, "",
            std::string("repeats the book of an earlier row; if it is another book, give it ") +
                (row.book.isbn.empty() ? "an id, an ISBN, authors or a variant" : "a variant"),
            "repeated"};
}

record::Patch<ImportedBook> to_patch(const BookRow& row) {
    record::Patch<ImportedBook> patch{{}, row.members};
    record::for_each_field<Book>([&]<typename F>(F) {
        if (patch.has(F::name)) F::of(patch.values) = F::of(row.book);
    });
    if (!patch.has("id") && number(row.book.id) != 0) {
        patch.values.new_id = row.book.id;
        patch.members.insert(patch.members.begin(), "new_id");
    }
    if (!row.form.empty()) {
        patch.values.new_variant = row.form;
        patch.members.emplace_back("new_variant");
    }
    patch.values.keeps_cost = row.keeps_cost;
    if (row.keeps_cost) patch.members.emplace_back("keeps_cost");
    if (row.purchase_discount > 0) {
        patch.values.purchase_discount = csv_price(row.purchase_discount, 3);
        patch.members.emplace_back("purchase_discount");
    }
    patch.values.purchase_total = row.purchase_total;
    if (row.purchase_total) patch.members.emplace_back("purchase_total");
    patch.values.former_sku = row.former_sku;
    if (!row.former_sku.empty()) patch.members.emplace_back("former_sku");
    patch.values.exported = row.exported;
    if (row.exported != 0) patch.members.emplace_back("exported");
    return patch;
}

class CatalogFile::Reader {
public:
    Reader(ByteSource source, CatalogFileOptions options);

    std::optional<BookRow> next();
    std::vector<FileNote> notes() const;
    const files::Notes& findings() const { return notes_; }
    const record::Patch<Book>& defaults() const { return values_.defaults(); }

private:
    /// Calls `read`, and adds the columns to its errors.
    auto explaining_errors(auto read) {
        try {
            return read();
        } catch (CatalogFileError& e) {
            e.columns = notes_.columns;
            e.doubts = notes_.doubts;
            throw;
        }
    }
    /// Appends a row to sampled_. False at the end.
    bool read_ahead();
    void require_topic_and_price();
    void give_id(const files::RawBook& raw, BookRow& row);

    CatalogFileOptions options_;
    files::Notes notes_;
    files::BookValues values_;
    Repeats repeats_{options_, notes_};
    files::TextReader text_;
    files::RawBooks books_;
    std::deque<files::RawBook> sampled_;
    boost::icl::interval_set<std::uint64_t> ids_;
    std::uint64_t highest_id_ = 0, rows_ = 0, unreadable_rows_ = 0, rows_without_id_ = 0;
    bool has_number_ = false; ///< a row so far has had its price or quantity, or a problem
};

CatalogFile::Reader::Reader(ByteSource source, CatalogFileOptions options)
    : options_(checked(std::move(options))),
      values_(options_, notes_),
      text_(std::move(source), options_.encoding) {
    if (options_.first_id) highest_id_ = *options_.first_id - 1;
    books_ = explaining_errors([&] { return read_any_format(text_, options_, notes_); });
    if (!options_.partial) explaining_errors([&] { require_topic_and_price(); });
}

bool CatalogFile::Reader::read_ahead() {
    auto raw = explaining_errors([&] { return books_(); });
    if (!raw) return false;
    if (raw->cells.empty() && raw->codes.empty() && ++unreadable_rows_ > unreadable_rows_max)
        throw CatalogFileError("has more than " + std::to_string(unreadable_rows_max) +
                                   " unreadable rows without a book, such as line " +
                                   std::to_string(raw->line) +
                                   (raw->problems.empty() ? "" : ": " + raw->problems.front().reason),
                               "too-large");
    has_number_ |=
        !raw->problems.empty() || (lists_quantities(options_.purpose)
                                       ? raw->has("stock") || options_.defaults.contains("stock")
                                       : raw->has("price") || raw->has("cost") || defaults().has("cost"));
    files::apply_purpose(*raw, options_, notes_);
    for (files::RawBook& earlier : sampled_) {
        const auto agree = [&](files::Field field) { return earlier.text(field) == raw->text(field); };
        if (!has_only_binding(*raw) || !has_only_binding(earlier) || agree("binding") ||
            earlier.authors != raw->authors ||
            !std::ranges::all_of(files::split("title publisher published condition id", " "), agree))
            continue;
        for (files::RawBook* book : {&earlier, &*raw})
            book->put("variant", book->cells.at("binding"));
    }
    values_.observe_date(*raw);
    sampled_.push_back(std::move(*raw));
    return true;
}

/// Asks once for a default that every row would need.
void CatalogFile::Reader::require_topic_and_price() {
    std::vector<std::string> missing;
    if (!defaults().has("topic")) missing.emplace_back("topic");
    if (!defaults().has("cost")) missing.emplace_back("price");
    bool has_book = false;
    std::string why_no_price;
    while (!missing.empty() && sampled_.size() < rows_sampled_max && read_ahead()) {
        const files::RawBook* raw = &sampled_.back();
        has_book = has_book || (raw->problems.empty() && raw->has("title"));
        if (raw->has("topic")) std::erase(missing, "topic");
        if (raw->has("price") || raw->has("cost")) std::erase(missing, "price");
        for (const RowProblem& problem : raw->problems)
            std::erase(missing, problem.field);
        if (why_no_price.empty() && !raw->why_no_price.empty()) why_no_price = " (" + raw->why_no_price + ")";
    }
    if (missing.empty() || !has_book) return;
    std::string text = "has no " + files::join(missing, " and no ") +
                       (missing.back() == "price" ? why_no_price : "") + "; " +
                       values_.defaults_option(missing) + " gives all its books the same";
    if (!notes_.ignored_columns().empty())
        text += ", and --columns=" + files::join(missing, "=NAME,") + "=NAME takes another column";
    CatalogFileError error(text, "missing-values");
    error.missing = std::move(missing);
    throw CatalogFileError(std::move(error));
}

std::optional<BookRow> CatalogFile::Reader::next() {
    while (repeats_.wants_row() && (!sampled_.empty() || read_ahead())) {
        while ((values_.lacks_date_order(sampled_.front()) || has_only_binding(sampled_.front())) &&
               sampled_.size() <= rows_sampled_max && read_ahead()) {
        }
        const files::RawBook raw = std::move(sampled_.front());
        sampled_.pop_front();
        BookRow row = values_.row_of(raw);
        give_id(raw, row);
        repeats_.push(std::move(row));
    }
    auto row = repeats_.pop();
    if (row) row->number = ++rows_;
    if (!row && rows_ > 0 && !has_number_ && options_.purpose != Purpose::catalogue)
        explaining_errors([&] {
            throw CatalogFileError(
                options_.purpose == Purpose::prices ? "no row has a price that the shop can take"
                : notes_.ignored_columns().empty() &&
                        std::ranges::count(notes_.columns, "stock", &FileColumn::field) == 0
                    ? "the quantity is missing; --defaults=stock=1 counts each row as one copy"
                    : "the quantity is missing in all rows; --columns=stock=NAME names its column",
                "no-number");
        });
    return row;
}

/// Rows with problems also use up an id, so that later books keep theirs when the file is corrected.
void CatalogFile::Reader::give_id(const files::RawBook& raw, BookRow& row) {
    const auto refuse = [&](const char* code, std::string reason) {
        row.problems.push_back({row.line, "id", std::move(reason), code, files::excerpt(raw.text("id"))});
    };
    std::uint64_t given = number(row.book.id);
    if (given == 0) {
        if (raw.has("id")) return;
        if (!options_.first_id) {
            row.without_id = ++rows_without_id_;
            return;
        }
        if (highest_id_ == item_number_max)
            return refuse("out-of-range", "there is no id left for this book");
        given = highest_id_ + 1;
        row.book.id = ItemId{given};
    }
    if (boost::icl::contains(ids_, given) && !lists_quantities(options_.purpose) && !repeats_.adds_up())
        return refuse("repeated-id", "the id " + std::to_string(given) + " was used before");
    ids_.insert(given);
    highest_id_ = std::max(highest_id_, given);
}

std::vector<FileNote> CatalogFile::Reader::notes() const {
    std::vector<FileNote> all = notes_.all();
    std::ranges::move(values_.topic_warnings(), std::back_inserter(all));
    return all;
}

CatalogFile::CatalogFile(ByteSource source, CatalogFileOptions options)
    : reader_(std::make_unique<Reader>(std::move(source), std::move(options))) {}
CatalogFile::~CatalogFile() = default;
CatalogFile::CatalogFile(CatalogFile&&) noexcept = default;

std::optional<BookRow> CatalogFile::next() {
    return reader_->next();
}

std::vector<std::string> CatalogFile::notes() const {
    std::vector<std::string> texts;
    std::ranges::transform(coded_notes(), std::back_inserter(texts), &FileNote::text);
    return texts;
}

std::vector<FileNote> CatalogFile::coded_notes() const {
    return reader_->notes();
}

const std::vector<RowRemark>& CatalogFile::remarks() const {
    return reader_->findings().remarks;
}

const std::vector<FileColumn>& CatalogFile::columns() const {
    return reader_->findings().columns;
}

const std::vector<ColumnDoubt>& CatalogFile::doubts() const {
    return reader_->findings().doubts;
}

bool CatalogFile::counts_shelf() const {
    return reader_->findings().counts_shelf;
}

const record::Patch<Book>& CatalogFile::defaults() const {
    return reader_->defaults();
}

const std::vector<std::string>& CatalogFile::ignored_columns() const {
    return reader_->findings().ignored_columns();
}

} // namespace bookstore::shop
