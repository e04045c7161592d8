// Runs whole shops on virtual time, seed after seed. Exit status: 0 no promise broken, 1 one was, 2 bad
// usage.
#include <cstdint>
#include <cstdlib>
#include <iostream>
#include <optional>
#include <string_view>

#include <bookstore/platform/base/log.hpp>

#include "sim/mutants.hpp"
#include "sim/shop/counter.hpp"
#include "sim/shop/simulation.hpp"
#include "sim/simulator.hpp"

namespace {

using namespace bookstore;

struct Arguments {
    std::uint64_t seeds = 100;
    std::uint64_t first = 1;
    std::uint64_t virtual_seconds = 4;
    bool trace = false;
    bool payments = false;
    bool resizing = false;
    bool wrong_clock = false;
    bool preorders = false;
    bool suspicions = false;
    bool counter = false;             ///< skips the seeds of other shops
    std::string_view lasting_fault{}; ///< one of shopsim::lasting_faults, or "any"
    std::string_view mutant{};
};

constexpr auto usage = "usage: shop_simulator [--seeds N] [--first S] [--seed S] [--virtual-seconds V] "
                       "[--payments | --preorders | --counter | --suspicions] [--resizing | --wrong-clock | "
                       "--lasting-fault NAME|any] [--trace]"
                       " [--mutant NAME | --list-mutants]"
                       "\n";

std::optional<Arguments> parse(int argc, char** argv) {
    Arguments arguments;
    for (int i = 1; i < argc; ++i) {
        const std::string_view option = argv[i];
        if (option == "--trace" || option == "--payments" || option == "--resizing") {
            (option == "--trace"      ? arguments.trace
             : option == "--payments" ? arguments.payments
                                      : arguments.resizing) = true;
            continue;
        }
        if (option == "--wrong-clock" || option == "--preorders") {
            (option == "--preorders" ? arguments.preorders : arguments.wrong_clock) = true;
            continue;
        }
        if (option == "--counter" || option == "--suspicions") {
            (option == "--counter" ? arguments.counter : arguments.suspicions) = true;
            continue;
        }
        if (option == "--list-mutants") sim::list_mutants("shop");
        if (++i == argc) return std::nullopt;
        const std::string_view text = argv[i];
        if (option == "--mutant") {
            if (!sim::activate_mutant(text)) return std::nullopt;
            arguments.mutant = text;
            continue;
        }
        if (option == "--lasting-fault") {
            if (text != "any" && std::ranges::count(shopsim::lasting_faults, text) == 0) return std::nullopt;
            arguments.lasting_fault = text;
            continue;
        }
        const auto value = sim::parse_number(text);
        if (!value) return std::nullopt;
        if (option == "--seeds")
            arguments.seeds = *value;
        else if (option == "--first" || option == "--first-seed")
            arguments.first = *value;
        else if (option == "--virtual-seconds")
            arguments.virtual_seconds = *value;
        else if (option == "--seed")
            arguments.first = *value, arguments.seeds = 1;
        else
            return std::nullopt;
    }
    return arguments;
}

std::optional<shopsim::LastingFault> lasting_fault_of(std::string_view name, std::uint64_t seed) {
    if (name.empty()) return std::nullopt;
    const auto& names = shopsim::lasting_faults;
    if (name == "any") name = names.at(seed % names.size());
    return static_cast<shopsim::LastingFault>(std::ranges::find(names, name) - names.begin());
}

int run(const Arguments& arguments) {
    shopsim::Stats total;
    for (std::uint64_t i = 0, seed = arguments.first; i < arguments.seeds; ++i, ++seed) {
        while (arguments.counter && !shopsim::is_counter_seed(seed))
            ++seed;
        sim::current_seed = seed;
        shopsim::Options setup{.seed = seed,
                               .fault_time = std::chrono::seconds(arguments.virtual_seconds),
                               .payments = arguments.payments,
                               .resizing = arguments.resizing,
                               .wrong_clock = arguments.wrong_clock,
                               .lasting_fault = lasting_fault_of(arguments.lasting_fault, seed),
                               .preorders = arguments.preorders,
                               .suspicions = arguments.suspicions};
        if (arguments.trace) setup.trace = [](const std::string& line) { std::cout << line << '\n'; };
        try {
            const auto stats = shopsim::Simulation(setup).run();
            if (stats.undecided != 0)
                std::cout << "undecided: the search reached its limit in seed " << seed << std::endl;
            total += stats;
        } catch (const std::exception& broken) {
            std::cout << "seed " << seed << ": " << broken.what() << "\nreplay: shop_simulator --seed "
                      << seed << " --virtual-seconds " << arguments.virtual_seconds
                      << (arguments.payments ? " --payments" : "")
                      << (arguments.preorders ? " --preorders" : "")
                      << (arguments.wrong_clock ? " --wrong-clock" : "")
                      << (arguments.suspicions ? " --suspicions" : "")
                      << (arguments.lasting_fault.empty() ? "" : " --lasting-fault ")
                      << arguments.lasting_fault << (arguments.resizing ? " --resizing" : "") << " --trace"
                      << std::endl;
            return 1;
        }
    }
    for (const auto& [step, count] : total.steps)
        std::cout << step << ": " << count << '\n';
    const auto hours = std::chrono::duration<double, std::ratio<3600>>(total.virtual_time).count();
    std::cout << arguments.seeds << " seeds, " << hours << " virtual hours, " << total.events << " events, "
              << total.purchases << " purchases answered, " << total.reads << " reads, "
              << total.compared_reads << " of them compared with the journal, " << total.corrections
              << " corrections, stock changes and imports, " << total.journal_reads
              << " reads of the journal, " << total.unknown << " unknown outcomes, " << total.upgraded
              << " shops upgraded midway (" << total.upgraded_among_faults << " before the faults ended), "
              << total.recovered << " recovered (" << total.gaps << " across a gap, " << total.restored
              << " from a backup), " << total.with_payments << " with payments (" << total.checkouts
              << " checkouts, " << total.reservations << " reservations, " << total.paid_orders
              << " orders paid at Stripe, " << total.late_orders << " of them after their release, "
              << total.stray_payments << " payments without an order, " << total.refunds << " refunds), "
              << total.resized << " with changing sizes (" << total.added << " processes added, "
              << total.retired << " retired; " << total.changed_among_faults
              << " shops finished a change among the faults), " << total.compared_medians
              << " hosts timed beside a lasting fault, " << total.linearized << " histories linearized, "
              << total.undecided << " undecided, no promise broken\n";
    return 0;
}

} // namespace

int main(int argc, char** argv) {
    const auto arguments = parse(argc, argv);
    if (!arguments) {
        std::cerr << usage;
        return 2;
    }
    base::log::start("shop", arguments->trace ? base::log::Level::info : base::log::Level::off);
    sim::print_seed_on_abort();
    return run(*arguments);
}
