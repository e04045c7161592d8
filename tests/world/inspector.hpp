#pragma once
/// \file
/// Compares the books, orders, papers, ledger and reports of a shop with reality.
#include <map>
#include <stdexcept>

#include "unit/api/shop.hpp"
#include "world/reality.hpp"

namespace bookstore::api::world {

struct Disagreement : std::runtime_error {
    using std::runtime_error::runtime_error;
};

/// The body of the answer. Throws Disagreement if the shop refuses the request.
Json accepted(const Answer& answer);
/// A missing member is 0.
std::int64_t number_in(const Json& object, std::string_view member);

/// Its functions throw Disagreement.
class Inspector {
public:
    using Figures = std::map<std::string, std::int64_t>;

    Inspector(Shop& shop, const Reality& reality) : shop_(shop), reality_(reality) {}

    /// Shelves and purses.
    void inspect_counter();
    /// Papers, ledger and reports. Follows inspect_counter().
    void inspect_accounts();
    /// The copies on order, and those to reorder. Follows inspect_counter().
    void inspect_supplies();
    /// The value of the stock, and the margins since the first day.
    void inspect_values();
    /// Today's stock movements add up, and those of all days are the real ones.
    void inspect_movements();
    /// Returns the numbers of the title's deliveries, the newest first.
    std::vector<std::int64_t> inspect_deliveries(std::size_t title);
    /// Today's reports must never change again. Call it before the clock moves on.
    void close_day();
    /// Reads the closed days again, adds up every day's stock movements, and checks the journal with the
    /// rules of `bookstorectl audit`.
    void inspect_history();

    /// All numbers that the shop has shown in the last inspection.
    const Figures& figures() const { return figures_; }
    std::int64_t balance(const Customer& customer) const;
    void compare(const std::string& what, std::int64_t shown, double real, double slack);
    void compare(const std::string& what, std::int64_t shown, std::int64_t real);

private:
    Json get(const std::string& target) const { return accepted(shop_.staff.repeating().get(target)); }
    std::string today() const;
    void inspect_order(const Customer& customer, const Json& order);
    void inspect_sales(std::size_t title, std::int64_t copies, std::int64_t sales);
    /// The stock movements of a day. They must lead from `opening` to the value in the day's stock report.
    Json balanced_movements(const std::string& day, std::int64_t opening);
    void inspect_papers(const Customer& customer, const Json& order);
    void read_ledger();
    std::int64_t posted(const Customer& customer, std::string_view account, int rate = 0);
    void inspect_ledger(const Customer& customer);
    void inspect_report(bool by_supply);
    void inspect_drawer();

    Shop& shop_;
    const Reality& reality_;
    Figures figures_;
    std::map<std::int64_t, Json> orders_;
    std::map<std::int64_t, Figures> accounts_; ///< by order
    std::int64_t last_posted_ = 0;
    std::map<std::string, Json> papers_;      ///< by number, as first seen
    std::map<std::string, Json> closed_days_; ///< by the report's address
    Figures drawer_at_dawn_, drawer_tax_, drawer_tax_at_dawn_;
    Figures movements_at_dawn_; ///< of all closed days, by kind
};

} // namespace bookstore::api::world
