#include "bookstorectl/lab/torture/check_history.hpp"

#include <cerrno>
#include <cstring>
#include <fstream>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

namespace bookstore::ctl {
namespace {

std::string_view name_of(verify::Result result) {
    constexpr std::string_view names[] = {"correct", "violation", "undecided"};
    return names[static_cast<std::size_t>(result)];
}

void print_text(Context& context, const verify::Report& report) {
    for (const verify::Finding& finding : report.findings)
        context.out << context.style.red("violation") << "  " << printable_lines(finding.text) << "\n\n";
    if (report.findings_not_shown > 0) context.out << "and " << report.findings_not_shown << " more\n\n";
    if (!report.undecided_items.empty()) {
        std::string items;
        for (const verify::Item item : report.undecided_items)
            items += (items.empty() ? "" : ", ") + std::to_string(item);
        context.out
            << context.style.yellow("undecided") << "  items " << items
            << ": too many orders are possible; the order book (--orders) would rule most of them out\n\n";
    }
    context.out << report.operations << " operations on " << report.items << " items, "
                << report.configurations << " configurations: " << context.style.bold(name_of(report.result))
                << "\n";
}

boost::json::object to_json(const verify::Finding& finding) {
    boost::json::object out{{"text", finding.text}};
    const auto& example = finding.counter_example;
    if (!example) return out;
    out["item"] = example->item;
    if (example->start)
        out["start"] = boost::json::object{{"stock", example->start->shown.stock},
                                           {"cost", example->start->shown.cost},
                                           {"after", example->start->operations}};
    out["misfit"] = example->misfit;
    out["prefix"] = boost::json::array(example->prefix.begin(), example->prefix.end());
    out["open"] = boost::json::array(example->open.begin(), example->open.end());
    return out;
}

void print_json(Context& context, const verify::Report& report) {
    boost::json::array findings;
    for (const verify::Finding& finding : report.findings)
        findings.push_back(to_json(finding));
    const boost::json::array undecided(report.undecided_items.begin(), report.undecided_items.end());
    context.print_json(boost::json::object{{"result", name_of(report.result)},
                                           {"operations", report.operations},
                                           {"items", report.items},
                                           {"configurations", report.configurations},
                                           {"findings", std::move(findings)},
                                           {"more_findings", report.findings_not_shown},
                                           {"undecided", undecided}});
}

template <typename Read>
auto read_file(const std::string& option, const std::string& file, Read read) {
    std::ifstream in(file);
    if (!in) throw UsageError(option + file + ": " + std::strerror(errno) + "; allowed is a readable file");
    try {
        return read(in);
    } catch (const verify::ParseError& e) {
        throw UsageError(option + file + ": " + e.what());
    }
}

boost::asio::awaitable<int> check_history(Context& context) {
    const verify::History history = read_file("", context.options.arguments.front(), verify::read_history);
    std::optional<verify::OrderBook> book;
    if (const auto file = context.options.setting("orders"))
        book = read_file("--orders=", *file, verify::read_orders);
    const verify::Report report = verify::check(history, book);
    const int status = print_report(context, report);
    if (const auto file = context.options.setting("svg")) {
        std::ofstream out(*file);
        if (!out) throw UsageError("--svg=" + *file + ": " + std::strerror(errno));
        out << verify::draw(book ? verify::resolve(history, *book) : history, report);
        if (!out.flush()) throw CommandFailed("--svg=" + *file + ": " + std::strerror(errno));
    }
    co_return status;
}

constexpr CommandOption check_history_options[] = {
    {"orders", "FILE", "The order book after the history: JSON Lines, an order per\nline."},
    {"svg", "FILE", "Draws the first violation, or writes that there is none."},
};

} // namespace

int print_report(Context& context, const verify::Report& report) {
    context.json() ? print_json(context, report) : print_text(context, report);
    if (report.result == verify::Result::correct) return 0;
    return report.result == verify::Result::violation ? 1 : 3;
}

extern const Command check_history_command{
    .name = "check-history",
    .synopsis = "FILE [--orders=FILE]",
    .summary = "Checks whether a correct shop can have given the answers in a file.",
    .details =
        "FILE has what clients asked, the answers, and when: JSON Lines, an operation per line, as\n"
        "described in bookstorectl(1). Checks, for each item, that there is an order of the operations that\n"
        "agrees with real time and explains every answer (linearizability), and that order numbers, keys\n"
        "and the order book agree. Violations are shown with the operations that matter.\n"
        "\nExit status: 0 correct, 1 violation, 2 bad usage or an invalid file, 3 undecided: too many\n"
        "outcomes are unknown.\n",
    .options = check_history_options,
    .arguments_min = 1,
    .run = &check_history,
};

} // namespace bookstore::ctl
