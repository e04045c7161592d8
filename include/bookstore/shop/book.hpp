#pragma once
/// \file
/// A book, its limits, and the default catalogue.
#include <compare>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include <bookstore/platform/base/limits.hpp>
#include <bookstore/platform/record/fields.hpp>

namespace bookstore::shop {

using record::field;
using record::hidden_since;
using record::list;
using record::optional_since;

/// From 1 to item_number_max, assigned in rising order.
enum class ItemId : std::uint64_t {};
constexpr std::uint64_t number(ItemId i) {
    return static_cast<std::uint64_t>(i);
}

/// SQLite stores ids as signed 64-bit integers.
inline constexpr std::uint64_t item_number_max = std::numeric_limits<std::int64_t>::max();

/// JSON readers that store numbers as doubles represent these exactly.
inline constexpr std::uint64_t change_number_max = (std::uint64_t{1} << 53) - 1;

/// Maximum of a cost, a stock and a stock change. The total of the largest order still fits 64 bits.
inline constexpr std::int64_t amount_max = 10'000'000'000;

inline constexpr record::Rules item_rules{.min = 1};
inline constexpr record::Rules amount_rules{.min = 0, .max = amount_max};
inline constexpr record::Rules delta_rules{.min = -amount_max, .max = amount_max, .optional = true};
inline constexpr record::Rules title_rules{.min = 1, .max = base::limits::title_bytes_max};
inline constexpr record::Rules author_rules{.min = 1, .max = 200};
inline constexpr record::Rules topic_rules{.min = 1, .max = base::limits::topic_bytes_max};

std::uint64_t level_of_cover(std::string_view cover);

inline constexpr record::Rules sku_rules{.max = 64, .since = 11, .optional = true};
inline constexpr record::Rules orderable_rules{.min = 0, .max = amount_max, .since = 11, .optional = true};
inline constexpr record::Rules supply_rules{.min = 0, .max = amount_max, .since = 13, .optional = true};
inline constexpr record::Rules supplier_rules{.max = 200, .since = 13, .optional = true};
inline constexpr record::Rules purchase_rules{.min = 0, .max = amount_max, .since = 14, .optional = true};
/// The total purchase cost of all copies of a line, without tax.
inline constexpr record::Rules purchase_total_rules{
    .min = 0, .max = amount_max, .since = 15, .optional = true};
/// A percentage off the list price without tax, such as "42" or "42.5".
inline constexpr record::Rules purchase_discount_rules{
    .max = 20, .since = 14, .optional = true, .or_number = true};

/// No further book gets an ISBN that so many listed books have, or so many in all.
inline constexpr std::size_t variants_max = 10, isbn_books_max = 100;

/// The 13 digits of an ISBN-10 or ISBN-13, which may have hyphens and blanks. Nothing unless its check digit
/// is right.
std::optional<std::string> parse_isbn(std::string_view text);
/// Nothing for an empty text, and for the result of parse_isbn().
record::Problem problem_with_isbn(const std::string& isbn);

/// The Book::arrives of a book that will not come. Orders stop waiting for it.
inline constexpr std::string_view arrives_never = "never";
/// The least and the most days of "2-4" or "3". Nothing for any other Book::arrives.
std::optional<std::pair<std::uint64_t, std::uint64_t>> days_until_arrival(std::string_view arrives);

struct Book {
    static constexpr std::size_t authors_bytes_max = 2'000; ///< all names together

