// Decides whether an instance of a definition fits an offer, and takes its
// resources.

#ifndef QUORATE_CORE_MARATHON_PLANNING_MATCHER_H_
#define QUORATE_CORE_MARATHON_PLANNING_MATCHER_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/definitions/spec/networking.h"
#include "core/definitions/spec/residency.h"
#include "core/definitions/spec/run_spec.h"
#include "core/marathon/planning/constraints.h"
#include "core/marathon/planning/open_offer.h"
#include "core/marathon/planning/volume_matcher.h"
#include "core/marathon/state/agent_table.h"
#include "core/marathon/state/offer_statistics.h"
#include "core/marathon/state/ports.h"
#include "io/clock.h"

namespace quorate::marathon {

// What an instance has taken from an offer.
struct Allocation {
  struct ForTask {
    ResourceList resources;
    std::vector<int> host_ports;
  };
  std::vector<ForTask> tasks;
  ResourceList executor;  // Empty for the command executor.
  ResourceList volumes;   // One for each persistent volume.
};

// What matching depends on besides the definition and the offer.
struct MatchSettings {
  // Empty means "*" and the definition's role.
  std::vector<std::string> default_accepted_roles;

  // Keeps agents with GPUs for the definitions that need GPUs.
  bool reserve_gpu_agents = false;
  // An agent is not used from this long before its maintenance window.
  io::Duration draining_time{};
};

// What may change from one offer to the next.
struct MatchContext {
  io::WallTime now;
  // The master's region. Other regions are used only with a @region constraint.
  absl::string_view home_region;
  const Spread* outdated = nullptr;    // As in Constraints::Target.
  const AgentTable* agents = nullptr;  // Knows their architectures.
};

// True from `lead_time` before the maintenance window until its end.
bool IsInMaintenance(const mesos::v1::Unavailability& window, io::WallTime now,
                     io::Duration lead_time);

class Matcher {
 public:
  Matcher(RunSpecPtr spec, MatchSettings settings);

  const RunSpecPtr& spec() const { return spec_; }
  // Check does not know who else has these.
  const HostPorts& unoffered_ports() const { return unoffered_ports_; }

  // All reasons why an instance does not fit what is left of `offer`.
  Rejections Check(const OpenOffer& offer, const Spread& spread,
                   const MatchContext& context) const;
  // True if the region, the image and the constraints allow an instance on
  // `agent`.
  bool Allows(const Agent& agent, const Spread& spread,
              const MatchContext& context) const;
  // Requires that Check found no reason.
  Allocation Take(OpenOffer& offer) const;
  // True if UNIQUE or MAX_PER would refuse the offer's agent if the outdated
  // instances counted too.
  bool SharesWithOutdated(const OpenOffer& offer,
                          const InstanceSet& instances) const;

  // Returns the reasons against a launch on what `offer` has reserved for
  // `instance_id`. The agent is fixed, so constraints do not count the other
  // instances. `adopted` is as in VolumeId.
  Rejections CheckReserved(const OpenOffer& offer,
                           const std::string& instance_id,
                           const MatchContext& context,
                           const VolumeIds* adopted = nullptr) const;
  Allocation TakeReserved(const OpenOffer& offer,
                          const std::string& instance_id,
                          const VolumeIds* adopted = nullptr) const;

 private:
  struct Scalars {
    int64_t cpus = 0;  // All in thousandths.
    int64_t mem = 0;
    int64_t disk = 0;
    int64_t gpus = 0;
  };

  Scalars Add(const ResourceSpec& resources);
  Rejections CheckAgent(const OpenOffer& offer, const Spread& spread,
                        const MatchContext& context) const;
  Rejections CheckAmounts(const OpenOffer& offer) const;
  Allocation TakeAmounts(OpenOffer& offer) const;
  void TakeScalars(const Scalars& scalars, OpenOffer& offer,
                   ResourceList* taken) const;
  bool HasPorts(const OpenOffer& offer) const;
  bool IsInRegion(const Agent& agent, absl::string_view home) const;

  RunSpecPtr spec_;
  MatchSettings settings_;
  bool launchable_;
  AcceptedRoles roles_;
  Constraints constraints_;
  std::vector<std::string> platforms_;
  VolumeMatcher volumes_;
  std::vector<DeclaredPort> ports_;  // The ports that need a host port.
  HostPorts unoffered_ports_;
  std::vector<Scalars> tasks_;
  Scalars executor_;
  Scalars total_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_PLANNING_MATCHER_H_
