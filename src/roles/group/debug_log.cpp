#include "roles/group/debug_log.hpp"

#include <bookstore/platform/base/log.hpp>
#include <bookstore/protocol/images.hpp>
#include <bookstore/protocol/imports.hpp>
#include <bookstore/protocol/methods.hpp>

namespace bookstore::roles {
namespace {

struct LoggedCall {
    rpc::Method called;
    std::string_view name;
};
/// The calls that only clients cause.
constexpr auto logged_calls = std::to_array<LoggedCall>({
    {method::preview_import, "preview_import"},   {method::quote, "quote"},
    {method::try_checkouts, "try_checkouts"},     {method::find_imports, "find_imports"},
    {method::read_pages, "read_pages"},           {method::find_order, "find_order"},
    {method::read_order, "read_order"},           {method::store_customer, "store_customer"},
    {method::store_customers, "store_customers"}, {method::recall_reservation, "recall_reservation"},
    {method::list_orders, "list_orders"},         {method::read_sales, "read_sales"},
    {method::edit_customer, "edit_customer"},     {method::edit_seen_customer, "edit_seen_customer"},
    {method::read_ledger, "read_ledger"},         {method::read_billing, "read_billing"},
    {method::read_invoices, "read_invoices"},     {method::change_images, "change_images"},
    {method::read_image, "read_image"},
});

bool logs_requests() {
    return base::log::enabled(base::log::Level::debug);
}

/// The first few values, with commas.
std::string first_few(const auto& values, const auto& to_text) {
    constexpr std::size_t shown_max = 5;
    std::string text;
    for (std::size_t i = 0; i < std::min(values.size(), shown_max); ++i)
        text.append(i == 0 ? "" : ",").append(to_text(values[i]));
    return values.size() > shown_max ? text + ",..." : text;
}

} // namespace

std::size_t purchase_result(const base::result<PurchaseAnswer>& answer) {
    if (!answer) return base::outcome_is_unknown(answer.error()) ? 7 : 8;
    return static_cast<std::size_t>(answer->result);
}

void log_cache_hit(std::span<const Tag> tags) {
    if (logs_requests()) base::log::debug("cache hit", {{"for", first_few(tags, std::identity())}});
}

void log_cache_miss(const Query& query, unsigned replica) {
    if (!logs_requests()) return;
    base::log::debug("cache miss", {{"for", first_few(query.tags(), std::identity())},
                                    {"replica", "catalog-" + std::to_string(replica)}});
}

void log_invalidation(const Invalidation& message) {
    if (!logs_requests() || message.tags.empty()) return;
    base::log::debug("invalidation",
                     {{"for", first_few(message.tags, std::identity())}, {"version", message.index}});
}

void log_query(const Query& query, const base::result<QueryAnswer>& answer) {
    if (!logs_requests()) return;
    const std::string tags = first_few(query.tags(), std::identity());
    if (!answer) return base::log::debug("query", {{"for", tags}, {"error", answer.error().message()}});
    base::log::debug("query", {{"for", tags},
                               {"status", answer->status},
                               {"version", answer->version},
                               {"ms", answer->times.catalog.value_or(base::Duration())}});
}

void log_purchase(const Purchase& purchase, const base::result<PurchaseAnswer>& answer, base::Duration took,
                  std::optional<unsigned> replica) {
    if (!logs_requests()) return;
    const std::uint64_t order = answer ? number(answer->order.number) : 0;
    base::log::debug(
        replica ? "purchase through order-" + std::to_string(*replica) : "purchase",
        {{"for", first_few(purchase.lines, [](const auto& line) { return item_tag(line.item); })},
         {"result", purchase_results.at(purchase_result(answer))},
         {"order", order == 0 ? "none" : std::to_string(order)},
         {"ms", took}});
}

void log_entries(const shop::JournalPage& page, shop::EntryNumber& logged) {
    if (!logs_requests()) return;
    for (const std::string& bytes : page.entries) {
        const auto entry = shop::decode_entry(bytes);
        if (!entry || entry->number <= logged) continue;
        logged = entry->number;
        const std::uint64_t order = number(entry->order);
        base::log::debug(
            "applied " + entry->type,
            {{"for", first_few(entry->items(), item_tag)},
             {"stock",
              first_few(entry->stock, [](const auto& change) { return std::to_string(change.delta); })},
             {"order", order == 0 ? "none" : std::to_string(order)},
             {"entry", number(logged)}});
    }
}

void log_call(rpc::Method called, unsigned order_replica) {
    if (!logs_requests()) return;
    for (const LoggedCall& call : logged_calls)
        if (call.called == called)
            base::log::debug(std::string(call.name) + " through order-" + std::to_string(order_replica));
}

void log_served_calls(rpc::Detour& transport) {
    for (const LoggedCall& call : logged_calls)
        transport.log_as(call.called, call.name);
}

} // namespace bookstore::roles
