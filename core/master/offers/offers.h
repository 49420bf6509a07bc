// The life of offers: made from what the allocator grants, accepted,
// declined, rescinded. An offer is gone as soon as anything happens to it.

#ifndef QUORATE_CORE_MASTER_OFFERS_OFFERS_H_
#define QUORATE_CORE_MASTER_OFFERS_OFFERS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/allocator/quota.h"
#include "core/api/scheduler.pb.h"
#include "core/master/state/context.h"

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
  // Soon: at the next turn of the loop, or a few milliseconds after the last
  // time.
  void Poke();

  // As allocator::Allocator has them.
  void SetWeight(const std::string& role, double weight);
  void SetQuota(const std::string& role, const allocator::Quota& quota);

  // Unknown offers, and those of others, are ignored.
  void Decline(Framework& framework,
               const mesos::v1::scheduler::Call::Decline& call);
  // No roles means all of the framework's.
  void Revive(Framework& framework, const std::vector<std::string>& roles);
  void Suppress(Framework& framework, const std::vector<std::string>& roles);

  // The rest of an accepted offer, or a declined one, is not offered again for
  // so many seconds, as v1 Filters say. `refused` has no allocation marks.
  void Refuse(const Offer& offer, const Resources& refused, double seconds);

  // Take offers away: with an event to their framework or without.
  void Rescind(const std::string& offer_id);
  void RescindAll(Agent& agent);
  // Of everybody: new weights count for what was offered, too.
  void RescindAll();
  void Discard(const std::string& offer_id);
  void DiscardAll(Framework& framework);

  // Whether the agent may be offered, or what its offers say, has changed:
  // rescinds its offers and forgets the refusals of it.
  void Reconsider(Agent& agent);

  // Takes over the framework's offer filters and its offer constraints, which
  // CompileConstraints has accepted. Outstanding offers stay.
  void SetRequirements(
      Framework& framework,
      const mesos::v1::scheduler::OfferConstraints& constraints);

  // For explaining why a framework gets no offers.
  bool started() const { return started_; }
  bool IsWhitelisted(const Agent& agent) const;
  allocator::Demand DemandOf(const Framework& framework,
                             std::string role) const;
  // Brought up to date with the cluster.
  const allocator::Allocator& CurrentAllocator();

  // Offers of roles that the framework has no more.
  void RescindForeign(Framework& framework);

  size_t refusals() const;
  // Forgets refusals.
  void Forget(const Framework& framework);
  // Also what it has: nothing of it is offered until that changes.
  void Forget(const Agent& agent);

 private:
  void AddMetrics();
  void Run();
  void UpdateSupplies();
  std::vector<allocator::Demand> Demands() const;
  Offer& Make(allocator::Grant grant);
  void Send(Framework& framework,
            const std::vector<const Offer*>& offers) const;
  // `out` is a part of a LocalMessage.
  void Describe(const Offer& offer, const Framework& framework,
                mesos::v1::Offer* out) const;

  Context& context_;
  const std::unique_ptr<allocator::Allocator> allocator_;
  std::unique_ptr<Whitelist> whitelist_;  // Null without --whitelist.
  // By framework and role; only for those that have any.
  using ByRole =
      std::map<std::string, std::shared_ptr<const allocator::Requirements>>;
  std::map<std::string, ByRole> requirements_;
  uint64_t next_offer_ = 0;
  // What the allocation knows of the cluster: as of so many changes.
  uint64_t seen_changes_ = 0;
  bool started_ = false;
  io::Instant last_run_;
  io::Timer interval_timer_;
  bool poked_ = false;
  io::Instant poke_time_;
  io::Timer poke_timer_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_OFFERS_OFFERS_H_
