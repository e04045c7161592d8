#include <bookstore/roles/protocol.hpp>

#include <algorithm>
#include <chrono>
#include <type_traits>

#include <bookstore/shop/quoted_key.hpp>

namespace bookstore::roles {
namespace {

/// With a length prefix, so that different queries never have the same key.
void append_text(std::string& key, char name, const std::optional<std::string>& text) {
    if (!text) return;
    key += '/';
    key += name;
    key += std::to_string(text->size());
    key += ':';
    key += *text;
}

} // namespace

std::string Query::cache_key() const {
    switch (shape) {
    case Shape::lookup:
        return "lookup/" + std::to_string(item);
    case Shape::book:
        return "book/" + std::to_string(item);
    case Shape::search:
        return "search/" + topic.value_or("");
    case Shape::topics:
        return "topics/" + std::to_string(limit) + "/" + topic.value_or("");
    case Shape::page:
        break;
    }
    std::string key = "page/" + std::to_string(after) + "/" + std::to_string(limit);
    append_text(key, 't', topic);
    append_text(key, 'q', words);
    return key;
}

std::vector<shop::Tag> Query::tags() const {
    switch (shape) {
    case Shape::lookup:
    case Shape::book:
        // The answer may be 404, which any new book can change: the shop assigns ids when a command is
        // applied.
        return {shop::item_tag(shop::ItemId{item}), shop::new_books_tag()};
    case Shape::search:
        return {shop::topic_tag(topic.value_or(""))};
    case Shape::topics: // books keep their topic, so only a new one can bring another
        return {shop::new_books_tag()};
    case Shape::page:
        break;
    }
    return {topic ? shop::topic_tag(*topic) : shop::new_books_tag()};
}

base::result<PurchaseAnswer> answer_repeated(const Purchase& purchase, const PurchaseAnswer& repeated,
                                             const base::result<FindOrderAnswer>& found) {
    // An order that is missing was lost with a majority of its group.
    if (!found || !found->order) return base::Errc::outcome_unknown;
    const shop::Order& order = *found->order;
    const bool same = shop::unquoted_key(order.key) == shop::unquoted_key(purchase.key) &&
                      shop::same_lines(shop::lines_asked(order.lines), purchase.lines) &&
                      purchase.expected_total.value_or(order.total) == order.total;
    PurchaseAnswer answer;
    answer.result = same ? PurchaseAnswer::Result::bought : PurchaseAnswer::Result::key_reused;
    if (same) answer.order = order;
    answer.times = repeated.times;
    return answer;
}

// The wire format. One function fields() for each type lists its fields in their order, for both directions.

namespace {

// The least bytes of an element, so that a damaged count cannot claim much memory.
constexpr std::size_t line_bytes_min = 2;      ///< item, quantity
constexpr std::size_t sold_line_bytes_min = 4; ///< item, length of the title, quantity, cost
constexpr std::size_t purchase_bytes_min = 2;  ///< length of the key, number of lines
constexpr std::size_t order_bytes_min = 5;     ///< number, length of the key, time, number of lines, total

template <typename Archive>
void fields(Archive& a, shop::Line& line) {
    a(line.item, line.quantity);
}

template <typename Archive>
void fields(Archive& a, shop::Shortage& shortage) {
    a(shortage.item, shortage.stock);
}

template <typename Archive>
void fields(Archive& a, shop::SoldLine& line) {
    a(line.item, line.title, line.quantity, line.cost);
}

template <typename Archive>
void fields(Archive& a, shop::Order& order) {
    a(order.number, order.key, order.at);
    a.list(order.lines, sold_line_bytes_min);
    a(order.total);
}

template <typename Archive>
void fields(Archive& a, TierTimes& times) {
    a(times.order, times.catalog);
}

template <typename Archive>
void fields(Archive& a, Query& query) {
    a.choice(query.shape, Query::Shape::topics);
    a(query.item, query.topic, query.words, query.after, query.limit, query.minimum_version);
}

template <typename Archive>
void fields(Archive& a, QueryAnswer& answer) {
    a.reserve(answer.body.size() + 64);
    auto status = static_cast<std::uint64_t>(answer.status);
    a(status, answer.body, answer.version);
    a.list(answer.tags);
    a(answer.times, answer.change_number);
    if constexpr (Archive::reading) {
        a.check(status == 200 || status == 404);
        answer.status = static_cast<int>(status);
    }
}

template <typename Archive>
void fields(Archive& a, LeaseRequest& request) {
    a(request.frontend);
    a.fixed(request.session);
    a(request.known_term);
}

template <typename Archive>
void fields(Archive& a, LeaseAnswer& answer) {
    a(answer.term, answer.fence, answer.duration_us, answer.epoch);
}

template <typename Archive>
void fields(Archive& a, Invalidation& invalidation) {
    a(invalidation.term, invalidation.index);
    a.fixed(invalidation.session);
    a.list(invalidation.tags);
}

template <typename Archive>
void fields(Archive& a, InvalidationAnswer& answer) {
    a.fixed(answer.session);
}

template <typename Archive>
void fields(Archive& a, NewLeader& leader) {
    a(leader.term, leader.slot);
}

template <typename Archive>
void fields(Archive& a, Purchase& purchase) {
    a(purchase.key);
    a.list(purchase.lines, line_bytes_min);
}

template <typename Archive>
void fields(Archive& a, PurchaseAnswer& answer) {
    a.choice(answer.result, PurchaseAnswer::Result::total_changed);
    a(answer.order);
    a.list(answer.shortages, line_bytes_min);
    a(answer.item, answer.times);
}

/// The expected totals follow the list, and only if there is one: other batches are readable at every feature
/// level.
template <typename Archive>
void fields(Archive& a, Purchases& batch) {
    static_assert(Archive::reading, "encode() writes a batch from pointers");
    a.list(batch.purchases, purchase_bytes_min, Purchases::count_max);
    std::size_t lines = 0;
    for (const Purchase& purchase : batch.purchases)
        lines += purchase.lines.size();
    a.check(lines <= Purchases::lines_max);
    if (a.complete()) return;
    for (Purchase& purchase : batch.purchases)
        a(purchase.expected_total);
    a.check(std::ranges::any_of(batch.purchases,
                                [](const Purchase& one) { return one.expected_total.has_value(); }));
}

template <typename Archive>
void fields(Archive& a, PurchaseAnswers& batch) {
    a.list(batch.answers, 1, Purchases::count_max);
}

template <typename Archive>
void fields(Archive& a, UnconfirmedRequest& request) {
    a(request.until, request.limit);
}

template <typename Archive>
void fields(Archive& a, UnconfirmedAnswer& answer) {
    a.list(answer.sales, order_bytes_min);
    a(answer.first, answer.last, answer.waits_for_order_number);
}

template <typename Archive>
void fields(Archive& a, FindOrderRequest& request) {
    a(request.number);
}

template <typename Archive>
void fields(Archive& a, FindOrderAnswer& answer) {
    a(answer.order);
}

constexpr std::uint64_t time_us_max = 86'400'000'000; ///< a day

class Writer {
public:
    static constexpr bool reading = false;

