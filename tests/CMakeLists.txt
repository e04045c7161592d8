# bookstore_tests(<name> FOLDER <dir> NEEDS <layer>... [SOURCES <helper>...] [LIBRARIES <target>...] [LABEL l] [HALVES]
#                 [ONLY_TOP | WITHOUT_TOP])
#
# Every *_test.cpp below FOLDER becomes part of the Catch2 program <name>, which CTest runs as one test.
# ONLY_TOP takes the files directly in FOLDER, and WITHOUT_TOP those of its subfolders.
# With HALVES, it runs every second file as <name>_2, so that two processors can share a long program.
# The files are compiled as one, so each has a namespace of its own name.
# The configuration fails when a *_test.cpp belongs to no program.

# Optimising or hardening the tests' own code would cost more time than it saves.
add_library(test_options INTERFACE)
target_include_directories(test_options INTERFACE ${CMAKE_SOURCE_DIR}/tests ${CMAKE_SOURCE_DIR}/src)
target_compile_options(test_options INTERFACE -O0 $<$<NOT:$<CONFIG:Debug>>:-g0> -U_FORTIFY_SOURCE
                       -fno-stack-protector $<$<BOOL:${BOOKSTORE_FUZZ}>:-fno-sanitize=fuzzer-no-link>)
target_compile_options(test_options INTERFACE $<$<CXX_COMPILER_ID:GNU>:-ffold-simple-inlines>) # no calls of std::move
# Catch2's macros use __COUNTER__. The option has a target of its own because it must come after -Wpedantic.
add_library(catch_options INTERFACE)
target_compile_options(catch_options INTERFACE $<$<CXX_COMPILER_ID:Clang>:-Wno-c2y-extensions>)
target_link_libraries(test_options INTERFACE bookstore_options catch_options)
if(MOLD)
  add_link_options(-fuse-ld=mold)
endif()

find_package(Catch2 REQUIRED)
if(Catch2_VERSION VERSION_LESS 3)
  add_library(catch_main STATIC unit/main.cpp)
  target_link_libraries(catch_main PUBLIC Catch2::Catch2 PRIVATE test_options)
else()
  add_library(catch_main INTERFACE)
  target_include_directories(catch_main INTERFACE support/catch3)
  target_link_libraries(catch_main INTERFACE Catch2::Catch2WithMain)
endif()

set_property(GLOBAL PROPERTY BOOKSTORE_TEST_FILES "")

set(BOOKSTORE_TEST_FILTER "" CACHE STRING "The Catch2 tests that CTest runs, e.g. ~[heavy]; empty: all")

