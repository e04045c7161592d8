#include <catch2/catch.hpp>

#include <bookstore/platform/record/codec.hpp>
#include <bookstore/platform/record/json_reader.hpp>
#include <bookstore/shop/catalog_state.hpp>

#include "unit/shop/fixtures.hpp"

namespace bookstore::shop::book_rules_test {
namespace {

constexpr const char* isbn_a = "9780131103627";
constexpr const char* isbn_b = "9780201633610";

template <typename T>
T parsed(std::string_view json) {
    auto result = record::parse_json<T>(json);
    INFO(json << ": " << result.problem);
    REQUIRE(result.value);
    return result.value.value_or(T());
}

/// The lab's seven books, with a journal.
struct BookRules {
    BookRules() {
        test::open(shop);
        shop.apply(StartJournal{test::noon});
    }

    static ChangeTerms terms(std::string key) {
        return {std::move(key), test::noon, {}, {"alice", test::noon}};
    }
    CatalogOutcome edit(std::uint64_t item, std::string_view json, const std::string& key = "") {
        return apply(EditBook{ItemId{item}, parsed<record::Patch<BookEdit>>(json), terms(key)});
    }
    template <typename Command>
    CatalogOutcome send(std::string_view json, const std::string& key = "") {
        auto command = parsed<Command>(json);
        command.terms = terms(key);
        return apply(command);
    }
    /// "added 8", "differs 2 cost" and so on.
    std::vector<std::string> import(const std::string& books, const std::string& options = "") {
        const auto outcome = send<ImportBooks>(R"({"defaults":{"topic":"t","cost":1},"books":[)" + books +
                                               "]" + options + "}");
        std::vector<std::string> lines;
        for (const ImportResult& row : std::get<Imported>(outcome).results) {
            std::string& line = lines.emplace_back(row.result + ' ' + std::to_string(number(row.item)));
            for (const std::string& member : row.changed)
                (line += ' ') += member;
        }
        return lines;
    }
    CatalogOutcome apply(const CatalogCommand& command) {
        auto outcome = decode_catalog_outcome(shop.apply(encode(command))).value();
        shop.check_invariants();
        return outcome;
    }
    Book book(std::uint64_t item) const { return shop.find(ItemId{item})->book(); }
    /// From the rows that are not stored yet.
    std::string description(std::uint64_t item) const {
        const auto rows = shop.not_stored(CatalogState::select_description(*shop.find(ItemId{item})));
        return rows.empty() ? "" : std::get<std::string>(rows.front().back());
    }
    Entry last_entry() const { return decode_entry(shop.waiting_entries({}).entries.back()).value(); }

