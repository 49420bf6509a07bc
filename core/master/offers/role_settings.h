// The weights and quotas that operators set for roles. A change is validated,
// made durable in the registry, and then applied to the allocator.
//
// Changes are made one at a time, so that each is checked against the result of
// the previous one.

#ifndef QUORATE_CORE_MASTER_OFFERS_ROLE_SETTINGS_H_
#define QUORATE_CORE_MASTER_OFFERS_ROLE_SETTINGS_H_

#include <deque>
#include <functional>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/master/offers/offers.h"
#include "core/master/offers/role_validation.h"
#include "core/master/state/context.h"

namespace quorate::master {

class RoleSettings {
 public:
  RoleSettings(Context& context, Offers& offers);
  // Fails the changes that have not been attempted with Unavailable.
  ~RoleSettings();
  RoleSettings(const RoleSettings&) = delete;
  RoleSettings& operator=(const RoleSettings&) = delete;

  // Starts the offers. Call this when the master leads and has recovered its
  // agents from the registry. Roles with a quota wait until 80% of those agents
  // are back or kQuotaRecoveryTimeout has passed, because what they use on the
  // missing agents is unknown.
  void Start();

  // Gets OK once the change is durable, InvalidArgument if it is invalid, and
  // FailedPrecondition if it would guarantee more than the cluster has. Any
  // other status means that the change was not attempted and may be retried. A
  // change to several roles is atomic. With a `stamp`, each role's weight or
  // quota must still have it; see routing/replies.h.
  using OnDone = std::function<void(const absl::Status&)>;
  void SetWeights(const WeightInfos& infos, OnDone done,
                  std::optional<std::string> stamp = {});
  // `force` skips the checks that depend on the cluster's present state.
  void SetQuotas(const QuotaConfigs& configs, bool force, OnDone done,
                 std::optional<std::string> stamp);
  // The older calls. AddQuota requires that the role has no quota, and
  // RemoveQuota that it has one.
  void AddQuota(const mesos::v1::quota::QuotaRequest& request, OnDone done);
  void RemoveQuota(std::string role, OnDone done);

 private:
  struct Change {
    // Checks the change against the cluster when its turn comes. It captures no
    // more of the request than the registry will store.
    std::function<absl::StatusOr<registry::Operation>()> make;
    OnDone done;
  };

  void AwaitAgents();
  void Enqueue(Change change);
  void WriteNext();
  void Finish(const absl::Status& outcome);
  void ApplyToAllocator(const registry::Operation& written);

  absl::StatusOr<registry::Operation> MakeWeights(
      registry::UpdateWeights update,
      const std::optional<std::string>& stamp) const;
  absl::StatusOr<registry::Operation> MakeQuotas(
      const registry::UpdateQuotas& update, bool force,
      const std::optional<std::string>& stamp) const;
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
  // The number of agents that are expected back, and the deadline for them.
  size_t inherited_ = 0;
  io::Instant recovery_end_;
  io::Timer recovery_timer_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_OFFERS_ROLE_SETTINGS_H_
