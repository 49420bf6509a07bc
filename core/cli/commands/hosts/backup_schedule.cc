#include "core/cli/commands/hosts/backup_schedule.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <map>
#include <optional>
#include <ranges>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "core/base/json/writer.h"
#include "core/cli/commands/hosts/backup_repository.h"
#include "core/cli/commands/hosts/client_removal.h"
#include "core/cli/commands/hosts/host_files.h"
#include "core/cli/commands/hosts/units.h"
#include "core/coordination/backup/cluster_backup.h"
#include "core/coordination/backup/cluster_repository.h"
#include "core/coordination/backup/retention.h"
#include "core/coordination/backup/schedule.h"
#include "core/coordination/registry/records.h"
#include "core/protocol/client/decode.h"
#include "core/protocol/problems/problems.pb.h"

namespace quorate::cli::commands {
namespace {

constexpr char kScheduleFile[] = "host/backup-schedule.json";
constexpr char kBackupTimer[] = "mesos-backup.timer";
constexpr char kBackupTime[] = "-%Y-%m-%d-%H%M%S.backup";

struct StoredSchedule {
  static constexpr char kSubject[] = "the schedule of backups";

  std::string directory;
  int64_t every_seconds = 0;
  int64_t keep = 0;
  std::string after;
  int64_t last_success = 0;  // Seconds since 1970.
  int64_t since = 0;  // When this host began. Release 3.3 did not record that.

  // Each success begins a period.
  backup::Schedule times() const {
    return backup::Schedule::OfCluster(every_seconds, last_success);
  }

  void Read(const client::Field& in) {
    in.Required("directory", directory);
    in.Required("everySeconds", every_seconds);
    in.Required("keep", keep);
    in.Required("after", after);
    in.Required("lastSuccess", last_success);
    in.Optional("since", since);
  }

