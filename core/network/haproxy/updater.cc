#include "core/network/haproxy/updater.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/network/discovery/service.h"
#include "core/network/haproxy/saved_config.h"

namespace quorate::haproxy {
namespace {

void NoteUnloaded(const Config& running, BuiltConfig& wanted) {
  for (const auto& [name, proxy] : wanted.config) {
    const auto loaded = running.find(name);
    if (loaded != running.end() && loaded->second.HasLabelsOf(proxy)) {
      continue;
    }
    for (const std::string& id : proxy.apps) {
      wanted.Note(
          id, Cause::kReloadFailed,
          absl::StrCat(
              "not applying the labels of ", DescribePort(id, proxy.port_index),
              ": HAProxy failed to reload; see the log of marathon-haproxy"));
    }
  }
}

}  // namespace

Updater::Updater(io::Clock& clock, Haproxy& haproxy, Settings settings)
    : clock_(clock),
      haproxy_(haproxy),
      settings_(std::move(settings)),
      templates_(haproxy, settings_, [this] { Step(); }) {}

void Updater::RestoreHolders(absl::string_view saved_config) {
  holders_ = ReadSavedConfig(saved_config).holders;
  templates_.Restore(saved_config);
  https_.open = absl::StrContains(saved_config, "\n  crt-base ");
}

void Updater::Update(const discovery::Services& services) {
  services_ = &services;
  if (comments) SaveLater();
  Step();
}

void Updater::SetCertificates(const PublicCertificates& certificates,
                              const std::string& error) {
  https_.available = certificates;
  https_.copy_error = error;
  if (services_ != nullptr) Step();
}

void Updater::SetCrowded(bool crowded) {
  if (std::exchange(clients.crowded, crowded) != crowded &&
      services_ != nullptr)
    Step();
}

BuiltConfig Updater::Build() {
  const auto build = [this] {
    return BuildConfig(
        *services_, settings_,
        [this](const io::Endpoint& at) { return haproxy_.CanListen(at); },
        holders_, clients);
  };
  BuiltConfig built = build();
  if (https_.Apply(built, haproxy_, settings_)) {
    certificates_changed_ = true;
    built = build();
  }
  https_.AddProblems(built);
  return built;
}

void Updater::Step() {
  if (busy_) return;
  if (running_ && save_at_ && clock_.Now() >= *save_at_) {
    save_at_.reset();
    haproxy_.Save(TextOf(*running_));
  }
  BuiltConfig wanted = Build();
  if (wanted.holders != holders_) {
    holders_ = std::move(wanted.holders);
    SaveLater();
  }
  const Config none;
  const bool checked = templates_.Filter(running_ ? *running_ : none, wanted);
  // The unknown configuration may serve the proxies that are not checked yet.
  if (!checked && !running_) return;
  if (reload_failed_) NoteUnloaded(running_ ? *running_ : none, wanted);
  causes_ = std::move(wanted.causes);
  Report(std::move(wanted.by_app));
  // Servers come first: they must not wait for a reload, which may even fail.
  if (running_) {
    std::vector<std::string> commands = UpdateServers(
        wanted.config, *running_,
        reload_failed_ ? std::set<std::string>()
                       : ProxiesToHandOver(wanted.config, *running_));
    if (!commands.empty()) return Execute(std::move(commands));
  }
  const auto same_servers = [](const auto& a, const auto& b) {
    return a.second.servers == b.second.servers;
  };
  const bool needs_reload =
      !running_ || certificates_changed_ ||
      (clients.crowded && !loaded_as_crowded_) ||
      !HaveSameProxies(*running_, wanted.config) ||
      !std::ranges::equal(*running_, wanted.config, same_servers) ||
      CountRetired(*running_) > kMaxRetired;
  if (needs_reload && !reload_paused_) Reload(std::move(wanted.config));
  if (!needs_reload && checked && on_settled) on_settled(*services_);
}

void Updater::Report(Problems problems) {
  // Another program may release a port at any time.
  if (!problems.empty()) {
    retry_ = clock_.RunAfter(kRetryPause, [this] { Step(); });
  }
  if (problems == problems_) return;
  Problems before = std::exchange(problems_, problems).value_or(Problems());
  for (const auto& [id, lines] : problems) {
    for (const std::string& line : lines) {
      LOG_IF(WARNING, !before[id].contains(line)) << line;
    }
  }
  if (on_problems) on_problems(*services_, problems);
}

void Updater::SaveLater() {
  if (save_at_) return;
  save_at_ = clock_.Now() + kSaveDelay;
  save_ = clock_.RunAfter(kSaveDelay, [this] { Step(); });
}

std::string Updater::TextOf(const Config& config) const {
  return Render(config, settings_, clients) + RenderHolders(holders_) +
         (comments ? comments() : "");
}

void Updater::Execute(std::vector<std::string> commands) {
  busy_ = true;
  haproxy_.Execute(std::move(commands), [this](const absl::Status& status) {
    busy_ = false;
    if (!status.ok()) {
      LOG(WARNING) << "failed to change the servers of the running HAProxy; "
                   << "reloading it instead: " << status.message();
      running_.reset();
    } else {
      SaveLater();
    }
    Step();
  });
}

void Updater::Reload(Config wanted) {
  busy_ = true;
  std::string text = TextOf(wanted);
  haproxy_.Load(std::move(text), [this, wanted = std::move(wanted),
                                  crowded = clients.crowded](
                                     const absl::Status& status) mutable {
    busy_ = false;
    reload_failed_ = !status.ok();
    ++(reload_failed_ ? counters_.failed_reloads : counters_.reloads);
    if (status.ok()) {
      LOG(INFO) << "reloaded HAProxy with " << wanted.size()
                << " service ports";
      running_ = std::move(wanted);
      certificates_changed_ = false;
      loaded_as_crowded_ = crowded;
      // The comments may have changed during the reload.
      if (!comments) save_at_.reset();
    } else {
      LOG(ERROR) << "failed to reload HAProxy; it keeps its configuration "
                 << "until the next attempt: " << status.message();
      if (!absl::IsInvalidArgument(status)) running_.reset();
      templates_.ForgetResults();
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
