# The language, the warnings and what the sanitizer presets switch on; nothing about the project's parts.

if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16)
  message(FATAL_ERROR "The build needs GCC 16 or later, but ${CMAKE_CXX_COMPILER} is GCC ${CMAKE_CXX_COMPILER_VERSION}. "
                      "Name another compiler in CXX, and remove ${CMAKE_BINARY_DIR}.")
endif()
# Clang looks for libstdc++ only among the distribution's GCCs, which may be older than the default one.
if(CMAKE_CXX_COMPILER_ID STREQUAL Clang AND NOT CMAKE_CROSSCOMPILING)
  execute_process(COMMAND g++ -print-libgcc-file-name OUTPUT_VARIABLE libgcc COMMAND_ERROR_IS_FATAL ANY)
  cmake_path(GET libgcc PARENT_PATH gcc_folder)
  add_compile_options(--gcc-install-dir=${gcc_folder})
  add_link_options(--gcc-install-dir=${gcc_folder})
endif()

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF) # there are none, and scanning would turn unity builds off
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_VERIFY_INTERFACE_HEADER_SETS ON)

if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE RelWithDebInfo CACHE STRING "" FORCE)
endif()

# What is shipped has the flags of Debian 13's dpkg-buildflags with hardening=+all.
# tests/checks/check-hardening checks them.
if(CMAKE_BUILD_TYPE MATCHES "^(Release|RelWithDebInfo|MinSizeRel)$")
  add_compile_options($<$<NOT:$<STREQUAL:$<TARGET_PROPERTY:TYPE>,MODULE_LIBRARY>>:-fPIE>)
  add_link_options($<$<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>:-pie>)
  add_compile_options(-fstack-protector-strong -fstack-clash-protection)
  if(NOT CMAKE_CXX_FLAGS MATCHES _FORTIFY_SOURCE) # a distribution may ask for a higher level
    add_compile_options(-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2)
  endif()
  if(CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
    add_compile_options(-fcf-protection)
  elseif(CMAKE_SYSTEM_PROCESSOR STREQUAL aarch64)
    add_compile_options(-mbranch-protection=standard)
  endif()
  add_link_options(LINKER:-z,relro,-z,now)
  add_link_options(LINKER:--as-needed,--build-id,--enable-new-dtags) # defaults of Debian's GCC, but not of every other
  # Leaving out these passes shortens the build. tests/bench/builds compares the speed of two builds.
  add_compile_options("$<$<CXX_COMPILER_ID:GNU>:-fno-schedule-insns2;-fno-ipa-icf;-fno-ipa-modref;-fno-gcse>"
                      "$<$<CXX_COMPILER_ID:GNU>:-fno-rerun-cse-after-loop;-fno-devirtualize-speculatively>")
endif()

# A clean build is faster this way, a build after a small change is slower.
option(BOOKSTORE_UNITY "Compile each layer as one translation unit" ON)
set(BOOKSTORE_APART "" CACHE STRING "A pattern of the folders that are not joined with others (cmake/Layers.cmake)")
option(BOOKSTORE_JOIN "Join the layers into a few translation units (cmake/Layers.cmake)" OFF)
set(BOOKSTORE_FILE_BY_FILE "" CACHE STRING "Layers that are compiled file by file, even with BOOKSTORE_UNITY")

set(BOOKSTORE_SANITIZE "" CACHE STRING "Sanitizers for every target, e.g. address,undefined or thread")

find_program(MOLD mold) # links the tests and unoptimised programs sooner
# Debian 13's mold cannot read the script with which GCC links libatomic, and no program needs that library.
add_link_options($<$<CXX_COMPILER_ID:GNU>:-fno-link-libatomic>)
find_program(CCACHE ccache)
if(CCACHE AND NOT CMAKE_SOURCE_DIR MATCHES "[$]") # ccache takes a $ in CCACHE_BASEDIR for a variable
  # Precompiled headers are hashed by content; without these a second build directory or checkout shares nothing.
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env
      CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime
      CCACHE_DEPEND=1 CCACHE_COMPRESSLEVEL=-3 CCACHE_NOHASHDIR=1 CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} ${CCACHE})
endif()

add_library(bookstore_options INTERFACE)
# Off for users and packages: a newer compiler or library may warn about correct code.
option(BOOKSTORE_WERROR "Look for warnings, and treat them as errors" OFF)
if(BOOKSTORE_WERROR)
  target_compile_options(bookstore_options INTERFACE -Werror)
endif()

if(BOOKSTORE_WERROR)
  target_compile_options(bookstore_options INTERFACE
    -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wsign-conversion -Wnon-virtual-dtor
    -Woverloaded-virtual -Wcast-qual -Wformat=2 -Wnull-dereference
    # GCC reports these wrongly inside Asio's coroutines and the standard library.
    $<$<CXX_COMPILER_ID:GNU>:-Wno-null-dereference -Wno-mismatched-new-delete>
    -Wno-cpp) # Debian 12's Abseil includes <ciso646>, which has a #warning
else()
  target_compile_options(bookstore_options INTERFACE -w) # looking for them takes time
endif()

if(BOOKSTORE_UNITY)
  # Joining files causes these warnings.
  target_compile_options(bookstore_options INTERFACE -Wno-shadow "$<$<CXX_COMPILER_ID:GNU>:-Wshadow=local;-Wno-subobject-linkage>")
endif()

if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # GCC collects no garbage below this size, which saves a tenth of its time; scripts/build allows for the memory.
  target_compile_options(bookstore_options INTERFACE --param=ggc-min-heapsize=$<IF:$<BOOL:${BOOKSTORE_JOIN}>,4000000,1000000>)
endif()
option(BOOKSTORE_FUZZ "Build the fuzz targets for libFuzzer (clang only)" OFF)
if(BOOKSTORE_FUZZ)
  add_compile_options(-fsanitize=fuzzer-no-link)
endif()
if(BOOKSTORE_SANITIZE)
  add_compile_options(-fsanitize=${BOOKSTORE_SANITIZE} -fno-omit-frame-pointer -fno-sanitize-recover=all)
  add_link_options(-fsanitize=${BOOKSTORE_SANITIZE})
endif()
