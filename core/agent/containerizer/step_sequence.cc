#include "core/agent/containerizer/step_sequence.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "core/agent/containerizer/requirements.h"
#include "core/base/mutation.h"
#include "io/status_macros.h"

namespace quorate::agent {

StepSequence::StepSequence(std::vector<std::unique_ptr<LaunchStep>> steps)
    : steps_(std::move(steps)) {
  CHECK_LE(steps_.size(), kMaxSteps);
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
  progress.preparing = true;
  progress.launch = &launch;
  progress.done = std::move(done);
  for (size_t i = progress.entered; i < steps_.size(); ++i) {
    progress.waiting[i] = true;
  }
  Advance(progress);
}

void StepSequence::Cancel(const Launch&, Progress& progress) {
  progress.cancelled = true;
  if (progress.preparing) Advance(progress);
}

void StepSequence::Advance(Progress& progress) {
  if (std::exchange(progress.advancing, true)) return;
  while (progress.cancelled || !progress.status.ok()
             ? InterruptPendingStep(progress)
             : BeginReadyStep(progress)) {
  }
  progress.advancing = false;
  if (progress.pending.any()) return;
  progress.preparing = false;
  std::exchange(progress.done, nullptr)(progress.status);
}

bool StepSequence::IsReady(size_t step, const Progress& progress) const {
  if (!progress.waiting[step]) return false;
  for (size_t i = 0; i < step; ++i) {
    if ((progress.waiting[i] || progress.pending[i]) &&
        !steps_[step]->MayOverlap(*progress.launch, steps_[i]->stage())) {
      return false;
    }
  }
  return true;
}

bool StepSequence::BeginReadyStep(Progress& progress) {
  size_t step = 0;
  while (step < steps_.size() && !IsReady(step, progress)) ++step;
  if (step == steps_.size()) return false;
  progress.waiting[step] = false;
  progress.pending[step] = true;
  progress.entered = Mutated(NamedBug("agent.overlapping_step_not_undone"))
                         ? step + 1
                         : std::max(progress.entered, step + 1);
  steps_[step]->Prepare(*progress.launch,
                        [this, step, &progress](const absl::Status& status) {
                          progress.pending[step] = false;
                          progress.status.Update(status);
                          Advance(progress);
                        });
  return true;
}

bool StepSequence::InterruptPendingStep(Progress& progress) {
  for (size_t step = 0; step < steps_.size(); ++step) {
    if (!progress.pending[step] || progress.interrupted[step]) continue;
    progress.interrupted[step] = true;
    steps_[step]->Cancel(*progress.launch);
    return true;
  }
  return false;
}

void StepSequence::OnStarted(const Launch& launch) {
  for (const auto& step : steps_) step->OnStarted(launch);
}

void StepSequence::PrepareRestart(Launch& launch, LaunchStep::Done done,
                                  size_t first) {
  if (first == steps_.size()) return done(absl::OkStatus());
  steps_[first]->PrepareRestart(
      launch, [this, &launch, first,
               done = std::move(done)](const absl::Status& status) {
        status.ok() ? PrepareRestart(launch, done, first + 1) : done(status);
      });
}

void StepSequence::SetServing(const Launch& launch, bool serving) {
  for (const auto& step : steps_) step->SetServing(launch, serving);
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
  while (progress.entered > 0 && progress.waiting[progress.entered - 1]) {
    --progress.entered;
  }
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
