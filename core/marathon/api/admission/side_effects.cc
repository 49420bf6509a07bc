// What a change does on the hosts and to clients without asking for it.

#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/definitions/catalog/claims.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/definitions/spec/networking.h"
#include "core/definitions/spec/service_policies.h"
#include "core/marathon/api/admission/checks.h"
#include "core/network/discovery/service.h"
#include "core/network/haproxy/port_request.h"

namespace quorate::marathon {
namespace {

// The agents that have the files which the next instances would continue.
std::vector<std::string> AgentsWithFiles(const Workload& workload,
                                         const SpecChange& entry) {
  std::vector<std::string> agents;
  if (entry.before->instances == 0) {
    agents = workload.destinations;
    if (std::ssize(agents) > entry.after->instances)
      agents.resize(entry.after->instances);
  } else if (entry.Restarts()) {
    for (const auto& [id, instance] : workload.instances.all()) {
      if (!instance.decommissioned && !instance.inactive)
        agents.push_back(instance.agent->id);
    }
  }
  return agents;
}

std::set<std::string> NamesToCertify(const RunSpecPtr& spec) {
  std::set<std::string> names;
  if (!spec) return names;
  const discovery::Service service = ServiceOf(*spec);
  for (auto& port : haproxy::ReadLabels(spec->id, service).ports) {
    if (!port.refused) names.merge(port.exposure.certified_hosts);
  }
  return names;
}

}  // namespace

void AnnounceFilesOnClosedHosts(Review& review) {
  const AgentTable& agents = review.state.agents;
  if (!agents.detailed()) return;
  for (const auto& [id, entry] : review.change.specs) {
    const Workload* workload = review.state.FindWorkload(id);
    if (workload == nullptr || !entry.before || !entry.after ||
        !PoliciesOf(*entry.after).keeps_files_in_restart ||
        !IsReplicated(*entry.after) || HasLocalData(*entry.after) ||
        ConfigDiffers(*entry.before, *entry.after))
      continue;
    for (const std::string& agent_id : AgentsWithFiles(*workload, entry)) {
      const KnownAgent* home = agents.Find(agent_id);
      if (home != nullptr && home->listed && !home->closed) continue;
      review.Announce(Consequence::Kind::kData, id,
                      absl::StrCat("It starts without the files that it has "
                                   "written outside volumes on ",
                                   agents.NameOf(agent_id),
                                   ", which is drained or does not answer"));
      break;
    }
  }
}

void AnnouncePlainText(Review& review) {
  for (const auto& [before, after] : review.defined) {
    const std::set<std::string> wanted = NamesToCertify(after);
    if (wanted.empty()) continue;
    const std::set<std::string> earlier = NamesToCertify(before);
    for (const std::string& name : wanted) {
      if (earlier.contains(name)) continue;
      review.Announce(
          Consequence::Kind::kExposure, after->id,
          absl::StrCat(
              "Until ", name,
              " has a certificate, it has no HTTPS, and a new route "
              "that redirects to HTTPS answers 503; see 'mesos https'"));
    }
  }
}

}  // namespace quorate::marathon
