/// \file
/// At level 11, the charges of an order follow from its totals. The model has the rule in real numbers:
/// refunds cover the shop's debt, then returned copies up to their price, then the shipping if copies came
/// back, then the rest in proportion.
#include <cmath>
#include <numeric>

#include <bookstore/shop/ledger.hpp>

#include "unit/shop/checkout_fixture.hpp"

namespace bookstore::shop::charges_test {
namespace {

using Action = ChangeOrder::Action;
using Reals = std::vector<double>;

constexpr std::array<std::int64_t, 3> rates{7'000, 19'000, 6'250};

struct Sale {
    std::vector<SoldLine> lines; ///< book n has rates[n - 1]
    Tariff tariff;
    std::vector<ChangeOrder> steps;
    std::int64_t surplus = 0; ///< that the customer has paid too much
};

double sum(const Reals& amounts) {
    return std::reduce(amounts.begin(), amounts.end());
}

/// The refunds together stay below the total, and the adjustments of a charge below its price.
Sale random_sale(base::Random& random, bool on_top) {
    const auto below = [&](std::int64_t bound) {
        return static_cast<std::int64_t>(random.below(static_cast<std::uint64_t>(bound)));
    };
    Sale sale{{},
              {.shipping = below(2) * (100 + below(500)), .on_top = on_top},
              {},
              below(4) == 0 ? below(900) : 0};
    const bool spares_shipping = below(2) == 0;
    for (std::size_t i = 0; i < rates.size(); ++i)
        sale.tariff.rates.push_back({std::to_string(i), rates[i], spares_shipping});
    for (std::uint64_t item = 1, count = 1 + random.below(3); item <= count; ++item) {
        const SoldLine& line =
            sale.lines.emplace_back(SoldLine{ItemId{item}, "Title", 1 + below(3), 50 + below(3'000)});
        for (std::int64_t copy = 0; copy < line.quantity; ++copy)
            if (below(2) == 0)
                sale.steps.push_back({.action = Action::take_back,
                                      .returned = {std::vector<ReturnedLine>{{line.item, 1}}, true,
                                                   below(2) * line.cost / 2}});
        for (int twice = 0; twice < 2; ++twice)
            if (below(4) == 0)
                sale.steps.push_back(
                    {.action = Action::adjust,
                     .adjustment = Adjustment{.item = line.item, .amount = -1 - below(line.cost / 3)}});
    }
    if (sale.tariff.shipping > 0 && below(3) == 0)
        sale.steps.push_back({.action = Action::adjust,
                              .adjustment = Adjustment{.shipping = true, .amount = -1 - below(100)}});
    const auto refund = [&] { return 1 + below(total_of(sale.lines) / 4 - 1); };
    if (below(2) == 0)
        sale.steps.push_back(
            {.action = Action::take_back, .returned = {std::vector<ReturnedLine>(), true, refund()}});
    if (below(2) == 0)
        sale.steps.push_back({.action = Action::note_refund, .refund = Refund{"re_dashboard", refund()}});
    return sale;
}

/// A catalog of level 11 with the sale as order 1, which is paid, shipped and invoiced.
struct Sold : test::CheckoutShop {
    explicit Sold(const Sale& sale) {
        state.apply(SwitchRules{});
        Reserve wanted = checkout("k", "later");
        wanted.lines.clear();
        for (const SoldLine& line : sale.lines) {
            Book book{ItemId{100 + number(line.item)}, "Title", "topic"};
            book.cost = line.cost;
            book.stock = 10;
            book.tax_class = std::to_string(number(line.item) - 1);
            items.push_back(std::get<Updated>(state.apply(AddBook{book})).book.id);
            wanted.lines.push_back({items.back(), line.quantity});
        }
        NewCheckout terms = wanted.checkout.value_or(NewCheckout());
        terms.tariff = sale.tariff;
        terms.sale = SaleFacts{"DE"};
        wanted.checkout = terms;
        total = reserved(wanted).total;
        take({.action = Action::pay, .payment = Payment{total + sale.surplus, "bank"}});
        take({.action = Action::ship});
        take({.action = Action::invoice});
    }

    void take(ChangeOrder step) {
        step.order = OrderNumber{1};
        step.known = view();
        step.terms.author = {"alice", test::noon};
        if (step.returned.lines)
            for (ReturnedLine& line : *step.returned.lines)
                line.item = items.at(number(line.item) - 1);
        if (step.adjustment && !step.adjustment->shipping)
            step.adjustment->item = items.at(number(step.adjustment->item) - 1);
        REQUIRE(changes(step));
    }
    OrderView view() { return order(OrderNumber{1}); }

    std::vector<ItemId> items;
    std::int64_t total = 0;
};

struct Model {
    Model(const Sale& sale, std::int64_t paid) : sale_(sale) {
        const std::size_t last = sale.lines.size();
        Reals returned(last + 1), shipping(last + 1);
        for (const SoldLine& line : sale.lines)
            charges.push_back(static_cast<double>(line.quantity * line.cost));
        charges.push_back(static_cast<double>(sale.tariff.shipping));
        double refunded = 0;
        for (const ChangeOrder& step : sale.steps) {
            refunded += static_cast<double>(step.returned.refund + step.refund.value_or(Refund()).amount);
            for (const ReturnedLine& line : step.returned.lines.value_or(std::vector<ReturnedLine>()))
                returned[number(line.item) - 1] +=
                    static_cast<double>(sale.lines[number(line.item) - 1].cost);
            if (step.adjustment)
                charges[step.adjustment->shipping ? last : number(step.adjustment->item) - 1] +=
                    static_cast<double>(step.adjustment->amount);
        }
        for (std::size_t i = 0; i <= last; ++i) {
            const double with_tax = sale.tariff.on_top ? 1 + rate_of(i) : 1;
            returned[i] = std::min(returned[i], charges[i]) * with_tax;
            charges[i] *= with_tax;
        }
        refunded = std::max(refunded - (static_cast<double>(paid) - sum(charges)), 0.0);
        if (sum(returned) > 0) shipping[last] = charges[last];
        for (const Reals* part : {&returned, &shipping, &charges}) {
            const Reals limits = *part;
            const double covered = std::min(refunded, sum(limits));
            for (std::size_t i = 0; i <= last && covered > 0; ++i)
                charges[i] -= covered * limits[i] / sum(limits);
            refunded -= covered;
        }
    }

    double tax() const {
        double all = 0;
        for (std::size_t i = 0; i < sale_.lines.size(); ++i)
            all += (charges[i] + shipping_share(i)) * rate_of(i) / (1 + rate_of(i));
        return all;
    }

    Reals charges;

private:
    /// The shipping has the rates of the books, in proportion to their prices.
    double weight(std::size_t i) const {
        if (sale_.tariff.rates.front().spares_shipping) return 0;
        return static_cast<double>(sale_.lines[i].quantity * sale_.lines[i].cost) /
               static_cast<double>(total_of(sale_.lines));
    }
    double shipping_share(std::size_t i) const {
        return charges.back() * weight(i) *
               (sale_.tariff.on_top ? (1 + rate_of(i)) / (1 + rate_of(sale_.lines.size())) : 1);
    }
    double rate_of(std::size_t i) const {
        if (i < sale_.lines.size()) return static_cast<double>(rates.at(i)) / 100'000;
        double mean = 0;
        for (std::size_t line = 0; line < i; ++line)
            mean += weight(line) * static_cast<double>(rates.at(line)) / 100'000;
        return mean;
    }

    const Sale& sale_;
};

std::int64_t tax_of(const OrderView& order, Basis basis) {
    std::int64_t tax = 0;
    for (const Share& share : by_rate(order, basis))
        tax += share.tax;
    return tax;
}

void shuffle(std::vector<ChangeOrder>& steps, base::Random& random) {
    for (std::size_t i = steps.size(); i > 1; --i)
        std::swap(steps[i - 1], steps[random.below(i)]);
}

int sales_count() {
    return std::getenv("TEST_ALL") != nullptr ? 3'000 : 60;
}

TEST_CASE("any order of the same returns, refunds and adjustments gives the same charges and tax",
          "[shop][accounts]") {
    const bool on_top = GENERATE(false, true);
    base::Random random(Catch::rngSeed());
    for (int round = 0; round < sales_count(); ++round) {
        INFO("sale " << round << " of --rng-seed " << Catch::rngSeed() << (on_top ? ", tax on top" : ""));
        Sale sale = random_sale(random, on_top);
        std::vector<OrderView> ends;
        for (int order = 0; order < 3; ++order) {
            shuffle(sale.steps, random);
            Sold sold(sale);
            for (const ChangeOrder& step : sale.steps)
                sold.take(step);
            const OrderView& end = ends.emplace_back(sold.view());
            REQUIRE(end.charges == ends.front().charges);
            REQUIRE(by_rate(end, Basis::charged) == by_rate(ends.front(), Basis::charged));
            REQUIRE(by_rate(end, Basis::paid) == by_rate(ends.front(), Basis::paid));
            std::int64_t invoiced = 0, tax = 0;
            for (const Invoice& paper : end.issued()) {
                invoiced += paper.shipping;
                for (const InvoiceLine& line : paper.lines)
                    invoiced += line.amount;
                for (const InvoiceTax& part : paper.tax)
                    tax += part.amount;
            }
            REQUIRE(invoiced == std::reduce(end.charges.begin(), end.charges.end()));
            REQUIRE(tax == tax_of(end, Basis::charged));
        }
        const OrderView& end = ends.front();
        const Model model(sale, end.received());
        constexpr double rounding = 3;
        for (std::size_t i = 0; i < end.charges.size(); ++i)
            REQUIRE(static_cast<double>(end.charges[i]) == Approx(model.charges[i]).margin(rounding));
        REQUIRE(static_cast<double>(tax_of(end, Basis::charged)) == Approx(model.tax()).margin(rounding));
    }
}

TEST_CASE("with a lost dispute among them, no tax comes back twice", "[shop][accounts]") {
    const bool on_top = GENERATE(false, true);
    base::Random random(Catch::rngSeed());
    for (int round = 0; round < sales_count(); ++round) {
        INFO("sale " << round << " of --rng-seed " << Catch::rngSeed() << (on_top ? ", tax on top" : ""));
        Sale sale = random_sale(random, on_top);
        // Unlike the staff's refunds, those from the dashboard are noted whatever a dispute has taken.
        for (std::size_t i = 0, count = sale.steps.size(); i < count; ++i)
            if (const std::int64_t refund = std::exchange(sale.steps[i].returned.refund, 0); refund > 0)
                sale.steps.push_back(
                    {.action = Action::note_refund, .refund = Refund{"re_" + std::to_string(i), refund}});
        std::erase_if(sale.steps, [](const ChangeOrder& step) {
            return step.returned.lines == std::vector<ReturnedLine>();
        });
        Sold sold(sale);
        const std::int64_t disputed = random.below(2) == 0 ? sold.total : sold.total / 2;
        sale.steps.push_back(
            {.action = Action::note_dispute, .text = "lost", .dispute = Dispute{"dp_1", "lost", disputed}});
        shuffle(sale.steps, random);
        // A report adds up the changes of these shares, so it ends with them.
        for (const ChangeOrder& step : sale.steps) {
            sold.take(step);
            const OrderView order = sold.view();
            std::int64_t money = 0;
            for (const Share& share : by_rate(order, Basis::paid)) {
                REQUIRE(share.tax >= 0);
                money += share.gross;
            }
            REQUIRE(money == order.refundable());
            if (money <= 0) REQUIRE(tax_of(order, Basis::paid) == 0);
        }
    }
}

} // namespace
} // namespace bookstore::shop::charges_test
