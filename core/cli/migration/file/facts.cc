#include "core/cli/migration/file/facts.h"

namespace quorate::migration {

void TimeRange::Read(const client::Field& in) {
  in.Required("shortestMs", millis.emplace_back());
  in.Required("longestMs", millis.emplace_back());
}

void MasterPlace::Read(const client::Field& in) {
  in.Optional("flags.hostname", hostname);
  in.Optional("flags.domain", domain);
}

void MasterFacts::Read(const client::Field& in) {
  in.Optional("quorum", quorum);
  in.Optional("places", places);
  in.Optional("hostNames", host_names);
}

void AppFacts::Read(const client::Field& in) {
  in.Required("id", id);
  in.Optional("unproven", unproven);
  in.Optional("suspended", suspended);
  in.Optional("start", start);
  in.Optional("health", health);
  in.Optional("readiness", readiness);
}

void VolumeFacts::Read(const client::Field& in) {
  in.Required("name", name);
  in.Required("agentId", agent_id);
  in.Required("host", host);
  in.Optional("copyId", copy_id);
}

void MarathonFacts::Read(const client::Field& in) {
  in.Optional("replicas", replicas);
  known = in.Has("facts");
  if (!known) return;
  in.Required("facts.defaultAcceptedResourceRoles",
              default_accepted_resource_roles);
  in.Required("facts.drainingMs", draining_ms);
  in.Required("facts.minReviveOffersMs", min_revive_offers_ms);
  in.Required("facts.maxInstancesPerOffer", max_instances_per_offer);
  in.Required("facts.maxRunningDeployments", max_running_deployments);
  in.Required("facts.maxDefinitionBytes", max_definition_bytes);
  in.Required("facts.restrictGpuAgents", restrict_gpu_agents);
  in.Required("facts.apps", apps);
  in.Required("facts.namedVolumes", named_volumes);
  in.Required("facts.unexported", unexported);
}

void JobFacts::Read(const client::Field& in) {
  in.Required("role", role);
  in.Required("waitingRuns", waiting_runs);
  in.Optional("run", run);
}

void ChronosFacts::Read(const client::Field& in) {
  in.Optional("replicas", replicas);
  known = in.Has("facts");
  if (!known) return;
  in.Required("facts.mesosRole", mesos_role);
  in.Required("facts.declineOfferMs", decline_offer_ms);
  in.Required("facts.failureRetryMs", failure_retry_ms);
  in.Required("facts.unreachableTimeoutMs", unreachable_timeout_ms);
  in.Required("facts.disableAfterFailures", disable_after_failures);
  in.Required("facts.taskCpus", task_cpus);
  in.Required("facts.taskMem", task_mem);
  in.Required("facts.taskDisk", task_disk);
  in.Required("facts.taskEpsilon", task_epsilon);
  in.Required("facts.jobs", jobs);
}

}  // namespace quorate::migration
