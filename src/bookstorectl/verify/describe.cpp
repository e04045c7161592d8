#include "bookstorectl/verify/describe.hpp"

#include <algorithm>
#include <array>
#include <format>

namespace bookstore::verify {
namespace {

std::string milliseconds(Instant since, Instant at) {
    return std::format("{:.3f} ms", static_cast<double>(at - since) / 1e6);
}

struct Describe {
    std::string operator()(const Buy& buy) const {
        const std::string key = ", key " + buy.key;
        switch (buy.outcome) {
        case Buy::Outcome::bought:
            return "bought " + describe(buy.lines, true) + key +
                   (buy.order == 0 ? "" : ", order " + std::to_string(buy.order));
        case Buy::Outcome::out_of_stock: {
            std::string left;
            for (const Shortage& s : buy.shortages)
                left += ", " + std::to_string(s.stock) + " left of item " + std::to_string(s.item);
            return "was refused " + describe(buy.lines, false) + ": out of stock" + left + key;
        }
        case Buy::Outcome::unknown_item:
            return "was refused " + describe(buy.lines, false) + ": no such item" + key;
        case Buy::Outcome::refused:
            return "was refused " + describe(buy.lines, false) + key;
        case Buy::Outcome::unknown:
            break;
        }
        return "may have bought " + describe(buy.lines, false) + key;
    }
    std::string operator()(const Read& read) const {
        return "saw item " + std::to_string(read.item) + ": " + describe(read.shown) +
               (read.version == 0 ? "" : ", version " + std::to_string(read.version)) +
               (read.source.empty() ? "" : ", from " + read.source);
    }
    std::string operator()(const Update& update) const {
        std::string what;
        if (update.delta) what = " stock by " + std::to_string(*update.delta);
        if (update.cost) what += (what.empty() ? "" : " and") + (" cost to " + std::to_string(*update.cost));
        what = " item " + std::to_string(update.item) + ":" + what;
        switch (update.outcome) {
        case Update::Outcome::done:
            return "changed" + what + (update.after ? ", after it " + describe(update.after) : "");
        case Update::Outcome::refused:
            return "could not change" + what + ": refused";
        case Update::Outcome::unknown_item:
            return "could not change" + what + ": no such item";
        case Update::Outcome::unknown:
            break;
        }
        return "may have changed" + what;
    }
    std::string operator()(const Add& add) const {
        return std::string(add.outcome == Add::Outcome::done ? "added " : "may have added ") +
               (add.item == 0 ? "some item" : "item " + std::to_string(add.item)) + ": " +
               describe(State(add.shown));
    }
    std::string operator()(const ReadOrder& read) const {
        return (read.found ? "found order " : "did not find order ") + std::to_string(read.order) +
               (read.found ? ", key " + read.key : "");
    }
};

struct Label {
    Item item;

    std::string operator()(const Buy& buy) const {
        std::string text = "buy";
        for (const BuyLine& line : buy.lines)
            if (line.item == item)
                text += " " + std::to_string(line.quantity) +
                        (buy.outcome == Buy::Outcome::bought ? " at " + std::to_string(line.cost) : "");
        switch (buy.outcome) {
        case Buy::Outcome::bought:
            return text + (buy.order == 0 ? "" : ": order " + std::to_string(buy.order));
        case Buy::Outcome::out_of_stock:
            for (const Shortage& shortage : buy.shortages)
                if (shortage.item == item) return text + ": only " + std::to_string(shortage.stock) + " left";
            return text + ": out of stock";
        case Buy::Outcome::unknown_item:
            return text + ": no such item";
        case Buy::Outcome::refused:
            return text + ": refused";
        case Buy::Outcome::unknown:
            break;
        }
        return text + ": ?";
    }
    std::string operator()(const Read& read) const { return "read: " + describe(read.shown); }
    std::string operator()(const Update& update) const {
        std::string text;
        if (update.delta) text = (*update.delta < 0 ? "stock " : "stock +") + std::to_string(*update.delta);
        if (update.cost) text += (text.empty() ? "cost = " : ", cost = ") + std::to_string(*update.cost);
        if (update.outcome == Update::Outcome::refused) return text + ": refused";
        if (update.outcome == Update::Outcome::unknown_item) return text + ": no such item";
        if (update.outcome == Update::Outcome::unknown) return text + ": ?";
        return text + (update.after ? ": " + describe(update.after) : "");
    }
    std::string operator()(const Add& add) const { return "add: " + describe(State(add.shown)); }
    std::string operator()(const ReadOrder& read) const { return "order " + std::to_string(read.order); }
};

/// The last `max` of `operations`, one per line.
std::string list(const History& history, const ItemHistory& item, const std::vector<std::size_t>& operations,
                 std::size_t max) {
    std::string text;
    for (std::size_t i = operations.size() - std::min(operations.size(), max); i < operations.size(); ++i)
        if (const std::size_t origin = item.operations[operations[i]].origin; origin != no_position)
            text += "\n    " + describe(history, origin);
    return text;
}

} // namespace

std::string describe(const History& history, std::size_t position) {
    const Operation& operation = history[position];
    const Instant start = history.front().call;
    return "client " + std::to_string(operation.client) + " " + std::visit(Describe{}, operation.what) +
           "  [" + milliseconds(start, operation.call) + " .. " +
           (operation.returned ? milliseconds(start, *operation.returned) : "?") + "]";
}

std::string describe(const State& state) {
    return state ? "stock " + std::to_string(state->stock) + " at " + std::to_string(state->cost) : "absent";
}

std::string describe(const std::vector<BuyLine>& lines, bool with_costs) {
    std::string text;
    for (const BuyLine& line : lines) {
        text += (text.empty() ? "" : ", ") + std::to_string(line.quantity) + " of item " +
                std::to_string(line.item);
        if (with_costs) text += " at " + std::to_string(line.cost);
    }
    return text;
}

std::string label(const Operation& operation, Item item) {
    return std::visit(Label{item}, operation.what);
}

std::string explain(const History& history, const ItemHistory& item, const SearchResult& failed) {
    constexpr std::size_t prefix_max = 8, open_max = 8;
    std::string text = "item " + std::to_string(item.item) +
                       ": no order of the operations explains this one\n    " +
                       describe(history, item.operations[failed.misfit].origin);
    if (item.folded > 0)
        text += "\n  At first it was " + describe(item.operations.front().effect.result) + ", after " +
                std::to_string(item.folded) + " operations that are left out.";
    const std::size_t length = failed.prefix.size() - (item.folded > 0 && !failed.prefix.empty() ? 1 : 0);
    text += "\n  The longest order found without it has " + std::to_string(length) + " operations";
    if (length > prefix_max) text += ", the last of them";
    if (length > 0) text += ":" + list(history, item, failed.prefix, prefix_max);
    text += "\n  The item can have been in these states: ";
    for (std::size_t i = 0; i < failed.states.size(); ++i)
        text += (i == 0 ? "" : "; ") + describe(failed.states[i]);
    if (!failed.open.empty())
        text += "\n  Concurrent with it, and not in that order: " + std::to_string(failed.open.size()) +
                list(history, item, failed.open, open_max);
    return text;
}

} // namespace bookstore::verify
