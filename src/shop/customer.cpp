#include <bookstore/shop/customer.hpp>

#include <algorithm>
#include <memory>

#include <unicode/idna.h>

#include <bookstore/platform/base/text.hpp>

namespace bookstore::shop {
namespace {

constexpr std::size_t mailbox_bytes_max = 64; ///< RFC 5321, 4.5.3.1.1

bool is_capital_letter(char c) {
    return c >= 'A' && c <= 'Z';
}

/// Whether `text` is words of ASCII letters, digits and `signs`, with one dot between two words.
bool is_dotted_words(std::string_view text, std::string_view signs) {
    const auto allowed = [signs](char c) {
        return is_capital_letter(c) || (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '.' ||
               signs.contains(c);
    };
    return !text.empty() && text.front() != '.' && text.back() != '.' && !text.contains("..") &&
           std::ranges::all_of(text, allowed);
}

/// A dot-atom of RFC 5322 without the signs that relays take for a route (% and !), and without the one that
/// marks encoded words (?).
bool is_mailbox(std::string_view name) {
    return name.size() <= mailbox_bytes_max && is_dotted_words(name, "#$&'*+-/=^_`{|}~");
}

bool is_mail_domain(std::string_view domain) {
    return domain.contains('.') && is_dotted_words(domain, "-");
}

} // namespace

std::string ascii_email(std::string email) {
    const std::size_t at = email.find('@');
    if (at == std::string::npos || base::is_ascii(email)) return email;
    UErrorCode error = U_ZERO_ERROR;
    const std::unique_ptr<icu::IDNA> idna(icu::IDNA::createUTS46Instance(
        UIDNA_NONTRANSITIONAL_TO_ASCII | UIDNA_CHECK_BIDI | UIDNA_CHECK_CONTEXTJ, error));
    if (!idna) return email;
    std::string converted = email.substr(0, at + 1);
    icu::StringByteSink<std::string> sink(&converted);
    icu::IDNAInfo info;
    idna->nameToASCII_UTF8(email.substr(at + 1), sink, info, error);
    return U_FAILURE(error) || info.hasErrors() ? email : converted;
}

void Address::tidy() {
    for (char& c : country)
        if (c >= 'a' && c <= 'z') c = static_cast<char>(c - 'a' + 'A');
}

record::Problem Address::problem() const {
    if (country.size() == 2 && std::ranges::all_of(country, is_capital_letter)) return std::nullopt;
    return "country must be two letters, such as DE";
}

record::Problem Customer::problem() const {
    if (email.empty()) return std::nullopt;
    const std::string_view text = email;
    const std::size_t at = text.find('@');
    if (at != std::string_view::npos && is_mailbox(text.substr(0, at)) && is_mail_domain(text.substr(at + 1)))
        return std::nullopt;
    return "email must be one address such as name@example.org, without spaces, and in ASCII before the @";
}

} // namespace bookstore::shop
