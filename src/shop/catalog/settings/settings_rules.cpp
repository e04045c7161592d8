// The decisions about settings and staff, and the changes that their entries make.

#include "shop/catalog/catalog.hpp"

namespace bookstore::shop {
namespace {

/// Keeps the newest confirmed version and all later ones: a recovery may take waiting entries back.
template <typename T>
void put_version(record::Table<Versioned<T>>& table, const Versioned<T>& row, EntryNumber confirmed) {
    table.put(row);
    while (std::ranges::distance(table.rows_before(EntryNumber{number(confirmed) + 1}) |
                                 std::views::take(2)) == 2)
        table.erase(table.front().entry);
}

void add_staff_secret(std::vector<StaffSecret>& secrets, StaffSecret added, std::size_t count_max) {
    std::erase_if(secrets, [&](const StaffSecret& secret) { return secret.hash == added.hash; });
    if (secrets.size() >= count_max) secrets.erase(secrets.begin());
    secrets.push_back(std::move(added));
}

bool has_its_arguments(const ChangeStaff& command) {
    using enum ChangeStaff::Action;
    if (command.action == mail_link) return !command.code.empty();
    if (command.action != invite) return command.action != sign_in || !command.token.empty();
    return !command.name.empty() && !command.code.empty() &&
           std::ranges::count(staff_role::words, command.role, &Word::text) > 0;
}

/// The employee whom the command concerns, or the end. Adds one who is invited for the first time.
Staff::iterator employee_for(Staff& staff, const ChangeStaff& command, base::WallTime now) {
    using enum ChangeStaff::Action;
    if (command.action == mail_link) {
        const Employee* found = find_by_email(staff, command.email.value_or(""));
        return found == nullptr || !found->may_get_mail(now) ? staff.end()
                                                             : staff.begin() + (found - staff.data());
    }
    if (command.action == sign_in || command.action == sign_out) {
        const Employee* found = command.action == sign_in ? find_by_code(staff, command.code, now)
                                                          : find_by_token(staff, command.token);
        return found == nullptr ? staff.end() : staff.begin() + (found - staff.data());
    }
    const auto place = std::ranges::lower_bound(staff, command.name, {}, &Employee::name);
    if (place != staff.end() && place->name == command.name) return place;
    if (command.action != invite || staff.size() >= Employee::count_max) return staff.end();
    return staff.insert(place, {command.name, command.role});
}

// Sponsors from level 12 on. No person's name has a slash.
constexpr std::string_view no_sponsor = "/none", any_owner = "/any";

/// Any owner may have made what an earlier release has stored.
void mark_unknown_sponsors(Staff& staff) {
    for (Employee& one : staff) {
        if (!one.email.empty() && one.email_sponsor.empty()) one.email_sponsor = any_owner;
        for (auto* secrets : {&one.codes, &one.mailed, &one.tokens})
            for (StaffSecret& secret : *secrets)
                if (secret.sponsor.empty())
                    secret.sponsor = &secret == one.tokens.data() ? no_sponsor : any_owner;
    }
}

/// The owner who invites. Owners who invite themselves pass the sponsor of their device on.
std::optional<std::string> sponsor_of(const Staff& staff, const ChangeStaff& command) {
    const Employee* author = find_by_token(staff, command.device);
    if (author == nullptr) return std::nullopt;
    if (author->name != command.name) return author->name;
    return std::ranges::find(author->tokens, command.device, &StaffSecret::hash)->sponsor;
}

/// Ends the access that a former owner may have under other names. The device that sends the command stays,
/// or the shop might have no owner left.
void end_sponsorships(Staff& staff, const ChangeStaff& command, bool was_owner) {
    for (Employee& other : staff) {
        const auto ends = [&](const std::string& sponsor) {
            return sponsor == command.name ||
                   (sponsor == any_owner && was_owner && other.name != command.name);
        };
        for (auto* secrets : {&other.codes, &other.mailed, &other.tokens})
            std::erase_if(*secrets, [&](const StaffSecret& secret) {
                return ends(secret.sponsor) && secret.hash != command.device;
            });
        if (!ends(other.email_sponsor)) continue;
        other.email = other.email_sponsor = "";
        other.mailed.clear();
    }
}

/// A first device has no sponsor, so that people stay when the owner who has hired them leaves.
void exchange_code(Employee& employee, const ChangeStaff& command, base::WallTime now) {
    StaffSecret token{command.token, now};
    for (auto* codes : {&employee.codes, &employee.mailed})
        for (StaffSecret& code : *codes) {
            if (code.hash != command.code) continue;
            if (!employee.tokens.empty()) token.sponsor = code.sponsor;
            code.hash.clear();
        }
    std::erase_if(employee.codes, [](const StaffSecret& code) { return code.hash.empty(); });
    add_staff_secret(employee.tokens, std::move(token), Employee::tokens_max);
}

/// The version of the staff between suspend_staff() and resume_staff(). It outranks every real version.
constexpr EntryNumber suspended_staff{entry_number_max};

} // namespace

const Employee* find_by_token(const Staff& staff, std::string_view hash) {
    for (const Employee& employee : staff)
        if (std::ranges::count(employee.tokens, hash, &StaffSecret::hash) > 0) return &employee;
    return nullptr;
}

const Employee* find_by_code(const Staff& staff, std::string_view hash, base::WallTime now) {
    const auto works = [&](const StaffSecret& code) {
        return !hash.empty() && code.hash == hash && now < later_by(code.at, Employee::code_seconds);
    };
    for (const Employee& employee : staff)
        if (std::ranges::any_of(employee.codes, works) || std::ranges::any_of(employee.mailed, works))
            return &employee;
    return nullptr;
}

const Employee* find_by_email(const Staff& staff, std::string_view hash) {
    const auto found = std::ranges::find(staff, hash, &Employee::email);
    return hash.empty() || found == staff.end() ? nullptr : &*found;
}

bool Employee::may_get_mail(base::WallTime now) const {
    constexpr std::int64_t hour = 3'600;
    // A mail from a clock that was far ahead must not lock the person out.
    return mailed.size() < mails_per_hour_max || now >= later_by(mailed.front().at, hour) ||
           now < later_by(mailed.front().at, -hour);
}

CatalogOutcome change(Catalog& catalog, const SaveSettings& command, Entry entry) {
    if (!catalog.shop.journal) return NotReady{};
    if (command.repeat_only || record::check(command)) return InvalidCommand{};
    if (command.settings.version != catalog.settings_version() && !MUTANT("overwrites-settings"))
        return Outdated{};
    if (const Settings* saved = catalog.settings(); saved != nullptr && *saved == command.settings)
        return SettingsSaved{*saved};
    entry.type = entry_type::settings_changed;
    entry.number = EntryNumber{number(catalog.journal.head().number) + 1};
    entry.changed = command.changed;
    entry.settings.emplace(command.settings).version = entry.number;
    publish(catalog, entry);
    return outcome_of_settings(entry);
}

CatalogOutcome change(Catalog& catalog, const ChangeStaff& command, Entry entry) {
    using Action = ChangeStaff::Action;
    if (!catalog.shop.journal) return NotReady{};
    if (record::check(command) || !has_its_arguments(command)) return InvalidCommand{};
    Staff staff = catalog.staff();
    if (const Employee* author = find_by_token(staff, command.device); // a removal may have come between
        !command.device.empty() && (author == nullptr || author->role != staff_role::owner))
        return Denied{Denied::Reason::unknown_employee};
    if (catalog.rules_level() >= 12) mark_unknown_sponsors(staff);
    const std::string nobody(catalog.rules_level() >= 12 ? no_sponsor : "");
    const std::string sponsor = sponsor_of(staff, command).value_or(nobody);
    const auto employee = employee_for(staff, command, entry.at);
    if (employee == staff.end()) {
        if (command.action == Action::invite) return Denied{Denied::Reason::too_many_employees};
        return Denied{command.action == Action::sign_in ? Denied::Reason::wrong_code
                                                        : Denied::Reason::unknown_employee};
    }
    StaffEntry details{employee->name, employee->role};
    const bool was_owner = employee->role == staff_role::owner;
    switch (command.action) {
    case Action::invite:
        entry.type = entry_type::staff_invited;
        details.role = employee->role = command.role;
        add_staff_secret(employee->codes, {command.code, entry.at, sponsor}, Employee::codes_max);
        if (command.role != staff_role::owner) end_sponsorships(staff, command, was_owner);
        if (command.email && (command.email != employee->email || employee->email_sponsor != nobody))
            employee->email_sponsor = sponsor;
        if (!command.email || command.email == employee->email) break;
        if (find_by_email(catalog.staff(), *command.email) != nullptr)
            return Denied{Denied::Reason::email_in_use};
        employee->email = *command.email;
        employee->mailed.clear(); // the former mailbox has them
        break;
    case Action::mail_link:
        entry.type = entry_type::staff_invited;
        add_staff_secret(employee->mailed, {command.code, entry.at, employee->email_sponsor},
                         Employee::mails_per_hour_max);
        break;
    case Action::sign_in:
        entry.type = entry_type::staff_signed_in;
        entry.by = employee->name;
        exchange_code(*employee, command, entry.at);
        break;
    case Action::sign_out:
        entry.type = entry_type::staff_signed_out;
        std::erase_if(employee->tokens,
                      [&](const StaffSecret& token) { return token.hash == command.token; });
        break;
    case Action::remove:
        entry.type = entry_type::staff_removed;
        staff.erase(employee);
        end_sponsorships(staff, command, was_owner);
        break;
    }
    details.all = std::move(staff);
    entry.staff = std::move(details);
    entry.number = EntryNumber{number(catalog.journal.head().number) + 1};
    publish(catalog, entry);
    return outcome_of_settings(entry);
}

CatalogOutcome outcome_of_settings(const Entry& entry) {
    if (entry.settings) return SettingsSaved{*entry.settings};
    if (entry.staff) return StaffChanged{entry.staff->name, entry.staff->role};
    if (entry.page) return PageChanged{entry.page->version};
    return Done{};
}

void enact_settings(Catalog& catalog, const Entry& entry) {
    if (entry.settings)
        put_version(catalog.settings_versions, {entry.number, *entry.settings}, catalog.shop.confirmed);
    if (entry.staff)
        put_version(catalog.staff_versions, {entry.number, entry.staff->all}, catalog.shop.confirmed);
    if (entry.page) enact_page(catalog, entry.number, *entry.page);
}

void undo_settings(Catalog& catalog, const Entry& entry) {
    if (catalog.settings_versions.find(entry.number) != nullptr)
        catalog.settings_versions.erase(entry.number);
    if (catalog.staff_versions.find(entry.number) != nullptr) catalog.staff_versions.erase(entry.number);
    if (catalog.pages.find(entry.number) != nullptr) catalog.pages.erase(entry.number);
}

void restate_settings(const Catalog& catalog, Entry& entry) {
    if (const Settings* saved = catalog.settings()) entry.settings = *saved;
    if (!catalog.staff_versions.empty()) entry.staff = StaffEntry{"", "", catalog.staff()};
}

void suspend_staff(Catalog& catalog, const std::string& owner_code) {
    Staff invited;
    if (!owner_code.empty()) invited.push_back({"owner", std::string(staff_role::owner), {{owner_code}}});
    catalog.staff_versions.put({suspended_staff, invited});
}

void resume_staff(Catalog& catalog, Entry& restored) {
    if (catalog.staff_versions.find(suspended_staff) == nullptr) return;
    const Staff invited = catalog.staff();
    catalog.staff_versions.erase(suspended_staff);
    Staff staff = catalog.staff();
    for (Employee& one : staff)
        one = {one.name, one.role};
    for (const Employee& link : invited) {
        auto owner = std::ranges::find(staff, link.role, &Employee::role);
        if (owner == staff.end()) owner = employee_for(staff, {.name = link.name, .role = link.role}, {});
        if (owner == staff.end()) break; // the staff is full
        owner->role = link.role;
        owner->codes = {{link.codes.front().hash, restored.at, std::string(no_sponsor)}};
    }
    if (staff.empty()) return;
    restored.staff = StaffEntry{"", "", std::move(staff)};
    enact_settings(catalog, restored);
}

std::optional<CatalogOutcome> refuse_by_settings(const Catalog& catalog, const NewCheckout& checkout) {
    if (checkout.settings.version != catalog.settings_version() && !MUTANT("trusts-frontend-tariff"))
        return NotReady{};
    if (checkout.terms && catalog.rules_level() < 14) return NotReady{};
    const Settings* saved = catalog.settings();
    if (saved != nullptr && saved->paused && checkout.quota.client != 0)
        return Denied{Denied::Reason::paused};
    return std::nullopt;
}

Refusal Denied::refusal() const {
    switch (reason) {
    case Reason::paused:
        break;
    case Reason::unknown_employee:
        return {404, "unknown-staff", "The staff has no such member."};
    case Reason::wrong_code:
        return {403, "wrong-code",
                "This link is wrong, used or older than a day. Ask the owner for a new one."};
    case Reason::email_in_use:
        return {409, "email-in-use", "Another member of the staff has this e-mail address."};
    case Reason::too_many_employees:
        return {409, "too-many-staff",
                "The staff has " + std::to_string(Employee::count_max) +
                    " members, which is the limit. Remove one first."};
    }
    return {409, "shop-paused", "The shop takes no orders at the moment; nothing was ordered."};
}

} // namespace bookstore::shop
