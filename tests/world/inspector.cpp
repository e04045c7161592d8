#include "world/inspector.hpp"

#include <chrono>
#include <cmath>
#include <format>

#include <bookstore/platform/record/json_reader.hpp>

#include "bookstorectl/admin/audit_journal.hpp"

namespace bookstore::api::world {
namespace {

constexpr std::array tax_rates{7, 19};
constexpr std::array money_methods{"bank", "cash", "card", "voucher", "stripe"};
constexpr std::array movement_kinds{"bought", "sold", "sent_back", "counted", "revalued"};

std::string movements_of(const std::string& day) {
    return "/v1/reports/stock-movements?from=" + day + "&to=" + day;
}

double tax_within(double gross, int rate) {
    return gross - gross / (1 + rate / 100.0);
}

/// The shop also rounds when it divides the shipping, and a write-off or a part payment, among the rates.
double slack_of_rate(const Customer& customer) {
    return customer.slack + 3;
}

double slack_of_tax(const Customer& customer, int rate) {
    return 0.5 + tax_within(slack_of_rate(customer), rate);
}

std::int64_t sum_at(int rate, const Json& rows, std::string_view member) {
    std::int64_t sum = 0;
    for (const Json& row : rows.as_array())
        if (row.at("rate").as_string() == std::to_string(rate)) sum += number_in(row, member);
    return sum;
}

template <typename Record>
Record record_from(const Json& value) {
    return record::parse_json<Record>(filled("$", value), record::Source::own).value.value();
}

} // namespace

Json accepted(const Answer& answer) {
    if (answer.status() >= 300) throw Disagreement(answer.request + " is refused: " + answer.response.body);
    return answer.response.body.empty() ? Json() : parse(answer.response.body);
}

std::int64_t number_in(const Json& object, std::string_view member) {
    const Json* found = object.as_object().if_contains(member);
    return found == nullptr ? 0 : found->as_int64();
}

void Inspector::compare(const std::string& what, std::int64_t shown, double real, double slack) {
    figures_[what] = shown;
    if (std::abs(static_cast<double>(shown) - real) > slack + 1e-6)
        throw Disagreement(what + filled(": $ in the shop, but really $", shown, std::llround(real)));
}

void Inspector::compare(const std::string& what, std::int64_t shown, std::int64_t real) {
    compare(what, shown, static_cast<double>(real), 0);
}

std::int64_t Inspector::balance(const Customer& customer) const {
    return number_in(orders_.at(customer.order), "balance");
}

std::string Inspector::today() const {
    return base::to_iso8601(shop_.now()).substr(0, 10);
}

// Shelves and purses

void Inspector::inspect_counter() {
    figures_.clear();
    for (std::size_t title = 0; title < reality_.titles.size(); ++title) {
        const Json book = get(filled("/v1/books/$", title + 1));
        std::int64_t missing = 0;
        for (const Customer& customer : reality_.customers)
            for (const Pile& pile : customer.piles)
                missing += pile.title == title ? pile.missing : 0;
        const std::string name = filled("book $, ", title + 1);
        compare(name + "on sale", number_in(book, "stock"), reality_.on_sale[title]);
        compare(name + "reserved", number_in(book, "reserved"), reality_.titles[title].reserved);
        compare(name + "awaited", number_in(book, "waiting"), missing);
    }
    for (const Customer& customer : reality_.customers)
        inspect_order(customer, orders_[customer.order] = get(filled("/v1/orders/$", customer.order)));
}

void Inspector::inspect_order(const Customer& customer, const Json& order) {
    const std::string name = filled("order $, ", customer.order);
    if (order.at("status").as_string() != customer.status)
        throw Disagreement(
            name + filled("status: $ in the shop, but really $", order.at("status"), customer.status));
    for (const Json& line : order.at("lines").as_array()) {
        const std::int64_t place = number_in(line, customer.is_at_counter ? "line" : "item");
        const Pile& pile = customer.piles.at(static_cast<std::size_t>(place) - 1);
        const std::string its = name + filled("pile $, ", place);
        compare(its + "missing copies", number_in(line, "waiting"), pile.missing);
        compare(its + "rate", std::stoll(std::string(line.at("tax_rate").as_string())), pile.rate);
        if (customer.status != "cancelled")
            compare(its + "copies", number_in(line, "quantity") - number_in(line, "returned"), pile.copies);
    }
    compare(name + "balance", balance(customer), customer.debt(), customer.copies() > 0 ? customer.slack : 0);
    if (customer.waits() && order.as_object().contains("pay_by"))
        throw Disagreement(name + "which waits, has a deadline");
}

void Inspector::inspect_supplies() {
    const Json page = get("/v1/reorder?all=true");
    for (std::size_t title = 0; title < reality_.titles.size(); ++title) {
        const Json& book = page.at("books").at(title);
        const std::string name = filled("book $, ", title + 1);
        const std::int64_t on_order = reality_.titles[title].on_order();
        compare(name + "on order", number_in(book, "on_order"), on_order);
        compare(name + "to reorder", number_in(book, "suggested"),
                std::max<std::int64_t>(figures_.at(name + "awaited") - on_order, 0));
    }
}

void Inspector::inspect_values() {
    const Json stock = get("/v1/reports/stock"),
               margins = get("/v1/reports/margins?from=2026-01-31&to=" + today());
    for (std::size_t title = 0; title < reality_.titles.size(); ++title) {
        const auto shown = [&](const Json& report, std::string_view member) {
            for (const Json& row : report.at("rows").as_array())
                if (row.at("item") == title + 1) return number_in(row, member);
            return std::int64_t{0};
        };
        const Title& real = reality_.titles[title];
        const Outlay& outlay = real.outlay;
        const std::string name = filled("value of book $, ", title + 1);
        const std::int64_t left = shown(stock, "value"), sold = shown(margins, "purchase_value");
        if (left < 0 || sold < 0) throw Disagreement(name + "is below 0");
        compare(name + "copies", shown(stock, "copies"), real.shelf);
        compare(name + "left", left, outlay.left, outlay.slack);
        compare(name + "sold", sold, outlay.sold, outlay.slack);
        const double gone = outlay.returned + outlay.lost - outlay.revalued;
        if (!real.is_untracked) // without a loss or a return, not a cent is missing
            compare(name + "sold and left", sold + left,
                    static_cast<double>(outlay.first_value + real.bought()) - gone,
                    outlay.returned == 0 && outlay.lost == 0 && outlay.revalued == 0 && !outlay.has_found &&
                            outlay.slack < 2
                        ? 0
                        : outlay.slack);
        inspect_sales(title, shown(margins, "copies"), shown(margins, "sales"));
    }
}

Json Inspector::balanced_movements(const std::string& day, std::int64_t opening) {
    Json report = get(movements_of(day));
    const Json stock = get("/v1/reports/stock?at=" + day);
    std::int64_t sum = opening, value = 0;
    for (const char* kind : movement_kinds)
        sum += report.at(kind).as_int64();
    for (const Json& row : stock.at("rows").as_array())
        value += number_in(row, "value");
    if (report.at("opening") != opening || report.at("closing") != sum || sum != value)
        throw Disagreement(
            filled("the movements $ do not lead from $ to the stock's value $", report, opening, value));
    return report;
}

void Inspector::inspect_movements() {
    std::int64_t opening = 0;
    for (const auto& [kind, value] : movements_at_dawn_)
        opening += value;
    const Json report = balanced_movements(today(), opening);

    std::map<std::string, double> real;
    double slack = 0;
    for (const Title& title : reality_.titles) {
        if (title.is_untracked) continue;
        const Outlay& outlay = title.outlay;
        real["bought"] += static_cast<double>(title.bought());
        real["sold"] -= outlay.sold;
        real["sent_back"] -= outlay.returned;
        real["counted"] -= outlay.lost;
        real["revalued"] += static_cast<double>(outlay.first_value) + outlay.revalued;
        slack += outlay.slack;
    }
    for (const std::string kind : movement_kinds)
        compare("value of all movements, " + kind, movements_at_dawn_[kind] + number_in(report, kind),
                real[kind], kind == "bought" ? 0 : slack);
}

std::vector<std::int64_t> Inspector::inspect_deliveries(std::size_t title) {
    constexpr std::int64_t listed_max = 20;
    const std::vector<Delivery>& all = reality_.titles[title].deliveries;
    const Json page = get(filled("/v1/books/$/deliveries", title + 1));
    const auto& listed = page.at("deliveries").as_array();
    const std::string name = filled("deliveries of book $, ", title + 1);
    compare(name + "number", std::ssize(listed), std::min<std::int64_t>(std::ssize(all), listed_max));
    std::vector<std::int64_t> numbers;
    for (auto real = all.rbegin(); const Json& shown : listed) {
        compare(name + "copies", number_in(shown, "copies"), real->copies);
        compare(name + "price", number_in(shown, "price"), real->price());
        numbers.push_back(number_in(shown, "delivery"));
        ++real;
    }
    return numbers;
}

void Inspector::inspect_sales(std::size_t title, std::int64_t copies, std::int64_t sales) {
    std::int64_t real_copies = 0;
    double real_sales = 0, slack = 0;
    for (const Customer& customer : reality_.customers)
        for (const Pile& pile : customer.piles) {
            if (pile.title != title || !customer.has_parcel()) continue;
            const double net =
                (static_cast<double>(pile.copies) * pile.tag + pile.fee) / (1 + pile.rate / 100.0);
            real_copies += pile.copies;
            real_sales += net;
            // Reality does not say which book bears a write-off.
            slack += slack_of_rate(customer) + (customer.is_forgiven ? net : 0);
        }
    compare(filled("margin of book $, copies", title + 1), copies, real_copies);
    compare(filled("margin of book $, sales", title + 1), sales, real_sales, slack);
}

// Papers, ledger and reports

void Inspector::inspect_accounts() {
    read_ledger();
    for (const Customer& customer : reality_.customers) {
        inspect_ledger(customer);
        if (customer.has_invoice) inspect_papers(customer, orders_.at(customer.order));
    }
    for (const bool by_supply : {false, true})
        inspect_report(by_supply);
    inspect_drawer();
}

void Inspector::inspect_papers(const Customer& customer, const Json& order) {
    const std::string name = filled("papers of order $, ", customer.order);
    std::int64_t total = 0, lines = 0;
    std::map<int, std::int64_t> taxes;
    for (const Json& paper : order.at("invoices").as_array()) {
        if (papers_.try_emplace(filled("$", paper.at("number")), paper).first->second != paper)
            throw Disagreement(name + filled("$ has changed", paper.at("number")));
        total += number_in(paper, "total");
        lines += number_in(paper, "shipping");
        for (const Json& line : paper.at("lines").as_array())
            lines += number_in(line, "amount");
        for (const int rate : tax_rates)
            taxes[rate] += sum_at(rate, paper.at("tax"), "amount");
    }
    compare(name + "total", total, balance(customer) + customer.spent() + customer.loss());
    compare(name + "lines", lines, total);
    for (const auto& [rate, tax] : taxes) {
        compare(name + filled("tax at $ %", rate), tax,
                tax_within(reality_.part_at(rate, customer, customer.bill()), rate),
                slack_of_tax(customer, rate));
        if (customer.was_complete)
            compare(name + filled("tax at $ % against the ledger", rate), tax,
                    -posted(customer, "liabilities:tax", rate));
    }
}

void Inspector::read_ledger() {
    const Json page = get(filled("/v1/ledger?after=$", last_posted_));
    for (const Json& transaction : page.at("transactions").as_array()) {
        if (transaction.at("day").as_string() != today())
            throw Disagreement(filled("the ledger has another day than today in $", transaction));
        for (const Json& posting : transaction.at("postings").as_array())
            accounts_[number_in(transaction, "order")][std::string(posting.at("account").as_string())] +=
                number_in(posting, "amount");
        last_posted_ = number_in(transaction, "id");
    }
}

/// The sum of an account and those below it. `rate` 0: all rates.
std::int64_t Inspector::posted(const Customer& customer, std::string_view account, int rate) {
    std::int64_t sum = 0;
    for (const auto& [name, amount] : accounts_[customer.order])
        if (name.starts_with(account) && (rate == 0 || name.ends_with(":" + std::to_string(rate))))
            sum += amount;
    return sum;
}

void Inspector::inspect_ledger(const Customer& customer) {
    const std::string name = filled("ledger of order $, ", customer.order);
    const bool is_sale = customer.was_complete;
    compare(name + "all accounts", posted(customer, ""), 0);
    Figures money = customer.to_staff;
    money["stripe"] = customer.by_card;
    for (const std::string method : money_methods)
        compare(name + method, posted(customer, "assets:" + method), money[method]);
    compare(name + "surplus", -posted(customer, "income:surplus"), customer.surplus);
    compare(name + "expenses", posted(customer, "expenses"), customer.loss());
    compare(name + "receivable", posted(customer, "assets:receivable"), is_sale ? balance(customer) : 0);
    compare(name + "prepayments", -posted(customer, "liabilities:prepayments"),
            is_sale ? 0 : customer.spent());
    for (const int rate : tax_rates) {
        const double gross = is_sale ? reality_.part_at(rate, customer, customer.bill()) : 0;
        const std::int64_t tax = -posted(customer, "liabilities:tax", rate);
        compare(name + filled("sales at $ %", rate), tax - posted(customer, "income", rate), gross,
                slack_of_rate(customer));
        compare(name + filled("tax at $ %", rate), tax, tax_within(gross, rate),
                slack_of_tax(customer, rate));
    }
}

void Inspector::inspect_report(bool by_supply) {
    const std::string name = by_supply ? "report by supply, " : "report, ";
    const Json report = get("/v1/reports/sales?by=tax&from=" + today() + "&to=" + today() +
                            (by_supply ? "&basis=supply" : ""));
    std::vector<const Json*> days{&report};
    for (const auto& [target, closed] : closed_days_)
        if (target.starts_with("/v1/reports/sales") && target.ends_with("supply") == by_supply)
            days.push_back(&closed);
    std::int64_t takings = 0, spent = 0;
    for (const Json* day : days)
        takings += number_in(day->at("total"), "takings") - number_in(day->at("total"), "refunds");
    for (const Customer& customer : reality_.customers)
        spent += customer.spent() + customer.surplus;
    if (!by_supply) compare(name + "takings less refunds", takings, spent);
    Figures refunds;
    for (const Json* day : days)
        for (const Json& row : day->at("rows").as_array())
            refunds[std::string(row.at("rate").as_string())] += number_in(row, "refunds");
    for (const auto& [rate, amount] : refunds)
        if (amount < 0) throw Disagreement(name + filled("the refunds at the rate $ are $", rate, amount));
    for (const int rate : tax_rates) {
        double taxable = 0, slack = 0;
        for (const Customer& customer : reality_.customers) {
            const double paid = std::min(customer.bill(), static_cast<double>(customer.spent()));
            taxable +=
                reality_.part_at(rate, customer, by_supply && customer.has_parcel() ? customer.bill() : paid);
            slack += slack_of_tax(customer, rate);
            if (by_supply && customer.has_parcel()) continue;
            for (const Pile& pile : customer.piles) // an owed refund keeps its tax until it is paid
                taxable += pile.rate == rate ? customer.owed_for(pile) : 0;
        }
        std::int64_t tax = 0;
        for (const Json* day : days)
            tax += sum_at(rate, day->at("rows"), "tax");
        compare(name + filled("tax at $ %", rate), tax, tax_within(taxable, rate), slack);
    }
}

void Inspector::inspect_drawer() {
    const Json report = get("/v1/reports/sales?by=method&from=" + today() + "&to=" + today());
    Figures shown = drawer_at_dawn_, real = reality_.drawer();
    drawer_tax_ = drawer_tax_at_dawn_;
    for (const Json& row : report.at("rows").as_array()) {
        const std::string method(row.at("method").as_string());
        shown[method] += number_in(row, "takings") - number_in(row, "refunds");
        drawer_tax_[method] += number_in(row, "tax");
    }
    for (const std::string method : money_methods) {
        compare("drawer, " + method, shown[method], real[method]);
        // The tax in a customer's money is between none and that of the highest rate.
        double middle = 0, slack = 0;
        for (const Customer& customer : reality_.customers) {
            Figures purse = customer.to_staff;
            purse["stripe"] = customer.by_card;
            const double half = tax_within(static_cast<double>(purse[method]), tax_rates.back()) / 2;
            middle += half;
            slack += purse[method] == 0 ? 0 : std::abs(half) + 2;
        }
        compare("drawer, tax of " + method, drawer_tax_[method], middle, slack);
    }
}

// History

void Inspector::close_day() {
    drawer_at_dawn_ = reality_.drawer();
    drawer_tax_at_dawn_ = drawer_tax_;
    for (const char* basis : {"", "&basis=supply"}) {
        const std::string target = "/v1/reports/sales?by=tax&from=" + today() + "&to=" + today() + basis;
        closed_days_[target] = get(target);
    }
    for (const std::string& target :
         {"/v1/reports/stock?at=" + today(), "/v1/reports/margins?from=" + today() + "&to=" + today()})
        closed_days_[target] = get(target);
    const Json& movements = closed_days_[movements_of(today())] = get(movements_of(today()));
    for (const char* kind : movement_kinds)
        movements_at_dawn_[kind] += number_in(movements, kind);
}

void Inspector::inspect_history() {
    for (const auto& [target, report] : closed_days_)
        if (get(target) != report) throw Disagreement(target + " has changed");
    std::int64_t value = 0;
    for (std::chrono::sys_days day = std::chrono::year(2026) / 1 / 30; std::format("{:%F}", day) <= today();
         day += std::chrono::days(1))
        value = number_in(balanced_movements(std::format("{:%F}", day), value), "closing");

    const Client replica = shop_.peer.at("order-0");
    const Json entries = replica.all("/v1/journal?limit=1000", "entries");
    const Json page = accepted(replica.get("/v1/orders?after=0"));
    ctl::JournalAudit audit;
    for (const Json& entry : entries.as_array())
        audit.add_entry(record_from<shop::Entry>(entry));
    for (const Json& order : page.at("orders").as_array())
        audit.add_order(record_from<shop::OrderView>(order));
    for (const ctl::FirstTexts& found :
         {audit.gaps, audit.mismatches, audit.unentered, audit.states().faults()})
        if (found.count > 0) throw Disagreement("audit: " + found.kept.front());

    ctl::StateAudit::Copies ordered, put_back = audit.states().put_back();
    for (const Json& order : page.at("orders").as_array())
        for (const Json& line : order.at("lines").as_array())
            if (const auto item = line.at("item").to_number<std::uint64_t>();
                !reality_.titles.at(item - 1).is_untracked)
                ordered[item] += number_in(line, "quantity");
    const Json books = accepted(shop_.peer.at("catalog-0").get("/resync"));
    for (const Json& book : books.as_array()) {
        const auto item = book.at("id").to_number<std::uint64_t>();
        compare(filled("audit: sold copies of book $", item), number_in(book, "sold"),
                ordered[item] - put_back[item]);
    }
}

} // namespace bookstore::api::world
