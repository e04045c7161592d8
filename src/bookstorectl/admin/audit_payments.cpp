#include "bookstorectl/admin/audit_payments.hpp"

#include <algorithm>

#include <boost/algorithm/string/join.hpp>

#include <bookstore/cluster/secret_file.hpp>
#include <bookstore/services/outside/stripe_client.hpp>

#include "bookstorectl/admin/backup.hpp"
#include "bookstorectl/replicas.hpp"
#include "bookstorectl/shop_api.hpp"

namespace bookstore::ctl {

using boost::asio::awaitable;
namespace stripe = outside::stripe;

void PaymentComparison::add(const shop::Entry& entry) {
    namespace type = shop::entry_type;
    if (entry.type == type::shop_restored) restored_ = entry.number;
    if (entry.booking && entry.booking->unexplained != 0)
        unexplained_[entry.order] += entry.booking->unexplained;
    if (entry.payment_id.empty() || entry.type == type::payment_adjusted) return;
    if (is_live_ && entry.is_test()) tests_.insert(entry.payment_id);
    if (tests_.contains(entry.payment_id)) return;
    Payment& payment = payments_[entry.payment_id];
    const bool is_stray = entry.order == shop::OrderNumber{};
    const std::string use = is_stray ? "a stray payment" : "order " + decimal(entry.order);
    if (std::ranges::count(payment.uses, use) == 0) payment.uses.push_back(use);
    if (is_stray ? payment.shop.amount == 0 : entry.type == type::order_placed) {
        payment.shop.amount = entry.total.value_or(0) - (entry.checkout ? entry.checkout->paid_by_card() : 0);
        payment.shop.currency = entry.checkout ? entry.checkout->currency : entry.currency.text();
    }
    payment.order = entry.order;
    const bool takes_back = entry.type == type::refund_failed || entry.type == type::refund_covered;
    payment.shop.refunded += takes_back ? -entry.refund : entry.refund;
    payment.is_with_staff = is_stray && entry.type != shop::entry_type::payment_refunded;
}

void PaymentComparison::add(const stripe::Session& session) {
    if (session.state != stripe::Session::State::paid) return;
    if (!session.concerns(url_, shop_id_) && !payments_.contains(session.payment_id)) return;
    payments_[session.payment_id].stripe = {session.amount, session.currency};
}

void PaymentComparison::add(const stripe::Refund& refund) {
    const auto payment = payments_.find(refund.payment_id);
    if (payment == payments_.end() || refund.failed) return;
    payment->second.stripe.refunded += refund.amount;
    if (refund.entry > restored_) payment->second.refunded_since_restore += refund.amount;
}

std::vector<std::string> PaymentComparison::differences() const {
    const auto paid = [](const Side& side) { return std::to_string(side.amount) + " " + side.currency; };
    std::vector<std::string> all;
    for (const auto& [id, payment] : payments_) {
        const Side &ours = payment.shop, &theirs = payment.stripe;
        const std::string uses = boost::join(payment.uses, " and ");
        const auto lost = unexplained_.find(payment.order);
        const std::int64_t twice =
            lost == unexplained_.end() ? 0 : std::min(lost->second, payment.refunded_since_restore);
        std::string text = "payment " + id;
        if (payment.uses.empty())
            text += ": Stripe has " + paid(theirs) + ", and the shop has no order for it";
        else if (payment.uses.size() > 1)
            text += " counts twice: as " + uses;
        else if (theirs.amount == 0)
            text += " (" + uses + "): Stripe does not have it";
        else if (paid(ours) != paid(theirs))
            text += " (" + uses + "): " + paid(ours) + " in the shop, " + paid(theirs) + " at Stripe";
        else if (ours.refunded != theirs.refunded && !payment.is_with_staff)
            text += " (" + uses + "): refunds of " + std::to_string(ours.refunded) + " in the shop, " +
                    std::to_string(theirs.refunded) + " at Stripe";
        else if (twice > 0)
            text += " (" + uses + "): " + std::to_string(twice) +
                    " was refunded before a restore, and again after it";
        else
            continue;
        all.push_back(std::move(text));
    }
    return all;
}

namespace {

std::string read_stripe_key(const std::filesystem::path& file) {
    try {
        return cluster::read_one_secret(file);
    } catch (const std::invalid_argument& problem) {
        throw CommandFailed(file.string() + ": " + problem.what());
    }
}

/// Reads both sides. Its calls throw CommandFailed.
class PaymentReader {
public:
    PaymentReader(Context& context, cluster::StripeSettings settings, std::vector<ReplicaAddress> replicas,
                  std::uint64_t shop_id)
        : context_(context),
          settings_(std::move(settings)),
          replicas_(std::move(replicas)),
          secret_(read_cluster_secret(context.options)),
          network_(outside::make_curl_network(context.scheduler)),
          client_(*network_, context.scheduler, settings_, {spacing, spacing}),
          journal_(context.options.shop.checkout.url, shop_id, settings_.secret_key.find("_live_") == 2) {
        std::erase_if(replicas_, [](const ReplicaAddress& replica) { return replica.catalog(); });
    }

