#include "roles/frontend/imports/book_files.hpp"

#include <map>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/base/money.hpp>
#include <bookstore/platform/http/problem.hpp>
#include <bookstore/platform/record/json.hpp>

namespace bookstore::roles::frontend {
namespace {

/// "topic=crime, thrillers,price=9,90": a part without "=" continues the text before it.
std::optional<std::map<std::string, std::string>> parse_field_texts(std::string_view text) {
    std::map<std::string, std::string> texts;
    std::string* last = nullptr;
    while (!text.empty()) {
        const std::string_view part = text.substr(0, text.find(','));
        text.remove_prefix(std::min(text.size(), part.size() + 1));
        const std::size_t equals = part.find('=');
        if (equals == std::string_view::npos) {
            if (last == nullptr) return std::nullopt;
            last->append(",").append(part);
            continue;
        }
        const auto [entry, is_new] = texts.emplace(part.substr(0, equals), part.substr(equals + 1));
        if (!is_new) return std::nullopt;
        last = &entry->second;
    }
    return texts;
}

http::Response reading_cancelled() {
    return http::problem_from(base::Errc::stopping, "The file was not read to its end; send it again.");
}

http::Response too_many_books(const std::string& excess) {
    return http::problem(413, excess + "; split the file, or use `bookstorectl import`.");
}

http::Response unreadable_file(const shop::CatalogFileError& error) {
    std::string members = R"("code": )" + record::to_json(error.code);
    const auto add = [&](const char* name, const auto& value) {
        if (!value.empty()) members.append(", \"").append(name).append("\": ").append(record::to_json(value));
    };
    add("missing", error.missing);
    add("encodings", error.encodings);
    add("columns", error.columns);
    add("doubts", error.doubts);
    return http::problem(422, error.what(), "unreadable-file", members);
}

/// The members of the answer that follow `rows`.
struct FileSummary {
    struct Problem : shop::RowProblem {
        static constexpr auto fields() {
            return record::list(
                record::field("line", &Problem::line), record::field("field", &Problem::field),
                record::field("reason", &Problem::reason), record::field("code", &Problem::code),
                record::field("value", &Problem::value));
        }
    };

    record::Patch<shop::Book> defaults;
    std::vector<Problem> problems;
    std::uint64_t refused = 0;
    std::vector<std::string> notes;
    std::vector<std::string> ignored_columns;
    std::vector<shop::FileNote> coded_notes;
    std::vector<shop::FileColumn> columns;
    std::vector<shop::ColumnDoubt> doubts;
    bool counts_shelf = false;
    std::vector<shop::RowRemark> remarks;

