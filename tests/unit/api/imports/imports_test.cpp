// Which book a row means, what a preview promises, and the undoing of an import.
#include <random>
#include <set>

#include <catch2/catch.hpp>

#include <bookstore/shop/catalog_state.hpp>
#include <bookstore/shop/files/catalog_file.hpp>

#include "unit/api/samples.hpp"

namespace bookstore::api::imports_test {
namespace {

using shop::ImportBooks;
using shop::ItemId;

/// All rows of a file, as one batch that updates everything.
ImportBooks batch_of(std::string_view csv, const std::string& purpose = "") {
    shop::CatalogFileOptions options;
    options.partial = true;
    options.purpose = shop::parse_purpose(purpose).value_or(shop::Purpose::catalogue);
    options.defaults = {{"topic", "sea"}};
    const auto source = [&csv](char* buffer, std::size_t size) {
        const std::size_t copied = csv.copy(buffer, size);
        csv.remove_prefix(copied);
        return copied;
    };
    shop::CatalogFile file(source, options);
    ImportBooks batch{
        .books = {}, .defaults = file.defaults(), .update = true, .update_stock = true, .planned = true};
    batch.purpose = purpose;
    while (const auto row = file.next()) {
        if (!row->problems.empty()) FAIL(to_string(row->problems.front()));
        batch.books.push_back(to_patch(*row));
    }
    return batch;
}

/// Rows of "id,isbn,title,authors,variant,publisher,published,price,stock". # and % are two ISBNs.
ImportBooks rows(std::string_view lines) {
    std::string csv = "id,isbn,title,authors,variant,publisher,published,price,stock\n";
    for (const char c : lines)
        csv += c == '#' ? "9780131103627" : c == '%' ? "9780201633610" : std::string(1, c);
    return batch_of(csv);
}

/// A catalog without books.
struct Catalog {
    Catalog() {
        state.apply(shop::LoadCatalog{0, true, {}});
        state.apply(shop::StartJournal{});
    }

    /// Also compares the outcome with its preview.
    shop::Imported import(const ImportBooks& batch) {
        const auto preview = std::get<shop::Imported>(state.preview(batch));
        const auto known = state.all({}, SIZE_MAX);
        auto made = std::get<shop::Imported>(state.apply(batch));
        auto results = made.results;
        for (shop::ImportResult& row : results)
            if (row.result == "added" || std::ranges::count(known, row.item, &shop::StoredBook::id) == 0)
                row.item = {};
        REQUIRE((results == preview.results));
        state.check_invariants();
        return made;
    }
    std::vector<shop::StoredEntry> entries() const {
        std::vector<shop::StoredEntry> all;
        shop::Cursor cursor;
        for (const std::string& bytes : state.waiting_entries({}).entries)
            all.push_back({shop::decode_entry(bytes).value(), (cursor = cursor.next(bytes)).hash});
        return all;
    }
    shop::UndoImport undoing() const {
        const shop::ImportRecord last = state.imports().at(0);
        shop::UndoImport step{last.id, last.pending};
        for (const shop::StoredEntry& stored : entries())
            if (const auto made = shop::ImportedChange::of(stored.entry, last.id))
                step.changes.insert(step.changes.begin(), *made);
        return step;
    }
    std::string exported(bool unlisted_too, bool with_versions = false) const {
        std::string csv = shop::book_csv_header();
        for (const shop::StoredBook* book : state.all({}, SIZE_MAX)) {
            shop::Book whole = book->book();
            if (!with_versions) whole.change_number = 0;
            if (unlisted_too || whole.listed) csv += shop::book_csv_line(whole, 2);
        }
        return csv;
    }

