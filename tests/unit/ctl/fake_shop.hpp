#pragma once
/// \file
/// Shared by the tests of commands: a fake frontend, bookstorectl as a function, temporary files.
#include <filesystem>
#include <fstream>
#include <functional>
#include <mutex>
#include <sstream>
#include <thread>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>

#include <bookstore/bookstorectl/lab/commands.hpp>
#include <bookstore/platform/base/metrics.hpp>
#include <bookstore/platform/base/random.hpp>
#include <bookstore/platform/http/problem.hpp>
#include <bookstore/platform/http/server.hpp>
#include <bookstore/platform/net/loop.hpp>

namespace bookstore::ctl {

/// A frontend in this process, on a thread of its own. Answers with a function, and records the requests.
class FakeShop {
public:
    using Handler = std::function<http::Response(const http::Request& request)>;

    /// `decimals`: of its currency. Requests for them are not recorded.
    explicit FakeShop(Handler handler, int decimals = 2)
        : FakeShop(std::move(handler),
                   R"({"name":"","currency":"","locale":"","decimals":)" + std::to_string(decimals) + "}") {}
    /// `settings`: the answer to GET /v1/shop.
    FakeShop(Handler handler, std::string settings)
        : handler_(std::move(handler)), settings_(std::move(settings)) {
        where_ = server_.listen({"127.0.0.1", 0});
        thread_ = std::thread([this] { loop_.run(); });
    }
    ~FakeShop() {
        loop_.stop();
        thread_.join();
    }
    FakeShop(const FakeShop&) = delete;
    FakeShop& operator=(const FakeShop&) = delete;

    std::string address() const { return net::to_string(where_); }

    std::vector<http::Request> requests() const {
        const std::scoped_lock lock(mutex_);
        return requests_;
    }

private:
    boost::asio::awaitable<http::Response> answer(http::Request request) {
        const std::scoped_lock lock(mutex_);
        requests_.push_back(request);
        co_return handler_(request);
    }

    std::vector<http::Route> routes() {
        const auto handler = [this](http::Request request) { return answer(std::move(request)); };
        const auto shop = [this](const http::Request&) { return http::json_response(settings_); };
        std::vector<http::Route> all{
            {http::Verb::get, "/v1/shop", shop},
            {http::Verb::get, "/v1/book-exports?after", handler},
            {http::Verb::get, "/v1/books?topic&q&limit&after&sort&in_stock&listed&isbn&sku&ids", handler},
            {.verb = http::Verb::post,
             .pattern = "/v1/book-batches?dry_run",
             .handler = handler,
             .body_bytes_max = 1u << 20},
            {http::Verb::post, "/v1/stock-changes", handler},
            {http::Verb::post, "/v1/books", handler},
            {http::Verb::get, "/v1/books/{id}", handler},
            {http::Verb::patch, "/v1/books/{id}", handler},
            {http::Verb::post, "/v1/orders", handler},
            {http::Verb::get, "/v1/orders/{id}", handler},
            {http::Verb::get, "/v1/orders?status&payment&email&flagged&sort&after&limit", handler},
            {http::Verb::post, "/v1/orders/{id}/{change}", handler},
            {http::Verb::patch, "/v1/orders/{id}/{change}", handler},
            {http::Verb::delete_, "/v1/orders/{id}/{change}?keep", handler},
            {http::Verb::get, "/v1/orders/{id}/papers/{name}", handler},
            {http::Verb::get, "/v1/reports/sales?from&to&by&format", handler},
            {http::Verb::get, "/v1/payments?after", handler},
            {http::Verb::post, "/v1/payments/{id}/{decision}", handler},
            {http::Verb::get, "/v1/journal?after&limit&item&order&wait", handler},
            {http::Verb::post, "/v1/backup", handler},
            {http::Verb::get, "/v1/backup/{backup}", handler},
            {http::Verb::delete_, "/v1/backup/{backup}", handler},
            {http::Verb::get, "/heartbeat", handler},
            {http::Verb::get, "/lookup", handler},
            {http::Verb::get, "/v1/status", handler},
            {http::Verb::get, "/healthz", handler},
            {http::Verb::get, "/readyz", handler},
            {http::Verb::get, "/metrics", handler}};
        for (http::Route& route : all)
            route.in_api = route.pattern.starts_with("/v1/");
        return all;
    }

    Handler handler_;
    std::string settings_;
    mutable std::mutex mutex_;
    std::vector<http::Request> requests_;
    boost::asio::io_context loop_{1};
    std::unique_ptr<base::Scheduler> scheduler_ = net::make_loop_scheduler(loop_);
    base::Metrics metrics_;
    http::Router router_{routes(), {}};
    http::Server server_{loop_, *scheduler_, router_, {}, metrics_};
    net::Endpoint where_;
    std::thread thread_;
};

/// Removed at the end of the test.
class TempFile {
public:
    explicit TempFile(const std::string& content) : TempFile("", content) {}
    TempFile(const std::string& suffix, const std::string& content)
        : path_(std::filesystem::temp_directory_path() /
                ("bookstorectl-test-" + base::Random::from_kernel().uuid() + suffix)) {
        std::ofstream(path_) << content;
    }
    ~TempFile() { std::filesystem::remove(path_); }
    TempFile(const TempFile&) = delete;
    TempFile& operator=(const TempFile&) = delete;

    std::string path() const { return path_.string(); }

private:
    std::filesystem::path path_;
};

struct Ran {
    int status = 0;
    std::string out, err;
};

/// Runs `bookstorectl ARGUMENTS...`, not on a terminal.
inline Ran bookstorectl(const std::vector<std::string>& arguments,
                        const std::vector<std::string>& environment = {}) {
    std::vector<const char*> argv{"bookstorectl"};
    for (const std::string& argument : arguments)
        argv.push_back(argument.c_str());
    std::ostringstream out, err;
    const int status = run(all_commands(), static_cast<int>(argv.size()), argv.data(), environment, "1.2.3",
                           {out, err, false});
    return {status, out.str(), err.str()};
}

/// The same with `--endpoints`.
inline Ran at(const std::string& endpoints, std::vector<std::string> arguments) {
    arguments.insert(arguments.begin(), "--endpoints=" + endpoints);
    return bookstorectl(arguments);
}

/// An address without a server.
inline const std::string nowhere = "127.0.0.1:1";

inline const std::string rpcs =
    R"({"id":2,"title":"RPCs for Dummies","topic":"ds","cost":200,"stock":5,"version":1})";

} // namespace bookstore::ctl
