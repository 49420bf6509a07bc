// The instances of one highly available framework in a simulated cluster.
//
//   Cluster c(world, {.frameworks = 0});
//   FrameworkHostGroup cron(world, c, {.name = "Cron", .store =
//   StoreKind::kLog},
//                   NewCron);
//   FrameworkHostNode& old = cron.AwaitLeader(60s);
//   old.Kill();
//   cron.AwaitLeaderOtherThan(old, 60s);

#ifndef QUORATE_SIM_CLUSTER_FRAMEWORKS_FRAMEWORK_HOST_GROUP_H_
#define QUORATE_SIM_CLUSTER_FRAMEWORKS_FRAMEWORK_HOST_GROUP_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "sim/cluster.h"
#include "sim/cluster/frameworks/framework_host_node.h"

namespace quorate::sim {

enum class StoreKind { kLog, kZooKeeper };

// Either kind, by the world's seed.
StoreKind AnyStore(World& world);

struct FrameworkHostGroupOptions {
  // FrameworkHostOptions::name. The hosts of "Cron" are cron0, cron1, ..., and
  // its ZooKeeper path is /cron.
  std::string name;
  StoreKind store = StoreKind::kLog;
  int instances = 3;
  uint16_t port = 8080;
  // Far below the defaults, so that short runs split batches and take
  // snapshots. At most 16 KiB, because the log's segments are small, too.
  size_t max_record_bytes = 8 << 10;
  size_t snapshot_slack_bytes = 32 << 10;
  // Adjusts the options of each instance before its first start.
  std::function<void(framework_host::FrameworkHostOptions&)> configure =
      nullptr;
};

class FrameworkHostGroup {
 public:
  // A ZooKeeper session that expires, a new one, and the election.
  static constexpr io::Duration kLeaderBound = std::chrono::seconds(60);

  // Starts the instances. The cluster owns them and outlives the group. What
  // `factory` refers to must outlive the cluster.
  FrameworkHostGroup(World& world, Cluster& cluster,
                     const FrameworkHostGroupOptions& options,
                     const framework_host::FrameworkFactory& factory);
  // Clears the hooks of the instances.
  ~FrameworkHostGroup();

  const std::vector<FrameworkHostNode*>& instances() const {
    return instances_;
  }
  FrameworkHostNode& Any(io::Random& random) const {
    return *instances_[random.Below(instances_.size())];
  }
  // The instance that leads in the highest epoch; null if none does.
  FrameworkHostNode* Leader() const;
  // The first instance other than `node`.
  FrameworkHostNode& Other(const FrameworkHostNode& node) const;

  // The result is arbitrary if the run has failed.
  FrameworkHostNode& AwaitLeader(io::Duration at_most = kLeaderBound);
  FrameworkHostNode& AwaitLeaderOtherThan(const FrameworkHostNode& old,
                                          io::Duration at_most = kLeaderBound);

 private:
  FrameworkHostNode& Await(const FrameworkHostNode* old, io::Duration at_most);

  World& world_;
  const std::string name_;
  std::vector<FrameworkHostNode*> instances_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CLUSTER_FRAMEWORKS_FRAMEWORK_HOST_GROUP_H_
