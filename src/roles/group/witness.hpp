#pragma once
/// \file
/// A dead frontend's lease ends at once (docs/design/cache.md). A closed connection proves no death, because
/// a firewall gives the same. So a *witness*, another process on the frontend's host, asks the kernel, and
/// tells the catalog. Without a witness the lease runs out.
#include <memory>

#include <bookstore/protocol/methods.hpp>
#include <bookstore/roles/group/node.hpp>

namespace bookstore::roles {

/// Makes this process a witness for the frontends of its host. The handlers of the transport keep it.
void serve_as_witness(const NodeContext& context);

/// A frontend's side: tells the other processes which run to watch. Thread: the loop.
class WitnessRequest {
public:
    /// `context` outlives this, and this the loop's last turn.
    WitnessRequest(const NodeContext& context, FrontendRun run) : context_(context), run_(run) {}

    void start();

private:
    void tell_all();

    const NodeContext& context_;
    FrontendRun run_;
    std::unique_ptr<base::Timer> timer_;
};

} // namespace bookstore::roles
