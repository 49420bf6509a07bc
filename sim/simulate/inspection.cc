#include "sim/simulate/inspection.h"

#include <algorithm>
#include <chrono>
#include <cmath>

#include "absl/strings/str_cat.h"
#include "core/chronos/leader.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/definitions/spec/policy.h"
#include "core/marathon/engine/engine.h"
#include "core/marathon/planning/open_offer.h"
#include "core/marathon/state/suspects.h"
#include "core/master/master.h"
#include "core/master/state/cluster.h"
#include "core/protocol/client/offers.h"
#include "core/resources/operations.h"
#include "sim/simulate/snapshot/task_placer.h"

namespace quorate::whatif {
namespace {

using marathon::Availability;

constexpr io::Duration kLongWait = std::chrono::minutes(1);

bool MasterIsBehind(SimulatedCluster& cluster) {
  const master::Master* leader = cluster.Leader();
  if (leader == nullptr || cluster.marathon().master().empty() ||
      !leader->cluster().recovered_agents().empty()) {
    return true;
  }
  size_t live = 0;
  for (const SimulatedCluster::Agent& agent : cluster.agents()) {
    if (agent.program == nullptr) continue;
    if (!agent.program->registered()) return true;
    ++live;
  }
  return leader->cluster().agents().size() != live;
}

bool AwaitsTimeout(const marathon::Workload& workload) {
  for (const auto config :
       {marathon::Config::kCurrent, marathon::Config::kOutdated}) {
    for (const marathon::Instance* instance :
         workload.instances.bucket(config, Availability::kFailing)) {
      if (instance->unreachable_since &&
          !instance->spec->unreachable.disabled &&
          !marathon::HoldsSharedPath(workload, *instance)) {
        return true;
      }
    }
  }
  if (workload.deployment_id.empty() || !workload.active) return false;
  if (workload.AwaitsPromotion() &&
      workload.canary->phase == marathon::Canary::Phase::kHeld) {
    return marathon::CanaryPolicyOf(*workload.active).promote_after.has_value();
  }
  return marathon::FailurePolicyOf(*workload.active)
      .deploy_deadline.has_value();
}

bool MarathonIsInMotion(SimulatedCluster& cluster) {
  for (const auto& [id, workload] : cluster.marathon().state().workloads) {
    for (const Availability passing :
         {Availability::kPending, Availability::kUnconfirmed,
          Availability::kStopping}) {
      if (workload.instances.Count(passing) > 0) return true;
    }
    if (AwaitsTimeout(workload) ||
        (workload.queue && workload.backoff.TimeLeft(cluster.world().now()) >
                               io::Duration::zero())) {
      return true;
    }
  }
  return false;
}

bool ChronosIsInMotion(SimulatedCluster& cluster) {
  for (const auto& [name, job] : cluster.chronos().engine().table().jobs()) {
    for (const auto& [number, run] : job.open_runs) {
      if (run.state() != chronos::Run::QUEUED && run.wake_ms() != 0 &&
          !job.IsBlockedBy(run))
        return true;
    }
  }
  return false;
}

// Empty if there is none.
std::string QuotaReason(SimulatedCluster& cluster, const std::string& role) {
  if (cluster.Leader() == nullptr) return "";
  const auto body = cluster.CallMaster(
      {.target = absl::StrCat("/why?framework=", kMarathonId,
                              "&role=", http::PercentEncode(role))});
  const auto why = client::DecodeText<client::OfferReport>(body);
  if (!why.ok())
    return absl::StrCat("; the master could not be asked about quotas: ",
                        why.status().message());
  if (why->roles.empty()) return "";
  for (const client::OfferObstacle& each : why->roles.front().reasons) {
    if (each.reason == "quota_limit") {
      return absl::StrCat("; the role ", role, " is at its quota limit");
    }
    if (each.reason == "quota_headroom") {
      return "; free resources are held back for other roles' guarantees";
    }
  }
  return "";
}

void AddNamedVolumes(const marathon::State& state, const marathon::Agent& agent,
                     std::vector<VolumeResult>& results) {
  for (const auto& [id, copy] : state.volume_copies) {
    if (copy.agent->id != agent.id || state.FindVolume(copy.name) != &copy)
      continue;
    VolumeResult& result = results.emplace_back();
    result.set_id(copy.name);
    result.set_hostname(agent.hostname);
    for (const auto& [app, spec] : state.catalog.specs()) {
      if (marathon::UsesVolume(*spec, copy.name)) result.set_app(app);
    }
  }
}

}  // namespace

bool IsInMotion(SimulatedCluster& cluster) {
  const Servers& servers = cluster.servers();
  return cluster.HasQuorum() && servers.marathon.HasQuorum() &&
         (MasterIsBehind(cluster) || MarathonIsInMotion(cluster) ||
          (servers.chronos.HasQuorum() && ChronosIsInMotion(cluster)));
}

bool HasWaitingWork(SimulatedCluster& cluster) {
  const marathon::State& state = cluster.marathon().state();
  return !cluster.HasQuorum() || !state.deployments.empty() ||
         !cluster.chronos().engine().table().agenda().queue().empty() ||
         std::ranges::any_of(state.workloads, [](const auto& entry) {
           return entry.second.queue != nullptr;
         });
}

std::string WhyIncomplete(SimulatedCluster& cluster, const std::string& app,
                          std::map<std::string, std::string>& quota_reasons) {
  if (!cluster.HasQuorum()) return "no master leads";
  if (!cluster.servers().marathon.HasQuorum()) return "no Marathon leads";
  const marathon::Workload* workload =
      cluster.marathon().state().FindWorkload(app);
  if (workload == nullptr) return "it is being deleted";
  std::string reason = cluster.marathon().WaitReason(*workload);
  // The advice that follows has ids which exist only in the simulation.
  for (const char* advice : {"; if the data on ", "; if the host is off "})
    reason = reason.substr(0, reason.find(advice));
  if (reason.empty() &&
      workload->instances.Count(Availability::kInactive) > 0) {
    return "its unreachableStrategy keeps the lost instances";
  }
  if (!workload->queue) return reason;
  const std::string role = workload->queue->spec->role;
  const auto [quota, is_new] = quota_reasons.try_emplace(role);
  if (is_new) quota->second = QuotaReason(cluster, role);
  return reason + quota->second;
}

std::map<std::string, JobResult> JobsOf(SimulatedCluster& cluster) {
  const int64_t long_ago = (cluster.WallNow() - kLongWait).time_since_epoch() /
                           std::chrono::milliseconds(1);
  std::map<std::string, JobResult> results;
  for (const auto& [name, job] : cluster.chronos().engine().table().jobs()) {
    JobResult& result = results[name];
    result.set_name(name);
    result.set_succeeded(job.state.success_count());
    result.set_missed(job.state.missed_count());
    result.set_failed(job.state.error_count());
    result.set_waiting(std::ranges::count_if(job.open_runs, [&](auto& entry) {
      return entry.second.state() == chronos::Run::QUEUED &&
             entry.second.due_ms() < long_ago;
    }));
    result.set_reason("its latest runs succeeded");
    for (const auto& [number, run] : job.history) {
      if (run.state() != chronos::Run::SUCCEEDED)
        result.set_reason(run.reason());
    }
    if (result.waiting() > 0) result.set_reason("no offer fits the job");
    for (const auto& [number, run] : job.open_runs) {
      if (!job.IsBlockedBy(run)) continue;
      result.set_waiting(result.waiting() + 1);
      result.set_reason("it waits until the lost host of its run is retired");
    }
  }
  return results;
}

std::map<std::string, Room> RoomOf(SimulatedCluster& cluster) {
  std::map<std::string, Room> rooms;
  for (const SimulatedCluster::Agent& agent : cluster.agents()) {
    if (!agent.program || agent.drained || agent.seed.deactivated) continue;
    const Resources& total = agent.program->total();
    const Resources used = agent.program->Used();
    const Resources unreserved = total.Unreserved();
    const Resources used_unreserved = used.Unreserved();
    for (const char* name : {"cpus", "mem", "disk", "gpus"}) {
      const double all = total.Scalar(name);
      if (all == 0) continue;
      // Amounts have three decimals.
      const auto sum = [](double a, double b) {
        return std::round((a + b) * 1000) / 1000;
      };
      const double free =
          sum(unreserved.Scalar(name), -used_unreserved.Scalar(name));
      Room& room = rooms[name];
      room.set_total(sum(room.total(), all));
      room.set_free(sum(room.free(), free));
      room.set_reserved_unused(
          sum(room.reserved_unused(), all - used.Scalar(name) - free));
      room.set_most_free_on_one_agent(
          std::max(room.most_free_on_one_agent(), free));
    }
  }
  return rooms;
}

std::vector<VolumeResult> UnavailableVolumes(SimulatedCluster& cluster) {
  const auto& reservations = cluster.marathon().state().reservations;
  std::vector<VolumeResult> results;
  for (const SimulatedCluster::Agent& agent : cluster.agents()) {
    if (agent.program != nullptr && !agent.drained) continue;
    AddNamedVolumes(cluster.marathon().state(), *agent.seed.fields, results);
    Resources::Protos volumes;
    PersistentVolumes(agent.program ? agent.program->total()
                                    : agent.total_at_loss)
        .ToProto(&volumes);
    for (const mesos::v1::Resource& volume : volumes) {
      const std::string& id = volume.disk().persistence().id();
      const auto exported = agent.seed.volume_ids.find(id);
      VolumeResult& result = results.emplace_back();
      result.set_id(exported == agent.seed.volume_ids.end() ? id
                                                            : exported->second);
      result.set_hostname(agent.seed.fields->hostname);
      result.set_megabytes(volume.scalar().value());
      if (volume.reservations().empty()) continue;
      result.set_role(volume.reservations().rbegin()->role());
      const std::string* instance =
          FindReservationLabel(volume, marathon::kInstanceIdLabel);
      const auto owner =
          instance ? reservations.find(*instance) : reservations.end();
      if (owner != reservations.end()) result.set_app(owner->second.spec_id);
    }
  }
  return results;
}

}  // namespace quorate::whatif
