// A sale at the counter.

#include <boost/algorithm/string/split.hpp>

#include <bookstore/platform/base/limits.hpp>
#include <bookstore/protocol/counter.hpp>

#include "bookstorectl/books/books.hpp"
#include "bookstorectl/orders/orders.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;

using roles::json::SoldCards;

/// Parses a list of payments such as "voucher:10.00,gift_card=CODE,cash".
boost::json::array parse_tenders(const std::string& text, int decimals) {
    std::vector<std::string> parts;
    boost::split(parts, text, [](char c) { return c == ','; });
    boost::json::array tenders;
    for (const std::string& part : parts) {
        const std::size_t colon = part.find(':');
        boost::json::object tender;
        const std::string way = part.substr(0, colon);
        tender["method"] = way.substr(0, way.find('='));
        if (way.contains('=')) tender["code"] = way.substr(way.find('=') + 1);
        if (colon != std::string::npos)
            tender["amount"] = parse_money("pay", part.substr(colon + 1), decimals);
        tenders.push_back(std::move(tender));
    }
    return tenders;
}

/// Parses a list of gift cards to sell or top up, such as "new:50.00,CODE:10.00".
boost::json::array parse_sold_cards(Context& context, const std::string& text, int decimals) {
    std::vector<std::string> parts;
    boost::json::array cards;
    for (const std::string& part : boost::split(parts, text, [](char c) { return c == ','; })) {
        const std::size_t colon = part.find(':');
        if (colon == std::string::npos)
            throw UsageError("--gift-cards: allowed is CODE:AMOUNT or new:AMOUNT");
        const std::int64_t money = parse_money("gift-cards", part.substr(colon + 1), decimals);
        cards.push_back(
            boost::json::object{{"code", card_code(context, part.substr(0, colon))}, {"amount", money}});
        if (context.options.has("top-up")) cards.back().as_object()["new"] = false;
    }
    return cards;
}

awaitable<int> sell_at_counter(Context& context) {
    const Options& options = context.options;
    const bool is_dry = options.has("dry-run");
    if (!is_dry && !options.has("pay")) throw UsageError("counter: --pay is missing, e.g. --pay=cash");
    if (options.arguments.empty() && !options.has("gift-cards"))
        throw UsageError("counter: name an item, or --gift-cards");
    const int decimals = co_await fetch_decimals(context.shop);
    boost::json::array lines;
    for (const std::string& argument : options.arguments) {
        const std::size_t at = argument.rfind('@');
        const Line copies = co_await find_line(context.shop, argument.substr(0, at));
        boost::json::object line = boost::json::parse(record::to_json(copies)).as_object();
        if (at != std::string::npos && argument.ends_with('%'))
            line["discount"] = parse_discount(argument.substr(at + 1), decimals);
        else if (at != std::string::npos)
            line["cost"] = parse_money("cost", argument.substr(at + 1), decimals);
        lines.push_back(std::move(line));
    }
    boost::json::object body;
    body["lines"] = std::move(lines);
    add_order_terms(options, decimals, body);
    if (const auto text = options.setting("pay")) body["payments"] = parse_tenders(*text, decimals);
    if (const auto text = options.setting("gift-cards"))
        body["gift_cards"] = parse_sold_cards(context, *text, decimals);
    if (const auto text = options.setting("tendered"))
        body["tendered"] = parse_money("tendered", *text, decimals);

    auto request = request_to(http::Verb::post, is_dry ? "/v1/sales?dry_run=true" : "/v1/sales",
                              boost::json::serialize(body));
    add_confirmation(context, request);
    add_till(context, request);
    const http::Response response = co_await send_with_key(context, std::move(request));
    if (is_dry && !context.json()) {
        const std::int64_t total = with_json(response, [](const boost::json::value& json) {
            return json.at(json.as_object().contains("sale_total") ? "sale_total" : "total").as_int64();
        });
        context.out << "total " << amount(total, decimals) << "; nothing was sold\n";
    } else if (options.arguments.empty() && !context.json()) {
        const auto sold = parse<SoldCards>(response);
        for (const shop::CardMovement& card : sold.gift_cards)
            context.out << "gift card " << decimal(card.card) << " has " << amount(card.balance, decimals)
                        << "\n";
        if (sold.change) context.out << "change " << amount(*sold.change, decimals) << "\n";
    } else {
        print_order(context, response, decimals);
    }
    co_return 0;
}

constexpr CommandOption counter_options[] = {
    {"pay", "METHOD[:AMOUNT],...",
     "cash, card, bank, voucher or gift_card=CODE. One\nwithout an amount pays the rest; a gift card, what "
     "it can."},
    {"gift-cards", "CODE:AMOUNT,...", "Sells gift cards, or tops them up. `new` makes a code."},
    {"top-up", "", "The cards of --gift-cards must exist, so that a mistyped code makes none."},
    till_option,
    {"tendered", "AMOUNT", "The cash that was handed over, for the change."},
    discount_option,
    discount_code_option,
    tax_exempt_option,
    reference_option,
    {"dry-run", "", "Only shows the total."},
    confirm_option,
    {"key", "K", "The same key again is the same sale, or refusal."},
};

} // namespace

boost::json::object parse_discount(const std::string& text, int decimals) {
    if (text.ends_with('%')) return {{"percent", text.substr(0, text.size() - 1)}};
    return {{"amount", parse_money("discount", text, decimals)}};
}

void add_order_terms(const Options& options, int decimals, boost::json::object& body) {
    if (const auto text = options.setting("discount")) body["discount"] = parse_discount(*text, decimals);
    if (const auto text = options.setting("code")) body["code"] = *text;
    if (const auto text = options.setting("tax-exempt")) body["tax_exempt"] = *text;
    if (const auto text = options.setting("reference")) body["reference"] = *text;
}

const Command counter_command{
    .name = "counter",
    .synopsis = "ITEM[xN]... --pay=METHOD",
    .summary = "Sells, takes the money and hands over.",
    .details =
        "`counter 3x2@10% 5@8.50 --pay=voucher:10.00,cash --tendered=50.00` takes 10 % off two copies of\n"
        "book 3, and sells book 5 for 8.50. ITEM is a number, an ISBN or a SKU. Amounts have all decimals.\n"
        "All of it happens, or nothing. `undo` voids the sale.\n"
        "Needs the admin credential when the shop has one.\n",
    .options = counter_options,
    .arguments_max = base::limits::lines_per_order_max,
    .run = &sell_at_counter,
};

} // namespace bookstore::ctl
