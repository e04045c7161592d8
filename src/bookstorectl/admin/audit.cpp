#include <algorithm>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

#include <bookstore/protocol/heartbeat.hpp>

#include "bookstorectl/admin/audit_check.hpp"
#include "bookstorectl/admin/audit_payments.hpp"
#include "bookstorectl/replicas.hpp"
#include "bookstorectl/shop_api.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;
namespace json = boost::json;

// Reading the replicas

/// A replica's version changed between two of its pages.
class VersionChanged : public std::exception {};

struct AuditedOrders {
    std::vector<shop::OrderView> orders;
    std::optional<shop::OrderNumber> next;
    std::vector<shop::OrderNumber> lost_customers;
    std::vector<std::uint64_t> versions;
    static constexpr auto fields() {
        return list(field("orders", &AuditedOrders::orders), field("next", &AuditedOrders::next),
                    field("lost_customers", &AuditedOrders::lost_customers, {.optional = true}),
                    field("versions", &AuditedOrders::versions, {.optional = true}));
    }
};

/// An element of /resync?counts=true.
struct BookCounts {
    ItemId id{};
    std::int64_t stock = 0, reserved = 0, orderable = 0, waiting = 0, sold = 0;
    static constexpr auto fields() {
        using B = BookCounts;
        constexpr record::Rules optional{.optional = true};
        return list(field("id", &B::id), field("stock", &B::stock), field("reserved", &B::reserved, optional),
                    field("orderable", &B::orderable, optional), field("waiting", &B::waiting, optional),
                    field("sold", &B::sold));
    }
};

/// The last journal entry and the last order that the audit includes.
struct Moment {
    shop::EntryNumber entry{shop::entry_number_max};
    shop::OrderNumber order{shop::order_number_max};
};

class Reader {
public:
    Reader(Context& context, std::vector<ReplicaAddress> replicas, std::string secret)
        : context_(context), replicas_(std::move(replicas)), secret_(std::move(secret)) {
        std::ranges::stable_partition(replicas_, &ReplicaAddress::catalog); // they say if there is a journal
    }

    /// Incomplete and not consistent when a version changed meanwhile.
    awaitable<ShopFacts> read() {
        ShopFacts facts;
        for (const ReplicaAddress& replica : replicas_) {
            ReplicaFacts& into = (replica.catalog() ? facts.catalogs : facts.orders).emplace_back();
            into.name = replica.name();
            try {
                co_await read_heartbeat(replica, into);
                if (replica.catalog())
                    co_await read_books(replica, into);
                else if (!is_known(facts.orders, into))
                    co_await read_orders(replica, into, has_journal(facts.catalogs), Moment());
            } catch (const VersionChanged&) {
                facts.changed = into.name + " applied more while it was read";
                co_return facts;
            } catch (const std::exception& e) {
                into = {};
                into.name = replica.name();
                into.failure = e.what();
            }
        }
        facts.changed = co_await find_change(facts);
        co_return facts;
    }

    /// Audits a shop that is selling: reads the copies of all books at one journal entry, and the orders as
    /// they were then. ShopFacts::consistent() is false unless one replica of each group could be read.
    awaitable<ShopFacts> read_at_entry() {
        constexpr std::uint64_t needed_level = 14;
        ShopFacts facts;
        std::optional<Moment> moment;
        for (const ReplicaAddress& replica : replicas_) {
            ReplicaFacts& into = (replica.catalog() ? facts.catalogs : facts.orders).emplace_back();
            into.name = replica.name();
            try {
                const cluster::Heartbeat heartbeat = co_await read_heartbeat(replica, into);
                if (!heartbeat.ready) throw CommandFailed("it does not serve");
                if (heartbeat.feature_level < needed_level) continue;
                if (replica.catalog() && !moment) {
                    moment = co_await read_counts(replica, into);
                } else if (!replica.catalog() && moment && !facts.consistent()) {
                    into.at_entry = true;
                    co_await read_orders(replica, into, true, *moment);
                    facts.changed.clear();
                }
            } catch (const std::exception& e) {
                into = {};
                into.name = replica.name();
                into.failure = e.what();
            }
        }
        std::size_t catalogs = 0, orders = 0;
        for (const ReplicaAddress& replica : replicas_) {
            std::vector<ReplicaFacts>& group = replica.catalog() ? facts.catalogs : facts.orders;
            const std::size_t index = replica.catalog() ? catalogs++ : orders++;
            co_await check_progress(replica, group, index);
        }
        co_return facts;
    }

private:
    /// Marks a replica as failed if it is still behind the version at which its group was read.
    awaitable<void> check_progress(const ReplicaAddress& replica, std::vector<ReplicaFacts>& group,
                                   std::size_t index) {
        const auto read = std::ranges::find(group, true, &ReplicaFacts::at_entry);
        ReplicaFacts& own = group[index];
        if (read == group.end() || !own.failure.empty() || own.version >= read->version) co_return;
        try {
            co_await read_heartbeat(replica, own);
            if (own.version < read->version) own.failure = "it lags behind " + read->name;
        } catch (const std::exception& e) {
            own.failure = e.what();
        }
    }

