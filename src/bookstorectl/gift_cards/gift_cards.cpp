// Lists, imports and changes gift cards.

#include <random>
#include <set>

#include <bookstore/platform/base/money.hpp>
#include <bookstore/protocol/gift_cards.hpp>

#include "bookstorectl/imports/book_file.hpp"
#include "bookstorectl/tills/money_requests.hpp"
#include "shop/files/rows/text_records.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;

/// Reads the cards that have a balance. An invalid line throws CommandFailed, which reveals no code.
std::vector<roles::json::NewCard> read_card_file(const std::string& file, const std::string& encoding,
                                                 int decimals) {
    const auto column = [](const std::vector<shop::files::Cell>& cells, std::string_view name) {
        const auto is_named = [&](const shop::files::Cell& cell) {
            return base::lower_ascii(cell.text) == name;
        };
        return static_cast<std::size_t>(std::ranges::find_if(cells, is_named) - cells.begin());
    };
    shop::files::TextReader text(open_input(file), encoding);
    shop::files::CsvReader rows(
        text, [&](const auto& cells) -> std::size_t { return column(cells, "code") < cells.size() ? 2 : 0; });
    const auto names = rows.next().value_or(shop::files::TextRecord()).cells;
    const std::size_t code = column(names, "code"),
                      balance = std::min(column(names, "balance"), column(names, "amount"));
    if (std::max(code, balance) == names.size())
        throw CommandFailed(file + ": its first line must name the columns code and balance");
    std::vector<roles::json::NewCard> cards;
    std::set<std::string> hashes;
    std::uint64_t line = 0;
    const auto refuse = [&](const std::string& problem) {
        throw CommandFailed(file + ", line " + std::to_string(line) + ": " + problem +
                            "; nothing was imported");
    };
    while (auto row = rows.next()) {
        line = row->line;
        if (!row->problem.empty() || row->cells.size() > names.size())
            refuse("its cells do not fit the columns");
        row->cells.resize(names.size());
        const roles::json::NewCard card{
            {{row->cells[code].text}, base::parse_amount(row->cells[balance].text, decimals).value_or(-1)},
            true};
        if (card.amount < 0 || card.amount > shop::amount_max)
            refuse("the balance must be an amount such as 25.00");
        if (const auto problem = card.problem()) refuse(*problem);
        if (!hashes.insert(shop::CardCode::of(card.code).hash).second)
            refuse("an earlier line has this code");
        if (card.amount > 0) cards.push_back(card);
        if (cards.size() > shop::GiftCard::count_max)
            refuse("a shop has at most " + std::to_string(shop::GiftCard::count_max) + " cards");
    }
    return cards;
}

awaitable<int> import_cards(Context& context, std::string file, int decimals) {
    std::int64_t added = 0, known = 0, unfit = 0, sum = 0;
    const auto cards = read_card_file(file, context.options.setting("encoding").value_or(""), decimals);
    for (const roles::json::NewCard& card : cards) {
        co_await check_interruption(context);
        auto request = request_to(http::Verb::post, "/v1/gift-cards", record::to_json(card));
        request.headers.emplace_back("Idempotency-Key", context.random.uuid());
        const http::Response response = co_await context.shop.send(std::move(request), Repeat::always);
        if (response.status == 409 && response.body.contains(":card-code")) {
            context.warn("left out the card that ends in " + shop::CardCode::of(card.code).last4 +
                         ": its code is that of a book or of goods");
            ++unfit;
            continue;
        }
        const bool exists = response.status == 409 && response.body.contains(":card-exists");
        if (!exists) require_success(response);
        ++(exists ? known : added);
        sum += exists ? 0 : card.amount;
    }
    if (context.json())
        context.print_json({{"added", added}, {"amount", sum}, {"known", known}});
    else
        context.out << "added " << added << " with " << amount(sum, decimals) << " in all; " << known
                    << " were known, and keep their balances\n";
    co_return unfit == 0 ? 0 : 1;
}

awaitable<int> list_gift_cards(Context& context, int decimals) {
    roles::CardPage all{.gift_cards = {}, .next = shop::CardNumber{}};
    while (all.next) {
        const http::Response response =
            co_await fetch(context.shop, "/v1/gift-cards?after=" + decimal(*all.next));
        auto page = parse<roles::CardPage>(response);
        std::ranges::move(page.gift_cards, std::back_inserter(all.gift_cards));
        std::tie(all.outstanding, all.next) = std::tie(page.outstanding, page.next);
    }
    TextTable table({{"card", Align::right}, {"ends in"}, {"balance", Align::right}, {""}});
    for (const shop::CardStatus& card : all.gift_cards)
        table.add({decimal(card.card), printable(card.last4), amount(card.balance, decimals),
                   card.held ? "held" : ""});
    table.rule();
    table.add({"", "outstanding", amount(all.outstanding, decimals), ""});
    context.out << (context.json() ? record::to_json(all) + "\n" : table.text(context.style));
    co_return 0;
}

