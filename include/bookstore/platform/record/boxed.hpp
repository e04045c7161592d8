#pragma once

/// \file
/// Members that most records lack. Each takes the room of a pointer until it has a value. Its bytes, its JSON
/// and its row are those of the type that it replaces.

#include <memory>

#include <bookstore/platform/record/fields.hpp>

namespace bookstore::record {

/// Like std::optional, with the value on the heap. A copy has its own value; a move leaves nothing behind.
template <typename T>
class Boxed {
public:
    using value_type = T;

    Boxed() = default;
    Boxed(std::nullopt_t /*nothing*/) {}
    Boxed(T value) : value_(std::make_unique<T>(std::move(value))) {}
    template <std::same_as<T> Same>
    Boxed(std::optional<Same> value) : value_(value ? std::make_unique<T>(std::move(*value)) : nullptr) {}
    Boxed(const Boxed& other) : value_(other ? std::make_unique<T>(*other) : nullptr) {}
    Boxed(Boxed&&) noexcept = default;
    ~Boxed() = default;

    Boxed& operator=(const Boxed& other) {
        if (this != &other) *this = Boxed(other);
        return *this;
    }
    Boxed& operator=(Boxed&&) noexcept = default;

    bool has_value() const { return value_ != nullptr; }
    explicit operator bool() const { return has_value(); }
    T& operator*() { return *value_; }
    const T& operator*() const { return *value_; }
    T* operator->() { return value_.get(); }
    const T* operator->() const { return value_.get(); }
    T value_or(T otherwise) const { return value_ ? T(*value_) : std::move(otherwise); }
    std::optional<T> unboxed() const { return value_ ? std::optional(*value_) : std::nullopt; }

    T& emplace() { return *(value_ = std::make_unique<T>()); }
    T& emplace(T value) { return *(value_ = std::make_unique<T>(std::move(value))); }
    void reset() { value_.reset(); }

    bool operator==(const Boxed& other) const {
        return value_ && other ? *value_ == *other : has_value() == other.has_value();
    }

private:
    std::unique_ptr<T> value_;
};

template <typename T>
inline constexpr bool is_optional<Boxed<T>> = true;

/// A text that is usually empty.
class BoxedText {
public:
    BoxedText& operator=(std::string_view text) {
        text_ = text.empty() ? Boxed<std::string>() : Boxed(std::string(text));
        return *this;
    }

    bool empty() const { return !text_; }
    operator std::string_view() const { return text_ ? *text_ : std::string_view(""); }
    std::string text() const { return text_.value_or(""); }

    bool operator==(const BoxedText&) const = default;
    bool operator==(std::string_view other) const { return std::string_view(*this) == other; }

private:
    Boxed<std::string> text_;
};

} // namespace bookstore::record
