#pragma once
/// \file
/// The JSON documents of docs/openapi.json.
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <bookstore/platform/base/text.hpp>
#include <bookstore/platform/record/json.hpp>
#include <bookstore/shop/commands.hpp>

namespace bookstore::roles::json {

using base::hex;
using record::field;
using record::list;

/// /search and /lookup.
struct Books {
    std::vector<shop::OriginalBook> books;
    static constexpr auto fields() { return list(field("books", &Books::books)); }
};

/// /v1/books?ids= and ?isbn=.
struct FoundBooks {
    std::vector<shop::Book> books;
    static constexpr auto fields() { return list(field("books", &FoundBooks::books)); }
};

struct BookPage {
    std::vector<shop::Book> books;
    std::optional<std::uint64_t> next;
    static constexpr auto fields() {
        return list(field("books", &BookPage::books), field("next", &BookPage::next));
    }
};

/// A page that is not sorted by id.
struct SortedPage {
    std::vector<shop::Book> books;
    std::optional<std::string> next;
    std::string corrected = {};               ///< the words that were searched instead of the given ones
    std::vector<std::string> words_used = {}; ///< empty unless other words were dropped
    static constexpr auto fields() {
        return list(field("books", &SortedPage::books), field("next", &SortedPage::next),
                    field("corrected", &SortedPage::corrected, {.optional = true}),
                    field("words_used", &SortedPage::words_used, {.optional = true}));
    }
};

struct TopicPage {
    std::vector<std::string> topics;
    std::optional<std::string> next = {};
    static constexpr auto fields() {
        return list(field("topics", &TopicPage::topics), field("next", &TopicPage::next));
    }
};

/// A part of the listed books, for sitemaps.
struct ListedIds {
    std::vector<shop::ItemId> ids;
    std::uint64_t count = 0; ///< of all listed books
    static constexpr auto fields() {
        return list(field("ids", &ListedIds::ids), field("count", &ListedIds::count));
    }
};

struct PageTitle {
    std::string name, title;
    static constexpr auto fields() {
        return list(field("name", &PageTitle::name), field("title", &PageTitle::title));
    }
};

/// GET /v1/pages.
struct PageTitles {
    std::vector<PageTitle> pages;
    static constexpr auto fields() { return list(field("pages", &PageTitles::pages)); }
};

struct OrderPage {
    std::vector<shop::OrderView> orders;
    std::optional<shop::OrderNumber> next = {};
    static constexpr auto fields() {
        return list(field("orders", &OrderPage::orders), field("next", &OrderPage::next));
    }
};

/// The public part of the settings.
struct CheckoutChoices {
    std::vector<std::string> payments;
    std::vector<shop::Delivery> deliveries;
    std::int64_t copies_max = 0;
    bool test_mode = false; ///< payments with Stripe move no money
    std::vector<std::string> seller = {}, bank_details = {}, pickup = {};
    std::string tax_number = {}, terms_url = {}, privacy_url = {}, url = {};
    std::vector<std::string> tax_classes = {};    ///< the first one is the default
    std::string prices = {};                      ///< "without-tax", or empty
    bool tax_by_address = false;                  ///< a quote needs `state` and `postal_code`
    std::vector<shop::Region> regions = {};       ///< of the countries whose addresses need one
    std::vector<std::string> staff_payments = {}; ///< the methods that the staff may book
    bool discounts = false;                       ///< the settings have discount codes
    static constexpr auto fields() {
        using C = CheckoutChoices;
        constexpr record::Rules optional{.optional = true};
        return list(
            field("payments", &C::payments), field("deliveries", &C::deliveries),
            field("copies_max", &C::copies_max, optional), field("test_mode", &C::test_mode, optional),
            field("seller", &C::seller, optional), field("bank_details", &C::bank_details, optional),
            field("pickup", &C::pickup, optional), field("tax_number", &C::tax_number, optional),
            field("terms_url", &C::terms_url, optional), field("privacy_url", &C::privacy_url, optional),
            field("url", &C::url, optional), field("tax_classes", &C::tax_classes, optional),
            field("prices", &C::prices, optional), field("tax_by_address", &C::tax_by_address, optional),
            field("regions", &C::regions, optional), field("staff_payments", &C::staff_payments, optional),
            field("discounts", &C::discounts, optional));
    }
};

/// GET /v1/shop.
struct Shop {
    std::string name, currency;
    std::int64_t decimals = 0;
    std::string locale;
    std::vector<std::string> cover_origins = {};
    std::optional<CheckoutChoices> checkout = {};
    std::string time_zone = {}; ///< empty: UTC
    std::string email = {}, phone = {}, notice = {};
    bool paused = false;
    static constexpr auto fields() {
        return list(field("name", &Shop::name), field("currency", &Shop::currency),
                    field("decimals", &Shop::decimals), field("locale", &Shop::locale),
                    field("cover_origins", &Shop::cover_origins, {.optional = true}),
                    field("checkout", &Shop::checkout, {.optional = true}),
                    field("time_zone", &Shop::time_zone, {.optional = true}),
                    field("email", &Shop::email, {.optional = true}),
                    field("phone", &Shop::phone, {.optional = true}),
                    field("notice", &Shop::notice, {.optional = true}),
                    field("paused", &Shop::paused, {.optional = true}));
    }
};

/// PATCH /v1/books/{id}/supply.
struct SupplyEdit : shop::BookEdit {
    static constexpr auto fields() {
        static_assert(record::FieldOf<Book, 21>::name == "minimum" &&
                      record::FieldOf<BookEdit, 28>::name == "revalue");
        return record::slice<21, 3>(Book::fields()) + record::slice<27, 2>(BookEdit::fields());
    }
};

/// The body of /update.
struct ForwardedUpdate : shop::Update {
    std::int64_t order = 1; ///< 1 from outside the group, 0 forwarded already
    static constexpr auto fields() {
        return Update::fields() +
               list(field("order", &ForwardedUpdate::order, {.min = 0, .max = 1, .optional = true}));
    }
};

/// POST /v1/members and /v1/leadership.
struct NewMember {
    std::int64_t slot = 0;
    static constexpr auto fields() { return list(field("slot", &NewMember::slot)); }
};

/// A topic in a query, normalised as a book's topic is. Nothing when it is blank, too long or not UTF-8.
std::optional<std::string> parse_topic(std::string_view text);

/// A positive decimal integer that fits in 63 bits, nothing else.
std::optional<std::uint64_t> parse_positive(std::string_view text);

} // namespace bookstore::roles::json
