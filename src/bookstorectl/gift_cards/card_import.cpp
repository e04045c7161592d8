// Previews a whole file of gift cards, and then sends the cards that change.
#include "bookstorectl/gift_cards/card_import.hpp"

#include <ranges>

#include <bookstore/protocol/gift_cards.hpp>

#include "bookstorectl/imports/book_file.hpp"
#include "bookstorectl/tills/money_requests.hpp"
#include "shop/files/cards/card_file.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;

/// The report lists at most this many rows for each reason.
constexpr std::int64_t named_cards_max = 100;

struct CardOutcome {
    shop::CardRow row;
    shop::CardResult answer = {};

    bool is(std::string_view result) const { return answer.result == result; }
    bool changes() const { return is(shop::import_result::added) || is(shop::import_result::updated); }
    bool conflicts() const { return is(shop::import_result::differs) || is(shop::card_result::used); }
    /// Returns the shop's result. For a row that is left out and neither changes nor conflicts with a card,
    /// returns why it is left out.
    std::string reason() const {
        return row.left_out.empty() || changes() || conflicts() ? answer.result : std::string(row.left_out);
    }
};

/// Sends the cards that are `wanted`, and notes the answers.
awaitable<void> send_cards(Context& context, std::vector<CardOutcome>& cards,
                           bool (*wanted)(const CardOutcome&), bool dry_run) {
    std::vector<CardOutcome*> chosen;
    for (CardOutcome& card : cards)
        if (wanted(card)) chosen.push_back(&card);
    constexpr auto batch_max = static_cast<std::size_t>(shop::CardChange::movements_max);
    for (std::size_t first = 0; first < chosen.size(); first += batch_max) {
        co_await check_interruption(context);
        const auto part = std::span(chosen).subspan(first, std::min(batch_max, chosen.size() - first));
        roles::json::CardBatch batch{.gift_cards = {}, .update = context.options.has("update")};
        for (const CardOutcome* card : part)
            batch.gift_cards.push_back({{card->row.code}, card->row.balance});
        auto request = request_to(http::Verb::post,
                                  dry_run ? "/v1/gift-card-batches?dry_run=true" : "/v1/gift-card-batches",
                                  record::to_json(batch));
        request.headers.emplace_back("Idempotency-Key", context.random.uuid());
        const http::Response response = co_await context.shop.send(std::move(request), Repeat::always);
        require_success(response);
        const auto answers = parse<shop::CardsImported>(response).results;
        if (answers.size() != part.size()) throw CommandFailed("the shop did not answer for each card");
        // If an answer was lost, the retry reports the cards that the first attempt changed as `same`. Keep
        // the preview's result for those cards.
        for (const auto& [card, answer] : std::views::zip(part, answers))
            if (dry_run || answer.result != shop::import_result::same) card->answer = answer;
    }
}

/// Returns the sum of all balances in the shop. Throws if `added` more cards would exceed the shop's limit:
/// the preview cannot check that, because it sees one batch at a time. Cards are numbered from 1 without
/// gaps, so a card above `count_max - added` means that there is no room.
awaitable<std::int64_t> fetch_sum_and_check_room(Context& context, std::size_t added) {
    const http::Response response = co_await fetch(
        context.shop, "/v1/gift-cards?after=" + std::to_string(shop::GiftCard::count_max - added));
    const auto page = parse<roles::CardPage>(response);
    if (!page.gift_cards.empty())
        throw CommandFailed("a shop has at most " + std::to_string(shop::GiftCard::count_max) +
                            " cards; nothing was imported");
    co_return page.outstanding;
}

/// Returns the warning for the card's row, or an empty string if there is none.
std::string remark_on(const CardOutcome& card, int decimals, bool dry_run) {
    static const std::map<std::string_view, std::string> left_out{
        {"disabled", "it is not active"},
        {"expired", "it has expired"},
        {"spent", "it was redeemed"},
        {"currency", "it is in another currency"},
        {"sum", "it is a sum"},
        {"text", "it is a text, or a sheet without the names of the columns"},
        {shop::card_result::unfit, "its code is that of a book or of goods"}};
    const std::string name = card.row.last4.empty() ? "this row" : "the card that ends in " + card.row.last4;
    if (const auto why = left_out.find(card.reason()); why != left_out.end())
        return "left out " + name + ": " + why->second;
    if (!card.conflicts() && !card.is(shop::import_result::updated)) return "";
    return name + (card.conflicts() || dry_run ? " has " : " had ") + amount(card.answer.balance, decimals) +
           " in the shop, and " + amount(card.row.balance, decimals) + " in the file" +
           (card.row.left_out.empty() ? "" : " (" + left_out.at(card.row.left_out) + ")") +
           (card.is(shop::card_result::used)
                ? "; refused, because it was sold, used or held here: `gift-cards correct " +
                      decimal(card.answer.card) + "` changes it"
                : "");
}

