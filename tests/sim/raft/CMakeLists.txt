# The consensus core in virtual time, with faults of every kind. Each run follows from its seed.
add_library(raft_simulation OBJECT checker.cpp disk.cpp faults.cpp node.cpp simulation.cpp)
target_include_directories(raft_simulation PRIVATE ${CMAKE_SOURCE_DIR}/tests ${CMAKE_SOURCE_DIR}/src)
target_link_libraries(raft_simulation PUBLIC bookstore_base PRIVATE bookstore_options)
set_target_properties(raft_simulation PROPERTIES UNITY_BUILD ${BOOKSTORE_UNITY} UNITY_BUILD_BATCH_SIZE 0)

bookstore_tests(sim_raft FOLDER . NEEDS consensus LIBRARIES raft_simulation LABEL sim)

add_executable(raft_simulator main.cpp)
target_include_directories(raft_simulator PRIVATE ${CMAKE_SOURCE_DIR}/tests ${CMAKE_SOURCE_DIR}/src)
target_link_libraries(raft_simulator PRIVATE raft_simulation bookstore_consensus bookstore_options)