    awaitable<http::Response> get(const ReplicaAddress& replica, std::string target) {
        auto answer =
            co_await send_to(context_, replica.endpoint, secret_, http::Verb::get, std::move(target));
        const std::string where = " at " + net::to_string(replica.endpoint);
        if (!answer) throw CommandFailed(answer.error().message() + where);
        if (answer->status != 200) throw CommandFailed(problem_text(*answer) + where);
        co_return std::move(*answer);
    }

    awaitable<http::Response> get_page(const ReplicaAddress& replica, const ReplicaFacts& facts,
                                       std::string target) {
        http::Response answer = co_await get(replica, std::move(target));
        if (!facts.at_entry && header_number(answer, "Bookstore-Version") != facts.version)
            throw VersionChanged();
        co_return answer;
    }

    awaitable<cluster::Heartbeat> read_heartbeat(const ReplicaAddress& replica, ReplicaFacts& into) {
        const http::Response answer = co_await get(replica, "/heartbeat");
        const auto heartbeat = roles::parse_heartbeat(answer.body);
        if (!heartbeat) throw CommandFailed("its heartbeat is invalid");
        into.leader = heartbeat->leader;
        into.version = heartbeat->version;
        into.digest = roles::json::hex(heartbeat->digest);
        co_return *heartbeat;
    }

    /// Returns the books of an answer to /resync.
    template <typename Shown>
    static std::vector<Shown> add_books(const http::Response& answer, ReplicaFacts& into) {
        Contents& contents = into.contents ? *into.contents : into.contents.emplace();
        if (const auto journal = answer.header("Bookstore-Journal")) { // "41" or "41, opening"
            const std::string head(journal->substr(0, journal->find(',')));
            into.journal_head =
                static_cast<shop::EntryNumber>(parse_integer("Bookstore-Journal", head, 0, INT64_MAX));
            into.journal_opening = journal->ends_with("opening");
        }
        if (answer.header("Bookstore-Gift-Cards"))
            contents.outstanding = static_cast<std::int64_t>(header_number(answer, "Bookstore-Gift-Cards"));
        into.recomputed = std::string(answer.header("Bookstore-Digest").value_or(""));
        into.unconfirmed = static_cast<std::int64_t>(header_number(answer, "Bookstore-Unconfirmed"));
        auto page = parse<std::vector<Shown>>(answer);
        for (const Shown& book : page) {
            const std::uint64_t id = number(book.id);
            contents.entries.emplace(id, record::to_json(book));
            ++contents.count;
            contents.copies[id] = book.sold;
            if (book.reserved != 0) contents.reserved[id] = book.reserved;
        }
        return page;
    }

    awaitable<void> read_books(const ReplicaAddress& replica, ReplicaFacts& into) {
        constexpr std::size_t page_books = 2'000; // a catalog returns at most so many
        for (ItemId after{};;) {
            const http::Response answer = co_await get_page(
                replica, into, "/resync?limit=" + std::to_string(page_books) + "&after=" + decimal(after));
            const auto page = add_books<SoldBook>(answer, into);
            if (page.size() < page_books) break;
            after = page.back().id;
        }
    }

