#pragma once
/// \file
/// The contents of messages, for the page of `demo`: a JSON object whose member "is" names the message.
/// src/web/lab/messages.ts has the words for each. The object is empty for a message that the page does not
/// explain, and for bytes that cannot be decoded.
#include <string_view>

#include <boost/json/object.hpp>

#include <bookstore/platform/rpc/transport.hpp>
#include <bookstore/raft/consensus/message.hpp>

namespace bookstore::ctl::demo {

/// `bytes`: the beginning of a customer's request, or of the response to it.
boost::json::object http_request_contents(std::string_view bytes);
boost::json::object http_response_contents(std::string_view bytes);

boost::json::object call_contents(rpc::Method method, std::string_view payload);
/// `method`: of the call.
boost::json::object answer_contents(rpc::Method method, std::string_view payload);

/// `group`: "catalog" or "order".
boost::json::object raft_contents(std::string_view group, const consensus::Message& message);

} // namespace bookstore::ctl::demo
