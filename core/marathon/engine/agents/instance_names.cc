#include "core/marathon/engine/agents/instance_names.h"

#include <map>
#include <string>
#include <tuple>

#include "absl/strings/ascii.h"
#include "core/definitions/spec/networking.h"
#include "core/marathon/planning/tasks/environment.h"
#include "core/marathon/state/slots.h"
#include "core/network/addresses/addresses.h"
#include "core/network/addresses/names.h"

namespace quorate::marathon {
namespace {

auto ClaimToName(const Instance& instance) {
  return std::tuple(!instance.decommissioned, !instance.inactive,
                    instance.PassesChecks(), !instance.awaits_readiness);
}

// A host name without placeholders is an alias of the whole service.
std::string ExpandedHostnameOf(const Instance& instance) {
  const App* app = instance.spec->app();
  if (app == nullptr || !app->container) return "";
  for (const auto& [key, value] : app->container->parameters) {
    if (key != "hostname") continue;
    std::string name = value;
    ExpandTemplates(instance, /*task=*/0, name);
    if (name != value) return absl::AsciiStrToLower(name);
  }
  return "";
}

}  // namespace

void AddInstanceNames(const Workload& workload, overlay::Service& service) {
  std::map<std::string, const Instance*> holders;
  for (const auto& [id, each] : workload.instances.all()) {
    const std::string name = HostnameOf(each);
    if (name.empty() || each.tasks.front().ip_addresses.empty() ||
        each.address_reused || !NetworkOwnerOf(*each.spec).empty())
      continue;
    const Instance*& holder = holders[name];
    if (holder == nullptr || ClaimToName(each) > ClaimToName(*holder))
      holder = &each;
    if (holders.size() == overlay::kMaxInstances) break;
  }
  for (const auto& [name, instance] : holders) {
    const auto address =
        overlay::ParseAddress(instance->tasks.front().ip_addresses.front());
    if (!address) continue;
    overlay::Service::Member& member = *service.add_members();
    member.set_address(*address);
    member.set_name(name);
    member.set_hostname(ExpandedHostnameOf(*instance));
  }
}

}  // namespace quorate::marathon
