// The files and flags of a secured cluster, as `mesos security init` makes
// them. Each program has a directory of its own with all that it needs.

#ifndef QUORATE_CORE_SECURITY_FOUNDING_CLUSTER_FILES_H_
#define QUORATE_CORE_SECURITY_FOUNDING_CLUSTER_FILES_H_

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "core/hosts/files.h"
#include "io/random.h"

namespace quorate::founding {

// The names and addresses of one machine. The first names its files.
using Host = std::vector<std::string>;

// In all that follows, `random` is Environment::random() itself, which cannot
// be predicted.

// 192 random bits as hexadecimal digits.
std::string NewSecret(io::Random& random);

// Everything but the hosts' certificates: secrets, ACLs and the authority.
hosts::Files MakeSharedFiles(const hosts::Authority& authority,
                             io::Random& random);

// PROGRAM/HOST.pem and PROGRAM/HOST.key for each program.
absl::StatusOr<hosts::Files> MakeHostFiles(const hosts::Pki& pki,
                                           const hosts::Authority& authority,
                                           const Host& host, int days);

// The flags of each program on `host`, if the files are below `directory`.
std::vector<std::pair<std::string, std::vector<std::string>>> ProgramFlags(
    const std::string& directory, const std::string& host);

// The environment of `mesos` and `mesos-execute`.
std::map<std::string, std::string> ClientVariables(
    const std::string& directory);

// An entry of a credentials file, with the secret hashed.
std::string HashedEntry(const std::string& principal, const std::string& secret,
                        io::Random& random);

}  // namespace quorate::founding

#endif  // QUORATE_CORE_SECURITY_FOUNDING_CLUSTER_FILES_H_
