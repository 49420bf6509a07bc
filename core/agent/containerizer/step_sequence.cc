#include "core/agent/containerizer/step_sequence.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "core/agent/containerizer/requirements.h"
#include "io/status_macros.h"

namespace quorate::agent {

StepSequence::StepSequence(std::vector<std::unique_ptr<LaunchStep>> steps)
    : steps_(std::move(steps)) {
  std::stable_sort(
      steps_.begin(), steps_.end(),
      [](const auto& a, const auto& b) { return a->stage() < b->stage(); });
  for (const auto& step : steps_) features_.merge(step->features());
}

absl::Status StepSequence::Check(const ContainerConfig& config) const {
  // The steps go first, because they can say why a feature is missing.
  for (const auto& step : steps_) {
    RETURN_IF_ERROR(step->Check(config));
  }
  return CheckFeatures(config, features_);
}

void StepSequence::Prepare(Launch& launch, Progress& progress,
                           LaunchStep::Done done) {
  if (progress.cancelled || progress.entered == steps_.size()) {
    return done(absl::OkStatus());
  }
  progress.preparing = true;
  steps_[progress.entered++]->Prepare(
      launch, [this, &launch, &progress,
               done = std::move(done)](const absl::Status& status) {
        progress.preparing = false;
        if (!status.ok()) return LaunchStep::Done(done)(status);
        Prepare(launch, progress, done);
      });
}

void StepSequence::Cancel(const Launch& launch, Progress& progress) {
  if (std::exchange(progress.cancelled, true) || !progress.preparing) return;
  steps_[progress.entered - 1]->Cancel(launch);
}

void StepSequence::OnStarted(const Launch& launch) {
  for (const auto& step : steps_) step->OnStarted(launch);
}

void StepSequence::UpdateVolumes(const Launch& launch,
                                 const std::vector<mesos::v1::Resource>& before,
                                 const LaunchStep::Done& done) {
  if (steps_.empty()) return done(absl::OkStatus());
  struct Join {
    size_t pending;
    absl::Status status;
  };
  const auto join = std::make_shared<Join>(Join{steps_.size(), {}});
  for (const auto& step : steps_) {
    step->UpdateVolumes(launch, before,
                        [join, done](const absl::Status& status) {
                          join->status.Update(status);
                          if (--join->pending == 0) done(join->status);
                        });
  }
}

void StepSequence::AddMetrics(metrics::Metrics& metrics) {
  for (const auto& step : steps_) step->AddMetrics(metrics);
}

void StepSequence::Cleanup(const Launch& launch, Progress& progress,
                           std::function<void()> done) {
  if (progress.entered == 0) return done();
  steps_[--progress.entered]->Cleanup(
      launch, [this, &launch, &progress,
               done = std::move(done)](const absl::Status& status) {
        cleanup_errors_ += status.ok() ? 0 : 1;
        LOG_IF(ERROR, !status.ok())
            << "failed to clean up after container " << launch.config.id
            << "; the agent retries at its next start: " << status;
        Cleanup(launch, progress, done);
      });
}

void StepSequence::Recover(std::vector<Launch*> live,
                           std::function<void()> done) {
  RecoverBefore(steps_.size(),
                std::make_shared<std::vector<Launch*>>(std::move(live)),
                std::move(done));
}

void StepSequence::RecoverBefore(size_t end,
                                 std::shared_ptr<std::vector<Launch*>> live,
                                 std::function<void()> done) {
  if (end == 0) return done();
  steps_[end - 1]->Recover(*live, [this, end, live, done = std::move(done)](
                                      const absl::Status& status) {
    LOG_IF(ERROR, !status.ok())
        << "failed to clean up after the previous agent's containers: "
        << status;
    RecoverBefore(end - 1, live, done);
  });
}

}  // namespace quorate::agent
