#include <limits>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

#include <bookstore/bookstorectl/legacy/upgrade.hpp>
#include <bookstore/protocol/json.hpp>

#include "bookstorectl/command.hpp"

namespace bookstore::ctl {
namespace {

legacy::Upgraded upgrade_sources(const Options& options, const std::string& file, base::WallTime now) {
    legacy::UpgradeRequest request;
    request.sources.assign(options.arguments.begin(), options.arguments.end());
    request.to = file;
    request.now = now;
    request.force = options.has("force");
    try {
        return legacy::upgrade(request);
    } catch (const legacy::IncompleteSources& reasons) {
        throw CommandFailed(std::string(reasons.what()) +
                            "\nIf nothing else is left of the shop, --force converts what there is.");
    }
}

std::string origin_text(const legacy::GroupOrigin& origin) {
    return "from " + printable(origin.source.string()) + ", version " + std::to_string(origin.version) +
           ", digest " + roles::json::hex(origin.digest);
}

boost::json::object origin_json(const legacy::GroupOrigin& origin) {
    return {{"source", origin.source.string()},
            {"version", origin.version},
            {"digest", roles::json::hex(origin.digest)}};
}

void print_upgraded(Context& context, const std::string& file, const legacy::Upgraded& upgraded) {
    if (context.json()) {
        context.print_json({{"books", upgraded.books},
                            {"orders", upgraded.orders},
                            {"added_orders", upgraded.added_orders},
                            {"refusals", upgraded.refusals},
                            {"catalog", origin_json(upgraded.catalog)},
                            {"order", origin_json(upgraded.order)}});
        return;
    }
    context.out << printable(file) << ": written, read back and verified\n"
                << "  books   " << upgraded.books << "; " << origin_text(upgraded.catalog) << "\n"
                << "  orders  " << upgraded.orders << "; " << origin_text(upgraded.order) << "\n"
                << "  keys    of all orders; of refused purchases: " << upgraded.refusals << "\n"
                << "  sales that had no order, and are the last orders now: " << upgraded.added_orders << "\n"
                << "Restore this file; see bookstorectl restore --help.\n";
}

boost::asio::awaitable<int> upgrade(Context& context) {
    const std::string file = context.options.setting("to").value_or("");
    if (file.empty() || file == "-")
        throw UsageError(std::string(file.empty() ? "--to is missing" : "--to=-") +
                         ": allowed is the name of a new file");
    const legacy::Upgraded upgraded = upgrade_sources(context.options, file, context.scheduler.wall_now());
    for (const std::string& warning : upgraded.warnings)
        context.warn(warning);
    print_upgraded(context, file, upgraded);
    co_return 0;
}

constexpr CommandOption upgrade_options[] = {
    {"to", "FILE", "The new backup. It is never overwritten."},
    {"force", "", "Converts what there is, although orders may be missing."},
};

} // namespace

const Command upgrade_command{
    .name = "upgrade",
    .synopsis = "--to=FILE SOURCE...",
    .summary = "Turns data of the first release into a backup.",
    .details =
        "SOURCE is a backup of the first release (commit c3dabca), or the data directories of its stopped\n"
        "or killed shop, or folders that hold them. Name those of all processes, frontends too: the command\n"
        "needs a majority of each group. FILE gets every book, every answered order under its number, and\n"
        "the idempotency keys. No source is changed. Then restore FILE. Later releases need no conversion.\n"
        "\nExit status: 0 done; 1 refused or failed, nothing is kept; 2 bad usage.\n",
    .options = upgrade_options,
    .arguments_min = 1,
    .arguments_max = std::numeric_limits<std::size_t>::max(),
    .run = &upgrade,
};

} // namespace bookstore::ctl
