#include "core/marathon/engine/placement/wait_reason.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/definitions/spec/policy.h"
#include "core/definitions/spec/resolved_image.h"
#include "core/definitions/spec/service_policies.h"
#include "core/marathon/engine/placement/homes.h"
#include "core/marathon/engine/rules/agent_coverage.h"
#include "core/marathon/engine/rules/one_shots.h"
#include "core/marathon/engine/rules/sidecars.h"
#include "core/marathon/engine/rules/start_order.h"
#include "core/marathon/engine/volumes/volume_placement.h"
#include "core/marathon/state/obstacles.h"
#include "core/marathon/state/shortages.h"
#include "core/marathon/state/suspects.h"
#include "core/protocol/problems/remedies.h"

namespace quorate::marathon {
namespace {

using absl::StrCat;

// An agent that is connected has been offered by then.
constexpr io::Duration kTimeForAnOffer = std::chrono::seconds(10);

// "1 instance is" or "2 instances are".
std::string InstancesAre(int count) {
  return StrCat(count, count == 1 ? " instance is" : " instances are");
}

int64_t WholeSeconds(io::Duration time) {
  return std::chrono::ceil<std::chrono::seconds>(time).count();
}

std::string OfferReasons(const OfferStatistics& offers, bool speaks_of_hosts) {
  std::array<int, kRejections> agents = {};
  for (const auto& [agent_id, offer] : offers.last_unused) {
    for (size_t i = 0; i < kRejections; ++i) agents[i] += offer.reasons[i];
  }
  // VolumeReason says that in the user's terms.
  if (speaks_of_hosts)
    agents[static_cast<size_t>(Rejection::kNoCorrespondingReservationFound)] =
        0;
  std::vector<std::string> parts;
  for (size_t i = 0; i < kRejections; ++i) {
    if (agents[i] == 0) continue;
    parts.push_back(StrCat(RejectionName(static_cast<Rejection>(i)), " on ",
                           agents[i], agents[i] == 1 ? " agent" : " agents"));
  }
  return absl::StrJoin(parts, ", ");
}

std::string ForeignHostsText(const State& state, const QueueEntry& queue) {
  const std::vector<std::string> platforms = PlatformsOf(*queue.spec);
  const auto count =
      std::ranges::count_if(queue.offers.last_unused, [&](const auto& each) {
        return state.agents.HasOtherPlatform(each.first, platforms);
      });
  if (count == 0) return "";
  return StrCat("its image is only for ", absl::StrJoin(platforms, ", "),
                ", which excludes ", count, count == 1 ? " agent" : " agents");
}

std::string QueueReason(const State& state, const Workload& workload,
                        io::Instant now) {
  const RunSpec& spec = *workload.queue->spec;
  const std::string subject = InstancesAre(workload.queue->count);
  const std::string obstacle = LaunchObstacle(spec);
  if (!obstacle.empty()) return StrCat(subject, " not launched: ", obstacle);
  const std::string refusal = RoleObstacle(state, spec.role);
  if (!refusal.empty()) return StrCat(subject, " not launched: ", refusal);
  if (workload.suspended) return StrCat(subject, " suspended");
  const io::Duration delay = workload.backoff.TimeLeft(now);
  if (delay > io::Duration::zero()) {
    return StrCat(subject, " delayed for ", WholeSeconds(delay), " s");
  }
  std::string lack = MissingPortsText(state, spec);
  if (lack.empty()) lack = workload.queue->lack_of_room;
  if (lack.empty()) lack = ForeignHostsText(state, *workload.queue);
  const bool speaks_of_hosts = PoliciesOf(spec).uses_compose_terms;
  std::string refusals = OfferReasons(workload.queue->offers, speaks_of_hosts);
  if (refusals.empty() && !speaks_of_hosts) refusals = "none has arrived";
  return StrCat(subject, " waiting for ", speaks_of_hosts ? "a host" : "offers",
                refusals.empty() ? "" : StrCat(" (", refusals, ")"),
                lack.empty() ? "" : ": ", lack);
}

// Empty unless a launch waits for the host that has its changed upload.
std::string HomeReason(const State& state, const Workload& workload) {
  const std::vector<std::string> homes = AwaitedHomes(state, workload);
  if (homes.empty()) return "";
  const std::string& id = homes.front();
  const std::string host = state.agents.NameOf(id);
  const problems::Obstacles found = ObstaclesOfAgent(state, id);
  std::string remedy = problems::AdviceUnless(
      found, "run $", problems::Remedy::kReactivateHost, host);
  if (remedy.empty())
    remedy = found.silent_host ? "start that host" : "make room there";
  // Retiring a host that works would end its other services too.
  const std::string way_out =
      found.silent_host
          ? StrCat("give up the host and the change by running ",
                   problems::Advice(problems::Remedy::kGiveUpAgent, id),
                   " with --leave_volumes")
          : "give up the change with a constraint that excludes that host";
  return StrCat("it continues a mounted file that it has changed on ", host,
                "; ", remedy, ", or ", way_out);
}

// Says where the volumes of the waiting instances are, and how to reach them.
// Empty if no instance waits for its volumes.
std::string VolumeReason(const State& state, const Workload& workload,
                         io::Instant now) {
  constexpr size_t kMaxHosts = 10;
  std::set<std::string> hosts;
  const Reservation* first = nullptr;
  for (const Reservation* each : state.ReservationsOf(workload.id)) {
    if (each->goal == Reservation::Goal::kRun && hosts.size() < kMaxHosts &&
        workload.instances.Find(each->id) == nullptr) {
      hosts.insert(each->agent->name());
      if (first == nullptr) first = each;
    }
  }
  if (first == nullptr) return VolumeWaitReason(state, workload);
  if (!first->hold.empty()) return first->hold;
  if (const auto later = UnrecordedOf(state, workload.id); !later.empty()) {
    return StrCat(
        "the volumes of ", first->id, " are on ", first->agent->name(),
        ", but ", state.unrecorded.residents.at(later.front()),
        " has later ones that the restored backup lacks; if they were moved "
        "there, delete the former with 'mesos volume delete --instance'");
  }
  const std::string places =
      StrCat("their volumes are on ", absl::StrJoin(hosts, ", "));
  if (first->away()) {
    return StrCat(
        places, "; ", first->agent->name(),
        " has not moved to this cluster (see 'mesos migrate adopt-agent')");
  }
  const std::string& host = first->agent->name();
  if (first->agent_gone) {
    return StrCat(places, "; the agent on ", host,
                  " was marked as gone, so start a new one with its work "
                  "directory (see ",
                  problems::Advice(problems::Remedy::kShowVolume, workload.id),
                  ")");
  }
  if (state.refused_roles.contains(first->role) || workload.suspended ||
      now - workload.queue->began < kTimeForAnOffer ||
      workload.backoff.TimeLeft(now) > io::Duration::zero()) {
    return places;
  }
  // The reasons for refusing its offer have been named.
  if (workload.queue->offers.last_unused.contains(first->agent->id)) {
    if (!state.unrecorded.searching) return places;
    return StrCat(places,
                  ", but may have moved since Marathon's backup; it waits for "
                  "an answer from ",
                  state.unrecorded.awaited.empty()
                      ? "the master"
                      : absl::StrJoin(state.unrecorded.awaited, ", "),
                  " (see 'mesos help volume')");
  }
  return StrCat(
      places, "; start agent ", first->agent->id, " if it is down",
      problems::AdviceUnless(ObstaclesOfAgent(state, first->agent->id),
                             ", or run $ if it is drained",
                             problems::Remedy::kReactivateHost, host));
}

// Names a kept volume on an agent that lacks disk space for `queue`, if any.
// The apps of other roles may belong to other teams, and are not named.
std::string KeptVolumeReason(const State& state, const QueueEntry& queue) {
  std::string reason;
  for (const auto& [id, kept] : state.reservations) {
    if (!kept.retained()) continue;
    const auto unused = queue.offers.last_unused.find(kept.agent->id);
    if (unused == queue.offers.last_unused.end() ||
        !unused->second
             .reasons[static_cast<size_t>(Rejection::kInsufficientDisk)]) {
      continue;
    }
    reason = StrCat(kept.agent->name(), " keeps the volumes of ");
    if (kept.role != queue.spec->role) {
      reason +=
          "a deleted app; see 'mesos volume list' and 'mesos volume delete'";
      continue;
    }
    const bool deleted = kept.copy == Reservation::Copy::kCurrent;
    return StrCat(
        reason, deleted ? "the deleted " : "an unused copy of ", kept.spec_id,
        ", which ",
        deleted
            ? problems::Advice(problems::Remedy::kDestroyKeptData, kept.spec_id)
            : problems::Advice(problems::Remedy::kDestroyInstanceData,
                               kept.spec_id, id),
        " destroys");
  }
  return reason;
}

// `instance` stands for the others of its bucket.
std::string ProblemOf(const Instance& instance) {
  const Condition condition = instance.condition();
  if (instance.unreachable_since) return "unreachable";
  if (condition < Condition::kRunning) return "starting";
  if (condition > Condition::kRunning) return "being killed";
  const TaskProcess& process = instance.tasks.front().process;
  if (process.state == TaskProcess::State::kDown)
    return StrCat("down (", process.message, ")");
  if (!process.is_up()) return "waiting for a post_start hook";
  for (const Task& task : instance.tasks) {
    for (const HealthResult& result : task.health) {
      if (result.alive) continue;
      if (result.last_failure_cause.empty()) return "unhealthy";
      return StrCat("unhealthy (", result.last_failure_cause, ")");
    }
  }
  const RunSpec& spec = *instance.spec;
  if (HasHealthChecks(spec) && !instance.healthy().has_value()) {
    for (const Task& task : instance.tasks) {
      if (!task.excused_failure.empty())
        return StrCat("not yet healthy (", task.excused_failure, ")");
    }
    return "not yet healthy";
  }
  if (instance.awaits_ports && instance.closed_port != 0)
    return StrCat("not yet listening on port ", instance.closed_port);
  if (!instance.PassesChecks()) return "not yet ready";
  return StrCat("not yet up for ", WholeSeconds(MinUptimeOf(spec)), " s");
}

// Why some of `instances` are unconfirmed.
const char* DoubtAbout(const InstanceSet& instances) {
  for (const auto& [id, instance] : instances.all()) {
    if (instance.suspicion != Suspicion::kNone ||
        instance.unanswered_probes > 0) {
      return "in doubt because of a silent host";
    }
  }
  return "being reconciled";
}

// A silent host cannot confirm a stop, so that wait is the long one.
std::string StopReason(const State& state, const InstanceSet& instances) {
  int silent = 0;
  for (const Config config : {Config::kCurrent, Config::kOutdated}) {
    for (const Instance* each :
         instances.bucket(config, Availability::kStopping)) {
      silent +=
          each->unanswered_probes > 0 || state.agents.IsSilent(each->agent->id);
    }
  }
  return silent > 0
             ? StrCat(InstancesAre(silent), " due to stop on a silent host")
             : StrCat(InstancesAre(instances.Count(Availability::kStopping)),
                      " stopping");
}

// Empty unless the only writer of a shared path is on a silent host.
std::string SharedPathReason(const Workload& workload) {
  if (workload.instances.all().empty()) return "";
  const Instance& only = workload.instances.all().begin()->second;
  if ((!only.unreachable_since && only.suspicion == Suspicion::kNone) ||
      !HoldsSharedPath(workload, only))
    return "";
  return StrCat(
      "its instance on ", only.agent->name(), " may still write to ",
      ExclusivePathOf(*only.spec),
      ", so it is not replaced while that host is silent; if the host is off "
      "for good, run ",
      problems::Advice(problems::Remedy::kGiveUpAgent, only.agent->id));
}

// The apps of other roles may belong to other teams, and are not named.
std::string FormerWriterReason(const Workload& workload,
                               const Workload& former) {
  const std::string reason = SharedPathReason(former);
  const bool is_named = !former.instances.all().empty() &&
                        former.instances.all().begin()->second.spec->role ==
                            workload.active->role;
  return StrCat("waiting for the end of ",
                is_named ? former.id : "another service",
                ", which has written to the same shared path",
                reason.empty() ? "" : ": ", reason);
}

// Empty if the workload's action is in the running step, and has finished
// before the others.
std::string OtherStepReason(const State& state, const Workload& workload) {
  const auto& [plan, step] = state.deployments.at(workload.deployment_id);
  for (const std::string& id : plan->awaited) {
    if (state.deployments.contains(id))
      return StrCat("its deployment waits for deployment ", id);
  }
  const Step& actions = plan->steps.at(step);
  if (std::ranges::binary_search(actions, workload.id, {}, &Action::id))
    return "";
  // Only the user can end such a wait, as for the former self of a renamed app.
  for (const Action& action : actions) {
    const Workload* other = state.FindWorkload(action.id);
    const std::string reason = other ? SharedPathReason(*other) : "";
    if (!reason.empty())
      return StrCat("its deployment waits for ", action.id, ": ", reason);
  }
  return "its deployment is at another step";
}

std::string HoldReason(const Workload& workload) {
  const CanaryPolicy policy = CanaryPolicyOf(*workload.active);
  std::string reason =
      StrCat("held at ", policy.instances,
             policy.instances == 1 ? " canary" : " canaries", " until ",
             problems::Advice(problems::Remedy::kPromoteCanaries, workload.id));
  if (policy.promote_after) {
    absl::StrAppend(&reason, " or ", WholeSeconds(*policy.promote_after),
                    " s of good health");
  }
  return reason;
}

std::vector<std::string> CapacityReasons(const Workload& workload) {
  const int count = CountSuspects(workload.instances);
  if (count == 0 || workload.AwaitsPromotion() ||
      workload.instances.Live(Config::kCurrent) >= workload.Wanted() ||
      !workload.deploying)
    return {};
  return {StrCat(InstancesAre(count),
                 " on a silent host, and maximumOverCapacity allows no more")};
}

}  // namespace

std::string RoleObstacle(const State& state, const std::string& role) {
  const auto refused = state.refused_roles.find(role);
  if (refused == state.refused_roles.end()) return "";
  return StrCat("the master refuses Marathon the role '", role, "' (",
                refused->second,
                "); allow it in the master's ACL register_frameworks, or "
                "use another role");
}

namespace {

// Empty unless the workload waits for the start or the end of some task.
std::string AwaitedTaskReason(const State& state, const Workload& workload,
                              io::Instant now) {
  if (auto reason = SharedPathReason(workload); !reason.empty()) return reason;
  if (const Workload* former = FormerWriter(state, workload))
    return FormerWriterReason(workload, *former);
  if (AwaitsUnknownWriter(workload))
    return StrCat("waiting for the end of the task ",
                  *workload.unknown_tasks.begin(),
                  ", which may still write to its shared path");
  if (const std::string id = UnstartedDependency(state, workload); !id.empty())
    return StrCat("waiting for ", id, " to start");
  if (const auto id = AwaitedNetworkOwner(state, workload); !id.empty()) {
    const std::string home = HomeReason(state, workload);
    return StrCat("waiting for ", id, ", whose network it shares",
                  home.empty() ? "" : "; ", home);
  }
  if (const auto id = AwaitedDataService(state, workload, now); !id.empty()) {
    return StrCat("waiting for ", id, " to run with its volumes; see ",
                  problems::Advice(problems::Remedy::kExplainApp, id));
  }
  return "";
}

std::string ExplainWait(const State& state, const Workload& workload,
                        io::Instant now, bool names_hold) {
  if (auto reason = AwaitedTaskReason(state, workload, now); !reason.empty())
    return reason;
  if (!workload.deployment_id.empty() && !workload.deploying) {
    std::string reason = OtherStepReason(state, workload);
    if (!reason.empty()) return reason;
  }
  const InstanceSet& instances = workload.instances;
  std::vector<std::string> parts = {
      OneShotReason(workload), CoverageReason(workload), workload.image_wait};
  if (workload.queue && workload.active) {
    parts.push_back(QueueReason(state, workload, now));
    parts.push_back(VolumeReason(state, workload, now));
    parts.push_back(HomeReason(state, workload));
    parts.push_back(KeptVolumeReason(state, *workload.queue));
  }
  std::erase(parts, "");
  for (const Config config : {Config::kCurrent, Config::kOutdated}) {
    if (config == Config::kOutdated && workload.replacing) continue;
    for (const Availability availability :
         {Availability::kFailing, Availability::kPending}) {
      const InstanceSet::Bucket& bucket =
          instances.bucket(config, availability);
      if (bucket.empty()) continue;
      parts.push_back(
          StrCat(InstancesAre(instances.Count(config, availability)), " ",
                 ProblemOf(**bucket.begin())));
    }
  }
  if (const int count = instances.Count(Availability::kUnconfirmed)) {
    parts.push_back(StrCat(InstancesAre(count), " ", DoubtAbout(instances)));
  }
  if (const int count = instances.Count(Availability::kLeaving))
    parts.push_back(StrCat(InstancesAre(count), " due to move"));
  if (instances.Count(Availability::kStopping) > 0)
    parts.push_back(StopReason(state, instances));
  if (parts.empty()) parts = CapacityReasons(workload);
  const auto& failure = workload.last_failure;
  // The removal of a host explains no wait.
  if (!parts.empty() && failure && workload.active && !failure->host_removed &&
      failure->version >= workload.active->version) {
    parts.push_back(StrCat("last failure: ", TaskStateName(failure->condition),
                           ": ", failure->message));
  }
  if (names_hold && workload.AwaitsPromotion() &&
      workload.canary->phase == Canary::Phase::kHeld) {
    parts.insert(parts.begin(), HoldReason(workload));
  }
  return absl::StrJoin(parts, "; ");
}

}  // namespace

std::string WaitReason(const State& state, const Workload& workload,
                       io::Instant now) {
  return ExplainWait(state, workload, now, /*names_hold=*/true);
}

std::string ReasonOfInstances(const State& state, const Workload& workload,
                              io::Instant now) {
  return ExplainWait(state, workload, now, /*names_hold=*/false);
}

}  // namespace quorate::marathon
