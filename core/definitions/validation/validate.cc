#include "core/definitions/validation/validate.h"

#include <algorithm>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/definitions/spec/encoding.h"
#include "core/definitions/spec/file_mounts.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/labels.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/definitions/spec/networking.h"
#include "core/definitions/spec/policy.h"
#include "core/definitions/spec/service_policies.h"
#include "core/definitions/validation/modes.h"
#include "core/definitions/validation/parts.h"
#include "core/definitions/validation/scope.h"
#include "core/network/addresses/names.h"

namespace quorate::marathon {
namespace {

void ValidateAnyId(const std::string& id, const Scope& scope) {
  const absl::Status status = ValidateId(id);
  scope.Check(status.ok(), status.message());
}

void ValidateOwnId(const std::string& id, const Scope& scope) {
  ValidateAnyId(id, scope);
  scope.Check(id != kRootId, "must not be empty or the root group");
  const std::string last = id.substr(id.rfind('/') + 1);
  scope.Check(last != "restart" && last != "tasks" && last != "versions",
              "must not end with 'restart', 'tasks' or 'versions', which are "
              "parts of the API's URLs");
}

void ValidateClusterNetwork(const NetworkSpec& network, const Scope& scope) {
  for (const auto& [key, value] : network.labels) {
    const absl::Status aliases = overlay::CheckAliases(value);
    if (scope["labels"].Check(key == overlay::kAliasesLabel,
                              "may have only 'aliases' on a cluster network")) {
      scope["labels"]["aliases"].Check(aliases.ok(), aliases.message());
    }
  }
  scope.Check(
      std::ranges::all_of(overlay::NamesOn(network.name, scope.spec().id, ""),
                          overlay::IsServiceName),
      "needs an id that can be a DNS name: one with parts of at most 63 bytes, "
      "at most 230 bytes together with the network's name, and whose last part "
      "does not begin with 'tasks.'");
}

void ValidateNetworks(const Scope& scope) {
  const std::vector<NetworkSpec>& networks = scope.spec().networks;
  scope.Check(networks.size() <= kMaxNetworks, "must have at most 64 items");
  std::set<std::string> names;
  scope.Each(networks, [&](const NetworkSpec& network, const Scope& item) {
    if (network.mode != NetworkSpec::Mode::kContainer) {
      item["name"].Check(network.name.empty(),
                         "may be set only with the mode 'container'");
      scope.Check(networks.size() == 1,
                  "may hold one host network, one bridge network, or any "
                  "number of container networks");
    } else if (item["name"].Check(!network.name.empty(),
                                  "must be set for a container network, "
                                  "unless --default_network_name is")) {
      item["name"].Check(names.insert(network.name).second,
                         "is used twice; names must be unique");
    }
  });
  const absl::Status valid =
      overlay::CheckNetworks({names.begin(), names.end()});
  if (!scope.Check(valid.ok(), valid.message())) return;
  scope.Each(networks, [](const NetworkSpec& network, const Scope& item) {
    if (overlay::IsClusterNetwork(network.name))
      ValidateClusterNetwork(network, item);
  });
}

void ValidatePublishedUdp(const Scope& scope) {
  const App* app = scope.spec().app();
  if (app == nullptr || !app->container) return;
  std::set<int> taken = {0};
  scope.Each(app->container->port_mappings, [&](const PortMapping& port,
                                                const Scope& item) {
    if (!port.labels.contains(kPublishedUdpLabel)) return;
    item.Check(taken.insert(PublishedUdpPortOf(port)).second,
               "must publish a UDP port from 1 to 65535 that no other mapping "
               "publishes");
    item.Check(port.protocol == "udp" && port.container_port != 0 &&
                   IsOnClusterNetwork(scope.spec()),
               absl::StrCat("needs the protocol udp, a containerPort and a "
                            "cluster network for the label ",
                            kPublishedUdpLabel));
  });
}

bool HasUnsharedExternalVolume(const RunSpec& spec) {
  return std::ranges::any_of(VolumesOf(spec), [](const VolumeSpec& volume) {
    return volume.external && !volume.external->shared && !IsNamed(volume) &&
           !IsFiles(volume);
  });
}

}  // namespace

void ValidateInstances(const RunSpec& spec, absl::string_view path,
                       Problems& problems) {
  const SpecRules unused;
  PatternBudget patterns;
  const Scope root(spec, unused, problems, patterns, std::string(path));
  const Scope scope =
      spec.app() ? root["instances"] : root["scaling"]["instances"];
  scope.InRange(spec.instances, 0, kMaxInstances);
  if (spec.instances <= 1) return;
  scope.Check(!RunsOnEveryAgent(spec),
              "must be 1 for one instance on every agent, or 0 for none");
  scope.Check(!IsIndexed(spec) || spec.instances <= kMaxIndexedInstances,
              absl::StrCat("must be at most ", kMaxIndexedInstances,
                           " with the label ", kIndexedLabel));
  scope.Check(
      !IsSingleInstance(spec),
      absl::StrCat("must be at most 1 with the label ", kSingleInstanceLabel));
  scope.Check(!HasUnsharedExternalVolume(spec),
              "must be at most 1 with an external volume that is not shared");
  scope.Check(!HasReplicaVolumes(spec) || spec.instances <= kMaxReplicas,
              absl::StrCat("must be at most ", kMaxReplicas,
                           " with a volume for each replica"));
  scope.Check(
      !HasExclusiveVolume(spec) || HasReplicaVolumes(spec),
      PoliciesOf(spec).uses_compose_terms
          ? "must be at most 1, because the service writes to a volume; set "
            "'replicas' in its file to share that, or put {{.Task.Slot}} in "
            "the volume's name for one each"
          : "must be at most 1 with a named volume, unless that has the mode "
            "RO or \"shared\": true");
}

void Validate(const RunSpec& spec, const SpecRules& rules,
              absl::string_view path, Problems& problems) {
  PatternBudget patterns;
  Validate(spec, rules, path, problems, patterns);
}

void Validate(const RunSpec& spec, const SpecRules& rules,
              absl::string_view path, Problems& problems,
              PatternBudget& patterns) {
  patterns.StartDefinition();
  const Scope scope(spec, rules, problems, patterns, std::string(path));
  ValidateOwnId(spec.id, scope["id"]);
  ValidateInstances(spec, path, problems);
  ValidatePolicyLabels(spec.labels, scope["labels"].path(), problems);
  ValidateModes(scope);
  ValidateNetworks(scope["networks"]);
  ValidatePublishedUdp(scope["container"]["portMappings"]);
  scope["dependencies"].Each(spec.dependencies, ValidateAnyId);
  for (const auto& [name, source] : spec.secrets) {
    scope["secrets"].NeedsFeature("secrets");
    scope["secrets"][name]["source"].NotEmpty(source);
  }
  if (spec.executor_resources) {
    ValidateResources(*spec.executor_resources, scope["executorResources"]);
    scope["executorResources"]["gpus"].Check(spec.executor_resources->gpus == 0,
                                             "must be 0");
  }
  scope["role"].Check(spec.role != "*" || !HasPersistentVolumes(spec),
                      "must not be '*' with persistent volumes; set "
                      "--mesos_role or use the role of a top-level group");
  if (const App* app = spec.app()) {
    ValidateApp(*app, scope);
  } else {
    ValidatePod(*spec.pod(), scope);
  }
}

}  // namespace quorate::marathon
