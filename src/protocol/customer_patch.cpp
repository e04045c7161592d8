#include <bookstore/protocol/customer_patch.hpp>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include <bookstore/platform/base/hash.hpp>
#include <bookstore/platform/record/json_reader.hpp>
#include <bookstore/shop/quoted_key.hpp>

namespace bookstore::roles {
namespace {

// A mark is a blank, then a hash of the key, then one of the patch.
constexpr std::size_t key_digits = 16, patch_digits = 8, mark_bytes = 1 + key_digits + patch_digits;
constexpr std::size_t marks_max = 100;

/// RFC 7396. The JSON reader limits the depth.
void merge_members(boost::json::value& target, const boost::json::value& patch) {
    if (!patch.is_object()) {
        target = patch;
        return;
    }
    if (!target.is_object()) target.emplace_object();
    for (const auto& member : patch.get_object()) {
        if (member.value().is_null())
            target.get_object().erase(member.key());
        else
            merge_members(target.get_object()[member.key()], member.value());
    }
}

} // namespace

record::Parsed<shop::Customer> patched_customer(const shop::Customer& customer, const std::string& patch) {
    boost::json::value merged = boost::json::parse(record::to_json(customer));
    record::JsonReader reader(record::Source::request);
    reader.parse(patch, [&](const boost::json::value& json) { merge_members(merged, json); });
    if (const record::Problem& problem = reader.problem()) return {std::nullopt, *problem};
    auto patched = record::parse_json<shop::Customer>(boost::json::serialize(merged));
    if (patched.value && patched.value->billing != customer.billing)
        return {std::nullopt,
                "billing cannot be corrected; name the recipient when you make or replace the invoice"};
    // The recipient of an invoice is all that an erasure leaves.
    auto& after = patched.value;
    if (!after || (after->billing && *after == shop::Customer::of(*after->billing))) return patched;
    if (after->name.empty() && !customer.name.empty()) return {std::nullopt, "name is missing"};
    if (after->tax_exempt.empty() != customer.tax_exempt.empty())
        return {std::nullopt,
                "the reason in tax_exempt can be corrected, but an order stays exempt or taxed"};
    after->corrections = customer.corrections;
    return patched;
}

std::string correction_mark(std::string_view key, std::string_view patch) {
    return " " + base::sha256_hex(shop::unquoted_key(key)).substr(0, key_digits) +
           base::sha256_hex(patch).substr(0, patch_digits);
}

void add_mark(shop::Customer& customer, const std::string& mark) {
    const std::string all = customer.corrections.text() + mark;
    customer.corrections = all.substr(all.size() - std::min(all.size(), marks_max * mark_bytes));
}

KeyUse use_of_key(const shop::Customer& customer, const std::string& mark) {
    const std::string_view all = customer.corrections;
    if (mark.empty() || all.find(mark.substr(0, 1 + key_digits)) == std::string_view::npos)
        return KeyUse::none;
    return all.contains(mark) ? KeyUse::same_request : KeyUse::other_request;
}

} // namespace bookstore::roles