/// Prints the outcome and returns the exit status. `is_stopped` means that nothing was imported because some
/// cards conflict with the shop's. `held_before` is the sum of the shop's balances before the import.
int report_cards(Context& context, const std::vector<CardOutcome>& cards, int decimals, bool is_stopped,
                 std::int64_t held_before) {
    const bool dry_run = context.options.has("dry-run");
    std::map<std::string, std::int64_t> counts;
    std::int64_t sum = 0, change = 0, left_out = 0;
    boost::json::array named;
    for (const CardOutcome& card : cards) {
        const std::int64_t count = ++counts[card.reason()];
        if (card.changes())
            (card.is(shop::import_result::added) ? sum : change) += card.row.balance - card.answer.balance;
        const std::string remark = remark_on(card, decimals, dry_run);
        if (remark.starts_with("left out")) ++left_out;
        if (remark.empty() || count > named_cards_max + 1) continue;
        if (count > named_cards_max) {
            context.warn("only the first " + std::to_string(named_cards_max) + " rows are named as " +
                         card.reason());
            continue;
        }
        context.warn("line " + std::to_string(card.row.line) + ": " + remark);
        named.push_back(boost::json::object{{"line", card.row.line},
                                            {"last4", card.row.last4},
                                            {"result", card.reason()},
                                            {"balance", card.row.balance},
                                            {"former_balance", card.answer.balance}});
    }
    if (is_stopped) counts["added"] = sum = 0;
    const std::int64_t differing = counts["differs"] + counts["used"];
    if (context.json())
        context.print_json({{"added", counts["added"]},
                            {"amount", sum},
                            {"known", counts["same"]},
                            {"updated", counts["updated"]},
                            {"updated_amount", change},
                            {"differing", differing},
                            {"empty", counts["empty"]},
                            {"left_out", left_out},
                            {"outstanding", held_before + sum + change},
                            {"dry_run", dry_run},
                            {"rows", named}});
    else if (!is_stopped)
        context.out << (dry_run ? "would add " : "added ") << counts["added"] << " with "
                    << amount(sum, decimals) << " in all; " << counts["same"] << " were known, "
                    << counts["empty"] << " had no balance, " << left_out << " were left out\n";
    if (!context.json() && context.options.has("update"))
        context.out << (dry_run ? "would update " : "updated ") << counts["updated"] << " by "
                    << amount(change, decimals) << " in all; " << differing << " were refused\n";
    if (!context.json() && !is_stopped && held_before > 0)
        context.out << "all cards in the shop, including those not in the file, "
                    << (dry_run ? "would hold " : "now hold ") << amount(held_before + sum + change, decimals)
                    << "\n";
    if (is_stopped)
        context.err << "bookstorectl: nothing was changed, because balances differ (" << differing
                    << "); --update takes the file's, except for cards that were used here\n";
    return differing + counts["unfit"] + counts["currency"] == 0 ? 0 : 1;
}

shop::CardFile open_cards(const std::string& file, const shop::CatalogFileOptions& options) {
    try {
        return shop::read_card_file(open_input(file), options);
    } catch (const std::invalid_argument& e) {
        throw UsageError(e.what());
    } catch (const shop::CatalogFileError& e) {
        throw CommandFailed(file + ": " + e.what() + "; nothing was imported");
    }
}

} // namespace

awaitable<int> import_cards(Context& context, std::string file) {
    shop::CatalogFileOptions options;
    options.encoding = context.options.setting("encoding").value_or("");
    options.columns = parse_pairs(context.options, "columns");
    options.today = base::to_iso8601(context.scheduler.wall_now()).substr(0, 10);
    const std::string failure = co_await find_currency(context, options);
    if (!failure.empty()) throw CommandFailed(failure);

    shop::CardFile read = open_cards(file, options);
    if (!context.json())
        context.out << "the codes are in '" << read.code_column << "', and the balances in '"
                    << read.balance_column << "'\n";
    std::vector<CardOutcome> cards;
    cards.reserve(read.rows.size());
    for (shop::CardRow& row : read.rows)
        cards.push_back({std::move(row)});
    // The preview includes the cards that are left out, with a balance of 0, because an earlier import may
    // have added them.
    co_await send_cards(context, cards, [](const CardOutcome& card) { return !card.row.code.empty(); }, true);
    const auto added = std::ranges::count_if(
        cards, [](const CardOutcome& card) { return card.is(shop::import_result::added); });
    const std::int64_t held_before =
        co_await fetch_sum_and_check_room(context, static_cast<std::size_t>(added));

    const bool is_stopped =
        !context.options.has("update") && std::ranges::any_of(cards, &CardOutcome::conflicts);
    if (!is_stopped && !context.options.has("dry-run"))
        co_await send_cards(context, cards, [](const CardOutcome& card) { return card.changes(); }, false);
    co_return report_cards(context, cards, options.decimals, is_stopped, held_before);
}

} // namespace bookstore::ctl
