#include <bookstore/protocol/protocol.hpp>

#include <algorithm>

#include <bookstore/platform/record/json.hpp>
#include <bookstore/shop/quoted_key.hpp>

namespace bookstore::roles {
namespace {

/// With a length prefix, so that different queries never have the same key.
void append_text(std::string& key, char name, const std::optional<std::string>& text) {
    if (!text) return;
    key += '/';
    key += name;
    key += std::to_string(text->size());
    key += ':';
    key += *text;
}

PurchaseAnswer answer_of(PurchaseAnswer::Result result) {
    PurchaseAnswer answer;
    answer.result = result;
    return answer;
}

/// The answer when the catalog did not sell now.
struct NotSold {
    using Answer = base::result<PurchaseAnswer>;

    Answer operator()(const shop::OutOfStock& refusal) const {
        PurchaseAnswer answer = answer_of(PurchaseAnswer::Result::out_of_stock);
        answer.shortages = refusal.items;
        return answer;
    }
    Answer operator()(const shop::UnknownItem& unknown) const {
        PurchaseAnswer answer = answer_of(PurchaseAnswer::Result::unknown_item);
        answer.item = shop::number(unknown.item);
        return answer;
    }
    Answer operator()(const shop::TotalChanged& changed) const {
        PurchaseAnswer answer = answer_of(PurchaseAnswer::Result::total_changed);
        answer.order.lines = changed.lines;
        answer.order.total = changed.total.value_or(shop::total_of(changed.lines));
        return answer;
    }
    Answer operator()(const shop::AlreadySold& before) const {
        PurchaseAnswer answer = answer_of(PurchaseAnswer::Result::repeated);
        answer.order.number = before.number;
        return answer;
    }
    Answer operator()(const shop::KeyReused&) const { return answer_of(PurchaseAnswer::Result::key_reused); }
    Answer operator()(const shop::NeedsConfirmation&) const {
        return answer_of(PurchaseAnswer::Result::needs_day);
    }
    Answer operator()(const shop::NotReady&) const { return base::Errc::not_ready; }
    Answer operator()(const shop::MemoryFull&) const { return base::Errc::overloaded; }
    Answer operator()(const auto&) const { return base::Errc::protocol_error; }
};

} // namespace

std::uint64_t Query::feature_level() const {
    if (shape != Shape::page && shape != Shape::books)
        return levels_of(shape).at(static_cast<std::size_t>(shape));
    record::Encoder encoder;
    encoder.value(*this);
    return encoder.feature_level();
}

std::string Query::cache_key() const {
    switch (shape) {
    case Shape::lookup:
        return "lookup/" + std::to_string(item);
    case Shape::book:
        return "book/" + std::to_string(item);
    case Shape::search:
        return "search/" + topic.value_or("");
    case Shape::topics:
        return "topics/" + std::to_string(limit) + "/" + topic.value_or("");
    case Shape::books:
        return "books/" + record::to_json(ids) + record::to_json(isbns) + sku;
    case Shape::variants:
        return "variants/" + std::to_string(item);
    case Shape::related:
        return "related/" + std::to_string(item) + "/" + std::to_string(limit);
    case Shape::sitemap:
        return "sitemap/" + std::to_string(item) + "/" + std::to_string(limit);
    case Shape::owner_page:
        return "pages/" + topic.value_or("");
    case Shape::owner_pages:
        return "pages";
    case Shape::page:
        break;
    }
    std::string key = "page/" + std::to_string(after) + "/" + std::to_string(limit);
    append_text(key, 't', topic);
    append_text(key, 'q', words);
    if (!author.empty()) append_text(key, 'a', author);
    if (sort != Sort::id) append_text(key, 's', std::to_string(static_cast<int>(sort)) + '/' + cursor);
    // Pages with these filters are not cached, but equal requests share a fetch by their key.
    if (stock_max) append_text(key, 'm', std::to_string(*stock_max));
    if (!supplier.empty()) append_text(key, 'f', supplier);
    if (in_stock) key += "/in_stock";
    if (unlisted) key += "/unlisted";
    if (waiting) key += "/waiting";
    if (untracked) key += "/untracked";
    return key;
}

std::vector<Tag> Query::tags() const {
    switch (shape) {
    case Shape::lookup:
    case Shape::book:
        // The answer may be 404, which any new book can change: the shop assigns ids when a command is
        // applied.
        return {item_tag(shop::ItemId{item}), new_books_tag()};
    case Shape::search:
        return {topic_tag(topic.value_or(""))};
    case Shape::topics:
    case Shape::books:
    case Shape::variants:
    case Shape::related:
    case Shape::sitemap:
        return {new_books_tag()};
    case Shape::owner_page:
    case Shape::owner_pages:
        return {settings_tag()};
    case Shape::page:
        break;
    }
    // Ranks and corrections depend on the books of other topics, too.
    return {topic && sort == Sort::id && is_cacheable() ? topic_tag(*topic) : new_books_tag()};
}

shop::CatalogCommand purchase_command(const Purchase& purchase, base::WallTime at, shop::ShopDay day) {
    shop::Sell sell{purchase.key, purchase.lines, at, day};
    if (purchase.expected_total) return shop::SellAtTotal{std::move(sell), *purchase.expected_total};
    return sell;
}

base::result<PurchaseAnswer> purchase_answer(Purchase& purchase, shop::CatalogOutcome& outcome) {
    auto* sold = std::get_if<shop::Sold>(&outcome);
    if (sold == nullptr) return std::visit(NotSold{}, outcome);
    PurchaseAnswer answer;
    answer.order =
        shop::Order::of(sold->number, std::move(purchase.key), sold->at, std::move(sold->lines), sold->total);
    return answer;
}

base::result<PurchaseAnswer> answer_repeated(const Purchase& purchase, const PurchaseAnswer& repeated,
                                             const base::result<FindOrderAnswer>& found) {
    // An order that is missing was lost with a majority of its group.
    if (!found || !found->order) return base::Errc::outcome_unknown;
    const shop::Order& order = *found->order;
    const bool same = shop::unquoted_key(order.key) == shop::unquoted_key(purchase.key) &&
                      shop::same_lines(shop::lines_asked(order.lines), purchase.lines) &&
                      purchase.expected_total.value_or(order.total) == order.total;
    PurchaseAnswer answer;
    answer.result = same ? PurchaseAnswer::Result::bought : PurchaseAnswer::Result::key_reused;
    if (same) answer.order = order;
    answer.times = repeated.times;
    return answer;
}

bool ReadJournal::selects(const ShownEntry& entry) const {
    return (order == shop::OrderNumber{} || order == entry.order) &&
           (item == shop::ItemId{} || std::ranges::find(entry.items, item) != entry.items.end());
}

bool Purchases::decodable() const {
    std::size_t lines = 0;
    for (const Purchase& purchase : purchases)
        lines += purchase.lines.size();
    return lines <= lines_max;
}

} // namespace bookstore::roles
