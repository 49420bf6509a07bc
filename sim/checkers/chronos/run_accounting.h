// Property: Chronos accounts for every due time exactly once.
//
// * Each due time of a job is covered by exactly one record in its history.
// * A missed, lost, failed or killed run has a reason.
// * No command starts for a missed run, and a successful run's command started.
// * No attempt of a run starts twice, and every command belongs to a run.
// * A job with one parent has one run for each success of that parent.
//
// The checker shares no code with Chronos. The scenario states the due times,
// the agents' hosts report the commands that really start, and the history is
// the response of GET /v1/scheduler/job/NAME/runs.

#ifndef QUORATE_SIM_CHECKERS_CHRONOS_RUN_ACCOUNTING_H_
#define QUORATE_SIM_CHECKERS_CHRONOS_RUN_ACCOUNTING_H_

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/json/value.h"
#include "io/containers.h"
#include "sim/world/machine.h"
#include "sim/world/world.h"

namespace quorate::sim {

class RunAccounting {
 public:
  // A command that started on an agent.
  struct Start {
    std::string task_id;
    int64_t due_ms = 0;
    io::WallTime at;  // The world's time, which no clock fault changes.
  };

  explicit RunAccounting(World& world) : world_(world) {}
  ~RunAccounting() { *alive_ = false; }

  void Watch(Host& agent);

  const std::vector<Start>& starts(const std::string& job) {
    return starts_[job];
  }
  // How many of the job's commands are running.
  int Running(const std::string& job) const;

  // Both need complete histories in which all runs have ended.
  void Verify(const json::Value& history, const std::set<int64_t>& due_ms);
  void VerifyDependent(const json::Value& history, const json::Value& parent);

 private:
  void OnCommand(const io::ContainerSpec& spec);
  void VerifyDueTimes(const json::Value& history, std::set<int64_t> due_ms);
  void VerifyRun(const std::string& job, const json::Value& run,
                 std::set<std::string>& unclaimed);
  void Fail(const std::string& job, const std::string& what);

  World& world_;
  std::map<std::string, std::vector<Start>> starts_;
  std::set<std::string> task_ids_;
  std::map<std::string, std::string> running_;  // Container ID to job.
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CHECKERS_CHRONOS_RUN_ACCOUNTING_H_
