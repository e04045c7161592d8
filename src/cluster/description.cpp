#include <bookstore/cluster/description.hpp>

#include <fstream>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value_from.hpp>

namespace bookstore::cluster {

std::string Description::one(const std::string& key) const {
    const auto found = values.find(key);
    return found == values.end() || found->second.empty() ? "" : found->second.front();
}

std::vector<net::Endpoint> Description::lines(Role role) const {
    std::vector<net::Endpoint> found;
    if (const auto key = values.find(std::string(to_string(role)) + ".replica"); key != values.end())
        for (const std::string& line : key->second) {
            const auto endpoint = net::parse_endpoint(line);
            found.push_back(endpoint ? *endpoint : net::Endpoint{});
        }
    return found;
}

void Description::add_files_beside(const std::filesystem::path& config) {
    for (const std::string name : {"entrance.env", "ca.pem"})
        if (std::string text; std::getline(std::ifstream(config.parent_path() / name), text, '\0') &&
                              !text.contains("PRIVATE KEY"))
            values["about." + name] = {text};
}

std::string Description::to_json() const {
    return boost::json::serialize(boost::json::value_from(values));
}

Description describe(const Config& config, const Replicas& members) {
    Description shop;
    shop.values["about.alerts"] = {config.mail.alerts};
    for (const KeyInForce& key : config.keys)
        if (key.from.front() != "default" && !key.key.starts_with("process.") && !key.values.front().empty())
            shop.values[key.key] = key.values;
    shop.values["shop.currency"] = {config.currency};
    if (!config.mail.user.empty() && config.mail.user == config.mail.password)
        shop.values["mail.user"] = {std::string(Description::same_as_password)};
    for (const Role role : {Role::catalog, Role::order, Role::frontend}) {
        auto& lines = shop.values[std::string(to_string(role)) + ".replica"];
        lines.clear();
        for (const net::Endpoint& line : members.at(static_cast<std::size_t>(role)))
            lines.push_back(is_retired(line) ? "" : to_string(line));
    }
    return shop;
}

Description parse_description(std::string_view json) {
    if (json.empty()) return {};
    boost::json::parse_options any_bytes;
    any_bytes.allow_invalid_utf8 = true;
    const boost::json::value parsed = boost::json::parse(json, {}, any_bytes);
    Description shop;
    for (const auto& member : parsed.as_object())
        for (const boost::json::value& value : member.value().as_array())
            shop.values[std::string(member.key())].emplace_back(value.as_string());
    return shop;
}

} // namespace bookstore::cluster
