// Imports a file of any purpose: reads it to its end, previews it, and then saves it.

#include <boost/json/serialize.hpp>

#include "bookstorectl/imports/book_file.hpp"
#include "bookstorectl/imports/importer.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;
using shop::CatalogFile;
using ImportKind = ImportReport::Kind;

/// The result of reading a file to its end.
struct FileSurvey {
    std::string defaults; ///< CatalogFile::defaults() as JSON
    std::uint64_t highest_id = 0;
    bool counts_shelf = false, has_if_known = false;
};

awaitable<FileSurvey> survey(Context& context, CatalogFile rows, RowSpool& spool, ImportReport& report) {
    Progress progress = progress_of(context);
    FileSurvey found;
    while (const auto row = rows.next()) {
        found.highest_id = std::max(found.highest_id, number(row->book.id));
        found.has_if_known = found.has_if_known || row->if_known;
        spool.add(*row);
        if (spool.size() % rows_between_signals != 0) continue;
        progress.show(context.scheduler.now(), "rows read", spool.size());
        co_await check_interruption(context);
    }
    co_await check_interruption(context); // Ctrl-C also ends the writer of a pipe, which cuts the file short
    if (spool.size() == 0) throw CommandFailed("there is no book in it");
    require_answered_lines(context.options, rows);
    found.defaults = record::to_json(rows.defaults());
    report.notes = rows.notes();
    report.columns = rows.columns();
    report.remarks = rows.remarks();
    report.ignored_columns = rows.ignored_columns();
    found.counts_shelf = rows.counts_shelf() || context.options.has("stock-on-shelf");
    co_return found;
}

awaitable<int> preview_and_save(Context& context, std::string name, shop::Purpose purpose) {
    const Options& options = context.options;
    const bool dry = options.has("dry-run");
    const bool quantities = lists_quantities(purpose);
    ImportReport report;
    report.purpose = purpose;
    Importer importer(context, report);
    shop::CatalogFileOptions wanted = file_options(options);
    wanted.partial = takes_values(options);
    wanted.purpose = purpose;
    wanted.merges_repeats = true;
    wanted.today = base::to_iso8601(context.scheduler.wall_now()).substr(0, 10);
    const std::string no_shop = co_await find_currency(context, wanted);
    report.decimals = wanted.decimals;
    if (dry && purpose != shop::Purpose::catalogue && !no_shop.empty()) throw CommandFailed(no_shop);
    if (dry)
        report.kind = no_shop.empty() && !options.has("currency") ? ImportKind::preview : ImportKind::check;

    CatalogFile reading = open_rows(open_input(name), wanted);
    if (!dry && !no_shop.empty()) throw CommandFailed(reading.next() ? no_shop : "there is no book in it");
    RowSpool rows;
    const FileSurvey file = co_await survey(context, std::move(reading), rows, report);
    if (!no_shop.empty())
        report.notes.emplace_back(
            "no shop has named its currency, so prices have two decimals; see --currency");
    if (file.has_if_known || (quantities && skips_unknown(options)))
        co_await importer.leave_out_unknown(rows);
    if (!context.json() || quantities)
        (quantities ? context.err : context.out) << report.reading(context.style) << std::flush;
    // A row without an id must not take the id of a later row.
    if (!wanted.first_id && file.highest_id > 0 && file.highest_id < shop::item_number_max / 2)
        rows.number_from(file.highest_id + 1);

    const ImportReport before_preview = report;
    co_await importer.preview(rows, file.defaults, file.counts_shelf);
    if (importer.forget_contested_preview()) {
        report = before_preview;
        co_await importer.preview(rows, file.defaults, file.counts_shelf);
    }
    if (importer.corrects() && report.refused == 0) {
        report = before_preview;
        co_await importer.preview_differences();
    }
    for (const std::string& warning : report.warnings())
        context.warn(warning);
    if (report.stops())
        throw CommandFailed("nothing was changed, because of these rows:\n" + report.problems_text() +
                            "--rows=LINE=skip leaves a row out" +
                            (importer.corrects() ? ", as if its copies had not come" : ""));
    if (report.doubted_prices > 0 && !dry && !confirms(options, "purchase-price"))
        throw CommandFailed("nothing was changed: the purchase price is above the selling price in " +
                            quantity_of(report.doubted_prices, "row", "rows") +
                            ". Correct the file, name a column of line totals with "
                            "--columns=purchase_total=NAME, or add --confirm=purchase-price");
    co_await importer.read_earlier();

    std::string failure;
    bool is_open = false;
    try {
        if (!dry) co_await importer.save(rows);
        co_await importer.read_booked();
    } catch (const std::exception& e) {
        failure = e.what();
        is_open = dynamic_cast<const OutcomeUnknown*>(&e) != nullptr;
    }
    if (!failure.empty() && quantities) {
        if (report.import == shop::EntryNumber{} && !is_open) importer.warn_of_same_delivery();
        throw CommandFailed(report.problems_text() + failure + importer.remedy(is_open));
    }
    context.out << (context.json() ? boost::json::serialize(report.json()) + "\n"
                                   : report.text(context.style))
                << std::flush;
    importer.warn_of_same_delivery();
    importer.warn_of_undone_delivery();
    if (!context.json()) {
        const std::string moved =
            co_await show_moved_copies(context, report.put_aside, report.taken, report.booked);
        context.out << moved;
    }
    if (!failure.empty()) throw CommandFailed(failure + importer.remedy(is_open));
    if (report.refused > 0 && !dry && purpose == shop::Purpose::prices)
        throw CommandFailed("some prices were not taken; answer or correct their rows, and repeat the list");
    if (report.refused > 0 && !dry)
        throw CommandFailed("some rows were refused; correct them and import the file again, which adds only "
                            "missing books");
    co_return report.refused > 0 ? 1 : 0;
}

} // namespace

awaitable<int> import_file(Context& context, std::string file, shop::Purpose purpose) {
    try {
        co_return co_await preview_and_save(context, file, purpose);
    } catch (const shop::CatalogFileError& e) {
        const std::string problem = e.what();
        const bool lacks_values =
            purpose == shop::Purpose::catalogue &&
            (!e.missing.empty() || problem.find("is named title;") != std::string::npos);
        throw CommandFailed(file + ": " + problem +
                            (lacks_values ? ". For a list of changes to known books, add --update" : "") +
                            show_choices(e, purpose, parse_pairs(context.options, "columns")));
    } catch (const CommandFailed& e) {
        throw CommandFailed(file + ": " + e.what());
    }
}

} // namespace bookstore::ctl
