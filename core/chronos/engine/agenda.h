#ifndef QUORATE_CORE_CHRONOS_ENGINE_AGENDA_H_
#define QUORATE_CORE_CHRONOS_ENGINE_AGENDA_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "core/chronos/engine/job.h"

namespace quorate::chronos {

// Indexes the jobs that wait for a time and those that wait for an offer, so
// that an idle job costs nothing.
class Agenda {
 public:
  // Orders high-priority jobs first, then by due time, then by name.
  using QueueKey = std::tuple<bool, Millis, std::string>;
  using Queue = std::map<QueueKey, Job*>;

  // Must follow every change of a job. The job stays valid until Remove.
  void Update(Job& job);
  void Remove(const std::string& name);

  std::optional<Millis> NextWake() const;
  // The jobs whose wake time is `now` or earlier.
  std::vector<Job*> Due(Millis now) const;
  // The jobs that have a run to launch.
  const Queue& queue() const { return queue_; }
  // The number of queued jobs in each role that has any.
  const std::map<std::string, int>& roles() const { return roles_; }
  // How often a job has entered the queue or changed while in it.
  uint64_t arrivals() const { return arrivals_; }

 private:
  struct Position {
    std::optional<Millis> wake;
    std::optional<QueueKey> queued;
    std::string role;
  };

  std::map<std::string, Position> positions_;
  std::map<std::pair<Millis, std::string>, Job*> wakes_;
  Queue queue_;
  std::map<std::string, int> roles_;
  uint64_t arrivals_ = 0;
};

}  // namespace quorate::chronos

#endif  // QUORATE_CORE_CHRONOS_ENGINE_AGENDA_H_
