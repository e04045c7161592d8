// Mail (docs/use/notifications.md). A follower of the journal puts each mail into the replicated outbox, and
// the leader sends them from there, so that no mail has to wait for another recipient's.

#include <algorithm>
#include <map>
#include <ranges>

#include <prometheus/counter.h>
#include <prometheus/gauge.h>

#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/base/text.hpp>
#include <bookstore/platform/net/loop.hpp>
#include <bookstore/protocol/settings.hpp>
#include <bookstore/services/outside/notifications.hpp>
#include <bookstore/services/papers/papers.hpp>
#include <bookstore/shop/customers.hpp>
#include <bookstore/shop/outbox.hpp>

#include "roles/order/orders/journal_consumer.hpp"
#include "roles/order/orders/order_reader.hpp"

namespace bookstore::roles::order {
namespace {

using boost::asio::awaitable;
using outside::MailResult;
using shop::UnsentMail;

/// Whether the entries `first` and `next`, which follow each other, belong to one change of an order.
bool is_same_change(const shop::Entry& first, const shop::Entry& next) {
    using namespace shop::entry_type;
    // A waiting order gets its copies book by book, and each such entry is a separate change for the
    // customer.
    const auto stands_alone = [](const shop::Entry& entry) {
        constexpr std::array types{order_allocated, order_rescheduled, order_deallocated, embargo_changed};
        return std::ranges::contains(types, entry.type);
    };
    if (next.order != first.order || next.at != first.at || stands_alone(first) || stands_alone(next))
        return false;
    if (next.type == invoice_issued) return true;
    if (next.type == order_paid) return first.type == order_placed || first.type == order_reopened;
    const bool begins_step = next.step && !next.undone;
    return first.type != order_paid && !begins_step && next.reason != shop::QueueChange::unavailable;
}

/// Makes single attempts.
class MailSender {
public:
    /// RFC 5321 (4.5.3.2.6) gives a server ten minutes to confirm a mail. Less patience would send copies.
    static constexpr base::Duration send_time = std::chrono::minutes(11);
    /// Otherwise a shop that switches mail off and on again would send all mails of the time between.
    static constexpr std::int64_t age_seconds_max = std::int64_t{7} * 86'400;

    struct Attempt {
        MailResult result = MailResult::failed;
        std::string reason = {};
        std::string outcome = {};    ///< for bookstored_mails_total, if the mail ends with this attempt
        int status = 0;              ///< of the server
        bool has_message = false;    ///< see outside::Reply
        bool is_held = false;        ///< the server was not asked
        bool may_be_address = false; ///< the server has refused the recipient

        bool is_last() const { return result == MailResult::sent || result == MailResult::refused; }
    };

    explicit MailSender(const ServiceContext& context) : context_(context) {}

    /// The only place where the time of day gives a mail up.
    bool is_older(const UnsentMail& mail, std::int64_t seconds) const {
        const TrustedTime& time = *context_.node.time;
        return time.is_agreed() && shop::later_by(mail.since, seconds) < time.wall_now();
    }

