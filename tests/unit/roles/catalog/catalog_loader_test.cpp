#include "roles/catalog/catalog_loader.hpp"

#include <filesystem>
#include <fstream>
#include <string>

#include <unistd.h>

#include <catch2/catch.hpp>

#include <bookstore/shop/book.hpp>
#include <bookstore/shop/catalog_state.hpp>

namespace bookstore::roles::catalog::catalog_loader_test {
namespace {

class CatalogFile {
public:
    explicit CatalogFile(const std::string& content)
        : path_(std::filesystem::temp_directory_path() /
                ("catalog-file-test." + std::to_string(::getpid()))) {
        std::ofstream(path_, std::ios::binary) << content;
    }
    ~CatalogFile() { std::filesystem::remove(path_); }
    CatalogFile(const CatalogFile&) = delete;
    CatalogFile& operator=(const CatalogFile&) = delete;
    const std::filesystem::path& path() const { return path_; }

private:
    std::filesystem::path path_;
};

std::string book(const std::string& title, std::uint64_t id = 0) {
    return "{" + (id > 0 ? "\"id\": " + std::to_string(id) + ", " : std::string()) + "\"title\": \"" + title +
           "\", \"topic\": \"ds\", \"cost\": 100, \"stock\": 5}\n";
}

std::vector<std::uint64_t> ids_of(const shop::LoadCatalog& stock) {
    std::vector<std::uint64_t> ids;
    for (const shop::Book& book : stock.books)
        ids.push_back(shop::number(book.id));
    return ids;
}

void check_rejected(const std::string& content, const std::string& words) {
    const CatalogFile file(content);
    CHECK_THROWS_WITH(check_catalog_file(file.path(), "USD"), Catch::Contains(words));
}

TEST_CASE("without a file the shop opens with the default catalogue", "[roles][catalog_loader]") {
    CatalogLoader loader({}, "USD");
    const auto stock = loader.next();
    REQUIRE(stock);
    CHECK(stock->part == 0);
    CHECK(stock->last);
    CHECK(stock->books == shop::default_catalog());
    CHECK_FALSE(loader.next());
}

TEST_CASE("an ISBN has a limited number of variants in a catalogue file", "[roles][catalog_loader]") {
    std::string rows = "isbn,title,topic,price,variant\n";
    for (std::size_t i = 0; i <= shop::variants_max; ++i)
        rows += "9780141439587,Emma,t,1,copy " + std::to_string(i) + "\n";
    check_rejected(rows, "line 12: an earlier book has the ISBN");
}

TEST_CASE("a shop that starts empty opens without books, unless it has a file", "[roles][catalog_loader]") {
    const auto stock = CatalogLoader({}, "USD", true).next();
    REQUIRE(stock);
    CHECK(stock->last);
    CHECK(stock->books.empty());
    const CatalogFile file(book("a"));
    CHECK(CatalogLoader(file.path(), "USD", true).next().value().books.size() == 1);
}

TEST_CASE("a first catalogue with one edition twice is refused", "[roles][catalog_loader]") {
    check_rejected("title,topic,price,isbn,variant\nKim,a,1,0141183632,\nKim,a,1,0141183632,signed\n"
                   "Emma,a,1,9780141183633,\n",
                   "line 4");
}

TEST_CASE("a book without an id gets the one after the highest before it", "[roles][catalog_loader]") {
    const CatalogFile file(book("a") + "\n  \r\n" + book("b", 10) + book("c") + book("d", 3) + book("e"));
    CatalogLoader loader(file.path(), "USD");
    CHECK(ids_of(*loader.next()) == std::vector<std::uint64_t>{1, 10, 11, 3, 12});
}

TEST_CASE("a shop opens with a file that Excel has saved", "[roles][catalog_loader]") {
    const CatalogFile file("\xef\xbb\xbfID;TITLE;TOPIC;PRICE;STOCK\r\n7;Knots ;sea;9,00;2\r\n");
    CatalogLoader loader(file.path(), "USD");
    CHECK(loader.next()->books == std::vector<shop::Book>{{shop::ItemId{7}, "Knots", "sea", 900, 2}});
}

TEST_CASE("the last line need not end", "[roles][catalog_loader]") {
    const CatalogFile file(book("a") + R"({"title": "b", "topic": "t", "cost": 0, "stock": 0})");
    CatalogLoader loader(file.path(), "USD");
    CHECK(ids_of(*loader.next()) == std::vector<std::uint64_t>{1, 2});
}

TEST_CASE("a large catalogue comes in parts that fit a command and open the shop",
          "[roles][catalog_loader]") {
    std::string content;
    for (int i = 0; i < 5'000; ++i)
        content += book("A title of a usual length, number " + std::to_string(i));
    const CatalogFile file(content);
    CatalogLoader loader(file.path(), "USD");
    shop::CatalogState state;
    std::uint64_t count = 0;
    for (auto stock = loader.next(); stock; stock = loader.next()) {
        CHECK(stock->part == count++);
        CHECK_FALSE(state.open());
        const std::string command = encode(shop::CatalogCommand{std::move(*stock)});
        CHECK(command.size() <= 256u << 10);
        state.apply(command);
    }
    CHECK(count > 1);
    CHECK(state.open());
    CHECK(state.size() == 5'000);
}

TEST_CASE("errors in a catalogue file name the line", "[roles][catalog_loader]") {
    check_rejected(book("a") + "\n" + "{\"title\": 1}\n",
                   ": line 3: topic must not be blank; `bookstorectl import");
    check_rejected(book("a") + "no JSON\n", ": line 2: is not JSON");
    check_rejected("Title,Category,Cost\na,t,12\n", "Name it Price if it is the first");
    check_rejected(book("a", 2) + book("b", 1) + book("c", 2), ": line 3: the id 2 was used before");
    check_rejected(book("a", 9'223'372'036'854'775'807u) + book("b"), ": line 2: there is no id left");
    // It would have other ids than its columns say.
    check_rejected("item,title,topic,cost,stock\n7,a,t,100,1\n",
                   "there is a column 'item'; allowed are id, title");
    check_rejected("", "there is no book in it");
    check_rejected("\n\n", "there is no book in it");
}

TEST_CASE("a catalogue file that cannot be read is named", "[roles][catalog_loader]") {
    CHECK_THROWS_WITH(check_catalog_file("/nowhere/books.jsonl", "USD"),
                      Catch::Contains("/nowhere/books.jsonl"));
    CHECK_THROWS_WITH(check_catalog_file(std::filesystem::temp_directory_path(), "USD"),
                      Catch::Contains("is a folder"));
    CHECK_THROWS_WITH(check_catalog_file("/dev/null", "USD"), Catch::Contains("is no regular file"));
}

TEST_CASE("prices of the first catalogue have the decimals of the shop's currency") {
    const CatalogFile file("title,topic,price,stock\nKnots,sea,1500,2\n");
    const auto [currency, cost] =
        GENERATE(std::pair("JPY", 1'500), std::pair("USD", 150'000), std::pair("KWD", 1'500'000));
    CHECK(CatalogLoader(file.path(), currency).next().value().books.at(0).cost == cost);
}

} // namespace
} // namespace bookstore::roles::catalog::catalog_loader_test
