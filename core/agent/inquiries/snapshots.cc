#include "core/agent/inquiries/snapshots.h"

#include <glog/logging.h>

#include <algorithm>
#include <chrono>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/agent/command_tasks/command_task.h"
#include "core/agent/operations/volume_users.h"
#include "core/protocol/volumes/inquiry_channel.h"
#include "core/protocol/work_dir/persistent_volumes.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

constexpr char kSnapshotsDirectory[] = "/volumes/snapshots";
constexpr size_t kMaxSnapshots = 64;
constexpr io::Duration kSnapshotLease = std::chrono::minutes(1);
constexpr io::Duration kFreezerPoll = std::chrono::milliseconds(500);
// A probe that the pause has delayed may fail a little later.
constexpr int kMinExcusedSeconds = 3;

// Returns 0 unless the executor has a live task that makes a snapshot.
int PauseLimitOf(const Executor& executor) {
  for (const auto& [id, task] : executor.tasks) {
    if (task.phase == Task::Phase::kTerminated) continue;
    for (const mesos::v1::Label& label : task.info.labels().labels()) {
      if (int seconds = 0; label.key() == volumes::kPauseLimitLabel &&
                           absl::SimpleAtoi(label.value(), &seconds))
        return std::clamp(seconds, 0, volumes::kMaxPauseSeconds);
    }
  }
  return 0;
}

// A task that still reads the copy checks afterwards that this file is there.
absl::Status DeleteSnapshot(io::Disk& disk, const std::string& path) {
  RETURN_IF_ERROR(RemoveIfPresent(disk, path + "/boot"));
  return RemoveIfPresent(disk, path);
}

// A time in the future is from a clock that has been set back. It would fail
// every pause until then.
int64_t LastDepartureMicros(const CopyTable& copies,
                            const volumes::Question& question,
                            io::WallTime now) {
  io::WallTime last;
  for (const std::string& id : question.copy_ids()) {
    if (copies.entries().contains(id) &&
        copies.entries().at(id).last_departure <= now)
      last = std::max(last, copies.entries().at(id).last_departure);
  }
  return last.time_since_epoch() / std::chrono::microseconds(1);
}

}  // namespace

void Snapshots::OnRecovered() {
  parents_.insert(context_.work_dir + kSnapshotsDirectory);
  for (const mesos::v1::Resource& volume : PersistentVolumes())
    parents_.insert(ParentFor(VolumeDirectory(context_.work_dir, volume)));
  Watch();
  if (watching_) DeleteUnused();
}

void Snapshots::Serve(const std::string& framework_id,
                      const volumes::Question& question,
                      volumes::Answer& answer) {
  const std::string key = framework_id + "/" + question.id();
  if (question.snapshot().release()) {
    if (leases_.erase(key) > 0) DeleteUnused();
    return;
  }
  if (!context_.copies.Load())
    return answer.set_error("the agent is recovering");
  if (question.snapshot().holds_jobs())
    return HoldJobs(framework_id, question, answer);
  if (!leases_.contains(key) && leases_.size() >= kMaxSnapshots)
    return answer.set_error("the agent has too many snapshots");
  io::Clock& clock = context_.environment.clock();
  Lease& lease = leases_[key];
  if (lease.name.empty()) lease.name = context_.environment.random().Uuid();
  lease.abandoned = clock.RunAfter(kSnapshotLease, [this, key] {
    Snapshots* const self = this;  // The next line destroys this lambda.
    leases_.erase(leases_.find(key));
    self->DeleteUnused();
  });
  for (int i = 0; i < answer.volumes_size(); ++i) {
    const std::string parent = ParentFor(answer.volumes(i).directory());
    parents_.insert(parent);
    answer.mutable_volumes(i)->set_snapshot_directory(
        absl::StrCat(parent, "/", lease.name, ".", i));
  }
  answer.set_last_departure_micros(LastDepartureMicros(
      context_.copies, question, context_.environment.clock().WallNow()));
  const int seconds = question.snapshot().excuse_seconds();
  const bool excuses = std::exchange(lease.excuses, seconds > 0) || seconds > 0;
  io::Containers& containers = context_.environment.containers();
  for (const Executor* user : UsersOf(question)) {
    // A service that has crashed has nothing to freeze, but its restart must
    // wait for the end of the pause.
    const std::string& id = user->run->container_id;
    if (!absl::IsNotFound(containers.Usage(id).status()))
      answer.add_freezers(containers.FreezerOf(id));
    // An executor with a process of its own is frozen together with its checks.
    if (excuses && user->command_task &&
        user->run->framework_id == framework_id) {
      user->command_task->PauseChecksUntil(
          clock.Now() +
          std::chrono::seconds(std::clamp(seconds, kMinExcusedSeconds,
                                          volumes::kMaxPauseSeconds)));
    }
  }
  if (!watching_) Watch();
}

