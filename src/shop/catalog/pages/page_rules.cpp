// The decisions about the owner's pages, and the changes that their entries make.

#include <set>

#include "shop/catalog/catalog.hpp"

namespace bookstore::shop {
namespace {

std::vector<std::string> owner_page_names(const Catalog& catalog) {
    std::vector<std::string> names;
    std::ranges::transform(owner_pages(catalog), std::back_inserter(names), &OwnerPage::name);
    return names;
}

/// Keeps the pages as the confirmed entries have left them, and all later rows: a recovery may take waiting
/// entries back.
void drop_replaced_pages(Catalog& catalog) {
    auto confirmed =
        catalog.pages.rows_before(EntryNumber{number(catalog.shop.confirmed) + 1}) | std::views::reverse;
    if (confirmed.empty()) return;
    const Versioned<PageEntry>& last = confirmed.front();
    std::set<std::string> wanted(last.value.names.begin(), last.value.names.end());
    std::vector<EntryNumber> replaced;
    for (const Versioned<PageEntry>& row : confirmed)
        if (wanted.erase(row.value.name) == 0 && row.entry != last.entry) replaced.push_back(row.entry);
    for (const EntryNumber entry : replaced)
        catalog.pages.erase(entry);
}

} // namespace

bool is_page_name(std::string_view name) {
    return !name.empty() && name.size() <= OwnerPage::name_bytes_max &&
           name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == std::string_view::npos;
}

const OwnerPage* find_owner_page(const Catalog& catalog, std::string_view name) {
    if (catalog.pages.empty() || std::ranges::count(catalog.pages.back().value.names, name) == 0)
        return nullptr;
    for (const Versioned<PageEntry>& row : catalog.pages.rows() | std::views::reverse)
        if (row.value.name == name) return &row.value;
    return nullptr; // a takeover has ended among the entries of restate_pages()
}

std::vector<const OwnerPage*> owner_pages(const Catalog& catalog) {
    std::vector<const OwnerPage*> pages;
    if (catalog.pages.empty()) return pages;
    for (const std::string& name : catalog.pages.back().value.names)
        if (const OwnerPage* page = find_owner_page(catalog, name)) pages.push_back(page);
    return pages;
}

CatalogOutcome change(Catalog& catalog, const ChangePage& command, Entry entry) {
    if (!catalog.shop.journal) return NotReady{};
    const OwnerPage* old = find_owner_page(catalog, command.name);
    OwnerPage page{command.name, command.title, command.markdown,
                   old == nullptr ? EntryNumber{} : old->version};
    if (command.removes) {
        if (old == nullptr) return PageRefused{};
        page.title = old->title;
    }
    if (!is_page_name(page.name) || record::check(page)) return InvalidCommand{};
    if (const auto& expected = command.terms.expected;
        expected && std::ranges::count(*expected, number(page.version)) == 0)
        return ConditionFailed{number(page.version)};

    std::vector<std::string> names = owner_page_names(catalog);
    if (command.removes) {
        std::erase(names, page.name);
    } else if (old == nullptr) {
        if (names.size() >= OwnerPage::count_max) return PageRefused{true};
        names.insert(std::ranges::lower_bound(names, page.name), page.name);
    } else if (page == *old) {
        return PageChanged{page.version};
    }
    entry.type = command.removes ? entry_type::page_removed : entry_type::page_changed;
    page.version = entry.number = EntryNumber{number(catalog.journal.head().number) + 1};
    entry.page = PageEntry{std::move(page), std::move(names)};
    publish(catalog, entry);
    return outcome_of_settings(entry);
}

void enact_page(Catalog& catalog, EntryNumber entry, const PageEntry& page) {
    drop_replaced_pages(catalog);
    catalog.pages.put({entry, page});
}

void restate_pages(Catalog& catalog, base::WallTime at) {
    const std::vector<std::string> names = owner_page_names(catalog);
    const auto append = [&](std::string_view type, const OwnerPage& page) {
        Entry entry;
        entry.at = at;
        entry.type = type;
        entry.page = PageEntry{page, names};
        catalog.journal.append(entry);
    };
    for (const OwnerPage* page : owner_pages(catalog))
        append(entry_type::page_changed, *page);
    if (names.empty() && !catalog.pages.empty()) append(entry_type::page_removed, catalog.pages.back().value);
}

Refusal PageRefused::refusal() const {
    if (!full) return {404, "unknown-page", "The shop has no page with this name."};
    return {409, "too-many-pages",
            "The shop has " + std::to_string(OwnerPage::count_max) +
                " pages, which is the limit. Remove one first."};
}

} // namespace bookstore::shop
