#include "core/network/haproxy/crowding.h"

#include "absl/strings/numbers.h"

namespace quorate::haproxy {
namespace {

uint64_t OpenConnections(absl::string_view info) {
  constexpr absl::string_view kField = "\nCurrConns: ";
  const size_t at = info.find(kField);
  if (at == info.npos) return 0;
  info.remove_prefix(at + kField.size());
  uint64_t count = 0;
  return absl::SimpleAtoi(info.substr(0, info.find('\n')), &count) ? count : 0;
}

}  // namespace

Crowding::State Crowding::Judge(absl::string_view info, io::Instant now) {
  const uint64_t connections = OpenConnections(info);
  if (10 * connections >= 9 * limit_) {
    if (now >= crowded_until_) crowded_since_ = now;
    crowded_until_ = now + kCrowdedFor;
  }
  if (connections >= limit_ && now >= crowded_since_ + kTimeForRelief)
    full_until_ = now + kFullFor;
  return {.crowded = now < crowded_until_, .full = now < full_until_};
}

}  // namespace quorate::haproxy
