#include <filesystem>
#include <fstream>

#include <bookstore/protocol/images.hpp>

#include "bookstorectl/books/books.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;

/// Concerns one file; the command goes on with the next.
class UnusableImage : public CommandFailed {
public:
    using CommandFailed::CommandFailed;
};

/// A folder stands for its files, except hidden ones.
std::vector<std::filesystem::path> image_files_in(std::span<const std::string> arguments) {
    std::vector<std::filesystem::path> files;
    for (const std::string& argument : arguments) {
        std::error_code no_folder;
        const auto first = std::ssize(files);
        for (const auto& entry : std::filesystem::directory_iterator(argument, no_folder))
            if (entry.is_regular_file() && !entry.path().filename().native().starts_with('.'))
                files.push_back(entry.path());
        std::sort(files.begin() + first, files.end());
        if (no_folder) files.emplace_back(argument);
    }
    return files;
}

std::string read_image_file(const std::filesystem::path& path) {
    std::ifstream file(path, std::ios::binary);
    if (!file) throw UnusableImage("cannot be read: " + std::generic_category().message(errno));
    std::string bytes(shop::image_bytes_max + 1, '\0');
    file.read(bytes.data(), std::ssize(bytes));
    if (file.bad()) throw UnusableImage("cannot be read");
    bytes.resize(static_cast<std::size_t>(file.gcount()));
    if (shop::image_type(bytes).empty()) throw UnusableImage("is not a JPEG, PNG or WebP image");
    if (bytes.size() > shop::image_bytes_max)
        throw UnusableImage("is larger than " + std::to_string(shop::image_bytes_max >> 10) +
                            " KiB; scale it down, or use the back office, which does that");
    return bytes;
}

/// Gives the image to all books with the ISBN or the SKU in the file's name, and returns its URL.
awaitable<std::string> set_cover_from(Context& context, const std::filesystem::path& file) {
    const std::string code = file.stem().string();
    const auto isbn = shop::parse_isbn(code);
    std::vector<Book> books = co_await find_by_code(context.shop, code);
    if (books.empty())
        throw UnusableImage(isbn ? "no book has the ISBN " + *isbn
                                 : "is not named by an ISBN, as 9780141439518.jpg is, or by a SKU");
    // A used copy may have a photo of its own.
    std::erase_if(books,
                  [&](const Book& book) { return isbn && !book.condition.empty() && !book.cover.empty(); });
    std::string url = co_await upload_image(context.shop, read_image_file(file));
    for (const Book& book : books) {
        if (book.cover == url) continue;
        auto request = request_to(http::Verb::patch, "/v1/books/" + decimal(book.id),
                                  R"({"cover":)" + record::to_json(url) + "}");
        request.headers.emplace_back("Idempotency-Key", context.random.uuid());
        require_success(co_await context.shop.send(std::move(request), Repeat::always));
    }
    co_return url;
}

awaitable<int> upload_image_files(Context& context, bool as_covers) {
    const auto files = image_files_in(std::span(context.options.arguments).subspan(1));
    if (files.empty()) throw CommandFailed("the folder has no files");
    boost::json::object urls;
    std::size_t skipped = 0;
    for (const std::filesystem::path& file : files) {
        if (context.interruption.happened())
            throw CommandFailed("interrupted; it is safe to repeat the command");
        try {
            auto upload =
                as_covers ? set_cover_from(context, file) : upload_image(context.shop, read_image_file(file));
            const std::string url = co_await std::move(upload);
            urls[printable(file.native())] = url;
            if (!context.json()) context.out << printable(url + "  " + file.string()) << "\n";
        } catch (const UnusableImage& refusal) {
            context.warn("skipping " + file.string() + ": " + refusal.what());
            ++skipped;
        }
    }
    if (context.json()) context.print_json({{"urls", urls}, {"skipped", skipped}});
    co_return skipped == 0 ? 0 : 1;
}

std::string images_and_size(std::uint64_t count, std::uint64_t bytes) {
    return quantity_of(count, "image", "images") + " (" +
           amount(static_cast<std::int64_t>(bytes * 10 >> 20), 1) + " MiB)";
}

awaitable<int> show_image_usage(Context& context) {
    const http::Response response = co_await fetch(context.shop, "/v1/images");
    const auto usage = parse<roles::json::ImageUsage>(response);
    if (context.json())
        context.out << response.body << "\n";
    else
        context.out << images_and_size(usage.count, usage.bytes) << "; the limit is "
                    << (usage.max_bytes >> 20) << " MiB\n";
    co_return 0;
}

awaitable<int> prune_images(Context& context) {
    auto request = request_to(http::Verb::delete_, "/v1/images/unused");
    if (context.options.has("recent")) request.target += "?min_age_s=0";
    roles::json::RemovedImages all{.more = true};
    while (all.more && !context.interruption.happened()) {
        const http::Response response = co_await context.shop.send(request, Repeat::always);
        require_success(response);
        const auto part = parse<roles::json::RemovedImages>(response);
        all = {all.removed + part.removed, all.bytes + part.bytes, part.more};
    }
    context.out << (context.json() ? record::to_json(all)
                                   : "removed " + images_and_size(all.removed, all.bytes))
                << "\n";
    co_return all.more ? 1 : 0;
}

awaitable<int> keep_images(Context& context) {
    const std::vector<std::string>& words = context.options.arguments;
    if (words.size() == 1 && words[0] == "prune") co_return co_await prune_images(context);
    if (context.options.has("recent")) throw UsageError("--recent: allowed only with prune");
    if (words.empty()) co_return co_await show_image_usage(context);
    if (words.size() == 1 || (words[0] != "add" && words[0] != "covers"))
        throw UsageError("'" + words[0] + "': allowed is covers FILE..., add FILE... or prune");
    co_return co_await upload_image_files(context, words[0] == "covers");
}

constexpr CommandOption images_options[] = {
    {"recent", "", "prune also removes uploads of the last hour."},
};

} // namespace

awaitable<std::string> upload_image(ShopClient& shop, std::string bytes) {
    auto request = request_to(http::Verb::post, "/v1/images", std::move(bytes));
    request.headers.emplace_back("Content-Type", shop::image_type(request.body));
    const http::Response response = co_await shop.send(std::move(request), Repeat::always);
    require_success(response);
    co_return parse<roles::json::StoredImage>(response).url;
}

const Command images_command{
    .name = "images",
    .synopsis = "[ACTION [FILE...]]",
    .summary = "Uploads covers, or removes unused images.",
    .details =
        "covers FILE... gives each file to the books with the ISBN or SKU in its name: 9780141439518.jpg.\n"
        "add FILE... only uploads, and prints URLs for `set ITEM cover=URL` or `settings logo=URL`.\n"
        "A FILE is a JPEG, PNG or WebP image of at most 256 KiB, or a folder of them. Other files are\n"
        "skipped, and the exit status is 1. Repeating a command stores nothing twice.\n"
        "prune removes the images that no book, page or setting names.\n"
        "Without an action, shows the room in use. Needs the admin credential when the shop has one.\n",
    .options = images_options,
    .arguments_min = 0,
    .arguments_max = SIZE_MAX,
    .run = &keep_images,
};

} // namespace bookstore::ctl
