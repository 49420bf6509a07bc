// The instances of one highly available framework in a simulated cluster.
//
//   Cluster c(world, {.frameworks = 0});
//   ShellGroup cron(world, c, {.name = "Cron", .store = StoreKind::kLog},
//                   NewCron);
//   ShellNode& old = cron.AwaitLeader(60s);
//   old.Kill();
//   cron.AwaitLeaderOtherThan(old, 60s);

#ifndef QUORATE_SIM_FRAMEWORKS_SHELL_GROUP_H_
#define QUORATE_SIM_FRAMEWORKS_SHELL_GROUP_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "sim/cluster.h"
#include "sim/frameworks/shell_node.h"

namespace quorate::sim {

enum class StoreKind { kLog, kZooKeeper };

// Either kind, by the world's seed.
StoreKind AnyStore(World& world);

struct ShellGroupOptions {
  // ShellOptions::name. The hosts of "Cron" are cron0, cron1, ..., and its
  // ZooKeeper path is /cron.
  std::string name;
  StoreKind store = StoreKind::kLog;
  int instances = 3;
  uint16_t port = 8080;
  // Far below the defaults, so that short runs split batches and take
  // snapshots. At most 16 KiB, because the log's segments are small, too.
  size_t max_record_bytes = 8 << 10;
  size_t snapshot_slack_bytes = 32 << 10;
  // Adjusts the options of each instance before its first start.
  std::function<void(shell::ShellOptions&)> configure = nullptr;
};

class ShellGroup {
 public:
  // A ZooKeeper session that expires, a new one, and the election.
  static constexpr io::Duration kLeaderBound = std::chrono::seconds(60);

  // Starts the instances. The cluster owns them and outlives the group. What
  // `factory` refers to must outlive the cluster.
  ShellGroup(World& world, Cluster& cluster, const ShellGroupOptions& options,
             const shell::FrameworkFactory& factory);
  // Clears the hooks of the instances.
  ~ShellGroup();

  const std::vector<ShellNode*>& instances() const { return instances_; }
  ShellNode& Any(io::Random& random) const {
    return *instances_[random.Below(instances_.size())];
  }
  // The instance that leads in the highest epoch; null if none does.
  ShellNode* Leader() const;
  // The first instance other than `node`.
  ShellNode& Other(const ShellNode& node) const;

  // The result is arbitrary if the run has failed.
  ShellNode& AwaitLeader(io::Duration at_most = kLeaderBound);
  ShellNode& AwaitLeaderOtherThan(const ShellNode& old,
                                  io::Duration at_most = kLeaderBound);

 private:
  ShellNode& Await(const ShellNode* old, io::Duration at_most);

  World& world_;
  const std::string name_;
  std::vector<ShellNode*> instances_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_FRAMEWORKS_SHELL_GROUP_H_
