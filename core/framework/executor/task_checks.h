// The health check and the check of one task, and their latest results.

#ifndef QUORATE_CORE_FRAMEWORK_EXECUTOR_TASK_CHECKS_H_
#define QUORATE_CORE_FRAMEWORK_EXECUTOR_TASK_CHECKS_H_

#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "core/framework/executor/check_loop.h"
#include "core/framework/executor/health.h"
#include "core/framework/executor/start_phase.h"
#include "core/framework/executor/task_container.h"
#include "core/framework/executor/task_record.pb.h"
#include "core/protocol/api/mesos.pb.h"

namespace quorate::executor {

class TaskChecks {
 public:
  // Both may call Stop.
  class Listener {
   public:
    virtual ~Listener() = default;
    // The framework should get a status update.
    virtual void OnCheckChanged(mesos::v1::TaskStatus::Reason reason,
                                const std::string& message) = 0;
    // The health check has failed `consecutive_failures` times in a row.
    virtual void OnUnhealthy(const std::string& message) = 0;
  };

  // OK if the checks of `task` are valid and this executor can run them.
  static absl::Status Validate(const mesos::v1::TaskInfo& task);

  // All arguments outlive this object.
  TaskChecks(io::Clock& clock, const mesos::v1::TaskInfo& task,
             TaskContainer& container, Listener* listener);

  // Continues from the start time and the results in `progress`.
  void Start(const TaskProgress& progress);
  // Also forgets the results: they describe a task that no longer runs.
  void Stop();

  // Sets `healthy` and `check_status`, as far as the task has such checks.
  void Describe(mesos::v1::TaskStatus* status) const;
  // Copies the results to `progress`.
  void Describe(TaskProgress* progress) const;

 private:
  std::unique_ptr<Probe> ProbeHealth(Probe::Done done);
  std::unique_ptr<Probe> ProbeCheck(Probe::Done done);
  Health::Action Judge(bool passed);
  void OnHealthResult(const ProbeResult& result);
  void OnCheckResult(const ProbeResult& result);

  io::Clock& clock_;
  const mesos::v1::TaskInfo& task_;
  TaskContainer& container_;
  Listener* const listener_;
  std::optional<Health> health_;
  // Absent once the start phase is over.
  std::optional<StartPhase> start_phase_;
  bool has_reported_refusal_ = false;
  mesos::v1::CheckStatusInfo check_status_;
  std::unique_ptr<CheckLoop> health_loop_;
  std::unique_ptr<CheckLoop> check_loop_;
};

}  // namespace quorate::executor

#endif  // QUORATE_CORE_FRAMEWORK_EXECUTOR_TASK_CHECKS_H_
