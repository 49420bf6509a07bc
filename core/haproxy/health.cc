#include "core/haproxy/health.h"

#include <algorithm>
#include <map>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"

namespace quorate::haproxy {

bool CanServe(absl::string_view servers, bool follows_marathon) {
  enum Column { kBackend = 1, kOperationalState = 5, kAdminState = 6 };
  constexpr int kInMaintenance = 1;
  std::map<absl::string_view, bool> reached;  // By backend.
  int listed = 0;
  int up = 0;
  for (const absl::string_view line : absl::StrSplit(servers, '\n')) {
    const std::vector<absl::string_view> words = absl::StrSplit(line, ' ');
    int admin = 0;
    if (words.size() <= kAdminState || words[kBackend] == "successor" ||
        !absl::SimpleAtoi(words[kAdminState], &admin) ||
        (admin & kInMaintenance) != 0)
      continue;
    const bool is_up = words[kOperationalState] != "0";
    ++listed;
    up += is_up ? 1 : 0;
    reached[words[kBackend]] |= is_up;
  }
  if (up == 0) return listed == 0 && follows_marathon;
  return follows_marathon || 2 * up >= listed ||
         std::ranges::all_of(reached, [](auto each) { return each.second; });
}

}  // namespace quorate::haproxy
