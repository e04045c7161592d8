#include "bookstorectl/imports/row_spool.hpp"

#include <system_error>

#include <bookstore/bookstorectl/offline/backup_file.hpp>
#include <bookstore/platform/record/codec.hpp>

namespace bookstore::ctl {

void RowSpool::add(const shop::BookRow& row) {
    base::ByteWriter out;
    out.string(record::encode(row));
    piece_ += out.view();
    ++size_;
    if (piece_.size() >= piece_bytes_) store_piece();
}

void RowSpool::store_piece() {
    const std::string folder = offline::temporary_files();
    try {
        if (!file_)
            file_.emplace(offline::ScratchFolder(folder).path() / "rows", storage::File::Mode::truncate);
        file_->append(piece_);
    } catch (const std::system_error& failure) {
        throw shop::CatalogFileError("its rows cannot be kept in " + folder + ": " +
                                     failure.code().message() + "; name another folder in TMPDIR");
    }
    stored_.push_back(piece_.size());
    piece_.clear();
}

RowSource RowSpool::rows() const {
    return [this, piece = std::string(), at = std::size_t{0}, pieces = std::size_t{0},
            offset = std::uint64_t{0}, left = size_]() mutable -> std::optional<shop::BookRow> {
        if (left == 0) return std::nullopt;
        --left;
        if (at == piece.size()) {
            piece = file_ && pieces < stored_.size() ? file_->read_at(offset, stored_[pieces++]) : piece_;
            offset += piece.size();
            at = 0;
        }
        base::ByteReader in(std::string_view(piece).substr(at));
        shop::BookRow row;
        if (!record::Decoder().decode(in.string(), row))
            throw shop::CatalogFileError("the temporary copy of its rows is damaged");
        at = piece.size() - in.remaining();
        if (first_id_ != 0 && row.without_id != 0) row.book.id = shop::ItemId{first_id_ + row.without_id - 1};
        return row;
    };
}

} // namespace bookstore::ctl
