#include "core/cli/commands/hosts/backup_command.h"

#include <functional>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/cli/commands/hosts/backup_repository.h"
#include "core/cli/commands/hosts/backup_schedule.h"
#include "core/cli/commands/hosts/host_files.h"

namespace quorate::cli::commands {
namespace {

void WriteBackup(Session& session, BackedUpFrameworks with,
                 const std::string& file, const registry::Operation& addition) {
  const auto made =
      MakeBackup(session, *NewBackupHost(session), with, addition);
  session.host().SetFileMask(077);
  const absl::Status written =
      session.host().disk().WriteFileDurably(file, made.bytes);
  if (!written.ok()) session.Fail(written.message());
  if (HasBuiltImages(session.host()))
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
  const BackupFlags flags(session);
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
      session.Check(session.host().AbsolutePath(flags.words[0]));
  if (flags.every) {
    return ScheduleBackups(
        session,
        {path, *flags.every, flags.keep.value_or(BackupSchedule().keep),
         flags.after.value_or("")},
        write);
  }
  if (!flags.force && session.host().Exists(path))
    session.Fail(path + " exists; add --force to replace it");
  write(path, {});
}

}  // namespace quorate::cli::commands
