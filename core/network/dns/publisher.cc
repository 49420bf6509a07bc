#include "core/network/dns/publisher.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "core/base/mutation.h"
#include "core/network/dns/zone.h"

namespace quorate::dns {

Publisher::Publisher(io::Clock& clock, NameServer& server, Settings settings)
    : clock_(clock), server_(server), settings_(std::move(settings)) {}

void Publisher::Update(const discovery::Services& services,
                       const discovery::MarathonInfo& marathon) {
  services_ = &services;
  marathon_ = &marathon;
  changed_ = true;
  Step();
}

void Publisher::Step() {
  if (busy_ || !std::exchange(changed_, false)) return;
  Zone zone = BuildZone(*services_, *marathon_, settings_.domain);
  Report(std::move(zone.problems));
  statistics_.names = zone.records.size();
  std::string text = RenderZone(zone, settings_.domain, settings_.ttl_seconds);
  // A new leader lists no agents until it has heard from the master.
  if (!marathon_->agents.empty()) {
    const std::string access = RenderAgentAccess(settings_, marathon_->agents);
    if (std::exchange(agent_access_, access) != access) served_.reset();
    server_.SetAgentAccess(access);
  }
  if (text == served_) {
    passed_barrier_ = marathon_->barrier;
    if (on_served) on_served();
    return;
  }
  served_ = text;
  busy_ = true;
  server_.Load(std::move(text),
               [this, start = clock_.Now(),
                barrier = marathon_->barrier](const absl::Status& status) {
                 if (status.ok()) passed_barrier_ = barrier;
                 OnLoaded(status, clock_.Now() - start);
                 if (on_served) on_served();
               });
}

void Publisher::Report(std::set<std::string> problems) {
  for (const std::string& problem : problems) {
    LOG_IF(WARNING, !problems_.contains(problem)) << problem;
  }
  problems_ = std::move(problems);
  statistics_.problems = problems_.size();
}

void Publisher::OnLoaded(const absl::Status& status, io::Duration duration) {
  LOG_IF(ERROR, !status.ok() && !statistics_.load_failed)
      << "failed to update the names; retrying: " << status.message();
  LOG_IF(INFO, status.ok() && statistics_.load_failed)
      << "the names are up to date again";
  statistics_.load_failed = !status.ok();
  ++(status.ok() ? statistics_.loads : statistics_.failed_loads);
  if (!status.ok()) {
    if (!Mutated(NamedBug("dns.failed_load_counts"))) served_.reset();
    changed_ = true;
  }
  const io::Duration pause =
      status.ok() ? std::clamp(kPauseFactor * duration, kMinPause, kMaxPause)
                  : kMaxPause;
  pause_ = clock_.RunAfter(pause, [this] {
    busy_ = false;
    Step();
  });
}

}  // namespace quorate::dns
