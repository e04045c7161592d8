#include "bookstorectl/imports/book_file.hpp"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

#include <boost/algorithm/string/case_conv.hpp>
#include <boost/algorithm/string/split.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <bookstore/platform/base/money.hpp>
#include <bookstore/platform/base/text.hpp>

#include "bookstorectl/shop_api.hpp"

namespace bookstore::ctl {

std::map<std::string, std::string> parse_pairs(const Options& options, const std::string& name) {
    std::map<std::string, std::string> pairs;
    const auto given = options.setting(name);
    if (!given) return pairs;
    std::vector<std::string> parts;
    boost::split(parts, *given, [](char c) { return c == ','; });
    for (std::size_t i = parts.size(); name == "columns" && i-- > 1;) // a name may contain a comma
        if (parts[i].find('=') == std::string::npos) {
            parts[i - 1] += ',' + parts[i];
            parts.erase(parts.begin() + static_cast<std::ptrdiff_t>(i));
        }
    for (const std::string& part : parts) {
        const std::size_t equals = part.find('=');
        if (equals == std::string::npos ||
            !pairs.emplace(part.substr(0, equals), part.substr(equals + 1)).second)
            throw UsageError("--" + name + "=" + *given +
                             ": allowed is FIELD=TEXT[,FIELD=TEXT]..., each field once");
    }
    return pairs;
}

bool skips_unknown(const Options& options) {
    return parse_pairs(options, "rows")["unknown"] == "skip";
}

shop::CatalogFileOptions file_options(const Options& options) {
    shop::CatalogFileOptions wanted;
    wanted.encoding = options.setting("encoding").value_or("");
    wanted.rounds_prices = options.has("round-prices");
    wanted.columns = parse_pairs(options, "columns");
    wanted.defaults = parse_pairs(options, "defaults");
    wanted.rows = parse_pairs(options, "rows");
    if (skips_unknown(options)) wanted.rows.erase("unknown");
    for (const auto& [line, book] : parse_pairs(options, "match"))
        if (book == "skip") wanted.rows[line] = book; // before the reader adds it to another row
    const char* all = options.has("update-stock") ? "price,stock" : options.has("update") ? "price" : "";
    boost::split(wanted.updates, options.setting("fields").value_or(all), [](char c) { return c == ','; });
    if (options.has("first-id"))
        wanted.first_id = static_cast<std::uint64_t>(options.number("first-id", 0, 1, INT64_MAX / 2));
    return wanted;
}

void require_answered_lines(const Options& options, const shop::CatalogFile& rows) {
    auto answers = parse_pairs(options, "rows");
    answers.erase("all");
    if (skips_unknown(options)) answers.erase("unknown");
    for (const shop::RowRemark& remark : rows.remarks())
        answers.erase(std::to_string(remark.line));
    for (const auto& answer : answers) {
        const std::string& key = answer.first;
        const auto is_named = [&](std::string name) {
            std::ranges::replace_if(name, [](char c) { return c == ',' || c == '='; }, ' ');
            return base::fold(name, base::Umlauts::spelled_out) ==
                   base::fold(key, base::Umlauts::spelled_out);
        };
        const bool is_line = key.find_first_not_of("0123456789") == std::string::npos;
        if (is_line && rows.remarks().size() < shop::RowRemark::count_max / 2)
            throw UsageError("--rows: no book begins in line " + key);
        if (!is_line && std::ranges::none_of(rows.columns(), is_named, &shop::FileColumn::name))
            throw UsageError("--rows: no column is named " + key);
    }
}

shop::CatalogFile open_rows(shop::ByteSource source, shop::CatalogFileOptions options) {
    try {
        return {std::move(source), std::move(options)};
    } catch (const std::invalid_argument& e) {
        throw UsageError(e.what());
    }
}

shop::ByteSource open_input(const std::string& name, std::uint64_t pipe_mb_max) {
    shop::ByteSource source = shop::open_file(name == "-" ? "/dev/stdin" : name);
    if (std::error_code unknown; name != "-" && std::filesystem::is_regular_file(name, unknown))
        return source;
    return [source = std::move(source), pipe_mb_max, total = std::uint64_t{0}](char* buffer,
                                                                               std::size_t size) mutable {
        const std::size_t bytes = source(buffer, size);
        total += bytes;
        if (total > pipe_mb_max << 20)
            throw shop::CatalogFileError("a pipe may have at most " + std::to_string(pipe_mb_max) +
                                         " MiB; save it as a file, and name that");
        return bytes;
    };
}

boost::asio::awaitable<void> check_interruption(Context& context) {
    const auto executor = co_await boost::asio::this_coro::executor;
    // The loop reads the signal in one round, and calls its handler in the next.
    for (int round = 0; round < 3; ++round)
        co_await boost::asio::post(executor, boost::asio::use_awaitable);
    if (context.interruption.happened()) throw CommandFailed("interrupted");
}

boost::asio::awaitable<std::string> find_currency(Context& context, shop::CatalogFileOptions& into) {
    if (const auto given = context.options.setting("currency")) {
        into.currency = boost::to_upper_copy(*given, std::locale::classic());
        if (!context.options.has("dry-run") || !base::is_currency(into.currency))
            throw UsageError("--currency=" + into.currency +
                             ": allowed is a code of ISO 4217, e.g. JPY, with --dry-run");
        into.decimals = base::decimals_of(into.currency);
        co_return std::string();
    }
    try {
        into.decimals = co_await fetch_decimals(context.shop);
        auto request = request_to(http::Verb::get, "/v1/shop");
        const http::Response response = co_await context.shop.send(std::move(request), Repeat::always);
        if (response.status == 200) {
            const auto settings = parse<roles::json::Shop>(response);
            into.currency = settings.currency;
            into.locale = settings.locale;
        }
    } catch (const CommandFailed& e) {
        co_return std::string(e.what());
    }
    co_return std::string();
}

} // namespace bookstore::ctl
