#pragma once
/// \file
/// The files that `setup` writes. A later run changes single keys, and keeps all other lines.
#include <filesystem>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include <bookstore/cluster/config.hpp>

namespace bookstore::ctl {

/// The value of a key such as "mail.server" in the text of a configuration file; empty: it has none.
std::string configured_value(std::string_view text, std::string_view key);
/// `text` with this value for a key that cannot be repeated. An empty value removes the key.
std::string with_configured_value(std::string_view text, std::string_view key, std::string_view value);

/// From the standard input. Nothing at its end, and after Ctrl-C.
std::optional<std::string> read_typed_line(bool hidden);

/// The contents of a folder such as /etc/bookstored, and changes that are not written yet.
class SetupFiles {
public:
    /// Without a bookstored.conf, it begins with the files of a new shop on this host alone.
    explicit SetupFiles(std::filesystem::path folder);

    bool is_new() const { return is_new_; }
    std::string value(std::string_view key) const { return configured_value(config_, key); }
    /// Empty: the host has no entrance.
    std::string domain() const;

    void set(std::string_view key, std::string_view value);
    /// Puts `secret` into the file `name`, and names that file in `key`.
    void set_secret(std::string_view key, const std::string& name, const std::string& secret);
    /// Throws UsageError, and CommandFailed where another's files or hosts are concerned.
    void set_domain(const std::string& name);

    /// Reads the changed files as bookstored would, and then asks `can_start`. Throws UsageError.
    cluster::Config check(const std::function<bool(const std::string& file)>& can_start) const;
    /// Replaces each file that differs, the configuration last. Returns whether there was one. Throws
    /// CommandFailed if somebody else has changed the configuration meanwhile.
    bool write() const;

private:
    std::filesystem::path folder_;
    bool is_new_;
    std::string config_, config_as_read_;
    std::map<std::string, std::string> secret_names_;       ///< by key
    std::map<std::string, std::string> secrets_, entrance_; ///< texts by the file's name
};

} // namespace bookstore::ctl
