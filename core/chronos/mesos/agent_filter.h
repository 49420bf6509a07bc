// Keeps a job off the agents on which its launches have failed, if an agent
// with fewer failures makes an offer soon.

#ifndef QUORATE_CORE_CHRONOS_MESOS_AGENT_FILTER_H_
#define QUORATE_CORE_CHRONOS_MESOS_AGENT_FILTER_H_

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/chronos/engine/task_tracker.h"
#include "core/protocol/api/mesos.pb.h"
#include "core/scheduler/launch_failures.h"
#include "io/clock.h"

namespace quorate::chronos {

class AgentFilter {
 public:
  // A run waits this long for a better agent, or half of the time that it has.
  static constexpr Millis kWait = 2 * kSecond;
  // The known agents and the waits are each forgotten beyond this number.
  static constexpr size_t kMaxEntries = 50'000;

  // `revive` asks for the declined offers again.
  AgentFilter(io::Clock& clock, std::function<void()> revive)
      : clock_(clock), revive_(std::move(revive)) {}

  void OnOffer(const mesos::v1::Offer& offer);
  // Call it before `tasks` gets the update.
  void OnUpdate(const TaskUpdate& update, const TaskTracker& tasks, Millis now);

  // Whether to launch the job's next run on that agent now.
  bool Accepts(const Job& job, const std::string& agent_id, Millis now);

 private:
  struct KnownAgent {
    std::vector<AgentAttribute> attributes;
    io::Instant offered_at;
  };
  struct Wait {
    io::Instant since;
    bool over = false;
    io::Timer timer;
  };

  bool KnowsBetterAgent(const Job& job, const std::string& agent_id) const;

  io::Clock& clock_;
  const std::function<void()> revive_;
  scheduler::LaunchFailures failures_;
  std::map<std::string, KnownAgent> agents_;  // By id.
  std::map<std::string, Wait> waits_;         // By the job's name.
};

}  // namespace quorate::chronos

#endif  // QUORATE_CORE_CHRONOS_MESOS_AGENT_FILTER_H_
