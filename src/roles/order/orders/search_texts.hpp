#pragma once

/// \file
/// The names, titles and telephone numbers of orders, normalized for searching. They are kept only in memory.
/// No I/O.

#include <map>
#include <set>

#include <bookstore/shop/customers.hpp>

namespace bookstore::roles::order {

/// "Müller" finds "Muller" and "Mueller", and each of these finds "Müller". "obrien" finds "O’Brien".
struct NamePattern {
    explicit NamePattern(std::string_view sought);

    std::set<std::vector<std::string>> spellings; ///< each spelling's words, longest first
    std::string phone;                            ///< the digits, if the query looks like a phone number
};

/// The searchable texts of up to orders_max consecutive orders: those with the same index_of().
class SearchBlock {
public:
    static constexpr std::uint64_t orders_max = 256;
    static std::uint64_t index_of(shop::OrderNumber order) { return number(order) / orders_max; }

    explicit SearchBlock(std::uint64_t index) : index_(index) {}

    void add_order(const shop::Order& order);
    void add_customer(shop::OrderNumber order, std::uint64_t id, const shop::Customer& customer);
    /// Frees spare memory. Call it after the last addition.
    void finish();

    /// Returns the orders in which a single title, name or reference contains all words of `pattern`, or
    /// whose telephone number matches.
    std::set<shop::OrderNumber> find(const NamePattern& pattern) const;

    std::uint64_t index() const { return index_; }
    std::size_t order_count() const { return order_count_; }
    bool may_have(std::uint64_t customer) const { return customer >= first_id_ && customer <= last_id_; }
    std::size_t bytes() const { return sizeof *this + names_.bytes() + phones_.bytes(); }

private:
    /// Many short texts in one string.
    struct Texts {
        void add(shop::OrderNumber order, std::string_view text);
        std::string_view at(std::size_t i) const;
        std::size_t bytes() const { return all.capacity() + 4 * ends.capacity() + orders.capacity(); }

        std::string all;
        std::vector<std::uint32_t> ends;
        std::vector<std::uint8_t> orders; ///< each text's order, as an offset within the block
    };

    void add_name(shop::OrderNumber order, std::string_view text);

    std::uint64_t index_;
    std::size_t order_count_ = 0;
    std::uint64_t first_id_ = UINT64_MAX, last_id_ = 0;
    Texts names_, phones_;
};

/// Caches the newest blocks that fit in `bytes_max`. LRU eviction would not work: each search scans all
/// blocks, so every block would be evicted before its next use.
class SearchBlocks {
public:
    static constexpr std::size_t usual_bytes_max = 64u << 20;

    explicit SearchBlocks(std::size_t bytes_max = usual_bytes_max) : bytes_max_(bytes_max) {}

    /// Returns null if the block is not cached. The pointer is valid until the next keep() or drop().
    const SearchBlock* find(std::uint64_t index) const;
    void keep(SearchBlock block);
    /// Drops the blocks that may contain this customer, or all blocks if `customer` is 0.
    void drop(std::uint64_t customer);
    std::size_t bytes() const { return bytes_; }

private:
    using Blocks = std::map<std::uint64_t, SearchBlock>;
    Blocks::iterator erase(Blocks::iterator block);

    Blocks blocks_;
    std::size_t bytes_max_, bytes_ = 0;
};

} // namespace bookstore::roles::order
