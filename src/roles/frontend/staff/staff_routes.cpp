#include "roles/frontend/staff/staff_routes.hpp"

#include <set>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <prometheus/gauge.h>

#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/base/mutant.hpp>
#include <bookstore/platform/base/text.hpp>
#include <bookstore/platform/net/loop.hpp>
#include <bookstore/protocol/staff_json.hpp>
#include <bookstore/protocol/staff_links.hpp>
#include <bookstore/services/papers/papers.hpp>
#include <bookstore/shop/quoted_key.hpp>

namespace bookstore::roles::frontend {
namespace {

using boost::asio::awaitable;
using StaffAction = shop::ChangeStaff::Action;

/// 160 bits that every frontend derives alike when a request is repeated with its Idempotency-Key. `inputs`
/// include a secret of the client, because the key is stored.
std::string derive_secret(const NodeContext& node, const http::Request& request, const std::string& inputs) {
    const auto key = request.header("Idempotency-Key");
    const std::string nonce = key ? std::string(shop::unquoted_key(*key)) : node.random.uuid();
    return http::hmac_hex(node.config.credentials.cluster, nonce + "\n" + inputs).substr(0, secret_digits);
}

/// The spelling of an address that is hashed, and that gets the mail.
Checked<std::string> standard_email(const std::string& typed) {
    const shop::Customer mailbox{"", base::lower_ascii(shop::ascii_email(typed))};
    if (const auto problem = mailbox.problem()) return http::problem(400, *problem);
    return mailbox.email;
}

base::result<http::Person> holder_of_token(const ShopView& view, std::string_view token) {
    const shop::Employee* employee = shop::find_by_token(view.staff, stored_hash_of(token));
    if (employee == nullptr) return base::Errc::not_found;
    return http::Person{employee->name, employee->role == shop::staff_role::owner};
}

Checking<void> change_staff(const RouteContext& context, const http::Request& request,
                            shop::ChangeStaff change) {
    const auto reached = co_await context.levels.require(base::feature_floor, request.deadline);
    if (!reached) co_return http::not_done(reached.error());
    CO_TRY(terms, read_change_terms(request));
    if (terms.expected) co_return http::problem(412, "The staff has no versions; send no condition.");
    const bool has_key = !terms.key.empty();
    // The key of a sign-in is not stored: with the used link, it would yield the token.
    if (change.action == StaffAction::sign_in) terms.key = "sign-in-" + change.token;
    change.terms = keyed_terms(context.node, request, std::move(terms));
    if (request.person && !change.name.empty())
        change.device = stored_hash_of(http::bearer(request.headers).value_or(""));

    const auto outcome = co_await context.link.propose(change, request.deadline);
    if (!outcome) co_return change_failure(outcome.error(), has_key);
    if (outcome->is<shop::StaffChanged>()) co_return Checked<void>();
    co_return change_response(*outcome, 0);
}

Handling list_staff(const RouteContext& context, http::Request& request, Answers<json::StaffList> reply) {
    CO_TRY(view, co_await context.settings.read(request.deadline));
    const shop::Staff& staff = view->staff;
    const auto works = [&, now = context.node.scheduler.wall_now()](const shop::StaffSecret& code) {
        return shop::find_by_code(staff, code.hash, now) != nullptr;
    };
    json::StaffList shown;
    for (const shop::Employee& one : staff)
        shown.staff.push_back(
            {one.name, one.role, std::ssize(one.tokens),
             std::ranges::count_if(one.codes, works) + std::ranges::count_if(one.mailed, works),
             !one.email.empty()});
    co_return reply(shown);
}

Handling invite_employee(const RouteContext& context, http::Request& request, json::Invitation invitation) {
    const std::string& name = invitation.name;
    // The name is a segment of the path that removes the person.
    if (name.contains('/') || name == "." || name == "..")
        co_return http::problem(400, "name must not have a slash, and must not be one or two dots");
    if (invitation.role.empty()) {
        CO_TRY(view, co_await context.settings.read(request.deadline));
        const auto known = std::ranges::find(view->staff, name, &shop::Employee::name);
        invitation.role = known == view->staff.end() ? shop::staff_role::staff : known->role;
    }
    if (invitation.role != shop::staff_role::staff && invitation.role != shop::staff_role::owner)
        co_return http::problem(400, "role must be staff or owner");

    const std::string inviter(http::bearer(request.headers).value_or(""));
    const std::string code =
        derive_secret(context.node, request, "code\n" + inviter + "\n" + invitation.role + "\n" + name);
    shop::ChangeStaff change{
        .action = StaffAction::invite, .name = name, .role = invitation.role, .code = stored_hash_of(code)};
    if (invitation.email) {
        CO_TRY(email, standard_email(invitation.email.value_or("")));
        change.email = email.empty() ? "" : stored_hash_of(email);
    }
    CO_CHECK(co_await change_staff(context, request, change));
    invitation.link = invitation_link(context.config, context.config.self(), code);
    co_return Reply(invitation, 201).with("Cache-Control", "no-store");
}

struct EmployeePath {
    std::string name;
    void read(http::Parameters& given) { name = base::normalise(given.segment("name")).value_or(""); }
};

Handling remove_employee(const RouteContext& context, http::Request& request, EmployeePath path) {
    const shop::ChangeStaff change{.action = StaffAction::remove, .name = std::move(path.name)};
    if (change.name.empty() || record::check(change))
        co_return refusal_response(shop::Denied{shop::Denied::Reason::unknown_employee}.refusal());
    CO_CHECK(co_await change_staff(context, request, change));
    co_return no_content();
}

Handling sign_in_employee(const RouteContext& context, http::Request& request, json::SignInCode body,
                          Answers<json::SignIn, 201> reply) {
    const std::string token = std::string(http::StaffDirectory::token_prefix) +
                              derive_secret(context.node, request, "token\n" + body.code);
    const shop::ChangeStaff change{
        .action = StaffAction::sign_in, .code = stored_hash_of(body.code), .token = stored_hash_of(token)};

    // Neither a repetition nor a stranger's guess reaches the catalog's log.
    CO_TRY(view, co_await context.settings.read(request.deadline));
    const shop::Employee* employee = shop::find_by_token(view->staff, change.token);
    if (employee == nullptr) {
        employee = shop::find_by_code(view->staff, change.code, context.node.scheduler.wall_now());
        if (employee == nullptr)
            co_return refusal_response(shop::Denied{shop::Denied::Reason::wrong_code}.refusal());
        CO_CHECK(co_await change_staff(context, request, change));
    }
    co_return reply(json::SignIn{token, employee->name, employee->role}).with("Cache-Control", "no-store");
}

Handling preview_sign_in(const RouteContext& context, http::Request& request, json::SignInCode body,
                         Answers<json::SignIn> reply) {
    CO_TRY(view, co_await context.settings.read(request.deadline));
    const shop::Employee* employee =
        shop::find_by_code(view->staff, stored_hash_of(body.code), context.node.scheduler.wall_now());
    if (employee == nullptr)
        co_return refusal_response(shop::Denied{shop::Denied::Reason::wrong_code}.refusal());
    co_return reply(json::SignIn{"", employee->name, employee->role}).with("Cache-Control", "no-store");
}

/// POST /v1/sign-in-links. The frontend sends the mail itself, because the outbox would store the code.
class LinkMailer : public std::enable_shared_from_this<LinkMailer> {
public:
    explicit LinkMailer(const RouteContext& context) : context_(context) {}

