#pragma once

/// \file
/// The settings, the staff and the pages that the owner keeps in the back office
/// (docs/design/checkout.md).

#include <bookstore/platform/record/json.hpp>
#include <bookstore/shop/discounts.hpp>

namespace bookstore::shop {

using record::Boxed;
using record::BoxedText;
using record::Word;

namespace payment_method {
inline constexpr std::array words{Word("later", 8), Word("stripe", 8)};
inline constexpr std::string_view later = word(words, "later");
inline constexpr std::string_view stripe = word(words, "stripe");
} // namespace payment_method

/// Where money arrives and leaves.
namespace money_method {
inline constexpr std::array words{Word("stripe", 10), Word("bank", 10),    Word("cash", 10),
                                  Word("card", 10),   Word("voucher", 13), Word("gift_card", 14)};
inline constexpr std::string_view stripe = word(words, "stripe");
inline constexpr std::string_view bank = word(words, "bank");
inline constexpr std::string_view cash = word(words, "cash");
inline constexpr std::string_view card = word(words, "card");       ///< the shop's own terminal
inline constexpr std::string_view voucher = word(words, "voucher"); ///< somebody else's, such as a book token
inline constexpr std::string_view gift_card = word(words, "gift_card"); ///< the shop's own
inline constexpr record::Rules rules{.optional = true, .level_of = record::level_in<words>};
} // namespace money_method

/// The part of the settings that an order keeps when they change.
struct Seller {
    static constexpr record::Rules text{.max = 500}, text_lines{.max = 20};

