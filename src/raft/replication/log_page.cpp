#include <bookstore/raft/replication/log_page.hpp>

#include <algorithm>

#include "raft/replication/node.hpp"

namespace bookstore::replication {

bool LogPoint::matches(const LogPoint& other) const {
    return lineage == other.lineage && index == other.index && term == other.term &&
           (digest == other.digest || digest == 0 || other.digest == 0);
}

std::string encode(const LogPage& page) {
    base::ByteWriter out;
    out.u64(page.from.lineage);
    for (const LogPoint& point : {page.from, page.to}) {
        out.varint(point.index);
        out.varint(point.term);
        out.u64(point.digest);
    }
    out.boolean(page.current);
    out.boolean(page.more);
    page.commands.write(out);
    return out.take();
}

std::optional<LogPage> decode_log_page(std::string_view bytes) {
    base::ByteReader in(bytes);
    LogPage page;
    const std::uint64_t lineage = in.u64();
    for (LogPoint* point : {&page.from, &page.to})
        *point = {lineage, in.varint(), in.varint(), in.u64()};
    page.current = in.boolean();
    page.more = in.boolean();
    auto commands = PackedStrings::read(in.raw(in.remaining()));
    if (in.failed() || !commands || page.to.index < page.from.index) return std::nullopt;
    page.commands = std::move(*commands);
    return page;
}

base::result<LogPage> RaftNode::read_log(std::uint64_t after) const {
    using consensus::LogIndex;
    if (const auto refusal = node_->refusal()) return *refusal;
    const consensus::Raft& raft = *node_->raft();
    const std::uint64_t compacted = number(raft.first_index()) - 1;
    if (applied() < compacted) return base::Errc::not_ready; // a snapshot is being installed
    const auto point_at = [&, lineage = status().lineage](std::uint64_t index) {
        return LogPoint{lineage, index, number(raft.term_at(LogIndex{index}).value_or(consensus::Term{})),
                        node_->contents.digest_at(index).value_or(0)};
    };
    if (after < compacted || after >= applied()) return LogPage{point_at(applied()), point_at(applied())};

    const LogIndex last{std::min(applied(), after + LogPage::entries_max)};
    const auto entries = raft.entries(LogIndex{after + 1}, last, LogPage::bytes_max);
    LogPage page{point_at(after), point_at(after + entries.size())};
    page.more = page.to.index < applied();
    for (const consensus::Entry& entry : entries) {
        if (entry.kind != consensus::EntryKind::command) continue;
        const auto commands = read_views(*entry.payload);
        INVARIANT(commands.has_value()); // they were applied
        for (const std::string_view command : *commands)
            page.commands.add(command);
    }
    return page;
}

} // namespace bookstore::replication
