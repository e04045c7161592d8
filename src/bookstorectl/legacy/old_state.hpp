#pragma once
/// \file
/// The two state machines of the first release: their rows, and what their commands change. Pure.
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include <bookstore/platform/base/bytes.hpp>
#include <bookstore/platform/base/state_machine.hpp>
#include <bookstore/shop/order.hpp>

namespace bookstore::legacy {

/// An invalid row or command throws std::runtime_error. The state is useless then.
class OldState {
public:
    virtual ~OldState() = default;

    virtual std::span<const base::Table> tables() const = 0;
    virtual void clear() = 0;
    /// `row` has the columns of tables()[table]. Rows come by table and key.
    virtual void load(std::uint8_t table, const base::Row& row) = 0;
    /// The sum of the hashes of all rows.
    virtual std::uint64_t digest() const = 0;

    /// Applies the commands in the payload of a log entry.
    void apply_entry(std::string_view payload);

protected:
    /// Leaves `command` failed or unfinished if it is invalid.
    virtual void apply(base::ByteReader& command) = 0;
};

struct OldBook {
    shop::Book book;
    std::int64_t sold = 0;
};

/// A purchase, as a row of either group. `lines` is in a text form of shop/rows.hpp.
struct OldPurchase {
    std::int64_t number = 0;
    std::int64_t at = 0;
    std::int64_t total = 0;
    std::string lines;
    bool settled = false; ///< both groups know that the sale has its order
    bool refused = false; ///< in the catalog only
};

using OldPurchases = std::unordered_map<std::string, OldPurchase>; ///< by idempotency key

/// The elements of `purchases`, by number.
std::vector<const OldPurchases::value_type*> by_number(const OldPurchases& purchases);

class OldCatalog final : public OldState {
public:
    std::span<const base::Table> tables() const override;
    void clear() override { *this = {}; }
    void load(std::uint8_t table, const base::Row& row) override;
    std::uint64_t digest() const override;

    bool open() const { return open_; }
    const std::map<shop::ItemId, OldBook>& books() const { return books_; }
    /// Sales and refusals that are remembered. Their numbers are not those of orders.
    const OldPurchases& sales() const { return sales_; }

private:
    void apply(base::ByteReader& command) override;
    void stock(base::ByteReader& command);
    void sell(base::ByteReader& command);
    void update(base::ByteReader& command);
    void add_book(base::ByteReader& command);
    OldPurchase decide(const std::vector<shop::Line>& lines);
    bool can_add(const shop::Book& book) const;
    void load_book(const base::Row& row);
    void load_sale(const base::Row& row);
    void load_counter(const base::Row& row);

    std::map<shop::ItemId, OldBook> books_;
    OldPurchases sales_;
    std::int64_t last_sale_ = 0;
    std::int64_t parts_ = 0; ///< of the first catalogue
    bool open_ = false;
};

class OldOrders final : public OldState {
public:
    std::span<const base::Table> tables() const override;
    void clear() override { orders_.clear(); }
    void load(std::uint8_t table, const base::Row& row) override;
    std::uint64_t digest() const override;

    /// Numbered from 1 without gaps.
    const OldPurchases& orders() const { return orders_; }
    /// Gives `sale` the next number. False if `key` has an order already.
    bool record(const std::string& key, OldPurchase sale);

private:
    void apply(base::ByteReader& command) override;

    OldPurchases orders_;
};

} // namespace bookstore::legacy
