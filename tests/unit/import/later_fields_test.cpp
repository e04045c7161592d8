// The columns of supply and of goods.
#include <catch2/catch.hpp>

#include "shop/files/later_fields.hpp"
#include "unit/import/reading.hpp"

namespace bookstore::shop::later_fields_test {
namespace {

TEST_CASE("an export has goods, and their supply only on request", "[import]") {
    Book card{ItemId{7}, "Card", "goods", 350, 0}, book{ItemId{8}, "Emma", "t", 900, 1};
    card.sku = "012345678905";
    card.counter_only = card.untracked = true;
    book.supplier = "=Tide, Ltd";
    book.minimum = 2;
    book.on_order = 3;
    for (const bool with_supply : {true, false})
        CHECK(contents(book_csv_header(with_supply) + book_csv_line(card, 2, with_supply) +
                       book_csv_line(book, 2, with_supply))
                  .books == std::vector{card, with_supply ? book : without_supply(book)});
}

TEST_CASE("a supplier's columns set neither supply nor goods, and do not stop its file", "[import]") {
    CatalogFileOptions options = shop_in("EUR");
    options.purpose = GENERATE(Purpose::delivery, Purpose::prices, Purpose::count);
    const auto& [name, value] = GENERATE(table<std::string, std::string>({{"Supplier", "Tide"},
                                                                          {"Minimum", "1"},
                                                                          {"Minimum stock", "1"},
                                                                          {"On order", "3"},
                                                                          {"on_order", "0"},
                                                                          {"Untracked", "yes"}}));
    CAPTURE(options.purpose, name);
    CatalogFile rows(bytes("ISBN,RRP,Qty," + name + "\n9780141439587,9.00,4," + value + "\n", 100), options);
    const BookRow row = rows.next().value();
    CHECK(row.problems.empty());
    CHECK(std::ranges::none_of(row.members, is_catalogue_field));
    CHECK((options.purpose == Purpose::prices ? row.book.cost == 900 : row.book.stock == 4));
}

TEST_CASE("a catalogue gives the supply, and a flaw in it costs no row", "[import]") {
    const Contents read = contents("Supplier,Tide\n"
                                   "Title,Price,Qty,Supplier,Supplier,Minimum,On order\n"
                                   "Emma,9.00,4,Tide,Quay,2,7\n"
                                   "Odes,5.00,1,,,n/a,\n",
                                   shop_in("EUR"));
    CHECK(read.problems.empty());
    REQUIRE(read.books.size() == 2);
    const Book& emma = read.books[0];
    CHECK((emma.supplier == "Tide" && emma.minimum == 2 && emma.on_order == 0 && emma.stock == 4));
    CHECK_THAT(read.notes, Catch::Contains("the value of minimum is not allowed"));
}

TEST_CASE("the minimum may have its name in the back office", "[import]") {
    const std::string name = GENERATE("Minimum stock", "Min. stock", "Mindestbestand", "Stock minimum");
    const Book book = contents("Title,Price," + name + ",Stock\nEmma,9,2,4", shop_in("EUR")).books.at(0);
    CHECK((book.minimum == 2 && book.stock == 4));
}

} // namespace
} // namespace bookstore::shop::later_fields_test
