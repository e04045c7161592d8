// Tables as booksellers and other shops' programs write them, and the shop's own export.
#include <catch2/catch.hpp>

#include <bookstore/platform/record/json.hpp>

#include "reading.hpp"

namespace bookstore::shop::tables_test {
namespace {

using Catch::Contains;

/// Reads one cell beside a title and a price.
Contents with_cell(const std::string& column, const std::string& cell) {
    return contents("title\tprice\t" + column + "\nEmma\t8.99\t" + cell + "\n", shop_in("USD"));
}

TEST_CASE("the header is found below titles and in two rows", "[import]") {
    const std::string file = GENERATE(
        as<std::string>{}, "Stock list, December\n\nTitle;Price;Qty\nEmma;8,99;3\n",
        "# Exported: today\n# Source: till\nTitel;Preis in \u20ac;Bestand\nEmma;8,99 \u20ac;3 Stk.\n",
        "Details,Values,\nName,Price (EUR),On hand\nEmma,8.99,3\n",
        "Title,Price,Stock\n-,EUR,copies\nEmma,8.99,3\n", "Title,price_eur,Stock\n,\u20ac,-\nEmma,8.99,3\n",
        "Title,Price,,Stock\n,Net,Gross,\nEmma,8.40,8.99,3\n",
        "Book,Purchase,Selling,Qty\n,Price,Price,\nEmma,5.00,8.99,3\n",
        "Title,Cost,Price,Stock\nEmma,5.00,8.99,3\n", "Title,Price USD,Price EUR,Stock\nEmma,9.99,8.99,3\n",
        "Title,Price,Stock\nEmma,8.99,3\nTotal,8.99,3\n");
    INFO(file);
    const Contents read = contents(file, shop_in("EUR"));
    CHECK(read.problems.empty());
    CHECK(read.lines == Texts{",Emma,books,8.99,3,true,,,,,,,,"});
}

TEST_CASE("notes name the columns taken and doubtful values", "[import]") {
    const Contents read = contents(
        "Name,Genre,Cost,Price\nEmma,Fiction,5,9\nK\u00c3\u00a4se,fiction,5,9\n<i>Kim</i>,FICTION,5,9\n");
    CHECK(read.books.size() == 3);
    CHECK_THAT(read.notes, Contains("title from 'Name', topic from 'Genre'") &&
                               Contains("taken from 'Price', not from 'Cost'") &&
                               Contains("3 topics differ only in case: 'FICTION', 'Fiction', 'fiction'") &&
                               Contains("letters look damaged") &&
                               Contains("Line 4 ('<i>Kim</i>'): the title has HTML"));
}

TEST_CASE("tables beyond the limits are refused", "[import]") {
    const std::string rows = "title,topic,price\nEmma,t,1";
    CHECK(contents(times(49, "remark\n") + rows).books.size() == 1);
    CHECK_THROWS_WITH(contents(times(50, "remark\n") + rows),
                      Contains("no column is named title") && Contains("first 50 rows"));
    CHECK(contents(rows + times(16'000, ",")).books.size() == 1);
    CHECK(contents(rows + times(1'022, ",") + "x").problems == Texts{"line 2: has more than 1024 columns"});
}

TEST_CASE("a price in another currency is refused by name", "[import]") {
    const Contents read =
        contents("title;price\na;$12.50\nb;15,00 \u20ac\nc;GBP 8.99\nd;US$ 1,299.95\n", shop_in("USD"));
    CHECK(read.lines == Texts{",a,books,12.50,0,true,,,,,,,,", ",d,books,1299.95,0,true,,,,,,,,"});
    REQUIRE(read.problems.size() == 2);
    CHECK_THAT(read.problems[0], Contains("is in '\u20ac', but the shop's currency is USD"));
    for (const char* file : {"title,Price (GBP)\na,1\n", "title,price,currency\na,1,GBP\n"})
        CHECK_THAT(contents(file, shop_in("USD")).problems.at(0), Contains("is in 'GBP'"));
    CHECK(error_of("title,Price (cents)\na,1250\n", shop_in("USD")).missing == Texts{"price"});
}

TEST_CASE("three digits after a separator are thousands only if the file shows it", "[import]") {
    const Contents read =
        contents("title;price;stock\na;1.300;1\nb;9,50;1.000\nc;1.300;1\nd;1,300;1\n", shop_in("EUR"));
    CHECK(read.lines == Texts{",b,books,9.50,1000,true,,,,,,,,", ",c,books,1300.00,1,true,,,,,,,,"});
    CHECK_THAT(read.problems.at(0), Contains("line 2: price '1.300' may have thousands or a fraction"));
    CHECK(contents("title;price;stock\na;9;5.000\n", shop_in("EUR")).books.empty());
    CHECK(contents("title;price\na;\u00a51,000\n", shop_in("JPY", 0)).books.at(0).cost == 1'000);
}

TEST_CASE("ISBNs are read in the forms of people and spreadsheets", "[import]") {
    const char* cell = GENERATE("9780141439587", "978-0-14-143958-7", "ISBN 0-14-143958-0", "141439580",
                                "=\"0141439580\"", "'9780141439587", "9780141439587.0", "9.780141439587E+12",
                                "9,780,141,439,587", "\uff19\uff17\uff180141439587");
    INFO(cell);
    CHECK(with_cell("ISBN", cell).books.at(0).isbn == "9780141439587");
}

TEST_CASE("a wrong ISBN refuses its row, and another code does not", "[import]") {
    for (const char* cell : {"9.78014E+12", "9,78014E+12", "9.78014143958e+12", "9780140000000"})
        CHECK_THAT(with_cell("ISBN", cell).problems.at(0), Contains("destroyed by a spreadsheet"));
    for (const char* cell : {"141439581", "see 9780141439587", "#DIV/0!"})
        CHECK_THAT(with_cell("ISBN", cell).problems.at(0), Contains("check digit"));
    CHECK_THAT(with_cell("EAN", "9780141439588").problems.at(0), Contains("check digit"));
    CHECK(with_cell("isbn13\tisbn", "9.78014E+12\t141439580").books.at(0).isbn == "9780141439587");
    CHECK(with_cell("ISBN", "=\"\"").books.at(0).isbn.empty());
    const auto with_id = with_cell("id\tISBN", "7\t9.78014E+12");
    CHECK(with_id.books.at(0).isbn.empty());
    CHECK_THAT(with_id.notes, Contains("the ISBN is wrong or destroyed"));
    CHECK(with_cell("SKU", "0141439580").books.at(0).isbn.empty());
    CHECK_THAT(with_cell("EAN", "4006381333931").notes, Contains("the code is no ISBN"));
}

TEST_CASE("dates are read as far as they are certain", "[import]") {
    const auto [cell, date] =
        GENERATE(table<const char*, const char*>({{"1815", "1815"},
                                                  {"1815.0", "1815"},
                                                  {"975", "0975"},
                                                  {"2003-05", "2003-05"},
                                                  {"2003/5/6", "2003-05-06"},
                                                  {"20030506", "2003-05-06"},
                                                  {"06.05.2003", "2003-05-06"},
                                                  {"5/16/2003", "2003-05-16"},
                                                  {"16/5/2003", "2003-05-16"},
                                                  {"May 6, 2003", "2003-05-06"},
                                                  {"6. Mai 2003", "2003-05-06"},
                                                  {"2003-05-06T10:00:00Z", "2003-05-06"},
                                                  {"5/6/2003", "2003"},
                                                  {"2003-02-30", ""},
                                                  {"-750", ""},
                                                  {"37747", ""},
                                                  {"soon", ""}}));
    INFO(cell);
    CHECK(with_cell("Published", cell).books.at(0).published == date);
}

TEST_CASE("details that the shop cannot take give notes", "[import]") {
    CHECK_THAT(with_cell("Published", "5/6/2003").notes, Contains("only the year is taken"));
    CHECK_THAT(with_cell("Published", "soon").notes, Contains("Line 2 ('soon'): the date"));
    CHECK_THAT(with_cell("Cover", "a.jpg").notes, Contains("Line 2 ('a.jpg'): the cover"));
    const Contents cut = with_cell("Description", "x" + times(10'000, "\u00e4"));
    CHECK(cut.books.at(0).description.size() == 19'999);
    CHECK_THAT(cut.notes, Contains("cut to 20000 bytes"));
}

TEST_CASE("commas separate authors unless they invert a name", "[import]") {
    const auto authors = [](const char* column, const char* cell) {
        return with_cell(column, cell).books.at(0).authors;
    };
    CHECK(authors("Authors", "Karl Marx, Friedrich Engels") == Texts{"Karl Marx", "Friedrich Engels"});
    CHECK(authors("Authors", "William Strunk, Jr., E. B. White") ==
          Texts{"William Strunk, Jr.", "E. B. White"});
    CHECK(authors("Authors", "Le Guin, Ursula K.") == Texts{"Ursula K. Le Guin"});
    CHECK(authors("Authors", "Marx, Engels") == Texts{"Marx, Engels"});
    CHECK(authors("Author", "Vargas Llosa, Jorge Mario") == Texts{"Vargas Llosa, Jorge Mario"});
    CHECK(authors("Autor", "Marx, Karl; Engels, Friedrich") == Texts{"Karl Marx", "Friedrich Engels"});
    CHECK_THAT(with_cell("Author", times(201, "x")).notes,
               Contains("authors is not allowed and is left out"));
}

TEST_CASE("rows that a stray quote has joined are reported", "[import]") {
    const std::string file = GENERATE(
        as<std::string>{}, "title,price,stock\n\"Emma,8.99,3\nSingles at 7\",5.00,1\nKim,4.00,2\n",
        "title,remark,price\nEmma,\"worn,8.99\nSingles,7\",5.00\nKim,\"new,\nsigned, boxed\",4.00\n");
    const Contents read = contents(file, shop_in("USD"));
    CHECK_THAT(read.problems.at(0), Contains("line 2: a quoted text runs to line 3"));
    REQUIRE(read.books.size() == 1);
    CHECK(read.books[0].title == "Kim");
}

TEST_CASE("Shopify's variants are books, and its pictures are not", "[import]") {
    const std::string names = GENERATE(as<std::string>{},
                                       "Handle,Title,Body (HTML),Type,Published,Option1 Value,Variant "
                                       "Inventory Qty,Variant Price,Variant Barcode,Image Src,Status\n",
                                       "URL handle,Title,Description,Type,Published on online store,Option1 "
                                       "value,Inventory quantity,Price,Barcode,Product image URL,Status\n");
    const Contents read = contents(
        names +
        "emma,Emma,<p>Wit &amp; love</p>,Novels,TRUE,Hardback,-1,22.00,,https://a.example/e.jpg,active\n"
        "emma,,,,,Paperback,7,8.99,'9780141439587,,\n"
        "emma,,,,,,,,,https://a.example/back.jpg,\n"
        "kim,Kim,,Novels,TRUE,Default Title,2,4.00,,,draft\n"
        "other,,,,,Paperback,1,1.00,,,\n");
    CHECK(read.lines ==
          Texts{",Emma,Novels,22.00,0,true,Wit & love,,,Hardback,,,https://a.example/e.jpg,",
                ",Emma,Novels,8.99,7,true,Wit & love,978-0141439587,,Paperback,,,https://a.example/e.jpg,",
                ",Kim,Novels,4.00,2,false,,,,,,,,"});
    CHECK(read.problems.at(0) == "line 6: title must not be blank");
    CHECK_THAT(read.notes, Contains("exported by Shopify") && Contains("below zero"));
}

TEST_CASE("WooCommerce's variations take the values of their product, and its ids are not ours", "[import]") {
    const Contents read =
        contents("ID,Type,SKU,Name,Published,Description,In stock?,Stock,Sale price,Regular "
                 "price,Categories,Images,Parent,"
                 "Attribute 1 name,Attribute 1 value(s),Attribute 2 name,Attribute 2 value(s)\n"
                 "70,variable,emma,Emma,1,One\\nTwo,1,,,,\"Books > Love &amp; wit, "
                 "Offers\",\"https://a.example/1.jpg, "
                 "https://a.example/2.jpg\",,Binding,\"Cloth, Paper\",Author,Jane Austen\n"
                 "71,simple,,Kim,-1,,1,,3,4,Books,,,,,,\n"
                 "72,grouped,,Classics,1,,1,,,,Books,,,,,,\n"
                 "73,variation,,Emma - Cloth,1,,1,2,,22,,,emma,Binding,Cloth,,\n"
                 "74,variation,,Emma - Paper,0,,1,parent,,9,,,id:70,Binding,Paper,,\n");
    CHECK(read.lines ==
          Texts{",Kim,Books,4.00,0,false,,,,,,,,",
                ",Emma,Love & wit,22.00,2,true,\"One\nTwo\",,Jane Austen,Cloth,,,https://a.example/1.jpg,",
                ",Emma,Love & wit,9.00,0,false,\"One\nTwo\",,Jane Austen,Paper,,,https://a.example/1.jpg,"});
    CHECK(read.problems.empty());
    CHECK_THAT(read.notes, Contains("not the sale price"));
}

TEST_CASE("only the tax class `parent` gives a variation that of its product", "[import]") {
    const Contents read = contents("Type,SKU,Name,Stock,Regular price,Categories,Tax class,Parent,"
                                   "Attribute 1 name,Attribute 1 value(s)\n"
                                   "variable,emma,Emma,,,Books,reduced,,Binding,\"Cloth, Box\"\n"
                                   "variation,,Emma - Cloth,1,22,,parent,emma,Binding,Cloth\n"
                                   "variation,,Emma - Box,1,30,,,emma,Binding,Box\n");
    CHECK(read.books.at(0).tax_class == "reduced");
    CHECK(read.books.at(1).tax_class.empty());
}

TEST_CASE("WooCommerce's French export follows the same rules", "[import]") {
    const Contents read = contents("ID,Type,UGS,Nom,Publié,En stock ?,Stock,Tarif régulier,Catégories,Parent,"
                                   "Nom de l’attribut 1,Valeur(s) de l’attribut 1\n"
                                   "1,simple,,Emma,1,1,2,9,Romans,,Auteur,Jane Austen\n"
                                   "2,simple,,Kim,-1,1,1,4,Romans,,,\n"
                                   "3,\"simple, virtual\",,Lecture,1,1,,5,Billets,,,\n");
    REQUIRE(read.books.size() == 3);
    CHECK(read.lines[0] == ",Emma,Romans,9.00,2,true,,,Jane Austen,,,,,");
    CHECK_FALSE(read.books[1].listed);
    CHECK(read.books[2].untracked);
    CHECK_THAT(read.notes, Contains("needs no shipping"));
}

TEST_CASE("Shopify's markets, lists of barcodes and goods without shipping are noticed", "[import]") {
    const Contents read =
        contents("URL handle,Title,Vendor,Type,Inventory quantity,Price,Barcodes,Requires shipping,"
                 "Included / Germany,Included / International,Price / International\n"
                 "emma,Emma,,Novels,1,9.00,ean:9780141439587; upc:036000291452,TRUE,TRUE,FALSE,\n"
                 "kim,Kim,,Novels,1,4.00,,FALSE,FALSE,FALSE,4.00\n"
                 "ulysses,Ulysses,,Novels,1,12.00,,TRUE,TRUE,TRUE,15.00\n");
    REQUIRE(read.books.size() == 2);
    CHECK(read.books[0].isbn == "9780141439587");
    CHECK_FALSE(read.books[0].counter_only);
    CHECK(read.books[1].counter_only);
    CHECK_THAT(read.notes, Contains("needs no shipping"));
    CHECK_THAT(read.problems.at(0), Contains("line 4") && Contains("Price / International"));
}

TEST_CASE("the products of WooCommerce that are kept have a limit", "[import][heavy]") {
    const std::string row = "variable,Emma,," + std::string(1'000'000, 'x') + "\n";
    CHECK_THROWS_WITH(contents("Type,Name,Regular price,Categories\n" + times(68, row)),
                      Contains("more than 64 MiB"));
}

TEST_CASE("Square's stock is that of all locations", "[import]") {
    const Contents read = contents("Token,Item Name,Variation Name,SKU,Categories,Price,Archived,Current "
                                   "Quantity High St,New Quantity High St,Current Quantity Pier 2\n"
                                   "T1,Emma,Regular,9780141439587,Books > Novels,8.99,N,3,50,4\n"
                                   "T2,Kim,Signed,K-1,Novels,40.00,Y,,,\n"
                                   "T3,Gift,Regular,,Other,variable,N,,,\n");
    CHECK(read.lines ==
          Texts{",Emma,Novels,8.99,7,true,,978-0141439587,,,,,,", ",Kim,Novels,40.00,0,false,,,,Signed,,,,"});
    CHECK_THAT(read.problems.at(0), Contains("line 4: price 'variable'"));
}

TEST_CASE("Goodreads' ids are not ours", "[import]") {
    CatalogFileOptions options = shop_in("USD");
    options.defaults["price"] = "5";
    const Contents read =
        contents("Book Id,Title,Author,Additional Authors,ISBN,ISBN13,My Rating,Year Published,Original "
                 "Publication Year\n"
                 "77,Emma,Jane Austen,Fiona Stafford,\"=\"\"0141439580\"\"\",\"=\"\"\"\"\",5,,1815\n",
                 options);
    CHECK(read.lines ==
          Texts{",Emma,books,5.00,0,true,,978-0141439587,\"Jane Austen; Fiona Stafford\",,,1815,,"});
}

TEST_CASE("an export reads back unchanged", "[import]") {
    const std::string text =
        GENERATE(as<std::string>{}, "Emma", "=1+1", "+1", "-ish", "@home", "'Tis", "'48", "''", "'=x", "1984",
                 "11/22/63", "May 5", "TRUE", "=\"1\"", "a, b; c|d", "a\\;b\\", "\"Quoted\"",
                 "<b>x</b> &amp;", "Total", "Karl Marx, Friedrich Engels", "Ann;=1+1;", "a;'-b", "＝1");
    const int decimals = GENERATE(0, 2, 3);
    INFO(text);
    Book full{ItemId{7},
              text,
              text,
              1'250,
              1'000,
              0,
              false,
              text + "\r\n\n1,2,3,4,5,6,7,8,9,0,1,2,3,4\r\t" + text,
              "9780141439587",
              {text, text},
              text,
              text,
              "1988-04",
              "https://a.example/a,b.jpg",
              text};
    full.sku = full.condition = text;
    Book plain{ItemId{8}, text, "t", 5, 0};
    plain.authors = {text};
    plain.published = "0975";
    const std::vector<Book> books{full, plain};
    CatalogFileOptions options;
    options.decimals = decimals;
    const Contents read =
        contents(book_csv_header() + book_csv_line(full, decimals) + book_csv_line(plain, decimals), options);
    CHECK(read.problems.empty());
    CHECK(read.books == books);
    CHECK(read.ignored.empty());
    full.change_number = 12;
    CHECK(contents(std::string(record::to_json(full)) + "\n" + std::string(record::to_json(plain)), options)
              .books == books);
}

TEST_CASE("an export keeps a spreadsheet from converting texts", "[import]") {
    const auto line_of = [](const std::string& title) {
        return book_csv_line({ItemId{1}, title, "t", 5, 0}, 2);
    };
    for (const std::string title :
         {"=1+1", "+1", "-1", "@a", "'Tis", "1984", "11/22/63", "March 1", "1e5", "TRUE", "50%"})
        CHECK_THAT(line_of(title), Catch::StartsWith("1,'" + title + ",t,0.05,"));
    CHECK_THAT(line_of("Catch-22"), Catch::StartsWith("1,Catch-22,"));
    // Other files keep their apostrophes.
    CHECK(contents("id,title,topic,cost,stock\n1,'48,t,1,1\n").books.at(0).title == "'48");
}

TEST_CASE("the selling price and the copies are found among similar columns", "[import]") {
    CatalogFileOptions options = shop_in("EUR");
    options.locale = "de-AT";
    for (const char* file :
         {"Title,Cost,Retail,Qty\nEmma,4,8.99,3", "Title,Price,Price inc VAT,Qty\nEmma,8.40,8.99,3",
          "Titel;Preis;Preis (brutto);Menge\nEmma;8,40;8,99;3",
          "Title,Price,Selling price,Copies\nEmma,5,8.99,3",
          "Inventory #,Title,Price,On hand\n7731,Emma,8.99,3",
          "Stock (No.),Book #,Name,SRP,Copies\n7731,2,Emma,8.99,3",
          "Titel;Preis (D);Preis (A);Bestand\nEmma;8,70;8,99;3",
          "Titre;Prix HT;Prix TTC;Qté\nEmma;8,52;8,99;3", "Title,SRP,Stock,Qty\nEmma,8.99,3,3",
          "Title\tISBN\tPrice\tQty\nEmma\t[]\t8.99\t3",
          "Title,Price,Qty\nSub-total,0,0\nEmma,8.99,3\nGrand total:,8.99,3\nPage 1 of 1",
          "Topic,Title,Price,Qty\nbooks,Emma,8.99,3\nbooks Total,,8.99,3",
          R"({"page": {"n": 1}, "items": [{"title": "Emma", "price": 8.99, "qty": 3}], "more": false})",
          R"({"title": "Emma", "items": [1], "price": 8.99, "qty": 3})"}) {
        INFO(file);
        const Contents read = contents(file, options);
        CHECK(read.problems.empty());
        CHECK(read.lines == Texts{",Emma,books,8.99,3,true,,,,,,,,"});
    }
    CHECK(contents("Title,Price\nTotal Recall,5\n", options).books.size() == 1);
}

TEST_CASE("the caller chooses between columns whose names do not decide", "[import]") {
    const auto [file, field, other] = GENERATE(table<const char*, std::string, std::string>(
        {{"Title,Price,RRP\nEmma,5,7.00", "price", "RRP"},
         {"id,title,topic,cost,Ticket\n1,Emma,t,5,7.00", "price", "Ticket"},
         {"Title,Price,Stock,Qty\nEmma,1,5,7.00", "stock", "Qty"},
         {R"({"title":"Emma","price":5,"msrp":"7.00"})", "price", "msrp"}}));
    INFO(file);
    CatalogFileOptions options = shop_in("EUR");
    const CatalogFileError error = error_of(file, options);
    CHECK(error.code == "ambiguous-columns");
    CHECK(error.doubts.at(0).field == field);
    CHECK(error.doubts.at(0).columns.at(1) == other);
    CHECK(error.columns.back().values == Texts{"7.00"});
    options.columns[field] = other;
    CatalogFile rows(bytes(file), options);
    const Book book = rows.next().value().book;
    CHECK((field == "price" ? book.cost / 100 : book.stock) == 7);
    CHECK(std::ranges::count(rows.doubts(), field, &ColumnDoubt::field) == 0);
    CHECK(rows.columns().back().field == field);
}

TEST_CASE("columns, doubts, problems and notes are given as data", "[import]") {
    CatalogFile rows(
        bytes("Name,Price,Web price,On hand,Year\na,free,2,1,\nb,1,2,1,soon\nc,1,2,1,later\nd,1,2,1,\n"),
        shop_in("EUR"));
    CHECK(record::to_json(rows.columns().at(0)) ==
          R"({"name":"Name","field":"title","values":["a","b","c"]})");
    CHECK(rows.doubts().at(0).columns == Texts{"Price", "Web price"});
    CHECK(rows.counts_shelf());
    const RowProblem problem = rows.next().value().problems.at(0);
    CHECK(Texts{problem.code, problem.field, problem.value} == Texts{"invalid", "price", "free"});
    while (rows.next()) {
    }
    CHECK_THAT(record::to_json(rows.coded_notes().back()),
               Contains("date-left-out") && Contains(R"("value":"soon","line":3,"rows":2)"));
}

TEST_CASE("a delivery books the supplied copies, whatever its prices are", "[import]") {
    CatalogFileOptions options;
    options.purpose = Purpose::delivery;
    for (const char* file :
         {"Title,Quantity,Shipped,Back ordered\nEmma,9,2,7", "Titel;Menge;Geliefert;Rückstand\nEmma;9;2;7",
          "Title,Price,RRP,Qty\nEmma,#REF!,5,2", "Title,Qty,Supplied\nEmma,9,2"})
        CHECK(contents(file, options).books.at(0).stock == 2);
}

TEST_CASE("other rows show the order of day and month", "[import]") {
    const auto first_date = [](const std::string& rows) {
        return with_cell("Published", "3/4/2001\n" + rows).books.at(0).published;
    };
    CHECK(first_date("b\t1\t25/4/2001") == "2001-04-03");
    CHECK(first_date(times(99, "b\t1\t\n") + "b\t1\t4/25/2001") == "2001-03-04");
    CHECK(first_date(times(100, "b\t1\t\n") + "b\t1\t4/25/2001") == "2001");
    CHECK(with_cell("Published", "0100-12-31T23:00:00+00:00").books.at(0).published.empty());
}

TEST_CASE("an open quote costs one row, unless more than a row's limit follows", "[import]") {
    const std::size_t count = GENERATE(1u, 1'000u);
    const Contents read = contents("title,price,remark\r\n\"Emma,1\r\n" +
                                       times(count, "Kim,2," + times(1'000, "x") + "\r\n") + "\"\",3\r\n",
                                   shop_in("EUR"));
    CHECK(read.books.size() == count);
    CHECK(read.problems == Texts{"line 2: a quote is opened and not closed",
                                 "line " + std::to_string(count + 3) + ": title must not be blank"});
}

TEST_CASE("the habits of marketplaces and wholesalers are read", "[import]") {
    const Book listed =
        contents(
            "item-name\tseller-sku\tprice\tproduct-id-type\tproduct-id\n\"Emma\" Retold\tx\t5\t2\t0141439580",
            shop_in("EUR"))
            .books.at(0);
    CHECK(Texts{listed.title, listed.isbn} == Texts{"\"Emma\" Retold", "9780141439587"});
    CHECK(with_cell("ISBN", "[0141439580]").books.at(0).isbn == "9780141439587");
    CHECK(with_cell("Contributor", "Karl Marx / Friedrich Engels").books.at(0).authors ==
          Texts{"Karl Marx", "Friedrich Engels"});
    CHECK(with_cell("Auteurs", "AC/DC").books.at(0).authors == Texts{"AC/DC"});
    const Contents woo =
        contents("Name,Regular price,In stock?,Visibility in catalog\nEmma,5,1,hidden", shop_in("EUR"));
    CHECK((woo.books.at(0).listed && woo.books.at(0).counter_only));
    CHECK_THAT(woo.notes, Contains("no number of copies"));
}

} // namespace
} // namespace bookstore::shop::tables_test