    /// Sends `mail`; an obsolete mail counts as sent. If `hold` is set, any other mail fails with that
    /// reason.
    awaitable<Attempt> send(UnsentMail mail, std::string hold) {
        EditCustomer former;
        const Attempt attempt = co_await deliver(std::move(mail), std::move(hold), former.id);
        const base::TimePoint deadline = context_.node.scheduler.now() + JournalConsumer::handle_time;
        if (former.id != 0 && attempt.result == MailResult::sent) // or else ForgetCustomers erases it
            static_cast<void>(co_await context_.link.ask(method::edit_customer, former, deadline));
        co_return attempt;
    }

private:
    /// A notice to a former e-mail address sets `former` to the id of that address.
    awaitable<Attempt> deliver(UnsentMail mail, std::string hold, std::uint64_t& former) {
        const NodeContext& node = context_.node;
        auto written = co_await write(mail, former, node.scheduler.now() + JournalConsumer::handle_time);
        if (!written && written.error() == base::Errc::not_found)
            co_return Attempt{MailResult::refused, "a restore has lost the order", "lost_order"};
        if (!written && written.error() == boost::system::errc::bad_address)
            co_return Attempt{MailResult::refused, "the address is erased", "expired"};
        if (!written)
            co_return Attempt{MailResult::failed, "cannot read the order: " + written.error().message()};
        // No such domain can exist (RFC 6761, 6.4).
        if (written->to.empty() || base::lower_ascii(written->to).ends_with(".invalid"))
            co_return Attempt{MailResult::sent};
        if (is_older(mail, age_seconds_max)) {
            const std::string cause = mail.reason.empty() ? "" : ": " + mail.reason;
            co_return Attempt{MailResult::refused, "not sent within a week" + cause, "expired"};
        }
        if (shop::later_by(mail.since, age_seconds_max) < node.time->wall_now())
            co_return Attempt{MailResult::deferred,
                              "seems older than a week, but the hosts disagree on the time"};
        if (!hold.empty()) co_return Attempt{.reason = std::move(hold), .is_held = true};
        const outside::Reply reply = co_await node.outside->send(node.config.mail, std::move(*written),
                                                                 node.scheduler.now() + send_time);
        const MailResult result = outside::result_of_mail(reply);
        if (result == MailResult::sent) co_return Attempt{result, "", "sent", reply.status};
        co_return Attempt{result,
                          outside::describe_mail_failure(reply),
                          "refused",
                          reply.status,
                          reply.has_message,
                          false,
                          !reply.body.empty()};
    }

    shop::Settings settings() const {
        return settings_of(context_.node.config, context_.replica.state().settings());
    }

    /// The entry `first`, or the next one if the journal lacks it.
    Call<shop::Entry> entry_from(shop::EntryNumber first, base::TimePoint deadline) {
        const base::Selection selection =
            shop::OrderState::select_entries(shop::EntryNumber{number(first) - 1}, 1);
        CO_TRY(stored, co_await read_entries(context_.replica, selection, deadline));
        if (stored.entries.empty()) co_return base::Errc::storage_failed;
        co_return std::move(stored.entries.front().entry);
    }

    /// Returns the last entry of the change that `entry` belongs to. In the middle of a change, the order may
    /// still lack a payment or a refund, so a mail written from that state would show wrong amounts.
    Call<shop::EntryNumber> end_of_change(shop::Entry entry, base::TimePoint deadline) {
        const auto is_last = [&] { return entry.number == context_.replica.state().cursor().number; };
        for (;;) {
            // The journal is copied in pages, and a page may end in the middle of a change.
            if (is_last()) CO_CHECK(co_await context_.journal.catch_up(deadline));
            if (is_last()) co_return entry.number;
            CO_TRY(next, co_await entry_from(shop::EntryNumber{number(entry.number) + 1}, deadline));
            if (!is_same_change(entry, next)) co_return entry.number;
            entry = std::move(next);
        }
    }

