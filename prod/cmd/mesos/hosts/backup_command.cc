#include "prod/cmd/mesos/hosts/backup_command.h"

#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <functional>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/backup/cluster_backup.h"
#include "core/backup/registry_backup.h"
#include "core/store/backup_file.h"
#include "prod/cmd/mesos/hosts/backup_repository.h"
#include "prod/cmd/mesos/hosts/backup_schedule.h"
#include "prod/cmd/mesos/hosts/client_removal.h"
#include "prod/cmd/mesos/hosts/host_files.h"

namespace quorate::prod {
namespace {

constexpr char kBackupUsage[] = R"(usage: mesos backup [flags] FILE
       mesos backup --repository=URL --secret=NAME [--every=TIME] [flags]
       mesos backup --every=TIME [--keep=N] [--after=COMMAND] DIRECTORY
       mesos backup --schedule | --unschedule | --if_due

Writes the state of the masters, Marathon and Chronos to FILE while they run. In
a cluster from 'mesos init', run it as root on a master host: FILE then also has
the cluster's keys and logins. 'mesos volume backup' saves the data of volumes.

  --no-with_marathon, --no-with_chronos
           for a cluster that does not run this program
  --force  replace FILE if it exists
  --repository=URL, --secret=NAME, --password_file=PATH,
  --secret_env=VARIABLE=SECRET
           write to a restic repository, as 'mesos volume backup' does;
           such a backup also has the built images
  --every=TIME
           back up now, and repeat it, such as every 1d. A repository's schedule
           is stored in the cluster, and that of a DIRECTORY on this host
  --at=HH:MM
           for a repository: the time of day, in UTC
  --keep=N keep the last N scheduled backups (default: 14)
  --after=COMMAND
           run this in bash, with each new file as $1, to copy it elsewhere
  --schedule
           show the cluster's schedule and this host's;
           exits with 3 if a backup is overdue
  --unschedule
           end both, and stop expecting backups of hosts that have left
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

void WriteBackup(Session& session, BackedUpFrameworks with,
                 const std::string& file, const registry::Operation& addition) {
  const ClusterBackup made = MakeBackup(session, with, addition);
  umask(S_IRWXG | S_IRWXO);
  const absl::Status written =
      session.environment().disk().WriteFileDurably(file, made.bytes);
  if (!written.ok()) session.Fail(written.message());
  if (HasBuiltImages())
    session.Note(
        "warning: only a backup with --repository has the built images");
  session.Show(
      json::Value(json::Value::Object{{"file", json::Value(file)}}),
      {absl::StrCat("saved ", absl::StrJoin(made.part_names, ", "), " to ",
                    file),
       "Keep it secret, and outside the cluster. It does not have the data of "
       "volumes; see 'mesos volume backups'."});
}

struct BackupFlags : RepositoryFlags {
  void AddTo(Session& session) {
    session.AddFlag(&force, "force");
    session.AddFlag(&with.marathon, "with_marathon");
    session.AddFlag(&with.chronos, "with_chronos");
    session.AddFlag(&every, "every");
    session.AddFlag(&at, "at");
    session.AddFlag(&keep, "keep");
    session.AddFlag(&after, "after");
    session.AddFlag(&show, "schedule");
    session.AddFlag(&unschedule, "unschedule");
    session.AddFlag(&if_due, "if_due");
    session.AddFlag(&repository, "repository");
    session.AddFlag(&secret, "secret");
    session.AddFlag(&password_file, "password_file");
    session.AddListFlag(&secret_env, "secret_env");
  }

  void Check(Session& session, size_t words) const {
    if (show + unschedule + if_due + repository.has_value() + words != 1 ||
        (every && words == 0 && !repository))
      session.FailUsage(
          "expected one of FILE, --repository, DIRECTORY with --every, "
          "--schedule, --unschedule and --if_due");
    if (!repository && (secret || password_file || !secret_env.empty() || at))
      session.FailUsage(
          "--secret, --password_file, --secret_env and --at need --repository");
    if (repository && (after || force || !with.marathon || !with.chronos))
      session.FailUsage(
          "--after, --force and --no-with_... do not apply to --repository");
    if (at && !every) session.FailUsage("--at needs --every");
    if ((keep || after) && !every && !repository)
      session.FailUsage("--keep and --after need --every");
    if (every && (*every < std::chrono::minutes(10) || keep.value_or(1) < 1))
      session.FailUsage(
          "--every must be at least 10mins, and --keep at least 1");
  }

  BackedUpFrameworks with;
  bool force = false, show = false, unschedule = false, if_due = false;
  std::optional<std::string> after;
};

}  // namespace

ClusterBackup MakeBackup(Session& session, BackedUpFrameworks with,
                         const registry::Operation& addition) {
  backup::Parts parts;
  if (with.marathon)
    parts["Marathon"] =
        FetchFramework(session, session.FindMarathon(), "Marathon");
  if (with.chronos)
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
  auto registry = session.Check(backup::RegistryBackup::Decode(*masters));
  if (addition.ByteSizeLong() > 0) {
    RequireOk(session, registry.state.Apply(addition));
    parts[backup::kMastersPart] = registry.Encode();
  }
  if (!registry.state.hosts().empty()) {
    if (!with.marathon || !with.chronos)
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
  std::vector<std::string> names;
  for (const auto& [name, bytes] : parts) names.push_back(name);
  return {session.Check(backup::EncodeCluster(parts)), std::move(names),
          std::move(registry.state)};
}

void BackUpCluster(Session& session) {
  BackupFlags flags;
  flags.AddTo(session);
  const std::vector<std::string> words = session.Parse({kBackupUsage, 0, 1});
  flags.Check(session, words.size());
  const BackupWriter write =
      std::bind_front(WriteBackup, std::ref(session), flags.with);
  if (flags.repository) return BackUpToRepository(session, flags);
  if (flags.show) return ShowBackupSchedule(session);
  if (flags.unschedule) return UnscheduleBackups(session);
  if (flags.if_due) return BackUpIfDue(session, write);
  if (words[0].empty()) session.FailUsage("the name of the file is empty");
  const std::string path =
      std::filesystem::absolute(words[0]).lexically_normal();
  if (flags.every) {
    return ScheduleBackups(
        session,
        {path, *flags.every, flags.keep.value_or(BackupSchedule().keep),
         flags.after.value_or("")},
        write);
  }
  if (!flags.force && PathExists(path))
    session.Fail(path + " exists; add --force to replace it");
  write(path, {});
}

}  // namespace quorate::prod
