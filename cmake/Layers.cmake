# bookstore_layer(<name> [FOLDER <path>] [WITHOUT <subfolder>...] [NEEDS <layer>...] [LIBRARIES <target>...] [PRECOMPILES <header>])
#
# A layer is the folder pair include/bookstore/<path> and src/<path>, built as the static library bookstore_<name>,
# with _ for a /. The path defaults to the name. WITHOUT names the subfolders that are layers of their own.
# NEEDS are the layers whose headers it may include. Each call also appends a line "<name> <path> <needs>" to
# layers.txt in the build folder, which tests/checks/check-layers reads.
# PRECOMPILES names a file in cmake/pch, which the layers above reuse.
# Each folder of sources that BOOKSTORE_APART matches is a translation unit of its own, so that its edits compile little.

set(BOOKSTORE_LAYERS_FILE ${CMAKE_BINARY_DIR}/layers.txt)
file(WRITE ${BOOKSTORE_LAYERS_FILE} "")

# bookstore_part(<name> <layer>...)
#
# With BOOKSTORE_JOIN, the layers of a part are one translation unit. The templates that they share are then compiled
# once, which saves a third of the work, but only one processor can work on a part. Parts may need each other;
# a program that uses one of them then waits for both.
function(bookstore_part part)
  if(BOOKSTORE_JOIN)
    # A unity file has absolute paths, so ccache shares a part between checkouts only by its preprocessed text.
    list(REMOVE_ITEM CMAKE_CXX_COMPILER_LAUNCHER CCACHE_DEPEND=1)
    add_library(bookstore_${part} STATIC)
    target_compile_options(bookstore_${part} PRIVATE -fmacro-prefix-map=${CMAKE_SOURCE_DIR}/=)
    # Only a joined part can have a level of its own: layers share precompiled headers.
    if(part IN_LIST BOOKSTORE_OPTIMISED_PARTS)
      target_compile_options(bookstore_${part} PRIVATE -O1)
    endif()
  endif()
  foreach(layer ${ARGN})
    string(REPLACE / _ library bookstore_${layer})
    if(BOOKSTORE_JOIN)
      add_library(${library} ALIAS bookstore_${part})
      set(library bookstore_${part})
    else()
      add_library(${library} STATIC)
    endif()
    set(library_of_${layer} ${library} PARENT_SCOPE)
  endforeach()
endfunction()

