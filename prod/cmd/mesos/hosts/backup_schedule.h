// Scheduled backups of the cluster. They need a master host's keys, so that
// host keeps the schedule, and mesos-backup.timer asks every few minutes
// whether one is due. A backup that fails or is missed is therefore repeated.

#ifndef QUORATE_PROD_CMD_MESOS_HOSTS_BACKUP_SCHEDULE_H_
#define QUORATE_PROD_CMD_MESOS_HOSTS_BACKUP_SCHEDULE_H_

#include <functional>
#include <string>

#include "prod/cmd/mesos/session.h"

namespace quorate::prod {

struct BackupSchedule {
  std::string directory;
  io::Duration every{};
  int keep = 14;
  std::string after;  // A shell command, or empty.
};

// Writes a backup to the file, or ends the command.
using BackupWriter = std::function<void(const std::string& file)>;

// Takes the first backup, and stores the schedule only if that succeeds.
void ScheduleBackups(Session& session, const BackupSchedule& schedule,
                     const BackupWriter& write);
void BackUpIfDue(Session& session, const BackupWriter& write);
// Exits with 3 if there is no schedule, or a backup is overdue.
void ShowBackupSchedule(Session& session);
void UnscheduleBackups(Session& session);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_HOSTS_BACKUP_SCHEDULE_H_
