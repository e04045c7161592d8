#include <bookstore/shop/envelopes.hpp>

namespace bookstore::shop {

std::string EncodedCommand::encode_alternative(std::size_t kind, const void* command) {
    return boost::mp11::mp_with_index<std::variant_size_v<CatalogCommand>>(kind, [command](auto index) {
        using Command = std::variant_alternative_t<index, CatalogCommand>;
        return encode(CatalogCommand(*static_cast<const Command*>(command)));
    });
}

Outcome::Outcome(CatalogOutcome&& outcome)
    : variant_(std::make_shared<CatalogOutcome>(std::move(outcome))),
      kind_(variant_->index()),
      value_(std::visit([](auto& alternative) -> void* { return &alternative; }, *variant_)) {}

base::result<Outcome> Outcome::decode(std::string_view bytes) {
    auto decoded = decode_catalog_outcome(bytes);
    if (!decoded) return decoded.error();
    return Outcome(std::move(*decoded));
}

} // namespace bookstore::shop
