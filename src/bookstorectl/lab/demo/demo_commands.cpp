#include "bookstorectl/lab/demo/demo_commands.hpp"

#include <algorithm>
#include <utility>

#include <boost/json/array.hpp>
#include <boost/json/value.hpp>

namespace bookstore::ctl::demo {
namespace {

bool replicates_purchase(const SeenMessage& message) {
    const auto* entries = message.what.contents.if_contains("entries");
    return entries != nullptr && std::ranges::any_of(entries->as_array(), [](const auto& entry) {
               return entry.at(1).as_string() == "buy";
           });
}

void require_word_customers(const std::string& word) {
    if (word != "customers") throw UsageError("allowed is: stop customers, start customers");
}

} // namespace

struct Commands::Form {
    std::string_view name;
    std::size_t words_min, words_max;
    std::string_view example;
    void (Commands::*run)(Words words);
};

std::span<const Commands::Form> Commands::forms() {
    static constexpr Form all[] = {
        {"kill", 1, 1, "and a process: kill catalog-1", &Commands::kill},
        {"restart", 1, 1, "and a process: restart catalog-1", &Commands::restart},
        {"pause", 1, 1, "and a process: pause catalog-1", &Commands::pause},
        {"disconnect", 1, 1, "and a process: disconnect catalog-1", &Commands::disconnect},
        {"slow", 1, 1, "and a process: slow catalog-1", &Commands::slow},
        {"resume", 1, 1, "and a process: resume catalog-1", &Commands::resume},
        {"wipe", 1, 1, "and a process: wipe catalog-1", &Commands::wipe},
        {"split", 1, Network::customers, "and one side's processes: split catalog-1 order-0",
         &Commands::split},
        {"cut", 2, 2, "and two processes: cut frontend-0 catalog-leader", &Commands::cut},
        {"heal", 0, 0, "alone", &Commands::heal},
        {"add", 1, 1, "and a group: add catalog, add order", &Commands::add},
        {"retire", 1, 1, "and a replica: retire catalog-1", &Commands::retire},
        {"stop", 1, 1, "customers", &Commands::stop_customers},
        {"start", 1, 1, "customers", &Commands::start_customers},
        {"lookup", 1, 1, "and a frontend: lookup frontend-0", &Commands::lookup},
        {"buy", 1, 3, "and a frontend: buy frontend-0", &Commands::buy},
        {"repeat", 1, 1, "and a frontend: repeat frontend-0", &Commands::repeat},
        {"stock", 1, 1, "and a number of copies: stock 10", &Commands::stock},
        {"invalidation", 1, 1, "off or invalidation on", &Commands::invalidation},
        {"recover", 1, 1, "and a replica: recover catalog-1", &Commands::recover},
        {"reset", 1, 1, "counts", &Commands::reset},
    };
    return all;
}

std::string Commands::execute(std::span<const std::string> words) {
    const auto all = forms();
    const auto form = words.empty() ? all.end() : std::ranges::find(all, words[0], &Form::name);
    if (form == all.end()) {
        std::string names;
        for (const Form& one : all)
            names += (names.empty() ? "" : ", ") + std::string(one.name);
        throw UsageError("allowed is one of " + names + ", e.g. kill catalog-1");
    }
    const Words rest = words.subspan(1);
    if (rest.size() < form->words_min || rest.size() > form->words_max)
        throw UsageError("allowed is " + words[0] + " " + std::string(form->example));
    if (cluster_.is_recovering()) throw UsageError("a replica is being recovered; try again");
    done_.clear();
    (this->*form->run)(rest);
    return done_;
}

void Commands::report(std::optional<std::size_t> process, std::string_view level, const std::string& text) {
    done_ += (done_.empty() ? "" : "; ") + (process ? name_of(*process) : "customers") + " " + text;
    watcher_(process, level, text);
}

void Commands::report_fault(const std::string& name, std::size_t process, const std::string& text) {
    auto& hit = hit_[name];
    std::erase(hit, process);
    hit.insert(hit.begin(), process);
    report(process, "action", text);
}

// Names

std::size_t Commands::find(const std::string& name) const {
    const auto& views = cluster_.processes();
    const std::string group = name.ends_with("-leader") ? name.substr(0, name.find('-')) : "";
    std::string names;
    std::optional<std::size_t> leader;
    std::uint64_t term = 0;
    for (std::size_t process = 0; process < views.size(); ++process) {
        if (views[process].is_retired()) continue;
        if (views[process].name() == name) return process;
        names += (names.empty() ? "" : ", ") + views[process].name();
        const auto led = views[process].state.leads(group);
        if (led && *led > term && !views[process].ending) leader = process, term = *led;
    }
    if (name != "catalog-leader" && name != "order-leader")
        throw UsageError("'" + name + "' is no process; allowed are " + names);
    if (!leader)
        throw UsageError("the group has no leader at the moment; try again, or name a process: " + names);
    return *leader;
}

std::size_t Commands::find_running(const std::string& name) const {
    const std::size_t process = find(name);
    if (!cluster_.processes()[process].stays())
        throw UsageError(name_of(process) + " does not run; start it: restart " + name_of(process));
    return process;
}

std::size_t Commands::find_broken(const std::string& name,
                                  const std::function<bool(std::size_t)>& needs) const {
    if (const auto hit = hit_.find(name); hit != hit_.end())
        for (const std::size_t process : hit->second)
            if (!cluster_.processes()[process].is_retired() && needs(process)) return process;
    return find(name);
}

net::Endpoint Commands::find_frontend(const std::string& name) const {
    const std::size_t process = find_running(name);
    if (cluster_.processes()[process].role != cluster::Role::frontend)
        throw UsageError("customers reach only frontends; name one, such as frontend-0");
    return cluster_.network().address(Network::customers, process);
}

// Faults and repairs

void Commands::kill(Words words) {
    const std::size_t process = find_running(words[0]);
    cluster_.kill(process);
    report_fault(words[0], process, "was killed");
}

void Commands::restart(Words words) {
    const std::size_t process =
        find_broken(words[0], [this](std::size_t one) { return !cluster_.processes()[one].stays(); });
    cluster_.restart(process);
    report(process, "repair", "was restarted");
}

void Commands::pause(Words words) {
    const std::size_t process = find_running(words[0]);
    if (cluster_.processes()[process].paused) throw UsageError(name_of(process) + " is paused already");
    if (cluster_.processes()[process].ending)
        throw UsageError(name_of(process) + " is restarting; try again");
    cluster_.pause(process, true);
    report_fault(words[0], process, "was paused");
}

void Commands::disconnect(Words words) {
    const std::size_t process = find_running(words[0]);
    if (!cluster_.network().connected(process))
        throw UsageError(name_of(process) + " is disconnected already");
    cluster_.network().disconnect(process);
    report_fault(words[0], process, "was disconnected");
}

void Commands::slow(Words words) {
    constexpr base::Duration delay = base::milliseconds(200);
    const std::size_t process = find_running(words[0]);
    if (cluster_.network().delay(process) == delay) throw UsageError(name_of(process) + " is slow already");
    cluster_.network().slow(process, delay);
    report_fault(words[0], process, "was slowed down");
}

bool Commands::is_disturbed(std::size_t process) const {
    const Network& network = cluster_.network();
    return cluster_.processes()[process].paused || !network.connected(process) ||
           network.delay(process) > base::Duration{};
}

void Commands::resume(Words words) {
    const std::size_t process = find_broken(words[0], [this](std::size_t one) { return is_disturbed(one); });
    if (!is_disturbed(process)) {
        std::string remedy;
        if (!cluster_.processes()[process].stays())
            remedy = "; start it: restart " + name_of(process);
        else if (cluster_.network().is_split())
            remedy = "; end the split: heal";
        else if (!cluster_.network().cut_from(process).empty())
            remedy = "; mend its link: heal";
        throw UsageError(name_of(process) + " is not paused, disconnected or slow" + remedy);
    }
    cluster_.pause(process, false);
    cluster_.network().slow(process, {});
    cluster_.network().connect(process);
    report(process, "repair", "was resumed");
}

/// Without a majority of its disks a group could only be recovered by force.
void Commands::require_spare_disk(std::size_t process) const {
    const auto& views = cluster_.processes();
    bool has_data = false;
    for (const std::string_view group : {"catalog", "order"}) {
        if (!views[process].state.parts().contains(group)) continue;
        has_data = true;
        std::size_t voters = 0, others = 0;
        for (std::size_t one = 0; one < views.size(); ++one) {
            if (views[one].is_retired()) continue;
            voters = std::max(voters, views[one].state.voters(group));
            if (one != process && views[one].state.votes(group) && !views[one].wiped) ++others;
        }
        if (others <= voters / 2)
            throw UsageError("the " + std::string(group) +
                             " group would lose its majority for good: without " + name_of(process) + ", " +
                             std::to_string(others) + " of " + std::to_string(voters) +
                             " voters have a disk");
    }
    if (!has_data || views[process].wiped) throw UsageError(name_of(process) + " has nothing on its disk");
}

void Commands::wipe(Words words) {
    const std::size_t process = find(words[0]);
    require_spare_disk(process);
    cluster_.wipe(process);
    report_fault(words[0], process, "lost its disk");
}

void Commands::split(Words words) {
    if (cluster_.network().is_split()) throw UsageError("the network is split already; end that first: heal");
    std::vector<std::size_t> side;
    for (const std::string& name : words)
        if (const std::size_t process = find(name); std::ranges::count(side, process) == 0)
            side.push_back(process);
    const auto retired = std::ranges::count_if(cluster_.processes(), &ProcessView::is_retired);
    if (side.size() + static_cast<std::size_t>(retired) == cluster_.processes().size())
        throw UsageError("no process is left for the other side; name fewer");
    split_off(side);
}

void Commands::split_off(const std::vector<std::size_t>& side) {
    cluster_.network().split(side);
    std::string text = "was split off";
    for (std::size_t place = 1; place < side.size(); ++place)
        text += (place == 1 ? ", with " : ", ") + name_of(side[place]);
    report(side.front(), "action", text);
}

void Commands::cut(Words words) {
    const std::size_t one = find(words[0]), other = find(words[1]);
    if (one == other)
        throw UsageError("both names mean " + name_of(one) + "; a link is between two different processes");
    if (std::ranges::count(cluster_.network().cut_from(one), other) > 0)
        throw UsageError("the link between " + name_of(one) + " and " + name_of(other) + " is cut already");
    cluster_.network().cut(one, other);
    report(one, "action", "lost its link to " + name_of(other));
}

void Commands::heal(Words /*words*/) {
    Network& network = cluster_.network();
    const std::vector<Network::Link> mended = network.mend_links();
    if (mended.empty() && !network.is_split())
        throw UsageError("the network is not split, and no link is cut");
    for (const auto& [one, other] : mended)
        report(one, "repair", "has its link to " + name_of(other) + " again");
    if (!network.is_split()) return;
    std::size_t first = 0;
    while (!network.is_split_off(first))
        ++first;
    network.split({});
    report(first, "repair", "reaches the other side again");
}

// Members

void Commands::require_rosters() const {
    if (cluster_.member_changes().size() < 2) throw UsageError("the groups are still forming; try again");
}

std::size_t Commands::replicas_of(cluster::Role group) const {
    const auto belongs = [group](const ProcessView& view) { return view.role == group && view.has_line(); };
    return static_cast<std::size_t>(std::ranges::count_if(cluster_.processes(), belongs));
}

void Commands::add(Words words) {
    if (words[0] != "catalog" && words[0] != "order")
        throw UsageError("'" + words[0] + "' is no group; allowed is add catalog or add order");
    const cluster::Role group = words[0] == "catalog" ? cluster::Role::catalog : cluster::Role::order;
    if (cluster_.processes().size() == Network::customers)
        throw UsageError("a lab has at most " + std::to_string(Network::customers) +
                         " processes, the retired included; start a new one");
    if (replicas_of(group) == Layout::processes_max)
        throw UsageError("a group of the lab has at most " + std::to_string(Layout::processes_max) +
                         " replicas; retire one first");
    require_rosters();
    try {
        report(cluster_.add(group), "members", "was added");
    } catch (const CommandFailed& e) { // the lab goes on without the new process
        throw UsageError(e.what());
    }
}

void Commands::retire(Words words) {
    const std::size_t process = find(words[0]);
    const ProcessView& view = cluster_.processes()[process];
    if (view.role == cluster::Role::frontend)
        throw UsageError("the lab keeps its frontends; name a replica, such as catalog-leader");
    if (!view.has_line()) throw UsageError(view.name() + " is retiring already");
    if (replicas_of(view.role) == 1)
        throw UsageError(view.name() + " is the last replica of its group; add another first: add " +
                         std::string(to_string(view.role)));
    require_rosters();
    cluster_.retire(process);
    report(process, "members", "was told to retire");
}

// Customers

void Commands::stop_customers(Words words) {
    require_word_customers(words[0]);
    if (customers_.resting()) throw UsageError("the customers are stopped already");
    customers_.rest(true);
    cluster_.watch_stock(true);
    report(std::nullopt, "note", "were stopped");
}

void Commands::start_customers(Words words) {
    require_word_customers(words[0]);
    if (!customers_.resting()) throw UsageError("the customers are not stopped");
    customers_.rest(false);
    cluster_.watch_stock(false);
    report(std::nullopt, "note", "buy again");
}

void Commands::send(SingleRequest request, const std::string& text) {
    if (!customers_.is_open()) throw UsageError("the shop is not open; try again when it is");
    customers_.rest(true);
    cluster_.watch_stock(true);
    if (request.keyless) customers_.allow_damage();
    requests_.send(std::move(request));
    report(std::nullopt, "note", text);
}

void Commands::lookup(Words words) {
    send({.kind = SingleRequest::Kind::lookup, .frontend = find_frontend(words[0]), .once = true},
         "send one lookup to " + words[0]);
}

Network::Trap Commands::trap_named(const std::string& name) {
    if (name == "lose-answer")
        return [this](const SeenMessage& message) {
            const bool is_answer =
                message.to == Network::customers && message.what.kind == MessageKind::purchase;
            if (!is_answer) return false;
            if (const auto* order = message.what.contents.if_contains("order"))
                customers_.count_order(requests_.purchase().key, order->to_number<std::uint64_t>());
            report(message.from, "action", "answered, but the answer was lost");
            return true;
        };
    if (name != "split-leader")
        throw UsageError("'" + name + "': allowed is no-key, and lose-answer or split-leader");
    if (cluster_.network().is_split()) throw UsageError("the network is split already; end that first: heal");
    return [this](const SeenMessage& message) {
        if (!replicates_purchase(message)) return false;
        split_off({message.from});
        return true;
    };
}

void Commands::buy(Words words) {
    SingleRequest request{.kind = SingleRequest::Kind::buy, .frontend = find_frontend(words[0])};
    for (const std::string& word : words.subspan(1)) {
        if (word == "no-key") {
            request.keyless = true;
            continue;
        }
        if (request.trap) throw UsageError("allowed is one fault: lose-answer or split-leader");
        request.trap = trap_named(word);
        request.once = word == "lose-answer";
    }
    const std::string how = request.keyless ? ", without a key" : "";
    send(std::move(request), "send one purchase to " + words[0] + how);
}

void Commands::repeat(Words words) {
    const SingleRequest& last = requests_.purchase();
    if (last.key.empty()) throw UsageError("there is no purchase to repeat; send one: buy frontend-0");
    send({.kind = SingleRequest::Kind::buy,
          .frontend = find_frontend(words[0]),
          .key = last.key,
          .keyless = last.keyless},
         "repeat the purchase at " + words[0]);
}

void Commands::stock(Words words) {
    constexpr std::int64_t copies_max = 1'000'000;
    const std::int64_t copies = parse_integer("the number of copies", words[0], 0, copies_max);
    send({.kind = SingleRequest::Kind::stock, .frontend = customers_.choose_frontend(), .copies = copies},
         "wait while the stock of book " + std::to_string(followed_book) + " is set to " +
             std::to_string(copies));
}

// Safeguards

void Commands::invalidation(Words words) {
    if (words[0] != "on" && words[0] != "off")
        throw UsageError("allowed is invalidation off or invalidation on");
    const bool on = words[0] == "on";
    if (cluster_.invalidates() == on) throw UsageError("invalidation is " + words[0] + " already");
    customers_.allow_damage();
    cluster_.invalidate(on);
    report(std::nullopt, on ? "repair" : "action",
           "wait while all processes restart with invalidation " + words[0]);
}

void Commands::recover(Words words) {
    const std::size_t process = find(words[0]);
    const ProcessView& kept = cluster_.processes()[process];
    const std::string group(to_string(kept.role));
    if (kept.wiped || !kept.state.votes(group))
        throw UsageError("allowed is a replica that has a disk and a vote, such as catalog-1");
    for (const ProcessView& view : cluster_.processes()) {
        if (view.is_retired() || !view.state.parts().contains(group)) continue;
        if (view.role != kept.role)
            throw UsageError("the lab recovers no group with a tie-breaker; add a replica: add " + group);
        if (view.stays() && &view != &kept)
            throw UsageError("recover gives up all other replicas, so kill them first: kill " + view.name());
    }
    customers_.allow_damage();
    cluster_.recover(process);
    report(process, "action", "was recovered by force; the other disks of its group are given up");
}

void Commands::reset(Words words) {
    if (words[0] != "counts") throw UsageError("allowed is reset counts");
    if (!cluster_.invalidates()) throw UsageError("switch the safeguard on first: invalidation on");
    if (!customers_.is_damage_allowed()) throw UsageError("no safeguard was left out, so the counts stay");
    customers_.reset_counts();
    report(std::nullopt, "note", "count lost, stale and double from 0 again");
}

} // namespace bookstore::ctl::demo
