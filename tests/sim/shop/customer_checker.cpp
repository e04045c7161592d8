// Checks the personal data in answers. The journal does not have it, so only the times of requests order it.

#include <ranges>

#include "sim/shop/checkout_clients.hpp"
#include "sim/shop/payment_checker.hpp"

namespace bookstore::shopsim {
namespace {

/// The versions of one customer's data. Each has an e-mail address of its own; the erased one has none.
class CustomerHistory {
public:
    CustomerHistory(const std::string& key, const Observations& seen) : seen_(seen) {
        add_version(customer_with(key), 0, 0);
        versions_[""].earliest = seen.may_lose_customers() ? 1 : never;
    }

    void add_edit(const Exchange& edit) {
        if (edit.kind == Exchange::Kind::erase_customer) {
            versions_[""].earliest = std::min(versions_[""].earliest, edit.call);
            if (edit.id % 2 == 0)
                versions_[recipient].earliest = std::min(versions_[recipient].earliest, edit.call);
            return;
        }
        // An attempt that the client has given up may take effect at any time.
        add_version(edit.body, edit.call,
                    edit.call == edit.last_call ? edit.returned.value_or(never) : never);
    }

    /// `customer` is null when the answer shows that the data is erased.
    void add_answer(const Exchange& sent, const boost::json::value* customer) {
        const boost::json::value* given =
            customer == nullptr ? nullptr : customer->as_object().if_contains("email");
        const std::string email = customer == nullptr ? ""
                                  : given == nullptr  ? recipient
                                                      : std::string(given->as_string());
        const auto version = versions_.find(email);
        if (version == versions_.end() || version->second.earliest > *sent.returned ||
            (given != nullptr && customer->at("name") != version->second.name) ||
            (customer != nullptr && given == nullptr && !is_only_recipient(customer->as_object())))
            throw sim::Failure("no request explains the customer in " + describe(sent));
        const bool may_keep = sent.kind == Exchange::Kind::erase_customer && sent.id % 2 == 0;
        shown_.emplace_back(&sent, may_keep ? recipient : email);
    }
    /// A search by e-mail address has not found the customer.
    void add_miss(const Exchange& search) { misses_.push_back(&search); }

    void check() const {
        for (const auto& [sent, email] : shown_)
            if (const Exchange* newer = replaced_before(*sent, email);
                newer != nullptr && sent->kind != Exchange::Kind::erase_customer) // its answer shows no data
                throw sim::Failure("a stale customer: " + describe(*sent) + " after " + describe(*newer));
        for (const Exchange* search : misses_) {
            const auto explains = [&](const auto& version) {
                return version.first != search->key && version.second.earliest <= *search->returned &&
                       replaced_before(*search, version.first) == nullptr;
            };
            if (std::ranges::none_of(versions_, explains))
                throw sim::Failure("a stale customer: order " + std::to_string(search->id) +
                                   " is missing in " + describe(*search));
        }
    }

private:
    static constexpr verify::Instant never = INT64_MAX;
    /// In the place of an e-mail address: an erasure has kept the recipient of the invoices. Clients ask for
    /// that in orders with an even number.
    static constexpr const char* recipient = "recipient";

    static bool is_only_recipient(const boost::json::object& customer) {
        return customer.size() == 2 && customer.contains("billing") &&
               customer.at("name") == customer.at("billing").at("name");
    }

    struct Version {
        boost::json::value name;
        verify::Instant earliest = never, latest = never; ///< it was stored in this time
    };

    void add_version(const boost::json::object& data, verify::Instant earliest, verify::Instant latest) {
        Version& version = versions_[std::string(data.at("email").as_string())];
        version.name = data.at("name");
        version.earliest = earliest;
        version.latest = latest;
    }

    /// An answer that showed a later version than `email` before `sent` began; null: there is none.
    const Exchange* replaced_before(const Exchange& sent, const std::string& email) const {
        const verify::Instant recovery = seen_.orders_recovered.value_or(never);
        for (const auto& [earlier, other] : shown_) {
            const bool may_be_lost = earlier->last_call <= recovery && recovery <= *sent.returned;
            if (*earlier->returned > sent.last_call || other == email || may_be_lost) continue;
            if (other.empty() || versions_.at(email).latest <= versions_.at(other).earliest) return earlier;
        }
        return nullptr;
    }

