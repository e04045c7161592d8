#include <bookstore/papers/renderer.hpp>

#include <deque>

#include <boost/algorithm/string/replace.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <kainjow/mustache.hpp>
#include <unicode/datefmt.h>
#include <unicode/numberformatter.h>
#include <unicode/plurrule.h>
#include <unicode/timezone.h>

#include <bookstore/base/money.hpp>
#include <bookstore/base/text.hpp>
#include <bookstore/base/time_zone.hpp>
#include <bookstore/http/static_files.hpp>
#include <bookstore/outside/notifications.hpp>
#include <bookstore/record/json_reader.hpp>

namespace bookstore::papers {

extern const std::span<const http::StaticFile> template_files, language_files; ///< see CMakeLists.txt

namespace {

using Data = kainjow::mustache::data;
using Template = kainjow::mustache::mustache;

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

/// Includes the partials, which the library would parse again at each use.
std::string source_of(const std::string& name) {
    const auto file = std::ranges::find(template_files, name, &http::StaticFile::name);
    if (file == template_files.end()) throw std::logic_error("there is no template " + name);
    return replace_tags(file->bytes.substr(0, file->bytes.find_last_not_of('\n') + 1), "{{> ", source_of);
}

/// Stands for an empty line of a plain template. No value has control characters.
const std::string paragraph_mark = "\x1e";

Template& template_named(std::string_view name) {
    thread_local std::map<std::string, Template, std::less<>> parsed;
    if (const auto known = parsed.find(name); known != parsed.end()) return known->second;
    const bool is_plain = name.ends_with(".txt");
    std::string source = source_of(std::string(name));
    if (is_plain) boost::replace_all(source, "\n\n", "\n" + paragraph_mark + "\n");
    Template added(source);
    if (!added.is_valid()) throw std::logic_error(std::string(name) + ": " + added.error_message());
    added.set_custom_escape([is_plain](const std::string& value) {
        return is_plain ? outside::to_one_line(value) : base::escape_markup(outside::to_one_line(value));
    });
    return parsed.emplace(name, std::move(added)).first->second;
}

/// Drops the lines and paragraphs that have come out empty.
std::string tidy_paragraphs(const std::string& text) {
    std::string out;
    bool begins_paragraph = false;
    for (const std::string& line : kainjow::mustache::split(text, '\n')) {
        if (line == paragraph_mark)
            begins_paragraph = !out.empty();
        else if (line.find_first_not_of(' ') != std::string::npos)
            out.append(std::exchange(begins_paragraph, false) ? "\n" : "").append(line).append("\n");
    }
    return out;
}

/// As in JavaScript, null, 0 and "" are false.
Data data_of(const boost::json::value& json) {
    Data data(json.is_array() ? Data::type::list : Data::type::object);
    if (json.is_object()) {
        for (const auto& member : json.get_object())
            data[member.key()] = data_of(member.value());
    } else if (json.is_array()) {
        for (const auto& element : json.get_array())
            data.push_back(data_of(element));
    } else if (json.is_string() && !json.get_string().empty()) {
        data = Data(std::string(json.get_string()));
    } else if (json.is_number() && json != 0) {
        data = Data(boost::json::serialize(json));
    } else {
        data = Data(json.is_bool() && json.get_bool());
    }
    return data;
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

std::vector<std::string> address_lines(const shop::Address& address, const std::string& locale) {
    const auto is_in = [&](std::string_view list) {
        return list.find(address.country) != std::string_view::npos;
    };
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

/// Adds two kinds of names to Mustache's: "t.PATH" and "NAME|FORMAT".
class Renderer::Context final : public kainjow::mustache::context<std::string> {
public:
    Context(const std::string& locale, std::string time_zone)
        : locale_(locale_of(locale)), time_zone_(std::move(time_zone)) {}

    std::string fill(Template& form, const Data& data) {
        kainjow::mustache::context_internal<std::string> self(*this);
        const kainjow::mustache::context_pusher<std::string> root(self, &data);
        computed_.clear();
        return form.render(*this);
    }

    const Data* get(const std::string& name) const override {
        if (name.starts_with("t."))
            return &computed_.emplace_back(
                replace_tags(text(name.substr(2)), "{{", std::bind_front(&Context::value, this)));
        const std::size_t bar = name.find('|');
        if (bar == std::string::npos) return context::get(name);
        return &computed_.emplace_back(formatted(value(name.substr(0, bar)), name.substr(bar + 1)));
    }

private:
    using Numbers = icu::number::LocalizedNumberFormatter;

    std::string value(const std::string& name) const {
        const Data* found = get(name);
        return found != nullptr && found->is_string() ? found->string_value() : "";
    }

    const std::string& text(const std::string& path) const {
        for (const char* name : {locale_.getLanguage(), "en"}) {
            const auto language = languages().find(name);
            if (language == languages().end()) continue;
            const Texts& texts = language->second;
            if (const auto found = texts.find(path); found != texts.end()) return found->second;
            const std::uint64_t count = base::parse_unsigned(value("count")).value_or(0);
            UErrorCode error = U_ZERO_ERROR;
            const std::unique_ptr<icu::PluralRules> rules(icu::PluralRules::forLocale(name, error));
            const std::string category = rules ? utf8(rules->select(static_cast<double>(count))) : "other";
            for (const std::string& form :
                 {".=" + std::to_string(count), "." + category, std::string(".other")})
                if (const auto found = texts.find(path + form); found != texts.end()) return found->second;
        }
        throw std::logic_error("there is no text " + path);
    }

    std::string formatted(const std::string& raw, const std::string& format) const {
        if (format == "date") return date(raw, icu::DateFormat::kNone);
        if (format == "time") return date(raw, icu::DateFormat::kShort);
        UErrorCode error = U_ZERO_ERROR;
        return utf8(numbers(format).formatDecimal(raw.empty() ? "0" : raw.c_str(), error).toString(error));
    }

    /// Amounts are in the smallest unit of ISO 4217. ICU has other numbers of decimals for some currencies.
    const Numbers& numbers(const std::string& format) const {
        const std::string currency = format == "money" ? value("currency") : "";
        if (const auto known = numbers_.find(format + currency); known != numbers_.end())
            return known->second;
        Numbers made = icu::number::NumberFormatter::withLocale(locale_);
        UErrorCode error = U_ZERO_ERROR;
        if (format == "money")
            made = made.unit(icu::CurrencyUnit(icu::StringPiece(currency), error))
                       .scale(icu::number::Scale::powerOfTen(-base::decimals_of(currency)))
                       .precision(icu::number::Precision::fixedFraction(base::decimals_of(currency)));
        else if (format == "percent")
            made = made.unit(icu::MeasureUnit::getPercent());
        else if (format != "number")
            throw std::logic_error("there is no format " + format);
        return numbers_.emplace(format + currency, std::move(made)).first->second;
    }

    std::string date(const std::string& iso, icu::DateFormat::EStyle time_style) const {
        const auto time = record::parse_json<base::WallTime>(record::to_json(iso)).value;
        auto& format = dates_[time_style];
        if (!format)
            format.reset(
                icu::DateFormat::createDateTimeInstance(icu::DateFormat::kLong, time_style, locale_));
        if (!format || !time) return iso;
        format->setTimeZone(*icu::TimeZone::getGMT());
        const auto local = static_cast<std::int64_t>(base::local_time(*time, time_zone_));
        icu::UnicodeString out;
        return utf8(format->format(static_cast<UDate>(local), out));
    }

    icu::Locale locale_;
    std::string time_zone_;
    mutable std::deque<Data> computed_; ///< the library holds pointers until the template is filled
    mutable std::map<std::string, Numbers> numbers_;
    mutable std::map<icu::DateFormat::EStyle, std::unique_ptr<icu::DateFormat>> dates_;
};

Renderer::Renderer(const std::string& locale, std::string time_zone)
    : context_(std::make_unique<Context>(locale, std::move(time_zone))) {}

Renderer::~Renderer() = default;

std::string Renderer::render(std::string_view name, const boost::json::value& values) {
    const std::string text = context_->fill(template_named(name), data_of(values));
    return name.ends_with(".txt") ? tidy_paragraphs(text) : text + "\n";
}

} // namespace bookstore::papers
