#include <bookstore/services/papers/renderer.hpp>

#include <algorithm>
#include <memory>
#include <ranges>

#include <boost/algorithm/string/replace.hpp>
#include <boost/json/parse.hpp>
#include <unicode/datefmt.h>
#include <unicode/numberformatter.h>
#include <unicode/plurrule.h>
#include <unicode/timezone.h>

#include <bookstore/platform/base/money.hpp>
#include <bookstore/platform/base/text.hpp>
#include <bookstore/platform/base/time_zone.hpp>
#include <bookstore/platform/http/static_files.hpp>
#include <bookstore/platform/record/json_reader.hpp>
#include <bookstore/services/outside/notifications.hpp>
#include <bookstore/shop/discounts.hpp>

#include "services/papers/mustache.hpp"

namespace bookstore::papers {

extern const std::span<const http::StaticFile> template_files, language_files; ///< see CMakeLists.txt

namespace {

icu::Locale locale_of(const std::string& tag) {
    UErrorCode error = U_ZERO_ERROR;
    const icu::Locale locale = icu::Locale::forLanguageTag(tag, error);
    return U_FAILURE(error) ? icu::Locale::getEnglish() : locale;
}

std::string utf8(const icu::UnicodeString& text) {
    std::string out;
    return text.toUTF8String(out);
}

/// The keys of the pages' texts end with their parameters, as in "order(number)".
void add_texts(Texts& texts, const std::string& prefix, const boost::json::object& section) {
    for (const auto& member : section) {
        const std::string path = prefix + std::string(member.key().substr(0, member.key().find('(')));
        if (const auto* inner = member.value().if_object()) add_texts(texts, path + ".", *inner);
        if (const auto* text = member.value().if_string()) texts.emplace(path, std::string_view(*text));
    }
}

/// Replaces each tag that begins with `opening`. The replacements are not searched for tags.
std::string replace_tags(std::string_view text, std::string_view opening,
                         const std::function<std::string(const std::string& name)>& replacement) {
    std::string out;
    for (auto begin = text.find(opening); begin != std::string_view::npos; begin = text.find(opening)) {
        const std::size_t name = begin + opening.size(), end = text.find("}}", name);
        if (end == std::string_view::npos) break;
        out.append(text.substr(0, begin)).append(replacement(std::string(text.substr(name, end - name))));
        text.remove_prefix(end + 2);
    }
    return out.append(text);
}

/// Includes the partials.
std::string source_of(const std::string& name) {
    const auto file = std::ranges::find(template_files, name, &http::StaticFile::name);
    if (file == template_files.end()) throw std::logic_error("there is no template " + name);
    return replace_tags(file->bytes.substr(0, file->bytes.find_last_not_of('\n') + 1), "{{> ", source_of);
}

/// Stands for an empty line of a plain template. No value has control characters.
const std::string paragraph_mark = "\x1e";

const Template& template_named(std::string_view name) {
    thread_local std::map<std::string, Template, std::less<>> parsed;
    if (const auto known = parsed.find(name); known != parsed.end()) return known->second;
    std::string source = source_of(std::string(name));
    if (name.ends_with(".txt")) boost::replace_all(source, "\n\n", "\n" + paragraph_mark + "\n");
    return parsed.emplace(name, Template(source)).first->second;
}

/// Drops the lines and paragraphs that have come out empty.
std::string tidy_paragraphs(const std::string& text) {
    std::string out;
    bool begins_paragraph = false;
    for (const auto part : std::views::split(text, '\n')) {
        const std::string_view line(part.begin(), part.end());
        if (line == paragraph_mark)
            begins_paragraph = !out.empty();
        else if (line.find_first_not_of(' ') != std::string::npos)
            out.append(std::exchange(begins_paragraph, false) ? "\n" : "").append(line).append("\n");
    }
    return out;
}

/// Makes the texts and the formats of one locale, and keeps ICU's formatters, which are costly to make.
class Formats {
public:
    explicit Formats(const std::string& tag) : locale_(locale_of(tag)) {
        for (const char* name : {locale_.getLanguage(), "en"}) {
            UErrorCode error = U_ZERO_ERROR;
            if (const auto found = languages().find(name); found != languages().end())
                languages_.emplace_back(&found->second, icu::PluralRules::forLocale(name, error));
        }
    }