function(bookstore_tests name)
  cmake_parse_arguments(ARG "HALVES;ONLY_TOP;WITHOUT_TOP" "FOLDER;LABEL" "NEEDS;SOURCES;LIBRARIES" ${ARGN})
  file(REAL_PATH ${ARG_FOLDER} folder)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${folder}/*_test.cpp)
  file(GLOB top ${folder}/*_test.cpp)
  if(ARG_ONLY_TOP)
    set(sources ${top})
  elseif(ARG_WITHOUT_TOP)
    list(REMOVE_ITEM sources ${top})
  endif()
  set_property(GLOBAL APPEND PROPERTY BOOKSTORE_TEST_FILES ${sources})
  if(NOT sources)
    message(FATAL_ERROR "test program ${name}: no *_test.cpp below tests/${ARG_FOLDER}")
  endif()
  list(TRANSFORM ARG_NEEDS PREPEND bookstore_ OUTPUT_VARIABLE needed)
  add_executable(${name} ${sources} ${ARG_SOURCES})
  target_link_libraries(${name} PRIVATE catch_main ${needed} ${ARG_LIBRARIES} test_options)
  # Of several copies of a template, mold keeps the first. So these optimised libraries go before the tests.
  if(MOLD AND NOT CMAKE_BINARY_DIR MATCHES "[$]") # CMake escapes a $ in link options twice
    foreach(library bookstore_base ${needed})
      target_link_options(${name} PRIVATE $<TARGET_FILE:${library}>)
    endforeach()
  endif()
  set_target_properties(${name} PROPERTIES UNITY_BUILD ${BOOKSTORE_UNITY} UNITY_BUILD_BATCH_SIZE 0)
  set(tests ${name})
  if(ARG_HALVES)
    list(LENGTH sources count)
    math(EXPR last "${count} - 1")
    foreach(index RANGE 1 ${last} 2)
      list(GET sources ${index} file)
      get_filename_component(file ${file} NAME_WE)
      string(APPEND first_half "~[#${file}]")
      list(APPEND second_half "[#${file}]~[.]${BOOKSTORE_TEST_FILTER}")
    endforeach()
    list(JOIN second_half , second_half)
    add_test(NAME ${name} COMMAND ${name} --filenames-as-tags "${first_half}~[.]${BOOKSTORE_TEST_FILTER}")
    add_test(NAME ${name}_2 COMMAND ${name} --filenames-as-tags "${second_half}")
    list(APPEND tests ${name}_2)
  else()
    add_test(NAME ${name} COMMAND ${name} ${BOOKSTORE_TEST_FILTER})
  endif()
  set_tests_properties(${tests} PROPERTIES LABELS "${ARG_LABEL}" TIMEOUT 1200 PROCESSORS 4)
endfunction()

option(BOOKSTORE_UNIT_TESTS "Build the unit tests unless targets are named" ON)
add_custom_target(unit_tests) # what scripts/test -L unit builds
add_custom_target(quick_unit_tests) # what scripts/test builds: all but unit_retail
set(roles_tests_need server)
set(api_tests_need server ctl)
set(ctl_tests_need lab)
set(api_tests_options ONLY_TOP)
set(asio_layers net http rpc cluster replication offline outside protocol papers findings roles api retail ctl lab)
foreach(layer base record shop import verify consensus storage ${asio_layers})
  if(NOT ${layer}_tests_need)
    set(${layer}_tests_need ${layer})
  endif()
  if(layer STREQUAL retail)
    bookstore_tests(unit_retail FOLDER unit/api NEEDS server ctl LABEL unit WITHOUT_TOP HALVES) # the features' API
  else()
    bookstore_tests(unit_${layer} FOLDER unit/${layer} NEEDS ${${layer}_tests_need} LABEL unit ${${layer}_tests_options})
    add_dependencies(quick_unit_tests unit_${layer})
  endif()
  add_dependencies(unit_tests unit_${layer})
  if(NOT BOOKSTORE_UNIT_TESTS)
    set_target_properties(unit_${layer} PROPERTIES EXCLUDE_FROM_ALL ON)
  endif()
  if(layer STREQUAL "net") # the layers' precompiled headers have another optimisation level
    target_precompile_headers(unit_net PRIVATE ${CMAKE_SOURCE_DIR}/cmake/pch/asio.hpp <catch2/catch.hpp>)
  elseif(layer IN_LIST asio_layers)
    target_precompile_headers(unit_${layer} REUSE_FROM unit_net)
  endif()
endforeach()
set_tests_properties(unit_retail unit_retail_2 PROPERTIES COST 60) # long tests start first
set_tests_properties(unit_api unit_roles unit_shop unit_storage PROPERTIES COST 30)
set_tests_properties(unit_ctl unit_http unit_outside PROPERTIES PROCESSORS 2 COST 20) # these mostly wait for timers
add_library(api_shop OBJECT unit/api/client.cpp unit/api/outside.cpp unit/api/shop.cpp sim/shop/loop.cpp
                            sim/shop/network.cpp)
target_link_libraries(api_shop PRIVATE catch_main bookstore_server bookstore_ctl test_options)
set_target_properties(api_shop PROPERTIES UNITY_BUILD ${BOOKSTORE_UNITY} UNITY_BUILD_BATCH_SIZE 0)
target_precompile_headers(api_shop REUSE_FROM unit_net)
target_link_libraries(unit_api PRIVATE api_shop)
target_link_libraries(unit_retail PRIVATE api_shop)
# Only for these files: with an absolute path in its flags, ccache cannot share an object between checkouts.
set_source_files_properties(unit/cluster/config_manual_test.cpp unit/shop/replay_test.cpp PROPERTIES
                            COMPILE_DEFINITIONS "PROJECT_FOLDER=\"${CMAKE_SOURCE_DIR}\"")
set(Python3_ROOT_DIR /usr CACHE PATH "Where to look for Python first; the distribution's is optimised")
foreach(part sim world costs scenario fuzz browser containers hosts model system) # long compilations first
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${part}/CMakeLists.txt)
    add_subdirectory(${part})
  endif()
endforeach()

file(GLOB_RECURSE on_disk CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_test.cpp)
get_property(in_targets GLOBAL PROPERTY BOOKSTORE_TEST_FILES)
list(REMOVE_ITEM on_disk ${in_targets})
if(on_disk)
  message(FATAL_ERROR "tests in no target: ${on_disk}")
endif()

# For tests/bench/orders.
add_executable(make_orders tools/make_orders.cpp)
target_link_libraries(make_orders PRIVATE bookstore_replication bookstore_shop bookstore_storage bookstore_options)
set_target_properties(make_orders PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
add_custom_target(system_helpers DEPENDS slow_sync fake_names make_orders) # what system tests need beside the programs

# For tests/tools/update-openapi.
add_executable(print_schemas tools/print_schemas.cpp)
target_link_libraries(print_schemas PRIVATE bookstore_server Boost::json test_options)
set_target_properties(print_schemas PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
add_custom_target(openapi COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/tools/update-openapi $<TARGET_FILE:print_schemas>)
add_test(NAME openapi_schemas COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/tools/update-openapi $<TARGET_FILE:print_schemas> --check)
set_tests_properties(openapi_schemas PROPERTIES LABELS style)

add_test(NAME layering COMMAND ${CMAKE_SOURCE_DIR}/tests/checks/check-layers ${CMAKE_BINARY_DIR}/layers.txt)
set_tests_properties(layering PROPERTIES LABELS style)

add_test(NAME links COMMAND ${CMAKE_SOURCE_DIR}/tests/checks/check-links)
set_tests_properties(links PROPERTIES LABELS style)

add_test(NAME format WORKING_DIRECTORY ${CMAKE_SOURCE_DIR}
         COMMAND find include scripts src tests cmake -name node_modules -prune -o -name *.[ch]pp
                 -exec clang-format-22 --dry-run -Werror {} +)
set_tests_properties(format PROPERTIES LABELS style PROCESSORS 4)
