// How features stand above the engine. They are built on its parts, and learn
// what happens through one listener. The engine knows none of them.

#ifndef QUORATE_CORE_MARATHON_ENGINE_EXTENSION_H_
#define QUORATE_CORE_MARATHON_ENGINE_EXTENSION_H_

#include <string>

#include "core/coordination/store/store.h"
#include "core/marathon/state/deployment.h"

namespace mesos::v1 {
class TaskStatus;
}
namespace quorate::volumes {
class Report;
}

namespace quorate::marathon {

class AgentWatch;
class CallQueue;
struct Context;
class Deployer;
class Inquiries;
class Invariants;
class Killer;
class Maintenance;
struct MatchContext;
class MessageDispatcher;
class NamedVolumes;
class NetworkPublisher;
class OfferDemand;
struct OfferSlot;
class Reservations;
class RouteWatch;
class ServiceWatch;
class Tracker;
class VolumeSurvey;
class WithdrawalWatch;
class WrittenFiles;

// What a feature's constructor may keep. All of it lives as long as the engine.
struct EngineParts {
  Context& context;
  const store::Store& store;
  CallQueue& calls;
  MessageDispatcher& messages;
  Inquiries& inquiries;
  AgentWatch& agents;
  OfferDemand& demand;
  Killer& killer;
  NetworkPublisher& network;
  Tracker& tracker;
  Maintenance& maintenance;
  ServiceWatch& services;
  RouteWatch& routes;
  WithdrawalWatch& withdrawals;
  Reservations& reservations;
  NamedVolumes& named_volumes;
  VolumeSurvey& volume_survey;
  WrittenFiles& written_files;
  Deployer& deployer;
};

// What a listener writes to the journal is committed together with the cause.
class EngineListener {
 public:
  // The instances, reservations and deployments have been recovered. Nothing
  // has been evaluated or sent yet.
  virtual void OnRecovered() = 0;
  // The catalog has just taken `change`.
  virtual void OnChange(const Change& change) = 0;
  // A change has been accepted, and its deployment has begun or even ended.
  // This is the only notice of a request; Change::purpose says what it was.
  virtual void OnSubmitted(const Submitted& submitted) = 0;
  virtual void OnDeploymentEnded(const DeploymentPlan& plan,
                                 DeploymentOutcome::Result result) = 0;
  // All touched workloads are evaluated, and the turn is about to be committed.
  virtual void OnEndOfTurn() = 0;

  virtual void OnSubscribed() = 0;
  virtual void OnDisconnected() = 0;
  // Precedes the handling of each event of the master.
  virtual void OnMasterEvent() = 0;
  // The listener may take from the offer before the launch queue sees it.
  virtual void OnOffer(OfferSlot& slot, const MatchContext& match) = 0;
  // Returns true if the task is the listener's own, and no instance.
  virtual bool OnStatus(const mesos::v1::TaskStatus& status) = 0;
  // The engine reads this channel too, and has already done so.
  virtual void OnAgents(const volumes::Report& report) = 0;

  virtual void CheckInvariants(Invariants& check) const = 0;

 protected:
  ~EngineListener() = default;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_EXTENSION_H_