/// Sends the request for an action whose answer is one gift card. Throws UsageError.
awaitable<http::Response> send_card_action(Context& context, int decimals) {
    const Options& options = context.options;
    const std::vector<std::string>& words = options.arguments;
    const auto is = [&](std::string_view action, std::size_t count) {
        return words.front() == action && words.size() == count + 1;
    };
    const auto path = [&](const std::string& part) {
        return "/v1/gift-cards/" +
               std::to_string(parse_integer("CARD", words.at(1), 1, shop::entry_number_max)) + part;
    };
    const std::string reason = options.setting("reason").value_or(""),
                      code = options.setting("code").value_or("new");
    const auto money = [&] {
        const auto parse = is("correct", 1) ? &parse_signed_money : &parse_money;
        return parse("amount", options.setting("amount").value_or(""), decimals);
    };
    if (is("balance", 1))
        return post_money(context, "/v1/gift-card-lookups", roles::json::GivenCode{words.at(1)});
    if (is("issue", 0)) {
        const std::int64_t given = money();
        return post_money(context, "/v1/gift-cards",
                          roles::json::NewCard{{{card_code(context, code)}, given}, false, reason});
    }
    if (is("replace", 1))
        return post_money(context, path("/replacement"), roles::json::GivenCode{card_code(context, code)});
    if (is("correct", 1))
        return post_money(context, path("/movements"), roles::json::NewCardMovement{money(), "", reason});
    if (is("pay-out", 1))
        return post_money(
            context, path("/movements"),
            roles::json::NewCardMovement{-money(), options.setting("method").value_or("cash"), reason});
    throw UsageError("gift-cards: allowed is import FILE, balance CODE, issue, pay-out CARD, correct CARD, "
                     "replace CARD or release");
}

awaitable<int> work_on_cards(Context& context) {
    const std::vector<std::string>& words = context.options.arguments;
    const int decimals = co_await fetch_decimals(context.shop);
    if (words.empty()) co_return co_await list_gift_cards(context, decimals);
    if (words.front() == "import" && words.size() == 2)
        co_return co_await import_cards(context, words.back(), decimals);
    if (words.front() == "release" && words.size() == 1) {
        auto request = request_to(http::Verb::post, "/v1/gift-card-releases", "{}");
        co_await send_with_key(context, std::move(request));
        context.out << (context.json() ? "{}\n" : "no gift card is held now\n");
        co_return 0;
    }
    const http::Response response = co_await send_card_action(context, decimals);
    const auto card = parse<shop::CardStatus>(response);
    co_return print_answer(context, response,
                           "gift card " + decimal(card.card) + " has " + amount(card.balance, decimals) +
                               (card.held ? ", and is held\n" : "\n"));
}

constexpr CommandOption gift_cards_options[] = {
    {"amount", "AMOUNT", "With all decimals. A correction may be below 0."},
    {"code", "CODE", "The code of a preprinted card. Without it, the command makes one."},
    {"method", "METHOD", "How a balance is paid out. The default is cash."},
    {"reason", "TEXT", "For the journal, which is never erased: no personal data."},
    {"encoding", "NAME", "Of a file that is not UTF-8, e.g. windows-1252."},
    till_option,
    confirm_option,
    {"key", "K", "The same key and code again are the same change."},
};

} // namespace

std::string card_code(Context& context, const std::string& code) {
    if (code != "new") return code;
    if (context.options.has("key"))
        throw UsageError(
            "--key: allowed only if you name the card's code, because a repetition would make another");
    // Omits I, O, 0 and 1, which look alike, and A, M, Q, W, Y and Z, which move between keyboard layouts.
    constexpr std::string_view signs = "BCDEFGHJKLNPRSTUVX23456789";
    constexpr std::size_t length = 16;
    std::random_device kernel("/dev/urandom");
    std::string made;
    while (!shop::is_hard_to_guess(made)) {
        made.clear();
        std::generate_n(std::back_inserter(made), length, [&] { return signs[kernel() % signs.size()]; });
    }
    context.err << "the new code is " << made << "; the shop cannot show it again\n";
    return made;
}

const Command gift_cards_command{
    .name = "gift-cards",
    .synopsis = "[ACTION [ARGUMENT]]",
    .summary = "Lists, imports and changes gift cards.",
    .details =
        "Without an action it lists all cards. CARD is a card's number there. `counter` sells cards.\n"
        "  balance CODE   shows a card's number and balance\n"
        "  pay-out CARD   pays --amount of its balance out. A held card needs --confirm=restored-card.\n"
        "These need an owner's credential when the shop has one:\n"
        "  import FILE    adds the cards of a former system, from CSV with the columns code and balance.\n"
        "                 Known codes keep their balances, so the import can be repeated.\n"
        "  issue          makes a card of --amount as a present\n"
        "  correct CARD   adds --amount to its balance\n"
        "  replace CARD   moves the balance of a lost card to a new code\n"
        "  release        releases all cards that are held since a restore. Correct their balances first.\n",
    .options = gift_cards_options,
    .arguments_max = 2,
    .run = &work_on_cards,
};

} // namespace bookstore::ctl
