#include <bookstore/protocol/customer_patch.hpp>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include <bookstore/record/json_reader.hpp>

namespace bookstore::roles {
namespace {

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
    return patched;
}

} // namespace bookstore::roles
