// What the definitions of a team may ask for.
//
//   Demands demands;
//   demands.Add(Resource::kUser, "shop");
//   demands.AddHostPath("/srv/shop");
//   std::vector<std::string> refused = bounds.Refused(demands);

#ifndef QUORATE_CORE_SECURITY_RIGHTS_BOUNDS_H_
#define QUORATE_CORE_SECURITY_RIGHTS_BOUNDS_H_

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace quorate::rights {

enum class Resource {
  kUser,
  kRole,
  // Only the path itself is allowed. A task could put a symbolic link below it.
  kHostPath,
  kSecret,           // "shop" allows "shop" and "shop/db".
  kHostName,         // "*.shop.com" allows the names below shop.com.
  kDockerParameter,  // "KEY" allows any value, and "KEY=VALUE" only that one.
  kPrivilege,
  // "/shop" allows the cluster networks /shop and /shop/back. Other networks,
  // and "host" and "bridge", are bounded only if there is any entry.
  kNetwork,
  kLowPort,  // A load balancer's port below kFirstFreePort.
  kCertificate,
  kBalancerGroup,  // "*" allows all.
};
inline constexpr int kFirstFreePort = 1024;
inline constexpr Resource kResources[] = {
    Resource::kUser,        Resource::kRole,         Resource::kHostPath,
    Resource::kSecret,      Resource::kHostName,     Resource::kDockerParameter,
    Resource::kPrivilege,   Resource::kNetwork,      Resource::kLowPort,
    Resource::kCertificate, Resource::kBalancerGroup};

// The key of the resource's list in a team: "users".
absl::string_view KeyOf(Resource resource);

enum class Privilege {
  // A container of type DOCKER, in which the image chooses the user.
  kDocker,
  kPrivileged,
  kCustomExecutors,
  kLocalFiles,  // Fetching a file of the agent.
  kExternalVolumes,
  kHostIpc,
  kSeccomp,  // Another profile than the agent's, or none.
  kHaproxyTemplates,
  // A quota counts neither of these two.
  kLimitsAboveRequests,
  kUnsizedVolumes,
  kUdpPorts,    // A published one hides that port of every host's own programs.
  kContainers,  // Confined containers, as any user; see confinement.h.
  kBuilds,      // Building images on the hosts, as root.
  kCloudMetadata,  // Reaching 169.254.0.0/16 from the cluster network.
};

// What one definition asks for.
class Demands {
 public:
  void Add(Resource resource, absl::string_view value);
  void Add(Privilege privilege);
  // A relative path is in the sandbox, and asks for nothing.
  void AddHostPath(absl::string_view path);
  void AddUri(absl::string_view uri);
  void AddDockerParameter(absl::string_view key, absl::string_view value);
  // Adds the items of `other.all()`.
  void AddAll(const Demands& other);
  // Says that every process of the definition runs in an image.
  void SetInImage() { in_image_ = true; }

  bool Has(Privilege privilege) const;
  bool in_image() const { return in_image_; }
  // Only a task on a cluster network downloads through its own network.
  bool DownloadsOnHost() const;
  const std::set<std::pair<Resource, std::string>>& all() const { return all_; }

 private:
  std::set<std::pair<Resource, std::string>> all_;
  bool in_image_ = false;
  bool downloads_ = false;
};

// Allows nothing at first.
class Bounds {
 public:
  // InvalidArgument, with the expected form, for an entry that nothing matches.
  absl::Status Allow(Resource resource, const std::string& entry);

  const std::set<std::string>& entries(Resource resource) const;
  bool Has(Privilege privilege) const;

  // One phrase for each demand that is not allowed: "'root' in \"users\"".
  std::vector<std::string> Refused(const Demands& demands) const;

  // Allows the cluster networks at and below a group of the team.
  void AllowNetworksOf(const std::string& group) { groups_.insert(group); }

 private:
  bool NeedsNoEntry(const std::string& network) const;

  std::map<Resource, std::set<std::string>> entries_;
  std::set<std::string> groups_;
};

// Whether `path` is `parent` or lies below it. Neither ends in a slash, except
// for the root "/".
bool IsAtOrBelow(absl::string_view path, absl::string_view parent);

// Whether a team's entry includes `path`. The entry "/shop-*" also includes
// /shop-blog.
bool EntryIncludes(absl::string_view entry, absl::string_view path);

// Users' text in single quotes, printable and of a bounded length.
std::string QuotedText(absl::string_view text);

}  // namespace quorate::rights

#endif  // QUORATE_CORE_SECURITY_RIGHTS_BOUNDS_H_
