// The rules about limits that turn customers away.
#include "findings/rules.hpp"

namespace bookstore::findings {

void check_limits(const Facts& facts, Check& check) {
    if (highest(facts, "bookstored_key_memory_ratio") > 0.8)
        check.findings.push_back(
            {"key-memory-low", Severity::warning, "shop",
             "the memory for idempotency keys is nearly full; when it is full, purchases get 503",
             "raise shop.remembered-mb, or lower shop.sale-retention-hours"});
    if (highest(facts, "bookstored_journal_backlog_ratio") > 0.5)
        check.findings.push_back({"journal-backlog", Severity::warning, "shop",
                                  "the order servers do not keep up with the catalog's journal; when its "
                                  "backlog is full, purchases get 503",
                                  "repair the order group"});
}

} // namespace bookstore::findings
