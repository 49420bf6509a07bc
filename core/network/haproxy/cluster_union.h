// Joins the services of two clusters while apps move between them.
//
// An app that both have is one app: it has the labels and ports of the current
// cluster, and the servers of both. The last answer of each cluster is saved
// with HAProxy's configuration, so a silent cluster keeps its servers even
// through a restart, while the other one is followed.

#ifndef QUORATE_CORE_NETWORK_HAPROXY_CLUSTER_UNION_H_
#define QUORATE_CORE_NETWORK_HAPROXY_CLUSTER_UNION_H_

#include <array>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "core/network/discovery/service.h"

namespace quorate::haproxy {

class ClusterUnion {
 public:
  enum Cluster { kCurrent, kOld };

  // `saved_config` is the haproxy.cfg of the previous run, or empty.
  explicit ClusterUnion(absl::string_view saved_config);

  // Returns the union, which lives as long as this object. Returns null while
  // the other cluster has not answered and may own servers of `saved_config`,
  // which happens only if that was saved without Comments.
  const discovery::Services* Update(Cluster cluster,
                                    const discovery::Services& services);

  // Lines for haproxy.cfg, from which the constructor restores both clusters.
  std::string Comments() const;

 private:
  std::array<std::optional<discovery::Services>, 2> clusters_;
  discovery::Services joined_;
};

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_NETWORK_HAPROXY_CLUSTER_UNION_H_
