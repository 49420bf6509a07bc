#include "core/marathon/projects/project_jobs.h"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

#include <chrono>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/crypto/secret.h"
#include "core/definitions/json/stored.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/labels.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/marathon/engine/context/call_queue.h"
#include "core/marathon/engine/context/private_messages.h"
#include "core/marathon/planning/tasks/launch.h"
#include "core/marathon/volumes/file_sender.h"
#include "core/protocol/wire/names.h"
#include "core/protocol/wire/project_jobs.pb.h"

namespace quorate::marathon {
namespace {

constexpr io::Duration kJobExchangeRetry = std::chrono::seconds(3);
constexpr io::Duration kJobExchangeInterval = std::chrono::seconds(30);
constexpr size_t kMaxJobChangesBytes = 1 << 20;

// The task that Marathon would launch for the service's real command.
mesos::v1::TaskInfo TaskOfJob(const EngineOptions& options, RunSpec spec) {
  spec.labels.erase(kScheduleLabel);
  // Chronos keeps the runs apart, and the trial of a later deployment must not
  // wait for a run's lock.
  for (VolumeSpec& volume : std::get<App>(spec.body).container->volumes) {
    if (IsExclusive(volume)) volume.external->shared = true;
  }
  Allocation allocation;
  allocation.tasks.emplace_back();
  const Instance instance =
      NewInstance(std::make_shared<RunSpec>(spec), std::make_shared<Agent>(),
                  allocation, /*id=*/"", io::WallTime());
  mesos::v1::Offer::Operation launch;
  BuildLaunch(instance, allocation, {.bridge_name = options.mesos_bridge_name},
              &launch);
  mesos::v1::TaskInfo task = launch.launch().task_infos(0);
  // The other variables, and all names on the network, are those of an
  // instance.
  task.mutable_command()->clear_environment();
  for (const auto& variable :
       launch.launch().task_infos(0).command().environment().variables()) {
    if (spec.env.contains(variable.name()))
      *task.mutable_command()->mutable_environment()->add_variables() =
          variable;
  }
  task.clear_discovery();
  for (auto& network : *task.mutable_container()->mutable_network_infos()) {
    if (network.name().starts_with('/')) network.clear_labels();
  }
  return task;
}

// The order of a map's entries would otherwise differ between processes.
std::string BytesOfTask(const mesos::v1::TaskInfo& task) {
  std::string bytes;
  {
    google::protobuf::io::StringOutputStream stream(&bytes);
    google::protobuf::io::CodedOutputStream coded(&stream);
    coded.SetSerializationDeterministic(true);
    task.SerializePartialToCodedStream(&coded);
  }
  return bytes;
}

void DescribeJob(const EngineOptions& options, const ProjectJobs::Job& job,
                 wire::ProjectJob& out) {
  using enum Constraint::Op;
  const RunSpec& spec = *job.spec;
  out.set_name(wire::JobOfService(spec.id));
  out.set_digest(job.digest);
  out.set_cron(JobScheduleOf(spec).cron);
  out.set_time_zone(JobScheduleOf(spec).time_zone);
  out.set_stopped(job.stopped);
  out.set_retries(RestartPolicyOf(spec).max_failures.value_or(1) - 1);
  out.set_task(BytesOfTask(TaskOfJob(options, spec)));
  const ResourceSpec& resources = spec.app()->resources;
  out.set_cpus(resources.cpus);
  out.set_mem(resources.mem);
  out.set_disk(resources.disk);
  out.set_gpus(resources.gpus);
  for (const std::string& name : NamedVolumesOf(spec)) out.add_volumes(name);
  for (const Constraint& each : spec.constraints) {
    // A single run meets every constraint that counts instances.
    if (each.op == kUnique || each.op == kGroupBy || each.op == kMaxPer ||
        each.value.value_or("").empty())
      continue;
    wire::ProjectJob::Constraint& added = *out.add_constraints();
    added.set_attribute(each.field);
    added.set_op(each.op == kLike     ? "LIKE"
                 : each.op == kUnlike ? "UNLIKE"
                                      : "EQUALS");
    added.set_value(*each.value);
  }
}

// A service that is started again waits for its dependencies before it becomes
// active.
bool IsJobStarted(const State& state, const std::string& id) {
  const auto is_started = [](const RunSpecPtr& spec) {
    return spec && spec->instances > 0 && IsScheduled(*spec);
  };
  return is_started(state.catalog.FindSpec(id)) &&
         is_started(state.FindWorkload(id)->active);
}

}  // namespace

void ProjectJobs::Update(const std::string& id, const Project& project) {
  std::map<std::string, std::string> before, after;
  for (auto it = jobs_.lower_bound(id + "/");
       it != jobs_.end() && it->first.starts_with(id + "/");) {
    if (ParentId(it->first) != id) {
      ++it;
      continue;
    }
    before[it->first] = it->second.digest;
    it = jobs_.erase(it);
  }
  const int64_t number = project.Verified();
  if (const ProjectVersion* version = project.Find(number)) {
    for (const auto& [service, spec] : version->services) {
      if (!IsScheduled(*spec)) continue;
      const bool stopped = !IsJobStarted(context_.state, service);
      after[service] = crypto::Sha256(absl::StrCat(stopped, EncodeSpec(*spec)));
      jobs_[service] = {spec, number, stopped, after[service]};
    }
  }
  RenewDeadline(id);
  if (before != after) SendChanges(/*begins=*/true);
}

void ProjectJobs::RenewDeadline(const std::string& id) {
  renewed_at_[id] = context_.clock.Now();
  if (ServicesOf(context_.state.catalog, id).empty()) renewed_at_.erase(id);
}

void ProjectJobs::OnSubscribed() {
  if (!jobs_.empty()) SendChanges(/*begins=*/true);
}

void ProjectJobs::OnMessage(const wire::ProjectJobsMessage& message) {
  if (message.has_held()) OnHeld(message.held());
  if (message.has_file()) OnFileRequest(message.file());
}

std::string ProjectJobs::ObstacleOf(const std::string& service) const {
  return VerdictOn(*jobs_.at(service).spec).text;
}

ServiceVerdict ProjectJobs::VerdictOn(const RunSpec& spec) const {
  JobObservation seen;
  const auto job = jobs_.find(spec.id);
  if (spec.instances > 0 &&
      (job == jobs_.end() || ConfigDiffers(*job->second.spec, spec))) {
    seen.state = JobObservation::kUnverified;
  } else if (job != jobs_.end() && !IsHeld(spec.id)) {
    seen.state = JobObservation::kUnconfirmed;
    if (IsRefused(spec.id))
      seen = {JobObservation::kRefused, refusals_.at(spec.id).error};
  }
  const auto renewed = renewed_at_.find(std::string(ParentId(spec.id)));
  seen.age = renewed == renewed_at_.end()
                 ? io::Duration::max()
                 : context_.clock.Now() - renewed->second;
  return JudgeService({.is_wanted = false, .job = std::move(seen)});
}

bool ProjectJobs::IsHeld(const std::string& service) const {
  return held_digests_.contains(service) &&
         held_digests_.at(service) == jobs_.at(service).digest;
}

bool ProjectJobs::IsRefused(const std::string& service) const {
  return refusals_.contains(service) &&
         refusals_.at(service).digest == jobs_.at(service).digest;
}

void ProjectJobs::SendChanges(bool begins) {
  wire::ProjectJobsMessage message;
  wire::JobChanges& changes = *message.mutable_changes();
  for (const auto& [service, digest] : held_digests_) {
    if (!jobs_.contains(service))
      changes.add_removed(wire::JobOfService(service));
  }
  size_t bytes = 0;
  for (const auto& [service, job] : jobs_) {
    if (IsHeld(service) || (!begins && IsRefused(service))) continue;
    DescribeJob(context_.options, job, *changes.add_put());
    bytes += changes.put().rbegin()->ByteSizeLong();
    if (bytes > kMaxJobChangesBytes) break;
  }
  const bool differs = changes.put_size() + changes.removed_size() > 0;
  if (begins || differs) Send(message);
  next_exchange_.Cancel();
  if (jobs_.empty() && !differs) return;
  next_exchange_ = context_.clock.RunAfter(
      differs ? kJobExchangeRetry : kJobExchangeInterval,
      [this] { SendChanges(/*begins=*/true); });
}

void ProjectJobs::OnHeld(const wire::HeldJobs& held) {
  held_digests_.clear();
  for (const wire::HeldJobs::Job& job : held.jobs())
    held_digests_[wire::ServiceOfJob(job.name())] = job.digest();
  for (const wire::HeldJobs::Job& job : held.refused())
    refusals_[wire::ServiceOfJob(job.name())] = {job.digest(), job.error()};
  std::erase_if(refusals_, [this](const auto& each) {
    return !jobs_.contains(each.first) || IsHeld(each.first);
  });
  SendChanges(/*begins=*/false);
}

void ProjectJobs::OnFileRequest(const wire::RelayedFile& relayed) {
  volumes::FileRequest request;
  if (!request.ParseFromString(relayed.data()) ||
      !jobs_.contains(request.name().substr(0, request.name().find('@'))))
    return;
  const std::optional<std::string> chunk = files_.Answer(request);
  if (!chunk) return;
  wire::ProjectJobsMessage message;
  message.mutable_file()->set_agent_id(relayed.agent_id());
  message.mutable_file()->set_data(*chunk);
  Send(message);
}

void ProjectJobs::Send(const wire::ProjectJobsMessage& message) {
  calls_.Send(PrivateMessage(kToMaster, wire::kProjectJobs,
                             message.SerializeAsString()));
}

}  // namespace quorate::marathon
