// The gentle part of `mesos drain`. It deactivates an agent, has Marathon
// replace the agent's instances elsewhere, and lets its Chronos runs end. What
// is left then cannot move, and is for a DrainClient to kill.
//
// All state is in the master and in Marathon, so a second ServiceMover
// continues the work of one that was interrupted.

#ifndef QUORATE_CORE_CLI_DRAIN_SERVICE_MOVER_H_
#define QUORATE_CORE_CLI_DRAIN_SERVICE_MOVER_H_

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/json/value.h"
#include "core/cli/leader_client.h"
#include "core/protocol/client/framework_client.h"
#include "core/protocol/client/maintenance.h"
#include "io/clock.h"

namespace quorate::answers {
class Drain;
}  // namespace quorate::answers

namespace quorate::cli {

// False only if an element of "agents" in /maintenance/drains certainly has no
// task of a Marathon.
bool MayRunServices(const client::AgentDrain& agent);

// Marathon's route for the moves off the agent with this id.
std::string DrainTarget(absl::string_view agent_id);

class ServiceMover {
 public:
  struct Options {
    std::string agent;  // An id or a host name.
    // How long to wait for Chronos runs. Without a value, until they end.
    std::optional<io::Duration> run_limit;
    // How long to wait in all. Zero only starts the moves.
    std::optional<io::Duration> limit;
  };

  struct Outcome {
    enum class State {
      kDone,           // The agent can be drained.
      kWaiting,        // `limit` has passed. The moves go on.
      kStuck,          // The agent runs tasks of another Marathon.
      kNeedsMarathon,  // The agent may run its tasks, and there is no client.
    };
    State state = State::kDone;
    std::vector<std::string> remaining;  // One line for each app or cause.
  };

  struct Callbacks {
    // Called with each line that is new.
    std::function<void(const std::string& line)> on_progress;
    std::function<void(const absl::StatusOr<Outcome>&)> on_done;
  };

  // The first three outlive the mover. `marathon` is asked only if the agent
  // may run its tasks; it may be null.
  ServiceMover(io::Clock& clock, LeaderClient& leader,
               client::FrameworkClient* marathon, Options options,
               Callbacks callbacks);

 private:
  void Poll();
  void OnReport(const absl::StatusOr<std::string>& body);
  void AskMarathon(const std::string& method);
  // `services` is Marathon's answer; empty if it was not asked.
  void Advance(const answers::Drain& services);
  void OnMarathonError(const absl::Status& error);
  void Deactivate();
  void FinishOrPoll(const answers::Drain& services);
  // Polls again if `server` has answered before and is only unavailable.
  void OnError(const absl::Status& error, absl::string_view server,
               const std::optional<io::Instant>& last_answer);
  void Show(std::vector<std::string> lines);
  void PollLater();

  io::Clock& clock_;
  LeaderClient& leader_;
  client::FrameworkClient* const marathon_;
  Options options_;
  const Callbacks callbacks_;
  const io::Instant start_;
  client::AgentDrain agent_;  // The agent's element in the last report.
  bool deactivated_ = false;  // A report has shown that.
  std::optional<io::Instant> master_answered_;
  std::optional<io::Instant> marathon_answered_;
  std::vector<std::string> shown_;
  io::Timer timer_;
};

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_DRAIN_SERVICE_MOVER_H_
