#include "core/master/offers/role_settings.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/master/offers/role_views.h"
#include "core/master/routing/replies.h"
#include "core/master/state/limits.h"
#include "core/protocol/client/codes.h"
#include "core/resources/amount.h"
#include "io/status_macros.h"

namespace quorate::master {
namespace {

using registry::Registry;

allocator::Quota ToAllocatorQuota(const Registry::Quota& stored) {
  allocator::Quota quota;
  for (const Registry::Quantity& quantity : stored.guarantees()) {
    quota.guarantees[quantity.resource()] = quantity.thousandths();
  }
  for (const Registry::Quantity& quantity : stored.limits()) {
    quota.limits[quantity.resource()] = quantity.thousandths();
  }
  return quota;
}

// Adds the quota's guarantees to the sum for each resource.
void AddGuarantees(const Registry::Quota& quota, Quantities* sums) {
  for (const Registry::Quantity& quantity : quota.guarantees()) {
    (*sums)[quantity.resource()] += quantity.thousandths();
  }
}

std::string ToText(int64_t thousandths) {
  return ScalarToText(static_cast<double>(thousandths) / 1000);
}

// Includes the agents that have yet to reregister with this leader.
int64_t TotalOf(const Context& context, const std::string& resource) {
  double total = 0;
  for (const auto& [id, agent] : context.cluster.agents()) {
    total += agent->total.Scalar(resource);
  }
  for (const auto& [id, agent] : context.cluster.recovered_agents()) {
    for (const mesos::v1::Resource& owned : agent.info.resources()) {
      if (owned.name() == resource) total += owned.scalar().value();
    }
  }
  return ToMillis(total);
}

}  // namespace

RoleSettings::RoleSettings(Context& context, Offers& offers)
    : context_(context), offers_(offers) {}

// The outcome of the first change is unknown, so it gets no answer. A callback
// may request another change at once, which joins the queue and fails too.
RoleSettings::~RoleSettings() {
  for (size_t i = 1; i < changes_.size(); ++i) {
    const OnDone done = std::move(changes_[i].done);
    done(absl::UnavailableError(
        "This master does not lead any more: try again with the leader"));
  }
}

// -----------------------------------------------------------------------------
// A new leader

void RoleSettings::Start() {
  for (const auto& [role, weight] : WeightsOf(context_)) {
    offers_.SetWeight(role, weight);
  }
  const auto& quotas = context_.registry->state().quotas();
  for (const auto& [role, quota] : quotas) {
    offers_.SetQuota(role, ToAllocatorQuota(quota));
  }
  if (quotas.empty()) return offers_.Start();
  inherited_ = context_.cluster.recovered_agents().size();
  recovery_end_ = context_.clock().Now() + kQuotaRecoveryTimeout;
  if (inherited_ > 0) {
    LOG(WARNING) << "this new leader makes no offers to the " << quotas.size()
                 << " roles with a quota until " << kQuotaRecoveryPercent
                 << " % of " << inherited_ << " agents have registered, for "
                 << kQuotaRecoveryTimeout / std::chrono::minutes(1)
                 << " minutes at most; removing a role's quota ends its wait";
  }
  offers_.PauseQuotaRoles(true);
  AwaitAgents();
  offers_.Start();
}

void RoleSettings::AwaitAgents() {
  const size_t missing = context_.cluster.recovered_agents().size();
  if (missing * 100 <= inherited_ * (100 - kQuotaRecoveryPercent) ||
      context_.clock().Now() >= recovery_end_ ||
      context_.registry->state().quotas().empty()) {
    if (missing > 0) {
      LOG(INFO) << "offers to roles with a quota begin; " << missing << " of "
                << inherited_
                << " agents have not registered with this new leader";
    }
    return offers_.PauseQuotaRoles(false);
  }
  recovery_timer_ = context_.clock().RunAfter(
      context_.options.allocation_interval, [this] { AwaitAgents(); });
}

// -----------------------------------------------------------------------------
// Changes

void RoleSettings::SetWeights(const WeightInfos& infos, OnDone done,
                              std::optional<std::string> stamp) {
  absl::StatusOr<registry::UpdateWeights> update = ToUpdate(infos);
  if (!update.ok()) return done(update.status());
  Enqueue({[this, update = *std::move(update), stamp = std::move(stamp)] {
             return MakeWeights(update, stamp);
           },
           std::move(done)});
}

void RoleSettings::SetQuotas(const QuotaConfigs& configs, bool force,
                             OnDone done, std::optional<std::string> stamp) {
  absl::StatusOr<registry::UpdateQuotas> update = ToUpdate(configs);
  if (!update.ok()) return done(update.status());
  Enqueue(
      {[this, update = *std::move(update), force, stamp = std::move(stamp)] {
         return MakeQuotas(update, force, stamp);
       },
       std::move(done)});
}

void RoleSettings::AddQuota(const mesos::v1::quota::QuotaRequest& request,
                            OnDone done) {
  absl::StatusOr<registry::UpdateQuotas> update = ToUpdate(request);
  if (!update.ok()) return done(update.status());
  Enqueue({[this, update = *std::move(update), force = request.force()] {
             return MakeNewQuota(update, force);
           },
           std::move(done)});
}

void RoleSettings::RemoveQuota(std::string role, OnDone done) {
  if (role.size() > kMaxIdBytes) {
    return done(
        absl::InvalidArgumentError("No role with so long a name has a quota"));
  }
  Enqueue({[this, role = std::move(role)] { return MakeRemoval(role); },
           std::move(done)});
}

void RoleSettings::Enqueue(Change change) {
  if (changes_.size() >= kMaxRoleChanges) {
    return change.done(absl::ResourceExhaustedError(
        "Too many changes of weights and quotas wait for the registry: try "
        "again"));
  }
  changes_.push_back(std::move(change));
  if (changes_.size() == 1) WriteNext();
}

void RoleSettings::WriteNext() {
  if (changes_.empty()) return;
  const absl::StatusOr<registry::Operation> operation = changes_.front().make();
  if (!operation.ok()) return Finish(operation.status());
  context_.registry->Apply(
      *operation, [this, operation = *operation](const absl::Status& outcome) {
        if (outcome.ok()) ApplyToAllocator(operation);
        Finish(outcome);
      });
}

// The callback may request the next change at once. This change must still be
// in the queue then, or two would be written at the same time.
void RoleSettings::Finish(const absl::Status& outcome) {
  const OnDone done = std::move(changes_.front().done);
  done(outcome);
  changes_.pop_front();
  WriteNext();
}

// Resources that are on offer may now be due to another role.
void RoleSettings::ApplyToAllocator(const registry::Operation& written) {
  for (const auto& weight : written.update_weights().weights()) {
    offers_.SetWeight(weight.role(), weight.weight());
  }
  for (const auto& quota : written.update_quotas().quotas()) {
    offers_.SetQuota(quota.role(), ToAllocatorQuota(quota));
  }
  offers_.RescindAll();
}

// -----------------------------------------------------------------------------
// Checks

// The first change also makes --weights durable, so that no weight that applied
// until then is lost.
absl::StatusOr<registry::Operation> RoleSettings::MakeWeights(
    registry::UpdateWeights update,
    const std::optional<std::string>& stamp) const {
  std::map<std::string, double> weights = WeightsOf(context_);
  for (const Registry::Weight& weight : update.weights()) {
    const std::string now = DescribeWeight(context_, weight.role());
    RETURN_IF_ERROR(CheckStamp(stamp, StampOfContent(now),
                               "The weight of " + weight.role(),
                               "it is " + (now.empty() ? "1" : now)));
    weights.erase(weight.role());
  }
  size_t count = weights.size();
  for (const Registry::Weight& weight : update.weights()) {
    count += weight.weight() != 1;
  }
  if (count > kMaxWeights) {
    return absl::InvalidArgumentError(
        absl::StrCat("At most ", kMaxWeights,
                     " roles may have a weight other than 1: set some that are "
                     "not needed any more to 1"));
  }
  if (!context_.registry->state().weights_are_set()) {
    for (const auto& [role, weight] : weights) {
      Registry::Weight& added = *update.add_weights();
      added.set_role(role);
      added.set_weight(weight);
    }
  }
  registry::Operation operation;
  *operation.mutable_update_weights() = std::move(update);
  return operation;
}

absl::StatusOr<registry::Operation> RoleSettings::MakeQuotas(
    const registry::UpdateQuotas& update, bool force,
    const std::optional<std::string>& stamp) const {
  for (const Registry::Quota& quota : update.quotas()) {
    const std::string now = DescribeQuota(context_, quota.role());
    RETURN_IF_ERROR(CheckStamp(stamp, StampOfContent(now),
                               "The quota of " + quota.role(),
                               now.empty() ? "it has been removed" : now));
  }
  RETURN_IF_ERROR(CheckRoom(update));
  if (!force) {
    RETURN_IF_ERROR(client::WithCodes(CheckLimits(update), {"needs-force"}));
    RETURN_IF_ERROR(
        client::WithCodes(CheckGuarantees(update), {"needs-force"}));
  }
  registry::Operation operation;
  *operation.mutable_update_quotas() = update;
  return operation;
}

absl::StatusOr<registry::Operation> RoleSettings::MakeNewQuota(
    const registry::UpdateQuotas& update, bool force) const {
  const std::string& role = update.quotas(0).role();
  if (context_.registry->state().quotas().count(role) > 0) {
    return absl::InvalidArgumentError(
        absl::StrCat("Role '", role,
                     "' has a quota: change it with UPDATE_QUOTA, or remove it "
                     "first"));
  }
  RETURN_IF_ERROR(CheckRoom(update));
  if (!force) RETURN_IF_ERROR(CheckGuarantees(update));
  registry::Operation operation;
  *operation.mutable_update_quotas() = update;
  return operation;
}

absl::StatusOr<registry::Operation> RoleSettings::MakeRemoval(
    const std::string& role) const {
  if (context_.registry->state().quotas().count(role) == 0) {
    return absl::InvalidArgumentError(
        absl::StrCat("Role '", role, "' has no quota"));
  }
  registry::Operation operation;
  operation.mutable_update_quotas()->add_quotas()->set_role(role);
  return operation;
}

absl::Status RoleSettings::CheckRoom(
    const registry::UpdateQuotas& update) const {
  const auto& quotas = context_.registry->state().quotas();
  size_t count = quotas.size();
  for (const Registry::Quota& quota : update.quotas()) {
    count += quotas.count(quota.role()) == 0;
  }
  if (count <= kMaxQuotas) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("At most ", kMaxQuotas,
                   " roles may have a quota: remove some that are not needed "
                   "any more"));
}

