#include "prod/cmd/mesos/hosts/backup_command.h"

#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/backup/cluster_backup.h"
#include "core/backup/registry_backup.h"
#include "core/store/backup_file.h"
#include "prod/cmd/mesos/hosts/backup_schedule.h"
#include "prod/cmd/mesos/hosts/host_files.h"

namespace quorate::prod {
namespace {

constexpr char kBackupUsage[] = R"(usage: mesos backup [flags] FILE
       mesos backup --every=TIME [--keep=N] [--after=COMMAND] DIRECTORY
       mesos backup --schedule | --unschedule | --if_due

Writes the state of the masters, Marathon and Chronos to FILE while they run. In
a cluster from 'mesos init', run it as root on a master host: FILE then also has
the cluster's keys and logins. 'mesos volume backup' saves the data of volumes.

  --no-with_marathon, --no-with_chronos
           for a cluster that does not run this program
  --force  replace FILE if it exists
  --every=TIME
           back up now, and have this host repeat it, such as every 1d
  --keep=N keep the last N files in DIRECTORY (default: 14)
  --after=COMMAND
           run this in bash, with each new file as $1, to copy it elsewhere
  --schedule
           show this host's schedule; exits with 3 if a backup is overdue
  --unschedule
           end it, and stop expecting backups of hosts that have left
  --if_due take the scheduled backup if it is due, as mesos-backup.timer does
)";

std::string FetchFramework(Session& session, Session::Client* client,
                           const std::string& name) {
  const absl::StatusOr<json::Value> answer =
      client == nullptr
          ? absl::NotFoundError(absl::StrCat("it was not found. ",
                                             session.search_error().message()))
          : session.Send(*client, {.target = backup::kBackupRoute,
                                   .headers = {{"Accept", "text/plain"}}});
  if (answer.ok()) return std::string(answer->AsString());
  session.Fail(
      absl::StrCat("cannot back up ", name, ": ", answer.status().message(),
                   "\nNothing was written. If the cluster has no ", name,
                   ", add --no-with_", absl::AsciiStrToLower(name), "."));
}

store::State ReadKeys(Session& session, const registry::RegistryState& state) {
  const std::optional<LocalMember> member = session.Check(ReadLocalMember());
  const auto is_this_host = [&](const auto& entry) {
    return entry.second.password_hash() ==
           member->identity.enrollment.password_hash;
  };
  if (!member || member->role != hosts::Role::kMaster ||
      std::ranges::none_of(state.hosts(), is_this_host)) {
    session.Fail(
        "this cluster cannot be restored without its keys; run 'mesos backup' "
        "as root on one of its master hosts");
  }
  io::Disk& disk = session.environment().disk();
  store::State keys = {{kSharedFilesKey, session.Check(disk.ReadFile(
                                             KeyPath(hosts::kSharedFile)))}};
  const hosts::Files generated = AllSettings({.role = member->role});
  for (const HostService& service : ServicesOf(member->role)) {
    if (service.settings.empty()) continue;
    for (const std::string& name : session.Check(disk.List(service.settings))) {
      const std::string path = absl::StrCat(service.settings, "/", name);
      if (generated.contains(path)) continue;
      std::string value =
          session.Check(disk.Stat(path)).type == io::FileInfo::Type::kDirectory
              ? "(a directory)"
              : session.Check(disk.ReadFile(path));
      absl::StripAsciiWhitespace(&value);
      if (name == kClusterNetworkKey) {
        keys[kClusterNetworkKey] = value;
      } else {
        absl::StrAppend(&keys[kAddedSettingsKey], path, ": ", value, "\n");
      }
    }
  }
  return keys;
}

void WriteBackup(Session& session, const std::string& file, bool with_marathon,
                 bool with_chronos) {
  backup::Parts parts;
  if (with_marathon)
    parts["Marathon"] =
        FetchFramework(session, session.FindMarathon(), "Marathon");
  if (with_chronos)
    parts["Chronos"] =
        FetchFramework(session, session.FindChronos(), "Chronos");
  // The registry is read last, so that it has the agents and the secrets that
  // the frameworks refer to.
  const auto masters = session.Master({.target = backup::kBackupRoute});
  if (absl::IsNotFound(masters.status())) {
    session.Fail(
        "the leading master is too old for this command; upgrade it, or use "
        "'mesos-log backup'");
  }
  parts[backup::kMastersPart] = session.Check(masters);
  const auto registry = session.Check(backup::RegistryBackup::Decode(*masters));
  if (!registry.state.hosts().empty()) {
    if (!with_marathon || !with_chronos)
      session.FailUsage(
          "a cluster from 'mesos init' cannot be restored without Marathon and "
          "Chronos; omit the flag");
    parts[kKeysPart] =
        store::EncodeBackup(kKeysPart, ReadKeys(session, registry.state));
  } else if (!registry.state.secrets().empty()) {
    session.Note(
        "the secrets in this backup need the masters' --secrets_key, which it "
        "does not have");
  }

  umask(S_IRWXG | S_IRWXO);
  const absl::Status written = session.environment().disk().WriteFileDurably(
      file, session.Check(backup::EncodeCluster(parts)));
  if (!written.ok()) session.Fail(written.message());
  std::vector<std::string> names;
  for (const auto& [name, bytes] : parts) names.push_back(name);
  session.Show(
      json::Value(json::Value::Object{{"file", json::Value(file)}}),
      {absl::StrCat("saved ", absl::StrJoin(names, ", "), " to ", file),
       "Keep it secret, and outside the cluster. It does not have the data of "
       "volumes; see 'mesos volume backups'."});
}

}  // namespace

void BackUpCluster(Session& session) {
  bool force = false, with_marathon = true, with_chronos = true;
  bool show = false, unschedule = false, if_due = false;
  std::optional<io::Duration> every;
  std::optional<int> keep;
  std::optional<std::string> after;
  session.AddFlag(&force, "force");
  session.AddFlag(&with_marathon, "with_marathon");
  session.AddFlag(&with_chronos, "with_chronos");
  session.AddFlag(&every, "every");
  session.AddFlag(&keep, "keep");
  session.AddFlag(&after, "after");
  session.AddFlag(&show, "schedule");
  session.AddFlag(&unschedule, "unschedule");
  session.AddFlag(&if_due, "if_due");
  const std::vector<std::string> words = session.Parse({kBackupUsage, 0, 1});
  if (show + unschedule + if_due + words.size() != 1 ||
      (every && words.empty()))
    session.FailUsage(
        "expected one of FILE, DIRECTORY with --every, --schedule, "
        "--unschedule and --if_due");
  if ((keep || after) && !every)
    session.FailUsage("--keep and --after need --every");
  const BackupWriter write = [&](const std::string& file) {
    WriteBackup(session, file, with_marathon, with_chronos);
  };
  if (show) return ShowBackupSchedule(session);
  if (unschedule) return UnscheduleBackups(session);
  if (if_due) return BackUpIfDue(session, write);
  if (words[0].empty()) session.FailUsage("the name of the file is empty");
  const std::string path =
      std::filesystem::absolute(words[0]).lexically_normal();
  if (every) {
    const BackupSchedule schedule{
        path, *every, keep.value_or(BackupSchedule().keep), after.value_or("")};
    if (schedule.every < std::chrono::minutes(10) || schedule.keep < 1)
      session.FailUsage(
          "--every must be at least 10mins, and --keep at least 1");
    return ScheduleBackups(session, schedule, write);
  }
  if (!force && PathExists(path))
    session.Fail(path + " exists; add --force to replace it");
  write(path);
}

}  // namespace quorate::prod
