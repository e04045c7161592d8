#include "shop/files/cards/card_file.hpp"

#include <catch2/catch.hpp>

#include "reading.hpp"

namespace bookstore::shop::card_file_test {

using Catch::Contains;
using Names = std::map<std::string, std::string>;

/// "CODE=CENTS" or "LINE:REASON" for each row, or the error. The shop has euros.
std::string cards(const std::string& file, const Names& columns = {}) {
    CatalogFileOptions options = shop_in("EUR");
    options.columns = columns;
    options.today = "2027-03-10";
    std::string text;
    try {
        for (const CardRow& row : read_card_file(bytes(file), options).rows)
            (text += text.empty() ? "" : " ") +=
                row.left_out.empty() ? row.code + "=" + std::to_string(row.balance)
                                     : std::to_string(row.line) + ":" + std::string(row.left_out);
    } catch (const CatalogFileError& e) {
        text = e.what();
        CHECK_THAT(text, !Contains("CARD"));
    }
    return text;
}

TEST_CASE("a card gets its balance, however the file is written", "[import][gift cards]") {
    const std::string file = GENERATE(
        "Code,Amount,Balance\nCARD01,50.00,12.35\n", "code,amount\nCARD01,12.35\n",
        "Gift cards of the shop\n\nCode, Current balance\nCARD01, €12.35\n",
        "Id,Code,Last Characters,Initial Balance,Current Balance,Enabled?,Expired?,Disabled at,Currency\n"
        "7,CARD01,rd01,50.00,12.35,true,false,,EUR\n",
        "GAN\tBalance\tState\r\nCARD01\t12.3500\tACTIVE\r\n",
        "\xef\xbb\xbfGutschein-Nr.;Wert;Restguthaben (€);Gültig bis\nCARD01;50,00;12,35 €;31.12.29\n",
        "N° de carte;Montant initial;Solde en EUR;Statut\nCARD01;50;12,35;Activée\n",
        "Card #,Balance,Balance date,Last used\n=\"CARD01\",12.350000000000001,2026-01-02,2026-01-02\n",
        R"({"gift_cards": [{"code": "CARD01", "initial_value": 50, "balance": 12.35, "disabled_at": null}]})");
    CAPTURE(file);
    CHECK(cards(file) == "CARD01=1235");
}

TEST_CASE("a doubtful balance is a question, which the names of the columns answer", "[import][gift cards]") {
    const std::string names =
        GENERATE("Initial balance,Note", "Face value,Amount", "Balance,Remaining", "Amount,Noch da",
                 "Amount,Redeemed amount", "Balance last year,Note", "Punkte,Note");
    CAPTURE(names);
    const std::string file = "Code," + names + "\nCARD01,50.00,12.35\n";
    CHECK_THAT(cards(file), Contains("balance=NAME"));
    CHECK(cards(file, {{"balance", names.substr(0, names.find(','))}}) == "CARD01=5000");
}

TEST_CASE("other names of columns are given as options", "[import][gift cards]") {
    const std::string file = "Token,Punkte,State\nCARD01,5,CA\n";
    CHECK_THAT(cards(file), Contains("'Token', 'Punkte'"));
    CHECK_THAT(cards(file, {{"code", "token"}, {"balance", "Punkte"}}), Contains("--columns=status="));
    CHECK(cards(file, {{"code", "token"}, {"balance", "Punkte"}, {"status", ""}}) == "CARD01=500");
    CHECK_THAT(cards("code,balance\nCARD01,5\n", {{"status", "Lage"}}),
               Contains("no column is named 'Lage'"));
    CHECK_THROWS_AS(cards(file, {{"title", "Token"}}), std::invalid_argument);
}

TEST_CASE("cards that no longer pay, and sums, are left out", "[import][gift cards]") {
    const auto [name, good, bad, reason] = GENERATE(table<std::string, std::string, std::string, std::string>(
        {{"Status", "enabled", "Disabled", "disabled"},
         {"State", "ACTIVE", "NOT_ACTIVE", "disabled"},
         {"Enabled?", "TRUE", "FALSE", "disabled"},
         {"Disabled at", "", "2026-01-02 10:00:00 +0100", "disabled"},
         {"Bemerkung", "Stammkundin", "gesperrt", "disabled"},
         {"Expired?", "no", "yes", "expired"},
         {"Expires on", "2027-03-10", "2027-03-09T23:00:00Z", "expired"},
         {"Expiry", "never", "1/2/26 0:00", "expired"},
         {"Eingelöst", "nein", "ja", "spent"},
         {"Currency", "eur", "USD", "currency"}}));
    CAPTURE(name);
    CHECK(cards("Code,Balance," + name + "\nCARD01,15.00," + good + "\nCARD02,20.00," + bad +
                "\nGrand total,35.00\n") == "CARD01=1500 3:" + reason + " 4:sum");
    CHECK(cards("code,balance\nCARD01,1\nCARD02,2\nAs of 2026-12-31,3\n") == "CARD01=100 CARD02=200 4:sum");
    CHECK(cards("code,balance\nCARD01,$25.00\n") == "2:currency");
    CHECK(cards("code,balance (GBP)\nCARD01,25.00\n") == "2:currency");
    CHECK(cards("code,balance\nCARD01,1\ncode,balance\nCARD02,2\nAlle Karten,3\nPage 1 of 1\n") ==
          "CARD01=100 CARD02=200 5:sum 6:text");
}

TEST_CASE("a wrong row stops the reading, and no message shows a code", "[import][gift cards]") {
    const auto [file, problem] = GENERATE(table<std::string, std::string>(
        {{"code,balance\n•••• •••• 1234,5\n", "masked"},
         {"code,balance\nXXXX-XXXX-AB34,5\n", "masked"},
         {"code,balance\nending in 1234,5\n", "masked"},
         {"code,balance\n1.2E+15,5\n", "spreadsheet"},
         {"code,balance\n7783320012345670,5\n7783320012345680,5\n7783320012345690,5\n", "rounded"},
         {"Last Characters,Current Balance\nab12,5\n", "whole codes"},
         {"code,balance\nab12,5\n", "6 to 64"},
         {"code,balance\n,5\n", "line 2: the code is missing"},
         {"code,balance\nCARD01,\n", "line 2: the balance"},
         {"code,balance\nCARD01,-5.00\n", "the balance"},
         {"code;balance\nCARD01;1.250\n", "the balance"},
         {"code,balance\n5.00,CARD01\n", "the balance"},
         {"code,balance\nCARD01,12,35\n", "do not fit"},
         {"code,balance,note\nCARD01,12,35,\n", "do not fit"},
         {"code,balance\nCARD01,5\ncard-01,0\n", "line 2 has the same"},
         {"CARD01,5.00\nCARD02,5.00\n", "names the columns"},
         {"code,balance,name\nCARD01,5,M\xfcller\n", "--encoding"},
         {"code,balance,expires\nCARD01,5,02/04/2027\n", "ambiguous"},
         {"code,balance,status\nCARD01,5,CARD02\n", "unknown"},
         {"code,balance\nCARD01,5\nDisabled cards\nCARD02,5\n", "no longer pay"},
         {"All amounts in USD\ncode,balance\nCARD01,5\n", "another currency"},
         {"code,balance_cents\nCARD01,500\n", "--columns"},
         {R"([{"code": "CARD01", "balance": 500}])", "may be cents"}}));
    CAPTURE(file);
    CHECK_THAT(cards(file), Contains(problem));
}

TEST_CASE("a file's cards and its other rows are limited", "[import][gift cards][limits]") {
    std::string empty_cards = "code,balance\n", sums = empty_cards;
    for (int i = 0; i <= 100'000; ++i)
        empty_cards += "CARD0" + std::to_string(i) + ",0\n";
    CHECK_THAT(cards(empty_cards), Contains("line 100002: a shop has at most 100000 cards"));
    for (std::size_t i = 0; i < CardFile::other_rows_max; ++i)
        sums += "Total,0\n";
    CHECK_THAT(cards(sums), Contains("line 10001: a file has at most 10000 rows"));
}

} // namespace bookstore::shop::card_file_test
