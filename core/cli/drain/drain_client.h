// Changes the state of one agent and follows a drain to its end, also across a
// failover of the master. A drain kills all tasks; see ServiceMover.

#ifndef QUORATE_CORE_CLI_DRAIN_DRAIN_CLIENT_H_
#define QUORATE_CORE_CLI_DRAIN_DRAIN_CLIENT_H_

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/json/value.h"
#include "core/cli/leader_client.h"
#include "core/protocol/client/maintenance.h"

namespace quorate::cli {

// One line about an element of "agents" in /maintenance/drains.
std::string ProgressLine(const client::AgentDrain& agent);

// The whole of /maintenance/drains as a table of agents and one of machines.
std::vector<std::string> DrainsLines(const client::DrainReport& drains);

class DrainClient {
 public:
  enum class Action { kDrain, kDeactivate, kReactivate, kMarkGone };
  struct Options {
    std::string agent;  // An id or a host name.
    Action action = Action::kDrain;
    std::optional<io::Duration> max_grace_period;
    bool mark_gone = false;
    bool wait = true;                      // Until the agent is drained.
    std::optional<std::string> host_name;  // For the lines of progress.
  };
  struct Callbacks {
    // Called whenever the line changes.
    std::function<void(const std::string& line)> on_progress;
    // With the last body of /maintenance/drains for this agent.
    std::function<void(const absl::StatusOr<std::string>& json)> on_done;
  };

  static constexpr io::Duration kPollInterval = std::chrono::milliseconds(500);
  // Once the leader has been found, it may be missing for so long.
  static constexpr io::Duration kMaxOutage = std::chrono::minutes(2);

  // `clock` and `leader` outlive the client.
  DrainClient(io::Clock& clock, LeaderClient& leader, Options options,
              Callbacks callbacks);

 private:
  void Poll();
  void OnReport(const absl::StatusOr<std::string>& body);
  void RequestChange();
  // Polls again after an outage; any other error ends the client.
  void OnError(const absl::Status& error);
  void Show(const std::string& line);

  io::Clock& clock_;
  LeaderClient& leader_;
  Options options_;
  const Callbacks callbacks_;
  bool requested_ = false;  // The master has accepted the change.
  bool attempted_ = false;
  std::optional<io::Instant> last_report_;
  std::string last_line_;
  io::Timer timer_;
};

// The request for the report on one agent, given by its id or host name.
http::Request ReportRequest(const std::string& agent);
// Returns the one element of "agents" in the answer to ReportRequest. An error
// is passed on.
absl::StatusOr<client::AgentDrain> DecodeAgentReport(
    const absl::StatusOr<std::string>& body);

// The operator call for `options`, whose agent is an id.
http::Request ChangeRequest(const DrainClient::Options& options);

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_DRAIN_DRAIN_CLIENT_H_