void Snapshots::HoldJobs(const std::string& framework_id,
                         const volumes::Question& question,
                         volumes::Answer& answer) {
  for (const std::string& id : question.copy_ids())
    context_.copies.Reserve(id, framework_id);
  for (const Executor* user : UsersOf(question)) {
    if (user->run->framework_id == framework_id) continue;
    for (const auto& [id, task] : user->tasks) {
      if (task.phase != Task::Phase::kTerminated)
        answer.add_jobs(task.info.name());
    }
  }
}

std::vector<mesos::v1::Resource> Snapshots::PersistentVolumes() const {
  Resources::Protos all;
  context_.operations.total().ToProto(&all);
  std::vector<mesos::v1::Resource> found;
  AppendVolumes(all, &found);
  return found;
}

std::vector<const Executor*> Snapshots::AllExecutors() const {
  std::vector<const Executor*> all;
  for (const auto& [framework_id, framework] : context_.workload.frameworks()) {
    for (const auto& [id, executor] : framework->executors)
      all.push_back(executor.get());
  }
  return all;
}

std::vector<const Executor*> Snapshots::UsersOf(
    const volumes::Question& question) const {
  std::set<std::string> containers;
  for (const std::string& copy : question.copy_ids()) {
    for (const std::string& id : context_.copies.UsersOf(copy))
      containers.insert(id.substr(0, id.find('.')));
  }
  for (const mesos::v1::Resource& volume : PersistentVolumes()) {
    if (std::ranges::count(question.persistence_ids(),
                           volume.disk().persistence().id()) == 0)
      continue;
    if (const Executor* user = FindVolumeUser(context_.workload, volume))
      containers.insert(user->run->container_id);
  }
  std::vector<const Executor*> users = AllExecutors();
  std::erase_if(users, [&](const Executor* each) {
    return !containers.contains(each->run->container_id);
  });
  return users;
}

// Reflinks need the volume's file system, but a MOUNT disk is all volume.
std::string Snapshots::ParentFor(const std::string& volume_directory) const {
  const size_t end = volume_directory.rfind("/volumes/roles/");
  return (end == std::string::npos ? context_.work_dir
                                   : volume_directory.substr(0, end)) +
         kSnapshotsDirectory;
}

void Snapshots::Watch() {
  io::Clock& clock = context_.environment.clock();
  io::Containers& containers = context_.environment.containers();
  const std::vector<const Executor*> executors = AllExecutors();
  int limit = 0;
  for (const Executor* each : executors)
    limit = std::max(limit, PauseLimitOf(*each));
  auto before = std::exchange(frozen_since_, {});
  for (const Executor* each : executors) {
    const std::string& id = each->run->container_id;
    if (!containers.IsFrozen(id)) continue;
    const io::Instant since = frozen_since_[id] =
        before.try_emplace(id, clock.Now()).first->second;
    if (clock.Now() - since < std::chrono::seconds(limit)) continue;
    const absl::Status thawed = containers.Thaw(id);
    LOG(WARNING) << "thawing container " << id
                 << ", which a backup has left frozen: " << thawed;
  }
  watching_ = limit > 0 || !leases_.empty() || !frozen_since_.empty();
  if (!watching_) return DeleteUnused();
  watch_ = clock.RunAfter(kFreezerPoll, [this] { Watch(); });
}

void Snapshots::DeleteUnused() {
  const auto report = [](const absl::Status& status) {
    LOG_IF(WARNING, !status.ok()) << "cannot delete a snapshot: " << status;
  };
  for (const std::string& parent : parents_) {
    queue_.Run(
        [parent](io::Disk& disk) { return ListIfPresent(disk, parent); },
        [this, parent,
         report](const absl::StatusOr<std::vector<std::string>>& names) {
          if (!names.ok()) return report(names.status());
          for (const std::string& name : *names) {
            if (std::ranges::any_of(leases_, [&](const auto& each) {
                  return name.starts_with(each.second.name);
                }))
              continue;
            queue_.Run(
                [path = absl::StrCat(parent, "/", name)](io::Disk& disk) {
                  return DeleteSnapshot(disk, path);
                },
                report);
          }
        });
  }
}

}  // namespace quorate::agent
