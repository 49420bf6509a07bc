#include "core/master/allocator/holdings.h"

#include <algorithm>
#include <tuple>

#include "core/resources/roles.h"

namespace quorate::allocator {

void Holdings::Add(const std::string& framework_id, const std::string& role,
                   const Resources& resources, int times) {
  const auto key = std::tie(framework_id, role);
  auto at = std::find_if(list_.begin(), list_.end(), [&](const Holding& held) {
    return std::tie(held.framework_id, held.role) >= key;
  });
  if (at == list_.end() || std::tie(at->framework_id, at->role) != key) {
    at = list_.insert(at, {framework_id, role, {}, {}});
  }
  resources.VisitScalars([&](const std::string& name,
                             const std::string& reserved_to, int64_t millis) {
    at->all.Add(name, times * millis);
    if (reserved_to == kDefaultRole) at->unreserved.Add(name, times * millis);
  });
  if (at->all.empty()) list_.erase(at);
}

}  // namespace quorate::allocator
