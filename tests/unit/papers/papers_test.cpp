#include <bookstore/services/papers/papers.hpp>

#include <set>

#include <boost/algorithm/string/join.hpp>
#include <boost/algorithm/string/split.hpp>
#include <catch2/catch.hpp>

#include <bookstore/protocol/settings.hpp>

#include "services/outside/encodings.hpp"
#include "services/papers/markdown.hpp"

namespace bookstore::papers::papers_test {
namespace {

using Catch::Contains;
using namespace outside;
namespace type = shop::entry_type;

struct MailedOrder {
    MailedOrder() {
        config.settings.name = "Corner Books";
        config.currency = "EUR";
        config.settings.time_zone = "Europe/Berlin";
        config.mail.from = "shop@books.example";
        config.mail.staff = "orders@books.example";
        config.checkout.url = "https://books.example";
        config.settings.deliveries = {{"pickup"}, {"post", 390, {"DE"}}};
        config.settings.seller = {"Corner Books", "1 Market Street"};
        config.settings.bank_details = {"IBAN DE00 0000"};
        config.settings.pickup = {"Monday to Friday, 9 to 18"};
        config.settings.tax_number = "DE000";
        config.settings.terms_url = "https://books.example/terms";
        config.settings.privacy_url = "https://books.example/privacy";

        entry.number = shop::EntryNumber{41};
        entry.at = order.at = base::WallTime{1'769'902'200'000}; // 2026-01-31T23:30:00Z
        entry.type = type::order_placed;
        entry.order = order.number = shop::OrderNumber{12};
        order.key = "a/key#1";
        order.lines = {{{shop::ItemId{1}, "Emma", 2, 999}}, {{shop::ItemId{2}, "Faust", 1, 500}}};
        order.total = 2'888;
        order.shipping = 390;
        order.tax = {{"5.5", 151, 2'888}};
        order.status = shop::order_status::open;
        order.method = shop::payment_method::later;
        order.delivery = "post";
        order.payment = shop::payment_status::unpaid;
        order.pay_by = shop::later_by(order.at, 86'400);
    }
    Shop seller() const { return Shop::of(config, config.settings); }
    roles::ShownOrder shown() const { return roles::ShownOrder::of(order, customer); }
    Letter letter() const { return letter_to_customer(seller(), entry, shown()).value(); }
    void pay_at_stripe() {
        order.payment = shop::payment_status::paid;
        order.payment_id = entry.payment_id = "pi_1";
    }

    cluster::Config config;
    shop::Entry entry;
    shop::OrderView order;
    shop::Customer customer{"A Reader", "reader@mail.example",
                            shop::Address{"2 Hill Road", "", "Bonn", "53111", "", "DE"}};
};

TEST_CASE_METHOD(MailedOrder, "a confirmation has all that a customer needs", "[papers][mail]") {
    config.settings.locale = "en-GB";
    CHECK(letter().subject == "Your order 12");
    CHECK(letter().body ==
          "Hello A Reader,\n\n"
          "Thank you for your order 12 of 1 February 2026.\n\n"
          "2 × Emma: €19.98\n1 × Faust: €5.00\nShipping: €3.90\n\n"
          "Total: €28.88\nIncludes 5.5% tax: €1.51\n\n"
          "Please pay €28.88 by 2 February 2026 at 00:30. Otherwise we will cancel the order.\n"
          "Transfer the amount to:\n  IBAN DE00 0000\n  Reference: Order 12\n\n"
          "We will send your books to:\n  A Reader\n  2 Hill Road\n  53111 Bonn\n  Germany\n\n"
          "See your order here. The link shows your personal data, so keep it to yourself:\n"
          "https://books.example/#/order/12/a%2Fkey%231\n\n"
          "To withdraw from the contract, open this page:\n"
          "https://books.example/#/order/12/a%2Fkey%231\n\n"
          "-- \nCorner Books\n1 Market Street\nTax number: DE000\n"
          "Terms: https://books.example/terms\nPrivacy notice: https://books.example/privacy\n");
    order.delivery = "pickup";
    CHECK_THAT(letter().body, Contains("pay when you collect") && Contains("Monday to") && !Contains("Bonn"));
    pay_at_stripe();
    CHECK_THAT(letter().body, Contains("received your payment") && !Contains("IBAN"));
}

TEST_CASE_METHOD(MailedOrder, "amounts and dates follow the locale and ISO 4217", "[papers][mail]") {
    config.settings.locale = "de-DE";
    CHECK_THAT(letter().body, Contains("vom 1. Februar 2026") && Contains("Summe: 28,88\u00a0€") &&
                                  Contains("5,5\u00a0% MwSt.") && Contains("Deutschland"));
    config.settings.locale = "fr";
    CHECK_THAT(letter().body, Contains("du 1 février 2026") && Contains("Total\u00a0: 28,88\u00a0€"));
    config.settings.locale = "nl-NL";
    CHECK_THAT(letter().body, Contains("Total: €\u00a028,88"));
    config.settings.locale = "en-US";
    config.currency = "JPY";
    CHECK_THAT(letter().body, Contains("Total: ¥2,888\n"));
    config.currency = "IQD"; // ICU shows no decimals by itself
    CHECK_THAT(letter().body, Contains("2.888\n"));
}

TEST_CASE_METHOD(MailedOrder, "later mails say what has happened to books and money", "[papers][mail]") {
    entry.type = type::order_shipped;
    order.tracking = "JJD01";
    CHECK_THAT(letter().body, Contains("We have sent") && Contains("Tracking: JJD01") && Contains("IBAN"));
    entry.type = type::order_cancelled;
    entry.reason = "unpaid";
    CHECK_THAT(letter().body, Contains("did not arrive in time") && Contains("nothing to pay"));
    pay_at_stripe();
    entry.reason = "an internal remark";
    entry.refund = 2'888;
    CHECK_THAT(letter().body, Contains("refunding €28.88") && Contains("the way you paid") &&
                                  !Contains("internal") && !Contains("nothing to pay"));
    entry.type = type::order_returned;
    entry.returned = {{shop::ItemId{2}, 1}};
    entry.refund = 500;
    CHECK_THAT(letter().body, Contains("1 × Faust") && Contains("refunding €5.00") && !Contains("Emma"));
}

TEST_CASE_METHOD(MailedOrder, "only some entries are mailed", "[papers][mail]") {
    const auto readers = [&](std::string_view entry_type) {
        entry.type = entry_type;
        return std::string(may_concern_customer(entry) ? "customer" : "") +
               (concerns_staff(entry) ? "+staff" : "");
    };
    for (const auto unmailed : {type::order_placed, type::order_returned, type::order_paid, type::book_added})
        CHECK(readers(unmailed).empty());
    entry.checkout.emplace().customer = 1;
    entry.refund = 1;
    CHECK(readers(type::order_placed) == "customer+staff");
    CHECK(readers(type::reservation_created).empty());
    for (const auto mailed :
         {type::order_shipped, type::order_cancelled, type::order_returned, type::order_refunded})
        CHECK(readers(mailed) == "customer");
    for (const auto noted :
         {type::payment_unmatched, type::payment_refunded, type::refund_failed, type::order_disputed})
        CHECK(readers(noted) == "+staff");
    entry.by = "alice";
    CHECK(readers(type::payment_refunded).empty());
}

TEST_CASE_METHOD(MailedOrder, "notes tell the staff what to do", "[papers][mail]") {
    const auto note = [&](std::string_view entry_type) {
        entry.type = entry_type;
        return letter_to_staff(seller(), entry,
                               number(entry.order) == 0 ? std::nullopt : std::optional(order))
            .body;
    };
    CHECK_THAT(note(type::order_placed), Contains("not paid") && Contains("Emma") && !Contains(order.key));
    pay_at_stripe();
    entry.dispute = "needs_response";
    CHECK_THAT(note(type::order_disputed), Contains("Order: 12\nPayment at Stripe: pi_1\nStatus: needs_"));
    entry.refund = 500;
    CHECK_THAT(note(type::refund_failed), Contains("could not refund €5.00"));
    entry.order = {};
    entry.total = 700;
    entry.currency = "USD";
    CHECK_THAT(note(type::payment_unmatched),
               Contains("$7.00") && Contains("settled") && !Contains("Order:"));
    CHECK_THAT(note(type::payment_refunded), Contains("being refunded"));
}

TEST_CASE_METHOD(MailedOrder, "a mail is the same at each attempt", "[papers][mail]") {
    const Mail mail = make_mail(config, config.settings.name, entry, {"Grüße", "1 = 1 \né\n"}, customer);
    CHECK(mail.to == "reader@mail.example");
    CHECK(mail.message == "From: Corner Books\r\n <shop@books.example>\r\n"
                          "To: A Reader\r\n <reader@mail.example>\r\n"
                          "Subject: =?utf-8?B?R3LDvMOfZQ==?=\r\n"
                          "Date: Sat, 31 Jan 2026 23:30:00 +0000\r\n"
                          "Message-ID: <41.1769902200000.customer@books.example>\r\n"
                          "Auto-Submitted: auto-generated\r\nMIME-Version: 1.0\r\n"
                          "Content-Type: text/plain; charset=utf-8\r\n"
                          "Content-Transfer-Encoding: base64\r\n\r\n"
                          "MSA9IDEgDQrDqQ0K\r\n");
    CHECK_THAT(make_mail(config, config.settings.name, entry, {"", ""}, std::nullopt).message,
               Contains("To: orders@books.example\r\n") && Contains(".staff@books.example>"));
}

TEST_CASE_METHOD(MailedOrder, "a customer's text stays text", "[papers][mail]") {
    customer.name = GENERATE(as<std::string>{}, "X\r\nBcc: other@mail.example\r\n\r\n.\r\n",
                             "other@mail.example, \"X\" <other@mail.example>", "=?utf-8?Q?other=40?=",
                             "{} \xff\xe2\x80\xae"
                             "other",
                             std::string(200, 'x'),
                             "x" + std::string(36, ' ') + "書書書書書書書書書書書書書書書書書書書書書書書書");
    CHECK_THAT(letter().body, Contains("Hello " + to_one_line(customer.name) + ",\n") && !Contains("\r") &&
                                  !Contains("\nBcc") && !Contains("\xff") && !Contains("\xe2\x80\xae"));
    const std::string message = make_mail(config, config.settings.name, entry, letter(), customer).message;
    CHECK_THAT(message.substr(0, message.find("\r\n\r\n")), !Contains("other") && Contains("MIME-Version"));
    std::vector<std::string> lines;
    boost::split(lines, message, [](char c) { return c == '\n'; });
    std::string name;
    for (const std::string& line : lines) {
        CHECK(line.size() <= 77);
        if (const auto word = line.find("?B?"); word != std::string::npos) {
            const auto text = from_base64(line.substr(word + 3, line.rfind("?=") - word - 3)).value_or("");
            name += to_one_line(text); // a word that ends inside a character would get spaces
        }
    }
    CHECK(name == to_one_line(customer.name));
}

TEST_CASE_METHOD(MailedOrder, "times follow the zone's present rules", "[papers][mail]") {
    config.settings.locale = "de-DE";
    config.settings.time_zone = "America/Mexico_City";
    order.pay_by = base::WallTime{1'719'835'200'000}; // 2024-07-01T12:00:00Z
    CHECK_THAT(letter().body, Contains("06:00"));
}

TEST_CASE_METHOD(MailedOrder, "a shipment names its carrier, and links to the parcel", "[papers][mail]") {
    Shop settings = seller();
    settings.deliveries = {{"post", 0, {"DE"}, "Inland"}, {"post", 0, {"*"}, "Royal Mail 48"}};
    settings.deliveries.back().tracking_url = "https://post.example/?id={tracking}";
    order.country = "GB";
    order.tracking = "A&B 1";
    entry.type = type::order_shipped;
    CHECK_THAT(letter_to_customer(settings, entry, shown()).value().body,
               Contains("Delivery: Royal Mail 48\nTracking: A&B 1\nhttps://post.example/?id=A%26B%201\n"));
}

TEST_CASE_METHOD(MailedOrder, "no value becomes markup, a tag or a line of a paper", "[papers]") {
    const std::string text = "<i>{{key}}{{> slip.txt}}\x1b\nX";
    customer = {text, "", shop::Address{text, text, text, text, text, "DE"}, text, text};
    config.settings.name = order.lines[0].title = order.lines[0].variant = order.tracking = text;
    const Format format = GENERATE(Format::html, Format::text);
    Printer printer(format);
    printer.add_slip(seller(), shown());
    printer.add_receipt(seller(), shown());
    printer.add_invoice(seller(), shown(), {.number = text, .lines = {{shop::ItemId{1}}}},
                        customer.as_billing());
    const std::string document = printer.document();
    CHECK_THAT(document,
               Contains("{{key}}") && !Contains(order.key) && !Contains("\x1b") && !Contains("\nX"));
    CHECK((document.find("<i>") == std::string::npos) == (format == Format::html));
}

TEST_CASE_METHOD(MailedOrder, "a slip warns the packer of a disputed payment", "[papers]") {
    pay_at_stripe();
    order.dispute = GENERATE("", "needs_response");
    Printer printer(GENERATE(Format::html, Format::text));
    printer.add_slip(seller(), shown());
    CHECK((printer.document().find("Do not send") == std::string::npos) == order.dispute.empty());
}

TEST_CASE_METHOD(MailedOrder, "an invoice of a rehearsal does not look real", "[papers]") {
    config.name_prefix = "Rehearsal: ";
    Printer printer(Format::text);
    printer.add_invoice(seller(), shown(), {.number = "1", .issuer = {.name = "Books"}}, std::nullopt);
    CHECK(printer.document().starts_with("Rehearsal: Books\n"));
}

TEST_CASE("an address has the order of its country", "[papers]") {
    const auto place = [](const char* city, const char* code, const char* state, const char* country) {
        return boost::join(address_lines({"", "", city, code, state, country}, "en"), "/");
    };
    CHECK(place("Leeds", "LS1 1AA", "", "GB") == "Leeds/LS1 1AA/United Kingdom");
    CHECK(place("Austin", "78701", "TX", "US") == "Austin, TX 78701/United States");
    CHECK(place("Austin", "78701", "", "US") == "Austin 78701/United States");
    CHECK(place("Perth", "6000", "WA", "AU") == "Perth WA 6000/Australia");
    CHECK(place("Roma", "00184", "RM", "IT") == "00184 Roma RM/Italy");
    CHECK(place("Bonn", "53111", "NRW", "DE") == "53111 Bonn/NRW/Germany");
    CHECK(place("Doha", "", "", "QA") == "Doha/Qatar");
}

/// The names in each text, with all forms of a plural as one text.
std::map<std::string, std::set<std::string>> variables_of(const Texts& texts) {
    const std::set<std::string> forms{"=0", "=1", "zero", "one", "two", "few", "many", "other"};
    std::map<std::string, std::set<std::string>> found;
    for (const auto& [path, text] : texts) {
        const std::size_t dot = path.rfind('.');
        auto& names = found[forms.contains(path.substr(dot + 1)) ? path.substr(0, dot) : path];
        for (auto at = text.find("{{"); at != std::string::npos; at = text.find("{{", at + 2))
            names.insert(text.substr(at + 2, text.find("}}", at) - at - 2));
    }
    return found;
}

TEST_CASE("every language has the English texts, with their values", "[papers]") {
    const auto english = variables_of(languages().at("en"));
    for (const auto& [language, texts] : languages()) {
        const auto translated = variables_of(texts);
        INFO(language);
        CHECK(translated.size() == english.size());
        for (const auto& [path, names] : english)
            if (!translated.contains(path) || translated.at(path) != names) FAIL_CHECK(path);
    }
}

TEST_CASE("without the shop's address, a mail has only the absolute links of a page", "[papers]") {
    CHECK(plain_text_of("[a](?page=b) [c](/d) [e](https://f.example)", "") ==
          "a c e <https://f.example>\n\n");
}

} // namespace
} // namespace bookstore::papers::papers_test
