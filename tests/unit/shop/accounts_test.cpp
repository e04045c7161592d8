/// \file
/// Random lives of orders against a model in exact fractions, and the limits of accounts.
#include <cstdlib>
#include <numeric>
#include <set>

#include <boost/rational.hpp>

#include <bookstore/shop/ledger.hpp>

#include "shop/money/arithmetic.hpp"
#include "unit/shop/checkout_fixture.hpp"

namespace bookstore::shop::accounts_test {
namespace {

using test::noon;
using Action = ChangeOrder::Action;
using Fraction = boost::rational<std::int64_t>;
using Amounts = std::vector<std::int64_t>;

/// Much faster than a macro of Catch2.
void ensure(bool holds, const char* what) {
    if (!holds) FAIL(what);
}

std::int64_t sum(const Amounts& amounts) {
    return std::reduce(amounts.begin(), amounts.end());
}

const std::map<std::int64_t, std::string> percent{
    {0, "0"}, {5'500, "5.5"}, {7'000, "7"}, {10'000, "10"}, {19'000, "19"}};

/// Book n has the tax class n % 3.
struct RandomShop {
    static constexpr std::uint64_t book_count = 12;

    explicit RandomShop(std::uint64_t seed) : random(seed), yen(seed % 3 == 0) {
        std::vector<Book> books;
        for (std::uint64_t id = 1; id <= book_count; ++id) {
            Book& book = books.emplace_back(Book{ItemId{id}, "Title", "topic"});
            book.cost = id == 1 ? 0 : 1 + below(yen ? 60 : 5'000); // rounding matters most in small amounts
            book.stock = 100'000;
            book.tax_class = std::to_string(id % 3);
        }
        state.apply(LoadCatalog{0, true, books});
        state.apply(StartJournal{noon});
        read = state.journal().head.number;
    }
    std::int64_t below(std::int64_t bound) {
        return static_cast<std::int64_t>(random.below(static_cast<std::uint64_t>(bound)));
    }

    base::Random random;
    bool yen;
    CatalogState state;
    EntryNumber read{};
    int invoices = 0;
};

/// One order, and the model of its money. The model computes each change of a charge exactly, and continues
/// with the shop's rounding of it if that is less than a unit off.
class Life {
public:
    Life(RandomShop& shop, std::set<std::string>& types) : shop_(shop), types_(types) {
        Reserve reserve{"key-" + std::to_string(number(shop.read)), {}, 900, {}, {}, {"", noon}};
        for (std::int64_t id = 1 + shop.below(6); std::cmp_less_equal(id, RandomShop::book_count);
             id += 1 + shop.below(8)) {
            const Line& line = reserve.lines.emplace_back(Line{static_cast<ItemId>(id), 1 + shop.below(3)});
            ordered_.push_back(line.quantity * shop.state.find(line.item)->cost);
        }
        ordered_.push_back(shop.below(2) * shop.below(500));
        charges_ = ordered_;
        choose_rates();
        NewCheckout checkout{by_card_ ? "stripe" : "later",
                             "post",
                             {ordered_.back(), rates_},
                             shop.yen ? "JPY" : "EUR",
                             "u",
                             7,
                             60};
        checkout.sale =
            SaleFacts{country_, false, shop.below(4) == 0 ? std::optional(Issuer()) : std::nullopt};
        reserve.checkout = checkout;
        Reservation made = std::get<Reserved>(shop.state.apply(reserve)).reservation;
        if (by_card_) {
            made.session = "cs_" + made.key;
            shop.state.apply(ChangeReservation::of(ChangeReservation::Action::open_session, made, {}));
            shop.state.apply(ConfirmPayment{made.id,
                                            ChangeReservation::of({}, made, {}).items,
                                            made.session,
                                            "pi_" + made.key,
                                            made.total,
                                            checkout.currency,
                                            {},
                                            false,
                                            noon});
            money_ = sum(ordered_);
        }
        follow();
    }

    void run() {
        for (std::int64_t steps = shop_.below(8); steps > 0; --steps) {
            compare();
            const std::int64_t choice = shop_.below(10);
            if (choice < 4)
                by_card_ ? stripe_event() : staff_event();
            else if (choice < 7)
                take_back(false);
            else if (choice < 9)
                apply({choice == 7 ? Action::ship : Action::invoice});
            else
                move_abroad();
        }
        compare();
        refund_all();
        compare();
        if (lost_ == 0)
            for (const auto& [account, amount] : ledger_)
                ensure(amount == 0, account.c_str());
    }

private:
    void choose_rates() {
        rates_.clear();
        for (const char* name : {"0", "1", "2"})
            rates_.push_back({name, std::next(percent.begin(), shop_.below(5))->first});
    }

