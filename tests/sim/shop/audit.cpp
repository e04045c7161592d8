// `bookstorectl audit` has rules of its own. They must accept everything that a correct shop does.

#include <ranges>

#include <boost/algorithm/string/case_conv.hpp>

#include <bookstore/platform/record/json_reader.hpp>

#include "bookstorectl/admin/audit_check.hpp"
#include "bookstorectl/admin/audit_payments.hpp"
#include "sim/shop/checker.hpp"

namespace bookstore::shopsim {
namespace {

/// The command reads JSON, which lacks the hidden fields.
template <typename Record>
Record as_audit_reads(const Record& stored) {
    auto parsed = record::parse_json<Record>(record::to_json(stored), record::Source::own);
    if (!parsed.value) throw sim::Failure("audit cannot read a record: " + parsed.problem);
    return std::move(*parsed.value);
}

ctl::ReplicaFacts catalog_facts(test::StateDisk& disk) {
    shop::CatalogState catalog;
    test::MemoryState(disk).load(catalog);
    ctl::ReplicaFacts facts;
    facts.journal_head = catalog.journal().head.number;
    ctl::Contents& contents = facts.contents.emplace();
    contents.outstanding = catalog.outstanding();
    for (const shop::StoredBook* book : catalog.all(shop::ItemId{0}, catalog.size())) {
        contents.entries[number(book->id)] = record::to_json(book->book());
        contents.copies[number(book->id)] = book->sold;
        if (book->reserved != 0) contents.reserved[number(book->id)] = book->reserved;
    }
    return facts;
}

/// The rules take different paths for entries before and after their order, so `page` varies.
ctl::ReplicaFacts order_facts(test::StateDisk& disk, const std::vector<shop::Entry>& entries,
                              std::size_t page) {
    ctl::ReplicaFacts facts;
    ctl::Contents& contents = facts.contents.emplace();
    ctl::JournalAudit& journal = contents.journal.emplace();
    std::size_t next = 0;
    const auto add_entries_for = [&](std::optional<shop::OrderNumber> order) {
        while ((journal.wants_entries(order) || next % page != 0) && next < entries.size())
            journal.add_entry(entries[next++]);
    };
    for (const base::Row& row : test::MemoryState(disk).read({shop::OrderState::orders_table, 0, SIZE_MAX})) {
        auto order = shop::OrderView::of(shop::OrderState::order_of(row));
        for (const shop::Entry& entry : entries)
            if (entry.order == order.number) shop::advance(order, entry);
        contents.add_order(number(order.number), record::to_json(order));
        for (const shop::OrderLine& line : order.lines)
            if (!line.untracked) contents.copies[number(line.item)] += line.quantity;
        add_entries_for(order.number);
        shop::OrderView shown = as_audit_reads(order);
        shown.version = order.version;
        journal.add_order(shown);
    }
    add_entries_for(std::nullopt);
    for (const auto& [item, copies] : journal.states().put_back())
        contents.copies[item] -= copies;
    return facts;
}

std::vector<std::string> payment_differences(const std::vector<shop::Entry>& entries,
                                             const SimStripe& stripe) {
    ctl::PaymentComparison comparison(""); // all sessions are the shop's
    for (const shop::Entry& entry : entries)
        comparison.add(entry);
    for (const SimStripe::Session& session : stripe.sessions()) {
        if (!session.paid) continue;
        outside::stripe::Session paid;
        paid.state = outside::stripe::Session::State::paid;
        paid.payment_id = session.payment_id;
        paid.currency = boost::to_upper_copy(session.currency);
        paid.amount = session.amount;
        comparison.add(paid);
        for (const auto& refund : session.refunds)
            comparison.add(outside::stripe::Refund{.id = refund.id,
                                                   .payment_id = paid.payment_id,
                                                   .entry = shop::EntryNumber{std::stoull("0" + refund.ours)},
                                                   .currency = paid.currency,
                                                   .amount = refund.amount,
                                                   .failed = refund.status == "failed"});
    }
    return comparison.differences();
}

} // namespace

void ReplicaChecker::audit(const SimStripe* stripe) {
    const Entries stored = entries();
    std::vector<shop::Entry> shown;
    for (const shop::Entry& entry : stored | std::views::values)
        shown.push_back(as_audit_reads(entry));
    const ctl::ReplicaFacts catalog = catalog_facts(files_of("catalog").state);
    for (const std::size_t page : {std::size_t{1}, shown.size()}) {
        const ctl::ShopFacts facts{{catalog}, {order_facts(files_of("order").state, shown, page)}, ""};
        for (const ctl::Disagreement& found : ctl::find_disagreements(facts))
            fail_("audit: " + found.text);
    }
    if (stripe == nullptr) return;
    for (const std::string& text : payment_differences(shown, *stripe))
        fail_("audit: " + text);
}

} // namespace bookstore::shopsim