    shop::CatalogState state;
};

std::string summary_of(const shop::Imported& imported) {
    std::string text;
    for (const shop::ImportResult& row : imported.results) {
        (text += text.empty() ? "" : "; ") += row.reason.empty() ? row.result : row.reason;
        for (const ItemId item : row.item == ItemId{} ? row.candidates : std::vector{row.item})
            (text += ' ') += std::to_string(number(item));
        for (const std::string& surprise : row.surprises)
            (text += ' ') += surprise;
    }
    return text;
}

TEST_CASE("the second file finds the book that it means, or asks", "[api][import]") {
    constexpr auto cloth = ",#,Tides,Roe,cloth,,,20,1", rare = ",,Tides,Roe,,Gull,1931,400,1";
    const std::array<const char*, 3> cases[] = {
        {cloth, ",#,Tides,,,,,22,", "updated 1"},
        {cloth, "77,#,Tides,,,,,22,", "updated 1"},
        {cloth, ",,Tides,Roe,,,,22,", "updated 1"},
        {cloth, ",#,Tides,,signed,,,22,", "added 2 other_variant"},
        {cloth, ",#,Tides,,,,,9,\n,#,Tides,,cloth,,,20,", "added 2 other_variant; same 1"},
        {cloth, ",%,Tides,Roe,cloth,,,20,", "added 2"},
        {",#,Tides,,cloth,,,20,\n,#,Tides,,used,,,5,", ",#,Tides,,,,,22,", "ambiguous 1 2"},
        {rare, ",#,Tides,Roe,,Tern,2020,6,", "added 2"},
        {rare, ",,Tides,Roe,,Tern,2020,6,", "added 2"},
        {rare, ",#,Tides,Roe,,,2020,390,", "added 2"},
        {rare, ",#,Tides,Roe,,,,390,", "ambiguous 1"},
        {rare, ",,Tides,Roe,,Tern,,6,", "ambiguous 1"},
        {rare, ",,Tides,Roe,,Gull,1932,400,", "ambiguous 1"},
        {rare, ",,Tides,Roe,,Gull & Co,1931,400,", "updated 1"},
        {",#,Tides,Roe,,Tern,2020,6,", rare, "added 2"},
        {",,Tides,Roe,,,,20,", ",#,Tides,Roe,,Tern,2020,21,", "updated 1"},
        {",,Odes,,,,,300,", ",#,Odes,Roe,,,,7,", "ambiguous 1"},
        {rare, ",,Odes,,,,,300,\n,#,Odes,Roe,,,,7,", "added 2; added 3"},
        {rare, ",,Odes,,,,,3,\n,,ODES,,,,,4,", "added 2; repeated 2"},
        {rare, ",,Odes,,,,,3,\n2,,Maps,,,,,0,", "added 3; added 2 price_zero"},
        {cloth, ",#,,,cloth,,,21,\n1,,,,,,,22,", "repeated 1; updated 1"},
        {cloth, "1,,Jam,,,,,10,", "updated 1 other_title price_jump"},
        {cloth, "1,%,Jam,,,,,20,", "other_book 1"},
        {cloth, ",#,,,,,,0,", "updated 1 price_zero"},
        {cloth, ",#,,,,,,40,", "updated 1 price_jump"},
        {cloth, ",#,,,,,,39.99,", "updated 1"},
    };
    for (const auto& [first, second, expected] : cases) {
        INFO(first << " then " << second);
        Catalog catalog;
        catalog.import(rows(first));
        CHECK(summary_of(catalog.import(rows(second))) == expected);
    }
}

TEST_CASE("a product form is the variant of a new book only", "[api][import]") {
    Catalog catalog;
    catalog.import(rows(",#,Tides,,,,,9,"));
    ImportBooks feed = rows(",#,Tides,,,,,9,\n,%,Odes,,,,,9,");
    for (auto& row : feed.books)
        row.values.new_variant = "Hardback";
    CHECK(summary_of(catalog.import(feed)) == "same 1; added 2");
    CHECK(summary_of(catalog.import(feed)) == "same 1; same 2");
    CHECK(catalog.state.find(ItemId{2})->book().variant == "Hardback");
    catalog.state.apply(catalog.undoing());
    CHECK(summary_of(catalog.import(feed)) == "same 1; added 2");
}

TEST_CASE("a provisional price is for a new book only", "[api][import]") {
    Catalog catalog;
    catalog.import(rows(",#,Tides,,,,,9,"));
    ImportBooks feed = rows(",#,Tides,,,,,8,\n,%,Odes,,,,,8,");
    for (auto& row : feed.books)
        row.values.keeps_cost = true;
    CHECK(summary_of(catalog.import(feed)) == "same 1; added 2");
    CHECK(catalog.state.find(ItemId{2})->cost == 800);
    shop::fit_below_level_10(feed.books[0], true);
    CHECK_FALSE(feed.books[0].has("cost"));
}

TEST_CASE("further rows of a batch about one book apply on top of the first", "[api][import]") {
    Catalog catalog;
    const auto made = catalog.import(rows(",#,Tides,,,,,9,2\n,#,,,,,,8,\n,#,,,,,,8,2"));
    CHECK(made.results.at(1).result == "updated");
    CHECK(made.results.at(2).result == "same");
    CHECK(catalog.state.find(ItemId{1})->cost == 800);
}

/// Few values, so that rows and books often resemble each other.
std::string random_rows(std::mt19937& random) {
    const std::vector<std::vector<const char*>> columns{
        {"", "", "", "#", "%"},   {"Tides", "tides", "Odes"}, {"", "Roe", "Doe"},       {"", "", "used"},
        {"", "", "Gull", "Tern"}, {"", "", "1931", "2020"},   {"10", "11", "12", "90"}, {"", "1", "4"}};
    std::string lines;
    for (auto left = 1 + random() % 4; left > 0; --left) {
        if (random() % 8 == 0) lines += std::to_string(left);
        for (const auto& values : columns)
            (lines += ',') += values[random() % values.size()];
        lines += '\n';
    }
    return lines;
}

TEST_CASE("random files: the preview is the result, a repetition and an export change nothing, and undoing "
          "restores",
          "[api][import]") {
    int repetitions = 0;
    for (unsigned seed = 1; seed <= 500; ++seed) {
        std::mt19937 random(seed);
        Catalog catalog;
        catalog.import(rows(random_rows(random)));
        const std::string before = catalog.exported(true), lines = random_rows(random);
        ImportBooks batch = rows(lines);
        batch.update = random() % 4 != 0;
        const auto made = catalog.import(batch);
        INFO("seed " << seed << ", update " << batch.update << "\n" << before << lines << summary_of(made));
        const auto changes_nothing = [&](const ImportBooks& again) {
            const auto digest = catalog.state.digest();
            INFO(summary_of(catalog.import(again)));
            REQUIRE(catalog.state.digest() == digest);
        };
        // The other rows may have removed the cause of a refusal, and files leave repeated rows out.
        if (std::ranges::all_of(made.results, [](const auto& row) { return row.reason.empty(); })) {
            changes_nothing(batch);
            ++repetitions;
        }
        if (made.import != shop::EntryNumber{}) catalog.state.apply(catalog.undoing());
        REQUIRE(catalog.exported(false) == before);
        changes_nothing(batch_of(catalog.exported(true, true)));
    }
    CHECK(repetitions > 200);
}

TEST_CASE("a step is undone once, also by a catalog that has taken it over", "[api][import]") {
    Catalog first, second;
    first.import(rows(",,Tides,,,,,9,5"));
    first.import(rows(",,Tides,,,,,9,7\n,,Odes,,,,,9,1"));
    const shop::UndoImport step = first.undoing();
    first.state.apply(step);
    second.state.apply(shop::RenumberChanges{0, 100});
    second.state.apply(shop::TakeOver{{}, first.entries()});
    second.state.apply(shop::ResumeJournal{
        first.state.journal().head, {}, shop::EntryNumber{100}, shop::OrderNumber{1}, {}});
    for (Catalog* catalog : {&first, &second}) {
        CHECK(std::get<shop::ImportRecord>(catalog->state.apply(step)).undone);
        CHECK(catalog->state.find(ItemId{1})->stock == 5);
        CHECK(summary_of(catalog->import(rows(",,Odes,,,,,9,1"))) == "added 2");
    }
}

TEST_CASE("a book behind many undone namesakes is not added again", "[api][import][limits]") {
    Catalog catalog;
    std::string lines;
    for (int i = 0; i < 8; ++i)
        lines += ",,Tides,Ann,,Press " + std::to_string(i) + ",,9,\n";
    catalog.import(rows(lines));
    catalog.state.apply(catalog.undoing());
    CHECK(summary_of(catalog.import(rows("9,,Tides,Ann,,Quay,,9,"))) == "added 9");
    CHECK_THAT(summary_of(catalog.import(rows(",,Tides,Ann,,Quay,,9,"))), Catch::StartsWith("ambiguous"));
}

TEST_CASE("imports and the variants in one batch have limits", "[api][import][limits]") {
    Catalog catalog;
    std::string lines;
    for (std::size_t i = 0; i <= shop::variants_max; ++i)
        lines += ",#,Tides,,copy " + std::to_string(i) + ",,,9,\n";
    CHECK_THAT(summary_of(catalog.import(rows(lines))), Catch::EndsWith("added 10; isbn_taken"));
    const shop::UndoImport oldest = catalog.undoing();
    ImportBooks batch = rows("1,,,,,,,9,");
    for (std::size_t i = 0; i < shop::ImportRecord::count_max; ++i) {
        ++batch.books[0].values.cost;
        catalog.state.apply(batch);
    }
    CHECK(catalog.state.imports().size() == shop::ImportRecord::count_max);
    CHECK(std::holds_alternative<shop::UnknownImport>(catalog.state.apply(oldest)));
}

// ---- The rules of feature level 11 ----

/// # and % in `csv` are two ISBNs.
ImportBooks file(std::string_view csv, const std::string& purpose = "") {
    std::string whole;
    for (const char c : csv)
        whole += c == '#' ? "9780131103627" : c == '%' ? "9780201633610" : std::string(1, c);
    return batch_of(whole, purpose);
}

struct PresentCatalog : Catalog {
    explicit PresentCatalog(std::string_view csv) {
        state.apply(shop::SwitchRules{});
        import(file(csv));
    }
    shop::Book book(std::uint64_t id) const { return state.find(ItemId{id})->book(); }
    void count(std::uint64_t id, std::int64_t copies) {
        state.apply(shop::ChangeStock{"", {{.item = ItemId{id}, .counted = copies}}});
    }
    bool sell(std::uint64_t id) {
        return std::holds_alternative<shop::Sold>(
            state.apply(shop::Sell{"k" + std::to_string(++sales), {{ItemId{id}, 1}}}));
    }
    int sales = 0;
};

TEST_CASE("spellings make no second book, and codes and conditions tell copies apart", "[api][import]") {
    constexpr auto plain = "sku,isbn,title,authors,price\nA-1,#,Tides,Ann Roe,9",
                   used = "sku,isbn,title,condition,price\nU-1,#,Tides,Good,4";
    const std::array<const char*, 3> cases[] = {
        {"title,authors,price\nD’été,Ann Roe,9", "title,authors,price\nd'ÉTÉ,ann roe,9", "same 1"},
        {"title,authors,price\nВойна и мир,L. N. Roe,9", "title,authors,price\nВОЙНА  И МИР,L.N. Roe,8",
         "updated 1"},
        {"title,price\nThe Hobbit,9", "title,price\n\"Hobbit, The\",9", "same 1"},
        {"title,price\n\"Sea & Sky, A: Odes\",9", "title,price\nA Sea and Sky: Odes,9", "same 1"},
        {"title,price\nL’Été (Folio),9", "title,price\n\"Été, L' (Folio)\",9", "same 1"},
        {"title,price\nEbbe und Flut,9", "title,price\nEbbe & Flut,9", "same 1"},
        {"title,price\nThe Hobbit,9", "title,price\n\"Hobbit, A\",9", "added 2"},
        {"title,price\nA - B,9", "title,price\nA – B,9", "same 1"},
        {"isbn,title,variant,price\n#,Tides,Cloth,9", "isbn,variant,price\n#,cloth,9", "updated 1"},
        {"title,price\nEte,9", "title,price\nÉté,9", "added 2"},
        {plain, "sku,title,price\na-1,Tides 2nd ed.,9", "updated 1"},
        {plain, "sku,isbn,price\nWHOLESALE-7,#,9", "same 1"},
        {plain, "sku,title,authors,price\nA-2,Tides,Ann Roe,9", "added 2"},
        {plain, "sku,isbn,title,price\nA-1,%,Odes,9", "isbn_taken"},
        {plain, used, "added 2 other_variant"},
        {used, "sku,isbn,title,condition,price\nU-2,#,Tides,Good,4", "added 2 other_variant"},
        {used, "isbn,title,condition,price\n#,Tides,good,4", "updated 1"},
        {used, "isbn,price\n#,9", "ambiguous 1"},
        {used, "isbn,title,price\n#,Tides,9", "added 2 other_variant"},
        {"isbn,title,variant,price\n#,Tides,Signed copy,30", "isbn,price\n#,9", "ambiguous 1"},
        {"isbn,title,variant,price\n#,Tides,unsigned,9", "isbn,price\n#,9", "same 1"},
        {"isbn,title,variant,price\n#,Tides,gebraucht,4\n#,Tides,Cloth,9", "isbn,price\n#,10", "updated 2"},
        {plain, "sku,title,price\na-1,Canvas bag,9", "other_book 1"},
        {plain, "isbn,title,price\n#,Moby Dick,9", "other_book 1"},
        {"sku,isbn,title,condition,price\n,#,Tides,,9\nU-1,#,Tides,Good,4", "sku,isbn,price\nU-9,#,3",
         "ambiguous 1"},
        {"title,price\nTides,9", "title,condition,price\nTides,Good,9", "added 2 other_variant"},
        {plain, "id,title,price\n1,Jam,9", "other_book 1"},
        {plain, "isbn,title,authors,price\n#,Jam,Bo Doe,9", "other_book 1"},
        {plain, "isbn,title,authors,price\n#,Tides: A Novel,Ann Roe,9", "updated 1"},
        {plain, "isbn,title,topic,stock\n#,TIDES PB,BOOKS,0", "same 1 capitals"},
    };
    for (const auto& [first, second, expected] : cases) {
        INFO(first << " then " << second);
        PresentCatalog catalog(first);
        const shop::Imported made = catalog.import(file(second));
        CHECK(summary_of(made) == expected);
        if (made.results.at(0).result == "refused") continue;
        // Clients save each row with the book that the preview has found.
        PresentCatalog twin(first);
        ImportBooks matched = file(second);
        matched.matches = {{0, made.results.at(0).result == "added" ? ItemId{} : made.results.at(0).item}};
        CHECK(twin.import(matched).results == made.results);
    }
}

TEST_CASE("a file changes only the chosen fields, and never an uploaded cover", "[api][import]") {
    PresentCatalog catalog("isbn,title,price,stock\n#,Tides,9,2");
    ImportBooks feed = file("isbn,title,price,stock,cover\n#,Tides (2nd),10,7,https://covers.example/1.jpg");
    feed.only = {"cost"};
    CHECK(catalog.import(feed).results.at(0).changed == std::vector<std::string>{"cost"});
    shop::EditBook upload{ItemId{1}, {{}, {"cover"}}};
    upload.patch.values.cover = "images/" + std::string(64, 'a');
    catalog.state.apply(upload);
    feed.only = {"cover", "stock"};
    CHECK(catalog.import(feed).results.at(0).changed == std::vector<std::string>{"stock"});
    feed.only = {"version"};
    CHECK(std::holds_alternative<shop::InvalidCommand>(catalog.state.apply(feed)));
}

TEST_CASE("from level 11, another spelling repeats a row", "[api][import]") {
    Catalog catalog;
    const bool level_11 = GENERATE(false, true);
    if (level_11) catalog.state.apply(shop::SwitchRules{});
    CHECK(summary_of(catalog.import(rows(",,The Odes,,,,,3,\n,,\"Odes, The\",,,,,4,"))) ==
          (level_11 ? "added 1; repeated 1" : "added 1; added 2"));
}

TEST_CASE("the key of a booked delivery never books it again", "[api][import]") {
    Catalog catalog;
    shop::CatalogState& state = catalog.state;
    state.apply(
        shop::SwitchRules{.level_12 = true, .is_last_page = true, .level_13 = true, .level_14 = true});
    catalog.import(rows("1,,Odes,,,,,3,0"));
    const auto book = [&](const std::string& key) {
        ImportBooks note = batch_of("id,qty\n1,20", "delivery");
        note.terms.key = key;
        note.terms.confirmed = shop::Questions{} | shop::Question::repeated_delivery;
        return state.apply(note);
    };
    book("note-17");
    state.apply(shop::ConfirmJournal{state.journal().head});
    state.apply(shop::ForgetKeys{state.last_order(), UINT64_MAX, UINT64_MAX, state.journal().head.number});
    CHECK(std::holds_alternative<shop::NeedsConfirmation>(book("note-17")));
    book("note-18");
    CHECK(state.all({}, 1).at(0)->stock == 40);
}

TEST_CASE("a row finds a book that was stored with the condition New", "[api][import]") {
    for (const char* csv : {"isbn,title,price\n#,Tides,9", "title,price\nTides,9"}) {
        PresentCatalog catalog(csv);
        shop::EditBook edit{ItemId{1}, {{}, {"condition"}}};
        edit.patch.values.condition = "New";
        catalog.state.apply(edit);
        catalog.state.apply(shop::SwitchRules{.level_12 = true});
        CHECK(summary_of(catalog.import(file(csv))) == "same 1");
    }
}

TEST_CASE("an old export brings nothing back", "[api][import]") {
    PresentCatalog catalog("title,price,stock\nTides,9,1\nOdes,9,1");
    std::string csv = catalog.exported(true, true);
    csv.replace(csv.find("Odes"), 4, "Poems");
    REQUIRE(catalog.sell(1));
    ImportBooks old = batch_of(csv);
    CHECK(summary_of(catalog.import(old)) == "outdated 1; updated 2 other_title");
    old.only = {"cost", "stock"};
    CHECK(summary_of(catalog.import(old)) == "same 1 outdated; same 2");
    CHECK(catalog.book(1).stock == 0);
    old.matches = {{0, ItemId{1}}};
    CHECK(summary_of(catalog.import(old)) == "same 1 outdated; same 2");
    old.only.clear();
    CHECK(summary_of(catalog.import(old)) == "updated 1; same 2");
}

TEST_CASE("one refused row stops a delivery, and its new titles are booked once", "[api][import]") {
    PresentCatalog catalog("isbn,title,price,stock\n#,Tides,9,2");
    ImportBooks note = file("isbn,title,rrp,quantity\n#,Tides,11,3\n%,Odes,7,4\n,Maps,5,0", "delivery");
    const auto digest = catalog.state.digest();
    CHECK(summary_of(std::get<shop::Imported>(catalog.state.apply(note))) == "other_row; unknown; other_row");
    CHECK(catalog.state.digest() == digest);
    note.add_new = true;
    note.terms.key = "note-1";
    CHECK(summary_of(catalog.import(note)) == "updated 1; added 2; same");

    Catalog recovered;
    recovered.state.apply(shop::RenumberChanges{0, 100});
    recovered.state.apply(shop::TakeOver{{}, catalog.entries()});
    recovered.state.apply(shop::ResumeJournal{
        catalog.state.journal().head, {}, shop::EntryNumber{100}, shop::OrderNumber{1}, {}});
    for (shop::CatalogState* state : {&catalog.state, &recovered.state}) {
        CHECK(std::get<shop::Imported>(state->apply(note)).import == state->imports().at(0).id);
        CHECK(state->find(ItemId{1})->stock == 5);
        CHECK(state->find(ItemId{1})->cost == 900);
        CHECK(state->find(ItemId{2})->stock == 4);
    }
}

TEST_CASE("rows that name one book in two ways add up, and a later delivery is never lost", "[api][import]") {
    PresentCatalog catalog("isbn,title,variant,price,stock\n#,Tides,Cloth,9,2");
    const shop::UndoImport first = catalog.undoing();
    catalog.import(file("id,isbn,quantity\n1,,1\n,#,5", "delivery"));
    const shop::UndoImport delivery = catalog.undoing();
    CHECK(catalog.book(1).stock == 8);
    catalog.import(file("id,quantity\n1,8", "count"));
    catalog.state.apply(catalog.undoing());
    catalog.state.apply(delivery);
    CHECK(catalog.book(1).stock == 2);
    catalog.import(file("id,isbn,quantity\n1,,1\n,#,2", "count"));
    catalog.state.apply(first);
    ImportBooks note = file("isbn,title,variant,rrp,quantity\n#,Tides,Cloth,9,4", "delivery");
    note.add_new = true;
    CHECK(catalog.import(note).results.at(0).stock == 7);
}

TEST_CASE("a file that is undone and imported again keeps what has happened meanwhile", "[api][import]") {
    constexpr auto csv = "title,price,stock\nTides,9,3";
    const int sold = GENERATE(0, 1), delivered = GENERATE(0, 5), counted = GENERATE(-1, 1);
    PresentCatalog catalog(csv);
    if (sold > 0) REQUIRE(catalog.sell(1));
    catalog.state.apply(shop::Update{ItemId{1}, delivered, {}});
    if (counted >= 0) catalog.count(1, counted);
    catalog.state.apply(catalog.undoing());
    CHECK(summary_of(catalog.import(file(csv))).starts_with("added 1"));
    CHECK(catalog.book(1).stock == (counted >= 0 ? counted : 3 - sold + delivered));
}

TEST_CASE("random files of each purpose: the preview is the result, and undoing keeps later sales and counts",
          "[api][import]") {
    const std::string purpose = GENERATE(as<std::string>{}, "", "prices", "delivery", "count");
    for (unsigned seed = 1; seed <= 100; ++seed) {
        std::mt19937 random(seed);
        PresentCatalog catalog("sku,title,price,stock\ns1,Tides,9,6\ns2,Odes,9,6\ns3,Maps,9,6");
        std::array<std::int64_t, 3> given{};
        std::string csv = "sku,price,quantity\n";
        for (std::size_t i = 0; i < given.size(); ++i) {
            given[i] = static_cast<std::int64_t>(random() % 9);
            csv.append("s").append(std::to_string(i + 1)).append(",10,").append(std::to_string(given[i])) +=
                '\n';
        }
        INFO("seed " << seed << ", " << purpose << "\n" << csv);
        if (catalog.import(file(csv, purpose)).import == shop::EntryNumber{}) continue;
        const shop::UndoImport undoing = catalog.undoing();
        std::array<std::int64_t, 3> expected{6, 6, 6};
        for (std::uint64_t id = 1; id <= 3; ++id) {
            const std::int64_t stock =
                purpose == "prices" ? 6 : given[id - 1] + (purpose == "delivery" ? 6 : 0);
            REQUIRE(catalog.book(id).stock == stock);
            REQUIRE(catalog.book(id).cost == (purpose.empty() || purpose == "prices" ? 1000 : 900));
        }
        for (int step = 0; step < 5; ++step) {
            const std::uint64_t id = 1 + random() % 3;
            if (random() % 3 == 0)
                catalog.count(id, expected[id - 1] = static_cast<std::int64_t>(random() % 9));
            else if (catalog.sell(id))
                --expected[id - 1];
        }
        catalog.state.apply(undoing);
        for (std::uint64_t id = 1; id <= 3; ++id) {
            REQUIRE(catalog.book(id).stock == expected[id - 1]);
            REQUIRE(catalog.book(id).cost == 900);
        }
    }
}

TEST_CASE("price lists are undone in any order", "[api][import]") {
    std::array<std::size_t, 3> order{0, 1, 2};
    do {
        PresentCatalog catalog("title,price\nTides,9");
        std::vector<shop::UndoImport> steps;
        const auto reprice = [&](const std::string& price) {
            catalog.import(file("id,price\n1," + price, "prices"));
            steps.push_back(catalog.undoing());
        };
        for (const char* price : {"10", "11", "12"})
            reprice(price);
        std::set<std::int64_t> standing{900, 1000, 1100, 1200};
        for (const std::size_t i : order) {
            catalog.state.apply(steps[i]);
            standing.erase(1000 + 100 * static_cast<std::int64_t>(i));
            CHECK(catalog.book(1).cost == *standing.rbegin());
        }
        // The price of an undone list is a price like any other.
        for (const char* price : {"10", "11"})
            reprice(price);
        catalog.state.apply(steps.back());
        CHECK(catalog.book(1).cost == 1000);
    } while (std::ranges::next_permutation(order).found);
}

TEST_CASE("deliveries and counts are undone in any order", "[api][import]") {
    const std::array<std::int64_t, 4> copies{31, 7, 2, GENERATE(9, 12)}; // delivered and counted in turn
    std::array<std::size_t, 4> order{0, 1, 2, 3};
    do {
        PresentCatalog catalog("title,price,stock\nTides,9,5");
        std::map<std::size_t, shop::UndoImport> standing;
        for (std::size_t i = 0; i < copies.size(); ++i) {
            catalog.import(file("id,qty\n1," + std::to_string(copies[i]), i % 2 == 0 ? "delivery" : "count"));
            standing.emplace(i, catalog.undoing());
        }
        REQUIRE(catalog.sell(1));
        for (const std::size_t undone : order) {
            catalog.state.apply(standing.extract(undone).mapped());
            std::int64_t stock = 5;
            for (const auto& [i, step] : standing)
                stock = copies[i] + (i % 2 == 0 ? stock : 0);
            CAPTURE(order, undone);
            CHECK(catalog.book(1).stock == stock - 1);
        }
    } while (std::ranges::next_permutation(order).found);
}

TEST_CASE("a new title has its copies once after its delivery and a count are undone", "[api][import]") {
    PresentCatalog catalog("title,price\nTides,9");
    ImportBooks note = file("isbn,title,rrp,qty\n%,Odes,7,4", "delivery");
    note.add_new = true;
    catalog.import(note);
    const shop::UndoImport delivery = catalog.undoing();
    catalog.import(file("id,qty\n2,3", "count"));
    catalog.state.apply(delivery);
    catalog.state.apply(catalog.undoing());
    catalog.import(note);
    CHECK(catalog.book(2).stock == 4);
}

TEST_CASE("a SKU alone does not name a book that the row contradicts", "[api][import]") {
    PresentCatalog catalog("sku,title,price\n17,Local Walks 1,9");
    for (const char* csv : {"sku,isbn,price\n17,#,13", "sku,isbn,title,price\n17,#,Local History,13",
                            "sku,title,price\n17,Local Walks 2,13", "sku,condition,price\n17,Used,7"})
        CHECK(summary_of(catalog.import(file(csv, "prices"))) == "other_book 1");
    CHECK(summary_of(catalog.import(file("sku,isbn\n17,#"))) == "updated 1");
}

TEST_CASE("a book remembers ten undone values below a later one", "[api][import][limits]") {
    PresentCatalog catalog("title,price\nTides,9");
    std::vector<shop::UndoImport> steps;
    for (int price = 10; price <= 21; ++price) {
        catalog.import(file("id,price\n1," + std::to_string(price), "prices"));
        steps.push_back(catalog.undoing());
    }
    std::reverse(steps.begin(), steps.end() - 1);
    for (const shop::UndoImport& step : steps)
        catalog.state.apply(step);
    CHECK(catalog.book(1).cost == 1000);
}

TEST_CASE("a count that may bring sold copies back is a surprise", "[api][import]") {
    PresentCatalog catalog("title,price,stock\nTides,9,2");
    const ImportBooks count = file("id,counted\n1,3", "count");
    CHECK(summary_of(catalog.import(count)) == "updated 1");
    REQUIRE(catalog.sell(1));
    CHECK(summary_of(catalog.import(count)) == "updated 1 sold_copies");
    CHECK(summary_of(catalog.import(file("id,counted\n1,2", "count"))) == "updated 1");
}

TEST_CASE("a book that stays unlisted is a surprise", "[api][import]") {
    PresentCatalog catalog("title,price,listed\nTides,9,no");
    CHECK(summary_of(catalog.import(file("title,price\nTides,9"))) == "same 1 unlisted");
    CHECK(summary_of(catalog.import(file("id,qty\n1,3", "delivery"))) == "updated 1 unlisted");
    CHECK(summary_of(catalog.import(file("id,listed\n1,yes"))) == "updated 1");
}

TEST_CASE("a delivery has the checksum of one with the same copies, in any rows", "[api][import]") {
    PresentCatalog catalog("isbn,title,price\n#,Tides,9");
    ImportBooks note = file("isbn,title,rrp,quantity\n#,Tides,9,3\n%,Odes,7,4", "delivery");
    note.add_new = true;
    catalog.import(note);
    const auto checksum = [&](const char* csv) {
        return std::get<shop::Imported>(catalog.state.preview(file(csv, "delivery"))).checksum;
    };
    const std::uint32_t booked = catalog.state.imports().at(0).checksum;
    CHECK(checksum("id,qty\n2,4\n1,1\n1,2") == booked);
    CHECK(checksum("isbn,qty\n%,4") + checksum("title,qty\nTides,3\nMaps,0") == booked);
    CHECK(checksum("id,qty\n2,3\n1,4") != booked);
}

TEST_CASE("a file that release 0.2.0 took without conditions and volumes finds its books", "[api][import]") {
    Catalog catalog;
    catalog.import(file("isbn,title,price\n#,Tides,18\n,Annals,40\n%,Odes,9"));
    catalog.state.apply(shop::SwitchRules{});
    ImportBooks again =
        file("sku,isbn,title,condition,volume,price\nA1,#,Tides,Fine,,18\nA2,#,Tides,Poor,,18\n"
             ",,Annals,,1,40\n,,Annals,,2,40\nA3,%,Odes,Good,,4");
    again.update = false;
    CHECK(summary_of(catalog.import(again)) ==
          "differs 1; added 4 other_variant; differs 2; added 5 other_variant; added 6 other_variant");
    again.update = true;
    CHECK(summary_of(catalog.import(again)) == "updated 1; same 4; updated 2; same 5; same 6");
    CHECK(summary_of(catalog.import(again)) == "same 1; same 4; same 2; same 5; same 6");
}

TEST_CASE("a later volume or a used copy does not replace a book of release 0.2.0", "[api][import]") {
    Catalog catalog;
    catalog.import(file("isbn,title,price,stock\n#,Tides,18,10\n,Annals,40,1"));
    catalog.state.apply(shop::SwitchRules{});
    const auto results =
        catalog.import(file("isbn,title,condition,volume,price\n#,Tides,Fine,,18\n,Annals,,2,40")).results;
    CHECK(results.at(0).reason == "ambiguous");
    CHECK(results.at(1).reason == "ambiguous");
}

TEST_CASE("the arrival follows the publication, and a corrected orderable stays", "[api][import]") {
    PresentCatalog catalog("title,price,published,arrives\nTides,9,2027-03-01,2027-03-01");
    ImportBooks feed = file("id,published,orderable\n1,2026-12-15,10");
    feed.update_stock = true;
    catalog.import(feed);
    CHECK(catalog.book(1).arrives == "2026-12-15");
    const shop::UndoImport undo = catalog.undoing();
    feed.books.at(0).values.orderable = 4;
    catalog.import(feed);
    catalog.state.apply(undo);
    CHECK(catalog.book(1).orderable == 4);
}

TEST_CASE("a SKU names its book, and an order's line has the condition", "[api][import]") {
    Shop shop({.settings = pay_later});
    shop.guest.get("/v1/books?sku=u-7").expect(200, R"({"books": []})");
    shop.staff
        .patch("/v1/books/1",
               R"({"sku": "U-7", "condition": "Worn", "variant": "Cloth", "isbn": "9780131103627"})")
        .expect(200);
    shop.guest.get("/v1/books?sku=u-7").expect(200, R"({"books": [{"id": 1, "stock": 5}]})");
    shop.staff.post("/v1/sku-lookups", R"({"sku": " u-7"})").expect(200, R"({"books": [{"id": 1}]})");
    shop.staff.post("/v1/sku-lookups", R"({"sku": "u-8"})").expect(200, R"({"books": []})");
    shop.staff.post("/v1/sku-lookups", R"({"sku": " "})").expect(400);
    shop.guest.get("/v1/books?sku=" + std::string(65, 'x')).expect(400);
    shop.staff.patch("/v1/books/2", R"({"sku": "u-7"})").expect(409);
    const auto deliver = [&](const char* name, const char* code) {
        return shop.staff.post("/v1/stock-changes",
                               filled(R"({"changes": [{$: $, "delta": 1}]})", name, code));
    };
    deliver("sku", "U-7").expect(200);
    deliver("sku", "U-8").expect(404);
    deliver("isbn", "9780131103627").expect(409);
    shop.guest.get("/v1/books?sku=u-7").expect(200, R"({"books": [{"stock": 6}]})");
    shop.restart_all();
    shop.guest.get("/v1/books?sku=U-7").expect(200, R"({"books": [{"condition": "Worn"}]})");
    check_out(shop, cart(copies_of(1))).expect(201);
    shop.staff.get("/v1/orders/1").expect(200, R"({"lines": [{"variant": "Cloth, Worn"}]})");
    shop.staff.patch("/v1/books/1", R"({"condition": null, "variant": "Signed"})").expect(200);
    deliver("isbn", "9780131103627").expect(200);
}

std::string undo_path(const Answer& imported) {
    return "/v1/imports/" + std::to_string(imported.number("/import")) + "/undo";
}

TEST_CASE("a search right after a large batch finds its last book, and only by its new words",
          "[api][import]") {
    Shop shop;
    const auto found = [&](const std::string& words) {
        return each(shop.guest.get("/v1/books?q=" + words).expect(200).json("/books"), "id");
    };
    for (const std::string author : {"Amber", "Violet"}) {
        std::string books;
        for (int id = 100; id < 600; ++id)
            books += filled(R"({"id": $, "title": $, "authors": [$], "topic": "t", "cost": 1, "stock": 1},)",
                            id, "w" + std::to_string(id), author);
        books.pop_back();
        shop.staff.post("/v1/book-batches", R"({"update": true, "books": [)" + books + "]}").expect(200);
        CHECK(found(author + "+w599") == "[599]");
    }
    CHECK(found("Amber") == "[]");
}

TEST_CASE("undoing keeps later sales and corrections, and the corrected file lists its books again",
          "[api][import]") {
    Shop shop;
    const Client& staff = shop.staff;
    staff.patch("/v1/books/1", R"({"description": "Old text", "isbn": "9780131103627"})").expect(200);
    const Answer first = staff.post("/v1/book-batches", R"({"update": true, "update_stock": true, "books": [
        {"id": 1, "cost": 7, "topic": "wrong", "description": "New text", "isbn": null, "stock": 8},
        {"id": 2, "stock": 1, "description": "First text"}]})");
    const auto odes =
        R"({"books": [{"title": "Odes", "topic": "verse", "cost": $, "stock": 3}], "import": $})";
    staff.post("/v1/book-batches", filled(odes, 1, first.number("/import"))).expect(200);
    for (const int item : {1, 8})
        shop.guest.new_key().post("/v1/orders", copies_of(item)).expect(201);
    staff.patch("/v1/books/1", R"({"topic": "corrected"})").expect(200);
    staff.patch("/v1/books/3", R"({"isbn": "9780131103627"})").expect(200);
    staff.patch("/v1/books/8", R"({"publisher": "Gull"})").expect(200);
    shop.restart_all();
    shop.guest.get("/v1/books?topic=verse").expect(200, R"({"books": [{}]})");