    /// Without a recipient when the order has no e-mail address, or there is nothing to tell. bad_address:
    /// a former address was erased after its notice had failed.
    Call<outside::Mail> write(UnsentMail mail, std::uint64_t& former, base::TimePoint deadline) {
        if (mail.entry == shop::EntryNumber{}) co_return write_about_account(mail);
        CO_TRY(entry, co_await entry_from(mail.entry, deadline));
        if (entry.number != mail.entry) co_return base::Errc::storage_failed;
        if (const auto undone = entry.undone.value_or(shop::Undone()).entry; entry.undone && !entry.queue) {
            CO_TRY(step, co_await entry_from(undone, deadline));
            const bool was_told =
                outside::may_concern_customer(step) || (step.booking && step.booking->continues);
            if (step.number == undone && !was_told) co_return outside::Mail();
        }
        if (entry.type == shop::entry_type::reservation_released)
            co_return co_await write_about_payment(std::move(entry), deadline);
        // A second confirmation shows the order as it is now, and needs a Message-ID of its own.
        const bool is_second =
            mail.about == shop::email_corrected || mail.about == shop::confirmation_repeated;
        if (is_second) entry.at = mail.since;
        ReadOrderAnswer found;
        if (entry.order != shop::OrderNumber{}) {
            base::result<shop::EntryNumber> until = shop::EntryNumber{};
            if (!is_second) until = co_await end_of_change(entry, deadline);
            if (!until) co_return until.error();
            const ReadOrder wanted{entry.order, "", *until, !mail.is_for_staff()};
            const base::TimePoint now = context_.node.scheduler.now();
            auto read = co_await orders_.read(wanted, now + (deadline - now) / 2);
            if (!read)
                read = co_await context_.link.read(wanted, deadline); // it waits, and asks other replicas
            CO_TRY(answer, std::move(read));
            if (!answer.order && outside::may_concern_customer(entry)) co_return base::Errc::not_found;
            found = std::move(answer);
        }
        base::result<shop::Settings> used = settings();
        if (found.order) used = co_await context_.link.settings_for(*found.order, *used, deadline);
        if (!used) co_return used.error();
        const cluster::Config& config = context_.node.config;
        const papers::Shop sender = papers::Shop::of(config, *used);
        if (mail.is_for_staff())
            co_return outside::make_mail(config, used->name, entry,
                                         papers::letter_to_staff(sender, entry, found.order), std::nullopt);
        if (entry.type == shop::entry_type::customer_changed) {
            former = context_.replica.state().customers().id_of(shop::Customers::former_email_key(entry.key));
            CO_TRY(address, co_await read_customer(context_.replica, former, deadline));
            if (found.customer && !address && (!mail.reason.empty() || mail.since != entry.at))
                co_return make_error_code(boost::system::errc::bad_address);
            if (found.customer) found.customer = shop::Customer{"", address.value_or(shop::Customer()).email};
        }
        if (!found.order || !found.customer) co_return outside::Mail();
        CO_TRY(enclosures, co_await enclosures_of(entry, deadline));
        base::result<std::optional<shop::Billing>> billing;
        if (const std::uint64_t id = entry.invoice.value_or(shop::Invoice()).billing; id != 0)
            billing = co_await context_.link.ask(method::read_billing, id, deadline);
        if (!billing) co_return billing.error();
        const auto letter = papers::letter_to_customer(
            sender, entry, ShownOrder::of(*found.order, found.customer), enclosures.pages, *billing);
        co_return letter
            ? outside::make_mail(config, used->name, entry, *letter, found.customer, settings().email)
            : outside::Mail();
    }

    /// Writes the mail that tells a customer that the delayed payment of a checkout has failed.
    Call<outside::Mail> write_about_payment(shop::Entry entry, base::TimePoint deadline) {
        const std::uint64_t id = entry.checkout ? entry.checkout->customer : 0;
        CO_TRY(customer, co_await read_customer(context_.replica, id, deadline));
        if (!customer) co_return outside::Mail();
        const papers::Shop sender = papers::Shop::of(context_.node.config, settings());
        co_return outside::make_mail(context_.node.config, sender.name, entry,
                                     papers::letter_about_payment(sender, entry, customer->name), customer,
                                     sender.email);
    }

    /// A confirmation has the legal texts themselves, because a linked page can change.
    Call<FoundPages> enclosures_of(const shop::Entry& entry, base::TimePoint deadline) {
        const FoundPages none;
        if (entry.type != shop::entry_type::order_placed) co_return none;
        if (entry.number <= enclosures_read_at_ && context_.node.scheduler.now() < enclosures_expire_at_)
            co_return enclosures_;
        static const ReadPages wanted{std::vector<std::string>{"withdrawal", "terms"}};
        const shop::EntryNumber cursor = context_.replica.state().cursor().number;
        auto answer = co_await context_.link.ask(method::read_pages, wanted, deadline);
        if (!answer) co_return answer;
        enclosures_ = *answer;
        enclosures_read_at_ = cursor;
        enclosures_expire_at_ = context_.node.scheduler.now() + base::seconds(1);
        co_return answer;
    }

