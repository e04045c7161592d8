#include "bookstorectl/lab/demo/demo_contents.hpp"

#include <algorithm>
#include <span>
#include <string>
#include <variant>

#include <boost/json/array.hpp>
#include <boost/json/parse.hpp>

#include <bookstore/platform/base/text.hpp>
#include <bookstore/protocol/methods.hpp>
#include <bookstore/raft/replication/identity.hpp>
#include <bookstore/raft/replication/protocol.hpp>

#include "bookstorectl/output.hpp"

namespace bookstore::ctl::demo {
namespace {

using Contents = boost::json::object;

constexpr std::size_t listed_max = 8; ///< entries or tags of one message
constexpr rpc::Method propose_to_catalog{roles::catalog_group_methods +
                                         static_cast<int>(replication::GroupMethod::propose)};

/// A whole key opens its order, and people pass recordings on.
std::string shortened_key(std::string_view key) {
    constexpr std::size_t key_bytes_max = 8;
    std::string shown(key.substr(0, key_bytes_max));
    std::ranges::replace_if(shown, [](char c) { return c < ' ' || c > '~'; }, '?');
    return shown;
}

Contents named_contents(std::string_view name) {
    Contents contents;
    contents["is"] = name;
    return contents;
}

Contents purchase_contents(std::string_view key, const std::vector<shop::Line>& lines, std::size_t count) {
    Contents contents{{"is", "buy"}, {"key", shortened_key(key)}};
    if (!lines.empty()) contents["book"] = number(lines.front().item);
    if (count > 1) contents["more"] = count - 1;
    return contents;
}

Contents refusal_contents(std::string_view reason) {
    return {{"is", "refused"}, {"reason", reason}};
}

std::string_view http_header(std::string_view bytes, const std::string& name) {
    const std::string_view head = bytes.substr(0, bytes.find("\r\n\r\n"));
    const std::size_t found = head.find("\r\n" + name + ": ");
    if (found == std::string_view::npos) return {};
    const std::string_view value = head.substr(found + name.size() + 4);
    return value.substr(0, value.find('\r'));
}

/// Null when `text` is no JSON, e.g. because the rest has not arrived yet.
boost::json::value json_or_null(std::string_view text) {
    boost::system::error_code ignored;
    return boost::json::parse(text, ignored);
}

boost::json::value http_body(std::string_view bytes) {
    const std::size_t head_end = bytes.find("\r\n\r\n");
    return head_end == std::string_view::npos ? boost::json::value()
                                              : json_or_null(bytes.substr(head_end + 4));
}

/// Copies the value at the JSON pointer `path`, if there is one.
void copy_value(Contents& contents, std::string_view name, const boost::json::value& from,
                std::string_view path) {
    boost::system::error_code ignored;
    if (const auto* found = from.find_pointer(path, ignored)) contents[name] = *found;
}

Contents book_contents(const boost::json::value& body) {
    Contents contents = named_contents("book");
    copy_value(contents, "book", body, "/id");
    copy_value(contents, "stock", body, "/stock");
    return contents.contains("book") ? contents : Contents();
}

/// Returns null if `command` is not a purchase.
const shop::Sell* purchase_in(const shop::CatalogCommand& command) {
    const auto* at_total = std::get_if<shop::SellAtTotal>(&command);
    return at_total != nullptr ? &at_total->sell : std::get_if<shop::Sell>(&command);
}

/// Summarizes a log entry: its term, a label for its most important command, and a hash of each purchase's
/// key.
boost::json::array entry_contents(std::string_view group, const consensus::Entry& entry) {
    if (entry.kind == consensus::EntryKind::noop) return {number(entry.term), "leader"};
    if (entry.kind == consensus::EntryKind::configuration) return {number(entry.term), "config"};
    boost::json::array shown{number(entry.term), "note"};
    const auto commands = replication::read_views(*entry.payload).value_or(std::vector<std::string_view>());
    for (const std::string_view bytes : commands) {
        if (group == "order") {
            const auto command = shop::decode_order_command(bytes);
            if (command && std::holds_alternative<shop::FollowJournal>(*command)) shown[1] = "record";
        } else if (const auto command = shop::decode_catalog_command(bytes)) {
            if (const shop::Sell* sell = purchase_in(*command))
                shown.emplace_back(static_cast<std::uint32_t>(std::hash<std::string>{}(sell->key)));
            if (std::holds_alternative<shop::EditBook>(*command) ||
                std::holds_alternative<shop::Update>(*command) ||
                std::holds_alternative<shop::ChangeStock>(*command))
                shown[1] = "edit";
        }
    }
    if (shown.size() > 2) shown[1] = "buy";
    return shown;
}

Contents append_contents(std::string_view group, const consensus::AppendRequest& append) {
    Contents contents{{"is", append.entries.empty() ? "heartbeat" : "entries"},
                      {"commit", number(append.commit)}};
    if (append.entries.empty()) return contents;
    contents["first"] = number(append.entries.front().index);
    contents["last"] = number(append.entries.back().index);
    boost::json::array entries;
    for (const auto& entry : std::span(append.entries).last(std::min(listed_max, append.entries.size())))
        entries.push_back(entry_contents(group, entry));
    contents["entries"] = std::move(entries);
    return contents;
}

Contents proposal_contents(std::string_view payload) {
    const auto commands = replication::decode_commands(payload);
    if (!commands) return {};
    const auto command = shop::decode_catalog_command(commands->front());
    if (!command) return {};
    const shop::Sell* sell = purchase_in(*command);
    return sell == nullptr ? Contents() : purchase_contents(sell->key, sell->lines, commands->size());
}

Contents outcome_contents(std::string_view payload) {
    const auto result = replication::decode_batch_result(payload);
    if (!result || result->outcomes.empty()) return {};
    const auto outcome = shop::decode_catalog_outcome(result->outcomes.front());
    if (!outcome) return {};
    if (const auto* sold = std::get_if<shop::Sold>(&*outcome))
        return {{"is", "bought"}, {"order", number(sold->number)}};
    if (const auto* before = std::get_if<shop::AlreadySold>(&*outcome))
        return {{"is", "bought"}, {"order", number(before->number)}, {"before", true}};
    return std::holds_alternative<shop::OutOfStock>(*outcome) ? refusal_contents("sold out") : Contents();
}

Contents purchase_answer_contents(std::string_view payload) {
    using Result = roles::PurchaseAnswer::Result;
    const auto all = record::decode<roles::PurchaseAnswers>(payload);
    if (!all || all->answers.empty()) return {};
    const auto& answer = all->answers.front();
    if (!answer) return refusal_contents(answer.error().message());
    if (answer->result != Result::bought && answer->result != Result::repeated)
        return refusal_contents(answer->result == Result::out_of_stock ? "sold out"
                                                                       : "not for sale like this");
    Contents contents{{"is", "bought"}, {"order", number(answer->order.number)}};
    if (answer->result == Result::repeated) contents["before"] = true;
    return contents;
}

} // namespace

Contents http_request_contents(std::string_view bytes) {
    constexpr std::string_view lookup = "GET /v1/books/";
    if (bytes.starts_with(lookup)) {
        const std::string_view rest = bytes.substr(lookup.size());
        const auto book = base::parse_unsigned(rest.substr(0, rest.find(' ')));
        return book ? Contents{{"is", "lookup"}, {"book", *book}} : Contents();
    }
    if (!bytes.starts_with("POST /v1/orders")) return {};
    Contents contents = purchase_contents(http_header(bytes, "Idempotency-Key"), {}, 1);
    copy_value(contents, "book", http_body(bytes), "/lines/0/item");
    return contents;
}

Contents http_response_contents(std::string_view bytes) {
    const boost::json::value body = http_body(bytes);
    if (!bytes.starts_with("HTTP/1.1 2")) {
        Contents contents = refusal_contents("an error");
        copy_value(contents, "reason", body, "/detail");
        return contents;
    }
    Contents contents = named_contents("bought");
    copy_value(contents, "order", body, "/order");
    if (contents.contains("order")) return contents;
    contents = book_contents(body);
    if (http_header(bytes, "Bookstore-Source") == "cache" && !contents.empty()) contents["cached"] = true;
    return contents;
}

Contents call_contents(rpc::Method method, std::string_view payload) {
    if (method == propose_to_catalog) return proposal_contents(payload);
    if (method == roles::method::lease) return named_contents("ask-lease");
    if (method == roles::method::new_leader) {
        if (const auto leader = record::decode<roles::NewLeader>(payload))
            return {{"is", "new-leader"}, {"term", leader->term}};
    } else if (method == roles::method::purchase) {
        if (const auto all = record::decode<roles::Purchases>(payload); all && !all->purchases.empty())
            return purchase_contents(all->purchases[0].key, all->purchases[0].lines, all->purchases.size());
    } else if (method == roles::method::query) {
        if (const auto query = record::decode<roles::Query>(payload); query && query->item != 0)
            return {{"is", "lookup"}, {"book", query->item}, {"index", query->minimum_version}};
    } else if (method == roles::method::invalidate) {
        if (const auto invalidation = record::decode<roles::Invalidation>(payload)) {
            boost::json::array tags;
            for (const roles::Tag& tag : invalidation->tags)
                if (tags.size() < listed_max) tags.emplace_back(printable(tag));
            return {{"is", "invalidate"}, {"index", invalidation->index}, {"tags", std::move(tags)}};
        }
    }
    return {};
}

Contents answer_contents(rpc::Method method, std::string_view payload) {
    if (method == propose_to_catalog) return outcome_contents(payload);
    if (method == roles::method::purchase) return purchase_answer_contents(payload);
    if (method == roles::method::invalidate) return named_contents("invalidated");
    if (method == roles::method::lease) {
        if (const auto lease = record::decode<roles::LeaseAnswer>(payload))
            return {{"is", "lease"}, {"term", lease->term}, {"lease_ms", lease->duration_us / 1'000}};
    } else if (method == roles::method::query) {
        if (const auto answer = record::decode<roles::QueryAnswer>(payload);
            answer && answer->change_number != 0)
            return book_contents(json_or_null(answer->body));
    } else if (method == roles::method::fetch_journal) {
        if (const auto got = record::decode<roles::FetchJournalAnswer>(payload);
            got && !got->page.entries.empty())
            return {{"is", "journal"}, {"count", got->page.entries.size()}};
    }
    return {};
}

Contents raft_contents(std::string_view group, const consensus::Message& message) {
    Contents contents;
    if (const auto* append = std::get_if<consensus::AppendRequest>(&message.body))
        contents = append_contents(group, *append);
    else if (const auto* reply = std::get_if<consensus::AppendReply>(&message.body))
        contents = {{"is", reply->success ? "stored" : "mismatch"},
                    {"index", number(reply->success ? reply->match : reply->conflict_index)}};
    else if (const auto* ask = std::get_if<consensus::VoteRequest>(&message.body))
        contents = {{"is", "ask-vote"},
                    {"pre", ask->pre},
                    {"last", number(ask->last_index)},
                    {"last_term", number(ask->last_term)}};
    else if (const auto* vote = std::get_if<consensus::VoteReply>(&message.body))
        contents = {{"is", vote->granted ? "vote" : "no-vote"},
                    {"pre", vote->pre},
                    {"candidate", replication::slot_in(message.to)}};
    else if (std::holds_alternative<consensus::TimeoutNow>(message.body))
        contents["is"] = "take-over";
    else
        return {};
    contents["group"] = group;
    contents["term"] = number(message.term);
    return contents;
}

} // namespace bookstore::ctl::demo
