// Histories and order books as JSON Lines; the format is described in history.hpp.
#include <limits>
#include <optional>
#include <span>
#include <string_view>
#include <type_traits>
#include <utility>

#include <boost/json/array.hpp>
#include <boost/json/monotonic_resource.hpp>
#include <boost/json/object.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include <bookstore/bookstorectl/verify/history.hpp>

namespace bookstore::verify {
namespace {

namespace json = boost::json;

template <typename Enum>
using Names = std::span<const std::pair<std::string_view, Enum>>;

constexpr std::pair<std::string_view, Buy::Outcome> buy_outcomes[] = {
    {"bought", Buy::Outcome::bought},
    {"out_of_stock", Buy::Outcome::out_of_stock},
    {"unknown_item", Buy::Outcome::unknown_item},
    {"refused", Buy::Outcome::refused},
    {"unknown", Buy::Outcome::unknown},
};
constexpr std::pair<std::string_view, Update::Outcome> update_outcomes[] = {
    {"done", Update::Outcome::done},
    {"refused", Update::Outcome::refused},
    {"unknown_item", Update::Outcome::unknown_item},
    {"unknown", Update::Outcome::unknown},
};
constexpr std::pair<std::string_view, Add::Outcome> add_outcomes[] = {
    {"done", Add::Outcome::done},
    {"unknown", Add::Outcome::unknown},
};

template <typename Enum>
std::string_view name_of(Enum value, Names<std::type_identity_t<Enum>> names) {
    for (const auto& [name, named] : names)
        if (named == value) return name;
    return "unknown";
}

// Reading

/// Typed access to the members of an object, which outlives this. Throws ParseError without the line's
/// number. null counts as missing.
class Fields {
public:
    Fields(const json::value& value, const char* what) : object_(value.if_object()) {
        if (object_ == nullptr) throw ParseError(std::string(what) + " must be an object");
    }

    bool has(std::string_view name) const { return find(name) != nullptr; }

    /// Stock, cost and the like, limited so that sums over a whole history cannot overflow.
    std::int64_t amount(std::string_view name, std::int64_t min = -amount_max) const {
        const std::int64_t value = integer(name, min);
        if (value > amount_max || value < -amount_max)
            throw ParseError(quoted(name) + " must be at most " + std::to_string(amount_max));
        return value;
    }
    std::optional<std::int64_t> optional_amount(std::string_view name) const {
        return has(name) ? std::optional(amount(name)) : std::nullopt;
    }
    std::int64_t integer(std::string_view name,
                         std::int64_t min = std::numeric_limits<std::int64_t>::min()) const {
        const json::value* found = find(name);
        boost::system::error_code failure;
        const std::int64_t value =
            found != nullptr && found->is_number() ? found->to_number<std::int64_t>(failure) : 0;
        if (found == nullptr || !found->is_number() || failure || value < min)
            throw ParseError(quoted(name) + " must be a whole number" +
                             (min < -amount_max ? "" : " of at least " + std::to_string(min)));
        return value;
    }
    std::uint64_t positive(std::string_view name) const {
        return static_cast<std::uint64_t>(integer(name, 1));
    }
    std::uint64_t number_or_zero(std::string_view name) const {
        return has(name) ? static_cast<std::uint64_t>(integer(name, 0)) : 0;
    }
    std::string text(std::string_view name) const {
        const json::value* found = find(name);
        if (found == nullptr || !found->is_string()) throw ParseError(quoted(name) + " must be a string");
        return std::string(found->get_string());
    }
    bool boolean(std::string_view name) const {
        const json::value* found = find(name);
        if (found == nullptr || !found->is_bool()) throw ParseError(quoted(name) + " must be true or false");
        return found->get_bool();
    }
    const json::array& array(std::string_view name) const {
        const json::value* found = find(name);
        if (found == nullptr || !found->is_array()) throw ParseError(quoted(name) + " must be an array");
        return found->get_array();
    }
    template <typename Value>
    Value one_of(std::string_view name, Names<std::type_identity_t<Value>> names) const {
        const std::string given = text(name);
        std::string allowed;
        for (const auto& [word, value] : names) {
            if (word == given) return value;
            allowed += (allowed.empty() ? "" : ", ") + std::string(word);
        }
        throw ParseError(quoted(name) + " is \"" + given.substr(0, 40) + "\"; allowed are " + allowed);
    }

private:
    static constexpr std::int64_t amount_max = 100'000'000'000;

    const json::value* find(std::string_view name) const {
        const json::value* found = object_->if_contains(name);
        return found == nullptr || found->is_null() ? nullptr : found;
    }
    static std::string quoted(std::string_view name) { return "\"" + std::string(name) + "\""; }

