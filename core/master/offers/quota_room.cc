#include "core/master/offers/quota_room.h"

#include <algorithm>
#include <limits>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/master/allocator/allocator.h"

namespace quorate::master {
namespace {

constexpr int64_t kNoQuotaLimit = std::numeric_limits<int64_t>::max() / 2;

void SetAmount(const std::string& name, int64_t millis, RoomSize& size) {
  const auto* const known = std::ranges::find(kRoomNames, name);
  if (known != kRoomNames.end()) size[known - kRoomNames.begin()] = millis;
}

}  // namespace

RoomSize SizeOf(const Resources& resources) {
  RoomSize size = {};
  for (size_t r = 0; r < size.size(); ++r) {
    size[r] = ToMillis(resources.Scalar(kRoomNames[r]));
  }
  return size;
}

std::string RoomText(const RoomSize& size, const RoomSize& which) {
  std::vector<std::string> parts;
  for (size_t r = 0; r < size.size(); ++r) {
    if (which[r] <= 0) continue;
    parts.push_back(absl::StrCat(
        ScalarToText(static_cast<double>(size[r]) / 1000), " ", kRoomNames[r]));
  }
  return absl::StrJoin(parts, " and ");
}

QuotaRoom::QuotaRoom(const Context& context, Offers& offers) {
  bool has_guarantees = false;
  for (const auto& [role, quota] : context.registry->state().quotas()) {
    Entry& entry = roles_[role];
    entry.limit.fill(kNoQuotaLimit);
    for (const auto& each : quota.limits()) {
      SetAmount(each.resource(), each.thousandths(), entry.limit);
    }
    for (const auto& each : quota.guarantees()) {
      SetAmount(each.resource(), each.thousandths(), entry.guarantee);
      has_guarantees = true;
    }
    for (const auto& [name, used] :
         offers.CurrentAllocator().Consumption(role)) {
      SetAmount(name, used, entry.used);
    }
  }
  for (const auto& [id, offer] : context.cluster.offers()) {
    const auto entry =
        roles_.find(std::string(allocator::TopLevel(offer.role)));
    if (entry == roles_.end()) continue;
    entry->second.used -= SizeOf(offer.resources.Unreserved());
  }
  if (!has_guarantees) return;
  for (const auto& [id, agent] : context.cluster.agents()) {
    if (!agent->connected() || agent->suspected || agent->deactivated) continue;
    free_ +=
        SizeOf(agent->total.Unreserved()) - SizeOf(agent->used.Unreserved());
  }
}

RoomSize QuotaRoom::Excess(const std::string& role,
                           const RoomSize& need) const {
  RoomSize excess = {};
  const auto entry = roles_.find(role);
  if (entry == roles_.end()) return excess;
  for (size_t r = 0; r < need.size(); ++r) {
    if (need[r] <= 0) continue;
    excess[r] = entry->second.used[r] + need[r] - entry->second.limit[r];
  }
  return excess;
}

// This mirrors QuotaBook::RoomOf.
std::string QuotaRoom::Rival(const std::string& role, const RoomSize& need,
                             const std::vector<const Task*>& ended) const {
  if (roles_.empty()) return "";
  std::map<absl::string_view, RoomSize> freed;
  RoomSize spare = free_;
  for (const Task* task : ended) {
    const RoomSize size = SizeOf(task->resources.Unreserved());
    freed[allocator::TopLevel(task->role)] += size;
    spare += size;
  }
  for (size_t r = 0; r < need.size(); ++r) {
    int64_t own = 0;
    std::string rival;
    for (const auto& [name, entry] : roles_) {
      const int64_t unmet = entry.guarantee[r] - entry.used[r] + freed[name][r];
      if (unmet <= 0) continue;
      spare[r] -= unmet;
      if (name == role) {
        own = unmet;
      } else {
        rival = name;
      }
    }
    if (!rival.empty() && need[r] > own + std::max<int64_t>(spare[r], 0)) {
      return rival;
    }
  }
  return "";
}

std::string QuotaRoom::DescribeLimit(const std::string& role,
                                     const RoomSize& need) const {
  const RoomSize excess = Excess(role, need);
  if (!excess.HasPositive()) return "";
  const Entry& entry = roles_.at(role);
  return absl::StrCat(
      "it needs ", RoomText(need, excess), ", but the quota of role '", role,
      "' is ", RoomText(entry.limit, excess), ", with ",
      RoomText(entry.used, excess), " in use (see 'mesos roles')");
}

std::string QuotaRoom::DescribeGuarantee(const std::string& role) const {
  const auto found = roles_.find(role);
  if (found == roles_.end()) return "";
  const Entry& entry = found->second;
  const RoomSize unmet = entry.guarantee - entry.used;
  if (!unmet.HasPositive()) return "";
  return absl::StrCat("role '", role, "' has ", RoomText(entry.used, unmet),
                      " of its guarantee of ",
                      RoomText(entry.guarantee, unmet));
}

}  // namespace quorate::master
