#include "unit/findings/healthy.hpp"

namespace bookstore::findings::limits_test {
namespace {

using namespace healthy;
using healthy::findings, healthy::shop;

TEST_CASE("the memory for keys and the journal's backlog warn before they are full", "[findings]") {
    CHECK(codes(shop("bookstored_key_memory_ratio 0.8\nbookstored_journal_backlog_ratio 0.5\n")).empty());
    CHECK(codes(shop("bookstored_key_memory_ratio 0.9\n")) == Texts{"key-memory-low"});
    CHECK(codes(shop("bookstored_journal_backlog_ratio 0.6\n")) == Texts{"journal-backlog"});
}

} // namespace
} // namespace bookstore::findings::limits_test
