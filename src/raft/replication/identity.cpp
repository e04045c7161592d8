#include <bookstore/raft/replication/identity.hpp>

#include <algorithm>
#include <memory>
#include <utility>

#include <bookstore/platform/base/bytes.hpp>
#include <bookstore/raft/consensus/message.hpp>
#include <bookstore/raft/replication/packed_strings.hpp>
#include <bookstore/raft/replication/roster.hpp>

namespace bookstore::replication {
namespace {

constexpr std::uint8_t identity_format = 6;
/// The same fields. A program that knows no provisional identities refuses it, instead of leading alone.
constexpr std::uint8_t provisional_identity_format = 7;
/// Added to either format. A program that knows no rosters then reports another version, and no damage.
constexpr std::uint8_t roster_format_step = 2;
/// The same for an identity that ends with a shop id.
constexpr std::uint8_t shop_id_format_step = 4;

/// The lost members may have used terms that this replica does not know, and frontends follow no leader of an
/// earlier term than they have seen. With an election every 10 ms this is enough for three hours.
constexpr std::uint64_t skipped_terms = 1u << 20;

Identity only_member(unsigned slot, std::size_t slots, std::uint64_t generation, std::uint64_t feature_level,
                     base::Random& random) {
    INVARIANT(slot < slots);
    Identity identity;
    identity.node = make_node_id(slot, random);
    identity.initial_members.assign(slots, consensus::no_node);
    identity.initial_members[slot] = identity.node;
    identity.generation = generation;
    identity.configuration.voters = {identity.node};
    identity.configuration.feature_level = feature_level;
    return identity;
}

} // namespace

consensus::NodeId make_node_id(unsigned slot, base::Random& random) {
    INVARIANT(slot <= 0xff);
    while (true) {
        const auto bits = random.next() & ~std::uint64_t{0xff};
        if (bits != 0) return consensus::NodeId{bits | slot};
    }
}

std::string encode(const Identity& identity) {
    base::ByteWriter out;
    const bool has_roster = !identity.configuration.roster.empty() ||
                            (identity.installing && !identity.installing->configuration.roster.empty());
    out.u8(static_cast<std::uint8_t>((identity.provisional ? provisional_identity_format : identity_format) +
                                     (has_roster ? roster_format_step : 0) +
                                     (identity.shop_id != 0 ? shop_id_format_step : 0)));
    out.u64(number(identity.node));
    consensus::write_nodes(out, identity.initial_members);
    out.varint(identity.generation);
    out.string(consensus::encode(identity.configuration));
    out.boolean(identity.removed);
    out.varint(identity.superseded_by);
    out.boolean(identity.must_join);
    out.boolean(identity.installing.has_value());
    if (identity.installing) {
        out.varint(identity.installing->position.index);
        out.varint(identity.installing->position.term);
        out.string(consensus::encode(identity.installing->configuration));
        out.boolean(identity.installing->removes_node);
    }
    if (identity.shop_id != 0) out.u64(identity.shop_id);
    return out.take();
}

base::result<Identity> decode_identity(std::string_view bytes) {
    base::ByteReader in(bytes);
    if (bytes.empty()) return base::Errc::corrupt;
    int format = in.u8();
    const bool has_shop_id = format >= identity_format + shop_id_format_step;
    if (has_shop_id) format -= shop_id_format_step;
    if (format < identity_format || format > provisional_identity_format + roster_format_step)
        return base::Errc::protocol_error;
    Identity identity;
    identity.provisional =
        format == provisional_identity_format || format == provisional_identity_format + roster_format_step;
    identity.node = consensus::NodeId{in.u64()};
    identity.initial_members = consensus::read_nodes(in);
    identity.generation = in.varint();
    auto configuration = consensus::decode_configuration(in.string());
    identity.removed = in.boolean();
    identity.superseded_by = in.varint();
    identity.must_join = in.boolean();
    if (in.boolean()) {
        auto& snapshot = identity.installing.emplace();
        snapshot.position.index = in.varint();
        snapshot.position.term = in.varint();
        auto as_of_snapshot = consensus::decode_configuration(in.string());
        snapshot.removes_node = in.boolean();
        if (!as_of_snapshot) return base::Errc::corrupt;
        snapshot.configuration = std::move(*as_of_snapshot);
    }
    if (has_shop_id) identity.shop_id = in.u64();
    if (!in.complete() || !configuration || identity.node == consensus::no_node) return base::Errc::corrupt;
    identity.configuration = std::move(*configuration);
    return identity;
}

Continuity continuity(const storage::LoadedLog& log, storage::StateStore::Position state,
                      const Identity& identity) {
    if (state.index < log.base_index) return Continuity::gap;
    const auto behind_base = state.index - log.base_index;
    if (behind_base == 0 && state.term == log.base_term) return Continuity::whole;
    if (behind_base > 0 && behind_base <= log.entries.size() &&
        log.entries[behind_base - 1].term == state.term)
        return Continuity::whole;
    const auto& snapshot = identity.installing;
    const bool installed =
        snapshot && snapshot->position.index == state.index && snapshot->position.term == state.term;
    return installed ? Continuity::interrupted : Continuity::lost_entries;
}

consensus::Configuration last_configuration(const storage::LoadedLog& log, const Identity& identity) {
    const auto last = std::find_if(log.entries.rbegin(), log.entries.rend(), [](const auto& entry) {
        return static_cast<consensus::EntryKind>(entry.kind) == consensus::EntryKind::configuration;
    });
    if (last == log.entries.rend()) return identity.configuration;
    const auto decoded = consensus::decode_configuration(*last->payload);
    INVARIANT(decoded.has_value()); // its checksum was right
    return *decoded;
}

std::uint64_t feature_level(const storage::LoadedLog& log, const Identity& identity) {
    auto level = identity.configuration.feature_level;
    if (identity.installing) level = std::max(level, identity.installing->configuration.feature_level);
    for (const auto& entry : log.entries) {
        if (entry.kind != static_cast<std::uint8_t>(consensus::EntryKind::configuration)) continue;
        const auto configuration = consensus::decode_configuration(*entry.payload);
        if (configuration) level = std::max(level, configuration->feature_level);
    }
    return level;
}

std::string feature_level_refusal(std::uint64_t used, std::uint64_t supported) {
    return "its group uses feature level " + std::to_string(used) + ", and this process supports " +
           std::to_string(supported) +
           ": install the version that the other hosts run, or remove feature-level-max from the "
           "configuration";
}

storage::StateStore::Position finish_installation(Identity& identity) {
    INVARIANT(identity.installing.has_value());
    auto snapshot = *std::exchange(identity.installing, std::nullopt);
    identity.configuration = std::move(snapshot.configuration);
    identity.removed = identity.removed || snapshot.removes_node;
    return snapshot.position;
}

storage::LogWrite complete_installation(storage::LoadedLog& log, Identity& identity) {
    const auto base = finish_installation(identity);
    log.base_index = base.index;
    log.base_term = base.term;
    log.entries.clear();
    log.metadata = encode(identity);
    storage::LogWrite write;
    write.reset = storage::LogWrite::Reset{base.index, base.term};
    write.metadata = log.metadata;
    return write;
}

NewCluster force_new_cluster(const Identity& former, const storage::LoadedLog& log, base::Random& random,
                             std::string_view first_command) {
    INVARIANT(former.formed());
    const unsigned slot = slot_in(former.node);
    NewCluster cluster{only_member(slot, std::max<std::size_t>(former.initial_members.size(), slot + 1),
                                   former.generation + 1, feature_level(log, former), random),
                       {}};
    cluster.identity.shop_id = former.shop_id;
    Roster roster = roster_in(last_configuration(log, former));
    for (Seat& frontend : roster.frontends)
        frontend.first_node = frontend.first_node == former.node ? cluster.identity.node : consensus::no_node;
    cluster.identity.configuration.roster = encode(roster);
    const auto last = log.entries.empty() ? log.base_index : log.entries.back().index;
    const auto term = log.vote.term + skipped_terms;
    cluster.write.vote = storage::VoteRecord{term, 0};
    // A configuration in the log overrides the identity's, so the new one has to be the log's last.
    cluster.write.append.push_back(
        {last + 1, term, static_cast<std::uint8_t>(consensus::EntryKind::configuration),
         std::make_shared<const std::string>(consensus::encode(cluster.identity.configuration))});
    if (!first_command.empty()) {
        const PackedStrings command{first_command};
        cluster.write.append.push_back(
            {last + 2, term, static_cast<std::uint8_t>(consensus::EntryKind::command),
             std::make_shared<const std::string>(PackedStrings::join({&command}))});
    }
    cluster.write.metadata = encode(cluster.identity);
    return cluster;
}

NewCluster new_cluster_from_state(storage::StateStore::Position position, std::uint64_t generation,
                                  unsigned slot, std::size_t slots, std::uint64_t feature_level,
                                  base::Random& random) {
    NewCluster cluster{only_member(slot, slots, generation + 1, feature_level, random), {}};
    cluster.identity.provisional = slots > 1;
    cluster.write.vote = storage::VoteRecord{position.term + skipped_terms, 0};
    cluster.write.reset = storage::LogWrite::Reset{position.index, position.term};
    cluster.write.metadata = encode(cluster.identity);
    return cluster;
}

} // namespace bookstore::replication