    const Observations& seen_;
    std::map<std::string, Version> versions_; ///< by e-mail address
    std::vector<std::pair<const Exchange*, std::string>> shown_;
    std::vector<const Exchange*> misses_;
};

class CustomerChecker {
public:
    CustomerChecker(const Ledger& ledger, const Observations& seen) : ledger_(ledger), seen_(seen) {}

    void run() {
        using enum Exchange::Kind;
        for (const Exchange& sent : seen_.exchanges)
            if (sent.kind == correct_customer || sent.kind == erase_customer)
                if (CustomerHistory* history = history_of(sent.id)) history->add_edit(sent);
        for (const Exchange& sent : seen_.exchanges) {
            // Another order may have got the number of a lost one.
            if (seen_.may_have_gap() && seen_.may_be_lost(sent.call)) continue;
            if (sent.kind == invoice || sent.kind == list_debts) continue;
            if (sent.answer.contains("orders"))
                add_list(sent);
            else if (sent.kind >= read_order && sent.kind <= erase_customer)
                add_order(sent);
        }
        for (const CustomerHistory& history : histories_ | std::views::values)
            history.check();
    }

private:
    /// Null unless the order is that of a checkout. A key that the catalog has forgotten can give a customer
    /// two orders.
    CustomerHistory* history_of(std::uint64_t order) {
        const auto found = ledger_.orders.find(order);
        if (found == ledger_.orders.end() || !found->second.placed->checkout) return nullptr;
        const shop::Entry& placed = *found->second.placed;
        return &histories_.try_emplace({placed.checkout->customer, placed.key}, placed.key, seen_)
                    .first->second;
    }

    void add_order(const Exchange& sent) {
        const bool corrects = sent.kind == Exchange::Kind::correct_customer;
        CustomerHistory* history = history_of(sent.id);
        if (history == nullptr || (sent.status / 100 != 2 && !(corrects && sent.status == 409))) return;
        if (corrects && sent.status == 200 && sent.answer.at("customer").at("email") != sent.body.at("email"))
            throw sim::Failure("a correction is not in its answer: " + describe(sent));
        if (corrects && sent.status == 200 && !seen_.may_be_lost(sent.call) &&
            ++corrections_[sent.id] > ledger_.orders.at(sent.id).states.last().corrections)
            throw sim::Failure("a correction is not in the journal: " + describe(sent));
        history->add_answer(sent, sent.answer.if_contains("customer"));
    }

    void add_list(const Exchange& sent) {
        const bool searches = sent.kind == Exchange::Kind::find_orders;
        bool found = false;
        for (const boost::json::value& order : sent.answer.at("orders").as_array()) {
            const auto id = order.at("order").to_number<std::uint64_t>();
            const boost::json::value* customer = order.as_object().if_contains("customer");
            if (searches && (customer == nullptr || customer->at("email").as_string() != sent.key))
                throw sim::Failure("a search shows another customer: " + describe(sent));
            if (CustomerHistory* history = history_of(id)) history->add_answer(sent, customer);
            found = found || id == sent.id;
        }
        CustomerHistory* history = history_of(sent.id);
        const boost::json::value* next = sent.answer.if_contains("next");
        if (found || history == nullptr || (searches && next != nullptr && !next->is_null())) return;
        if (!searches)
            throw sim::Failure("order " + std::to_string(sent.id) + " is missing in " + describe(sent));
        history->add_miss(sent);
    }

    const Ledger& ledger_;
    const Observations& seen_;
    std::map<std::pair<std::uint64_t, std::string>, CustomerHistory> histories_; ///< by id and checkout key
    std::map<std::uint64_t, std::int64_t> corrections_; ///< that were answered, by order
};

} // namespace

void check_customers(const Ledger& ledger, const Observations& seen) {
    CustomerChecker(ledger, seen).run();
}

} // namespace bookstore::shopsim
