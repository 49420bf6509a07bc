#include "sim/checkers/cluster/quota.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/resources/amount.h"

namespace quorate::sim {
namespace {

std::string ToText(int64_t millis) {
  return ScalarToText(static_cast<double>(millis) / 1000);
}

// Returns the top-level roles and resource names of the new offers.
std::set<std::pair<std::string, std::string>> NewlyOffered(
    const Sharing& sharing) {
  std::set<std::pair<std::string, std::string>> offered;
  for (const Sharing::Holding& holding : sharing.holdings) {
    if (!sharing.IsNew(holding)) continue;
    for (const auto& [name, millis] : holding.unreserved) {
      offered.emplace(TopLevelOf(holding.taker.role), name);
    }
  }
  return offered;
}

}  // namespace

void QuotaKept::Offered(absl::string_view subject, const Sharing& sharing) {
  for (const auto& [role, name] : NewlyOffered(sharing)) {
    waiting_.erase({role, name});
    if (sharing.quotas.empty()) continue;
    ++checked_;
    CheckOffer(subject, sharing, role, name);
  }
}

void QuotaKept::CheckOffer(absl::string_view subject, const Sharing& sharing,
                           const std::string& role, const std::string& name) {
  const int64_t consumed = sharing.Consumption(role, name);
  int64_t guarantee = 0;
  const auto quota = sharing.quotas.find(role);
  if (quota != sharing.quotas.end()) {
    const auto limit = quota->second.limits.find(name);
    if (limit != quota->second.limits.end() && consumed > limit->second) {
      return world_.Fail(absl::StrCat(
          subject, " offers ", name, " to role ", role, ", which has ",
          ToText(consumed), " then; its limit is ", ToText(limit->second)));
    }
    const auto own = quota->second.guarantees.find(name);
    if (own != quota->second.guarantees.end()) guarantee = own->second;
  }
  if (consumed <= guarantee) return;
  int64_t lacking = 0;
  for (const auto& [other, its] : sharing.quotas) {
    lacking += sharing.Lacks(other, name);
  }
  const auto free = sharing.free.find(name);
  const int64_t left = free == sharing.free.end() ? 0 : free->second;
  if (left >= lacking) return;
  world_.Fail(absl::StrCat(subject, " offers ", name, " to role ", role,
                           " that others are guaranteed: they lack ",
                           ToText(lacking), ", and ", ToText(left),
                           " are left"));
}

void QuotaKept::Sample(absl::string_view subject, const Sharing& sharing) {
  std::map<std::pair<std::string, std::string>, int> waiting;
  for (const auto& [role, quota] : sharing.quotas) {
    if (!sharing.Wants(role)) continue;
    for (const auto& [name, guarantee] : quota.guarantees) {
      const auto free = sharing.offerable.find(name);
      if (free == sharing.offerable.end() || free->second == 0 ||
          sharing.Lacks(role, name) == 0) {
        continue;
      }
      const int times = waiting_[{role, name}] + 1;
      waiting[{role, name}] = times;
      if (times <= kWaitLimit) continue;
      return world_.Fail(absl::StrCat(subject, " has had ", name, " that role ",
                                      role, " lacks of its guarantees for a ",
                                      "while, and does not offer it"));
    }
  }
  waiting_ = std::move(waiting);
}

}  // namespace quorate::sim
