# The real programs, started as a user starts them. One CTest test per file; they need only Python's standard library.
find_package(Python3 3.11 REQUIRED COMPONENTS Interpreter)

# Libraries for LD_PRELOAD, found beside the programs: a slow disk for scripts/fault/slow-disk, and host names.
foreach(library slow_sync fake_names)
  add_library(${library} MODULE ${CMAKE_SOURCE_DIR}/tests/support/${library}.cpp)
  target_link_libraries(${library} PRIVATE bookstore_options ${CMAKE_DL_LIBS})
  set_target_properties(${library} PROPERTIES PREFIX "" LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
  if(BOOKSTORE_SANITIZE)
    # It is loaded into the shell that starts the process, too, which knows of no sanitizer.
    target_compile_options(${library} PRIVATE -fno-sanitize=all)
    target_link_options(${library} PRIVATE -fno-sanitize=all)
  endif()
endforeach()

set(system_environment SHOP_BIN=${CMAKE_BINARY_DIR} PYTHONDONTWRITEBYTECODE=1)
if(BOOKSTORE_SANITIZE)
  # A report is found in the process's log when its shop ends; memory is the sanitizer's.
  list(APPEND system_environment SHOP_SANITIZED=1 "TSAN_OPTIONS=halt_on_error=0 exitcode=66" UBSAN_OPTIONS=print_stacktrace=1)
endif()

file(GLOB_RECURSE system_tests CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *_test.py)
foreach(file ${system_tests})
  get_filename_component(name ${file} NAME_WE)
  add_test(NAME system_${name} COMMAND ${Python3_EXECUTABLE} -m unittest -v ${file}
           WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  set_tests_properties(system_${name} PROPERTIES LABELS system TIMEOUT 1800
    ENVIRONMENT "${system_environment}")
endforeach()
set_tests_properties(system_story_test PROPERTIES LABELS "system;quick" COST 100)
# It needs the programs of the last release in RELEASED_BIN.
set_tests_properties(system_upgrade_test PROPERTIES LABELS "system;long")
set_tests_properties(system_postfix_test PROPERTIES LABELS "system;long")

# A core has four slots. These tests keep a core busy, or half of one; the others mostly wait.
foreach(name bench_day bench_everything bench_growth bench_orders bench_reads bench_writes generated_client overload)
  set_tests_properties(system_${name}_test PROPERTIES PROCESSORS 4)
endforeach()
foreach(name postgres_example releases tools torture torture_checkouts)
  set_tests_properties(system_${name}_test PROPERTIES PROCESSORS 2)
endforeach()

# Long tests start first. The cost is about a test's seconds.
foreach(test fault_scripts=90 own_drill=70 whole=60 resize=80 bench_orders=60 demo=60 overload=60 rolling=60 releases=70 faults=45 alerts=40
             scrub=45 dead_process=35 stripe=35 reproduce=40 restore=40 audit=35 certificates=35 chaos=35 exactly_once=35 process=35
             openapi=30 torture_checkouts=40 following=40 upgrade=50 true_alarms=100)
  string(REGEX MATCH "(.*)=(.*)" matched ${test})
  set_tests_properties(system_${CMAKE_MATCH_1}_test PROPERTIES COST ${CMAKE_MATCH_2})
endforeach()
