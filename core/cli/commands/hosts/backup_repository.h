// What `mesos backup` and `mesos restore` need of their host: its keys, its
// built images, and restic. core/coordination/backup has the decisions.

#ifndef QUORATE_CORE_CLI_COMMANDS_HOSTS_BACKUP_REPOSITORY_H_
#define QUORATE_CORE_CLI_COMMANDS_HOSTS_BACKUP_REPOSITORY_H_

#include <functional>
#include <memory>
#include <string>

#include "core/cli/commands/backup_commands.h"
#include "core/cli/commands/session.h"

namespace quorate::cli::commands {

std::shared_ptr<BackupHost> NewBackupHost(Session& session);

// True if the master of this host stores any built image.
bool HasBuiltImages(io::LocalHost& host);

struct DownloadedBackup {
  std::string path;
  // Puts its built images into the work directory of a master that does not
  // run yet. It is null if there are none.
  std::function<void(const std::string& work_dir)> download_images;
};
// Downloads the backup `id`, which may be "latest", into `directory`. restic
// gets this process's variables, and writes nothing to the repository.
DownloadedBackup DownloadBackup(Session& session, const std::string& repository,
                                const std::string& password_file,
                                const std::string& id,
                                const std::string& directory);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_HOSTS_BACKUP_REPOSITORY_H_
