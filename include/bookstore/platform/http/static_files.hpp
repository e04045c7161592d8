#pragma once
/// \file
/// Web pages that are compiled into the program: see bookstore_embed_folder in cmake/Layers.cmake.
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <bookstore/platform/http/message.hpp>
#include <bookstore/platform/http/static_file.hpp>

namespace bookstore::http {

/// The contents of a file that must be there.
std::string_view content_of(std::span<const StaticFile> files, std::string_view name);

/// GET of a file whose name changes with its contents (app-3F2A.js): browsers may keep it for ever. The name
/// is the route's capture. During an upgrade, a page may come from a process of another version than its
/// files: for a name with another hash, the response is the file that this process has, and is not cached.
Response static_file_response(std::span<const StaticFile> files, const Request& request);

/// Whether the header lists gzip, with a weight above 0 or none. Does not allocate.
bool accepts_gzip(std::string_view accept_encoding);

/// The response from which prepare_head() has made `head`, without its body.
Response from_prepared_head(std::string_view head);

/// Allows what the page's own server has, images from `image_origins`, and a style element with the contents
/// `style`.
std::string content_security_policy(std::span<const std::string> image_origins, std::string_view style = {},
                                    bool has_forms = false);

/// An HTML page, which browsers check for a newer version each time. Its content security policy allows what
/// its own server has, and nothing in the page itself.
class HtmlPage {
public:
    /// Replaces each {{name}} in `html` by its value, escaped. Images may also come from `image_origins`.
    HtmlPage(std::string_view html, const std::vector<std::pair<std::string, std::string>>& values,
             std::span<const std::string> image_origins = {});

    Response respond(const Request& request) const;

private:
    std::string html_;
    std::string policy_;
    std::string tag_;
};

} // namespace bookstore::http
