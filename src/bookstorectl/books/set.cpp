#include <utility>

#include <boost/algorithm/string/join.hpp>
#include <boost/algorithm/string/predicate.hpp>
#include <boost/algorithm/string/split.hpp>
#include <boost/algorithm/string/trim.hpp>
#include <boost/json/serialize.hpp>

#include <bookstore/platform/base/money.hpp>

#include "bookstorectl/books/books.hpp"
#include "bookstorectl/orders/orders.hpp"
#include "shop/files/later_fields.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;

template <typename F>
constexpr bool is_settable = !F::rules.read_only && F::name != "id";

/// "title, topic, price, ..."
std::string settable_names() {
    std::string names;
    record::for_each_field<Book>([&]<typename F>(F) {
        if (is_settable<F>) (names += ", ") += F::name == "cost" ? "price, cost" : F::name;
    });
    return names.substr(2);
}

boost::json::array split_names(const std::string& text) {
    std::vector<std::string> parts;
    boost::split(parts, text, [](char c) { return c == ';'; });
    boost::json::array names;
    for (std::string& part : parts) {
        boost::trim_if(part, [](char c) { return c == ' '; });
        if (!part.empty()) names.emplace_back(part);
    }
    return names;
}

/// The JSON of the field `F`. The shop checks texts. Throws UsageError.
template <typename F>
boost::json::value field_value(const std::string& text, int decimals) {
    using Type = F::Type;
    const std::string name(F::name);
    if constexpr (std::is_same_v<Type, bool>) {
        if (text != "yes" && text != "no" && text != "true" && text != "false")
            throw UsageError(name + " '" + text + "': allowed is yes or no");
        return text == "yes" || text == "true";
    } else if constexpr (F::name == "purchase_price") {
        if (text.empty()) return nullptr;
        return parse_book_price(name, text, decimals);
    } else if constexpr (record::Number<Type>) {
        return parse_integer(name, text, F::rules.min, F::rules.max);
    } else {
        if (text.empty() && !F::rules.optional) throw UsageError(name + "=: each book needs a " + name);
        if (text.empty()) return nullptr;
        if (record::is_list<Type>) return split_names(text);
        return boost::json::string(text);
    }
}

/// Adds "title=Tides" to a patch. Throws UsageError.
void add_assignment(boost::json::object& patch, const std::string& argument, int decimals) {
    const std::size_t equals = argument.find('=');
    if (equals == std::string::npos)
        throw UsageError("'" + argument + "': allowed is FIELD=VALUE; a value with blanks needs quotes");
    std::string name = argument.substr(0, equals);
    const std::string text = argument.substr(equals + 1);
    std::optional<boost::json::value> value;
    record::for_each_field<Book>([&]<typename F>(F) {
        if constexpr (is_settable<F>)
            if (F::name == name) value = field_value<F>(text, decimals);
    });
    if (name == "price") {
        value = parse_book_price(name, text, decimals);
        name = "cost";
    }
    if (!value)
        throw UsageError("'" + name + "' is no field that can be set; allowed are " + settable_names());
    if (!patch.emplace(name, std::move(*value)).second)
        throw UsageError("'" + argument + "': given twice; allowed is once");
}

/// Changes the book that the first argument names, and prints it.
awaitable<int> patch_book(Context& context, std::string patch, int decimals, bool shows_supply = false) {
    const ItemId item = co_await find_item(context.shop, context.options.arguments.front());
    auto request = request_to(http::Verb::patch, "/v1/books/" + decimal(item), std::move(patch));
    request.headers.emplace_back("Idempotency-Key", context.random.uuid());
    add_confirmation(context, request);
    try {
        const http::Response response = co_await context.shop.send(std::move(request), Repeat::always);
        print_book(context, response, decimals);
    } catch (const OutcomeUnknown& e) {
        throw OutcomeUnknown(std::string(e.what()) + "; it may have been done: see `bookstorectl lookup " +
                             decimal(item) + "`");
    }
    if (!shows_supply) co_return 0;
    try { // no answer about a book has these members
        const http::Response response =
            co_await fetch(context.shop, "/v1/books/" + decimal(item) + "/supply");
        const auto supply = parse<roles::Supply>(response);
        context.out << "supplier \"" << printable(supply.supplier) << "\", minimum " << supply.minimum << ", "
                    << supply.on_order << " on order"
                    << (supply.purchase_price ? ", purchase price " + amount(*supply.purchase_price, decimals)
                                              : "")
                    << "\n";
    } catch (const CommandFailed& e) {
        context.warn(std::string("the book is changed, but its supply cannot be shown: ") + e.what());
    }
    co_return 0;
}

