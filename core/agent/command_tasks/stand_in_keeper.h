// Keeps one stand-in (core/framework/executor/stand_in.h) running while the
// agent has command tasks, and none otherwise.

#ifndef QUORATE_CORE_AGENT_COMMAND_TASKS_STAND_IN_KEEPER_H_
#define QUORATE_CORE_AGENT_COMMAND_TASKS_STAND_IN_KEEPER_H_

#include <cstddef>
#include <memory>
#include <string>

#include "absl/strings/string_view.h"
#include "core/agent/state/options.h"
#include "io/environment.h"
#include "io/stdio.h"

namespace quorate::agent {

// Whether `container_id` is that of a stand-in.
bool IsStandIn(absl::string_view container_id);

class StandInKeeper {
 public:
  // Both references outlive the keeper. `directory` has the tasks' records.
  StandInKeeper(io::Environment& environment, const AgentOptions& options,
                std::string directory);

  // A task has begun, or has ceased, to need the stand-in.
  void AddTask();
  void RemoveTask();
  // Ends the stand-in now instead of a little later. No task may need it.
  void Dismiss();

 private:
  void Launch();
  void Watch();
  void OnEnded(absl::string_view why);

  io::Environment& environment_;
  const AgentOptions& options_;
  const std::string directory_;
  size_t tasks_ = 0;
  std::string id_;  // Empty while there is no stand-in.
  // The stand-in's standard input, which ends when this process does.
  std::unique_ptr<io::Stdio> lifeline_;
  io::Timer timer_;  // Ends an idle stand-in, or replaces a dead one.
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_COMMAND_TASKS_STAND_IN_KEEPER_H_
