#include "core/cli/commands/hosts/firewall_notes.h"

#include <chrono>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/network/addresses/public_address.h"

namespace quorate::cli::commands {
namespace {

constexpr char kObstacleFile[] =
    "/var/run/mesos/cluster-network/firewall.obstacle";
constexpr io::Duration kMaxWaitForTrial = std::chrono::seconds(20);

std::string AwaitObstacle(Session& session) {
  const io::Instant deadline = session.clock().Now() + kMaxWaitForTrial;
  while (!session.host().Exists(kObstacleFile) &&
         session.clock().Now() < deadline) {
    session.Sleep(std::chrono::milliseconds(50));
  }
  return session.host()
      .ReadFile(kObstacleFile)
      .value_or("the cluster network is not up yet; 'mesos status' says why");
}

std::string WarningOfPublicPorts(Session& session, const HostPlan& plan) {
  std::vector<std::string> ports;
  for (const HostService& service : ServicesOn(session.host(), plan.role)) {
    if (service.port != 0)
      ports.push_back(absl::StrCat(service.port, " (", service.unit, ")"));
  }
  return absl::StrCat(
      "warning: ", plan.ip,
      " is a public address, so these ports now face the Internet:\n  ",
      absl::StrJoin(ports, ", "),
      ", behind TLS and a login;\n  31000-32000 (containers' host ports), "
      "without either.\n"
      "Let a firewall admit only the cluster's hosts to them",
      plan.role == hosts::Role::kMaster ? ", and your own machines to 5050"
                                        : "",
      "; see /usr/share/doc/quorate/operating/cloud.md");
}

}  // namespace

void NoteFirewall(Session& session, const std::string& name,
                  const HostPlan& plan) {
  const std::string obstacle =
      plan.cluster_network.empty() ? "" : AwaitObstacle(session);
  if (!obstacle.empty()) session.Note(absl::StrCat(name, ": ", obstacle));
  if (overlay::IsPublicAddress(plan.ip))
    session.Note(WarningOfPublicPorts(session, plan));
  // Which outside clients may connect is the operator's decision.
  if (plan.role == hosts::Role::kMaster &&
      absl::StrContains(
          session.host().ReadFile("/etc/ufw/ufw.conf").value_or(""),
          "\nENABLED=yes")) {
    session.Note(absl::StrCat(
        name,
        ": ufw is on, and also filters published TCP ports; open them as with "
        "'ufw allow 80,443/tcp', and run 'ufw allow from ADDRESS' for each "
        "other host of the cluster"));
  }
}

}  // namespace quorate::cli::commands
