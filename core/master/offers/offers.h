// The lifecycle of offers: they are made from the allocator's grants, and then
// accepted, declined or rescinded. Each of these removes the offer.

#ifndef QUORATE_CORE_MASTER_OFFERS_OFFERS_H_
#define QUORATE_CORE_MASTER_OFFERS_OFFERS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/backoff.h"
#include "core/master/allocator/quota.h"
#include "core/master/state/context.h"
#include "core/protocol/api/scheduler.pb.h"

namespace quorate::allocator {
class Allocator;
struct Demand;
struct Grant;
struct Requirements;
}  // namespace quorate::allocator

namespace quorate::master {

class Whitelist;

class Offers {
 public:
  explicit Offers(Context& context);
  ~Offers();

  // Makes offers from now on: each allocation interval, and soon after
  // resources have become available.
  void Start();
  // Schedules an allocation for the next turn of the event loop. After a short
  // burst, allocations are a few milliseconds apart.
  void Poke();

  // These are passed on to allocator::Allocator.
  void SetWeight(const std::string& role, double weight);
  void SetQuota(const std::string& role, const allocator::Quota& quota);

  // While this is set, roles with a quota and their children get no offers.
  // Their guarantees are still withheld from the other roles.
  void PauseQuotaRoles(bool paused);
  bool pauses_quota_roles() const { return pauses_quota_roles_; }
  bool IsPaused(const std::string& role) const;

  // Ignores unknown offers and the offers of other frameworks. Resources that
  // are declined without a filter would come straight back, so while nothing
  // else happens, their next offer is delayed longer each time, up to the
  // allocation interval.
  void Decline(Framework& framework,
               const mesos::v1::scheduler::Call::Decline& call);
  // No roles means all of the framework's.
  void Revive(Framework& framework, const std::vector<std::string>& roles);
  void Suppress(Framework& framework, const std::vector<std::string>& roles);

  // Installs an offer filter for `seconds`, as in v1 Filters, on a declined
  // offer or the rest of an accepted one. `refused` has no allocation marks.
  void Refuse(const Offer& offer, const Resources& refused, double seconds);

  // These remove offers. Rescinding sends a RESCIND event to the framework, and
  // discarding does not.
  void Rescind(const std::string& offer_id);
  void RescindAll(Agent& agent);
  // Rescinds the offers of all frameworks, so that new weights also apply to
  // the resources that were on offer.
  void RescindAll();
  void Discard(const std::string& offer_id);
  void DiscardAll(Framework& framework);

  // Rescinds the agent's offers and clears the offer filters on it. Call this
  // when the content of its offers, or whether it may be offered, has changed.
  void Reconsider(Agent& agent);
  // Offers nothing of the agent until `time` after the last call.
  void Withhold(Agent& agent, io::Duration time);

  // Serves a message on the channel volumes::kVolumeReader.
  void OfferToVolumeReader(const std::string& framework_id,
                           const std::string& request);

  // Takes over the framework's offer filters and its offer constraints, which
  // CompileConstraints has accepted. Outstanding offers stay.
  void SetRequirements(
      Framework& framework,
      const mesos::v1::scheduler::OfferConstraints& constraints);

  // These serve to explain why a framework gets no offers.
  bool started() const { return started_; }
  bool IsWhitelisted(const Agent& agent) const;
  allocator::Demand DemandOf(const Framework& framework,
                             std::string role) const;
  // Returns the allocator after bringing it up to date with the cluster.
  const allocator::Allocator& CurrentAllocator();

  // Rescinds the offers for roles that the framework no longer has.
  void RescindForeign(Framework& framework);

  // The number of offer filters.
  size_t refusals() const;
  // Clears the framework's offer filters.
  void Forget(const Framework& framework);
  // Clears the offer filters on the agent, and withdraws its resources from the
  // allocator until they next change.
  void Forget(const Agent& agent);

 private:
  void AddMetrics();
  // Schedules an allocation within `delay`, if the rate limit allows.
  void RunWithin(io::Duration delay);
  void Run();
  void UpdateSupplies();
  std::vector<allocator::Demand> Demands() const;
  Offer& Make(allocator::Grant grant, const char* id_suffix = "");
  void Send(Framework& framework,
            const std::vector<const Offer*>& offers) const;
  // `out` is a part of a LocalMessage.
  void Describe(const Offer& offer, const Framework& framework,
                mesos::v1::Offer* out) const;

  Context& context_;
  const std::unique_ptr<allocator::Allocator> allocator_;
  std::unique_ptr<Whitelist> whitelist_;  // Null without --whitelist.
  // Keyed by framework and role. Only roles with requirements have an entry.
  using ByRole =
      std::map<std::string, std::shared_ptr<const allocator::Requirements>>;
  std::map<std::string, ByRole> requirements_;
  std::map<std::string, io::Timer> withheld_;  // The expiry, by agent id.
  uint64_t next_offer_ = 0;
  // The value of Cluster::changes when the allocator was last updated.
  uint64_t seen_changes_ = 0;
  bool started_ = false;
  bool pauses_quota_roles_ = false;
  // Each allocation incurs a pause. This is when all of them will have passed.
  io::Instant rested_;
  Backoff reoffer_backoff_;
  bool is_declining_unfiltered_ = false;
  // The time of the first change since the last allocation.
  std::optional<io::Instant> poke_time_;
  io::Instant next_run_ = io::Instant::max();
  io::Timer timer_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_OFFERS_OFFERS_H_
