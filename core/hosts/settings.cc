#include "core/hosts/settings.h"

namespace quorate::hosts {

std::vector<std::string> FormerFlags(absl::string_view program) {
  if (program == "marathon" || program == "chronos")
    return {"--failover_timeout=314496000"};  // 520 weeks.
  if (program == "master") return {"--registry_max_agent_age=520weeks"};
  if (program == "agent") return {"--recovery_timeout=52weeks"};
  return {};
}

std::vector<std::string> PolicyFlags(absl::string_view program,
                                     const std::string& cluster_network) {
  std::vector<std::string> flags;
  if (program == "marathon")
    flags = {"--replace_on_suspicion",
             "--gpu_scheduling_behavior=unrestricted"};
  if (program == "agent")
    flags = {"--isolation=auto", "--reconfiguration_policy=additive"};
  if (program == "master" && !cluster_network.empty())
    flags = {"--cluster_network=" + cluster_network};
  return flags;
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
