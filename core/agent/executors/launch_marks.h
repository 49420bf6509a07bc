// One empty file in the runtime directory for each command that has yet to
// start. The next agent launches such a command, if it finds no container.
//
// The checkpoints alone cannot justify that. If the work directory was restored
// from a backup, or the records of the containers were lost with the runtime
// directory, the command would run a second time.

#ifndef QUORATE_CORE_AGENT_EXECUTORS_LAUNCH_MARKS_H_
#define QUORATE_CORE_AGENT_EXECUTORS_LAUNCH_MARKS_H_

#include <functional>
#include <set>
#include <string>

#include "core/agent/checkpoint/store.h"
#include "core/agent/state/options.h"
#include "io/environment.h"

namespace quorate::agent {

class LaunchMarks {
 public:
  // All arguments outlive the object.
  LaunchMarks(io::Environment& environment, const AgentOptions& options,
              Store& store);

  // Both take effect before the Store's later work. Errors are logged.
  void Add(const std::string& container_id);
  void Remove(const std::string& container_id);

  // Reads the marks of the previous process, except for those that are older
  // than --recovery_timeout.
  void Load(std::function<void()> done);
  bool Has(const std::string& container_id) const {
    return marked_.contains(container_id);
  }
  void RemoveAllBut(const std::set<std::string>& container_ids);

 private:
  io::Environment& environment_;
  const AgentOptions& options_;
  Store& store_;
  const std::string directory_;
  std::set<std::string> marked_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_EXECUTORS_LAUNCH_MARKS_H_
