// The bytes of every command and outcome. No two members of a value are equal, so that a change of
// their order shows.
#include "support/pinned_bytes.hpp"

#include <bookstore/platform/record/codec.hpp>
#include <bookstore/platform/record/json.hpp>
#include <bookstore/shop/commands.hpp>

namespace bookstore::shop::pinned_bytes_test {
namespace {

using bookstore::test::check_pinned;
using bookstore::test::hex_of;

static_assert(std::variant_size_v<CatalogCommand> == 41 && std::variant_size_v<CatalogOutcome> == 40 &&
                  std::variant_size_v<OrderCommand> == 12 && std::variant_size_v<OrderOutcome> == 7,
              "pin the bytes of the new command or outcome here");

constexpr base::WallTime pinned_time{1'800'000'000'123};

Book pinned_book() {
    return {ItemId{300}, "Größe", "ds", 1250, 7, 41};
}

std::vector<SoldLine> pinned_lines() {
    return {{ItemId{300}, "Größe", 2, 1250}, {ItemId{1}, "R", 3, 0}};
}

TEST_CASE("commands of the catalog keep their bytes", "[shop][pinned]") {
    const auto pin = [](const CatalogCommand& command, std::string_view hex) {
        check_pinned(command, decode_catalog_command, hex);
    };
    pin(LoadCatalog{2, true, {pinned_book()}, false}, "01020101ac02074772c3b6c39f65026473c4130e2900");
    pin(LoadCatalog{0, false, {}, true}, "0100000001");
    pin(Sell{"key", {{ItemId{300}, 2}, {ItemId{1}, 3}}, pinned_time}, "02036b657902ac02040106f6c1e285e368");
    pin(SellAtTotal{{"key", {{ItemId{300}, 2}}, pinned_time}, 2500}, "0c036b657901ac0204f6c1e285e3688827");
    pin(MatchQuotedKeys{}, "0d");
    pin(CountInvoicesByYear{}, "21");
    pin(SwitchRules{}, "2200");
    pin(ImportGiftCards{{{{"h", "CDEF"}, 3}}, true}, "290101680443444546060100");
    pin(ServeQueues{{ItemId{300}}, pinned_time}, "2301ac02f6c1e285e368");
    pin(SellAtCounter{{{ItemId{300}, 2, 900, Discount{"10"}}}, Discount{"", 5}, {{"cash", 7}}, 8, 9},
        "2401ac020401880e01023130000100010a010463617368010e0110011200000000000000");
    pin(OrderFromSupplier{"s", {{ItemId{300}, 2}}}, "25017301ac020400");
    pin(ReturnToSupplier{"s", {{{ItemId{300}, 2}}}, "r", true}, "26017301ac020401720100");
    check_pinned(CatalogOutcome{ReturnedToSupplier{EntryNumber{300}}}, decode_catalog_outcome, "24ac02");
    check_pinned(CatalogOutcome{CountOutdated{{ItemId{300}}}}, decode_catalog_outcome, "2201ac02");
    check_pinned(CatalogOutcome{NeedsConfirmation{{"q"}, "d"}}, decode_catalog_outcome, "230101710164");
    pin(Update{ItemId{300}, -2, std::nullopt}, "03ac02010300");
    pin(Update{ItemId{300}, std::nullopt, 1250}, "03ac0202c41300");
    pin(Update{ItemId{300}, 5, 1250, {"key", pinned_time, std::vector<std::uint64_t>{41, 42}}},
        "03ac02070ac41302292a036b6579f6c1e285e368");
    pin(AddBook{pinned_book()}, "04ac02074772c3b6c39f65026473c4130e2900");
    pin(AddBook{pinned_book(), {"key", pinned_time}},
        "04ac02074772c3b6c39f65026473c4130e29036b6579f6c1e285e368");
    pin(ConfirmSales{{{OrderNumber{1}, OrderNumber{9}}, {OrderNumber{11}, OrderNumber{100'000}}}},
        "050201090ba08d06");
    pin(ForgetKeys{OrderNumber{200}, 3, 4}, "06c8010304");
    pin(LimitMemory{1u << 30}, "078080808004");
    pin(RenumberChanges{41, 1'800'000'000'000'000}, "08298080e2c4f2a29903");
    pin(ContinueOrders{OrderNumber{100'000}}, "09a08d06");
    pin(KeyAge{OrderNumber{200}, 3, 86'400}, "0ac8010380a305");
    pin(HashKeys{}, "0b");
}

TEST_CASE("purchase prices keep their bytes, and need level 14", "[shop][pinned]") {
    const auto pin = [](const CatalogCommand& command, std::string_view hex) {
        check_pinned(command, decode_catalog_command, hex);
        CHECK(level_of_catalog_command(encode(command)) == 14);
    };
    pin(ChangeStock{"", {{.item = ItemId{1}, .delta = 2, .purchase_price = 0, .purchase_discount = "4"}}},
        "1400010100000104000000070201000008020134");
    EditBook edit{ItemId{1}, {{}, {"purchase_price", "revalue"}}};
    edit.patch.values.purchase_price = 5;
    edit.patch.values.revalue = true;
    pin(edit, "130100000000000000020e70757263686173655f707269636507726576616c75650000001b02010a001c0101");
    record::Patch<ImportedBook> row;
    row.values.purchase_price = 5;
    row.values.purchase_discount = "4";
    pin(ImportBooks{{row}}, "1501000000000000000000000000000000000000001e02010a001f020134");
    Entry entry;
    entry.purchase = Purchasing{{{ItemId{1}, 2, 5}}, true, "s", true};
    CHECK(hex_of(record::encode(entry)) == "00000000000000000000000000002c09010101040a01017301");
}

TEST_CASE("tills and gift cards keep their bytes, and need level 14", "[shop][pinned]") {
    const auto pin = [](const CatalogCommand& command, std::string_view bytes) {
        CHECK(hex_of(encode(command)) == bytes);
        CHECK(level_of_catalog_command(encode(command)) == 14);
    };
    pin(ChangeTill{{.name = "t", .amount = -1, .bank = true}, "r"}, "2701740101000000017200");
    pin(ChangeTill{{.name = "t", .counted = 2, .left = 1}}, "270174000001040102000000");
    pin(ChangeGiftCard{.code = CardCode::of("abc-def"), .amount = 3, .opening = true},
        "280020303238623361343632353934396339333336636164623138626638373238356504434445460600000100");
    pin(ChangeGiftCard{.card = CardNumber{1}, .amount = -3, .method = "cash"}, "28010000050463617368000000");
    Entry entry;
    entry.till = TillFacts{.name = "t"};
    entry.gift_cards = CardChange{{{{CardNumber{1}, "h", "CDEF", 5}, 3}}};
    CHECK(hex_of(record::encode(entry)) ==
          "00000000000000000000000000002d080101740000000000002e11010101016804434445460a060000000000");
}

TEST_CASE("outcomes of the catalog keep their bytes", "[shop][pinned]") {
    const auto pin = [](const CatalogOutcome& outcome, std::string_view hex) {
        check_pinned(outcome, decode_catalog_outcome, hex);
    };
    pin(Done{}, "01");
    pin(Sold{OrderNumber{200}, pinned_lines(), 2500, pinned_time},
        "02c80102ac02074772c3b6c39f6504c41301015206008827f6c1e285e368");
    pin(AlreadySold{OrderNumber{200}}, "03c801");
    pin(OutOfStock{{{ItemId{300}, 1}, {ItemId{4}, 0}}}, "0402ac02020400");
    pin(UnknownItem{ItemId{300}}, "05ac02");
    pin(KeyReused{}, "06");
    pin(Updated{pinned_book()}, "07ac02074772c3b6c39f65026473c4130e29");
    pin(UpdateRefused{pinned_book()}, "08ac02074772c3b6c39f65026473c4130e29");
    pin(IdTaken{}, "09");
    pin(InvalidCommand{}, "0a");
    pin(MoneyBooked{EntryNumber{7}, {{{CardNumber{1}, "", "CDEF", 5}, 3}}}, "250701010004434445460a0600");
    pin(CardBalance{{CardNumber{1}, "", "CDEF", 5}}, "26010004434445460a");
    pin(CodeRefused{"minimum", 5}, "27076d696e696d756d0a");
    pin(CardsImported{{{"same", CardNumber{1}, 5}}}, "28010473616d65010a");
    pin(NotReady{}, "0b");
    pin(MemoryFull{}, "0c");
    pin(TotalChanged{pinned_lines()}, "0e02ac02074772c3b6c39f6504c4130101520600");
    pin(ConditionFailed{41}, "0d29");
}

TEST_CASE("commands and outcomes of the order group keep their bytes", "[shop][pinned]") {
    check_pinned(OrderCommand{NoteFollowing{true}}, decode_order_command, "0c01");
    const OrderCommand record = RecordOrder{{OrderNumber{200}, "key", pinned_time, pinned_lines(), 2500}};
    check_pinned(record, decode_order_command,
                 "01c801036b6579f6c1e285e36802ac02074772c3b6c39f6504c41301015206008827");
    check_pinned(OrderOutcome{Done{}}, record::decode<OrderOutcome>, "01");
    check_pinned(OrderOutcome{InvalidCommand{}}, record::decode<OrderOutcome>, "02");
}

TEST_CASE("the journal keeps its bytes", "[shop][pinned]") {
    const auto pin = [](const CatalogCommand& command, std::string_view hex) {
        check_pinned(command, decode_catalog_command, hex);
    };
    Entry entry{EntryDetails(), EntryNumber{12}, pinned_time, "type", OrderNumber{200}};
    std::tie(entry.total, entry.by, entry.book, entry.kept) =
        std::tuple(2500, "alice", pinned_book(), EntryNumber{9});
    std::tie(entry.key, entry.request, entry.lines) = std::tuple("key", 77u, pinned_lines());
    entry.stock = {{ItemId{300}, -2}};
    entry.changed = {"cost"};
    const Cursor cursor{EntryNumber{11}, 0x0102030405060708};
    pin(StartJournal{pinned_time}, "0ef6c1e285e368");
    pin(OpenStock{pinned_time}, "0ff6c1e285e368");
    pin(ConfirmJournal{cursor}, "100b0807060504030201");
    pin(TakeOver{cursor, {{entry, 5}}},
        "110b0807060504030201010cf6c1e285e3680474797065c80101882705616c69636501ac020301ac02074772c3b6c39f"
        "65026473c4130e290104636f73740109036b65794d02ac02074772c3b6c39f6504c41301015206000500000000000000");
    pin(ResumeJournal{cursor, EntryNumber{3}, EntryNumber{1'000}, OrderNumber{100'000}, pinned_time},
        "120b080706050403020103e807a08d06f6c1e285e368");
    pin(ForgetKeys{OrderNumber{200}, 3, 4, EntryNumber{5}}, "06c801030400030105");
    pin(KeyAge{OrderNumber{200}, 3, 86'400, EntryNumber{5}}, "0ac8010380a30500030105");
    pin(Update{ItemId{300}, -2, std::nullopt, {.author = {"alice", pinned_time}}},
        "03ac0201030000020c05616c696365f6c1e285e368");
    check_pinned(CatalogOutcome{Sold{OrderNumber{200}, {}, 0, pinned_time, EntryNumber{12}}},
                 decode_catalog_outcome, "02c8010000f6c1e285e3680004010c");
    check_pinned(OrderCommand{FollowJournal{{cursor, {"entry"}}, pinned_time}}, decode_order_command,
                 "020b08070605040302010105656e747279f6c1e285e368");
    CHECK(cursor.next(record::encode(entry)).hash == 0x7dcefeb60407c632u);
    // Replicas of different releases store and hash this text.
    CHECK(
        record::to_json(static_cast<const EntryDetails&>(entry), record::Hidden::written) ==
        R"({"total":2500,"by":"alice","stock":[{"item":300,"delta":-2}],"book":{"id":300,"title":"Größe","topic":"ds",)"
        R"("cost":1250,"stock":7,"version":41},"changed":["cost"],"kept":9,"key":"key","request":77,"lines":[)"
        R"({"item":300,"title":"Größe","quantity":2,"cost":1250},{"item":1,"title":"R","quantity":3,"cost":0}]})");
}

TEST_CASE("the details of books keep their bytes", "[shop][pinned]") {
    const auto pin = [](const CatalogCommand& command, std::string_view hex) {
        check_pinned(command, decode_catalog_command, hex);
    };
    const auto pin_outcome = [](const CatalogOutcome& outcome, std::string_view hex) {
        check_pinned(outcome, decode_catalog_outcome, hex);
    };
    const Book book{ItemId{3}, "T", "t", 1, 2, 4, false, "d", "i", {"a", "b"}, "v", "p", "y", "c", "x"};
    const ChangeTerms terms{"key", pinned_time, std::vector<std::uint64_t>{41}};
    pin(AddBook{book},
        "0403015401740204040000060100000702016400080201690009050201610162000a020176000b020170000c02"
        "0179000d020163000e020178");
    pin(EditBook{ItemId{300}, {{pinned_book(), -2}, {"title"}}, terms},
        "13ac020103ac02074772c3b6c39f65026473c4130e2901057469746c65010129036b6579f6c1e285e368");
    pin(ChangeStock{"why", {{ItemId{300}, "i", "v", -2, 3}}}, "140377687901ac02016901760103010600");
    pin(ImportBooks{{{{pinned_book(), ItemId{9}}, {"cost"}}}, {{}, {"topic"}}, true, false},
        "150109ac02074772c3b6c39f65026473c4130e290104636f73740000000000000105746f706963010000");
    pin_outcome(Updated{{}, 77}, "070000000000000101014d");
    pin_outcome(IsbnTaken{ItemId{300}, true}, "0fac0201");
    pin_outcome(UnknownIsbn{"i", true}, "10016901");
    pin_outcome(StockChanged{{pinned_book()}}, "1101ac02074772c3b6c39f65026473c4130e29");
    pin_outcome(StockShort{{{ItemId{300}, 1}}}, "1201ac0202");
    pin_outcome(Imported{{{"same", ItemId{300}, {"cost"}, "p"}}}, "13010473616d65ac020104636f73740170");
    Book stored = book;
    stored.isbn.clear();
    CHECK(
        StoredBook::of(stored).details ==
        R"({"authors":["a","b"],"variant":"v","publisher":"p","published":"y","cover":"c","tax_class":"x"})");
}

TEST_CASE("checkouts keep their bytes", "[shop][pinned]") {
    const auto pin = [](const CatalogCommand& command, std::string_view hex) {
        check_pinned(command, decode_catalog_command, hex);
    };
    const auto pin_outcome = [](const CatalogOutcome& outcome, std::string_view hex) {
        check_pinned(outcome, decode_catalog_outcome, hex);
    };
    const auto pin_order = [](const OrderCommand& command, std::string_view hex) {
        check_pinned(command, decode_order_command, hex);
    };
    const Author author{"a", base::WallTime{1}};
    const std::vector<SoldLine> lines{{ItemId{2}, "T", 3, 4}};
    const CheckoutTerms terms{"m", "d", 5, {{"7", 6, 8}}, "c", "u", 9};
    const OrderView order{OrderNumber{2},
                          "k",
                          base::WallTime{3},
                          {{lines[0], 1}},
                          4,
                          "s",
                          "p",
                          "m",
                          "d",
                          5,
                          terms.tax,
                          base::WallTime{6},
                          "i",
                          7,
                          {{"r", 8, true}},
                          "t",
                          "x",
                          9,
                          10};
    pin(Reserve{"k",
                {{ItemId{2}, 3}},
                4,
                5,
                NewCheckout{"m", "d", {6, {{"t", 7}}}, "c", "u", 8, 9, {10, 11, 12}},
                author},
        "16016b01020608010a01016d01640c0101740e0163017508120a1618016102");
    pin(
        ChangeReservation{
            ChangeReservation::Action::force_release, EntryNumber{2}, {ItemId{3}}, "s", "u", author},
        "170502010301730175016102");
    pin(
        ConfirmPayment{
            EntryNumber{2}, {ItemId{3}}, "s", "p", 4, "c", EntryNumber{5}, true, base::WallTime{6}},
        "180201030173017008016305010c");
    pin(ChangeStrayPayment{ChangeStrayPayment::Action::refund_failed, "p", EntryNumber{3}, author},
        "1902017003016102");
    pin(ChangeOrder{ChangeOrder::Action::note_dispute,
                    OrderNumber{2},
                    "t",
                    {std::vector<ReturnedLine>{{ItemId{3}, 4}}, false, 5},
                    Refund{"r", 6},
                    order,
                    EntryNumber{7},
                    {"k", pinned_time, std::vector<std::uint64_t>{8}, author}},
        "1a0602017401010308000a0101720c0002016b0601020154060801020801730170016d0164010a010101370c10010c01"
        "69010e010172100101740178090a07010108016bf6c1e285e368070203016102");
    pin_outcome(Quoted{{lines, 5, terms.tax, 9}}, "140102015406080a0101370c1012");
    pin_outcome(Reserved{{EntryNumber{1}, "k", base::WallTime{2}, base::WallTime{3}, lines, 4, terms, "o",
                          "s", "u", OrderNumber{5}, EntryNumber{6}, base::WallTime{7}, 8, 9}},
                "1501016b04060102015406080801016d01640a0101370c100163017509016f0173017505060e0809");
    pin_outcome(PaymentNoted{{EntryNumber{1}, base::WallTime{2}, "p", 3, "c", "s", "r", EntryNumber{4},
                              EntryNumber{5}}},
                "1601040170060163017301720405");
    pin_outcome(OrderChanged{EntryNumber{3}}, "1703");
    pin_outcome(Outdated{}, "18");
    CHECK(encode(CatalogOutcome(CustomerNeeded{})) == encode(CatalogOutcome(Outdated{})));
    CHECK_FALSE(decode_catalog_outcome("\x1a").has_value());
    pin_outcome(Refused{Refused::Reason::address_limit}, "190b");
    const Customer customer{"n", "e", Address{"1", "2", "c", "p", "s", "DE"}};
    pin_order(AdvanceFollower{"f", EntryNumber{2}}, "03016602");
    pin_order(StoreCustomer{2, customer, base::WallTime{3}, 4, true},
              "040200000000000000016e01650101310132016301700173024445060801");
    pin_order(StoreCustomer{2, customer, base::WallTime{3}, 4, true, true, 0, 0, 7},
              "040200000000000000016e016501013101320163017001730244450608010207010702080101");
    pin_order(ChangeCustomers{2, {{3, 4, customer}}, base::WallTime{5}},
              "05020103040000000000000001016e0165010131013201630170017302444500000a");
    pin_order(ForgetCustomers{base::WallTime{2}, base::WallTime{3}}, "060406");
    check_pinned(OrderOutcome{CustomerStored{2}}, decode_order_outcome, "0302");

    Entry entry;
    entry.reservation = EntryNumber{1};
    entry.checkout = terms;
    entry.expires_at = base::WallTime{2};
    std::tie(entry.session, entry.payment_url, entry.payment_id, entry.currency) =
        std::tuple("s", "u", "p", "c");
    std::tie(entry.refund, entry.refund_id, entry.tracking, entry.dispute) = std::tuple(3, "r", "t", "d");
    entry.returned = {{ItemId{4}, 5}};
    CHECK(hex_of(record::encode(entry)) ==
          "00000000000000000000000000000f010100101001016d01640a0101370c100163017509001102010400120201730013"
          "0201750014020170001502016300160106001702017200180301040a0019020174001a020164");
    // Replicas of different releases store and hash these texts.
    CHECK(record::to_json(static_cast<const EntryDetails&>(entry), record::Hidden::written) ==
          R"({"stock":[],"reservation":1,"checkout":{"payment_method":"m","delivery":"d","shipping":5,)"
          R"("tax":[{"rate":"7","amount":6,"gross":8}],"currency":"c","url":"u","customer":9},)"
          R"("expires_at":"1970-01-01T00:00:00.002Z","session":"s","payment_url":"u","payment_id":"p",)"
          R"("currency":"c","refund":3,"refund_id":"r","returned":[{"item":4,"quantity":5}],)"
          R"("tracking":"t","dispute":"d"})");
    CHECK(record::to_json(order, record::Hidden::written) ==
          R"({"order":2,"key":"k","at":"1970-01-01T00:00:00.003Z","lines":[{"item":2,"title":"T",)"
          R"("quantity":3,"cost":4,"returned":1}],"total":4,"status":"s","payment":"p",)"
          R"("payment_method":"m","delivery":"d","shipping":5,"tax":[{"rate":"7","amount":6,"gross":8}],)"
          R"("pay_by":"1970-01-01T00:00:00.006Z","payment_id":"i","refunded":7,"refunds":[{"id":"r",)"
          R"("amount":8,"failed":true}],"tracking":"t","dispute":"x","version":9,"customer_id":10})");
}

} // namespace
} // namespace bookstore::shop::pinned_bytes_test
