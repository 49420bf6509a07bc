#include "core/marathon/engine/volumes/volume_placement.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/mutation.h"
#include "core/definitions/spec/anonymous_volumes.h"
#include "core/definitions/spec/encoding.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/definitions/spec/networking.h"
#include "core/definitions/spec/policy.h"
#include "core/definitions/spec/residency.h"
#include "core/marathon/engine/volumes/named_volumes.h"
#include "core/marathon/engine/volumes/replicas.h"
#include "core/marathon/planning/tasks/ids.h"
#include "core/marathon/state/obstacles.h"
#include "core/protocol/problems/remedies.h"

namespace quorate::marathon {
namespace {

constexpr int64_t kMaxCopiesInGroup = 1000;

std::string SearchObstacle(const State& state) {
  if (!state.unrecorded.searching ||
      Mutated(NamedBug("marathon.no_search_after_restore")))
    return "";
  const std::vector<std::string>& awaited = state.unrecorded.awaited;
  return absl::StrCat(
      "Marathon was restored or reverted, and creates no empty volume until "
      "every agent has said which volumes it has; it waits for ",
      awaited.empty() ? "the master" : absl::StrJoin(awaited, ", "),
      " (see 'mesos help volume')");
}

// Why no agent can have the volume now, or empty.
std::string NamedObstacle(const State& state, const std::string& name) {
  if (const VolumeCopy* copy = state.FindVolume(name)) {
    if (!copy->hold.empty())
      return absl::StrCat("the volume ", name, " is closed: ", copy->hold);
    // An agent that was away when its copy was replaced takes it for current.
    if (const std::string search = SearchObstacle(state);
        !search.empty() && !state.unrecorded.chosen.contains(copy->id))
      return absl::StrCat("the volume ", name,
                          " may have a later copy: ", search);
    if (!copy->report || copy->report->error.empty()) return "";
    return absl::StrCat("the volume ", name, " is unusable on ",
                        copy->agent->name(), ": ", copy->report->error);
  }
  if (!state.CopiesOf(name).empty()) {
    return absl::StrCat("the volume ", name, " has no current copy (see ",
                        problems::Advice(problems::Remedy::kShowVolume, name),
                        ")");
  }
  std::string obstacle = SearchObstacle(state);
  if (obstacle.empty()) obstacle = UnheardObstacle(state);
  return obstacle.empty() ? VolumeLimit(state, name) : obstacle;
}

bool LacksOwnHost(const State& state, const RunSpec& spec, int index) {
  return std::ranges::all_of(state.agents.all(), [&](const auto& each) {
    const auto& known = each.second;
    return !known.listed || known.closed ||
           IsTakenByOtherReplicas(state, spec, index, *known.agent);
  });
}

// The agent has not answered the order to create the volume.
bool HasFailedOn(const State& state, const std::string& name,
                 const std::string& agent_id) {
  return std::ranges::any_of(state.volume_copies, [&](const auto& entry) {
    const VolumeCopy& copy = entry.second;
    return !copy.created && copy.name == name && copy.agent->id == agent_id;
  });
}

// A task asks for its volume by name. Until the agent has confirmed that a
// former copy is closed, the task could get that one, and write to it.
bool MayHaveFormerCopyOpen(const State& state, const std::string& name,
                           const std::string& agent_id) {
  return std::ranges::any_of(state.volume_copies, [&](const auto& entry) {
    const VolumeCopy& copy = entry.second;
    return copy.goal != VolumeCopy::Goal::kCurrent && WasCurrent(copy) &&
           copy.name == name && copy.agent->id == agent_id &&
           (!copy.report || (copy.report->revision > 0 &&
                             copy.report->revision < copy.revision));
  });
}

// The volumes that must be on one host for the replica `index`, or for all
// instances if that is 0. Replicas that are scaled away may return.
std::vector<std::string> VolumesBeside(const State& state, const RunSpec& spec,
                                       int index) {
  if (index > 0) return NamedVolumesOf(spec, index);
  std::vector<std::string> names = NamedVolumesOf(spec);
  if (!HasReplicaVolumes(spec)) return names;
  for (const auto& [id, copy] : state.volume_copies) {
    if (ReplicaOfVolume(spec, copy.name) > spec.instances)
      names.push_back(copy.name);
  }
  return names;
}

// A sidecar and its owner count as users of each other's volumes.
void TieSidecar(const Catalog& catalog, const RunSpecPtr& spec,
                std::map<std::string, std::vector<RunSpecPtr>>& users) {
  const RunSpecPtr owner = catalog.FindSpec(NetworkOwnerOf(*spec));
  if (!owner || HasReplicaVolumes(*owner) || HasReplicaVolumes(*spec)) return;
  for (const std::string& name : NamedVolumesOf(*spec))
    users[name].push_back(owner);
  for (const std::string& name : NamedVolumesOf(*owner))
    users[name].push_back(spec);
}

// Only the list of volumes knows whether a restore or a replacement can work.
std::string AdviceForSilentHost(const State& state, const RunSpec& spec,
                                int index, const VolumeCopy& copy) {
  if (HasLostAllReplicas(state, spec)) {
    if (!std::ranges::all_of(CopiesOfReplicas(state, spec),
                             [&](const auto* each) {
                               return state.agents.IsRemoved(each->agent->id);
                             }))
      return AdviceForLostReplicas(spec.id);
    return "no replica's host is in the cluster, so see " +
           problems::Advice(problems::Remedy::kShowVolume, spec.id);
  }
  const std::string advice =
      "see " + problems::Advice(problems::Remedy::kShowVolume, copy.name);
  const bool is_lost = IsLostAgent(state, *copy.agent);
  if (is_lost && state.agents.IsRemoved(copy.agent->id))
    return "that host is not in the cluster, so " + advice;
  if (index > 0) return "start it, or " + advice;
  return is_lost ? "start it or, if that host is off for good, " + advice
                 : "start it";
}

}  // namespace

std::vector<std::string> UnrecordedOf(const State& state,
                                      const std::string& spec_id) {
  std::vector<std::string> ids;
  for (const auto& [id, host] : state.unrecorded.residents) {
    const auto parts = ParseTaskId(TaskId(id, ""));
    if (parts && parts->spec_id == spec_id && !state.reservations.contains(id))
      ids.push_back(id);
  }
  return ids;
}

std::string UnheardObstacle(const State& state) {
  const std::set<std::string>& unheard = state.unrecorded.unheard;
  if (state.agents.detailed() && unheard.empty()) return "";
  return absl::StrCat(
      "Marathon creates no volume before each connected agent has said which "
      "volumes it has; it waits for ",
      unheard.empty() ? "the master" : state.agents.NameOf(*unheard.begin()));
}

std::string VolumeLimit(const State& state, const std::string& name) {
  const auto is_beside = [&](const auto& entry) {
    return !entry.second.deleted_at &&
           TopLevelGroup(entry.second.name) == TopLevelGroup(name);
  };
  if (std::ranges::count_if(state.volume_copies, is_beside) < kMaxCopiesInGroup)
    return "";
  return absl::StrCat("the top-level group of ", name, " has ",
                      kMaxCopiesInGroup, " named volumes, which is the limit");
}

std::optional<int> IndexAdmittedOn(const State& state, const RunSpec& spec,
                                   const Agent& agent) {
  const auto admits = [&](int index) {
    return std::ranges::all_of(
        NamedVolumesOf(spec, index), [&](const std::string& name) {
          const VolumeCopy* copy = state.FindVolume(name);
          return (copy ? copy->agent->id == agent.id
                       : !HasFailedOn(state, name, agent.id)) &&
                 ((copy && copy->settled()) ||
                  !MayHaveFormerCopyOpen(state, name, agent.id)) &&
                 NamedObstacle(state, name).empty();
        });
  };
  if (!HasReplicaVolumes(spec))
    return admits(0) ? std::optional(0) : std::nullopt;
  for (const int index : VacantReplicas(*state.FindWorkload(spec.id), spec)) {
    if (admits(index) && !IsTakenByOtherReplicas(state, spec, index, agent))
      return index;
  }
  return std::nullopt;
}

std::string ReservationObstacle(const State& state, const RunSpec& spec) {
  if (!HasPersistentVolumes(spec)) return "";
  const std::vector<std::string> found = UnrecordedOf(state, spec.id);
  if (found.empty()) return SearchObstacle(state);
  return absl::StrCat(state.unrecorded.residents.at(found.front()),
                      " has volumes of ", found.front(),
                      " that the restored backup lacks; they are used once "
                      "that agent offers them, "
                      "if the role and the volumes' names are the same (see "
                      "'mesos help volume')");
}

std::string VolumeWaitReason(const State& state, const Workload& workload) {
  const RunSpec& spec = *workload.queue->spec;
  int index = 0;
  if (HasReplicaVolumes(spec)) {
    const std::vector<int> vacant = VacantReplicas(workload, spec);
    if (vacant.empty()) return "";
    index = vacant.front();
  }
  const VolumeCopy* first = nullptr;
  for (const std::string& name : NamedVolumesOf(spec, index)) {
    if (std::string obstacle = NamedObstacle(state, name); !obstacle.empty())
      return obstacle;
    const VolumeCopy* copy = state.FindVolume(name);
    if (first == nullptr) first = copy;
    if (copy == nullptr || copy->agent->id == first->agent->id) continue;
    // No move can leave or reach a silent host.
    if (!copy->report) first = copy;
    if (!first->report) break;
    return absl::StrCat("the volume ", first->name, " is on ",
                        first->agent->name(), ", but ", name, " is on ",
                        copy->agent->name(),
                        "; bring them together with 'mesos volume move'");
  }
  if (first == nullptr && index > 0 && LacksOwnHost(state, spec, index)) {
    return absl::StrCat(ReplicaName(spec.id, index),
                        " needs a host without the volume of another replica; "
                        "add a host, or allow more with max_replicas_per_node "
                        "(in an app, the constraint hostname MAX_PER)");
  }
  if (first == nullptr) {
    return std::ssize(state.ReservationsOf(spec.id)) < spec.instances
               ? ReservationObstacle(state, spec)
               : "";
  }
  const std::string& host = first->agent->name();
  std::string reason =
      absl::StrCat("the volume ", first->name, " is on ", host);
  if (!first->report && !first->created)
    return reason + ", whose agent has not created it yet";
  if (!first->report) {
    return absl::StrCat(reason, ", whose agent does not answer; ",
                        AdviceForSilentHost(state, spec, index, *first));
  }
  if (workload.queue->offers.last_unused.contains(first->agent->id) ||
      (workload.failures > 0 && RestartPolicyOf(spec).max_failures))
    return reason;
  return reason + problems::AdviceUnless(
                      ObstaclesOfAgent(state, first->agent->id),
                      "; if that is drained, run $ or 'mesos volume move'",
                      problems::Remedy::kReactivateHost, host);
}

VolumeSharers::VolumeSharers(const State& state, std::vector<std::string> names)
    : state_(state) {
  if (names.empty()) return;
  std::map<std::string, std::vector<RunSpecPtr>> users;
  for (const auto& [id, spec] : state.catalog.specs()) {
    for (const std::string& name : NamedVolumesOf(*spec))
      users[name].push_back(spec);
    TieSidecar(state.catalog, spec, users);
    // The replicas that are scaled away may return.
    for (const std::string& name : names) {
      if (ReplicaOfVolume(*spec, name) > spec->instances)
        users[name].push_back(spec);
    }
  }
  std::set<std::string> seen;
  while (!names.empty()) {
    const std::string name = std::move(names.back());
    names.pop_back();
    names_.insert(name);
    if (const VolumeCopy* copy = state.FindVolume(name))
      agents_.insert(copy->agent->id);
    for (const RunSpecPtr& spec : std::exchange(users[name], {})) {
      if (!seen.insert(spec->id).second) continue;
      specs_.push_back(spec);
      matchers_.emplace_back(spec, MatchSettings());
      const int index =
          HasOwnAndCommonVolumes(*spec) ? 0 : ReplicaOfVolume(*spec, name);
      if (index > 0) replicas_.emplace_back(spec, index);
      const int count = index > 0 ? 1 : spec->instances;
      std::ranges::copy(VolumesBeside(state, *spec, index),
                        std::back_inserter(names));
      for (const ResourceSpec& part : ResourceParts(*spec)) {
        cpus_ += part.cpus * count;
        mem_ += part.mem * count;
      }
    }
  }
}

bool VolumeSharers::Fit(const OpenOffer& offer,
                        const MatchContext& context) const {
  constexpr double kRounding = 1e-6;
  for (const auto& [spec, index] : replicas_) {
    if (IsTakenByOtherReplicas(state_, *spec, index, *offer.agent()))
      return false;
  }
  return offer.Left("cpus") + kRounding >= cpus_ &&
         offer.Left("mem") + kRounding >= mem_ &&
         std::ranges::none_of(matchers_, [&](const Matcher& matcher) {
           Spread nobody;
           for (const Constraint& each : matcher.spec()->constraints)
             nobody.try_emplace(each.field);
           return matcher.Check(offer, nobody, context)
               .test(static_cast<size_t>(Rejection::kUnfulfilledConstraint));
         });
}

bool VolumeSharers::Prefer(const OpenOffer& offer,
                           const MatchContext& context) const {
  if (specs_.empty()) return true;
  return agents_.empty() ? Fit(offer, context)
                         : agents_.contains(offer.agent()->id);
}

}  // namespace quorate::marathon