function(bookstore_layer name)
  cmake_parse_arguments(ARG "" "FOLDER;PRECOMPILES" "WITHOUT;NEEDS;LIBRARIES" ${ARGN})
  if(NOT ARG_FOLDER)
    set(ARG_FOLDER ${name})
  endif()
  list(JOIN ARG_NEEDS " " needs)
  file(APPEND ${BOOKSTORE_LAYERS_FILE} "${name} ${ARG_FOLDER} ${needs}\n")

  set(target ${library_of_${name}})
  if(NOT target)
    message(FATAL_ERROR "the layer ${name} is in no bookstore_part()")
  endif()
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS RELATIVE ${CMAKE_SOURCE_DIR} src/${ARG_FOLDER}/*.cpp)
  file(GLOB_RECURSE headers CONFIGURE_DEPENDS RELATIVE ${CMAKE_SOURCE_DIR} include/bookstore/${ARG_FOLDER}/*.hpp)
  list(REMOVE_ITEM sources src/${ARG_FOLDER}/main.cpp)
  foreach(subfolder ${ARG_WITHOUT})
    list(FILTER sources EXCLUDE REGEX "^src/${ARG_FOLDER}/${subfolder}/")
    list(FILTER headers EXCLUDE REGEX "^include/bookstore/${ARG_FOLDER}/${subfolder}/")
  endforeach()
  target_sources(${target} PRIVATE ${sources} PUBLIC FILE_SET HEADERS BASE_DIRS ${CMAKE_SOURCE_DIR}/include FILES ${headers})
  target_include_directories(${target} PRIVATE ${CMAKE_SOURCE_DIR}/src)
  foreach(layer ${ARG_NEEDS})
    if(NOT library_of_${layer} STREQUAL target)
      target_link_libraries(${target} PUBLIC ${library_of_${layer}})
    endif()
  endforeach()
  target_link_libraries(${target} PUBLIC ${ARG_LIBRARIES} PRIVATE bookstore_options)
  set_target_properties(${target} PROPERTIES UNITY_BUILD ${BOOKSTORE_UNITY} UNITY_BUILD_BATCH_SIZE 0)
  if(name IN_LIST BOOKSTORE_FILE_BY_FILE)
    set_source_files_properties(${sources} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
  endif()

  set_target_properties(${target} PROPERTIES UNITY_BUILD_MODE GROUP)
  foreach(source ${sources})
    cmake_path(GET source PARENT_PATH folder)
    set(group joined)
    if(BOOKSTORE_APART AND folder MATCHES "^(${BOOKSTORE_APART})$")
      string(MAKE_C_IDENTIFIER ${folder} group)
    endif()
    set_source_files_properties(${source} PROPERTIES UNITY_GROUP ${group})
  endforeach()

  if(BOOKSTORE_JOIN)
    return()
  elseif(ARG_PRECOMPILES)
    target_precompile_headers(${target} PRIVATE ${CMAKE_SOURCE_DIR}/cmake/pch/${ARG_PRECOMPILES}.hpp)
    return()
  endif()
  foreach(provider protocol net base)
    if(provider IN_LIST ARG_NEEDS)
      target_precompile_headers(${target} REUSE_FROM bookstore_${provider})
      return()
    endif()
  endforeach()
endfunction()

# Puts a text file into a layer, as bookstore::<name>, an extern const std::string_view. The build follows the file's changes.
function(bookstore_embed layer file name)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${file})
  file(READ ${file} content)
  string(LENGTH "${content}" size) # the compiler needs seconds to count
  string(REGEX MATCH "^(.*)::([^:]*)$" _ "${name}")
  set(source ${CMAKE_BINARY_DIR}/embedded/${CMAKE_MATCH_2}.cpp)
  file(CONFIGURE OUTPUT ${source} @ONLY CONTENT [=[
#include <string_view>
namespace bookstore::@CMAKE_MATCH_1@ {
extern const std::string_view @CMAKE_MATCH_2@;
const std::string_view @CMAKE_MATCH_2@(R"embedded(@content@)embedded", @size@);
} // namespace bookstore::@CMAKE_MATCH_1@
]=])
  embedded_source(${layer} ${source})
endfunction()

function(embedded_source layer source)
  target_sources(${library_of_${layer}} PRIVATE ${source})
  # GCC and Clang take long string literals, and C++26's #embed, but warn of both. The bytes of #embed go up to 255.
  set_source_files_properties(${source} PROPERTIES COMPILE_OPTIONS "-w;-funsigned-char" SKIP_PRECOMPILE_HEADERS ON)
  # A change to a page or a text then compiles no other code.
  set_source_files_properties(${source} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
endfunction()

# A thin main: src/<name>/main.cpp over one layer, which holds everything else.
function(bookstore_executable name)
  cmake_parse_arguments(ARG "" "LAYER" "" ${ARGN})
  add_executable(${name} src/${name}/main.cpp)
  target_compile_definitions(${name} PRIVATE BOOKSTORED_VERSION="${BOOKSTORED_VERSION}")
  target_link_libraries(${name} PRIVATE bookstore_${ARG_LAYER} bookstore_options)
  # A package brings GCC's libstdc++ and libgcc in this folder, because Debian's are too old (scripts/package).
  set_target_properties(${name} PROPERTIES INSTALL_RPATH $ORIGIN/../lib/${name} BUILD_WITH_INSTALL_RPATH ON
                                           INSTALL_RPATH_USE_LINK_PATH ON)
  if(MOLD AND CMAKE_BUILD_TYPE STREQUAL Debug)
    target_link_options(${name} PRIVATE -fuse-ld=mold)
  endif()
endfunction()

# Replaces `files`, which are built pages, with copies in `folder` that keep only the HTML and the names without their hashes.
# No unit test reads the rest, and without it the test programs stay the same after an edit of a script or a style.
function(hollow_pages folder)
  file(REMOVE_RECURSE ${folder})
  string(REPEAT "[0-9A-Z]" 8 hash)
  foreach(file ${files})
    get_filename_component(name ${file} NAME)
    string(REGEX REPLACE "-${hash}\\." "-00000000." name ${name})
    set(content "left out")
    if(name MATCHES "\\.html$")
      file(READ ${file} content)
      string(REGEX REPLACE "-${hash}\\." "-00000000." content "${content}")
    endif()
    file(WRITE ${folder}/${name} "${content}")
  endforeach()
  file(GLOB files ${folder}/*)
  set(files ${files} PARENT_SCOPE)
endfunction()

# Puts the files of a folder into a layer, each also compressed, as bookstore::<name>, an
# extern const std::span<const bookstore::http::StaticFile>. The build follows their changes.
function(bookstore_embed_folder layer folder name)
  string(REGEX MATCH "^(.*)::([^:]*)$" _ "${name}")
  set(scope ${CMAKE_MATCH_1})
  set(variable ${CMAKE_MATCH_2})
  file(GLOB files CONFIGURE_DEPENDS ${folder}/*)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${files})
  if(BOOKSTORE_HOLLOW_PAGES AND folder MATCHES "^src/web/")
    hollow_pages(${CMAKE_BINARY_DIR}/embedded/${variable})
  endif()
  set(arrays "")
  set(entries "")
  file(MAKE_DIRECTORY ${CMAKE_BINARY_DIR}/embedded)
  set(ENV{SOURCE_DATE_EPOCH} 0) # keeps the time out of the compressed files
  foreach(file ${files})
    get_filename_component(file_name ${file} NAME)
    set(compressed ${CMAKE_BINARY_DIR}/embedded/${file_name}.gz)
    # The format `raw` stores no paths, and refuses the default encoding for them.
    file(ARCHIVE_CREATE OUTPUT ${compressed}.new PATHS ${file} FORMAT raw ENCODING OEM COMPRESSION GZip COMPRESSION_LEVEL 9)
    file(COPY_FILE ${compressed}.new ${compressed} ONLY_IF_DIFFERENT)
    string(APPEND entries "    {\"${file_name}\"")
    foreach(content ${file} ${compressed})
      # ccache does not follow #embed, so the array's name changes with the contents.
      file(SHA1 ${content} hash)
      string(MAKE_C_IDENTIFIER ${file_name}_${hash} array)
      string(APPEND arrays "constexpr char ${array}[] = {\n#embed \"${content}\" suffix(,)\n0};\n")
      string(APPEND entries ", {${array}, sizeof ${array} - 1}")
    endforeach()
    string(APPEND entries "},\n")
  endforeach()
  set(source ${CMAKE_BINARY_DIR}/embedded/${variable}.cpp)
  file(CONFIGURE OUTPUT ${source} @ONLY CONTENT [=[
#include <span>
#include <bookstore/platform/http/static_file.hpp>
namespace bookstore::@scope@ {
extern const std::span<const http::StaticFile> @variable@;
namespace {
@arrays@
constexpr http::StaticFile @variable@_array[] = {
@entries@};
} // namespace
const std::span<const http::StaticFile> @variable@(@variable@_array);
} // namespace bookstore::@scope@
]=])
  embedded_source(${layer} ${source})
endfunction()
