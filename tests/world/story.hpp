#pragma once
/// \file
/// Events that happen in reality, and that the staff enters into a shop. After each, both must agree.
#include "world/inspector.hpp"

namespace bookstore::api::world {

struct Stage {
    Reality reality;
    std::int64_t shipping = 390;
    bool invoices_all = false;
    bool inspects_accounts = true;
    std::string settings = {}; ///< further sections of the configuration
};

/// An event returns false, and does nothing, if it cannot happen now. It throws Disagreement. `who` and
/// `title` are positions in Reality.
class Story {
public:
    using Event = std::function<bool()>;

    explicit Story(const Stage& stage);

    const Reality& reality() const { return reality_; }
    const std::string& text() const { return text_; }
    void end() { inspector_.inspect_history(); }

    // Shelves
    bool deliver(std::size_t title, std::int64_t copies);
    bool lose(std::size_t title, std::int64_t copies, bool by_count);
    bool reserve(std::size_t title);
    bool go_out_of_print(std::size_t title);
    bool pass_month();

    // Orders
    bool order(const Copies& wanted, bool by_post = false, bool by_card = false);
    bool ship(std::size_t who);
    bool cancel(std::size_t who);
    bool invoice(std::size_t who);
    /// The shop pays back all that it then owes, less `fee`. `later`: in a second step.
    bool bring_back(std::size_t who, std::size_t title, std::int64_t copies, bool later = false,
                    std::int64_t fee = 0);
    bool stop_waiting(std::size_t who, std::size_t title);

    // Money
    bool transfer(std::size_t who, std::int64_t amount);
    bool pay(std::size_t who) { return transfer(who, inspector_.balance(reality_.customers.at(who))); }
    bool pay_back(std::size_t who);
    bool lower(std::size_t who, std::size_t title, std::int64_t amount);
    bool lower_shipping(std::size_t who, std::int64_t amount);
    bool write_off(std::size_t who);
    bool dispute(std::size_t who, bool is_lost);
    bool refund_in_dashboard(std::size_t who);

    // Mistakes. After the undoing, the shop must show exactly the numbers from before.
    bool mistake(std::size_t who, const Event& step);
    bool mistaken_transfer(std::size_t who, std::int64_t amount);
    bool mistaken_delivery(std::size_t title, std::int64_t copies);
    // Mistakes that are noticed only after another event.
    bool cancel_wrong_order(std::size_t who, const Event& meanwhile);
    bool ship_wrong_order(std::size_t who, const Event& meanwhile);
    bool count_after_wrong_shipment(std::size_t who);
    /// A cancellation without restocking, and then a delta: for the same copies, or for `further` ones.
    bool restock_after_wrong_loss(std::size_t who, std::size_t title, bool further);
    bool misread_delivery(std::size_t title, std::int64_t read, std::int64_t real, const Event& meanwhile);

private:
    Json send(std::string_view method, const std::string& target, const std::string& body);
    Json post(const Customer& customer, const std::string& step, const std::string& body = "{}");
    std::int64_t suggested_refund(const Customer& customer, const std::string& lines);
    void refund(Customer& customer, const std::string& lines, std::int64_t amount);
    bool take_back(const Event& wrong, const Event& undo);
    /// Lets the shop finish its work, and compares it with reality. Returns true.
    bool check();

    const Stage stage_;
    Reality reality_;
    Shop shop_;
    Inspector inspector_{shop_, reality_};
    std::string text_; ///< all events so far
    std::int64_t last_delivery_ = 0;
};

} // namespace bookstore::api::world
