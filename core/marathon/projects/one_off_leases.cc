#include "core/marathon/projects/one_off_leases.h"

#include <glog/logging.h>

#include "core/definitions/catalog/edits.h"
#include "core/definitions/spec/one_off.h"

namespace quorate::marathon {

void OneOffLeases::Recover() {
  for (const auto& [id, spec] : context_.state.catalog.specs()) Renew(id);
}

void OneOffLeases::OnDeploymentEnded(const DeploymentPlan& plan) {
  for (const auto& [id, change] : plan.change->specs) Renew(id);
}

bool OneOffLeases::Renew(const std::string& id) {
  const RunSpecPtr spec = context_.state.catalog.FindSpec(id);
  if (!spec || !IsOneOff(*spec)) {
    leases_.erase(id);
    return false;
  }
  leases_[id] = context_.clock.RunAfter(
      kDuration, [this, id] { OnExpired(std::string(id)); });
  return true;
}

void OneOffLeases::OnExpired(const std::string& id) {
  // The deletion is tried again if a deployment has locked the app.
  if (!Renew(id)) return;
  const auto deletion = deployer_.Submit(
      [&](const Catalog& catalog, Version version) {
        return Remove(catalog, id, version);
      },
      /*force=*/false);
  LOG(INFO) << "deleting " << id
            << ", whose lease has expired: " << deletion.status();
}

}  // namespace quorate::marathon
