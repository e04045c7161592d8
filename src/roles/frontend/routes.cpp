#include "roles/frontend/routes.hpp"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include <bookstore/shop/quoted_key.hpp>

namespace bookstore::roles::frontend {

http::Access purchase_access(const cluster::Config& config) {
    return config.settings.has_checkout() ? http::Access::administrator : http::Access::open;
}

/// Without secret files everybody is an administrator, but not on the public listener. With public-office
/// there is always an admin-secret-file.
bool is_staff(const cluster::Config& config, const http::Request& request) {
    return (!request.is_public || config.public_office) &&
           http::administrator(config.credentials, request).has_value();
}

bool may_read(const cluster::Config& config, const http::Request& request, std::string_view key) {
    const auto given = request.header("Idempotency-Key");
    return (given && http::same_secret(shop::unquoted_key(*given), shop::unquoted_key(key))) ||
           is_staff(config, request);
}

shop::Author author_of(const NodeContext& context, const http::Request& request) {
    shop::Author author{"", context.scheduler.wall_now()};
    const http::Credentials& credentials = context.config.credentials;
    if (!credentials.administrators.empty() && is_staff(context.config, request))
        author.name = http::administrator(credentials, request).value_or("");
    return author;
}

shop::ChangeTerms keyed_terms(const NodeContext& context, const http::Request& request,
                              shop::ChangeTerms terms) {
    if (terms.key.empty()) terms.key = context.random.uuid();
    terms.author = author_of(context, request);
    terms.at = terms.author.at;
    return terms;
}

void hide_key(http::Response& response) {
    if (response.status != 201) return;
    boost::json::value made = boost::json::parse(response.body);
    made.as_object().erase("key");
    response.body = boost::json::serialize(made);
}

http::Response csv_response(std::string csv, const std::string& name) {
    http::Response response = http::text_response(std::move(csv));
    response.content_type = "text/csv; charset=utf-8";
    return std::move(response)
        .with("Content-Disposition", "attachment; filename=\"" + name + ".csv\"")
        .with("Cache-Control", "no-store");
}

http::Response staff_only(bool has_credential) {
    return has_credential ? http::credential_wrong() : http::credential_missing();
}

http::Response shop_closed(const SettingsCache& settings, bool has_credential) {
    if (settings.selling() != Selling::closed) return staff_only(has_credential);
    return http::problem(403, "The shop takes no orders at the moment, except from its staff.");
}

} // namespace bookstore::roles::frontend
