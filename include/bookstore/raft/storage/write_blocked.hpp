#pragma once
/// \file
/// The one kind of failed write that may be repeated.
#include <stdexcept>

namespace bookstore::storage {

/// Another program holds the file's lock, or the disk is full. The write has had no effect. A failed sync is
/// never of this kind, whatever its cause: the kernel may have dropped the data, and a second sync would
/// report success.
class WriteBlocked : public std::runtime_error {
public:
    using std::runtime_error::runtime_error;
};

} // namespace bookstore::storage
