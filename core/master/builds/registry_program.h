// The image registry that runs beside a master. In production it is Debian's
// docker-registry, on a loopback port.

#ifndef QUORATE_CORE_MASTER_BUILDS_REGISTRY_PROGRAM_H_
#define QUORATE_CORE_MASTER_BUILDS_REGISTRY_PROGRAM_H_

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "io/job.h"
#include "io/network.h"

namespace quorate::master {

class RegistryProgram {
 public:
  struct Address {
    io::Endpoint endpoint;  // Speaks plain HTTP.
    // Takes the place of "/v2". The registry has no logins, so this is a secret
    // that keeps the host's other processes out.
    std::string prefix;
  };

  virtual ~RegistryProgram() = default;

  // Starts the registry unless it runs. It then refuses connections for a
  // moment. FailedPrecondition, with the remedy, if it cannot be started.
  virtual absl::StatusOr<Address> Start() = 0;
  // False until the first Start on this disk.
  virtual bool HasData() = 0;
  // FailedPrecondition if further images would endanger the master's log.
  virtual absl::Status CheckRoom() = 0;
  // Deletes the blobs that no manifest names. No write may run meanwhile.
  virtual std::unique_ptr<io::Job> Collect(io::Job::Done done) = 0;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_BUILDS_REGISTRY_PROGRAM_H_
