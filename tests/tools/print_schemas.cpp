// Prints the parts of docs/openapi.json that follow from the code, for update-openapi. "schemas" follow from
// the lists of fields; each name is a place in the document, with spaces between the steps. "routes" follow
// from the tables of the three roles, and "order_actions" from the table of that name.
#include <iostream>
#include <sstream>
#include <string>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include <bookstore/platform/record/json_reader.hpp>
#include <bookstore/protocol/checkout.hpp>
#include <bookstore/protocol/gift_cards.hpp>
#include <bookstore/protocol/images.hpp>
#include <bookstore/protocol/imports.hpp>
#include <bookstore/protocol/joint_payment.hpp>
#include <bookstore/protocol/json.hpp>
#include <bookstore/protocol/order_actions.hpp>
#include <bookstore/protocol/settings.hpp>
#include <bookstore/protocol/staff_json.hpp>
#include <bookstore/protocol/stock_value.hpp>
#include <bookstore/protocol/supply.hpp>
#include <bookstore/protocol/tills.hpp>
#include <bookstore/roles/group/node.hpp>

#include "roles/frontend/checkout/checkout_json.hpp"
#include "roles/frontend/orders/sales_report.hpp"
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
using record::Source;

object limited(std::string_view type, std::string_view min, std::string_view max, const Rules& rules) {
    object schema{{"type", type}};
    if (rules.min != Rules{}.min) schema[min] = rules.min;
    if (rules.max != Rules{}.max) schema[max] = rules.max;
    return schema;
}

/// With the limits that other code than record::check() keeps.
template <typename R, typename F>
Rules rules_of() {
    if (std::is_same_v<R, shop::Book> && F::name == "version") return {.min = 1};
    if (std::is_same_v<R, roles::Purchase> && F::name == "lines") return shop::lines_rules;
    if (std::is_same_v<R, roles::json::Shop> && F::name == "decimals") return {.min = 0, .max = 4};
    return F::rules;
}

template <record::Record R>
object record_schema(Source source);

/// No member is required or has a default, and an optional one may be null.
template <record::Record R>
object patch_schema() {
    object schema = record_schema<R>(Source::request);
    schema.erase("required");
    record::for_each_field<R>([&]<typename F>(F) {
        if (F::rules.read_only) return;
        object& member = schema.at("properties").at(F::name).as_object();
        member.erase("default");
        if (F::rules.since == 0) return;
        if (!member.at("type").is_array()) member["type"] = array(1, member.at("type"));
        member.at("type").as_array().emplace_back("null");
    });
    return schema;
}

/// The schema of a request for record::parse_json(), or of the output of record::append_json().
template <typename T>
object schema_of(Source source, const Rules& rules = {}) {
    if constexpr (record::is_patch<T>) {
        return patch_schema<decltype(T::values)>();
    } else if constexpr (record::Record<T>) {
        return record_schema<T>(source);
    } else if constexpr (record::is_list<T>) {
        object schema = limited("array", "minItems", "maxItems", rules);
        schema["items"] = schema_of<typename T::value_type>(source);
        return schema;
    } else if constexpr (record::is_optional<T>) {
        object schema = schema_of<typename T::value_type>(source, rules);
        if (source == Source::own && !rules.optional) schema["type"] = array{schema.at("type"), "null"};
        return schema;
    } else if constexpr (std::is_same_v<T, bool>) {
        return {{"type", "boolean"}};
    } else if constexpr (std::is_same_v<T, base::WallTime>) {
        return {{"type", "string"}, {"format", "date-time"}};
    } else if constexpr (record::Number<T>) {
        object schema = limited("integer", "minimum", "maximum", rules);
        if (rules.or_word != nullptr) schema["type"] = array{"integer", "string"};
        return schema;
    } else {
        object schema = limited("string", "minLength", "maxLength", rules);
        if (rules.or_number) schema["type"] = array{"string", "number"};
        return schema;
    }
}

