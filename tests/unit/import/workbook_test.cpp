#include <zip.h>

#include <map>
#include <random>

#include <catch2/catch.hpp>

#include "reading.hpp"

namespace bookstore::shop::workbook_test {
namespace {

using Catch::Contains;
using Parts = std::map<std::string, std::string>;

std::string zipped(const Parts& parts) {
    zip_source_t* memory = zip_source_buffer_create(nullptr, 0, 0, nullptr);
    zip_t* archive = zip_open_from_source(memory, ZIP_TRUNCATE, nullptr);
    zip_source_keep(memory);
    for (const auto& [name, content] : parts) {
        const zip_int64_t index = zip_file_add(
            archive, name.c_str(), zip_source_buffer(archive, content.data(), content.size(), 0), 0);
        zip_set_file_compression(archive, static_cast<zip_uint64_t>(index), ZIP_CM_DEFLATE, 6);
    }
    REQUIRE(zip_close(archive) == 0);
    std::string file(4u << 20, '\0');
    zip_source_open(memory);
    file.resize(static_cast<std::size_t>(zip_source_read(memory, file.data(), file.size())));
    zip_source_close(memory);
    zip_source_free(memory);
    return file;
}

std::string text_cell(const std::string& text) {
    return "<c t='inlineStr'><is><t>" + text + "</t></is></c>";
}

/// A workbook with a sheet of remarks, a hidden one, and then `rows` below "Title, Price, ISBN, Published".
/// The styles 1 to 3 are a day, a month and an amount. The shared texts are "Emma" and `text`.
Parts workbook_parts(const std::string& rows, const std::string& text = "",
                     const std::string& properties = "") {
    const std::string names = "<row r='2'>" + text_cell("Title") + text_cell("Price") + text_cell("ISBN") +
                              text_cell("Published") + "</row>";
    const auto sheet = [](const std::string& data) {
        return "<worksheet><sheetData>" + data + "</sheetData></worksheet>";
    };
    return {
        {"xl/workbook.xml",
         "<workbook><workbookPr " + properties +
             "/><sheets><sheet name='Read me' r:id='a'/>"
             "<sheet name='Old' state='hidden' r:id='b'/><sheet name='Stock' r:id='c'/></sheets></workbook>"},
        {"xl/_rels/workbook.xml.rels",
         "<Relationships><Relationship Id='a' Type='x/worksheet' Target='1.xml'/><Relationship Id='b' "
         "Type='x/worksheet' Target='2.xml'/>"
         "<Relationship Id='c' Type='x/worksheet' Target='/xl/3.xml'/><Relationship Id='d' "
         "Type='x/sharedStrings' Target='texts.xml'/>"
         "<Relationship Id='e' Type='x/styles' Target='styles.xml'/></Relationships>"},
        {"xl/1.xml", sheet("<row>" + text_cell("Counted in May") + "</row>")},
        {"xl/2.xml", sheet(names)},
        {"xl/3.xml", sheet(names + rows)},
        {"xl/texts.xml", "<sst><si><r><t>Em</t></r><r><t>ma_x000D_</t></r><rPh><t>ema</t></rPh></si><si><t>" +
                             text + "</t></si></sst>"},
        {"xl/styles.xml",
         "<styleSheet><numFmts><numFmt numFmtId='164' formatCode='mmm\\ yyyy'/>"
         "<numFmt numFmtId='165' formatCode='[Red]0.00 \"dollars\"'/></numFmts><cellXfs><xf numFmtId='0'/>"
         "<xf numFmtId='14'/><xf numFmtId='164'/><xf numFmtId='165'/></cellXfs></styleSheet>"}};
}

/// Overwrites the unpacked size of a part in the zip directory, which is 22 bytes before its name there.
std::string declaring_size(std::string file, const std::string& part, std::uint32_t size) {
    for (std::size_t i = 0; i < 4; ++i)
        file[file.rfind(part) - 22 + i] = static_cast<char>(size >> (8 * i));
    return file;
}

constexpr const char* emma_row = "<row><c t='s'><v>0</v></c><c s='3'><v>12.989999999999998</v></c>"
                                 "<c><v>9.780141439587E12</v></c><c s='1'><v>37747</v></c></row>";

TEST_CASE("the first visible sheet with books is read, also from a pipe", "[import][xlsx]") {
    const std::string rows =
        std::string(emma_row) +
        "<row r='7'/><row r='8' hidden='1'><c r='A8'><v>1984</v></c><c r='B8'><f>2*4</f><v>8</v></c>"
        "<c r='D8' s='2'><v>37747</v></c><c r='F8' t='str'><v>a remark</v></c></row>";
    const Contents read = contents(zipped(workbook_parts(rows)), shop_in("USD"), 100);
    CHECK(read.problems.empty());
    CHECK(read.lines == Texts{",Emma,books,12.99,0,true,,978-0141439587,,,,'2003-05-06,,",
                              ",'1984,books,8.00,0,true,,,,,,'2003-05,,"});
    CHECK_THAT(read.notes, Contains("'Read me' has no books") && Contains("Line 8 ('1984'): a hidden row"));
    CHECK(contents(zipped(workbook_parts(emma_row, "", "date1904='1'")), shop_in("USD"))
              .books.at(0)
              .published == "2007-05-07");
}

TEST_CASE("sheets with the same columns are read, and other sheets of books are a question",
          "[import][xlsx]") {
    const auto read = [](const std::string& name, const std::string& column, const std::string& answer = "",
                         const std::string& second = "Kim") {
        Parts parts = workbook_parts("");
        const auto sheet = [](const std::string& names, const std::string& title, const std::string& copies) {
            return "<s><row>" + text_cell("Title") + text_cell(names) + "</row><row>" + text_cell(title) +
                   text_cell(copies) + "</row></s>";
        };
        parts["xl/1.xml"] = sheet("Qty", "Emma", "2");
        parts["xl/3.xml"] = sheet(column, second, "3");
        std::string& book = parts["xl/workbook.xml"];
        book.replace(book.find("Stock"), 5, name);
        CatalogFileOptions options;
        options.purpose = Purpose::delivery;
        if (!answer.empty()) options.rows["1001"] = answer;
        const Contents all = contents(zipped(parts), options);
        std::string text;
        for (const Book& one : all.books)
            text += one.title + std::to_string(one.stock) + " ";
        return text + (all.problems.empty() ? "" : all.problems.front().substr(0, 9));
    };
    CHECK(read("Box 2", "QTY") == "Emma2 Kim3 ");
    CHECK(read("Back orders", "Qty") == "Emma2 line 1002");
    CHECK(read("Invoice", "Qty", "", "EMMA") == "Emma2 line 1001");
    CHECK(read("Invoice", "Qty", "skip", "Emma") == "Emma2 ");
    CHECK(read("Order", "Qty") == "Emma2 line 1001");
    CHECK(read("Summary", "Qty") == "Emma2 line 1001");
    CHECK(read("Box 2", "Copies") == "Emma2 line 1001");
    CHECK(read("Box 2", "Copies", "take") == "Emma2 Kim3 ");
    CHECK(read("Box 2", "Copies", "skip") == "Emma2 ");
}

TEST_CASE("a sheet of books is found by its ISBNs", "[import][xlsx]") {
    Parts parts = workbook_parts("");
    parts["xl/3.xml"] = "<s><row>" + text_cell("Article") + text_cell("Qty") + "</row><row>" +
                        text_cell("9780141439587") + text_cell("3") + "</row></s>";
    CatalogFileOptions options;
    options.purpose = Purpose::delivery;
    CHECK(contents(zipped(parts), options).books.at(0).stock == 3);
}

TEST_CASE("cells that a spreadsheet has converted or not computed refuse their row", "[import][xlsx]") {
    const std::string price = "<c><v>5</v></c>";
    const auto [cells, problem] = GENERATE_COPY(table<std::string, const char*>(
        {{"<c s='1'><v>23337</v></c>" + price, "line 9: title is the date 1963-11-22"},
         {"<c t='e'><v>#N/A</v></c>" + price, "title is '#N/A', a formula without a result"},
         {text_cell("Kim") + "<c><f>B1</f></c>", "price is '=B1'"},
         {text_cell("Kim") + "<c><v>1.299</v></c>", "price '1.299'"},
         {text_cell("Kim") + price + "<c><v>9780140000000</v></c>", "destroyed"},
         {"<c r='XFD9'><v>1</v></c>", "more than 1024 columns"},
         {times(11, "<c t='s'><v>1</v></c>"), "longer than 1048576 bytes"}}));
    const std::string rows = std::string(emma_row) + "<row r='9'>" + cells + "</row>";
    const Contents read = contents(zipped(workbook_parts(rows, std::string(100'000, 'x'))), shop_in("USD"));
    CHECK(read.books.size() == 1);
    CHECK_THAT(read.problems.at(0), Contains(problem));
}

TEST_CASE("a workbook's Cost is not taken as cents unless it is named", "[import][xlsx]") {
    Parts parts = workbook_parts("<row>" + text_cell("Kim") + "<c><v>12</v></c></row>");
    std::string& sheet = parts["xl/3.xml"];
    sheet.replace(sheet.find("Price"), 5, "Cost");
    const std::string file = zipped(parts);
    CatalogFileOptions options = shop_in("USD");
    CHECK_THROWS_WITH(contents(file, options), Contains("'Cost'") && Contains("--columns=price=NAME"));
    CHECK(contents(file, shop_in("JPY", 0)).books.at(0).cost == 12);
    options.columns = {{"price", "Cost"}};
    CHECK(contents(file, options).books.at(0).cost == 1'200);
    options.columns = {{"cost", "Cost"}};
    CHECK(contents(file, options).books.at(0).cost == 12);
    options.columns.clear();
    options.purpose = Purpose::delivery; // it does not use the column
    options.defaults["stock"] = "1";
    CHECK(contents(file, options).books.size() == 1);
}

TEST_CASE("a price that is formatted in another currency is refused", "[import][xlsx]") {
    const auto [code, currency] = GENERATE(
        table<std::string, std::string>({{"[$\u00a3-809]#,##0.00", "GBP"},
                                         {"#,##0.00\\ \"\u20ac\";[Red]\\-#,##0.00\\ \"\u20ac\"", "EUR"},
                                         {"_-[$CHF]\\ * #,##0.00_-", "CHF"},
                                         {"\u00a30.00", "GBP"},
                                         {"[$$-409]0.00", "USD"},
                                         {"[$-407]0.00\\ _\u20ac", "USD"}}));
    Parts parts = workbook_parts(emma_row);
    std::string& styles = parts["xl/styles.xml"];
    const std::string amount = "[Red]0.00 \"dollars\"";
    styles.replace(styles.find(amount), amount.size(), code);
    CHECK(contents(zipped(parts), shop_in(currency)).books.at(0).cost == 1'299);
    if (currency != "USD")
        CHECK_THAT(contents(zipped(parts), shop_in("USD")).problems.at(0),
                   Contains("the shop's currency is USD"));
}

TEST_CASE("damaged workbooks and other archives are refused", "[import][xlsx]") {
    const std::string good = zipped(workbook_parts(emma_row));
    CHECK_THROWS_WITH(contents(good.substr(0, good.size() / 2)), Contains("damaged or incomplete"));
    CHECK_THROWS_WITH(contents(zipped({{"content.xml", "<a/>"}})), Contains("no xlsx workbook"));
    CHECK_THROWS_WITH(contents(zipped(workbook_parts("<row><c t='s'><v>2</v></c></row>"))),
                      Contains("missing text"));
    std::string changed = good;
    changed[changed.find("xl/3.xml") + 60] ^= 1;
    CHECK_THROWS_AS(contents(changed, shop_in("USD")), CatalogFileError);
}

TEST_CASE("workbooks beyond a limit are refused", "[import][xlsx]") {
    const std::string good = zipped(workbook_parts(emma_row));
    const auto expansion = Contains("more than 200 times its size");
    CHECK_THROWS_WITH(contents(declaring_size(good, "xl/3.xml", 1u << 30)), expansion);
    CHECK_THROWS_WITH(contents(declaring_size(good, "xl/texts.xml", 257u << 20)),
                      Contains("256 MiB of texts"));

    const std::string blanks = zipped(workbook_parts(std::string(24u << 20, ' ')));
    CHECK_THROWS_WITH(contents(declaring_size(blanks, "xl/3.xml", 100)), expansion || Contains("damaged"));
    const std::string repeated = times(40, "<row><c r='F1' t='s'><v>1</v></c></row>");
    CHECK_THROWS_WITH(contents(zipped(workbook_parts(repeated, std::string(1'000'000, 'x'))), shop_in("USD")),
                      expansion);

    Parts parts = workbook_parts(emma_row);
    parts["xl/workbook.xml"] = "<workbook>" + times(1'001, "<sheet name='a' r:id='a'/>") + "</workbook>";
    CHECK_THROWS_WITH(contents(zipped(parts)), Contains("more than 1000 sheets"));

    const auto endless = [](char* buffer, std::size_t size) {
        std::string_view("PK\x03\x04").copy(buffer, size);
        return size;
    };
    CHECK_THROWS_WITH(CatalogFile(endless, {}), Contains("more than 128 MiB"));
}

TEST_CASE("the empty rows of a workbook have a limit", "[import][xlsx][heavy]") {
    std::mt19937 random(GENERATE(1u)); // so that the workbook does not shrink beyond its other limit
    const auto [count, cells] = GENERATE(
        table<int, std::string>({{1'500'000, ""}, {30'000, times(10, "<c t='str'><f>A1</f><v></v></c>")}}));
    std::string rows = emma_row;
    for (int i = 0; i < count; ++i)
        rows +=
            "<row ht='" + std::to_string(random() % 100) + (cells.empty() ? "'/>" : "'>" + cells + "</row>");
    CHECK_THROWS_WITH(contents(zipped(workbook_parts(rows)), shop_in("USD")),
                      Contains("rows without a book"));
}

TEST_CASE("numbers are read as the sheet shows them", "[import][xlsx]") {
    const auto read = [](const std::string& code, const std::string& cells) {
        Parts parts = workbook_parts("<row>" + cells + "</row>");
        parts["xl/styles.xml"] =
            "<s><numFmts><numFmt numFmtId='170' formatCode='" + code +
            "'/></numFmts><cellStyleXfs><xf numFmtId='14'/></cellStyleXfs><cellXfs><xf/><xf "
            "numFmtId='170'/></cellXfs></s>";
        return contents(zipped(parts), shop_in("USD"));
    };
    const auto styled = [](const std::string& value) { return "<c s='1'><v>" + value + "</v></c>"; };
    for (const auto& [code, value, title] : {std::tuple{"h:mm", "0.131944444444", "3:10"},
                                             {"hh:mm\\ AM/PM", "0.75", "06:00 PM"},
                                             {"[h]:mm:ss", "1.5", "36:00:00"},
                                             {"0%", "0.07", "7%"},
                                             {"0000", "42", "0042"},
                                             {"0\\-00-0", "1234", "1-23-4"},
                                             {"#,##0", "20000", "20,000"},
                                             {"# ?/?", "8.5", "8 1/2"},
                                             {"\"No. \"0.0#", "2", "No. 2.0"},
                                             {"General", "1984", "1984"}})
        CHECK(read(code, styled(value) + text_cell("5")).books.at(0).title == title);
    for (const auto& [code, value, cost] : {std::tuple{"0.00", "9.996", 1'000},
                                            {"0.00", "1.0049999999999999", 101},
                                            {"0", "12.99", 1'299},
                                            {"0\",\"00", "1299", 1'299},
                                            {"#,##0\\.00", "999", 999},
                                            {"#\\,##0", "1299", 129'900}})
        CHECK(read(code, text_cell("Kim") + styled(value)).books.at(0).cost == cost);
    CHECK(read("0%", text_cell("Kim") + styled("0.4")).books.empty());
    CHECK(read("yyyy", text_cell("Kim") + text_cell("5") + "<c/>" + styled("37747")).books.at(0).published ==
          "2003");
}

TEST_CASE("a value that is struck out is not taken", "[import][xlsx]") {
    const std::string runs = "<r><rPr><strike/></rPr><t>1</t></r><r><t>8</t></r>";
    const std::string cells =
        GENERATE_COPY("<c s='1'><v>1984</v></c>" + text_cell("5"), text_cell("Kim") + "<c s='1'><v>5</v></c>",
                      text_cell("Kim") + "<c t='inlineStr'><is>" + runs + "</is></c>",
                      text_cell("Kim") + "<c t='s'><v>1</v></c>");
    Parts parts = workbook_parts("<row>" + cells + "</row><row><c t='s'><v>0</v></c><c><v>5</v></c></row>",
                                 "</t>" + runs + "<t>");
    parts["xl/styles.xml"] =
        "<s><fonts><font><strike val='0'/></font><font><strike/></font></fonts><cellXfs><xf/><xf "
        "fontId='1'/></cellXfs></s>";
    CatalogFileOptions options = shop_in("USD");
    options.purpose = GENERATE(Purpose::catalogue, Purpose::prices);
    const Contents read = contents(zipped(parts), options);
    CHECK(read.lines == Texts{",Emma,books,5.00,0,true,,,,,,,,"});
    CHECK_THAT(read.problems.at(0), Contains("line 3") && Contains("is struck out"));
}

TEST_CASE("a hidden column that is read gives a note", "[import][xlsx]") {
    Parts parts = workbook_parts(emma_row);
    std::string& sheet = parts["xl/3.xml"];
    sheet.insert(sheet.find("<sheetData>"), "<cols><col min='1' max='1'/><col min='2' max='2' "
                                            "hidden='1'/><col min='4' max='16384' hidden='true'/></cols>");
    CHECK_THAT(contents(zipped(parts), shop_in("USD")).notes,
               Contains("hidden column 'Price'") && Contains("hidden column 'Published'") &&
                   !Contains("'Title'") && !Contains("'ISBN'"));
}

TEST_CASE("a merged cell holds for its rows, but not its copies", "[import][xlsx]") {
    const std::string kim = "<row>" + text_cell("Kim") + "</row>";
    Parts parts = workbook_parts("<row>" + text_cell("Emma") + text_cell("5") + text_cell("2") + "</row>" +
                                 kim + kim + "<mergeCell ref='B3:B4'/><mergeCell ref='C3:C4'/>");
    std::string& sheet = parts["xl/3.xml"];
    sheet.replace(sheet.find("ISBN"), 4, "Qty");
    const Contents read = contents(zipped(parts), shop_in("USD"));
    CHECK(read.lines == Texts{",Emma,books,5.00,2,true,,,,,,,,", ",Kim,books,5.00,0,true,,,,,,,,"});
    CHECK(read.problems == Texts{"line 5: price is missing"});
    CHECK(error_of(zipped(workbook_parts(times(200'001, "<mergeCell ref='A3:A4'/>")))).code == "too-large");
}

TEST_CASE("a workbook may have backslashes in its paths, and as many formats as Excel allows",
          "[import][xlsx]") {
    Parts parts;
    for (const auto& [name, content] : workbook_parts(emma_row)) {
        std::string path = name;
        std::ranges::replace(path, '/', '\\');
        parts[path] = content;
    }
    std::string& styles = parts["xl\\styles.xml"];
    styles.insert(styles.find("</cellXfs>"), times(65'000, "<xf numFmtId='2'/>"));
    CHECK(contents(zipped(parts), shop_in("USD")).books.at(0).published == "2003-05-06");
    styles.insert(styles.find("</cellXfs>"), times(35'000, "<xf/>"));
    CHECK(error_of(zipped(parts)).code == "too-large");
}

TEST_CASE("the parts of a workbook may lie in any folder", "[import][xlsx]") {
    const std::string folder = GENERATE("", "book/", "a/b/");
    Parts parts{{"_rels/.rels", "<Relationships><Relationship Type='x/officeDocument' Target='/" + folder +
                                    "workbook.xml'/></Relationships>"}};
    for (const auto& [name, content] : workbook_parts(emma_row))
        parts[name == "xl/3.xml" ? name : folder + name.substr(3)] = content;
    CHECK(contents(zipped(parts), shop_in("USD")).books.at(0).title == "Emma");
}

TEST_CASE("a date in a column that a delivery does not need refuses no row", "[import][xlsx]") {
    const std::string date = "<c s='1'><v>37747</v></c>";
    Parts parts =
        workbook_parts("<row>" + date + "<c><v>3</v></c><c><v>9780141439587</v></c>" + date + "</row>");
    std::string& sheet = parts["xl/3.xml"];
    sheet.replace(sheet.find("Price"), 5, "Qty");
    sheet.replace(sheet.find("Published"), 9, GENERATE("Received", "RRP", "Author"));
    CatalogFileOptions options;
    options.purpose = Purpose::delivery;
    CHECK(contents(zipped(parts), options).lines == Texts{",,,0.00,3,true,,978-0141439587,,,,,,"});
    sheet.insert(sheet.find("</row>"), text_cell("Notes"));
    sheet.insert(sheet.rfind("</row>"), text_cell("Backordered"));
    CHECK(contents(zipped(parts), options).books.at(0).stock == 0);
}

} // namespace
} // namespace bookstore::shop::workbook_test
