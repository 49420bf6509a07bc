// What differs between the kinds of stores that --repository may name.

#ifndef QUORATE_CORE_COORDINATION_BACKUP_LOCATION_H_
#define QUORATE_CORE_COORDINATION_BACKUP_LOCATION_H_

#include <string>

#include "absl/strings/match.h"
#include "absl/strings/string_view.h"

namespace quorate::backup {

inline constexpr char kRefusesDeletions[] =
    "the repository refuses deletions, so all backups stay; remove old ones "
    "with a login that may, as in 'restic forget --keep-within=30d --prune'";

inline constexpr char kSshRemedy[] =
    "on every host, give root a key for that server, and add the server to "
    "/etc/ssh/ssh_known_hosts";

// restic may end before it has passed on what ssh says.
inline bool IsSshRefused(absl::string_view errors) {
  return absl::StrContains(errors, "unable to start the sftp session");
}

// The location of the restic repository `name`.
inline std::string RepositoryBelow(std::string location,
                                   const std::string& name) {
  if (location.ends_with('/')) location.pop_back();
  const size_t colon = location.find(':');
  const std::string kind = location.substr(0, colon);
  // In these stores, a second colon separates the bucket from the path.
  if (colon == location.rfind(':')) {
    if (kind == "b2") return location + ":" + name;
    if (kind == "azure" || kind == "gs" || kind == "swift") location += ':';
  }
  return location + "/" + name;
}

}  // namespace quorate::backup

#endif  // QUORATE_CORE_COORDINATION_BACKUP_LOCATION_H_
