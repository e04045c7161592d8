#pragma once
/// \file
/// What customers have ordered and paid, and the comparison with all that they read about it.
#include "world/reader.hpp"

namespace bookstore::api::world::amounts {

using Purse = std::map<std::string, std::int64_t>; ///< by method

inline std::int64_t sum_of(const Purse& purse) {
    return std::ranges::fold_left(purse | std::views::values, std::int64_t{0}, std::plus());
}
inline std::int64_t part_of(const Purse& purse, const std::string& method) {
    return purse.contains(method) ? purse.at(method) : 0;
}

constexpr std::array rates{7, 7, 19}; ///< of the titles
constexpr std::int64_t postage = 390;

/// One order, as its customer has it in mind. This model uses no code of the shop.
struct Deal {
    struct Books {
        std::int64_t ordered = 0, kept = 0, list_price = 0;
        double price = 0;   ///< of a copy after the discounts, as the shop shows prices
        double tag = 0;     ///< of a copy as it was ordered, with tax
        double postage = 0; ///< the part of the shipping that has this title's rate, with tax
        /// The clerk has taken `off` from each of so many copies, with tax. The customer returns these last.
        std::int64_t lowered = 0;
        double off = 0;

        double worth() const {
            return static_cast<double>(kept) * tag - static_cast<double>(std::min(kept, lowered)) * off;
        }
    };

    std::int64_t order = 0;
    std::size_t person = 0;
    std::string key = {}, card = {}, session = {};
    std::array<Books, title_count> books = {};
    std::string status = "open";
    bool by_post = false, is_exempt = false, has_days_to_pay = false;
    bool is_withdrawn = false, is_ready = false, has_invoice = false;
    std::int64_t total = 0, bill = 0; ///< in whole cents: as ordered, and now
    std::int64_t on_card = 0;         ///< before the order
    Purse paid = {}, refunded = {};
    std::vector<std::string> methods = {}; ///< of the payments, the last one first

    /// The cents by which the shop may have rounded the bill: two for each copy, and the tax.
    double slack() const {
        double cents = 3;
        for (const Books& one : books)
            cents += 2 * static_cast<double>(one.ordered);
        return cents;
    }
    /// `rate` 0: of all rates.
    double worth(int rate = 0) const {
        double all = 0;
        for (std::size_t i = 0; i < books.size(); ++i)
            if (status != "cancelled" && (rate == 0 || rate == rates.at(i)))
                all += books[i].worth() + books[i].postage;
        return all;
    }
    std::int64_t held() const { return sum_of(paid) - sum_of(refunded); }
    std::int64_t due() const { return is_withdrawn ? 0 : std::max<std::int64_t>(bill - held(), 0); }
    std::int64_t owed() const { return std::max<std::int64_t>(held() - bill, 0); }

    void pay(const std::string& method, std::int64_t amount) {
        if (amount == 0) return;
        paid[method] += amount;
        methods.insert(methods.begin(), method);
    }
    /// Money goes back as it came, beginning with the last payment. A transfer needs the staff.
    void get_back(std::int64_t amount, bool by_staff = true) {
        Purse held = paid;
        for (const std::string& method : methods) {
            const std::int64_t part = std::clamp<std::int64_t>(
                std::exchange(held[method], 0) - part_of(refunded, method), 0, amount);
            if (part > 0 && (by_staff || method != "bank")) refunded[method] += part;
            amount -= part;
        }
    }
};

/// Its functions throw Disagreement.
class Correspondence {
public:
    using Counts = std::map<std::string, int>;

    Correspondence(Shop& shop, bool tax_on_top, Counts& counts)
        : shop_(shop), on_top_(tax_on_top), counts_(counts) {}

    /// Reads all that an event has changed. `deals` are as it has left them.
    void read(const std::vector<Deal>& deals);
    /// Issued invoices never change.
    void read_invoices_again();

private:
    struct Paper {
        std::int64_t order = 0, total = 0;
        bool is_note = false;
        std::string text = {};
    };

    std::string paper_at(const std::string& target, const Client& client) const;
    void read_page(const Deal& deal);
    void read_invoice(const Deal& deal, const std::string& number);
    void read_bill(Reading& text, const Deal& deal) const;
    void read_receipt(const Deal& deal);
    void read_mails(const Deal& deal, const Deal& before);
    void read_mail(Reading& text, const Deal& deal, const Deal& before);
    void read_debts(const std::vector<Deal>& deals);
    void read_statement(const std::vector<Deal>& deals, const Deal& named);
    void read_statement_row(Reading& text, const Deal& deal);

    Shop& shop_;
    bool on_top_;
    Counts& counts_;
    std::map<std::int64_t, Deal> before_; ///< by order
    std::map<std::string, Paper> papers_; ///< by number
    std::size_t mails_read_ = 0;
};

} // namespace bookstore::api::world::amounts