    /// Reads each book's counts. Returns their moment, or nothing if the journal is not complete yet.
    awaitable<std::optional<Moment>> read_counts(const ReplicaAddress& replica, ReplicaFacts& into) {
        const http::Response answer = co_await get(replica, "/resync?counts=true");
        add_books<BookCounts>(answer, into);
        const shop::EntryNumber head = into.journal_head.value_or(shop::EntryNumber{});
        into.at_entry =
            head != shop::EntryNumber{} && !into.journal_opening && answer.header("Bookstore-Last-Order");
        if (!into.at_entry) co_return std::nullopt;
        co_return Moment{head, shop::OrderNumber{header_number(answer, "Bookstore-Last-Order")}};
    }

    awaitable<void> read_orders(const ReplicaAddress& replica, ReplicaFacts& into, bool with_journal,
                                Moment last) {
        const std::string target =
            into.at_entry ? "/v1/orders?until=" + decimal(last.entry) + "&after=" : "/v1/orders?after=";
        Contents& contents = into.contents.emplace();
        JournalAudit journal;
        bool more_entries = with_journal;
        for (std::optional after = shop::OrderNumber{}; after && *after < last.order;) {
            const http::Response answer = co_await get_page(replica, into, target + decimal(*after));
            auto page = parse<AuditedOrders>(answer);
            for (std::size_t i = 0; i < std::min(page.orders.size(), page.versions.size()); ++i)
                page.orders[i].version = page.versions[i];
            for (const shop::OrderView& order : page.orders) {
                if (order.number > last.order) break;
                contents.add_order(number(order.number), record::to_json(order));
                for (const shop::OrderLine& line : order.lines)
                    if (!line.untracked) contents.copies[number(line.item)] += line.quantity;
                while (journal.wants_entries(order.number) && more_entries)
                    more_entries = co_await read_entries(replica, into, journal, last.entry);
                journal.add_order(order);
            }
            for (const shop::OrderNumber order : page.lost_customers)
                contents.lost_customers.add(
                    "order " + decimal(order) +
                    " is open, but a restore or a recovery has lost its customer's name and address");
            after = page.next;
        }
        while (journal.wants_entries(std::nullopt) && more_entries)
            more_entries = co_await read_entries(replica, into, journal, last.entry);
        for (const auto& [item, copies] : journal.states().put_back())
            contents.copies[item] -= copies;
        if (with_journal) contents.journal = std::move(journal);
    }

    /// One page. False at the end of the journal.
    awaitable<bool> read_entries(const ReplicaAddress& replica, const ReplicaFacts& facts, JournalAudit& into,
                                 shop::EntryNumber last) {
        const shop::EntryNumber after = into.last();
        const http::Response answer =
            co_await get_page(replica, facts, "/v1/journal?after=" + decimal(after));
        for (const shop::Entry& entry : parse<EntryPage>(answer).entries)
            if (entry.number <= last) into.add_entry(entry);
        co_return (into.last() > after) && (into.last() < last);
    }

    /// The journal of a shop without books has no entry to read.
    static bool has_journal(const std::vector<ReplicaFacts>& catalogs) {
        return std::ranges::any_of(
            catalogs, [](const ReplicaFacts& one) { return one.journal_head > shop::EntryNumber{}; });
    }

    /// True when a replica with the same version and digest has been read.
    static bool is_known(const std::vector<ReplicaFacts>& read, const ReplicaFacts& replica) {
        return std::ranges::any_of(read, [&](const ReplicaFacts& other) {
            return other.contents && other.version == replica.version && other.digest == replica.digest;
        });
    }

    /// Names a replica that has changed since it was read, and the change; empty: none.
    awaitable<std::string> find_change(const ShopFacts& facts) {
        std::size_t catalog = 0, order = 0;
        for (const ReplicaAddress& replica : replicas_) {
            const ReplicaFacts& before =
                replica.catalog() ? facts.catalogs[catalog++] : facts.orders[order++];
            if (!before.failure.empty()) continue;
            ReplicaFacts now;
            try {
                co_await read_heartbeat(replica, now);
            } catch (const std::exception& e) {
                co_return before.name + ": " + e.what();
            }
            if (now.version != before.version)
                co_return before.name + " went from version " + std::to_string(before.version) + " to " +
                    std::to_string(now.version);
            if (now.digest != before.digest) co_return before.name + " has another digest than a moment ago";
        }
        co_return std::string();
    }

    Context& context_;
    std::vector<ReplicaAddress> replicas_;
    std::string secret_;
};

