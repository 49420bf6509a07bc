#include "core/protocol/witness/changes.h"

#include <algorithm>
#include <map>
#include <string>
#include <tuple>
#include <utility>

namespace quorate::witness {
namespace {

constexpr size_t kMaxBytes = 256 << 10;

bool HasShortTexts(const Change& change) {
  return std::max({change.log_id().size(), change.owner().size(),
                   change.request().size(), change.witness().size()}) <=
         kMaxTextBytes;
}

}  // namespace

bool Covers(const Change& later, const Change& earlier) {
  return later.process() == earlier.process() &&
         later.generation() == earlier.generation() &&
         later.log_id() == earlier.log_id() &&
         later.owner() == earlier.owner() &&
         std::tuple(later.mark(), later.is_complete()) >=
             std::tuple(earlier.mark(), earlier.is_complete());
}

bool Add(const Change& change, Changes& known, int leaders_per_owner) {
  if (std::ranges::any_of(known.changes(), [&](const Change& each) {
        return Covers(each, change);
      }))
    return false;
  Changes kept;
  *kept.add_changes() = change;
  std::map<std::string, int> leaders = {{change.owner(), 1}};
  for (Change& each : *known.mutable_changes()) {
    if (Covers(change, each) ||
        (!leaders.contains(each.owner()) && leaders.size() == kMaxOwners))
      continue;
    if (++leaders[each.owner()] <= leaders_per_owner)
      *kept.add_changes() = std::move(each);
  }
  known = std::move(kept);
  return true;
}

Changes Parse(absl::string_view bytes) {
  Changes parsed;
  if (bytes.size() > kMaxBytes ||
      !parsed.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())) ||
      !std::ranges::all_of(parsed.changes(), HasShortTexts))
    return {};
  parsed.DiscardUnknownFields();
  return parsed;
}

}  // namespace quorate::witness
