// Prints the parts of docs/openapi.json that follow from the code, for update-openapi. "routes" follow from
// the handlers of the three roles, and "order_actions" from the table of that name. "schemas" has the
// remaining records; each name is a place in the document, with spaces between the steps.
#include <iostream>
#include <sstream>
#include <string>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include <bookstore/platform/record/json_reader.hpp>
#include <bookstore/protocol/checkout.hpp>
#include <bookstore/protocol/counter.hpp>
#include <bookstore/protocol/json.hpp>
#include <bookstore/protocol/order_actions.hpp>
#include <bookstore/protocol/settings.hpp>
#include <bookstore/roles/group/node.hpp>

#include "roles/frontend/checkout/checkout_json.hpp"
#include "support/memory_log.hpp"
#include "support/memory_snapshots.hpp"
#include "support/memory_state.hpp"
#include "support/virtual_network.hpp"
#include "support/virtual_worker.hpp"

namespace {

using namespace bookstore;
using boost::json::array;
using boost::json::object;
using record::Rules;
using record::Shape;
using record::shape_of;
using record::Source;

object limited(std::string_view type, std::string_view min, std::string_view max, const Rules& rules) {
    object schema{{"type", type}};
    if (rules.min != Rules{}.min) schema[min] = rules.min;
    if (rules.max != Rules{}.max) schema[max] = rules.max;
    return schema;
}

/// With the limits that other code than record::check() keeps.
Rules rules_of(const Shape& record, const Shape::Member& member) {
    if (&record == &shape_of<shop::Book> && member.name == "version") return {.min = 1};
    if (&record == &shape_of<roles::Purchase> && member.name == "lines") return shop::lines_rules;
    if (&record == &shape_of<roles::json::Shop> && member.name == "decimals") return {.min = 0, .max = 4};
    return *member.rules;
}

object record_schema(const Shape& record, Source source);

/// No member is required or has a default, and an optional one may be null.
object patch_schema(const Shape& record) {
    object schema = record_schema(record, Source::request);
    schema.erase("required");
    for (const Shape::Member& field : record.members) {
        if (field.rules->read_only) continue;
        object& member = schema.at("properties").at(field.name).as_object();
        member.erase("default");
        if (field.rules->since == 0) continue;
        if (!member.at("type").is_array()) member["type"] = array(1, member.at("type"));
        member.at("type").as_array().emplace_back("null");
    }
    return schema;
}

/// The schema of a request for record::parse_json(), or of the output of record::append_json().
object schema_of(const Shape& shape, Source source, const Rules& rules = {}) {
    object schema;
    switch (shape.kind) {
    case Shape::Kind::patch:
        return patch_schema(*shape.inner);
    case Shape::Kind::record:
        return record_schema(shape, source);
    case Shape::Kind::flag:
        return {{"type", "boolean"}};
    case Shape::Kind::time:
        return {{"type", "string"}, {"format", "date-time"}};
    case Shape::Kind::list:
        schema = limited("array", "minItems", "maxItems", rules);
        schema["items"] = schema_of(*shape.inner, source);
        break;
    case Shape::Kind::optional:
        schema = schema_of(*shape.inner, source, rules);
        if (source == Source::own && !rules.optional) schema["type"] = array{schema.at("type"), "null"};
        break;
    case Shape::Kind::number:
        schema = limited("integer", "minimum", "maximum", rules);
        if (rules.or_word != nullptr) schema["type"] = array{"integer", "string"};
        break;
    case Shape::Kind::text:
        schema = limited("string", "minLength", "maxLength", rules);
        if (rules.or_number) schema["type"] = array{"string", "number"};
        break;
    }
    return schema;
}

template <typename T>
object schema_of(Source source) {
    return schema_of(shape_of<T>, source);
}

object record_schema(const Shape& record, Source source) {
    const bool request = source == Source::request;
    bool closed = request;
    array required;
    object properties;
    for (const Shape::Member& member : record.members) {
        const Rules& rules = *member.rules;
        if (request && rules.read_only) {
            closed = false; // the request may have the member, which is ignored
            continue;
        }

        object schema = schema_of(*member.shape, source, rules_of(record, member));
        if (rules.read_only) schema["readOnly"] = true;
        // Code generators treat a member with a default as always present, which a flag is not.
        if (member.initial != nullptr && !record::check(member.initial(), member.name, rules))
            schema["default"] = member.initial();
        properties[member.name] = std::move(schema);

        const bool optional = rules.optional || (request && member.shape->kind == Shape::Kind::optional);
        const bool assigned = !request && member.name == "id"; // only a new record may lack it
        if (!optional || assigned) required.emplace_back(member.name);
    }