    staff.post(undo_path(first), R"({"all": true})").expect(400);
    staff.post("/v1/imports/1/undo").expect(404);
    for (int i = 0; i < 2; ++i)
        staff.key("k").post(undo_path(first)).expect(200, R"({"undone": true, "reverted": 3, "kept": 1})");
    shop.guest.get("/v1/books?topic=verse").expect(200, R"({"books": []})");
    staff.get("/v1/books/1")
        .expect(
            200,
            R"({"cost": 100, "topic": "corrected", "description": "Old text", "isbn": null, "stock": 4})");
    staff.get("/v1/books/2").expect(200, R"({"stock": 5, "description": null})");
    staff.get("/v1/books/8").expect(200, R"({"stock": 0, "listed": false})");

    staff.post("/v1/book-batches", filled(odes, 900, first.number("/import"))).expect(200);
    staff.get("/v1/books/8").expect(200, R"({"cost": 900, "stock": 2, "listed": null, "publisher": "Gull"})");
    staff.get("/v1/imports")
        .expect(200,
                R"({"imports": [{"added": 1, "undone": false}, {"added": 1, "updated": 2, "by": "alice"}]})");
}

TEST_CASE("an undoing below a later import outlasts a restart", "[api][import]") {
    Shop shop;
    const auto import = [&](int cost, const char* publisher) {
        return undo_path(shop.staff.post("/v1/book-batches", filled(R"({"update": true, "books": [
            {"id": 1, "cost": $, "publisher": $}]})",
                                                                    cost, publisher)));
    };
    const std::string first = import(110, "Gull"), second = import(120, "Tern");
    shop.staff.post(first).expect(200, R"({"kept": 1})");
    shop.restart_all();
    shop.staff.post(second).expect(200);
    shop.staff.get("/v1/books/1").expect(200, R"({"cost": 100, "publisher": null})");
}

