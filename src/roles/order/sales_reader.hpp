#pragma once

/// \file
/// Reads the sales of some days at an order replica, page by page (docs/architecture/checkout.md).
///
/// The table of orders gives the sales that were paid at once, also those from before the journal. The
/// journal gives later payments, cancellations, returns and refunds. Both are searched by time, so a report
/// reads none of the history before its first day.

#include "roles/order/order_reader.hpp"
#include "roles/order/services.hpp"
#include <bookstore/protocol/order_queries.hpp>

namespace bookstore::roles::order {

/// Thread: the loop. References outlive this, and this its calls.
class SalesReader {
public:
    /// Times come from the clocks of several hosts. A report finds a row whose time differs from that of its
    /// neighbours by up to this much.
    static constexpr std::int64_t clock_difference_seconds_max = 3'600;

    SalesReader(const ServiceContext& context, OrderReader& orders) : context_(context), orders_(orders) {}

    /// Answers method::read_sales.
    OrderReader::Call<SalesPage> read(ReadSales wanted, base::TimePoint deadline);

private:
    template <typename T>
    using Call = OrderReader::Call<T>;
    struct Reading;

    Call<SalesSpans> find_spans(const SalesScope& scope, base::TimePoint deadline);
    Call<KeySpan> narrow(std::uint8_t table, KeySpan all, const SalesScope& scope, base::TimePoint deadline);
    Call<KeySpan> search(std::uint8_t table, KeySpan all, base::WallTime time, base::TimePoint deadline);
    Call<std::size_t> read_orders(Reading& reading);
    Call<std::size_t> read_changes(Reading& reading);

    ServiceContext context_;
    OrderReader& orders_;
};

} // namespace bookstore::roles::order
