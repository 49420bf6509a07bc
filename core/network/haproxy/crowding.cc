#include "core/network/haproxy/crowding.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"

namespace quorate::haproxy {
namespace {

// Returns 0 if `info` lacks the field.
uint64_t NumberInInfo(absl::string_view info, absl::string_view field) {
  const size_t at = info.find(field);
  if (at == info.npos) return 0;
  info.remove_prefix(at + field.size());
  uint64_t count = 0;
  return absl::SimpleAtoi(info.substr(0, info.find('\n')), &count) ? count : 0;
}

// How many tenths of a limit are in use.
struct Tenths {
  uint64_t most = 0;
  uint64_t relievable = 0;  // In TCP mode, no keep-alive can be shortened.
};

// A template may give a frontend its own limit. Reaching a lower one is
// intended, so it does not count.
Tenths TenthsOfFrontends(absl::string_view statistics, uint64_t limit) {
  enum { kKind = 1, kOpen = 4, kLimit = 6, kMode = 75 };
  Tenths tenths;
  for (const absl::string_view line : absl::StrSplit(statistics, '\n')) {
    const std::vector<absl::string_view> cells = absl::StrSplit(line, ',');
    uint64_t open = 0;
    uint64_t own_limit = 0;
    if (cells.size() <= kLimit || cells[kKind] != "FRONTEND" ||
        !absl::SimpleAtoi(cells[kOpen], &open) ||
        !absl::SimpleAtoi(cells[kLimit], &own_limit))
      continue;
    const uint64_t used = 10 * open / std::max(own_limit, limit);
    tenths.most = std::max(tenths.most, used);
    if (cells.size() <= kMode || cells[kMode] != "tcp")
      tenths.relievable = std::max(tenths.relievable, used);
  }
  return tenths;
}

}  // namespace

std::vector<std::string> Crowding::NextCommands() const {
  if (!lists_frontends_) return {"show info"};
  return {"show info", "show stat -1 1 -1"};
}

Crowding::State Crowding::Judge(absl::string_view output, io::Instant now) {
  const uint64_t sum = NumberInInfo(output, "\nCurrConns: ");
  const Tenths frontends = TenthsOfFrontends(output, limit_);
  const uint64_t most = NumberInInfo(output, "\nMaxconn: ");
  const uint64_t of_sum = most > 0 ? 10 * sum / most : 0;
  lists_frontends_ = 2 * sum >= limit_;
  if (std::max(frontends.relievable, of_sum) >= 9) {
    if (now >= crowded_until_) crowded_since_ = now;
    crowded_until_ = now + kCrowdedFor;
  }
  if (std::max(frontends.most, of_sum) >= 10 &&
      now >= crowded_since_ + kTimeForRelief)
    full_until_ = now + kFullFor;
  return {.crowded = now < crowded_until_, .full = now < full_until_};
}

}  // namespace quorate::haproxy
