// Marathon's engine and the features above it, for one term of leadership. It
// passes the engine's events on to the features, in a fixed order.

#ifndef QUORATE_CORE_MARATHON_ASSEMBLY_H_
#define QUORATE_CORE_MARATHON_ASSEMBLY_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "core/marathon/api/api.h"
#include "core/marathon/engine/engine.h"
#include "core/marathon/engine/extension.h"
#include "core/marathon/ingress/floating_address.h"
#include "core/marathon/ingress/parts.h"
#include "core/marathon/operations/parts.h"
#include "core/marathon/projects/parts.h"
#include "core/marathon/volumes/parts.h"

namespace quorate::marathon {

class Assembly final : private EngineListener {
 public:
  // Loads all stored state and starts the engine. See Engine::Load.
  static absl::StatusOr<std::unique_ptr<Assembly>> Recover(
      io::Environment& environment, store::Store& store,
      const election::MasterLocation& master, EngineOptions options,
      std::function<void(const std::string& reason)> abdicate);

  // Adds the last feature, and returns them all. It is separate because an
  // issuer needs the engine's state. Call it once, in the turn of Recover.
  Features AddIngress(Issuer* issuer, io::Clock& clock);

  Engine& engine() { return *engine_; }
  VolumeParts& volume_parts() { return volumes_; }

 private:
  Assembly(std::unique_ptr<Engine> engine, io::Environment& environment,
           store::Store& store);

  absl::Status LoadFeatures(const store::State& records);
  void OnRestoredOnce();

  void OnRecovered() override;
  void OnChange(const Change& change) override;
  void OnSubmitted(const Submitted& submitted) override;
  void OnDeploymentEnded(const DeploymentPlan& plan,
                         DeploymentOutcome::Result result) override;
  void OnEndOfTurn() override;
  void OnSubscribed() override;
  void OnDisconnected() override;
  void OnMasterEvent() override;
  void OnOffer(OfferSlot& slot, const MatchContext& match) override;
  bool OnStatus(const mesos::v1::TaskStatus& status) override;
  void OnAgents(const volumes::Report& report) override;
  void CheckInvariants(Invariants& check) const override;

  store::Store& store_;
  const std::unique_ptr<Engine> engine_;
  const EngineParts parts_;
  VolumeParts volumes_;
  OperationParts operations_;
  ProjectParts projects_;
  FloatingAddress floating_;
  std::optional<IngressParts> ingress_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ASSEMBLY_H_
