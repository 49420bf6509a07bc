#include "core/agent/overlay/host_updater.h"

#include <glog/logging.h>

#include "absl/strings/ascii.h"
#include "core/base/http/timeout.h"

namespace quorate::agent {

void HostUpdater::Configure(const overlay::HostConfig& config) {
  if (std::exchange(wanted_, config) != config) intact_ = false;
}

void HostUpdater::Update(io::Job::Done done) {
  // After a failure, only a launch is worth an early attempt.
  const bool due = done || (problem_.ok() && (!intact_ || plan_.has_changes()));
  if (done) waiting_.push_back(std::move(done));
  if (due && calls_.empty()) Begin();
}

void HostUpdater::Check() {
  if (intact_) calls_.push_back({"check"});
  Begin();
}

void HostUpdater::Begin() {
  for (io::Job::Done& done : waiting_) served_.push_back(std::move(done));
  waiting_.clear();
  rebuilding_ = !intact_;
  if (rebuilding_) {
    calls_.push_back({"inspect"});
  } else {
    Enqueue(plan_.TakeChanges(config_));
  }
  CallNext();
}

void HostUpdater::Enqueue(const std::vector<io::HostCall>& calls) {
  calls_.insert(calls_.end(), calls.begin(), calls.end());
}

void HostUpdater::CallNext() {
  if (calls_.empty()) return Finish(absl::OkStatus());
  job_ = host_.Run(calls_.front(),
                   [this](const auto& output) { OnOutput(output); });
  http::StartTimeout(clock_, kCallTimeout, timer_, [this] {
    OnOutput(absl::DeadlineExceededError("the step '" + calls_.front().action +
                                         "' did not finish in a minute"));
  });
}

void HostUpdater::OnOutput(const absl::StatusOr<std::string>& output) {
  // These own the running callback, and so the argument.
  const std::unique_ptr<io::Job> job = std::move(job_);
  const io::Timer deadline = std::move(timer_);
  const std::string action = calls_.front().action;
  calls_.pop_front();
  absl::Status status = output.status();
  if (status.ok() && action == "inspect") {
    config_ = *wanted_;
    status = FitToHost(*output, config_);
    if (status.ok()) Enqueue(plan_.TakeAll(config_));
    intact_ = true;
  } else if (status.ok() && action == "up") {
    public_key_ = std::string(absl::StripAsciiWhitespace(*output));
  } else if (!status.ok() && action == "reset") {
    // The network works without it, and rebuilding would not help.
    LOG(ERROR) << "cannot reset connections: " << status.message();
    return CallNext();
  }
  if (status.ok() && (action == "check" || action == "rules"))
    rules_seen_at_ = clock_.Now();
  if (status.ok()) return CallNext();
  calls_.clear();
  intact_ = false;
  if (rebuilding_) return Finish(status);
  LOG(WARNING) << "restoring the cluster network: " << status.message();
  Begin();
}

void HostUpdater::Finish(const absl::Status& status) {
  LOG_IF(ERROR, !status.ok() && status != problem_)
      << "cannot join the cluster network: " << status.message();
  LOG_IF(INFO, status.ok() && rebuilding_)
      << "the cluster network is up, with the subnet " << config_.subnet_text();
  problem_ = status;
  // An update that changes no rule proves nothing, so it must not put off the
  // next check.
  const io::Instant next_check =
      !status.ok() ? clock_.Now() + kSlowInterval
                   : rules_seen_at_ + (plan_.tasks().empty() ? kSlowInterval
                                                             : kCheckInterval);
  timer_ = clock_.RunAfter(std::max(next_check - clock_.Now(), io::Duration()),
                           [this] { Check(); });
  on_result_();
  for (const io::Job::Done& done : std::exchange(served_, {})) done(status);
  if (calls_.empty() && !waiting_.empty()) return Begin();
  Update(nullptr);
}

}  // namespace quorate::agent
