#include <catch2/catch.hpp>

#include <bookstore/raft/replication/protocol.hpp>

#include "unit/roles/frontend/shop_fixture.hpp"

namespace book_change_test {

using namespace bookstore;
using namespace bookstore::roles;
using namespace bookstore::roles::frontend::test;

namespace {

using Answer = std::optional<base::result<std::string>>;

constexpr rpc::Method propose{catalog_group_methods +
                              static_cast<std::uint16_t>(replication::GroupMethod::propose)};
const http::Headers as_admin{{"Authorization", "Bearer admin"}, {"Content-Type", "application/json"}};
const std::string new_book = R"({"title":"Raft","topic":"ds","cost":300,"stock":2})";

/// A leader's answer to a command that was applied at version 21.
std::string applied(const shop::CatalogOutcome& outcome) {
    return replication::encode(replication::BatchResult{{shop::encode(outcome)}, 21, milliseconds(1)});
}

void leader_says(Shop& shop, Answer answer) {
    shop.transport.answerers[propose] = [answer](const SentCall&) { return answer; };
}

shop::CatalogCommand proposed(const Shop& shop) {
    const auto commands = replication::decode_commands(shop.transport.made(propose).back()->request).value();
    return shop::decode_catalog_command(commands.front()).value();
}

} // namespace

TEST_CASE("a change of stock and cost is proposed to the catalog's leader", "[frontend][admin]") {
    const auto shop = Shop::open();
    leader_says(*shop, applied(shop::Updated{{shop::ItemId{3}, "T", "gs", 250, 9, 42}}));
    const auto response = shop->send(Verb::patch, "/v1/books/3", R"({"delta":4,"cost":250})", as_admin);
    CHECK(response.status == 200);
    CHECK(response.body == R"({"id":3,"title":"T","topic":"gs","cost":250,"stock":9,"version":42})");
    CHECK(header_of(response, "ETag") == "\"42\"");
    CHECK(header_of(response, "Bookstore-Version") == "21");
    const auto update = std::get<shop::Update>(proposed(*shop));
    CHECK(update ==
          shop::Update{shop::ItemId{3}, 4, 250, {.author = update.terms.author, .day = update.terms.day}});
    CHECK(update.terms.author.at != base::WallTime{});
    CHECK(shop->transport.made(propose).back()->to == shop->at(Role::catalog, 0));
}

TEST_CASE("a new book's answer names its location", "[frontend][admin]") {
    const auto shop = Shop::open();
    leader_says(*shop, applied(shop::Updated{{shop::ItemId{8}, "Raft", "ds", 300, 2}}));
    const auto response = shop->send(Verb::post, "/v1/books", new_book, as_admin);
    CHECK(response.status == 201);
    CHECK(header_of(response, "Location") == "/v1/books/8");
    CHECK(response.body.find("\"id\":8") != std::string::npos);
    CHECK(std::get<shop::AddBook>(proposed(*shop)).book.title == "Raft");
}

TEST_CASE("the shop's refusals of a change", "[frontend][admin]") {
    const auto shop = Shop::open();
    const auto patch = [&] {
        return shop->send(Verb::patch, "/v1/books/3", R"({"delta":-9})", as_admin).status;
    };
    SECTION("stock would fall below zero") {
        leader_says(*shop, applied(shop::UpdateRefused{{shop::ItemId{3}, "T", "gs", 250, 2}}));
        CHECK(patch() == 409);
    }
    SECTION("unknown item") {
        leader_says(*shop, applied(shop::UnknownItem{shop::ItemId{3}}));
        CHECK(patch() == 404);
    }
    SECTION("not open yet") {
        leader_says(*shop, applied(shop::NotReady{}));
        CHECK(patch() == 503);
    }
    SECTION("the book has changed since") {
        leader_says(*shop, applied(shop::ConditionFailed{43}));
        CHECK(patch() == 412);
    }
    SECTION("the key was used for something else") {
        leader_says(*shop, applied(shop::KeyReused{}));
        CHECK(patch() == 422);
    }
    SECTION("too many keys are remembered") {
        leader_says(*shop, applied(shop::MemoryFull{}));
        CHECK(patch() == 503);
    }
    SECTION("an outcome that is none") {
        leader_says(*shop, applied(shop::Done{}));
        CHECK(patch() == 500);
        leader_says(*shop, "?");
        CHECK(patch() == 500);
    }
    SECTION("the id is taken") {
        leader_says(*shop, applied(shop::IdTaken{}));
        CHECK(shop->send(Verb::post, "/v1/books", new_book, as_admin).status == 409);
    }
}

TEST_CASE("a change whose outcome is unknown is not sent again", "[frontend][admin]") {
    const auto shop = Shop::open();
    leader_says(*shop, Answer(Errc::connection_lost));
    const auto response = shop->send(Verb::patch, "/v1/books/3", R"({"delta":4})", as_admin);
    CHECK(response.status == 503);
    CHECK(header_of(response, "Retry-After") == "1");
    CHECK(shop->transport.made(propose).size() == 1);
}

TEST_CASE("a change that was refused goes on to the leader", "[frontend][admin]") {
    const auto shop = Shop::open();
    shop->transport.answerers[propose] = [&](const SentCall& call) -> Answer {
        if (call.to != shop->at(Role::catalog, 2)) return Errc::not_leader;
        return applied(shop::Updated{{shop::ItemId{3}, "T", "gs", 250, 9}});
    };
    CHECK(shop->send(Verb::patch, "/v1/books/3", R"({"delta":4})", as_admin).status == 200);
    CHECK(shop->transport.made(propose).size() == 3);
}

TEST_CASE("changes need an administrator's credential and valid JSON", "[frontend][admin]") {
    const auto shop = Shop::open();
    CHECK(shop->send(Verb::patch, "/v1/books/3", R"({"delta":4})").status == 401);
    CHECK(shop->send(Verb::post, "/v1/books", new_book, {{"Authorization", "Bearer guess"}}).status == 403);
    CHECK(shop->send(Verb::patch, "/v1/books/x", R"({"delta":4})", as_admin).status == 400);
    for (const std::string body :
         {"", "{}", "[]", R"({"delta":"4"})", R"({"cost":-1})", R"({"delta":1,"order":0})"}) {
        INFO(body);
        CHECK(shop->send(Verb::patch, "/v1/books/3", body, as_admin).status == 400);
    }
    for (const std::string body : {"", "{}", R"({"title":"","topic":"ds","cost":1,"stock":1})",
                                   R"({"title":"T","topic":"ds","cost":-1,"stock":1})"}) {
        INFO(body);
        CHECK(shop->send(Verb::post, "/v1/books", body, as_admin).status == 400);
    }
    const http::Headers as_form{{"Authorization", "Bearer admin"}, {"Content-Type", "text/plain"}};
    CHECK(shop->send(Verb::post, "/v1/books", new_book, as_form).status == 415);
    CHECK(shop->send(Verb::patch, "/v1/books/3", R"({"delta":4})", as_form).status == 415);
    CHECK(shop->transport.made(propose).empty());
}

TEST_CASE("a change with a key is repeated until its outcome is known", "[frontend][admin]") {
    const auto shop = Shop::open();
    bool lost = true;
    shop->transport.answerers[propose] = [&](const SentCall&) -> Answer {
        if (std::exchange(lost, false)) return Errc::connection_lost;
        return applied(shop::Updated{{shop::ItemId{8}, "Raft", "ds", 300, 2, 42}});
    };
    auto headers = as_admin;
    headers.emplace_back("Idempotency-Key", "new-17");
    const auto response = shop->send(Verb::post, "/v1/books", new_book, headers);
    CHECK(response.status == 201);
    CHECK(shop->transport.made(propose).size() == 2);
    CHECK(std::get<shop::AddBook>(proposed(*shop)).terms.key == "new-17");

    headers.back().second = "two words";
    CHECK(shop->send(Verb::post, "/v1/books", new_book, headers).status == 400);
    CHECK(shop->transport.made(propose).size() == 2);
}

TEST_CASE("If-Match names the versions that a change may be made to", "[frontend][admin]") {
    const auto shop = Shop::open();
    leader_says(*shop, applied(shop::Updated{{shop::ItemId{3}, "T", "gs", 250, 9, 42}}));
    const auto patch = [&](const std::string& condition) {
        auto headers = as_admin;
        headers.emplace_back("If-Match", condition);
        return shop->send(Verb::patch, "/v1/books/3", R"({"delta":4})", headers).status;
    };
    const auto expected = [&] { return std::get<shop::Update>(proposed(*shop)).terms.expected; };
    using Versions = std::vector<std::uint64_t>;
    CHECK(patch("\"41\"") == 200);
    CHECK(expected() == Versions{41});
    CHECK(patch(R"("41" , "42","a, comma",)") == 200);
    CHECK(expected() == Versions{41, 42});
    CHECK(patch("W/\"41\"") == 200); // weak tags never match
    CHECK(expected() == Versions{});
    CHECK(patch("*") == 200);
    CHECK_FALSE(expected());

    const auto proposals = shop->transport.made(propose).size();
    for (const std::string wrong : {"41", "\"41", "\"41\"\"42\"", "", "w/\"41\""}) {
        INFO(wrong);
        CHECK(patch(wrong) == 400);
    }
    auto headers = as_admin;
    headers.emplace_back("If-Match", "\"41\"");
    CHECK(shop->send(Verb::post, "/v1/books", new_book, headers).status == 412);
    CHECK(shop->transport.made(propose).size() == proposals);
}

} // namespace book_change_test
