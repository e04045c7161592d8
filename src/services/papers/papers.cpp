#include <bookstore/services/papers/papers.hpp>

#include <numeric>

#include <boost/algorithm/string/case_conv.hpp>
#include <boost/algorithm/string/replace.hpp>
#include <boost/algorithm/string/split.hpp>
#include <boost/json/parse.hpp>

#include <bookstore/platform/base/time_zone.hpp>
#include <bookstore/platform/record/json.hpp>
#include <bookstore/protocol/stock_value.hpp>
#include <bookstore/protocol/tills.hpp>
#include <bookstore/shop/ledger.hpp>

#include "services/papers/markdown.hpp"

namespace bookstore::papers {
namespace {

using Values = boost::json::object;

/// Texts from configuration files may have any bytes.
boost::json::value json_of(const auto& value) {
    boost::json::parse_options options;
    options.allow_invalid_utf8 = true;
    return boost::json::parse(record::to_json(value), {}, options);
}

/// The line for the order's country, or else the first one with its name.
shop::Delivery delivery_of(const shop::Settings& settings, const shop::OrderView& order) {
    if (const auto* line = settings.find_delivery(order.delivery, order.country.value_or(""))) return *line;
    const auto named = std::ranges::find(settings.deliveries, order.delivery, &shop::Delivery::name);
    return named == settings.deliveries.end() ? shop::Delivery() : *named;
}

/// Orders from below level 10 do not record it.
bool is_collected(const Shop& settings, const roles::ShownOrder& order) {
    if (order.country) return order.country->empty();
    const shop::Delivery delivery = delivery_of(settings, order);
    return (!delivery.name.empty() && delivery.countries.empty()) || (order.person && !order.person->address);
}

/// The name stands above the seller's lines, which often begin with it.
boost::json::value shop_values(const Shop& all) {
    shop::Settings settings = static_cast<const shop::Settings&>(all);
    settings.deliveries.clear(); // these lists can be long, and no template needs them
    settings.taxes.clear();
    settings.redirects.clear();
    settings.codes.clear();
    if (!settings.seller.empty() && settings.seller.front() == settings.name)
        settings.seller.erase(settings.seller.begin());
    settings.name.insert(0, all.name_prefix);
    boost::json::value values = json_of(settings);
    values.as_object()["has_bank"] = !settings.bank_details.empty();
    return values;
}

/// `lines` name items of the order. Each gets the members of the order's line that describe the book.
void add_titles(boost::json::value& lines, const shop::OrderView& order) {
    for (boost::json::value& line : lines.as_array())
        for (const shop::OrderLine& sold : order.lines)
            if (line.at("item") == static_cast<std::uint64_t>(sold.item))
                line.as_object().insert(
                    {{"title", sold.title}, {"variant", sold.variant}, {"isbn", sold.isbn}});
}

std::int64_t amount_owed(const shop::OrderView& order) {
    return std::max<std::int64_t>(-shop::balance_of(order), 0);
}

void add_sums(Values& values, const shop::OrderView& order) {
    std::int64_t copies = 0, charged = 0;
    for (std::size_t i = 0; i < order.lines.size(); ++i) {
        const shop::OrderLine& line = order.lines[i];
        values["lines"].as_array()[i].as_object().insert(
            {{"amount", line.quantity * line.cost}, {"left", line.left()}});
        copies += line.left();
    }
    std::vector<shop::InvoiceTax> rates;
    for (const shop::Share& share : shop::by_rate(order, shop::Basis::charged)) {
        charged += share.gross;
        if (!share.rate.empty() && !order.exempt && share.gross != 0)
            rates.push_back({share.rate, share.gross - share.tax, share.tax, share.gross});
    }
    values["tax"] = json_of(rates);
    values["has_tax"] = !rates.empty();
    values["count"] = copies;
    values["charged"] = charged;
    values["reduction"] = charged - order.total;
    values["has_risen"] = charged > order.total;
    values["on_top"] = values["plus_tax"] = !order.added_tax.empty();
    const std::vector<shop::SoldLine> sold(order.lines.begin(), order.lines.end());
    values["added"] = order.total - order.shipping.value_or(0) - shop::total_of(sold);
    values["received"] = order.is_checkout() ? order.received() + order.kept_surplus() : 0;
    values["charged_back"] = order.charged_back();
    values["paid_online"] = !order.payment_id.empty() && order.payments.size() <= 1;
    const auto on_cards = [&](const std::vector<shop::Payment>& money) {
        boost::json::array all;
        for (const shop::Payment& one : money)
            if (!one.last4.empty()) all.push_back(json_of(one));
        return all;
    };
    values["card_payments"] = on_cards(order.payments);
    values["card_refunds"] = on_cards(shop::refunds_by_way(order));
    values["refund_waits"] = std::ranges::contains(shop::flags_of(order), "refund_waiting");
    values["due"] = shop::amount_due(order);
    values["owed"] = amount_owed(order);
}

/// The order's JSON, and the sums and comparisons that Mustache cannot make.
Values order_values(const Shop& settings, roles::ShownOrder order) {
    describe_delivery(settings, order);
    shop::correct_deadline(order, settings.time_zone);
    if (order.currency.empty()) order.currency = settings.currency;
    const bool collected = is_collected(settings, order);
    if (collected) order.address_lines.clear();
    order.drop_outdated_change();
    order.out_on = order.embargo();
    Values values = json_of(order).as_object();
    add_sums(values, order);
    values["shop"] = shop_values(settings);
    values["delivery_name"] = delivery_name(order.delivery, settings.locale);
    values["is"] = Values{{order.status, true},
                          {"collected", collected},
                          {"waiting", order.waits()},
                          {"withdrawn", order.is_withdrawn()}};
    values["pays_on_collection"] = collected && order.is_open() && order.due_days == 0;
    values["shows_list_prices"] = order.discount || !order.code.empty();
    if (const shop::Invoice* invoice = order.invoice(); invoice != nullptr && order.due_days > 0)
        values["due_at"] = json_of(invoice->due_at);
    if (order.pay_by && order.is_open()) {
        // Orders from below level 10 fall due in the course of a day.
        const std::string local = base::to_iso8601(base::local_time(*order.pay_by, settings.time_zone));
        values["whole_day"] = local.contains("T23:59");
        values["deadline"] = json_of(*order.pay_by);
    }
    if (order.person && !order.person->note.empty()) {
        std::vector<std::string> lines;
        values["note_lines"] =
            json_of(boost::split(lines, order.person->note, [](char c) { return c == '\n'; }));
    }
    return values;
}

/// Merges the order's lines into one row per book. A discount may split a book into lines whose prices differ
/// by a cent, but slips and mails show no unit price, so they need no separate rows.
void merge_lines(Values& values, const shop::OrderView& order, std::string_view today) {
    boost::json::array& rows = values["lines"].emplace_array();
    for (const shop::OrderLine& book : shop::lines_by_item(order.lines)) {
        std::int64_t amount = 0;
        std::string arrives;
        for (const shop::OrderLine& line : order.lines) {
            if (line.item != book.item) continue;
            amount += line.quantity * line.cost;
            if (line.waiting > 0) arrives = line.arrives;
        }
        rows.emplace_back(json_of(book))
            .as_object()
            .insert({{"amount", amount},
                     {"left", book.left()},
                     {"arrival", arrival_values(arrives, book.embargo.text(), today)}});
    }
}

/// With tax on top, the lines and the shipping are shown without it. Otherwise each price gets its net price.
void add_net_prices(Values& values, const shop::OrderView& order, const shop::Invoice& invoice) {
    const bool on_top = !order.added_tax.empty();
    std::int64_t rest = invoice.total; // that the net amounts do not explain
    for (std::size_t i = 0; i < invoice.lines.size(); ++i) {
        const shop::InvoiceLine& line = invoice.lines[i];
        Values& shown = values["lines"].as_array()[i].as_object();
        const std::size_t sold = order.index_of(line.item, line.line);
        const std::int64_t cost =
            line.quantity == 0 || sold == order.lines.size() ? 0 : order.lines[sold].cost;
        const auto net_of = [&](std::int64_t gross) { return gross - shop::tax_at(line.tax_rate, gross); };
        if (!on_top) {
            shown["net_price"] = line.tax_rate.empty() ? 0 : net_of(line.quantity == 0 ? line.amount : cost);
            continue;
        }
        const std::int64_t net = line.quantity == 0 ? net_of(line.amount) : line.quantity * cost;
        shown["cost"] = cost;
        shown["amount"] = net;
        rest -= net;
    }
    if (!on_top) return;
    std::int64_t added = 0;
    for (const shop::InvoiceTax& part : invoice.tax)
        added += part.amount;
    // The shipping may have several rates, so its tax is what the lines leave.
    std::int64_t shipping = invoice.shipping == 0 ? 0 : rest - added;
    if (const std::int64_t ordered = order.shipping.value_or(0) * (shipping < 0 ? -1 : 1);
        shipping != 0 && std::cmp_less_equal(std::abs(shipping - ordered), invoice.lines.size()))
        shipping = ordered;
    values.insert({{"on_top", true}, {"added", added}, {"rounding", rest - added - shipping}});
    values["shipping"] = shipping;
}

/// Returns an order's row in a statement: its invoice, if any, and the corrections, payments and refunds that
/// explain the `open` amount.
Values statement_row(const roles::ShownOrder& order, std::int64_t open) {
    const std::vector<std::int64_t> charges = shop::charges_of(order);
    Values row{{"order", number(order.number)},
               {"issued_at", json_of(order.at)},
               {"own_reference", order.person.value_or(shop::Customer()).reference.text()},
               {"late", order.overdue},
               {"total", std::reduce(charges.begin(), charges.end())},
               {"received", order.received()},
               {"refunded", order.refunded.value_or(0)},
               {"open", open}};
    const shop::Invoice* invoice = order.invoice();
    if (invoice == nullptr) return row;
    row["number"] = invoice->number;
    row["issued_at"] = json_of(invoice->at);
    row["total"] = invoice->total;
    if (open > 0) row["due_at"] = json_of(invoice->due_at);
    boost::json::array& notes = row["notes"].emplace_array();
    for (const shop::Invoice& note : order.issued())
        if (note.corrects == invoice->number)
            notes.push_back(
                Values{{"number", note.number}, {"total", note.total}, {"raises", note.total > 0}});
    return row;
}

/// Whether the customer needs a mail about an entry embargo.changed: the order has another day, or the time
/// to pay begins. An order that waits gets its mail when it is complete.
bool is_news(const shop::Entry& entry, const shop::OrderView& order) {
    const auto change = entry.booking.value_or(shop::Booking()).embargo.value_or(shop::EmbargoChange());
    if (order.waits() || order.is_withdrawn()) return false;
    if (order.embargo().empty()) return order.is_unpaid();
    return change.day == order.embargo() || change.former > order.embargo();
}

/// `on.order_placed` is true for an entry order.placed.
void add_entry(Values& values, const shop::Entry& entry) {
    values["entry"] = json_of(entry);
    // An adjustment that begins no step ends the return of a withdrawn order.
    if (entry.adjustment && !entry.step && entry.adjustment->reason == "withdrawn")
        values["takes_back"] = true;
    values["on"].emplace_object()[boost::replace_all_copy(entry.type, ".", "_")] = true;
}

} // namespace

Values arrival_values(std::string_view arrives, std::string_view embargo, std::string_view today) {
    if (!embargo.empty() && (!base::parse_day(arrives) || arrives < embargo)) arrives = embargo;
    if (const auto days = shop::days_until_arrival(arrives))
        return days->first == days->second ? Values{{"days", days->first}, {"count", days->first}}
                                           : Values{{"days_min", days->first}, {"days_max", days->second}};
    Values values;
    if (arrives != shop::arrives_never && arrives >= today)
        values["day"] = arrives;
    else
        values["unknown"] = true;
    return values;
}

void describe_delivery(const shop::Settings& settings, roles::ShownOrder& order) {
    if (const auto address = order.person ? order.person->address : std::nullopt)
        order.address_lines = address_lines(*address, settings.locale);
    const shop::Delivery delivery = delivery_of(settings, order);
    order.delivery_label = delivery.label;
    if (!order.tracking.empty())
        order.tracking_url = boost::replace_all_copy(delivery.tracking_url, "{tracking}",
                                                     http::percent_encode(order.tracking));
}

// ---- Papers ----

void Printer::add_slip(const Shop& settings, const roles::ShownOrder& order) {
    Values values = order_values(settings, order);
    values["hold"] = shop::is_on_hold(order) && !order.is_withdrawn(); // a withdrawal has a line of its own
    merge_lines(values, order, "");
    add(settings, "slip", std::move(values));
}

void Printer::add_receipt(const Shop& settings, const roles::ShownOrder& sale) {
    roles::ShownOrder order = sale;
    if (order.is_cancelled()) { // a void has taken back the gift cards that were sold, and their money
        order.gift_cards.reset();
        order.gift_card_payments.reset();
    }
    Values values = order_values(settings, order);
    std::int64_t cards = 0;
    for (const shop::CardMovement& card : order.gift_cards.value_or({}))
        cards += card.amount;
    if (cards > 0) values["sale_total"] = order.total + cards;
    boost::json::array& tenders = values["tenders"].emplace_array();
    for (const shop::Payment& payment : shop::tenders_of(order))
        tenders.push_back(Values{{"amount", payment.amount.value_or(0)},
                                 {"by", Values{{payment.method, true}}},
                                 {"last4", payment.last4}});
    add(settings, order.at_counter ? "roll" : "receipt", std::move(values));
}

void Printer::add_invoice(const Shop& settings, const roles::ShownOrder& order, const shop::Invoice& invoice,
                          const std::optional<shop::Billing>& billing) {
    Shop issuer;
    issuer.name_prefix = settings.name_prefix;
    issuer.name = invoice.issuer.name;
    issuer.locale = invoice.issuer.locale;
    issuer.time_zone = invoice.issuer.time_zone;
    issuer.seller = invoice.issuer.seller;
    issuer.tax_number = invoice.issuer.tax_number;
    if (invoice.whole ? invoice.due > 0 : order.method == shop::payment_method::later && invoice.total > 0)
        issuer.bank_details = invoice.issuer.bank_details;

    Values values = json_of(invoice).as_object();
    if (invoice.due_at && invoice.due_at == order.pay_by)
        values["due_at"] = json_of(shop::deadline_in(order, issuer.time_zone));
    add_titles(values["lines"], order);
    for (std::size_t i = 0; i < invoice.lines.size(); ++i)
        if (const shop::InvoiceLine& line = invoice.lines[i];
            line.quantity != 0 && line.amount % line.quantity == 0)
            values["lines"].as_array()[i].as_object()["cost"] = line.amount / line.quantity;
    if (invoice.whole) {
        add_net_prices(values, order, invoice);
        values.insert(
            {{"whole", true}, {"raises", invoice.total > 0}, {"received", invoice.total - invoice.due}});
    }
    values["shop"] = shop_values(issuer);
    if (order.exempt) values["tax"].emplace_array();
    values["has_tax"] = !order.exempt && !invoice.tax.empty();
    values["exempt"] = order.exempt;
    // Use the invoice's own flag, so that the wording of an issued invoice never changes.
    values["plus_tax"] = invoice.adds_tax;
    values["code"] = order.code.text();
    values["shows_list_prices"] = order.discount || !order.code.empty();
    for (std::size_t i = 0; i < invoice.lines.size(); ++i)
        if (const std::size_t sold = order.index_of(invoice.lines[i].item, invoice.lines[i].line);
            sold < order.lines.size() && invoice.lines[i].quantity != 0)
            values["lines"].as_array()[i].as_object()["list_cost"] = json_of(order.lines[sold].list_cost);
    values["order"] = number(order.number);
    values["ordered_at"] = json_of(order.at);
    values["currency"] = order.currency.empty() ? settings.currency : order.currency;
    values["test"] = order.test.value_or(false);
    if (billing) values["customer"] = json_of(*billing);
    if (const auto address = billing ? billing->address : std::nullopt)
        values["address_lines"] = json_of(address_lines(*address, issuer.locale));
    add(issuer, "invoice", std::move(values));
}

void Printer::add_statement(const Shop& settings, const shop::Billing& recipient,
                            const std::vector<roles::ShownOrder>& orders, base::WallTime now) {
    Values values{{"at", json_of(now)}, {"currency", settings.currency}, {"shop", shop_values(settings)}};
    values["customer"] = json_of(recipient);
    if (recipient.address)
        values["address_lines"] = json_of(address_lines(*recipient.address, settings.locale));
    boost::json::array rows;
    std::int64_t sum = 0, overdue = 0;
    for (const roles::ShownOrder& order : orders) {
        const std::int64_t open = shop::amount_due(order) - amount_owed(order);
        rows.push_back(statement_row(order, open));
        sum += open;
        overdue += order.overdue ? open : 0;
    }
    values.insert({{"has_rows", !rows.empty()},
                   {"invoices", std::move(rows)},
                   {"sum", sum},
                   {"asks", sum > 0},
                   {"owed", std::max<std::int64_t>(-sum, 0)},
                   {"overdue_sum", std::max<std::int64_t>(std::min(overdue, sum), 0)}});
    add(settings, "statement", std::move(values));
}

void Printer::add_supplier_return(const Shop& settings, const roles::SupplierReturn& returned) {
    Values values = json_of(returned).as_object();
    std::int64_t copies = 0;
    for (std::size_t i = 0; i < returned.lines.size(); ++i) {
        const roles::SupplierReturnLine& line = returned.lines[i];
        Values& shown = values["lines"].as_array()[i].as_object();
        shown["reason"] = line.reason; // set even if empty, or the template would show the return's reason
        shown["has_price"] = line.purchase_price.has_value();
        shown["amount"] = line.credit.value_or(line.quantity * line.purchase_price.value_or(0));
        // Rounding explains at most one cent for each copy.
        const std::int64_t at_price = line.quantity * line.purchase_price.value_or(0);
        shown["has_free_copies"] = at_price - line.credit.value_or(at_price) > line.quantity;
        copies += line.quantity;
    }
    values["count"] = copies;
    values["shop"] = shop_values(settings);
    if (!returned.supplier.empty()) values["customer"].emplace_object()["name"] = returned.supplier;
    add(settings, "supplier_return", std::move(values));
}

void Printer::add_closing(const Shop& settings, const roles::TillClosing& closing) {
    Values values = json_of(closing).as_object();
    for (std::size_t i = 0; const roles::TillMethod& one : closing.methods) {
        Values& row = values["methods"].as_array().at(i++).as_object();
        row["by"] = Values{{one.method, true}};
        row["sum"] = one.takings - one.refunds + one.cards_sold - one.cards_paid_out;
    }
    for (boost::json::value& row : values["tax"].as_array())
        row.as_object()["exempt"] = row.at("rate").as_string() == shop::exempt_rate;
    // Without a value of their own, the rows would show the clerk who has closed the till.
    for (const char* rows : {"movements", "voids"})
        for (boost::json::value& row : values[rows].as_array())
            row.as_object()["clerk"] = row.as_object()["by"];
    values.insert({{"clerk", closing.by},
                   {"banked", closing.counted - closing.left},
                   {"currency", settings.currency},
                   {"has_movements", !closing.movements.empty()},
                   {"has_voids", !closing.voids.empty()},
                   {"has_tax", !closing.tax.empty()},
                   {"cash_change", closing.expected - closing.opening},
                   {"shop", shop_values(settings)}});
    add(settings, "closing", std::move(values));
}

void Printer::add_gift_card(const Shop& settings, const shop::GiftCard& card, base::WallTime now) {
    Values values = json_of(card).as_object();
    values.insert({{"at", json_of(now)}, {"currency", settings.currency}, {"shop", shop_values(settings)}});
    add(settings, "gift_card", std::move(values));
}

void Printer::add(const Shop& settings, const std::string& kind, Values values) {
    if (first_.empty()) std::tie(locale_, time_zone_) = std::tie(settings.locale, settings.time_zone);
    values["paper"].emplace_object()[kind] = true;
    if (format_ == Format::text && !sheets_.empty()) sheets_ += '\f';
    sheets_ += render(kind + (format_ == Format::html ? ".html" : ".txt"), values, locale_, time_zone_);
    if (first_.empty())
        first_ = std::move(values);
    else
        first_["several"] = true;
}

std::string Printer::document() {
    if (format_ == Format::text) return sheets_;
    first_["sheets"] = sheets_;
    return render("document.html", first_, locale_, time_zone_);
}

// ---- Mails ----

outside::Letter write_letter(const Shop& settings, const std::string& name, const Values& values) {
    const std::string text = render(name, values, settings.locale, settings.time_zone);
    const std::size_t end = text.find("\n\n");
    return {outside::to_one_line(text.substr(0, end)), text.substr(end + 2)};
}

std::optional<outside::Letter> letter_to_customer(const Shop& settings, const shop::Entry& entry,
                                                  const roles::ShownOrder& order,
                                                  std::span<const shop::OwnerPage> enclosures,
                                                  const std::optional<shop::Billing>& billing) {
    if (entry.type == shop::entry_type::order_paid && (!order.is_unpaid() || order.is_cancelled()))
        return std::nullopt;
    // Mail about an undone payment only if that payment was partial. The customer got no mail about a full
    // one.
    const bool takes_payment_back = entry.type == shop::entry_type::order_unpaid;
    if (takes_payment_back && (order.is_cancelled() || order.balance <= entry.total)) return std::nullopt;
    // The page of such a shop calls it a cancellation, whose mail follows.
    if (entry.type == shop::entry_type::order_withdrawn && order.is_cancelled() &&
        !settings.offers_withdrawal())
        return std::nullopt;
    if (entry.type == shop::entry_type::embargo_changed && !is_news(entry, order)) return std::nullopt;
    Values values = order_values(settings, order);
    add_entry(values, entry);
    merge_lines(values, order, base::local_day(entry.at, settings.time_zone));
    for (boost::json::value& row : values["lines"].as_array()) {
        std::int64_t copies = 0;
        for (const shop::ReturnedLine& back : entry.returned)
            copies += row.at("item") == static_cast<std::uint64_t>(back.item) ? back.quantity : 0;
        row.as_object()["taken_back"] = copies;
    }
    values["unavailable"] = entry.queue && entry.reason == shop::QueueChange::unavailable;
    values["has_returned"] = !entry.returned.empty();
    // The staff's own reason is not meant for the customer.
    values["lapsed"] = entry.reason == "unpaid" && !order.is_withdrawn();
    values["refund_follows"] = order.by_totals && !order.lapsed;
    values["offers_withdrawal"] = settings.offers_withdrawal();
    if (entry.undone) values["undoes"].emplace_object()[entry.undone->step] = true;
    // Only a card's first movement has the hash of its code.
    const auto is_new = [](const shop::CardMovement& card) { return !card.hash.empty(); };
    values["has_new_card"] = entry.gift_cards && std::ranges::any_of(entry.gift_cards->movements, is_new);
    values["has_further_refunds"] = order.refunded > entry.refund;
    if (entry.type == shop::entry_type::refund_undone ||
        takes_payment_back) { // both use the text of order.undone
        values["on"].emplace_object()["order_undone"] = true;
        values["undoes"].emplace_object()[takes_payment_back ? "payment" : "refund"] = true;
        values["entry"].as_object().erase("refund");
    }
    // A former e-mail address may be a stranger's.
    if (!settings.url.empty() && entry.type != shop::entry_type::customer_changed)
        values["link"] = settings.url + "/#/order/" + std::to_string(number(order.number)) + "/" +
                         http::percent_encode(order.key);
    boost::json::array& pages = values["enclosures"].emplace_array();
    const auto enclose = [&](const std::string& title, const std::string& text) {
        std::vector<std::string> lines;
        boost::split(lines, text, [](char c) { return c == '\n'; });
        pages.push_back(Values{{"title", title}, {"lines", json_of(lines)}});
    };
    for (const shop::OwnerPage& page : enclosures)
        if (page.name != "withdrawal" || settings.offers_withdrawal())
            enclose(page.title, plain_text_of(page.markdown, settings.url));
    if (entry.invoice) {
        Printer printer(Format::text);
        printer.add_invoice(settings, order, *entry.invoice, billing);
        enclose(entry.invoice->number, printer.document());
    }
    return write_letter(settings, "mail_to_customer.txt", values);
}

outside::Letter letter_about_payment(const Shop& settings, const shop::Entry& entry,
                                     const std::string& name) {
    Values values{{"shop", shop_values(settings)}, {"url", settings.url}, {"test", entry.is_test()}};
    values["customer"].emplace_object()["name"] = name;
    add_entry(values, entry);
    return write_letter(settings, "mail_to_customer.txt", values);
}

outside::Letter letter_to_staff(const Shop& settings, const shop::Entry& entry,
                                const std::optional<shop::OrderView>& order) {
    Values values = order ? order_values(settings, roles::ShownOrder::of(*order, std::nullopt)) : Values();
    if (order) merge_lines(values, *order, "");
    add_entry(values, entry);
    values["order"] = number(entry.order);
    values["amount"] = entry.total.value_or(entry.refund);
    // Stripe writes small letters.
    values.emplace("currency", entry.currency.empty()
                                   ? settings.currency
                                   : boost::to_upper_copy(entry.currency.text(), std::locale::classic()));
    return write_letter(settings, "mail_to_staff.txt", values);
}

outside::Letter letter_about_account(const Shop& settings, const std::string& refusal) {
    Values values;
    values["refusal"] = refusal;
    return write_letter(settings, "mail_to_staff.txt", values);
}

outside::Letter test_letter(const Shop& settings) {
    Values values;
    values["shop"] = shop_values(settings);
    values["check"] = true;
    return write_letter(settings, "mail_to_staff.txt", values);
}

} // namespace bookstore::papers
