// What `mesos init`, `join` and `leave` keep in /etc and /var/lib.
//
// The directory of keys appears in one step before anything else is written,
// and disappears after all else is removed. While it exists, the host belongs
// to that cluster, and a repeated command continues the interrupted one.

#ifndef QUORATE_CORE_CLI_COMMANDS_HOSTS_HOST_FILES_H_
#define QUORATE_CORE_CLI_COMMANDS_HOSTS_HOST_FILES_H_

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/cli/commands/hosts/services.h"
#include "core/cli/commands/session.h"

namespace quorate::cli::commands {

// These are in the directory of keys. The first holds the cluster's network,
// and exists only on the host that has founded the cluster.
inline constexpr char kFounderFile[] = "host/founder";
// The logs have been formed, so empty replicas must not form new ones.
inline constexpr char kFormedFile[] = "host/formed";
// The cluster has let this host go; only its own files remain to be removed.
inline constexpr char kLeavingFile[] = "host/leaving";
// Identifies the backup until `mesos restore` has finished.
inline constexpr char kRestoringFile[] = "host/restoring";
// The cluster is from `mesos restore --trial`. All its hosts have this file.
inline constexpr char kTrialFile[] = "agent/trial";
inline constexpr char kAdminLoginFile[] = "admin/credential.json";

std::string KeyPath(absl::string_view name);
// False for a file that this user may not see. Any other error ends the
// command, since these files decide whether data is kept.
bool HasKeyFile(Session& session, absl::string_view name);
// Creates it and its parents durably. Only its owner may enter it.
absl::Status MakePrivateDirectory(io::LocalHost& host, const std::string& path);
// Removes a file or a tree durably. It need not exist.
absl::Status RemoveDurably(io::LocalHost& host, const std::string& path);
// `time` as a part of a file's name.
std::string TimeInName(io::WallTime time);

// Requires root and systemd, and excludes the other commands of this kind.
absl::StatusOr<std::unique_ptr<io::FileLock>> LockHost(io::LocalHost& host);

struct LocalMember {
  hosts::Identity identity;
  hosts::Role role = hosts::Role::kAgent;
  std::string authority;  // The certificate.
  std::vector<io::Endpoint> masters;
};
// Has no value if this host has neither founded nor joined a cluster.
absl::StatusOr<std::optional<LocalMember>> ReadLocalMember(io::LocalHost& host);

// Writes to the directory of keys. A file in a subdirectory is never replaced,
// because the operator may have edited it. The first keys of a trial also
// record what the work directories hold.
absl::Status InstallKeys(io::LocalHost& host, hosts::Files files);
// Writes the LogSettings, and those others that are missing.
absl::Status InstallSettings(io::LocalHost& host, const HostPlan& plan);

// Removes the settings and the keys, and moves the content of each work
// directory into its subdirectory `archive`. With `keep_keys`, the directory of
// keys only gets `archive` as a suffix. An empty `archive` moves no data.
absl::Status RemoveHostFiles(io::LocalHost& host, hosts::Role role,
                             const std::string& archive, bool keep_keys);
// Deletes the keys that an interrupted command has left beside their directory.
// Returns whether there were any.
absl::StatusOr<bool> RemoveDraftKeys(io::LocalHost& host);
inline constexpr char kArchivePrefix[] = "left-";
// Deletes what a trial has added to the work directories, after it has detached
// whatever is mounted there. Returns the paths that were there before, and
// stay.
absl::StatusOr<std::vector<std::string>> DeleteDataOfTrial(io::LocalHost& host,
                                                           hosts::Role role);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_HOSTS_HOST_FILES_H_