  std::string Text() const {
    std::string text;
    json::JsonWriter out(&text);
    out.StartObject().Key("directory").String(directory);
    out.Key("everySeconds").Int(every_seconds).Key("keep").Int(keep);
    out.Key("since").Int(since);
    out.Key("after")
        .String(after)
        .Key("lastSuccess")
        .Int(last_success)
        .EndObject();
    return text;
  }
};

int64_t UnixSeconds(Session& session) {
  return session.clock().WallNow().time_since_epoch() / std::chrono::seconds(1);
}

[[noreturn]] void FailWithoutSchedule(Session& session) {
  session.Fail("this host takes no backups; see 'mesos backup --help'",
               Session::kFailed);
}

StoredSchedule ReadSchedule(Session& session) {
  const auto text = session.host().disk().ReadFile(KeyPath(kScheduleFile));
  if (absl::IsNotFound(text.status())) FailWithoutSchedule(session);
  StoredSchedule schedule =
      session.Check(client::DecodeText<StoredSchedule>(text));
  if (schedule.every_seconds <= 0)
    session.Fail("this host's schedule of backups is invalid; set it again");
  return schedule;
}

// The masters list a backup that is overdue. An interval of 0 ends that, also
// for the hosts that have left. Returns false, with a warning, if they were not
// told.
bool ReportSchedule(Session& session, const StoredSchedule& schedule) {
  const std::optional<LocalMember> member =
      session.Check(ReadLocalMember(session.host()));
  if (!member) return true;
  std::string body;
  json::JsonWriter out(&body);
  out.StartObject().Key("host").String(member->identity.enrollment.name);
  out.Key("everySeconds").Int(schedule.every_seconds);
  out.Key("lastSuccess").Int(schedule.last_success).EndObject();
  const absl::Status sent =
      session
          .Master({.method = "PUT",
                   .target = "/ui/backup-schedule",
                   .headers = {{"Content-Type", "application/json"}},
                   .body = body})
          .status();
  if (sent.ok()) return true;
  session.Note(absl::StrCat(
      "warning: the masters have not learned of this",
      schedule.every_seconds == 0 ? ", so repeat it later: " : " yet: ",
      sent.message()));
  return false;
}

// Hosts may share a directory, so each removes only its own files. A host of
// another cluster may have had the same name.
void RemoveOldBackups(Session& session, const StoredSchedule& schedule,
                      const std::string& prefix, const std::string& newest,
                      const std::string& cluster) {
  io::Disk& disk = session.host().disk();
  std::map<absl::Time, std::string> files;
  for (const std::string& name : session.Check(disk.List(schedule.directory))) {
    const std::string path = absl::StrCat(schedule.directory, "/", name);
    absl::Time time;
    if (path != newest && path.size() == newest.size() &&
        path.starts_with(prefix) &&
        absl::ParseTime(kBackupTime, path.substr(prefix.size()), &time,
                        nullptr))
      files[time] = path;
  }
  std::vector<std::string> paths;
  std::vector<backup::Retained> earlier;
  for (const auto& [time, path] : std::views::reverse(files)) {
    const absl::StatusOr<std::string> bytes = disk.ReadFile(path);
    if (!bytes.ok()) {
      session.Note(
          absl::StrCat("warning: keeping ", path,
                       ", which cannot be read: ", bytes.status().message()));
      continue;
    }
    const auto maker = backup::ClusterOfBackup(*bytes);
    paths.push_back(path);
    // The command of --after may have encrypted the file in its place.
    earlier.push_back(
        {.period = absl::ToUnixSeconds(time),
         .is_own = maker.ok() ? *maker == cluster
                              : absl::ToUnixSeconds(time) >= schedule.since});
  }
  if (!std::ranges::all_of(earlier, &backup::Retained::is_own))
    session.Note(absl::StrCat("warning: ", backup::kSharedLocation));
  for (const size_t i :
       backup::Displaced({.period = schedule.last_success}, earlier,
                         {schedule.keep, schedule.every_seconds}))
    RequireOk(session, disk.Remove(paths[i]));
}

void TakeScheduledBackup(Session& session, StoredSchedule schedule,
                         const BackupWriter& write) {
  io::Disk& disk = session.host().disk();
  const std::string prefix =
      absl::StrCat(schedule.directory, "/", session.host().Name());
  schedule.last_success = UnixSeconds(session);
  const std::string file =
      prefix + absl::FormatTime(kBackupTime,
                                absl::FromUnixSeconds(schedule.last_success),
                                absl::UTCTimeZone());
  // A cluster that is restored from the file reports the loss of the schedule.
  problems::BackupSchedule record;
  record.set_every_seconds(schedule.every_seconds);
  record.set_last_success(schedule.last_success);
  registry::Operation addition;
  if (const auto member = session.Check(ReadLocalMember(session.host()))) {
    registry::PutRecord(
        backup::kHostSchedulePrefix + member->identity.enrollment.name, record,
        addition);
  }
  write(file, addition);
  const auto cluster =
      backup::ClusterOfBackup(session.Check(disk.ReadFile(file)));
  absl::Status status = cluster.status();
  if (status.ok() && !schedule.after.empty()) {
    status = RunHostTool(session, {"bash", "-eo", "pipefail", "-c",
                                   schedule.after, "--after", file})
                 .status();
  }
  if (!status.ok()) {
    // The repeated attempts must neither fill the disk nor push good files out.
    const std::string failed = prefix + ".failed";
    RequireOk(session, disk.Rename(file, failed));
    session.Fail(absl::StrCat("the backup has failed, and is kept as ", failed,
                              ": ", status.message()));
  }
  RequireOk(session,
            disk.WriteFileDurably(KeyPath(kScheduleFile), schedule.Text()));
  ReportSchedule(session, schedule);
  RemoveOldBackups(session, schedule, prefix, file, *cluster);
}

void FailAsOverdue(Session& session) {
  session.Note("a backup is overdue; see 'journalctl -u mesos-backup'");
  session.Exit(Session::kFailed);
}

void WarnOfOwnDisk(Session& session, const StoredSchedule& schedule) {
  if (!schedule.after.empty() ||
      !session.host().AreOnOneDisk(hosts::kDefaultDirectory,
                                   schedule.directory))
    return;
  session.Note(
      absl::StrCat("warning: ", schedule.directory,
                   " is on this host's own disk, and is lost with it; mount "
                   "another disk there, or copy each file away with --after"));
}

}  // namespace

void ScheduleBackups(Session& session, const BackupSchedule& schedule,
                     const BackupWriter& write) {
  const auto lock = LockHost(session.host());
  RequireOk(session, lock.status());
  if (!session.Check(ReadLocalMember(session.host()))) {
    session.Fail(
        "only a host from 'mesos init' or 'mesos join' keeps a schedule; run "
        "'mesos backup FILE' from cron");
  }
  if (!session.host().disk().List(schedule.directory).ok())
    session.Fail(schedule.directory +
                 " is not a directory; create or mount it");
  StoredSchedule stored{schedule.directory,
                        schedule.every / std::chrono::seconds(1), schedule.keep,
                        schedule.after};
  // This command also replaces a schedule that cannot be read.
  const auto former = client::DecodeText<StoredSchedule>(
      session.host().disk().ReadFile(KeyPath(kScheduleFile)));
  stored.since = former.ok() && former->directory == stored.directory
                     ? former->since
                     : UnixSeconds(session);
  TakeScheduledBackup(session, stored, write);
  RequireOk(session, session.host().units().Enable({kBackupTimer}));
  RequireOk(session, session.host().units().Start({kBackupTimer}));
  WarnOfOwnDisk(session, stored);
  session.Progress(
      "This host now repeats the backup; see 'mesos backup --schedule'.");
}

void BackUpIfDue(Session& session, const BackupWriter& write) {
  if (!HasKeyFile(session, kScheduleFile)) {
    if (!BackUpToRepositoryIfDue(session, *NewBackupHost(session)))
      FailWithoutSchedule(session);
    return;
  }
  const StoredSchedule schedule = ReadSchedule(session);
  ReportSchedule(session, schedule);
  if (schedule.times().IsDue(schedule.last_success, UnixSeconds(session))) {
    const auto lock = LockHost(session.host());
    RequireOk(session, lock.status());
    TakeScheduledBackup(session, ReadSchedule(session), write);
  }
  BackUpToRepositoryIfDue(session, *NewBackupHost(session));
}

void ShowBackupSchedule(Session& session) {
  const bool has_own = HasKeyFile(session, kScheduleFile);
  const auto stored = DescribeRepositorySchedule(
      session, *NewBackupHost(session), /*needs_answer=*/!has_own);
  if (stored && has_own) session.Progress(stored->line);
  if (stored && !has_own) {
    session.Show(stored->json, {stored->line});
    if (stored->is_overdue) FailAsOverdue(session);
    return;
  }
  const StoredSchedule schedule = ReadSchedule(session);
  const int64_t now = UnixSeconds(session);
  const int64_t age = std::abs(now - schedule.last_success);
  session.Show(
      session.Check(json::Parse(schedule.Text())),
      {absl::StrCat("every ",
                    absl::FormatDuration(absl::Seconds(schedule.every_seconds)),
                    " to ", schedule.directory, ", keeping ", schedule.keep,
                    "; the last one is ",
                    absl::FormatDuration(absl::Seconds(age)), " old")});
  WarnOfOwnDisk(session, schedule);
  if (schedule.times().IsOverdue(schedule.last_success, now) ||
      (stored && stored->is_overdue))
    FailAsOverdue(session);
}

void UnscheduleBackups(Session& session) {
  const auto lock = LockHost(session.host());
  RequireOk(session, lock.status());
  const bool reported = ReportSchedule(session, {});
  if (reported && UnscheduleRepository(session, *NewBackupHost(session)))
    session.Progress("The cluster takes no more backups to its repository.");
  if (!HasKeyFile(session, kScheduleFile)) {
    if (!reported) session.Fail("this host has no schedule to end");
    return session.Show(json::Value(json::Value::Object{}),
                        {"This host takes no backups, and none are expected of "
                         "hosts that have left."});
  }
  const StoredSchedule schedule = ReadSchedule(session);
  // The timer runs on, since the cluster may get a schedule of its own.
  RequireOk(session, session.host().units().Disable({kBackupTimer}));
  RequireOk(session, RemoveDurably(session.host(), KeyPath(kScheduleFile)));
  session.Show(json::Value(json::Value::Object{}),
               {"This host takes no more backups. Its files stay in " +
                schedule.directory});
}

}  // namespace quorate::cli::commands
