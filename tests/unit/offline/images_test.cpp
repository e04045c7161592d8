/// \file
/// Images in `state.db`.
#include <catch2/catch.hpp>

#include <bookstore/raft/storage/snapshot_store.hpp>
#include <bookstore/shop/image_store.hpp>
#include <bookstore/shop/order_state.hpp>

#include "unit/storage/files_fixture.hpp"

namespace bookstore::offline::images_test {

struct StoredImages {
    /// Returns the id.
    std::uint64_t add(int number, base::WallTime at = {}) {
        std::string file = "\xff\xd8\xff" + std::to_string(number);
        file.resize(shop::image_bytes_max);
        REQUIRE(std::holds_alternative<shop::Done>(orders.apply(shop::StoreImage{file, UINT64_MAX, at})));
        return shop::image_id(shop::image_hash(file));
    }
    void write() {
        base::RowChanges changes = orders.take_changes();
        changes.sort();
        store->apply(changes, {++version, 1}, orders.digest());
        orders.changes_stored();
    }

    storage::test::TemporaryFolder folder;
    shop::OrderState orders;
    std::unique_ptr<storage::StateStore> store = storage::open_sqlite_state(folder.string(), orders.tables());
    std::uint64_t version = 0;
};

TEST_CASE("a scrub tells a removed image from a lost one", "[offline][images]") {
    StoredImages state;
    const std::vector ids{state.add(1), state.add(2), state.add(3)};
    state.write();
    CHECK_FALSE(state.store->scrub(1).pass_complete);
    state.add(2, base::WallTime{5});
    CHECK(std::holds_alternative<shop::Outdated>(
        state.orders.apply(shop::RemoveImages{ids, base::WallTime{4}})));
    CHECK(state.orders.images().size() == 3);
    state.orders.apply(shop::RemoveImages{ids, base::WallTime{5}});
    state.add(2);
    state.write();
    CHECK(state.store->scrub(SIZE_MAX).pass_complete);
    state.store->load(state.orders);
    CHECK(state.orders.images().bytes() == shop::image_bytes_max);

    storage::test::Shell(state.folder.path() / "state.db").run("DELETE FROM image_files");
    CHECK_THROWS_AS(state.store->scrub(SIZE_MAX), storage::CorruptionError);
}

TEST_CASE("images are written, copied and removed in steps by their bytes", "[offline][images]") {
    StoredImages state;
    shop::RemoveImages all;
    for (int number = 0; number < 48; ++number)
        all.ids.push_back(state.add(number));
    CHECK(state.orders.changed_rows() > 65'536);
    state.write();

    const auto copy = state.folder.path() / "copy";
    std::uintmax_t size = 0, longest_step = 0;
    CHECK(storage::copy_sqlite_state(state.folder.string(), state.orders.tables(), 1, copy, [&] {
        const auto before = std::exchange(size, exists(copy) ? file_size(copy) : 0);
        longest_step = std::max(longest_step, size - before);
        return true;
    }));
    CHECK(longest_step < size / 3);

    state.orders.apply(all);
    CHECK(state.orders.changed_rows() > 65'536);
}

} // namespace bookstore::offline::images_test
