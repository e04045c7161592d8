/// \file
/// The patterns with which the other tests compare answers.
#include <catch2/catch.hpp>

#include "unit/api/samples.hpp"

namespace bookstore::api::client_test {

TEST_CASE("a pattern may leave out members, but no elements", "[api]") {
    const Json order = parse(R"({"order": 1, "lines": [{"item": 2, "cost": 3}]})");
    for (const char* right : {"{}", R"({"order": 1, "key": null})", R"({"lines": [{"cost": 3}]})"})
        CHECK(matches(order, parse(right)));
    for (const char* wrong :
         {"[]", R"({"order": 2})", R"({"order": "1"})", R"({"order": null})", R"({"key": {}})",
          R"({"lines": []})", R"({"lines": [{}, {}]})", R"({"lines": [{"cost": 4}]})"})
        CHECK_FALSE(matches(order, parse(wrong)));
}

} // namespace bookstore::api::client_test
