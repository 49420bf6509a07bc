// Destroys the containers that a restarted agent has no use for.

#ifndef QUORATE_CORE_AGENT_CONTAINERIZER_ORPHANS_H_
#define QUORATE_CORE_AGENT_CONTAINERIZER_ORPHANS_H_

#include <chrono>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "io/environment.h"

namespace quorate::agent {

class Orphans {
 public:
  // A process that is stuck in the kernel must not keep the agent from
  // launching tasks.
  static constexpr io::Duration kWaitLimit = std::chrono::seconds(10);

  explicit Orphans(io::Environment& environment) : environment_(environment) {}

  // Destroys each of `running` that is not in `known`, except for helpers of a
  // known executor: those have no parent, and their id starts with "<its id>.".
  // Calls back when the orphans have ended, or after kWaitLimit. Call once.
  void Destroy(const std::vector<io::ContainerInfo>& running,
               const std::set<std::string>& known, std::function<void()> done);

 private:
  void Finish();

  io::Environment& environment_;
  std::set<std::string> pending_;
  std::function<void()> done_;
  io::Timer wait_limit_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_CONTAINERIZER_ORPHANS_H_
