// What the shop pays comes in with catalogues and deliveries.
#include <catch2/catch.hpp>

#include "reading.hpp"

namespace bookstore::shop::purchase_test {
namespace {

using enum Purpose;
using Catch::Contains;
using Pairs = std::map<std::string, std::string>;

/// # and @ become ISBNs, and | a line end.
CatalogFile opened(Purpose purpose, std::string_view file, const Pairs& columns = {},
                   const Pairs& rows = {}) {
    CatalogFileOptions options = shop_in("EUR");
    options.purpose = purpose;
    options.merges_repeats = true;
    options.columns = columns;
    options.rows = rows;
    const std::map<char, std::string> codes{{'#', "9780141439587"}, {'@', "9780141439518"}, {'|', "\n"}};
    std::string text;
    for (const char c : file)
        text += codes.contains(c) ? codes.at(c) : std::string(1, c);
    return {bytes(text), options};
}

/// What the shop gets for each row: a purchase price, a total after "=", a discount with "%", "-" for none,
/// or "?" for a refused row. Then "FIELD=COLUMN" for each column that is asked about.
std::string paid(Purpose purpose, std::string_view file, const Pairs& columns = {}, const Pairs& rows = {}) {
    CatalogFile read = opened(purpose, file, columns, rows);
    std::string all;
    while (const auto row = read.next()) {
        const auto patch = to_patch(*row);
        all += all.empty() ? "" : " ";
        std::string terms =
            patch.has("purchase_price") ? std::to_string(patch.values.purchase_price.value()) : "";
        if (patch.has("purchase_total")) terms += "=" + std::to_string(patch.values.purchase_total.value());
        if (patch.has("purchase_discount")) terms += patch.values.purchase_discount + "%";
        all += !row->problems.empty() ? "?" : terms.empty() ? "-" : terms;
    }
    for (const auto& [field, names] : read.doubts())
        if (field.starts_with("purchase_")) all.append(" ").append(field).append("=").append(names.at(0));
    return all;
}

TEST_CASE("catalogues and deliveries give purchase prices", "[import]") {
    const std::string name = GENERATE("Purchase Price", "purchase_price", "Cost per item", "Unit cost (EUR)",
                                      "Einkaufspreis", "Prix d’achat HT", "Cost price (excl. VAT)");
    INFO(name);
    CHECK(paid(catalogue, "Title;Price;" + name + "|Emma;9,00;5,40|Kim;8,00;|Odes;7,00;4,125") ==
          "540 - 413");
    CHECK(paid(delivery, "ISBN,Qty," + name + "|#,3,5.40|@,2,6") == "540 600");
    CHECK(paid(count, "ISBN,Counted," + name + "|#,3,5.40") == "-");
    CHECK(paid(prices, "ISBN,RRP," + name + "|#,9.00,5.40") == "-");
    CHECK(paid(delivery, "ISBN,Qty," + name + "|#,3,5.40", {{"purchase_price", ""}}) == "-");
}

TEST_CASE("the exports of other systems give purchase prices, and 0 is none", "[import]") {
    CHECK(paid(catalogue, "Handle,Title,Option1 Value,Variant Price,Cost per item|"
                          "e,Emma,Paper,9.00,5.40|e,,Cloth,20.00,0.00|e,,Large,12.00,") == "540 - -");
    CHECK(paid(catalogue, "Token,Item Name,Price,Default Unit Cost|A,Emma,9.00,5.40") == "540");
    CHECK(paid(catalogue, "handleId,fieldType,name,price,cost|e,Product,Emma,9.00,5.40") == "540");
    CHECK(
        paid(catalogue, "Title,Price,Purchase price|" + times(25, "Kim,8,|") + "Emma,9,5").ends_with("500"));
}

TEST_CASE("the shop's own export reads back with its purchase prices", "[import]") {
    Book book{ItemId{8}, "Emma", "t", 900, 1};
    book.purchase_price = GENERATE(std::optional<std::int64_t>(), 0, 540, 1'300'000);
    const int decimals = GENERATE(0, 2, 3);
    CHECK(contents(book_csv_header() + book_csv_line(book, decimals), shop_in("", decimals)).books.at(0) ==
          book);
    CHECK_THAT(book_csv_header(false), !Contains("purchase_price"));
}

TEST_CASE("a purchase price in JSON has the unit of the selling price", "[import]") {
    CHECK(paid(catalogue, R"({"id":1,"title":"Emma","topic":"t","cost":900,"purchase_price":540})") == "540");
    CHECK(paid(catalogue, R"({"id":1,"title":"Emma","topic":"t","cost":900,"purchase_price":0})") == "0");
    CHECK(paid(catalogue, R"({"title":"Emma","price":9,"purchase_price":5})") == "500");
    CHECK(paid(delivery, R"({"id":1,"qty":2,"purchase_price":5.00})") == "500");
    CHECK(paid(delivery, R"({"id":1,"qty":2,"purchase_price":540})") == "-");
    CHECK(paid(delivery, R"({"id":1,"qty":2,"purchase_discount":42.5})") == "42.500%");
}

TEST_CASE("a name that may be either price is asked about, and stops no file", "[import]") {
    for (const std::string name :
         {"Cost", "Unit Price", "Net", "Nettopreis", "Purchase price (incl. duty)"}) {
        const std::string file = "ISBN,Qty," + name + "|#,3,5.40";
        CHECK(paid(delivery, file) == "- purchase_price=" + name);
        CHECK(paid(delivery, file, {{"purchase_price", name}}) == "540");
        CHECK(paid(delivery, file, {{"purchase_price", ""}}) == "-");
    }
    for (const std::string name : {"Cost", "Net price", "Wholesale price"}) {
        const std::string file = "Title,Price," + name + "|Emma,9.00,5";
        CHECK(paid(catalogue, file) == "- purchase_price=" + name);
        CHECK(paid(catalogue, file, {{"purchase_price", name}}) == "500");
    }
    CHECK(paid(delivery, "ISBN,Qty,RRP|#,3,9.00") == "-");
    CHECK(error_of("Title,Cost\nEmma,5", shop_in("EUR")).doubts.back().field == "purchase_price");
}

TEST_CASE("a discount is not taken off a price that the row does not mean", "[import]") {
    CHECK(paid(delivery, "ISBN,Qty,Net price,Discount|#,3,8.00,40%") == "800");
    for (const std::string name : {"Unit cost", "Cost", "Trade Price"}) {
        const std::string file = "ISBN,Qty," + name + ",Discount|#,3,8.00,40%";
        CHECK(paid(delivery, file) == "?");
        CHECK(paid(delivery, file, {}, {{"2", "take"}}) == "800");
        CHECK(paid(delivery, file, {{"purchase_price", name}, {"purchase_discount", "Discount"}}) == "=1440");
    }
    for (const std::string name : {"Price", "Unit Price", "RRP"}) {
        const auto patch =
            to_patch(opened(delivery, "ISBN,Qty," + name + ",Discount %|#,10,25.00,42").next().value());
        CHECK((patch.has("cost") && patch.values.cost == 2500 && !patch.values.keeps_cost));
        CHECK(patch.values.purchase_discount == "42.000");
    }
    CHECK(paid(delivery, "ISBN,Qty,List Price,Discount|#,3,$18.00,40%") == "-");
    CHECK(paid(delivery, "ISBN,Qty,List Price,Discount|#,3,18.00,40%") == "40.000%");
}

TEST_CASE("an extended cost is that of the line", "[import]") {
    const std::string file = "ISBN,Qty,Extended Cost|#,3,10.00|@,2,0.05|,,10.05";
    CHECK(paid(delivery, file) == "=1000 =5");
    CHECK(paid(delivery, file, {}, {{"2", "1"}}) == "=333 =5");
    CHECK(paid(delivery, "ISBN,Qty,Extended Cost|#,200,538.92") == "=53892");
    CHECK(paid(catalogue, "Title,Price,Stock,Total cost|Emma,9,4,20.00|Kim,9,0,0") == "=2000 -");
    CHECK(paid(delivery, "ISBN,Ordered,Supplied,Ext cost|#,4,2,20.00") == "- purchase_total=Ext cost");
    CHECK(paid(delivery, "ISBN,Qty,Line total|#,4,20.00|@,1,-5.00") == "=2000 ?");
    CHECK(paid(delivery, "ISBN,Qty,RRP,Total|#,4,5.00,20.00") == "- purchase_total=Total");
    CHECK(paid(delivery, "ISBN,Qty,VAT %,Total|#,4,7,21.40") == "- purchase_total=Total");
}

TEST_CASE("a line is read so that it adds up, or is a question", "[import]") {
    const auto [columns, cells, terms] = GENERATE(table<std::string, std::string, std::string>({
        {"Unit Cost,Discount %,Total", "20.00,42,116.00", "=11600"},
        {"Unit Cost,Discount %,Total", "11.60,42,116.00", "=11600"},
        {"Unit Cost,Discount %,Total", "20.00,42,150.00", "?"},
        {"Price,Discount,Amount", "20.00,84.00,116.00", "=11600"},
        {"Price,Discount,Amount", "20.00,0.42,116.00", "=11600"},
        {"RRP,Discount,Total", "21.40,40,120.00", "=12000"},
        {"RRP,Discount,Total", "20.00,42,200.00", "42.000%"},
        {"RRP,Total", "20.00,116.00", "=11600"},
        {"RRP,Total", "20.00,216.00", "?"},
        {"Unit price,Price,Discount", "11.60,20.00,42", "1160"},
        {"Unit price,Price,Discount", "14.00,20.00,42", "?"},
        {"RRP,Net", "20.00,11.60", "1160"},
        {"RRP,Discount,Net Price", "20.00,42,116.00", "=11600"},
        {"RRP,Discount,Net Price", "20.00,42,11.60", "1160"},
        {"RRP,Discount,Net Price", "20.00,42,14.00", "?"},
        {"Unit cost,VAT %,Total", "11.60,7,124.12", "=11600"},
        {"Unit cost,Ext. cost", "5.00,56.05", "?"},
        {"Unit cost,Ext. cost", "5.00,TBC", "500"},
    }));
    const std::string file = "ISBN,Qty," + columns + "|#,10," + cells;
    INFO(file);
    CHECK(paid(delivery, file) == terms);
    CHECK(paid(delivery, file, {}, {{"2", "take"}}) != "?");
}

TEST_CASE("a delivery gives its discounts", "[import]") {
    const auto discount = [](const std::string& cell) {
        return paid(delivery, "ISBN;Qty;RRP;Discount %|#;3;9,00;40|@;2;8,00;" + cell).substr(8);
    };
    for (const char* cell : {"42.5", "42,50", "42,5 %", "-42.5%"})
        CHECK(discount(cell) == "42.500%");
    for (const char* cell : {"REG", "NET", "0", "0,00%", "", "-"})
        CHECK(discount(cell) == "-");
    for (const char* cell : {"140", "40+5", "4.2.5"})
        CHECK(discount(cell) == "?");
    CHECK(paid(delivery, "ISBN,Qty,Rabatt|#,3,35|@,2,40.00") == "35.000% 40.000%");
    CHECK(paid(delivery, "ISBN,Qty,RRP,Net price,Disc|#,3,9.00,9.00,40|@,2,8.00,5.00,REG") == "40.000% 500");
    CHECK(paid(delivery, "ISBN,Qty,Discount,Unit cost|#,3,40,5.00|@,2,40,") == "? 40.000%");
    CHECK(paid(catalogue, "Title,Price,Discount|Emma,9.00,40") == "-");
}

TEST_CASE("a discount that may be an amount, a fraction or for cash is asked about", "[import]") {
    for (const char* rows : {"|#,3,24.00|@,2,7.19", "|#,3,0.4|@,2,0.35", "|#,3,2%|@,2,2%"})
        CHECK(paid(delivery, std::string("ISBN,Qty,Discount") + rows) == "- - purchase_discount=Discount");
    CHECK(paid(delivery, "ISBN,Qty,Discount (€)|#,3,24.00") == "- purchase_discount=Discount (€)");
    CHECK(paid(delivery, "ISBN,Qty,Terms|#,3,5|@,2,0.4", {{"purchase_discount", "Terms"}}) == "5.000% ?");
}

TEST_CASE("a missing or foreign purchase price costs no row", "[import]") {
    for (const char* file :
         {"ISBN,Qty,Unit cost|#,3,TBC", "ISBN,Qty,Unit cost|#,3,£5.40", "ISBN,Qty,Unit cost (USD)|#,3,5.40",
          "ISBN,Qty,Unit cost,Currency|#,3,5.40,GBP", "ISBN,Qty,RRP £,Trade price|#,3,9.00,5.40",
          "All prices in GBP|ISBN,Qty,Unit cost|#,3,5.40"}) {
        INFO(file);
        CHECK(paid(delivery, file) == "-");
    }
    CHECK_THAT(contents("Title,Price,Unit cost\nEmma,9,-5", shop_in("EUR")).notes,
               Contains("purchase_price is not allowed and is left out"));
}

TEST_CASE("a word for free copies costs nothing, or is a question beside a price", "[import]") {
    const std::string word =
        GENERATE("FREE", "n/c", "F.O.C.", "No charge", "gratis", "Freiexemplar", "offert");
    INFO(word);
    CHECK(paid(delivery, "ISBN,Qty,Net price|#,1," + word) == "=0");
    CHECK(paid(delivery, "ISBN,Qty,Net price|@,2,5.00|#,1," + word) == "500 =0");
    CHECK(paid(delivery, "ISBN,Qty,RRP,Discount|@,2,9.00,40|#,1,9.00," + word) == "40.000% =0");
    const std::string file = "ISBN,Qty,Net price,Total|#,2,10.00," + word;
    CHECK(paid(delivery, file) == "?");
    CHECK(paid(delivery, file, {}, {{"2", "take"}}) == "=0");
    CHECK(paid(delivery, "ISBN,Qty,Net price,Total|#,2," + word + ",20.00") == "?");
}

TEST_CASE("an odd amount is a question about its row, and keeps its column", "[import]") {
    CHECK(paid(delivery, "ISBN,Qty,Net price|#,2,1O.00") == "?");
    for (const std::string cell : {"1O.00", "TBC", "1.300"})
        CHECK(paid(delivery, "ISBN,Qty,Net price|@,1,5.00|#,2," + cell) == "500 ?");
    CHECK(paid(delivery, "ISBN,Qty,Net price,Total|#,2,10.00,2O.00") == "?");
    CHECK(paid(delivery, "ISBN,Qty,Net price|#,20,8.125") == "?");
    CHECK(paid(delivery, "ISBN,Qty,Net price|#,20,8.125", {}, {{"2", "take"}}) == "813=16250");
    CHECK(paid(delivery, "ISBN,Qty,Net price|#,20,8.1250") == "813=16250");
    CHECK(paid(delivery, "ISBN,Qty,Net price,Total|#,20,8.125,162.50") == "=16250");
    CHECK(paid(delivery, "id,Qty,List price,Discount|1,1,9.00,400|2,1,9.00,4|3,1,9.00,40") == "? ? 40.000%");
}

TEST_CASE("a second discount is a question unless an amount bears it out", "[import]") {
    const std::string head = "ISBN,Qty,List price,Discount,";
    for (const std::string cell : {"5%", "5"})
        CHECK(paid(delivery, head + "Extra discount|#,10,20.00,40%," + cell + "|@,1,9.00,40%,",
                   {{"stock", "Qty"}}) == "? 40.000%");
    CHECK(paid(delivery, head + "Extra discount,Total|#,10,20.00,40%,5%,114.00") == "=11400");
    CHECK(paid(delivery, head + "Discount amount|#,10,20.00,40%,80.00") == "40.000%");
    CHECK(paid(delivery, head + "VAT|#,10,20.00,40%,7%") == "40.000%");
}

TEST_CASE("a footer that the lines do not bear out is a question", "[import]") {
    const auto [footer, questions] = GENERATE(table<std::string, std::string>({
        {",,,Total,136.00", ""},
        {",,,Total,163.00", " ?"},
        {",Total,12,,163.00", " ?"},
        {",Total,,,12", ""},
        {",Total RRP,,,240.00", ""},
        {",Subtotal,,,136.00|,Freight,,,4.00|,Total,,,140.00", ""},
        {",Subtotal,,,163.00|,Freight,,,4.00|,Total,,,167.00", " ?"},
        {",Postage,1,4.00,4.00|,Total,,,140.00", " =400"},
        {",Total,,,145.52|,of which VAT,,,9.52", ""},
        {",Subtotal,,,136.00|,Discount 5%,,,-6.80|,Total,,,129.20", " ?"},
        {"Discount 5% -6.80", " ?"},
        {",Discount,,,0.00|,Total,,,136.00", ""},
    }));
    const std::string file =
        "ISBN,Title,Qty,Net price,Total|#,Emma,10,11.60,116.00|@,Kim,2,10.00,20.00|" + footer;
    INFO(footer);
    CHECK(paid(delivery, file) == "=11600 =2000" + questions);
    CHECK_THAT(paid(delivery, file, {}, {{"all", "skip"}}), !Contains("?"));
}

TEST_CASE("rows about one book keep their exact cost", "[import]") {
    CHECK(paid(delivery, "ISBN,Qty,Unit cost|#,10,11.00|#,1,0.00") == "1100=11000");
    CHECK(paid(delivery, "ISBN,Qty,Discount|#,9,40|#,1,100") == "40.000% 100.000%");
    CHECK(paid(delivery, "ISBN,Qty,Unit cost|#,2,1.00|#,1,1.01|@,1,0.00") == "101=301 0");
    CHECK(paid(delivery, "ISBN,Qty,Unit cost|#,2,1.00|#,1,") == "100 -");
    CHECK(paid(delivery, "ISBN,Qty,Unit cost|#,0,9.00|#,2,5.00") == "500");
    CHECK(paid(delivery, "ISBN,Qty,RRP,Discount,Net price|#,1,9.00,,0.00|#,10,9.00,40,5.40") == "540=5400");
    CHECK(paid(delivery, "ISBN,Qty,Unit cost|#,3,0.00|@,2,0.00") == "- -");
    CHECK(paid(catalogue, "Title,Condition,Price,Qty,Purchase price|Emma,Good,4,1,1|Emma,Good,4,1,2") ==
          "200=300");
}

} // namespace
} // namespace bookstore::shop::purchase_test
