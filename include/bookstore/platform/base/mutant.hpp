#pragma once
/// \file
/// Deliberate defects that the simulators must find: a defect that stays unnoticed is a gap in the tests.
/// tests/sim/mutants.hpp describes them.
#include <string_view>

namespace bookstore::base {

/// Only the simulators define this variable. In every other program its address is null, so nothing can
/// switch a defect on there. The simulators thus test the object code that is shipped.
[[gnu::weak]] extern std::string_view active_mutant;

#define MUTANT(name)                                                                                         \
    (__builtin_expect(&::bookstore::base::active_mutant != nullptr, 0) &&                                    \
     ::bookstore::base::active_mutant == (name))

} // namespace bookstore::base
