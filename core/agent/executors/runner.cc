#include "core/agent/executors/runner.h"

#include <glog/logging.h>

#include <utility>

#include "io/status_macros.h"

namespace quorate::agent {

Runner::Runner(Containerizer& containerizer, Store& store, Listener* listener)
    : containerizer_(containerizer), store_(store), listener_(listener) {}

void Runner::Launch(std::shared_ptr<const Run> run) {
  Launch(std::move(run), /*takes_last_space=*/false);
}

void Runner::Launch(std::shared_ptr<const Run> run, bool takes_last_space) {
  store_.Try(
      [run, takes_last_space](Checkpoints& checkpoints) {
        if (!takes_last_space) RETURN_IF_ERROR(checkpoints.CheckSpace());
        return checkpoints.MakeSandbox(*run);
      },
      [this, run](const absl::Status& made) {
        if (absl::IsResourceExhausted(made))
          return listener_->OnNoSpace(*run, made);
        if (!made.ok()) return listener_->OnLaunchFailed(*run, made);
        Start(run);
      });
}

void Runner::Start(const std::shared_ptr<const Run>& run) {
  auto config = listener_->ConfigOf(*run);
  if (!config.ok()) return listener_->OnLaunchFailed(*run, config.status());
  containerizer_.Launch(*std::move(config), [this,
                                             run](const absl::Status& status) {
    if (!status.ok()) return listener_->OnLaunchFailed(*run, status);
    Watch(run);
    listener_->OnLaunched(
        *run, containerizer_.Find(run->container_id)->status.executor_pid());
  });
}

void Runner::Watch(std::shared_ptr<const Run> run) {
  const std::string& id = run->container_id;
  const bool known = containerizer_.Wait(
      id, [this, run = std::move(run)](const Termination& termination) {
        listener_->OnExited(*run, termination);
      });
  CHECK(known) << id;
}

}  // namespace quorate::agent
