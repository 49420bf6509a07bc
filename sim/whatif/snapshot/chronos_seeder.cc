#include "sim/whatif/snapshot/chronos_seeder.h"

#include <chrono>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/client/jobs.h"
#include "core/client/tasks.h"
#include "core/json/copy.h"
#include "core/migration/definitions/definitions.h"
#include "io/status_macros.h"

namespace quorate::whatif {
namespace {

// Chronos does not tell its role, so it is taken from the master's list.
std::string RoleOfChronos(const migration::Export& file) {
  for (const auto& framework :
       client::AllAs<client::Framework>(file.frameworks)) {
    if (absl::StrContains(absl::AsciiStrToLower(framework.name), "chronos")) {
      return framework.roles.front();
    }
  }
  return "*";
}

}  // namespace

std::string JobOfTask(absl::string_view task_id) {
  const client::TaskId id = client::ParseTaskId(task_id);
  return id.is_run() ? std::string(id.name) : "";
}

ChronosSeeder::ChronosSeeder(const migration::Export& file, Snapshot& snapshot)
    : snapshot_(snapshot),
      now_(snapshot.time.time_since_epoch() / std::chrono::milliseconds(1)),
      engine_(snapshot.chronos.runs, counters_) {
  snapshot.chronos.mesos.role = RoleOfChronos(file);
  engine_.table().set_framework_id(kChronosId);
  for (const json::Value* job : migration::JobsParentsFirst(file)) {
    const absl::Status defined = Define(*job);
    if (defined.ok()) continue;
    snapshot.gaps.push_back(absl::StrCat("Chronos refuses the job ",
                                         client::As<client::Job>(*job).name,
                                         ": ", defined.message()));
  }
}

absl::Status ChronosSeeder::Define(const json::Value& job) {
  const std::string text = json::ToText(migration::PortableJob(job));
  const auto definition =
      chronos::ReadJob(text, snapshot_.chronos.defaults, now_);
  RETURN_IF_ERROR(definition.status());
  const auto counters = chronos::ReadCounters(text);
  RETURN_IF_ERROR(counters.status());
  RETURN_IF_ERROR(engine_.editor().Put(*definition, now_, *counters));
  const chronos::Job& defined = *engine_.table().Find(definition->name());
  std::vector<chronos::Millis> due;
  if (defined.schedule) due = defined.schedule->Preview(defined.cursor(), 3);
  // The first interval is shorter if the schedule began in the past.
  snapshot_.job_periods[defined.name()] =
      std::chrono::milliseconds(due.size() == 3 ? due[2] - due[1] : 0);
  return absl::OkStatus();
}

bool ChronosSeeder::Adopt(const client::Task& task, TaskPlacer& placer) {
  chronos::Job* job = engine_.table().Find(JobOfTask(task.id));
  if (job == nullptr ||
      (!job->open_runs.empty() && !job->definition.concurrent())) {
    return false;
  }
  engine_.ledger().OpenManualRun(*job, "", now_);
  if (job->NextToLaunch() == nullptr) return false;
  const marathon::Agent& agent =
      *placer.FindAgent(task.allocation.agent_id)->fields;
  const std::string id =
      chronos::LastAttempt(
          engine_.tasks().Launch(*job, {agent.id, agent.hostname, ""}, now_))
          .task_id();
  engine_.tasks().OnUpdate({.task = {id, agent.id},
                            .fate = chronos::TaskFate::kRunning,
                            .state = "TASK_RUNNING"},
                           now_);
  placer.Place(task, id, {kChronosId});
  return true;
}

void ChronosSeeder::Finish() {
  for (auto& [key, value] : engine_.table().TakeChanges().Release()) {
    if (value) snapshot_.chronos_store[key] = *std::move(value);
  }
}

}  // namespace quorate::whatif
