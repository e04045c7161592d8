#pragma once
/// \file
/// All that the generated sources of bookstore_embed_folder include, so that they compile quickly.
#include <string_view>

namespace bookstore::http {

struct StaticFile {
    std::string_view name;
    std::string_view bytes;
    std::string_view gzip; ///< the same, compressed
};

} // namespace bookstore::http
