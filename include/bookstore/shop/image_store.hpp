#pragma once

/// \file
/// The order group's tables `images`, which is in memory, and `image_files`, which is only on the disk.

#include <bookstore/platform/record/table.hpp>
#include <bookstore/shop/commands.hpp>

namespace bookstore::shop {

struct ImageRow {
    std::uint64_t id = 0; ///< image_id()
    std::string hash;
    std::uint64_t bytes = 0;
    base::WallTime at{};           ///< of the last upload
    std::uint64_t key_hash = 0;    ///< of the last upload that had a key
    std::uint64_t file_digest = 0; ///< the hash of its row in `image_files`
    static constexpr auto fields() {
        using I = ImageRow;
        return list(field("id", &I::id, {.min = 1}), field("hash", &I::hash),
                    field("bytes", &I::bytes, {.min = 1, .max = image_bytes_max}), field("at", &I::at),
                    field("key_hash", &I::key_hash), field("file_digest", &I::file_digest));
    }
};

struct ImageFileRow {
    std::uint64_t id = 0;
    std::string_view file;
    static constexpr auto fields() {
        return list(field("id", &ImageFileRow::id, {.min = 1}),
                    field("file", &ImageFileRow::file, {.binary = true}));
    }
};

/// Thread: the event loop.
class ImageStore {
public:
    /// StoreImage::total_bytes_max allows one image for so many bytes, which limits the rows in memory.
    static constexpr std::uint64_t bytes_per_image = 4'096;

    explicit ImageStore(record::Tables& tables);

    OrderOutcome apply(const StoreImage& command);
    OrderOutcome apply(const RemoveImages& command);

    std::size_t size() const { return images_.size(); }
    std::uint64_t bytes() const { return bytes_; }
    bool contains(std::string_view hash) const;
    auto rows_after(std::uint64_t id) const { return images_.rows_from(id + 1); }

    /// Selects the image's row of `image_files`, whose last column is the file.
    static base::Selection select_file(std::string_view hash);

private:
    void index(const ImageRow& image);

    record::Table<ImageRow> images_;
    std::uint64_t files_digest_ = 0;
    record::Archive<ImageFileRow> files_;
    std::uint64_t bytes_ = 0;
    std::map<std::uint64_t, std::uint64_t> id_by_key_;
};

} // namespace bookstore::shop