// Conclusions

enum class Conclusion { clean, disagreement, incomplete, busy };

struct Audit {
    Conclusion conclusion = Conclusion::busy;
    ShopFacts facts;
    std::vector<Disagreement> disagreements;
    std::string reason; ///< why the shop was too busy
    PaymentAudit payments;
};

/// "catalog 1: connection refused", for each replica that could not be read.
std::vector<std::string> failures_in(const ShopFacts& facts) {
    std::vector<std::string> all;
    for (const auto* group : {&facts.catalogs, &facts.orders})
        for (const ReplicaFacts& replica : *group)
            if (!replica.failure.empty()) all.push_back(replica.name + ": " + replica.failure);
    return all;
}

/// The same, and Stripe.
std::vector<std::string> failures_in(const Audit& audit) {
    std::vector<std::string> all = failures_in(audit.facts);
    if (!audit.payments.failure.empty()) all.push_back(audit.payments.failure);
    return all;
}

void add_payments(Audit& audit, PaymentAudit payments) {
    for (const std::string& text : payments.differences)
        audit.disagreements.push_back({text, true});
    if (!payments.differences.empty()) audit.conclusion = Conclusion::disagreement;
    if (!payments.failure.empty() && audit.conclusion == Conclusion::clean)
        audit.conclusion = Conclusion::incomplete;
    audit.payments = std::move(payments);
}

Audit conclude(ShopFacts facts) {
    Audit audit;
    audit.facts = std::move(facts);
    audit.reason = audit.facts.changed;
    if (!audit.facts.consistent()) return audit;
    audit.disagreements = find_disagreements(audit.facts);
    audit.conclusion = !audit.disagreements.empty()        ? Conclusion::disagreement
                       : !failures_in(audit.facts).empty() ? Conclusion::incomplete
                                                           : Conclusion::clean;
    return audit;
}

/// True when no replica's version changed from one reading to the next.
bool is_quiet(const ShopFacts& before, const ShopFacts& after) {
    const auto same = [](const std::vector<ReplicaFacts>& a, const std::vector<ReplicaFacts>& b) {
        return std::ranges::equal(a, b, {}, &ReplicaFacts::version, &ReplicaFacts::version);
    };
    return before.consistent() && after.consistent() && same(before.catalogs, after.catalogs) &&
           same(before.orders, after.orders);
}

/// Whether the catalog's version has risen between the two readings.
bool sells(const ShopFacts& before, const ShopFacts& after) {
    const auto newest = [](const ShopFacts& facts) {
        return std::ranges::max_element(facts.catalogs, {}, &ReplicaFacts::version)->version;
    };
    return !before.catalogs.empty() && newest(before) < newest(after);
}

bool is_certain(const Audit& audit) {
    return audit.conclusion == Conclusion::clean ||
           std::ranges::any_of(audit.disagreements, &Disagreement::lasting);
}

/// Reads the replicas again and again until the result is certain.
awaitable<Audit> audit_until(Context& context, Reader& reader, base::TimePoint deadline) {
    // A sale that has lost its order replica is recorded only after five seconds.
    constexpr base::Duration quiet_min = base::seconds(7);
    Audit last;
    base::TimePoint quiet_since{};
    for (;;) {
        const ShopFacts before = std::move(last.facts);
        ShopFacts facts = co_await reader.read();
        last = conclude(std::move(facts));
        if (!is_certain(last) && sells(before, last.facts)) {
            ShopFacts at_entry = co_await reader.read_at_entry();
            if (at_entry.consistent()) last = conclude(std::move(at_entry));
        }
        if (is_certain(last)) break;
        const base::TimePoint now = context.scheduler.now();
        const bool quiet = is_quiet(before, last.facts);
        if (!quiet) quiet_since = now;
        // A purchase under way can explain a disagreement, unless the shop has been quiet for long enough.
        const bool uncertain = last.conclusion == Conclusion::disagreement && now < quiet_since + quiet_min;
        if (uncertain) {
            last.conclusion = Conclusion::busy;
            last.reason = last.disagreements.front().text;
            last.disagreements.clear();
        }
        if (now >= deadline && !(uncertain && quiet)) break;
        const bool interrupted = co_await context.interruption.sleep(base::milliseconds(200));
        if (interrupted) break;
    }
    co_return last;
}

