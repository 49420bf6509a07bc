// The steps of a backup. It copies the volumes on their own disk, freezes their
// users for the last changes, and uploads that snapshot.

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/coordination/backup/location.h"
#include "core/coordination/backup/pipelines.h"
#include "core/coordination/backup/retention.h"
#include "core/definitions/spec/encoding.h"
#include "core/marathon/engine/volumes/replicas.h"
#include "core/marathon/volumes/backup_plans.h"
#include "core/marathon/volumes/transfer.h"
#include "core/protocol/client/causes.h"
#include "core/protocol/client/codes.h"
#include "core/protocol/problems/second_copy.h"
#include "io/status_macros.h"

namespace quorate::marathon {
namespace {

constexpr io::Duration kLockPollInterval = std::chrono::seconds(20);
constexpr int kMaxLockPolls = kAbandonedLockSeconds / 20 + 3;
// After this time, a short pause is better than having no backup.
constexpr io::Duration kWaitBeforePause = std::chrono::seconds(30);
// The backups of the other replicas have had their pauses within this time.
constexpr io::Duration kWaitForOtherPauses = std::chrono::minutes(5);
// A probe that the pause has delayed may fail a little later.
constexpr int kExcusedAfterPauseSeconds = 3;
constexpr int kMaxPauses = 3;
// A replica that is being restarted is usually back within this time.
constexpr io::Duration kWaitForReplica = std::chrono::minutes(1);
constexpr int64_t kMaxListedBackups = 100;
// The next backup forgets the rest. A variable's length is limited.
constexpr size_t kMaxForgottenAtOnce = 1000;
constexpr int kKilledBySigpipe = 141;

// One running task for each app, and for each container of a pod, by its name.
std::map<std::string, std::string> RunningTasksOf(
    const std::vector<const Instance*>& users) {
  std::map<std::string, std::string> tasks;
  for (const Instance* user : users) {
    const Pod* pod = user->spec->pod();
    for (size_t i = 0; i < user->tasks.size(); ++i) {
      if (user->tasks[i].condition != Condition::kRunning) continue;
      tasks.emplace(pod ? pod->containers[i].name : user->spec->id,
                    user->tasks[i].id);
    }
  }
  return tasks;
}

// Such a user may write to a mapped page, which the task cannot notice. One
// that has ended since the pause began may have been such a user.
bool HasUnfrozenUser(const volumes::Answer& answer, const VolumeTask& task) {
  if (int64_t began = 0;
      absl::SimpleAtoi(task.Said("began").value_or(""), &began) &&
      answer.last_departure_micros() >= began)
    return true;
  const std::set<std::string> frozen =
      absl::StrSplit(task.plan().variables.at("VOLUME_FREEZERS"), '\n');
  return !std::ranges::all_of(answer.freezers(), [&](const std::string& each) {
    return frozen.contains(each);
  });
}

// The tags that Repository::Parse reads.
std::string TagsOfBackup(const records::Transfer& record, bool unchanged,
                         bool is_empty) {
  std::string tags = "complete";
  if (unchanged) tags += ",unchanged";
  if (is_empty) tags += ",empty";
  if (record.settings().live()) tags += ",live";
  if (record.single()) tags += ",extra";
  if (record.doubtful()) tags += ",doubtful";
  if (record.untimely()) tags += ",untimely";
  if (!record.origin().empty()) tags += ",origin=" + record.origin();
  if (record.order() > record.started_at())
    absl::StrAppend(&tags, ",order=", record.order());
  if (!record.has_period()) return tags;
  absl::StrAppend(&tags, ",period=", record.period());
  const backup::Retention retention{record.settings().keep(),
                                    record.settings().every_seconds()};
  if (retention.span()) absl::StrAppend(&tags, ",span=", *retention.span());
  return tags;
}

}  // namespace

Transfer::Steps Transfer::BackupSteps() const {
  using T = Transfer;
  const records::BackupSettings& settings = record_.settings();
  Steps steps = {{"finding the volume", &T::FindSource}};
  if (record_.creates_repository())
    steps.push_back({"creating the repository", &T::CreateRepository, "init"});
  steps.push_back({"opening the repository", &T::OpenRepository, "open"});
  // An app that is scaled to zero has no task for the command.
  const bool idle = volume_->Users().empty() && volume_->IsServing();
  if (!settings.before().empty() && !idle)
    steps.push_back({"running the command", &T::RunCommand});
  if (settings.live() || settings.stop()) {
    std::ranges::copy(StepsWithoutSnapshot(), std::back_inserter(steps));
  } else {
    steps.push_back({"preparing a local copy", &T::BeginSnapshot});
  }
  steps.push_back({"checking the repository", &T::Seal, "seal"});
  steps.push_back({"waiting for its users", &T::AwaitUsers});
  return steps;
}

Transfer::Steps Transfer::StepsWithoutSnapshot() const {
  using T = Transfer;
  const Step await_replica = {"waiting for its replica", &T::AwaitReplica};
  if (record_.settings().live())
    return {await_replica, {"backing up", &T::Upload, "upload_live"}};
  Steps steps = {{"backing up", &T::ReadSource, "warm_up"},
                 await_replica,
                 {"stopping its users", &T::StopUsers},
                 {"backing up the last changes", &T::Upload, "upload"},
                 {"starting its users", &T::ReleaseUsers}};
  if (IsNamedSeries(record_.series())) {
    steps.insert(steps.begin() + 1,
                 {{"waiting for its jobs", &T::AwaitJobs},
                  {"waiting for the other instances", &T::AwaitOthers}});
  }
  return steps;
}

// This does not look for the repository first, because restic 0.18 would wait a
// quarter of an hour for a missing bucket.
Transfer::Done Transfer::CreateRepository() {
  const bool may_be_unmounted =
      record_.needs_neighbor() && IsDirectory(record_.settings().repository());
  Done done = RunTask(source_,
                      {{"VOLUME_NEEDS_NEIGHBOR", may_be_unmounted ? "1" : ""}});
  if (absl::IsAlreadyExists(done.status())) return true;
  return done;
}

Transfer::Done Transfer::OpenRepository() {
  using T = Transfer;
  Done done = RunTask(source_);
  if (!done.ok() || !*done) return done;
  const absl::StatusOr<Repository> found = Repository::Parse(task_->lines());
  RETURN_IF_ERROR(found.status());
  if (!found->is_locked()) return true;
  const State& state = context_.engine.state;
  std::set<std::string> out_of_reach;
  for (const VolumeSeries& each : SeriesOf(state, record_.volume()))
    out_of_reach.insert(each.agent->id);
  for (const VolumeCopy* each : OtherReplicas())
    out_of_reach.insert(each->agent->id);
  // Where another cluster may write, an unknown agent's task may still run.
  if (record_.owner().own().empty() || !record_.owner().foreign().empty())
    out_of_reach.merge(found->LockingAgents());
  std::erase_if(out_of_reach, [&](const std::string& id) {
    const KnownAgent* known = state.agents.Find(id);
    return id == source_.agent->id || (known && known->listed);
  });
  const RepositoryLock* lock = found->LiveLock(out_of_reach);
  if (lock == nullptr)
    return Then({{"removing abandoned locks", &T::ReadSource, "unlock"}});
  if (task_->plan().repetition < kMaxLockPolls) {
    return Then(
        {{"waiting for another restic's lock", &T::AwaitLock}, steps_[step_]});
  }
  return client::Because(
      client::kCopyFailedCode,
      absl::UnavailableError(absl::StrCat(
          "a restic on ", lock->host,
          " keeps the repository locked; end it, or try again later")));
}

Transfer::Done Transfer::AwaitLock() { return Lasts(kLockPollInterval); }

// The other replicas go on without one that is down or unhealthy, so its data
// may be stale or broken. If none is healthy, or if no other need have the same
// data, any backup is better than none.
Transfer::Done Transfer::AwaitReplica() {
  const State& state = context_.engine.state;
  const RunSpecPtr app = ReplicatedUserOf(state, record_.volume());
  if (!app || volume_->IsServing()) return true;
  if (!replica_down_since_) replica_down_since_ = context_.Now();
  if (!record_.force() &&
      context_.Now() - *replica_down_since_ <= kWaitForReplica)
    return false;
  const InstanceSet& replicas = state.FindWorkload(app->id)->instances;
  if (record_.force() || replicas.Count(Availability::kAvailable) == 0 ||
      (!record_.has_service() && !HasPrimaryCheck(*app))) {
    if (!record_.doubtful()) {
      record_.add_warnings(
          "its replica was not healthy, so this backup displaces no good one");
    }
    record_.set_doubtful(true);
    return true;
  }
  return client::Because(
      client::kNotRunningCode,
      absl::FailedPreconditionError(
          "its replica is not healthy, and may have stale or broken data; back "
          "up "
          "the volume of a healthy replica, or add --force"));
}

Transfer::Done Transfer::RunCommand() {
  const records::BackupSettings& settings = record_.settings();
  const bool has_pipe = absl::StrContains(settings.before(), '|');
  if (!inquiry_) {
    std::vector<const Instance*> users = volume_->Users();
    if (settings.before_in().empty() && !record_.companions().empty()) {
      std::erase_if(users, [&](const Instance* each) {
        return !UsesVolume(*each, record_.volume());
      });
    }
    auto tasks = RunningTasksOf(users);
    if (!settings.before_in().empty())
      std::erase_if(tasks, [&](const auto& each) {
        return each.first != settings.before_in();
      });
    if (tasks.size() != 1) {
      return client::Because(
          client::kNotRunningCode,
          absl::FailedPreconditionError(
              tasks.empty()
                  ? "no task runs in which the command could run; check "
                    "the app and --in"
                  : "the volume has several users; name the app or "
                    "container for the command with --in"));
    }
    volumes::Question question;
    question.set_task_id(tasks.begin()->second);
    question.set_command("exec 2>&1; " +
                         backup::WithPipefail(settings.before()));
    inquiry_ = std::make_unique<HostInquiry>(context_, source_.agent, question);
  }
  RETURN_IF_ERROR(inquiry_->PollOrFail());
  if (Lasts(kStallWhileRunning))
    return client::Because(
        client::kCopyFailedCode,
        absl::DeadlineExceededError("the command of --before does not end"));
  const volumes::Answer* answer = inquiry_->answer();
  if (answer == nullptr || !answer->has_exit_code()) return false;
  const absl::string_view output = absl::StripAsciiWhitespace(answer->output());
  const int code = answer->exit_code();
  if (code != 0) {
    return client::Because(
        client::kCopyFailedCode,
        absl::AbortedError(absl::StrCat(
            "the command of --before exited with ", code, ": ", output,
            code == kKilledBySigpipe && has_pipe
                ? "a pipe was closed early; begin with 'set +o "
                  "pipefail;' to allow that"
                : "")));
  }
  if (has_pipe && !output.empty())
    record_.add_warnings(
        absl::StrCat("the command of --before said: ", output));
  return true;
}

Transfer::Done Transfer::BeginSnapshot() {
  if (!snapshot_) {
    volumes::Question question = volume_->WhereIs(record_.source());
    question.mutable_snapshot();
    snapshot_ =
        std::make_unique<HostInquiry>(context_, source_.agent, question);
    RETURN_IF_ERROR(snapshot_->PollOrFail());
  }
  const volumes::Answer* answer = snapshot_->answer();
  if (answer == nullptr) return false;
  if (std::ranges::count(answer->freezers(), "") > 0)
    return DoWithoutSnapshot(absl::UnimplementedError(
        "the agent on " + source_.agent->name() + " has no cgroups"));
  for (const volumes::Answer::Volume& each : answer->volumes())
    absl::StrAppend(&snapshot_directories_, each.snapshot_directory(), "\n");
  return Then({{"copying on its disk", &Transfer::CopyAhead, "copy_ahead"}});
}

Transfer::Done Transfer::RunSnapshotTask() {
  const volumes::Answer* answer = snapshot_->answer();
  if (answer == nullptr) return false;
  return RunTask(source_,
                 {{"VOLUME_COPIES", snapshot_directories_},
                  {"VOLUME_FREEZERS", absl::StrJoin(answer->freezers(), "\n")},
                  {"VOLUME_MAX_PAUSE",
                   absl::StrCat(record_.settings().max_pause_seconds())}});
}

Transfer::Done Transfer::CopyAhead() {
  Done done = RunSnapshotTask();
  if (!done.ok()) return DoWithoutSnapshot(done.status());
  return *done &&
         Then({{"waiting for the other instances", &Transfer::AnnouncePause},
               {"pausing its users for the last changes",
                &Transfer::TakeSnapshot, "snapshot"}});
}

// A replica that is down may be broken, and then this one has the only good
// data. So the pause waits only for a quick restart, and never so long
// that a schedule misses a period.
io::Duration Transfer::WaitBeforePause() const {
  for (const Workload* user : volume_->Workloads()) {
    for (const auto& [id, instance] : user->instances.all()) {
      if (instance.paused) return kWaitForOtherPauses;
    }
    // A deployment stops the replicas in turn, and each one returns.
    if (user->deploying) return kWaitForOtherPauses;
  }
  if (!record_.scheduled()) return kWaitBeforePause;
  return std::min<io::Duration>(
      kWaitBeforePause,
      std::chrono::seconds(record_.settings().every_seconds() / 4));
}

Transfer::Done Transfer::AnnouncePause() {
  if (IsNamedSeries(record_.series()) && volume_->CoversForAnother() &&
      !record_.force() && !Lasts(WaitBeforePause()))
    return false;
  Done is_healthy = AwaitReplica();
  if (!is_healthy.ok() || !*is_healthy) return is_healthy;
  SetPaused(true);
  return true;
}

Transfer::Done Transfer::TakeSnapshot() {
  Done done = RunSnapshotTask();
  if (done.ok() && !*done) return false;
  if (!done.ok() && !task_->Said("error"))
    return DoWithoutSnapshot(done.status());
  SetPaused(false);  // The agent answers with the users that it has now.
  if (snapshot_->answer() == nullptr) return false;
  if (HasUnfrozenUser(*snapshot_->answer(), *task_)) {
    if (task_->plan().repetition + 1 < kMaxPauses)
      return Then({steps_[step_ - 1], steps_[step_]});
    return client::Because(
        client::kNotRunningCode,
        absl::AbortedError("a user of the volume started or ended during each "
                           "pause; try again, or add --stop"));
  }
  if (!done.ok()) return DoWithoutSnapshot(done.status());
  if (double micros = 0;
      absl::SimpleAtod(task_->Said("paused").value_or(""), &micros))
    record_.set_paused_seconds(micros / std::micro::den);
  return Then({{"backing up", &Transfer::Upload, "upload_snapshot"}});
}

Transfer::Done Transfer::DoWithoutSnapshot(const absl::Status& cause) {
  if (!absl::IsUnimplemented(cause) && !absl::IsResourceExhausted(cause))
    return cause;
  if (absl::IsResourceExhausted(cause) && record_.settings().has_stop() &&
      !volume_->Users().empty()) {
    return client::Because(client::kNoRoomCode,
                           absl::ResourceExhaustedError(absl::StrCat(
                               cause.message(),
                               "; --stop needs no local copy, but stops its "
                               "users during the upload")));
  }
  ReleaseSnapshot();
  record_.add_warnings(absl::StrCat(
      "its users were stopped instead of a pause, because ", cause.message()));
  return Then(StepsWithoutSnapshot());
}

void Transfer::SetPaused(bool paused) {
  if (std::exchange(pauses_, paused) == paused) return;
  volume_->SetPaused(paused);
  volumes::Question changes;
  changes.mutable_snapshot()->set_excuse_seconds(
      paused
          ? record_.settings().max_pause_seconds() + kExcusedAfterPauseSeconds
          : 0);
  snapshot_->Amend(changes);
}

void Transfer::ReleaseSnapshot() {
  if (!snapshot_) return;
  SetPaused(false);
  volumes::Question changes;
  changes.mutable_snapshot()->set_release(true);
  std::exchange(snapshot_, nullptr)->Amend(changes);
}

Transfer::Done Transfer::Upload() {
  Done done = snapshot_ ? RunSnapshotTask() : RunTask(source_);
  if (!done.ok() || !*done) return done;
  // A file that a running app has deleted is not reported.
  if (const auto file = task_->Said("unreadable")) {
    return client::Because(client::kCopyFailedCode,
                           absl::DataLossError(absl::StrCat(
                               "a file cannot be read; check the disk of ",
                               source_.agent->name(), ": ", *file)));
  }
  unchanged_ = task_->Said("files") == "unchanged";
  is_empty_ = task_->Said("contents") == "none";
  record_.set_same_disk(task_->Said("disk") == "shared");
  if (!absl::SimpleAtoi(task_->Said("bytes").value_or(""), &volume_bytes_))
    return client::Because(
        client::kCopyFailedCode,
        absl::AbortedError("the task's report is incomplete; check its disk"));
  ReleaseSnapshot();
  return true;
}

Transfer::Done Transfer::Seal() {
  Done done = RunTask(
      source_,
      {{"VOLUME_CHECK", CheckedPart(record_.check_number(), volume_bytes_)},
       {"VOLUME_TAGS", TagsOfBackup(record_, unchanged_, is_empty_)}});
  if (!done.ok() || !*done) return done;
  record_.set_found_damage(task_->Said("check") == "failed");
  const auto found = Repository::Parse(task_->lines(), record_.owner());
  RETURN_IF_ERROR(found.status());
  const auto made = found->Find(BackupIdOf(record_), BackupSeriesOf(record_));
  if (!made.ok()) {
    return client::Because(
        client::kCopyFailedCode,
        absl::DataLossError(
            "the repository lacks a snapshot that was just written"));
  }
  // The repository may have outlived Marathon's record of the order.
  const int64_t last = found->LastOrder(BackupSeriesOf(record_));
  if (made->order < last && task_->plan().repetition == 0) {
    record_.set_order(last + 1);
    return Then({steps_[step_]});
  }
  const backup::Rivals rivals = found->RivalsIn(made->series);
  const bool is_append_only = task_->Said("removal") == "refused";
  const backup::Retention retention = rivals.Limit(
      {record_.found_damage() || is_append_only ? 0 : record_.settings().keep(),
       record_.settings().every_seconds()});
  auto [kept, foreign, forgotten] =
      found->Retain(*made, static_cast<int>(retention.keep), retention.every);
  if (rivals.one_may_run) forgotten.clear();
  record_.set_found_rival(rivals.one_runs);
  if (rivals.one_runs) {
    record_.add_warnings(
        absl::StrCat(problems::kSecondCopy, "; ", problems::kSecondCopyRemedy));
  }
  if (foreign.size() > rivals.backups.size())
    record_.add_warnings(backup::kSharedLocation);
  const int own = static_cast<int>(kept.size());
  kept.insert(kept.begin(), foreign.begin(), foreign.end());
  record_.mutable_kept_backups()->Assign(
      kept.end() - std::min(std::ssize(kept), kMaxListedBackups), kept.end());
  record_.set_foreign_count(std::max(0, record_.kept_backups_size() - own));
  if (record_.found_damage() || is_append_only) {
    record_.add_warnings(record_.found_damage() ? kDamageBesideBackup
                                                : backup::kRefusesDeletions);
    return true;
  }
  forgotten_ = std::move(forgotten);
  forgotten_.resize(std::min(forgotten_.size(), kMaxForgottenAtOnce));
  // A successor whose own attempt fails must not list the removed backups.
  SaveTransfer(context_, record_);
  return forgotten_.empty() ||
         Then({{"removing old backups", &Transfer::Forget, "forget"}});
}

Transfer::Done Transfer::Forget() {
  Done done =
      RunTask(source_, {{"VOLUME_SNAPSHOTS", absl::StrJoin(forgotten_, " ")}});
  if (done.ok()) return done;
  return client::WithCodes(
      absl::Status(done.status().code(),
                   absl::StrCat(done.status().message(),
                                "; the new backup is whole, and the next one "
                                "removes the old ones")),
      client::CodesOf(done.status()));
}

// The next backup of the same app must not stop a second instance.
Transfer::Done Transfer::AwaitUsers() {
  return !record_.was_serving() || volume_->IsServing() || Lasts(kWaitForUsers);
}

}  // namespace quorate::marathon
