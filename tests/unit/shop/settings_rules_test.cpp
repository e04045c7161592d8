#include "unit/shop/checkout_fixture.hpp"

namespace bookstore::shop::settings_rules_test {

using test::CheckoutShop, test::noon;
using Action = ChangeStaff::Action;

SaveSettings renaming(const CheckoutShop& shop, const std::string& name) {
    SaveSettings command{shop.state.settings() == nullptr ? Settings() : *shop.state.settings()};
    command.settings.name = command.terms.key = name;
    return command;
}

CatalogOutcome act(CheckoutShop& shop, Action action, const std::string& name, const std::string& secret = "",
                   std::int64_t seconds = 0) {
    return shop.state.apply(ChangeStaff{action,
                                        name,
                                        "staff",
                                        "code-hash" + secret,
                                        "token-hash" + secret,
                                        {.author = {"alice", later_by(noon, seconds)}}});
}

TEST_CASE("a takeover brings settings and removals, and undoes what was not committed", "[shop][settings]") {
    const bool was_committed = GENERATE(true, false);
    CheckoutShop ahead, recovered;
    for (CheckoutShop* shop : {&ahead, &recovered}) {
        shop->state.apply(renaming(*shop, "common"));
        act(*shop, Action::invite, "packer");
        act(*shop, Action::sign_in, "");
        shop->entries();
        shop->state.apply(ConfirmJournal{shop->read});
    }
    const Cursor common = ahead.read;
    const auto known = std::ssize(ahead.journal);
    CheckoutShop& changed = was_committed ? ahead : recovered;
    const SaveSettings second = renaming(changed, "second");
    const CatalogOutcome saved = changed.state.apply(second);
    changed.state.apply(renaming(changed, "third"));
    act(changed, Action::remove, "packer");
    ahead.state.apply(Update{ItemId{1}, 1, {}});
    ahead.copies();
    CHECK(record::to_json(ahead.entries()).find("-hash") == std::string::npos);

    recovered.state.apply(RenumberChanges{0, 1'000});
    recovered.state.apply(TakeOver{common, {ahead.journal.begin() + known, ahead.journal.end()}});
    recovered.state.apply(ResumeJournal{ahead.read, {}, EntryNumber{1'000}, OrderNumber{100}, noon});
    CHECK(recovered.state.settings()->name == (was_committed ? "third" : "common"));
    CHECK(recovered.state.staff() == ahead.state.staff());
    CHECK((recovered.state.apply(second) == saved) == was_committed);
}

TEST_CASE("a restore ends all ways to sign in, also those of a takeover", "[shop][settings]") {
    const bool has_gap = GENERATE(false, true), has_owner = GENERATE(false, true);
    const std::string link = GENERATE("", "new-link");
    CheckoutShop ahead, restored;
    for (CheckoutShop* shop : {&ahead, &restored}) {
        shop->state.apply(
            ChangeStaff{.name = "packer", .role = "staff", .code = "code-hash", .email = "mail"});
        if (has_owner) shop->state.apply(ChangeStaff{.name = "ann", .role = "owner", .code = "unused"});
        act(*shop, Action::invite, "packer");
        act(*shop, Action::sign_in, "");
        shop->entries();
        shop->state.apply(ConfirmJournal{shop->read});
    }
    const Cursor common = ahead.read;
    const auto known = std::ssize(ahead.journal);
    act(ahead, Action::invite, "later", "2");
    act(ahead, Action::sign_in, "", "2");
    ahead.entries();
    REQUIRE(find_by_token(restored.state.staff(), "token-hash") != nullptr);

    restored.state.apply(RenumberChanges{0, 1'000, link});
    restored.state.apply(TakeOver{common, {ahead.journal.begin() + known, ahead.journal.end()}});
    CHECK(find_by_token(restored.state.staff(), "token-hash2") == nullptr);
    const base::WallTime next_week = later_by(noon, 7 * Employee::code_seconds);
    restored.state.apply(
        ResumeJournal{has_gap ? common : ahead.read, {}, EntryNumber{1'000}, OrderNumber{100}, next_week});

    Staff expected{{"later", "staff"}, {"packer", "staff"}};
    if (has_owner) expected.insert(expected.begin(), {"ann", "owner"});
    if (!has_owner && !link.empty()) expected.insert(expected.begin() + 1, {"owner", "owner"});
    if (!link.empty()) expected.at(has_owner ? 0 : 1).codes = {{link, next_week, "/none"}};
    CHECK(restored.state.staff() == expected);
    act(restored, Action::remove, "packer");
    CHECK(restored.state.staff().size() == expected.size() - 1);
}

std::string pages_in(const CheckoutShop& shop) {
    std::string all;
    for (const OwnerPage* page : shop.state.owner_pages())
        all += page->name + "=" + page->markdown + " ";
    return all;
}

TEST_CASE("a takeover brings the owner's pages, also across a gap, and undoes others", "[shop][settings]") {
    const bool has_gap = GENERATE(false, true), removes_all = GENERATE(false, true);
    CheckoutShop ahead, recovered;
    for (CheckoutShop* shop : {&ahead, &recovered})
        for (const char* text : {"0", "1"})
            for (const char* name : {"a", "b", "c"}) {
                shop->state.apply(ChangePage{name, false, "Title", text});
                shop->entries();
                shop->state.apply(ConfirmJournal{shop->read});
            }
    const Cursor common = ahead.read;
    auto known = std::ssize(ahead.journal);
    recovered.state.apply(ChangePage{"a", true});
    recovered.state.apply(ChangePage{"d", false, "Title", "never committed"});
    const ChangePage keyed{"b", false, "Title", "2", {.key = "k"}};
    const CatalogOutcome saved = ahead.state.apply(keyed);
    for (const std::string name : {"a", "b", "c"})
        if (removes_all || name == "c") ahead.state.apply(ChangePage{name, true});
    if (has_gap) {
        known = std::ssize(ahead.entries());
        ahead.state.apply(ResumeJournal{common, {}, EntryNumber{500}, OrderNumber{50}, noon});
    }
    ahead.entries();

    recovered.state.apply(RenumberChanges{0, 1'000});
    recovered.state.apply(TakeOver{common, {ahead.journal.begin() + known, ahead.journal.end()}});
    recovered.state.apply(ResumeJournal{ahead.read, {}, EntryNumber{1'000}, OrderNumber{100}, noon});
    if (!has_gap) CHECK(recovered.state.apply(keyed) == saved);
    CHECK(pages_in(recovered) == (removes_all ? "" : "a=1 b=2 "));
}

TEST_CASE("an uploaded cover needs its feature level", "[shop][settings]") {
    EditBook edit{ItemId{1}, {{}, {"cover"}}};
    edit.patch.values.cover = "https://covers.example/1.jpg";
    CHECK(level_of_catalog_command(encode(CatalogCommand(edit))) == 7);
    edit.patch.values.cover = "images/" + image_hash("");
    CHECK(level_of_catalog_command(encode(CatalogCommand(edit))) == 10);
}

TEST_CASE("the catalog refuses a checkout that was priced under other settings", "[shop][settings]") {
    CheckoutShop shop;
    shop.state.apply(renaming(shop, "saved"));
    CHECK(shop.state.apply(CheckoutShop::checkout("k", "later")) == CatalogOutcome(NotReady{}));
}

TEST_CASE("a former owner keeps no access that an earlier release has stored", "[shop][settings]") {
    CheckoutShop shop;
    const auto change = [&](ChangeStaff command) {
        command.terms.author.at = noon;
        REQUIRE(std::holds_alternative<StaffChanged>(shop.state.apply(command)));
    };
    const auto use = [&](const char* code) { change({Action::sign_in, "", "", code, code}); };
    for (const char* name : {"ann", "bob", "eve", "gone"})
        change({.name = name, .role = "owner", .code = name, .email = name});
    for (const char* code : {"second", "unused"})
        change({.name = "ann", .role = "owner", .code = code});
    use("ann");
    use("second");
    change({Action::remove, "gone"}); // the log of an earlier release keeps its effect
    shop.state.apply(SwitchRules{.level_12 = true});
    change({.name = "packer", .role = "staff", .code = "packer"});
    change({Action::remove, "packer"});
    change({.action = Action::mail_link, .code = "mailed", .email = "ann"});
    use("mailed");
    change({.name = "bob", .role = "owner", .code = "again", .email = "bob"});
    change({.name = "ann", .role = "owner", .code = "own", .device = "ann"});
    use("own");

    CHECK(shop.state.apply(ChangeStaff{.name = "eve", .role = "staff", .code = "typo", .email = "ann"}) ==
          CatalogOutcome(Denied{Denied::Reason::email_in_use}));
    const bool stays = GENERATE(false, true);
    change({stays ? Action::invite : Action::remove, "eve", "staff", "demoted"});
    const Staff staff = shop.state.staff();
    CHECK(find_by_email(staff, "ann") == nullptr);
    CHECK(find_by_code(staff, "unused", noon) == nullptr);
    for (const char* device : {"second", "mailed"})
        CHECK(find_by_token(staff, device) == nullptr);
    for (const char* device : {"ann", "own"})
        CHECK(find_by_token(staff, device) != nullptr);
    CHECK(find_by_email(staff, "bob") != nullptr);
    CHECK((find_by_email(staff, "eve") != nullptr) == stays);
}

TEST_CASE("the staff has limits for people, links, devices and time", "[shop][settings]") {
    CheckoutShop shop;
    const CatalogOutcome wrong = Denied{Denied::Reason::wrong_code}, done = StaffChanged{"0", "staff"};
    for (std::size_t i = 0; i <= Employee::tokens_max; ++i) {
        act(shop, Action::invite, "0", std::to_string(i));
        CHECK(act(shop, Action::sign_in, "", std::to_string(i), Employee::code_seconds) == wrong);
        CHECK(act(shop, Action::sign_in, "", std::to_string(i), Employee::code_seconds - 1) == done);
        CHECK(act(shop, Action::sign_in, "", std::to_string(i)) == wrong);
    }
    CHECK(shop.state.staff().front().tokens.front().hash == "token-hash1");
    for (std::size_t i = 0; i <= Employee::codes_max; ++i)
        act(shop, Action::invite, "0", std::to_string(i));
    CHECK(shop.state.staff().front().codes.front().hash == "code-hash1");
    for (std::size_t i = 1; i < Employee::count_max; ++i)
        act(shop, Action::invite, std::to_string(i));
    CHECK(act(shop, Action::invite, "another") == CatalogOutcome(Denied{Denied::Reason::too_many_employees}));
    CHECK(act(shop, Action::invite, "0") == done);
}

} // namespace bookstore::shop::settings_rules_test
