#pragma once
/// \file
/// Ends a dead frontend's lease at once (docs/design/cache.md). A closed connection does not prove that the
/// frontend has died, because a firewall can close it, too. So a *witness*, another process on the frontend's
/// host, learns of the death from the kernel and tells the catalog. Without a witness, the lease has to
/// expire.
#include <memory>

#include <bookstore/protocol/methods.hpp>
#include <bookstore/roles/group/node.hpp>

namespace bookstore::roles {

/// Makes this process a witness for the frontends on its host. The transport's handlers own the witness's
/// state.
void serve_as_witness(const NodeContext& context);

/// Runs in a frontend, and asks the other processes to watch this run of it. Thread: the loop.
class WitnessRequest {
public:
    /// `context` must outlive this object, and this object must live until the loop has stopped.
    WitnessRequest(const NodeContext& context, FrontendRun run) : context_(context), run_(run) {}

    void start();

private:
    void tell_all();

    const NodeContext& context_;
    FrontendRun run_;
    std::unique_ptr<base::Timer> timer_;
};

} // namespace bookstore::roles
