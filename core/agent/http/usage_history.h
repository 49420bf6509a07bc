// The CPUs and the memory that each executor's container has used in the last
// hour. The samples outlast their container, but not the agent's process.

#ifndef QUORATE_CORE_AGENT_HTTP_USAGE_HISTORY_H_
#define QUORATE_CORE_AGENT_HTTP_USAGE_HISTORY_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/agent/containerizer/containerizer.h"
#include "core/agent/http/meter.h"
#include "core/agent/state/model.h"
#include "core/security/auth/view_filter.h"
#include "io/clock.h"

namespace quorate::agent {

class UsageHistory {
 public:
  static constexpr io::Duration kInterval = std::chrono::seconds(20);
  static constexpr io::Duration kSpan = std::chrono::hours(1);
  // Beyond this many executors, those that have ended are forgotten early.
  static constexpr size_t kMaxExecutors = 5000;

  // The references outlive the object. Sampling begins after kInterval, and
  // also feeds `meter`, and tells command tasks about their OOM kills.
  UsageHistory(io::Clock& clock, const Containerizer& containerizer,
               std::function<const Workload&()> workload, UsageMeter& meter);

  // GET /containers?history=EXECUTOR_ID. Each item has a "framework_id", an
  // "executor_id" and a "history" of statistics, oldest first.
  std::string Json(const std::string& executor_id,
                   const auth::ViewFilter& filter) const;

 private:
  using Key = std::pair<std::string, std::string>;  // Executor and framework.
  struct Sample {
    io::Instant time;
    double cpu_seconds;
    double cpus_limit;
    uint64_t memory_bytes;
    uint64_t memory_limit_bytes;
  };
  struct Series {
    std::string user;
    std::vector<Sample> samples;  // Never empty.
  };

  void BeginRound();
  void MeasureSome();

  io::Clock& clock_;
  const Containerizer& containerizer_;
  const std::function<const Workload&()> workload_;
  UsageMeter& meter_;
  std::map<Key, Series> series_;
  std::vector<Key> unmeasured_;  // In this round.
  io::Timer timer_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_HTTP_USAGE_HISTORY_H_
