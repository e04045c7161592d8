#pragma once
/// \file
/// A shop's description in a backup: the configuration without secrets, the domain, and the hosts.
#include <map>

#include <bookstore/cluster/config.hpp>

namespace bookstore::cluster {

struct Description {
    /// Stands for a `mail.user` that equals the password, as some providers want it.
    static constexpr std::string_view same_as_password = "(the password)";

    /// The keys that are set, such as "shop.currency". Those of secrets only name files. The section `about`
    /// is no configuration: it has the name, locale, time-zone and alerts in force, and the texts of
    /// entrance.env and ca.pem.
    std::map<std::string, std::vector<std::string>> values;

    /// The first value; empty: there is none.
    std::string one(const std::string& key) const;
    /// By id; a retired line is empty.
    std::vector<net::Endpoint> lines(Role role) const;
    /// Reads entrance.env and ca.pem, if they are beside the configuration file. Blocks.
    void add_files_beside(const std::filesystem::path& config);
    /// Backups store this JSON object of arrays, so it may only gain members.
    std::string to_json() const;
};

Description describe(const Config& config, const Replicas& members);
/// An empty text gives an empty description. Throws std::runtime_error.
Description parse_description(std::string_view json);

} // namespace bookstore::cluster
