/// \file
/// The series of invoices and credit notes.
#include <bookstore/platform/record/codec.hpp>

#include "unit/shop/checkout_fixture.hpp"

namespace bookstore::shop::invoice_numbers_test {
namespace {

using test::OrderAction;

base::WallTime start_of(int year) {
    const std::chrono::sys_days day(std::chrono::year(year) / 1 / 1);
    return base::WallTime{base::milliseconds(day.time_since_epoch()).count()};
}

struct InvoicingShop : test::CheckoutShop {
    InvoicingShop() { state.apply(Update{ItemId{2}, 100, {}}); }

    /// Places an order, and returns the number of its invoice.
    std::string invoice_at(base::WallTime at, std::int64_t utc_offset_seconds = 0) {
        Reserve command = checkout("key-" + std::to_string(number(state.journal().head.number)), "later");
        command.author.at = at;
        if (command.checkout)
            command.checkout->sale = SaleFacts{.invoice = Issuer{.utc_offset_seconds = utc_offset_seconds}};
        return last_number(reserved(command).order);
    }
    std::string invoice_in(int year) { return invoice_at(later_by(start_of(year), 86'400)); }

    /// Cancels the last order, and returns the number of its credit note.
    std::string credit_in(int year) {
        ChangeOrder cancel = command(OrderAction::cancel, state.last_order());
        cancel.terms.author.at = start_of(year);
        REQUIRE(changes(cancel));
        return last_number(cancel.order);
    }
    std::string last_number(OrderNumber of) { return order(of).issued().back().number; }

    /// Continues the journal at 2027-03-01T10:15:00Z.
    void resume(Cursor after) {
        constexpr EntryNumber first{1'803'896'100'000'000};
        REQUIRE(state.apply(ResumeJournal{after, {}, first, OrderNumber{100}, test::noon}) ==
                CatalogOutcome(Done{}));
    }
    /// Replaces the state by its stored rows.
    void restart() {
        rows.store(state);
        const std::uint64_t digest = state.digest();
        state.clear();
        rows.load_into(state);
        CHECK(state.digest() == digest);
    }
};

TEST_CASE_METHOD(InvoicingShop, "an invoice or a credit note has the year of its date", "[shop][invoices]") {
    state.apply(CountInvoicesByYear{});
    CHECK(invoice_in(2027) == "2027-0001");
    CHECK(invoice_in(2028) == "2028-0001"); // by a wrong clock
    CHECK(credit_in(2027) == "2027-0002");
    restart();
    state.apply(CountInvoicesByYear{});
    CHECK(invoice_in(2027) == "2027-0003");
    CHECK(invoice_in(1970) == "1970-0001");
    CHECK(credit_in(2028) == "2028-0002");
}

TEST_CASE_METHOD(InvoicingShop, "hosts may disagree on whether the year has begun", "[shop][invoices]") {
    state.apply(CountInvoicesByYear{});
    const std::int64_t offset = GENERATE(-8 * 3'600, 0, 3'600);
    const base::WallTime midnight = later_by(start_of(2028), -offset), before = later_by(midnight, -1);
    CHECK(invoice_at(before, offset) == "2027-0001");
    CHECK(invoice_at(midnight, offset) == "2028-0001");
    CHECK(invoice_at(before, offset) == "2027-0002");
    CHECK(invoice_at(midnight, offset) == "2028-0002");
}

TEST_CASE_METHOD(InvoicingShop, "all dates after the year 9999 share one counter", "[shop][invoices]") {
    state.apply(CountInvoicesByYear{});
    CHECK(invoice_in(9'999) == "9999-0001");
    CHECK(invoice_in(10'000) == "9999-0002");
    restart();
    CHECK(invoice_in(30'000) == "9999-0003");
}

TEST_CASE_METHOD(InvoicingShop, "an upgrade continues the series of its year", "[shop][invoices]") {
    CHECK(invoice_in(2026) == "2026-0001");
    CHECK(invoice_in(2027) == "2027-0001");
    state.apply(CountInvoicesByYear{});
    CHECK(invoice_in(2027) == "2027-0002");
    CHECK(invoice_in(2028) == "2028-0001");
    CHECK(invoice_in(2027) == "2027-0003");
}

TEST_CASE_METHOD(InvoicingShop, "a shop that had kept a later year repeats no number", "[shop][invoices]") {
    CHECK(invoice_in(2027) == "2027-0001");
    CHECK(invoice_in(2028) == "2028-0001");
    CHECK(invoice_in(2027) == "2028-0002"); // logs from below the level keep their meaning
    CHECK(state.feature_level_of(encode(CatalogCommand(CountInvoicesByYear{}))) == 11);
    state.apply(CountInvoicesByYear{});
    CHECK(invoice_in(2027) == "2027-B-0001");
    CHECK(invoice_in(2029) == "2029-0001");
    restart();
    CHECK(credit_in(2027) == "2027-B-0002");
    CHECK(invoice_in(2028) == "2028-0003");
}

TEST_CASE_METHOD(InvoicingShop, "a restore begins a series for every year", "[shop][invoices]") {
    invoice_in(2028);
    state.apply(CountInvoicesByYear{});
    invoice_in(2027);
    invoice_in(2029);
    restart();
    resume(read);
    for (const int year : {2029, 2027, 2028}) {
        CHECK(invoice_in(year) == std::to_string(year) + "-R20270301101500-0001");
        restart();
    }
    CHECK(invoice_in(2029) == "2029-R20270301101500-0002");
}

TEST_CASE("a catalog that takes invoices over, and takes its own back, repeats no number",
          "[shop][invoices]") {
    InvoicingShop ahead, behind;
    for (InvoicingShop* shop : {&ahead, &behind}) {
        shop->state.apply(CountInvoicesByYear{});
        shop->invoice_in(2027);
    }
    const Cursor common = ahead.read;
    const std::ptrdiff_t known = std::ssize(ahead.journal);
    CHECK(ahead.invoice_in(2027) == "2027-0002");
    if (GENERATE(false, true)) behind.invoice_in(2028); // never committed
    behind.state.apply(ConfirmJournal{common});
    behind.state.apply(RenumberChanges{0, 1'000});
    REQUIRE(behind.state.apply(TakeOver{common, {ahead.journal.begin() + known, ahead.journal.end()}}) ==
            CatalogOutcome(Done{}));
    behind.resume(ahead.read);
    behind.read = ahead.read;
    CHECK(behind.invoice_in(2027) == "2027-R20270301101500-0001");
    CHECK(behind.invoice_in(2028) == "2028-R20270301101500-0001");
}

} // namespace
} // namespace bookstore::shop::invoice_numbers_test
