#include "lab/demo/demo_window.hpp"

#include <boost/algorithm/string/replace.hpp>

#include <bookstore/base/time_zone.hpp>
#include <bookstore/http/static_files.hpp>

#include "ctl/shop/books.hpp"

namespace bookstore::ctl::demo {

extern const std::span<const http::StaticFile> classics_files; ///< see CMakeLists.txt

boost::asio::awaitable<void> set_up_classics(Context& context, std::vector<net::Endpoint> frontends) {
    ShopClient client(context.http, context.scheduler, std::move(frontends), base::seconds(60));
    // Maps "METHOD TARGET" to a body, in which the name of a file stands for its URL.
    std::string text(http::content_of(classics_files, "requests.json"));
    for (const http::StaticFile& file : classics_files) {
        if (shop::image_type(file.bytes).empty()) continue;
        const std::string url = co_await upload_image(client, std::string(file.bytes));
        boost::replace_all(text, file.name, url);
    }
    const base::WallTime later = shop::later_by(context.scheduler.wall_now(), std::int64_t{100} * 86'400);
    boost::replace_all(text, "IN_100_DAYS", base::local_day(later, "UTC"));
    const boost::json::value requests = boost::json::parse(text);
    for (const auto& one : requests.as_object()) {
        const std::string line(one.key());
        auto request = request_to(http::Verb::post, line.substr(line.find(' ') + 1), serialize(one.value()));
        if (line.starts_with("PUT ")) request.verb = http::Verb::put;
        if (line.starts_with("PATCH ")) request.verb = http::Verb::patch;
        request.headers.emplace_back("Idempotency-Key", context.random.uuid());
        require_success(co_await client.send(std::move(request), Repeat::always));
    }
}

} // namespace bookstore::ctl::demo
