# The protocols of the cache and the journal, explored exhaustively; without Spin the tests count as skipped.
file(GLOB models CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.pml)
foreach(model ${models})
  get_filename_component(name ${model} NAME_WE)
  add_test(NAME model_${name} COMMAND ${CMAKE_SOURCE_DIR}/tests/checks/reuse model_${name} ${models} spin cc --
                                      ${CMAKE_CURRENT_SOURCE_DIR}/check ${model}
           WORKING_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})
  set_tests_properties(model_${name} PROPERTIES LABELS model TIMEOUT 2400 SKIP_RETURN_CODE 77 PROCESSORS 4)
endforeach()
set_tests_properties(model_coherence model_corrections model_leases PROPERTIES LABELS "model;long" COST 100)
