// The covers and other images that the owner uploads.

#include <deque>
#include <set>

#include <bookstore/platform/base/feature_level.hpp>
#include <bookstore/platform/base/hash.hpp>
#include <bookstore/protocol/images.hpp>
#include <bookstore/shop/quoted_key.hpp>

#include "roles/frontend/images/image_metadata.hpp"
#include "roles/frontend/routes.hpp"

namespace bookstore::roles::frontend {
namespace {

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

struct ImagePath {
    std::string hash;
    void read(http::Parameters& given) { hash = given.segment("hash"); }
};

/// A recent upload may be in a form that is not saved yet.
struct ImageAge {
    std::uint64_t seconds = 3'600;
    void read(http::Parameters& given) {
        given.number("min_age_s", seconds, {0, 31'536'000, "a number of seconds, at most 31536000"});
    }
};

class ImageRoutes {
public:
    explicit ImageRoutes(const RouteContext& context) : context_(context) {}

    Handling read(http::Request& request, ImagePath path);
    Handling upload(http::Request& request, Checked<shop::ChangeTerms> given_terms,
                    Answers<json::StoredImage, 201> reply);
    Handling usage(http::Request& request, Answers<json::ImageUsage> reply);
    Handling remove_unused(http::Request& request, ImageAge age, Answers<json::RemovedImages> reply);

private:
    static constexpr std::size_t reads_at_once = 16, changes_at_once = 4;
    /// Each replica overwrites them on its disk.
    static constexpr std::uint64_t removed_bytes_at_once = 1u << 20;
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
        if (const std::string full = context_.selector.full_disks();
            !full.empty() && failure == base::Errc::overloaded)
            return disk_full_response(full);
        const auto response =
            http::problem_from(failure, failure.message() + "; repeating the request is safe.");
        return base::outcome_is_unknown(failure) ? response : http::not_done(response);
    }

    Call<std::set<std::uint64_t>> find_used(base::TimePoint deadline);

    const RouteContext& context_;
    const NodeContext& node_ = context_.node;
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

Handling ImageRoutes::read(http::Request& request, ImagePath path) {
    const std::string& hash = path.hash;
    base::result<std::string> file = std::string();
    if (shop::is_image_url(std::string(shop::image_url_prefix) + hash))
        file = co_await reads_.run(read_anywhere(hash, request.deadline));
    if (!file) co_return file.error();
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

Handling ImageRoutes::upload(http::Request& request, Checked<shop::ChangeTerms> given_terms,
                             Answers<json::StoredImage, 201> reply) {
    if (request.body.size() > shop::image_bytes_max) // http.body-bytes may allow more
        co_return http::problem(413, "An image has at most " + std::to_string(shop::image_bytes_max) +
                                         " bytes; scale it down.");
    if (shop::image_type(request.body).empty())
        co_return http::problem(
            415, "The body must be a JPEG, PNG or WebP file. Send the file itself, not a form.");
    std::optional<std::string> file = without_metadata(request.body);
    if (!file)
        co_return http::problem(
            415, "The file is damaged, so the shop cannot remove the camera's data from it. Save it anew.");
    const base::WallTime now = node_.scheduler.wall_now();
    CO_TRY(terms, std::move(given_terms));
    if (terms.expected) co_return http::problem(412, "Images have no versions; send no condition.");

    const json::StoredImage stored{std::string(shop::image_url_prefix) + shop::image_hash(*file)};
    const shop::OrderCommand command =
        shop::StoreImage{std::move(*file), node_.config.images_bytes_max, now,
                         terms.key.empty() ? 0 : base::hash64(shop::unquoted_key(terms.key))};
    const auto outcome = co_await propose(command, request.deadline);
    if (!outcome) co_return not_changed(outcome.error());
    if (std::holds_alternative<shop::KeyReused>(*outcome)) co_return refusal_response(shop::KeyReused{});
    if (std::holds_alternative<shop::MemoryFull>(*outcome))
        co_return http::problem(
            409, "The shop has no room for more images. Remove the unused ones, or raise frontend.images-mb.",
            "images-full");
    if (!std::holds_alternative<shop::Done>(*outcome))
        co_return http::problem(409,
                                "Another image has a similar hash. Save the file anew, with any change.");
    co_return reply(stored).with("Location", "../" + stored.url);
}

Handling ImageRoutes::usage(http::Request& request, Answers<json::ImageUsage> reply) {
    CO_TRY(found, co_await page(0, 0, request.deadline));
    co_return reply(json::ImageUsage{found.count, found.bytes, node_.config.images_bytes_max});
}

Call<std::set<std::uint64_t>> ImageRoutes::find_used(base::TimePoint deadline) {
    std::set<std::uint64_t> ids;
    FindUsedImages wanted;
    do {
        CO_TRY(found, co_await context_.link.ask(method::find_used_images, wanted, deadline));
        ids.insert(found.ids.begin(), found.ids.end());
        wanted.after = found.next;
    } while (wanted.after != FindUsedImages().after);
    co_return ids;
}

Handling ImageRoutes::remove_unused(http::Request& request, ImageAge age,
                                    Answers<json::RemovedImages> reply) {
    const base::WallTime until{static_cast<std::int64_t>(node_.scheduler.wall_now()) -
                               1'000 * static_cast<std::int64_t>(age.seconds)};
    const base::TimePoint stop = request.deadline - (request.deadline - node_.scheduler.now()) / 2;
    CO_TRY(used, co_await find_used(request.deadline));

    json::RemovedImages done;
    for (std::uint64_t after = 0; !done.more;) {
        const auto found = co_await page(after, ListImages::limit_max, request.deadline);
        if (!found)
            co_return not_changed(done.removed > 0 ? make_error_code(base::Errc::outcome_unknown)
                                                   : found.error());
        if (found->images.empty()) break;
        shop::RemoveImages batch{{}, until, node_.scheduler.wall_now()};
        std::uint64_t bytes = 0;
        for (const ListedImage& image : found->images) {
            after = image.id;
            if (image.at > until || used.contains(image.id)) continue;
            batch.ids.push_back(image.id);
            bytes += image.bytes;
            if (bytes >= removed_bytes_at_once) break;
        }
        if (batch.ids.empty()) continue;
        const shop::OrderCommand command = batch;
        const auto outcome = co_await propose(command, request.deadline);
        if (!outcome)
            co_return not_changed(done.removed > 0 ? make_error_code(base::Errc::outcome_unknown)
                                                   : outcome.error());
        if (std::holds_alternative<shop::Done>(*outcome))
            done = {done.removed + batch.ids.size(), done.bytes + bytes, node_.scheduler.now() >= stop};
        else
            after = batch.ids.front() - 1; // one was uploaded again
    }
    co_return reply(done);
}

} // namespace

void image_routes(Routes& routes, const RouteContext& context) {
    using enum http::Verb;
    using enum http::Access;
    constexpr std::uint64_t level = base::feature_floor;
    const auto route = routes.of(std::make_shared<ImageRoutes>(context));
    route(get, "/images/{hash}", {.access = open, .any_query = true}, &ImageRoutes::read);
    route(post, "/v1/images", {administrator, level, BodyType::any, shop::image_bytes_max},
          &ImageRoutes::upload);
    route(get, "/v1/images", {administrator, level}, &ImageRoutes::usage);
    route(delete_, "/v1/images/unused", {owner, level}, &ImageRoutes::remove_unused);
}

} // namespace bookstore::roles::frontend
