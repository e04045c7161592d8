// /v1/pages: the owner's pages as data. pages/shop_pages.cpp renders them.

#include <bookstore/protocol/json.hpp>

#include "roles/frontend/routes.hpp"
#include "services/papers/markdown.hpp"

namespace bookstore::roles::frontend {
namespace {

struct PagePath {
    std::string name;
    void read(http::Parameters& given) { name = given.segment("name"); }
};

/// `version` is 0 for a page that does not exist.
bool page_meets_conditions(const http::Request& request, std::uint64_t version) {
    if (version == 0) return !request.header("If-Match");
    const std::string tag = entity_tag(version);
    return !fails_if_match(request, tag) && !http::is_not_modified(request, tag);
}

/// A condition that names no version fails once, and so finds out the page's.
Handling change_owner_page(const RouteContext& context, const http::Request& request,
                           shop::ChangePage change) {
    CO_TRY(terms, read_change_terms(request));
    change.terms = keyed_terms(context.node, request, std::move(terms));
    if (request.header("If-Match") == "*") change.terms.expected.emplace();
    const auto reached = co_await context.levels.require(base::feature_floor, request.deadline);
    if (!reached) co_return http::not_done(reached.error());
    if (const std::string full = context.selector.full_disks(); !full.empty())
        co_return disk_full_response(full);
    for (;;) {
        const auto outcome = co_await context.link.propose(change, request.deadline);
        if (!outcome)
            co_return change_failure(outcome.error(), true).with("Idempotency-Key", change.terms.key);
        if (const auto* changed = outcome->get<shop::PageChanged>()) {
            if (change.removes) co_return no_content();
            const shop::OwnerPage page{change.name, change.title, change.markdown, changed->version};
            co_return Reply(page).with("ETag", entity_tag(number(page.version)));
        }
        const auto* failed = outcome->get<shop::ConditionFailed>();
        if (failed == nullptr) co_return change_response(*outcome, 0);
        if (!page_meets_conditions(request, failed->change_number))
            co_return http::problem(412,
                                    "If-Match or If-None-Match rules out the page as it is now; nothing was "
                                    "changed. Read it again.",
                                    "version-mismatch");
        change.terms.expected.emplace().push_back(failed->change_number);
    }
}

Handling save_page(const RouteContext& context, http::Request& request, PagePath path,
                   Checked<shop::OwnerPage> page) {
    if (!shop::is_page_name(path.name))
        co_return http::problem(400, "The name of a page has 1 to " +
                                         std::to_string(shop::OwnerPage::name_bytes_max) +
                                         " of the characters a to z, 0 to 9 and -, such as about-us.");
    if (!page) co_return page.error();
    if (papers::is_too_complex(page->markdown))
        co_return http::problem(400, std::string("markdown ") + papers::too_complex_advice, "too-complex");
    shop::ChangePage change{path.name, false, std::move(page->title), std::move(page->markdown)};
    co_return co_await change_owner_page(context, request, std::move(change));
}

Handling remove_page(const RouteContext& context, http::Request& request, PagePath path) {
    return change_owner_page(context, request, {std::move(path.name), true});
}

Handling list_pages(const RouteContext& context, http::Request& request, Answers<json::PageTitles>) {
    return context.reads.answer(request, Query::of(Query::Shape::owner_pages));
}

Handling show_page(const RouteContext& context, http::Request& request, PagePath path) {
    if (!shop::is_page_name(path.name)) co_return refusal_response(shop::PageRefused().refusal());
    Query query = Query::of(Query::Shape::owner_page);
    query.topic = std::move(path.name);
    co_return co_await context.reads.answer(request, std::move(query));
}

} // namespace

void page_routes(Routes& routes, const RouteContext& context) {
    using enum http::Verb;
    using enum http::Access;
    const auto route = routes.of(context);
    route(get, "/v1/pages", {open}, &list_pages);
    route(get, "/v1/pages/{name}", {open}, &show_page);
    route(put, "/v1/pages/{name}",
          {.access = owner, .body = BodyType::json, .body_bytes_max = shop::OwnerPage::json_bytes_max},
          &save_page);
    route(delete_, "/v1/pages/{name}", {owner}, &remove_page);
}

} // namespace bookstore::roles::frontend