template <record::Record R>
object record_schema(Source source) {
    const bool request = source == Source::request;
    bool closed = request;
    array required;
    object properties;
    record::for_each_field<R>([&]<typename F>(F) {
        if constexpr (!F::name.empty() && !F::rules.hidden) {
            using Type = F::Type;
            if (request && F::rules.read_only) {
                closed = false; // the request may have the member, which is ignored
                return;
            }
            object schema = schema_of<Type>(source, rules_of<R, F>());
            if (F::rules.read_only) schema["readOnly"] = true;
            // Code generators treat a member with a default as always present, which a flag is not.
            if constexpr (F::rules.optional && std::is_integral_v<Type> && !std::is_same_v<Type, bool>)
                if (const Type initial = R().*F::member; !record::check(initial, F::name, F::rules))
                    schema["default"] = initial;
            const bool optional = F::rules.optional || (request && record::is_optional<Type>);
            const bool assigned = !request && F::name == "id"; // only a new record may lack it
            if (!optional || assigned) required.emplace_back(F::name);
            properties[F::name] = std::move(schema);
        }
    });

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
    object& response(const std::string& operation, const std::string& status = "200") {
        return schemas["paths " + operation + " responses " + status + " content application/json schema"]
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

void add_checkout(Places& places) {
    namespace json = roles::json;
    places.component<json::ReservedOrder>("ReservedOrder", Source::request);
    places.request<json::NewReservation>("/v1/reservations post");
    places.response<json::ShownReservation>("/v1/reservations post", "201");
    places.request<json::NewQuote>("/v1/quotes post");
    places.response<json::ShownQuote>("/v1/quotes post");
    // It shares the schema Customer with orders.
    places.request<json::NewCheckout>("/v1/checkouts post").at("properties").at("customer") =
        schema_of<shop::Customer>(Source::own);
    places.response<json::CheckoutPage>("/v1/checkouts get");
    roles::for_each_order_route([&]<typename Body>(roles::OrderRoute<Body> row) {
        if constexpr (record::field_count<Body> > 0)
            places.request<Body>("/v1/orders/{number}/" + std::string(row.part) + " " +
                                 base::lower_ascii(to_string(row.verb)));
    });
    places.request<json::NewSale>("/v1/sales post");
    places.response<json::PricedSale>("/v1/sales post");
    places.response<json::SuggestedRefund>("/v1/orders/{number}/suggested-refund get");
    places.response<roles::LedgerPage>("/v1/ledger get");
    places.response<roles::InvoicePage>("/v1/invoices get");
    places.response<roles::FoundStrayPayments>("/v1/payments get");
    places.response<roles::Overdue>("/v1/overdue get");
    places.response<roles::UnsentMails>("/v1/mails get");
    places.response<roles::frontend::SalesReport>("/v1/reports/sales get");
    places.request<roles::json::JointPayment>("/v1/order-payments post");
    places.response<roles::json::PaidOrders>("/v1/order-payments post");
    places.refusal<shop::CodeRefused>();
}

void add_tills_and_cards(Places& places) {
    namespace json = roles::json;
    places.response<roles::Tills>("/v1/tills get");
    places.request<roles::TillMovement>("/v1/tills/{name}/movements post");
    places.response<roles::TillMovement>("/v1/tills/{name}/movements post", "201");
    places.request<json::NewClosing>("/v1/tills/{name}/closings post");
    places.response<roles::ClosingPage>("/v1/tills/{name}/closings get");
    places.request<json::GivenCode>("/v1/gift-card-lookups post");
    places.request<json::NoMembers>("/v1/gift-card-releases post");
    places.response<roles::CardPage>("/v1/gift-cards get");
    places.request<json::NewCard>("/v1/gift-cards post");
    places.response<shop::CardMovement>("/v1/gift-cards post", "201");
    places.response<roles::CardHistory>("/v1/gift-cards/{card} get");
    places.request<json::NewCardMovement>("/v1/gift-cards/{card}/movements post");
    places.request<json::GivenCode>("/v1/gift-cards/{card}/replacement post");
    places.component<json::SoldCards>("SoldGiftCards", Source::own);
    places.refusal<shop::CardBalance>();
}

void add_settings(Places& places) {
    places.component<roles::ShownSettings>("Settings", Source::own);
    places.component<shop::FieldError>("FieldError", Source::own);
    places.component<roles::ServiceCheck>("ServiceCheck", Source::own);
    places.request<roles::TestMail>("/v1/settings/test-mail post");
    places.response<roles::json::StaffList>("/v1/staff get");
    places.request<roles::json::SignInAddress>("/v1/sign-in-links post");
    places.request<roles::json::SignInCode>("/v1/sign-ins/preview post");
    places.response<roles::json::SignIn>("/v1/sign-ins/preview post", "200");
    places.request<roles::json::SignInCode>("/v1/sign-ins post");
    places.response<roles::json::SignIn>("/v1/sign-ins post", "201");
    // The patch shares the schemas of deliveries and taxes with the answer.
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
        routes.push_back(object{{"role", to_string(role)},
                                {"path", route.pattern},
                                {"method", base::lower_ascii(to_string(route.verb))},
                                {"parameters", parameters}});
    }
}

} // namespace

