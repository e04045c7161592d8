#include "roles/frontend/purchase_handler.hpp"

#include <prometheus/counter.h>

#include <bookstore/platform/base/mutant.hpp>
#include <bookstore/platform/http/problem.hpp>
#include <bookstore/platform/http/router.hpp>
#include <bookstore/platform/net/loop.hpp>

#include "roles/frontend/routes.hpp"
#include "roles/frontend/status/event_feed.hpp"
#include "roles/group/debug_log.hpp"

namespace bookstore::roles::frontend {

using boost::asio::awaitable;

/// Sends one purchase to replica after replica, until one returns its outcome.
class PurchaseHandler::PurchaseAttempt final : public PendingPurchase,
                                               public std::enable_shared_from_this<PurchaseAttempt> {
public:
    PurchaseAttempt(PurchaseHandler& handler, Purchase wanted, Confirmation answers, ToResponse to_response,
                    const http::Request& request, http::Responder responder)
        : PendingPurchase(std::move(wanted)),
          handler_(handler),
          to_response_(to_response),
          timed_(wants_timing(request)),
          has_credential_(http::bearer(request.headers).has_value()),
          is_person_(request.person.has_value()),
          confirms_embargo_(confirms_embargo(handler.context_.config, request, answers)),
          admitted_(is_staff(handler.context_.config, request)),
          began_(handler.context_.scheduler.now()),
          attempts_(handler.context_, handler.selector_, handler.budget_, cluster::Role::order,
                    request.deadline, purchase_retries),
          responder_(std::move(responder)) {
        last_deadline = request.deadline;
    }

    void start() {
        if (admitted_ || !handler_.settings_.delays_purchases()) return admit();
        const auto waiting = [self = shared_from_this()] { return wait_for_settings(self); };
        net::spawn(handler_.context_.executor, "purchase", waiting);
    }

    void admit() {
        if (is_closed()) return refuse_as_closed();
        dispatch(attempts_.try_next(handler_.batcher_.open_batch()));
    }

    void on_response(const Answer& answer) override {
        if (is_decided_) return;
        if (answer) {
            is_decided_ = true;
            attempts_.answered(attempt_);
            if (answer->result == PurchaseAnswer::Result::needs_day) {
                const auto selling = [self = shared_from_this()] { return sell_with_day(self); };
                return net::spawn(handler_.context_.executor, "purchase with a day", selling);
            }
            if (answer->result != PurchaseAnswer::Result::repeated) return complete(answer);
            const auto reading = [self = shared_from_this(), first = *answer] {
                return answer_from_order(self, first);
            };
            return net::spawn(handler_.context_.executor, "repeated purchase", reading);
        }
        if (!attempts_.failed(attempt_, answer.error())) return complete(attempts_.failure());
        handler_.metrics_.purchase_retries.Increment();
        if (MUTANT("retries-with-fresh-key")) purchase.key = handler_.context_.random.uuid();
        dispatch(attempts_.try_next());
    }

private:
    bool is_closed() const { return !admitted_ && handler_.settings_.selling() != Selling::without_payment; }
    static awaitable<void> wait_for_settings(std::shared_ptr<PurchaseAttempt> self) {
        const auto current = co_await self->handler_.settings_.read(self->last_deadline);
        if (current)
            self->admit();
        else
            self->complete(current.error());
    }
    void refuse(http::Response response) {
        --handler_.in_flight_;
        std::move(responder_).send(std::move(response));
    }
    void refuse_as_closed() { refuse(shop_closed(handler_.settings_, has_credential_)); }
    void dispatch(const std::optional<ReplicaAttempts::Attempt>& attempt) {
        if (attempt) return send(*attempt);
        const auto waiting = [self = shared_from_this()] { return wait_for_replica(self); };
        net::spawn(handler_.context_.executor, "purchase", waiting);
    }
    static awaitable<void> wait_for_replica(std::shared_ptr<PurchaseAttempt> self) {
        const auto attempt = co_await self->attempts_.next();
        if (self->is_decided_) co_return;
        if (attempt)
            self->send(*attempt);
        else
            self->complete(self->attempts_.failure());
    }
    static awaitable<void> answer_from_order(std::shared_ptr<PurchaseAttempt> self, PurchaseAnswer first) {
        const FindOrderRequest order{shop::number(first.order.number)};
        const auto found = co_await self->handler_.link_.ask(method::find_order, order, self->last_deadline);
        self->complete(answer_repeated(self->purchase, first, found));
    }
    /// Sends the purchase with today's date, for the embargo check. It goes straight to the catalog, because
    /// order servers do not know the shop's time zone.
    static awaitable<void> sell_with_day(std::shared_ptr<PurchaseAttempt> self) {
        PurchaseHandler& handler = self->handler_;
        const auto view = co_await handler.settings_.read(self->last_deadline);
        if (!view) co_return self->complete(base::Errc::outcome_unknown);
        const shop::ShopDay day = self->confirms_embargo_ ? shop::after_every_embargo
                                                          : handler.link_.today((*view)->settings.time_zone);
        shop::EncodedCommand command(
            shop::encode(purchase_command(self->purchase, handler.context_.scheduler.wall_now(), day)));
        auto outcome = co_await handler.link_.propose(std::move(command), self->last_deadline);
        if (!outcome) co_return self->complete(base::Errc::outcome_unknown);
        if (outcome->is<shop::NeedsConfirmation>()) co_return self->refuse(change_response(*outcome, 0));

        const Answer answer = purchase_answer(self->purchase, outcome->variant());
        if (!answer || answer->result != PurchaseAnswer::Result::repeated) co_return self->complete(answer);
        co_await answer_from_order(self, *answer);
    }
    void send(const ReplicaAttempts::Attempt& attempt) {
        if (is_closed()) return refuse_as_closed(); // a new frontend knows only now that a replica is up
        admitted_ = true;
        attempt_ = attempt;
        handler_.batcher_.send(attempt.replica, shared_from_this(), attempt.deadline);
    }
    void complete(const Answer& answer) {
        is_decided_ = true;
        const base::Duration took = handler_.context_.scheduler.now() - began_;
        handler_.metrics_.purchase_finished(answer, took);
        log_purchase(purchase, answer, took,
                     attempt_.endpoint != nullptr ? std::optional(attempt_.replica) : std::nullopt);
        if (!answer) handler_.events_.purchase_failed();
        --handler_.in_flight_;
        auto response = handler_.response(to_response_, answer, purchase.key);
        if (is_person_) hide_key(response);
        if (timed_ && answer) add_times(response, answer->times);
        std::move(responder_).send(std::move(response));
    }

    PurchaseHandler& handler_;
    const ToResponse to_response_;
    const bool timed_, has_credential_; ///< the client asks for the time of each tier
    const bool is_person_, confirms_embargo_;
    bool admitted_;           ///< it is from the staff, or was sent already and may have bought
    bool is_decided_ = false; ///< answers to its other attempts no longer count
    const base::TimePoint began_;
    ReplicaAttempts attempts_;
    ReplicaAttempts::Attempt attempt_;
    http::Responder responder_;
};

PurchaseHandler::PurchaseHandler(ShopLink& link, ReplicaSelector& selector, cluster::RetryBudget& budget,
                                 SettingsCache& settings, FrontendMetrics& metrics, EventFeed& events)
    : context_(link.context()),
      link_(link),
      selector_(selector),
      budget_(budget),
      settings_(settings),
      metrics_(metrics),
      events_(events),
      batcher_(context_) {}

void PurchaseHandler::start(ToResponse to_response, Purchase purchase, Confirmation answers,
                            const http::Request& request, http::Responder responder) {
    if (auto refusal = set_key(purchase, request, context_.random))
        return std::move(responder).send(std::move(*refusal));
    if (in_flight_ >= in_flight_max) {
        metrics_.purchase_refused();
        return std::move(responder).send(response(to_response, base::Errc::overloaded, purchase.key));
    }
    ++in_flight_;
    std::make_shared<PurchaseAttempt>(*this, std::move(purchase), answers, to_response, request,
                                      std::move(responder))
        ->start();
}

http::Response PurchaseHandler::response(ToResponse to_response, const Answer& answer,
                                         const std::string& key) const {
    auto response = to_response(answer);
    if (answer) return response;
    selector_.note_refusal(answer.error());
    if (answer.error() == base::Errc::overloaded)
        if (const std::string full = selector_.full_disks(); !full.empty())
            response = disk_full_response(full);
    // A client that sent no key needs ours to repeat the purchase safely.
    if (response.status == 503) response.with("Idempotency-Key", key);
    return response;
}

} // namespace bookstore::roles::frontend
