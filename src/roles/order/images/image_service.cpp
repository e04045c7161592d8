#include <bookstore/protocol/images.hpp>

#include <bookstore/shop/image_store.hpp>

#include "roles/group/clock_exchange.hpp"
#include "roles/order/services.hpp"

namespace bookstore::roles::order {
namespace {

class ImageService final : public Service {
public:
    explicit ImageService(const ServiceContext& context) : node_(context.node), replica_(context.replica) {}

    void start() override {
        serve(node_.transport, method::change_images, std::bind_front(&ImageService::change, this));
        serve(node_.transport, method::read_image, std::bind_front(&ImageService::read, this));
        serve(node_.transport, method::list_images, std::bind_front(&ImageService::page, this));
    }

private:
    const shop::ImageStore& images() const { return replica_.state().images(); }

    Call<std::string> change(std::string command, base::TimePoint deadline) {
        if (const auto decoded = shop::decode_order_command(command);
            !decoded || !(std::holds_alternative<shop::StoreImage>(*decoded) ||
                          std::holds_alternative<shop::RemoveImages>(*decoded)))
            co_return base::Errc::protocol_error;
        if (!is_timely(*node_.time, cluster::Role::order, command)) co_return base::Errc::not_ready;
        CO_TRY(applied, co_await replica_.propose_anywhere(std::move(command), deadline));
        co_return std::move(applied.outcome);
    }

    Call<std::string> read(std::string hash, base::TimePoint deadline) {
        // A name always means the same bytes, so a replica without a majority can show what it has.
        if (replica_.phase() == replication::Phase::resyncing) {
            if (!images().contains(hash)) co_return base::Errc::not_ready;
        } else {
            CO_CHECK(co_await replica_.read_barrier(deadline));
            if (!images().contains(hash)) co_return std::string();
        }
        const base::Selection selection = shop::ImageStore::select_file(hash);
        CO_TRY(rows, co_await read_archive(replica_, replica_.state(), selection, deadline));
        if (rows.empty()) co_return base::Errc::not_ready; // removed meanwhile, or lost on this disk
        std::string file = std::get<std::string>(std::move(rows.front().back()));
        // No other replica has confirmed these contents, and browsers keep an image for a year.
        if (replica_.phase() != replication::Phase::serving && shop::image_hash(file) != hash)
            co_return base::Errc::not_ready;
        co_return file;
    }

    Call<ImageList> page(ListImages wanted, base::TimePoint deadline) {
        CO_CHECK(co_await replica_.read_barrier(deadline));
        ImageList found{images().size(), images().bytes()};
        for (const shop::ImageRow& image : images().rows_after(wanted.after)) {
            if (found.images.size() == std::min(wanted.limit, ListImages::limit_max)) break;
            found.images.push_back({image.id, image.bytes, image.at});
        }
        co_return found;
    }

    NodeContext node_;
    OrderReplica& replica_;
};

} // namespace

std::unique_ptr<Service> make_image_service(const ServiceContext& context) {
    return std::make_unique<ImageService>(context);
}

} // namespace bookstore::roles::order
