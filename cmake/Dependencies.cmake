# Everything from Debian's packages (scripts/setup installs them); docs/design/dependencies.md says why each is there.

find_package(Boost 1.81 REQUIRED CONFIG COMPONENTS json program_options url)
find_package(OpenSSL 3 REQUIRED)
find_package(SQLite3 3.40 REQUIRED)
find_package(ICU 72 REQUIRED COMPONENTS uc i18n)
find_package(EXPAT 2.5 REQUIRED)
find_package(LibXml2 2.9.14 REQUIRED)
find_package(CURL 7.88 REQUIRED)
find_package(ZLIB REQUIRED)
find_package(Threads REQUIRED)
find_package(absl REQUIRED CONFIG)
find_package(spdlog REQUIRED)
find_package(prometheus-cpp REQUIRED CONFIG)
find_package(PkgConfig REQUIRED)
pkg_check_modules(systemd REQUIRED IMPORTED_TARGET libsystemd)
pkg_check_modules(xxhash REQUIRED IMPORTED_TARGET libxxhash)
pkg_check_modules(zip REQUIRED IMPORTED_TARGET libzip)
pkg_check_modules(cmark REQUIRED IMPORTED_TARGET libcmark-gfm)
# The tables and bare links are in a library and a package of their own.
find_library(CMARK_EXTENSIONS cmark-gfm-extensions HINTS ${cmark_LIBRARY_DIRS} REQUIRED)
target_link_libraries(PkgConfig::cmark INTERFACE ${CMARK_EXTENSIONS})

# Asio and Beast are compiled once, in src/platform/net/asio_impl.cpp, not into every file that includes them.
add_library(asio_settings INTERFACE)
target_compile_definitions(asio_settings INTERFACE
  BOOST_ASIO_SEPARATE_COMPILATION BOOST_BEAST_SEPARATE_COMPILATION
  BOOST_ASIO_NO_DEPRECATED BOOST_ASIO_DISABLE_BOOST_COROUTINE)
target_link_libraries(asio_settings INTERFACE Boost::headers Threads::Threads)
