// The log of a following backup, and the page in one of its records: each is refused, or read completely.
#include <bookstore/bookstorectl/offline/backup_file.hpp>
#include <bookstore/bookstorectl/offline/following.hpp>

#include "fuzz/target.hpp"

void fuzz_one(std::string_view input) {
    using namespace bookstore;
    if (const auto page = replication::decode_log_page(input)) {
        const auto again = replication::decode_log_page(encode(*page));
        INVARIANT(again && again->commands == page->commands && again->to.matches(page->to));
    }
    static const offline::ScratchFolder folder;
    static storage::File file(folder.path() / "log", storage::File::Mode::create);
    file.write_at(0, input);
    file.resize(input.size());
    try {
        offline::CommandLogReader reader(file.path());
        while (reader.next()) {
        }
        INVARIANT(reader.end().bytes + reader.end().torn_bytes == input.size());
    } catch (const offline::DamagedLog&) {
        return;
    }
}