    awaitable<PaymentComparison> read() {
        for (bool more = true; more;)
            more = co_await read_journal_page();
        PaymentComparison comparison = journal_;
        co_await read_list<stripe::Session>(comparison, "complete");
        co_await read_list<stripe::Refund>(comparison, "");
        co_return comparison;
    }

private:
    static constexpr base::Duration spacing =
        base::milliseconds(200); ///< leaves most of the rate to the shop

    /// False at the end of the journal.
    awaitable<bool> read_journal_page() {
        std::string problem = "no order server is configured";
        for (std::size_t left = replicas_.size(); left > 0; --left, ++replica_) {
            const ReplicaAddress& replica = replicas_[replica_ % replicas_.size()];
            std::string target = "/v1/journal?after=" + decimal(after_);
            const auto answer =
                co_await send_to(context_, replica.endpoint, secret_, http::Verb::get, std::move(target));
            if (!answer || answer->status != 200) {
                problem = replica.name() + ": " + (answer ? problem_text(*answer) : answer.error().message());
                continue;
            }
            const std::vector<shop::Entry> entries = parse<EntryPage>(*answer).entries;
            for (const shop::Entry& entry : entries) {
                journal_.add(entry);
                after_ = entry.number;
                began_ = std::min(began_.value_or(entry.at), entry.at);
            }
            co_return !entries.empty();
        }
        throw CommandFailed("cannot read the journal (" + problem + ")");
    }

    template <typename Object>
    awaitable<void> read_list(PaymentComparison& into, std::string status) {
        constexpr int attempts_max = 3;
        constexpr std::int64_t clock_seconds = 3'600; // by which Stripe's clock may differ
        stripe::Filter filter{.status = std::move(status)};
        filter.since = shop::later_by(began_.value_or(context_.scheduler.wall_now()), -clock_seconds);
        for (int failures = 0; failures < attempts_max && !context_.interruption.happened();) {
            const base::TimePoint deadline = context_.scheduler.now() + context_.options.timeout;
            const auto page = co_await client_.page<Object>(filter, deadline);
            failures = page ? 0 : failures + 1;
            if (!page) continue;
            for (const Object& object : page->objects)
                into.add(object);
            if (!page->more) co_return;
            filter.after = page->objects.back().id;
        }
        throw CommandFailed(context_.interruption.happened() ? "interrupted" : client_.problem());
    }

    Context& context_;
    cluster::StripeSettings settings_;
    std::vector<ReplicaAddress> replicas_;
    std::string secret_;
    std::unique_ptr<outside::Network> network_;
    stripe::Client client_;
    std::size_t replica_ = 0;
    PaymentComparison journal_; ///< has the entries up to after_
    shop::EntryNumber after_{};
    std::optional<base::WallTime> began_;
};

} // namespace

awaitable<PaymentAudit> audit_payments(Context& context, base::TimePoint deadline) {
    PaymentAudit audit;
    cluster::StripeSettings settings = context.options.shop.stripe;
    if (settings.secret_key_file.empty()) co_return audit;
    try {
        auto replicas = co_await find_replicas(context);
        const bool rehearses = co_await is_rehearsal(context, replicas);
        if (rehearses) {
            audit.summary = ", a rehearsal without Stripe";
            co_return audit;
        }
        settings.secret_key = read_stripe_key(settings.secret_key_file);
        const std::uint64_t shop_id = co_await ask_shop_id(context, "");
        PaymentReader reader(context, std::move(settings), std::move(replicas), shop_id);
        for (bool is_first = true;; is_first = false) {
            const PaymentComparison comparison = co_await reader.read();
            std::vector<std::string> found = comparison.differences();
            if (!is_first)
                std::erase_if(found, [&](const std::string& text) {
                    return std::ranges::count(audit.differences, text) == 0;
                });
            audit.differences = std::move(found);
            audit.summary = ", " + std::to_string(comparison.size()) +
                            (comparison.size() == 1 ? " payment at Stripe" : " payments at Stripe");
            if (audit.differences.empty() || (!is_first && context.scheduler.now() >= deadline)) break;
            const bool interrupted = co_await context.interruption.sleep(base::seconds(1));
            if (interrupted) break;
        }
    } catch (const std::exception& failure) {
        audit = {.differences = {}, .failure = std::string("payments: ") + failure.what(), .summary = {}};
    }
    co_return audit;
}

} // namespace bookstore::ctl