    std::string name = {};                ///< of the shop
    std::vector<std::string> seller = {}; ///< the legal name and the address, in lines
    std::string email = {}, phone = {}, tax_number = {};
    static constexpr auto fields() {
        return list(field("name", &Seller::name, {.min = 1, .max = 200}),
                    field("seller", &Seller::seller, text_lines),
                    field("email", &Seller::email, {.max = 254}), field("phone", &Seller::phone, {.max = 50}),
                    field("tax_number", &Seller::tax_number, text));
    }
    bool operator==(const Seller&) const = default;
};

/// Codes of ISO 3166, "EU" and "*". Among lines with one name, a code wins over "EU", and "EU" over "*".
using Countries = std::vector<std::string>;
inline constexpr record::Rules countries_rules{.max = 300};

/// A name may have several lines, for different countries.
struct Delivery {
    std::string name;
    std::int64_t price = 0;
    Countries countries = {}; ///< empty: it needs no address
    std::string label = {};   ///< for customers
    std::int64_t per_further_copy = 0;
    std::int64_t free_from = 0;    ///< the price of the books; 0: never
    std::string days = {};         ///< "2–4"
    std::string tracking_url = {}; ///< has "{tracking}"
    static constexpr auto fields() {
        using D = Delivery;
        constexpr record::Rules amount{.min = 0, .max = Tariff::price_max, .optional = true};
        return list(field("name", &D::name, {.min = 1, .max = 50}),
                    field("price", &D::price, {.min = 0, .max = Tariff::price_max}),
                    field("countries", &D::countries, countries_rules),
                    field("label", &D::label, {.max = 100, .optional = true}),
                    field("per_further_copy", &D::per_further_copy, amount),
                    field("free_from", &D::free_from, amount),
                    field("days", &D::days, {.max = 50, .optional = true}),
                    field("tracking_url", &D::tracking_url, {.max = 500, .optional = true}));
    }
    bool operator==(const Delivery&) const = default;
};

struct Tax {
    std::string tax_class;
    std::string rate; ///< in percent: "7", "5.5"
    /// Also regions such as "US-MA". Empty: for all others, and without an address.
    Countries countries = {};
    std::vector<std::string> postal_codes = {}; ///< within those countries; may end in *
    std::optional<bool> shipping = {};          ///< false: the shipping is not taxed
    std::string note = {};                      ///< for invoices
    static constexpr auto fields() {
        return list(field("class", &Tax::tax_class, {.min = 1, .max = 50}),
                    field("rate", &Tax::rate, {.min = 1, .max = 20}),
                    field("countries", &Tax::countries, countries_rules),
                    field("postal_codes", &Tax::postal_codes, {.max = 1'000, .since = 11, .optional = true}),
                    field("shipping", &Tax::shipping, optional_since(11)),
                    field("note", &Tax::note, {.max = 200, .since = 11, .optional = true}));
    }
    bool operator==(const Tax&) const = default;
};

/// Leads from an address of a former shop to one of this shop, or of another site.
struct Redirect {
    std::string from; ///< a path, which may end in * and may have a query
    std::string to;   ///< a URL, or a path below the shop's address
    static constexpr auto fields() {
        constexpr record::Rules address{.min = 1, .max = 500};
        return list(field("from", &Redirect::from, address), field("to", &Redirect::to, address));
    }
    bool operator==(const Redirect&) const = default;
};

struct Settings : Seller {
    static constexpr std::size_t json_bytes_max = 48u << 10;
    static constexpr std::int64_t featured_max = 24; ///< picks, and new arrivals

    EntryNumber version{}; ///< of the entry that saved them; 0: they come from the configuration file
    std::string locale = "en-US", time_zone = "UTC";
    std::vector<std::string> bank_details = {}, pickup = {}; ///< lines
    std::string terms_url = {}, privacy_url = {};
    std::vector<std::string> payments = {}; ///< empty: the shop has no checkout
    bool paused = false;
    std::string notice = {};
    std::vector<Delivery> deliveries = {};
    std::vector<Tax> taxes = {};         ///< the first class is the default
    std::string invoices = "on-request"; ///< or "always"
    std::int64_t unpaid_days = 14;
    // Limits for strangers; 0: none.
    std::int64_t copies_max = 100; ///< in one checkout
    std::int64_t open_per_client_max = 20, open_max = 10'000;
    std::int64_t unpaid_per_client_max = 20, unpaid_max = 1'000;
    std::int64_t mails_per_address_max = 20; ///< checkouts with one e-mail address in a day
    // The shop's pages.
    std::string logo = {};                ///< the URL of an uploaded image
    std::string colour = {};              ///< "#rrggbb"
    std::string welcome = {};             ///< Markdown
    std::vector<std::int64_t> picks = {}; ///< ids of books
    std::int64_t new_arrivals = 0;        ///< how many of the newest books the home page shows
    // These stay empty while they have their default, which earlier releases then can read.
    std::string prices = {};                             ///< or "without-tax"
    Boxed<std::vector<std::string>> staff_payments = {}; ///< nothing: staff_methods
    std::vector<std::string> hours = {};                 ///< lines
    std::vector<std::string> cover_origins = {};         ///< in addition to those of the configuration file
    std::vector<Redirect> redirects = {};
    std::optional<bool> withdrawal = {};  ///< false: pages and mails offer none
    std::vector<DiscountCode> codes = {}; ///< discount codes; never shown to the public

    static constexpr std::array staff_methods{money_method::bank, money_method::cash, money_method::card};

    static constexpr auto fields() {
        using S = Settings;
        constexpr record::Rules limit{.min = 0, .max = 1'000'000};
        return list(field("version", &S::version, {.read_only = true})) + Seller::fields() +
               list(field("locale", &S::locale, {.min = 1, .max = 35}),
                    field("time_zone", &S::time_zone, {.min = 1, .max = 100}),
                    field("bank_details", &S::bank_details, text_lines),
                    field("pickup", &S::pickup, text_lines), field("terms_url", &S::terms_url, text),
                    field("privacy_url", &S::privacy_url, text), field("payments", &S::payments, {.max = 10}),
                    field("paused", &S::paused), field("notice", &S::notice, {.max = 1'000, .lines = true}),
                    field("deliveries", &S::deliveries, {.max = 100}),
                    field("taxes", &S::taxes, {.max = 100}), field("invoices", &S::invoices, {.max = 20}),
                    field("unpaid_days", &S::unpaid_days, {.min = 1, .max = 365}),
                    field("copies_max", &S::copies_max, limit),
                    field("open_per_client_max", &S::open_per_client_max, limit),
                    field("open_max", &S::open_max, limit),
                    field("unpaid_per_client_max", &S::unpaid_per_client_max, limit),
                    field("unpaid_max", &S::unpaid_max, limit),
                    field("mails_per_address_max", &S::mails_per_address_max, limit),
                    field("logo", &S::logo, {.max = text.max, .since = 10}),
                    field("colour", &S::colour, {.max = text.max, .since = 10}),
                    field("welcome", &S::welcome, {.max = 4'000, .since = 10, .lines = true}),
                    field("picks", &S::picks, {.max = featured_max, .since = 10}),
                    field("new_arrivals", &S::new_arrivals, {.min = 0, .max = featured_max, .since = 10}),
                    field("prices", &S::prices, {.max = 20, .since = 11, .optional = true}),
                    field("staff_payments", &S::staff_payments, {.max = 10, .since = 11, .optional = true}),
                    field("hours", &S::hours, {.max = text_lines.max, .since = 11, .optional = true}),
                    field("cover_origins", &S::cover_origins, {.max = 20, .since = 11, .optional = true}),
                    field("redirects", &S::redirects, {.max = 500, .since = 11, .optional = true}),
                    field("withdrawal", &S::withdrawal, optional_since(12)),
                    field("codes", &S::codes, {.max = 200, .since = 14, .optional = true}));
    }
    bool operator==(const Settings&) const = default;

    bool is_saved() const { return version != EntryNumber{}; }
    bool has_checkout() const { return !payments.empty(); }
    bool always_invoices() const { return invoices == "always"; }
    bool adds_tax() const { return prices == "without-tax"; }
    bool offers_withdrawal() const { return withdrawal.value_or(true); }
    bool lets_staff_take(std::string_view method) const {
        return staff_payments ? std::ranges::count(*staff_payments, method) > 0
                              : method != money_method::voucher;
    }
    /// Whether invoices would lack the seller's address, or a tax number. Shops with tax on top need none.
    bool lacks_seller() const { return seller.empty() || (tax_number.empty() && !adds_tax()); }
    /// Whether the delivery needs an address, whose country then decides the tax.
    bool is_shipped(std::string_view delivery) const {
        const auto line = std::ranges::find(deliveries, delivery, &Delivery::name);
        return line != deliveries.end() && !line->countries.empty();
    }
    bool offers(std::string_view payment) const { return std::ranges::count(payments, payment) > 0; }
    /// The line of the delivery that serves `country`, or null. Pickups ignore the country.
    const Delivery* find_delivery(std::string_view delivery, std::string_view country) const;
    /// Finds a discount code, ignoring case. Null if it is unknown, or starts after `day` (days since 1970).
    const DiscountCode* find_code(std::string_view code, std::int64_t day = INT64_MAX) const;
};

/// The part of an address that decides shipping and tax.
struct Destination {
    std::string country = {}; ///< capital letters, or empty
    std::string state = {}, postal_code = {};
};

/// `to` counts only for a delivery that has countries. Without a `delivery` there is no shipping.
record::Parsed<Tariff> tariff_for(const Settings& settings, const std::string& delivery, Destination to);
/// For a sale without an address; nothing unless each class has a rate for it. State machines may call it.
std::optional<Tariff> tariff_at_counter(const Settings& settings);
/// Whether a tax class has no line for this place.
bool lacks_tax_rate(const Settings& settings, const Destination& to);

struct Region {
    std::string code, name; ///< "US-MA", "Massachusetts"
    static constexpr auto fields() {
        return list(field("code", &Region::code), field("name", &Region::name));
    }
};
/// Whether a line of `taxes` names a region of `country`, or with an empty one, of any.
bool has_regional_tax(const Settings& settings, std::string_view country = "");
/// Those of the United States and of Canada.
const std::vector<Region>& known_regions();

/// The deliveries with the codes that each line serves in place of "EU" and "*".
std::vector<Delivery> expanded_deliveries(const Settings& settings);

/// Whether a content security policy can name `origin`, which is in lower case.
bool is_cover_origin(std::string_view origin);

struct FieldError {
    std::string path;   ///< "deliveries.0.price"; empty: the whole body
    std::string code;   ///< for pages, which have a sentence for each
    std::string detail; ///< in English
    std::optional<std::int64_t> min = {}, max = {};
    std::string value = {}; ///< the country or the word that is at fault
    static constexpr auto fields() {
        using E = FieldError;
        constexpr record::Rules optional{.optional = true};
        return list(field("field", &E::path), field("code", &E::code), field("detail", &E::detail),
                    field("min", &E::min, optional), field("max", &E::max, optional),
                    field("value", &E::value, optional));
    }
};

/// Applies a JSON merge patch, and returns at most one error for each field. With errors, `settings` are not
/// to be used. Asks the system for countries and time zones, so state machines must not call it.
std::vector<FieldError> patch_settings(Settings& settings, std::string_view patch, bool has_stripe);

/// Checks whole settings in the same way, and brings countries and rates into their standard form. It looks
/// for a missing tax rate also after other errors, so that the caller may tolerate those.
std::vector<FieldError> check_settings(Settings& settings);

// ---- Staff ----

namespace staff_role {
inline constexpr std::array words{Word("staff", 10), Word("owner", 10)};
inline constexpr std::string_view staff = word(words, "staff");
inline constexpr std::string_view owner = word(words, "owner");
} // namespace staff_role

/// The hash of a code or a token, as text.
struct StaffSecret {
    static constexpr record::Rules hash_rules{.max = 64};

    std::string hash;
    base::WallTime at{};      ///< of the invitation or the sign-in
    std::string sponsor = {}; ///< another owner who may know the secret; it ends with that owner's rights
    static constexpr auto fields() {
        return list(field("hash", &StaffSecret::hash, hash_rules), field("at", &StaffSecret::at),
                    field("sponsor", &StaffSecret::sponsor, hidden_since(12)));
    }
    bool operator==(const StaffSecret&) const = default;
};

struct Employee {
    static constexpr std::size_t count_max = 50;
    static constexpr std::size_t codes_max = 5, tokens_max = 10; ///< a further one replaces the oldest
    static constexpr std::int64_t code_seconds = 86'400;
    static constexpr std::size_t mails_per_hour_max = 3;
    static constexpr record::Rules name_rules{.max = 64};

    std::string name, role;
    std::vector<StaffSecret> codes = {}, tokens = {}; ///< the oldest first; codes may have expired
    std::string email = {};                           ///< a hash, because the journal cannot be erased
    /// The codes of the last mails, apart from `codes` so that strangers cannot displace an invitation. A
    /// used one has no hash.
    std::vector<StaffSecret> mailed = {};
    std::string email_sponsor = {}; ///< see StaffSecret::sponsor
    static constexpr auto fields() {
        constexpr record::Rules hidden{.optional = true, .hidden = true};
        return list(field("name", &Employee::name, name_rules), field("role", &Employee::role),
                    field("codes", &Employee::codes, hidden), field("tokens", &Employee::tokens, hidden),
                    field("email", &Employee::email, hidden_since(11)),
                    field("mailed", &Employee::mailed, hidden_since(11)),
                    field("email_sponsor", &Employee::email_sponsor, hidden_since(12)));
    }
    bool operator==(const Employee&) const = default;
    bool may_get_mail(base::WallTime now) const;
};

using Staff = std::vector<Employee>; ///< by name

/// These return null when nobody has the hash, or the code has expired.
const Employee* find_by_token(const Staff& staff, std::string_view hash);
const Employee* find_by_email(const Staff& staff, std::string_view hash);
const Employee* find_by_code(const Staff& staff, std::string_view hash, base::WallTime now);

/// The details of an entry about an employee.
struct StaffEntry {
    std::string name, role;
    Staff all = {}; ///< afterwards
    static constexpr auto fields() {
        return list(field("name", &StaffEntry::name, {.optional = true}),
                    field("role", &StaffEntry::role, {.optional = true}),
                    field("all", &StaffEntry::all, {.optional = true, .hidden = true}));
    }
    bool operator==(const StaffEntry&) const = default;
};

// ---- The owner's pages ----

struct OwnerPage {
    static constexpr std::size_t count_max = 32, name_bytes_max = 40;
    static constexpr record::Rules markdown_rules{.max = 50'000, .lines = true};
    /// Of a request, which may escape every character beyond ASCII.
    static constexpr std::size_t json_bytes_max = 3 * markdown_rules.max + 1'000;

    std::string name, title, markdown;
    EntryNumber version{}; ///< of the entry that saved it
    static constexpr auto fields() {
        using P = OwnerPage;
        return list(field("name", &P::name, {.read_only = true}),
                    field("title", &P::title, {.min = 1, .max = 100}),
                    field("markdown", &P::markdown, markdown_rules),
                    field("version", &P::version, {.read_only = true}));
    }
    bool operator==(const OwnerPage&) const = default;
};

/// Small ASCII letters, digits and hyphens.
bool is_page_name(std::string_view name);

/// The details of an entry about a page: the page as it was saved or removed.
struct PageEntry : OwnerPage {
    std::vector<std::string> names = {}; ///< of all pages afterwards, sorted
    static constexpr auto fields() {
        return OwnerPage::fields() +
               list(field("names", &PageEntry::names, {.optional = true, .hidden = true}));
    }
    bool operator==(const PageEntry&) const = default;
};

} // namespace bookstore::shop