    /// Adds two kinds of names to Mustache's: "t.PATH" and "NAME|FORMAT".
    std::string value(std::string_view name, const Scopes& scopes, const std::string& time_zone) {
        if (name.starts_with("t."))
            return replace_tags(text(name.substr(2), scopes), "{{",
                                [&](const std::string& inner) { return value(inner, scopes, time_zone); });
        const std::size_t bar = name.find('|');
        std::string raw = scopes.text(name.substr(0, bar));
        if (bar == std::string_view::npos) return raw;
        const std::string format(name.substr(bar + 1));
        if (format == "date" && raw.size() == 10)
            return date(raw + "T00:00:00.000Z", icu::DateFormat::kNone, "UTC"); // a day
        // A shorter date is a month, such as "2026-03", or a year.
        if (format == "date" && raw.size() < 10) return raw.size() == 7 ? month(raw) : raw;
        if (format == "date") return date(raw, icu::DateFormat::kNone, time_zone);
        if (format == "time") return date(raw, icu::DateFormat::kShort, time_zone);
        if (format == "percent" && raw == shop::exempt_rate) return text("papers.exempt_rate", scopes);
        const bool is_money = format == "money" || format == "-money";
        const Numbers& formatter = numbers(format, is_money ? scopes.text("currency") : "");
        UErrorCode error = U_ZERO_ERROR;
        return utf8(formatter.formatDecimal(raw.empty() ? "0" : raw.c_str(), error).toTempString(error));
    }

private:
    using Numbers = icu::number::LocalizedNumberFormatter;

    const std::string& text(std::string_view path, const Scopes& scopes) const {
        for (const auto& [texts, rules] : languages_) {
            if (const auto found = texts->find(path); found != texts->end()) return found->second;
            const std::uint64_t count = base::parse_unsigned(scopes.text("count")).value_or(0);
            const std::string category = rules ? utf8(rules->select(static_cast<double>(count))) : "other";
            for (const std::string& form :
                 {".=" + std::to_string(count), "." + category, std::string(".other")})
                if (const auto found = texts->find(std::string(path) + form); found != texts->end())
                    return found->second;
        }
        throw std::logic_error("there is no text " + std::string(path));
    }

    /// Amounts are in the smallest unit of ISO 4217. ICU has other numbers of decimals for some currencies.
    const Numbers& numbers(const std::string& format, const std::string& currency) {
        if (const auto known = numbers_.find(format + currency); known != numbers_.end())
            return known->second;
        Numbers made = icu::number::NumberFormatter::withLocale(locale_);
        UErrorCode error = U_ZERO_ERROR;
        if (format == "money" || format == "-money")
            made = made.unit(icu::CurrencyUnit(icu::StringPiece(currency), error))
                       .scale(icu::number::Scale::byDoubleAndPowerOfTen(format == "money" ? 1 : -1,
                                                                        -base::decimals_of(currency)))
                       .precision(icu::number::Precision::fixedFraction(base::decimals_of(currency)));
        else if (format == "percent")
            made = made.unit(icu::MeasureUnit::getPercent());
        else if (format != "number")
            throw std::logic_error("there is no format " + format);
        return numbers_.emplace(format + currency, std::move(made)).first->second;
    }

    std::string date(const std::string& iso, icu::DateFormat::EStyle time_style,
                     const std::string& time_zone) {
        const auto time = record::parse_json<base::WallTime>(record::to_json(iso)).value;
        auto& format = dates_[time_style];
        if (!format)
            format.reset(
                icu::DateFormat::createDateTimeInstance(icu::DateFormat::kLong, time_style, locale_));
        if (!format || !time) return iso;
        format->setTimeZone(*icu::TimeZone::getGMT());
        const auto local = static_cast<std::int64_t>(base::local_time(*time, time_zone));
        icu::UnicodeString out;
        return utf8(format->format(static_cast<UDate>(local), out));
    }

    /// "March 2026" for "2026-03".
    std::string month(const std::string& iso) {
        const auto time =
            record::parse_json<base::WallTime>(record::to_json(iso + "-01T00:00:00.000Z")).value;
        UErrorCode error = U_ZERO_ERROR;
        if (!months_) months_.reset(icu::DateFormat::createInstanceForSkeleton("yMMMM", locale_, error));
        if (!months_ || !time) return iso;
        months_->setTimeZone(*icu::TimeZone::getGMT());
        icu::UnicodeString out;
        return utf8(months_->format(static_cast<UDate>(static_cast<std::int64_t>(*time)), out));
    }

