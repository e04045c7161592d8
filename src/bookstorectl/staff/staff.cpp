#include "bookstorectl/staff/staff.hpp"

namespace bookstore::ctl {
namespace {

boost::asio::awaitable<void> list_people(Context& context) {
    const http::Response response = co_await fetch(context.shop, "/v1/staff");
    TextTable table(
        {{"NAME"}, {"ROLE"}, {"DEVICES", Align::right}, {"OPEN LINKS", Align::right}, {"E-MAIL"}});
    for (const auto& one : parse<roles::json::StaffList>(response).staff)
        table.add({printable(one.name), printable(one.role), std::to_string(one.devices),
                   std::to_string(one.invitations), one.has_email ? "yes" : "no"});
    context.out << (context.json() ? response.body + "\n" : table.text(context.style));
}

constexpr std::string_view former_owner_note =
    "If this was an owner, the unused links, e-mail addresses and further devices that they may have given\n"
    "others have ended. Check with: bookstorectl staff list\n";

boost::asio::awaitable<void> remove_person(Context& context, const std::string& name) {
    auto request = request_to(http::Verb::delete_, "/v1/staff/" + http::percent_encode(name));
    request.headers.emplace_back("Idempotency-Key", context.random.uuid());
    require_success(co_await context.shop.send(std::move(request), Repeat::always));
    if (context.json())
        context.print_json({{"removed", name}});
    else
        context.out << printable(name) << " is removed, and signed out on all devices.\n"
                    << former_owner_note;
}

boost::asio::awaitable<int> keep_staff(Context& context) {
    const std::vector<std::string>& words = context.options.arguments;
    const auto role = context.options.setting("role");
    if (role && (words[0] != "add" || (*role != shop::staff_role::staff && *role != shop::staff_role::owner)))
        throw UsageError("--role=" + *role + ": allowed is staff or owner, with add");
    auto email = context.options.setting("email");
    if (email && words[0] != "add") throw UsageError("--email: allowed with add");
    if (email == "none") email = "";
    if (words[0] == "list" && words.size() == 1) {
        co_await list_people(context);
    } else if (words[0] == "add" && words.size() == 2) {
        const roles::json::Invitation wanted{words[1], role.value_or(""), "", email};
        co_await invite_person(context, context.shop, wanted);
        if (role == shop::staff_role::staff && !context.json()) context.err << former_owner_note;
    } else if (words[0] == "remove" && words.size() == 2) {
        co_await remove_person(context, words[1]);
    } else {
        throw UsageError("'" + words[0] + "': allowed is add NAME, remove NAME or list");
    }
    co_return 0;
}

constexpr CommandOption staff_options[] = {
    {"role", "ROLE", "staff or owner: the present role, or else staff."},
    {"email", "ADDRESS", "Lets the person ask for a new link by mail, or none."},
};

} // namespace

boost::asio::awaitable<void> invite_person(Context& context, ShopClient& shop,
                                           const roles::json::Invitation& wanted) {
    auto request = request_to(http::Verb::post, "/v1/staff", record::to_json(wanted));
    request.headers.emplace_back("Idempotency-Key", context.random.uuid());
    const http::Response response = co_await shop.send(std::move(request), Repeat::always);
    require_success(response);
    const auto made = parse<roles::json::Invitation>(response);
    if (context.json())
        context.out << response.body << "\n";
    else
        context.out << "Open this link in a browser to sign in as " << printable(made.name)
                    << ". It works once, within a day:\n\n    " << printable(made.link) << "\n";
}

const Command staff_command{
    .name = "staff",
    .synopsis = "ACTION [NAME]",
    .summary = "Invites, removes or lists the staff.",
    .details =
        "add NAME prints a link that signs one device in to the back office. Repeat it for another device.\n"
        "remove NAME signs the person out everywhere. list shows names, roles and devices.\n"
        "The role staff keeps books and orders; owner also settings, staff and reports.\n"
        "Needs the admin credential, or an owner's token, when the shop has one.\n",
    .options = staff_options,
    .arguments_min = 1,
    .arguments_max = 2,
    .run = &keep_staff,
};

} // namespace bookstore::ctl
