// The columns of other systems' exports that change what can be sold, or for how much.
#include <catch2/catch.hpp>

#include "reading.hpp"

namespace bookstore::shop::exports_test {
namespace {

using Catch::Contains;

const std::string shopify = "Handle,Title,Variant Price,", square = "Token,Item Name,Price,",
                  woocommerce = "ID,Name,Regular price,";

/// How the only row of a file is sold.
std::string offered(const std::string& file, const CatalogFileOptions& options = shop_in("EUR")) {
    const Contents read = contents(file, options);
    if (read.books.empty()) return read.problems.empty() ? "left out" : "asked";
    const Book& book = read.books.at(0);
    return !book.listed         ? "unlisted"
           : book.untracked     ? "untracked"
           : book.counter_only  ? "counter"
           : book.orderable > 0 ? "orderable"
                                : "online";
}

TEST_CASE("an export's columns are followed or asked about", "[import]") {
    const auto [system, columns, cells, result] =
        GENERATE(table<std::string, std::string, std::string, std::string>({
            {shopify, "Status,Published", "active,TRUE", "online"},
            {shopify, "Status,Published", "active,FALSE", "counter"},
            {shopify, "Status,Published on online store", "draft,false", "unlisted"},
            {shopify, "Variant Inventory Tracker,Variant Inventory Qty", ",-3", "untracked"},
            {shopify, "Variant Inventory Tracker,Variant Inventory Qty", "shopify,0", "online"},
            {shopify, "Variant Inventory Policy", "continue", "orderable"},
            {shopify, "Variant Taxable", "false", "asked"},
            {shopify, "Variant Taxable,Status", "false,archived", "unlisted"},
            {shopify, "Gift Card,Variant Taxable", "true,false", "left out"},
            {square, "Square Online Item Visibility,Archived", "unavailable,N", "counter"},
            {square, "Square Online Item Visibility", "hidden", "counter"},
            {square, "Sellable", "N", "unlisted"},
            {square, "Enabled Pier,Enabled Quay", "N,Y", "online"},
            {square, "Current Quantity Pier,Current Quantity Quay", ",No", "untracked"},
            {square, "Current Quantity Pier,Current Quantity Quay", ",0", "online"},
            {square, "Tax - VAT (7%)", "N", "asked"},
            {square, "Price Pier", "5", "online"},
            {square, "Price Pier", "6.00", "asked"},
            {woocommerce, "Type,Published", "simple,0", "counter"},
            {woocommerce, "Type,Published", "simple,'-1", "unlisted"},
            {woocommerce, "In stock?,Stock", "1,", "untracked"},
            {woocommerce, "In stock?,Stock", "0,", "online"},
            {woocommerce, "In stock?,Stock,Backorders allowed?", "backorder,0,notify", "orderable"},
            {woocommerce, "Tax status", "none", "asked"},
            {"handleId,fieldType,name,", "price,visible", "5,FALSE", "counter"},
        }));
    const std::string file =
        system + columns + (system.starts_with("handleId") ? "\na,Product,Emma," : "\na,Emma,5.00,") + cells;
    INFO(file);
    CHECK(offered(file) == result);
}

TEST_CASE("a question about an export is answered for its column", "[import]") {
    CatalogFileOptions options = shop_in("EUR");
    const std::string file = shopify + "Variant Taxable\na,Emma,5,false";
    options.rows = {{"Variant Taxable", "take"}};
    CHECK(offered(file, options) == "online");
    options.rows = {{"Variant Taxable", "skip"}};
    CHECK(CatalogFile(bytes(file), options).next().value().left_out);
    CHECK_THAT(contents(square + "Tax - A,Tax - B\na,Emma,5,Y,N\nb,Mug,5,N,Y", shop_in("EUR")).problems.at(0),
               Contains("line 3: the shop cannot follow this tax"));
}

TEST_CASE("Shopify's variants share their product's channels", "[import]") {
    const Contents read =
        contents(shopify + "Option1 Value,Published,Gift Card\n"
                           "a,Emma,5,Paper,false,false\na,,9,Cloth,,\ng,Card,10,10,true,true\ng,,25,25,,",
                 shop_in("EUR"));
    REQUIRE(read.books.size() == 2);
    CHECK(read.books[1].counter_only);
    CHECK_THAT(read.notes, Contains("Line 4 ('Card') and 1 more: a gift card is no book"));
}

TEST_CASE("a chosen sale price falls back on the regular one", "[import]") {
    CatalogFileOptions options = shop_in("EUR");
    options.columns = {{"price", "Sale price"}};
    const Contents read = contents(woocommerce + "Sale price\n1,Emma,5.00,4.00\n2,Kim,6.00,", options);
    CHECK(std::pair(read.books.at(0).cost, read.books.at(1).cost) ==
          std::pair<std::int64_t, std::int64_t>(400, 600));
}

TEST_CASE("a barcode that is no ISBN becomes the SKU", "[import]") {
    const std::string file = square + "SKU,GTIN\na,Puzzle,5,PZ-1,4006381333931";
    CatalogFileOptions options = shop_in("EUR");
    CHECK(contents(file, options).books.at(0).sku == "4006381333931");
    for (const char* saved : {"\"12,345,678,905\"", "12345678905.0", "'012345678905"})
        CHECK(contents(square + "GTIN\na,Puzzle,5," + saved, options).books.at(0).sku == "012345678905");
    options.columns = {{"sku", "SKU"}};
    CHECK(contents(file, options).books.at(0).sku == "PZ-1");
}

TEST_CASE("goods that share a barcode keep their own SKUs", "[import]") {
    const Contents read = contents(
        square + "SKU,GTIN\na,Cat,3,K1,4006381333931\nb,Dog,3,K2,4006381333931\nc,Owl,3,K2,4006381333931",
        shop_in("EUR"));
    REQUIRE(read.books.size() == 3);
    CHECK(Texts{read.books[0].sku, read.books[1].sku, read.books[2].sku} == Texts{"4006381333931", "K2", ""});
}

TEST_CASE("a note says that the stock of a product with variations is not taken", "[import]") {
    const auto notes = [](const std::string& stock) {
        return contents(woocommerce +
                            "Type,In stock?,Stock,Parent\n1,Cap,,variable,1,10,\n2,Cap - S,5,variation,1," +
                            stock + ",id:1",
                        shop_in("EUR"))
            .notes;
    };
    CHECK_THAT(notes("parent"), Contains("stock of their product, which is not taken"));
    CHECK_THAT(notes(""), Contains("stock of their product, which is not taken"));
    CHECK_THAT(notes("2"), !Contains("not taken"));
}

TEST_CASE("a signed or used copy in Shopify gets a variant from its title", "[import]") {
    const auto variant = [](const std::string& title) {
        return contents(shopify + "Option1 Value\na," + title + ",5,Default Title", shop_in("EUR"))
            .books.at(0)
            .variant;
    };
    CHECK(variant("Emma (signed)") == "signed");
    CHECK(variant("Emma [Used]") == "Used");
    CHECK(variant("Emma - Signed Edition") == "Signed Edition");
    for (const char* title : {"Used", "Emma (Classics)", "Guide - Used Cars"})
        CHECK(variant(title).empty());
}

TEST_CASE("an export's texts lose only their markup", "[import]") {
    const auto book = [](const std::string& topic, const std::string& text) {
        return contents(square + "Categories,Description\na,Emma,5," + topic + "," + text).books.at(0);
    };
    CHECK(book("Novels (QW3R5T7Y9U2I3O5P7A6S4D3F)", "").topic == "Novels");
    CHECK(book("Novels (USED)", "").topic == "Novels (USED)");
    CHECK(book("a", "<p>&Ccaron;apek &amp;lt; &lt;b&gt;</p>").description == "\u010capek &lt; <b>");
    for (const std::size_t depth : {300u, 50'000u})
        CHECK(book("a", "Start " + times(depth, "<b>") + "end" + times(depth, "</i>")).description ==
              "Start end");
}

TEST_CASE("the question about an encoding shows different samples, and only of text", "[import]") {
    const auto readings = error_of("Title,Price\nM\xfcller,5\nZ\xb3oty,6").encodings;
    for (const EncodedText& reading : readings)
        CHECK(std::ranges::count(readings, reading.text, &EncodedText::text) == 1);
    CHECK(std::ranges::contains(readings, "M\u00fcller,5 Z\u0142oty", &EncodedText::text));
    const auto korean = error_of("Title,Price\n\x8c\x63\xb9\xe6,5").encodings;
    CHECK(std::ranges::contains(korean, "\ub620\ubc29,5", &EncodedText::text));
    CHECK(error_of("\xff\xd8\xff\xe0 JFIF").code == "format");
}

} // namespace
} // namespace bookstore::shop::exports_test
