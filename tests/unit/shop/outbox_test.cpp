#include <bookstore/shop/outbox.hpp>

#include <catch2/catch.hpp>

#include <bookstore/shop/order_state.hpp>

namespace bookstore::shop::outbox_test {
namespace {

using enum ChangeMails::Action;

UnsentMail mail_of(std::uint64_t entry, bool failed = false) {
    auto mail =
        UnsentMail::of(EntryNumber{entry}, OrderNumber{entry}, "order.placed", mail_recipient::customer, {});
    if (failed) mail.status = mail.reason = mail_status::failed;
    return mail;
}

TEST_CASE("the outbox refuses further mails, and forgets only the oldest failed one",
          "[shop][outbox][limits]") {
    OrderState state;
    for (std::uint64_t entry = 1; entry <= Outbox::waiting_max; ++entry)
        state.apply(ChangeMails{add, {mail_of(entry)}});
    const ChangeMails another{add, {mail_of(Outbox::waiting_max + 1)}};
    CHECK(state.feature_level_of(encode(OrderCommand{another})) == 10);
    CHECK(std::holds_alternative<InvalidCommand>(state.apply(another)));
    for (std::uint64_t entry = 2; entry <= Outbox::failed_max + 2; ++entry)
        state.apply(ChangeMails{update, {mail_of(entry, true)}});
    CHECK(std::holds_alternative<Done>(state.apply(another)));
    CHECK(state.outbox().problems({}).size() == Outbox::failed_max);
    CHECK(state.outbox().problems({}).at(0) == mail_of(3, true));
    CHECK(state.outbox().find(mail_of(1).id) != nullptr);
}

TEST_CASE("late commands neither restart a failed mail nor bring a dismissed one back", "[shop][outbox]") {
    OrderState state;
    state.apply(ChangeMails{add, {mail_of(1)}});
    state.apply(ChangeMails{update, {mail_of(1, true)}});
    state.apply(ChangeMails{GENERATE(add, update), {mail_of(1)}});
    CHECK(state.outbox().problems(OrderNumber{1}).size() == 1);
    state.apply(ChangeMails{dismiss});
    state.apply(ChangeMails{update, {mail_of(1, true)}});
    CHECK(state.outbox().mails().empty());
}

TEST_CASE("the outbox forgets only its oldest key", "[shop][outbox][limits]") {
    OrderState state;
    for (std::uint64_t key = 1; key <= Outbox::keys_max + 1; ++key)
        state.apply(ChangeMails{.action = retry, .key_hash = key});
    CHECK(std::holds_alternative<KeyReused>(state.apply(ChangeMails{.action = dismiss, .key_hash = 2})));
    CHECK(std::holds_alternative<Done>(state.apply(ChangeMails{.action = dismiss, .key_hash = 1})));
}

TEST_CASE("an account that fails again and again causes one mail an hour", "[shop][outbox][limits]") {
    OrderState state;
    const auto mailed_at = [&](std::int64_t second) {
        state.apply(NoteStripeAccount{"", later_by({}, second)});
        state.apply(NoteStripeAccount{"refused", later_by({}, second)});
        return state.outbox().mails().front().since;
    };
    CHECK(mailed_at(10'000) == later_by({}, 10'000));
    CHECK(mailed_at(13'599) == later_by({}, 10'000));
    CHECK(mailed_at(13'600) == later_by({}, 13'600));
}

} // namespace
} // namespace bookstore::shop::outbox_test
