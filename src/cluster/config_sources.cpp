#include "cluster/config_sources.hpp"

#include <algorithm>
#include <fstream>
#include <numeric>
#include <sstream>
#include <utility>

#include <boost/algorithm/string/classification.hpp>
#include <boost/algorithm/string/join.hpp>
#include <boost/algorithm/string/split.hpp>
#include <boost/algorithm/string/trim.hpp>
#include <boost/program_options/cmdline.hpp>
#include <boost/program_options/errors.hpp>
#include <boost/program_options/options_description.hpp>
#include <boost/program_options/parsers.hpp>
#include <boost/program_options/value_semantic.hpp>

#include "cluster/config_text.hpp"

namespace bookstore::cluster {
namespace {

namespace po = boost::program_options;

constexpr std::string_view environment_prefix = "BOOKSTORED_";

const Key* find_key(std::string_view wanted, std::string (Key::*name)() const = &Key::option) {
    for (const Key& key : all_keys())
        if ((key.*name)() == wanted) return &key;
    return nullptr;
}

/// `text` without quotes and invisible characters, unless a file has them in its name: a replica must not
/// lose its data directory.
std::string file_named(const std::string& text) {
    const std::string_view plain = unquoted(text);
    std::error_code ignored;
    return plain != text && std::filesystem::exists(text, ignored) ? text : std::string(plain);
}

/// A list may be written as several settings, as one with commas (lines: with line breaks), or both.
std::vector<std::string> values_of(const Key& key, const std::string& text) {
    if (key.is_path()) return {file_named(text)};
    const std::string plain(unquoted(text));
    if (!key.is_list()) return {plain};
    std::vector<std::string> values;
    boost::split(values, plain, boost::is_any_of(key.is_list_of_lines() ? "\n" : ","));
    for (std::string& value : values)
        value = std::string(unquoted(value));
    return values;
}

/// A value for a message. Only paths and texts, such as the name of the shop, may have more than ASCII.
std::string shown(const Key& key, const std::string& value) {
    if (key.name == "ping-url") return "(not shown)"; // it holds a token
    const bool is_text = key.name == "name" || key.is_list_of_lines();
    return spelled_out(value, key.is_path() || is_text ? Spell::invisible : Spell::all_but_ascii);
}

/// Adds to a list; anything else may be given once by each source.
void add(Settings& settings, const Key& key, const std::string& value, const std::string& from,
         const std::string& as_written) {
    auto setting = std::ranges::find(settings, &key, &Setting::key);
    if (setting == settings.end()) {
        setting = settings.insert(setting, Setting{&key, {}, {}, as_written});
    } else if (key.is_list()) {
        setting->as_written += ", " + as_written;
    } else {
        throw ConfigError(as_written + ": given before as " + setting->as_written + "; allowed is once");
    }
    for (std::string& part : values_of(key, value)) {
        setting->values.push_back(std::move(part));
        setting->from.push_back(from);
    }
}

/// Whether the comment after a value may be meant as a part of it: "Account #12", "Flat # 4", "C# Books".
bool comment_cuts_value(std::string_view text) {
    const std::string_view value = before_comment(text), comment = text.substr(value.size());
    if (comment.empty() || unquoted(value) != trimmed(value)) return false;
    const bool ends_word = !value.empty() && value.back() != ' ' && value.back() != '\t';
    const bool begins_word = comment.find_first_not_of("# \t\r") == 1;
    const std::string_view remark = trimmed(comment.substr(1));
    return ends_word || begins_word ||
           (!remark.empty() && remark.find_first_not_of("0123456789 -") == std::string_view::npos);
}

std::string read_whole(const std::filesystem::path& file) {
    std::error_code failure;
    if (std::filesystem::is_directory(file, failure))
        throw ConfigError("--config=" + file.string() + ": is a directory; allowed is a file");
    std::ifstream stream(file, std::ios::binary);
    std::ostringstream text;
    if (!stream || (stream.peek() != std::ifstream::traits_type::eof() && !(text << stream.rdbuf())))
        throw ConfigError("--config=" + spelled_out(file.string(), Spell::invisible) +
                          ": cannot be read; allowed is a readable file");
    return text.str();
}

std::vector<std::string_view> lines_of_file(const std::filesystem::path& file, const std::string& content) {
    try {
        return lines_of(content);
    } catch (const std::invalid_argument& e) {
        throw ConfigError(file.string() + ": " + e.what());
    }
}

[[noreturn]] void unknown_in_file(const std::string& where, const std::string& name) {
    const std::string section = name.substr(0, name.find('.'));
    std::vector<std::string> names, sections;
    for (const Key& key : all_keys()) {
        if (key.section == section) names.emplace_back(key.name);
        if (sections.empty() || sections.back() != key.section) sections.emplace_back(key.section);
    }
    if (names.empty())
        throw ConfigError(where + ": unknown key " + spelled_out(name) + "; allowed are the sections " +
                          boost::join(sections, ", "));
    throw ConfigError(where + ": unknown key " + spelled_out(name) + "; allowed in [" + section +
                      "]: " + boost::join(names, ", "));
}

std::size_t edit_distance(std::string_view a, std::string_view b) {
    std::vector<std::size_t> row(b.size() + 1);
    std::iota(row.begin(), row.end(), std::size_t{0});
    for (std::size_t i = 0; i < a.size(); ++i) {
        std::size_t diagonal = std::exchange(row[0], i + 1);
        for (std::size_t j = 0; j < b.size(); ++j) {
            const std::size_t replaced = diagonal + (a[i] == b[j] ? 0 : 1);
            diagonal = row[j + 1];
            row[j + 1] = std::min({replaced, row[j] + 1, row[j + 1] + 1});
        }
    }
    return row.back();
}

/// " (did you mean BOOKSTORED_HTTP_IDLE_MS?)", or nothing when no key has a similar name.
std::string suggestion_for(std::string_view variable) {
    constexpr std::size_t typing_errors_max = 2;
    std::string nearest;
    std::size_t least = typing_errors_max + 1;
    for (const Key& key : all_keys()) {
        const std::string name = key.variable();
        const std::string with_section =
            variable_of(key.in_file()); // BOOKSTORED_PROCESS_ID for BOOKSTORED_ID
        const std::size_t distance =
            std::min(edit_distance(variable, name), edit_distance(variable, with_section));
        if (distance >= least) continue;
        least = distance;
        nearest = name;
    }
    return nearest.empty() ? "" : " (did you mean " + nearest + "?)";
}

struct Flag {
    std::string_view name;
    bool CommandLine::* member;
};
constexpr Flag flags[] = {{"help", &CommandLine::help},
                          {"version", &CommandLine::version},
                          {"check-config", &CommandLine::check_config},
                          {"check-ready", &CommandLine::check_ready},
                          {"print-config", &CommandLine::print_config}};

std::vector<po::option> parse_arguments(int argc, const char* const* argv) {
    po::options_description described;
    for (const Key& key : all_keys())
        described.add_options()(key.option().c_str(), po::value<std::vector<std::string>>());
    described.add_options()("config", po::value<std::vector<std::string>>());
    described.add_options()("instance", po::value<std::vector<std::string>>());
    for (const Flag& flag : flags)
        described.add_options()(std::string(flag.name).c_str(), po::bool_switch());
    try {
        return parse_command_line(described, argc, argv);
    } catch (const po::error& e) {
        throw ConfigError(std::string(e.what()) + "; allowed is what --help lists");
    }
}

/// --instance=catalog-0 is --role=catalog --id=0: what a unit file's %i can be.
void add_instance(Settings& settings, const std::string& value) {
    const std::string as_written = "--instance=" + spelled_out(value);
    const std::size_t dash = value.rfind('-');
    if (dash == std::string::npos)
        throw ConfigError(as_written + ": allowed is ROLE-N, e.g. catalog-0, order-1 or frontend-0");
    add(settings, *find_key("role"), value.substr(0, dash), "command line", as_written);
    add(settings, *find_key("id"), value.substr(dash + 1), "command line", as_written);
}

} // namespace

std::vector<po::option> parse_command_line(const po::options_description& known, int argc,
                                           const char* const* argv) {
    namespace style = po::command_line_style;
    auto options = po::command_line_parser(argc, argv)
                       .options(known)
                       .style(style::allow_long | style::long_allow_adjacent | style::long_allow_next)
                       .allow_unregistered()
                       .run()
                       .options;
    for (const po::option& option : options) {
        if (option.unregistered)
            throw po::error("'" + spelled_out(option.original_tokens.front()) + "': unknown option");
    }
    return options;
}

Settings settings_of_file(const std::filesystem::path& file) {
    const std::string content = read_whole(file);
    Settings settings;
    std::string section; // with its dot
    std::size_t number = 0;
    for (const std::string_view line : lines_of_file(file, content)) {
        const std::string from = file.string() + ":" + std::to_string(++number);
        const std::string_view text = trimmed(line.substr(0, line.find('#')));
        if (text.empty()) continue;
        if (text.front() == '[' && text.back() == ']') {
            section = trimmed(text.substr(1, text.size() - 2));
            if (!section.ends_with('.')) section += '.';
            continue;
        }
        if (text.find('=') == std::string_view::npos)
            throw ConfigError(from + ": '" + spelled_out(text) +
                              "' is not a setting; allowed is INI: [section], key = value, # comment");
        const std::size_t equals = line.find('=');
        const std::string name = section + std::string(trimmed(line.substr(0, equals)));
        const Key* key = find_key(name, &Key::in_file);
        if (key == nullptr) unknown_in_file(from, name);
        const std::string value = boost::trim_copy(std::string(before_comment(line.substr(equals + 1))));
        add(settings, *key, value, from, from + ": " + name + " = " + shown(*key, value));
        if (comment_cuts_value(line.substr(equals + 1)))
            std::ranges::find(settings, key, &Setting::key)
                ->warnings.push_back(from + ": " + name + " = " + shown(*key, value) +
                                     ": # begins a comment, so the rest of the line is ignored; put the "
                                     "value in quotes, or blanks around the #");
    }
    return settings;
}

Environment settings_of_environment(const std::vector<std::string>& environment) {
    Environment result;
    for (const std::string& entry : environment) {
        const std::size_t equals = std::min(entry.find('='), entry.size());
        const std::string name(trimmed(std::string_view(entry).substr(0, equals)));
        if (!name.starts_with(environment_prefix)) continue;
        const std::string value = equals < entry.size() ? entry.substr(equals + 1) : "";
        if (name == "BOOKSTORED_CONFIG") {
            result.file = file_named(value);
            continue;
        }
        const Key* key = find_key(name, &Key::variable);
        if (key == nullptr) {
            result.unknown.push_back(spelled_out(name) + suggestion_for(name));
            continue;
        }
        add(result.settings, *key, value, "environment", name + "=" + shown(*key, value));
    }
    return result;
}

CommandLine settings_of_command_line(int argc, const char* const* argv) {
    CommandLine result;
    for (const po::option& option : parse_arguments(argc, argv)) {
        const std::string value = option.value.empty() ? "" : option.value.front();
        const std::string& name = option.string_key;
        if (option.position_key != -1 && value == "-h") {
            result.help = true;
            continue;
        }
        if (option.position_key != -1)
            throw ConfigError("'" + spelled_out(value) + "': not an option; allowed is what --help lists");
        const auto* flag = std::ranges::find(flags, name, &Flag::name);
        if (flag != std::end(flags)) {
            result.*(flag->member) = true;
        } else if (name == "config") {
            if (!result.file.empty())
                throw ConfigError("--config=" + value + ": given before as --config=" + result.file +
                                  "; allowed is once");
            if (value.empty()) throw ConfigError("--config=: allowed is the name of a file");
            result.file = file_named(value);
        } else if (name == "instance") {
            add_instance(result.settings, std::string(unquoted(value)));
        } else {
            const Key* key = find_key(name);
            add(result.settings, *key, value, "command line", "--" + name + "=" + shown(*key, value));
        }
    }
    return result;
}

} // namespace bookstore::cluster
