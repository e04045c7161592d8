#include <bookstore/shop/order_state.hpp>

#include <utility>

#include <boost/icl/interval_set.hpp>

#include <bookstore/record/codec.hpp>

#include "shop/rows.hpp"

namespace bookstore::shop {
namespace {

struct RecordedRow {
    std::int64_t id = 1;
    std::string numbers;
    std::uint64_t digest = 0;
    static constexpr auto fields() {
        return list(field("id", &RecordedRow::id, {.min = 1, .max = 1}),
                    field("numbers", &RecordedRow::numbers), field("digest", &RecordedRow::digest));
    }
};

/// The table `recorded`. Its row is made only when it is needed, not for each order.
class RecordedNumbers final : record::AnyTable {
public:
    explicit RecordedNumbers(record::Tables& tables)
        : AnyTable(tables, {OrderState::recorded_table, "recorded"}, record::columns_of<RecordedRow>) {}

    std::uint64_t last() const { return numbers_.empty() ? 0 : boost::icl::last(numbers_); }
    bool contains(OrderNumber order) const { return boost::icl::contains(numbers_, number(order)); }

    void add(OrderNumber order) {
        numbers_.add(number(order));
        changed_ = true;
    }

    std::vector<OrderRange> ranges(OrderNumber first, std::size_t limit) const {
        std::vector<OrderRange> found;
        const auto begin = numbers_.lower_bound(NumberSet::interval_type(number(first)));
        for (auto range = begin; range != numbers_.end() && found.size() < limit; ++range)
            found.push_back({OrderNumber{boost::icl::first(*range)}, OrderNumber{boost::icl::last(*range)}});
        return found;
    }

    std::uint64_t orders_digest = 0;

private:
    using NumberSet = boost::icl::interval_set<std::uint64_t>;

    RecordedRow row() const { return {1, to_text(ranges({}, SIZE_MAX)), orders_digest}; }
    std::uint64_t digest() const override { return numbers_.empty() ? 0 : hash_of(row()); }

    void take_changes(base::RowChanges& into) override {
        if (std::exchange(changed_, false)) record::write_row(into, index_, row());
    }

    void load(record::RowReader& in) override {
        const auto loaded = in.record<RecordedRow>();
        const auto parsed = parse_ranges(loaded.numbers);
        if (!parsed) in.reject_row("numbers is not a list of ranges");
        for (const auto& [from, to] : *parsed) {
            if (number(from) <= last() + (last() > 0 ? 1 : 0) || to < from)
                in.reject_row("numbers is not in order");
            numbers_.add(NumberSet::interval_type::closed(number(from), number(to)));
        }
        orders_digest = loaded.digest;
    }

    NumberSet numbers_;
    bool changed_ = false;
};

} // namespace

struct OrderState::Impl {
    OrderOutcome apply(const RecordOrder& command) {
        if (record::check(command.order)) return InvalidCommand{};
        SaleRow row = SaleRow::of(command.order);
        if (recorded.contains(row.number)) {
            if (!MUTANT("records-twice")) return Done{};
            row.number = OrderNumber{recorded.last() + 1};
        }
        recorded.add(row.number);
        orders.put(row);
        return Done{};
    }

    record::Tables tables;
    RecordedNumbers recorded{tables};
    record::Archive<SaleRow> orders{tables, {orders_table, "orders"}, &recorded.orders_digest};
};

OrderState::OrderState() : impl_(std::make_unique<Impl>()) {}
OrderState::~OrderState() = default;

std::string OrderState::apply(std::string_view command) {
    const auto decoded = decode_order_command(command);
    if (!decoded) throw base::UnknownCommand(command);
    return encode(apply(*decoded));
}

OrderOutcome OrderState::apply(const OrderCommand& command) {
    return std::visit([this](const auto& specific) { return impl_->apply(specific); }, command);
}

std::optional<std::uint64_t> OrderState::feature_level_of(std::string_view command) const {
    return record::feature_level_of<OrderCommand>(command);
}

std::shared_ptr<void> OrderState::clear() {
    return std::exchange(impl_, std::make_unique<Impl>());
}

std::span<const base::Table> OrderState::tables() const {
    static const std::vector<base::Table> layouts = record::layouts_of(contents());
    return layouts;
}

const record::Tables& OrderState::contents() const {
    return impl_->tables;
}

OrderNumber OrderState::last_number() const {
    return OrderNumber{impl_->recorded.last()};
}

bool OrderState::is_recorded(OrderNumber number) const {
    return impl_->recorded.contains(number);
}

std::vector<OrderRange> OrderState::recorded(OrderNumber first, std::size_t limit) const {
    return impl_->recorded.ranges(first, limit);
}

Order OrderState::order_of(const base::Row& row) {
    return record::RowReader({"orders", record::columns_of<SaleRow>}, row).record<SaleRow>().order();
}

} // namespace bookstore::shop
