#include "core/marathon/state/plan.h"

#include <algorithm>
#include <array>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/mutation.h"
#include "core/definitions/catalog/dependencies.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/definitions/spec/residency.h"
#include "core/definitions/spec/service_policies.h"

namespace quorate::marathon {
namespace {

// What two instances on one agent cannot, or should not, use at the same time.
std::set<std::string> HostClaimsOf(const RunSpec& spec) {
  std::set<std::string> claims;
  for (const int port : RequestedHostPorts(spec)) {
    if (port != 0) claims.insert(absl::StrCat(port));
  }
  for (const VolumeSpec& volume : VolumesOf(spec)) {
    if (volume.host_path.starts_with('/') && !volume.read_only) {
      claims.insert(volume.host_path);
    }
    if (IsExclusive(volume))
      claims.insert("volume " + FullName(spec, *volume.external));
  }
  return claims;
}

std::set<std::string> NewHostClaims(const Change& change) {
  std::set<std::string> all;
  for (const auto& [id, entry] : change.specs) {
    if (!entry.after) continue;
    std::set<std::string> claims = HostClaimsOf(*entry.after);
    if (entry.before && entry.before->instances >= entry.after->instances) {
      for (const std::string& old : HostClaimsOf(*entry.before))
        claims.erase(old);
    }
    all.merge(claims);
  }
  return all;
}

bool OnlyStopsServices(const Change& change) {
  return std::ranges::all_of(change.specs, [](const auto& entry) {
    const RunSpecPtr& spec = entry.second.after;
    return spec && spec->instances == 0 &&
           PoliciesOf(*spec).stops_in_reverse_order;
  });
}

}  // namespace

std::string Action::Name() const {
  static constexpr std::array kVerbs = {"Start", "Scale", "Restart", "Stop"};
  return absl::StrCat(kVerbs.at(static_cast<size_t>(type)),
                      is_pod ? "Pod" : "Application");
}

std::vector<Step> Plan(const Catalog& catalog, const Change& change) {
  return Plan(catalog, change, Stops::kLast);
}

std::vector<Step> Plan(const Catalog& catalog, const Change& change,
                       Stops order) {
  const std::set<std::string> needed = NewHostClaims(change);
  const auto stops_first = [&](const RunSpec& removed) {
    return order == Stops::kFirst ||
           Mutated(NamedBug("marathon.destroys_volume_at_once")) ||
           std::ranges::any_of(HostClaimsOf(removed), [&](const auto& claim) {
             return needed.contains(claim);
           });
  };
  const bool only_stops = OnlyStopsServices(change);
  const std::map<std::string, int> levels = DependencyLevels(
      catalog, change, only_stops ? Transition::kStop : Transition::kStart);
  std::map<int, Step, std::greater<>> first_stops, last_stops;
  Step starts;
  std::map<int, Step> updates;
  // A project stops its dependants first.
  const int direction = only_stops ? -1 : 1;
  for (const auto& [id, entry] : change.specs) {
    const int level = levels.at(id);
    const bool is_pod = (entry.after ? entry.after : entry.before)->pod();
    if (!entry.after) {
      auto& stops = stops_first(*entry.before) ? first_stops : last_stops;
      stops[level].push_back({Action::Type::kStop, id, is_pod});
      continue;
    }
    if (!entry.before) starts.push_back({Action::Type::kStart, id, is_pod});
    updates[direction * level].push_back(
        {entry.Restarts() ? Action::Type::kRestart : Action::Type::kScale, id,
         is_pod});
  }
  std::vector<Step> steps;
  for (auto& [level, step] : first_stops) steps.push_back(std::move(step));
  if (!starts.empty()) steps.push_back(std::move(starts));
  for (auto& [level, step] : updates) steps.push_back(std::move(step));
  for (auto& [level, step] : last_stops) steps.push_back(std::move(step));
  return steps;
}

}  // namespace quorate::marathon
