#pragma once
/// \file
/// Output of the linearizability checker, for `check-history` and `torture`.
#include <bookstore/bookstorectl/verify/check.hpp>

#include "bookstorectl/command.hpp"

namespace bookstore::ctl {

/// Text, or with --output=json a line of JSON. Returns the exit status: 0 correct, 1 violation, 3 undecided.
int print_report(Context& context, const verify::Report& report);

} // namespace bookstore::ctl
