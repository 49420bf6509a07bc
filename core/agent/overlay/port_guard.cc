#include "core/agent/overlay/port_guard.h"

#include <glog/logging.h>

namespace quorate::agent {

void PortGuard::SetPorts(overlay::RestrictedPorts ports) {
  if (std::exchange(ports_, ports) == ports) return;
  Write();
  on_result_();
}

void PortGuard::OnUpdate(const overlay::Update& update) {
  if (update.has_admitted()) {
    const overlay::Admitted& admitted = update.admitted();
    networks_.emplace(admitted.networks().begin(), admitted.networks().end());
    callers_.insert(admitted.callers().begin(), admitted.callers().end());
  } else if (master_has_answered_) {
    return;
  }
  master_has_answered_ = true;
  Write();
}

void PortGuard::Write() {
  // The rules of the previous process stay until a master answers.
  if (writing_ || !master_has_answered_) return;
  const auto check_later = [this] {
    timer_ = clock_.RunAfter(kCheckInterval, [this] { Write(); });
  };
  const std::string rules =
      ports_.empty() || !networks_
          ? ""
          : overlay::RenderGuardedPorts(table_, ports_, *networks_, callers_);
  if (rules.empty() && written_ == rules) return;
  const uint32_t generation =
      rules.empty() ? 0 : host_.RulesGeneration().value_or(generation_);
  if (written_ == rules && generation == generation_) return check_later();
  generation_ = generation;
  writing_ = true;
  job_ = host_.Run(
      {"guard_ports", {table_}, rules},
      [this, rules, check_later](const absl::StatusOr<std::string>& output) {
        const auto job = std::move(job_);  // It owns this callback.
        writing_ = false;
        const std::string obstacle(output.status().message());
        LOG_IF(WARNING, !output.ok() && obstacle != obstacle_)
            << "cannot guard the tasks' host ports: " << obstacle;
        obstacle_ = obstacle;
        written_ = output.ok() ? std::optional(rules) : std::nullopt;
        output.ok() ? Write() : check_later();
        on_result_();
      });
}

void PortGuard::AddTo(overlay::Report& report) const {
  if (ports_.empty()) return;
  report.set_guards_ports(true);
  if (!obstacle_.empty()) report.set_guard_obstacle(obstacle_);
}

}  // namespace quorate::agent
