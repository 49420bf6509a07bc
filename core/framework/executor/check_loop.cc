#include "core/framework/executor/check_loop.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/http/timeout.h"

namespace quorate::executor {

io::Duration FromSeconds(double seconds) {
  constexpr double kTenYears = 10 * 365 * 24 * 3600.0;
  return std::chrono::duration_cast<io::Duration>(
      std::chrono::duration<double>(std::min(seconds, kTenYears)));
}

CheckLoop::CheckLoop(io::Clock& clock, Schedule schedule, StartProbe start,
                     Probe::Done on_result)
    : clock_(clock),
      schedule_(schedule),
      start_(std::move(start)),
      on_result_(std::move(on_result)),
      timer_(clock.RunAfter(schedule.delay, [this] { Run(); })) {}

void CheckLoop::Hasten(io::Duration delay) {
  if (delay < schedule_.interval)
    timer_ = clock_.RunAfter(delay, [this] { Run(); });
}

void CheckLoop::Run() {
  probe_ = start_([this](const ProbeResult& result) { Finish(result); });
  if (schedule_.timeout == io::Duration::zero()) return;
  http::StartTimeout(clock_, schedule_.timeout, timer_, [this] {
    const std::chrono::duration<double> timeout = schedule_.timeout;
    Finish({.error = absl::StrCat("timed out after ", timeout.count(), " s"),
            .inconclusive = !probe_->reached_task()});
  });
}

// Takes a copy, because the probe may own the original.
void CheckLoop::Finish(ProbeResult result) {
  probe_.reset();
  if (std::exchange(result.may_be_stale, false)) {
    timer_ = clock_.RunAfter(kStaleDelay, [this, result] { Finish(result); });
    return;
  }
  timer_ = clock_.RunAfter(std::max(schedule_.interval, kMinInterval),
                           [this] { Run(); });
  LOG_IF(WARNING, result.inconclusive && !skipping_)
      << "skipping checks: " << result.error;
  skipping_ = result.inconclusive;
  if (skipping_) return;
  const Probe::Done on_result = on_result_;
  on_result(result);
}

}  // namespace quorate::executor
