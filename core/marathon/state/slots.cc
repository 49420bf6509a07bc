#include "core/marathon/state/slots.h"

#include <algorithm>
#include <set>
#include <tuple>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/definitions/spec/encoding.h"
#include "core/definitions/spec/file_mounts.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/definitions/spec/service_policies.h"

namespace quorate::marathon {
namespace {

// A service without a network has the host's mode, and a parameter.
bool SharesHostsNetwork(const RunSpec& spec) {
  return spec.network_mode() == NetworkSpec::Mode::kHost &&
         std::ranges::none_of(
             spec.app()->container->parameters, [](const auto& each) {
               return each.first == "network" && each.second == "none";
             });
}

}  // namespace

std::map<int, std::string> HomesBySlot(const Workload& workload) {
  std::map<int, std::string> homes;
  const RunSpecPtr& spec = workload.active;
  for (const auto& [slot, written] : workload.written_uploads) {
    // An index above the number of instances is not launched again.
    if (spec && IsReplicated(*spec) && !HasLocalData(*spec) &&
        (!IsIndexed(*spec) || slot <= spec->instances) &&
        ContinuesAnyOf(*spec, written.digests))
      homes[slot] = written.agent_id;
  }
  return homes;
}

std::map<int, std::string> VacantHomes(const Workload& workload) {
  std::map<int, std::string> homes = HomesBySlot(workload);
  if (homes.empty()) return homes;
  for (const auto& [id, instance] : workload.instances.all()) {
    if (!instance.decommissioned && !instance.inactive)
      homes.erase(instance.slot);
  }
  return homes;
}

bool StaysWithItsFiles(const Workload& workload, const Instance& instance) {
  const std::map<int, std::string> homes = HomesBySlot(workload);
  const auto home = homes.find(instance.slot);
  return home != homes.end() && home->second == instance.agent->id;
}

std::string ChangedFileOn(const Workload& workload,
                          const std::string& agent_id) {
  const RunSpecPtr& spec = workload.active;
  for (const auto& [slot, written] : workload.written_uploads) {
    if (written.agent_id != agent_id || !spec || !IsReplicated(*spec)) continue;
    for (const auto& upload : written.digests) {
      if (ContinuesAnyOf(*spec, {upload})) return upload.first;
    }
  }
  return "";
}

int ChooseSlot(const Workload& workload, const Instance& instance) {
  if (!PoliciesOf(*instance.spec).restarts_in_place || RunsOnce(*instance.spec))
    return 0;
  if (instance.index > 0) return instance.index;
  const auto is_beside = [&](const Instance& other) {
    return other.agent->hostname == instance.agent->hostname;
  };
  std::set<int> held = {0};
  std::set<int> staying = {0};
  for (const auto& [id, other] : workload.instances.all()) {
    if (other.decommissioned || other.inactive) continue;
    held.insert(other.slot);
    if (workload.instances.IsCurrent(other) && !other.evacuating)
      staying.insert(other.slot);
  }
  // A slot whose changed files are on another agent is kept for that agent.
  for (const auto& [slot, agent_id] : VacantHomes(workload)) {
    if (agent_id == instance.agent->id) return slot;
    held.insert(slot);
    staying.insert(slot);
  }
  // After scaling, the slot that has the files need not be the lowest free one.
  for (const int slot : workload.vacated_slots) {
    if (!held.contains(slot)) return slot;
  }
  for (const auto& [slot, written] : workload.written_uploads) {
    if (!held.contains(slot) && written.agent_id == instance.agent->id)
      return slot;
  }
  int unused = 1;
  while (held.contains(unused)) ++unused;
  // If no instance is missing, this one starts before its predecessor stops.
  std::tuple<bool, io::WallTime, int> best = {false, io::WallTime::min(),
                                              unused};
  if (std::ssize(held) <= workload.Wanted()) return unused;
  for (const auto& [id, other] : workload.instances.all()) {
    // A restart would renumber a surplus slot, and so drop its files. Only an
    // instance that inherits files takes one.
    if (!staying.contains(other.slot) &&
        (other.slot <= workload.Wanted() ||
         InheritsFiles(*other.spec, *instance.spec)))
      best = std::max(best, {is_beside(other), other.staged_at, other.slot});
  }
  return std::get<int>(best);
}

std::string HostnameOf(const Instance& instance) {
  constexpr size_t kMaxDnsLabelBytes = 63;
  if (instance.slot == 0 || SharesHostsNetwork(*instance.spec)) return "";
  const std::string suffix = absl::StrCat("-", instance.slot);
  return absl::StrReplaceAll(
             instance.spec->id.substr(1, kMaxDnsLabelBytes - suffix.size()),
             {{"/", "-"}, {".", "-"}}) +
         suffix;
}

}  // namespace quorate::marathon
