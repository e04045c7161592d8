#pragma once
/// \file
/// What a process knows about itself, for GET /metrics, Prometheus and `bookstorectl doctor`.
#include <string>

#include <bookstore/roles/group/node.hpp>

#include "bookstored/certificates.hpp"

namespace bookstore::server {

/// Metrics that are measured when somebody asks for them, in Prometheus' text format: time, CPU, memory and
/// files of the process, the state of its certificates and of its last reload, and its configuration with its
/// warnings, except for [process] and the names of files, which differ from host to host.
std::string process_metrics(const cluster::Config& config, const Certificates& certificates,
                            bool reload_refused, base::WallTime now);

/// A node without routes that keeps the metrics on readiness and damaged files current. `own` is the node of
/// the process's role; it lives as long as the loop runs.
std::unique_ptr<roles::Node> make_process_gauges(const roles::NodeContext& context, const roles::Node& own);

} // namespace bookstore::server
