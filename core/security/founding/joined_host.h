// The keys of a cluster that `mesos init` founds, and the flags with which its
// programs use them; see core/hosts.

#ifndef QUORATE_CORE_SECURITY_FOUNDING_JOINED_HOST_H_
#define QUORATE_CORE_SECURITY_FOUNDING_JOINED_HOST_H_

#include <map>
#include <string>
#include <vector>

#include "core/hosts/files.h"

namespace quorate::founding {

// Makes an authority, all secrets, and the files of the first host. Its master
// records that host when it first leads. `random` is Environment::random()
// itself.
absl::StatusOr<hosts::Files> FoundCluster(
    const hosts::Pki& pki, io::Random& random, const hosts::Identity& identity,
    io::WallTime now,
    io::Duration certificate_lifetime = hosts::kDefaultLifetime,
    const hosts::Files& more_shared = {});

// By the name of a program's subdirectory: its flags for security, and its
// --master or --marathon.
std::map<std::string, std::vector<std::string>> JoinedHostFlags(
    const std::string& directory, hosts::Role role);

}  // namespace quorate::founding

#endif  // QUORATE_CORE_SECURITY_FOUNDING_JOINED_HOST_H_