int main() try {
    namespace json = roles::json;
    Places places;
    places.request<shop::Book>("/v1/books post");
    places.request<record::Patch<shop::BookEdit>>("/v1/books/{id} patch")
        .at("properties")
        .as_object()
        .erase("id");
    places.request<shop::ChangeStock>("/v1/stock-changes post");
    places.response<shop::StockChanged>("/v1/stock-changes post");
    places.response<roles::ReorderPage>("/v1/reorder get");
    places.response<json::BookPage>("/v1/book-exports get");
    places.response<roles::Supply>("/v1/books/{id}/supply get");
    places.response<roles::Supply>("/v1/books/{id}/supply patch");
    places.request<record::Patch<json::SupplyEdit>>("/v1/books/{id}/supply patch");
    places.request<shop::OrderFromSupplier>("/v1/supplier-orders post");
    places.response<shop::OrderFromSupplier>("/v1/supplier-orders post", "201");
    places.request<shop::ReturnToSupplier>("/v1/supplier-returns post");
    places.response<roles::SupplierReturn>("/v1/supplier-returns post", "201");
    places.response<roles::Suppliers>("/v1/suppliers get");
    places.response<roles::StockReport>("/v1/reports/stock get");
    places.response<roles::MarginReport>("/v1/reports/margins get");
    places.request<shop::ImportBooks>("/v1/book-batches post");
    places.response<shop::Imported>("/v1/book-batches post");
    places.response<roles::FoundImports>("/v1/imports get");
    places.response<shop::ImportRecord>("/v1/imports/{id}/undo post");
    places.request<json::ForwardedUpdate>("/update post");
    places.component<roles::Purchase>("OrderRequest", Source::request);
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
    places.response<json::Shop>("/v1/shop get");
    places.refusal<shop::StockShort>(); // also OutOfStock
    places.refusal<shop::CountOutdated>();
    places.refusal<shop::IsbnTaken>();
    places.refusal<shop::UnknownIsbn>();
    places.refusal<shop::TotalChanged>();
    places.component<shop::Entry>("JournalEntry", Source::own);
    places.response<json::StoredImage>("/v1/images post", "201");
    places.response<json::ImageUsage>("/v1/images get");
    places.response<json::RemovedImages>("/v1/images/unused delete");
    places.component<shop::OwnerPage>("Page", Source::own);
    places.request<shop::OwnerPage>("/v1/pages/{name} put");
    places.response<json::PageTitles>("/v1/pages get");
    add_checkout(places);
    add_tills_and_cards(places);
    add_settings(places);
    array routes;
    for (const auto role : {cluster::Role::frontend, cluster::Role::catalog, cluster::Role::order})
        add_routes(routes, role);
    const object all{{"schemas", places.schemas}, {"routes", routes}, {"order_actions", order_actions()}};
    std::cout << boost::json::serialize(all) << '\n';
} catch (const std::exception& e) {
    std::cerr << "print_schemas: " << e.what() << '\n';
    return 1;
}
