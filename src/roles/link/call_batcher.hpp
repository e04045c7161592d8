#pragma once

/// \file
/// Lets the requests of one turn of the loop share a call, because a message costs far more than a request in
/// it.

#include <functional>

#include <bookstore/platform/net/promise.hpp>
#include <bookstore/protocol/methods.hpp>

namespace bookstore::roles {

/// Thread: the loop. The scheduler outlives this, and this its calls.
class CallBatcher {
public:
    using Send = std::function<Call<Encoded>(Encoded requests, base::TimePoint deadline)>;

    CallBatcher(base::Scheduler& scheduler, Send send) : scheduler_(scheduler), send_(std::move(send)) {}

    /// Returns the answer to `request`. A failure of the call is that of all its requests.
    Call<std::string> call(std::string request, base::TimePoint deadline);

private:
    struct Batch;

    base::Scheduler& scheduler_;
    Send send_;
    std::weak_ptr<Batch> latest_;
};

} // namespace bookstore::roles
