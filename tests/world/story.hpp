#pragma once
/// \file
/// Events that happen in reality, and that the staff enters into a shop. After each, both must agree.
#include <cstdlib>
#include <set>

#include "world/inspector.hpp"

namespace bookstore::api::world {

inline std::uint64_t from_environment(const char* name, std::uint64_t otherwise) {
    const char* value = std::getenv(name);
    return value == nullptr ? otherwise : std::stoull(value);
}

struct Stage {
    Reality reality;
    std::int64_t shipping = 390;
    bool invoices_all = false;
};

/// A sale at the counter, as the clerk types it.
struct Sale {
    struct Discount {
        std::int64_t percent = 0, amount = 0; ///< at most one of them
    };
    struct Scan {
        std::size_t title = 0;
        std::int64_t copies = 1, price = 0; ///< 0: the list price
        Discount discount = {};
    };

    std::vector<Scan> scans;
    Discount discount = {};
    std::int64_t voucher = 0;
    std::string method = "cash"; ///< pays the rest
};

/// What becomes of the price of returned copies.
enum class Money { refunded, in_two_steps, owed, kept };

/// How a supplier's note gives the cost of its copies.
enum class Terms { price, total, free, unstated };

/// An event returns false, and does nothing, if it cannot happen now. It throws Disagreement. `who` and
/// `title` are positions in Reality, and `which` names a Customer::pile().
class Story {
public:
    using Event = std::function<bool()>;

    explicit Story(const Stage& stage);

    const Reality& reality() const { return reality_; }
    const std::string& text() const { return text_; }
    void end() { inspector_.inspect_history(); }

    // Shelves
    /// Only a delivery that is not `scanned` can be corrected or undone.
    bool deliver(std::size_t title, std::int64_t copies, Terms terms = Terms::price, bool scanned = false);
    bool lose(std::size_t title, std::int64_t copies, bool by_count);
    bool reserve(std::size_t title);
    bool go_out_of_print(std::size_t title);
    bool pass_month();
    bool order_from_supplier(std::size_t title, std::int64_t copies);
    /// Any `delivery` above 0 names one of the title's deliveries.
    bool return_to_supplier(std::size_t title, std::int64_t copies, std::size_t delivery = 0);

    // The counter: counter.cpp. The shop must refuse a sale without copies, and a void after a count.
    bool sell(const Sale& sale);
    bool void_sale(std::size_t who);
    /// Gives the pile the other rate.
    bool correct_tax_class(std::size_t who, std::size_t which);

    // Orders
    bool order(const Copies& wanted, bool by_post = false, bool by_card = false);
    bool ship(std::size_t who);
    bool cancel(std::size_t who);
    bool invoice(std::size_t who);
    /// A refund has all that the shop then owes, less `fee`. An open order can exchange a copy: Money::kept.
    bool bring_back(std::size_t who, std::size_t which, std::int64_t copies, Money money = Money::refunded,
                    std::int64_t fee = 0);
    bool stop_waiting(std::size_t who, std::size_t title);

    // Money
    bool transfer(std::size_t who, std::int64_t amount);
    bool pay(std::size_t who) { return transfer(who, inspector_.balance(reality_.customers.at(who))); }
    bool pay_back(std::size_t who, std::int64_t most = 1'000'000);
    bool lower(std::size_t who, std::size_t which, std::int64_t amount);
    /// Lowers a price of a paid order, and refunds that in the same step.
    bool goodwill(std::size_t who, std::size_t which, std::int64_t amount);
    bool lower_shipping(std::size_t who, std::int64_t amount);
    bool write_off(std::size_t who);
    bool keep_surplus(std::size_t who);
    bool dispute(std::size_t who, bool is_lost);
    bool refund_in_dashboard(std::size_t who);

    // Mistakes. After the undoing, the shop must show exactly the numbers from before.
    bool mistake(std::size_t who, const Event& step);
    bool mistaken_transfer(std::size_t who, std::int64_t amount);
    /// After an owed return, enters the last payment again in three parts. `first` 0: that part is the
    /// balance.
    bool split_payment(std::size_t who, std::int64_t first);
    bool mistaken_delivery(std::size_t title, std::int64_t copies, Terms terms = Terms::price);
    // Mistakes that are noticed only after another event.
    bool cancel_wrong_order(std::size_t who, const Event& meanwhile);
    bool ship_wrong_order(std::size_t who, const Event& meanwhile);
    bool count_after_wrong_shipment(std::size_t who);
    /// A cancellation without restocking, and then a delta: for the same copies, or for `further` ones.
    bool restock_after_wrong_loss(std::size_t who, std::size_t title, bool further);
    /// `corrected`: the terms of the right note. If it states a cost, the first one was misread, too.
    bool misread_delivery(std::size_t title, std::int64_t read, std::int64_t real, const Event& meanwhile,
                          Terms corrected = Terms::unstated);

private:
    Json send(std::string_view method, const std::string& target, const std::string& body);
    Json post(const Customer& customer, const std::string& step, const std::string& body = "{}");
    /// The shop must ask first if `price` is above the title's selling price, and only then.
    Json send_price(std::size_t title, std::int64_t price, std::string target, const std::string& body);
    void open_counter();
    /// Compares the lines of a sale with its scans, and gives the customer their piles.
    void read_receipt(Customer& customer, const Sale& sale, const Json& order);
    void note_count(std::size_t title);
    /// The member by which a request names the pile, such as `"line": 2`.
    static std::string name_of(const Customer& customer, const Pile& pile);
    std::int64_t suggested_refund(const Customer& customer, const Pile& pile, std::int64_t copies);
    void refund(Customer& customer, const std::string& lines, std::int64_t amount);
    /// `was_counted`: the copies keep the value with which a count has found them.
    bool take_back(const Event& wrong, const Event& undo, bool was_counted = false);
    /// Lets the shop finish its work, and compares it with reality. Returns true.
    bool check();

    const Stage stage_;
    Reality reality_;
    Shop shop_;
    Inspector inspector_{shop_, reality_};
    std::string text_; ///< all events so far
    std::int64_t last_delivery_ = 0;
    std::set<std::int64_t> counted_sales_; ///< orders, one of whose titles was counted since
};

} // namespace bookstore::api::world
