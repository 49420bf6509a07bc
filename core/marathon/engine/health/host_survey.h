// Finds out whether Marathon has lost most hosts, by probing a sample of those
// that have instances. If it has, its failed probes say nothing about tasks.

#ifndef QUORATE_CORE_MARATHON_ENGINE_HEALTH_HOST_SURVEY_H_
#define QUORATE_CORE_MARATHON_ENGINE_HEALTH_HOST_SURVEY_H_

#include <cstddef>
#include <deque>
#include <functional>
#include <utility>

#include "core/marathon/engine/health/host_probe.h"
#include "core/marathon/engine/health/prober.h"
#include "core/marathon/state/state.h"

namespace quorate::marathon {

class HostSurvey {
 public:
  using Predicate = std::function<bool(const Instance&)>;

  // The references outlive this object.
  HostSurvey(io::Clock& clock, io::Network& network, const State& state,
             Predicate master_trusts)
      : clock_(clock),
        state_(state),
        master_trusts_(std::move(master_trusts)),
        prober_(clock, network, nullptr) {}

  // Starts a survey unless one is running. It ends sooner than
  // HealthMonitor::kHostTimeout, and is repeated while most hosts are silent.
  void Refresh();

  bool most_hosts_silent() const { return 2 * last_.silent > last_.hosts; }
  // True if most hosts are silent although the master has no doubt about them,
  // so that another instance of Marathon may well reach them.
  bool is_cut_off() const { return 2 * last_.silent_but_trusted > last_.hosts; }

 private:
  struct Tally {
    size_t hosts = 0;
    size_t silent = 0;
    size_t silent_but_trusted = 0;
  };

  void FinishIfComplete();

  io::Clock& clock_;
  const State& state_;
  const Predicate master_trusts_;
  // The health checks may have filled the queue of their own prober.
  Prober prober_;
  std::deque<HostProbe> probes_;
  Tally running_;
  Tally last_;
  io::Timer repeat_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_HEALTH_HOST_SURVEY_H_
