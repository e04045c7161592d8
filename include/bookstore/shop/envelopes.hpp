#pragma once

/// \file
/// Wrappers for one command and one outcome of the catalog, for the processes that propose commands. They
/// save compile time: CatalogCommand and CatalogOutcome have about 40 alternatives each, and every
/// translation unit that copies or destroys such a variant compiles code for all of them. The wrappers hide
/// the variants and use the same encoding.

#include <memory>

#include <boost/mp11/algorithm.hpp>

#include <bookstore/shop/commands.hpp>

namespace bookstore::shop {

template <typename T, typename Variant>
concept AlternativeOf = boost::mp11::mp_contains<Variant, T>::value;

/// A command, encoded as in the catalog's log.
class EncodedCommand {
public:
    template <AlternativeOf<CatalogCommand> Command>
    EncodedCommand(const Command& command)
        : bytes(encode_alternative(boost::mp11::mp_find<CatalogCommand, Command>::value, &command)) {}
    explicit EncodedCommand(std::string encoded) : bytes(std::move(encoded)) {}

    std::string bytes;

private:
    static std::string encode_alternative(std::size_t kind, const void* command);
};

/// The catalog's answer to a command or a quote. Copies share their value.
class Outcome {
public:
    /// Has no value; Asio needs this for a coroutine that throws.
    Outcome() = default;
    explicit Outcome(CatalogOutcome&& outcome);
    /// Returns Errc::corrupt if `bytes` is not a valid outcome.
    static base::result<Outcome> decode(std::string_view bytes);

    /// Null if the outcome is of another kind.
    template <AlternativeOf<CatalogOutcome> T>
    T* get() const {
        return is<T>() ? static_cast<T*>(value_) : nullptr;
    }
    template <AlternativeOf<CatalogOutcome> T>
    bool is() const {
        return kind_ == boost::mp11::mp_find<CatalogOutcome, T>::value;
    }
    CatalogOutcome& variant() const { return *variant_; }

private:
    std::shared_ptr<CatalogOutcome> variant_;
    std::size_t kind_ = std::variant_npos;
    void* value_ = nullptr; ///< the alternative in `variant_`
};

} // namespace bookstore::shop
