#include <bookstore/shop/files/catalog_file.hpp>

#include <filesystem>

#include <catch2/catch.hpp>

#include "reading.hpp"

namespace bookstore::shop::catalog_file_test {
namespace {

using namespace std::string_literals;
using Catch::Contains;

CatalogFileOptions counting(std::uint64_t first = 1) {
    CatalogFileOptions options;
    options.first_id = first;
    return options;
}

std::string utf16(const std::u16string& text, bool big_endian) {
    std::string out;
    for (const char16_t unit : text) {
        const std::string two{static_cast<char>(unit & 0xff), static_cast<char>(unit >> 8)};
        out += big_endian ? std::string(two.rbegin(), two.rend()) : two;
    }
    return out;
}

const std::string header = "id,title,topic,cost,stock\n";
const Book sails{ItemId{1}, "Sails", "sea", 1300, 5};
const Book cafe{ItemId{1}, "Caf\u00e9", "food", 900, 2};

TEST_CASE("the common file formats are read", "[shop][catalog_file]") {
    const auto [name, file] = GENERATE(table<const char*, std::string>({
        {"plain", "id,title,topic,cost,stock\n1,Sails,sea,1300,5\n"},
        {"Excel: byte order mark and CRLF",
         "\xef\xbb\xbfid,title,topic,cost,stock\r\n1,Sails,sea,1300,5\r\n"},
        {"Excel where the comma is a decimal sign", "id;title;topic;price;stock\r\n1;Sails;sea;13,00;5\r\n"},
        {"Excel: the separator in a line of its own",
         "sep=;\r\nid;title;topic;price;stock\r\n1;Sails;sea;13,00;5\r\n"},
        {"Excel: Unicode text",
         "\xff\xfe" + utf16(u"id\ttitle\ttopic\tcost\tstock\r\n1\tSails\tsea\t1300\t5\r\n", false)},
        {"UTF-16, the other way round",
         "\xfe\xff" + utf16(u"id,title,topic,cost,stock\n1,Sails,sea,1300,5", true)},
        {"an old Mac's line ends", "id,title,topic,cost,stock\r1,Sails,sea,1300,5\r"},
        {"a lab's column names", "ID,TOPIC,TITLE,PRICE,STOCK\n1,sea,Sails,13,5\n"},
        {"blanks around everything",
         " Id , title , topic , cost , Stock \n 1 , Sails , sea\xc2\xa0, 1300 , 5 \n"},
        {"quotes behind a blank", "id, title, topic, cost, stock\n1, \"Sails\" , \"sea\", 1300, 5\n"},
        {"pandas: an index, and 5.0", ",id,title,topic,cost,stock\n0,1.0,Sails,sea,1300.0,5.0\n"},
        {"a spreadsheet's empty columns and rows",
         "id,title,topic,cost,stock,,\n,,,,,,\n1,Sails,sea,1300,5,,\n,,,,,,\n\n"},
        {"a till's number as formula", "id,title,topic,price,stock\n\"=\"\"1\"\"\",Sails,sea,13.00,5\n"},
        {"a line break within a cell", "id,title,topic,cost,stock\n1,\"Sails\n\",sea,1300,5\n"},
        {"JSON Lines", "{\"id\":1,\"title\":\"Sails\",\"topic\":\"sea\",\"cost\":1300,\"stock\":5}\n"},
        {"JSON Lines of Notepad",
         "\xef\xbb\xbf{\"id\":1,\"title\":\"Sails\",\"topic\":\"sea\",\"cost\":1300,\"stock\":5}\r\n"},
        {"a JSON list, indented", "[\n  {\n    \"ID\": 1,\n    \"Title\": \"Sails\",\n    \"Topic\": "
                                  "\"sea\",\n    \"Price\": 13.0,\n    \"Stock\": \"5\"\n  }\n]\n"},
        {"objects as jq shows them", "{\n  \"id\": 1,\n  \"title\": \"Sails\",\n  \"topic\": \"sea\",\n  "
                                     "\"cost\": 1300,\n  \"stock\": 5\n}\n"},
        {"what the shop answers to a search", "{\"books\":[{\"id\":1,\"title\":\"Sails\",\"topic\":\"sea\","
                                              "\"cost\":1300,\"stock\":5,\"version\":7}],\"next\":null}"},
    }));
    INFO(name);
    for (const std::size_t piece : {std::size_t{1} << 20, std::size_t{1}}) {
        const Contents read = contents(file, {}, piece);
        CHECK(read.problems.empty());
        CHECK(read.books == std::vector<Book>{sails});
        CHECK(read.ignored.empty());
    }
}

TEST_CASE("other encodings than UTF-8 must be named", "[shop][catalog_file]") {
    const auto [encoding, title] = GENERATE(table<std::string, std::string>(
        {{"windows-1252", "Caf\xe9"}, {"macintosh", "Caf\x8e"}, {"ibm850", "Caf\x82"}}));
    const std::string end = GENERATE("\n", "\r\n", "\r"),
                      file = "title,topic,rrp,qty" + end + "Sails,sea,13,5" + end + title + ",food,9,2" + end;
    CatalogFileOptions options;
    options.purpose = GENERATE(Purpose::catalogue, Purpose::delivery, Purpose::count, Purpose::prices);
    const CatalogFileError error = error_of(file, options);
    CHECK_THAT(error.what(), Contains("line 3 is not UTF-8") && Contains("\"CSV UTF-8\"") &&
                                 Contains("--encoding=" + encoding + " reads 'Caf\u00e9,food,9,2'"));
    CHECK(std::ranges::find(error.encodings, encoding, &EncodedText::encoding)->text == "Caf\u00e9,food,9,2");
    options.encoding = encoding;
    CHECK(contents(file, options).books.at(1).title == "Caf\u00e9");
}

TEST_CASE("a text that is not in its encoding names its line", "[shop][catalog_file]") {
    CHECK_THROWS_WITH(contents(header + times(9'000, ",,,,,,,\r\n") + "1,Caf\xe9,food,900,2"),
                      Contains("line 9002 is not UTF-8"));
    CHECK_THROWS_WITH(contents("{\"title\":\"Caf\xe9\"}"), Contains("line 1 is not UTF-8"));
    CHECK_THROWS_WITH(contents("\xff\xfe" + utf16(u"id\n\xd800x", false)),
                      Contains("line 2 is not UTF-16LE"));
    const std::string without_mark = utf16(u"id,title,topic,cost,stock\n1,Sails,sea,1300,5", false);
    CHECK_THROWS_WITH(contents(without_mark), Contains("line 1 is not UTF-8") && Contains("utf-16le"));
    CatalogFileOptions options;
    options.encoding = "utf-16le";
    CHECK(contents(without_mark, options).books == std::vector{sails});
    CHECK(contents("\xff\xfe" + without_mark, options).books == std::vector{sails});
    options.encoding = "windows-1252";
    CHECK_THROWS_WITH(contents("\xef\xbb\xbf" + header, options),
                      Contains("mark of UTF-8; leave out --encoding"));
    options.encoding = "klingon";
    CHECK_THROWS_WITH(contents(header, options), Contains("'klingon' is unknown"));
}

TEST_CASE("titles and topics are normalised", "[shop][catalog_file]") {
    CHECK(contents(header + "1,Cafe\u0301 ,\u00a0food,900,2\n").books.at(0) == cafe);
}

TEST_CASE("problems are reported with line and field, and the other rows are read", "[shop][catalog_file]") {
    const auto [row, problem] = GENERATE(table<std::string, const char*>({
        {"1,,sea,1300,5", "line 2: title must not be blank"},
        {"1,Sails,\" \",1300,5", "line 2: topic must not be blank"},
        {"1,Sails,sea,12.50,5", "line 2: cost '12.50': allowed is a whole number"},
        {"1,Sails,sea,\"1,300\",5", "line 2: cost '1,300': allowed is a whole number"}, // 1300, or 1.3?
        {"1,Sails,sea,-1,5", "line 2: cost must be from 0 to"},
        {"1,Sails,sea,99999999999999999999,5", "line 2: cost must be from 0 to"},
        {"1,Sails,sea,,5", "line 2: price is missing"},
        {"1,Sails,sea,1300,0x5", "line 2: stock '0x5'"},
        {"1,Sails,sea", "line 2: there are 3 cells for 5 columns"},
        {"0,Sails,sea,1300,5", "line 2: id must be a positive number"},
        {"1,Sails,sea,1300,5 kg", "line 2: stock '5 kg'"},
        {"2,Sails,sea,1300,5", "line 3: the id 2 was used before"},
        {"1,Sails, Ropes,sea,1300,5", "line 2: there are 6 cells for 5 columns"},
        {"1,\"Sails\" and Ropes,sea,1300,5", "line 2: text follows a closing quote"},
        {"1,Sa\x1bils,sea,1300,5", "line 2: title must not contain control characters"},
    }));
    const Contents read = contents(header + row + "\n2,Knots,sea,900,2\n");
    INFO(row);
    REQUIRE(read.problems.size() >= 1);
    CHECK_THAT(read.problems.front(), Contains(problem));
    CHECK(read.books.size() == 1);
}

TEST_CASE("all problems of a row are reported", "[shop][catalog_file]") {
    const Contents read = contents(header + "1,,sea,x,y\n");
    REQUIRE(read.problems.size() == 3);
    CHECK_THAT(read.problems[0], Contains("title"));
    CHECK_THAT(read.problems[1], Contains("cost"));
    CHECK_THAT(read.problems[2], Contains("stock"));
}

TEST_CASE("a price is an amount with up to two decimals", "[shop][catalog_file]") {
    const auto [price, cost] = GENERATE(table<const char*, std::int64_t>({
        {"12.50", 1250},
        {"12,50", 1250},
        {"12.5", 1250},
        {"12", 1200},
        {"0,05", 5},
        {"12.5000", 1250},
        {"1,300.00", 130'000},
        {"1.300,00", 130'000},
        {"1\u00a0300,00", 130'000},
        {"1'300.00", 130'000},
        {"1,300,000", 130'000'000},
        {"12,-", 1200},
        {"1.250E+01", 1250},
        {"\uff11\uff12\uff0e\uff15", 1250},
        // Ambiguous or invalid:
        {"1.300", -1},
        {"1,30.00", -1},
        {"12 50", -1},
        {"1.23E+03", -1},
        {"12 to 15", -1},
        {"12.505", -1},
        {"\u20ac12.50", -1},
        {"12.50 EUR", -1},
        {"1.+5", -1},
        {"-0.50", -1},
        {".50", -1},
        {"12.", -1},
        {"1e3", -1},
    }));
    INFO(price);
    const Contents read = contents("id;title;topic;price;stock\n1;Sails;sea;" + std::string(price) + ";5\n");
    if (cost < 0)
        CHECK_THAT(read.problems.at(0), Contains("line 2: price"));
    else
        CHECK(read.books.at(0).cost == cost);
}

TEST_CASE("a price has the decimals of the shop's currency", "[shop][catalog_file]") {
    const auto read = [](int decimals, const std::string& column, const std::string& cell) {
        CatalogFileOptions options;
        options.decimals = decimals;
        return contents("id;title;topic;" + column + ";stock\n1;Sails;sea;" + cell + ";5\n", options);
    };
    CHECK(read(0, "price", "1500").books.at(0).cost == 1'500);
    CHECK(read(0, "cost", "1500.00").books.at(0).cost == 1'500);
    CHECK(read(3, "price", "1.250").books.at(0).cost == 1'250);
    CHECK(read(0, "price", "1,500").books.at(0).cost == 1'500);
    CHECK_THAT(read(0, "price", "1,50").problems.at(0), Contains("a whole amount such as 1250"));
    CHECK_THAT(read(3, "price", "1.2505").problems.at(0), Contains("such as 12.500"));
}

TEST_CASE("a price in the column of smallest units is refused", "[shop][catalog_file]") {
    const std::string file =
        GENERATE(header + "1,Sails,sea,15.00,5\n", header + "1,Sails,sea,\"15,0\",5\n",
                 header + "1,Sails,sea,15.5,5\n",
                 R"({"id": 1, "title": "Sails", "topic": "cost", "cost" : 15.00, "stock": 5})"s);
    CHECK_THAT(contents(file).problems.at(0), Contains("need a column named price"));
}

TEST_CASE("an unusable header is refused", "[shop][catalog_file]") {
    const auto [first, problem] = GENERATE(table<std::string, const char*>({
        {"id,heading,topic,cost,stock", "line 1: no column is named title; it names 'id', 'heading'"},

        {"Stock list 2026", "line 1: no column is named title"},

        {"id,title,Title,topic,cost,stock", "line 1: two columns are named 'Title'"},
    }));
    CHECK_THROWS_WITH(contents(first + "\n1,2,3,4,5\n"), Contains(problem));
}

TEST_CASE("binary files are refused with their format", "[shop][catalog_file]") {
    CHECK_THROWS_WITH(contents("PK\x03\x04"s), Contains("workbook"));
    CHECK_THROWS_WITH(contents("\x1f\x8b\x08"s), Contains("gzip"));
    CHECK(contents("").books.empty());
    CHECK(contents("\n \n").books.empty());
    CHECK(contents(header).books.empty());
}

const std::string good_object = R"({"title":"Knots","topic":"sea","price":9})";

TEST_CASE("reading continues after a JSON value that is no book", "[shop][catalog_file]") {
    const auto [value, problem] = GENERATE(table<std::string, const char*>({
        {"null", "line 2: is not a JSON object"},
        {R"({"id":1,"title":"Sails"})", "line 2: topic must not be blank"},
        {R"({"id":1,"title":["Sails"]})", "line 2: title must be a text or a number"},
        {R"({"title":")" + std::string(2u << 20, 'x') + "\"}", "line 2: is longer than 1048576 bytes"},
        {"{" + times(1'025, R"("a":1,)") + "}", "line 2: has more than 1024 members"},
    }));
    INFO(problem);
    const Contents read = contents(good_object + "\n" + value + "\n" + good_object);
    CHECK_THAT(read.problems.at(0), Contains(problem));
    CHECK(read.books.size() == 2);
}

TEST_CASE("an error in the syntax of JSON refuses the file, and names its line", "[shop][catalog_file]") {
    for (const std::string broken : {"no JSON", R"({"title":"7" Singles"})", R"({"title":"Sails)", "{id:1}"})
        CHECK_THROWS_WITH(contents(good_object + "\r\n" + broken + "\r\n" + good_object),
                          Contains("line 2: is not JSON"));
    CHECK_THROWS_WITH(contents("[" + good_object + ","), Contains("the file is not complete"));
}

TEST_CASE("a comment in JSON refuses the file", "[shop][catalog_file]") {
    for (const std::string& file : {"// books\n" + good_object, "[ /* the\nbooks */ " + good_object + "]",
                                    good_object + " // Knots", "{\"title\": // its name\n\"Knots\"}"s})
        CHECK_THROWS_WITH(contents(file), Contains("line 1: is not JSON: delete the comment"));
}

TEST_CASE("records have a maximum size", "[shop][catalog_file]") {
    const std::string next = "2,Knots,sea,900,2\n";
    const Contents longer = contents(header + "1," + std::string(2u << 20, 'x') + ",sea,1,1\n" + next);
    CHECK(longer.problems == std::vector<std::string>{"line 2: is longer than 1048576 bytes"});
    CHECK(longer.books.size() == 1);
    // After an unclosed quote, reading goes on in the next line.
    const Contents open = contents(header + "1,\"Sails,sea,1,1\n" + next);
    CHECK_THAT(open.problems.at(0), Contains("line 2: a quote is opened and not closed"));
    CHECK(open.books.size() == 1);
}

TEST_CASE("a row without an end refuses the file", "[shop][catalog_file]") {
    const std::string beginning = GENERATE(as<std::string>{}, "", R"({"a":")", R"({"books":[],"a":")");
    CHECK_THROWS_WITH(contents(beginning + std::string(17u << 20, 'x')),
                      Contains("does not end within 16 MiB"));
}

TEST_CASE("a change with an id is refused for a destroyed ISBN", "[shop][catalog_file]") {
    const std::string file = "id,isbn,title,price\n7,9.78014E+12,Emma,5\n";
    CatalogFileOptions options = shop_in("USD");
    CHECK(contents(file, options).books.size() == 1);
    options.partial = true;
    CHECK_THAT(contents(file, options).problems.at(0), Contains("destroyed"));
}

TEST_CASE("a count in Square's export does not take the old quantity", "[shop][catalog_file]") {
    const std::string file = "Token,Item Name,Current Quantity Pier,New Quantity Pier\nT1,Emma,3,20\n";
    CatalogFileOptions options;
    options.purpose = Purpose::count;
    CHECK(contents(file, options).books.at(0).stock == 20);
}

TEST_CASE("books without an id are numbered, also in rows with problems", "[shop][catalog_file]") {
    const Contents read =
        contents("id,title,topic,cost,stock\n,a,t,1,1\n10,b,t,1,1\n,,t,1,1\n,d,t,1,1\n", counting(5));
    std::vector<std::uint64_t> ids;
    for (const Book& book : read.books)
        ids.push_back(number(book.id));
    CHECK(ids == std::vector<std::uint64_t>{5, 10, 12});
    CHECK(contents("title,topic,cost,stock\na,t,100,1\n", counting()).books.at(0).id == ItemId{1});
    CHECK_THAT(contents(header + std::to_string(item_number_max) + ",a,t,1,1\n,b,t,1,1\n", counting())
                   .problems.at(0),
               Contains("line 3: there is no id left"));
}

TEST_CASE("options map the columns of other programs' exports", "[shop][catalog_file]") {
    SECTION("Goodreads: neither price nor stock; reviews over several lines") {
        CatalogFileOptions options;
        options.columns = {{"id", "Book Id"}, {"topic", "Exclusive Shelf"}};
        options.defaults = {{"price", "9.90"}, {"stock", "1"}};
        const Contents read =
            contents("Book Id,Title,Author,ISBN13,My Rating,Exclusive Shelf,My Review\n"
                     "77,\"Sails, Ropes\",A. Sailor,\"=\"\"9780000000002\"\"\",0,to-read,\"Good.\n\nBuy "
                     "\"\"it\"\"\"\n",
                     options);
        CHECK(read.lines == Texts{R"(77,"Sails, Ropes",to-read,9.90,1,true,,978-0000000002,A. Sailor,,,,,)"});
        CHECK(read.ignored == std::vector<std::string>{"My Rating", "My Review"});
    }
    SECTION("LibraryThing: tabs, in UTF-16") {
        CatalogFileOptions options;
        options.columns = {{"id", "book id"}, {"topic", "Collections"}, {"stock", "Copies"}};
        options.defaults = {{"cost", "500"}};
        const std::u16string file =
            u"Book Id\tTitle\tPrimary Author\tCollections\tCopies\r\n8\tCaf\u00e9\tX\tYour library\t2\r\n";
        CHECK(contents("\xff\xfe" + utf16(file, false), options).lines ==
              Texts{"8,Caf\u00e9,Your library,5.00,2,true,,,X,,,,,"});
    }
    SECTION("Calibre: a JSON list with lists in it") {
        CatalogFileOptions options;
        options.columns = {{"topic", "publisher"}};
        options.defaults = {{"topic", "books"}, {"price", "5"}, {"stock", "3"}};
        const Contents read = contents("[\n  {\n    \"authors\": \"A\",\n    \"id\": 3,\n    \"tags\": [\n   "
                                       "   \"x\"\n    ],\n    \"title\": \"Sails\"\n  }\n]",
                                       options);
        CHECK(read.lines == Texts{"3,Sails,books,5.00,3,true,,,A,,,,,"});
        CHECK(read.ignored == std::vector<std::string>{"tags"});
    }
    SECTION("a till, whose Cost is what the shop paid") {
        CatalogFileOptions options;
        options.columns = {{"id", "SKU"},
                           {"title", "Name"},
                           {"topic", "Category"},
                           {"price", "Price [Shop]"},
                           {"stock", "In stock [Shop]"}};
        const Contents read = contents("Handle,SKU,Name,Category,Cost,Price [Shop],In stock [Shop]\n"
                                       "sails,10001,Sails,Sea,7.10,13.00,5\n",
                                       options);
        CHECK(read.books == std::vector<Book>{{ItemId{10001}, "Sails", "Sea", 1300, 5}});
    }
    SECTION("a missing column is reported") {
        CatalogFileOptions options;
        options.columns = {{"title", "Titel"}};
        CHECK_THROWS_WITH(contents(header, options),
                          Contains("no column is named Titel; it names 'id', 'title'"));
        options.columns = {{"name", "Titel"}};
        CHECK_THROWS_WITH(contents(header, options), Contains("'name' is no field of a book"));
    }
}

TEST_CASE("the columns are the fields that a client may set", "[shop][catalog_file]") {
    CHECK_THAT(allowed_columns(),
               Catch::StartsWith("id, title, topic, cost or price, ") && Contains(", and "));
    CHECK_THAT(allowed_columns(), Contains("stock") && !Contains("version"));

    const Contents read = contents("version,id,title,topic,cost,stock\n9,1,Sails,Sea,1300,5\n");
    CHECK(read.books == std::vector<Book>{{ItemId{1}, "Sails", "Sea", 1300, 5}});
    CHECK(read.ignored.empty());

    CatalogFileOptions options;
    options.defaults = {{"version", "9"}};
    CHECK_THROWS_WITH(contents("", options),
                      "'version' is no field of a book; allowed are " + allowed_columns());
}

TEST_CASE("a missing topic or price is asked for by its option", "[shop][catalog_file]") {
    const std::string file =
        GENERATE("Title,Shelf\nEmma,A\n"s, "title,topic,price\nEmma,,\n"s, R"({"title":"Emma"})"s);
    CHECK(error_of(file).missing == Texts{"topic", "price"});
    CHECK_THAT(error_of(file).what(), Contains(" --defaults=topic=books,price=9.90 "));
    CatalogFileOptions options;
    options.defaults = {{"topic", "novels"}};
    options.decimals = 0;
    CHECK(error_of(file, options).missing == Texts{"price"});
    CHECK_THAT(error_of(file, options).what(), Contains(" --defaults=topic=novels,price=990 "));
    options.defaults["price"] = "990";
    CHECK(contents(file, options).books == std::vector<Book>{{ItemId{}, "Emma", "novels", 990, 0}});
    options.defaults["price"] = "cheap";
    CHECK_THROWS_AS(contents(file, options), std::invalid_argument);
}

TEST_CASE("a patch has only the members that the row gives", "[shop][catalog_file]") {
    CatalogFileOptions options = counting(5);
    options.defaults = {{"topic", "books"}, {"price", "9.90"}};
    CatalogFile rows(bytes("id,title,price,stock\n,Emma,,3\n9,Kim,4.00,\n"), options);
    CHECK(rows.defaults().members == Texts{"topic", "cost"});
    CHECK(rows.defaults().values.cost == 990);
    const auto numbered = to_patch(rows.next().value()), given = to_patch(rows.next().value());
    CHECK(numbered.members == Texts{"new_id", "title", "stock"});
    CHECK(numbered.values == ImportedBook{{ItemId{}, "Emma", "", 0, 3}, ItemId{5}});
    CHECK(given.members == Texts{"id", "title", "cost"});
    CHECK(given.values == ImportedBook{{ItemId{9}, "Kim", "", 400, 0}});
}

TEST_CASE("a list of changes only needs to name its books", "[shop][catalog_file]") {
    CatalogFileOptions options;
    options.partial = true;
    const Contents read = contents("EAN;Menge\n9780141439587;3\n;4\n", options);
    CHECK(read.lines == Texts{",,,0.00,3,true,,978-0141439587,,,,,,"});
    CHECK(read.problems == Texts{"line 3: has no id, ISBN or title, so it names no book"});
    CHECK_THROWS_WITH(contents("price,stock\n1,1\n", options),
                      Contains("no column is named id, isbn or title"));
}

TEST_CASE("pages of the shop's list may follow each other", "[shop][catalog_file]") {
    const std::string page = R"({"books":[{"title":"Emma","topic":"t","cost":100}],"next":"a}\"]"})";
    const Contents read = contents(page + "\n" + page);
    CHECK(read.books.size() == 2);
    CHECK(read.problems.empty());
}

TEST_CASE("unreadable files are errors, empty files are not", "[shop][catalog_file]") {
    CHECK_THROWS_WITH(open_file(std::filesystem::temp_directory_path()), Contains("is a folder"));
    CHECK_THROWS_WITH(open_file("/nowhere/books.csv"), Contains("No such file"));
    CHECK_THROWS_WITH(CatalogFile(open_file("/proc/self/mem"), {}),
                      Contains("cannot be read: Input/output error"));

    std::size_t left = 2;
    std::string text = header;
    while (text.size() < 100'000)
        text += std::to_string(text.size()) + ",Sails,sea,1300,5\n";
    CatalogFile rows(
        [&, source = bytes(text)](char* buffer, std::size_t size) {
            if (left-- == 0) throw CatalogFileError("cannot be read: Input/output error");
            return source(buffer, size);
        },
        {});
    const auto read_all = [&] {
        while (rows.next())
            continue;
    };
    CHECK_THROWS_WITH(read_all(), Contains("Input/output error"));
}

} // namespace
} // namespace bookstore::shop::catalog_file_test
