#include <bookstore/bookstorectl/run.hpp>

#include <algorithm>
#include <csignal>
#include <exception>
#include <utility>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>

#include <bookstore/platform/base/output.hpp>
#include <bookstore/platform/net/loop.hpp>

#include "bookstorectl/books/books.hpp"
#include "bookstorectl/command.hpp"
#include "bookstorectl/orders/orders.hpp"

namespace bookstore::ctl {

Commands shop_commands() {
    return {
        CommandGroup{"to find and buy books",
                     {&search_command, &lookup_command, &buy_command, &order_command}},
        CommandGroup{"to work on orders", order_commands()},
        CommandGroup{"to keep the catalogue",
                     {&import_command, &export_command, &set_command, &price_command, &unlist_command,
                      &restock_command, &count_command, &reorder_command, &supplier_return_command,
                      &stock_command, &margins_command, &images_command, &journal_command}},
        CommandGroup{"to set up and watch a shop",
                     {&setup_command, &settings_command, &staff_command, &init_command, &host_command,
                      &status_command, &doctor_command, &audit_command, &member_command}},
        CommandGroup{
            "to protect its data",
            {&backup_command, &verify_command, &restore_command, &recover_command, &upgrade_command}},
    };
}

namespace {

/// See https://no-color.org.
bool wants_no_colours(const std::vector<std::string>& environment) {
    return std::ranges::any_of(environment, [](const std::string& entry) {
        return (entry.starts_with("NO_COLOR=") && entry.size() > 9) || entry == "TERM=dumb";
    });
}

std::optional<net::Tls> read_certificates(const Options& options) {
    net::TlsFiles files = options.tls;
    if (files.authority.empty()) return std::nullopt;
    // These run on a host of the shop, from command lines that are the same for every shop.
    const bool acts_for_host =
        options.has("daily") || options.command == "host" ||
        (options.command == "setup" && options.has("offsite")) ||
        (options.command == "backup" && (options.has("follow") || options.has("unfollow"))) ||
        (options.command == "restore" && options.has("host"));
    if (acts_for_host && options.shop.client_cert_auth && files.certificate.empty()) {
        files.certificate = options.shop.tls.certificate;
        files.key = options.shop.tls.key;
    }
    try {
        return net::Tls(files);
    } catch (const std::invalid_argument& e) {
        throw UsageError(e.what());
    }
}

int execute(const Options& options, const Terminal& terminal, bool colours) {
    boost::asio::io_context loop{1};
    const auto scheduler = net::make_loop_scheduler(loop);
    http::ClientLimits limits;
    limits.idle_connections_max = 1024; // one for each client of a bench
    const auto tls = read_certificates(options);
    const net::ConnectOptions connect{tls ? &*tls : nullptr};
    http::Client http(loop, *scheduler, limits, connect);
    ShopClient shop(http, *scheduler, options.endpoints, options.timeout, options.admin_secret);
    base::Random random = base::Random::from_kernel();
    Interruption interruption(loop, *scheduler);
    Context context{options,      shop,         http,         loop,           *scheduler,          random,
                    interruption, terminal.out, terminal.err, Style(colours), terminal.interactive};

    int status = 1;
    std::exception_ptr failure;
    boost::asio::co_spawn(loop, options.definition->run(context),
                          [&](std::exception_ptr thrown, int returned) {
                              failure = thrown;
                              status = returned;
                              loop.stop(); // idle connections would keep it running
                          });
    loop.run();
    if (failure) std::rethrow_exception(failure);
    return status;
}

} // namespace

int run(const Commands& commands, int argc, const char* const* argv,
        const std::vector<std::string>& environment, std::string_view version, const Terminal& terminal) {
    const auto fail = [&](const std::exception& reason, int status) {
        terminal.out.flush(); // so that the output comes before the error
        terminal.err << "bookstorectl: " << printable_lines(reason.what()) << std::endl;
        return status;
    };
    int status = 0;
    const char* note = "";
    try {
        const Options options = parse_options(commands, argc, argv, environment, version);
        status = execute(options, terminal, terminal.interactive && !wants_no_colours(environment));
        if (status == 0) note = "; the command itself was carried out"; // so that nobody buys again
    } catch (const Answered& answered) {
        terminal.out << answered.text;
    } catch (const PipeClosed&) {
        return 0;
    } catch (const UsageError& e) {
        return fail(e, 2);
    } catch (const std::exception& e) {
        return fail(e, 1);
    }
    try {
        base::finish(terminal.out);
        return status;
    } catch (const std::exception& e) {
        return fail(std::runtime_error(std::string(e.what()) + note), 1);
    }
}

Interruption::Interruption(boost::asio::io_context& loop, base::Scheduler& scheduler)
    : scheduler_(scheduler), signals_(loop) {
    wait_for_signal();
}

void Interruption::rearm() {
    if (std::exchange(happened_, false)) wait_for_signal();
}

void Interruption::wait_for_signal() {
    signals_.add(SIGINT);
    signals_.add(SIGTERM);
    signals_.async_wait([this](boost::system::error_code failure, int) {
        if (failure) return; // the command has ended, and this object with it
        happened_ = true;
        signals_.clear();
        if (sleeper_) sleeper_->set(true);
    });
}

boost::asio::awaitable<bool> Interruption::sleep(base::Duration time) {
    if (happened_) co_return true;
    net::Promise<bool> woken;
    sleeper_ = woken;
    const auto timer = scheduler_.after(time, [woken] { woken.set(false); });
    co_return co_await std::move(woken).wait();
}

void TaskGroup::start(std::function<boost::asio::awaitable<void>()> task) {
    ++state_->running;
    boost::asio::co_spawn(executor_, std::move(task), [state = state_](std::exception_ptr failure) {
        if (failure && !state->failure) state->failure = failure;
        if (--state->running == 0 && state->waiting) state->done.set(true);
    });
}

boost::asio::awaitable<void> TaskGroup::wait() {
    state_->waiting = true;
    auto done = state_->done;
    if (!idle()) co_await std::move(done).wait();
    if (state_->failure) std::rethrow_exception(state_->failure);
}

} // namespace bookstore::ctl
