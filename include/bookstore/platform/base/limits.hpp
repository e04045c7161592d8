#pragma once
/// \file
/// Fixed limits that several layers share. Configurable limits are in cluster/config.
#include <cstddef>

namespace bookstore::base::limits {

constexpr std::size_t idempotency_key_bytes_max = 255;
constexpr std::size_t lines_per_order_max = 100;
constexpr std::size_t quantity_max = 1'000'000;
constexpr std::size_t title_bytes_max = 500;
constexpr std::size_t topic_bytes_max = 100;
constexpr std::size_t query_bytes_max = 200;  ///< of ?q=
constexpr std::size_t page_books_max = 1'000; ///< of ?limit=
constexpr std::size_t page_books_default = 100;
constexpr std::size_t lookup_books_max = 100; ///< of ?ids= and ?isbn=
constexpr std::size_t page_topics_max = 1'000;
constexpr std::size_t page_orders_max = 1'000;
/// One frame between processes. Checked before memory is allocated.
constexpr std::size_t frame_bytes_max = 8u << 20;
/// Queued for one peer's socket; further messages are dropped.
constexpr std::size_t peer_queue_bytes_max = 32u << 20;
constexpr std::size_t command_bytes_max = 1u << 20;
constexpr std::size_t batch_bytes_max = 1u << 20; ///< all commands of one log entry
constexpr std::size_t batch_commands_max = 4'096;
constexpr std::size_t proposals_waiting_max = 16'384;

} // namespace bookstore::base::limits
