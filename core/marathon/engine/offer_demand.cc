#include "core/marathon/engine/offer_demand.h"

#include <glog/logging.h>

#include <chrono>
#include <set>
#include <utility>

#include "core/wire/suspected_agents.h"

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
  if (options.replace_on_suspicion) {
    info.mutable_labels()->add_labels()->set_key(wire::kSuspectedAgents);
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
      grants_(context.options.mesos_role),
      offers_(
          context.clock, calls,
          {.min_revive_interval = context.options.min_revive_offers_interval,
           .is_granted = [this](const std::string& role) {
             return grants_.IsGranted(role);
           }}) {
  for (const std::string& role : framework_.roles()) {
    offers_.Set(role, /*wanted=*/false);
    grants_.Want(role);
  }
}

void OfferDemand::Add(const std::string& role) {
  grants_.Want(role);
  MarkChanged();
  ++waiting_[role];
  offers_.Set(role, /*wanted=*/true);
  offers_.Revive(role);
}

void OfferDemand::Remove(const std::string& role) {
  offers_.Set(role, /*wanted=*/--waiting_.at(role) > 0);
}

void OfferDemand::Revive(const std::string& role) { offers_.Revive(role); }

void OfferDemand::OnSubscribed() {
  grants_.OnSubscribed();
  offers_.OnSubscribed();
  MarkChanged();
}

void OfferDemand::MarkChanged() {
  changed_ = true;
  context_.journal.Schedule();
}

void OfferDemand::Flush() {
  if (!std::exchange(changed_, false) || !calls_.subscribed()) return;
  if (update_paused_) return;
  if (const auto wanted = grants_.NextUpdate()) UpdateFramework(*wanted);
}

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
    if (offers_.OnUpdateFramework(name)) update.add_suppressed_roles(name);
  }
  calls_.Send(std::move(call),
              [this](const absl::Status& answer) { OnUpdateAnswered(answer); });
}

void OfferDemand::OnUpdateAnswered(const absl::Status& answer) {
  grants_.OnAnswer(answer);
  offers_.OnGrantsChanged();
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
      if (waiting_[name] > 0) grants_.Want(name);
    }
    MarkChanged();
  });
}

}  // namespace quorate::marathon
