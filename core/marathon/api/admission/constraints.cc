// The constraints with which a Compose service could not start.

#include "core/marathon/planning/constraints.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/definitions/spec/service_policies.h"
#include "core/marathon/api/admission/checks.h"

namespace quorate::marathon {
namespace {

// Empty if the constraints of `spec` leave an agent for it.
std::string ExclusionText(const State& state, const RunSpec& spec) {
  const Constraints constraints(spec.constraints);
  if (std::ranges::none_of(state.agents.all(), [&](const auto& each) {
        return each.second.registered &&
               constraints.Allow(*each.second.agent, {});
      }))
    return "Its constraints exclude every agent that is reachable; use a name "
           "from 'mesos hosts', bring back a host that is down, or give an "
           "agent the label in its --attributes";
  for (const std::string& name : NamedVolumesOf(spec)) {
    const VolumeCopy* volume = state.FindVolume(name);
    const KnownAgent* home =
        volume == nullptr ? nullptr : state.agents.Find(volume->agent->id);
    if (home == nullptr || !home->registered ||
        constraints.Allow(*home->agent, {}))
      continue;
    return absl::StrCat("Its constraints exclude ", home->agent->name(),
                        ", which has its volume ", name,
                        "; allow both hosts and run 'mesos volume move' first",
                        name.ends_with(".anchor")
                            ? ", or add --replace-volumes to use the host "
                              "paths of the other agent"
                            : "");
  }
  return "";
}

}  // namespace

// A new service may wait for a host that is yet to join. One that runs would be
// stopped for nothing.
void CheckConstraints(Review& review) {
  if (!review.state.agents.detailed()) return;
  for (const auto& [before, after] : review.defined) {
    if (!PoliciesOf(*after).needs_eligible_agent || after->instances == 0 ||
        after->constraints.empty())
      continue;
    const std::string text = ExclusionText(review.state, *after);
    if (text.empty()) continue;
    if (before && before->instances > 0 &&
        before->constraints != after->constraints) {
      review.Object(after->id, text);
    } else {
      review.Warn(after->id, text);
    }
  }
}

}  // namespace quorate::marathon
