#pragma once
/// \file
/// Full-text search over short texts, with SQLite's FTS5 in memory: always as current as the state it
/// indexes, and independent of the disk.
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

namespace bookstore::storage {

/// Thread: the loop.
class TextIndex {
public:
    TextIndex();
    ~TextIndex();

    /// Returns the old contents. Destroying them takes time and can happen on any thread.
    std::shared_ptr<void> clear();
    void add(std::uint64_t id, std::string_view text);
    /// `text` is the one that was added under `id`.
    void remove(std::uint64_t id, std::string_view text);

    /// Returns up to `limit` ids above `after`, ascending, whose text has all of `words`. Compares whole
    /// words as base::fold() writes them; the last one may be a prefix. Ignores signs within a word
    /// ("gardener's", "gardeners") unless they belong to it: "C++", "C#", ".NET". No input is an error or an
    /// operator. Without a word the result is empty.
    std::vector<std::uint64_t> find(std::string_view words, std::uint64_t after, std::size_t limit) const;

private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

} // namespace bookstore::storage
