// Lists and changes gift cards.

#include <random>

#include <bookstore/platform/base/money.hpp>
#include <bookstore/protocol/gift_cards.hpp>

#include "bookstorectl/gift_cards/card_import.hpp"
#include "bookstorectl/tills/money_requests.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;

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
    if (words.size() == 2 && words.front() == "import")
        co_return co_await import_cards(context, words.back());
    if (context.options.has("dry-run"))
        throw UsageError("--dry-run: allowed only with gift-cards import FILE");
    const int decimals = co_await fetch_decimals(context.shop);
    if (words.empty()) co_return co_await list_gift_cards(context, decimals);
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
    {"dry-run", "", "Only shows what an import would change."},
    {"update", "", "Imported cards take the file's balance, unless used here."},
    {"columns", "FIELD=NAME,...", "The names of the file's columns, e.g.\ncode=Number,balance=Rest."},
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
        "  import FILE    adds the cards of a former system, from CSV, xlsx or JSON with a code and a "
        "balance.\n"
        "                 A repetition adds no money. If a known card differs, nothing changes without\n"
        "                 --update. Cards that are disabled, expired or in another currency are left out;\n"
        "                 at most 100 are named for each reason. --columns also takes status, active,\n"
        "                 disabled, expires, spent and currency; an empty NAME ignores that column.\n"
        "  issue          makes a card of --amount as a present\n"
        "  correct CARD   adds --amount to its balance\n"
        "  replace CARD   moves the balance of a lost card to a new code\n"
        "  release        releases all cards that are held since a restore. Correct their balances first.\n",
    .options = gift_cards_options,
    .arguments_max = 2,
    .run = &work_on_cards,
};

} // namespace bookstore::ctl
