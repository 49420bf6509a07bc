// A model of a v0 scheduler driver, with the interface of scheduler::Driver.
//
// It sends the messages of libmesos, and ignores the same ones. A framework on
// libmesos can hang after a broken connection, so the model adds a watchdog: it
// registers again when it sees that either connection has ended, and it makes a
// call periodically, which the master answers with an error if it has given the
// driver up.

#ifndef QUORATE_SIM_CLUSTER_NODES_V0_SCHEDULER_DRIVER_H_
#define QUORATE_SIM_CLUSTER_NODES_V0_SCHEDULER_DRIVER_H_

#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "core/coordination/election/election.h"
#include "core/scheduler/scheduler.h"
#include "sim/cluster/nodes/v0_actor.h"

namespace quorate::sim {

class V0SchedulerDriver {
 public:
  // `ip` is that of the process' host. `environment` and `scheduler` outlive
  // the driver.
  V0SchedulerDriver(io::Environment& environment,
                    scheduler::DriverOptions options,
                    scheduler::Scheduler* scheduler, const std::string& ip);

  void Start();
  absl::Status Send(mesos::v1::scheduler::Call call);
  void Acknowledge(const mesos::v1::TaskStatus& status);
  bool subscribed() const { return registered_; }

 private:
  void OnLeader(const std::optional<mesos::v1::MasterInfo>& leader);
  void Disconnect();
  void Register(io::Duration backoff);
  void Probe();
  void OnMessage(const v0::Message& message);
  void OnRegistered(const mesos::v1::FrameworkID& id,
                    const mesos::v1::MasterInfo& master);

  io::Environment& environment_;
  scheduler::DriverOptions options_;
  scheduler::Scheduler& scheduler_;
  V0Actor actor_;
  std::unique_ptr<election::Detector> detector_;
  std::optional<v0::Upid> master_;
  // Whether the connection of the master's last message is still open.
  std::shared_ptr<const bool> master_connection_open_;
  bool force_;  // From a start with an id until the first answer.
  bool registered_ = false;
  bool aborted_ = false;
  io::Timer timer_;  // For the next registration or probe.
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CLUSTER_NODES_V0_SCHEDULER_DRIVER_H_
