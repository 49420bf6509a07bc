// Adds the demands of frameworks such as Marathon and Chronos to the simulated
// framework: a service with a fixed number of instances, and a periodic job.
// Its checkers verify that the cluster keeps up.
//
//   ServiceFramework services(world, c, {.instances = 4});
//   services.AwaitInstances(60s);
//   services.Insist();
//   c.AwaitLeader(60s).Kill();
//   services.AwaitJobs(5);
//
// An instance that has ended or is unreachable is replaced, and the youngest of
// a surplus is killed. A lost run of the job is restarted while its window is
// open.

#ifndef QUORATE_SIM_CLUSTER_SERVICE_FRAMEWORK_H_
#define QUORATE_SIM_CLUSTER_SERVICE_FRAMEWORK_H_

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/checkers/cluster/instances.h"
#include "sim/checkers/cluster/jobs.h"
#include "sim/cluster.h"
#include "sim/world/world.h"

namespace quorate::sim {

struct ServiceOptions {
  size_t instances = 3;
  io::Duration interval = std::chrono::seconds(20);  // The job's period.
  // How late a job may begin: the time that a cluster needs for a launch just
  // after healing.
  io::Duration epsilon = Cluster::kLaunchBound;
};

class ServiceFramework {
 public:
  // Starts launching through the first framework of `cluster`. `world` and
  // `cluster` outlive this object.
  ServiceFramework(World& world, Cluster& cluster,
                   const ServiceOptions& options);
  ~ServiceFramework() { *alive_ = false; }

  const Instances& instances() const { return instances_; }

  // Calls Instances::Insist and Jobs::Insist.
  void Insist();
  // Waits until the wanted number of instances serves.
  void AwaitInstances(io::Duration at_most);
  // Waits until the job has run on time `times` times since Insist.
  void AwaitJobs(int times);
  // In a healed and quiescent cluster, checks that the instance count converges
  // and stays right, and that jobs run.
  void AwaitOrder();

 private:
  // A time for which the job has yet to run.
  struct DueJob {
    io::Instant due;
    std::string run;  // The latest run, or empty.
  };

  void Watch(AgentNode& agent);
  void OnStarted(const std::string& container_id, const std::string& task_id);
  void OnEnded(const std::string& container_id, std::optional<int> wait_status);
  void ArmTurn();
  void KeepInstances();
  void StartJobs();
  // Returns true if this due time needs no further action.
  bool Settle(DueJob& job);
  // Whether the task is lost, permanently or as far as the framework knows.
  bool IsLost(const std::string& task_id) const;
  void Await(const std::function<bool()>& condition, io::Duration at_most);

  World& world_;
  FrameworkNode& framework_;
  const ServiceOptions options_;
  Instances instances_;
  Jobs jobs_;
  int launched_ = 0;
  std::vector<std::string> wanted_;  // Instances that were not killed.
  io::Instant next_due_;
  std::vector<DueJob> due_jobs_;
  std::map<std::string, std::string> running_;  // Tasks, by container.
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CLUSTER_SERVICE_FRAMEWORK_H_
