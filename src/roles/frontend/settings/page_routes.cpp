// /v1/pages: the owner's pages as data. pages/shop_pages.cpp renders them.

#include <bookstore/http/problem.hpp>
#include <bookstore/record/json_reader.hpp>

#include "roles/frontend/books/read_handler.hpp"
#include "roles/frontend/route_context.hpp"

namespace bookstore::roles::frontend {
namespace {

using boost::asio::awaitable;

/// `version` is 0 for a page that does not exist.
bool page_meets_conditions(const http::Request& request, std::uint64_t version) {
    if (version == 0) return !request.header("If-Match");
    const std::string tag = entity_tag(version);
    return !fails_if_match(request, tag) && !http::is_not_modified(request, tag);
}

std::variant<shop::ChangePage, http::Response> parse_page_change(const NodeContext& node,
                                                                 const http::Request& request) {
    shop::ChangePage change{request.captures.at(0), request.verb == http::Verb::delete_};
    if (!change.removes) {
        if (!shop::is_page_name(change.name))
            return http::problem(400, "The name of a page has 1 to " +
                                          std::to_string(shop::OwnerPage::name_bytes_max) +
                                          " of the characters a to z, 0 to 9 and -, such as about-us.");
        if (auto refusal = refuse_unless_json(request.header("Content-Type"))) return std::move(*refusal);
        auto page = record::parse_json<shop::OwnerPage>(request.body);
        if (!page.value) return http::problem(400, page.problem);
        change.title = std::move(page.value->title);
        change.markdown = std::move(page.value->markdown);
    }
    auto parsed = parse_change_terms(request, {});
    if (auto* refusal = std::get_if<http::Response>(&parsed)) return std::move(*refusal);
    shop::ChangeTerms& terms = change.terms = std::get<shop::ChangeTerms>(std::move(parsed));
    if (request.header("If-Match") == "*") terms.expected.emplace();
    if (terms.key.empty()) terms.key = node.random.uuid();
    terms.author = author_of(node, request);
    terms.at = terms.author.at;
    return change;
}

/// A condition that names no version fails once, and so finds out the page's.
awaitable<http::Response> change_owner_page(const RouteContext& context, http::Request request) {
    auto parsed = parse_page_change(context.link.context(), request);
    if (auto* refusal = std::get_if<http::Response>(&parsed)) co_return std::move(*refusal);
    const bool has_level = co_await context.selector.wait_for_level(shop::window_level, request.deadline);
    if (!has_level) co_return context.selector.level_refusal(shop::window_level);
    if (const std::string full = context.selector.full_disks(); !full.empty())
        co_return disk_full_response(full);

    auto& change = std::get<shop::ChangePage>(parsed);
    for (;;) {
        shop::CatalogCommand command = change;
        const auto outcome = co_await context.link.propose(std::move(command), request.deadline);
        if (!outcome)
            co_return change_failure(outcome.error(), true).with("Idempotency-Key", change.terms.key);
        if (const auto* changed = std::get_if<shop::PageChanged>(&*outcome)) {
            if (change.removes) co_return no_content();
            const shop::OwnerPage page{change.name, change.title, change.markdown, changed->version};
            co_return http::json_response(record::to_json(page))
                .with("ETag", entity_tag(number(page.version)));
        }
        const auto* failed = std::get_if<shop::ConditionFailed>(&*outcome);
        if (failed == nullptr) co_return change_response(*outcome, 0);
        if (!page_meets_conditions(request, failed->change_number))
            co_return http::problem(412,
                                    "If-Match or If-None-Match rules out the page as it is now; nothing was "
                                    "changed. Read it again.",
                                    "version-mismatch");
        change.terms.expected.emplace().push_back(failed->change_number);
    }
}

ReadRequest parse_page_read(const http::Request& request) {
    Query query;
    query.shape = Query::Shape::owner_pages;
    if (request.captures.empty()) return query;
    if (!shop::is_page_name(request.captures.front())) return refusal_response(shop::PageRefused().refusal());
    query.shape = Query::Shape::owner_page;
    query.topic = request.captures.front();
    return query;
}

} // namespace

std::vector<http::Route> page_routes(const RouteContext& context, ReadHandler& reads) {
    using http::Access, http::Request, http::Verb;
    const auto read = [&reads](Request request) {
        ReadRequest parsed = parse_page_read(request);
        return reads.answer(std::move(parsed), std::move(request));
    };
    const auto change = [&context](Request request) {
        return change_owner_page(context, std::move(request));
    };
    return {
        {Verb::get, "/v1/pages", read},
        {Verb::get, "/v1/pages/{name}", read},
        {.verb = Verb::put,
         .pattern = "/v1/pages/{name}",
         .handler = change,
         .access = Access::owner,
         .body_bytes_max = shop::OwnerPage::json_bytes_max},
        {Verb::delete_, "/v1/pages/{name}", change, Access::owner},
    };
}

} // namespace bookstore::roles::frontend