    CatalogState shop;
};

using Lines = std::vector<std::string>;

TEST_CASE("an ISBN is read with hyphens, as 10 or 13 digits, and only with its check digit",
          "[shop][books]") {
    for (const char* text : {"0-13-110362-8", "0131103628", "978-0-13-110362-7", "978 0131103627"})
        CHECK(parse_isbn(text) == isbn_a);
    CHECK(parse_isbn("080442957x") == "9780804429573");
    for (const char* text :
         {"", "0131103629", "9780131103628", "4006381333931", "X131103628", "97801311036270"})
        CHECK_FALSE(parse_isbn(text));
}

TEST_CASE("each detail of a book has its form and its limit", "[shop][books]") {
    const auto problem = [](const std::string& member, const std::string& value) {
        return record::parse_json<record::Patch<Book>>("{\"" + member + "\":" + value + "}").problem;
    };
    const auto text = [](std::size_t bytes) { return '"' + std::string(bytes, 'a') + '"'; };
    const auto names = [&](std::size_t count, std::size_t bytes) {
        return record::to_json(std::vector(count, std::string(bytes, 'a')));
    };
    const std::vector<std::array<std::string, 3>> cases{
        {"description", text(20'000), text(20'001)},
        {"description", R"("one\n\ttwo")", R"("bell\u0007")"},
        {"variant", text(100), text(101)},
        {"publisher", text(200), text(201)},
        {"publisher", "null", R"("a\nb")"},
        {"tax_class", text(50), text(51)},
        {"authors", names(100, 20), names(101, 1)},
        {"authors", names(10, 200), names(11, 200)},
        {"authors", names(1, 200), names(1, 201)},
        {"authors", "[]", R"([" "])"},
        {"published", R"("2024-02-29")", R"("2023-02-29")"},
        {"published", R"("1988")", R"("April")"},
        {"cover", R"("https://a.example/b.jpg")", R"("javascript:b")"},
        {"cover", "\"http://" + text(493).substr(1), "\"http://" + text(494).substr(1)},
        {"isbn", R"("0-13-110362-8")", R"("0-13-110362-9")"},
        {"title", text(500), "null"},
    };
    for (const auto& [member, valid, invalid] : cases) {
        CAPTURE(member, invalid.substr(0, 30));
        CHECK(problem(member, valid).empty());
        CHECK_THAT(problem(member, invalid), Catch::Contains(member));
    }
}

TEST_CASE_METHOD(BookRules, "a correction replaces the given members and keeps the others", "[shop][books]") {
    edit(2,
         R"({"title":"RPCs","authors":["A","B"],"isbn":"0131103628","description":"Long.","topic":"new"})");
    CHECK(last_entry().changed == Lines{"title", "topic", "isbn", "authors", "description"});
    CHECK(last_entry().by == "alice");
    CHECK(description(2) == "Long.");
    CHECK(shop.page("new", {}, 9).size() == 1);

    const auto outcome = std::get<Updated>(edit(2, R"({"authors":null,"stock":9,"description":"Long."})"));
    CHECK(record::to_json(outcome.book) ==
          R"({"id":2,"title":"RPCs","topic":"new","cost":200,"stock":9,"version":9,"isbn":"9780131103627"})");
    CHECK(outcome.description_hash == description_hash("Long."));
    CHECK(last_entry().changed == Lines{"authors"});
    CHECK(last_entry().stock == std::vector<StockDelta>{{ItemId{2}, 4}});
    CHECK(std::get<Updated>(edit(2, R"({"description":null})")).description_hash == 0);
}

TEST_CASE_METHOD(BookRules, "a description is stored apart, and a sale does not write it", "[shop][books]") {
    edit(2, R"({"description":"Long.","publisher":"P","listed":true})");
    test::StoredRows disk;
    disk.store(shop);
    CHECK(description(2).empty());
    CHECK(disk.digest() == shop.digest()); // so a scrub misses no text
    CHECK(disk.row(descriptions_table, 8) == base::Row{8, "Long."});

    apply(test::sell("k", {{ItemId{2}, 1}}));
    const auto changes = shop.take_changes();
    for (std::size_t i = 0; i < changes.size(); ++i)
        CHECK(changes[i].table() != descriptions_table);
    disk.apply(changes);
    CatalogState loaded;
    disk.load_into(loaded);
    CHECK(loaded.digest() == shop.digest());
    CHECK(*loaded.find(ItemId{2}) == *shop.find(ItemId{2}));
}

TEST_CASE_METHOD(BookRules, "an unlisted book is in no list and cannot be bought", "[shop][books]") {
    edit(2, R"({"topic":"alone"})");
    edit(2, R"({"listed":false})");
    CHECK(shop.page(std::nullopt, {}, 9).size() == 6);
    CHECK(shop.topics("", 9) == std::vector<std::string_view>{"ds", "gs"});
    CHECK(shop.unlisted({}, 9) == std::vector{shop.find(ItemId{2})});
    CHECK(shop.all(ItemId{1}, 2) == std::vector{shop.find(ItemId{2}), shop.find(ItemId{3})});
    CHECK(apply(test::sell("a", {{ItemId{2}, 1}})) == CatalogOutcome{UnknownItem{ItemId{2}}});
    edit(2, R"({"listed":null})");
    CHECK(std::holds_alternative<Sold>(apply(test::sell("b", {{ItemId{2}, 1}}))));
}

TEST_CASE_METHOD(BookRules, "ISBN and variant are unique, and an ISBN has few variants", "[shop][books]") {
    const auto add = [&](const std::string& variant) {
        return apply(AddBook{
            parsed<Book>(R"({"title":"T","topic":"t","cost":1,"stock":1,"isbn":"0131103628","variant":")" +
                         variant + "\"}")});
    };
    edit(1, R"({"isbn":"9780131103627"})");
    CHECK(edit(2, R"({"isbn":"0131103628"})") == CatalogOutcome{IsbnTaken{ItemId{1}}});
    CHECK(add("") == CatalogOutcome{IsbnTaken{ItemId{1}}});
    for (std::size_t i = 1; i < variants_max; ++i)
        CHECK(std::holds_alternative<Updated>(add(std::to_string(i))));
    CHECK(add("one more") == CatalogOutcome{IsbnTaken{ItemId{1}, true}});
    CHECK(std::holds_alternative<Updated>(edit(1, R"({"variant":"renamed"})")));
    CHECK(shop.with_isbn(isbn_a).size() == variants_max);

    CatalogState fresh;
    Book twin = book(1);
    twin.id = ItemId{2};
    CHECK(fresh.apply(LoadCatalog{0, true, {book(1), twin}}) == CatalogOutcome{InvalidCommand{}});
}

TEST_CASE_METHOD(BookRules, "stock changes are made all or none, once for a key", "[shop][books]") {
    edit(1, R"({"isbn":"9780131103627","variant":"signed"})");
    const std::string delivery = R"({"reason":"delivery 4711","changes":[{"isbn":"0-13-110362-8","delta":20},
                                     {"item":7,"counted":3},{"item":1,"delta":-1}]})";
    const auto first = send<ChangeStock>(delivery, "d");
    CHECK(first == CatalogOutcome{StockChanged{{book(1), book(7)}}});
    CHECK(last_entry().stock == std::vector<StockDelta>{{ItemId{1}, 19}, {ItemId{7}, -2}});
    CHECK(last_entry().reason == "delivery 4711");
    edit(1, R"({"title":"Corrected"})");
    CHECK(send<ChangeStock>(delivery, "d") == first);
    CHECK(send<ChangeStock>(R"({"changes":[{"item":1,"delta":1}]})", "d") == CatalogOutcome{KeyReused{}});

    edit(2, R"({"isbn":"9780131103627","variant":"used"})");
    const auto with = [&](const std::string& second) {
        return send<ChangeStock>(R"({"changes":[{"item":1,"delta":1},)" + second + "]}");
    };
    CHECK(with(R"({"item":7,"delta":-4})") == CatalogOutcome{StockShort{{{ItemId{7}, 3}}}});
    CHECK(with(R"({"item":7,"delta":10000000000})") == CatalogOutcome{UpdateRefused{book(7)}});
    CHECK(with(R"({"item":99,"delta":1})") == CatalogOutcome{UnknownItem{ItemId{99}}});
    CHECK(with(R"({"isbn":"9780201633610","delta":1})") == CatalogOutcome{UnknownIsbn{isbn_b}});
    CHECK(with(R"({"isbn":"9780131103627","delta":1})") == CatalogOutcome{UnknownIsbn{isbn_a, true}});
    CHECK(book(1).stock == 24);
    with(R"({"isbn":"9780131103627","variant":"used","counted":0})");
    CHECK(book(2).stock == 0);
}