    outside::Mail write_about_account(const UnsentMail& mail) const {
        const cluster::Config& config = context_.node.config;
        const std::string refusal = context_.replica.state().outbox().stripe_refusal();
        if (refusal.empty()) return {};
        shop::Entry date;
        date.at = mail.since;
        return outside::make_mail(config, settings().name, date,
                                  papers::letter_about_account(papers::Shop::of(config, settings()), refusal),
                                  std::nullopt);
    }

    ServiceContext context_;
    OrderReader orders_{context_.replica, context_.journal};
    /// They serve the orders that were placed before they were read.
    FoundPages enclosures_;
    shop::EntryNumber enclosures_read_at_{};
    base::TimePoint enclosures_expire_at_{};
};

class Mailer final : public Service {
public:
    explicit Mailer(const ServiceContext& context)
        : node_(context.node),
          replica_(context.replica),
          journal_(context.journal),
          sender_(context),
          consumer_(make_service(
              context, {.name = "mail",
                        .wants = [this](const shop::Entry& entry) { return !mails_of(entry).empty(); },
                        .handle = std::bind_front(&Mailer::take, this),
                        .commit = std::bind_front(&Mailer::add_taken, this),
                        .queued = &outage_})),
          task_(node_, replica_,
                {.name = "outbox",
                 .pause = [this] { return base::milliseconds(sends_ ? 100 : 1'000); },
                 .observe = [this] { look(); }}) {}

    void start() override {
        serve(node_.transport, method::unsent_mails, std::bind_front(&Mailer::answer, this));
        if (sends_) consumer_->start();
        task_.start();
        look();
    }

    void stop() override {
        task_.stop();
        consumer_->stop();
        net::spawn(node_.executor, "sent mails", [this] { return remove_sent(); });
    }

    std::vector<std::string> stuck() const override {
        std::vector<std::string> all = consumer_->stuck();
        if (outage_.is_stuck() && leads()) all.push_back("mail is stuck in the outbox: " + server_reason_);
        return all;
    }

private:
    using Action = shop::ChangeMails::Action;
    using Attempt = MailSender::Attempt;
    using Failure = std::optional<std::string>;

    /// First attempts and repeated ones have a lane each. A lane sends one mail after the other, but waits
    /// only this long for a slow one.
    static constexpr base::Duration slow_after = base::seconds(3);
    static constexpr std::size_t lane_mails_max = outside::mails_at_once_max / 2;
    /// After this many different mails have failed in a row, new ones wait for `server_`, too.
    static constexpr unsigned new_failures_max = 3;
    /// Sent mails leave the outbox together. A crash repeats those that have not left yet.
    static constexpr base::Duration removal_pause = base::milliseconds(50);
    static constexpr std::size_t unremoved_max = 32; ///< the next leader may send these again

    struct Running {
        base::TimePoint since{};
        bool is_repeated = false, is_for_staff = false;
    };
    struct Retry {
        Backoff backoff;
        bool blames_server = true; ///< it also waits for `server_`
        int status = -1;           ///< behind the stored reason
    };

    struct Conditions {
        std::uint64_t outbox_digest = 0;
        shop::EntryNumber cursor{};
        bool leads = false, knows_time = false;
        bool operator==(const Conditions&) const = default;
    };

    void look_at(base::TimePoint time) { next_look_ = std::min(next_look_, time); }
    shop::EntryNumber cursor() const {
        return replica_.state().follower("mail").value_or(shop::EntryNumber{});
    }
    const shop::Outbox& outbox() const { return replica_.state().outbox(); }
    bool leads() const { return task_.leads(); }
    base::TimePoint now() const { return node_.scheduler.now(); }
    base::TimePoint step_deadline() const { return now() + base::seconds(5); }

    // From the journal

    std::vector<UnsentMail> mails_of(const shop::Entry& entry) const {
        std::vector<UnsentMail> mails;
        const auto add = [&](std::string_view recipient) {
            mails.push_back(UnsentMail::of(entry.number, entry.order, entry.type, recipient, entry.at));
        };
        if (!node_.config.mail.staff.empty() && outside::concerns_staff(entry))
            add(shop::mail_recipient::staff);
        if (outside::may_concern_customer(entry)) add(shop::mail_recipient::customer);
        return mails;
    }

    awaitable<Failure> take(shop::Entry entry, base::TimePoint) {
        shop::ChangeMails command{Action::add, mails_of(entry)};
        if (outbox().is_full()) co_return "the outbox is full";
        taken_[entry.number] = shop::encode(command);
        co_return std::nullopt;
    }

    awaitable<Failure> add_taken(base::TimePoint deadline) {
        taken_.erase(taken_.begin(), taken_.upper_bound(cursor())); // another leader has added these
        if (MUTANT("drops-taken-mails") && taken_.size() > 1) taken_.erase(taken_.begin());
        if (taken_.empty()) co_return std::nullopt;
        replication::PackedStrings commands;
        for (const std::string& command : taken_ | std::views::values)
            commands.add(command);
        const auto applied = co_await replica_.propose_all(std::move(commands), deadline);
        if (!applied) co_return "cannot store the mail: " + applied.error().message();
        const std::string done = shop::encode(shop::OrderOutcome{shop::Done{}});
        for (const std::string_view outcome : applied->outcomes)
            if (outcome != done) co_return "the outbox is full";
        taken_.clear();
        co_return std::nullopt;
    }

    // From the outbox

    /// Reads the outbox only after a change, or when a mail is due.
    void look() {
        const Conditions conditions{outbox().digest(), cursor(), leads(), node_.time->is_known()};
        if (std::exchange(conditions_, conditions) == conditions && now() < next_look_) return;
        next_look_ = base::TimePoint::max();
        std::erase_if(retries_,
                      [this](const auto& one) { return !leads() || outbox().find(one.first) == nullptr; });
        if (std::ranges::none_of(retries_, [](const auto& one) { return one.second.blames_server; }))
            end_outage({});
        double waiting = 0, failed = 0;
        if (leads())
            for (const UnsentMail& mail : outbox().mails())
                if (!mail.reason.empty()) ++(mail.is_waiting() ? waiting : failed);
        waiting_.Set(waiting);
        failed_.Set(failed);
        fill_lane(false);
        fill_lane(true);
    }

    void fill_lane(bool repeated) {
        std::size_t slow = 0;
        bool staff_is_busy = false; // it gets a note of every order, and must not fill the lane
        for (const auto& [id, one] : running_) {
            if (one.is_repeated != repeated) continue;
            if (now() < one.since + slow_after) return look_at(one.since + slow_after);
            if (++slow == lane_mails_max) return;
            staff_is_busy = staff_is_busy || one.is_for_staff;
        }
        if (!sends_ || !leads() || !node_.time->is_known() || sent_.size() >= unremoved_max) return;
        const UnsentMail* mail = next_mail(repeated, staff_is_busy);
        if (mail == nullptr) return;
        running_[mail->id] = {now(), repeated, mail->is_for_staff()};
        look_at(now() + slow_after);
        net::spawn(node_.executor, "mail", [this, id = mail->id, repeated] { return run(id, repeated); });
    }

    /// The first new mail, or the repeated one that has been due for longest.
    const UnsentMail* next_mail(bool repeated, bool staff_is_busy) {
        // The follower may add the mails behind its cursor once more.
        const shop::EntryNumber last = cursor();
        const UnsentMail* next = nullptr;
        base::TimePoint due = now();
        for (const UnsentMail& mail : outbox().mails()) {
            if (mail.entry > last) break;
            if (mail.reason.empty() == repeated || !mail.is_waiting() || running_.contains(mail.id) ||
                sent_.contains(mail.id) || (staff_is_busy && mail.is_for_staff()) ||
                outbox().follows_another(mail))
                continue;
            if (!repeated) return &mail;
            const Retry& retry = retries_[mail.id];
            look_at(std::max(retry.backoff.next_attempt, retry.blames_server ? server_.next_attempt : now()));
            if (retry.backoff.next_attempt >= due || (retry.blames_server && now() < server_.next_attempt))
                continue;
            due = retry.backoff.next_attempt;
            next = &mail;
        }
        return next;
    }

    awaitable<void> run(std::uint64_t id, bool repeated) {
        // Wait for a read barrier: a new leader may still be applying entries, and a deposed leader may not
        // know that it is deposed.
        const auto current = co_await replica_.read_barrier(step_deadline());
        if (const UnsentMail* found = outbox().find(id);
            current && leads() && found != nullptr && found->is_waiting()) {
            const UnsentMail mail = *found;
            const std::string hold = !repeated && new_failures_ >= new_failures_max ? server_reason_ : "";
            Attempt attempt;
            try {
                attempt = co_await sender_.send(mail, hold);
            } catch (const std::exception& error) {
                attempt.reason = std::string("cannot write the mail: ") + error.what();
            }
            // The texts of failures have durations, so only another status is worth a command.
            const bool is_news =
                attempt.is_last() || mail.reason.empty() || retries_[id].status != attempt.status;
            if (!attempt.is_held) plan_retry(id, attempt);
            if (is_news) {
                report(mail, attempt);
                co_await store(mail, attempt);
            }
        }
        running_.erase(id);
        look_at(now());
        if (current) fill_lane(repeated);
    }

    void end_outage(base::Duration pause) {
        server_ = {.pause = pause};
        outage_ = {};
        new_failures_ = 0;
    }

    /// Mails that may fail because of the server take turns, so a used quota costs one connection a minute.
    void plan_retry(std::uint64_t id, const Attempt& attempt) {
        if (attempt.status == 250) end_outage(server_.pause / 2); // a rolling quota may refuse the next one
        if (attempt.is_last()) {
            retries_.erase(id);
            return;
        }
        Retry& retry = retries_[id];
        retry.backoff.fail(now(), node_.random);
        retry.status = attempt.status;
        retry.blames_server = attempt.result == MailResult::failed;
        if (!retry.blames_server) return;
        server_reason_ = attempt.reason;
        if (retry.backoff.failures == 1) ++new_failures_;
        if (now() < server_.next_attempt) return;
        server_.fail(now(), node_.random);
        outage_.count(new_failures_ > (attempt.may_be_address ? 1u : 0u), now()); // one typo is no outage
    }

    /// Tries for as long as this replica leads.
    awaitable<void> store(UnsentMail mail, Attempt attempt) {
        const bool refused = attempt.result == MailResult::refused;
        if (refused) mail.status = shop::mail_status::failed;
        if (mail.about == shop::entry_type::customer_changed) attempt.reason.insert(0, "former address: ");
        mail.reason = attempt.reason.substr(0, shop::failure_bytes_max);
        std::ranges::replace_if(mail.reason, [](unsigned char c) { return c < ' ' || c > '~'; }, '?');
        const bool leaves = attempt.result == MailResult::sent || (refused && MUTANT("drops-refused-mail"));
        shop::ChangeMails command{leaves ? Action::remove : Action::update};
        command.mails.push_back(mail);
        if (leaves) {
            sent_[mail.id] = shop::encode(command);
            if (!std::exchange(removes_, true))
                net::spawn(node_.executor, "sent mails", [this] { return keep_removing(); });
            if (task_.stopped()) co_await remove_sent();
            co_return;
        }
        while (replica_.leading()) {
            const auto applied = co_await replica_.propose(shop::encode(command), step_deadline());
            if (applied || task_.stopped()) break;
            co_await net::sleep_until(node_.scheduler, now() + Backoff::pause_min);
        }
    }

    /// A sent mail that stays in the outbox is sent again, by the next leader.
    awaitable<void> keep_removing() {
        while (!sent_.empty() && leads()) {
            co_await remove_sent();
            co_await net::sleep_until(node_.scheduler, now() + removal_pause);
        }
        if (!task_.stopped()) sent_.clear();
        removes_ = false;
    }

    awaitable<void> remove_sent() {
        const std::map<std::uint64_t, std::string> removed = sent_;
        replication::PackedStrings commands;
        for (const std::string& command : removed | std::views::values)
            commands.add(command);
        if (commands.empty()) co_return;
        const auto applied = co_await replica_.propose_all(std::move(commands), step_deadline());
        if (!applied) co_return;
        std::erase_if(sent_, [&](const auto& one) { return removed.contains(one.first); });
        fill_lane(false);
    }

    // For the staff

    void report(const UnsentMail& mail, const Attempt& attempt) {
        if (attempt.is_last() && !attempt.outcome.empty())
            node_.metrics
                .counter("bookstored_mails_total", "Mails, by how they ended.",
                         {{"outcome", attempt.outcome}})
                .Increment();
        if (attempt.result == MailResult::sent) return;
        base::log::warning(attempt.is_last() ? "skipping a mail" : "cannot send a mail; will try again",
                           {{"order", number(mail.order)},
                            {"entry", number(mail.entry)},
                            {"recipient", mail.recipient},
                            {"reason", attempt.reason}});
    }

    Call<UnsentMails> answer(MailsRequest request, base::TimePoint deadline) {
        UnsentMails found;
        if (request.action) {
            shop::ChangeMails command{
                *request.action, {}, request.order, node_.scheduler.wall_now(), request.key_hash};
            if (command.action == Action::confirm) {
                CO_CHECK(co_await journal_.catch_up(deadline));
                const base::Selection placement = shop::OrderState::select_entries({}, 1, request.order);
                CO_TRY(stored, co_await read_entries(replica_, placement, deadline));
                if (stored.entries.empty()) co_return base::Errc::storage_failed;
                command.mails.push_back(UnsentMail::of(stored.entries.front().entry.number, request.order,
                                                       std::string(shop::confirmation_repeated),
                                                       shop::mail_recipient::customer, command.at));
            }
            CO_TRY(applied, co_await replica_.propose_anywhere(shop::encode(command), deadline));
            if (applied.outcome == shop::encode(shop::OrderOutcome{shop::InvalidCommand{}}))
                co_return base::Errc::overloaded;
            found.key_reused = applied.outcome == shop::encode(shop::OrderOutcome{shop::KeyReused{}});
        }
        CO_CHECK(co_await replica_.read_barrier(deadline));
        found.mails = outbox().problems(request.order);
        found.total = found.mails.size();
        found.mails.resize(std::min(found.mails.size(), UnsentMails::count_max));
        co_return found;
    }

    prometheus::Gauge& unsent_gauge(std::string_view status) const {
        return node_.metrics.gauge("bookstored_unsent_mails",
                                   "Mails whose last attempt failed, at the order group's leader.",
                                   {{"status", std::string(status)}});
    }

    NodeContext node_;
    OrderReplica& replica_;
    JournalReader& journal_;
    const bool sends_ = node_.outside != nullptr && !node_.config.mail.server.empty();
    MailSender sender_;
    Backoff server_;            ///< of the failures that all mails may share
    unsigned new_failures_ = 0; ///< mails that have had their first failure since the server took one
    Backoff outage_; ///< counts from the first of those, so one old mail does not make all mail stuck
    std::string server_reason_;
    std::unique_ptr<Service> consumer_;
    prometheus::Gauge& waiting_ = unsent_gauge(shop::mail_status::waiting);
    prometheus::Gauge& failed_ = unsent_gauge(shop::mail_status::failed);
    LeaderTask task_;       ///< it has no run, because mails are sent side by side
    Conditions conditions_; ///< at the last look
    base::TimePoint next_look_{};
    std::map<shop::EntryNumber, std::string> taken_; ///< the commands that add the mails of these entries
    std::map<std::uint64_t, std::string> sent_;      ///< the commands that remove the mails with these ids
    bool removes_ = false;
    std::map<std::uint64_t, Running> running_;
    std::map<std::uint64_t, Retry> retries_;
};

} // namespace

std::unique_ptr<Service> make_mailer(const ServiceContext& context) {
    return std::make_unique<Mailer>(context);
}

} // namespace bookstore::roles::order
