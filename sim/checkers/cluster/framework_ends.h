// The registry decides which frameworks exist, under every leader.
//
// * A framework that is subscribed with a leader is in the registry, so the
//   next leader knows it.
// * A framework that has ended stays ended: no leader lists it again, even if
//   an agent still runs its tasks.
// * A teardown is confirmed to an operator only once the registry has it.

#ifndef QUORATE_SIM_CHECKERS_CLUSTER_FRAMEWORK_ENDS_H_
#define QUORATE_SIM_CHECKERS_CLUSTER_FRAMEWORK_ENDS_H_

#include <set>
#include <string>

#include "absl/strings/string_view.h"
#include "sim/world/world.h"

namespace quorate::master {
class Cluster;
}
namespace quorate::registry {
class RegistryState;
}

namespace quorate::sim {

class FrameworkEnds {
 public:
  // `world` outlives the checker; a violation fails its run.
  explicit FrameworkEnds(World& world) : world_(world) {}

  // A master has applied the committed end of this framework.
  void Ended(const std::string& framework_id) { ended_.insert(framework_id); }
  // The leader `subject` has this framework in its state.
  void Known(absl::string_view subject, const std::string& framework_id,
             bool subscribed, bool in_registry);

  // `subject` was notified that this framework has ended.
  void EndReported(absl::string_view subject, const std::string& framework_id);

  // Records the committed registry state of any master, leading or not.
  void Committed(const registry::RegistryState& registry);
  // Runs all of the above for a leader.
  void Check(absl::string_view subject, const master::Cluster& cluster,
             const registry::RegistryState& registry);

  const std::set<std::string>& ended() const { return ended_; }

 private:
  World& world_;
  std::set<std::string> ended_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CHECKERS_CLUSTER_FRAMEWORK_ENDS_H_
