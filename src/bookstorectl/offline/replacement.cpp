#include <bookstore/bookstorectl/offline/replacement.hpp>

#include <fcntl.h>
#include <sys/stat.h>

#include "bookstorectl/offline/group_folder.hpp"

namespace bookstore::offline {
namespace {

namespace fs = std::filesystem;
using Moves = std::vector<std::pair<fs::path, fs::path>>;

bool is_mount_root(const fs::path& directory) {
    struct statx found{};
    return ::statx(AT_FDCWD, directory.c_str(), 0, 0, &found) == 0 &&
           (found.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
}

void create_like(const fs::path& model, const fs::path& folder) {
    fs::create_directory(folder);
    fs::permissions(folder, fs::perms::owner_all);
    give_to_owner_of(model, folder);
}

/// Plans to move each entry of `from` to `to`, except the lock, lost+found and a restore's own folders.
void add_moves_of_contents(const fs::path& from, const fs::path& to, Moves& moves) {
    for (const auto& entry : fs::directory_iterator(from))
        if (const std::string name = entry.path().filename();
            name != "lock" && name != "lost+found" && name != "restoring" && !name.starts_with("before-"))
            moves.emplace_back(entry.path(), to / name);
}

void move_all_or_none(const Moves& moves) {
    std::size_t done = 0;
    try {
        for (; done < moves.size(); ++done)
            storage::rename_durably(moves[done].first, moves[done].second);
    } catch (const std::exception& failure) {
        while (done-- > 0)
            storage::rename_durably(moves[done].second, moves[done].first);
        throw std::runtime_error(std::string(failure.what()) + "; all data directories are as they were");
    }
}

} // namespace

Replacement::~Replacement() {
    std::error_code ignored;
    for (const Part& part : parts_) {
        fs::remove_all(part.staged, ignored);
        if (part.is_mount_point) fs::remove(part.former, ignored); // only if it is empty
    }
}

fs::path Replacement::add(const fs::path& directory) {
    const fs::path real = fs::weakly_canonical(directory);
    if (fs::exists(real / "lock")) locks_.emplace_back(real);
    const bool is_mount_point = is_mount_root(real);
    const std::string stem = real.string() + (is_mount_point ? "/" : ".");
    const Part& part =
        parts_.emplace_back(Part{real, stem + "restoring", stem + "before-" + time_, is_mount_point});
    fs::remove_all(part.staged); // a killed command may have left this folder
    if (fs::exists(real)) create_like(real, part.staged);
    return part.staged;
}

std::vector<std::string> Replacement::commit() {
    Moves moves, arrivals;
    std::vector<std::string> moved;
    for (const Part& part : parts_) {
        const std::size_t before = moves.size();
        if (part.is_mount_point) {
            create_like(part.directory, part.former);
            add_moves_of_contents(part.directory, part.former, moves);
            add_moves_of_contents(part.staged, part.directory, arrivals);
        } else {
            if (fs::exists(part.directory)) moves.emplace_back(part.directory, part.former);
            if (fs::exists(part.staged)) arrivals.emplace_back(part.staged, part.directory);
        }
        if (moves.size() > before) moved.push_back(part.former);
    }
    moves.insert(moves.end(), arrivals.begin(), arrivals.end());
    move_all_or_none(moves);
    locks_.clear();
    return moved;
}

} // namespace bookstore::offline
