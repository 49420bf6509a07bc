#include "core/marathon/engine/agents/offer_demand.h"

#include <glog/logging.h>

#include <chrono>
#include <set>
#include <utility>

#include "core/protocol/problems/report.h"
#include "core/protocol/wire/evacuation.h"
#include "core/protocol/wire/pending_end.h"
#include "core/protocol/wire/suspected_agents.h"

namespace quorate::marathon {
namespace {

using Capability = mesos::v1::FrameworkInfo::Capability;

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
  info.mutable_labels()->add_labels()->set_key(wire::kEvacuation);
  info.mutable_labels()->add_labels()->set_key(wire::kPendingEnd);
  info.mutable_labels()->add_labels()->set_key(problems::kChannel);
  std::set<std::string> roles = {options.mesos_role};
  for (const auto& [id, spec] : state.catalog.specs()) roles.insert(spec->role);
  for (const std::string& role : roles) info.add_roles(role);
  return info;
}

OfferDemand::OfferDemand(Context& context, CallQueue& calls,
                         mesos::v1::FrameworkInfo framework)
    : offers_(
          context.clock, calls,
          {.base_role = context.options.mesos_role,
           .min_revive_interval = context.options.min_revive_offers_interval,
           .describe =
               [&context, framework]() mutable {
                 framework.mutable_id()->set_value(context.state.framework_id);
                 return framework;
               },
           .on_changed =
               [this, &context] {
                 context.state.refused_roles = offers_.refused();
                 context.journal.Schedule();
               }}) {
  for (const std::string& role : framework.roles()) offers_.Declare(role);
}

void OfferDemand::Add(const std::string& role) {
  ++waiting_[role];
  offers_.Set(role, /*wanted=*/true);
  offers_.Revive(role);
}

void OfferDemand::Remove(const std::string& role) {
  if (--waiting_.at(role) == 0) offers_.Set(role, /*wanted=*/false);
}

void OfferDemand::Revive(const std::string& role) { offers_.Revive(role); }

void OfferDemand::OnSubscribed() { offers_.OnSubscribed(); }

void OfferDemand::Flush() { offers_.Flush(); }

}  // namespace quorate::marathon
