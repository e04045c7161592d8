#pragma once
/// \file
/// Short names for Asio's, for the sources of net, http, rpc and ctl.
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/use_awaitable.hpp>

namespace bookstore {

namespace asio = boost::asio;
using tcp = asio::ip::tcp;
using boost::system::error_code;

/// For operations that may fail: the error is the first member of the result, nothing is thrown.
inline constexpr auto as_result = asio::as_tuple(asio::use_awaitable);

} // namespace bookstore
