#include <bookstore/shop/image_store.hpp>

#include <bookstore/platform/base/hash.hpp>
#include <bookstore/platform/base/text.hpp>
#include <bookstore/shop/order_state.hpp>

namespace bookstore::shop {

std::string image_hash(std::string_view bytes) {
    return base::sha256_hex(bytes);
}

bool is_image_url(std::string_view text) {
    return text.size() == image_url_prefix.size() + image_hash_digits && text.starts_with(image_url_prefix) &&
           text.find_first_not_of("0123456789abcdef", image_url_prefix.size()) == std::string_view::npos;
}

std::uint64_t image_id(std::string_view hash) {
    return base::parse_unsigned(hash.substr(0, 15), 16).value_or(0) + 1;
}

std::string_view image_type(std::string_view bytes) {
    if (bytes.starts_with("\xff\xd8\xff")) return "image/jpeg";
    if (bytes.starts_with("\x89PNG\r\n\x1a\n")) return "image/png";
    if (bytes.size() > 12 && bytes.starts_with("RIFF") && bytes.substr(8, 4) == "WEBP") return "image/webp";
    return {};
}

ImageStore::ImageStore(record::Tables& tables)
    : images_(tables, {OrderState::images_table, "images", 10},
              [this](const ImageRow& image) {
                  index(image);
                  files_digest_ += image.file_digest;
              }),
      files_(tables, {OrderState::image_files_table, "image_files", 10}, &files_digest_) {}

OrderOutcome ImageStore::apply(const StoreImage& command) {
    const std::string& file = command.bytes;
    if (file.size() > image_bytes_max || image_type(file).empty()) return InvalidCommand{};
    const std::string hash = image_hash(file);
    ImageRow image{image_id(hash), hash, file.size()};
    if (const auto used = id_by_key_.find(command.key_hash);
        used != id_by_key_.end() && used->second != image.id)
        return KeyReused{};
    if (const ImageRow* known = images_.find(image.id)) {
        if (known->hash != hash) return InvalidCommand{};
        id_by_key_.erase(known->key_hash);
        bytes_ -= known->bytes;
        image = *known;
    } else {
        if (bytes_ + file.size() > command.total_bytes_max ||
            size() >= command.total_bytes_max / bytes_per_image)
            return MemoryFull{};
        const std::uint64_t before = files_digest_;
        files_.put({image.id, file});
        image.file_digest = files_digest_ - before;
    }
    image.at = std::max(image.at, command.at);
    if (command.key_hash != 0) image.key_hash = command.key_hash;
    index(images_.put(std::move(image)));
    return Done{};
}

OrderOutcome ImageStore::apply(const RemoveImages& command) {
    for (const std::uint64_t id : command.ids)
        if (const ImageRow* image = images_.find(id); image != nullptr && image->at > command.uploaded_until)
            return Outdated{};
    for (const std::uint64_t id : command.ids) {
        if (images_.find(id) == nullptr) continue;
        const ImageRow image = images_.erase(id);
        id_by_key_.erase(image.key_hash);
        bytes_ -= image.bytes;
        files_.erase(static_cast<std::int64_t>(id), image.bytes);
        files_digest_ -= image.file_digest;
    }
    return Done{};
}

bool ImageStore::contains(std::string_view hash) const {
    const ImageRow* image = images_.find(image_id(hash));
    return image != nullptr && image->hash == hash;
}

base::Selection ImageStore::select_file(std::string_view hash) {
    const auto id = static_cast<std::int64_t>(image_id(hash));
    return {.table = OrderState::image_files_table, .after = id - 1, .limit = 1, .keys = {id}};
}

void ImageStore::index(const ImageRow& image) {
    bytes_ += image.bytes;
    if (image.key_hash != 0) id_by_key_[image.key_hash] = image.id;
}

} // namespace bookstore::shop
