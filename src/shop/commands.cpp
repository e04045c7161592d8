#include <bookstore/shop/commands.hpp>

#include <bookstore/record/codec.hpp>

namespace bookstore::shop {

std::string encode(const CatalogCommand& command) {
    return record::encode(command);
}

base::result<CatalogCommand> decode_catalog_command(std::string_view bytes) {
    return record::decode<CatalogCommand>(bytes);
}

std::string encode(const CatalogOutcome& outcome) {
    return record::encode(outcome);
}

base::result<CatalogOutcome> decode_catalog_outcome(std::string_view bytes) {
    return record::decode<CatalogOutcome>(bytes);
}

std::string encode(const OrderCommand& command) {
    return record::encode(command);
}

base::result<OrderCommand> decode_order_command(std::string_view bytes) {
    return record::decode<OrderCommand>(bytes);
}

std::string encode(const OrderOutcome& outcome) {
    return record::encode(outcome);
}

base::result<OrderOutcome> decode_order_outcome(std::string_view bytes) {
    return record::decode<OrderOutcome>(bytes);
}

} // namespace bookstore::shop