TEST_CASE("files and their undoing respect the orders that wait for a book", "[api][import]") {
    Shop shop({.settings = pay_later});
    const auto import = [&](const char* option, const char* arrives) {
        return shop.staff.post("/v1/book-batches", filled(R"({"update": true, $: true, "books": [
            {"id": 1, "orderable": 10, "arrives": $}]})",
                                                          option, arrives));
    };
    shop.staff.patch("/v1/books/1", R"({"stock": 0, "arrives": "never"})").expect(200);
    const Answer first = import("update_stock", "2-4");
    check_out(shop, cart(R"({"lines": [{"item": 1, "quantity": 3, "wait": true}]})")).expect(201);
    import("counted", "2-4").expect(200, R"({"results": [{"result": "same"}]})");
    shop.staff.post("/v1/book-batches", R"({"update": true, "books": [{"id": 1, "arrives": "never"}]})")
        .expect(200, R"({"results": [{"result": "same", "surprises": ["awaited"]}]})");
    shop.staff.get("/v1/books/1").expect(200, R"({"orderable": 7, "waiting": 3})");
    shop.staff.post(undo_path(first)).expect(200, R"({"kept": 1})");
    shop.staff.get("/v1/books/1").expect(200, R"({"orderable": null, "arrives": "2-4", "waiting": 3})");
}

