#include "core/marathon/engine/offer_demand.h"

#include <glog/logging.h>

#include <chrono>
#include <set>
#include <utility>

namespace quorate::marathon {
namespace {

using Capability = mesos::v1::FrameworkInfo::Capability;

// An operator may change the master's ACLs at any time.
constexpr io::Duration kRefusedRoleRetry = std::chrono::seconds(30);
// For a master that cannot write to its registry now.
constexpr io::Duration kUpdateRetry = std::chrono::seconds(1);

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
    : context_(context),
      calls_(calls),
      framework_(std::move(framework)),
      grants_(context.options.mesos_role) {
  for (const std::string& role : framework_.roles()) {
    roles_.try_emplace(role);
    grants_.Want(role);
  }
}

void OfferDemand::Add(const std::string& role) {
  grants_.Want(role);
  ++roles_[role].waiting;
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
  ++subscriptions_;
  grants_.OnSubscribed();
  for (auto& [name, role] : roles_) {
    role.suppressed = false;
    role.needs_revive = true;
  }
  MarkChanged();
}

void OfferDemand::MarkChanged() {
  changed_ = true;
  context_.journal.Schedule();
}

void OfferDemand::Flush() {
  if (!std::exchange(changed_, false) || !calls_.subscribed()) return;
  if (!update_paused_) {
    if (const auto wanted = grants_.NextUpdate()) UpdateFramework(*wanted);
  }
  Call call;
  for (auto& [name, role] : roles_) {
    if (role.waiting > 0 || role.suppressed || !grants_.IsGranted(name)) {
      continue;
    }
    role.suppressed = true;
    call.mutable_suppress()->add_roles(name);
  }
  if (call.has_suppress()) {
    call.set_type(Call::SUPPRESS);
    calls_.Send(std::move(call));
  }
  if (!revive_paused_) SendRevive();
}

// The call leaves each granted role as suppressed as it is, so that a refusal
// needs nothing undone.
void OfferDemand::UpdateFramework(const Roles::Set& wanted) {
  Call call;
  call.set_type(Call::UPDATE_FRAMEWORK);
  Call::UpdateFramework& update = *call.mutable_update_framework();
  mesos::v1::FrameworkInfo& info = *update.mutable_framework_info();
  info = framework_;
  info.mutable_id()->set_value(context_.state.framework_id);
  info.clear_roles();
  for (const std::string& name : wanted) {
    info.add_roles(name);
    Role& role = roles_.at(name);
    if (!grants_.IsGranted(name)) {
      role.suppressed = role.waiting == 0;
      role.needs_revive = true;
    }
    if (role.suppressed) update.add_suppressed_roles(name);
  }
  // A call that waits for the store may go out in a later subscription.
  calls_.Send(std::move(call),
              [this, sent_in = subscriptions_](const absl::Status& answer) {
                if (sent_in == subscriptions_) OnUpdateAnswered(answer);
              });
}

void OfferDemand::OnUpdateAnswered(const absl::Status& answer) {
  grants_.OnAnswer(answer);
  MarkChanged();
  if (absl::IsUnavailable(answer)) {
    update_paused_ = true;
    update_pause_ = context_.clock.RunAfter(kUpdateRetry, [this] {
      update_paused_ = false;
      MarkChanged();
    });
  }
  for (const auto& [role, reason] : grants_.refused()) {
    LOG_IF(WARNING, !context_.state.refused_roles.contains(role))
        << "the master refuses the role '" << role
        << "', so its apps and pods are not launched: " << reason;
  }
  context_.state.refused_roles = grants_.refused();
  if (!grants_.refused().empty()) RetryRefusedLater();
}

void OfferDemand::RetryRefusedLater() {
  refused_retry_ = context_.clock.RunAfter(kRefusedRoleRetry, [this] {
    for (const auto& [name, reason] : grants_.refused()) {
      if (roles_.at(name).waiting > 0) grants_.Want(name);
    }
    MarkChanged();
  });
}

void OfferDemand::SendRevive() {
  Call call;
  for (auto& [name, role] : roles_) {
    if (!grants_.IsGranted(name)) continue;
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
