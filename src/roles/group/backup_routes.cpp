#include "roles/group/backup_source.hpp"

#include <chrono>
#include <string>

#include <bookstore/platform/base/text.hpp>

namespace bookstore::roles {
namespace {

struct BackupPath {
    std::string name;
    void read(http::Parameters& given) { name = given.segment("backup"); }
};

struct ReportPath {
    std::string name;
    void read(http::Parameters& given) { name = given.segment("report"); }
};

struct BackupOffset {
    std::optional<std::uint64_t> bytes;
    void read(http::Parameters& given) {
        bytes = base::parse_unsigned(given.text({"offset", "integer", false, true, 0}).value_or(""));
        if (!bytes || *bytes > INT64_MAX) given.refuse("offset", "must be a number of bytes");
    }
};

struct LogPosition {
    std::optional<std::uint64_t> after;
    void read(http::Parameters& given) { given.number("after", after, {0, UINT64_MAX, "a version"}); }
};

http::Response refusal(boost::system::error_code failure) {
    if (failure == base::Errc::not_found)
        return http::problem(404,
                             "There is no such backup: it is kept for a minute after it was last asked for.",
                             "unknown-backup");
    if (failure == base::Errc::overloaded) {
        const auto seconds = std::to_string(
            std::chrono::duration_cast<std::chrono::seconds>(BackupSource::in_use_for).count());
        const auto detail =
            "Another backup is being taken from this replica. It can be replaced when nobody has "
            "asked for it for " +
            seconds + " s.";
        return http::problem(409, detail, "backup-in-use").with("Retry-After", seconds);
    }
    if (failure == base::Errc::corrupt)
        return http::problem_from(base::Errc::storage_failed,
                                  "The snapshot could not be made: the state is damaged on its disk.");
    if (failure == base::Errc::storage_failed)
        return http::problem_from(failure,
                                  "The snapshot could not be made: this replica's log says why. It needs "
                                  "as much room as the state has, above the reserve.");
    return http::problem_from(failure);
}

Handling begin_backup(BackupSource& source, http::Request& request) {
    const auto name = co_await source.begin(request.deadline);
    if (!name) co_return refusal(name.error());
    co_return http::json_response(R"({"backup":")" + *name + "\"}", 201);
}

Reply show_backup(BackupSource& source, http::Request&, const BackupPath& path) {
    const auto made = source.look(path.name);
    if (!made) return refusal(made.error());
    std::string body = std::string(R"({"complete":)") + (made->complete ? "true" : "false");
    if (made->complete) {
        const auto& summary = made->summary;
        body += R"(,"generation":)" + std::to_string(made->generation);
        body += R"(,"version":)" + std::to_string(summary.position.index);
        body += R"(,"term":)" + std::to_string(summary.position.term);
        body += R"(,"rows":)" + std::to_string(summary.rows);
        body += R"(,"bytes":)" + std::to_string(summary.bytes);
        body += R"(,"digest":")" + base::hex(summary.digest) + "\"";
    }
    return http::json_response(body + "}");
}

Handling read_backup(BackupSource& source, http::Request&, BackupPath path, BackupOffset offset) {
    auto piece = co_await source.read(path.name, offset.bytes.value_or(0));
    if (!piece) co_return refusal(piece.error());
    co_return http::Response{200, "application/octet-stream", {}, std::move(*piece)};
}

Reply drop_backup(BackupSource& source, http::Request&, const BackupPath& path) {
    source.drop(path.name);
    return http::Response{204, "application/json", {}, ""};
}

Handling read_commands(BackupSource& source, http::Request& request, LogPosition position) {
    CO_TRY(page, co_await source.read_log(position.after.value_or(UINT64_MAX), request.deadline));
    co_return http::Response{200, "application/octet-stream", {}, replication::encode(page)};
}

template <BackupSource::Report report>
Handling record_report(BackupSource& source, http::Request&) {
    const bool recorded = co_await source.record(report);
    if (!recorded) co_return base::Errc::storage_failed;
    co_return http::Response{204, "application/json", {}, ""};
}

Handling record_named_report(BackupSource& source, http::Request& request, ReportPath path) {
    using enum BackupSource::Report;
    if (path.name == "daily") co_return co_await record_report<daily>(source, request);
    if (path.name == "offsite-stored") co_return co_await record_report<offsite_stored>(source, request);
    if (path.name == "offsite-failed") co_return co_await record_report<offsite_failed>(source, request);
    if (path.name == "offsite-ended") co_return co_await record_report<offsite_ended>(source, request);
    co_return http::problem(404, "The reports are daily, offsite-stored, offsite-failed and offsite-ended.");
}

Handling record_follower(BackupSource& source, http::Request& request, BackupSource::FollowerReport report) {
    source.show(report);
    co_await source.note_following(true, request.deadline); // the next report tries again
    co_return co_await record_report<BackupSource::Report::followed>(source, request);
}

Handling forget_follower(BackupSource& source, http::Request& request) {
    CO_CHECK(co_await source.note_following(false, request.deadline));
    co_return http::Response{204, "application/json", {}, ""};
}

Handling describe_for_backup(BackupSource& source, http::Request& request) {
    CO_TRY(description, co_await source.describe(request.deadline));
    co_return http::json_response(description);
}

} // namespace

void backup_routes(Routes& routes, BackupSource& source, cluster::Role group) {
    using enum http::Verb;
    using Report = BackupSource::Report;
    const auto route = routes.of(source);
    route(post, "/v1/backup", for_cluster, &begin_backup);
    route(get, "/v1/backup/{backup}", for_cluster, &show_backup);
    route(get, "/v1/backup/{backup}/bytes", for_cluster, &read_backup);
    route(delete_, "/v1/backup/{backup}", for_cluster, &drop_backup);
    route(post, "/v1/backup-begun", for_cluster, &record_report<Report::begun>);
    route(post, "/v1/backup-stored", for_cluster, &record_report<Report::stored>);
    route(post, "/v1/backup-reports/{report}", for_cluster, &record_named_report);
    if (group != cluster::Role::order) return;
    route(get, "/v1/backup-log", for_cluster, &read_commands);
    route(post, "/v1/backup-followed", for_cluster, &record_follower);
    route(delete_, "/v1/backup-followed", for_cluster, &forget_follower);
    route(get, "/v1/backup-description", for_cluster, &describe_for_backup);
}

} // namespace bookstore::roles
