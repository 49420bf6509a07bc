// A cluster with Marathon, a client of its API, and what really runs on the
// agents.
//
// A task with the variable STATUS is a web server: while it runs, it answers
// every request on $PORT0 with that status, and a request for /ready with the
// value of READY.

#ifndef QUORATE_SCENARIOS_MARATHON_MARATHON_CLUSTER_H_
#define QUORATE_SCENARIOS_MARATHON_MARATHON_CLUSTER_H_

#include <functional>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/http/server.h"
#include "core/base/json/value.h"
#include "core/marathon/engine/engine.h"
#include "core/marathon/marathon.h"
#include "sim/cluster.h"
#include "sim/cluster/frameworks/api_client.h"
#include "sim/cluster/frameworks/framework_host_group.h"

namespace quorate::scenarios {

// The command of a task, as its agent runs it.
struct RunningCommand {
  sim::AgentNode* agent = nullptr;
  std::map<std::string, std::string> env;
  std::unique_ptr<http::Server> server;
  std::unique_ptr<io::Acceptor> acceptor;
};

class MarathonCluster {
 public:
  // Agent i has the attribute rack:r0 or rack:r1, for even and odd i. Returns
  // when Marathon has subscribed.
  explicit MarathonCluster(sim::World& world, int agents = 3,
                           const marathon::MarathonOptions& options = {});
  ~MarathonCluster();

  // `body` is JSON with single quotes in place of double ones.
  http::Response Call(const std::string& method, const std::string& target,
                      absl::string_view body = "");
  json::Value Get(const std::string& target);
  // Creates or updates an app with small resources and a command that never
  // ends, unless `fields` has its own. Returns the deployment's id, and fails
  // the run if there is none.
  std::string Put(const std::string& id, absl::string_view fields,
                  absl::string_view query = "");

  // Empty while there is no leader.
  const marathon::State& state();
  const marathon::Workload& workload(const std::string& id);
  std::string WaitReason(const std::string& id);
  bool Ended(const std::string& deployment,
             marathon::DeploymentOutcome::Result result);
  bool Succeeded(const std::string& deployment);

  // The commands of an app or pod that run now; with `version`, only those
  // whose variable V has that value.
  std::vector<RunningCommand*> Running(const std::string& id,
                                       const std::string& version = "");
  int Count(const std::string& id, const std::string& version = "");
  // The times at which the commands of an app or pod were started.
  const std::vector<io::Instant>& Starts(const std::string& id);

  // Called after each start and end of a command.
  std::function<void()> on_change;
  // Called before a task answers a request.
  std::function<void()> on_request;

  sim::Cluster cluster;
  sim::FrameworkHostGroup marathon;
  sim::ApiClient client;

 private:
  void Observe(sim::AgentNode& agent);
  void OnCommand(sim::AgentNode& agent, const io::ContainerSpec& spec);

  sim::World& world_;
  const marathon::State no_state_;
  const marathon::Workload no_workload_;
  std::vector<std::function<void()>> unhook_;
  std::map<std::string, sim::Process*> servers_;   // By agent name.
  std::map<std::string, RunningCommand> running_;  // By agent and container.
  std::map<std::string, std::vector<io::Instant>> starts_;
};

// Restarts the masters with an ACL that refuses every framework `role`.
void RefuseRole(MarathonCluster& c, const std::string& role);

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_MARATHON_MARATHON_CLUSTER_H_
