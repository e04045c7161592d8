#include "ctl/shop/export_ledger.hpp"

#include <boost/algorithm/string/join.hpp>

#include <bookstore/base/money.hpp>
#include <bookstore/base/output.hpp>

#include "ctl/shop/books.hpp"
#include "import/book_csv.hpp"

namespace bookstore::ctl {
namespace {

/// hledger has no escapes, so every character that could be syntax becomes an underscore.
std::string hledger_word(std::string text, std::string_view allowed = ".") {
    for (char& c : text) {
        const bool is_plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
        if (!is_plain && allowed.find(c) == std::string_view::npos) c = '_';
    }
    return text;
}

std::string ledger_csv_lines(const roles::LedgerTransaction& transaction) {
    using shop::csv_text;
    std::string lines;
    for (const shop::Posting& posting : transaction.postings) {
        const std::vector<std::string> cells{
            hledger_word(transaction.day, "-"),
            transaction.id > 0 ? std::to_string(transaction.id) : "",
            number(transaction.order) > 0 ? decimal(transaction.order) : "",
            csv_text(transaction.type),
            csv_text(posting.account),
            shop::csv_price(posting.amount, base::decimals_of(transaction.currency)),
            csv_text(transaction.currency),
            csv_text(transaction.payment_id),
            transaction.test ? "true" : "false"};
        lines += boost::join(cells, ",") + "\r\n";
    }
    return lines;
}

std::string ledger_day_filter(const Options& options, const std::string& name) {
    const auto day = options.setting(name);
    if (!day) return "";
    if (day->size() != 10 || day->find_first_not_of("0123456789-") != std::string::npos)
        throw UsageError("--" + name + "=" + *day + ": allowed is a day such as 2026-12-31");
    return "&" + name + "=" + *day;
}

} // namespace

std::string HledgerWriter::text_of(const roles::LedgerTransaction& transaction) {
    constexpr std::size_t amount_end_column = 48;
    const int decimals = base::decimals_of(transaction.currency);
    const std::string currency = hledger_word(transaction.currency, "");
    std::string declarations;
    const auto declare = [&](const std::string& line) {
        if (declared_.insert(line).second) declarations += line + '\n';
    };
    declare("commodity 1000." + std::string(static_cast<std::size_t>(decimals), '0') + ' ' + currency);

    std::string text = hledger_word(transaction.day, "-");
    if (transaction.id > 0) text += " (" + std::to_string(transaction.id) + ')';
    text += number(transaction.order) > 0 ? " order " + decimal(transaction.order) : " stray payment";
    text += " | " + hledger_word(transaction.type) + '\n';
    if (!transaction.payment_id.empty())
        text += "    ; payment: " + hledger_word(transaction.payment_id) + '\n';
    if (transaction.test) text += "    ; test:\n";
    for (const shop::Posting& posting : transaction.postings) {
        const std::string account = hledger_word(posting.account, ".:");
        const std::string amount = shop::csv_price(posting.amount, decimals);
        declare("account " + account);
        const std::size_t gap =
            amount_end_column - std::min(account.size() + amount.size(), amount_end_column - 2);
        text.append(4, ' ').append(account).append(gap, ' ').append(amount).append(" ").append(currency) +=
            '\n';
    }
    return (declarations.empty() ? text : declarations + '\n' + text) + '\n';
}

boost::asio::awaitable<int> export_ledger(Context& context) {
    const std::string format =
        context.options.setting("format").value_or(context.json() ? "jsonl" : "hledger");
    if (format != "hledger" && format != "csv" && format != "jsonl")
        throw UsageError("--format=" + format + ": allowed is hledger, csv or jsonl");
    const std::string days =
        ledger_day_filter(context.options, "from") + ledger_day_filter(context.options, "to");
    HledgerWriter hledger;
    bool lacks_header = format == "csv";
    for (std::optional after = roles::LedgerTransaction::before_all; after;) {
        const std::string target = "/v1/ledger?after=" + std::to_string(*after) + days;
        const http::Response response = co_await fetch_from_upgraded(context.shop, target);
        const auto page = parse<roles::LedgerPage>(response);
        if (std::exchange(lacks_header, false))
            context.out << shop::csv_byte_order_mark
                        << "date,entry,order,type,account,amount,currency,payment_id,test\r\n";
        for (const roles::LedgerTransaction& transaction : page.transactions)
            context.out << (format == "hledger" ? hledger.text_of(transaction)
                            : format == "csv"   ? ledger_csv_lines(transaction)
                                                : record::to_json(transaction) + '\n');
        base::finish(context.out);
        if (context.interruption.happened()) throw CommandFailed("interrupted; the output is incomplete");
        after = page.next;
    }
    co_return 0;
}

} // namespace bookstore::ctl
