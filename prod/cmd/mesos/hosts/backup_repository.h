// Backups of the cluster in a restic repository, beside those of its volumes.
// Their schedule is stored in the cluster. mesos-backup.timer runs on each
// master host, and that of the leading master takes the backups that are due.
// A snapshot has the file that `mesos backup FILE` writes, and the built
// images.

#ifndef QUORATE_PROD_CMD_MESOS_HOSTS_BACKUP_REPOSITORY_H_
#define QUORATE_PROD_CMD_MESOS_HOSTS_BACKUP_REPOSITORY_H_

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "prod/cmd/mesos/session.h"

namespace quorate::prod {

// Those that are left out are taken from the stored schedule.
struct RepositoryFlags {
  std::optional<std::string> repository;
  std::optional<std::string> secret;
  std::optional<std::string> password_file;
  std::vector<std::string> secret_env;
  std::optional<io::Duration> every;
  std::optional<std::string> at;
  std::optional<int> keep;
};

// Takes a backup. With `every`, it stores the schedule if that succeeds.
void BackUpToRepository(Session& session, const RepositoryFlags& flags);

// These return no value or false if the cluster has no stored schedule.
bool BackUpToRepositoryIfDue(Session& session);
bool UnscheduleRepository(Session& session);
struct ShownSchedule {
  json::Value json;
  std::string line;
  bool is_overdue = false;
};
// Without `needs_answer`, it only warns if the masters do not answer.
std::optional<ShownSchedule> DescribeRepositorySchedule(Session& session,
                                                        bool needs_answer);

// True if the master of this host stores any built image.
bool HasBuiltImages();

struct DownloadedBackup {
  std::string path;
  // Puts its built images into the work directory of a master that does not
  // run yet. It is null if there are none.
  std::function<void(const std::string& work_dir)> download_images;
};
// Downloads the backup `id`, which may be "latest", into `directory`. restic
// gets this process's variables.
DownloadedBackup DownloadBackup(Session& session, const std::string& repository,
                                const std::string& password_file,
                                const std::string& id,
                                const std::string& directory);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_HOSTS_BACKUP_REPOSITORY_H_
