// What `mesos init`, `join` and `leave` keep in /etc and /var/lib.
//
// The directory of keys appears in one step before anything else is written,
// and disappears after all else is removed. While it exists, the host belongs
// to that cluster, and a repeated command continues the interrupted one.

#ifndef QUORATE_PROD_CMD_MESOS_HOSTS_HOST_FILES_H_
#define QUORATE_PROD_CMD_MESOS_HOSTS_HOST_FILES_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "prod/cmd/mesos/hosts/services.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {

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
bool PathExists(const std::string& path);

// Requires root and systemd, and excludes the other commands of this kind.
absl::StatusOr<UniqueFd> LockHost();

struct LocalMember {
  hosts::Identity identity;
  hosts::Role role = hosts::Role::kAgent;
  std::string authority;  // The certificate.
  std::vector<io::Endpoint> masters;
};
// Has no value if this host has neither founded nor joined a cluster.
absl::StatusOr<std::optional<LocalMember>> ReadLocalMember();

// Writes to the directory of keys. A file in a subdirectory is never replaced,
// because the operator may have edited it. The first keys of a trial also
// record what the work directories hold.
absl::Status InstallKeys(hosts::Files files);
// Writes the LogSettings, and those others that are missing.
absl::Status InstallSettings(const HostPlan& plan);

// Removes the settings and the keys, and moves the content of each work
// directory into its subdirectory `archive`. With `keep_keys`, the directory of
// keys only gets `archive` as a suffix. An empty `archive` moves no data.
absl::Status RemoveHostFiles(hosts::Role role, const std::string& archive,
                             bool keep_keys);
inline constexpr char kArchivePrefix[] = "left-";
// Deletes what a trial has added to the work directories, after it has detached
// whatever is mounted there. Returns the paths that were there before, and
// stay.
absl::StatusOr<std::vector<std::string>> DeleteDataOfTrial(hosts::Role role);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_HOSTS_HOST_FILES_H_
