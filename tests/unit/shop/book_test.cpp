#include <bookstore/shop/book.hpp>

#include <catch2/catch.hpp>

#include <bookstore/platform/base/limits.hpp>

namespace bookstore::shop::book_test {
namespace {

Book titled(std::string title) {
    return {ItemId{1}, std::move(title), "ds", 100, 5};
}

TEST_CASE("valid books have no problem", "[shop][book]") {
    CHECK(!record::check(titled("RPCs for Dummies")));
    CHECK(!record::check(titled("na\xc3\xafve \xe4\xb8\xad \xf0\x9f\x93\x9a"))); // 2, 3 and 4 bytes
    CHECK(!record::check(titled(std::string(base::limits::title_bytes_max, 'x'))));
    CHECK(!record::check(Book{ItemId{0}, "t", std::string(base::limits::topic_bytes_max, 'x'), 0, 0}));
    CHECK(!record::check(Book{ItemId{0}, "t", "ds", amount_max, amount_max}));
}

TEST_CASE("the problem of an invalid book is described", "[shop][book]") {
    CHECK(record::check(titled("")) == "title must not be blank");
    CHECK(record::check(titled(std::string(base::limits::title_bytes_max + 1, 'x'))) ==
          "title must not be longer than 500 bytes");
    CHECK(record::check(Book{ItemId{1}, "t", "", 1, 1}) == "topic must not be blank");
    CHECK(record::check(Book{ItemId{1}, "t", std::string(base::limits::topic_bytes_max + 1, 'x'), 1, 1}));
    CHECK(record::check(Book{ItemId{1}, "t", "ds", -1, 1}) == "cost must be from 0 to 10000000000");
    CHECK(record::check(Book{ItemId{1}, "t", "ds", amount_max + 1, 1}));
    CHECK(record::check(Book{ItemId{1}, "t", "ds", 1, -1}) == "stock must be from 0 to 10000000000");
    CHECK(record::check(Book{ItemId{1}, "t", "ds", 1, amount_max + 1}));
}

TEST_CASE("a title must not contain control characters", "[shop][book]") {
    const std::string problem = "title must not contain control characters";
    CHECK(record::check(titled("two\nlines")) == problem);
    CHECK(record::check(titled(std::string("nul\0", 4))) == problem);
    CHECK(record::check(titled("del\x7f")) == problem);
    CHECK(record::check(titled("next line\xc2\x85")) == problem); // U+0085
    CHECK(!record::check(titled("no-break\xc2\xa0space")));
}

TEST_CASE("a title must be valid UTF-8", "[shop][book]") {
    const std::string wrong = GENERATE(as<std::string>{}, "\x80",       // a continuation byte alone
                                       "\xc3",                          // nothing after the lead
                                       "\xc3(",                         // no continuation after the lead
                                       "\xc0\xaf",                      // '/' in two bytes
                                       "\xe0\x80\xaf",                  // '/' in three
                                       "\xf0\x80\x80\xaf",              // '/' in four
                                       "\xed\xa0\x80",                  // a surrogate
                                       "\xf4\x90\x80\x80",              // beyond U+10FFFF
                                       "\xf8\x88\x80\x80\x80", "\xff"); // no lead byte at all
    CHECK(record::check(titled("a" + wrong)) == "title must be valid UTF-8");
    CHECK(record::check(titled(wrong + "a")) == "title must be valid UTF-8");
}

TEST_CASE("the default catalogue is that of the original system", "[shop][book]") {
    const std::vector<Book> books = default_catalog();
    REQUIRE(books.size() == 7);
    for (std::size_t i = 0; i < books.size(); ++i) {
        CHECK(number(books[i].id) == i + 1);
        CHECK(books[i].stock == 5);
        CHECK(!record::check(books[i]));
    }
    CHECK(books[1] == Book{ItemId{2}, "RPCs for Dummies", "ds", 200, 5});
    CHECK(books[6] == Book{ItemId{7}, "Spring in the Pioneer Valley", "gs", 400, 5});
}

TEST_CASE("every field of a book is stored, also one that is appended to the list", "[shop]") {
    Book book;
    record::for_each_field<Book>([&]<typename F>(F) {
        if constexpr (record::Number<typename F::Type>)
            F::of(book) = static_cast<F::Type>(F::of(book) == typename F::Type() ? F::index + 1 : 0);
        else if constexpr (record::is_optional<typename F::Type>)
            F::of(book) = F::index;
        else
            F::of(book) = typename F::Type{std::to_string(F::index)};
        REQUIRE_FALSE(F::is_default(book));
    });
    StoredBook stored = StoredBook::of(book);
    stored.waiting = book.waiting;
    stored.reserved = book.reserved; // the inventory counts both
    book.description.clear();        // it has a table of its own
    CHECK(stored.book() == book);
    CHECK(stored.details.starts_with(R"({"authors":["9"],"variant":"10","publisher":"11","published":"12",)"
                                     R"("cover":"13","tax_class":"14")"));
    CHECK(stored.details.find("reserved") == std::string::npos);
}

} // namespace
} // namespace bookstore::shop::book_test
