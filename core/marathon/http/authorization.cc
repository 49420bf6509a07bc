#include "core/marathon/http/authorization.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/definitions/catalog/claims.h"
#include "core/definitions/catalog/overlay.h"
#include "core/definitions/spec/encoding.h"
#include "core/definitions/spec/file_mounts.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/labels.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/definitions/spec/networking.h"
#include "core/network/addresses/names.h"
#include "core/network/discovery/service.h"
#include "core/network/haproxy/port_request.h"
#include "core/protocol/client/codes.h"
#include "core/security/rights/bounds.h"
#include "io/status_macros.h"

namespace quorate::marathon {
namespace {

using rights::Caller;
using rights::Demands;
using rights::Privilege;
using rights::Resource;
using rights::Right;

constexpr size_t kMaxRefusedSpecs = 10;

// The parent of an app or a pod is the agent, and that of a pod's container is
// the pod.
void AddLinuxDemands(const std::optional<LinuxSpec>& info, bool parent_is_agent,
                     Demands& demands) {
  if (!info) return;
  if (info->seccomp_unconfined == true || !info->seccomp_profile.empty()) {
    demands.Add(Privilege::kSeccomp);
  }
  if (parent_is_agent && info->ipc_mode == "SHARE_PARENT") {
    demands.Add(Privilege::kHostIpc);
  }
}

// How far the limits of an instance exceed its requests. `spec` may be null.
ResourceLimits ExcessOfLimits(const RunSpec* spec) {
  double cpus = 0, mem = 0;
  const auto add = [&](const auto& part) {
    cpus += std::max(0.0, part.limits.cpus.value_or(0) - part.resources.cpus);
    mem += std::max(0.0, part.limits.mem.value_or(0) - part.resources.mem);
  };
  if (spec != nullptr && spec->app()) add(*spec->app());
  if (spec != nullptr && spec->pod()) {
    for (const PodContainer& each : spec->pod()->containers) add(each);
  }
  return {.cpus = cpus, .mem = mem};
}

// A definition keeps its limits, so only a larger excess needs the grant.
Demands NewLimitDemands(const SpecChange& entry) {
  const ResourceLimits before = ExcessOfLimits(entry.before.get());
  const ResourceLimits after = ExcessOfLimits(entry.after.get());
  Demands demands;
  if (after.cpus > before.cpus || after.mem > before.mem) {
    demands.Add(Privilege::kLimitsAboveRequests);
  }
  return demands;
}

void AddAppDemands(const App& app, const std::string& user, Demands& demands) {
  demands.Add(Resource::kUser, user);
  for (const Artifact& artifact : app.fetch) demands.AddUri(artifact.uri);
  if (!app.executor.empty() && app.executor != "//cmd") {
    demands.Add(Privilege::kCustomExecutors);
  }
  if (!app.container) return;
  const AppContainer& container = *app.container;
  if (container.image) demands.SetInImage();
  if (container.image && container.type == AppContainer::Type::kDocker) {
    demands.Add(Privilege::kDocker);
  }
  if (container.privileged) demands.Add(Privilege::kPrivileged);
  for (const auto& [key, value] : container.parameters) {
    // A sidecar needs the right to deploy its owner instead.
    if (key == "network" && value.starts_with(overlay::kSharedNetworkPrefix))
      continue;
    demands.AddDockerParameter(key, value);
  }
  AddLinuxDemands(container.linux_info, /*parent_is_agent=*/true, demands);
}

// The pod's executor, whose namespaces a container may share, is on the host.
bool RunsInOwnImage(const PodContainer& container) {
  return container.image && (!container.linux_info ||
                             container.linux_info->ipc_mode != "SHARE_PARENT");
}

void AddPodDemands(const Pod& pod, const std::string& user, Demands& demands) {
  if (std::ranges::all_of(pod.containers, RunsInOwnImage)) demands.SetInImage();
  AddLinuxDemands(pod.linux_info, /*parent_is_agent=*/true, demands);
  for (const PodContainer& container : pod.containers) {
    demands.Add(Resource::kUser,
                container.user.empty() ? user : container.user);
    for (const Artifact& each : container.artifacts) demands.AddUri(each.uri);
    AddLinuxDemands(container.linux_info, /*parent_is_agent=*/false, demands);
  }
}

Demands DemandsOf(const RunSpec& spec, const std::string& default_user) {
  Demands demands;
  const std::string& user = spec.user.empty() ? default_user : spec.user;
  spec.app() ? AddAppDemands(*spec.app(), user, demands)
             : AddPodDemands(*spec.pod(), user, demands);
  demands.Add(Resource::kRole, spec.role);
  if (!PublishedUdpPortsOf(spec).empty()) demands.Add(Privilege::kUdpPorts);
  if (spec.network_mode() == NetworkSpec::Mode::kContainer) {
    for (const NetworkSpec& network : spec.networks) {
      demands.Add(Resource::kNetwork, network.name);
    }
  } else {
    const bool host = spec.network_mode() == NetworkSpec::Mode::kHost;
    demands.Add(Resource::kNetwork, host ? "host" : "bridge");
  }
  for (const auto& [name, source] : spec.secrets) {
    demands.Add(Resource::kSecret, source);
  }
  for (const VolumeSpec& volume : VolumesOf(spec)) {
    demands.AddHostPath(volume.host_path);
    // No disk quota covers them, nor the root file system of type DOCKER.
    if (IsFiles(volume) && !volume.read_only &&
        spec.app()->container->type != AppContainer::Type::kDocker)
      demands.Add(Privilege::kUnsizedVolumes);
    if (volume.external && !IsFiles(volume))
      demands.Add(IsNamed(volume) ? Privilege::kUnsizedVolumes
                                  : Privilege::kExternalVolumes);
  }
  const discovery::Service service = ServiceOf(spec);
  for (const auto& port : haproxy::ReadLabels(spec.id, service).ports) {
    for (const std::string& host : port.exposure.hosts) {
      demands.Add(Resource::kHostName, host);
    }
    if (!port.exposure.templates.empty()) {
      demands.Add(Privilege::kHaproxyTemplates);
    }
  }
  return demands;
}

// An alias answers for every task on its network, ahead of the outside's names.
// On a shared network, it could therefore divert another team's requests.
Demands SharedAliasDemands(const Caller& caller, const RunSpec& spec) {
  Demands demands;
  for (const NetworkSpec& network : spec.networks) {
    const auto label = network.labels.find(overlay::kAliasesLabel);
    if (label == network.labels.end() ||
        !overlay::IsClusterNetwork(network.name) ||
        caller.May(Right::kDeploy, network.name)) {
      continue;
    }
    for (const absl::string_view alias : absl::StrSplit(
             label->second, absl::ByAnyChar(", "), absl::SkipEmpty())) {
      demands.Add(Resource::kHostName, absl::AsciiStrToLower(alias));
    }
  }
  return demands;
}

Demands BalancerDemandsOf(const RunSpec* spec) {
  Demands demands;
  if (spec == nullptr) return demands;
  for (const auto& [number, protocol] : UnofferedPortsOf(*spec)) {
    if (number < rights::kFirstFreePort)
      demands.Add(Resource::kLowPort, absl::StrCat(number));
  }
  if (!UsesBalancers(*spec)) return demands;
  const discovery::Service service = ServiceOf(*spec);
  for (const auto& port : haproxy::ReadLabels(spec->id, service).ports) {
    const haproxy::Exposure& exposure = port.exposure;
    const uint16_t number = exposure.bind.port;
    const bool is_shared =
        !exposure.hosts.empty() && (number == 80 || number == 443);
    if (number != 0 && number < rights::kFirstFreePort && !is_shared) {
      demands.Add(Resource::kLowPort, absl::StrCat(number));
    }
    if (!exposure.certificate.empty()) {
      demands.Add(Resource::kCertificate, exposure.certificate);
    }
    for (const std::string& group : port.groups) {
      demands.Add(Resource::kBalancerGroup, group);
    }
  }
  return demands;
}

// A definition keeps what it has, so only additions need a grant.
Demands NewBalancerDemands(const SpecChange& entry) {
  const Demands before = BalancerDemandsOf(entry.before.get());
  const Demands after = BalancerDemandsOf(entry.after.get());
  Demands added;
  for (const auto& demand : after.all()) {
    if (!before.all().contains(demand)) added.Add(demand.first, demand.second);
  }
  return added;
}

absl::Status CheckNewName(const Caller& caller, const Catalog& catalog,
                          const std::string& id) {
  const std::string claim = NameClaimOf(id);
  for (const std::string& rival : catalog.claims().Claimants(claim)) {
    if (caller.May(Right::kDeploy, rival)) continue;
    return rights::NotAuthorized(
        absl::StrCat("'", id, "' would have the DNS ", claim,
                     ", which another team uses; choose another id"));
  }
  return absl::OkStatus();
}

// The longest path wins, so a new route takes requests from a shorter one.
// Teams share a site in this way only if the owner of that route agrees.
absl::Status CheckNewRoute(const Caller& caller, const Catalog& catalog,
                           const std::string& id, const std::string& claim) {
  for (const std::string& rival : catalog.claims().ReceiversOf(claim)) {
    const RunSpecPtr owner = catalog.FindSpec(rival);
    const auto label = owner->labels.find(kExclusivePathsLabel);
    if (label != owner->labels.end() && label->second == "false") continue;
    if (caller.May(Right::kDeploy, rival)) continue;
    return rights::NotAuthorized(absl::StrCat(
        "'", id, "' would take the requests for ", rights::QuotedText(claim),
        " from another team; choose another host name, have that team set the "
        "label ",
        kExclusivePathsLabel,
        "=false, or have an administrator deploy this route once"));
  }
  return absl::OkStatus();
}

// Joining another team's HAPROXY_DEPLOYMENT_GROUP would take a share of its
// traffic, and asking for its port would take the port once it is let go. Apps
// without labels may name the same service port, and the first one may use it.
absl::Status CheckNewClaims(const Caller& caller, const Catalog& catalog,
                            const SpecChange& entry) {
  if (!UsesBalancers(*entry.after)) return absl::OkStatus();
  std::set<std::string> held;
  if (entry.before && UsesBalancers(*entry.before)) {
    held = ExclusiveClaimsOf(*entry.before);
  }
  for (const std::string& claim : ExclusiveClaimsOf(*entry.after)) {
    if (held.contains(claim)) continue;
    for (const std::string& id : catalog.claims().Claimants(claim)) {
      const RunSpecPtr rival = catalog.FindSpec(id);
      if (caller.May(Right::kDeploy, id) ||
          (!UsesBalancers(*rival) &&
           ClaimedSince(*entry.after, claim) <= ClaimedSince(*rival, claim))) {
        continue;
      }
      return rights::NotAuthorized(
          absl::StrCat("'", entry.after->id, "' asks the load balancers for ",
                       rights::QuotedText(claim),
                       ", which another team uses; choose another one"));
    }
    RETURN_IF_ERROR(CheckNewRoute(caller, catalog, entry.after->id, claim));
  }
  return absl::OkStatus();
}

absl::Status CheckNewDependencies(const Caller& caller,
                                  const std::vector<std::string>& before,
                                  const std::vector<std::string>& after) {
  const std::set<std::string> old(before.begin(), before.end());
  for (const std::string& id : after) {
    if (!old.contains(id)) RETURN_IF_ERROR(caller.Check(Right::kRead, id));
  }
  return absl::OkStatus();
}

// Names the refused demands that a Compose service can do without.
std::set<std::string> CodesOfRefusedDemands(const Caller& caller,
                                            const RunSpec& spec) {
  std::set<std::string> codes;
  Demands udp;
  if (!PublishedUdpPortsOf(spec).empty()) udp.Add(Privilege::kUdpPorts);
  if (!caller.CheckBounds(spec.id, udp).ok())
    codes.insert(client::kUdpPrivilegeCode);
  if (!caller.CheckBounds(spec.id, SharedAliasDemands(caller, spec)).ok())
    codes.insert(client::kSharedAliasCode);
  return codes;
}

absl::Status AuthorizeSpec(const Caller& caller, const Catalog& catalog,
                           const std::string& id, const SpecChange& entry,
                           const std::string& default_user) {
  const bool destroys_volumes =
      !entry.after && entry.before && HasPersistentVolumes(*entry.before);
  RETURN_IF_ERROR(
      caller.Check(destroys_volumes ? Right::kAdminister : Right::kDeploy, id));
  if (!entry.after ||
      (entry.before && !ConfigDiffers(*entry.before, *entry.after))) {
    return absl::OkStatus();
  }
  Demands demands = DemandsOf(*entry.after, default_user);
  demands.AddAll(NewBalancerDemands(entry));
  demands.AddAll(NewLimitDemands(entry));
  demands.AddAll(SharedAliasDemands(caller, *entry.after));
  if (const absl::Status bounded = caller.CheckBounds(id, demands);
      !bounded.ok())
    return client::WithCodes(bounded,
                             CodesOfRefusedDemands(caller, *entry.after));
  if (const std::string owner = NetworkOwnerOf(*entry.after); !owner.empty())
    RETURN_IF_ERROR(caller.Check(Right::kDeploy, owner));
  if (!entry.before) RETURN_IF_ERROR(CheckNewName(caller, catalog, id));
  for (const std::string& name : NamedVolumesOf(*entry.after))
    RETURN_IF_ERROR(caller.Check(Right::kDeploy, name));
  RETURN_IF_ERROR(CheckNewDependencies(
      caller,
      entry.before ? entry.before->dependencies : std::vector<std::string>(),
      entry.after->dependencies));
  return CheckNewClaims(caller, catalog, entry);
}

// The groups above a team's own come and go with it, and get new versions. Only
// their settings are out of its reach.
absl::Status AuthorizeGroup(const Caller& caller, const std::string& id,
                            const GroupChange& entry) {
  const GroupSpec before = entry.before.value_or(GroupSpec());
  const GroupSpec after = entry.after.value_or(GroupSpec());
  if (before.enforce_role != after.enforce_role) {
    RETURN_IF_ERROR(caller.Check(Right::kAdminister, id));
  }
  if (before.dependencies == after.dependencies) {
    return caller.Check({Right::kDeploy, rights::Need::Scope::kBelow}, id);
  }
  RETURN_IF_ERROR(caller.Check(Right::kDeploy, id));
  return CheckNewDependencies(caller, before.dependencies, after.dependencies);
}

}  // namespace

absl::Status Authorize(const Caller& caller, const Catalog& catalog,
                       const Change& change, const std::string& default_user) {
  if (caller.MayAll(Right::kAdminister)) return absl::OkStatus();
  std::vector<std::string> refusals;
  std::set<std::string> codes;
  for (const auto& [id, entry] : change.specs) {
    const absl::Status allowed =
        AuthorizeSpec(caller, catalog, id, entry, default_user);
    if (allowed.ok()) continue;
    refusals.emplace_back(allowed.message());
    codes.merge(client::CodesOf(allowed));
    // The list must not name the apps of another team.
    if (refusals.size() == kMaxRefusedSpecs || !caller.May(Right::kDeploy, id))
      break;
  }
  if (!refusals.empty())
    return client::WithCodes(
        absl::PermissionDeniedError(absl::StrJoin(refusals, ". ")), codes);
  for (const auto& [id, entry] : change.groups) {
    RETURN_IF_ERROR(AuthorizeGroup(caller, id, entry));
  }
  return absl::OkStatus();
}

bool MayAllOf(const Caller& caller, Right right, const Change& change) {
  if (caller.MayAll(right)) return true;
  if (change.specs.empty()) {
    return change.groups.empty() ||
           caller.May(right, change.groups.rbegin()->first);
  }
  return std::ranges::all_of(change.specs, [&](const auto& entry) {
    return caller.May(right, entry.first);
  });
}

Change HidingOthers(const Caller& caller, const Catalog& catalog, Change change,
                    const std::string& group) {
  if (caller.May(Right::kRead, group)) return change;
  const Overlay tree(catalog, change);
  Change hiding;
  for (const RunSpecPtr& spec : tree.SpecsBelow(group)) {
    if (!caller.May(Right::kRead, spec->id)) hiding.specs[spec->id] = {spec};
  }
  std::vector<const GroupSpec*> groups = tree.GroupsBelow(group);
  if (const GroupSpec* top = tree.FindGroup(group)) groups.push_back(top);
  for (const GroupSpec* each : groups) {
    if (caller.May(Right::kRead, each->id)) continue;
    GroupChange& entry = hiding.groups[each->id] = {*each};
    if (!caller.MayBelow(Right::kRead, each->id)) continue;
    entry.after = *each;
    entry.after->dependencies.clear();
  }
  for (auto& [id, entry] : hiding.specs) change.specs[id] = std::move(entry);
  for (auto& [id, entry] : hiding.groups) change.groups[id] = std::move(entry);
  return change;
}

std::string WithoutOthersIds(const Caller& caller, const Catalog& catalog,
                             absl::string_view text) {
  constexpr char kIdBytes[] = "abcdefghijklmnopqrstuvwxyz0123456789./-";
  std::string shown;
  for (size_t slash = 0; (slash = text.find('/')) != text.npos;) {
    absl::StrAppend(&shown, text.substr(0, slash));
    text.remove_prefix(slash);
    absl::string_view id = text.substr(0, text.find_first_not_of(kIdBytes));
    id = id.substr(0, id.find_last_not_of('.') + 1);
    text.remove_prefix(id.size());
    const bool hidden = !caller.May(Right::kRead, id) && catalog.FindSpec(id);
    absl::StrAppend(&shown, hidden ? "(another team's app)" : id);
  }
  return absl::StrCat(shown, text);
}

}  // namespace quorate::marathon
