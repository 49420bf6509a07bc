#include "core/hosts/settings.h"

namespace quorate::hosts {

std::vector<std::string> PolicyFlags(absl::string_view program,
                                     const std::string& cluster_network) {
  if (program == "marathon")
    return {"--replace_on_suspicion", "--gpu_scheduling_behavior=unrestricted"};
  if (program == "agent")
    return {"--isolation=auto", "--reconfiguration_policy=additive",
            "--recovery_timeout=52weeks"};
  if (program == "master" && !cluster_network.empty())
    return {"--cluster_network=" + cluster_network};
  return {};
}

std::vector<std::string> SecurityFlags(absl::string_view program) {
  if (program == "master") {
    return {"--authenticate_agents", "--authenticate_http_frameworks",
            "--authenticate_http_readonly", "--authenticate_http_readwrite"};
  }
  if (program == "agent") {
    return {"--no_new_privileges", "--authenticate_http_executors",
            "--authenticate_http_readonly", "--authenticate_http_readwrite"};
  }
  if (program == "marathon") return {"--enable_features=secrets,gpu_resources"};
  return {};
}

}  // namespace quorate::hosts