    template <typename... Values>
    void operator()(const Values&... values) {
        (write(values), ...);
    }
    void fixed(std::uint64_t value) { out_.u64(value); }
    template <typename Enum>
    void choice(Enum value, Enum /*last*/) {
        out_.u8(static_cast<std::uint8_t>(value));
    }
    template <typename T>
    void list(const std::vector<T>& values, std::size_t /*bytes_min*/ = 1, std::size_t /*count_max*/ = 0) {
        out_.varint(values.size());
        for (const T& value : values)
            write(value);
    }
    void reserve(std::size_t bytes) { out_.reserve(bytes); }
    std::string take() { return out_.take(); }

private:
    void write(std::uint64_t value) { out_.varint(value); }
    void write(std::uint32_t value) { out_.varint(value); }
    void write(std::int64_t value) { out_.zigzag(value); }
    void write(bool value) { out_.boolean(value); }
    void write(const std::string& value) { out_.string(value); }
    /// 0: none; else microseconds + 1.
    void write(const std::optional<base::Duration>& time) {
        if (!time) return out_.varint(0);
        const auto us =
            std::max<std::int64_t>(std::chrono::round<std::chrono::microseconds>(*time).count(), 0);
        out_.varint(std::min(static_cast<std::uint64_t>(us), time_us_max) + 1);
    }
    /// 0, or the Errc of a failure. Any other failure becomes outcome_unknown.
    void write(const base::result<PurchaseAnswer>& answer) {
        if (answer) {
            out_.u8(0);
            return write(*answer);
        }
        const bool ours = answer.error().category() == base::errc_category();
        out_.u8(static_cast<std::uint8_t>(ours ? answer.error().value()
                                               : static_cast<int>(base::Errc::outcome_unknown)));
    }
    template <typename T>
    void write(const std::optional<T>& value) {
        out_.boolean(value.has_value());
        if (value) write(*value);
    }
    template <typename T>
    void write(const T& value) {
        if constexpr (std::is_enum_v<T>)
            write(static_cast<std::underlying_type_t<T>>(value));
        else
            fields(*this, const_cast<T&>(value)); // a Writer changes nothing
    }

