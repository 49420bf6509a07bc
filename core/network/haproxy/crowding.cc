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

// A template may give a frontend its own limit. Reaching a lower one is
// intended, so it does not count.
uint64_t TenthsOfFullestFrontend(absl::string_view statistics, uint64_t limit) {
  enum { kKind = 1, kOpen = 4, kLimit = 6 };
  uint64_t tenths = 0;
  for (const absl::string_view line : absl::StrSplit(statistics, '\n')) {
    const std::vector<absl::string_view> cells =
        absl::StrSplit(line, absl::MaxSplits(',', kLimit + 1));
    uint64_t open = 0;
    uint64_t own_limit = 0;
    if (cells.size() > kLimit && cells[kKind] == "FRONTEND" &&
        absl::SimpleAtoi(cells[kOpen], &open) &&
        absl::SimpleAtoi(cells[kLimit], &own_limit))
      tenths = std::max(tenths, 10 * open / std::max(own_limit, limit));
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
  uint64_t tenths = TenthsOfFullestFrontend(output, limit_);
  if (const uint64_t most = NumberInInfo(output, "\nMaxconn: "); most > 0)
    tenths = std::max(tenths, 10 * sum / most);
  lists_frontends_ = 2 * sum >= limit_;
  if (tenths >= 9) {
    if (now >= crowded_until_) crowded_since_ = now;
    crowded_until_ = now + kCrowdedFor;
  }
  if (tenths >= 10 && now >= crowded_since_ + kTimeForRelief)
    full_until_ = now + kFullFor;
  return {.crowded = now < crowded_until_, .full = now < full_until_};
}

}  // namespace quorate::haproxy
