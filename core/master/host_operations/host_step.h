// One step of a drain or of a host's removal, as this leader runs it.
//
// A step compares the cluster with its goal and asks for what is missing. It
// stores no progress, so the next leader simply begins it again.

#ifndef QUORATE_CORE_MASTER_HOST_OPERATIONS_HOST_STEP_H_
#define QUORATE_CORE_MASTER_HOST_OPERATIONS_HOST_STEP_H_

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "core/master/host_operations/log_removal.h"
#include "core/master/host_operations/marathon_poll.h"
#include "core/master/hosts/host_table.h"
#include "core/master/maintenance/drains.h"

namespace quorate::master {

// The parts of the master that the steps act on.
struct HostParts {
  Context& context;
  Agents& agents;
  Drains& drains;
  HostTable& hosts;
  const HostAuthority& authority;
};

class HostStep {
 public:
  // How long the checks wait for a Marathon that is away. Later steps that move
  // or protect something wait without a limit.
  static constexpr io::Duration kMarathonTimeout = std::chrono::seconds(30);

  // Such as "moving instances".
  static const char* NameOf(HostOperation::Step step);

  // Runs the first of the operation's steps. `wake` asks for an Advance soon.
  HostStep(const HostParts& parts, HostOperation operation,
           std::function<void()> wake);

  // Returns true when the step is complete. Errors: FailedPrecondition from a
  // guard, Unimplemented if a Marathon cannot take part, and Cancelled if an
  // agent has been reactivated. Any other is a failure.
  absl::StatusOr<bool> Advance();

  // Includes the notes and the steps that Advance has added.
  const HostOperation& operation() const { return operation_; }
  // Whether that has changed since the last call.
  bool TakeChanged() { return std::exchange(changed_, false); }
  const std::vector<std::string>& waiting() const { return waiting_; }
  MarathonPoll& poll() { return poll_; }

 private:
  using Result = absl::StatusOr<bool>;
  using Done = std::function<void(const absl::Status&)>;
  struct Definition {
    const char* name;
    Result (HostStep::*run)();
  };
  static const Definition& DefinitionOf(HostOperation::Step step);

  Result ChangeLogs();
  Result Check();
  Result MoveVolumes();
  Result Deactivate();
  Result MoveInstances();
  Result CheckVolumes();
  Result Kill();
  Result AwaitEmpty();
  Result AwaitHosts();
  Result MarkGone();
  Result RetireBalancer();
  Result Revoke();
  Result Reactivate();
  Result Withdraw();

  // Calls `start` until its change succeeds, or fails for another reason than
  // Unavailable. After a result of true, it serves the next change.
  Result Await(const std::function<void(Done)>& start);
  Result AwaitEachAgent(
      const std::function<void(const std::string& id, Done)>& start);
  // Returns true when all these Marathons have completed `action`.
  Result Direct(MarathonPoll::Action action,
                const std::set<std::string>& marathons);
  // Returns true when the kills no longer wait for Marathon's own stops.
  Result StopServices();
  // Returns true if all have reported.
  bool AwaitReports(const MarathonPoll::Reports& reports);
  // Adds a line to `waiting_` unless the agents are connected.
  void AwaitAgents();
  void RememberApps(const std::string& marathon,
                    const wire::EvacuationReport& report);
  void Note(const std::string& text, bool left_down = false);

  const HostOperation::Request& request() const { return operation_.request(); }
  io::Duration elapsed() const { return context_.clock().Now() - start_; }

  const HostParts parts_;
  Context& context_;
  HostOperation operation_;
  bool changed_ = false;
  const std::function<void()> wake_;
  const io::Instant start_;
  MarathonPoll poll_;
  std::vector<std::string> waiting_;
  // The change under way. Its callback may outlive the step.
  std::shared_ptr<std::optional<absl::Status>> change_;
  int next_agent_ = 0;
  std::optional<LogRemoval> logs_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_HOST_OPERATIONS_HOST_STEP_H_