    /// Does not wait for the work, whose time would tell that the address is known.
    Handling ask(http::Request& request, json::SignInAddress body, shop::ChangeTerms terms) {
        const NodeContext& node = context_.node;
        CO_TRY(email, standard_email(body.email));
        CO_TRY(view, co_await context_.settings.read(request.deadline));
        const shop::Employee* employee = shop::find_by_email(view->staff, stored_hash_of(email));
        if (employee != nullptr && employee->may_get_mail(node.scheduler.wall_now()) &&
            node.outside != nullptr && !node.config.mail.server.empty() && proposing_.insert(email).second) {
            const auto task = [self = shared_from_this(), email,
                               keyed = keyed_terms(node, request, {terms.key})] {
                return self->send(email, keyed);
            };
            net::spawn(node.executor, "sign-in link", task);
        }
        co_return accepted();
    }

private:
    awaitable<void> send(std::string email, shop::ChangeTerms terms) {
        const NodeContext& node = context_.node;
        // A stranger chooses the key, so the code does not follow from it. A repetition gets KeyReused.
        const std::string code =
            http::hmac_hex(node.config.credentials.cluster, node.random.uuid()).substr(0, secret_digits);
        terms.key = "link-" + http::hmac_hex(node.config.credentials.cluster,
                                             email + "\n" + shop::unquoted_key(terms.key));
        const shop::ChangeStaff command{.action = StaffAction::mail_link,
                                        .code = stored_hash_of(code),
                                        .terms = terms,
                                        .email = stored_hash_of(email)};
        const auto outcome =
            co_await context_.link.propose(command, node.scheduler.now() + node.config.http.request_time);
        proposing_.erase(email);
        if (!outcome)
            base::log::error("cannot store a link to sign in", {{"reason", outcome.error().message()}});
        const auto* person = outcome ? outcome->get<shop::StaffChanged>() : nullptr;
        if (person == nullptr) co_return;

        const papers::Shop sender = papers::Shop::of(node.config, context_.settings.last()->settings);
        outside::Mail mail = outside::make_mail(
            {node.config.mail.from, sender.name, email, person->name, terms.at, node.random.uuid()},
            papers::write_letter(sender, "mail_to_staff.txt",
                                 {{"name", sender.name},
                                  {"person", person->name},
                                  {"link", invitation_link(node.config, node.config.self(), code)}}));
        co_await deliver(std::move(mail), person->name, stored_hash_of(code));
    }

