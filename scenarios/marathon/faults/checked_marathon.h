// Connects a simulated Marathon to its checkers, and changes its apps over HTTP
// as a user would.

#ifndef QUORATE_SCENARIOS_MARATHON_FAULTS_CHECKED_MARATHON_H_
#define QUORATE_SCENARIOS_MARATHON_FAULTS_CHECKED_MARATHON_H_

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "scenarios/marathon/faults/task_servers.h"
#include "sim/checkers/marathon/acknowledged_changes.h"
#include "sim/checkers/marathon/backends.h"
#include "sim/checkers/marathon/canary_limits.h"
#include "sim/checkers/marathon/decisions.h"
#include "sim/checkers/marathon/resident_volumes.h"
#include "sim/checkers/marathon/running_tasks.h"
#include "sim/cluster/frameworks/api_client.h"
#include "sim/cluster/frameworks/framework_host_group.h"
#include "sim/cluster/network/haproxy_node.h"
#include "sim/models/provisioning/remote.h"

namespace quorate::scenarios {

struct TestApp {
  std::string id = "/web";
  int revision = 1;  // A part of the command.
  int instances = 1;
  double minimum_health = 1;
  double over_capacity = 1;
  // The operator and value of a constraint on the host name, as JSON strings.
  std::string constraint = "";
  // With a health check, a task becomes healthy two seconds after its start.
  bool health_check = false;
  // Its tasks fail at once, and its deployment is rolled back: after 20 s,
  // unless it is verified or has canaries.
  bool crashes = false;
  int inactive_after_seconds = 0;
  int expunge_after_seconds = 0;
  bool verified = false;  // It is sent with verify=true.
  int canaries = 0;
  int promote_seconds = 0;  // 0 waits for a request.
  bool balanced = false;    // HAProxy serves it.
  // Marathon probes it over HTTP. This needs CheckedMarathon::ServeHttp.
  bool probed = false;
  std::string dependency = "";
  // This needs CheckedMarathon::EnableProvisioning. A resident app ignores it.
  std::string image = "";
  // A resident app or pod needs this many times the usual memory and volume. An
  // app also has this many ports.
  int size = 1;

  // Apps in the group /db have a persistent volume. They ignore `over_capacity`
  // and the two timeouts.
  bool resident() const { return id.starts_with("/db/"); }
  // An id with "/pod" is a pod with a second container. It ignores the four
  // fields above.
  static bool IsPod(const std::string& id) {
    return id.find("/pod") != id.npos;
  }

  std::string Command() const;
  std::string ToJson() const;
};

class CheckedMarathon {
 public:
  static constexpr char kName[] = "Marathon";
  static framework_host::FrameworkFactory Factory(
      bool replace_on_suspicion = false);

  // The HTTP status, once there is one; 0 if the connection failed.
  using Outcome = std::shared_ptr<const std::optional<int>>;

  // All arguments outlive this object, and no request may be answered after it.
  CheckedMarathon(sim::World& world, sim::Cluster& cluster,
                  sim::FrameworkHostGroup& group, sim::ApiClient& client);
  ~CheckedMarathon();

  Outcome Put(const sim::FrameworkHostNode& via, const TestApp& app,
              bool force = false);
  Outcome Delete(const sim::FrameworkHostNode& via, const std::string& app,
                 bool force);
  // Makes `apps` the only members of the group `id`.
  void PutGroup(const sim::FrameworkHostNode& via, const std::string& id,
                const std::vector<TestApp>& apps, bool force);
  void KillTask(const sim::FrameworkHostNode& via,
                const sim::RunningTasks::Task& task, bool wipe = false);
  // Destroys the volumes that are now kept of the deleted `app`.
  void Purge(const sim::FrameworkHostNode& via, const std::string& app);
  Outcome Promote(const sim::FrameworkHostNode& via, const std::string& app,
                  bool force);

  // Restarts the agents with the launch steps that persistent volumes need.
  void EnableVolumes();
  // The same, with the images of `remote`, which outlives the cluster.
  void EnableProvisioning(sim::Remote& remote);
  // From now on each task answers HTTP requests on its first port.
  void ServeHttp();
  // Starts a load balancer, whose servers must settle too.
  sim::HaproxyNode& AddHaproxy();

  // That of the newest leader; null while there is none.
  const marathon::State* state();
  sim::RunningTasks& truth() { return truth_; }
  sim::ResidentVolumes& volumes() { return volumes_; }
  // Empty when all deployments have ended and exactly the right tasks run.
  std::string Unsettled();
  // Fails the run unless that is so in time.
  void AwaitSettled(io::Duration at_most);

 private:
  struct Term {
    uint64_t epoch = 0;
    std::unique_ptr<sim::Decisions> decisions;
  };

  void Check(sim::FrameworkHostNode& node);
  Outcome Change(const sim::FrameworkHostNode& via, const std::string& app,
                 bool force, const TestApp* definition);
  // By app. No value stands for a deletion.
  using Definitions =
      std::map<std::string,
               std::optional<sim::AcknowledgedChanges::Definition>>;
  void OnResponse(const Definitions& wanted, const http::Response& response);

  sim::World& world_;
  sim::Cluster& cluster_;
  sim::FrameworkHostGroup& group_;
  sim::ApiClient& client_;
  sim::RunningTasks truth_;
  // Destroyed before `truth_`, because both chain the hooks of the hosts.
  sim::ResidentVolumes volumes_;
  std::deque<TaskServers> servers_;
  sim::Backends backends_;
  sim::HaproxyNode* haproxy_ = nullptr;
  sim::AcknowledgedChanges acknowledged_;
  sim::CanaryLimits canaries_;
  std::set<std::string> requested_kills_;
  std::map<std::string, Term> terms_;  // By host.
  uint64_t newest_epoch_ = 0;
};

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_MARATHON_FAULTS_CHECKED_MARATHON_H_
