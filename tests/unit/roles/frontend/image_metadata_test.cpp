#include "roles/frontend/images/image_metadata.hpp"

#include <catch2/catch.hpp>

namespace bookstore::roles::frontend::image_metadata_test {
namespace {

using namespace std::string_literals;

/// These three functions need a `body` of less than 250 bytes.
std::string segment(char marker, const std::string& body) {
    return "\xff"s + marker + '\0' + static_cast<char>(body.size() + 2) + body;
}
std::string png_chunk(const std::string& type, const std::string& body) {
    return "\0\0\0"s + static_cast<char>(body.size()) + type + body + "sum!";
}
std::string riff_chunk(const std::string& type, const std::string& body) {
    return type + static_cast<char>(body.size()) + "\0\0\0"s + body + std::string(body.size() % 2, '\0');
}

std::string jpeg_with(const std::string& segments) {
    return "\xff\xd8" + segment('\xe0', "JFIF") + segments + segment('\xe2', "ICC_PROFILE") +
           segment('\xc0', "frame") + segment('\xda', "scan") + "a\xff\0x\xff\xd3y"s +
           segment('\xda', "scan") + "z\xff\xd9";
}

TEST_CASE("a photo loses its place, and keeps its pixels and its orientation", "[images]") {
    const std::string place = segment('\xe1', "Exif\0\0II*\0\x08\0\0\0\0\0place"s);
    const std::string more = segment('\xe1', "http://ns.adobe.com/xap/1.0/ place") +
                             segment('\xed', "place") + segment('\xfe', "place") + segment('\xe2', "MPF");
    CHECK(without_metadata(jpeg_with("")) == jpeg_with(""));
    CHECK(without_metadata(jpeg_with(place + "\xff" + more) + jpeg_with(place)) == jpeg_with(""));

    const std::string turned = segment('\xe1', "Exif\0\0II*\0\x08\0\0\0\1\0\x12\1\3\0\1\0\0\0\6\0\0\0place"s);
    const std::string bare =
        segment('\xe1', "Exif\0\0MM\0*\0\0\0\x08\0\1\1\x12\0\3\0\0\0\1\0\6\0\0\0\0\0\0"s);
    CHECK(without_metadata(jpeg_with(turned)) == jpeg_with(bare));
    CHECK(without_metadata(jpeg_with(bare)) == jpeg_with(bare));
}

TEST_CASE("PNG and WebP files lose their metadata, too", "[images]") {
    const auto png = [](const std::string& chunks) {
        return "\x89PNG\r\n\x1a\n" + png_chunk("IHDR", "size") + png_chunk("IDAT", "pixels") + chunks +
               png_chunk("IEND", "");
    };
    CHECK(without_metadata(png(png_chunk("eXIf", "place") + png_chunk("iTXt", "place")) + "place") ==
          png(""));

    const auto webp = [](const std::string& flags, const std::string& chunks) {
        return riff_chunk("RIFF", "WEBP" + riff_chunk("VP8X", flags) + riff_chunk("VP8 ", "odd") + chunks);
    };
    CHECK(without_metadata(webp("\x1c", riff_chunk("EXIF", "place") + riff_chunk("XMP ", "place"))) ==
          webp("\x10", ""));
}

TEST_CASE("a damaged image never keeps its place", "[images]") {
    const std::string whole = jpeg_with(segment('\xe1', "Exif\0\0MM\0*\xff\xff\xff\xffplace"s));
    for (std::size_t size = 0; size <= whole.size(); ++size)
        CHECK_THAT(without_metadata(whole.substr(0, size)).value_or(""), !Catch::Contains("place"));
    CHECK(!without_metadata(jpeg_with("stray" + segment('\xe1', "Exif\0\0place"s))));
}

} // namespace
} // namespace bookstore::roles::frontend::image_metadata_test
