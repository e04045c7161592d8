#include "shop/catalog/tables/key_queue.hpp"

#include <algorithm>
#include <map>

#include <catch2/catch.hpp>

#include <bookstore/platform/base/random.hpp>

namespace bookstore::shop::key_queue_test {
namespace {

struct Record {
    std::uint64_t number = 0;
    std::uint64_t hash = 0;

    std::string_view key() const { return as_key(hash); }
};

TEST_CASE("a key queue keeps order and index, wherever records are erased", "[shop][keys][property]") {
    const std::uint64_t keys = GENERATE(3u, 100u, 2'000u);
    base::Random random(keys);
    KeyQueue<Record> queue;
    std::map<std::uint64_t, std::uint64_t> numbers, hashes; // by hash, by number
    const auto erase = [&](std::uint64_t hash) {
        queue.erase(as_key(hash));
        hashes.erase(numbers.extract(hash).mapped());
    };
    const auto same = [](const Record& record, const auto& expected) {
        return record.number == expected.first && record.hash == expected.second;
    };
    for (std::uint64_t number = 1; number <= 20'000; ++number) {
        const std::uint64_t hash = random.below(keys);
        const Record* found = queue.find(as_key(hash));
        REQUIRE((found ? found->number : 0) == (numbers.contains(hash) ? numbers.at(hash) : 0));
        if (found) erase(hash);
        queue.push_back({number, hash});
        numbers[hash] = number;
        hashes[number] = hash;
        if (random.below(5) == 0) erase(queue.front().hash);
        REQUIRE(queue.size() == hashes.size());
        if (number % 50 != 0) continue;
        REQUIRE(std::ranges::equal(queue.all(), hashes, same));
        const std::uint64_t since = number - random.below(50);
        REQUIRE(std::ranges::equal(queue.after(since),
                                   std::ranges::subrange(hashes.upper_bound(since), hashes.end()), same));
    }
}

TEST_CASE("a key queue does not grow when a key is renewed again and again", "[shop][keys]") {
    constexpr std::uint64_t keys = 3'000;
    KeyQueue<Record> queue;
    for (std::uint64_t number = 1; number <= keys; ++number)
        queue.push_back({number, number});
    std::size_t slots_max = 0;
    for (std::uint64_t number = keys + 1; number < 10 * keys; ++number) {
        queue.erase(as_key(keys));
        queue.push_back({number, keys});
        slots_max = std::max(slots_max, queue.all().base().size());
    }
    CHECK(slots_max <= keys + keys / 14);
}

struct CountingRecord : Record {
    static inline std::uint64_t reads = 0;

    std::string_view key() const {
        ++reads;
        return Record::key();
    }
};

TEST_CASE("the index of a key queue grows in small steps", "[shop][keys]") {
    constexpr std::uint64_t batch = 8'192;
    KeyQueue<CountingRecord> queue;
    for (std::uint64_t number = 1; number <= 128 * batch; ++number) {
        queue.push_back({{number, number}});
        // Growing a table reads all its keys.
        if (number % batch == 0) REQUIRE(std::exchange(CountingRecord::reads, 0) < 7 * batch);
    }
}

} // namespace
} // namespace bookstore::shop::key_queue_test
