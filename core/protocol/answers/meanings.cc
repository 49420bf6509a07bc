#include "core/protocol/answers/meanings.h"

#include "core/protocol/answers/apps.pb.h"
#include "core/protocol/answers/operations.pb.h"
#include "core/protocol/answers/volumes.pb.h"

namespace quorate::answers {

bool HasEnded(const DeploymentProgress& deployment) {
  return deployment.state() != "running";
}

bool HasEnded(const Operation& operation) {
  return operation.state() != "running" && operation.state() != "cancelling";
}

bool HasEnded(const Transfer& transfer) {
  return transfer.state() == "succeeded" || transfer.state() == "failed";
}

bool HasExpired(const Verdict& verdict) {
  return verdict.state() == "failed" ||
         (verdict.has_seconds_left() && verdict.seconds_left() == 0);
}

bool IsReleased(const Reservation& reservation) {
  return reservation.goal() == "release";
}

const std::string& HostOf(const Volume& volume) {
  return volume.has_host_name() ? volume.host_name() : volume.host();
}

}  // namespace quorate::answers
