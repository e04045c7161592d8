#pragma once
/// \file
/// The keys of the sections [checkout], [stripe], [mail] and [webhook], and the rules between them.
#include "cluster/config_keys.hpp"

namespace bookstore::cluster {

/// They are applied after those of [shop]: prices depend on the currency.
std::span<const Key> checkout_keys();

void set_shop_name(Config& config, const std::string& text);
void set_time_zone(Config& config, const std::string& text);
void set_client_header(Config& config, const std::string& text);

/// Checks the settings and the rules between these keys, and reads the secret files that they name. Adds
/// warnings, and throws ConfigError.
void complete_checkout(Config& config, const AsWritten& as_written);

/// Throws ConfigError when one of those files has changed: the services read them only at their start.
void require_same_secrets(const Config& config, const Config& running);

} // namespace bookstore::cluster