    std::int64_t balance() const {
        const std::int64_t missing = sum(charges_) - money_;
        return missing <= 0 ? missing : std::max<std::int64_t>(missing - lost_, 0);
    }

    bool apply(ChangeOrder command) {
        command.order = order_.number;
        command.known = order_;
        command.terms.author.at = command.action == Action::expire ? later_by(noon, 200'000) : noon;
        const bool done = std::holds_alternative<OrderChanged>(shop_.state.apply(std::move(command)));
        follow();
        return done;
    }

    void follow() {
        for (const std::string& bytes : shop_.state.waiting_entries(shop_.read).entries) {
            const Entry entry = decode_entry(bytes).value();
            shop_.read = entry.number;
            if (entry.order == OrderNumber{}) continue;
            types_.insert(entry.type);
            if (!entry.booking) order_ = OrderView::of(entry.placed());
            std::int64_t total = 0;
            for (const auto& [account, amount] : postings(order_, entry)) {
                ledger_[account] += amount;
                total += amount;
            }
            ensure(total == 0, "postings add up to 0");
            if (entry.invoice)
                ensure(std::stoi(entry.invoice->number.substr(5)) == ++shop_.invoices, "numbers have no gap");
            const OrderView before = order_;
            advance(order_, entry);
            if (!entry.booking) continue;
            OrderView undone = order_;
            retreat(undone, entry);
            undone.pay_by = before.pay_by;
            ensure(undone == before, "an entry can be taken back");
        }
    }

    void lower_charges(const Amounts& prices, std::int64_t refund, bool has_lines) {
        const auto take = [&](std::int64_t most) {
            return std::min(most, std::exchange(refund, std::max<std::int64_t>(refund - most, 0)));
        };
        const std::int64_t for_lines = take(sum(prices));
        take(std::max<std::int64_t>(-balance(), 0));
        const std::int64_t for_shipping = take(has_lines ? charges_.back() : 0);
        const std::int64_t left = sum(charges_) - for_lines - for_shipping, for_all = take(left);
        charges_.back() -= for_shipping;
        for (std::size_t i = 0; i < charges_.size(); ++i) {
            Fraction exact = charges_[i];
            if (for_lines > 0) exact -= Fraction(for_lines * prices[i], sum(prices));
            if (for_all > 0) exact *= Fraction(left - for_all, left);
            ensure(abs(exact - order_.charges[i]) < 1, "a refund lowers its own lines");
        }
        charges_ = order_.charges;
        ensure(sum(charges_) == left - for_all, "rounding loses nothing");
    }

    void take_back(bool all_money) {
        std::vector<ReturnedLine> lines;
        Amounts prices(charges_.size());
        std::int64_t kept = 0;
        for (std::size_t i = 0; i < order_.lines.size() && !order_.is_cancelled(); ++i) {
            const OrderLine& line = order_.lines[i];
            const std::int64_t copies = shop_.below(2) * shop_.below(line.left() + 1);
            if (copies > 0) lines.push_back({line.item, copies});
            prices[i] = std::min(copies * line.cost, charges_[i]);
            kept += line.left() - copies;
        }
        const std::int64_t most = std::max<std::int64_t>(money_, 0);
        const std::int64_t refund = all_money             ? most
                                    : shop_.below(2) == 0 ? sum(prices)
                                                          : shop_.below(most + 1);
        const bool possible =
            refund <= most && (refund > 0 || !lines.empty()) && (kept > 0 || !order_.is_open());
        ensure(apply({.action = Action::take_back, .returned = {lines, true, refund}}) == possible,
               "only possible returns are taken");
        if (!possible) return;
        if (!by_card_ && balance() > 0 && kept == 0 && !lines.empty()) prices = charges_;
        lower_charges(prices, !by_card_ && balance() > 0 ? sum(prices) : refund, !lines.empty());
        money_ -= refund;
    }

    void pay(std::int64_t amount) {
        const bool reopens = order_.is_cancelled();
        ensure(apply({.action = Action::pay, .payment = Payment{amount, "cash"}}), "money is booked");
        money_ += payments_.emplace_back(amount);
        if (reopens) charges_ = full_prices();
    }

    Amounts full_prices() const {
        Amounts prices = ordered_;
        for (std::size_t i = 0; i < order_.lines.size(); ++i)
            prices[i] = order_.lines[i].left() * order_.lines[i].cost;
        if (std::ranges::none_of(order_.lines, &OrderLine::left)) prices.back() = 0;
        return prices;
    }

    void staff_event() {
        const std::int64_t choice = shop_.below(6);
        if (choice < 4) return pay(choice < 2 && balance() > 0 ? balance() : 1 + shop_.below(sum(ordered_)));
        if (choice == 4) {
            if (order_.is_open() && balance() > 0) std::ranges::fill(charges_, 0);
            apply({Action::expire});
            return;
        }
        const bool possible = !payments_.empty() && payments_.back() <= money_;
        ensure(apply({Action::undo_payment}) == possible, "only money that is there is taken back");
        if (!possible) return;
        money_ -= payments_.back();
        payments_.pop_back();
        if (balance() > 0)
            std::ranges::transform(charges_, full_prices(), charges_.begin(), std::ranges::min);
    }

    void stripe_event() {
        const std::int64_t choice = shop_.below(4);
        const std::string id = "id_" + std::to_string(order_.version);
        if (choice < 2 && !order_.refunds.empty()) {
            Refund refund = order_.refunds[shop_.random.below(order_.refunds.size())];
            if (!std::exchange(refund.failed, true)) money_ += refund.amount;
            apply({.action = Action::note_refund, .refund = refund});
            return;
        }
        if (money_ <= 0) return;
        const std::int64_t amount = 1 + shop_.below(money_);
        if (choice < 3) {
            for (const bool pending : {choice == 0, false})
                apply({.action = Action::note_refund, .refund = Refund{id, amount, false, pending}});
            lower_charges(Amounts(charges_.size()), amount, false);
            money_ -= amount;
            return;
        }
        const bool lost = shop_.below(2) == 0;
        for (const char* status :
             {"needs_response", lost ? "lost" : "won", "under_review"}) // the last is late
            apply({.action = Action::note_dispute, .text = status, .dispute = Dispute{id, status, amount}});
        lost_ += lost ? amount : 0;
        money_ -= lost ? amount : 0;
    }

    void move_abroad() {
        choose_rates();
        country_ = country_ == "DE" ? "AT" : "DE";
        apply({.action = Action::change_tax, .text = country_, .rates = rates_});
    }

    void refund_all() {
        if (apply({Action::cancel})) {
            std::ranges::fill(charges_, 0);
            money_ = 0;
            return;
        }
        if (balance() > 0) pay(balance());
        take_back(true);
    }

    std::int64_t compare_tax() {
        std::map<std::int64_t, Fraction> gross;
        for (std::size_t i = 0; i < order_.lines.size(); ++i)
            gross[rates_[number(order_.lines[i].item) % 3].rate] +=
                charges_[i] + Fraction(charges_.back() * ordered_[i], sum(ordered_) - ordered_.back());
        std::int64_t all_tax = 0;
        for (const auto& [rate, exact] : gross) {
            const std::string where = ":" + country_ + ":" + percent.at(rate);
            const std::int64_t tax = -ledger_["liabilities:tax" + where];
            const std::int64_t booked =
                tax - ledger_["income:sales" + where] - ledger_["income:shipping" + where];
            ensure(abs(exact - booked) < 1, "each rate has its lines and its share of the shipping");
            ensure(abs(Fraction(booked * rate, 100'000 + rate) - tax) <= Fraction(1, 2),
                   "tax is rounded once");
            all_tax += tax;
        }
        return all_tax;
    }

    void compare() {
        ensure(order_.charges == charges_ && order_.total == sum(ordered_), "charges");
        ensure(order_.balance == balance() && ledger_["assets:receivable"] == balance(), "balance");
        ensure(ledger_[by_card_ ? "assets:stripe" : "assets:cash"] == money_, "money");
        ensure(order_.is_cancelled() || order_.is_unpaid() == (balance() > 0), "status");
        const std::int64_t tax = compare_tax();
        std::int64_t gross = 0, their_tax = 0;
        for (const Share& share : (shop_.below(2) == 0 ? by_rate : by_line)(order_, Basis::paid)) {
            gross += share.gross;
            their_tax += share.tax;
        }
        ensure(gross == money_ && (money_ != sum(charges_) || their_tax == tax),
               "reports agree with the ledger");
        gross = their_tax = 0;
        for (const Invoice& invoice : order_.issued()) {
            gross += invoice.total;
            for (const InvoiceTax& part : invoice.tax)
                their_tax += part.amount;
        }
        ensure(order_.issued().empty() || (gross == sum(charges_) && their_tax == tax),
               "invoices agree with the ledger");
    }

    RandomShop& shop_;
    std::set<std::string>& types_;
    OrderView order_;
    std::map<std::string, std::int64_t> ledger_;

    const bool by_card_ = shop_.below(2) == 0;
    std::string country_ = "DE";
    std::vector<TaxRate> rates_;
    Amounts ordered_, charges_, payments_;
    std::int64_t money_ = 0, lost_ = 0;
};

TEST_CASE("the books balance through random lives of an order", "[shop][accounts]") {
    const char* all = std::getenv("TEST_ALL");
    const std::uint64_t shops = all != nullptr && std::string_view(all) == "1" ? 100 : 20;
    std::set<std::string> types;
    for (std::uint64_t seed = 1; seed <= shops; ++seed) {
        RandomShop shop(seed);
        for (int life = 0; life < 100; ++life) {
            INFO("seed " << seed << ", life " << life);
            Life(shop, types).run();
        }
        shop.state.check_invariants();
    }
    CHECK(types == std::set<std::string>{"invoice.issued", "order.cancelled", "order.disputed", "order.paid",
                                         "order.placed", "order.refunded", "order.reopened", "order.returned",
                                         "order.shipped", "order.unpaid", "refund.failed", "refund.pending",
                                         "refund.succeeded", "tax.changed"});
}

TEST_CASE("an account has limits, and can be cancelled at them", "[shop][accounts][limits]") {
    RandomShop shop(1);
    Reserve reserve = test::CheckoutShop::checkout("key", "later", 1'000);
    const Reservation made = std::get<Reserved>(shop.state.apply(reserve)).reservation;
    const auto times_taken = [&](ChangeOrder command) {
        command.order = made.order;
        command.known = OrderView::of({made.order, made.key, noon, made.lines, made.total});
        command.opens_account = true;
        for (std::size_t count = 0; count < 200; ++count) {
            if (command.dispute) command.dispute->id += 'x';
            const CatalogOutcome outcome = shop.state.apply(command);
            if (!std::holds_alternative<OrderChanged>(outcome) || outcome == CatalogOutcome(OrderChanged{}))
                return count;
        }
        return SIZE_MAX;
    };
    CHECK(times_taken({.payment = Payment{INT64_MAX}}) == 0);
    CHECK(times_taken({.payment = Payment{1}}) == Payment::count_max);
    CHECK(times_taken({.action = Action::note_dispute, .text = "won", .dispute = Dispute()}) ==
          Dispute::count_max);
    CHECK(times_taken({Action::invoice}) == 1);
    CHECK(times_taken({.action = Action::take_back,
                       .returned = {std::vector<ReturnedLine>{{ItemId{2}, 1}}}}) == Invoice::count_max - 1);
    CHECK(times_taken({Action::cancel}) == 1);
}

TEST_CASE("from level 12, surplus payments allow more refunds, and an open order is not supplied",
          "[shop][accounts]") {
    test::CheckoutShop shop;
    const bool level_12 = GENERATE(false, true);
    shop.state.apply(SwitchRules{.level_12 = level_12, .is_last_page = level_12});
    const OrderNumber order = shop.reserved(shop.payment_for(shop.payable("key"))).order;
    const std::int64_t total = shop.order(order).total;
    const auto take = [&](Action action, const std::string& refund = "") {
        ChangeOrder command = shop.command(action, order);
        command.opens_account = true;
        if (action == Action::pay) command.payment = Payment{3 * total, "bank"};
        if (action == Action::note_refund) command.refund = Refund{refund, total};
        if (action == Action::invoice) command.shipped_at = test::noon; // of a shipment that was undone
        return shop.changes(command);
    };
    REQUIRE(take(Action::invoice));
    CHECK(shop.entries().back().invoice->supplied_at.has_value() != level_12);
    REQUIRE(take(Action::pay));
    for (const char* refund : {"re_1", "re_2", "re_3"})
        REQUIRE(take(Action::note_refund, refund));
    CHECK(take(Action::note_refund, "re_4") == level_12);
}

TEST_CASE("a lost refund covers one refund, whichever the shop learns first", "[shop][accounts]") {
    test::CheckoutShop shop;
    const OrderNumber order = shop.reserved(shop.payment_for(shop.payable("key", 3))).order;
    const auto change = [&](Action action) {
        ChangeOrder command =
            shop.command(action, order, {std::vector<ReturnedLine>{{ItemId{2}, 1}}, true, 200});
        command.opens_account = true;
        command.refund = Refund{.id = "re_1", .amount = 200, .lost = true};
        if (action == Action::cover_refund) command.text = command.known.refunds.front().id;
        REQUIRE(shop.changes(command));
    };
    const bool staff_is_first = GENERATE(false, true);
    change(staff_is_first ? Action::take_back : Action::note_refund);
    change(staff_is_first ? Action::note_refund : Action::take_back);
    if (staff_is_first) change(Action::cover_refund);
    CHECK(shop.order(order).refunds.size() == 1);
    CHECK(shop.order(order).balance == 0);
    change(Action::take_back);
    CHECK(shop.order(order).refunded == 400);
    CHECK(shop.copies() == Amounts{4, 0, 1});
}

} // namespace
} // namespace bookstore::shop::accounts_test
