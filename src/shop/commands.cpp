#include <bookstore/shop/commands.hpp>

#include <algorithm>
#include <array>
#include <concepts>
#include <cstddef>
#include <type_traits>
#include <utility>

#include <bookstore/base/bytes.hpp>
#include <bookstore/base/limits.hpp>

namespace bookstore::shop {
namespace {

/// The first byte of an encoded value, for each alternative of its variant. Existing logs contain these
/// numbers: never give one to another type.
template <typename Variant>
using Kinds = std::array<std::uint8_t, std::variant_size_v<Variant>>;

constexpr Kinds<CatalogCommand> catalog_command_kinds{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13};
constexpr Kinds<CatalogOutcome> catalog_outcome_kinds{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14};
constexpr Kinds<OrderCommand> order_command_kinds{1};
constexpr Kinds<OrderOutcome> order_outcome_kinds{1, 2};

template <typename T, typename U>
concept Is = std::same_as<std::remove_const_t<T>, U>;

/// The encoded fields of each type, in order. `code` is an Encoder or a Decoder.
struct Fields {
    static void of(auto& code, Is<Book> auto& book) {
        code(book.id, book.title, book.topic, book.cost, book.stock, book.change_number);
    }
    static void of(auto& code, Is<Line> auto& line) { code(line.item, line.quantity); }
    static void of(auto& code, Is<SoldLine> auto& line) {
        code(line.item, line.title, line.quantity, line.cost);
    }
    static void of(auto& code, Is<Order> auto& order) {
        code(order.number, order.key, order.at, order.lines, order.total);
    }
    static void of(auto& code, Is<Shortage> auto& shortage) { code(shortage.item, shortage.stock); }

    static void of(auto& code, Is<LoadCatalog> auto& load) {
        code(load.part, load.last, load.books, load.waits_for_order_number);
    }
    static void of(auto& code, Is<Sell> auto& sell) { code(sell.key, sell.lines, sell.at); }
    static void of(auto& code, Is<SellAtTotal> auto& sale) { code(sale.sell, sale.total); }
    static void of(auto& code, Is<Update> auto& update) {
        code(update.item);
        code.optionals(update.delta, update.cost, update.terms.expected);
        key_of(code, update.terms);
    }
    static void of(auto& code, Is<AddBook> auto& add) {
        code(add.book);
        key_of(code, add.terms);
    }
    static void of(auto& code, Is<OrderRange> auto& range) { code(range.first, range.last); }
    static void of(auto& code, Is<ConfirmSales> auto& confirm) { code(confirm.recorded); }
    static void of(auto& code, Is<ForgetKeys> auto& forget) {
        code(forget.sales, forget.refusals, forget.changes);
    }
    static void of(auto& code, Is<KeyAge> auto& age) { code(age.sales, age.outcomes, age.seconds); }
    static void of(auto& code, Is<LimitMemory> auto& limit) { code(limit.bytes); }
    static void of(auto& code, Is<RenumberChanges> auto& renumber) {
        code(renumber.last_known, renumber.next);
    }
    static void of(auto& code, Is<ContinueOrders> auto& orders) { code(orders.next); }
    static void of(auto& code, Is<RecordOrder> auto& record) { code(record.order); }

    static void of(auto& code, Is<Sold> auto& sold) { code(sold.number, sold.lines, sold.total, sold.at); }
    static void of(auto& code, Is<AlreadySold> auto& sold) { code(sold.number); }
    static void of(auto& code, Is<OutOfStock> auto& refusal) { code(refusal.items); }
    static void of(auto& code, Is<UnknownItem> auto& unknown) { code(unknown.item); }
    static void of(auto& code, Is<TotalChanged> auto& changed) { code(changed.lines); }
    static void of(auto& code, Is<Updated> auto& updated) { code(updated.book); }
    static void of(auto& code, Is<UpdateRefused> auto& refused) { code(refused.book); }
    static void of(auto& code, Is<ConditionFailed> auto& failed) { code(failed.change_number); }

    template <typename T>
        requires std::is_empty_v<T>
    static void of(auto& /*code*/, T& /*no_fields*/) {}

private:
    static void key_of(auto& code, Is<ChangeTerms> auto& terms) {
        code(terms.key);
        if (!terms.key.empty()) code(terms.at);
    }
};

class Encoder {
public:
    explicit Encoder(std::uint8_t kind) {
        constexpr std::size_t usual_bytes = 128; // a purchase with one or two lines
        out_.reserve(usual_bytes);
        out_.u8(kind);
    }
    std::string take() { return out_.take(); }