    ItemId id{}; ///< 0 in a new book: the next free one
    std::string title;
    std::string topic;
    std::int64_t cost = 0;  ///< in the store's smallest currency unit, >= 0
    std::int64_t stock = 0; ///< copies, >= 0
    /// Number of the latest change to this book; the API's `version`. The catalogue numbers all changes in
    /// rising order and never reuses a number.
    std::uint64_t change_number = 0;
    bool listed = true;           ///< false: in no list or search, and not for sale
    std::string description = {}; ///< only the disk has it: see CatalogState::select_description()
    std::string isbn = {};        ///< 13 digits; unique together with edition_of()
    std::vector<std::string> authors = {};
    std::string variant = {};
    std::string publisher = {};
    std::string published = {}; ///< YYYY, YYYY-MM or YYYY-MM-DD
    std::string cover = {};     ///< an http or https URL, or that of an uploaded image
    std::string tax_class = {};
    std::int64_t reserved = 0;  ///< copies in open reservations; `stock` does not have them
    std::string sku = {};       ///< the shop's own code; unique, whatever its case
    std::string condition = {}; ///< of a used copy; empty: new
    std::int64_t orderable = 0; ///< copies that checkouts may order beyond the stock
    std::string arrives = {};   ///< "2027-04-15", days such as "2-4", or arrives_never; empty: unknown
    std::int64_t waiting = 0;   ///< copies that orders wait for
    std::int64_t minimum = 0;   ///< copies that the shop wants to have; see without_supply()
    std::int64_t on_order = 0;  ///< copies that a supplier has yet to deliver
    std::string supplier = {};
    bool counter_only = false;                       ///< customers see it as they see an unlisted book
    bool untracked = false;                          ///< it has no stock, and is `counter_only`
    std::optional<std::int64_t> purchase_price = {}; ///< of one copy, without tax

