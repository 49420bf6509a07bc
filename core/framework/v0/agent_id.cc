#include "core/framework/v0/agent_id.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/framework/v0/upid.h"
#include "core/security/auth/config.h"

namespace quorate::v0 {
namespace {

constexpr absl::string_view kTokenPrefix = "slave(1)~";

}  // namespace

std::string AgentIdFor(const Options& options, const auth::Config* security,
                       const auth::ExecutorClaims& claims) {
  if (!options.enabled || security == nullptr || !security->executors) {
    return kAgentId;
  }
  return absl::StrCat(kTokenPrefix,
                      auth::ExecutorToken(security, claims).value_or(""));
}

absl::string_view WithoutToken(absl::string_view id) {
  return absl::StartsWith(id, kTokenPrefix) ? kAgentId : id;
}

absl::string_view TokenIn(absl::string_view id) {
  return absl::StartsWith(id, kTokenPrefix) ? id.substr(kTokenPrefix.size())
                                            : "";
}

void RemoveTokenFromPid(std::map<std::string, std::string>* environment) {
  const auto pid = environment->find("MESOS_SLAVE_PID");
  if (pid == environment->end() || TokenIn(pid->second).empty()) return;
  pid->second.replace(0, pid->second.find('@'), kAgentId);
}

std::string PathWithoutToken(std::string path) {
  if (path.empty() ||
      !absl::StartsWith(absl::string_view(path).substr(1), kTokenPrefix)) {
    return path;
  }
  return path.replace(1, path.find('/', 1) - 1, kAgentId);
}

}  // namespace quorate::v0
