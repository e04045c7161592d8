#include "world/correspondence.hpp"

namespace bookstore::api::world::amounts {
namespace {

constexpr std::string_view bank_details = "IBAN DE00";

std::string paper_path(std::int64_t order, const std::string& name) {
    return filled("/v1/orders/$/papers/", order) + name;
}

/// The order that a mail's subject or text names first.
std::int64_t order_in(const std::string& text) {
    constexpr std::string_view word = "rder ";
    for (std::size_t at = text.find(word); at != std::string::npos; at = text.find(word, at + 1))
        if (const char next = text[at + word.size()]; next >= '0' && next <= '9')
            return std::stoll(text.substr(at + word.size()));
    throw Disagreement("no order is named in:\n" + text);
}

/// The rate of a line such as "Includes 7% tax".
int rate_in(const Phrase& phrase) {
    return std::stoi(phrase.words.substr(phrase.words.find(' ')));
}

/// The amount that a text asks for, in any of its wordings.
std::int64_t demand_in(Reading& text) {
    return text.sum("Please pay #") + text.sum("# falls due");
}

void require_in(const Json& page, bool is_true, const std::string& what) {
    if (!is_true) throw Disagreement(what + filled(" in $", page));
}

void compare_member(const Json& page, const char* member, std::int64_t real) {
    require_in(page, number_in(page, member) == real, filled("$ is really $", member, real));
}

} // namespace

void Correspondence::read(const std::vector<Deal>& deals) {
    for (const Deal& deal : deals) {
        read_page(deal);
        read_receipt(deal);
        read_mails(deal, before_[deal.order]);
        before_[deal.order] = deal;
    }
    mails_read_ = shop_.outside.mails.size();
    read_debts(deals);
    std::set<std::size_t> people;
    for (const Deal& deal : deals)
        if (people.insert(deal.person).second) read_statement(deals, deal);
}

std::string Correspondence::paper_at(const std::string& target, const Client& client) const {
    std::string text = client.with("Accept", "text/plain").get(target).expect(200).response.body;
    Reading(text).compare_with_html(client.get(target).expect(200).response.body);
    return text;
}

/// The customer's page shows the order's JSON.
void Correspondence::read_page(const Deal& deal) {
    const Json page = accepted(shop_.guest.in_public().key(deal.key).get(filled("/v1/orders/$", deal.order)));
    require_in(page, page.at("status").as_string() == deal.status, "the status is really " + deal.status);
    compare_member(page, "total", deal.total);
    compare_member(page, "due", deal.due());
    compare_member(page, "balance", deal.bill - deal.held());
    compare_member(page, "paid", sum_of(deal.paid));
    compare_member(page, "refunded", sum_of(deal.refunded));
    Purse ways;
    if (const Json* listed = page.as_object().if_contains("refunded_to"))
        for (const Json& way : listed->as_array())
            ways.emplace(way.at("method").as_string(), number_in(way, "amount"));
    require_in(page, ways == deal.refunded, "the money has gone back by other ways than");
    require_in(page, page.at("invoices").as_array().empty() != deal.has_invoice,
               "an invoice is missing or unasked");
    for (const Json& paper : page.at("invoices").as_array())
        if (const std::string number(paper.at("number").as_string()); !papers_.contains(number))
            read_invoice(deal, number);
}

/// An order's papers add up to its bill.
void Correspondence::read_invoice(const Deal& deal, const std::string& number) {
    Paper paper{.order = deal.order, .total = deal.bill};
    for (const Paper& earlier : papers_ | std::views::values)
        paper.total -= earlier.order == deal.order ? earlier.total : 0;
    paper.text = paper_at(paper_path(deal.order, number), shop_.guest.in_public().key(deal.key));
    Reading text(paper.text);
    paper.is_note = text.says("Corrects invoice");
    text.must_say("Total: #", paper.total);
    const std::int64_t added = text.sum("Tax: #");
    text.compare("the sum of the lines",
                 text.sum("Book ") + text.sum("Shipping: #") + text.sum("Rounding: #") + added,
                 static_cast<double>(paper.total));
    std::int64_t tax = 0;
    for (const Phrase& phrase : text.take(on_top_ ? "Plus " : "Includes ")) {
        const int rate = rate_in(phrase);
        const auto gross = static_cast<double>(phrase.cents.at(2));
        text.compare(phrase.words, phrase.cents[0] + phrase.cents[1], gross);
        text.compare(phrase.words, phrase.cents[0], gross * rate / (100 + rate), 2);
        if (!paper.is_note) text.compare(phrase.words, phrase.cents[2], deal.worth(rate), deal.slack());
        tax += phrase.cents[0];
    }
    for (const char* unit_price :
         {"# each", "tax, net #", "List price #"}) // the receipt has those of the order
        text.take(unit_price);
    const std::int64_t open = paper.is_note ? 0 : std::max<std::int64_t>(deal.bill - deal.held(), 0);
    std::int64_t asked = 0;
    for (const Phrase& phrase : text.take("Paid: #")) {
        text.compare(phrase.words, phrase.cents.front(), static_cast<double>(deal.held()));
        asked += phrase.cents.back();
    }
    text.compare("the demand", asked + demand_in(text), static_cast<double>(open));
    text.finish();
    if (on_top_) text.compare("the added tax", added, static_cast<double>(tax));
    ++counts_[paper.is_note ? "credit note" : "invoice"];
    papers_.emplace(number, std::move(paper));
}

void Correspondence::read_invoices_again() {
    for (const auto& [number, paper] : papers_)
        if (paper_at(paper_path(paper.order, number), shop_.staff) != paper.text)
            throw Disagreement(number + " has changed");
}

/// The lines and sums of a confirmation or a receipt.
void Correspondence::read_bill(Reading& text, const Deal& deal) const {
    std::int64_t lines = 0;
    for (std::size_t title = 0; title < title_count; ++title) {
        const Deal::Books& books = deal.books.at(title);
        const auto copies = static_cast<double>(books.ordered);
        const std::int64_t shown = text.sum(filled("Book $: #", title + 1));
        text.compare("a line", shown, copies * books.price, 2 * copies);
        lines += shown;
    }
    for (const Phrase& phrase : text.take("# each"))
        text.require(std::ranges::any_of(deal.books,
                                         [&](const Deal::Books& books) {
                                             return std::abs(static_cast<double>(phrase.cents.front()) -
                                                             books.price) <= 3;
                                         }),
                     "a copy has another price");
    for (const Phrase& phrase : text.take("List price #"))
        text.require(std::ranges::contains(deal.books, phrase.cents.front(), &Deal::Books::list_price),
                     "a book has another list price");
    const std::int64_t shipping = deal.by_post ? postage : 0;
    text.must_say("Shipping: #", shipping);
    text.must_say("Tax: #", deal.total - lines - shipping);
    text.must_say("Total: #", deal.total);
    text.must_say("Reductions: #", deal.bill - deal.total);
    text.may_say("New total: #", deal.bill);
    for (const Phrase& phrase : text.take(on_top_ ? "Plus " : "Includes ")) {
        const int rate = rate_in(phrase);
        const double gross = deal.worth(rate), tax = gross * rate / (100 + rate);
        const std::array real{tax, gross - tax, gross};
        for (std::size_t i = 0; i < phrase.cents.size(); ++i)
            text.compare(phrase.words, phrase.cents[i], real.at(i), deal.slack());
    }
}

void Correspondence::read_receipt(const Deal& deal) {
    Reading text(paper_at(paper_path(deal.order, "receipt"), shop_.guest.in_public().key(deal.key)));
    read_bill(text, deal);
    if (text.says("Paid online"))
        text.must_say("Paid online: #", part_of(deal.paid, "stripe"));
    else
        text.must_say("Paid: #", sum_of(deal.paid));
    text.must_say("from the gift card", part_of(deal.paid, "gift_card"));
    text.must_say("Refunded: #", sum_of(deal.refunded));
    text.must_say("Credited to the gift card", part_of(deal.refunded, "gift_card"));
    text.must_say("We owe you #", deal.owed());
    text.compare("the demand", demand_in(text), static_cast<double>(deal.due()));
    text.require(text.says(bank_details) == (deal.due() > 0), "the bank's details are missing or needless");
    text.finish();
}

/// The mails of one event name each of its refunds once.
void Correspondence::read_mails(const Deal& deal, const Deal& before) {
    Purse told;
    bool has_mail = false;
    for (const ReceivedMail& mail : shop_.outside.mails | std::views::drop(mails_read_)) {
        if (order_in(mail.subject + "\n" + mail.text) != deal.order) continue;
        const std::size_t enclosure = mail.text.find("\n=== ");
        Reading text(mail.text.substr(0, enclosure));
        if (enclosure != std::string::npos) {
            const std::size_t name = enclosure + 5;
            const Paper& paper = papers_.at(mail.text.substr(name, mail.text.find(' ', name) - name));
            text.require(Phrase::of(mail.text.substr(enclosure)).cents == Phrase::of(paper.text).cents,
                         "the enclosed paper has other amounts");
        }
        const std::int64_t refund = text.sum("We are refunding #");
        const std::string way = text.says("the way you paid") ? "stripe"
                                : text.says("Credited to")    ? "gift_card"
                                                              : "bank";
        text.may_say("Credited to the gift card", refund);
        told[way] += refund;
        read_mail(text, deal, before);
        has_mail = has_mail || !mail.to.starts_with("orders@");
    }
    for (const auto& [way, amount] : deal.refunded)
        if (has_mail && told[way] != std::max<std::int64_t>(amount - part_of(before.refunded, way), 0))
            throw Disagreement(
                filled("the mails of order $ name $ as refunded by $", deal.order, told[way], way));
}

void Correspondence::read_mail(Reading& text, const Deal& deal, const Deal& before) {
    const bool confirms = text.says("Thank you for your order"), for_staff = text.says("The back office has");
    if (confirms || for_staff) read_bill(text, deal);
    if (for_staff) text.require(text.says("not paid yet") == (deal.due() > 0), "the payment is otherwise");
    if (confirms) text.must_say("from the gift card", part_of(deal.paid, "gift_card"));
    for (const Phrase& phrase : text.take("Thank you for your payment of #"))
        text.require(phrase.cents ==
                         std::vector{sum_of(deal.paid) - sum_of(before.paid), sum_of(deal.paid), deal.bill},
                     "the part payment is otherwise");
    text.may_say("Total: #", deal.bill);
    text.may_say("New total: #", deal.bill);
    text.may_say("Paid: #", sum_of(deal.paid));
    text.may_say("Refunded: #", sum_of(deal.refunded));
    text.may_say("The refunds for this order add up to #", sum_of(deal.refunded));
    text.may_say("We owe you #", deal.owed());
    const std::int64_t demand = demand_in(text);
    if (confirms || demand != 0) text.compare("the demand", demand, static_cast<double>(deal.due()));
    text.require(text.says(bank_details) == (demand > 0), "the bank's details are missing or needless");
    text.finish();
    ++counts_[demand > 0 ? "mail with a demand" : "other mail"];
}

/// The list "Waiting for payment" shows each order's `due`.
void Correspondence::read_debts(const std::vector<Deal>& deals) {
    const Json list = accepted(shop_.staff.get("/v1/orders?needs=payment"));
    for (const Json& row : list.at("orders").as_array())
        compare_member(row, "due", std::ranges::find(deals, number_in(row, "order"), &Deal::order)->due());
}

void Correspondence::read_statement(const std::vector<Deal>& deals, const Deal& named) {
    const std::string whole = paper_at(filled("/v1/orders/$/statement", named.order), shop_.staff);
    Reading text(whole);
    std::int64_t sum = 0;
    std::size_t rows = 0;
    for (const Deal& deal : deals) {
        if (deal.person != named.person || (deal.owed() == 0 && (!deal.has_invoice || deal.due() == 0)))
            continue;
        // A row begins in the line above the order's number, and ends with the open amount.
        const std::size_t at = whole.find(filled("\n    Order $", deal.order));
        text.require(at != std::string::npos, filled("order $ is missing", deal.order));
        const std::size_t begin = whole.rfind('\n', at - 1), end = whole.find('\n', whole.find("Open:", at));
        Reading row(whole.substr(begin, end - begin));
        read_statement_row(row, deal);
        sum += deal.due() - deal.owed();
        ++rows;
        if (deal.owed() > 0 && rows > 1) ++counts_["statement with a credit"];
    }
    text.require(text.take("Open: #").size() == rows, "there are other orders");
    text.must_say("Total: #", sum);
    text.must_say("We owe you #", std::max<std::int64_t>(-sum, 0));
    text.require(text.says(bank_details) == (sum > 0), "the bank's details are missing or needless");
}

void Correspondence::read_statement_row(Reading& text, const Deal& deal) {
    for (const auto& [number, paper] : papers_)
        if (text.says(number)) text.must_say(number, paper.total);
    std::int64_t billed = text.sum("Without an invoice");
    for (const auto& [number, paper] : papers_)
        billed += text.says(number) ? paper.total : 0;
    text.compare("the sum of the papers", billed, static_cast<double>(deal.bill));
    text.must_say("Paid: #", sum_of(deal.paid));
    text.must_say("Refunded: #", sum_of(deal.refunded));
    text.must_say("Open: #", deal.due() - deal.owed());
    text.finish();
}

} // namespace bookstore::api::world::amounts
