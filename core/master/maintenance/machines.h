// The maintenance schedule in effect: offers carry the unavailability of their
// machine, frameworks get inverse offers, and the agents of a machine that is
// down are shut down and refused. Each change is durable before it has effect.

#ifndef QUORATE_CORE_MASTER_MAINTENANCE_MACHINES_H_
#define QUORATE_CORE_MASTER_MAINTENANCE_MACHINES_H_

#include <deque>
#include <functional>

#include "core/master/agents/agents.h"
#include "core/master/maintenance/inverse_offers.h"
#include "core/master/maintenance/schedule.h"
#include "core/master/offers/offers.h"
#include "core/master/state/agent_listener.h"

namespace quorate::master {

class Machines final : public AgentListener {
 public:
  Machines(Context& context, Offers& offers, Agents& agents,
           InverseOffers& inverse_offers);

  // This master leads: takes over the schedule from the registry.
  void Start();

  // Changes are applied one at a time; `edit` gets the state that the previous
  // one has left. `done` gets the error of `edit`, FailedPrecondition as above,
  // Unavailable if the registry is busy, or OK when the change is durable.
  using Edit =
      std::function<absl::StatusOr<MaintenanceState>(const MaintenanceState&)>;
  using OnDone = std::function<void(const absl::Status&)>;
  void Change(Edit edit, OnDone done);

  mesos::v1::maintenance::ClusterStatus Status() const;

  absl::Status CheckAgent(const mesos::v1::AgentInfo& info,
                          const io::Endpoint& address) const override;
  void OnAgentRegistered(Agent& agent) override;

 private:
  struct Pending {
    Edit edit;
    OnDone done;
  };

  void WriteNext();
  void Finish(const absl::Status& outcome);
  void FollowRegistry();
  void ApplyTo(Agent& agent);

  Context& context_;
  Offers& offers_;
  Agents& agents_;
  InverseOffers& inverse_offers_;
  MachineIndex index_;
  std::deque<Pending> changes_;  // The first is being written.
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_MAINTENANCE_MACHINES_H_