    static constexpr auto fields() {
        constexpr auto detail = [](std::int64_t max, bool lines = false) {
            return record::Rules{.max = max, .since = 7, .optional = true, .lines = lines};
        };
        return list(
            field("id", &Book::id, {.min = 1, .optional = true}), field("title", &Book::title, title_rules),
            field("topic", &Book::topic, topic_rules), field("cost", &Book::cost, amount_rules),
            field("stock", &Book::stock, amount_rules),
            field("version", &Book::change_number, {.read_only = true}),
            field("listed", &Book::listed, detail(1)),
            field("description", &Book::description, detail(20'000, true)),
            field("isbn", &Book::isbn, detail(32)), field("authors", &Book::authors, detail(100)),
            field("variant", &Book::variant, detail(100)), field("publisher", &Book::publisher, detail(200)),
            field("published", &Book::published, detail(10)),
            field("cover", &Book::cover,
                  {.max = 500, .since = 7, .optional = true, .level_of = level_of_cover}),
            field("tax_class", &Book::tax_class, detail(50)),
            field("reserved", &Book::reserved, {.since = 8, .optional = true, .read_only = true}),
            field("sku", &Book::sku, sku_rules),
            field("condition", &Book::condition, {.max = 100, .since = 11, .optional = true}),
            field("orderable", &Book::orderable, orderable_rules),
            field("arrives", &Book::arrives, {.max = 100, .since = 11, .optional = true}),
            field("waiting", &Book::waiting, {.since = 11, .optional = true, .read_only = true}),
            field("minimum", &Book::minimum, supply_rules), field("on_order", &Book::on_order, supply_rules),
            field("supplier", &Book::supplier, supplier_rules),
            field("counter_only", &Book::counter_only, optional_since(13)),
            field("untracked", &Book::untracked, optional_since(13)),
            field("purchase_price", &Book::purchase_price, purchase_rules));
    }
    auto operator<=>(const Book&) const = default;

    bool is_public() const { return listed && !counter_only && !untracked; }

    /// Turns a valid ISBN into its 13 digits, removes a condition that means_new(), and completes
    /// `untracked`.
    void tidy();
    record::Problem problem() const;
};

/// Clears `supplier`, `minimum`, `on_order` and `purchase_price`. Only the journal and the routes for supply
/// show them.
Book without_supply(Book book);

/// Tells the books with one ISBN apart: the variant, and for a used copy its condition and its SKU.
std::string edition_of(const Book& book);
/// The variant and the condition, for people: "Hardback, used".
std::string edition_label(const Book& book);
/// Whether a condition is a word such as "New".
bool means_new(std::string_view condition);
/// A used, signed or damaged copy. An ISBN alone does not name it.
bool is_special_copy(const Book& book);
/// The book that an ISBN alone names in a command, among all that have it. Nothing if that is open.
std::optional<ItemId> usual_edition(const std::vector<Book>& editions);

/// Makes the spellings of a text equal: lower case, plain quotes and hyphens, and single blanks. The text is
/// in normalisation form C. No result depends on the version of ICU, so state machines may use it.
std::string spelling_key(std::string_view text);
/// The same for a person: "Test, J.K." and "J. K. Test" are equal.
std::string author_key(std::string_view name);
/// The same for a title: "Sea & Sky, The" and "The Sea and Sky" are equal.
std::string title_spelling(std::string_view title);

/// The SKUs, ISBNs and editions of books that are saved together.
class TakenCodes {
public:
    enum class Clash : std::uint8_t { none, sku, edition, variants };
    /// `known_variants`: the shop's books with this ISBN; nothing if the book is one of them.
    Clash take(const Book& book, std::optional<std::size_t> known_variants);

private:
    std::unordered_map<std::string, ItemId> skus_;
    /// Whether an ISBN with an edition is taken, and under a bare ISBN the number of its new books.
    std::unordered_map<std::string, std::pair<bool, std::uint32_t>> editions_;
};

/// A book with the members that the original routes show.
struct OriginalBook : Book {
    static constexpr auto fields() { return record::slice<0, record::original_count<Book>>(Book::fields()); }
};

/// A book in the catalog's memory and in its table. It takes about half the memory of a Book.
struct StoredBook {
    ItemId id{};
    std::string title;
    std::string topic;
    std::int64_t cost = 0;
    std::int64_t stock = 0;
    std::int64_t sold = 0;     ///< copies sold ever, and not put back
    std::int64_t received = 0; ///< sum of the initial stock and all stock changes
    std::uint64_t change_number = 0;
    std::uint64_t isbn = 0;             ///< 0: none
    std::string details = {};           ///< JSON of the members of Book after `isbn`; empty: it has none
    std::uint64_t description_hash = 0; ///< 0: it has no description
    std::uint64_t description_key = 0;  ///< of its row in the table `descriptions`
    bool unlisted = false;              ///< not Book::is_public()
    std::int64_t reserved = 0, orderable = 0, waiting = 0;
    std::uint64_t details_version =
        0; ///< only copies have moved since this change_number; 0: the present one
    std::int64_t minimum = 0, on_order = 0;
    bool at_counter = false; ///< it is listed, but only the counter sells it
    bool untracked = false;

    static constexpr auto fields() {
        using B = StoredBook;
        constexpr record::Rules added{.since = 7};
        return list(
            field("id", &B::id, item_rules), field("title", &B::title, title_rules),
            field("topic", &B::topic, topic_rules), field("cost", &B::cost, amount_rules),
            field("stock", &B::stock, amount_rules),
            field("sold", &B::sold, {.min = 0, .max = INT64_MAX - amount_max}),
            field("received", &B::received),
            field("version", &B::change_number, {.min = 1, .max = change_number_max}),
            field("isbn", &B::isbn, added), field("details", &B::details, added),
            field("description_hash", &B::description_hash, added),
            field("description_key", &B::description_key, added), field("unlisted", &B::unlisted, added),
            field("reserved", &B::reserved, {.min = 0, .max = INT64_MAX / 4, .since = 8}),
            field("orderable", &B::orderable, orderable_rules),
            field("waiting", &B::waiting, {.min = 0, .since = 11}),
            field("details_version", &B::details_version, {.since = 12}),
            field("minimum", &B::minimum, supply_rules), field("on_order", &B::on_order, supply_rules),
            field("at_counter", &B::at_counter, {.since = 13}),
            field("untracked", &B::untracked, {.since = 13}));
    }
    bool operator==(const StoredBook&) const = default;
    record::Problem problem() const;

    /// Leaves `sold`, `reserved`, `waiting`, `received` and the members for the description 0.
    static StoredBook of(const Book& book);
    /// Without the description. Takes about a microsecond for a book with details. Throws std::runtime_error
    /// when `details` is invalid.
    Book book() const;
    /// Nothing is on sale while orders wait, also while a long queue gets the copies of `stock` step by step.
    std::int64_t on_sale() const;
    /// book() with on_sale() as its stock, and without_supply().
    Book shown() const;
};

/// StoredBook::description_hash of a text.
std::uint64_t description_hash(std::string_view description);

/// The seven books of the original system: ids 1 to 7, five copies each.
std::vector<Book> default_catalog();

} // namespace bookstore::shop
