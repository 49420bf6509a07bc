// What `mesos export` records for `mesos simulate`.
// core/cli/migration/file/facts.h describes the members.

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/mutation.h"
#include "core/marathon/api/handlers.h"
#include "core/marathon/http/call.h"
#include "core/marathon/http/responses.h"

namespace quorate::marathon::handlers {
namespace {

constexpr io::Duration kFactUnit = std::chrono::milliseconds(1);

void PutTimeRange(const char* key, const std::vector<io::Duration>& times,
                  ObjectWriter& out) {
  if (times.empty()) return;
  out.Object(key)
      .Put("shortestMs", std::ranges::min(times) / kFactUnit)
      .Put("longestMs", std::ranges::max(times) / kFactUnit);
}

void PutAppFacts(const Workload* workload, ObjectWriter& out) {
  std::vector<io::Duration> starts;
  std::vector<io::Duration> healths;
  bool any_outdated = false;
  for (const auto& [id, instance] : workload->instances.all()) {
    if (ConfigDiffers(*instance.spec, *workload->active)) {
      any_outdated = true;
      continue;
    }
    std::optional<io::WallTime> started;
    std::optional<io::WallTime> healthy;
    for (const Task& task : instance.tasks) {
      started = std::max(started, task.started_at);
      for (const HealthResult& result : task.health)
        healthy = std::max(healthy, result.first_success);
    }
    if (!started || !instance.PassesChecks()) continue;
    starts.push_back(*started - instance.staged_at);
    if (healthy) healths.push_back(*std::max(healthy, started) - *started);
  }
  out.Put("id", workload->id).Put("suspended", workload->suspended);
  out.Put("unproven", any_outdated && starts.empty());
  PutTimeRange("start", starts, out);
  PutTimeRange("health", healths, out);
  if (workload->time_to_readiness)
    PutTimeRange("readiness", {*workload->time_to_readiness}, out);
}

void PutFlagFacts(const EngineOptions& flags, ObjectWriter& out) {
  out.Put("defaultAcceptedResourceRoles",
          flags.default_accepted_resource_roles);
  out.Put("drainingMs", flags.draining_time / kFactUnit);
  out.Put("minReviveOffersMs", flags.min_revive_offers_interval / kFactUnit);
  out.Put("maxInstancesPerOffer", flags.max_instances_per_offer);
  out.Put("maxRunningDeployments", flags.max_running_deployments);
  out.Put("maxDefinitionBytes", flags.max_definition_bytes);
  out.Put("restrictGpuAgents", flags.restrict_gpu_agents);
}

}  // namespace

http::Response GetFacts(const Call& call) {
  const State& state = call.state();
  std::vector<const Workload*> workloads;
  std::vector<const VolumeCopy*> volumes;
  std::vector<std::string> unexported;
  for (const auto& [id, workload] : state.workloads) {
    if (!workload.active || !call.Reads(id)) continue;
    workloads.push_back(&workload);
    if (state.refused_roles.contains(workload.active->role))
      unexported.push_back("The master's --acls refuse the role of " + id);
    if (workload.instances.Count(Availability::kLeaving) > 0)
      unexported.push_back(absl::StrCat("Instances of ", id, " were moving"));
  }
  for (const auto& [id, copy] : state.volume_copies) {
    if (copy.goal != VolumeCopy::Goal::kCurrent || !call.Reads(copy.name) ||
        Mutated(NamedBug("marathon.exports_no_named_volumes"))) {
      continue;
    }
    volumes.push_back(&copy);
    if (!copy.hold.empty() || (copy.report && !copy.report->error.empty()))
      unexported.push_back("The volume " + copy.name + " was not open");
  }
  if (state.unrecorded.searching)
    unexported.emplace_back("Marathon was searching for volumes");
  return ObjectResponse([&](ObjectWriter& out) {
    PutFlagFacts(call.engine.options(), out);
    out.PutEach("apps", workloads, PutAppFacts);
    out.PutEach(
        "namedVolumes", volumes,
        [](const VolumeCopy* copy, ObjectWriter& item) {
          item.Put("name", copy->name).Put("agentId", copy->agent->id);
          item.Put("host", copy->agent->hostname).Put("copyId", copy->id);
        });
    out.Put("unexported", unexported);
  });
}

}  // namespace quorate::marathon::handlers