    /// Repeats the mail for as long as its link works and is the person's newest.
    awaitable<void> deliver(outside::Mail mail, std::string person, std::string code_hash) {
        constexpr base::Duration minute = base::seconds(60);
        const NodeContext& node = context_.node;
        base::Scheduler& clock = node.scheduler;
        const base::TimePoint end = clock.now() + base::seconds(shop::Employee::code_seconds);
        for (base::Duration pause = base::seconds(1); clock.now() < end;
             pause = std::min(2 * pause, minute)) {
            const outside::Reply reply =
                co_await node.outside->send(node.config.mail, mail, clock.now() + minute);
            const outside::MailResult result = outside::result_of_mail(reply);
            if (result == outside::MailResult::sent) co_return;
            base::log::error("cannot mail a link to sign in",
                             {{"person", person}, {"reason", outside::describe_mail_failure(reply)}});
            if (result == outside::MailResult::refused || pause == minute)
                node.metrics
                    .gauge("bookstored_sign_in_mail_failed_timestamp_seconds",
                           "When a link to sign in was last refused, or a minute late.")
                    .Set(base::unix_seconds(clock.wall_now()));
            if (result == outside::MailResult::refused) co_return;
            co_await net::sleep_until(clock, clock.now() + pause);
            const auto view = co_await context_.settings.read(clock.now() + minute);
            if (!view) continue;
            const shop::Employee* holder = shop::find_by_code((*view)->staff, code_hash, clock.wall_now());
            if (holder == nullptr || holder->mailed.back().hash != code_hash) co_return;
        }
    }

    const RouteContext& context_;
    std::set<std::string> proposing_; ///< addresses; a flood of requests does not reach the catalog's log
};

Handling sign_out_employee(const RouteContext& context, http::Request& request) {
    if (!request.person)
        co_return http::problem(404, "This request has no token from a sign-in. A token of admin-secret-file "
                                     "works until it leaves that file.");
    const shop::ChangeStaff change{.action = StaffAction::sign_out,
                                   .token = stored_hash_of(http::bearer(request.headers).value_or(""))};
    CO_CHECK(co_await change_staff(context, request, change));
    co_return no_content();
}

Reply show_sign_in(const RouteContext& context, http::Request& request) {
    const http::Credentials& credentials = context.config.credentials;
    const std::string role(http::is_owner(credentials, request) ? shop::staff_role::owner
                                                                : shop::staff_role::staff);
    return json::SignIn{"", http::administrator(credentials, request).value_or(""), role};
}

} // namespace

void staff_routes(Routes& routes, const RouteContext& context) {
    using enum http::Verb;
    const auto route = routes.of(context);
    route(get, "/v1/staff", for_owners, &list_staff);
    route(post, "/v1/staff", for_owners, &invite_employee);
    route(delete_, "/v1/staff/{name}", for_owners, &remove_employee);
    route(post, "/v1/sign-ins", {http::Access::invited, for_staff.level}, &sign_in_employee);
    route(post, "/v1/sign-ins/preview", {http::Access::invited, for_staff.level}, &preview_sign_in);
    routes.of(std::make_shared<LinkMailer>(context))(
        post, "/v1/sign-in-links", {http::Access::invited, for_staff.level}, &LinkMailer::ask);
    route(get, "/v1/sign-ins/current", {http::Access::administrator}, &show_sign_in);
    route(delete_, "/v1/sign-ins/current", for_staff, &sign_out_employee);
}

awaitable<base::result<http::Person>> LeasedStaff::find(std::string token, base::TimePoint deadline) {
    const auto view = co_await settings_.read(deadline);
    if (!view) co_return base::Errc::not_ready;
    co_return holder_of_token(**view, token);
}

awaitable<base::result<http::Person>> LeasedStaff::confirm(std::string token, base::TimePoint deadline) {
    const FindPerson request{stored_hash_of(token)};
    const auto found = co_await call_leader(catalog_, method::find_person, request, deadline);
    if (MUTANT("trusts-cached-token")) co_return co_await find(token, deadline);
    if (!found) co_return base::Errc::not_ready;
    if (found->name.empty()) co_return base::Errc::not_found;
    co_return http::Person{found->name, found->role == shop::staff_role::owner};
}

base::result<http::Person> LeasedStaff::find_now(std::string_view token) {
    if (const auto view = settings_.current()) return holder_of_token(*view, token);
    const auto deadline = context_.scheduler.now() + context_.config.http.request_time;
    boost::asio::co_spawn(context_.executor, settings_.read(deadline), boost::asio::detached);
    return base::Errc::not_ready;
}

} // namespace bookstore::roles::frontend
