#include <bookstore/raft/replication/packed_strings.hpp>

namespace bookstore::replication {

PackedStrings::PackedStrings(std::initializer_list<std::string_view> strings) {
    for (const std::string_view string : strings)
        add(string);
}

void PackedStrings::add(std::string_view string) {
    strings_.string(string);
    ++size_;
    bytes_ += string.size();
}

void PackedStrings::write(base::ByteWriter& out) const {
    out.reserve(out.size() + base::varint_bytes_max + strings_.size());
    out.varint(size_);
    out.raw(strings_.view());
}

std::optional<PackedStrings> PackedStrings::read(std::string_view bytes) {
    base::ByteReader in(bytes);
    PackedStrings list;
    list.size_ = in.count();
    const std::string_view strings = bytes.substr(bytes.size() - in.remaining());
    for (std::size_t i = 0; i < list.size_; ++i)
        list.bytes_ += in.string().size();
    if (!in.complete()) return std::nullopt;
    list.strings_.raw(strings);
    return list;
}

std::string PackedStrings::join(const std::vector<const PackedStrings*>& lists) {
    std::size_t count = 0, bytes = base::varint_bytes_max;
    for (const PackedStrings* list : lists) {
        count += list->size_;
        bytes += list->strings_.size();
    }
    base::ByteWriter out;
    out.reserve(bytes);
    out.varint(count);
    for (const PackedStrings* list : lists)
        out.raw(list->strings_.view());
    return out.take();
}

std::optional<std::vector<std::string_view>> read_views(std::string_view bytes) {
    base::ByteReader in(bytes);
    std::vector<std::string_view> strings(in.count());
    for (auto& string : strings)
        string = in.string();
    if (!in.complete()) return std::nullopt;
    return strings;
}

} // namespace bookstore::replication