    const json::object* object_;
};

std::vector<BuyLine> read_lines(const Fields& fields, bool with_costs) {
    std::vector<BuyLine> lines;
    for (const json::value& value : fields.array("lines")) {
        const Fields line(value, "a line");
        lines.push_back(
            {line.positive("item"), line.amount("quantity", 1), with_costs ? line.amount("cost", 0) : 0});
    }
    if (lines.empty()) throw ParseError("\"lines\" must not be empty");
    return lines;
}

void read_buy(const Fields& fields, Operation& operation) {
    Buy buy;
    buy.key = fields.text("key");
    buy.outcome = fields.one_of<Buy::Outcome>("outcome", buy_outcomes);
    buy.lines = read_lines(fields, buy.outcome == Buy::Outcome::bought);
    if (buy.outcome == Buy::Outcome::bought) buy.order = fields.number_or_zero("order");
    if (buy.outcome == Buy::Outcome::out_of_stock && fields.has("short"))
        for (const json::value& value : fields.array("short")) {
            const Fields shortage(value, "an item of \"short\"");
            buy.shortages.push_back({shortage.positive("item"), shortage.amount("stock", 0)});
        }
    operation.what = std::move(buy);
}

void read_read(const Fields& fields, Operation& operation) {
    Read read;
    read.item = fields.positive("item");
    if (!fields.has("absent") || !fields.boolean("absent"))
        read.shown = BookState{fields.amount("stock"), fields.amount("cost")};
    read.version = fields.number_or_zero("version");
    if (fields.has("source")) read.source = fields.text("source");
    operation.what = std::move(read);
}

void read_update(const Fields& fields, Operation& operation) {
    Update update;
    update.item = fields.positive("item");
    update.delta = fields.optional_amount("delta");
    update.cost = fields.optional_amount("cost");
    if (!update.delta && !update.cost) throw ParseError("an update needs \"delta\" or \"cost\"");
    update.outcome = fields.one_of<Update::Outcome>("outcome", update_outcomes);
    if (update.outcome == Update::Outcome::done && fields.has("stock"))
        update.after =
            BookState{fields.amount("stock"),
                      fields.has("cost_after") || !update.cost ? fields.amount("cost_after") : *update.cost};
    operation.what = update;
}

void read_add(const Fields& fields, Operation& operation) {
    Add add;
    add.outcome = fields.one_of<Add::Outcome>("outcome", add_outcomes);
    add.item = fields.number_or_zero("item");
    if (add.item == 0 && add.outcome == Add::Outcome::done) throw ParseError("\"item\" is missing");
    add.shown = {fields.amount("stock", 0), fields.amount("cost", 0)};
    operation.what = add;
}

void read_read_order(const Fields& fields, Operation& operation) {
    ReadOrder read{fields.positive("order"), fields.boolean("found"), {}};
    if (read.found) read.key = fields.text("key");
    operation.what = std::move(read);
}

using ReadOperation = void (*)(const Fields& fields, Operation& operation);
constexpr std::pair<std::string_view, ReadOperation> operations[] = {
    {"buy", read_buy}, {"read", read_read},        {"update", read_update},
    {"add", read_add}, {"order", read_read_order},
};

/// Only an unknown outcome lacks a return; and purchases whose outcome resolve() has found.
void require_consistent(const Operation& operation) {
    if (operation.returned) {
        if (*operation.returned < operation.call) throw ParseError("\"return\" is before \"call\"");
        return;
    }
    using enum Buy::Outcome;
    const auto* buy = std::get_if<Buy>(&operation.what);
    const auto* update = std::get_if<Update>(&operation.what);
    const auto* add = std::get_if<Add>(&operation.what);
    const bool may_lack_return = (buy && buy->outcome != out_of_stock && buy->outcome != unknown_item) ||
                                 (update && update->outcome == Update::Outcome::unknown) ||
                                 (add && add->outcome == Add::Outcome::unknown);
    if (!may_lack_return) throw ParseError("an operation with an answer needs a \"return\"");
}

/// Calls `take` with each line's object, and adds the line's number to errors.
template <typename Take>
void for_each_line(std::istream& in, Take take) {
    std::vector<char> buffer(line_bytes_max + 2);
    std::size_t number = 0, taken = 0;
    const auto error = [&](const std::string& what) {
        return ParseError("line " + std::to_string(number) + ": " + what);
    };
    while (in.getline(buffer.data(), static_cast<std::streamsize>(buffer.size()))) {
        ++number;
        const auto length = static_cast<std::size_t>(in.gcount()) - (in.eof() ? 0 : 1); // without the newline
        const std::string_view line(buffer.data(), length);
        if (line.find_first_not_of(" \t\r") == std::string_view::npos) continue;
        if (++taken > operations_max) throw error("more than " + std::to_string(operations_max) + " lines");
        json::monotonic_resource memory;
        boost::system::error_code failure;
        const json::value value = json::parse(line, failure, &memory);
        if (failure) throw error("not JSON: " + failure.message());
        try {
            take(Fields(value, "a line"));
        } catch (const ParseError& e) {
            throw error(e.what());
        }
    }
    ++number;
    if (in.bad()) throw error("could not be read");
    if (!in.eof()) throw error("longer than " + std::to_string(line_bytes_max) + " bytes");
}

// Writing

json::array write_lines(const std::vector<BuyLine>& lines, bool with_costs) {
    json::array out;
    for (const BuyLine& line : lines) {
        json::object& fields = out.emplace_back(json::object()).get_object();
        fields["item"] = line.item;
        fields["quantity"] = line.quantity;
        if (with_costs) fields["cost"] = line.cost;
    }
    return out;
}

struct WriteOperation {
    json::object& out;

