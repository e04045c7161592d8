// The part of Cluster that does an operator's job: it writes the configuration, adds and retires replicas,
// and stops a replica that has left. docs/design/membership.md describes the shop's part.
#include <algorithm>
#include <csignal>
#include <fstream>

#include <boost/json/array.hpp>
#include <boost/json/value.hpp>

#include <bookstore/platform/http/server.hpp>

#include "bookstorectl/lab/demo/demo_cluster.hpp"

namespace bookstore::ctl::demo {

std::filesystem::path Cluster::write_config(std::optional<std::size_t> reader) const {
    const std::filesystem::path draft = folder_ / "draft.conf"; // a process may be reading the file
    std::ofstream config(draft);
    for (const cluster::Role role : {cluster::Role::catalog, cluster::Role::order, cluster::Role::frontend}) {
        config << "[" << to_string(role) << "]\n";
        for (std::size_t process = 0; process < views_.size(); ++process) {
            if (views_[process].role != role) continue;
            const net::Endpoint where = network_.address(reader.value_or(process), process);
            config << "replica = " << (views_[process].has_line() ? net::to_string(where) : "retired")
                   << "\n";
        }
    }
    if (!(config << checkout_).flush())
        throw CommandFailed("cannot write to " + folder_.string() + ": is the disk full?");
    std::filesystem::path file = folder_ / ((reader ? views_[*reader].name() : "bookstorectl") + ".conf");
    std::filesystem::rename(draft, file);
    return file;
}

/// A process that does not run gets its file when it starts. SIGHUP would end one that is still starting, so
/// watch() tries again.
void Cluster::reload(std::size_t process) {
    ProcessView& view = views_[process];
    if (!view.running || view.ending || stopping_) return;
    view.needs_reload = !view.listens;
    if (view.needs_reload) return;
    write_config(process);
    signal(process, SIGHUP);
}

std::size_t Cluster::add(cluster::Role group) {
    const std::size_t added = views_.size();
    http::check_address(address(added), false);
    network_.add(); // first, because it may refuse
    const auto id = static_cast<unsigned>(std::ranges::count(views_, group, &ProcessView::role));
    views_.push_back({.role = group, .id = id, .standing = ProcessView::Standing::joining, .wiped = true});
    children_.emplace_back();
    for (std::size_t process = 0; process < added; ++process)
        reload(process);
    start_and_watch(added);
    return added;
}

void Cluster::retire(std::size_t process) {
    views_[process].standing = ProcessView::Standing::leaving;
    for (std::size_t reader = 0; reader < views_.size(); ++reader)
        reload(reader);
}

/// `status`: a frontend's /v1/status.
void Cluster::read_members(const boost::json::value& status) {
    using Standing = ProcessView::Standing;
    for (const boost::json::value& group : status.at("groups").as_array()) {
        if (!group.as_object().contains("members")) continue;
        const std::string_view name = group.at("group").as_string();
        const boost::json::array& members = group.at("members").as_array();
        member_changes_[name] = group.at("change");
        for (std::size_t process = 0; process < views_.size(); ++process) {
            ProcessView& view = views_[process];
            if (to_string(view.role) != name) continue;
            const auto* const seat = std::ranges::find_if(members, [&view](const boost::json::value& member) {
                return std::string_view(member.at("name").as_string()) == view.name();
            });
            if (seat == members.end()) {
                if (view.standing == Standing::leaving) stop_retired(process);
            } else if (view.standing == Standing::joining && seat->at("standing").as_string() == "member") {
                view.standing = Standing::member;
                watchers_.on_event(process, "result", "is a member now");
            }
        }
    }
}

void Cluster::stop_retired(std::size_t process) {
    ProcessView& view = views_[process];
    view.standing = ProcessView::Standing::retired;
    if (!view.running) remove_data(process);
    if (!view.ending) signal(process, SIGTERM);
    view.ending = view.running;
    view.restarts = false;
    pause(process, false);
    watchers_.on_event(process, "result", "has left its group for good");
}

} // namespace bookstore::ctl::demo
