#include "bookstorectl/lab/demo/demo_state.hpp"

#include <algorithm>
#include <utility>

#include <boost/json/array.hpp>
#include <boost/json/value.hpp>

#include <bookstore/platform/base/text.hpp>

namespace bookstore::ctl::demo {
namespace {

std::int64_t traced_number(const LogLine& line, std::string_view key) {
    return static_cast<std::int64_t>(base::parse_unsigned(line.field(key)).value_or(0));
}

/// "2,2,3"
boost::json::array traced_list(std::string_view text) {
    boost::json::array numbers;
    while (const auto number = base::parse_unsigned(text.substr(0, text.find(',')))) {
        numbers.push_back(*number);
        text.remove_prefix(std::min(text.find(','), text.size() - 1) + 1);
    }
    return numbers;
}

} // namespace

std::string_view LogLine::field(std::string_view key) const {
    const std::string wanted = " " + std::string(key) + "=";
    const std::size_t found = text.find(wanted);
    if (found == std::string_view::npos) return {};
    const std::string_view value = text.substr(found + wanted.size());
    return value.substr(0, value.find(' '));
}

/// "2026-01-31T12:00:00.000Z info  catalog-0: elected leader group=catalog term=7"
LogLine parse_log_line(std::string_view line) {
    constexpr std::size_t time_size = 24;
    const std::size_t name_end = line.find(": ");
    if (line.size() <= time_size || line[time_size - 1] != 'Z' || name_end == std::string_view::npos)
        return {"error", line};
    const std::string_view level = line.substr(time_size + 1);
    return {level.substr(0, level.find(' ')), line.substr(name_end + 2)};
}

std::optional<StateChange> ProcessState::read(const LogLine& line, std::int64_t origin_us) {
    const std::int64_t at_us = traced_number(line, "at_us") - origin_us;
    if (line.text.starts_with("refused a vote"))
        return StateChange{at_us,
                           "refusal",
                           {{"group", line.field("group")},
                            {"candidate", traced_number(line, "candidate")},
                            {"reason", line.field("reason")}}};
    StateChange change;
    boost::json::object now;
    if (line.text.starts_with("raft state") && !erased_.contains(line.field("group"))) {
        change.at_us = at_us;
        change.part = line.field("group");
        now = replica_in(line, origin_us);
    } else if (line.text.starts_with("cache ")) {
        change.part = "cache";
        now = cache_after(line);
    }
    for (const auto& [name, value] : now)
        if (const auto* before = find(change.part, name); before == nullptr || *before != value)
            change.members[name] = value;
    if (change.members.empty()) return std::nullopt;
    parts_[change.part] = std::move(now);
    return change;
}

boost::json::object ProcessState::replica_in(const LogLine& line, std::int64_t origin_us) const {
    boost::json::object replica{{"role", line.field("role")},
                                {"voter", line.field("voter") == "true"},
                                {"leader", nullptr},
                                {"timer", nullptr}};
    for (const std::string_view key : {"slot", "term", "voters", "last", "durable", "commit"})
        replica[key] = traced_number(line, key);
    replica["terms"] = traced_list(line.field("terms"));
    if (line.field("leader") != "none") replica["leader"] = traced_number(line, "leader");
    if (line.field("timer_us") == "none") return replica;
    const std::int64_t ends_us = traced_number(line, "timer_us") - origin_us;
    const auto* before = find(line.field("group"), "timer");
    if (before != nullptr && before->is_array() && before->at(1) == ends_us)
        replica["timer"] = *before;
    else
        replica["timer"] = boost::json::array{traced_number(line, "at_us") - origin_us, ends_us};
    return replica;
}

boost::json::object ProcessState::cache_after(const LogLine& line) {
    const std::string_view key = line.field("key");
    const bool is_book = key.starts_with("book/") || key.starts_with("lookup/");
    const std::pair answer(base::parse_unsigned(key.substr(key.find('/') + 1)).value_or(0), std::string(key));
    if (line.text.starts_with("cache emptied")) cached_.clear();
    if (line.text.starts_with("cache stored") && is_book) cached_.insert(answer);
    if (line.text.starts_with("cache removed")) cached_.erase(answer);
    boost::json::array books;
    for (const auto& [book, name] : cached_) {
        if (books.size() == cached_books_max) break;
        if (books.empty() || books.back() != book) books.push_back(book);
    }
    boost::json::object cache;
    cache["books"] = std::move(books);
    return cache;
}

void ProcessState::follow_tie_breaker(const LogLine& line) {
    if (line.text.starts_with("starting a tie-breaker")) erased_.erase(std::string(line.field("group")));
    if (!line.text.starts_with("erasing the tie-breaker")) return;
    erased_.emplace(line.field("group"));
    parts_.erase(line.field("group"));
}

void ProcessState::end() {
    erased_.clear();
    cached_.clear();
    parts_.erase("cache");
    for (auto& part : parts_) {
        boost::json::object& replica = part.value().as_object();
        replica["role"] = "follower";
        replica["leader"] = nullptr;
        replica["timer"] = nullptr;
    }
}

const boost::json::value* ProcessState::find(std::string_view part, std::string_view member) const {
    const auto* found = parts_.if_contains(part);
    return found == nullptr ? nullptr : found->as_object().if_contains(member);
}

std::optional<std::uint64_t> ProcessState::leads(std::string_view group) const {
    const auto* role = find(group, "role");
    if (role == nullptr || role->as_string() != "leader") return std::nullopt;
    return parts_.at(group).at("term").to_number<std::uint64_t>();
}

bool ProcessState::votes(std::string_view group) const {
    const auto* voter = find(group, "voter");
    return voter != nullptr && voter->as_bool();
}

std::size_t ProcessState::voters(std::string_view group) const {
    const auto* count = find(group, "voters");
    return count == nullptr ? 0 : count->to_number<std::size_t>();
}

} // namespace bookstore::ctl::demo