TEST_CASE_METHOD(BookRules, "a catalog that takes entries over has their details and keys", "[shop][books]") {
    const std::string delivery = R"({"changes":[{"item":1,"delta":2},{"item":2,"counted":1}]})";
    edit(2, R"({"description":"Long.","authors":["A"]})");
    edit(2, R"({"listed":false})");
    const auto first = send<ChangeStock>(delivery, "d");
    TakeOver take;
    Cursor cursor;
    for (const std::string& bytes : shop.waiting_entries({}).entries)
        take.entries.push_back({decode_entry(bytes).value(), (cursor = cursor.next(bytes)).hash});

    shop.clear();
    test::open(shop);
    apply(RenumberChanges{7, 8});
    REQUIRE(apply(take) == CatalogOutcome{Done{}});
    apply(ResumeJournal{cursor, {}, EntryNumber{100}, OrderNumber{1}, test::noon});
    CHECK(description(2) == "Long.");
    CHECK(book(2).authors == Lines{"A"});
    CHECK(send<ChangeStock>(delivery, "d") == CatalogOutcome{StockChanged{{book(1), book(2)}}});
    CHECK(book(1).stock == std::get<StockChanged>(first).books.at(0).stock);
}

TEST_CASE_METHOD(BookRules, "a second import doubles no book", "[shop][import]") {
    const std::string file = R"({"id":20,"title":"By id"},{"isbn":"0131103628","title":"C"},
        {"isbn":"0131103628","variant":"signed","title":"C"},{"isbn":"0201633612","title":"C"},
        {"title":"Poems","authors":["Keats"]},{"title":"Poems","authors":["Blake"]},{"title":"Solo","new_id":9})";
    CHECK(import(file) ==
          Lines{"added 20", "added 21", "added 22", "added 23", "added 24", "added 25", "added 9"});
    const auto digest = shop.digest();
    CHECK(import(file) == Lines{"same 20", "same 21", "same 22", "same 23", "same 24", "same 25", "same 9"});
    CHECK(import(R"({"title":"POEMS","authors":["keats"]},{"title":"Solo","authors":["X"]},{"title":"Poems"},
                    {"id":20,"title":"Other"},{"isbn":"0201633612","cost":5},{"isbn":"080442957X","cost":5})") ==
          Lines{"differs 24 title authors", "differs 9 authors", "refused 0", "refused 20", "differs 23 cost",
                "refused 0"});
    CHECK(shop.digest() == digest);
}

