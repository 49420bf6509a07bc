// Remembers on which agents the launches of an app or a job, their "owner",
// have failed, so that the next launch can go elsewhere. Nothing is stored: a
// new leader learns it again.

#ifndef QUORATE_CORE_SCHEDULER_LAUNCH_FAILURES_H_
#define QUORATE_CORE_SCHEDULER_LAUNCH_FAILURES_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "io/clock.h"

namespace quorate::scheduler {

class LaunchFailures {
 public:
  // A task that fails later than this after its start was launched well.
  static constexpr io::Duration kEarly = std::chrono::seconds(10);
  // This many failures, the last of them within kRecent, make a series.
  static constexpr int kSeries = 3;
  static constexpr io::Duration kRecent = std::chrono::minutes(10);
  // Long enough for the next run of a daily job.
  static constexpr io::Duration kMemory = std::chrono::hours(48);
  // Everything is forgotten at this many pairs of an agent and an owner.
  static constexpr size_t kMaxRecords = 100'000;

  struct Launch {
    const std::string& agent_id;
    const std::string& owner;
    io::WallTime version = {};  // Identifies the owner's configuration.
  };

  // `started` is false if the task's command never ran.
  void RecordFailure(const Launch& launch, bool started, io::WallTime now);
  void RecordSuccess(const Launch& launch);

  // Lower is better: the owner's failures on the agent, plus one if a series of
  // tasks of any owners did not start there.
  int64_t Penalty(const Launch& launch, io::WallTime now) const;

  // True if this version has had a whole series of failures after `since`.
  bool KeepsFailing(const Launch& launch, io::WallTime since,
                    io::WallTime now) const;

 private:
  struct OwnerRecord {
    int64_t count = 0;
    io::WallTime version;
    // The last kSeries failures of `version`, oldest first. Never empty.
    std::vector<io::WallTime> times;
  };
  struct AgentRecord {
    std::map<std::string, OwnerRecord> owners;
    int64_t unstarted = 0;
    io::WallTime last_unstarted;
  };

  std::map<std::string, AgentRecord> agents_;
  size_t records_ = 0;
};

}  // namespace quorate::scheduler

#endif  // QUORATE_CORE_SCHEDULER_LAUNCH_FAILURES_H_
