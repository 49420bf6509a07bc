#include "prod/cmd/mesos/hosts/backup_command.h"

#include <sys/stat.h>

#include <filesystem>
#include <functional>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "prod/cmd/mesos/hosts/backup_repository.h"
#include "prod/cmd/mesos/hosts/backup_schedule.h"
#include "prod/cmd/mesos/hosts/host_files.h"

namespace quorate::prod {
namespace {

void WriteBackup(Session& session, cli::commands::BackedUpFrameworks with,
                 const std::string& file, const registry::Operation& addition) {
  const auto made =
      MakeBackup(session, *NewBackupHost(session), with, addition);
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

}  // namespace

void BackUpCluster(Session& session) {
  // A master encodes its whole state before it answers.
  session.set_default_timeout(session.framework_timeout());
  const cli::commands::BackupFlags flags(session);
  const BackupWriter write =
      std::bind_front(WriteBackup, std::ref(session), flags.with);
  if (flags.repository)
    return BackUpToRepository(session, *NewBackupHost(session), flags);
  if (flags.show) return ShowBackupSchedule(session);
  if (flags.unschedule) return UnscheduleBackups(session);
  if (flags.if_due) return BackUpIfDue(session, write);
  if (flags.words[0].empty())
    session.FailUsage("the name of the file is empty");
  const std::string path =
      std::filesystem::absolute(flags.words[0]).lexically_normal();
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
