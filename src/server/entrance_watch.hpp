#pragma once
/// \file
/// A frontend's check of its own host's entrance. It reports facts; src/findings/entrance.cpp judges them.
#include <filesystem>
#include <thread>

#include <bookstore/base/metrics.hpp>

namespace bookstore::server {

/// Sets the gauges bookstored_entrance_* every few seconds, if entrance.env is beside `config_file`. Asks
/// only loopback. `metrics` outlives the thread, which stops within a second.
std::jthread watch_entrance(const std::filesystem::path& config_file, base::Metrics& metrics);

} // namespace bookstore::server