// Output

std::string_view name_of(Conclusion conclusion) {
    constexpr std::string_view names[] = {"clean", "disagreement", "incomplete", "busy"};
    return names[static_cast<std::size_t>(conclusion)];
}

void print_text(const Audit& audit, Context& context) {
    for (const Disagreement& one : audit.disagreements)
        context.out << context.style.red("disagreement") << "  " << printable_lines(one.text) << "\n";
    for (const std::string& one : failures_in(audit))
        context.out << context.style.yellow("not read") << "  " << printable(one) << "\n";
    if (audit.conclusion == Conclusion::busy)
        context.out << "not conclusive: the shop was never quiet (last: " << printable_lines(audit.reason)
                    << "); see --wait\n";
    else
        context.out << summary(audit.facts) << audit.payments.summary << ": "
                    << context.style.bold(name_of(audit.conclusion)) << "\n";
}

void print_json(const Audit& audit, Context& context) {
    json::array disagreements;
    for (const Disagreement& one : audit.disagreements)
        disagreements.emplace_back(one.text);
    const auto failures = failures_in(audit);
    json::object out{{"result", name_of(audit.conclusion)},
                     {"disagreements", std::move(disagreements)},
                     {"not_heard", json::array(failures.begin(), failures.end())}};
    if (audit.conclusion == Conclusion::busy)
        out["reason"] = audit.reason;
    else
        out["summary"] = summary(audit.facts) + audit.payments.summary;
    context.out << json::serialize(out) << "\n";
}

awaitable<int> audit(Context& context) {
    // After a restore or a change of leader the catalog waits five seconds, then confirms the earlier sales
    // one by one.
    constexpr base::Duration wait_default = base::seconds(30);
    std::string secret = read_cluster_secret(context.options);
    const base::TimePoint deadline = context.scheduler.now() + context.options.duration("wait", wait_default);
    auto replicas = co_await find_replicas(context);
    Reader reader(context, std::move(replicas), std::move(secret));
    Audit result = co_await audit_until(context, reader, deadline);
    add_payments(result, co_await audit_payments(context, deadline));
    context.json() ? print_json(result, context) : print_text(result, context);
    if (result.conclusion == Conclusion::clean) co_return 0;
    co_return result.conclusion == Conclusion::disagreement ? 1 : 3;
}

constexpr CommandOption audit_options[] = {
    {"wait", "SECONDS", "For a result, at most: 30."},
    {"secret-file", "FILE", "The cluster's credential, when it has one."},
};

} // namespace

const Command audit_command{
    .name = "audit",
    .synopsis = "[--wait=SECONDS]",
    .summary = "Checks that books, orders and journal agree.",
    .details =
        "Reads all data of every catalog and order replica, and checks that: copies sold are copies on\n"
        "order, less those put back, for every item; no order number is missing; no sale waits to be\n"
        "confirmed; replicas at the same version have the same digest, which is that of their data. In the\n"
        "journal, numbers rise by one except at shop.restored, the deltas of each item add up to its stock\n"
        "and its open reservations to its reserved copies, and the entries of each order follow the rules\n"
        "and give its state. Disagreements are listed by replica, item, order and entry. While the shop\n"
        "sells, it reads one replica of each group as it was at one entry of the journal, recomputes no\n"
        "digest, and only checks that the other replicas keep up; `verify` compares them. With more than\n"
        "150,000 books it waits for a quiet moment. With --config of a shop that uses Stripe, it also\n"
        "compares payments and refunds with Stripe's. It names open orders whose customer is lost.\n"
        "Charges must follow the refunds of their own lines, and add up to the order's invoices. Invoice\n"
        "numbers have no gap and never recur, and no refund is paid again after a restore. A shortfall "
        "takes\n"
        "copies from the newest orders, and an undone step leaves its order as it was.\n"
        "A sale at the counter is paid in full with the right change, and its void leaves no payment.\n"
        "\nExit status: 0 all agrees, 1 something disagrees, 3 not conclusive: the shop was too busy, or a\n"
        "replica or Stripe could not be read.\n",
    .options = audit_options,
    .arguments_min = 0,
    .arguments_max = 0,
    .run = &audit,
};

} // namespace bookstore::ctl