TEST_CASE_METHOD(BookRules, "an import changes prices, details and stock only when asked", "[shop][import]") {
    const std::string row = R"({"title":"RPCs for Dummies","cost":250,"stock":1,"description":"D"})";
    const auto preview = shop.preview(parsed<ImportBooks>(R"({"update":true,"books":[)" + row + "]}"));
    CHECK(preview == CatalogOutcome{Imported{{{"updated", ItemId{2}, {"cost", "description"}}}}});
    CHECK(import(row) == Lines{"differs 2 cost description"});
    CHECK(import(row, R"(,"update":true)") == Lines{"updated 2 cost description"});
    CHECK((book(2).cost == 250 && book(2).stock == 5 && book(2).topic == "ds"));
    CHECK(import(row, R"(,"update":true)") == Lines{"same 2"});
    CHECK(import(R"({"id":2,"cost":1,"stock":1})", R"(,"update_stock":true)") == Lines{"updated 2 stock"});
    CHECK((book(2).cost == 250 && book(2).stock == 1));
    CHECK(last_entry().stock == std::vector<StockDelta>{{ItemId{2}, -4}});
}

TEST_CASE_METHOD(BookRules, "a default variant and a foreign id change no other book", "[shop][import]") {
    edit(1, R"({"isbn":"0131103628"})");
    const auto used = parsed<ImportBooks>(R"({"update":true,"defaults":{"variant":"used","topic":"t"},
        "books":[{"title":"Emma","cost":3},{"isbn":"0131103628","title":"C","cost":3}]})");
    CHECK(apply(used) == CatalogOutcome{Imported{{{"added", ItemId{8}}, {"added", ItemId{9}}}}});
    CHECK(apply(used) == CatalogOutcome{Imported{{{"same", ItemId{8}}, {"same", ItemId{9}}}}});
    CHECK(import(R"({"id":1,"isbn":"0201633612","cost":1})", R"(,"update":true)") == Lines{"refused 1"});
    CHECK(book(1).cost == 100);
}

} // namespace
} // namespace bookstore::shop::book_rules_test
