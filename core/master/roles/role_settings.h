// Weights and quotas of roles, as operators set them: checked, made durable in
// the registry, and then obeyed by the allocator.
//
// Changes are made one after the other, so that each is checked against what
// the one before has left.

#ifndef QUORATE_CORE_MASTER_ROLES_ROLE_SETTINGS_H_
#define QUORATE_CORE_MASTER_ROLES_ROLE_SETTINGS_H_

#include <deque>
#include <functional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/master/offers/offers.h"
#include "core/master/roles/role_validation.h"
#include "core/master/state/context.h"

namespace quorate::master {

class RoleSettings {
 public:
  RoleSettings(Context& context, Offers& offers);
  // Changes that were not tried yet are Unavailable.
  ~RoleSettings();
  RoleSettings(const RoleSettings&) = delete;
  RoleSettings& operator=(const RoleSettings&) = delete;

  // The master leads, and knows which agents are to come back. Offers begin;
  // if any role has a quota, only when 80 % of those agents are back or
  // kQuotaRecoveryTimeout is over: with half a cluster guarantees could not be
  // kept.
  void Start();

  // OK when it is durable. InvalidArgument; FailedPrecondition when more would
  // be guaranteed than there is; anything else: it was not tried, and may be
  // again. Of several roles all are changed or none.
  using OnDone = std::function<void(const absl::Status&)>;
  void SetWeights(const WeightInfos& infos, OnDone done);
  // `force` leaves out what depends on the cluster's present state.
  void SetQuotas(const QuotaConfigs& configs, bool force, OnDone done);
  // The older calls, for a role without a quota, and for one with.
  void AddQuota(const mesos::v1::quota::QuotaRequest& request, OnDone done);
  void RemoveQuota(std::string role, OnDone done);

 private:
  struct Change {
    // Checks it against the cluster, when its turn has come. Holds no more of
    // the request than the registry will.
    std::function<absl::StatusOr<registry::Operation>()> make;
    OnDone done;
  };

  void AwaitAgents();
  void Enqueue(Change change);
  void WriteNext();
  void Finish(const absl::Status& outcome);
  void Obey(const registry::Operation& written);

  absl::StatusOr<registry::Operation> MakeWeights(
      registry::UpdateWeights update) const;
  absl::StatusOr<registry::Operation> MakeQuotas(
      const registry::UpdateQuotas& update, bool force) const;
  absl::StatusOr<registry::Operation> MakeNewQuota(
      const registry::UpdateQuotas& update, bool force) const;
  absl::StatusOr<registry::Operation> MakeRemoval(
      const std::string& role) const;
  absl::Status CheckRoom(const registry::UpdateQuotas& update) const;
  absl::Status CheckGuarantees(const registry::UpdateQuotas& update) const;
  absl::Status CheckLimits(const registry::UpdateQuotas& update) const;

  Context& context_;
  Offers& offers_;
  std::deque<Change> changes_;  // The first is being written.
  // Agents that were to come back, and until when they are waited for.
  size_t inherited_ = 0;
  io::Instant recovery_end_;
  io::Timer recovery_timer_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_ROLES_ROLE_SETTINGS_H_
