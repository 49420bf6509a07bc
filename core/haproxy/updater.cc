#include "core/haproxy/updater.h"

#include <glog/logging.h>

#include <utility>
#include <vector>

namespace quorate::haproxy {

Updater::Updater(io::Clock& clock, Haproxy& haproxy, Settings settings)
    : clock_(clock), haproxy_(haproxy), settings_(std::move(settings)) {}

void Updater::Update(const Services& services) {
  services_ = &services;
  Step();
}

void Updater::Step() {
  if (busy_) return;
  if (running_ && save_at_ && clock_.Now() >= *save_at_) {
    save_at_.reset();
    haproxy_.Save(Render(*running_, settings_));
  }
  BuiltConfig wanted = BuildConfig(
      *services_, settings_,
      [this](const io::Endpoint& at) { return haproxy_.CanListen(at); });
  Report(std::move(wanted.problems));
  // Servers come first: they must not wait for a reload, which may even fail.
  if (running_) {
    std::vector<std::string> commands = UpdateServers(wanted.config, *running_);
    if (!commands.empty()) return Execute(std::move(commands));
  }
  const bool needs_reload = !running_ ||
                            !HaveSameProxies(*running_, wanted.config) ||
                            CountRetired(*running_) > kMaxRetired;
  if (needs_reload && !reload_paused_) Reload(std::move(wanted.config));
}

void Updater::Report(std::set<std::string> problems) {
  for (const std::string& problem : problems) {
    LOG_IF(WARNING, !problems_.contains(problem)) << problem;
  }
  problems_ = std::move(problems);
  // Another program may release a port at any time.
  if (!problems_.empty()) {
    retry_ = clock_.RunAfter(kRetryPause, [this] { Step(); });
  }
}

void Updater::Execute(std::vector<std::string> commands) {
  busy_ = true;
  haproxy_.Execute(std::move(commands), [this](const absl::Status& status) {
    busy_ = false;
    if (!status.ok()) {
      LOG(WARNING) << "failed to change the servers of the running HAProxy; "
                   << "reloading it instead: " << status.message();
      running_.reset();
    } else if (!save_at_) {
      save_at_ = clock_.Now() + kSaveDelay;
      save_ = clock_.RunAfter(kSaveDelay, [this] { Step(); });
    }
    Step();
  });
}

void Updater::Reload(Config wanted) {
  busy_ = true;
  std::string text = Render(wanted, settings_);
  haproxy_.Load(std::move(text), [this, wanted = std::move(wanted)](
                                     const absl::Status& status) mutable {
    busy_ = false;
    if (status.ok()) {
      LOG(INFO) << "reloaded HAProxy with " << wanted.size()
                << " service ports";
      running_ = std::move(wanted);
      save_at_.reset();
    } else {
      LOG(ERROR) << "failed to reload HAProxy; it keeps its configuration "
                 << "until the next attempt: " << status.message();
      if (!absl::IsInvalidArgument(status)) running_.reset();
    }
    reload_paused_ = true;
    reload_pause_ =
        clock_.RunAfter(status.ok() ? kReloadPause : kRetryPause, [this] {
          reload_paused_ = false;
          Step();
        });
    Step();
  });
}

}  // namespace quorate::haproxy
