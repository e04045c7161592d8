#include "roles/link/change_route.hpp"

#include <bookstore/platform/net/loop.hpp>
#include <bookstore/platform/net/promise.hpp>
#include <bookstore/protocol/imports.hpp>

namespace bookstore::roles {
namespace {

constexpr base::Duration level_check_interval = base::milliseconds(10);

shop::ChangeTerms& terms_of(BookChange& command) {
    return std::visit([](auto& specific) -> shop::ChangeTerms& { return specific.terms; }, command);
}

/// Returns the refusal when the headers of the request do not fit the command.
Checked<void> set_terms(const ChangeContext& context, http::Request& request, BookChange& command) {
    const bool conditional =
        std::holds_alternative<shop::Update>(command) || std::holds_alternative<shop::EditBook>(command);
    if (!conditional) // a new book has none of the excluded versions
        std::erase_if(request.headers, [](const auto& header) {
            return http::find_header({header}, "If-None-Match").has_value();
        });
    auto parsed = read_change_terms(request);
    if (!parsed) return parsed.error();
    const NodeContext& node = context.link.context();
    shop::ChangeTerms& terms = terms_of(command) = std::move(*parsed);
    terms.till.clear(); // a change to books moves no money
    if (!terms.key.empty()) terms.at = node.scheduler.wall_now();
    if (terms.expected && !conditional)
        return http::problem(412,
                             "If-Match names versions of a book; this request changes none that exists.");
    const http::Credentials& credentials = node.config.credentials;
    terms.author.at = node.scheduler.wall_now();
    if (!credentials.administrators.empty())
        terms.author.name = http::administrator(credentials, request).value_or("");
    return {};
}

/// A change of only the stock's delta and the cost is an Update. A repeated request must give the same
/// command as in earlier releases, or its key would not match.
void use_oldest_command(BookChange& command) {
    const auto* edit = std::get_if<shop::EditBook>(&command);
    const auto is_old = [](const std::string& member) { return member == "delta" || member == "cost"; };
    if (edit == nullptr || !std::ranges::all_of(edit->patch.members, is_old)) return;
    shop::Update update{edit->item, edit->patch.values.delta, std::nullopt};
    if (edit->patch.has("cost")) update.cost = edit->patch.values.cost;
    command = std::move(update);
}

/// An outcome has only the hash of a description. The text is in the command, or else it is read. It stays
/// out when the read fails, or when a later change has replaced it.
boost::asio::awaitable<void> add_description(const ChangeContext& context, const BookChange& command,
                                             shop::Updated& updated, base::TimePoint deadline) {
    const auto take = [&](const std::string& text) {
        if (shop::description_hash(text) == updated.description_hash) updated.book.description = text;
    };
    if (const auto* add = std::get_if<shop::AddBook>(&command)) take(add->book.description);
    if (const auto* edit = std::get_if<shop::EditBook>(&command)) take(edit->patch.values.description);
    if (!updated.book.description.empty() || !context.description) co_return;
    const std::string stored = co_await context.description(updated.book.id, deadline);
    take(stored);
}

/// Proposes a batch of an import, and meanwhile waits a moment for the order group to copy the earlier ones.
/// On a narrow link that group would otherwise fall ever further behind, and no order could be read.
Call<ShopLink::Decision> decide_batch(ShopLink& link, std::string command, base::TimePoint deadline,
                                      cluster::Repeat repeat) {
    constexpr base::Duration patience = base::seconds(1);
    const NodeContext& node = link.context();
    net::Promise<bool> copied;
    const auto timer = node.scheduler.at(std::min(deadline, node.scheduler.now() + patience),
                                         [copied] { copied.set(false); });
    auto wait = [&link, copied, deadline]() -> boost::asio::awaitable<void> {
        const ReadJournal head{shop::EntryNumber{shop::entry_number_max}, 1};
        const auto answer = co_await link.ask(method::read_journal, head, deadline);
        copied.set(answer.has_value());
    };
    net::spawn(node.executor, "import", std::move(wait));
    auto decided = co_await link.decide(std::move(command), deadline, repeat);
    if (decided) co_await std::move(copied).wait();
    co_return decided;
}

} // namespace

Handling propose_change(const ChangeContext& context, http::Request& request, BookChange command,
                        bool dry_run, shop::Questions confirmed) {
    use_oldest_command(command);
    // A new frontend learns the level from its first heartbeats. missing_level() needs it.
    for (base::Scheduler& clock = context.link.context().scheduler; context.link.feature_level() == 0;) {
        const auto next = clock.now() + level_check_interval;
        if (next >= request.deadline)
            co_return http::not_done(http::problem_from(
                base::Errc::not_ready, "No catalog replica has answered yet; nothing was changed."));
        co_await net::sleep_until(clock, next);
    }
    CO_CHECK(set_terms(context, request, command));
    shop::ChangeTerms& terms = terms_of(command);
    terms.confirmed = confirmed;
    if (context.time_zone) terms.day = context.link.today(context.time_zone());
    auto* import = std::get_if<shop::ImportBooks>(&command);
    if (import != nullptr) import->planned = true;
    // A repeated step changes nothing, and a repeated request makes the next one.
    const bool undoes = std::holds_alternative<shop::UndoImport>(command);
    if (undoes) terms.key.clear();
    const auto repeat = terms.key.empty() && !undoes ? cluster::Repeat::if_refused : cluster::Repeat::always;
    for (bool first = true;; first = false) {
        std::string bytes =
            std::visit([](const auto& specific) { return shop::EncodedCommand(specific).bytes; }, command);
        if (const auto level = context.link.missing_level(bytes))
            co_return http::not_done(feature_level_response(*level));
        if (dry_run) {
            CO_TRY(outcome, co_await context.link.ask(method::preview_import, bytes, request.deadline));
            co_return change_response(outcome, 0);
        }

        auto decision = import != nullptr
                            ? decide_batch(context.link, std::move(bytes), request.deadline, repeat)
                            : context.link.decide(std::move(bytes), request.deadline, repeat);
        auto applied = co_await std::move(decision);
        if (!applied) {
            const std::string full = applied.error() == base::Errc::overloaded ? context.full_disks() : "";
            co_return full.empty() ? change_failure(applied.error(), !terms.key.empty())
                                   : disk_full_response(full);
        }
        if (first && prepare_second_attempt(request, applied->outcome, terms)) continue;

        auto* updated = applied->outcome.get<shop::Updated>();
        if (updated != nullptr && updated->description_hash != 0)
            co_await add_description(context, command, *updated, request.deadline);
        auto response = change_response(applied->outcome, applied->version);
        if (updated != nullptr && std::holds_alternative<shop::AddBook>(command)) {
            response.status = 201;
            response.with("Location", "/v1/books/" + std::to_string(shop::number(updated->book.id)));
        }
        co_return response;
    }
}

} // namespace bookstore::roles
