#include "core/definitions/json/service_keys.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "core/base/json/value.h"
#include "core/definitions/json/text.h"
#include "core/definitions/spec/encoding.h"
#include "core/definitions/spec/labels.h"
#include "core/definitions/spec/networking.h"
#include "core/definitions/spec/service_policies.h"

namespace quorate::marathon {
namespace {

using KeyTexts = std::map<std::string, std::string>;

constexpr char kOrderKey[] = "deploy.update_config.order";
constexpr char kParallelismKey[] = "deploy.update_config.parallelism";

// The options of `docker run` whose keys have other names than theirs.
constexpr std::pair<absl::string_view, const char*> kKeysOfParameters[] = {
    {"add-host", "extra_hosts"},
    {"device", "devices"},
    {"dns-option", "dns_opt"},
    {"interactive", "stdin_open"},
    {"log-driver", "logging.driver"},
    {"log-opt", "logging.options"},
    {"memory-swap", "memswap_limit"},
    {"network", "network_mode"},
    {"sysctl", "sysctls"},
    {"ulimit", "ulimits"},
    {"workdir", "working_dir"}};

// The keys describe the fields whose paths begin with these.
constexpr absl::string_view kDescribedFields[] = {
    "/args",
    "/backoffSeconds",
    "/check",
    "/constraints",
    "/container/docker/image",
    "/container/docker/parameters",
    "/container/docker/privileged",
    "/container/portMappings",
    "/container/volumes",
    "/cpus",
    "/dependencies",
    "/env",
    "/gpus",
    "/healthChecks",
    "/instances",
    "/labels",
    "/mem",
    "/networks",
    "/resourceLimits",
    "/secrets",
    "/taskKillGracePeriodSeconds",
    "/tty",
    "/unreachableStrategy",
    "/upgradeStrategy"};

// These labels encode a key, or follow from others. A file states the rest.
constexpr absl::string_view kDerivedLabels[] = {
    kImageLabel,           kModeLabel,         kRestartLabel,
    kMaxFailuresLabel,     kPullLabel,         kAwaitStartLabel,
    kIndexedLabel,         kPrimaryCheckLabel, kTemplatesLabel,
    kComposeServiceLabel,  kComposeFileLabel,  kComposeOriginLabel,
    kComposeStepsLabel,    kScheduleLabel,     kTimeZoneLabel,
    kHooksLabel,           kEndpointModeLabel, kExclusivePathsLabel,
    kDeployOnFailureLabel, kMinUptimeLabel,    kSingleInstanceLabel};

void AddToKey(KeyTexts& keys, const std::string& key, absl::string_view text) {
  if (text.empty()) return;
  absl::StrAppend(&keys[key], keys[key].empty() ? "" : ", ", text);
}

std::string SecondsOrNone(int64_t seconds) {
  return seconds > 0 ? absl::StrCat(seconds, "s") : "";
}

std::string CommandText(const std::vector<std::string>& words) {
  return absl::StrJoin(
      words, " ", [](std::string* out, const std::string& word) {
        const char* quote =
            word.empty() || absl::StrContains(word, ' ') ? "'" : "";
        absl::StrAppend(out, quote, word, quote);
      });
}

std::string SourceOfSecret(const TaskTemplate& task, const std::string& name) {
  return task.secrets.contains(name) ? task.secrets.at(name) : name;
}

void AddProcessKeys(const TaskTemplate& task, KeyTexts& keys) {
  AddToKey(keys, "command", CommandText(task.args));
  for (const auto& [name, value] : task.env)
    keys["environment." + name] =
        value.is_secret ? SourceOfSecret(task, value.text) : value.text;
  AddToKey(keys, "tty", task.tty.value_or(false) ? "true" : "");
  AddToKey(keys, "stop_grace_period",
           SecondsOrNone(task.kill_grace_period_seconds.value_or(0)));
  AddToKey(keys, "post_start/pre_stop", task.hooks);
  if (task.check)
    keys["x-primary"] = task.check->command + CommandText(task.check->argv);
  if (!task.container) return;
  if (task.container->image) keys["image"] = task.container->image->name;
  AddToKey(keys, "privileged", task.container->privileged ? "true" : "");
  for (const auto& [name, value] : task.container->parameters) {
    const auto* renamed = std::ranges::find(
        kKeysOfParameters, name, [](const auto& each) { return each.first; });
    std::string key =
        renamed == std::end(kKeysOfParameters) ? name : renamed->second;
    std::ranges::replace(key, '-', '_');
    AddToKey(keys, key, value.empty() ? "''" : value);
  }
}

void AddHealthKeys(const TaskTemplate& task, KeyTexts& keys) {
  if (task.health_checks.empty()) keys["healthcheck.disable"] = "true";
  for (const HealthCheckSpec& check : task.health_checks) {
    const std::string test = check.command + CommandText(check.argv);
    AddToKey(keys, "healthcheck.test", test);
    AddToKey(keys, "healthcheck.interval",
             SecondsOrNone(check.interval_seconds));
    AddToKey(keys, "healthcheck.timeout", SecondsOrNone(check.timeout_seconds));
    // The translation adds an interval for a test that the file states.
    AddToKey(keys, "healthcheck.start_period",
             SecondsOrNone(check.grace_period_seconds -
                           (test.empty() ? 0 : check.interval_seconds)));
    if (check.max_consecutive_failures == 0)
      keys["healthcheck.x-restart"] = "false";
    if (check.max_consecutive_failures > 0)
      keys["healthcheck.retries"] =
          absl::StrCat(check.max_consecutive_failures);
  }
}

void AddResourceKeys(const TaskTemplate& task, KeyTexts& keys) {
  const auto add = [&](const char* key, std::optional<double> value,
                       const char* unit) {
    if (value && *value > 0 && std::isfinite(*value))
      keys[absl::StrCat("deploy.resources.", key)] = absl::StrCat(*value, unit);
  };
  add("reservations.cpus", task.resources.cpus, "");
  add("reservations.memory", task.resources.mem, "M");
  add("reservations.devices", task.resources.gpus, " GPUs");
  add("limits.cpus", task.limits.cpus, "");
  add("limits.memory", task.limits.mem, "M");
  for (const Constraint& each : task.constraints) {
    const std::string value = each.value.value_or("");
    if (each.op == Constraint::Op::kMaxPer) {
      keys["deploy.placement.max_replicas_per_node"] = value;
      continue;
    }
    AddToKey(keys, "deploy.placement.constraints",
             absl::StrCat(
                 each.field == "hostname" ? "node." : "node.labels.",
                 each.field, each.op == Constraint::Op::kUnlike ? "!=" : "==",
                 absl::StripSuffix(absl::StripPrefix(value, "\\Q"), "\\E")));
  }
}

std::string KeyOfMount(const Mount& mount) {
  return absl::StrCat(mount.As<Mount::SecretFile>() ? "secrets[" : "volumes[",
                      mount.target, "]");
}

std::string AccessText(const Mount::FileAccess& access) {
  return absl::StrCat(access.mode.empty() ? "" : " mode=", access.mode,
                      access.uid ? absl::StrCat(" uid=", *access.uid) : "",
                      access.gid ? absl::StrCat(" gid=", *access.gid) : "");
}

void AddMountKeys(const Service& service, KeyTexts& keys) {
  for (const Mount& mount : service.mounts) {
    std::string text = "a volume";
    if (mount.As<Mount::HostPin>()) continue;
    if (const auto* host = mount.As<Mount::HostPath>()) text = host->path;
    if (const auto* upload = mount.As<Mount::Upload>())
      text = "uploaded files" + AccessText(upload->access);
    if (const auto* file = mount.As<Mount::SecretFile>())
      text =
          SourceOfSecret(service.task, file->secret) + AccessText(file->access);
    if (const auto* named = mount.As<Mount::NamedVolume>())
      text = absl::StrCat(
          named->name,
          named->subpath.empty() ? "" : " subpath=", named->subpath,
          named->nocopy ? " nocopy" : "", named->shared ? " x-shared" : "");
    keys[KeyOfMount(mount)] =
        text + (mount.read_only && !mount.is_files() ? " read_only" : "");
  }
}

std::string RouteText(const ServiceRoute& route) {
  const PortMapping& port = route.port;
  std::vector<std::string> parts;
  if (port.host_port.value_or(0) > 0) {
    parts.push_back(absl::StrCat(*port.host_port, " of its host"));
  } else if (const int udp = PublishedUdpPortOf(port)) {
    parts.push_back(absl::StrCat(udp));
  } else if (!route.disabled && !route.only_by_host) {
    parts.push_back(
        absl::StrCat(route.bind_address ? *route.bind_address + ":" : "",
                     port.service_port));
  }
  for (const auto& [name, text] :
       {std::pair("", &route.hosts), std::pair("paths=", &route.paths),
        std::pair("strip=", &route.stripped_prefix),
        std::pair("from=", &route.allowed_networks)}) {
    if (*text) parts.push_back(name + **text);
  }
  for (const auto& [name, is_set] :
       {std::pair("certificate", route.acme),
        std::pair("https", route.redirect_to_https),
        std::pair("hsts", route.hsts), std::pair("sticky", route.sticky)}) {
    if (is_set) parts.emplace_back(name);
  }
  return parts.empty() ? "not published" : absl::StrJoin(parts, " ");
}

void AddNetworkKeys(const Service& service, KeyTexts& keys) {
  for (const ServiceRoute& route : service.routes)
    AddToKey(keys,
             absl::StrCat("ports[", route.port.container_port,
                          route.port.protocol == "udp" ? "/udp]" : "]"),
             RouteText(route));
  for (const NetworkSpec& network : service.task.networks) {
    if (network.mode == NetworkSpec::Mode::kHost) keys["network_mode"] = "host";
    AddToKey(keys, "networks", network.name);
  }
  std::set<std::string> aliases;
  for (const auto& [network, names] : service.aliases)
    aliases.insert(names.begin(), names.end());
  AddToKey(keys, "networks.aliases", absl::StrJoin(aliases, ", "));
  AddToKey(keys, "deploy.endpoint_mode",
           service.names_instances ? "dnsrr" : "");
  for (const std::string& id : service.dependencies) {
    keys["depends_on." + id.substr(id.rfind('/') + 1)] =
        std::ranges::count(service.start_only_dependencies, id) > 0 ? "started"
                                                                    : "ready";
  }
}

std::string RestartText(const RestartPolicy& restart) {
  if (restart.max_failures == 1) return "no";
  if (restart.max_failures)
    return absl::StrCat("on-failure:", *restart.max_failures - 1);
  return restart.only_on_failure ? "on-failure" : "always";
}

void AddPolicyKeys(const Service& service, KeyTexts& keys) {
  constexpr const char* kModes[] = {"replicated", "replicated-job", "global"};
  keys["replicas"] = absl::StrCat(service.instances);
  keys["deploy.mode"] = kModes[static_cast<int>(service.mode)];
  keys["restart"] = RestartText(service.restart);
  keys["deploy.restart_policy.delay"] =
      absl::StrCat(service.restart.backoff.seconds, "s");
  AddToKey(keys, "x-schedule", service.schedule.cron);
  AddToKey(keys, "x-schedule.timezone", service.schedule.time_zone);
  AddToKey(keys, "pre_start", service.compose.steps);
  const UpgradePolicy& upgrade = service.upgrade;
  AddToKey(keys, "pull_policy", upgrade.restart_pulls ? "always" : "");
  AddToKey(keys, "deploy.update_config.monitor",
           SecondsOrNone(upgrade.min_uptime_seconds.value_or(0)));
  if (upgrade.on_failure == UpgradePolicy::OnFailure::kStop)
    keys["deploy.update_config.failure_action"] = "pause";
  const bool starts_first = upgrade.capacity.minimum_health_capacity == 1 &&
                            !service.task.indexed &&
                            service.mode == ServiceMode::kReplicated;
  const double share = starts_first
                           ? upgrade.capacity.maximum_over_capacity
                           : 1 - upgrade.capacity.minimum_health_capacity;
  keys[kOrderKey] = starts_first ? "start-first" : "stop-first";
  keys[kParallelismKey] =
      absl::StrCat(std::max(1.0, std::floor(share * service.instances)));
}

KeyTexts KeysOfService(const Service& service) {
  KeyTexts keys;
  AddProcessKeys(service.task, keys);
  AddHealthKeys(service.task, keys);
  AddResourceKeys(service.task, keys);
  AddMountKeys(service, keys);
  AddNetworkKeys(service, keys);
  AddPolicyKeys(service, keys);
  for (const auto& [name, text] : service.labels) {
    if (std::ranges::count(kDerivedLabels, name) == 0)
      keys["labels." + name] = text;
  }
  return keys;
}

// A tag that has moved differs only in its digest. No user has written a
// digest's full text, so its beginning suffices.
std::string ImageText(const Service& service, std::string name,
                      bool with_digest) {
  constexpr size_t kShownBytes = sizeof("@sha256:") - 1 + 12;
  const std::optional<ResolvedImage>& resolved = service.task.resolved_image;
  if (with_digest && resolved && !resolved->digest.empty() &&
      !absl::StrContains(name, '@'))
    absl::StrAppend(&name, "@", resolved->digest);
  return name.substr(0, std::min(name.find('@'), name.size()) + kShownBytes);
}

FieldChange ChangeOfKey(const std::string& key, const KeyTexts& before,
                        const KeyTexts& after) {
  const auto text = [&](const KeyTexts& keys) {
    return keys.contains(key) ? ToText(json::Value(keys.at(key))) : "";
  };
  return {key, text(before), text(after)};
}

}  // namespace

bool HaveServiceKeys(const RunSpec& before, const RunSpec& after) {
  return before.app() && after.app() && PoliciesOf(before).uses_compose_terms &&
         PoliciesOf(after).uses_compose_terms;
}

std::vector<FieldChange> ChangedKeys(const RunSpec& before,
                                     const RunSpec& after) {
  std::vector<FieldChange> fields = ChangedFields(before, after);
  if (fields.empty() || !HaveServiceKeys(before, after)) return fields;
  const Service from = DecodeService(before), to = DecodeService(after);
  KeyTexts old_keys = KeysOfService(from), new_keys = KeysOfService(to);
  const bool has_same_name = old_keys["image"] == new_keys["image"];
  old_keys["image"] = ImageText(from, old_keys["image"], has_same_name);
  new_keys["image"] = ImageText(to, new_keys["image"], has_same_name);
  std::set<std::string> names;
  for (const KeyTexts* keys : {&old_keys, &new_keys}) {
    for (const auto& [key, text] : *keys) names.insert(key);
  }
  // Both follow from the number of replicas; the order only around one replica.
  if (from.instances != to.instances) {
    names.erase(kParallelismKey);
    if (std::min(from.instances, to.instances) <= 1) names.erase(kOrderKey);
  }
  std::vector<FieldChange> changes;
  for (const std::string& key : names) {
    FieldChange change = ChangeOfKey(key, old_keys, new_keys);
    if (change.before != change.after)
      changes.insert(key == "image" ? changes.begin() : changes.end(),
                     std::move(change));
  }
  for (FieldChange& field : fields) {
    const bool is_described =
        std::ranges::any_of(kDescribedFields, [&](absl::string_view prefix) {
          return absl::StartsWith(field.path, prefix);
        });
    if (!field.file.empty())
      field.path = absl::StrCat("volumes[", field.file, "]");
    if (!is_described || !field.file.empty())
      changes.push_back(std::move(field));
  }
  if (changes.empty())
    changes.push_back({"settings that follow from other keys"});
  return changes;
}

}  // namespace quorate::marathon
