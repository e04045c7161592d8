#pragma once
/// \file
/// Removes metadata from public images, because it can reveal a photo's place, time and owner. Pure.
#include <optional>
#include <string>
#include <string_view>

namespace bookstore::roles::frontend {

/// A JPEG, PNG or WebP `file` without Exif, XMP, IPTC, comments and appended files. The pixels and the colour
/// profile stay, and so does the orientation of a JPEG. Nothing if a damaged part may hide such data.
std::optional<std::string> without_metadata(std::string_view file);

} // namespace bookstore::roles::frontend
