#pragma once
/// \file
/// The price and the availability of an ONIX product, for the shop's country and today.
#include <string>
#include <string_view>

#include "shop/files/raw_book.hpp"
#include "shop/files/rows/xml_reader.hpp"

namespace bookstore::shop::files {

/// All elements have their reference names, in lower case.
class OnixSupply {
public:
    /// Both must outlive this object.
    OnixSupply(const CatalogFileOptions& options, Notes& notes);

    void take_header(const XmlElement& header);
    /// Sets the price or RawBook::why_no_price.
    void take_price(const XmlElement& product, RawBook& book);
    /// Unlists a product that must not be sold. `status` is its publishing status.
    void take_availability(const XmlElement& product, std::string_view status, RawBook& book);

private:
    struct Offer;
    std::optional<Offer> offer_of(const XmlElement& price) const;
    std::vector<Offer> offers_of(const XmlElement& product, std::string& why_none) const;

    const CatalogFileOptions& options_;
    Notes& notes_;
    std::string country_; ///< empty: unknown
    std::string today_;   ///< YYYYMMDD; empty if neither the options nor the message have a date
    std::string default_currency_, default_type_;
};

} // namespace bookstore::shop::files