    base::ByteWriter out_;
};

class Reader {
public:
    static constexpr bool reading = true;

    explicit Reader(std::string_view bytes) : in_(bytes) {}

    template <typename... Values>
    void operator()(Values&... values) {
        (read(values), ...);
    }
    void fixed(std::uint64_t& value) { value = in_.u64(); }
    template <typename Enum>
    void choice(Enum& value, Enum last) {
        const std::uint8_t byte = in_.u8();
        check(byte <= static_cast<std::uint8_t>(last));
        value = in_.failed() ? Enum{} : static_cast<Enum>(byte);
    }
    template <typename T>
    void list(std::vector<T>& values, std::size_t bytes_min = 1, std::size_t count_max = SIZE_MAX) {
        const std::size_t count = in_.count(bytes_min);
        check(count <= count_max);
        if (in_.failed()) return;
        values.reserve(count);
        for (std::size_t i = 0; i < count && !in_.failed(); ++i) {
            T value{};
            read(value);
            values.push_back(std::move(value));
        }
    }
    void reserve(std::size_t) {}
    void check(bool valid) {
        if (!valid) in_.fail();
    }
    bool complete() const { return in_.complete(); }

private:
    void read(std::uint64_t& value) { value = in_.varint(); }
    void read(std::uint32_t& value) {
        const std::uint64_t wide = in_.varint();
        check(wide <= UINT32_MAX);
        value = static_cast<std::uint32_t>(wide);
    }
    void read(std::int64_t& value) { value = in_.zigzag(); }
    void read(bool& value) { value = in_.boolean(); }
    void read(std::string& value) { value = in_.string(); }
    void read(std::optional<base::Duration>& time) {
        const std::uint64_t us = in_.varint();
        check(us <= time_us_max + 1);
        if (us > 0) time = std::chrono::microseconds(std::min(us - 1, time_us_max));
    }
    void read(base::result<PurchaseAnswer>& answer) {
        base::Errc failure{};
        choice(failure, base::Errc::stopping);
        if (failure != base::Errc{})
            answer = failure;
        else
            read(*answer);
    }
    template <typename T>
    void read(std::optional<T>& value) {
        if (in_.boolean()) read(value.emplace());
    }
    template <typename T>
    void read(T& value) {
        if constexpr (std::is_enum_v<T>) {
            std::underlying_type_t<T> number{};
            read(number);
            value = T{number};
        } else {
            fields(*this, value);
        }
    }

    base::ByteReader in_;
};

template <typename Message>
std::string write(const Message& message) {
    Writer out;
    out(message);
    return out.take();
}

} // namespace

template <typename Message>
base::result<Message> decode(std::string_view bytes) {
    Reader in(bytes);
    Message message;
    in(message);
    if (!in.complete()) return base::Errc::corrupt;
    return message;
}

std::string encode(const std::vector<const Purchase*>& purchases) {
    Writer out;
    out(std::uint64_t{purchases.size()});
    for (const Purchase* purchase : purchases)
        out(*purchase);
    if (std::ranges::any_of(purchases, [](const Purchase* one) { return one->expected_total.has_value(); }))
        for (const Purchase* purchase : purchases)
            out(purchase->expected_total);
    return out.take();
}

std::string encode(const Purchases& batch) {
    std::vector<const Purchase*> purchases;
    for (const Purchase& purchase : batch.purchases)
        purchases.push_back(&purchase);
    return encode(purchases);
}
template base::result<Purchases> decode(std::string_view);

#define MESSAGE(Type)                                                                                        \
    std::string encode(const Type& message) {                                                                \
        return write(message);                                                                               \
    }                                                                                                        \
    template base::result<Type> decode(std::string_view)

MESSAGE(Query);
MESSAGE(QueryAnswer);
MESSAGE(LeaseRequest);
MESSAGE(LeaseAnswer);
MESSAGE(Invalidation);
MESSAGE(InvalidationAnswer);
MESSAGE(NewLeader);
MESSAGE(UnconfirmedRequest);
MESSAGE(UnconfirmedAnswer);
MESSAGE(Purchase);
MESSAGE(PurchaseAnswer);
MESSAGE(PurchaseAnswers);
MESSAGE(FindOrderRequest);
MESSAGE(FindOrderAnswer);

#undef MESSAGE

} // namespace bookstore::roles
