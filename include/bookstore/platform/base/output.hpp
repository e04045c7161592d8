#pragma once
/// \file
/// Standard output that reports failed writes, so that a program can exit with an error.
#include <memory>
#include <ostream>
#include <streambuf>

namespace bookstore::base {

/// Like std::cout, but remembers why a write failed. Create at most one, before any file or socket is opened.
///
/// The constructor turns SIGPIPE into a write error (child processes keep the signal) and opens /dev/null for
/// closed descriptors 0 to 2. Otherwise a file opened later could get descriptor 1 and receive the output.
class StandardOutput : public std::ostream {
public:
    StandardOutput();
    ~StandardOutput() override;

private:
    std::unique_ptr<std::streambuf> buffer_;
};

/// Flushes `out`. Throws std::system_error "cannot write the output" when this or an earlier write failed.
void finish(std::ostream& out);

} // namespace bookstore::base
