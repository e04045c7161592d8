#pragma once
/// \file
/// The deliberate defects that MUTANT() marks in the source. Only a simulator's main file includes this.
#include <algorithm>
#include <array>
#include <cstdlib>
#include <iostream>

#include <bookstore/platform/base/mutant.hpp>

std::string_view bookstore::base::active_mutant;

namespace bookstore::sim {

struct Mutant {
    std::string_view name;
    std::string_view simulator; ///< the one that must find it
    std::string_view defect;
};

inline constexpr std::array mutants{
    Mutant{"commits-former-terms", "raft", "commits an entry of a former term by counting its copies"},
    Mutant{"acks-stale-tail", "raft", "acknowledges the whole log instead of what the request matched"},
    Mutant{"commits-last-only", "raft", "tries to commit the last index only"},
    Mutant{"hides-term-in-refusal", "raft", "refuses a pre-vote without sending its own term"},
    Mutant{"appends-below-base", "raft", "takes entries below the compacted prefix for those after it"},
    Mutant{"acks-before-sync", "raft", "acknowledges entries before they are durable"},
    Mutant{"votes-before-sync", "raft", "answers a vote request before the vote is durable"},
    Mutant{"forgets-contact", "raft", "grants votes right after a restart"},
    Mutant{"dates-lease-by-answer", "raft", "counts the lease from the arrival of the answers"},
    Mutant{"keeps-lease-in-transfer", "raft", "trusts its lease after it sent TimeoutNow"},
    Mutant{"resumes-same-term", "raft", "continues in the same term after a failed transfer of leadership"},
    Mutant{"reads-without-confirmation", "raft", "answers reads without confirming that it still leads"},
    Mutant{"forgets-own-disk", "raft", "counts its own copy before it is durable"},
    Mutant{"ignores-log-in-vote", "raft", "votes for candidates whose log is behind"},
    Mutant{"configures-at-commit", "raft", "uses a configuration only once it is committed"},
    Mutant{"changes-twice", "raft", "starts a change before the previous one is committed"},
    Mutant{"changes-before-own-commit", "raft", "starts a change before an entry of its term is committed"},
    Mutant{"keeps-truncated-configuration", "raft", "keeps a configuration whose entry was truncated"},
    Mutant{"counts-learners", "raft", "counts copies that learners hold"},
    Mutant{"counts-early-votes", "raft", "counts the vote of a learner that is not promoted yet"},
    Mutant{"ignores-old-programs", "raft", "raises the feature level although a member does not support it"},
    Mutant{"ignores-lost-entries", "raft", "lets a log that lost acknowledged entries keep its vote"},
    Mutant{"trusts-old-refusals", "raft", "takes a refusal from before an acknowledgement for a lost log"},

    Mutant{"fills-despite-fence", "shop", "a frontend caches an answer that is older than its fence"},
    Mutant{"counts-lease-from-answer", "shop", "a lease starts at the answer instead of before the request"},
    Mutant{"hits-without-lease", "shop", "a frontend serves from its cache without a valid lease"},
    Mutant{"misses-without-fence", "shop", "a cache miss accepts the state of any replica, however old"},
    Mutant{"claims-unreached-version", "shop", "a replica claims to have reached the fence, and has not"},
    Mutant{"ignores-predecessors-leases", "shop", "a new leader ignores the leases of its predecessor"},
    Mutant{"forgets-deposed-renewals", "shop",
           "a new leader forgets that its predecessor may still renew leases"},
    Mutant{"admits-unconfirmed", "shop", "a deposed leader admits a frontend that has restarted"},
    Mutant{"refusal-hides-unknown", "shop",
           "a purchase is called not done although an earlier attempt may have sold"},
    Mutant{"admits-twin", "shop", "a second frontend with the same id gets a lease"},
    Mutant{"takes-refusal-for-death", "shop", "a refused connection ends a frontend's lease"},
    Mutant{"counts-death-as-registration", "shop",
           "a new leader does not wait for a frontend that has once died"},
    Mutant{"forgets-added-frontends", "shop", "a new leader waits only for the frontends of its first file"},
    Mutant{"invalidates-after-proposal", "shop", "the leader proposes before it tells the frontends"},
    Mutant{"registers-at-committed", "shop",
           "a registration's fence is the committed, not the proposed index"},
    Mutant{"keeps-topics", "shop", "a new topic does not invalidate the cached list of topics"},
    Mutant{"keeps-corrected-lists", "shop", "a correction invalidates only the answers that show the book"},
    Mutant{"ignores-isbn-in-tags", "shop", "a stock change that names an ISBN does not invalidate its book"},
    Mutant{"keeps-old-settings", "shop", "a save does not invalidate the frontends' settings"},
    Mutant{"keeps-old-pages", "shop", "a change of the owner's page invalidates nothing"},
    Mutant{"keeps-outdated-parts", "shop", "a page is cached although one of its parts was invalidated"},
    Mutant{"joins-outdated-page", "shop", "a reader gets a page whose reads began before an invalidation"},
    Mutant{"reuses-outdated-page", "shop", "a rendered page is used again although its parts have changed"},
    Mutant{"keeps-old-staff", "shop", "a removal does not invalidate the frontends' staff"},
    Mutant{"settings-without-lease", "shop", "a frontend uses settings and staff after its lease has ended"},
    Mutant{"overwrites-settings", "shop", "a save replaces one that it has not seen"},
    Mutant{"trusts-frontend-tariff", "shop", "a checkout is made although a save has overtaken it"},
    Mutant{"retries-with-fresh-key", "shop", "a frontend repeats a purchase under another key"},
    Mutant{"takes-copies-again", "shop", "a repeated sale takes copies once more"},
    Mutant{"changes-again", "shop", "a repeated change of a book is made once more"},
    Mutant{"forgets-keys-early", "shop", "keys of confirmed sales are forgotten at once"},
    Mutant{"ignores-checksum", "shop", "a stored order is returned although it does not match its checksum"},
    Mutant{"never-reconciles", "shop", "nobody records the sales whose purchase was interrupted"},
    Mutant{"guesses-out-of-stock", "shop", "an unknown outcome is reported as out of stock"},
    Mutant{"skips-entry", "shop", "the order group leaves out an entry of the journal"},
    Mutant{"applies-entry-twice", "shop", "the order group takes entries that it has already"},
    Mutant{"reads-without-waiting", "shop", "a read of orders or entries does not wait for the journal"},
    Mutant{"reads-stale-customer", "shop", "a read of personal data waits for the journal only"},
    Mutant{"admits-other-shop", "shop", "a process accepts the messages of another shop"},
    Mutant{"forgets-digest", "shop", "a changed book stays in the digest as it was"},
    Mutant{"ignores-expected-total", "shop", "a checkout is made although its total is not the accepted one"},
    Mutant{"asks-without-stock", "shop", "the leader agrees to a checkout of books that are sold out"},
    Mutant{"swaps-batched-answers", "shop", "two checkouts in one call get each other's answers"},
    Mutant{"forgets-ordered-checkout", "shop", "a repeated checkout that has become an order is refused"},
    Mutant{"forgets-refused-checkout", "shop", "a late attempt orders although its checkout was refused"},
    Mutant{"drops-taken-mails", "shop", "the cursor passes a page whose mails are not all in the outbox"},
    Mutant{"reprices-reservation", "shop", "a reservation is bought at the prices of that moment"},
    Mutant{"releases-on-timer", "shop", "a timer alone releases copies that can still be paid"},
    Mutant{"drops-refused-mail", "shop", "a refused mail leaves the outbox, so the staff does not see it"},
    Mutant{"refunds-again", "shop", "a new leader repeats a refund without looking for the first one"},
    Mutant{"forgets-payments", "shop", "a repeated event of a forgotten checkout is refunded"},
    Mutant{"ignores-late-payment", "shop", "a payment for a released checkout is dropped"},
    Mutant{"trusts-webhooks-alone", "shop", "nobody asks Stripe about a session whose event was lost"},
    Mutant{"refunds-at-average-rate", "shop", "a refund for some lines lowers the charges of all"},
    Mutant{"repeats-invoice-number", "shop", "a new leader gives the last invoice number again"},
    Mutant{"overtakes-queue", "shop", "a walk-in buyer overtakes the queue"},
    Mutant{"gives-copy-twice", "shop", "a copy is given twice after a change of leader"},
    Mutant{"takes-from-oldest", "shop", "a shortfall takes the copies of the oldest order"},
    Mutant{"keeps-reserved-copies", "shop", "reserved copies of an undone delivery return to the stock"},
    Mutant{"undo-keeps-stock", "shop", "an undoing leaves the copies where its step has put them"},
    Mutant{"keeps-whole-discount", "shop", "a returned copy leaves its discount to the others"},
    Mutant{"forgets-refund-purpose", "shop", "a discount claims the refund of a returned copy"},
    Mutant{"keeps-write-off", "shop", "a write-off stays although the money has come"},
    Mutant{"overdraws-gift-card", "shop", "a gift card pays more than it has"},
    Mutant{"keeps-later-year", "shop", "invoice numbers never go back to the year of their date"},
    Mutant{"trusts-own-clock", "shop", "each process believes the clock of its host, and every stamp"},
    Mutant{"repeats-epoch", "shop", "only a frontend's own clock tells it that its lease was interrupted"},
    Mutant{"trusts-cached-token", "shop", "a frontend accepts a change by the staff in its cache"},
    Mutant{"trusts-stopped-clock", "shop", "a leader confirms reads by its lease"},
    Mutant{"takes-no-detour", "shop", "calls never go around a cut link"},
    Mutant{"sends-small-probes", "shop", "no probe notices a link that loses all large packets"},
    Mutant{"skips-probation", "shop", "a frontend that misses invalidations gets lease after lease"},
    Mutant{"forgets-probation", "shop", "the wait of a frontend that keeps crashing does not grow"},
    Mutant{"keeps-slow-frontend", "shop", "every write waits for a slow frontend"},
    Mutant{"keeps-slow-leader", "shop", "a leader stays although it is too slow for a lease"},
    Mutant{"ignores-successors-links", "shop", "a slow leader hands over to a replica that is as slow"},
    Mutant{"keeps-slow-link", "shop", "calls never go around a slow link"},
    Mutant{"keeps-stripe-calls", "shop", "a frontend that cannot reach Stripe asks no other"},
    Mutant{"abandons-slow-attempt", "shop", "an attempt ends after its share of the time"},
    Mutant{"refuses-in-lease-gap", "shop", "a leader sends a frontend away in a gap of its own lease"},
    Mutant{"excuses-slow-neighbours", "shop", "two slow frontends excuse each other"},
    Mutant{"keeps-unconnected-leader", "shop", "a leader stays although it cannot connect to the outside"},
    Mutant{"ready-while-behind", "shop", "a replica that gets no entries is ready"},
    Mutant{"asks-slow-replica", "shop", "a slow replica gets its share of the requests"},
    Mutant{"pages-need-orders", "shop", "a frontend without order servers closes its public listener"},
    Mutant{"ignores-orders-ahead", "shop", "a catalog that is behind the order group takes nothing over"},
    Mutant{"sells-before-comparing", "shop",
           "a new leader sells before the order group has named its cursor"},
    Mutant{"sends-no-keep-alive", "shop", "a leader's heartbeats wait behind large entries"},
};

/// False when there is no such defect.
inline bool activate_mutant(std::string_view name) {
    const auto found = std::ranges::find(mutants, name, &Mutant::name);
    if (found != mutants.end()) base::active_mutant = found->name;
    return found != mutants.end();
}

[[noreturn]] inline void list_mutants(std::string_view simulator) {
    for (const auto& mutant : mutants)
        if (mutant.simulator == simulator) std::cout << mutant.name << '\n';
    std::cout.flush();
    std::exit(0);
}

} // namespace bookstore::sim
