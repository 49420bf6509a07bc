// The three logs of a master's host, and what an operator does with them.

#ifndef QUORATE_SIM_USER_MODEL_MASTER_HOST_H_
#define QUORATE_SIM_USER_MODEL_MASTER_HOST_H_

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/coordination/backup/cluster_backup.h"
#include "sim/cluster/stack/product.h"
#include "sim/world/process_disk.h"

namespace quorate::sim::stack::model {

// A master, a Marathon or a Chronos.
struct LogServer {
  bool leads() const;
  // A metric of its log, such as "log/epoch". The server must be running.
  double Metric(const std::string& name) const;
  // Whether its log waits for changes that it lacks.
  bool ReportsLoss() const;
  std::string log_directory() const { return work_dir + "/replicated_log"; }
  // Access to its files in which no time passes.
  ProcessDisk Disk() const;

  Node* node;
  std::string part;  // Its name in a backup.
  io::Endpoint address;
  std::string work_dir;
};
// The master comes first, and then Marathon and Chronos.
using MasterHost = std::vector<LogServer>;
MasterHost MasterHostOf(Product& product, size_t index);

// The disks of all programs at one moment.
class Snapshots {
 public:
  explicit Snapshots(Product& product);
  // Gives the server its disk of that moment, and restarts it if it has run.
  void Revert(const LogServer& server) const;
  const FileSystem::NodePtr& DiskOf(const Node& node) const {
    return disks_.at(node.name());
  }

 private:
  std::map<std::string, FileSystem::NodePtr> disks_;  // By the node's name.
};

// A further machine with the programs and flags of the first master host. It
// has no agent, and the cluster's checkers do not watch it. It starts switched
// off.
class SpareHost {
 public:
  SpareHost(World& world, Product& product, int number);

  const MasterHost& servers() const { return servers_; }
  const std::string& ip() const { return servers_[0].address.ip; }
  void Boot();
  void PowerOff();
  // Lets it reach the hosts of the cluster, or not. The user always reaches it.
  void Connect(bool is_connected);

  WebhookServer webhook;

 private:
  Product& product_;
  std::vector<std::unique_ptr<Node>> nodes_;
  MasterHost servers_;
};

// Runs a tool on `host` until it calls `done`. `start` returns its state.
using ToolDone = std::function<void(const absl::Status&)>;
absl::Status RunTool(Host& host,
                     const std::function<std::shared_ptr<void>(
                         io::Environment&, const ToolDone& done)>& start);

// As `mesos recover` does for a log that lacks changes.
absl::Status AcceptLoss(const LogServer& server);

// Writes the server's part of a backup as a log beside its present one.
absl::Status Unpack(const backup::Parts& parts, const LogServer& server,
                    io::Random& random);
// Stops the server, and replaces its log with the unpacked one or with none.
absl::Status ReplaceLog(const LogServer& server, bool is_unpacked);

}  // namespace quorate::sim::stack::model

#endif  // QUORATE_SIM_USER_MODEL_MASTER_HOST_H_
