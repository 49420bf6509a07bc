// Keeps a job with named volumes on the agent that has them. Chronos stores
// nothing about them: it asks the agents that make offers, and so works while
// Marathon is down.

#ifndef QUORATE_CORE_CHRONOS_MESOS_VOLUME_FINDER_H_
#define QUORATE_CORE_CHRONOS_MESOS_VOLUME_FINDER_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "core/chronos/engine/job.h"
#include "core/protocol/api/scheduler.pb.h"
#include "core/scheduler/call_queue.h"
#include "io/clock.h"

namespace quorate::chronos {

class VolumeFinder {
 public:
  // How long an agent's answer holds. The agent drops a launch that is too
  // late.
  static constexpr io::Duration kLifetime = std::chrono::seconds(10);
  // The volumes and the agents are each forgotten beyond this number.
  static constexpr size_t kMaxEntries = 50'000;

  // `revive` asks for the declined offers again.
  VolumeFinder(io::Clock& clock, scheduler::CallQueue& calls,
               std::function<void()> revive)
      : clock_(clock), calls_(calls), revive_(std::move(revive)) {}

  // Whether all of the job's volumes are known to be open on that agent. If
  // they may be, it asks the agent.
  bool Allows(const Job& job, const std::string& agent_id);
  // Returns true if the event was about volumes.
  bool OnEvent(const mesos::v1::scheduler::Event& event);
  // Where the job's volumes are, or why it cannot have them. Empty without any.
  std::string Explain(const Job& job) const;

 private:
  struct Place {
    std::string agent_id;
    std::string hostname;
    int64_t revision = 0;
    bool open = false;
    io::Instant valid_until;
  };

  io::Clock& clock_;
  scheduler::CallQueue& calls_;
  const std::function<void()> revive_;
  std::map<std::string, Place> places_;          // By the volume's name.
  std::map<std::string, io::Instant> asked_at_;  // By agent id.
};

}  // namespace quorate::chronos

#endif  // QUORATE_CORE_CHRONOS_MESOS_VOLUME_FINDER_H_
