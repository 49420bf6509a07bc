#include "core/chronos/mesos/project_jobs.h"

#include <chrono>
#include <string>

#include "core/protocol/volumes/file_options.h"
#include "core/protocol/volumes/name.h"
#include "core/protocol/wire/names.h"
#include "core/protocol/wire/project_jobs.pb.h"
#include "io/status_macros.h"

namespace quorate::chronos {
namespace {

constexpr io::Duration kJobReportInterval = std::chrono::seconds(60);

mesos::v1::scheduler::Call MessageOnChannel(const std::string& agent_id,
                                            const char* channel,
                                            std::string data) {
  mesos::v1::scheduler::Call call;
  call.set_type(mesos::v1::scheduler::Call::MESSAGE);
  call.mutable_message()->mutable_agent_id()->set_value(agent_id);
  call.mutable_message()->mutable_executor_id()->set_value(channel);
  call.mutable_message()->set_data(std::move(data));
  return call;
}

// The image and the arguments are only shown, since runs are made from `task`.
absl::StatusOr<JobDefinition> DefinitionOf(const wire::ProjectJob& sent,
                                           Millis now) {
  mesos::v1::TaskInfo task;
  const std::string service = wire::ServiceOfJob(sent.name());
  if (service.empty() || !task.ParsePartialFromString(sent.task()))
    return absl::InvalidArgumentError("its name or its task is malformed");
  JobDefinition job;
  job.set_name(sent.name());
  job.set_description("The service " + service);
  job.set_cron(sent.cron());
  job.set_time_zone(sent.time_zone());
  job.set_posted_ms(now);
  job.set_disabled(sent.stopped());
  job.set_retries(sent.retries());
  job.set_cpus(sent.cpus());
  job.set_mem(sent.mem());
  job.set_disk(sent.disk());
  job.set_gpus(sent.gpus());
  job.set_service_task(sent.task());
  job.set_service_digest(sent.digest());
  *job.mutable_arguments() = task.command().arguments();
  job.mutable_container()->set_image(task.container().docker().image());
  for (const std::string& name : sent.volumes()) {
    auto& volume = *job.mutable_container()->add_volumes()->mutable_external();
    volume.set_name(name);
    volume.set_provider(volumes::kProvider);
  }
  for (const wire::ProjectJob::Constraint& each : sent.constraints()) {
    Constraint::Operator op;
    if (!Constraint::Operator_Parse(each.op(), &op))
      return absl::InvalidArgumentError("it has an unknown constraint");
    Constraint& constraint = *job.add_constraints();
    constraint.set_attribute(each.attribute());
    constraint.set_op(op);
    constraint.set_value(each.value());
  }
  RETURN_IF_ERROR(Constraints::Compile(job).status());
  return job;
}

absl::Status PutProjectJob(const wire::ProjectJob& sent, Millis now,
                           Engine& engine) {
  const Job* old = engine.table().Find(sent.name());
  if (old != nullptr && old->definition.service_digest() == sent.digest())
    return absl::OkStatus();
  const char* kind = old ? history::kind::kChanged : history::kind::kCreated;
  const bool stops = sent.stopped() && old && !old->definition.disabled();
  ASSIGN_OR_RETURN(JobDefinition job, DefinitionOf(sent, now));
  RETURN_IF_ERROR(engine.editor().Put(std::move(job), now));
  if (stops) engine.tasks().KillRuns(*engine.table().Find(sent.name()), now);
  engine.Record({sent.name(), kind,
                 sent.stopped() ? "its service is stopped"
                                : "new definition from its project"});
  return absl::OkStatus();
}

void ApplyJobChanges(const wire::JobChanges& changes, Millis now,
                     Engine& engine, wire::HeldJobs& answer) {
  for (const std::string& name : changes.removed()) {
    Job* job = engine.table().Find(name);
    if (job == nullptr || job->definition.service_task().empty()) continue;
    engine.Record({name, history::kind::kDeleted, "its service is removed"});
    engine.editor().Delete(*job, now);
  }
  for (const wire::ProjectJob& sent : changes.put()) {
    const absl::Status stored = PutProjectJob(sent, now, engine);
    if (stored.ok()) continue;
    wire::HeldJobs::Job& refused = *answer.add_refused();
    refused.set_name(sent.name());
    refused.set_digest(sent.digest());
    refused.set_error(std::string(stored.message()));
  }
}

}  // namespace

bool ProjectJobs::OnEvent(const mesos::v1::scheduler::Event& event) {
  const std::string& channel = event.message().executor_id().value();
  const std::string& agent_id = event.message().agent_id().value();
  wire::ProjectJobsMessage message;
  if (channel == volumes::kFilesChannel && !agent_id.empty()) {
    message.mutable_file()->set_agent_id(agent_id);
    message.mutable_file()->set_data(event.message().data());
    calls_.SendNow(
        MessageOnChannel("", wire::kProjectJobs, message.SerializeAsString()));
    return true;
  }
  if (channel != wire::kProjectJobs || !agent_id.empty() ||
      !message.ParseFromString(event.message().data()))
    return false;
  if (message.has_changes()) Report(&message.changes());
  if (message.has_file()) {
    calls_.SendNow(MessageOnChannel(message.file().agent_id(),
                                    volumes::kFilesChannel,
                                    message.file().data()));
  }
  return true;
}

void ProjectJobs::Report(const wire::JobChanges* changes) {
  wire::ProjectJobsMessage message;
  wire::HeldJobs& held = *message.mutable_held();
  if (changes != nullptr) ApplyJobChanges(*changes, advance_(), engine_, held);
  for (const auto& [name, job] : engine_.table().jobs()) {
    if (job.definition.service_task().empty()) continue;
    wire::HeldJobs::Job& entry = *held.add_jobs();
    entry.set_name(name);
    entry.set_digest(job.definition.service_digest());
  }
  if (changes == nullptr && held.jobs().empty()) return;
  calls_.Send(
      MessageOnChannel("", wire::kProjectJobs, message.SerializeAsString()));
  next_report_ =
      clock_.RunAfter(kJobReportInterval, [this] { Report(nullptr); });
}

}  // namespace quorate::chronos
