#pragma once
/// \file
/// GET /v1/journal: pages of the journal, read at an order replica.
#include <boost/asio/awaitable.hpp>

#include <bookstore/http/message.hpp>
#include <bookstore/roles/node.hpp>
#include <bookstore/roles/protocol.hpp>

#include "roles/frontend/replica_selector.hpp"

namespace bookstore::roles::frontend {

/// Thread: the loop. References outlive this, and this its loop's tasks.
class JournalHandler {
public:
    JournalHandler(const NodeContext& context, ReplicaSelector& selector)
        : context_(context), selector_(selector) {}

    boost::asio::awaitable<http::Response> answer(http::Request request);

private:
    boost::asio::awaitable<bool> lacks_feature_level(base::TimePoint deadline);
    boost::asio::awaitable<base::result<ReadJournalAnswer>> ask(ReadJournal wanted, base::TimePoint deadline);

    NodeContext context_;
    ReplicaSelector& selector_;
    cluster::RetryBudget budget_ = request_budget();
};

} // namespace bookstore::roles::frontend
