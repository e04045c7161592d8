// Suppliers' ordinary files pass at once. Any other file gives the same numbers, or a question.
#include <random>
#include <regex>

#include <catch2/catch.hpp>
#include <unicode/unistr.h>

#include <bookstore/platform/base/text.hpp>

#include "reading.hpp"

namespace bookstore::shop::suppliers_test {
namespace {

using enum Purpose;
using Pairs = std::map<std::string, std::string>;
using Table = std::vector<Texts>;

/// #, @ and ^ become ISBNs, and | a line end.
CatalogFile opened(Purpose purpose, std::string_view file, Pairs rows = {}) {
    CatalogFileOptions options = shop_in("EUR");
    options.purpose = purpose;
    options.merges_repeats = true;
    options.today = "2030-06-05";
    options.locale = "de-DE";
    options.rows = std::move(rows);
    const std::map<char, std::string> codes{
        {'#', "9780141439587"}, {'@', "9780141439518"}, {'^', "9780141439471"}, {'|', "\n"}};
    std::string text;
    for (const char c : file)
        text += codes.contains(c) ? codes.at(c) : std::string(1, c);
    return {bytes(text), options};
}

/// Each book's number, or "?" for a problem, whose code goes to `codes`; else the code of the file's error.
/// A row without a price changes none. The shop has only "Emma", and the books with the first two ISBNs.
std::string numbers(Purpose purpose, std::string_view file, Pairs rows = {}, Texts* codes = nullptr) {
    std::string all;
    try {
        CatalogFile read = opened(purpose, file, std::move(rows));
        while (const auto row = read.next()) {
            const bool is_known = row->book.title == "Emma" || row->book.isbn.starts_with("97801414395");
            if (row->left_out || (row->if_known && !is_known)) continue;
            const bool is_open = !row->problems.empty() || (purpose == prices && row->keeps_cost);
            if (purpose == prices && !is_open && std::ranges::count(row->members, "cost") == 0) continue;
            if (codes != nullptr && !row->problems.empty()) codes->push_back(row->problems.front().code);
            all += all.empty() ? "" : " ";
            all +=
                is_open ? "?" : std::to_string(lists_quantities(purpose) ? row->book.stock : row->book.cost);
        }
    } catch (const CatalogFileError& error) {
        return error.code;
    }
    return all;
}

std::vector<RowRemark> remarks_in(Purpose purpose, std::string_view file) {
    CatalogFile read = opened(purpose, file);
    while (read.next()) {
    }
    return read.remarks();
}

void check_all(const std::vector<std::tuple<Purpose, std::string, std::string>>& files) {
    for (const auto& [purpose, file, expected] : files) {
        INFO(file);
        CHECK(numbers(purpose, file) == expected);
    }
}

TEST_CASE("no part of its name dismisses a column", "[import]") {
    for (const std::string name : {"Updated Price", "Price change", "Internet price", "Online", "Typed"})
        CHECK(numbers(prices, "ISBN,Price," + name + "|#,10,11") == "ambiguous-columns");
    for (const std::string name : {"Total Shipped", "Net qty", "In boxes", "Order filled", "Posted"})
        CHECK(numbers(delivery, "ISBN,Qty," + name + "|#,3,1|@,5,2") == "ambiguous-columns");
    check_all({{count, "ISBN,Stock,Total counted|#,3,2", "ambiguous-columns"},
               {count, "ISBN,Stock,Physical stock|#,3,2", "2"},
               {count, "ISBN,Counted,Final|#,3,2", "ambiguous-columns"},
               {prices, "ISBN,Retail price,New price|#,10,11", "ambiguous-columns"},
               {prices, "ISBN,Preis alt,Preis neu|#,10,11", "1100"},
               {catalogue, R"({"title":"Emma","sellPrice":9.5,"categoryName":"Novels"})", "950"}});
    CHECK(opened(catalogue, "title,sellPrice,categoryName|Emma,9,Novels").next().value().book.topic ==
          "Novels");
}

TEST_CASE("arithmetic, percentages, weights and running numbers explain a column", "[import]") {
    check_all({{prices, "ISBN,RRP,Discount,Yours|#,10.00,35%,6.50|@,20.00,40%,12.00", "1000 2000"},
               {prices, "ISBN,RRP,Discount,Yours|#,10.00,35%,6.50|@,20.00,40%,19.00", "ambiguous-columns"},
               {prices, "ISBN,PVP,IVA,Base|#,10.40,4,10.00", "1040"},
               {prices, "ISBN,RRP,Qty,Sum|#,10.00,2,20.00|@,8.00,1,8.00", "1000 800"},
               {count, "ISBN,Stock,RRP,Worth|#,2,10,20|@,1,8,8", "2 1"},
               {delivery, "ISBN,Ordered,Qty,Owed|#,5,3,2|@,4,4,0", "3 4"},
               {delivery, "ISBN,Ordered,Qty,Backordered|#,5,3,2|@,4,4,", "3 4"},
               {delivery, "ISBN,Ordered,Qty,Rcvd|#,4,4,0|@,3,3,3", "ambiguous-columns"},
               {delivery, "ISBN,Ordered,Qty,Rcvd|#,4,4,0", "ambiguous-columns"},
               {delivery, "ISBN,Ordered,Qty,Left|#,4,4,0|@,5,3,2", "4 3"},
               {delivery, "ISBN,Qty,Rcvd|#,5,1|@,4,2|^,9,3", "ambiguous-columns"},
               {delivery, "ISBN,Rcvd,Qty|#,1,5|@,2,4|^,3,9", "ambiguous-columns"},
               {delivery, "ISBN,Qty,Packed|#,1,12", "ambiguous-columns"},
               {prices, "ISBN,Price,Your new price|#,12,14", "ambiguous-columns"},
               {prices, "ISBN,New RRP,New net price|#,12,8", "1200"},
               {delivery, "ISBN,Qty,Terms,Mass (kg)|#,5,5%,1|@,4,7%,2", "5 4"},
               {delivery, "Xy,ISBN,Qty|1,#,5|2,@,4|3,^,9", "5 4 9"},
               {delivery, "Xy,ISBN,Qty|1,#,5|2,@,4|2,^,9", "ambiguous-columns"}});
}

TEST_CASE("the only column that can be the quantity is the quantity", "[import]") {
    check_all({{delivery, "ISBN,Units|#,3|@,2", "3 2"},
               {delivery, "ISBN;Cantidad;Dto.|#;3;5|@;2;5", "3 2"},
               {delivery, "ISBN;Antal;Pris|#;3;12,50|@;2;9,00", "3 2"},
               {delivery, "ISBN;Antal;Sendt|#;3;3|@;2;1", "ambiguous-columns"},
               {delivery, "ISBN;Ordered;Owing|#;3;1", "no-number"},
               {delivery, "ISBN,Total sent|#,3", "3"}});
    for (const std::string name :
         {"Due", "Qty still on order", "Qty in stock", "Pages", "Unit cost", "Cancelled", "Retouren", "Owing",
          "Rabais", "Pris", "Seitenzahl", "Page count", "Qty cancelled", "Not sent"})
        CHECK(numbers(delivery, "ISBN," + name + "|#,3") == "no-number");
}

TEST_CASE("a row without a code is a book only if the shop has its title", "[import]") {
    for (const std::string row :
         {",Total units,2", ",Postage,1", ",Packing,1.00E+00", "SHIP,Carriage,1", ",VAT 20%,", "Fiction,,",
          "Box 2 of 3", ",,2", "Thank you, and, please, come again", "Gross weight,,3.5 kg"}) {
        const std::string file = "ISBN,Title,Qty|#,Kim,2|" + row + "|@,Odes,3";
        INFO(file);
        CHECK(numbers(delivery, file) == "2 3");
        CHECK(remarks_in(delivery, file).at(0).line == 3);
    }
    check_all({{delivery, "ISBN,Title,Qty|#,Kim,2|,Emma,4", "2 4"},
               {delivery, "ISBN,Title,Qty|#,Kim,2|,Emma,two|,Postage,free", "2 ?"},
               {prices, "ISBN,Title,Price|#,Kim,2|,Emma,TBC|,Zine,TBC", "200 ?"},
               {delivery, "ISBN,Qty|#,2|Emma,4", "2 4"},
               {delivery, "ISBN,Title,Qty,Rcvd|#,Kim,2,2|,Emma,4,3", "2 ?"},
               {delivery, "ISBN,Title,Qty|#,Kim,2|,,7", "2 ?"},
               {delivery, "ISBN,Title,Qty|#,Kim,2|9780141439588,Odes,7", "2 ?"},
               {delivery, "ISBN,Title,Qty|#,Kim,2|To follow|Fiction|@,Odes,3", "2 ?"},
               {delivery, "ISBN,Concepto,Qty|#,Paper Moons,2|Total,,2|«Paper Moons» sale aparte", "2 ?"},
               {delivery, "Title,Qty|Kim,2|Odes,3", "2 3"},
               {prices, "ISBN,Price|#,9|^,TBC", "900"},
               {prices, "ISBN,Price|#,9|@,TBC", "900 ?"}});
    CHECK(numbers(delivery, "ISBN,Title,Qty|#,Kim,2|,Zine,4", {{"3", "take"}}) == "2 4");
}

TEST_CASE("remarks are one question for their column, and references are none", "[import]") {
    const char* file = "ISBN,Qty,Report|#,3,|@,2,dusty|^,1,Due 15 Jan";
    CHECK(numbers(delivery, file) == "3 ? ?");
    const RowRemark remark = remarks_in(delivery, file).at(1);
    CHECK(Texts{remark.text, remark.column} == Texts{"Report: Due 15 Jan", "Report"});
    CHECK(numbers(delivery, file, {{"report", "take"}}) == "3 2 1");
    CHECK(numbers(delivery, file, {{"Report", "skip"}, {"3", "1"}}) == "3 1");
    CHECK(numbers(delivery, file, {{"Report", "ignore"}}) == "3 2 ?");
    CHECK(numbers(delivery, "Credit note|ISBN,Qty,Notes|#,3,torn", {{"Notes", "take"}}) == "?");
    check_all({{delivery, "ISBN,Qty,Report|#,3,|@,2,Not sent|^,1,Due 15 Jan", "3 ? ?"},
               {delivery, "ISBN,Qty,Yours|#,3,PO 4711|@,2,PO 4711|^,1,Web 4790", "3 2 1"},
               {delivery, "ISBN,Qty,Order ref|#,3,Stock|@,2,Stock|^,1,Mrs Roe", "3 2 1"}});
    CHECK(remarks_in(prices, "ISBN,Price,Flag|#,3,Prize winner").at(0).text == "Flag: Prize winner");
    const auto many =
        remarks_in(prices, "id,Price,Flag|" + times(600, "1,3,Prize winner|") + "2,3,from July");
    CHECK((many.size() == RowRemark::count_max / 2 + 1 && many.back().outcome == "asked"));
}

TEST_CASE("countries and dates make a price doubtful", "[import]") {
    for (const std::string name : {"US SRP", "Price (UK)", "preis ch", "RRP_GBP", "CAN Price"})
        CHECK(numbers(prices, "EAN," + name + "|#,27.00") == "?");
    check_all({{prices, "EAN,€ (A),€ (D),CHF (UVP)|#,11,10,14", "1000"},
               {prices, "EAN,Prix (FR)|#,11", "1100"},
               {prices, "ISBN,Price,Date of change|#,22.00,2099-06-01", "?"},
               {prices, "ISBN,Price,Starts|#,22.00,01.07.30", "?"},
               {prices, "ISBN,Price,Expiry|#,22.00,2029-06-01", "?"},
               {prices, "ISBN,Price,Day|#,22.00,2030-06-05", "2200"},
               {prices, "Valid from 1st May 2030 until 30 June 2030|ISBN,Price|#,22", "2200"},
               {prices, "Valid from 1st May 2030 until 31 May 2030|ISBN,Price|#,22", "?"},
               {prices, "A partir del 1 de agosto de 2030|ISBN,PVP|#,22", "?"},
               {prices, "Tarif au 1er février 2030|ISBN,Prix|#,22", "2200"},
               {prices, "ISBN,RRP|#,22|Free over 100 net. Prices may change.", "2200"},
               {prices, "ISBN,RRP|#,22|Prices excl. VAT", "2200 ?"},
               {prices, "Trade price list|ISBN,RRP|#,22|Order from Marsh Books, from 5 copies", "2200"},
               {prices, "ISBN,Title,Cost|#,Paper Moons,12", "cost-unit"},
               {catalogue, "ISBN,Title,Cost|#,Paper Moons,12", "cost-unit"}});
}

TEST_CASE("a remark with a number or a day is no reference", "[import]") {
    for (const std::string name : {"Notes", "Status", "Report"}) {
        const std::string file = "ISBN,Qty," + name + "|#,3,|@,5,";
        for (const char* text : {"Arrives March 2031", "100 torn", "ETA 15/03/2031", "ETA 15/03", "3 torn"}) {
            CAPTURE(name, text);
            CHECK(numbers(delivery, file + text) == "3 ?");
            CHECK(numbers(delivery, file + text, {{name, "ignore"}}) == "3 ?");
        }
        check_all({{delivery, file + "PO 4711", "3 5"}, {delivery, file + "A-4711", "3 5"}});
    }
}

TEST_CASE("a heading about another day or net prices is a question", "[import]") {
    for (const std::string row :
         {"Lieferbar ab Mai:", "Available in March", ",Backorders,2", "ETA 15/03/2031"})
        check_all({{delivery, "ISBN,Title,Qty|#,Kim,2|" + row + "|@,Odes,3", "2 ?"}});
    for (const std::string row : {"Junior fiction", "Your order of 3 May 2030", "Box 2 of 3"})
        check_all({{delivery, "ISBN,Title,Qty|#,Kim,2|" + row + "|@,Odes,3", "2 3"}});
    for (const std::string row : {"New prices 1 June 2099", "New prices 20 June 2030", "Netto",
                                  "Gültig ab KW 30", "Prices effective Monday", "Prices 01.07.30"})
        check_all({{prices, row + "|ISBN,Price|#,22", "?"},
                   {prices, "ISBN,Price|#,22|" + row + "|@,9", "2200 ? 900"}});
    for (const std::string row : {"Price list May 2030", "Printed 14/05/2030", "www.tern.net", "6 Mill Lane"})
        check_all({{prices, row + "|ISBN,Price|#,22", "2200"}});
}

TEST_CASE("cartons, credits and copies that were not supplied are a question", "[import]") {
    check_all(
        {{delivery, "ISBN,Qty,Supplied|#,2,-|@,3,", "ambiguous-columns"},
         {delivery, "ISBN,Qty,Received|#,2,|@,3,", "2 3"},
         {delivery, "ISBN,Cartons,Qty per carton|#,2,12", "no-number"},
         {delivery, "ISBN,Qty,Carton No|#,2,1|@,3,1", "2 3"},
         {delivery, "ISBN,Qty,Unit|#,2,Box", "?"},
         {delivery, "ISBN,Qty,Unit|#,2,Each", "2"},
         {prices, "ISBN,Price,Sold as|#,15,Pack of 2", "?"},
         {prices, "ISBN,Min qty,Price|#,1,9|@,50,6", "900 ?"},
         {delivery, "EAN;Menge;Belegart|#;2;Lieferung|@;3;Gutschrift", "2 ?"},
         {delivery, "ISBN,Qty,Price,Amount|#,2,5.00,10.00|@,3,5.00,-15.00", "2 ?"},
         {delivery, "ISBN,Title,Qty|#,Kim - a novel,2|@,Odes - NOT SUPPLIED,3|^,Maps (to follow),1", "2 ? ?"},
         {delivery, "id,title,stock,version|1,Emma,13,134", "?"}});
    for (const std::string heading : {"All prices in GBP", "Net prices"})
        CHECK(opened(catalogue, heading + "|ISBN,Title,Price|#,Emma,6").next().value().keeps_cost);
    CHECK_FALSE(opened(catalogue, "All prices in EUR|ISBN,Title,Price|#,Emma,6").next().value().keeps_cost);
}

TEST_CASE("a second header with other columns is a question", "[import]") {
    const char* dues = "ISBN,Title,Qty|#,Kim,2|ISBN,Title,Other|@,Odes,3|ISBN,Title,Qty|^,Maps,4";
    CHECK(numbers(delivery, dues) == "2 ? 4");
    for (const char* key : {"3", "all"})
        CHECK(numbers(delivery, dues, {{key, "skip"}}) == "2 4");
    CHECK(numbers(delivery, dues, {{"3", "take"}}) == "2 ? 4");
    CHECK(numbers(delivery, "ISBN,Title,Qty|#,Kim,2|ISBN,Title,Due|@,Odes,3|ISBN,Title,Qty|^,Maps,4") ==
          "2 4");
    const char* wider = "ISBN,Qty|#,2|Title,ISBN,RRP,Supplied|Odes,@,9,3";
    CHECK(numbers(delivery, wider) == "2 ?");
    CHECK(numbers(delivery, wider, {{"3", "take"}}) == "2 3");
    CHECK(numbers(delivery, "ISBN,Qty|#,2|Qty,ISBN|3,@") == "2 3");
}

/// Five books with the quantities 2, 3, 1, 4 and 2, and the `values` in a further column.
std::string five_rows(const std::string& names, const Texts& values) {
    const Texts copies{"2", "3", "1", "4", "2"};
    std::string file = "id," + names;
    for (std::size_t i = 0; i < copies.size(); ++i)
        file += "|" + std::to_string(i + 1) + "," + copies[i] + "," + values.at(i);
    return file;
}

TEST_CASE("the values of a column show whether it can count the same copies", "[import]") {
    for (const Texts& values : {Texts{"1", "1", "2", "2", "3"},
                                {"7", "7", "7", "7", "7"},
                                {"35", "40", "35", "35", "42"},
                                {"11", "2.5", "9", "3.95", "5"}})
        CHECK(numbers(delivery, five_rows("Qty,Xy", values)) == "2 3 1 4 2");
    for (const Texts& values : {Texts{"2", "3", "1", "4", "1"},
                                {"1", "2", "0", "1", "1"},
                                {"0", "0", "0", "0", "0"},
                                {"24", "36", "12", "48", "24"}})
        CHECK(numbers(delivery, five_rows("Qty,Xy", values)) == "ambiguous-columns");
    check_all({{delivery, five_rows("Ordered,Xy", {"2", "3", "0", "4", "1"}), "2 3 0 4 1"},
               {delivery, five_rows("Ordered,Xy", {"0", "0", "1", "0", "0"}), "no-number"},
               {delivery, five_rows("Ordered,Owing", {"2", "3", "0", "4", "1"}), "no-number"}});
}

TEST_CASE("names of several known words are understood", "[import]") {
    check_all({{delivery, "ISBN,Qty Ord,Qty Supp|#,3,2", "2"},
               {delivery, "ISBN,Qty Ord,Qty Shp|#,3,2", "2"},
               {delivery, "ISBN,List,Units|#,11,2", "2"},
               {delivery, "ISBN,Wanne,Anzahl,LP brutto|#,1,2,13", "2"},
               {delivery, "ISBN,Qty,Invoice line number|#,2,1", "2"},
               {prices, "ISBN,RRP,Pack qty,Ctn Qty|#,20,24,36", "2000"},
               {prices, "ISBN,Current RRP,New RRP|#,10,11", "1100"},
               {prices, "ISBN,Price,Discount,Net price|#,10,40%,6", "1000"},
               {prices, "ISBN,RRP,To you|#,10.00,6.50|@,20.00,12.00", "1000 2000"},
               {prices, "ISBN,Preis (D) netto|#,10", "no-column"},
               {prices, "ISBN,RRP,Availability|#,10,Reprinting in March", "1000"}});
}

TEST_CASE("only the shop's country chooses among the prices of countries", "[import]") {
    const auto [names, locale, cost] =
        GENERATE(table<std::string, std::string, int>({{"Preis (A) €;Preis (D) €", "de-DE", 1'000},
                                                       {"Preis (A) €;Preis (D) €", "de-AT", 1'100},
                                                       {"Preis (A) €;Preis (D) €", "en-US", 0},
                                                       {"UVP (A);Ladenpreis (D)", "de", 0},
                                                       {"UVP (A);Ladenpreis (D)", "de-LU", 0},
                                                       {"UVP (A);Ladenpreis (D)", "de-AT", 1'100},
                                                       {"Preis (Ö);Ladenpreis", "de", 0},
                                                       {"Preis (Ö);Ladenpreis", "de-DE", 1'000},
                                                       {"Prix (BE);Prix TTC (FR)", "fr", 0},
                                                       {"UVP (CH);Preis (D)", "de", 1'000}}));
    CatalogFileOptions options = shop_in("EUR");
    options.locale = locale;
    options.purpose = GENERATE(catalogue, prices, delivery, count);
    CAPTURE(names, locale, options.purpose);
    const std::string file = "Titel;Menge;" + names + "\nEmma;2;11;10";
    if (cost == 0 && !lists_quantities(options.purpose)) {
        CHECK(error_of(file, options).code == "ambiguous-columns");
        CHECK(contents("Titel;" + names + "\nEmma;10;10", options).books.at(0).cost == 1'000);
    } else {
        const BookRow row = CatalogFile(bytes(file), options).next().value();
        CHECK((row.problems.empty() && row.book.cost == cost && to_patch(row).has("cost") == (cost > 0)));
    }
    options.columns = {{"price", names.substr(names.find(';') + 1)}};
    CHECK(contents(file, options).books.at(0).cost == 1'000);
}

TEST_CASE("a tax and a unit's price are no quantities", "[import]") {
    for (const std::string name : {"TaxAmount", "VAT amount", "Total tax", "MwSt-Betrag", "Montant TVA"})
        check_all({{delivery, "ISBN,Quantity," + name + "|#,3,0|@,2,1", "3 2"}});
    check_all({{delivery,
                "ISBN,Quantity,UnitAmount,LineAmount,TaxAmount|#,3.00,6.00,18.00,0.00|@,2.00,5.00,10.00,0.00",
                "3 2"},
               {delivery, "ISBN,Quantity,Xy,LineAmount|#,3,2,18.00", "ambiguous-columns"},
               {delivery, "ISBN,Quantity,Amount|#,3,2", "ambiguous-columns"},
               {delivery, "ISBN,Quantity,Tax free amount sent|#,3,2", "ambiguous-columns"},
               {prices, "ISBN,Price,TaxAmount|#,10.70,0.70", "1070"},
               {prices, "ISBN,Ladenpreis (A),Neuer Preis (A)|#,10,11", "ambiguous-columns"}});
}

TEST_CASE("a total of something else is no wrong total", "[import]") {
    const std::string top = "ISBN,Title,Ordered,Supplied,Value|#,Kim,4,2,20.00|@,Odes,3,3,30.00|";
    for (const char* row : {"Total,,7,5,50.00", ",,7,5,50.00", ",2 titles,7,5,", ",,Total,50.00,",
                            "Total ordered,,,7,", "Total to follow,,,2,", ",Total now due,,,50.00"})
        check_all({{delivery, top + row, "2 3"}});
    for (const char* row : {"Total,,7,7,50.00", "Total,,,6.00,50.00", "Total supplied,,,7,",
                            ",Total books,,6,", ",Gesamtmenge,,6,"})
        check_all({{delivery, top + row, "2 3 ?"}});
    check_all({{delivery, "ISBN,Qty|#,2.00|Total,3.00", "2 ?"},
               {delivery, "ISBN,Qty|#,5|Total to follow,2", "5 ?"}});
}

TEST_CASE("a packing slip may have several lines to a book", "[import]") {
    const std::string top =
        "PACKING SLIP|Order: 4711||Title:   Kim|ISBN:    #|Author:  R. Kipling|Qty:     3||";
    for (const char* book :
         {"Odes|ISBN @|Qty: 2||Thank you", "ISBN: @|Title: Odes|Qty shipped: 2|Price: 9.99",
          "2. Odes|   EAN: @|   Ordered: 5   Shipped: 2   Backordered: 0"})
        check_all({{delivery, top + book, "3 2"}});
    for (const char* rest : {"Ordered: 2", "Qty: 2|Shipped: 1", "Qty: 2|one is wet", "Qty: 2|Backordered: 1",
                             "Qty: 2|Pack size: 12", "Qty: 2 boxes", "Qty: 2|Title: Odes (to follow)",
                             "Qty: 2|Condition: used", "Qty: -2", "Stock: 2"})
        check_all({{delivery, top + "ISBN: @|" + rest, "3 ?"}});
    check_all({{delivery, top + "Title: Emma|Qty: 2", "3 ?"},
               {delivery, top + "Back orders||ISBN: @|Qty: 2", "3 ?"},
               {delivery, "Credit note|" + top, "?"},
               {delivery, "Titel: Kim|ISBN: #|Menge: 3|Titel: Oden|ISBN: @|Menge: 2", "3 2"},
               {delivery, "Qty: 3|ISBN: #|Qty: 2|ISBN: @", "? ?"},
               {delivery, "Carton,ISBN,Qty|1,#,2|1,@,1|2,#,3", "5 1"},
               {delivery, "ISBN,Title,Qty|#,Kim,2|,by R. Kipling,|,Paperback,|@,Odes,3", "2 3"}});
}

TEST_CASE("an invoice may have its ISBNs among other codes or in a text", "[import]") {
    check_all({{delivery,
                "Product/Service,SKU,Qty,Rate,Amount,Memo|Kim,#,2,$5.00,$10.00,Signed copies|"
                "Shipping,,1,$9.20,$9.20|Freight,F-01,1,$2.00,$2.00|,,,Balance due,$21.20",
                "2"},
               {delivery, "Description,Qty|Kim ISBN # (list $9),2|Odes @ - not supplied,3|Postage,1", "2 ?"},
               {delivery, "ISBN,Qty,Notes|#,2,Sale or return|@,3,Return|^,1,Signed but wet", "2 ? ?"},
               {delivery, "ISBN,Qty|#,2|Total,2|Carton 2 goes out separately", "2 ?"}});
}

TEST_CASE("cents, packs and a wrong total are a question", "[import]") {
    check_all({{prices, "ISBN,Price|#,949|@,1049", "? ?"},
               {prices, "ISBN,Price|#,949|@,12", "94900 1200"},
               {delivery, "ISBN,Qty,Pack size|#,2,12|@,3,1", "? 3"},
               {delivery, "ISBN,Supplied,Pack size|#,2,12", "?"},
               {delivery, "ISBN,Qty,Ctn Qty|#,2,24", "?"},
               {delivery, "ISBN,Copies,Pack size|#,2,12", "2"},
               {delivery, "ISBN,Qty,Pack size|#,24,12", "24"},
               {delivery, "ISBN,Qty,Pack size,RRP,Disc,Value|#,2,12,10.00,40%,12.00", "2"},
               {delivery, "ISBN,Qty,Pack size,RRP,Disc,Value|#,2,12,10.00,40%,144.00", "?"},
               {delivery, "ISBN,Qty|#,2|@,3|Total,15", "2 3 ?"},
               {count, "ISBN,Qty|#,2|@,3|Total,4", "2 3 ?"},
               {delivery, "Qty,Title,ISBN|2,Kim,#|3,Odes,@|15,Total units,", "2 3 ?"},
               {delivery, "ISBN,Title,Qty|#,Kim,2|,Postage,1|Total,,3|Total boxes,,1", "2"},
               {delivery, "ISBN,Qty|#,2|Box 2|@,3|Subtotal,3|Total,5", "2 3"}});
    CHECK(numbers(prices, "ISBN,Price|#,949", {{"all", "take"}}) == "94900");
    CHECK(numbers(delivery, "ISBN,Qty,Pack size|#,2,12", {{"2", "24"}}) == "24");
    CHECK(numbers(delivery, "ISBN,Qty|#,2|Total,15", {{"3", "skip"}}) == "2");
}

TEST_CASE("blanks may align the columns", "[import]") {
    const std::string top = "TERN BOOKS      NOTE 7|ISBN           TITLE      ORD  SHIP   LIST|-----------|";
    check_all(
        {{delivery,
          top +
              "#  Été          3     2   9.99|@  Kim  II      4         9.99|"
              "                 ** CANCELLED **|^  Odes         1     1|Total                       8     3",
          "2 0 1"},
         {delivery, top + "#  Kim          3     2   9.99|@  A long title 4    3", "2 ?"},
         {delivery, top + "#  Kim          3     2   9.99|ISBN           DUE|@    4", "2"},
         {delivery, top + "#  Kim          3     2   9.99|@" + times(1'000, " ") + "4", "2 ?"},
         {prices, "Titel   ISBN             Preis|Öl      #  12,– €", "1200"}});
}

TEST_CASE("a letter may list the books", "[import]") {
    check_all(
        {{delivery,
          "Thank you. In this parcel:|3 x Kim (ISBN #) at £9.99|2 x 50 Odes (ISBN @)|5 books in all.", "3 2"},
         {delivery, "- Kim, ISBN # : 3 ex. à 9,00 €|- Mile 212 x 4, ISBN @", "3 4"},
         {delivery, "3 x Paper Moons, #|Odes, ISBN @|2 x Paper Moons, ISBN ^, one is wet", "3 ? ?"},
         {delivery, "3 x Kim (#)|To follow:|2 x Odes (@)", "3 0"},
         {delivery, "3 x Kim (#)|5 copies ordered of Odes (@), 2 copies sent", "3 ?"},
         {prices, "#  Kim  was €11.00, now €12.00|@  Odes  9,50 € or 10,50 €", "1200 ?"},
         {prices, "Kim|  ISBN #  PVP: 19,95 €|Odes|  ISBN @|  PVP: 9 €", "1995 900"},
         {prices, "Kim (#) €12.00 from 1 July 2031|Odes (@) £9.00", "? ?"},
         {prices, "Code, Net|#, 9.99", "no-column"}});
}

TEST_CASE("computed prices are rounded on request", "[import]") {
    CatalogFileOptions options = shop_in("EUR");
    const char* file = "Title;Price\nEmma;12,3456\nKim;9,995\nOdes;1.300";
    CHECK_THAT(contents(file, options).problems.at(0), Catch::Contains("--round-prices"));
    options.rounds_prices = true;
    const Contents read = contents(file, options);
    CHECK(std::vector{read.books.at(0).cost, read.books.at(1).cost, read.books.at(2).cost} ==
          std::vector<std::int64_t>{1'235, 1'000, 130'000});
    CHECK(contents("Title;Price\nOdes;1.300", options).books.empty());
}

std::string written(const Table& table, char separator = ';') {
    std::string file;
    for (const Texts& row : table) {
        for (const std::string& cell : row)
            (file += cell) += separator;
        file.back() = '\n';
    }
    return file;
}

/// The first column names the books, and the second has their numbers.
const std::vector<std::tuple<Purpose, Table, std::string>> passing{
    {delivery,
     {{"ISBN", "Qté livrée", "Titre"}, {"#", "4", "Été"}, {"@", "2", "Kim"}, {"^", "7", "Odes"}},
     "4 2 7"},
    {delivery, {{"EAN", "Qty", "RRP"}, {"#", "4", "9.50"}, {"@", "2", "12.00"}, {"^", "7", "8.00"}}, "4 2 7"},
    {count, {{"ISBN", "Gezählt", "Bestand"}, {"#", "4", "5"}, {"@", "0", "1"}, {"^", "7", "7"}}, "4 0 7"},
    {prices,
     {{"ISBN", "Preis (D)", "Titel"}, {"#", "9.50", "Öl"}, {"@", "12", "Kim"}, {"^", "8", "Odes"}},
     "950 1200 800"},
    {catalogue,
     {{"Title", "Price", "ISBN"}, {"Emma", "9.50", "#"}, {"Kim", "12", "@"}, {"Odes", "8", "^"}},
     "950 1200 800"}};

TEST_CASE("separator, letter case and title change nothing, and an encoding is a question", "[import]") {
    for (const auto& [purpose, table, expected] : passing) {
        CAPTURE(written(table));
        for (const char separator : {',', ';', '\t'})
            CHECK(numbers(purpose, written(table, separator)) == expected);
        for (const std::string& title :
             {std::string("Tern Books Ltd|Account 4711;3 May 2030||"), times(21, "Tern|")})
            CHECK(numbers(purpose, title + written(table)) == expected);
        std::string windows(1'000, '\0');
        const auto text = icu::UnicodeString::fromUTF8(written(table));
        windows.resize(
            static_cast<std::size_t>(text.extract(0, text.length(), windows.data(), 1'000, "windows-1252")));
        CHECK(numbers(purpose, windows) == (base::is_ascii(windows) ? expected : "encoding"));
        std::string upper;
        CHECK(numbers(purpose, icu::UnicodeString(text).toUpper().toUTF8String(upper)) == expected);
        CHECK(numbers(purpose, base::lower_ascii(written(table))) == expected);
    }
}

TEST_CASE("a rearranged file gives the same numbers, or a question", "[import]") {
    const Texts names{"Extra", "Updated", "Total sent", "Net figure", "Online", "Type B", "Check", "Zahl"},
        remarks{"", "", "signed", "Not sent", "PO 4711", "Due 15 Jan", "Paperback"},
        lines{"Fiction",  "Box 2", "Total;13", ";;Postage", "Thank you", "Backorders now supplied:",
              "VAT;;4.20"};
    const unsigned seed = GENERATE(1u, 2u);
    std::mt19937 random(seed);
    const auto any = [&](const Texts& texts) { return texts.at(random() % texts.size()); };
    int same = 0, asked = 0;
    for (int round = 0; round < 200; ++round) {
        auto [purpose, table, expected] = passing.at(random() % (passing.size() - 1));
        const auto add = [&, &rows = table](const std::string& name, const auto& value) {
            for (Texts& row : rows)
                row.push_back(&row == &rows.front() ? name : value(row));
        };
        if (random() % 3 == 0 && purpose != count) { // the usual name goes to numbers that do not hold
            add(purpose == prices ? "Price" : "Quantity",
                [&](const Texts&) { return any({"9", "10", "11"}); });
            table[0][1] = any(names);
        } else if (random() % 3 == 0) {
            table[0][1] = purpose == count ? "Total counted" : any(names);
        }
        if (random() % 3 == 0) add("Report", [&](const Texts&) { return any(remarks); });
        if (random() % 3 == 0) add("Terms", [&](const Texts&) { return any({"35%", "40%"}); });
        if (random() % 4 == 0) add("Other", [&](const Texts&) { return any({"1", "7", "11.00", "320"}); });
        const auto first = random() % table[0].size(), second = random() % table[0].size();
        for (Texts& row : table)
            std::swap(row[first], row[second]);
        for (auto added = random() % 3; added > 0; --added) {
            const auto at = static_cast<int>(random() % (table.size() + 1)); // first, with every compiler
            table.insert(table.begin() + at, {any(lines)});
        }
        Texts codes;
        const std::string file = written(table), read = numbers(purpose, file, {}, &codes);
        CAPTURE(seed, round, file, read, codes);
        ++(read == expected ? same : asked);
        if (read == "ambiguous-columns" || read == "no-number" || (read == "no-column" && purpose == prices))
            continue; // --columns answers these
        for (const std::string& code : codes)
            CHECK_THAT(code, Catch::StartsWith("unclear-"));
        // Each book has its number or a question, and any further row is a question.
        CHECK_THAT(read + " ",
                   Catch::Matches(R"((\? )*)" + std::regex_replace(expected + " ", std::regex(R"(\d+ )"),
                                                                   R"(($&|\? )(\? )*)")));
    }
    CHECK((same > 40 && asked > 40));
}

TEST_CASE("remarks in letters and headings near their rows are not lost", "[import][suppliers]") {
    const auto stops = [](Purpose purpose, std::string_view file) {
        const std::string read = numbers(purpose, file);
        INFO(file << " gives " << read);
        CHECK(read.find_first_not_of("0123456789 ,") != std::string::npos);
    };
    stops(delivery, "3 x # Emma|2 x @ Kim - out of stock");
    stops(delivery, "3 x # Emma|2 x @ Kim (to follow)");
    stops(delivery, "3 x Emma (ISBN #)|2 x Kim (ISBN 978 0 14 143951 8)");
    stops(delivery, "1 x ^ Persuasion|3 x #, @");
    stops(delivery, "ISBN,Title,Qty|#,Emma,0|,Back orders,|@,Kim,3");
    stops(delivery, "Order confirmation 4711 - dispatch within 5 days|ISBN,Qty|#,3");
    stops(prices, "These titles go up on 1 July 2031|ISBN,RRP|#,12.99");
    stops(prices, "ISBN,Title,Price -35%|#,Emma,6.49");
    stops(prices, "@ Kim, 9.99 EUR|# Emma, your price 6.49 EUR");
    CHECK(numbers(delivery, "3 x Kim (ISBN @)|2 x Emma") == numbers(delivery, "ISBN,Qty|@,3|#,2"));
}

} // namespace
} // namespace bookstore::shop::suppliers_test
