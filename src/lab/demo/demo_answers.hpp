#pragma once
/// \file
/// Finds stale reads and double orders in the answers that the customers of `demo` get.
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <unordered_map>

namespace bookstore::ctl::demo {

/// Call the functions in the order of the events. A read is stale if it shows a book as it was before a sale
/// or a read that had ended when this read began. verify::check() refuses such a history, too, but must know
/// every change. Here other people may change the books, so versions decide, not stocks.
class Answers {
public:
    /// The lowest version that a read which begins now may show.
    std::uint64_t version_due(std::uint64_t book) const;
    /// A read has shown `version`. `due`: version_due() at its beginning.
    void read(std::uint64_t book, std::uint64_t version, std::uint64_t due);

    /// An attempt of the purchase `name` begins. Returns true for the first.
    bool begin_purchase(const std::string& name, std::uint64_t book);
    bool has_purchase(const std::string& name) const { return purchases_.contains(name); }
    /// The shop has answered an attempt with this order, even if the answer was then lost.
    void sold(const std::string& name, std::uint64_t order);
    bool has_order(std::uint64_t order) const { return orders_.contains(order); }

    std::uint64_t stale() const { return stale_; }
    /// Orders beyond the first of each purchase.
    std::uint64_t doubled() const { return doubled_; }
    /// Both counts begin at 0, and so do the versions: a recovered shop may show older ones.
    void reset();

private:
    struct Versions {
        std::uint64_t seen = 0, due = 0;
    };
    struct Purchase {
        std::uint64_t book = 0;
        std::uint64_t version_before = 0; ///< the highest that was seen before the first attempt
        bool has_order = false;
    };

    std::map<std::uint64_t, Versions> versions_; ///< by book
    std::unordered_map<std::string, Purchase> purchases_;
    std::set<std::uint64_t> orders_;
    std::uint64_t stale_ = 0, doubled_ = 0;
};

} // namespace bookstore::ctl::demo
