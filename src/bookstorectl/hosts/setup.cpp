// bookstorectl setup: from the installed packages to the owner's link.
#include <iostream>

#include <boost/algorithm/string/join.hpp>
#include <spawn.h>
#include <sys/wait.h>
#include <termios.h>
#include <unistd.h>

#include <bookstore/platform/base/text.hpp>

#include "bookstorectl/admin/offsite.hpp"
#include "bookstorectl/hosts/entrance_check.hpp"
#include "bookstorectl/hosts/host_plans.hpp"
#include "bookstorectl/hosts/setup_files.hpp"
#include "bookstorectl/staff/staff.hpp"
#include "cluster/config_text.hpp"

namespace bookstore::ctl {
namespace {

namespace fs = std::filesystem;

struct SetupQuestion {
    std::string_view option, key, text;
    std::string_view needs = {}; ///< a key; without its value this one is neither asked nor kept
    bool is_required = false;
    std::string_view in_dollars = {}, notice = {}; ///< the proposal for USD and CAD, and its explanation

    /// The option names a file, and the terminal does not show the answer.
    bool is_secret() const { return option.ends_with("-file"); }
};

constexpr SetupQuestion setup_questions[] = {
    {"domain", "checkout.url", "Domain of the shop, such as books.example", "", true},
    {"currency", "shop.currency", "Currency, such as EUR", "", true},
    {"prices", "checkout.prices", "Prices are with-tax, or without-tax if the checkout adds it", "", false,
     "without-tax", "Prices are without-tax: the checkout adds your rates. --prices=with-tax changes that."},
    {"withdrawal", "checkout.withdrawal", "Offer a right of withdrawal as in the EU, yes or no", "", false,
     "no", "The shop offers no right of withdrawal. --withdrawal=yes changes that."},
    {"mail-server", "mail.server", "Mail server, such as smtp://mail.example:587"},
    {"mail-from", "mail.from", "Address that sends the mails", "mail.server", true},
    {"mail-user", "mail.user", "User at the mail server", "mail.server"},
    {"mail-password-file", "mail.password-file", "Password of that user", "mail.user", true},
    {"mail-staff", "mail.staff", "Address that gets a note of each order", "mail.server"},
    {"stripe-key-file", "stripe.secret-key-file", "Secret key of Stripe, for card payments"},
    {"stripe-webhook-secret-file", "stripe.webhook-secret-file", "Signing secret of the webhook endpoint",
     "stripe.secret-key-file", true},
    {"book-data", "book-data.url",
     "Source that fills in books from their ISBNs, such as https://openlibrary.org"},
};

constexpr std::string_view open_library = "https://openlibrary.org",
                           open_library_covers = "https://covers.openlibrary.org";

/// Open Library's covers come and go with Open Library.
void set_book_data_source(SetupFiles& files, std::string_view url) {
    files.set("book-data.url", url);
    const std::string covers = files.value("book-data.covers-url");
    const bool is_open_library = url.substr(0, url.find_last_not_of('/') + 1) == open_library;
    if (covers.empty() || covers == open_library_covers)
        files.set("book-data.covers-url", is_open_library ? open_library_covers : "");
}

void take_setup_answer(SetupFiles& files, const SetupQuestion& question, const std::string& answer) {
    const std::string option(question.option);
    if (answer.empty()) throw UsageError("--" + option + ": must not be empty");
    if (option == "domain") return files.set_domain(answer);
    if (option == "book-data") return set_book_data_source(files, answer == "none" ? "" : answer);
    if (answer == "none" && !question.is_required) return files.set(question.key, "");
    if (!question.is_secret()) return files.set(question.key, answer);
    files.set_secret(question.key, option.substr(0, option.rfind('-')), answer);
}

void ask_setup_question(Context& context, SetupFiles& files, const SetupQuestion& question) {
    const std::string present = files.value(question.key);
    const bool may_skip =
        !present.empty() || !question.is_required || (!files.is_new() && question.needs.empty());
    std::string kept = question.is_secret() ? "unchanged" : printable(present);
    if (present.empty()) kept = "none";
    if (question.option == "stripe-webhook-secret-file")
        context.err
            << "In Stripe's dashboard, add the webhook endpoint " << files.value("checkout.url")
            << "/v1/stripe/events\nwith the events checkout.session.*, refund.* and charge.dispute.*.\n";
    for (;;) {
        context.err << question.text << (may_skip ? " [" + kept + "]: " : ": ") << std::flush;
        const auto answer = read_typed_line(question.is_secret());
        if (!answer)
            throw UsageError("--" + std::string(question.option) + ": no answer; nothing was changed");
        if (!answer->empty()) return take_setup_answer(files, question, *answer);
        if (may_skip) return;
    }
}

/// Proposes what is usual in the US and Canada. Returns whether to ask the question.
bool propose_for_dollars(Context& context, SetupFiles& files, const SetupQuestion& question, bool asks) {
    const std::string currency = base::lower_ascii(files.value("shop.currency"));
    if (files.is_new() && files.value(question.key).empty() && (currency == "usd" || currency == "cad")) {
        files.set(question.key, question.in_dollars);
        if (!asks) context.err << question.notice << '\n';
    }
    return !files.value(question.key).empty();
}

void take_setup_answers(Context& context, SetupFiles& files, bool asks) {
    for (const SetupQuestion& question : setup_questions) {
        const auto given = context.options.setting(question.option);
        const std::string option = "--" + std::string(question.option);
        if (!question.in_dollars.empty() && !given && !propose_for_dollars(context, files, question, asks))
            continue;
        if (!question.needs.empty() && files.value(question.needs).empty()) {
            const auto* needed = std::ranges::find(setup_questions, question.needs, &SetupQuestion::key);
            if (given) throw UsageError(option + ": allowed only with --" + std::string(needed->option));
            files.set(question.key, "");
        } else if (given) {
            const bool is_file = question.is_secret() && *given != "none";
            if (is_file && !fs::exists(*given))
                throw UsageError(option + ": allowed is the name of a file that holds the secret");
            take_setup_answer(files, question, is_file ? contents_of_file(*given) : *given);
        } else if (asks) {
            ask_setup_question(context, files, question);
        } else if (question.is_required && files.value(question.key).empty() &&
                   (files.is_new() || !question.needs.empty())) {
            throw UsageError(option + " is missing: " + std::string(question.text));
        }
    }
}

/// The program writes to the standard error, which keeps the standard output for the result.
bool program_succeeds(std::vector<std::string> words) {
    std::vector<char*> arguments(words.size() + 1);
    std::ranges::transform(words, arguments.begin(), [](std::string& word) { return word.data(); });
    posix_spawn_file_actions_t actions{};
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, STDERR_FILENO, STDOUT_FILENO);
    pid_t child = 0;
    const int error = posix_spawnp(&child, arguments[0], &actions, nullptr, arguments.data(), environ);
    posix_spawn_file_actions_destroy(&actions);
    int status = 0;
    return error == 0 && waitpid(child, &status, 0) == child && status == 0;
}

/// On a terminal, a wrong answer leads to the same questions, which then offer the earlier answers.
cluster::Config complete_setup_files(Context& context, SetupFiles& files) {
    const Options& options = context.options;
    const bool has_options =
        options.has("owner") || std::ranges::any_of(setup_questions, [&](const SetupQuestion& one) {
            return options.has(one.option);
        });
    const bool lacks_basics = files.is_new() && !(options.has("domain") && options.has("currency"));
    const bool asks = isatty(STDIN_FILENO) != 0 && (lacks_basics || !has_options);
    if (files.is_new() && !options.has("book-data")) {
        set_book_data_source(files, open_library);
        if (!asks)
            context.err
                << "The shop asks Open Library for the ISBNs of new books. --book-data=none changes that.\n";
    }
    for (;;) {
        try {
            take_setup_answers(context, files, asks);
            return files.check([&](const std::string& file) { // the daemon may be older than this program
                return options.has("folder") ||
                       program_succeeds(
                           {"/bin/sh", "-c",
                            "PATH=$PATH:/usr/bin bookstored --check-config --config=$0 >/dev/null", file});
            });
        } catch (const UsageError& error) {
            if (!asks || has_options || std::cin.fail()) throw;
            context.err << "\n"
                        << printable(error.what()) << "\nPlease correct it. Enter keeps an answer.\n\n";
        }
    }
}

void run_setup_step(const std::vector<std::string>& words) {
    if (!program_succeeds(words))
        throw CommandFailed(
            "`" + boost::join(words, " ") +
            "` failed. Your answers are saved; remove the cause, and run bookstorectl setup again");
}

void permit_first_start() {
    const fs::path data = "/var/lib/bookstored";
    if (fs::exists(data))
        for (const auto& entry : fs::recursive_directory_iterator(data))
            if (entry.is_regular_file())
                throw CommandFailed(data.string() +
                                    " has the data of a shop, but its configuration is missing; put "
                                    "/etc/bookstored back, or move the data away to open a new shop");
    for (const char* process : {"catalog-0", "order-0"})
        fs::create_directories(data / process / "new-shop");
    fs::permissions(data, fs::perms::others_exec, fs::perm_options::add); // whatever root's umask is
}

/// Exists from before the files change until the processes have read them.
constexpr std::string_view restart_mark = "/run/bookstored-setup-unfinished";

/// Each step can be repeated, so another run completes one that was interrupted.
void start_set_up_shop(Context& context, const SetupFiles& files, const cluster::Config& config,
                       bool changed) {
    run_setup_step({"sync", "-f", "/etc/bookstored"});
    if (changed && !files.is_new()) run_setup_step({"systemctl", "try-restart", "bookstored@*"});
    // Only a warning, because a script for hosts without ssh between them runs `setup` on each.
    if (hosts_in(config.replicas).size() > 1 && (changed || context.options.has("ssh-user")) &&
        !program_succeeds({"env", "-C", std::string(restart_mark), fs::read_symlink("/proc/self/exe"),
                           "--config=" + host_folder + "bookstored.conf", "host", "configure", "--run",
                           "--ssh-user=" + ssh_user(context.options)}))
        context.warn("not all hosts have your changes; remove the cause above, and run bookstorectl host "
                     "configure --run");
    fs::remove_all(restart_mark);
    if (std::ranges::any_of(config.replicas, [](const auto& role) { return role.size() != 1; })) return;
    run_setup_step({std::string(entrance_script), "ports"});
    run_setup_step({"systemctl", "enable", "--quiet", "--now", "bookstored@catalog-0", "bookstored@order-0",
                    "bookstored@frontend-0"});
    if (!files.domain().empty()) run_setup_step({std::string(entrance_script), "on"});
}

boost::asio::awaitable<void> invite_first_owner(Context& context, const cluster::Config& config,
                                                bool changed) {
    auto frontends = config.replicas.at(static_cast<std::size_t>(cluster::Role::frontend));
    std::erase_if(frontends, [](const net::Endpoint& one) { return cluster::is_retired(one); });
    const auto& administrators = config.credentials.administrators;
    ShopClient client(context.http, context.scheduler, frontends,
                      std::max<base::Duration>(context.options.timeout, base::seconds(60)),
                      administrators.empty() ? "" : administrators.front().token);
    const auto people = parse<roles::json::StaffList>(co_await fetch(client, "/v1/staff"));
    roles::json::Invitation owner{"owner", std::string(shop::staff_role::owner)};
    bool is_signed_in = false;
    for (const auto& one : people.staff) {
        if (one.role != owner.role) continue;
        owner.name = one.name;
        is_signed_in = is_signed_in || one.devices > 0;
    }
    owner.name = context.options.setting("owner").value_or(owner.name);
    owner.email = context.options.setting("owner-email");
    if (owner.email && !context.options.has("owner") &&
        std::ranges::count(people.staff, owner.role, &roles::json::StaffMember::role) > 1)
        throw UsageError("--owner-email: allowed with --owner, because the shop has several owners");
    if (!is_signed_in || context.options.has("owner") || owner.email)
        co_await invite_person(context, client, owner);
    else if (context.json())
        context.print_json({{"changed", changed}});
    else
        context.out << (changed ? "This host runs with your changes." : "Nothing has changed.")
                    << " For a new link to the back office, add --owner=NAME.\n";
}

boost::asio::awaitable<int> set_up_shop(Context& context) {
    const auto elsewhere = context.options.setting("folder");
    const fs::path folder = fs::absolute(elsewhere.value_or("/etc/bookstored"));
    if (elsewhere)
        fs::create_directories(folder);
    else if (!context.options.config.empty() &&
             fs::absolute(context.options.config) != folder / "bookstored.conf")
        throw UsageError("--config: setup changes only /etc/bookstored, or the folder that --folder names");
    else if (!fs::exists(folder) || !fs::exists(entrance_script))
        throw CommandFailed("first install the package bookstored on this host");
    if (access(folder.c_str(), W_OK) != 0)
        throw CommandFailed("cannot write to " + folder.string() + "; run this as root");

    if (context.options.has("offsite")) {
        if (context.options.settings.size() > (elsewhere ? 2u : 1u))
            throw UsageError("--offsite: allowed only without other options, once the shop runs");
        co_await set_up_offsite(context, folder, !elsewhere);
        if (context.json()) context.print_json({{"changed", true}});
        co_return 0;
    }
    ssh_user(context.options);
    SetupFiles files(folder);
    const auto before = recorded_entrance(folder / "bookstored.conf");
    const std::string currency = base::lower_ascii(files.value("shop.currency"));
    const cluster::Config config = complete_setup_files(context, files);
    if (!files.is_new() && currency != base::lower_ascii(files.value("shop.currency"))) {
        for (const std::string& host : hosts_in(config.replicas))
            if (!elsewhere && !program_succeeds({"/bin/sh", "-c", check_line(currency_check(host, config))}))
                throw CommandFailed("--currency: nothing was changed");
        context.warn("the new currency converts no price; check those of books and deliveries");
    }
    if (files.is_new() && !elsewhere) permit_first_start();
    const bool was_interrupted = !elsewhere && !fs::create_directory(restart_mark);
    const bool changed = files.write() || was_interrupted;
    const Entrance entrance = recorded_entrance(folder / "bookstored.conf").value_or(Entrance{});
    const std::string moved = move_advice(before, entrance);
    if (!moved.empty() || (files.is_new() && !elsewhere))
        context.err << dns_advice(entrance, {"localhost"}) << '\n' << moved << std::flush;
    if (!elsewhere) {
        start_set_up_shop(context, files, config, changed);
        co_await invite_first_owner(context, config, changed);
    } else if (context.json()) {
        context.print_json({{"changed", changed}});
    } else {
        context.out << (changed ? "The files are in " : "Nothing has changed in ") << folder.string()
                    << ".\n";
    }
    co_return 0;
}

constexpr CommandOption setup_options[] = {
    {"domain", "NAME", "The shop's name for customers, such as books.example."},
    {"currency", "CODE", "Of all prices, such as EUR."},
    {"prices", "HOW", "with-tax, or without-tax: for a new shop in USD or CAD."},
    {"withdrawal", "yes|no", "Offers customers to withdraw; no for a new shop in USD or CAD."},
    {"mail-server", "URL", "Such as smtp://mail.example:587, or none."},
    {"mail-from", "ADDRESS", "The sender of all mails."},
    {"mail-user", "NAME", "The user at the mail server, or none."},
    {"mail-password-file", "FILE", "Holds that user's password."},
    {"mail-staff", "ADDRESS", "Gets a note of each order, or none."},
    {"stripe-key-file", "FILE", "Holds Stripe's secret key, or none."},
    {"stripe-webhook-secret-file", "FILE", "Holds the signing secret of Stripe's events."},
    {"book-data", "URL", "Fills in new books; Open Library in a new shop, or none."},
    {"owner", "NAME", "Prints a link for this owner, also in a later run."},
    {"owner-email", "ADDRESS", "Lets that owner ask for a new link by mail."},
    {"offsite", "REPOSITORY", "Alone: sends the daily backups to this restic\nrepository, or none."},
    ssh_user_option,
    {"folder", "DIR", "Only writes the files, to DIR, and starts nothing."},
};

} // namespace

