#include "prod/cmd/local/supervisor.h"

#include <glog/logging.h>

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

namespace quorate::local {
namespace {

constexpr io::Duration kRestartDelay = std::chrono::seconds(1);
// For agents to end their tasks.
constexpr io::Duration kStopGrace = std::chrono::seconds(15);

}  // namespace

Supervisor::Supervisor(io::Environment& environment,
                       const std::vector<Child>& children)
    : environment_(environment) {
  for (const Child& child : children) processes_.push_back({.child = child});
}

// An earlier run in this directory has left records, and waiting removes them.
void Supervisor::Start() {
  for (Process& process : processes_) {
    const std::string& id = process.child.spec.id;
    process.restart = environment_.clock().RunAfter(kStopGrace, [this, id] {
      environment_.Exit(io::kExitFailure,
                        id + " of another run still uses --work_dir; stop it, "
                             "or choose another directory");
    });
    environment_.containers().Wait(id, [this, &process](const auto&) {
      process.restart = {};
      if (!stopping_) Launch(process);
    });
  }
}

void Supervisor::Stop() {
  if (std::exchange(stopping_, true)) return;
  grace_ = environment_.clock().RunAfter(kStopGrace, [this] { Exit(); });
  for (Process& process : processes_) {
    process.restart = {};
    if (process.running) Signal(process);
  }
  ExitIfStopped();
}

void Supervisor::Launch(Process& process) {
  process.launched = true;
  environment_.containers().Launch(
      process.child.spec,
      [this, &process](const absl::StatusOr<io::ContainerInfo>& info) {
        if (!info.ok()) {
          return environment_.Exit(io::kExitFailure, info.status().message());
        }
        process.running = true;
        environment_.containers().Wait(
            process.child.spec.id,
            [this, &process](const io::ContainerExit&) { OnExited(process); });
        if (stopping_) Signal(process);
      });
}

void Supervisor::OnExited(Process& process) {
  process.running = false;
  if (stopping_) return ExitIfStopped();
  LOG(WARNING) << process.child.spec.id << " exited; restarting it. Its log is "
               << process.child.spec.stderr_path;
  process.restart = environment_.clock().RunAfter(
      kRestartDelay, [this, &process] { Launch(process); });
}

void Supervisor::Signal(const Process& process) {
  const Child& child = process.child;
  if (child.stop_signal == 0) return;
  const absl::Status sent =
      environment_.containers().Signal(child.spec.id, child.stop_signal);
  LOG_IF(WARNING, !sent.ok())
      << "failed to signal " << child.spec.id << ": " << sent;
}

void Supervisor::ExitIfStopped() {
  if (std::ranges::none_of(processes_, [](const Process& process) {
        return process.running && process.child.stop_signal != 0;
      })) {
    Exit();
  }
}

void Supervisor::Exit() {
  for (const Process& process : processes_) {
    if (process.launched)
      environment_.containers().Destroy(process.child.spec.id);
  }
  environment_.Exit(io::kExitOk, "stopped by a signal");
}

}  // namespace quorate::local
