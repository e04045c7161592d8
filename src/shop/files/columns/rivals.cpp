// Finds other columns that could be the price or the quantity, and compares their values with the chosen
// ones.
#include <algorithm>
#include <cmath>

#include "shop/files/columns/columns.hpp"

namespace bookstore::shop::files {
namespace {

/// Whether a value could be the `field` in place of the taken one.
bool could_be(Field field, const Column& taken, std::size_t index, const TextRecord& row, Purpose purpose) {
    const std::string_view text = text_at(row, index);
    const double value = number_at(row, index).value_or(-1),
                 first = number_at(row, taken.index).value_or(value);
    if (value < 0 || text.ends_with('%') || row.cells[index].display.ends_with('%')) return false;
    if (field == "stock")
        return parse_count(text, 0) && (!has_cents(text) || has_cents(text_at(row, taken.index))) &&
               value < (purpose == Purpose::delivery ? 2 * first + 100 : 1'000);
    const double factor = has_cents(text) ? 4 : first == std::floor(first) ? 2 : 1.5;
    return taken.field == "cost" ? has_cents(text) : value <= factor * first && first <= factor * value;
}

/// How the numbers of a column compare with those of another one, in the first rows.
struct Comparison {
    static constexpr int rows_min = 4; ///< fewer rows agree or rise by chance

    int rows = 0, same = 0, above = 0, multiples = 0;
    std::set<double> values;
    std::set<double> steps; ///< from each row to the next

    Comparison(const Sample& sample, std::size_t index, std::size_t other_index) {
        double last = 0;
        for (const TextRecord* row : sample) {
            const auto value = number_at(*row, index);
            if (!value) continue;
            const double other = number_at(*row, other_index).value_or(0);
            if (rows++ > 0) steps.insert(*value - last);
            last = *value;
            values.insert(last);
            same += last == other ? 1 : 0;
            above += last > other ? 1 : 0;
            multiples += other > 0 && last >= other && std::fmod(last, other) == 0 ? 1 : 0;
        }
    }
    bool mostly_agrees() const { return 2 * same > rows; }
    bool counts_up() const { return steps == std::set{1.0} || steps == std::set{10.0}; }
    /// 1, 1, 2, 3, 3, or one number throughout.
    bool counts_boxes() const {
        return rows >= rows_min && *values.begin() >= 1 && std::ranges::includes(std::set{0.0, 1.0}, steps);
    }
    /// Whether the values may be row numbers after deleting or sorting: all differ, and are close or in
    /// order.
    bool may_number_rows() const {
        return rows > 1 && std::ssize(values) == rows &&
               (*values.rbegin() - *values.begin() + 1 < 2 * rows ||
                (rows > 2 && (*steps.begin() > 0 || *steps.rbegin() < 0)));
    }
};

/// Whether the column as a whole could have the `field` in place of the taken one.
bool could_be(Field field, const Column& taken, std::size_t index, const Sample& rows, Purpose purpose) {
    const Comparison numbers(rows, index, taken.index);
    const auto fitting = std::ranges::count_if(
        rows, [&](const TextRecord* row) { return could_be(field, taken, index, *row, purpose); });
    if (numbers.rows < Comparison::rows_min || numbers.mostly_agrees()) return 2 * fitting >= numbers.rows;
    if (4 * fitting < 3 * std::ptrdiff_t{numbers.rows}) return false;
    // The delivered copies seldom exceed the quantity, unless the quantity counts packs.
    return purpose != Purpose::delivery || numbers.multiples == numbers.rows ||
           !(numbers.counts_boxes() || 2 * numbers.above > numbers.rows);
}

/// The first numbers in the columns of these kinds, but for the column `except`.
std::vector<double> numbers_in(std::string_view kinds, const std::vector<Column>& all, const TextRecord& row,
                               std::size_t except) {
    std::vector<double> found;
    for (const Column& column : all)
        if (is_among(column.kind, kinds) && column.index != except && found.size() < 3)
            if (const auto value = number_at(row, column.index)) found.push_back(*value);
    return found;
}

/// Whether the cell has one of the `amounts` for so many copies, less any of the row's percentages.
bool is_value_of(double copies, std::vector<double> amounts, const std::vector<Column>& all,
                 const TextRecord& row, std::size_t index) {
    for (const double percent : numbers_in("percent", all, row, index))
        for (const double amount : std::vector(amounts))
            amounts.insert(amounts.end(), {amount * (1 - percent / 100), amount / (1 + percent / 100)});
    return std::ranges::any_of(amounts, [&, value = number_at(row, index).value_or(0)](double amount) {
        return std::abs(amount * copies - value) <= 0.011 * copies;
    });
}

/// Whether the rival's value is the ordered copies less the taken ones, a price or the value of the line.
bool is_computed(const Rival& rival, const std::vector<Column>& all, const TextRecord& row) {
    constexpr double trade_share_max = 0.8; // of a retail price
    const auto numbers = [&](std::string_view kinds) { return numbers_in(kinds, all, row, rival.other); };
    const double value = number_at(row, rival.other).value_or(0),
                 taken = number_at(row, rival.taken).value_or(0);
    if (rival.field == "price" &&
        (text_at(row, rival.other).empty() || is_value_of(1, {taken}, all, row, rival.other) ||
         (rival.asks == Rival::Asks::numbers && all[rival.taken].is_retail &&
          value <= trade_share_max * taken)))
        return true;
    for (const double copies : numbers("stock ordered copies"))
        if (all[rival.other].kind.empty() &&
            is_value_of(copies, numbers("price amount"), all, row, rival.other))
            return true;
    const auto total = std::ranges::find(all, "total", &Column::kind);
    const bool is_unit_price = total != all.end() && numbers("price amount").empty() && value > 0 &&
                               is_value_of(taken, {value}, all, row, total->index);
    return rival.field == "stock" &&
           (is_unit_price || std::ranges::count(numbers("ordered"), value + taken) > 0);
}

/// When `other` leaves open that `taken` has the `field`. Nothing if it cannot have that field.
std::optional<Rival::Asks> rivalry(Field field, const Column& taken, const Column& other, const Sample& rows,
                                   const CatalogFileOptions& options) {
    using enum Rival::Asks;
    const Sense& hints = other.hints;
    const bool are_copies = field == "stock" && lists_quantities(options.purpose),
               is_delivery = are_copies && options.purpose == Purpose::delivery,
               says_taken = hints.has("supplied counted") || mentions(other.name, word_list("counted-again"));
    // A name such as "Supplied" or "Counted" leaves nothing open, unless another name says the same.
    const bool is_open = are_copies ? taken.weight <= 0 || says_taken
                                    : taken.field == "cost" || options.purpose == Purpose::prices ||
                                          std::ranges::count(options.updates, field) > 0;
    if (is_country_open(taken, other, options)) return values;
    if (field == "price" && hints.has("fresh") &&
        (other.field == "price" ? other.weight >= std::min(-1, taken.weight - 2)
                                : other.kind == "amount" && !taken.hints.has("fresh")))
        return is_open ? values : never;
    if (other.field == field && (other.rank < guessed_rank || taken.rank >= guessed_rank))
        return other.weight >= taken.weight ? values : is_delivery && other.weight == 0 ? fewer : never;
    if (other.field == "status" && other.weight > 0 && are_copies && !is_delivery && taken.weight <= 0)
        return values;
    if (are_copies && !is_delivery && mentions(other.name, word_list("rooms")) &&
        has_counts(rows, other.index))
        return numbers;
    if (!other.field.empty() && other.field != field) return std::nullopt;
    if (field == "stock" && options.purpose == Purpose::catalogue && !is_open && may_be_stock(other, rows))
        return numbers;
    if (is_delivery && is_open &&
        (other.kind == "backorder" || (taken.weight < 0 && other.kind == "ordered")))
        return copies;
    if (taken.field == "cost") return hints.has("price") && other.kind.empty() ? values : numbers;
    if (!other.kind.empty() && other.kind != field && other.field != field) return std::nullopt;
    if (hints.has(field == "price" ? "price" : "copies"))
        return !is_open ? never : field == "price" && !hints.has("fresh selling") ? numbers : values;
    if (!is_open || !could_be(field, taken, other.index, rows, says_taken ? Purpose::count : options.purpose))
        return std::nullopt;
    return numbers;
}

} // namespace

std::optional<double> number_at(const TextRecord& row, std::size_t index) {
    if (text_at(row, index).empty()) return std::nullopt;
    const Cell& cell = row.cells[index];
    const auto [digits, mark] = split_quantity(cell.display.ends_with('%')       ? cell.display
                                               : cell.kind == Cell::Kind::number ? rounded_to(cell.text, 4)
                                                                                 : cell.text);
    const auto value = parse_grouped(digits, 4, 0);
    if (!value || !(mark.empty() || mark == "%" || is_currency_mark(mark) || parse_count(cell.text, 0)))
        return std::nullopt;
    return static_cast<double>(*value) / 10'000;
}

bool has_mostly(const Sample& rows, std::size_t index, const std::function<bool(std::string_view)>& fits) {
    int balance = 0;
    for (const TextRecord* row : rows)
        if (const std::string_view text = text_at(*row, index); !text.empty()) balance += fits(text) ? 1 : -1;
    return balance > 0;
}

bool has_counts(const Sample& rows, std::size_t index) {
    return has_mostly(rows, index, [](std::string_view text) { return parse_count(text, 0).has_value(); });
}

bool may_be_stock(const Column& column, const Sample& rows) {
    return column.field.empty() && column.kind.empty() && has_any_part(column.key, word_list("of-stock")) &&
           !column.hints.has("price net percent ordered backorder other pack parcel") &&
           has_counts(rows, column.index);
}

bool counts_rows(const Sample& rows, std::size_t index) {
    const Comparison numbers(rows, index, index);
    return numbers.rows >= 3 && numbers.counts_up();
}

bool is_country_open(const Column& first, const Column& second, const CatalogFileOptions& options) {
    if (first.field != "price" || second.field != "price" || first.country == second.country ||
        !(second.currency.empty() || marks_currency(second.currency, options.currency)))
        return false;
    const std::string home = country_of(options.locale, options.currency);
    return home.empty() || (!first.country.empty() && first.country != home);
}

/// Takes an unknown column as the quantity of a delivery or a count, if no other column can be the quantity.
/// The column must not number the rows, nor exceed the ordered copies in any row.
void Columns::take_only_quantity(const Sample& rows, const CatalogFileOptions& options) {
    const auto can_be = [&](const Column& column) {
        return column.field.empty() && is_among(column.kind, " stock copies pack carton") &&
               has_mostly(rows, column.index, [](std::string_view text) {
                   return parse_count(text, 0).value_or(1'000) < 1'000 && !has_cents(text);
               });
    };
    if (options.columns.contains("stock") || options.defaults.contains("stock") ||
        std::ranges::count(all, "stock", &Column::field) > 0 || std::ranges::count_if(all, can_be) != 1)
        return;
    Column& only = *std::ranges::find_if(all, can_be);
    const auto ordered = std::ranges::find(all, "ordered", &Column::kind);
    const Comparison numbers(rows, only.index, ordered == all.end() ? only.index : ordered->index);
    const bool is_hinted = only.hints.has("copies supplied counted") && only.key != "number",
               has_enough = numbers.rows >= Comparison::rows_min,
               is_supplied = ordered != all.end() && has_enough && numbers.mostly_agrees(),
               may_run = numbers.counts_up() || (has_enough && *numbers.steps.begin() > 0) ||
                         (!is_hinted &&
                          (numbers.counts_boxes() || numbers.may_number_rows() || rows[0]->is_object ||
                           (numbers.rows == 1 && number_at(*rows[0], only.index) <= 1)));
    if (!is_among(only.kind, " stock") || only.key.empty() || is_digit(only.key[0]) ||
        sounds_doubtful(only.name) ||
        (!is_delivery && only.hints.has("supplied") && !only.hints.has("counted")) ||
        !only.hints.is_within(is_hinted ? "copies supplied counted label parcel" : "copies") ||
        numbers.above > 0 || (!is_supplied && (may_run || (ordered != all.end() && !is_hinted))))
        return;
    only.field = only.kind = "stock";
    only.rank = guessed_rank;
    only.weight = is_supplied && is_delivery ? 1 : -3;
}

void Columns::add_rivals(const Column& other, const Sample& rows, const CatalogFileOptions& options) {
    if (other.field.empty() && !is_among(system, " own")) return;
    for (const Field field : {"price", "stock"}) {
        const auto chosen = std::ranges::find(
            taken, field, [](const Column& column) { return group_of(option_field(column.field)); });
        if (chosen == taken.end() || chosen->index == other.index) continue;
        const auto asks = rivalry(field, *chosen, other, rows, options);
        if (asks && field == "stock") confirms = false;
        if (!asks || options.columns.contains(std::string(chosen->field))) continue;
        Rival& rival = rivals.emplace_back(Rival{field, chosen->index, other.index, *asks});
        if (field == "price") continue;
        // Nothing under "Supplied" may mean that nothing came; "Received" is for the shop to fill in.
        rival.has_value = other.is_empty && other.weight > 0 && !other.hints.has("counted") &&
                          !mentions(other.name, word_list("filled-in-by-shop"));
        const auto has_copies = [&](const TextRecord* row) { return number_at(*row, other.index) > 0; };
        rival.is_computed =
            !rival.has_value && (!other.kind.empty() || std::ranges::any_of(rows, has_copies));
    }
}

const Rival* Columns::open_rival(std::vector<Rival>& so_far, const TextRecord& row,
                                 const CatalogFileOptions& options) const {
    using enum Rival::Asks;
    for (Rival& rival : so_far) {
        if (rival.asks == never || is_detail(rival.field, options)) continue;
        const std::string_view first = text_at(row, rival.taken), second = text_at(row, rival.other);
        const double one = number_at(row, rival.taken).value_or(-1),
                     other = number_at(row, rival.other).value_or(-1);
        const bool counts = rival.asks == numbers
                                ? could_be(rival.field, all[rival.taken], rival.other, row, Purpose::count)
                            : rival.asks == fewer ? other >= 0 && other < one
                                                  : !second.empty() && (rival.asks != copies || other != 0);
        const bool is_cost = all[rival.taken].field == "cost",
                   is_same =
                       rival.asks != copies && (first == second || (one >= 0 && one == other && !is_cost));
        rival.has_value |= counts;
        rival.differs |= !is_same && (counts || lists_quantities(options.purpose));
        rival.is_computed = rival.is_computed && !is_cost && files::is_computed(rival, all, row);
        if (rival.has_value && rival.differs && !rival.is_computed) return &rival;
    }
    return nullptr;
}

bool Columns::counts_copies(const TextRecord& row, std::size_t pack) const {
    const Column *stock = find("stock"), *price = find("price");
    const double size = number_at(row, pack).value_or(0);
    if (stock == nullptr || size <= 1 || mentions(stock->name, word_list("single-copies"))) return true;
    const double copies = number_at(row, stock->index).value_or(0),
                 retail = price == nullptr ? 0 : number_at(row, price->index).value_or(0);
    return (size > 3 && std::fmod(copies, size) == 0) || std::ranges::any_of(all, [&](const Column& line) {
               const double value = number_at(row, line.index).value_or(0);
               return is_among(line.kind, " total") && value > 0 && value <= retail * copies &&
                      is_value_of(copies, numbers_in("price amount", all, row, line.index), all, row,
                                  line.index);
           });
}

} // namespace bookstore::shop::files
