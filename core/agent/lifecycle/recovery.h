// The agent's startup: it reads the checkpoints of the previous process, waits
// for the executors that still run, and kills those that do not subscribe.

#ifndef QUORATE_CORE_AGENT_LIFECYCLE_RECOVERY_H_
#define QUORATE_CORE_AGENT_LIFECYCLE_RECOVERY_H_

#include <functional>
#include <memory>
#include <optional>

#include "absl/status/status.h"
#include "core/agent/checkpoint/store.h"
#include "core/agent/executors/executors.h"
#include "core/agent/lifecycle/registration.h"
#include "core/agent/state/options.h"
#include "core/base/http/timeout.h"
#include "io/environment.h"

namespace quorate::agent {

class Recovery {
 public:
  class Listener {
   public:
    virtual ~Listener() = default;
    // Called first. An error keeps the agent from starting.
    virtual absl::Status OnMachineRead(const RecoveredMachine&) {
      return absl::OkStatus();
    }
    // Executors may subscribe from now on.
    virtual void OnReconnecting() = 0;
    // Recovery is complete. `identity` is empty for a new agent.
    virtual void OnRecovered(Registration::Identity identity) = 0;
    // Recovery has failed. The process should exit with `code` and show `why`
    // to the operator.
    virtual void OnRecoveryFailed(io::ExitCode code,
                                  const std::string& why) = 0;
  };

  // All arguments outlive the object. `info` describes the agent as it is
  // configured now.
  Recovery(io::Environment& environment, const AgentOptions& options,
           const mesos::v1::AgentInfo& info, Store& store, Executors& executors,
           Listener* listener);

  void Start();

  // Call this when an executor subscribes. Recovery ends with the last one.
  void OnSubscribed();

  int errors() const { return errors_; }

 private:
  enum class Step { kReading, kListing, kReconnecting, kDone };

  void OnUnreadable(const absl::Status& why);
  void OnRead(absl::StatusOr<std::optional<RecoveredAgent>> read,
              const RecoveredMachine& machine);
  void OnListed(const absl::StatusOr<std::vector<io::ContainerInfo>>& running);
  void Finish();
  void Secure();

  io::Environment& environment_;
  const AgentOptions& options_;
  const mesos::v1::AgentInfo& info_;
  Store& store_;
  Executors& executors_;
  Listener* const listener_;
  Step step_ = Step::kReading;
  bool rebooted_ = false;
  std::optional<RecoveredAgent> recovered_;
  int errors_ = 0;
  http::Timeout reconnection_;
  io::Timer timer_;
  // Callbacks from io::Containers, which may outlive this object, check this.
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

// Returns FailedPrecondition, naming each difference, unless `before` and `now`
// describe the same agent.
absl::Status CheckCompatible(const mesos::v1::AgentInfo& before,
                             const mesos::v1::AgentInfo& now);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_LIFECYCLE_RECOVERY_H_
