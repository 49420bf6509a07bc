// Marathon's part of a drain. The master stores and directs the operation
// (core/protocol/wire); here, only the marks on the instances are stored.

#ifndef QUORATE_CORE_MARATHON_OPERATIONS_EVACUATIONS_H_
#define QUORATE_CORE_MARATHON_OPERATIONS_EVACUATIONS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/marathon/engine/context/context.h"
#include "core/protocol/wire/evacuation.pb.h"

namespace quorate::marathon {

class CallQueue;
class Maintenance;
class Transfers;
class WrittenFiles;

struct DrainingInstance {
  const Instance* instance = nullptr;
  // "staying" until it is marked, and then "moving", "stopping", "failing" or
  // "finishing". One with a volume is "needed" until its app can spare it, and
  // then "resident", which lets the drain stop it.
  absl::string_view state;
  std::string reason;  // What its app waits for, or empty.
};

class Evacuations {
 public:
  // What belongs to the HTTP API.
  struct Hooks {
    // Fails unless the principal administers all of Marathon, and with
    // Unauthenticated if it has no login here.
    std::function<absl::Status(const std::optional<std::string>& principal)>
        authorize;
    std::function<absl::Status(const std::string& name)> retire_balancer;
  };

  Evacuations(Context& context, CallQueue& calls, Maintenance& maintenance,
              Transfers& transfers, WrittenFiles& written_files)
      : context_(context),
        calls_(calls),
        maintenance_(maintenance),
        transfers_(transfers),
        written_files_(written_files) {}

  // Without them, the master's requests are denied.
  void set_hooks(Hooks hooks) { hooks_ = std::move(hooks); }
  void OnRequest(const wire::EvacuationRequest& request);

  // Omits the apps that run on every agent, which the agent stops at the end.
  std::vector<DrainingInstance> InstancesOn(const std::string& agent_id) const;
  // Marks the instances that may leave now, or removes all marks.
  void SetDraining(const std::string& agent_id, bool draining);

 private:
  using Request = wire::EvacuationRequest;
  using Report = wire::EvacuationReport;

  // A new leader fails the transfers that it finds. It lacks these entries, so
  // it starts such a move again instead of failing the drain.
  struct VolumeMoves {
    std::vector<uint64_t> transfers;  // Their numbers. Only the last may run.
    io::Timer expiry;
  };

  void Answer(const Request& request);
  void Act(const Request& request, Report& report);
  void MoveInstances(const std::string& agent_id, Report& report);
  void StopInstances(const std::string& agent_id, bool spares_global,
                     Report& report);
  void MoveVolumes(const Request& request, Report& report);
  void Withdraw(const Request& request);

  Context& context_;
  CallQueue& calls_;
  Maintenance& maintenance_;
  Transfers& transfers_;
  WrittenFiles& written_files_;
  Hooks hooks_;
  std::map<std::string, VolumeMoves> volume_moves_;  // By operation.
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_OPERATIONS_EVACUATIONS_H_
