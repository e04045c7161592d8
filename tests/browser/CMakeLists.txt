# The web pages in a headless Chromium. Debian's python3 has the package selenium; where something is missing, the tests
# say so and are skipped.
find_program(BROWSER_PYTHON python3 PATHS /usr/bin NO_DEFAULT_PATH)
if(NOT BROWSER_PYTHON)
  message(STATUS "no /usr/bin/python3: the tests of the web pages are left out")
  return()
endif()

file(GLOB browser_tests CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_test.py)
foreach(file ${browser_tests})
  get_filename_component(name ${file} NAME_WE)
  add_test(NAME browser_${name} COMMAND ${BROWSER_PYTHON} -m unittest -v ${name} WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  set_tests_properties(browser_${name} PROPERTIES LABELS browser TIMEOUT 1800 PROCESSORS 4 COST 15
    ENVIRONMENT "SHOP_BIN=${CMAKE_BINARY_DIR};PYTHONPATH=${CMAKE_CURRENT_SOURCE_DIR}/../system;PYTHONDONTWRITEBYTECODE=1")
endforeach()

# These wait for elections and repetitions half of the time.
set_tests_properties(browser_console_test PROPERTIES PROCESSORS 2 COST 25)
set_tests_properties(browser_checkout_test browser_lab_test browser_office_test PROPERTIES PROCESSORS 2 COST 45)
set_tests_properties(browser_lessons_test PROPERTIES PROCESSORS 2 COST 70)
