# A program of its own, because it replaces operator new. So do the sanitizers.
bookstore_tests(costs FOLDER . NEEDS server ctl LIBRARIES api_shop LABEL sim)
target_precompile_headers(costs REUSE_FROM unit_net)
if(BOOKSTORE_SANITIZE)
  set_tests_properties(costs PROPERTIES DISABLED ON)
  set_target_properties(costs PROPERTIES EXCLUDE_FROM_ALL ON)
endif()
