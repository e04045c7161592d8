#include "roles/frontend/books/image_routes.hpp"

#include <deque>
#include <set>

#include <bookstore/base/hash.hpp>
#include <bookstore/base/text.hpp>
#include <bookstore/http/problem.hpp>
#include <bookstore/protocol/http_api.hpp>
#include <bookstore/shop/quoted_key.hpp>

namespace bookstore::roles::frontend {
namespace {

using boost::asio::awaitable;

/// Limits the files that are on their way from or to the order servers, whose connections also carry
/// purchases. A call waits only for earlier ones, which end at their deadlines.
class ImageLane {
public:
    explicit ImageLane(std::size_t width) : free_(width) {}

    /// Starts `call` when its turn has come.
    template <typename Answer>
    Call<Answer> run(Call<Answer> call) {
        if (free_ == 0) {
            net::Promise<bool> turn = waiting_.emplace_back();
            co_await std::move(turn).wait();
        } else {
            --free_;
        }
        auto answer = co_await std::move(call);
        if (waiting_.empty()) {
            ++free_;
        } else {
            waiting_.front().set(true);
            waiting_.pop_front();
        }
        co_return answer;
    }

private:
    std::size_t free_;
    std::deque<net::Promise<bool>> waiting_;
};

class ImageRoutes {
public:
    using Answer = awaitable<http::Response>;
    using Member = Answer (ImageRoutes::*)(http::Request&);

    explicit ImageRoutes(const RouteContext& context) : context_(context) {}

    Answer answer(Member member, http::Request request) {
        if (member == &ImageRoutes::read && !has_order_replica()) co_return co_await read(request);
        const bool has_level =
            co_await context_.selector.wait_for_level(shop::images_level, request.deadline);
        if (!has_level) co_return context_.selector.level_refusal(shop::images_level);
        co_return co_await (this->*member)(request);
    }

    Answer read(http::Request& request);
    Answer upload(http::Request& request);
    Answer usage(http::Request& request);
    Answer remove_unused(http::Request& request);

private:
    static constexpr std::size_t reads_at_once = 16, changes_at_once = 4;
    /// Each replica overwrites them on its disk.
    static constexpr std::uint64_t removed_bytes_at_once = 1u << 20;
    static constexpr std::uint64_t age_seconds_max = 31'536'000;
    static constexpr base::Duration unready_attempt_time = base::milliseconds(500);

    bool has_order_replica() const { return context_.selector.up(cluster::Role::order) > 0; }
    /// Without a majority no replica is ready, but each can send the images that it has.
    Call<std::string> read_anywhere(std::string hash, base::TimePoint deadline);

    Call<shop::OrderOutcome> propose(const shop::OrderCommand& command, base::TimePoint deadline) {
        return changes_.run(context_.link.ask(method::change_images, command, deadline));
    }

    Call<ImageList> page(std::uint64_t after, std::uint64_t limit, base::TimePoint deadline) {
        return context_.link.ask(method::list_images, {after, limit}, deadline);
    }

    http::Response not_changed(boost::system::error_code failure) const {
        if (const std::string full = context_.selector.full_disks(); !full.empty())
            return disk_full_response(full);
        return http::problem_from(failure, failure.message() + "; repeating the request is safe.");
    }

    Call<std::set<std::uint64_t>> find_used(base::TimePoint deadline);

