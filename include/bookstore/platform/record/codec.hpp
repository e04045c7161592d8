#pragma once

/// \file
/// The bytes of records, in logs and between processes. The format only grows.
///
/// A record is its original fields in order. A list begins with its length, an optional value with a byte,
/// and a variant with its index plus 1, so alternatives are only ever appended. Added fields (Rules::since)
/// follow the whole value, and only those that differ from their default: the position of their record among
/// the records of the value, their index, and their bytes as a string. So a missing field reads as its
/// default, and a value without added fields has the bytes that it always had.
///
/// A record may define `static void code(auto& codec, auto& self)` for another layout of its original fields,
/// and `bool decodable() const` for a condition on the result.

#include <algorithm>
#include <chrono>
#include <variant>

#include <bookstore/platform/base/bytes.hpp>
#include <bookstore/platform/base/time.hpp>
#include <bookstore/platform/record/fields.hpp>

namespace bookstore::record {

/// Durations are sent in microseconds, up to a day.
inline constexpr std::uint64_t duration_us_max = 86'400'000'000;

/// The integer type of an integer or an enum.
template <typename T>
using Integer = std::conditional_t<std::is_enum_v<T>, std::underlying_type<T>, std::type_identity<T>>::type;

/// Whether `Value` is an enumerator. The function's name ends in "Action::pay]" then, and else in
/// "(Action)7]".
template <auto Value>
consteval bool is_enumerator() {
    const std::string_view name = __PRETTY_FUNCTION__;
    return name[name.find_last_of(":) ")] == ':';
}

/// An enum of one byte is a choice. Its function levels_of() lists the feature level of each value.
template <typename T>
concept Choice = std::is_enum_v<T> && sizeof(T) == 1;

/// The parts that encoder and decoder share.
class Codec {
public:
    /// The lowest feature level at which the value can be read.
    std::uint64_t feature_level() const { return level_; }

protected:
    void need(std::uint64_t level) { level_ = std::max(level_, level); }

    /// Notes the level of a choice or a Word. False for a choice that this program does not have.
    template <typename T>
    bool need_value(const T& v, const Rules& rules) {
        if constexpr (Choice<T>) {
            constexpr auto levels = levels_of(T());
            static_assert(is_enumerator<T(levels.size() - 1)>() && !is_enumerator<T(levels.size())>(),
                          "levels_of() needs one feature level for each value of the enum");
            if (static_cast<std::size_t>(v) >= levels.size()) return false;
            need(levels[static_cast<std::size_t>(v)]);
        } else if constexpr (!Number<T>) {
            if (rules.level_of != nullptr) need(rules.level_of(v));
        }
        return true;
    }

    /// Codes the original fields, and returns the position of the record.
    template <typename R>
    std::uint64_t code_original(auto& codec, R& record) {
        using Type = std::remove_const_t<R>;
        if constexpr (requires { +Type::feature_level; }) need(Type::feature_level);
        if constexpr (requires { Type::code(codec, record); }) {
            Type::code(codec, record);
        } else {
            for_each_field<Type>([&]<typename F>(F) {
                static_assert((F::rules.since == 0) == (F::index < original_count<Type>),
                              "added fields come last in the list");
                if constexpr (F::rules.since == 0) codec.value(F::of(record), F::rules);
            });
        }
        return records_++;
    }

private:
    std::uint64_t level_ = 1;
    std::uint64_t records_ = 0;
};

class Encoder : public Codec {
public:
    Encoder() : Encoder(usual_bytes) {}

    void operator()(const auto&... values) { (value(values), ...); }

    /// A byte with one bit for each value, 1 if it is present, then the present values.
    void optionals(const auto&... values) {
        unsigned present = 0, bit = 1;
        ((present |= values ? bit : 0u, bit <<= 1), ...);
        out_.u8(static_cast<std::uint8_t>(present));
        ((values ? value(*values) : void()), ...);
    }

