#include <chrono>

#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

#include "ctl/replicas.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;
using offline::BackupPart;
namespace json = boost::json;

base::WallTime wall_now() {
    const auto now = std::chrono::system_clock::now().time_since_epoch();
    return base::WallTime{std::chrono::duration_cast<std::chrono::milliseconds>(now).count()};
}

awaitable<BackupPart> copy(ReplicaSnapshot& from, offline::BackupWriter& out) {
    co_await from.begin();
    const BackupPart part = co_await from.wait_until_complete();
    for (std::uint64_t offset = 0; offset < part.bytes;) {
        const std::string piece = co_await from.read(offset);
        if (piece.empty() || piece.size() > part.bytes - offset)
            throw CommandFailed(from.replica().name() + " sent another number of bytes than it announced");
        out.append(from.replica().catalog ? "catalog" : "order", piece);
        offset += piece.size();
    }
    co_await from.drop();
    co_return part;
}

/// Prefers followers, because the leader has more work.
awaitable<ReplicaSnapshot> choose_source(Context& context, const std::vector<ReplicaAddress>& replicas,
                                         bool catalog, const std::string& secret) {
    std::optional<ReplicaSnapshot> chosen;
    int best = 0;
    for (const ReplicaAddress& replica : replicas) {
        if (replica.catalog != catalog) continue;
        ReplicaSnapshot source(context, replica, secret);
        const std::optional<int> rank = co_await source.rank();
        if (!rank || (chosen && best <= *rank)) continue;
        chosen.emplace(source);
        best = *rank;
    }
    if (!chosen)
        throw CommandFailed(std::string("no replica of the ") + (catalog ? "catalog" : "order") +
                            " group serves");
    co_return *chosen;
}

std::string to_text(const BackupPart& part) {
    return "version " + std::to_string(part.version) + ", digest " + hex_text(part.digest) + ", generation " +
           std::to_string(part.generation);
}

std::string to_text(const offline::BackupContents& contents) {
    const auto& [at, order, catalog] = contents.summary;
    return "  begun    " + base::to_iso8601(at) + ", " + std::to_string(contents.bytes) + " bytes\n" +
           "  orders   " + std::to_string(contents.orders) + "; " + to_text(order) + "\n" + "  catalog  " +
           std::to_string(contents.books) + " books; " + to_text(catalog) + "\n" +
           "  sales whose orders a restored shop records: " + std::to_string(contents.unrecorded) + "\n";
}

json::object to_json(const BackupPart& part) {
    return {{"version", part.version}, {"digest", hex_text(part.digest)}, {"generation", part.generation}};
}

json::object to_json(const offline::BackupContents& contents) {
    return {{"at", base::to_iso8601(contents.summary.at)},
            {"bytes", contents.bytes},
            {"books", contents.books},
            {"orders", contents.orders},
            {"unrecorded", contents.unrecorded},
            {"order", to_json(contents.summary.order)},
            {"catalog", to_json(contents.summary.catalog)}};
}

awaitable<int> backup(Context& context) {
    const std::string file = context.options.arguments.front();
    const std::string secret = read_cluster_secret(context.options);
    offline::BackupWriter out(file);
    const auto replicas = co_await find_replicas(context);
    offline::BackupSummary summary;
    summary.at = wall_now();
    ReplicaSnapshot catalog = co_await choose_source(context, replicas, true, secret);
    summary.catalog = co_await copy(catalog, out);
    ReplicaSnapshot orders = co_await choose_source(context, replicas, false, secret);
    summary.order = co_await copy(orders, out);
    const auto contents = out.finish(summary);
    if (context.json())
        context.out << json::serialize(to_json(contents)) << "\n";
    else
        context.out << file << ": written, read back and verified\n" << to_text(contents);
    co_return 0;
}

constexpr CommandOption backup_options[] = {
    {"secret-file", "FILE", "The cluster's credential, when it has one."},
};

} // namespace

const Command backup_command{
    .name = "backup",
    .synopsis = "FILE",
    .summary = "Writes all of a running shop into one SQLite file.",
    .details =
        "Copies the catalog, then the orders, each from one replica, while the shop goes on; reads the "
        "whole\n"
        "file back, and only then gives it its name. FILE is never overwritten. It has every order that was\n"
        "answered before the command began, and some of those that were answered meanwhile. See restore, "
        "and\n"
        "verify FILE.\n"
        "\nExit status: 0 done; 1 failed, nothing is kept; 2 bad usage.\n",
    .options = backup_options,
    .arguments_min = 1,
    .arguments_max = 1,
    .run = &backup,
};

} // namespace bookstore::ctl
