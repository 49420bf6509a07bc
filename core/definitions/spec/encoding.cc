#include "core/definitions/spec/encoding.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/definitions/spec/file_mounts.h"
#include "core/definitions/spec/labels.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/definitions/spec/one_off.h"
#include "core/definitions/spec/service_policies.h"
#include "core/network/addresses/names.h"
#include "core/protocol/volumes/file_options.h"
#include "core/protocol/volumes/name.h"
#include "glog/logging.h"

namespace quorate::marathon {
namespace {

constexpr char kBalancerGroupLabel[] = "HAPROXY_GROUP";

// The names follow HAPROXY_n_. The load balancers know further ones.
constexpr std::pair<const char*, std::optional<std::string> ServiceRoute::*>
    kRouteTexts[] = {
        {"VHOST", &ServiceRoute::hosts},
        {"PATH", &ServiceRoute::paths},
        {"HTTP_BACKEND_PROXYPASS_PATH", &ServiceRoute::stripped_prefix},
        {"BACKEND_NETWORK_ALLOWED_ACL", &ServiceRoute::allowed_networks},
        {"BIND_ADDR", &ServiceRoute::bind_address}};

constexpr struct {
  const char* name;
  const char* value;
  bool ServiceRoute::* field;
} kRouteFlags[] = {
    {"ENABLED", "false", &ServiceRoute::disabled},
    {"PORT", "none", &ServiceRoute::only_by_host},
    {"MODE", "tcp", &ServiceRoute::plain_tcp},
    {"ACME", "true", &ServiceRoute::acme},
    {"REDIRECT_TO_HTTPS", "true", &ServiceRoute::redirect_to_https},
    {"USE_HSTS", "true", &ServiceRoute::hsts},
    {"STICKY", "true", &ServiceRoute::sticky}};

std::string RouteLabel(size_t index, const char* name) {
  return absl::StrCat("HAPROXY_", index, "_", name);
}

// Every launch and evaluation reads labels. Labels::find would allocate a key,
// which costs more than a scan of a few names.
const std::string& TextIn(const Labels& labels, absl::string_view name) {
  constexpr size_t kMaxScanned = 12;
  static const auto* const kNoText = new std::string;
  const auto label = labels.size() > kMaxScanned
                         ? labels.find(std::string(name))
                         : std::ranges::find_if(labels, [&](const auto& each) {
                             return each.first == name;
                           });
  return label == labels.end() ? *kNoText : label->second;
}

std::optional<int> NumberIn(const RunSpec& spec, const char* name) {
  const std::string& text = TextIn(spec.labels, name);
  return text.empty() ? std::nullopt : FindLabelRule(name)->Parse(text);
}

template <typename Choice>
Choice ChoiceIn(const RunSpec& spec, const char* name) {
  return static_cast<Choice>(NumberIn(spec, name).value_or(0));
}

ServiceRoute DecodeRoute(const Labels& labels, size_t index,
                         const PortMapping& port) {
  ServiceRoute route = {.port = port};
  for (const auto& [name, field] : kRouteTexts) {
    const auto label = labels.find(RouteLabel(index, name));
    if (label != labels.end()) route.*field = label->second;
  }
  for (const auto& [name, value, field] : kRouteFlags)
    route.*field = TextIn(labels, RouteLabel(index, name)) == value;
  return route;
}

// A field with its default gets no label.
Labels EncodeLabels(const Service& service) {
  Labels labels;
  const auto text = [&](const char* name, const std::string& value) {
    if (!value.empty()) labels.emplace(name, value);
  };
  const auto number = [&](const char* name, std::optional<int> value) {
    if (value) labels.emplace(name, absl::StrCat(*value));
  };
  const auto choice = [&](const char* name, auto value) {
    if (const auto index = static_cast<size_t>(value); index > 0)
      labels.emplace(name, FindLabelRule(name)->choices.at(index));
  };
  choice(kModeLabel, service.mode);
  choice(kIndexedLabel, service.task.indexed);
  choice(kTemplatesLabel, service.task.placeholders);
  choice(kPrimaryCheckLabel, service.task.check_selects_primary);
  text(kAwaitStartLabel, absl::StrJoin(service.start_only_dependencies, ","));
  text(kComposeServiceLabel, service.compose.service);
  text(kComposeOriginLabel, service.compose.origin);
  text(kComposeStepsLabel, service.compose.steps);
  text(kComposeFileLabel, service.compose.file);
  choice(kOneOffLabel, service.compose.one_off);
  text(kHooksLabel, service.task.hooks);
  text(kScheduleLabel, service.schedule.cron);
  text(kTimeZoneLabel, service.schedule.time_zone);
  // The user's labels override those that follow.
  labels.insert(service.labels.begin(), service.labels.end());
  choice(kImageVolumesLabel, service.image_volumes);
  if (const auto& image = service.task.resolved_image)
    text(kImageLabel, EncodeResolvedImage(*image));
  choice(kDnsInstancesLabel, service.lists_unhealthy);
  choice(kEndpointModeLabel, service.names_instances);
  choice(kRestartLabel, service.restart.only_on_failure);
  number(kMaxFailuresLabel, service.restart.max_failures);
  choice(kDeployOnFailureLabel, service.upgrade.on_failure);
  number(kDeployDeadlineLabel, service.upgrade.deadline_seconds);
  number(kMinUptimeLabel, service.upgrade.min_uptime_seconds);
  number(kDrainLabel, service.upgrade.drain_seconds);
  number(kCanaryInstancesLabel, service.upgrade.canaries);
  number(kCanaryPromoteLabel, service.upgrade.promote_after_seconds);
  choice(kRestartOrderLabel, service.upgrade.restart_starts_first);
  choice(kPullLabel, service.upgrade.restart_pulls);
  choice(kLostHostLabel, service.lost_host.on_suspicion);
  choice(kSharedWritesLabel, service.lost_host.shares_writes);
  text(kBalancerGroupLabel, service.balancer_group);
  for (size_t i = 0; i < service.routes.size(); ++i) {
    for (const auto& [name, field] : kRouteTexts) {
      if (const auto& value = service.routes[i].*field)
        labels.emplace(RouteLabel(i, name), *value);
    }
    for (const auto& [name, value, field] : kRouteFlags) {
      if (service.routes[i].*field) labels.emplace(RouteLabel(i, name), value);
    }
  }
  return labels;
}

Mount::FileAccess DecodeAccess(const Labels& options) {
  Mount::FileAccess access = {.mode = TextIn(options, "mode")};
  int64_t id = 0;
  if (absl::SimpleAtoi(TextIn(options, "uid"), &id)) access.uid = id;
  if (absl::SimpleAtoi(TextIn(options, "gid"), &id)) access.gid = id;
  return access;
}

ExternalVolume EncodeFiles(const std::string& name,
                           const Mount::FileAccess& access) {
  ExternalVolume files = {name, volumes::kFilesProvider};
  if (!access.mode.empty()) files.options["mode"] = access.mode;
  if (access.uid) files.options["uid"] = absl::StrCat(*access.uid);
  if (access.gid) files.options["gid"] = absl::StrCat(*access.gid);
  return files;
}

VolumeSpec EncodeMount(const Mount& mount) {
  if (const auto* other = mount.As<VolumeSpec>()) return *other;
  VolumeSpec volume = {.container_path = mount.target,
                       .read_only = mount.read_only};
  if (const auto* host = mount.As<Mount::HostPath>()) {
    volume.host_path = host->path;
  } else if (const auto* named = mount.As<Mount::NamedVolume>()) {
    volume.external = {.name = named->name,
                       .provider = volumes::kProvider,
                       .shared = named->shared};
    if (named->nocopy) volume.external->options[volumes::kNoCopy] = "true";
    if (!named->subpath.empty())
      volume.external->options[volumes::kSubpath] = named->subpath;
  } else if (const auto* pin = mount.As<Mount::HostPin>()) {
    volume = {.container_path = kHostPinTarget, .read_only = true};
    volume.external = {pin->name, volumes::kProvider};
  } else if (const auto* upload = mount.As<Mount::Upload>()) {
    CHECK(upload->kind == Mount::Upload::Kind::kDigest) << mount.target;
    volume.external = EncodeFiles(upload->value, upload->access);
  } else if (const auto* file = mount.As<Mount::SecretFile>()) {
    volume.external =
        EncodeFiles(volumes::kSecretFilePrefix + file->secret, file->access);
  }
  if (volume.external) volume.kind = VolumeSpec::Kind::kExternal;
  return volume;
}

bool HasReadOnlyRoot(const AppContainer& container) {
  return std::ranges::any_of(container.parameters, [](const auto& each) {
    return each.first == "read-only" && each.second == "true";
  });
}

// Copies the fields that a RunSpec and a TaskTemplate both have.
template <typename From, typename To>
void CopyTaskFields(const From& from, To& to) {
  to.role = from.role;
  to.user = from.user;
  to.env = from.env;
  to.secrets = from.secrets;
  to.networks = from.networks;
  to.constraints = from.constraints;
  to.accepted_resource_roles = from.accepted_resource_roles;
  to.executor_resources = from.executor_resources;
}

}  // namespace

ServiceMode ServiceModeOf(const RunSpec& spec) {
  return ChoiceIn<ServiceMode>(spec, kModeLabel);
}

RestartPolicy RestartPolicyOf(const RunSpec& spec) {
  return {.only_on_failure = ChoiceIn<bool>(spec, kRestartLabel),
          .max_failures = NumberIn(spec, kMaxFailuresLabel),
          .backoff = spec.backoff};
}

UpgradePolicy UpgradePolicyOf(const RunSpec& spec) {
  return {.capacity = spec.upgrade,
          .kill_selection = spec.kill_selection,
          .on_failure =
              ChoiceIn<UpgradePolicy::OnFailure>(spec, kDeployOnFailureLabel),
          .deadline_seconds = NumberIn(spec, kDeployDeadlineLabel),
          .min_uptime_seconds = NumberIn(spec, kMinUptimeLabel),
          .drain_seconds = NumberIn(spec, kDrainLabel),
          .canaries = NumberIn(spec, kCanaryInstancesLabel),
          .promote_after_seconds = NumberIn(spec, kCanaryPromoteLabel),
          .restart_starts_first = ChoiceIn<bool>(spec, kRestartOrderLabel),
          .restart_pulls = ChoiceIn<bool>(spec, kPullLabel)};
}

LostHostPolicy LostHostPolicyOf(const RunSpec& spec) {
  return {ChoiceIn<LostHostPolicy::OnSuspicion>(spec, kLostHostLabel),
          spec.unreachable, ChoiceIn<bool>(spec, kSharedWritesLabel)};
}

ImageVolumes ImageVolumesOf(const RunSpec& spec) {
  return ChoiceIn<ImageVolumes>(spec, kImageVolumesLabel);
}

JobSchedule JobScheduleOf(const RunSpec& spec) {
  if (!PoliciesOf(spec).joins_project) return {};
  return {TextIn(spec.labels, kScheduleLabel),
          TextIn(spec.labels, kTimeZoneLabel)};
}

ComposeSource ComposeSourceOf(const RunSpec& spec) {
  return {TextIn(spec.labels, kComposeServiceLabel),
          TextIn(spec.labels, kComposeOriginLabel),
          TextIn(spec.labels, kComposeStepsLabel),
          TextIn(spec.labels, kComposeFileLabel),
          ChoiceIn<bool>(spec, kOneOffLabel)};
}

std::vector<std::string> StartOnlyDependenciesOf(const RunSpec& spec) {
  return absl::StrSplit(TextIn(spec.labels, kAwaitStartLabel),
                        absl::ByAnyChar(", "), absl::SkipEmpty());
}

ServicePolicies PoliciesOf(const RunSpec& spec) {
  if (!spec.app() || TextIn(spec.labels, kComposeServiceLabel).empty())
    return {};
  // A definition that was written by hand may have the label and no image.
  const auto& container = spec.app()->container;
  const bool has_image = container && container->image &&
                         container->type == AppContainer::Type::kDocker;
  return {.joins_project = true,
          .uses_compose_terms = true,
          .brings_secrets = true,
          .adopts_settings = true,
          .awaits_indirect_migrations = true,
          .stays_while_owed = true,
          .stops_in_reverse_order = true,
          .restart_starts_it = true,
          .needs_eligible_agent = true,
          .has_time_to_settle = has_image,
          .is_judged_by_sockets = true,
          .must_answer = true,
          .restarts_in_place = has_image,
          .keeps_files_in_restart = has_image && !HasReadOnlyRoot(*container) &&
                                    !ChoiceIn<bool>(spec, kRestartOrderLabel),
          .prefixes_variables = has_image,
          .records_creation = true,
          .has_hooks = true,
          .keeps_data_in_host_paths = true,
          .keeps_data_in_image_volumes = true,
          .shares_volumes_by_name = true,
          .may_swap_read_only_volumes = true,
          .reports_written_files = true,
          .prefers_empty_hosts = true,
          .returns_to_its_host = has_image,
          .is_replaced_on_suspicion = true,
          .yields_to_drain = true,
          .takes_sidecars = true,
          .resolves_own_name = true,
          .calls_from_its_address = true,
          .takes_unoffered_ports = has_image,
          .gets_every_client = true};
}

const std::string& HooksOf(const RunSpec& spec) {
  return TextIn(spec.labels, kHooksLabel);
}

bool WritesToVolume(const RunSpec& spec) {
  return std::ranges::any_of(MountsOf(spec), [](const Mount& mount) {
    return !mount.read_only && !mount.is_files();
  });
}

bool IsIndexed(const RunSpec& spec) {
  return ChoiceIn<bool>(spec, kIndexedLabel);
}

bool UsesTemplates(const RunSpec& spec) {
  return ChoiceIn<bool>(spec, kTemplatesLabel);
}

bool HasPrimaryCheck(const RunSpec& spec) {
  return ChoiceIn<bool>(spec, kPrimaryCheckLabel);
}

bool ListsAllRunning(const RunSpec& spec) {
  return ChoiceIn<bool>(spec, kDnsInstancesLabel);
}

bool NamesInstances(const RunSpec& spec) {
  return ChoiceIn<bool>(spec, kEndpointModeLabel);
}

bool IsSingleInstance(const RunSpec& spec) {
  return TextIn(spec.labels, kSingleInstanceLabel) == "true";
}

bool UsesBalancers(const RunSpec& spec) {
  const auto label = spec.labels.lower_bound("HAPROXY_");
  return label != spec.labels.end() && label->first.starts_with("HAPROXY_");
}

std::string AliasesOn(const NetworkSpec& network) {
  return TextIn(network.labels, overlay::kAliasesLabel);
}

Mount DecodeMount(const VolumeSpec& volume) {
  const auto from = [&](auto source) {
    return Mount{volume.container_path, volume.read_only, std::move(source)};
  };
  if (volume.kind == VolumeSpec::Kind::kHost)
    return from(Mount::HostPath{volume.host_path});
  if (!IsFiles(volume) && !IsNamed(volume)) return from(volume);
  const ExternalVolume& external = *volume.external;
  if (IsFiles(volume)) {
    const Mount::FileAccess access = DecodeAccess(external.options);
    if (const auto secret = SecretOf(external))
      return from(Mount::SecretFile{*secret, access});
    return from(Mount::Upload{.value = external.name, .access = access});
  }
  if (volume.container_path == kHostPinTarget && volume.read_only)
    return from(Mount::HostPin{external.name});
  return from(Mount::NamedVolume{
      .name = external.name,
      .shared = external.shared,
      .nocopy = TextIn(external.options, volumes::kNoCopy) == "true",
      .subpath = TextIn(external.options, volumes::kSubpath)});
}

std::vector<Mount> MountsOf(const RunSpec& spec) {
  std::vector<Mount> mounts(VolumesOf(spec).size());
  std::ranges::transform(VolumesOf(spec), mounts.begin(), DecodeMount);
  return mounts;
}

std::vector<ServiceRoute> RoutesOf(const RunSpec& spec) {
  std::vector<ServiceRoute> routes;
  if (!spec.app() || !spec.app()->container) return routes;
  for (const PortMapping& port : spec.app()->container->port_mappings)
    routes.push_back(DecodeRoute(spec.labels, routes.size(), port));
  return routes;
}

Service DecodeService(const RunSpec& spec) {
  Service service = {.id = spec.id,
                     .instances = spec.instances,
                     .mode = ServiceModeOf(spec),
                     .task = {std::get<App>(spec.body)},
                     .mounts = MountsOf(spec),
                     .image_volumes = ImageVolumesOf(spec),
                     .routes = RoutesOf(spec),
                     .balancer_group = TextIn(spec.labels, kBalancerGroupLabel),
                     .lists_unhealthy = ListsAllRunning(spec),
                     .restart = RestartPolicyOf(spec),
                     .upgrade = UpgradePolicyOf(spec),
                     .lost_host = LostHostPolicyOf(spec),
                     .dependencies = spec.dependencies,
                     .start_only_dependencies = StartOnlyDependenciesOf(spec),
                     .compose = ComposeSourceOf(spec)};
  service.schedule = JobScheduleOf(spec);
  service.names_instances = NamesInstances(spec);
  TaskTemplate& task = service.task;
  CopyTaskFields(spec, task);
  task.indexed = IsIndexed(spec);
  task.placeholders = UsesTemplates(spec);
  task.hooks = HooksOf(spec);
  task.resolved_image = ResolvedImageOf(spec);
  task.check_selects_primary = HasPrimaryCheck(spec);
  for (NetworkSpec& network : task.networks) {
    if (!overlay::IsClusterNetwork(network.name)) continue;
    if (const auto label = network.labels.extract(overlay::kAliasesLabel))
      service.aliases.emplace(network.name,
                              absl::StrSplit(label.mapped(), ','));
  }
  if (task.container) {
    task.container->volumes.clear();
    task.container->port_mappings.clear();
  }
  std::ranges::set_difference(
      spec.labels, EncodeLabels(service),
      std::inserter(service.labels, service.labels.end()));
  return service;
}

RunSpec EncodeService(const Service& service) {
  App app = static_cast<const App&>(service.task);
  for (const Mount& mount : service.mounts)
    app.container.value().volumes.push_back(EncodeMount(mount));
  for (const ServiceRoute& route : service.routes)
    app.container.value().port_mappings.push_back(route.port);
  RunSpec spec = {.id = service.id,
                  .instances = service.instances,
                  .labels = EncodeLabels(service),
                  .dependencies = service.dependencies,
                  .upgrade = service.upgrade.capacity,
                  .backoff = service.restart.backoff,
                  .unreachable = service.lost_host.unreachable,
                  .kill_selection = service.upgrade.kill_selection,
                  .body = std::move(app)};
  std::ranges::sort(spec.dependencies);
  CopyTaskFields(service.task, spec);
  for (NetworkSpec& network : spec.networks) {
    const auto names = service.aliases.find(network.name);
    if (names != service.aliases.end() && !names->second.empty())
      network.labels[overlay::kAliasesLabel] =
          absl::StrJoin(names->second, ",");
  }
  return spec;
}

}  // namespace quorate::marathon
