#include "roles/frontend/journal_window.hpp"

#include <algorithm>

namespace bookstore::roles::frontend {

bool JournalWindow::append(const ShownEntry& entry) {
    if (entry.kept && *entry.kept != last()) return false;
    entries_.push_back(entry);
    bytes_ += entry.json.size();
    while (entries_.size() > entries_max || bytes_ > bytes_max) {
        after_ = entries_.front().number;
        bytes_ -= entries_.front().json.size();
        entries_.pop_front();
    }
    return true;
}

ReadJournalAnswer JournalWindow::read(const ReadJournal& wanted) const {
    ReadJournalAnswer answer;
    answer.next = answer.last = last();
    std::size_t bytes = 0;
    for (auto entry = std::ranges::upper_bound(entries_, wanted.after, {}, &ShownEntry::number);
         entry != entries_.end(); ++entry) {
        if (!wanted.selects(*entry)) continue;
        answer.entries.push_back(*entry);
        bytes += entry->json.size();
        if (answer.entries.size() < wanted.limit && bytes < shop::JournalPage::bytes_max) continue;
        answer.next = entry->number;
        break;
    }
    return answer;
}

} // namespace bookstore::roles::frontend
