#include "bookstorectl/orders/export_ledger.hpp"

#include <boost/algorithm/string/join.hpp>

#include <bookstore/platform/base/money.hpp>
#include <bookstore/platform/base/output.hpp>

#include "bookstorectl/books/books.hpp"
#include "shop/files/book_csv.hpp"

namespace bookstore::ctl {
namespace {

/// hledger has no escapes, so every character that could be syntax becomes an underscore.
std::string hledger_word(std::string text, std::string_view allowed = ".") {
    for (char& c : text) {
        const bool is_plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
        if (!is_plain && !allowed.contains(c)) c = '_';
    }
    return text;
}

/// A spreadsheet would read 2026-0001 as a month, and would keep an apostrophe before it as part of the text.
/// This formula gives exactly the numbers.
std::string csv_paper_numbers(const std::string& numbers) {
    return numbers.empty() ? "" : R"("="")" + hledger_word(numbers, "- ") + R"(""")";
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
            transaction.test ? "true" : "false",
            csv_paper_numbers(boost::join(transaction.invoices, " "))};
        lines += boost::join(cells, ",") + "\r\n";
    }
    return lines;
}

/// One line for each rate.
std::string invoice_csv_lines(const roles::ListedInvoice& invoice) {
    using shop::csv_text;
    const shop::Billing to = invoice.billing.value_or(shop::Billing());
    const auto price = [&](std::int64_t money) {
        return shop::csv_price(money, base::decimals_of(invoice.currency));
    };
    std::vector<shop::InvoiceTax> parts = invoice.tax;
    if (parts.empty()) parts.push_back({"", invoice.total, 0, invoice.total});
    std::string lines;
    for (const shop::InvoiceTax& part : parts) {
        const std::vector<std::string> cells{csv_paper_numbers(invoice.number),
                                             hledger_word(invoice.day, "-"),
                                             decimal(invoice.order),
                                             csv_paper_numbers(invoice.corrects),
                                             csv_text(to.name),
                                             csv_text(to.tax_number),
                                             csv_text(invoice.country),
                                             hledger_word(part.rate),
                                             price(part.net),
                                             price(part.amount),
                                             price(part.gross),
                                             csv_text(invoice.currency),
                                             invoice.test ? "true" : "false"};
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

/// Writes the `list` of all pages of the days that the options name. `csv_header` may be empty.
template <typename Page, typename Row, typename Write>
boost::asio::awaitable<int> write_pages(Context& context, std::string path, std::vector<Row> Page::* list,
                                        std::string csv_header, Write text_of) {
    const std::string days = ledger_day_filter(context.options, "from") +
                             ledger_day_filter(context.options, "to") +
                             (context.options.has("test") ? "&test=true" : "");
    path += "?after=";
    for (std::optional after = roles::LedgerTransaction::before_all; after;) {
        const std::string target = std::string(path).append(std::to_string(*after)).append(days);
        const http::Response response = co_await fetch(context.shop, target);
        const auto page = parse<Page>(response);
        if (!csv_header.empty())
            context.out << shop::csv_byte_order_mark << std::exchange(csv_header, {}) << "\r\n";
        for (const Row& row : page.*list)
            context.out << text_of(row);
        base::finish(context.out);
        if (context.interruption.happened()) throw CommandFailed("interrupted; the output is incomplete");
        after = page.next;
    }
    co_return 0;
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
    // A commodity with a format would also change how the journal that includes this one is read.
    declare("decimal-mark .");
    declare("commodity " + currency);

    std::string text = hledger_word(transaction.day, "-");
    if (transaction.id > 0) text += " (" + std::to_string(transaction.id) + ')';
    if (number(transaction.order) > 0)
        text += " order " + decimal(transaction.order);
    else
        text += !transaction.payment_id.empty()         ? " stray payment"
                : transaction.type.starts_with("till.") ? " till"
                                                        : " gift card";
    text += " | " + hledger_word(transaction.type) + '\n';
    if (!transaction.payment_id.empty())
        text += "    ; payment: " + hledger_word(transaction.payment_id) + '\n';
    for (const std::string& invoice : transaction.invoices)
        text.append("    ; invoice: ").append(hledger_word(invoice, "-")) += '\n';
    if (transaction.test) text += "    ; test:\n";
    for (const shop::Posting& posting : transaction.postings) {
        const std::string account = hledger_word(posting.account, ".:-");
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
    return write_pages(
        context, "/v1/ledger", &roles::LedgerPage::transactions,
        format == "csv" ? "date,entry,order,type,account,amount,currency,payment_id,test,invoices" : "",
        [format, hledger = HledgerWriter()](const roles::LedgerTransaction& transaction) mutable {
            return format == "hledger" ? hledger.text_of(transaction)
                   : format == "csv"   ? ledger_csv_lines(transaction)
                                       : record::to_json(transaction) + '\n';
        });
}

boost::asio::awaitable<int> export_invoices(Context& context) {
    const std::string format = context.options.setting("format").value_or(context.json() ? "jsonl" : "csv");
    if (format != "csv" && format != "jsonl")
        throw UsageError("--format=" + format + ": allowed is csv or jsonl");
    return write_pages(
        context, "/v1/invoices", &roles::InvoicePage::invoices,
        format == "csv"
            ? "number,date,order,corrects,recipient,tax_number,country,rate,net,tax,gross,currency,test"
            : "",
        [format](const roles::ListedInvoice& invoice) {
            return format == "csv" ? invoice_csv_lines(invoice) : record::to_json(invoice) + '\n';
        });
}

} // namespace bookstore::ctl
