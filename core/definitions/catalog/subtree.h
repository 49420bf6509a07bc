// The range of a subtree in a map that is sorted by id.

#ifndef QUORATE_CORE_DEFINITIONS_CATALOG_SUBTREE_H_
#define QUORATE_CORE_DEFINITIONS_CATALOG_SUBTREE_H_

#include <ranges>
#include <string>

#include "absl/strings/string_view.h"
#include "core/definitions/spec/id.h"

namespace quorate::marathon {

// The entries below `group` at any depth, without that of `group` itself.
template <typename Map>
auto Below(const Map& map, absl::string_view group) {
  const std::string prefix(group == kRootId ? "" : group);
  // '0' follows '/' in ASCII.
  return std::ranges::subrange(map.upper_bound(prefix + '/'),
                               map.lower_bound(prefix + '0'));
}

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_CATALOG_SUBTREE_H_
