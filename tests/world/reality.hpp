#pragma once
/// \file
/// Shelves and purses as they really are. This model uses no code of the shop. Each copy has a price tag, and
/// prices are never rounded; only money that changes hands is whole cents.
#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace bookstore::api::world {

constexpr std::size_t title_count = 3; ///< of the web shop; the goods of the counter follow them
constexpr std::size_t calendar = title_count, greeting_card = title_count + 1;
using Copies = std::array<std::int64_t, title_count>; ///< of each title

/// A line of a supplier's invoice.
struct Delivery {
    std::int64_t copies = 0, total = 0;

    double each() const { return static_cast<double>(total) / static_cast<double>(copies); }
    std::int64_t price() const { return std::llround(each()); }
};

/// What the copies of a title have cost, and where that money is now.
struct Outlay {
    std::int64_t price = 0;       ///< of the last delivery that was not free
    std::int64_t first_value = 0; ///< of the copies with which the story begins
    bool has_found = false; ///< copies were found at a rounded average, and an undoing explained them later
    double left = 0, sold = 0, returned = 0, lost = 0; ///< `returned`: to the supplier
    double revalued = 0; ///< the part of corrected invoices that the copies on the shelf do not bear
    double slack = 0;    ///< the cents by which the shop may have rounded these
};

struct Title {
    std::int64_t price = 0;    ///< as the shop shows it
    int rate = 7;              ///< of tax, in percent
    std::int64_t shelf = 0;    ///< all copies in the building
    std::int64_t reserved = 0; ///< of those
    bool is_out_of_print = false;
    bool is_untracked = false;                ///< nobody counts it
    std::vector<std::int64_t> paperwork = {}; ///< orders to the supplier, and deliveries below 0
    std::vector<Delivery> deliveries = {};    ///< the oldest first
    Outlay outlay = {};

    double average() const {
        return shelf > 0 ? outlay.left / static_cast<double>(shelf) : static_cast<double>(outlay.price);
    }

    std::int64_t bought() const {
        std::int64_t all = 0;
        for (const Delivery& delivery : deliveries)
            all += delivery.total;
        return all;
    }

    void give_first_price(std::int64_t each) {
        outlay.price = each;
        outlay.first_value = shelf * each;
        outlay.left = static_cast<double>(outlay.first_value);
    }

    void buy(const Delivery& delivery) {
        deliveries.push_back(delivery);
        shelf += delivery.copies;
        if (delivery.total > 0) outlay.price = delivery.price();
        outlay.left += static_cast<double>(delivery.total);
    }

    /// The position of the delivery that a return means if it names none: the newest one that has brought
    /// enough copies at a price, or else the largest. There must be a delivery.
    std::size_t usual_delivery(std::int64_t copies) const {
        std::size_t largest = deliveries.size() - 1;
        for (std::size_t i = deliveries.size(); i-- > 0;) {
            if (deliveries[i].copies >= copies && deliveries[i].total > 0) return i;
            if (deliveries[i].copies > deliveries[largest].copies) largest = i;
        }
        return largest;
    }

    /// Copies leave the building, each with that value, which goes to `account`. Below 0 they come from
    /// there.
    void hand_out(std::int64_t copies, double each, double Outlay::* account) {
        const double value = static_cast<double>(copies) * each;
        outlay.*account += value;
        if (is_untracked) return;
        outlay.slack += 0.5;
        shelf -= copies;
        outlay.left -= value;
    }

    /// Negative `copies` are found ones. They multiply the error of a rounded average.
    void lose(std::int64_t copies) {
        if (copies < 0 && shelf > 0)
            outlay.slack *= static_cast<double>(shelf - copies) / static_cast<double>(shelf);
        hand_out(copies, average(), &Outlay::lost);
    }

    /// A surplus of one delivery counts against no later order.
    std::int64_t on_order() const {
        std::int64_t copies = 0;
        for (const std::int64_t more : paperwork)
            copies = std::max<std::int64_t>(copies + more, 0);
        return copies;
    }
};

/// The copies of one title, at one price, that a customer has or awaits. Amounts include their tax.
struct Pile {
    std::size_t title = 0;
    int rate = 7;
    std::int64_t copies = 0, missing = 0;
    double tag = 0;      ///< the agreed price of one copy
    double postage = 0;  ///< the part of the shipping that has this title's rate
    double fee = 0;      ///< the money that the shop keeps for returned copies
    double promised = 0; ///< the refunds for returned copies that were left for later
    double cost = 0;     ///< the value with which each copy has left the shop
};

struct Customer {
    std::int64_t order = 0;
    std::vector<Pile> piles = {}; ///< one for each title; at the counter, one for each line of the receipt
    std::string status = "open";
    std::string session = {}; ///< at Stripe; empty: pays the staff
    // The money that has left the purse, and has not come back.
    std::int64_t by_card = 0;
    std::map<std::string, std::int64_t> to_staff = {}; ///< by method
    std::vector<std::string> methods = {};             ///< of the payments to the staff, the last one first
    std::int64_t surplus = 0;                          ///< the part that the shop keeps for nothing
    std::int64_t charged_back = 0;
    std::int64_t last_spent = 0; ///< at the last check_purse()
    bool is_at_counter = false;
    bool has_later_step = false; ///< a return, a refund or an adjustment has followed the sale
    bool has_other_tax = false;  ///< a correction has changed the tax on top
    bool is_forgiven = false;    ///< the shop asks for no more money
    bool has_invoice = false, was_complete = false;
    bool is_preorder = false; ///< it has waited from the start, and no copy of it was lost since
    double slack = 0;         ///< the cents by which the shop may have rounded the bill