    static constexpr auto fields() {
        using record::field;
        using S = FileSummary;
        return record::list(
            field("defaults", &S::defaults), field("problems", &S::problems), field("refused", &S::refused),
            field("notes", &S::notes), field("ignored_columns", &S::ignored_columns),
            field("coded_notes", &S::coded_notes), field("columns", &S::columns), field("doubts", &S::doubts),
            field("counts_shelf", &S::counts_shelf), field("remarks", &S::remarks));
    }
};

/// Throws shop::CatalogFileError.
http::Response list_rows(shop::CatalogFile& file, const BookFileLimits& limits,
                         const std::atomic<bool>& cancelled) {
    std::string body = R"({"rows":[)", if_known;
    FileSummary summary;
    std::size_t rows = 0;
    for (auto row = file.next(); row; row = file.next()) {
        if (cancelled) return reading_cancelled();
        if (++rows > limits.rows_max)
            return too_many_books("The file has more than " + std::to_string(limits.rows_max) + " rows");
        if (row->left_out) continue;
        const auto append_row = [&](std::string& list) {
            if (list.ends_with('}')) list += ',';
            list.append(R"({"line":)").append(std::to_string(row->line)).append(R"(,"book":)");
            record::append_json(list, shop::to_patch(*row));
            list += '}';
        };
        if (row->if_known) append_row(if_known);
        if (!row->problems.empty()) {
            ++summary.refused;
            for (shop::RowProblem& problem : row->problems)
                if (summary.problems.size() < limits.problems_max)
                    summary.problems.push_back({std::move(problem)});
        } else {
            append_row(body);
        }
        if (body.size() + if_known.size() > limits.answer_bytes_max)
            return too_many_books("The books in the file take more than " +
                                  std::to_string(limits.answer_bytes_max) + " bytes");
    }
    summary.defaults = file.defaults();
    summary.notes = file.notes();
    summary.ignored_columns = file.ignored_columns();
    summary.coded_notes = file.coded_notes();
    summary.columns = file.columns();
    summary.remarks = file.remarks();
    summary.doubts = file.doubts();
    summary.counts_shelf = file.counts_shelf();
    if (!if_known.empty()) body.append(R"(],"if_known":[)").append(if_known);
    body.append("],").append(record::to_members(summary)).append("}");
    return http::json_response(std::move(body));
}

} // namespace

void BookFileOptions::read(http::Parameters& given) {
    for (const auto& [name, into] :
         {std::pair{"defaults", &defaults}, {"columns", &columns}, {"rows", &rows}}) {
        if (auto texts = parse_field_texts(given.text({name}).value_or("")))
            *into = std::move(*texts);
        else
            given.refuse(std::string(name) + " must be FIELD=TEXT[,FIELD=TEXT]..., each field once.");
    }
    encoding = given.text({"encoding"}).value_or("");
    for (const auto& [name, into] : {std::pair{"partial", &partial}, {"round_prices", &rounds_prices}}) {
        const auto flag = given.text({.name = name, .type = "boolean", .initial = "false"}).value_or("false");
        if (flag != "true" && flag != "false") given.refuse(std::string(name) + " must be true or false.");
        *into = flag == "true";
    }
    if (partial) updates = {"price"};
    std::string wanted(shop::purpose_names.front());
    given.choice("purpose", wanted, shop::purpose_names);
    purpose = shop::parse_purpose(wanted).value_or(purpose);
    merges_repeats = true;
}

http::Response read_book_file(std::string_view file, const shop::CatalogFileOptions& options,
                              const BookFileLimits& limits, const std::atomic<bool>& cancelled) {
    const auto source = [&file, &cancelled](char* buffer, std::size_t size) {
        if (cancelled) throw shop::CatalogFileError("cancelled");
        const std::size_t copied = file.copy(buffer, size);
        file.remove_prefix(copied);
        return copied;
    };
    try {
        shop::CatalogFile rows(source, options);
        return list_rows(rows, limits, cancelled);
    } catch (const shop::CatalogFileError& error) {
        return cancelled ? reading_cancelled() : unreadable_file(error);
    } catch (const std::invalid_argument& error) {
        return http::problem(400, error.what());
    }
}

BookFileHandler::BookFileHandler(base::Scheduler& scheduler, std::string currency, BookFileLimits limits)
    : scheduler_(scheduler), currency_(std::move(currency)), limits_(limits) {}

BookFileHandler::~BookFileHandler() {
    for (Upload& upload : uploads_)
        upload.cancelled = true;
}

void BookFileHandler::answer(http::Request& request, http::Responder responder, BookFileOptions options) {
    if (stopped_) return std::move(responder).send(reading_cancelled());
    const auto refuse = [&responder] {
        std::move(responder).send(
            http::problem_from(base::Errc::overloaded, "Other files are being read; try again in a moment."));
    };
    if (uploads_.size() >= limits_.files_max) return refuse();
    if (!worker_) worker_ = base::make_thread_worker(scheduler_, "book-files");

    Upload& upload = uploads_.emplace_back();
    const base::TimePoint deadline = scheduler_.now() + limits_.time;
    if (!responder.park(deadline, [&upload] { finish(upload, reading_cancelled()); })) {
        uploads_.pop_back();
        return refuse();
    }
    upload.responder = std::move(responder);
    upload.timer = scheduler_.at(deadline, [&upload] {
        finish(upload, http::problem(503, "Reading the file took too long; split it, or try again later."));
    });
    upload.file = std::move(request.body);
    upload.options = std::move(options);
    upload.options.currency = currency_;
    upload.options.decimals = base::decimals_of(currency_);
    upload.options.today = base::to_iso8601(scheduler_.wall_now()).substr(0, 10);
    const auto read = [this, &upload] {
        upload.response = read_book_file(upload.file, upload.options, limits_, upload.cancelled);
    };
    worker_->submit(read, [this, &upload](const std::exception_ptr& failure) {
        if (failure) {
            base::log::error("cannot read an uploaded file", {{"reason", base::describe(failure)}});
            upload.response = http::problem(500, "The request failed; this server's log has the reason.");
        }
        finish(upload, std::move(upload.response));
        uploads_.pop_front();
    });
}

void BookFileHandler::stop() {
    stopped_ = true;
    for (Upload& upload : uploads_)
        finish(upload, reading_cancelled());
}

void BookFileHandler::finish(Upload& upload, http::Response response) {
    upload.cancelled = true;
    if (auto responder = std::exchange(upload.responder, std::nullopt))
        std::move(*responder).send(std::move(response));
}

} // namespace bookstore::roles::frontend
