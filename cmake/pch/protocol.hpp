// Precompiled for the protocol and the layers above it, which all depend on these headers.
#include "asio.hpp"

#include <boost/algorithm/string/case_conv.hpp>
#include <boost/algorithm/string/classification.hpp>
#include <boost/algorithm/string/split.hpp>

#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/net/promise.hpp>
#include <bookstore/platform/record/json_reader.hpp>
#include <bookstore/protocol/checkout.hpp>
#include <bookstore/protocol/directory.hpp>
#include <bookstore/protocol/heartbeat.hpp>
#include <bookstore/protocol/http_api.hpp>
#include <bookstore/protocol/json.hpp>
#include <bookstore/shop/order_state.hpp>