    icu::Locale locale_;
    std::unique_ptr<icu::DateFormat> months_;
    std::vector<std::pair<const Texts*, std::unique_ptr<icu::PluralRules>>>
        languages_; ///< the locale's, and English
    std::map<std::string, Numbers> numbers_;
    std::map<icu::DateFormat::EStyle, std::unique_ptr<icu::DateFormat>> dates_;
};

Formats& formats_of(const std::string& locale) {
    constexpr std::size_t locales_max = 16; // invoices keep the locale of their time
    thread_local std::map<std::string, Formats> kept;
    if (kept.size() == locales_max && !kept.contains(locale)) kept.clear();
    return kept.try_emplace(locale, locale).first->second;
}

} // namespace

const std::map<std::string, Texts, std::less<>>& languages() {
    static const auto all = [] {
        std::map<std::string, Texts, std::less<>> found;
        for (const http::StaticFile& file : language_files)
            add_texts(found[std::string(file.name.substr(0, file.name.find('.')))], "",
                      boost::json::parse(file.bytes).as_object());
        return found;
    }();
    return all;
}

std::string text_in(const std::string& locale, std::string_view path) {
    const icu::Locale parsed = locale_of(locale);
    for (const char* name : {parsed.getLanguage(), "en"})
        if (const auto texts = languages().find(name); texts != languages().end())
            if (const auto found = texts->second.find(path); found != texts->second.end())
                return found->second;
    return "";
}

std::string delivery_name(std::string name, const std::string& locale) {
    if (std::string usual = text_in(locale, "shop.deliveries." + name); !usual.empty()) return usual;
    std::ranges::replace_if(name, [](char c) { return c == '-' || c == '_'; }, ' ');
    if (!name.empty()) name.front() = std::toupper(name.front(), std::locale::classic());
    return name;
}

std::vector<std::string> address_lines(const shop::Address& address, const std::string& locale) {
    const auto is_in = [&](std::string_view list) { return list.contains(address.country); };
    const auto both = [](const std::string& left, const std::string& right, const char* between = " ") {
        return left.empty() || right.empty() ? left + right : left + between + right;
    };
    const std::string &city = address.city, &state = address.state, &code = address.postal_code;
    std::vector<std::string> lines{address.line1, address.line2};
    if (is_in("GB IE GG IM JE ZA RU UA"))
        lines.insert(lines.end(), {city, state, code});
    else if (is_in("US PR JP KR CN TW"))
        lines.push_back(both(both(city, state, ", "), code));
    else if (is_in("AU CA NZ SG"))
        lines.push_back(both(both(city, state), code));
    else if (is_in("IN IL LV"))
        lines.insert(lines.end(), {both(city, code), state});
    else if (is_in("BR"))
        lines.insert(lines.end(), {both(city, state, "-"), code});
    else if (is_in("IT ES MX"))
        lines.push_back(both(both(code, city), state));
    else
        lines.insert(lines.end(), {both(code, city), state});
    icu::UnicodeString country;
    lines.push_back(
        utf8(icu::Locale("", address.country.c_str()).getDisplayCountry(locale_of(locale), country)));
    std::erase(lines, "");
    return lines;
}

std::string render(std::string_view name, const boost::json::value& values, const std::string& locale,
                   const std::string& time_zone) {
    Formats& formats = formats_of(locale);
    const bool is_plain = name.ends_with(".txt");
    const auto is_harmless = [](char c) { return c != '<' && c != '>' && c != '&' && c != '"'; };
    const auto is_printable = [](char c) { return c >= ' ' && c <= '~'; };
    const std::string text = template_named(name).fill(
        values, [&](std::string& out, std::string_view tag, bool escapes, const Scopes& scopes) {
            std::string value = formats.value(tag, scopes, time_zone);
            if (escapes && !std::ranges::all_of(value, is_printable)) value = outside::to_one_line(value);
            if (escapes && !is_plain && !std::ranges::all_of(value, is_harmless))
                value = base::escape_markup(value);
            out += value;
        });
    return is_plain ? tidy_paragraphs(text) : text + "\n";
}

} // namespace bookstore::papers
