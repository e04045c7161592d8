#include <bookstore/shop/book.hpp>

#include <algorithm>
#include <array>
#include <chrono>
#include <ranges>
#include <stdexcept>

#include <boost/algorithm/string/replace.hpp>
#include <unicode/uchar.h>
#include <unicode/utf8.h>

#include <bookstore/platform/base/hash.hpp>
#include <bookstore/platform/base/mutant.hpp>
#include <bookstore/platform/base/text.hpp>
#include <bookstore/platform/record/json_reader.hpp>
#include <bookstore/shop/images.hpp>

namespace bookstore::shop {
namespace {

/// The members in StoredBook::details: all after `isbn`, but the numbers, which have columns.
struct BookDetails : Book {
    static constexpr auto fields() {
        static_assert(record::FieldOf<Book, 8>::name == "isbn" &&
                          record::FieldOf<Book, 15>::name == "reserved",
                      "the index of a field is stored, so append new fields to the list");
        return record::slice<9, 6>(Book::fields()) + record::slice<16, 2>(Book::fields()) +
               record::slice<19, 1>(Book::fields()) + record::slice<23>(Book::fields());
    }
};

char32_t plain_character(char32_t c) {
    const auto is_one_of = [c](std::u32string_view all) { return all.find(c) != std::u32string_view::npos; };
    if (c < 0x80 && c != '`' && c != '"') return c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c;
    if (is_one_of(U"`\"\u00b4\u02bc\u2018\u2019\u201a\u201c\u201d\u201e\u00ab\u00bb")) return '\'';
    if (c >= 0x2010 && c <= 0x2015) return '-';
    if (is_one_of(U"\u00a0\u202f\u3000") || (c >= 0x2000 && c <= 0x200a)) return ' ';
    // These blocks of Latin, Greek, Cyrillic and Armenian are old, and Unicode never changes a folding.
    const bool is_stable = c < 0x590 || (c >= 0x1e00 && c < 0x1f00);
    return is_stable ? static_cast<char32_t>(u_foldCase(static_cast<UChar32>(c), U_FOLD_CASE_DEFAULT)) : c;
}

bool all_digits(std::string_view text) {
    return text.find_first_not_of("0123456789") == std::string_view::npos;
}

char isbn13_check_digit(std::string_view digits) {
    int sum = 0;
    for (std::size_t i = 0; i < 12; ++i)
        sum += (digits[i] - '0') * (i % 2 == 0 ? 1 : 3);
    return static_cast<char>('0' + (10 - sum % 10) % 10);
}

char isbn10_check_digit(std::string_view digits) {
    int sum = 0;
    for (std::size_t i = 0; i < 9; ++i)
        sum += (digits[i] - '0') * static_cast<int>(i + 1);
    return sum % 11 == 10 ? 'X' : static_cast<char>('0' + sum % 11);
}

/// YYYY, YYYY-MM or YYYY-MM-DD.
bool is_date(std::string_view text) {
    constexpr std::string_view form = "0000-00-00";
    if (text.size() != 4 && text.size() != 7 && text.size() != form.size()) return false;
    for (std::size_t i = 0; i < text.size(); ++i)
        if (form[i] == '-' ? text[i] != '-' : !all_digits(text.substr(i, 1))) return false;
    const auto part = [&](std::size_t at, std::size_t digits) {
        return at < text.size() ? std::stoi(std::string(text.substr(at, digits))) : 1;
    };
    return (std::chrono::year(part(0, 4)) / part(5, 2) / part(8, 2)).ok();
}

bool is_web_address(std::string_view text) {
    return (text.starts_with("https://") || text.starts_with("http://")) && !text.ends_with("://") &&
           text.find(' ') == std::string_view::npos;
}

} // namespace

std::optional<std::string> parse_isbn(std::string_view text) {
    std::string digits;
    for (const char c : text)
        if (c != '-' && c != ' ') digits += c == 'x' ? 'X' : c;
    if (digits.size() == 10 && all_digits(digits.substr(0, 9)) && digits[9] == isbn10_check_digit(digits)) {
        digits = "978" + digits.substr(0, 9);
        return digits + isbn13_check_digit(digits);
    }
    const bool valid = digits.size() == 13 && all_digits(digits) &&
                       (digits.starts_with("978") || digits.starts_with("979")) &&
                       digits[12] == isbn13_check_digit(digits);
    return valid ? std::optional(digits) : std::nullopt;
}

record::Problem problem_with_isbn(const std::string& isbn) {
    if (isbn.empty() || parse_isbn(isbn) == isbn) return std::nullopt;
    return "isbn must be an ISBN of 10 or 13 digits with the right check digit";
}

std::uint64_t level_of_cover(std::string_view cover) {
    return is_image_url(cover) ? 10 : 1;
}

std::optional<std::pair<std::uint64_t, std::uint64_t>> days_until_arrival(std::string_view arrives) {
    constexpr std::uint64_t days_max = 365;
    const std::size_t dash = arrives.find('-');
    const std::uint64_t least = base::parse_unsigned(arrives.substr(0, dash)).value_or(0);
    const std::uint64_t most = base::parse_unsigned(arrives.substr(dash + 1)).value_or(0);
    if (least == 0 || least > most || most > days_max) return std::nullopt;
    return std::pair(least, most);
}

void Book::tidy() {
    isbn = parse_isbn(isbn).value_or(isbn);
    if (means_new(condition)) condition.clear();
    if (untracked) counter_only = true;
}

record::Problem Book::problem() const {
    std::size_t bytes = 0;
    for (const std::string& author : authors) {
        if (auto found = record::check(author, "a name in authors", author_rules)) return found;
        bytes += author.size();
    }
    if (bytes > authors_bytes_max)
        return "authors must not be longer than " + std::to_string(authors_bytes_max) + " bytes together";
    if (!published.empty() && !is_date(published))
        return "published must be a year, a month or a day: 1988, 1988-04 or 1988-04-01";
    if (!arrives.empty() && arrives != arrives_never && !days_until_arrival(arrives) &&
        !(arrives.size() == 10 && is_date(arrives)))
        return "arrives must be a day such as 2027-04-15, up to 365 days such as 3 or 2-4, or never";
    if (arrives == arrives_never && orderable > 0) return "orderable must be 0 for a book that never arrives";
    if (untracked && (stock > 0 || orderable > 0 || minimum > 0 || on_order > 0))
        return "an untracked item has no stock, so stock, orderable, minimum and on_order must be 0";
    if (!cover.empty() && !is_web_address(cover) && !is_image_url(cover))
        return "cover must be an address that begins with https:// or http://, or the url of an uploaded "
               "image";
    return problem_with_isbn(isbn);
}

std::string spelling_key(std::string_view text) {
    std::string key;
    while (!text.empty()) {
        const auto code_point = base::take_code_point(text);
        if (!code_point) return key.append(text);
        const char32_t c = plain_character(*code_point);
        if (c == ' ' && (key.empty() || key.back() == ' ')) continue;
        std::array<std::uint8_t, U8_MAX_LENGTH> bytes{};
        std::size_t size = 0;
        U8_APPEND_UNSAFE(bytes, size, c);
        key.append(bytes.data(), bytes.data() + size);
    }
    if (key.ends_with(' ')) key.pop_back();
    return key;
}

std::string author_key(std::string_view name) {
    std::string key(name);
    if (const std::size_t comma = key.find(','); comma != std::string::npos && comma == key.rfind(','))
        key = key.substr(comma + 1) + " " + key.substr(0, comma);
    std::ranges::replace(key, '.', ' ');
    return spelling_key(key);
}

std::string title_spelling(std::string_view title) {
    std::string key = spelling_key(title);
    for (const char* joint : {" & ", " und ", " et "})
        boost::replace_all(key, joint, " and ");
    const std::size_t end = std::min({key.find(':'), key.find(" ("), key.size()}),
                      comma = key.rfind(", ", end);
    if (comma == std::string::npos || comma + 2 > end) return key;
    const std::string last = key.substr(comma + 2, end - comma - 2);
    constexpr std::array articles{"the",  "a",  "an", "der", "die", "das", "ein",
                                  "eine", "le", "la", "les", "l'",  "un",  "une"};
    if (std::find(articles.begin(), articles.end(), last) == articles.end()) return key;
    return last + (last == "l'" ? "" : " ") + key.erase(comma, end - comma);
}

TakenCodes::Clash TakenCodes::take(const Book& book, std::optional<std::size_t> known_variants) {
    if (!book.sku.empty() && skus_.try_emplace(spelling_key(book.sku), book.id).first->second != book.id)
        return Clash::sku;
    if (book.isbn.empty()) return Clash::none;
    if (std::exchange(editions_[book.isbn + edition_of(book)].first, true)) return Clash::edition;
    const bool is_full = known_variants && *known_variants + editions_[book.isbn].second++ >= variants_max;
    return is_full ? Clash::variants : Clash::none;
}

Book without_supply(Book book) {
    book.supplier.clear();
    book.minimum = book.on_order = 0;
    book.purchase_price.reset();
    return book;
}

std::string edition_of(const Book& book) {
    if (book.condition.empty()) return book.variant;
    return book.variant + '\n' + spelling_key(book.condition) + '\n' + spelling_key(book.sku);
}

std::string edition_label(const Book& book) {
    return book.variant + (book.variant.empty() || book.condition.empty() ? "" : ", ") + book.condition;
}

bool means_new(std::string_view condition) {
    constexpr std::array words{"new",   "brandnew", "neu",   "neuware", "verlagsneu", "neuf",
                               "neuve", "nuevo",    "nuovo", "novo",    "nieuw"};
    std::string key = spelling_key(condition);
    std::erase_if(key, [](char c) { return c >= ' ' && c < '0'; });
    return std::find(words.begin(), words.end(), key) != words.end();
}

bool is_special_copy(const Book& book) {
    // The back office reads the same file: one text with the beginnings of words, between bars.
    constexpr std::string_view beginnings =
#include "shop/special_copies.json"
        ;
    std::string words = " " + spelling_key(book.variant);
    std::ranges::replace_if(words, [](char c) { return c > ' ' && c < '0'; }, ' ');
    return !book.condition.empty() || std::ranges::any_of(std::views::split(beginnings, '|'), [&](auto word) {
        return words.find(' ' + std::string(word.begin(), word.end())) != std::string::npos;
    });
}

std::optional<ItemId> usual_edition(const std::vector<Book>& editions) {
    std::vector<ItemId> usual;
    for (const Book& book : editions) {
        if (book.condition.empty() && (book.variant.empty() || editions.size() == 1)) return book.id;
        if (!is_special_copy(book)) usual.push_back(book.id);
    }
    return usual.size() == 1 ? std::optional(usual.front()) : std::nullopt;
}

record::Problem StoredBook::problem() const {
    return received >= reserved && received - reserved == stock + sold
               ? record::Problem()
               : "received is not stock + sold + reserved";
}

StoredBook StoredBook::of(const Book& book) {
    StoredBook stored{book.id, book.title, book.topic, book.cost, book.stock, 0, 0, book.change_number};
    stored.isbn = book.isbn.empty() ? 0 : std::stoull(book.isbn);
    stored.unlisted = !book.is_public();
    stored.at_counter = book.listed && stored.unlisted;
    stored.untracked = book.untracked;
    stored.minimum = book.minimum;
    stored.on_order = book.on_order;
    stored.orderable = book.orderable;
    // The copy has no spare capacity.
    if (const std::string json = record::to_json(BookDetails{book}); json != "{}")
        stored.details = std::string(json);
    return stored;
}

Book StoredBook::book() const {
    Book book;
    if (!details.empty()) {
        auto parsed = record::parse_json<BookDetails>(details, record::Source::own);
        if (!parsed.value) throw std::runtime_error("details is not in its format");
        book = std::move(static_cast<Book&>(*parsed.value));
    }
    book.id = id;
    book.title = title;
    book.topic = topic;
    book.cost = cost;
    book.stock = stock;
    book.change_number = change_number;
    book.listed = !unlisted || at_counter;
    book.counter_only = book.counter_only || untracked;
    book.minimum = minimum;
    book.on_order = on_order;
    book.reserved = reserved;
    book.orderable = orderable;
    book.waiting = waiting;
    if (isbn != 0) book.isbn = std::to_string(isbn);
    return book;
}

std::int64_t StoredBook::on_sale() const {
    return waiting == 0 || MUTANT("overtakes-queue") ? stock : 0;
}

Book StoredBook::shown() const {
    Book whole = without_supply(book());
    whole.stock = on_sale();
    return whole;
}

std::uint64_t description_hash(std::string_view description) {
    return description.empty() ? 0 : base::hash64(description) | 1;
}

std::vector<Book> default_catalog() {
    return {
        {ItemId{1}, "How to get a good grade in 677 in 20 minutes a day", "ds", 100, 5},
        {ItemId{2}, "RPCs for Dummies", "ds", 200, 5},
        {ItemId{3}, "Xen and the Art of Surviving Graduate School", "gs", 300, 5},
        {ItemId{4}, "Cooking for the Impatient Graduate Student", "gs", 400, 5},
        {ItemId{5}, "How to finish Project 3 on time", "ds", 200, 5},
        {ItemId{6}, "Why theory classes are so hard", "gs", 300, 5},
        {ItemId{7}, "Spring in the Pioneer Valley", "gs", 400, 5},
    };
}

} // namespace bookstore::shop
