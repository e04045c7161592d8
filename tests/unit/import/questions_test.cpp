// Free text and unknown columns never decide a number: they are shown, or they are a question.
#include <random>

#include <catch2/catch.hpp>

#include "reading.hpp"

namespace bookstore::shop::questions_test {
namespace {

using enum Purpose;
using Pairs = std::map<std::string, std::string>;

/// # and @ become two ISBNs.
CatalogFile opened(Purpose purpose, std::string_view file, Pairs rows = {}, Pairs columns = {}) {
    CatalogFileOptions options = shop_in("EUR");
    options.purpose = purpose;
    options.merges_repeats = true;
    options.today = "2030-06-05";
    options.updates = {"price", "stock"};
    options.rows = std::move(rows);
    options.columns = std::move(columns);
    std::string text;
    for (const char c : file)
        text += c == '#' ? "9780141439587" : c == '@' ? "9780141439518" : std::string(1, c);
    return {bytes(text), options};
}

/// Each row's number, "?" for a question or a problem, and "-" if it is left out. Or the code of the file's
/// error.
std::string numbers(Purpose purpose, std::string_view file, Pairs rows = {}, Pairs columns = {}) {
    std::string all;
    try {
        CatalogFile read = opened(purpose, file, std::move(rows), std::move(columns));
        while (const auto row = read.next()) {
            const bool is_open = !row->problems.empty() || (purpose == prices && row->keeps_cost);
            all += all.empty() ? "" : " ";
            all += row->left_out ? "-"
                   : is_open     ? "?"
                                 : std::to_string(purpose == prices ? row->book.cost : row->book.stock);
        }
    } catch (const CatalogFileError& error) {
        return error.code;
    }
    return all;
}

CatalogFile finished(Purpose purpose, std::string_view file) {
    CatalogFile read = opened(purpose, file);
    while (read.next()) {
    }
    return read;
}

TEST_CASE("neither of two prices for one book is taken", "[import]") {
    const std::string file = "ISBN,Price\n#,9.00\n@,7.00\n#,9.50";
    CHECK(numbers(prices, file) == "? 700 ?");
    CHECK(numbers(prices, file, {{"2", "skip"}}) == "- 700 950");
    CHECK(numbers(prices, file, {{"4", "skip"}}) == "900 700 -");
    CHECK(numbers(prices, "id,Price\n1,9.00\n1,9.50") == "? ?");
    CHECK(numbers(prices, "ISBN,Price\n#,9.00\n#,9.00") == "900 ?");
}

TEST_CASE("files that leave nothing open need no answer", "[import]") {
    const auto [purpose, file, expected] = GENERATE(table<Purpose, const char*, const char*>(
        {{delivery, "Line,ISBN,Binding,Qty,RRP,Discount,VAT,Notes\n1,#,PB,2,9,35,7,\n2,@,HB,3,9,40,7,",
          "2 3"},
         {delivery, "ISBN,Qty,Status\n#,2,Shipped\n@,3,Cancelled", "2 0"},
         {delivery, "ISBN,Qty,Received\n#,2,\n@,3,", "2 3"},
         {delivery, "EAN;Geliefert;Menge\n#;;2\n@;;3", "ambiguous-columns"},
         {delivery, "ISBN,Qty,Supplied,Backorder\n#,2,-,0\n@,3,-,0", "ambiguous-columns"},
         {delivery, "ISBN,Qty,Shipped\n#,2,20261203", "2"},
         {delivery, "ISBN,Qty,Delivered\n#,2,46359", "2"},
         {delivery, "EAN;Menge;Geliefert\n#;2;261203", "2"},
         {delivery, "ISBN,Title,Qty\n#,Emma,2\nReport any damage within 7 days,,", "2"},
         {delivery, "ISBN,Title,Qty\n#,Emma,2\nThank you,,", "2"},
         {delivery, "EAN;Menge\n#;2\nSeite 1 von 1", "2"},
         {count, "ISBN,Stock,Counted\n#,5,4\n@,5,", "4 -"},
         {count, "EAN;Bestand;Gezählt\n#;5;-\n@;5;0", "- 0"},
         {count, R"([{"id":1,"counted":4},{"id":2,"counted":null}])", "4 -"},
         {count, "ISBN,Stock,Stocktake\n#,5,5\n@,2,2.0", "5 2"},
         {prices, "ISBN,Price,Valid from\n#,11,01-Dec-24", "1100"},
         {prices, "ISBN,Price,Effective\n#,11,1-2-30", "1100"},
         {prices, "Valid from 1 March 2030\nISBN,Price\n#,11", "1100"},
         {prices, "ISBN,Old price,Price,New price,Pages\n#,10,11,,20", "1100"},
         {prices, "ISBN,Price,RRP\n#,,11", "1100"}}));
    INFO(file);
    CHECK(numbers(purpose, file) == expected);
}

TEST_CASE("a remark or a heading in a delivery is a question with three answers", "[import]") {
    const char* file = GENERATE(
        "ISBN,Qty,Notes\n#,2,\n\n@,3,Backorder filled", "ISBN,Qty,Notes\n#,2,\n\n@,3,On order for a class",
        "ISBN,Qty,Status\n#,2,\n\n@,3,Backorder", "ISBN,Qty,Notes\n#,2,\n\n@,3,Not sent",
        "EAN;Menge;Anmerkung\n#;2;\n\n@;3;kommt später",
        "ISBN,Qty,Delivery status\n#,2,Sent\n\n@,3,Next week", "ISBN,Qty,Extra\n#,2,\n\n@,3,Out of stock",
        "ISBN,Qty,Received\n#,2,yes\n\n@,3,", "ISBN,Qty,Status,Notes\n#,2,,\n\n@,3,Shipped,Backordered",
        "ISBN,Qty\n#,2\nBackorders now supplied:,\n@,3", "ISBN,Qty\n#,2\nComing next week\n@,3",
        "EAN;Menge\n#;2\nNachlieferung:;\n@;3",
        "[\n{\"id\":1,\"qty\":2},\n\n{\"id\":2,\"qty\":3,\"comment\":\"one torn\"}]");
    INFO(file);
    CHECK(numbers(delivery, file) == "2 ?");
    for (const char* line : {"4", "all"}) {
        CHECK(numbers(delivery, file, {{line, "take"}}) == "2 3");
        CHECK(numbers(delivery, file, {{line, "skip"}}) == "2 -");
    }
    CHECK(numbers(delivery, file, {{"4", "1"}, {"all", "skip"}}) == "2 1");
    const RowRemark remark = finished(delivery, file).remarks().back();
    CHECK((remark.line == 4 && remark.number == "3" && remark.outcome == "asked" && !remark.text.empty()));
}

TEST_CASE("text in other places is a question, too", "[import]") {
    const auto [purpose, file, asked, taken] = GENERATE(table<Purpose, const char*, const char*, const char*>(
        {{delivery, "id,Qty,Unit\n1,2,each\n2,3,box of 12\n3,1,each", "2 ? 1", "2 3 1"},
         {delivery, "id,Qty,Leaves\n1,2,\n2,3,2030-09-01", "2 ?", "2 3"},
         {delivery, "ISBN,Title,Qty\n#,Emma,2\n,comes later,", "2 ?", "2 -"},
         {delivery, "ISBN,Title,Qty\n#,Emma *,2\n* by post", "2 ?", "2 -"},
         {delivery, "Remittendenschein 12\nISBN;Menge\n#;2", "?", "2"},
         {count, "ISBN,Counted,Notes\n#,0,see the attic", "?", "0"},
         {count, "ISBN,Qty\n#,2\nSecond round\n#,3", "2 ?", "5"},
         {prices, "ISBN,Price\n#,11\nIn pounds", "1100 ?", "1100 -"}}));
    INFO(file);
    CHECK(numbers(purpose, file) == asked);
    CHECK(numbers(purpose, file, {{"all", "take"}}) == taken);
}

TEST_CASE("a choice between columns answers no remark", "[import]") {
    for (const char* name : {"Qty", "Packed"})
        CHECK(numbers(delivery, "id,Qty,Packed,Notes\n1,6,5,one torn", {}, {{"stock", name}}) == "?");
}

TEST_CASE("a damaged row is no footer", "[import]") {
    for (const std::string row : {"@;Jane Eyre;3", "\"Z 1,Jane Eyre,3\"", "@ is missing,,", "@,,"})
        CHECK(numbers(delivery, "ISBN,Title,Qty\n#,Emma,2\n" + row) == "2 ?");
}

TEST_CASE("an answer counts before rows add up", "[import]") {
    const char* file = "ISBN,Qty,Notes\n#,2,\n#,3,dusty\n#,4,";
    CHECK(numbers(delivery, file, {{"2", "skip"}, {"3", "1"}}) == "- 5");
    CHECK(numbers(delivery, file, {}, {{"stock", "Qty"}}) == "9");
    CHECK(numbers(delivery, file, {{"all", "ask"}}, {{"stock", "Qty"}}) == "6 ?");
    for (const Pairs& wrong :
         {Pairs{{"all", "1"}}, Pairs{{"2", "-1"}}, Pairs{{"02", "skip"}}, Pairs{{"2", ""}}})
        CHECK_THROWS_AS(opened(delivery, file, wrong), std::invalid_argument);
    CHECK_THROWS_AS(opened(prices, "id,price\n1,2", {{"2", "5"}}), std::invalid_argument);
}

TEST_CASE("the user names one of two columns that differ, however late", "[import]") {
    const auto [purpose, first, second] =
        GENERATE(table<Purpose, std::string, std::string>({{count, "Stock", "Stocktake"},
                                                           {count, "Bestand", "Aufnahme"},
                                                           {count, "Counted", "Recount"},
                                                           {delivery, "Qty", "Rcvd"},
                                                           {delivery, "Qty", "Shipped"},
                                                           {prices, "Price", "New Price"},
                                                           {prices, "RRP", "New RRP"},
                                                           {prices, "Preis", "ab Juli"}}));
    const std::string field = purpose == prices ? "price" : "stock", cents = purpose == prices ? "00" : "";
    std::string file = "id," + first + "," + second + "\n";
    for (int id = GENERATE(1, 40); id > 1; --id)
        file += std::to_string(id) + ",5,5\n";
    file += "1,5,6";
    INFO(file);
    CHECK(numbers(purpose, file) == "ambiguous-columns");
    CHECK(numbers(purpose, file, {}, {{field, first}}).ends_with("5" + cents));
    CHECK(numbers(purpose, file, {}, {{field, second}}).ends_with("6" + cents));
}

TEST_CASE("a column is empty only if all its rows are", "[import]") {
    CHECK(numbers(delivery, "id,Qty,Received\n" + times(40, "1,2,\n") + "2,3,3") == "ambiguous-columns");
    CHECK(numbers(delivery, R"([{"id":1,"qty":2,"received":null}])") == "no-number");
    CHECK(numbers(delivery, "ISBN,Ordered,Supplied\n#,2,") == "no-number");
    CHECK(numbers(count, "ISBN,Stock,Counted\n#,2,") == "no-number");
    CHECK(numbers(prices, "ISBN,Price\n#,") == "no-number");
}

TEST_CASE("a book that has a count but no recount is a question", "[import]") {
    const char* const file = "id,Count,Recount\n1,6,8\n2,5,\n3,,";
    CHECK(numbers(count, file, {}, {{"stock", "Recount"}}) == "8 ? -");
    CHECK(numbers(count, file, {{"3", "take"}}, {{"stock", "Recount"}}) == "8 5 -");
    CHECK(numbers(count, file, {}, {{"stock", "Count"}}) == "6 5 -");
}

TEST_CASE("a price that may not be today's selling price needs an answer", "[import]") {
    for (const char* file :
         {"ISBN,Price,Discount\n#,11,40%", "EAN;Preis;Rabatt\n#;11;35", "ISBN,Price,Line total\n#,11,22",
          "ISBN,Price,Valid from\n#,11,01-Dec-30", "Trade prices\nISBN,Price\n#,11",
          "All prices in GBP\nISBN,Price\n#,11", "ISBN,Price,Notes\n#,11,from July"}) {
        INFO(file);
        CHECK(numbers(prices, file) == "?");
        CHECK(numbers(prices, file, {{"all", "take"}}) == "1100");
    }
    for (const char* file : {"ISBN,RRP\n#,0.00", "EAN;Preis\n#;0,00 €", R"(
{"id":1,"cost":0})"}) {
        INFO(file);
        CHECK(numbers(prices, file, {{"all", "take"}}) == "?");
        CHECK(numbers(prices, file, {{"all", "skip"}}) == "-");
        CHECK(numbers(prices, file, {{"2", "take"}}) == "0");
    }
}

TEST_CASE("a catalogue offers the copies that are for sale", "[import]") {
    for (const std::string rows : {"1,A,Sold\nEmma,5,1,B,For sale", "1,A,Available\nEmma,5,1,B,Sold",
                                   "3,A,Reserved\nEmma,5,1,B,", "1,A,For sale"}) {
        const BookRow row = opened(catalogue, "Title,Price,Qty,Shelf,Status\nEmma,5," + rows).next().value();
        INFO(rows);
        CHECK((row.book.listed && row.book.stock == 1 && to_patch(row).has("listed")));
    }
}

TEST_CASE("a binding tells apart only books that would be one", "[import]") {
    const std::string name = GENERATE("Binding", "Einband", "Format");
    CatalogFile read = opened(catalogue, "Title,Price," + name + "\nEmma,5,Paper\nKim,5,Paper\nEmma,9,Cloth");
    for (const char* variant : {"Paper", "", "Cloth"})
        CHECK(read.next().value().book.variant == variant);
}

TEST_CASE("remarks beyond the limit are counted", "[import][limits]") {
    const CatalogFile read =
        finished(count, "id,Counted,Notes\n" + times(RowRemark::count_max + 2, "1,1,torn\n"));
    CHECK(finished(count, "id,Qty,Notes\n1,1," + times(300, "x")).remarks().at(0).text ==
          "Notes: " + times(200, "x") + "...");
    CHECK(read.remarks().size() == RowRemark::count_max);
    CHECK_THAT(read.notes().back(), Catch::Contains("and 1 more: further remarks"));
}

TEST_CASE("a remark or an unknown column gives the same numbers or a question", "[import]") {
    const auto [purpose, header, first, second] =
        GENERATE(table<Purpose, std::string, std::string, std::string>(
            {{delivery, "ISBN;Qty", "#;2", "@;3"},
             {delivery, "Title;Ordered;Supplied", "Emma;4;2", "Kim;3;0"},
             {count, "ISBN;Stock", "#;2", "@;0"},
             {count, "ISBN;Stock;Counted", "#;5;2", "@;5;3"},
             {prices, "ISBN;Price", "#;9.50", "@;12"},
             {catalogue, "Title;Price;Qty", "Emma;5;2", "Kim;5;3"}}));
    const Texts names{"Notes",     "Status",    "Comment",  "Bemerkung", "Answer",      "Extra",    "Check",
                      "New price", "Qty short", "Discount", "2031",      "Copies sold", "Backorder"},
        words{"Backorder", "cancelled", "not", "sent",          "out of stock", "to follow", "sold",
              "no",        "only",      "2",   "Nachlieferung", "Total",        "Qty"},
        endings{" filled", " now supplied:", " 1", "? maybe", " for Ann"},
        values{"", "0", "1", "7", "11.00", "20261203", "-2", "40%"};
    const unsigned seed = GENERATE(1u, 2u);
    std::mt19937 random(seed);
    const auto any = [&](const Texts& texts) { return texts.at(random() % texts.size()); };
    const auto remark = [&] { // its ending keeps it from being an exact status
        const std::string word = any(words);
        return word + any(endings);
    };
    const std::string good = numbers(purpose, header + "\n" + first + "\n" + second);
    REQUIRE(good.find_first_not_of("0123456789 ") == std::string::npos);
    int same = 0;
    for (int round = 0; round < 60; ++round) {
        Texts lines{header, first, second};
        for (auto columns = random() % 3; columns > 0; --columns) {
            const bool in_front = random() % 2 == 0;
            for (std::size_t i = 0; i < lines.size(); ++i) {
                const std::string cell = i == 0 ? any(names) : random() % 2 == 0 ? any(values) : remark();
                lines[i].insert(in_front ? 0 : lines[i].size(), in_front ? cell + ";" : ";" + cell);
            }
        }
        if (const auto place = random() % 8; place <= lines.size())
            lines.insert(lines.begin() + static_cast<int>(place), remark());
        std::string file;
        for (const std::string& line : lines)
            (file += line) += '\n';
        const std::string read = numbers(purpose, file);
        CAPTURE(seed, round, file, read);
        CHECK((read == good || read == "ambiguous-columns" || read.find('?') != std::string::npos));
        same += read == good ? 1 : 0;
    }
    CHECK(same > 5);
}

} // namespace
} // namespace bookstore::shop::questions_test
