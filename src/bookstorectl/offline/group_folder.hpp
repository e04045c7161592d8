#pragma once
/// \file
/// The folders of the replicas below a data directory that no process uses.
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <sys/stat.h>

#include <bookstore/bookstorectl/offline/verify.hpp>
#include <bookstore/platform/base/state_machine.hpp>
#include <bookstore/raft/storage/file.hpp>
#include <bookstore/raft/storage/state_store.hpp>

namespace bookstore::offline {

struct GroupFolder {
    std::string group; ///< "catalog" or "order"
    std::filesystem::path path;
};

/// Keeps the data directory locked for as long as it lives.
class GroupFolders {
public:
    /// `given`: the data directory of a process, or the folder of one group in it. A copy without lock file
    /// is not locked. Throws std::runtime_error when a process uses the directory or it holds no group.
    explicit GroupFolders(const std::filesystem::path& given);

    const std::vector<GroupFolder>& all() const { return all_; }

private:
    std::unique_ptr<storage::DataDirectory> lock_;
    std::vector<GroupFolder> all_;
};

/// While it lives, new files get the modes that the service gives them, whatever the umask of the caller is.
struct PrivateUmask {
    PrivateUmask() = default;
    ~PrivateUmask() { ::umask(former); }
    PrivateUmask(const PrivateUmask&) = delete;
    PrivateUmask& operator=(const PrivateUmask&) = delete;

    const mode_t former = ::umask(S_IRWXG | S_IRWXO);
};

/// For a command that root runs: gives `path` and everything in it to the user and group of `model`, so that
/// the service can use it. Does nothing for other users. Follows no link in `path`. Throws std::system_error.
void give_to_owner_of(const std::filesystem::path& model, const std::filesystem::path& path);

/// An empty state machine of `group`.
std::unique_ptr<base::StateMachine> make_machine(const std::string& group);

/// The command that a group must apply first when it continues from `state` after restore or recover. It
/// raises the catalog's change numbers above any that may have been used. Empty: none.
/// `owner_code`: see shop::RenumberChanges.
std::string first_command(const base::StateMachine& state, std::optional<std::string> owner_code = {});

struct VerifiedGroup {
    std::vector<Finding> findings;
    std::unique_ptr<base::StateMachine> machine;        ///< loaded, unless the state is damaged
    std::optional<storage::StateStore::Position> state; ///< nothing: it is damaged
};

/// As verify_directory(), for one group of a directory that the caller has locked.
VerifiedGroup verify_group(const GroupFolder& folder);

} // namespace bookstore::offline