    template <typename... Values>
    void operator()(const Values&... values) {
        (put(values), ...);
    }
    /// A byte with one bit for each value, 1 if it is present, then the present values.
    template <typename... Values>
    void optionals(const std::optional<Values>&... values) {
        unsigned present = 0, bit = 1;
        ((present |= values ? bit : 0u, bit <<= 1), ...);
        out_.u8(static_cast<std::uint8_t>(present));
        ((values ? put(*values) : void()), ...);
    }

private:
    void put(std::uint64_t v) { out_.varint(v); }
    void put(std::int64_t v) { out_.zigzag(v); }
    void put(bool v) { out_.boolean(v); }
    void put(ItemId v) { out_.varint(number(v)); }
    void put(OrderNumber v) { out_.varint(number(v)); }
    void put(base::WallTime v) { out_.zigzag(static_cast<std::int64_t>(v)); }
    void put(const std::string& v) { out_.string(v); }
    template <typename T>
    void put(const std::vector<T>& list) {
        out_.varint(list.size());
        for (const T& element : list)
            put(element);
    }
    template <typename T>
        requires std::is_class_v<T>
    void put(const T& value) {
        Fields::of(*this, value);
    }

    base::ByteWriter out_;
};

/// Least size of an encoded list element, to check a list's length before allocating memory.
template <typename T>
constexpr std::size_t bytes_min = 1;
template <>
constexpr std::size_t bytes_min<Book> = 6;
template <>
constexpr std::size_t bytes_min<Line> = 2;
template <>
constexpr std::size_t bytes_min<SoldLine> = 4;
template <>
constexpr std::size_t bytes_min<Shortage> = 2;
template <>
constexpr std::size_t bytes_min<OrderRange> = 2;

template <typename T>
constexpr bool is_line =
    std::is_same_v<T, Line> || std::is_same_v<T, SoldLine> || std::is_same_v<T, Shortage>;

class Decoder {
public:
    explicit Decoder(std::string_view in) : in_(in) {}
    std::uint8_t kind() { return in_.u8(); }
    bool complete() const { return in_.complete(); }

    template <typename... Values>
    void operator()(Values&... values) {
        (take(values), ...);
    }
    template <typename... Values>
    void optionals(std::optional<Values>&... values) {
        unsigned present = in_.u8();
        if ((present >> sizeof...(Values)) != 0) in_.fail();
        (((present & 1u) != 0 ? take(values.emplace()) : void(), present >>= 1), ...);
    }

private:
    void take(std::uint64_t& v) { v = in_.varint(); }
    void take(std::int64_t& v) { v = in_.zigzag(); }
    void take(bool& v) { v = in_.boolean(); }
    void take(ItemId& v) { v = ItemId{in_.varint()}; }
    void take(OrderNumber& v) { v = OrderNumber{in_.varint()}; }
    void take(base::WallTime& v) { v = base::WallTime{in_.zigzag()}; }
    void take(std::string& v) { v = in_.string(); }
    template <typename T>
    void take(std::vector<T>& list) {
        const std::size_t size = in_.count(bytes_min<T>);
        if (is_line<T> && size > base::limits::lines_per_order_max) return in_.fail();
        list.resize(size);
        for (T& element : list)
            take(element);
    }
    template <typename T>
        requires std::is_class_v<T>
    void take(T& value) {
        Fields::of(*this, value);
    }

    base::ByteReader in_;
};

template <typename Variant>
std::string encode_as(const Kinds<Variant>& kinds, const Variant& value) {
    Encoder code(kinds[value.index()]);
    std::visit([&](const auto& alternative) { code(alternative); }, value);
    return code.take();
}

template <typename Variant>
base::result<Variant> decode_as(const Kinds<Variant>& kinds, std::string_view bytes) {
    Decoder code(bytes);
    const auto index = static_cast<std::size_t>(std::ranges::find(kinds, code.kind()) - kinds.begin());
    Variant value;
    const auto decode_alternatives = [&]<std::size_t... I>(std::index_sequence<I...>) {
        return ((index == I && (code(value.template emplace<I>()), true)) || ...);
    };
    const bool known = decode_alternatives(std::make_index_sequence<std::variant_size_v<Variant>>{});
    if (!known || !code.complete()) return base::Errc::corrupt;
    return value;
}

} // namespace

std::string encode(const CatalogCommand& command) {
    return encode_as(catalog_command_kinds, command);
}
std::string encode(const CatalogOutcome& outcome) {
    return encode_as(catalog_outcome_kinds, outcome);
}
std::string encode(const OrderCommand& command) {
    return encode_as(order_command_kinds, command);
}
std::string encode(const OrderOutcome& outcome) {
    return encode_as(order_outcome_kinds, outcome);
}

base::result<CatalogCommand> decode_catalog_command(std::string_view bytes) {
    return decode_as<CatalogCommand>(catalog_command_kinds, bytes);
}
base::result<CatalogOutcome> decode_catalog_outcome(std::string_view bytes) {
    return decode_as<CatalogOutcome>(catalog_outcome_kinds, bytes);
}
base::result<OrderCommand> decode_order_command(std::string_view bytes) {
    return decode_as<OrderCommand>(order_command_kinds, bytes);
}
base::result<OrderOutcome> decode_order_outcome(std::string_view bytes) {
    return decode_as<OrderOutcome>(order_outcome_kinds, bytes);
}

} // namespace bookstore::shop
