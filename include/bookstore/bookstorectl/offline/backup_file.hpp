#pragma once
/// \file
/// A backup as a file: recognising one, and taking one from a pipe. Everything here blocks.
#include <filesystem>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>

namespace bookstore::offline {

/// The file cannot be opened, or is something else than a backup of this format. It may well be intact. The
/// message names the file, the cause and the remedy.
class UnreadableBackup : public std::runtime_error {
public:
    using std::runtime_error::runtime_error;
};

/// Looks at the first bytes of a regular file. Throws UnreadableBackup unless they are SQLite's, and
/// storage::CorruptionError when the file is shorter than they say.
void check_backup_header(const std::filesystem::path& file);

/// Returns $TMPDIR, or else /var/tmp: /tmp is often small, or in memory.
std::filesystem::path temporary_files();

/// A new folder that only its owner can read. The destructor removes it with its contents.
class ScratchFolder {
public:
    static constexpr std::string_view prefix = "backup.partial-"; ///< of its name

    /// In `parent`. Throws std::system_error.
    explicit ScratchFolder(const std::filesystem::path& parent);
    /// Creates the folder in temporary_files().
    ScratchFolder();
    ~ScratchFolder();
    ScratchFolder(const ScratchFolder&) = delete;
    ScratchFolder& operator=(const ScratchFolder&) = delete;

    const std::filesystem::path& path() const { return path_; } ///< absolute

private:
    std::filesystem::path path_;
};

/// The backup that a command line names, as a regular file. SQLite cannot read a stream, so "-" (standard
/// input) and pipes are copied into a ScratchFolder, up to the size that their first bytes announce.
class BackupInput {
public:
    /// Throws std::runtime_error when the input is a terminal or cannot be copied.
    explicit BackupInput(const std::string& argument);

    const std::filesystem::path& file() const { return file_; }
    /// For people: the argument, or "standard input".
    const std::string& name() const { return name_; }
    /// The message of `failure`, with name() in the place of file().
    std::string describe(const std::exception& failure) const;

private:
    std::string name_;
    std::optional<ScratchFolder> folder_;
    std::filesystem::path file_;
};

} // namespace bookstore::offline
