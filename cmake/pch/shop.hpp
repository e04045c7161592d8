// Precompiled for the rules of the shop, so that an edit of one of them compiles little else.
#include "standard.hpp"

#include "shop/catalog/catalog.hpp"
#include "shop/money/arithmetic.hpp"
