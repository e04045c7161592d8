#include "bookstorectl/offline/group_folder.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <stdexcept>
#include <string_view>
#include <system_error>

#include <unistd.h>

#include <bookstore/platform/base/error.hpp>
#include <bookstore/shop/catalog_state.hpp>
#include <bookstore/shop/order_state.hpp>

namespace bookstore::offline {
namespace {

constexpr std::array<std::string_view, 2> groups{"catalog", "order"};

bool has_files(const std::filesystem::path& folder) {
    return std::filesystem::exists(folder / "state.db") || std::filesystem::exists(folder / "log");
}

std::filesystem::path without_trailing_slash(const std::filesystem::path& given) {
    auto path = std::filesystem::absolute(given).lexically_normal();
    return path.has_filename() ? path : path.parent_path();
}

} // namespace

GroupFolders::GroupFolders(const std::filesystem::path& given) {
    const auto path = without_trailing_slash(given);
    const bool one_group = has_files(path);
    for (const std::string_view group : groups) {
        if (one_group && path.filename() == group) all_.push_back({std::string(group), path});
        if (!one_group && has_files(path / group)) all_.push_back({std::string(group), path / group});
    }
    if (all_.empty())
        throw std::runtime_error(given.string() + ": neither a data directory of bookstored nor the folder "
                                                  "\"catalog\" or \"order\" in one");
    const auto process = one_group ? path.parent_path() : path;
    if (std::filesystem::exists(process / "lock")) lock_ = std::make_unique<storage::DataDirectory>(process);
}

void give_to_owner_of(const std::filesystem::path& model, const std::filesystem::path& path) {
    if (::geteuid() != 0) return;
    struct stat owner{};
    if (::stat(model.c_str(), &owner) != 0)
        throw std::system_error(errno, std::generic_category(), model.string() + ": stat");
    const auto give = [&owner](const std::filesystem::path& file) {
        struct stat now{};
        if (::lstat(file.c_str(), &now) != 0 || now.st_uid == owner.st_uid || now.st_uid != 0) return;
        if (!S_ISDIR(now.st_mode) && (!S_ISREG(now.st_mode) || now.st_nlink > 1)) return; // not made here
        if (::lchown(file.c_str(), owner.st_uid, owner.st_gid) != 0)
            throw std::system_error(errno, std::generic_category(), file.string() + ": change the owner");
        storage::File(file, storage::File::Mode::read).sync();
    };
    if (std::filesystem::is_directory(std::filesystem::symlink_status(path)))
        for (const auto& entry : std::filesystem::recursive_directory_iterator(path))
            give(entry.path());
    give(path);
}

std::unique_ptr<base::StateMachine> make_machine(const std::string& group) {
    if (group == "catalog") return std::make_unique<shop::CatalogState>();
    INVARIANT(group == "order");
    return std::make_unique<shop::OrderState>();
}

std::string first_command(const base::StateMachine& state, std::optional<std::string> owner_code) {
    const auto* catalog = dynamic_cast<const shop::CatalogState*>(&state);
    if (catalog == nullptr) return {};
    const auto since_epoch = std::chrono::system_clock::now().time_since_epoch();
    const auto now = std::chrono::duration_cast<std::chrono::milliseconds>(since_epoch).count();
    auto command = shop::RenumberChanges::after(catalog->last_change(), base::WallTime{now});
    command.owner_code = std::move(owner_code);
    return encode(shop::CatalogCommand{std::move(command)});
}

} // namespace bookstore::offline
