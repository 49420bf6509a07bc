// `mesos backup`, apart from the files and programs of its host.
//
// The schedule of backups to a repository is stored in the cluster.
// mesos-backup.timer runs on each master host, and that of the leading master
// takes the backups that are due.

#ifndef QUORATE_CORE_CLI_COMMANDS_BACKUP_COMMANDS_H_
#define QUORATE_CORE_CLI_COMMANDS_BACKUP_COMMANDS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/cli/commands/session.h"
#include "core/coordination/backup/cluster_repository.h"
#include "core/coordination/registry/registrar.h"
#include "core/coordination/store/store.h"
#include "core/protocol/wire/built_images.h"

namespace quorate::cli::commands {

struct RepositoryAccess {
  std::string repository;
  // One of these two has the password.
  std::string secret;
  std::string password_file;
  std::vector<std::string> secret_env;  // Each is VARIABLE=SECRET.
};

// The host on which the command runs. Any method may end the command.
class BackupHost {
 public:
  virtual ~BackupHost() = default;

  // Empty unless it has joined a cluster.
  virtual std::string Name() = 0;
  virtual int64_t UnixSeconds() = 0;
  // Sends a request about the stored schedule to the leading master.
  virtual absl::StatusOr<std::string> AskAboutSchedule(
      const http::Request& request) = 0;
  // Adds the part that only a cluster from `mesos init` has.
  virtual void AddKeys(const registry::RegistryState& state,
                       store::State& parts) = 0;
  virtual bool HasImage(const wire::BuiltImage& image) = 0;
  // `state` has the secrets. The result is valid until the next call.
  virtual backup::Restic& Open(const RepositoryAccess& access,
                               const registry::RegistryState& state) = 0;
};

struct BackedUpFrameworks {
  bool marathon = true;
  bool chronos = true;
};

struct BackupFlags {
  // Reads and checks the command line.
  explicit BackupFlags(Session& session);

  std::vector<std::string> words;
  BackedUpFrameworks with;
  bool force = false, show = false, unschedule = false, if_due = false;
  std::optional<std::string> after;
  // Those that are left out are taken from the stored schedule.
  std::optional<std::string> repository;
  std::optional<std::string> secret;
  std::optional<std::string> password_file;
  std::vector<std::string> secret_env;
  std::optional<io::Duration> every;
  std::optional<std::string> at;
  std::optional<int> keep;
};

struct ClusterBackup {
  std::string bytes;
  std::vector<std::string> part_names;
  registry::RegistryState registry;
};
// `addition` changes only the backup's copy of the registry, and may be empty.
ClusterBackup MakeBackup(Session& session, BackupHost& host,
                         BackedUpFrameworks with,
                         const registry::Operation& addition);

// Takes a backup. With `every`, it stores the schedule if that succeeds.
void BackUpToRepository(Session& session, BackupHost& host,
                        const BackupFlags& flags);

// These return no value or false if the cluster has no stored schedule.
bool BackUpToRepositoryIfDue(Session& session, BackupHost& host);
bool UnscheduleRepository(Session& session, BackupHost& host);
struct ShownSchedule {
  json::Value json;
  std::string line;
  bool is_overdue = false;
};
// Without `needs_answer`, it only warns if the masters do not answer.
std::optional<ShownSchedule> DescribeRepositorySchedule(Session& session,
                                                        BackupHost& host,
                                                        bool needs_answer);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_BACKUP_COMMANDS_H_
