// The files and flags of a secured cluster, as `mesos security init` makes
// them. Each program has a directory of its own with all that it needs.

#ifndef QUORATE_PROD_PLATFORM_SECURITY_CLUSTER_FILES_H_
#define QUORATE_PROD_PLATFORM_SECURITY_CLUSTER_FILES_H_

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "prod/platform/security/certificates.h"

namespace quorate::prod {

// The names and addresses of one machine. The first names its files.
using Host = std::vector<std::string>;

// Content by relative path.
using ClusterFiles = std::map<std::string, std::string>;

// Everything but the hosts' certificates: secrets, ACLs and the authority.
ClusterFiles MakeSharedFiles(const Identity& authority);

// PROGRAM/HOST.pem and PROGRAM/HOST.key for each program.
absl::StatusOr<ClusterFiles> MakeHostFiles(const Identity& authority,
                                           const Host& host, int days);

// The flags of each program on `host`, if the files are below `directory`.
std::vector<std::pair<std::string, std::vector<std::string>>> ProgramFlags(
    const std::string& directory, const std::string& host);

// The environment of `mesos` and `mesos-execute`.
std::map<std::string, std::string> ClientVariables(
    const std::string& directory);

// An entry of a credentials file, with the secret hashed.
std::string HashedEntry(const std::string& principal,
                        const std::string& secret);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_PLATFORM_SECURITY_CLUSTER_FILES_H_
