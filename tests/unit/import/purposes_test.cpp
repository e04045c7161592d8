// What columns mean in catalogues, price lists, deliveries and counts, and flaws that cost only a detail.
#include <catch2/catch.hpp>

#include "reading.hpp"

namespace bookstore::shop::purposes_test {
namespace {

using Catch::Contains;
using Copies = std::vector<std::int64_t>;

CatalogFileOptions meant_as(Purpose purpose) {
    CatalogFileOptions options = shop_in("EUR");
    options.purpose = purpose;
    options.merges_repeats = true;
    return options;
}

/// # and @ become two ISBNs. No row may be refused.
Contents all_of(std::string_view file, const CatalogFileOptions& options = meant_as(Purpose::catalogue)) {
    std::string text;
    for (const char c : file)
        text += c == '#' ? "9780141439587" : c == '@' ? "9780141439518" : std::string(1, c);
    Contents read = contents(text, options);
    CAPTURE(read.problems);
    CHECK(read.problems.empty());
    return read;
}

template <typename T>
std::vector<T> each(T Book::* member, const Contents& read) {
    std::vector<T> values;
    std::ranges::transform(read.books, std::back_inserter(values), member);
    return values;
}

BookRow first_row(const std::string& file, const CatalogFileOptions& options) {
    return CatalogFile(bytes(file), options).next().value();
}

TEST_CASE("a delivery has the copies that came", "[import]") {
    const char* file = GENERATE(
        "ISBN,On Hand,Ship Qty\n#,90,4\n@,70,0", "EAN;Lagerbestand;Liefermenge\n#;90;4\n@;70;0",
        "ISBN,Stock,Qty\n#,90,4\n@,70,0", "ISBN,Qty (ordered),Qty (shipped)\n#,6,4\n@,1,0",
        "ISBN,Qty,Status\n#,4,Shipped\n@,6,Back-ordered", "EAN;Menge;Status\n#;4;geliefert\n@;6;storniert",
        "ISBN,Qty,Remarks\n#,4,\n@,6,Out of print", "ISBN,Qty,Received\n#,4,yes\n@,6,no",
        "ISBN,Qty,Shipped,Status\n#,9,4,Backordered\n@,6,-,Cancelled",
        "ISBN,Ordered,Supplied\n#,4,4\nisbn,ORDERED,Supplied ,\n@,2,",
        "Note 7\nISBN,Qty,Delivered\n#,5,4\nSubtotal,5,4\nNote 7\nISBN,Qty,Delivered\n@,2,",
        R"([{"isbn":"#","qty":5,"supplied":4},{"isbn":"@","qty":2,"supplied":null}])",
        "ISBN,Qty,Received\n#,4,2030-05-06\n@,0,2030-05-06", "ISBN,RRP,List price,Qty\n#,soon,7,4\n@,8,9,0",
        "ISBN,Qty\n#,4\nTo follow:,\n@,6", "EAN;Menge\n#;4\nSumme;4\nNicht geliefert:;\n@;6",
        "id,stock\n7,1\n8,0\n7,3", "SKU,Quantity\nZ-1,3\nZ-2,0\nz-1,1");
    INFO(file);
    CHECK(each(&Book::stock, all_of(file, meant_as(Purpose::delivery))) == Copies{4, 0});
}

TEST_CASE("a line that leaves open how many copies came is a question", "[import]") {
    const std::string rest =
        GENERATE("Notes\n1;6;Temporarily out of stock", "Notes\n1;6;only 4 sent", "Bemerkung\n1;6;2 fehlen",
                 "Status\n1;6;2 to follow", "Answer;Notes\n1;6;BO;due in May",
                 "Answer code\n1;6;Backorder now supplied", "Status\n1;6;Backordered: 2",
                 "Line total\n1;6;-30.00", "Line total\n1;6;(30.00)");
    CatalogFileOptions options = meant_as(Purpose::delivery);
    CHECK(first_row("id;Qty;" + rest, options).problems.at(0).code == "unclear-status");
    CHECK(each(&Book::stock, all_of("id;Qty;Notes;Betrag\n1;6;;30,-\n2;9;Reprinting;0\n;;;30,00", options)) ==
          Copies{6, 0});
    options.rows = {{"2", "take"}};
    CHECK(first_row("id;Qty;" + rest, options).book.stock == 6);
}

TEST_CASE("a heading that contradicts the purpose gives a note", "[import]") {
    CHECK_THAT(contents("CREDIT NOTE 44\nid,Qty\n1,4", meant_as(Purpose::delivery)).notes,
               Contains("no copies came"));
    CHECK_THAT(all_of("Trade prices\nISBN,Price\n#,4", meant_as(Purpose::prices)).notes,
               Contains("read as selling prices"));
}

TEST_CASE("a count has the counted copies", "[import]") {
    const char* file =
        GENERATE("ISBN,Stock,Actual\n#,9,4\n@,2,0", "EAN;Bestand;Gezählt\n#;9;4\n@;2;0",
                 "ISBN,Physical count,On hand\n#,4,9\n@,0,2", "ISBN,Shelf,Qty\n#,A,1\n@,A,0\n#,B,3");
    INFO(file);
    CHECK(each(&Book::stock, all_of(file, meant_as(Purpose::count))) == Copies{4, 0});
}

TEST_CASE("a doubtful quantity is a question", "[import]") {
    CatalogFileOptions delivery = meant_as(Purpose::delivery), count = meant_as(Purpose::count);
    for (const std::string names : {"Stock,Ordered", "Qty,Backordered", "Shipped,Received"})
        CHECK(error_of("Title," + names + "\nEmma,9,2", delivery).code == "ambiguous-columns");
    for (const std::string names : {"Stock,Qty", "Stock,Second count", "Counted,Actual"})
        CHECK(error_of("Title," + names + "\nEmma,9,2", count).code == "ambiguous-columns");
    for (const auto& [file, options] : {std::pair{"Title,On hand\nEmma,9", delivery},
                                        {"Title,Ordered\nEmma,9", delivery},
                                        {"Title,Stock,Actual\nEmma,9,", count}})
        CHECK_THAT(error_of(file, options).what(),
                   Contains("--columns=stock=NAME") && !Contains("--defaults=stock=1"));
    const std::string partly = "Title,Qty,Status\nEmma,9,partly shipped\nKim,2,Cancelled";
    CHECK(first_row(partly, delivery).problems.at(0).code == "unclear-status");
    delivery.columns = {{"stock", "Qty"}};
    CHECK(each(&Book::stock, all_of(partly, delivery)) == Copies{9, 0});
    CHECK_THAT(all_of(partly, delivery).notes, Contains("Line 3 ('Kim'): the line did not come"));
    count.defaults["stock"] = "1";
    CHECK(each(&Book::stock, all_of("ISBN\n#\n@\n#", count)) == Copies{2, 1});
    CHECK(to_patch(first_row("Title\nEmma", count)).has("stock"));
}

TEST_CASE("a purchase price does not replace a selling price", "[import]") {
    CatalogFileOptions options = meant_as(GENERATE(Purpose::catalogue, Purpose::prices));
    for (const char* file : {"Title,Qty,Unit Price,Discount,Line Total\nEmma,2,6,40%,12",
                             "Titel;Preis;Rabatt %\nEmma;6;40", "Title,Unit price,Amount\nEmma,6,12"}) {
        CHECK(first_row(file, options).keeps_cost);
        CHECK_THAT(all_of(file, options).notes, Contains("looks like an invoice"));
        const bool needs_price = std::string_view(file).ends_with(";40"); // for its discount, without a total
        CHECK(to_patch(first_row(file, meant_as(Purpose::delivery))).has("cost") == needs_price);
    }
    const std::string both = "Title,Qty,Unit Price,RRP,Discount\nEmma,2,6,10,40%";
    CHECK_FALSE(first_row(both, options).keeps_cost);
    CHECK(first_row(both, options).book.cost == 1'000);
    CHECK(first_row(both, meant_as(Purpose::delivery)).book.cost == 1'000);
    options.columns = {{"price", "Unit Price"}};
    CHECK_FALSE(first_row(both, options).keeps_cost);
}

TEST_CASE("a price list needs a price and has no stock", "[import]") {
    const CatalogFileOptions options = meant_as(Purpose::prices);
    CHECK(first_row("SKU,Price,Stock,Qty,Status\nZ-1,5,many,3,sold", options).members ==
          Texts{"cost", "sku"});
    CHECK_THAT(error_of("Title,Trade price\nEmma,5", options).what(), Contains("--columns=price=NAME"));
}

TEST_CASE("the shelves of a catalogue add up, and other repeats are refused", "[import]") {
    for (const char* file :
         {"ISBN,Title,Location,Price,Qty\n#,Emma,Shop,7,3\n@,Kim,Shop,8,1\n#,Emma,Attic,7,8",
          "Titel;Regal;Preis;Bestand\nEmma;1;7;3\nKim;1;8;1\nEMMA;2;7;8",
          "id,Title,Bin,Price,Qty\n1,Emma,a,7,3\n2,Kim,a,8,1\n1,Emma,b,7,8"})
        CHECK(each(&Book::stock, all_of(file)) == Copies{11, 1});
    CatalogFileOptions options = meant_as(Purpose::catalogue);
    const std::string shelves = "Title,Shelf,Price,Qty\nEmma,A,7,3\nKim,A,7,1\nEmma,B,";
    const auto repeated = Contains("line 4: repeats the book of an earlier row");
    CHECK_THAT(contents(shelves + "9,8", options).problems.at(0), repeated);
    CHECK_THAT(contents(shelves + "7,10000000000", options).problems.at(0), repeated);
    const std::string twice = "Title,Price\nEmma,7\nKim,7\nEmma,7";
    CHECK_THAT(contents(twice, options).problems.at(0), repeated);
    CHECK(all_of("id,Title,Price\n1,Emma,7\n2,Emma,7").books.size() == 2);

    CatalogFile rows(bytes(shelves + "7,8\nOdes,A,7,1"), options);
    for (const std::uint64_t number : {1u, 2u, 3u})
        CHECK(rows.next().value().number == number);
    options.waiting_bytes_max = 100;
    CHECK_THAT(contents(shelves + "7,8", options).problems.at(0), repeated);
    options.repeats_max = 0;
    CHECK_THAT(all_of(twice, options).notes, Contains("too long to find all repeated rows"));
}

TEST_CASE("copies differ by SKU, condition and volume", "[import]") {
    const Contents listed = all_of("listingid\ttitle\tprice\tbookcondition\tpublishername\tisbn\tvolume\n"
                                   "51\tEmma\t9\tFine\tTern\t#\t\n52\tEmma\t4\tFine\tTern\t#\t\n"
                                   "53\tRome\t9\tNew\tElm\t\t1\n54\tRome\t9\tneu\tElm\t\tII");
    CHECK(each(&Book::sku, listed) == Texts{"51", "52", "53", "54"});
    CHECK(each(&Book::condition, listed) == Texts{"Fine", "Fine", "", ""});
    CHECK(each(&Book::variant, listed) == Texts{"", "", "Vol. 1", "II"});
    CHECK(listed.books.at(0).publisher == "Tern");
    for (const char* file :
         {"Handle,Title,Variant SKU,Variant Price\ne,Emma,'E-1,5", "Name,SKU,Regular price\nEmma,E-1,5",
          "Token,Item Name,SKU,Price\nT,Emma,E-1,5", R"({"title":"Emma","price":5,"sku":"E-1"})"})
        CHECK(all_of(file).books.at(0).sku == "E-1");
    CHECK(
        each(&Book::condition,
             all_of(
                 "item-name,seller-sku,price,product-id-type,item-condition\nEmma,a,5,2,11\nKim,b,5,2,3")) ==
        Texts{"", "good"});
    const Contents shared = all_of(
        "SKU,Title,Variant,Price\nE,Emma,Cloth,9\nE,Emma,Paper,5\nn/a,Kim,,5\n#,Odes,,5\n4.01E+12,Map,,5");
    CHECK(each(&Book::sku, shared) == Texts{"E", "", "", "", ""});
    CHECK_THAT(shared.notes, Contains("Line 3 ('E'): an earlier row has the SKU"));
}

TEST_CASE("only the shop's export has versions", "[import]") {
    Book book{ItemId{7}, "Emma", "t", 5, 1, 31};
    book.sku = "9780141439587";
    CHECK_THAT(book_csv_header(),
               Catch::EndsWith(",sku,condition,orderable,arrives,minimum,on_order,supplier,counter_only,"
                               "untracked,purchase_price,version\r\n"));
    for (const std::string& file :
         Texts{book_csv_header() + book_csv_line(book, 2), "id,price,version\n7,5,31",
               R"({"id":7,"title":"Emma","cost":5,"version":31,"sku":"9780141439587"})"}) {
        const auto patch = to_patch(first_row(file, meant_as(Purpose::prices)));
        CHECK((patch.has("exported") && patch.values.exported == 31 && !patch.has("isbn")));
    }
    for (const char* file :
         {"title,price,listed,version\nEmma,5,true,2", "id,Name,Price,Version\n7,Emma,5,2"})
        CHECK(first_row(file, shop_in("EUR")).exported == 0);
}

TEST_CASE("an own code in place of an ISBN is the SKU", "[import]") {
    const Contents read = all_of("ISBN,Title,Price,On hand\nnone yet,Map,1,-2\nZINE "
                                 "3,Zine,1,1\n9770001112223,Review,1,1\n4711,Card,1,1");
    CHECK(each(&Book::sku, read) == Texts{"", "ZINE 3", "9770001112223", "4711"});
    CHECK(each(&Book::isbn, read) == Texts(4));
    CHECK(read.books.at(0).stock == 0);
    CHECK_THAT(read.notes, Contains("the code is no ISBN") && Contains("below zero"));
    CHECK(all_of("ISBN,SKU,Title,Price\nZINE 3,Z3,Zine,1").books.at(0).sku == "Z3");
    CHECK(first_row("ISBN,Title,Price\n9780141439588,Emma,1", shop_in("EUR")).problems.at(0).code ==
          "isbn-wrong");
}

TEST_CASE("sold and hidden books are not for sale", "[import]") {
    const char* file = GENERATE("Title,Price,Qty,Status\nEmma,5,1,For sale\nKim,5,1,SOLD",
                                "Titel;Preis;Status\nEmma;5;\nKim;5;verkauft",
                                "Title,Price,Visibility\nEmma,5,visible\nKim,5,Hidden",
                                "Token,Item Name,Square Online Item "
                                "Visibility,Price,Archived\nT,Emma,visible,5,N\nU,Kim,visible,5,Y");
    INFO(file);
    const Contents read = all_of(file);
    CHECK(each(&Book::listed, read) == std::vector{true, false});
    CHECK(read.books.at(1).stock == 0);
    CHECK_THAT(read.notes, Contains("Line 3 ('Kim'): the book is sold or hidden"));
}

TEST_CASE("Wix has words for its stock", "[import]") {
    CatalogFileOptions options = shop_in("EUR");
    options.defaults["stock"] = "1";
    const Contents read =
        all_of("handleId,fieldType,name,description,collection,price,discountValue,inventory\n"
               "a,Product,Emma,<p>Wit</p>,Novels;Offers,5.0,0,InStock\n"
               "b,Product,Kim,,,5.0,0,OutOfStock\nc,Product,Odes,,,5.0,0,6",
               options);
    CHECK(each(&Book::stock, read) == Copies{1, 0, 6});
    CHECK(read.lines.at(0) == ",Emma,Novels,5.00,1,true,Wit,,,,,,,");
    CHECK_THAT(read.notes, Contains("no number of copies") && !Contains("invoice"));
}

TEST_CASE("each variant of Wix is a book, with its surcharge", "[import]") {
    const std::string header = "handleId,fieldType,name,productImageUrl,price,surcharge,visible,inventory,"
                               "productOptionDescription1,productOptionDescription2\n";
    const Contents read =
        all_of(header + "a,Product,Emma,1.jpg;2.jpg,9.5,,true,7,Cloth;Paper,Red\n"
                        "a,Variant,,,,3.25,true,3,Cloth,Red\na,Variant,,,,-1.0,false,4,Paper,\n"
                        "b,Product,Kim,,5.0,,true,6,Wrapped;Plain,");
    CHECK(each(&Book::variant, read) == Texts{"Cloth / Red", "Paper", ""});
    CHECK(each(&Book::cost, read) == Copies{1275, 850, 500});
    CHECK(read.lines.at(1) ==
          ",Emma,books,8.50,4,false,,,,Paper,,,https://static.wixstatic.com/media/1.jpg,");
    CHECK_THAT(read.notes, Contains("('https://static.wixstatic.com') and 1 more: a cover is shown only if"));
    CHECK_THAT(contents(header + "a,Product,Emma,,9,,,1,,\na,Variant,,,,some,,1,Cloth,", shop_in("EUR"))
                   .problems.at(0),
               Contains("surcharge"));
}

TEST_CASE("a total that is not the sum of its rows gives a note", "[import]") {
    const auto notes = [](const std::string& rows) {
        CatalogFileOptions options = meant_as(Purpose::delivery);
        options.rows = {{"all", "skip"}};
        return contents("id,Qty,Status\n1,4,\n" + rows, options).notes;
    };
    for (const char* right :
         {"2,2,\nTotal,6,", "Subtotal,4,\n2,2,\nSubtotal,2,\nTotal,6,", "Total,,", "2,2,Cancelled\nTotal,4,"})
        CHECK_THAT(notes(right), !Contains("not the sum"));
    CHECK_THAT(notes("2,2,\nTotal,9,"), Contains("Line 4 ('9 ≠ 6'): the total is not the sum"));
    CHECK_THAT(notes("Summe,4,\n2,2,\nSumme,3,"), Contains("Line 5 ('3 ≠ 2')"));
}

TEST_CASE("a book's arrival is a day or a number of days", "[import]") {
    const Contents read = all_of("Title,Price,Orderable,Arrives\nA,1,5,15.04.2027\nB,1,0,2–4 "
                                 "days\nC,1,,3\nD,1,yes,soon\nE,1,,4/5/2027");
    CHECK(each(&Book::orderable, read) == Copies{5, 0, 0, 0, 0});
    CHECK(each(&Book::arrives, read) == Texts{"2027-04-15", "2-4", "3", "", ""});
    CHECK_THAT(read.notes, Contains("Line 5 ('soon') and 1 more") && Contains("Line 5 ('yes')"));
    CHECK_THAT(book_csv_line(read.books.at(1), 2), Contains("'2-4"));
    for (const Book& book : read.books)
        CHECK(all_of(book_csv_header() + book_csv_line(book, 2)).books.at(0) == book);
}

TEST_CASE("a flaw in a detail costs only that detail", "[import]") {
    for (const std::string separator : {", ", "; ", " > "})
        CHECK(all_of("Title\tCategories\tPrice\nEmma\tNovels" + times(20, separator + "Offers") + "\t5")
                  .books.at(0)
                  .topic == "Novels");
    for (const std::string column : {"Topic", "Author", "Publisher", "SKU", "Description"}) {
        const Contents read = all_of("Title,Price," + column + "\nEmma,5,a\x01z");
        CHECK(read.lines == Texts{",Emma,books,5.00,0,true,,,,,,,,"});
        CHECK_THAT(read.notes, Contains("is not allowed and is left out"));
    }
    CHECK(all_of("Title,Price,Description\nC\xc2\x9cur,5,1\xc2\x96"
                 "2\xc2\x85")
              .lines == Texts{",Cœur,books,5.00,0,true,'1–2…,,,,,,,"});
    CHECK(all_of("Title,Price,Description\nEmma,5,itâ\xc2\x80\xc2\x99s").books.at(0).description.empty());
}

TEST_CASE("rows of formulas without a book are skipped", "[import]") {
    for (const std::string row : {",,,0,35%", ",0,\"0,00 €\",0,", "#N/A,,,#DIV/0!,35%"}) {
        const Contents read =
            contents("Titre,Stock,Prix,Valeur,Marge\nEmma,2,5,10,35%\n" + row, shop_in("EUR"));
        CHECK((read.books.size() == 1 && read.problems.empty()));
    }
}

TEST_CASE("columns are recognised by their values and by the words of their names", "[import]") {
    const char* file = GENERATE(
        "Title,Author/Editor,ISBN/Barcode,Price,Number of copies\nEmma,Jane Austen,#,5,2",
        "Title,Author ID,Book author,Code,Price,Copies sold,Qty in shop\nEmma,7,Jane Austen,#,5,90,2",
        R"({"title":"Emma","main_author":"Jane Austen","ref":"#","price":5,"available":2})");
    INFO(file);
    CHECK(all_of(file).lines == Texts{",Emma,books,5.00,2,true,,978-0141439587,Jane Austen,,,,,"});
    CHECK_THAT(all_of(file).notes, Contains("has no usual name, and is taken as isbn"));
    CHECK(error_of("Title,Price,Qty shop,Qty attic\nEmma,5,1,2", shop_in("EUR")).code == "ambiguous-columns");
    CHECK(error_of("9780141439587\n9780141439518", meant_as(Purpose::count)).code == "no-column");
}

TEST_CASE("objects in one line have a number each, and false is no text", "[import]") {
    const Contents read = contents(
        R"({"items":[{"title":"Emma","price":5,"sku":false,"listed":false},{"title":"Kim","price":"x"}], "later": [ {"title":"Odes"}]})",
        shop_in("EUR"));
    CHECK(read.books.at(0).sku.empty());
    CHECK(!read.books.at(0).listed);
    CHECK(read.problems.at(0).starts_with("line 2: "));
    CHECK_THAT(read.notes, Contains("one line each") && Contains("and not 'later'"));
}

TEST_CASE("a currency is noticed outside the price", "[import]") {
    const CatalogFileOptions prices = meant_as(Purpose::prices);
    for (const char* file : {R"({"currency": "USD", "items": [{"id":1,"price":5}]})",
                             R"({"items": [{"id":1,"price":5}], "currencyCode": "USD"})"}) {
        CHECK_THAT(error_of(file, prices).what(), Contains("has prices in 'USD'"));
    }
    CHECK(all_of(R"({"currency": "EUR", "items": [{"id":1,"price":5}]})", prices).books.size() == 1);
    CHECK_THAT(contents("id,price,Currency code\n1,5,USD", prices).problems.at(0), Contains("is in 'USD'"));
    CHECK_THAT(all_of("ALL prices in GBP\nISBN,Price\n#,5", prices).notes, Contains("GBP'): the heading"));
}

TEST_CASE("a member that one object passes over does not count in another", "[import]") {
    CHECK(error_of(R"([{"id":1,"cost":6},{"id":2,"cost":6,"price":9}])", meant_as(Purpose::prices)).code ==
          "ambiguous-columns");
    CHECK(
        error_of(R"([{"id":1,"quantity":6,"shipped":2},{"id":2,"quantity":7}])", meant_as(Purpose::delivery))
            .code == "ambiguous-columns");
}

TEST_CASE("a known book takes only a price that is valid today", "[import]") {
    CatalogFileOptions options = meant_as(GENERATE(Purpose::prices, Purpose::catalogue));
    options.today = "2030-06-05";
    const std::string start =
        GENERATE("Title;Price;Valid from;Valid to\nEmma;5;", "Titel;Preis;Gültig ab;Gültig bis\nEmma;5;");
    for (const char* days : {";", "now;open", "01.01.30;", "2030-06-05;5.6.2030", "1/2/2030;June 2030"})
        CHECK_FALSE(first_row(start + days, options).keeps_cost);
    for (const char* days : {"2030-06-06;", ";4.6.2030", "1/7/2030;", "Q3;"}) {
        CHECK(first_row(start + days, options).keeps_cost);
        CHECK_THAT(all_of(start + days, options).notes, Contains("may not be valid today"));
    }
    CHECK_THAT(all_of("Effective 1 July\nTitle,Price\nEmma,5", options).notes, Contains("change at once"));
}

TEST_CASE("an object that has a member twice is refused", "[import]") {
    const Contents read = contents(R"([{"id":1,"qty":2,"qty":9},{"id":2,"qty":3,"x":{"qty":"a:b"}}])",
                                   meant_as(Purpose::delivery));
    CHECK(read.problems == Texts{"line 1: has two members with the same name"});
    CHECK(each(&Book::stock, read) == Copies{3});
}

TEST_CASE("a comma that may separate two authors gives a note", "[import]") {
    for (const char* file :
         {"Title;Price;Author\nEmma;5;Roe, Poe", "Title;Price;Authors\nEmma;5;Homer, I. Roe",
          R"({"title":"Emma","price":5,"author":"Ida Roe, Al Poe"})"})
        CHECK_THAT(all_of(file).notes, Contains("taken as one author"));
    CHECK_THAT(all_of("Title;Price;Authors\nEmma;5;Ida Roe, Al Poe").notes, !Contains("one author"));
}

TEST_CASE("names are split and turned only where that is certain", "[import]") {
    const auto authors = [](const std::string& cell) {
        return all_of("Title\tPrice\tAuthor\nEmma\t5\t" + cell).books.at(0).authors;
    };
    for (const char* cell :
         {"Ida Roe and Al Poe", "Ida Roe & Al Poe", "Roe, Ida und Poe, Al", "Roe, Ida; Al Poe"})
        CHECK(authors(cell) == Texts{"Ida Roe", "Al Poe"});
    CHECK(authors("Ida Roe, Al Poe, and Jo Doe") == Texts{"Ida Roe", "Al Poe", "Jo Doe"});
    CHECK(authors("Roe, I. M.") == Texts{"I. M. Roe"});
    for (const char* cell :
         {"King, Jr.", "Ida Roe, M.A.", "Tern, Ltd.", "Roe, ed.", "Roe, et al.", "Ida and Al Roe",
          "Roe & Poe", "Homer, Ida Roe", "Roe, Ida, 1900-1980", "Ministry of Food and Rural Affairs"})
        CHECK(authors(cell) == Texts{cell});
}

} // namespace
} // namespace bookstore::shop::purposes_test
