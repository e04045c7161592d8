#pragma once
/// \file
/// Finds stale reads, double orders and lost orders in the answers that the customers of `demo` get.
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <unordered_map>

#include <bookstore/platform/base/time.hpp>

namespace bookstore::ctl::demo {

/// The customers' record compared with the shop's data. A purchase is one copy of one book.
struct Counts {
    std::uint64_t bought = 0;    ///< see Answers::bought()
    std::uint64_t sold = 0;      ///< copies that the catalog has sold to them
    std::uint64_t under_way = 0; ///< purchases without an answer: perhaps sold already
    std::uint64_t lost = 0;      ///< confirmed, but the shop does not know them
    std::uint64_t extra = 0;     ///< copies sold that nobody has ordered
    std::uint64_t stale = 0;     ///< reads; see Answers
    std::uint64_t doubled = 0;   ///< further orders of one purchase
    base::TimePoint checked{};   ///< when

    /// Decides the exit status. `damage_allowed`: a safeguard was left out, so a double order is no fault.
    bool are_sound(bool damage_allowed) const {
        return lost + extra + stale == 0 && (doubled == 0 || damage_allowed);
    }
};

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
    /// Records that the customer has received the answer to the purchase `name`, with its order and key.
    void confirmed(const std::string& name, std::uint64_t order, const std::string& key);
    /// Records that the customer has stopped waiting for the purchase `name`. The purchase counts as bought
    /// as soon as it has an order.
    void stop_waiting(const std::string& name);
    /// An order server shows this order with this key.
    void shown(std::uint64_t order, const std::string& key);
    bool has_order(std::uint64_t order) const { return orders_.contains(order); }

    /// Counts the purchases that have an order and whose customer has the answer or has stopped waiting.
    std::uint64_t bought() const { return bought_; }
    std::uint64_t stale() const { return stale_; }
    /// Orders beyond the first of each purchase.
    std::uint64_t doubled() const { return doubled_; }
    /// Confirmed orders whose number the shop has given to another key.
    std::uint64_t replaced() const { return replaced_.size(); }
    /// Purchases that have an order, but whose customer still waits.
    std::uint64_t unheard() const { return ordered_ - bought_; }
    /// The damage so far is forgotten, and so are the versions: a recovered shop may show older ones.
    /// Double orders count as bought from now on, and `lost` purchases no longer do.
    void reset(std::uint64_t lost = 0);

private:
    struct Versions {
        std::uint64_t seen = 0, due = 0;
    };
    struct Purchase {
        std::uint64_t book = 0;
        std::uint64_t version_before = 0; ///< the highest that was seen before the first attempt
        bool has_order = false, is_awaited = true;
    };

    std::map<std::uint64_t, Versions> versions_; ///< by book
    std::unordered_map<std::string, Purchase> purchases_;
    std::set<std::uint64_t> orders_, replaced_;
    std::map<std::uint64_t, std::string> keys_; ///< of confirmed orders, by number
    std::uint64_t stale_ = 0, doubled_ = 0;
    std::uint64_t ordered_ = 0, bought_ = 0; ///< purchases
};

} // namespace bookstore::ctl::demo
