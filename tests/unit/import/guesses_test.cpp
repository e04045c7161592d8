// A guess may suggest a column, and never decides a stock or a price.
#include <random>

#include <catch2/catch.hpp>

#include "reading.hpp"

namespace bookstore::shop::guesses_test {
namespace {

using enum Purpose;
using Catch::Contains;
using Pairs = std::map<std::string, std::string>;

/// #, @ and ^ become ISBNs, and | a line end.
std::string spelled_out(std::string_view file) {
    const std::map<char, std::string> codes{
        {'#', "9780141439587"}, {'@', "9780141439518"}, {'^', "9780141439471"}, {'|', "\n"}};
    std::string text;
    for (const char c : file)
        text += codes.contains(c) ? codes.at(c) : std::string(1, c);
    return text;
}

CatalogFileOptions meant_as(Purpose purpose, const Pairs& defaults = {}) {
    CatalogFileOptions options = shop_in("EUR");
    options.purpose = purpose;
    options.merges_repeats = true;
    options.today = "2030-06-05";
    options.defaults.insert(defaults.begin(), defaults.end());
    return options;
}

/// "STOCK/PRICE" for each book, or "?" for a question. Or the code of the file's error.
std::string read(Purpose purpose, std::string_view file, const Pairs& defaults = {}) {
    std::string all;
    try {
        CatalogFile rows(bytes(spelled_out(file)), meant_as(purpose, defaults));
        while (const auto row = rows.next()) {
            all += all.empty() ? "" : " ";
            all += !row->problems.empty() || row->keeps_cost
                       ? "?"
                       : std::to_string(row->book.stock) + "/" + std::to_string(row->book.cost);
        }
    } catch (const CatalogFileError& error) {
        return error.code;
    }
    return all;
}

TEST_CASE("a running number is no quantity", "[import]") {
    const std::string name = GENERATE("Index", "INDEX", "Lfd. Nr.", "Number", "Sorszám", "Lp.", "Zzz");
    const Purpose purpose = GENERATE(delivery, count);
    INFO(name);
    for (const char* rows : {",ISBN|1,#|2,@", ",ISBN|10,#|20,@", ",ISBN|41,#|42,@", ",ISBN|2,#|1,@"}) {
        CHECK(read(purpose, name + rows, {{"stock", "1"}}) == "1/0 1/0");
        CHECK(read(purpose, name + rows) == "no-number");
    }
    for (const char* rows : {",ISBN|1,#", ",ISBN|1,#|3,@|9,^", ",ISBN|15,#|10,@|5,^", ",ISBN|2,#|1,@|4,^"})
        CHECK(read(purpose, name + rows) == "no-number");
}

TEST_CASE("an unknown column is the quantity only if no other can be", "[import]") {
    const Purpose purpose = GENERATE(delivery, count);
    CHECK(read(purpose, "ISBN,Darab|#,5|@,2") == "5/0 2/0");
    CHECK(read(purpose, "Pos,ISBN,Darab,Ár|1,#,5,9.90|2,@,2,12.00") == "5/0 2/0");
    CHECK(read(purpose, "ISBN,Darab,Polc|#,5,3|@,2,9") == "no-number");
    CHECK(read(purpose, R"({"isbn":"#","darab":5})") == "no-number");
    CHECK(read(catalogue, "Title,Price,Darab|Emma,9,5") == "0/900");
}

TEST_CASE("a catalogue asks about a second stock", "[import]") {
    for (const std::string names :
         {"Bestand Laden,Bestand Lager", "Stock,Stock warehouse", "Bestand,Bestand Filiale"})
        CHECK(read(catalogue, "Title,Price," + names + "|Emma,9,2,3") == "ambiguous-columns");
    CHECK(read(catalogue, "Title,Price,Stock,Stock value|Emma,9,2,18") == "2/900");
    CHECK(read(catalogue, "Title,Price,QOH,Stock mini|Emma,9,2,3") == "2/900");
}

TEST_CASE("a count asks about the copies in a second room", "[import]") {
    for (const std::string names :
         {"Counted,Stockroom", "Counted,Back room", "Gezählt,Keller", "Comptée,Réserve"})
        CHECK(read(count, "ISBN," + names + "|#,2,3") == "ambiguous-columns");
    CHECK(read(count, "ISBN,Stock,Counted|#,5,3") == "3/0");
}

TEST_CASE("an order is no delivery, but a delivery note may quote one", "[import]") {
    for (const std::string heading : {"Purchase order 5", "Bestellung 5", "Bon de commande 5"}) {
        CHECK(read(delivery, heading + "||ISBN;Qty|#;3") == "?");
        CHECK(read(delivery, heading + "|Delivery note 7||ISBN;Qty|#;3") == "3/0");
        CHECK(read(delivery, heading + "||ISBN;Supplied|#;3") == "3/0");
    }
}

TEST_CASE("copies that did not come are not booked, in any language", "[import]") {
    for (const std::string remark : {"O/S", "RPUC", "en réimpression", "in herdruk"})
        CHECK(read(delivery, "ISBN,Qty,Notes|#,5," + remark + "|@,2," + remark) == "? ?");
    for (const std::string name : {"Verkocht", "Devueltos", "Beschadigd", "Doos", "Étagère"})
        CHECK(read(delivery, "ISBN," + name + "|#,4|@,2|^,7") == "no-number");
    for (const std::string heading : {"Creditnota 5", "Albarán de devolución 5", "Orderbevestiging 5"})
        CHECK(read(delivery, heading + "||ISBN;Qty|#;3") == "?");
    for (const std::string heading :
         {"Wird nachgeliefert", "Vormerkungen", "Reste à livrer", "Nog te leveren"})
        CHECK(read(delivery, "ISBN;Title;Qty|#;Emma;3||" + heading + "|@;Kim;2") == "3/0 ?");
    CHECK(read(count, "ISBN,Ordered,Supplied|#,3,2") == "no-number");
    CHECK(read(delivery, "ISBN,Ord Qty,Sup Qty|#,3,2") == "2/0");
    CHECK(read(count, "ISBN,Stock théorique,Stock réel|#,3,2") == "2/0");
}

TEST_CASE("a catalogue counts only copies as its stock", "[import]") {
    for (const std::string name :
         {"Number of Volumes", "series_index", "Anzahl Bände", "Nombre de tomes", "Number", "No. of discs",
          "Number of maps", "Cantidad de páginas", "Copies sold", "Stock No."})
        CHECK(read(catalogue, "Title,Price," + name + "|Emma,9,3|Kim,8,1") == "0/900 0/800");
    for (const std::string name :
         {"Number of copies", "No. of copies", "Qty available", "Stock qty", "Copies in shop", "QtyInStock",
          "Antal", "Ist-Bestand", "Quantité en stock"})
        CHECK(read(catalogue, "Title,Price," + name + "|Emma,9,3|Kim,8,1") == "3/900 1/800");
}

TEST_CASE("a remark in brackets is a part of a stock's name", "[import]") {
    const auto in_catalogue = [](const std::string& name) {
        return read(catalogue, "Title,Price," + name + "|Emma,9,30|Kim,8,1");
    };
    for (const std::string name :
         {"Copies (sold)", "Qty (ordered)", "Qty [reserved]", "Stock (min)", "Count (pages)",
          "Menge (verkauft)", "Anzahl (Seiten)", "Qty (sold last year)", "Stock (€)"}) {
        INFO(name);
        CHECK(in_catalogue(name) == (name == "Stock (€)" ? "ambiguous-columns" : "0/900 0/800"));
        for (const Purpose purpose : {delivery, count})
            CHECK(read(purpose, "ISBN," + name + "|#,30|@,1") == "no-number");
    }
    for (const char* name : {"Copies (printed)", "Stock (value)", "Existencias (proveedor)"})
        CHECK(in_catalogue(name) == "ambiguous-columns");
    for (const char* name : {"Qty (pcs)", "Menge (Stk.)", "Stock (31.12.2029)", "In stock [High Street]"})
        CHECK(in_catalogue(name) == "30/900 1/800");
}

TEST_CASE("a catalogue asks about an unknown column that may be its stock", "[import]") {
    const std::string file = "Title,Price,Qty attic\nEmma,9,3";
    CatalogFileOptions options = meant_as(catalogue);
    const CatalogFileError error = error_of(file, options);
    CHECK(error.doubts.at(0).columns == Texts{"Qty attic"});
    CHECK(error.columns.at(2).values == Texts{"3"});
    for (const auto& [name, stock] : {std::pair{"Qty attic", 3}, {"", 0}}) {
        options.columns = {{"stock", name}};
        CHECK(contents(file, options).books.at(0).stock == stock);
    }
}

TEST_CASE("only the shop's own files have a cost in the smallest unit", "[import]") {
    for (const char* file :
         {"Title,Category,Cost|Glass Weirs,Fiction,12", "title,category,cost|Emma,Fiction,1200",
          "Title,Topic,Cost|Emma,Fiction,120", "title,topic,cost|Emma,Fiction,12",
          "ID,Title,Topic,Cost|1,Emma,Fiction,12", "id,name,genre,cost|1,Emma,Fiction,12",
          "ID,Title,Topic,Cost|1,Emma,Fiction,120", "Title,Category,Cost,Listed|Emma,Fiction,12,yes",
          "Title,Topic,Cost,Tax class|Emma,Fiction,12,books",
          R"([{"title":"Emma","category":"Fiction","cost":12}])"})
        CHECK(read(catalogue, file) == "cost-unit");
    for (const char* file : {"id,title,topic,cost|1,Emma,t,1200", "title,topic,cost|Emma,t,1200",
                             R"({"id":1,"title":"Emma","topic":"t","cost":1200})"})
        CHECK(read(catalogue, file) == "0/1200");
    CHECK(read(catalogue, R"({"title":"Emma","topic":"t","cost":1})") == "0/1");
}

TEST_CASE("a purchase price is never a selling price", "[import]") {
    const std::string name =
        GENERATE("Cost per item", "Default Unit Cost", "Purchase Price", "Einkaufspreis", "Prix d’achat");
    INFO(name);
    CHECK(read(catalogue, "Title," + name + "|Emma,6.00") == "missing-values");
    CHECK(read(prices, "ISBN," + name + "|#,6.00") == "no-column");
    CHECK(read(delivery, "ISBN,Qty," + name + "|#,2,6") == "2/0");
    for (const Purpose purpose : {catalogue, prices})
        CHECK(read(purpose, "Title," + name + ",Price|Emma,6.00,9.00") == "0/900");
}

TEST_CASE("names with qualifiers are read", "[import]") {
    for (const std::string name : {"published_year", "Year of publication", "PubYear", "Année de parution"})
        CHECK(contents("Title,Price," + name + "\nEmma,9,1815", meant_as(catalogue)).books.at(0).published ==
              "1815");
    for (const std::string name : {"shop_ISBN", "Print ISBN", "bookIsbn"})
        CHECK(contents("Title,Price," + name + "\nEmma,9,141439580", meant_as(catalogue)).books.at(0).isbn ==
              "9780141439587");
    for (const std::string names :
         {"Order Qty,Del Qty", "QTY_ORD,QTY_DEL", "Bestellmenge,Liefermenge", "Qtà ordinata,Qtà consegnata"})
        CHECK(read(delivery, "ISBN," + names + "|#,5,3|@,2,2") == "3/0 2/0");
    for (const std::string name :
         {"RRP incl. GST", "Price (inc GST)", "Preis inkl. MwSt.", "PVP c/IVA", "Pris inkl. moms"})
        CHECK(read(prices, "ISBN," + name + "|#,24.99") == "0/2499");
    CHECK(read(prices, "ISBN,RRP excl. GST|#,24.99") == "no-column");
}

TEST_CASE("the lower row of a header does not undo the upper one", "[import]") {
    for (const std::string other : {"Old price", "Net price", "Postage"})
        for (const char* units : {"|,€,€|", "|-,EUR,EUR|"})
            CHECK(read(prices, "ISBN," + other + ",RRP" + units + "#,2.00,9.00") == "0/900");
    CHECK(read(prices, "ISBN,Old price,New price|,$,$|#,8.00,9.00") == "?");
    CHECK(read(prices, "ISBN,Old,New|,Price,Price|#,8.00,9.00") == "0/900");
    CHECK(read(catalogue, "Title,Retail,Sold|,Price,Qty|Emma,9.00,30") == "0/900");
}

TEST_CASE("rows of empty check boxes are skipped", "[import]") {
    for (const std::string box : {"FALSE", "FALSCH", "FAUX"})
        for (const Purpose purpose : {catalogue, delivery, count})
            CHECK(read(purpose, "Title,RRP,Qty,Done|Emma,9,2," + box + times(2, "|,,," + box)) == "2/900");
    CHECK(read(catalogue, "Title,Price|False,9|False,") == "0/900 ?");
}

TEST_CASE("equal used copies add up", "[import]") {
    const std::string header = "ISBN,Title,Condition,Price,Qty|";
    CHECK(read(catalogue, header + "#,Emma,Good,4,1|@,Kim,,9,3|#,Emma,Good,4,1") == "2/400 3/900");
    CHECK(read(catalogue, "Title,Zustand,Price|Emma,gut,4|Emma,gut,4", {{"stock", "1"}}) == "2/400");
    CHECK(read(catalogue, header + "#,Emma,Good,4,1|#,Emma,Good,5,1") == "1/400 ?");
    CHECK(read(catalogue, header + "#,Emma,,4,1|#,Emma,,4,1") == "1/400 ?");
    CHECK(read(catalogue, header + "#,Emma,Good,4,3|#,Emma,Good,4,3") == "3/400 ?");
}

TEST_CASE("a remark in every row asks nothing, unless it says that the copies did not come", "[import]") {
    const auto in_all_rows = [](const std::string& status) {
        return read(delivery, "ISBN,Qty,Status|#,3," + status + "|@,2," + status);
    };
    for (const char* status : {"Paid", "Fakturiert", "Betaald", "Closed"})
        CHECK(in_all_rows(status) == "3/0 2/0");
    for (const char* status : {"Not sent", "Ordered", "Unfulfilled", "In Bearbeitung", "No enviado", "2 wet",
                               "Makulerad", "Zrušeno", "Ακυρώθηκε", "Titel unbekannt"})
        CHECK(in_all_rows(status) == "? ?");
    CHECK(in_all_rows("Gestrichen") == "0/0 0/0");
    CHECK(read(delivery, "ISBN,Qty,Notes|#,3,Book fair|@,2,Book fair") == "3/0 2/0");
    for (const char* column : {"Notes", "Xy"})
        CHECK(read(delivery, "ISBN,Qty," + std::string(column) + "|#,3,Supprimé|@,2,Supprimé") == "? ?");
    CHECK(read(delivery, "ISBN,Qty,Status|#,3,Closed|@,2,Shipped") == "? 2/0");
}

TEST_CASE("a column with an unrelated name changes no stock and no price", "[import]") {
    const auto [purpose, lines, defaults] = GENERATE(table<Purpose, Texts, Pairs>(
        {{catalogue, {"Title;Price", "Emma;9.50", "Kim;12", "Odes;8"}, {}},
         {catalogue, {"Title;Price;Qty", "Emma;9.50;4", "Kim;12;2", "Odes;8;7"}, {}},
         {catalogue, {"Title", "Emma", "Kim", "Odes"}, {{"price", "5"}, {"stock", "1"}}},
         {delivery, {"ISBN;Qty", "#;4", "@;2", "^;7"}, {}},
         {delivery, {"ISBN;Darab", "#;4", "@;2", "^;7"}, {}},
         {delivery, {"ISBN;Ordered;Supplied", "#;4;4", "@;5;2", "^;7;7"}, {}},
         {delivery, {"ISBN", "#", "@", "^"}, {{"stock", "1"}}},
         {count, {"ISBN;Stock", "#;4", "@;0", "^;7"}, {}},
         {count, {"ISBN", "#", "@", "^"}, {{"stock", "1"}}},
         {prices, {"ISBN;Price", "#;9.50", "@;12", "^;8"}, {}}}));
    // Several of these can be cut into the abbreviations of a quantity or a price.
    const Texts words{"Index",   "Series", "Volumes", "Number", "of",     "Rating", "Score",
                      "Aisle",   "Annex",  "Update",  "Pupil",  "Latex",  "Depth",  "Exit",
                      "Canal",   "Unite",  "Chapter", "Rank",   "Reihe",  "Bände",  "Alter",
                      "Gewicht", "Étage",  "Niveau",  "Cantón", "Ordine", "Zone"},
        separators{" ", "_", "", "-"};
    const unsigned seed = GENERATE(1u, 2u);
    std::mt19937 random(seed);
    const auto any = [&](const Texts& texts) { return texts.at(random() % texts.size()); };
    std::string plain;
    for (const std::string& line : lines)
        (plain += line) += '|';
    const std::string good = read(purpose, plain, defaults);
    REQUIRE(good.find_first_not_of("0123456789/ ") == std::string::npos);
    int same = 0;
    for (int round = 0; round < 40; ++round) {
        std::string name = any(words), file;
        for (auto more = random() % 3; more > 0; --more) {
            name += any(separators);
            name += any(words);
        }
        const auto form = random() % 4, place = random() % 2;
        for (std::size_t i = 0; i < lines.size(); ++i) {
            const std::string number = std::to_string(form == 0 ? i : random() % (form == 1 ? 900 : 15));
            const std::string cell = i == 0 ? name : form == 2 ? number + ".50" : number;
            file += place == 0 ? cell + ";" + lines[i] : lines[i] + ";" + cell;
            file += '|';
        }
        const std::string found = read(purpose, file, defaults);
        CAPTURE(seed, round, file, found);
        CHECK((found == good || found == "ambiguous-columns" || found == "no-number"));
        same += found == good ? 1 : 0;
    }
    CHECK(same > 10);
}

/// The `beginning`, and then `line` without end.
ByteSource endless(const std::string& beginning, const std::string& line) {
    return [first = bytes(beginning), lines = times(4'096, line)](char* buffer, std::size_t size) mutable {
        const std::size_t count = first(buffer, size);
        return count > 0 ? count : lines.copy(buffer, size);
    };
}

void read_all(ByteSource source) {
    CatalogFile rows(std::move(source), meant_as(catalogue));
    while (rows.next()) {
    }
}

TEST_CASE("a file without end meets a limit", "[import][limits]") {
    const std::string header = "Title,Price\nEmma,9\n";
    for (const char* line : {"\n", "Kim,8\n"})
        CHECK_THROWS_WITH(read_all(endless(header + "\"Odes", line)),
                          Contains("line 3: a quote is opened and not closed within 1 MiB"));
    CHECK_THROWS_WITH(read_all(endless("", "[")), Contains("nested deeper than 32 levels"));
    CHECK_THROWS_WITH(read_all(endless("[", " ")), Contains("does not end within 16 MiB"));
    CHECK_THROWS_WITH(read_all(endless("<ONIXMessage>", times(8, " "))),
                      Contains("16 MiB of XML without a book"));
    CHECK_THROWS_WITH(read_all(endless(header, times(100, ",") + "\n")), Contains("rows without a book"));
}

TEST_CASE("rows without a book have a limit", "[import][limits][heavy]") {
    for (const char* line : {"\n", "\"\"\n", ",0\n"})
        CHECK_THROWS_WITH(read_all(endless("Title,Price\nEmma,9\n", line)), Contains("rows without a book"));
    for (const auto& [beginning, row] :
         {std::pair{"[", "null,"}, {"", "{} \n"}, {"Title,Price\n", "a,1,b\n"}})
        CHECK_THROWS_WITH(read_all(endless(beginning, row)), Contains("100000 unreadable rows"));
}

} // namespace
} // namespace bookstore::shop::guesses_test