    template <typename T>
    void value(const T& v, const Rules& rules = {}) {
        if constexpr (Record<T>) {
            const std::uint64_t position = code_original(*this, v);
            for_each_field<T>([&]<typename F>(F) {
                if constexpr (F::rules.since > 0)
                    if (!F::is_default(v)) add(position, F::index, F::of(v), F::rules);
            });
        } else if constexpr (is_list<T>) {
            out_.varint(v.size());
            for (const auto& element : v)
                value(element);
        } else if constexpr (is_optional<T>) {
            out_.boolean(v.has_value());
            if (v) value(*v, rules);
        } else if constexpr (!Number<T>) {
            out_.string(v);
            need_value(v, rules);
        } else if constexpr (std::is_signed_v<Integer<T>>) {
            out_.zigzag(static_cast<std::int64_t>(v));
        } else {
            const auto number = static_cast<std::uint64_t>(v);
            rules.fixed ? out_.u64(number) : out_.varint(number);
            need_value(v, rules);
        }
    }

    template <typename... Alternatives>
    void value(const std::variant<Alternatives...>& v, const Rules& = {}) {
        out_.u8(static_cast<std::uint8_t>(v.index() + 1));
        std::visit([this](const auto& alternative) { this->value(alternative); }, v);
    }

    /// 0 and the value, or the Errc of a failure. Any other failure becomes outcome_unknown.
    template <typename T>
    void value(const base::result<T>& v, const Rules& = {}) {
        const bool ours = v || v.error().category() == base::errc_category();
        out_.u8(static_cast<std::uint8_t>(ours ? v.error().value()
                                               : static_cast<int>(base::Errc::outcome_unknown)));
        if (v) value(*v);
    }

    /// 0: none; else microseconds + 1.
    void value(const std::optional<base::Duration>& v, const Rules& = {}) {
        if (!v) return out_.varint(0);
        const auto us = std::max<std::int64_t>(std::chrono::round<std::chrono::microseconds>(*v).count(), 0);
        out_.varint(std::min(static_cast<std::uint64_t>(us), duration_us_max) + 1);
    }

    std::string take() {
        out_.raw(added_.view());
        return out_.take();
    }

private:
    static constexpr std::size_t usual_bytes = 128; ///< a purchase with one or two lines

    explicit Encoder(std::size_t reserved_bytes) { out_.reserve(reserved_bytes); }

    template <typename T>
    void add(std::uint64_t position, std::size_t index, const T& v, const Rules& rules) {
        Encoder inner(requires { v->fields(); } ? usual_bytes : 0); // most other values fit a short string
        inner.value(v, rules);
        need(std::max(rules.since, inner.feature_level()));
        if (added_.size() == 0) added_.reserve(usual_bytes);
        added_.varint(position);
        added_.varint(index);
        added_.string(inner.take());
    }

    base::ByteWriter out_, added_;
};

class Decoder : public Codec {
public:
    /// Fills `v`, which has its default value. False unless an Encoder wrote `bytes`.
    template <typename T>
    bool decode(std::string_view bytes, T& v, const Rules& rules = {}) {
        in_ = base::ByteReader(bytes);
        value(v, rules);
        if (in_.failed() || in_.complete()) return in_.complete();
        // The first pass has found where the added fields begin. The second gives them to their records,
        // and uses the memory of the first again.
        const std::size_t original_bytes = bytes.size() - in_.remaining();
        *this = Decoder();
        in_ = base::ByteReader(bytes.substr(0, original_bytes));
        added_ = base::ByteReader(bytes.substr(original_bytes));
        read_added();
        value(v, rules);
        return in_.complete() && added_.complete() && !next_;
    }

    void operator()(auto&... values) { (value(values), ...); }

    void optionals(auto&... values) {
        unsigned present = in_.u8();
        require((present >> sizeof...(values)) == 0);
        (((present & 1u) != 0 ? value(values.emplace()) : void(), present >>= 1), ...);
    }