    const RouteContext& context_;
    const NodeContext& node_ = context_.link.context();
    ImageLane reads_{reads_at_once}, changes_{changes_at_once};
    std::size_t last_sender_ = 0; ///< of the replicas that are not ready; it is asked first
};

Call<std::string> ImageRoutes::read_anywhere(std::string hash, base::TimePoint deadline) {
    if (!has_order_replica() && context_.selector.any_alive(cluster::Role::order)) {
        const std::vector<net::Endpoint> replicas = node_.directory->of(cluster::Role::order);
        for (std::size_t asked = 0, first = last_sender_; asked < replicas.size(); ++asked) {
            const std::size_t id = (first + asked) % replicas.size();
            if (cluster::is_retired(replicas[id])) continue;
            const base::TimePoint until = std::min(deadline, node_.scheduler.now() + unready_attempt_time);
            auto file = co_await call_process(node_.transport, replicas[id], method::read_image, hash, until);
            if (!file) continue;
            last_sender_ = id;
            co_return file;
        }
    }
    co_return co_await context_.link.ask(method::read_image, hash, deadline);
}

ImageRoutes::Answer ImageRoutes::read(http::Request& request) {
    const std::string& hash = request.captures.at(0);
    base::result<std::string> file = std::string();
    if (shop::is_image_url(std::string(shop::image_url_prefix) + hash))
        file = co_await reads_.run(read_anywhere(hash, request.deadline));
    if (!file) co_return http::problem_from(file.error());
    if (file->empty()) co_return http::problem(404, "There is no such image.", "unknown-image");

    const std::string tag = '"' + hash + '"';
    http::Response response;
    response.content_type = shop::image_type(*file);
    response.with("Cache-Control", "public, max-age=31536000, immutable")
        .with("ETag", tag)
        .with("X-Content-Type-Options", "nosniff");
    if (http::is_not_modified(request, tag))
        response.status = 304;
    else
        response.body = std::move(*file);
    co_return response;
}

ImageRoutes::Answer ImageRoutes::upload(http::Request& request) {
    if (request.body.size() > shop::image_bytes_max) // http.body-bytes may allow more
        co_return http::problem(413, "An image has at most " + std::to_string(shop::image_bytes_max) +
                                         " bytes; scale it down.");
    if (shop::image_type(request.body).empty())
        co_return http::problem(
            415, "The body must be a JPEG, PNG or WebP file. Send the file itself, not a form.");
    const base::WallTime now = node_.scheduler.wall_now();
    const auto parsed = parse_change_terms(request, now);
    if (const auto* refusal = std::get_if<http::Response>(&parsed)) co_return *refusal;
    const auto& terms = std::get<shop::ChangeTerms>(parsed);
    if (terms.expected) co_return http::problem(412, "Images have no versions; send no condition.");

    const json::StoredImage stored{std::string(shop::image_url_prefix) + shop::image_hash(request.body)};
    const shop::OrderCommand command =
        shop::StoreImage{std::move(request.body), node_.config.images_bytes_max, now,
                         terms.key.empty() ? 0 : base::hash64(shop::unquoted_key(terms.key))};
    const auto outcome = co_await propose(command, request.deadline);
    if (!outcome) co_return not_changed(outcome.error());
    if (std::holds_alternative<shop::KeyReused>(*outcome)) co_return change_response(shop::KeyReused{}, 0);
    if (std::holds_alternative<shop::MemoryFull>(*outcome))
        co_return http::problem(
            409, "The shop has no room for more images. Remove the unused ones, or raise frontend.images-mb.",
            "images-full");
    if (!std::holds_alternative<shop::Done>(*outcome))
        co_return http::problem(409,
                                "Another image has a similar hash. Save the file anew, with any change.");
    co_return http::json_response(record::to_json(stored), 201).with("Location", "../" + stored.url);
}

ImageRoutes::Answer ImageRoutes::usage(http::Request& request) {
    const auto found = co_await page(0, 0, request.deadline);
    if (!found) co_return http::problem_from(found.error());
    const json::ImageUsage shown{found->count, found->bytes, node_.config.images_bytes_max};
    co_return http::json_response(record::to_json(shown));
}

Call<std::set<std::uint64_t>> ImageRoutes::find_used(base::TimePoint deadline) {
    std::set<std::uint64_t> ids;
    FindUsedImages wanted;
    do {
        const auto found = co_await context_.link.ask(method::find_used_images, wanted, deadline);
        if (!found) co_return found.error();
        ids.insert(found->ids.begin(), found->ids.end());
        wanted.after = found->next;
    } while (wanted.after != FindUsedImages().after);
    co_return ids;
}

ImageRoutes::Answer ImageRoutes::remove_unused(http::Request& request) {
    // A recent upload may be in a form that is not saved yet.
    const std::uint64_t age =
        base::parse_unsigned(request.parameter("min_age_s").value_or("3600")).value_or(UINT64_MAX);
    if (age > age_seconds_max)
        co_return http::problem(400, "The parameter \"min_age_s\" must be a number of seconds, at most " +
                                         std::to_string(age_seconds_max) + ".");
    const base::WallTime until{static_cast<std::int64_t>(node_.scheduler.wall_now()) -
                               1'000 * static_cast<std::int64_t>(age)};
    const base::TimePoint stop = request.deadline - (request.deadline - node_.scheduler.now()) / 2;
    const auto used = co_await find_used(request.deadline);
    if (!used) co_return http::problem_from(used.error());

    json::RemovedImages done;
    for (std::uint64_t after = 0; !done.more;) {
        const auto found = co_await page(after, ListImages::limit_max, request.deadline);
        if (!found) co_return not_changed(found.error());
        if (found->images.empty()) break;
        shop::RemoveImages batch{{}, until, node_.scheduler.wall_now()};
        std::uint64_t bytes = 0;
        for (const ListedImage& image : found->images) {
            after = image.id;
            if (image.at > until || used->contains(image.id)) continue;
            batch.ids.push_back(image.id);
            bytes += image.bytes;
            if (bytes >= removed_bytes_at_once) break;
        }
        if (batch.ids.empty()) continue;
        const shop::OrderCommand command = batch;
        const auto outcome = co_await propose(command, request.deadline);
        if (!outcome) co_return not_changed(outcome.error());
        if (std::holds_alternative<shop::Done>(*outcome))
            done = {done.removed + batch.ids.size(), done.bytes + bytes, node_.scheduler.now() >= stop};
        else
            after = batch.ids.front() - 1; // one was uploaded again
    }
    co_return http::json_response(record::to_json(done));
}

} // namespace

std::vector<http::Route> image_routes(const RouteContext& context) {
    using http::Access, http::Verb;
    const auto to = [routes = std::make_shared<ImageRoutes>(context)](ImageRoutes::Member member) {
        return [routes, member](http::Request request) { return routes->answer(member, std::move(request)); };
    };
    return {
        {Verb::get, "/images/{hash}?*", to(&ImageRoutes::read)},
        {.verb = Verb::post,
         .pattern = "/v1/images",
         .handler = to(&ImageRoutes::upload),
         .access = Access::administrator,
         .body_bytes_max = shop::image_bytes_max},
        {Verb::get, "/v1/images", to(&ImageRoutes::usage), Access::administrator},
        {Verb::delete_, "/v1/images/unused?min_age_s", to(&ImageRoutes::remove_unused), Access::owner},
    };
}

} // namespace bookstore::roles::frontend