TEST_CASE("long descriptions return in several steps", "[api][import][limits]") {
    Shop shop;
    const auto import_all = [&](const std::string& description) {
        Answer answer;
        for (int id = 10; id < 40; ++id)
            answer = shop.staff.post("/v1/book-batches",
                                     filled(R"({"update": true, "import": $, "books": [
                {"id": $, "title": "T", "topic": "t", "cost": 1, "description": $}]})",
                                            id == 10 ? 0 : answer.number("/import"), id, description));
        return undo_path(answer);
    };
    const std::string former(20'000, 'a');
    import_all(former);
    for (const std::size_t bytes : {1u, 20'000u}) {
        const std::string path = import_all(std::string(bytes, 'b'));
        shop.staff.post(path).expect(200, R"({"undone": false})");
        shop.run_until([&] { return shop.staff.post(path).json("/undone") == true; });
        shop.staff.post(path).expect(200, R"({"reverted": 30, "kept": 0})");
        CHECK((shop.guest.get("/v1/books/14").text("/description") == former));
    }
}

TEST_CASE("counted copies include those of open orders, and a match overrides the rules", "[api][import]") {
    Shop shop({.settings = pay_later});
    check_out(shop, cart(copies_of(1, 5))).expect(201);
    const auto count = [&](int copies, bool counted) {
        return shop.staff.post(
            "/v1/book-batches",
            filled(R"({"books": [{"id": 1, "stock": $}], "update_stock": true, "counted": $})", copies,
                   counted));
    };
    count(5, true).expect(200, R"({"results": [{"result": "same"}], "import": null})");
    count(7, true).expect(200, R"({"results": [{"stock": 2, "surprises": null}]})");
    count(4, true).expect(200, R"({"results": [{"stock": 0, "surprises": ["held_copies"]}]})");
    count(5, false).expect(200, R"({"results": [{"surprises": ["held_copies"]}]})");
    shop.staff.post("/v1/book-batches", R"({"books": [{"id": 1, "stock": 4}], "purpose": "count"})")
        .expect(200, R"({"results": [{"result": "refused"}], "import": null})");
    const auto match = [&](int row, int item) {
        return shop.staff.post(
            "/v1/book-batches",
            filled(R"({"books": [{"title": "T"}], "matches": [{"row": $, "item": $}]})", row, item));
    };
    match(0, 2).expect(200, R"({"results": [{"result": "differs", "item": 2}]})");
    match(1, 2).expect(400);
    match(0, 99).expect(404);
}

} // namespace
} // namespace bookstore::api::imports_test
