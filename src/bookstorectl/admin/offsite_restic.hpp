#pragma once
/// \file
/// Runs restic, from release 0.14 on. It gets the repository's address and all credentials in its
/// environment, because other users see a command line. Failures throw CommandFailed.
#include <map>
#include <string>
#include <vector>

#include <sys/types.h>

#include <bookstore/bookstorectl/offline/backup_file.hpp>

#include "bookstorectl/command.hpp"

namespace bookstore::ctl {

using Variables = std::map<std::string, std::string>;

/// The variables in the text of a backup.env.
Variables variables_in(const std::string& text);
Variables own_environment();
bool names_password(const Variables::value_type& variable);

/// On a terminal, asks for the keys of S3 and the password, unless `variables` has them.
void ask_for_credentials(Context& context, const std::string& repository, Variables& variables,
                         const std::string& password_question);

/// The server of an `sftp:` repository, as ssh takes it. Empty for other repositories.
std::string ssh_destination(const std::string& repository);

/// One repository. Loop thread only; one call at a time.
class Restic {
public:
    Restic(Context& context, const std::string& repository, Variables variables);

    /// Returns false if the address has no repository. Ends within a minute.
    boost::asio::awaitable<bool> open();

    /// Returns whether restic has succeeded. Stops a restic that keeps retrying, which newer releases would
    /// do for 15 minutes. Throws when interrupted, and after OFFSITE_SECONDS.
    boost::asio::awaitable<bool> attempt(std::vector<std::string> words);
    /// Like attempt(), but splits `words` at blanks. `last` is one more argument, which is not split.
    boost::asio::awaitable<bool> attempt_words(const std::string& words, const std::string& last = "");

    /// The standard output of the last attempt.
    const std::string& output() const { return output_; }
    bool was_stopped() const { return status_ < 0; }
    /// The last lines that restic has written to the standard error, each indented.
    std::string complaint() const;
    /// "cannot `doing` the off-site repository", with advice and the complaint.
    std::string failure(const std::string& doing) const;
    [[noreturn]] void fail(const std::string& doing) const { throw CommandFailed(failure(doing)); }

private:
    pid_t start(std::vector<std::string> words, int output, int errors);

    Context& context_;
    base::TimePoint deadline_;
    offline::ScratchFolder scratch_;
    std::vector<std::string> environment_, options_{"restic", "--no-cache", "--quiet"};
    std::string login_, output_, errors_;
    int status_ = 0; ///< restic's exit status; -1 if restic was stopped
};

} // namespace bookstore::ctl
