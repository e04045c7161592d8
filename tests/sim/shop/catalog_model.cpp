#include "sim/shop/catalog_model.hpp"

#include <algorithm>
#include <cctype>
#include <functional>
#include <ranges>

#include <boost/json/value.hpp>

namespace bookstore::shopsim {
namespace {

namespace json = boost::json;
using Ids = std::vector<std::uint64_t>;

std::string_view text_in(const json::object& object, std::string_view name) {
    const json::value* value = object.if_contains(name);
    return value == nullptr || value->is_null() ? std::string_view() : std::string_view(value->as_string());
}

std::int64_t number_in(const json::object& object, std::string_view name) {
    return object.at(name).to_number<std::int64_t>();
}

/// For a member that is left out while it is 0.
std::int64_t count_in(const json::object& object, std::string_view name) {
    return object.contains(name) ? number_in(object, name) : 0;
}

std::uint64_t id_in(const json::object& object, std::string_view name = "id") {
    return object.at(name).to_number<std::uint64_t>();
}

bool is_listed(const json::object& book) {
    return !book.contains("listed");
}

Ids ids_where(const BookSet& books, const std::function<bool(const json::object&)>& wanted) {
    Ids ids;
    for (std::uint64_t id = 0; id < books.size(); ++id)
        if (books[id] && wanted(*books[id])) ids.push_back(id);
    return ids;
}

// ---- Answers ----

/// The original routes show the members up to `version` only.
enum class Members : std::uint8_t { original, all };

/// Ignores the version and the description.
bool shows_book(const json::object& shown, const json::object& book, Members members) {
    const auto is_original = [](std::string_view name) {
        return name == "id" || name == "title" || name == "topic" || name == "cost" || name == "stock";
    };
    if (book.contains("waiting") && book.at("stock") != 0)
        return false; // nobody sees copies before the queue has them
    std::size_t count = shown.count("version") + shown.count("description");
    for (const auto& [name, value] : book) {
        if (name == "description" || name == "unshipped" || name == "awaited" ||
            (members == Members::original && !is_original(name)))
            continue;
        const json::value* other = shown.if_contains(name);
        if (other == nullptr || *other != value) return false;
        ++count;
    }
    return count == shown.size();
}

/// Whether `shown` has the description of `book`, or both have none.
bool has_description_of(const json::object& shown, const json::object& book) {
    if (book.contains("description") && book.at("description").is_null()) return true;
    return text_in(shown, "description") == text_in(book, "description");
}

/// In any order, and without descriptions.
bool shows_books(const json::object& answer, const BookSet& books, Ids ids, Members members) {
    const json::array& list = answer.at("books").as_array();
    if (list.size() != ids.size()) return false;
    return std::ranges::all_of(list, [&](const json::value& value) {
        const json::object& shown = value.as_object();
        return std::erase(ids, id_in(shown)) == 1 && !shown.contains("description") &&
               shows_book(shown, *books[id_in(shown)], members);
    });
}

// ---- Reads ----

/// A word of `text` begins with `word`.
bool has_word(std::string_view text, std::string_view word) {
    const auto same = [](unsigned char a, unsigned char b) { return std::tolower(a) == std::tolower(b); };
    for (std::size_t i = 0; i < text.size(); ++i)
        if ((i == 0 || text[i - 1] == ' ') && std::ranges::equal(text.substr(i, word.size()), word, same))
            return true;
    return false;
}

bool is_found_by(const json::object& book, std::string_view word) {
    if (has_word(text_in(book, "title"), word) || text_in(book, "isbn") == word) return true;
    return book.contains("authors") &&
           std::ranges::any_of(book.at("authors").as_array(),
                               [&](const auto& name) { return has_word(name.as_string(), word); });
}

bool is_in_list(const json::object& book, const std::map<std::string, std::string>& query) {
    if (is_listed(book) == query.contains("listed")) return false;
    return std::ranges::all_of(query, [&](const auto& parameter) {
        const auto& [name, value] = parameter;
        if (name == "topic") return text_in(book, "topic") == value;
        if (name == "q") return is_found_by(book, value);
        if (name == "after") return id_in(book) > std::stoull(value);
        if (name == "in_stock") return number_in(book, "stock") > 0;
        if (name == "stock_max") return number_in(book, "stock") <= std::stoll(value);
        return true;
    });
}

Ids selected_by(const std::map<std::string, std::string>& query, const BookSet& books) {
    if (query.contains("isbn"))
        return ids_where(books, [&](const auto& book) { return text_in(book, "isbn") == query.at("isbn"); });
    if (query.contains("ids")) {
        const std::string list = "," + query.at("ids") + ",";
        return ids_where(books, [&](const auto& book) {
            return list.find("," + std::to_string(id_in(book)) + ",") != std::string::npos;
        });
    }
    Ids ids = ids_where(books, [&](const auto& book) { return is_in_list(book, query); });
    if (query.contains("limit"))
        ids.resize(std::min<std::size_t>(ids.size(), std::stoull(query.at("limit"))));
    return ids;
}

bool shows_topics(const json::object& answer, const BookSet& books) {
    std::set<std::string_view> topics;
    for (const std::uint64_t id : ids_where(books, is_listed))
        topics.insert(text_in(*books[id], "topic"));
    return answer.at("topics").as_array() == json::array(topics.begin(), topics.end());
}

// ---- Changes ----

/// Null, and `"listed": true`, remove a member.
void merge_into(json::object& book, const json::object& patch) {
    for (const auto& [name, value] : patch) {
        if (name == "delta")
            book["stock"] = number_in(book, "stock") + number_in(patch, "delta");
        else if (value.is_null() || value == json::value(true))
            book.erase(name);
        else
            book[name] = value;
    }
}

/// The books with the ISBN and the variant of `wanted`.
Ids same_edition(const BookSet& books, const json::object& wanted) {
    return ids_where(books, [&](const json::object& book) {
        return book.contains("isbn") && text_in(book, "isbn") == text_in(wanted, "isbn") &&
               text_in(book, "variant") == text_in(wanted, "variant");
    });
}

Ids same_sku(const BookSet& books, const json::object& wanted) {
    return ids_where(books, [&](const json::object& book) {
        return book.contains("sku") && text_in(book, "sku") == text_in(wanted, "sku");
    });
}

/// These copies are on the shelf, too.
std::int64_t held_in(const json::object& book) {
    return count_in(book, "reserved") + count_in(book, "unshipped");
}

/// While an order that has waited for the book is open, and during a shortfall, a new stock is a count.
void deduct_held(json::object& book, std::int64_t former_stock) {
    if (book.contains("awaited") || former_stock < 0)
        book["stock"] =
            std::max(number_in(book, "stock") - held_in(book), std::min<std::int64_t>(former_stock, 0));
}

/// The books after waiting orders have got free copies, and open orders have given up missing ones.
/// Reservations keep theirs, so those are not for sale, and no order waits for them.
BookSet with_orders_served(BookSet books) {
    for (const std::uint64_t id : ids_where(books, [](const auto&) { return true; })) {
        const std::int64_t stock = number_in(*books[id], "stock"), waiting = count_in(*books[id], "waiting"),
                           given = std::clamp(stock, -count_in(*books[id], "unshipped"), waiting);
        if (given == 0 && stock >= 0) continue;
        json::object book = *books[id];
        merge_into(book, {{"stock", std::max<std::int64_t>(stock - given, 0)}, {"waiting", waiting - given}});
        if (given == waiting) book.erase("waiting");
        put_book(books, std::move(book));
    }
    return books;
}

/// A command itself moves the copies of 20 orders, and its `answer` shows the books at that moment. The
/// leader moves those of the further orders that it names afterwards.
BookSet after_first_step(BookSet served, const json::object& answer) {
    constexpr std::size_t orders_max = 20;
    for (const auto& [name, sign] : {std::pair("put_aside", 1), {"taken_from_orders", -1}}) {
        if (!answer.contains(name)) continue;
        for (const json::value& move : answer.at(name).as_array() | std::views::drop(orders_max)) {
            json::object book = *served.at(id_in(move.as_object(), "item"));
            const std::int64_t waiting =
                count_in(book, "waiting") + sign * number_in(move.as_object(), "quantity");
            merge_into(book, {{"stock", 0}, {"waiting", waiting}});
            if (waiting == 0) book.erase("waiting");
            put_book(served, std::move(book));
        }
    }
    return served;
}

/// A stock may already be below `floor`, while the steps of a shortfall last.
bool falls_below(const BookSet& before, const json::object& book, std::int64_t floor) {
    const json::object* old = find_book(before, id_in(book));
    return number_in(book, "stock") < std::min(floor, old == nullptr ? 0 : number_in(*old, "stock"));
}

Prediction predict_put(const BookSet& books, json::object book, int status) {
    const std::uint64_t id = id_in(book);
    Ids others = same_edition(books, book);
    for (const std::uint64_t other : same_sku(books, book))
        others.push_back(other);
    std::erase(others, id);
    if (!others.empty() || falls_below(books, book, 0)) return {409, books};
    Prediction prediction{status, books, {id}};
    put_book(prediction.books, std::move(book));
    return prediction;
}

Prediction predict_edit(const BookSet& books, const SentChange& change) {
    const json::object* old = find_book(books, change.item);
    if (old == nullptr) return {404, books};
    json::object book = *old;
    merge_into(book, change.body);
    if (change.body.contains("stock")) deduct_held(book, number_in(*old, "stock"));
    return predict_put(books, std::move(book), 200);
}

Prediction predict_add(const BookSet& books, json::object book) {
    book["id"] = books.size();
    return predict_put(books, std::move(book), 201);
}

Ids named_by(const json::object& line, const BookSet& books) {
    if (line.contains("item"))
        return ids_where(books, [&](const auto& book) { return id_in(book) == id_in(line, "item"); });
    if (line.contains("sku")) return same_sku(books, line);
    if (Ids exact = same_edition(books, line); !exact.empty() || line.contains("variant")) return exact;
    return ids_where(books, [&](const auto& book) { return text_in(book, "isbn") == text_in(line, "isbn"); });
}

Prediction predict_stock(const BookSet& books, const json::object& body) {
    Prediction prediction{200, books};
    for (const json::value& value : body.at("changes").as_array()) {
        const json::object& line = value.as_object();
        const Ids named = named_by(line, books);
        if (named.size() != 1) return {named.empty() ? 404 : 409, books};
        json::object book = *prediction.books[named.front()];
        book["stock"] = line.contains("counted") ? number_in(line, "counted") - held_in(book)
                                                 : number_in(book, "stock") + number_in(line, "delta");
        put_book(prediction.books, std::move(book));
        if (std::ranges::count(prediction.items, named.front()) == 0)
            prediction.items.push_back(named.front());
    }
    const auto is_short = [&](const json::object& book) {
        return falls_below(books, book, body.contains("take_from_orders") ? -count_in(book, "unshipped") : 0);
    };
    return ids_where(prediction.books, is_short).empty() ? prediction : Prediction{409, books};
}

Ids recognised_by(const json::object& row, const BookSet& books) {
    if (row.contains("id")) return {id_in(row)};
    if (row.contains("isbn")) return same_edition(books, row);
    return ids_where(books, [&](const json::object& book) {
        return book.at("title") == row.at("title") && book.contains("authors") &&
               book.at("authors") == row.at("authors");
    });
}

/// Narrows `known` to the books that a row without id and ISBN may mean. False: the shop has to ask.
bool settle_namesakes(const json::object& row, const BookSet& books, const ImportRules& rules, Ids& known) {
    const auto is_other = [&](std::uint64_t id) {
        return text_in(*books[id], "publisher") != text_in(row, "publisher");
    };
    constexpr std::size_t compared_max = 8;
    known.resize(std::min(known.size(), compared_max));
    if (!std::ranges::all_of(known, is_other)) {
        std::erase_if(known, is_other);
        return known.size() == 1;
    }
    if (known.size() == compared_max) return false;
    std::erase_if(known, [&](std::uint64_t id) { return rules.withdrawn.contains(id); });
    if (known.size() != 1) return known.empty();
    const std::int64_t from = number_in(*books[known.front()], "cost"), to = number_in(row, "cost");
    return to < 2 * from && from < 2 * to;
}

Prediction predict_quantities(const BookSet& books, const json::object& body) {
    Prediction prediction{200, books};
    for (const json::value& value : body.at("books").as_array()) {
        const json::object& row = value.as_object();
        json::object book = *books.at(id_in(row));
        const std::int64_t copies = number_in(row, "stock");
        const std::int64_t held =
            body.contains("take_from_orders") ? count_in(book, "reserved") : held_in(book);
        // During a shortfall, a count of the copies that are known to be there takes none from anybody.
        const std::int64_t on_shelf = held_in(book) + number_in(book, "stock");
        if (const std::size_t rows = body.at("books").as_array().size();
            body.at("purpose") == "count" && copies < std::min(held, on_shelf))
            return {200, books, Ids(rows), std::vector<std::string>(rows, "refused")};
        book["stock"] =
            body.at("purpose") == "delivery" ? number_in(book, "stock") + copies : copies - held_in(book);
        prediction.items.push_back(id_in(row));
        prediction.results.emplace_back(book == *books.at(id_in(row)) ? "same" : "updated");
        put_book(prediction.books, std::move(book));
    }
    return prediction;
}

Prediction predict_import(const BookSet& books, const json::object& body, const ImportRules& rules) {
    Prediction prediction{200, books};
    for (const json::value& value : body.at("books").as_array()) {
        json::object row = value.as_object();
        Ids known = recognised_by(row, prediction.books);
        if (rules.planned && row.contains("authors") && !settle_namesakes(row, books, rules, known)) {
            prediction.items.push_back(0);
            prediction.results.emplace_back("refused");
            continue;
        }
        const bool returns = rules.planned && !known.empty() && rules.withdrawn.contains(known.front());
        const bool is_new = known.empty() || returns;
        json::object book = is_new ? body.at("defaults").as_object() : *prediction.books[known.front()];
        if (is_new) merge_into(book, {{"id", prediction.books.size()}, {"stock", 0}});
        if (!is_new && !body.at("update_stock").as_bool()) row.erase("stock");
        const bool sets_stock =
            row.contains("stock") && (row.at("stock") != book.at("stock") || book.contains("waiting"));
        const std::int64_t former_stock = number_in(book, "stock");
        merge_into(book, row);
        if (sets_stock) deduct_held(book, former_stock);
        if (returns) {
            const std::uint64_t id = known.front();
            const std::int64_t left =
                number_in(book, "stock") + (rules.staying.contains(id)
                                                ? number_in(*books[id], "stock") - rules.staying.at(id)
                                            : rules.sold.contains(id) ? -rules.sold.at(id)
                                                                      : 0);
            const json::object given = std::exchange(book, *books[id]);
            merge_into(book, given);
            merge_into(
                book,
                {{"id", id}, {"listed", true}, {"stock", std::max(left, number_in(*books[id], "stock"))}});
            if (rules.after_gap != nullptr) book["stock"] = rules.after_gap->at(id)->at("stock");
        }
        prediction.items.push_back(id_in(book));
        prediction.results.emplace_back(is_new                                   ? "added"
                                        : book == *prediction.books[id_in(book)] ? "same"
                                        : body.at("update").as_bool()            ? "updated"
                                                                                 : "differs");
        if (prediction.results.back() != "differs") put_book(prediction.books, std::move(book));
    }
    return prediction;
}

} // namespace

const json::object* find_book(const BookSet& books, std::uint64_t id) {
    return id < books.size() ? books[id].get() : nullptr;
}

void put_book(BookSet& books, json::object book) {
    const std::uint64_t id = id_in(book);
    books.resize(std::max<std::size_t>(books.size(), id + 1));
    books[id] = std::make_shared<const json::object>(std::move(book));
}

std::int64_t total_with_tax(std::int64_t books, std::int64_t gifts, std::int64_t shipping) {
    // The shipping has the rates of the goods, in proportion. Half a cent goes to the lower rate.
    const std::int64_t goods = books + gifts,
                       with_books = gifts == 0 ? shipping : (2 * shipping * books + goods) / (2 * goods);
    return ((books + with_books) * 107 + 50) / 100 + ((gifts + shipping - with_books) * 119 + 50) / 100;
}

std::int64_t total_for(const BookSet& books, const std::vector<shop::Line>& lines, std::int64_t shipping,
                       bool tax_on_top) {
    std::int64_t plain = 0, gifts = 0;
    for (const shop::Line& line : lines) {
        const json::object& book = *books.at(number(line.item));
        (book.contains("tax_class") ? gifts : plain) += line.quantity * number_in(book, "cost");
    }
    return tax_on_top ? total_with_tax(plain, gifts, shipping) : plain + gifts + shipping;
}

bool explains(const BookSet& books, const BookRead& read) {
    constexpr std::string_view one_book = "/v1/books/";
    if (read.path == "/lookup" || read.path.starts_with(one_book)) {
        const bool original = read.path == "/lookup";
        const std::uint64_t id =
            std::stoull(original ? read.query.at("item") : read.path.substr(one_book.size()));
        const json::object* book = find_book(books, id);
        if (book == nullptr || !read.answer) return book == nullptr && !read.answer;
        if (original) return shows_books(*read.answer, books, {id}, Members::original);
        return shows_book(*read.answer, *book, Members::all) && has_description_of(*read.answer, *book);
    }
    if (!read.answer) return false;
    if (read.path == "/v1/topics") return shows_topics(*read.answer, books);
    return shows_books(*read.answer, books, selected_by(read.query, books),
                       read.path == "/search" ? Members::original : Members::all);
}

bool is_undoing(BookSet books, const std::vector<ImportedRow>& rows, const BookSet& result, bool keeps_texts,
                std::map<std::uint64_t, std::uint64_t> counts, const UndoneRows& undone,
                bool takes_from_orders) {
    const auto member = [](const json::object& book, const char* name) {
        return book.contains(name) ? book.at(name) : json::value();
    };
    const auto is_unknown = [](const json::object& book) {
        return book.contains("description") && book.at("description").is_null();
    };
    // The value of an undone import does not return. Only publishers are unique enough to insist on that.
    const auto former = [&](const json::object& before, std::uint64_t entry, const char* name) {
        json::value value = member(before, name);
        for (const ImportedRow& own : rows) // an earlier row of the same import may have set it
            if (own.entry < entry && own.before && id_in(*own.after) == id_in(before) &&
                member(*own.before, name) != value)
                return value;
        for (const auto& [row, is_done] : undone | std::views::values) {
            if (row.entry >= entry || row.added || id_in(*row.after) != id_in(before) ||
                member(*row.after, name) != value)
                continue;
            if ((is_done && std::string_view(name) == "publisher") ||
                member(*result.at(id_in(before)), name) != value)
                value = member(*row.before, name);
        }
        return value;
    };
    for (const auto& [before, after, added, entry, former_count, completes] : rows | std::views::reverse) {
        json::object book = *books.at(id_in(*after)), patch;
        std::int64_t delta = number_in(*after, "stock") - (before ? number_in(*before, "stock") : 0);
        std::uint64_t standing_count = former_count;
        for (const std::uint64_t earlier : completes) {
            if (!undone.contains(earlier) || earlier < standing_count) return false;
            const ImportedRow& kept = undone.at(earlier).first;
            delta += number_in(*kept.after, "stock") - number_in(*kept.before, "stock");
            if (earlier == standing_count) standing_count = kept.former_count;
        }
        const bool takes = takes_from_orders || number_in(*result.at(id_in(book)), "stock") < 0;
        patch["stock"] = std::max(number_in(book, "stock") - delta, takes ? -held_in(book) : 0);
        std::uint64_t& count = counts[id_in(book)];
        if (count > entry || (!keeps_texts && result.at(id_in(book))->at("stock") == book.at("stock")))
            patch.erase("stock");
        if (count == entry) count = standing_count;
        if (added) patch["listed"] = false;
        for (const char* name : {"title", "cost", "publisher", "description"})
            if (!added && member(*before, name) != member(*after, name) &&
                member(book, name) == member(*after, name))
                patch[name] = std::string_view(name) == "description" ? member(*before, name)
                                                                      : former(*before, entry, name);
        const bool any_text = !added && (!keeps_texts || is_unknown(*before) || is_unknown(book));
        merge_into(book, patch);
        if (any_text) {
            book.erase("description");
            if (const auto* text = result.at(id_in(book))->if_contains("description"))
                book["description"] = *text;
        }
        put_book(books, std::move(book));
    }
    return std::ranges::equal(books, result, [](const auto& one, const auto& other) {
        return one && other ? *one == *other : one == other;
    });
}

Prediction predict(const BookSet& books, const SentChange& change, const ImportRules& rules) {
    using enum SentChange::Kind;
    if (change.kind == edit) return predict_edit(books, change);
    if (change.kind == add) return predict_add(books, change.body);
    if (change.body.contains("purpose")) return predict_quantities(books, change.body);
    return change.kind == stock ? predict_stock(books, change.body)
                                : predict_import(books, change.body, rules);
}

bool explains(const Prediction& prediction, const SentChange& change) {
    using enum SentChange::Kind;
    if (change.status != prediction.status || change.status >= 400) return change.status == prediction.status;
    const BookSet served = after_first_step(with_orders_served(prediction.books), change.answer);
    if (change.kind == stock || change.answer.contains("books"))
        return shows_books(change.answer, served, prediction.items,
                           change.kind == stock ? Members::all : Members::original);
    if (change.kind != import) {
        const json::object& book = *served[prediction.items.front()];
        // The frontend reads a description that the request does not have, and leaves it out if that fails.
        const bool left_out = !change.answer.contains("description") && !change.body.contains("description");
        return shows_book(change.answer, book, Members::all) &&
               (left_out || has_description_of(change.answer, book));
    }
    // A catalog that has taken a delivery or a count over from the journal knows only its key.
    if (change.body.contains("purpose") && change.answer.at("results").as_array().empty())
        return change.answer.contains("import");
    Ids items;
    std::vector<std::string> results;
    for (const json::value& row : change.answer.at("results").as_array()) {
        items.push_back(row.as_object().contains("item") ? id_in(row.as_object(), "item") : 0);
        results.emplace_back(text_in(row.as_object(), "result"));
    }
    return items == prediction.items && results == prediction.results;
}

} // namespace bookstore::shopsim