    std::int64_t copies() const {
        std::int64_t all = 0;
        for (const Pile& pile : piles)
            all += pile.copies;
        return all;
    }
    bool is_open() const { return status == "open"; }
    bool has_parcel() const { return status == "completed"; }
    bool waits() const { return std::ranges::any_of(piles, &Pile::missing); }
    bool has_fee() const { return std::ranges::any_of(piles, &Pile::fee); }
    /// Any number names a pile.
    Pile& pile(std::size_t which) { return piles[which % piles.size()]; }

    std::int64_t paid_to_staff() const {
        std::int64_t all = 0;
        for (const auto& [method, amount] : to_staff)
            all += amount;
        return all;
    }
    std::int64_t spent() const { return paid_to_staff() + by_card - surplus; }
    void pay(const std::string& method, std::int64_t amount) {
        to_staff[method] += amount;
        methods.insert(methods.begin(), method);
    }
    /// The staff gives money back as it came, beginning with the last payment. Stripe has to send the rest.
    void get_back(std::int64_t amount) {
        for (const std::string& method : methods) {
            const std::int64_t part = std::clamp<std::int64_t>(to_staff[method], 0, amount);
            to_staff[method] -= part;
            amount -= part;
        }
    }

    double worth(const Pile& pile) const {
        return static_cast<double>(pile.copies) * pile.tag + pile.fee + (copies() > 0 ? pile.postage : 0);
    }
    double worth() const {
        double all = 0;
        for (const Pile& pile : piles)
            all += worth(pile);
        return all;
    }
    /// A write-off forgives only money that has never come. A lost dispute does not add to it.
    double bill() const {
        return is_forgiven ? std::min(worth(), static_cast<double>(spent() + loss())) : worth();
    }
    /// The shop has delivered the books, and the bank has taken the money back.
    std::int64_t loss() const { return status == "cancelled" ? 0 : charged_back; }
    double debt() const { return bill() - static_cast<double>(spent() + loss()); }

    double promised() const {
        double all = 0;
        for (const Pile& pile : piles)
            all += pile.promised;
        return all;
    }
    /// The money for the returned copies of `pile` that the shop still has. It pays its other debts first.
    double owed_for(const Pile& pile) const {
        return pile.promised > 0 ? pile.promised * std::clamp(-debt() / promised(), 0.0, 1.0) : 0;
    }
    /// Limits each promised refund to the shop's present debt.
    void end_promises() {
        const Customer before = *this;
        for (Pile& pile : piles)
            pile.promised = before.owed_for(pile);
    }
    /// Notices money that has come back, or that the shop keeps.
    void check_purse() {
        if (std::exchange(last_spent, spent()) > spent()) end_promises();
    }

    void cancel() {
        status = "cancelled";
        for (Pile& pile : piles)
            pile = {pile.title, pile.rate};
        slack = 0;
    }
};

struct Reality {
    std::vector<Title> titles;
    bool tax_on_top = false;
    std::vector<Customer> customers = {}; ///< in the order in which they came
    std::vector<std::int64_t> on_sale = {};

    double with_tax(int rate, double shown) const { return tax_on_top ? shown * (100 + rate) / 100 : shown; }

    void hand_over(Pile& pile) {
        pile.cost = titles[pile.title].average();
        titles[pile.title].hand_out(pile.copies, pile.cost, &Outlay::sold);
    }
    void shelve(const Pile& pile, std::int64_t copies) {
        titles[pile.title].hand_out(-copies, pile.cost, &Outlay::sold);
    }

    /// All money that has come and stayed, by method.
    std::map<std::string, std::int64_t> drawer() const {
        std::map<std::string, std::int64_t> money;
        for (const Customer& customer : customers) {
            money["stripe"] += customer.by_card;
            for (const auto& [method, amount] : customer.to_staff)
                money[method] += amount;
        }
        return money;
    }

    /// The part of `money` that pays for the goods of `customer` at `rate`.
    double part_at(int rate, const Customer& customer, double money) const {
        double goods = 0;
        for (const Pile& pile : customer.piles)
            if (pile.rate == rate) goods += customer.worth(pile);
        return goods > 0 ? money * goods / customer.worth() : 0;
    }

    /// Clears the shelves, and hands their copies out again one by one.
    void sort_shelves() {
        on_sale.resize(titles.size());
        for (std::size_t title = 0; title < titles.size(); ++title) {
            on_sale[title] = titles[title].shelf - titles[title].reserved;
            for (Customer& customer : customers) {
                if (!customer.is_open() || title >= title_count) continue;
                Pile& pile = customer.piles[title];
                for (pile.missing = pile.copies; pile.missing > 0 && on_sale[title] > 0; --pile.missing)
                    --on_sale[title];
                for (; pile.missing > 0 && titles[title].is_out_of_print; --pile.missing)
                    --pile.copies;
                if (customer.copies() == 0) customer.cancel();
            }
        }
        for (Customer& customer : customers) {
            if (customer.waits()) customer.is_preorder = !customer.was_complete;
            if (customer.is_open() && !customer.waits()) customer.was_complete = true;
        }
    }

    /// A pre-order that loses copies to the correction of a mistake counts as never complete.
    void forget_completions() {
        for (Customer& customer : customers)
            if (customer.is_open() && customer.is_preorder) customer.was_complete = false;
    }
};

} // namespace bookstore::api::world
