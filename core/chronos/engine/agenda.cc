#include "core/chronos/engine/agenda.h"

namespace quorate::chronos {

void Agenda::Update(Job& job) {
  Remove(job.name());
  Position& position = positions_[job.name()];
  position.wake = job.NextWake();
  if (position.wake) wakes_[{*position.wake, job.name()}] = &job;
  if (const Run* run = job.NextToLaunch()) {
    position.queued = {!job.definition.high_priority(), run->due_ms(),
                       job.name()};
    queue_[*position.queued] = &job;
    position.role = job.role;
    ++roles_[job.role];
    ++arrivals_;
  } else {
    job.wait_reason.clear();
  }
}

void Agenda::Remove(const std::string& name) {
  const auto found = positions_.find(name);
  if (found == positions_.end()) return;
  if (found->second.wake) wakes_.erase({*found->second.wake, name});
  if (found->second.queued) {
    queue_.erase(*found->second.queued);
    if (--roles_[found->second.role] == 0) roles_.erase(found->second.role);
  }
  positions_.erase(found);
}

std::optional<Millis> Agenda::NextWake() const {
  if (wakes_.empty()) return std::nullopt;
  return wakes_.begin()->first.first;
}

std::vector<Job*> Agenda::Due(Millis now) const {
  std::vector<Job*> due;
  for (const auto& [key, job] : wakes_) {
    if (key.first > now) break;
    due.push_back(job);
  }
  return due;
}

}  // namespace quorate::chronos
