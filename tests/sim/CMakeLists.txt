# Each simulator is a program, and a test that runs fixed seeds, and further ones for SIMULATION_SECONDS (environment).
add_subdirectory(shop)
add_subdirectory(raft)

# simulator_tests(<name> HUNT <option>... FRESH_SEEDS <count> MUTANTS <name>...)
#
# The simulator must find the deliberate defects MUTANTS. The long tests try all defects, and seeds from the clock.
function(simulator_tests name)
  cmake_parse_arguments(ARG "" FRESH_SEEDS "HUNT;MUTANTS" ${ARGN})
  set(simulator $<TARGET_FILE:${name}_simulator>)
  set(test sim_${name})
  list(JOIN ARG_MUTANTS " " mutants)
  foreach(hunt mutants all_mutants)
    add_test(NAME ${test}_${hunt} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/hunt-mutants ${simulator} ${ARG_HUNT})
  endforeach()
  add_test(NAME ${test}_fresh_seeds COMMAND sh -c [["$0" --first-seed "$(date +%s)" --seeds "$1"]] ${simulator} ${ARG_FRESH_SEEDS})
  set_tests_properties(${test}_mutants PROPERTIES LABELS sim TIMEOUT 1200 PROCESSORS 4 ENVIRONMENT "MUTANTS=${mutants}")
  set_tests_properties(${test}_all_mutants ${test}_fresh_seeds PROPERTIES LABELS "sim;long" TIMEOUT 3600 PROCESSORS 4 COST 100)
endfunction()

# The rarest defect, changes-before-own-commit, can take over 5,000 seeds of 3 ms each.
simulator_tests(raft HUNT --seeds 50000 --virtual-seconds 1 FRESH_SEEDS 1000
                MUTANTS acks-before-sync ignores-log-in-vote reads-without-confirmation counts-learners)
simulator_tests(shop HUNT --seeds 1000 FRESH_SEEDS 200
                MUTANTS hits-without-lease takes-copies-again skips-entry forgets-digest ignores-expected-total
                        ignores-late-payment reads-stale-customer trusts-own-clock drops-refused-mail
                        refunds-at-average-rate repeats-invoice-number overtakes-queue gives-copy-twice
                        takes-from-oldest undo-keeps-stock keeps-whole-discount forgets-refund-purpose keeps-write-off
                        overdraws-gift-card forgets-refused-checkout forgets-deposed-renewals admits-unconfirmed
                        admits-twin takes-refusal-for-death counts-death-as-registration)
set_tests_properties(sim_shop_mutants PROPERTIES COST 50)

# Short enough for a build that is not optimised. The fifth shop has a checkout.
add_test(NAME sim_shop_short COMMAND shop_simulator --seeds 5)
set_tests_properties(sim_shop_short PROPERTIES LABELS "sim;quick" TIMEOUT 600 PROCESSORS 4)
