#include <algorithm>

#include <bookstore/platform/base/money.hpp>

#include "bookstorectl/shop_api.hpp"

namespace bookstore::ctl {
namespace {

/// `text` as a value of the kind of `model`. Throws UsageError.
boost::json::value setting_like(const boost::json::value& model, const std::string& key,
                                const std::string& text) {
    if (text.empty()) return nullptr;
    if (model.is_string()) return boost::json::string(text);
    if (model.is_bool() && (text == "yes" || text == "no")) return text == "yes";
    if (key == "picks" && !text.starts_with('[')) return setting_like(model, key, "[" + text + "]");
    if (model.is_array() && !text.starts_with('[')) {
        const bool has_words = key == "payments" || key == "countries";
        boost::json::array elements;
        for (std::size_t begin = 0, end = 0; begin < text.size(); begin = end + 1) {
            end = has_words ? std::min(text.find_first_of(", ", begin), text.size()) : text.size();
            if (end > begin) elements.emplace_back(text.substr(begin, end - begin));
        }
        return elements;
    }
    boost::system::error_code error;
    boost::json::value value = boost::json::parse(text, error);
    if (!error) return value;
    throw UsageError(key + "=" + printable(text) + ": allowed is " +
                     (model.is_bool()     ? "yes or no"
                      : model.is_number() ? "a whole number"
                                          : "JSON"));
}

/// Sets "NAME.MEMBER" in the only delivery with that name.
void set_in_delivery(boost::json::array& lines, const std::string& path, const std::string& text,
                     int decimals) {
    const std::size_t dot = path.rfind('.');
    const std::string name = path.substr(0, dot), member = path.substr(dot + 1);
    const auto is_named = [&](const boost::json::value& line) { return line.at("name").as_string() == name; };
    if (dot == std::string::npos || std::ranges::count_if(lines, is_named) != 1)
        throw UsageError(
            "deliveries." + printable(path) +
            ": allowed is deliveries.NAME.MEMBER for a delivery with one line, or deliveries=JSON");
    boost::json::value& value = std::ranges::find_if(lines, is_named)->as_object()[member];
    if (text.empty() || (member != "price" && member != "per_further_copy" && member != "free_from")) {
        value = setting_like(value.is_array() ? value : boost::json::value(""), member, text);
        return;
    }
    const auto price = base::parse_amount(text, decimals);
    if (!price)
        throw UsageError(member + "=" + printable(text) + ": allowed is an amount such as " +
                         amount(390, decimals));
    value = *price;
}

boost::json::object settings_patch(const std::vector<std::string>& arguments,
                                   const boost::json::object& current, int decimals) {
    constexpr std::string_view nested = "deliveries.";
    boost::json::object patch;
    boost::json::array deliveries = current.at("deliveries").as_array();
    for (const std::string& argument : arguments) {
        const std::size_t equals = argument.find('=');
        if (equals == std::string::npos)
            throw UsageError("'" + printable(argument) + "': allowed is KEY=VALUE");
        std::string key = argument.substr(0, equals);
        const std::string text = argument.substr(equals + 1);
        if (key.starts_with(nested)) {
            set_in_delivery(deliveries, key.substr(nested.size()), text, decimals);
            continue;
        }
        std::ranges::replace(key, '-', '_');
        if (!current.contains(key) || key == "version" || key == "services")
            throw UsageError("'" + printable(key) + "' is not a setting; `bookstorectl settings` lists them");
        boost::json::value value = setting_like(current.at(key), key, text);
        if (auto* lines = patch[key].if_array(); lines != nullptr && value.is_array())
            lines->insert(lines->end(), value.get_array().begin(), value.get_array().end());
        else
            patch[key] = std::move(value);
    }
    if (deliveries != current.at("deliveries").as_array() && !patch.emplace("deliveries", deliveries).second)
        throw UsageError("give either deliveries or deliveries.NAME.MEMBER");
    return patch;
}

/// Each line can be given back as an argument.
std::string settings_lines(const boost::json::value& settings) {
    std::string lines;
    for (const auto& [key, value] : settings.as_object())
        if (key != "version" && key != "services")
            lines.append(key)
                .append("=")
                .append(printable(value.is_string() ? std::string(value.get_string())
                                                    : boost::json::serialize(value)))
                .append("\n");
    return lines;
}

boost::asio::awaitable<int> run_settings(Context& context) {
    const std::vector<std::string>& arguments = context.options.arguments;
    http::Response response = co_await fetch(context.shop, "/v1/settings");
    if (!arguments.empty()) {
        const int decimals = co_await fetch_decimals(context.shop);
        auto current = with_json(response, [](const boost::json::value& all) { return all.as_object(); });
        current.emplace("codes", boost::json::array()); // the shop leaves an empty list out
        auto request = request_to(http::Verb::patch, "/v1/settings",
                                  boost::json::serialize(settings_patch(arguments, current, decimals)));
        request.headers.emplace_back("Idempotency-Key", context.random.uuid());
        const auto edits_list = [](const std::string& argument) {
            return argument.starts_with("deliveries.");
        };
        if (std::ranges::any_of(arguments, edits_list))
            request.headers.emplace_back("If-Match", response.header("ETag").value_or("*"));
        response = co_await context.shop.send(std::move(request), Repeat::always);
        require_success(response);
    }
    context.out << (context.json() ? response.body + "\n" : with_json(response, &settings_lines));
    co_return 0;
}

} // namespace

const Command settings_command{
    .name = "settings",
    .synopsis = "[KEY=VALUE...]",
    .summary = "Shows or changes the shop's settings.",
    .details =
        "A change holds on all hosts at once. After the first one, the same keys in the configuration\n"
        "file are ignored. A list is JSON, or its KEY is repeated. KEY= sets the default.\n"
        "Amounts in JSON are in the smallest unit; those of deliveries.NAME.MEMBER are in the currency.\n"
        "\n"
        "    bookstorectl settings paused=yes notice='Closed until 6 January'\n"
        "    bookstorectl settings deliveries.post.price=4.90 deliveries.post.countries=EU,CH\n"
        "\n"
        "Needs the admin credential when the shop has one.\n",
    .arguments_min = 0,
    .arguments_max = 200,
    .run = &run_settings,
};

} // namespace bookstore::ctl
