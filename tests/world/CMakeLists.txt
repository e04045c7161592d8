# Compares a shop in one process with real shelves and purses.
bookstore_tests(world FOLDER . NEEDS server ctl SOURCES correspondence.cpp counter.cpp inspector.cpp story.cpp LIBRARIES api_shop LABEL sim)
