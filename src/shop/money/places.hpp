#pragma once

/// \file
/// The parts of places.cpp that the validation of settings needs.

#include <set>

#include <bookstore/shop/settings.hpp>

namespace bookstore::shop {

const std::set<std::string, std::less<>>& all_countries();
bool is_country_group(std::string_view word);
/// A country, a hyphen, and up to three capital letters or digits. In the US and Canada, the region must
/// exist.
bool is_region(std::string_view code);
/// Capital letters without blanks.
std::string plain_postal_code(std::string_view code);
std::optional<std::int64_t> parse_tax_rate(std::string_view percent);
/// Whether the class has a line for all of `country`.
bool has_rate(const std::vector<Tax>& taxes, std::string_view tax_class, const std::string& country);

} // namespace bookstore::shop
