#include <csignal>
#include <iostream>

#include <unistd.h>

#include <bookstore/bookstorectl/lab/commands.hpp>
#include <bookstore/platform/base/output.hpp>

int main(int argc, char** argv) {
    sigset_t none; // unblock the signals that the parent process may have blocked
    ::sigemptyset(&none);
    ::pthread_sigmask(SIG_SETMASK, &none, nullptr);
    bookstore::base::StandardOutput out;
    std::vector<std::string> environment;
    for (char** entry = environ; *entry != nullptr; ++entry)
        environment.emplace_back(*entry);
    const bookstore::ctl::Terminal terminal{out, std::cerr, ::isatty(STDOUT_FILENO) == 1};
    return bookstore::ctl::run(bookstore::ctl::all_commands(), argc, argv, environment, BOOKSTORED_VERSION,
                               terminal);
}
