#include "core/cli/status/network.h"

#include "absl/strings/str_cat.h"
#include "core/cli/table.h"
#include "core/client/refusal.h"
#include "core/overlay/public_address.h"

namespace quorate::cli {

void WarnOfOpenTraffic(const State& state, Part& network) {
  const auto& agents = state.get_agents().agents();
  if (!network.is_unencrypted_network || agents.size() < 2) return;
  for (const auto& agent : agents) {
    if (!overlay::IsPublicAddress(agent.agent_info().hostname())) continue;
    return network.details.push_back(
        absl::StrCat("warning: ", agent.agent_info().hostname(),
                     " is a public address; run 'mesos settings set "
                     "master.cluster_network_encryption=true'"));
  }
}

void AddNetwork(
    const absl::StatusOr<client::Answer<client::NetworkReport>>& report,
    std::vector<Part>& parts) {
  constexpr size_t kMaxShown = 8;
  if (absl::IsNotFound(report.status())) return;  // An earlier release.
  if (client::IsDenied(report.status())) return;  // A team's member.
  if (!report.ok()) {
    return parts.back().details.push_back("the network is not shown: " +
                                          Printable(report.status().message()));
  }
  if (report->range.empty() && report->problems.empty()) return;
  Part part{"network",
            report->problems.empty() ? Health::kHealthy : Health::kDegraded,
            "off"};
  if (!report->range.empty()) {
    part.summary = absl::StrCat(
        Printable(report->range), report->encrypted ? ", encrypted, " : ", ",
        "subnets: ", report->subnets.size(), ", apps: ", report->services,
        report->encrypted ? "" : "; not encrypted");
    part.is_unencrypted_network = !report->encrypted;
  }
  for (const Lines* lines : {&report->problems, &report->warnings}) {
    for (const std::string& line : *lines)
      part.details.push_back(Printable(line));
  }
  if (const size_t count = part.details.size(); count > kMaxShown) {
    part.details.resize(kMaxShown);
    part.details.push_back(
        absl::StrCat("the master's /network lists all ", count));
  }
  parts.push_back(std::move(part));
}

}  // namespace quorate::cli
