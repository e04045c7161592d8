#pragma once
/// \file
/// A list of strings in one buffer: commands that are proposed together, their results, the payload of a log
/// entry.
#include <cstddef>
#include <initializer_list>
#include <iterator>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <bookstore/platform/base/bytes.hpp>

namespace bookstore::replication {

/// Encoded as the number of strings, then each string (base::ByteWriter's varint and string).
class PackedStrings {
public:
    /// The views are valid until the list changes.
    class Iterator {
    public:
        using iterator_category = std::forward_iterator_tag;
        using value_type = std::string_view;
        using difference_type = std::ptrdiff_t;
        using pointer = const std::string_view*;
        using reference = std::string_view;

        Iterator() = default;
        explicit Iterator(std::string_view rest) : rest_(rest) {}
        std::string_view operator*() const { return base::ByteReader(rest_).string(); }
        Iterator& operator++() {
            base::ByteReader in(rest_);
            in.string();
            rest_.remove_prefix(rest_.size() - in.remaining());
            return *this;
        }
        Iterator operator++(int) {
            auto before = *this;
            ++*this;
            return before;
        }
        bool operator==(const Iterator& other) const { return rest_.size() == other.rest_.size(); }

    private:
        std::string_view rest_;
    };

    PackedStrings() = default;
    PackedStrings(std::initializer_list<std::string_view> strings);

    void add(std::string_view string);

    std::size_t size() const { return size_; }
    bool empty() const { return size_ == 0; }
    std::size_t bytes() const { return bytes_; } ///< of the strings without their lengths
    Iterator begin() const { return Iterator(strings_.view()); }
    Iterator end() const { return Iterator(); }
    std::string_view front() const { return *begin(); } ///< requires !empty()

    bool operator==(const PackedStrings& other) const { return strings_.view() == other.strings_.view(); }

    void write(base::ByteWriter& out) const;
    /// Nothing unless write() wrote `bytes`.
    static std::optional<PackedStrings> read(std::string_view bytes);

    /// The encoding of one list with the strings of all `lists`.
    static std::string join(const std::vector<const PackedStrings*>& lists);

private:
    base::ByteWriter strings_;
    std::size_t size_ = 0;
    std::size_t bytes_ = 0;
};

/// Views into what PackedStrings::write() wrote; nothing for any other bytes.
std::optional<std::vector<std::string_view>> read_views(std::string_view bytes);

} // namespace bookstore::replication
