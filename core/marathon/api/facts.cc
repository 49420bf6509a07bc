// What `mesos export` records for `mesos simulate`.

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
#include "core/protocol/answers/apps.pb.h"
#include "core/protocol/answers/lists.h"

namespace quorate::marathon::handlers {
namespace {

constexpr io::Duration kFactUnit = std::chrono::milliseconds(1);

answers::TimeRange TimeRangeOf(const std::vector<io::Duration>& times) {
  answers::TimeRange range;
  range.set_shortest_ms(std::ranges::min(times) / kFactUnit);
  range.set_longest_ms(std::ranges::max(times) / kFactUnit);
  return range;
}

void PutAppFacts(const Workload* workload, answers::AppFacts& out) {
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
  out.set_id(workload->id);
  out.set_suspended(workload->suspended);
  out.set_unproven(any_outdated && starts.empty());
  if (!starts.empty()) *out.mutable_start() = TimeRangeOf(starts);
  if (!healths.empty()) *out.mutable_health() = TimeRangeOf(healths);
  if (workload->time_to_readiness)
    *out.mutable_readiness() = TimeRangeOf({*workload->time_to_readiness});
}

void PutFlagFacts(const EngineOptions& flags, answers::Facts& out) {
  *out.mutable_default_accepted_resource_roles() =
      answers::Strings(flags.default_accepted_resource_roles);
  out.set_draining_ms(flags.draining_time / kFactUnit);
  out.set_min_revive_offers_ms(flags.min_revive_offers_interval / kFactUnit);
  out.set_max_instances_per_offer(flags.max_instances_per_offer);
  out.set_max_running_deployments(flags.max_running_deployments);
  out.set_max_definition_bytes(flags.max_definition_bytes);
  out.set_restrict_gpu_agents(flags.restrict_gpu_agents);
}

}  // namespace

http::Response GetFacts(const Call& call) {
  const State& state = call.state();
  answers::Facts out;
  PutFlagFacts(call.engine.options(), out);
  for (const auto& [id, workload] : state.workloads) {
    if (!workload.active || !call.Reads(id)) continue;
    PutAppFacts(&workload, *out.add_apps());
    if (state.refused_roles.contains(workload.active->role))
      out.add_unexported("The master's --acls refuse the role of " + id);
    if (workload.instances.Count(Availability::kLeaving) > 0)
      out.add_unexported(absl::StrCat("Instances of ", id, " were moving"));
  }
  for (const auto& [id, copy] : state.volume_copies) {
    if (copy.goal != VolumeCopy::Goal::kCurrent || !call.Reads(copy.name) ||
        Mutated(NamedBug("marathon.exports_no_named_volumes"))) {
      continue;
    }
    answers::VolumeFacts& item = *out.add_named_volumes();
    item.set_name(copy.name);
    item.set_agent_id(copy.agent->id);
    item.set_host(copy.agent->hostname);
    item.set_copy_id(copy.id);
    if (!copy.hold.empty() || (copy.report && !copy.report->error.empty()))
      out.add_unexported("The volume " + copy.name + " was not open");
  }
  if (state.unrecorded.searching)
    out.add_unexported("Marathon was searching for volumes");
  return AnswerResponse(out);
}

}  // namespace quorate::marathon::handlers
