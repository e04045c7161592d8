#include <bookstore/shop/customer.hpp>
// PLACEHOLDER
namespace bookstore::shop {
void Address::tidy() {}
record::Problem Address::problem() const {
    return {};
}
record::Problem Customer::problem() const {
    return {};
}
} // namespace bookstore::shop
