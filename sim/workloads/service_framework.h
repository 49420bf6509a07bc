// What frameworks such as Marathon and Chronos ask of a cluster, on top of the
// simulated one: so many instances of a service that always run, and a job that
// is started at every interval. Its checkers see whether the cluster keeps up.
//
//   ServiceFramework services(world, c, {.instances = 4});
//   services.AwaitInstances(60s);
//   services.Insist();
//   c.AwaitLeader(60s).Kill();
//   services.AwaitJobs(5);
//
// An instance that has ended, or is out of reach, is replaced; of too many the
// youngest is killed. A job whose run is lost is started again, as long as it
// is not too late for it.

#ifndef QUORATE_SIM_WORKLOADS_SERVICE_FRAMEWORK_H_
#define QUORATE_SIM_WORKLOADS_SERVICE_FRAMEWORK_H_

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
  io::Duration interval = std::chrono::seconds(20);  // Of the job.
  // How late a job may begin: as long as a cluster needs for a launch when it
  // has just healed.
  io::Duration epsilon = Cluster::kLaunchBound;
};

class ServiceFramework {
 public:
  // Launches with the first framework of `cluster`, from now on. Both outlive
  // it.
  ServiceFramework(World& world, Cluster& cluster,
                   const ServiceOptions& options);
  ~ServiceFramework() { *life_ = false; }

  const Instances& instances() const { return instances_; }

  // For both checkers, see there.
  void Insist();
  // Until as many instances serve as are wanted.
  void AwaitInstances(io::Duration at_most);
  // Until the job has run so many times since Insist, each in its time.
  void AwaitJobs(int times);
  // All of it, in a cluster that has healed and come to rest: the count gets
  // right and stays so, and jobs run.
  void AwaitOrder();

 private:
  // A time for which the job has yet to run.
  struct DueJob {
    io::Instant due;
    std::string run;  // The latest, empty before.
  };

  void Watch(AgentNode& agent);
  void OnStarted(const std::string& container_id, const std::string& task_id);
  void OnEnded(const std::string& container_id, std::optional<int> wait_status);
  void ArmTurn();
  void KeepInstances();
  void StartJobs();
  // Whether there is nothing left to do for it.
  bool Settle(DueJob& job);
  // For good, or as far as the framework knows.
  bool IsLost(const std::string& task_id) const;
  void Await(const std::function<bool()>& condition, io::Duration at_most);

  World& world_;
  FrameworkNode& framework_;
  const ServiceOptions options_;
  Instances instances_;
  Jobs jobs_;
  int launched_ = 0;
  std::vector<std::string> wanted_;  // Instances that it has not killed.
  io::Instant next_due_;
  std::vector<DueJob> due_jobs_;
  std::map<std::string, std::string> running_;  // Tasks, by container.
  std::shared_ptr<bool> life_ = std::make_shared<bool>(true);
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_WORKLOADS_SERVICE_FRAMEWORK_H_