    void operator()(const Buy& buy) const {
        const bool bought = buy.outcome == Buy::Outcome::bought;
        out["op"] = "buy";
        out["key"] = buy.key;
        out["lines"] = write_lines(buy.lines, bought);
        out["outcome"] = name_of(buy.outcome, buy_outcomes);
        if (bought && buy.order != 0) out["order"] = buy.order;
        if (buy.shortages.empty()) return;
        json::array shortages;
        for (const Shortage& shortage : buy.shortages)
            shortages.push_back({{"item", shortage.item}, {"stock", shortage.stock}});
        out["short"] = std::move(shortages);
    }
    void operator()(const Read& read) const {
        out["op"] = "read";
        out["item"] = read.item;
        if (read.shown) {
            out["stock"] = read.shown->stock;
            out["cost"] = read.shown->cost;
        } else {
            out["absent"] = true;
        }
        if (read.version != 0) out["version"] = read.version;
        if (!read.source.empty()) out["source"] = read.source;
    }
    void operator()(const Update& update) const {
        out["op"] = "update";
        out["item"] = update.item;
        if (update.delta) out["delta"] = *update.delta;
        if (update.cost) out["cost"] = *update.cost;
        out["outcome"] = name_of(update.outcome, update_outcomes);
        if (!update.after) return;
        out["stock"] = update.after->stock;
        if (update.after->cost != update.cost) out["cost_after"] = update.after->cost;
    }
    void operator()(const Add& add) const {
        out["op"] = "add";
        if (add.item != 0) out["item"] = add.item;
        out["stock"] = add.shown.stock;
        out["cost"] = add.shown.cost;
        out["outcome"] = name_of(add.outcome, add_outcomes);
    }
    void operator()(const ReadOrder& read) const {
        out["op"] = "order";
        out["order"] = read.order;
        out["found"] = read.found;
        if (read.found) out["key"] = read.key;
    }
};

} // namespace

History read_history(std::istream& in) {
    History history;
    for_each_line(in, [&](const Fields& fields) {
        Operation operation;
        operation.client = fields.number_or_zero("client");
        operation.call = fields.integer("call");
        if (fields.has("return")) operation.returned = fields.integer("return");
        fields.one_of<ReadOperation>("op", operations)(fields, operation);
        require_consistent(operation);
        history.push_back(std::move(operation));
    });
    return history;
}

OrderBook read_orders(std::istream& in) {
    OrderBook book;
    for_each_line(in, [&](const Fields& fields) {
        book.push_back({fields.positive("order"), fields.text("key"), read_lines(fields, true)});
    });
    return book;
}

void write(std::ostream& out, const Operation& operation) {
    json::object fields;
    fields["client"] = operation.client;
    fields["call"] = operation.call;
    if (operation.returned)
        fields["return"] = *operation.returned;
    else
        fields["return"] = nullptr;
    std::visit(WriteOperation{fields}, operation.what);
    out << json::serialize(fields) << '\n';
}

void write(std::ostream& out, const History& history) {
    for (const Operation& operation : history)
        write(out, operation);
}

void write(std::ostream& out, const BookedOrder& order) {
    json::object fields;
    fields["order"] = order.number;
    fields["key"] = order.key;
    fields["lines"] = write_lines(order.lines, true);
    out << json::serialize(fields) << '\n';
}

} // namespace bookstore::verify
