# Simulates whole shops in virtual time, with the real code of every layer above base. A run follows from its seed.
file(GLOB sources CONFIGURE_DEPENDS *.cpp)
list(FILTER sources EXCLUDE REGEX "main\\.cpp|_test\\.cpp")
add_library(shop_simulation OBJECT ${sources})
target_include_directories(shop_simulation PRIVATE ${CMAKE_SOURCE_DIR}/tests ${CMAKE_SOURCE_DIR}/src)
target_link_libraries(shop_simulation PUBLIC bookstore_ctl bookstore_verify bookstore_server PRIVATE bookstore_options)
target_compile_options(shop_simulation PRIVATE $<$<CONFIG:RelWithDebInfo>:-O1>)
set_target_properties(shop_simulation PROPERTIES UNITY_BUILD ${BOOKSTORE_UNITY} UNITY_BUILD_BATCH_SIZE 0)

bookstore_tests(sim_shop FOLDER . NEEDS verify server LIBRARIES shop_simulation LABEL sim)
set_tests_properties(sim_shop PROPERTIES COST 50)

add_executable(shop_simulator main.cpp)
target_include_directories(shop_simulator PRIVATE ${CMAKE_SOURCE_DIR}/tests ${CMAKE_SOURCE_DIR}/src)
target_link_libraries(shop_simulator PRIVATE shop_simulation bookstore_server test_options)
