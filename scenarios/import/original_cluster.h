// A cluster with real agents that is exported for `mesos simulate`, and on
// which the same events can then be carried out.
//
// Agent i is the host "n<i>" in the zone "z<i % 3>", and master i shares its
// host. A task serves once it has run for $WARM_UP seconds. From then on, it
// answers on $PORT0 with 200, and before that it does so only for /alive.

#ifndef QUORATE_SCENARIOS_IMPORT_ORIGINAL_CLUSTER_H_
#define QUORATE_SCENARIOS_IMPORT_ORIGINAL_CLUSTER_H_

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/base/http/server.h"
#include "core/marathon/marathon.h"
#include "sim/cluster.h"
#include "sim/cluster/frameworks/api_client.h"
#include "sim/cluster/frameworks/framework_host_group.h"
#include "sim/models/provisioning/remote.h"
#include "sim/simulate/report/report.pb.h"
#include "sim/simulate/snapshot/snapshot.h"

namespace quorate::scenarios {

class OriginalCluster {
 public:
  // The serving instances of an app since the export.
  struct Served {
    int before = 0;
    int fewest = 0;
    int now = 0;
    io::Duration last_change{};
  };

  // Each agent has one of `cpus`, such as "cpus:4". They join in a random
  // order.
  OriginalCluster(sim::World& world, const std::vector<std::string>& cpus,
                  const marathon::MarathonOptions& options = {});
  ~OriginalCluster();

  // The bodies are JSON with single quotes. A refusal fails the run.
  std::string CallMarathon(const std::string& method, const std::string& target,
                           const std::string& body = "");
  void PutApp(const std::string& id, const std::string& fields,
              int warm_up = 0);
  void AddPod(const std::string& id, int instances, int warm_up);
  void AddJob(const std::string& name, const std::string& fields);
  // Gives the deployments time, and cancels those that do not finish.
  void Settle();

  // `mesos export`.
  void Export();
  // `mesos simulate` for that export. The report always has an outcome.
  whatif::Report Predict(std::vector<std::string> arguments);

  void Lose(size_t host);
  void Drain(size_t host);

  const std::map<std::string, Served>& served() const { return served_; }
  // The hosts of an app's instances, or of a job's runs.
  std::vector<size_t> HostsOf(const std::string& name) const;
  sim::Cluster& cluster() { return cluster_; }

  sim::World& world;

 private:
  struct Command {
    std::string owner;
    std::string container;
    size_t host = 0;
    bool serves = false;
    io::Timer warm_up;
    std::unique_ptr<http::Server> server;
    std::unique_ptr<io::Acceptor> acceptor;
  };

  void StartAgent(size_t host, const std::string& cpus);
  void OnCommand(size_t host, io::Environment& process,
                 const io::ContainerSpec& spec);
  void SetServing(Command& command, bool serves);
  std::string Call(sim::FrameworkHostGroup& group, const std::string& method,
                   const std::string& target, const std::string& body);

  sim::Remote remote_;
  sim::Cluster cluster_;
  sim::FrameworkHostGroup marathon_;
  sim::FrameworkHostGroup chronos_;
  sim::ApiClient client_;
  std::vector<std::function<void()>> unhook_;
  std::map<std::string, Command> commands_;  // By task id.
  std::map<std::string, Served> served_;
  whatif::Snapshot snapshot_;
  io::Instant exported_at_;
};

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_IMPORT_ORIGINAL_CLUSTER_H_
