// Deletes the container of a `mesos run` whose command has gone.
//
// The lease of a one-off app begins when its deployment ends, and the command
// renews it. Nothing is stored, so a new leader begins each lease anew.

#ifndef QUORATE_CORE_MARATHON_PROJECTS_ONE_OFF_LEASES_H_
#define QUORATE_CORE_MARATHON_PROJECTS_ONE_OFF_LEASES_H_

#include <chrono>
#include <map>
#include <string>

#include "core/marathon/engine/context/context.h"
#include "core/marathon/engine/deployments/deployer.h"

namespace quorate::marathon {

class OneOffLeases {
 public:
  static constexpr io::Duration kDuration = std::chrono::minutes(1);

  OneOffLeases(Context& context, Deployer& deployer)
      : context_(context), deployer_(deployer) {}

  void Recover();
  void OnDeploymentEnded(const DeploymentPlan& plan);
  // Returns false unless `id` is a one-off app.
  bool Renew(const std::string& id);

 private:
  void OnExpired(const std::string& id);

  Context& context_;
  Deployer& deployer_;
  std::map<std::string, io::Timer> leases_;  // By the app's id.
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_PROJECTS_ONE_OFF_LEASES_H_