awaitable<void> warn_of_tax_class(Context& context, std::string name) {
    const roles::json::Shop settings = co_await fetch_settings(context.shop);
    const auto known = settings.checkout.value_or(roles::json::CheckoutChoices()).tax_classes;
    if (!known.empty() &&
        std::ranges::none_of(known, [&](const std::string& one) { return boost::iequals(one, name); }))
        context.warn("the shop has no tax class '" + name + "', and uses its default rate; it has " +
                     boost::join(known, ", "));
}

awaitable<int> set_members(Context& context) {
    const int decimals = co_await fetch_decimals(context.shop);
    boost::json::object patch;
    for (const std::string& argument : std::span(context.options.arguments).subspan(1))
        add_assignment(patch, argument, decimals);
    if (context.options.has("revalue")) patch["revalue"] = true;
    if (const auto* name = patch.if_contains("tax_class"); name && name->is_string())
        co_await warn_of_tax_class(context, std::string(name->get_string()));
    const bool shows_supply = !context.json() && std::ranges::any_of(patch, [](const auto& member) {
        return shop::is_supply_field(member.key());
    });
    co_return co_await patch_book(context, boost::json::serialize(patch), decimals, shows_supply);
}

awaitable<int> unlist_book(Context& context) {
    const int decimals = co_await shown_decimals(context);
    co_return co_await patch_book(context, R"({"listed":false})", decimals);
}

constexpr CommandOption set_options[] = {
    {"revalue", "",
     "The copies in the shop get the purchase_price as their\nvalue, as they do with a first one."},
    confirm_option,
};

} // namespace

std::int64_t parse_book_price(const std::string& name, const std::string& text, int decimals) {
    const auto price = base::parse_amount(text, decimals);
    if (!price || *price < 0 || *price > shop::amount_max)
        throw UsageError(name + " '" + text + "': allowed is an amount such as " + amount(950, decimals) +
                         ", without currency and thousands separator");
    return *price;
}

const Command set_command{
    .name = "set",
    .synopsis = "ITEM FIELD=VALUE...",
    .summary = "Corrects a book.",
    .details =
        "ITEM is the book's number, ISBN or SKU. Fields are title, topic, price (12.50), cost (1250, in the\n"
        "smallest unit), stock, authors (separated by semicolons), isbn, sku, variant, condition, "
        "publisher,\n"
        "published (1988 or 1988-04-01), description, cover (a URL), tax_class, listed (yes or no),\n"
        "orderable (copies beyond the stock) and arrives (2027-04-15, or days such as 2-4). arrives=never\n"
        "takes the book out of all waiting orders, which cannot be undone.\n"
        "purchase_price (7.25) is what the next delivery costs for one copy, without tax.\n"
        "supplier, minimum and on_order are for `reorder`. With counter_only=yes only the staff finds and\n"
        "sells the item, and with untracked=yes it also has no stock.\n"
        "An empty value removes a detail. All fields change together, or none:\n"
        "\n"
        "    bookstorectl set 7 title='The Hobbit' authors='J. R. R. Tolkien' price=12.50 cover=\n"
        "\n"
        "Needs the admin credential when the shop has one.\n",
    .options = set_options,
    .arguments_min = 2,
    .arguments_max = 1 + record::field_count<Book>,
    .run = &set_members,
};

const Command unlist_command{
    .name = "unlist",
    .synopsis = "ITEM",
    .summary = "Takes a book off sale.",
    .details =
        "ITEM is the book's number, ISBN or SKU. The book is then in no list or search, and cannot be\n"
        "bought. It keeps its stock, and its orders stay. `search --unlisted` finds it, and\n"
        "`set ITEM listed=yes` lists it again. Needs the admin credential when the shop has one.\n",
    .arguments_min = 1,
    .run = &unlist_book,
};

} // namespace bookstore::ctl
