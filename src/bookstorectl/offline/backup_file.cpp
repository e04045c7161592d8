#include <bookstore/bookstorectl/offline/backup_file.hpp>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <system_error>

#include <unistd.h>

#include <bookstore/raft/storage/corruption.hpp>
#include <bookstore/raft/storage/file.hpp>

namespace bookstore::offline {
namespace {

using namespace std::string_view_literals;

constexpr auto sqlite_magic = "SQLite format 3\0"sv;
constexpr std::size_t sqlite_header_bytes = 100;
constexpr std::size_t first_bytes = 512; ///< enough for every signature
constexpr std::size_t spool_piece_bytes = 1u << 20;

struct Signature {
    std::string_view bytes;
    std::string_view problem; ///< with its remedy
    std::size_t offset = 0;
};

constexpr std::array signatures{
    Signature{"bkstbkup", "is a backup in an earlier format; it is not damaged. Convert it with "
                          "bookstorectl upgrade --to=FILE SOURCE..."},
    Signature{"\x1f\x8b",
              "is compressed with gzip. Unpack it, or pipe it in: gzip -dc FILE | bookstorectl ... -"},
    Signature{"\xfd\x37zXZ",
              "is compressed with xz. Unpack it, or pipe it in: xz -dc FILE | bookstorectl ... -"},
    Signature{"\x28\xb5\x2f\xfd",
              "is compressed with zstd. Unpack it, or pipe it in: zstd -dc FILE | bookstorectl ... -"},
    Signature{"BZh",
              "is compressed with bzip2. Unpack it, or pipe it in: bzip2 -dc FILE | bookstorectl ... -"},
    Signature{"\x04\x22\x4d\x18",
              "is compressed with lz4. Unpack it, or pipe it in: lz4 -dc FILE | bookstorectl ... -"},
    Signature{"PK\x03\x04", "is a zip archive. Unpack it first"},
    Signature{"ustar", "is a tar archive. Unpack it first", 257},
};

/// The size of the database that `start` begins, see https://sqlite.org/fileformat.html; 0 for anything else.
std::uint64_t announced_bytes(std::string_view start) {
    if (!start.starts_with(sqlite_magic) || start.size() < sqlite_header_bytes) return 0;
    const auto big_endian = [start](std::size_t offset, std::size_t bytes) {
        std::uint64_t value = 0;
        for (const char byte : start.substr(offset, bytes))
            value = (value << 8U) | static_cast<unsigned char>(byte);
        return value;
    };
    const auto page_bytes = big_endian(16, 2);
    return (page_bytes == 1 ? 65'536 : page_bytes) * big_endian(28, 4);
}

/// Stops behind the announced size, so that an endless stream does not fill the disk.
void spool(std::FILE* from, const std::string& name, const std::filesystem::path& to) {
    storage::File copy(to, storage::File::Mode::truncate);
    std::string piece(spool_piece_bytes, '\0');
    std::uint64_t announced = 0;
    for (std::uint64_t copied = 0; copied <= announced && std::feof(from) == 0;) {
        const std::string_view bytes(piece.data(), std::fread(piece.data(), 1, piece.size(), from));
        if (std::ferror(from) != 0)
            throw std::system_error(errno, std::generic_category(), name + ": cannot be read");
        if (copied == 0) announced = announced_bytes(bytes);
        copy.append(bytes);
        copied += bytes.size();
    }
}

} // namespace

std::filesystem::path temporary_files() {
    const char* named = std::getenv("TMPDIR");
    return named != nullptr && *named != '\0' ? named : "/var/tmp";
}

void check_backup_header(const std::filesystem::path& file) {
    const auto unreadable = [&file](std::string_view why) {
        return UnreadableBackup(file.string() + ": " + std::string(why));
    };
    std::string start;
    std::uint64_t size = 0;
    try {
        const storage::File opened(file, storage::File::Mode::read);
        start = opened.read_at(0, first_bytes);
        size = opened.size();
    } catch (const std::system_error& failure) {
        throw unreadable("cannot be read: " + failure.code().message());
    }
    if (start.empty()) throw unreadable("is empty. The command that was to write it has probably failed");
    if (!start.starts_with(sqlite_magic.substr(0, start.size()))) {
        for (const Signature& known : signatures)
            if (std::string_view(start).substr(std::min(known.offset, start.size())).starts_with(known.bytes))
                throw unreadable(known.problem);
        throw unreadable("is not a backup of a shop: it does not begin like a SQLite file");
    }
    if (const auto whole = std::max<std::uint64_t>(announced_bytes(start), sqlite_header_bytes); size < whole)
        throw storage::CorruptionError(file.string() + ": damaged: cut short after " + std::to_string(size) +
                                       " of at least " + std::to_string(whole) + " bytes");
}

ScratchFolder::ScratchFolder(const std::filesystem::path& parent) {
    std::string name = (std::filesystem::absolute(parent) / prefix).string() + "XXXXXX";
    if (::mkdtemp(name.data()) == nullptr)
        throw std::system_error(errno, std::generic_category(), parent.string() + ": cannot be written");
    path_ = name;
}

ScratchFolder::ScratchFolder() : ScratchFolder(temporary_files()) {}

ScratchFolder::~ScratchFolder() {
    std::error_code ignored;
    std::filesystem::remove_all(path_, ignored);
}

BackupInput::BackupInput(const std::string& argument)
    : name_(argument == "-" ? "standard input" : argument), file_(argument) {
    std::error_code ignored; // the reader reports it
    if (argument != "-" && !std::filesystem::is_other(file_, ignored)) return;
    struct Close {
        void operator()(std::FILE* file) const { static_cast<void>(std::fclose(file)); }
    };
    const std::unique_ptr<std::FILE, Close> opened(argument == "-" ? nullptr
                                                                   : std::fopen(argument.c_str(), "rbe"));
    std::FILE* from = argument == "-" ? stdin : opened.get();
    if (from == nullptr) throw std::system_error(errno, std::generic_category(), name_ + ": cannot be read");
    if (::isatty(::fileno(from)) == 1)
        throw std::runtime_error(name_ + ": is a terminal. Pipe a backup in, or name its file");
    file_ = folder_.emplace().path() / "input";
    spool(from, name_, file_);
}

std::string BackupInput::describe(const std::exception& failure) const {
    std::string text = failure.what();
    for (const auto& path : {std::filesystem::path(".") / file_, file_})
        if (text.starts_with(path.string() + ":")) return text.replace(0, path.string().size(), name_);
    return text;
}

} // namespace bookstore::offline