    object schema{{"type", "object"}};
    if (!required.empty()) schema["required"] = std::move(required);
    if (closed) schema["additionalProperties"] = false;
    schema["properties"] = std::move(properties);
    return schema;
}

struct Places {
    object schemas;

    template <typename T>
    object& request(const std::string& operation) {
        return schemas["paths " + operation + " requestBody content application/json schema"]
                   .emplace_object() = schema_of<T>(Source::request);
    }
    template <typename T>
    object& response(const std::string& operation) {
        return schemas["paths " + operation + " responses 200 content application/json schema"]
                   .emplace_object() = schema_of<T>(Source::own);
    }
    template <typename T>
    void component(const std::string& name, Source source) {
        schemas["components schemas " + name] = schema_of<T>(source);
    }
    /// The fields of a refusal are members of its problem document.
    template <typename T>
    void refusal() {
        const object schema = schema_of<T>(Source::own);
        for (const auto& [name, member] : schema.at("properties").as_object()) {
            object own = member.as_object();
            own.erase("default"); // other problems lack the member
            schemas["components schemas Problem properties " + std::string(name)] = own;
        }
    }
};

/// Routes whose handlers answer from the cache, or whose JSON differs from their record.
void add_books_and_orders(Places& places) {
    namespace json = roles::json;
    places.request<record::Patch<shop::BookEdit>>("/v1/books/{id} patch")
        .at("properties")
        .as_object()
        .erase("id");
    places.request<json::ForwardedUpdate>("/update post");
    places.component<roles::Purchase>("OrderRequest", Source::request);
    places.component<json::ReservedOrder>("ReservedOrder", Source::request);
    for (const char* operation : {"/search get", "/lookup get", "/query get", "/update post"})
        places.response<json::FoundBooks>(operation); // they share the schema Book
    // One route has three shapes: SortedPage, BookPage and FoundBooks.
    object& page = places.response<json::SortedPage>("/v1/books get");
    page["required"] = array{"books"};
    page.at("properties").at("next").at("type") = array{"integer", "string", "null"};
    places.response<json::TopicPage>("/v1/topics get");

    object& orders = places.response<json::OrderPage>("/v1/orders get").at("properties").as_object();
    for (const char* for_audit : {"lost_customers", "versions"}) // only order servers have these
        orders[for_audit] = schema_of<std::vector<std::uint64_t>>(Source::own);
    orders.at("orders").at("items") = schema_of<roles::ShownOrder>(Source::own); // frontends add the customer
    // It shares the schema Customer with orders.
    places.request<json::NewCheckout>("/v1/checkouts post").at("properties").at("customer") =
        schema_of<shop::Customer>(Source::own);
    roles::for_each_order_route([&]<typename Body>(roles::OrderRoute<Body> row) {
        if constexpr (record::field_count<Body> > 0)
            places.request<Body>("/v1/orders/{number}/" + std::string(row.part) + " " +
                                 base::lower_ascii(to_string(row.verb)));
    });
}

/// Schemas that several routes share, or that are parts of others.
void add_components(Places& places) {
    places.request<roles::json::NoMembers>("/v1/gift-card-releases post");
    places.component<shop::Entry>("JournalEntry", Source::own);
    places.component<shop::OwnerPage>("Page", Source::own);
    places.component<roles::json::SoldCards>("SoldGiftCards", Source::own);
    places.component<roles::ShownSettings>("Settings", Source::own);
    places.component<shop::FieldError>("FieldError", Source::own);
    places.component<roles::ServiceCheck>("ServiceCheck", Source::own);

    places.refusal<shop::StockShort>(); // also OutOfStock
    places.refusal<shop::CountOutdated>();
    places.refusal<shop::IsbnTaken>();
    places.refusal<shop::UnknownIsbn>();
    places.refusal<shop::TotalChanged>();
    places.refusal<shop::CodeRefused>();
    places.refusal<shop::CardBalance>();
    // The last record of a shared schema counts, and only this one has all members of PricedLines.
    places.response<roles::json::ShownQuote>("/v1/quotes post");
}

/// The patch shares the schemas of deliveries and taxes with the answer.
void add_settings_patch(Places& places) {
    object& patch = places.request<shop::Settings>("/v1/settings patch") =
        schema_of<shop::Settings>(Source::own);
    patch.erase("required");
    patch.at("properties").as_object().erase("version");
    for (auto& member : patch.at("properties").as_object())
        member.value().at("type") = array{member.value().at("type"), "null"};
}

// ---- Routes ----

object described(const http::Parameter& parameter) {
    const bool is_text = parameter.type == "string";
    object schema{{"type", parameter.type}};
    if (parameter.type == "integer string") schema["type"] = array{"integer", "string"};
    if (parameter.min) schema[is_text ? "minLength" : "minimum"] = *parameter.min;
    if (parameter.max) schema[is_text ? "maxLength" : "maximum"] = *parameter.max;
    if (!parameter.choices.empty())
        schema["enum"] = array(parameter.choices.begin(), parameter.choices.end());
    if (!parameter.initial.empty())
        schema["default"] =
            is_text ? boost::json::value(parameter.initial) : boost::json::parse(parameter.initial);
    return {{"name", parameter.name},
            {"in", parameter.in_path ? "path" : "query"},
            {"required", parameter.required},
            {"schema", schema}};
}

/// The back office's buttons for an order. One with "members" needs a form.
object order_actions() {
    object actions;
    roles::for_each_order_route([&]<typename Body>(roles::OrderRoute<Body> row) {
        object action{{"method", to_string(row.verb)}, {"path", row.part}};
        array members;
        record::for_each_field<Body>([&]<typename F>(F) { members.emplace_back(F::name); });
        if (!members.empty()) action["members"] = std::move(members);
        std::istringstream names{std::string(row.buttons)};
        for (std::string name; names >> name;)
            actions[name] = action;
    });
    return actions;
}

/// Makes a node of the role, which never starts.
void add_routes(array& routes, cluster::Role role) {
    cluster::Config config;
    config.role = role;
    for (std::size_t i = 0; i < config.replicas.size(); ++i)
        config.replicas[i] = {{"127.0.0.1", static_cast<std::uint16_t>(i + 1)}};
    test::VirtualScheduler scheduler;
    test::VirtualNetwork network(scheduler);
    test::VirtualTransport transport(network, config.self());
    base::Random random(1);
    base::Metrics metrics;
    const roles::NodeContext context{config, scheduler.executor(), scheduler, random, metrics, transport};
    test::LogDisk log;
    test::StateDisk state;
    const auto open = [&](const std::string&, std::span<const base::Table> tables) {
        const auto worker = [&] {
            return std::make_unique<test::VirtualWorker>(scheduler, base::Duration());
        };
        return roles::GroupDisk{std::make_unique<test::MemoryLog>(log),
                                std::make_unique<test::MemoryState>(state),
                                std::make_unique<test::MemorySnapshots>(state, tables),
                                worker(),
                                worker(),
                                worker()};
    };
    std::unique_ptr<roles::Node> node;
    if (role == cluster::Role::catalog) node = roles::make_catalog_node(context, open);
    if (role == cluster::Role::order) node = roles::make_order_node(context, open);
    if (role == cluster::Role::frontend) node = roles::make_frontend_node(context, {});
    for (const http::Route& route : node->routes()) {
        array parameters;
        std::ranges::transform(route.parameters, std::back_inserter(parameters), &described);
        object shown{{"role", to_string(role)},
                     {"path", route.pattern},
                     {"method", base::lower_ascii(to_string(route.verb))},
                     {"parameters", parameters}};

        const auto& [body, answer, status] = route.documents;
        const bool takes_members = body != nullptr && (body->inner != nullptr || !body->members.empty());
        if (takes_members) shown["body"] = schema_of(*body, Source::request);
        if (answer != nullptr)
            shown["answers"] = object{{std::to_string(status), schema_of(*answer, Source::own)}};
        routes.push_back(std::move(shown));
    }
}

} // namespace

int main() try {
    Places places;
    add_books_and_orders(places);
    add_components(places);
    add_settings_patch(places);
    array routes;
    for (const auto role : {cluster::Role::frontend, cluster::Role::catalog, cluster::Role::order})
        add_routes(routes, role);
    const object all{{"schemas", places.schemas}, {"routes", routes}, {"order_actions", order_actions()}};
    std::cout << boost::json::serialize(all) << '\n';
} catch (const std::exception& e) {
    std::cerr << "print_schemas: " << e.what() << '\n';
    return 1;
}
