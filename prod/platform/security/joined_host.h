// The production side of founding and joining a cluster; see core/hosts.

#ifndef QUORATE_PROD_PLATFORM_SECURITY_JOINED_HOST_H_
#define QUORATE_PROD_PLATFORM_SECURITY_JOINED_HOST_H_

#include <map>
#include <string>
#include <vector>

#include "core/hosts/files.h"
#include "core/hosts/joiner.h"
#include "prod/platform/security/certificates.h"

namespace quorate::prod {

// `clock` and `plain` outlive the result and its networks.
hosts::Trust TlsTrust(io::Clock& clock, io::Network& plain,
                      const std::string& other_server_name = "");

// Makes an authority, all secrets, and the files of the first host. Its master
// records that host when it first leads.
absl::StatusOr<hosts::Files> FoundCluster(
    const hosts::Identity& identity, io::WallTime now,
    io::Duration certificate_lifetime = hosts::kDefaultLifetime,
    const hosts::Files& more_shared = {});

// By the name of a program's subdirectory: its flags for security, and its
// --master or --marathon.
std::map<std::string, std::vector<std::string>> JoinedHostFlags(
    const std::string& directory, hosts::Role role);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_PLATFORM_SECURITY_JOINED_HOST_H_
