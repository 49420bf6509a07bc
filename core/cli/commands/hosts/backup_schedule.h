// Scheduled backups of the cluster to a directory of one master host, which
// keeps that schedule; backup_repository.h has the other kind. A timer asks
// every few minutes whether one is due, so a backup that fails or is missed is
// repeated.

#ifndef QUORATE_CORE_CLI_COMMANDS_HOSTS_BACKUP_SCHEDULE_H_
#define QUORATE_CORE_CLI_COMMANDS_HOSTS_BACKUP_SCHEDULE_H_

#include <functional>
#include <string>

#include "core/cli/commands/session.h"
#include "core/coordination/registry/registrar.h"

namespace quorate::cli::commands {

struct BackupSchedule {
  std::string directory;
  io::Duration every{};
  int keep = 14;
  std::string after;  // A shell command, or empty.
};

// Writes a backup to the file, or ends the command. See MakeBackup.
using BackupWriter = std::function<void(const std::string& file,
                                        const registry::Operation& addition)>;

// Takes the first backup, and stores the schedule only if that succeeds.
void ScheduleBackups(Session& session, const BackupSchedule& schedule,
                     const BackupWriter& write);
// The remaining functions also cover the schedule that is stored in the
// cluster.
void BackUpIfDue(Session& session, const BackupWriter& write);
// Exits with 3 if there is no schedule, or a backup is overdue.
void ShowBackupSchedule(Session& session);
void UnscheduleBackups(Session& session);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_HOSTS_BACKUP_SCHEDULE_H_
