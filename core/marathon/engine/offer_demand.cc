#include "core/marathon/engine/offer_demand.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

namespace quorate::marathon {
namespace {

using Capability = mesos::v1::FrameworkInfo::Capability;

// The driver does not report a refused call, so UPDATE_FRAMEWORK is repeated
// until an offer shows that the master has the new role.
constexpr io::Duration kUpdateRetry = std::chrono::seconds(30);

}  // namespace

mesos::v1::FrameworkInfo FrameworkInfoOf(const EngineOptions& options,
                                         const State& state) {
  mesos::v1::FrameworkInfo info;
  if (!state.framework_id.empty()) {
    info.mutable_id()->set_value(state.framework_id);
  }
  info.set_name(options.framework_name);
  info.set_user(options.mesos_user);
  info.set_checkpoint(options.checkpoint);
  info.set_failover_timeout(
      std::chrono::duration<double>(options.failover_timeout).count());
  if (!options.hostname.empty()) info.set_hostname(options.hostname);
  if (!options.principal.empty()) info.set_principal(options.principal);
  if (!options.webui_url.empty()) info.set_webui_url(options.webui_url);
  for (const Capability::Type type :
       {Capability::PARTITION_AWARE, Capability::MULTI_ROLE,
        Capability::REGION_AWARE, Capability::TASK_KILLING_STATE}) {
    info.add_capabilities()->set_type(type);
  }
  if (options.gpu_resources) {
    info.add_capabilities()->set_type(Capability::GPU_RESOURCES);
  }
  std::set<std::string> roles = {options.mesos_role};
  for (const auto& [id, spec] : state.catalog.specs()) roles.insert(spec->role);
  for (const std::string& role : roles) info.add_roles(role);
  return info;
}

OfferDemand::OfferDemand(Context& context, CallQueue& calls,
                         mesos::v1::FrameworkInfo framework)
    : context_(context), calls_(calls), framework_(std::move(framework)) {
  for (const std::string& role : framework_.roles()) roles_.try_emplace(role);
}

void OfferDemand::Add(const std::string& role) {
  const auto [it, is_new] = roles_.try_emplace(role);
  if (is_new) {
    it->second = {.added = true, .confirmed = false};
    framework_.add_roles(role);
    needs_update_ = true;
  }
  ++it->second.waiting;
  Revive(role);
}

void OfferDemand::Remove(const std::string& role) {
  if (--roles_.at(role).waiting == 0) MarkChanged();
}

void OfferDemand::Revive(const std::string& role) {
  const auto it = roles_.find(role);
  if (it == roles_.end()) return;
  it->second.needs_revive = true;
  MarkChanged();
}

void OfferDemand::OnSubscribed() {
  for (auto& [name, role] : roles_) {
    role.suppressed = false;
    role.needs_revive = true;
    role.confirmed = !role.added;
    needs_update_ |= role.added;
  }
  MarkChanged();
}

void OfferDemand::OnOffer(const std::string& role) {
  const auto it = roles_.find(role);
  if (it != roles_.end()) it->second.confirmed = true;
}

void OfferDemand::MarkChanged() {
  changed_ = true;
  context_.journal.Schedule();
}

void OfferDemand::Flush() {
  if (!std::exchange(changed_, false) || !calls_.subscribed()) return;
  if (std::exchange(needs_update_, false)) UpdateFramework();
  Call call;
  for (auto& [name, role] : roles_) {
    if (role.waiting > 0 || role.suppressed) continue;
    role.suppressed = true;
    call.mutable_suppress()->add_roles(name);
  }
  if (call.has_suppress()) {
    call.set_type(Call::SUPPRESS);
    calls_.Send(std::move(call));
  }
  if (!revive_paused_) SendRevive();
}

void OfferDemand::UpdateFramework() {
  Call call;
  call.set_type(Call::UPDATE_FRAMEWORK);
  Call::UpdateFramework& update = *call.mutable_update_framework();
  framework_.mutable_id()->set_value(context_.state.framework_id);
  *update.mutable_framework_info() = framework_;
  for (auto& [name, role] : roles_) {
    role.suppressed = role.waiting == 0;
    if (role.suppressed) update.add_suppressed_roles(name);
  }
  calls_.Send(std::move(call));
  update_retry_ = context_.clock.RunAfter(kUpdateRetry, [this] {
    needs_update_ |= std::ranges::any_of(roles_, [](const auto& entry) {
      return entry.second.waiting > 0 && !entry.second.confirmed;
    });
    if (needs_update_) MarkChanged();
  });
}

void OfferDemand::SendRevive() {
  Call call;
  for (auto& [name, role] : roles_) {
    if (!std::exchange(role.needs_revive, false) || role.waiting == 0) continue;
    role.suppressed = false;
    call.mutable_revive()->add_roles(name);
  }
  if (!call.has_revive()) return;
  call.set_type(Call::REVIVE);
  calls_.Send(std::move(call));
  revive_paused_ = true;
  revive_pause_ = context_.clock.RunAfter(
      context_.options.min_revive_offers_interval, [this] {
        revive_paused_ = false;
        MarkChanged();
      });
}

}  // namespace quorate::marathon
