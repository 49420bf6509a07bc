// The setup that the scenarios of the shell and the store share.

#ifndef QUORATE_SCENARIOS_STORE_KEY_VALUE_CLUSTER_H_
#define QUORATE_SCENARIOS_STORE_KEY_VALUE_CLUSTER_H_

#include <string>

#include "absl/strings/str_cat.h"
#include "scenarios/store/key_value.h"
#include "sim/cluster.h"
#include "sim/cluster/frameworks/api_client.h"
#include "sim/cluster/frameworks/framework_host_group.h"

namespace quorate::scenarios {

struct KeyValueCluster {
  KeyValueCluster(sim::World& world, sim::StoreKind store, int instances = 3)
      : framework(world),
        cluster(world,
                {.masters = 1, .quorum = 1, .agents = 0, .frameworks = 0}),
        group(world, cluster,
              {.name = KeyValue::kName, .store = store, .instances = instances},
              framework.factory()),
        client(world, cluster.network()) {}

  // The target of a new change of `key`.
  std::string Target(const std::string& key) {
    return absl::StrCat("/change?id=", ++changes, "&put=", key);
  }
  // Returns the HTTP status.
  int Put(const sim::FrameworkHostNode& node, const std::string& key,
          const std::string& value) {
    return client.Call(node.address(), "POST", Target(key), value).status;
  }
  http::Response Get(const sim::FrameworkHostNode& node,
                     const std::string& key) {
    return client.Call(node.address(), "GET", "/value?key=" + key);
  }

  KeyValue framework;
  sim::Cluster cluster;
  sim::FrameworkHostGroup group;
  sim::ApiClient client;
  int changes = 0;
};

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_STORE_KEY_VALUE_CLUSTER_H_
