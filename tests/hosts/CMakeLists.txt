# Hosts of their own (tests/hosts/hosts), with the packages. Packages have release builds, so only that preset has these tests:
#     scripts/build release bookstored bookstorectl slow_sync
#     ctest --test-dir build/release -L hosts --verbose
if(CMAKE_BUILD_TYPE STREQUAL RelWithDebInfo)
  find_package(Python3 3.11 REQUIRED COMPONENTS Interpreter)
  foreach(part hosts_test.Packages hosts_test.Drills tls_test upgrade_test shop_guide_test backup_test grow_test entrance_test
               entrance_faults_test following_test life_test offsite_test readme_test)
    string(REGEX REPLACE "hosts_test.|_test" "" name hosts_${part})
    string(TOLOWER ${name} name)
    add_test(NAME ${name} COMMAND ${Python3_EXECUTABLE} -m unittest -v -f ${part} WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
    set_tests_properties(${name} PROPERTIES LABELS hosts TIMEOUT 7200 RUN_SERIAL TRUE ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
  endforeach()
endif()
