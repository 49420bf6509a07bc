#include "sim/checkers/cluster/framework_ends.h"

#include "absl/strings/str_cat.h"
#include "core/coordination/registry/registrar.h"
#include "core/master/state/cluster.h"

namespace quorate::sim {

void FrameworkEnds::Known(absl::string_view subject,
                          const std::string& framework_id, bool subscribed,
                          bool in_registry) {
  if (ended_.count(framework_id) > 0) {
    return world_.Fail(absl::StrCat("framework ", framework_id,
                                    " has ended, and is back with ", subject));
  }
  if (subscribed && !in_registry) {
    world_.Fail(absl::StrCat("framework ", framework_id, " is subscribed with ",
                             subject, ", whose registry does not know it"));
  }
}

void FrameworkEnds::EndReported(absl::string_view subject,
                                const std::string& framework_id) {
  if (ended_.count(framework_id) > 0) return;
  world_.Fail(absl::StrCat(subject, " is notified that framework ",
                           framework_id,
                           " has ended, and no committed entry of the registry "
                           "has ever said so"));
}

void FrameworkEnds::Committed(const registry::RegistryState& registry) {
  for (const auto& ended : registry.ended_frameworks()) {
    Ended(ended.info().id().value());
  }
}

void FrameworkEnds::Check(absl::string_view subject,
                          const master::Cluster& cluster,
                          const registry::RegistryState& registry) {
  Committed(registry);
  for (const auto& [id, framework] : cluster.frameworks()) {
    Known(subject, id, framework->connected(),
          registry.frameworks().count(id) > 0);
  }
}

}  // namespace quorate::sim
