// The bytes of every message of ce5ceac between the roles.
#include "support/pinned_bytes.hpp"

#include <bookstore/protocol/images.hpp>
#include <bookstore/protocol/methods.hpp>

namespace bookstore::roles::pinned_bytes_test {
namespace {

using shop::ItemId;
using shop::OrderNumber;

template <typename Message>
void pin_message(const Message& message, std::string_view hex) {
    test::check_pinned(message, decode<Message>, hex);
}

shop::Order pinned_order() {
    return {
        OrderNumber{200}, "key", base::WallTime{1'800'000'000'123}, {{ItemId{300}, "Größe", 2, 1250}}, 2500};
}

TEST_CASE("the methods between roles keep their numbers", "[roles][pinned]") {
    CHECK(catalog_group_methods == 0x0100);
    CHECK(order_group_methods == 0x0200);
    int expected = 0x1000;
    for (const rpc::Method each : std::initializer_list<rpc::Method>{
             method::query, rpc::Method{0x1001}, method::lease, method::invalidate, method::new_leader})
        CHECK(static_cast<int>(each) == expected++);
    CHECK(method::purchase.number == 0x2000);
    CHECK(method::find_order.number == 0x2001);
}

TEST_CASE("calls without a record of their own keep their bytes", "[roles][pinned]") {
    CHECK(method::find_overdue.encode(no_request).empty());
    CHECK(method::read_billing.encode(300) == "\xac\x02");
    CHECK(method::read_image.encode("hash") == "hash");
    base::ByteWriter clock;
    clock.u64(1'700'000'000'000);
    clock.u64(0);
    CHECK(to_wire(ClockReading{1'700'000'000'000, 0}) == clock.view());
}

TEST_CASE("queries and their answers keep their bytes", "[roles][pinned]") {
    const auto query = [](Query::Shape shape, std::uint64_t item, const char* topic, std::uint64_t limit) {
        Query made;
        made.shape = shape;
        made.item = item;
        if (topic != nullptr) made.topic = topic;
        made.limit = limit;
        made.minimum_version = 77;
        return made;
    };
    using enum Query::Shape;
    pin_message(query(lookup, 300, nullptr, 0), "00ac02000000004d");
    pin_message(query(search, 0, "ds", 0), "0100010264730000004d");
    pin_message(query(book, 300, nullptr, 0), "02ac02000000004d");
    pin_message(query(topics, 0, "ds", 100), "0400010264730000644d");
    Query words = query(page, 0, "ds", 100);
    words.words = "rpc";
    words.after = 300;
    pin_message(words, "0300010264730103727063ac02644d");

    const TierTimes times{std::nullopt, base::milliseconds(2)};
    pin_message(QueryAnswer{200, "{}", 77, {roles::item_tag(ItemId{300})}, times, 41},
                "c801027b7d4d01086974656d2f33303000d10f29");
    pin_message(QueryAnswer{404, "{}", 77, {roles::topic_tag("ds"), roles::new_books_tag()}, {}, 0},
                "9403027b7d4d0208746f7069632f6473036e6577000000");
}

TEST_CASE("the messages about leases keep their bytes", "[roles][pinned]") {
    pin_message(LeaseRequest{1, 0x0123456789abcdef, 9}, "01efcdab896745230109");
    pin_message(LeaseAnswer{9, 77, 500'000, 3}, "094da0c21e03");
    pin_message(Invalidation{9, 78, 0x0123456789abcdef, {"item/300", "new"}},
                "094eefcdab896745230102086974656d2f333030036e6577");
    pin_message(InvalidationAnswer{0x0123456789abcdef}, "efcdab8967452301");
    pin_message(NewLeader{9, 2}, "0902");
}

TEST_CASE("purchases and their answers keep their bytes", "[roles][pinned]") {
    Purchases batch;
    batch.purchases.resize(2);
    batch.purchases[0].key = "key";
    batch.purchases[0].lines = {{ItemId{300}, 2}, {ItemId{1}, 3}};
    batch.purchases[1].key = "k";
    batch.purchases[1].lines = {{ItemId{4}, 1}};
    pin_message(batch, "02036b657902ac02040106016b010402");
    batch.purchases[1].expected_total = 5;
    pin_message(batch, "02036b657902ac02040106016b010402040202010a");

    const shop::Cursor cursor{shop::EntryNumber{11}, 0x0102030405060708};
    pin_message(FetchJournal{cursor}, "010b0807060504030201");
    pin_message(
        FetchJournalAnswer{
            6, true, shop::OrderNumber{9}, {true, false, {}, cursor, shop::EntryNumber{3}}, {cursor, {"e"}}},
        "0601090100000000000000000000"
        "0b0807060504030201"
        "03"
        "0b0807060504030201"
        "010165");
    pin_message(ReadJournal{shop::EntryNumber{1}, 2, ItemId{3}, shop::OrderNumber{4}, 5}, "0102030405");
    const ShownEntry shown{
        shop::EntryNumber{1}, shop::OrderNumber{2}, {ItemId{3}}, shop::EntryNumber{4}, "j"};
    pin_message(ReadJournalAnswer{{shown}, shop::EntryNumber{5}, shop::EntryNumber{6}},
                "01010201030104016a0506");

    const auto pin_answer = [](base::result<PurchaseAnswer> answer, std::string_view hex) {
        PurchaseAnswers answers;
        answers.answers.push_back(std::move(answer));
        pin_message(answers, hex);
    };
    using Result = PurchaseAnswer::Result;
    PurchaseAnswer bought, sold_out, unknown, reused, repeated;
    bought.order = pinned_order();
    bought.times = {base::milliseconds(3), base::milliseconds(2)};
    pin_answer(bought, "010000c801036b6579f6c1e285e36801ac02074772c3b6c39f6504c41388270000b917d10f");
    sold_out.result = Result::out_of_stock;
    sold_out.shortages = {{ItemId{300}, 1}};
    pin_answer(sold_out, "010001000000000001ac0202000000");
    unknown.result = Result::unknown_item;
    unknown.item = 300;
    pin_answer(unknown, "010002000000000000ac020000");
    reused.result = Result::key_reused;
    pin_answer(reused, "010003000000000000000000");
    repeated.result = Result::repeated;
    repeated.order.number = OrderNumber{200};
    pin_answer(repeated, "010004c8010000000000000000");
    PurchaseAnswer changed;
    changed.result = Result::total_changed;
    changed.order.lines = pinned_order().lines;
    changed.order.total = pinned_order().total;
    pin_answer(changed, "01000500000001ac02074772c3b6c39f6504c413882700000000");
    pin_answer(base::Errc::outcome_unknown, "010b");
}

TEST_CASE("the messages about sales and orders keep their bytes", "[roles][pinned]") {
    pin_message(FindOrderRequest{200}, "c801");
    pin_message(FindOrderAnswer{pinned_order()},
                "01c801036b6579f6c1e285e36801ac02074772c3b6c39f6504c4138827");
    pin_message(FindOrderAnswer{}, "00");
}

} // namespace
} // namespace bookstore::roles::pinned_bytes_test
