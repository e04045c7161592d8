// Runs the simulation for one seed after another. Exit status: 0 no violation, 1 a property was violated, 2
// bad usage.
#include <cstdint>
#include <exception>
#include <iostream>
#include <optional>
#include <string_view>

#include "sim/mutants.hpp"
#include "sim/raft/simulation.hpp"

namespace {

using namespace bookstore;

struct Arguments {
    std::uint64_t seeds = 1'000;
    std::uint64_t first_seed = 1;
    std::optional<int> voters;
    const sim::Profile* profile = nullptr;
    std::uint64_t virtual_seconds = 3;
    std::optional<std::string_view> mutant;
};

constexpr auto usage =
    "usage: raft_simulator [--seeds N] [--first-seed S] [--nodes 1..9] [--virtual-seconds V] [--profile NAME]"
    " [--mutant NAME | --list-mutants]"
    "\n";

std::optional<Arguments> parse(int argc, char** argv) {
    Arguments arguments;
    for (int i = 1; i < argc; ++i) {
        const std::string_view option = argv[i];
        if (option == "--list-mutants") sim::list_mutants("raft");
        if (++i == argc) return std::nullopt;
        const std::string_view text = argv[i];
        const auto value = sim::parse_number(text);
        if (option == "--profile" && (arguments.profile = sim::find_profile(text)) != nullptr) continue;
        if (option == "--mutant" && sim::activate_mutant(text)) {
            arguments.mutant = text;
            continue;
        }
        if (!value) return std::nullopt;
        if (option == "--seeds")
            arguments.seeds = *value;
        else if (option == "--first-seed")
            arguments.first_seed = *value;
        else if (option == "--virtual-seconds")
            arguments.virtual_seconds = *value;
        else if (option == "--nodes" && *value >= 1 && *value <= 9)
            arguments.voters = static_cast<int>(*value);
        else
            return std::nullopt;
    }
    return arguments;
}

void print_replay(const Arguments& arguments, std::uint64_t seed) {
    std::cout << "replay: raft_simulator --seeds 1 --first-seed " << seed << " --virtual-seconds "
              << arguments.virtual_seconds;
    if (arguments.voters) std::cout << " --nodes " << *arguments.voters;
    if (arguments.profile != nullptr) std::cout << " --profile " << arguments.profile->name;
    if (arguments.mutant) std::cout << " --mutant " << *arguments.mutant;
    std::cout << std::endl;
}

int run(const Arguments& arguments) {
    sim::Report total;
    for (std::uint64_t i = 0; i < arguments.seeds; ++i) {
        const auto seed = arguments.first_seed + i;
        sim::current_seed = seed;
        try {
            const auto report =
                sim::Simulation({.seed = seed,
                                 .profile = arguments.profile,
                                 .voters = arguments.voters,
                                 .fault_time = std::chrono::seconds(arguments.virtual_seconds)})
                    .run();
            total.virtual_time += report.virtual_time;
            total.events += report.events;
            total.acknowledged += report.acknowledged;
        } catch (const std::exception& failure) {
            std::cout << "seed " << seed << ": " << failure.what() << '\n';
            print_replay(arguments, seed);
            return 1;
        }
    }
    const auto hours = std::chrono::duration<double, std::ratio<3600>>(total.virtual_time).count();
    std::cout << arguments.seeds << " seeds, " << hours << " virtual hours, " << total.events << " events, "
              << total.acknowledged << " commands acknowledged, no violation\n";
    return 0;
}

} // namespace

int main(int argc, char** argv) {
    const auto arguments = parse(argc, argv);
    if (!arguments) {
        std::cerr << usage;
        return 2;
    }
    sim::print_seed_on_abort();
    return run(*arguments);
}