    /// Of the bounds, only the length of a list counts here: a state machine refuses other invalid values.
    template <typename T>
    void value(T& v, const Rules& rules = {}) {
        if constexpr (Record<T>) {
            const std::uint64_t position = code_original(*this, v);
            for_each_field<T>([&]<typename F>(F) {
                if constexpr (F::rules.since > 0) {
                    if (!next_ || next_->position != position || next_->index != F::index) return;
                    take_added(next_->bytes, F::of(v), F::rules);
                    require(!F::is_default(v));
                }
            });
            if constexpr (requires { v.decodable(); }) require(v.decodable());
        } else if constexpr (is_list<T>) {
            const std::size_t length = in_.count();
            if (std::cmp_greater(length, rules.max)) return in_.fail();
            v.reserve(std::min(length, reserved_max));
            for (std::size_t i = 0; i < length && !in_.failed(); ++i)
                value(i < v.size() ? v[i] : v.emplace_back());
        } else if constexpr (is_optional<T>) {
            if (in_.boolean()) value(v ? *v : v.emplace(), rules);
        } else if constexpr (!Number<T>) {
            if (const std::string_view text = in_.string(); !text.empty() || !v.empty()) v = text;
            need_value(v, rules);
        } else if constexpr (std::is_signed_v<Integer<T>>) {
            const std::int64_t wide = in_.zigzag();
            require(std::in_range<Integer<T>>(wide));
            v = static_cast<T>(wide);
        } else {
            const std::uint64_t number = rules.fixed ? in_.u64() : in_.varint();
            require(number <= std::numeric_limits<Integer<T>>::max());
            v = static_cast<T>(number);
            require(need_value(v, rules));
        }
    }

    template <typename... Alternatives>
    void value(std::variant<Alternatives...>& v, const Rules& = {}) {
        const std::size_t kind = in_.u8();
        require([&]<std::size_t... I>(std::index_sequence<I...>) {
            return ((kind == I + 1 && (this->value(alternative<I>(v)), true)) || ...);
        }(std::index_sequence_for<Alternatives...>()));
    }

    template <typename T>
    void value(base::result<T>& v, const Rules& = {}) {
        const std::uint8_t failure = in_.u8();
        if (failure == 0) return value(*v);
        if (failure > static_cast<int>(base::Errc::stopping)) return in_.fail();
        v = static_cast<base::Errc>(failure);
    }

    void value(std::optional<base::Duration>& v, const Rules& = {}) {
        const std::uint64_t us = in_.varint();
        if (us > duration_us_max + 1) return in_.fail();
        if (us > 0) v = std::chrono::microseconds(us - 1);
    }

private:
    static constexpr std::size_t reserved_max = 256; ///< a damaged length may claim any number of elements

    struct AddedField {
        std::uint64_t position, index;
        std::string_view bytes;
    };

    template <std::size_t I, typename Variant>
    static std::variant_alternative_t<I, Variant>& alternative(Variant& v) {
        return v.index() == I ? std::get<I>(v) : v.template emplace<I>();
    }

    void require(bool valid) {
        if (!valid) in_.fail();
    }

    void read_added() {
        next_.reset();
        if (added_.remaining() > 0) next_ = AddedField{added_.varint(), added_.varint(), added_.string()};
    }

    void take_added(std::string_view bytes, auto& v, const Rules& rules) {
        Decoder inner;
        require(inner.decode(bytes, v, rules));
        need(std::max(rules.since, inner.feature_level()));
        read_added();
    }

    base::ByteReader in_{{}}, added_{{}};
    std::optional<AddedField> next_; ///< read from added_, and not yet given to its record
};

std::string encode(const auto& value) {
    Encoder encoder;
    encoder.value(value);
    return encoder.take();
}

/// Errc::corrupt for bytes that encode() does not produce. Uses memory only for elements that the input has,
/// whatever lengths it claims.
template <typename T>
base::result<T> decode(std::string_view bytes) {
    T value{};
    if (!Decoder().decode(bytes, value)) return base::Errc::corrupt;
    return value;
}

/// The feature level that an encoded `T` needs; nothing when `bytes` are no `T`.
template <typename T>
std::optional<std::uint64_t> feature_level_of(std::string_view bytes) {
    T value{};
    Decoder decoder;
    return decoder.decode(bytes, value) ? std::optional(decoder.feature_level()) : std::nullopt;
}

} // namespace bookstore::record
