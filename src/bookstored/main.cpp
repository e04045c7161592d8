/// \file
/// bookstored: reads the configuration and runs the process.
#include <unistd.h>

#include <charconv>
#include <csignal>
#include <ctime>
#include <exception>
#include <iostream>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <bookstore/bookstored/process.hpp>
#include <bookstore/cluster/config.hpp>
#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/base/output.hpp>

namespace {

enum ExitStatus : int { drained = 0, failed = 1, bad_usage = 2 };

std::vector<std::string> environment_of(const char* const* variables) {
    std::vector<std::string> environment;
    for (; *variables != nullptr; ++variables)
        environment.emplace_back(*variables);
    return environment;
}

/// The process that --reload names. This option stands alone: the other process reads the configuration.
std::optional<int> process_to_reload(int argc, const char* const* argv) {
    constexpr std::string_view option = "--reload=";
    std::string words;
    for (int i = 1; i < argc; ++i)
        words += std::string(argv[i]) + (i + 1 == argc ? "" : "=");
    if (!(words + "=").starts_with(option)) return std::nullopt;
    int process = 0;
    const char* end = words.data() + words.size();
    if (words.size() <= option.size() ||
        std::from_chars(words.data() + option.size(), end, process).ptr != end || process <= 0)
        throw bookstore::cluster::ConfigError(
            "--reload: allowed is the id of a process, and no other option");
    return process;
}

void check(const bookstore::cluster::Config& config, std::ostream& out) {
    bookstore::server::check_data(config);
    const bookstore::base::WallTime now{std::int64_t{std::time(nullptr)} * 1'000};
    std::vector<std::string> warnings = bookstore::server::check_certificates(config, now);
    warnings.insert(warnings.begin(), config.warnings.begin(), config.warnings.end());
    for (const std::string& warning : warnings)
        std::cerr << "bookstored: warning: " << warning << '\n';
    if (config.print) return; // that output is a configuration file
    out << (config.file.empty() ? "" : config.file.string() + ": ") << "the configuration is valid"
        << (warnings.empty() ? "" : ", with warnings") << '\n';
    bookstore::base::finish(out);
}

int start(int argc, const char* const* argv, const char* const* variables, std::ostream& out) {
    if (const auto process = process_to_reload(argc, argv)) {
        bookstore::server::request_reload(*process);
        return drained;
    }
    bookstore::cluster::ConfigReader reader(BOOKSTORED_VERSION);
    bookstore::cluster::Config config;
    try {
        config = reader.read(argc, argv, environment_of(variables));
    } catch (const bookstore::cluster::HelpAsked& help) {
        out << help.text;
        bookstore::base::finish(out);
        return drained;
    }
    if (config.print) bookstore::cluster::print(config, out);
    bookstore::base::finish(out);
    if (config.check_only) check(config, out);
    if (config.check_ready) bookstore::server::check_ready(config);
    if (config.print || config.check_only || config.check_ready) return drained;
    return bookstore::server::run(
        config, [&](const bookstore::cluster::Config& running) { return reader.reread(running); });
}

} // namespace

int main(int argc, char** argv) {
    sigset_t none; // unblock the signals that the parent process may have blocked
    ::sigemptyset(&none);
    ::pthread_sigmask(SIG_SETMASK, &none, nullptr);
    bookstore::base::StandardOutput out;
    try {
        const int status = start(argc, argv, environ, out);
        bookstore::base::log::flush();
        return status;
    } catch (const bookstore::cluster::ConfigError& error) {
        std::cerr << "bookstored: " << error.what() << '\n';
        return bad_usage;
    } catch (const std::exception& error) {
        if (bookstore::base::log::flush()) std::cerr << "bookstored: " << error.what() << '\n';
        return failed;
    }
}
