#pragma once
/// \file
/// Shelves and purses as they really are. This model uses no code of the shop. Each copy has a price tag, and
/// prices are never rounded; only money that changes hands is whole cents.
#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <vector>

namespace bookstore::api::world {

constexpr std::size_t title_count = 3;
using Copies = std::array<std::int64_t, title_count>; ///< of each title

struct Title {
    std::int64_t price = 0;    ///< as the shop shows it
    int rate = 7;              ///< of tax, in percent
    std::int64_t shelf = 0;    ///< all copies in the building
    std::int64_t reserved = 0; ///< of those
    bool is_out_of_print = false;
};

/// The copies of one title that a customer has or awaits. Amounts include their tax.
struct Pile {
    std::int64_t copies = 0, missing = 0;
    double tag = 0;     ///< the agreed price of one copy
    double postage = 0; ///< the part of the shipping that has this title's rate
    double fee = 0;     ///< the money that the shop keeps for returned copies
};

struct Customer {
    std::int64_t order = 0;
    std::array<Pile, title_count> piles = {};
    std::string status = "open";
    std::string session = {};              ///< at Stripe; empty: pays later
    std::int64_t by_bank = 0, by_card = 0; ///< has left the purse, and has not come back
    std::int64_t charged_back = 0;
    bool is_forgiven = false; ///< the shop asks for no more money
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
    std::int64_t spent() const { return by_bank + by_card; }

    double worth(const Pile& pile) const {
        return static_cast<double>(pile.copies) * pile.tag + pile.fee + (copies() > 0 ? pile.postage : 0);
    }
    double worth() const {
        double all = 0;
        for (const Pile& pile : piles)
            all += worth(pile);
        return all;
    }
    double bill() const { return is_forgiven ? std::min(worth(), static_cast<double>(spent())) : worth(); }
    /// The shop has delivered the books, and the bank has taken the money back.
    std::int64_t loss() const { return status == "cancelled" ? 0 : charged_back; }
    double debt() const { return bill() - static_cast<double>(spent() + loss()); }

    void cancel() {
        status = "cancelled";
        piles = {};
        slack = 0;
    }
};

struct Reality {
    std::array<Title, title_count> titles;
    bool tax_on_top = false;
    std::vector<Customer> customers = {}; ///< in the order in which they came
    Copies on_sale = {};

    double with_tax(std::size_t title, double shown) const {
        return tax_on_top ? shown * (100 + titles[title].rate) / 100 : shown;
    }

    /// The part of `money` that pays for the goods of `customer` at `rate`.
    double part_at(int rate, const Customer& customer, double money) const {
        double goods = 0;
        for (std::size_t title = 0; title < title_count; ++title)
            if (titles[title].rate == rate) goods += customer.worth(customer.piles[title]);
        return goods > 0 ? money * goods / customer.worth() : 0;
    }

    /// Clears the shelves, and hands their copies out again one by one.
    void sort_shelves() {
        for (std::size_t title = 0; title < title_count; ++title) {
            on_sale[title] = titles[title].shelf - titles[title].reserved;
            for (Customer& customer : customers) {
                if (!customer.is_open()) continue;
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
