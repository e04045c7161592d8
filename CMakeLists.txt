cmake_minimum_required(VERSION 4.4)
project(bookstored VERSION 0.7.0 LANGUAGES CXX
        DESCRIPTION "The replicated stock and order service of a bookshop")

list(APPEND CMAKE_MODULE_PATH ${CMAKE_CURRENT_SOURCE_DIR}/cmake)
include(Toolchain)

# What --version and /v1/status show. A release build in a Git checkout adds its commit, so that hosts can be compared
# during an upgrade.
set(BOOKSTORED_VERSION ${PROJECT_VERSION})
if(CMAKE_BUILD_TYPE STREQUAL RelWithDebInfo)
  execute_process(COMMAND ${CMAKE_SOURCE_DIR}/scripts/commit-version
                  WORKING_DIRECTORY ${CMAKE_SOURCE_DIR} OUTPUT_VARIABLE commit OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
  string(APPEND BOOKSTORED_VERSION "${commit}")
elseif(CMAKE_BUILD_TYPE STREQUAL Debug)
  string(APPEND BOOKSTORED_VERSION +unoptimised)
endif()

include(Dependencies)
include(Layers)

# The largest part comes first, so that it starts first. It should take no longer than the others together.
# The rules change most often, so they are a part of their own.
bookstore_part(service protocol outside papers findings
               roles/group roles/link roles/catalog roles/order roles/frontend server)
bookstore_part(platform base verify consensus storage net http rpc cluster replication)
bookstore_part(rules record shop import)
if(CMAKE_BUILD_TYPE STREQUAL Debug AND NOT BOOKSTORE_SANITIZE)
  # The demo waits only for these parts, so both processors share the last one.
  bookstore_part(commands ctl)
  bookstore_part(tools offline legacy lab)
else()
  bookstore_part(commands offline legacy ctl lab)
endif()

# Folders are layers. NEEDS are the layers that a layer may include; the test `layering` refuses any other include.
bookstore_layer(base   FOLDER platform/base PRECOMPILES standard
                LIBRARIES Boost::json OpenSSL::Crypto ICU::i18n ICU::uc absl::time spdlog::spdlog prometheus-cpp::core PkgConfig::xxhash)
bookstore_layer(record FOLDER platform/record NEEDS base LIBRARIES Boost::json)
bookstore_layer(net    FOLDER platform/net    NEEDS base LIBRARIES Boost::headers asio_settings OpenSSL::SSL PRECOMPILES asio)
bookstore_layer(http   FOLDER platform/http   NEEDS net base LIBRARIES Boost::json Boost::url OpenSSL::Crypto)
bookstore_layer(rpc    FOLDER platform/rpc    NEEDS http net base)

bookstore_layer(consensus   FOLDER raft/consensus   NEEDS base)
bookstore_layer(storage     FOLDER raft/storage     NEEDS base LIBRARIES SQLite3::SQLite3)
bookstore_layer(replication FOLDER raft/replication NEEDS consensus rpc net storage base)

bookstore_layer(shop WITHOUT files NEEDS record base LIBRARIES absl::btree PRECOMPILES shop)
bookstore_layer(import FOLDER shop/files NEEDS shop record base LIBRARIES Boost::json ICU::i18n EXPAT::EXPAT LibXml2::LibXml2 PkgConfig::zip)
bookstore_embed(import src/shop/files/columns/names.txt shop::files::names_text)
bookstore_embed(import src/shop/files/words.txt shop::files::words_text)
bookstore_embed(import src/shop/files/cards/card_names.txt shop::files::card_names_text)

bookstore_layer(cluster  NEEDS rpc http net shop record base LIBRARIES Boost::program_options Boost::url ICU::i18n)
bookstore_layer(protocol NEEDS replication consensus cluster rpc http net shop record base LIBRARIES Boost::json ICU::i18n PRECOMPILES protocol)

bookstore_layer(outside  FOLDER services/outside  NEEDS cluster http net shop record base LIBRARIES Boost::json Boost::url OpenSSL::Crypto CURL::libcurl)
bookstore_layer(papers   FOLDER services/papers   NEEDS protocol outside cluster http shop record base LIBRARIES Boost::json ICU::i18n PkgConfig::cmark)
bookstore_layer(findings FOLDER services/findings NEEDS papers protocol outside cluster http net shop record base LIBRARIES Boost::json)
bookstore_embed_folder(papers src/services/papers/templates papers::template_files)
bookstore_embed_folder(papers src/services/papers/languages papers::language_files)

set(below_roles protocol outside cluster replication consensus storage rpc http net import shop record base)
bookstore_layer(roles/group    NEEDS ${below_roles})
bookstore_layer(roles/link     NEEDS roles/group ${below_roles})
bookstore_layer(roles/catalog  NEEDS roles/link roles/group ${below_roles} LIBRARIES absl::btree ICU::i18n)
bookstore_layer(roles/order    NEEDS roles/link roles/group papers ${below_roles})
bookstore_layer(roles/frontend NEEDS roles/link roles/group findings papers ${below_roles} LIBRARIES ZLIB::ZLIB)
bookstore_embed(roles/frontend docs/openapi.json roles::frontend::openapi_json)
bookstore_embed_folder(roles/frontend src/web/dist/bookstored roles::frontend::web_files)

bookstore_layer(server FOLDER bookstored NEEDS roles/frontend roles/order roles/catalog roles/group findings ${below_roles}
                LIBRARIES PkgConfig::systemd absl::failure_signal_handler absl::stacktrace absl::symbolize)

bookstore_layer(verify  FOLDER bookstorectl/verify  NEEDS base LIBRARIES Boost::json)
bookstore_layer(offline FOLDER bookstorectl/offline NEEDS replication consensus storage shop record base)
bookstore_layer(legacy  FOLDER bookstorectl/legacy  NEEDS offline storage shop record base)
bookstore_layer(ctl     FOLDER bookstorectl WITHOUT verify offline legacy lab NEEDS legacy offline findings papers ${below_roles})
bookstore_layer(lab     FOLDER bookstorectl/lab     NEEDS ctl verify ${below_roles})
bookstore_embed(lab etc/classics.csv ctl::demo::classics_csv)
bookstore_embed_folder(lab etc/classics ctl::demo::classics_files)
bookstore_embed_folder(lab src/web/dist/bookstorectl ctl::demo::page_files)

bookstore_executable(bookstored   LAYER server)
bookstore_executable(bookstorectl LAYER lab)

include(CTest)
if(BUILD_TESTING)
  add_subdirectory(tests)
endif()

include(Install)
