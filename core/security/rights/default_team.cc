#include "core/security/rights/default_team.h"

#include "absl/strings/substitute.h"

namespace quorate::rights {

// An empty list of networks would allow the host's network and the bridge.
std::string DefaultTeamJson(absl::string_view name) {
  return absl::Substitute(
      R"({"groups": ["/$0", "/$0-*"], "jobs": ["$0-"], "roles": ["$0"],
          "secrets": ["$0", "$0-*"], "networks": ["/$0"], "privileges":
          ["containers", "limits_above_requests", "unsized_volumes"]})",
      name);
}

}  // namespace quorate::rights
