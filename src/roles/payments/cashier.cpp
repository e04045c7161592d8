#include "roles/payments/cashier.hpp"
// PLACEHOLDER
namespace bookstore::roles::payments {
struct Cashier::Impl {};
Cashier::Cashier(ShopLink&) {}
Cashier::~Cashier() = default;
ShopLink::Call<shop::Reservation> Cashier::open(shop::Reservation, std::string, base::TimePoint) {
    co_return base::Errc::not_ready;
}
ShopLink::Call<shop::Reservation> Cashier::check(shop::Reservation, bool, base::TimePoint) {
    co_return base::Errc::not_ready;
}
boost::asio::awaitable<http::Response> Cashier::receive(http::Request) {
    co_return http::text_response("", 503);
}
} // namespace bookstore::roles::payments
