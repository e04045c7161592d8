#include "shop/rows.hpp"

#include <algorithm>
#include <charconv>
#include <limits>
#include <stdexcept>
#include <utility>
#include <variant>

#include <boost/algorithm/hex.hpp>

namespace bookstore::shop {
namespace {

void append(std::string& text, auto integer) {
    constexpr std::size_t digits_max = 20;
    char digits[digits_max];
    const auto end = std::to_chars(digits, digits + digits_max, integer).ptr;
    text += std::string_view(digits, end);
}

void append_line(std::string& text, ItemId item, std::int64_t quantity) {
    append(text, number(item));
    text += " x ";
    append(text, quantity);
}

/// Reads a text from its beginning. After a mismatch complete() stays false.
class Scanner {
public:
    explicit Scanner(std::string_view text) : text_(text) {}

    template <typename Integer>
    Integer integer() {
        Integer value{};
        const auto [end, error] = std::from_chars(text_.data(), text_.data() + text_.size(), value);
        if (error != std::errc{})
            failed_ = true;
        else
            text_.remove_prefix(static_cast<std::size_t>(end - text_.data()));
        return value;
    }
    void expect(std::string_view word) { failed_ = !skip(word) || failed_; }
    bool skip(std::string_view word) {
        if (!text_.starts_with(word)) return false;
        text_.remove_prefix(word.size());
        return true;
    }
    Line line() {
        Line line;
        line.item = ItemId{integer<std::uint64_t>()};
        expect(" x ");
        line.quantity = integer<std::int64_t>();
        return line;
    }
    std::string rest() { return std::string(std::exchange(text_, {})); }
    bool complete() const { return !failed_ && text_.empty(); }

private:
    std::string_view text_;
    bool failed_ = false;
};

SoldLine scan_sold(Scanner& in) {
    SoldLine sold;
    const Line line = in.line();
    sold.item = line.item;
    sold.quantity = line.quantity;
    in.expect(" @ ");
    sold.cost = in.integer<std::int64_t>();
    in.expect(" ");
    sold.title = in.rest();
    return sold;
}

RefusedLine scan_refused(Scanner& in) {
    RefusedLine refused{in.line()};
    if (in.skip(", unknown")) {
        refused.unknown = true;
    } else if (in.skip(" @ ")) {
        refused.cost = in.integer<std::int64_t>();
        if (in.skip(" of ")) refused.total = in.integer<std::int64_t>();
    } else if (in.skip(", ")) {
        refused.left = in.integer<std::int64_t>();
        in.expect(" left");
    }
    return refused;
}

template <typename T>
std::optional<std::vector<T>> parse_lines(std::string_view text, T (*scan)(Scanner&)) {
    std::vector<T> lines;
    for (std::size_t start = 0; start <= text.size();) {
        const std::size_t end = std::min(text.find('\n', start), text.size());
        Scanner in(text.substr(start, end - start));
        lines.push_back(scan(in));
        if (!in.complete()) return std::nullopt;
        start = end + 1;
    }
    // "01" reads as 1, but its row has another hash.
    if (to_text(lines) != text) return std::nullopt;
    return lines;
}

} // namespace

SaleRow SaleRow::of(const Order& order) {
    return {order.number,         order.key,      order.at,        order.total,
            to_text(order.lines), order.shipping, order.tax_on_top};
}

Order SaleRow::order() const {
    Order order{number, key,      at,        parse_sold_lines(lines).value_or(std::vector<SoldLine>()),
                total,  shipping, tax_on_top};
    if (const auto problem = record::check(order))
        throw std::runtime_error("sale " + std::to_string(shop::number(number)) + ": " + *problem);
    return order;
}

std::string to_text(const std::vector<SoldLine>& lines) {
    constexpr std::size_t usual_number_bytes = 32; // in one line
    std::string text;
    std::size_t bytes = 0;
    for (const SoldLine& line : lines)
        bytes += line.title.size() + usual_number_bytes;
    text.reserve(bytes);
    for (const SoldLine& line : lines) {
        if (!text.empty()) text += '\n';
        append_line(text, line.item, line.quantity);
        text += " @ ";
        append(text, line.cost);
        text += ' ';
        text += line.title;
    }
    return text;
}

std::string to_text(const std::vector<RefusedLine>& lines) {
    std::string text;
    for (const RefusedLine& refused : lines) {
        if (!text.empty()) text += '\n';
        append_line(text, refused.line.item, refused.line.quantity);
        if (refused.unknown) text += ", unknown";
        if (refused.cost) append(text += " @ ", *refused.cost);
        if (refused.total) append(text += " of ", *refused.total);
        if (!refused.left) continue;
        text += ", ";
        append(text, *refused.left);
        text += " left";
    }
    return text;
}

std::string to_text(const RememberedChange& change) {
    std::string text = "request ";
    append(text, change.request);
    text += ": ";
    const auto append_book = [&](const Book& book) {
        append_line(text, book.id, book.stock);
        text += " @ ";
        append(text, book.cost);
        text += ", version ";
        append(text, book.change_number);
        if (book.reserved != 0) append(text += ", reserved ", book.reserved);
        if (book.orderable != 0) append(text += ", orderable ", book.orderable);
        if (book.waiting != 0) append(text += ", waiting ", book.waiting);
    };
    if (const auto* updated = std::get_if<Updated>(&change.outcome)) {
        append_book(updated->book);
    } else if (const auto* refused = std::get_if<UpdateRefused>(&change.outcome)) {
        append_book(refused->book);
        text += ", refused";
    } else if (const auto* unknown = std::get_if<UnknownItem>(&change.outcome)) {
        append(text, number(unknown->item));
        text += " unknown";
    } else if (std::holds_alternative<IdTaken>(change.outcome)) {
        text += "id taken";
    } else {
        CatalogOutcome kept = change.outcome;
        if (auto* several = std::get_if<StockChanged>(&kept))
            for (Book& book : several->books)
                book = with_numbers_of({book.id, "", ""}, book);
        text += "bytes " + boost::algorithm::hex_lower(encode(kept));
    }
    return text;
}

std::string to_text(const std::vector<OrderRange>& ranges) {
    std::string text;
    for (const auto& [first, last] : ranges) {
        if (!text.empty()) text += ' ';
        append(text, number(first));
        text += '-';
        append(text, number(last));
    }
    return text;
}

std::string to_text(KeyHash hash) {
    std::string text = "hash ";
    append(text, hash.value);
    return text;
}

std::optional<std::vector<SoldLine>> parse_sold_lines(std::string_view text) {
    return parse_lines(text, scan_sold);
}

std::optional<std::vector<RefusedLine>> parse_refused_lines(std::string_view text) {
    auto lines = parse_lines(text, scan_refused);
    if (!lines) return std::nullopt;
    const auto fits = [priced = lines->front().cost.has_value()](const RefusedLine& line) {
        return line.cost.has_value() == priced && line.cost.value_or(0) >= 0 && line.cost <= amount_max;
    };
    return std::ranges::all_of(*lines, fits) ? std::move(lines) : std::nullopt;
}

std::optional<RememberedChange> parse_change(std::string_view text) {
    Scanner in(text);
    RememberedChange change;
    in.expect("request ");
    change.request = in.integer<std::uint64_t>();
    in.expect(": ");
    if (in.skip("id taken")) {
        change.outcome = IdTaken{};
    } else if (in.skip("bytes ")) {
        const std::string hex = in.rest();
        if (hex.size() % 2 != 0 || hex.find_first_not_of("0123456789abcdef") != std::string::npos)
            return std::nullopt;
        auto outcome = decode_catalog_outcome(boost::algorithm::unhex(hex));
        if (!outcome) return std::nullopt;
        change.outcome = std::move(*outcome);
    } else {
        Book book;
        book.id = ItemId{in.integer<std::uint64_t>()};
        if (in.skip(" unknown")) {
            change.outcome = UnknownItem{book.id};
        } else {
            in.expect(" x ");
            book.stock = in.integer<std::int64_t>();
            in.expect(" @ ");
            book.cost = in.integer<std::int64_t>();
            in.expect(", version ");
            book.change_number = in.integer<std::uint64_t>();
            if (in.skip(", reserved ")) book.reserved = in.integer<std::int64_t>();
            if (in.skip(", orderable ")) book.orderable = in.integer<std::int64_t>();
            if (in.skip(", waiting ")) book.waiting = in.integer<std::int64_t>();
            if (in.skip(", refused"))
                change.outcome = UpdateRefused{std::move(book)};
            else
                change.outcome = Updated{std::move(book)};
        }
    }
    if (!in.complete() || to_text(change) != text) return std::nullopt;
    return change;
}

std::optional<std::vector<OrderRange>> parse_ranges(std::string_view text) {
    Scanner in(text);
    std::vector<OrderRange> ranges;
    do {
        const OrderNumber first{in.integer<std::uint64_t>()};
        in.expect("-");
        ranges.push_back({first, OrderNumber{in.integer<std::uint64_t>()}});
    } while (in.skip(" "));
    if (!in.complete() || to_text(ranges) != text) return std::nullopt;
    return ranges;
}

std::optional<KeyHash> parse_key_hash(std::string_view text) {
    Scanner in(text);
    in.expect("hash ");
    const KeyHash hash{in.integer<std::uint64_t>()};
    if (!in.complete() || to_text(hash) != text) return std::nullopt;
    return hash;
}

} // namespace bookstore::shop