std::optional<std::string> read_typed_line(bool hidden) {
    termios before{};
    const bool hides = hidden && tcgetattr(STDIN_FILENO, &before) == 0;
    termios silent = before;
    silent.c_lflag = (before.c_lflag & ~tcflag_t{ECHO}) | tcflag_t{ECHONL};
    if (hides) tcsetattr(STDIN_FILENO, TCSANOW, &silent);
    std::string line;
    const bool has_line = !std::getline(std::cin, line).fail();
    if (hides) tcsetattr(STDIN_FILENO, TCSANOW, &before);
    if (!has_line) return std::nullopt;
    return std::string(cluster::trimmed(line));
}

const Command setup_command{
    .name = "setup",
    .synopsis = "",
    .summary = "Opens a shop on this host.",
    .details =
        "Asks for the domain, the currency and, if wanted, mail and Stripe. Writes /etc/bookstored, "
        "starts the\n"
        "shop and Caddy, and prints the owner's link to the back office. Run it as root.\n"
        "With --domain and --currency, or without a terminal, it asks nothing. A later run changes "
        "only what\n"
        "its options or answers name, and restarts the shop if that is needed. In a shop of several hosts\n"
        "it then runs `host configure --run`, and warns if that fails.\n"
        "--offsite takes restic's password and credentials from its variables, such as AWS_ACCESS_KEY_ID, "
        "or\n"
        "asks for them. Without a password it makes one. Then it takes the first off-site backup.\n",
    .options = setup_options,
    .run = &set_up_shop,
};

} // namespace bookstore::ctl
