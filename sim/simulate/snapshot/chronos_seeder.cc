#include "sim/simulate/snapshot/chronos_seeder.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/json/copy.h"
#include "core/cli/migration/definitions.h"
#include "core/protocol/client/jobs.h"
#include "core/protocol/client/tasks.h"
#include "io/status_macros.h"
#include "sim/simulate/snapshot/app_history.h"

namespace quorate::whatif {
namespace {

constexpr int64_t kMaxWaitingRuns = 100;  // For each job.

// For a Chronos that does not tell its role.
std::string RoleOfChronos(const migration::Export& file) {
  for (const auto& framework :
       client::AllAs<client::Framework>(file.frameworks)) {
    if (absl::StrContains(absl::AsciiStrToLower(framework.name), "chronos")) {
      return framework.roles.front();
    }
  }
  return "*";
}

void ReadChronosFlags(const migration::ChronosFacts& facts,
                      chronos::ChronosOptions& flags) {
  flags.mesos.role = facts.mesos_role;
  flags.mesos.decline_duration = FromMillis(facts.decline_offer_ms);
  flags.runs.retry_delay = FromMillis(facts.failure_retry_ms);
  flags.runs.unreachable_timeout = FromMillis(facts.unreachable_timeout_ms);
  flags.runs.disable_after_failures =
      static_cast<int>(facts.disable_after_failures);
  flags.defaults = {.cpus = facts.task_cpus,
                    .mem = facts.task_mem,
                    .disk = facts.task_disk,
                    .epsilon = facts.task_epsilon};
}

}  // namespace

std::string JobOfTask(absl::string_view task_id) {
  const client::TaskId id = client::ParseTaskId(task_id);
  return id.is_run() ? std::string(id.name) : "";
}

ChronosSeeder::ChronosSeeder(const migration::Export& file, Snapshot& snapshot)
    : snapshot_(snapshot),
      facts_(client::As<migration::ChronosFacts>(file.chronos)),
      now_(snapshot.time.time_since_epoch() / std::chrono::milliseconds(1)),
      engine_(snapshot.chronos.runs, counters_) {
  snapshot.chronos.mesos.role = RoleOfChronos(file);
  if (facts_.known) {
    ReadChronosFlags(facts_, snapshot.chronos);
  } else if (!file.jobs.empty()) {
    snapshot.assumptions.emplace_back(
        "The export lacks Chronos' --failure_retry, --unreachable_timeout and "
        "--disable_after_failures, which have their defaults");
  }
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
  auto definition = chronos::ReadJob(text, snapshot_.chronos.defaults, now_);
  RETURN_IF_ERROR(definition.status());
  const migration::JobFacts& facts = facts_.jobs[definition->name()];
  if (!facts.role.empty()) definition->set_role(facts.role);
  snapshot_.run_times[definition->name()] = TimesOf(facts.run);
  const auto counters = chronos::ReadCounters(text);
  RETURN_IF_ERROR(counters.status());
  RETURN_IF_ERROR(engine_.editor().Put(*definition, now_, *counters));
  const chronos::Job& defined = *engine_.table().Find(definition->name());
  std::vector<chronos::Millis> due;
  if (defined.schedule) due = defined.schedule->Preview(defined.cursor(), 3);
  // The first interval is shorter if the schedule began in the past.
  io::Duration period = FromMillis(due.size() == 3 ? due[2] - due[1] : 0);
  for (const std::string& parent : definition->parents())
    period = std::max(period, snapshot_.job_periods[parent]);
  snapshot_.job_periods[defined.name()] = period;
  return absl::OkStatus();
}

bool ChronosSeeder::Adopt(const client::Task& task, TaskPlacer& placer) {
  chronos::Job* job = engine_.table().Find(JobOfTask(task.id));
  if (job == nullptr ||
      (!job->open_runs.empty() && !job->definition.concurrent())) {
    return false;
  }
  // The age also decides which runs give way to a service.
  const io::Duration age = AgeOf(task, snapshot_);
  const chronos::Millis began = now_ - age / std::chrono::milliseconds(1);
  engine_.ledger().OpenManualRun(*job, "", began);
  if (job->NextToLaunch() == nullptr) return false;
  const marathon::Agent& agent =
      *placer.FindAgent(task.allocation.agent_id)->fields;
  const std::string id =
      chronos::LastAttempt(
          engine_.tasks().Launch(*job, {agent.id, agent.hostname, ""}, began))
          .task_id();
  engine_.tasks().OnUpdate({.task = {id, agent.id},
                            .fate = chronos::TaskFate::kRunning,
                            .state = "TASK_RUNNING"},
                           began);
  snapshot_.run_ages[id] = age;
  placer.Place(task, id, {kChronosId});
  return true;
}

void ChronosSeeder::Finish() {
  for (const auto& [name, facts] : facts_.jobs) {
    chronos::Job* job = engine_.table().Find(name);
    for (int i = 0; job && i < std::min(facts.waiting_runs, kMaxWaitingRuns);
         ++i)
      engine_.ledger().OpenManualRun(*job, "", now_);
  }
  for (auto& [key, value] : engine_.table().TakeChanges().Release()) {
    if (value) snapshot_.chronos_store[key] = *std::move(value);
  }
}

}  // namespace quorate::whatif
