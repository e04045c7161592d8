#include "bookstorectl/lab/demo/demo_page.hpp"

#include <span>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include <bookstore/platform/http/other_sites.hpp>
#include <bookstore/platform/http/problem.hpp>
#include <bookstore/platform/http/static_files.hpp>
#include <bookstore/protocol/http_api.hpp>

#include "bookstorectl/lab/demo/demo_network.hpp"

namespace bookstore::ctl::demo {

extern const std::span<const http::StaticFile> page_files; ///< src/web/dist/bookstorectl; see CMakeLists.txt

namespace {

http::Response act_on(const http::Request& request, const PageServer::Action& action) {
    if (!request.header("Content-Type")) return http::problem(415, "Content-Type must be application/json.");
    if (auto refusal = roles::refuse_body_type(request, roles::BodyType::json)) return *refusal;
    try {
        return http::json_response(boost::json::serialize(action(boost::json::parse(request.body))));
    } catch (const UsageError& e) {
        return http::problem(400, e.what());
    } catch (const std::exception&) {
        return http::problem(400, R"(The body must be like {"command": "kill catalog-1"}.)");
    }
}

} // namespace

PageServer::PageServer(const Context& context, const net::Endpoint& address, const Timeline& timeline,
                       Actions actions)
    : timeline_(timeline),
      actions_(std::move(actions)),
      router_(http::closed_to_other_sites(routes()), {}),
      server_(context.loop, context.scheduler, router_, {}, metrics_),
      address_(server_.listen(address)) {}

std::string PageServer::url() const {
    return "http://" + net::to_string(reached_at(address_)) + "/";
}

std::vector<http::Route> PageServer::routes() {
    using enum http::Verb;
    constexpr std::size_t export_bytes_max = 16u << 20;
    const http::HtmlPage page(http::content_of(page_files, "lab.html"), {});
    std::vector<http::Route> all{
        {get, "/", [page](const http::Request& request) { return page.respond(request); }},
        {get, "/web/{file}",
         [](const http::Request& request) { return http::static_file_response(page_files, request); }},
        {get, "/cluster", [this](const http::Request&) { return cluster(); }},
        {get, "/timeline", [this](const http::Request& request) { return moments(request); }},
        {post, "/command", [this](const http::Request& request) {
             return actions_.command ? act_on(request, actions_.command)
                                     : http::problem(409, "A recording cannot be changed.");
         }}};
    if (!actions_.save) return all;
    all.push_back(
        {post, "/export", [this](const http::Request& request) { return act_on(request, actions_.save); }});
    all.back().body_bytes_max = export_bytes_max;
    return all;
}

http::Response PageServer::cluster() const {
    boost::json::object cluster = boost::json::parse(timeline_.cluster()).as_object();
    cluster["replay"] = !actions_.command;
    if (actions_.save) cluster["exports"] = true;
    return http::json_response(boost::json::serialize(cluster));
}

http::Response PageServer::moments(const http::Request& request) const {
    const std::string after(request.parameter("after").value_or("-1"));
    std::int64_t time = 0;
    try {
        time = parse_integer("after", after, -1, INT64_MAX);
    } catch (const UsageError& e) {
        return http::problem(400, e.what());
    }
    return http::Response{200, "application/x-ndjson", {}, timeline_.after(time)};
}

} // namespace bookstore::ctl::demo