// Checks only the resources whose guarantee this change raises, so that lost
// machines do not prevent an operator from lowering a guarantee.
absl::Status RoleSettings::CheckGuarantees(
    const registry::UpdateQuotas& update) const {
  std::map<std::string, Registry::Quota> quotas =
      context_.registry->state().quotas();
  Quantities before;
  for (const auto& [role, quota] : quotas) AddGuarantees(quota, &before);
  for (const Registry::Quota& quota : update.quotas()) {
    quotas[quota.role()] = quota;
  }
  Quantities after;
  for (const auto& [role, quota] : quotas) AddGuarantees(quota, &after);
  for (const auto& [resource, sum] : after) {
    if (sum <= before[resource]) continue;
    const int64_t total = TotalOf(context_, resource);
    if (sum <= total) continue;
    return absl::FailedPreconditionError(absl::StrCat(
        "All roles together would be guaranteed ", ToText(sum), " of '",
        resource, "', and the agents have ", ToText(total),
        ": lower a guarantee, add agents, or say 'force'"));
  }
  return absl::OkStatus();
}

absl::Status RoleSettings::CheckLimits(
    const registry::UpdateQuotas& update) const {
  const std::map<std::string, RoleView> roles = ViewRoles(context_);
  for (const Registry::Quota& quota : update.quotas()) {
    auto role = roles.find(quota.role());
    if (role == roles.end()) continue;
    for (const Registry::Quantity& limit : quota.limits()) {
      auto consumed = role->second.consumed.find(limit.resource());
      if (consumed == role->second.consumed.end() ||
          consumed->second <= limit.thousandths()) {
        continue;
      }
      return absl::InvalidArgumentError(absl::StrCat(
          "Role '", quota.role(), "' has ", ToText(consumed->second), " of '",
          limit.resource(), "', more than the limit of ",
          ToText(limit.thousandths()),
          ": end some of its tasks, or set 'force': then it keeps what it has "
          "and gets no more"));
    }
  }
  return absl::OkStatus();
}

}  // namespace quorate::master
