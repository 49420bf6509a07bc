#include "core/marathon/engine/health/host_survey.h"

#include <glog/logging.h>

#include <chrono>
#include <map>
#include <string>
#include <utility>

#include "core/marathon/engine/health/monitor.h"

namespace quorate::marathon {
namespace {

constexpr size_t kSurveyedHosts = 15;
constexpr io::Duration kSurveyWaitLimit = HealthMonitor::kHostTimeout * 3 / 4;
constexpr io::Duration kSurveyInterval = std::chrono::seconds(3);

// One instance for each of the first hosts, by address. Instances that Marathon
// probes are preferred, because their ports are known to be open to it.
std::map<std::string, const Instance*> SampleOfHosts(const State& state) {
  std::map<std::string, const Instance*> sample;
  for (const bool probed : {true, false}) {
    for (const auto& [id, workload] : state.workloads) {
      for (const auto& [instance_id, instance] : workload.instances.all()) {
        if (sample.size() == kSurveyedHosts) return sample;
        if (instance.unreachable_since ||
            HasOwnHealthChecks(*instance.spec) != probed)
          continue;
        sample.try_emplace(instance.agent->ip, &instance);
      }
    }
  }
  return sample;
}

}  // namespace

void HostSurvey::Refresh() {
  if (!probes_.empty()) return;
  for (const auto& [ip, instance] : SampleOfHosts(state_)) {
    const bool trusted = master_trusts_(*instance);
    probes_.emplace_back(clock_, prober_, *instance, kSurveyWaitLimit,
                         [this, trusted](bool answered) {
                           ++running_.hosts;
                           running_.silent += !answered;
                           running_.silent_but_trusted += !answered && trusted;
                           FinishIfComplete();
                         });
  }
  FinishIfComplete();
}

void HostSurvey::FinishIfComplete() {
  if (running_.hosts < probes_.size()) return;
  probes_.clear();
  const bool were_silent = most_hosts_silent();
  last_ = std::exchange(running_, {});
  if (!most_hosts_silent()) return;
  LOG_IF(WARNING, !were_silent)
      << last_.silent << " of " << last_.hosts
      << " sampled hosts do not answer; this Marathon may be cut off, so it "
         "keeps their instances";
  repeat_ = clock_.RunAfter(kSurveyInterval, [this] { Refresh(); });
}

}  // namespace quorate::marathon
